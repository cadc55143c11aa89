//! The items of officers, organisations and purposes, declared once for forms and for display.

use banyan_domain::sharing::directory::SharedField;
use banyan_domain::{AreaCode, EventKind};
use banyan_wire::v1;

use crate::form::Field;
use crate::{Input, Page, ui};

pub(super) type Choices = Vec<(String, String)>;

const ANYWHERE: &str = "all";

/// Copies each item into a new form, or back from a submitted one.
pub(super) struct EntryForm<'a> {
    page: &'a Page,
    input: &'a mut Input,
    pub(super) fields: Vec<Field>,
    /// The same labels in the same order for every entry of a kind.
    pub(super) rows: Vec<(&'static str, String)>,
}

impl<'a> EntryForm<'a> {
    /// `related` lists the organisations for an officer, and the purposes for an organisation.
    pub(super) fn bind(
        page: &'a Page,
        input: &'a mut Input,
        entry: &mut v1::DirectoryEntry,
        related: &Choices,
    ) -> Self {
        let mut form = Self {
            page,
            input,
            fields: Vec::new(),
            rows: Vec::new(),
        };
        let before = entry.terms.take().unwrap_or_default();
        let mut terms = before.clone();
        if let Some(it) = &mut entry.organisation {
            form.text("entry.organisation.title", "admin.name", &mut it.title);
            form.several(
                "entry.organisation.purposes",
                "admin.granted",
                related.clone(),
                &mut it.purposes,
            );
        }
        if let Some(it) = &mut entry.officer {
            form.officer(it, &mut terms, related);
        }
        if let Some(it) = &mut entry.purpose {
            form.purpose(it, &mut terms);
        }
        // Terms need feature level 3, and stay as they are if they are left out.
        entry.terms = (terms != before).then_some(terms);
        form
    }

    #[rustfmt::skip]
    fn officer(&mut self, it: &mut v1::Officer, terms: &mut v1::Terms, organisations: &Choices) {
        let roles = ["registrar", "centre", "auditor", "planner", "agency"];
        let roles = roles.map(|role| (role.to_owned(), self.page.label("role", role).to_owned()));
        self.one("entry.officer.organisation", "admin.organisation", organisations.clone(), &mut it.organisation);
        self.one("entry.officer.role", "admin.role", roles.into(), &mut it.role);
        self.area("entry.officer.area", "admin.area", &mut it.area).optional("admin.area_hint");
        self.text("entry.officer.subject", "admin.subject", &mut it.subject).optional("admin.subject_hint");
        self.text("entry.terms.office", "admin.office", &mut terms.office).optional("admin.office_hint");
        self.list("entry.terms.redirect_uris", "admin.redirect_uris", &mut terms.redirect_uris, words).optional("admin.redirect_uris_hint");
        self.list("entry.terms.client_keys", "admin.client_keys", &mut terms.client_keys, json_values).optional("admin.client_keys_hint");
    }

    #[rustfmt::skip]
    fn purpose(&mut self, it: &mut v1::Purpose, terms: &mut v1::Terms) {
        let page = self.page;
        let items = || SharedField::ALL.iter().map(|item| {
            (item.label().to_owned(), crate::audit::words::data(page.language, item.label()).unwrap_or_default().to_owned())
        }).collect();
        self.text("entry.purpose.title", "admin.name", &mut it.title);
        self.text("entry.purpose.legal_basis", "field.legal_basis", &mut it.legal_basis).optional("admin.legal_basis_hint");
        self.several("entry.purpose.released", "admin.released", items(), &mut it.released);
        self.several("entry.purpose.verified", "admin.verified", items(), &mut it.verified);
        self.fields.push(Field::heading("admin.consent"));
        self.list("entry.terms.assurance", "admin.assurance", &mut terms.assurance, words).optional("admin.assurance_hint");
        self.flag("entry.terms.paper_consent", "admin.paper_consent", &mut terms.paper_consent);
        self.fields.push(Field::heading("admin.queries"));
        self.flag("entry.purpose.identity_required", "admin.identity_required", &mut it.identity_required);
        self.flag("entry.terms.by_cmnd", "admin.by_cmnd", &mut terms.by_cmnd);
        self.flag("entry.terms.fold_names", "admin.fold_names", &mut terms.fold_names);
        self.flag("entry.terms.card_status", "admin.card_status", &mut terms.card_status);
        self.flag("entry.purpose.biometric_verify", "admin.biometric_verify", &mut it.biometric_verify);
        self.flag("entry.purpose.biometric_identify", "admin.biometric_identify", &mut it.biometric_identify);
        self.flag("entry.terms.files_applications", "admin.files_applications", &mut terms.files_applications);
        self.count("entry.purpose.daily_limit", "admin.daily_limit", &mut it.daily_limit);
        self.count("entry.purpose.miss_limit", "admin.miss_limit", &mut it.miss_limit);
        self.count("entry.terms.max_staleness_seconds", "admin.staleness", &mut terms.max_staleness_seconds).optional("admin.staleness_hint");
        self.count("entry.purpose.disclosure_delay_days", "admin.delay", &mut it.disclosure_delay_days).optional("admin.delay_hint");

        let mut feed = it.feed.take().unwrap_or_default();
        self.fields.push(Field::heading("admin.feed"));
        let kinds = event_choices(page, EventKind::grantable().map(EventKind::label));
        self.several("entry.purpose.feed.kinds", "admin.events", kinds, &mut feed.kinds);
        self.area("entry.purpose.feed.area", "admin.feed_area", &mut feed.area).optional("admin.feed_area_hint");
        self.refuse_if(feed.kinds.is_empty() && !feed.area.is_empty(), "admin.feed_needs_event");
        self.count("entry.purpose.feed.daily_limit", "admin.feed_limit", &mut feed.daily_limit).optional("admin.feed_limit_hint");
        self.refuse_if(feed.kinds.is_empty() && feed.daily_limit > 0, "admin.feed_needs_event");
        self.flag("entry.terms.customers_only", "admin.customers_only", &mut terms.customers_only);
        self.count("entry.terms.listing_days", "admin.listing_days", &mut terms.listing_days).optional("admin.listing_days_hint");
        if feed.area.is_empty() {
            feed.area = ANYWHERE.into();
        }
        it.feed = (!feed.kinds.is_empty()).then_some(feed);
    }

    fn add(&mut self, field: Field, label: &'static str, shown: String) -> &mut Self {
        self.fields.push(field);
        self.rows.push((label, shown));
        self
    }

    fn optional(&mut self, hint: &str) {
        let last = self.fields.pop();
        self.fields
            .extend(last.map(|field| field.optional().hint(hint)));
    }

    /// Refuses the value of the field that was added last.
    fn refuse_if(&mut self, is_refused: bool, problem: &'static str) {
        let last = self.fields.pop();
        self.fields
            .extend(last.map(|field| field.refuse_if(is_refused, problem)));
    }

    /// A link cannot override a stored value.
    fn value(&mut self, name: &str, stored: &str) -> String {
        if self.input.is_new() {
            self.input.set(name, stored);
        }
        self.input.get(name).to_owned()
    }

    fn text(&mut self, name: &str, label: &'static str, value: &mut String) -> &mut Self {
        *value = self.value(name, value);
        self.add(Field::text(name, label), label, value.clone())
    }

    /// Values in one box. A form collapses white space, so an untouched list stays as it is stored.
    fn list(
        &mut self,
        name: &str,
        label: &'static str,
        values: &mut Vec<String>,
        split: fn(&str) -> Vec<String>,
    ) -> &mut Self {
        let stored = values.join("\n");
        let typed = self.value(name, &stored);
        if words(&typed) != words(&stored) {
            *values = split(&typed);
        }
        self.add(Field::textarea(name, label), label, values.join("\n"))
    }

    fn count(&mut self, name: &str, label: &'static str, value: &mut u32) -> &mut Self {
        let stored = (*value > 0).then(|| self.page.number((*value).into()));
        let shown = self.value(name, &stored.unwrap_or_default());
        let (field, number) = super::count(self.input, name, label);
        *value = number;
        self.add(field, label, shown)
    }

    fn ticked(&mut self, name: &str, stored: bool) -> bool {
        !self.value(name, if stored { "on" } else { "" }).is_empty()
    }

    fn flag(&mut self, name: &str, label: &'static str, value: &mut bool) {
        *value = self.ticked(name, *value);
        let shown = self.page.t(if *value { "form.yes" } else { "form.no" });
        self.add(Field::check(name, label), label, shown.into());
    }

    fn one(&mut self, name: &str, label: &'static str, choices: Choices, value: &mut String) {
        *value = self.value(name, value);
        let shown = title(&choices, value).to_owned();
        self.add(Field::select(name, label, choices), label, shown);
    }

    fn several(
        &mut self,
        name: &str,
        label: &'static str,
        choices: Choices,
        values: &mut Vec<String>,
    ) {
        let all = choices.iter().map(|(value, _)| value);
        *values = all
            .filter(|it| self.ticked(&format!("{name}.{it}"), values.contains(it)))
            .cloned()
            .collect();
        let shown = ui::join("; ", values.iter().map(|it| title(&choices, it)));
        self.add(Field::checks(name, label, choices).optional(), label, shown);
    }

    fn area(&mut self, name: &str, label: &'static str, code: &mut String) -> &mut Self {
        let mut shown = String::new();
        if !self.input.is_new() {
            *code = self.input.unit(name);
        } else if code == ANYWHERE {
            shown.push_str(self.page.t("admin.whole_country"));
        } else if let Some(place) = place_of(self.page, code) {
            self.input.set_place(name, Some(&place));
            shown = self.page.place(Some(&place));
        }
        self.add(Field::area(name, label), label, shown)
    }
}

fn words(text: &str) -> Vec<String> {
    text.split_whitespace().map(str::to_owned).collect()
}

/// Splits JSON values that follow each other. Other text stays whole, for the registry to refuse.
fn json_values(text: &str) -> Vec<String> {
    let values = serde_json::Deserializer::from_str(text).into_iter::<serde_json::Value>();
    let texts = values.map(|value| value.map(|value| value.to_string()));
    texts
        .collect::<Result<_, _>>()
        .unwrap_or_else(|_| vec![text.to_owned()])
}

pub(super) fn title<'a>(choices: &'a Choices, id: &'a str) -> &'a str {
    choices
        .iter()
        .find(|(known, _)| known == id)
        .map_or(id, |(_, title)| title)
}

pub(super) fn event_choices<'a>(page: &Page, kinds: impl Iterator<Item = &'a str>) -> Choices {
    kinds
        .map(|kind| {
            (
                kind.to_owned(),
                page.t(&format!("admin.event.{kind}")).to_owned(),
            )
        })
        .collect()
}

/// An abolished unit keeps its code, so that an unrelated edit does not change the entry's area.
fn place_of(page: &Page, code: &str) -> Option<v1::Place> {
    let (known, unit) = (page.service().units().ok()?, AreaCode::parse(code).ok()?);
    let units = known.list();
    let mut place = v1::Place::default();
    for unit in [
        Some(units.province_around(unit)),
        units.above(unit),
        Some(unit),
    ]
    .into_iter()
    .flatten()
    {
        unit.as_str().clone_into(match unit {
            AreaCode::Province(_) => &mut place.province,
            AreaCode::District(_) => &mut place.district,
            AreaCode::Ward(_) => &mut place.ward,
        });
    }
    Some(place)
}
