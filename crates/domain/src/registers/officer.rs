//! Links a principal to a person's record, to detect conflicts of interest
//! (`docs/guides/registry.md#conflicts-of-interest`).

use crate::engine::command::provenance::{Principal, Reason};
use crate::person::pin::Pin;
use crate::values::ids::VersionNumber;

/// Says under which name a person acts in the registry, or that it does so no more. Certificates carry a name and no number: only the record ties the two.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NameOfficer {
    /// Who.
    pub pin: Pin,
    /// The version that was read; refused if the record has moved on.
    pub expected_version: VersionNumber,
    /// The name in the certificate. None: the person acts for no office any more.
    pub principal: Option<Principal>,
    /// Why.
    pub reason: Reason,
}
