//! Finds the head whom a member's form names, by PIN or by ward and household number.

use std::sync::Arc;

use super::household::{ADDRESS, HEAD, claims_headship};
use super::{At, Family};
use crate::engine::gates::Feature;
use crate::engine::rules::candidates::Search;
use crate::indexes::streets::{self, Street};
use crate::indexes::{Numbers, Term};
use crate::person::rules::earlier_record::other_ward_codes;
use crate::values::address::streets_agree;
use crate::{
    AreaCode, FindingCode, PersonData, PersonId, PersonName, Place, RelatedPerson, ViewFault,
};

/// A record whose form claims to head the household with some ward and number.
pub(crate) struct Head {
    pub(super) at: At,
    /// See [`streets::only_at`].
    only_at: Option<Street>,
}

/// What a search for heads has found.
pub(crate) struct Heads<T> {
    found: Vec<T>,
    /// A limit has ended the search, so a head who was not found may still exist.
    is_partial: bool,
}

/// Where in its ward to look for the heads with a form's short number.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Streets {
    /// Only where the form can join them.
    Own,
    /// Also elsewhere, as far as the limit allows.
    All,
}

impl Family<'_> {
    pub(super) fn numbers(&self) -> Numbers {
        Numbers::of(self.work.features)
    }

    /// What the heads with a form's ward and household number have in common.
    pub(super) fn heads_term(&self, data: &PersonData) -> Option<Term> {
        Term::of_heads(data, self.numbers())
    }

    /// The terms of the members who name a head without a PIN, under any code of a form's ward.
    pub(super) fn members_terms(&self, data: &PersonData, head: &PersonName) -> Vec<Term> {
        let (recoded, mut terms) = (self.under_other_wards(data), Vec::new());
        for form in recoded.iter().chain([data]) {
            let ways = Numbers::indexed(self.work.features).iter();
            terms.extend(ways.filter_map(|numbers| Term::of_members(form, head, *numbers)));
        }
        terms.dedup();
        terms
    }

    /// The searches for the heads with a form's ward and household number.
    pub(super) fn searches_for_heads(
        &self,
        data: &PersonData,
        scope: Streets,
    ) -> Vec<(Term, Search)> {
        let ways = Numbers::indexed(self.work.features).iter();
        let mut in_ward = Vec::from_iter(ways.filter_map(|it| Term::of_heads(data, *it)));
        in_ward.dedup();
        let in_ward = in_ward.into_iter();
        let by_street = self.work.has(Feature::StreetTerms);
        let Some(at_street) = by_street.then(|| streets::searched(data)).flatten() else {
            return Vec::from_iter(in_ward.map(|it| (it, Search::Household)));
        };
        // Only the heads whom a migration has passed are indexed by street.
        let is_migrating = self.work.features.level < Feature::StreetTerms.level();
        let in_ward = in_ward.filter(|_| scope == Streets::All || is_migrating);
        let mut searches = Vec::from_iter(in_ward.map(|it| (it, Search::Supplementary)));
        searches.extend(at_street.map(|it| (it, Search::Household)));
        searches
    }

    /// The records that have claimed to head a household with a form's ward and number.
    pub(crate) fn stored_heads(&self, data: &PersonData) -> Result<Vec<PersonId>, ViewFault> {
        self.find(&self.searches_for_heads(data, Streets::All))
    }

    /// The records other than `at` that claim to head the household with a form's ward and number.
    /// The caller reports a partial search that has not found what it needs.
    fn heads_by_number(&mut self, at: At, data: &PersonData) -> Result<Heads<At>, ViewFault> {
        let searches = self.searches_for_heads(data, Streets::Own);
        if let Some(term) = self.heads_term(data)
            && !self.heads.contains_key(&searches)
        {
            let (mut stored, mut is_partial) = (Vec::new(), false);
            for (searched, search) in &searches {
                let candidates = self.work.candidates(searched, *search)?;
                is_partial |= candidates.is_partial() && self.work.has(Feature::CandidateLimits);
                stored.extend(candidates.unreported());
            }
            let found = self.read_heads(term, self.numbers(), stored)?;
            self.heads
                .insert(searches.clone(), Heads { found, is_partial });
        }
        let address = Street::of(&data.permanent_residence, self.numbers());
        let is_at_address = |head: &&Head| {
            let both = head.only_at.as_ref().zip(address.as_ref());
            both.is_none_or(|(theirs, ours)| theirs.is_same(ours))
        };
        let heads = self.heads.get(&searches);
        let found = heads
            .into_iter()
            .flat_map(|it| &it.found)
            .filter(is_at_address)
            .map(|it| it.at)
            .filter(|other| *other != at && !self.after(*other).is_closed())
            .collect();
        let is_partial = heads.is_some_and(|it| it.is_partial);
        Ok(Heads { found, is_partial })
    }

    /// Whether only the limit of a search in the whole ward can have kept a form from this head.
    pub(super) fn is_beyond_limit(&self, at: At, head: At) -> bool {
        let (member, head) = (self.after(at), self.after(head));
        Feature::CandidateLimits.indexes(self.work.features, member.person)
            && streets::searched(&member.data).is_none()
            && claims_headship(head)
            && self
                .heads_term(&member.data)
                .is_some_and(|it| self.heads_term(&head.data) == Some(it))
    }

    /// Those of the `stored` and the staged records that are heads under `term` now.
    pub(super) fn read_heads(
        &mut self,
        term: Term,
        numbers: Numbers,
        stored: Vec<PersonId>,
    ) -> Result<Vec<Head>, ViewFault> {
        // The index does not have this command's records yet.
        let mut heads = Vec::from_iter(0..self.given.max(self.open.len()));
        for person in stored {
            heads.push(self.stage(person)?);
        }
        heads.retain(|at| {
            claims_headship(self.after(*at))
                && Term::of_heads(&self.after(*at).data, numbers) == Some(term)
        });
        let head = |at| {
            let data = &self.after(at).data;
            let only_at = data
                .household
                .as_ref()
                .and_then(|it| streets::only_at(it, &data.permanent_residence, numbers));
            Head { at, only_at }
        };
        Ok(heads.into_iter().map(head).collect())
    }

    pub(super) fn has_rival(&mut self, at: At) -> Result<bool, ViewFault> {
        let data = Arc::clone(&self.after(at).data);
        let heads = self.heads_by_number(at, &data)?;
        if heads.is_partial {
            self.work.cut_short(Search::Household);
        }
        let lives = |at: At| !self.after(at).is_gone();
        // A former head who has returned to the household is no rival.
        let is_member = |it: At| {
            self.work.has(Feature::DerivedFamily)
                && self.after(it).household() == self.after(at).household()
        };
        Ok(lives(at)
            && heads
                .found
                .into_iter()
                .any(|it| lives(it) && !is_member(it)))
    }

    /// Whether only a street address, which a form lacks, tells apart the heads that it describes.
    /// Two records at one address are rivals for one household, and are flagged themselves.
    pub(super) fn fits_two_households(
        &mut self,
        at: At,
        named: &RelatedPerson,
    ) -> Result<bool, ViewFault> {
        let data = Arc::clone(&self.after(at).data);
        if !self.work.has(Feature::NamesakeHeads)
            || named.pin.is_some()
            || data.permanent_residence.detail.is_some()
        {
            return Ok(false);
        }
        let mut homes: Vec<&Place> = Vec::new();
        for head in self.heads_by_number(at, &data)?.found {
            let home = &self.after(head).data.permanent_residence;
            if self.describes(named, head)? {
                if homes.iter().any(|other| !streets_agree(home, other)) {
                    return Ok(true);
                }
                homes.push(home);
            }
        }
        Ok(false)
    }

    /// A form with a household number, as it would read under each other code of its ward.
    pub(super) fn under_other_wards(&self, data: &PersonData) -> Vec<PersonData> {
        if !self.work.has(Feature::HouseholdsAcrossReforms) || self.heads_term(data).is_none() {
            return Vec::new();
        }
        let recoded = |ward| {
            let mut form = data.clone();
            form.permanent_residence.ward = Some(ward);
            form
        };
        let codes = other_ward_codes(self.work, &data.permanent_residence);
        codes.into_iter().map(recoded).collect()
    }

    /// The heads under the other codes of a form's ward who fit its number and name.
    fn heads_across_reforms(
        &mut self,
        at: At,
        named: &RelatedPerson,
    ) -> Result<Heads<At>, ViewFault> {
        let (mut found, mut is_partial) = (Vec::new(), false);
        if named.pin.is_some() {
            return Ok(Heads { found, is_partial });
        }
        let data = Arc::clone(&self.after(at).data);
        for form in self.under_other_wards(&data) {
            let heads = self.heads_by_number(at, &form)?;
            is_partial |= heads.is_partial;
            for head in heads.found {
                let theirs = &self.after(head).data.permanent_residence;
                if !found.contains(&head)
                    && self.is_same_commune(&data.permanent_residence, theirs)
                    && self.describes(named, head)?
                    && (self.ward_covers(at, head)? || self.ward_covers(head, at)?)
                {
                    found.push(head);
                }
            }
        }
        Ok(Heads { found, is_partial })
    }

    /// Whether the ward of one address, on the day it was stated, included the other address.
    /// Wards that were still apart numbered their households independently.
    fn ward_covers(&self, at: At, other: At) -> Result<bool, ViewFault> {
        let Some(ward) = self.after(at).data.permanent_residence.ward else {
            return Ok(false);
        };
        let units = self.work.units.of_day(self.address_date(at)?);
        let place = &self.after(other).data.permanent_residence;
        Ok(units.of(place).any(|it| it == AreaCode::Ward(ward)))
    }

    /// Returns the head whom a form names, or reports why there is none.
    pub(super) fn find_head(
        &mut self,
        at: At,
        named: &RelatedPerson,
    ) -> Result<Option<At>, ViewFault> {
        let data = Arc::clone(&self.after(at).data);
        let mut heads = match named.pin {
            Some(_) => Heads {
                found: Vec::from_iter(self.named(named)?),
                is_partial: false,
            },
            None => self.heads_by_number(at, &data)?,
        };
        if self.work.has(Feature::DerivedFamily) && named.pin.is_none() {
            self.prefer_known_head(at, &mut heads.found)?;
        }
        if self.fits_two_households(at, named)? {
            self.flag(at, FindingCode::HouseholdAddressDiffers, ADDRESS);
            return Ok(None);
        }
        let agrees = |family: &Self, head: At| {
            let theirs = &family.after(head).data.permanent_residence;
            streets_agree(&data.permanent_residence, theirs)
        };
        let mut head = None;
        for candidate in heads.found.iter().copied() {
            let is_better =
                head.is_none() || self.work.has(Feature::NamesakeHeads) && agrees(self, candidate);
            if is_better && self.describes(named, candidate)? {
                if agrees(self, candidate) {
                    return Ok(Some(candidate));
                }
                head = Some(candidate);
            }
        }
        let mut across = self.heads_across_reforms(at, named)?;
        // A head at another street address is the last resort, as under the form's own code.
        if head.is_some() || across.found.iter().any(|it| agrees(self, *it)) {
            across.found.retain(|it| agrees(self, *it));
        }
        if let [only] = across.found[..] {
            return Ok(Some(only));
        }
        if across.found.len() > 1 {
            // The address does not tell the households of two former wards apart.
            self.flag(at, FindingCode::HouseholdAddressDiffers, ADDRESS);
        } else if head.is_some() {
            return Ok(head);
        } else if heads.is_partial || across.is_partial {
            self.work.cut_short(Search::Household);
        } else if !heads.found.is_empty() || self.names_former_head(at, named)? {
            self.flag(at, FindingCode::RelativeContradicted, HEAD);
        }
        Ok(None)
    }
}
