//! Why a record does not support a document.

use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;

/// The cause's key and its English text.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Refusal(&'static str, &'static str);

#[rustfmt::skip]
impl Refusal {
    pub(super) const CLOSED: Self = Self("closed", "the record is merged, void, deleted or a test record");
    pub(super) const VOID_REQUESTED: Self = Self("void_requested", "a request to void the record is open");
    pub(super) const NOT_LIVING: Self = Self("not_living", "the person is dead or declared missing");
    pub(super) const UNIDENTIFIED: Self = Self("unidentified", "the person has not been identified");
    pub(super) const NO_PIN: Self = Self("no_pin", "the person's PIN has yet to be assigned or replaced");
    pub(super) const NO_DEATH: Self = Self("no_death", "no death is recorded");
    pub(super) const NO_MARRIAGE: Self = Self("no_marriage", "no marriage is registered; one that only a form states has no extract");
    pub(super) const STATUS_UNKNOWN: Self = Self("status_unknown", "the marital status is not recorded");
    pub(super) const STATUS_DISPUTED: Self = Self("status_disputed", "another record contradicts the marital status");
    pub(super) const STATUS_INFERRED: Self = Self("status_inferred", "no source states the marital status; register the marriage, or confirm or correct the status");
    pub(super) const REVERT_REQUESTED: Self = Self("revert_requested", "a request to take back the event or correct its date is open; decide or withdraw it first");
    pub(super) const NO_RESIDENCE: Self = Self("no_residence", "the person has no registered residence");
    pub(super) const OTHER_HOUSEHOLD: Self = Self("other_household", "the document would show a parent the address of another household");
    pub(super) const NOT_FOR_PARENTS: Self = Self("not_for_parents", "a parent cannot request this kind of document");
    pub(super) const NO_APPLICATION: Self = Self("no_application", "the person has no open card application");
}

impl Refusal {
    pub(super) fn detail(self) -> ErrorDetail {
        ErrorDetail::new(Code::ConfirmationRefused, self.1)
            .because(&format!("document.{}", self.0), &[])
    }
}
