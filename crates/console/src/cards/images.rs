//! The captured images. Each has its own URL, because only the leader can serve it and the rest of
//! a page must load without one.

use axum::extract::Path;
use axum::http::header::CONTENT_TYPE;
use axum::response::IntoResponse as _;
use banyan_domain::Role;
use banyan_service::pipeline::erased::spawn_blocking;
use banyan_wire::v1::{self, ImagePosition};
use maud::{Html, html};
use tokio::sync::Semaphore;

use super::file::{File, path, stages_done};
use crate::{Failure, Input, Page, Reply};

/// Bounds the CPU and memory that converting WSQ takes from the rest of the process.
static DECODERS: Semaphore = Semaphore::const_new(2);

/// Whether the service would release the images to this caller.
pub(super) fn are_visible(page: &Page, card: &v1::Card) -> bool {
    card.capture.is_some() && (stages_done(card).is_some() || page.actor().role == Role::Centre)
}

fn source(card: &v1::Card, position: ImagePosition) -> String {
    let round = card.capture.as_ref().map_or(0, |capture| capture.round);
    format!(
        "{}/images/{}?round={round}",
        path(card.card),
        i32::from(position)
    )
}

pub(super) fn element(page: &Page, card: &v1::Card, position: ImagePosition) -> Html {
    html! { img src=(source(card, position)) alt=(page.tf("cards.image_of", &[&page.t(position.as_str_name())])); }
}

/// The file's portrait, if it has one that this caller may see.
pub(crate) fn portrait(page: &Page, card: &v1::Card) -> Option<Html> {
    let mut images = card.capture.iter().flat_map(|it| &it.images);
    let position = ImagePosition::Portrait;
    (are_visible(page, card) && images.any(|it| it.position() == position)).then(|| {
        html! { img.face loading="lazy" src=(source(card, position)) alt=(page.t(position.as_str_name())); }
    })
}

pub(super) fn gallery(page: &Page, card: &v1::Card) -> Html {
    let mut images = card.capture.clone().unwrap_or_default().images;
    images.sort_by_key(|image| image.position);
    html! {
        .card.gallery {
            @for image in &images {
                figure {
                    @if image.missing == 0 {
                        (element(page, card, image.position()))
                    } @else {
                        .no-image { (page.t(image.missing().as_str_name())) }
                    }
                    figcaption { (page.t(image.position().as_str_name())) }
                }
            }
        }
    }
}

pub(super) async fn show(page: Page, Path(id): Path<u64>) -> Reply {
    let file = File::read(&page, id).await?;
    if !are_visible(&page, &file.card) {
        return Err(Failure::NotFound);
    }
    Ok(page.render(
        page.t("cards.images"),
        html! { (file.subtitle(&page)) (gallery(&page, &file.card)) },
    ))
}

pub(super) async fn content(
    page: Page,
    Path((card, position)): Path<(u64, i32)>,
    input: Input,
) -> Reply {
    let request = v1::GetCardImagesRequest {
        card,
        round: input.number("round"),
        positions: vec![position],
        purpose: page.purpose(),
    };
    let content = page
        .call(request)
        .await?
        .images
        .pop()
        .ok_or(Failure::NotFound)?
        .content;
    let permit = DECODERS.acquire().await;
    let converted = spawn_blocking(move || {
        let _permit = permit;
        banyan_service::pipeline::panics::contain(|| banyan_card::image::displayable(&content))
    });
    let Ok(Ok(verdict)) = converted.await else {
        return Err(Failure::NotFound);
    };
    let verdict = verdict.map_err(banyan_service::cards::decoder_error)?;
    // Every stored image was decoded when it was uploaded.
    let (media_type, body) = verdict.map_err(|_| Failure::NotFound)?;
    Ok(([(CONTENT_TYPE, media_type)], body).into_response())
}
