//! Queued commands outlast the replacement and the restore of their node.

use std::time::Duration;

use banyan_drill::cluster::{LocalCluster, wait_for};
use banyan_topology::NodeId;

use crate::desk::{Desk, cluster};

pub(crate) const NODE: &str = "nghe-an-1";
pub(crate) const WAIT: Duration = Duration::from_secs(60);
const STATUS: &str = "banyand outbox status --config $N/node.toml";
const NEW_KEY: &str = "mv $N/master.key $N/old.key && banyand new-key --config $N/node.toml";
const NAME_OLD_KEY: &str = "sed -i '/^.encryption/a previous.key_file = \"old.key\"' $N/node.toml";

/// Runs a line in which `$N` is the node's directory, and checks its exit code and output.
pub(crate) fn expect(desk: &Desk, line: &str, code: i32, text: &str) {
    let line = format!("N=cluster/nodes/{NODE}; {line}");
    let said = desk.types(&line).ends_with(code);
    assert!(
        said.out.contains(text) || said.err.contains(text),
        "{said:#?}"
    );
}

pub(crate) fn birth(number: usize) -> String {
    let name = ["Lò Thị Mai", "Vi Thị Na", "Cao Thị Yến"][number - 1];
    format!(
        "birth register --name '{name}' --birth-date {number}/8/2024 --sex nữ \
         --birth-registration-place 40/412/16681 --office HT.40 --certificate {number}"
    )
}

pub(crate) async fn queue_three(cluster: &LocalCluster, desk: &Desk) {
    cluster.cut_off(&[NODE.into()], 5 * WAIT).await.unwrap();
    for birth in [1, 2, 3].map(birth) {
        expect(
            desk,
            &format!("banyan --as registrar@nghe-an {birth} --queue"),
            10,
            "Q-",
        );
    }
}

pub(crate) async fn wait_open(cluster: &mut LocalCluster, count: u64) {
    let operator = cluster.operator().unwrap();
    let drained = wait_for::condition("the outbox to drain", WAIT, async || {
        let page = operator.list_outbox(Some(NODE), Default::default()).await;
        match page.map_err(|it| it.to_string())?.answer.status {
            Some(it) if (it.waiting, it.needs_review) == (0, count) => Ok(()),
            status => Err(format!("{status:?}")),
        }
    });
    drained.await.unwrap();
    cluster
        .wait_caught_up(&cluster.node_names(), WAIT)
        .await
        .unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replacement_delivers_the_items_of_a_removed_node() {
    let (mut cluster, desk) = cluster().await;
    let (one, remove) = ([NODE.to_owned()], "banyan member remove nghe-an-1");
    expect(&desk, &format!("{remove} --dry-run"), 0, "Would remove");
    queue_three(&cluster, &desk).await;
    // The third paper also reaches the centre, so its item will need review.
    expect(
        &desk,
        &format!("banyan --as centre@central {}", birth(3)),
        0,
        "",
    );
    expect(&desk, remove, 2, "may have open outbox items");
    let topology = "--topology cluster/topology.toml";
    let replace = format!("banyan member replace {NODE} --by da-nang-1 {topology}");
    expect(&desk, &replace, 2, "OUTBOX_NOT_EMPTY");
    cluster.kill(&one).await.unwrap();
    expect(&desk, STATUS, 1, "3 open");
    expect(&desk, &format!("{remove} --ignore-outbox"), 0, "Warning");

    let carry = "mkdir old && cp -r $N/data/outbox* $N/data/identity.json $N/data/keyring.json old";
    expect(
        &desk,
        &format!("{carry} && rm -r $N/data && {NEW_KEY}"),
        0,
        "",
    );
    cluster
        .start_in_place(NODE, NodeId::new(9).unwrap())
        .await
        .unwrap();
    cluster.kill(&one).await.unwrap();
    let adopt = "banyand outbox adopt --config $N/node.toml --from old";
    expect(&desk, adopt, 7, "BNY-0505");
    expect(&desk, NAME_OLD_KEY, 0, "");
    let elsewhere = "sed -i.kept 's/\"40\"/\"27\"/' cluster/topology.toml";
    expect(
        &desk,
        &format!("{elsewhere} && {adopt}"),
        1,
        "another province",
    );
    expect(
        &desk,
        "mv cluster/topology.toml.kept cluster/topology.toml",
        0,
        "",
    );
    expect(&desk, adopt, 0, "Adopted: 3 open");
    expect(&desk, adopt, 0, "Adopted: 0 open");
    // The leader trusts a node for the province that its own topology gives it.
    cluster.kill_all().await.unwrap();
    for node in cluster.node_names() {
        cluster.start_node(&node).unwrap();
    }
    cluster
        .wait_answering(&cluster.node_names(), WAIT)
        .await
        .unwrap();
    expect(
        &desk,
        &format!("banyan member add {NODE} {topology}"),
        0,
        "",
    );
    wait_open(&mut cluster, 1).await;
    assert_eq!(desk.persons(), 3);
    expect(&desk, remove, 2, "has open outbox items (1)");

    cluster.kill_all().await.unwrap();
    expect(&desk, adopt, 0, "Adopted: 0 open");
    expect(&desk, STATUS, 1, "1 open, 2 settled");
    expect(
        &desk,
        "rm -r $N/data/outbox; banyand --config $N/node.toml",
        4,
        "outbox/ is missing",
    );
    std::fs::remove_dir_all(desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_keeps_the_items_or_is_refused() {
    let (mut cluster, desk) = cluster().await;
    expect(
        &desk,
        "banyan backup create --to \"$PWD/cluster/backups\"",
        0,
        "",
    );
    queue_three(&cluster, &desk).await;
    cluster.kill_all().await.unwrap();
    let restore =
        "banyan backup restore --dir cluster --from cluster/backups --confirm banyan-typed";
    expect(&desk, &format!("{restore} --test"), 2, "BNY-0127");
    expect(
        &desk,
        &format!("{NEW_KEY} && {restore} --force"),
        2,
        "encryption.previous",
    );
    expect(
        &desk,
        &format!("{restore} --dry-run --ignore-outbox"),
        8,
        "Skipped: the outbox",
    );
    expect(
        &desk,
        &format!("{NAME_OLD_KEY} && {restore} --force"),
        0,
        "items kept: 3",
    );
    expect(
        &desk,
        "rm -r $N/data/replaced-* && sed -i /^previous/d $N/node.toml",
        0,
        "",
    );
    cluster.restore(WAIT).await.unwrap();
    wait_open(&mut cluster, 0).await;
    cluster.kill_all().await.unwrap();
    expect(&desk, STATUS, 0, "0 open, 3 settled");
    std::fs::remove_dir_all(desk.folder).unwrap();
}
