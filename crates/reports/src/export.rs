//! Writes the pages of a scan as a resident list or as QCVN 109 XML.

use std::io;

use banyan_wire::v1;

use crate::list::List;
use crate::unit_names::UnitNames;
use crate::xml::Xml;
use crate::{Households, Sheet, Source, Target, Wording};

/// A file format.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    Xml,
    Csv,
    Xlsx,
}

/// An export in progress. Pass each page to [`Self::learn`] and then to [`Self::add`].
pub struct Export<W: Target> {
    format: Format,
    /// It is a table of temporary residents.
    has_stays: bool,
    output: Output<W>,
    households: Households,
    units: UnitNames,
    /// Persons written.
    pub exported: u64,
    /// Persons that the format cannot hold.
    pub omitted: u64,
}

enum Output<W: Target> {
    Xml(Xml<W>),
    List(List<W>),
}

impl<W: Target> Export<W> {
    /// Starts a file for the pages of this scan. XML has only one wording.
    pub fn new(
        format: Format,
        wording: Wording,
        scan: &v1::ScanPersonsRequest,
        file: W,
    ) -> io::Result<Self> {
        let has_stays = scan.only == "temporary" && format != Format::Xml;
        let sheet = match format {
            Format::Xlsx => Sheet::<W>::xlsx,
            Format::Csv | Format::Xml => Sheet::<W>::csv,
        };
        let output = if format == Format::Xml {
            Output::Xml(Xml::new(file)?)
        } else {
            Output::List(List::new(wording, has_stays, |header| sheet(file, header))?)
        };
        Ok(Self {
            format,
            has_stays,
            output,
            households: Households::default(),
            units: UnitNames::default(),
            exported: 0,
            omitted: 0,
        })
    }

    /// Reads the unit names and households that the rows of a page need.
    pub async fn learn<S: Source>(
        &mut self,
        source: &S,
        page: &v1::ScanPersonsResponse,
        scan: &v1::ScanPersonsRequest,
    ) -> Result<(), S::Error> {
        if self.format != Format::Xml {
            self.units.learn_page(source, page).await?;
        }
        let has_households = !matches!(&self.output, Output::List(list) if list.is_register);
        for person in &page.persons {
            if has_households && can_hold(self.format, person) {
                self.households.learn(source, person, scan).await?;
            }
        }
        Ok(())
    }

    /// Writes the persons of a page.
    pub fn add(&mut self, page: &v1::ScanPersonsResponse) -> io::Result<()> {
        let unknown = v1::Stay::default();
        for (at, person) in page.persons.iter().enumerate() {
            // A host ward lists its stays even when it may not read the rest of their records.
            let is_held = self.has_stays || can_hold(self.format, person);
            if !is_held || person.data.is_none() {
                self.omitted += 1;
                continue;
            }
            let household = self.households.of(person);
            let (stay, units) = (page.stays.get(at).unwrap_or(&unknown), &self.units);
            match &mut self.output {
                Output::Xml(xml) => {
                    let data = v1::PersonData {
                        household,
                        ..person.shown_data().unwrap_or_default()
                    };
                    xml.add(person, &data)?;
                }
                Output::List(list) => {
                    let stay = self.has_stays.then_some(stay);
                    list.add(person, household.unwrap_or_default(), stay, units)?;
                }
            }
            self.exported += 1;
        }
        Ok(())
    }

    /// Completes the file. `time_ms` is the time of the scanned state.
    pub fn finish(self, time_ms: i64) -> io::Result<W> {
        match self.output {
            Output::Xml(xml) => xml.finish(self.exported, time_ms),
            Output::List(list) => list.finish(),
        }
    }
}

/// No format can mark a record as closed or incomplete, and XML cannot mark a missing person.
fn can_hold(format: Format, person: &v1::PersonVersion) -> bool {
    let is_merged = person
        .links
        .iter()
        .any(|it| it.tie() == v1::Tie::KeptRecord && it.ended.is_none());
    let is_resident = match person.life_status() {
        v1::LifeStatus::Alive => true,
        v1::LifeStatus::Missing => format != Format::Xml,
        _ => false,
    };
    is_resident && person.withheld.is_empty() && !is_merged
}
