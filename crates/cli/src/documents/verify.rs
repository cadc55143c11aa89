//! `banyan document verify`.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use banyan_document::words::Language::English;
use banyan_document::{Invalid, KEY_SET_FILE, KeySet, SLIP, bare_code, is_legacy};
use banyan_domain::Timestamp;
use banyan_wire::cards::given;
use banyan_wire::json::{AsOf, word};
use banyan_wire::v1::{self, DocumentValidity as Validity};
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;
use time::OffsetDateTime;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::note;
use crate::shell::session::{Session, Usual, contexts_file};

const FILE_BYTES_MAX: u64 = 16 << 20;

#[derive(Debug, Args)]
pub(crate) struct Verify {
    /// The scanned text or URL, a file that holds it, an issued PDF, or - for standard input
    #[arg(value_name = "CODE_OR_FILE")]
    source: String,
    /// Check offline against these published keys [default: with --as, ask the registry;
    /// otherwise use the keys beside the contexts file]
    #[arg(long, value_name = "FILE")]
    keys: Option<PathBuf>,
    /// Purpose of an online check, stored in the access record
    #[arg(long, value_name = "TEXT", default_value = "")]
    purpose: String,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape<'a> {
    validity: String,
    outbox_state: Option<String>,
    reason: Option<&'a str>,
    document: Option<&'a v1::IssuedDocument>,
    as_of: Option<AsOf>,
}

pub(super) async fn run(global: &Global, arguments: Verify) -> Result<Exit, Failure> {
    let code = bare_code(&scanned(&arguments.source)?);
    let is_online = arguments.keys.is_none() && global.principal.is_some();
    let response = if is_online {
        let Session { client, node, .. } = Session::open(global, Usual::Nobody)?;
        let request = v1::VerifyDocumentRequest {
            code,
            purpose: arguments.purpose,
        };
        client
            .verify_document(node.as_deref(), request)
            .await?
            .answer
    } else if is_legacy(&code) {
        return Err(
            Failure::usage("a code of release 0.2.0 holds no facts to check offline")
                .with_advice("Ask the registry: give --as, and no --keys."),
        );
    } else {
        offline(&key_set(global, arguments.keys)?, &code)
    };
    let (verdict, exit) = verdict(&response, is_online);
    let shape = Shape {
        validity: word(response.validity().as_str_name(), "DOCUMENT_VALIDITY_"),
        outbox_state: response
            .outbox_state
            .map(|_| word(response.outbox_state().as_str_name(), "OUTBOX_STATE_")),
        reason: given(response.reason.as_str()),
        document: response.document.as_ref(),
        as_of: response.as_of.as_ref().map(AsOf::of),
    };
    global.output().answer(&shape, || match &response.document {
        Some(document) => format!(
            "{}{verdict}\n\n{}",
            super::specimen(document),
            super::describe(document)
        ),
        None => verdict,
    });
    Ok(exit)
}

fn verdict(response: &v1::VerifyDocumentResponse, is_online: bool) -> (String, Exit) {
    if response.outbox_state.is_some() {
        if response.reason == "cut_off" {
            note("The node is cut off, so a later outcome may not have reached it.");
        }
        return outcome(response.outbox_state(), response.reason == "cancelled");
    }
    let cause = Invalid::ALL.iter().find(|it| it.word() == response.reason);
    let (text, exit) = match response.validity() {
        Validity::Valid if response.document.iter().all(|it| it.facts.is_empty()) => (
            "The code is valid, but only an office can see whose it is.",
            Exit::Done,
        ),
        Validity::Valid if cause.is_some() => (
            "The facts are valid. The key is revoked, so the issuer and date are unconfirmed.",
            Exit::Done,
        ),
        Validity::Valid => (
            "The document is valid. Compare these details with its pages.",
            Exit::Done,
        ),
        Validity::Authentic if response.document.iter().any(|it| it.kind == SLIP.name) => (
            "The signature is valid. This is an intake slip, NOT a registration.\n\
             Only an online check shows the outcome.",
            Exit::Done,
        ),
        Validity::Authentic if is_online => (
            "The signature matches, but the node is cut off and may lack a recent change.",
            Exit::Unavailable,
        ),
        Validity::Authentic => (
            "The signature is valid and the document is within its term. Compare these details \
             with its pages.\nOnly an online check shows whether they have changed since.",
            Exit::Done,
        ),
        Validity::Outdated => (
            "The document is outdated: its details have changed.",
            Exit::Rejected,
        ),
        Validity::Expired => ("The document has expired.", Exit::Rejected),
        Validity::Invalid | Validity::Unspecified => {
            let mut text = format!(
                "The document is NOT valid: {}.",
                cause.unwrap_or(&Invalid::Malformed)
            );
            if !is_online && cause == Some(&Invalid::RevokedKey) {
                text += "\nAn online check still confirms an honest document.";
            }
            return (text, Exit::Rejected);
        }
    };
    (text.into(), exit)
}

fn outcome(state: v1::OutboxState, is_cancelled: bool) -> (String, Exit) {
    let exit = match state {
        _ if is_cancelled => Exit::Rejected,
        v1::OutboxState::Accepted => Exit::Done,
        v1::OutboxState::Waiting | v1::OutboxState::Unspecified => Exit::Queued,
        v1::OutboxState::NeedsReview | v1::OutboxState::Withdrawn => Exit::Rejected,
    };
    let key = if is_cancelled {
        "cancelled"
    } else {
        state.as_str_name()
    };
    let help = format!("{key}.help");
    (
        format!("{}. {}", English.label(key), English.label(&help)),
        exit,
    )
}

fn offline(keys: &KeySet, code: &str) -> v1::VerifyDocumentResponse {
    let now = Timestamp(OffsetDateTime::now_utc().unix_timestamp() * 1_000);
    let mut response = v1::VerifyDocumentResponse::default();
    match keys.verify(code) {
        Ok(it) if !it.is_key_revoked => {
            let is_expired = it.claims.is_expired(now);
            response.set_validity(if is_expired {
                Validity::Expired
            } else {
                Validity::Authentic
            });
            response.document = Some(it.document(keys.is_specimen()));
        }
        refused => {
            response.set_validity(Validity::Invalid);
            response.reason = refused.err().unwrap_or(Invalid::RevokedKey).word().into();
        }
    }
    response
}

fn key_set(global: &Global, given: Option<PathBuf>) -> Result<KeySet, Failure> {
    let found = match given {
        Some(path) => Some(path),
        None => contexts_file(global)?
            .and_then(|contexts| {
                let beside = ["pki", "."].map(|it| contexts.with_file_name(it).join(KEY_SET_FILE));
                beside.into_iter().find(|it| it.is_file())
            })
            .inspect(|it| note(&format!("Using the keys in {}.", it.display()))),
    };
    let path = found.ok_or_else(|| {
        Failure::usage("name the published keys with --keys, or ask the registry with --as")
            .with_advice("The registry's public page has its keys at /verify/keys.json.")
    })?;
    let name = path.display().to_string();
    KeySet::parse(&decode(&read(&name, File::open(&path))?))
        .map_err(|error| Failure::usage(format!("{name}: {error}")))
}

fn scanned(source: &str) -> Result<String, Failure> {
    let is_code = source.len() > 255
        || ["eyJ", "BNY1.", "https:"]
            .iter()
            .any(|it| source.starts_with(it));
    let bytes = match source {
        "-" => read("standard input", Ok(io::stdin()))?,
        _ if is_code && !Path::new(source).exists() => return Ok(source.into()),
        _ => read(source, File::open(source)).map_err(|failure| {
            failure.with_advice(
                "Pass the PDF, or the text of its QR code. The printed number cannot be checked.",
            )
        })?,
    };
    if [&b"%PDF"[..], b"\x89PNG", b"\xff\xd8"]
        .iter()
        .any(|it| bytes.starts_with(it))
    {
        return banyan_card::sheet::embedded_code(&bytes).ok_or_else(|| {
            Failure::usage("the file is an image, or a PDF with no code in its properties")
                .with_advice("Scan its QR code, for example with zbarimg, and pass the text.")
        });
    }
    Ok(decode(&bytes))
}

pub(crate) fn read(name: &str, opened: io::Result<impl Read>) -> Result<Vec<u8>, Failure> {
    let mut bytes = Vec::new();
    let length = opened
        .and_then(|it| it.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes))
        .map_err(|error| Failure::new(Exit::NotFound, format!("cannot read {name}: {error}")))?;
    if length as u64 > FILE_BYTES_MAX {
        return Err(Failure::usage(format!(
            "{name} is larger than {} MiB",
            FILE_BYTES_MAX >> 20
        )));
    }
    Ok(bytes)
}

/// Codes and keys are ASCII, so dropping zero bytes reads the UTF-16 that PowerShell writes.
fn decode(bytes: &[u8]) -> String {
    match bytes {
        [0xff, 0xfe, rest @ ..] | [0xfe, 0xff, rest @ ..] => {
            String::from_utf8_lossy(rest).replace('\0', "")
        }
        _ => String::from_utf8_lossy(bytes).into_owned(),
    }
}
