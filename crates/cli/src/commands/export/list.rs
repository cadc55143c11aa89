//! A list of residents, grouped by household.

use std::io;

use banyan_wire::v1;
use tempfile::NamedTempFile;

use super::row::Row;
use super::sheet::Sheet;
use super::unit_names::UnitNames;

/// Residents are sorted in batches of this size. A scan already keeps a household together, so a
/// batch ends between two households, unless it has grown to twice the size.
const BATCH_ROWS: usize = 50_000;

/// Orders households by ward and number, with shorter numbers first so that 9 precedes 10.
type Household = (String, usize, String);
/// Orders the members of a household: the head, the spouse, then the others by age.
type Member = (u8, Option<(u32, u32, u32)>);

pub(super) struct List {
    pub(super) units: UnitNames,
    sheet: Sheet,
    batch: Vec<(Household, Member, Vec<String>)>,
}

impl List {
    pub(super) fn new(sheet: impl FnOnce(&[String]) -> io::Result<Sheet>) -> io::Result<Self> {
        let units = UnitNames::default();
        let sheet = sheet(&Row::of(&v1::PersonVersion::default(), &units).header)?;
        Ok(Self {
            units,
            sheet,
            batch: Vec::new(),
        })
    }

    pub(super) fn add(
        &mut self,
        person: &v1::PersonVersion,
        data: &v1::PersonData,
    ) -> io::Result<()> {
        let ward = data
            .permanent_residence
            .as_ref()
            .map_or("", |home| &home.ward);
        let number = data.household.as_ref().map_or("", |it| &it.number);
        let household = (ward.to_owned(), number.len(), number.to_owned());
        let continues = self.batch.last().is_some_and(|last| last.0 == household);
        if self.batch.len() >= BATCH_ROWS * if continues { 2 } else { 1 } {
            self.flush()?;
        }
        let rank = match data.household.as_ref().map(v1::Household::relation) {
            Some(v1::Relation::Head) => 0,
            Some(v1::Relation::Spouse) => 1,
            _ => 2,
        };
        let born = data
            .birth_date
            .map(|date| (date.year, date.month, date.day));
        let cells = Row::of(person, &self.units).cells;
        self.batch.push((household, (rank, born), cells));
        Ok(())
    }

    pub(super) fn finish(mut self) -> io::Result<NamedTempFile> {
        self.flush()?;
        self.sheet.finish()
    }

    fn flush(&mut self) -> io::Result<()> {
        self.batch.sort_unstable();
        self.batch
            .drain(..)
            .try_for_each(|(.., cells)| self.sheet.add(&cells))
    }
}
