//! Operations on encounters and galleries.

use std::collections::BTreeSet;

use axum::http::StatusCode;
use banyan_abis_client::{Ids, Sample};
use rand::RngExt as _;
use rand::rngs::StdRng;
use serde::Deserialize;
use serde_json::{Value, json};

use super::request::{BiometricData, samples, valid_id};
use super::{Reply, Request};
use crate::database::{Database, Write};
use crate::encounter::{ALL, Encounter, digests};
use crate::error::Failure;
use crate::index::Entry;

const GALLERIES_MAX: usize = 16;
const PAGE_MAX: usize = 10_000;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Body {
    status: String,
    encounter_type: String,
    galleries: BTreeSet<String>,
    biometric_data: Vec<BiometricData>,
}

pub(super) fn create(database: &Database, request: &Request) -> Reply {
    let random = || hex::encode(rand::make_rng::<StdRng>().random::<[u8; 16]>());
    let id = |index: usize| request.path.get(index).cloned().unwrap_or_else(random);
    put(
        database,
        request,
        &Ids {
            person_id: id(0),
            encounter_id: id(1),
        },
        Write::Create,
    )
}

pub(super) fn replace(database: &Database, request: &Request) -> Reply {
    put(database, request, &request.ids(), Write::Replace)
}

pub(super) fn read(database: &Database, request: &Request) -> Reply {
    let (entry, samples) = database.read(&request.ids())?;
    Ok(describe(
        &entry,
        samples.iter().map(Sample::to_osia).collect(),
    ))
}

/// Omits the images, to bound the response.
pub(super) fn read_all(database: &Database, request: &Request) -> Reply {
    let entries = database.index().person(&request.path[0])?;
    let kinds = |entry: &Entry| {
        entry
            .encounter
            .items
            .iter()
            .map(|it| it.kind.to_osia())
            .collect()
    };
    Ok(entries
        .iter()
        .map(|entry| describe(entry, kinds(entry)))
        .collect())
}

pub(super) fn delete(database: &Database, request: &Request) -> Reply {
    database.delete(&request.path[0], request.path.get(1).map(String::as_str))?;
    Ok(Value::Null)
}

pub(super) fn set_status(database: &Database, request: &Request) -> Reply {
    let active = parse_status(request.query.get("status").map_or("", String::as_str))?;
    update(database, request, |encounter| encounter.active = active)
}

pub(super) fn regroup(database: &Database, request: &Request) -> Reply {
    let galleries = parse_galleries(request.json()?)?;
    update(database, request, |encounter| {
        encounter.galleries = galleries
    })
}

pub(super) fn templates(database: &Database, request: &Request) -> Reply {
    let entry = database.index().get(&request.ids())?;
    entry.templates()?;
    let templates = entry.encounter.items.iter().filter_map(|item| {
        let mut data = item.kind.to_osia();
        data["template"] = item.template.as_deref().ok()?.into();
        data["templateFormat"] = "BANYAN".into();
        data["algorithm"] = item.algorithm.as_deref()?.into();
        let wanted = |name: &str| {
            request
                .query
                .get(name)
                .is_none_or(|value| data[name] == *value)
        };
        [
            "biometricType",
            "biometricSubType",
            "instance",
            "templateFormat",
        ]
        .into_iter()
        .all(wanted)
        .then_some(data)
    });
    Ok(templates.collect())
}

pub(super) fn galleries(database: &Database, _: &Request) -> Reply {
    let (index, mut names) = (database.index(), BTreeSet::<&String>::new());
    names.extend(
        index
            .entries
            .values()
            .flat_map(|it| &it.encounter.galleries),
    );
    Ok(json!(names))
}

pub(super) fn gallery(database: &Database, request: &Request) -> Reply {
    let offset = request.number("offset", 0..=usize::MAX, 0)?;
    let limit = request.number("limit", 1..=PAGE_MAX, 1_000)?;
    let index = database.index();
    let members = index
        .entries
        .values()
        .filter(|it| it.encounter.is_in(&request.path[0]));
    Ok(members
        .skip(offset)
        .take(limit)
        .map(|it| json!(it.ids))
        .collect())
}

fn put(database: &Database, request: &Request, ids: &Ids, write: Write) -> Reply {
    let body: Body = request.object()?;
    valid_id("encounterType", &body.encounter_type)?;
    let (active, galleries) = (
        parse_status(&body.status)?,
        parse_galleries(body.galleries)?,
    );
    let samples = samples("biometricData", body.biometric_data)?;
    // Checked here too, because extraction is slow.
    database.check(ids, write)?;
    let items = database.matcher.extract(&samples)?;
    let unusable = items.iter().enumerate().filter_map(|(index, item)| {
        Some(json!({"index": index, "reason": item.template.as_ref().err()?}))
    });
    let mut reply = json!(ids);
    reply["others"] = json!({"unusable": Value::from_iter(unusable)});
    database.put(
        ids,
        write,
        Encounter {
            encounter_type: body.encounter_type,
            active,
            galleries,
            items,
            digests: digests(&samples),
        },
        &samples,
    )?;
    Ok(reply)
}

fn update(database: &Database, request: &Request, change: impl FnOnce(&mut Encounter)) -> Reply {
    match database.update(&request.ids(), change) {
        // OSIA declares no 404 for these operations.
        Err(failure) if failure.status == StatusCode::NOT_FOUND => {
            Err(Failure::invalid(failure.message))
        }
        result => result.map(|()| Value::Null),
    }
}

fn describe(Entry { ids, encounter, .. }: &Entry, data: Value) -> Value {
    json!({
        "encounterId": ids.encounter_id,
        "encounterType": encounter.encounter_type,
        "status": if encounter.active { "ACTIVE" } else { "INACTIVE" },
        "galleries": encounter.galleries,
        "biometricData": data,
    })
}

fn parse_status(status: &str) -> Result<bool, Failure> {
    match status {
        "ACTIVE" => Ok(true),
        "INACTIVE" => Ok(false),
        _ => Err(Failure::invalid("status must be ACTIVE or INACTIVE")),
    }
}

fn parse_galleries(names: BTreeSet<String>) -> Result<Vec<String>, Failure> {
    if !(1..=GALLERIES_MAX).contains(&names.len()) || names.contains(ALL) {
        return Err(Failure::invalid(format!(
            "galleries must have 1 to {GALLERIES_MAX} names other than {ALL}"
        )));
    }
    names
        .into_iter()
        .map(|name| valid_id("a gallery's name", &name).map(|()| name))
        .collect()
}
