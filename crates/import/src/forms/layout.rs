//! Fills a form from the cells of a row.

use std::borrow::Cow;
use std::io::BufRead;

use super::names::{REFUSAL, Target};
use super::placeholder::{DITTO_REFUSED, is_ditto, is_placeholder, may_be_mark, tells_of_death};
use super::tally::Tally;
use super::{Column, Form, FormFault, OpenError, Settings, header, repair};
use crate::reasons;
use crate::table::{Options, Table};
use crate::values::{self, Font};

/// What each column of a table means.
pub(super) struct Layout {
    /// The names in the header, and then the columns that are only supplied.
    pub(super) names: Vec<String>,
    pub(super) targets: Vec<Target>,
    supplied: Vec<(usize, String)>,
    pub(super) font: Option<Font>,
    /// Whether text in a legacy font is refused. Naming any encoding turns this off.
    detects_font: bool,
    /// The table holds refused rows, which have lost their neighbours.
    pub(super) is_corrections: bool,
    /// A column such as "Ngày chết" has only deaths, whereas `death_date` also has disappearances.
    dates_deaths: bool,
    pub(super) lacks_nationality: bool,
    pub(super) takes_province_from_pin: bool,
}

/// A form in the making.
struct Filling<'a> {
    form: Form,
    faults: Vec<FormFault>,
    /// The previous row, for ditto marks.
    above: Option<&'a Form>,
    tally: &'a mut Tally,
}

impl Layout {
    pub(super) fn new(
        mut names: Vec<String>,
        options: &Options,
        settings: &Settings,
    ) -> Result<Self, OpenError> {
        let (targets, positions) = header::targets_of(&mut names, settings)?;
        let has = |column| targets.iter().any(|it| it.columns().contains(&column));
        let values = settings.supplied.iter().map(|it| it.value.clone());
        Ok(Self {
            supplied: positions.into_iter().zip(values).collect(),
            font: options.encoding.as_deref().and_then(Font::of_label),
            detects_font: options.encoding.is_none(),
            is_corrections: names.iter().any(|name| REFUSAL.contains(&name.as_str())),
            dates_deaths: !has(Column::DeathKind)
                && !names.iter().any(|name| name == Column::DeathDate.name()),
            lacks_nationality: !has(Column::Nationalities),
            takes_province_from_pin: !has(Column::BirthRegistrationProvince),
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
        let mut columns = self
            .supplied
            .iter()
            .filter_map(|(at, _)| self.targets[*at].column());
        columns.any(|it| it.name().starts_with("permanent_"))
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

    /// The cells of the record as they are displayed, with the supplied values.
    pub(super) fn cells<'a, R: BufRead>(
        &self,
        table: &'a Table<R>,
    ) -> Result<Vec<Cow<'a, str>>, String> {
        let displayed = |(index, stored): (usize, &'a str)| {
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
            if cells[*index].trim().is_empty() {
                let sheet = table.sheet.as_ref().map_or("", |it| &it.name);
                cells[*index] = value
                    .replace("{line}", &table.line().to_string())
                    .replace("{sheet}", sheet)
                    .into();
            }
        }
        Ok(cells)
    }

    /// Reads a row of a canonical text file, and says whether it may have placeholders.
    pub(super) fn plain_form<R: BufRead>(&self, table: &Table<R>) -> Result<(Form, bool), String> {
        let (mut form, mut has_marks) = (Form::new(), false);
        for (index, cell) in table.cells()?.enumerate() {
            if !cell.is_empty()
                && let Target::Column(column) = self.targets[index]
            {
                has_marks |= may_be_mark(cell);
                form.set(column, cell);
            }
        }
        Ok((form, has_marks))
    }

    /// Reads a row of any table. The form holds the cells that have no fault.
    pub(super) fn form<R: BufRead>(
        &self,
        table: &Table<R>,
        above: Option<&Form>,
        tally: &mut Tally,
    ) -> Result<(Form, Vec<FormFault>), String> {
        let mut cells = self.cells(table)?;
        let mut filling = Filling {
            form: Form::new(),
            faults: Vec::new(),
            above,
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
        // An address is split last, because that needs the form's date.
        let mut order: Vec<usize> = (0..cells.len())
            .filter(|it| !cells[*it].is_empty())
            .collect();
        order.sort_by_key(|it| matches!(self.targets[*it], Target::Address(_)));
        for index in order {
            let (target, cell) = (self.targets[index], &*cells[index]);
            if let Some(column) = target.column() {
                let checked = table.check_cell(cell, column.takes_date());
                if let Err(cause) = checked.and_then(|()| filling.fill(target, column, cell)) {
                    filling.faults.push(FormFault::of(column, cause));
                }
            } else if target == Target::Unnamed && !cell.trim().is_empty() {
                filling.faults.push(self.unnamed(index));
            }
        }
        let lacks = |column| {
            let text = filling.form.get(column);
            text.trim().is_empty() || is_placeholder(column, text)
        };
        let is_death = |at: &usize| {
            self.targets[*at] == Target::Ignored
                && !REFUSAL.contains(&self.names[*at].as_str())
                && tells_of_death(&cells[*at])
        };
        if lacks(Column::DeathDate)
            && let Some(index) = (0..cells.len()).find(is_death)
        {
            filling.faults.push(FormFault::of_row(reasons::fill(
                reasons::DEATH_REMARK,
                &[&(index + 1)],
            )));
        }
        Ok((filling.form, filling.faults))
    }

    fn unnamed(&self, index: usize) -> FormFault {
        let position = index + 1;
        FormFault::of_row(match self.targets[..index].last() {
            Some(Target::FullName(_)) => {
                reasons::fill(reasons::UNNAMED_AFTER_NAME, &[&position, &position])
            }
            _ => reasons::fill(reasons::UNNAMED, &[&position, &position]),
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
                Err(cause) => filling.faults.push(FormFault::of(column, cause)),
            }
        }
    }

    /// Fills the columns that the table lacks.
    pub(super) fn add_defaults(&self, form: &mut Form) {
        if self.dates_deaths && !form.get(Column::DeathDate).trim().is_empty() {
            form.set(Column::DeathKind, "deceased");
        }
        if self.lacks_nationality {
            form.set(Column::Nationalities, "VN");
        }
        if self.takes_province_from_pin
            && let Ok(pin) = banyan_domain::Pin::parse(&values::compact(form.get(Column::Pin)))
            && let Some(province) = pin.bucket().province()
        {
            form.set(Column::BirthRegistrationProvince, province.as_str());
        }
    }
}

impl Filling<'_> {
    fn fill(&mut self, target: Target, column: Column, cell: &str) -> Result<(), &'static str> {
        if is_ditto(cell) {
            return self.repeat(target, column);
        }
        let form = &mut self.form;
        match target {
            Target::Column(_) => form.set(column, cell),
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
            Target::Address(_) if is_placeholder(column, cell) => form.set(column.offset(3), cell),
            Target::Address(_) => match values::split_address(cell, repair::lookup(form, column)) {
                Some(parts) => {
                    if !parts[4].is_empty() {
                        self.tally.count(reasons::COUNT_ABROAD);
                    } else if parts[2].is_empty() && !parts[3].is_empty() {
                        self.tally.count(reasons::COUNT_NO_WARD);
                    }
                    (0..)
                        .zip(parts)
                        .for_each(|(part, text)| form.set(column.offset(part), text));
                }
                None => {
                    self.tally.count(reasons::COUNT_NO_PROVINCE);
                    form.set(column.offset(3), cell);
                }
            },
            Target::BirthDateOf(_) | Target::MarkOf(_)
                if is_placeholder(Column::BirthDate, cell) => {}
            Target::BirthDateOf(_) | Target::MarkOf(_) if !form.get(Column::Sex).is_empty() => {
                return Err(reasons::BOTH_SEXES);
            }
            Target::BirthDateOf(sex) => {
                form.set(Column::BirthDate, cell);
                form.set(Column::Sex, sex);
            }
            Target::MarkOf(sex) if ["x", "X", "1", "v", "✓", "×"].contains(&cell.trim()) => {
                form.set(Column::Sex, sex)
            }
            Target::MarkOf(_) => return Err(reasons::SEX_MARK),
            Target::NameEnd | Target::Ignored | Target::Unnamed => {}
        }
        Ok(())
    }

    /// Resolves a ditto mark. What identifies a person is never repeated.
    fn repeat(&mut self, target: Target, column: Column) -> Result<(), &'static str> {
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
