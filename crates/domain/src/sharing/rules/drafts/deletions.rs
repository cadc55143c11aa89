//! Repeats the deletions of persons after the restore point, unless they were declined.

use std::collections::BTreeMap;

use super::register::visit_drafts;
use crate::engine::gates::Feature;
use crate::engine::state::tables::Tables;
use crate::registers::rules::{Carried, Read, holder};
use crate::sharing::directory::EntryId;
use crate::sharing::drafts::{Draft, DraftKind, DraftView as _, default_alias, open_deletions};
use crate::{Command, PersonId, PersonVersion, Principal, Timestamp, VersionNumber, ViewFault};

/// A deletion in a discarded history.
pub(super) struct Deletion {
    draft: Draft,
    /// The repeated request names this officer, who therefore cannot confirm it.
    author: Principal,
    was_confirmed: bool,
}

/// The restored records to delete again.
pub(super) type Deletions = BTreeMap<PersonId, Deletion>;

/// The records of `own` whose PINs lead to a person whom `later` has deleted since then.
pub(super) fn find(own: &dyn Tables, later: &dyn Tables, since: Timestamp) -> Read<Deletions> {
    let mut found = Deletions::new();
    visit_drafts(later, |it| {
        if it.draft.kind != DraftKind::Person {
            return Ok(true);
        }
        let person = it.person.filter(|_| it.provenance.time >= since);
        let Some(deleted) = person.map_or(Ok(None), |it| later.version(it))? else {
            return Ok(true);
        };
        if !(is_deleted(later, &deleted)? || it.draft.hidden && deleted.is_voided()) {
            return Ok(true);
        }
        let open = open_deletions(later, &deleted)?;
        let author = &open.first().unwrap_or(&it).provenance.actor.principal;
        // The restore may undo a merge or a new PIN.
        for record in deleted.all_records() {
            if let Some(pin) = own.version(record)?.and_then(|it| it.pin)
                && later.person_by_pin(&pin)? == person
                && let Some(holder) = holder(own, &pin)?
                && !is_deleted(own, &holder)?
            {
                found.insert(
                    holder.person,
                    Deletion {
                        draft: Draft {
                            pin: holder.pin,
                            hidden: true,
                            ..it.draft.clone()
                        },
                        author: author.clone(),
                        was_confirmed: deleted.is_voided(),
                    },
                );
            }
        }
        Ok(true)
    })?;
    Ok(found)
}

/// The commands that repeat the deletions.
pub(super) fn commands(view: &dyn Tables, deletions: Deletions) -> Read<Vec<Carried>> {
    let (counters, mut commands) = (view.counters()?, Vec::new());
    for (person, later) in deletions {
        // An earlier history may have deleted it.
        if let Some(record) = view.version(person)?
            && is_deleted(view, &record)?
        {
            continue;
        }
        let id = match view.alias(person)? {
            Some((id, _)) => id,
            None => EntryId::new(&default_alias(&counters, person))
                .map_err(|fault| ViewFault::Unreadable(fault.to_string()))?,
        };
        let draft = match view.draft(DraftKind::Person, &id, None)? {
            Some(own) => Draft {
                hidden: true,
                ..own.draft
            },
            None => Draft {
                id,
                version: VersionNumber(0),
                ..later.draft
            },
        };
        let effect = if !Feature::DeletionIsRequest.indexes(view.features()?, person) {
            "deleted"
        } else if later.was_confirmed {
            "no longer void, with an open request to void; a second officer must repeat \
             `person void --approve`"
        } else {
            "valid, with an open request to void; a second officer must run `person void` with \
             --approve or --withdraw"
        };
        commands.push(Carried {
            line: format!("record R{}: {effect}", person.get()),
            command: Command::SaveDraft(Box::new(draft)),
            author: Some(later.author),
        });
    }
    Ok(commands)
}

fn is_deleted(view: &dyn Tables, record: &PersonVersion) -> Read<bool> {
    Ok(view.is_hidden(record.person)? || !open_deletions(view, record)?.is_empty())
}
