//! Agencies that follow a history, each at its own pace.

use std::collections::BTreeSet;

use banyan_domain::person::read;
use banyan_domain::sharing::directory::SharedField;
use banyan_domain::sharing::drafts::DraftView as _;
use banyan_domain::sharing::{Notice, Step, Subscriber};
use banyan_domain::units::{area_differs, edition_of, list_of_edition};
use banyan_domain::{
    CalendarDate, CommandName, EventKind, MemoryView, PersonVersion, View as _, differing,
};

use super::Verdict;
use super::agency::{Agency, Heard};
use super::events::Events;
use super::town::Town;

/// After how many commands each agency reads.
const PACES: [usize; 4] = [1, 3, 7, 19];
const FOLLOW_STAYS: [&str; 2] = ["temporary_residence", "current_residence"];

#[derive(Default)]
pub(super) struct Feeds {
    /// Each with the events that it has read, and the edition by which it knows its area.
    readers: Vec<(Agency<Answer>, usize, u32)>,
    commands: usize,
}

impl Feeds {
    /// The grants follow from the first record, so that a shrunk history keeps them.
    pub(super) fn check(
        &mut self,
        view: &MemoryView,
        town: &Town,
        today: CalendarDate,
        verdict: &mut Verdict,
    ) {
        if self.readers.is_empty() {
            let first = view.history(town.records[0].person).next().unwrap();
            let text = format!("{}{}", first.data.name.full(), first.data.birth_date);
            let seed = text
                .bytes()
                .fold(0_u64, |seed, it| seed.wrapping_mul(31) ^ u64::from(it));
            let mut random = Events::new(seed);
            self.readers = PACES.map(|_| (Agency::draw(&mut random), 0, 0)).into();
        }
        self.commands += 1;
        for ((agency, read, edition), pace) in self.readers.iter_mut().zip(PACES) {
            if !self.commands.is_multiple_of(pace) {
                continue;
            }
            let heard = catch_up(agency, view, town, today, (*read, *edition));
            heard.into_iter().for_each(|it| agency.hear(it));
            (*read, *edition) = (
                view.events().len(),
                edition_of(view.units().unwrap().on(today)),
            );
            if pace > 1 || self.commands.is_multiple_of(4) {
                let released = agency.released.clone();
                agency.check(town, view, |it, held| {
                    // No event tells of what follows from the date alone.
                    let [mut now, then] = [today, held.2].map(|day| {
                        held.differences(&Answer::of(view, it, &released, day), &released)
                    });
                    now.retain(|name| then.contains(name));
                    // Nor of a later change that a stay's first or last day has hidden.
                    let heard = view.version_at(held.0.person, held.0.version).unwrap();
                    let heard = Answer::of(view, &heard.unwrap(), &released, today);
                    let outdated = held.differences(&heard, &released);
                    now.retain(|name| !FOLLOW_STAYS.contains(&&**name) || !outdated.contains(name));
                    now
                });
            }
            agency.list(town, view);
            for (law, case) in agency.faults.drain(..) {
                verdict.subject(case);
                verdict.law(law, false);
            }
        }
    }
}

fn catch_up(
    agency: &Agency<Answer>,
    view: &MemoryView,
    town: &Town,
    today: CalendarDate,
    (read, edition): (usize, u32),
) -> Vec<Heard<Answer>> {
    let is_listed = |person, sequence| {
        let listed = agency.customers.as_ref().and_then(|it| it.get(&person));
        Ok(listed.is_some_and(|after| *after < sequence))
    };
    let units = view.units().unwrap();
    let subscriber = Subscriber {
        view,
        units: units.on(today),
        areas: agency.area.as_slice(),
        kinds: &agency.kinds,
        declined: &BTreeSet::new(),
        released: &agency.released,
        customers: agency.customers.is_some().then_some(&is_listed),
    };
    let mut notices = Vec::new();
    let earlier = list_of_edition(units, edition).unwrap();
    if let Some(area) = agency
        .area
        .filter(|_| edition != edition_of(subscriber.units))
    {
        let moved = town.records.iter();
        let moved = moved.map(|it| subscriber.hear_reform(earlier, it.person, read as u64));
        notices.extend(moved.filter_map(Result::unwrap));
        // A node compares the records only if the units differ.
        assert!(notices.is_empty() || area_differs([earlier, subscriber.units], area));
    }
    for event in view.events()[read..]
        .iter()
        // As on a node, only their portal hears of applications.
        .filter(|it| it.kind != EventKind::ApplicationChanged && subscriber.may_hear(it))
    {
        let step = Step::read(view, *event).unwrap();
        let notice = subscriber.hear(&step).unwrap();
        if let Some(notice) = notice
            .as_ref()
            .filter(|_| event.kind == EventKind::KinChanged)
        {
            check_derived(agency, view, &step, notice);
        }
        notices.extend(notice.map(|it| (step, it)));
    }
    let heard = notices
        .into_iter()
        .filter_map(|(step, notice): (Step, Notice)| {
            let it = match view.has_withdrawn(step.after.person).unwrap() {
                true => notice.of_void_record(&step)?,
                false => notice,
            };
            let is_death = |other: &PersonVersion| {
                other
                    .death
                    .iter()
                    .any(|death| Some(death.date) == it.effective)
            };
            let mut made = step
                .after
                .links
                .iter()
                .filter(|link| link.recorded == step.after.version);
            assert!(
                agency.released.contains(&SharedField::DeathDate)
                    || it.kind != "MarriageRegistered"
                    || !made
                        .any(|link| is_death(&step.after) || is_death(town.record(link.person))),
                "a wedding is dated by a death"
            );
            Some(Heard {
                kind: it.kind.into(),
                pin: step.after.pin?,
                previous_pin: it.previous_pin,
                merged_into: step.after.merged_into().and_then(|it| town.record(it).pin),
                coverage: it.coverage.map(|it| it.label().into()),
                takes_back: !it.takes_back.is_empty(),
                is_voided: step.after.is_voided(),
                has_date: it.effective.is_some(),
                answer: it
                    .has_data
                    .then(|| Answer::of(view, &step.after, &agency.released, today)),
            })
        });
    heard.collect()
}

/// A derived change has the kind that it amounts to, and tells the agency something.
fn check_derived(agency: &Agency<Answer>, view: &MemoryView, step: &Step, notice: &Notice) {
    use CommandName::{MergeRecords, PartRecords, ReestablishPin, RevertEvent, VoidRecord};
    let (before, after) = (step.before.as_ref().unwrap(), &step.after);
    assert!(
        after.since.is_some() || notice.kind != "PersonChanged",
        "a derived correction is sent as a change"
    );
    let day = CalendarDate::in_viet_nam(step.event.time);
    let answer = |version: &PersonVersion| Answer::of(view, version, &agency.released, day);
    // Both versions show a relative's present PIN.
    let may_renumber = matches!(
        after.provenance.command,
        ReestablishPin | MergeRecords | PartRecords | VoidRecord | RevertEvent
    );
    assert!(
        may_renumber
            || notice.coverage.is_some()
            || !notice.takes_back.is_empty()
            || before.death != after.death
            || !agency.changed_by(step).is_empty()
            || !answer(before)
                .differences(&answer(after), &agency.released)
                .is_empty(),
        "a derived version is announced, but changes nothing that is released"
    );
}

/// A version as an agency reads it on a day, without the doubt that only other records raise.
#[derive(Clone)]
struct Answer(PersonVersion, Vec<String>, CalendarDate);

impl Answer {
    fn of(
        view: &MemoryView,
        version: &PersonVersion,
        fields: &BTreeSet<SharedField>,
        day: CalendarDate,
    ) -> Self {
        let mut facts = read(view, version, day).unwrap().with_later_stay();
        facts.doubts.retain(|it| !it.cause.is_from_others());
        let doubts = facts.under_review(fields.iter().map(|it| it.label()));
        Self(facts.record, doubts, day)
    }

    fn differences(&self, other: &Self, fields: &BTreeSet<SharedField>) -> Vec<String> {
        let (one, two) = (&self.0, &other.0);
        let mut wrong = Vec::from_iter(differing(&one.data, &two.data));
        wrong.extend((one.life_status() != two.life_status()).then_some("life_status"));
        wrong.extend((one.death_date() != two.death_date()).then_some("death_date"));
        wrong.retain(|name| fields.iter().any(|it| it.label() == *name));
        wrong.extend((self.1 != other.1).then_some("under_review"));
        wrong.into_iter().map(String::from).collect()
    }
}
