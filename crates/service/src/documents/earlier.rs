//! Keeps a document valid when an upgrade has only added to what it states.

use banyan_document::{Kind, Subject};
use banyan_domain::legacy::UPGRADE_PRINCIPAL;
use banyan_domain::{
    MaritalStatus, PersonData, PersonId, PersonVersion, RelatedPerson, VersionNumber, ViewFault,
    fold,
};
use banyan_storage::ReadView;
use banyan_wire::v1::DocumentFact;

use super::facts::Stated;

const OVER: &str = "divorced_or_widowed";

/// Groups of facts that a document may lack without being wrong: releases before 0.4.0 printed
/// none of them, a parent may be registered later, and a household may get its number later.
const DETAILS: [&[&str]; 6] = [
    &["household_number"],
    &["father_birth_date"],
    &["mother_birth_date"],
    &["father_pin"],
    &["mother_pin"],
    &[
        "member_birth_date",
        "member_pin",
        "temporary_from_date",
        "temporary_until_date",
    ],
];

/// The facts in full, and then without each combination of the groups of [`DETAILS`] and
/// [`Stated::added`].
pub(super) fn without_details(stated: Stated) -> Vec<Stated> {
    let added = stated.added.clone();
    let mut all = vec![stated];
    for group in DETAILS.into_iter().chain([added.as_slice()]) {
        let fewer = Vec::from_iter(all.iter().filter_map(|whole| {
            let mut rest = whole.clone();
            rest.facts.retain(|it| !group.contains(&it.name.as_str()));
            (rest.facts.len() < whole.facts.len()).then_some(rest)
        }));
        all.extend(fewer);
    }
    all
}

/// Words a PIN notice's marital status as releases before 0.4.0 did. Returns whether it applies.
pub(super) fn unrefine_status(
    kind: &Kind,
    person: &PersonVersion,
    facts: &mut [DocumentFact],
) -> bool {
    let is_over = person.data.marital_status == Some(MaritalStatus::DivorcedOrWidowed);
    let is_refined = |it: &&mut DocumentFact| {
        it.name == "marital_status" && ["widowed", "divorced"].contains(&it.value.as_str())
    };
    let status = facts.iter_mut().find(is_refined);
    let status = status.filter(|_| is_over && kind.subject == Subject::Pin);
    status.map(|it| it.value = OVER.into()).is_some()
}

/// Takes out of `facts` the family details that an upgrade has filled in, respelled or refined.
/// A value that it replaced was wrong, and still outdates the document.
pub(super) fn undo_additions(
    view: &ReadView,
    kind: &Kind,
    person: PersonId,
    facts: &mut Vec<DocumentFact>,
) -> Result<(), ViewFault> {
    let (mut before, mut changes) = (None, Vec::new());
    let mut is_refined = false;
    view.visit_history(person, VersionNumber(0), |version| {
        let from = &version.provenance;
        if let Some(before) = before.replace(family(&version.data))
            && from.actor.principal.as_str() == UPGRADE_PRINCIPAL
        {
            let mut ends = version.links.iter().filter_map(|it| it.ended.as_ref());
            is_refined |= before[3].1 == OVER && ends.any(|it| it.recorded == version.version);
            changes.extend(before.into_iter().zip(family(&version.data)));
        }
        true
    })?;
    for ((name, old), (_, new)) in changes.into_iter().rev() {
        if let Some(fact) = facts
            .iter_mut()
            .find(|it| it.name == name && it.value == new)
            && (old.is_empty() || old.is_ascii() && fold(&old) == fold(&new))
        {
            fact.value = old;
        }
    }
    if is_refined
        && let Some(status) = facts
            .iter_mut()
            .find(|it| it.name == "marital_status" && it.value == "widowed")
    {
        status.value = OVER.into();
        facts.retain(|it| it.name != "marriage_end_date");
    }
    facts.retain(|it| {
        !it.value.is_empty() || !kind.facts().any(|fact| fact == (it.name.as_str(), true))
    });
    Ok(())
}

fn family(data: &PersonData) -> [(&'static str, String); 4] {
    let name =
        |it: &Option<RelatedPerson>| it.as_ref().map(|it| it.name.full()).unwrap_or_default();
    let status = data.marital_status.map_or("", |it| it.label());
    [
        ("father", name(&data.father)),
        ("mother", name(&data.mother)),
        ("spouse", name(&data.spouse)),
        ("marital_status", status.to_lowercase()),
    ]
}
