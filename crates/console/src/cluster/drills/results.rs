//! Each scenario's state, and the results that the cluster holds of it.

use banyan_wire::v1::{
    DrillOutcome, DrillPause, DrillProgramme, DrillRecord, DrillResult, DrillSchedule,
};
use maud::{Html, html};

use super::plot;
use crate::{Page, ui};

/// The drills that measure no pause.
const WITHOUT_LOAD: [&str; 2] = ["restore", "recover"];

pub(super) fn show(page: &Page, programme: &DrillProgramme) -> Html {
    let has_run = |it: &DrillSchedule| {
        programme
            .records
            .iter()
            .any(|run| run.scenario == it.scenario)
    };
    let shown = programme
        .scenarios
        .iter()
        .filter(|it| it.due_ms != 0 || has_run(it));
    let heads = [
        "cluster.drill",
        "cluster.drill_state",
        "cluster.last_pass",
        "cluster.due_by",
        "cluster.objectives",
    ];
    let time = |ms| {
        if ms == 0 {
            "–".to_owned()
        } else {
            ui::time(ms)
        }
    };
    let rows = html! {
        @for it in shown.clone() {
            tr {
                td { (page.label("scenario", &it.scenario)) }
                td { (state(page, it, programme.now_ms)) }
                td { (time(it.passed_ms)) }
                td { (time(it.due_ms)) }
                td {
                    @if WITHOUT_LOAD.contains(&it.scenario.as_str()) { "–" }
                    @else { (page.number(it.write_pause_ms)) " / " (page.number(it.read_pause_ms)) }
                }
            }
        }
    };
    html! {
        @if let Some(lock) = &programme.lock {
            p.notice { (page.tf("cluster.drill_running", &[&lock.operator, &lock.workstation])) " " (page.label("scenario", &lock.scenario)) }
        }
        h2 { (page.t("cluster.programme")) }
        (ui::table(page.t("cluster.programme"), &heads.map(|key| page.t(key)), rows))
        @if !programme.records.is_empty() {
            h2 { (page.t("cluster.drill_results")) }
            p.muted { (page.t("cluster.drill_results_lead")) " " code { "banyan drill status" } }
            (plot::legend(page))
            .grid.pauses { @for it in shown.filter(|it| has_run(it)) { (card(page, programme, it)) } }
        }
    }
}

fn state(page: &Page, schedule: &DrillSchedule, now_ms: i64) -> Html {
    let is_overdue = (1..now_ms).contains(&schedule.due_ms);
    html! {
        @if schedule.has_failed { span.tag.bad { (page.t("cluster.failed")) } " " }
        @if is_overdue {
            span.tag.warn { (page.t("cluster.overdue")) }
        } @else if !schedule.has_failed {
            @if schedule.passed_ms == 0 { span.tag { (page.t("cluster.no_pass")) } }
            @else { span.tag.good { (page.t("cluster.passed")) } }
        }
    }
}

fn card(page: &Page, programme: &DrillProgramme, schedule: &DrillSchedule) -> Html {
    let own = programme
        .records
        .iter()
        .filter(|it| it.scenario == schedule.scenario);
    let runs =
        Vec::from_iter(own.map(|it| (it, DrillResult::parse(&it.statement).unwrap_or_default())));
    let title = page.label("scenario", &schedule.scenario);
    let heads = [
        "audit.time",
        "audit.result",
        "cluster.write_pause",
        "cluster.read_pause",
    ];
    let rows = html! { @for (record, result) in runs.iter().rev() { (row(page, record, result)) } };
    let chart = plot::draw(page, title, &runs);
    html! {
        section.card {
            h3 { (title) " " (state(page, schedule, programme.now_ms)) }
            (chart)
            details open[ui::is_empty(&chart)] {
                summary { (page.t("cluster.figures")) }
                (ui::table(title, &heads.map(|key| page.t(key)), rows))
            }
        }
    }
}

fn row(page: &Page, record: &DrillRecord, result: &DrillResult) -> Html {
    let (tone, key) = match record.outcome() {
        DrillOutcome::Passed => ("good", "cluster.passed"),
        DrillOutcome::Failed => ("bad", "cluster.failed"),
        DrillOutcome::Uncounted => ("warn", "cluster.uncounted"),
        DrillOutcome::Unfinished | DrillOutcome::Unspecified => ("bad", "cluster.unfinished"),
    };
    html! {
        tr {
            td { (ui::time(record.began_ms)) .muted { (record.operator) } }
            td {
                span.tag.(tone) { (page.t(key)) }
                @for broken in &result.broken { div lang="en" { (broken) } }
            }
            @for it in [result.writes, result.reads] { td { (pause(page, it)) } }
        }
    }
}

fn pause(page: &Page, pause: Option<DrillPause>) -> String {
    let Some(pause) = pause else {
        return "–".into();
    };
    let Some(measured) = pause.measured_ms else {
        return page.t("cluster.not_measured").into();
    };
    let key = if pause.is_met() {
        "cluster.pause_met"
    } else {
        "cluster.pause_missed"
    };
    page.tf(
        key,
        &[&page.number(measured), &page.number(pause.objective_ms)],
    )
}
