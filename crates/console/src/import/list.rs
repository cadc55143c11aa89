//! Earlier imports and updates, and the records that each one made or changed.

use std::cmp::Reverse;

use axum::extract::Path;
use banyan_domain::{ImportId, PersonId};
use banyan_import::UndoState as State;
use banyan_wire::v1;
use maud::{Html, html};

use super::undo::STEPS;
use super::upload::ROWS_MAX;
use crate::counter::OFFICES;
use crate::queue::{Queue, count};
use crate::{Failure, Input, Page, Reply, person, ui};

const OF_IMPORT: [State; 4] = [State::Valid, State::Requested, State::Voided, State::Merged];
const OF_UPDATE: [State; 4] = [
    State::Corrected,
    State::Reverted,
    State::PinAssigned,
    State::Closed,
];

/// A request that `person void` made is not the undo's to decide.
fn state_of(page: &Page, record: &v1::PersonVersion) -> Result<State, v1::ErrorDetail> {
    Ok(match State::of(record) {
        State::Requested
            if page
                .service()
                .is_requested_outside_undo(PersonId(record.person_id))? =>
        {
            State::Valid
        }
        state => state,
    })
}

fn state_text(page: &Page, state: State) -> &'static str {
    page.t(match state {
        State::Valid => "import.in_force",
        State::Requested => "import.requested",
        State::Voided => "import.voided",
        State::Merged => "import.merged",
        State::Corrected => "import.corrected",
        State::Reverted => "import.reverted",
        State::Closed => "import.closed",
        State::PinAssigned => "import.pin_assigned",
    })
}

/// What the pages need of an imported record, or of one change that an update made.
#[derive(Clone)]
pub(super) struct Record {
    pub(super) number: String,
    pub(super) identity: String,
    pub(super) path: String,
    pub(super) state: State,
    /// The version that the change made, and its place among the update's changes.
    pub(super) version: u32,
    sequence: u64,
    /// Who asked to void it, and why.
    request: Option<String>,
}

/// The records of an import in the caller's area, and whether it has more than a page can handle.
/// Of an update, they are its changes, newest first.
pub(super) async fn read(page: &Page, id: &str) -> Result<(Vec<Record>, bool), Failure> {
    page.require(OFFICES)?;
    ImportId::parse(id).map_err(|_| Failure::NotFound)?;
    let mut request = v1::ScanPersonsRequest {
        import_id: id.to_owned(),
        page_size: 1_000,
        purpose: page.purpose(),
        resumable: true,
        ..Default::default()
    };
    let (mut records, mut persons) = (Vec::new(), 0);
    loop {
        let response = page.call(request.clone()).await?;
        page.saw(response.as_of.as_ref());
        for it in &response.persons {
            let state = state_of(page, it)?;
            let record = Record {
                number: person::number(it),
                identity: person::identity(it),
                path: ui::person_path(it.person_id),
                state,
                version: 0,
                sequence: 0,
                request: it
                    .provenance
                    .as_ref()
                    .filter(|_| state == State::Requested)
                    .filter(|by| by.command == banyan_domain::CommandName::RequestVoid.label())
                    .map(|by| page.tf("import.requested_by", &[&by.principal, &by.reason])),
            };
            let entries = response.update_entries.iter();
            for entry in entries.filter(|entry| entry.person_id == it.person_id) {
                records.push(Record {
                    state: State::of_entry(entry),
                    version: entry.version,
                    sequence: entry.sequence,
                    request: None,
                    ..record.clone()
                });
            }
            records.extend(response.update_entries.is_empty().then_some(record));
        }
        persons += response.persons.len() as u64;
        request.resume = response.resume;
        let is_large = persons > ROWS_MAX;
        if is_large || request.resume.is_empty() {
            records.sort_by_key(|it| Reverse(it.sequence));
            return Ok((records, is_large));
        }
    }
}

/// The open requests to void these records.
pub(super) fn requests(records: &[Record]) -> Html {
    let all =
        std::collections::BTreeSet::from_iter(records.iter().filter_map(|it| it.request.as_ref()));
    html! { @for text in all { p.notice.warn { (text) } } }
}

pub(super) async fn imports(page: Page, input: Input) -> Reply {
    page.require(OFFICES)?;
    // Imports and updates each have a cursor, which is 0 after their last page.
    let (of_imports, of_updates) = input.get("cursor").split_once('-').unwrap_or_default();
    let (mut all, mut next) = (Vec::new(), [0; 2]);
    for (updates, cursor) in [(false, of_imports), (true, of_updates)] {
        if cursor == "0" {
            continue;
        }
        let request = v1::ListImportsRequest {
            cursor: cursor.parse().unwrap_or(0),
            consistency: None,
            updates,
        };
        let response = page.call(request).await?;
        page.saw(response.as_of.as_ref());
        next[usize::from(updates)] = response.cursor;
        all.extend(response.imports);
    }
    all.sort_by_key(|it| Reverse(it.time_ms));
    let next = match next {
        [0, 0] => String::new(),
        [imports, updates] => format!("{imports}-{updates}"),
    };
    let row = |it: &v1::ImportSummary| {
        html! {
            td { a href=(super::path(&it.id)) { (ui::time(it.time_ms)) } }
            td { (ui::join(" · ", [it.principal.clone(), page.unit_name(&it.area)])) }
            td { (it.list_number) }
            td { a href={ "/console/lists/import?import=" (it.id) } { (it.id) } }
            td { (count(&page, it.records.into(), it.more_records)) }
            td {
                @if it.void_requested { span.tag.warn { (page.t("import.has_requests")) } }
                @else if it.voided { span.tag { (page.t("import.has_voided")) } }
                @else if it.taken_back { span.tag { (page.t("import.has_reverted")) } }
                @else if it.update { span.tag.good { (page.t("import.updated")) } }
                @else { span.tag.good { (page.t("import.imported")) } }
            }
        }
    };
    let heads = [
        "import.time",
        "import.officer",
        "import.list_number",
        "report.import_id",
        "import.records",
        "field.status",
    ];
    let queue = Queue::new("import.list", &heads, all.iter().map(row).collect())
        .next_page(&next)
        .empty("import.none");
    Ok(page.render(
        page.t("import.title"),
        html! { (super::tabs(&page)) (page.upgrade_notice()) (queue.render(&page)) },
    ))
}

pub(super) async fn records(page: Page, Path(id): Path<String>) -> Reply {
    let (records, is_large) = read(&page, &id).await?;
    let (title, states) = match records.iter().any(|it| OF_UPDATE.contains(&it.state)) {
        true => ("import.one_update", OF_UPDATE),
        false => ("import.one", OF_IMPORT),
    };
    let total = |state| records.iter().filter(|it| it.state == state).count() as u64;
    let row = |it: &Record| {
        let state = state_text(&page, it.state);
        let cells = html! { td { a href=(it.path) { (it.identity) } } td { (state) } };
        (format!("{} {state}", it.identity), cells)
    };
    let queue = Queue::of_all(
        &page,
        "import.records",
        &["import.person", "field.status"],
        records.iter().map(row).collect(),
    );
    let body = html! {
        (super::tabs(&page))
        (requests(&records))
        @if is_large { p.notice.warn { (page.tf("import.large", &[&id])) } } @else {
            .grid {
                @for state in states {
                    .stat { strong { (page.number(total(state))) } span { (state_text(&page, state)) } }
                }
            }
            .actions {
                @for step in STEPS.iter().filter(|it| total(it.from) > 0 && page.require(it.roles).is_ok()) {
                    a.button.secondary href={ (super::path(&id)) "/" (step.path) } { (page.t(step.title)) }
                }
            }
        }
        (queue.empty("import.no_records").render(&page))
    };
    Ok(page.render(page.t(title), body))
}
