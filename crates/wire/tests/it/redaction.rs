//! What a log line could print of a message shows nothing about a person.

use std::fmt::Debug;

use banyan_wire::{internal_v1, v1};
use prost::Message as _;

const MARK: &str = "ZQX7";

fn text() -> String {
    MARK.to_owned()
}

/// A log entry with this command.
fn entry(command: &v1::Command) -> Vec<u8> {
    let envelope = internal_v1::CommandEnvelope {
        command: Some(command.clone()),
        ..Default::default()
    };
    let batch = internal_v1::CommandBatch {
        leader_time_ms: 0,
        commands: vec![envelope],
    };
    let kind = Some(internal_v1::log_payload::Kind::Batch(batch));
    internal_v1::LogPayload { kind }.encode_to_vec()
}

fn hides(message: &impl Debug) {
    let shown = format!("{message:?}");
    assert!(!shown.contains(MARK), "{shown}");
}

#[test]
fn messages_about_people_show_nothing_of_them() {
    let name = v1::PersonName {
        family: text(),
        middle: text(),
        given: text(),
    };
    let related = v1::RelatedPerson {
        name: Some(name.clone()),
        pin: text(),
        cmnd: text(),
        nationality: text(),
    };
    let place = v1::Place {
        province: text(),
        detail: text(),
        ..Default::default()
    };
    let death = v1::Death {
        kind: 1,
        date: None,
        place: Some(place.clone()),
    };
    let data = v1::PersonData {
        name: Some(name.clone()),
        native_place: Some(place),
        father: Some(related),
        cmnd: text(),
        ..Default::default()
    };
    let person = v1::PersonVersion {
        pin: text(),
        data: Some(data.clone()),
        ..Default::default()
    };
    let register = v1::RegisterPerson {
        data: Some(data.clone()),
        pin: text(),
        death: Some(death.clone()),
        pin_later: true,
        row: None,
        assumed: Vec::new(),
    };
    let command = v1::Command {
        kind: Some(v1::command::Kind::RegisterPerson(Box::new(register))),
        ..Default::default()
    };
    hides(&v1::SubmitRequest {
        command: Some(command.clone()),
        ..Default::default()
    });
    hides(&internal_v1::CommandEnvelope {
        command: Some(command.clone()),
        ..Default::default()
    });
    hides(&v1::Provenance {
        reason: text(),
        ..Default::default()
    });
    hides(&v1::Finding {
        field: text(),
        ..Default::default()
    });
    hides(&v1::get_person_request::Number::Pin(text()));
    hides(&v1::GetPersonResponse {
        replaced: false,
        person: Some(person.clone()),
        offers: Vec::new(),
        as_of: None,
    });
    hides(&v1::FindPersonsResponse {
        persons: vec![person],
        ..Default::default()
    });
    hides(&internal_v1::StoredVersion {
        version: Some(internal_v1::StoredPerson {
            pin: text(),
            data: text().into(),
            ..Default::default()
        }),
        ..Default::default()
    });
    hides(&internal_v1::LoggedRegistration {
        data: text().into(),
    });
    let encoded = banyan_wire::record::registered(entry(&command).into()).unwrap();
    assert!(matches!(&encoded[..], [Some(_)]));
    hides(&encoded);
    let accepted = v1::Accepted {
        pin: text(),
        ..Default::default()
    };
    hides(&v1::Outcome {
        result: Some(v1::outcome::Result::Accepted(accepted)),
        ..Default::default()
    });
}

#[test]
fn errors_stay_readable() {
    let error = v1::ErrorDetail {
        code: text(),
        ..Default::default()
    };
    assert!(format!("{error:?}").contains(MARK));
}
