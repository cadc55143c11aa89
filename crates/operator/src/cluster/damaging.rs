//! Damages the data directory of a local node, for the drills `bit-rot` and `rollback`.

use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

use super::copying::copy_all;
use super::{ClusterError, LocalCluster, wait_for};

/// The leader's first heartbeat stops a rolled-back node.
const NOTICED_WITHIN: Duration = Duration::from_secs(60);
const STOPPED_WITHIN: Duration = Duration::from_secs(20);
const OLD: &str = "data.old";
const CURRENT: &str = "data.current";

impl LocalCluster {
    /// Flips one bit in the largest table of a node's state.
    pub fn flip_bit(&self, node: &str) -> Result<(), ClusterError> {
        self.in_directory(node, |directory| {
            let mut tables = Vec::new();
            for generation in fs::read_dir(directory.join("data/state"))? {
                let files = fs::read_dir(generation?.path())
                    .into_iter()
                    .flatten()
                    .flatten();
                let sized = files.filter_map(|it| Some((it.metadata().ok()?.len(), it.path())));
                tables.extend(sized.filter(|it| it.1.extension().is_some_and(|it| it == "sst")));
            }
            let (size, table) = tables.into_iter().max().ok_or(io::ErrorKind::NotFound)?;
            let (file, mut byte) = (fs::File::options().read(true).write(true).open(table)?, [0]);
            file.read_exact_at(&mut byte, size / 4)?;
            file.write_all_at(&[byte[0] ^ 1], size / 4)
        })
    }

    /// The node's record of its repairs, which changes with each.
    pub fn repairs(&self, node: &str) -> Option<Vec<u8>> {
        fs::read(self.layout.node(node).join("data/repairs.json")).ok()
    }

    /// Stops a node, keeps a copy of its data, and starts it again.
    pub async fn keep_old_data(&mut self, node: &str) -> Result<(), ClusterError> {
        self.while_stopped(node, |directory| {
            remove(&directory.join(OLD))?;
            copy_all(&directory.join("data"), &directory.join(OLD))
        })
        .await
    }

    /// Stops a node, and starts it on the kept copy.
    pub async fn roll_back(&mut self, node: &str) -> Result<(), ClusterError> {
        self.while_stopped(node, |directory| {
            fs::rename(directory.join("data"), directory.join(CURRENT))?;
            fs::rename(directory.join(OLD), directory.join("data"))
        })
        .await
    }

    /// Waits for a rolled-back node to stop, and puts its current data back. Returns false if it
    /// did not notice. It then keeps the copy, because it may have acknowledged entries since.
    pub async fn end_rollback(&mut self, node: &str) -> Result<bool, ClusterError> {
        let directory = self.layout.node(node);
        if !directory.join(CURRENT).exists() {
            return self.in_directory(node, |it| remove(&it.join(OLD)).map(|()| true));
        }
        let has_stopped = async || match self.running().iter().any(|it| it == node) {
            true => Err(format!("{node} runs")),
            false => Ok(()),
        };
        let stopped =
            wait_for::condition("a rolled-back node to stop", NOTICED_WITHIN, has_stopped).await;
        let noticed = stopped.is_ok() && directory.join("data/rolled-back.txt").exists();
        self.in_directory(node, |directory| {
            if noticed || !directory.join("data").exists() {
                remove(&directory.join(OLD))?;
                if noticed {
                    fs::rename(directory.join("data"), directory.join(OLD))?;
                }
                fs::rename(directory.join(CURRENT), directory.join("data"))?;
            }
            remove(&directory.join(OLD))?;
            remove(&directory.join(CURRENT)).map(|()| noticed)
        })
    }

    async fn while_stopped(
        &mut self,
        node: &str,
        change: impl FnOnce(&Path) -> io::Result<()>,
    ) -> Result<(), ClusterError> {
        let one = [node.to_owned()];
        self.will_end(&one)?;
        self.stop_nodes(&one, STOPPED_WITHIN).await?;
        self.in_directory(node, change)?;
        self.start_node(node)
    }

    fn in_directory<T>(
        &self,
        node: &str,
        work: impl FnOnce(&Path) -> io::Result<T>,
    ) -> Result<T, ClusterError> {
        let path: PathBuf = self.layout.node(node);
        work(&path).map_err(|source| ClusterError::File { path, source })
    }

    /// Whether this machine has the node's data.
    pub fn has_data_of(&self, node: &str) -> bool {
        self.layout.node(node).join("data/identity.json").exists()
    }
}

/// Deletes a copy of a data directory. Its outbox may hold the only copy of a command, so it is
/// kept in `data.outbox-N` for `banyand outbox adopt`.
fn remove(directory: &Path) -> io::Result<()> {
    if directory.join("outbox").exists() {
        let mut names = (1..u32::MAX).map(|it| directory.with_extension(format!("outbox-{it}")));
        let kept = names
            .find(|it| !it.exists())
            .ok_or(io::ErrorKind::AlreadyExists)?;
        fs::rename(directory, &kept)?;
        return ["state", "checkpoints", "log", "access"]
            .iter()
            .try_for_each(|it| remove(&kept.join(it)));
    }
    match fs::remove_dir_all(directory) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_discarded_copy_leaves_its_outbox() {
        let node = tempfile::tempdir().unwrap();
        for kept in ["data.outbox-1", "data.outbox-2"].map(|it| node.path().join(it)) {
            let copy = node.path().join(CURRENT);
            for store in ["outbox", "state"] {
                fs::create_dir_all(copy.join(store)).unwrap();
            }
            remove(&copy).unwrap();
            assert!(kept.join("outbox").exists() && !kept.join("state").exists() && !copy.exists());
        }
    }
}
