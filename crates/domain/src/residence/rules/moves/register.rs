//! The life cycle of a person's move requests.

use super::{home, store};
use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::engine::state::tables::Tables;
use crate::registers::rules::open_work::{WorkEntry, task_entry};
use crate::registers::rules::{Changed, Effects, Expect, Read, Register, Restriction};
use crate::residence::moves::{Move, MoveList, MoveState, MoveView as _, Mover, MoverState, Stamp};
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::{
    CalendarDate, Command, Locality, Mutation, PersonId, PersonVersion, Place, Task, TaskKind,
    Timestamp, View, VoidRule,
};

/// The days that an old ward has to answer before its province gets a task.
const ANSWER_DAYS: u16 = 7;

pub(crate) struct Moves;

impl Register for Moves {
    fn name(&self) -> &'static str {
        "move requests"
    }

    /// Voiding makes an open request lapse.
    fn void_obstacle(&self, _: &dyn View, _: &PersonVersion) -> Read<Option<VoidRule>> {
        Ok(None)
    }

    fn is_in_use(&self, work: &Work<'_>, person: &PersonVersion) -> Read<bool> {
        Ok(
            work.has(Feature::UndoAsksAllRegisters)
                && work.view.open_move(person.person)?.is_some(),
        )
    }

    /// Parting makes an open request lapse.
    fn used_since(&self, _: &dyn View, _: &PersonVersion, _: Timestamp) -> Read<bool> {
        Ok(false)
    }

    /// Closes the open requests that the new versions overtake.
    fn follow(&self, work: &Work<'_>, changed: &Changed<'_>, effects: &mut Effects) -> Read<()> {
        // A registration moves nobody, and an answer only the persons of its request.
        if !work.has(Feature::MoveRequests)
            || work.envelope.command.registration().is_some()
            || matches!(work.envelope.command, Command::AnswerMove(_))
        {
            return Ok(());
        }
        let (mut open, mut causes) = (Vec::new(), Vec::new());
        for (before, after) in changed {
            if let Some(request) = work.view.open_move(after.person)?
                && let Some(state) = overtaken(work, &request, before, after)
            {
                causes.push((after.person, state));
                if !open.contains(&request) {
                    open.push(request);
                }
            }
        }
        let lapse = |before: &Move| {
            let mut request = before.clone();
            for mover in &mut request.movers {
                let cause = causes.iter().find(|(person, _)| *person == mover.person);
                mover.state = cause.map_or(mover.state, |(_, state)| *state);
            }
            request.state = MoveState::Lapsed;
            request.reason = None;
            request.closed = Some(Stamp {
                time: work.time,
                by: None,
            });
            store(Some(before), request)
        };
        effects.last.extend(open.iter().flat_map(lapse));
        Ok(())
    }

    /// Each old ward that has not answered gives one task, under the first of its residents.
    fn open_work(&self, view: &dyn View, person: &PersonVersion) -> Read<Vec<WorkEntry>> {
        let Some(request) = view.open_move(person.person)? else {
            return Ok(Vec::new());
        };
        let waiting = || {
            request
                .movers
                .iter()
                .filter(|it| it.state == MoverState::Waiting)
        };
        let own = waiting().find(|it| it.person == person.person);
        let first = own.filter(|own| waiting().find(|it| it.home == own.home) == Some(own));
        let requested = CalendarDate::in_viet_nam(request.requested.time);
        let task = first.map(|it| Task {
            locality: it.home,
            day: Some(requested.days_later(ANSWER_DAYS)),
            kind: TaskKind::MoveUnanswered,
        });
        Ok(Vec::from_iter(task.map(|it| task_entry(it, person.person))))
    }

    fn affected(&self, mutation: &Mutation) -> Vec<PersonId> {
        match mutation {
            Mutation::SetDirectory(_, Some(DirectoryValue::Move(request))) => {
                request.movers.iter().map(|it| it.person).collect()
            }
            _ => Vec::new(),
        }
    }

    fn carry(&self, _: &dyn Tables, _: &dyn Tables, _: Timestamp) -> Read<Option<Restriction>> {
        Ok(None)
    }

    fn tables(&self) -> Vec<DirectoryKey> {
        vec![
            DirectoryKey::Move(0),
            DirectoryKey::OpenMove(PersonId(0)),
            DirectoryKey::ListedMove(MoveList::Waiting, Locality::default(), Timestamp(0), 0),
        ]
    }

    fn verify(&self, view: &dyn Tables, expect: &mut Expect<'_>) -> Read<bool> {
        let mut are_present = true;
        view.visit_move_numbers(&mut |number| {
            if let Some(request) = view.move_request(number)? {
                for (key, value) in request.index() {
                    if let DirectoryKey::OpenMove(person) = key {
                        are_present &= view.version(person)?.is_some_and(|it| !it.is_gone());
                    }
                    expect(key, Some(value))?;
                }
            }
            expect(DirectoryKey::Move(number), None)
        })?;
        Ok(are_present)
    }
}

fn overtaken(
    work: &Work<'_>,
    request: &Move,
    before: &PersonVersion,
    after: &PersonVersion,
) -> Option<MoverState> {
    // After a parting, the PIN in the request may be the other person's.
    if after.is_closed() || after.closed_records().count() < before.closed_records().count() {
        return Some(MoverState::RecordChanged);
    }
    if after.death.is_some() {
        return Some(MoverState::Gone);
    }
    let units = work.units;
    let (old, new) = (home(work, before), home(work, after));
    let has_left = old != new && !units.is_same_commune(&old.place(), &new.place());
    let is_homeless = |it: &PersonVersion| it.data.permanent_residence.is_empty();
    // A declared absence or a temporary residence stands in for a confirmation until it is removed.
    let [had, has] = [before, after].map(|it| {
        let stays = it.data.temporary_absence.iter().chain(it.data.stay_terms());
        let is_near = |it: &&Place| units.province_of(it) == units.province_of(&request.place);
        Vec::from_iter(stays.map(|it| it.place()).filter(is_near))
    });
    let is_replaced_by = |old: &Place, new: &Place| {
        !work.has(Feature::ExemptionByCommune)
            || old == new
            || units.is_same_commune(new, old)
            || units.is_same_commune(new, &request.place)
    };
    let is_lost = |old: &&Place| !has.iter().any(|new| is_replaced_by(old, new));
    let is_exempt = |it: &Mover| it.person == after.person && it.state == MoverState::Exempt;
    let is_recalled = request.movers.iter().any(is_exempt) && had.iter().any(is_lost);
    (has_left || is_recalled || is_homeless(before) != is_homeless(after))
        .then_some(MoverState::Moved)
}
