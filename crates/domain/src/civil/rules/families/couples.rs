//! Doubts a marital status after the death of a partner whom only a household implies.
//!
//! The head's father and mother are probably married to each other, but no source says so. They get
//! no link. If one dies, the other gets a finding until an entry says what is true.

use std::collections::BTreeSet;
use std::rc::Rc;

use super::{At, Family};
use crate::civil::rules::death_links::died;
use crate::engine::gates::Feature;
use crate::engine::rules::change::Staged;
use crate::{
    FindingCode, HouseholdId, HouseholdVersion, Link, MaritalStatus, Member, PersonId,
    PersonVersion, Relation, RelationshipRole as Role, VersionNumber, ViewFault, fold,
};

/// How many of a household's latest versions are searched for a partner.
const VERSIONS_MAX: u32 = 256;

/// The relations to the head that two spouses have: codes, or the folded words of other relations.
const COUPLES: [[&str; 2]; 11] = [
    ["HEAD", "SPOUSE"],
    ["PARENT", "PARENT|cha duong|bo duong|duong|me ke"],
    ["cha vo|bo vo", "me vo"],
    ["cha chong|bo chong", "me chong"],
    ["cha nuoi|bo nuoi", "me nuoi"],
    ["GRANDPARENT", "GRANDPARENT"],
    ["cu|cu noi|cu ngoai", "cu|cu noi|cu ngoai"],
    ["UNCLE_OR_AUNT", "thim|mo|duong"],
    ["CHILD|con nuoi", "con dau|con re"],
    ["SIBLING", "anh re|em re|chi dau|em dau"],
    [
        "GRANDCHILD|NEPHEW_OR_NIECE|chau|chau ruot|chau trai|chau gai",
        "chau dau|chau re",
    ],
];

/// Whether a record says "married", and no link or ruling says to whom.
pub(super) fn is_married_unlinked(person: &PersonVersion) -> bool {
    let decides = |link: &Link| link.tie == Role::Spouse && (link.is_ruled() || !link.is_void());
    person.data.marital_status == Some(MaritalStatus::Married)
        && !person.is_closed()
        && !person.links.iter().any(decides)
}

/// What the rule reads of a record.
fn facts(person: &PersonVersion) -> impl PartialEq {
    let data = &person.data;
    (
        (is_married_unlinked(person), died(person), person.pin),
        (&data.name, data.sex, &data.spouse),
        person.closed_records().count(),
    )
}

/// A member's relation as [`COUPLES`] spells it.
fn spelling(household: &HouseholdVersion, seat: &Member) -> Option<String> {
    let entered = seat.entered();
    match entered.relation() {
        Relation::Head if household.last_head() != Some(seat.person) => None,
        // A list's spouse has a link or a task already.
        Relation::Spouse if seat.from_form => None,
        Relation::Other => entered.words().map(|words| fold(words.as_str())),
        relation => Some(relation.label().to_owned()),
    }
}

fn are_couple(household: &HouseholdVersion, one: &Member, other: &Member) -> bool {
    let Some((ours, theirs)) = spelling(household, one).zip(spelling(household, other)) else {
        return false;
    };
    let has = |list: &str, word: &str| {
        // Folding drops the spaces.
        let is_word = |listed: &str| listed.chars().filter(|sign| *sign != ' ').eq(word.chars());
        list.split('|').any(is_word)
    };
    one.person != other.person
        && COUPLES.iter().any(|&[left, right]| {
            has(left, &ours) && has(right, &theirs) || has(left, &theirs) && has(right, &ours)
        })
}

impl Family<'_> {
    /// Queues the survivors on whom the changes to the staged records may bear.
    pub(super) fn queue_partners(&mut self) -> Result<(), ViewFault> {
        if !self.work.has(Feature::ImpliedCouples) {
            return Ok(());
        }
        for at in 0..self.open.len() {
            let Staged { before, after, .. } = &self.change.records[at];
            let Some(before) = before.as_ref().filter(|it| {
                (is_married_unlinked(it) || is_married_unlinked(after)) && facts(it) != facts(after)
            }) else {
                continue;
            };
            let bears_on_partners =
                died(before).or(died(after)).is_some() || before.is_closed() != after.is_closed();
            self.recheck_partners(at);
            if bears_on_partners {
                for partner in self.partners(at)? {
                    self.recheck_partners(partner);
                }
            }
        }
        Ok(())
    }

    /// Has the derivation look for a person's dead partner, also in earlier households.
    pub(super) fn recheck_partners(&mut self, at: At) {
        if is_married_unlinked(self.after(at)) {
            self.survivors.push(at);
            self.queue_underived(at);
        }
    }

    /// Sets or clears the finding on a record's marital status.
    pub(super) fn doubt_marriage(&mut self, at: At) -> Result<(), ViewFault> {
        const CODE: FindingCode = FindingCode::SpouseMayBeDead;
        let person = self.after(at);
        if !Feature::ImpliedCouples.indexes(self.work.features, person.person) {
            return Ok(());
        }
        let was_doubted = person.findings.iter().any(|finding| finding.code == CODE);
        // The reading checks a spouse who is named by PIN.
        let is_doubted = is_married_unlinked(person)
            && person.data.spouse.iter().all(|named| named.pin.is_none())
            && (was_doubted || self.survivors.contains(&at) || self.is_seated_with_dead(at)?)
            && self.has_dead_partner(at)?;
        if is_doubted {
            self.flag(at, CODE, "marital_status");
        } else if was_doubted {
            let findings = &mut self.after_mut(at).findings;
            findings.retain(|finding| finding.code != CODE);
        }
        Ok(())
    }

    /// Whether a possible partner in the present household is gone. This reads no other record.
    fn is_seated_with_dead(&mut self, at: At) -> Result<bool, ViewFault> {
        let (Some(id), person) = (self.after(at).household(), self.after(at).person) else {
            return Ok(false);
        };
        let household = &*self.change.households.of(self.work, id)?;
        let own = household.members.iter().find(|seat| seat.person == person);
        let mut gone = household.members.iter().filter(|seat| seat.gone);
        Ok(own.is_some_and(|own| gone.any(|seat| are_couple(household, own, seat))))
    }

    fn has_dead_partner(&mut self, at: At) -> Result<bool, ViewFault> {
        let own_death = died(self.after(at));
        for partner in self.partners(at)? {
            let other = self.after(partner);
            let died_first = died(other)
                .is_some_and(|death| own_death.is_none_or(|own| death.certainly_before(own)));
            if died_first && is_married_unlinked(other) && self.may_be_spouses(at, partner)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns those with whom a household has listed a person as a couple. A move or a new head
    /// does not change that.
    fn partners(&mut self, at: At) -> Result<Vec<At>, ViewFault> {
        let records = Vec::from_iter(self.after(at).all_records());
        let mut homes = BTreeSet::from_iter(self.after(at).household());
        for record in &records {
            let history = self.work.history(*record)?;
            homes.extend(history.iter().filter_map(PersonVersion::household));
        }
        let mut persons = BTreeSet::new();
        for id in homes {
            persons.extend(self.partners_in(id, &records)?);
        }
        let mut partners = Vec::new();
        for person in persons {
            partners.push(self.resolve(person)?);
        }
        partners.retain(|partner| *partner != at);
        Ok(partners)
    }

    fn partners_in(
        &mut self,
        id: HouseholdId,
        records: &[PersonId],
    ) -> Result<Vec<PersonId>, ViewFault> {
        let now = self.change.households.of(self.work, id)?.clone();
        let (next, mut versions) = (now.version.get(), Vec::new());
        for number in next.saturating_sub(VERSIONS_MAX).max(1)..next {
            versions.extend(self.work.household_at(id, VersionNumber(number))?);
        }
        versions.push(Rc::new(now));
        let first_head = versions.first().and_then(|first| first.last_head());
        let mut partners = Vec::new();
        for household in &versions {
            // The dead keep their relation to the head of their time.
            let has_first_head = household.last_head() == first_head;
            let all = household.members.iter();
            let seats = all.filter(|seat| has_first_head || !seat.gone);
            for own in seats.clone().filter(|seat| records.contains(&seat.person)) {
                let paired = seats
                    .clone()
                    .filter(|seat| are_couple(household, own, seat));
                partners.extend(paired.map(|seat| seat.person));
            }
        }
        Ok(partners)
    }
}
