//! The offline import of a synthetic population: its result, and its survival of crashes.

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::Path;
use std::process::{Command, Stdio};
use std::thread;
use std::time::Duration;

use banyan_domain::{
    Actor, Envelope, FeatureLevel, IdempotencyKey, ImportId, NodeId, Position, Principal, Role,
    View as _,
};
use banyan_drill::cluster::{LocalCluster, Options, find_banyand};
use banyan_drill::load::{history::History, population};
use banyan_storage::{
    EntryKind, FirstStart, Identity, StateEntry, StoreOptions, Stores, UpgradeStep,
};
use banyan_wire::command::{command_from_wire, fingerprint};
use banyan_wire::v1;
use prost::Message as _;
use rand::{SeedableRng as _, seq::SliceRandom as _};
use rand_chacha::ChaCha8Rng;

use crate::harness::{self, Folder};
use crate::lossy_fs::LossyFs;
use crate::lossy_fs::disk::PowerCut;

const PERSONS: u64 = 2_000;

/// Shuffled, so that relatives fall into different runs.
fn forms(folder: &Path) -> Vec<(IdempotencyKey, v1::Command)> {
    let file = folder.join("forms.csv");
    population::write(&file, PERSONS, 5).unwrap();
    let rows = population::rows(&file).unwrap().map(Result::unwrap);
    let mut forms = Vec::from_iter(rows.map(|row| (row.key, row.content.unwrap())));
    forms.shuffle(&mut ChaCha8Rng::seed_from_u64(5));
    forms
}

fn envelope(salt: u64, (key, sent): (IdempotencyKey, v1::Command)) -> Envelope {
    let (head, command) = command_from_wire(&sent).unwrap();
    Envelope {
        actor: Actor {
            principal: Principal::new("offline-import@central-1").unwrap(),
            role: Role::Centre,
            admitted_by: NodeId(1),
            authentication: None,
        },
        key,
        fingerprint: fingerprint(&sent),
        salt,
        head,
        command: command.imported_by(Some(ImportId(std::num::NonZeroU64::MIN))),
    }
}

pub fn families_are_linked_exactly_as_online() {
    let folder = Folder::new("bulk-families").unwrap();
    let forms = (0..).zip(forms(folder.path()));
    let envelopes = Vec::from_iter(forms.map(|(salt, form)| envelope(salt, form)));
    let target = FeatureLevel::LATEST;
    let mut kinds = vec![EntryKind::Upgrade(UpgradeStep { target, records: 0 })];
    kinds.extend(envelopes.chunks(20).map(|envelopes| EntryKind::Commands {
        time: envelopes[0].key.made(),
        envelopes: envelopes.to_vec(),
        records: Vec::new(),
    }));
    let [online, offline] = [false, true].map(|bulk| {
        let options = StoreOptions {
            loading: true,
            bulk,
            apply_group_commands: 1,
            state_flush_commands: 60,
            ..StoreOptions::default()
        };
        let (cluster, directory) = ("test".to_owned(), folder.path().join(bulk.to_string()));
        let identity = Identity { cluster, node: 1 };
        let stores = Stores::open(&directory, &identity, FirstStart::Permitted, &options).unwrap();
        let sent = (1..).zip(kinds.clone()).map(|(index, kind)| {
            let position = Position { term: 1, index };
            stores.state.apply(vec![StateEntry { position, kind }])
        });
        for pending in Vec::from_iter(sent) {
            pending.wait().unwrap();
        }
        let counters = stores.state.view().unwrap().counters().unwrap();
        assert_eq!(counters.persons, PERSONS);
        // Each link is a further event.
        assert!(counters.next_event > PERSONS * 3 / 2 && counters.next_household > PERSONS / 5);
        stores.state.digest_now().unwrap()
    });
    assert_eq!(offline, online);
    folder.remove().unwrap();
}

fn frame(forms: &[(IdempotencyKey, v1::Command)]) -> Vec<u8> {
    let submissions = forms.iter().map(|(key, command)| v1::SubmitRequest {
        idempotency_key: key.as_bytes().to_vec().into(),
        command: Some(command.clone()),
        ..Default::default()
    });
    let request = v1::SubmitBatchRequest {
        submissions: submissions.collect(),
        ..Default::default()
    };
    let bytes = request.encode_to_vec();
    [&(bytes.len() as u32).to_be_bytes()[..], &bytes].concat()
}

fn skip_frame(input: &mut impl Read) -> io::Result<()> {
    let mut length = [0; 4];
    input.read_exact(&mut length)?;
    input.read_exact(&mut vec![0; u32::from_be_bytes(length) as usize])
}

/// Kills `banyand load` after some syncs, and returns the number of frames that it answered.
fn load(cluster: &LocalCluster, disk: &LossyFs, frames: &[Vec<u8>], syncs: u64) -> usize {
    let first = cluster.topology().first_voter().unwrap().name();
    let mut child = Command::new(find_banyand(None).unwrap())
        .args([
            "load",
            "--confirm",
            cluster.topology().cluster(),
            "--config",
        ])
        .arg(cluster.layout().node_config(first))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let (mut input, mut output) = (child.stdin.take().unwrap(), child.stdout.take().unwrap());
    skip_frame(&mut output).expect("the directory opens again");
    let end = disk.syncs() + syncs;
    thread::scope(|scope| {
        let answered =
            |it: &&Vec<u8>| input.write_all(it).is_ok() && skip_frame(&mut output).is_ok();
        let sending = scope.spawn(|| frames.iter().take_while(answered).count());
        while disk.syncs() < end && !sending.is_finished() {
            thread::sleep(Duration::from_micros(100));
        }
        child.kill().unwrap();
        assert_eq!(child.wait().unwrap().code().unwrap_or(0), 0);
        sending.join().unwrap()
    })
}

#[tokio::main(flavor = "multi_thread", worker_threads = 2)]
pub async fn an_import_resumes_after_kills_and_power_cuts() {
    let folder = Folder::new("bulk-power-cut").unwrap();
    let mount = folder.path().join("disk");
    fs::create_dir(&mount).unwrap();
    let mut disk = LossyFs::mount(&mount).expect("this test needs a FUSE mount");
    let options = Options {
        data_root: Some(mount.clone()),
        ..harness::cluster_options(folder.path())
    };
    let prepared = LocalCluster::prepare_with(&options, true).unwrap();
    File::open(&mount).unwrap().sync_all().unwrap();
    let frames = Vec::from_iter(forms(folder.path()).chunks(200).map(frame));

    // An answered frame is never sent again. The empty one ends the import.
    let mut lost = 0;
    for mut rest in [&frames[..], &[frame(&[])]] {
        let mut syncs = 0;
        while !rest.is_empty() {
            syncs += 1;
            rest = &rest[load(&prepared, &disk, rest, syncs)..];
            let cut = match syncs % 3 {
                0 if !rest.is_empty() => continue,
                1 => PowerCut::TornTails { seed: syncs },
                _ => PowerCut::DropUnsynced,
            };
            let losses = disk.lose_power(cut).unwrap();
            lost += usize::from(losses.bytes > 0 || losses.names > 0);
        }
    }
    assert!(lost > 0, "no cut hit unsynced data");

    let mut cluster = LocalCluster::start(options).await.unwrap();
    let history = History::new();
    let compared = harness::compare(&mut cluster, &history, PERSONS, harness::CAUGHT_UP_WITHIN);
    let (verdict, digest, settled) = compared.await.unwrap();
    harness::expect_kept(&verdict, &digest, &settled);
    cluster.stop(Duration::from_secs(20)).await.unwrap();
    drop(cluster);
    drop(disk);
    folder.remove().unwrap();
}
