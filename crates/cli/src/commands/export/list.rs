//! A list of residents, grouped by household.

use std::collections::HashMap;
use std::io;

use banyan_wire::v1;
use tempfile::NamedTempFile;

use super::row::{self, Row};
use super::sheet::Sheet;
use super::unit_names::UnitNames;
use crate::failure::Failure;
use crate::session::Session;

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
    pin: String,
    cells: Vec<String>,
}

pub(super) struct List {
    pub(super) units: UnitNames,
    sheet: Sheet,
    header: Vec<String>,
    batch: Vec<Resident>,
    /// The households with a member whom an office has registered. Records do not describe them.
    registered: HashMap<u64, Vec<v1::HouseholdMember>>,
}

fn household_of(person: &v1::PersonVersion) -> u64 {
    person.residence.as_ref().map_or(0, |it| it.household_id)
}

impl List {
    pub(super) fn new(sheet: impl FnOnce(&[String]) -> io::Result<Sheet>) -> io::Result<Self> {
        let units = UnitNames::default();
        let header = Row::of(&v1::PersonVersion::default(), &units).header;
        Ok(Self {
            units,
            sheet: sheet(&header)?,
            header,
            batch: Vec::new(),
            registered: HashMap::new(),
        })
    }

    /// Reads the household of a person whom an office has registered, unless it is known.
    pub(super) async fn learn(
        &mut self,
        session: &Session,
        person: &v1::PersonVersion,
        scan: &v1::ScanPersonsRequest,
    ) -> Result<(), Failure> {
        let id = household_of(person);
        if id != 0
            && person.data.iter().all(|it| it.household.is_none())
            && !self.registered.contains_key(&id)
        {
            let request = v1::GetResidenceRequest {
                pin: person.pin.clone(),
                consistency: scan.consistency.clone(),
                purpose: scan.purpose.clone(),
                ..Default::default()
            };
            let read = session
                .client
                .residence(session.node.as_deref(), request)
                .await?;
            let household = read.answer.residence.and_then(|it| it.household);
            self.registered
                .extend(household.map(|it| (it.household_id, it.members)));
        }
        Ok(())
    }

    pub(super) fn add(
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
            number: stated.number,
            household: household_of(person),
            born: data
                .birth_date
                .map(|date| (date.year, date.month, date.day)),
            pin: person.pin.clone(),
            cells: Row::of(person, &self.units).cells,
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

    pub(super) fn finish(mut self) -> io::Result<NamedTempFile> {
        self.flush()?;
        self.sheet.finish()
    }

    /// Gives all members of a household one number, and the relations that an office registered.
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
            let mut cells = vec![("household_number", resident.number.clone())];
            let members = self.registered.get(&id).map_or(&[][..], Vec::as_slice);
            if let Some(member) = members
                .iter()
                .find(|it| !it.pin.is_empty() && it.pin == resident.pin)
            {
                resident.relation = member.relation();
                cells.extend(row::membership(member, members));
            }
            for (column, value) in cells {
                if let Some(at) = self.header.iter().position(|it| it == column) {
                    resident.cells[at] = value;
                }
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
