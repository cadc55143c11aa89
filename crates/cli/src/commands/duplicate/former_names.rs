//! Former names, which only a record's history holds.
//!
//! Reading every history would take one logged request for each person. A first search therefore
//! finds the pairs that agree in much but their names, and only their histories are read.

use std::collections::HashSet;

use banyan_matching::{Duplicates, Level, find_duplicates, person};
use banyan_wire::json::full_name;
use banyan_wire::v1;
use serde::Serialize;

use super::records::Records;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;

/// The lowest probability at which another name could make a pair a duplicate. It is below every
/// threshold that the command accepts.
const PROBABILITY_MIN: f64 = 1e-4;

#[derive(Default, Serialize)]
pub(super) struct Histories {
    read: usize,
    /// Beyond the limit, or not permitted to the caller.
    pub(super) unread: usize,
}

/// Finds duplicates, reading at most `histories_max` histories with the settings of `request`.
pub(super) async fn search(
    session: &Session,
    request: &v1::GetHistoryRequest,
    records: &mut Records,
    threshold: f64,
    histories_max: usize,
) -> Result<(Duplicates, Histories), Failure> {
    let mut found = find_duplicates(records.table(), PROBABILITY_MIN);
    let wanted = possibly_renamed(records, &found);
    let (mut read, mut renamed) = (0, false);
    for &record in wanted.iter().take(histories_max) {
        let request = v1::GetHistoryRequest {
            pin: records.identity(record).number(),
            ..request.clone()
        };
        match names(session, request).await {
            Ok(names) => {
                read += 1;
                for name in names {
                    renamed |= records.add_name(record, &name);
                }
            }
            Err(failure) if failure.exit == Exit::Denied => {}
            Err(failure) => return Err(failure),
        }
    }
    if renamed {
        found = find_duplicates(records.table(), threshold);
    }
    found
        .pairs
        .retain(|pair| pair.score.probability >= threshold);
    let unread = wanted.len() - read;
    Ok((found, Histories { read, unread }))
}

/// Returns the changed records of pairs whose names disagree, most probable first.
fn possibly_renamed(records: &Records, found: &Duplicates) -> Vec<u32> {
    use Level::{Different, OtherFamilyName, OtherMiddleName, Similar};
    let mut seen = HashSet::new();
    let disagreeing = found.pairs.iter().filter(|pair| {
        let level = pair.score.evidence[person::NAME].level;
        matches!(
            level,
            None | Some(Similar | OtherMiddleName | OtherFamilyName | Different)
        )
    });
    disagreeing
        .flat_map(|pair| pair.records)
        .filter(|&record| records.identity(record).version > 1 && seen.insert(record))
        .collect()
}

async fn names(
    session: &Session,
    mut request: v1::GetHistoryRequest,
) -> Result<Vec<String>, Failure> {
    let mut names = Vec::new();
    loop {
        let history = match &session.node {
            Some(node) => session.client.history_from(node, request.clone()).await?,
            None => session.client.history(request.clone()).await?,
        };
        let versions = &history.answer.versions;
        let written = versions
            .iter()
            .filter_map(|it| it.data.as_ref()?.name.as_ref());
        names.extend(written.map(full_name));
        match versions.last() {
            Some(last) if history.answer.more => request.after_version = last.version,
            _ => return Ok(names),
        }
    }
}
