//! Whom a rejection is about.

use banyan_domain::law::Rule;

use crate::story::Registry;

#[test]
fn a_refused_household_names_only_the_members_in_the_way() {
    let (mut registry, here) = (Registry::default(), "01/001/00004");
    for (born, home) in [("1980", here), ("1981", here), ("1982", "40/412/16663")] {
        registry.tell(&[
            ("command", "RegisterPerson"),
            ("born", born),
            ("lives-at", home),
        ]);
    }
    let mut concerned = |members, place, rule| {
        let words = [
            ("command", "RegisterHousehold"),
            ("as", "registrar 00004"),
            ("pin", "of person 1"),
            ("members", members),
            ("place", place),
        ];
        registry.concerned(&words, rule)
    };
    let family = "of person 2 SPOUSE, of person 3 SIBLING";
    assert_eq!(concerned(family, here, None), ["members[1].pin"]);
    assert!(concerned(family, "40/412/16663", None).is_empty());
    let twice = "of person 1 SPOUSE, of person 2 SIBLING";
    assert_eq!(
        concerned(twice, here, Some(Rule::NamedOnce)),
        ["members[0].pin"]
    );
}
