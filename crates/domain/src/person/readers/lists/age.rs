//! Decides whether a row's value is older than the record's.

use std::cmp::Ordering;

use super::overlay::Overlay;
use super::source::has_same_source;
use super::{Record, Row};
use crate::civil::entered::as_entered;
use crate::mistakes::Standing;
use crate::person::timeline::Item;
use crate::{
    CalendarDate, CommandName, DocumentKind, PersonField, PersonRef, PersonVersion, Provenance,
};

/// Whether some change to an item takes precedence over the row.
pub(super) fn is_outdated(
    row: &Row<'_>,
    record: &Record,
    item: Item,
    overlay: &Overlay<'_>,
) -> bool {
    let exported = row.terms.exported_version;
    // An export numbers each row after its record, which may have been merged into this one.
    let number = row.sent.head.document.number.as_str();
    let is_own =
        PersonRef::parse(number).is_ok_and(|it| it == PersonRef::Record(record.newest.person));
    let exported = exported.filter(|it| is_own && *it <= record.newest.version);
    if exported.is_none() && record.merged.iter().any(|it| overlay.repeats(item, it)) {
        return true;
    }
    record.versions.windows(2).any(|pair| {
        let (before, after) = (&pair[0], &pair[1]);
        let (old, new) = (as_entered(before), as_entered(after));
        let is_changed = item.value(&before.data) != item.value(&after.data)
            || item.value(&old) != item.value(&new);
        let was_exported = exported.is_some_and(|it| after.version <= it)
            && (row.terms.exported_time).is_none_or(|it| after.provenance.time <= it);
        if !is_changed || was_exported {
            return false;
        }
        let repeats = overlay.repeats(item, &before.data) || overlay.repeats(item, &old);
        if Standing::of(after, &record.versions) == Standing::Reverted {
            // The reversal brings a relative back with the name and PIN that they have by then.
            let mut later = record
                .versions
                .iter()
                .filter(|it| it.version > after.version);
            return repeats && !later.any(|it| overlay.repeats(item, &it.data));
        }
        let written = row.sent.head.document.issued.filter(|_| exported.is_none());
        let order = written.map(|it| it.cmp(&day_of(after, &record.first)));
        let is_newer = order == Some(Ordering::Greater);
        match cause_of(after) {
            Cause::Derived => repeats,
            // After the undo of an update, its list may be mended and entered again.
            Cause::Reversal => repeats && after.revision.update.is_none(),
            Cause::Correction
                if is_from_list(&after.provenance, row)
                    || has_same_source(&after.provenance, row) =>
            {
                !is_newer && (repeats || order == Some(Ordering::Less))
            }
            // The date of a form with its own number is that row's own.
            Cause::Correction if !row.terms.is_numbered_by_position => !is_newer,
            // An office may give its list a new date without bringing every row up to date.
            Cause::Correction | Cause::Event => repeats || !is_newer,
        }
    })
}

/// Whether a row describes a dead or missing person as living, and the item says where or how to
/// reach them.
pub(super) fn ends_with_death(row: &Row<'_>, record: &Record, item: Item) -> bool {
    use PersonField::{CurrentResidence, PermanentResidence, TemporaryResidence};
    let is_whereabouts = matches!(
        item,
        Item::Mobile
            | Item::Email
            | Item::Field(PermanentResidence | TemporaryResidence | CurrentResidence)
    );
    is_whereabouts && record.newest.death.is_some() && row.form.death.is_none()
}

enum Cause {
    /// Another record's form or correction, or an upgrade.
    Derived,
    /// It bars only the value that it took back.
    Reversal,
    Event,
    Correction,
}

fn cause_of(version: &PersonVersion) -> Cause {
    let source = &version.provenance;
    match source.command {
        _ if version.is_upgrade() => Cause::Derived,
        CommandName::RegisterPerson | CommandName::AllotPin => Cause::Derived,
        CommandName::RevertEvent
            if (version.revision.amends).is_none_or(|it| it.date.is_none()) =>
        {
            Cause::Reversal
        }
        // Only the corrected record has the reason.
        CommandName::CorrectPerson if source.reason.is_none() => Cause::Derived,
        CommandName::CorrectPerson => Cause::Correction,
        _ => Cause::Event,
    }
}

/// The day from which an office could know of a change. The date of a certificate, or of a paper
/// older than the record's form, does not show when the record was found to be wrong.
fn day_of(version: &PersonVersion, first: &PersonVersion) -> CalendarDate {
    let paper = &version.provenance.document;
    let is_decision = paper.kind.is_form() || paper.kind == DocumentKind::AuthorityDecision;
    let issued = paper
        .issued
        .filter(|it| is_decision && Some(*it) >= first.provenance.document.issued);
    let day = issued.unwrap_or_else(|| CalendarDate::in_viet_nam(version.received()));
    day.max(version.since.unwrap_or(day))
}

/// Whether a version was made from the row's form, or from any row of its list.
pub(super) fn is_from_list(source: &Provenance, row: &Row<'_>) -> bool {
    let head = &row.sent.head;
    let [one, other] = [&source.document, &head.document].map(|it| {
        let number = it.number.as_str();
        let list = number.rsplit_once('/').map(|it| it.0);
        list.filter(|_| row.terms.is_numbered_by_position)
            .unwrap_or(number)
    });
    source.office == head.office && one == other
}
