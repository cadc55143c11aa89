//! Corrects the number of the document from which a registration or an event was entered.
//!
//! The entry's version stays as it is. A new version holds the right document and names the entry.

use super::event::is_part_of;
use super::{Stop, may_mean_closed, separate};
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::law::policy::Resource;
use crate::mistakes::state::documents::document_obstacle;
use crate::person::rules::earlier_record;
use crate::{
    CommandName, CorrectDocument, DocumentKind, EventKind, Mutation, PersonVersion, Rejection,
    RevertEvent, RevertRule, RevertStep, SourceDocument, ViewFault,
};

pub(crate) fn decide(work: &Work<'_>, command: &CorrectDocument) -> Decided {
    separate(correct(work, command))
}

/// Refuses an office that neither made the entry nor reads the record, so that it learns nothing
/// about the history.
pub(crate) fn may_ask(
    work: &Work<'_>,
    command: &CorrectDocument,
    current: &PersonVersion,
) -> Result<Result<(), Rejection>, ViewFault> {
    if work.may_see_all(current) {
        return Ok(Ok(()));
    }
    let made = work.view.version_at(current.person, command.event)?;
    let office = made.as_ref().map(Resource::office_of);
    Ok(work.allowed(&office.unwrap_or(Resource::Scope(None))))
}

fn correct(work: &Work<'_>, command: &CorrectDocument) -> Result<Change, Stop> {
    let current = work.named(&command.whose)?;
    let current = current.ok_or(Rejection::PersonNotFound)?;
    may_ask(work, command, &current)??;
    let reason = command.reason.clone();
    let named = RevertEvent::new(RevertStep::Revert, command.whose, command.event, reason);
    if may_mean_closed(work, &named, &current)? {
        return Err(RevertRule::Merged.into());
    }
    let versions = work.history(current.person)?;
    let made = versions.iter().find(|it| it.version == command.event);
    let made = made.ok_or(RevertRule::NotFound)?;
    if work.allowed(&Resource::office_of(made)).is_err() {
        return Err(RevertRule::OtherOffice.into());
    }
    if let Some(rule) = document_obstacle(made, &versions) {
        return Err(rule.into());
    }
    let old = made.with_right_document(versions.iter());
    let document = right_document(work, &old.provenance.document)?;
    let corrected = |current: &PersonVersion, made: &PersonVersion| {
        let mut next = work.successor(current);
        next.provenance.document = document.clone();
        next.revision.corrects_document = Some(made.version);
        next
    };
    let (next, event) = (corrected(&current, made), EventKind::PersonCorrected);
    let new = made.with_right_document([&next]);
    let mut change = Change::new(Vec::new(), Some(&current), next, event);
    if made.version.get() == 1 {
        change.then(rebind(work, &old, &new)?);
    } else if let Some(place) = made.link_made().or(made.link_ended()) {
        // The other party's record cites the same document.
        let theirs = work.history(made.links[place].person)?;
        if let Some(other) = theirs.first().filter(|it| !it.is_closed())
            && let Some(part) = theirs.iter().find(|it| is_part_of(it, made))
            && part.version.get() > 1
        {
            change.also(other, corrected(other, part), event);
        }
    }
    Ok(change)
}

/// Returns the `old` document with the command's number. Its kind stays, because the entry was
/// allowed on the strength of that.
fn right_document(work: &Work<'_>, old: &SourceDocument) -> Result<SourceDocument, Stop> {
    let sent = &work.envelope.head.document;
    if sent.kind != old.kind && sent.kind != DocumentKind::Other {
        let (document, command) = (sent.kind, CommandName::CorrectDocument);
        return Err(Rejection::DocumentInsufficient { document, command }.into());
    }
    let right = SourceDocument {
        kind: old.kind,
        number: sent.number.clone(),
        issued: sent.issued.or(old.issued),
    };
    if right == *old {
        return Err(RevertRule::SameDocument.into());
    }
    Ok(right)
}

/// Frees a registration's wrong number and takes the right one, unless another record has it.
fn rebind(
    work: &Work<'_>,
    old: &PersonVersion,
    new: &PersonVersion,
) -> Result<[Mutation; 2], Stop> {
    if earlier_record::of_same_document(work, new)?.is_some() {
        return Err(Rejection::FormAlreadyRegistered.into());
    }
    let (freed, form) = (work.document_key(old)?, work.document_key(new)?);
    let person = new.person;
    Ok([
        Mutation::UnbindForm { form: freed },
        Mutation::BindForm { form, person },
    ])
}
