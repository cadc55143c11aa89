//! The laws of lists, reports and past dates.

use std::collections::BTreeMap;

use banyan_domain::statistics::{Cell, Movement, Period, RowKey, Scope};
use banyan_domain::{
    CalendarDate, Command, Locality, MemoryView, PersonId, PersonVersion, Place, Sex, Timestamp,
    View as _, WardCode, true_on,
};

use super::Verdict;
use super::town::{BIRTHPLACE, Town, WARDS, differing_today, is_dead};
use crate::words::place;

/// Histories play in this year.
const YEAR: u16 = 2026;

/// The stored figures of a ward.
#[derive(Default)]
struct Figures {
    residents: i64,
    women: i64,
    card_holders: i64,
    births: i64,
    deaths: i64,
    arrivals: i64,
    /// The growth of the population in each month, from 1.
    growth: [i64; 13],
}

impl Figures {
    fn add(&mut self, cell: Cell, count: i64) {
        match cell {
            Cell::Residents(_, sex) => {
                self.residents += count;
                self.women += count * i64::from(sex == Sex::Female);
            }
            Cell::CardHolders(..) => self.card_holders += count,
            Cell::Births => self.births += count,
            Cell::Deaths => self.deaths += count,
            Cell::Monthly(month, movement) => {
                let enters = matches!(movement, Movement::Birth | Movement::Arrival);
                self.growth[usize::from(month)] += if enters { count } else { -count };
                self.arrivals += count * i64::from(movement == Movement::Arrival);
            }
            _ => {}
        }
    }

    fn closing(&self, month: u8) -> i64 {
        self.residents - self.growth[usize::from(month) + 1..].iter().sum::<i64>()
    }
}

#[derive(Default)]
struct Past {
    versions: Vec<PersonVersion>,
    /// The address at the end of a month. `None` if the person was not in the population.
    homes: BTreeMap<u8, Option<Place>>,
}

impl Past {
    fn home(&mut self, view: &MemoryView, month: u8) -> Option<&Place> {
        let home = self.homes.entry(month).or_insert_with(|| {
            let last = (28..=31)
                .rev()
                .find_map(|day| CalendarDate::new(YEAR, month, day).ok())?;
            let newest = self.versions.last()?;
            let past = banyan_domain::person::Past {
                view,
                day: last,
                known_at: Timestamp(i64::MAX),
            };
            let then = match newest.closed_records().next() {
                Some(_) => past.person(newest.person).unwrap(),
                None => true_on(&self.versions, last),
            };
            let then = then.filter(|it| !is_dead(it) && !it.is_emigrant())?;
            Some(then.data.permanent_residence.clone())
        });
        home.as_ref()
    }
}

#[derive(Default)]
pub(super) struct Counts {
    pasts: BTreeMap<PersonId, Past>,
    wards: BTreeMap<Option<WardCode>, Figures>,
}

impl Counts {
    pub(super) fn check(
        &mut self,
        view: &MemoryView,
        town: &Town,
        today: CalendarDate,
        verdict: &mut Verdict,
    ) {
        self.wards.clear();
        for ward in WARDS.into_iter().chain([BIRTHPLACE, "-"]).map(place) {
            let figures = self.wards.entry(town.ward(&ward)).or_default();
            let scope = Scope::Locality(Locality::of(&ward, &ward));
            let cohorts = (1950..=YEAR).step_by(5).map(Period::Cohort);
            for period in cohorts.chain([Period::Events(YEAR)]) {
                for (cell, count) in view.statistics_row(&RowKey(scope, period)).unwrap() {
                    figures.add(cell, count.into());
                }
            }
        }
        for person in town.open() {
            verdict.about(person.person);
            check_listing(view, town, person, verdict);
            let past = self.pasts.entry(person.person).or_default();
            if past.versions.len() == person.version.0 as usize {
                continue;
            }
            past.versions.extend(
                view.history(person.person)
                    .skip(past.versions.len())
                    .cloned(),
            );
            past.homes.clear();
            if person.death.is_none() {
                let truth = true_on(&past.versions, today).unwrap();
                let mut fields = differing_today(view, &truth.data, person, today);
                // One record does not date a stay that a merge brought. `past` checks both records.
                let is_merged = person.closed_records().next().is_some();
                fields.retain(|it| !is_merged || *it != "temporary_residence");
                verdict.subject(format!("person {}: {fields:?}", person.person));
                verdict.law(
                    "what is true today is the current record",
                    fields.is_empty()
                        && truth.residence == person.residence
                        && truth.death.is_none(),
                );
            }
        }
        verdict.subject("the country".into());
        verdict.law(
            "every version has a feed event",
            view.events()
                .iter()
                .filter(|it| it.kind.makes_version())
                .count()
                == view.versions().count(),
        );
        let births = town.open().filter(|it| it.data.birth_date.year() == YEAR);
        verdict.law(
            "births equal a recount",
            self.total(|it| it.births) == births.count() as i64,
        );
        // A death does not count if the person lived abroad on its date.
        let deaths = || town.open().filter(|it| is_dead(it));
        let has_emigrated = |person: &PersonVersion| {
            let mut versions = person.all_records().flat_map(|it| view.history(it));
            versions.any(PersonVersion::is_emigrant)
        };
        let deaths =
            deaths().filter(|it| !has_emigrated(it)).count() as i64..=deaths().count() as i64;
        verdict.law(
            "deaths equal a recount",
            deaths.contains(&self.total(|it| it.deaths)),
        );
        self.check_wards(view, town, today.month(), verdict);
    }

    fn total(&self, figure: fn(&Figures) -> i64) -> i64 {
        self.wards.values().map(figure).sum()
    }

    pub(super) fn arrivals(&self) -> i64 {
        self.wards
            .iter()
            .filter(|it| it.0.is_some())
            .map(|it| it.1.arrivals)
            .sum()
    }

    fn check_wards(
        &mut self,
        view: &MemoryView,
        town: &Town,
        this_month: u8,
        verdict: &mut Verdict,
    ) {
        for (ward, figures) in &self.wards {
            verdict.subject(format!("ward {:?}", ward.as_ref().map(WardCode::as_str)));
            let listed = view
                .domiciles()
                .filter(|it| town.ward(&it.0.locality.place()) == *ward);
            let listed = Vec::from_iter(listed.map(|it| town.record(it.1)));
            let women = listed.iter().filter(|it| it.data.sex == Sex::Female);
            let holders = listed
                .iter()
                .filter(|it| town.cards_of(it.person).any(|it| it.state.is_current()));
            verdict.law(
                "the population equals a recount",
                figures.residents == listed.len() as i64 && figures.women == women.count() as i64,
            );
            verdict.law(
                "card holders equal a recount",
                figures.card_holders == holders.count() as i64,
            );
            verdict.law(
                "this month closes with today's population",
                figures.closing(this_month) == figures.residents,
            );
            verdict.law(
                "no month closes below zero",
                (0..this_month).all(|it| figures.closing(it) >= 0),
            );
            for month in this_month - 2..this_month {
                // A person without an address on that day may be counted in any ward.
                let (mut here, mut anywhere) = (0, 0);
                for person in town.open() {
                    match self
                        .pasts
                        .get_mut(&person.person)
                        .unwrap()
                        .home(view, month)
                    {
                        Some(home) if home.is_empty() => anywhere += 1,
                        Some(home) if town.ward(home) == *ward => here += 1,
                        _ => {}
                    }
                }
                verdict.law(
                    "a month closes with the people who lived there",
                    (here..=here + anywhere).contains(&figures.closing(month)),
                );
            }
        }
    }
}

fn check_listing(view: &MemoryView, town: &Town, person: &PersonVersion, verdict: &mut Verdict) {
    let lists = view.domiciles().filter(|it| it.1 == person.person);
    let mut wards = lists.map(|it| town.ward(&it.0.locality.place()));
    let (home, birthplace) = (
        &person.data.permanent_residence,
        &person.data.birth_registration_place,
    );
    if is_dead(person) || person.is_emigrant() {
        verdict.law("the dead and emigrants are in no list", wards.count() == 0);
    } else if !home.is_empty() {
        verdict.law(
            "a resident is in the list of their ward",
            wards.eq([town.ward(home)]),
        );
    } else if person.residence.is_some() {
        verdict.law(
            "losing a residence lists nobody at their birthplace",
            wards.all(|it| it != birthplace.ward),
        );
    }
}

/// The law by which a command adds no arrival to any report, if there is one.
pub(super) fn forbids_arrival(
    command: &Command,
    before: &Town,
    town: &Town,
    today: CalendarDate,
) -> Option<&'static str> {
    let ward = |it: &PersonVersion| town.ward(&it.data.permanent_residence);
    let all_stay = || {
        before
            .open()
            .all(|it| ward(it) == ward(town.record(it.person)))
    };
    match command {
        // An annulment brings back the earlier residence, with its arrival.
        Command::EndResidence(it) if it.how == banyan_domain::ResidenceEnding::Annulled => None,
        Command::EndResidence(_) => Some("losing a residence is no arrival"),
        _ if command.name().is_of_residence()
            && command.since(today) == Some(today)
            && all_stay() =>
        {
            Some("a move within a ward is no migration")
        }
        _ => None,
    }
}
