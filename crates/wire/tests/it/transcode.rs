//! Copying a stored version's fields gives the same decision and response as decoding it.

use std::collections::BTreeSet;

use banyan_domain::law::policy::{Action, Fields, Resource, decide};
use banyan_domain::{
    Actor, AreaCode, CalendarDate, Finding, FindingCode, LifeStatus, PersonData, PersonVersion,
    Place, Reform, Role, TemporaryStay, UnitChange, Units,
};
use banyan_wire::internal_v1::StoredVersion;
use banyan_wire::person::{place_from_wire, with_fields};
use banyan_wire::record::{VersionParts, decode_version, encode_version};
use banyan_wire::v1;
use proptest::prelude::*;
use proptest::strategy::ValueTree as _;
use proptest::test_runner::TestRunner;
use prost::Message as _;

use crate::generators;

/// Province 40 takes over province 42 on this day of the month, and stays end around it.
const REFORM_DAY: u8 = 15;

fn day(day: u8) -> CalendarDate {
    CalendarDate::new(2030, 6, day).unwrap()
}

fn area(code: &str) -> AreaCode {
    AreaCode::parse(code).unwrap()
}

/// Complete, partial, contradictory, unknown and foreign places.
fn place() -> impl Strategy<Value = Place> {
    let codes = [
        "40/412/16681/",
        "40///VN",
        "/412//",
        "//16681/",
        "42///",
        "01/001/00004/",
        "79///",
        "01//16681/",
        "40//99999/",
        "40///KR",
        "///",
    ];
    (prop::sample::select(codes.to_vec()), "[a-z]{0,2}").prop_map(|(codes, detail)| {
        let mut codes = codes.split('/').map(String::from);
        let [province, district, ward, country] = [(); 4].map(|()| codes.next().unwrap());
        place_from_wire(
            &v1::Place {
                province,
                district,
                ward,
                detail,
                country,
            },
            "",
        )
        .unwrap()
    })
}

fn versions(count: usize) -> impl Iterator<Item = PersonVersion> {
    let until = prop::option::of(REFORM_DAY - 2..=REFORM_DAY);
    let strategy = (
        generators::version(),
        prop::array::uniform7(place()),
        until,
        0..8,
    );
    let mut runner = TestRunner::deterministic();
    (0..count).map(move |_| {
        let (mut version, places, until, die) = strategy.new_tree(&mut runner).unwrap().current();
        let mut data = PersonData::clone(&version.data);
        let (residence, absence);
        [
            data.birth_registration_place,
            data.permanent_residence,
            data.current_residence,
            data.native_place,
            data.birth_place,
            residence,
            absence,
        ] = places;
        let stay = |place| TemporaryStay::new(place, None, until.map(day)).ok();
        data.temporary_residence = data.temporary_residence.and(stay(residence));
        data.temporary_absence = stay(absence);
        version.data = data.into();
        if die == 0 {
            version.findings.push(Finding {
                code: FindingCode::RecordVoided,
                field: String::new(),
            });
        }
        version
    })
}

fn copied(version: &PersonVersion, stored: &[u8], fields: Fields) -> Option<Vec<u8>> {
    VersionParts::of(version.person, version.version, stored)?.to_wire(fields)
}

#[test]
fn every_role_gets_what_decoding_and_redacting_gives() {
    let change = UnitChange {
        unit: area("40"),
        name: None,
        above: None,
        heir_of: vec![area("40"), area("42")],
        part_of: Vec::new(),
    };
    let reform = Reform {
        since: day(REFORM_DAY),
        units: vec![change],
        ended: vec![area("412")],
        countries: Vec::new(),
    };
    let units = Units::first().reformed(&reform).unwrap();
    let registrars = ["40", "42", "01", "412", "16681", "00004", "99999"]
        .map(|it| Role::Registrar { area: area(it) });
    let others = [
        Role::Centre,
        Role::Operator,
        Role::Auditor,
        Role::Planner,
        Role::Agency,
        Role::Citizen,
    ];
    let (mut kinds, mut changes) = (BTreeSet::new(), BTreeSet::new());
    for (case, version) in versions(2_000).enumerate() {
        let stored = encode_version(&version);
        let whole = decode_version(version.person, version.version, &stored).unwrap();
        let parts = VersionParts::of(version.person, version.version, &stored).unwrap();
        for fields in [Fields::All, Fields::Identity] {
            let (bytes, expected) = (parts.to_wire(fields).unwrap(), with_fields(&whole, fields));
            assert_eq!(parts.pin(), expected.pin);
            assert_eq!(
                v1::PersonVersion::decode(&bytes[..]),
                Ok(expected),
                "case {case}"
            );
        }
        let addresses = parts.addresses().unwrap();
        for role in registrars.into_iter().chain(others) {
            let actor = Actor {
                role,
                ..whole.provenance.actor.clone()
            };
            changes.insert([REFORM_DAY - 1, REFORM_DAY].map(day).map(|day| {
                let allowed = |it| decide(units.on(day), &actor, Action::ReadPerson, &it);
                let expected = allowed(Resource::record(&actor, &whole, day));
                assert_eq!(
                    allowed(addresses.on(day)),
                    expected,
                    "case {case}, {role:?}"
                );
                let is_whole = expected == Ok(Fields::All);
                assert!(is_whole || allowed(Resource::UnreadRecord) != Ok(Fields::All));
                is_whole
            }));
        }
        kinds.insert((whole.life_status().code(), whole.merged_into().is_some()));
    }
    assert_eq!(
        kinds.len(),
        2 * LifeStatus::ALL.len(),
        "each life status, merged and not"
    );
    assert_eq!(
        changes.len(),
        4,
        "the reform grants access, and the end of a stay ends it"
    );
}

#[test]
fn unknown_fields_are_withheld_and_unclear_bytes_give_nothing() {
    // Field 100, with the text `x`.
    const UNKNOWN: &[u8] = &[0xa2, 0x06, 1, b'x'];
    for version in versions(20) {
        let plain = encode_version(&version);
        let extended = |in_data: &[u8], in_person: &[u8]| {
            let mut stored = StoredVersion::decode(&plain[..]).unwrap();
            let mut person = stored.version.take().unwrap();
            person.data = [&person.data, in_data].concat().into();
            let (person, mut bytes) = (
                [&person.encode_to_vec(), in_person].concat(),
                stored.encode_to_vec(),
            );
            prost::encoding::bytes::encode(1, &person, &mut bytes);
            copied(&version, &bytes, Fields::Identity)
        };
        let expected = copied(&version, &plain, Fields::Identity).unwrap();
        assert_eq!(extended(UNKNOWN, UNKNOWN), Some(expected));
        assert_eq!(extended(&UNKNOWN[..3], &[]), None, "a cut field");
        assert_eq!(extended(&[], &[0x22, 0]), None, "a second `data`");
        for at in 0..plain.len() {
            let mut damaged = plain.clone();
            damaged[at] ^= 1 << (at % 8);
            if let Some(parts) = VersionParts::of(version.person, version.version, &damaged) {
                let _no_panic = (
                    parts.addresses(),
                    [Fields::All, Fields::Identity].map(|it| parts.to_wire(it)),
                );
            }
        }
    }
}
