//! The person page: details, residence, household, family and cards.

use axum::extract::Path;
use banyan_domain::units::PlaceOf;
use banyan_wire::v1::{self, ErrorDetail};
use maud::{Html, html};

use super::family::{self, Relatives};
use super::jobs::Offers;
use super::{OFFICES, duplicates, jobs, moves, requests, search};
use crate::cards::{file, images};
use crate::person::{self, word};
use crate::{Page, Reply, documents, relation, ui};

const SHORT_STAYS_SHOWN: usize = 5;

pub(super) async fn show(page: Page, Path(id): Path<u64>) -> Reply {
    page.require(OFFICES)?;
    let (subject, offers) = Offers::by_key(&page, id).await?;
    let residence = read_residence(&page, &subject).await?;
    let relatives = person::read_all(&page, family::numbers(&subject, &residence)).await?;
    let details = details(&page, &subject, &residence, &relatives);
    let cards = cards(&page, &subject, &offers).await;
    let mut notices = vec![jobs::next_steps(&page, &subject, &offers)];
    notices.push(Box::pin(super::reversal::notice(&page, &subject)).await?);
    notices.push(Box::pin(super::parent_bars::notice(&page, &subject, &offers)).await?);
    if person::number(&subject) == subject.pin {
        notices.push(requests::notice(&page, &subject.pin).await);
        notices.push(Box::pin(crate::applications::notice(&page, &subject.pin)).await);
        notices.push(moves::notice(&page, &subject.pin).await);
    }
    let body = html! {
        (header(&page, &subject, ""))
        (jobs::actions(&page, &subject, &offers))
        @for notice in notices { (notice) }
        (person::findings(&page, &subject.findings))
        (person::inferred(&page, &subject))
        .split {
            div { (details) (merged(&page, &subject)) }
            div #papers {
                section.card { h2 { (page.t("counter.cards")) } (cards) }
                (documents::for_person(&page, id))
            }
        }
    };
    Ok(page.render_bare(page.t("counter.record"), body))
}

pub(super) fn details(
    page: &Page,
    subject: &v1::PersonVersion,
    residence: &v1::PersonResidence,
    relatives: &Relatives,
) -> Html {
    let mut data = subject.data.clone().unwrap_or_default();
    // The table of members is current. The head on the form may have died or been renumbered.
    if let Some(household) = &residence.household {
        let shown = data.household.get_or_insert_default();
        shown.head = None;
        if !household.number.is_empty() {
            shown.number.clone_from(&household.number);
        }
    }
    // The summary shows the term in force, and the table all of them.
    if let (Some(stay), Some(shown)) = (&mut data.temporary_residence, &residence.temporary)
        && let Some(term) = stay
            .earlier
            .iter()
            .find(|term| term.from == shown.since)
            .cloned()
    {
        *stay = term;
    }
    html! {
        (section(page, "counter.personal", person::personal(page, subject, &data), html! {}))
        (family::render(page, subject, relatives))
        (section(page, "counter.residence", person::residence(page, subject, &data), household(page, subject, residence, relatives)))
    }
}

fn linked_records(page: &Page, subject: &v1::PersonVersion, tie: v1::Tie) -> Vec<Html> {
    let links = subject
        .links
        .iter()
        .filter(|it| it.tie() == tie && it.ended.is_none());
    links
        .map(|it| {
            html! {
                a href=(ui::person_path(it.person_id)) { (page.tf("kin.record", &[&it.person_id])) }
                " " (ui::join(" · ", [it.pin.clone(), ui::date(it.since.as_ref())]))
            }
        })
        .collect()
}

fn merged(page: &Page, subject: &v1::PersonVersion) -> Html {
    let records = linked_records(page, subject, v1::Tie::ClosedRecord);
    html! {
        @if !records.is_empty() {
            section.card { h2 { (page.t("kin.records")) } (ui::summary(records.iter().map(|it| (page.t("TIE_CLOSED_RECORD"), it)))) }
        }
    }
}

/// The heading and tabs of a person's pages. `current` is the tab's path below the record's.
pub(super) fn header(page: &Page, subject: &v1::PersonVersion, current: &str) -> Html {
    let duplicate = duplicates::candidate(subject).map(|_| ("/duplicate", "TIE_MAY_BE_SAME"));
    let tabs = [
        ("", "counter.record"),
        ("/history", "counter.history"),
        ("/past", "past.tab"),
    ]
    .into_iter()
    .chain(duplicate);
    html! {
        .person-header {
            div {
                h1 { (person::name(subject)) }
                p.lead {
                    (page.t(if subject.pin.is_empty() { "counter.record" } else { "field.pin" })) " "
                    strong { @if subject.pin.is_empty() { (person::number(subject)) } @else { (subject.pin) } }
                    " " (person::status(page, subject))
                    @if let Some(death) = &subject.death {
                        " " (ui::join(" · ", [ui::date(death.date.as_ref()), page.place_of(subject, PlaceOf::Death, death.place.as_ref())]))
                    }
                }
            }
            (search::quick(page, false))
        }
        @if subject.life_status() == v1::LifeStatus::Voided { p.notice.warn { (page.t("finding.RECORD_VOIDED")) } }
        @for kept in linked_records(page, subject, v1::Tie::KeptRecord) {
            p.notice.warn { (page.t("counter.closed")) " " (page.t("TIE_KEPT_RECORD")) ": " (kept) }
        }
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

fn section(page: &Page, title: &str, rows: Vec<person::Row>, more: Html) -> Html {
    html! {
        section.card {
            h2 { (page.t(title)) }
            @if rows.iter().any(|(_, value)| !value.is_empty()) {
                (person::recorded(rows))
            } @else if ui::is_empty(&more) {
                p.muted { (page.t("counter.nothing")) }
            }
            (more)
        }
    }
}

fn household(
    page: &Page,
    subject: &v1::PersonVersion,
    residence: &v1::PersonResidence,
    relatives: &Relatives,
) -> Html {
    let relation_of = |member: &v1::HouseholdMember| {
        let own = (!subject.pin.is_empty() && member.pin == subject.pin).then_some(subject);
        let record = own.or(relatives.get(&member.pin));
        let sex = record.map_or(v1::Sex::Unspecified, person::sex);
        relation::label(page, member.relation(), &member.relation_text, sex)
    };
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
                        td { (relation_of(member)) @if member.from_form { br; small.muted { (page.t("field.from_forms")) } } }
                        td { (member.pin) }
                    }
                }
            }))
        } @else if residence.on_form.is_some() {
            p.muted { (page.t("counter.household_on_form")) }
        }
        (stays(page, residence))
        @if !residence.short_stays.is_empty() {
            h3 { (page.t("counter.short_stays")) }
            ul {
                @for stay in residence.short_stays.iter().take(SHORT_STAYS_SHOWN) {
                    li { (page.dated_place(stay.place.as_ref(), stay.from)) " · " (person::period(page, stay.from.as_ref(), stay.until.as_ref())) }
                }
            }
        }
    }
}

/// Every temporary residence with its host, unless the summary says it all.
fn stays(page: &Page, residence: &v1::PersonResidence) -> Html {
    let has_host = residence.stays.iter().any(|stay| stay.host.is_some());
    let heads = [
        "field.temporary_residence",
        "counter.stay_term",
        "counter.stay_host",
    ];
    html! {
        @if has_host || residence.stays.len() > 1 {
            h3 { (page.t("counter.stay_terms")) }
            (ui::table(page.t("counter.stay_terms"), &heads.map(|key| page.t(key)), html! {
                @for stay in &residence.stays {
                    tr {
                        td { (page.dated_place(stay.place.as_ref(), stay.since)) }
                        td { (person::period(page, stay.since.as_ref(), stay.until.as_ref())) }
                        td { @if let Some(host) = &stay.host { (ui::join(" · ", [host.name.clone(), host.pin.clone()])) } }
                    }
                }
            }))
        }
    }
}

/// A failure is shown in place, since cards are not enabled until an upgrade is finalized.
async fn cards(page: &Page, subject: &v1::PersonVersion, offers: &Offers) -> Html {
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
        // Each view of a portrait is a logged read, so it loads only when asked for.
        @if let Some(portrait) = cards.iter().find_map(|it| images::portrait(page, it)) {
            details { summary { (page.t("IMAGE_POSITION_PORTRAIT")) } (portrait) }
        }
        @for card in &cards {
            p {
                a href=(file::path(card.card)) { (page.tf("cards.file_number", &[&card.card])) } " " (file::tags(page, card))
                br;
                small.muted {
                    @if card.serial != 0 && !card.imported { (page.t("cards.serial")) " " (format!("{:011}", card.serial)) br; }
                    @let expires = card.expires.as_ref().filter(|_| card.state() == v1::CardState::Active);
                    (person::period(page, card.issued.as_ref().or(card.applied.as_ref()), expires))
                }
            }
        }
        @if offers.allows("apply-for-card") { a href={ "/console/cards/apply?person=" (subject.person_id) } { (page.t("counter.apply_for_card")) } }
    }
}
