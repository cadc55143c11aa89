//! Parses and authorises submissions, and keeps their responses in order.

use std::collections::BTreeSet;

use banyan_domain::law::policy::{Authorised, Denial, authorise};
use banyan_domain::values::limits::BATCH_COMMANDS_MAX;
use banyan_domain::{Actor, CalendarDate, CommandName, Envelope, FeatureLevel, ImportId, UnitsOn};
use banyan_wire::command::{command_from_wire, fingerprint, key_from_wire};
use banyan_wire::errors::{Code, fault_to_wire};
use banyan_wire::v1::batch_answer::Answer;
use banyan_wire::v1::{BatchAnswer, ErrorDetail, SubmitBatchRequest, SubmitRequest};

use crate::cluster::upgrade::check_enabled;

/// A command that has passed parsing and policy and may be proposed, or judged dry.
pub struct Prepared {
    pub envelope: Authorised<Envelope>,
    pub dry_run: bool,
}

impl Prepared {
    /// Marks a reversal as part of the undo of an update. Other commands are returned unchanged.
    pub(super) fn undoing(
        mut self,
        units: UnitsOn<'_>,
        update: Option<ImportId>,
    ) -> Result<Self, ErrorDetail> {
        if update.is_some() && self.envelope.get().command.name() == CommandName::RevertEvent {
            let mut envelope = self.envelope.into_inner();
            envelope.command = envelope.command.in_update(update);
            self.envelope = authorise_at_key(units, envelope)?;
        }
        Ok(self)
    }
}

pub(crate) fn check_size(request: &SubmitBatchRequest) -> Result<(), ErrorDetail> {
    let count = request.submissions.len();
    if (1..=BATCH_COMMANDS_MAX).contains(&count) {
        return Ok(());
    }
    let text = format!("a batch holds 1 to {BATCH_COMMANDS_MAX} commands, this one {count}");
    Err(ErrorDetail::new(Code::BatchSize, text))
}

/// Parses one submission, and refuses what the actor's role never carries. What an area has to do with it the leader says, who knows the newest units.
pub(crate) fn check(
    units: UnitsOn<'_>,
    level: FeatureLevel,
    actor: &Actor,
    request: &SubmitRequest,
) -> Result<(), ErrorDetail> {
    let envelope = parse(actor, request, 0)?;
    let (name, needed) = (envelope.command.name(), envelope.feature_level());
    // A leader of an earlier release would drop a new field of a command that it knows.
    if name.metadata().level < needed {
        check_enabled(level, needed)?;
    }
    match authorise([units], envelope) {
        Err(Denial::Role) => Err(refused(actor, name, Denial::Role)),
        _ => Ok(()),
    }
}

/// Parses and authorises one submission.
pub(crate) fn prepare(
    units: UnitsOn<'_>,
    actor: &Actor,
    request: &SubmitRequest,
    salt: u64,
    import: Option<ImportId>,
) -> Result<Prepared, ErrorDetail> {
    let mut envelope = parse(actor, request, salt)?;
    envelope.command = envelope.command.imported_by(import);
    Ok(Prepared {
        envelope: authorise_at_key(units, envelope)?,
        dry_run: request.dry_run,
    })
}

/// Applies the policy by the units of today or of the day on which the key was made.
pub(crate) fn authorise_at_key(
    units: UnitsOn<'_>,
    envelope: Envelope,
) -> Result<Authorised<Envelope>, ErrorDetail> {
    let (actor, name) = (envelope.actor.clone(), envelope.command.name());
    // A retry is judged by the day of the first try, too: its area may have had another one then.
    let made = envelope.key.is_dated().then(|| envelope.key.made());
    let then = made.map_or(units, |it| units.of_day(CalendarDate::in_viet_nam(it)));
    authorise([units, then], envelope).map_err(|denial| refused(&actor, name, denial))
}

fn refused(actor: &Actor, command: CommandName, denial: Denial) -> ErrorDetail {
    let (principal, command) = (actor.principal.as_str(), command.label());
    tracing::warn!(principal, command, reason = denial.reason(), "denied");
    ErrorDetail::denied(denial)
}

pub(crate) fn parse(
    actor: &Actor,
    request: &SubmitRequest,
    salt: u64,
) -> Result<Envelope, ErrorDetail> {
    // Its age is judged in apply alone, by replicated time: this node's clock may be wrong.
    let key = key_from_wire(&request.idempotency_key).map_err(|fault| ErrorDetail {
        faults: vec![fault_to_wire(&fault)],
        ..ErrorDetail::new(Code::IdempotencyKeyInvalid, fault.to_string())
    })?;
    let command = request
        .command
        .as_ref()
        .filter(|command| command.kind.is_some())
        .ok_or_else(|| ErrorDetail::new(Code::CommandMissing, "the submission holds no command"))?;
    let (head, parsed) =
        command_from_wire(command).map_err(|faults| ErrorDetail::invalid_fields(&faults))?;
    Ok(Envelope {
        actor: actor.clone(),
        key,
        fingerprint: fingerprint(command),
        salt,
        head,
        command: parsed,
    })
}

pub(crate) fn parse_import(id: &str) -> Result<Option<ImportId>, ErrorDetail> {
    let import = (!id.is_empty()).then(|| ImportId::parse(id)).transpose();
    import.map_err(|fault| ErrorDetail::invalid_fields(&[fault.at("import_id")]))
}

/// Prepares the submissions of a batch, which may be part of an import. Each has its own key.
pub fn prepare_import<'a>(
    units: UnitsOn<'a>,
    actor: &'a Actor,
    submissions: &'a [SubmitRequest],
    salts: impl IntoIterator<Item = u64, IntoIter: 'a>,
    import_id: &str,
) -> impl Iterator<Item = Result<Prepared, ErrorDetail>> {
    let import = parse_import(import_id);
    let mut keys = BTreeSet::new();
    submissions
        .iter()
        .zip(salts)
        .map(move |(submission, salt)| {
            if submission.queue {
                let text = "a command in a batch cannot be queued; submit it alone";
                return Err(ErrorDetail::new(Code::NotQueueable, text));
            }
            let prepared = prepare(units, actor, submission, salt, import.clone()?)?;
            if keys.insert(prepared.envelope.get().key) {
                return Ok(prepared);
            }
            let text = "an earlier command of this batch carries the same key";
            Err(ErrorDetail::new(Code::KeyTwiceInBatch, text))
        })
}

/// The answers of a batch in the order sent; those that are proposed are filled in when their outcomes are there.
#[derive(Default)]
pub struct Batch {
    answers: Vec<Option<Answer>>,
    pub proposed: Vec<Authorised<Envelope>>,
}

impl Batch {
    pub fn answer(&mut self, answer: Answer) {
        self.answers.push(Some(answer));
    }

    /// Keeps a place for an answer that [`Self::answer_at`] must give before the outcomes come.
    pub(super) fn reserve(&mut self) -> usize {
        self.answers.push(None);
        self.answers.len() - 1
    }

    pub(super) fn answer_at(&mut self, at: usize, answer: Answer) {
        self.answers[at] = Some(answer);
    }

    pub fn propose(&mut self, envelope: Authorised<Envelope>) {
        self.answers.push(None);
        self.proposed.push(envelope);
    }

    pub fn answers(self, mut outcomes: impl Iterator<Item = Answer>) -> Vec<BatchAnswer> {
        self.answers
            .into_iter()
            .map(|answer| BatchAnswer {
                answer: answer.or_else(|| outcomes.next()),
            })
            .collect()
    }
}
