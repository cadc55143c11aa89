//! What must stand in the indexes because of what a person's versions say, and sums of such entries.

use std::collections::BTreeSet;

use banyan_domain::engine::Feature;
use banyan_domain::indexes::{
    Term, certificate_term, corrected_terms, document_key, number_terms, registered_term,
    row_terms, search_entries,
};
use banyan_domain::person::all_data;
use banyan_domain::statistics::Census;
use banyan_domain::{
    CountryCode, DistrictCode, FeatureLevel, HouseholdId, Link, NameKey, PersonId, PersonVersion,
    Place, ProvinceCode, Text, Units, WardCode,
};

use serde::{Deserialize, Serialize};

use super::{Invariant, Whole};
use crate::state::schema::{self, search};

/// An entry of an index.
pub(super) struct Entry {
    pub(super) key: Vec<u8>,
    pub(super) value: Vec<u8>,
}

/// All entries that lead to a person. `kept` is the record into which it was merged.
///
/// The result for a released `level` must never change.
pub(super) fn entries_of(
    units: &Units,
    level: FeatureLevel,
    whole: &Whole,
    kept: Option<&PersonVersion>,
) -> Vec<Entry> {
    let newest = &whole.newest;
    let person = newest.person;
    let to = |person: PersonId, key: &[u8]| Entry {
        key: key.to_vec(),
        value: person.get().to_be_bytes().to_vec(),
    };
    let to_person = |key: &[u8]| to(person, key);
    let listed = |key: &[u8]| Entry {
        key: key.to_vec(),
        value: Vec::new(),
    };
    let leads_to = newest.merged_into().unwrap_or(person);
    let pins = whole.pins.iter();
    let pins = pins.map(|pin| to(leads_to, &schema::pin_key(pin)));
    let mut entries: Vec<Entry> = pins.collect();
    if !newest.is_voided() {
        let versions = whole.earlier.iter().chain([newest]);
        let form = document_key(&whole.first().with_right_document(versions), units, level);
        entries.push(to_person(&schema::form_key(&form)));
    }
    let officer = newest.officer.as_ref();
    entries.extend(officer.map(|principal| to_person(&schema::officer_key(principal))));
    if level >= FeatureLevel::RELEASE_0_2 {
        entries.extend(level_two_entries(whole, level));
    }
    if newest.is_test() {
        return entries;
    }
    let tasks = newest.tasks().into_iter();
    entries.extend(tasks.map(|task| listed(&schema::task_key(&task, person))));
    if newest.is_voided() {
        return entries;
    }
    let data = &newest.data;
    // Of a merged person the record that stays may have got the card.
    let card = data
        .cmnd
        .filter(|cmnd| kept.is_none_or(|kept| kept.data.cmnd != Some(*cmnd)));
    entries.extend(card.map(|cmnd| to_person(&schema::cmnd_key(&cmnd))));
    if newest.is_closed() {
        return entries;
    }
    let names = NameKey::to_index(&data.name, data.birth_date, level).into_iter();
    entries.extend(names.map(|name| listed(&schema::name_key(&name, person))));
    if newest.awaits_number() {
        entries.push(listed(&schema::due_key(person)));
    }
    let domicile = Census(level).domicile(newest);
    entries.extend(domicile.map(|domicile| listed(&schema::domicile_key(&domicile, person))));
    entries
}

/// Terms and quality counts appear as one entry per person, unlike their stored form.
fn level_two_entries(whole: &Whole, level: FeatureLevel) -> Vec<Entry> {
    let (newest, source) = (&whole.newest, &whole.first().provenance);
    let mut terms = BTreeSet::from([Term::of_document(&source.office, &source.document)]);
    let mut entries = Vec::new();
    let mut add = |key, value| entries.push(Entry { key, value });
    if !newest.is_test() {
        let earlier = || whole.earlier.iter().map(|it| &*it.data);
        terms.extend(earlier().chain([&*newest.data]).flat_map(Term::of_identity));
        terms.extend(row_terms(level, whole.first()));
        let named = whole.earlier.iter().chain([newest]).flat_map(all_data);
        for (key, value) in search_entries(level, newest, named) {
            add(search::key(&key), search::value(&value));
        }
        let (locality, measures) = Census(level).quality(newest);
        for measure in measures {
            add(search::quality_key(&locality), vec![measure.0]);
        }
    }
    if level >= FeatureLevel::RELEASE_0_3 {
        terms.extend(&whole.family);
    }
    if level >= Feature::StreetTerms.level() {
        terms.extend(whole.earlier.iter().chain([newest]).flat_map(number_terms));
    }
    if level >= Feature::HouseholdNumbers.level() {
        terms.extend(
            whole
                .earlier
                .iter()
                .chain([newest])
                .filter_map(registered_term),
        );
    }
    let versions = whole.earlier.iter().chain([newest]);
    if level >= Feature::CitedCertificates.level() {
        terms.extend(versions.clone().filter_map(certificate_term));
        for correction in versions.clone() {
            if let Some(event) = correction.revision.corrects_document
                && let Some(made) = whole.earlier.iter().find(|it| it.version == event)
            {
                terms.extend(corrected_terms(made, correction));
            }
        }
    }
    terms.extend(versions.filter_map(|it| Some(Term::of_import(it.entering_update()?.id))));
    for term in terms {
        add(search::term_key(&term, newest.person), Vec::new());
    }
    entries
}

/// The promise about an index; none for one that only counts.
pub(super) const fn promise_of(tag: u8) -> Option<Invariant> {
    match tag {
        schema::PIN => Some(Invariant::NumbersLeadHome),
        schema::CMND => Some(Invariant::CardsLeadHome),
        schema::FORM => Some(Invariant::FormsLeadHome),
        schema::NAME | search::SEARCH => Some(Invariant::NamesAreIndexed),
        schema::DOMICILE => Some(Invariant::DomicilesAreIndexed),
        schema::DUE => Some(Invariant::DueIsListed),
        schema::TASK => Some(Invariant::TasksAreListed),
        schema::OFFICER => Some(Invariant::OfficersLeadHome),
        _ => None,
    }
}

/// To whom an entry leads.
pub(super) fn person_of(tag: u8, key: &[u8], value: &[u8]) -> Option<PersonId> {
    let bytes = match tag {
        schema::NAME | schema::DOMICILE | schema::DUE | schema::TASK | search::SEARCH => {
            key.last_chunk::<8>()?
        }
        _ => value.first_chunk::<8>()?,
    };
    Some(PersonId(u64::from_be_bytes(*bytes)))
}

/// The other half of a link, as the other record must have it.
pub(super) fn half_of(person: &PersonVersion, link: &Link) -> Link {
    Link {
        tie: link.tie.reverse(),
        person: person.person,
        ..link.clone()
    }
}

/// A sum over entries that does not depend on their order. Two that are equal stand for the same entries: each is 128 bits of BLAKE3.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Sum {
    pub(super) entries: u64,
    hashes: u128,
}

impl Sum {
    pub(super) fn add(&mut self, key: &[u8], value: &[u8]) {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&[key.len().to_le_bytes()[0]]);
        hasher.update(key).update(value);
        self.add_hash(&hasher);
    }

    /// Adds the same entry `times` times.
    pub(super) fn add_times(&mut self, key: &[u8], value: &[u8], times: u32) {
        let mut one = Self::default();
        one.add(key, value);
        self.join(Self {
            entries: times.into(),
            hashes: one.hashes.wrapping_mul(times.into()),
        });
    }

    /// Adds the entries of another sum.
    pub(super) fn join(&mut self, other: Self) {
        self.entries += other.entries;
        self.hashes = self.hashes.wrapping_add(other.hashes);
    }

    /// A link of that person.
    pub(super) fn add_link(&mut self, whose: PersonId, link: &Link) {
        let mut hasher = blake3::Hasher::new();
        for person in [whose, link.person] {
            hasher.update(&person.get().to_le_bytes());
        }
        hasher.update(&link.tie.code().to_le_bytes());
        hasher.update(link.since.to_string().as_bytes());
        hasher.update(&[u8::from(link.from_forms)]);
        if let Some(end) = &link.ended {
            hasher.update(&end.how.code().to_le_bytes());
            hasher.update(end.date.to_string().as_bytes());
        }
        self.add_hash(&hasher);
    }

    /// Somebody who is registered in a household at a place, or was at the end. A member from a form
    /// has no place: their address need not be written like the household's.
    pub(super) fn add_member(
        &mut self,
        household: HouseholdId,
        whose: PersonId,
        place: Option<&Place>,
        gone: bool,
    ) {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&[u8::from(gone), u8::from(place.is_some())]);
        let unstated = Place::default();
        let place = place.unwrap_or(&unstated);
        hasher.update(&household.get().to_le_bytes());
        hasher.update(&whose.get().to_le_bytes());
        let detail = place.detail.as_ref().map(Text::as_str);
        let units = [
            place.province.as_ref().map(ProvinceCode::as_str),
            place.district.as_ref().map(DistrictCode::as_str),
            place.ward.as_ref().map(WardCode::as_str),
            place.country.as_ref().map(CountryCode::as_str),
        ];
        for part in units.into_iter().chain([detail]) {
            // No text holds a zero.
            hasher.update(part.unwrap_or_default().as_bytes());
            hasher.update(&[0]);
        }
        self.add_hash(&hasher);
    }

    fn add_hash(&mut self, hasher: &blake3::Hasher) {
        let hash = hasher.finalize();
        let first = hash.as_bytes().first_chunk::<16>();
        self.entries += 1;
        self.hashes = self
            .hashes
            .wrapping_add(first.map_or(0, |first| u128::from_le_bytes(*first)));
    }
}
