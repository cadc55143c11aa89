//! Storing, reading and repairing objects while copies are damaged and sites fail.

use std::collections::BTreeSet;
use std::fs;
use std::net::TcpListener;
use std::process::Command;
use std::time::Duration;

use banyan_objects::{Error, Objects};
use futures::future::{join_all, try_join_all};
use tokio::net::TcpSocket;
use tokio::time::timeout;

use crate::fixture::Fixture;

const DATA: &[u8] = b"the portrait of a citizen";

#[tokio::test]
async fn directories_store_objects() {
    scenario(&Fixture::directories()).await;
}

#[tokio::test]
#[ignore = "needs SeaweedFS"]
async fn interop_s3_stores_objects() {
    let mut fixture = Fixture::seaweed().await;
    scenario(&fixture).await;
    a_store_stays_below_its_prefix(&fixture).await;

    fixture.set_secret("wrong-secret");
    let objects = fixture.open_pair();
    let refused = Error::Unavailable {
        causes: "centre: HTTP 403 Forbidden, SignatureDoesNotMatch; north: HTTP 403 Forbidden, SignatureDoesNotMatch".into(),
    };
    assert_eq!(objects.put("x", DATA).await.unwrap_err(), refused);
    assert_eq!(objects.get("x").await.unwrap_err(), refused);
    // The response to a HEAD request has no body with a code.
    let causes = "centre: HTTP 403 Forbidden; north: HTTP 403 Forbidden".into();
    assert_eq!(
        objects.is_durable("x").await,
        Err(Error::Unavailable { causes })
    );
    assert_eq!(objects.list("x").await.unwrap_err(), refused);
    assert_eq!(objects.delete("x").await.unwrap_err(), refused);

    fixture.set_secret("test-secret");
    // The same client reads the new secret.
    objects.put("before", DATA).await.unwrap();
    // A bound socket that does not listen refuses connections.
    let closed = TcpSocket::new_v4().unwrap();
    closed.bind(([127, 0, 0, 1], 0).into()).unwrap();
    fixture.use_s3(0, &format!("http://{}", closed.local_addr().unwrap()));
    north_is_down(&fixture.open("a")).await;
}

#[tokio::test]
async fn missing_directory_is_unreachable_until_it_returns() {
    let fixture = Fixture::directories();
    let pair = fixture.open_pair();
    pair.put("before", DATA).await.unwrap();
    fs::rename(fixture.path("north"), fixture.path("away")).unwrap();
    let objects = fixture.open("a");
    north_is_down(&objects).await;
    assert_unavailable(pair.put("a/b", DATA).await);
    assert_unavailable(pair.repair("a/b").await);
    assert!(!fixture.path("north").exists());

    fs::rename(fixture.path("away"), fixture.path("north")).unwrap();
    assert_eq!(pair.is_durable("a/b").await, Ok(false));
    assert_eq!(pair.repair("a/b").await, Ok(true));
    assert_eq!(objects.is_durable("a/b").await, Ok(true));
}

#[tokio::test]
async fn hanging_site_is_bypassed_then_tried_last() {
    let mut fixture = Fixture::directories();
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    silent.set_nonblocking(true).unwrap();
    fixture.use_s3(0, &format!("http://{}", silent.local_addr().unwrap()));
    let objects = fixture.open("a");
    objects.put("x", DATA).await.unwrap();
    assert_eq!(objects.get("x").await.unwrap(), DATA);
    assert_eq!(silent.incoming().map_while(Result::ok).count(), 1);
    let error = objects.get("absent").await.unwrap_err().to_string();
    assert!(error.contains("north: timed out"), "{error}");
}

#[test]
fn hanging_directory_leaves_the_blocking_pool_free() {
    let fixture = Fixture::directories();
    let objects = fixture.open_pair();
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime
        .enable_time()
        .max_blocking_threads(1)
        .build()
        .unwrap();
    runtime.block_on(async {
        objects.put("x", DATA).await.unwrap();
        let copy = fixture.path("north/x");
        fs::remove_file(&copy).unwrap();
        assert!(Command::new("mkfifo").arg(copy).status().unwrap().success());
        // More than the directory's threads.
        let checks = join_all((0..100).map(|_| objects.is_durable("x"))).await;
        checks.into_iter().for_each(assert_unavailable);
        assert_eq!(objects.get("x").await.unwrap(), DATA);
        let other = timeout(Duration::from_secs(60), tokio::task::spawn_blocking(|| ()));
        other.await.unwrap().unwrap();
    });
}

#[tokio::test]
async fn a_directory_lists_more_than_one_page() {
    let fixture = Fixture::directories();
    fs::create_dir(fixture.path("north/many")).unwrap();
    let names = BTreeSet::from_iter((0..2_048).map(|index| format!("many/{index}")));
    for name in &names {
        fs::write(fixture.path("north").join(name), b"").unwrap();
    }
    assert_eq!(fixture.open_pair().list("many").await.unwrap().names, names);
}

/// The return type also checks that every operation can run in a spawned task.
fn scenario(fixture: &Fixture) -> futures::future::BoxFuture<'_, ()> {
    Box::pin(async {
        put_list_and_delete(&fixture.open_pair()).await;
        damage_and_repair(fixture).await;
        rotate_keys(fixture).await;
    })
}

async fn put_list_and_delete(objects: &Objects) {
    let names: BTreeSet<_> = (0..14).map(|index| format!("cards/1/a/{index}")).collect();
    for _ in 0..2 {
        let puts = Vec::from_iter(names.iter().map(|name| objects.put(name, DATA)));
        try_join_all(puts).await.unwrap();
    }
    objects.put("cards/10", b"").await.unwrap();
    assert_eq!(objects.get("cards/10").await.unwrap(), b"");
    assert_eq!(objects.list("cards/1").await.unwrap().names, names);
    assert!(objects.list("cards/2/").await.unwrap().names.is_empty());
    for _ in 0..2 {
        assert_eq!(objects.delete("cards/10").await, Ok(Vec::new()));
    }
    assert_eq!(objects.get("cards/10").await, Err(Error::NotFound));
    assert_eq!(objects.is_durable("cards/10").await, Ok(false));
}

async fn damage_and_repair(fixture: &Fixture) {
    let objects = fixture.open_pair();
    objects.put("x", DATA).await.unwrap();
    objects.put("y", DATA).await.unwrap();
    let good = fixture.read("north/x").await;
    let swapped = fixture.read("north/y").await;
    assert!(!good.windows(8).any(|window| window == b"portrait"));
    assert_ne!(good[45..60], swapped[45..60], "each object has its own key");
    let mut damaged = vec![swapped.clone(), good[..9].to_vec(), good[..50].to_vec()];
    // One byte each of the version, key id, salt, ciphertext and tag.
    for offset in [4, 5, 13, 45, good.len() - 1] {
        let mut copy = good.clone();
        copy[offset] ^= 1;
        damaged.push(copy);
    }
    for copy in damaged {
        fixture.write("north/x", &copy).await;
        assert_eq!(objects.get("x").await.unwrap(), DATA);
        assert_eq!(objects.repair("x").await, Ok(true));
        assert_eq!(objects.repair("x").await, Ok(false));
    }
    fixture.write("north/x", &swapped).await;
    fixture.write("centre/x", &swapped).await;
    assert!(matches!(objects.get("x").await, Err(Error::Corrupt { .. })));
}

async fn rotate_keys(fixture: &Fixture) {
    fixture.open("a").put("old", DATA).await.unwrap();
    let rotated = fixture.open("ba");
    rotated.put("new", DATA).await.unwrap();
    assert_eq!(rotated.get("old").await.unwrap(), DATA);
    let retired = fixture.open("b");
    assert_eq!(retired.get("new").await.unwrap(), DATA);
    let error = retired.get("old").await.unwrap_err().to_string();
    assert!(error.contains("unknown key"), "{error}");
    let pair = Objects::open(&fixture.sites[..2], fixture.keys("b")).unwrap();
    fixture.open_pair().put("foreign", DATA).await.unwrap();
    pair.put("foreign", b"other").await.unwrap_err();
    pair.repair("foreign").await.unwrap_err();
    assert_eq!(fixture.open_pair().repair("foreign").await, Ok(false));
}

/// Expects the object `before` at the sites north and centre.
async fn north_is_down(objects: &Objects) {
    assert_eq!(objects.get("before").await.unwrap(), DATA);
    assert_unavailable(objects.is_durable("before").await);
    assert_eq!(objects.repair("before").await, Ok(true));
    assert_eq!(objects.is_durable("before").await, Ok(true));
    objects.put("during", DATA).await.unwrap();
    let listing = objects.list("").await.unwrap();
    assert!(listing.names.contains("during"));
    assert_eq!(listing.unreachable, ["north"]);
    assert_eq!(objects.delete("during").await.unwrap(), ["north"]);
    assert_eq!(objects.is_durable("during").await, Ok(false));
    assert_unavailable(objects.get("during").await);
}

#[track_caller]
fn assert_unavailable<T: std::fmt::Debug>(result: Result<T, Error>) {
    let named = matches!(&result, Err(Error::Unavailable { causes }) if causes.contains("north: "));
    assert!(named, "{result:?}");
}

async fn a_store_stays_below_its_prefix(fixture: &Fixture) {
    let [store, neighbour] = ["backups/a/", "backups/ab"].map(|prefix| {
        let location = fixture.sites[0].location.clone();
        banyan_objects::Store::open(location, prefix, fixture.keys("a")).unwrap()
    });
    neighbour.put("log/other", DATA).await.unwrap();
    store.put("log/head", b"old").await.unwrap();
    store.put("log/head", DATA).await.unwrap();
    assert_eq!(store.get("log/head").await.unwrap(), DATA);
    store.put_if_absent("log/head", b"newer").await.unwrap();
    assert_eq!(store.get("log/head").await.unwrap(), DATA);
    assert_eq!(store.list("log").await.unwrap(), ["log/head"]);
    store.put("log/0.1/1-2", DATA).await.unwrap();
    assert_eq!(store.directories("log").await.unwrap(), ["log/0.1"]);
    let sizes = store.sizes("log/0.1").await.unwrap();
    assert!(
        matches!(&sizes[..], [(name, size)] if name == "log/0.1/1-2" && *size > DATA.len() as u64)
    );
    store.delete("log/head").await.unwrap();
    assert_eq!(store.contains("log/head").await, Ok(false));
}

#[tokio::test]
async fn nothing_is_written_beneath_a_dropped_mount() {
    let fixture = Fixture::directories();
    let north = fixture.path("north");
    // A link to another file system stands for a mount.
    let disk = tempfile::tempdir_in("/dev/shm").unwrap();
    let mount = || {
        fs::remove_dir(&north).expect("the mount point is empty");
        std::os::unix::fs::symlink(disk.path(), &north).unwrap();
    };
    mount();
    let objects = fixture.open_pair();
    objects.put("a", DATA).await.unwrap();

    fs::remove_file(&north).unwrap();
    fs::create_dir(&north).unwrap();
    let refused = objects.put("b", DATA).await;
    assert!(matches!(refused, Err(Error::Unavailable { .. })));

    mount();
    objects.put("b", DATA).await.unwrap();
}
