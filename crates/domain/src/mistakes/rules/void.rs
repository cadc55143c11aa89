//! Voids a registration that was made in error. One officer asks, and another one decides.

use crate::civil::rules::reciprocal_links::{Others, half_of};
use crate::engine::gates::Feature;
use crate::engine::rules::candidates::Search;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::indexes::Term;
use crate::legacy::level_1::relative_fields;
use crate::mistakes::state::void_request::has_request_outside_undo;
use crate::person::rules::earlier_record;
use crate::person::told;
use crate::registers::rules as registers;
use crate::residence::rules::households::Households;
use crate::sharing::rules::two_officers;
use crate::{
    CommandName, EventKind, ImportId, LinkEnd, LinkEnding, Mutation, PersonVersion, Rejection,
    ViewFault, VoidRecord, VoidRule, VoidStep,
};

/// Subscribers to corrections learn of every step, and see the life status `VOIDED` at the last.
const EVENT: EventKind = EventKind::PersonCorrected;

pub(crate) fn decide(work: &Work<'_>, command: &VoidRecord) -> Decided {
    let current = match work.on_record(&command.whose)? {
        Ok(current) => current,
        Err(rejection) => return Ok(Err(rejection)),
    };
    let request = current.void_request();
    let rule = match (command.step, request) {
        _ if command.import.is_some() && has_request_outside_undo(work.view, &current)? => {
            Some(VoidRule::Touched)
        }
        (VoidStep::Request, Some(_)) => Some(VoidRule::AlreadyRequested),
        (VoidStep::Confirm, None) => {
            obstacle(work, &current, command.import)?.or(Some(VoidRule::NotRequested))
        }
        (VoidStep::Withdraw, None) => Some(VoidRule::NotRequested),
        (VoidStep::Withdraw, _) => None,
        _ => obstacle(work, &current, command.import)?,
    };
    if let Some(rule) = rule {
        return Ok(Err(Rejection::VoidRefused { rule }));
    }
    let mut version = work.successor(&current);
    match (command.step, request) {
        (VoidStep::Confirm, Some(request)) => {
            let asked_by = work.version_at(current.person, request)?.provenance.actor;
            if let Err(rejection) = two_officers::may_follow(work, &asked_by.principal)? {
                return Ok(Err(rejection));
            }
            return void(work, &current, version).map(Ok);
        }
        (VoidStep::Request, _) => {
            version.request_void();
            // A running migration may already have brought the record to level 4.
            let is_recorded = work.has(Feature::Reversals) || current.entered.is_some();
            version.revision.releases_pin = is_recorded && command.import.is_some();
        }
        _ => version.withdraw_void(),
    }
    Ok(Ok(Change::new(Vec::new(), Some(&current), version, EVENT)))
}

fn obstacle(
    work: &Work<'_>,
    current: &PersonVersion,
    import: Option<ImportId>,
) -> Result<Option<VoidRule>, ViewFault> {
    if import.is_some() {
        let versions = work.history(current.person)?;
        if versions
            .last()
            .and_then(|first| ImportId::of(&first.provenance))
            != import
        {
            return Ok(Some(VoidRule::OtherImport));
        }
        if is_touched(work, current, &versions)? {
            return Ok(Some(VoidRule::Touched));
        }
    }
    if current.closed_records().next().is_some() {
        return Ok(Some(VoidRule::HoldsAnother));
    }
    registers::void_obstacle(work.view, current)
}

/// Whether an office has changed the record, or used it in a register or household. Links to
/// other forms and the assignment of a PIN come with an import, and do not count.
fn is_touched(
    work: &Work<'_>,
    current: &PersonVersion,
    versions: &[PersonVersion],
) -> Result<bool, ViewFault> {
    use CommandName::{AllotPin, RegisterPerson, RequestVoid, VoidRecord, WithdrawVoid};
    let is_changed = versions.iter().any(|version| {
        // An upgrade, or the correction of a relative, is no use of this record.
        let is_derived = version.entered.iter().any(|it| it.is_derived);
        let follows = is_derived && version.provenance.command == CommandName::CorrectPerson;
        !follows
            && !matches!(
                version.provenance.command,
                RegisterPerson | AllotPin | RequestVoid | WithdrawVoid | VoidRecord
            )
    });
    let household = current
        .household()
        .map(|it| work.household(it))
        .transpose()?;
    let heads_registered = household.is_some_and(|it| {
        it.head() == Some(current.person) && it.members.iter().any(|member| !member.from_form)
    });
    Ok(is_changed || heads_registered || registers::is_in_use(work, current)?)
}

/// Closes the record and detaches it from its relatives, its household and its document.
fn void(
    work: &Work<'_>,
    current: &PersonVersion,
    mut version: PersonVersion,
) -> Result<Change, ViewFault> {
    let mut others = Others::default();
    let end = |recorded| LinkEnd {
        how: LinkEnding::Corrected,
        date: work.today().into(),
        recorded,
    };
    for (at, link) in current
        .links
        .iter()
        .enumerate()
        .filter(|(_, link)| !link.is_void())
    {
        let theirs = others.of(work, link.person)?;
        version.links[at].ended = Some(end(version.version));
        if let Some(there) = half_of(current, link, theirs) {
            if !work.has(Feature::DerivedFamily) {
                relative_fields::undo_widowhood(work, theirs, there, current)?;
            }
            theirs.links[there].ended = Some(end(theirs.version));
        }
        // What the relative's own form says stays, and is flagged.
        if !link.from_forms && !work.has(Feature::DerivedFamily) {
            relative_fields::forget(work, theirs, current, link.tie.reverse())?;
        }
    }
    if !work.has(Feature::DerivedFamily) {
        others.judge_marriages(work)?;
    }
    let versions = work.history(current.person)?;
    let mut terms: Vec<_> = versions
        .iter()
        .flat_map(|it| Term::of_identity(&it.data))
        .collect();
    for it in &versions {
        terms.extend(earlier_record::terms_across_reforms(work, &it.data));
    }
    terms.sort_unstable();
    terms.dedup();
    let mut namesakes = Vec::new();
    for term in terms {
        for person in work.candidates(&term, Search::Supplementary)? {
            namesakes.push(work.record(person)?.merged_into().unwrap_or(person));
        }
    }
    for sibling in earlier_record::children_of_mother(work, &current.data)? {
        let mut flags = sibling.findings.iter();
        if flags.any(|flag| flag.duplicate() == Some(current.person)) {
            namesakes.push(sibling.merged_into().unwrap_or(sibling.person));
        }
    }
    for person in namesakes {
        if person != current.person {
            let flags = &mut others.of(work, person)?.findings;
            flags.retain(|flag| flag.duplicate() != Some(current.person));
        }
    }
    let mut households = Households::default();
    households.leave(work, current)?;
    version.residence = None;
    version.findings = vec![told::voided()];
    let mut change = Change::new(Vec::new(), Some(current), version, EVENT);
    change.kin(others.changed());
    change.households = households;
    if let Some(first) = versions.last() {
        let form = work.document_key(&first.with_right_document(versions.iter()))?;
        change.then([Mutation::UnbindForm { form }]);
    }
    let cmnd = current.data.cmnd.filter(|_| !current.is_test());
    change.then(cmnd.map(|cmnd| Mutation::UnbindCmnd { cmnd }));
    Ok(change)
}
