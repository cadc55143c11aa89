//! A unit's residents or temporary residents as one table, in the order of the exports.

use banyan_reports::{
    Batch, Households, STAY_COLUMNS, Seat, StayColumn, UnitNames, Wording, stay_cells,
};
use banyan_wire::v1;

use super::record;
use crate::shell::failure::Failure;
use crate::shell::output::{bare_table, put, text_of};
use crate::shell::session::Session;

pub(super) struct Listing {
    scan: v1::ScanPersonsRequest,
    is_temporary: bool,
    households: Households,
    units: UnitNames,
    batch: Batch,
}

impl Listing {
    /// Returns `None` for a scan of anybody else.
    pub(super) fn of(scan: &v1::ScanPersonsRequest) -> Option<Self> {
        let is_temporary = scan.only == "temporary";
        let is_of_residents = !scan.unit.is_empty() && scan.only.is_empty();
        (is_temporary || is_of_residents).then(|| Self {
            scan: scan.clone(),
            is_temporary,
            households: Households::default(),
            units: UnitNames::default(),
            batch: Batch::default(),
        })
    }

    /// Adds a page, and prints any batch that it completes.
    pub(super) async fn add(
        &mut self,
        session: &Session,
        page: &v1::ScanPersonsResponse,
    ) -> Result<(), Failure> {
        self.units.learn_page(session, page).await?;
        if !self.is_temporary {
            for person in &page.persons {
                self.households.learn(session, person, &self.scan).await?;
            }
        }
        let unknown = v1::Stay::default();
        for (at, person) in page.persons.iter().enumerate() {
            let household = self.households.of(person).unwrap_or_default();
            let stay = page.stays.get(at).unwrap_or(&unknown);
            let stay = self.is_temporary.then_some(stay);
            let seat = Seat::of(person, &household, stay, &self.units);
            let cells = if let Some(stay) = stay {
                stay_cells(person, stay, &self.units, Wording::Keys)
            } else {
                let mut cells = vec![relation(person, &household)];
                cells.extend(record::identity(person));
                cells.push(person.version.to_string());
                cells
            };
            let complete = self.batch.push(seat, cells);
            self.print(complete);
        }
        Ok(())
    }

    /// Prints the remaining rows.
    pub(super) fn finish(mut self) {
        let rest = self.batch.take();
        self.print(rest);
    }

    fn print(&self, rows: Vec<(Seat, Vec<String>)>) {
        if rows.is_empty() {
            return;
        }
        let mut table = bare_table();
        if self.is_temporary {
            table.set_header(STAY_COLUMNS.map(|(column, _)| heading(column)));
        } else {
            table.set_header(
                [
                    &["household", "relation"][..],
                    &record::IDENTITY,
                    &["version"],
                ]
                .concat(),
            );
        }
        for (seat, mut cells) in rows {
            if !self.is_temporary {
                cells.insert(0, seat.household_label());
            }
            table.add_row(cells);
        }
        put(&text_of(&table));
    }
}

/// A member who waits is listed under the form's number, perhaps beside another family that has it.
fn relation(person: &v1::PersonVersion, household: &v1::Household) -> String {
    let relation = record::residence::relation(household.relation(), &household.relation_text);
    if household.head.is_some() && person.residence.is_none() {
        format!("{relation} (waiting)")
    } else {
        relation
    }
}

const fn heading(column: StayColumn) -> &'static str {
    match column {
        StayColumn::Name => "name",
        StayColumn::Pin => "number (PIN)",
        StayColumn::BirthDate => "born",
        StayColumn::Sex => "sex",
        StayColumn::Address => "address",
        StayColumn::From => "from",
        StayColumn::Until => "until",
        StayColumn::Host => "host",
        StayColumn::Home => "permanent residence",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_without_a_household_is_marked() {
        let household = v1::Household {
            relation: v1::Relation::Spouse.into(),
            head: Some(v1::RelatedPerson::default()),
            ..Default::default()
        };
        let mut person = v1::PersonVersion::default();
        assert_eq!(relation(&person, &household), "spouse (waiting)");
        person.residence.get_or_insert_default().household_id = 1;
        assert_eq!(relation(&person, &household), "spouse");
    }
}
