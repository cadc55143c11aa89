//! `banyan customer consent`, and consents as text.

use std::io::{self, BufRead as _, Read as _};

use banyan_client::new_key;
use banyan_wire::json::consent::ConsentGiven;
use banyan_wire::json::date;
use banyan_wire::v1::{self, ConsentMethod, ConsentState};
use clap::Args;

use crate::person::record;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::pin_from;
use crate::shell::moment;
use crate::shell::output::{card_table, put, text_of};
use crate::shell::session::{Session, Usual};
use crate::units::names::Named;

const REPLY_BYTES_MAX: u64 = 16;

#[derive(Debug, Args)]
pub(crate) struct Give {
    /// The organisation that asks for your data
    #[arg(value_name = "ORGANISATION")]
    organisation: String,
    /// The purpose to which you consent
    #[arg(long, value_name = "ID")]
    purpose: String,
    #[command(flatten)]
    child: Child,
    /// Only show what would be released
    #[arg(long)]
    dry_run: bool,
    /// Consent without being asked
    #[arg(long, conflicts_with = "dry_run")]
    yes: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Child {
    /// Act for the minor child with this PIN; `-` reads it from standard input
    #[arg(long, value_name = "PIN")]
    child: Option<String>,
}

impl Child {
    /// Empty if citizens act for themselves.
    pub(super) fn pin(&self) -> Result<String, Failure> {
        match &self.child {
            Some(typed) => pin_from(typed, "--child", io::stdin().lock()),
            None => Ok(String::new()),
        }
    }
}

/// Shows what would be released, asks, and consents to the version of the purpose that was shown.
pub(super) async fn give(global: &Global, give: Give) -> Result<Exit, Failure> {
    if global.json && !give.yes && !give.dry_run {
        return Err(Failure::usage("--json needs --dry-run or --yes"));
    }
    let mut request = v1::GiveConsentRequest {
        organisation: give.organisation,
        purpose: give.purpose,
        pin: give.child.pin()?,
        dry_run: true,
        ..Default::default()
    };
    let session = Session::open(global, Usual::Nobody)?;
    let node = session.node.as_deref();
    let offer = session
        .client
        .give_consent(node, request.clone())
        .await?
        .answer;
    if !global.json {
        put(&offer_text(&session, &offer).await);
    }
    if give.dry_run {
        let shape = ConsentGiven::of(offer);
        global
            .output()
            .answer(&shape, || "Nothing was written.".to_owned());
        return Ok(Exit::Done);
    }
    if !give.yes && !agrees() {
        return Err(Failure::new(Exit::Rejected, "you have not consented"));
    }
    request.dry_run = false;
    request.purpose_version = offer.consent.unwrap_or_default().purpose_version;
    request.idempotency_key = new_key().as_bytes().to_vec().into();
    let given = session.client.give_consent(node, request).await?.answer;
    global.output().answer(&ConsentGiven::of(given), || {
        "Consent given. Withdraw it with `banyan customer end`.".to_owned()
    });
    Ok(Exit::Done)
}

/// Anything but a yes declines, and so does the end of the input.
fn agrees() -> bool {
    put("Type yes to consent.");
    let mut reply = String::new();
    let read = io::stdin()
        .lock()
        .take(REPLY_BYTES_MAX)
        .read_line(&mut reply);
    read.is_ok() && reply.trim().eq_ignore_ascii_case("yes")
}

async fn offer_text(session: &Session, offer: &v1::GiveConsentResponse) -> String {
    let person = v1::PersonVersion {
        pin: offer.pin.clone(),
        data: offer.data.clone(),
        life_status: offer.life_status,
        ..Default::default()
    };
    let units = Named::of(session, record::places(&person, &[])).await;
    let consent = offer.consent.clone().unwrap_or_default();
    let mut text = format!(
        "{} asks for consent: {}\n{}\n{}\n\nIt would now get:\n{}",
        consent.organisation_title,
        consent.purpose_title,
        allowed(&consent),
        until(&consent),
        record::released(&person, &v1::QueryPersonResponse::default(), &units),
    );
    if !offer.unconfirmed.is_empty() {
        text += &format!("\ninferred or in doubt: {}", offer.unconfirmed.join(", "));
    }
    text
}

/// A line for each thing that a consent allows.
fn allowed(consent: &v1::Consent) -> String {
    let scope = consent.scope.clone().unwrap_or_default();
    let checks = [
        (scope.card_status, "card status"),
        (scope.biometric_verify, "fingerprints"),
    ];
    let checks = checks.into_iter().filter(|(is_allowed, _)| *is_allowed);
    let mut checked = scope.verified;
    checked.extend(checks.map(|(_, name)| name.to_owned()));
    let lists = [
        ("reads", scope.released),
        ("checks", checked),
        ("is told of", scope.kinds),
    ];
    let lines = lists
        .into_iter()
        .filter(|(_, items)| !items.is_empty())
        .map(|(verb, items)| format!("{verb}: {}", items.join(", ")));
    Vec::from_iter(lines).join("\n")
}

fn until(consent: &v1::Consent) -> String {
    format!("until {}", date(&consent.last_day.unwrap_or_default()))
}

/// The state of a consent, and how it was given.
pub(super) fn standing(consent: &v1::Consent) -> [String; 2] {
    let state = match consent.state() {
        ConsentState::Live => return [format!("live {}", until(consent)), method(consent)],
        ConsentState::Withdrawn => "withdrawn",
        ConsentState::Expired => "expired",
        ConsentState::Replaced => "replaced by a newer one",
        ConsentState::Removed => "removed by the organisation",
        ConsentState::Outdated => "outdated: the purpose now allows more",
        ConsentState::Unspecified => "unknown",
    };
    [state.to_owned(), method(consent)]
}

fn method(consent: &v1::Consent) -> String {
    match consent.method() {
        ConsentMethod::Paper => format!("on form {}, as the organisation asserts", consent.form),
        ConsentMethod::Parent => format!("by a parent ({})", consent.assurance),
        _ => format!("by the citizen ({})", consent.assurance),
    }
}

pub(super) fn table(consents: &[v1::Consent]) -> String {
    let mut rows = card_table();
    rows.set_header(["organisation", "purpose", "allows", "consent"]);
    for consent in consents {
        let mut evidence = standing(consent).join("\n");
        evidence += &format!("\ngiven {}", moment::local(consent.given_ms));
        if consent.ended_ms != 0 {
            evidence += &format!("\nended {}", moment::local(consent.ended_ms));
        }
        rows.add_row([
            format!("{}\n{}", consent.organisation, consent.organisation_title),
            format!("{}\n{}", consent.purpose, consent.purpose_title),
            allowed(consent),
            evidence,
        ]);
    }
    text_of(&rows)
}
