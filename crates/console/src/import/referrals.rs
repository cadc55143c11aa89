//! The rows that offices have referred to the centre: its queue, and what became of each.

use axum::extract::Path;
use banyan_wire::errors::Code;
use banyan_wire::referrals::{Referral, State};
use banyan_wire::v1::{self, ErrorDetail, batch_answer::Answer};
use maud::{Html, html};

use crate::counter::OFFICES;
use crate::form::{Field, Form};
use crate::page::accepted;
use crate::queue::{self, PAGE_SIZE, Queue};
use crate::work::Tab;
use crate::{Failure, Input, Page, Reply, person, ui};

pub(super) const PATH: &str = "/console/referrals";
/// The calls that one page makes to get past decided rows.
const CALLS_MAX: usize = 20;

#[derive(Clone, Copy, PartialEq)]
enum Step {
    Confirm,
    Decline,
    Withdraw,
}

impl Step {
    const fn path(self) -> &'static str {
        match self {
            Self::Confirm => "confirm",
            Self::Decline => "decline",
            Self::Withdraw => "withdraw",
        }
    }

    const fn title(self) -> &'static str {
        match self {
            Self::Confirm => "referral.confirm",
            Self::Decline => "referral.decline",
            Self::Withdraw => "referral.withdraw",
        }
    }

    fn open_to(page: &Page, referral: &Referral) -> &'static [Self] {
        match (is_centre(page), &referral.state) {
            (true, State::Waiting) => &[Self::Confirm, Self::Decline],
            (false, State::Waiting | State::Declined { .. }) => &[Self::Withdraw],
            _ => &[],
        }
    }
}

fn is_centre(page: &Page) -> bool {
    page.actor().role.area().is_none()
}

fn path(referral: &Referral) -> String {
    format!("{PATH}/{}", referral.id)
}

/// Says how many rows of an import need the centre.
pub(super) fn note(page: &Page, rows: u64, are_sent: bool) -> Html {
    html! {
        @if rows > 0 {
            p.notice.warn {
                (page.tf("referral.count", &[&page.number(rows)]))
                @if are_sent { " " a href=(PATH) { (page.t("referral.follow")) } }
            }
        }
    }
}

async fn read(page: &Page, id: &str, cursor: &str) -> Result<v1::ListDraftsResponse, Failure> {
    page.require(OFFICES)?;
    let request = v1::ListDraftsRequest {
        kind: v1::DraftKind::Referral.into(),
        id: id.to_owned(),
        cursor: cursor.to_owned(),
        purpose: page.purpose(),
        ..Default::default()
    };
    let response = page.call(request).await?;
    page.saw(response.as_of.as_ref());
    Ok(response)
}

async fn read_one(page: &Page, id: &str) -> Result<Referral, Failure> {
    let drafts = read(page, id, "").await?.drafts;
    drafts
        .first()
        .and_then(Referral::of)
        .ok_or(Failure::NotFound)
}

/// The centre's queue, for its start page. One call counts it, so the count can be a lower bound,
/// and is left out if that bound says nothing.
pub(crate) async fn tab(page: &Page) -> Option<Tab> {
    if !is_centre(page) {
        return None;
    }
    let count = read(page, "", "").await.ok().and_then(|response| {
        let all = response.drafts.iter().filter_map(Referral::of);
        let waiting = all.filter(|it| it.state == State::Waiting).count() as u64;
        let at_least = !response.cursor.is_empty();
        (waiting > 0 || !at_least).then(|| queue::count(page, waiting, at_least))
    });
    Some((page.t("referral.nav"), PATH.to_owned(), count, false))
}

/// The record that the row would make.
fn record(referral: &Referral) -> v1::PersonVersion {
    let pin = match &referral.state {
        State::Confirmed { pin, .. } => pin,
        _ => &referral.form.pin,
    };
    v1::PersonVersion {
        pin: pin.clone(),
        data: referral.form.data.clone(),
        death: referral.form.death.clone(),
        ..Default::default()
    }
}

fn state(page: &Page, referral: &Referral) -> Html {
    html! {
        @match &referral.state {
            State::Waiting => span.tag.warn { (page.t("referral.waiting")) },
            State::Confirmed { person_id, .. } => {
                span.tag.good { (page.t("referral.confirmed")) }
                @if *person_id != 0 { " " a href=(ui::person_path(*person_id)) { (page.t("referral.record")) } }
            },
            State::Declined { reason } => { span.tag.bad { (page.t("referral.declined")) } " " (reason) },
            State::Withdrawn => span.tag { (page.t("referral.withdrawn")) },
        }
    }
}

fn details(page: &Page, referral: &Referral) -> Html {
    let source = [
        (
            page.t("referral.area"),
            html! { (page.unit_name(referral.area())) },
        ),
        (
            page.t("import.column.form_number"),
            html! { (referral.form_number()) },
        ),
        (page.t("field.status"), state(page, referral)),
    ];
    html! { (ui::summary(source)) (person::details(page, &record(referral))) }
}

/// The centre sees the waiting rows, and an office all of its own.
pub(super) async fn list(page: Page, input: Input) -> Reply {
    let (mut cursor, mut found) = (input.get("cursor").to_owned(), Vec::new());
    for _ in 0..CALLS_MAX {
        let response = read(&page, "", &cursor).await?;
        let all = response.drafts.iter().filter_map(Referral::of);
        found.extend(all.filter(|it| !is_centre(&page) || it.state == State::Waiting));
        cursor = response.cursor;
        if cursor.is_empty() || found.len() >= PAGE_SIZE {
            break;
        }
    }
    let row = |it: &Referral| {
        let record = record(it);
        html! {
            td { a href=(path(it)) { (person::name(&record)) } }
            td { (person::birth_date(&record)) }
            td { (record.pin) }
            td { (page.unit_name(it.area())) }
            td { (it.form_number()) }
            td { (state(&page, it)) }
        }
    };
    let heads = [
        "field.name",
        "field.birth_date",
        "field.pin",
        "referral.area",
        "import.column.form_number",
        "field.status",
    ];
    let queue = Queue::new("referral.rows", &heads, found.iter().map(row).collect())
        .next_page(&cursor)
        .start(found.first().filter(|_| is_centre(&page)).map(path))
        .empty("referral.none");
    let body = html! {
        (super::tabs(&page))
        (ui::saved(&page, &input))
        p.lead { (page.t("referral.lead")) }
        (queue.render(&page))
    };
    Ok(page.render(page.t("referral.nav"), body))
}

pub(super) async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let referral = read_one(&page, &id).await?;
    let body = html! {
        (super::tabs(&page))
        (details(&page, &referral))
        .actions {
            @for step in Step::open_to(&page, &referral) {
                a.button.secondary href={ (path(&referral)) "/" (step.path()) } { (page.t(step.title())) }
            }
            // An import that only referred rows is not in the list of imports.
            @if !referral.import.is_empty() && Step::open_to(&page, &referral).contains(&Step::Withdraw) {
                a href={ (super::path(&referral.import)) "/undo" } { (page.t("import.undo")) }
            }
        }
    };
    Ok(page.render(page.t("referral.one"), body))
}

pub(super) async fn decide(
    page: Page,
    Path((id, step)): Path<(String, String)>,
    mut input: Input,
) -> Reply {
    let referral = read_one(&page, &id).await?;
    let mut open = Step::open_to(&page, &referral).iter();
    let Some(&step) = open.find(|it| it.path() == step) else {
        return Ok(ui::redirect(&path(&referral)));
    };
    let resembles = step == Step::Confirm && Box::pin(resembles_somebody(&page, &referral)).await;
    let mut fields = vec![Field::hidden("expected_version")];
    match step {
        Step::Confirm if resembles => {
            fields.push(Field::check("distinct", "referral.distinct"));
        }
        Step::Decline => fields.push(Field::text("reason", "field.reason")),
        Step::Confirm | Step::Withdraw => {}
    }
    let form = Form::new(step.title(), fields)
        .intro(details(&page, &referral))
        .refuse_if(
            resembles && !input.checked("distinct"),
            "referral.resembles",
        );
    // The office may have corrected the row since the officer read it.
    input.suggest("expected_version", referral.version);
    if input.number::<u32>("expected_version") != referral.version {
        input.set("expected_version", referral.version.to_string());
        if !input.is_new() {
            let detail = ErrorDetail::new(Code::VersionConflict, "the referred row has changed");
            return Ok(form.refused(&page, &input, &detail).await);
        }
    }
    let dry_run = async {
        let findings = Box::pin(take(&page, &input, &referral, step, true)).await;
        findings.map(|findings| person::findings(&page, &findings))
    };
    let form = Box::pin(form.preview(&page, &input, dry_run)).await?;
    form.confirm(&page, &input).await?;
    let taken = Box::pin(take(&page, &input, &referral, step, false)).await;
    Ok(match taken {
        Ok(_) => ui::redirect(&format!("{PATH}?saved=1")),
        Err(detail) => form.refused(&page, &input, &detail).await,
    })
}

/// Whether the registry takes the row only if the centre declares it to be another person.
async fn resembles_somebody(page: &Page, referral: &Referral) -> bool {
    submit(page, referral.row(false), true).await.is_err()
        && submit(page, referral.row(true), true).await.is_ok()
}

/// Takes a step, and returns the findings of a new record. A confirmation that is interrupted
/// between its two commands can be repeated, because the row then finds its record.
async fn take(
    page: &Page,
    input: &Input,
    referral: &Referral,
    step: Step,
    dry_run: bool,
) -> Result<Vec<v1::Finding>, ErrorDetail> {
    let mut findings = Vec::new();
    let state = match step {
        Step::Confirm => {
            let made = submit(page, referral.row(input.checked("distinct")), dry_run).await?;
            findings = made.findings;
            State::Confirmed {
                person_id: made.person_id,
                pin: made.pin,
            }
        }
        Step::Decline => State::Declined {
            reason: input.get("reason").to_owned(),
        },
        Step::Withdraw => State::Withdrawn,
    };
    submit(page, referral.saved_as(state, Some(page.office())), dry_run).await?;
    Ok(findings)
}

/// Only a batch can carry a row.
async fn submit(
    page: &Page,
    command: v1::Command,
    dry_run: bool,
) -> Result<v1::Accepted, ErrorDetail> {
    let request = v1::SubmitBatchRequest {
        submissions: vec![v1::SubmitRequest {
            idempotency_key: hex::decode(page.new_key()).unwrap_or_default().into(),
            command: Some(command),
            dry_run,
            ..Default::default()
        }],
        hint_leader: dry_run,
        import_id: String::new(),
    };
    let mut response = match dry_run {
        true => page.serve(request).await?,
        false => page.call(request).await?,
    };
    match response.answers.pop().and_then(|it| it.answer) {
        Some(Answer::Outcome(outcome)) => {
            if !dry_run && !outcome.token.is_empty() {
                page.catch_up(outcome.token.clone()).await;
            }
            accepted(outcome)
        }
        Some(Answer::Error(detail)) => Err(detail),
        None => Err(ErrorDetail::new(Code::OutcomeUnknown, "no answer")),
    }
}
