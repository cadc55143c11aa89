//! Credential requests: card applications under an id that the caller chooses.

use banyan_domain::cards::is_small_child;
use banyan_domain::{BirthDate, CalendarDate, Timestamp};
use banyan_wire::v1::{self, CardGround, CardState, CardStep, DraftKind};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::biometrics::{Biometric, Images};
use super::{File, PROFILE, submit};
use crate::attributes;
use crate::drafts::Draft;
use crate::error::{Error, Result};
use crate::members::{only, select};
use crate::reply::{self, Reply, created, no_content};
use crate::request::Request;

const KIND: DraftKind = DraftKind::CredentialRequest;
const REQUIRED: [&str; 3] = ["personId", "biographicData", "requestData"];

#[derive(Serialize, Deserialize)]
struct Stored {
    card: u64,
    request_data: Value,
}

/// A validated request body.
struct Application {
    person: v1::PersonVersion,
    request_data: Value,
    /// `None` for a replacement whose ground follows from the last card.
    ground: Option<CardGround>,
    images: Option<Images>,
}

impl Application {
    async fn parse(request: &Request) -> Result<Self> {
        let mut body: Value = request.large_json().await?;
        only(
            "body",
            &body,
            &[
                &REQUIRED[..],
                &[
                    "biometricData",
                    "status",
                    "credentialRequestId",
                    "credentialIds",
                ],
            ]
            .concat(),
        )?;
        if body.get("status").is_some_and(|it| it != "PENDING") {
            return Err(Error::invalid(
                "status",
                "follows from the card file and cannot be set",
            ));
        }
        let request_data = body["requestData"].take();
        let ground = ground_of(&request_data)?;
        let items: Option<Vec<Biometric>> = serde_json::from_value(body["biometricData"].take())
            .map_err(|_| Error::invalid("biometricData", "must be a list of biometric data"))?;
        let person = request
            .person(body["personId"].as_str().unwrap_or_default())
            .await
            .map_err(|error| match error.status {
                404 => Error::invalid("personId", "must name a registered person"),
                _ => error,
            })?;
        let today = CalendarDate::in_viet_nam(Timestamp(request.service.clock.now_ms()));
        let is_child = person
            .data
            .as_ref()
            .and_then(|data| data.birth_date)
            .and_then(|born| BirthDate::from_parts(born.year, born.month, born.day).ok())
            .is_some_and(|born| is_small_child(born, today));
        let decode = || Images::parse(&items.unwrap_or_default(), is_child);
        let images = request.over_body(decode).await?;
        let recorded = attributes::of(&person);
        let claimed = body["biographicData"].as_object();
        if !claimed.is_some_and(|it| {
            it.iter()
                .all(|(name, value)| recorded.get(name) == Some(value))
        }) {
            return Err(Error::invalid(
                "biographicData",
                "must be {} or agree with the record, from which the card is printed",
            ));
        }
        Ok(Self {
            person,
            request_data,
            ground,
            images,
        })
    }
}

fn ground_of(data: &Value) -> Result<Option<CardGround>> {
    only(
        "requestData",
        data,
        &[
            "priority",
            "credentialProfileId",
            "requestType",
            "requestTypeOther",
        ],
    )?;
    if data["priority"].as_u64().is_none_or(|it| it > 9) {
        return Err(Error::invalid("requestData.priority", "must be 0 to 9"));
    }
    if data["credentialProfileId"] != PROFILE {
        return Err(Error::invalid(
            "requestData.credentialProfileId",
            "must be id-card",
        ));
    }
    let ground = match (data["requestType"].as_str(), data.get("requestTypeOther")) {
        (Some("FIRST_ISSUANCE"), None) => Some(CardGround::FirstIssue),
        (Some("RENEWAL"), None) => Some(CardGround::RenewalAge),
        (Some("REPLACEMENT"), None) => return Ok(None),
        (Some("OTHER"), Some(Value::String(word))) => CardGround::from_str_name(&format!(
            "CARD_GROUND_{}",
            word.to_uppercase().replace('-', "_")
        )),
        _ => None,
    };
    let rule =
        "must be FIRST_ISSUANCE, RENEWAL, REPLACEMENT, or OTHER with a ground in requestTypeOther";
    ground
        .map(Some)
        .ok_or_else(|| Error::invalid("requestData.requestType", rule))
}

async fn replacement_ground(request: &Request, pin: &str) -> Result<CardGround> {
    let query = v1::GetCardStatusRequest {
        pin: pin.into(),
        consistency: request.consistency(),
        purpose: request.purpose(),
        ..Default::default()
    };
    Ok(match request.call(query).await?.validity() {
        v1::CardValidity::Lost => CardGround::Lost,
        v1::CardValidity::Revoked | v1::CardValidity::Replaced => CardGround::AfterRevocation,
        _ => CardGround::Request,
    })
}

pub(super) async fn create_request(request: &Request) -> Reply {
    let id = request.path("id");
    if request.done("finish").await? || request.done("capture").await? {
        return created();
    }
    if request.draft::<Stored>(KIND, id).await?.is_some() && !request.done("save").await? {
        return Err(Error::conflict("this credentialRequestId is taken"));
    }
    let Application {
        person,
        request_data,
        ground,
        images,
    } = Application::parse(request).await?;
    let ground = match ground {
        Some(ground) => ground,
        None => replacement_ground(request, &person.pin).await?,
    };
    // The application comes first, so that a refused one does not use up the id.
    let apply = v1::CardCommand {
        pin: person.pin.clone(),
        step: CardStep::Apply.into(),
        ground: ground.into(),
        ..Default::default()
    };
    // Named by the id, so that a new transaction completes an interrupted one.
    let name = format!(
        "credential/{id}/{}/{}",
        person.person_id,
        ground.as_str_name()
    );
    let apply = request.command(
        v1::LegalBasis::IdentityCard,
        v1::command::Kind::Card(Box::new(apply)),
    )?;
    let card = request
        .submit_once(&name, apply)
        .await?
        .card
        .unwrap_or_default()
        .card;
    let draft = Draft {
        pin: person.pin,
        ..Draft::new(id, Stored { card, request_data })
    };
    request
        .save(
            if images.is_some() { "save" } else { "finish" },
            KIND,
            &draft,
        )
        .await?;
    if let Some(images) = images {
        images
            .attach(request, &File::load(request, card).await?)
            .await?;
    }
    created()
}

pub(super) async fn update_request(request: &Request) -> Reply {
    if request.done("save").await? {
        return no_content();
    }
    let (mut draft, file) = load(request).await?;
    let new = Application::parse(request).await?;
    if status(&file.card) != "PENDING" {
        return Err(request.refuse("only a pending request can be changed"));
    }
    if new.person.person_id != file.card.person_id
        || new.ground != ground_of(&draft.content.request_data)?
    {
        return Err(request.refuse(
            "the person and ground of an application are fixed: cancel it and create another",
        ));
    }
    if let Some(images) = new.images {
        images.attach(request, &file).await?;
    }
    draft.content.request_data = new.request_data;
    request.save("save", KIND, &draft).await?;
    no_content()
}

pub(super) async fn cancel_request(request: &Request) -> Reply {
    let (_, file) = load(request).await?;
    submit(request, "withdraw", file.step(CardStep::Withdraw)).await?;
    no_content()
}

pub(super) async fn read_request(request: &Request) -> Reply {
    let (draft, file) = load(request).await?;
    let shown = json!({
        "credentialRequestId": draft.id,
        "status": status(&file.card),
        "requestData": draft.content.request_data,
        "personId": file.person_id,
        "biographicData": {"uin": file.card.pin},
        "credentialIds": Vec::from_iter(file.serials().map(|it| it.to_string())),
    });
    reply::json(&select(request, shown, &REQUIRED))
}

async fn load(request: &Request) -> Result<(Draft<Stored>, File)> {
    let draft = request.draft::<Stored>(KIND, request.path("id")).await?;
    let draft = draft.ok_or_else(|| Error::not_found("credential request"))?;
    let file = File::load(request, draft.content.card).await?;
    Ok((draft, file))
}

fn status(card: &v1::Card) -> &'static str {
    match card.state() {
        CardState::Produced
        | CardState::Active
        | CardState::Held
        | CardState::Replaced
        | CardState::Lost
        | CardState::Revoked => "ISSUED",
        CardState::Withdrawn | CardState::Cancelled => "CANCELLED",
        CardState::Rejected => "FAILED",
        _ => "PENDING",
    }
}
