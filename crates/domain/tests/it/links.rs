//! Who may link whom, and what holds of all links.

use banyan_domain::law::policy::{Action, Denial, Resource, decide};
use banyan_domain::{
    CommandName, CountryCode, LifeStatus, Link, MemoryView, Nationalities, PersonVersion,
    RelationshipRole, Sex, View as _,
};

use crate::fixtures::{centre, person, province, registrar, units};

/// Each link stands in both records, from the other side, and ends in both alike; nobody is married to the dead, and whoever is married says so.
pub(crate) fn links_are_two_sided(view: &MemoryView) {
    let newest = |person| view.version(person).unwrap().unwrap();
    let leads_to = |link: &Link| newest(link.person);
    let from_there = |person: &PersonVersion, link: &Link| {
        let half = |half: &&Link| {
            half.tie == link.tie.reverse()
                && half.since == link.since
                && half.ended.as_ref().map(|end| (end.how, end.date))
                    == link.ended.as_ref().map(|end| (end.how, end.date))
                && half.person == person.person
        };
        leads_to(link).links.iter().filter(half).count()
    };
    for version in view.versions() {
        if newest(version.person).version != version.version {
            continue;
        }
        let has_drifted = banyan_domain::legacy::has_drifted(view, version);
        assert_eq!(has_drifted, Ok(false), "{version:?}");
        for link in &version.links {
            assert!(
                from_there(version, link) > 0,
                "{link:?} of {}",
                version.person
            );
            let dead = |one: &PersonVersion| one.life_status() == LifeStatus::Deceased;
            let ends = link.holds() && link.tie.ends_with_life();
            assert!(
                !ends || !dead(version) && !dead(&leads_to(link)),
                "{link:?}"
            );
            let married = link.holds() && link.tie == RelationshipRole::Spouse;
            assert!(!married || version.data.spouse.is_some(), "{link:?}");
        }
    }
}

#[test]
fn who_is_at_home_with_one_of_two_links_them_and_a_ward_nobody_from_abroad_before_july_2025() {
    let here = person("Trần Thị Lan", "1975", Sex::Female, &province("40"));
    let there = person("Lê Văn Bình", "1975", Sex::Male, &province("42"));
    let mut ward = here.clone();
    ward.permanent_residence.ward = Some(banyan_domain::WardCode::new("16669").unwrap());
    let mut foreign = there.clone();
    foreign.nationalities = Nationalities::new(vec![CountryCode::new("FR").unwrap()]).unwrap();
    let outside = Err(Denial::OutsideArea);
    let level = Err(Denial::OfficeLevel);
    // One, the other, abroad: what the registrars of 40, 42, 01 and of ward 16669 may.
    let table = [
        (&here, &there, false, [Ok(()), Ok(()), outside, outside]),
        (&ward, &there, false, [Ok(()), Ok(()), outside, Ok(())]),
        (&ward, &there, true, [Ok(()), Ok(()), outside, level]),
        (&ward, &foreign, false, [Ok(()), Ok(()), outside, level]),
        (&foreign, &ward, false, [Ok(()), Ok(()), outside, level]),
    ];
    for (at, (one, other, abroad, cells)) in table.into_iter().enumerate() {
        let couple = Resource::Couple {
            one,
            other,
            abroad,
            day: banyan_domain::CalendarDate::parse("2025-06-30").unwrap(),
        };
        for name in CommandName::ALL.iter().filter(|name| name.is_of_links()) {
            let action = Action::Submit(*name);
            // Only the province of the child's home enters an adoption that involves a foreigner.
            let cells = match (name, at) {
                (CommandName::RegisterAdoption, 3) => [Ok(()), outside, outside, level],
                (CommandName::RegisterAdoption, 4) => [outside, Ok(()), outside, level],
                _ => cells,
            };
            for (area, expected) in ["40", "42", "01", "16669"].into_iter().zip(cells) {
                let decided = decide(units(), &registrar(area), action, &couple).map(|_| ());
                assert_eq!(decided, expected, "row {at}, {area}, {name}");
            }
            assert!(decide(units(), &centre(), action, &couple).is_ok());
        }
    }
}
