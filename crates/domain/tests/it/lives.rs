//! Random life histories of imported families, checked after every command against laws that a
//! user would state. A failure is shrunk, and printed as a script for `tests/scripts`.
//!
//! `LIVES` sets the number of histories and `LIVES_FROM` the first seed. `LIVES_LAW` shrinks only
//! the laws that contain its text.

mod agency;
mod claims;
mod counts;
mod entries;
mod events;
mod family;
mod feeds;
pub(crate) mod lists;
mod numbers;
mod online;
mod papers;
mod past;
mod register;
mod reversals;
mod town;
mod twins;
mod upgrades;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::thread;

use banyan_domain::legacy::has_drifted;
use banyan_domain::{CalendarDate, CommandName, PersonId, PersonVersion, Rejection, View as _};

use self::counts::{Counts, forbids_arrival};
use self::entries::{Entries, facts};
pub(crate) use self::events::Events;
use self::events::{Step, fields, reversal};
use self::reversals::Endings;
use self::town::Town;
use self::twins::Applied;
use crate::story::Registry;
use crate::words::Given;

const STEPS: usize = 100;
const LEVEL_3: &str = "given: feature level 3";
const LEVEL_4: &str = "given: feature level 4";
const UPGRADE: &str = "given: an upgrade";

/// The commands that are no events in a life: settings, accounts, paperwork and the matcher's
/// reports. They change no fact, household or count. Every other command needs a generator.
const NOT_EVENTS: &[CommandName] = {
    use CommandName::*;
    &[
        ConfigureCards,
        ChangeDirectory,
        RequestCorrection,
        ResolveCorrection,
        SaveDraft,
        ReservePin,
        RecordScreening,
        RecordHolderCheck,
        RecordEnrolment,
        ClearFindings,
        ConfirmFindings,
        ResolveFindings,
        RequireMatching,
        SuspendMatching,
        ApproveSearch,
        UseApproval,
        BarParent,
        LiftParentBar,
        AttachScan,
        WithdrawScan,
        CorrectDocument,
        FileApplication,
        AnswerApplication,
        DecideApplication,
    ]
};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Rules {
    Latest,
    /// Level 3 for the first half. The laws apply from the upgrade on.
    Upgraded,
    Level3,
    /// Like `Latest`, and officers also amend events from the history.
    Amended,
    /// Like `Upgraded`, with amendments after the upgrade.
    UpgradedAndAmended,
    /// Like `Amended`, under the rules of release 0.4.0.
    AmendedAtLevel4,
    /// Like `Amended`, with many temporary residences.
    Tenants,
    /// Like `Amended` or `Tenants`, and citizens apply online for most events that allow it.
    Online,
}

impl Rules {
    fn upgrades(self) -> bool {
        matches!(self, Self::Upgraded | Self::UpgradedAndAmended)
    }
}

/// The laws that a history has broken.
#[derive(Default)]
struct Verdict {
    /// The step at which each law first broke, and for whom.
    broken: BTreeMap<String, (usize, String)>,
    applies: bool,
    step: usize,
    subject: String,
}

impl Verdict {
    fn about(&mut self, person: PersonId) {
        self.subject.clear();
        write!(self.subject, "person {person}").unwrap();
    }

    fn subject(&mut self, subject: String) {
        self.subject = subject;
    }

    fn law(&mut self, law: &str, holds: bool) {
        if self.applies && !holds && !self.broken.contains_key(law) {
            self.broken
                .insert(law.into(), (self.step, self.subject.clone()));
        }
    }

    fn same(&mut self, law: &str, one: &BTreeSet<String>, other: &BTreeSet<String>) {
        self.subject(format!("{:?} became {:?}", one - other, other - one));
        self.law(law, one == other);
    }
}

#[derive(Default)]
struct History {
    registry: Registry,
    town: Town,
    entries: Entries,
    counts: Counts,
    feeds: feeds::Feeds,
    papers: papers::Papers,
    register: register::Recount,
    verdict: Verdict,
    steps: Vec<Step>,
    /// Every block that was sent, including reversals.
    blocks: Vec<String>,
    accepted: BTreeSet<CommandName>,
    applied: Vec<Applied>,
    endings: Endings,
    is_replay: bool,
    checks_from: usize,
    amends: bool,
    /// What was approved so far, if citizens apply online.
    online: Option<online::Approved>,
}

impl History {
    fn replay(rules: Rules, steps: impl IntoIterator<Item = Step>) -> Self {
        Self::replay_from(rules, steps, 0)
    }

    /// Checks the state only from the step `checks_from` on, which makes shrinking fast.
    fn replay_from(
        rules: Rules,
        steps: impl IntoIterator<Item = Step>,
        checks_from: usize,
    ) -> Self {
        let mut history = Self {
            is_replay: true,
            checks_from,
            amends: rules >= Rules::Amended,
            online: (rules == Rules::Online).then(Default::default),
            ..Self::default()
        };
        if rules == Rules::Level3 || rules.upgrades() {
            history.send(LEVEL_3).unwrap();
        } else if rules == Rules::AmendedAtLevel4 {
            history.send(LEVEL_4).unwrap();
        }
        history.verdict.applies = !rules.upgrades();
        steps.into_iter().for_each(|step| history.take(step));
        history
    }

    fn random(rules: Rules, seed: u64) -> Self {
        let mut events = Events::new(seed);
        events.has_tenants = rules == Rules::Tenants || rules == Rules::Online && seed % 2 == 1;
        let mut history = Self::replay(rules, events.import());
        history.is_replay = false;
        for step in 0..STEPS {
            if rules.upgrades() && step == STEPS / 2 {
                history.take(UPGRADE.to_owned().into());
            }
            history.take(events.step(&history.town, &history.registry.view));
            if history.amends
                && history.verdict.applies
                && let Some(step) = events.amendment(&history.town, &history.registry.view)
            {
                history.take(step);
            }
        }
        history
    }

    fn take(&mut self, step: Step) {
        self.verdict.step = self.steps.len();
        let result = catch_unwind(AssertUnwindSafe(|| self.enter(&step)));
        self.verdict.law("nothing panics", result.is_ok());
        self.steps.push(step);
    }

    fn enter(&mut self, step: &Step) {
        if self.amends && self.verdict.applies && self.enter_amended(step) {
            return;
        }
        let before = step.mistaken.then(|| self.town.clone());
        let accepted = Vec::from_iter(step.blocks.iter().filter(|it| self.send(it).is_ok()));
        let Some(before) = before else { return };
        // A duplicate report only prepares the merge.
        let mistakes = Vec::from_iter(
            accepted
                .into_iter()
                .filter(|it| !it.contains("ReportDuplicate")),
        );
        let reversals: Option<Vec<_>> = mistakes.iter().map(|it| reversal(&before, it)).collect();
        let Some(reversals) = reversals.filter(|it| !it.is_empty()) else {
            return;
        };
        let names = Vec::from_iter(mistakes.iter().map(|it| fields(it)[0].1)).join(" and ");
        for block in reversals {
            if let Err(rejection) = self.send(&block) {
                self.verdict.subject(rejection.to_string());
                return self
                    .verdict
                    .law(&format!("{names} can be taken back"), false);
            }
        }
        if self.has_seated_waiting(&before) || adopts_an_address(&before, &mistakes) {
            return;
        }
        let [old, new] = [&before, &self.town].map(|town| {
            let mut facts = facts(town);
            // A card stays revoked when a death is annulled.
            let cards = town
                .cards
                .iter()
                .filter(|it| it.state.is_current() && !names.contains("RecordDeath"));
            facts.extend(cards.map(|it| format!("card {} is {:?}", it.id, it.state)));
            facts
        });
        self.verdict.same(
            &format!("taking back {names} restores the facts"),
            &old,
            &new,
        );
    }

    /// A reform changes no record, so a form that fits its head only since the wards merged joins
    /// the household with the next change, and stays.
    fn has_seated_waiting(&self, before: &Town) -> bool {
        let was_waiting = |it: &PersonVersion| {
            let joined = self.town.household(self.town.record(it.person));
            it.residence.is_none()
                && joined.is_some_and(|to| to.place.ward != it.data.permanent_residence.ward)
        };
        before.wards_merged && before.open().any(was_waiting)
    }

    fn send(&mut self, block: &str) -> Result<(), Rejection> {
        let approval = self.apply_online(block);
        self.blocks
            .push(approval.clone().unwrap_or_else(|| block.to_owned()));
        let fields = fields(block);
        let (mut amends, mut residence) = (None, None);
        let is_kept = self.amends && self.applied.len().is_multiple_of(4);
        let earlier = is_kept.then(|| self.registry.clone());
        let command = if [LEVEL_3, LEVEL_4, UPGRADE].contains(&block) {
            self.verdict.applies = block != LEVEL_3;
            self.registry.tell(&fields);
            None
        } else if let Some(approval) = approval {
            let (command, join) = self.approve(&approval, block)?;
            residence = join;
            Some(command)
        } else {
            let (time, envelope) = self.registry.next(&Given(&fields));
            amends = self.amended(&Given(&fields), &envelope.command);
            let outcome = self.registry.decide(time, &envelope).outcome;
            outcome
                .result
                .inspect_err(|it| self.check_advice(it, block))?;
            Some(envelope.command)
        };
        // Twins enter everything at the counter.
        let index = self.registry.index();
        let entries = [(Some(block.to_owned()), earlier), (residence, None)];
        self.applied
            .extend(entries.into_iter().filter_map(|(block, before)| {
                Some(Applied {
                    index,
                    block: block?,
                    amends,
                    before,
                })
            }));
        let is_reversal = command.as_ref().is_some_and(reversals::takes_back);
        let (view, verdict) = (&self.registry.view, &mut self.verdict);
        let (town, arrivals) = (self.town.refreshed(view), self.counts.arrivals());
        let today = CalendarDate::in_viet_nam(view.counters().unwrap().last_time);
        if let Some(command) = &command {
            self.accepted.insert(command.name());
            self.entries.note(command, &self.town, &town, verdict);
            self.entries.follow_amendments(view, &self.town, &town);
        }
        self.register
            .note(command.as_ref(), view, [&self.town, &town]);
        self.papers
            .check(command.as_ref(), view, [&self.town, &town], verdict);
        if verdict.applies && !town.records.is_empty() && verdict.step + 1 >= self.checks_from {
            family::check(&town, verdict);
            let entered = command
                .as_ref()
                .filter(|_| !is_reversal && amends.is_none());
            numbers::check(entered.map(|it| it.name()), [&self.town, &town], verdict);
            self.entries.check(&town, verdict);
            // Deriving everybody is slow, and most drift lasts.
            let is_due = command.is_none() || self.is_replay || self.blocks.len().is_multiple_of(8);
            for person in town.open().filter(|_| is_due) {
                verdict.about(person.person);
                verdict.law(
                    "verify finds no drift",
                    has_drifted(view, person) == Ok(false),
                );
            }
            self.counts.check(view, &town, today, verdict);
            self.feeds.check(view, &town, today, verdict);
            if self.is_replay || self.blocks.len().is_multiple_of(32) {
                let earlier = CalendarDate::new(today.year(), today.month() - 1, 25).unwrap();
                past::check(view, &town, earlier, false, verdict);
                past::check(view, &town, today, true, verdict);
                lists::check(view, &town, verdict);
                claims::check(view, &town, today, verdict);
                self.register.check(view, &town, today, verdict);
            }
            if let Some(law) = command.and_then(|it| forbids_arrival(&it, &self.town, &town, today))
            {
                verdict.subject("the last command".into());
                verdict.law(law, self.counts.arrivals() <= arrivals);
            }
        }
        let before = std::mem::replace(&mut self.town, town);
        if let Some(index) = amends.filter(|_| is_reversal) {
            self.check_reversal(index, &before);
        }
        Ok(())
    }

    /// Removes steps, then blocks, for as long as the law still breaks.
    fn shrunk(rules: Rules, seed: u64, law: &str) -> Self {
        let whole = Self::random(rules, seed);
        let mut steps = whole.steps[..=whole.verdict.broken[law].0].to_vec();
        let attempt = |steps: &mut Vec<Step>, edit: &dyn Fn(&mut Vec<Step>)| {
            let mut fewer = steps.clone();
            edit(&mut fewer);
            // The laws of counts compare each step with the one before.
            let is_local = law.starts_with("reverting") || law.ends_with("no trace");
            let last = fewer.len().saturating_sub(1) * usize::from(is_local);
            let history = Self::replay_from(rules, fewer, last);
            if history.verdict.broken.contains_key(law) {
                *steps = history.steps;
            }
        };
        for size in [16, 8, 4, 2, 1, 1] {
            for at in (0..steps.len()).step_by(size).rev() {
                attempt(&mut steps, &|it| {
                    drop(it.drain(at..it.len().min(at + size)))
                });
            }
        }
        for at in 0..steps.len() {
            attempt(&mut steps, &|it| it[at].mistaken = false);
            for block in (1..steps[at].blocks.len()).rev() {
                attempt(&mut steps, &|it| drop(it[at].blocks.remove(block)));
            }
        }
        Self::replay(rules, steps)
    }

    /// The history as a golden script, without the results.
    fn script(&self) -> String {
        self.blocks.join("\n\n").replace("; ", "\n")
    }
}

/// For each broken law, the rules, step and seed of each history that broke it, simplest first.
fn failures(
    seeds: Range<u64>,
    rules: fn(u64) -> Rules,
) -> BTreeMap<String, BTreeSet<(Rules, usize, u64)>> {
    let threads = thread::available_parallelism().unwrap().get();
    let mut failures = BTreeMap::<_, BTreeSet<_>>::new();
    thread::scope(|scope| {
        let workers = Vec::from_iter((0..threads).map(|first| {
            let seeds = seeds.clone().skip(first).step_by(threads);
            scope.spawn(move || {
                Vec::from_iter(seeds.map(|seed| (seed, History::random(rules(seed), seed).verdict)))
            })
        }));
        for (seed, verdict) in workers.into_iter().flat_map(|it| it.join().unwrap()) {
            for (law, (step, _)) in verdict.broken {
                failures
                    .entry(law)
                    .or_default()
                    .insert((rules(seed), step, seed));
            }
        }
    });
    failures
}

/// Returns the rules of a seed in `make lives`. Every third history has amendments.
fn any_rules(seed: u64) -> Rules {
    match (mixed_rules(seed), seed % 3) {
        (rules, 0 | 1) => rules,
        (Rules::Latest, _) => Rules::Amended,
        _ => Rules::UpgradedAndAmended,
    }
}

#[expect(
    clippy::disallowed_methods,
    reason = "`make lives` sets the length of the run"
)]
fn setting<T: std::str::FromStr<Err: std::fmt::Debug>>(name: &str, default: T) -> T {
    std::env::var(name).map_or(default, |it| it.parse().expect(name))
}

fn mixed_rules(seed: u64) -> Rules {
    if seed % 5 == 4 {
        Rules::Upgraded
    } else {
        Rules::Latest
    }
}

#[test]
fn random_histories_break_no_law() {
    assert_lawful(setting("LIVES", 30), any_rules);
}

#[test]
fn random_histories_of_tenants_break_no_law() {
    assert_lawful(setting("LIVES", 50_u64).div_ceil(5), |_| Rules::Tenants);
}

#[test]
fn random_histories_with_applications_break_no_law() {
    assert_lawful(setting("LIVES", 50_u64).div_ceil(5), |_| Rules::Online);
}

#[test]
fn rare_histories_of_tenants_break_no_law() {
    for seed in [76, 220, 334, 483, 556, 633, 1093, 1124, 1526] {
        let broken = History::random(Rules::Tenants, seed).verdict.broken;
        assert!(broken.is_empty(), "seed {seed}: {broken:?}");
    }
}

#[test]
fn rare_histories_with_applications_break_no_law() {
    for seed in [
        59, 123, 166, 254, 269, 451, 469, 629, 765, 777, 868, 991, 1215, 1309, 1603, 1872, 1995,
    ] {
        let broken = History::random(Rules::Online, seed).verdict.broken;
        assert!(broken.is_empty(), "seed {seed}: {broken:?}");
    }
}

/// Whether a correction gave a household the address on which a member's form had disagreed. That
/// member then follows the household when a second correction takes the first one back.
fn adopts_an_address(before: &Town, mistakes: &[&String]) -> bool {
    let corrections = mistakes.iter().map(|block| fields(block));
    let corrections = corrections.filter(|fields| fields[0].1 == "CorrectPerson");
    let mut addresses = corrections
        .flatten()
        .filter(|(name, _)| *name == "lives-at");
    addresses.any(|(_, address)| {
        let fact = format!(" lives at {address}");
        facts(before).iter().any(|known| known.ends_with(&fact))
    })
}

/// Prints a shrunk history for each law that is broken.
#[expect(clippy::print_stdout, reason = "shows the shortest failing scripts")]
fn assert_lawful(count: u64, rules: fn(u64) -> Rules) {
    let first = setting("LIVES_FROM", 0);
    let failures = failures(first..first + count, rules);
    let wanted = setting("LIVES_LAW", String::new());
    let mut summary = String::new();
    for (law, histories) in &failures {
        let seeds = Vec::from_iter(histories.iter().map(|it| it.2).take(20));
        writeln!(summary, "{:6} {law}; seeds {seeds:?}", histories.len()).unwrap();
        if !law.contains(&wanted) {
            continue;
        }
        for &(rules, _, seed) in histories.iter().take(1) {
            let shrunk = History::shrunk(rules, seed, law);
            let subject = &shrunk.verdict.broken[law].1;
            println!(
                "# Law: {law}.\n# Seed {seed}: {subject}\n{}\n",
                shrunk.script()
            );
        }
    }
    assert!(
        failures.is_empty(),
        "of {count} histories, so many broke each law:\n{summary}"
    );
}

/// Prints how the late reversals of the same seeds end under both rules.
#[test]
#[ignore = "slow"]
fn later_events_make_no_reversal_silently_inexact() {
    let (first, count) = (setting("LIVES_FROM", 0), setting("LIVES", 30));
    let [old, new] = thread::scope(|scope| {
        let run = |rules| {
            let histories = (first..first + count).map(|seed| History::random(rules, seed));
            histories.fold(Endings::default(), |sum, it| sum.plus(&it.endings))
        };
        [Rules::AmendedAtLevel4, Rules::Amended]
            .map(|rules| scope.spawn(move || run(rules)))
            .map(|worker| worker.join().unwrap())
    });
    println!("level 4: {old:?}\nlatest: {new:?}");
    assert!(old.inexact > 0 && new.inexact == 0);
}

#[test]
#[ignore = "slow"]
fn more_histories_break_no_law() {
    assert_eq!(failures(30..200, any_rules), BTreeMap::new());
}

#[test]
fn rare_histories_break_no_law() {
    for seed in [
        1827, 2632, 2909, 2976, 3615, 3688, 4587, 4674, 5404, 5612, 5731, 7412, 8953, 9147,
    ] {
        let broken = History::random(mixed_rules(seed), seed).verdict.broken;
        assert!(broken.is_empty(), "seed {seed}: {broken:?}");
    }
}

#[test]
fn rare_amendments_break_no_law_and_every_command_is_accepted() {
    let seeds = [
        23, 295, 367, 470, 710, 776, 812, 836, 995, 1097, 1130, 1247, 1373, 1481, 2366, 2501, 2540,
        2660, 3215, 3641, 3860, 3980, 4157, 4976, 5123, 5531, 5732, 5846, 6173, 6326, 7922, 8396,
        8405, 8537, 8990, 9593, 9617,
    ];
    let mut missing = Vec::from_iter(
        CommandName::ALL
            .iter()
            .filter(|it| !NOT_EVENTS.contains(it)),
    );
    for seed in seeds {
        let history = History::random(Rules::Amended, seed);
        let broken = history.verdict.broken;
        assert!(broken.is_empty(), "seed {seed}: {broken:?}");
        missing.retain(|it| !history.accepted.contains(it));
    }
    let all_accepted = (0..100).any(|seed| {
        let accepted = History::random(Rules::Amended, seed).accepted;
        missing.retain(|it| !accepted.contains(it));
        missing.is_empty()
    });
    assert!(
        all_accepted,
        "add generators to lives/events.rs for {missing:?}"
    );
}

#[test]
fn rare_seeds_of_the_long_run_break_no_law() {
    let seeds = [
        458, 9896, 10172, 10222, 11105, 11107, 11969, 12173, 12596, 12821, 822, 1505, 1634, 1997,
        3175, 3281, 3747, 4086, 4806, 4845, 5401, 5605, 5654, 5882, 8642, 8656, 8922, 9336, 9395,
        9581, 9962, 13388, 13667, 2834, 3134, 8923, 9074, 1_004_788, 1064, 1124, 1364, 1497, 1343,
        2132, 2398, 3246, 3653, 3761, 5345, 6886, 7880, 8363, 8941, 8966, 9329, 9767, 1_008_001,
        1_008_229, 1_008_752, 3_005_576, 3_006_032, 3_006_715, 3_009_065,
    ];
    let verdicts = seeds.map(|seed| (seed, History::random(any_rules(seed), seed).verdict.broken));
    let broken = Vec::from_iter(verdicts.iter().filter(|it| !it.1.is_empty()));
    assert!(broken.is_empty(), "{broken:?}");
}

#[test]
fn the_rules_of_level_three_break_laws() {
    let failures = failures(0..60, |_| Rules::Level3);
    for law in [
        "a form never brings back a link that a court ended",
        "a former spouse is not listed as the head's spouse",
        "a listed spouse or child is linked, or has a task",
        "a month closes with the people who lived there",
        "a move within a ward is no migration",
        "a person has the name with the latest date",
        "a record names its linked parents as they are called now",
        "a record names the present head, or none",
        "correcting the head's address corrects the household's",
        "losing a residence is no arrival",
        "nobody adopts a sibling",
        "nobody is widowed by a living person",
        "taking back RegisterAdoption restores the facts",
    ] {
        assert!(failures.contains_key(law), "no history broke: {law}");
    }
}

#[test]
fn a_failure_shrinks_to_a_short_golden_script() {
    let law = "losing a residence is no arrival";
    let (rules, _, seed) = *failures(0..5, |_| Rules::Level3)[law].first().unwrap();
    let history = History::shrunk(rules, seed, law);
    let told = crate::scripts::told(&history.script());
    assert!(
        history.blocks.len() <= 5 && told.contains("registered nowhere"),
        "{told}"
    );
}

#[test]
fn the_order_of_an_import_does_not_matter() {
    for seed in 0..100 {
        let mut events = Events::new(seed);
        let mut forms = events.import();
        let one = facts(&History::replay(Rules::Latest, forms.clone()).town);
        forms.sort_by_cached_key(|_| events.below(1 << 30));
        let other = facts(&History::replay(Rules::Latest, forms).town);
        assert!(one == other, "seed {seed}: {:#?}", &one ^ &other);
    }
}
