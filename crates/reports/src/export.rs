//! Writes the pages of a scan as a resident list or as QCVN 109 XML.

use std::io;

use banyan_wire::v1;

use crate::list::List;
use crate::xml::Xml;
use crate::{Households, Sheet, Source, Target};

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
    output: Output<W>,
    households: Households,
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
    /// Starts a file.
    pub fn new(format: Format, file: W) -> io::Result<Self> {
        let output = match format {
            Format::Xml => Output::Xml(Xml::new(file)?),
            Format::Csv => Output::List(List::new(|header| Sheet::csv(file, header))?),
            Format::Xlsx => Output::List(List::new(|header| Sheet::xlsx(file, header))?),
        };
        Ok(Self {
            format,
            output,
            households: Households::default(),
            exported: 0,
            omitted: 0,
        })
    }

    /// Reads the unit names and households that these persons' rows need.
    pub async fn learn<S: Source>(
        &mut self,
        source: &S,
        persons: &[v1::PersonVersion],
        scan: &v1::ScanPersonsRequest,
    ) -> Result<(), S::Error> {
        if let Output::List(list) = &mut self.output {
            list.units.learn(source, persons).await?;
        }
        for person in persons {
            if can_hold(self.format, person) {
                self.households.learn(source, person, scan).await?;
            }
        }
        Ok(())
    }

    /// Writes persons.
    pub fn add(&mut self, persons: &[v1::PersonVersion]) -> io::Result<()> {
        for person in persons {
            let Some(data) = person
                .data
                .as_ref()
                .filter(|_| can_hold(self.format, person))
            else {
                self.omitted += 1;
                continue;
            };
            let data = &v1::PersonData {
                household: self.households.of(person),
                ..data.clone()
            };
            match &mut self.output {
                Output::Xml(xml) => xml.add(person, data)?,
                Output::List(list) => list.add(person, data)?,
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
