//! The two-officer rule for biometric searches: one approves a search, and another runs it once.
//!
//! Every province holds this state, so it names a search only by its hash.

use super::{DirectoryKey, DirectoryRule, DirectoryValue, DirectoryView as _, EntryId, EntryKind};
use crate::cards::Hash;
use crate::{Principal, Role, Timestamp, View, ViewFault};

const UNUSED_MAX: usize = 20;

/// Permission for one search.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Approval {
    /// The hash of the purpose, case number and images.
    pub search: Hash,
    /// The officer who approved it.
    pub approver: Principal,
    /// When it was given.
    pub time: Timestamp,
}

impl Approval {
    /// How long an approval can be used.
    pub const VALID_MS: i64 = 3_600_000;
}

/// Gives or uses an approval.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApprovalCommand {
    /// See [`Approval::search`].
    pub search: Hash,
    /// The officer who may search, or `None` if the submitter uses the approval.
    pub officer: Option<Principal>,
}

impl ApprovalCommand {
    /// Returns the approval that is given or used, and the searching officer's approvals afterwards.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn decide(
        &self,
        view: &dyn View,
        submitter: &Principal,
        now: Timestamp,
    ) -> Result<Result<(Approval, Vec<Approval>), DirectoryRule>, ViewFault> {
        let officer = self.officer.as_ref().unwrap_or(submitter);
        let stored = match view.directory_value(&DirectoryKey::Approvals(officer.clone()))? {
            Some(DirectoryValue::Approvals(stored)) => stored,
            _ => Vec::new(),
        };
        let mut valid = Vec::new();
        for approval in stored {
            // The age is negative after the registry's time was moved back.
            let age = now.get().saturating_sub(approval.time.get());
            if (0..Approval::VALID_MS).contains(&age)
                && are_colleagues(view, officer, &approval.approver)?
            {
                valid.push(approval);
            }
        }
        let found = valid.iter().position(|it| it.search == self.search);
        if self.officer.is_none() {
            let used = found.map(|at| valid.remove(at));
            return Ok(used.map(|it| (it, valid)).ok_or(DirectoryRule::NotApproved));
        }
        Ok(if !are_colleagues(view, officer, submitter)? {
            Err(DirectoryRule::SecondOfficer)
        } else if view.may_be_one_person(officer, submitter)? {
            Err(DirectoryRule::SameSponsor)
        } else if found.is_some() {
            Err(DirectoryRule::AlreadyApproved)
        } else if valid.len() >= UNUSED_MAX {
            Err(DirectoryRule::ApprovalsFull)
        } else {
            let given = Approval {
                search: self.search,
                approver: submitter.clone(),
                time: now,
            };
            valid.push(given.clone());
            Ok((given, valid))
        })
    }
}

/// Whether these are two different, active officers of one agency.
fn are_colleagues(view: &dyn View, one: &Principal, other: &Principal) -> Result<bool, ViewFault> {
    let agency = agency_of(view, one)?;
    Ok(one != other && agency.is_some() && agency == agency_of(view, other)?)
}

fn agency_of(view: &dyn View, officer: &Principal) -> Result<Option<EntryId>, ViewFault> {
    let active = view
        .entry(EntryKind::Officer, officer)?
        .filter(|it| !it.entry.suspended);
    let officer = active.as_ref().and_then(|it| it.entry.officer());
    Ok(officer
        .filter(|it| it.role == Role::Agency)
        .map(|it| it.organisation.clone()))
}
