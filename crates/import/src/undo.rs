//! Undoes an import: one officer asks to void its untouched records, and another one decides.
//! Undoes an update in one step, because one officer may take back a correction.
//!
//! Each step takes only the records that still need it, so an interrupted one can be repeated.

use banyan_domain::{CommandName, FindingCode, RevertRule, VoidRule};
use banyan_wire::v1::{self, Cause, ErrorDetail, command::Kind};

const BATCH_RECORDS: usize = 200;

/// Where an imported record, or a change that an update made, stands.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UndoState {
    /// In force.
    Valid,
    /// In force, but an officer has asked to void it.
    Requested,
    /// Void.
    Voided,
    /// Merged into another record.
    Merged,
    /// The update's values are in force.
    Corrected,
    /// They have been taken back.
    Reverted,
    /// They are in a record that has since been merged or voided.
    Closed,
    /// The update gave the record its PIN, which is final.
    PinAssigned,
}

impl UndoState {
    /// The state of a record.
    #[must_use]
    pub fn of(record: &v1::PersonVersion) -> Self {
        let is_merge = |it: &v1::Link| it.tie() == v1::Tie::KeptRecord && it.ended.is_none();
        let is_request = |it: &v1::Finding| it.code == FindingCode::VoidRequested.label();
        if record.life_status() == v1::LifeStatus::Voided {
            Self::Voided
        } else if record.links.iter().any(is_merge) {
            Self::Merged
        } else if record.findings.iter().any(is_request) {
            Self::Requested
        } else {
            Self::Valid
        }
    }

    /// The state of a change that an update made.
    #[must_use]
    pub const fn of_entry(entry: &v1::UpdateEntry) -> Self {
        match (entry.stands, entry.closed, entry.assigned_pin) {
            (true, false, _) => Self::Corrected,
            (true, true, _) => Self::Closed,
            (false, _, true) => Self::PinAssigned,
            (false, _, false) => Self::Reverted,
        }
    }
}

/// A step of an undo.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UndoStep {
    /// Ask to void the records.
    Request,
    /// Void them, as a second officer.
    Approve,
    /// Withdraw or decline the request.
    Withdraw,
    /// Take back the corrections of an update. Send the newest first, under the update's id.
    Revert,
}

impl UndoStep {
    /// The command that takes the step.
    #[must_use]
    pub const fn command(self) -> CommandName {
        match self {
            Self::Request => CommandName::RequestVoid,
            Self::Approve => CommandName::VoidRecord,
            Self::Withdraw => CommandName::WithdrawVoid,
            Self::Revert => CommandName::RevertEvent,
        }
    }

    /// That command for a record. `version` is the one that an update's correction made.
    #[must_use]
    pub fn kind(self, record: v1::VoidRecord, version: u32) -> Kind {
        let record = Box::new(record);
        match self {
            Self::Request => Kind::RequestVoid(record),
            Self::Approve => Kind::ConfirmVoid(record),
            Self::Withdraw => Kind::WithdrawVoid(record),
            Self::Revert => Kind::RevertEvent(Box::new(v1::RevertEvent {
                pin: record.pin,
                version,
                date: None,
                reason: record.reason,
            })),
        }
    }

    /// Takes the step for open records, and returns the position and refusal of each that is kept.
    /// `command` makes a record's command, and `send` returns the refusals of a batch in order.
    ///
    /// # Errors
    /// The first error of `send`.
    pub async fn take<R, E, F: Future<Output = Result<Vec<Option<ErrorDetail>>, E>>>(
        self,
        records: &[R],
        command: impl Fn(&R) -> v1::Command,
        send: impl Fn(Vec<v1::Command>) -> F,
    ) -> Result<Vec<(usize, ErrorDetail)>, E> {
        let repeated = match self {
            Self::Request => Some(Cause::of("void", &VoidRule::AlreadyRequested)),
            Self::Approve => None,
            Self::Withdraw => Some(Cause::of("void", &VoidRule::NotRequested)),
            Self::Revert => Some(Cause::of("revert", &RevertRule::AlreadyReverted)),
        };
        let mut refusals = Vec::with_capacity(records.len());
        for batch in records.chunks(BATCH_RECORDS) {
            let commands = Vec::from_iter(batch.iter().map(&command));
            refusals.extend(send(commands).await?);
        }
        let kept = refusals
            .into_iter()
            .enumerate()
            .filter_map(|(at, refusal)| {
                let refusal =
                    refusal.filter(|it| !repeated.iter().any(|rule| it.causes.contains(rule)));
                Some((at, refusal?))
            });
        Ok(kept.collect())
    }
}
