//! The person page: details, residence, household, family and cards.

use std::collections::{BTreeMap, BTreeSet};

use axum::extract::Path;
use banyan_wire::v1::{self, ErrorDetail};
use maud::{Markup, html};

use super::{OFFICES, duplicates, events};
use crate::person::{self, word};
use crate::{Page, Reply, ui};

const SHORT_STAYS_SHOWN: usize = 5;

/// Linked persons and household members, by the PIN that the record names.
type Relatives = BTreeMap<String, v1::PersonVersion>;

pub(super) async fn show(page: Page, Path(id): Path<u64>) -> Reply {
    page.require(OFFICES)?;
    let subject = page.person(id).await?;
    let residence = read_residence(&page, &subject).await?;
    let relatives = read_relatives(&page, &subject, &residence).await?;
    let cards = cards(&page, &subject).await;
    let data = subject.data.clone().unwrap_or_default();
    let body = html! {
        (header(&page, &subject, ""))
        (person::findings(&page, &subject.findings))
        .split {
            div {
                (section(&page, "counter.personal", person::personal(&page, &data), html! {}))
                (section(&page, "counter.residence", person::residence(&page, &data), household(&page, &residence, &relatives)))
            }
            div {
                (family(&page, &subject, &data, &relatives))
                section.card { h2 { (page.t("counter.cards")) } (cards) }
                @if !person::is_closed(&subject) { (actions(&page, &subject, &residence)) }
            }
        }
    };
    Ok(page.render_bare(page.t("counter.record"), body))
}

/// The heading and tabs of a person's pages. `current` is the tab's path below the record's.
pub(super) fn header(page: &Page, subject: &v1::PersonVersion, current: &str) -> Markup {
    let duplicate = duplicates::candidate(subject).map(|_| ("/duplicate", "TIE_MAY_BE_SAME"));
    let tabs = [("", "counter.record"), ("/history", "counter.history")]
        .into_iter()
        .chain(duplicate);
    html! {
        .person-header {
            h1 { (person::name(subject)) }
            p.lead {
                (page.t(if subject.pin.is_empty() { "counter.record" } else { "field.pin" })) " "
                strong { @if subject.pin.is_empty() { (person::number(subject)) } @else { (subject.pin) } }
                " " (person::status(page, subject))
                @if let Some(death) = &subject.death {
                    " " (ui::join(" · ", [ui::date(death.date.as_ref()), page.place(death.place.as_ref())]))
                }
            }
        }
        @if person::is_closed(subject) { p.notice.warn { (page.t(if subject.life_status() == v1::LifeStatus::Voided { "finding.RECORD_VOIDED" } else { "counter.closed" })) } }
        nav.tabs aria-label=(page.t("counter.record")) {
            @for (path, label) in tabs {
                a href={ (ui::person_path(subject.person_id)) (path) } aria-current=[(path == current).then_some("page")] { (page.t(label)) }
            }
        }
    }
}

pub(super) async fn read_residence(
    page: &Page,
    subject: &v1::PersonVersion,
) -> Result<Box<v1::PersonResidence>, ErrorDetail> {
    let request = v1::GetResidenceRequest {
        pin: person::number(subject),
        purpose: page.purpose(),
        ..Default::default()
    };
    Ok(Box::new(
        page.call(request).await?.residence.unwrap_or_default(),
    ))
}

async fn read_relatives(
    page: &Page,
    subject: &v1::PersonVersion,
    residence: &v1::PersonResidence,
) -> Result<Relatives, ErrorDetail> {
    let members = residence
        .household
        .iter()
        .flat_map(|it| &it.members)
        .map(|member| &member.pin);
    let pins: BTreeSet<&String> = subject
        .links
        .iter()
        .map(|link| &link.pin)
        .chain(members)
        .collect();
    let pins: Vec<String> = pins
        .into_iter()
        .filter(|pin| !pin.is_empty() && **pin != subject.pin)
        .cloned()
        .collect();
    if pins.is_empty() {
        return Ok(Relatives::new());
    }
    let response = page
        .call(v1::GetPersonsRequest {
            pins: pins.clone(),
            purpose: page.purpose(),
            consistency: None,
        })
        .await?;
    Ok(pins
        .into_iter()
        .zip(response.answers)
        .filter_map(|(pin, answer)| Some((pin, answer.person?)))
        .collect())
}

fn section(page: &Page, title: &str, rows: Vec<person::Row>, more: Markup) -> Markup {
    html! {
        section.card {
            h2 { (page.t(title)) }
            @if rows.iter().any(|(_, value)| !value.is_empty()) {
                (person::recorded(rows))
            } @else if more.0.is_empty() {
                p.muted { (page.t("counter.nothing")) }
            }
            (more)
        }
    }
}

fn household(page: &Page, residence: &v1::PersonResidence, relatives: &Relatives) -> Markup {
    html! {
        @if residence.ended.is_some() {
            p.notice { (page.t("command.EndResidence")) ": " (word(page, residence.ended_by().as_str_name())) ", " (ui::date(residence.ended.as_ref())) }
        }
        @if let Some(household) = &residence.household {
            h3 { (page.t("field.members")) }
            (ui::table(page.t("field.members"), &["field.name", "field.relation", "field.pin"].map(|key| page.t(key)), html! {
                @for member in &household.members {
                    tr {
                        td { @if let Some(known) = relatives.get(&member.pin) { (person::link(known)) } @else { (ui::name(member.name.as_ref())) } }
                        td { (person::relation(page, member.relation(), &member.relation_text)) @if member.from_form { br; small.muted { (page.t("field.from_forms")) } } }
                        td { (member.pin) }
                    }
                }
            }))
        } @else if residence.on_form.is_some() {
            p.muted { (page.t("counter.household_on_form")) }
        }
        @if !residence.short_stays.is_empty() {
            h3 { (page.t("counter.short_stays")) }
            ul {
                @for stay in residence.short_stays.iter().take(SHORT_STAYS_SHOWN) {
                    li { (page.place(stay.place.as_ref())) " · " (person::period(page, stay.from.as_ref(), stay.until.as_ref())) }
                }
            }
        }
    }
}

fn family(
    page: &Page,
    subject: &v1::PersonVersion,
    data: &v1::PersonData,
    relatives: &Relatives,
) -> Markup {
    // A relative with a PIN is listed once: as the registered link, or else as a search.
    let mut data = data.clone();
    let mut searches = Vec::new();
    for (label, named) in [
        ("field.spouse", &mut data.spouse),
        ("field.father", &mut data.father),
        ("field.mother", &mut data.mother),
    ] {
        if let Some(named) = named.take_if(|named| !named.pin.is_empty())
            && !subject
                .links
                .iter()
                .any(|link| link.pin == named.pin && link.ended.is_none())
        {
            let search = html! {
                form method="post" action="/console/counter" {
                    button.link name="query" value=(named.pin) { (ui::name(named.name.as_ref())) }
                }
                small.muted { (named.pin) }
            };
            searches.push((page.t(label), search));
        }
    }
    let named = person::family(page, &data)
        .into_iter()
        .filter(|(_, value)| !value.is_empty());
    let links = subject.links.iter().map(|link| {
        let other = html! {
            @match relatives.get(&link.pin).filter(|_| link.tie() != v1::Tie::ClosedRecord) {
                Some(other) => (person::link(other)),
                None => a href=(ui::person_path(link.person_id)) { "R" (link.person_id) },
            }
            br; small.muted { (link_period(page, link)) }
        };
        (page.t(link.tie().as_str_name()), other)
    });
    let rows: Vec<_> = named
        .map(|(label, value)| (label, html! { (value) }))
        .chain(searches)
        .chain(links)
        .collect();
    section(
        page,
        "counter.family",
        Vec::new(),
        html! { @if !rows.is_empty() { (ui::summary(rows)) } },
    )
}

pub(super) fn link_period(page: &Page, link: &v1::Link) -> String {
    let end = link.ended.unwrap_or_default();
    // Forms do not say when a marriage began.
    let since = link
        .since
        .as_ref()
        .filter(|_| !link.from_forms || link.tie() != v1::Tie::Spouse);
    ui::join(
        " · ",
        [
            if link.from_forms {
                page.t("field.from_forms").to_owned()
            } else {
                String::new()
            },
            person::period(page, since, end.date.as_ref()),
            word(page, end.how().as_str_name()),
        ],
    )
}

/// A failure is shown in place, since cards are not enabled until an upgrade is finalized.
async fn cards(page: &Page, subject: &v1::PersonVersion) -> Markup {
    let none = html! { p.muted { (page.t("counter.no_cards")) } };
    if person::number(subject) != subject.pin {
        return none;
    }
    let request = v1::GetCardsRequest {
        pin: subject.pin.clone(),
        purpose: page.purpose(),
        ..Default::default()
    };
    let cards = match page.call(request).await {
        Ok(response) => response.cards,
        Err(detail) => return html! { p.muted { (page.error_text(&detail)) } },
    };
    html! {
        @if cards.is_empty() { (none) }
        @for card in &cards {
            p {
                a href={ "/console/cards/" (card.card) } { (page.tf("counter.card_file", &[&card.card])) } " "
                (crate::cards::file::tags(page, card))
                br; small.muted { (person::period(page, card.issued.as_ref().or(card.applied.as_ref()), card.expires.as_ref())) }
            }
        }
        @if subject.death.is_none() { a href={ "/console/cards/apply?person=" (subject.person_id) } { (page.t("counter.apply_for_card")) } }
    }
}

fn actions(page: &Page, subject: &v1::PersonVersion, residence: &v1::PersonResidence) -> Markup {
    let married = subject
        .links
        .iter()
        .any(|link| link.tie() == v1::Tie::Spouse && link.ended.is_none());
    let mut forms = vec!["duplicate"];
    if subject.death.is_none() {
        forms.extend([
            "death",
            if married { "divorce" } else { "marriage" },
            "household",
            "join",
            "stay",
            "absence",
        ]);
        forms.extend(residence.temporary.as_ref().map(|_| "end-stay"));
        forms.extend(residence.absence.as_ref().map(|_| "end-absence"));
        forms.extend(residence.household.as_ref().map(|_| "head"));
    }
    html! {
        section.card {
            h2 { (page.t("counter.register")) }
            ul.menu {
                li { a href={ (ui::person_path(subject.person_id)) "/correct" } { (page.t("command.CorrectPerson")) } }
                (events::links(page, &forms, Some(subject.person_id)))
            }
        }
    }
}
