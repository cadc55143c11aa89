//! Checks the access log against its hashes and anchors. A long log is checked in several steps.

use std::time::Duration;

use banyan_wire::v1::{self, ErrorDetail, VerifyAccessResponse};
use maud::{Html, html};
use tokio::time::Instant;

use super::{AUDITORS, log};
use crate::{Input, Page, Reply, ui};

const STEP_MAX: Duration = Duration::from_secs(30);

pub(super) async fn show(page: Page, mut input: Input) -> Reply {
    page.require(AUDITORS)?;
    log::restore(&mut input);
    let result = match input.posted && input.checked("run") {
        true => Some(check(&page, &input).await),
        false => None,
    };
    let body = html! {
        (log::tabs(&page, &input))
        p { (page.t("audit.verify_lead")) }
        @match &result {
            Some(Ok(Some(found))) => (report(&page, &input, found)),
            Some(Ok(None)) => p.notice.warn role="alert" { (page.t("audit.leader_changed")) },
            Some(Err(detail)) => p.notice.bad role="alert" { (page.t("audit.not_verified")) " " (page.error_text(detail)) },
            None => {},
        }
        form.actions method="post" action=(log::VERIFY) {
            (log::kept(&input, &[]))
            button.button name="run" value="1" { (page.t(if result.is_some() { "audit.run_again" } else { "audit.run" })) }
            @if result.is_some() { button.button.secondary type="button" data-print { (page.t("report.print")) } }
        }
    };
    Ok(page.render(page.t("audit.title"), body))
}

/// Returns `None` if another node took over, because each voter has its own copy.
async fn check(page: &Page, input: &Input) -> Result<Option<VerifyAccessResponse>, ErrorDetail> {
    let deadline = Instant::now() + STEP_MAX;
    let mut all = VerifyAccessResponse {
        node: input.get("node").to_owned(),
        cursor: input.get("cursor").to_owned(),
        records: input.number("records"),
        unanchored: input.number("unanchored"),
        violations: Vec::new(),
    };
    loop {
        let part = page
            .call(v1::VerifyAccessRequest {
                cursor: all.cursor.clone(),
                local: false,
            })
            .await?;
        if !all.node.is_empty() && all.node != part.node {
            return Ok(None);
        }
        (all.node, all.cursor) = (part.node, part.cursor);
        all.records = all.records.saturating_add(part.records);
        all.unanchored = all.unanchored.saturating_add(part.unanchored);
        all.violations.extend(part.violations);
        if all.cursor.is_empty() || !all.violations.is_empty() || Instant::now() > deadline {
            return Ok(Some(all));
        }
    }
}

fn report(page: &Page, input: &Input, found: &VerifyAccessResponse) -> Html {
    let problems = input
        .number::<u64>("problems")
        .saturating_add(found.violations.len() as u64);
    let (tone, verdict) = match (problems, found.cursor.is_empty()) {
        (0, true) => ("good", "audit.intact"),
        (0, false) => ("warn", "audit.unfinished"),
        _ => ("bad", "audit.violated"),
    };
    let heads = ["audit.problem", "audit.chain", "audit.sequence"].map(|key| page.t(key));
    html! {
        .notice.(tone) id="verdict" role="status" {
            h2 { (page.tf(verdict, &[&problems])) }
            p { (page.tf("audit.verified", &[&page.number(found.records), &found.node, &ui::exact_time(page.now_ms())])) }
            @if problems > 0 { p { (page.t("audit.repair")) } }
            @if found.unanchored > 0 { p { (page.tf("audit.unanchored", &[&page.number(found.unanchored)])) } }
        }
        @if !found.violations.is_empty() {
            (ui::table(heads[0], &heads, html! {
                @for it in &found.violations {
                    tr {
                        td { (page.label("violation", &it.problem)) }
                        @if it.chain.is_empty() { td colspan="2" { (page.t("audit.all_chains")) } }
                        @else { td { (it.chain) } td { (it.first) "–" (it.last) } }
                    }
                }
            }))
        }
        @if !found.cursor.is_empty() {
            form.actions method="post" action=(log::VERIFY) {
                (log::kept(input, &[])) (ui::hidden("node", &found.node)) (ui::hidden("cursor", &found.cursor))
                @for (name, count) in [("records", found.records), ("unanchored", found.unanchored), ("problems", problems)] { (ui::hidden(name, &count.to_string())) }
                button.button name="run" value="1" { (page.t("audit.run_on")) }
            }
        }
    }
}
