//! Form fields: their controls, their notation checks and their answers on the review page.

use banyan_domain::units::PlaceOf;
use banyan_domain::{PersonField, PersonRef};
use banyan_wire::person::date_from_wire;
use banyan_wire::text::date;
use banyan_wire::v1;
use maud::{Html, html};

use super::finder::is_number;
use super::former;
use super::picker::{self, Extent};
use crate::input::{ABROAD, is_under};
use crate::places::Naming;
use crate::{Input, Page, person, ui};

/// A longer list is searched by typing.
const PLAIN_LIST_MAX: usize = 12;

/// Fields that feature level 3 adds to older commands.
const LEVEL_THREE: [&str; 3] = ["entry.terms", "chip_bytes", "holidays[0].working_days"];

/// Submitted values and their translated labels.
pub(crate) type Choices = Vec<(String, String)>;

pub(crate) struct Field {
    /// The field's path in the command, so that the service's faults can be placed beside it.
    pub(crate) name: String,
    pub(super) label: String,
    hint: Option<String>,
    optional: bool,
    /// The message key of a fault that the form's builder has found.
    refusal: Option<String>,
    /// The path in the command, if it is not the name.
    sent_as: Option<String>,
    /// The number in it is that of the form's subject. Anybody else is read as a relative.
    names_subject: bool,
    /// The review shows it in a table of the form's own, and not among the answers.
    is_tabled: bool,
    /// For the heading of a section that can be folded: whether it starts open.
    pub(super) unfolded: Option<bool>,
    /// For the place of a past event: the field that holds its date.
    dated_by: Option<&'static str>,
    /// Choices of a list that also get a button, separated by spaces.
    shortcuts: String,
    /// The review leaves the answer to its table of persons, if it has one.
    pub(super) is_in_table: bool,
    control: Control,
}

#[derive(PartialEq)]
enum Control {
    Heading,
    Hidden,
    /// A button that shows the form again, with the field's name as the step.
    Button,
    Text,
    /// Any text, with a list of known values that typing narrows.
    Suggested(Choices),
    Textarea,
    Digits,
    /// A PIN, shown with its holder's name on the review page.
    Person,
    /// A person whom an earlier page chose. The form shows the PIN, but cannot change it.
    FixedPerson,
    Name,
    Date,
    Place(Extent),
    Country,
    Countries,
    /// The caller's office, which only the review shows.
    Office,
    Checks(Choices),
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
            hint: match control {
                Control::Date => Some("form.date_hint".to_owned()),
                Control::Person => Some("form.person_hint".to_owned()),
                _ => None,
            },
            refusal: None,
            sent_as: None,
            names_subject: name == "pin",
            is_tabled: false,
            unfolded: None,
            dated_by: None,
            shortcuts: String::new(),
            is_in_table: false,
            optional: matches!(
                control,
                Control::Heading
                    | Control::Hidden
                    | Control::Button
                    | Control::Check
                    | Control::Office
            ),
            control,
        }
    }

    constructors!(text: Text, textarea: Textarea, digits: Digits, person: Person, name: Name);
    constructors!(date: Date, check: Check, file: File, button: Button, fixed_person: FixedPerson);

    constructors!(country: Country, countries: Countries);

    pub(crate) fn place(name: &str, label: &str) -> Self {
        Self::new(name, label, Control::Place(Extent::Address))
    }

    /// A place without a street.
    pub(crate) fn unit(name: &str, label: &str) -> Self {
        Self::new(name, label, Control::Place(Extent::Unit))
    }

    /// A province, district or ward of Viet Nam.
    pub(crate) fn area(name: &str, label: &str) -> Self {
        Self::new(name, label, Control::Place(Extent::Area))
    }

    pub(crate) fn office() -> Self {
        Self::new("office", "form.office", Control::Office)
    }

    pub(crate) fn checks(name: &str, label: &str, choices: Choices) -> Self {
        Self::new(name, label, Control::Checks(choices))
    }

    pub(crate) fn heading(label: &str) -> Self {
        Self::new(label, label, Control::Heading)
    }

    /// The heading of fields that are seldom needed. They also open when one has a problem.
    pub(crate) fn folded(label: &str, open: bool) -> Self {
        Self {
            unfolded: Some(open),
            ..Self::heading(label)
        }
    }

    /// Derives the field's path in the command from its name.
    pub(crate) fn sent_as(self, path: fn(&str) -> String) -> Self {
        Self {
            sent_as: Some(path(&self.name)),
            ..self
        }
    }

    /// Also offers the units that reforms have ended, if they existed on the date in that field.
    pub(crate) fn dated_by(self, date: &'static str) -> Self {
        Self {
            dated_by: Some(date),
            ..self
        }
    }

    pub(crate) fn shortcuts(self, values: &[&str]) -> Self {
        let shortcuts = values.join(" ");
        Self { shortcuts, ..self }
    }

    pub(crate) fn in_table(self) -> Self {
        Self {
            is_in_table: true,
            ..self
        }
    }

    pub(crate) fn hidden(name: &str) -> Self {
        Self::new(name, "", Control::Hidden)
    }

    pub(crate) fn select(name: &str, label: &str, choices: Choices) -> Self {
        Self::new(name, label, Control::Select(choices))
    }

    pub(crate) fn suggested(name: &str, label: &str, choices: Choices) -> Self {
        Self::new(name, label, Control::Suggested(choices))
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

    /// For a party who may take no part in the matter, and must not learn which office has it.
    pub(crate) fn possibly_absent(self) -> Self {
        Self {
            names_subject: false,
            ..self
        }
    }

    /// For a row of a list of subjects, which the form's review note shows as a table.
    pub(crate) fn in_subject_table(self) -> Self {
        Self {
            names_subject: true,
            is_tabled: true,
            ..self
        }
    }

    /// For a user who may not look anybody up: a person's number is only checked for its form.
    pub(super) fn unnamed(mut self, input: &Input) -> Self {
        self.is_tabled = false;
        if self.control != Control::Person {
            return self;
        }
        self.control = Control::Digits;
        self.hint.take_if(|key| key == "form.person_hint");
        let is_bad = banyan_domain::Pin::parse(&input.digits(&self.name)).is_err();
        self.refuse_if(is_bad, "job.bad_number")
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

    /// Shows a message beside the field, if it has a value and `bad` is true.
    pub(crate) fn refuse_if(self, bad: bool, key: &str) -> Self {
        let refusal = self.refusal.or_else(|| bad.then(|| key.to_owned()));
        Self { refusal, ..self }
    }

    pub(super) fn is_heading(&self) -> bool {
        self.control == Control::Heading
    }

    pub(super) fn is_editable(&self) -> bool {
        !matches!(
            self.control,
            Control::Hidden | Control::Heading | Control::Office | Control::FixedPerson
        )
    }

    /// Says what to do about an empty field.
    pub(super) fn missing(&self, page: &Page) -> String {
        let key = match self.control {
            Control::Check => "form.tick",
            Control::Select(_)
            | Control::Radios(_)
            | Control::Checks(_)
            | Control::Country
            | Control::Countries => "form.choose",
            _ => "form.enter",
        };
        let own = page.language.find(&format!("required.{}", self.label));
        own.map_or_else(|| page.tf(key, &[&page.t(&self.label)]), str::to_owned)
    }

    /// Says whether a card that was scanned into this field is valid.
    pub(super) async fn scanned_card(&self, page: &Page, input: &Input) -> Option<Html> {
        match self.control {
            Control::Person => crate::cards::scan::verdict(page, input.get(&self.name)).await,
            _ => None,
        }
    }

    /// Whether a fault at this path is shown beside this field.
    pub(super) fn owns(&self, path: &str) -> bool {
        let path = path.strip_prefix("data.").unwrap_or(path);
        let own = self.sent_as.as_ref().unwrap_or(&self.name);
        self.is_editable() && (is_under(path, own) || is_under(own, path))
    }

    /// Finds input that would be lost in the conversion to a command. The service checks the rest.
    pub(super) fn validate(&self, page: &Page, input: &Input) -> Option<String> {
        let name = &self.name;
        if input.under(name).next().is_none() {
            return (!self.optional).then(|| self.missing(page));
        }
        let province = input.part(name, "province");
        let key = match (&self.refusal, &self.control) {
            (Some(key), _) => key.as_str(),
            (_, Control::Date) => {
                let fault = date(input.get(name)).err()?;
                return Some(page.language.reason_text(&fault));
            }
            (_, Control::Name) if input.name(name).is_none() => "form.bad_name",
            (_, Control::Person) if !is_number(&input.digits(name)) => "form.not_chosen",
            (_, Control::Place(_))
                if province == ABROAD && input.part(name, "country").is_empty() =>
            {
                "form.no_country"
            }
            (_, Control::Place(_))
                if !self.optional && province.is_empty() && input.unit(name).is_empty() =>
            {
                "form.no_province"
            }
            (_, Control::Place(_)) if self.had_ended(page, input) == Some(true) => {
                "form.ended_unit"
            }
            _ => return None,
        };
        Some(page.t(key).to_owned())
    }

    fn had_ended(&self, page: &Page, input: &Input) -> Option<bool> {
        let date = input.date(self.dated_by?)?;
        let (month, day) = (date.month.max(1), date.day.max(1));
        let day = date_from_wire(&v1::Date { month, day, ..date }, "").ok()?;
        let (units, place) = (page.service().units().ok()?, input.place(&self.name)?);
        Some(former::had_ended(units.list(), &place, day))
    }

    pub(super) async fn answer(&self, page: &Page, input: &Input) -> String {
        let value = input.get(&self.name);
        match &self.control {
            _ if self.is_tabled => String::new(),
            Control::Heading | Control::Hidden | Control::Button => String::new(),
            Control::Date => ui::date(input.date(&self.name).as_ref()),
            Control::Office => page.office_name(&page.office()),
            Control::Country | Control::Countries => ui::join(
                ", ",
                banyan_wire::text::countries(value)
                    .iter()
                    .map(|it| page.country(it)),
            ),
            Control::Checks(choices) => {
                let ticked = input.ticked(&self.name);
                let ticked = choices.iter().filter(|(it, _)| ticked.contains(it));
                ui::join(", ", ticked.map(|(_, label)| label))
            }
            // An officer who chose a former ward must see it in the answer.
            Control::Place(_) => page.dated_place_as(
                PersonField::parse(&self.name)
                    .map_or(Naming::Both, |it| Naming::Both.of(PlaceOf::Field(it))),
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
            Control::Person | Control::FixedPerson if !value.is_empty() => {
                match self.read_holder(page, input).await {
                    Some(holder) => person::identity(&holder),
                    _ => value.to_owned(),
                }
            }
            _ => value.to_owned(),
        }
    }

    /// The holder of the number in this field.
    async fn read_holder(&self, page: &Page, input: &Input) -> Option<v1::PersonVersion> {
        let number = input.digits(&self.name);
        if self.names_subject {
            return page.holder(&number).await;
        }
        PersonRef::parse(&number).ok()?;
        page.relative(&number).await.ok()?
    }

    /// The name and birth date of the person whose number is in this field.
    pub(super) async fn holder(&self, page: &Page, input: &Input) -> Option<String> {
        if !matches!(self.control, Control::Person | Control::FixedPerson) {
            return None;
        }
        let found = self.read_holder(page, input).await?;
        Some(ui::join(
            " · ",
            [person::name(&found), person::birth_date(&found)],
        ))
    }

    pub(crate) fn render(&self, page: &Page, input: &Input, error: Option<&str>) -> Html {
        self.render_with(page, input, error, None)
    }

    pub(super) fn render_with(
        &self,
        page: &Page,
        input: &Input,
        error: Option<&str>,
        holder: Option<&str>,
    ) -> Html {
        let (name, value) = (self.name.as_str(), input.get(&self.name));
        let label = html! {
            (page.t(&self.label))
            @if self.optional && self.control != Control::Check { " " span.muted { (page.t("form.optional")) } }
        };
        let help_id = format!("{name}-help");
        let help = html! {
            div id=(help_id) {
                @if let Some(hint) = &self.hint { p.hint { (page.t(hint)) } }
                @if LEVEL_THREE.iter().any(|it| is_under(name, it)) { (page.upgrade_notice()) }
                @if let Some(error) = error { p.error { (error) } }
            }
        };
        let group = |controls: Html| {
            html! {
                fieldset.field.invalid[error.is_some()] id=(name) aria-describedby=(help_id) { legend { (label) } (help) (controls) }
            }
        };
        match &self.control {
            Control::Heading => html! { h2 { (page.t(&self.label)) } },
            Control::Hidden => ui::hidden(name, value),
            Control::FixedPerson => html! {
                .field.half {
                    p { (label) br; strong { @if let Some(holder) = holder { (holder) " · " } (value) } }
                    (ui::hidden(name, value))
                }
            },
            Control::Button => html! {
                p { button.button.secondary name="step" value=(name) autofocus[input.get("step") == name] { (page.t(&self.label)) } }
            },
            Control::Office => ui::hidden(name, &page.office()),
            Control::Place(extent) => group(picker::controls(
                page,
                input,
                name,
                *extent,
                self.dated_by.is_some(),
            )),
            Control::Countries => group(picker::nationalities(page, name, &self.label, value)),
            Control::Radios(choices) => group(html! {
                .choices.inline[choices.len() <= 3] {
                    @for (choice, text) in choices {
                        label.choice { input type="radio" name=(name) value=(choice) checked[choice == value]; (text) }
                    }
                }
            }),
            Control::Checks(choices) => group(html! {
                .choices.many {
                    @for (choice, text) in choices {
                        label.choice { input type="checkbox" name={ (name) "." (choice) } checked[!input.part(name, choice).is_empty()]; (text) }
                    }
                }
            }),
            Control::Check => html! {
                .field.invalid[error.is_some()] {
                    label.choice { input type="checkbox" id=(name) name=(name) checked[!value.is_empty()] aria-describedby=(help_id); (label) }
                    (help)
                }
            },
            _ => html! {
                .field.half[self.control != Control::Textarea].invalid[error.is_some()] { label for=(name) { (label) } (help) (self.input(page, value, &help_id, error.is_some(), holder)) }
            },
        }
    }

    fn input(
        &self,
        page: &Page,
        value: &str,
        help: &str,
        invalid: bool,
        holder: Option<&str>,
    ) -> Html {
        let name = &self.name;
        let numeric = self.control == Control::Digits;
        let shortcuts = Some(self.shortcuts.as_str()).filter(|it| !it.is_empty());
        let select = |choices: &Choices| {
            html! {
                select id=(name) name=(name) aria-describedby=(help) aria-invalid=(invalid) data-search[choices.len() > PLAIN_LIST_MAX] data-shortcuts=[shortcuts] {
                    @if self.optional || value.is_empty() { option value="" { "—" } }
                    (options_keeping(page, choices, value))
                }
            }
        };
        let list = matches!(self.control, Control::Suggested(_)).then(|| format!("{name}-list"));
        let text = html! {
            input.short[numeric || self.control == Control::Date] type="text" id=(name) name=(name) value=(value) list=[list.as_deref()]
                inputmode=[numeric.then_some("numeric")] spellcheck="false" aria-describedby=(help) aria-invalid=(invalid);
        };
        match &self.control {
            Control::Select(choices) => select(choices),
            Control::Suggested(choices) => {
                html! { (text) datalist id=[list.as_deref()] { (options(choices, "")) } }
            }
            Control::Country => select(&picker::countries(page)),
            Control::Person => html! {
                .finder data-failed=(page.t("form.find_failed")) {
                    (text)
                    button.button.secondary type="button" hidden { (page.t("form.find")) }
                    div aria-live="polite" { @if let Some(holder) = holder { strong { (holder) } } }
                }
            },
            Control::Textarea => {
                html! { textarea id=(name) name=(name) rows="3" aria-describedby=(help) aria-invalid=(invalid) { (value) } }
            }
            Control::File => {
                html! { input type="file" id=(name) name=(name) aria-describedby=(help) aria-invalid=(invalid); }
            }
            _ => text,
        }
    }
}

/// Also lists a stored value that is no choice today, so that an untouched field keeps it.
pub(super) fn options_keeping(page: &Page, choices: &Choices, value: &str) -> Html {
    let is_listed = value.is_empty() || choices.iter().any(|(choice, _)| choice == value);
    html! {
        (options(choices, value))
        @if !is_listed { option value=(value) selected { (page.tf("shell.code", &[&value])) } }
    }
}

fn options(choices: &[(String, String)], value: &str) -> Html {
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
