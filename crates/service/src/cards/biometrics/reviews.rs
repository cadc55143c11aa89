//! The centre's review queue. Only this operation shows whom a capture matched.

use std::collections::BTreeSet;

use banyan_domain::cards::{Backlog, BiometricFinding, Card, CardId, CardView as _};
use banyan_domain::law::policy::Denial;
use banyan_domain::sharing::drafts::DraftView as _;
use banyan_domain::{PersonId, Pin, Role, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::cards::{finding_to_wire, given};
use banyan_wire::v1::{self, ErrorDetail};

use super::gallery::kept_record;
use crate::cards::viewer::Viewer;
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::redaction::denied;
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

const FILES_MAX: usize = 100;

pub(crate) async fn list_biometric_reviews(
    service: &Service,
    context: &CallContext,
    request: &v1::ListBiometricReviewsRequest,
) -> Result<Logged<v1::ListBiometricReviewsResponse>, ErrorDetail> {
    if context.actor().role != Role::Centre {
        return Err(denied(context.actor(), Denial::Role));
    }
    let mut faults = Faults::default();
    let pin = given(&*request.pin).and_then(|pin| faults.take("pin", Pin::parse(pin)));
    let limit = faults.limit("limit", request.limit, FILES_MAX, FILES_MAX);
    let purpose = faults.purpose(&request.purpose).flatten();
    faults.none(())?;
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let viewer = Viewer::new(service, context, reading);
    let files = viewer
        .reading
        .read(|view| select(view, pin, request, limit + 1))?;
    let next_after = files.get(limit).map_or(0, |_| files[limit - 1].id.get());
    let (mut reviews, mut persons) = (Vec::new(), BTreeSet::new());
    let is_queue = pin.is_none() && request.card == 0;
    for card in files.iter().take(limit) {
        if is_queue
            && viewer
                .reading
                .read(|view| view.has_withdrawn(card.person))?
        {
            continue;
        }
        persons.insert(card.person);
        let findings = if !is_queue {
            let findings = card.checks.findings.iter();
            viewer.reading.read(|view| {
                findings
                    .map(|it| describe(view, it, &mut persons))
                    .collect()
            })?
        } else {
            card.checks
                .open()
                .map(|it| {
                    finding_to_wire(&BiometricFinding {
                        other: None,
                        ..it.clone()
                    })
                })
                .collect()
        };
        reviews.push(v1::BiometricReview {
            card: Some(viewer.show(card)?),
            findings,
        });
    }
    let access = Access::new("ListBiometricReviews", purpose, Vec::from_iter(persons));
    let response = |as_of| v1::ListBiometricReviewsResponse {
        reviews,
        next_after,
        as_of,
    };
    service
        .disclose(context, viewer.reading, access, response)
        .await
}

fn select(
    view: &ReadView,
    pin: Option<Pin>,
    request: &v1::ListBiometricReviewsRequest,
    limit: usize,
) -> Result<Vec<Card>, ViewFault> {
    let (wanted, after) = (given(request.card).map(CardId), CardId(request.after));
    let mut files = match (pin, wanted) {
        (Some(pin), _) => view
            .get_by_pin(&pin)?
            .map_or(Ok(Vec::new()), |person| view.files_of(&person))?,
        (None, Some(id)) => Vec::from_iter(view.card(id)?),
        (None, None) => {
            let queue = view.card_backlog(Backlog::Review, after, limit)?;
            return queue
                .into_iter()
                .map(|id| view.referenced_card(id))
                .collect();
        }
    };
    files.retain(|it| {
        it.id > after && wanted.is_none_or(|id| id == it.id) && !it.checks.findings.is_empty()
    });
    Ok(files)
}

/// Names the other person of a finding, and adds them to the access record.
fn describe(
    view: &ReadView,
    finding: &BiometricFinding,
    persons: &mut BTreeSet<PersonId>,
) -> Result<v1::BiometricFinding, ViewFault> {
    let mut shown = finding_to_wire(finding);
    if let Some(other) = finding.other {
        let card = view.referenced_card(other.card)?;
        let person = kept_record(view, card.person)?;
        persons.insert(person.person);
        shown.other_pin = person.pin.unwrap_or(card.pin).as_str().to_owned();
        shown.other_state = card.state.code();
        shown.other_deceased = person.death.is_some();
    }
    Ok(shown)
}
