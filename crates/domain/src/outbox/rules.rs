//! Executes a queued command at most once, in whatever order its attempts and the client's direct
//! request arrive, and however late.
//!
//! Idempotency keys cannot do that alone, because they expire and each retry has a new one. So two
//! permanent values are kept by tracking number: the receipt of a queued command, and the outcome
//! of an accepted direct request, which may also wait in an outbox if its reply was lost.

use crate::civil::rules::birth;
use crate::engine::gates::Feature;
use crate::engine::rules::retries::Known;
use crate::engine::rules::work::Work;
use crate::engine::rules::{dated_key, verdict};
use crate::law::policy::Denial;
use crate::outbox::state::{outcome_of, read};
use crate::outbox::{self, Hold, Queued, Receipt, Tracking};
use crate::person::rules::earlier_record;
use crate::sharing::directory::{DirectoryKey, DirectoryValue, DirectoryView as _};
use crate::{
    Accepted, CalendarDate, Command, CommandName, IdempotencyKey, KeyValidity, Mutation,
    NotifyStay, Outcome, PersonId, PersonVersion, Principal, Provenance, Rejection, Role, StayId,
    StoredOutcome, Timestamp, Transition, Verdict, ViewFault,
};

const WITHDRAWN: Rejection = Rejection::Held {
    hold: Hold::Withdrawn,
};
const DUPLICATE: Rejection = Rejection::Held {
    hold: Hold::ProbableDuplicate,
};

/// A request that was queued, or could be.
pub(crate) struct Tracked {
    tracking: Tracking,
    receipt: Option<Receipt>,
    /// For a queued command without a receipt, the accepted direct request under its key.
    direct: Option<Receipt>,
}

impl Tracked {
    pub(crate) fn of(work: &Work<'_>) -> Result<Option<Self>, ViewFault> {
        let sent = work.sent;
        let is_queueable = work.has(Feature::Receipts) && sent.command.name().is_queueable();
        let tracking = match work.queued() {
            Some(queued) => queued.tracking(),
            None if is_queueable => Tracking::of(&sent.actor.principal, sent.key),
            None => return Ok(None),
        };
        let receipt = outbox::receipt(work.view, tracking)?;
        let direct = match (&receipt, work.queued()) {
            (None, Some(_)) => read(work.view, &DirectoryKey::DirectOutcome(tracking))?,
            _ => None,
        };
        let direct = direct.filter(|it| it.stored.fingerprint == sent.fingerprint);
        Ok(Some(Self {
            tracking,
            receipt,
            direct,
        }))
    }

    /// The answer, if the request must not be executed whatever its key says.
    pub(crate) fn look_up(&self, work: &Work<'_>) -> Result<Option<Known>, ViewFault> {
        if let Some(receipt) = self.binding_receipt(work) {
            return answer(work, receipt);
        }
        let Some(queued) = work.queued() else {
            return Ok(None);
        };
        let hold = if !queued.command.name().is_queueable() {
            Some(Hold::Refused)
        } else if let Some(outcome) = self.direct_outcome(work, queued)?
            && (outcome.result.is_ok() || !is_reviewed(queued))
        {
            return Ok(Some(Known::Decided(outcome)));
        } else {
            queued.hold
        };
        Ok(hold.map(|hold| Known::Refused(Rejection::Held { hold })))
    }

    /// Adds the permanent record of the decision.
    pub(crate) fn record(
        &self,
        work: &Work<'_>,
        Transition { mutations, outcome }: &mut Transition,
    ) -> Result<(), ViewFault> {
        let is_new = match work.queued() {
            // A full key table decides nothing: the node sends the same attempt again.
            Some(_) => outcome.result != Err(Rejection::KeysFull),
            None => outcome.result.is_ok() && !outcome.replayed,
        };
        if !is_new || self.binding_receipt(work).is_some() {
            return Ok(());
        }
        let (sent, queued) = (work.sent, work.queued());
        let receipt = Receipt {
            kind: sent.command.name(),
            officer: queued.map_or(&sent.actor, |it| &it.officer).clone(),
            office: sent.head.office.clone(),
            intake: work.received(),
            attempt: queued.map_or(0, |it| it.attempt),
            reviewed_by: queued
                .is_some_and(is_reviewed)
                .then(|| sent.actor.principal.clone()),
            candidates: match (queued, &outcome.result) {
                (Some(queued), Err(DUPLICATE)) => unseen_duplicates(work, queued)?,
                _ => Vec::new(),
            },
            stored: StoredOutcome {
                fingerprint: sent.fingerprint,
                verdict: verdict(work, outcome, false)?,
            },
        };
        let key = match queued {
            Some(_) => DirectoryKey::Receipt(self.tracking),
            None => DirectoryKey::DirectOutcome(self.tracking),
        };
        let value = DirectoryValue::Receipt(Box::new(receipt));
        mutations.insert(0, Mutation::SetDirectory(key, Some(value)));
        if let (Command::NotifyStay(notice), Ok(Accepted::Stay(made))) =
            (&work.envelope.command, &outcome.result)
            && !outcome.replayed
        {
            for (guest, stay) in notice.guests.iter().zip(made.stays()) {
                if let Some(pin) = guest.pin()
                    && let Some(record) = work.person(pin)?
                {
                    let key = arrival(record.person, notice);
                    let stay = Some(DirectoryValue::Number(stay.get()));
                    mutations.insert(0, Mutation::SetDirectory(key, stay));
                }
            }
        }
        Ok(())
    }

    /// The receipt, unless this request is a retry or withdrawal that supersedes it.
    fn binding_receipt(&self, work: &Work<'_>) -> Option<&Receipt> {
        let Some(receipt) = &self.receipt else {
            return self
                .direct
                .as_ref()
                .filter(|it| mismatch(work, it).is_some());
        };
        let is_open = receipt.rejection().is_some_and(|it| *it != WITHDRAWN);
        let is_later =
            |it: &Queued| it.attempt > receipt.attempt || it.hold == Some(Hold::Withdrawn);
        let is_superseded =
            is_open && work.queued().is_some_and(is_later) && mismatch(work, receipt).is_none();
        (!is_superseded).then_some(receipt)
    }

    /// What became of the same command under its original key.
    fn direct_outcome(
        &self,
        work: &Work<'_>,
        queued: &Queued,
    ) -> Result<Option<Outcome>, ViewFault> {
        let stored = match &self.direct {
            Some(direct) => Some(direct.stored.clone()),
            None => stored_under(work, &queued.officer.principal, queued.key)?,
        };
        stored
            .filter(|it| it.fingerprint == work.sent.fingerprint)
            .map(|it| outcome_of(work.view, queued.command.name(), &it.verdict))
            .transpose()
    }
}

fn arrival(guest: PersonId, notice: &NotifyStay) -> DirectoryKey {
    DirectoryKey::Arrival(guest, CalendarDate::in_viet_nam(notice.arrived))
}

fn is_reviewed(queued: &Queued) -> bool {
    queued.attempt > 1 || queued.hold == Some(Hold::Withdrawn)
}

/// Why a request may neither read nor replace a receipt. Keys and fingerprints are in the log, so
/// knowing them does not entitle a node to decide another province's item.
fn mismatch(work: &Work<'_>, receipt: &Receipt) -> Option<Rejection> {
    let (sent, role) = (work.sent, receipt.officer.role);
    if receipt.stored.fingerprint != sent.fingerprint || receipt.kind != sent.command.name() {
        return Some(Rejection::IdempotencyKeyReused);
    }
    let province = |role: Role| role.area().map(|it| work.units.province_around(it));
    let is_own = match work.queued() {
        Some(queued) => province(queued.officer.role) == province(role),
        None => sent.actor.role == role,
    };
    let denial = Denial::OutsideArea;
    (!is_own).then_some(Rejection::NotAllowed { denial })
}

/// Answers from a receipt. `None` leaves a direct request to the outcome under its own key.
fn answer(work: &Work<'_>, receipt: &Receipt) -> Result<Option<Known>, ViewFault> {
    let (sent, is_direct) = (work.sent, work.queued().is_none());
    let Some(refusal) = mismatch(work, receipt) else {
        return Ok(Some(Known::Decided(receipt.outcome(work.view)?)));
    };
    let is_replay = is_direct && stored_under(work, &sent.actor.principal, sent.key)?.is_some();
    Ok((!is_replay).then_some(Known::Refused(refusal)))
}

/// The outcome under a key. An expired key has none, whether or not it has been dropped yet.
fn stored_under(
    work: &Work<'_>,
    principal: &Principal,
    key: IdempotencyKey,
) -> Result<Option<StoredOutcome>, ViewFault> {
    dated_key(work.view, principal, key)?
        .filter(|key| key.standing(work.time) != KeyValidity::Expired)
        .map_or(Ok(None), |key| work.view.outcome(principal, &key))
}

/// Stops a valid queued command if an officer must first see what was registered meanwhile.
pub(crate) fn check_conflicts(work: &Work<'_>) -> Result<Result<(), Rejection>, ViewFault> {
    let Some(queued) = work.queued() else {
        return Ok(Ok(()));
    };
    if !unseen_duplicates(work, queued)?.is_empty() {
        return Ok(Err(DUPLICATE));
    }
    let differs: fn(&PersonVersion, &PersonVersion) -> bool = match queued.command.name() {
        CommandName::RecordDeath => |a, b| a.death != b.death,
        CommandName::RegisterStay => |a, b| {
            a.data.temporary_residence != b.data.temporary_residence
                || a.data.permanent_residence != b.data.permanent_residence
        },
        CommandName::DeclareAbsence => |a, b| {
            a.data.temporary_absence != b.data.temporary_absence
                || a.data.permanent_residence != b.data.permanent_residence
        },
        _ => |_, _| false,
    };
    // Retrying a conflict accepts the changes up to its decision.
    let reviewed = match outbox::receipt(work.view, queued.tracking())?.map(|it| it.stored.verdict)
    {
        Some(Verdict::Rejected {
            rejection: Rejection::VersionConflict { .. },
            position,
            ..
        }) => position.index,
        _ => 0,
    };
    // The officer knew the replica, and may have known what the same node had taken in before.
    let is_unseen = |from: &Provenance, intake: Option<Timestamp>| {
        let is_own = from.actor.admitted_by == queued.officer.admitted_by
            && intake.unwrap_or(from.time) <= work.received()
            && could_see(work, queued, from, intake.is_some());
        from.time > queued.replica_time && from.position.index > reviewed && !is_own
    };
    if let Command::NotifyStay(notice) = &queued.command {
        return check_arrivals(work, notice, is_unseen);
    }
    let subject = queued.command.subject().map(|it| work.named(&it));
    let Some(current) = subject.transpose()?.flatten() else {
        return Ok(Ok(()));
    };
    // After a merge, a stay may replace one in a record that the officer never looked at.
    let is_merge = |a: &PersonVersion, b: &PersonVersion| {
        work.has(Feature::UnseenByOfficer)
            && matches!(queued.command, Command::RegisterStay(_))
            && !a.all_records().eq(b.all_records())
    };
    let conflicts = work.history(current.person)?.windows(2).any(|pair| {
        let (new, old) = (&pair[0], &pair[1]);
        is_unseen(&new.provenance, new.intake) && (differs(new, old) || is_merge(new, old))
    });
    let current = current.version;
    Ok(if conflicts {
        Err(Rejection::VersionConflict { current })
    } else {
        Ok(())
    })
}

/// Stops a queued notice whose registered guests were all entered from the same paper, or of whom
/// one has an arrival on that day that the officer has not seen.
fn check_arrivals(
    work: &Work<'_>,
    notice: &NotifyStay,
    is_unseen: impl Fn(&Provenance, Option<Timestamp>) -> bool,
) -> Result<Result<(), Rejection>, ViewFault> {
    let (mut entered, mut conflict) = (0, None);
    for (_, pin) in notice.pins() {
        let Some(current) = work.person(pin)? else {
            continue;
        };
        let mut is_entered = false;
        for guest in current.all_records() {
            if let Some(stay) = work.view.number(&arrival(guest, notice))?
                && let Some(stay) = work.view.short_stay(guest, StayId(stay))?
            {
                let (known, head) = (&stay.provenance, &work.sent.head);
                is_entered |= !stay.withdrawn
                    && (&known.office, &known.document.number, stay.until)
                        == (&head.office, &head.document.number, notice.until)
                    && stay.place.detail == notice.place.detail;
                if is_unseen(known, stay.intake) {
                    conflict = conflict.or(Some(current.version));
                }
            }
        }
        entered += usize::from(is_entered);
    }
    Ok(match conflict {
        _ if entered > 0 && entered == notice.pins().count() => {
            Err(Rejection::FormAlreadyRegistered)
        }
        Some(current) => Err(Rejection::VersionConflict { current }),
        None => Ok(()),
    })
}

/// Whether the officer could know of a change that their node had admitted but not yet applied:
/// they made it, or it was in their list of the outbox. A direct write is in no list.
fn could_see(work: &Work<'_>, queued: &Queued, change: &Provenance, was_queued: bool) -> bool {
    let area = change.actor.role.area().filter(|_| was_queued);
    !work.has(Feature::UnseenByOfficer)
        || change.actor.principal == queued.officer.principal
        || area.is_some_and(|it| outbox::sees(work.units, &queued.officer, it))
}

fn unseen_duplicates(work: &Work<'_>, queued: &Queued) -> Result<Vec<PersonId>, ViewFault> {
    match &work.envelope.command {
        Command::RegisterBirth(it) | Command::BirthWithPin(it, _)
            if !it.birth_registration_place.is_of_tests() =>
        {
            earlier_record::of_queued_birth(work, &birth::record(it), &queued.seen)
        }
        _ => Ok(Vec::new()),
    }
}
