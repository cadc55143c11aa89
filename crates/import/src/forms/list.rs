//! Tells the registry what only the list knows about each row: whether its number is a position,
//! which version it was exported from, and whether it repeats an earlier row.

use std::collections::{HashMap, HashSet};
use std::hash::{DefaultHasher, Hash, Hasher as _};
use std::io::{self, BufRead};

use banyan_domain::person::GENERATED_HOUSEHOLD;
use banyan_domain::residence::number::canonical;
use banyan_domain::{PersonName, Pin, fold};
use banyan_wire::field_names;
use banyan_wire::json::full_name;
use banyan_wire::text::key_of;
use banyan_wire::v1::{self, RowKey, command::Kind};

use super::{Column, Form, Reader, Row, RowFault, Settings, repair};
use crate::{reasons, values};

/// The column of an export that holds each record's version and its time, as `NUMBER_TIME`.
pub(super) const VERSION_COLUMN: &str = "record_version";
/// The column of an export that names the fields whose values no source has stated.
pub(super) const INFERRED_COLUMN: &str = "inferred";
/// Bounds the memory for a long file. The registry refuses later repeats, but a dry run does not.
const KEYS_MAX: usize = 1 << 21;
const HEADS_MAX: usize = 100_000;
/// The columns that lead to a row's record or that every form needs, each with the value that
/// replaces a faulty one.
const IDENTITY: [(Column, &str); 16] = [
    (Column::FormNumber, "X"),
    (Column::Office, "X"),
    (Column::Issued, ""),
    (Column::Pin, ""),
    (Column::Cmnd, ""),
    (Column::FamilyName, "Vô"),
    (Column::MiddleName, ""),
    (Column::GivenName, "Danh"),
    (Column::BirthDate, "1950"),
    (Column::Sex, "unknown"),
    (Column::Nationalities, "VN"),
    (Column::BirthRegistrationProvince, "01"),
    (Column::PermanentProvince, ""),
    (Column::PermanentDistrict, ""),
    (Column::PermanentWard, ""),
    (Column::PermanentDetail, ""),
];

/// The state of one list while its rows are read.
#[derive(Debug, Default)]
pub struct List {
    /// What all rows have in common.
    terms: v1::ListRow,
    /// The start of the form numbers that are made from positions.
    prefix: Option<String>,
    version_column: Option<usize>,
    inferred_column: Option<usize>,
    keys: HashSet<u64>,
    /// The birth dates of heads, by generated household number.
    heads: HashMap<String, v1::Date>,
}

impl List {
    /// A list that registers persons or, with a reason, corrects their records. `is_distinct`
    /// confirms that rows which only resemble a record are other persons.
    #[must_use]
    pub fn new(settings: &Settings, update: Option<&str>, is_distinct: bool) -> Self {
        let supplied = settings.supplied.iter();
        let mut numbers = supplied.filter(|it| it.target.column() == Some(Column::FormNumber));
        let number = numbers.find(|it| it.value.contains("{line}"));
        let mut offices = settings.supplied.iter().filter(|it| {
            update.is_some()
                && it.target.column() == Some(Column::Office)
                && !it.value.contains('{')
        });
        Self {
            terms: v1::ListRow {
                office: (offices.next_back()).map_or_else(String::new, |it| it.value.clone()),
                distinct: is_distinct,
                update: update.is_some(),
                refer: update.is_none(),
                reason: update.unwrap_or_default().to_owned(),
                ..Default::default()
            },
            prefix: number.and_then(|it| it.value.split('{').next().map(str::to_owned)),
            ..Self::default()
        }
    }

    /// Learns which columns a table has. Call this before [`Self::next`].
    pub fn open<R: BufRead>(&mut self, reader: &mut Reader<R>) {
        if self.terms.update {
            reader.for_update();
        }
        let position = |key: &str| reader.columns().position(|(name, _)| key_of(name) == key);
        self.version_column = position(VERSION_COLUMN);
        self.inferred_column = position(INFERRED_COLUMN);
        self.terms.head_inferred = !reader.columns().any(|it| it.1.starts_with("head"));
    }

    /// Reads and [describes](Self::describe) the next row of a table.
    pub fn next<R: BufRead>(&mut self, reader: &mut Reader<R>) -> Option<io::Result<Row>> {
        Some(reader.next()?.and_then(|mut row| {
            let mut version = (0, 0);
            if let Some(at) = self.version_column.filter(|_| row.content.is_ok()) {
                let cells = reader.cells_at(row.line)?;
                match cells.get(at).map_or("", |it| it.trim()) {
                    "" => {}
                    text if let Some(read) = parse_version(text) => version = read,
                    _ => {
                        let fault = RowFault::of_row(reasons::RECORD_VERSION);
                        row.content = Err(vec![fault]);
                    }
                }
            }
            if let Some(at) = self.inferred_column.filter(|_| row.content.is_ok()) {
                let cells = reader.cells_at(row.line)?;
                (row.origin).mark_exported(cells.get(at).map_or("", String::as_str));
            }
            self.describe(&mut row, version);
            if let Some(form) = reader.last_form.take().filter(|_| row.content.is_err()) {
                row.stand_in = self.stand_in(&row, &form).map(Box::new);
            }
            Ok(row)
        }))
    }

    /// A command with only what identifies a faulty row's person. It counts as a repeated row, so
    /// that no release enters it.
    fn stand_in(&self, row: &Row, whole: &Form) -> Option<v1::Command> {
        let mut form = Form::new();
        for (column, _) in IDENTITY {
            form.set(column, whole.get(column));
        }
        // A row that finds no record belongs to its head's household. Only the PIN counts.
        let head = values::compact(whole.get(Column::HeadPin));
        if Pin::parse(&head).is_ok() {
            form.set(Column::HouseholdRelation, "co_tenant");
            form.set(Column::HeadFamilyName, "Vô");
            form.set(Column::HeadGivenName, "Danh");
            form.set(Column::HeadPin, head);
        }
        // One replacement can uncover another fault, such as a ward without its province.
        let mut command = (0..4).find_map(|_| {
            let read = repair::command_of(form.clone());
            for fault in read.as_ref().err().into_iter().flatten() {
                let faulty = IDENTITY.iter().find(|it| it.0.name() == fault.column);
                if let Some((column, value)) = faulty {
                    form.set(*column, value);
                }
            }
            read.ok()
        })?;
        mark_as_correction(&mut command);
        let Some(Kind::RegisterPerson(form)) = &mut command.kind else {
            return None;
        };
        form.row = Some(Box::new(v1::ListRow {
            numbered_by_position: self.is_position(&row.form_number),
            repeats: RowKey::Content.into(),
            ..self.terms.clone()
        }));
        Some(command)
    }

    fn is_position(&self, form_number: &str) -> bool {
        self.prefix.iter().any(|it| form_number.starts_with(it))
    }

    /// Makes a row's command one that the registry classifies.
    pub fn describe(&mut self, row: &mut Row, (exported_version, exported_time_ms): (u32, i64)) {
        let Ok(command) = &mut row.content else {
            return;
        };
        if self.terms.update {
            mark_as_correction(command);
        }
        let Some(Kind::RegisterPerson(form)) = &mut command.kind else {
            return;
        };
        let number = row.form_number.as_str();
        let by_position = self.is_position(number);
        let list = (self.prefix.as_ref()).filter(|_| self.terms.update && !by_position);
        let list_number = list.map_or_else(String::new, |it| format!("{it}{}", row.line));
        let head_birth_date = form.data.as_ref().and_then(|it| self.head_birth_date(it));
        // Corrections may share one paper, and a row of an export may be a retyped copy.
        let has_number = !by_position && !self.terms.update && self.version_column.is_none();
        let cmnd = form.data.as_ref().map_or("", |it| &it.cmnd);
        let described = form.data.as_ref().filter(|_| by_position);
        let described = described.map(|it| content(it, head_birth_date));
        let content_key = |lacks_pin: bool| described.map(|it| hash((it, lacks_pin)));
        let keys = [
            (RowKey::Pin, (!form.pin.is_empty()).then(|| hash(&form.pin))),
            (RowKey::Cmnd, (!cmnd.is_empty()).then(|| hash(cmnd))),
            (
                RowKey::FormNumber,
                has_number.then(|| hash((&command.office, number))),
            ),
            (
                RowKey::Content,
                content_key(true).filter(|_| form.pin.is_empty()),
            ),
        ];
        let keys = || keys.iter().filter_map(|(kind, key)| Some((*kind, (*key)?)));
        let repeats = keys().find(|it| self.keys.contains(&it.1)).map(|it| it.0);
        // Only two different PINs tell rows with the same content apart.
        let counterpart = content_key(!form.pin.is_empty()).filter(|it| self.keys.contains(it));
        let repeats = repeats.or(counterpart.map(|_| RowKey::Content));
        if repeats.is_none() && self.keys.len() < KEYS_MAX {
            self.keys.extend(content_key(form.pin.is_empty()));
            self.keys.extend(keys().map(|it| it.1));
        }
        form.row = Some(Box::new(v1::ListRow {
            numbered_by_position: by_position,
            exported_version,
            exported_time_ms,
            head_birth_date,
            repeats: repeats.unwrap_or_default().into(),
            assumed: field_names(&row.origin.assumed),
            assumed_units: field_names(&row.origin.assumed_units),
            assumed_streets: field_names(&row.origin.assumed_streets),
            inferred: field_names(&row.origin.inferred),
            exported: row.origin.is_exported,
            list_number,
            ..self.terms.clone()
        }));
    }

    /// Remembers a head's birth date, or returns it for a member.
    fn head_birth_date(&mut self, data: &v1::PersonData) -> Option<v1::Date> {
        let household = data.household.as_ref();
        let household = household.filter(|it| it.number.starts_with(GENERATED_HOUSEHOLD))?;
        if household.head.is_some() {
            return self.heads.get(&household.number).copied();
        }
        if self.heads.len() == HEADS_MAX {
            self.heads.clear();
        }
        self.heads
            .insert(household.number.clone(), data.birth_date?);
        None
    }
}

/// A node that knows no rows then refuses the command instead of registering it.
fn mark_as_correction(command: &mut v1::Command) {
    command.set_legal_basis(v1::LegalBasis::Correction);
    let document = command.document.get_or_insert_default();
    document.set_kind(v1::DocumentKind::UpdateForm);
}

fn parse_version(text: &str) -> Option<(u32, i64)> {
    let (number, time) = text.split_once('_')?;
    number.parse().ok().zip(time.parse().ok())
}

fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

/// Hashes what identifies a person without a number, regardless of letter case.
fn content(data: &v1::PersonData, head_birth_date: Option<v1::Date>) -> u64 {
    let name = data
        .name
        .as_ref()
        .map(|it| PersonName::spelling(&full_name(it)));
    let dates =
        [data.birth_date, head_birth_date].map(|it| it.map(|it| (it.year, it.month, it.day)));
    let home = data.permanent_residence.as_ref();
    let household = data.household.as_ref();
    let number =
        household.filter(|it| !it.number.is_empty() && !it.number.starts_with(GENERATED_HOUSEHOLD));
    let head = household.and_then(|it| it.head.as_ref());
    let relatives = [data.father.as_ref(), data.mother.as_ref(), head].map(|it| {
        it.and_then(|it| it.name.as_ref())
            .map(|it| fold(&full_name(it)))
    });
    hash((
        (name, dates, data.sex, &data.cmnd),
        home.map(|it| (&it.ward, fold(&it.detail))),
        (number.map(|it| canonical(&it.number)), relatives),
    ))
}
