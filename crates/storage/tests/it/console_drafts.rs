//! Drafts through restarts, key rotation and damage.

use std::fs;

use banyan_storage::{DraftChanges, Stores};
use tempfile::tempdir;

use crate::encryption::{close, contents, convert, encrypted, states};
use crate::fixture::{open_with, options};

const SECRET: &[u8] = b"Xuqzvwkjy";

fn write(stores: &Stores, key: &str, value: Option<&[u8]>) {
    let changes = DraftChanges::from([(key.to_owned(), value.map(Vec::from))]);
    stores.draft_store().unwrap().write(&changes).unwrap();
}

fn read(stores: &Stores) -> Vec<Box<[u8]>> {
    stores.draft_store().unwrap().read().unwrap()
}

#[test]
fn drafts_are_encrypted_and_outlast_a_restart_and_a_new_key() {
    let (root, options) = (tempdir().unwrap(), encrypted());
    let stores = open_with(root.path(), &options).unwrap();
    write(&stores, "kept", Some(SECRET));
    write(&stores, "discarded", Some(b"other"));
    write(&stores, "discarded", None);
    stores.encryption().unwrap().rotate_data_key().unwrap();
    convert(&stores);
    assert_eq!(states(&stores), "active");
    close(stores);
    for bytes in contents(&root.path().join("drafts")).values() {
        assert!(bytes.windows(SECRET.len()).all(|it| it != SECRET));
    }
    let stores = open_with(root.path(), &options).unwrap();
    assert_eq!(read(&stores), [Box::from(SECRET)]);
}

#[test]
fn damaged_drafts_are_discarded_and_do_not_stop_the_node() {
    let (root, options) = (tempdir().unwrap(), encrypted());
    let stores = open_with(root.path(), &options).unwrap();
    write(&stores, "lost", Some(b"lost"));
    close(stores);
    fs::write(root.path().join("drafts/CURRENT"), "damaged").unwrap();
    let stores = open_with(root.path(), &options).unwrap();
    assert!(stores.draft_store().unwrap().read().is_err());
    write(&stores, "new", Some(SECRET));
    assert_eq!(read(&stores), [Box::from(SECRET)]);
    stores.fault().check().unwrap();
}

#[test]
fn a_node_without_encryption_stores_no_drafts() {
    let root = tempdir().unwrap();
    assert!(
        open_with(root.path(), &options())
            .unwrap()
            .draft_store()
            .is_none()
    );
}
