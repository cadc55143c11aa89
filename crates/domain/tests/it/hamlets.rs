//! Lists that number households from 1 in each hamlet of a ward.

use banyan_domain::{
    FeatureLevel, FindingCode, Household, LookUp, MemoryView, Place, Relation, Sex, Text, WardCode,
    apply,
};

use crate::fixtures::{context, made, person, province, registration};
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
