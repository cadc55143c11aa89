//! A list of residents, grouped by household.

use std::io;

use banyan_wire::v1;

use crate::order::{Seat, sort_by_household};
use crate::row::Row;
use crate::unit_names::UnitNames;
use crate::{Sheet, Target, Wording};

/// Residents are sorted in batches of this size. A scan already keeps a ward together, so a batch
/// ends between two wards, unless it has grown to twice the size.
const BATCH_ROWS: usize = 50_000;

pub(crate) struct List<W: Target> {
    sheet: Sheet<W>,
    wording: Wording,
    /// The position of the household number in a row.
    number_column: Option<usize>,
    batch: Vec<(Seat, Vec<String>)>,
}

impl<W: Target> List<W> {
    /// With `has_stays`, each row must be given a stay.
    pub(crate) fn new(
        wording: Wording,
        has_stays: bool,
        sheet: impl FnOnce(&[String]) -> io::Result<Sheet<W>>,
    ) -> io::Result<Self> {
        let Row { keys, .. } = Row::of(
            &v1::PersonVersion::default(),
            v1::Household::default(),
            has_stays.then(v1::Stay::default).as_ref(),
            &UnitNames::default(),
            wording,
        );
        let header = Vec::from_iter(keys.iter().map(|key| wording.heading(key).to_owned()));
        Ok(Self {
            sheet: sheet(&header)?,
            wording,
            number_column: keys.iter().position(|it| it == "household_number"),
            batch: Vec::new(),
        })
    }

    pub(crate) fn add(
        &mut self,
        person: &v1::PersonVersion,
        household: v1::Household,
        stay: Option<&v1::Stay>,
        units: &UnitNames,
    ) -> io::Result<()> {
        let seat = Seat::of(person, &household);
        let continues = self.batch.last().is_some_and(|(last, _)| {
            last.ward == seat.ward || last.household != 0 && last.household == seat.household
        });
        if self.batch.len() >= BATCH_ROWS * if continues { 2 } else { 1 } {
            self.flush()?;
        }
        let row = Row::of(person, household, stay, units, self.wording);
        self.batch.push((seat, row.cells));
        Ok(())
    }

    pub(crate) fn finish(mut self) -> io::Result<W> {
        self.flush()?;
        self.sheet.finish()
    }

    /// Writes the batch, with one number for all members of a household.
    fn flush(&mut self) -> io::Result<()> {
        sort_by_household(&mut self.batch);
        for (seat, mut cells) in self.batch.drain(..) {
            // A missing person may have no relation, and a number without one cannot be imported.
            if seat.household != 0
                && seat.relation != v1::Relation::Unspecified
                && let Some(at) = self.number_column
            {
                cells[at] = if seat.number.is_empty() {
                    format!("#{}", seat.household)
                } else {
                    seat.number
                };
            }
            self.sheet.add(&cells)?;
        }
        Ok(())
    }
}
