//! Creates, reads, updates, deletes and merges persons.

use banyan_domain::{CommandName, DocumentKind, PersonId};
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, DraftKind, LegalBasis, command::Kind};
use serde::{Deserialize, Serialize};

use super::model::{Content, Person, SAVE};
use crate::attributes::parse_date;
use crate::drafts::Draft;
use crate::error::{Error, Result};
use crate::reply::{Reply, created, json, no_content};
use crate::request::Request;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Body {
    #[serde(default)]
    person_id: String,
    status: Status,
    physical_status: PhysicalStatus,
}

#[derive(PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
enum Status {
    Active,
    Inactive,
}

#[derive(PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
enum PhysicalStatus {
    Alive,
    Dead,
}

fn physical_status(person: &Person) -> PhysicalStatus {
    match person.record.as_ref().map(|it| it.life_status()) {
        Some(v1::LifeStatus::Deceased) => PhysicalStatus::Dead,
        _ => PhysicalStatus::Alive,
    }
}

pub(super) async fn create(request: &Request) -> Reply {
    let body: Body = request.json()?;
    if body.physical_status == PhysicalStatus::Dead {
        return Err(Error::invalid(
            "physicalStatus",
            "a death can be recorded once the person has a reference identity",
        ));
    }
    let content = Content {
        inactive: body.status == Status::Inactive,
        ..Default::default()
    };
    match request
        .save(
            SAVE,
            DraftKind::Person,
            &Draft::new(request.path("personId"), content),
        )
        .await
    {
        Err(error) if error.status == 409 || error.is(Code::DraftRefused) => {
            Err(Error::conflict("this personId is taken"))
        }
        result => result.and_then(|()| created()),
    }
}

pub(super) async fn read(request: &Request) -> Reply {
    let person = Person::of(request).await?;
    let status = if person.draft.content.inactive {
        Status::Inactive
    } else {
        Status::Active
    };
    json(&Body {
        physical_status: physical_status(&person),
        status,
        person_id: person.draft.id,
    })
}

pub(super) async fn update(request: &Request) -> Reply {
    let body: Body = request.json()?;
    if !request.done(SAVE).await? {
        let mut person = Person::of(request).await?;
        if body.physical_status != physical_status(&person) {
            let kind = life_event(request, person.registered()?, &body.physical_status)?;
            request
                .submit("life", request.command(LegalBasis::CivilStatus, kind)?)
                .await?;
        }
        person.draft.content.inactive = body.status == Status::Inactive;
        person.save(request, SAVE).await?;
    }
    no_content()
}

fn life_event(
    request: &Request,
    record: &v1::PersonVersion,
    status: &PhysicalStatus,
) -> Result<Kind> {
    let pin = record.pin.clone();
    Ok(match status {
        PhysicalStatus::Alive => Kind::AnnulDeath(Box::new(v1::AnnulDeath {
            pin,
            expected_version: record.version,
            reason: request.purpose(),
        })),
        PhysicalStatus::Dead => {
            let date = parse_date(request.header("banyan-death-date").unwrap_or_default());
            let date = Some(date.map_err(|rule| Error::invalid("Banyan-Death-Date", rule))?);
            let death = Some(v1::Death {
                kind: v1::DeathKind::Deceased.into(),
                date,
                place: None,
            });
            Kind::RecordDeath(Box::new(v1::RecordDeath { pin, death }))
        }
    })
}

/// The first officer's call requests that the record be voided. Another officer's call with a
/// decision voids it.
pub(super) async fn delete(request: &Request) -> Reply {
    if request.done(SAVE).await? {
        return no_content();
    }
    let mut person = Person::to_delete(request).await?;
    match confirmation(request, &person)? {
        Some(void) => drop(request.submit(SAVE, void).await?),
        None if person.draft.hidden => return Err(Error::not_found("person")),
        None => {
            person.draft.hidden = true;
            person.save(request, SAVE).await?;
        }
    }
    no_content()
}

/// The command that voids a deleted person, if the request names a sufficient document.
fn confirmation(request: &Request, person: &Person) -> Result<Option<v1::Command>> {
    let Some(record) = &person.record else {
        return Ok(None);
    };
    let void = v1::VoidRecord {
        pin: record.pin.clone(),
        reason: request.purpose(),
        ..Default::default()
    };
    let command = request.command(LegalBasis::Correction, Kind::ConfirmVoid(Box::new(void)))?;
    let document = command
        .document
        .as_ref()
        .and_then(|it| DocumentKind::from_code(it.kind));
    let decides = document.is_some_and(|it| it.carries(CommandName::VoidRecord))
        && request
            .service
            .may_confirm_deletion(request.actor(), PersonId(record.person_id))?;
    Ok(decides.then_some(command))
}

/// The first officer's call reports the duplicate, and the second officer's call merges it.
pub(super) async fn merge(request: &Request) -> Reply {
    if request.done("merge").await? {
        return no_content();
    }
    let mut target = Person::of(request).await?;
    let source = Person::load(request, request.path("source")).await?;
    let (kept, other) = (target.registered()?, source.registered()?);
    if kept.person_id == other.person_id {
        return Err(Error::conflict("a person cannot be merged with themselves"));
    }
    let is_reported = kept.links.iter().any(|it| {
        it.tie() == v1::Tie::MayBeSame && it.person_id == other.person_id && it.ended.is_none()
    });
    let pair = Box::new(v1::Duplicate {
        pin: kept.pin.clone(),
        other_pin: other.pin.clone(),
        expected_version: kept.version,
        other_version: other.version,
        reason: request.purpose(),
    });
    if !request.done(SAVE).await? {
        for identity in source.draft.content.identities.into_values() {
            target.draft.content.receive(identity)?;
        }
    }
    if !is_reported {
        request
            .submit(
                "report",
                request.command(LegalBasis::Correction, Kind::ReportDuplicate(pair))?,
            )
            .await?;
        return Err(Error::forbidden(
            "the duplicate is reported; another officer, at the centre, must repeat the call",
        ));
    }
    let merge = request.command(LegalBasis::Correction, Kind::MergeRecords(pair))?;
    // The source cannot be read after the merge, so its identities are copied first.
    request.dry_run(merge.clone()).await?;
    target.save(request, SAVE).await?;
    request.submit("merge", merge).await?;
    no_content()
}
