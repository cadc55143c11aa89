//! Taking back an event or a reform, and correcting an entry's document.

use banyan_domain::{
    Command, CorrectDocument, PersonRef, ReformNumber, RevertEvent, RevertStep, Text,
    VersionNumber, WithdrawReform,
};

use super::Faults;
use crate::gather::Gather;
use crate::person::{birth_date_to_wire, read_birth_date};
use crate::v1::{self, command::Kind};

pub(super) fn read(step: RevertStep, revert: &v1::RevertEvent) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let whose = gather.value("pin", PersonRef::parse(&revert.pin));
    if revert.version == 0 {
        gather.missing("version");
    }
    let date = gather.maybe("date", revert.date.as_ref(), read_birth_date);
    let reason = gather.value("reason", Text::new(&revert.reason));
    gather.finish(whose.zip(reason).map(|(whose, reason)| {
        let mut command = RevertEvent::new(step, whose, VersionNumber(revert.version), reason);
        command.date = date;
        Command::RevertEvent(Box::new(command))
    }))
}

pub(super) fn to_kind(revert: &RevertEvent) -> Kind {
    let message = Box::new(v1::RevertEvent {
        pin: revert.whose.text(),
        version: revert.event.get(),
        date: revert.date.map(birth_date_to_wire),
        reason: revert.reason.as_str().to_owned(),
    });
    match revert.step {
        RevertStep::Revert => Kind::RevertEvent(message),
        RevertStep::Withdraw => Kind::WithdrawRevert(message),
        RevertStep::Request => Kind::RequestRevert(message),
    }
}

pub(super) fn read_correction(correct: &v1::CorrectDocument) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let whose = gather.value("pin", PersonRef::parse(&correct.pin));
    if correct.version == 0 {
        gather.missing("version");
    }
    let reason = gather.value("reason", Text::new(&correct.reason));
    gather.finish(whose.zip(reason).map(|(whose, reason)| {
        let event = VersionNumber(correct.version);
        Command::CorrectDocument(Box::new(CorrectDocument {
            whose,
            event,
            reason,
        }))
    }))
}

pub(super) fn correction_to_kind(correct: &CorrectDocument) -> Kind {
    Kind::CorrectDocument(Box::new(v1::CorrectDocument {
        pin: correct.whose.text(),
        version: correct.event.get(),
        reason: correct.reason.as_str().to_owned(),
    }))
}

pub(super) fn read_withdrawal(withdraw: &v1::WithdrawReform) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    if withdraw.number == 0 {
        gather.missing("number");
    }
    let reason = gather.value("reason", Text::new(&withdraw.reason));
    let number = ReformNumber(withdraw.number);
    let command = reason.map(|reason| WithdrawReform { number, reason });
    gather.finish(command.map(Box::new).map(Command::WithdrawReform))
}

pub(super) fn withdrawal_to_kind(withdraw: &WithdrawReform) -> Kind {
    Kind::WithdrawReform(Box::new(v1::WithdrawReform {
        number: withdraw.number.0,
        reason: withdraw.reason.as_str().to_owned(),
    }))
}
