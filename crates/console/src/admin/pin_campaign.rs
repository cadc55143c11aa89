//! Assigns PINs to everyone who waits for one, a round at a time.
//!
//! A round is safe to repeat, because the registry never gives a person a second PIN this way.

use banyan_domain::{CommandName, FindingCode};
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail, batch_answer::Answer, command::Kind};
use maud::{Html, html};

use super::{CENTRE, ROUND_MS, form, tabs};
use crate::form::{Field, source_fields};
use crate::page::accepted;
use crate::{Input, Page, Reply, ui};

const BATCH: u32 = 500;

pub(super) async fn run(page: Page, mut input: Input) -> Reply {
    page.require(CENTRE)?;
    input.suggest(
        "document.kind",
        i32::from(v1::DocumentKind::AuthorityDecision),
    );
    let mut fields = source_fields(&page, CommandName::AllotPin, &mut input);
    fields.push(Field::hidden("resume"));
    let [assigned, left] = ["assigned", "left"].map(|it| page.number(input.number(it)));
    let about = html! {
        (tabs(&page))
        @if input.is_new() && input.checked("assigned") {
            p.notice.good role="status" {
                (page.tf("admin.pins_done", &[&assigned, &left]))
                @if input.checked("resume") { " " strong { (page.t("admin.pins_more")) } }
            }
        }
        p { a href="/console/tasks?queue=pins" { (page.t("admin.pins_list")) } }
    };
    let form = form(&page, "admin.pins", fields, about).danger();
    let dry_run = Box::pin(preview(&page, &input));
    let form = Box::pin(form.preview(&page, &input, dry_run)).await?;
    form.confirm(&page, &input).await?;
    if let Err(detail) = round(&page, &mut input).await {
        return Ok(form.refused(&page, &input, &detail).await);
    }
    let kept = ["assigned", "left", "resume", "document", "legal_basis"].into_iter();
    let query = form_urlencoded::Serializer::new(String::new())
        .extend_pairs(kept.flat_map(|it| input.under(it)))
        .finish();
    Ok(ui::redirect(&format!("/console/admin/pins?{query}")))
}

/// A reform may have made a place of birth registration usable since the finding was written.
fn may_be_ready(person: &v1::PersonVersion) -> bool {
    person.findings.iter().any(|it| {
        it.code == FindingCode::PinMissing.label()
            && matches!(&*it.field, "pin" | "birth_registration_place")
    })
}

fn next_batch(page: &Page, input: &Input) -> v1::ScanPersonsRequest {
    v1::ScanPersonsRequest {
        due: true,
        page_size: BATCH,
        purpose: page.purpose(),
        resumable: true,
        resume: hex::decode(input.get("resume")).unwrap_or_default().into(),
        ..Default::default()
    }
}

/// Tries the round's first batch.
async fn preview(page: &Page, input: &Input) -> Result<Html, ErrorDetail> {
    let waiting = page.call(next_batch(page, input)).await?;
    let served = assign(page, input, &waiting.persons, true).await?;
    let [checked, served] = [waiting.persons.len(), served].map(|it| page.number(it as u64));
    Ok(html! { p.notice { (page.tf("admin.pins_preview", &[&checked, &served])) } })
}

/// Advances `resume`, and adds to the counts `assigned` and `left`.
async fn round(page: &Page, input: &mut Input) -> Result<(), ErrorDetail> {
    let until = page.now_ms() + ROUND_MS;
    let [mut assigned, mut left] = ["assigned", "left"].map(|it| {
        if input.checked("resume") {
            input.number::<u32>(it) as usize
        } else {
            0
        }
    });
    loop {
        let waiting = page.call(next_batch(page, input)).await?;
        let served = assign(page, input, &waiting.persons, false).await?;
        assigned += served;
        left += waiting.persons.len() - served;
        input.set("assigned", assigned.to_string());
        input.set("left", left.to_string());
        input.set("resume", hex::encode(waiting.resume));
        if !input.checked("resume") || page.now_ms() > until {
            return Ok(());
        }
    }
}

/// Returns how many of these persons now have their first PIN, or would have after a dry run.
async fn assign(
    page: &Page,
    input: &Input,
    persons: &[v1::PersonVersion],
    dry_run: bool,
) -> Result<usize, ErrorDetail> {
    let submissions: Vec<_> = persons
        .iter()
        .filter(|it| may_be_ready(it))
        .map(|it| v1::SubmitRequest {
            idempotency_key: hex::decode(page.new_key()).unwrap_or_default().into(),
            command: Some(
                input.command(Kind::AllotPin(
                    v1::AllotPin {
                        person_id: it.person_id,
                        ..Default::default()
                    }
                    .into(),
                )),
            ),
            dry_run,
            ..Default::default()
        })
        .collect();
    if submissions.is_empty() {
        return Ok(0);
    }
    let request = v1::SubmitBatchRequest {
        submissions,
        hint_leader: dry_run,
        ..Default::default()
    };
    let batch = match dry_run {
        true => page.serve(request).await?,
        false => page.call(request).await?,
    };
    let mut served = 0;
    for answer in batch.answers.into_iter().filter_map(|it| it.answer) {
        match answer {
            Answer::Error(detail) if detail.known_code() == Some(Code::RowNeedsDecision) => {}
            Answer::Error(detail) => return Err(detail),
            Answer::Outcome(outcome) => match accepted(outcome) {
                Err(detail)
                    if detail
                        .faults
                        .iter()
                        .any(|it| it.field.starts_with("document")) =>
                {
                    return Err(detail);
                }
                Err(detail) if detail.known_code() != Some(Code::PinNotDue) => {}
                _ => served += 1,
            },
        }
    }
    Ok(served)
}
