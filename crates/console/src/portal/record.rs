//! A citizen's own record and household.

use banyan_wire::v1;
use maud::html;

use super::CITIZENS;
use super::own::Own;
use crate::{Failure, Page, Reply, person, ui};

/// The signed-in citizen's PIN. No portal page takes a person from the request.
pub(super) async fn own_pin(page: &Page) -> Result<String, Failure> {
    page.require(CITIZENS)?;
    Ok(page.call(v1::WhoAmIRequest {}).await?.pin)
}

pub(super) async fn show(page: Page) -> Reply {
    let mut known = Own::read(&page).await?;
    // A cut-off node cannot list them, and still shows the rest.
    drop(known.read_children(&page).await);
    let children = ui::join("\n", known.children());
    let (own, household) = (known.record, known.residence.household.unwrap_or_default());
    let lacks_head = !household.members.is_empty()
        && household
            .members
            .iter()
            .all(|it| it.relation() != v1::Relation::Head);
    let vacancy =
        lacks_head.then(|| (page.t("RELATION_HEAD"), page.t("portal.no_head").to_owned()));
    let members = household.members.iter().map(|it| {
        (
            page.t(it.relation().as_str_name()),
            ui::name(it.name.as_ref()),
        )
    });
    let mut data = own.data.clone().unwrap_or_default();
    // The household has its own section, which replaces what the form said about it.
    if let Some(stated) = data
        .household
        .as_mut()
        .filter(|_| !household.members.is_empty())
    {
        *stated = v1::Household {
            number: stated.number.clone(),
            ..Default::default()
        };
    }
    data.marital_status = 0;
    let mut family = vec![(
        page.t("field.marital_status"),
        person::marital_status(&page, &own),
    )];
    family.extend(person::family(&page, &own, &data));
    family.push((page.t("portal.children"), children));
    let sections = [
        ("portal.personal", person::personal(&page, &own, &data)),
        ("portal.residence", person::residence(&page, &own, &data)),
        (
            "portal.household",
            vacancy.into_iter().chain(members).collect(),
        ),
        ("portal.family", family),
    ];
    let body = html! {
        .panel.own { h1 { (person::name(&own)) } (page.t("field.pin")) strong { (own.pin) } }
        .actions {
            a.button href="/console/me/documents" { (page.t("portal.get_confirmation")) }
            a.button.secondary href="/console/me/corrections/new" { (page.t("portal.request")) }
        }
        @for (title, rows) in sections {
            @if rows.iter().any(|(_, value)| !value.is_empty()) {
                section.card.narrow { h2 { (page.t(title)) } (person::recorded(rows)) }
            }
        }
    };
    Ok(page.render_bare(page.t("portal.record"), body))
}
