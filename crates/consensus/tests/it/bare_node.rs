//! openraft over real stores, without `Consensus` around it. The test sends it every request.

use std::{ops::Range, sync::Arc};

use banyan_consensus::{
    LogAdapter, StateMachine, Timing, TokioRuntime, TypeConfig, settings::raft_config,
};
use banyan_storage::{FirstStart, Identity, StoreOptions, Stores};
use futures::FutureExt as _;
use openraft::{
    Config, EntryPayload, Raft,
    entry::RaftEntry as _,
    raft::AppendEntriesRequest,
    type_config::alias::{EntryOf, LogIdOf, VoteOf},
};
use tempfile::TempDir;
use tokio::sync::oneshot;

use crate::{cluster::PATIENCE, script::Script};

pub(crate) type C = TypeConfig<TokioRuntime>;

pub(crate) fn config(timing: Timing) -> Config {
    raft_config("script", timing).expect("settings")
}

pub(crate) fn log_id(term: u64, index: u64) -> LogIdOf<C> {
    LogIdOf::<C>::new_term_index(term, index)
}

/// The vote of node 1 as the leader of `term`.
pub(crate) fn leader_of(term: u64) -> VoteOf<C> {
    VoteOf::<C>::new_committed(term, 1)
}

/// An append of blank entries that follow an entry of the same term. It commits nothing.
pub(crate) fn blanks(term: u64, indexes: Range<u64>) -> AppendEntriesRequest<C> {
    let id = |index| log_id(term, index);
    let blank = |index| EntryOf::<C>::new(id(index), EntryPayload::Blank);
    AppendEntriesRequest {
        vote: leader_of(term),
        prev_log_id: indexes.start.checked_sub(1).map(id),
        entries: indexes.map(blank).collect(),
        leader_commit: None,
    }
}

pub(crate) struct Node {
    pub(crate) raft: Raft<C, StateMachine<TokioRuntime>>,
    pub(crate) stores: Stores,
    _folder: TempDir,
}

impl Node {
    /// Node 2, without peers.
    pub(crate) async fn start() -> Self {
        Self::start_with(2, config(Timing::CALM), Script::default()).await
    }

    pub(crate) async fn start_with(node: u64, config: Config, peers: Script) -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        let identity = Identity {
            cluster: config.cluster_name.clone(),
            node,
        };
        let options = StoreOptions::default();
        let stores = Stores::open(folder.path(), &identity, FirstStart::Permitted, &options)
            .expect("stores");
        let raft = Raft::new(
            node,
            Arc::new(config),
            peers,
            LogAdapter::<TokioRuntime>::new(stores.clone()),
            StateMachine::new(stores.state.clone()),
        );
        Self {
            raft: raft.await.expect("it starts"),
            stores,
            _folder: folder,
        }
    }

    /// Blocks the state machine until the returned sender is dropped.
    pub(crate) async fn hold(&self) -> oneshot::Sender<()> {
        let (held, released) = oneshot::channel();
        let asked = self
            .raft
            .external_state_machine_request(|_| released.map(drop).boxed());
        asked.await.expect("it runs");
        held
    }

    pub(crate) async fn append(&self, request: AppendEntriesRequest<C>) {
        let answer = self.raft.append_entries(request).await.expect("it runs");
        assert!(answer.is_ok(), "{answer:?}");
    }

    /// Sends and commits each entry in its own append, as a lightly loaded leader does.
    pub(crate) async fn commit_one_by_one(&self, indexes: Range<u64>) {
        for index in indexes {
            let mut request = blanks(1, index..index + 1);
            request.leader_commit = Some(log_id(1, index));
            self.append(request).await;
            self.committed(index).await;
        }
    }

    /// Waits for the commit to show in the metrics, which are updated after the apply is queued.
    pub(crate) async fn committed(&self, index: u64) {
        let waiting = self.raft.wait(Some(PATIENCE));
        let committed = waiting.committed_index(Some(index), "committed");
        committed.await.expect("it is committed");
    }

    pub(crate) async fn applied(&self, index: u64) {
        let waiting = self.raft.wait(Some(PATIENCE));
        let applied = waiting.applied_index(Some(index), "applied");
        applied.await.expect("it is applied");
    }
}
