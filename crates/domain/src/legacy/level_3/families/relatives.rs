//! Links a record to the parents and the spouse whom its form names by PIN.

use std::sync::Arc;

use super::{At, Family, dates};
use crate::civil::rules::death_links::{by_death, died};
use crate::civil::rules::reciprocal_links::half_of;
use crate::engine::rules::change::Staged;
use crate::values::limits::LINKS_MAX;
use crate::{
    CalendarDate, EventKind, FindingCode, Link, LinkEnd, LinkEnding, MaritalStatus, PersonData,
    Pin, Place, RelatedPerson, RelationshipRole as Role, Sex, ViewFault,
};

impl Family<'_> {
    /// Makes the links that the record lacks, or flags why it cannot have them.
    pub(super) fn link_relatives(&mut self, at: At) -> Result<(), ViewFault> {
        let data = Arc::clone(&self.after(at).data);
        for (field, sex, named) in [
            ("father", Sex::Male, &data.father),
            ("mother", Sex::Female, &data.mother),
        ] {
            if let Some(named) = named
                && let Some(parent) = self.unlinked(at, Role::Parent, named)?
            {
                if self.can_be_parent(at, parent, sex)? && self.describes(named, parent)? {
                    let since = data.birth_date.earliest();
                    self.link(
                        at,
                        Role::Parent,
                        parent,
                        since,
                        [named.pin, self.after(at).pin],
                    );
                    let findings = &mut self.after_mut(at).findings;
                    findings
                        .retain(|it| it.code != FindingCode::ParentNotLinked || it.field != field);
                } else {
                    self.flag(at, FindingCode::RelativeContradicted, field);
                }
            }
        }
        if let Some(named) = &data.spouse
            && let Some(spouse) = self.unlinked(at, Role::Spouse, named)?
        {
            self.link_spouse(at, named, spouse)?;
        }
        Ok(())
    }

    /// The record under a relative's PIN, unless the two are linked already.
    fn unlinked(
        &mut self,
        at: At,
        tie: Role,
        named: &RelatedPerson,
    ) -> Result<Option<At>, ViewFault> {
        if named
            .pin
            .is_none_or(|pin| self.after(at).is_linked_to(tie, pin))
        {
            return Ok(None);
        }
        let other = self.named(named)?;
        Ok(other.filter(|other| {
            !self.links_between(at, *other).any(|link| {
                let is_kind =
                    link.tie == tie || tie == Role::Parent && link.tie == Role::AdoptiveParent;
                is_kind && link.ended.iter().all(|end| end.how == LinkEnding::Death)
            })
        }))
    }

    fn links_between(&self, at: At, other: At) -> impl Iterator<Item = &Link> {
        let other = self.after(other).person;
        self.after(at)
            .links
            .iter()
            .filter(move |link| link.person == other)
    }

    /// Whether forms may link the two. They never overrule what an office or a court has decided.
    fn may_link(&self, at: At, other: At) -> bool {
        let is_undone = |link: &Link| {
            link.tie.is_of_records()
                || link
                    .ended
                    .iter()
                    .any(|end| matches!(end.how, LinkEnding::Corrected | LinkEnding::Moved))
        };
        at != other
            && [at, other]
                .iter()
                .all(|it| self.after(*it).links.len() < LINKS_MAX)
            && self
                .links_between(at, other)
                .all(|link| is_undone(link) || matches!(link.tie, Role::Guardian | Role::Ward))
    }

    fn can_be_parent(&mut self, at: At, parent: At, sex: Sex) -> Result<bool, ViewFault> {
        let (child, data) = (self.after(at), &self.after(parent).data);
        if data.sex != sex
            || data.birth_date.year() >= child.data.birth_date.year()
            || !self.may_link(at, parent)
        {
            return Ok(false);
        }
        let linked = child
            .links
            .iter()
            .filter(|link| link.tie == Role::Parent && link.holds());
        for person in linked.map(|link| link.person).collect::<Vec<_>>() {
            let other = self.stage(person)?;
            if self.after(other).data.sex == sex {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn link_spouse(&mut self, at: At, named: &RelatedPerson, other: At) -> Result<(), ViewFault> {
        if !self.is_married_to(at, other)
            && self.after(at).data.marital_status == Some(MaritalStatus::DivorcedOrWidowed)
        {
            // The form names a former spouse.
            return Ok(());
        }
        let (ours, theirs) = (self.after(at), self.after(other));
        let is_single = |at| {
            !self
                .after(at)
                .links
                .iter()
                .any(|link| link.tie == Role::Spouse && link.holds())
        };
        if ours.data.sex == theirs.data.sex
            || !self.is_married_to(at, other)
            || !self.may_link(at, other)
            || !is_single(at)
            || !self.describes(named, other)?
        {
            self.flag(at, FindingCode::RelativeContradicted, "spouse");
            return Ok(());
        }
        if !is_single(other)
            || !self.is_married_to(other, at)
            || !self.names(other, Role::Spouse, at)?
        {
            self.flag(at, FindingCode::SpouseOneSided, "spouse");
            return Ok(());
        }
        let same = |one: &PersonData, other: &PersonData| one.spouse == other.spouse;
        let since = self.stated_on(at, same)?.min(self.stated_on(other, same)?);
        let pins = [
            named.pin,
            theirs
                .data
                .spouse
                .as_ref()
                .and_then(|it| it.pin)
                .or(ours.pin),
        ];
        let is_over = died(ours).or(died(theirs)).is_some();
        self.link(at, Role::Spouse, other, since, pins);
        for at in [at, other] {
            let version = self.after_mut(at);
            version
                .findings
                .retain(|it| !it.code.is_of_family() || it.field != "spouse");
            if is_over && died(version).is_none() {
                let data = Arc::make_mut(&mut version.data);
                (data.marital_status, data.spouse) = (Some(MaritalStatus::DivorcedOrWidowed), None);
            } else if version.data.marital_status.is_none() {
                Arc::make_mut(&mut version.data).marital_status = Some(MaritalStatus::Married);
            }
        }
        Ok(())
    }

    /// Whether a record's marital status allows a marriage with the other one that only death ended.
    fn is_married_to(&self, at: At, other: At) -> bool {
        match self.after(at).data.marital_status {
            None | Some(MaritalStatus::Married) => true,
            Some(MaritalStatus::DivorcedOrWidowed) => died(self.after(other)).is_some(),
            Some(MaritalStatus::NeverMarried) => false,
        }
    }

    /// Whether a record names the other one as its parent or spouse, by PIN and by name. A spouse's
    /// PIN may be absent: many forms are older than it, and the other form gives the proof.
    fn names(&self, at: At, tie: Role, other: At) -> Result<bool, ViewFault> {
        let data = &self.after(at).data;
        let items = match tie {
            Role::Spouse => [&data.spouse, &None],
            _ => [&data.father, &data.mother],
        };
        for item in items.into_iter().flatten() {
            let holder = item.pin.map_or(Ok(None), |pin| self.holder(pin))?;
            let is_meant = holder == Some(self.after(other).person)
                || tie == Role::Spouse && item.pin.is_none();
            if is_meant && self.describes(item, other)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Adds both halves. `pins` are the PINs by which each of the two records knows the other.
    fn link(&mut self, at: At, tie: Role, other: At, since: CalendarDate, pins: [Option<Pin>; 2]) {
        let (ours, theirs) = (self.after(at), self.after(other));
        let half = |tie, own, to: At, pin| Link {
            tie,
            person: self.after(to).person,
            pin,
            since,
            place: Place::default(),
            recorded: self.after(own).version,
            findings: Vec::new(),
            ended: by_death(tie, ours, theirs, self.after(own)),
            from_forms: true,
        };
        let mut halves = [
            half(tie, at, other, pins[0]),
            half(tie.reverse(), other, at, pins[1]),
        ];
        let findings = dates::at_linking(&halves[0], ours, theirs);
        halves
            .iter_mut()
            .for_each(|half| half.findings.clone_from(&findings));
        for (at, half) in [at, other].into_iter().zip(halves) {
            self.after_mut(at).links.push(half);
        }
    }

    /// Ends the links from forms that a changed record no longer supports.
    pub(super) fn recheck_relatives(&mut self, at: At) -> Result<(), ViewFault> {
        let Staged {
            before,
            after,
            event,
        } = &self.change.records[at];
        let is_same = before.as_ref().is_some_and(|before| {
            let (one, other) = (&before.data, &after.data);
            (&one.father, &one.mother, &one.spouse, one.marital_status)
                == (
                    &other.father,
                    &other.mother,
                    &other.spouse,
                    other.marital_status,
                )
        });
        // Parting changes to whom PINs lead.
        if is_same && *event != EventKind::RecordsParted {
            return Ok(());
        }
        for (place, link) in after.links.clone().into_iter().enumerate() {
            if !link.from_forms || !link.holds() {
                continue;
            }
            let other = self.stage(link.person)?;
            let is_supported = match link.tie {
                Role::Parent => self.names(at, Role::Parent, other)?,
                Role::Child => self.names(other, Role::Parent, at)?,
                _ => {
                    let has_pin = |at: &At| {
                        self.after(*at)
                            .data
                            .spouse
                            .iter()
                            .any(|it| it.pin.is_some())
                    };
                    [at, other].iter().any(has_pin)
                        && self.is_married_to(at, other)
                        && self.names(at, Role::Spouse, other)?
                        && self.names(other, Role::Spouse, at)?
                }
            };
            if !is_supported {
                let there = half_of(self.after(at), &link, self.after(other));
                let date = self.work.today().into();
                for (at, place) in [(at, place)].into_iter().chain(there.map(|it| (other, it))) {
                    let version = self.after_mut(at);
                    let recorded = version.version;
                    version.links[place].ended = Some(LinkEnd {
                        how: LinkEnding::Corrected,
                        date,
                        recorded,
                    });
                    version.links[place].findings.clear();
                }
                self.pending.push(other);
            }
        }
        Ok(())
    }
}
