//! The forms for an application and its later steps.

use axum::extract::Path;
use banyan_domain::engine::Feature;
use banyan_domain::{CommandName as Name, Role, Submitters};
use banyan_wire::errors::Code;
use banyan_wire::v1::command::Kind;
use banyan_wire::v1::{
    self, CardState as State, CardStep as Step, DocumentKind, ErrorDetail, Screening,
};
use maud::{Html, html};

use super::file::{File, path};
use super::{OFFICES, decision, ground, matching, preview};
use crate::counter::jobs::Offers;
use crate::form::{Field, Form, choices};
use crate::{Failure, Input, Page, Reply, ui};

const PREFIX: &str = "CARD_STEP_";

/// The steps that have a page, in the order of their buttons.
const STEPS: [(Step, Name); 15] = [
    (Step::Capture, Name::CaptureCard),
    (Step::Check, Name::CheckCard),
    (Step::Approve, Name::ApproveCard),
    (Step::Deliver, Name::DeliverCard),
    (Step::Spoil, Name::SpoilCard),
    (Step::Return, Name::ReturnCard),
    (Step::Withdraw, Name::WithdrawCard),
    (Step::Reject, Name::RejectCard),
    (Step::ReportLost, Name::ReportCardLost),
    (Step::Hold, Name::HoldCard),
    (Step::Release, Name::ReleaseCard),
    (Step::Revoke, Name::RevokeCard),
    (Step::Clear, Name::ClearFindings),
    (Step::Confirm, Name::ConfirmFindings),
    (Step::Resolve, Name::ResolveFindings),
];

fn command_name(step: Step) -> Option<Name> {
    let (_, name) = STEPS.into_iter().find(|(known, _)| *known == step)?;
    Some(name)
}

/// Asks the service about one step. The error is its refusal, unless the service could not tell.
pub(super) fn judge(page: &Page, card: &v1::Card, step: Step) -> Result<(), Option<ErrorDetail>> {
    let Some(name) = command_name(step) else {
        return Err(None);
    };
    let offers = Offers::on_card(page, card, &[name]);
    match offers.allows(name.label()) {
        true => Ok(()),
        false => Err(offers.refusal(name.label())),
    }
}

/// Gives the reason instead of a form, when a link outlives the state that offered the step.
pub(super) fn require(page: &Page, card: &v1::Card, step: Step) -> Result<(), Failure> {
    match judge(page, card, step) {
        Err(Some(refusal)) => Err(refusal.into()),
        Ok(()) | Err(None) => Ok(()),
    }
}

fn needs_decision(step: Step) -> bool {
    matches!(step, Step::Hold | Step::Release | Step::Revoke)
}

fn target(card: &v1::Card, step: Step) -> String {
    let file = path(card.card);
    match step {
        Step::Capture => format!("{file}/capture"),
        Step::Deliver if card.needs_holder_check => format!("{file}/delivery"),
        _ => format!(
            "{file}/steps/{}",
            banyan_wire::json::word(step.as_str_name(), PREFIX)
        ),
    }
}

/// The step that usually comes next, which the pages put first.
fn advancing(card: &v1::Card) -> Option<Step> {
    match card.state() {
        State::Received | State::Returned => Some(Step::Capture),
        State::Captured => Some(Step::Check),
        State::Checked => Some(Step::Approve),
        State::Produced => Some(Step::Deliver),
        _ => None,
    }
}

/// The message key and path of the step by which this officer can advance a file.
pub(super) fn next(page: &Page, card: &v1::Card) -> Option<(&'static str, String)> {
    // A confirmed finding needs an investigation, so it is not the next piece of routine work.
    if card.screening() == Screening::Review
        && !card.stop_confirmed
        && page.actor().role == Role::Centre
    {
        return Some((
            "biometrics.open",
            format!("{}/review", path(card.stopped_by)),
        ));
    }
    let step = advancing(card).filter(|step| judge(page, card, *step).is_ok())?;
    Some((step.as_str_name(), target(card, step)))
}

/// Says which card rule keeps this officer from the usual step. The matcher has its own notice.
pub(super) fn obstacle(page: &Page, card: &v1::Card) -> Html {
    let step = advancing(card).filter(|_| !matching::is_pending(card));
    let refusal = step.and_then(|step| judge(page, card, step).err().flatten());
    html! {
        @if let Some(refusal) = refusal.filter(|it| it.known_code() == Some(Code::CardRefused)) {
            p.notice { (page.error_text(&refusal)) }
        }
    }
}

pub(super) fn buttons(page: &Page, card: &v1::Card) -> Html {
    let offers = Offers::on_card(page, card, &STEPS.map(|(_, name)| name));
    let allowed = STEPS
        .into_iter()
        .filter(|(_, name)| offers.allows(name.label()));
    let mut steps = Vec::from_iter(allowed.map(|(step, _)| step));
    steps.sort_by_key(|step| Some(*step) != advancing(card));
    html! {
        @for step in steps {
            a.button.secondary[Some(step) != advancing(card)] href=(target(card, step)) { (page.t(step.as_str_name())) }
        }
        @if card.state() == State::Lost {
            a.button href={ "/console/cards/apply?person=" (card.person_id) } {
                (page.t("cards.apply"))
            }
        }
    }
}

/// Wraps a step. Without a document of its own, it rests on the card file.
pub(crate) fn command(office: &str, document: &str, step: v1::CardCommand) -> v1::Command {
    let kind = if needs_decision(step.step()) {
        DocumentKind::AuthorityDecision
    } else {
        DocumentKind::Other
    };
    let number = if document.is_empty() {
        "card file"
    } else {
        document
    };
    v1::Command {
        office: office.to_owned(),
        legal_basis: v1::LegalBasis::IdentityCard.into(),
        document: Some(v1::SourceDocument {
            kind: kind.into(),
            number: number.to_owned(),
            issued: None,
        }),
        kind: Some(Kind::Card(Box::new(step))),
    }
}

pub(super) async fn apply(page: Page, mut input: Input) -> Reply {
    page.require(OFFICES)?;
    if input.is_new() && input.checked("person") {
        input.set("pin", page.person(input.number("person")).await?.pin);
    }
    let suggested = ground::suggested(&page, input.digits("pin")).await;
    if input.number::<i32>("ground") == 0 {
        input.set("ground", suggested.map_or(0, i32::from).to_string());
    }
    let mut grounds = vec![("0".to_owned(), page.t("cards.ground_auto").to_owned())];
    grounds.extend(choices(&page, 1.., v1::CardGround::as_str_name));
    let intro = html! {
        @if let Some(ground) = suggested.filter(|it| *it != v1::CardGround::Request && i32::from(*it) != input.number::<i32>("ground")) {
            p.notice { (page.tf("cards.ground_fits", &[&page.t(ground.as_str_name())])) }
        }
    };
    let fields = vec![
        Field::person("pin", "field.pin"),
        Field::select("ground", "cards.ground", grounds),
        Field::text("document", "cards.form_number"),
        Field::office(),
    ];
    let step = v1::CardCommand {
        pin: input.digits("pin"),
        step: Step::Apply.into(),
        // Without a valid number there is no suggestion, and only the number should be refused.
        ground: input
            .number::<i32>("ground")
            .max(v1::CardGround::FirstIssue.into()),
        ..Default::default()
    };
    let command = command(&page.office(), input.get("document"), step);
    let accepted = Form::new("cards.apply", fields)
        .intro(intro)
        .run(&page, &input, command)
        .await?;
    Ok(ui::redirect(&path(accepted.card.unwrap_or_default().card)))
}

/// The choice of what the applicant is told about a return or rejection.
fn objection(page: &Page, step: Step) -> Option<Field> {
    let is_asked = matches!(step, Step::Return | Step::Reject)
        && page.service().enables(Feature::CardObjections);
    is_asked.then(|| {
        let kinds = choices(page, 1.., v1::CardObjection::as_str_name);
        Field::select("objection", "cards.objection", kinds)
            .optional()
            .hint("cards.objection_hint")
    })
}

pub(super) async fn take(
    page: Page,
    Path((id, name)): Path<(u64, String)>,
    mut input: Input,
) -> Reply {
    let step = Step::from_str_name(&format!("{PREFIX}{}", name.to_uppercase()));
    let step = step
        .filter(|step| *step != Step::Capture)
        .ok_or(Failure::NotFound)?;
    let submitted = command_name(step).ok_or(Failure::NotFound)?;
    if submitted.metadata().submitters == Submitters::Centre {
        page.require(&["centre"])?;
    }
    let file = File::read(&page, id).await?;
    if matches!(step, Step::Check | Step::Approve) {
        return Box::pin(decision::take(&page, &file, step, &input)).await;
    }
    if input.is_new() {
        require(&page, &file.card, step)?;
    }
    input.suggest("pin", &file.card.pin);
    input.suggest("version", file.card.version);
    let mut fields = vec![Field::hidden("pin"), Field::hidden("version")];
    if matches!(step, Step::Deliver | Step::Spoil) {
        fields.push(Field::digits("serial", "cards.serial").hint("cards.serial_hint"));
    }
    if needs_decision(step) {
        fields.push(Field::text("document", "cards.decision_number"));
    }
    fields.extend(objection(&page, step));
    fields.push(match step {
        Step::Return | Step::Reject | Step::Spoil | Step::Hold | Step::Revoke => {
            Field::textarea("reason", "field.reason")
        }
        Step::Clear | Step::Confirm | Step::Resolve => {
            Field::textarea("reason", "field.reason").hint("biometrics.reason_hint")
        }
        _ => Field::text("reason", "cards.note").optional(),
    });
    fields.push(Field::office());
    let intro = html! {
        (file.subtitle(&page))
        @if step == Step::Clear { p.notice.narrow { (page.t("biometrics.clear_effect")) } }
        @if step == Step::Resolve { p.notice.warn.narrow { (page.t("biometrics.resolve_effect")) } }
        @if step == Step::Confirm { p.notice.warn.narrow { (page.t("biometrics.confirm_effect")) } }
        @if matches!(step, Step::ReportLost | Step::Revoke) { p.notice.warn.narrow { (page.t("cards.final")) } }
        @if step == Step::Deliver { (preview::render(&page, &file)) }
    };
    let taken = v1::CardCommand {
        pin: input.digits("pin"),
        step: step.into(),
        card: id,
        expected_version: input.number("version"),
        serial: input.digits("serial").parse().unwrap_or(0),
        reason: input.get("reason").to_owned(),
        objection: input.number("objection"),
        ..Default::default()
    };
    let command = command(&page.office(), input.get("document"), taken);
    Form::new(step.as_str_name(), fields)
        .intro(intro)
        .run(&page, &input, command)
        .await?;
    Ok(ui::redirect(&path(id)))
}
