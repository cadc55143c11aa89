//! ID card production: the signed print and chip data of one physical card.
//!
//! [`produce`] builds a [`Package`] and [`verify`] checks one on disk. All calls block. This crate
//! does not know a card's status in the registry. `docs/reference/card-format.md` describes the files.

#![warn(clippy::let_underscore_must_use, clippy::unused_result_ok)]

pub mod authority;
mod certificate;
mod chip;
mod crypto;
mod data;
mod font;
mod garbling;
pub mod image;
mod layout;
mod lds;
mod mrz;
mod package;
mod pdf;
mod printer;
mod produce;
mod qr;
pub mod scan;
pub mod sheet;
mod signer;
mod sod;
mod tlv;
mod token;
mod trust;
mod verify;

pub use crypto::Unsupported;
pub use data::{CardData, Images, PartialDate, SERIAL_MAX, Sex, TEXT_CHARS_MAX};
pub use font::unprintable_character;
pub use garbling::{has_garbled_letters, is_garbled_qr, may_have_lost_letters};
pub use package::{Package, WriteError};
pub use printer::PrinterKey;
pub use produce::{ProduceError, ProduceOptions, check_printable, produce};
pub use signer::{Signer, SignerError, SignerIdentity, identify_signer};
pub use token::Pkcs11;
pub use trust::{Trust, TrustError};
pub use verify::{Verified, VerifyError, verify};
