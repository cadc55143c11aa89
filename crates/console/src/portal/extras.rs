//! The page of a form that takes a note and scans.
//!
//! A scan is stored at once. The form then carries only its name and the service's receipt.

use axum::body::Bytes;
use axum::extract::{FromRequest, Multipart, Request};
use axum::http::header::CONTENT_TYPE;
use axum::response::IntoResponse as _;
use banyan_domain::registers::attachments::BYTES_MAX;
use banyan_domain::values::limits::REASON_CHARS_MAX;
use banyan_wire::v1;
use maud::html;

use crate::form::{Field, Question};
use crate::{Failure, Input, Page, attachments, ui};

/// The file control. Its answer on the review is the names of the scans.
pub(super) const SCANS: &str = "scans";
const SCANS_MAX: usize = 20;
const NAME_CHARS_MAX: usize = 60;
/// A button's step, followed by the index of a scan.
const REMOVE: &str = "remove-";

/// A form's answers, and the file that came with them.
pub(super) struct Posted(pub(super) Input, pub(super) Option<Bytes>);

impl<S: Send + Sync> FromRequest<S> for Posted {
    type Rejection = Failure;

    async fn from_request(request: Request, state: &S) -> Result<Self, Failure> {
        let media_type = request.headers().get(CONTENT_TYPE);
        let is_upload = media_type.is_some_and(|it| it.as_bytes().starts_with(b"multipart/"));
        if !is_upload || request.method() != axum::http::Method::POST {
            return Ok(Self(Input::from_request(request, state).await?, None));
        }
        let parts = Multipart::from_request(request, state).await;
        let (input, mut files) = Input::multipart(parts.map_err(|it| it.into_response())?).await?;
        Ok(Self(input, files.remove(SCANS)))
    }
}

/// The name and the receipt of each scan.
fn kept(input: &Input) -> Vec<[String; 2]> {
    let row = |at| ["name", "upload"].map(|it| input.part(&format!("kept[{at}]"), it).to_owned());
    (0..SCANS_MAX)
        .map(row)
        .take_while(|[_, upload]| !upload.is_empty())
        .collect()
}

pub(super) fn uploads(input: &Input) -> Vec<String> {
    kept(input).into_iter().map(|[_, upload]| upload).collect()
}

/// Stores the chosen file, or removes a scan. Returns why the file was refused.
pub(super) async fn update(page: &Page, input: &mut Input, file: Option<Bytes>) -> Option<String> {
    let (mut scans, mut problem) = (kept(input), None);
    let removed = input
        .get("step")
        .strip_prefix(REMOVE)
        .and_then(|it| it.parse::<usize>().ok());
    if let Some(at) = removed.filter(|at| *at < scans.len()) {
        scans.remove(at);
    }
    if let Some(mut content) = file.filter(|_| scans.len() < SCANS_MAX) {
        // The service refuses this size, and a larger file would not fit a message to the leader.
        content.truncate(BYTES_MAX + 1);
        let request = v1::PutApplicationScanRequest {
            content,
            ..Default::default()
        };
        let name = input.get(SCANS).chars().take(NAME_CHARS_MAX).collect();
        match page.call_within(attachments::TIMEOUT, request).await {
            Ok(stored) if scans.iter().any(|it| it[1] == stored.upload) => {}
            Ok(stored) => scans.push([name, stored.upload]),
            Err(detail) => problem = Some(page.error_text(&detail)),
        }
    }
    input.clear("kept");
    input.set(SCANS, ui::join(", ", scans.iter().map(|it| &it[0])));
    for (at, [name, upload]) in scans.into_iter().enumerate() {
        input.set(&format!("kept[{at}].name"), name);
        input.set(&format!("kept[{at}].upload"), upload);
    }
    problem
}

pub(super) fn note(input: &Input) -> Field {
    let is_long = input.get("note").chars().count() > REASON_CHARS_MAX;
    let field = Field::textarea("note", "apply.note").optional();
    field.refuse_if(is_long, "apply.long_note")
}

/// `hint` says which papers help.
pub(super) fn question(page: &Page, input: &Input, heading: &'static str, hint: &str) -> Question {
    if page.service().lacks_image_store() {
        return Question::new(heading, [note(input)]);
    }
    let scans = kept(input);
    let file = Field::file(SCANS, "apply.files").optional().hint(hint);
    Question::new(heading, [note(input), file]).with_files(html! {
        p.error #scan-problem role="alert" data-bytes-max=(BYTES_MAX) data-too-large=(page.t("cause.attachment.too_large")) {}
        p.hint { (page.tf("apply.file_limits", &[&(BYTES_MAX >> 20), &SCANS_MAX])) }
        ul.kept {
            @for (at, [name, _]) in scans.iter().enumerate() {
                li {
                    span { (name) }
                    button.link name="step" value={ (REMOVE) (at) } aria-label={ (page.t("apply.remove")) ": " (name) } { (page.t("apply.remove")) }
                }
            }
        }
        @if scans.len() < SCANS_MAX {
            button.button.secondary name="step" value="attach" formenctype="multipart/form-data" { (page.t("apply.attach")) }
        } @else {
            p.notice.warn { (page.t("apply.files_full")) }
        }
    })
}
