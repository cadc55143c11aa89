//! Outcomes for the wire.

use banyan_domain::{Accepted, Outcome, ReformNumber};
use bytes::Bytes;

use crate::cards::made_to_wire;
use crate::errors::rejected_to_wire;
use crate::person::{finding_to_wire, pin_to_wire};
use crate::v1::{self, outcome::Result as Verdict};

/// An outcome as clients see it.
#[must_use]
pub fn outcome_to_wire(outcome: &Outcome) -> v1::Outcome {
    let verdict = match &outcome.result {
        Ok(accepted) => Verdict::Accepted(accepted_to_wire(accepted)),
        Err(rejection) => Verdict::Rejected(rejected_to_wire(rejection)),
    };
    v1::Outcome {
        result: Some(verdict),
        position: outcome.position.index,
        term: outcome.position.term,
        time_ms: outcome.time.get(),
        replayed: outcome.replayed,
        // The serving node knows its cluster.
        token: Bytes::new(),
        row: None,
    }
}

/// The wire form of what a command made.
#[must_use]
pub fn accepted_to_wire(accepted: &Accepted) -> v1::Accepted {
    match accepted {
        Accepted::Version(made) => v1::Accepted {
            person_id: made.person.get(),
            pin: pin_to_wire(made.pin.as_ref()),
            version: made.version.get(),
            findings: made.findings.iter().map(finding_to_wire).collect(),
            ..v1::Accepted::default()
        },
        Accepted::Stay(made) => v1::Accepted {
            stay: made.stay.get(),
            version: made.version.get(),
            late: made.late,
            stays: made.stays().map(|stay| stay.get()).collect(),
            ..v1::Accepted::default()
        },
        Accepted::Card(made) => v1::Accepted {
            card: Some(made_to_wire(made)),
            ..v1::Accepted::default()
        },
        Accepted::Recorded(_, number) => v1::Accepted {
            version: *number,
            ..v1::Accepted::default()
        },
        Accepted::CardSettings => v1::Accepted::default(),
        Accepted::Reform(ReformNumber(reform)) => v1::Accepted {
            reform: *reform,
            ..v1::Accepted::default()
        },
    }
}
