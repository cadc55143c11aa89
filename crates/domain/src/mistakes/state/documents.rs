//! Reads source documents as they were corrected.

use crate::law::policy::{Action, Resource, decide};
use crate::mistakes::{EventEffect, Standing};
use crate::person::state::history;
use crate::{
    Actor, CalendarDate, CommandName, PersonId, PersonVersion, Provenance, RevertRule,
    SourceDocument, VersionNumber, View, ViewFault,
};

/// Why nobody can correct the document of `made`, which is one of its record's `versions`.
pub(crate) fn document_obstacle(
    made: &PersonVersion,
    versions: &[PersonVersion],
) -> Option<RevertRule> {
    let previous = made.version.get().saturating_sub(1);
    let before = versions.iter().find(|it| it.version.get() == previous);
    if before.is_some() && EventEffect::of(before, made).is_none() {
        return Some(RevertRule::NoEvent);
    }
    (Standing::of(made, versions) == Standing::Reverted).then_some(RevertRule::AlreadyReverted)
}

/// The versions of a record whose document `actor` can correct.
///
/// # Errors
/// The state could not be read.
pub fn correctable_documents(
    view: &dyn View,
    actor: &Actor,
    person: PersonId,
    today: CalendarDate,
) -> Result<Vec<VersionNumber>, ViewFault> {
    let command = CommandName::CorrectDocument;
    let versions = history(view, person)?;
    if view.features()?.level < command.metadata().level
        || versions.first().is_none_or(PersonVersion::is_closed)
    {
        return Ok(Vec::new());
    }
    let units = view.units()?.on(today);
    let correctable = versions.iter().filter(|made| {
        let office = Resource::office_of(made);
        decide(units, actor, Action::Submit(command), &office).is_ok()
            && document_obstacle(made, &versions).is_none()
    });
    Ok(correctable.map(|made| made.version).collect())
}

/// The document of one of a person's entries, as last corrected.
///
/// # Errors
/// The state could not be read.
pub fn right_document(
    view: &dyn View,
    person: &PersonVersion,
    source: &Provenance,
) -> Result<SourceDocument, ViewFault> {
    for record in person.all_records() {
        let versions = history(view, record)?;
        if let Some(made) = versions.iter().find(|it| it.provenance == *source) {
            return Ok(made.with_right_document(&versions).provenance.document);
        }
    }
    Ok(source.document.clone())
}

/// Returns the entry whose document `version` corrects, if any.
pub(crate) fn corrected_entry(
    view: &dyn View,
    version: &PersonVersion,
) -> Result<Option<PersonVersion>, ViewFault> {
    let event = version.revision.corrects_document;
    event.map_or(Ok(None), |event| view.version_at(version.person, event))
}
