//! Record of a death, or of being declared missing.

use super::death_links;
use crate::engine::command::RecordDeath;
use crate::engine::command::rejection::Rejection;
use crate::engine::event::EventKind;
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::law::policy::{self, Resource};
use crate::person::record::Finding;
use crate::person::rules::registration::death_fits;
use crate::person::version::PersonVersion;
use crate::residence::rules::permanent;
use crate::values::codes::{DeathKind, FindingCode, LifeStatus};

pub(crate) fn decide(work: &Work<'_>, command: &RecordDeath) -> Decided {
    let Some(current) = work.named(&command.whose)? else {
        return Ok(Err(Rejection::PersonNotFound));
    };
    if let Err(rejection) = fits(work, command, &current) {
        return Ok(Err(rejection));
    }
    let mut version = work.successor(&current);
    version.death = Some(command.death.clone());
    version.death_recorded = Some(version.version);
    let area = work.envelope.actor.role.area();
    if area.is_some_and(|area| !policy::is_at_home(work.units, &current.data, area, work.today())) {
        // The person's own area learns of it.
        version.findings.push(Finding {
            code: FindingCode::DeathRecordedElsewhere,
            field: String::from("death.place"),
        });
        if work.has(Feature::DeathReview) {
            version
                .findings
                .push(Finding::new(FindingCode::DeathNotReviewed, "life_status"));
        }
    }
    let households = permanent::follow_life(work, &version)?;
    let others = if work.has(Feature::DerivedFamily) {
        Vec::new()
    } else {
        crate::legacy::level_1::death_links::end_with_life(work, &mut version)?
    };
    if death_links::linked_since(&version)
        || work.has(Feature::Timeline) && death_links::divorced_since(&version)
    {
        // One of the two dates is wrong, and the death may be the right one.
        version.findings.push(Finding {
            code: FindingCode::LinkedAfterDeath,
            field: String::from("death.date"),
        });
    }
    let event = EventKind::DeathRecorded;
    let mut change = Change::new(Vec::new(), Some(&current), version, event);
    change.kin(others);
    change.households = households;
    Ok(Ok(change))
}

/// Nobody dies twice; a missing person may be found dead, and is not declared missing again.
fn fits(work: &Work<'_>, command: &RecordDeath, current: &PersonVersion) -> Result<(), Rejection> {
    work.allowed(&Resource::Death {
        data: &current.data,
        death: &command.death,
        document: work.envelope.head.document.kind,
        day: work.today(),
    })?;
    match (current.life_status(), command.death.kind) {
        (LifeStatus::Alive, _) | (LifeStatus::Missing, DeathKind::Deceased) => {}
        _ => return Err(Rejection::PersonAlreadyDeceased),
    }
    death_fits(work, &current.data, &command.death, "death.date")
}
