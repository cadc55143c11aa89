//! Members whose head is not found, and numbers that are written in several ways.

use banyan_domain::legacy::{Repair, has_drifted};
use banyan_domain::{FeatureLevel, FindingCode, TaskKind};

use crate::reversals::has_task;
use crate::story::Registry;
use crate::upgrade_law;

fn head(number: &str, address: &str) -> String {
    format!(
        "RegisterPerson; name: Hồ Văn Bính; sex: MALE; born: 1960-01-02; issued: 2025-03-02; \
         lives-at: 40/412/{address}; household: {number} HEAD"
    )
}

fn child(number: &str, address: &str) -> String {
    format!(
        "RegisterPerson; name: Hồ Thị Ba; born: 1990; issued: 2026-06-12; \
         lives-at: 40/412/{address}; household: {number} CHILD; head: Hồ Văn Bính"
    )
}

/// Enters forms at a level, after ward 16663 has absorbed 16666, and upgrades to the latest one.
fn entered(level: FeatureLevel, forms: [&String; 2]) -> Registry {
    let mut registry = Registry::at(level);
    registry.step(
        "ReformUnits; since: 2026-01-01; units: 16663 Phường Thành Vinh in 412 <- 16663 16666",
        "accepted",
    );
    for form in forms {
        registry.step(form, "accepted");
    }
    if level < FeatureLevel::LATEST {
        assert!(!has_task(&registry, TaskKind::HeadNotFound));
        let before = registry.view.clone();
        registry.tell(&[("given", "an upgrade")]);
        let repairs = upgrade_law::check(&before, &registry.view).unwrap();
        assert!(repairs.contains_key(&Repair::WaitingMemberSettled));
    }
    for id in [1, 2] {
        assert_eq!(has_drifted(&registry.view, &registry.record(id)), Ok(false));
    }
    registry
}

fn is_joined(registry: &Registry) -> bool {
    let [one, other] = [1, 2].map(|id| registry.record(id).residence?.household());
    one.is_some() && one == other
}

const LEVELS: [FeatureLevel; 2] = [FeatureLevel::RELEASE_0_4, FeatureLevel::LATEST];
const HOME: &str = "16663/Xóm Lẻ";

#[test]
fn forms_meet_by_the_meaning_of_the_number_in_any_order() {
    for (head, child) in [
        (head("101.0", HOME), child("101", HOME)),
        (head("H6", HOME), child("h06", HOME)),
        (head("01", HOME), child("1.0", HOME)),
        (head("7", "16666/Xóm Lẻ"), child("07", HOME)),
    ] {
        for level in LEVELS {
            for forms in [[&head, &child], [&child, &head]] {
                let registry = entered(level, forms);
                assert!(is_joined(&registry), "{level} {forms:?}");
                assert!(!has_task(&registry, TaskKind::HeadNotFound));
            }
        }
    }
}

#[test]
fn a_short_number_is_found_under_another_spelling_of_the_street() {
    let forms = |of_head: &str, of_child: &str| {
        let [of_head, of_child] = [of_head, of_child].map(|street| format!("16663/{street}"));
        [head("7", &of_head), child("7", &of_child)]
    };
    for (of_head, of_child) in [
        ("Số 12 đường Lê Lợi", "12 Lê Lợi"),
        ("TDP 03", "Tổ dân phố 3"),
    ] {
        let [head, child] = forms(of_head, of_child);
        for level in LEVELS {
            for forms in [[&head, &child], [&child, &head]] {
                assert!(is_joined(&entered(level, forms)), "{level} {forms:?}");
            }
        }
    }
    for (of_head, of_child, joins) in [
        ("Số 12 đường Lê Lợi", "So 12 duong Le Loi", true),
        ("Số 12 đường Lê Lợi", "120 Lê Lợi", false),
        ("Thôn Đông Dương", "Thôn Đông", false),
    ] {
        let registry = entered(FeatureLevel::LATEST, forms(of_head, of_child).each_ref());
        assert_eq!(is_joined(&registry), joins, "{of_child}");
    }
}

#[test]
fn a_member_has_a_task_until_joining_or_dying() {
    let forms = [head("7", HOME), child("7", "16663/Xóm Chùa")];
    for level in LEVELS {
        for (ending, joins) in [
            (
                "CorrectPerson; pin: #2; lives-at: 40/412/16663/Xóm Lẻ",
                true,
            ),
            ("RecordDeath; pin: #2; died: DECEASED 2026-08-01", false),
        ] {
            let mut registry = entered(level, forms.each_ref());
            let findings = registry.record(2).findings;
            assert!(
                findings
                    .iter()
                    .any(|it| it.code == FindingCode::HeadNotFound)
            );
            assert!(has_task(&registry, TaskKind::HeadNotFound));
            registry.step(ending, "accepted");
            assert_eq!(is_joined(&registry), joins);
            assert!(!has_task(&registry, TaskKind::HeadNotFound));
        }
    }
}

#[test]
fn a_member_with_a_wrong_pin_of_the_head_is_placed_from_the_record() {
    let stranger = "RegisterPerson; name: Lê Thị Tư; born: 1970";
    let correction = "CorrectPerson; pin: #2; household: 7 CHILD; head: Hồ Văn Bính";
    let moves = format!("RegisterHousehold; pin: #1; place: 40/412/{HOME}; on: 2026-03-01");
    for is_registered in [false, true] {
        for remedy in [
            correction,
            &format!("{correction} #1"),
            "JoinHousehold; pin: #2; with: #1; relation: CHILD",
        ] {
            let mut registry = Registry::at(FeatureLevel::LATEST);
            registry.step(&head("7", HOME), "accepted");
            if is_registered {
                registry.step(&moves, "accepted");
            }
            // At first nobody has the PIN, and then another person does.
            registry.step(&format!("{} 040060700201", child("7", HOME)), "accepted");
            assert!(has_task(&registry, TaskKind::HeadNotFound));
            let mut other = registry.clone();
            other.step(stranger, "accepted");
            other.step(&format!("{correction} #3"), "accepted");
            assert!(has_task(&other, TaskKind::FormsDisagree));

            for mut registry in [registry, other] {
                registry.step(remedy, "accepted");
                assert!(is_joined(&registry), "{remedy}");
                assert!(!has_task(&registry, TaskKind::HeadNotFound), "{remedy}");
                assert!(!has_task(&registry, TaskKind::FormsDisagree), "{remedy}");
            }
        }
    }
}

#[test]
fn a_decimal_point_does_not_multiply_a_number_by_ten() {
    let forms = [head("101.0", HOME), child("1010", HOME)];
    assert!(!is_joined(&entered(FeatureLevel::LATEST, forms.each_ref())));
}
