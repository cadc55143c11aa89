//! Voiding a registration that was made in error, alone or as part of an import.

use std::fmt;
use std::num::NonZeroU64;

use crate::values::codes::coded;
use crate::values::faults::FaultReason;
use crate::values::reasons;
use crate::{CommandName, PersonRef, Provenance, Reason};

/// Identifies the registrations that one import made, or the corrections of one update.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ImportId(pub NonZeroU64);

impl ImportId {
    /// A registration stores its import as its reason: this prefix, then the id.
    const PREFIX: &str = "import ";

    /// Reads 16 hexadecimal digits.
    ///
    /// # Errors
    /// Anything else.
    pub fn parse(text: &str) -> Result<Self, FaultReason> {
        let is_hex = text.len() == 16 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
        let number = u64::from_str_radix(text, 16).ok().filter(|_| is_hex);
        number
            .and_then(NonZeroU64::new)
            .map(Self)
            .ok_or(reasons::IMPORT_ID)
    }

    /// The import that made a version, if one did.
    #[must_use]
    pub fn of(provenance: &Provenance) -> Option<Self> {
        let reason = provenance.reason.as_ref();
        let reason = reason.filter(|_| provenance.command == CommandName::RegisterPerson)?;
        Self::parse(reason.as_str().strip_prefix(Self::PREFIX)?).ok()
    }

    pub(crate) fn reason(self) -> Option<Reason> {
        Reason::new(&format!("{}{self}", Self::PREFIX)).ok()
    }
}

impl fmt::Display for ImportId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

coded! {
    /// A step towards voiding a record.
    VoidStep {
        /// One officer asks for it.
        Request = 1 "REQUEST",
        /// Another officer, of the centre, voids the record.
        Confirm = 2 "CONFIRM",
        /// The request is withdrawn or declined.
        Withdraw = 3 "WITHDRAW",
    }
}

/// Voids a record. Its history stays, and its PIN never passes to another person.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VoidRecord {
    /// The step.
    pub step: VoidStep,
    /// Whose record.
    pub whose: PersonRef,
    /// If set, this import must have made the record, and no office may have used it since.
    pub import: Option<ImportId>,
    /// Why.
    pub reason: Reason,
}

coded! {
    /// Why a step towards voiding a record is refused.
    VoidRule {
        /// There is nothing to confirm or withdraw.
        NotRequested = 1 "nobody has asked to void this record",
        /// A request is open.
        AlreadyRequested = 2 "a request to void this record is already open",
        /// The PINs of another record lead here.
        HoldsAnother = 3 "another record was merged into this one: part them first",
        /// Somebody acts in the registry under this record.
        Officer = 4 "the record names an officer",
        /// The person has asked for a correction.
        CorrectionOpen = 5 "the person has an open correction request",
        /// The record is not from that import.
        OtherImport = 6 "the record was not made by this import",
        /// An office has changed or used the record since its import.
        Touched = 7 "the record was changed or used after the import",
        /// Voiding would end a hold that nobody has released.
        CardHeld = 8 "the person's card is on hold: release it first",
    }
}
