//! A copy of one node, for what must not be tried on a cluster that matters.
//!
//! To its former peers it is the same node: were it ever started as it is, one voter would vote twice. So it gets no keys, without which no node starts,
//! before its data was begun anew without them, and it is deleted with whatever becomes of it.

use std::fs;
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::process::Lifetime;
use super::{ClusterError, Layout, LocalCluster, Options, PortPolicy, ports};

/// A node that was asked to stop hands over what it has and is gone within this time, or is killed.
const STOPPED_WITHIN: Duration = Duration::from_secs(20);
/// Files that RocksDB never changes once they have this name. A link to one is as good as a copy, and costs neither time nor room.
const UNCHANGING: [&str; 2] = ["sst", "blob"];

/// Where a node receives a snapshot: no part of what it holds, and files that still grow.
const RECEIVED: &str = "incoming";

/// Reserved space, which a node allocates again.
const BALLAST: &str = "reserve";

/// What one node held when it was stopped.
#[derive(Debug)]
pub struct Copy {
    cluster: LocalCluster,
    node: String,
    keys: PathBuf,
}

impl Copy {
    /// The node as the only member of a cluster that was begun anew without `others`, who must be all other members. It does not run yet, and ends with
    /// this program at the latest.
    ///
    /// # Errors
    /// [`ClusterError::Recover`] with what `banyand` said against it.
    pub fn begin_anew(self, others: &[String]) -> Result<LocalCluster, ClusterError> {
        self.cluster.recover(&self.node, others, &[])?;
        let keys = self.cluster.layout.pki();
        symlink(&self.keys, &keys).map_err(|source| ClusterError::File { path: keys, source })?;
        Ok(self.cluster)
    }
}

impl LocalCluster {
    /// Stops a node, copies its data, and starts it again. [`LocalCluster::restore`] deletes what is left of the copy.
    ///
    /// # Errors
    /// [`ClusterError::Recover`] for a node on another machine; [`ClusterError`] as for other starts and stops.
    pub async fn copy_of(&mut self, node: &str) -> Result<Copy, ClusterError> {
        self.expect_here(node)?;
        self.drop_copy()?;
        let one = [node.to_owned()];
        self.will_end(&one)?;
        self.stop_nodes(&one, STOPPED_WITHIN).await?;
        let copied = self.copy_data(node);
        self.start_node(node)?;
        copied
    }

    /// Deletes a copy that is there. Its node must not run.
    ///
    /// # Errors
    /// [`ClusterError::File`].
    pub fn drop_copy(&self) -> Result<(), ClusterError> {
        let path = self.layout.copy();
        match fs::remove_dir_all(&path) {
            Err(source) if source.kind() != io::ErrorKind::NotFound => {
                Err(ClusterError::File { path, source })
            }
            _ => Ok(()),
        }
    }

    fn copy_data(&self, node: &str) -> Result<Copy, ClusterError> {
        let layout = Layout::new(&self.layout.copy())?;
        let topology = ports::settle(&self.topology, PortPolicy::Free)?;
        layout.write_topology(&topology)?;
        let path = self.layout.node_config(node);
        let encryption = fs::read_to_string(&path)
            .and_then(|config| encryption_section(&config, &self.layout.node(node)))
            .map_err(|source| ClusterError::File { path, source })?;
        let options = Options::new(layout.topology(), &layout.directory);
        layout.write_node_config(node, &options, &encryption)?;
        let data = self.layout.node(node).join("data");
        copy_all(&data, &layout.node(node).join("data")).map_err(|source| ClusterError::File {
            path: data.clone(),
            source,
        })?;
        let (banyand, starter) = (self.banyand.clone(), self.starter.clone());
        let mut cluster = LocalCluster::of(layout, topology, banyand, starter);
        cluster.lifetime = Lifetime::WithStarter;
        cluster.ready_within = self.ready_within;
        Ok(Copy {
            cluster,
            node: node.to_owned(),
            keys: self.layout.pki(),
        })
    }
}

/// Returns a configuration's `[encryption]` section, with its paths resolved against `folder`.
fn encryption_section(config: &str, folder: &Path) -> io::Result<String> {
    fn resolve(table: &mut toml::Table, folder: &Path) {
        for (key, value) in table {
            match (key.as_str(), value) {
                (_, toml::Value::Table(inner)) => resolve(inner, folder),
                ("key_file" | "pin_file" | "module", toml::Value::String(path)) => {
                    *path = folder.join(&path).display().to_string();
                }
                _ => {}
            }
        }
    }
    let mut table: toml::Table = config.parse().map_err(io::Error::other)?;
    table.retain(|key, _| key == "encryption");
    resolve(&mut table, folder);
    Ok(table.to_string())
}

pub(super) fn copy_all(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        if entry.file_name() == RECEIVED || entry.file_name() == BALLAST {
            continue;
        }
        let (path, copy) = (entry.path(), to.join(entry.file_name()));
        let extension = path.extension();
        if entry.file_type()?.is_dir() {
            copy_all(&path, &copy)?;
        } else if extension.is_some_and(|found| UNCHANGING.iter().any(|known| found == *known)) {
            fs::hard_link(&path, &copy)?;
        } else {
            fs::copy(&path, &copy)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_copy_uses_the_master_key_of_its_node() {
        let section = |config| super::encryption_section(config, "/n1".as_ref()).unwrap();
        assert_eq!(section("backup.key_file = 'a'"), "");
        assert_eq!(
            section("[encryption]\nkey_file = '/keys/a'\nprevious.key_file = 'b'"),
            "[encryption]\nkey_file = \"/keys/a\"\n\n[encryption.previous]\nkey_file = \"/n1/b\"\n"
        );
    }
}
