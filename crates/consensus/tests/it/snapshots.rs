//! Who sends a snapshot, and what becomes of one that breaks off or was damaged: at the receiver it is sent again, at the sender that stops it.

use std::{fs, num::NonZeroU64, time::Duration};

use banyan_consensus::LogPolicy;
use banyan_storage::Checkpoint;

use crate::cluster::{Cluster, PATIENCE};

/// Snapshots and purges after few entries.
const SMALL: LogPolicy = LogPolicy {
    snapshot_bytes: 4 << 10,
    snapshot_entries: 20,
    keep_bytes: 0,
    keep_entries: 5,
    lag_bytes: 0,
    lag_entries: 5,
    check_every: Duration::from_millis(100),
};

const LEADER: u64 = 1;
const LEARNER: u64 = 2;

/// A single voter, so that it leads whatever happens, and a learner that is down and needs a snapshot: the one that is returned.
async fn learner_left_behind() -> (Cluster, Checkpoint) {
    let mut cluster = Cluster::started(1, 1, SMALL).await;
    cluster.propose(0..5).await;
    cluster.caught_up(LEARNER).await;
    cluster.kill(LEARNER).await;
    for round in 1..60 {
        cluster.propose(round * 10..round * 10 + 10).await;
    }
    // With nothing left to apply, no other snapshot will take its place.
    cluster.snapshot_of_everything(LEADER).await;
    let checkpoint = cluster.stores(LEADER).state.newest_checkpoint();
    (cluster, checkpoint.expect("a checkpoint"))
}

/// The number of a table among the files of a checkpoint.
fn table(checkpoint: &Checkpoint) -> usize {
    let files = &checkpoint.manifest().files;
    files
        .iter()
        .position(|file| file.name.ends_with(".sst"))
        .expect("a table")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_that_went_wrong_at_the_receiver_is_sent_again() {
    let (mut cluster, checkpoint) = learner_left_behind().await;
    let links = cluster.consensus(LEADER).links().expect("a real wire");
    links.cut([LEARNER], [LEARNER]);
    cluster.start(LEARNER).await;

    // As after a transfer that broke off before its end: all is there, and a bit of it has flipped.
    let manifest = checkpoint.manifest().clone();
    let incoming = cluster.stores(LEARNER).state.begin_install(manifest);
    let incoming = incoming.expect("nothing else is being received");
    for (file, _) in incoming.needs().expect("readable") {
        let size = checkpoint.manifest().files[file].size;
        let mut data = checkpoint
            .read(file, 0, usize::try_from(size).expect("small"))
            .expect("readable")
            .to_vec();
        if file == table(&checkpoint) {
            data[10] ^= 1;
        }
        incoming.write(file, 0, &data).expect("written");
    }
    assert!(incoming.needs().expect("readable").is_empty());
    drop(incoming);

    links.cut([], []);
    let status = cluster.caught_up(LEARNER).await;
    assert!(status.snapshot.is_some(), "by a snapshot: {status:?}");
    cluster.propose(1_000..1_010).await;
    cluster.assert_equal().await;
    for id in [LEADER, LEARNER] {
        assert!(cluster.stores(id).fault().get().is_none(), "node {id}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_whose_checkpoint_has_rotted_sends_a_new_one() {
    let (mut cluster, checkpoint) = learner_left_behind().await;
    let name = &checkpoint.manifest().files[table(&checkpoint)].name;
    let path = checkpoint.directory().join(name);
    let mut bytes = fs::read(&path).expect("readable");
    bytes[10] ^= 1;
    // Not through the link: only what is sent shall be damaged, or the leader might find it by itself.
    fs::remove_file(&path).expect("removed");
    fs::write(&path, bytes).expect("written");

    cluster.start(LEARNER).await;
    drop(checkpoint);
    cluster.caught_up(LEARNER).await;
    cluster.assert_equal().await;
    for id in [LEADER, LEARNER] {
        assert!(cluster.stores(id).fault().get().is_none(), "node {id}");
    }
}

/// Three voters, and two provinces that are down and need a snapshot, which takes some seconds.
struct LeftBehind {
    cluster: Cluster,
    leader: u64,
    /// What each voter had sent before this transfer.
    sent_before: [u64; 3],
}

const PROVINCE: u64 = 4;
const OTHER_PROVINCE: u64 = 5;
const SLOW: u64 = 1 << 20;
/// A receiver reports progress after each MiB. Until then, the leader does not know that a part
/// has arrived, and may choose another voter. The second MiB leaves time for the report.
const REPORTED: u64 = 2 << 20;

impl LeftBehind {
    async fn new() -> Self {
        let mut cluster = Cluster::new(3, 2, SMALL);
        cluster.snapshot_rate = NonZeroU64::new(SLOW);
        cluster.start_all().await;
        cluster.propose(0..5).await;
        for province in [PROVINCE, OTHER_PROVINCE] {
            cluster.caught_up(province).await;
            cluster.kill(province).await;
        }
        // About 3 MB when fully compacted, which is well above `REPORTED`.
        for round in 1..200 {
            cluster.propose(round * 500..round * 500 + 500).await;
        }
        Self {
            leader: cluster.leader().await,
            cluster,
            sent_before: [0; 3],
        }
    }

    /// Prepares the voters for one transfer.
    async fn prepare(&mut self) {
        // Whoever sends has one that covers everything, and takes no other.
        for voter in 1..=3 {
            self.cluster.caught_up(voter).await;
            self.cluster.snapshot_of_everything(voter).await;
        }
        self.leader = self.cluster.leader().await;
        self.sent_before = [1, 2, 3].map(|id| self.cluster.consensus(id).snapshot_bytes_sent());
    }

    /// What a voter has to send: the sizes of its files.
    fn sizes(&self, voter: u64) -> Vec<u64> {
        let checkpoint = self.cluster.stores(voter).state.newest_checkpoint();
        let checkpoint = checkpoint.expect("a checkpoint");
        let files = checkpoint.manifest().files.iter();
        files.map(|file| file.size).collect()
    }

    fn term(&self) -> u64 {
        self.cluster.consensus(self.leader).status().term
    }

    /// What each running voter has sent.
    fn sent(&self) -> Vec<(u64, u64)> {
        let voters = self.cluster.running().into_iter().filter(|id| *id <= 3);
        let sent = |id: u64| {
            self.cluster.consensus(id).snapshot_bytes_sent() - self.sent_before[id as usize - 1]
        };
        voters.map(|id| (id, sent(id))).collect()
    }

    /// The two largest files. No more goes twice after a cut: the file that is being sent, and one that is not yet on disk over there.
    fn twice(&self, voter: u64) -> u64 {
        let mut sizes = self.sizes(voter);
        sizes.sort_unstable_by(|one, other| other.cmp(one));
        sizes.iter().take(2).sum()
    }

    /// Waits until a voter has sent more of its snapshot than may go twice; which one.
    async fn well_under_way(&self) -> u64 {
        let deadline = tokio::time::Instant::now() + PATIENCE;
        loop {
            let sent = self.sent();
            let total = |id| self.sizes(id).iter().sum::<u64>();
            let enough = |id| REPORTED.max((total(id) + self.twice(id)) / 2);
            if let Some((id, _)) = sent.iter().find(|(id, sent)| *sent >= enough(*id)) {
                return *id;
            }
            assert!(
                tokio::time::Instant::now() < deadline,
                "nobody has sent enough of its snapshot: {sent:?}"
            );
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }

    async fn arrived(&self, province: u64) {
        let status = self.cluster.caught_up(province).await;
        assert!(status.snapshot.is_some(), "by a snapshot: {status:?}");
        self.cluster.propose(1_000..1_010).await;
        self.cluster.assert_equal().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_transfer_that_was_cut_short_goes_on_with_the_same_follower_unless_that_is_lost() {
    for _ in 0..5 {
        let mut behind = LeftBehind::new().await;
        behind.prepare().await;
        let term = behind.term();
        behind.cluster.start(PROVINCE).await;
        let donor = behind.well_under_way().await;
        // Now, because later writes replace this checkpoint with one of another size.
        let bytes: u64 = behind.sizes(donor).iter().sum();
        let most = bytes + behind.twice(donor);
        behind.cluster.kill(PROVINCE).await;
        behind.cluster.start(PROVINCE).await;
        behind.arrived(PROVINCE).await;
        if behind.term() != term {
            // Another leader asks another voter, and rightly.
            continue;
        }
        assert_ne!(donor, behind.leader, "the leader has better things to do");
        for (id, sent) in behind.sent() {
            // Beginning again would have taken more: that much had gone already.
            let most = if id == donor { most } else { 0 };
            assert!(sent <= most, "node {id} sent {sent} of {bytes}");
        }
        return when_the_voter_that_sends_is_lost_another_one_does(&mut behind).await;
    }
    panic!("there was an election each time");
}

async fn when_the_voter_that_sends_is_lost_another_one_does(behind: &mut LeftBehind) {
    behind.prepare().await;
    behind.cluster.start(OTHER_PROVINCE).await;
    let donor = behind.well_under_way().await;
    behind.cluster.kill(donor).await;
    behind.arrived(OTHER_PROVINCE).await;
    assert!(behind.sent().iter().any(|(_, sent)| *sent > 0));
}
