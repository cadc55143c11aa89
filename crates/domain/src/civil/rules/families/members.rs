//! Derives what a household says of its members: the head, relations, number and address.
//!
//! The work is bounded by the size of a household. Forms beyond that size get a task instead.

mod shown;

use std::sync::Arc;

use super::derive::show;
use super::household::{ADDRESS, HEAD};
use super::{At, Family};
use crate::civil::entered::{Listed, household_number};
use crate::engine::gates::Feature;
use crate::values::address::streets_agree;
use crate::{
    Command, EventKind, FindingCode, Household, HouseholdId, HouseholdVersion, MaritalStatus,
    Member, PersonData, PersonField, PersonId, PersonVersion, Place, Rejection, RelatedPerson,
    Relation, RelationToHead, RelationshipRole as Role, ViewFault,
};

pub(crate) const RELATION: &str = "household.relation";
pub(crate) const NUMBER: &str = "household.number";

/// Returns the link to the head that a relation in a household list stands for.
pub(crate) fn listed_tie(data: &PersonData) -> Option<Role> {
    match data.household.as_ref()?.relation() {
        Relation::Spouse => Some(Role::Spouse),
        Relation::Child => Some(Role::Parent),
        _ => None,
    }
}

/// Whether a stored record waits for a household, and has lost the number that its form gives.
pub(crate) fn lacks_number(person: &PersonVersion) -> bool {
    let stated = person.stating(PersonField::Household).household.as_ref();
    person.household().is_none()
        && !person.is_gone()
        && !person.is_closed()
        && household_number(person).is_none()
        && stated.and_then(Household::number).is_some()
}

/// Whether a member's address differs from the household's, but the relation does not rest on it:
/// an office has entered the relation, or it was read from a list while the addresses agreed.
pub(super) fn has_relation_despite_address(person: &PersonVersion) -> bool {
    person.household().is_some()
        && person.has_finding(FindingCode::HouseholdAddressDiffers)
        && person.entered.iter().any(|it| it.is_list_read)
}

fn queries_relation(finding: &crate::Finding) -> bool {
    finding.code.is_of_family() && [RELATION, ADDRESS].contains(&finding.field.as_str())
}

impl Family<'_> {
    fn household(&mut self, id: HouseholdId) -> Result<&mut HouseholdVersion, ViewFault> {
        self.change.households.of(self.work, id)
    }

    /// Returns the living head of a person's household.
    pub(crate) fn head_of(&mut self, at: At) -> Result<Option<PersonId>, ViewFault> {
        let id = self.after(at).household();
        id.map_or(Ok(None), |id| Ok(self.household(id)?.head()))
    }

    fn member(&mut self, at: At) -> Result<Option<(HouseholdId, &mut Member)>, ViewFault> {
        let (Some(id), person) = (self.after(at).household(), self.after(at).person) else {
            return Ok(None);
        };
        let mut members = self.household(id)?.members.iter_mut();
        Ok(members.find(|it| it.person == person).map(|it| (id, it)))
    }

    pub(super) fn members(
        &mut self,
        id: HouseholdId,
        fits: fn(&Member) -> bool,
    ) -> Result<Vec<At>, ViewFault> {
        let members = self.household(id)?.members.iter().filter(|it| fits(it));
        let persons = Vec::from_iter(members.map(|it| it.person));
        persons.into_iter().map(|it| self.stage(it)).collect()
    }

    /// Whether a person is listed as the head of their household, living or dead.
    pub(super) fn has_seat_of_head(&mut self, at: At) -> Result<bool, ViewFault> {
        let seat = self.member(at)?;
        Ok(seat.is_some_and(|(_, seat)| seat.to_head == RelationToHead::HEAD))
    }

    /// Returns the first head of a household.
    pub(crate) fn founder(&mut self, id: HouseholdId) -> Result<Option<At>, ViewFault> {
        let founder = match self.work.view.first_household(id)? {
            Some(first) => first.last_head(),
            None => self.household(id)?.last_head(),
        };
        founder.map(|it| self.resolve(it)).transpose()
    }

    /// Whether an office has replaced the first head of a person's household.
    pub(crate) fn has_appointed_head(&mut self, at: At) -> Result<bool, ViewFault> {
        let Some((id, head)) = self.after(at).household().zip(self.head_of(at)?) else {
            return Ok(false);
        };
        Ok(self
            .founder(id)?
            .is_some_and(|it| self.after(it).person != head))
    }

    /// Whether an office has given a member another relation than their form states.
    pub(crate) fn has_other_relation(&mut self, at: At) -> Result<bool, ViewFault> {
        let stated = self
            .after(at)
            .data
            .household
            .as_ref()
            .map(RelationToHead::stated);
        Ok(self
            .member(at)?
            .is_some_and(|(_, it)| !it.gone && Some(it.entered()) != stated.as_ref()))
    }

    /// Returns the heads whose spouse or child lists say the person is, newest first.
    pub(crate) fn listed_heads(&mut self, at: At, tie: Role) -> Result<Vec<At>, ViewFault> {
        let mut heads = Vec::new();
        for listed in self.after(at).listed().to_vec().into_iter().rev() {
            if listed.tie == tie {
                let head = self.resolve(listed.head)?;
                heads.extend(Some(head).filter(|it| !self.after(*it).is_closed()));
            }
        }
        Ok(heads)
    }

    /// Whether a household list gives one of two spouses another, living one, who has a task
    /// instead of a link.
    pub(crate) fn lists_another(&mut self, one: At, other: At) -> Result<bool, ViewFault> {
        for at in [one, other] {
            let Some((id, head)) = self.after(at).household().zip(self.head_of(at)?) else {
                continue;
            };
            let is_listed = |it: &Member| {
                it.from_form && !it.gone && it.entered().relation() == Relation::Spouse
            };
            for member in self.members(id, is_listed)? {
                let listed = self.after(member);
                if [head, listed.person].contains(&self.after(at).person)
                    && listed.links.iter().all(|it| it.person != head)
                    && listed.findings.iter().any(queries_relation)
                {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// Flags a contradicted field. A list's relation is flagged only while it can be corrected.
    pub(crate) fn contradict(&mut self, at: At, field: &str) {
        if field != RELATION || listed_tie(&self.after(at).data).is_some() {
            self.flag(at, FindingCode::RelativeContradicted, field);
        }
    }

    pub(crate) fn queue_household(&mut self, at: At) -> Result<(), ViewFault> {
        let id = self.after(at).household();
        id.map_or(Ok(()), |id| self.queue_members(id, |_| true))
    }

    fn queue_members(
        &mut self,
        id: HouseholdId,
        fits: fn(&Member) -> bool,
    ) -> Result<(), ViewFault> {
        self.members(id, fits)?
            .into_iter()
            .for_each(|at| self.queue(at));
        Ok(())
    }

    /// Matches the pending forms with households, and queues the members of those that change.
    pub(crate) fn seat_pending(&mut self) -> Result<(), ViewFault> {
        let mut seated = Vec::new();
        for at in std::mem::take(&mut self.pending) {
            if !seated.contains(&at) && !self.after(at).is_closed() && !self.after(at).is_test() {
                seated.push(at);
                self.clear_flags(at, &["household", HEAD, ADDRESS]);
                self.settle_household(at)?;
                self.queue(at);
            }
        }
        self.change.households.note_former_heads();
        let newcomer = self.change.records.first().filter(|it| it.before.is_none());
        let newcomer = newcomer.map(|it| it.after.person);
        for (id, left) in self.change.households.rearranged(newcomer) {
            self.queue_members(id, |_| true)?;
            for person in left {
                self.strike_out(id, person)?;
            }
        }

        Ok(())
    }

    /// Takes a person whom an office has moved or voided off the other members' forms.
    fn strike_out(&mut self, id: HouseholdId, person: PersonId) -> Result<(), ViewFault> {
        let left = self.stage(person)?;
        if self.after(left).official_residence().is_none() && !self.after(left).is_voided() {
            return Ok(());
        }
        for at in self.members(id, |it| it.from_form && !it.gone)? {
            let Some(stated) = &self.after(at).data.household else {
                continue;
            };
            let mut others = Vec::new();
            for named in stated.members() {
                others.extend((!self.refers(named, left)?).then(|| named.clone()));
            }
            let to_head = RelationToHead::stated(stated);
            let restated = to_head.in_household(stated.number(), stated.head().cloned(), others);
            let data = &mut self.after_mut(at).data;
            show!(data.household = restated);
        }
        Ok(())
    }

    /// Withdraws what a list said of a released member if the form no longer leads to that head.
    pub(crate) fn release_listed(&mut self, at: At, head: At) -> Result<(), ViewFault> {
        let kept = self.resolve(self.after(head).person)?;
        let named = self
            .after(at)
            .data
            .household
            .as_ref()
            .and_then(Household::head);
        let stays = !self.after(kept).is_voided() && self.referred(named, [kept])?.is_some();
        if !stays && self.unlist(at, head) {
            self.after_mut(at).entered_mut().is_list_read = false;
        }
        Ok(())
    }

    /// Enters a corrected household. A form cannot undo the appointment of a head.
    pub(crate) fn enter_household(
        &mut self,
        shown: &PersonData,
        asked: &PersonData,
    ) -> Result<Result<(), Rejection>, ViewFault> {
        if shown.household == asked.household {
            return Ok(Ok(()));
        }
        let head = self.head_of(0)?.map(|it| self.stage(it)).transpose()?;
        let keeps_head = match asked.household.as_ref().map(Household::head) {
            Some(None) => head == Some(0),
            named => self.referred(named.flatten(), head)?.is_some(),
        };
        if !keeps_head && self.has_appointed_head(0)? {
            let field = String::from("data.household");
            return Ok(Err(Rejection::HeldByLink { field }));
        }
        let before = self.change.records[0].before.as_ref();
        let is_repeated = before.is_some_and(|it| it.data.household == asked.household);
        let relation = |it: &PersonData| it.household.as_ref().map(RelationToHead::stated);
        if !is_repeated && (!keeps_head || relation(shown) != relation(asked)) {
            self.correct_listed(shown, asked)?;
            self.after_mut(0).entered_mut().is_list_read = false;
        } else if !is_repeated
            && let Some(new) = &asked.household
            && let Some(old) = before.and_then(|it| it.data.household.as_ref())
            && self.referred(old.head(), head)?.is_some()
        {
            // The correction only repeats the derived relation, so the entered one stays.
            let kept = RelationToHead::stated(old).in_household(
                new.number(),
                new.head().cloned(),
                new.members().to_vec(),
            );
            Arc::make_mut(&mut self.after_mut(0).data).household = kept;
        }
        Ok(Ok(()))
    }

    /// Withdraws what a list said of the subject, unless the household has only changed its head.
    fn correct_listed(&mut self, shown: &PersonData, asked: &PersonData) -> Result<(), ViewFault> {
        let (old, new) = (shown.household.as_ref(), asked.household.as_ref());
        let (number, named) = (
            new.and_then(Household::number),
            new.and_then(Household::head),
        );
        for listed in self.after(0).listed().to_vec() {
            let head = self.resolve(listed.head)?;
            let stays = if self.referred(named, [head])?.is_some() {
                listed_tie(asked) == Some(listed.tie)
            } else {
                let family = self.links(head, |it| !it.is_void() && !it.tie.is_of_records())?;
                new.is_some() && named.is_none()
                    || number.is_some() && number == old.and_then(Household::number)
                    || self
                        .referred(named, family.iter().map(|it| it.1))?
                        .is_some()
            };
            if !stays {
                self.unlist(0, head);
            }
        }
        Ok(())
    }

    /// Gives a household the corrected address of its head, and with it the members who lived at
    /// the `old` one.
    pub(crate) fn readdress(
        &mut self,
        id: HouseholdId,
        old: &Place,
        new: &Place,
    ) -> Result<(), ViewFault> {
        self.household(id)?.place.clone_from(new);
        for at in self.members(id, |it| it.from_form)? {
            // An ended marriage carries no new address to the other person.
            let is_former = self
                .member(at)?
                .is_some_and(|it| it.1.to_head == RelationToHead::former_spouse());
            let place = &self.after(at).data.permanent_residence;
            if self.after(at).is_closed() {
                continue;
            }
            if at < self.given {
                // A reversal restored this address. The form may have matched only the wrong one.
                if self.reverted_in(0).is_some() && !self.is_same_commune(place, new) {
                    self.unseat(at)?;
                }
            } else if !is_former && streets_agree(place, old) {
                // A fuller street address stays if only the units were wrong.
                let detail = if old.detail == new.detail { place } else { new }
                    .detail
                    .clone();
                self.set_address(
                    at,
                    Place {
                        detail,
                        ..new.clone()
                    },
                );
            } else if !self.is_same_commune(place, new)
                && self.after(at).is_gone()
                && self
                    .referred(
                        self.after(at)
                            .data
                            .household
                            .as_ref()
                            .and_then(Household::head),
                        [0],
                    )?
                    .is_none()
            {
                // The form names an earlier head, so it could never lead here again.
                let detail = place.detail.clone();
                self.set_address(
                    at,
                    Place {
                        detail,
                        ..new.clone()
                    },
                );
            } else if !self.is_same_commune(place, new) {
                self.unseat(at)?;
            }
        }
        Ok(())
    }

    fn set_address(&mut self, at: At, place: Place) {
        let data = &mut self.after_mut(at).data;
        if data.current_residence == data.permanent_residence {
            show!(data.current_residence = place.clone());
        }
        show!(data.permanent_residence = place);
    }

    /// Derives a member's address, and reads the relation that their form states.
    pub(crate) fn read_household(&mut self, at: At) -> Result<(), ViewFault> {
        let Some((id, &mut Member { from_form, .. })) = self.member(at)? else {
            return Ok(());
        };
        // Verification derives each member in turn, and changes nothing.
        let writes = self.given > 0 || self.work.features.migration.is_some();
        if writes && self.head_of(at)? == Some(self.after(at).person) && self.is_first_visit(at) {
            self.queue_members(id, |it| it.entered().relation() == Relation::Spouse)?;
        }
        if writes
            && self.work.has(Feature::CheckedRelations)
            && self.is_first_visit(at)
            && self.has_seat_of_head(at)?
        {
            // The head's links can contradict a parent.
            self.queue_members(id, |it| it.entered().relation() == Relation::Parent)?;
        }
        let place = self.household(id)?.place.clone();
        if !from_form {
            self.set_address(at, place);
            return Ok(());
        }
        let is_upgraded =
            self.open[at].stored.is_none() && self.change.records[at].before.is_some();
        // A merged record does not follow corrections until it is parted.
        let is_behind = self.change.records[at].event == EventKind::RecordsParted
            && !self.is_same_commune(&self.after(at).data.permanent_residence, &place);
        if is_behind || is_upgraded && self.has_missed_correction(at, id, &place)? {
            self.set_address(at, place.clone());
        }

        self.clear_flags(at, &[ADDRESS]);
        let data = Arc::clone(&self.after(at).data);
        if !streets_agree(&data.permanent_residence, &place) {
            self.flag(at, FindingCode::HouseholdAddressDiffers, ADDRESS);
        } else if let Some(tie) = listed_tie(&data)
            && !self.after_mut(at).entered_mut().is_list_read
        {
            let named = data.household.as_ref().and_then(Household::head);
            let heads = self.members(id, |it| it.to_head == RelationToHead::HEAD)?;
            let mut head = self.referred(named, heads)?;
            if head.is_none() {
                let founder = self.founder(id)?;
                head = self.referred(named, founder)?;
            }
            if let Some(head) = head {
                self.enter_listed(at, head, tie);
            }
        }
        Ok(())
    }

    /// Enters what a list says of a member and a head, unless that has been done.
    pub(crate) fn enter_listed(&mut self, at: At, head: At, tie: Role) {
        let head = self.after(head).person;
        let (entered, listed) = (self.after_mut(at).entered_mut(), Listed { head, tie });
        if !std::mem::replace(&mut entered.is_list_read, true) {
            entered.listed.retain(|it| *it != listed);
            entered.listed.push(listed);
        }
    }

    /// Enters the appointed head of the first record's household on its members' forms.
    pub(crate) fn enter_appointment(&mut self) -> Result<(), ViewFault> {
        if let Some(id) = self.after(0).household() {
            for at in self.members(id, |it| it.from_form && !it.gone)? {
                self.restate(at)?;
                self.introduce(at)?;
            }
            // A head who is left alone with another address gives it to the household.
            let place = self.after(0).data.permanent_residence.clone();
            let household = self.change.households.of(self.work, id)?;
            if self.given > 0
                && household.living().count() == 1
                && household.members.iter().all(|it| it.from_form)
                && !streets_agree(&household.place, &place)
            {
                household.place = place;
            }
        }
        self.queue_household(0)
    }

    /// Names the earlier head on the members' forms again, after an appointment is taken back.
    pub(crate) fn restate_members(&mut self) -> Result<(), ViewFault> {
        let Some(id) = self
            .change
            .amends
            .as_ref()
            .and_then(|it| it.event.household())
        else {
            return Ok(());
        };
        for at in self.members(id, |it| it.from_form)? {
            let (stated, head) = (
                self.after(at).data.household.clone(),
                self.household(id)?.last_head(),
            );
            let head = head.map(|it| self.resolve(it)).transpose()?;
            let named = stated.as_ref().and_then(Household::head);
            let names_head =
                self.referred(named, head)?.is_some() || named.is_none() && head == Some(at);
            let is_restored = self.change.records[at]
                .before
                .iter()
                .any(|it| it.data.household != stated);
            if is_restored || self.after(at).is_gone() {
                // The form stays as it is.
            } else if let Some(stated) = stated.as_ref().filter(|_| names_head && head != Some(at))
                && let Some((_, member)) = self.member(at)?
                && *member.entered() == RelationToHead::member()
            {
                // A member who returned during the appointment has a form that still applies.
                (member.to_head, member.entered) = (RelationToHead::stated(stated), None);
            } else if !names_head || self.has_other_relation(at)? {
                self.restate(at)?;
            }
            self.introduce(at)?;
        }
        self.queue_members(id, |_| true)
    }

    /// Replaces the head, relation and number on a member's form with those that an office named.
    pub(super) fn restate(&mut self, at: At) -> Result<(), ViewFault> {
        let Some((id, to_head)) = self.member(at)?.map(|it| (it.0, it.1.entered().clone())) else {
            return Ok(());
        };
        let head = self
            .household(id)?
            .last_head()
            .map(|it| self.stage(it))
            .transpose()?;
        let data = Arc::clone(&self.after(at).data);
        let Some(stated) = &data.household else {
            return Ok(());
        };
        let named = match head {
            Some(head) => (head != at).then_some(self.present(stated.head(), head)?),
            None => stated.head().cloned(),
        };
        let given = match &self.work.envelope.command {
            Command::RegisterHousehold(it) => it.number.as_ref(),
            _ => None,
        };
        if let Some(restated) =
            to_head.in_household(given.or(stated.number()), named, stated.members().to_vec())
        {
            let after = self.after_mut(at);
            after.entered_mut().is_list_read = true;
            Arc::make_mut(&mut after.data).household = Some(restated);
        }
        Ok(())
    }

    /// Whether a finding puts a member's entered relation in doubt.
    fn is_queried(&self, at: At) -> bool {
        let member = self.after(at);
        let ignores_address = Feature::RelationOutlastsStreet
            .indexes(self.work.features, member.person)
            && has_relation_despite_address(member);
        let mut queries = member.findings.iter().filter(|it| queries_relation(it));
        queries.any(|it| !ignores_address || it.field.as_str() != ADDRESS)
    }

    /// Returns a member's relation to the present or last head. Links come before what was entered.
    fn relation(
        &mut self,
        at: At,
        head: At,
        entered: RelationToHead,
    ) -> Result<RelationToHead, ViewFault> {
        let is_present = self.head_of(at)?.is_some();
        let stated = self
            .after(at)
            .data
            .household
            .as_ref()
            .and_then(Household::head);
        // The entered relation is to an earlier head.
        let is_stale = is_present
            && self.open[at].is_current
            && stated.is_some()
            && self.referred(stated, [head])?.is_none();
        let entered = if is_stale {
            RelationToHead::member()
        } else {
            entered
        };
        if let Some(relation) = entered.by_links(&self.after(at).links, self.after(head).person) {
            if relation.relation() == Relation::Child && self.is_listed_in_law(at, head)? {
                return Ok(RelationToHead::member());
            }
            return Ok(relation);
        }
        let kind = entered.relation();
        let mut is_over = match kind {
            Relation::Spouse => self.decided(at, Role::Spouse)?.contains(&head),
            Relation::Child => self.decided(at, Role::Parent)?.contains(&head),
            Relation::Parent => self.decided(head, Role::Parent)?.contains(&at),
            _ => false,
        };
        // A list's spouse or child who got a task instead of a link is not certified as one.
        is_over |= matches!(kind, Relation::Spouse | Relation::Child) && self.is_queried(at);
        if kind == Relation::Spouse {
            for at in [at].into_iter().chain(is_present.then_some(head)) {
                // Without a link between the two, any derived status is about somebody else.
                is_over |= self.derived_marriage(at)?.is_some()
                    || self.after(at).data.marital_status == Some(MaritalStatus::DivorcedOrWidowed);
            }
        }
        Ok(if is_over || self.is_contradicted(at, head, kind)? {
            RelationToHead::member()
        } else {
            entered
        })
    }

    /// Returns the members that a form lists, under their present names and without the dead.
    fn living(
        &mut self,
        id: HouseholdId,
        listed: &[RelatedPerson],
    ) -> Result<Vec<RelatedPerson>, ViewFault> {
        let mut shown = Vec::new();
        if listed.is_empty() {
            return Ok(shown);
        }
        let mut members = self.members(id, |_| true)?;
        members.retain(|it| !self.after(*it).is_closed());
        members.sort_by_key(|it| self.after(*it).is_gone());
        let mut renamed = None;
        for named in listed {
            // The usual case needs no history.
            let is_current = |it: &PersonVersion| {
                !it.is_gone()
                    && it.data.name == named.name
                    && named.pin.is_none_or(|pin| it.pin == Some(pin))
            };
            if members.iter().any(|it| is_current(self.after(*it))) {
                shown.push(named.clone());
                continue;
            }
            let renamed = match &renamed {
                Some(known) => known,
                None => &*renamed.insert(self.renamed(&members)?),
            };
            if renamed.is_empty() && !members.iter().any(|it| self.after(*it).is_gone()) {
                return Ok(listed.to_vec());
            }
            match self.referred(Some(named), members.iter().copied())? {
                Some(at) if self.after(at).is_gone() => {}
                Some(at) if renamed.contains(&at) => shown.push(self.present(Some(named), at)?),
                _ => shown.push(named.clone()),
            }
        }
        Ok(shown)
    }

    /// Returns those who have had another name or PIN.
    fn renamed(&self, members: &[At]) -> Result<Vec<At>, ViewFault> {
        let mut renamed = Vec::new();
        for &at in members {
            let now = self.after(at);
            let differs = |it: &PersonVersion| {
                it.data.name != now.data.name || it.pin.is_some() && it.pin != now.pin
            };
            renamed.extend(self.has_had(at, differs)?.then_some(at));
        }
        Ok(renamed)
    }
}
