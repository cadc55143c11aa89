//! What a handler and the redirect around it tell each other about one request.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::store::{Stage, View};
use crate::Input;
use crate::i18n::Language;

/// The page of a form that is shown.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Step {
    New,
    Edit,
    /// One of the pages of a form that has several.
    Page(usize),
    /// The fields with their errors.
    Check,
    Review,
    Saved,
}

#[derive(Clone)]
pub(super) struct Progress {
    pub(super) title: String,
    pub(super) step: Step,
    pub(super) values: String,
    pub(super) refusal: String,
}

#[derive(Default)]
pub(crate) struct Visit {
    /// The path and query, without the view and the language.
    pub(super) path: String,
    /// The id in the address, and its view if this node has it.
    pub(super) asked: Option<String>,
    pub(super) found: Option<View>,
    pub(super) fresh_id: String,
    pub(super) posted: bool,
    pub(super) wrote: AtomicBool,
    pub(super) form: Mutex<Option<Progress>>,
}

impl Visit {
    /// Whether a GET is showing an earlier request again. It must not write.
    pub(crate) fn is_replay(&self) -> bool {
        let found = self.found.as_ref();
        !self.posted && found.is_some_and(|view| view.stage != Stage::Opened)
    }

    /// Whether the address names a view that this node does not have for this user.
    pub(crate) fn is_lost(&self) -> bool {
        !self.posted && self.asked.is_some() && self.found.is_none()
    }

    /// When an earlier request saved this form.
    pub(crate) fn saved_ms(&self) -> Option<i64> {
        let view = self.found.as_ref()?;
        (view.stage == Stage::Saved).then_some(view.changed_ms)
    }

    pub(crate) fn note_write(&self) {
        self.wrote.store(true, Ordering::Relaxed);
    }

    /// Notes the step of a form. Call it before rendering, since it decides the address.
    pub(crate) fn reach(&self, title: &str, step: Step, input: &Input) {
        *self.progress() = Some(Progress {
            title: title.to_owned(),
            step,
            values: answers(input),
            refusal: String::new(),
        });
    }

    /// Keeps the reasons for a refusal, as field paths and sentences, with the step last reached.
    pub(crate) fn keep_refusal(&self, reasons: impl Fn(Language) -> Vec<(String, String)>) {
        let all = [Language::English, Language::Vietnamese]
            .map(|language| (language.tag().to_owned(), encode(reasons(language))));
        if let Some(form) = self.progress().as_mut() {
            form.refusal = encode(all);
        }
    }

    /// The kept reasons, if this request shows a refused form again.
    pub(crate) fn refusal(&self, language: Language) -> Vec<(String, String)> {
        let view = self.found.as_ref().filter(|_| !self.posted);
        let all = Input::parse(view.map_or("", |it| &it.refusal));
        form_urlencoded::parse(all.get(language.tag()).as_bytes())
            .into_owned()
            .collect()
    }

    /// The address at which this page can be shown again.
    pub(crate) fn address(&self) -> String {
        match self.step() {
            None if !self.posted && self.found.is_none() => self.path.clone(),
            step => address(&self.path, self.id(), step),
        }
    }

    pub(crate) fn address_of(&self, step: Step) -> String {
        address(&self.path, self.id(), Some(step))
    }

    /// Where the script posts the form while it is being typed.
    pub(crate) fn draft_address(&self, title: &str) -> String {
        let query = encode([("title", title), ("path", self.path.as_str())]);
        format!("/console/drafts/{}?{query}", self.id())
    }

    /// A form keeps its id through all steps. Any other POST gets its own, for the Back button.
    pub(super) fn id(&self) -> &str {
        let continues = match self.step() {
            _ if !self.posted => self.found.is_some(),
            None | Some(Step::New) => false,
            Some(_) if self.found.as_ref().is_some_and(|it| it.title.is_empty()) => false,
            Some(step) => step == Step::Saved || self.saved_ms().is_none(),
        };
        let asked = self.asked.as_deref().filter(|_| continues);
        asked.unwrap_or(&self.fresh_id)
    }

    pub(crate) fn step(&self) -> Option<Step> {
        self.progress().as_ref().map(|form| form.step)
    }

    pub(super) fn progress(&self) -> MutexGuard<'_, Option<Progress>> {
        self.form.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

pub(super) fn address(path: &str, id: &str, step: Option<Step>) -> String {
    let at = match step {
        None => "",
        Some(Step::New | Step::Edit) => "&at=edit",
        Some(Step::Page(number)) => &format!("&at={number}"),
        Some(Step::Check) => "&at=check",
        Some(Step::Review) => "&at=review",
        Some(Step::Saved) => "&at=saved",
    };
    crate::ui::with_query(path, &format!("view={id}{at}"))
}

/// What a draft keeps. An acknowledgement holds only for the page on which it was given.
pub(super) fn answers(input: &Input) -> String {
    let pairs = input.all().iter();
    encode(pairs.filter(|(name, _)| {
        !matches!(name.as_str(), "step" | "lang" | "reviewed" | "acknowledged")
    }))
}

pub(super) fn encode<T: AsRef<str>>(pairs: impl IntoIterator<Item = (T, T)>) -> String {
    form_urlencoded::Serializer::new(String::new())
        .extend_pairs(pairs)
        .finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_outlasts_a_reload_in_either_language_but_not_the_next_attempt() {
        let reasons = |it: Language| vec![("url".to_owned(), it.t("form.problem").to_owned())];
        let mut visit = Visit::default();
        visit.reach("", Step::Check, &Input::default());
        visit.keep_refusal(reasons);
        let refusal = visit.progress().take().unwrap().refusal;
        visit.found = Some(View {
            refusal,
            ..View::default()
        });
        for language in [Language::English, Language::Vietnamese] {
            assert_eq!(visit.refusal(language), reasons(language));
        }
        visit.posted = true;
        assert!(visit.refusal(Language::English).is_empty());
    }
}
