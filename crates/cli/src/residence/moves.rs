//! `banyan move`: requests by a new ward, and the old wards' answers.

use banyan_domain::residence::moves::MoveAnswer;
use banyan_wire::json::Accepted;
use banyan_wire::json::moves::{Move, MovePage};
use banyan_wire::moves::answer_kind;
use banyan_wire::v1::{self, command::Kind};
use clap::{Args, Subcommand, ValueEnum};
use schemars::JsonSchema;
use serde::Serialize;

use super::household::{since, to_head};
use super::stay::Host;
use crate::shell::as_of;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{Faults, PIN, pin, pin_from};
use crate::shell::output::{card_table, text_of};
use crate::shell::paper::RESIDENCE;
use crate::shell::read::Read;
use crate::shell::session::{Session, Usual};
use crate::shell::write::{self, Filing};
use crate::units::names::Named;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Ask the old wards to let persons move into your area
    Request(Request),
    /// Confirm for your residents; the last confirmation registers everybody
    Confirm(Answer),
    /// Refuse a request, which closes it for everybody; needs --reason
    Refuse(Answer),
    /// Take back your area's request; needs --reason
    Withdraw(Answer),
    /// List your area's requests
    List {
        /// Which requests
        #[arg(value_enum, default_value = "to-confirm")]
        list: List,
        /// How many days `answered` and `departed` go back, at most 90
        #[arg(long, value_name = "NUMBER", default_value_t = 30)]
        days: u32,
        #[command(flatten)]
        read: Read,
    },
    /// Show one request
    Show {
        /// The request's number
        #[arg(value_name = "NUMBER", required_unless_present = "person")]
        number: Option<u32>,
        /// Show this person's open request instead
        #[arg(long, value_name = "PIN", conflicts_with = "number")]
        person: Option<String>,
        #[command(flatten)]
        read: Read,
    },
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum List {
    ToConfirm = v1::MoveList::ToConfirm as isize,
    Waiting = v1::MoveList::Waiting as isize,
    Answered = v1::MoveList::Answered as isize,
    Departed = v1::MoveList::Departed as isize,
}

#[derive(Debug, Args)]
pub(crate) struct Request {
    /// Everybody who moves, with the relation to the head as in `household register`. The head of
    /// a new household comes first; heads and temporary residents have no relation
    #[arg(value_name = "PIN[:RELATION]", required = true)]
    members: Vec<String>,
    /// The new address: 40/412/16681, optionally followed by `:address`
    #[arg(long, value_name = "PLACE", required_unless_present = "join")]
    place: Option<String>,
    /// Join this person's household instead
    #[arg(long, value_name = "PIN", conflicts_with_all = ["place", "until"])]
    join: Option<String>,
    /// The new household's number
    #[arg(long, value_name = "NUMBER", conflicts_with_all = ["join", "until"])]
    number: Option<String>,
    /// First day at the new address: yyyy-mm-dd [default: today]
    #[arg(long, value_name = "DATE")]
    date: Option<String>,
    /// Request a temporary residence with this last day
    #[arg(long, value_name = "DATE")]
    until: Option<String>,
    #[command(flatten)]
    host: Host,
    /// Confirm the consent of the owner, the heads of household and any parents
    #[arg(long)]
    consented: bool,
    #[command(flatten)]
    filing: Filing,
}

#[derive(Debug, Args)]
pub(crate) struct Answer {
    /// PIN of any person in the request; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    /// The request's number, as `move list` shows it
    #[arg(long, value_name = "NUMBER")]
    number: u32,
    /// The reason, which the other wards see
    #[arg(long, value_name = "WORDS")]
    reason: Option<String>,
    #[command(flatten)]
    filing: Filing,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Saved {
    #[serde(flatten)]
    accepted: Accepted,
    number: u32,
    /// Absent if it could not be read after the write.
    request: Option<Move>,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let mut query = v1::ListMovesRequest::default();
    let (answer, given) = match command {
        Command::Request(given) => {
            let (kind, faults) = given.read()?;
            return send(global, &given.filing, kind, faults).await;
        }
        Command::List { list, days, read } => {
            (query.list, query.days) = (list as i32, days);
            return print(global, query, read).await;
        }
        Command::Show {
            number,
            person,
            read,
        } => {
            query.number = number.unwrap_or(0);
            query.pin = person.as_deref().map(pin).transpose()?.unwrap_or_default();
            return print(global, query, read).await;
        }
        Command::Confirm(given) => (MoveAnswer::Confirm, given),
        Command::Refuse(given) => (MoveAnswer::Refuse, given),
        Command::Withdraw(given) => (MoveAnswer::Withdraw, given),
    };
    let message = v1::AnswerMove {
        number: given.number,
        pin: pin(&given.pin)?,
        reason: given.reason.unwrap_or_default(),
    };
    send(
        global,
        &given.filing,
        answer_kind(answer, message),
        Faults::default(),
    )
    .await
}

impl Request {
    fn read(&self) -> Result<(Kind, Faults), Failure> {
        let (mut input, mut faults) = (std::io::stdin().lock(), Faults::default());
        let mut members = Vec::new();
        for member in &self.members {
            let (number, (relation, relation_text)) = match member.split_once(':') {
                Some((number, words)) => (number, to_head("relation", words, &mut faults)),
                None => (member.as_str(), Default::default()),
            };
            members.push(v1::Newcomer {
                pin: pin_from(number, PIN, &mut input)?,
                relation,
                relation_text,
            });
        }
        let host = self
            .join
            .as_ref()
            .map(|it| pin_from(it, "--join", &mut input));
        let request = v1::RequestMove {
            members,
            number: self.number.clone().unwrap_or_default(),
            place: self
                .place
                .as_ref()
                .and_then(|it| faults.place("--place", it)),
            other_pin: host.transpose()?.unwrap_or_default(),
            host: self.host.read(&mut input)?,
            date: since(self.date.as_deref(), &self.filing.write, &mut faults),
            until: self
                .until
                .as_ref()
                .and_then(|it| faults.date("--until", it)),
            consented: self.consented,
        };
        Ok((Kind::RequestMove(request.into()), faults))
    }
}

/// Submits a step and prints the request as it then stands.
pub(super) async fn send(
    global: &Global,
    filing: &Filing,
    kind: Kind,
    mut faults: Faults,
) -> Result<Exit, Failure> {
    let command = filing.paper.carries(RESIDENCE, kind, &mut faults);
    write::check(&command, faults.0)?;
    let (session, key, outcome) = write::decide(global, &filing.write, command).await?;
    let accepted = match &outcome.result {
        Some(v1::outcome::Result::Accepted(it)) if !filing.write.dry_run => it,
        _ => return write::report(global, &session, &filing.write, &key, &outcome).await,
    };
    let (number, token) = (accepted.version, outcome.token.clone());
    let consistency = Some(v1::Consistency {
        level: Some(v1::consistency::Level::Session(v1::Session { token })),
        forward: true,
    });
    let query = v1::ListMovesRequest {
        number,
        consistency,
        ..Default::default()
    };
    // The write is committed even if this read fails.
    let (mut page, text) = fetch(&session, query).await.unwrap_or_default();
    let saved = Saved {
        accepted: Accepted::of(&outcome, accepted, write::uuid_of(&key), false),
        number,
        request: page.moves.pop().map(Move::of),
    };
    global.output().answer(&saved, || {
        format!("Accepted: move request {number}.\n\n{}", text.trim_end())
    });
    Ok(Exit::Done)
}

async fn print(
    global: &Global,
    mut query: v1::ListMovesRequest,
    read: Read,
) -> Result<Exit, Failure> {
    (query.consistency, query.purpose) = (Some(read.consistency()?), read.here.purpose);
    let is_list = query.list != 0;
    let (page, text) = fetch(&Session::open(global, Usual::Nobody)?, query).await?;
    if !is_list && page.moves.is_empty() {
        return Err(Failure::new(
            Exit::NotFound,
            "there is no such move request",
        ));
    }
    let end = format!(
        "Requests: {}. {}",
        page.total,
        as_of::sentence(page.as_of.as_ref())
    );
    global.output().answer(&MovePage::of(page), || text + &end);
    Ok(Exit::Done)
}

/// Reads all pages, and formats them.
async fn fetch(
    session: &Session,
    mut query: v1::ListMovesRequest,
) -> Result<(v1::ListMovesResponse, String), Failure> {
    let (mut all, mut text) = (v1::ListMovesResponse::default(), String::new());
    loop {
        let page = session
            .client
            .list_moves(session.node.as_deref(), query.clone())
            .await?
            .answer;
        let places = page.moves.iter().filter_map(|it| it.place.clone());
        let units = Named::of(session, places.map(|it| (it, None))).await;
        text.extend(page.moves.iter().map(|it| describe(it, &units)));
        all.total += page.moves.len() as u64;
        all.moves.extend(page.moves);
        (all.as_of, query.cursor) = (all.as_of.or(page.as_of), page.cursor);
        if query.cursor == 0 {
            return Ok((all, text));
        }
    }
}

fn describe(request: &v1::Move, units: &Named) -> String {
    let it = Move::of(request.clone());
    let unnamed = match request.state() {
        v1::MoveState::Lapsed => "the registry",
        _ => "another area",
    };
    let closer = it
        .closed
        .map(|it| it.principal.unwrap_or_else(|| unnamed.into()));
    let host = request.request.as_ref().and_then(|it| it.host.as_ref());
    let mut rows = vec![
        ("request", Some(format!("{}: {}", it.number, it.state))),
        ("to", request.place.as_ref().map(|it| units.describe(it))),
        ("household of", it.other_pin),
        ("household number", it.household_number),
        ("from", it.date),
        ("until", it.until),
        ("host", host.map(|host| host.name.clone())),
        ("requested by", it.requested.and_then(|it| it.principal)),
        ("closed by", closer),
        ("reason", it.reason),
    ];
    for (one, mover) in it.movers.into_iter().zip(&request.movers) {
        let state = if mover.taken_back {
            "taken back"
        } else if mover.state() == v1::MoverState::Moved {
            "residence or declared absence has changed"
        } else {
            one.state.as_str()
        };
        let relation = one
            .relation
            .map(|it| format!(" ({it})"))
            .unwrap_or_default();
        rows.push((
            "person",
            Some(format!("{} {}{relation}: {state}", one.pin, one.name)),
        ));
    }
    let mut table = card_table();
    table.add_rows(
        rows.iter()
            .filter_map(|(label, value)| Some([*label, value.as_deref()?])),
    );
    text_of(&table) + "\n\n"
}
