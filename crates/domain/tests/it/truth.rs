//! What was true on a day, held against the story of a life.

use banyan_domain::{
    AllotPin, AnnulDeath, CalendarDate, Command, CorrectPerson, EndLink, FeatureLevel, LifeStatus,
    Link, LinkEnding, MaritalStatus, Numbering, PersonData, PersonId, PersonName, PersonVersion,
    Pin, Place, RegisterPerson, RelatedPerson, RelationshipKind, Sex, Text, VersionNumber,
    View as _, true_on,
};

use crate::fixtures::{NOON, death_of, deceased, link_of, person, province};
use crate::story::Registry;

/// A registry to which one thing after another happens.
struct Life(Registry);

impl Life {
    fn new() -> Self {
        Self(Registry::at(FeatureLevel::FIRST))
    }

    fn happens(&mut self, command: Command) {
        let result = self.0.send_with(NOON, command, |envelope| {
            if let Command::LinkPersons(link) = &envelope.command {
                envelope.head.document.issued = Some(link.date);
            }
        });
        result.unwrap().version().unwrap();
    }

    /// Someone on a form, who may have died, and of whose marriage the form tells.
    fn form(&mut self, data: PersonData, died: Option<&str>) -> Pin {
        self.happens(Command::RegisterPerson(Box::new(RegisterPerson {
            data: data.into(),
            number: Numbering::Now,
            death: died.map(|date| deceased(date, Place::default())),
            assumed: Vec::new(),
        })));
        let newest = self.0.view.counters().unwrap().next_person - 1;
        self.0.record(newest).pin.unwrap()
    }

    fn married(&mut self, pin: Pin, other: Pin, day: &str) {
        let bond = RelationshipKind::Marriage;
        self.happens(link_of(bond, [pin, other], day, Place::default()));
    }

    fn parted(&mut self, pin: Pin, other: Pin, how: LinkEnding, day: &str) {
        self.happens(Command::EndLink(Box::new(EndLink {
            bond: RelationshipKind::Marriage,
            pin,
            other,
            how,
            date: CalendarDate::parse(day).unwrap(),
        })));
    }

    fn died(&mut self, pin: Pin, date: &str) {
        self.happens(death_of(pin, date, Place::default()));
    }

    /// Status, spouse and whether a marriage is on record, of the first person on a day.
    fn marriage(&self, day: &str) -> (Option<MaritalStatus>, Option<String>, bool) {
        let then = self.on(day).unwrap();
        let spouse = then.data.spouse.as_ref();
        (
            then.data.marital_status,
            spouse.map(|spouse| spouse.name.full()),
            then.links.iter().any(Link::holds),
        )
    }

    fn on(&self, day: &str) -> Option<PersonVersion> {
        let versions: Vec<_> = self.0.view.history(PersonId(1)).cloned().collect();
        true_on(&versions, CalendarDate::parse(day).unwrap())
    }

    fn corrected(&mut self, since: Option<&str>, change: impl Fn(&mut PersonData)) {
        let newest = self.0.record(1);
        let mut data = PersonData::clone(&newest.data);
        change(&mut data);
        self.happens(Command::CorrectPerson(Box::new(CorrectPerson {
            whose: newest.whose(),
            expected_version: newest.version,
            since: since.map(|day| CalendarDate::parse(day).unwrap()),
            data: data.into(),
            reason: Text::new("as the paper has it").unwrap(),
            confirm: Vec::new(),
            assumed: Vec::new(),
            to_head: None,
        })));
    }
}

fn name(text: &str) -> PersonName {
    PersonName::parse(text).unwrap()
}

fn wife() -> PersonData {
    person("Trần Thị Lan", "1980-03-01", Sex::Female, &province("40"))
}

fn husband() -> PersonData {
    person("Lê Văn Bình", "1979", Sex::Male, &province("40"))
}

/// As the form of 2026 has it, without a number of the husband.
fn married_on_form() -> PersonData {
    PersonData {
        marital_status: Some(MaritalStatus::Married),
        spouse: Some(RelatedPerson {
            name: husband().name,
            pin: None,
            cmnd: None,
            nationality: None,
        }),
        ..wife()
    }
}

const MARRIED: Option<MaritalStatus> = Some(MaritalStatus::Married);
const OVER: Option<MaritalStatus> = Some(MaritalStatus::DivorcedOrWidowed);

fn binh() -> Option<String> {
    Some(husband().name.full())
}

#[test]
fn whom_a_form_tells_to_be_dead_lived_until_then() {
    let mut life = Life::new();
    life.form(wife(), Some("2001"));
    let status = |day: &str| life.on(day).unwrap().life_status();
    assert_eq!(status("2001-12-30"), LifeStatus::Alive);
    assert_eq!(status("2001-12-31"), LifeStatus::Deceased);
}

#[test]
fn an_annulled_death_takes_back_what_it_changed_and_nothing_before() {
    let mut life = Life::new();
    let never = Some(MaritalStatus::NeverMarried);
    let form = PersonData {
        marital_status: never,
        ..wife()
    };
    let (lan, binh_pin) = (life.form(form, None), life.form(husband(), None));
    life.married(lan, binh_pin, "2005-06-01");
    life.died(binh_pin, "2015-02-02");
    assert_eq!(life.marriage("2016-01-01"), (OVER, None, false));
    let expected_version = life.0.record(2).version;
    life.happens(Command::AnnulDeath(Box::new(AnnulDeath {
        whose: binh_pin.into(),
        expected_version,
        reason: Text::new("he lives").unwrap(),
    })));
    assert_eq!(life.marriage("2000-01-01"), (never, None, false));
    for day in ["2010-01-01", "2016-01-01"] {
        assert_eq!(life.marriage(day), (MARRIED, binh(), true));
    }
}

#[test]
fn a_marriage_that_a_form_told_of_counts_from_its_day_once_that_is_known() {
    let mut life = Life::new();
    let (lan, binh_pin) = (
        life.form(married_on_form(), None),
        life.form(husband(), None),
    );
    // As far as is known.
    assert_eq!(life.marriage("2000-01-01"), (MARRIED, binh(), false));
    life.married(lan, binh_pin, "2005-06-01");
    assert_eq!(life.marriage("2000-01-01"), (None, None, false));
    assert_eq!(life.marriage("2005-06-01"), (MARRIED, binh(), true));

    life.parted(lan, binh_pin, LinkEnding::Divorce, "2010-01-01");
    assert_eq!(life.marriage("2007-01-01"), (MARRIED, binh(), true));
    assert_eq!(life.marriage("2010-01-01"), (OVER, None, false));
    life.parted(lan, binh_pin, LinkEnding::Annulment, "2012-01-01");
    assert_eq!(life.marriage("2007-01-01"), (None, None, false), "void");
}

#[test]
fn a_marriage_entered_after_the_death_of_one_held_until_then() {
    let mut life = Life::new();
    let (lan, binh_pin) = (
        life.form(married_on_form(), None),
        life.form(husband(), None),
    );
    life.died(binh_pin, "2015-02-02");
    life.married(lan, binh_pin, "2005-06-01");
    assert_eq!(life.marriage("2010-01-01"), (MARRIED, binh(), true));
    assert_eq!(life.marriage("2015-02-02"), (OVER, None, false));
}

#[test]
fn an_event_holds_from_its_day_on_and_a_correction_all_along() {
    let mut life = Life::new();
    life.happens(Command::RegisterPerson(Box::new(RegisterPerson {
        data: wife().into(),
        number: Numbering::Later,
        death: None,
        assumed: Vec::new(),
    })));
    let husband = life.form(husband(), None);
    life.happens(Command::AllotPin(AllotPin {
        pin: None,
        person: PersonId(1),
    }));
    let wife = life.0.record(1).pin.unwrap();
    life.married(wife, husband, "2005-06-01");
    life.corrected(Some("2010-01-15"), |data| data.name = name("Trần Thị Hoa"));
    life.parted(wife, husband, LinkEnding::Divorce, "2015-02-02");
    // The family name was misspelt from the beginning, and is in the newer name, too.
    life.corrected(None, |data| {
        data.name = name("Trần Thị Hòa");
        data.native_place = province("42");
    });
    life.died(wife, "2020");

    assert_eq!(life.on("1980-02-29"), None, "not born yet");
    let told = |day: &str| {
        let then = life.on(day).unwrap();
        assert_eq!(then.version, VersionNumber(7), "as far as is known now");
        assert_eq!(then.data.native_place, province("42"));
        (
            then.data.name.full(),
            then.data.marital_status == Some(MaritalStatus::Married),
            then.links.iter().filter(|link| link.holds()).count(),
            then.life_status() == LifeStatus::Alive,
        )
    };
    let lan = || "Trần Thị Lan".to_owned();
    let hoa = || "Trần Thị Hòa".to_owned();
    assert_eq!(told("1980-03-01"), (lan(), false, 0, true));
    assert_eq!(told("2005-05-31"), (lan(), false, 0, true));
    assert_eq!(told("2005-06-01"), (lan(), true, 1, true));
    assert_eq!(told("2010-01-15"), (hoa(), true, 1, true));
    assert_eq!(told("2015-02-01"), (hoa(), true, 1, true));
    assert_eq!(told("2015-02-02"), (hoa(), false, 0, true));
    assert_eq!(told("2020-12-30"), (hoa(), false, 0, true));
    assert_eq!(told("2020-12-31"), (hoa(), false, 0, false));
}

#[test]
fn dated_changes_give_one_timeline_in_any_order_of_entry() {
    let changes = [
        ("2001-01-01", "Trần Thị Hoa"),
        ("2002-01-01", "Trần Thị Huệ"),
        ("2003-01-01", "Trần Thị Cúc"),
        ("2004-01-01", "Trần Thị Đào"),
    ];
    for mut order in 0..24 {
        let mut life = Life(Registry::default());
        life.form(wife(), None);
        let mut left = changes.to_vec();
        for count in (1..=left.len()).rev() {
            let (day, new) = left.remove(order % count);
            order /= count;
            life.corrected(Some(day), |data| data.name = name(new));
            assert_eq!(life.0.record(1).data, life.on("2010-01-01").unwrap().data);
        }
        for (day, expected) in changes.into_iter().chain([("2000-12-31", "Trần Thị Lan")]) {
            assert_eq!(life.on(day).unwrap().data.name.full(), expected);
        }
    }
}
