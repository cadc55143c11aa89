//! The steps of a form: edit, dry run, review and submit.
//!
//! All state, including the idempotency key, travels in the page, so any node can serve any step.
//! The key changes only after the registry has definitely refused a command under it.

mod field;
mod finder;
mod former;
mod pages;
mod picker;
mod source;
mod wizard;

use axum::response::{IntoResponse as _, Response};
use banyan_domain::CommandName;
use banyan_wire::errors::{Code, Kind};
use banyan_wire::v1::{self, ErrorDetail};
use maud::Html;

use crate::drafts::Step;
use crate::failure::{self, is_temporary, status};
use crate::i18n::Language;
use crate::page::{Sent, accepted};
use crate::{Failure, Input, Page, effects, outbox, ui};
pub(crate) use field::{Field, choices};
pub(crate) use finder::find_person;
pub(crate) use picker::{own_place, wards};
pub(crate) use source::source_fields;
pub(crate) use wizard::{Question, Wizard};

#[derive(Default)]
pub(crate) struct Form {
    title: String,
    fields: Vec<Field>,
    intro: Html,
    review_note: Html,
    danger: bool,
    queueable: Option<CommandName>,
    refusal: Option<&'static str>,
}

/// A message, and the index of the field that it belongs to.
type Problem = (Option<usize>, String);

impl Form {
    pub(crate) fn new(title: &str, fields: Vec<Field>) -> Self {
        Self {
            title: title.to_owned(),
            fields,
            ..Self::default()
        }
    }

    /// Adds content above the fields and the review.
    pub(crate) fn intro(self, intro: Html) -> Self {
        Self { intro, ..self }
    }

    /// Adds content above the review's buttons.
    pub(crate) fn review_note(self, review_note: Html) -> Self {
        Self {
            review_note,
            ..self
        }
    }

    /// Offers to queue the form, as this command, while it cannot be saved.
    pub(crate) fn queueable(self, queueable: Option<CommandName>) -> Self {
        Self { queueable, ..self }
    }

    /// Refuses the form as a whole with this message, if `bad` is true.
    pub(crate) fn refuse_if(self, bad: bool, key: &'static str) -> Self {
        let refusal = bad.then_some(key);
        Self { refusal, ..self }
    }

    /// Marks a step that cannot be undone, whatever its dry run shows.
    pub(crate) fn danger(self) -> Self {
        Self {
            danger: true,
            ..self
        }
    }

    /// Returns the next page as an error until the command is accepted. `command` must depend
    /// only on `input`, or a retry would differ from the first attempt.
    pub(crate) async fn run(
        &self,
        page: &Page,
        input: &Input,
        command: v1::Command,
    ) -> Result<v1::Accepted, Failure> {
        let accepted = Box::pin(self.decide(page, input, command)).await?;
        page.visit.reach(&self.title, Step::Saved, input);
        Ok(accepted)
    }

    /// Asks the service what the operation after [`Self::confirm`] would do, if the review is due.
    /// Its answer becomes the review's note, and its refusal is shown with the fields.
    pub(crate) async fn preview(
        self,
        page: &Page,
        input: &Input,
        dry_run: impl Future<Output = Result<Html, ErrorDetail>>,
    ) -> Result<Self, Failure> {
        if is_confirmed(page, input) || !self.validate(page, input).await?.is_empty() {
            return Ok(self);
        }
        match dry_run.await {
            Ok(note) => Ok(self.review_note(note)),
            Err(detail) => Err(self.refused(page, input, &detail).await.into()),
        }
    }

    /// The same steps for an operation that is not one command. Call [`Self::preview`] first if it
    /// has a dry run.
    pub(crate) async fn confirm(&self, page: &Page, input: &Input) -> Result<(), Failure> {
        let problems = self.validate(page, input).await?;
        if !problems.is_empty() || input.get("step") == "check" {
            let problems = self.place(problems, page.visit.refusal(page.language));
            return Err(self.edit(page, input, &problems).await.into());
        }
        if !is_confirmed(page, input) {
            return Err(Box::pin(self.review(page, input, None)).await.into());
        }
        page.visit.reach(&self.title, Step::Saved, input);
        match page.visit.saved_ms() {
            Some(_) => Err(ui::redirect(&page.visit.address()).into()),
            None => Ok(()),
        }
    }

    /// Shows the form again after the operation that followed [`Self::confirm`] has failed.
    pub(crate) async fn refused(
        &self,
        page: &Page,
        input: &Input,
        detail: &ErrorDetail,
    ) -> Response {
        let detail = &page.with_unit_names(detail);
        let reasons = |language: Language| {
            let faults = detail.faults.iter();
            let mut all = Vec::from_iter(
                faults.map(|it| (it.field.clone(), language.fault_text(detail, it))),
            );
            self.name_absent_fields(language, detail, &mut all);
            if all.is_empty() {
                all.push((String::new(), language.error_text(detail)));
            }
            all.extend(
                self.refusal
                    .map(|key| (String::new(), language.t(key).to_owned())),
            );
            all
        };
        let problems = self.place(Vec::new(), reasons(page.language));
        let response = self.edit(page, input, &problems).await;
        page.visit.keep_refusal(reasons);
        response
    }

    /// Checks the notation of each field, unless the request only asks for the fields.
    async fn validate(&self, page: &Page, input: &Input) -> Result<Vec<Problem>, Failure> {
        if input.is_new() {
            return Err(self
                .edit(page, &with_new_key(page, input), &[])
                .await
                .into());
        }
        if !matches!(input.get("step"), "check" | "review" | "confirm" | "queue") {
            return Err(self.edit(page, input, &[]).await.into());
        }
        let fields = self.fields.iter().enumerate();
        Ok(fields
            .filter_map(|(at, field)| Some((Some(at), field.validate(page, input)?)))
            .chain(self.refusal.map(|key| (None, page.t(key).to_owned())))
            .collect())
    }

    async fn decide(
        &self,
        page: &Page,
        input: &Input,
        command: v1::Command,
    ) -> Result<v1::Accepted, Failure> {
        let (problems, key) = (self.validate(page, input).await?, input.get("key"));
        let (mut shown, mut delay, mut refusal) = (input.clone(), None, None);
        if problems.is_empty() && is_confirmed(page, input) {
            match Box::pin(effects::submit(page, input, key, command.clone())).await {
                Ok(Some(Sent::Accepted(accepted))) => return Ok(*accepted),
                Ok(Some(Sent::Queued(tracking))) => {
                    page.visit.reach(&self.title, Step::Saved, input);
                    return Err(ui::redirect(&outbox::path(&tracking)).into());
                }
                Ok(None) => {}
                Err(detail) if is_temporary(&detail) => {
                    // A later failure says nothing about an attempt whose outcome is unknown.
                    let unknown = detail.outcome_unknown || input.get("unconfirmed") == "unknown";
                    shown.set(
                        "unconfirmed",
                        if unknown { "unknown" } else { "unavailable" },
                    );
                    shown.set("reviewed", "");
                    delay = Some(status(&detail));
                }
                Err(detail) => refusal = Some(detail),
            }
        }
        // A dry run also tells whether the registry has decided anything under this key.
        let outcome = page.send(key, command.clone(), true).await;
        let was_decided = outcome.as_ref().is_ok_and(|outcome| outcome.replayed);
        let response = match refusal.map_or(outcome.and_then(accepted), Err) {
            Ok(accepted) if was_decided => return Ok(accepted),
            Ok(accepted) if problems.is_empty() && input.get("step") != "check" => {
                let effects = Box::pin(effects::Review::of(page, &command, &accepted)).await;
                self.review(page, &shown, Some(&effects)).await
            }
            Ok(_) => self.edit(page, input, &problems).await,
            Err(_) if delay.is_some() => self.review(page, &shown, None).await,
            Err(detail) => {
                self.explain(page, input, &command, &detail, problems, was_decided)
                    .await
            }
        };
        Err((delay.unwrap_or(response.status()), response)
            .into_response()
            .into())
    }

    /// Shows the fields with the reasons for a refusal.
    async fn explain(
        &self,
        page: &Page,
        input: &Input,
        command: &v1::Command,
        detail: &ErrorDetail,
        problems: Vec<Problem>,
        submitted: bool,
    ) -> Response {
        let mut reasons = if detail.known_code() == Some(Code::IdempotencyKeyReused) {
            vec![(String::new(), page.t("form.sent_before").to_owned())]
        } else if detail.faults.is_empty() && !problems.is_empty() {
            Vec::new()
        } else {
            Box::pin(failure::problems(page, command, detail)).await
        };
        self.name_absent_fields(page.language, detail, &mut reasons);
        let problems = self.place(problems, reasons);
        let renewed = spends_key(detail, submitted).then(|| with_new_key(page, input));
        let advice = Box::pin(crate::counter::linked_name::advice(page, command, detail)).await;
        let advice = advice.or_else(|| crate::counter::reversal::obstacle(page, detail));
        self.edit_with(page, renewed.as_ref().unwrap_or(input), &problems, advice)
            .await
    }

    /// Puts a label before each fault that cannot be shown beside its field.
    fn name_absent_fields(
        &self,
        language: Language,
        detail: &ErrorDetail,
        reasons: &mut [(String, String)],
    ) {
        if detail.known_code() != Some(Code::InvalidFields) {
            return;
        }
        for (path, text) in reasons {
            if !path.is_empty() && !self.fields.iter().any(|field| field.owns(path)) {
                *text = format!("{}: {text}", language.field_label(path));
            }
        }
    }

    /// Adds reasons, given with the paths of their fields. A field shows only its first problem.
    fn place(&self, mut problems: Vec<Problem>, reasons: Vec<(String, String)>) -> Vec<Problem> {
        for (path, text) in reasons {
            let at = self.fields.iter().position(|field| field.owns(&path));
            if at.is_none() || problems.iter().all(|(other, _)| *other != at) {
                problems.push((at, text));
            }
        }
        problems.sort();
        problems.dedup();
        problems
    }
}

pub(crate) fn is_confirmed(page: &Page, input: &Input) -> bool {
    matches!(input.get("step"), "confirm" | "queue") && !page.is_replay()
}

fn with_new_key(page: &Page, input: &Input) -> Input {
    let mut input = input.clone();
    input.set("key", page.new_key());
    input.set("unconfirmed", "");
    input
}

/// Whether no command can be accepted under the form's key any more.
fn spends_key(detail: &ErrorDetail, submitted: bool) -> bool {
    detail.known_code().is_some_and(|code| {
        (submitted && code.kind() == Kind::Rejection)
            || matches!(
                code,
                Code::IdempotencyKeyReused | Code::IdempotencyKeyInvalid | Code::KeyExpired
            )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_key_is_kept_while_an_earlier_attempt_may_still_commit() {
        for code in Code::ALL {
            let detail = ErrorDetail::new(*code, "");
            assert!(
                !(is_temporary(&detail) && spends_key(&detail, true)),
                "{code}"
            );
        }
        let conflict = ErrorDetail::new(Code::VersionConflict, "");
        assert!(spends_key(&conflict, true));
        assert!(!spends_key(&conflict, false));
    }
}
