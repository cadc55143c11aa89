//! Officers, organisations and purposes: their lists, their histories and the decisions on them.

use axum::extract::Path;
use banyan_domain::engine::Feature;
use banyan_domain::{CommandName, fold};
use banyan_wire::consent::{additions, needs_consent};
use banyan_wire::directory::entry_id;
use banyan_wire::v1::{self, DirectoryKind, DirectoryVersion, command::Kind};
use maud::{Html, html};

use super::entry_form::{Choices, EntryForm, title};
use super::{CENTRE, Decision, decided, facts, frame, row};
use crate::form::Field;
use crate::queue::Queue;
use crate::{Failure, Input, Page, Reply, ui};

const KINDS: &[(&str, DirectoryKind)] = &[
    ("officers", DirectoryKind::Officer),
    ("organisations", DirectoryKind::Organisation),
    ("purposes", DirectoryKind::Purpose),
];

async fn read(
    page: &Page,
    kind: DirectoryKind,
    id: &str,
    cursor: &str,
) -> Result<v1::ListDirectoryResponse, Failure> {
    let request = v1::ListDirectoryRequest {
        kind: kind.into(),
        id: id.into(),
        cursor: cursor.into(),
        ..Default::default()
    };
    let response = page.call(request).await?;
    page.saw(response.as_of.as_ref());
    Ok(response)
}

/// Maps every entry of a kind.
pub(crate) async fn all<T>(
    page: &Page,
    kind: DirectoryKind,
    map: impl Fn(&DirectoryVersion, &v1::DirectoryEntry) -> T,
) -> Result<Vec<T>, Failure> {
    let (mut all, mut cursor) = (Vec::new(), String::new());
    loop {
        let part = read(page, kind, "", &cursor).await?;
        all.extend(
            part.entries
                .iter()
                .filter_map(|it| Some(map(it, it.entry.as_ref()?))),
        );
        cursor = part.cursor;
        if cursor.is_empty() {
            return Ok(all);
        }
    }
}

/// An entry's versions, newest first, from version `from` or else from the current one.
async fn versions(
    page: &Page,
    kind: DirectoryKind,
    id: &str,
    from: &str,
) -> Result<Vec<DirectoryVersion>, Failure> {
    if entry_id(id).is_err() {
        return Ok(Vec::new());
    }
    Ok(read(page, kind, id, from).await?.entries)
}

/// The entries that those of this kind refer to.
async fn related(page: &Page, kind: DirectoryKind) -> Result<Choices, Failure> {
    let kind = match kind {
        DirectoryKind::Officer => DirectoryKind::Organisation,
        DirectoryKind::Organisation => DirectoryKind::Purpose,
        _ => return Ok(Vec::new()),
    };
    all(page, kind, |_, entry| {
        (entry.id.clone(), name(entry).to_owned())
    })
    .await
}

fn name(entry: &v1::DirectoryEntry) -> &str {
    match (&entry.organisation, &entry.purpose) {
        (Some(it), _) => &it.title,
        (_, Some(it)) => &it.title,
        _ => &entry.id,
    }
}

/// The message key of what a change of a purpose does to its consents.
fn consent_warning([before, after]: [&v1::DirectoryEntry; 2]) -> Option<&'static str> {
    match (needs_consent(before), needs_consent(after)) {
        (false, false) => None,
        (false, true) => Some("admin.consent_begins"),
        (true, false) => Some("admin.consent_ends"),
        (true, true) => (!additions(before, after).is_empty()).then_some("admin.consent_widened"),
    }
}

/// The message key and the tone of an entry's state.
fn state(version: &DirectoryVersion) -> (&'static str, &'static str) {
    match &version.entry {
        Some(entry) if entry.suspended && version.name_unseen => ("admin.suspended_unseen", "warn"),
        Some(entry) if entry.suspended => ("admin.suspended", "bad"),
        _ if version.organisation_suspended => ("admin.organisation_suspended", "bad"),
        _ if version.pending.is_some() => ("admin.pending", "warn"),
        _ if !version.sponsor.is_empty() => ("admin.sponsored", "warn"),
        _ if !version.waiting.is_empty() => ("admin.waiting", "warn"),
        _ => ("admin.active", "good"),
    }
}

pub(super) async fn list(page: Page, Path(path): Path<String>, input: Input) -> Reply {
    let kind = *row(KINDS, &path)?;
    let related = related(&page, kind).await?;
    let mut rows = all(&page, kind, |version, entry| {
        let details = match (&entry.officer, &entry.organisation, &entry.purpose) {
            (Some(it), ..) => ui::join(
                " · ",
                [
                    page.label("role", &it.role),
                    &page.unit_name(&it.area),
                    title(&related, &it.organisation),
                ],
            ),
            (_, Some(it), _) => ui::join("; ", it.purposes.iter().map(|id| title(&related, id))),
            _ if needs_consent(entry) => page.t("admin.needs_consent").to_owned(),
            (.., it) => ui::join("", it.iter().map(|it| &it.legal_basis)),
        };
        let (state, tone) = state(version);
        let cells = html! {
            td { a href={ "/console/admin/" (path) "/entry?id=" (entry.id) } { (name(entry)) } }
            td { (details) }
            td { span.tag.(tone) { (page.t(state)) } }
        };
        (
            version.pending.is_none() && version.waiting.is_empty(),
            ui::join(" ", [name(entry), &entry.id, &details, page.t(state)]),
            cells,
        )
    })
    .await?;
    rows.sort_by_cached_key(|(is_settled, text, _)| (*is_settled, fold(text)));
    let rows = rows
        .into_iter()
        .map(|(_, text, cells)| (text, cells))
        .collect();
    let heading = format!("admin.{path}");
    let body = html! {
        @if page.require(CENTRE).is_ok() {
            .actions { a.button href={ "/console/admin/" (path) "/add" } { (page.t(&format!("{heading}.add"))) } }
        }
        (Queue::of_all(&page, &heading, &["admin.name", "admin.details", "field.status"], rows).empty("admin.none").render(&page))
    };
    Ok(frame(&page, &input, &heading, body))
}

fn rows(page: &Page, version: &DirectoryVersion, related: &Choices) -> Vec<(&'static str, String)> {
    let mut entry = version.entry.clone().unwrap_or_default();
    let mut rows = EntryForm::bind(page, &mut Input::default(), &mut entry, related).rows;
    rows.push(("field.status", page.t(state(version).0).to_owned()));
    rows
}

fn differences(page: &Page, [before, after]: [&DirectoryVersion; 2], related: &Choices) -> Html {
    // Only a current version says what follows from other entries, and no change has made that.
    let saved = |version: &DirectoryVersion| DirectoryVersion {
        waiting: Vec::new(),
        organisation_suspended: false,
        name_unseen: false,
        ..version.clone()
    };
    let pairs =
        rows(page, &saved(before), related)
            .into_iter()
            .zip(rows(page, &saved(after), related));
    let or_dash = |text: String| if text.is_empty() { "—".into() } else { text };
    let changed = pairs.filter(|(old, new)| old != new);
    facts(
        page,
        changed.map(|((key, old), (_, new))| (key, format!("{} → {}", or_dash(old), or_dash(new)))),
    )
}

/// The registry takes an unchanged account as an approval, which may differ in no item.
fn is_approval(before: &DirectoryVersion, after: &DirectoryVersion) -> bool {
    let is_account = after.entry.iter().any(|entry| entry.officer.is_some());
    let has_proposal = before.pending.is_some() || after.pending.is_some();
    is_account && !has_proposal && before.entry == after.entry
}

/// What a second officer is asked to approve, and what keeps the entry from taking effect.
fn proposal(page: &Page, version: &DirectoryVersion, related: &Choices) -> Html {
    let mut proposed = version.clone();
    proposed
        .entry
        .get_or_insert_default()
        .officer
        .clone_from(&version.pending);
    html! {
        @if version.pending.is_some() {
            .notice.warn.narrow { p { (page.t("admin.pending_help")) } (differences(page, [version, &proposed], related)) }
        } @else if !version.sponsor.is_empty() {
            p.notice.narrow { (page.tf("admin.sponsored_help", &[&version.sponsor])) }
        }
        @if version.name_unseen { p.notice.warn.narrow { (page.t("admin.unseen_help")) } }
        (super::waiting::notice(page, &version.waiting))
    }
}

fn actions(page: &Page, version: &DirectoryVersion) -> Vec<&'static str> {
    let (entry, own) = (
        version.entry.clone().unwrap_or_default(),
        page.actor().principal.as_str(),
    );
    let is_own = entry.officer.is_some() && entry.id == own;
    // An approved account needs approval again when its creator has widened a purpose.
    let creator = match version.waiting.first() {
        Some(waiting) if entry.officer.is_some() => waiting.grantor.as_str(),
        _ => version.sponsor.as_str(),
    };
    let may_approve = match (&version.pending, &version.provenance) {
        (Some(_), Some(proposed)) => proposed.principal != own,
        _ => !is_own && !entry.suspended && !["", own].contains(&creator),
    };
    let is_own_organisation =
        entry.organisation.is_some() && page.service().belongs_to(page.actor(), &entry.id);
    let actions = [
        ("approve", may_approve),
        ("discard", !is_own && version.pending.is_some()),
        ("change", !is_own),
        (
            if entry.suspended { "resume" } else { "suspend" },
            !is_own && !is_own_organisation,
        ),
    ];
    let is_centre = page.require(CENTRE).is_ok();
    actions
        .into_iter()
        .filter_map(|(action, fits)| (fits && is_centre).then_some(action))
        .collect()
}

pub(super) async fn show(page: Page, Path(path): Path<String>, input: Input) -> Reply {
    let kind = *row(KINDS, &path)?;
    let versions = versions(&page, kind, input.get("id"), "").await?;
    let current = versions.first().ok_or(Failure::NotFound)?;
    let (entry, related) = (
        current.entry.clone().unwrap_or_default(),
        related(&page, kind).await?,
    );
    let code = entry
        .officer
        .is_none()
        .then(|| ("admin.code", entry.id.clone()));
    let body = html! {
        (proposal(&page, current, &related))
        section.card {
            h2 { (name(&entry)) }
            (facts(&page, code.into_iter().chain(rows(&page, current, &related))))
            .actions {
                @for action in actions(&page, current) {
                    a.button.secondary[action != "approve"] href={ "/console/admin/" (path) "/" (action) "?id=" (entry.id) } { (page.label("entry_action", action)) }
                }
            }
        }
        section.card {
            h2 { (page.t("counter.history")) }
            ol.timeline {
                @for (at, version) in versions.iter().enumerate() {
                    li {
                        p { (decided(version.provenance.as_ref())) }
                        @if let Some(before) = versions.get(at + 1) {
                            (differences(&page, [before, version], &related))
                            @if is_approval(before, version) { p.muted { (page.t("admin.approved")) } }
                        }
                        @if version.version == 1 { p.muted { (page.t("admin.created")) } }
                    }
                }
            }
        }
    };
    Ok(frame(&page, &input, &format!("admin.{path}"), body))
}

fn blank(kind: DirectoryKind, id: &str) -> v1::DirectoryEntry {
    v1::DirectoryEntry {
        id: id.into(),
        officer: (kind == DirectoryKind::Officer).then(Default::default),
        organisation: (kind == DirectoryKind::Organisation).then(Default::default),
        purpose: (kind == DirectoryKind::Purpose).then(|| v1::Purpose {
            identity_required: true,
            ..Default::default()
        }),
        ..Default::default()
    }
}

/// The field for the reason that an existing entry's history keeps.
fn reason(page: &Page, action: &str) -> Option<Field> {
    let is_asked = action != "add" && page.service().enables(Feature::DirectoryReasons);
    is_asked.then(|| Field::text("reason", "field.reason").optional())
}

pub(super) async fn change(
    page: Page,
    Path((path, action)): Path<(String, String)>,
    mut input: Input,
) -> Reply {
    page.require(CENTRE)?;
    let kind = *row(KINDS, &path)?;
    let related = related(&page, kind).await?;
    let (mut entry, mut fields, title, mut about);
    if action == "add" {
        entry = blank(kind, input.get("entry.id"));
        // A repeated confirmation finds the entry that it made.
        let is_taken = input.get("step") != "confirm"
            && !versions(&page, kind, &entry.id, "").await?.is_empty();
        let id = match kind {
            DirectoryKind::Officer => {
                Field::text("entry.id", "field.officer").hint("admin.account_hint")
            }
            _ => Field::text("entry.id", "admin.code").hint("admin.code_hint"),
        };
        fields = vec![id.refuse_if(is_taken, "admin.taken")];
        title = format!("admin.{path}.add");
        about = html! {
            @if entry.officer.is_some() && related.is_empty() {
                p.notice.warn { (page.t("admin.no_organisation")) " " a href="/console/admin/organisations/add" { (page.t("admin.organisations.add")) } }
            }
        };
    } else {
        // Every step starts from the version that the form was opened on.
        let versions =
            versions(&page, kind, input.get("id"), input.get("expected_version")).await?;
        let version = versions.first().ok_or(Failure::NotFound)?;
        entry = version.entry.clone().unwrap_or_default();
        if !actions(&page, version).contains(&action.as_str()) {
            return Ok(ui::redirect(&format!(
                "/console/admin/{path}/entry?id={}",
                entry.id
            )));
        }
        input.suggest("expected_version", version.version);
        fields = ["id", "expected_version"].map(Field::hidden).into();
        title = format!("entry_action.{action}");
        about = html! {
            section.card { h2 { (name(&entry)) } @if action == "approve" { (facts(&page, rows(&page, version, &related))) } }
            (proposal(&page, version, &related))
        };
        match action.as_str() {
            "approve" => entry.officer = version.pending.clone().or(entry.officer),
            "suspend" | "resume" => entry.suspended = action == "suspend",
            _ => {}
        }
    }
    if matches!(action.as_str(), "add" | "change") {
        let before = entry.clone();
        fields.extend(EntryForm::bind(&page, &mut input, &mut entry, &related).fields);
        // The registry takes an unchanged account as an approval.
        let is_same = action == "change" && entry.officer.is_some() && entry == before;
        if is_same && input.get("step") == "confirm" {
            let back = format!("/console/admin/{path}/entry?id={}", entry.id);
            return Ok(ui::redirect(&back));
        }
        if let Some(warning) = consent_warning([&before, &entry]).filter(|_| action == "change") {
            about = html! { (about) p.notice.warn.narrow { (page.t(warning)) } };
        }
    }
    fields.extend(reason(&page, &action));
    let then = format!("/console/admin/{path}/entry?id={}&saved=1", entry.id);
    let change = v1::ChangeDirectory {
        entry: Some(entry),
        expected_version: input.number("expected_version"),
        reason: input.get("reason").to_owned(),
    };
    let decision = Decision {
        title,
        command: CommandName::ChangeDirectory,
        fields,
        about,
        kind: Kind::ChangeDirectory(change.into()),
        then,
    };
    decision.run(&page, &mut input).await
}
