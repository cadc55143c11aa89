//! Notices a death or a marriage that cites the certificate of another one.

use std::collections::BTreeMap;

use super::documents::corrected_entry;
use crate::engine::gates::Feature;
use crate::indexes::certificate_term;
use crate::mistakes::Standing;
use crate::person::state::history;
use crate::values::limits::TERM_RECORDS_MAX;
use crate::{CommandName, Mutation, PersonVersion, View, ViewFault};

/// Whether the uncommitted `mutations` cite a certificate on which other persons' event rests.
///
/// # Errors
/// The state could not be read.
pub fn cites_used_certificate(view: &dyn View, mutations: &[Mutation]) -> Result<bool, ViewFault> {
    let mut citing = Vec::new();
    for mutation in mutations {
        if let Mutation::PutVersion(version) = mutation {
            let entry = corrected_entry(view, version)?;
            let entry = entry.as_ref().unwrap_or(&**version);
            citing.push(entry.with_right_document([&**version]));
        }
    }
    let parties = citing.iter();
    let parties = Vec::from_iter(parties.filter_map(|it| Some((it, certificate_term(it)?))));
    let Some(&(new, term)) = parties.first() else {
        return Ok(false);
    };
    if !Feature::CitedCertificates.is_on(view.features()?) {
        return Ok(false);
    }
    // Two provinces may use one office code, and neither learns the other's numbers.
    let units = view.units()?;
    let province = |version: &PersonVersion| version.form_key(units).area;
    let is_same_book = |old: &PersonVersion| {
        let areas = province(old).zip(province(new));
        certificate_term(old) == Some(term) && areas.is_none_or(|(old, new)| old == new)
    };
    let first = view.first_by_term(&term)?;
    let others = view.others_by_term(&term, TERM_RECORDS_MAX)?;
    let mut events = BTreeMap::new();
    for person in first.into_iter().chain(others) {
        let is_party = parties.iter().any(|(party, _)| party.person == person);
        let versions = history(view, person)?;
        if versions.first().is_none_or(PersonVersion::is_closed) {
            continue;
        }
        let entries = versions
            .iter()
            .map(|old| old.with_right_document(&versions));
        for old in entries.filter(|old| is_same_book(old)) {
            let key = (old.provenance.position, old.key);
            let event: &mut Earlier = events.entry(key).or_default();
            event.has_others |= !is_party;
            event.is_taken_back |= is_taken_back(&old, &versions);
        }
    }
    Ok(events.values().any(|it| it.has_others && !it.is_taken_back))
}

/// What the records of an earlier event say about it.
#[derive(Default)]
struct Earlier {
    has_others: bool,
    is_taken_back: bool,
}

/// `versions` are those of the event's record.
fn is_taken_back(event: &PersonVersion, versions: &[PersonVersion]) -> bool {
    // An annulment below feature level 4 names no version.
    let annuls = |later: &PersonVersion| later.version > event.version && later.death.is_none();
    Standing::of(event, versions) == Standing::Reverted
        || event.provenance.command == CommandName::RecordDeath && versions.iter().any(annuls)
}
