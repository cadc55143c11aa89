//! Turns the verdict on a row into an answer or a command.

use banyan_domain::engine::Feature;
use banyan_domain::law::policy::{Action, Authorised, Fields, Resource, decide};
use banyan_domain::person::{
    Classifier, Namesakes, RowClass, RowContext, RowDoubt, RowTerms, RowVerdict, correction_key,
};
use banyan_domain::{
    Actor, AreaCode, BirthDate, CalendarDate, Command, Envelope, ImportId, PersonId, PersonName,
    PersonVersion, UnitsOn, VersionNumber, View as _, ViewFault,
};
use banyan_storage::{NameQuery, ReadView};
use banyan_wire::person::{finding_to_wire, pin_to_wire};
use banyan_wire::v1::batch_answer::Answer;
use banyan_wire::v1::{self, outcome};
use banyan_wire::{change_refused, doubt_to_wire, report_to_wire, update_refused};

use crate::pipeline::commands::batch::authorise_at_key;
use crate::pipeline::redaction::{is_successor, with_fields};

/// What to do with a row.
#[expect(
    clippy::large_enum_variant,
    reason = "a step is matched at once, and never stored"
)]
pub enum Step {
    /// Nothing is written.
    Answer(Answer),
    /// Submit this, and add the report to its outcome.
    Submit(Box<Authorised<Envelope>>, Box<v1::RowReport>),
}

/// Plans the rows of one caller on one state.
pub struct Planner<'a> {
    classifier: Classifier<'a, Caller<'a>>,
    caller: Caller<'a>,
    /// Whether corrections can name their update.
    has_update_ids: bool,
    /// The records that answers tell of, for the access log.
    pub(super) seen: Vec<PersonId>,
    /// Those that the caller may not read.
    pub(super) strangers: Vec<PersonId>,
}

#[derive(Clone, Copy)]
pub(crate) struct Caller<'a> {
    view: &'a ReadView,
    units: UnitsOn<'a>,
    actor: &'a Actor,
    today: CalendarDate,
}

impl<'a> Caller<'a> {
    pub(crate) fn new(
        view: &'a ReadView,
        actor: &'a Actor,
        today: CalendarDate,
    ) -> Result<Self, ViewFault> {
        Ok(Self {
            view,
            units: view.units()?.on(today),
            actor,
            today,
        })
    }
}

impl RowContext for Caller<'_> {
    fn search(
        &self,
        name: &PersonName,
        born: Option<BirthDate>,
        area: AreaCode,
        limit: usize,
    ) -> Result<Namesakes, ViewFault> {
        let query = NameQuery {
            name,
            born,
            area: Some(area),
            today: self.today,
            limit,
        };
        let (persons, is_partial) = self.view.bearers(&query)?;
        Ok(Namesakes {
            persons,
            is_partial,
        })
    }

    fn find(
        &self,
        name: &PersonName,
        born: BirthDate,
        limit: usize,
    ) -> Result<(Vec<PersonVersion>, bool), ViewFault> {
        let found = self.view.find(name, born, limit)?;
        Ok((found.persons, found.more))
    }

    fn may_read(&self, version: &PersonVersion) -> Result<bool, ViewFault> {
        let record = Resource::record(self.actor, version, self.today);
        Ok(
            decide(self.units, self.actor, Action::ReadPerson, &record) == Ok(Fields::All)
                || is_successor(self.view, self.units, self.actor, version)?,
        )
    }
}

fn outcome(result: outcome::Result, report: v1::RowReport) -> Step {
    outcome_at(0, result, report)
}

fn outcome_at(time_ms: i64, result: outcome::Result, report: v1::RowReport) -> Step {
    Step::Answer(Answer::Outcome(v1::Outcome {
        time_ms,
        replayed: matches!(result, outcome::Result::Accepted(_)),
        result: Some(result),
        row: Some(Box::new(report)),
        ..Default::default()
    }))
}

/// Names a record that already holds what a row says.
fn present(record: Option<&PersonVersion>) -> outcome::Result {
    outcome::Result::Accepted(record.map_or_else(Default::default, |it| v1::Accepted {
        person_id: it.person.get(),
        pin: pin_to_wire(it.pin.as_ref()),
        version: it.version.get(),
        ..Default::default()
    }))
}

fn change(before: &PersonVersion, after: &PersonVersion) -> v1::RecordEffect {
    v1::RecordEffect {
        before: Some(with_fields(before, Fields::All)),
        after: Some(with_fields(after, Fields::All)),
        ..Default::default()
    }
}

impl<'a> Planner<'a> {
    /// Starts to plan rows.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn new(
        view: &'a ReadView,
        actor: &'a Actor,
        today: CalendarDate,
    ) -> Result<Self, ViewFault> {
        let caller = Caller::new(view, actor, today)?;
        Ok(Self {
            classifier: Classifier::new(view, caller, today)?,
            caller,
            has_update_ids: Feature::UndoableUpdates.is_on(view.features()?),
            seen: Vec::new(),
            strangers: Vec::new(),
        })
    }

    /// Whether a row only repeats a person who has a record, with the same name and birth date.
    pub(super) fn repeats_record(
        &mut self,
        sent: &Envelope,
        terms: &RowTerms,
    ) -> Result<bool, ViewFault> {
        let alone = RowTerms {
            repeats: None,
            ..terms.clone()
        };
        let verdict = self.classifier.classify(sent, &alone)?;
        let Some((verdict, form)) = verdict.zip(sent.command.registration()) else {
            return Ok(false);
        };
        self.seen.extend(verdict.record.iter().map(|it| it.person));
        let is_found = matches!(
            verdict.class,
            RowClass::Same | RowClass::Stale | RowClass::Ambiguous(RowDoubt::Repeated, _)
        );
        let is_same = |record: &PersonVersion| {
            record.data.name.folded() == form.data.name.folded()
                && record.data.birth_date == form.data.birth_date
        };
        Ok(is_found && verdict.record.iter().any(is_same))
    }

    /// Decides what to do with the row that `sent` would register.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn plan(&mut self, sent: &Envelope, terms: &RowTerms) -> Result<Step, ViewFault> {
        let Some(verdict) = self.classifier.classify(sent, terms)? else {
            return Ok(Step::Answer(Answer::Error(super::misplaced())));
        };
        self.seen.extend(verdict.record.iter().map(|it| it.person));
        self.strangers.extend(verdict.stranger);
        let mut report = report_to_wire(&verdict);
        if verdict.is_replay {
            report.set_class(v1::RowClass::New);
        }
        if terms.update.is_some() {
            let residence = (self.member(sent, terms, &verdict)?).and_then(|it| it.residence);
            let household = residence.and_then(|it| it.household());
            report.household_id = household.map_or(0, |it| it.get());
            report.deceased = verdict.record.iter().any(|it| it.death.is_some());
            report.undoable = self.update_id(sent).is_some();
        }
        let refusal = match (verdict.record.as_ref(), verdict.class.clone()) {
            (Some(record), RowClass::Changed(data)) if terms.update.is_some() => {
                let issued = sent
                    .command
                    .registration()
                    .and_then(|it| it.number.issued());
                let after = PersonVersion {
                    data,
                    pin: record.pin.or(issued.copied()),
                    ..record.clone()
                };
                report.change = Some(change(record, &after));
                if let Some(allotment) = verdict.allotment {
                    let envelope = Envelope {
                        key: correction_key(sent.key, VersionNumber(0)),
                        command: Command::AllotPin(allotment),
                        ..sent.clone()
                    };
                    return Ok(self.submit(self.of_update(envelope, sent, terms), report));
                }
                let Some(correction) = verdict.correction else {
                    return Ok(outcome(present(Some(&after)), report));
                };
                let envelope = Envelope {
                    key: correction_key(sent.key, correction.expected_version),
                    command: Command::CorrectPerson(Box::new(correction)),
                    ..sent.clone()
                };
                return Ok(self.submit(self.of_update(envelope, sent, terms), report));
            }
            (_, RowClass::New(..)) if terms.update.is_some() => update_refused(),
            (_, RowClass::New(head, form)) => {
                let mut envelope = Envelope {
                    head,
                    ..sent.clone()
                };
                if let Command::RegisterPerson(it) | Command::ImportPerson(it, _) =
                    &mut envelope.command
                {
                    **it = form;
                }
                return Ok(self.submit(envelope, report));
            }
            (_, RowClass::Same | RowClass::Stale) => {
                let mut result = present(verdict.record.as_ref());
                // The first answer may have been lost, and its time and findings with it.
                let person = verdict.record.as_ref().map(|it| it.person);
                let first = match person.or(verdict.stranger).filter(|_| verdict.is_replay) {
                    Some(person) => self.caller.view.version_at(person, VersionNumber(1))?,
                    None => None,
                };
                let time_ms = first.map_or(0, |it| it.provenance.time.get());
                if let outcome::Result::Accepted(it) = &mut result
                    && let Some(record) = verdict.record.filter(|_| verdict.is_replay)
                {
                    it.findings = record.findings.iter().map(finding_to_wire).collect();
                }
                return Ok(outcome_at(time_ms, result, report));
            }
            (_, RowClass::Changed(_)) => change_refused(&verdict),
            (_, RowClass::Ambiguous(doubt, field)) => doubt_to_wire(doubt, verdict.key, field),
        };
        Ok(outcome(outcome::Result::Rejected(refusal), report))
    }

    /// The record whose household a row belongs to: its own, or if it has none, its head's.
    fn member(
        &mut self,
        sent: &Envelope,
        terms: &RowTerms,
        verdict: &RowVerdict,
    ) -> Result<Option<PersonVersion>, ViewFault> {
        let (mut record, mut stranger) = (verdict.record.clone(), verdict.stranger);
        // The classifier refuses a repeated row without looking for its record.
        if terms.repeats.is_some() {
            let mut alone = terms.clone();
            alone.repeats = None;
            if let Some(found) = self.classifier.classify(sent, &alone)? {
                self.seen.extend(found.record.iter().map(|it| it.person));
                self.strangers.extend(found.stranger);
                (record, stranger) = (found.record, found.stranger);
            }
        }
        let form = sent.command.registration();
        if record.is_none()
            && stranger.is_none()
            && let Some(pin) = form.and_then(|it| it.data.household.as_ref()?.head()?.pin)
            && let Some(person) = self.caller.view.person_by_pin(&pin)?
            && let Some(head) = self.caller.view.version(person)?
            && self.caller.may_read(&head)?
        {
            self.seen.push(person);
            record = Some(head);
        }
        Ok(record)
    }

    fn update_id(&self, sent: &Envelope) -> Option<ImportId> {
        match sent.command {
            Command::ImportPerson(_, id) if self.has_update_ids => Some(id),
            _ => None,
        }
    }

    /// Records a row's correction under the officer's office and list, and under the update's id.
    fn of_update(&self, correction: Envelope, sent: &Envelope, terms: &RowTerms) -> Envelope {
        Envelope {
            head: terms.source(&sent.head),
            command: correction.command.in_update(self.update_id(sent)),
            ..correction
        }
    }

    fn submit(&self, envelope: Envelope, report: v1::RowReport) -> Step {
        match authorise_at_key(self.caller.units, envelope) {
            Ok(envelope) => Step::Submit(Box::new(envelope), Box::new(report)),
            Err(detail) => Step::Answer(Answer::Error(detail)),
        }
    }
}
