//! A family on a past day. Each name comes from its owner's timeline, and the head from the
//! household's, because the copies in a record only say what held when they were written.

use std::sync::Arc;

use crate::RelationshipRole::{AdoptiveParent, Child, ClosedRecord, Guardian, Parent, Spouse};
use crate::civil::entered::{Words, as_entered, household_number};
use crate::engine::gates::Feature;
use crate::mistakes::revision::Standing;
use crate::person::valid_time::true_on_with;
use crate::residence::household::is_kin;
use crate::{
    CalendarDate, CommandName, HouseholdId, HouseholdVersion, Link, MaritalStatus, Member,
    PersonId, PersonVersion, RelatedPerson, Relation, RelationToHead, Text, Timestamp,
    VersionNumber, View, ViewFault,
};

/// The registry as it was true on a day.
pub struct Past<'a> {
    /// The stored state.
    pub view: &'a dyn View,
    /// The day.
    pub day: CalendarDate,
    /// Later entries are ignored.
    pub known_at: Timestamp,
}

/// A household's version, and how the command that made it relates to the day.
struct Entry {
    version: HouseholdVersion,
    is_later: bool,
    appoints: bool,
}

impl Past<'_> {
    /// Returns a person's record, unless they were not born or not known yet.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn person(&self, id: PersonId) -> Result<Option<PersonVersion>, ViewFault> {
        let versions = self.versions(id, self.known_at)?;
        let Some(mut truth) = self.truth(&versions)? else {
            return Ok(None);
        };
        if !truth.is_gone() && self.view.features()?.level >= Feature::DerivedFamily.level() {
            self.name_head(&mut truth)?;
            self.name_relatives(&mut truth, &versions)?;
        }
        Ok(Some(truth))
    }

    /// Returns a household, unless it was not founded or not known yet.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn household(&self, id: HouseholdId) -> Result<Option<HouseholdVersion>, ViewFault> {
        self.household_with(id, |_| true)
    }

    fn versions(&self, id: PersonId, until: Timestamp) -> Result<Vec<PersonVersion>, ViewFault> {
        let mut versions = Vec::new();
        for number in 1.. {
            match self.view.version_at(id, VersionNumber(number))? {
                Some(version) if version.provenance.time <= until => versions.push(version),
                _ => break,
            }
        }
        Ok(versions)
    }

    /// What a record's versions, and the records that they show as merged into it, say of the day.
    fn truth(&self, versions: &[PersonVersion]) -> Result<Option<PersonVersion>, ViewFault> {
        let merges = super::merges(self.view, versions.last(), self.known_at)?;
        Ok(true_on_with(versions, &merges, self.day))
    }

    fn name_relatives(
        &self,
        truth: &mut PersonVersion,
        own: &[PersonVersion],
    ) -> Result<(), ViewFault> {
        let data = Arc::make_mut(&mut truth.data);
        let head = data.household.as_ref().and_then(|it| it.head()?.pin);
        let spouse = truth.links.iter().find(|it| it.tie == Spouse && it.holds());
        if let (None, Some(link)) = (&data.spouse, spouse) {
            // A marriage that was linked only after its end was never written into the data.
            let linked = crate::person::valid_time::at(own, link.recorded)
                .map_or(self.known_at, |it| it.provenance.time);
            data.spouse = self
                .versions(link.person, linked)?
                .last()
                .map(PersonVersion::as_relative);
        }
        for link in own.last().into_iter().flat_map(|it| &it.links) {
            let fields = match link.tie {
                _ if !link.held_on(self.day) => continue,
                Spouse => [data.spouse.as_mut(), None],
                Parent | AdoptiveParent => [data.father.as_mut(), data.mother.as_mut()],
                Guardian => [data.legal_representative.as_mut(), None],
                _ => continue,
            };
            // A link that a ruling has ended carries no later corrections, unless the head shows them.
            let ended = link
                .ended
                .as_ref()
                .filter(|_| link.is_ruled() && link.pin != head)
                .and_then(|it| crate::person::valid_time::at(own, it.recorded));
            let until = ended.map_or(self.known_at, |it| it.provenance.time);
            let theirs = self.versions(link.person, until)?;
            let merged = || theirs.last().into_iter().flat_map(|it| it.closed_records());
            let is_meant = |named: &&mut RelatedPerson| match named.pin {
                Some(_) => {
                    theirs.iter().any(|it| it.pin == named.pin)
                        || merged().any(|it| it.pin == named.pin)
                }
                None => theirs.iter().any(|it| it.data.name == named.name),
            };
            let named = fields.into_iter().flatten().find(is_meant);
            if let Some((named, then)) = named.zip(self.truth(&theirs)?) {
                rename(named, &then);
            }
        }
        Ok(())
    }

    fn name_head(&self, truth: &mut PersonVersion) -> Result<(), ViewFault> {
        let (entered, person) = (as_entered(truth), truth.person);
        if entered.household.is_none() {
            truth.drop_stated_household();
        }
        let (Some(id), Some(stated)) = (truth.household(), &entered.household) else {
            return Ok(());
        };
        let is_own = |listed| truth.all_records().any(|it| it == listed);
        let Some(household) = self.household_with(id, is_own)? else {
            return Ok(());
        };
        let mut shown = None;
        if let Some(head) = household.head()
            && let Some(own) = household.living().find(|it| it.person == person)
            && let Some(then) = self.truth(&self.versions(head, self.known_at)?)?
        {
            let earlier = truth.data.household.as_ref().unwrap_or(stated);
            let mut heads = earlier.head().into_iter().chain(stated.head());
            let named = heads.find(|it| it.pin == then.pin).cloned();
            let mut named = named.unwrap_or_else(|| then.as_relative());
            rename(&mut named, &then);
            let number = household_number(truth).and_then(|it| Text::new(it).ok());
            shown = own.to_head.in_household(
                number.as_ref().or(stated.number()),
                (head != person).then_some(named),
                earlier.members().to_vec(),
            );
        }
        Arc::make_mut(&mut truth.data).household = shown;
        truth.entered_mut().words = Words::between(&entered, &truth.data);
        Ok(())
    }

    fn entries(&self, id: HouseholdId) -> Result<Vec<Entry>, ViewFault> {
        let mut entries = Vec::new();
        for number in 1.. {
            let version = self.view.household_at(id, VersionNumber(number))?;
            let Some(version) = version.filter(|it| it.time <= self.known_at) else {
                break;
            };
            let (person, number) = version.made_by;
            let made = self
                .view
                .version_at(person, number)?
                .filter(|it| it.since.is_some());
            let mut date = None;
            if let Some(made) = &made {
                date = Standing::of(made, &self.versions(person, self.known_at)?).date();
            }
            entries.push(Entry {
                version,
                is_later: date > Some(self.day),
                appoints: date
                    .and(made)
                    .is_some_and(|it| it.provenance.command == CommandName::ChangeHead),
            });
        }
        Ok(entries)
    }

    /// Returns a household with its head and the `wanted` members. Their own records tell who lived
    /// there. Relations were entered for the term of one head, so they come from that term.
    fn household_with(
        &self,
        id: HouseholdId,
        wanted: impl Fn(PersonId) -> bool,
    ) -> Result<Option<HouseholdVersion>, ViewFault> {
        let entries = self.entries(id)?;
        let mut terms = entries.chunk_by(|_, next| !next.appoints);
        let (Some(first), Some(newest)) = (terms.next(), entries.last()) else {
            return Ok(None);
        };
        let term = terms.rfind(|it| !it[0].is_later).unwrap_or(first);
        let listed_head = term.iter().rev().find_map(|it| it.version.last_head());
        let mut head = listed_head;
        if let Some(id) = head {
            let record = self.versions(id, self.known_at)?.pop();
            // A kept record was the head only in place of a record that has since been parted.
            let ties = record.iter().flat_map(|it| &it.links);
            let is_appointed = term[0].appoints && term[0].version.head() == Some(id);
            // Today's head holds the seat, even if the two were once merged the other way round.
            let is_in_office =
                std::ptr::eq(&term[term.len() - 1], newest) && newest.version.head() == Some(id);
            let is_merged = |it: &Link| {
                ties.clone()
                    .any(|tie| tie.person == it.person && tie.tie == it.tie && tie.holds())
            };
            let parted = ties
                .clone()
                .filter(|it| it.tie == ClosedRecord && !is_merged(it))
                .filter(|_| !is_appointed && !is_in_office)
                .map(|it| it.person)
                .find(|it| {
                    seat(term, *it).is_some_and(|it| it.gone && it.to_head == RelationToHead::HEAD)
                });
            let kept = record.and_then(|it| it.merged_into());
            head = kept
                .filter(|it| seat(term, *it).is_none())
                .or(parted)
                .or(head);
        }
        let then = term.iter().rfind(|it| !it.is_later).unwrap_or(&term[0]);
        let (mut seen, mut members) = (Vec::new(), Vec::new());
        for listed in [then]
            .into_iter()
            .chain(&entries)
            .flat_map(|it| &it.version.members)
        {
            let mut person = listed.person;
            let is_head = [head, listed_head].contains(&Some(person));
            if seen.contains(&person) || !wanted(person) && !is_head {
                continue;
            }
            seen.push(person);
            let mut versions = self.versions(person, self.known_at)?;
            // A person who lived here only under a record that was merged later.
            let kept = versions.last().and_then(PersonVersion::merged_into);
            if let Some(kept) =
                kept.filter(|it| !seen.contains(it) && seat(&entries, *it).is_none())
            {
                seen.push(kept);
                (person, versions) = (kept, self.versions(kept, self.known_at)?);
            }
            let truth = self
                .truth(&versions)?
                .filter(|it| it.household() == Some(id));
            let (Some(truth), Some(record)) = (truth, versions.last()) else {
                continue;
            };
            let own_seat = seat(term, person);
            let seat = record.all_records().find_map(|it| seat(term, it));
            let is_current = |it: &Member| {
                (newest.version.last_head() == listed_head || !newest.is_later)
                    && newest.version.living().any(|now| std::ptr::eq(now, it))
            };
            let to_head = match (head, seat) {
                (Some(head), _) if head == person => {
                    own_seat.map_or(RelationToHead::HEAD, |it| it.to_head.clone())
                }
                (Some(head), _) => {
                    self.relation(record, &truth, head, seat, seat.is_some_and(is_current))
                }
                (None, _) => seat.unwrap_or(listed).to_head.clone(),
            };
            members.push(Member {
                person,
                to_head,
                gone: truth.is_gone() || record.is_closed(),
                ..seat.unwrap_or(listed).clone()
            });
        }
        let is_founded = !then.is_later || !members.is_empty();
        Ok(is_founded.then(|| HouseholdVersion {
            place: newest.version.place.clone(),
            members,
            ..then.version.clone()
        }))
    }

    /// Returns the stored relation, unless the links between the two gave another on the day. An
    /// entered relation that the records contradict does not return with it.
    fn relation(
        &self,
        member: &PersonVersion,
        truth: &PersonVersion,
        head: PersonId,
        seat: Option<&Member>,
        is_current: bool,
    ) -> RelationToHead {
        let [stored, entered] = match seat {
            Some(seat) if seat.to_head == RelationToHead::HEAD => {
                [(); 2].map(|()| RelationToHead::former_head())
            }
            Some(seat) => [seat.to_head.clone(), seat.entered().clone()],
            None => [(); 2].map(|()| RelationToHead::member()),
        };
        let links = || member.links.iter();
        let begun = links().filter(|it| it.is_void() || it.is_undated() || it.since <= self.day);
        let then = Vec::from_iter(begun.map(|link| {
            Link {
                ended: link
                    .ended
                    .clone()
                    .filter(|end| link.is_void() || end.date.latest() <= self.day),
                ..link.clone()
            }
        }));
        if links().all(|it| it.person != head) || is_current && links().eq(&then) {
            return stored;
        }
        let is_annulled = |it: &Link| {
            it.person == head && it.is_void() && it.relation() == Some(entered.relation())
        };
        let (kind, is_overruled) = (
            entered.relation(),
            seat.and_then(Member::overruled).is_some(),
        );
        // Descent does not begin on the day of its registration.
        let descents = || {
            links().filter(|it| it.person == head && it.holds() && matches!(it.tie, Parent | Child))
        };
        let is_in_law =
            is_overruled && kind == Relation::Child && descents().any(|it| it.from_forms);
        let is_contradicted = is_overruled
            || is_kin(kind) && descents().any(|it| it.relation() != Some(kind))
            || kind == Relation::Spouse
                && truth.data.marital_status == Some(MaritalStatus::NeverMarried);
        match entered.by_links(&then, head) {
            Some(relation) if is_in_law && relation == entered => RelationToHead::member(),
            Some(relation) => relation,
            None if is_contradicted || then.iter().any(is_annulled) => RelationToHead::member(),
            None => entered,
        }
    }
}

/// Returns a member's last entry in a term. A return to the household after the day does not count.
fn seat(term: &[Entry], person: PersonId) -> Option<&Member> {
    let (mut found, mut has_left) = (None, false);
    for entry in term {
        let seat = entry.version.members.iter().find(|it| it.person == person);
        if seat.is_some() && has_left && entry.is_later {
            break;
        }
        has_left = found.is_some() && seat.is_none();
        found = seat.or(found);
    }
    found
}

fn rename(named: &mut RelatedPerson, then: &PersonVersion) {
    if named.name.full() != then.data.name.full() {
        named.name = then.data.name.clone();
    }
}
