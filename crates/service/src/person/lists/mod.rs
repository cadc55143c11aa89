//! Batches whose forms are rows of a list. Each row is classified on the latest state, and then
//! answered, registered, referred or entered as a correction. A dry run takes the same steps.

pub(crate) mod claims;
mod heads;
mod households;
pub(crate) mod plan;
pub(crate) mod referrals;

use std::sync::Arc;
use std::time::Duration;

use banyan_domain::law::policy::Authorised;
use banyan_domain::person::RowTerms;
use banyan_domain::{
    Actor, AreaCode, CalendarDate, Command, Envelope, ImportId, Office, PersonId, Rejection,
    Timestamp, ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::errors::Code;
use banyan_wire::v1::batch_answer::Answer;
use banyan_wire::v1::{self, ErrorDetail, SubmitBatchRequest, SubmitBatchResponse, SubmitRequest};
use banyan_wire::{row_of, terms_from_wire};

use crate::pipeline::commands::batch::{parse, parse_import};
use crate::pipeline::commands::submit::{
    judge, outcome_with_token, propose, record_dry_run, record_duplicates,
};
use crate::pipeline::errors;
use crate::pipeline::long_work::Size;
use crate::{CallContext, Service};
use heads::{Head, forget_repeated};
use plan::{Planner, Step};
use referrals::is_referable;

/// A correction can change a relative's record, whose own row must then be planned again.
const ROUNDS_MAX: usize = 8;
/// Rows planned before other long work gets the thread. They share the bearers of common names.
const ROWS_AT_ONCE: usize = 100;
/// How long a dry run waits for the latest state before it uses this node's copy.
const DRY_RUN_WAIT: Duration = Duration::from_secs(2);

/// A parsed row that has no answer yet.
struct Open {
    at: usize,
    sent: Envelope,
    terms: RowTerms,
}

/// A row's command.
struct Planned {
    row: Open,
    envelope: Authorised<Envelope>,
    report: Box<v1::RowReport>,
}

impl Planned {
    /// Whether the command enters only the row's PIN, and its other new values need another round.
    fn leaves_values(&self) -> bool {
        let differs = |it: &v1::RecordEffect| {
            (it.before.iter().zip(&it.after)).any(|(old, new)| old.data != new.data)
        };
        matches!(self.envelope.get().command.plain(), Command::AllotPin(_))
            && (self.report.change.iter().any(differs) || !self.report.confirmed.is_empty())
    }
}

struct Run<'a> {
    service: &'a Service,
    context: &'a CallContext,
    request: &'a SubmitBatchRequest,
    actor: Actor,
    answers: Vec<Option<Answer>>,
    /// For the access log: the records that answers tell of, those that the caller may not read,
    /// and those whose own matter a row is.
    seen: Vec<PersonId>,
    strangers: Vec<PersonId>,
    subjects: Vec<PersonId>,
}

pub(crate) fn row_in(submission: &SubmitRequest) -> Option<&v1::ListRow> {
    submission.command.as_ref().and_then(row_of)
}

pub(crate) fn misplaced() -> ErrorDetail {
    let text = "rows of a list need a batch of their own, unqueued and with the same dry_run";
    ErrorDetail::new(Code::InvalidFields, text)
}

pub(crate) async fn submit(
    service: &Service,
    context: &CallContext,
    request: &SubmitBatchRequest,
) -> Result<SubmitBatchResponse, ErrorDetail> {
    let submissions = &request.submissions;
    let is_dry = submissions.iter().any(|it| it.dry_run);
    if (submissions.iter()).any(|it| it.dry_run != is_dry || it.queue || row_in(it).is_none()) {
        return Err(misplaced());
    }
    let mut run = Run {
        service,
        context,
        request,
        actor: service.recorded_actor(context)?,
        answers: vec![None; submissions.len()],
        seen: Vec::new(),
        strangers: Vec::new(),
        subjects: Vec::new(),
    };
    let import = parse_import(&request.import_id)?;
    let size = Size::Records(submissions.len());
    let parse = || run.parse(import);
    let rows = service.compute(context.actor(), size, parse).await;
    let as_of = match is_dry {
        true => Some(run.preview(rows).await?),
        false => {
            run.enter(rows).await?;
            Box::pin(run.take_back_partial_households(import)).await?;
            None
        }
    };
    let answers = run.answers.into_iter();
    Ok(SubmitBatchResponse {
        answers: answers.map(|answer| v1::BatchAnswer { answer }).collect(),
        as_of,
    })
}

/// Whether a command changes more than the fields of its own record.
fn goes_further(effects: &v1::Effects) -> bool {
    let finds = |it: &v1::RecordEffect| {
        (it.before.iter().zip(&it.after)).any(|(old, new)| old.findings != new.findings)
    };
    effects.records.len() + effects.households.len() + effects.cards.len() > 1
        || effects.records.iter().any(finds)
}

impl Run<'_> {
    fn parse(&mut self, import: Option<ImportId>) -> Vec<Open> {
        let submissions = &self.request.submissions;
        let salts = self.service.salts(submissions.len());
        let mut rows = Vec::with_capacity(submissions.len());
        for (at, salt) in salts.into_iter().enumerate() {
            match self.open(at, salt, import) {
                Ok(row) => rows.push(row),
                Err(detail) => self.answers[at] = Some(Answer::Error(detail)),
            }
        }
        rows
    }

    fn open(&self, at: usize, salt: u64, import: Option<ImportId>) -> Result<Open, ErrorDetail> {
        let submission = &self.request.submissions[at];
        let mut sent = parse(&self.actor, submission, salt)?;
        sent.command = sent.command.imported_by(import);
        let mut terms = terms_from_wire(row_in(submission).ok_or_else(misplaced)?)
            .map_err(|it| ErrorDetail::invalid_fields(&it))?;
        if terms.update.is_some() && terms.office.is_none() {
            let (role, area) = (&self.actor.role, self.actor.role.area());
            let seat = area.as_ref().map_or(role.word(), AreaCode::as_str);
            terms.office = Office::new(self.context.office.as_deref().unwrap_or(seat)).ok();
        }
        Ok(Open { at, sent, terms })
    }

    async fn preview(&mut self, rows: Vec<Open>) -> Result<v1::AsOf, ErrorDetail> {
        let (service, context) = (self.service, self.context);
        if !service.is_cut_off() {
            // Without a leader, the answer's `as_of` says how old the copy is.
            drop(service.open_latest(&context.within(DRY_RUN_WAIT)).await);
        }
        let (view, as_of) = service.dry_run_view()?;
        let planned = self.plan(&view, rows).await?;
        let size = Size::of_commands(planned.iter().map(|it| it.envelope.get()));
        let judge_all = || planned.into_iter().try_for_each(|it| self.judge(&view, it));
        service.compute(context.actor(), size, judge_all).await?;
        self.hold_previewed_rows();
        self.log(&view).await?;
        Ok(as_of)
    }

    /// Answers a row with the dry run of its command.
    fn judge(&mut self, view: &ReadView, planned: Planned) -> Result<(), ErrorDetail> {
        let in_full = planned.report.change.is_some();
        let judged = judge(self.service, view, planned.envelope.get(), in_full)?;
        self.seen.extend(judged.persons);
        self.strangers.extend(judged.strangers);
        self.subjects.extend(judged.subjects);
        let mut outcome = judged.outcome;
        if let Some(v1::outcome::Result::Accepted(accepted)) = &mut outcome.result {
            accepted.effects.take_if(|it| !goes_further(it));
        }
        outcome.row = Some(planned.report);
        self.answers[planned.row.at] = Some(Answer::Outcome(outcome));
        Ok(())
    }

    async fn enter(&mut self, mut rows: Vec<Open>) -> Result<(), ErrorDetail> {
        let (service, context) = (self.service, self.context);
        require_leader(service)?;
        let sent = Vec::from_iter(rows.iter().map(|it| &it.sent));
        let claim = tokio::time::timeout(context.remaining() / 2, service.claims.take(&sent)).await;
        let _claim = claim.map_err(|_| {
            ErrorDetail::new(
                Code::Overloaded,
                "another import is entering the same persons",
            )
        })?;
        for round in 1..=ROUNDS_MAX {
            if rows.is_empty() {
                break;
            }
            drop(service.open_latest(context).await?);
            let view = service.view()?;
            let planned = self.plan(&view, std::mem::take(&mut rows)).await?;
            let planned = Box::pin(self.of_whole_households(&view, planned)).await?;
            if !self.seen.is_empty() || !self.strangers.is_empty() {
                self.log(&view).await?;
            }
            drop(view);
            let (envelopes, planned): (Vec<_>, Vec<_>) = (planned.into_iter())
                .map(|it| {
                    let is_partial = it.leaves_values();
                    (it.envelope, (it.row, it.report, is_partial))
                })
                .unzip();
            let outcomes = propose(service, context, envelopes).await?;
            record_duplicates(service, context, &outcomes).await;
            for (outcome, (row, report, is_partial)) in outcomes.iter().zip(planned) {
                let is_conflict = matches!(outcome.result, Err(Rejection::VersionConflict { .. }));
                if (is_conflict || is_partial && outcome.result.is_ok()) && round < ROUNDS_MAX {
                    rows.push(row);
                    continue;
                }
                let outcome =
                    outcome_with_token(service, outcome, &self.request.submissions[row.at]);
                let answer = |outcome| {
                    Answer::Outcome(v1::Outcome {
                        row: Some(report),
                        ..outcome
                    })
                };
                self.answers[row.at] = Some(outcome.map_or_else(Answer::Error, answer));
            }
        }
        Ok(())
    }

    /// Answers the rows that need no command, and returns the others.
    async fn plan(
        &mut self,
        view: &Arc<ReadView>,
        rows: Vec<Open>,
    ) -> Result<Vec<Planned>, ErrorDetail> {
        let (service, actor) = (self.service, self.context.actor());
        let unread = |fault| errors::view_detail(&service.stores.fault(), fault);
        let today = CalendarDate::in_viet_nam(Timestamp(service.clock.now_ms()));
        let mut planned = Vec::with_capacity(rows.len());
        let mut heads = Vec::from_iter(rows.iter().filter_map(Head::of));
        let mut rows = rows.into_iter();
        while rows.len() > 0 {
            let plan_some = || -> Result<(), ViewFault> {
                let mut refused = Vec::new();
                let mut planner = Planner::new(view, &self.actor, today)?;
                for row in rows.by_ref().take(ROWS_AT_ONCE) {
                    match planner.plan(&row.sent, &row.terms)? {
                        Step::Submit(envelope, report) => planned.push(Planned {
                            row,
                            envelope: *envelope,
                            report,
                        }),
                        Step::Answer(answer) => {
                            forget_repeated(&mut heads, &mut planner, &row, &answer)?;
                            let at = row.at;
                            if is_referable(&self.request.submissions[at], &answer) {
                                refused.push(row);
                            }
                            self.answers[at] = Some(answer);
                        }
                    }
                }
                self.subjects
                    .extend(planner.seen.iter().chain(&planner.strangers));
                self.seen.append(&mut planner.seen);
                self.strangers.append(&mut planner.strangers);
                drop(planner);
                for row in refused {
                    planned.extend(self.refer(view, today, row)?);
                }
                Ok(())
            };
            // Even one row can have hundreds of namesakes.
            let result = service.compute(actor, Size::Large, plan_some).await;
            result.map_err(unread)?;
        }
        let size = Size::Records(planned.len());
        let hold = || self.hold_members(&heads, &mut planned);
        service.compute(actor, size, hold).await;
        Ok(planned)
    }

    /// A verdict says what a record holds, so it is logged as a dry run.
    async fn log(&mut self, view: &ReadView) -> Result<(), ErrorDetail> {
        let as_of = self.service.as_of(view)?;
        let [seen, strangers, subjects] =
            [&mut self.seen, &mut self.strangers, &mut self.subjects].map(std::mem::take);
        record_dry_run(
            self.service,
            self.context,
            seen,
            strangers,
            subjects,
            &as_of,
        )
        .await?;
        Ok(())
    }
}

/// Only the leader knows which persons other imports are entering.
fn require_leader(service: &Service) -> Result<(), ErrorDetail> {
    let consensus = &service.consensus;
    if consensus.leads() {
        Ok(())
    } else if consensus.status().initialized {
        let text = "this node is not the leader".to_owned();
        Err(errors::not_leader(consensus.leader().as_ref(), text))
    } else {
        Err(errors::not_formed())
    }
}
