//! Voiding a record.

use banyan_domain::{Command, ImportId, PersonRef, Text, VoidRecord, VoidStep};

use super::Faults;
use crate::gather::Gather;
use crate::v1::{self, command::Kind};

pub(super) fn read(step: VoidStep, record: &v1::VoidRecord) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let whose = gather.value("pin", PersonRef::parse(&record.pin));
    let reason = gather.value("reason", Text::new(&record.reason));
    let import = gather.optional("import_id", &record.import_id, ImportId::parse);
    gather.finish(whose.zip(reason).map(|(whose, reason)| {
        Command::VoidRecord(Box::new(VoidRecord {
            step,
            whose,
            import,
            reason,
        }))
    }))
}

pub(super) fn to_kind(record: &VoidRecord) -> Kind {
    let message = Box::new(v1::VoidRecord {
        pin: record.whose.text(),
        reason: record.reason.as_str().to_owned(),
        import_id: record.import.map(|it| it.to_string()).unwrap_or_default(),
    });
    match record.step {
        VoidStep::Request => Kind::RequestVoid(message),
        VoidStep::Confirm => Kind::ConfirmVoid(message),
        VoidStep::Withdraw => Kind::WithdrawVoid(message),
    }
}
