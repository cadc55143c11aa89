//! Taking back the record of a death or disappearance: what was on record before holds again.

use crate::cards::{CardCause, CardView as _};
use crate::engine::command::AnnulDeath;
use crate::engine::command::provenance::{DocumentKind, LegalBasis, Provenance};
use crate::engine::command::rejection::Rejection;
use crate::engine::event::EventKind;
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::engine::state::view::ViewFault;
use crate::law::policy::Resource;
use crate::legacy::level_1;
use crate::person::record::Finding;
use crate::person::rules::findings::told_of_death;
use crate::person::version::PersonVersion;
use crate::residence::rules::permanent;
use crate::values::codes::FindingCode;
use crate::values::date::CalendarDate;
use crate::values::ids::VersionNumber;

pub(crate) fn decide(work: &Work<'_>, command: &AnnulDeath) -> Decided {
    let Some(current) = work.named(&command.whose)? else {
        return Ok(Err(Rejection::PersonNotFound));
    };
    let recorded = recorded(work, &current)?;
    if let Err(rejection) = fits(work, command, &current, recorded.as_ref()) {
        return Ok(Err(rejection));
    }
    if let Some(first) = recorded.as_ref().map(|it| &it.provenance.actor.principal)
        && let Err(rejection) = crate::sharing::rules::two_officers::may_follow(work, first)?
    {
        return Ok(Err(rejection));
    }

    let work = &work.counting_from(Some(since(&current, recorded.as_ref())));
    take_back(work, &current, recorded).map(Ok)
}

/// Restores what was on record before the death that the version `recorded` entered.
pub(crate) fn take_back(
    work: &Work<'_>,
    current: &PersonVersion,
    recorded: Option<PersonVersion>,
) -> Result<Change, ViewFault> {
    let before = match recorded.as_ref().map(|recorded| recorded.version.get()) {
        None | Some(0 | 1) => None,
        Some(recorded) => Some(work.version_at(current.person, VersionNumber(recorded - 1))?),
    };
    let before = before.filter(|before| before.death.is_some());
    let mut version = work.successor(current);
    version.death = None;
    version.death_recorded = None;
    if let Some(before) = before {
        let as_before = Finding {
            code: FindingCode::MissingAsBefore,
            field: String::from("death"),
        };
        let told = told_of_death(&before).filter(|told| *told != as_before);
        version
            .findings
            .extend(std::iter::once(as_before.clone()).chain(told));
        version.death = before.death;
        version.death_recorded = before.death_recorded;
    }
    if work.has(Feature::CardAfterAnnulledDeath)
        && version.death.is_none()
        && let Some(card) = work.view.delivered_card(current.person)?
        && card.cause == Some(CardCause::Death)
    {
        version
            .findings
            .push(Finding::new(FindingCode::CardStaysRevoked, "life_status"));
    }
    let households = permanent::follow_life(work, &version)?;
    let others = if work.has(Feature::DerivedFamily) {
        Vec::new()
    } else {
        level_1::death_links::restore(work, current, &mut version)?
    };
    let event = EventKind::DeathAnnulled;
    let mut change = Change::new(Vec::new(), Some(current), version, event);
    change.kin(others);
    change.households = households;
    let event = recorded.filter(|it| it.version.get() > 1 && work.has(Feature::Reversals));
    change.amends = event.map(|event| Box::new(super::reversal::Amends { event, date: None }));
    Ok(change)
}

/// From which day on somebody was on record as dead or missing.
fn since(current: &PersonVersion, recorded: Option<&PersonVersion>) -> CalendarDate {
    let recorded = recorded.unwrap_or(current);
    let written = CalendarDate::in_viet_nam(recorded.received());
    let date = current.death.as_ref().map(|death| death.date);
    date.map_or(written, |date| date.latest_by(written))
}

/// The version that recorded the death which a version tells of.
pub(crate) fn recorded(
    work: &Work<'_>,
    version: &PersonVersion,
) -> Result<Option<PersonVersion>, ViewFault> {
    let recorded = version.death_recorded;
    let recorded = recorded.map(|recorded| work.version_at(version.person, recorded));
    recorded.transpose()
}

/// What policy judges: the home as it was when the death was recorded, for whoever may correct the record could move it since.
pub(crate) fn judged<'a>(
    current: &'a PersonVersion,
    recorded: Option<&'a PersonVersion>,
    day: CalendarDate,
) -> Resource<'a> {
    Resource::Annulment {
        data: &recorded.unwrap_or(current).data,
        recorded_by: recorded.map(|recorded| &recorded.provenance.actor),
        day,
    }
}

fn fits(
    work: &Work<'_>,
    command: &AnnulDeath,
    current: &PersonVersion,
    recorded: Option<&PersonVersion>,
) -> Result<(), Rejection> {
    work.allowed(&judged(current, recorded, work.today()))?;
    if current.version != command.expected_version {
        return Err(Rejection::VersionConflict {
            current: current.version,
        });
    }
    if current.death.is_none() {
        return Err(Rejection::PersonNotDeceased);
    }
    let document = work.envelope.head.document.kind;
    if document.annuls_death(recorded.is_none_or(declared_by_court)) {
        Ok(())
    } else {
        Err(Rejection::DocumentInsufficient {
            document,
            command: work.envelope.command.name(),
        })
    }
}

/// Also where an office has entered the certificate that it issued after the court's decision.
pub(crate) fn declared_by_court(recorded: &PersonVersion) -> bool {
    let Provenance {
        document,
        legal_basis,
        ..
    } = &recorded.provenance;
    document.kind == DocumentKind::CourtDecision || *legal_basis == LegalBasis::CourtDecision
}
