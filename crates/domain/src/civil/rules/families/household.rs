//! Founds the household that a head's form states, and seats the members whose forms agree.

use std::sync::Arc;

use super::{At, Family};
use crate::engine::gates::Feature;
use crate::engine::rules::change::Staged;
use crate::indexes::streets::{self};
use crate::indexes::{Numbers, Term};
use crate::values::address::streets_agree;
use crate::values::limits::HOUSEHOLD_MEMBERS_MAX;
use crate::{
    CalendarDate, Command, CommandName, EventKind, FindingCode, Household, HouseholdId, Locality,
    PersonField, PersonVersion, Place, RelatedPerson, Relation, RelationToHead, Residence,
    ResidenceEnding, ViewFault,
};

pub(crate) const HEAD: &str = "household.head";
pub(crate) const ADDRESS: &str = "permanent_residence";

/// Whether the record's form says that the person heads a household.
pub(crate) fn claims_headship(person: &PersonVersion) -> bool {
    person
        .data
        .household
        .iter()
        .any(|it| it.relation() == Relation::Head)
}

impl Family<'_> {
    /// Gives a record the residence that its form states, or flags why it cannot have it.
    pub(crate) fn settle_household(&mut self, at: At) -> Result<(), ViewFault> {
        let data = Arc::clone(&self.after(at).data);
        match (self.after(at).residence, &data.household) {
            (
                Some(Residence::Ended {
                    how: ResidenceEnding::SettledAbroad,
                    since,
                }),
                _,
            ) => {
                self.after_mut(at).residence = Some(Residence::Emigrated { since });
            }
            (None, _) if data.permanent_residence.is_abroad() => {
                let since = self.address_date(at)?;
                self.after_mut(at).residence = Some(Residence::Emigrated { since });
            }
            (None, Some(_)) if data.permanent_residence.is_empty() => {
                self.flag(at, FindingCode::HouseholdAddressDiffers, ADDRESS);
            }
            (None, Some(stated)) if let Some(head) = stated.head() => {
                self.join_head(at, head)?;
                self.join_registered(at, head)?;
            }
            (Some(Residence::Registered { .. }), Some(stated))
                if let Some(named) = stated.head()
                    && self.fits_two_households(at, named)? =>
            {
                self.flag(at, FindingCode::HouseholdAddressDiffers, HEAD);
            }
            _ if self.headed_by(at)?.is_some() && self.has_rival(at)? => {
                self.flag(at, FindingCode::TwoHeads, "household");
            }
            _ => {}
        }
        Ok(())
    }

    /// The household that a person heads according to their form. It is founded on first use.
    fn headed_by(&mut self, at: At) -> Result<Option<HouseholdId>, ViewFault> {
        let head = self.after(at);
        let place = &head.data.permanent_residence;
        if !claims_headship(head) || head.is_closed() || place.is_empty() || place.is_abroad() {
            return Ok(None);
        }
        let person = head.person;
        if head.residence.is_none() {
            let place = place.clone();
            let household = self.change.households.found(self.work, place);
            self.seat(at, household)?;
        }
        let Some(id) = self.after(at).household() else {
            return Ok(None);
        };
        // An office may have named another head since.
        let mut members = self.change.households.of(self.work, id)?.members.iter();
        let is_head = members.any(|it| it.person == person && it.to_head == RelationToHead::HEAD);
        Ok(is_head.then_some(id))
    }

    /// Seats a member in the household of the head whom their form names.
    fn join_head(&mut self, at: At, named: &RelatedPerson) -> Result<(), ViewFault> {
        if let Some(household) = self.missed_household(at, named)? {
            return self.seat(at, household);
        }
        let Some(head) = self.find_head(at, named)? else {
            return Ok(());
        };
        // An earlier search for this head may have reached its limit.
        let findings = &mut self.after_mut(at).findings;
        findings.retain(|it| it.code != FindingCode::TooManyCandidates || it.field != "household");
        let (ours, theirs) = (
            Arc::clone(&self.after(at).data),
            Arc::clone(&self.after(head).data),
        );
        if theirs.household.is_none() && self.after(head).residence.is_none() {
            // The head's form says nothing of a household: that neither confirms nor contradicts.
            // But a merge may have kept another address than that of the form which did.
            for closed in Vec::from_iter(self.after(head).closed_records().map(|it| it.person)) {
                let closed = self.stage(closed)?;
                if claims_headship(self.after(closed)) {
                    self.flag(at, FindingCode::HouseholdAddressDiffers, ADDRESS);
                }
            }
            return Ok(());
        }
        let numbers = [&ours, &theirs].map(|it| {
            Some(
                self.numbers()
                    .key(it.household.as_ref()?.number()?.as_str()),
            )
        });
        let is_other_number = matches!(numbers, [Some(one), Some(other)] if one != other);
        let household = self.headed_by(head)?.filter(|_| !is_other_number);
        if household.is_some()
            && !self.is_same_commune(&ours.permanent_residence, &theirs.permanent_residence)
        {
            self.flag(at, FindingCode::HouseholdAddressDiffers, ADDRESS);
        } else if let Some(household) = household
            && self.has_room(household)?
        {
            self.seat(at, household)?;
        } else if household.is_some() && self.work.has(Feature::DerivedFamily) {
            self.flag(at, FindingCode::HouseholdFull, "household");
            if let Some(tie) = super::listed_tie(&ours)
                && streets_agree(&ours.permanent_residence, &theirs.permanent_residence)
            {
                self.enter_listed(at, head, tie);
            }
        } else {
            self.flag(at, FindingCode::RelativeContradicted, HEAD);
        }
        Ok(())
    }

    /// Of several heads with one name and number, puts the one first whom the form has matched
    /// before, even if that one's address has been corrected since.
    pub(super) fn prefer_known_head(
        &mut self,
        at: At,
        heads: &mut Vec<At>,
    ) -> Result<(), ViewFault> {
        let numbers = self.numbers();
        let number = |it: &PersonVersion| {
            let written = it.data.household.as_ref()?.number()?.as_str();
            Some(match numbers {
                Numbers::Folded => written.to_owned(),
                Numbers::ByMeaning => numbers.key(written),
            })
        };
        let mut known = Vec::new();
        for listed in self.after(at).listed().to_vec() {
            let head = self.stage(listed.head)?;
            if !heads.is_empty()
                && claims_headship(self.after(head))
                && number(self.after(head)) == number(self.after(at))
            {
                known.push(head);
            }
        }
        heads.extend(&known);
        if heads.len() > 1 {
            let history = self.work.history(self.after(at).person)?;
            let mut versions = Vec::from_iter(history.iter().rev());
            versions.dedup_by_key(|it| it.household());
            versions.retain(|it| it.provenance.command != CommandName::MergeRecords);
            let home = versions.iter().rev().find_map(|it| it.household());
            heads.sort_by_key(|it| {
                let head = self.after(*it);
                (
                    !known.contains(it),
                    home.is_none() || head.household() != home,
                    head.person,
                )
            });
        }
        Ok(())
    }

    /// Whether the household with a form's ward and number once had a head from forms.
    pub(super) fn names_former_head(
        &mut self,
        at: At,
        named: &RelatedPerson,
    ) -> Result<bool, ViewFault> {
        if self.work.has(Feature::DerivedFamily)
            && named.pin.is_none()
            && let Some(term) = self.heads_term(&self.after(at).data)
        {
            let stated = self.after(at).data.household.as_ref();
            let is_short = stated.is_some_and(|it| streets::has_short_number(it, self.numbers()));
            for person in self.stored_heads(&self.after(at).data)? {
                let head = self.resolve(person)?;
                let stays = !self.after(head).is_closed()
                    && claims_headship(self.after(head))
                    && self.heads_term(&self.after(head).data) == Some(term);
                // A wrong correction may have put the head there for a moment.
                let was_there = |it: &PersonVersion| {
                    !matches!(
                        it.provenance.command,
                        CommandName::CorrectPerson
                            | CommandName::RequestRevert
                            | CommandName::CorrectDocument
                    ) && self.heads_term(&it.data) == Some(term)
                };
                if !stays
                    && self.work.history(person)?.iter().any(was_there)
                    && (!is_short || self.has_borne_name(&named.name, head)?)
                {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// Whether the head whom a waiting form names has died or was voided.
    pub(crate) fn has_lost_head(
        &mut self,
        at: At,
        named: &RelatedPerson,
    ) -> Result<bool, ViewFault> {
        let mut heads = Vec::from_iter(self.named(named)?);
        // The answer decides what a record shows, so it changes only when the migration gets there.
        let numbers = if Feature::WaitingMembers.indexes(self.work.features, self.after(at).person)
        {
            Numbers::ByMeaning
        } else {
            Numbers::Folded
        };
        if named.pin.is_none()
            && let Some(term) = Term::of_heads(&self.after(at).data, numbers)
        {
            let stored = self.stored_heads(&self.after(at).data)?;
            heads.extend(
                self.read_heads(term, numbers, stored)?
                    .iter()
                    .map(|it| it.at),
            );
        }
        let mut is_lost = false;
        for head in heads {
            if self.after(head).merged_into().is_none() && self.has_borne_name(&named.name, head)? {
                if !self.after(head).is_gone() {
                    return Ok(false);
                }
                is_lost = true;
            }
        }
        Ok(is_lost)
    }

    pub(super) fn is_correction(&self) -> bool {
        matches!(self.work.envelope.command, Command::CorrectPerson(_))
            || self.change.reverts(CommandName::CorrectPerson)
    }

    /// Seats a member again whose correction is taken back, although the head may have left since.
    pub(crate) fn return_to_household(&mut self, at: At) -> Result<(), ViewFault> {
        if self.after(at).data.household.is_none() || !self.is_correction() {
            return Ok(());
        }
        // The wrong correction may have given a former head a household of their own.
        if let Some(own) = self.after(at).household()
            && self.change.households.of(self.work, own)?.members.len() > 1
        {
            return Ok(());
        }
        let after = self.after(at);
        let versions = self.work.history(after.person)?;
        let is_same = |it: &PersonVersion| {
            let households = [it.stating(PersonField::Household), &it.data];
            it.residence.is_some()
                && it.household() != after.household()
                && households
                    .iter()
                    .any(|it| it.household == after.data.household)
                && self.is_same_commune(
                    &it.data.permanent_residence,
                    &after.data.permanent_residence,
                )
        };
        let left = versions.windows(2).find(|it| is_same(&it[1]));
        let left = left.filter(|it| {
            it[0].provenance.command == CommandName::CorrectPerson
                && it[0].entered.iter().any(|it| !it.is_derived)
        });
        let Some((residence, id)) = left.and_then(|it| it[1].residence.zip(it[1].household()))
        else {
            return Ok(());
        };
        let household = self.change.households.of(self.work, id)?.clone();
        if self.is_same_commune(&household.place, &self.after(at).data.permanent_residence)
            && self.has_room(id)?
        {
            self.unseat(at)?;
            let after = &mut self.change.records[at].after;
            after.residence = Some(residence);
            self.change.households.reenter(self.work, after)?;
            self.follow_stated_relation(at)?;
        }
        Ok(())
    }

    pub(crate) fn has_room(&mut self, household: HouseholdId) -> Result<bool, ViewFault> {
        let household = self.change.households.of(self.work, household)?;
        if self.work.has(Feature::DerivedFamily) {
            // A form does not take the place of a member whose death may be annulled.
            return Ok(household.members.len() < HOUSEHOLD_MEMBERS_MAX);
        }
        Ok(household.living().count() < HOUSEHOLD_MEMBERS_MAX
            && household.members.len() < 2 * HOUSEHOLD_MEMBERS_MAX)
    }

    pub(super) fn seat(&mut self, at: At, household: HouseholdId) -> Result<(), ViewFault> {
        let since = self.address_date(at)?;
        let after = &mut self.change.records[at].after;
        let Some(to_head) = after.data.household.as_ref().map(RelationToHead::stated) else {
            return Ok(());
        };
        after.residence = Some(Residence::Registered { household, since });
        self.change.households.enter(self.work, after, to_head)
    }

    pub(crate) fn unseat(&mut self, at: At) -> Result<(), ViewFault> {
        let after = &mut self.change.records[at].after;
        self.change.households.leave(self.work, after)?;
        after.residence = None;
        self.pending.push(at);
        Ok(())
    }

    /// Unseats the members whom only forms put into a head's household, and returns them.
    fn release(&mut self, head: At, household: HouseholdId) -> Result<Vec<At>, ViewFault> {
        let mut released = Vec::new();
        for member in self
            .change
            .households
            .of(self.work, household)?
            .members
            .clone()
        {
            let at = self.stage(member.person)?;
            // A parting leaves those whose forms name an earlier head, or whom the merge did not bring.
            let named = self
                .after(at)
                .data
                .household
                .as_ref()
                .and_then(Household::head);
            if self.work.has(Feature::DerivedFamily)
                && self.change.records[0].event == EventKind::RecordsParted
                && self.after(head).household() == Some(household)
                && (self.referred(named, [0, 1])?.is_none() || self.was_seated_before_merge(at)?)
            {
                continue;
            }
            if at != head && member.from_form && !self.after(at).is_closed() {
                if self.work.has(Feature::DerivedFamily) {
                    self.release_listed(at, head)?;
                }
                self.unseat(at)?;
                released.push(at);
            }
        }
        Ok(released)
    }

    /// Takes back a residence from forms that a changed record no longer supports.
    pub(crate) fn recheck_household(&mut self, at: At) -> Result<(), ViewFault> {
        let Staged {
            before: Some(before),
            after,
            event,
        } = &self.change.records[at]
        else {
            return Ok(());
        };
        if !before.has_residence_from_form() {
            self.follow_street(at)?;
            return self.unite_missed(at);
        }
        let (before, event) = (before.clone(), *event);
        if after.is_voided() {
            self.release_if_head(at, &before)?;
        } else if self.is_correction() {
            self.follow_correction(at, &before)?;
        } else if let Some(kept) = after
            .merged_into()
            .filter(|_| event == EventKind::RecordsMerged)
        {
            let kept = self.stage(kept)?;
            self.unite(at, kept)?;
        } else if event == EventKind::RecordsParted && after.household() != before.household() {
            self.release_if_head(at, &before)?;
        } else if let Some(kept) = before.merged_into().filter(|_| claims_headship(&before)) {
            // Parted heads get their own members back.
            let kept = self.stage(kept)?;
            self.release_if_head(kept, &self.after(kept).clone())?;
        }
        Ok(())
    }

    /// Releases the members, if the person heads their household both by form and in fact.
    fn release_if_head(&mut self, at: At, seated: &PersonVersion) -> Result<Vec<At>, ViewFault> {
        let Some(id) = seated.household().filter(|_| claims_headship(seated)) else {
            return Ok(Vec::new());
        };
        let head = self.change.households.of(self.work, id)?.head();
        if head.is_some_and(|head| head != seated.person) {
            return Ok(Vec::new());
        }
        // A form can still claim a household whose appointed head left below level 4.
        let stored = self.work.view.household(id)?;
        let mut seats = stored.iter().flat_map(|it| &it.members);
        if self.work.has(Feature::DerivedFamily)
            && head.is_none()
            && seats.any(|it| it.person == seated.person && it.to_head != RelationToHead::HEAD)
        {
            return Ok(Vec::new());
        }
        if self.work.has(Feature::DerivedFamily)
            && let Some(last) = self.change.households.of(self.work, id)?.last_head()
            && last != seated.person
            && self.stage(last)? >= self.given.min(2)
            && self.resolve(last)? != at
        {
            // An office has appointed another head since.
            return Ok(Vec::new());
        }
        self.release(at, id)
    }

    fn follow_correction(&mut self, at: At, before: &PersonVersion) -> Result<(), ViewFault> {
        let after = self.after(at);
        let (old, new) = (
            &before.data.permanent_residence,
            after.data.permanent_residence.clone(),
        );
        let Some(id) = before.household() else {
            return if new.is_abroad() {
                Ok(())
            } else {
                self.unseat(at)
            };
        };
        if self.has_joined_by_reverted(at, id)? {
            return self.unseat(at);
        }
        let is_head = claims_headship(before) && claims_headship(after);
        let statement = |it: &PersonVersion| {
            let household = it.data.household.as_ref()?;
            Some((
                household.number().cloned(),
                RelationToHead::stated(household),
                household.head().cloned(),
            ))
        };
        let is_restated = !is_head && statement(before) != statement(after);
        let is_derived = self.work.has(Feature::DerivedFamily);
        if is_derived && !is_restated && self.work.units.province_of(&new).is_some() {
            let household = self.change.households.of(self.work, id)?;
            let is_owner = household.last_head() == Some(before.person)
                && streets_agree(old, &household.place);
            if is_owner && *old != new {
                self.readdress(id, old, &new)?;
            } else if !self.is_same_commune(old, &new) {
                self.unseat(at)?;
            }
            return Ok(());
        }
        if !self.is_same_commune(old, &new) || is_restated {
            self.release_if_head(at, before)?;
            return self.unseat(at);
        }
        let household = self.change.households.of(self.work, id)?;
        if is_head && !is_derived && household.members.iter().all(|member| member.from_form) {
            household.place = new;
        }
        Ok(())
    }

    /// Moves the members of a closed head's household to the one that the kept record heads.
    pub(crate) fn unite(&mut self, closed: At, kept: At) -> Result<(), ViewFault> {
        let seated = self.after(closed).clone();
        let place = &self.after(kept).data.permanent_residence;
        if self.is_same_commune(place, &seated.data.permanent_residence)
            && let Some(household) = self
                .headed_by(kept)?
                .filter(|it| Some(*it) != seated.household())
        {
            for member in self.release_if_head(closed, &seated)? {
                if !claims_headship(self.after(member)) && self.has_room(household)? {
                    self.seat(member, household)?;
                }
            }
        }
        Ok(())
    }

    pub(crate) fn is_same_commune(&self, one: &Place, other: &Place) -> bool {
        let units = |place| Locality::of(place, place);
        !other.is_empty()
            && !other.is_abroad()
            && (units(one) == units(other) || self.work.units.is_same_commune(one, other))
    }

    pub(super) fn address_date(&self, at: At) -> Result<CalendarDate, ViewFault> {
        self.stated_on(at, |one, other| {
            one.permanent_residence == other.permanent_residence
        })
    }
}
