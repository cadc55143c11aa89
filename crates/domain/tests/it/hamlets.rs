//! Lists that number households from 1 in each hamlet of a ward.

use banyan_domain::legacy::{Repair, has_drifted};
use banyan_domain::values::limits::TERM_RECORDS_MAX;
use banyan_domain::{
    FeatureLevel, FindingCode, Household, LookUp, MemoryView, Place, Relation, Sex, TaskKind, Text,
    WardCode, apply,
};

use crate::candidates::limits_of;
use crate::fixtures::{context, made, person, province, registration};
use crate::growth::versions_read;
use crate::reversals::has_task;
use crate::story::Registry;
use crate::upgrade_law;
use crate::watched::Watched;

/// Registers one head at each address. Returns whether the last has a rival, and its term look-ups.
fn register_heads(number: &str, addresses: &[&str]) -> (bool, usize) {
    let (mut view, mut last) = (MemoryView::at_level(FeatureLevel::RELEASE_0_3), (false, 0));
    for (index, address) in (1..).zip(addresses) {
        let born = (1950 + index).to_string();
        let mut data = person("Trần Thị Lan", &born, Sex::Female, &province("40"));
        data.permanent_residence = Place {
            ward: WardCode::new("16663").ok(),
            detail: Text::optional(address).unwrap(),
            ..province("40")
        };
        data.household = Household::new(
            Text::new(number).ok(),
            Relation::Head,
            None,
            None,
            Vec::new(),
        )
        .ok();
        let watched = Watched::over(&view);
        let transition =
            apply(&watched, &context(index, 0), &registration(index, 5, data)).unwrap();
        let findings = &made(&transition.outcome).findings;
        let look_ups = watched.look_ups().into_iter();
        last = (
            findings.iter().any(|it| it.code == FindingCode::TwoHeads),
            look_ups.filter(|it| matches!(it, LookUp::Term(_))).count(),
        );
        view.absorb(transition.mutations);
    }
    last
}

#[test]
fn only_a_short_number_may_repeat_at_another_address() {
    for (number, addresses, are_rivals) in [
        ("7", ["Thôn 1", "Thôn 2"], false),
        ("7", ["Thôn 1", "thon 1"], true),
        ("7", ["Thôn 1", ""], true),
        ("7", ["", "Thôn 2"], true),
        ("1000", ["Thôn 1", "Thôn 2"], true),
    ] {
        assert_eq!(
            register_heads(number, &addresses).0,
            are_rivals,
            "{number} {addresses:?}"
        );
    }
}

#[test]
fn the_heads_under_a_number_are_not_listed_again_for_each_of_them() {
    let hamlets = ["Thôn 1", "Thôn 2", "Thôn 3", "Thôn 4", "Thôn 5"];
    assert_eq!(
        register_heads("7", &hamlets),
        register_heads("7", &hamlets[..2])
    );
}

const HAMLETS: u64 = TERM_RECORDS_MAX as u64 + 2;

/// The forms of the head and the wife of household 1 in a hamlet.
fn couple(hamlet: u64) -> [String; 2] {
    let (year, month) = (1950 + hamlet / 12, 1 + hamlet % 12);
    let form =
        format!("RegisterPerson; born: {year}-{month:02}-02; lives-at: 40/412/16663/Xóm {hamlet}");
    [
        format!("{form}; name: Tạ Văn Giáp; sex: MALE; household: 1 HEAD"),
        format!("{form}; name: Lê Thị Ất; household: 1 SPOUSE; head: Tạ Văn Giáp"),
    ]
}

#[test]
fn every_hamlet_gets_its_household_also_by_an_upgrade() {
    const WITHOUT_STREET: &str = "RegisterPerson; name: Vũ Thị Hai; born: 1990; \
        lives-at: 40/412/16663; household: 1 CO_TENANT; head: Hồ Văn Bính";
    for level in [FeatureLevel::RELEASE_0_4, FeatureLevel::RELEASE_0_5] {
        let mut registry = Registry::at(level);
        for form in (1..=HAMLETS).flat_map(couple) {
            registry.step(&form, "accepted");
        }
        registry.step(WITHOUT_STREET, "accepted");
        if level == FeatureLevel::RELEASE_0_4 {
            let last = registry.record(2 * HAMLETS);
            assert!(last.residence.is_none() && limits_of(&registry, 2 * HAMLETS).is_empty());
            let before = registry.view.clone();
            registry.tell(&[("given", "an upgrade")]);
            let repairs = upgrade_law::check(&before, &registry.view).unwrap();
            assert_eq!(repairs.get(&Repair::LimitLifted), Some(&5));
        }
        for hamlet in 1..=HAMLETS {
            let [head, wife] = [2 * hamlet - 1, 2 * hamlet].map(|it| registry.record(it));
            let homes = [&head, &wife].map(|it| it.residence.unwrap().household());
            assert_eq!((homes[1], wife.links[0].person), (homes[0], head.person));
            for record in [head, wife] {
                assert!(limits_of(&registry, record.person.get()).is_empty());
                assert_eq!(has_drifted(&registry.view, &record), Ok(false));
            }
        }
        assert_eq!(limits_of(&registry, 2 * HAMLETS + 1), ["household"]);
    }
}

#[test]
fn a_form_reads_no_head_of_another_hamlet() {
    let mut registry = Registry::default();
    let reads = Vec::from_iter(
        (1..=10).map(|hamlet| couple(hamlet).map(|form| versions_read(&mut registry, &form))),
    );
    assert_eq!(reads[1], reads[9]);
}

const LAST_HEAD: &str = "RegisterPerson; name: Hồ Văn Bính; sex: MALE; born: 1940-01-02; \
    lives-at: 40/412/16663/Xóm Cuối; household: 1 HEAD";

/// A ward with more heads of a household 1 than a search reads.
fn crowded_ward() -> Registry {
    let mut registry = Registry::default();
    for [head, _] in (1..=HAMLETS).map(couple) {
        registry.step(&head, "accepted");
    }
    registry
}

/// Asserts that two records share a household, and that neither has drifted or reports a limit.
fn assert_joined(registry: &Registry, persons: [u64; 2]) {
    let [one, other] = persons.map(|it| registry.record(it).residence.unwrap().household());
    assert_eq!(one, other);
    for id in persons {
        assert!(limits_of(registry, id).is_empty());
        assert_eq!(has_drifted(&registry.view, &registry.record(id)), Ok(false));
    }
    assert!(!has_task(registry, TaskKind::TooManyCandidates));
}

fn has_finding(registry: &Registry, id: u64, code: FindingCode) -> bool {
    let findings = registry.record(id).findings;
    findings.iter().any(|it| it.code == code)
}

#[test]
fn a_head_who_finds_a_waiting_member_leaves_no_limit_finding() {
    const WIFE: &str = "RegisterPerson; name: Vũ Thị Hai; born: 1942; \
        lives-at: 40/412/16663; household: 1 SPOUSE; head: Hồ Văn Bính";
    let mut registry = crowded_ward();
    registry.step(WIFE, "accepted");
    assert_eq!(limits_of(&registry, HAMLETS + 1), ["household"]);
    registry.step(LAST_HEAD, "accepted");
    assert_joined(&registry, [HAMLETS + 1, HAMLETS + 2]);
}

#[test]
fn a_search_that_was_cut_short_contradicts_nothing() {
    const CHILD: &str = "RegisterPerson; name: Hồ Thị Ba; born: 1970; \
        lives-at: 40/412/16663; household: 1 CHILD; head: Hồ Văn Bính";
    let (head, child) = (HAMLETS + 1, HAMLETS + 2);
    let mut registry = crowded_ward();
    registry.step(LAST_HEAD, "accepted");
    registry.step(CHILD, "accepted");
    assert_eq!(limits_of(&registry, child), ["household"]);
    assert!(!has_finding(
        &registry,
        child,
        FindingCode::RelativeContradicted
    ));
    assert_eq!(
        has_drifted(&registry.view, &registry.record(child)),
        Ok(false)
    );
    registry.step(
        &format!("CorrectPerson; pin: #{head}; cmnd: 181234567"),
        "accepted",
    );
    assert_joined(&registry, [head, child]);
}

/// A registry in which ward 16663 has absorbed 16666.
fn merged_wards() -> Registry {
    let mut registry = Registry::default();
    registry.step(
        "ReformUnits; since: 2026-01-01; units: 16663 Phường Thành Vinh in 412 <- 16663 16666",
        "accepted",
    );
    registry
}

const BEFORE_MERGER: &str = "2025-03-02";
const AFTER_MERGER: &str = "2026-06-12";

fn head_at(address: &str, issued: &str, born: u16) -> String {
    format!(
        "RegisterPerson; name: Hồ Văn Bính; sex: MALE; born: {born}-01-02; issued: {issued}; \
         lives-at: 40/412/{address}; household: 7777 HEAD"
    )
}

fn child_at(address: &str, issued: &str) -> String {
    format!(
        "RegisterPerson; name: Hồ Thị Ba; born: 1990; issued: {issued}; \
         lives-at: 40/412/{address}; household: 7777 CHILD; head: Hồ Văn Bính"
    )
}

#[test]
fn a_household_number_leads_across_a_ward_merger_in_either_order() {
    let (old, new) = ("16666/Xóm Lẻ", "16663/Xóm Lẻ");
    for [head, child] in [
        [
            head_at(old, BEFORE_MERGER, 1960),
            child_at(new, AFTER_MERGER),
        ],
        [
            head_at(new, AFTER_MERGER, 1960),
            child_at(old, BEFORE_MERGER),
        ],
    ] {
        for forms in [[&head, &child], [&child, &head]] {
            let mut registry = merged_wards();
            for form in forms {
                registry.step(form, "accepted");
            }
            assert_joined(&registry, [1, 2]);
        }
    }
}

#[test]
fn the_households_of_two_former_wards_stay_apart() {
    let mut registry = merged_wards();
    registry.step(&head_at("16666/Xóm Lẻ", BEFORE_MERGER, 1960), "accepted");
    registry.step(&child_at("16663/Xóm Lẻ", BEFORE_MERGER), "accepted");
    assert!(registry.record(2).residence.is_none());

    let mut registry = merged_wards();
    registry.step(&head_at("16663/Xóm Chùa", BEFORE_MERGER, 1950), "accepted");
    registry.step(&head_at("16666/Xóm Lẻ", BEFORE_MERGER, 1960), "accepted");
    registry.step(&child_at("16663/Xóm Lẻ", AFTER_MERGER), "accepted");
    assert_joined(&registry, [2, 3]);
    assert!(!has_finding(&registry, 2, FindingCode::TwoHeads));
}

#[test]
fn another_street_is_queried_across_a_merger_as_under_one_code() {
    let child = child_at("16663/Xóm Chùa", AFTER_MERGER);
    for ward in ["16663", "16666"] {
        let head = head_at(&format!("{ward}/Xóm Lẻ"), BEFORE_MERGER, 1960);
        for (forms, member) in [([&head, &child], 2), ([&child, &head], 1)] {
            let mut registry = merged_wards();
            for form in forms {
                registry.step(form, "accepted");
            }
            assert_joined(&registry, [1, 2]);
            assert!(is_queried(&registry, member), "{ward} {member}");
        }
    }
}

fn is_queried(registry: &Registry, id: u64) -> bool {
    has_finding(registry, id, FindingCode::HouseholdAddressDiffers)
}

/// Two heads with one name and number, and a child whose form names that name.
fn namesake_heads(number: &str, streets: [&str; 3]) -> [String; 3] {
    let [first, second, child] = streets.map(|street| format!("16663{street}"));
    [
        head_at(&first, BEFORE_MERGER, 1950),
        head_at(&second, BEFORE_MERGER, 1960),
        child_at(&child, BEFORE_MERGER),
    ]
    .map(|form| form.replace("7777", number))
}

fn entered<'a>(forms: impl IntoIterator<Item = &'a String>) -> Registry {
    let mut registry = Registry::default();
    for form in forms {
        registry.step(form, "accepted");
    }
    registry
}

#[test]
fn only_a_street_decides_between_namesake_heads() {
    for number in ["2", "7777"] {
        let [first, second, child] = namesake_heads(number, ["/Xóm 1", "/Xóm 2", ""]);
        let mut registry = entered([&first, &second, &child]);
        let waiting = registry.record(3);
        assert!(waiting.residence.is_none() && waiting.links.is_empty());
        assert!(is_queried(&registry, 3));
        assert_eq!(has_drifted(&registry.view, &waiting), Ok(false));
        let street = "CorrectPerson; pin: #3; lives-at: 40/412/16663/Xóm 2";
        registry.step(street, "accepted");
        assert_joined(&registry, [2, 3]);
        assert!(!is_queried(&registry, 3));

        assert!(is_queried(&entered([&child, &first, &second]), 1));

        let registry = entered(&namesake_heads(number, ["/Xóm 1", "/Xóm 2", "/Xóm 2"]));
        assert_joined(&registry, [2, 3]);
        assert!(!is_queried(&registry, 3));
    }
}

#[test]
fn a_head_who_is_entered_twice_keeps_the_members() {
    let registry = entered(&namesake_heads("2", ["/Xóm 1", "/Xóm 1", ""]));
    assert_joined(&registry, [1, 3]);
    assert!(has_finding(&registry, 2, FindingCode::TwoHeads));
}
