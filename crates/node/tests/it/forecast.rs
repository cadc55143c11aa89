//! The forecast agrees with what the loss of a site does to real nodes with random broken stores
//! and keys. Links are covered by the simulation.
//!
//! Each node reaches each store through a symbolic link of its own, which stands for a mount, or
//! through an S3 endpoint of its own.

mod bucket;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use banyan_domain::NodeId;
use banyan_issuance::images::generated;
use banyan_service::cluster::health::{Row, Standing, Table};
use banyan_topology::SurvivalGoal;
use banyan_wire::json::token;
use banyan_wire::v1::cluster_backup_client::ClusterBackupClient;
use banyan_wire::v1::cluster_overview_client::ClusterOverviewClient;
use banyan_wire::v1::{
    Certainty, ClusterService, Evidence, Forecast, GetOverviewRequest, ProbeState,
    RunBackupRequest, StoreProbe, TransferLeaderRequest,
};
use rand::seq::{IndexedRandom as _, IteratorRandom as _};
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};
use serde_json::{Value, json};

use self::bucket::{BUCKET, Defect};
use super::api::{Api, CENTRE, WARD, data, eventually, vinh};

const SITES: [&str; 3] = ["central", "recovery", "third"];
const REPOSITORY: &str = "backups";
const DEFECTS: [Defect; 3] = [Defect::Hung, Defect::ReadOnly, Defect::RefusesDeletes];

#[derive(Clone, Copy, Debug)]
enum Fault {
    /// The node sees a directory of its own in place of a store or the repository.
    Unmounted(usize, &'static str),
    /// The node can neither read nor write it.
    Broken(usize, &'static str),
    /// The node reaches an image store through an endpoint with this defect.
    Bucket(usize, &'static str, Defect),
    /// The node has another key in this file.
    OtherKey(usize, &'static str),
    NoDocumentKey(usize),
}

/// At most one kind of fault for each store and key.
fn faults(rng: &mut StdRng) -> Vec<Fault> {
    let mut faults = Vec::new();
    for store in SITES.into_iter().chain([REPOSITORY]) {
        let count = rng.random_range(1..=2);
        let nodes = (0..3).sample(rng, count);
        match rng.random_range(0..6) {
            0 => faults.push(Fault::Unmounted(nodes[0], store)),
            1 => faults.extend(nodes.into_iter().map(|it| Fault::Broken(it, store))),
            2 | 3 if store == REPOSITORY => {
                faults.extend(
                    nodes
                        .into_iter()
                        .map(|it| Fault::OtherKey(it, "backup.key")),
                );
            }
            2 | 3 => {
                let count = rng.random_range(1..=3);
                let defect = *DEFECTS.choose(rng).unwrap();
                let nodes = (0..3).sample(rng, count).into_iter();
                faults.extend(nodes.map(|it| Fault::Bucket(it, store, defect)));
            }
            _ => {}
        }
    }
    if rng.random_bool(0.3) {
        faults.push(Fault::OtherKey(rng.random_range(0..3), "images.key"));
    }
    faults.extend(
        (0..3)
            .filter(|_| rng.random_bool(0.4))
            .map(Fault::NoDocumentKey),
    );
    faults
}

struct Lab {
    api: Api,
    pin: String,
    scans: Vec<Value>,
    root: tempfile::TempDir,
}

fn own(root: &Path, node: usize, name: &str) -> PathBuf {
    root.join(format!("{}-1/{name}", SITES[node]))
}

impl Lab {
    fn start() -> Self {
        let root = tempfile::tempdir().unwrap();
        for node in 0..3 {
            fs::create_dir(own(root.path(), node, "")).unwrap();
            for store in SITES.into_iter().chain([REPOSITORY]) {
                let shared = root.path().join(store);
                fs::create_dir_all(&shared).unwrap();
                std::os::unix::fs::symlink(shared, own(root.path(), node, store)).unwrap();
            }
            for (key, byte) in [("images.key", "5a"), ("backup.key", "6b")] {
                fs::write(own(root.path(), node, key), byte.repeat(32)).unwrap();
            }
        }
        let dir = format!("{}/{{node}}", root.path().display());
        let stores = SITES.map(|it| format!("sites.{it}.dir = '{dir}/{it}'\n"));
        let config = format!(
            "[images]\nkey_file = '{dir}/images.key'\n{}\
             [backup]\nkey_file = '{dir}/backup.key'\nurl = '{dir}/{REPOSITORY}'\nevery = '0s'\n",
            stores.concat()
        );
        let api = Api::start(3, &config);
        let pin = api.person(data("An", "1990-01-01", "male", &vinh()));
        let mut lab = Self {
            api,
            pin,
            scans: Vec::new(),
            root,
        };
        // One scan for each pair of stores, as outages leave them.
        for without in (0..3).rev() {
            assert!(lab.attach(0));
            let id = lab.scans.last().unwrap().as_str().unwrap();
            let hour = u64::from_str_radix(&id[..8], 16).unwrap();
            let copy = |site: usize| {
                let path = format!("{}/attachments/{hour}/{id}", SITES[site]);
                lab.root.path().join(path)
            };
            fs::create_dir_all(copy(2).parent().unwrap()).unwrap();
            fs::rename(copy(without), copy(2)).ok();
            assert_eq!(
                (0..3).filter(|it| !copy(*it).exists()).collect::<Vec<_>>(),
                [without]
            );
        }
        assert!(lab.backs_up(0, true));
        lab
    }

    fn post(&self, node: usize, who: &str, path: &str, body: &Value) -> Option<Value> {
        let (status, body) = self
            .api
            .call(node, who, &format!("POST /api/v1{path}"), body);
        (status == 200).then_some(body)
    }

    fn upload(&self, node: usize) -> Option<Value> {
        let mut content = generated(1)[13].content.to_vec();
        content.extend(self.api.number().to_be_bytes());
        let body = json!({"pin": self.pin, "content": token(&content)});
        self.post(node, WARD, "/attachments/put", &body)
    }

    fn attach(&mut self, node: usize) -> bool {
        let Some(stored) = self.upload(node) else {
            return false;
        };
        let command = json!({"pin": self.pin, "upload": stored["upload"]});
        self.api.accepts(WARD, "attach_scan", command);
        self.scans.push(stored["id"].clone());
        true
    }

    fn reads_scans(&self, node: usize) -> bool {
        let get = |id| {
            self.post(
                node,
                CENTRE,
                "/attachments/get",
                &json!({"pin": self.pin, "id": id}),
            )
        };
        self.scans.iter().all(|id| get(id).is_some())
    }

    fn issues(&self, node: usize) -> bool {
        let request = json!({"kind": "pin-notice", "pin": self.pin});
        self.post(node, WARD, "/documents/issue", &request)
            .is_some()
    }

    /// Brings the archive up to date, after a new backup if `snapshot` is set.
    fn backs_up(&self, node: usize, snapshot: bool) -> bool {
        let (cluster, job) = (&self.api.cluster, self.api.number());
        let mut client =
            ClusterBackupClient::new(cluster.run(cluster.channel(node, cluster.pki.operator())));
        let request = RunBackupRequest {
            job,
            snapshot,
            ..Default::default()
        };
        eventually("the job ends", || {
            let response = cluster
                .run(client.run_backup(request.clone()))
                .ok()?
                .into_inner();
            response.finished.then_some(response.failure.is_empty())
        })
    }

    fn apply(&self, fault: Fault) {
        let own = |node, name| own(self.root.path(), node, name);
        match fault {
            Fault::Unmounted(node, store) => {
                fs::remove_file(own(node, store)).and_then(|()| fs::create_dir(own(node, store)))
            }
            Fault::Broken(node, store) => {
                fs::remove_file(own(node, store)).and_then(|()| fs::write(own(node, store), ""))
            }
            Fault::Bucket(node, store, defect) => {
                let (cluster, credentials) = (&self.api.cluster, own(node, "s3.credentials"));
                fs::write(&credentials, "aws_access_key_id=a\naws_secret_access_key=b").unwrap();
                let address = cluster.run(bucket::serve(self.root.path().join(store), defect));
                let site = format!(
                    "sites.{store} = {{ endpoint = 'http://{address}', bucket = '{BUCKET}', \
                     region = 'test', credentials_file = '{}' }}",
                    credentials.display()
                );
                let config = fs::read_to_string(&cluster.configs[node]).unwrap();
                let key = format!("sites.{store}.dir");
                let old = config.lines().find(|it| it.starts_with(&key)).unwrap();
                fs::write(&cluster.configs[node], config.replace(old, &site))
            }
            Fault::OtherKey(node, file) => {
                fs::write(own(node, file), format!("{node}c").repeat(32))
            }
            Fault::NoDocumentKey(node) => {
                let file = |name| self.api.cluster.tls_dir(node).join(name);
                fs::remove_file(file("document.key"))
                    .and_then(|()| fs::remove_file(file("document-keys.json")))
            }
        }
        .unwrap();
    }

    fn lead(&self, node: usize) {
        let cluster = &self.api.cluster;
        let request = TransferLeaderRequest {
            to_node_id: node as u64 + 1,
            stay_for_ms: 3_600_000,
        };
        eventually("the node leads, and stays", || {
            let leader = cluster.status(node).leader_id.checked_sub(1)? as usize;
            cluster.nodes[leader].as_ref()?;
            let transfer = async { cluster.admin(leader).await.transfer_leader(request).await };
            cluster.run(transfer).ok().filter(|_| leader == node)
        });
    }

    /// Whether the leader, asked now, predicts that writes would stop without this node.
    fn is_needed(&self, leader: usize, node: usize) -> bool {
        let request = GetOverviewRequest {
            lost_node_ids: vec![node as u64 + 1],
            ..Default::default()
        };
        let cluster = &self.api.cluster;
        let channel = cluster.run(cluster.channel(leader, cluster.pki.operator()));
        let mut client = ClusterOverviewClient::new(channel);
        let overview = client.get_overview(request);
        let loss = cluster.run(overview).unwrap().into_inner().loss.unwrap();
        let mut stops = loss.stops.iter();
        stops.any(|it| {
            (it.service(), it.certainty()) == (ClusterService::Writes, Certainty::Certain)
        })
    }

    /// The leader's forecast, once it rests on a complete result of every probe.
    fn forecast(&self, leader: usize) -> Forecast {
        eventually("the evidence is complete", || {
            let statuses = [0, 1, 2].map(|it| self.api.cluster.status(it));
            let evidence = statuses.each_ref().map(|it| *it.evidence.clone().unwrap());
            let rows = evidence
                .iter()
                .zip(SITES)
                .zip(1..)
                .map(|((evidence, site), id)| {
                    let row = Row {
                        name: format!("{site}-1"),
                        site: site.to_owned(),
                        standing: Standing::Replicates,
                        evidence: Some(evidence.clone().into()),
                    };
                    (NodeId(id), row)
                });
            let expected = Table {
                goal: SurvivalGoal::Site,
                leader: NodeId(leader as u64 + 1),
                voter_sets: vec![[1, 2, 3].map(NodeId).into()],
                rows: rows.collect(),
                needs_matcher: false,
            }
            .forecast();
            let reported = statuses[leader].forecast.clone();
            reported.filter(|it| is_complete(&evidence) && *it == expected)
        })
    }
}

fn is_complete(all: &[Evidence; 3]) -> bool {
    let stores =
        |it: &Evidence| Vec::from_iter(it.image_stores.iter().chain(&it.repository).cloned());
    let state = |it: &StoreProbe| it.probe.as_ref().map(|it| it.state());
    let works = |it: &StoreProbe| state(it) == Some(ProbeState::Works);
    all.iter().enumerate().all(|(node, own)| {
        let has_looked = |(at, store): (usize, &StoreProbe)| {
            let lists = [
                &store.read_node_ids,
                &store.missing_node_ids,
                &store.unreadable_node_ids,
            ];
            let mut writers = (0..3).filter(|it| {
                let theirs = &stores(&all[*it])[at];
                *it != node && works(theirs) && theirs.written_ms > 0
            });
            state(store) == Some(ProbeState::Fails)
                || works(store)
                    && writers.all(|it| lists.iter().any(|list| list.contains(&(it as u64 + 1))))
        };
        let links = own
            .links
            .iter()
            .filter(|it| it.probe.as_ref().unwrap().state() == ProbeState::Works);
        own.restart.is_some()
            && links.count() == 2
            && stores(own).iter().enumerate().all(has_looked)
    })
}

/// Loses each site in turn, and returns the services that stopped.
#[expect(clippy::print_stdout, reason = "a failure shows its draw")]
fn lose_each_site(seed: u64) -> BTreeSet<ClusterService> {
    let mut rng = StdRng::seed_from_u64(seed);
    let (mut lab, faults) = (Lab::start(), faults(&mut rng));
    println!("seed {seed}: {faults:?}");
    let mut stopped = BTreeSet::new();
    for (lost, site) in SITES.into_iter().enumerate() {
        for node in 0..3 {
            if lab.api.cluster.nodes[node].is_some() {
                lab.api.cluster.stop(node);
            }
        }
        faults
            .iter()
            .filter(|_| lost == 0)
            .for_each(|it| lab.apply(*it));
        (0..3).for_each(|node| lab.api.cluster.restart(node));
        let leader = (seed % 3) as usize;
        lab.lead(leader);
        lab.forecast(leader);
        lab.attach(leader);

        let cluster = &lab.api.cluster;
        let data = cluster.folder.path().join(format!("data/{site}-1"));
        let files = [
            cluster.folder.path().join("master.key"),
            cluster.tls_dir(lost).join("peer.key"),
            data.join("identity.json"),
            data.join("log.watermark"),
            own(lab.root.path(), lost, "images.key"),
        ];
        let deleted = files.choose(&mut rng).filter(|_| rng.random_bool(0.3));
        if let Some(file) = deleted {
            fs::rename(file, file.with_extension("kept")).unwrap();
            cluster.wait_until(lost, "it checks its files", |it| {
                it.conditions.iter().any(|it| it.name == "cannot_restart")
            });
        }
        let forecast = lab.forecast(leader);
        let loss = forecast.losses.iter().find(|it| it.lost == site).unwrap();

        let store = lab.root.path().join(site);
        lab.api.cluster.stop(lost);
        fs::rename(&store, store.with_extension("lost")).unwrap();
        let survivors = Vec::from_iter((0..3).filter(|it| *it != lost));
        if lost != leader {
            let other = survivors.iter().find(|it| **it != leader).unwrap();
            assert!(
                lab.is_needed(leader, *other),
                "seed {seed}: {site} counts just after its stop"
            );
        }
        let mut check = |service: ClusterService, works: &[bool]| {
            let mut stops = loss.stops.iter().chain(&forecast.now);
            let predicted = stops
                .find(|it| it.service() == service)
                .map(|it| it.certainty());
            let expected = match works.iter().filter(|it| **it).count() {
                // The repository may already hold the images that are unreadable.
                _ if [ClusterService::Backups, ClusterService::Images].contains(&service)
                    && predicted == Some(Certainty::Possible) =>
                {
                    predicted
                }
                count if count == works.len() => None,
                0 => Some(Certainty::Certain),
                _ => Some(Certainty::Possible),
            };
            assert_eq!(
                predicted, expected,
                "seed {seed}, losing {site}: {service:?} {works:?} {faults:?} {forecast:#?}"
            );
            stopped.extend(expected.map(|_| service));
        };
        // A leader that survives stays, and otherwise either survivor may be elected.
        let leaders = survivors
            .iter()
            .filter(|it| lost == leader || **it == leader);
        let under_each = leaders.map(|&node| {
            lab.lead(node);
            (lab.reads_scans(node), lab.upload(node).is_some())
        });
        let (images, uploads): (Vec<_>, Vec<_>) = under_each.unzip();
        check(ClusterService::Images, &images);
        check(ClusterService::Uploads, &uploads);
        if faults
            .iter()
            .filter(|it| matches!(it, Fault::NoDocumentKey(_)))
            .count()
            < 3
        {
            check(
                ClusterService::Documents,
                &[survivors.iter().any(|it| lab.issues(*it))],
            );
        }
        check(
            ClusterService::Backups,
            &[survivors.iter().any(|it| lab.backs_up(*it, false))],
        );
        fs::rename(store.with_extension("lost"), &store).unwrap();
        check(
            ClusterService::Restart,
            &[lab.api.cluster.try_restart(lost).is_ok()],
        );
        if let Some(file) = deleted {
            fs::rename(file.with_extension("kept"), file).unwrap();
        }
    }
    stopped
}

#[test]
fn the_forecast_matches_each_loss() {
    assert!(!lose_each_site(0).is_empty());
}

#[test]
fn the_seeds_draw_every_defect_of_a_bucket() {
    let all = Vec::from_iter((0..=12).flat_map(|it| faults(&mut StdRng::seed_from_u64(it))));
    for defect in DEFECTS {
        assert!(
            all.iter()
                .any(|it| matches!(it, Fault::Bucket(.., drawn) if *drawn == defect)),
            "{defect:?}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn the_forecast_matches_each_loss_for_many_seeds() {
    let stopped = std::thread::scope(|scope| {
        let runs = [1, 4, 7, 10].map(|first| {
            scope.spawn(move || Vec::from_iter((first..first + 3).flat_map(lose_each_site)))
        });
        BTreeSet::from_iter(runs.into_iter().flat_map(|it| it.join().unwrap()))
    });
    assert_eq!(stopped.len(), 5, "{stopped:?}");
}
