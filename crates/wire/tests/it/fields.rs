//! The field table agrees with the protocol, and generic access reaches every field.

use banyan_domain::law::policy::Fields;
use banyan_domain::{FIELDS, FieldKind, differing};
use banyan_wire::person::{
    Entry, Slot, drop_empty, person_data_to_wire, places_mut, select, slot, take_birth,
};
use banyan_wire::{FILE_DESCRIPTOR_SET, text, v1};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use prost::Message as _;
use prost_types::FileDescriptorSet;

use crate::generators;

fn members(message: &str) -> Vec<String> {
    let files = FileDescriptorSet::decode(FILE_DESCRIPTOR_SET).unwrap().file;
    let mut messages = files.iter().flat_map(|file| &file.message_type);
    let fields = &messages.find(|it| it.name() == message).unwrap().field;
    // Redaction of stored bytes finds a field's row by its number.
    assert!(message != "PersonData" || fields.iter().zip(1..).all(|(it, at)| it.number() == at));
    fields.iter().map(|it| it.name().to_owned()).collect()
}

#[test]
fn the_table_lists_the_members_of_the_messages() {
    assert_eq!(
        members("PersonData"),
        Vec::from_iter(FIELDS.iter().map(|it| it.name))
    );
    let mut birth = Vec::from_iter(FIELDS.iter().filter(|it| it.at_birth).map(|it| it.name));
    let mut stated = members("RegisterBirth");
    birth.push("pin");
    birth.sort_unstable();
    stated.sort_unstable();
    assert_eq!(stated, birth);

    let mut shown = [members("PersonVersion"), members("PersonData")].concat();
    shown.retain(|name| !Fields::Identity.withheld().contains(&name.as_str()));
    assert_eq!(
        shown.join(" "),
        // The seven after `withheld` come only with a whole record. The released list omits them.
        "person_id version pin data life_status withheld place_dates marriage_ended entered \
         revision amended inferred current_address name birth_date sex nationalities"
    );
}

#[test]
fn each_slot_is_of_its_rows_kind() {
    let mut data = v1::PersonData::default();
    let places = Vec::from_iter(places_mut(&mut data).into_iter().map(|it| it.0));
    for info in FIELDS {
        let kind = match slot(&mut data, info.field) {
            Slot::Name(_) => FieldKind::Name,
            Slot::Date(_) => FieldKind::Date,
            Slot::Choice(..) => FieldKind::Choice,
            Slot::Code(..) => FieldKind::Code,
            Slot::Number(_) => FieldKind::Number,
            Slot::Text(_) | Slot::Country(_) => FieldKind::Text,
            Slot::Countries(_) => FieldKind::Countries,
            Slot::Place(_) => FieldKind::Place,
            Slot::Stay(_) => FieldKind::Stay,
            Slot::Relative(_) => FieldKind::Relative,
            Slot::Household(_) => FieldKind::Household,
            Slot::Contact(_) => FieldKind::Contact,
        };
        assert_eq!(kind, info.kind, "{}", info.name);
        assert_eq!(places.contains(&info.field), kind == FieldKind::Place);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..Default::default() })]

    #[test]
    fn generic_access_agrees_with_the_conversions(one in generators::data(), other in generators::data()) {
        let [wire, other_wire] = [&one, &other].map(person_data_to_wire);
        prop_assert_eq!(&select(wire.clone(), |_| true), &wire);
        let only = |data: &v1::PersonData, field| select(data.clone(), |it| it.field == field);
        let changed = FIELDS.iter().filter(|it| only(&wire, it.field) != only(&other_wire, it.field));
        prop_assert_eq!(Vec::from_iter(changed.map(|it| it.name)), Vec::from_iter(differing(&one, &other)));
        let mut rest = wire.clone();
        take_birth(&mut rest);
        prop_assert_eq!(rest, select(wire, |it| !it.at_birth));
    }

    #[test]
    fn typed_text_is_refused_without_being_quoted_or_changes_only_its_field(
        at in 0..Entry::all().count(),
        typed in "ZQX7\\PC{0,9}|[0-9/:| ]{0,12}|nữ|Kinh|[a-z]{2}",
    ) {
        let (entry, mut data) = (Entry::all().nth(at).unwrap(), v1::PersonData::default());
        if let Err(cause) = entry.slot(&mut data).set(&typed) {
            prop_assert!(!cause.to_string().contains("ZQX7"));
        }
        drop_empty(&mut data);
        prop_assert_eq!(select(data, |it| it.field != entry.field), v1::PersonData::default());
        let once = text::normalise(entry.name(), &typed).unwrap_or_default();
        prop_assert_eq!(text::normalise(entry.name(), &once), Ok(once));
    }
}
