//! What links persons: they marry, have children, live together, part, die and turn out to live, whichever client is first.

use banyan_domain::engine::Feature;
use banyan_domain::{Accepted, CalendarDate, Pin, Rejection, Units, View as _};
use banyan_drill::load::commands::{self, Known};
use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, command::Kind};
use rand::RngExt as _;

use super::book::{Step, Twice};
use super::{Client, made, now, true_time};

/// Few, so that two clients marry one of them at a time.
const ADULTS: usize = 6;

impl Client {
    /// Whatever happens next to two of the grown-up persons.
    pub(super) async fn life(&mut self) {
        let adults = self.known.lock().adults.clone();
        if adults.len() < ADULTS {
            return self.grown_up().await;
        }
        let first = self.rng.random_range(0..ADULTS);
        let second = (first + self.rng.random_range(1..ADULTS)) % ADULTS;
        let (one, other) = (&adults[first], &adults[second]);
        let (seed, index) = (self.seed, self.next_index());
        match self.rng.random_range(0..20) {
            19 => self.office(first, one, index).await,
            17.. => self.twice(one, index).await,
            15..17 => self.waiting(index).await,
            14 => self.reform().await,
            10..14 => self.home(one, other, index).await,
            0..4 => {
                let command = commands::marriage(one, other, seed, index);
                if let Some(outcome) = self.write_one(&command).await {
                    let married = outcome.result.is_ok();
                    self.nation.observer().sometimes(if married {
                        "two persons were married"
                    } else {
                        "a marriage was refused"
                    });
                }
            }
            4 => {
                let command = commands::divorce(one, other, seed, index);
                self.write_one(&command).await;
            }
            5 => {
                let outcome = self.write_one(&commands::death(one, seed, index)).await;
                if let Some(made) = outcome.as_ref().and_then(made) {
                    self.saw(first, made.version.get());
                }
            }
            6 => {
                let command = commands::annulment(one, seed, index, one.version);
                let outcome = self.write_one(&command).await;
                match outcome.map(|outcome| outcome.result) {
                    Some(Ok(Accepted::Version(made))) => self.saw(first, made.version.get()),
                    Some(Err(Rejection::VersionConflict { current })) => {
                        self.saw(first, current.get());
                    }
                    _ => {}
                }
            }
            7 => self.child(one, other, index).await,
            _ => self.new_number().await,
        }
    }

    /// The province in which everybody is born goes into another one, and that into the next: births of the same place open with other digits from then on.
    pub(super) async fn reform(&mut self) {
        let provinces = Units::first_list().provinces();
        let provinces: Vec<_> = provinces
            .map(|(code, _)| code.as_str().to_owned())
            .collect();
        let born = provinces.iter().position(|code| code == "40");
        let reforms = self.known.lock().reforms;
        let at = born.unwrap_or_default() + reforms;
        let Some([goes, into]) = provinces.get(at..at + 2) else {
            return;
        };
        let today = date_to_wire(CalendarDate::in_viet_nam(true_time(now())));
        let (seed, index) = (self.seed, self.next_index());
        let command = commands::merger([goes, into], today, seed, index);
        let outcome = self.write_one(&command).await;
        if outcome.is_some_and(|outcome| outcome.result.is_ok()) {
            self.nation.observer().sometimes("two provinces became one");
        }
        // If another client was first, or nobody knows, this one is refused, and so is the next try of it.
        let mut known = self.known.lock();
        known.reforms = known.reforms.max(reforms + 1);
    }

    /// Somebody moves, with another one or to him, or stays elsewhere for a year.
    async fn home(&mut self, one: &Known, other: &Known, index: u64) {
        let seed = self.seed;
        let (command, what) = match self.rng.random_range(0..6) {
            0 | 1 => (
                commands::household(one, other, seed, index),
                "a household was registered",
            ),
            2 => (
                commands::joining(one, other, seed, index),
                "somebody joined a household",
            ),
            3 => (
                commands::stay(one, seed, index, false),
                "a stay was registered",
            ),
            4 if index.is_multiple_of(2) && self.has(Feature::GuestLists) => (
                commands::visit_with_foreigner(one, seed, index),
                "an office was told of a short stay",
            ),
            4 => (
                commands::visit(one, seed, index),
                "an office was told of a short stay",
            ),
            _ if index.is_multiple_of(2) && self.has(Feature::StayTerms) => {
                for tenant in [one, other] {
                    let stay = commands::stay(tenant, seed, self.next_index(), false);
                    self.write_one(&stay).await;
                }
                let mut command = commands::stay(one, seed, index, true);
                if let Some(Kind::EndStay(end)) = &mut command.kind {
                    end.others.push(other.pin.clone());
                }
                (command, "a shared stay was ended")
            }
            _ => (commands::stay(one, seed, index, true), "a stay was ended"),
        };
        let outcome = self.write_one(&command).await;
        if outcome.is_some_and(|outcome| outcome.result.is_ok()) {
            self.nation.observer().sometimes(what);
        }
    }

    pub(super) fn has(&self, feature: Feature) -> bool {
        self.nation.living().into_iter().any(|node| {
            let features = node.machine.state().view().features().unwrap_or_default();
            feature.is_on(features)
        })
    }

    async fn grown_up(&mut self) {
        let (Ok(born), Ok(today)) = (
            CalendarDate::new(1990, 5, 1),
            CalendarDate::new(2026, 2, 25),
        ) else {
            return;
        };
        let index = self.next_index();
        let birth = commands::birth(self.seed, index, born, Some("40"));
        let outcome = self.write_one(&birth).await;
        let Some(made) = outcome.as_ref().and_then(made) else {
            return;
        };
        let version = made.version.get();
        let number = made.pin.as_ref().map_or("", Pin::as_str);
        if let Some(mut person) = commands::known(&birth, number, version) {
            person.day = date_to_wire(today);
            let mut known = self.known.lock();
            if known.adults.len() < ADULTS {
                known.adults.push(person);
            }
        }
    }

    /// A form is entered without a number, or whoever comes by gives one to the person of the last such form: often two clients do.
    async fn waiting(&mut self, index: u64) {
        let waiting = self.known.lock().waiting;
        let Some(person) = waiting else {
            let Ok(born) = CalendarDate::new(1990, 5, 1) else {
                return;
            };
            let form = commands::form_without_number(self.seed, index, born);
            let outcome = self.write_one(&form).await;
            self.known.lock().waiting = outcome.as_ref().and_then(made).map(|made| made.person);
            return;
        };
        let command = commands::allotment(person.get(), self.seed, index);
        let outcome = self.write_one(&command).await;
        match outcome.map(|outcome| outcome.result) {
            Some(Ok(_)) => {
                let observer = self.nation.observer();
                observer.sometimes("somebody who waited for a number got one");
            }
            Some(Err(Rejection::PinNotDue)) => {
                let observer = self.nation.observer();
                observer.sometimes("a second number was refused");
                self.known.lock().waiting = None;
            }
            _ => {}
        }
    }

    /// Somebody is appointed, under one of few names, or acts for no office any more.
    async fn office(&mut self, first: usize, one: &Known, index: u64) {
        let names = ["", "registrar-1", "registrar-2"];
        let name = names[self.rng.random_range(0..names.len())];
        let command = commands::officer(one, name, self.seed, index);
        let Some(outcome) = self.write_one(&command).await else {
            return;
        };
        match outcome.result {
            Ok(accepted) => {
                if let Some(made) = accepted.version() {
                    self.saw(first, made.version.get());
                }
                self.nation.observer().sometimes("an officer was named");
            }
            Err(Rejection::VersionConflict { current }) => self.saw(first, current.get()),
            Err(_) => {}
        }
    }

    /// Somebody is registered a second time. Both records are found to be of one person, and then of two after all.
    async fn twice(&mut self, one: &Known, index: u64) {
        let (seed, twice) = (self.seed, self.known.lock().twice.clone());
        let Some(twice) = twice else {
            let pin_later = self.rng.random_bool(0.3);
            let form = commands::second_form(one, seed, index, pin_later);
            let outcome = self.write_one(&form).await;
            let made = outcome.as_ref().and_then(made);
            self.known.lock().twice = made.map(|made| Twice {
                person: one.clone(),
                other: made.pin.map_or_else(
                    || format!("R{}", made.person),
                    |pin| pin.as_str().to_owned(),
                ),
                versions: [one.version, 1],
                step: Step::Report,
            });
            return;
        };
        let (step, versions, next, what): (fn(Box<v1::Duplicate>) -> _, _, _, _) = match twice.step
        {
            Step::Report => (
                Kind::ReportDuplicate,
                [0; 2],
                Some(Step::Merge),
                "a second record was reported",
            ),
            Step::Merge => (
                Kind::MergeRecords,
                twice.versions,
                Some(Step::Part),
                "two records became one",
            ),
            Step::Part => (
                Kind::PartRecords,
                [0; 2],
                None,
                "two records were parted again",
            ),
        };
        let command =
            commands::duplicate(&twice.person, &twice.other, versions, (seed, index), step);
        let Some(outcome) = self.write_one(&command).await else {
            return;
        };
        let mut known = self.known.lock();
        let Some(now) = known
            .twice
            .as_mut()
            .filter(|now| now.step == twice.step && now.other == twice.other)
        else {
            return;
        };
        match outcome.result {
            Ok(accepted) => {
                let made = accepted.version();
                now.versions = [made.map_or(0, |made| made.version.get()), 2];
                match next {
                    Some(next) => now.step = next,
                    None => known.twice = None,
                }
                self.nation.observer().sometimes(what);
            }
            // Only the person who was known before goes on with its life.
            Err(Rejection::VersionConflict { current }) => now.versions[0] = current.get(),
            // Another client was first, or something has happened to the person that keeps the two apart.
            Err(_) => known.twice = None,
        }
    }

    /// A child whose birth names both by number: it is linked to whoever of them has the right sex.
    async fn child(&mut self, one: &Known, other: &Known, index: u64) {
        let Ok(day) = CalendarDate::new(2026, 2, 25) else {
            return;
        };
        let mut birth = commands::birth(self.seed, index, day, Some("40"));
        if let Some(Kind::RegisterBirth(birth)) = &mut birth.kind {
            birth.father = Some(related(one));
            birth.mother = Some(related(other));
        }
        let outcome = self.write_one(&birth).await;
        let made = outcome.as_ref().and_then(made);
        if made.is_some_and(|made| made.findings.is_empty()) {
            let observer = self.nation.observer();
            observer.sometimes("a child was linked to its parents");
        }
    }

    /// A sex was wrongly entered. All clients go on with the old number, which leads to the person.
    async fn new_number(&mut self) {
        let Some((person, pin, _)) = self.draw() else {
            return;
        };
        let index = self.next_index();
        let command = commands::other_sex(&person, self.seed, index);
        let Some(outcome) = self.write_one(&command).await else {
            return;
        };
        let Some(corrected) = made(&outcome) else {
            return;
        };
        let (index, version) = (self.next_index(), corrected.version.get());
        let decided = commands::new_number(&person, self.seed, index, version);
        let outcome = self.write_one(&decided).await;
        let mut newest = version;
        if let Some(made) = outcome.as_ref().and_then(made) {
            newest = made.version.get();
            let observer = self.nation.observer();
            observer.sometimes("a number was re-established");
        }
        let mut known = self.known.lock();
        let mut persons = known.persons.iter_mut();
        if let Some((person, ..)) = persons.find(|(_, known, _)| *known == pin) {
            person.version = person.version.max(newest);
            if let Some(Kind::CorrectPerson(corrected)) = command.kind {
                person.data = corrected.data.unwrap_or_default();
            }
        }
    }

    fn saw(&self, adult: usize, version: u32) {
        if let Some(adult) = self.known.lock().adults.get_mut(adult) {
            adult.version = version;
        }
    }
}

pub(super) fn related(person: &Known) -> v1::RelatedPerson {
    v1::RelatedPerson {
        name: person.data.name.clone(),
        pin: person.pin.clone(),
        ..v1::RelatedPerson::default()
    }
}
