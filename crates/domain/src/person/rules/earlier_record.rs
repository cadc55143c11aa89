//! Finds an earlier record made from the same document, or probably of the same person.

use std::collections::BTreeSet;

use super::plausibility::{PREGNANCY_DAYS_MIN, TWIN_DAYS_MAX};
use crate::engine::gates::Feature;
use crate::engine::rules::candidates::Search;
use crate::engine::rules::work::Work;
use crate::indexes::Term;
use crate::indexes::book::{book_year, book_year_of, in_book};
use crate::law::policy::is_at_home;
use crate::person::state::history;
use crate::units::Area;
use crate::{
    AreaCode, BirthDate, CalendarDate, Command, FormKey, Locality, Office, PersonData, PersonId,
    PersonName, PersonVersion, Place, RelatedPerson, RelationshipRole, Role, SourceDocument,
    Timestamp, VersionNumber, ViewFault, WardCode, fold,
};

/// Probable duplicates that one registration flags.
const CANDIDATES_MAX: usize = 3;
const DAY_MS: i64 = 86_400_000;

/// The person already registered from the command's document, which describes `data`
/// (`docs/guides/registry.md#jurisdiction`).
pub(crate) fn of_document(
    work: &Work<'_>,
    data: &PersonData,
) -> Result<Option<PersonId>, ViewFault> {
    let head = &work.envelope.head;
    let year = book_year(&head.document, work.day_received());
    let source = (&work.envelope.actor.role, &head.office, &head.document);
    holder(work, source, year, data, None)
}

/// Another person who is registered from the document of a record's `first` version.
pub(crate) fn of_same_document(
    work: &Work<'_>,
    first: &PersonVersion,
) -> Result<Option<PersonId>, ViewFault> {
    let from = &first.provenance;
    let source = (&from.actor.role, &from.office, &from.document);
    holder(
        work,
        source,
        book_year_of(first),
        &first.data,
        Some(first.person),
    )
}

fn holder(
    work: &Work<'_>,
    (role, office, document): (&Role, &Office, &SourceDocument),
    year: Option<u16>,
    data: &PersonData,
    except: Option<PersonId>,
) -> Result<Option<PersonId>, ViewFault> {
    let units = work.view.units()?;
    let year = year.filter(|_| work.has(Feature::YearlyBooks));
    let key = FormKey::of(units, role, office, document);
    let own = in_book(key, year, work.features.level);
    let mut areas = vec![own.area];
    if let Some(area) = role.area() {
        areas.push(None);
        let merged = units.origins_around(area).iter().copied().map(Some);
        areas.extend(merged.filter(|area| *area != own.area));
    }
    for &area in &areas {
        if let Some(person) = work.view.person_by_form(&FormKey {
            area,
            ..own.clone()
        })? && Some(person) != except
        {
            return Ok(Some(person));
        }
    }
    let term = Term::of_document(office, document);
    for person in work.candidates(&term, Search::Document)? {
        if Some(person) == except {
            continue;
        }
        let first = work.version_at(person, VersionNumber(1))?;
        let first = first.with_right_document(work.history(person)?.iter());
        let source = &first.provenance;
        let is_corrected = Term::of_document(&source.office, &source.document) != term;
        let entered_in = first.form_key(units).area;
        let is_home = |area: AreaCode| {
            is_at_home(
                work.units,
                data,
                work.units.province_around(area),
                work.today(),
            )
        };
        let is_other_year = year
            .zip(book_year_of(&first))
            .is_some_and(|it| it.0 != it.1);
        let is_own_book =
            areas.contains(&entered_in) || own.area.is_none() && entered_in.is_some_and(is_home);
        // Another province's or year's use of the number, or one that has been corrected, counts
        // only if it describes the same person.
        let newest = work.record(person)?;
        let is_same = is_own_book && !is_other_year && !is_corrected
            || resembles(&first.data, data)
            || resembles(&newest.data, data);
        if is_same && !newest.is_voided() {
            return Ok(Some(person));
        }
    }
    Ok(None)
}

/// The existing records that probably belong to the person being registered.
pub(crate) fn of_person(work: &Work<'_>, new: &PersonVersion) -> Result<Vec<PersonId>, ViewFault> {
    if new.is_test() {
        return Ok(Vec::new());
    }
    let mut found = matching(work, &new.data, &[])?;
    if matches!(
        work.envelope.command,
        Command::RegisterBirth(_) | Command::BirthWithPin(..)
    ) {
        add_similar(
            &mut found,
            &children_of_mother(work, &new.data)?,
            &new.data,
            &[],
        );
    }
    Ok(found)
}

/// The records for which a queued birth is held, other than those in `except`.
///
/// Unlike [`of_person`], this also finds a similar birth date by the mother's name. That takes
/// a look-up for each date, which would slow down every direct registration.
pub(crate) fn of_queued_birth(
    work: &Work<'_>,
    new: &PersonData,
    except: &[PersonId],
) -> Result<Vec<PersonId>, ViewFault> {
    let mut others = children_of_mother(work, new)?;
    if work.has(Feature::SimilarBirthDates)
        && let (Some(mother), Some(born)) = (&new.mother, new.birth_date.day())
    {
        for term in Term::of_births(&new.name, &mother.name, &mistyped_dates(born)) {
            for person in work.candidates(&term, Search::Namesakes)? {
                others.push(work.record(person)?);
            }
        }
    }
    let mut found = matching(work, new, except)?;
    add_similar(&mut found, &others, new, except);
    Ok(found)
}

/// The records that the mother's PIN leads to: her linked children, and those that only name her.
pub(crate) fn children_of_mother(
    work: &Work<'_>,
    data: &PersonData,
) -> Result<Vec<PersonVersion>, ViewFault> {
    let pin = data.mother.as_ref().and_then(|it| it.pin);
    let Some(pin) = pin.filter(|_| work.has(Feature::SimilarBirthDates)) else {
        return Ok(Vec::new());
    };
    let mut persons = Vec::from_iter(work.candidates(&Term::of_named(pin), Search::Relatives)?);
    if let Some(mother) = work.person(&pin)? {
        let children = mother
            .links
            .iter()
            .filter(|it| it.tie == RelationshipRole::Child);
        persons.extend(children.map(|it| it.person));
    }
    persons.into_iter().map(|it| work.record(it)).collect()
}

/// Adds those of `others` that have the newborn's name and mother, and a similar birth date.
fn add_similar(
    found: &mut Vec<PersonId>,
    others: &[PersonVersion],
    new: &PersonData,
    except: &[PersonId],
) {
    for other in others {
        let person = other.merged_into().unwrap_or(other.person);
        if found.len() < CANDIDATES_MAX
            && other.data.name.folded() == new.name.folded()
            && other.data.mother.is_some()
            && are_similar(other.data.birth_date, new.birth_date)
            && !are_distinct(&other.data, new)
            && !other.is_voided()
            && !other.is_test()
            && !except.contains(&person)
            && !found.contains(&person)
        {
            found.push(person);
        }
    }
}

/// Whether two birth dates are too close for two pregnancies, or one typing error apart.
fn are_similar(one: BirthDate, other: BirthDate) -> bool {
    let (Some(one), Some(other)) = (one.day(), other.day()) else {
        return one.year() == other.year();
    };
    one.max(other) < one.min(other).days_later(PREGNANCY_DAYS_MIN)
        || mistyped_dates(one).contains(&other)
}

/// The dates within a week, ten days, a month or a year away, and with day and month exchanged.
fn mistyped_dates(date: CalendarDate) -> Vec<CalendarDate> {
    let (year, month, day) = (date.year(), date.month(), date.day());
    let midnight = date.midnight_in_viet_nam().get();
    let offsets = (1..=i64::from(TWIN_DAYS_MAX))
        .chain([10])
        .flat_map(|it| [-it, it]);
    let near = offsets.map(|it| CalendarDate::in_viet_nam(Timestamp(midnight + it * DAY_MS)));
    let parts = [
        (year, month - 1, day),
        (year, month + 1, day),
        (year - 1, month, day),
        (year + 1, month, day),
        (year, day, month),
    ];
    let valid = parts
        .into_iter()
        .filter_map(|(year, month, day)| CalendarDate::new(year, month, day).ok());
    near.chain(valid).collect()
}

/// The records that probably describe the same person as `new`, other than those in `except`.
pub(crate) fn matching(
    work: &Work<'_>,
    new: &PersonData,
    except: &[PersonId],
) -> Result<Vec<PersonId>, ViewFault> {
    let mut found = Vec::new();
    let max = if work.has(Feature::SeveralEarlierRecords) {
        CANDIDATES_MAX
    } else {
        1
    };
    let own = Term::of_identity(new);
    for term in own.iter().copied().chain(terms_across_reforms(work, new)) {
        for person in work.candidates(&term, Search::Namesakes)? {
            let other = work.record(person)?;
            // A former name or address is withheld from other areas.
            let is_known =
                work.may_see_all(&other) || Term::of_identity(&other.data).contains(&term);
            let person = other.merged_into().unwrap_or(person);
            if is_known
                && (own.contains(&term) || has_shared_ward(work, &other, new)?)
                && !other.is_voided()
                && !are_distinct(&other.data, new)
                && !except.contains(&person)
                && !found.contains(&person)
            {
                found.push(person);
            }
            if found.len() == max {
                return Ok(found);
            }
        }
    }
    Ok(found)
}

/// The identity terms of `data` under the other codes that its ward has, or had before a reform.
pub(crate) fn terms_across_reforms(work: &Work<'_>, data: &PersonData) -> Vec<Term> {
    if !work.has(Feature::DuplicatesAcrossReforms) {
        return Vec::new();
    }
    let others = other_ward_codes(work, &home(data)).into_iter();
    others.map(|it| Term::of_resident(data, it)).collect()
}

/// The other codes that the ward of a place has, or had before a reform.
pub(crate) fn other_ward_codes(work: &Work<'_>, place: &Place) -> BTreeSet<WardCode> {
    let mut codes = BTreeSet::new();
    if work.units.last_reform().is_some() {
        for ward in work.units.possible_wards(place) {
            codes.extend(Area::new(work.units, Some(ward)).source_wards());
        }
    }
    codes.retain(|it| Some(*it) != place.ward);
    codes
}

/// Whether `other` may have lived in the ward of `new`. A term does not show that, because a reform
/// can give a code to another area.
fn has_shared_ward(
    work: &Work<'_>,
    other: &PersonVersion,
    new: &PersonData,
) -> Result<bool, ViewFault> {
    let wards = work.units.possible_wards(&home(new));
    let shares = |version: &PersonVersion| {
        let theirs = work.units.possible_wards(&home(&version.data));
        theirs.iter().any(|it| wards.contains(it))
    };
    Ok(shares(other)
        || work.may_see_all(other) && history(work.view, other.person)?.iter().any(shares))
}

fn home(data: &PersonData) -> Place {
    Locality::of(&data.permanent_residence, &data.birth_registration_place).place()
}

/// Whether `holder` is a record of the same person from an import that was undone.
pub(crate) fn releases_pin(
    work: &Work<'_>,
    holder: PersonId,
    new: &PersonData,
) -> Result<bool, ViewFault> {
    let released = work
        .view
        .version(holder)?
        .filter(|it| it.is_voided() && it.revision.releases_pin);
    // An open request to reinstate the record must be decided first.
    let released = released.filter(|it| it.revision.request.is_none());
    Ok(released.is_some_and(|old| {
        let old = crate::civil::entered::as_entered(&old);
        (old.birth_date, old.sex, old.name.folded()) == (new.birth_date, new.sex, new.name.folded())
            && !are_distinct(&old, new)
    }))
}

/// Whether two entries of one document number describe one person, allowing for a typing error.
fn resembles(one: &PersonData, other: &PersonData) -> bool {
    one.name.folded() == other.name.folded() && one.birth_date.year() == other.birth_date.year()
        || one.birth_date == other.birth_date && fold(one.name.given()) == fold(other.name.given())
}

/// Whether something tells apart two records that share an identity term.
fn are_distinct(one: &PersonData, other: &PersonData) -> bool {
    let parents = [(&one.father, &other.father), (&one.mother, &other.mother)];
    let parents = parents.map(|(one, other)| Some(is_same_parent(one.as_ref()?, other.as_ref()?)));
    let households = [one, other].map(|data| data.household.as_ref().and_then(|it| it.number()));
    // A name, a year and a ward are weak evidence, so another household outweighs them.
    let are_neighbours = one.birth_date.day().is_none()
        && !parents.contains(&Some(true))
        && matches!(households, [Some(one), Some(other)] if one != other);
    parents.contains(&Some(false)) || are_neighbours || differ_in_tone(&one.name, &other.name)
}

fn is_same_parent(one: &RelatedPerson, other: &RelatedPerson) -> bool {
    one.pin.is_some() && one.pin == other.pin || one.name.folded() == other.name.folded()
}

/// Twins are often named like Thúy and Thủy. A name typed without any diacritics fits both.
fn differ_in_tone(one: &PersonName, other: &PersonName) -> bool {
    one.folded() == other.folded()
        && PersonName::spelling(one.given()) != PersonName::spelling(other.given())
        && !one.full().is_ascii()
        && !other.full().is_ascii()
}
