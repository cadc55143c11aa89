//! Some hundred persons who know each other: what should be on record about them, and the papers by which that changes.

use banyan_domain::CalendarDate;
use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, command::Kind};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use super::LiveError;
use super::facts::{Bond, Facts};
use super::offices::{By, Offices};

/// Share of requests that are sent again after their answer.
const AGAIN: f64 = 0.02;
pub(super) struct Person {
    pub(super) record: u64,
    pub(super) name: v1::PersonName,
    pub(super) born: CalendarDate,
    pub(super) facts: Facts,
    /// The province where the person lives, by its place among the offices.
    pub(super) province: usize,
    /// The household in which the person is registered.
    pub(super) home: Option<usize>,
    /// Registered nowhere any more.
    pub(super) emigrated: bool,
    /// A number that was replaced.
    pub(super) former: Option<String>,
    /// Short stays of which offices were told, in their order: key, province, and whether that was late.
    pub(super) visits: Vec<(u64, String, bool)>,
    /// What was true at the end of a year, for the years in which it was something new.
    pub(super) past: Vec<Past>,
}

/// What was on record at the end of a year.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Past {
    pub(super) year: usize,
    pub(super) facts: Facts,
    pub(super) household: Vec<(String, i32)>,
    pub(super) visits: Vec<(u64, String, bool)>,
}

#[derive(Debug, Clone)]
pub(super) struct Member {
    pub(super) person: usize,
    pub(super) relation: v1::Relation,
    /// Dead, and kept in place in case it was another who died.
    pub(super) gone: bool,
    /// Seated by a form, so the record names the head.
    pub(super) from_form: bool,
}

pub(super) struct Village {
    pub(super) seed: u64,
    pub(super) number: u64,
    pub(super) rng: ChaCha8Rng,
    pub(super) today: CalendarDate,
    /// The day of the events that happen now.
    pub(super) day: CalendarDate,
    pub(super) province: usize,
    pub(super) people: Vec<Person>,
    pub(super) homes: Vec<Vec<Member>>,
    /// Of the newest answer: a node that holds it knows all that is expected here.
    pub(super) token: Vec<u8>,
    papers: u64,
}

/// The law that a command goes by, and its document.
#[derive(Debug, Clone, Copy)]
pub(super) struct Paper(
    pub(super) v1::LegalBasis,
    pub(super) v1::DocumentKind,
    pub(super) &'static str,
);

pub(super) const RESIDENCE: Paper = Paper(
    v1::LegalBasis::Residence,
    v1::DocumentKind::ResidenceForm,
    "CT",
);

impl Village {
    pub(super) fn new(seed: u64, number: u64, province: usize, today: CalendarDate) -> Village {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        rng.set_stream(number + 1);
        Village {
            seed,
            number,
            rng,
            today,
            day: today,
            province,
            people: Vec::new(),
            homes: Vec::new(),
            token: Vec::new(),
            papers: 0,
        }
    }

    /// A number that no other village of this seed has.
    pub(super) fn next_index(&mut self) -> u64 {
        self.papers += 1;
        self.number * 1_000_000 + self.papers
    }

    /// Somebody who does not exist yet, as a birth in that province reports him.
    pub(super) fn newborn(&mut self, offices: &Offices, province: usize) -> v1::RegisterBirth {
        let (seed, index) = (self.seed, self.next_index());
        let birth =
            banyan_synth::births::birth_in(seed, index, self.day, offices.code(province)).kind;
        match birth {
            Some(Kind::RegisterBirth(birth)) => *birth,
            _ => v1::RegisterBirth::default(),
        }
    }

    /// An address in a province.
    pub(super) fn address(&mut self, offices: &Offices, province: usize) -> v1::Place {
        let place = self.newborn(offices, province).birth_registration_place;
        v1::Place {
            detail: format!("Số {}", self.papers),
            ..place.unwrap_or_default()
        }
    }

    /// Sends a command that must be accepted.
    pub(super) async fn write(
        &mut self,
        offices: &Offices,
        by: By,
        paper: Paper,
        kind: Kind,
    ) -> Result<Option<v1::Accepted>, LiveError> {
        let command = self.command(offices, by, paper, kind);
        let again = self.rng.random_bool(AGAIN);
        Ok(match offices.write(by, command, again).await? {
            Ok((accepted, token)) => {
                self.token = token;
                Some(accepted)
            }
            Err(name) => {
                let what = format!("a lawful request ({}) was refused: {name}", paper.2);
                offices.tally.mismatch(what);
                None
            }
        })
    }

    /// Sends a command that must be refused for one of these reasons.
    pub(super) async fn refused(
        &mut self,
        offices: &Offices,
        by: By,
        (paper, kind): (Paper, Kind),
        reason: &str,
    ) -> Result<(), LiveError> {
        let command = self.command(offices, by, paper, kind);
        let told = match offices.write(by, command, false).await? {
            Ok(_) => "it was accepted".to_owned(),
            Err(name) if name == reason => {
                let rejections = &offices.tally.rejections;
                rejections.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
                return Ok(());
            }
            Err(name) => name,
        };
        let what = format!("expected {reason} for a request, got {told}");
        offices.tally.mismatch(what);
        Ok(())
    }

    fn command(&mut self, offices: &Offices, by: By, paper: Paper, kind: Kind) -> v1::Command {
        let office = match by {
            By::Registrar(province) => format!("UB.{}.{}", offices.code(province), self.number),
            By::Centre => "C06".to_owned(),
        };
        let index = self.next_index();
        v1::Command {
            office,
            legal_basis: paper.0.into(),
            document: Some(v1::SourceDocument {
                kind: paper.1.into(),
                number: format!("{}-{:x}-{index:09}", paper.2, self.seed),
                issued: Some(date_to_wire(self.day)),
            }),
            kind: Some(kind),
        }
    }

    /// The registrar of where somebody lives.
    pub(super) fn office_of(&self, person: usize) -> By {
        By::Registrar(self.people[person].province)
    }

    pub(super) fn pin(&self, person: usize) -> String {
        self.people[person].facts.pin.clone()
    }

    /// Who lives in the country, in the order in which they came to be known.
    pub(super) fn residents(&self) -> Vec<usize> {
        let all = self.people.iter().enumerate();
        let here = all.filter(|(_, person)| person.lives() && !person.emigrated);
        here.map(|(at, _)| at).collect()
    }

    pub(super) fn age(&self, person: usize) -> u16 {
        years(self.people[person].born, self.day)
    }

    /// Links two persons in both records, `tie` being what the second one is to the first.
    pub(super) fn link(&mut self, one: usize, other: usize, tie: v1::Tie, back: v1::Tie) {
        for (whose, to, tie) in [(one, other, tie), (other, one, back)] {
            let record = self.people[to].record;
            let facts = &mut self.people[whose].facts;
            facts.version += 1;
            facts.ties.push(Bond {
                tie,
                record,
                ended: v1::LinkEnding::Unspecified,
            });
        }
    }

    pub(super) fn spouse(&self, person: usize) -> Option<usize> {
        let mut ties = self.people[person].facts.ties.iter();
        let spouse = ties.find(|bond| bond.tie == v1::Tie::Spouse && bond.holds())?;
        self.known(spouse.record)
    }

    pub(super) fn known(&self, record: u64) -> Option<usize> {
        let mut people = self.people.iter();
        people.position(|person| person.record == record)
    }

    /// Those who live in the same household, in its order.
    pub(super) fn household(&self, home: usize) -> Vec<usize> {
        let members = self.homes[home].iter().filter(|member| !member.gone);
        members.map(|member| member.person).collect()
    }

    /// Keeps what is on record now as that of the end of a year.
    pub(super) fn remember(&mut self, year: usize) {
        for at in 0..self.people.len() {
            let now = self.past_of(at, year);
            let past = &mut self.people[at].past;
            let same = |last: &Past| {
                let past = Past {
                    year: last.year,
                    ..now.clone()
                };
                *last == past
            };
            if !past.last().is_some_and(same) {
                past.push(now);
            }
        }
    }

    fn past_of(&self, person: usize, year: usize) -> Past {
        let members = self.people[person].home.map(|home| {
            let members = self.homes[home].iter().filter(|member| !member.gone);
            members.map(|member| (self.pin(member.person), member.relation.into()))
        });
        Past {
            year,
            facts: self.people[person].facts.clone(),
            household: members.into_iter().flatten().collect(),
            visits: self.people[person].visits.clone(),
        }
    }
}

impl Person {
    pub(super) fn lives(&self) -> bool {
        self.facts.life_status == i32::from(v1::LifeStatus::Alive)
    }
}

/// Whole years between two days.
pub(super) fn years(from: CalendarDate, to: CalendarDate) -> u16 {
    let had = (to.month(), to.day()) >= (from.month(), from.day());
    to.year()
        .saturating_sub(from.year())
        .saturating_sub(u16::from(!had))
}
