//! The two pages of a form: its fields and its review.

use std::collections::BTreeSet;

use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use banyan_domain::CommandName;
use maud::{Html, html};

use super::{Field, Form, Problem};
use crate::drafts::Step;
use crate::effects::Review;
use crate::{Input, Page, ui};

impl Form {
    pub(super) async fn edit(&self, page: &Page, input: &Input, problems: &[Problem]) -> Response {
        self.edit_with(page, input, problems, None).await
    }

    /// Shows the fields, with `advice` below the list of problems.
    pub(super) async fn edit_with(
        &self,
        page: &Page,
        input: &Input,
        problems: &[Problem],
        advice: Option<Html>,
    ) -> Response {
        let step = match problems {
            [] if input.is_new() => Step::New,
            [] => Step::Edit,
            _ => Step::Check,
        };
        page.visit.reach(&self.title, step, input);
        let mut holders = Vec::new();
        for field in &self.fields {
            holders.push(Box::pin(field.holder(page, input)).await);
        }
        let problem = |at| {
            let found = problems.iter().find(|(field, _)| *field == Some(at));
            found.map(|(_, text)| text.as_str())
        };
        let all: Vec<_> = self.fields.iter().enumerate().collect();
        let controls = |fields: &[(usize, &Field)]| {
            html! { @for (at, field) in fields { (field.render_with(page, input, problem(*at), holders[*at].as_deref())) } }
        };
        let fields = html! {
            // Enter activates a form's first submit button.
            button hidden name="step" value="review" {}
            .fields {
                @for section in all.chunk_by(|_, (_, next)| !next.is_heading()) {
                    @if let Some(open) = section[0].1.unfolded {
                        details open[open || section.iter().any(|(at, _)| problem(*at).is_some())] {
                            summary { (page.t(&section[0].1.label)) }
                            .fields { (controls(&section[1..])) }
                        }
                    } @else {
                        (controls(section))
                    }
                }
            }
        };
        let buttons = html! {
            button.button name="step" value="review" { (page.t("form.continue")) }
            span.muted data-draft-state="kept" hidden { (page.t("draft.kept")) }
        };
        let title = page.t(&self.title);
        let body = html! {
            h1 { (title) }
            (self.alert(page, problems, advice))
            (self.frame(page, input, fields, buttons))
        };
        if problems.is_empty() {
            return page.render_bare(title, body);
        }
        let title = page.tf("form.error_title", &[&title]);
        (
            StatusCode::UNPROCESSABLE_ENTITY,
            page.render_bare(&title, body),
        )
            .into_response()
    }

    /// The list of problems, each with a link to its field.
    pub(super) fn alert(&self, page: &Page, problems: &[Problem], advice: Option<Html>) -> Html {
        // Rows of a family share their labels. Each row still shows its own problem.
        let (mut seen, mut distinct) = (BTreeSet::new(), problems.to_vec());
        distinct
            .retain(|(at, text)| seen.insert((at.map(|at| &self.fields[at].label), text.clone())));
        html! {
            @if !problems.is_empty() {
                .notice.bad role="alert" tabindex="-1" autofocus {
                    h2 { (page.t("form.problem")) }
                    ul {
                        @for (at, text) in &distinct {
                            @match at.map(|at| &self.fields[at]) {
                                Some(field) => li { a href={ "#" (field.name) } {
                                    @if *text != field.missing(page) { (page.t(&field.label)) ": " }
                                    (text)
                                } },
                                None => li { (text) },
                            }
                        }
                    }
                    @if let Some(advice) = advice { (advice) }
                }
            }
        }
    }

    pub(super) async fn review(
        &self,
        page: &Page,
        input: &Input,
        effects: Option<&Review>,
    ) -> Response {
        page.visit.reach(&self.title, Step::Review, input);
        let (mut sections, mut scans) = (Vec::new(), Vec::new());
        let has_table = effects.is_some_and(Review::has_table);
        for fields in self.fields.chunk_by(|_, next| !next.is_heading()) {
            sections.push(Box::pin(section(page, input, fields, has_table)).await);
        }
        for field in &self.fields {
            scans.extend(Box::pin(field.scanned_card(page, input)).await);
        }
        let irreversible = effects.is_some_and(|it| it.irreversible);
        let is_cut_off = page.service().is_cut_off();
        let offers_queue = self.queueable.is_some() && (is_cut_off || input.checked("unconfirmed"));
        let answers = html! {
            @for (name, value) in self.fields.iter().flat_map(|field| input.under(&field.name)) { (ui::hidden(name, value)) }
            @for section in sections { (section) }
            (self.review_note)
            @if let Some(effects) = effects { (effects.render(page, input)) }
            @if offers_queue { p.notice.warn { (page.t("outbox.provisional")) } }
            @if self.danger && !irreversible { p.notice.bad { strong { (page.t("form.final")) } } }
        };
        let buttons = html! {
            @if !(offers_queue && is_cut_off) {
                button.button.danger[self.danger || irreversible] name="step" value="confirm" { (page.t("form.confirm")) }
            }
            @if offers_queue { button.button.secondary[!is_cut_off] name="step" value="queue" { (page.t("outbox.queue")) } }
            @if self.fields.iter().any(Field::is_editable) {
                button.button.secondary name="step" value="edit" { (page.t("form.change")) }
            }
        };
        let body = html! {
            p.caption { (page.t(&self.title)) }
            h1 { (page.t("form.review")) }
            @for scan in scans { (scan) }
            (self.frame(page, input, answers, buttons))
        };
        page.render_bare(page.t("form.review"), body)
    }

    pub(super) fn frame(&self, page: &Page, input: &Input, content: Html, buttons: Html) -> Html {
        let unconfirmed = input.get("unconfirmed");
        html! {
            @if !unconfirmed.is_empty() {
                .notice.bad role="alert" {
                    strong { (page.t(if unconfirmed == "unknown" { "form.unknown" } else { "form.unavailable" })) }
                    " " (page.t(if self.queueable.is_some() { "outbox.kept" } else { "form.kept" }))
                }
            } @else if page.service().is_cut_off() && page.actor().citizen().is_none() {
                @let key = if self.queueable.is_some() { "outbox.can_queue" } else { "outbox.cannot_queue" };
                p.notice.bad[self.queueable.is_none()] {
                    strong { (page.t(key)) } " " (page.t(&format!("{key}.help")))
                    @if self.queueable == Some(CommandName::RegisterStay) { " " (page.t("outbox.one_resident")) }
                }
            }
            (self.intro)
            form.card method="post" action=(page.visit.address()) autocomplete="off" novalidate data-draft=(page.visit.draft_address(&self.title)) {
                (ui::hidden("key", input.get("key"))) (crate::drafts::stamp(page))
                @if !unconfirmed.is_empty() { (ui::hidden("unconfirmed", unconfirmed)) }
                (content)
                p.notice.bad role="alert" data-draft-state="offline" hidden { (page.t("draft.offline")) }
                p.notice.bad role="alert" data-draft-state="refused" hidden { (page.t("draft.refused")) }
                p.notice.bad role="alert" data-draft-state="signed-out" hidden {
                    (page.t("draft.signed_out")) " " a href="/console" target="_blank" { (page.t("draft.sign_in")) }
                }
                .actions { (buttons) }
            }
        }
    }
}

/// The answers under one heading, each with a link to its field.
async fn section(page: &Page, input: &Input, fields: &[Field], has_table: bool) -> Html {
    let mut rows = Vec::new();
    for field in fields {
        if has_table && field.is_in_table {
            continue;
        }
        let answer = field.answer(page, input).await;
        if !answer.is_empty() {
            rows.push((field, answer));
        }
    }
    let edit = page.visit.address_of(Step::Edit);
    html! {
        @if !rows.is_empty() {
            @if fields[0].is_heading() { h2 { (page.t(&fields[0].label)) } }
            dl.summary.answers {
                @for (field, answer) in rows {
                    div {
                        dt { (page.t(&field.label)) }
                        dd { (answer) }
                        @if field.is_editable() {
                            dd.change {
                                a href={ (edit) "#" (field.name) } aria-label={ (page.t("form.change_one")) ": " (page.t(&field.label)) } { (page.t("form.change_one")) }
                            }
                        }
                    }
                }
            }
        }
    }
}
