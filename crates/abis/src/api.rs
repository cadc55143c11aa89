//! The OSIA operations. Handlers block.

mod encounters;
mod matching;
mod request;

use percent_encoding::percent_decode_str;
use serde_json::Value;

use crate::database::Database;
use crate::error::Failure;
pub(crate) use request::Request;

/// A JSON body, where null stands for 204 No Content.
pub(crate) type Reply = Result<Value, Failure>;
pub(crate) type Handler = fn(&Database, &Request) -> Reply;

/// The operation id, method, path below `/v1/` and handler of each operation.
#[rustfmt::skip]
const OPERATIONS: [(&str, &str, &str, Handler); 22] = [
    ("createEncounterNoIds", "POST", "persons", encounters::create),
    ("deleteAll", "DELETE", "persons/*", encounters::delete),
    ("createEncounterNoId", "POST", "persons/*/encounters", encounters::create),
    ("readAllEncounters", "GET", "persons/*/encounters", encounters::read_all),
    ("createEncounter", "POST", "persons/*/encounters/*", encounters::create),
    ("readEncounter", "GET", "persons/*/encounters/*", encounters::read),
    ("updateEncounter", "PUT", "persons/*/encounters/*", encounters::replace),
    ("deleteEncounter", "DELETE", "persons/*/encounters/*", encounters::delete),
    ("updateEncounterStatus", "PUT", "persons/*/encounters/*/status", encounters::set_status),
    ("updateEncounterGalleries", "PUT", "persons/*/encounters/*/galleries", encounters::regroup),
    ("readTemplate", "GET", "persons/*/encounters/*/templates", encounters::templates),
    ("mergeEncounter", "POST", "persons/*/merge/*", no_moves),
    ("moveEncounter", "POST", "persons/*/move/*/encounters/*", no_moves),
    ("readGalleries", "GET", "galleries", encounters::galleries),
    ("readGalleryContent", "GET", "galleries/*", encounters::gallery),
    ("identify", "POST", "identify/*", matching::identify),
    ("identifyFromId", "POST", "identify/*/*", matching::identify_stored),
    ("identifyFromEncounterId", "POST", "identify/*/*/encounters/*", matching::identify_stored),
    ("verifyFromId", "POST", "verify/*/*", matching::verify_stored),
    ("verifyFromBio", "POST", "verify", matching::verify),
    ("readTaskStatus", "GET", "tasks/*/status", no_tasks),
    ("redeliverTaskResult", "POST", "tasks/*/redeliver", no_tasks),
];

pub(crate) struct Route {
    pub(crate) operation: &'static str,
    pub(crate) handler: Handler,
    /// The path's parameters, in order and not yet validated.
    pub(crate) ids: Vec<String>,
}

/// Returns the OSIA operation that a request calls.
pub fn operation_id(method: &str, path: &str) -> Option<&'static str> {
    route(method, path).map(|it| it.operation)
}

pub(crate) fn route(method: &str, path: &str) -> Option<Route> {
    let segments = path.strip_prefix("/v1/")?.split('/');
    OPERATIONS
        .into_iter()
        .find_map(|(operation, verb, pattern, handler)| {
            let pairs = || pattern.split('/').zip(segments.clone());
            let matches = verb == method
                && pattern.split('/').count() == segments.clone().count()
                && pairs().all(|(expected, found)| expected == "*" || expected == found);
            let ids = pairs()
                .filter(|(expected, _)| *expected == "*")
                .map(|(_, id)| percent_decode_str(id).decode_utf8_lossy().into_owned());
            matches.then(|| Route {
                operation,
                handler,
                ids: ids.collect(),
            })
        })
}

fn no_moves(_: &Database, _: &Request) -> Reply {
    Err(Failure::invalid(
        "not implemented: create the encounter under the other person, then delete the old one",
    ))
}

fn no_tasks(_: &Database, _: &Request) -> Reply {
    Err(Failure::invalid(
        "not implemented: every operation is synchronous, so there are no tasks",
    ))
}
