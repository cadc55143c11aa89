//! The steps that send images to the matcher. Each runs on a follower if one can take it.

use std::time::Duration;

use banyan_domain::Position;
use banyan_domain::cards::{BiometricFinding, Card, CardView as _};
use banyan_wire::cards::{finding_to_wire, read_finding};
use banyan_wire::internal_v1::card_task::Kind;
use banyan_wire::internal_v1::{CardTaskResult, MatcherTask};
use banyan_wire::v1;

use super::gallery::{GALLERY, Gallery, Result, unavailable};
use super::screening;
use crate::Service;
use crate::cards::tasks::delegate;

/// Covers a screening in which every call nearly times out.
const TASK_TIME_MAX: Duration = Duration::from_secs(600);
const CATCH_UP_TIME_MAX: Duration = Duration::from_secs(5);

/// Tries to enrol a capture.
pub(super) async fn enrol(gallery: Gallery<'_>, number: u64) -> Result<()> {
    match on_follower(gallery, Kind::Enrol, number).await {
        Some(_) => Ok(()),
        None => enrol_here(gallery, number).await,
    }
}

/// Checks a file's latest capture.
pub(super) async fn screen(gallery: Gallery<'_>, card: &Card) -> Result<Vec<BiometricFinding>> {
    let result = on_follower(gallery, Kind::Screen, card.checks.enrolment).await;
    // If a follower's findings cannot be read, the leader screens the file itself.
    match result.and_then(|it| {
        it.findings
            .iter()
            .map(|finding| read_finding(finding).ok())
            .collect()
    }) {
        Some(findings) => Ok(findings),
        None => Box::pin(screening::screen(gallery, card)).await,
    }
}

async fn on_follower(
    gallery: Gallery<'_>,
    kind: fn(MatcherTask) -> Kind,
    enrolment: u64,
) -> Option<CardTaskResult> {
    let applied = gallery.service.stores.state.applied()?.position;
    let task = kind(MatcherTask {
        enrolment,
        matcher_url: gallery.client.url().to_owned(),
        term: applied.term,
        position: applied.index,
    });
    Box::pin(delegate(gallery.service, task, TASK_TIME_MAX)).await
}

pub(crate) async fn enrol_for_leader(service: &Service, task: &MatcherTask) -> Result<()> {
    enrol_here(leaders_gallery(service, task).await?, task.enrolment).await
}

pub(crate) async fn screen_for_leader(
    service: &Service,
    task: &MatcherTask,
) -> Result<Vec<v1::BiometricFinding>> {
    let gallery = leaders_gallery(service, task).await?;
    let card = service
        .read_local(|view| view.referenced_card(view.enrolment(task.enrolment)?.capture.card))?;
    if card.checks.enrolment != task.enrolment {
        return Err(unavailable("the file has a newer capture"));
    }
    let findings = Box::pin(screening::screen(gallery, &card)).await?;
    Ok(findings.iter().map(finding_to_wire).collect())
}

/// Opens the gallery once this node knows every capture that the leader knew. A hit on an unknown
/// capture would be ignored.
async fn leaders_gallery<'a>(service: &'a Service, task: &MatcherTask) -> Result<Gallery<'a>> {
    let gallery = Gallery::configured(service)?;
    if gallery.client.url() != task.matcher_url {
        return Err(unavailable(
            "this voter's abis.url differs from the leader's",
        ));
    }
    let position = Position {
        term: task.term,
        index: task.position,
    };
    service.await_applied(position, CATCH_UP_TIME_MAX).await?;
    Ok(Gallery {
        is_delegated: true,
        ..gallery
    })
}

async fn enrol_here(gallery: Gallery<'_>, number: u64) -> Result<()> {
    let (id, samples) = (gallery.id(number)?, gallery.samples(number).await?);
    let samples = samples.ok_or_else(|| unavailable("an image is lost"))?;
    let enrolled = gallery.client.enrol(GALLERY, &id, &id, &samples).await;
    enrolled.map_err(unavailable)
}
