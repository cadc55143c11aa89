//! Lets an update change a household whole or not at all, as far as one batch has its rows.
//!
//! Corrections are judged before any is proposed. Another write can still get in between and have
//! one refused at apply. The household's other corrections are then taken back.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use banyan_domain::mistakes::{UpdateEntry, update_entries};
use banyan_domain::person::correction_key;
use banyan_domain::{Command, Envelope, ImportId, PersonId, RevertEvent, RevertStep};
use banyan_storage::ReadView;
use banyan_wire::household_refused;
use banyan_wire::v1::batch_answer::Answer;
use banyan_wire::v1::{self, ErrorDetail, outcome};

use super::{Open, Planned, Run, misplaced};
use crate::pipeline::commands::batch::authorise_at_key;
use crate::pipeline::commands::submit::{judge, propose};
use crate::pipeline::long_work::Size;

/// An accepted change in a household that has a refused row.
struct Stray {
    at: usize,
    is_replayed: bool,
    report: Box<v1::RowReport>,
}

fn is_rejected(outcome: &v1::Outcome) -> bool {
    matches!(outcome.result, Some(outcome::Result::Rejected(_)))
}

/// The command that takes back a correction of a row.
fn reversal(row: &Open, entry: &UpdateEntry, update: ImportId) -> Option<Envelope> {
    let (event, reason) = (entry.made.version, row.terms.update.clone()?);
    let revert = RevertEvent::new(RevertStep::Revert, entry.whose, event, reason);
    Some(Envelope {
        // The inner key is that of a correction of this version.
        key: correction_key(correction_key(row.sent.key, event), event),
        head: row.terms.source(&row.sent.head),
        command: Command::RevertEvent(Box::new(revert)).in_update(Some(update)),
        ..row.sent.clone()
    })
}

impl Run<'_> {
    /// The answered rows of an update whose records have a household.
    fn members(&self) -> Vec<(usize, &v1::Outcome, &v1::RowReport)> {
        let mut members = Vec::new();
        for (at, answer) in self.answers.iter().enumerate() {
            if let Some(Answer::Outcome(outcome)) = answer
                && let Some(report) = outcome.row.as_deref()
                && report.household_id != 0
            {
                members.push((at, outcome, report));
            }
        }
        members
    }

    fn refused_households(&self) -> BTreeSet<u64> {
        let members = self.members().into_iter();
        members
            .filter(|(_, outcome, _)| is_rejected(outcome))
            .map(|(.., report)| report.household_id)
            .collect()
    }

    fn strays(&self) -> Vec<Stray> {
        let refused = self.refused_households();
        let members = self.members().into_iter();
        members
            .filter(|(_, outcome, report)| {
                !is_rejected(outcome)
                    && report.class() == v1::RowClass::Changed
                    && refused.contains(&report.household_id)
            })
            .map(|(at, outcome, report)| Stray {
                at,
                is_replayed: outcome.replayed,
                report: Box::new(report.clone()),
            })
            .collect()
    }

    fn hold(&mut self, at: usize, mut report: Box<v1::RowReport>) {
        report.held = true;
        self.answers[at] = Some(Answer::Outcome(v1::Outcome {
            result: Some(outcome::Result::Rejected(household_refused())),
            row: Some(report),
            ..Default::default()
        }));
    }

    /// Refuses the rows of a dry run that the run itself would hold.
    pub(super) fn hold_previewed_rows(&mut self) {
        for stray in self.strays().into_iter().filter(|it| !it.is_replayed) {
            self.hold(stray.at, stray.report);
        }
    }

    /// Answers the rows of households that cannot change whole, and returns the others.
    pub(super) async fn of_whole_households(
        &mut self,
        view: &ReadView,
        planned: Vec<Planned>,
    ) -> Result<Vec<Planned>, ErrorDetail> {
        if planned.iter().all(|it| it.report.household_id == 0) {
            return Ok(planned);
        }
        let (service, context) = (self.service, self.context);
        let size = Size::of_commands(planned.iter().map(|it| it.envelope.get()));
        let mut sound = Vec::with_capacity(planned.len());
        let judge_all = || -> Result<(), ErrorDetail> {
            for row in planned {
                if is_rejected(&judge(service, view, row.envelope.get(), false)?.outcome) {
                    self.judge(view, row)?;
                } else {
                    sound.push(row);
                }
            }
            Ok(())
        };
        service.compute(context.actor(), size, judge_all).await?;
        let refused = self.refused_households();
        let (held, whole): (Vec<Planned>, Vec<Planned>) =
            (sound.into_iter()).partition(|it| refused.contains(&it.report.household_id));
        for planned in held {
            self.hold(planned.row.at, planned.report);
        }
        Ok(whole)
    }

    /// Takes back what the batch has entered in households with a refused row, newest first. A row
    /// that cannot be taken back keeps its answer.
    pub(super) async fn take_back_partial_households(
        &mut self,
        update: Option<ImportId>,
    ) -> Result<(), ErrorDetail> {
        let (service, context, strays) = (self.service, self.context, self.strays());
        let Some(update) = update.filter(|_| !strays.is_empty()) else {
            return Ok(());
        };
        drop(service.open_latest(context).await?);
        if !service.gives_updates_ids()? {
            return Ok(());
        }
        let (units, mut kept, mut steps) = (service.units()?, BTreeSet::new(), Vec::new());
        for stray in &strays {
            let row = self.open(stray.at, 0, None)?;
            let person = PersonId(stray.report.person_id);
            let entries = service.read_local(|view| update_entries(view, person, update))?;
            if !entries.is_empty() && entries.iter().all(|it| it.has_assigned_pin) {
                kept.insert(stray.at);
            }
            for entry in entries.iter().filter(|it| it.stands) {
                let envelope = reversal(&row, entry, update).ok_or_else(misplaced)?;
                let envelope = authorise_at_key(units.list(), envelope)?;
                steps.push((entry.sequence, stray.at, envelope));
            }
        }
        steps.sort_by_key(|(sequence, ..)| Reverse(*sequence));
        let (places, envelopes): (Vec<usize>, Vec<_>) = (steps.into_iter())
            .map(|(_, at, envelope)| (at, envelope))
            .unzip();
        let outcomes = propose(service, context, envelopes).await?;
        for (at, outcome) in places.into_iter().zip(outcomes) {
            kept.extend(outcome.result.is_err().then_some(at));
        }
        for stray in strays.into_iter().filter(|it| !kept.contains(&it.at)) {
            self.hold(stray.at, stray.report);
        }
        Ok(())
    }
}
