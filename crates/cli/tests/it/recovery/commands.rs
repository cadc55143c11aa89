//! Operator commands when a node is down, and from another directory or user.

use super::{WITHIN, finish, healthy, json, shows};
use crate::backup::{refused, shell};
use crate::desk::{self, Nodes};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_check_tells_a_stopped_voter_from_one_that_only_this_client_cannot_reach() {
    let (mut cluster, desk) = desk::cluster().await;
    healthy(&desk).await;
    let leader = desk.leader();
    let follower = ["da-nang-1", "recovery-1"]
        .into_iter()
        .find(|it| *it != leader);
    let follower = follower.unwrap();
    let endpoint = cluster.topology().node(follower).unwrap().client_endpoint();
    // A port that never responds, like one behind a firewall.
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let edit = format!("s/{endpoint}/{}/", silent.local_addr().unwrap());
    shell(
        &desk,
        &format!("sed '{edit}' cluster/contexts.toml >cluster/far.toml"),
    );
    let check = "banyan --contexts cluster/far.toml cluster check >out && cat out";
    shows(&desk, check, "does not answer this client").await;

    cluster.kill_node(follower).await.unwrap();
    let said = desk.types("banyan cluster check").ends_with(1);
    assert!(said.out.contains("FAILED survival"), "{}", said.out);
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_revocation_is_reported_while_a_node_is_down() {
    let (mut cluster, desk) = Nodes::VoterAndProvince.start().await;
    cluster.kill_node("nghe-an-1").await.unwrap();
    shell(
        &desk,
        "banyan pki revoke operator@central --dir cluster/pki",
    );
    let whoami = "banyan --as operator@central whoami";
    shows(&desk, whoami, "CertificateRevoked").await;
    for command in [
        whoami,
        "banyan cluster check",
        "banyan member demote central-1",
    ] {
        shows(&desk, &format!("{command}; echo exit $?"), "exit 7").await;
    }
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backups_are_listed_and_verified_in_the_directory_of_a_deployment() {
    let (mut cluster, desk) = Nodes::VoterAndProvince.start().await;
    let created = json(&desk, "backup create --to repo", 0);
    cluster.stop(WITHIN).await.unwrap();
    shell(
        &desk,
        r#"mkdir -p d/secrets && cp -r cluster/pki cluster/topology.toml d &&
           cp cluster/backup.key d/secrets &&
           printf '\n[deploy.settings]\nbackup.url = "%s/none"\n' "$PWD" >>d/topology.toml &&
           printf '[deploy.sites.central]\nbackup.url = "%s/repo"\n' "$PWD" >>d/topology.toml"#,
    );
    for command in [
        "cd d && env -u BANYAN_CONTEXTS banyan backup list",
        "banyan --contexts d/pki/contexts.toml backup list",
        "banyan backup verify --dir d",
    ] {
        let out = shell(&desk, command);
        assert!(out.contains(created["id"].as_str().unwrap()), "{out}");
    }
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_that_cannot_write_to_the_repository_says_what_it_left_undone() {
    let (mut cluster, desk) = Nodes::VoterAndProvince.start().await;
    json(&desk, "backup create --to repo", 0);
    cluster.stop(WITHIN).await.unwrap();
    // Not even root can create a file below these.
    shell(&desk, "ln -s none repo/damaged && ln -s none repo/reports");
    let restored = json(
        &desk,
        "backup restore --from repo --confirm banyan-typed",
        8,
    );
    assert!(restored["skipped"][0].as_str().unwrap().contains("filing"));
    shell(&desk, "truncate -s 1 repo/spares/backups/*");
    assert!(json(&desk, "backup verify --from repo", 8)["unmarked"].is_array());
    shell(&desk, "truncate -s 1 repo/chunks/*");
    refused(&desk, "verify --from repo", 1, "could not be marked");
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root"]
async fn as_root_nothing_is_written_to_another_users_repository() {
    let (mut cluster, desk) = Nodes::VoterAndProvince.start().await;
    json(&desk, "backup create --to repo", 0);
    cluster.stop(WITHIN).await.unwrap();
    shell(
        &desk,
        "cp cluster/backup.key old.key && (printf '%064d\\n' 1; cat old.key) >cluster/backup.key && \
         chown -R nobody repo",
    );
    for command in ["rekey --from repo --retire old.key", "prune --from repo"] {
        refused(&desk, command, 2, "run the command as that user");
        json(&desk, &format!("backup {command} --dry-run"), 0);
    }
    shell(&desk, "truncate -s 1 repo/spares/backups/*");
    desk.types("banyan backup verify --from repo");
    assert_eq!(shell(&desk, "find repo -user root"), "");
    finish(cluster, desk);
}
