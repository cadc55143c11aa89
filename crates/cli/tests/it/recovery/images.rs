//! Images in backups and restores, on directories and on S3.

#[path = "../../../../objects/tests/it/seaweed.rs"]
#[expect(dead_code, reason = "shared with the tests of the object store")]
mod seaweed;

use std::fs;

use banyan_drill::load::cards::CardOffice;
use banyan_objects::{Keys, Location, Store};

use super::{WITHIN, finish, healthy, json, shows};
use crate::backup::{archived_in, look_up, refused, shell, start};
use crate::cards::{CENTRE, resident};
use crate::desk::{self, Desk, Nodes};

/// Production reads every image of an application.
fn produce(desk: &Desk) -> String {
    shell(desk, &format!("{CENTRE} new-signer ds --dir keys"));
    let line = format!("{CENTRE} produce --signer keys/ds.pem --out out >&2 && ls out | wc -l");
    shell(desk, &line)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_serves_while_image_sites_are_down_and_refills_them_later() {
    let (mut cluster, desk) = Nodes::TwoVoters.start().await;
    let pin = resident(&desk, 1);
    assert!(CardOffice::of(&cluster).unwrap().enrol(&pin).await.unwrap());
    json(&desk, "backup create --to repo", 0);
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);

    let restore = "backup restore --from repo --confirm banyan-typed";
    assert_eq!(json(&desk, restore, 0)["images_deferred"], true);
    shell(&desk, "rm -r cluster/images/*");
    let cluster = start(&desk, &[]).await;
    shows(&desk, "banyan --json cluster status", "images_restoring").await;
    assert_eq!(produce(&desk), "1");

    shell(&desk, "cd cluster/images && mkdir central recovery");
    let copies = "echo $(find cluster/images/*/cards -type f | wc -l) copies";
    shows(&desk, copies, "28 copies").await;
    healthy(&desk).await;
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_store_that_is_emptied_while_every_voter_is_down_is_reported_until_it_is_repaired() {
    let (mut cluster, desk) = Nodes::TwoVoters.start().await;
    let pin = resident(&desk, 1);
    assert!(CardOffice::of(&cluster).unwrap().enrol(&pin).await.unwrap());
    let marked = "cat cluster/nodes/*/data/image-stores.json";
    shows(&desk, marked, "recovery").await;
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);
    shell(&desk, "rm -r cluster/images/recovery/*");
    let cluster = start(&desk, &[]).await;
    let status = "banyan --json cluster status";
    shows(&desk, status, "image_store_emptied").await;
    shell(&desk, &format!("{CENTRE} collect"));
    let count = format!("echo found $({status} | grep -c image_store_emptied)");
    shows(&desk, &count, "found 0").await;
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_that_lacks_an_image_is_damaged_until_it_is_repaired_or_accepted() {
    let (cluster, desk) = Nodes::TwoVoters.start().await;
    let pin = resident(&desk, 1);
    assert!(CardOffice::of(&cluster).unwrap().enrol(&pin).await.unwrap());
    json(&desk, "backup create --to repo", 0);
    let images = shell(&desk, "cd repo && find cards -type f");
    let images = Vec::from_iter(images.lines());
    let (image, other) = (images[0], images[1]);
    shell(&desk, "cp -a cluster/images saved");
    shell(&desk, &format!("truncate -s -1 repo/{image}"));
    refused(&desk, "verify --from repo", 1, "damaged");
    json(&desk, "backup create", 0);
    json(&desk, "backup verify --from repo", 0);

    let lose = |image| {
        shell(&desk, &format!("rm repo/{image} cluster/images/*/{image}"));
        refused(&desk, "verify --from repo", 1, "damaged");
    };
    lose(image);
    json(&desk, "backup create", 8);
    let lacking = json(&desk, "backup create", 8);
    assert_eq!(lacking["images_missing"], 1);
    let verify = |id| format!("verify --from repo --backup {id}");
    refused(&desk, &verify(&lacking["id"]), 1, "lacks");
    shows(&desk, "banyan --json cluster status", "backup_damaged").await;
    let failure = shell(&desk, "! banyan job run backup >job 2>&1 && cat job");
    assert!(failure.contains("lacks 1 images"), "{failure}");
    let fails_for = |image| {
        let failure = shell(&desk, "! banyan job run card-images >job 2>&1 && cat job");
        let expected = format!("1 images or scans are lost, such as {image}");
        assert!(failure.contains(&expected), "{failure}");
    };
    fails_for(image);
    let accepted = json(&desk, "backup create --accept-lost-images", 0);
    json(&desk, "job run backup", 0);
    json(&desk, "job run card-images", 0);
    json(&desk, &format!("backup {}", verify(&accepted["id"])), 0);

    // A backup that overlaps the accepting one does not see its manifest.
    let id = &accepted["id"];
    let hide = format!("mv repo/spares/backups/{id} spare && mv repo/backups/{id} manifest");
    shell(&desk, &hide);
    let overlapping = json(&desk, "backup create", 0);
    let show = format!("mv manifest repo/backups/{id} && mv spare repo/spares/backups/{id}");
    shell(&desk, &show);
    json(&desk, &format!("backup {}", verify(&overlapping["id"])), 0);

    // A damaged acceptance is noticed and rewritten, possibly by a scheduled backup first.
    let verified = verify(&overlapping["id"]);
    let damage = format!("truncate -s -1 repo/accepted/* && banyan backup {verified}");
    shows(&desk, &damage, "accepted/").await;
    json(&desk, "backup create", 0);
    json(&desk, "job run image-restore", 0);
    let (copy, _, copy_desk) = Nodes::TwoVoters.prepare();
    drop(copy);
    let folder = desk.folder.display();
    let from = format!("--from {folder}/repo --key-file {folder}/cluster/backup.key");
    json(&copy_desk, &format!("backup restore {from} --test"), 0);
    fs::remove_dir_all(copy_desk.folder).unwrap();

    // The acceptance does not cover another image of the same file.
    lose(other);
    fails_for(other);

    // Nor does it pass to that image when the first is found again.
    let found = format!("rm saved/*/{other} && cp -an saved/. cluster/images");
    shell(&desk, &found);
    let swapped = json(&desk, "backup create", 8);
    assert_eq!(swapped["images_missing"], 1);
    refused(&desk, &verify(&swapped["id"]), 1, "lacks");
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_loss_that_collection_finds_can_be_accepted_without_a_verification() {
    let (cluster, desk) = Nodes::TwoVoters.start().await;
    let pin = resident(&desk, 1);
    assert!(CardOffice::of(&cluster).unwrap().enrol(&pin).await.unwrap());
    json(&desk, "backup create --to repo", 0);
    let images = shell(&desk, "cd repo && find cards -type f");
    let finders = ["banyan job run card-images", &format!("{CENTRE} collect")];
    for ((count, finder), image) in (1..).zip(finders).zip(images.lines()) {
        shell(&desk, &format!("rm repo/{image} cluster/images/*/{image}"));
        shell(&desk, &format!("! {finder}"));
        let accepted = json(&desk, "backup create --accept-lost-images", 0);
        assert_eq!(accepted["images_missing"], count, "{finder}");
        json(&desk, "job run card-images", 0);
    }
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs SeaweedFS"]
async fn interop_a_cluster_and_its_images_are_backed_up_to_s3_and_restored() {
    let root = tempfile::tempdir().unwrap();
    let server = seaweed::Seaweed::start(root.path());
    let (mut cluster, desk) = desk::cluster().await;
    let credentials = "aws_access_key_id = test-id\naws_secret_access_key = test-secret\n";
    fs::write(desk.folder.join("s3"), credentials).unwrap();
    let endpoint = format!("http://127.0.0.1:{}", server.s3_port());
    let repository = format!("s3://backups/banyan --endpoint {endpoint} --credentials-file s3");
    let bucket = Location::S3 {
        endpoint,
        bucket: "backups".into(),
        region: "us-east-1".into(),
        credentials_file: desk.folder.join("s3"),
    };
    // The first write creates the bucket, and is retried until the server is ready.
    let keys = Keys::load(cluster.layout().backup_key()).unwrap();
    let store = Store::open(bucket, "other", keys).unwrap();
    store.put("ready", b"").await.unwrap();
    let office = CardOffice::of(&cluster).unwrap();
    let in_backup = resident(&desk, 1);
    assert!(office.enrol(&in_backup).await.unwrap());
    let create = format!("banyan backup create --to {repository}");
    shows(&desk, &create, "14 images").await;
    let in_log = resident(&desk, 2);
    assert!(office.enrol(&in_log).await.unwrap());
    archived_in(&desk, &repository).await;
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);

    shell(&desk, "rm -r cluster/nodes/*/data cluster/images/*/*");
    json(&desk, &format!("backup verify --from {repository}"), 0);
    json(&desk, &format!("backup restore --from {repository}"), 0);
    let cluster = start(&desk, &[]).await;
    look_up(&desk, &in_backup, 0);
    assert_eq!(produce(&desk), "2");
    let copies = "echo $(find cluster/images/*/cards -type f | wc -l) copies";
    shows(&desk, copies, "56 copies").await;
    healthy(&desk).await;
    let prune = format!("banyan backup prune --keep 1 --from {repository} && echo pruned");
    shows(&desk, &prune, "pruned").await;
    json(&desk, &format!("backup verify --from {repository}"), 0);
    finish(cluster, desk);
}
