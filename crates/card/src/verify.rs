//! Verification of a package on disk: CSCA, signer, EF.SOD, data groups, then the print files.

use std::{fmt, io, path::Path};

use crate::certificate::check_usage;
use crate::sod::{Sod, sha256};
use crate::{SignerError, Trust, TrustError, authority, chip, lds};
use crate::{package::read_bounded, signer::short_id};

/// The identity of an authentic package.
#[derive(Clone, PartialEq, Eq)]
pub struct Verified {
    pub pin: String,
    pub serial: u64,
    /// See [`crate::Signer::id`].
    pub signer: String,
    /// See [`crate::Package::digest`].
    pub digest: [u8; 32],
    /// Whether the CSCA is a development CSCA.
    pub specimen: bool,
}

impl fmt::Debug for Verified {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Verified")
            .field("signer", &self.signer)
            .finish_non_exhaustive()
    }
}

/// Why a package was not accepted.
#[derive(Debug, thiserror::Error)]
pub enum VerifyError {
    #[error("the CSCA file must contain one or more certificates in PEM format")]
    Csca,
    #[error("cannot read {file}")]
    Read {
        file: &'static str,
        source: io::Error,
    },
    #[error("{0} is malformed or has been altered")]
    Malformed(&'static str),
    #[error("EF.SOD was not signed by a document signer of a trusted CSCA")]
    Untrusted,
    #[error("EF.SOD was signed outside the validity period of the signer or its CSCA")]
    Validity,
    #[error("EF.SOD has an invalid signature")]
    Signature,
    #[error("{0} does not match its signed hash")]
    Hash(&'static str),
    #[error("{0} is not covered by the signature")]
    Unsigned(&'static str),
    #[error("EF.SOD was signed beyond the limits of its certificate")]
    Usage(#[source] SignerError),
    #[error("cannot trust the signer of EF.SOD")]
    Trust(#[source] TrustError),
}

impl From<TrustError> for VerifyError {
    fn from(error: TrustError) -> Self {
        match error {
            TrustError::Csca => Self::Csca,
            TrustError::Untrusted => Self::Untrusted,
            TrustError::Validity => Self::Validity,
            error => Self::Trust(error),
        }
    }
}

/// Verifies the package in `dir` against the CSCA certificates and revocation lists in `trust`.
///
/// Certificates are validated at the signed signing time, so a card outlives its signer. The card's
/// own expiry and status are not checked.
pub fn verify(dir: impl AsRef<Path>, trust: &Trust) -> Result<Verified, VerifyError> {
    let read = |file| {
        read_bounded(&dir.as_ref().join(file)).map_err(|source| VerifyError::Read { file, source })
    };
    let read_hashed = |file, hash: Option<&[u8]>| {
        let bytes = read(file)?;
        (hash == Some(&sha256(&bytes)))
            .then_some(bytes)
            .ok_or(VerifyError::Hash(file))
    };
    let sod_file = read("EF.SOD")?;
    let sod = Sod::parse(&sod_file).ok_or(VerifyError::Malformed("EF.SOD"))?;
    trust.check(&sod.certificate, sod.signed_at)?;
    if !sod.has_valid_signature().map_err(TrustError::Unsupported)? {
        return Err(VerifyError::Signature);
    }
    check_usage(&sod.certificate, sod.signed_at).map_err(VerifyError::Usage)?;
    let mut numbers = lds::GROUPS.map(|(_, number)| number).to_vec();
    numbers.retain(|number| sod.hash(*number).is_some());
    if read("EF.COM")? != lds::com(&numbers) {
        return Err(VerifyError::Malformed("EF.COM"));
    }
    let dg13 = read_hashed("EF.DG13", sod.hash(13))?;
    let groups = lds::GROUPS.map(|(file, number)| (file, sod.hash(number)));
    let chip_files = chip::FILES.map(|(file, index)| (file, lds::dg13_field(&dg13, index)));
    for (file, hash) in groups.into_iter().chain(chip_files) {
        if hash.is_some() || file == "EF.DG1" {
            read_hashed(file, hash)?;
        } else if dir.as_ref().join(file).symlink_metadata().is_ok() {
            // The printer would write it to the chip.
            return Err(VerifyError::Unsigned(file));
        }
    }
    for (file, index) in lds::PRINT_FILES {
        read_hashed(file, lds::dg13_field(&dg13, index))?;
    }
    let text = |index| str::from_utf8(lds::dg13_field(&dg13, index)?).ok();
    let serial = text(lds::SERIAL_FIELD).and_then(|digits| digits.parse().ok());
    let (pin, serial) = text(lds::PIN_FIELD)
        .zip(serial)
        .ok_or(VerifyError::Malformed("EF.DG13"))?;
    Ok(Verified {
        pin: pin.to_owned(),
        serial,
        signer: short_id(sod.certificate.as_raw()),
        digest: sha256(&sod_file),
        specimen: authority::is_development(sod.certificate.issuer()),
    })
}
