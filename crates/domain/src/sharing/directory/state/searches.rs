//! Checks the approval of a biometric search against the directory.

use crate::sharing::directory::{
    Approval, ApprovalCommand, DirectoryKey, DirectoryRule, DirectoryValue, DirectoryView as _,
    EntryId, EntryKind,
};
use crate::{Principal, Role, Timestamp, View, ViewFault};

const UNUSED_MAX: usize = 20;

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
