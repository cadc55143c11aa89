//! `banyan import --update`: corrects existing records from the rows of a file.

use std::collections::BTreeSet;

use banyan_client::{SubmitOptions, new_key};
use banyan_domain::{
    CalendarDate, CommandName, FIELDS, FeatureLevel, PersonData, PersonField, RelatedPerson,
    Timestamp, fold,
};
use banyan_import::forms::Row;
use banyan_wire::errors::Code;
use banyan_wire::json::{Effects, full_name};
use banyan_wire::person::{Slot, date_from_wire, person_data_from_wire, person_data_to_wire, slot};
use banyan_wire::v1::{self, command::Kind};
use serde::Serialize;

use super::rows::{Rows, unreadable};
use super::undo::{latest, submit};
use super::{Import, Listed, print_notes};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::global::Global;
use crate::record::effects::{self, compared};
use crate::record::{Change, difference};
use crate::session::{Session, Usual};
use crate::units::Named;

const PURPOSE: &str = "bulk correction";
const BATCH_ROWS: usize = 200;
/// A correction can change a relative's record, whose own correction must then be made again.
const ROUNDS_MAX: usize = 8;

#[derive(Default, Serialize)]
struct Shape {
    dry_run: bool,
    rows: u64,
    unchanged: u64,
    updated: Vec<Updated>,
    rejects: Vec<Listed>,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    outdated: BTreeSet<Outdated>,
}

/// A value that is skipped, because the registry has replaced it since.
#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize)]
struct Outdated {
    line: u64,
    field: &'static str,
}

#[derive(Serialize)]
struct Updated {
    line: u64,
    pin: String,
    changes: Vec<Change>,
    #[serde(skip_serializing_if = "Option::is_none")]
    effects: Option<Effects>,
    #[serde(skip)]
    effects_text: String,
}

/// A valid row, and the registration that an import would make of it.
struct Update {
    line: u64,
    form_number: String,
    source: v1::Command,
    person: v1::RegisterPerson,
}

struct Run<'a> {
    import: &'a Import,
    session: Session,
    /// Fields for which the reader supplies a default, which must not replace a stored value.
    defaulted: Vec<PersonField>,
    shape: Shape,
}

pub(super) async fn run(
    global: &Global,
    import: &Import,
    mut reader: Rows,
) -> Result<Exit, Failure> {
    match &mut reader {
        Rows::Table(it) => it.for_update(),
        Rows::Xml(it) => it.for_update(),
    }
    let lacks = |prefix| {
        reader.table().is_some() && !reader.columns().any(|(_, name)| name.starts_with(prefix))
    };
    let defaults = [
        (PersonField::Nationalities, "nationalities"),
        (PersonField::BirthRegistrationPlace, "birth_registration"),
    ];
    let mut run = Run {
        import,
        session: Session::open(global, Usual::Nobody)?,
        defaulted: defaults
            .iter()
            .filter(|it| lacks(it.1))
            .map(|it| it.0)
            .collect(),
        shape: Shape {
            dry_run: import.dry_run,
            ..Shape::default()
        },
    };
    let (mut seen, mut batch) = (BTreeSet::new(), Vec::new());
    for row in &mut reader {
        batch.extend(run.read(row.map_err(unreadable)?, &mut seen));
        if batch.len() == BATCH_ROWS {
            Box::pin(run.correct(std::mem::take(&mut batch))).await?;
        }
    }
    Box::pin(run.correct(batch)).await?;
    // An update does not use the reader's defaults.
    let mut notes = reader.notes();
    notes.retain(|it| !it.ends_with("gets VN") && !it.ends_with("taken from the PIN"));
    print_notes(global, &notes, &[]);
    let mut shape = run.shape;
    shape.updated.sort_by_key(|it| it.line);
    shape.rejects.sort_by_key(|it| it.line);
    global.output().answer(&shape, || text(&shape));
    Ok(if shape.rejects.is_empty() {
        Exit::Done
    } else {
        Exit::Partial
    })
}

impl Run<'_> {
    fn read(&mut self, row: Row, seen: &mut BTreeSet<String>) -> Option<Update> {
        self.shape.rows += 1;
        let Row {
            line,
            form_number,
            content,
            ..
        } = row;
        let mut source = match content {
            Ok(command) => command,
            Err(faults) => {
                self.shape
                    .rejects
                    .extend(faults.into_iter().map(|fault| Listed {
                        line,
                        form_number: form_number.clone(),
                        field: fault.column,
                        reason: fault.message,
                        code: String::new(),
                    }));
                return None;
            }
        };
        let Some(Kind::RegisterPerson(person)) = source.kind.take() else {
            return None;
        };
        let update = Update {
            line,
            form_number,
            source,
            person: *person,
        };
        let fault = match &update.person.pin {
            pin if pin.is_empty() => "is required to find the record",
            pin if !seen.insert(pin.clone()) => "is also in an earlier row",
            _ => return Some(update),
        };
        self.reject(&update, "pin", fault, "");
        None
    }

    fn reject(&mut self, update: &Update, field: &str, reason: &str, code: &str) {
        self.shape.rejects.push(Listed {
            line: update.line,
            form_number: update.form_number.clone(),
            field: field.to_owned(),
            reason: reason.to_owned(),
            code: code.to_owned(),
        });
    }

    async fn correct(&mut self, mut updates: Vec<Update>) -> Result<(), Failure> {
        for round in 1..=ROUNDS_MAX {
            if updates.is_empty() {
                break;
            }
            let request = v1::GetPersonsRequest {
                pins: updates.iter().map(|it| it.person.pin.clone()).collect(),
                consistency: Some(latest(true)),
                purpose: PURPOSE.to_owned(),
            };
            let records = self
                .session
                .client
                .get_persons(request)
                .await?
                .answer
                .answers;
            let (mut commands, mut sent) = (Vec::new(), Vec::new());
            for (update, record) in updates.drain(..).zip(records) {
                let mut correction = self.correction(&update, record.person.as_ref(), &[]);
                let differs = correction
                    .as_ref()
                    .is_ok_and(|(_, changes)| !changes.is_empty());
                let is_readable = record.person.iter().any(|it| it.withheld.is_empty());
                let may_lack_head = record.person.iter().any(|it| {
                    it.residence.is_some() && it.data.iter().all(|it| it.household.is_none())
                });
                if differs || may_lack_head || correction.is_err() && is_readable {
                    let history = self.history(&update.person.pin).await?;
                    correction = self.correction(&update, record.person.as_ref(), &history);
                }
                if differs && self.fits_another(&update, record.person.as_ref()).await? {
                    let cause = "may be a twin's, because another record has this row's name and \
                                 birth date: check it, or use `banyan person correct`";
                    correction = Err(("pin", cause.to_owned()));
                }
                match correction {
                    Ok((_, changes)) if changes.is_empty() => self.shape.unchanged += 1,
                    Ok((command, changes)) => {
                        commands.push(command);
                        sent.push((update, changes));
                    }
                    Err((field, reason)) => self.reject(&update, field, &reason, ""),
                }
            }
            let refusals =
                submit(&self.session, self.import.dry_run, commands.iter().cloned()).await?;
            for (((update, changes), command), refusal) in
                sent.into_iter().zip(commands).zip(refusals)
            {
                match refusal {
                    None => {
                        let preview = self.preview(command).await?;
                        self.shape.updated.push(Updated {
                            line: update.line,
                            pin: update.person.pin,
                            changes,
                            effects_text: effects::text(&preview),
                            effects: preview.effects.as_ref().map(Effects::of),
                        });
                    }
                    Some(it) if it.code == Code::VersionConflict.label() && round < ROUNDS_MAX => {
                        updates.push(update)
                    }
                    Some(it) => self.reject(
                        &update,
                        it.faults.first().map_or("", |it| &it.field),
                        &it.message,
                        &it.code,
                    ),
                }
            }
        }
        Ok(())
    }

    /// Whether a row renames a record to the name of someone born on the same day and numbered in
    /// the same province. Twins differ in little else, and often have consecutive PINs.
    async fn fits_another(
        &self,
        update: &Update,
        record: Option<&v1::PersonVersion>,
    ) -> Result<bool, Failure> {
        let stored = record.and_then(|it| it.data.as_ref());
        let Some((stored, row)) = stored.zip(update.person.data.as_ref()) else {
            return Ok(false);
        };
        if stored.name.as_ref().map(full_name) == row.name.as_ref().map(full_name) {
            return Ok(false);
        }
        let request = v1::FindPersonsRequest {
            name: row.name.clone(),
            birth_date: stored.birth_date,
            consistency: Some(latest(true)),
            purpose: PURPOSE.to_owned(),
            limit: 100,
            ..Default::default()
        };
        let found = Box::pin(self.session.client.find_persons(request)).await?;
        let pin = &update.person.pin;
        let is_other = |it: &v1::PersonVersion| it.pin != *pin && it.pin.get(..3) == pin.get(..3);
        Ok(found.answer.persons.iter().any(is_other))
    }

    /// In a dry run, a command's effects if they go beyond the record's fields. A batch lists none.
    async fn preview(&self, command: v1::Command) -> Result<v1::Accepted, Failure> {
        if !self.import.dry_run {
            return Ok(v1::Accepted::default());
        }
        let options = SubmitOptions {
            dry_run: true,
            first: self.session.node.clone(),
            deadline: None,
        };
        let tried = self
            .session
            .client
            .submit_with(new_key(), command, &options)
            .await?;
        let goes_further = |it: &v1::Effects| {
            let finds = |it: &v1::RecordEffect| {
                it.before
                    .iter()
                    .zip(&it.after)
                    .any(|(old, new)| old.findings != new.findings)
            };
            it.records.len() + it.households.len() + it.cards.len() > 1
                || it.records.iter().any(finds)
        };
        Ok(match tried.outcome.result {
            Some(v1::outcome::Result::Accepted(it)) if it.effects.iter().any(goes_further) => it,
            _ => v1::Accepted::default(),
        })
    }

    async fn history(&self, pin: &str) -> Result<Vec<v1::PersonVersion>, Failure> {
        let request = v1::GetHistoryRequest {
            pin: pin.to_owned(),
            consistency: Some(latest(true)),
            purpose: PURPOSE.to_owned(),
            ..Default::default()
        };
        Ok(self.session.client.history(request).await?.answer.versions)
    }

    /// The command that gives a record the row's values, and what it changes.
    fn correction(
        &mut self,
        update: &Update,
        record: Option<&v1::PersonVersion>,
        history: &[v1::PersonVersion],
    ) -> Result<(v1::Command, Vec<Change>), (&'static str, String)> {
        let record = record.ok_or(("pin", "is not registered".to_owned()))?;
        // Compare with what is stored: a look-up omits a guardian whose ward has come of age.
        let record = history
            .last()
            .filter(|it| it.version == record.version)
            .unwrap_or(record);
        if record.life_status() == v1::LifeStatus::Voided {
            return Err(("pin", "is of a voided record".to_owned()));
        }
        if !record.withheld.is_empty() {
            return Err(("pin", "is of a person outside your area".to_owned()));
        }
        if record.pin != update.person.pin {
            let cause = "was merged into another or replaced: give the person's current PIN";
            return Err(("pin", cause.to_owned()));
        }
        let event = |death: &v1::Death| (death.kind, death.date);
        if update
            .person
            .death
            .as_ref()
            .is_some_and(|it| Some(event(it)) != record.death.as_ref().map(event))
        {
            return Err((
                "death_date",
                "differs from the record: use `banyan death register`".to_owned(),
            ));
        }
        let (mut data, mut row) = (
            record.data.clone().unwrap_or_default(),
            update.person.data.clone().unwrap_or_default(),
        );
        if !is_same_person(&data, &row) {
            let cause = "may be another person's, by name and birth date: check it, or use \
                         `banyan person correct`";
            return Err(("pin", cause.to_owned()));
        }
        if row.sex() == v1::Sex::Unknown {
            row.sex = data.sex;
        }
        let replaced = replaced(history, &update.source);
        for info in FIELDS
            .iter()
            .filter(|info| !self.defaulted.contains(&info.field))
        {
            // A row that repeats the form's words, or a value from before an event, is out of date.
            let repeats = |entered: &v1::PersonData| {
                let (mut updated, mut row) = (entered.clone(), row.clone());
                overlay(slot(&mut updated, info.field), slot(&mut row, info.field));
                updated == *entered
            };
            let entered = history.last().and_then(|it| it.entered.as_deref());
            let mut replaced = replaced
                .iter()
                .filter(|it| it.0 == info.field)
                .map(|it| it.1);
            if replaced.any(repeats) {
                let (line, field) = (update.line, info.name);
                let is_hidden = info.field == PersonField::Household && data.household.is_none();
                self.shape
                    .outdated
                    .extend((!is_hidden && !repeats(&data)).then_some(Outdated { line, field }));
            } else if !entered.is_some_and(repeats) {
                overlay(slot(&mut data, info.field), slot(&mut row, info.field));
            }
        }
        // Compare the values as the registry would store them.
        let read =
            |data| person_data_from_wire(data, "").map_err(|faults| ("", faults[0].to_string()));
        let mut data = read(&data)?;
        let stored = record
            .data
            .as_ref()
            .map_or_else(|| Ok(data.clone()), read)?;

        if let Some(column) = other_relative(&stored, &data, update.person.data.as_ref()) {
            let cause = "must be given (or the CMND, if only that is stored), because the record \
                         has another name for this relative";
            return Err((column, cause.to_owned()));
        }
        if record.residence.is_some() && stored.household.is_none() {
            let entered = history.last().and_then(|it| it.entered.as_ref());
            if data.household.is_some() && entered.is_some_and(|it| it.household.is_some()) {
                let cause =
                    "cannot change while the household has no head: use `banyan household head`";
                return Err(("household_relation", cause.to_owned()));
            }
            // An exported list shows the household that an office has registered.
            data.household = None;
        }
        let after = v1::PersonVersion {
            data: Some(person_data_to_wire(&data)),
            ..record.clone()
        };
        let changes = difference(record, &after, &Named::default());
        let mut command = update.source.clone();
        command.set_legal_basis(v1::LegalBasis::Correction);
        command
            .document
            .get_or_insert_default()
            .set_kind(v1::DocumentKind::UpdateForm);
        command.kind = Some(Kind::CorrectPerson(Box::new(v1::CorrectPerson {
            pin: update.person.pin.clone(),
            expected_version: record.version,
            data: after.data,
            reason: self.import.reason.clone().unwrap_or_default(),
            since: None,
        })));
        Ok((command, changes))
    }
}

/// Whether a row gives the stored date, or only its year.
fn date_fits(stored: Option<v1::Date>, row: Option<v1::Date>) -> bool {
    stored
        .zip(row)
        .is_some_and(|(old, new)| old == new || new.month == 0 && old.year == new.year)
}

/// A PIN with a wrong serial number leads to a stranger of the same birth year and sex, so those
/// prove nothing. Neither does 1 January, which stands for an unknown day.
fn is_same_person(stored: &v1::PersonData, row: &v1::PersonData) -> bool {
    let (Some(old), Some(new)) = (&stored.name, &row.name) else {
        return false;
    };
    // Earlier imports stored middle names as part of the family name.
    let same_family =
        old.family.split(' ').next().map(fold) == new.family.split(' ').next().map(fold);
    let same_date = date_fits(stored.birth_date, row.birth_date);
    let same_day = same_date
        && row
            .birth_date
            .is_some_and(|it| it.day > 0 && (it.month, it.day) != (1, 1));
    let same_given = fold(&old.given) == fold(&new.given);
    u8::from(same_family) + u8::from(same_given) + u8::from(same_day) >= 2
}

/// The PIN column of a relative whom the row would give another person's name, but a stored number.
fn other_relative(
    stored: &PersonData,
    new: &PersonData,
    row: Option<&v1::PersonData>,
) -> Option<&'static str> {
    fn relatives(it: &PersonData) -> [Option<&RelatedPerson>; 5] {
        let head = it.household.as_ref().and_then(|it| it.head());
        [
            it.father.as_ref(),
            it.mother.as_ref(),
            it.spouse.as_ref(),
            it.legal_representative.as_ref(),
            head,
        ]
    }
    let row = row?;
    let given = [
        ("father_pin", row.father.as_ref()),
        ("mother_pin", row.mother.as_ref()),
        ("spouse_pin", row.spouse.as_ref()),
        ("representative_pin", row.legal_representative.as_ref()),
        (
            "head_pin",
            row.household.as_ref().and_then(|it| it.head.as_ref()),
        ),
    ];
    let mut all = given.into_iter().zip(relatives(stored)).zip(relatives(new));
    all.find_map(|(((column, given), old), new)| {
        let (given, old, new) = (given?, &old?.name, new?);
        let is_same = old.matches(&new.name, FeatureLevel::RELEASE_0_3)
            || old.full().is_ascii() && old.folded() == new.name.folded();
        let keeps_number = given.pin.is_empty()
            && (new.pin.is_some() || given.cmnd.is_empty() && new.cmnd.is_some());
        (keeps_number && !is_same).then_some(column)
    })
}

/// Whether a correction is known to be newer than a row.
fn is_newer(
    correction: &v1::Provenance,
    row: &v1::Command,
    first: &v1::PersonVersion,
    moves: bool,
) -> bool {
    let day = |it: Option<&v1::SourceDocument>| date_from_wire(&it?.issued?, "").ok();
    let is_from_row = |it: &v1::Provenance| {
        it.office == row.office
            && it
                .document
                .iter()
                .zip(&row.document)
                .any(|(one, other)| one.number == other.number)
    };
    let entered = CalendarDate::in_viet_nam(Timestamp(correction.time_ms));
    match day(row.document.as_ref()) {
        Some(issued) => day(correction.document.as_ref()).unwrap_or(entered) > issued,
        // An address carries the whole household with it, and may settle a split ward.
        None => !is_from_row(correction) && (moves || first.provenance.iter().any(is_from_row)),
    }
}

/// The fields that a row must not change back, each with the data before the change: an event, a
/// relative's correction, or a newer correction.
fn replaced<'a>(
    history: &'a [v1::PersonVersion],
    row: &v1::Command,
) -> Vec<(PersonField, &'a v1::PersonData)> {
    let data = |it: &v1::PersonVersion| person_data_from_wire(it.data.as_ref()?, "").ok();
    let mut fields = Vec::new();
    for (before, after) in history.iter().zip(history.iter().skip(1)) {
        let (Some(old), Some(new)) = (data(before), data(after)) else {
            continue;
        };
        // Only the corrected record has the reason.
        let correction = after.provenance.as_ref().filter(|it| {
            it.command == CommandName::CorrectPerson.label()
                && it.principal != "upgrade"
                && !it.reason.is_empty()
        });
        let moves = old.permanent_residence != new.permanent_residence;
        if correction.is_none_or(|it| is_newer(it, row, &history[0], moves)) {
            let changed = FIELDS
                .iter()
                .filter(|it| old.value(it.field) != new.value(it.field));
            fields.extend(changed.filter_map(|it| Some((it.field, before.data.as_ref()?))));
        }
    }
    fields
}

/// Replaces a stored value with the row's, unless that is empty or only less precise.
fn overlay(stored: Slot<'_>, row: Slot<'_>) {
    fn set<T: Default + PartialEq>(stored: &mut T, row: &mut T) {
        if *row != T::default() {
            *stored = std::mem::take(row);
        }
    }
    fn name(stored: &mut Option<v1::PersonName>, row: &mut Option<v1::PersonName>) {
        let [old, new] = [&*stored, &*row].map(|it| it.as_ref().map(full_name).unwrap_or_default());
        if old.is_ascii() || !new.is_ascii() || fold(&old) != fold(&new) {
            set(stored, row);
        }
    }
    fn relative(stored: &mut Option<v1::RelatedPerson>, row: &mut Option<v1::RelatedPerson>) {
        match (stored, row) {
            (Some(old), Some(new)) if new.pin.is_empty() || new.pin == old.pin => {
                name(&mut old.name, &mut new.name);
                set(&mut old.cmnd, &mut new.cmnd);
                set(&mut old.nationality, &mut new.nationality);
            }
            (stored, row) => set(stored, row),
        }
    }
    match (stored, row) {
        (Slot::Name(old), Slot::Name(new)) => name(old, new),
        (Slot::Date(old), Slot::Date(new)) if !date_fits(*old, *new) => set(old, new),
        (Slot::Choice(old, _), Slot::Choice(new, _)) => set(old, new),
        (Slot::Code(old, _), Slot::Code(new, _))
        | (Slot::Number(old), Slot::Number(new))
        | (Slot::Text(old), Slot::Text(new)) => set(old, new),
        (Slot::Countries(old), Slot::Countries(new)) => set(old, new),
        (Slot::Place(Some(old)), Slot::Place(Some(new))) if lies_in(old, new) => {
            set(&mut old.detail, &mut new.detail)
        }
        (Slot::Place(old), Slot::Place(new)) => set(old, new),
        (Slot::Stay(old), Slot::Stay(new)) => set(old, new),
        (Slot::Relative(old), Slot::Relative(new)) => relative(old, new),
        (Slot::Household(Some(old)), Slot::Household(Some(new)))
            if new.head.is_some() == old.head.is_some() =>
        {
            (old.relation, old.relation_text) =
                (new.relation, std::mem::take(&mut new.relation_text));
            // An exported list shows the id of a household that has no number.
            if !new.number.starts_with('#') {
                set(&mut old.number, &mut new.number);
            }
            set(&mut old.members, &mut new.members);
            relative(&mut old.head, &mut new.head);
        }
        (Slot::Household(old), Slot::Household(new)) => set(old, new),
        (Slot::Contact(old), Slot::Contact(Some(new))) => {
            let old = old.get_or_insert_default();
            set(&mut old.mobile, &mut new.mobile);
            set(&mut old.email, &mut new.email);
        }
        _ => {}
    }
}

/// Whether the stored place has every unit that the row gives.
fn lies_in(stored: &v1::Place, row: &v1::Place) -> bool {
    let units = |it: &v1::Place| {
        [
            it.province.clone(),
            it.district.clone(),
            it.ward.clone(),
            it.country.clone(),
        ]
    };
    units(row)
        .iter()
        .zip(units(stored))
        .all(|(new, old)| new.is_empty() || *new == old)
}

fn text(shape: &Shape) -> String {
    let refused = BTreeSet::from_iter(shape.rejects.iter().map(|it| it.line)).len();
    let verb = if shape.dry_run {
        "would be corrected"
    } else {
        "corrected"
    };
    let mut text = String::new();
    for row in &shape.updated {
        text += &compared(
            &format!("line {}: PIN {}", row.line, row.pin),
            ["registry", "file"],
            &row.changes,
        );
        text += &row.effects_text;
    }
    for Outdated { line, field } in &shape.outdated {
        text += &format!("\nline {line}: {field}: skipped, because a later entry replaced it");
    }
    for reject in &shape.rejects {
        text += &format!(
            "\nline {}: {}: {}",
            reject.line, reject.field, reject.reason
        );
    }
    let Shape {
        rows, unchanged, ..
    } = shape;
    format!(
        "{text}\n\n{rows} rows: {} {verb}, {unchanged} unchanged, {refused} refused.",
        shape.updated.len()
    )
    .trim_start()
    .to_owned()
}
