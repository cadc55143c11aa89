//! `banyan card list` and `stats`.

use banyan_domain::cards::CardState;
use banyan_domain::{CalendarDate, Timestamp};
use banyan_wire::cards::given;
use banyan_wire::json::{AsOf, cards};
use banyan_wire::person::date_to_wire;
use banyan_wire::v1;
use clap::{Args, value_parser};
use schemars::JsonSchema;
use serde::Serialize;
use time::OffsetDateTime;

use super::lookup::flagged_state;
use super::one_of;
use crate::shell::as_of;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{note, table, text_of};
use crate::shell::read::Read;
use crate::shell::session::{Session, Usual};

#[derive(Debug, Args)]
pub(crate) struct List {
    /// Only files in these states [default: all open states]
    #[arg(long, value_name = "STATE", value_delimiter = ',', ignore_case = true)]
    #[arg(value_parser = one_of(CardState::ALL, CardState::label))]
    state: Vec<CardState>,
    /// Only applications taken by this office
    #[arg(long, value_name = "CODE", conflicts_with = "province")]
    office: Option<String>,
    /// Only this province [default: yours, or all for the centre]
    #[arg(long, value_name = "CODE")]
    province: Option<String>,
    /// Only cards of this signer, delivered ones too; its certificate or id
    #[arg(long, value_name = "SIGNER", conflicts_with_all = ["office", "province", "overdue"])]
    signer: Option<String>,
    /// Only open files that are past their legal deadline
    #[arg(long)]
    overdue: bool,
    /// Cards that have expired or will expire within this many days
    #[arg(long, value_name = "DAYS", conflicts_with_all = ["overdue", "state"])]
    expiring: Option<u16>,
    /// Maximum number of files
    #[arg(long, value_name = "COUNT", default_value_t = 100)]
    #[arg(value_parser = value_parser!(u32).range(1..=100_000))]
    limit: u32,
    /// Continue an earlier listing
    #[arg(long, value_name = "CURSOR")]
    cursor: Option<String>,
    #[command(flatten)]
    read: Read,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Page {
    cards: Vec<cards::Card>,
    /// Null at the end.
    cursor: Option<String>,
    as_of: Option<AsOf>,
}

pub(super) async fn list(global: &Global, arguments: &List) -> Result<Exit, Failure> {
    if arguments.overdue && arguments.state.iter().any(|state| !state.is_open()) {
        return Err(Failure::usage("--overdue applies only to open states"));
    }
    let today = CalendarDate::in_viet_nam(Timestamp(
        OffsetDateTime::now_utc().unix_timestamp() * 1_000,
    ));
    let (states, before) = match arguments.expiring {
        Some(days) => (
            &[CardState::Active, CardState::Held][..],
            Some(today.days_later(days).next()),
        ),
        None => (&arguments.state[..], arguments.overdue.then_some(today)),
    };
    let signer = arguments
        .signer
        .as_deref()
        .map(super::revocation::Target::named);
    let signer = signer.transpose()?.unwrap_or_default();
    let mut request = v1::ListCardsRequest {
        states: states.iter().map(|state| state.code()).collect(),
        office: arguments.office.clone().unwrap_or_default(),
        province: arguments.province.clone().unwrap_or_default(),
        before: before.map(date_to_wire),
        limit: 0,
        signer: signer.id,
        signer_key: signer.key_id.unwrap_or_default(),
        cursor: arguments.cursor.clone().unwrap_or_default(),
        consistency: Some(arguments.read.consistency()?),
        purpose: arguments.read.here.purpose.clone(),
    };
    let session = Session::open(global, Usual::Nobody)?;
    if arguments.signer.is_some() {
        note(super::revocation::NOT_COVERED);
    }
    let (mut files, mut as_of) = (Vec::new(), None);
    while let Some(wanted) = given(arguments.limit.saturating_sub(files.len() as u32)) {
        request.limit = wanted.min(1_000);
        let page = session
            .client
            .list_cards(session.node.as_deref(), request.clone())
            .await?
            .answer;
        if arguments.signer.is_some() && !page.records_signers {
            return Err(Failure::usage("--signer needs feature level 4"));
        }
        files.extend(page.cards.iter().map(cards::Card::of));
        (as_of, request.cursor) = (as_of.or(page.as_of), page.cursor);
        if request.cursor.is_empty() {
            break;
        }
    }
    let cursor = given(request.cursor);
    let shape = Page {
        cards: files,
        cursor: cursor.clone(),
        as_of: as_of.as_ref().map(AsOf::of),
    };
    global.output().answer(&shape, || {
        let mut rows = table(["file", "state", "PIN", "office", "due", "serial", "expires"]);
        for card in &shape.cards {
            rows.add_row([
                card.card.to_string(),
                flagged_state(card),
                card.pin.clone(),
                card.office.clone(),
                card.due.clone().unwrap_or_default(),
                card.serial
                    .map(|serial| serial.to_string())
                    .unwrap_or_default(),
                card.expires.clone().unwrap_or_default(),
            ]);
        }
        let mut lines = vec![if rows.is_empty() {
            "No card files match.".to_owned()
        } else {
            text_of(&rows)
        }];
        lines.extend(cursor.map(|cursor| format!("There may be more: add --cursor {cursor}")));
        lines.push(as_of::sentence(as_of.as_ref()));
        lines.join("\n")
    });
    Ok(Exit::Done)
}

fn row(progress: &cards::Progress) -> Vec<String> {
    let mut row = vec![progress.province.clone(), progress.name.clone()];
    row.extend(
        [progress.open, progress.delivered, progress.holders].map(|count| count.to_string()),
    );
    if progress.target > 0 {
        row.push(progress.target.to_string());
        row.push(format!(
            "{:.1}%",
            100.0 * progress.holders as f64 / progress.target as f64
        ));
    }
    row
}

pub(super) async fn stats(global: &Global, arguments: &Read) -> Result<Exit, Failure> {
    let request = v1::CountCardsRequest {
        consistency: Some(arguments.consistency()?),
    };
    let session = Session::open(global, Usual::Nobody)?;
    let counts = session
        .client
        .count_cards(session.node.as_deref(), request)
        .await?
        .answer;
    let shape = cards::Stats::of(&counts);
    global.output().answer(&shape, || {
        let mut rows = table([
            "code",
            "province",
            "open",
            "delivered",
            "holders",
            "target",
            "reached",
        ]);
        rows.add_rows(shape.provinces.iter().chain([&shape.total]).map(row));
        let holidays = given(shape.holidays.join(", "))
            .unwrap_or_else(|| "none set; see `banyan card holidays`".to_owned());
        let worked = given(shape.working_days.join(", ")).map_or(String::new(), |days| {
            format!("Worked weekend days: {days}\n")
        });
        let chip = shape
            .chip_bytes
            .map_or(String::new(), |bytes| format!("Chip size: {bytes} bytes\n"));
        let retention = shape.image_retention_days.map_or(String::new(), |days| {
            format!("Images of rejected, withdrawn and cancelled files are kept for {days} days\n")
        });
        let revoked = shape.total.signer_revoked.map_or(String::new(), |cards| {
            format!("Not counted as holders, because their card's signer is revoked: {cards}\n")
        });
        format!(
            "{}{}\n{revoked}Holidays: {holidays}\n{worked}{chip}{retention}{}",
            text_of(&rows),
            crate::units::rounding(shape.total.rounded_to),
            as_of::sentence(counts.as_of.as_ref())
        )
    });
    Ok(Exit::Done)
}
