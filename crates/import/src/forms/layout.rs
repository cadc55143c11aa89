//! Fills a form from the cells of a row.

use std::borrow::Cow;
use std::io::BufRead;

use banyan_domain::PersonField;
use banyan_domain::values::FaultReason;
use banyan_wire::csv::unescaped;
use banyan_wire::text::key_of;
use unicode_normalization::char::is_combining_mark;

use super::list::VERSION_COLUMN;
use super::names::{REFUSAL, Target};
use super::placeholder::{
    DITTO_REFUSED, is_ditto, is_placeholder, may_be_mark, tells_of_departure,
};
use super::places::{self, Place};
use super::tally::Tally;
use super::{
    COLUMNS, Column, Form, OpenFault, Origin, RowFault, Settings, header, household, repair,
};
use crate::reasons;
use crate::table::{Options, Table};
use crate::values::{self, Font, hamlet};

/// What a list puts in the column that applies.
const MARKS: [&str; 6] = ["x", "X", "1", "v", "✓", "×"];

/// What each column of a table means.
pub(super) struct Layout {
    /// The names in the header, and then the columns that are only supplied.
    pub(super) names: Vec<String>,
    /// The same names, with keys in place of the Vietnamese headings of an export.
    pub(super) keys: Vec<String>,
    pub(super) targets: Vec<Target>,
    supplied: Vec<(usize, String)>,
    /// The first column of each place that is supplied, wholly or in part.
    pub(super) supplied_places: Vec<Column>,
    /// The columns that are ignored without the user's asking, such as STT.
    unread: Vec<usize>,
    /// The number of columns that the table itself has.
    width: usize,
    pub(super) font: Option<Font>,
    /// Whether text in a legacy font is refused. Naming any encoding turns this off.
    detects_font: bool,
    /// The table holds refused rows, which have lost their neighbours.
    pub(super) is_corrections: bool,
    pub(super) lacks_nationality: bool,
    pub(super) takes_province_from_pin: bool,
}

/// A form in the making.
struct Filling<'a> {
    form: Form,
    faults: Vec<RowFault>,
    /// The previous row, for ditto marks.
    above: Option<&'a Form>,
    /// The cell in the hamlet column; at first, that of the previous row.
    hamlet: &'a mut String,
    tally: &'a mut Tally,
}

impl Layout {
    pub(super) fn new(
        mut names: Vec<String>,
        options: &Options,
        settings: &Settings,
    ) -> Result<Self, OpenFault> {
        let width = names.len();
        let (targets, positions) = header::targets_of(&mut names, settings)?;
        let has = |column| targets.iter().any(|it| it.columns().contains(&column));
        let values = settings.supplied.iter().map(|it| it.value.clone());
        let places = positions.iter().map(|at| targets[*at].column());
        let mut supplied_places = Vec::from_iter(places.filter_map(|it| places::first_of(it?)));
        supplied_places.sort_unstable();
        supplied_places.dedup();
        let is_unread = |at: &usize| {
            targets[*at] == Target::Ignored
                && Target::of_name(&names[*at]) == Some(Target::Ignored)
                && !values::is_one_of(&names[*at], "refusal|lý do từ chối|ignored|bỏ qua")
        };
        Ok(Self {
            unread: (0..width).filter(is_unread).collect(),
            supplied_places,
            width,
            supplied: positions.into_iter().zip(values).collect(),
            font: options.encoding.as_deref().and_then(Font::of_label),
            detects_font: options.encoding.is_none(),
            is_corrections: names.iter().any(|name| REFUSAL.contains(&name.as_str())),
            lacks_nationality: !has(Column::Nationalities),
            takes_province_from_pin: !has(Column::BirthRegistrationProvince),
            keys: names.iter().map(|it| key_of(it).to_owned()).collect(),
            names,
            targets,
        })
    }

    pub(super) fn position(&self, column: Column) -> Option<usize> {
        self.targets
            .iter()
            .position(|it| it.columns().contains(&column))
    }

    pub(super) fn supplies_residence(&self) -> bool {
        self.supplied_places.contains(&Column::PermanentProvince)
    }

    /// A title or a heading in Unicode.
    pub(super) fn unicode(&self, text: &str) -> String {
        let converted = self.font.and_then(|font| font.read(text, false).ok()?);
        converted.unwrap_or_else(|| text.to_owned())
    }

    /// Whether the table has only the template's columns, so that each row can be read alone.
    pub(super) fn is_canonical(&self) -> bool {
        let is_plain = |(name, target): (&String, &Target)| matches!(target, Target::Column(column) if column.name() == name);
        self.names.iter().zip(&self.targets).all(is_plain)
            && self.supplied.is_empty()
            && self.font.is_none()
            && (self.position(Column::HouseholdRelation).is_none()
                || self.position(Column::HeadFamilyName).is_some())
    }

    /// Whether the header has every column of the template, as [`super::Writer`] writes it.
    pub(super) fn is_complete(&self) -> bool {
        let own = &self.names[..self.width];
        COLUMNS
            .iter()
            .all(|column| own.iter().any(|name| name == column.name()))
    }

    /// Whether the record is a row that `person export` wrote.
    pub(super) fn is_exported<R: BufRead>(&self, table: &Table<R>) -> bool {
        let position = self.keys.iter().position(|it| it == VERSION_COLUMN);
        let version = position.and_then(|at| table.loose_cells().nth(at));
        version.is_some_and(|it| !it.trim().is_empty())
    }

    /// The cells of the record as they are displayed, with the supplied values. Those of places
    /// are left out unless `with_places`, because the row's address decides whether they apply.
    pub(super) fn cells<'a, R: BufRead>(
        &self,
        table: &'a Table<R>,
        with_places: bool,
    ) -> Result<Vec<Cow<'a, str>>, FaultReason> {
        let displayed = |(index, stored): (usize, &'a str)| {
            if table.sheet.is_none() {
                return unescaped(stored);
            }
            let (Some(shown), Some(column)) = (table.shown(index), self.targets[index].column())
            else {
                return Cow::Borrowed(stored);
            };
            // Zeros that only a format adds are not part of a form's or a household's number.
            let counts = column.has_fixed_width() || !values::is_digits(stored);
            let is_sound = table.check_cell(stored, column.takes_date()).is_ok();
            Cow::Borrowed(if counts && is_sound { shown } else { stored })
        };
        let mut cells: Vec<_> = table.cells()?.enumerate().map(displayed).collect();
        cells.resize(self.names.len(), Cow::Borrowed(""));
        for (index, value) in &self.supplied {
            let is_place = || {
                self.targets[*index]
                    .column()
                    .and_then(places::first_of)
                    .is_some()
            };
            if cells[*index].trim().is_empty() && (with_places || !is_place()) {
                cells[*index] = expand(value, table).into();
            }
        }
        Ok(cells)
    }

    /// The columns that flags fill in the record, apart from those of places.
    pub(super) fn flagged_columns<R: BufRead>(&self, table: &Table<R>) -> Vec<Column> {
        let mut columns = Vec::new();
        for (index, value) in &self.supplied {
            let cell = table.loose_cells().nth(*index).unwrap_or_default().trim();
            if cell.is_empty() || self.is_corrections && cell == value {
                let filled = self.targets[*index].columns().iter().copied();
                columns.extend(filled.filter(|it| places::first_of(*it).is_none()));
            }
        }
        columns
    }

    /// What flags give for the place that starts with this column.
    pub(super) fn supplied_place<R: BufRead>(
        &self,
        table: &Table<R>,
        form: &Form,
        first: Column,
    ) -> Place {
        let mut place = Place::default();
        for (index, value) in self.supplied.iter().rev() {
            match self.targets[*index] {
                Target::Address(column) if column == first => {
                    place[3] = expand(value, table);
                    let parts = values::split_address(&place[3], repair::lookup(form, first));
                    place = parts.unwrap_or(place);
                }
                Target::Column(column) if places::first_of(column) == Some(first) => {
                    place[column.position() - first.position()] = expand(value, table);
                }
                _ => {}
            }
        }
        place
    }

    /// Fills what the places lack from flags, and from the `heading` above the row.
    pub(super) fn supply_places<R: BufRead>(
        &self,
        table: &Table<R>,
        (form, faults): (&mut Form, &[RowFault]),
        heading: Option<&str>,
        tally: &mut Tally,
    ) {
        let is_sound = |first| {
            let mut columns = faults.iter().filter_map(|it| Column::of_name(&it.column));
            !columns.any(|it| places::first_of(it) == Some(first))
        };
        let home = Column::PermanentProvince;
        let has_ward_column = self.targets[..self.width].contains(&Target::Column(home.offset(2)));
        let mut is_here = has_ward_column || !places::has_units(form, home);
        if self.targets.contains(&Target::PinOrCmnd(Column::Pin)) {
            // A supplied province is then meant for the rows with a CMND.
            let first = Column::BirthRegistrationProvince;
            if !places::has_units(form, first) && self.position(first.offset(2)).is_none() {
                take_province_from_pin(form);
            }
        }
        for first in self
            .supplied_places
            .iter()
            .copied()
            .filter(|it| is_sound(*it))
        {
            let mut supplied = self.supplied_place(table, form, first);
            if first == home && heading.is_some() {
                supplied[3].clear();
            }
            let agrees = places::supply(form, first, &supplied, tally);
            if first == home {
                is_here = agrees && (is_here || !supplied[2].is_empty());
            }
        }
        if let Some(heading) = heading.filter(|_| is_here && is_sound(home)) {
            places::add_heading(form, heading, tally);
        }
    }

    /// Reads a row of a canonical text file, and says whether it may have placeholders.
    pub(super) fn plain_form<R: BufRead>(
        &self,
        table: &Table<R>,
    ) -> Result<(Form, bool), FaultReason> {
        let (mut form, mut has_marks) = (Form::new(), false);
        for (index, cell) in table.cells()?.enumerate() {
            if !cell.is_empty()
                && let Target::Column(column) = self.targets[index]
            {
                let cell = unescaped(cell);
                has_marks |= may_be_mark(&cell);
                form.set(column, cell);
            }
        }
        Ok((form, has_marks))
    }

    /// Reads a row of any table. The form holds the cells that have no fault.
    pub(super) fn form<R: BufRead>(
        &self,
        table: &Table<R>,
        (above, hamlet): (Option<&Form>, &mut String),
        tally: &mut Tally,
    ) -> Result<(Form, Vec<RowFault>), FaultReason> {
        let mut cells = self.cells(table, false)?;
        let mut filling = Filling {
            form: Form::new(),
            faults: Vec::new(),
            above,
            hamlet,
            tally,
        };
        self.convert(&mut cells, &mut filling);
        for index in (1..cells.len())
            .rev()
            .filter(|it| self.targets[*it] == Target::NameEnd)
        {
            let end = std::mem::take(&mut cells[index]);
            if !end.is_empty() && (end != cells[index - 1] || !is_ditto(&end)) {
                cells[index - 1].to_mut().extend([" ", &*end]);
            }
        }
        self.join_birth_date(&mut cells);
        // "3" under "Xóm" is "Xóm 3".
        if let Some(at) = self.targets.iter().position(|it| *it == Target::Hamlet)
            && values::is_digits(cells[at].trim())
            && !self.names[at].contains('/')
            && hamlet::names_hamlet(&self.names[at])
        {
            cells[at] = format!("{} {}", self.names[at], cells[at].trim()).into();
        }
        // An address is read last, because that needs the form's date and its own units.
        let mut order: Vec<usize> = (0..cells.len())
            .filter(|it| !cells[*it].is_empty() || self.targets[*it] == Target::Hamlet)
            .collect();
        order.sort_by_cached_key(|it| (self.targets[*it] == Target::Hamlet, self.address_at(*it)));
        let is_exported = self.is_exported(table);
        for index in order {
            let (target, cell) = (self.targets[index], &*cells[index]);
            if let Some(column) = target.column() {
                // A stored text may read like a date.
                let is_stored = is_exported && !table.has_date_cell(index);
                let checked = table.check_cell(cell, column.takes_date() || is_stored);
                let filled = checked.and_then(|()| match self.address_at(index) {
                    Some(first) => {
                        let supplied = self.supplied_place(table, &filling.form, first);
                        filling.fill_address(target, first, cell, &supplied)
                    }
                    None => filling.fill(target, column, cell),
                });
                if let Err(cause) = filled {
                    filling.faults.push(RowFault::of(column, cause));
                }
            } else if target == Target::Unnamed && !cell.trim().is_empty() {
                filling.faults.push(self.unnamed(index));
            }
        }
        Ok((filling.form, filling.faults))
    }

    /// The place whose address a column may hold whole. A column with the template's name holds
    /// only the part below the ward, unless flags would give the units.
    fn address_at(&self, index: usize) -> Option<Column> {
        match self.targets[index] {
            Target::Address(first) => Some(first),
            Target::Hamlet => Some(Column::PermanentProvince),
            Target::Column(column) if column.name().ends_with("_detail") => {
                places::first_of(column).filter(|first| {
                    self.keys[index] != column.name()
                        || self.supplied_places.contains(first)
                        || self.is_corrections
                })
            }
            _ => None,
        }
    }

    /// Puts a date in three columns into the first of them.
    fn join_birth_date(&self, cells: &mut [Cow<'_, str>]) {
        let position = |part| {
            self.targets
                .iter()
                .position(|it| *it == Target::BirthPart(part))
        };
        let [Some(day), Some(month), Some(year)] = [0, 1, 2].map(position) else {
            return;
        };
        let parts = [day, month, year].map(|at| match cells[at].trim() {
            text if text == "00" || is_placeholder(Column::BirthDate, text) => "",
            text => text,
        });
        cells[day] = Cow::Owned(match parts {
            ["", "", year] => year.to_owned(),
            ["", month, year] => format!("{month}/{year}"),
            [day, month, year] if year.len() == 4 => format!("{year}-{month}-{day}"),
            parts => parts.join("/"),
        });
    }

    /// Refuses a remark, because no list of words covers the ways to say that someone has died or
    /// left. A date of death settles that. A cell's comment is a remark too, and so is a usual
    /// phrase in a column that is not read.
    pub(super) fn check_remarks<R: BufRead>(
        &self,
        table: &Table<R>,
        form: &Form,
        tally: &mut Tally,
    ) -> Option<RowFault> {
        let mut cells = self.targets.iter().zip(table.loose_cells()).enumerate();
        let written = cells.find_map(|(at, (target, cell))| match target {
            Target::Remark
                if !cell.trim().is_empty() && !is_placeholder(Column::OtherName, cell) =>
            {
                Some((at, reasons::REMARK))
            }
            Target::Ignored
                if self.unread.contains(&at) && tells_of_departure(&self.unicode(cell)) =>
            {
                Some((at, reasons::DEATH_REMARK))
            }
            _ => None,
        });
        let comment = table
            .commented_column()
            .map(|at| (at, reasons::DEATH_REMARK));
        let (index, cause) = comment.or(written)?;
        if !form.get(Column::DeathDate).trim().is_empty() {
            tally.count(reasons::COUNT_DEATH_REMARKS);
            return None;
        }
        Some(RowFault::named(
            Target::Remark.name(),
            cause.with(&[&(index + 1)]),
        ))
    }

    fn unnamed(&self, index: usize) -> RowFault {
        let position = index + 1;
        RowFault::of_row(match self.targets[..index].last() {
            Some(Target::FullName(_)) => reasons::UNNAMED_AFTER_NAME.with(&[&position, &position]),
            _ => reasons::UNNAMED.with(&[&position, &position]),
        })
    }

    /// Converts the cells from the requested font, or refuses those that need it.
    fn convert(&self, cells: &mut [Cow<'_, str>], filling: &mut Filling<'_>) {
        // A supplied value is Unicode, also where an earlier import has written it into the table.
        let supplied: Vec<usize> = (self.supplied.iter().map(|(at, _)| *at))
            .filter(|at| {
                matches!(cells[*at], Cow::Owned(_))
                    || self.is_corrections && self.names[*at] == self.targets[*at].name()
            })
            // So is what it has copied from other rows, with combining marks.
            .chain((0..cells.len()).filter(|at| {
                self.is_corrections && cells[*at].contains(|it| is_combining_mark(it) || "Đđ".contains(it))
            }))
            .collect();
        let column_of = |index: usize| {
            let mut targets = self.targets[..=index].iter().rev();
            targets
                .find(|it| **it != Target::NameEnd)?
                .column()
                .filter(|_| !supplied.contains(&index))
        };
        let has_unicode = self.font.is_some()
            && (0..cells.len())
                .any(|index| values::has_unicode(&cells[index]) && column_of(index).is_some());
        for (index, cell) in cells
            .iter_mut()
            .enumerate()
            .filter(|(_, it)| !it.is_ascii())
        {
            let Some(column) = column_of(index) else {
                continue;
            };
            let read = match self.font {
                Some(font) => font.read(cell, has_unicode),
                None if self.detects_font => {
                    Font::detect(cell).map_or(Ok(None), |it| Err(it.advice()))
                }
                None => Ok(None),
            };
            match read {
                Ok(None) => {}
                Ok(Some(text)) => {
                    filling.tally.count(reasons::COUNT_FONT);
                    *cell = text.into();
                }
                Err(cause) => filling.faults.push(RowFault::of(column, cause)),
            }
        }
    }

    /// Fills the columns that the table lacks. In an update, also fills the empty cells that a form
    /// needs, with values that replace nothing.
    pub(super) fn add_defaults(&self, form: &mut Form, origin: &mut Origin, is_update: bool) {
        let is_given = |column| !form.get(column).trim().is_empty();
        if is_given(Column::DeathDate) && !is_given(Column::DeathKind) {
            form.set(Column::DeathKind, "deceased");
        }
        if is_update && household::is_blank(form, Column::Sex, 1) {
            form.set(Column::Sex, "unknown");
        }
        if self.lacks_nationality
            || is_update && household::is_blank(form, Column::Nationalities, 1)
        {
            form.set(Column::Nationalities, "VN");
            origin.assumed.push(PersonField::Nationalities);
        }
        if self.takes_province_from_pin {
            let first = Column::BirthRegistrationProvince;
            if household::is_blank(form, first, 5) {
                origin.assumed.push(PersonField::BirthRegistrationPlace);
            } else if !places::has_units(form, first) {
                (origin.assumed_units).push(PersonField::BirthRegistrationPlace);
            }
            take_province_from_pin(form);
        }
    }
}

fn take_province_from_pin(form: &mut Form) {
    if let Ok(pin) = banyan_domain::Pin::parse(&values::compact(form.get(Column::Pin)))
        && let Some(province) = pin.bucket().province()
    {
        form.set(Column::BirthRegistrationProvince, province.as_str());
    }
}

/// A supplied value for the record.
fn expand<R: BufRead>(value: &str, table: &Table<R>) -> String {
    let sheet = table.sheet.as_ref().map_or("", |it| &it.name);
    value
        .replace("{line}", &table.line().to_string())
        .replace("{sheet}", sheet)
}

impl Filling<'_> {
    /// Reads a cell that may hold the whole address of the place that starts with `first`.
    fn fill_address(
        &mut self,
        target: Target,
        first: Column,
        cell: &str,
        supplied: &Place,
    ) -> Result<(), FaultReason> {
        let detail = first.offset(3);
        if target == Target::Hamlet {
            return self.fill_hamlet(cell, supplied);
        }
        if is_ditto(cell) {
            let has_units = places::has_units(&self.form, first);
            return self.repeat(
                if has_units {
                    target
                } else {
                    Target::Address(first)
                },
                detail,
            );
        }
        if cell.trim().is_empty() || is_placeholder(detail, cell) {
            self.form.set(detail, cell);
            return Ok(());
        }
        if MARKS.contains(&cell.trim()) && !values::is_digits(cell.trim()) {
            return Err(reasons::ADDRESS_MARK);
        }
        places::read(&mut self.form, first, cell, supplied, self.tally)
    }

    fn fill_hamlet(&mut self, cell: &str, supplied: &Place) -> Result<(), FaultReason> {
        let (first, detail) = (Column::PermanentProvince, Column::PermanentDetail);
        if !is_ditto(cell) {
            let name = if is_placeholder(detail, cell) {
                ""
            } else {
                cell.trim()
            };
            name.clone_into(self.hamlet);
        } else if self.above.is_some() && !self.hamlet.is_empty() {
            self.tally.count(reasons::COUNT_DITTO);
        } else {
            self.hamlet.clear();
            return Err(DITTO_REFUSED);
        }
        let [.., rest, _] = places::get(&self.form, first);
        if rest.trim().is_empty() && self.hamlet.contains(',') {
            return places::read(&mut self.form, first, self.hamlet, supplied, self.tally);
        }
        let whole = hamlet::with_hamlet(&rest, self.hamlet).ok_or(reasons::ADDRESS_DIFFERS)?;
        self.form.set(detail, whole);
        Ok(())
    }

    fn fill(&mut self, target: Target, column: Column, cell: &str) -> Result<(), FaultReason> {
        if is_ditto(cell) {
            return self.repeat(target, column);
        }
        let form = &mut self.form;
        match target {
            Target::Column(_) | Target::BirthPart(_) => form.set(column, cell),
            _ if cell.trim().is_empty() => {}
            Target::FullName(_) => {
                let name = values::split_name(cell).ok_or(reasons::FULL_NAME)?;
                form.set(column, name.family);
                form.set(column.offset(1), name.middle);
                form.set(column.offset(2), name.given);
            }
            Target::FamilyAndMiddle => {
                let (family, middle) = cell
                    .trim()
                    .split_once(char::is_whitespace)
                    .unwrap_or((cell, ""));
                form.set(Column::FamilyName, family);
                form.set(Column::MiddleName, middle);
            }
            // A PIN starts with at most two zeros, so one that lost them is longer than a CMND.
            Target::PinOrCmnd(_) if values::compact(cell).len() <= 9 && !cell.contains('+') => {
                form.set(column.offset(1), cell);
            }
            Target::PinOrCmnd(_) => form.set(column, cell),
            Target::BirthDateOf(_) | Target::MarkOf(_)
                if is_placeholder(Column::BirthDate, cell) => {}
            Target::BirthDateOf(_) | Target::MarkOf(_) if !form.get(Column::Sex).is_empty() => {
                return Err(reasons::BOTH_SEXES);
            }
            Target::BirthDateOf(sex) => {
                form.set(Column::BirthDate, cell);
                form.set(Column::Sex, sex);
            }
            Target::MarkOf(sex) if MARKS.contains(&cell.trim()) => form.set(Column::Sex, sex),
            Target::MarkOf(_) => return Err(reasons::SEX_MARK),
            Target::Address(_) | Target::Hamlet | Target::Remark => {}
            Target::NameEnd | Target::Ignored | Target::Unnamed => {}
        }
        Ok(())
    }

    /// Resolves a ditto mark. What identifies a person is never repeated.
    fn repeat(&mut self, target: Target, column: Column) -> Result<(), FaultReason> {
        let is_own = [
            Column::FormNumber,
            Column::Pin,
            Column::Cmnd,
            Column::FamilyName,
            Column::GivenName,
            Column::BirthDate,
        ]
        .contains(&column);
        let above = self
            .above
            .filter(|_| !is_own && !matches!(target, Target::MarkOf(_)))
            .ok_or(DITTO_REFUSED)?;
        let is_empty = target.columns().iter().all(|it| above.get(*it).is_empty());
        // Below the head's own row, the head is filled in from that row.
        if is_empty && !column.name().starts_with("head_") {
            return Err(DITTO_REFUSED);
        }
        self.tally.count(reasons::COUNT_DITTO);
        target
            .columns()
            .iter()
            .for_each(|it| self.form.set(*it, above.get(*it)));
        Ok(())
    }
}
