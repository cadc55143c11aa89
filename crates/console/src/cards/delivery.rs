//! Delivery of a card after a check of the collector's fingers.
//!
//! There is no review step, because a browser forgets chosen files and the prints are not stored.

use std::collections::BTreeMap;

use axum::body::Bytes;
use axum::extract::{Multipart, Path};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use banyan_domain::cards::ImagePosition;
use banyan_wire::cards::IMAGE_BYTES_PER_CALL;
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail};
use maud::html;

use super::capture::chooser;
use super::file::{File, path};
use super::preview;
use super::steps::{command, require};
use crate::failure::{is_temporary, status};
use crate::form::Field;
use crate::{Input, Page, Reply, ui};

pub(super) async fn show(page: Page, Path(id): Path<u64>) -> Reply {
    let file = File::read(&page, id).await?;
    require(&page, &file.card, v1::CardStep::Deliver)?;
    let mut input = Input::default();
    input.set("key", page.new_key());
    Ok(form(&page, &file, &input, None))
}

pub(super) async fn submit(page: Page, Path(id): Path<u64>, parts: Multipart) -> Reply {
    let file = File::read(&page, id).await?;
    let (mut input, files) = Input::multipart(parts).await?;
    let had_prints = !files.is_empty();
    match deliver(&page, &file.card, &input, files).await {
        Ok(true) => Ok(ui::redirect(&path(id))),
        Ok(false) => {
            let body = html! {
                (file.subtitle(&page))
                .notice.bad.narrow role="alert" { h2 { (page.t("biometrics.unverified")) } p { (page.t("biometrics.keep_card")) } }
            };
            Ok((
                StatusCode::CONFLICT,
                page.render(page.t("biometrics.not_delivered"), body),
            )
                .into_response())
        }
        Err(detail) => {
            if !is_temporary(&detail) {
                input.set("key", page.new_key());
            }
            let failure = Some((&detail, advice(&detail, had_prints)));
            Ok((status(&detail), form(&page, &file, &input, failure)).into_response())
        }
    }
}

/// The key of the advice for another attempt, if one can succeed.
fn advice(detail: &ErrorDetail, had_prints: bool) -> Option<&'static str> {
    if detail.causes.iter().any(|it| it.reason == "card.serial") {
        return Some("biometrics.check_serial");
    }
    let can_retry = is_temporary(detail) || detail.known_code() == Some(Code::InvalidFields);
    (had_prints && can_retry).then_some("biometrics.choose_again")
}

/// Returns false if the file went to review instead.
async fn deliver(
    page: &Page,
    card: &v1::Card,
    input: &Input,
    mut files: BTreeMap<String, Bytes>,
) -> Result<bool, ErrorDetail> {
    if files.values().map(Bytes::len).sum::<usize>() > IMAGE_BYTES_PER_CALL {
        let detail = ErrorDetail::new(Code::InvalidFields, "the prints are too large");
        return Err(detail.because("console.prints_too_large", &[]));
    }
    let serial = input.digits("serial").parse().unwrap_or(0);
    let images = fingers(card).filter_map(|it| {
        Some(v1::CardImage {
            position: it.code(),
            content: files.remove(&it.word())?,
        })
    });
    let check = v1::VerifyCardHolderRequest {
        pin: card.pin.clone(),
        serial,
        office: page.office(),
        images: images.collect(),
        reason: input.get("reason").to_owned(),
        document: String::new(),
    };
    // A repeated submission finds the card active. Its key then gets the first outcome.
    if card.state() != v1::CardState::Active && !page.call(check).await?.matched {
        return Ok(false);
    }
    let step = v1::CardCommand {
        pin: card.pin.clone(),
        step: v1::CardStep::Deliver.into(),
        card: card.card,
        serial,
        ..Default::default()
    };
    page.submit(input.get("key"), command(&page.office(), "", step))
        .await?;
    Ok(true)
}

/// The single fingers that the file has prints of.
fn fingers(card: &v1::Card) -> impl Iterator<Item = ImagePosition> {
    let taken = card
        .capture
        .iter()
        .flat_map(|it| &it.images)
        .filter(|it| it.missing == 0);
    taken
        .filter_map(|it| ImagePosition::from_code(it.position))
        .filter(|it| *it <= ImagePosition::LeftLittle)
}

fn form(
    page: &Page,
    file: &File,
    input: &Input,
    failure: Option<(&ErrorDetail, Option<&str>)>,
) -> Response {
    let label = |position: ImagePosition| page.t(&format!("IMAGE_POSITION_{}", position.label()));
    let place = |field: &str| match field {
        "serial" => page.t("cards.serial"),
        "reason" => page.t("field.reason"),
        _ => {
            let mut sent = fingers(&file.card)
                .filter(|it| input.checked(&it.word()))
                .enumerate();
            sent.find(|(at, _)| field == format!("images[{at}]"))
                .map_or(page.t("biometrics.live"), |(_, it)| label(it))
        }
    };
    let body = html! {
        (file.subtitle(page))
        @if let Some((detail, advice)) = failure {
            .notice.bad.narrow role="alert" tabindex="-1" autofocus {
                h2 { (page.t(if detail.outcome_unknown { "form.unknown" } else { "biometrics.not_delivered" })) }
                @if detail.faults.is_empty() { p { (page.error_text(detail)) } }
                @for fault in &detail.faults { p { strong { (place(&fault.field)) ": " } (page.language.fault_text(detail, fault)) } }
                @if let Some(advice) = advice { p { (page.tf(advice, &[&input.get("serial")])) } }
            }
        }
        (preview::render(page, file))
        form.card.narrow method="post" enctype="multipart/form-data" autocomplete="off" {
            (ui::hidden("key", input.get("key")))
            (Field::digits("serial", "cards.serial").hint("cards.serial_hint").render(page, input, None))
            h2 { (page.t("biometrics.live")) }
            .field {
                label for="all-images" { (page.t("cards.all_files")) }
                p.hint id="all-images-help" { (page.t("biometrics.live_hint")) }
                (chooser(page, "all-images"))
            }
            .slots {
                @for position in fingers(&file.card) {
                    @let name = position.word();
                    .field.slot { label for=(name) id={ (name) "-help" } { (label(position)) } (chooser(page, &name)) }
                }
            }
            h2 { (page.t("biometrics.no_fingers")) }
            (Field::text("reason", "field.reason").optional().hint("biometrics.no_fingers_hint").render(page, input, None))
            .actions { button.button { (page.t("biometrics.deliver")) } }
        }
    };
    page.render(page.t("CARD_STEP_DELIVER"), body)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prints_are_asked_for_again_only_if_they_were_sent_and_can_pass() {
        let again = Some("biometrics.choose_again");
        for (code, had_prints, expected) in [
            (Code::InvalidFields, true, again),
            (Code::Overloaded, true, again),
            (Code::InvalidFields, false, None),
            (Code::CardRefused, true, None),
            (Code::NotAuthorised, true, None),
        ] {
            assert_eq!(advice(&ErrorDetail::new(code, ""), had_prints), expected);
        }
        let serial = ErrorDetail::new(Code::CardRefused, "").because("card.serial", &[]);
        assert_eq!(advice(&serial, true), Some("biometrics.check_serial"));
    }
}
