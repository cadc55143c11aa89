//! Earlier imports, and the records that each one made.

use axum::extract::Path;
use banyan_domain::{ImportId, PersonId};
use banyan_import::UndoState as State;
use banyan_wire::cards::given;
use banyan_wire::v1;
use maud::{Markup, html};

use super::undo::STEPS;
use super::upload::ROWS_MAX;
use crate::counter::OFFICES;
use crate::queue::{Queue, count};
use crate::{Failure, Input, Page, Reply, person, ui};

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
    })
}

/// What the pages need of an imported record.
pub(super) struct Record {
    pub(super) number: String,
    pub(super) identity: String,
    pub(super) path: String,
    pub(super) state: State,
    /// Who asked to void it, and why.
    request: Option<String>,
}

/// The records of an import in the caller's area, and whether it has more than a page can handle.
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
    let mut records = Vec::new();
    loop {
        let response = page.call(request.clone()).await?;
        page.saw(response.as_of.as_ref());
        for it in &response.persons {
            let state = state_of(page, it)?;
            records.push(Record {
                number: person::number(it),
                identity: person::identity(it),
                path: ui::person_path(it.person_id),
                state,
                request: it
                    .provenance
                    .as_ref()
                    .filter(|_| state == State::Requested)
                    .filter(|by| by.command == banyan_domain::CommandName::RequestVoid.label())
                    .map(|by| page.tf("import.requested_by", &[&by.principal, &by.reason])),
            });
        }
        request.resume = response.resume;
        let is_large = records.len() as u64 > ROWS_MAX;
        if is_large || request.resume.is_empty() {
            return Ok((records, is_large));
        }
    }
}

/// The open requests to void these records.
pub(super) fn requests(records: &[Record]) -> Markup {
    let all =
        std::collections::BTreeSet::from_iter(records.iter().filter_map(|it| it.request.as_ref()));
    html! { @for text in all { p.notice.warn { (text) } } }
}

pub(super) async fn imports(page: Page, input: Input) -> Reply {
    page.require(OFFICES)?;
    let request = v1::ListImportsRequest {
        cursor: input.number("cursor"),
        consistency: None,
    };
    let response = page.call(request).await?;
    page.saw(response.as_of.as_ref());
    let row = |it: &v1::ImportSummary| {
        html! {
            td { a href=(super::path(&it.id)) { (ui::time(it.time_ms)) } }
            td { (ui::join(" · ", [it.principal.clone(), page.unit_name(&it.area)])) }
            td { (count(&page, it.records.into(), it.more_records)) }
            td {
                @if it.void_requested { span.tag.warn { (page.t("import.has_requests")) } }
                @else if it.voided { span.tag { (page.t("import.has_voided")) } }
                @else { span.tag.good { (page.t("import.imported")) } }
            }
        }
    };
    let heads = [
        "import.time",
        "import.officer",
        "import.records",
        "field.status",
    ];
    let queue = Queue::new(
        "import.list",
        &heads,
        response.imports.iter().map(row).collect(),
    )
    .next_page(
        &given(response.cursor)
            .map(|it| it.to_string())
            .unwrap_or_default(),
    )
    .empty("import.none");
    Ok(page.render(
        page.t("import.title"),
        html! { (super::tabs(&page)) (page.upgrade_notice()) (queue.render(&page)) },
    ))
}

pub(super) async fn records(page: Page, Path(id): Path<String>) -> Reply {
    let (records, is_large) = read(&page, &id).await?;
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
                @for state in [State::Valid, State::Requested, State::Voided, State::Merged] {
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
    Ok(page.render(page.t("import.one"), body))
}
