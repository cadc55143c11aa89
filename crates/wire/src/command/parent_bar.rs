//! Bars on a parent's access to a child's documents.

use banyan_domain::registers::ParentBarCommand;
use banyan_domain::{Command, PersonRef, Pin, Reason};

use super::Faults;
use crate::gather::Gather;
use crate::v1::{self, command::Kind};

pub(super) fn read(barred: bool, bar: &v1::BarParent) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let child = gather.value("pin", PersonRef::parse(&bar.pin));
    let parent = gather.value("other_pin", Pin::parse(&bar.other_pin));
    let reason = gather.value("reason", Reason::new(&bar.reason));
    let whole = || {
        Some(Command::ParentBar(Box::new(ParentBarCommand {
            child: child?,
            parent: parent?,
            barred,
            reason: reason?,
        })))
    };
    gather.finish(whole())
}

pub(super) fn to_kind(command: &ParentBarCommand) -> Kind {
    let bar = Box::new(v1::BarParent {
        pin: command.child.text(),
        other_pin: command.parent.as_str().to_owned(),
        reason: command.reason.as_str().to_owned(),
    });
    if command.barred {
        Kind::BarParent(bar)
    } else {
        Kind::LiftParentBar(bar)
    }
}
