//! The objects that the voters keep in a store to test it.
//!
//! A bucket with versioning keeps a version of every write and a marker for every deletion, and a
//! listing must step over them all. So a bucket is never listed, and gets a new object rarely.

use std::time::Duration;

use banyan_domain::NodeId;
use banyan_objects::{Error, Store};
use futures::future::join_all;
use tokio::time::timeout;

/// Other voters may look for an object until its report and their probe have expired.
const KEEP_MS: u64 = 20_000;
/// How long a voter uses one object in a bucket.
const RENEWAL_MS: u64 = 600_000;
/// A server that lacks conditional writes may answer with an error that the client retries.
const CONDITIONAL_TIMEOUT: Duration = Duration::from_secs(2);

/// The result of a voter's write.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Written {
    /// Names the object that the other voters must find.
    pub(super) time_ms: i64,
    /// The voter's previous object is gone, so others may be too.
    pub(super) has_vanished: bool,
}

pub(super) fn object(node: NodeId, time_ms: i64) -> String {
    format!("probes/{node}/{time_ms}")
}

/// Proves that a node can write. `last_ms` names its previous object, and is zero after a start.
pub(super) async fn write(
    store: &Store,
    node: NodeId,
    last_ms: i64,
    now_ms: i64,
) -> Result<Written, Error> {
    match store.is_bucket() {
        true => write_rarely(store, node, last_ms, now_ms).await,
        false => write_always(store, node, last_ms, now_ms).await,
    }
}

async fn write_always(
    store: &Store,
    node: NodeId,
    last_ms: i64,
    now_ms: i64,
) -> Result<Written, Error> {
    store.put(&object(node, now_ms), b"probe").await?;
    let names = store.list(&format!("probes/{node}")).await?;
    let last = object(node, last_ms);
    let is_old = |name: &&String| {
        let time = name.rsplit('/').next().and_then(|it| it.parse().ok());
        **name != last && time.is_some_and(|it: i64| it.abs_diff(now_ms) > KEEP_MS)
    };
    // A failed deletion is repeated next time, and does not make the store unusable.
    join_all(names.iter().filter(is_old).map(|it| store.delete(it))).await;
    Ok(Written {
        time_ms: now_ms,
        has_vanished: last_ms != 0 && !names.contains(&last),
    })
}

/// Each object holds the time of its predecessor, which its successor then deletes by name.
async fn write_rarely(
    store: &Store,
    node: NodeId,
    last_ms: i64,
    now_ms: i64,
) -> Result<Written, Error> {
    let last = object(node, last_ms);
    let earlier_ms = match last_ms {
        0 => None,
        _ => read_time(store, &last).await?,
    };
    if let Some(earlier_ms) = earlier_ms
        && last_ms.abs_diff(now_ms) < RENEWAL_MS
    {
        let content = earlier_ms.to_be_bytes();
        let attempt = timeout(CONDITIONAL_TIMEOUT, store.put_if_absent(&last, &content));
        // After a failure, the plain write below decides.
        if attempt.await == Ok(Ok(())) {
            return Ok(Written {
                time_ms: last_ms,
                has_vanished: false,
            });
        }
    }
    let content = last_ms.to_be_bytes();
    store.put(&object(node, now_ms), &content).await?;
    if let Some(earlier_ms) = earlier_ms.filter(|time| *time != 0)
        && let Err(error) = store.delete(&object(node, earlier_ms)).await
    {
        tracing::warn!(store = store.location(), %error, "cannot delete an old probe");
    }
    Ok(Written {
        time_ms: now_ms,
        has_vanished: last_ms != 0 && earlier_ms.is_none(),
    })
}

/// An object that this voter cannot decrypt reads as zero. Other probes report differing keys.
pub(super) async fn read_time(store: &Store, name: &str) -> Result<Option<i64>, Error> {
    match store.get(name).await {
        Ok(content) => Ok(Some(content.try_into().map_or(0, i64::from_be_bytes))),
        Err(Error::Corrupt { .. }) => Ok(Some(0)),
        Err(Error::NotFound) => Ok(None),
        Err(error) => Err(error),
    }
}

#[cfg(test)]
#[expect(clippy::disallowed_methods, reason = "tests may block")]
pub(super) mod tests {
    use std::collections::BTreeSet;

    use banyan_objects::{Keys, Location};
    use tempfile::TempDir;

    use super::*;

    const NODE: NodeId = NodeId(1);

    pub(in crate::cluster::health) fn store() -> (Store, TempDir) {
        let root = tempfile::tempdir().unwrap();
        let key_file = root.path().join("key");
        std::fs::write(&key_file, "a".repeat(64)).unwrap();
        let location = Location::Directory(root.path().to_owned());
        let store = Store::open(location, "", Keys::load(key_file).unwrap());
        (store.unwrap(), root)
    }

    #[tokio::test]
    async fn an_hour_of_probes_makes_six_objects_in_a_bucket_and_keeps_two() {
        let (store, _root) = store();
        let (mut last_ms, mut made) = (0, BTreeSet::new());
        for minute in 1..=60 {
            let written = write_rarely(&store, NODE, last_ms, minute * 60_000);
            let written = written.await.unwrap();
            assert!(!written.has_vanished);
            last_ms = written.time_ms;
            made.insert(last_ms);
        }
        assert_eq!(made.len(), 6);
        let kept = Vec::from_iter(made.iter().skip(4).map(|time| object(NODE, *time)));
        assert_eq!(store.list("probes").await.unwrap(), kept);

        store.delete(&object(NODE, last_ms)).await.unwrap();
        let expected = Written {
            time_ms: last_ms + 1,
            has_vanished: true,
        };
        let written = write_rarely(&store, NODE, last_ms, last_ms + 1).await;
        assert_eq!(written, Ok(expected));
    }
}
