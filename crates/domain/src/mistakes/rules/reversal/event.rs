//! Reads an event back from the versions that its command made.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use super::{Amends, Stop, naming, stays};
use crate::civil::rules::families::opened;
use crate::engine::rules::change::Change;
use crate::engine::rules::reads::History;
use crate::engine::rules::work::Work;
use crate::mistakes::parted::Parted;
use crate::mistakes::revision::{EventEffect, Standing};
use crate::mistakes::rules::merged_fields::{Filling, would_take};
use crate::person::timeline::Item;
use crate::residence::rules::households::Households;
use crate::{
    CalendarDate, CommandName, DeathDate, EventKind, HouseholdId, HouseholdVersion, Link, PersonId,
    PersonVersion, Reversal, RevertRule, VersionNumber, ViewFault,
};

/// One record that an event touched. Except in `stored`, the data holds entered values.
pub(super) struct Party {
    /// All versions, newest first.
    pub(super) stored: History,
    /// The event's version and the later ones, newest first.
    opened: Vec<PersonVersion>,
    pub(super) before: PersonVersion,
    pub(super) made: PersonVersion,
    /// The version in which the person left the household of `before`, unless that is `made`.
    pub(super) left: Option<PersonVersion>,
    /// The version that the reversal makes.
    pub(super) next: PersonVersion,
    /// The event is about this person. Otherwise the record only followed it.
    pub(super) is_own: bool,
}

/// An event that still counts.
pub(super) struct Event {
    pub(super) effect: EventEffect,
    /// The first one is the person whom the reversal names.
    pub(super) parties: Vec<Party>,
    pub(super) households: Households,
}

/// Whether one command made both versions.
pub(super) fn is_part_of(version: &PersonVersion, event: &PersonVersion) -> bool {
    let [one, other] = [version, event].map(|it| {
        let source = &it.provenance;
        (
            source.position,
            it.key,
            source.command,
            &source.actor,
            &source.document,
        )
    });
    one == other && (version.person != event.person || version.version == event.version)
}

/// Returns the events of a record that still count, newest first, as `versions` is.
pub(super) fn standing(
    versions: &[PersonVersion],
) -> impl Iterator<Item = (&PersonVersion, EventEffect)> {
    let events = versions
        .windows(2)
        .filter_map(|it| Some((&it[0], EventEffect::of(Some(&it[1]), &it[0])?)));
    let amending = Vec::from_iter(versions.iter().filter(|it| it.revision.amends.is_some()));
    events.filter(move |it| Standing::of(it.0, amending.iter().copied()) != Standing::Reverted)
}

/// Returns the latest registration or end of a permanent residence that still counts.
pub(super) fn last_move(versions: &[PersonVersion]) -> Option<&PersonVersion> {
    standing(versions)
        .find(|it| it.1 == EventEffect::Residence)
        .map(|it| it.0)
}

/// A household's versions since an event.
pub(super) struct HouseholdPast {
    /// The last version before the event, unless the event founded the household.
    pub(super) before: Option<Rc<HouseholdVersion>>,
    /// The first version from the event on.
    pub(super) made: Option<Rc<HouseholdVersion>>,
    /// The versions from later events that still count, newest first, each with its event.
    pub(super) later: Vec<(Rc<HouseholdVersion>, Rc<PersonVersion>)>,
    /// The heads' later appointments. One that repeats the list makes no version of the household.
    appointments: Vec<PersonVersion>,
    /// Everybody who has been a member since just before the event.
    pub(super) members: BTreeSet<PersonId>,
}

impl HouseholdPast {
    pub(super) fn read(
        work: &Work<'_>,
        id: HouseholdId,
        event: &PersonVersion,
    ) -> Result<Self, ViewFault> {
        let mut past = Self {
            before: None,
            made: None,
            later: Vec::new(),
            appointments: Vec::new(),
            members: BTreeSet::new(),
        };
        let mut heads = BTreeSet::new();
        for number in (1..=work.household(id)?.version.get()).rev() {
            let Some(version) = work.household_at(id, VersionNumber(number))? else {
                break;
            };
            heads.extend(version.head());
            let members = version.members.iter();
            past.members.extend(members.map(|member| member.person));
            let source = work.source_of(&version)?;
            if past.made.is_some()
                || source.provenance.position.index < event.provenance.position.index
            {
                past.before = Some(version);
                break;
            } else if is_part_of(&source, event) {
                past.made = Some(version);
            } else if source.is_entry()
                && Standing::of(&source, &work.history(source.person)?) != Standing::Reverted
            {
                past.later.push((version, source));
            }
        }
        for head in heads {
            let versions = work.history(head)?;
            let later = standing(&versions).find(|(it, effect)| {
                *effect == EventEffect::Head
                    && it.household() == Some(id)
                    && it.provenance.position.index > event.provenance.position.index
            });
            past.appointments.extend(later.map(|it| it.0.clone()));
        }
        Ok(past)
    }

    /// Returns the latest appointment of a head since the event.
    pub(super) fn appointment(&self) -> Option<&PersonVersion> {
        self.later
            .iter()
            .map(|it| &*it.1)
            .find(|it| it.provenance.command == CommandName::ChangeHead)
            .into_iter()
            .chain(&self.appointments)
            .max_by_key(|it| it.provenance.position.index)
    }
}

impl Event {
    pub(super) fn read(
        work: &Work<'_>,
        person: PersonId,
        number: VersionNumber,
    ) -> Result<Self, Stop> {
        let made = work
            .view
            .version_at(person, number)?
            .ok_or(RevertRule::NotFound)?;
        let before = work
            .view
            .version_at(person, VersionNumber(number.get().saturating_sub(1)))?;
        let effect = EventEffect::of(before.as_ref(), &made).ok_or_else(|| {
            let has_other_way = matches!(
                made.provenance.command.metadata().reversal,
                Reversal::By(_) | Reversal::Never(_)
            );
            match made.provenance.command {
                _ if before.is_none() => RevertRule::Undated.into(),
                CommandName::RegisterBirth | CommandName::RegisterPerson => {
                    RevertRule::NoEvent.into()
                }
                _ if has_other_way || made.revision.amends.is_some() => {
                    naming(RevertRule::NotReversible, &made)
                }
                _ => RevertRule::NoEvent.into(),
            }
        })?;
        let subject =
            Party::read(work, person, &made, effect)?.ok_or(RevertRule::AlreadyReverted)?;
        let (mut parties, mut seen, mut households, mut at) =
            (vec![subject], vec![person], Vec::new(), 0);
        while let Some(party) = parties.get(at) {
            at += 1;
            // A void may have left a relative free for a link with somebody else.
            let links = party.made.links.iter().filter(|it| {
                party.is_own || effect == EventEffect::Void && it.recorded == party.made.version
            });
            // A parting may divide one correction between the two records. Each share is an event.
            let is_parted = |link: &&Link| {
                let end = link
                    .ended
                    .as_ref()
                    .and_then(|it| party.version(it.recorded));
                end.is_some_and(|it| {
                    it.provenance.command == CommandName::PartRecords
                        && it.provenance.position == made.provenance.position
                })
            };
            let links = links.filter(|it| effect != EventEffect::Fields || !is_parted(it));
            let mut others = Vec::from_iter(links.map(|it| it.person));
            for id in [&party.before, &party.made]
                .into_iter()
                .filter(|_| party.is_own)
                .filter_map(PersonVersion::household)
            {
                if !households.contains(&id) {
                    households.push(id);
                    let past = HouseholdPast::read(work, id, &made)?;
                    others.extend(
                        past.before
                            .iter()
                            .chain(&past.made)
                            .flat_map(|it| &it.members)
                            .map(|it| it.person),
                    );
                }
            }
            for other in others {
                if !seen.contains(&other) {
                    seen.push(other);
                    parties.extend(Party::read(work, other, &made, effect)?);
                }
            }
        }
        parties.sort_by_key(|it| !it.is_own);
        if matches!(effect, EventEffect::Fields | EventEffect::Residence) {
            for party in parties.iter_mut().filter(|it| it.is_own) {
                party.forget_parted(work, effect)?;
            }
        }
        Ok(Self {
            effect,
            parties,
            households: Households::default(),
        })
    }

    pub(super) fn subject(&self) -> &Party {
        &self.parties[0]
    }

    pub(super) fn own(&self) -> impl Iterator<Item = &Party> {
        self.parties.iter().filter(|it| it.is_own)
    }

    pub(super) fn own_mut(&mut self) -> impl Iterator<Item = &mut Party> {
        self.parties.iter_mut().filter(|it| it.is_own)
    }

    /// Returns the change that stores the parties' next versions.
    pub(super) fn into_change(self, kind: EventKind, date: Option<DeathDate>) -> Change {
        let mut change = Change::default();
        change.amends = Some(Box::new(Amends {
            event: self.subject().made.clone(),
            date,
        }));
        (change.households, change.is_opened) = (self.households, true);
        for mut party in self.parties {
            if date.is_none() {
                party.restore_entered();
            }
            let (now, next) = (&party.opened[0], party.next);
            let differs = (&now.data, &now.entered, &now.links, now.residence)
                != (&next.data, &next.entered, &next.links, next.residence);
            // Nothing else would reach a member who followed a correction and has since left.
            let has_left = self.effect == EventEffect::Fields
                && party.before.data.permanent_residence != party.made.data.permanent_residence
                && now.household() != party.made.household();
            if party.is_own {
                change.also(&party.stored[0], next, kind);
            } else if (differs || has_left || date.is_some()) && !now.is_closed() {
                change.also(&party.stored[0], next, EventKind::KinChanged);
            }
        }
        change
    }
}

impl Party {
    fn read(
        work: &Work<'_>,
        person: PersonId,
        event: &PersonVersion,
        effect: EventEffect,
    ) -> Result<Option<Self>, ViewFault> {
        let stored = work.history(person)?;
        let at = stored.iter().position(|it| is_part_of(it, event));
        let Some(at) = at.filter(|at| Standing::of(&stored[*at], &stored) != Standing::Reverted)
        else {
            return Ok(None);
        };
        // Below level 4, a version does not say whether it only follows another record.
        let has_several = matches!(
            effect,
            EventEffect::Link | EventEffect::LinkEnd | EventEffect::Residence
        ) || stays::is_joint(work, event);
        let is_own = person == event.person
            || has_several && EventEffect::of(stored.get(at + 1), &stored[at]) == Some(effect);
        Self::of(work, stored, at, is_own).map(Some)
    }

    fn of(work: &Work<'_>, stored: History, at: usize, is_own: bool) -> Result<Self, ViewFault> {
        let versions = stored[..=at]
            .iter()
            .map(|it| opened(work, it))
            .collect::<Result<Vec<_>, _>>()?;
        Ok(Self {
            before: opened(work, stored.get(at + 1).unwrap_or(&stored[at]))?,
            made: versions[at].clone(),
            left: None,
            next: work.successor(&versions[0]),
            opened: versions,
            stored,
            is_own,
        })
    }

    /// Removes the other person's values from an event that was entered during a merge, if the
    /// records have since been parted.
    fn forget_parted(&mut self, work: &Work<'_>, effect: EventEffect) -> Result<(), ViewFault> {
        for parted in Parted::of(self.stored.iter()) {
            if !parted.filled.contains(&self.before.version) {
                continue;
            }
            let filling = Filling::read(work, self.made.person, parted.filled.start)?;
            // Only the reversal of a move can take a person out of a household.
            let may_return = effect == EventEffect::Residence
                || filling.before.household() == filling.then.household();
            if may_return && filling.holds_home(&self.before) {
                self.left = Some(filling.then.clone());
            }
            for version in [&mut self.before, &mut self.made] {
                let returns = may_return && filling.holds_home(version);
                filling.undo(&version.clone(), version, returns);
                if returns {
                    version.residence = filling.before.residence;
                }
            }
            if let Some(data) = self.made.late_change.take() {
                let mut late = PersonVersion {
                    data,
                    ..self.made.clone()
                };
                filling.undo(&late.clone(), &mut late, false);
                self.made.late_change = Some(late.data);
            }
        }
        Ok(())
    }

    /// Returns a later merge that would have taken a value of the closed record, had the event not
    /// been entered. Taking the event back would leave the person without that value.
    pub(super) fn hindered_merge(
        &self,
        work: &Work<'_>,
    ) -> Result<Option<&PersonVersion>, ViewFault> {
        let numbers = [&self.before, &self.made].map(|it| self.version(it.version));
        let [Some(before), Some(made)] = numbers else {
            return Ok(None);
        };
        // The stored version before the event may hold values of a merge that was parted since.
        let was_merged = Parted::of(self.stored.iter())
            .iter()
            .any(|it| it.filled.contains(&before.version));
        let merges = self.next.closed_records();
        for merge in merges.filter(|it| it.recorded > made.version) {
            let closed = opened(work, &work.record(merge.person)?)?;
            let is_lost = |item: Item| {
                let is_entered = item.value(&self.before.data) != item.value(&self.made.data);
                let rest = if is_entered { &self.before } else { &self.next };
                item.value(&before.data) != item.value(&made.data)
                    && (would_take(item, before, &closed)
                        || was_merged && would_take(item, rest, &closed))
                    && item.value(&rest.data) != item.value(&closed.data)
            };
            if Item::all().any(is_lost) {
                return Ok(self.version(merge.recorded));
            }
        }
        Ok(None)
    }

    /// Returns a record that the reversal changes although the event did not.
    pub(super) fn untouched(work: &Work<'_>, person: PersonId) -> Result<Self, ViewFault> {
        let party = Self::of(work, work.history(person)?, 0, false)?;
        Ok(Self {
            before: party.made.clone(),
            ..party
        })
    }

    /// Returns the event's date, as last corrected.
    pub(super) fn date(&self) -> Option<CalendarDate> {
        Standing::of(&self.made, &self.stored).date()
    }

    pub(super) fn version(&self, number: VersionNumber) -> Option<&PersonVersion> {
        self.stored.iter().find(|it| it.version == number)
    }

    /// Returns the merge or void that closed the record.
    pub(super) fn closed_by(&self) -> Option<&PersonVersion> {
        self.stored.iter().take_while(|it| it.is_closed()).last()
    }

    /// Returns the latest later event that still counts and `changes` something. That gets the
    /// versions before and after it.
    pub(super) fn later(
        &self,
        changes: impl Fn(&PersonVersion, &PersonVersion) -> bool,
    ) -> Option<&PersonVersion> {
        let counts = |it: &PersonVersion| match it.provenance.command {
            CommandName::MergeRecords => self
                .next
                .closed_records()
                .any(|link| link.recorded == it.version),
            CommandName::PartRecords => false,
            _ => it.is_entry() && Standing::of(it, &self.stored) != Standing::Reverted,
        };
        self.opened
            .windows(2)
            .find(|it| counts(&it[0]) && changes(&it[1], &it[0]))
            .map(|it| &it[0])
    }

    pub(super) fn restore(&mut self, item: Item) {
        item.copy(&self.before.data, Arc::make_mut(&mut self.next.data));
    }

    /// Restores an item unless it has changed since the event.
    pub(super) fn restore_unchanged(&mut self, item: Item) {
        if item.value(&self.next.data) == item.value(&self.made.data) {
            self.restore(item);
        }
    }

    /// Restores the entered family facts that the data does not hold.
    fn restore_entered(&mut self) {
        fn undo<T: PartialEq + Copy>(now: &mut Vec<T>, before: &[T], made: &[T]) {
            now.retain(|it| before.contains(it) || !made.contains(it));
            let removed = Vec::from_iter(
                before
                    .iter()
                    .filter(|it| !made.contains(it) && !now.contains(it)),
            );
            now.extend(removed);
        }
        let (Some(before), Some(made)) = (&self.before.entered, &self.made.entered) else {
            return;
        };
        self.next.restore_assumed(&self.before, &self.made);
        let has_same_form = self.next.data.household == self.before.data.household;
        let now = self.next.entered_mut();
        undo(&mut now.listed, &before.listed, &made.listed);
        undo(&mut now.remarriages, &before.remarriages, &made.remarriages);
        if now.marriage_stated == made.marriage_stated {
            now.marriage_stated = before.marriage_stated;
        }
        if has_same_form && before.is_list_read != made.is_list_read {
            now.is_list_read = before.is_list_read;
        }
    }
}
