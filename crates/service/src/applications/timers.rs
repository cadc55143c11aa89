//! The job that lets unanswered applications lapse, and expires the scans of closed ones.

use std::time::Duration;

use banyan_domain::applications::{ApplicationId, ApplicationView as _};
use banyan_domain::engine::Tables as _;
use banyan_domain::sharing::directory::{DirectoryKey, DirectoryValue};
use banyan_domain::{Actor, CalendarDate, Principal, Role, Timestamp};
use banyan_wire::v1::{self, ErrorDetail};

use super::steps::{envelope, new_key};
use crate::Service;
use crate::cluster::jobs::{Job, Outcome, Placement};
use crate::cluster::time::require_confirmed;
use crate::pipeline::errors;
use crate::pipeline::validation::incomplete;
use crate::registers::attachments::refused;

const NAME: &str = "applications";
const PERIOD: Duration = Duration::from_secs(10);
const PROPOSE_TIMEOUT: Duration = Duration::from_secs(10);
const BATCH: usize = 100;

pub(crate) fn job() -> Job {
    Job::new(
        NAME,
        Placement::Leader,
        PERIOD,
        || (),
        |(), run| {
            Box::pin(async move {
                take_due_steps(run.service)
                    .await
                    .map_err(|error| error.message)
            })
        },
    )
}

/// Apply checks the day and the version again, so a step that is overtaken changes nothing.
async fn take_due_steps(service: &Service) -> Result<Outcome, ErrorDetail> {
    let today = CalendarDate::in_viet_nam(Timestamp(service.clock.now_ms()));
    let mut steps = Vec::new();
    service.read_local(|view| {
        let timers = DirectoryKey::ApplicationTimer(today, ApplicationId::from_bytes([0; 10]));
        view.visit_table(&timers, &mut |value| {
            if let DirectoryValue::Applications(ids) = value
                && let Some(application) =
                    ids.first().map_or(Ok(None), |id| view.application(*id))?
                && let Some((action, _)) = application.timer().filter(|(_, last)| *last < today)
            {
                steps.push(v1::ApplicationStep {
                    id: application.id.to_string(),
                    action: action.code(),
                    expected_version: application.version().get(),
                    ..Default::default()
                });
                return Ok(steps.len() < BATCH);
            }
            Ok(false)
        })
    })?;
    if steps.is_empty() {
        return Ok(Outcome::Done);
    }
    let actor = Actor {
        principal: Principal::new(NAME).map_err(|fault| incomplete(&fault.to_string()))?,
        role: Role::Centre,
        admitted_by: service.facts.id,
        authentication: None,
    };
    let envelopes = steps
        .into_iter()
        .map(|step| envelope(&actor, None, new_key(service), step));
    let envelopes = envelopes.collect::<Result<Vec<_>, _>>()?;
    require_confirmed(service, &envelopes)?;
    let outcomes = service.consensus.propose(envelopes, PROPOSE_TIMEOUT).await;
    let outcomes = outcomes.map_err(|error| errors::propose_detail(&error))?;
    let mut results = outcomes.into_iter().map(|outcome| outcome.result.map(drop));
    // The next step reads the timers again. It would only repeat a batch that was refused whole.
    let first = results.next().unwrap_or(Ok(()));
    results
        .fold(first, Result::or)
        .map(|()| Outcome::More)
        .map_err(refused)
}
