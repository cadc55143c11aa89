//! Portraits and fingerprints in object storage. Only their hashes enter the log.

use std::time::Duration;

use banyan_card::image::{self, DecoderUnavailable, Kind};
use banyan_domain::cards::{
    Card, CardId, CardRule, CardStep, CardView as _, Hash, ImagePosition, have_images_expired,
};
use banyan_domain::registers::attachments::AttachmentStep;
use banyan_domain::values::{Fault, FaultReason, reasons};
use banyan_domain::{Command, Envelope, Rejection, Role, View as _};
use banyan_objects::{Error, Objects};
use banyan_wire::attachments;
use banyan_wire::cards::{IMAGE_BYTES_PER_CALL, given, image_hash, object_name};
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::card_task;
use banyan_wire::v1::{self, ErrorDetail};
use bytes::Bytes;
use futures::future::try_join_all;
use tokio::sync::Semaphore;

use super::tasks::delegate;
use super::viewer::Viewer;
use crate::cluster::health::substitutes::shares_images_with_leader;
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::erased::spawn_blocking;
use crate::pipeline::errors;
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

/// Keeps requests that wait for a decoder off the blocking threads.
static DECODERS: Semaphore = Semaphore::const_new(image::DECODERS_MAX);

/// Logs the cause, usually a lack of memory or processes, and asks the caller to retry.
pub fn decoder_error(error: DecoderUnavailable) -> ErrorDetail {
    tracing::error!(%error, "cannot decode an image");
    ErrorDetail::new(Code::Overloaded, error.to_string())
        .because("images.decoder", &[])
        .with_retry_after(Duration::from_secs(1))
}

pub(crate) fn store(service: &Service) -> Result<&Objects, ErrorDetail> {
    if !service.consensus.leads() {
        let text = "this node is not the leader".to_owned();
        return Err(errors::not_leader(
            service.consensus.leader().as_ref(),
            text,
        ));
    }
    own_store(service)
}

/// This node's store, whether or not it leads.
pub(crate) fn own_store(service: &Service) -> Result<&Objects, ErrorDetail> {
    let missing = || {
        ErrorDetail::new(
            Code::ImageStoreUnavailable,
            "the leader has no [images] configuration",
        )
        .because("images.not_configured", &[])
    };
    service.images.as_deref().ok_or_else(missing)
}

/// Like [`store`], once the other voters have had the time to prove that they share it.
pub(crate) async fn store_for_upload(service: &Service) -> Result<&Objects, ErrorDetail> {
    let store = store(service)?;
    crate::cluster::health::stores::await_proof(service).await;
    Ok(store)
}

pub(crate) fn store_error(subject: &str, error: &Error) -> ErrorDetail {
    let code = match error {
        Error::NotFound | Error::Corrupt { .. } => Code::ImageNotStored,
        _ => Code::ImageStoreUnavailable,
    };
    ErrorDetail::new(code, format!("{subject}: {error}"))
}

/// The latest state of a file that the caller may see.
async fn open_file(
    service: &Service,
    context: &CallContext,
    id: u64,
) -> Result<(Viewer, Card), ErrorDetail> {
    let unknown = || ErrorDetail::invalid_fields(&[Fault::new("card", reasons::CARD_FILE)]);
    let id = given(id).map(CardId).ok_or_else(unknown)?;
    let viewer = Viewer::new(service, context, service.open_reading(context, None).await?);
    match viewer.reading.read(|view| view.card(id))? {
        Some(card) if viewer.may_see(&card)? => Ok((viewer, card)),
        // A registrar does not learn which numbers are in use elsewhere.
        None if context.actor().role.area().is_none() => Err(unknown()),
        _ => Err(viewer.outside_area()),
    }
}

pub(crate) async fn put_card_images(
    service: &Service,
    context: &CallContext,
    request: &v1::PutCardImagesRequest,
) -> Result<v1::PutCardImagesResponse, ErrorDetail> {
    let prints = request
        .images
        .iter()
        .filter(|image| image.position() != v1::ImagePosition::Portrait);
    let bytes: usize = prints.map(|image| image.content.len()).sum();
    if bytes > IMAGE_BYTES_PER_CALL || request.images.len() > ImagePosition::ALL.len() {
        let text = format!(
            "one request holds at most 14 images and {IMAGE_BYTES_PER_CALL} bytes of fingerprints"
        );
        return Err(ErrorDetail::new(Code::MessageTooLarge, text));
    }
    let (_, card) = open_file(service, context, request.card).await?;
    if card.next_round() != Some(request.round) {
        let rule = card
            .next_round()
            .map_or(CardRule::State, |_| CardRule::Round);
        return Err(ErrorDetail::rejected(
            banyan_wire::errors::rejected_to_wire(&Rejection::CardRefused { rule, state: None }),
        ));
    }
    let task = card_task::Kind::Store(request.clone());
    if Box::pin(delegate(service, task, context.remaining() / 2))
        .await
        .is_none()
    {
        check_and_store(service, request).await?;
    }
    Ok(v1::PutCardImagesResponse {})
}

/// Decodes each image of an authorised upload, and stores it at two sites.
pub(super) async fn check_and_store(
    service: &Service,
    request: &v1::PutCardImagesRequest,
) -> Result<(), ErrorDetail> {
    let store = match shares_images_with_leader(service) {
        true => own_store(service)?,
        false => store_for_upload(service).await?,
    };
    let validated = decode_apart(&request.images, validate).await?;
    let mut puts = Vec::new();
    for (position, hash, content) in validated {
        let name = object_name(CardId(request.card), request.round, position, &hash);
        puts.push(async move { store.put(&name, &content).await });
    }
    try_join_all(puts)
        .await
        .map_err(|error| store_error("cannot store the images", &error))?;
    Ok(())
}

/// Reduces a photo to the portrait that would be stored, so that an adapter need not forward it.
///
/// # Errors
/// The photo is not usable.
pub async fn prepare_portrait(content: Bytes) -> Result<Bytes, ErrorDetail> {
    let position = ImagePosition::Portrait.code();
    let mut valid = decode_apart(&[v1::CardImage { position, content }], validate).await?;
    Ok(valid.swap_remove(0).2)
}

/// Runs a function that decodes images on a blocking thread.
pub(crate) async fn decode_apart<T: Send + 'static>(
    images: &[v1::CardImage],
    decode: fn(&[v1::CardImage]) -> Result<T, ErrorDetail>,
) -> Result<T, ErrorDetail> {
    let images = images.to_vec();
    let undecodable = || ErrorDetail::invalid_fields(&[Fault::new("images", reasons::UNDECODABLE)]);
    run_decoder(move || decode(&images))
        .await
        .ok_or_else(undecodable)?
}

/// Returns `None` if the decoder panics, or the runtime stops first. Callers refuse the image.
pub(crate) async fn run_decoder<T: Send + 'static>(
    decode: impl FnOnce() -> T + Send + 'static,
) -> Option<T> {
    let permit = DECODERS.acquire().await;
    let decoded = spawn_blocking(move || {
        let _permit = permit;
        crate::pipeline::panics::contain(decode).ok()
    });
    decoded.await.ok().flatten()
}

fn read_position(code: i32) -> Result<ImagePosition, FaultReason> {
    ImagePosition::from_code(code)
        .ok_or_else(|| FaultReason::from("must be a known image position"))
}

/// Returns what to store for each image. The hash is that of the upload, which the caller knows.
fn validate(images: &[v1::CardImage]) -> Result<Vec<(ImagePosition, Hash, Bytes)>, ErrorDetail> {
    let mut faults = super::image_faults::ImageFaults::default();
    let mut valid = Vec::new();
    for image in images {
        let Some(position) = faults
            .faults
            .take("images.position", read_position(image.position))
        else {
            continue;
        };
        let stored = if position == ImagePosition::Portrait {
            image::prepare_portrait(&image.content)
                .map_err(decoder_error)?
                .map(Bytes::from)
        } else {
            image::check(Kind::Fingerprint, &image.content)
                .map_err(decoder_error)?
                .map(|_| image.content.clone())
        };
        match stored {
            Ok(content) => valid.push((position, image_hash(&image.content), content)),
            Err(error) => faults.add(position.word(), &error),
        }
    }
    faults.none(valid)
}

/// Keeps a capture or a scan out of the log until two sites hold each of its files.
pub(crate) async fn require_images(
    service: &Service,
    context: &CallContext,
    envelope: &Envelope,
) -> Result<(), ErrorDetail> {
    let mut needed = Vec::new();
    if let Command::Card(command) = &envelope.command {
        // No step may overtake a new leader's first report that it has a matcher.
        Box::pin(crate::cards::biometrics::require_matching(service)).await?;
        if let CardStep::Capture(capture) = &command.step {
            let card = command.card.unwrap_or_default();
            let file = service.read_local(|view| view.card(card))?;
            let last = file
                .filter(|it| it.pin == command.pin && it.next_round() == Some(capture.round))
                .and_then(|it| it.capture);
            for (at, hash) in &capture.images {
                let name = |round| object_name(card, round, *at, hash);
                let kept = last.as_ref().filter(|it| it.images.get(at) == Some(hash));
                needed.push((
                    at.word(),
                    name(capture.round),
                    kept.map(|it| name(it.round)),
                ));
            }
        }
    } else if let Command::Attachment(command) = &envelope.command
        && let AttachmentStep::Attach(upload) = command.step
    {
        needed.push(("the scan".into(), attachments::object_name(upload.id), None));
    } else if let Command::Application(step) = &envelope.command {
        let names = step
            .scans
            .iter()
            .map(|scan| attachments::object_name(scan.id));
        needed.extend(names.map(|name| ("the scan".into(), name, None)));
    }
    if needed.is_empty() {
        return Ok(());
    }
    // A retry gets its stored outcome, whatever the state of the store.
    let decided = service
        .view()?
        .outcome(&envelope.actor.principal, &envelope.key);
    if decided
        .map_err(|fault| errors::view_detail(&service.stores.fault(), fault))?
        .is_some()
    {
        return Ok(());
    }
    let store = store(service)?;
    let mut checks = Vec::new();
    for (subject, name, earlier) in needed {
        checks.push(async move {
            let stored = make_durable(store, &name, earlier.as_deref()).await;
            stored.map_err(|error| store_error(&subject, &error))
        });
    }
    // A store that hangs must be named before the caller gives up.
    let late = |_| {
        ErrorDetail::new(
            Code::ImageStoreUnavailable,
            "the image stores did not respond in time",
        )
    };
    let checked = tokio::time::timeout_at(context.deadline().0, try_join_all(checks)).await;
    checked.map_err(late)?.map(drop)
}

/// Ensures that two sites hold an object. An image that a capture keeps from the previous round is
/// copied from its `earlier` name, so that each round owns its objects.
async fn make_durable(store: &Objects, name: &str, earlier: Option<&str>) -> Result<(), Error> {
    // If this check fails, the steps below ask the stores again and report their failure.
    if matches!(store.is_durable(name).await, Ok(true)) {
        return Ok(());
    }
    let unread = match earlier {
        Some(earlier) => match Box::pin(store.get(earlier)).await {
            Ok(content) => return Box::pin(store.put(name, &content)).await,
            Err(error) => error,
        },
        None => Error::NotFound,
    };
    // A site may have failed since the upload.
    match store.repair(name).await {
        // A kept image is not missing if its store was only unreachable.
        Err(Error::NotFound) => Err(unread),
        repaired => repaired.map(drop),
    }
}

pub(crate) async fn get_card_images(
    service: &Service,
    context: &CallContext,
    request: &v1::GetCardImagesRequest,
) -> Result<Logged<v1::GetCardImagesResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let purpose = faults.purpose(&request.purpose).flatten();
    faults.take(
        "positions",
        request
            .positions
            .iter()
            .try_for_each(|code| read_position(*code).map(drop)),
    );
    faults.none(())?;
    let (viewer, card) = open_file(service, context, request.card).await?;
    if !card.state.is_open() && viewer.actor.role != Role::Centre {
        return Err(ErrorDetail::new(
            Code::NotAuthorised,
            "only the centre may read the images of a closed application",
        ));
    }
    if viewer
        .reading
        .read(|view| have_images_expired(view, &card))?
    {
        let text = "the application's images were deleted at the end of their retention period";
        return Err(ErrorDetail::new(Code::ImageNotStored, text));
    }
    let round = given(request.round).unwrap_or(card.round());
    let captures = viewer.reading.read(|view| view.captures(&card))?;
    let capture = captures.into_iter().find(|capture| capture.round == round);
    let mut wanted = capture
        .ok_or_else(|| ErrorDetail::new(Code::ImageNotStored, "the file has no such capture"))?
        .images;
    wanted.retain(|position, _| {
        request.positions.is_empty() || request.positions.contains(&position.code())
    });
    let store = store(service)?;
    let most = IMAGE_BYTES_PER_CALL.min(wanted.len() * image::BYTES_MAX);
    let _memory = service.reserve(context, most)?;
    let (mut images, mut remaining, mut bytes) = (Vec::new(), Vec::new(), 0);
    for (position, hash) in wanted {
        if bytes + image::BYTES_MAX > IMAGE_BYTES_PER_CALL {
            remaining.push(position.code());
            continue;
        }
        // Decryption authenticates the name, which contains the hash.
        let content = store
            .get(&object_name(card.id, round, position, &hash))
            .await;
        let content = content.map_err(|error| store_error(&position.word(), &error))?;
        bytes += content.len();
        images.push(v1::CardImage {
            position: position.code(),
            content: content.into(),
        });
    }
    let access = Access::new("GetCardImages", purpose, vec![card.person]);
    let response = |as_of| v1::GetCardImagesResponse {
        images,
        remaining,
        round,
        as_of,
    };
    service
        .disclose(context, viewer.reading, access, response)
        .await
}
