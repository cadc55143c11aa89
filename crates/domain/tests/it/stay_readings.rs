//! What readers learn of temporary residences. The stories play on 2026-11-22.

use banyan_domain::person::{current_address, read, read_for_document};
use banyan_domain::sharing::directory::SharedField;
use banyan_domain::sharing::{Step, Subscriber};
use banyan_domain::{
    CalendarDate, EventKind, FeatureLevel, PersonField, PersonId, PersonVersion, TemporaryStay,
    Units, View as _,
};

use crate::fixtures::day;
use crate::story::Registry;
use crate::watched::Watched;
use crate::words::TODAY;

const OK: &str = "outcome: accepted";
const FORM: &str = "RegisterPerson; born: 1980; lives-at: 40/412/16663";
const STAY: &str = "RegisterStay; pin: #1; place: 01/001/00004/Sen";
const IN_FORCE: &str =
    "RegisterStay; pin: #1; place: 01/001/00004/Sen; from: 2026-09-01; until: 2026-12-31";
const COMING: &str =
    "RegisterStay; pin: #1; place: 40/412/16666/Cúc; from: 2027-02-01; until: 2027-08-01";

fn story(level: FeatureLevel, lines: &[&str]) -> Registry {
    let mut registry = Registry::at(level);
    for line in lines {
        registry.step(line, OK);
    }
    registry
}

fn tenant(registry: &Registry) -> PersonVersion {
    registry.view.version(PersonId(1)).unwrap().unwrap()
}

fn first_days<'a>(terms: impl IntoIterator<Item = &'a TemporaryStay>) -> Vec<CalendarDate> {
    terms.into_iter().filter_map(TemporaryStay::from).collect()
}

#[test]
fn a_death_ends_the_stay_in_force_and_those_to_come() {
    let death = "RecordDeath; pin: #1; died: DECEASED 2026-11-01";
    let registry = story(FeatureLevel::LATEST, &[FORM, IN_FORCE, COMING, death]);
    let facts = read(&registry.view, &tenant(&registry), day(TODAY)).unwrap();
    let facts = facts.with_later_stay();
    let data = &facts.record.data;
    assert!(data.temporary_residence.is_none() && facts.later_stays.is_empty());
    assert_eq!(data.current_residence, data.permanent_residence);
}

#[test]
fn the_feed_announces_a_stay_that_follows_the_one_in_force() {
    let registry = story(FeatureLevel::LATEST, &[FORM, IN_FORCE, COMING]);
    let view = &registry.view;
    let step = Step::read(view, *view.events().last().unwrap()).unwrap();
    for (field, expected) in [
        (SharedField::TemporaryResidence, Some("PersonChanged")),
        (SharedField::CurrentResidence, None),
    ] {
        let subscriber = Subscriber {
            view,
            units: Units::first_list(),
            areas: &[],
            kinds: &[EventKind::PersonRegistered].into(),
            declined: &[].into(),
            released: &[field].into(),
            customers: None,
        };
        let notice = subscriber.hear(&step).unwrap();
        assert_eq!(notice.map(|notice| notice.kind), expected);
    }
    let facts = read(view, &step.after, day(TODAY)).unwrap();
    let facts = facts.with_later_stay();
    let shown = facts.record.data.stay_terms();
    assert_eq!(first_days(shown), [day("2026-09-01")]);
    assert_eq!(first_days(&facts.later_stays), [day("2027-02-01")]);
}

#[test]
fn an_erased_stay_is_on_documents_and_can_be_registered_again_to_end_it() {
    let mut registry = story(FeatureLevel::RELEASE_0_4, &[FORM, IN_FORCE, COMING]);
    let on_document = |registry: &Registry| {
        let facts = read_for_document(&registry.view, &tenant(registry), day(TODAY)).unwrap();
        first_days(facts.record.data.stay_terms())
    };
    assert!(on_document(&registry).is_empty());
    registry.tell(&[("given", "an upgrade")]);
    assert_eq!(on_document(&registry), [day("2026-09-01")]);

    registry.step(IN_FORCE, OK);
    registry.step("EndStay; pin: #1", OK);
    assert!(on_document(&registry).is_empty());
    let left = first_days(tenant(&registry).data.stay_terms());
    assert_eq!(left, [day("2027-02-01")]);
}

#[test]
fn the_current_address_reads_no_versions_from_before_it_was_entered() {
    let versions_read = |earlier_stays: u16| {
        let mut registry = story(FeatureLevel::LATEST, &[FORM]);
        for year in 2015..2015 + earlier_stays {
            let stay = format!("{STAY}; from: {year}-01-01; until: {year}-06-01");
            registry.step(&stay, OK);
        }
        registry.step("CorrectPerson; pin: #1; now-at: 79", OK);
        registry.step(COMING, OK);
        let watched = Watched::over(&registry.view);
        let (_, source) = current_address(&watched, &tenant(&registry), day(TODAY)).unwrap();
        assert_eq!(source, PersonField::CurrentResidence);
        watched.versions_read.get()
    };
    assert_eq!(versions_read(1), versions_read(10));
}
