//! Credentials: physical cards, identified by their serials.

use banyan_domain::cards::Serial;
use banyan_wire::v1::{self, CardState, CardStep};
use serde::Deserialize;
use serde_json::{Value, json};

use super::{File, PROFILE, submit};
use crate::error::{Error, Result};
use crate::expression::Expression;
use crate::members::{equal, select};
use crate::reply::{self, Reply, no_content};
use crate::request::Request;

const REQUIRED: [&str; 4] = ["credentialId", "status", "personId", "credentialProfileId"];

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Change {
    status: String,
    reason: String,
    requester: String,
    comment: String,
}

fn show(file: &File, serial: u64) -> Value {
    let card = &file.card;
    let status = match card.state() {
        _ if serial != card.serial => "SPOILED",
        CardState::Printing | CardState::Produced => "NEW",
        CardState::Active if card.signer_revoked => "REVOKED",
        CardState::Active if card.expired => "EXPIRED",
        CardState::Active if !card.on_hold => "ACTIVE",
        CardState::Active | CardState::Held => "SUSPENDED",
        CardState::Revoked => "REVOKED",
        CardState::Lost => "LOST",
        CardState::Replaced => "REPLACED",
        _ => "SPOILED",
    };
    let mut shown = json!({
        "credentialId": serial.to_string(),
        "serialNumber": serial.to_string(),
        "credentialNumber": card.pin,
        "credentialProfileId": PROFILE,
        "personId": file.person_id,
        "status": status,
    });
    if !["NEW", "ACTIVE", "SUSPENDED", "REVOKED"].contains(&status) {
        shown["status"] = "OTHER".into();
        shown["statusOther"] = status.into();
    }
    for (name, date, time) in [
        ("issuedDate", card.issued, "00:00:00"),
        ("expiryDate", card.expires, "23:59:59"),
    ] {
        if let Some(v1::Date { year, month, day }) = date.filter(|_| status != "SPOILED") {
            shown[name] = format!("{year}-{month:02}-{day:02}T{time}+07:00").into();
        }
    }
    shown
}

fn file_number(serial: &str) -> u64 {
    Serial(serial.parse().unwrap_or(0)).card().get()
}

async fn load(request: &Request) -> Result<(File, u64)> {
    let id = request.path("id");
    let file = File::load(request, file_number(id)).await?;
    let serial = file.serials().find(|it| it.to_string() == id);
    Ok((file, serial.ok_or_else(|| Error::not_found("card"))?))
}

pub(super) async fn read(request: &Request) -> Reply {
    let (file, serial) = load(request).await?;
    reply::json(&select(request, show(&file, serial), &REQUIRED))
}

pub(super) async fn find(request: &Request) -> Reply {
    let expressions = request.expressions()?;
    let equal = |name: &str| equal(&expressions, name);
    let files = match (
        equal("credentialId").or(equal("serialNumber")),
        equal("credentialNumber"),
        equal("personId"),
    ) {
        (Some(serial), ..) => File::find(request, "", file_number(serial)).await?,
        (_, Some(pin), _) => File::find(request, pin, 0).await?,
        (.., Some(alias)) => File::find(request, &request.person(alias).await?.pin, 0).await?,
        _ => {
            return Err(Error::invalid(
                "body",
                "must have = on personId, credentialNumber, credentialId or serialNumber",
            ));
        }
    };
    let all = files
        .iter()
        .flat_map(|file| file.serials().map(move |serial| show(file, serial)));
    matching(request, &expressions, all)
}

pub(super) async fn profiles(request: &Request) -> Reply {
    // Refuses a suspended caller, as every other operation does.
    request.call(v1::WhoAmIRequest {}).await?;
    let profile = json!({
        "credentialProfileId": PROFILE,
        "name": "Thẻ căn cước",
        "description": "Citizen ID card. Its lifetime depends on the holder's age.",
        "credentialType": "ID_CARD",
    });
    matching(request, &request.expressions()?, std::iter::once(profile))
}

fn matching(
    request: &Request,
    expressions: &[Expression],
    all: impl Iterator<Item = Value>,
) -> Reply {
    let found = all.filter(|it| {
        it.as_object()
            .is_some_and(|it| expressions.iter().all(|one| one.holds(it)))
    });
    reply::json(&Vec::from_iter(
        found.map(|it| select(request, it, &REQUIRED)),
    ))
}

pub(super) async fn update(request: &Request) -> Reply {
    Err(request
        .refuse("a card's data is signed and its expiry is set by law: request a replacement"))
}

pub(super) async fn suspend(request: &Request) -> Reply {
    change(request, Some(CardStep::Hold)).await
}

pub(super) async fn unsuspend(request: &Request) -> Reply {
    change(request, Some(CardStep::Release)).await
}

pub(super) async fn revoke(request: &Request) -> Reply {
    change(request, Some(CardStep::Revoke)).await
}

pub(super) async fn set_status(request: &Request) -> Reply {
    change(request, None).await
}

async fn change(request: &Request, step: Option<CardStep>) -> Reply {
    let (file, serial) = load(request).await?;
    let change = if request.body.is_empty() {
        Change::default()
    } else {
        request.json()?
    };
    let step = match (step, change.status.as_str()) {
        (Some(step), _) => step,
        (_, "ACTIVE") if file.card.state() == CardState::Held => CardStep::Release,
        (_, "ACTIVE") => CardStep::Deliver,
        (_, "SUSPENDED") => CardStep::Hold,
        (_, "REVOKED") => CardStep::Revoke,
        (_, "LOST") => CardStep::ReportLost,
        (_, "SPOILED") => CardStep::Spoil,
        _ => {
            return Err(Error::invalid(
                "status",
                "must be ACTIVE, SUSPENDED, REVOKED, LOST or SPOILED",
            ));
        }
    };
    let notes = [change.reason, change.comment, change.requester]
        .into_iter()
        .filter(|it| !it.is_empty());
    let reason = Vec::from_iter(notes).join("; ");
    submit(
        request,
        "status",
        v1::CardCommand {
            serial,
            reason,
            ..file.step(step)
        },
    )
    .await?;
    no_content()
}
