//! A list of residents, grouped by household.

use std::collections::HashMap;
use std::io;

use banyan_wire::v1;

use super::row::Row;
use super::sheet::Sheet;
use super::unit_names::UnitNames;
use crate::{Households, Target};

/// Residents are sorted in batches of this size. A scan already keeps a ward together, so a batch
/// ends between two wards, unless it has grown to twice the size.
const BATCH_ROWS: usize = 50_000;

/// A row, and what orders it.
struct Resident {
    ward: String,
    /// The household number on the person's form.
    number: String,
    /// The registry's id of the household, or 0.
    household: u64,
    relation: v1::Relation,
    born: Option<(u32, u32, u32)>,
    cells: Vec<String>,
}

pub(crate) struct List<W: Target> {
    pub(crate) units: UnitNames,
    sheet: Sheet<W>,
    header: Vec<String>,
    batch: Vec<Resident>,
}

impl<W: Target> List<W> {
    pub(crate) fn new(sheet: impl FnOnce(&[String]) -> io::Result<Sheet<W>>) -> io::Result<Self> {
        let units = UnitNames::default();
        let header = Row::of(&v1::PersonVersion::default(), Default::default(), &units).header;
        Ok(Self {
            units,
            sheet: sheet(&header)?,
            header,
            batch: Vec::new(),
        })
    }

    pub(crate) fn add(
        &mut self,
        person: &v1::PersonVersion,
        data: &v1::PersonData,
    ) -> io::Result<()> {
        let stated = data.household.clone().unwrap_or_default();
        let resident = Resident {
            ward: data
                .permanent_residence
                .as_ref()
                .map(|it| it.ward.clone())
                .unwrap_or_default(),
            relation: stated.relation(),
            number: stated.number.clone(),
            household: Households::id_of(person),
            born: data
                .birth_date
                .map(|date| (date.year, date.month, date.day)),
            cells: Row::of(person, stated, &self.units).cells,
        };
        let continues = self
            .batch
            .last()
            .is_some_and(|last| last.ward == resident.ward);
        if self.batch.len() >= BATCH_ROWS * if continues { 2 } else { 1 } {
            self.flush()?;
        }
        self.batch.push(resident);
        Ok(())
    }

    pub(crate) fn finish(mut self) -> io::Result<W> {
        self.flush()?;
        self.sheet.finish()
    }

    /// Gives all members of a household one number.
    fn complete(&mut self) {
        let numbered = self.batch.iter().filter(|it| !it.number.is_empty());
        let numbers: HashMap<_, _> = numbered
            .map(|it| (it.household, it.number.clone()))
            .collect();
        for resident in self.batch.iter_mut().filter(|it| it.household != 0) {
            let id = resident.household;
            resident.number = numbers
                .get(&id)
                .cloned()
                .unwrap_or_else(|| format!("#{id}"));
            // A missing person may have no relation, and a number without one cannot be imported.
            if resident.relation != v1::Relation::Unspecified
                && let Some(at) = self.header.iter().position(|it| it == "household_number")
            {
                resident.cells[at].clone_from(&resident.number);
            }
        }
    }

    /// Shorter numbers come first, so that 9 precedes 10. Then head, spouse and the others by age.
    fn flush(&mut self) -> io::Result<()> {
        self.complete();
        self.batch.sort_by_cached_key(|it| {
            let rank = (
                it.relation != v1::Relation::Head,
                it.relation != v1::Relation::Spouse,
            );
            (
                it.ward.clone(),
                it.number.len(),
                it.number.clone(),
                it.household,
                rank,
                it.born,
            )
        });
        self.batch
            .drain(..)
            .try_for_each(|it| self.sheet.add(&it.cells))
    }
}
