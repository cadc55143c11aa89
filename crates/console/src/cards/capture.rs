//! The upload of a portrait and fingerprints.
//!
//! A browser forgets chosen files when a form returns with errors. The form therefore keeps the
//! hash of each stored image, and only the others must be chosen again.

use std::collections::BTreeMap;

use axum::body::Bytes;
use axum::extract::{Multipart, Path};
use axum::response::{IntoResponse as _, Response};
use banyan_card::image::CROP_CENTRE;
use banyan_domain::cards::{ImagePosition, is_small_child};
use banyan_wire::cards::image_hash;
use banyan_wire::errors::{Code, Kind};
use banyan_wire::person::{birth_date_from_wire, date_from_wire};
use banyan_wire::v1::{self, ErrorDetail};
use maud::{Html, html};

use super::file::{File, path};
use super::steps::{command, judge};
use crate::failure::status;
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
    let mut input = blank(&page, &file.card);
    if file.card.capture.is_none() && file.card.replaces != 0 {
        // The office may not be allowed to read the earlier file.
        let earlier = File::read(&page, file.card.replaces).await.ok();
        let capture = earlier.and_then(|file| file.card.capture);
        input.set("features", capture.unwrap_or_default().features);
    }
    Ok(form(&page, &file, &input, None))
}

pub(super) async fn submit(page: Page, Path(id): Path<u64>, parts: Multipart) -> Reply {
    let file = File::read(&page, id).await?;
    let (mut input, files) = Input::multipart(parts).await?;
    let (mut are_stored, has_files) = (false, !files.is_empty());
    let result = match upload(&page, id, &mut input, files).await {
        Ok(_) if !has_files && is_untouched(&page, &file.card, &input) => {
            Err(ErrorDetail::new(Code::NothingToChange, ""))
        }
        Ok(refusal) => {
            are_stored = refusal.is_none();
            let command = capture(&page, &file.card, &input);
            let result = page.submit(input.get("key"), command).await;
            result.map_err(|detail| cause_of(detail, refusal))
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
        input = retry(input, blank(&page, &file.card), are_stored, &detail);
    }
    Ok((status(&detail), form(&page, &file, &input, Some(&detail))).into_response())
}

/// Whether the form still holds what `blank` copied from the last capture. A repeated submission
/// has an earlier round.
fn is_untouched(page: &Page, card: &v1::Card, input: &Input) -> bool {
    card.capture.is_some() && capture(page, card, input) == capture(page, card, &blank(page, card))
}

/// The form after a rejection, which spends the key. The images stay if a card rule objected to
/// the answers, but not if they are gone or belong to a finished round.
fn retry(mut sent: Input, mut blank: Input, are_stored: bool, detail: &ErrorDetail) -> Input {
    let is_rule = detail.known_code() == Some(Code::CardRefused);
    if are_stored && is_rule && sent.get("round") == blank.get("round") {
        sent.set("key", blank.get("key").to_owned());
        return sent;
    }
    blank.set("features", sent.get("features").to_owned());
    blank
}

/// An image that is missing because its upload was refused is explained by that refusal.
fn cause_of(detail: ErrorDetail, refusal: Option<ErrorDetail>) -> ErrorDetail {
    let is_missing = detail.known_code() == Some(Code::ImageNotStored);
    refusal.filter(|_| is_missing).unwrap_or(detail)
}

/// The form for the next round. It starts from the last capture, whose images the service keeps.
fn blank(page: &Page, card: &v1::Card) -> Input {
    let (mut input, last) = (Input::default(), card.capture.clone().unwrap_or_default());
    input.set("key", page.new_key());
    input.set("round", (last.round + 1).to_string());
    input.set("features", last.features);
    for image in &last.images {
        let Some(position) = ImagePosition::from_code(image.position) else {
            continue;
        };
        let (part, value) = match image.missing {
            0 => ("hash", hex::encode(&image.hash)),
            reason => ("missing", reason.to_string()),
        };
        input.set(&format!("{}.{part}", position.word()), value);
    }
    input
}

/// Whether every finger that the image would show is declared missing.
fn is_excused(input: &Input, position: ImagePosition) -> bool {
    let fingers = position.fingers();
    let is_missing = |finger: &ImagePosition| !input.part(&finger.word(), "missing").is_empty();
    !fingers.is_empty() && fingers.iter().all(is_missing)
}

/// Stores each file and notes its hash in `input`. Returns the refusal if the round is closed.
async fn upload(
    page: &Page,
    card: u64,
    input: &mut Input,
    mut files: BTreeMap<String, Bytes>,
) -> Result<Option<ErrorDetail>, ErrorDetail> {
    let (mut faults, mut failure, mut refusal) = (Vec::new(), None, None);
    for position in ImagePosition::ALL {
        let name = position.word();
        let (field, content) = (format!("{name}.hash"), files.remove(&name));
        let is_blank =
            content.is_none() && !input.checked(&field) && input.part(&name, "missing").is_empty();
        if is_blank && *position <= ImagePosition::LeftLittle {
            input.set(&format!("{name}.missing"), input.get("others").to_owned());
        }
        if content.is_some() || is_excused(input, *position) {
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
            Ok(_) => input.set(&field, hash),
            // A repeated submission finds its round closed. Its key then gets the first outcome.
            Err((Some(Code::CardRefused), detail)) => {
                input.set(&field, hash);
                refusal = Some(detail);
            }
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
    failure.or(invalid).map_or(Ok(refusal), Err)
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

/// Why the file takes no images, whatever the form says.
fn obstacle(page: &Page, card: &v1::Card) -> Option<String> {
    if (v1::CardState::Checked..=v1::CardState::Produced).contains(&card.state()) {
        return Some(page.t("cards.return_first").to_owned());
    }
    let refusal = judge(page, card, v1::CardStep::Capture).err().flatten()?;
    (refusal.known_code() == Some(Code::CardRefused)).then(|| page.error_text(&refusal))
}

/// The reasons for a missing print that can apply to this person today.
fn missing_reasons(page: &Page, holder: &v1::PersonVersion) -> Vec<(String, String)> {
    let born = holder.data.as_ref().and_then(|data| data.birth_date);
    let born = born.and_then(|date| birth_date_from_wire(&date, "").ok());
    let dates = born.zip(date_from_wire(&page.today(), "").ok());
    let mut reasons = choices(page, 1.., v1::MissingReason::as_str_name);
    if dates.is_some_and(|(born, today)| !is_small_child(born, today)) {
        let too_young = i32::from(v1::MissingReason::TooYoung).to_string();
        reasons.retain(|(code, _)| *code != too_young);
    }
    reasons
}

fn form(page: &Page, file: &File, input: &Input, failure: Option<&ErrorDetail>) -> Response {
    let title = page.t("CARD_STEP_CAPTURE");
    if let Some(text) = obstacle(page, &file.card) {
        let body = html! { (file.subtitle(page)) p.notice.warn role="alert" { (text) } };
        return page.render(title, body);
    }
    let reasons = missing_reasons(page, &file.holder);
    let error = |name: &str| {
        let fault = failure?
            .faults
            .iter()
            .find(|it| it.field.rsplit('.').next() == Some(name))?;
        Some(page.language.fault_text(failure?, fault))
    };
    let body = html! {
        (file.subtitle(page))
        @if file.card.capture.is_some() && failure.is_none() {
            p.notice { (page.t("cards.replace_only")) }
        }
        @if let Some(detail) = failure {
            .notice.bad role="alert" tabindex="-1" autofocus {
                h2 { (page.t("form.problem")) }
                @if detail.faults.is_empty() { p { (page.error_text(detail)) } }
                p { (page.t("cards.kept")) }
            }
        }
        form.card method="post" enctype="multipart/form-data" autocomplete="off" {
            @for name in ["key", "round"] { (ui::hidden(name, input.get(name))) }
            .field {
                label for="all-images" { (page.t("cards.all_files")) }
                p.hint id="all-images-help" { (page.t("cards.all_files_hint")) }
                (chooser(page, "all-images"))
            }
            (Field::select("others", "cards.others_missing", reasons.clone())
                .optional().hint("cards.others_missing_hint").render(page, input, None))
            @for (heading, codes) in GROUPS {
                h2 { (page.t(heading)) }
                .slots {
                    @for position in codes.iter().copied().filter_map(ImagePosition::from_code) {
                        (slot(page, input, position, &reasons, error(&position.word())))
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
    page.render(title, body)
}

fn slot(
    page: &Page,
    input: &Input,
    position: ImagePosition,
    reasons: &[(String, String)],
    error: Option<String>,
) -> Html {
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
                    @for (code, text) in reasons {
                        option value=(code) selected[code.as_str() == input.part(&name, "missing")] { (text) }
                    }
                }
            }
        }
    }
}

/// A file field with a button in the page's language. `all-images` fills the other fields.
pub(super) fn chooser(page: &Page, id: &str) -> Html {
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
fn cropper(page: &Page) -> Html {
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
fn camera(page: &Page) -> Html {
    html! {
        .camera hidden {
            video.face hidden muted playsinline {}
            button.button.secondary type="button" { (page.t("cards.camera")) }
            button.button hidden type="button" { (page.t("cards.shoot")) }
            p.error hidden role="alert" { (page.t("cards.no_camera")) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_kept_flat_image_is_dropped_with_its_last_finger() {
        let mut input = Input::default();
        input.set("right-thumb.missing", "2");
        assert!(is_excused(&input, ImagePosition::RightThumb));
        assert!(!is_excused(&input, ImagePosition::Thumbs));
        input.set("left-thumb.missing", "2");
        assert!(is_excused(&input, ImagePosition::Thumbs));
        assert!(!is_excused(&input, ImagePosition::Portrait));
    }

    #[test]
    fn a_refused_answer_keeps_the_images_of_an_open_round() {
        let form = |key: &str, round: &str, hash: &str| {
            let mut input = Input::default();
            input.set("key", key);
            input.set("round", round);
            input.set("portrait.hash", hash);
            input
        };
        let keeps = |round, are_stored, code| {
            let (sent, blank) = (form("spent", "1", "ab"), form("new", round, ""));
            let next = retry(sent, blank, are_stored, &ErrorDetail::new(code, ""));
            assert_eq!(next.get("key"), "new");
            next.get("portrait.hash") == "ab"
        };
        assert!(keeps("1", true, Code::CardRefused));
        assert!(!keeps("2", true, Code::CardRefused));
        assert!(!keeps("1", false, Code::CardRefused));
        assert!(!keeps("1", true, Code::ImageNotStored));
    }

    #[test]
    fn a_refused_upload_explains_only_a_missing_image() {
        let error = |code| ErrorDetail::new(code, "");
        let shown = |code| cause_of(error(code), Some(error(Code::CardRefused))).known_code();
        assert_eq!(shown(Code::ImageNotStored), Some(Code::CardRefused));
        assert_eq!(shown(Code::Overloaded), Some(Code::Overloaded));
    }
}
