//! Reads of receipts, and of the outcomes and records that they lead to.

use super::{Receipt, Tracking};
use crate::person::told;
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::{Accepted, CommandName, MadeVersion, Outcome, PersonVersion, Verdict, View, ViewFault};

impl Receipt {
    /// The outcome as it was decided.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn outcome(&self, view: &dyn View) -> Result<Outcome, ViewFault> {
        outcome_of(view, self.kind, &self.stored.verdict)
    }

    /// The current record of the person whom an accepted command was about, following merges.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn person(&self, view: &dyn View) -> Result<Option<PersonVersion>, ViewFault> {
        let mut record = match self.stored.verdict {
            Verdict::Accepted { person, .. } => view.version(person)?,
            Verdict::Stayed { made, .. } => view.version(made.person)?,
            _ => None,
        };
        while let Some(kept) = record.as_ref().and_then(PersonVersion::merged_into) {
            record = view.version(kept)?;
        }
        Ok(record)
    }
}

/// The receipt of a queued command, once it has been decided.
///
/// # Errors
/// The state cannot be read.
pub fn receipt(view: &dyn View, tracking: Tracking) -> Result<Option<Receipt>, ViewFault> {
    read(view, &DirectoryKey::Receipt(tracking))
}

/// The [`receipt`], or else that of the direct request that was accepted under the same key.
///
/// # Errors
/// The state cannot be read.
pub fn receipt_or_direct(
    view: &dyn View,
    tracking: Tracking,
) -> Result<Option<Receipt>, ViewFault> {
    match receipt(view, tracking)? {
        None => read(view, &DirectoryKey::DirectOutcome(tracking)),
        found => Ok(found),
    }
}

pub(crate) fn read(view: &dyn View, key: &DirectoryKey) -> Result<Option<Receipt>, ViewFault> {
    Ok(match view.directory_value(key)? {
        Some(DirectoryValue::Receipt(receipt)) => Some(*receipt),
        _ => None,
    })
}

/// Rebuilds the outcome of a queueable command.
pub(crate) fn outcome_of(
    view: &dyn View,
    kind: CommandName,
    verdict: &Verdict,
) -> Result<Outcome, ViewFault> {
    let damaged = || ViewFault::Unreadable("a receipt leads to no version or stay".into());
    let (result, position, time) = match verdict.clone() {
        Verdict::Rejected {
            rejection,
            position,
            time,
            ..
        } => (Err(rejection), position, time),
        Verdict::Stayed {
            made,
            position,
            time,
            ..
        } => (Ok(Accepted::Stay(made)), position, time),
        Verdict::Accepted {
            person, version, ..
        } => {
            let made = view.version_at(person, version)?.ok_or_else(damaged)?;
            let mut findings = told::told_by_name(kind, &made);
            if view.version(person)?.is_some_and(|it| it.is_voided()) {
                findings.push(told::voided());
            }
            let accepted = Accepted::Version(MadeVersion {
                person,
                pin: made.pin,
                version,
                findings,
            });
            (Ok(accepted), made.provenance.position, made.provenance.time)
        }
        _ => return Err(damaged()),
    };
    Ok(Outcome {
        result,
        position,
        time,
        replayed: true,
    })
}
