//! Signed documents. Issuing and verifying are logged reads; no document is stored.
//!
//! A code carries a document's key facts and a digest of all of them. The verifying node rebuilds
//! the facts from its own replica, so a document is valid only while all of it is true.

pub mod confirmation;
mod earlier;
mod facts;
pub(crate) mod issue;
pub(crate) mod keys;
mod marriage;
pub(crate) mod parents;
pub(crate) mod print;
mod public;
mod refusal;
pub(crate) mod slip;
pub(crate) mod verify;

use std::path::PathBuf;
use std::sync::Arc;

use crate::Service;
pub(crate) use slip::slip;

/// A node's `[documents]` settings.
#[derive(Debug, Clone, Default)]
pub struct Settings {
    /// The folder of the document key and the key set.
    pub key_dir: PathBuf,
    /// The address of the public page, which documents print and their codes open.
    pub public_url: Option<String>,
    /// Whether this node serves that page.
    pub public_page: bool,
    pub public_checks_per_minute: usize,
}

#[derive(Default)]
pub(crate) struct Documents {
    settings: Settings,
    checks: public::Checks,
}

impl Service {
    /// Sets where the document key is, and whether anybody may verify documents.
    #[must_use]
    pub fn with_documents(mut self, settings: Settings) -> Self {
        self.documents = Arc::new(Documents {
            settings,
            ..Documents::default()
        });
        self
    }
}
