//! A repository's damage, and the clusters that must not write to it.

use std::fs;

use banyan_drill::load::cards::CardOffice;
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};
use serde_json::Value;

use super::{WITHIN, finish, healthy, json, shows};
use crate::backup::{archived, look_up, refused, shell, start};
use crate::cards::{register, resident};
use crate::desk::{self, Nodes, eventually};

const REPLACE: &str = "restore --from repo --confirm banyan-typed";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn verify_passes_exactly_when_a_restore_succeeds_and_no_single_object_blocks_all() {
    let (mut cluster, desk) = Nodes::TwoVoters.start().await;
    let office = CardOffice::of(&cluster).unwrap();
    for number in [1, 2] {
        let pin = resident(&desk, number);
        assert!(office.enrol(&pin).await.unwrap());
        look_up(&desk, &pin, 0);
        if number == 1 {
            json(&desk, "backup create --to repo", 0);
            json(&desk, "job run backup-verify", 0);
        }
    }
    archived(&desk).await;
    cluster.stop(WITHIN).await.unwrap();

    let config = "--from repo --config cluster/nodes/central-1/node.toml";
    let run = |line: &str| {
        let out = desk
            .types(&format!("banyan --json backup {line} {config}"))
            .out;
        out.parse::<Value>().unwrap()
    };
    let whole = run("restore --dry-run");
    let mut rng = StdRng::seed_from_u64(68);
    // Each kind of object, and whether a restore without options needs every one of that kind.
    for (pattern, is_needed) in [
        ("repository", true),
        ("backups/*", true),
        ("chunks/*.*", true),
        ("log/*/head", true),
        ("log/*/*-*", false),
        ("access/shipped/*/head", true),
        ("access/shipped/*/*-*", false),
        ("access/journals/*/head", true),
        ("access/journals/*/*-*", false),
        ("spares/repository", false),
        ("spares/backups/*", false),
        ("spares/parity/*", false),
        ("verified", false),
    ] {
        let objects = shell(
            &desk,
            &format!("find repo -type f -path 'repo/{pattern}' | sort"),
        );
        let objects = Vec::from_iter(objects.lines());
        for damage in ["flip", "truncate", "delete"] {
            let path = desk
                .folder
                .join(objects[rng.random_range(0..objects.len())]);
            let intact = fs::read(&path).unwrap();
            let (mut bytes, at) = (intact.clone(), rng.random_range(0..intact.len()));
            bytes[at] ^= 1;
            match damage {
                "flip" => fs::write(&path, bytes).unwrap(),
                "truncate" => fs::write(&path, &intact[..at]).unwrap(),
                _ => fs::remove_file(&path).unwrap(),
            }
            let (verified, restored) = (run("verify"), run("restore --dry-run"));
            let case = format!("{damage} {}: {verified} {restored}", path.display());
            assert_eq!(
                verified["error"].is_null(),
                restored["error"].is_null(),
                "{case}"
            );
            if restored["error"].is_null() {
                assert!(
                    !is_needed || damage == "delete" && pattern.starts_with("access"),
                    "{case}"
                );
                assert_eq!(restored["state"], whole["state"], "{case}");
            } else {
                let salvaged = run("restore --dry-run --allow-incomplete");
                assert!(salvaged["error"].is_null(), "{case} {salvaged}");
                let is_whole = salvaged["state"]["position"] == whole["state"]["position"];
                assert!(
                    is_whole || salvaged["skipped"][0].is_string(),
                    "{case} {salvaged}"
                );
            }
            fs::write(&path, intact).unwrap();
            shell(&desk, "rm -rf repo/damaged");
        }
    }
    shell(&desk, "rm -r repo/access");
    refused(&desk, "verify --from repo", 1, "access chain");
    refused(&desk, "restore --from repo --dry-run", 1, "access chain");
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_damaged_backup_is_reported_worked_around_and_replaced() {
    let (mut cluster, desk) = Nodes::VoterAndProvince.start().await;
    register(&desk, 1);
    let older = json(&desk, "backup create --to repo", 0);
    register(&desk, 2);
    let newer = json(&desk, "backup create", 0);
    register(&desk, 3);
    archived(&desk).await;
    cluster.stop(WITHIN).await.unwrap();

    let id = newer["id"].as_str().unwrap();
    shell(
        &desk,
        &format!("truncate -s -1 repo/backups/{id} repo/spares/backups/{id}"),
    );
    refused(&desk, "prune --from repo --keep 1", 1, "damaged");
    refused(
        &desk,
        "restore --from repo --dry-run",
        1,
        older["id"].as_str().unwrap(),
    );
    let restored = json(&desk, "backup restore --from repo --dry-run --fall-back", 0);
    assert_eq!(
        (&restored["backup"], &restored["state"]["persons"]),
        (&older["id"], &3.into())
    );

    // As a lifecycle rule would.
    shell(&desk, "rm -r repo/backups repo/chunks repo/spares/backups");
    drop(cluster);
    let cluster = start(&desk, &[]).await;
    shows(
        &desk,
        "banyan backup verify --from repo",
        "Everything is intact",
    )
    .await;
    healthy(&desk).await;

    // A prune that is stopped while it holds its lock.
    let stopped = r#"banyan backup prune --from repo & p=$!
        until [ -n "$(ls repo/locks/prune)" ] || grep -q ' Z ' /proc/$p/stat || [ ! -d /proc/$p ]; do :; done
        kill $(cat /proc/$p/task/*/children); wait"#;
    desk.types(stopped);
    json(&desk, "backup create", 0);

    // An empty mount point.
    shell(&desk, "mv repo unmounted");
    shows(&desk, "banyan cluster check", "vanished").await;
    refused(&desk, "create", 2, "vanished");
    shell(&desk, "rm -rf repo; mv unmounted repo");
    healthy(&desk).await;

    // A new key, and the old one retired.
    shell(
        &desk,
        "cd cluster; cp backup.key old.key; printf '%064d\\n' 7 >new.key; cat new.key old.key >both; mv both backup.key",
    );
    assert!(
        json(
            &desk,
            "backup rekey --from repo --retire cluster/old.key",
            0
        )["rewritten"]
            .as_u64()
            > Some(0)
    );
    shows(
        &desk,
        "banyan backup rekey --from repo --retire cluster/old.key",
        "Rewrote 0 ",
    )
    .await;
    json(
        &desk,
        "backup verify --from repo --key-file cluster/new.key",
        0,
    );
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_live_cluster_is_safe_from_restores_and_test_copies() {
    let (mut cluster, desk) = desk::cluster().await;
    let pin = register(&desk, 1);
    json(&desk, "backup create --to repo", 0);
    cluster.kill_node("central-1").await.unwrap();
    let one = format!("{REPLACE} --config cluster/nodes/central-1/node.toml");
    refused(&desk, &one, 2, "machine-replaced.md");
    refused(
        &desk,
        &format!("{one} --test"),
        2,
        "certificates of its own",
    );
    cluster.start_node("central-1").unwrap();

    let (copy, _, copy_desk) = desk::prepared();
    drop(copy);
    let from = format!(
        "--from {0}/repo --key-file {0}/cluster/backup.key",
        desk.folder.display()
    );
    refused(
        &copy_desk,
        &format!("restore {from}"),
        2,
        "the cluster is alive: its archive",
    );
    json(&copy_desk, &format!("backup restore {from} --test"), 0);
    let copy = start(&copy_desk, &[]).await;
    look_up(&copy_desk, &pin, 0);
    refused(
        &copy_desk,
        &format!("create --to {}/repo", desk.folder.display()),
        2,
        "test restore",
    );
    finish(copy, copy_desk);

    healthy(&desk).await;
    assert_eq!(shell(&desk, "ls repo/log | wc -l"), "1");

    // A forced restore stops the old cluster, which has archived meanwhile.
    cluster.kill_node("central-1").await.unwrap();
    json(&desk, &format!("backup {one} --force"), 0);
    archived(&desk).await;
    cluster.stop(WITHIN).await.unwrap();
    for node in ["recovery-1", "da-nang-1", "nghe-an-1"] {
        json(
            &desk,
            &format!("backup {}", one.replace("central-1", node)),
            0,
        );
    }
    drop(cluster);
    let cluster = start(&desk, &[]).await;
    shows(
        &desk,
        "banyan backup verify --from repo",
        "was restored ran",
    )
    .await;
    json(&desk, "backup create --take-over", 0);
    healthy(&desk).await;
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reverted_cluster_cannot_splice_into_the_archive() {
    let (mut cluster, desk) = Nodes::VoterAndProvince.start().await;
    register(&desk, 1);
    json(&desk, "backup create --to repo", 0);
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);
    shell(&desk, "cp -a cluster/nodes snapshot");
    let mut cluster = start(&desk, &[]).await;
    let undone = register(&desk, 2);
    archived(&desk).await;
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);
    shell(&desk, "rm -r cluster/nodes && mv snapshot cluster/nodes");

    let mut cluster = start(&desk, &[]).await;
    let later = [3, 4, 5].map(|number| register(&desk, number));
    shows(
        &desk,
        "banyan cluster check",
        "does not continue the archive",
    )
    .await;
    shows(&desk, "banyan backup verify --from repo", "reverted").await;
    refused(&desk, "create", 2, "--take-over");
    json(&desk, "backup create --take-over", 0);
    healthy(&desk).await;
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);
    json(&desk, &format!("backup {REPLACE}"), 0);
    let cluster = start(&desk, &[]).await;
    later.iter().for_each(|pin| look_up(&desk, pin, 0));
    look_up(&desk, &undone, 4);
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reverted_node_that_archives_no_journal_starts_a_new_access_chain() {
    let (mut cluster, desk) = Nodes::VoterAndProvince.start().await;
    let pin = register(&desk, 1);
    look_up(&desk, &pin, 0);
    json(&desk, "backup create --to repo", 0);
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);
    shell(&desk, "cp -a cluster/nodes snapshot");
    let read = async |times: usize| {
        (0..times).for_each(|_| look_up(&desk, &pin, 0));
        let list =
            format!("banyan --json --as auditor@central access list --pin {pin} --limit 1000");
        let shipped = || {
            let log = desk.types(&list).out;
            (log.matches("GetPerson").count() > times)
                .then_some(())
                .ok_or(log)
        };
        eventually("the records", shipped).await;
    };
    let mut cluster = start(&desk, &[]).await;
    read(3).await;
    json(&desk, "backup create", 0);
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);
    shell(
        &desk,
        "rm -r cluster/nodes repo/access/journals && mv snapshot cluster/nodes",
    );

    let mut cluster = start(&desk, &[]).await;
    read(30).await;
    json(&desk, "backup create --take-over", 0);
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);
    json(&desk, &format!("backup {REPLACE}"), 0);
    let cluster = start(&desk, &[]).await;
    shows(
        &desk,
        "banyan --as auditor@central access verify >&2 && echo intact",
        "intact",
    )
    .await;
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_registry_needs_a_repository_and_only_a_flag_moves_its_archive() {
    let (prepared, _, desk) = Nodes::VoterAndProvince.prepare();
    drop(prepared);
    shell(&desk, "sed -i /^declined/d cluster/nodes/*/node.toml");
    let mut cluster = start(&desk, &[]).await;
    healthy(&desk).await;
    register(&desk, 1);
    shows(&desk, "banyan cluster check", "FAILED backups").await;
    shows(&desk, "banyan cluster status", "no backup repository").await;
    json(&desk, "backup create --to repo", 0);
    healthy(&desk).await;

    let in_use = || json(&desk, "backup create", 0)["repository"].to_string();
    let spare = shell(&desk, "banyan backup create --to spare");
    assert!(spare.contains("Archiving stays in"), "{spare}");
    assert!(in_use().ends_with("/repo\""));
    json(&desk, "backup create --to spare --move-archive", 0);
    assert!(in_use().ends_with("/spare\""));

    // A restore onto empty disks does not fall back to plain text.
    cluster.stop(WITHIN).await.unwrap();
    shell(&desk, "rm -r cluster/nodes/*/data");
    shell(
        &desk,
        "sed -i '/^.encryption/d; /master.key/d' cluster/nodes/*/node.toml",
    );
    let restore = "banyan backup restore --from spare --confirm banyan-typed";
    let said = desk.types(restore).ends_with(9);
    assert!(said.err.contains("encryption.plain_text"), "{said:?}");
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_loss_of_access_records_is_accepted_only_with_a_flag() {
    let (mut cluster, desk) = Nodes::VoterAndProvince.start().await;
    look_up(&desk, &register(&desk, 1), 0);
    json(&desk, "backup create --to repo", 0);
    archived(&desk).await;
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);
    // As after a restore that has left its access records for later. Objects open only under their
    // own names, so the copy is a damaged chain.
    shell(
        &desk,
        "echo true >cluster/nodes/central-1/data/access-restore.json && \
         cp -r $(dirname $(find repo/access/journals -type f -name '*-*' | head -1)) \
         repo/access/journals/99.00000000000000ff",
    );
    let cluster = start(&desk, &[]).await;
    let run = "banyan --node central-1 job run access-restore";
    let is_pending = || shell(&desk, "banyan --json cluster status").contains("access_restoring");
    shows(&desk, run, "--accept-lost-records").await;
    assert!(is_pending());
    shell(&desk, &format!("{run} --accept-lost-records"));
    assert!(!is_pending());
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root"]
async fn as_root_a_restore_is_refused_in_another_users_directory() {
    let (mut cluster, desk) = desk::cluster().await;
    json(&desk, "backup create --to repo", 0);
    cluster.stop(WITHIN).await.unwrap();
    shell(
        &desk,
        "rm -r cluster/nodes/*/data && chown nobody cluster/nodes/central-1",
    );
    refused(&desk, REPLACE, 2, "run the command as that user");
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn prune_keeps_as_many_backups_as_the_configuration_says() {
    let (mut cluster, desk) = Nodes::VoterAndProvince.start().await;
    for number in 1..=3 {
        register(&desk, number);
        json(&desk, "backup create --to repo", 0);
    }
    cluster.stop(WITHIN).await.unwrap();
    let config = cluster.layout().node_config("central-1");
    let text = fs::read_to_string(&config).unwrap();
    assert!(text.contains("[backup]\n"), "{text}");
    fs::write(config, text.replace("[backup]\n", "[backup]\nkeep = 2\n")).unwrap();

    let other_key = "prune --from repo --key-file cluster/backup.key";
    refused(&desk, other_key, 2, "--keep");
    let pruned = json(&desk, "backup prune --from repo", 0);
    assert_eq!(pruned["kept"].as_array().unwrap().len(), 2, "{pruned}");
    finish(cluster, desk);
}
