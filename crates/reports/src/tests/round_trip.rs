//! A clerk's workbook imports as the same commands as the list for programs.

use banyan_import::forms::{self, Reader, Settings};
use banyan_wire::text::{MARITAL_STATUSES, RELATIONS, SEXES, country_names, split_name};
use banyan_wire::v1::{self, Relation, command::Kind};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;

use crate::{Format, Wording};

const STREETS: [&str; 6] = [
    "Số 15 đường Lê Lợi",
    "Xóm 2 Nam Giang, Nam Đàn, Nghệ An",
    "Số 5, Phường Ba Đình, Hà Nội",
    "=1+1",
    "2001-02-03",
    "",
];
const OTHER_RELATIONS: [&str; 4] = ["con dâu", "Cháu", "khác", "bạn học của con"];

fn number_in(words: &[(&str, i32)]) -> impl Strategy<Value = i32> + use<> {
    select(Vec::from_iter(words.iter().map(|(_, number)| *number)))
}

prop_compose! {
    fn resident()(
        sex in number_in(&SEXES),
        marital_status in number_in(&MARITAL_STATUSES),
        relation in prop_oneof![4 => number_in(&RELATIONS), 1 => Just(Relation::Other as i32)],
        words in select(&OTHER_RELATIONS[..]),
        (year, month, day) in (1930..2020_u32, 0..=12_u32, 1..=28_u32),
        street in select(&STREETS[..]),
        country in select(Vec::from_iter(country_names().map(|(code, ..)| code))),
        mobile in select(&["", "0912345678"][..]),
        is_inferred in any::<bool>(),
    ) -> v1::PersonVersion {
        let place = |detail: &str| v1::Place {
            province: "40".into(),
            ward: "16681".into(),
            detail: detail.into(),
            country: "VN".into(),
            ..Default::default()
        };
        let head = v1::RelatedPerson {
            name: split_name("Trần Văn Mẫu"),
            pin: "040060000001".into(),
            ..Default::default()
        };
        let data = v1::PersonData {
            name: split_name("Lê Thị Hòa"),
            birth_date: Some(v1::Date { year, month, day: if month == 0 { 0 } else { day } }),
            sex,
            marital_status,
            ethnicity: "01".into(),
            nationalities: vec![country.into()],
            birth_registration_place: Some(place("")),
            permanent_residence: Some(place(street)),
            household: Some(v1::Household {
                relation,
                relation_text: if relation == Relation::Other as i32 { words } else { "" }.into(),
                head: (relation != Relation::Head as i32).then_some(head),
                ..Default::default()
            }),
            contact: (!mobile.is_empty()).then(|| v1::Contact {
                mobile: mobile.into(),
                ..Default::default()
            }),
            ..Default::default()
        };
        v1::PersonVersion {
            data: Some(data),
            version: 3,
            life_status: v1::LifeStatus::Alive.into(),
            inferred: Vec::from_iter(is_inferred.then(|| "nationalities".to_owned())),
            provenance: Some(v1::Provenance {
                office: "CA.40".into(),
                time_ms: 1_750_000_000_000,
                ..Default::default()
            }),
            ..Default::default()
        }
    }
}

/// Exports a page, and reads each row back as an import does.
fn imported(
    page: &v1::ScanPersonsResponse,
    wording: Wording,
    update: Option<&str>,
) -> Vec<v1::RegisterPerson> {
    let file = super::write(Format::Xlsx, wording, "", page);
    let (input, settings) = (
        std::io::BufReader::new(file.reopen().unwrap()),
        Settings::default(),
    );
    let mut reader = Reader::open(input, forms::Format::Csv, &settings, &|| false).unwrap();
    let mut list = forms::List::new(&settings, update, false);
    list.open(&mut reader);
    let rows = std::iter::from_fn(|| list.next(&mut reader));
    let forms = rows.map(|row| match row.unwrap().content.unwrap().kind {
        Some(Kind::RegisterPerson(form)) => *form,
        _ => panic!("a row is not a registration"),
    });
    forms.collect()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, rng_seed: RngSeed::Fixed(1), ..Default::default() })]

    #[test]
    fn a_clerks_workbook_imports_unchanged(
        mut persons in prop::collection::vec(resident(), 1..12),
        update in select(&[None, Some("annual review")][..]),
    ) {
        for (id, person) in (1_u64..).zip(&mut persons) {
            (person.person_id, person.pin) = (id, format!("040190{id:06}"));
            let household = person.data.as_mut().and_then(|it| it.household.as_mut());
            household.unwrap().number = id.to_string();
        }
        let page = v1::ScanPersonsResponse { persons, ..Default::default() };
        let clerks = imported(&page, Wording::Vietnamese, update);
        let programs = imported(&page, Wording::Keys, update);
        prop_assert_eq!(clerks.len(), page.persons.len());
        for ((form, keyed), person) in clerks.iter().zip(&programs).zip(&page.persons) {
            prop_assert_eq!(&form.pin, &person.pin);
            prop_assert_eq!(&form.data, &person.data);
            prop_assert_eq!(&form.row, &keyed.row);
            let row = form.row.as_ref().unwrap();
            prop_assert_eq!((row.exported_version, &row.inferred), (3, &person.inferred));
        }
    }
}
