//! `banyan import --undo`: voids the records of an import that no office has used since, or
//! takes back the corrections of an update.

use std::cmp::Reverse;

use banyan_client::{CallError, Submission, SubmitOptions, new_key};
use banyan_domain::ImportId;
use banyan_import::{UndoState, UndoStep};
use banyan_wire::errors::Code;
use banyan_wire::referrals::State;
use banyan_wire::v1;
use schemars::JsonSchema;
use serde::Serialize;

use super::{Import, referrals};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{table, text_of};
use crate::shell::session::{Session, Usual};
use crate::shell::write::check;

/// The referrals that one batch withdraws.
const REFERRALS_PER_BATCH: usize = 100;

/// With `--undo`.
#[derive(Default, Serialize, JsonSchema)]
pub(crate) struct Shape {
    dry_run: bool,
    import_id: String,
    /// `requested`, `voided` or `withdrawn`; for an update, `reverted`.
    step: &'static str,
    records: usize,
    /// Records for which this run, or an earlier one, has taken the step.
    done: usize,
    /// Of those, the records whose request was open before this run.
    #[serde(skip)]
    already_requested: usize,
    /// Of those, an update's corrections that were taken back before this run.
    #[serde(skip)]
    already_reverted: usize,
    /// The import's open referrals that this run has withdrawn.
    referrals_withdrawn: usize,
    kept: Vec<Kept>,
}

#[derive(Serialize, JsonSchema)]
struct Kept {
    /// For a referral, its id.
    pin: String,
    reason: String,
}

/// A record that a step applies to.
struct Open {
    pin: String,
    state: UndoState,
    /// The version that an update's correction made.
    version: u32,
}

pub(super) async fn run(global: &Global, import: &Import, id: ImportId) -> Result<Exit, Failure> {
    check(&command(import, id, UndoStep::Request, "R1", 0), Vec::new())?;
    let mut session = Session::open(global, Usual::Nobody)?;
    let (mut step, done) = match (import.step.approve, import.step.withdraw) {
        (true, _) => (UndoStep::Approve, "voided"),
        (_, true) => (UndoStep::Withdraw, "withdrawn"),
        _ => (UndoStep::Request, "requested"),
    };
    let mut shape = Shape {
        dry_run: import.dry_run,
        import_id: id.to_string(),
        step: done,
        ..Shape::default()
    };
    if step != UndoStep::Withdraw {
        Box::pin(withdraw_referrals(&session, import, &mut shape)).await?;
    }
    session.client = session.client.for_import(id);
    let (mut open, entries) = list(&session, step, &mut shape).await?;
    if shape.records + shape.referrals_withdrawn + shape.kept.len() == 0 {
        return Err(Failure::new(
            Exit::NotFound,
            "no record that you may list was made by this import, or changed by this update",
        ));
    }
    if !entries.is_empty() {
        if step != UndoStep::Request {
            return Err(Failure::usage(
                "this is an update, which one officer undoes: omit --approve and --withdraw",
            ));
        }
        (step, shape.step) = (UndoStep::Revert, "reverted");
        open = corrections(entries, &mut shape);
    }
    let send = |commands| submit(&session, import.dry_run, commands);
    let kept = step
        .take(
            &open,
            |it| command(import, id, step, &it.pin, it.version),
            send,
        )
        .await?;
    shape.done += open.len() - kept.len();
    let is_requested = |at: usize| open[at].state == UndoState::Requested;
    shape.already_requested = (0..open.len()).filter(|at| is_requested(*at)).count()
        - kept.iter().filter(|it| is_requested(it.0)).count();
    shape
        .kept
        .extend(kept.into_iter().map(|(at, refusal)| Kept {
            pin: open[at].pin.clone(),
            reason: refusal.message,
        }));
    global.output().answer(&shape, || text(step, &shape));
    Ok(if shape.kept.is_empty() {
        Exit::Done
    } else {
        Exit::Partial
    })
}

/// Takes the import's open referrals out of the centre's queue.
async fn withdraw_referrals(
    session: &Session,
    import: &Import,
    shape: &mut Shape,
) -> Result<(), Failure> {
    let mut open = match referrals::list(session, None).await {
        // A node of release 0.4 does not know this kind of draft, and so has none.
        Err(failure) if failure.name.as_deref() == Some(Code::QueryIncomplete.name()) => Vec::new(),
        listed => listed?,
    };
    open.retain(|referral| referral.is_undone_with(&shape.import_id));
    for batch in open.chunks(REFERRALS_PER_BATCH) {
        let commands = Vec::from_iter(
            batch
                .iter()
                .map(|referral| referral.saved_as(State::Withdrawn, import.office.clone())),
        );
        let refusals = submit(session, import.dry_run, commands).await?;
        for (referral, refusal) in batch.iter().zip(refusals) {
            match refusal {
                Some(refusal) => shape.kept.push(Kept {
                    pin: referral.id.clone(),
                    reason: refusal.message,
                }),
                None => shape.referrals_withdrawn += 1,
            }
        }
    }
    Ok(())
}

/// Returns an import's open records, and accounts for the closed ones. Of an update, returns the
/// entries instead.
async fn list(
    session: &Session,
    step: UndoStep,
    shape: &mut Shape,
) -> Result<(Vec<Open>, Vec<v1::UpdateEntry>), Failure> {
    let mut scan = session.client.scan_persons(
        None,
        v1::ScanPersonsRequest {
            import_id: shape.import_id.clone(),
            page_size: 1_000,
            consistency: Some(v1::Consistency {
                level: Some(v1::consistency::Level::Linearizable(v1::Linearizable {})),
                forward: false,
            }),
            purpose: "undo of an import".to_owned(),
            ..Default::default()
        },
    );
    let (mut open, mut entries) = (Vec::new(), Vec::new());
    while let Some(page) = scan.next().await? {
        shape.records += page.answer.persons.len();
        if !page.answer.update_entries.is_empty() {
            entries.extend(page.answer.update_entries);
            continue;
        }
        for person in page.answer.persons {
            let state = UndoState::of(&person);
            let pin = if person.pin.is_empty() {
                format!("R{}", person.person_id)
            } else {
                person.pin
            };
            let reason = match state {
                UndoState::Valid | UndoState::Requested => {
                    open.push(Open {
                        pin,
                        state,
                        version: 0,
                    });
                    continue;
                }
                UndoState::Voided if step != UndoStep::Withdraw => {
                    shape.done += 1;
                    continue;
                }
                UndoState::Voided => "the record is void",
                _ => "the record was merged into another",
            };
            let reason = reason.to_owned();
            shape.kept.push(Kept { pin, reason });
        }
    }
    Ok((open, entries))
}

/// Returns an update's corrections that can be taken back, newest first, and accounts for the rest.
fn corrections(mut entries: Vec<v1::UpdateEntry>, shape: &mut Shape) -> Vec<Open> {
    entries.sort_by_key(|it| Reverse(it.sequence));
    let mut open = Vec::new();
    for entry in entries {
        let (state, version, pin) = (UndoState::of_entry(&entry), entry.version, entry.pin);
        let reason = match state {
            UndoState::Corrected => {
                open.push(Open {
                    pin,
                    state,
                    version,
                });
                continue;
            }
            UndoState::PinAssigned => "the update assigned this PIN, which is final",
            UndoState::Closed => "the record has since been merged or voided",
            _ => {
                shape.done += 1;
                shape.already_reverted += 1;
                continue;
            }
        };
        let reason = reason.to_owned();
        shape.kept.push(Kept { pin, reason });
    }
    open
}

fn command(import: &Import, id: ImportId, step: UndoStep, pin: &str, version: u32) -> v1::Command {
    let text = |flag: &Option<String>| flag.clone().unwrap_or_default();
    let record = v1::VoidRecord {
        pin: pin.to_owned(),
        reason: text(&import.reason),
        import_id: id.to_string(),
    };
    let ((basis, document), _) = import.step.command(record.clone());
    v1::Command {
        office: text(&import.office),
        legal_basis: basis.into(),
        document: Some(v1::SourceDocument {
            kind: document.into(),
            number: text(&import.document),
            issued: None,
        }),
        kind: Some(step.kind(record, version)),
    }
}

/// Submits a batch under new keys, and returns why each command was refused, if it was.
pub(super) async fn submit(
    session: &Session,
    dry_run: bool,
    commands: Vec<v1::Command>,
) -> Result<Vec<Option<v1::ErrorDetail>>, Failure> {
    let submissions: Vec<_> = commands
        .into_iter()
        .map(|command| Submission {
            key: new_key(),
            command,
        })
        .collect();
    if submissions.is_empty() {
        return Ok(Vec::new());
    }
    let stopped = |error| {
        Failure::from(error)
            .with_advice("Run the same command again: what is done is not repeated.")
    };
    let options = SubmitOptions {
        dry_run,
        first: session.node.clone(),
        deadline: None,
    };
    let batch = session
        .client
        .submit_batch_with(submissions, &options)
        .await
        .map_err(stopped)?;
    let refusal =
        |answer: Result<v1::Outcome, CallError>| match answer.map(|outcome| outcome.result) {
            Ok(Some(v1::outcome::Result::Rejected(it))) => Ok(Some(v1::ErrorDetail::rejected(it))),
            Ok(_) => Ok(None),
            Err(CallError::Refused { detail, .. }) => Ok(Some(*detail)),
            Err(error) => Err(stopped(error)),
        };
    batch.answers.into_iter().map(refusal).collect()
}

fn text(taken: UndoStep, shape: &Shape) -> String {
    let Shape {
        records,
        done,
        step,
        ..
    } = shape;
    let earlier = match shape.already_reverted {
        0 => String::new(),
        count => format!(" {count} already undone,"),
    };
    let mut text = format!(
        "{records} records: {} {step},{earlier} {} kept.",
        done - shape.already_reverted,
        shape.kept.len()
    );
    if taken == UndoStep::Request && shape.already_requested > 0 {
        text += &format!(
            " For {} of them, an earlier request already awaits approval and is unchanged.",
            shape.already_requested
        );
    }
    if shape.referrals_withdrawn > 0 {
        text += &format!(" Referred rows withdrawn: {}.", shape.referrals_withdrawn);
    }
    if shape.dry_run {
        text += " This was a dry run: nothing was written.";
    }
    if !shape.kept.is_empty() {
        let mut kept = table(["kept", "why"]);
        kept.add_rows(shape.kept.iter().map(|it| [&it.pin, &it.reason]));
        text += &format!("\n{}", text_of(&kept));
    }
    if taken == UndoStep::Request && *done > 0 {
        text += "\nThe records stay valid until another officer, of the centre, repeats this with --approve.\n\
                 To fix wrong values, use --update instead.";
    }
    if matches!(taken, UndoStep::Request | UndoStep::Approve) && *done > 0 {
        text += "\nFrom feature level 4, both officers thereby approve that each PIN may be registered again for\n\
                 the same person: the same name, birth date and sex, and no other parents.";
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_undo_says_what_was_already_undone() {
        let mut shape = Shape {
            step: "reverted",
            records: 1,
            ..Shape::default()
        };
        let entry = v1::UpdateEntry {
            taken_back: true,
            ..Default::default()
        };
        assert!(corrections(vec![entry], &mut shape).is_empty());
        assert_eq!(
            text(UndoStep::Revert, &shape),
            "1 records: 0 reverted, 1 already undone, 0 kept."
        );
    }
}
