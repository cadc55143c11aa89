//! `banyan card get`, `status` and `verify`.

use std::io::{self, Read as _};
use std::path::PathBuf;

use banyan_card::{Trust, TrustError, VerifyError, scan};
use banyan_wire::cards::given;
use banyan_wire::json::{self, AsOf, cards};
use banyan_wire::v1::{self, CardValidity};
use clap::{Args, value_parser};
use schemars::JsonSchema;
use serde::Serialize;

use super::signers::is_specimen_cluster;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{card_table, table, text_of};
use crate::shell::read::Read;
use crate::shell::session::{Session, Usual};
use crate::shell::{as_of, input, moment};

/// More than any QR code holds.
const SCAN_BYTES_MAX: u64 = 16 << 10;

#[derive(Debug, Args)]
pub(crate) struct Status {
    /// A PIN, a scanned QR string or an MRZ, or - to read it from standard input
    #[arg(value_name = "PIN_OR_SCAN", required_unless_present = "serial")]
    text: Option<String>,
    /// Serial printed on the card
    #[arg(long, value_name = "NUMBER", value_parser = value_parser!(u64).range(101..))]
    serial: Option<u64>,
    #[command(flatten)]
    read: Read,
}

#[derive(Debug, Args)]
pub(crate) struct Get {
    /// Also show each file's history
    #[arg(long)]
    history: bool,
    #[command(flatten)]
    card: Status,
}

#[derive(Debug, Args)]
pub(crate) struct Verify {
    /// The package's directory
    #[arg(value_name = "DIRECTORY")]
    package: PathBuf,
    /// Trusted CSCA certificates in PEM format
    #[arg(long, value_name = "FILE", env = "BANYAN_CSCA")]
    csca: PathBuf,
    /// A CSCA's revocation list in PEM or DER format; may be repeated
    #[arg(long, value_name = "FILE")]
    crl: Vec<PathBuf>,
    /// Also accept a card that awaits delivery, for example before printing it
    #[arg(long, conflicts_with = "offline")]
    undelivered: bool,
    /// Check only the package, without asking the registry for its status
    #[arg(long)]
    offline: bool,
    #[command(flatten)]
    read: Read,
}

/// What a scan says besides the card's numbers.
#[derive(Default)]
struct Scanned {
    holder: Option<scan::Holder>,
    mrz: String,
}

impl Status {
    /// Returns the PIN, the serial and the scanned details. Any of them may be unset.
    fn identify(&self, checks_card: bool) -> Result<(String, u64, Scanned), Failure> {
        let Some(mut text) = self.text.clone() else {
            return Ok((
                String::new(),
                self.serial.unwrap_or_default(),
                Scanned::default(),
            ));
        };
        let invalid = |rule: &str| input::wrong_pin("PIN_OR_SCAN", rule);
        if text == "-" {
            let mut bytes = Vec::new();
            io::stdin()
                .take(SCAN_BYTES_MAX)
                .read_to_end(&mut bytes)
                .map_err(|error| invalid(&error.to_string()))?;
            text = decode(&bytes).replace(['\0', '\u{feff}'], "");
        }
        let text = text.trim();
        if !text.contains(['|', '<']) {
            return Ok((
                input::pin_from(text, "PIN_OR_SCAN", io::empty())?,
                self.serial.unwrap_or_default(),
                Scanned::default(),
            ));
        }
        let scan = scan::parse(text);
        if (checks_card || scan.is_err()) && banyan_card::is_garbled_qr(text) {
            return Err(garbled());
        }
        let scan = scan.map_err(|error| invalid(&error.to_string()))?;
        match (scan.serial.and_then(given), self.serial) {
            (Some(scanned), Some(typed)) if scanned != typed => {
                Err(invalid("has a serial other than --serial"))
            }
            (None, None) if checks_card && scan.holder.is_none() => Err(invalid(
                "is an MRZ without a serial, which does not identify a card; scan the QR code",
            )),
            (scanned, typed) => {
                let details = Scanned {
                    mrz: if scan.holder.is_none() { text } else { "" }.to_owned(),
                    holder: scan.holder,
                };
                Ok((scan.pin, scanned.or(typed).unwrap_or_default(), details))
            }
        }
    }
}

/// Reads UTF-8, or the UTF-16 that Windows tools write.
fn decode(bytes: &[u8]) -> String {
    let unit: fn([u8; 2]) -> u16 = match bytes {
        [0xff, 0xfe, ..] | [_, 0, ..] => u16::from_le_bytes,
        [0xfe, 0xff, ..] | [0, _, 0, ..] => u16::from_be_bytes,
        _ => return String::from_utf8_lossy(bytes).into_owned(),
    };
    let units = bytes.as_chunks::<2>().0.iter().copied().map(unit);
    String::from_utf16_lossy(&Vec::from_iter(units))
}

fn garbled() -> Failure {
    Failure::usage(
        "the scanner garbled the QR code's Vietnamese letters, so the card could not be checked; \
         set the scanner to UTF-8 and scan again",
    )
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Files {
    cards: Vec<cards::Card>,
    more: bool,
    as_of: Option<AsOf>,
}

pub(super) async fn get(global: &Global, arguments: &Get) -> Result<Exit, Failure> {
    let (pin, serial, _) = arguments.card.identify(false)?;
    let read = &arguments.card.read;
    let request = v1::GetCardsRequest {
        pin,
        card: serial / 100,
        history: arguments.history,
        printed: false,
        consistency: Some(read.consistency()?),
        purpose: read.here.purpose.clone(),
    };
    let session = Session::open(global, Usual::Nobody)?;
    let found = session
        .client
        .get_cards(session.node.as_deref(), request)
        .await?
        .answer;
    let as_of = as_of::sentence(found.as_of.as_ref());
    if found.cards.is_empty() {
        return Err(Failure::new(
            Exit::NotFound,
            format!("no card file was found. {as_of}"),
        ));
    }
    let files: Vec<_> = found.cards.iter().map(cards::Card::of).collect();
    let shape = Files {
        cards: files,
        more: found.more,
        as_of: found.as_of.as_ref().map(AsOf::of),
    };
    global.output().answer(&shape, || {
        let mut parts: Vec<String> = found.cards.iter().map(describe).collect();
        if serial != 0 && found.cards[0].serial != serial {
            parts.push(format!("Serial {serial} is NOT this file's current card."));
        }
        if !arguments.history
            && matches!(
                found.cards[0].state(),
                v1::CardState::Returned | v1::CardState::Rejected
            )
        {
            parts.push("Add --history to see the reason.".to_owned());
        }
        parts.extend(found.more.then(|| "Older files are not shown.".to_owned()));
        parts.push(as_of);
        parts.join("\n\n")
    });
    Ok(Exit::Done)
}

/// The state with its warnings, such as `captured, overdue`.
pub(super) fn flagged_state(card: &cards::Card) -> String {
    let is_in_queue =
        card.stop_confirmed.is_none() && card.stopped_by.is_none_or(|it| it == card.card);
    let review = if is_in_queue { "in review" } else { "stopped" };
    let flags = [
        (true, &*card.state),
        (
            card.screening.as_deref() == Some("waiting"),
            "waiting for matcher",
        ),
        (card.screening.as_deref() == Some("review"), review),
        (card.overdue, "overdue"),
        (card.expired, "expired"),
        (card.outdated, "outdated"),
        (card.specimen.is_some(), "specimen"),
        (card.signer_revoked.is_some(), "signer revoked"),
        (card.imported.is_some(), "imported"),
        (card.still_held.is_some(), "hold not released"),
    ];
    let words: Vec<&str> = flags
        .into_iter()
        .filter_map(|(set, word)| set.then_some(word))
        .collect();
    words.join(", ")
}

/// Says what stops a file, unless it is in review itself.
fn stop(card: &v1::Card) -> Option<String> {
    let file = given(card.stopped_by)?;
    if card.stop_confirmed {
        return Some(format!(
            "a confirmed finding on card file {file}; the centre must resolve it"
        ));
    }
    (file != card.card)
        .then(|| format!("an open finding on card file {file}; the centre must review it"))
}

fn describe(file: &v1::Card) -> String {
    let card = cards::Card::of(file);
    let missing: Vec<String> = card
        .missing
        .iter()
        .map(|(finger, reason)| format!("{finger} ({reason})"))
        .collect();
    let never = card.issued.as_ref().map(|_| "never".to_owned());
    let mut fields = card_table();
    for (label, value) in [
        (
            "card file",
            Some(format!("{}, version {}", card.card, card.version)),
        ),
        ("state", Some(flagged_state(&card))),
        ("cause", card.cause),
        ("objection", card.objection),
        ("PIN", Some(card.pin)),
        ("serial", card.serial.map(|serial| serial.to_string())),
        ("signer", card.signer),
        ("ground", (!file.imported).then_some(card.ground)),
        ("office", Some(card.office)),
        ("applied", card.applied),
        ("due", card.due),
        ("captured by", card.captured_by),
        ("missing prints", given(missing.join(", "))),
        ("biometric check", card.screening),
        ("stopped by", stop(file)),
        ("capture again for", given(card.retake.join(", "))),
        (
            "delivery",
            card.needs_holder_check
                .then(|| "needs --fingers".to_owned()),
        ),
        ("features", card.features),
        ("issued", card.issued),
        ("expires", card.expires.or(never)),
        (
            "leased until",
            given(file.lease_until_ms).map(moment::local),
        ),
    ] {
        fields.add_rows(value.map(|value| [label.to_owned(), value]));
    }
    if file.history.is_empty() {
        return text_of(&fields);
    }
    let mut history = table(["version", "time", "state", "by", "note"]);
    for event in &file.history {
        let by = event.provenance.clone().unwrap_or_default();
        let spoiled = given(event.spoiled_serial).map(|serial| format!("serial {serial} spoiled"));
        let notes: Vec<String> = [cards::cause(event.cause()), spoiled, given(by.reason)]
            .into_iter()
            .flatten()
            .collect();
        history.add_row([
            event.version.to_string(),
            moment::local(by.time_ms),
            cards::state(event.state()),
            by.principal,
            notes.join("; "),
        ]);
    }
    format!("{}\n\n{}", text_of(&fields), text_of(&history))
}

async fn read_status(
    global: &Global,
    read: &Read,
    pin: String,
    serial: u64,
    scanned: &Scanned,
) -> Result<v1::GetCardStatusResponse, Failure> {
    let holder = scanned.holder.as_ref();
    let issued = holder.map(|it| v1::Date {
        year: it.issued.year().unsigned_abs(),
        month: u8::from(it.issued.month()).into(),
        day: it.issued.day().into(),
    });
    let birth_date = holder.and_then(|it| it.birth).map(|born| {
        let (month, day) = born.month.zip(born.day).unwrap_or_default();
        v1::Date {
            year: born.year.into(),
            month: month.into(),
            day: day.into(),
        }
    });
    let request = v1::GetCardStatusRequest {
        pin,
        serial,
        issued,
        full_name: holder.map(|it| it.name.clone()).unwrap_or_default(),
        residence: holder.map(|it| it.residence.clone()).unwrap_or_default(),
        mrz: scanned.mrz.clone(),
        birth_date,
        sex: match holder.and_then(|it| it.sex) {
            Some(banyan_card::Sex::Male) => v1::Sex::Male.into(),
            Some(banyan_card::Sex::Female) => v1::Sex::Female.into(),
            _ => 0,
        },
        consistency: Some(read.consistency()?),
        purpose: read.here.purpose.clone(),
    };
    let session = Session::open(global, Usual::Nobody)?;
    Ok(session
        .client
        .get_card_status(session.node.as_deref(), request)
        .await?
        .answer)
}

/// A status as JSON, as text and as an exit code.
fn render(status: &v1::GetCardStatusResponse) -> (cards::Status, String, Exit) {
    let validity = json::word(status.validity().as_str_name(), "CARD_VALIDITY_");
    let (serial, expires) = (status.serial, status.expires.as_ref().map(json::date));
    let (mut text, exit) = match status.validity() {
        CardValidity::Valid => (format!("Card {serial} is valid."), Exit::Done),
        CardValidity::Unknown => (
            "No such card has been delivered or imported.".to_owned(),
            Exit::NotFound,
        ),
        CardValidity::NotDelivered => (
            format!("Card {serial} awaits delivery and is not valid until then."),
            Exit::Rejected,
        ),
        _ if status.holder_differs => (
            "The card is NOT valid: the scanned name, sex, address or a date is wrong.".to_owned(),
            Exit::Rejected,
        ),
        CardValidity::NotValid => (format!("Card {serial} is NOT valid."), Exit::Rejected),
        _ => (
            format!(
                "Card {serial} is NOT valid: {}.",
                validity.replace('_', " ")
            ),
            Exit::Rejected,
        ),
    };
    text.extend(expires.as_ref().map(|day| format!(" Expiry date: {day}.")));
    if status.specimen {
        text.push_str("\nSPECIMEN. The card has no legal effect.");
    }
    if status.outdated {
        text.push_str("\nIts name, birth date or sex no longer matches the record.");
    }
    let shape = cards::Status::of(status);
    (
        shape,
        format!("{text}\n{}", as_of::sentence(status.as_of.as_ref())),
        exit,
    )
}

pub(super) async fn status(global: &Global, arguments: &Status) -> Result<Exit, Failure> {
    let (pin, serial, scanned) = arguments.identify(true)?;
    let status = read_status(global, &arguments.read, pin, serial, &scanned).await?;
    if status.scan_garbled {
        return Err(garbled());
    }
    if serial == 0 && scanned.holder.is_some() && status.issued.is_none() {
        return Err(Failure::usage(
            "this node's release cannot check a card that has no serial",
        ));
    }
    let (shape, mut text, exit) = render(&status);
    let is_scan = scanned.holder.is_some() || !scanned.mrz.is_empty();
    if is_scan && status.validity() == CardValidity::Valid && !status.holder_matches {
        text.push_str("\nWARNING: the scanned name or birth date could not be compared.");
    }
    if status.residence_unconfirmed {
        text.push_str("\nWARNING: the scanned address could not be confirmed.");
    }
    global.output().answer(&shape, || text);
    Ok(exit)
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Verified<'a> {
    serial: u64,
    signer: &'a str,
    specimen: bool,
    /// Null with `--offline`.
    status: Option<cards::Status>,
}

pub(super) async fn verify(global: &Global, arguments: &Verify) -> Result<Exit, Failure> {
    let csca = std::fs::read(&arguments.csca)
        .map_err(|error| Failure::usage(format!("cannot read --csca: {error}")))?;
    let trust =
        Trust::new(&csca, &arguments.crl).map_err(|error| Failure::because(Exit::Usage, &error))?;
    let package = banyan_card::verify(&arguments.package, &trust);
    let package = package.map_err(|error| match error {
        VerifyError::Read { .. }
        | VerifyError::Trust(TrustError::NoCrl | TrustError::StaleCrl(_)) => {
            Failure::because(Exit::Usage, &error)
        }
        _ => Failure::because(Exit::Rejected, &error),
    })?;
    let (status, text, exit) = if arguments.offline {
        (
            None,
            "The card's current status was not checked.".to_owned(),
            Exit::Done,
        )
    } else {
        let (read, scanned) = (&arguments.read, Scanned::default());
        let status = read_status(global, read, package.pin, package.serial, &scanned).await?;
        // The registry cannot recognise a specimen that was leased below feature level 5.
        if package.specimen
            && !status.specimen
            && !is_specimen_cluster(&Session::open(global, Usual::Nobody)?).await?
        {
            let message = "the card is a specimen, which is never valid in a real cluster";
            return Err(Failure::new(Exit::Rejected, message));
        }
        let recorded = status.digest[..] == package.digest;
        if !recorded && !status.digest.is_empty() {
            return Err(Failure::new(
                Exit::Rejected,
                "the registry recorded a different package under this serial",
            ));
        }
        let (shape, text, exit) = render(&status);
        let awaited =
            arguments.undelivered && recorded && status.validity() == CardValidity::NotDelivered;
        (Some(shape), text, if awaited { Exit::Done } else { exit })
    };
    let shape = Verified {
        serial: package.serial,
        signer: &package.signer,
        specimen: package.specimen,
        status,
    };
    let specimen = if package.specimen { ", SPECIMEN" } else { "" };
    global.output().answer(&shape, || {
        format!(
            "Chain, signature and hashes verified (signer {}{specimen}).\n{text}",
            package.signer
        )
    });
    Ok(exit)
}
