//! What the household and stay forms read from the registry before they are shown.

use banyan_domain::PersonRef;
use banyan_wire::errors::Code;
use banyan_wire::v1;
use maud::{Html, html};

use super::members::{ASKS, MEMBER_PARTS, NUMBER, set_member};
use super::read_members;
use crate::applications::approval;
use crate::counter::events::Draft;
use crate::counter::{moves, tenants};
use crate::{Failure, Input, Page, relation, ui};

/// Fills in a form that repeats an earlier request, or finds out whether it must ask another area.
/// Returns the note for the review page.
pub(in crate::counter) async fn prepare(
    page: &Page,
    input: &mut Input,
    draft: fn(&Page, &mut Input) -> Draft,
) -> Result<Html, Failure> {
    if input.is_new() && input.checked("again") {
        repeat(moves::read(page, input.number("again")).await?, input);
    }
    if !matches!(input.get("step"), "check" | "review") || !page.service().has_level_three() {
        return Ok(Html::default());
    }
    input.set(ASKS, "");
    let (_, kind) = draft(page, input);
    let is_stay = matches!(kind, v1::command::Kind::RegisterStay(_));
    let outcome = page
        .dry_run(input.get("key"), approval::command(input, kind))
        .await;
    // The key is used if an earlier attempt has saved this form as a request.
    let asks = outcome.as_ref().is_err_and(|detail| {
        let mut causes = detail.causes.iter();
        causes.any(|it| it.reason == "denial.home_elsewhere")
            || detail.known_code() == Some(Code::IdempotencyKeyReused)
    });
    input.set(ASKS, if asks { "on" } else { "" });
    // The review shows no record of a person from another area, so it needs a sentence instead.
    let effects = outcome.ok().and_then(|accepted| accepted.effects);
    let is_at_once = effects.is_some_and(|it| !it.move_waits && it.records.is_empty());
    if is_at_once && !is_stay {
        // The old ward learns of a move only from a request, even if it need not confirm it.
        input.set(ASKS, "on");
        let (_, request) = draft(page, input);
        let outcome = page
            .dry_run(input.get("key"), approval::command(input, request))
            .await;
        let effects = outcome.ok().and_then(|accepted| accepted.effects);
        if effects.is_none_or(|it| it.move_waits) {
            input.set(ASKS, "");
        }
    }
    Ok(html! { @if is_at_once { p.notice { (page.t("moves.at_once")) } } })
}

/// Names the head of the household that the form joins, if the officer may read it.
pub(in crate::counter) async fn name_head(page: &Page, input: &Input) -> Option<Html> {
    let number = input.digits("other_pin");
    if matches!(input.get("step"), "confirm" | "queue") || PersonRef::parse(&number).is_err() {
        return None;
    }
    let member = page.relative(&number).await.ok().flatten();
    let member = member.filter(|it| it.withheld.is_empty())?;
    head_notice(page, &member).await
}

/// Names the head of a member's household, to whom the form's relations refer.
pub(in crate::counter) async fn head_notice(
    page: &Page,
    member: &v1::PersonVersion,
) -> Option<Html> {
    let members = read_members(page, member).await.ok()?;
    let head = members
        .iter()
        .find(|it| it.relation() == v1::Relation::Head)?;
    let name = ui::name(head.name.as_ref());
    Some(html! { p.notice { (page.tf("homes.head", &[&name, &page.home(member)])) } })
}

/// Leaves out the dead. Without the head, the officer has to name another.
fn repeat(earlier: v1::Move, input: &mut Input) {
    let mut request = earlier.request.unwrap_or_default();
    for (named, mover) in request.members.iter_mut().zip(earlier.movers) {
        if mover.state() == v1::MoverState::Gone {
            *named = v1::Newcomer::default();
        }
    }
    restore(input, request);
    let document = earlier.document.unwrap_or_default();
    input.set("document.number", document.number);
}

/// Fills in a request, except for its first day and the consent.
pub(in crate::counter) fn restore(input: &mut Input, request: v1::RequestMove) {
    for (at, named) in request.members.into_iter().enumerate() {
        let sex = relation::sex_in_pin(&named.pin);
        let [choice, text] = relation::answers(named.relation(), &named.relation_text, sex);
        let row = [named.pin, choice, text];
        match at.checked_sub(1) {
            Some(at) => set_member(input, at, row),
            None => MEMBER_PARTS
                .into_iter()
                .zip(row)
                .for_each(|(name, value)| input.set(name, value)),
        }
    }
    input.set_place("place", request.place.as_ref());
    input.set("other_pin", request.other_pin);
    input.set("until", ui::date(request.until.as_ref()));
    input.set(NUMBER, request.number);
    tenants::set_host(input, request.host.as_ref());
}
