//! What an officer can still do about one of their recent entries.

use banyan_domain::engine::Feature;
use banyan_domain::{AuditRecord, PersonVersion, VersionNumber, View as _, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::v1;

use crate::mistakes::amendments::{Amendments, is_amendable};

/// Returns an item with the versions that the next steps name. `newest` is the person's record,
/// and `is_readable` whether it lies in the officer's area.
pub(super) fn steps(
    view: &ReadView,
    entry: &AuditRecord,
    newest: &PersonVersion,
    is_readable: bool,
) -> Result<v1::WorkItem, ViewFault> {
    let mut item = v1::WorkItem::default();
    let read = |number: VersionNumber| view.version_at(newest.person, number);
    // The number may be that of a card's version, or of one in a record that was merged since.
    let made = entry.version.map_or(Ok(None), read)?;
    let is_own =
        |made: &PersonVersion| (made.provenance.position, made.key) == (entry.position, entry.key);
    let Some(made) = made.filter(is_own) else {
        return Ok(item);
    };
    item.version = made.version.get();
    // A registration is taken back by voiding it.
    let may_ask = is_readable || Feature::AuthorRequestsReversal.is_on(view.features()?);
    if item.version == 1 || !may_ask || !is_amendable(view, newest)? {
        return Ok(item);
    }
    match newest.revision.request {
        Some((asked, version)) if version == made.version => {
            item.requested_event = asked.event.get();
        }
        // From outside the area an officer can only ask, and a record has one request at a time.
        Some((asked, _)) if asked.event == made.version || !is_readable => {}
        _ => {
            let before = read(VersionNumber(item.version - 1))?;
            let amendments = Amendments::after(view, newest.person, made.version)?;
            let event = amendments.reversible(before.as_ref(), &made, newest);
            item.event = event.map_or(0, |it| it.version);
        }
    }
    Ok(item)
}
