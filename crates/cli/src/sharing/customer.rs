//! `banyan customer`: the persons whom an organisation follows, and their consents.

use banyan_wire::json::date;
use banyan_wire::json::feed::{Followers, Listing};
use banyan_wire::v1;
use clap::{Args, Subcommand};
use schemars::JsonSchema;
use serde::Serialize;

use super::consent::{self, Child};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::freshness::Freshness;
use crate::shell::global::Global;
use crate::shell::input::{Faults, pin};
use crate::shell::output::{card_table, text_of};
use crate::shell::session::{Session, Usual};
use crate::shell::{as_of, moment};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Follow a person from now on; this counts as a query
    Add {
        #[command(flatten)]
        target: Target,
        /// The person's name, if the purpose requires it
        #[arg(long, value_name = "NAME", requires = "birth_date")]
        name: Option<String>,
        /// The person's birth date, if the purpose requires it
        #[arg(long, value_name = "DATE", requires = "name")]
        birth_date: Option<String>,
        /// Number of the form that the person has signed, if the purpose needs consent
        #[arg(long, value_name = "NUMBER")]
        consent_form: Option<String>,
    },
    /// Stop following a person
    Remove(Target),
    /// Print the current PINs of all customers, with their consents
    List {
        /// A purpose that needs consent, or whose feed has customers only
        #[arg(long, value_name = "ID")]
        purpose: String,
        /// Whose list, for an auditor or the centre
        #[arg(long, value_name = "ID")]
        organisation: Option<String>,
    },
    /// List the organisations that follow a person, and the person's consents
    Followers {
        /// Personal identification number; `-` reads it from standard input [default: your own]
        #[arg(value_name = "PIN")]
        pin: Option<String>,
        #[command(flatten)]
        freshness: Freshness,
    },
    /// As a citizen, see what an organisation asks for, and consent to it
    Consent(consent::Give),
    /// As a citizen, withdraw a consent, or make an organisation stop following you
    End(Follower),
    /// As a citizen, let an organisation follow you again
    Allow(Follower),
}

#[derive(Debug, Args)]
pub(crate) struct Follower {
    /// The organisation, as `followers` shows it
    #[arg(value_name = "ORGANISATION")]
    organisation: String,
    /// The purpose under which it follows you
    #[arg(long, value_name = "ID")]
    purpose: String,
    #[command(flatten)]
    child: Child,
}

#[derive(Debug, Args)]
pub(crate) struct Target {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    /// A purpose that needs consent, or whose feed has customers only
    #[arg(long, value_name = "ID")]
    purpose: String,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let (mut faults, mut request) = (Faults::default(), v1::ChangeCustomersRequest::default());
    match command {
        Command::List {
            purpose,
            organisation,
        } => {
            return list(global, purpose, organisation.unwrap_or_default()).await;
        }
        Command::Followers { pin, freshness } => return followers(global, pin, &freshness).await,
        Command::Consent(give) => return consent::give(global, give).await,
        Command::End(it) => return decide(global, it, v1::FollowerAction::End).await,
        Command::Allow(it) => return decide(global, it, v1::FollowerAction::Allow).await,
        Command::Remove(target) => {
            (request.purpose, request.remove) = (target.purpose, vec![pin(&target.pin)?]);
        }
        Command::Add {
            target,
            name,
            birth_date,
            consent_form,
        } => {
            request.purpose = target.purpose;
            request.add.push(v1::Customer {
                pin: pin(&target.pin)?,
                name: name.and_then(|it| faults.name("--name", &it)),
                birth_date: birth_date.and_then(|it| faults.date("--birth-date", &it)),
                consent_form: consent_form.unwrap_or_default(),
            });
        }
    }
    faults.check()?;
    let session = Session::open(global, Usual::Nobody)?;
    let response = session
        .client
        .change_customers(session.node.as_deref(), request)
        .await?
        .answer;
    let result = response.results.iter().chain(&response.removals).next();
    let result = result.cloned().unwrap_or_default();
    match result.outcome.as_str() {
        "ended_by_citizen" => {
            let text = "the citizen has ended this listing, and only they can allow a new one";
            return Err(Failure::new(Exit::Rejected, text));
        }
        _ if !response.unmatched.is_empty() => {
            return Err(Failure::new(Exit::NotFound, "no person matches"));
        }
        _ => {}
    }
    global.output().answer(&response, || {
        let mut text = match result.outcome.as_str() {
            "not_listed" => "This PIN was not on the list.".to_owned(),
            _ => "Done.".to_owned(),
        };
        if !result.current_pin.is_empty() {
            text += &format!(" The current PIN is {}.", result.current_pin);
        }
        if !result.life_status.is_empty() {
            text += &format!(" The person is recorded as {}.", result.life_status);
        }
        text
    });
    Ok(Exit::Done)
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Customers {
    pins: Vec<String>,
    listings: Vec<Listing>,
}

async fn list(global: &Global, purpose: String, organisation: String) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Nobody)?;
    let (mut pins, mut listings) = (Vec::new(), Vec::new());
    let mut request = v1::ListCustomersRequest {
        purpose,
        organisation,
        cursor: String::new(),
    };
    loop {
        let page = session
            .client
            .list_customers(session.node.as_deref(), request.clone());
        let page = page.await?.answer;
        pins.extend(page.pins);
        listings.extend(page.listings);
        request.cursor = page.cursor;
        if request.cursor.is_empty() {
            break;
        }
    }
    let all = Customers {
        pins,
        listings: listings.iter().map(Listing::of).collect(),
    };
    global.output().answer(&all, || {
        let mut lines = all.pins.clone();
        for (line, listing) in lines.iter_mut().zip(&listings) {
            if let Some(given) = &listing.consent {
                *line += &format!("  {}", consent::standing(given).join("; "));
            }
        }
        lines.join("\n")
    });
    Ok(Exit::Done)
}

async fn followers(
    global: &Global,
    whose: Option<String>,
    freshness: &Freshness,
) -> Result<Exit, Failure> {
    let request = v1::ListFollowersRequest {
        pin: whose.as_deref().map(pin).transpose()?.unwrap_or_default(),
        consistency: Some(freshness.consistency(false)?),
        ..Default::default()
    };
    let session = Session::open(global, Usual::Nobody)?;
    let all = session
        .client
        .list_followers(session.node.as_deref(), request);
    let all = all.await?.answer;
    global.output().answer(&Followers::of(all.clone()), || {
        let mut rows = card_table();
        rows.set_header(["organisation", "purpose", "events", "listing"]);
        for it in &all.followers {
            let mut state = match &it.listing {
                Some(it) => format!("since {}", moment::local(it.listed_ms)),
                None => "ended by the citizen".to_owned(),
            };
            if let Some(day) = it.listing.as_ref().and_then(|listing| listing.last_day) {
                state += &format!("\nuntil {}", date(&day));
            }
            rows.add_row([
                format!("{}\n{}", it.organisation, it.organisation_title),
                format!("{}\n{}", it.purpose, it.purpose_title),
                it.kinds.join(", "),
                state,
            ]);
        }
        let mut parts = Vec::new();
        if !all.followers.is_empty() || all.consents.is_empty() {
            parts.push(text_of(&rows));
        }
        if !all.consents.is_empty() {
            parts.push(consent::table(&all.consents));
        }
        let age = as_of::sentence(all.as_of.as_ref());
        format!("{}\n{age}", parts.join("\n\n"))
    });
    Ok(Exit::Done)
}

async fn decide(
    global: &Global,
    follower: Follower,
    action: v1::FollowerAction,
) -> Result<Exit, Failure> {
    let request = v1::ChangeFollowerRequest {
        action: action.into(),
        organisation: follower.organisation,
        purpose: follower.purpose,
        pin: follower.child.pin()?,
    };
    let session = Session::open(global, Usual::Nobody)?;
    let response = session
        .client
        .change_follower(session.node.as_deref(), request);
    let response = response.await?.answer;
    global
        .output()
        .answer(&response, || match response.changed {
            true => "Done.".to_owned(),
            false => "Nothing to change; see `banyan customer followers`.".to_owned(),
        });
    Ok(Exit::Done)
}
