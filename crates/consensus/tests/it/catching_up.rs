//! A node whose state has fallen behind its log applies what waits together, and so catches up.

use std::{collections::BTreeMap, ops::Range, sync::Arc};

use banyan_consensus::{
    LogAdapter, Member, StateMachine, Timing, TokioRuntime, TypeConfig, settings::raft_config,
};
use banyan_storage::{FirstStart, Identity, StoreOptions, Stores};
use futures::FutureExt as _;
use openraft::{
    ChangeMembers, EntryPayload, Raft,
    entry::RaftEntry as _,
    raft::AppendEntriesRequest,
    type_config::alias::{EntryOf, LogIdOf, VoteOf},
};
use tempfile::TempDir;
use tokio::sync::oneshot;

use crate::{cluster::PATIENCE, script::Script};

type C = TypeConfig<TokioRuntime>;

/// A node that hears of others through the test alone.
struct Node {
    raft: Raft<C, StateMachine<TokioRuntime>>,
    stores: Stores,
    _folder: TempDir,
}

impl Node {
    async fn start() -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        let identity = Identity {
            cluster: "script".to_owned(),
            node: 2,
        };
        let options = StoreOptions::default();
        let stores = Stores::open(folder.path(), &identity, FirstStart::Permitted, &options)
            .expect("stores");
        let config = raft_config(&identity.cluster, Timing::CALM).expect("settings");
        let raft = Raft::new(
            identity.node,
            Arc::new(config),
            Script::default(),
            LogAdapter::<TokioRuntime>::new(stores.clone()),
            StateMachine::new(stores.state.clone()),
        );
        Self {
            raft: raft.await.expect("it starts"),
            stores,
            _folder: folder,
        }
    }

    /// Nothing more is applied until what is returned is dropped.
    async fn hold(&self) -> oneshot::Sender<()> {
        let (held, released) = oneshot::channel();
        let asked = self
            .raft
            .external_state_machine_request(|_| released.map(drop).boxed());
        asked.await.expect("it runs");
        held
    }

    /// Each entry comes in an append of its own that commits it, as they do from a leader that has time to spare.
    async fn commit_one_by_one(&self, indexes: Range<u64>) {
        let log_id = |index| LogIdOf::<C>::new_term_index(1, index);
        for index in indexes {
            let append = AppendEntriesRequest {
                vote: VoteOf::<C>::new_committed(1, 1),
                prev_log_id: index.checked_sub(1).map(log_id),
                entries: vec![EntryOf::<C>::new(log_id(index), EntryPayload::Blank)],
                leader_commit: Some(log_id(index)),
            };
            let answer = self.raft.append_entries(append).await.expect("it runs");
            assert!(answer.is_success(), "{answer}");
            self.committed(index).await;
        }
    }

    /// The metrics follow the command to apply it.
    async fn committed(&self, index: u64) {
        let waiting = self.raft.wait(Some(PATIENCE));
        let committed = waiting.committed_index(Some(index), "committed");
        committed.await.expect("it is committed");
    }

    async fn applied(&self, index: u64) {
        let waiting = self.raft.wait(Some(PATIENCE));
        let applied = waiting.applied_index(Some(index), "applied");
        applied.await.expect("it is applied");
    }
}

/// A group costs about as much with one small entry as with ten. One by one, a node that takes a little longer for a group than its leader does
/// between two commits falls behind without end.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn commits_that_wait_are_applied_together() {
    let node = Node::start().await;
    let held = node.hold().await;
    node.commit_one_by_one(0..200).await;
    drop(held);
    node.applied(199).await;

    let groups = node.stores.metrics().state.groups;
    assert!(groups <= 20, "200 entries took {groups} groups");
    node.raft.shutdown().await.expect("it stops");
}

/// Snapshots are taken and installed through the same queue.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_waits_between_two_commits_keeps_its_place() {
    let node = Node::start().await;
    let held = node.hold().await;
    node.commit_one_by_one(0..10).await;
    let (state, (tell, told)) = (node.stores.state.clone(), oneshot::channel());
    let asked = node.raft.external_state_machine_request(move |_| {
        let _ = tell.send(state.applied().map(|applied| applied.position.index));
        std::future::ready(()).boxed()
    });
    asked.await.expect("it runs");
    node.commit_one_by_one(10..20).await;
    drop(held);
    node.applied(19).await;

    assert_eq!(told.await.expect("it was not dropped"), Some(9));
    node.raft.shutdown().await.expect("it stops");
}

/// Nobody waits for the first entries of a leader, and they may still be queued when a caller's entry is committed.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_caller_behind_commits_that_wait_gets_its_answer() {
    let node = Node::start().await;
    let held = node.hold().await;
    let alone = BTreeMap::from([(2, Member::default())]);
    node.raft.initialize(alone.clone()).await.expect("it leads");
    node.committed(1).await;
    let change = ChangeMembers::SetNodes(alone);
    let (answer, ()) = tokio::join!(node.raft.change_membership(change, true), async {
        node.committed(2).await;
        drop(held);
    });

    assert_eq!(answer.expect("it is answered").log_id.index, 2);
    node.raft.shutdown().await.expect("it stops");
}
