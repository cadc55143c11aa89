//! The first families. They come from collection forms alone: no officer links anybody.

use banyan_domain::{CalendarDate, Pin, PinBucket, ProvinceCode, Sex};
use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, command::Kind};
use rand::RngExt as _;

use super::events::BIRTH;
use super::facts::Facts;
use super::offices::{By, Offices};
use super::village::{Member, Paper, Person, Village, years};
use super::{LiveError, VILLAGE};

/// Share of households that somebody lives in alone.
const ALONE: f64 = 0.2;
/// Age at the first marriage, in years.
const MARRIED_AT: u16 = 24;
const CHILDREN_MAX: u16 = 3;

pub(super) const FORM: Paper = Paper(
    v1::LegalBasis::Collection,
    v1::DocumentKind::CollectionForm,
    "DC",
);

/// A collection form of a person who already has a PIN.
struct Form {
    pin: String,
    born: CalendarDate,
    data: v1::PersonData,
}

impl Form {
    fn named(&self) -> Option<v1::RelatedPerson> {
        Some(v1::RelatedPerson {
            name: self.data.name.clone(),
            pin: self.pin.clone(),
            ..Default::default()
        })
    }
}

impl Village {
    /// Registers families until there are so many persons.
    pub(super) async fn found(
        &mut self,
        offices: &Offices,
        persons: usize,
        day: CalendarDate,
    ) -> Result<(), LiveError> {
        self.day = day;
        while self.people.len() < persons {
            let room = persons - self.people.len();
            let forms = if self.rng.random_bool(ALONE) || room == 1 {
                let (age, sex) = (self.rng.random_range(19..85), self.any_sex());
                let born = self.born(age);
                vec![self.form(offices, born, sex, 0)]
            } else {
                self.family(offices, room - 2)
            };
            if !self.collect(offices, forms).await? {
                break;
            }
        }
        Ok(())
    }

    /// The forms of a husband, his wife and at most `room` children, in that order.
    fn family(&mut self, offices: &Offices, room: usize) -> Vec<Form> {
        let age = self.rng.random_range(MARRIED_AT + 1..75);
        let born = [self.born(age), self.born(age)];
        let mut husband = self.form(offices, born[0], Sex::Male, 0);
        let mut wife = self.form(offices, born[1], Sex::Female, 1);
        (husband.data.spouse, wife.data.spouse) = (wife.named(), husband.named());
        husband.data.set_marital_status(v1::MaritalStatus::Married);
        wife.data.set_marital_status(v1::MaritalStatus::Married);
        let married = born[0].max(born[1]).months_later(12 * MARRIED_AT);
        let parents = (husband.named(), wife.named());
        let mut forms = vec![husband, wife];
        for child in (0..self.rng.random_range(0..=CHILDREN_MAX)).take(room) {
            let born = married.months_later(10 + 30 * child + self.rng.random_range(0..12));
            if born < self.day && years(born, self.day) < 18 {
                let sex = self.any_sex();
                let mut child = self.form(offices, born, sex, forms.len());
                (child.data.father, child.data.mother) = parents.clone();
                forms.push(child);
            }
        }
        forms
    }

    fn any_sex(&mut self) -> Sex {
        if self.rng.random_bool(0.5) {
            Sex::Male
        } else {
            Sex::Female
        }
    }

    fn born(&mut self, age: u16) -> CalendarDate {
        let day = self.day;
        let born = CalendarDate::new(day.year() - age - 1, day.month(), day.day().min(28));
        born.unwrap_or(day)
            .days_later(self.rng.random_range(0..360))
    }

    /// The form of the person at a position in the next household.
    fn form(&mut self, offices: &Offices, born: CalendarDate, sex: Sex, position: usize) -> Form {
        let day = std::mem::replace(&mut self.day, born);
        let mut birth = self.newborn(offices, self.province);
        while birth.sex != sex.code() {
            birth = self.newborn(offices, self.province);
        }
        self.day = day;
        let serial =
            (self.number * VILLAGE as u64 + (self.people.len() + position) as u64) % 1_000_000;
        let province = ProvinceCode::new(offices.code(self.province)).ok();
        let bucket = province.and_then(|it| PinBucket::for_person(it, born.into(), sex).ok());
        let pin = bucket.map(|it| Pin::in_bucket(it, serial as u32).as_str().to_owned());
        let data = v1::PersonData {
            name: birth.name,
            birth_date: Some(date_to_wire(born)),
            sex: birth.sex,
            birth_registration_place: birth.birth_registration_place,
            native_place: birth.native_place,
            ethnicity: birth.ethnicity,
            nationalities: birth.nationalities,
            marital_status: v1::MaritalStatus::NeverMarried.into(),
            ..Default::default()
        };
        Form {
            pin: pin.unwrap_or_default(),
            born,
            data,
        }
    }

    /// Enters a household's forms, the head's first, and notes the family that they must make.
    /// Returns whether all were accepted.
    async fn collect(&mut self, offices: &Offices, forms: Vec<Form>) -> Result<bool, LiveError> {
        let place = self.address(offices, self.province);
        let (head, first, home) = (
            forms.first().and_then(Form::named),
            self.people.len(),
            self.homes.len(),
        );
        self.homes.push(Vec::new());
        for (
            position,
            Form {
                pin,
                born,
                mut data,
            },
        ) in forms.into_iter().enumerate()
        {
            let (relation, ties) = match position {
                0 => (
                    v1::Relation::Head,
                    (v1::Tie::Unspecified, v1::Tie::Unspecified),
                ),
                1 => (v1::Relation::Spouse, (v1::Tie::Spouse, v1::Tie::Spouse)),
                _ => (v1::Relation::Child, (v1::Tie::Parent, v1::Tie::Child)),
            };
            data.permanent_residence = Some(place.clone());
            data.current_residence = Some(place.clone());
            data.household = Some(v1::Household {
                number: format!("HK-{}-{home}", self.number),
                relation: relation.into(),
                head: head.clone().filter(|_| position > 0),
                ..Default::default()
            });
            let facts = Facts {
                sex: data.sex,
                marital_status: data.marital_status,
                lives: (place.ward.clone(), place.detail.clone()),
                ..Facts::default()
            };
            let name = data.name.clone().unwrap_or_default();
            let form = v1::RegisterPerson {
                data: Some(data),
                pin,
                ..Default::default()
            };
            let (by, kind) = (
                By::Registrar(self.province),
                Kind::RegisterPerson(Box::new(form)),
            );
            let Some(accepted) = self.write(offices, by, FORM, kind).await? else {
                return Ok(false);
            };
            let person = self.enter(&accepted, (name, born), facts);
            for relative in first..first + position.min(2) {
                self.link(person, relative, ties.0, ties.1);
            }
            // The first version has these links.
            (self.people[person].facts.version, self.people[person].home) = (1, Some(home));
            self.homes[home].push(Member {
                person,
                relation,
                gone: false,
                from_form: true,
            });
        }
        Ok(true)
    }

    /// Notes somebody who is on record from now on.
    pub(super) fn enter(
        &mut self,
        accepted: &v1::Accepted,
        (name, born): (v1::PersonName, CalendarDate),
        facts: Facts,
    ) -> usize {
        self.people.push(Person {
            record: accepted.person_id,
            name,
            born,
            facts: Facts {
                pin: accepted.pin.clone(),
                version: 1,
                life_status: v1::LifeStatus::Alive.into(),
                ..facts
            },
            province: self.province,
            home: None,
            emigrated: false,
            former: None,
            visits: Vec::new(),
            past: Vec::new(),
        });
        self.people.len() - 1
    }

    /// Registers a birth with its parents, who live together, and gives the child.
    pub(super) async fn birth_to(
        &mut self,
        offices: &Offices,
        father: usize,
        mother: usize,
    ) -> Result<Option<usize>, LiveError> {
        let province = self.people[mother].province;
        let mut birth = self.newborn(offices, province);
        let named = |person: usize| {
            Some(v1::RelatedPerson {
                name: Some(self.people[person].name.clone()),
                pin: self.pin(person),
                ..v1::RelatedPerson::default()
            })
        };
        (birth.father, birth.mother) = (named(father), named(mother));
        if let Some(name) = &mut birth.name {
            name.family = self.people[father].name.family.clone();
        }
        let (name, sex) = (birth.name.clone().unwrap_or_default(), birth.sex);
        let registered = Kind::RegisterBirth(Box::new(birth));
        let by = By::Registrar(province);
        let Some(accepted) = self.write(offices, by, BIRTH, registered).await? else {
            return Ok(None);
        };
        if accepted.pin.get(1..3) != Some(offices.numbered(province)) {
            let what = "a PIN's prefix does not match the province of birth";
            offices.tally.mismatch(what.to_owned());
        }
        let facts = Facts {
            sex,
            ..Facts::default()
        };
        let child = self.enter(&accepted, (name, self.day), facts);
        self.people[child].province = province;
        for parent in [father, mother] {
            self.link(child, parent, v1::Tie::Parent, v1::Tie::Child);
        }
        // The first version names both.
        self.people[child].facts.version = 1;
        Ok(Some(child))
    }
}
