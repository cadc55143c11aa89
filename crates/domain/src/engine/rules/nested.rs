//! Runs a residence command inside another command, in the same log entry and under the same key.

use super::reads::Reads;
use super::work::{Decided, Work};
use crate::{
    Command, Counters, DocumentKind, Envelope, LegalBasis, Mutation, OverlayView, Rejection,
    ViewFault,
};

/// Decides `command` on the state that follows from `earlier` and `counters`, and returns its
/// mutations. A refusal leaves `counters` as they are.
pub(crate) fn run(
    outer: &Work<'_>,
    earlier: &[Mutation],
    counters: &mut Counters,
    command: Command,
    decide: impl FnOnce(&Work<'_>) -> Decided,
) -> Result<Result<Vec<Mutation>, Rejection>, ViewFault> {
    let mut view = OverlayView::new(outer.view);
    view.absorb(
        earlier
            .iter()
            .cloned()
            .chain([Mutation::PutCounters(*counters)]),
    );
    let mut head = outer.envelope.head.clone();
    (head.legal_basis, head.approval) = (LegalBasis::Residence, None);
    head.document.kind = DocumentKind::Other;
    let envelope = Envelope {
        actor: outer.envelope.actor.clone(),
        head,
        command,
        ..*outer.envelope
    };
    let work = Work {
        view: &view,
        reads: &Reads::default(),
        envelope: &envelope,
        sent: &envelope,
        counters: *counters,
        since: envelope.command.since(outer.today()),
        ..*outer
    };
    let finished = super::finish(&work, decide(&work)?, counters)?;
    Ok(finished.map(|(_, mutations)| mutations))
}
