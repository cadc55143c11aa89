//! Reads a version without decoding the person's data, which are stored as the API sends them.

use banyan_domain::{PersonId, PersonVersion, Pin, VersionNumber, View as _, ViewFault};
use banyan_wire::record;
use bytes::Bytes;

use super::{StateView, fault};
use crate::state::records::Records;
use crate::state::schema::{self, Family};

/// A stored version whose checksum is verified.
pub struct EncodedVersion {
    /// The record.
    pub person: PersonId,
    version: VersionNumber,
    stored: Bytes,
}

impl<S: Records> StateView<S> {
    /// The version that [`StateView::get_by_pin`] returns, undecoded.
    ///
    /// # Errors
    /// [`ViewFault`]; an index entry without a person is one.
    pub fn encoded_by_pin(&self, pin: &Pin) -> Result<Option<EncodedVersion>, ViewFault> {
        let Some(person) = self.person_by_pin(pin)? else {
            return Ok(None);
        };
        let [newest, oldest] =
            [u32::MAX, 0].map(|it| schema::version_key(person, VersionNumber(it)));
        let mut found = None;
        self.records
            .scan(Family::Versions, &newest, &oldest, |key, plain| {
                let stored = Bytes::copy_from_slice(plain);
                found = schema::parse_version_key(key).map(|(person, version)| EncodedVersion {
                    person,
                    version,
                    stored,
                });
                Ok(false)
            })?;
        found
            .map(Some)
            .ok_or_else(|| fault(format!("an index points to missing person {person}")))
    }
}

impl EncodedVersion {
    /// Decodes and validates the version.
    ///
    /// # Errors
    /// The bytes are not a version.
    pub fn decode(&self) -> Result<PersonVersion, ViewFault> {
        record::decode_version(self.person, self.version, &self.stored).map_err(fault)
    }

    /// The version's encoded parts; `None` if it must be decoded instead.
    #[must_use]
    pub fn parts(&self) -> Option<record::VersionParts<'_>> {
        record::VersionParts::of(self.person, self.version, &self.stored)
    }

    /// The current PIN, and the unredacted version as an encoded `PersonVersion` message.
    ///
    /// # Errors
    /// The bytes are not a version.
    pub fn into_wire(self) -> Result<(String, Vec<u8>), ViewFault> {
        record::transcode_version(self.person, self.version, self.stored)
            .ok_or_else(|| fault("a stored version does not decode"))
    }
}
