//! File import. The browser holds the file and the position, and posts them for each batch, so an
//! import can continue on any node. The registry decides who each row is.

use std::time::{Duration, Instant};

use axum::extract::{Multipart, State};
use axum::response::IntoResponse as _;
use banyan_domain::law::policy::Denial;
use banyan_domain::{FindingCode, IdempotencyKey, ImportId, Timestamp};
use banyan_import::forms::{Column, Row, column_of};
use banyan_import::pipeline::import_id;
use banyan_io::expansion;
use banyan_service::pipeline::erased::spawn_blocking;
use banyan_service::pipeline::panics::contain;
use banyan_wire::errors::Code;
use banyan_wire::stages_of;
use banyan_wire::v1::{self, ErrorDetail, batch_answer::Answer, command::Kind};
use maud::{Html, html};

use super::upload::{BYTES_MAX, Source, Stop, Upload, households};
use super::{columns, referrals, workbooks};
use crate::counter::OFFICES;
use crate::failure::is_temporary;
use crate::form::own_place;
use crate::page::accepted;
use crate::places::Naming;
use crate::{Console, Input, Page, Reply, layout, person, ui};

/// Limits how long one workbook keeps other uploads waiting.
const WORKBOOK_TIME_MAX: Duration = Duration::from_secs(60);
const PREVIEW_ROWS: usize = 10;
const BATCH_ROWS: usize = 500;

#[derive(Clone, Copy, PartialEq)]
enum Status {
    Accepted,
    /// The row's new values are entered.
    Corrected,
    /// The same, and the record loses a value.
    Replaced,
    /// The person is registered, and the row has nothing new.
    Replayed,
    /// The row waits for the centre.
    Referred,
    Rejected,
}

/// A row's status, with its faults or findings.
type Verdict = (Status, Vec<String>);

/// What the registry says of a batch.
struct Answers {
    verdicts: Vec<Verdict>,
    /// In an update, each row's household, or 0.
    households: Vec<u64>,
    queried: u64,
    as_of: Option<v1::AsOf>,
}

/// Reads a file on a blocking thread, after the uploads that came earlier.
async fn parse<T: Send + 'static>(
    console: Console,
    read: impl FnOnce(Stop<'_>) -> T + Send + 'static,
) -> Result<T, ErrorDetail> {
    let permit = console.parser.acquire_owned().await;
    // The receiver is dropped with this future, when the client disconnects.
    let (request, _receiver) = tokio::sync::oneshot::channel::<()>();
    let reading = spawn_blocking(move || {
        let (_permit, started) = (permit, Instant::now());
        contain(|| read(&|| request.is_closed() || started.elapsed() > WORKBOOK_TIME_MAX))
    });
    reading
        .await
        .map_err(|_| ErrorDetail::new(Code::ShuttingDown, "the file was not read"))?
}

/// Returns the preview or the progress after one more batch as a fragment, or the rejected rows.
pub(super) async fn step(State(console): State<Console>, page: Page, parts: Multipart) -> Reply {
    page.require(OFFICES)?;
    let fragment = |markup: Html| Ok(axum::response::Html(markup.into_string()).into_response());
    let refusal = |text: &str| html! { .notice.bad role="alert" { h2 { (page.t("import.unreadable")) } p { (text) } } };
    let (input, mut files) = Input::multipart(parts).await?;
    let file = match files.remove("file") {
        Some(file) if file.len() <= BYTES_MAX => file,
        Some(_) => return fragment(refusal(page.t("import.too_large"))),
        None => return fragment(refusal(page.t("import.no_file"))),
    };
    let source = Source {
        language: page.language,
        file,
        input: input.clone(),
        office: page.office(),
        area: own_place(&page).unwrap_or_default(),
    };
    if let Some(reasons) = files.remove("reasons") {
        let write = move |stop: Stop<'_>| {
            expansion::check_json(&reasons, expansion::JSON_BYTES_MAX)
                .map_err(|_| source.invalid())?;
            let reasons = serde_json::from_slice(&reasons).map_err(|_| source.invalid())?;
            workbooks::rejects(&source, reasons, stop)
        };
        return match parse(console, write).await? {
            Ok(workbook) => workbooks::download(&page, "import.rejects_name", workbook).await,
            Err(text) => fragment(refusal(&text)),
        };
    }
    let is_preview = !matches!(input.get("step"), "check" | "import");
    let (upload, mut header) = parse(console, move |stop| match is_preview {
        true => (source.read(PREVIEW_ROWS, stop), source.header(stop)),
        false => (source.read(BATCH_ROWS, stop), Vec::new()),
    })
    .await?;
    let upload = match upload {
        Ok(upload) => upload,
        Err(text) => {
            return fragment(
                html! { (refusal(&text)) @if is_preview { (columns::controls(&page, &input, &header)) } },
            );
        }
    };
    // The meaning of some names depends on the other columns.
    for (position, (own, read)) in (1..).zip(header.iter_mut().zip(&upload.header)) {
        if columns::assigned(&input).all(|it| it.0 != position) {
            own.clone_from(read);
        }
    }
    // The preview fixes the keys' timestamp for all batches and their retries.
    let made = Timestamp(input.get("made").parse().unwrap_or_else(|_| page.now_ms()));
    let id = import_id(&upload.hash, made);
    // An update of several batches starts with a dry run, to keep each household in one batch.
    let is_survey = input.checked("update")
        && !is_preview
        && !input.checked("surveyed")
        && upload.total > BATCH_ROWS as u64;
    let dry_run = is_survey || input.get("step") != "import";
    let answers = submit(&page, &upload, (made, id), dry_run).await?;
    fragment(html! {
        (ui::hidden("made", &made.get().to_string()))
        @if let Some(stale) = layout::stale_warning(&page, answers.as_of.as_ref()) {
            .notice.warn role="status" { (stale) }
        }
        @if is_preview {
            (columns::controls(&page, &input, &header))
            (preview(&page, &input, &upload, &answers.verdicts))
        } @else if is_survey {
            (survey(&page, &input, upload.total, &answers.households))
        } @else {
            (progress(&page, &input, (&upload, id), &answers.verdicts, answers.queried))
        }
    })
}

/// Fails unless every row has a definite answer; the batch is then sent again.
async fn submit(
    page: &Page,
    Upload { rows, .. }: &Upload,
    (made, id): (Timestamp, ImportId),
    dry_run: bool,
) -> Result<Answers, ErrorDetail> {
    let submission = |row: &Row| {
        let idempotency_key = IdempotencyKey::new(made, row.key_bits)
            .as_bytes()
            .to_vec()
            .into();
        Some(v1::SubmitRequest {
            idempotency_key,
            command: Some(row.command()?.clone()),
            dry_run,
            hint_leader: false,
            queue: false,
            sent_before: false,
        })
    };
    let submissions: Vec<_> = rows.iter().filter_map(submission).collect();
    let mut response = v1::SubmitBatchResponse::default();
    if !submissions.is_empty() {
        // `hint_leader` keeps a dry run on this node.
        response = page
            .call(v1::SubmitBatchRequest {
                submissions,
                hint_leader: dry_run,
                import_id: id.to_string(),
            })
            .await?;
    }
    let (mut answers, mut queried) = (response.answers.into_iter(), 0);
    let mut households = Vec::new();
    let verdict = |row: &Row| {
        let answer = row.command().and_then(|_| answers.next()?.answer);
        households.push(match &answer {
            Some(Answer::Outcome(it)) => it.row.as_ref().map_or(0, |it| it.household_id),
            _ => 0,
        });
        if let Err(faults) = &row.content {
            return Ok((
                Status::Rejected,
                faults
                    .iter()
                    .map(|it| in_column(page, &it.column, page.language.reason_text(&it.reason)))
                    .collect(),
            ));
        }
        let (result, report) = match answer {
            Some(Answer::Outcome(mut outcome)) => {
                let report = outcome.row.take().unwrap_or_default();
                queried += u64::from(report.queried);
                (accepted(outcome), report)
            }
            Some(Answer::Error(detail)) => (Err(detail), Box::default()),
            None => {
                return Err(ErrorDetail::new(
                    Code::OutcomeUnknown,
                    "a row has no answer",
                ));
            }
        };
        match result {
            Err(detail) if is_temporary(&detail) => Err(detail),
            Err(detail) => Ok((Status::Rejected, problems(page, &detail))),
            Ok(accepted) => Ok(entered(page, &accepted, &report)),
        }
    };
    let verdicts: Result<_, _> = rows.iter().map(verdict).collect();
    Ok(Answers {
        verdicts: verdicts?,
        households,
        queried,
        as_of: response.as_of,
    })
}

fn entered(page: &Page, accepted: &v1::Accepted, report: &v1::RowReport) -> Verdict {
    if report.referred {
        return (Status::Referred, vec![page.t("referral.why").to_owned()]);
    }
    let status = match report.class() {
        v1::RowClass::Same | v1::RowClass::Stale => Status::Replayed,
        v1::RowClass::Changed if report.replaced.is_empty() => Status::Corrected,
        v1::RowClass::Changed => Status::Replaced,
        _ => Status::Accepted,
    };
    let mut remarks = Vec::new();
    if report.deceased {
        remarks.push(page.t("import.deceased").to_owned());
    }
    if let Some([before, added, after]) = stages_of(report) {
        remarks.extend(changes(page, "import.replaces", &added, &after));
        remarks.extend(changes(page, "import.adds", &before, &added));
    }
    if !report.confirmed.is_empty() {
        let fields = page.language.fields(&report.confirmed);
        remarks.push(page.tf("import.confirms", &[&fields]));
    }
    if !report.outdated.is_empty() {
        remarks.push(page.tf(
            "import.outdated",
            &[&page.language.fields(&report.outdated)],
        ));
    }
    // A later row may be the head. A member who is still waiting afterwards has a task.
    remarks.extend(
        accepted
            .findings
            .iter()
            .filter(|it| it.code != FindingCode::HeadNotFound.label())
            .map(|it| person::finding_text(page, it)),
    );
    (status, remarks)
}

/// The differences between two versions, in the message `key`.
fn changes(
    page: &Page,
    key: &'static str,
    before: &v1::PersonVersion,
    after: &v1::PersonVersion,
) -> Option<String> {
    let compare = |naming| {
        let [old, new] = [before, after].map(|it| person::rows_as(naming, page, it));
        Vec::from_iter(old.into_iter().zip(new).filter(|(old, new)| old != new))
    };
    // Former wards are shown only if nothing else differs.
    let mut changed = compare(Naming::Today);
    if changed.is_empty() {
        changed = compare(Naming::Both);
    }
    let or_dash = |text: String| if text.is_empty() { "—".into() } else { text };
    let texts =
        Vec::from_iter(changed.into_iter().map(|((label, old), (_, new))| {
            format!("{label}: {} → {}", or_dash(old), or_dash(new))
        }));
    (!texts.is_empty()).then(|| page.tf(key, &[&texts.join("; ")]))
}

fn in_column(page: &Page, column: &str, text: String) -> String {
    match Column::of_name(column) {
        Some(_) => format!("{}: {text}", columns::label(page.language, column)),
        None => text,
    }
}

fn problems(page: &Page, detail: &ErrorDetail) -> Vec<String> {
    let unconfirmed = v1::Cause::of("denial", &Denial::NumberUnconfirmed).reason;
    if detail.causes.iter().any(|it| it.reason == unconfirmed) {
        return vec![page.t("import.unconfirmed").to_owned()];
    }
    if detail.faults.is_empty() {
        return vec![page.error_text(detail)];
    }
    let problem = |fault: &v1::FieldFault| {
        let column = column_of(&fault.field).map_or("", Column::name);
        in_column(page, column, page.language.fault_text(detail, fault))
    };
    detail.faults.iter().map(problem).collect()
}

fn data(row: &Row) -> Option<&v1::PersonData> {
    match row.content.as_ref().ok()?.kind.as_ref()? {
        Kind::RegisterPerson(register) => register.data.as_ref(),
        _ => None,
    }
}

fn name(row: &Row, written: &str) -> String {
    data(row).map_or_else(|| written.to_owned(), |it| ui::name(it.name.as_ref()))
}

fn describe(page: &Page, (status, remarks): &Verdict) -> Html {
    html! {
        @match status {
            Status::Accepted if remarks.is_empty() => span.tag.good { (page.t("import.valid")) },
            Status::Accepted => span.tag.warn { (page.t("import.doubtful")) },
            Status::Corrected => span.tag.warn { (page.t("import.changes")) },
            Status::Replaced => span.tag.bad { (page.t("import.replacing")) },
            Status::Replayed => span.tag { (page.t("import.replayed")) },
            Status::Referred => span.tag.warn { (page.t("referral.for_centre")) },
            Status::Rejected => span.tag.bad { (page.t("import.rejected")) },
        }
        " " (remarks.join(" · "))
    }
}

fn start_button(page: &Page, input: &Input) -> Html {
    let label = match input.checked("update") {
        true => "import.start_update",
        false => "import.start",
    };
    html! { button.button name="step" value="import" { (page.t(label)) } }
}

fn survey(page: &Page, input: &Input, total: u64, found: &[u64]) -> Html {
    let all = [&households(input)[..], found].concat();
    let done = all.len() as u64;
    html! {
        h2 { (page.t("import.running")) }
        p { label { (page.t("import.surveying")) progress value=(done) max=(total) {} } }
        (ui::hidden("households", &ui::join(" ", all.iter().map(u64::to_string))))
        @if done >= total { (ui::hidden("surveyed", "on")) }
        button.button name="step" value=(input.get("step")) data-next { (page.t("form.continue")) }
    }
}

fn preview(page: &Page, input: &Input, upload: &Upload, verdicts: &[Verdict]) -> Html {
    let title = page.tf(
        "import.first_rows",
        &[&upload.rows.len(), &page.number(upload.total)],
    );
    let heads = [
        "import.line",
        "field.name",
        "field.birth_date",
        "field.sex",
        "field.permanent_residence",
        "field.status",
    ];
    let issued = |row: &Row| row.content.as_ref().ok()?.document.as_ref()?.issued;
    let rows = html! {
        @for ((row, written), verdict) in upload.rows.iter().zip(&upload.names).zip(verdicts) {
            @let data = data(row).cloned().unwrap_or_default();
            tr {
                td { (row.line) }
                td { (name(row, written)) }
                td { (ui::date(data.birth_date.as_ref())) }
                td { (person::word(page, data.sex().as_str_name())) }
                td { (page.dated_place(data.permanent_residence.as_ref(), issued(row))) }
                td { (describe(page, verdict)) }
            }
        }
    };
    html! {
        h2 { (title) }
        @if !upload.notes.is_empty() { .notice.warn { ul { @for note in &upload.notes { li { (page.language.reason_text(note)) } } } } }
        (ui::table(&title, &heads.map(|key| page.t(key)), rows))
        .actions {
            (start_button(page, input))
            button.button.secondary name="step" value="check" { (page.t("import.check")) }
        }
    }
}

fn progress(
    page: &Page,
    input: &Input,
    (upload, id): (&Upload, ImportId),
    verdicts: &[Verdict],
    queried: u64,
) -> Html {
    let queried = u64::from(input.number::<u32>("queried")) + queried;
    let sum = |name: &str, statuses: &[Status]| {
        u64::from(input.number::<u32>(name))
            + verdicts
                .iter()
                .filter(|it| statuses.contains(&it.0))
                .count() as u64
    };
    let done = u64::from(input.number::<u32>("done")) + verdicts.len() as u64;
    let (is_check, finished) = (input.get("step") == "check", done >= upload.total);
    let referred = sum("referred", &[Status::Referred]);
    let is_update = input.checked("update");
    let entered = match (is_update, is_check) {
        (true, true) => "import.changes",
        (true, false) => "import.corrected",
        (false, true) => "import.valid",
        (false, false) => "import.imported",
    };
    let (statuses, open, can_open) = match is_update {
        true => (
            vec![Status::Corrected, Status::Replaced],
            "import.open_update",
            page.service().has_undoable_updates(),
        ),
        false => (
            vec![Status::Accepted],
            "import.open",
            page.service().has_level_three(),
        ),
    };
    let counts = [
        ("imported", entered, sum("imported", &statuses)),
        (
            "replayed",
            "import.replayed",
            sum("replayed", &[Status::Replayed]),
        ),
        (
            "rejected",
            "import.rejected",
            sum("rejected", &[Status::Rejected]),
        ),
    ];
    let title = match (finished, is_check) {
        (false, _) => "import.running",
        (true, true) => "import.checked",
        (true, false) if is_update => "import.update_finished",
        (true, false) => "import.finished",
    };
    html! {
        h2 { (page.t(title)) }
        p { label { (page.tf("import.progress", &[&page.number(done), &page.number(upload.total)])) progress value=(done) max=(upload.total) {} } }
        .grid { @for (_, label, count) in counts { .stat { strong { (page.number(count)) } span { (page.t(label)) } } } }
        (referrals::note(page, referred, finished && !is_check))
        @if !finished {
            (ui::hidden("done", &done.to_string()))
            (ui::hidden("queried", &queried.to_string()))
            (ui::hidden("referred", &referred.to_string()))
            @for name in ["households", "surveyed"] { (ui::hidden(name, input.get(name))) }
            @for (name, _, count) in counts { (ui::hidden(name, &count.to_string())) }
            button.button name="step" value=(input.get("step")) data-next { (page.t("form.continue")) }
        } @else {
            @let [imported, _, rejected] = counts.map(|it| it.2);
            .actions {
                @if is_check { (start_button(page, input)) }
                @if rejected > 0 { button.button.secondary name="step" value="rejects" { (page.t("import.download_rejects")) } }
                @if !is_check && imported > 0 && can_open {
                    a.button.secondary href=(super::path(id)) { (page.t(open)) }
                }
            }
            @if queried > 0 { p { (page.tf("import.queried", &[&page.number(queried)])) } }
            @if rejected > 0 { p.muted { (page.t("import.rejects_hint")) } }
        }
        template {
            @for ((row, written), verdict) in upload.rows.iter().zip(&upload.names).zip(verdicts) {
                @if !verdict.1.is_empty() {
                    tr data-line=(row.line) data-reason=[(verdict.0 == Status::Rejected).then(|| verdict.1.join(" "))] {
                        td { (row.line) } td { (name(row, written)) } td { (row.form_number) } td { (describe(page, verdict)) }
                    }
                }
            }
        }
    }
}
