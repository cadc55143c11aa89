//! `banyan application`: what citizens have applied for online, and an office's decisions.

pub(crate) mod decide;
mod text;

use std::path::PathBuf;

use banyan_wire::cards::given;
use banyan_wire::json::applications::{ApplicationPage, ApplicationReport, OneApplication};
use banyan_wire::v1::{self, ApplicationAction};
use clap::{Args, Subcommand, ValueEnum};
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::as_of;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::freshness::Freshness;
use crate::shell::global::Global;
use crate::shell::input::pin;
use crate::shell::new_file::NewFile;
use crate::shell::read::Read;
use crate::shell::session::{Session, Usual};
use decide::{Approval, Decision};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// List your area's applications, or as a citizen your own
    List(Listing),
    /// Show one application, with what was applied for and its history
    Show {
        #[command(flatten)]
        application: Tracked,
        #[command(flatten)]
        read: Read,
    },
    /// Approve and register in one step; a move from another ward waits for that ward
    Approve(Approval),
    /// Ask the applicant for more
    Ask(Decision),
    /// Refuse an application, with the reason
    Refuse(Decision),
    /// Invite a couple to the office; approve the application when they come
    Invite(Decision),
    /// Record that somebody has agreed on paper
    Consent {
        #[command(flatten)]
        decision: Decision,
        /// Who has agreed, as `application show` numbers them
        #[arg(long, value_name = "NUMBER")]
        party: u32,
    },
    /// Save a scan or, as the applicant, the signed document; the read is logged
    Download(Download),
    /// Count a month's applications, their share of all registrations and the days taken
    Report(Report),
}

#[derive(Debug, Args)]
pub(crate) struct Tracked {
    /// The tracking number, such as A-7K3M-9XWD-2HRT-B5NC
    #[arg(value_name = "ID")]
    id: String,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum List {
    /// To decide, by deadline, with open correction requests
    Queue = v1::ApplicationList::Queue as isize,
    /// Those of the queue whose deadline has passed
    Overdue = v1::ApplicationList::Overdue as isize,
    /// Open, but waiting for somebody else
    Waiting = v1::ApplicationList::Waiting as isize,
    /// Closed in the last 90 days
    Closed = v1::ApplicationList::Closed as isize,
}

#[derive(Debug, Args)]
pub(crate) struct Listing {
    /// Which of an office's lists [default: queue]
    #[arg(value_enum)]
    list: Option<List>,
    /// Only this part of your area
    #[arg(long, value_name = "CODE")]
    unit: Option<String>,
    /// This person's applications instead; `-` reads the PIN from standard input
    #[arg(long, value_name = "PIN", conflicts_with_all = ["list", "unit"])]
    person: Option<String>,
    #[command(flatten)]
    read: Read,
}

#[derive(Debug, Args)]
pub(crate) struct Download {
    #[command(flatten)]
    application: Tracked,
    /// The scan, as `application show` lists it [default: the signed document]
    #[arg(long, value_name = "ID")]
    scan: Option<String>,
    /// File to create
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    /// Reason for the read, stored in the access log
    #[arg(long, value_name = "WORDS")]
    purpose: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct Report {
    /// yyyy-mm [default: the present month]
    #[arg(long, value_name = "MONTH", value_parser = banyan_reports::parse_month)]
    month: Option<(u32, u32)>,
    /// The unit to report on, with each direct subunit [default: your area]
    #[arg(long, value_name = "CODE")]
    unit: Option<String>,
    #[command(flatten)]
    freshness: Freshness,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Downloaded {
    file: String,
    media_type: String,
    size_bytes: usize,
    /// The text of the document's QR code.
    code: Option<String>,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let (action, decision, party) = match command {
        Command::List(it) => return list(global, it).await,
        Command::Show { application, read } => return show(global, application, read).await,
        Command::Approve(it) => return Box::pin(it.send(global)).await,
        Command::Download(it) => return download(global, it).await,
        Command::Report(it) => return report(global, it).await,
        Command::Ask(it) => (ApplicationAction::Ask, it, 0),
        Command::Refuse(it) => (ApplicationAction::Refuse, it, 0),
        Command::Invite(it) => (ApplicationAction::Invite, it, 0),
        Command::Consent { decision, party } => (ApplicationAction::PaperConsent, decision, party),
    };
    decision.send(global, action, party).await
}

async fn list(global: &Global, it: Listing) -> Result<Exit, Failure> {
    let mut request = v1::ListApplicationsRequest {
        list: it.list.map_or(0, |list| list as i32),
        unit: it.unit.unwrap_or_default(),
        pin: it
            .person
            .as_deref()
            .map(pin)
            .transpose()?
            .unwrap_or_default(),
        consistency: Some(it.read.consistency()?),
        purpose: it.read.here.purpose,
        ..Default::default()
    };
    let session = Session::open(global, Usual::Nobody)?;
    let mut all = v1::ListApplicationsResponse::default();
    loop {
        let page = session
            .client
            .list_applications(session.node.as_deref(), request.clone())
            .await?
            .answer;
        all.applications.extend(page.applications);
        (all.as_of, request.cursor) = (all.as_of.or(page.as_of), page.cursor);
        if request.cursor.is_empty() {
            break;
        }
    }
    all.total = all.applications.len() as u64;
    global.output().answer(&ApplicationPage::of(&all), || {
        let freshness = as_of::sentence(all.as_of.as_ref());
        format!("{}\n{freshness}", text::list(&all.applications))
    });
    Ok(Exit::Done)
}

async fn show(global: &Global, application: Tracked, read: Read) -> Result<Exit, Failure> {
    let request = v1::GetApplicationRequest {
        id: application.id,
        consistency: Some(read.consistency()?),
        purpose: read.here.purpose,
        ..Default::default()
    };
    let session = Session::open(global, Usual::Nobody)?;
    let found = session
        .client
        .get_application(session.node.as_deref(), request);
    let found = found.await?.answer;
    let card = match found.application.as_ref().filter(|_| !global.json) {
        Some(it) => Box::pin(text::card(&session, it)).await,
        None => String::new(),
    };
    global.output().answer(&OneApplication::of(&found), || {
        format!("{card}\n{}", as_of::sentence(found.as_of.as_ref()))
    });
    Ok(Exit::Done)
}

async fn download(global: &Global, it: Download) -> Result<Exit, Failure> {
    let request = v1::GetApplicationFileRequest {
        id: it.application.id,
        scan: it.scan.unwrap_or_default(),
        purpose: it.purpose.unwrap_or_default(),
        pin: String::new(),
    };
    let file = NewFile::create(&it.out)?;
    let session = Session::open(global, Usual::Nobody)?;
    let found = session
        .client
        .get_application_file(session.node.as_deref(), request);
    let found = found.await?.answer;
    let saved = Downloaded {
        file: file.publish(&found.content)?,
        media_type: found.media_type,
        size_bytes: found.content.len(),
        code: given(found.code),
    };
    global.output().answer(&saved, || {
        format!("Wrote {} bytes ({}).", saved.size_bytes, saved.media_type)
    });
    Ok(Exit::Done)
}

async fn report(global: &Global, it: Report) -> Result<Exit, Failure> {
    let (year, month) = it.month.unwrap_or_default();
    let request = v1::GetApplicationReportRequest {
        year,
        month,
        unit: it.unit.unwrap_or_default(),
        consistency: Some(it.freshness.consistency(false)?),
    };
    let session = Session::open(global, Usual::Nobody)?;
    let found = session
        .client
        .get_application_report(session.node.as_deref(), request);
    let found = found.await?.answer;
    global.output().answer(&ApplicationReport::of(&found), || {
        format!(
            "{}\n{}",
            text::report(&found),
            as_of::sentence(found.as_of.as_ref())
        )
    });
    Ok(Exit::Done)
}
