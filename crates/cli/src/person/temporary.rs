//! The register of temporary residents: the flags that choose it, and its table.

use banyan_wire::json::{date, full_name};
use banyan_wire::v1;
use clap::Args;

use super::record::called;
use crate::shell::failure::Failure;
use crate::shell::input::Faults;
use crate::shell::output::{table, text_of};
use crate::shell::session::Session;
use crate::units::names::Named;

/// For a command that has a `--temporary` flag.
#[derive(Debug, Args)]
pub(crate) struct WhichStays {
    /// With --temporary, the day of the register (default: today)
    #[arg(long, value_name = "DAY", requires = "temporary")]
    on: Option<String>,
    /// With --temporary, only stays that are over within 30 days unless renewed
    #[arg(long, requires = "temporary", conflicts_with_all = ["lapsed", "coming"])]
    ending: bool,
    /// With --temporary, stays that ran out and were neither renewed, replaced nor ended
    #[arg(long, requires = "temporary", conflicts_with = "coming")]
    lapsed: bool,
    /// With --temporary, stays that have not begun
    #[arg(long, requires = "temporary")]
    coming: bool,
}

impl WhichStays {
    /// A request with only the day and the filter set.
    pub(crate) fn request(&self) -> Result<v1::ScanPersonsRequest, Failure> {
        let mut faults = Faults::default();
        let stays_on = self.on.as_deref().and_then(|it| faults.date("--on", it));
        faults.check()?;
        let filter = if self.ending {
            v1::StayFilter::Ending
        } else if self.lapsed {
            v1::StayFilter::Lapsed
        } else if self.coming {
            v1::StayFilter::Coming
        } else {
            v1::StayFilter::Unspecified
        };
        Ok(v1::ScanPersonsRequest {
            stays_on,
            stays: filter.into(),
            ..Default::default()
        })
    }
}

/// A page of the register, with the persons of one address together.
pub(super) async fn list(session: &Session, page: &v1::ScanPersonsResponse) -> String {
    let stays = page.stays.iter();
    let places = stays.filter_map(|it| Some((it.place.clone()?, it.since)));
    let units = Named::of_many(session, places.collect()).await;
    let mut rows = Vec::from_iter(page.persons.iter().zip(&page.stays).map(|(person, stay)| {
        let place = stay.place.as_ref().map(|it| units.describe(it));
        (place.unwrap_or_default(), person, stay)
    }));
    rows.sort_by(|one, other| one.0.cmp(&other.0));
    let mut table = table(["number (PIN)", "name", "address", "from", "until", "host"]);
    for (address, person, stay) in rows {
        let name = person.data.as_ref().and_then(|it| it.name.as_ref());
        let host = stay.host.as_ref().map(|it| it.name.clone());
        table.add_row([
            called(person),
            name.map(full_name).unwrap_or_default(),
            address,
            stay.since.as_ref().map(date).unwrap_or_default(),
            stay.until.as_ref().map(date).unwrap_or_default(),
            host.unwrap_or_default(),
        ]);
    }
    text_of(&table)
}
