//! Reads a version without decoding the person's data, which are stored as the API sends them.

use banyan_domain::{PersonId, PersonVersion, Pin, VersionNumber, View as _, ViewFault};
use banyan_wire::record;
use bytes::Bytes;

use super::{ReadView, StateView, decode_person, fault};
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
    /// The version that [`StateView::get_by`] returns, undecoded. The record may be void.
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

impl ReadView {
    /// [`StateView::encoded_by_pin`], from memory if the record was looked up recently.
    ///
    /// # Errors
    /// [`ViewFault`]; an index entry without a person is one.
    pub fn cached_by_pin(&self, pin: &Pin) -> Result<Option<EncodedVersion>, ViewFault> {
        let reader = self.reader();
        let (recent, sequence) = (reader.recent, reader.snapshot.sequence_number());
        let pin_key = schema::pin_key(pin);
        let person_key = |person| schema::version_key(person, VersionNumber(0));
        let person = recent.get(sequence, &pin_key, |row| decode_person(row).ok());
        let cached = person.and_then(|person| {
            recent.get(sequence, &person_key(person), |row| {
                let (version, stored) = row.split_first_chunk()?;
                Some(EncodedVersion {
                    person,
                    version: VersionNumber(u32::from_be_bytes(*version)),
                    stored: Bytes::copy_from_slice(stored),
                })
            })
        });
        if cached.is_some() {
            return Ok(cached);
        }
        Ok(self.encoded_by_pin(pin)?.inspect(|found| {
            let row = [&found.version.get().to_be_bytes()[..], &found.stored[..]].concat();
            recent.put(sequence, &pin_key, &found.person.get().to_be_bytes());
            recent.put(sequence, &person_key(found.person), &row);
        }))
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
}
