//! Administration: accounts and purposes, units, card settings, the PIN campaign and subscriptions.

mod card_settings;
mod customers;
pub(crate) mod directory;
mod entry_form;
mod pin_campaign;
mod reform_file;
mod subscriptions;
mod units;
pub(crate) mod waiting;

use axum::Router;
use axum::response::Response;
use banyan_domain::CommandName;
use banyan_wire::v1::{self, command::Kind};
use maud::{Html, html};

use crate::form::{Field, Form, source_fields};
use crate::route::{get, get_post, post};
use crate::{Console, Failure, Group, Input, Link, Page, Reply, ui};

const CENTRE: &[&str] = &["centre"];
const OVERSEERS: &[&str] = &["centre", "auditor"];
/// Long work stops after this time, so that its request gets an answer, and is then continued.
const ROUND_MS: i64 = 15_000;

pub(crate) const GROUP: Group = Group {
    routes,
    messages: concat!(
        include_str!("messages.txt"),
        include_str!("../counter/jobs/messages.txt")
    ),
    style: include_str!("style.css"),
    navigation: &[
        Link {
            label: "admin.title",
            path: "/console/admin",
            roles: OVERSEERS,
        },
        Link {
            label: "admin.subscriptions",
            path: subscriptions::PATH,
            roles: &["agency"],
        },
    ],
    ..Group::EMPTY
};

#[rustfmt::skip]
fn routes() -> Router<Console> {
    Router::new()
        .route("/console/admin", get(async || ui::redirect("/console/admin/officers")))
        .route("/console/admin/{kind}", get(directory::list))
        .route("/console/admin/{kind}/entry", get(directory::show))
        .route("/console/admin/{kind}/{action}", get_post(directory::change))
        .route("/console/admin/customers", get(customers::show))
        .route("/console/admin/units", get(units::show))
        .route("/console/admin/units/upload", get(reform_file::choose).merge(post(reform_file::upload)))
        .route("/console/admin/units/reform", get_post(reform_file::enter))
        .route("/console/admin/units/withdraw/{number}", get_post(units::withdraw))
        .route("/console/admin/units/{action}", get_post(units::change))
        .route("/console/admin/cards", get(card_settings::show))
        .route("/console/admin/cards/{action}", get_post(card_settings::change))
        .route("/console/admin/pins", get_post(pin_campaign::run))
        .route("/console/admin/subscriptions", get(subscriptions::show).merge(post(subscriptions::secret)))
        .route("/console/admin/subscriptions/{action}", get_post(subscriptions::change))
        .route("/console/admin/topics/{action}", get_post(subscriptions::topic))
}

fn tabs(page: &Page) -> Html {
    let tabs = [
        ("officers", OVERSEERS),
        ("organisations", OVERSEERS),
        ("purposes", OVERSEERS),
        ("subscriptions", OVERSEERS),
        ("customers", OVERSEERS),
        ("units", CENTRE),
        ("cards", CENTRE),
        ("pins", CENTRE),
    ];
    html! {
        @if page.require(OVERSEERS).is_ok() {
            nav.tabs aria-label=(page.t("admin.title")) {
                @for (name, _) in tabs.into_iter().filter(|(_, roles)| page.require(roles).is_ok()) {
                    @let path = format!("/console/admin/{name}");
                    a href=(path) aria-current=[page.uri.path().starts_with(&path).then_some("page")] { (page.label("admin", name)) }
                }
            }
        }
    }
}

/// Renders a page under the tabs.
fn frame(page: &Page, input: &Input, title: &str, body: Html) -> Response {
    let saved = ui::saved(page, input);
    page.render(page.t(title), html! { (tabs(page)) (saved) (body) })
}

/// A form whose help text, if any, has the key `{title}.help`.
fn form(page: &Page, title: &str, fields: Vec<Field>, about: Html) -> Form {
    let help = page.language.find(&format!("{title}.help"));
    Form::new(title, fields)
        .intro(html! { (about) @if let Some(help) = help { p.lead { (help) } } })
}

/// A command of the centre that concerns no person's record.
struct Decision {
    title: String,
    command: CommandName,
    fields: Vec<Field>,
    about: Html,
    kind: Kind,
    /// The page that shows the result.
    then: String,
}

impl Decision {
    async fn run(mut self, page: &Page, input: &mut Input) -> Reply {
        self.fields.extend(source_fields(page, self.command, input));
        let mut form = form(page, &self.title, self.fields, self.about);
        if matches!(&self.kind, Kind::ReformUnits(it) if it.countries.is_empty() && !units::can_withdraw(page, it.since))
        {
            form = form.danger();
        }
        Box::pin(form.run(page, input, input.command(self.kind))).await?;
        Ok(ui::redirect(&self.then))
    }
}

fn row<'a, T>(table: &'a [(&str, T)], name: &str) -> Result<&'a T, Failure> {
    table
        .iter()
        .find(|(known, _)| *known == name)
        .map(|(_, row)| row)
        .ok_or(Failure::NotFound)
}

fn facts(page: &Page, rows: impl IntoIterator<Item = (&'static str, String)>) -> Html {
    let rows = rows.into_iter().filter(|(_, value)| !value.is_empty());
    ui::summary(rows.map(|(key, value)| (page.t(key), value)))
}

fn decided(provenance: Option<&v1::Provenance>) -> String {
    provenance.map_or_else(String::new, |it| {
        let document = it.document.as_ref().map_or("", |it| &it.number);
        ui::join(
            " · ",
            [&ui::time(it.time_ms), &it.principal, document, &it.reason],
        )
    })
}

/// A field for a whole number, and its value.
fn count(input: &Input, name: &str, label: &str) -> (Field, u32) {
    let value = whole_number(input.get(name));
    (
        Field::digits(name, label).refuse_if(value.is_none(), "admin.bad_count"),
        value.unwrap_or_default(),
    )
}

/// Accepts thousands separators of either language, but no fraction.
fn whole_number(text: &str) -> Option<u32> {
    let groups = || text.split(['.', ',', ' ']);
    groups()
        .skip(1)
        .all(|group| group.len() == 3)
        .then(|| groups().collect::<String>().parse().ok())?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_count_may_be_grouped_but_is_never_guessed() {
        for text in ["1500000", "1.500.000", "1,500,000", "1 500 000"] {
            assert_eq!(whole_number(text), Some(1_500_000));
        }
        for text in ["", "1,5", "-3", "2 triệu", "5000000000"] {
            assert_eq!(whole_number(text), None, "{text}");
        }
    }
}
