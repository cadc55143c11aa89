//! `banyan stay list`: the guests that hosts have reported in a unit.

use banyan_reports::host_text;
use banyan_wire::json::residence::ShortStay;
use banyan_wire::json::{AsOf, Person, date};
use banyan_wire::v1;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use super::guests;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::Faults;
use crate::shell::output::{bare_table, put, text_of};
use crate::shell::read::ReadHere;
use crate::shell::session::{Session, Usual};
use crate::shell::{as_of, moment};
use crate::units::names::Named;

#[derive(Debug, Args)]
pub(crate) struct List {
    /// Province, district or ward: 2, 3 or 5 digits
    #[arg(long, value_name = "CODE")]
    unit: String,
    /// List the stays that include this day: yyyy-mm-dd [default: today]
    #[arg(long, value_name = "DATE")]
    from: Option<String>,
    /// With --from, also those that include a later day up to this one
    #[arg(long, value_name = "DATE", requires = "from")]
    until: Option<String>,
    /// Stays scanned per page; all pages are shown
    #[arg(long, value_name = "COUNT", default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=1000))]
    page_size: u32,
    #[command(flatten)]
    read: ReadHere,
}

/// One line for each page, all at one log position.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Page {
    persons: Vec<Person>,
    /// One for each of `persons`.
    short_stays: Vec<ShortStay>,
    /// The stays of guests who have only a passport.
    visitors: Vec<ShortStay>,
    more: bool,
    as_of: Option<AsOf>,
}

/// The number of a stay, and its cells.
type Row = (u64, Vec<String>);

impl List {
    fn request(self) -> Result<v1::ScanPersonsRequest, Failure> {
        let mut faults = Faults::default();
        let from = self.from.as_deref();
        let from = from.map_or_else(moment::today, |day| faults.date("--from", day));
        let until = self.until.as_deref();
        let until = until.map_or(from, |day| faults.date("--until", day));
        faults.check()?;
        Ok(v1::ScanPersonsRequest {
            unit: self.unit,
            only: "short_stays".to_owned(),
            stays_from: from,
            stays_until: until,
            page_size: self.page_size,
            consistency: Some(self.read.freshness.consistency(false)?),
            purpose: self.read.purpose,
            ..Default::default()
        })
    }

    pub(super) async fn run(self, global: &Global) -> Result<Exit, Failure> {
        let request = self.request()?;
        let session = Session::open(global, Usual::Nobody)?;
        let mut scan = session
            .client
            .scan_persons(session.node.as_deref(), request);
        let output = global.output();
        let (mut rows, mut as_of) = (Vec::new(), None);
        while let Some(page) = scan.next().await? {
            let page = page.answer;
            if output.json {
                output.json_line(&Page {
                    persons: page.persons.iter().map(Person::of).collect(),
                    short_stays: page.short_stays.iter().map(ShortStay::of).collect(),
                    visitors: page.visitors.iter().map(ShortStay::of).collect(),
                    more: !page.cursor.is_empty(),
                    as_of: page.as_of.as_ref().map(AsOf::of),
                });
            } else {
                rows.extend(rows_of(&session, &page).await);
            }
            as_of = page.as_of;
        }
        if !output.json {
            let count = rows.len();
            if count > 0 {
                put(&table(rows));
            }
            let told = as_of::sentence(as_of.as_ref());
            put(&format!("\n{count} stays. {told}"));
        }
        Ok(Exit::Done)
    }
}

async fn rows_of(session: &Session, page: &v1::ScanPersonsResponse) -> Vec<Row> {
    let persons = page.persons.iter().map(guests::of_record);
    let mut stays = Vec::from_iter(persons.zip(&page.short_stays));
    for stay in &page.visitors {
        let guest = stay.passport.as_ref().map(guests::of_passport);
        stays.push((guest.unwrap_or_default(), stay));
    }
    let places = Vec::from_iter(
        stays
            .iter()
            .filter_map(|(_, stay)| Some((stay.place.clone()?, stay.from))),
    );
    let units = Named::of_many(session, places).await;
    Vec::from_iter(stays.into_iter().map(|(guest, stay)| {
        let address = stay.place.as_ref().map(|place| units.describe(place));
        let mut cells = Vec::from(guest);
        cells.extend([
            stay.stay.to_string(),
            address.unwrap_or_default(),
            host_text(stay.host.as_ref()),
            stay.from.as_ref().map(date).unwrap_or_default(),
            stay.until.as_ref().map(date).unwrap_or_default(),
            if stay.late { "late" } else { "on time" }.to_owned(),
        ]);
        (stay.stay, cells)
    }))
}

/// Sorts by the number of the stay, which keeps the guests of a notice together.
fn table(mut rows: Vec<Row>) -> String {
    rows.sort_by_key(|(stay, _)| *stay);
    let mut header = Vec::from(guests::HEADINGS);
    header.extend(["stay", "address", "host", "from", "until", "reported"]);
    let mut table = bare_table();
    table.set_header(header);
    for (_, cells) in rows {
        table.add_row(cells);
    }
    text_of(&table)
}
