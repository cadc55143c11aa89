//! A chip's own keys and access number (ICAO 9303 part 11).

use x509_parser::asn1_rs::oid;
use zeroize::Zeroizing;

use crate::authority::{new_key, public_key};
use crate::crypto::random;
use crate::tlv::{OID, SET, identified, integer, tlv};
use crate::{PrinterKey, ProduceError};

/// The files outside the data groups, and the DG13 fields that hold their hashes.
pub(crate) const FILES: [(&str, u8); 2] = [("EF.CardAccess", 105), ("chip-keys.p7m", 106)];

const PACE_ECDH_GM_AES_128: &[u8] = &oid!(raw 0.4.0.127.0.7.2.2.4.2.2);
const PACE_P256: u8 = 12;
const CHIP_AUTHENTICATION_ECDH_AES_128: &[u8] = &oid!(raw 0.4.0.127.0.7.2.2.3.2.2);
const ECDH_PUBLIC_KEY: &[u8] = &oid!(raw 0.4.0.127.0.7.2.2.1.2);
const ACTIVE_AUTHENTICATION: &[u8] = &oid!(raw 2.23.136.1.1.5);
const ECDSA_PLAIN_SHA_256: &[u8] = &oid!(raw 0.4.0.127.0.7.1.1.4.1.3);

pub(crate) struct Keys {
    /// The six-digit PACE password.
    pub(crate) access_number: String,
    /// DG14 and DG15.
    pub(crate) groups: [(u8, Vec<u8>); 2],
    /// The contents of [`FILES`].
    pub(crate) files: [Vec<u8>; 2],
}

/// Generates the keys of one chip. The private keys are only returned encrypted.
pub(crate) fn generate(printer: &PrinterKey) -> Result<Keys, ProduceError> {
    let failed = || ProduceError::Encode("the chip keys");
    let number = u64::from_be_bytes(random().ok_or_else(failed)?);
    let access_number = format!("{:06}", number % 1_000_000);
    let (chip_public, chip_private) = key_pair().ok_or_else(failed)?;
    let (active_public, active_private) = key_pair().ok_or_else(failed)?;
    let secrets = Zeroizing::new(
        [
            "CAN: ",
            &access_number,
            "\nKey: DG14\n",
            &chip_private,
            "Key: DG15\n",
            &active_private,
        ]
        .concat(),
    );
    let envelope = printer.encrypt(secrets.as_bytes()).ok_or_else(failed)?;

    let pace = identified(
        PACE_ECDH_GM_AES_128,
        &[&integer(&[2]), &integer(&[PACE_P256])],
    );
    // In DER order. DG14 repeats EF.CardAccess, so that a reader can detect a downgrade.
    let protocols: &[&[u8]] = &[
        &identified(CHIP_AUTHENTICATION_ECDH_AES_128, &[&integer(&[1])]),
        &pace,
        &identified(
            ACTIVE_AUTHENTICATION,
            &[&integer(&[1]), &tlv(OID, &[ECDSA_PLAIN_SHA_256])],
        ),
        &identified(ECDH_PUBLIC_KEY, &[&chip_public]),
    ];
    Ok(Keys {
        access_number,
        groups: [
            (14, tlv(0x6e, &[&tlv(SET, protocols)])),
            (15, tlv(0x6f, &[&active_public])),
        ],
        files: [tlv(SET, &[&pace]), envelope],
    })
}

fn key_pair() -> Option<(Vec<u8>, Zeroizing<String>)> {
    let key = new_key().ok()?;
    Some((public_key(&key).encode(), key.serialize_pem().into()))
}
