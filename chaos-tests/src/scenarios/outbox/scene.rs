//! Three real nodes and the office of one province.

use std::ops::Range;
use std::time::Duration;

use banyan_client::new_key;
use banyan_drill::cluster::{LocalCluster, Options, wait_for};
use banyan_drill::demo::days_ago;
use banyan_drill::load::commands;
use banyan_drill::load::history::History;
use banyan_drill::load::outbox::{Office, Paper};
use banyan_wire::v1::{self, OutboxReason, OutboxState};

use crate::harness::{self, CAUGHT_UP_WITHIN as WITHIN, Folder};
use crate::process::SharedClock;

pub(super) const LEADER: &str = "central-1";
pub(super) const PROVINCE: &str = "nghe-an-1";
pub(super) const NEIGHBOUR: &str = "bac-ninh-1";
pub(super) const UNTIL_HEALED: Duration = Duration::from_secs(900);

pub(super) struct Scene {
    pub(super) cluster: LocalCluster,
    pub(super) office: Office,
    pub(super) clock: SharedClock,
    pub(super) history: History,
    folder: Folder,
}

/// Each number has another birthday, so that no two children look like duplicates.
pub(super) fn birth(number: u16) -> v1::Command {
    let day = days_ago(2 + i64::from(number)).unwrap();
    commands::birth(1, number.into(), day, Some("40"))
}

impl Scene {
    pub(super) async fn start() -> Self {
        Self::with_config(|config| config).await
    }

    /// `edit` changes the leader's configuration file.
    pub(super) async fn with_config(edit: fn(String) -> String) -> Self {
        let folder = Folder::new("outbox").unwrap();
        let clock = SharedClock::prepare(folder.path()).unwrap();
        let nodes = [LEADER, PROVINCE, NEIGHBOUR];
        let options = Options {
            topology: concat!(
                env!("CARGO_MANIFEST_DIR"),
                "/src/scenarios/outbox/topology.toml"
            )
            .into(),
            particular: nodes.map(|it| (it.to_owned(), clock.particular())).into(),
            ..harness::cluster_options(folder.path())
        };
        let prepared = LocalCluster::prepare(&options).unwrap();
        let file = prepared.layout().node_config(LEADER);
        std::fs::write(&file, edit(std::fs::read_to_string(&file).unwrap())).unwrap();
        drop(prepared);
        let cluster = Box::pin(LocalCluster::start(options)).await.unwrap();
        Self {
            office: Office::at(&cluster, "nghe-an").unwrap(),
            history: History::new(),
            cluster,
            clock,
            folder,
        }
    }

    pub(super) async fn cut(&mut self, nodes: &[&str]) {
        let all = self.cluster.node_names();
        self.cluster.wait_caught_up(&all, WITHIN).await.unwrap();
        let nodes: Vec<_> = nodes.iter().map(|&it| it.to_owned()).collect();
        self.cluster.cut_off(&nodes, UNTIL_HEALED).await.unwrap();
    }

    /// Cuts the province off and queues births there.
    pub(super) async fn queue(&mut self, numbers: Range<u16>) -> Vec<Paper> {
        self.cut(&[PROVINCE]).await;
        self.office.queue_all(numbers.map(birth)).await.unwrap()
    }

    pub(super) async fn heal(&self) {
        self.cluster.heal(&self.cluster.node_names()).await.unwrap();
    }

    /// Kills a node and starts it again. A cut stays in force at the other end of each link.
    pub(super) async fn crash(&mut self, node: &str) {
        self.cluster.kill_node(node).await.unwrap();
        self.start_again(node).await;
    }

    /// Lets a cut-off node see the days that a test has skipped. It keeps time by the boot clock,
    /// which no test can move, unless it has forgotten the leader's time.
    pub(super) async fn restart_on_wall_clock(&mut self, node: &str) {
        self.cluster.kill_node(node).await.unwrap();
        let saved = self.cluster.layout().node(node).join("data/freshness.json");
        std::fs::write(saved, "null").unwrap();
        self.start_again(node).await;
    }

    async fn start_again(&mut self, node: &str) {
        self.cluster.start_node(node).unwrap();
        let node = [node.to_owned()];
        self.cluster.wait_answering(&node, WITHIN).await.unwrap();
    }

    pub(super) async fn delay_commits(&self, seconds: u64) {
        let delay = Duration::from_secs(seconds);
        let slowed = self.cluster.slow_disk(LEADER, delay, UNTIL_HEALED);
        slowed.await.unwrap();
    }

    pub(super) async fn wait_status(
        &self,
        node: &str,
        condition: impl Fn(&v1::StatusResponse) -> bool,
    ) -> v1::StatusResponse {
        let operator = self.cluster.operator().unwrap();
        let met = wait_for::condition("a node's status", WITHIN, async || {
            match operator.status(node).await {
                Ok(status) if condition(&status.answer) => Ok(status.answer),
                other => Err(format!("{other:?}")),
            }
        });
        Box::pin(met).await.unwrap()
    }

    pub(super) async fn status(&self, node: &str) -> v1::StatusResponse {
        self.wait_status(node, |_| true).await
    }

    pub(super) async fn wait_item(
        &self,
        paper: &Paper,
        condition: impl Fn(&v1::OutboxItem) -> bool,
    ) -> v1::OutboxItem {
        let met = wait_for::condition("an item's state", WITHIN, async || {
            match self.office.item(paper).await {
                Ok(item) if condition(&item) => Ok(item),
                other => Err(format!("{other:?}")),
            }
        });
        met.await.unwrap()
    }

    pub(super) async fn needs_review(&self, paper: &Paper, reason: OutboxReason) -> v1::OutboxItem {
        let item = self.wait_item(paper, |it| it.state() != OutboxState::Waiting);
        let item = item.await;
        let expected = (OutboxState::NeedsReview, reason);
        assert_eq!((item.state(), item.reason()), expected, "{item:?}");
        item
    }

    /// Retries the first attempt. Returns whether the node agreed.
    pub(super) async fn retry(&self, paper: &Paper, not_duplicate: bool) -> bool {
        let request = v1::RetryOutboxItemRequest {
            tracking: paper.tracking.clone().unwrap(),
            attempt: 1,
            not_duplicate,
        };
        let retried = self.office.client.retry_outbox_item(None, request).await;
        retried
            .inspect_err(|it| harness::say(&it.to_string()))
            .is_ok()
    }

    /// Returns whether the node agreed.
    pub(super) async fn withdraw(&self, paper: &Paper) -> bool {
        let request = v1::WithdrawOutboxItemRequest {
            tracking: paper.tracking.clone().unwrap(),
            reason: "entered twice".to_owned(),
        };
        let withdrawn = self.office.client.withdraw_outbox_item(None, request).await;
        withdrawn
            .inspect_err(|it| harness::say(&it.to_string()))
            .is_ok()
    }

    /// Submits as the centre, and returns the PIN.
    pub(super) async fn at_centre(&self, command: v1::Command) -> String {
        let centre = self.cluster.client(&self.cluster.centre_name()).unwrap();
        let submitted = Box::pin(centre.submit(new_key(), command)).await.unwrap();
        assert_eq!(submitted.rejected(), None);
        submitted.accepted().unwrap().pin.clone()
    }

    /// Queues a birth that the leader has already accepted, without the province's knowledge.
    pub(super) async fn queue_after_lost_reply(&self, number: u16) -> Paper {
        let (key, command) = (new_key(), birth(number));
        let leader = [self.cluster.topology().node(LEADER).unwrap()];
        let direct = self.cluster.client_through("registrar@nghe-an", &leader);
        let lost = Box::pin(direct.unwrap().submit(key, command.clone())).await;
        assert_eq!(lost.unwrap().rejected(), None);
        self.office.queue(key, command).await.unwrap()
    }

    /// Waits until the births are accepted, in this order.
    pub(super) async fn accepted(&self, births: &[Paper]) {
        let report = self.office.account(births, &self.history, WITHIN).await;
        assert!(report.failures.is_empty(), "{report:?}");
    }

    /// Checks that nothing is left, and that each node has exactly the accepted births and `others`.
    pub(super) async fn finish(mut self, others: u64) {
        let is_empty = |it: &v1::OutboxStatus| it.waiting + it.needs_review == 0;
        let emptied = self.office.wait_until("an empty outbox", WITHIN, is_empty);
        emptied.await.unwrap();
        let compared = harness::compare(&mut self.cluster, &self.history, others, WITHIN);
        let (verdict, digest, settled) = Box::pin(compared).await.unwrap();
        harness::expect_kept(&verdict, &digest, &settled);
        self.cluster.kill_all().await.unwrap();
        self.folder.remove().unwrap();
    }
}
