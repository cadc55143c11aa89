//! Finds the registration of a marriage to a foreigner, which has no link.

use banyan_domain::{CommandName, PersonVersion, ViewFault};
use banyan_storage::ReadView;

use crate::mistakes::amendments::visit_standing;

/// The version that registered a marriage to the spouse whom the record names but has no link to.
/// Its `since` is the marriage's date as corrected.
pub(super) fn to_foreigner(
    view: &ReadView,
    person: &PersonVersion,
) -> Result<Option<PersonVersion>, ViewFault> {
    let mut found = None;
    if person
        .data
        .spouse
        .as_ref()
        .is_some_and(|it| it.pin.is_none())
    {
        visit_standing(view, person, |before, version, since| {
            if version.data.spouse.is_none() {
                found.take_if(|_| before.is_some_and(|it| it.data.spouse.is_some()));
            } else if version.provenance.command == CommandName::RegisterMarriage {
                let is_linked = version
                    .links
                    .iter()
                    .any(|it| it.recorded == version.version);
                found = (!is_linked).then(|| PersonVersion {
                    since,
                    ..version.clone()
                });
            }
        })?;
    }
    Ok(found)
}
