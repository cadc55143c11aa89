//! The reference identity. Defining it registers the person or corrects the record.

use banyan_wire::errors::Code;
use banyan_wire::person::{person_data_from_wire, person_data_to_wire};
use banyan_wire::v1::{self, LegalBasis, command::Kind};

use super::model::{Identity, Person, SAVE, Status};
use crate::attributes;
use crate::error::{Error, Result};
use crate::reply::{Reply, json, no_content};
use crate::request::Request;

pub(super) async fn read(request: &Request) -> Reply {
    let content = Person::of(request).await?.draft.content;
    json(content.identity(&content.reference)?)
}

pub(super) async fn define(request: &Request) -> Reply {
    if request.done(SAVE).await? {
        return no_content();
    }
    let (mut person, id) = (Person::of(request).await?, request.path("identityId"));
    let identity = person.draft.content.identity(id)?;
    if identity.status != Status::Valid {
        return Err(Error::forbidden(
            "only a VALID identity can be the reference",
        ));
    }
    if person.record.is_some() {
        correct(request, person.registered()?, identity).await?;
    } else {
        person.draft.pin = register(request, &person.draft.id, identity).await?;
    }
    person.draft.content.reference = id.into();
    person.save(request, SAVE).await?;
    no_content()
}

async fn register(request: &Request, alias: &str, identity: &Identity) -> Result<String> {
    let command = request.registration(
        &identity.biographic_data,
        identity.identity_type.eq_ignore_ascii_case("birth"),
    )?;
    // Once per person, even if an interrupted call is followed by another caller's.
    let accepted = request
        .register_once(&format!("person/{alias}"), command, true)
        .await?;
    if accepted.pin.is_empty() {
        let rule = format!(
            "registered as R{} without a UIN; repeat the call when an office has assigned one",
            accepted.person_id
        );
        return Err(Error::invalid("biographicData", rule));
    }
    // That transaction may have registered other data.
    correct(request, &request.by_uin(&accepted.pin).await?, identity).await?;
    Ok(accepted.pin)
}

async fn correct(request: &Request, record: &v1::PersonVersion, identity: &Identity) -> Result<()> {
    let (current, given) = (attributes::of(record), &identity.biographic_data);
    if let Some(name) = ["uin", "lifeStatus"].into_iter().find(|it| {
        given
            .get(*it)
            .is_some_and(|value| Some(value) != current.get(*it))
    }) {
        return Err(Error::invalid(
            name,
            "differs from the record, and an identity cannot change it",
        ));
    }
    let (stored, shown) = (record.data.clone().unwrap_or_default(), record.shown_data());
    let address = stored.current_residence.clone();
    let mut data = attributes::apply(stored, given)?;
    // An identity that repeats the derived address does not state it.
    if shown.is_some_and(|it| it.current_residence == data.current_residence) {
        data.current_residence = address;
    }
    let normal = person_data_from_wire(&data, "biographicData")
        .map_err(|faults| v1::ErrorDetail::invalid_fields(&faults))?;
    if record.data != Some(person_data_to_wire(&normal)) {
        let correction = v1::CorrectPerson {
            pin: record.pin.clone(),
            expected_version: record.version,
            data: Some(data),
            reason: request.purpose(),
            since: None,
            confirm: Vec::new(),
            assumed: Vec::new(),
            relation: 0,
            relation_text: String::new(),
        };
        let kind = Kind::CorrectPerson(Box::new(correction));
        let command = request.command(LegalBasis::Correction, kind)?;
        // The identity may differ from the record only in what the registry derives.
        if let Err(error) = request.submit("correct", command).await
            && !error.is(Code::NothingToChange)
        {
            return Err(error);
        }
    }
    Ok(())
}
