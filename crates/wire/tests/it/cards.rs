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
    for step in 0..=20 {
        let mut accepted = 0;
        for fields in 0..512_u16 {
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
                digest: [7; 32].repeat(has(7).into()).into(),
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
        assert_eq!(accepted > 0, (1..=19).contains(&step), "step {step}");
    }
}

#[test]
fn a_command_of_the_first_level_cannot_use_the_new_legal_basis() {
    let allot = command(Kind::AllotPin(Box::new(v1::AllotPin { person_id: 1 })));
    assert_eq!(
        command_from_wire(&allot).unwrap_err()[0].field,
        "legal_basis"
    );
}
