//! Officers as persons on record.

use banyan_domain::{Command, NameOfficer, Pin, Principal};

use super::{Faults, read_decision};
use crate::gather::Gather;
use crate::v1::{self, command::Kind};

pub(super) fn read(name: &v1::NameOfficer) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let principal = gather.optional("principal", &name.principal, Principal::new);
    let decision = read_decision(Pin::parse(&name.pin), name.expected_version, &name.reason);
    let decision = gather.nested("", decision);
    let whole = decision.map(|(pin, expected_version, reason)| {
        Command::NameOfficer(Box::new(NameOfficer {
            pin,
            expected_version,
            principal,
            reason,
        }))
    });
    gather.finish(whole)
}

pub(super) fn to_kind(name: &NameOfficer) -> Kind {
    Kind::NameOfficer(Box::new(v1::NameOfficer {
        pin: name.pin.as_str().to_owned(),
        expected_version: name.expected_version.get(),
        principal: name
            .principal
            .as_ref()
            .map_or("", Principal::as_str)
            .to_owned(),
        reason: name.reason.as_str().to_owned(),
    }))
}
