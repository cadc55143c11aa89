//! The page of one move request, and the forms that answer it.

use axum::extract::Path;
use banyan_domain::{CommandName, PersonId};
use banyan_wire::v1::{self, MoveState, MoverState, command::Kind};
use maud::{Html, html};

use super::{LISTS, form_of, path, read};
use crate::counter::{OFFICES, tenants};
use crate::form::{Field, Form};
use crate::relation::{label, sex_in_pin};
use crate::{Failure, Input, Page, Reply, documents, person, ui};

pub(in crate::counter) async fn show(page: Page, input: Input) -> Reply {
    page.require(OFFICES)?;
    let request = read(&page, input.number("number")).await?;
    let (tone, outcome) = match request.state() {
        MoveState::Open if request.may_confirm => ("warn", "moves.is_yours"),
        MoveState::Open => ("warn", "moves.is_open"),
        MoveState::Completed if request.movers.iter().any(|it| it.taken_back) => {
            ("warn", "moves.is_taken_back")
        }
        MoveState::Completed => ("good", "moves.is_completed"),
        MoveState::Lapsed => ("bad", "moves.is_lapsed"),
        _ => ("bad", "moves.is_closed"),
    };
    let is_incoming = request
        .place
        .as_ref()
        .is_some_and(|it| crate::counter::households::is_in_area(&page, it));
    let step = |name| format!("/console/counter/moves/{name}?number={}", request.number);
    let first = request
        .movers
        .iter()
        .find(|it| !it.taken_back)
        .filter(|_| is_incoming && request.state() == MoveState::Completed);
    let body = html! {
        .notice.(tone) role="status" {
            h2 { (page.t(request.state().as_str_name())) }
            p { (page.t(outcome)) }
            @if !request.reason.is_empty() { p { strong { (page.t("field.reason")) ": " (request.reason) } } }
        }
        (details(&page, &request).await)
        @if let Some(first) = first { (documents::for_command(&page, CommandName::RegisterHousehold, first.person_id)) }
        form.actions method="post" action=(step("confirm")) {
            @if request.may_confirm {
                (ui::hidden("key", &page.new_key())) (crate::drafts::stamp(&page))
                button.button name="step" value="review" { (page.t("moves.confirm")) }
            }
            @if request.may_refuse { a.button.secondary href=(step("refuse")) { (page.t("moves.refuse")) } }
            @if request.may_withdraw { a.button.secondary href=(step("withdraw")) { (page.t("moves.withdraw")) } }
            @if is_incoming && tone == "bad" {
                a.button href={ "/console/counter/" (form_of(&request.request.clone().unwrap_or_default()).0) "?again=" (request.number) } { (page.t("moves.again")) }
            }
            @if !request.may_confirm && (!is_incoming || page.actor().role.area().is_none()) {
                a.button href={ (LISTS[0].2) "&next=1" } { (page.t("queue.start")) }
            }
            a.button.secondary href=(LISTS[usize::from(is_incoming)].2) { (page.t("moves.all")) }
            button.button.secondary type="button" data-print { (page.t("saved.print")) }
        }
    };
    Ok(page.render(&super::title(&page, &request), body))
}

pub(in crate::counter) async fn answer(
    page: Page,
    Path(step): Path<String>,
    input: Input,
) -> Reply {
    page.require(OFFICES)?;
    let request = read(&page, input.number("number")).await?;
    let first = request.request.as_ref().and_then(|it| it.members.first());
    let message = Box::new(v1::AnswerMove {
        number: request.number,
        pin: first.map(|it| it.pin.clone()).unwrap_or_default(),
        reason: input.get("reason").to_owned(),
    });
    let reason = Field::textarea("reason", "field.reason").hint("moves.reason_hint");
    let (title, kind, reason, note) = match step.as_str() {
        "confirm" => (
            "command.ConfirmMove",
            Kind::ConfirmMove(message),
            Field::hidden("reason"),
            "moves.confirm_note",
        ),
        "refuse" => (
            "command.RefuseMove",
            Kind::RefuseMove(message),
            reason,
            "moves.close_note",
        ),
        "withdraw" => (
            "command.WithdrawMove",
            Kind::WithdrawMove(message),
            reason,
            "moves.close_note",
        ),
        _ => return Err(Failure::NotFound),
    };
    let command = v1::Command {
        office: page.office(),
        legal_basis: v1::LegalBasis::Residence.into(),
        document: request.document.clone(),
        kind: Some(kind),
    };
    let form = Form::new(title, vec![reason, Field::office()])
        .intro(html! { p { (super::link(&page, &request)) } (details(&page, &request).await) })
        .review_note(html! { p.notice.warn { (page.t(note)) } });
    form.run(&page, &input, command).await?;
    Ok(ui::redirect(&path(request.number)))
}

async fn details(page: &Page, request: &v1::Move) -> Html {
    let asked = request.request.clone().unwrap_or_default();
    let host = match asked.other_pin.as_str() {
        "" => String::new(),
        pin => page
            .relative(pin)
            .await
            .ok()
            .flatten()
            .map_or(pin.to_owned(), |it| person::identity(&it)),
    };
    let stamp = |it: &Option<v1::MoveStamp>| {
        let parts = it.iter().flat_map(|it| {
            [
                ui::time(it.time_ms),
                match (it.office.as_str(), request.state()) {
                    ("", MoveState::Lapsed) => page.t("moves.automatically").to_owned(),
                    ("", _) => page.t("moves.elsewhere").to_owned(),
                    (code, _) => page.office_name_of(&it.principal, code),
                },
                it.principal.clone(),
            ]
        });
        ui::join(" · ", parts)
    };
    let document = request
        .document
        .iter()
        .flat_map(|it| [page.t(it.kind().as_str_name()), &it.number]);
    let facts = [
        ("moves.kind", page.t(form_of(&asked).1).to_owned()),
        ("counter.new_address", page.destination(request)),
        ("moves.host", host),
        ("field.household_number", asked.number.clone()),
        ("homes.host", tenants::host_text(asked.host.as_ref())),
        ("counter.first_day", ui::date(asked.date.as_ref())),
        ("counter.last_day", ui::date(asked.until.as_ref())),
        ("form.source", ui::join(" · ", document)),
        ("moves.requested", stamp(&request.requested)),
        ("moves.closed", stamp(&request.closed)),
    ];
    let rows = html! {
        @for (mover, named) in request.movers.iter().zip(&asked.members) {
            @let relation = if named.relation == 0 { v1::Relation::Head } else { named.relation() };
            @let relation = asked.until.is_none().then(|| label(page, relation, &named.relation_text, sex_in_pin(&mover.pin)));
            tr { (mover_cells(page, mover, relation.unwrap_or_default())) }
        }
    };
    let heads = ["field.name", "field.pin", "moves.old_home", "field.status"];
    html! {
        (ui::table(page.t("moves.persons"), &heads.map(|key| page.t(key)), rows))
        .card { (person::recorded(facts.map(|(key, value)| (page.t(key), value)).to_vec())) }
    }
}

fn mover_cells(page: &Page, mover: &v1::Mover, relation: String) -> Html {
    let readable = page
        .service()
        .person_reference(page.actor(), PersonId(mover.person_id));
    let name = ui::name(mover.name.as_ref());
    let state = if mover.taken_back {
        "mistake.taken_back"
    } else {
        mover.state().as_str_name()
    };
    let tone = match mover.state() {
        _ if mover.taken_back => "bad",
        MoverState::Confirmed | MoverState::Exempt => "good",
        MoverState::Waiting => "warn",
        _ => "bad",
    };
    html! {
        td { div {
            @if matches!(readable, Ok(Some(_))) { a href=(ui::person_path(mover.person_id)) { (name) } } @else { (name) }
            br;
            small.muted { (ui::join(" · ", [ui::date(mover.birth_date.as_ref()), relation])) }
        } }
        td { (mover.pin) }
        td { @if mover.home.is_some() { (page.place(mover.home.as_ref())) } @else { span.muted { (page.t("moves.elsewhere")) } } }
        td { span.tag.(tone) { (page.t(state)) } }
    }
}
