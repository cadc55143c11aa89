//! A reform of many units, from an uploaded table or the built-in one of July 2025.

use axum::extract::{Multipart, State};
use axum::response::Response;
use banyan_domain::{CommandName, IdempotencyKey};
use banyan_import::reforms::{self, JULY_2025, ReadFault};
use banyan_import::table::Options;
use banyan_io::expansion;
use banyan_service::pipeline::erased::spawn_blocking;
use banyan_service::pipeline::panics::contain;
use banyan_wire::command::fingerprint;
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail, ReformUnits, UnitChange, command::Kind};
use maud::{Html, html};

use super::{CENTRE, ROUND_MS, form, frame, units};
use crate::form::{Field, source_fields};
use crate::input::FORM_BYTES_MAX;
use crate::{Console, Failure, Input, Page, Reply, effects, ui};

const PATH: &str = "/console/admin/units/reform";
const BUILT_IN: &str = "2025-07";
/// The decisions travel in a hidden field, which must leave room for the other fields.
const PLAN_BYTES_MAX: usize = FORM_BYTES_MAX - (16 << 10);

/// A decision's changed and abolished units, in a form that can be serialised.
type Outline = (Vec<([String; 3], [Vec<String>; 2])>, Vec<String>);

fn outline(reform: ReformUnits) -> Outline {
    let units = reform.units.into_iter();
    (
        units
            .map(|it| ([it.unit, it.name, it.above], [it.heir_of, it.part_of]))
            .collect(),
        reform.ended,
    )
}

fn restore((units, ended): Outline) -> ReformUnits {
    let change =
        |([unit, name, above], [heir_of, part_of]): ([String; 3], [Vec<String>; 2])| UnitChange {
            unit,
            name,
            above,
            heir_of,
            part_of,
        };
    ReformUnits {
        units: units.into_iter().map(change).collect(),
        ended,
        ..Default::default()
    }
}

fn chooser(page: &Page, problems: &[String]) -> Response {
    let input = Input::default();
    let body = html! {
        @if !problems.is_empty() {
            .notice.bad role="alert" { h2 { (page.t("form.problem")) } ul { @for text in problems { li { (text) } } } }
        }
        form.card method="post" enctype="multipart/form-data" {
            (Field::file("file", "admin.file").hint("admin.file_hint").render(page, &input, None))
            .actions {
                button.button { (page.t("form.continue")) }
                a href={ (PATH) "?plan=" (BUILT_IN) "&since=01/07/2025" } { (page.t("admin.july_2025")) }
            }
        }
    };
    frame(page, &input, "admin.units.upload", body)
}

pub(super) async fn choose(page: Page) -> Reply {
    page.require(CENTRE)?;
    Ok(chooser(&page, &[]))
}

fn problems(page: &Page, error: ReadFault) -> Vec<String> {
    match error {
        ReadFault::Empty => vec![page.t("admin.file_missing").into()],
        ReadFault::Rows(faults) => faults
            .iter()
            .map(|(line, fault)| {
                let place = format!("{line}, {}", fault.column);
                page.tf(
                    "admin.file_line",
                    &[&place, &page.language.reason_text(&fault.reason)],
                )
            })
            .collect(),
        ReadFault::Open(fault) => vec![page.language.reason_text(&fault.reason())],
        ReadFault::Io(_) => vec![page.t(Code::InvalidFields.name()).into()],
    }
}

pub(super) async fn upload(State(console): State<Console>, page: Page, parts: Multipart) -> Reply {
    page.require(CENTRE)?;
    let file = Input::multipart(parts)
        .await?
        .1
        .remove("file")
        .unwrap_or_default();
    let too_large = || Ok(chooser(&page, &[page.t("admin.file_large").into()]));
    if file.len() > FORM_BYTES_MAX {
        return too_large();
    }
    let permit = console.parser.acquire_owned().await;
    let reading = spawn_blocking(move || {
        let _permit = permit;
        contain(|| reforms::read(&*file, &Options::default()))
    });
    let read = reading
        .await
        .map_err(|_| ErrorDetail::new(Code::ShuttingDown, "the file was not read"))??;
    let decisions = read.map_err(|error| chooser(&page, &problems(&page, error)))?;
    let plan =
        serde_json::json!(decisions.iter().cloned().map(outline).collect::<Vec<_>>()).to_string();
    if form_urlencoded::byte_serialize(plan.as_bytes())
        .map(str::len)
        .sum::<usize>()
        > PLAN_BYTES_MAX
    {
        return too_large();
    }
    let body = html! {
        form.card method="post" action=(PATH) {
            h2 { (page.t("admin.reforms")) }
            ol { @for it in &decisions { li { (units::describe(&page, it)) } } }
            (ui::hidden("plan", &plan))
            .actions { button.button { (page.t("form.continue")) } }
        }
    };
    Ok(page.render(page.t("admin.units.upload"), body))
}

pub(super) async fn enter(page: Page, mut input: Input) -> Reply {
    page.require(CENTRE)?;
    let plan = match input.get("plan") {
        BUILT_IN => reforms::read(JULY_2025, &Options::default()).ok(),
        text if expansion::check_json(text.as_bytes(), expansion::JSON_BYTES_MAX).is_err() => None,
        text => serde_json::from_str::<Vec<Outline>>(text)
            .ok()
            .map(|it| it.into_iter().map(restore).collect()),
    };
    let mut plan = plan.ok_or_else(|| ui::redirect("/console/admin/units/upload"))?;
    let (total, decided) = (plan.len(), units::reforms(&page).await?);
    plan.retain_mut(|reform| {
        reform.since = input.date("since");
        decided
            .iter()
            .all(|it| it.withdrawn.is_some() || it.reform.as_ref() != Some(reform))
    });
    let form = |input: &mut Input, left: &[ReformUnits]| {
        let mut fields = vec![
            Field::hidden("plan"),
            Field::date("since", "counter.effective").hint("admin.since_hint"),
        ];
        fields.extend(source_fields(&page, CommandName::ReformUnits, input));
        let about = html! {
            p.notice {
                (page.tf("admin.plan", &[&total, &(total - left.len())]))
                @if let Some(next) = left.first() { " " (page.tf("admin.plan_next", &[&units::describe(&page, next)])) }
            }
        };
        let form = form(&page, "admin.units.reform", fields, about);
        if units::can_withdraw(&page, input.date("since")) {
            form
        } else {
            form.danger()
        }
    };
    let first = form(&mut input, &plan);
    let dry_run = Box::pin(preview(&page, &input, &plan));
    let first = Box::pin(first.preview(&page, &input, dry_run)).await?;
    first.confirm(&page, &input).await?;
    let until = page.now_ms() + ROUND_MS;
    for (at, reform) in plan.iter().enumerate() {
        let command = input.command(Kind::ReformUnits(reform.clone().into()));
        let saved = if page.now_ms() > until {
            Err(ErrorDetail::new(Code::Overloaded, "the round is over")
                .because("console.round_over", &[]))
        } else {
            Box::pin(page.submit(&key_of(input.get("key"), &command)?, command)).await
        };
        if let Err(detail) = saved {
            return Ok(form(&mut input, &plan[at..])
                .refused(&page, &input, &detail)
                .await);
        }
    }
    Ok(ui::redirect("/console/admin/units?saved=1"))
}

/// The effects of the next decision. The others cannot be tried before it is saved.
async fn preview(page: &Page, input: &Input, plan: &[ReformUnits]) -> Result<Html, ErrorDetail> {
    let Some(next) = plan.first() else {
        return Ok(html! {});
    };
    let command = input.command(Kind::ReformUnits(next.clone().into()));
    let accepted = page.dry_run(&page.new_key(), command).await?;
    Ok(html! {
        @if let Some(it) = &accepted.effects { (effects::units::render(page, it)) }
        @if plan.len() > 1 { p.muted { (page.t("admin.plan_preview")) } }
    })
}

/// Derives each decision's key from the form's, so that a double click saves it once.
fn key_of(form_key: &str, command: &v1::Command) -> Result<String, Failure> {
    let first = IdempotencyKey::parse(&hex::decode(form_key).unwrap_or_default())
        .map_err(|_| Failure::NotFound)?;
    let mut random = [0; 10];
    blake3::Hasher::new()
        .update(first.as_bytes())
        .update(fingerprint(command).as_bytes())
        .finalize_xof()
        .fill(&mut random);
    Ok(hex::encode(
        IdempotencyKey::new(first.made(), random).as_bytes(),
    ))
}
