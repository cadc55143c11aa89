//! Restores a stopped local cluster from a backup.

use banyan_wire::backup::{Action, BackupError, RestoreOptions, Restored, Source};

use super::LocalCluster;
use crate::backup::{execute, local};

impl LocalCluster {
    /// Restores every node, including any that a recovery removed.
    ///
    /// # Errors
    /// [`BackupError`]; no data is replaced unless the backup is intact.
    pub async fn restore_backup(
        &mut self,
        mut source: Source,
        options: RestoreOptions,
    ) -> Result<Restored, BackupError> {
        if !self.running().is_empty() {
            let directory = self.layout.directory.display();
            let cause =
                format!("the cluster is running; run `banyan cluster down --dir {directory}`");
            return Err(BackupError::Invalid(cause));
        }
        for node in self.topology.voters() {
            std::fs::create_dir_all(self.layout.images(node.site())).map_err(local)?;
        }
        let names = self.node_names().into_iter();
        source.configs = names.map(|name| self.layout.node_config(&name)).collect();
        let restored: Restored = execute(&source, Action::Restore(options)).await?;
        if !restored.dry_run {
            self.lost.clear();
            self.unformed.clear();
            self.write_state().map_err(local)?;
        }
        Ok(restored)
    }
}
