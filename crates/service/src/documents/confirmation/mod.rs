//! Residence confirmations with the codes of release 0.2.0. See also [`crate::documents`].
//!
//! A confirmation's code signs a hash of its statement. The verifying node rebuilds the statement
//! from its own registry, so a node's key cannot confirm an address that is not on record.

pub(crate) mod issue;
mod signer;
pub(crate) mod statement;
pub(crate) mod verify;

pub use banyan_wire::confirmation::Signature;
pub use signer::{NodeSigner, SignedBy};
