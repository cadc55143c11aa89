//! Finds the registration of a marriage to a foreigner, which has no link.

use banyan_domain::{CommandName, PersonVersion, VersionNumber, ViewFault};
use banyan_storage::ReadView;

/// The version that registered a marriage to the spouse whom the record names but has no link to.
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
        view.visit_history(person.person, VersionNumber(0), |version| {
            if version.data.spouse.is_none() {
                found = None;
            } else if version.provenance.command == CommandName::RegisterMarriage {
                let is_linked = version
                    .links
                    .iter()
                    .any(|it| it.recorded == version.version);
                found = (!is_linked).then_some(version);
            }
            true
        })?;
    }
    Ok(found)
}
