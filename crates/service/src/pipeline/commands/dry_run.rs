//! Keeps dry runs from confirming guesses about records outside the caller's area.

use banyan_domain::law::Rule;
use banyan_domain::{
    Accepted, ApplyContext, CalendarDate, Envelope, FindingCode, Mutation, Outcome, PersonId, Pin,
    Rejection, View as _, ViewFault, persons_concerned,
};
use banyan_storage::ReadView;
use banyan_wire::v1;

use super::effects::Reader;

/// Removes the findings that rest on records which the caller cannot read in full. Returns the
/// probable duplicates whose findings stay, for the access record.
pub(super) fn withhold_findings(
    view: &ReadView,
    envelope: &Envelope,
    mutations: &[Mutation],
    outcome: &mut Outcome,
) -> Result<Vec<PersonId>, ViewFault> {
    let subject = mutations.iter().find_map(|mutation| match mutation {
        Mutation::PutVersion(version) => Some(version),
        _ => None,
    });
    let (Some(subject), Ok(Accepted::Version(made))) = (subject, &mut outcome.result) else {
        return Ok(Vec::new());
    };
    let reader = Reader::new(
        view,
        &envelope.actor,
        CalendarDate::in_viet_nam(outcome.time),
    )?;
    let reads = |pin: Option<Pin>| {
        let holder = pin.map_or(Ok(None), |pin| view.person_by_pin(&pin))?;
        holder.map_or(Ok(true), |person| {
            reader.record(person).map(|it| it.is_some())
        })
    };
    let (data, is_new) = (&subject.data, subject.version.get() == 1);
    let (mut shown, mut duplicates) = (Vec::new(), Vec::new());
    for finding in made.findings.drain(..) {
        let relative = match finding.field.as_str() {
            "father" => data.father.as_ref(),
            "spouse" => data.spouse.as_ref(),
            "mother" | "birth_date" => data.mother.as_ref(),
            _ => data
                .household
                .as_ref()
                .and_then(|household| household.head()),
        };
        let is_shown = match finding.duplicate() {
            Some(other) if is_new => {
                let is_readable = reader.record(other)?.is_some();
                duplicates.extend(is_readable.then_some(other));
                is_readable
            }
            _ if finding.code.is_of_family()
                || finding.code == FindingCode::HeadNotFound
                || is_new && finding.code == FindingCode::BirthsTooClose =>
            {
                reads(relative.and_then(|it| it.pin))?
            }
            _ => true,
        };
        shown.extend(is_shown.then_some(finding));
    }
    made.findings = shown;
    Ok(duplicates)
}

/// Says whom each cause of a rejection is about.
pub(super) fn name_persons(
    view: &ReadView,
    context: &ApplyContext,
    envelope: &Envelope,
    strangers: &[PersonId],
    rejection: &Rejection,
    rejected: &mut v1::Rejected,
) -> Result<(), ViewFault> {
    let rules = match rejection {
        Rejection::LinkRefused { rules } | Rejection::ResidenceRefused { rules } => &rules[..],
        _ => &[],
    };
    for (at, cause) in rejected.causes.iter_mut().enumerate() {
        let rule = rules.get(at).copied();
        let mut persons = persons_concerned(view, context, envelope, rejection, rule)?;
        // If a readable record explains the refusal, it reveals nothing about the other one.
        if persons.len() > 1 && matches!(rule, Some(Rule::OneSpouse | Rule::BothLive)) {
            persons.retain(|(_, person)| !strangers.contains(person));
        }
        cause.persons = persons.into_iter().map(|(path, _)| path).collect();
    }
    Ok(())
}
