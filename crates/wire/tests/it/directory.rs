//! Any directory entry is refused with its field, or survives the log unchanged.

use banyan_wire::command::{command_from_wire, command_to_wire};
use banyan_wire::v1::{self, command::Kind};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn entries_round_trip_or_name_their_fault(
        id in "[a-z@ ]{0,5}",
        text in "[a-zà-ạ ]{0,9}|\\PC{0,9}",
        role in "centre|agency|citizen",
        fields in prop::collection::vec("name|sex|cmnd|life_status|x", 0..3),
        kind in 0..4,
        number in 0..400_u32,
    ) {
        let entry = v1::DirectoryEntry {
            terms: match (kind, number % 7) {
                (1, 0) => Some(v1::Terms { redirect_uris: vec![text.clone()], client_keys: fields.clone(), ..Default::default() }),
                (2, 0) => Some(v1::Terms { by_cmnd: number % 2 == 0, paper_consent: number % 3 == 0, assurance: fields.clone(), ..Default::default() }),
                _ => None,
            },
            id: id.clone(),
            suspended: number % 2 == 0,
            organisation: (kind == 0).then(|| v1::Organisation { title: text.clone(), purposes: fields.clone() }),
            officer: (kind == 1).then(|| v1::Officer { organisation: id.clone(), role, area: String::new(), subject: id }),
            purpose: (kind == 2).then(|| v1::Purpose {
                title: text, legal_basis: "Law".repeat(usize::from(number % 4 > 0)), released: fields, verified: vec!["cmnd".into()],
                identity_required: true, daily_limit: number, miss_limit: 7, disclosure_delay_days: number,
                biometric_verify: number % 2 == 0, biometric_identify: number % 5 == 0,
 feed: (number % 3 == 0).then(|| v1::FeedGrant { kinds: vec!["DeathRecorded".into()], area: if number > 200 { "all".into() } else { number.to_string() }, daily_limit: number }),
            }),
        };
        let change = v1::ChangeDirectory { entry: Some(entry), expected_version: number, reason: "Left the post".repeat(number as usize % 2) };
        let command = v1::Command {
            office: "C06".into(),
            legal_basis: 7,
            document: Some(v1::SourceDocument { kind: 7, number: "1".into(), issued: None }),
            kind: Some(Kind::ChangeDirectory(Box::new(change))),
        };
        match command_from_wire(&command) {
            Ok(read) => {
                prop_assert!(kind < 2 || kind == 2 && (1..=365).contains(&number));
                prop_assert_eq!(command_from_wire(&command_to_wire(&read.0, &read.1)), Ok(read));
            }
            Err(faults) => prop_assert!(faults.iter().all(|it| it.field.starts_with("entry"))),
        }
    }
}
