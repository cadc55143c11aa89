//! Derives a person's marriages, their endings and the marital status.

use std::sync::Arc;

use super::derive::show;
use super::members::RELATION;
use super::{At, Family};
use crate::civil::entered::LaterSpouse;
use crate::civil::rules::death_links::{died, lasts, linked_since};
use crate::civil::rules::link_eligibility::is_under;
use crate::civil::rules::reciprocal_links::{at_once, overlaps};
use crate::engine::gates::Feature;
use crate::law::Rule;
use crate::{
    CalendarDate, CommandName, DeathDate, FindingCode, Link, LinkEnding, MaritalStatus, PersonData,
    RelatedPerson, RelationshipRole as Role, Sex, VersionNumber, ViewFault,
};

/// What one person's form says about a marriage with another, from weakest to strongest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Claim {
    Denies,
    Silent,
    ByName,
    ByPin,
}

/// A marital status and a spouse.
type Marriage = (Option<MaritalStatus>, Option<RelatedPerson>);

fn is_valid(link: &Link) -> bool {
    link.tie == Role::Spouse && !link.is_void()
}

/// Whether a remarriage has ended a registered marriage before it began.
pub(super) fn ends_before_wedding(link: &Link) -> bool {
    link.ended.as_ref().is_some_and(|end| {
        end.how == LinkEnding::Remarriage
            && !link.is_undated()
            && end.date.certainly_before(link.since.into())
    })
}

impl Family<'_> {
    pub(crate) fn derive_marriages(&mut self, at: At) -> Result<(), ViewFault> {
        let decided = self.decided(at, Role::Spouse)?;
        for link @ (place, other) in
            self.links(at, |it| it.tie == Role::Spouse && it.is_standing())?
        {
            let is_supported = !self.after(at).links[place].from_forms
                || !decided.contains(&other) && self.forms_agree(at, other, true)?;
            let mut end = self.derived_end(at, link)?;
            // Later statements are about later marriages, and do not deny one that they follow.
            let endings = [self.after(at).links[place].ending(), end.map(|it| it.0)];
            let married_again = (self.later_spouses(at, other))
                .chain(self.later_spouses(other, at))
                .any(|it| matches!(it, LaterSpouse::Linked(_)));
            // Either a death or a later wedding has a wrong date, or that has just been corrected.
            let is_misdated = self.work.has(Feature::DeathBeforeRemarriage)
                && (linked_since(self.after(at))
                    || linked_since(self.after(other))
                    || endings == [Some(LinkEnding::Death), Some(LinkEnding::Remarriage)]);
            let is_replaced = endings == [Some(LinkEnding::Remarriage); 2]
                || married_again
                    && (decided.contains(&other) || is_misdated)
                    && !endings.contains(&None);
            if !is_supported && !is_replaced || self.has_lost_room(at, link, end) {
                end = Some(self.unsupported());
            }
            if self.set_end(at, link, end) {
                self.queue_relatives(at, false)?;
                self.queue_relatives(other, false)?;
            }
        }
        if self.after(at).is_test() {
            return Ok(());
        }

        let data = Arc::clone(&self.after(at).data);
        let named = data.spouse.as_ref().map_or(Ok(None), |it| self.named(it))?;
        let listed = self.listed_heads(at, Role::Spouse)?;
        for other in named
            .into_iter()
            .chain(listed.into_iter().filter(|it| Some(*it) != named))
        {
            let person = self.after(other).person;
            let mut links = self.after(at).links.iter();
            if decided.contains(&other) || links.any(|it| is_valid(it) && it.person == person) {
                continue;
            }
            let since = self
                .marriage_stated_on(at)?
                .min(self.marriage_stated_on(other)?);
            let link = self.half(at, Role::Spouse, other, since);
            let claim = self.claim(at, other)?;
            let is_possible = claim > Claim::Denies
                && self.after(at).data.sex != self.after(other).data.sex
                && self.has_room_for_link(at, Role::Spouse, other)
                && self.is_free(at, other, claim, &link)?;
            if is_possible
                && self.is_free(other, at, self.claim(other, at)?, &link)?
                && self.forms_agree(at, other, false)?
            {
                self.add_link(at, other, link);
                self.queue(other);
            } else if named != Some(other) {
                self.contradict(at, RELATION);
            } else if is_possible {
                self.flag(at, FindingCode::SpouseOneSided, "spouse");
            } else if data.marital_status != Some(MaritalStatus::DivorcedOrWidowed)
                || died(self.after(other)).is_some()
            {
                self.contradict(at, "spouse");
            }
        }
        Ok(())
    }

    /// Whether a marriage from forms came with the death that is amended, and with its new `end`
    /// overlaps one that was entered before it.
    fn has_lost_room(
        &self,
        at: At,
        (place, other): (usize, At),
        end: Option<(LinkEnding, DeathDate)>,
    ) -> bool {
        let link = &self.after(at).links[place];
        let came_with_death = self.change.amends.iter().any(|it| {
            it.event.provenance.command == CommandName::RecordDeath
                && (it.event.person, it.event.version) == (self.after(at).person, link.recorded)
        });
        if !came_with_death {
            return false;
        }
        let recorded = link.recorded;
        let amended = Link {
            ended: end.map(|(how, date)| crate::LinkEnd {
                how,
                date,
                recorded,
            }),
            ..link.clone()
        };
        [(at, other), (other, at)].into_iter().any(|(own, to)| {
            let is_half = |it: &Link| is_valid(it) && it.person == self.after(to).person;
            let mut earlier = self.after(own).links.iter().take_while(|it| !is_half(it));
            earlier.any(|it| at_once(it, &amended))
        })
    }

    /// Whether a person's other marriages leave room for one from forms. Without a PIN, the form
    /// may have meant any other spouse who was alive when it was entered.
    fn is_free(&self, at: At, other: At, claim: Claim, new: &Link) -> Result<bool, ViewFault> {
        let is_rival = |it: &Link| {
            let was_over =
                |end: &crate::LinkEnd| end.how == LinkEnding::Death && end.recorded == it.recorded;
            let counts = is_valid(it) || it.tie == Role::Spouse && it.from_forms && it.is_ruled();
            at_once(it, new) || counts && claim < Claim::ByPin && !it.ended.iter().any(was_over)
        };
        for rival in self.after(at).links.iter().filter(|it| is_rival(it)) {
            if !self.forms_precede(at, other, rival)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn claim(&self, at: At, other: At) -> Result<Claim, ViewFault> {
        let data = &self.after(at).data;
        let allows = match data.marital_status {
            None | Some(MaritalStatus::Married) => true,
            Some(MaritalStatus::DivorcedOrWidowed) => died(self.after(other)).is_some(),
            Some(MaritalStatus::NeverMarried) => false,
        };
        Ok(match &data.spouse {
            _ if !allows => Claim::Denies,
            None => Claim::Silent,
            Some(named) if !self.describes(named, other)? => Claim::Denies,
            Some(RelatedPerson { pin: None, .. }) => Claim::ByName,
            Some(RelatedPerson { pin: Some(pin), .. }) => {
                let is_held = self.holder(*pin)? == Some(self.after(other).person);
                if is_held { Claim::ByPin } else { Claim::Denies }
            }
        })
    }

    /// Like [`Self::claim`], for a link that exists. It may rest on the form of a merged record, or
    /// on words that the survivor's later statement has replaced.
    fn earlier_claim(&mut self, at: At, other: At) -> Result<Claim, ViewFault> {
        let mut claim = self.claim(at, other)?;
        let stated = self.marriage_stated(at);
        let is_merged =
            |it: &Link| it.tie == Role::ClosedRecord && it.holds() && it.recorded >= stated;
        for (_, closed) in self.links(at, is_merged)? {
            claim = claim.max(self.claim(closed, other)?);
        }
        let is_replaced = |it| !matches!(it, LaterSpouse::Linked(_));
        Ok(if self.later_spouses(at, other).any(is_replaced) {
            Claim::ByPin
        } else {
            claim
        })
    }

    pub(super) fn forms_agree(
        &mut self,
        at: At,
        other: At,
        exists: bool,
    ) -> Result<bool, ViewFault> {
        let (ours, theirs) = match exists {
            true => (
                self.earlier_claim(at, other)?,
                self.earlier_claim(other, at)?,
            ),
            false => (self.claim(at, other)?, self.claim(other, at)?),
        };
        if ours.min(theirs) >= Claim::ByName && ours.max(theirs) == Claim::ByPin {
            return Ok(true);
        }
        let mut agree = ours.min(theirs) > Claim::Denies
            && (self.listed_heads(at, Role::Spouse)?.contains(&other)
                || self.listed_heads(other, Role::Spouse)?.contains(&at));
        for at in [at, other] {
            let person = self.after(at);
            agree = agree
                && (exists || person.data.sex != Sex::Unknown)
                && !is_under(Rule::MarriageAge, person, self.marriage_stated_on(at)?);
        }
        Ok(agree)
    }

    fn later_spouses(&self, at: At, former: At) -> impl Iterator<Item = LaterSpouse> {
        let (all, former) = (self.after(at).remarriages().iter(), self.after(former));
        all.filter(|it| former.all_records().any(|record| record == it.former))
            .map(|it| it.later)
    }

    /// Returns the earliest death or remarriage of either spouse.
    fn derived_end(
        &mut self,
        at: At,
        link: (usize, At),
    ) -> Result<Option<(LinkEnding, DeathDate)>, ViewFault> {
        let mut days = Vec::new();
        for (survivor, former) in [(at, link.1), (link.1, at)] {
            for later in Vec::from_iter(self.later_spouses(survivor, former)) {
                match later {
                    LaterSpouse::Nobody => {}
                    LaterSpouse::Named(day) => days.push(day),
                    LaterSpouse::Linked(person) => {
                        let later = self.resolve(person)?;
                        let person = self.after(later).person;
                        let links = self.after(survivor).links.iter();
                        let links = links
                            .filter(|it| is_valid(it) && it.person == person && later != former);
                        days.extend(links.map(|it| it.since));
                    }
                }
            }
        }
        // The two may have married each other again since.
        let all = &self.after(at).links;
        let this = &all[link.0];
        let twins = all
            .iter()
            .enumerate()
            .filter(|it| it.0 != link.0 && is_valid(it.1) && it.1.person == this.person);
        // A merge may add the earlier of two registered marriages last.
        let (again, earlier): (Vec<_>, Vec<_>) = twins.partition(|(place, it)| {
            if it.from_forms || this.from_forms || it.is_ruled() {
                *place > link.0
            } else {
                (it.since, *place) > (this.since, link.0)
            }
        });
        days.retain(|day| earlier.is_empty() || this.since < *day);
        let is_ordered =
            |at| Feature::RemarriageInOrder.indexes(self.work.features, self.after(at).person);
        if !this.is_undated() && (is_ordered(at) || is_ordered(link.1)) {
            days.retain(|day| this.since <= *day);
        }
        days.extend(
            again
                .iter()
                .map(|it| it.1)
                .filter(|it| !this.holds() && !it.from_forms)
                .filter(|it| this.from_forms || it.since >= this.since)
                .map(|it| it.since),
        );
        let death = self.end_by_death(at, link);
        let day = days.into_iter().min();
        let day = day.filter(|day| death.is_none_or(|it| it.1.certainly_after(*day)));
        Ok(day.map(|it| (LinkEnding::Remarriage, it.into())).or(death))
    }

    /// Returns the first death of the two. If their order is unknown, the stored date stays.
    pub(crate) fn end_by_death(
        &self,
        at: At,
        (place, other): (usize, At),
    ) -> Option<(LinkEnding, DeathDate)> {
        let stored = self.after(at).links[place].ended.as_ref().map(|it| it.date);
        let deaths = [at, other]
            .into_iter()
            .filter_map(|it| died(self.after(it)));
        let first = deaths.reduce(|one, other| {
            let is_first = other.certainly_before(one)
                || stored == Some(other) && !one.certainly_before(other);
            if is_first { other } else { one }
        });
        Some((LinkEnding::Death, first?))
    }

    /// Whether a link holds, or held until the person's own death.
    pub(crate) fn lasts(&self, at: At, (place, _): (usize, At)) -> bool {
        let person = self.after(at);
        lasts(person, &person.links[place])
    }

    pub(crate) fn marriage_stated(&self, at: At) -> VersionNumber {
        let entered = self.after(at).entered.as_ref();
        entered
            .and_then(|it| it.marriage_stated)
            .unwrap_or(VersionNumber(1))
    }

    /// Returns the date of the document that entered the marital status and the spouse.
    fn marriage_stated_on(&self, at: At) -> Result<CalendarDate, ViewFault> {
        let (staged, number) = (&self.change.records[at], self.marriage_stated(at));
        match staged
            .before
            .iter()
            .chain([&staged.after])
            .find(|it| it.version == number)
        {
            Some(version) => Ok(super::document_date(version)),
            None => Ok(super::document_date(
                &self.work.version_at(staged.after.person, number)?,
            )),
        }
    }

    /// Returns the linked or annulled spouse whom the entered marriage is about.
    fn stated_spouse(&mut self, at: At) -> Result<Option<At>, ViewFault> {
        let mut known = self.decided(at, Role::Spouse)?;
        known.extend(self.links(at, is_valid)?.iter().map(|it| it.1));
        if self.after(at).data.spouse.is_some() {
            return self.referred(self.after(at).data.spouse.as_ref(), known);
        }
        // The form names nobody, but a household list may have.
        for other in known {
            let is_listed = |it: &Link| {
                it.tie == Role::Spouse
                    && it.from_forms
                    && self
                        .after(other)
                        .all_records()
                        .any(|record| record == it.person)
            };
            let was_listed = |(then, now): (&Link, &Link)| {
                is_listed(then) && now.ending() != Some(LinkEnding::Moved)
            };
            if self.has_had(at, |it| {
                it.links.iter().zip(&self.after(at).links).any(was_listed)
            })? {
                return Ok(Some(other));
            }
        }
        Ok(None)
    }

    /// Whether the record states a marriage with somebody who is not linked.
    fn states_another(&mut self, at: At) -> Result<bool, ViewFault> {
        let data = &self.after(at).data;
        let is_married = data
            .marital_status
            .is_none_or(|it| it == MaritalStatus::Married);
        Ok(is_married && data.spouse.is_some() && self.stated_spouse(at)?.is_none())
    }

    /// Returns the marital status and the spouse, unless they are the entered ones.
    pub(crate) fn derived_marriage(&mut self, at: At) -> Result<Option<Marriage>, ViewFault> {
        let links = self.links(at, is_valid)?;
        let person = self.after(at);
        let (status, stated) = (person.data.marital_status, person.data.spouse.as_ref());
        let lasting = links.iter().filter(|it| self.lasts(at, **it));
        if let Some(&(_, spouse)) = lasting.min_by_key(|it| person.links[it.0].from_forms) {
            let named = match died(person) {
                Some(_) => self.last_shown(at, |it| it.spouse.as_ref(), spouse)?,
                None => self.present(stated, spouse)?,
            };
            self.fill_pins(at, spouse);
            return Ok(Some((Some(MaritalStatus::Married), Some(named))));
        }
        let number = self.marriage_stated(at);
        let spouses = || person.links.iter().filter(|it| it.tie == Role::Spouse);
        let is_newest = spouses()
            .filter(|it| !it.is_struck_out())
            .flat_map(|it| &it.ended)
            .all(|end| end.recorded < number);
        if links.is_empty() {
            let is_annulled = status.is_none_or(|it| it == MaritalStatus::Married)
                && (stated.is_some() || !is_newest)
                && self.stated_spouse(at)?.is_some();
            return Ok(is_annulled.then_some((None, None)));
        }
        // An older marriage that is entered late does not end the one that a form states.
        let day = self.marriage_stated_on(at)?;
        let is_overtaken =
            spouses().any(|it| !it.is_void() && it.recorded > number && it.since >= day);
        let stands = is_newest
            && status == Some(MaritalStatus::DivorcedOrWidowed)
            && self.stated_spouse(at)?.is_none()
            || !is_overtaken && self.states_another(at)?;
        Ok((!stands).then_some((Some(MaritalStatus::DivorcedOrWidowed), None)))
    }

    pub(crate) fn show_marriage(
        &mut self,
        at: At,
        data: &mut Arc<PersonData>,
    ) -> Result<(), ViewFault> {
        const CODE: FindingCode = FindingCode::SecondSpouse;
        if let Some((status, spouse)) = self.derived_marriage(at)? {
            self.clear_flags(at, &["spouse"]);
            show!(data.marital_status = status);
            show!(data.spouse = spouse);
        }
        let is_judged = |it: &Link| is_valid(it) || it.is_ruled() && it.findings.contains(&CODE);
        for (place, other) in self.links(at, is_judged)? {
            let (ours, theirs) = (self.after(at), self.after(other));
            let link = &ours.links[place];
            let is_flagged = link.findings.contains(&CODE);
            let is_rival = |it: &Link| it.person != ours.person && at_once(it, link);
            let is_new = link.recorded == ours.version
                && link.holds()
                && !link.from_forms
                && at < self.given;
            let is_second = if is_flagged {
                overlaps(ours, place)
                    || theirs.links.iter().any(is_rival)
                    || !link.is_void()
                        && (self.states_another(at)?
                            || self.states_another(other)?
                            || self.lists_another(at, other)?)
            } else {
                // Of two marriages at once, the later one gets the finding unless the other has it.
                ours.links.iter().enumerate().any(|(there, it)| {
                    (it.since, there) < (link.since, place)
                        && at_once(it, link)
                        && !it.findings.contains(&CODE)
                }) || is_new
                    && matches!(self.work.envelope.command, crate::Command::LinkPersons(_))
                    && self.lists_another(at, other)?
            };
            if is_second != is_flagged && !self.after(other).is_closed() {
                self.edit_link(at, (place, other), |link, _| {
                    link.findings.retain(|it| *it != CODE);
                    link.findings.extend(is_second.then_some(CODE));
                });
            }
        }
        Ok(())
    }
}
