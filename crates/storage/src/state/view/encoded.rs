//! Reads a version without decoding the person's data, which are stored as the API sends them.

use banyan_domain::{
    DeathKind, LifeStatus, PersonId, PersonVersion, Pin, VersionNumber, View as _, ViewFault,
};
use banyan_wire::internal_v1::{StoredPerson, StoredVersion};
use banyan_wire::{record, v1};
use bytes::Bytes;
use prost::Message as _;

use super::{StateView, fault};
use crate::state::records::Records;
use crate::state::schema::{self, Family};

/// The field number of `PersonVersion.data`.
const DATA: u32 = 4;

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

    /// The current PIN, and the unredacted version as an encoded [`v1::PersonVersion`].
    ///
    /// # Errors
    /// The bytes are not a version.
    pub fn into_wire(self) -> Result<(String, Vec<u8>), ViewFault> {
        let mut encoded = Vec::with_capacity(self.stored.len());
        let Ok(StoredVersion {
            version: Some(stored),
            actor: Some(actor),
            ..
        }) = StoredVersion::decode(self.stored)
        else {
            return Err(fault("a stored version does not decode"));
        };
        let StoredPerson {
            pin,
            data,
            death,
            findings,
            provenance,
            death_recorded,
            links,
            residence,
            since,
            officer,
        } = stored;
        let life_status = match death.as_ref().map(|death| DeathKind::from_code(death.kind)) {
            None => LifeStatus::Alive,
            Some(Some(DeathKind::Deceased)) => LifeStatus::Deceased,
            Some(Some(DeathKind::Missing)) => LifeStatus::Missing,
            Some(None) => return Err(fault("a stored version has an unknown kind of death")),
        };
        let without_data = v1::PersonVersion {
            person_id: self.person.get(),
            version: self.version.get(),
            pin,
            data: None,
            death,
            death_recorded,
            life_status: life_status.code(),
            residence,
            links,
            findings,
            provenance: provenance.map(|it| v1::Provenance {
                principal: actor.principal,
                role: actor.role,
                area: actor.area,
                ..it
            }),
            withheld: Vec::new(),
            since,
            officer,
        };
        without_data.encode_raw(&mut encoded);
        prost::encoding::bytes::encode(DATA, &data, &mut encoded);
        Ok((without_data.pin, encoded))
    }
}
