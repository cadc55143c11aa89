//! Converts a stored version to its API form by copying its encoded fields.
//!
//! `StoredPerson` has the field numbers of `PersonVersion`. Every function here returns `None` for
//! bytes that it cannot follow.

use std::sync::LazyLock;

use banyan_domain::law::policy::{Fields, Resource};
use banyan_domain::{
    CalendarDate, CountryCode, DeathKind, DistrictCode, FIELDS, FieldInfo, FindingCode, LifeStatus,
    PersonField, PersonId, Place, ProvinceCode, TemporaryStay, VersionNumber, WardCode,
};
use prost::Message as _;
use prost::encoding::{self, WireType};

use crate::bounded::next_field;
use crate::command::authentication_of;
use crate::person::read_stay;
use crate::{internal_v1, v1};

/// Field numbers of `StoredVersion`.
const STORED_PERSON: u32 = 1;
const STORED_ACTOR: u32 = 3;
const STORED_ENTERED: u32 = 6;
/// Field numbers of `PersonVersion`.
const PERSON_ID: u32 = 1;
const VERSION: u32 = 2;
const PIN: u32 = 3;
const DATA: u32 = 4;
const DEATH: u32 = 5;
const LIFE_STATUS: u32 = 6;
const FINDINGS: u32 = 7;
const PROVENANCE: u32 = 8;
const LINKS: u32 = 11;
const RESIDENCE: u32 = 12;
/// The field number of `Link.ended`.
const LINK_ENDED: u32 = 7;
/// The field number of `Finding.code`.
const FINDING_CODE: u32 = 1;
/// Room for the fields that are not stored.
const ADDED_BYTES: usize = 512;

/// The encoded `withheld` field of a redacted version.
static WITHHELD: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let withheld = Fields::Identity
        .withheld()
        .iter()
        .map(|it| (*it).to_owned())
        .collect();
    v1::PersonVersion {
        withheld,
        ..Default::default()
    }
    .encode_to_vec()
});

/// A stored version, split into its encoded parts.
pub struct VersionParts<'a> {
    key: (PersonId, VersionNumber),
    pin: &'a str,
    life_status: LifeStatus,
    person: &'a [u8],
    data: &'a [u8],
    actor: &'a [u8],
    entered: &'a [u8],
}

/// What policy needs to know of a version to decide an office's read.
#[derive(Default)]
pub struct VersionAddresses {
    places: [Place; 3],
    stay: Option<TemporaryStay>,
}

impl VersionAddresses {
    /// The resource to pass to policy.
    #[must_use]
    pub fn on(&self, day: CalendarDate) -> Resource<'_> {
        Resource::RecordAddresses {
            places: self.places.each_ref(),
            stay: self.stay.as_ref(),
            day,
        }
    }
}

impl<'a> VersionParts<'a> {
    /// Splits a stored value.
    #[must_use]
    pub fn of(id: PersonId, version: VersionNumber, stored: &'a [u8]) -> Option<Self> {
        let numbers = [STORED_PERSON, STORED_ACTOR, STORED_ENTERED];
        let [Some(person), Some(actor), entered] = pick(stored, numbers)? else {
            return None;
        };
        let [pin, data, death] = pick(person, [PIN, DATA, DEATH])?;
        let mut life_status = match death {
            None => LifeStatus::Alive,
            Some(death) => match DeathKind::from_code(v1::Death::decode(death).ok()?.kind)? {
                DeathKind::Deceased => LifeStatus::Deceased,
                DeathKind::Missing => LifeStatus::Missing,
            },
        };
        walk(person, |number, value, _| {
            let voided = Some(FindingCode::RecordVoided.label().as_bytes());
            if number == FINDINGS && pick(value?, [FINDING_CODE])? == [voided] {
                life_status = LifeStatus::Voided;
            }
            Some(())
        })?;
        Some(Self {
            key: (id, version),
            pin: str::from_utf8(pin.unwrap_or_default()).ok()?,
            life_status,
            person,
            data: data?,
            actor,
            entered: entered.unwrap_or_default(),
        })
    }

    /// The current PIN; empty if there is none.
    #[must_use]
    pub const fn pin(&self) -> &'a str {
        self.pin
    }

    /// `Some` if an office reads this version as it is stored, on any day: it has no legal
    /// representative, guardianship or ended marriage.
    #[must_use]
    pub fn reads_as_stored(&self) -> Option<()> {
        let [None] = pick(self.data, [PersonField::LegalRepresentative as u32 + 1])? else {
            return None;
        };
        walk(self.person, |number, value, _| {
            if number != LINKS {
                return Some(());
            }
            // A link starts with the key and the value of its `tie`.
            let link @ [0x08, tie, ..] = value? else {
                return None;
            };
            match v1::Tie::try_from(i32::from(*tie)).ok()? {
                v1::Tie::Guardian | v1::Tie::Ward => None,
                v1::Tie::Spouse => (pick(link, [LINK_ENDED])? == [None]).then_some(()),
                _ => Some(()),
            }
        })
    }

    /// Decodes the addresses only.
    #[must_use]
    pub fn addresses(&self) -> Option<VersionAddresses> {
        use PersonField as F;
        let fields = [
            F::BirthRegistrationPlace,
            F::PermanentResidence,
            F::CurrentResidence,
            F::TemporaryResidence,
        ];
        let [places @ .., stay] = pick(self.data, fields.map(|it| it as u32 + 1))?;
        let mut addresses = VersionAddresses::default();
        for (place, encoded) in addresses.places.iter_mut().zip(places) {
            read_codes(place, encoded.unwrap_or_default())?;
        }
        if let Some(stay) = stay {
            addresses.stay = Some(read_stay(&v1::TemporaryStay::decode(stay).ok()?).ok()?);
        }
        Some(addresses)
    }

    /// The [`v1::PersonVersion`] that [`with_fields`](crate::person::with_fields) gives, encoded.
    #[must_use]
    pub fn to_wire(&self, fields: Fields) -> Option<Vec<u8>> {
        let mut out = Vec::with_capacity(self.person.len() + ADDED_BYTES);
        encoding::uint64::encode(PERSON_ID, &self.key.0.get(), &mut out);
        encoding::uint32::encode(VERSION, &self.key.1.get(), &mut out);
        encoding::int32::encode(LIFE_STATUS, &self.life_status.code(), &mut out);
        match fields {
            Fields::All => self.copy_all(&mut out)?,
            Fields::Identity => self.copy_identity(&mut out)?,
        }
        Some(out)
    }

    fn copy_all(&self, out: &mut Vec<u8>) -> Option<()> {
        let actor = internal_v1::Actor::decode(self.actor).ok()?;
        let actor = v1::Provenance {
            authentication: authentication_of(&actor).map_or("", |it| it.label()).into(),
            principal: actor.principal,
            role: actor.role,
            area: actor.area,
            ..Default::default()
        };
        walk(self.person, |number, value, whole| {
            match number {
                PROVENANCE => put(out, number, &[value?, &actor.encode_to_vec()]),
                RESIDENCE => {
                    let mut residence = v1::Residence::decode(value?).ok()?;
                    residence.from_forms = self.is_from_forms(&residence)?;
                    encoding::message::encode(number, &residence, out);
                }
                _ => out.extend_from_slice(whole),
            }
            Some(())
        })
    }

    /// Reads `PersonVersion::has_residence_from_form` from the stored bytes.
    fn is_from_forms(&self, residence: &v1::Residence) -> Option<bool> {
        let [home, household] =
            [PersonField::PermanentResidence, PersonField::Household].map(|it| it as u32 + 1);
        let [address, shown] = pick(self.data, [home, household])?;
        if residence.household_id == 0 {
            return Some(residence.emigrated && address.is_some());
        }
        // `StoredEntered.fields` is packed, and every field number takes one byte.
        Some(match pick(self.entered, [1, 2])? {
            [Some(fields), Some(words)] if fields.iter().any(|it| u32::from(*it) == household) => {
                pick(words, [household])? != [None]
            }
            _ => shown.is_some(),
        })
    }

    /// Copies only what the field table allows, so an unknown field is withheld.
    fn copy_identity(&self, out: &mut Vec<u8>) -> Option<()> {
        let mut shown = Vec::with_capacity(8);
        walk(self.data, |number, _, whole| {
            if row(number).is_some_and(|it| Fields::Identity.shows(it)) {
                shown.push(whole);
            }
            Some(())
        })?;
        put(out, PIN, &[self.pin.as_bytes()]);
        put(out, DATA, &shown);
        out.extend_from_slice(&WITHHELD);
        Some(())
    }
}

/// The row of a field of `PersonData`. A test checks that the table is in the order of the numbers.
fn row(number: u32) -> Option<&'static FieldInfo> {
    FIELDS.get(number.checked_sub(1)? as usize)
}

/// Reads a `Place` without its street address.
fn read_codes(place: &mut Place, encoded: &[u8]) -> Option<()> {
    walk(encoded, |number, value, _| {
        let text = || str::from_utf8(value?).ok();
        match number {
            1 => place.province = Some(ProvinceCode::new(text()?).ok()?),
            2 => place.district = Some(DistrictCode::new(text()?).ok()?),
            3 => place.ward = Some(WardCode::new(text()?).ok()?),
            5 => place.country = Some(CountryCode::new(text()?).ok()?),
            _ => {}
        }
        Some(())
    })
}

/// Visits each field with its number, its value if that has a length, and its whole encoding.
fn walk<'a>(
    mut message: &'a [u8],
    mut visit: impl FnMut(u32, Option<&'a [u8]>, &'a [u8]) -> Option<()>,
) -> Option<()> {
    while !message.is_empty() {
        let before = message;
        let (number, value) = next_field(&mut message)?;
        visit(number, value, &before[..before.len() - message.len()])?;
    }
    Some(())
}

/// The values of length-delimited fields. A decoder would merge two with one number, so that fails.
fn pick<const N: usize>(message: &[u8], numbers: [u32; N]) -> Option<[Option<&[u8]>; N]> {
    let mut values = [None; N];
    walk(message, |number, value, _| {
        match numbers.iter().position(|it| *it == number) {
            Some(at) => values[at].replace(value?).is_none().then_some(()),
            None => Some(()),
        }
    })?;
    Some(values)
}

/// Appends a length-delimited field.
fn put(out: &mut Vec<u8>, number: u32, pieces: &[&[u8]]) {
    encoding::encode_key(number, WireType::LengthDelimited, out);
    encoding::encode_varint(pieces.iter().map(|it| it.len() as u64).sum(), out);
    for piece in pieces {
        out.extend_from_slice(piece);
    }
}
