//! The mother's recent children, which the review of a birth shows so that none is entered twice.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use banyan_domain::values::limits::FIND_LIMIT_MAX;
use banyan_domain::{CommandName, fold};
use banyan_service::access::AsRelatives;
use banyan_wire::v1::{self, ErrorDetail, Tie, command::Kind};
use maud::{Html, html};

use crate::counter::{family, households};
use crate::{Page, outbox, person, ui};

const SHOWN_MAX: usize = 5;
const YEARS_MAX: u32 = 18;

#[derive(Default)]
pub(super) struct Siblings {
    /// Youngest first.
    children: Vec<v1::PersonVersion>,
    /// Those with the child's name, born in the same or an adjacent year.
    pub(super) namesakes: Vec<v1::PersonVersion>,
    /// The tracking numbers of births under that name that are still in the outbox.
    queued: Vec<String>,
    /// Too many persons have the child's name to check them all.
    is_partial: bool,
}

fn born(person: &v1::PersonVersion) -> v1::Date {
    let date = person.data.as_ref().and_then(|it| it.birth_date);
    date.unwrap_or_default()
}

impl Siblings {
    pub(super) async fn of(page: &Page, command: &v1::Command) -> Result<Self, ErrorDetail> {
        let Some(Kind::RegisterBirth(birth)) = &command.kind else {
            return Ok(Self::default());
        };
        let name = fold(&ui::name(birth.name.as_ref()));
        let year = birth.birth_date.unwrap_or_default().year;
        let (mut children, mut is_partial) = (Vec::new(), false);
        if let Some(mother) = &birth.mother {
            let named = Box::pin(same_name(page, birth)).await;
            is_partial = named.more;
            children = Box::pin(children_of(page, mother, named.persons)).await?;
        }
        children.retain(|it| !person::is_closed(it) && born(it).year + YEARS_MAX >= year);
        children.sort_by_key(|it| {
            let date = born(it);
            Reverse((date.year, date.month, date.day, it.person_id))
        });
        children.dedup_by_key(|it| it.person_id);
        let mut namesakes = children.clone();
        namesakes.retain(|it| fold(&person::name(it)) == name && born(it).year.abs_diff(year) <= 1);
        children.truncate(SHOWN_MAX);
        Ok(Self {
            children,
            namesakes,
            queued: queued(page, &name).await,
            is_partial,
        })
    }

    pub(super) fn render(&self, page: &Page) -> Html {
        let heads = ["field.name", "field.birth_date", "field.pin"].map(|key| page.t(key));
        let rows = html! {
            @for child in &self.children {
                tr { td { (person::link(child)) } td { (person::birth_date(child)) } td { (person::number(child)) } }
            }
        };
        html! {
            @if !self.children.is_empty() {
                h2 { (page.t("effects.siblings")) }
                (ui::table(page.t("effects.siblings"), &heads, rows))
            }
            @if self.is_partial { p.notice.warn { (page.t("effects.too_many_namesakes")) } }
            @for tracking in &self.queued {
                p.notice.warn { (page.t("effects.queued_namesake")) " " a href=(outbox::path(tracking)) { (tracking) } }
            }
        }
    }
}

/// The linked children, and those who only name the mother, as imported forms often do. These are
/// looked for in her household and among the child's `namesakes`.
async fn children_of(
    page: &Page,
    mother: &v1::RelatedPerson,
    namesakes: Vec<v1::PersonVersion>,
) -> Result<Vec<v1::PersonVersion>, ErrorDetail> {
    let (mut linked, mut members) = (BTreeSet::new(), BTreeSet::new());
    let record = match mother.pin.as_str() {
        "" => None,
        pin => page.relative(pin).await?,
    };
    if let Some(record) = record.filter(|it| it.withheld.is_empty()) {
        let links = record.links.iter();
        let links = links.filter(|it| it.tie() == Tie::Child && it.ended.is_none());
        linked.extend(links.map(family::number));
        let household = households::read_members(page, &record).await?;
        members.extend(household.into_iter().map(|it| it.pin));
        members.retain(|it| !it.is_empty() && *it != record.pin && !linked.contains(it));
    }
    let mut found = Vec::from_iter(person::read_all(page, members).await?.into_values());
    found.extend(namesakes);
    let folded = |it: &v1::RelatedPerson| fold(&ui::name(it.name.as_ref()));
    found.retain(|child| {
        let named = child.data.as_ref().and_then(|it| it.mother.as_ref());
        named.is_some_and(|it| match it.pin.is_empty() || mother.pin.is_empty() {
            true => folded(it) == folded(mother),
            false => it.pin == mother.pin,
        })
    });
    found.extend(person::read_all(page, linked).await?.into_values());
    Ok(found)
}

/// Persons with the child's name who were born that year, or just across New Year.
async fn same_name(page: &Page, birth: &v1::RegisterBirth) -> v1::FindPersonsResponse {
    let date = birth.birth_date.unwrap_or_default();
    let first = date.year.saturating_sub(u32::from(date.month == 1));
    let last = (date.year + u32::from(date.month == 12)).min(page.today().year);
    let mut found = v1::FindPersonsResponse::default();
    for year in first..=last {
        let request = v1::FindPersonsRequest {
            name: birth.name.clone(),
            birth_date: Some(v1::Date {
                year,
                ..Default::default()
            }),
            purpose: page.purpose(),
            limit: FIND_LIMIT_MAX as u32,
            approximate: true,
            ..Default::default()
        };
        // A search that is refused must not stop the registration.
        let response = page.call(AsRelatives(request)).await.unwrap_or_default();
        found.persons.extend(response.persons);
        found.more |= response.more;
    }
    found
}

async fn queued(page: &Page, name: &str) -> Vec<String> {
    let status = page.service().outbox_status(Some(page.actor()));
    let mut request = v1::ListOutboxRequest {
        states: vec![
            v1::OutboxState::Waiting.into(),
            v1::OutboxState::NeedsReview.into(),
        ],
        ..Default::default()
    };
    let mut found = Vec::new();
    while status.waiting + status.needs_review > 0
        && let Ok(listed) = page.call(request.clone()).await
    {
        let items = listed.items.into_iter();
        let births = items.filter(|it| it.kind == CommandName::RegisterBirth.label());
        found.extend(
            births
                .filter(|it| fold(&it.person_name) == name)
                .map(|it| it.tracking),
        );
        if listed.next == 0 {
            break;
        }
        request.after = listed.next;
    }
    found
}
