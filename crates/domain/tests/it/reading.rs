//! A person's facts on a day, and their doubts.

use std::sync::Arc;

use banyan_domain::person::{
    Certainty, Inference, Reading, Stays, card_residence, read, read_for_office,
};
use banyan_domain::*;

use crate::fixtures::{NOON, day, death_of, link_of, named, person, province, registration, today};
use crate::story::Registry;
use crate::words::TODAY;

const LEVELS: [FeatureLevel; 2] = [FeatureLevel::RELEASE_0_3, FeatureLevel::LATEST];

fn man(name: &str, born: &str) -> PersonData {
    person(name, born, Sex::Male, &province("40"))
}

struct Office(Registry);

impl Office {
    fn at(level: FeatureLevel) -> Self {
        Self(Registry::at(level))
    }

    fn send(&mut self, command: Command, issued: CalendarDate) -> Pin {
        let result = self.0.send_with(NOON, command, |envelope| {
            envelope.head.document.issued = Some(issued);
            match &envelope.command {
                Command::LinkPersons(it) if it.bond == RelationshipKind::Guardianship => {
                    envelope.head.legal_basis = LegalBasis::CourtDecision;
                    envelope.head.document.kind = DocumentKind::CourtDecision;
                }
                _ => {}
            }
        });
        result.unwrap().version().unwrap().pin.unwrap()
    }

    fn form(&mut self, data: PersonData) -> Pin {
        self.send(registration(0, 0, data).command, day("2019-03-01"))
    }

    fn link(&mut self, bond: RelationshipKind, pin: Pin, other: Pin, date: &str) {
        let link = link_of(bond, [pin, other], date, Place::default());
        self.send(link, day(date));
    }

    fn stored(&self, pin: Pin) -> PersonVersion {
        let id = self.0.view.person_by_pin(&pin).unwrap().unwrap();
        self.0.view.version(id).unwrap().unwrap()
    }

    fn read(&self, pin: Pin, on: CalendarDate) -> Reading {
        read(&self.0.view, &self.stored(pin), on).unwrap()
    }

    fn representative(&self, pin: Pin, on: CalendarDate) -> Option<RelatedPerson> {
        self.read(pin, on).record.data.legal_representative.clone()
    }

    /// Reads a record as an office does, changes it and sends it back.
    fn correct(&mut self, pin: Pin, since: Option<CalendarDate>, change: fn(&mut PersonData)) {
        let mut record = self.stored(pin);
        read_for_office(&self.0.view, &mut record, today()).unwrap();
        change(Arc::make_mut(&mut record.data));
        let correction = CorrectPerson {
            whose: pin.into(),
            expected_version: record.version,
            since,
            data: record.data,
            reason: Text::new("as declared").unwrap(),
            confirm: Vec::new(),
            assumed: Vec::new(),
            to_head: None,
        };
        self.send(Command::CorrectPerson(correction.into()), today());
    }

    /// A ward who turns 18 on 14 January 2020, and his guardian.
    fn childhood(&mut self) -> [Pin; 2] {
        let ward = self.form(man("Bành Văn Lớn", "2002-01-14"));
        let guardian = self.form(man("Bành Văn Giám", "1970-01-14"));
        self.link(RelationshipKind::Guardianship, ward, guardian, "2007-06-14");
        [ward, guardian]
    }
}

#[test]
fn a_minors_guardianship_ends_on_the_18th_birthday_in_both_records() {
    for mut office in LEVELS.map(Office::at) {
        let pins = office.childhood();
        for (on, holds) in [(day("2020-01-13"), true), (day("2020-01-14"), false)] {
            assert_eq!(office.representative(pins[0], on).is_some(), holds);
            assert_eq!(
                pins.map(|it| office.read(it, on).record.links[0].holds()),
                [holds; 2]
            );
        }
    }
}

#[test]
fn a_courts_guardianship_of_an_adult_goes_on() {
    let mut office = Office::at(FeatureLevel::LATEST);
    let ward = office.form(man("Bành Văn Lớn", "2002-01-14"));
    let guardian = office.form(man("Lã Văn Hộ", "1971-02-15"));
    office.link(RelationshipKind::Guardianship, ward, guardian, "2020-01-14");
    assert!(office.representative(ward, today()).is_some());
}

#[test]
fn a_court_can_give_the_adult_the_same_guardian_or_another() {
    for is_same in [true, false] {
        let mut office = Office::at(FeatureLevel::LATEST);
        let [ward, mut guardian] = office.childhood();
        if !is_same {
            guardian = office.form(man("Lã Văn Hộ", "1971-02-15"));
        }
        office.link(RelationshipKind::Guardianship, ward, guardian, "2021-05-01");
        assert_eq!(
            office.representative(ward, today()).unwrap().pin,
            Some(guardian)
        );
        let end = EndLink {
            bond: RelationshipKind::Guardianship,
            pin: ward,
            other: guardian,
            how: LinkEnding::Termination,
            date: day("2022-05-01"),
        };
        office.send(Command::EndLink(end.into()), today());
        assert_eq!(office.representative(ward, today()), None);
    }
}

#[test]
fn a_representative_on_a_form_lapses_only_if_the_form_was_a_minors() {
    for (born, stays) in [("2002-01-14", false), ("2002", false), ("1990-01-14", true)] {
        let mut office = Office::at(FeatureLevel::LATEST);
        let legal_representative = Some(named("Lã Văn Hộ", None));
        let pin = office.form(PersonData {
            legal_representative,
            ..man("Lã Văn An", born)
        });
        office.correct(pin, None, |it| it.religion = Religion::new("01").ok());
        assert!(office.representative(pin, day("2019-12-31")).is_some());
        assert_eq!(office.representative(pin, today()).is_some(), stays);
    }
}

#[test]
fn what_an_office_reads_can_be_sent_back_in_a_correction() {
    for mut office in LEVELS.map(Office::at) {
        let [ward, _] = office.childhood();
        office.correct(ward, None, |it| it.religion = Religion::new("01").ok());
        office.correct(ward, Some(today()), |it| it.religion = None);
        assert!(office.representative(ward, day("2010-01-01")).is_some());
    }
}

#[test]
fn a_spouse_has_the_corrected_name_and_a_widow_is_known_as_one() {
    for mut office in LEVELS.map(Office::at) {
        let husband = office.form(man("Cao Văn Bình", "1970-01-14"));
        let wife = office.form(person(
            "Lã Thị Nhàn",
            "1972-04-17",
            Sex::Female,
            &province("40"),
        ));
        office.link(RelationshipKind::Marriage, husband, wife, "2001-02-03");
        office.correct(husband, None, |it| {
            it.name = PersonName::parse("Cao Văn Bính").unwrap()
        });
        let reading = office.read(wife, today());
        assert_eq!(
            reading.record.data.spouse.as_ref().unwrap().name.full(),
            "Cao Văn Bính"
        );
        assert_eq!((reading.doubts, reading.marriage_end), (vec![], None));
        office.send(death_of(husband, TODAY, Place::default()), today());
        assert_eq!(
            office.read(wife, today()).marriage_end.unwrap().how,
            LinkEnding::Death
        );
    }
}

#[test]
fn another_form_puts_only_the_marriage_in_doubt() {
    for mut office in LEVELS.map(Office::at) {
        let marital_status = Some(MaritalStatus::NeverMarried);
        let pin = office.form(PersonData {
            marital_status,
            ..man("Quản Văn Bảo", "1981-02-15")
        });
        assert_eq!(office.read(pin, today()).doubts, []);
        office.form(PersonData {
            marital_status: Some(MaritalStatus::Married),
            spouse: Some(named("Quản Văn Bảo", Some(pin))),
            ..person("Lã Thị Nhàn", "1984-04-17", Sex::Female, &province("40"))
        });
        let doubts = office.read(pin, today()).doubts;
        assert_eq!(
            Vec::from_iter(doubts.iter().map(|it| it.field)),
            ["marital_status", "spouse"]
        );
    }
}

#[test]
fn a_card_has_the_permanent_then_the_temporary_then_the_current_residence() {
    let mut data = man("Lò Văn An", "1990");
    data.permanent_residence.country = Some(CountryCode::VN);
    assert_eq!(card_residence(&data, today()), None);
    let on = day("2025-05-02");
    data.current_residence = province("01");
    data.temporary_residence = TemporaryStay::new(province("79"), Some(on), Some(on)).ok();
    for (on, code) in [(day("2025-05-01"), "01"), (on, "79"), (on.next(), "01")] {
        assert_eq!(card_residence(&data, on).unwrap().1, &province(code));
    }
    data.permanent_residence = province("40");
    assert_eq!(card_residence(&data, on).unwrap().1, &province("40"));
}

#[test]
fn the_current_address_follows_a_stay_and_forgets_its_stale_copy() {
    let mut office = Office::at(FeatureLevel::LATEST);
    let (from, until) = (day("2019-01-01"), day("2019-12-31"));
    let tenant = office.form(PersonData {
        permanent_residence: province("40"),
        current_residence: province("01"),
        temporary_residence: TemporaryStay::new(province("01"), Some(from), Some(until)).ok(),
        ..man("Lò Văn An", "1990")
    });
    let address = |office: &Office, on| {
        office
            .read(tenant, on)
            .record
            .data
            .current_residence
            .clone()
    };
    assert_eq!(address(&office, until), province("01"));
    assert_eq!(address(&office, until.next()), province("40"));

    // Sending the derived address back does not store it, but another one is stated.
    office.correct(tenant, None, |data| {
        data.current_residence = province("40");
        data.native_place = province("42");
    });
    assert_eq!(office.stored(tenant).data.current_residence, province("01"));
    office.correct(tenant, None, |data| data.current_residence = province("79"));
    assert_eq!(address(&office, today()), province("79"));
}

#[test]
fn the_register_of_a_day_tells_coming_ending_and_lapsed_stays_apart() {
    use banyan_domain::person::StayFilter::{Coming, Ending, InForce, Lapsed};
    let mut office = Office::at(FeatureLevel::LATEST);
    let (from, until) = (day("2019-01-01"), day("2019-12-31"));
    let tenant = office.form(PersonData {
        temporary_residence: TemporaryStay::new(province("01"), Some(from), Some(until)).ok(),
        ..man("Lò Văn An", "1990")
    });
    let stays = Stays::of(&office.0.view, &office.stored(tenant)).unwrap();
    for (on, expected) in [
        ("2018-12-31", vec![Coming]),
        ("2019-11-30", vec![InForce]),
        ("2019-12-01", vec![InForce, Ending]),
        ("2020-01-01", vec![Lapsed]),
    ] {
        let mut filters = vec![Coming, InForce, Ending, Lapsed];
        filters.retain(|it| stays.listed(day(on), *it, |_| true).is_some());
        assert_eq!(filters, expected, "{on}");
    }
}

/// A head, and the wife and son of whom a list gives only their relation to him.
fn listed_family(office: &mut Office) -> [Pin; 3] {
    let home = Place {
        ward: WardCode::new("16663").ok(),
        district: DistrictCode::new("412").ok(),
        ..province("40")
    };
    let mut member = |data: PersonData, relation, head| {
        office.form(PersonData {
            permanent_residence: home.clone(),
            household: Household::new(None, relation, None, head, Vec::new()).ok(),
            ..data
        })
    };
    let pin = member(man("Cao Văn Bình", "1960-01-14"), Relation::Head, None);
    let head = Some(named("Cao Văn Bình", Some(pin)));
    let wife = person("Lã Thị Nhàn", "1962-04-17", Sex::Female, &province("40"));
    let wife = member(wife, Relation::Spouse, head.clone());
    let son = member(man("Trịnh Văn Khôi", "1986-03-28"), Relation::Child, head);
    [pin, wife, son]
}

#[test]
fn a_listed_relative_is_inferred_until_an_office_registers_the_link() {
    use PersonField::{Father, MaritalStatus, Spouse};
    let mut office = Office::at(FeatureLevel::LATEST);
    let [head, wife, son] = listed_family(&mut office);
    let known = |office: &Office| {
        let fields = [(son, Father), (wife, Spouse), (head, MaritalStatus)];
        fields.map(|(pin, field)| office.read(pin, today()).certainty(field))
    };
    let listed = Certainty::Inferred(Inference::ListedRelation);
    assert_eq!(known(&office), [listed; 3]);
    office.link(RelationshipKind::Parentage, son, head, "1986-05-01");
    assert_eq!(known(&office), [Certainty::Stated, listed, listed]);
    office.link(RelationshipKind::Marriage, head, wife, "1984-02-03");
    assert_eq!(known(&office), [Certainty::Stated; 3]);
}

#[test]
fn a_listed_wife_is_only_inferred_to_be_a_widow() {
    let mut office = Office::at(FeatureLevel::LATEST);
    let [head, wife, _] = listed_family(&mut office);
    office.send(death_of(head, TODAY, Place::default()), today());
    let reading = office.read(wife, today());
    assert!(reading.is_inferred(PersonField::MaritalStatus) && reading.marriage_end.is_some());
    assert_eq!(reading.stated_marriage_end(&office.0.view), Ok(None));
}

#[test]
fn a_representative_on_a_form_ends_with_either_death() {
    for (level, dies) in LEVELS.into_iter().flat_map(|it| [(it, 0), (it, 1)]) {
        let mut office = Office::at(level);
        let uncle = office.form(man("Lã Văn Hộ", "1971-02-15"));
        let child = office.form(PersonData {
            legal_representative: Some(named("Lã Văn Hộ", Some(uncle))),
            ..man("Lã Văn An", "2015-01-14")
        });
        office.send(
            death_of([uncle, child][dies], TODAY, Place::default()),
            today(),
        );
        office.correct(child, None, |it| it.religion = Religion::new("01").ok());
        assert_eq!(office.representative(child, today()), None);
        assert!(office.representative(child, day("2020-01-01")).is_some());
    }
}

#[test]
fn an_adoption_ends_a_guardianship_that_an_earlier_release_left_open() {
    let mut office = Office::at(FeatureLevel::RELEASE_0_4);
    let pins @ [ward, _] = office.childhood();
    let adopter = office.form(man("Lã Văn Hộ", "1971-02-15"));
    let adoption = LinkPersons {
        bond: RelationshipKind::Adoption,
        pin: ward,
        other: adopter,
        date: day("2012-03-04"),
        place: Place::default(),
        parents_consent: true,
        child_consents: true,
    };
    office.send(Command::LinkPersons(adoption.into()), day("2012-03-04"));
    for (on, holds) in [(day("2012-03-03"), true), (day("2012-03-04"), false)] {
        assert_eq!(office.representative(ward, on).is_some(), holds);
        assert_eq!(
            pins.map(|it| office.read(it, on).record.links[0].holds()),
            [holds; 2]
        );
    }
}
