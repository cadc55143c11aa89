//! `banyan biometric verify`, `approve` and `identify`: the commands for agencies.

use std::path::PathBuf;

use banyan_client::new_key;
use banyan_domain::IdempotencyKey;
use banyan_wire::errors::Code;
use banyan_wire::json::identification::{BiometricMatch, Identification, SearchApproved};
use banyan_wire::v1;
use clap::{Args, Subcommand};

use super::fingers::read_fingers;
use crate::person::record;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{self, Faults};
use crate::shell::moment;
use crate::shell::session::{Session, Usual};
use crate::shell::write::{read_key, uuid_of};
use crate::units::names;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Ask whether fingerprints are a person's, as an agency; exits with 3 if they are not
    Verify(Verify),
    /// Let another officer of your agency run one search within an hour
    Approve(Approve),
    /// Search for the owner of fingerprints, once a second officer has approved
    Identify(Search),
}

#[derive(Debug, Args)]
struct Probe {
    /// A purpose of your organisation
    #[arg(long, value_name = "ID")]
    purpose: String,
    /// A JPEG, PNG or WSQ print, or a directory of prints named right-thumb, left-index and so on
    #[arg(long, value_name = "PATH")]
    fingers: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct Verify {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    /// The person's name, if the purpose requires it
    #[arg(long, value_name = "NAME", requires = "birth_date")]
    name: Option<String>,
    /// The person's birth date, if the purpose requires it
    #[arg(long, value_name = "DATE", requires = "name")]
    birth_date: Option<String>,
    #[command(flatten)]
    probe: Probe,
}

#[derive(Debug, Args)]
pub(crate) struct Search {
    /// Number of the case, stored in the access log
    #[arg(long, value_name = "NUMBER")]
    case: String,
    #[command(flatten)]
    probe: Probe,
}

#[derive(Debug, Args)]
pub(crate) struct Approve {
    /// The officer who will run the search
    #[arg(long, value_name = "NAME")]
    officer: String,
    #[command(flatten)]
    search: Search,
    /// Idempotency key of an earlier attempt, to get its outcome [default: a new key]
    #[arg(long, value_name = "UUID", value_parser = read_key)]
    key: Option<IdempotencyKey>,
}

impl Search {
    fn request(self) -> Result<v1::IdentifyRequest, Failure> {
        Ok(v1::IdentifyRequest {
            images: read_fingers(&self.probe.fingers)?,
            purpose: self.probe.purpose,
            case_number: self.case,
        })
    }
}

pub(super) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    match command {
        Command::Verify(arguments) => verify(global, arguments).await,
        Command::Approve(arguments) => approve(global, arguments).await,
        Command::Identify(search) => identify(global, search.request()?).await,
    }
}

async fn verify(global: &Global, arguments: Verify) -> Result<Exit, Failure> {
    let mut faults = Faults::default();
    let request = v1::VerifyBiometricsRequest {
        purpose: arguments.probe.purpose,
        pin: input::pin(&arguments.pin)?,
        name: arguments.name.and_then(|it| faults.name("--name", &it)),
        birth_date: arguments
            .birth_date
            .and_then(|it| faults.date("--birth-date", &it)),
        images: read_fingers(&arguments.probe.fingers)?,
    };
    faults.check()?;
    let session = Session::open(global, Usual::Nobody)?;
    let result = session
        .client
        .verify_biometrics(session.node.as_deref(), request)
        .await;
    let answer = BiometricMatch::of(result.map_err(|error| without_answer(error.into()))?.answer);
    let (text, exit) = if answer.matched {
        ("Yes: the fingerprints match.", Exit::Done)
    } else {
        ("No: the fingerprints do not match.", Exit::Rejected)
    };
    global
        .output()
        .answer(&answer, || match &answer.current_pin {
            Some(pin) => format!("{text}\nThis PIN has been replaced by {pin}."),
            None => text.to_owned(),
        });
    Ok(exit)
}

/// Reserves the exit code of a rejection for the answer "no".
fn without_answer(mut failure: Failure) -> Failure {
    if failure.code.as_deref() == Some(Code::NotComparable.label()) {
        failure.exit = Exit::NotFound;
    } else if failure.exit == Exit::Rejected {
        failure.exit = Exit::Unavailable;
    }
    failure
}

async fn approve(global: &Global, arguments: Approve) -> Result<Exit, Failure> {
    let key = arguments.key.unwrap_or_else(new_key);
    let request = v1::ApproveIdentificationRequest {
        idempotency_key: key.as_bytes().to_vec().into(),
        officer: arguments.officer.clone(),
        search: Some(arguments.search.request()?),
    };
    let session = Session::open(global, Usual::Nobody)?;
    let result = session
        .client
        .approve_identification(session.node.as_deref(), request)
        .await;
    let with_key = |failure: Failure| match failure.exit {
        Exit::Unavailable | Exit::OutcomeUnknown => failure.with_next(format!(
            "banyan biometric approve --key {} ...   # the rest as before",
            uuid_of(&key)
        )),
        _ => failure,
    };
    let approved = result.map_err(|error| with_key(error.into()))?.answer;
    global.output().answer(&SearchApproved::of(approved), || {
        format!(
            "{} can run this search once, until {} Viet Nam time.",
            arguments.officer,
            moment::local(approved.expires_ms)
        )
    });
    Ok(Exit::Done)
}

async fn identify(global: &Global, request: v1::IdentifyRequest) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Nobody)?;
    let found = session
        .client
        .identify(session.node.as_deref(), request)
        .await?
        .answer;
    let mut parts = Vec::new();
    for (rank, it) in (1..).zip(found.candidates.clone()) {
        let person = v1::PersonVersion {
            pin: it.pin,
            data: it.data,
            life_status: it.life_status,
            ..Default::default()
        };
        let named = names::Named::of(&session, record::places(&person, &[])).await;
        let response = v1::QueryPersonResponse {
            under_review: it.under_review,
            death_date: it.death_date,
            ..Default::default()
        };
        let fields = record::released(&person, &response, &named);
        parts.push(format!("Candidate {rank}, score {:.1}\n{fields}", it.score));
    }
    let (note, exit) = if parts.is_empty() {
        ("No candidates.", Exit::NotFound)
    } else {
        ("A candidate is a lead, not proof of identity.", Exit::Done)
    };
    parts.push(format!(
        "{note} The approval by {} is now used.",
        found.approved_by
    ));
    global
        .output()
        .answer(&Identification::of(found), || parts.join("\n\n"));
    Ok(exit)
}
