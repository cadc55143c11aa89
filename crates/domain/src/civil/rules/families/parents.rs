//! Derives a person's parents and guardian. The child's or ward's record decides both halves.

use std::sync::Arc;

use super::derive::show;
use super::members::RELATION;
use super::{At, Family};
use crate::civil::rules::death_links::{died, is_taken_by, lasts};
use crate::engine::gates::Feature;
use crate::person::rules::plausibility::is_parent_age;
use crate::{
    CalendarDate, DeathDate, FindingCode, Link, LinkEnding, PersonData, PersonVersion,
    RelatedPerson, RelationshipRole as Role, Sex, VersionNumber, ViewFault,
};

const SIDES: [(&str, Sex); 2] = [("father", Sex::Male), ("mother", Sex::Female)];

fn parents(data: &PersonData) -> [Option<&RelatedPerson>; 2] {
    [data.father.as_ref(), data.mother.as_ref()]
}

/// Whether a link that the birth made starts on another day than the child's date of birth.
pub(super) fn is_misdated(child: &PersonVersion, link: &Link) -> bool {
    let is_of_birth = link.tie == Role::Parent && !link.from_forms && link.recorded.get() == 1;
    is_of_birth && link.holds() && link.since != child.data.birth_date.earliest()
}

/// The day of a ward's first adoption since a guardianship began.
pub(super) fn adopted_on(ward: &PersonVersion, guardianship: &Link) -> Option<CalendarDate> {
    let links = ward.links.iter();
    let adoptions = links.filter(|link| link.tie == Role::AdoptiveParent && !link.is_void());
    let days = adoptions.map(|link| link.since);
    days.filter(|day| *day >= guardianship.since).min()
}

impl Family<'_> {
    /// Starts the links that a birth made on the child's date of birth, which may be corrected.
    pub(super) fn date_birth_links(&mut self, at: At) -> Result<(), ViewFault> {
        if !Feature::BirthDatesLinks.indexes(self.work.features, self.after(at).person) {
            return Ok(());
        }
        let since = self.after(at).data.birth_date.earliest();
        for place in 0..self.after(at).links.len() {
            let link = &self.after(at).links[place];
            if is_misdated(self.after(at), link) {
                let parent = self.stage(link.person)?;
                self.edit_link(at, (place, parent), |link, _| link.since = since);
            }
        }
        Ok(())
    }

    /// Makes the links from forms agree with the form and the lists, where no office has decided.
    pub(crate) fn derive_parents(&mut self, at: At) -> Result<(), ViewFault> {
        if self.after(at).is_test() {
            return Ok(());
        }
        let data = Arc::clone(&self.after(at).data);
        let registered = self.parents_by_side(at, |it| !it.from_forms)?;
        let known = self.parents_by_side(at, |it| it.from_forms)?;
        let mut decided = self.decided(at, Role::Parent)?;
        // A form does not say whether a parent is one by birth or by adoption.
        let adoptive = self.links(at, |it| it.tie == Role::AdoptiveParent && !it.is_void())?;
        decided.extend(adoptive.iter().map(|it| it.1));

        let mut wanted = Vec::new();
        for (side, (field, sex)) in SIDES.into_iter().enumerate() {
            let named = parents(&data)[side];
            if registered[side].is_some() {
                continue;
            }
            let claims = match named.filter(|it| it.pin.is_some()) {
                Some(named) => Vec::from_iter(self.named(named)?),
                None => self.listed_heads(at, Role::Parent)?,
            };
            for parent in claims.into_iter().filter(|it| !decided.contains(it)) {
                let (theirs, is_known) = (&self.after(parent).data, known[side] == Some(parent));
                let years = data
                    .birth_date
                    .year()
                    .saturating_sub(theirs.birth_date.year());
                // A parent stays one after a change of sex.
                let is_on_side = is_known || theirs.sex == sex && !known.contains(&Some(parent));
                let is_described = named.map_or(Ok(true), |it| self.describes(it, parent))?;
                let (fits, field) = if named.is_some_and(|it| it.pin.is_some()) {
                    let is_older = years > 0 || is_known || self.was_displaced(at, parent);
                    (is_on_side && is_described && is_older, field)
                } else if is_on_side && is_described {
                    (is_parent_age(sex, years), RELATION)
                } else {
                    // The form names another parent, so the head is a step-parent or an in-law.
                    continue;
                };
                if fits && (is_known || self.has_room_for_link(at, Role::Parent, parent)) {
                    wanted.push((parent, SIDES[side].0));
                    break;
                }
                self.contradict(at, field);
            }
        }

        let since = data.birth_date.earliest();
        for link in self.links(at, |it| {
            it.tie == Role::Parent && it.from_forms && it.holds()
        })? {
            if let Some(kept) = wanted.iter().position(|it| it.0 == link.1) {
                wanted.remove(kept);
                self.edit_link(at, link, |link, _| link.since = since);
            } else {
                self.set_end(at, link, Some(self.unsupported()));
                // The link may have been all that ruled out another one between the two.
                self.queue(at);
                self.queue_spouses(at)?;
            }
        }
        for (parent, field) in wanted {
            self.add_link(at, parent, self.half(at, Role::Parent, parent, since));
            self.queue_spouses(at)?;
            let findings = &mut self.after_mut(at).findings;
            findings.retain(|it| it.code != FindingCode::ParentNotLinked || it.field != field);
            if self
                .head_of(parent)?
                .is_none_or(|it| it == self.after(at).person)
            {
                self.queue(parent);
            }
        }
        Ok(())
    }

    /// Whether the event that is being taken back ended the link to this parent.
    fn was_displaced(&self, at: At, parent: At) -> bool {
        let reverted = self.change.amends.iter().filter(|it| it.date.is_none());
        let mut own = reverted.filter(|it| it.event.person == self.after(at).person);
        own.any(|it| {
            it.event.links.iter().any(|link| {
                (link.tie, link.person) == (Role::Parent, self.after(parent).person)
                    && link
                        .ended
                        .iter()
                        .any(|end| end.recorded == it.event.version)
            })
        })
    }

    /// Returns the linked father and mother. A parent stays in the field that names them.
    fn parents_by_side(
        &mut self,
        at: At,
        fits: fn(&Link) -> bool,
    ) -> Result<[Option<At>; 2], ViewFault> {
        let mut sides = [None; 2];
        for (_, parent) in self.links(at, |it| it.tie == Role::Parent && it.holds() && fits(it))? {
            let sex = self.after(parent).data.sex;
            let mut side = SIDES.iter().position(|it| it.1 == sex);
            let named = side.and_then(|it| parents(&self.after(at).data)[it]);
            let is_named = named.is_some_and(|it| it.name == self.after(parent).data.name);
            for data in [&self.open[at].shown, &self.after(at).data]
                .into_iter()
                .filter(|_| !is_named)
            {
                let [father, mother] = parents(data).map(|it| self.referred(it, [parent]));
                match (father?, mother?) {
                    (Some(_), None) if self.has_had_sex(parent, Sex::Male)? => side = Some(0),
                    (None, Some(_)) if self.has_had_sex(parent, Sex::Female)? => side = Some(1),
                    _ => {}
                }
            }
            if let Some(side) = side {
                sides[side].get_or_insert(parent);
            }
        }
        Ok(sides)
    }

    fn has_had_sex(&self, at: At, sex: Sex) -> Result<bool, ViewFault> {
        self.has_had(at, |it| it.data.sex == sex)
    }

    pub(crate) fn show_parents(
        &mut self,
        at: At,
        data: &mut Arc<PersonData>,
    ) -> Result<(), ViewFault> {
        let linked = self.parents_by_side(at, |_| true)?;
        let mut ended = self.decided(at, Role::Parent)?;
        let mut adoptive = Vec::new();
        for (place, other) in
            self.links(at, |it| it.tie == Role::AdoptiveParent && !it.is_void())?
        {
            let holds = self.after(at).links[place].holds();
            if holds { &mut adoptive } else { &mut ended }.push(other);
        }
        let mut listed = self.listed_heads(at, Role::Parent)?;
        listed.retain(|it| adoptive.contains(it));
        let mut shown = [None, None];
        for (side, named) in parents(data).into_iter().enumerate() {
            // An adoption does not remove a parent whom the form or a list has named.
            let head = listed
                .iter()
                .copied()
                .find(|it| named.is_none() && self.after(*it).data.sex == SIDES[side].1);
            let adopter = self.referred(named, adoptive.iter().copied())?.or(head);
            shown[side] = match linked[side].or(adopter) {
                Some(parent) => {
                    self.fill_pins(at, parent);
                    Some(self.present(named, parent)?)
                }
                None if self.referred(named, ended.iter().copied())?.is_some() => None,
                None => named.cloned(),
            };
        }
        let [father, mother] = shown;
        show!(data.father = father);
        show!(data.mother = mother);
        Ok(())
    }

    /// A guardianship ends with a death or the ward's adoption (Civil Code 2015 Art. 62). If that
    /// is annulled, it holds again unless another guardian has taken over.
    pub(crate) fn derive_guardians(&mut self, at: At) -> Result<(), ViewFault> {
        for (place, other) in self.links(at, |it| it.tie == Role::Guardian && it.is_standing())? {
            let ward = self.after(at);
            let link = &ward.links[place];
            let death = self.end_by_death(at, (place, other));
            let adoption = adopted_on(ward, link)
                .map(DeathDate::from)
                .filter(|_| Feature::AdoptionEndsCare.indexes(self.work.features, ward.person));
            let adopted =
                adoption.filter(|day| death.is_none_or(|(_, date)| !date.certainly_before(*day)));
            let is_by_adoption = |it: &Link| it.ending() == Some(LinkEnding::Adoption);
            let stays_ended = adopted.is_some() && is_by_adoption(link);
            // The ward's own death or adoption does not undo the takeover.
            let last_held = self.last_held(at, place)?;
            let takes_over = |it: &Link| {
                (lasts(ward, it) || is_by_adoption(it)) && Some(it.recorded) > last_held
            };
            let is_taken =
                !stays_ended && !lasts(ward, link) && is_taken_by(ward, link, takes_over);
            let is_alive = died(self.after(other)).is_none();
            let replaced = link.ended.as_ref().filter(|_| is_taken && is_alive);
            let how = match adoption {
                Some(_) if is_by_adoption(link) => LinkEnding::Adoption,
                _ => LinkEnding::Termination,
            };
            let replaced = replaced.map(|end| (how, end.date));
            let adopted = adopted.map(|day| (LinkEnding::Adoption, day));
            // A guardian who was appointed again keeps only the later link.
            let again = ward.links[place + 1..]
                .iter()
                .find(|it| (it.tie, it.person) == (link.tie, link.person) && it.is_standing());
            let again = again.filter(|_| !link.holds() && self.work.has(Feature::AdoptionEndsCare));
            let again = again.map(|it| (LinkEnding::Termination, it.since.max(link.since).into()));
            let end = replaced.or(adopted).or(death).or(again);
            self.set_end(at, (place, other), end);
        }
        Ok(())
    }

    /// Returns the last version in which a guardianship held, if an adoption ended it. Guardians
    /// who were entered by then served jointly, even if the adoption has an earlier date.
    fn last_held(&self, at: At, place: usize) -> Result<Option<VersionNumber>, ViewFault> {
        let ward = self.after(at);
        if ward.links[place].ending() != Some(LinkEnding::Adoption) {
            return Ok(None);
        }
        let versions = self.work.history(ward.person)?;
        let held = versions.iter();
        let held = held.filter(|it| it.links.get(place).is_some_and(Link::holds));
        Ok(held.map(|it| it.version).max())
    }

    pub(crate) fn show_guardian(
        &mut self,
        at: At,
        data: &mut Arc<PersonData>,
    ) -> Result<(), ViewFault> {
        let links = self.links(at, |it| it.tie == Role::Guardian && !it.is_void())?;
        let ward = self.after(at);
        let stated = data.legal_representative.as_ref();
        let shown = self.open[at].shown.legal_representative.as_ref();
        let named = match links.iter().rfind(|it| self.lasts(at, **it)) {
            Some(&(_, guardian)) if died(ward).is_some() => {
                Some(self.last_shown(at, |it| it.legal_representative.as_ref(), guardian)?)
            }
            Some(&(_, guardian)) => Some(self.present(stated, guardian)?),
            None => {
                let mut former = Vec::new();
                for (place, guardian) in links {
                    // A correction may name a former guardian again.
                    let ended = ward.links[place].ended.as_ref().map(|it| it.recorded);
                    let before = self.change.records[at].before.iter();
                    let is_restated = before
                        .clone()
                        .any(|it| it.data.legal_representative.as_ref() != stated);
                    if ended == Some(ward.version) || shown != stated && !is_restated {
                        former.push(guardian);
                    }
                }
                match self.referred(stated, former)? {
                    Some(_) => None,
                    None => stated.cloned(),
                }
            }
        };
        show!(data.legal_representative = named);
        Ok(())
    }
}
