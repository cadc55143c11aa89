//! What a node learns late: that it was taken out of the cluster while it was away.

use std::sync::Arc;

use tokio::sync::watch;
use tonic::Status;

use super::final_refusal::FinalRefusal;

/// Whether a voter has said so to this node. Clones are one.
///
/// Whoever is taken out by the members that it knows learns of it from their log. Who was away, or was counted as lost when the cluster was begun
/// anew without it, hears it only as a refusal; and with others like it, it could lead a history that the cluster has left.
#[derive(Clone, Debug)]
pub(crate) struct TakenOut(Arc<watch::Sender<bool>>);

impl Default for TakenOut {
    fn default() -> Self {
        Self(Arc::new(watch::Sender::new(false)))
    }
}

impl TakenOut {
    /// Takes note of a refusal. `votes`: whether it comes from a voter, who alone is believed.
    pub(super) fn hear(&self, refusal: &Status, votes: bool) {
        if votes && FinalRefusal::of(refusal) == Some(FinalRefusal::Removed) {
            self.0.send_replace(true);
        }
    }

    /// Resolves when it was said, and forgets it: the next call waits until it is said again.
    pub(crate) async fn said(self) {
        let mut said = self.0.subscribe();
        // The sender lives as long as this does.
        let _ = said.wait_for(|said| *said).await;
        self.0.send_replace(false);
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    #[test]
    fn only_a_voters_own_words_count() {
        let taken_out = TakenOut::default();
        let said = || taken_out.clone().said().now_or_never().is_some();
        taken_out.hear(&FinalRefusal::Removed.into(), false);
        taken_out.hear(&Status::unavailable(FinalRefusal::Removed.message()), true);
        taken_out.hear(&Status::permission_denied("another reason"), true);
        assert!(!said());
        taken_out.hear(&FinalRefusal::Removed.into(), true);
        assert!(said() && !said());
    }
}
