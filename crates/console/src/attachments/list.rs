//! A person's scans, as the history and an event's page list them.

use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail};
use maud::{Html, html};

use super::{are_taken, path};
use crate::{Page, person, ui};

/// The scans for a record's history.
pub(crate) struct Scans {
    record: u64,
    is_open: bool,
    all: Result<Vec<v1::Attachment>, ErrorDetail>,
}

pub(crate) async fn of(page: &Page, subject: &v1::PersonVersion) -> Scans {
    let is_enabled = page.service().has_level_three();
    Scans {
        record: subject.person_id,
        is_open: are_taken(page) && !person::is_closed(subject),
        all: if is_enabled {
            read(page, person::number(subject)).await
        } else {
            Ok(Vec::new())
        },
    }
}

pub(super) async fn read(page: &Page, pin: String) -> Result<Vec<v1::Attachment>, ErrorDetail> {
    let request = v1::ListAttachmentsRequest {
        pin,
        purpose: page.purpose(),
        consistency: None,
    };
    match page.call(request).await {
        Ok(response) => {
            page.saw(response.as_of.as_ref());
            Ok(response.attachments)
        }
        // The person lives elsewhere, and this office has attached nothing yet.
        Err(detail) if detail.known_code() == Some(Code::NotAuthorised) => Ok(Vec::new()),
        Err(detail) => Err(detail),
    }
}

impl Scans {
    pub(crate) fn of_version(&self, page: &Page, version: &v1::PersonVersion) -> Html {
        let all = self
            .all
            .iter()
            .flatten()
            .filter(|it| (it.person_id, it.version) == (version.person_id, version.version));
        let count = all.clone().filter(|it| it.withdrawn.is_none()).count();
        let href = path(version.person_id, version.version);
        html! {
            @if all.count() > 0 {
                p { a href=(href) { strong { (page.tf("scans.count", &[&count])) } } }
            } @else if self.is_open {
                p.no-print { a href=(href) { (page.t("scans.attach")) } }
            }
        }
    }

    /// The scans of merged records, or why no scans could be listed.
    pub(crate) fn of_merged(&self, page: &Page) -> Html {
        let merged = Vec::from_iter(
            self.all
                .iter()
                .flatten()
                .filter(|it| it.person_id != self.record),
        );
        html! {
            @if let Err(detail) = &self.all { p.notice.warn { (page.t("scans.unlisted")) " " (page.error_text(detail)) } }
            @if !merged.is_empty() { h2 { (page.t("scans.merged")) } (table(page, &merged)) }
        }
    }
}

/// What a scan shows: its description, or else its event.
pub(super) fn title<'a>(page: &Page, scan: &'a v1::Attachment) -> &'a str {
    let description = scan.attached.as_ref().map(|it| it.reason.as_str());
    description
        .filter(|it| !it.is_empty())
        .unwrap_or_else(|| page.label("command", &scan.event))
}

pub(super) fn is_image(scan: &v1::Attachment) -> bool {
    scan.media_type.starts_with("image/")
}

pub(super) fn file_path(scan: &v1::Attachment) -> String {
    format!(
        "{}/file?scan={}",
        path(scan.person_id, scan.version),
        scan.id
    )
}

pub(crate) fn size(page: &Page, media_type: &str, bytes: u32) -> String {
    let kind = if media_type.starts_with("image/") {
        "scans.image_size"
    } else {
        "scans.pdf_size"
    };
    page.tf(kind, &[&page.number(bytes.div_ceil(1024).into())])
}

pub(super) fn table(page: &Page, scans: &[&v1::Attachment]) -> Html {
    let by = |it: &v1::Provenance| format!("{} · {}", ui::time(it.time_ms), it.principal);
    let rows = html! {
        @for scan in scans {
            @let event = path(scan.person_id, scan.version);
            tr {
                td { div {
                    (title(page, scan))
                    @if let Some(it) = &scan.withdrawn {
                        " " span.tag.bad { (page.t("scans.withdrawn")) }
                        .muted { (it.reason) " · " (by(it)) }
                    }
                } }
                td { (size(page, &scan.media_type, scan.size_bytes)) }
                td { (scan.attached.as_ref().map(by).unwrap_or_default()) }
                td { .scan-links {
                    @if scan.readable && is_image(scan) { a href={ (event) "?scan=" (scan.id) "#scan" } { (page.t("scans.view")) } }
                    @if scan.readable { a href=(file_path(scan)) { (page.t("scans.download")) } }
                    @if scan.withdrawable { a href={ (event) "/withdraw/" (scan.id) } { (page.t("scans.withdraw")) } }
                } }
            }
        }
    };
    let heads = [
        "scans.description",
        "scans.file",
        "scans.attached",
        "scans.actions",
    ];
    ui::table(page.t("scans.title"), &heads.map(|key| page.t(key)), rows)
}
