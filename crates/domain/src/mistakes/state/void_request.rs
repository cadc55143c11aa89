//! The open request to void a record. Its finding names the version that made it.

use crate::engine::gates::Feature;
use crate::sharing::drafts::open_deletions;
use crate::{Finding, FindingCode, PersonVersion, VersionNumber, View, ViewFault};

/// The finding's field is this prefix and the number.
const VERSIONS: &str = "versions.";

impl PersonVersion {
    /// The version that made the open request to void this record.
    pub(crate) fn void_request(&self) -> Option<VersionNumber> {
        let finding = self
            .findings
            .iter()
            .find(|it| it.code == FindingCode::VoidRequested)?;
        finding
            .field
            .strip_prefix(VERSIONS)?
            .parse()
            .ok()
            .map(VersionNumber)
    }

    /// Makes this version the request to void the record.
    pub(crate) fn request_void(&mut self) {
        self.revision.releases_pin = false;
        let field = format!("{VERSIONS}{}", self.version);
        self.findings
            .push(Finding::new(FindingCode::VoidRequested, &field));
    }

    /// Withdraws or declines the request.
    pub(crate) fn withdraw_void(&mut self) {
        self.revision.releases_pin = false;
        self.findings
            .retain(|it| it.code != FindingCode::VoidRequested);
    }
}

/// Returns the version that made the open request to void a record.
///
/// # Errors
/// The state cannot be read.
pub fn requesting_version(
    view: &dyn View,
    record: &PersonVersion,
) -> Result<Option<PersonVersion>, ViewFault> {
    record
        .void_request()
        .map_or(Ok(None), |it| view.version_at(record.person, it))
}

/// Whether a request to void the record is open that was not made to undo its import. A request
/// from below feature level 4 does not say, and counts as an undo's unless it is a deletion.
///
/// # Errors
/// The state cannot be read.
pub fn has_request_outside_undo(
    view: &dyn View,
    record: &PersonVersion,
) -> Result<bool, ViewFault> {
    let Some(request) = requesting_version(view, record)? else {
        return Ok(false);
    };
    Ok(Feature::Reversals.is_on(view.features()?)
        && !request.revision.releases_pin
        && (request.entered.is_some() || !open_deletions(view, record)?.is_empty()))
}
