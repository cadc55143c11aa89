//! Commands about scans between the wire and the domain, and the names of their objects.

use banyan_domain::registers::attachments::{
    AttachmentCommand, AttachmentId, AttachmentStep, Hour, Upload,
};
use banyan_domain::values::Fault;
use banyan_domain::{Command, PersonRef, Reason};

use crate::gather::Gather;
use crate::v1::{self, command::Kind};

/// The directory of all scans, in the image store and in a backup repository.
pub const DIRECTORY: &str = "attachments";

/// The directory of one hour's uploads.
#[must_use]
pub fn hour_prefix(hour: Hour) -> String {
    format!("{DIRECTORY}/{}", hour.0)
}

/// The name of a scan's object.
#[must_use]
pub fn object_name(id: AttachmentId) -> String {
    format!("{}/{id}", hour_prefix(id.hour()))
}

pub(crate) fn read_attach(attach: &v1::AttachScan) -> Result<Command, Vec<Fault>> {
    let mut gather = Gather::default();
    let upload = gather.value("upload", Upload::parse(&attach.upload));
    let note = gather.optional("description", &attach.description, Reason::new);
    finish(
        gather,
        &attach.pin,
        upload.map(AttachmentStep::Attach),
        note,
    )
}

pub(crate) fn read_withdraw(withdraw: &v1::WithdrawScan) -> Result<Command, Vec<Fault>> {
    let mut gather = Gather::default();
    let id = gather.value("id", AttachmentId::parse(&withdraw.id));
    let note = gather.value("reason", Reason::new(&withdraw.reason));
    finish(
        gather,
        &withdraw.pin,
        id.map(AttachmentStep::Withdraw),
        note,
    )
}

fn finish(
    mut gather: Gather,
    pin: &str,
    step: Option<AttachmentStep>,
    note: Option<Reason>,
) -> Result<Command, Vec<Fault>> {
    let whose = gather.value("pin", PersonRef::parse(pin));
    let (whose, step) = gather.finish(whose.zip(step))?;
    let command = AttachmentCommand { whose, step, note };
    Ok(Command::Attachment(Box::new(command)))
}

pub(crate) fn to_kind(command: &AttachmentCommand) -> Kind {
    let pin = command.whose.text();
    let note = command.note.as_ref().map_or("", Reason::as_str).to_owned();
    match command.step {
        AttachmentStep::Attach(upload) => Kind::AttachScan(Box::new(v1::AttachScan {
            pin,
            upload: upload.to_string(),
            description: note,
        })),
        AttachmentStep::Withdraw(id) => Kind::WithdrawScan(Box::new(v1::WithdrawScan {
            pin,
            id: id.to_string(),
            reason: note,
        })),
    }
}
