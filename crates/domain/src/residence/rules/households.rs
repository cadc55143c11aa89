//! The households that change with a command: one version each, however many persons leave or join.

use banyan_seeded_bugs::{SeededBug, planted};

use crate::civil::entered::household_number;
use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::engine::state::view::{View, ViewFault};
use crate::person::version::PersonVersion;
use crate::residence::household::{HouseholdVersion, Member, RelationToHead};
use crate::residence::number::HouseholdNumber;
use crate::values::codes::Relation;
use crate::values::ids::{HouseholdId, PersonId, VersionNumber};
use crate::values::places::Place;
use crate::values::text::Text;

/// The newest version of a household, with the number that a running migration has yet to store.
pub(crate) fn stored(work: &Work<'_>, id: HouseholdId) -> Result<HouseholdVersion, ViewFault> {
    let mut household = work.household(id)?;
    let gate = Feature::HouseholdNumbers;
    let is_migrating = work.has(gate) && work.features.level < gate.level();
    if is_migrating && household.number.is_none() {
        household.number = listed_number(work.view, &household)?;
    }
    Ok(household)
}

/// The number under which the head is listed, or else another member. The living come first.
pub(crate) fn listed_number(
    view: &dyn View,
    household: &HouseholdVersion,
) -> Result<Option<HouseholdNumber>, ViewFault> {
    let mut members = Vec::from_iter(&household.members);
    members.sort_by_key(|it| (it.gone, it.to_head != RelationToHead::HEAD));
    for member in members {
        let record = view.version(member.person)?;
        if let Some(number) = record.as_ref().and_then(household_number) {
            return Ok(Text::new(number).ok());
        }
    }
    Ok(None)
}

/// Households as they were, if they were there, and as they are to be.
#[derive(Default)]
pub(crate) struct Households {
    changed: Vec<(Option<HouseholdVersion>, HouseholdVersion)>,
}

impl Households {
    /// A new household, without members yet.
    pub(crate) fn found(&mut self, work: &Work<'_>, place: Place) -> HouseholdId {
        let founded = self.changed.iter().filter(|(before, _)| before.is_none());
        let household = HouseholdId(work.counters.next_household + founded.count() as u64);
        let first = HouseholdVersion {
            household,
            version: VersionNumber(1),
            place,
            number: None,
            members: Vec::new(),
            former_head: None,
            // Set by `changed`.
            made_by: (PersonId(0), VersionNumber(0)),
            time: work.time,
        };
        self.changed.push((None, first));
        household
    }

    /// A household as it is to be.
    pub(crate) fn of(
        &mut self,
        work: &Work<'_>,
        household: HouseholdId,
    ) -> Result<&mut HouseholdVersion, ViewFault> {
        let mut known = self.changed.iter();
        let at = match known.position(|(_, after)| after.household == household) {
            Some(at) => at,
            None => {
                let before = stored(work, household)?;
                let after = HouseholdVersion {
                    version: VersionNumber(before.version.0.saturating_add(1)),
                    time: work.time,
                    ..before.clone()
                };
                self.changed.push((Some(before), after));
                self.changed.len() - 1
            }
        };
        Ok(&mut self.changed[at].1)
    }

    /// Takes somebody out of the household that the record names, if it names one.
    pub(crate) fn leave(
        &mut self,
        work: &Work<'_>,
        person: &PersonVersion,
    ) -> Result<(), ViewFault> {
        let residence = person.residence.as_ref();
        let Some(left) = residence.and_then(|residence| residence.household()) else {
            return Ok(());
        };
        let members = &mut self.of(work, left)?.members;
        if !planted(SeededBug::HouseholdNotLeft) {
            members.retain(|member| member.person != person.person);
        }
        Ok(())
    }

    /// Gives a closed record the relation to the head that the kept record had in its place.
    pub(crate) fn pass_relation(
        &mut self,
        work: &Work<'_>,
        kept: &PersonVersion,
        closed: &PersonVersion,
    ) -> Result<(), ViewFault> {
        let Some(id) = closed
            .household()
            .filter(|it| kept.household() == Some(*it))
        else {
            return Ok(());
        };
        let members = &mut self.of(work, id)?.members;
        let place = |of: &PersonVersion| members.iter().position(|it| it.person == of.person);
        if let Some((from, to)) = place(kept).zip(place(closed))
            && members[from].entered() != members[to].entered()
        {
            (members[to].to_head, members[to].entered) = (members[from].entered().clone(), None);
        }
        Ok(())
    }

    /// Adds a person to the household that their record names. One without a number takes that of
    /// their form.
    pub(crate) fn enter(
        &mut self,
        work: &Work<'_>,
        person: &PersonVersion,
        to_head: RelationToHead,
    ) -> Result<(), ViewFault> {
        if let Some(household) = person.household() {
            let household = self.of(work, household)?;
            if household.number.is_none() && work.has(Feature::HouseholdNumbers) {
                let stated = person.data.household.as_ref();
                household.number = stated.and_then(|it| it.number()).cloned();
            }
            household.members.push(Member {
                person: person.person,
                to_head,
                gone: person.is_gone(),
                from_form: person.has_residence_from_form(),
                entered: None,
            });
        }
        Ok(())
    }

    /// Gives a person back their place from a form. Its relation holds only under the same head.
    pub(crate) fn reenter(
        &mut self,
        work: &Work<'_>,
        person: &PersonVersion,
    ) -> Result<(), ViewFault> {
        self.reenter_as(work, person, true)
    }

    /// Like [`Self::reenter`], for a place from a form or a registered one.
    pub(crate) fn reenter_as(
        &mut self,
        work: &Work<'_>,
        person: &PersonVersion,
        from_form: bool,
    ) -> Result<(), ViewFault> {
        let Some(id) = person.household() else {
            return Ok(());
        };
        let now = self.of(work, id)?;
        let mut to_head = RelationToHead::member();
        for number in (1..now.version.get()).rev() {
            let Some(then) = work.household_at(id, VersionNumber(number))? else {
                break;
            };
            if let Some(seat) = then
                .members
                .iter()
                .find(|it| it.person == person.person && it.from_form == from_form)
            {
                let is_head = *seat.entered() == RelationToHead::HEAD;
                let head = if is_head {
                    Some(person.person)
                } else {
                    then.last_head()
                };
                if now.last_head().is_none_or(|it| Some(it) == head) {
                    to_head = seat.entered().clone();
                } else if is_head {
                    to_head = RelationToHead::former_head();
                }
                break;
            }
        }
        self.enter(work, person, to_head)
    }

    /// Who has died or is missing is registered no more, and whoever turns out to live is again, unless somebody else is the head by now: then that one has to say
    /// what the returned is to him.
    pub(crate) fn follow_life(
        &mut self,
        work: &Work<'_>,
        person: &PersonVersion,
    ) -> Result<(), ViewFault> {
        let residence = person.residence.as_ref();
        let Some(household) = residence.and_then(|residence| residence.household()) else {
            return Ok(());
        };
        let household = self.of(work, household)?;
        let has_head = household.head().is_some();
        let mut members = household.members.iter_mut();
        let member = members.find(|member| member.person == person.person);
        if let Some(member) = member {
            member.gone = person.is_gone();
            if !member.gone && has_head && member.to_head.relation() == Relation::Head {
                member.to_head = RelationToHead::former_head();
            }
        }
        Ok(())
    }

    /// Notes the head of each household that loses one.
    pub(crate) fn note_former_heads(&mut self) {
        for (before, after) in &mut self.changed {
            let former = before.as_ref().and_then(|it| it.head().or(it.former_head));
            after.former_head = after
                .former_head
                .or(former)
                .filter(|_| after.head().is_none());
        }
    }

    /// Returns the households that change by more than a living `newcomer`, each with the persons
    /// who leave it.
    pub(crate) fn rearranged(
        &self,
        newcomer: Option<PersonId>,
    ) -> Vec<(HouseholdId, Vec<PersonId>)> {
        let mut all = Vec::new();
        for (before, after) in &self.changed {
            let earlier = before.iter().flat_map(|it| &it.members);
            let others = after
                .members
                .iter()
                .filter(|it| it.gone || Some(it.person) != newcomer);
            let differs =
                |it: &HouseholdVersion| it.place != after.place || it.number != after.number;
            if others.ne(earlier.clone()) || before.iter().any(differs) {
                let has_left =
                    |person: &PersonId| after.members.iter().all(|it| it.person != *person);
                all.push((
                    after.household,
                    earlier.map(|it| it.person).filter(has_left).collect(),
                ));
            }
        }
        all
    }

    /// A household as it is to be, if the change has it.
    pub(crate) fn staged(&self, id: HouseholdId) -> Option<&HouseholdVersion> {
        let mut all = self.changed.iter().map(|(_, after)| after);
        all.find(|it| it.household == id)
    }

    /// All of them, as they were and as they are to be.
    pub(crate) fn changed(
        mut self,
        made_by: (PersonId, VersionNumber),
    ) -> Vec<(Option<HouseholdVersion>, HouseholdVersion)> {
        self.changed.retain(|(before, after)| {
            let same = |before: &HouseholdVersion| {
                before.members == after.members
                    && before.place == after.place
                    && before.number == after.number
            };
            !before.as_ref().is_some_and(same)
        });
        for (_, after) in &mut self.changed {
            after.made_by = made_by;
        }
        self.changed
    }
}
