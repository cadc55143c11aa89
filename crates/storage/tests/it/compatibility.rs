//! The state, checkpoint and access records of earlier releases open with the same content.

#[path = "../../../../chaos-tests/compatibility/release.rs"]
mod release;

use std::collections::BTreeSet;
use std::path::Path;

use banyan_domain::legacy::Repair;
use banyan_domain::{FeatureLevel, Position, View as _};
use banyan_storage::{
    EntryKind, FirstStart, Identity, StateEntry, StateView, Stores, UpgradeStep, codec, schema,
};
use banyan_wire::record::decode_access;
use rocksdb::{DB, IteratorMode, Options};
use serde_json::{Value, json};

use self::release::RELEASES;
use crate::fixture::{open, options};
use crate::install::{install, transfer};
use crate::memory::Memory;
use crate::upgrade_law;

/// Leaves out `FULL_PAGES`, which takes 576 persons.
#[test]
fn fixtures_hold_every_record_type() {
    for release in RELEASES {
        let folder = tempfile::tempdir().unwrap();
        let state = raw_records(&release.unpack(folder.path()).join("state/1"));
        let tags: BTreeSet<u8> = state.iter().map(|(key, _)| key[0]).collect();
        for tag in [
            schema::REFORM,
            schema::VERSION,
            schema::EVENT,
            schema::AUDIT,
            schema::HOUSEHOLD,
            schema::STAY,
            schema::PIN,
            schema::CMND,
            schema::FORM,
            schema::NAME,
            schema::DOMICILE,
            schema::PAGE,
            schema::KEY,
            schema::RESIDENTS,
            schema::DUE,
            schema::TASK,
            schema::OFFICER,
        ] {
            assert!(tags.contains(&tag), "{release:?} lacks tag {tag:#04x}");
        }
        for marker in [
            schema::APPLIED_KEY,
            schema::MEMBERSHIP_KEY,
            schema::COUNTERS_KEY,
            schema::UNITS_KEY,
        ] {
            let found = state.iter().any(|(key, _)| *key == marker);
            assert!(found, "{release:?} lacks marker {marker:?}");
        }
    }
}

/// Leaves out 0x48, the card serials that a restore reserves. Most of these tags are private.
#[test]
fn fixtures_hold_the_record_types_of_their_level() {
    let groups = [
        ("cards", 0x40..=0x47),
        ("reserved PINs", 0x4f..=0x4f),
        ("search and quality", 0x58..=0x5a),
        ("the directory", 0x60..=0x64),
        ("anchors and usage", 0x68..=0x69),
        ("statistics", 0x70..=0x71),
        ("subscriptions and topics", 0x78..=0x7b),
        ("drafts", 0x80..=0x82),
        ("matching", 0x90..=0x94),
        ("approvals", 0x98..=0x98),
    ];
    // Only a restore writes 0x4e, and only a queued command 0xc3 and 0xc5.
    let of_level_3 = [
        ("customers", 0x7c..=0x7c),
        ("the audit index, keys and quotas", 0x99..=0x9c),
        ("moves", 0xb0..=0xb3),
        ("guests", 0xb8..=0xb8),
        ("scans and imports", 0xc0..=0xc2),
        ("outcomes", 0xc4..=0xc4),
    ];
    let of_level_4 = [
        ("withdrawn reforms", 0x03..=0x03),
        ("image retention", 0x4c..=0x4c),
        ("bars on parents", 0x66..=0x66),
        ("revoked signers", 0x97..=0x97),
        ("open work and the index by officer", 0xd0..=0xd2),
        ("registrars' entries", 0xd4..=0xd4),
    ];
    for release in &RELEASES[1..] {
        let newer = of_level_3.iter().filter(|_| release.0 >= "format-13");
        let newer = newer.chain(of_level_4.iter().filter(|_| release.0 >= "format-14"));
        let folder = tempfile::tempdir().unwrap();
        let state = raw_records(&release.unpack(folder.path()).join("state/1"));
        for (group, tags) in groups.iter().chain(newer).cloned() {
            for tag in tags {
                let found = state.iter().any(|(key, _)| key[0] == tag);
                assert!(found, "{release:?} lacks tag {tag:#04x} of {group}");
            }
        }
        assert!(state.iter().any(|(key, _)| *key == schema::FEATURES_KEY));
    }
}

#[test]
fn released_checkpoints_verify_and_install() {
    for release in RELEASES {
        let folder = tempfile::tempdir().unwrap();
        let expected = &release.documents("stored.json")[0]["checkpoint"];
        let donor = open_released(&release.unpack(folder.path()));
        let checkpoint = donor.state.newest_checkpoint().unwrap();
        checkpoint.verify().unwrap();

        let fresh = open(&folder.path().join("fresh"));
        install(&fresh, transfer(&fresh, &checkpoint)).unwrap();
        assert_eq!(&summary(&fresh), expected, "{release:?}");
        let examined = fresh.state.view().unwrap().examine(1, |_| true).unwrap();
        assert!(
            examined.finished && examined.breaches.is_empty(),
            "{examined:?}"
        );
    }
}

#[test]
fn an_upgrade_changes_released_records_only_by_the_repairs_that_it_counts() {
    for release in RELEASES {
        let folder = tempfile::tempdir().unwrap();
        let state = raw_records(&release.unpack(folder.path()).join("state/1"));
        let mut memory = Memory(std::sync::Arc::new(state.into_iter().collect()));
        let before = StateView::over(memory.clone());
        let (target, mut applied) = (FeatureLevel::LATEST, before.applied().unwrap());
        while StateView::over(memory.clone()).features().unwrap().level < target {
            let last = applied.unwrap().position;
            let position = Position {
                index: last.index + 1,
                ..last
            };
            let kind = EntryKind::Upgrade(UpgradeStep { target, records: 7 });
            memory.apply(&mut applied, StateEntry { position, kind });
        }
        let after = StateView::over(memory);
        let breaches = after.examine(1, |_| true).unwrap().breaches;
        assert!(breaches.is_empty(), "{release:?}: {breaches:?}");
        let counts = upgrade_law::check(&before, &after).unwrap();
        assert!(!counts.is_empty(), "{release:?}");
        for repair in Repair::ALL {
            let expected = counts.get(repair).copied().unwrap_or(0);
            assert_eq!(
                after.repaired(*repair),
                Ok(expected),
                "{release:?}: {repair:?}"
            );
        }
    }
}

#[test]
fn released_versions_are_redacted_alike_with_and_without_decoding() {
    for release in RELEASES {
        let folder = tempfile::tempdir().unwrap();
        let stores = open_released(&release.unpack(folder.path()));
        let view = stores.state.view().unwrap();
        assert!(view.count_persons().unwrap() > 0);
        crate::state::compare_encoded(&view);
    }
}

#[test]
fn released_access_records_are_all_kept() {
    const ACCESS_TAG: u8 = 0x02;
    for release in RELEASES {
        let folder = tempfile::tempdir().unwrap();
        let data = release.unpack(folder.path());
        let mut written = raw_records(&data.join("journal"));
        written.retain(|(key, _)| key[0] == ACCESS_TAG);
        // Shipped records leave the journal. The tests of `cli` read those.
        let stored = &release.documents("stored.json")[0];
        let pruned = stored["access_records_pruned"].as_u64().unwrap_or(0);
        let total = pruned + written.len() as u64;
        assert_eq!(stored["access_records"], total);

        let stores = open_released(&data);
        let read = stores
            .journal
            .read_access(pruned + 1, written.len() + 1)
            .unwrap();
        assert_eq!(read.len(), written.len());
        let mut methods = BTreeSet::new();
        for (record, (key, sealed)) in read.iter().zip(&written) {
            let plain = codec::open(codec::Kind::JournalRecord, key, sealed).unwrap();
            assert_eq!(record.bytes, plain);
            let access = decode_access(&record.bytes).unwrap();
            if access.purpose == "fixture" && !access.persons.is_empty() {
                methods.insert(access.method);
            }
        }
        for method in [
            "FindPersons",
            "GetHistory",
            "GetPerson",
            "GetPersons",
            "GetResidence",
            "ScanPersons",
        ] {
            assert!(methods.contains(method), "{method} is not in {methods:?}");
        }
        let next = stores.journal.append_access(read[0].bytes.to_vec());
        assert_eq!(next.wait().unwrap(), total + 1);
    }
}

fn open_released(data: &Path) -> Stores {
    let identity = Identity {
        cluster: "banyan-fixture".to_owned(),
        node: 1,
    };
    Stores::open(data, &identity, FirstStart::Refused, &options()).unwrap()
}

/// The state in the form of `stored.json`.
fn summary(stores: &Stores) -> Value {
    let (digest, entries) = stores.state.digest_now().unwrap();
    json!({
        "position": stores.state.applied().unwrap().position.index,
        "digest": blake3::Hash::from(digest).to_string(),
        "entries": entries,
    })
}

/// All keys and sealed values of a database, read without the stores and so without migration.
fn raw_records(path: &Path) -> Vec<(Vec<u8>, Vec<u8>)> {
    let options = Options::default();
    let families = DB::list_cf(&options, path).unwrap();
    let db = DB::open_cf_for_read_only(&options, path, &families, false).unwrap();
    families
        .iter()
        .flat_map(|name| db.iterator_cf(db.cf_handle(name).unwrap(), IteratorMode::Start))
        .map(Result::unwrap)
        .map(|(key, value)| (key.into_vec(), value.into_vec()))
        .collect()
}
