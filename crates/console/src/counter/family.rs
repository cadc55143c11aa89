//! The Family section of a record: each relative once, and ended relationships apart.

use std::collections::BTreeSet;

use banyan_domain::fold;
use banyan_wire::v1::{self, LinkEnding, Tie};
use maud::{Html, html};

use crate::person::{self, word};
use crate::{Page, ui};

/// Linked persons and household members, by the number under which the record names them.
pub(super) type Relatives = person::ByNumber;

/// The links to relatives, without those that a merge moved or a correction withdrew.
fn kin(subject: &v1::PersonVersion) -> impl Iterator<Item = &v1::Link> {
    subject.links.iter().filter(|link| {
        let how = link.ended.unwrap_or_default().how();
        !matches!(
            link.tie(),
            Tie::MayBeSame | Tie::KeptRecord | Tie::ClosedRecord
        ) && !matches!(how, LinkEnding::Moved | LinkEnding::Corrected)
    })
}

pub(crate) fn number(link: &v1::Link) -> String {
    if link.pin.is_empty() {
        format!("R{}", link.person_id)
    } else {
        link.pin.clone()
    }
}

/// The numbers of a person's [`Relatives`].
pub(super) fn numbers(
    subject: &v1::PersonVersion,
    residence: &v1::PersonResidence,
) -> BTreeSet<String> {
    let members = residence.household.iter().flat_map(|it| &it.members);
    let mut pins: BTreeSet<_> = members.map(|it| it.pin.clone()).collect();
    pins.extend(kin(subject).map(number));
    pins.retain(|pin| !pin.is_empty() && *pin != subject.pin);
    pins
}

pub(super) fn render(page: &Page, subject: &v1::PersonVersion, relatives: &Relatives) -> Html {
    let data = subject.data.clone().unwrap_or_default();
    let (mut current, mut former, mut seen) = (Vec::new(), Vec::new(), BTreeSet::new());
    let status = person::marital_status(page, subject);
    if !status.is_empty() {
        current.push((page.t("field.marital_status"), html! { (status) }));
    }
    for (label, ties, named) in [
        ("field.spouse", &[Tie::Spouse][..], &data.spouse),
        (
            "field.father",
            &[Tie::Parent, Tie::AdoptiveParent],
            &data.father,
        ),
        (
            "field.mother",
            &[Tie::Parent, Tie::AdoptiveParent],
            &data.mother,
        ),
        (
            "field.legal_representative",
            &[Tie::Guardian],
            &data.legal_representative,
        ),
    ] {
        if let Some(named) = named
            && !kin(subject).any(|it| ties.contains(&it.tie()) && names(named, it, relatives))
        {
            current.push((page.t(label), unlinked(page, named)));
        }
    }
    let mut links: Vec<_> = kin(subject).collect();
    links.sort_by_key(|it| it.tie);
    for link in links {
        let other = relatives.get(&number(link));
        let end = link.ended.map(|it| ui::date(it.date.as_ref()));
        if seen.insert((
            link.tie,
            other.map_or(link.person_id, |it| it.person_id),
            end,
        )) {
            let rows = if link.ended.is_some() {
                &mut former
            } else {
                &mut current
            };
            rows.push(linked(page, link, other));
        }
    }
    html! {
        section.card id="family" {
            h2 { (page.t("counter.family")) }
            @if !current.is_empty() { (ui::summary(current)) } @else if former.is_empty() { p.muted { (page.t("counter.nothing")) } }
            @if !former.is_empty() { h3 { (page.t("kin.former")) } (ui::summary(former)) }
        }
    }
}

/// Whether a relative as written in the record is the person at the other end of a link.
fn names(named: &v1::RelatedPerson, link: &v1::Link, relatives: &Relatives) -> bool {
    let other = relatives.get(&number(link));
    if named.pin.is_empty() {
        return other
            .is_some_and(|it| fold(&person::name(it)) == fold(&ui::name(named.name.as_ref())));
    }
    named.pin == link.pin || other.is_some_and(|it| it.pin == named.pin)
}

fn unlinked(page: &Page, named: &v1::RelatedPerson) -> Html {
    let text = person::related(page, [named]);
    html! {
        @if named.pin.is_empty() {
            div { (text) }
        } @else {
            form method="post" action="/console/counter" { button.link name="query" value=(named.pin) { (text) } }
        }
        small.muted { (page.t("kin.unlinked")) }
    }
}

fn linked(page: &Page, link: &v1::Link, other: Option<&v1::PersonVersion>) -> (&'static str, Html) {
    let tie = link.tie().as_str_name();
    let sex = other
        .and_then(|it| it.data.as_ref())
        .map_or("", |it| it.sex().as_str_name());
    let label = match link.tie() {
        Tie::Spouse if link.ended.is_some() => page.t("kin.former_spouse"),
        _ => page
            .language
            .find(&format!("kin.{tie}.{sex}"))
            .unwrap_or(page.t(tie)),
    };
    let value = html! {
        @if let Some(other) = other {
            (person::link(other))
            @if other.life_status() != v1::LifeStatus::Alive { " " (person::status(page, other)) }
        } @else {
            (page.tf("kin.record", &[&link.person_id]))
        }
        br; small.muted { (period(page, link)) }
    };
    (label, value)
}

pub(crate) fn period(page: &Page, link: &v1::Link) -> String {
    let end = link.ended.unwrap_or_default();
    // Forms do not say when a marriage began.
    let since = link
        .since
        .as_ref()
        .filter(|_| !link.from_forms || link.tie() != Tie::Spouse);
    let source = if link.from_forms {
        page.t("field.from_forms")
    } else {
        ""
    };
    let dates = person::period(page, since, end.date.as_ref());
    ui::join(
        " · ",
        [source, &dates, &word(page, end.how().as_str_name())],
    )
}
