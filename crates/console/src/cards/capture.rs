//! The upload of a portrait and fingerprints.
//!
//! A browser forgets chosen files when a form returns with errors. The form therefore keeps the
//! hash of each stored image, and only the others must be chosen again.

use std::collections::BTreeMap;

use axum::body::Bytes;
use axum::extract::{Multipart, Path};
use axum::response::{IntoResponse as _, Response};
use banyan_card::image::CROP_CENTRE;
use banyan_domain::cards::ImagePosition;
use banyan_wire::cards::image_hash;
use banyan_wire::errors::{Code, Kind};
use banyan_wire::v1::{self, ErrorDetail};
use maud::{Markup, html};

use super::file::{File, path};
use super::steps::command;
use crate::failure::{is_temporary, status};
use crate::form::{Field, choices};
use crate::{Input, Page, Reply, ui};

const GROUPS: [(&str, &[i32]); 4] = [
    ("cards.face", &[100]),
    ("cards.right_hand", &[1, 2, 3, 4, 5]),
    ("cards.left_hand", &[6, 7, 8, 9, 10]),
    ("cards.flat", &[13, 14, 15]),
];

pub(super) async fn show(page: Page, Path(id): Path<u64>) -> Reply {
    let file = File::read(&page, id).await?;
    Ok(form(&page, &file, &blank(&page, &file.card), None))
}

pub(super) async fn submit(page: Page, Path(id): Path<u64>, parts: Multipart) -> Reply {
    let file = File::read(&page, id).await?;
    let (mut input, files) = Input::multipart(parts).await?;
    let result = match upload(&page, id, &mut input, files).await {
        Ok(()) => {
            page.submit(input.get("key"), capture(&page, &file.card, &input))
                .await
        }
        Err(detail) => Err(detail),
    };
    let Err(detail) = result else {
        return Ok(ui::redirect(&path(id)));
    };
    if detail
        .known_code()
        .is_some_and(|code| code.kind() == Kind::Rejection)
    {
        // The key is spent, and the stored images may belong to a finished round.
        let features = input.get("features").to_owned();
        input = blank(&page, &file.card);
        input.set("features", features);
    }
    Ok((status(&detail), form(&page, &file, &input, Some(&detail))).into_response())
}

fn blank(page: &Page, card: &v1::Card) -> Input {
    let (mut input, last) = (Input::default(), card.capture.clone().unwrap_or_default());
    input.set("key", page.new_key());
    input.set("round", (last.round + 1).to_string());
    input.set("features", last.features);
    input
}

/// Stores each file and notes its hash in `input`.
async fn upload(
    page: &Page,
    card: u64,
    input: &mut Input,
    mut files: BTreeMap<String, Bytes>,
) -> Result<(), ErrorDetail> {
    let (mut faults, mut failure) = (Vec::new(), None);
    for position in ImagePosition::ALL {
        let name = position.word();
        let (field, content) = (format!("{name}.hash"), files.remove(&name));
        let is_blank =
            content.is_none() && !input.checked(&field) && input.part(&name, "missing").is_empty();
        if is_blank && *position <= ImagePosition::LeftLittle {
            input.set(&format!("{name}.missing"), input.get("others").to_owned());
        }
        if content.is_some() || !input.part(&name, "missing").is_empty() {
            input.set(&field, "");
        }
        let Some(mut content) = content.filter(|_| failure.is_none()) else {
            continue;
        };
        if *position == ImagePosition::Portrait {
            let crop = input.get("crop").parse().ok();
            match banyan_service::cards::portrait_to_upload(content, crop).await {
                Ok(portrait) => content = portrait,
                Err(detail) if detail.known_code() != Some(Code::InvalidFields) => {
                    failure = Some(detail);
                    continue;
                }
                Err(detail) => {
                    let named = |fault| v1::FieldFault {
                        field: name.clone(),
                        ..fault
                    };
                    faults.extend(detail.faults.into_iter().map(named));
                    continue;
                }
            }
        }
        let hash = hex::encode(image_hash(&content));
        let images = vec![v1::CardImage {
            position: position.code(),
            content,
        }];
        let result = page
            .call(v1::PutCardImagesRequest {
                card,
                round: input.number("round"),
                images,
            })
            .await;
        match result.map_err(|detail| (detail.known_code(), detail)) {
            // A repeated submission finds its round closed. Its key then gets the first outcome.
            Ok(_) | Err((Some(Code::CardRefused), _)) => input.set(&field, hash),
            Err((Some(Code::InvalidFields), detail)) => faults.extend(detail.faults),
            Err((Some(Code::MessageTooLarge), _)) => {
                faults.push(v1::FieldFault {
                    field: name,
                    cause: Some(v1::Cause::new("image.too_large", &[])),
                    ..Default::default()
                });
            }
            Err((_, detail)) => failure = Some(detail),
        }
    }
    let invalid = (!faults.is_empty()).then(|| ErrorDetail {
        faults,
        ..ErrorDetail::new(Code::InvalidFields, "")
    });
    failure.or(invalid).map_or(Ok(()), Err)
}

fn capture(page: &Page, card: &v1::Card, input: &Input) -> v1::Command {
    let images = ImagePosition::ALL.iter().map(|position| v1::CapturedImage {
        position: position.code(),
        hash: hex::decode(input.part(&position.word(), "hash"))
            .unwrap_or_default()
            .into(),
        missing: input.part(&position.word(), "missing").parse().unwrap_or(0),
    });
    let capture = v1::CardCapture {
        round: input.number("round"),
        images: images.collect(),
        features: input.get("features").to_owned(),
    };
    let step = v1::CardCommand {
        pin: card.pin.clone(),
        step: v1::CardStep::Capture.into(),
        card: card.card,
        capture: Some(capture),
        ..Default::default()
    };
    command(&page.office(), "", step)
}

fn form(page: &Page, file: &File, input: &Input, failure: Option<&ErrorDetail>) -> Response {
    let error = |name: &str| {
        let fault = failure?
            .faults
            .iter()
            .find(|it| it.field.rsplit('.').next() == Some(name))?;
        Some(page.language.fault_text(failure?, fault))
    };
    let body = html! {
        (file.subtitle(page))
        @if let Some(detail) = failure {
            .notice.bad role="alert" tabindex="-1" autofocus {
                h2 { (page.t("form.problem")) }
                @if detail.faults.is_empty() { p { (page.error_text(detail)) } }
                @if is_temporary(detail) || !detail.faults.is_empty() { p { (page.t("cards.kept")) } }
            }
        }
        form.card method="post" enctype="multipart/form-data" autocomplete="off" {
            @for name in ["key", "round"] { (ui::hidden(name, input.get(name))) }
            .field {
                label for="all-images" { (page.t("cards.all_files")) }
                p.hint id="all-images-help" { (page.t("cards.all_files_hint")) }
                (chooser(page, "all-images"))
            }
            (Field::select("others", "cards.others_missing", choices(page, 1.., v1::MissingReason::as_str_name))
                .optional().hint("cards.others_missing_hint").render(page, input, None))
            @for (heading, codes) in GROUPS {
                h2 { (page.t(heading)) }
                .slots {
                    @for position in codes.iter().copied().filter_map(ImagePosition::from_code) {
                        (slot(page, input, position, error(&position.word())))
                        @if position == ImagePosition::Portrait { (camera(page)) (cropper(page)) }
                    }
                }
            }
            h2 { (page.t("cards.other_details")) }
            .narrow {
                (Field::text("features", "cards.features").optional().render(page, input, error("features").as_deref()))
            }
            .actions { button.button { (page.t("cards.save_images")) } }
        }
    };
    page.render(page.t("CARD_STEP_CAPTURE"), body)
}

fn slot(page: &Page, input: &Input, position: ImagePosition, error: Option<String>) -> Markup {
    let (name, label) = (
        position.word(),
        page.t(&format!("IMAGE_POSITION_{}", position.label())),
    );
    let (hash, help) = (input.part(&name, "hash"), format!("{name}-help"));
    html! {
        .field.slot.invalid[error.is_some()] {
            div {
                label for=(name) { (label) } " "
                span id=(help) {
                    @if let Some(error) = &error {
                        br; span.error { (error) }
                    } @else if !hash.is_empty() {
                        span.tag.good { (page.t("cards.uploaded")) }
                    }
                }
            }
            (ui::hidden(&format!("{name}.hash"), hash))
            (chooser(page, &name))
            @if position <= ImagePosition::LeftLittle {
                select name={ (name) ".missing" } aria-label=(page.tf("cards.missing", &[&label])) {
                    option value="" { (page.t("cards.has_print")) }
                    @for (code, text) in choices(page, 1.., v1::MissingReason::as_str_name) {
                        option value=(code) selected[code == input.part(&name, "missing")] { (text) }
                    }
                }
            }
        }
    }
}

/// A file field with a button in the page's language. `all-images` fills the other fields.
pub(super) fn chooser(page: &Page, id: &str) -> Markup {
    let is_all = id == "all-images";
    html! {
        .chooser data-unused=[is_all.then(|| page.t("cards.unused_files"))] {
            input id=(id) name=[(!is_all).then_some(id)] type="file" multiple[is_all]
                accept=".jpg,.jpeg,.png,.jp2,.j2k,.wsq" aria-describedby={ (id) "-help" };
            span.button.secondary aria-hidden="true" { (page.t(if is_all { "cards.choose_files" } else { "cards.choose_file" })) }
            output {}
        }
    }
}

/// The script shows here what will be kept of the chosen photo.
fn cropper(page: &Page) -> Markup {
    html! {
        .field.cropper hidden {
            canvas.face role="img" aria-label=(page.t("cards.crop_kept")) {}
            label for="crop" { (page.t("cards.crop")) }
            input id="crop" name="crop" type="range" min="0" max="100" value=(CROP_CENTRE)
                aria-describedby="crop-help";
            p.hint id="crop-help" { (page.t("cards.crop_hint")) }
        }
        p.hint id="no-crop" hidden role="status" { (page.t("cards.no_crop")) }
    }
}

/// The script shows this where the browser can use a camera.
fn camera(page: &Page) -> Markup {
    html! {
        .camera hidden {
            video.face hidden muted playsinline {}
            button.button.secondary type="button" { (page.t("cards.camera")) }
            button.button hidden type="button" { (page.t("cards.shoot")) }
            p.error hidden role="alert" { (page.t("cards.no_camera")) }
        }
    }
}
