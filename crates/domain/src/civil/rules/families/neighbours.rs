//! Finds the records that the rules can read together with a given one.

use std::collections::BTreeSet;

use super::Family;
use super::heads::Streets;
use super::household::claims_headship;
use crate::civil::entered::as_entered;
use crate::engine::rules::candidates::Search;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::Work;
use crate::indexes::Term;
use crate::person::rules::earlier_record;
use crate::{Finding, Household, PersonId, PersonVersion, ViewFault};

/// Returns the records that these versions link or name, those that name them, and their namesakes.
/// Members of a household are not among them.
pub(crate) fn neighbours(
    work: &Work<'_>,
    versions: &[&PersonVersion],
) -> Result<BTreeSet<PersonId>, ViewFault> {
    let mut nothing = Change::default();
    let family = Family::new(work, &mut nothing);
    let (mut persons, mut pins, mut searches) = (BTreeSet::new(), BTreeSet::new(), Vec::new());
    for version in versions {
        let data = as_entered(version);
        persons.extend(version.links.iter().map(|link| link.person));
        persons.extend(version.listed().iter().map(|listed| listed.head));
        let head = data.household.as_ref().and_then(Household::head);
        let relatives = [&data.father, &data.mother, &data.spouse];
        let named = relatives.into_iter().flatten().chain(head);
        pins.extend(named.filter_map(|relative| relative.pin));

        let merged = version.closed_records().filter_map(|link| link.pin);
        let mut terms = Vec::from_iter(merged.chain(version.pin).map(Term::of_named));
        terms.push(Term::of_listed(version.person));
        terms.extend(Term::of_identity(&data));
        terms.extend(earlier_record::terms_across_reforms(work, &data));
        persons.extend(version.findings.iter().filter_map(Finding::duplicate));
        let recoded = family.under_other_wards(&data);
        for form in recoded.iter().chain([&*data]) {
            searches.extend(family.searches_for_heads(form, Streets::Own));
        }
        if claims_headship(version) {
            terms.extend(family.members_terms(&data, &data.name));
        }
        searches.extend(terms.into_iter().map(|term| (term, Search::Relatives)));
    }
    searches.sort_unstable();
    searches.dedup();
    persons.extend(family.find(&searches)?);
    for pin in pins {
        persons.extend(family.holder(pin)?);
    }
    Ok(persons)
}
