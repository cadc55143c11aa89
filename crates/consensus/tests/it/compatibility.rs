//! Log entries of earlier releases replay to the same stored records, byte for byte.

#[path = "../../../../chaos-tests/compatibility/release.rs"]
mod release;

use banyan_consensus::{LogAdapter, StateMachine, TokioRuntime};
use banyan_storage::{FirstStart, Identity, StoreOptions, Stores};
use openraft::storage::{RaftLogReader, RaftLogStorage, RaftStateMachine};
use serde_json::Value;

use self::release::RELEASES;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_released_log_tail_replays_to_the_released_digest() -> anyhow::Result<()> {
    for release in RELEASES {
        let folder = tempfile::tempdir()?;
        let data = release.unpack(folder.path());
        let expected = &release.documents("stored.json")[0];
        let identity = Identity {
            cluster: "banyan-fixture".to_owned(),
            node: 1,
        };
        let stores = Stores::open(
            &data,
            &identity,
            FirstStart::Refused,
            &StoreOptions::default(),
        )?;
        // The release may have flushed a few more entries after its checkpoint.
        let flushed = stores.state.applied().map(|it| it.position.index);
        if flushed <= expected["checkpoint"]["position"].as_u64() {
            assert_state(&stores, &expected["checkpoint"]);
        }

        let mut log = LogAdapter::<TokioRuntime>::new(stores.clone());
        let mut machine = StateMachine::<TokioRuntime>::new(stores.state.clone());
        assert!(log.get_log_state().await?.last_purged_log_id.is_some());
        let (applied, _) = machine.applied_state().await?;
        let next = applied.expect("the state is not empty").index + 1;
        let tail = log
            .get_log_reader()
            .await
            .try_get_log_entries(next..)
            .await?;
        assert!(tail.len() >= 50, "the tail holds a round of all commands");

        let entries = tail.into_iter().map(|entry| Ok((entry, None)));
        machine.apply(futures::stream::iter(entries)).await?;
        assert_state(&stores, &expected["tail"]);
    }
    Ok(())
}

/// Compares with what `banyan digest` answered. The digest covers every key and value.
#[track_caller]
fn assert_state(stores: &Stores, expected: &Value) {
    let applied = stores.state.applied().expect("the state is not empty");
    let (digest, entries) = stores.state.digest_now().expect("the state is readable");
    assert_eq!(expected["position"], applied.position.index);
    assert_eq!(expected["entries"], entries);
    assert_eq!(
        expected["digest"],
        digest.map(|byte| format!("{byte:02x}")).concat()
    );
}
