//! The members that a restore or a recovery leaves a cluster with.

use serde_json::json;

use super::{WITHIN, finish, json, shows};
use crate::backup::{archived, look_up, shell};
use crate::cards::register;
use crate::desk::{self, Nodes, eventually};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_takes_the_archived_members_if_the_topology_lists_a_removed_first_voter() {
    let (mut cluster, desk) = desk::cluster().await;
    json(&desk, "backup create --to repo", 0);
    for step in ["demote", "remove"] {
        let line =
            format!("banyan member {step} central-1 --override banyan-typed && echo changed");
        shows(&desk, &line, "changed").await;
    }
    let pin = register(&desk, 1);
    archived(&desk).await;
    cluster.stop(WITHIN).await.unwrap();

    let members = ["recovery-1", "da-nang-1", "nghe-an-1"];
    let restore = "backup restore --from repo --confirm banyan-typed --config cluster/nodes";
    let chosen = json(
        &desk,
        &format!("{restore}/recovery-1/node.toml --use-topology --dry-run"),
        0,
    );
    assert_eq!(chosen["first_voter"], "central-1");
    for node in members {
        let report = json(&desk, &format!("{restore}/{node}/node.toml"), 0);
        assert_eq!(report["members"], json!(members));
        assert_eq!(report["first_voter"], "recovery-1");
        assert_eq!(report["first_voter_restored"], true);
        assert_eq!(report["state"].is_object(), node == "recovery-1");
    }
    for node in members {
        cluster.start_node(node).unwrap();
    }
    shows(&desk, "banyan digest && echo agreed", "agreed").await;
    look_up(&desk, &pin, 0);
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_copy_with_scans_fits_one_new_node_and_names_the_old_disks() {
    let (mut cluster, desk) = Nodes::TwoVoters.start().await;
    let pin = register(&desk, 1);
    let image = banyan_card::image::synthetic::portrait(1);
    std::fs::write(desk.folder.join("1.jpg"), image).unwrap();
    let add = format!("--as centre@central attachment add {pin} 1.jpg --office C06 --document 1");
    json(&desk, &add, 0);
    json(&desk, "backup create --to repo", 0);
    cluster.stop(WITHIN).await.unwrap();

    let topology = "cluster = { name = 'banyan-typed', survival_goal = 'none' }
        timing = { heartbeat_ms = 200, election_min_ms = 2000, election_max_ms = 4000 }
        ports = { peer = 1, client = 2, http = 3, health = 4 }
        sites = [{ name = 'lab', title = 'Lab', role = 'central', address = '127.0.0.1' }]
        nodes = [{ id = 9, name = 'copy', site = 'lab', role = 'voter' }]";
    let config = "node = { name = 'copy', topology = 'lab.toml', data_dir = 'data' }
        tls.dir = 'pki/nodes/copy'
        encryption.plain_text = true
        backup.key_file = 'cluster/backup.key'
        images = { key_file = 'lab.key', sites = { lab.dir = 'one', spare.dir = 'two' } }";
    std::fs::write(desk.folder.join("lab.toml"), topology).unwrap();
    std::fs::write(desk.folder.join("copy.toml"), config).unwrap();
    shell(
        &desk,
        "umask 077 && mkdir one two && printf '%064d\\n' 1 >lab.key",
    );
    let report = json(
        &desk,
        "backup restore --from repo --config copy.toml --test",
        0,
    );
    assert_eq!(report["members"], json!(["copy"]));
    let unknown = report["state"]["unknown"][0].as_str().unwrap();
    assert!(
        unknown.ends_with("disks of central-1, recovery-1"),
        "{unknown}"
    );
    shell(&desk, "ls one/attachments/*/* two/attachments/*/*");
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_recovery_keeps_a_province_that_is_ahead_if_a_source_has_its_entries() {
    let (mut cluster, desk) = desk::cluster().await;
    json(&desk, "backup create --to repo", 0);
    shell(&desk, "banyan digest");
    let survivor = ["da-nang-1".to_owned()];
    cluster.stop_nodes(&survivor, WITHIN).await.unwrap();
    let pin = register(&desk, 1);
    let replicated = || {
        let status = json(&desk, "cluster status", 8);
        let mut nodes = status["nodes"].as_array().unwrap().iter();
        let has_it = nodes.any(|it| it["node"] == "nghe-an-1" && it["persons"] == 1);
        has_it.then_some(()).ok_or(status.to_string())
    };
    eventually("the province to have the write", replicated).await;
    for node in ["central-1", "recovery-1"] {
        cluster.kill_node(node).await.unwrap();
    }

    let lost = "--lost central-1,recovery-1";
    let discard = format!(
        "banyand recover --config cluster/nodes/da-nang-1/node.toml {lost} --discard-later"
    );
    shows(&desk, &discard, "would diverge: nghe-an-1.").await;
    cluster.start_node("da-nang-1").unwrap();
    let advice = format!("{lost} --confirm CLUSTER");
    shows(&desk, &format!("banyan recover {lost}"), &advice).await;
    let done = json(
        &desk,
        &format!("recover {lost} --dir cluster --confirm banyan-typed"),
        0,
    );
    assert_eq!(done["ahead"], json!(["nghe-an-1"]));
    shows(&desk, "banyan digest && echo agreed", "agreed").await;
    assert_eq!(
        json(&desk, "digest", 0)["nodes"].as_array().unwrap().len(),
        2
    );
    look_up(&desk, &pin, 0);
    finish(cluster, desk);
}
