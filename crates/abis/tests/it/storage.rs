//! Damaged files, algorithm changes, key rotation and a failing disk.

use std::fs;

use banyan_abis::{Server, StartError};
use banyan_biometrics::ALGORITHM;
use banyan_objects::Keys;

use crate::fixture::{Abis, assert_unavailable, fingers};

#[tokio::test]
async fn a_damaged_encounter_stops_searches_until_it_is_replaced_or_deleted() {
    let mut abis = Abis::start().await;
    abis.enrol(1).await.unwrap();
    let file = abis.path("data/encounters/p1+e");
    fs::copy(&file, abis.path("data/encounters/p2+e")).unwrap();
    fs::write(&file, &fs::read(&file).unwrap()[..99]).unwrap();
    abis.restart().await;
    assert_unavailable(abis.find(1).await, "2 damaged");
    assert_eq!(abis.send("GET /readyz", String::new()).await.0, 503);
    assert_eq!(abis.client().list("g", 0, 9).await.unwrap(), []);
    assert_eq!(abis.client().contains("p1", "e").await, Ok(false));
    abis.enrol(1).await.unwrap();
    abis.client().delete("p2", "e").await.unwrap();
    assert_eq!(abis.find(1).await.unwrap(), ["p1"]);
}

#[tokio::test]
async fn a_lost_file_stops_searches_until_it_is_replaced_or_deleted() {
    let mut abis = Abis::start().await;
    abis.enrol(1).await.unwrap();
    // Earlier releases wrote no marks.
    fs::remove_dir_all(abis.path("data/enrolled")).unwrap();
    abis.restart().await;
    abis.enrol(2).await.unwrap();
    fs::remove_dir_all(abis.path("data/encounters")).unwrap();
    abis.restart().await;
    assert_unavailable(abis.find(1).await, "2 damaged");
    assert_eq!(abis.client().contains("p1", "e").await, Ok(false));
    abis.enrol(1).await.unwrap();
    abis.client().delete("p2", "e").await.unwrap();
    abis.restart().await;
    assert_eq!(abis.find(1).await.unwrap(), ["p1"]);
}

#[tokio::test]
async fn templates_of_another_algorithm_stop_searches_until_they_are_rebuilt() {
    let mut abis = Abis::start().await;
    abis.enrol(1).await.unwrap();
    let (name, keys) = (
        "encounters/p1+e",
        Keys::load(&abis.config.key_file).unwrap(),
    );
    let path = abis.path("data").join(name);
    let file = fs::read(&path).unwrap();
    for plain in [ALGORITHM.as_bytes(), &fingers(1, 1)[0].image[..16]] {
        assert!(!file.windows(plain.len()).any(|it| it == plain));
    }
    let (length, rest) = file.split_first_chunk().unwrap();
    let (head, images) = rest.split_at(u32::from_be_bytes(*length) as usize);
    let json = String::from_utf8(keys.unseal(name, head).unwrap()).unwrap();
    let head = keys
        .seal(name, json.replace(ALGORITHM, "older").as_bytes())
        .unwrap();
    fs::write(
        &path,
        [&(head.len() as u32).to_be_bytes(), &head[..], images].concat(),
    )
    .unwrap();

    // This makes every write fail, which holds the rebuild back.
    fs::create_dir(abis.path("data/staged")).unwrap();
    abis.restart().await;
    assert_unavailable(abis.find(1).await, "being rebuilt");
    assert_unavailable(abis.enrol(2).await, "data directory");
    assert_eq!(abis.client().contains("p2", "e").await, Ok(false));
    fs::remove_dir(abis.path("data/staged")).unwrap();
    abis.wait_for("outdated", 0).await;
    assert_eq!(abis.find(1).await.unwrap(), ["p1"]);
}

#[tokio::test]
async fn a_new_key_replaces_the_old_one() {
    let mut abis = Abis::start().await;
    abis.enrol(1).await.unwrap();
    abis.stop().await;
    let (file, new) = (abis.config.key_file.clone(), "ab".repeat(32));
    let old = fs::read_to_string(&file).unwrap();
    fs::write(&file, &new).unwrap();
    let refused = Server::start(abis.config.clone()).await;
    assert!(
        matches!(refused, Err(StartError::Data { source, .. }) if source.to_string().contains("key_file"))
    );
    abis.config.encounters_max = Some(1);
    for keys in [format!("{new}\n{old}"), new] {
        fs::write(&file, keys).unwrap();
        abis.restart().await;
        abis.wait_for("old_key", 0).await;
    }
    assert_eq!(abis.find(1).await.unwrap(), ["p1"]);
    assert_eq!(
        abis.send("GET /v1/persons/p1/encounters/e", String::new())
            .await
            .0,
        200
    );
    assert_unavailable(abis.enrol(2).await, "encounters_max");
}
