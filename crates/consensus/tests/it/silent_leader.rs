//! A node stops waiting for a silent leader as soon as it knows the successor.

use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering},
};

use banyan_consensus::{
    BarrierError, BarrierWire, Confirmed, Consensus, Member, Timing, TokioRuntime, TypeConfig,
    Urgency,
};
use banyan_domain::{NodeId, Position};
use futures::{FutureExt as _, future::BoxFuture};
use openraft::{raft::AppendEntriesRequest, type_config::alias::VoteOf};

use crate::{
    cluster::PATIENCE,
    script::{self, until},
};

const SILENT: u64 = 2;
const SUCCESSOR: u64 = 3;

/// Requests to the silent node never end, so no timeout can make the test pass.
#[derive(Default)]
struct Leaders {
    unanswered: AtomicU64,
}

impl BarrierWire for Leaders {
    fn ask(
        &self,
        leader: u64,
        _: &Member,
        _: Urgency,
    ) -> BoxFuture<'static, Result<Confirmed, BarrierError>> {
        if leader == SILENT {
            self.unanswered.fetch_add(1, Ordering::SeqCst);
            return std::future::pending().boxed();
        }
        let (position, time) = (Position { term: 1, index: 1 }, None);
        std::future::ready(Ok(Confirmed { position, time })).boxed()
    }
}

async fn follow(node: &Consensus, leader: u64) {
    let heartbeat = AppendEntriesRequest {
        vote: VoteOf::<TypeConfig<TokioRuntime>>::new_committed(node.term() + 1, leader),
        prev_log_id: None,
        entries: Vec::new(),
        leader_commit: None,
    };
    drop(
        node.raft()
            .append_entries(heartbeat)
            .await
            .expect("it runs"),
    );
    let known = node.wait_for(PATIENCE, |it| it.leader == Some(NodeId(leader)));
    known.await.expect("it follows");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn readers_and_freshness_turn_to_the_successor() {
    let directory = tempfile::tempdir().expect("a directory");
    let leaders = Arc::new(Leaders::default());
    // The test, and no timer, decides who leads.
    let timing = Timing::millis(100, 600_000, 1_200_000);
    let (folder, peers) = (directory.path().join("data"), script::peers());
    let (node, _stores) = script::start_adjusted(&folder, &peers, timing, |parts| {
        parts.barriers = Arc::<Leaders>::clone(&leaders);
    })
    .await;
    let members = script::members();
    node.bootstrap(&members, PATIENCE).await.expect("it leads");
    node.applied(1, PATIENCE).await.expect("applied");

    follow(&node, SILENT).await;
    let reader = tokio::spawn({
        let node = node.clone();
        async move { node.barrier(PATIENCE).await }
    });
    until("a reader and the freshness wait", || {
        leaders.unanswered.load(Ordering::SeqCst) == 2
    })
    .await;

    let elected = node.boot_time();
    follow(&node, SUCCESSOR).await;
    reader.await.expect("no panic").expect("confirmed");
    until("the node is fresh", || node.fresh_as_of() > Some(elected)).await;
    node.shutdown(None).await;
}
