//! `banyan attachment`: scans of the documents that support an event.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use banyan_domain::registers::attachments::BYTES_MAX;
use banyan_wire::json::Accepted;
use banyan_wire::json::attachments::{Attachment, Attachments};
use banyan_wire::v1::{self, DocumentKind, LegalBasis, command::Kind};
use clap::{Args, Subcommand};
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{Faults, whose};
use crate::shell::new_file::NewFile;
use crate::shell::output::{table, text_of};
use crate::shell::read::Read;
use crate::shell::session::{Session, Usual};
use crate::shell::write::{Filing, check, decide, report, uuid_of};
use crate::shell::{as_of, moment};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Attach a scan to an event in a person's history
    Add(Add),
    /// List a person's scans
    List {
        #[command(flatten)]
        person: Person,
        #[command(flatten)]
        read: Read,
    },
    /// Save a scan to a file; the read is logged
    Get(Get),
    /// Withdraw a wrongly attached scan; only the centre can then read it
    Withdraw(Withdraw),
}

#[derive(Debug, Args)]
pub(crate) struct Person {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
}

#[derive(Debug, Args)]
pub(crate) struct Add {
    #[command(flatten)]
    person: Person,
    /// JPEG, PNG or PDF of at most 7 MiB
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// The event's version number in `person history` [default: the newest]
    #[arg(long, value_name = "VERSION", value_parser = clap::value_parser!(u32).range(1..))]
    event: Option<u32>,
    /// What the scan shows
    #[arg(long, value_name = "WORDS")]
    description: Option<String>,
    #[command(flatten)]
    filing: Filing,
}

#[derive(Debug, Args)]
pub(crate) struct Get {
    #[command(flatten)]
    person: Person,
    /// The scan, as `attachment list` shows it
    #[arg(value_name = "ID")]
    id: String,
    /// File to create
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    /// Reason for the read, stored in the access log
    #[arg(long, value_name = "WORDS")]
    purpose: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct Withdraw {
    #[command(flatten)]
    person: Person,
    /// The scan, as `attachment list` shows it
    #[arg(value_name = "ID")]
    id: String,
    /// Brief reason, stored with the scan
    #[arg(long, value_name = "WORDS")]
    reason: String,
    #[command(flatten)]
    filing: Filing,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Attached<'a> {
    #[serde(flatten)]
    accepted: Accepted,
    /// The id of the scan.
    attachment: &'a str,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    match command {
        Command::Add(arguments) => add(global, arguments).await,
        Command::List { person, read } => list(global, &person, read).await,
        Command::Get(arguments) => get(global, arguments).await,
        Command::Withdraw(it) => {
            let (pin, id, reason) = (whose(&it.person.pin)?, it.id, it.reason);
            let kind = Kind::WithdrawScan(Box::new(v1::WithdrawScan { pin, id, reason }));
            let form = (LegalBasis::Correction, DocumentKind::Other);
            it.filing.send(global, form, kind, Faults::default()).await
        }
    }
}

fn read_scan(path: &Path) -> Result<Vec<u8>, Failure> {
    let mut content = Vec::new();
    let read =
        File::open(path).and_then(|it| it.take(BYTES_MAX as u64 + 1).read_to_end(&mut content));
    // The path is left out, because files are often named after a person.
    match read {
        Ok(..=BYTES_MAX) => Ok(content),
        Ok(_) => Err(
            Failure::usage(format!("the file exceeds {} MiB", BYTES_MAX >> 20))
                .with_advice("Scan at a lower resolution, or split the file."),
        ),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            Err(Failure::new(Exit::NotFound, "the file does not exist"))
        }
        Err(error) => Err(Failure::usage(format!("cannot read the file: {error}"))),
    }
}

async fn add(global: &Global, add: Add) -> Result<Exit, Failure> {
    let (pin, Filing { paper, write }) = (whose(&add.person.pin)?, add.filing);
    let request = v1::PutAttachmentRequest {
        pin: pin.clone(),
        version: add.event.unwrap_or(0),
        content: read_scan(&add.file)?.into(),
        dry_run: write.dry_run,
    };
    let session = Session::open(global, Usual::Nobody)?;
    let stored = session
        .client
        .put_attachment(session.node.as_deref(), request);
    let v1::PutAttachmentResponse {
        upload,
        id,
        version,
    } = stored.await?.answer;
    let description = add.description.unwrap_or_default();
    let kind = Kind::AttachScan(Box::new(v1::AttachScan {
        pin,
        upload,
        description,
    }));
    let mut faults = Faults::default();
    let command = paper.carries(
        (LegalBasis::Collection, DocumentKind::Other),
        kind,
        &mut faults,
    );
    check(&command, faults.0)?;
    let (session, key, outcome) = decide(global, &write, command).await?;
    match &outcome.result {
        Some(v1::outcome::Result::Accepted(accepted)) if !write.dry_run => {
            let shape = Attached {
                accepted: Accepted::of(&outcome, accepted, uuid_of(&key), false),
                attachment: &id,
            };
            global.output().answer(&shape, || {
                format!("Scan {id} is attached to version {version} of the record.")
            });
            Ok(Exit::Done)
        }
        _ => report(global, &session, &write, &key, &outcome).await,
    }
}

async fn list(global: &Global, person: &Person, read: Read) -> Result<Exit, Failure> {
    let request = v1::ListAttachmentsRequest {
        pin: whose(&person.pin)?,
        consistency: Some(read.consistency()?),
        purpose: read.here.purpose,
    };
    let session = Session::open(global, Usual::Nobody)?;
    let found = session
        .client
        .list_attachments(session.node.as_deref(), request)
        .await?
        .answer;
    global.output().answer(&Attachments::of(&found), || {
        let mut rows = table(["id", "event", "file", "attached", "description"]);
        for scan in &found.attachments {
            let by = scan.attached.clone().unwrap_or_default();
            rows.add_row([
                scan.id.clone(),
                format!(
                    "{}\nR{}, version {}",
                    scan.event, scan.person_id, scan.version
                ),
                format!(
                    "{}\n{} KiB",
                    scan.media_type,
                    scan.size_bytes.div_ceil(1024)
                ),
                format!("{}\n{}", moment::local(by.time_ms), by.principal),
                scan.withdrawn
                    .as_ref()
                    .map_or(by.reason, |it| format!("withdrawn: {}", it.reason)),
            ]);
        }
        let text = if found.attachments.is_empty() {
            "No scans.".to_owned()
        } else {
            text_of(&rows)
        };
        format!("{text}\n{}", as_of::sentence(found.as_of.as_ref()))
    });
    Ok(Exit::Done)
}

async fn get(global: &Global, get: Get) -> Result<Exit, Failure> {
    let request = v1::GetAttachmentRequest {
        pin: whose(&get.person.pin)?,
        id: get.id,
        purpose: get.purpose.unwrap_or_default(),
    };
    let file = NewFile::create(&get.out)?;
    let session = Session::open(global, Usual::Nobody)?;
    let found = session
        .client
        .get_attachment(session.node.as_deref(), request)
        .await?
        .answer;
    file.publish(&found.content)?;
    let scan = found.attachment.unwrap_or_default();
    global.output().answer(&Attachment::of(&scan), || {
        format!("Wrote {} bytes ({}).", scan.size_bytes, scan.media_type)
    });
    Ok(Exit::Done)
}
