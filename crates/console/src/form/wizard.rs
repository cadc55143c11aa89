//! A form that asks one thing on each page, for citizens. It looks nobody up.
//!
//! Every page carries the other pages' answers and the idempotency key, so any node can serve any
//! step. A question that the registry can answer is skipped, and the review offers to change it.

use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;
use maud::{Html, html};

use super::{Field, Form, Problem, is_confirmed, spends_key, with_new_key};
use crate::drafts::Step;
use crate::failure::{is_temporary, status};
use crate::input::is_under;
use crate::{Failure, Input, Page, ui};

/// The index of the question that was shown.
const PAGE: &str = "page";
/// Set once the review was reached, so that a changed answer leads back to it.
const SEEN: &str = "seen";
/// Values that each page states anew.
const NOT_CARRIED: [&str; 6] = ["key", "incarnation", "unconfirmed", "step", "lang", PAGE];

#[derive(Default)]
pub(crate) struct Question {
    heading: &'static str,
    form: Form,
    is_known: bool,
    /// For a page that takes a file: what it shows below its fields.
    files: Option<Html>,
}

impl Question {
    pub(crate) fn new(heading: &'static str, fields: impl IntoIterator<Item = Field>) -> Self {
        let mut question = Self {
            heading,
            ..Self::default()
        };
        question.form.fields.extend(fields);
        question
    }

    /// Names the person or place that the question is about, also on the review.
    pub(crate) fn about(mut self, subject: &str) -> Self {
        self.form.intro = html! { p.lead { (subject) } };
        self
    }

    /// Skips the page while its answers, which come from the registry, are valid.
    pub(crate) fn known_if(self, is_known: bool) -> Self {
        Self { is_known, ..self }
    }

    /// Posts the page as an upload.
    pub(crate) fn with_files(self, below: Html) -> Self {
        let files = Some(below);
        Self { files, ..self }
    }

    fn problems(&self, page: &Page, input: &Input) -> Vec<Problem> {
        let fields = self.form.fields.iter().enumerate();
        fields
            .filter_map(|(at, field)| Some((Some(at), field.validate(page, input)?)))
            .collect()
    }
}

pub(crate) struct Wizard {
    form: Form,
    questions: Vec<Question>,
    /// Where the first page leads back to.
    exit: String,
    /// The label of the button that confirms.
    button: &'static str,
}

impl Wizard {
    pub(crate) fn new(
        title: &str,
        button: &'static str,
        exit: &str,
        mut questions: Vec<Question>,
        input: &Input,
    ) -> Self {
        for Question { form, .. } in &mut questions {
            form.fields = form.fields.drain(..).map(|it| it.unnamed(input)).collect();
            title.clone_into(&mut form.title);
        }
        let title = title.to_owned();
        Self {
            form: Form {
                title,
                ..Form::default()
            },
            questions,
            exit: exit.to_owned(),
            button,
        }
    }

    /// Returns the next page as an error until `submit` has succeeded. `preview` is a dry run, and
    /// gives the end of the review. `submit` must send the key in `input`.
    pub(crate) async fn run<T>(
        &self,
        page: &Page,
        input: &Input,
        preview: impl Future<Output = Result<Html, ErrorDetail>>,
        submit: impl Future<Output = Result<T, ErrorDetail>>,
    ) -> Result<T, Failure> {
        let mut input = match input.is_new() {
            true => with_new_key(page, input),
            false => input.clone(),
        };
        if let Some((at, problems)) = self.due(page, &input) {
            return Err(self.ask(page, &input, at, &problems).into());
        }
        input.set(SEEN, "on");
        let is_sent = is_confirmed(page, &input);
        let outcome = if is_sent {
            match submit.await {
                Ok(done) => {
                    page.visit.reach(&self.form.title, Step::Saved, &input);
                    return Ok(done);
                }
                Err(detail) => Err(detail),
            }
        } else if input.checked("unconfirmed") {
            // If the first attempt was stored, a dry run might refuse a second one.
            Ok(html! {})
        } else {
            preview.await
        };
        Err(match outcome {
            Ok(note) => Box::pin(self.review(page, &input, note, &[])).await,
            Err(detail) => Box::pin(self.failed(page, input, &detail, is_sent)).await,
        }
        .into())
    }

    /// Shows the page of a field with a problem that the caller has found.
    pub(crate) fn refuse(&self, page: &Page, input: &Input, path: &str, text: String) -> Response {
        let at = self.page_of(path).unwrap_or_default();
        let reasons = vec![(path.to_owned(), text)];
        self.ask(
            page,
            input,
            at,
            &self.questions[at].form.place(Vec::new(), reasons),
        )
    }

    fn page_of(&self, path: &str) -> Option<usize> {
        let owns = |it: &Question| it.form.fields.iter().any(|field| field.owns(path));
        self.questions.iter().position(owns)
    }

    /// The question to show with its problems, or nothing if the review is due.
    fn due(&self, page: &Page, input: &Input) -> Option<(usize, Vec<Problem>)> {
        let at = input
            .number::<usize>(PAGE)
            .min(self.questions.len().checked_sub(1)?);
        let problems = |at: usize| self.questions[at].problems(page, input);
        // The first question from which all are asked. Earlier ones only if they are invalid.
        let unseen = match input.get("step") {
            _ if input.is_new() => 0,
            "next" | "check" if !problems(at).is_empty() => return Some((at, problems(at))),
            "next" if !input.checked(SEEN) => at + 1,
            "check" if !input.checked(SEEN) => return Some((at, Vec::new())),
            "next" | "check" | "review" | "confirm" => self.questions.len(),
            _ => return Some((at, Vec::new())),
        };
        let is_due = |at: &usize| {
            *at >= unseen && !self.questions[*at].is_known || !problems(*at).is_empty()
        };
        Some(((0..self.questions.len()).find(is_due)?, Vec::new()))
    }

    async fn failed(
        &self,
        page: &Page,
        mut input: Input,
        detail: &ErrorDetail,
        is_sent: bool,
    ) -> Response {
        if is_sent && is_temporary(detail) {
            // A later failure says nothing about an attempt whose outcome is unknown.
            let is_unknown = detail.outcome_unknown || input.get("unconfirmed") == "unknown";
            input.set(
                "unconfirmed",
                if is_unknown { "unknown" } else { "unavailable" },
            );
            return (
                status(detail),
                self.review(page, &input, html! {}, &[]).await,
            )
                .into_response();
        }
        if spends_key(detail, is_sent) {
            input = with_new_key(page, &input);
        }
        let faults = detail.faults.iter();
        let mut reasons = Vec::from_iter(
            faults.map(|it| (it.field.clone(), page.language.fault_text(detail, it))),
        );
        if let Some(at) = reasons.iter().filter_map(|it| self.page_of(&it.0)).min() {
            reasons.retain(|it| self.page_of(&it.0) == Some(at));
            let problems = self.questions[at].form.place(Vec::new(), reasons);
            return self.ask(page, &input, at, &problems);
        }
        self.form
            .name_absent_fields(page.language, detail, &mut reasons);
        if detail.known_code() == Some(Code::IdempotencyKeyReused) {
            reasons = vec![(String::new(), page.t("apply.sent_before").to_owned())];
        } else if reasons.is_empty() {
            reasons.push((String::new(), page.error_text(detail)));
        }
        let problems = self.form.place(Vec::new(), reasons);
        self.review(page, &input, html! {}, &problems).await
    }

    fn ask(&self, page: &Page, input: &Input, at: usize, problems: &[Problem]) -> Response {
        let Question {
            heading,
            form,
            files,
            ..
        } = &self.questions[at];
        let step = match problems {
            [] if input.is_new() => Step::New,
            [] => Step::Page(at),
            _ => Step::Check,
        };
        let mut kept = input.clone();
        kept.set(PAGE, at.to_string());
        page.visit.reach(&form.title, step, &kept);
        let problem = |at| {
            problems
                .iter()
                .find(|it| it.0 == Some(at))
                .map(|it| it.1.as_str())
        };
        let encoding = files.as_ref().map(|_| "multipart/form-data");
        let fields = html! {
            // Enter activates a form's first submit button.
            button hidden name="step" value="next" formenctype=[encoding] {}
            (ui::hidden(PAGE, kept.get(PAGE))) (carried(input, &form.fields))
            @for (at, field) in form.fields.iter().enumerate() { (field.render(page, input, problem(at))) }
            @if let Some(files) = files { (files) }
        };
        let button = html! {
            button.button name="step" value="next" formenctype=[encoding] { (page.t("form.continue")) }
        };
        let body = html! {
            (self.top(page, at, heading))
            (form.alert(page, problems, None))
            (form.frame(page, input, fields, button))
        };
        self.render(page, heading, problems, body)
    }

    async fn review(
        &self,
        page: &Page,
        input: &Input,
        note: Html,
        problems: &[Problem],
    ) -> Response {
        let step = if input.is_new() {
            Step::New
        } else {
            Step::Review
        };
        page.visit.reach(&self.form.title, step, input);
        let mut sections = Vec::new();
        for (at, question) in self.questions.iter().enumerate() {
            sections.push(answers(page, input, question, at).await);
        }
        let content = html! { (carried(input, &[])) @for section in sections { (section) } (note) };
        let button = html! { button.button name="step" value="confirm" { (page.t(self.button)) } };
        let heading = if self.questions.is_empty() {
            "apply.sure"
        } else {
            "form.review"
        };
        let body = html! {
            (self.top(page, self.questions.len(), heading))
            (self.form.alert(page, problems, None))
            (self.form.frame(page, input, content, button))
        };
        self.render(page, heading, problems, body)
    }

    /// The link to the last question that was asked before the one `at`, and the heading.
    fn top(&self, page: &Page, at: usize, heading: &str) -> Html {
        let earlier = self.questions[..at].iter().rposition(|it| !it.is_known);
        let back = earlier.map(|at| page.visit.address_of(Step::Page(at)));
        html! {
            p { a.back href=(back.as_deref().unwrap_or(&self.exit)) { (page.t("apply.back")) } }
            p.caption { (page.t(&self.form.title)) }
            h1 { (page.t(heading)) }
        }
    }

    fn render(&self, page: &Page, heading: &str, problems: &[Problem], body: Html) -> Response {
        let title = ui::join(" – ", [page.t(heading), page.t(&self.form.title)]);
        let body = html! { .narrow.wizard { (body) } };
        if problems.is_empty() {
            return page.render_bare(&title, body);
        }
        let response = page.render_bare(&page.tf("form.error_title", &[&title]), body);
        (StatusCode::UNPROCESSABLE_ENTITY, response).into_response()
    }
}

/// The answers that a page does not ask for, as hidden fields.
fn carried(input: &Input, asked: &[Field]) -> Html {
    let is_carried = |(name, value): &(&String, &String)| {
        !value.is_empty()
            && !NOT_CARRIED.contains(&name.as_str())
            && !asked.iter().any(|field| is_under(name, &field.name))
    };
    html! { @for (name, value) in input.all().iter().filter(is_carried) { (ui::hidden(name, value)) } }
}

/// A question on the review, with a link to each answer.
async fn answers(page: &Page, input: &Input, question: &Question, at: usize) -> Html {
    let mut rows = Vec::new();
    for field in &question.form.fields {
        rows.push((field, Box::pin(field.answer(page, input)).await));
    }
    let first = rows
        .first()
        .map(|it| (it.0, page.t("apply.none").to_owned()));
    rows.retain(|(_, answer)| !answer.is_empty());
    if rows.is_empty() {
        rows.extend(first);
    }
    let (address, change) = (
        page.visit.address_of(Step::Page(at)),
        page.t("form.change_one"),
    );
    html! {
        h2 { (page.t(question.heading)) }
        (question.form.intro)
        dl.summary.answers {
            @for (field, answer) in rows {
                @let label = page.t(&field.label);
                div {
                    dt { (label) }
                    dd { (answer) }
                    dd.change { a href={ (address) "#" (field.name) } aria-label={ (change) ": " (label) } { (change) } }
                }
            }
        }
    }
}
