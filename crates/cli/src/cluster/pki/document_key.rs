//! `banyan pki document-key`.

use std::path::PathBuf;

use banyan_document::{KEY_FILE, KEY_SET_FILE};
use banyan_pki::{Directory, DocumentKeys};
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;

#[derive(Debug, Args)]
pub(crate) struct DocumentKey {
    /// Sign with a new key from now on; earlier documents stay valid
    #[arg(long)]
    rotate: bool,
    /// Revoke a stolen key, and replace it if it is in use; its documents then verify only online
    #[arg(long, value_name = "KEY_ID")]
    revoke: Vec<String>,
    /// Directory created by `init`, or any directory if another CA issues the certificates
    #[arg(long, value_name = "DIRECTORY")]
    dir: PathBuf,
    /// Only show what would change
    #[arg(long)]
    dry_run: bool,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape<'a> {
    dry_run: bool,
    new: bool,
    current: &'a str,
    trusted: &'a [&'a str],
    revoked: &'a [&'a str],
}

impl DocumentKey {
    pub(super) fn run(&self, global: &Global) -> Result<Exit, Failure> {
        let keys =
            Directory::open(&self.dir, self.dry_run)?.document_key(self.rotate, &self.revoke)?;
        refuse_unknown(&keys)?;
        let [trusted, revoked] = keys.set.ids();
        let shape = Shape {
            dry_run: self.dry_run,
            new: keys.is_new,
            current: &keys.current,
            trusted: &trusted,
            revoked: &revoked,
        };
        global.output().answer(&shape, || {
            let signs = if keys.is_new { "signs (new)" } else { "signs" };
            let earlier = trusted.iter().filter(|id| **id != keys.current);
            let mut lines = vec![format!("{}  {signs}", keys.current)];
            lines.extend(earlier.map(|id| format!("{id}  verifies earlier documents")));
            lines.extend(revoked.iter().map(|id| format!("{id}  revoked")));
            lines.push(if self.dry_run {
                "Dry run: nothing was changed.".into()
            } else {
                format!(
                    "Copy {KEY_SET_FILE} from {} to every node's tls.dir, and then {KEY_FILE}.\n\
                     Node folders in that directory have them already. No restart is needed.",
                    self.dir.display()
                )
            });
            lines.join("\n")
        });
        Ok(Exit::Done)
    }
}

pub(crate) fn refuse_unknown(keys: &DocumentKeys) -> Result<(), Failure> {
    let Some(id) = keys.unknown.first() else {
        return Ok(());
    };
    Err(
        Failure::new(Exit::NotFound, format!("{KEY_SET_FILE} has no key {id}"))
            .with_advice("Nothing was changed. `banyan pki document-key` lists the keys."),
    )
}
