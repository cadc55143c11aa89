//! ID card production: the signed print and chip data of one physical card.
//!
//! [`produce`] builds a [`Package`] and [`verify`] checks one on disk. All calls block. This crate
//! does not know a card's status in the registry. `docs/reference/card-format.md` describes the files.

pub mod authority;
pub mod confirmation;
mod data;
mod font;
pub mod image;
mod layout;
mod lds;
mod mrz;
mod package;
mod pdf;
mod produce;
mod qr;
pub mod scan;
mod signer;
mod sod;
mod tlv;
mod token;
mod verify;

pub use data::{CardData, Images, PartialDate, SERIAL_MAX, Sex, TEXT_CHARS_MAX};
pub use package::{Package, WriteError};
pub use produce::{ProduceError, produce, produce_at};
pub use signer::{Signer, SignerError};
pub use token::Pkcs11;
pub use verify::{Verified, VerifyError, verify};
