//! Codes, keys and wording.

use banyan_domain::{CommandName, DocumentKind, Relation, Timestamp};
use banyan_wire::v1::{DocumentFact, OutboxState};
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};

use crate::words::Language::{English, Vietnamese};
use crate::*;

/// 2026-01-01 00:00 in Viet Nam.
const NEW_YEAR: i64 = 1_767_200_400;

fn new_key(keys: &mut KeySet) -> SigningKey {
    let key = SigningKey::parse(&SigningKey::generate().unwrap()).unwrap();
    keys.add(&key);
    key
}

fn facts(name: &str, religion: &str) -> [DocumentFact; 2] {
    [("name", name), ("religion", religion)].map(|(name, value)| DocumentFact {
        name: name.into(),
        value: value.into(),
    })
}

fn claims() -> Claims {
    Claims {
        iss: "test".into(),
        sub: "040190012345".into(),
        jti: "CT-1".into(),
        iat: NEW_YEAR - 100,
        exp: Some(NEW_YEAR),
        kind: "residence".into(),
        office: "Phường Quang Trung".into(),
        officer: "lan".into(),
        facts: [("name".into(), "Lô Thị An".into())].into(),
        digest: digest("CT-1", &facts("Lô Thị An", "00")),
        has_marks: false,
    }
}

#[test]
fn a_code_survives_scanning_and_no_edit() {
    let (mut keys, mut rng) = (KeySet::default(), StdRng::seed_from_u64(1));
    let code = claims().sign(&new_key(&mut keys)).unwrap();
    for _ in 0..300 {
        let (head, tail) = code.split_at(rng.random_range(0..code.len()));
        let start =
            ["", "\u{feff}", "QR-Code:", "https://a.example:8/verify#"][rng.random_range(0..4)];
        assert!(
            keys.verify(&format!("{start}{head}\r\n{tail} "))
                .unwrap()
                .claims
                == claims()
        );
        assert_eq!(keys.verify(head).err(), Some(Invalid::Malformed));
        let edited = format!("{head}{}{}", rng.random_range('!'..'ÿ'), &tail[1..]);
        assert_eq!(keys.verify(&edited).is_ok(), edited == code);
    }
    assert_eq!(
        keys.verify(&(" ".repeat(4_096) + &code)).err(),
        Some(Invalid::Malformed)
    );
    assert_eq!(
        KeySet::default().verify(&code).err(),
        Some(Invalid::UnknownKey)
    );
}

#[test]
fn rotation_keeps_a_code_and_revocation_marks_or_ends_it() {
    let mut keys = KeySet::default();
    let (old, new) = (new_key(&mut keys), new_key(&mut keys));
    let code = claims().sign(&old).unwrap();
    assert!(!keys.verify(&code).unwrap().is_key_revoked);
    assert!(keys.revoke(&old.id(), claims().iat) && !keys.revoke("other", 0));
    let keys = KeySet::parse(&keys.to_json()).unwrap();
    assert!(keys.trusts(&new) && !keys.trusts(&old));
    assert!(keys.verify(&code).unwrap().is_key_revoked);
    let later = Claims {
        iat: NEW_YEAR,
        ..claims()
    }
    .sign(&old)
    .unwrap();
    assert_eq!(keys.verify(&later).err(), Some(Invalid::RevokedKey));
}

#[test]
fn claims_cover_every_printed_fact_until_midnight() {
    let mut claims = claims();
    assert_eq!(claims.document(&KINDS[0]).expires, "2025-12-31");
    let expired = [-1, 0].map(|ms| claims.is_expired(Timestamp(NEW_YEAR * 1_000 + ms)));
    assert_eq!(expired, [false, true]);
    assert!(claims.states(&facts("Lô Thị An", "00")));
    assert!(!claims.states(&facts("Lô Thị An", "01")));
    claims.facts.insert("name".into(), "Lô Thị Ba".into());
    assert!(!claims.states(&facts("Lô Thị An", "00")));
}

#[test]
fn the_longest_address_leaves_a_full_code_and_the_name_stays() {
    let mut claims = claims();
    for (name, length) in [
        ("name", 150),
        ("permanent_residence", 140),
        ("temporary_residence", 40),
    ] {
        claims.facts.insert(name.into(), "ễ".repeat(length));
    }
    assert!(claims.sign(&new_key(&mut KeySet::default())).unwrap().len() < 1_610);
    assert_eq!(
        Vec::from_iter(claims.facts.keys()),
        ["name", "temporary_residence"]
    );
}

#[test]
fn real_keys_never_verify_a_specimen() {
    let (mut real, mut specimens) = (KeySet::default(), KeySet::default());
    new_key(&mut real);
    let code = claims().sign(&new_key(&mut specimens)).unwrap();
    specimens.mark_as_specimen();
    let json = |keys: &KeySet| serde_json::to_value(keys).unwrap();
    let both = serde_json::json!({"keys": [json(&real)["keys"][0], json(&specimens)["keys"][0]]});
    for keys in [real, KeySet::parse(&both.to_string()).unwrap()] {
        assert_eq!(keys.verify(&code).err(), Some(Invalid::UnknownKey));
    }
}

#[test]
fn a_specimen_key_and_its_successors_mark_their_documents() {
    let mut keys = KeySet::default();
    let first = new_key(&mut keys);
    let is_specimen = |keys: &KeySet, key| {
        let published = KeySet::parse(&keys.to_json()).unwrap();
        assert!(published.trusts(key));
        let verified = published.verify(&claims().sign(key).unwrap());
        verified.unwrap().document(published.is_specimen()).specimen
    };
    assert!(!is_specimen(&keys, &first) && !keys.to_json().contains("specimen"));
    keys.mark_as_specimen();
    assert!(is_specimen(&keys, &first));
    keys.revoke(&first.id(), NEW_YEAR);
    let second = new_key(&mut keys);
    assert!(is_specimen(&keys, &second));
}

#[test]
fn everything_has_words_in_both_languages() {
    let names = KINDS
        .iter()
        .chain([SLIP])
        .flat_map(|kind| kind.facts().map(|it| it.0).chain([kind.name]));
    let members = Relation::ALL
        .iter()
        .map(|it| format!("member.{}", it.label()));
    let sources = DocumentKind::ALL
        .iter()
        .map(|it| format!("source={}", it.label()));
    for key in names.map(String::from).chain(members).chain(sources) {
        assert!(Vietnamese.find(&key.to_lowercase()).is_some(), "{key}");
    }
    let queueable = CommandName::ALL.iter().filter(|it| it.is_queueable());
    let states = (0..).map_while(|code| OutboxState::try_from(code).ok());
    let states =
        states.flat_map(|it| ["", ".help"].map(|end| format!("{}{end}", it.as_str_name())));
    for key in queueable.map(|it| format!("procedure={it}")).chain(states) {
        assert!(Vietnamese.find(&key).is_some(), "{key}");
    }
    assert_eq!(
        English.value("intake_time", "2026-03-02 09:05"),
        "02/03/2026 09:05"
    );
    assert_eq!(English.value("nationalities", "VN LA"), "Viet Nam, Laos");
    assert_eq!(Vietnamese.value("death_date", "2026-03-02"), "02/03/2026");
    assert_eq!(English.value("religion", "77"), "Not recorded");
}

#[test]
fn members_form_a_table_that_has_the_only_copy_of_the_heads_pin() {
    let facts = [
        ("head_pin", "040070100002"),
        ("member.head", "Cao Bình"),
        ("member_pin", "040070100002"),
        ("member.spouse", "Mai Cúc"),
        ("member_mark", "under_review"),
        ("member_sex", "female"),
        ("member.other", "Lê Gấm"),
        ("member_relation", "con dâu"),
        ("member_birth_date", "2000-05-16"),
    ];
    let facts = facts.map(|(name, value)| DocumentFact {
        name: name.into(),
        value: value.into(),
    });
    assert_eq!(
        Vietnamese.members(&facts).unwrap().rows,
        [
            ["1", "Cao Bình", "", "040070100002", "Chủ hộ"],
            ["2", "Mai Cúc", "", "", "Vợ (đang kiểm tra lại)"],
            ["3", "Lê Gấm", "16/05/2000", "", "Con dâu"],
        ]
    );
    assert!(words::lines(&facts).is_empty());
    // A document of an earlier release has no members' PINs.
    assert_eq!(words::lines(&facts[..2]).len(), 1);
    let headless = English.members(&facts[3..]).unwrap();
    assert_eq!(headless.heads[4], "Relation to the former head");
}

#[test]
fn a_code_cannot_leave_out_a_fact_or_its_expiry() {
    let mut claims = claims();
    claims.facts.clear();
    assert!(!claims.states(&facts("Lô Thị An", "00")));
    claims.exp = None;
    let end = (NEW_YEAR + 30 * 86_400) * 1_000;
    assert_eq!(
        [-1, 0].map(|ms| claims.is_expired(Timestamp(end + ms))),
        [false, true]
    );
}

#[test]
fn a_code_with_a_revoked_key_needs_every_signed_fact_and_the_true_expiry() {
    let mut printed = facts("Lô Thị An", &"a".repeat(61));
    printed[1].name = "temporary_residence".into();
    let end = NEW_YEAR + 30 * 86_400;
    for (carried, exp, is_key_revoked, expected) in [
        (2, Some(end), true, true),
        (1, Some(end), false, true),
        (1, Some(end), true, false),
        (2, Some(end + 86_400), true, false),
        (2, None, true, false),
    ] {
        let facts = printed[..carried].iter().cloned();
        let claims = Claims {
            exp,
            facts: facts.map(|it| (it.name, it.value)).collect(),
            digest: digest("CT-1", &printed),
            ..claims()
        };
        let kind = Kind::find(&claims.kind).unwrap();
        let code = Verified {
            claims,
            kind,
            is_key_revoked,
        };
        assert_eq!(
            code.is_confirmed_by(&printed),
            expected,
            "{carried} {exp:?}"
        );
    }
}

#[test]
fn only_a_slip_or_a_number_with_its_prefix_is_a_tracking_number() {
    let (number, key) = ("Q-7K3M-9XWD-2HRT-B5NC", new_key(&mut KeySet::default()));
    let typed = tracking_number(" q7k3m 9xwd 2hrt b5nc");
    assert_eq!(typed.unwrap().to_string(), number);
    assert_eq!(tracking_number("Tran Thi Minh Thanh"), None);
    for (kind, expected) in [(SLIP.name, typed), ("residence", None)] {
        let mut claims = Claims {
            sub: number.into(),
            kind: kind.into(),
            ..claims()
        };
        let scanned = format!("https://a.example/verify#{}", claims.sign(&key).unwrap());
        assert_eq!(slip_number(&scanned), expected);
    }
}
