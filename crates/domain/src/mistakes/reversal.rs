//! Commands that take back what was entered in error, and the reasons for refusing them.

use std::fmt;

use crate::values::codes::coded;
use crate::{
    CalendarDate, CommandName, DeathDate, PersonId, PersonRef, Reason, ReformNumber, VersionNumber,
};

/// How a command that was entered in error is taken back: a column of the command table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reversal {
    /// With [`RevertEvent`], by an office and a document that could enter this other command.
    Revert(CommandName),
    /// Like [`Self::Revert`], at another officer's request.
    RevertByTwo(CommandName),
    /// With this command.
    By(CommandName),
    /// It cannot be taken back, for this reason.
    Never(&'static str),
}

coded! {
    /// A step towards taking back an event.
    RevertStep {
        /// Takes the event back, or corrects its date.
        Revert = 1 "REVERT",
        /// Asks another officer to do so.
        Request = 2 "REQUEST",
        /// Withdraws or declines the request.
        Withdraw = 3 "WITHDRAW",
    }
}

/// Takes back an event in a person's history, or corrects its date.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RevertEvent {
    /// The step.
    pub step: RevertStep,
    /// Whose history. The record may be voided.
    pub whose: PersonRef,
    /// The version that the event made.
    pub event: VersionNumber,
    /// The right date, if the event stays. Only a death may have a year alone.
    pub date: Option<DeathDate>,
    /// Why.
    pub reason: Reason,
}

impl RevertEvent {
    /// Returns the command that takes an event back.
    #[must_use]
    pub const fn new(
        step: RevertStep,
        whose: PersonRef,
        event: VersionNumber,
        reason: Reason,
    ) -> Self {
        Self {
            step,
            whose,
            event,
            date: None,
            reason,
        }
    }
}

/// Corrects the number of an entry's source document. The command's own document is the right one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CorrectDocument {
    /// Whose history.
    pub whose: PersonRef,
    /// The version that the entry made.
    pub event: VersionNumber,
    /// Why.
    pub reason: Reason,
}

/// Withdraws a reform that is not yet in force. It keeps its number and its country codes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WithdrawReform {
    /// The reform.
    pub number: ReformNumber,
    /// Why.
    pub reason: Reason,
}

coded! {
    /// Why an entry cannot be taken back or given another date.
    RevertRule {
        /// The number is wrong.
        NotFound = 1 "there is no such version or reform",
        /// It no longer counts.
        AlreadyReverted = 2 "this has already been taken back",
        /// The command table gives another way, or none.
        NotReversible = 3 "this kind of entry cannot be taken back from the history",
        /// The version entered nothing of its own.
        NoEvent = 4 "this version changes nothing, or only follows an upgrade or an event in a relative's history",
        /// Something that was entered later depends on it.
        HasDependent = 5 "a later entry depends on it, and must be taken back first",
        /// It holds for all time.
        Undated = 6 "this event has no date that could be corrected",
        /// The new date is the old one.
        SameDate = 7 "the event already has this date",
        /// Only a death may have a year alone.
        NeedsDay = 8 "the date of this event needs a day and a month",
        /// An event cannot follow its own registration.
        AfterEntry = 9 "the date is after the day on which the event was entered",
        /// The event needed two officers.
        NeedsRequest = 10 "this needs two officers: one requests it, and another one confirms the same request",
        /// A record has one open request at a time.
        AlreadyRequested = 11 "a request to take back an event of this record is already open",
        /// There is nothing to withdraw.
        NotRequested = 12 "nobody has asked to take back this event",
        /// Addresses may rely on the reform.
        InForce = 13 "the reform is in force: enter another reform that changes the units back",
        /// A later reversal or another final entry depends on it.
        HasFinalDependent = 14 "a later entry depends on it and is final, so enter the right facts as a new event",
        /// The version may be one of a record that was merged into another.
        Merged = 15 "this record was merged: part it to reach its own events, or use the kept record's PIN for that record's",
        /// The new number is the old one.
        SameDocument = 22 "the entry already cites this document",
        /// The numbers of an office's documents are its own affair.
        OtherOffice = 23 "only the office that made the entry, or one above it, can correct its document",
    }
}

/// The entry that a refusal names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum EntryRef {
    /// An event in a person's history.
    Event {
        /// Whose history.
        person: PersonId,
        /// The version that it made.
        version: VersionNumber,
        /// Its command.
        command: CommandName,
        /// The day on which it was entered.
        entered: CalendarDate,
    },
    /// A reform of the units.
    Reform(ReformNumber),
}

impl fmt::Display for EntryRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Event {
                person,
                version,
                command,
                entered,
            } => {
                write!(
                    f,
                    "{command}, version {version} of record R{person}, entered on {entered}"
                )
            }
            Self::Reform(number) => write!(f, "reform {}", number.0),
        }
    }
}

/// Returns the message of a refusal.
pub(crate) fn message(rule: RevertRule, entry: Option<&EntryRef>) -> String {
    let detail = match (rule, entry) {
        (_, None) => return rule.label().to_owned(),
        (RevertRule::NotReversible, Some(EntryRef::Event { command, .. })) => {
            match command.metadata().reversal {
                Reversal::By(other) => format!("{command} is reversed by {other}"),
                Reversal::Never(reason) => reason.to_owned(),
                _ => ENTER_AGAIN.to_owned(),
            }
        }
        (_, Some(entry)) => entry.to_string(),
    };
    format!("{}: {detail}", rule.label())
}

pub(crate) const ENTER_AGAIN: &str =
    "enter the event again, or correct the date of the original event";
