//! Sentences for errors, chosen by code and cause. The service's English message is never shown.

use std::fmt::Display;

use banyan_domain::values::{Argument, FaultReason};
use banyan_wire::errors::Code;
use banyan_wire::text::{
    BLOOD_GROUPS, DEATH_KINDS, MARITAL_STATUSES, RELATIONS, SEXES, in_vietnamese,
};
use banyan_wire::v1::{Cause, ErrorDetail, FieldFault};

use super::{Language, next_steps};
use crate::failure::is_temporary;
use crate::ui;

impl Language {
    /// Describes an error by its causes, or else by its code.
    pub(crate) fn error_text(self, detail: &ErrorDetail) -> String {
        let of_faults = detail.faults.iter().filter_map(|it| it.cause.as_ref());
        let causes = detail
            .causes
            .iter()
            .chain(of_faults.filter(|_| detail.causes.is_empty()));
        let mut texts = Vec::from_iter(causes.clone().filter_map(|it| self.cause_text(it)));
        texts.dedup();
        // One step is enough, and it comes last.
        let mut steps = causes.filter_map(|it| self.next_step(&it.reason));
        texts.extend(steps.next().map(str::to_owned));
        if texts.is_empty() {
            self.explain(detail, None)
        } else {
            texts.join(" ")
        }
    }

    /// Describes the fault of one field.
    pub(crate) fn fault_text(self, detail: &ErrorDetail, fault: &FieldFault) -> String {
        self.explain(detail, fault.cause.as_ref())
    }

    /// Describes one cause. The code stands in if a node of another release sent no known one.
    pub(crate) fn explain(self, detail: &ErrorDetail, cause: Option<&Cause>) -> String {
        let of_cause = cause.and_then(|it| Some((self.cause_text(it)?, &it.reason)));
        if let Some((text, reason)) = of_cause {
            return self.with_step(&text, reason);
        }
        // An error may have its own advice for a field.
        let field = detail.faults.first().map_or("", |it| &it.field);
        if let Some(text) = self.find(&format!("{}.{field}", detail.name)) {
            return text.to_owned();
        }
        match self.find(&detail.name) {
            Some(text) => self.with_step(text, &detail.name),
            None if is_temporary(detail) => self.t("failure.retry").to_owned(),
            None => self.t("failure.other").to_owned(),
        }
    }

    fn next_step(self, refusal: &str) -> Option<&'static str> {
        next_steps::after(refusal).map(|key| self.t(key))
    }

    fn with_step(self, text: &str, refusal: &str) -> String {
        ui::join(" ", [text, self.next_step(refusal).unwrap_or_default()])
    }

    /// Describes the fault or note of a parser that runs in the console itself.
    pub(crate) fn reason_text(self, reason: &FaultReason) -> String {
        self.translation(reason)
            .unwrap_or_else(|| self.t(Code::InvalidFields.name()).to_owned())
    }

    fn translation(self, reason: &FaultReason) -> Option<String> {
        let cause = Cause::of_reason(reason)?;
        let arguments = reason.arguments().iter();
        if arguments.clone().all(|it| matches!(it, Argument::Value(_))) {
            return self.cause_text(&cause);
        }
        let texts = Vec::from_iter(arguments.map(|argument| match argument {
            Argument::Value(text) => text.clone(),
            // In a list of columns, a plain text is the name of one.
            Argument::Reasons(columns, ", ") => {
                let label = |it: &FaultReason| crate::import::column_label(self, &it.to_string());
                let labels = columns
                    .iter()
                    .map(|it| self.translation(it).unwrap_or_else(|| label(it)));
                ui::join(", ", labels)
            }
            Argument::Reasons(all, _) => ui::join(" ", all.iter().map(|it| self.reason_text(it))),
        }));
        let key = format!("cause.{}", cause.reason);
        let texts = Vec::from_iter(texts.iter().map(|it| it as &dyn Display));
        self.find(&key).map(|_| self.tf(&key, &texts))
    }

    fn cause_text(self, cause: &Cause) -> Option<String> {
        let key = format!("cause.{}", cause.reason);
        let text = self.find(&key)?;
        let reason = cause.reason.split_once('.').unwrap_or_default();
        match (reason, &cause.arguments[..]) {
            // These are about the images, whatever the state of the file.
            (("card", "old_enough_for_prints" | "portrait_needed"), _) => Some(text.to_owned()),
            (("card", _), [state]) if let Some(state) = self.find(state) => Some(format!(
                "{text} {}",
                self.tf("failure.card_state", &[&state])
            )),
            (("fault", "one_of"), [words]) if let Some(choices) = self.choices(words) => {
                Some(self.tf("failure.one_of", &[&choices]))
            }
            (("row", "changed"), fields) => Some(self.tf(&key, &[&self.fields(fields)])),
            (_, arguments) => {
                let texts = Vec::from_iter(arguments.iter().map(|it| self.argument(reason, it)));
                Some(self.tf(
                    &key,
                    &Vec::from_iter(texts.iter().map(|it| it as &dyn Display)),
                ))
            }
        }
    }

    /// Names fields of a record.
    pub(crate) fn fields(self, names: &[String]) -> String {
        ui::join(", ", names.iter().map(|it| self.field_label(it)))
    }

    /// Names the field at a path, such as `guests[0].birth_date`. The path itself is never shown.
    pub(crate) fn field_label(self, path: &str) -> String {
        let parts = path.split('.').filter(|it| *it != "data");
        let names = parts.filter_map(|it| it.split('[').next());
        let labels = Vec::from_iter(names.filter_map(|it| self.part_label(it)));
        match labels.is_empty() {
            true => self.t("fault_field.unknown").to_owned(),
            false => ui::join(" – ", labels),
        }
    }

    fn part_label(self, name: &str) -> Option<&'static str> {
        self.find(&format!("field.{name}"))
            .or_else(|| self.find(&format!("fault_field.{name}")))
    }

    fn argument(self, reason: (&str, &str), text: &str) -> String {
        match reason {
            _ if text.parse::<u64>().is_ok() => text.to_owned(),
            ("document", "unprintable_item" | "unprintable_member") => {
                crate::documents::wording(self).label(text).to_owned()
            }
            ("entry", "event") if let Some(name) = self.find(&format!("command.{text}")) => {
                name.to_owned()
            }
            _ => banyan_wire::text::iso_date(text)
                .map_or_else(|| text.to_owned(), |it| ui::date(Some(&it))),
        }
    }

    /// The spellings that a list may use for the item whose values are `words`.
    fn choices(self, words: &str) -> Option<String> {
        let lists: [&[(&str, i32)]; 5] = [
            &SEXES,
            &MARITAL_STATUSES,
            &BLOOD_GROUPS,
            &RELATIONS,
            &DEATH_KINDS,
        ];
        let list = lists
            .into_iter()
            .find(|list| list.iter().map(|it| it.0).eq(words.split(", ")))?;
        let spellings = list.iter().filter_map(|(value, _)| match self {
            Self::Vietnamese if list != BLOOD_GROUPS => in_vietnamese(value).map(str::to_owned),
            _ => Some(value.replace('_', " ")),
        });
        Some(ui::join(", ", spellings))
    }
}

#[cfg(test)]
mod tests;
