//! `banyan duplicate scan`: reads records through `ScanPersons` and matches them in this process.

use std::ops::RangeInclusive;

use banyan_reports::duplicates::{self, Records, add_page};
use banyan_wire::json::AsOf;
use banyan_wire::v1;
use clap::Args;

use super::results::Results;
use crate::shell::as_of;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::read::ReadHere;
use crate::shell::session::{Session, Usual};

/// The largest page that a node serves.
const PAGE_SIZE: u32 = 1000;

#[derive(Debug, Args)]
pub(crate) struct Scan {
    /// Compare only persons whose PIN has this two-digit province of birth registration
    #[arg(long, value_name = "CODE")]
    province: Option<String>,
    /// Compare only the residents of this province, district or ward
    #[arg(long, value_name = "CODE", conflicts_with = "province")]
    unit: Option<String>,
    /// Compare only persons born in or after this year
    #[arg(long, value_name = "YEAR", value_parser = clap::value_parser!(u32).range(1000..=9999))]
    born_from: Option<u32>,
    /// Compare only persons born in or before this year
    #[arg(long, value_name = "YEAR", value_parser = clap::value_parser!(u32).range(1000..=9999))]
    born_until: Option<u32>,
    /// List pairs with at least this probability, from 0.001 to 0.999
    #[arg(long, value_name = "PROBABILITY", default_value_t = 0.5, value_parser = parse_threshold)]
    threshold: f64,
    /// Also list pairs that an officer has dismissed or parted
    #[arg(long)]
    include_dismissed: bool,
    /// Fail if there are more records to compare; all of them are held in memory
    #[arg(long, value_name = "COUNT", default_value_t = 2_000_000)]
    max_records: u32,
    /// Read at most this many histories to compare former names; each read is logged
    #[arg(long, value_name = "COUNT", default_value_t = 10_000)]
    max_histories: usize,
    #[command(flatten)]
    read: ReadHere,
}

pub(super) async fn run(global: &Global, arguments: &Scan) -> Result<Exit, Failure> {
    if arguments.birth_years().is_empty() {
        return Err(Failure::usage("--born-from is later than --born-until"));
    }
    let request = v1::ScanPersonsRequest {
        province: arguments.province.clone().unwrap_or_default(),
        unit: arguments.unit.clone().unwrap_or_default(),
        page_size: PAGE_SIZE,
        consistency: Some(arguments.read.freshness.consistency(false)?),
        purpose: arguments.read.purpose.clone(),
        ..v1::ScanPersonsRequest::default()
    };
    let history = v1::GetHistoryRequest {
        consistency: request.consistency.clone(),
        purpose: request.purpose.clone(),
        ..v1::GetHistoryRequest::default()
    };
    let session = Session::open(global, Usual::Nobody)?;
    let mut records = Records::default();
    let mut due_as_of = None;
    let is_national = request.province.is_empty() && request.unit.is_empty();
    if is_national {
        // A scan in PIN order omits persons who await a PIN. Read them first, so that one who
        // receives it between the two scans is not missed.
        let due = v1::ScanPersonsRequest {
            due: true,
            ..request.clone()
        };
        due_as_of = arguments
            .load(&session, due, &mut records)
            .await
            .map_err(suggest_unit)?;
    }
    let as_of = arguments
        .load(&session, request.clone(), &mut records)
        .await?;
    if is_national {
        let deceased = v1::ScanPersonsRequest {
            only: "deceased_without_pin".to_owned(),
            ..request
        };
        arguments.load(&session, deceased, &mut records).await?;
    }

    let (threshold, limit) = (arguments.threshold, arguments.max_histories);
    let (found, histories) =
        duplicates::search(&session, &history, &mut records, threshold, limit).await?;
    let mut results = Results::new(&records, &found, arguments.include_dismissed);
    results.histories = histories;
    results.as_of = as_of.as_ref().map(AsOf::of);
    results.due_as_of = due_as_of.as_ref().map(AsOf::of);
    global.output().answer(&results, || {
        format!("{}\n{}", results.text(), as_of::sentence(as_of.as_ref()))
    });
    Ok(if found.skipped.is_empty() {
        Exit::Done
    } else {
        Exit::Partial
    })
}

impl Scan {
    fn birth_years(&self) -> RangeInclusive<u32> {
        self.born_from.unwrap_or(0)..=self.born_until.unwrap_or(u32::MAX)
    }

    /// Adds the persons on all pages of one scan to `records`.
    async fn load(
        &self,
        session: &Session,
        request: v1::ScanPersonsRequest,
        records: &mut Records,
    ) -> Result<Option<v1::AsOf>, Failure> {
        let mut scan = session
            .client
            .scan_persons(session.node.as_deref(), request);
        let mut as_of = None;
        while let Some(page) = scan.next().await? {
            as_of = page.answer.as_of;
            add_page(session, records, &self.birth_years(), &page.answer.persons).await?;
            if records.table().records() > self.max_records {
                let message = format!(
                    "the scan exceeds the maximum of {} records",
                    self.max_records
                );
                return Err(Failure::usage(message).with_advice(
                    "Scan in parts with --province, --unit, --born-from and --born-until, or \
                     raise --max-records.",
                ));
            }
        }
        Ok(as_of)
    }
}

fn suggest_unit(failure: Failure) -> Failure {
    if failure.exit != Exit::Denied {
        return failure;
    }
    failure.with_advice("Only the centre can scan the whole registry. Registrars use --unit CODE.")
}

fn parse_threshold(text: &str) -> Result<f64, &'static str> {
    let number = text.parse().ok();
    number
        .filter(|number| (0.001..=0.999).contains(number))
        .ok_or("must be a number from 0.001 to 0.999")
}
