//! A node's connection to the matcher.

use std::sync::Arc;

use banyan_abis_client::Client;
use tokio::sync::watch;

use crate::Service;

/// The default of `abis.concurrency`.
pub const SCREENING_CONCURRENCY: usize = 4;
/// The maximum of `abis.concurrency`.
pub const SCREENING_CONCURRENCY_MAX: usize = 512;

pub(crate) struct Matcher {
    pub(crate) client: Option<Arc<Client>>,
    /// Captures enrolled at once, and files screened at once, in the whole cluster.
    pub(super) concurrency: usize,
    /// Why files are not being screened; empty if they are.
    pub(super) problem: watch::Sender<String>,
}

impl Default for Matcher {
    fn default() -> Self {
        Self {
            client: None,
            concurrency: SCREENING_CONCURRENCY,
            problem: watch::Sender::default(),
        }
    }
}

impl Service {
    /// Lets this node run biometric checks, `concurrency` of them at once.
    #[must_use]
    pub fn with_matcher(mut self, client: Client, concurrency: usize) -> Self {
        self.matcher = Arc::new(Matcher {
            client: Some(Arc::new(client)),
            concurrency,
            ..Default::default()
        });
        self
    }
}
