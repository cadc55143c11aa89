//! The state of the matcher and of the files that depend on it.

use std::time::Duration;

use banyan_domain::cards::{Backlog, CardKey, CardView as _, MatchingMode};
use banyan_wire::v1::{self, GetMatchingStatusResponse as Status};
use futures::future::join3;

use super::gallery::{Gallery, Result, unavailable};
use crate::pipeline::errors;
use crate::{CallContext, Service};

/// Less than the 5 s that a client allows for one try.
const PROBE_TIMEOUT: Duration = Duration::from_secs(4);

/// What this node knows without calling the matcher.
pub(super) fn known(service: &Service) -> Result<Status> {
    service.read_local(|view| {
        let (mode, progress) = (view.matching_mode()?, view.enrolment_progress()?);
        let unscreened = view.card_number(&CardKey::PendingCount(Backlog::Screening))?;
        Ok(Status {
            mode: mode.map_or(0, MatchingMode::code),
            problem: service.matcher.problem.borrow().clone(),
            captures: view.capture_count()?,
            enrolled: progress.enrolled,
            skipped: progress.skipped,
            waiting: if mode == Some(MatchingMode::Required) {
                unscreened
            } else {
                0
            },
            in_review: view.card_number(&CardKey::PendingCount(Backlog::Review))?,
            ..Default::default()
        })
    })
}

pub(crate) async fn get_matching_status(
    service: &Service,
    context: &CallContext,
    _: &v1::GetMatchingStatusRequest,
) -> Result<Status> {
    if !service.consensus.leads() {
        return Err(errors::no_leader());
    }
    service.open_reading(context, None).await?;
    let progress = service.read_local(|view| view.enrolment_progress())?;
    let mut status = known(service)?;
    let required = status.mode() == v1::MatchingMode::Required;
    // The `matcher` job waits longer than this call can. Its result stands if the ping is cut short.
    let evidence = service.evidence();
    status.reachable = evidence
        .matcher
        .as_ref()
        .is_some_and(|it| it.state() == v1::ProbeState::Works);
    let probe = Box::pin(async {
        let gallery = Gallery::configured(service)?;
        let ping = async {
            let pinged = gallery.client.ping().await;
            status.reachable = pinged.is_ok();
            pinged
        };
        let (pinged, faces, intact) = join3(
            ping,
            gallery.client.face_matching(),
            gallery.require_intact(progress),
        )
        .await;
        status.faces = pinged.and(faces).map_err(unavailable)?;
        intact
    });
    // The rest of the caller's time is for the response to reach it.
    let limit = PROBE_TIMEOUT.min(context.remaining() / 5 * 4);
    let probed = tokio::time::timeout(limit, probe)
        .await
        .unwrap_or_else(|_| {
            let seconds = limit.as_secs_f32();
            Err(unavailable(format!(
                "the matcher is slow or down: no response within {seconds:.1} s"
            )))
        });
    match probed {
        Ok(()) => {
            status.ready =
                required && status.enrolled == status.captures && status.problem.is_empty()
        }
        Err(error) if required => status.problem = error.message,
        // No file waits for the matcher, and `reachable` still shows its state.
        Err(_) => status.problem.clear(),
    }
    Ok(status)
}
