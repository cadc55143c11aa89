//! Former names, which only a record's history holds.
//!
//! Reading every history would take one logged request for each person. A first search therefore
//! finds the pairs that agree in much but their names, and only their histories are read.

use std::collections::HashSet;

use banyan_matching::{Duplicates, Level, find_duplicates, person};
use banyan_wire::json::full_name;
use banyan_wire::v1;
use schemars::JsonSchema;
use serde::Serialize;

use super::records::Records;
use crate::Source;

/// The lowest probability at which another name could make a pair a duplicate. It is below every
/// threshold that the command accepts.
const PROBABILITY_MIN: f64 = 1e-4;

#[derive(Default, Serialize, JsonSchema)]
pub struct Histories {
    read: usize,
    /// Beyond the limit, or not permitted to the caller.
    pub unread: usize,
}

/// Finds duplicates, reading at most `histories_max` histories with the settings of `request`.
pub async fn search<S: Source>(
    source: &S,
    request: &v1::GetHistoryRequest,
    records: &mut Records,
    threshold: f64,
    histories_max: usize,
) -> Result<(Duplicates, Histories), S::Error> {
    let mut found = find(records, PROBABILITY_MIN).await;
    let wanted = possibly_renamed(records, &found);
    let (mut read, mut renamed) = (0, false);
    for &record in wanted.iter().take(histories_max) {
        let request = v1::GetHistoryRequest {
            pin: records.identity(record).number(),
            ..request.clone()
        };
        if let Some(names) = names(source, request).await? {
            read += 1;
            for name in names {
                renamed |= records.add_name(record, &name);
            }
        }
    }
    if renamed {
        found = find(records, threshold).await;
    }
    found
        .pairs
        .retain(|pair| pair.score.probability >= threshold);
    let unread = wanted.len() - read;
    Ok((found, Histories { read, unread }))
}

/// Matching takes seconds, so it runs off the async threads.
async fn find(records: &mut Records, threshold: f64) -> Duplicates {
    let taken = std::mem::take(records);
    let task =
        tokio::task::spawn_blocking(move || (find_duplicates(taken.table(), threshold), taken));
    match task.await.map_err(tokio::task::JoinError::try_into_panic) {
        Ok((found, taken)) => {
            *records = taken;
            found
        }
        Err(Ok(panic)) => std::panic::resume_unwind(panic),
        // The runtime is shutting down, and will drop this task too.
        Err(Err(_)) => std::future::pending().await,
    }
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

async fn names<S: Source>(
    source: &S,
    mut request: v1::GetHistoryRequest,
) -> Result<Option<Vec<String>>, S::Error> {
    let mut names = Vec::new();
    loop {
        let Some(history) = source.history(request.clone()).await? else {
            return Ok(None);
        };
        let versions = &history.versions;
        let written = versions
            .iter()
            .filter_map(|it| it.data.as_ref()?.name.as_ref());
        names.extend(written.map(full_name));
        match versions.last() {
            Some(last) if history.more => request.after_version = last.version,
            _ => return Ok(Some(names)),
        }
    }
}
