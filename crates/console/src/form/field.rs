//! Form fields: their controls, their notation checks and their answers on the review page.

use banyan_import::values;
use maud::{Markup, html};

use super::picker;
use crate::input::{ABROAD, is_under};
use crate::{Input, Page, person, ui};

/// Submitted values and their translated labels.
pub(crate) type Choices = Vec<(String, String)>;

pub(crate) struct Field {
    /// The field's path in the command, so that the service's faults can be placed beside it.
    pub(super) name: String,
    pub(super) label: String,
    hint: Option<String>,
    optional: bool,
    control: Control,
}

#[derive(PartialEq)]
enum Control {
    Heading,
    Hidden,
    /// A button that shows the form again, with the field's name as the step.
    Button,
    Text,
    Textarea,
    Digits,
    /// A PIN, shown with its holder's name on the review page.
    Person,
    Name,
    Date,
    Place,
    Check,
    File,
    Select(Choices),
    Radios(Choices),
}

macro_rules! constructors {
    ($($function:ident: $control:ident),+) => {$(
        pub(crate) fn $function(name: &str, label: &str) -> Self {
            Self::new(name, label, Control::$control)
        }
    )+};
}

impl Field {
    fn new(name: &str, label: &str, control: Control) -> Self {
        Self {
            name: name.to_owned(),
            label: label.to_owned(),
            hint: (control == Control::Date).then(|| "form.date_hint".to_owned()),
            optional: matches!(
                control,
                Control::Heading | Control::Hidden | Control::Button | Control::Check
            ),
            control,
        }
    }

    constructors!(text: Text, textarea: Textarea, digits: Digits, person: Person, name: Name);
    constructors!(date: Date, place: Place, check: Check, file: File, button: Button);

    pub(crate) fn heading(label: &str) -> Self {
        Self::new(label, label, Control::Heading)
    }

    pub(crate) fn hidden(name: &str) -> Self {
        Self::new(name, "", Control::Hidden)
    }

    pub(crate) fn select(name: &str, label: &str, choices: Choices) -> Self {
        Self::new(name, label, Control::Select(choices))
    }

    pub(crate) fn radios(name: &str, label: &str, choices: Choices) -> Self {
        Self::new(name, label, Control::Radios(choices))
    }

    pub(crate) fn optional(self) -> Self {
        Self {
            optional: true,
            ..self
        }
    }

    pub(crate) fn required(self) -> Self {
        Self {
            optional: false,
            ..self
        }
    }

    pub(crate) fn hint(self, key: &str) -> Self {
        Self {
            hint: Some(key.to_owned()),
            ..self
        }
    }

    /// Whether a fault at this path is shown beside this field.
    pub(super) fn owns(&self, path: &str) -> bool {
        let path = path.strip_prefix("data.").unwrap_or(path);
        !matches!(self.control, Control::Hidden | Control::Heading)
            && (is_under(path, &self.name) || is_under(&self.name, path))
    }

    /// Finds input that would be lost in the conversion to a command. The service checks the rest.
    pub(super) fn validate(&self, page: &Page, input: &Input) -> Option<String> {
        let name = &self.name;
        if input.under(name).next().is_none() {
            return (!self.optional).then(|| page.t("form.required").to_owned());
        }
        match self.control {
            Control::Date => values::date(input.get(name))
                .err()
                .map(|rule| page.language.rules(rule)),
            Control::Name if input.name(name).is_none() => Some(page.t("form.bad_name").to_owned()),
            Control::Place
                if input.part(name, "province") == ABROAD
                    && input.part(name, "country").is_empty() =>
            {
                Some(page.t("form.no_country").to_owned())
            }
            _ => None,
        }
    }

    pub(super) async fn answer(&self, page: &Page, input: &Input) -> String {
        let value = input.get(&self.name);
        match &self.control {
            Control::Heading | Control::Hidden | Control::Button => String::new(),
            Control::Date => ui::date(input.date(&self.name).as_ref()),
            Control::Place => page.dated_place(
                input.place(&self.name).as_ref(),
                input.date("document.issued"),
            ),
            Control::Check => page
                .t(if value.is_empty() {
                    "form.no"
                } else {
                    "form.yes"
                })
                .to_owned(),
            Control::Select(choices) | Control::Radios(choices) => choices
                .iter()
                .find(|(known, _)| known == value)
                .map_or(value, |(_, label)| label)
                .to_owned(),
            Control::Person if !value.is_empty() => {
                match page.look_up(&input.digits(&self.name)).await {
                    Ok(Some(holder)) => person::identity(&holder),
                    _ => value.to_owned(),
                }
            }
            _ => value.to_owned(),
        }
    }

    pub(crate) fn render(&self, page: &Page, input: &Input, error: Option<&str>) -> Markup {
        let (name, value) = (self.name.as_str(), input.get(&self.name));
        let label = html! {
            (page.t(&self.label))
            @if self.optional && self.control != Control::Check { " " span.muted { (page.t("form.optional")) } }
        };
        let help_id = format!("{name}-help");
        let help = html! {
            div id=(help_id) {
                @if let Some(hint) = &self.hint { p.hint { (page.t(hint)) } }
                @if let Some(error) = error { p.error { (error) } }
            }
        };
        let group = |controls: Markup| {
            html! {
                fieldset.field.invalid[error.is_some()] id=(name) aria-describedby=(help_id) { legend { (label) } (help) (controls) }
            }
        };
        match &self.control {
            Control::Heading => html! { h2 { (page.t(&self.label)) } },
            Control::Hidden => ui::hidden(name, value),
            Control::Button => html! {
                p { button.button.secondary name="step" value=(name) autofocus[input.get("step") == name] { (page.t(&self.label)) } }
            },
            Control::Place => group(picker::controls(page, input, name)),
            Control::Radios(choices) => group(html! {
                @for (choice, text) in choices {
                    label.choice { input type="radio" name=(name) value=(choice) checked[choice == value]; (text) }
                }
            }),
            Control::Check => html! {
                .field.invalid[error.is_some()] {
                    label.choice { input type="checkbox" id=(name) name=(name) checked[!value.is_empty()] aria-describedby=(help_id); (label) }
                    (help)
                }
            },
            _ => html! {
                .field.invalid[error.is_some()] { label for=(name) { (label) } (help) (self.input(value, &help_id, error.is_some())) }
            },
        }
    }

    fn input(&self, value: &str, help: &str, invalid: bool) -> Markup {
        let name = &self.name;
        let numeric = matches!(self.control, Control::Digits | Control::Person);
        match &self.control {
            Control::Select(choices) => html! {
                select id=(name) name=(name) aria-describedby=(help) aria-invalid=(invalid) {
                    @if self.optional || value.is_empty() { option value="" { "—" } }
                    (options(choices, value))
                }
            },
            Control::Textarea => {
                html! { textarea id=(name) name=(name) rows="3" aria-describedby=(help) aria-invalid=(invalid) { (value) } }
            }
            Control::File => {
                html! { input type="file" id=(name) name=(name) aria-describedby=(help) aria-invalid=(invalid); }
            }
            control => html! {
                input.short[numeric || *control == Control::Date] type="text" id=(name) name=(name) value=(value)
                    inputmode=[numeric.then_some("numeric")] spellcheck="false" aria-describedby=(help) aria-invalid=(invalid);
            },
        }
    }
}

pub(super) fn options(choices: &[(String, String)], value: &str) -> Markup {
    html! { @for (choice, text) in choices { option value=(choice) selected[choice == value] { (text) } } }
}

/// Choices for the values of a protobuf enum.
pub(crate) fn choices<E: TryFrom<i32>>(
    page: &Page,
    codes: impl IntoIterator<Item = i32>,
    key: fn(&E) -> &'static str,
) -> Choices {
    let choice = |code: i32| {
        Some((
            code.to_string(),
            page.t(key(&E::try_from(code).ok()?)).to_owned(),
        ))
    };
    codes.into_iter().map_while(choice).collect()
}
