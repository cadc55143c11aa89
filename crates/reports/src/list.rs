//! A list of residents or temporary residents, grouped by household.

use std::io;

use banyan_wire::v1;

use crate::order::{Batch, Seat};
use crate::row::Row;
use crate::unit_names::UnitNames;
use crate::{STAY_COLUMNS, Sheet, Target, Wording, stay_cells};

pub(crate) struct List<W: Target> {
    sheet: Sheet<W>,
    wording: Wording,
    /// The position of the household number in a row.
    number_column: Option<usize>,
    /// It has only the columns of the console's list of temporary residents.
    pub(crate) is_register: bool,
    batch: Batch,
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
        let is_register = has_stays && wording == Wording::Vietnamese;
        let (header, number_column) = if is_register {
            let header = STAY_COLUMNS.map(|(_, heading)| heading.to_owned());
            (Vec::from(header), None)
        } else {
            let header = keys.iter().map(|key| wording.heading(key).to_owned());
            (
                Vec::from_iter(header),
                keys.iter().position(|it| it == "household_number"),
            )
        };
        Ok(Self {
            sheet: sheet(&header)?,
            wording,
            number_column,
            is_register,
            batch: Batch::default(),
        })
    }

    pub(crate) fn add(
        &mut self,
        person: &v1::PersonVersion,
        household: v1::Household,
        stay: Option<&v1::Stay>,
        units: &UnitNames,
    ) -> io::Result<()> {
        let seat = Seat::of(person, &household, stay, units);
        let cells = match stay.filter(|_| self.is_register) {
            Some(stay) => stay_cells(person, stay, units, self.wording),
            None => Row::of(person, household, stay, units, self.wording).cells,
        };
        let complete = self.batch.push(seat, cells);
        self.write(complete)
    }

    pub(crate) fn finish(mut self) -> io::Result<W> {
        let rest = self.batch.take();
        self.write(rest)?;
        self.sheet.finish()
    }

    /// Writes sorted rows, with one number for all members of a household.
    fn write(&mut self, rows: Vec<(Seat, Vec<String>)>) -> io::Result<()> {
        for (seat, mut cells) in rows {
            // A missing person may have no relation, and a number without one cannot be imported.
            if seat.household != 0
                && seat.relation != v1::Relation::Unspecified
                && let Some(at) = self.number_column
            {
                cells[at] = seat.household_label();
            }
            self.sheet.add(&cells)?;
        }
        Ok(())
    }
}
