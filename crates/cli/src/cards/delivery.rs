//! `banyan card deliver`, with the check of the holder's fingers.

use std::path::PathBuf;

use banyan_wire::errors::Code;
use banyan_wire::v1::{self, CardStep};
use clap::Args;

use super::steps::Step;
use crate::cards::biometric::fingers::read_fingers;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::session::{Session, Usual};
use crate::shell::write;

#[derive(Debug, Args)]
pub(crate) struct Deliver {
    /// New scans of the holder's fingers: one file, or a directory named as for `card capture`.
    /// Needed if the cluster has a matcher
    #[arg(long, value_name = "PATH", conflicts_with = "dry_run")]
    fingers: Option<PathBuf>,
    /// No finger can be scanned: ask the centre to allow the delivery
    #[arg(long, requires = "reason", conflicts_with_all = ["fingers", "dry_run"])]
    no_fingers: bool,
    #[command(flatten)]
    step: Step,
}

pub(super) async fn deliver(global: &Global, arguments: &Deliver) -> Result<Exit, Failure> {
    let entry = &arguments.step.entry;
    let step = arguments.step.read(CardStep::Deliver)?;
    let command = entry.command(step.clone())?;
    let images = arguments.fingers.as_deref().map(read_fingers).transpose()?;
    if images.is_some() || arguments.no_fingers {
        let request = v1::VerifyCardHolderRequest {
            pin: step.pin,
            serial: step.serial,
            office: command.office.clone(),
            document: command.document.clone().unwrap_or_default().number,
            reason: if arguments.no_fingers {
                step.reason
            } else {
                String::new()
            },
            images: images.unwrap_or_default(),
        };
        let session = Session::open(global, Usual::Nobody)?;
        match session
            .client
            .verify_card_holder(session.node.as_deref(), request)
            .await
        {
            Ok(verified) if verified.answer.matched => {}
            Ok(_) => {
                let text = "the holder was not verified, so the card is NOT delivered; the file awaits the centre's review";
                return Err(Failure::new(Exit::Rejected, text)
                    .with_advice("Keep the card. Once the centre has cleared the file, deliver it without --fingers or --no-fingers.")
                    .with_next("banyan card get -"));
            }
            // The earlier attempt may have delivered the card.
            Err(error) if entry.write.is_retry() && error.code() == Some(Code::CardRefused) => {}
            Err(error) => return Err(error.into()),
        }
    }
    write::submit(global, &entry.write, command).await
}
