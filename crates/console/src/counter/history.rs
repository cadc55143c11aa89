//! A record's versions, each with its differences from the one before.

use axum::extract::Path;
use banyan_wire::v1::{self, ErrorDetail};
use maud::{Markup, html};

use super::{OFFICES, record};
use crate::person::{self, Row, word};
use crate::{Input, Page, Reply, ui};

/// Few enough that the largest records fit into one response.
const VERSIONS_PER_PAGE: u32 = 20;

pub(super) async fn show(page: Page, Path(id): Path<u64>, input: Input) -> Reply {
    page.require(OFFICES)?;
    let subject = page.person(id).await?;
    let newest = input
        .get("version")
        .parse()
        .unwrap_or(u32::MAX)
        .clamp(1, subject.version.max(1));
    // The version below the page is read too, as the base of the last difference.
    let base = newest.saturating_sub(VERSIONS_PER_PAGE);
    let after = base.saturating_sub(1);
    let versions = read(&page, &person::number(&subject), after, newest - after).await?;
    let scans = crate::attachments::of(&page, &subject).await;
    let body = html! {
        (record::header(&page, &subject, "/history"))
        .card {
            ol.timeline {
                @for (at, version) in versions.iter().enumerate().rev().filter(|(_, it)| it.version > base) {
                    li {
                        (provenance(&page, version))
                        @if let Some(before) = versions[..at].last() {
                            (differences(&page, before, version))
                        } @else {
                            details { summary { (page.t("counter.first_version")) } (person::details(&page, version)) }
                        }
                        (scans.of_version(&page, version))
                    }
                }
            }
        }
        @if base > 0 { a.button.secondary href={ "?version=" (base) } { (page.t("counter.older")) } }
        (scans.of_merged(&page))
    };
    Ok(page.render_bare(page.t("counter.history"), body))
}

pub(super) async fn read(
    page: &Page,
    number: &str,
    after_version: u32,
    limit: u32,
) -> Result<Vec<v1::PersonVersion>, ErrorDetail> {
    let request = v1::GetHistoryRequest {
        pin: number.to_owned(),
        purpose: page.purpose(),
        limit,
        after_version,
        consistency: None,
    };
    let response = page.call(request).await?;
    page.saw(response.as_of.as_ref());
    Ok(response.versions)
}

fn provenance(page: &Page, version: &v1::PersonVersion) -> Markup {
    let source = version.provenance.clone().unwrap_or_default();
    let title = match source.command.as_str() {
        "RegisterPerson" if version.version > 1 => page.t("counter.linked_by_form"),
        command => page.label("command", command),
    };
    html! {
        h2 { (title) " " span.tag { (page.tf("counter.version", &[&version.version])) } }
        p.muted { (source_line(page, version)) }
        @if version.since.is_some() { p { (page.t("counter.effective")) ": " (ui::date(version.since.as_ref())) } }
        @if let Some(id) = source.reason.strip_prefix("import ").filter(|_| source.command == "RegisterPerson") {
            p { a href={ "/console/import/" (id) } { (page.t("import.source")) } }
        } @else if !source.reason.is_empty() { p { (page.t("field.reason")) ": " (source.reason) } }
    }
}

/// When and by whom a version was entered, and from which document.
pub(super) fn source_line(page: &Page, version: &v1::PersonVersion) -> String {
    let Some(source) = &version.provenance else {
        return String::new();
    };
    let document = source.document.clone().unwrap_or_default();
    let kind = word(page, document.kind().as_str_name());
    // An API caller chooses its office code, but not its area.
    let mut office = page.office_name(&source.office);
    if !source.area.is_empty() && source.area != source.office {
        office = format!("{}, {office}", page.unit_name(&source.area));
    }
    format!(
        "{} · {} ({office}) · {kind} {}",
        ui::time(source.time_ms),
        source.principal,
        document.number
    )
}

/// A table of the items that differ, or nothing.
pub(super) fn differences(
    page: &Page,
    before: &v1::PersonVersion,
    after: &v1::PersonVersion,
) -> Markup {
    let changed: Vec<_> = rows(page, &person::comparable(before, after))
        .into_iter()
        .zip(rows(page, after))
        .filter(|(old, new)| old != new)
        .collect();
    // Of a list, only the entries that differ are shown.
    let only_in = |one: &str, other: &str| {
        ui::join(
            "\n",
            one.lines()
                .filter(|line| other.lines().all(|it| it != *line)),
        )
    };
    let rows = html! {
        @for ((label, old), (_, new)) in &changed {
            @let (old, new) = (only_in(old, new), only_in(new, old));
            tr {
                th scope="row" { (label) }
                td { @if old.is_empty() { "—" } @else { del { (old) } } }
                td { @if new.is_empty() { "—" } @else { ins { (new) } } }
            }
        }
    };
    let heads = ["counter.item", "counter.before", "counter.after"].map(|key| page.t(key));
    html! { @if !changed.is_empty() { .comparison { (ui::table(page.t("counter.changes"), &heads, rows)) } } }
}

fn rows(page: &Page, version: &v1::PersonVersion) -> Vec<Row> {
    let links = version.links.iter().map(|link| {
        ui::join(
            " · ",
            [
                word(page, link.tie().as_str_name()),
                link.pin.clone(),
                super::family::period(page, link),
            ],
        )
    });
    let findings = version
        .findings
        .iter()
        .map(|finding| person::finding_text(page, finding));
    let mut rows = person::rows(page, version);
    rows.extend([
        (page.t("field.links"), ui::join("\n", links)),
        (page.t("field.findings"), ui::join("\n", findings)),
        (page.t("field.officer"), version.officer.clone()),
    ]);
    rows
}
