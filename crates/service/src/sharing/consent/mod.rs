//! Consent, and the authorization code flow through which a citizen gives it.
//!
//! A consent is a listing with evidence. `gate` decides whether it is live; every read of a person
//! under a purpose passes it, in `Identity::find` or in the feed's reader.

mod client;
pub(crate) mod gate;
pub(crate) mod give;
pub(crate) mod keys;
pub(crate) mod redeem;
pub(crate) mod settings;
mod token;

pub use client::{Client, ClientPurpose};
pub(crate) use give::require_sign_in;
pub use give::{CERTIFICATE, SignedIn};

use banyan_wire::errors::Code;
use banyan_wire::v1::{Cause, ErrorDetail};

/// Why a consent or a code is refused.
#[derive(Debug, Clone, Copy, thiserror::Error)]
pub(crate) enum Refusal {
    #[error("the client is not active, or has not registered this redirect address")]
    UnknownClient,
    #[error("the organisation has no such purpose that needs consent")]
    NoPurpose,
    #[error("the purpose does not accept this sign-in")]
    WeakSignIn,
    #[error("the purpose has changed since it was read")]
    Changed,
    #[error("the caller cannot act for this child")]
    NotForChild,
    #[error("a parent must consent for a minor")]
    UnderAge,
    #[error("the registry cannot vouch for this person")]
    NoPerson,
    #[error("the consent that was given with this key has ended")]
    Ended,
    #[error("the code is not valid for this request")]
    InvalidCode,
    #[error("the client assertion has been used")]
    AssertionUsed,
    #[error("this cluster issues no ID tokens")]
    NoIssuer,
}

impl From<Refusal> for ErrorDetail {
    fn from(refusal: Refusal) -> Self {
        Self {
            causes: vec![Cause::of("consent", &refusal)],
            ..Self::new(Code::ConsentRefused, refusal.to_string())
        }
    }
}
