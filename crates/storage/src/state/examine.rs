//! The state held against itself: everything that can be worked out from the versions of persons is, and compared with what is stored. Audit records follow from
//! the log and are not compared; outcomes under idempotency keys are only counted.
//!
//! One pass through the versions, and one through the indexes, each in parts that several threads do. What must stand in an index is not looked up: both sides are hashed entry by entry and the
//! hashes added up, which takes no memory and no order. Where the sums differ, a slower pass finds out whose entries they are.

mod cards;
mod directory;
mod events;
mod expected;
mod families;
mod households;
mod indexes;
mod invariant;
mod notes;
mod parts;
mod receipts;
mod stays;
mod window;
mod work;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::mem;
use std::ops::Range;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use banyan_domain::indexes::Term;
use banyan_domain::statistics::{Census, Fact};
use banyan_domain::{
    CommandName, FeatureLevel, LifeStatus, Link, Locality, OverlayView, PersonId, PersonVersion,
    Pin, Residence, VersionNumber, View as _, ViewFault,
};
use banyan_wire::record;
use serde::{Deserialize, Serialize};

use super::records::Records;
use super::reservations::Series;
use super::schema::{self, Family};
use super::view::{StateView, fault};
use expected::{Entry, Sum};
pub use invariant::{Invariant, Violation};
use notes::Notes;
use window::Window;

/// Breaches that are told one by one; the others are counted.
pub const BREACHES_TOLD_MAX: usize = 100;
/// Records after which progress is told.
const TOLD_EACH: u64 = 1_000;
/// Persons of one part.
const PART: u64 = 8_192;

/// How far an examination has come, and what it has found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IntegrityReport {
    /// Persons, test persons included.
    pub persons: u64,
    /// Their versions.
    pub versions: u64,
    /// The first [`BREACHES_TOLD_MAX`] breaches.
    pub breaches: Vec<Violation>,
    /// All of them.
    pub breaches_total: u64,
    /// So many persons were looked at by an earlier examination of the same state, which was interrupted.
    pub seen_before: u64,
    /// Everything was looked at.
    pub finished: bool,
}

impl IntegrityReport {
    /// Adds what was found of the persons between these two, who come next.
    fn join(&mut self, ends: Option<(u64, [u64; 2])>, part: IntegrityReport) {
        if let Some((key, [first, last])) = ends {
            if first != self.persons + 1 {
                self.gap(self.persons, key);
            }
            self.persons = last;
        }
        self.versions += part.versions;
        self.breaches_total += part.breaches_total;
        let room = BREACHES_TOLD_MAX.saturating_sub(self.breaches.len());
        self.breaches.extend(part.breaches.into_iter().take(room));
    }

    /// Persons are missing before this one.
    fn gap(&mut self, last: u64, person: u64) {
        let what = format!("{last} persons precede this one");
        self.breach(Invariant::HistoryIsGapless, Some(PersonId(person)), what);
    }

    fn breach(&mut self, promise: Invariant, person: Option<PersonId>, what: impl Into<String>) {
        self.breaches_total += 1;
        if self.breaches.len() < BREACHES_TOLD_MAX {
            self.breaches.push(Violation {
                promise,
                person,
                what: what.into(),
            });
        }
    }
}

/// An examination under way.
struct Run<'a> {
    found: IntegrityReport,
    goes_on: &'a mut dyn FnMut(&IntegrityReport) -> bool,
    steps: u64,
    stopped: bool,
}

impl Run<'_> {
    /// Whether to go on after one more record.
    fn step(&mut self) -> bool {
        self.steps += 1;
        if self.steps.is_multiple_of(TOLD_EACH) && !(self.goes_on)(&self.found) {
            self.stopped = true;
        }
        !self.stopped
    }
}

/// One person with all versions.
struct Whole {
    newest: PersonVersion,
    /// Every number that a version has, newest first, each once.
    pins: Vec<Pin>,
    /// A version that has another number than the one before, and was not to.
    renumbered: Option<VersionNumber>,
    /// The versions before the newest, newest first.
    earlier: Vec<PersonVersion>,
    /// The terms of feature level 3, from all versions.
    family: Vec<Term>,
    versions: u32,
}

/// What the versions say, added up.
#[derive(Default, Serialize, Deserialize)]
struct Tally {
    listed: u64,
    closed: u64,
    indexes: BTreeMap<u8, Sum>,
    events: Sum,
    #[serde(with = "notes::localities")]
    residents: BTreeMap<Locality, u32>,
    links: Sum,
    links_from_there: Sum,
    /// Who is registered in which household, and where, as persons say,
    residents_of_households: Sum,
    /// and as households do.
    members_of_households: Sum,
}

/// Persons whose keys stand together.
#[derive(Default)]
struct Part {
    /// The first one's key, and the ranks of the first and the last among all unreserved keys.
    ends: Option<(u64, [u64; 2])>,
    tally: Tally,
    found: IntegrityReport,
}

impl<S: Records + Sync> StateView<S> {
    /// Checks the integrity of the whole state, and blocks meanwhile. `goes_on` receives the
    /// progress, and stops the check by returning `false`.
    ///
    /// # Errors
    /// A record cannot be read.
    pub fn examine(
        &self,
        threads: usize,
        mut goes_on: impl FnMut(&IntegrityReport) -> bool,
    ) -> Result<IntegrityReport, ViewFault> {
        self.examine_noting(threads, None, &mut goes_on)
    }

    /// Also saves the progress in the file `notes`, so that an interrupted check of the same state
    /// resumes. The file is removed at the end, and ignored if it cannot be read or written.
    ///
    /// # Errors
    /// As [`examine`](Self::examine).
    pub fn examine_noting(
        &self,
        threads: usize,
        notes: Option<&Path>,
        goes_on: &mut dyn FnMut(&IntegrityReport) -> bool,
    ) -> Result<IntegrityReport, ViewFault> {
        let applied = self.applied()?;
        let mut notes = notes
            .zip(applied)
            .map(|(file, applied)| Notes::of(file, applied));
        let begun = notes.as_ref().and_then(Notes::read).unwrap_or_default();
        let (mut tally, found) = (begun.tally, begun.found);
        let mut run = Run {
            found,
            goes_on,
            steps: 0,
            stopped: false,
        };
        let counters = self.counters()?;
        let parts = begun.parts..counters.next_person.div_ceil(PART).max(1);
        // Notes have this already.
        if let Some(wrong) = self.examine_units()?.filter(|_| begun.parts == 0) {
            run.found.breach(Invariant::UnitsFollowReforms, None, wrong);
        }
        self.examine_persons((parts, threads), &mut notes, &mut tally, &mut run)?;
        let versions = tally.events;
        let the_rest = || {
            if !run.stopped {
                self.examine_households(&mut tally, &counters, &mut run)?;
            }
            if !run.stopped {
                self.examine_stays(&counters, &mut run)?;
            }
            if !run.stopped && !self.feed_is_consistent()? {
                let what = "a subscription is ahead of its source, or a topic's messages differ";
                run.found.breach(Invariant::CountsAreTrue, None, what);
            }
            if !run.stopped && !self.anchors_are_consistent()? {
                let what = "the daily usage does not match the anchors of the access log";
                run.found.breach(Invariant::CountsAreTrue, None, what);
            }
            if !run.stopped {
                self.examine_cards(&mut tally, &mut run)?;
                self.examine_directory(&mut run)?;
                self.examine_registers(&mut run)?;
                self.examine_work(&tally, &mut run)?;
                self.examine_offices(&mut run)?;
                self.examine_receipts(&mut run)?;
            }
            if !run.stopped {
                self.examine_indexes(threads, &mut tally, &counters, &mut run)?;
            }
            Ok(!run.stopped)
        };
        let events = |stopped: &AtomicBool| self.examine_events(versions, &counters, stopped);
        if let Some(found) = parts::beside(threads, events, the_rest)? {
            run.found.join(None, found);
        }
        if !run.stopped && tally.links != tally.links_from_there {
            self.find_one_sided(&mut run)?;
        }
        run.found.finished = !run.stopped;
        if let Some(notes) = notes.filter(|_| run.found.finished) {
            notes.remove();
        }
        (run.goes_on)(&run.found);
        Ok(run.found)
    }

    fn examine_persons(
        &self,
        (parts, threads): (Range<u64>, usize),
        notes: &mut Option<Notes<'_>>,
        tally: &mut Tally,
        run: &mut Run<'_>,
    ) -> Result<(), ViewFault> {
        let (mut done, all) = (parts.start, parts.end);
        let Run { found, goes_on, .. } = run;
        let found = RefCell::new(found);
        let part = |at: u64, stopped: &AtomicBool| {
            // Whoever stands behind the last one that is counted belongs to the last part.
            let until = if at + 1 == all {
                u64::MAX
            } else {
                (at + 1) * PART
            };
            self.persons_from(at * PART..until, stopped)
        };
        let finished = parts::in_order(
            (parts, threads),
            part,
            || goes_on(&found.borrow()),
            |part| {
                found.borrow_mut().join(part.ends, part.found);
                tally.join(part.tally);
                done += 1;
                if let Some(notes) = notes {
                    notes.keep(done, tally, &found.borrow());
                }
                true
            },
        )?;
        run.stopped = !finished;
        Ok(())
    }

    fn persons_from(&self, persons: Range<u64>, stopped: &AtomicBool) -> Result<Part, ViewFault> {
        let reserved = self.reserved(Series::Persons)?;
        let Part {
            mut ends,
            mut tally,
            mut found,
        } = Part::default();
        let mut window = Window::new(&self.records);
        self.visit_whole_of(persons, |whole| {
            let person = whole.newest.person.get();
            let rank = reserved.used_through(person);
            let (key, [first, last]) = ends.unwrap_or((person, [rank, rank.saturating_sub(1)]));
            if rank != last + 1 {
                found.gap(last, person);
            }
            ends = Some((key, [first, rank]));
            found.versions += u64::from(whole.versions);
            let level = self.features()?.index_level(whole.newest.person);
            let kept = self.kept(&whole)?;
            let entries = self.own_entries(level, &whole, kept.as_ref())?;
            tally.add(&entries, level, &whole, kept.as_ref(), &mut found);
            let versions = Vec::from_iter(whole.earlier.iter().rev().chain([&whole.newest]));
            for fact in Census(level).facts(self, &versions)? {
                tally.count(fact);
            }
            window.push(whole, entries);
            if window.is_full() {
                let full = mem::replace(&mut window, Window::new(&self.records));
                self.examine_window(full, &mut tally, &mut found)?;
            }
            Ok(!stopped.load(Ordering::Relaxed))
        })?;
        self.examine_window(window, &mut tally, &mut found)?;
        Ok(Part { ends, tally, found })
    }

    /// Makes the checks that read more than a person's own versions.
    fn examine_window(
        &self,
        mut window: Window<'_, S>,
        tally: &mut Tally,
        found: &mut IntegrityReport,
    ) -> Result<(), ViewFault> {
        window.load()?;
        let view = self.through(window);
        // Households, and relatives outside the window, are decoded about once.
        let cached = OverlayView::new(&view);
        for person in view.records.persons() {
            tally.expect_work(&cached, person)?;
            self.examine_family(&cached, person, found)?;
        }
        Ok(())
    }
}

impl<S: Records> StateView<S> {
    /// Goes through all persons by their keys, until `visit` returns false.
    fn visit_whole(
        &self,
        mut visit: impl FnMut(&Whole) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        self.visit_whole_of(0..u64::MAX, |whole| visit(&whole))
    }

    fn visit_whole_of(
        &self,
        persons: Range<u64>,
        mut visit: impl FnMut(Whole) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        let mut whole: Option<Whole> = None;
        let mut goes_on = true;
        let [from, until] = [persons.start, persons.end]
            .map(|person| schema::version_key(PersonId(person), VersionNumber(u32::MAX)));
        self.records
            .scan(Family::Versions, &from, &until, |key, plain| {
                let (person, number) = schema::parse_version_key(key)
                    .ok_or_else(|| fault("a VERSION key has a wrong length"))?;
                let version = record::decode_version(person, number, plain).map_err(fault)?;
                match &mut whole {
                    Some(whole) if whole.newest.person == person => whole.older(version),
                    _ => {
                        if let Some(done) = whole.replace(Whole::of(version)) {
                            goes_on = visit(done)?;
                        }
                    }
                }
                Ok(goes_on)
            })?;
        match whole {
            Some(last) if goes_on => visit(last).map(drop),
            _ => Ok(()),
        }
    }

    fn find_one_sided(&self, run: &mut Run<'_>) -> Result<(), ViewFault> {
        self.visit_whole(|whole| {
            let person = &whole.newest;
            for link in &person.links {
                let other = self.version(link.person)?;
                let halves = |of: &PersonVersion, half: &Link| {
                    of.links.iter().filter(|one| same(one, half)).count()
                };
                let there =
                    other.map_or(0, |other| halves(&other, &expected::half_of(person, link)));
                if there != halves(person, link) {
                    let what = format!("{} {there} times in the other record", link.tie.label());
                    run.found
                        .breach(Invariant::LinksAreTwoSided, Some(person.person), what);
                }
            }
            Ok(run.step())
        })
    }
}

/// Whether two halves say the same, but for what each record counts by itself.
fn same(one: &Link, other: &Link) -> bool {
    let ended = |link: &Link| link.ended.as_ref().map(|end| (end.how, end.date));
    (one.tie, one.person, one.since, one.from_forms)
        == (other.tie, other.person, other.since, other.from_forms)
        && ended(one) == ended(other)
}

impl Whole {
    fn of(newest: PersonVersion) -> Self {
        Self {
            pins: newest.pin.into_iter().collect(),
            renumbered: None,
            versions: 1,
            earlier: Vec::new(),
            family: Term::of_family(&newest),
            newest,
        }
    }

    fn older(&mut self, version: PersonVersion) {
        let next = self.first();
        let decided = match (version.pin, next.pin) {
            (before, after) if before == after => true,
            (None, _) => next.provenance.command == CommandName::AllotPin,
            (Some(_), _) => next.provenance.command == CommandName::ReestablishPin,
        };
        if !decided {
            self.renumbered = Some(next.version);
        }
        let other = version.pin.filter(|pin| !self.pins.contains(pin));
        self.pins.extend(other);
        self.versions += 1;
        self.family.extend(Term::of_family(&version));
        self.earlier.push(version);
    }

    fn first(&self) -> &PersonVersion {
        self.earlier.last().unwrap_or(&self.newest)
    }
}

impl Tally {
    /// Expects one more in a cell of the statistics.
    fn count(&mut self, fact: Fact) {
        let cell = schema::statistics::cell_bytes(fact.cell);
        for key in fact.rows().iter().map(schema::statistics::key) {
            self.indexes.entry(key[0]).or_default().add(&key, &cell);
        }
    }

    /// Adds what another part of the persons says.
    fn join(&mut self, other: Tally) {
        self.listed += other.listed;
        self.closed += other.closed;
        for (tag, sum) in other.indexes {
            self.indexes.entry(tag).or_default().join(sum);
        }
        for (locality, residents) in other.residents {
            *self.residents.entry(locality).or_default() += residents;
        }
        for (own, sum) in [
            (&mut self.events, other.events),
            (&mut self.links, other.links),
            (&mut self.links_from_there, other.links_from_there),
            (
                &mut self.residents_of_households,
                other.residents_of_households,
            ),
            (&mut self.members_of_households, other.members_of_households),
        ] {
            own.join(sum);
        }
    }

    fn add(
        &mut self,
        entries: &[Entry],
        level: FeatureLevel,
        whole: &Whole,
        kept: Option<&PersonVersion>,
        found: &mut IntegrityReport,
    ) {
        let person = &whole.newest;
        let whose = Some(person.person);
        let first = whole.first().version;
        if first != VersionNumber(1) || person.version.get() != whole.versions {
            let what = format!(
                "{} versions, from {first} to {}",
                whole.versions, person.version
            );
            found.breach(Invariant::HistoryIsGapless, whose, what);
        }
        if let Some(version) = whole.renumbered {
            let what = format!("version {version} changes the PIN without a recorded decision");
            found.breach(Invariant::NumbersChangeByDecision, whose, what);
        }
        if kept.is_some_and(PersonVersion::is_closed) {
            let what = "the record into which it was merged is closed itself";
            found.breach(Invariant::NumbersLeadHome, whose, what);
        }
        for Entry { key, value } in entries {
            let tag = key.first().copied().unwrap_or_default();
            self.indexes.entry(tag).or_default().add(key, value);
        }
        if !person.is_test() {
            self.listed += u64::from(!person.is_closed());
            self.closed += u64::from(person.is_closed());
            for version in 1..=person.version.get() {
                let key = schema::version_key(person.person, VersionNumber(version));
                self.events.add(&key, &[]);
            }
            if let Some(domicile) = Census(level).domicile(person) {
                *self.residents.entry(domicile.locality).or_default() += 1;
            }
        }
        if let Some(Residence::Registered { household, .. }) = person.residence {
            let place = (!person.has_residence_from_form() && !person.is_gone())
                .then_some(&person.data.permanent_residence);
            let gone = person.is_gone();
            self.residents_of_households
                .add_member(household, person.person, place, gone);
        }
        let dead = person.life_status() == LifeStatus::Deceased;
        for link in &person.links {
            if dead && link.holds() && link.tie.ends_with_life() {
                let what = format!("{} of the dead", link.tie.label());
                found.breach(Invariant::LinksEndWithLife, whose, what);
            }
            self.links.add_link(person.person, link);
            let half = expected::half_of(person, link);
            self.links_from_there.add_link(link.person, &half);
        }
    }
}
