//! Card commands: whatever parses must survive the log, and nothing is silently ignored.

use banyan_wire::command::{command_from_wire, command_to_wire};
use banyan_wire::v1::{self, command::Kind};

fn command(kind: Kind) -> v1::Command {
    v1::Command {
        office: "C06".into(),
        legal_basis: v1::LegalBasis::IdentityCard.into(),
        document: Some(v1::SourceDocument {
            kind: v1::DocumentKind::Other.into(),
            number: "1".into(),
            issued: None,
        }),
        kind: Some(kind),
    }
}

fn existing(in_full: bool) -> v1::ExistingCard {
    let date = |year| {
        Some(v1::Date {
            year,
            month: 4,
            day: 15,
        })
    };
    let card = v1::ExistingCard {
        issued: date(2021),
        ..Default::default()
    };
    if !in_full {
        return card;
    }
    v1::ExistingCard {
        expires: date(2030),
        birth_date: date(1990),
        state: v1::CardState::Lost.into(),
        on_hold: true,
        name: Some(v1::PersonName {
            given: "An".into(),
            ..Default::default()
        }),
        ..card
    }
}

#[test]
fn settings_are_kept_whole_within_their_limits() {
    for (chip_bytes, worked, is_valid) in [(32_768, 9, true), (32_767, 9, false), (0, 1, false)] {
        let days = |day| {
            vec![v1::Date {
                year: 2027,
                month: 1,
                day,
            }]
        };
        let message = command(Kind::ConfigureCards(Box::new(v1::ConfigureCards {
            chip_bytes,
            holidays: vec![v1::HolidayYear {
                year: 2027,
                days: days(1),
                working_days: days(worked),
            }],
            ..Default::default()
        })));
        let kept = command_from_wire(&message).map(|(head, it)| command_to_wire(&head, &it));
        assert_eq!(kept.ok(), is_valid.then_some(message));
    }
}

#[test]
fn every_combination_of_fields_is_refused_or_kept_whole() {
    let image = |position: u8| v1::CapturedImage {
        position: position.into(),
        hash: vec![position; 32].into(),
        missing: 0,
    };
    let capture = v1::CardCapture {
        round: 1,
        images: (1..=10).chain([13, 14, 15, 100]).map(image).collect(),
        features: "sẹo".into(),
    };
    for step in 0..=24 {
        let mut accepted = 0;
        for fields in 0..1024_u16 {
            let has = |bit: u8| u8::from(fields >> bit & 1 == 1);
            let message = command(Kind::Card(Box::new(v1::CardCommand {
                pin: "040190000001".into(),
                step,
                card: has(0).into(),
                expected_version: has(1).into(),
                serial: has(2).into(),
                reason: "why".repeat(has(3).into()),
                ground: has(4).into(),
                capture: (has(5) == 1).then(|| capture.clone()),
                lease_seconds: has(6).into(),
                signer: String::new(),
                specimen: None,
                signer_key: String::new(),
                objection: 0,
                digest: [7; 32].repeat(has(7).into()).into(),
                existing: (has(9) == 1).then(|| existing(step == 20)),
                result: (has(8) == 1).then(|| v1::MatchResult {
                    round: 2,
                    findings: vec![v1::BiometricFinding {
                        kind: 1,
                        other_card: 3,
                        other_round: 4,
                        score_milli: 5,
                        ..Default::default()
                    }],
                }),
            })));
            assert!(!format!("{message:?}").contains("0401900"));
            if let Ok((head, parsed)) = command_from_wire(&message) {
                assert_eq!(
                    command_to_wire(&head, &parsed),
                    message,
                    "step {step}, fields {fields:b}"
                );
                assert!(
                    has(2) == 1 || !(9..=11).contains(&step),
                    "step {step} needs a serial"
                );
                accepted += 1;
            }
        }
        assert_eq!(accepted > 0, (1..=23).contains(&step), "step {step}");
    }
}

#[test]
fn a_command_of_the_first_level_cannot_use_the_new_legal_basis() {
    let allot = command(Kind::AllotPin(Box::new(v1::AllotPin {
        person_id: 1,
        ..Default::default()
    })));
    assert_eq!(
        command_from_wire(&allot).unwrap_err()[0].field,
        "legal_basis"
    );
}

#[test]
fn only_a_childs_capture_may_lack_the_portrait() {
    let missing = |position| v1::CapturedImage {
        position,
        missing: v1::MissingReason::TooYoung.into(),
        ..Default::default()
    };
    for (pin, fault) in [("040324000001", None), ("040190000001", Some(true))] {
        let message = command(Kind::Card(Box::new(v1::CardCommand {
            pin: pin.into(),
            step: v1::CardStep::Capture.into(),
            card: 1,
            capture: Some(v1::CardCapture {
                round: 1,
                images: (1..=10).map(missing).collect(),
                ..Default::default()
            }),
            ..Default::default()
        })));
        let faults = command_from_wire(&message).err();
        assert_eq!(
            faults
                .as_ref()
                .map(|it| it[0].field.ends_with("capture.portrait")),
            fault
        );
    }
}
