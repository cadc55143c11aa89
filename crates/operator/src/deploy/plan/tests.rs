//! Tests of planning, on invented hosts and members.

mod changes;

use std::collections::BTreeMap;

use banyan_wire::v1::StatusResponse;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use super::super::hosts::{Data, Installed};
use super::super::settings::tests::settings;
use super::*;

const IMAGES: &str = "[deploy.settings]\nimages.key_file = 'secrets/images.key'\n";

/// Hosts and members that match the settings.
struct World {
    settings: Settings,
    hosts: Hosts,
    members: Members,
    files: Files,
    record: Option<Record>,
    has_master_keys: bool,
    scope: Scope,
    package: Option<Package>,
}

fn files_of(settings: &Settings) -> Files {
    let of = |node: &Node| {
        let config = settings.config(node);
        let wanted = |kind, text: String| Wanted {
            kind,
            bytes: text.into(),
        };
        let mut files = BTreeMap::from_iter(config.files().map(|(key, path)| {
            let kind = if key == MASTER_KEY {
                Kind::New
            } else {
                Kind::Replace
            };
            (path.to_owned(), wanted(kind, digest(path.as_bytes())))
        }));
        files.insert(
            format!("{}.toml", node.name()),
            wanted(Kind::Replace, config.0.to_string()),
        );
        files.insert(
            TOPOLOGY.into(),
            wanted(Kind::Replace, settings.topology.to_toml()),
        );
        (node.name().to_owned(), files)
    };
    settings.topology.nodes().iter().map(of).collect()
}

impl World {
    fn new() -> Self {
        let settings = settings(IMAGES).unwrap();
        let (files, topology) = (files_of(&settings), &settings.topology);
        let (mut hosts, mut members) = (Hosts::new(), Members::default());
        let list = topology.nodes().iter().map(|node| {
            let new = new_member(topology, node);
            MemberStatus {
                node_id: new.node_id,
                membership: node.role().to_string(),
                client_endpoint: format!("https://{}", new.client_endpoint),
                node: new.node,
                site: new.site,
                peer_endpoint: new.peer_endpoint,
                site_role: new.site_role,
                province: new.province,
                ..Default::default()
            }
        });
        for node in topology.nodes() {
            let mut host = Host {
                program: Some(Default::default()),
                is_running: true,
                is_enabled: true,
                data: Some(Data {
                    cluster: topology.cluster().into(),
                    node: node.id().get(),
                }),
                free_bytes: FREE_MIN,
                ..Host::default()
            };
            for (path, file) in &files[node.name()] {
                let digest = digest(&file.bytes);
                host.files.insert(
                    path.clone(),
                    Installed {
                        keys: vec![digest.clone()],
                        digest,
                    },
                );
                host.texts
                    .insert(path.clone(), String::from_utf8(file.bytes.clone()).unwrap());
            }
            hosts.insert(node.name().into(), Ok(host));
            let status = StatusResponse {
                node_id: node.id().get(),
                members: list.clone().collect(),
                ..Default::default()
            };
            members.leader.get_or_insert(status.clone());
            members.statuses.insert(node.name().into(), status);
        }
        Self {
            settings,
            hosts,
            members,
            files,
            record: None,
            has_master_keys: true,
            scope: Scope::default(),
            package: None,
        }
    }

    fn ask_for(&mut self, more: &str) {
        self.settings = settings(more).unwrap();
        self.files = files_of(&self.settings);
    }

    fn host(&mut self, node: &str) -> &mut Host {
        self.hosts.get_mut(node).unwrap().as_mut().unwrap()
    }

    fn plan(&self) -> Plan {
        self.try_plan().unwrap()
    }

    fn try_plan(&self) -> Result<Plan, DeployError> {
        let survey = Survey {
            settings: &self.settings,
            package: self.package.as_ref(),
            record: self.record.as_ref(),
            has_master_keys: self.has_master_keys,
            hosts: &self.hosts,
            members: &self.members,
        };
        self.scope.check(&self.settings.topology)?;
        Plan::new(&survey, &self.files, &self.scope)
    }

    /// Each node's changes and problems.
    fn lines(&self) -> Vec<String> {
        let nodes = self.plan().nodes.into_iter();
        nodes
            .map(|it| it.changes() + &it.problems.concat())
            .collect()
    }
}

fn bare() -> Host {
    Host {
        program: Some(Default::default()),
        free_bytes: FREE_MIN,
        ..Host::default()
    }
}

#[test]
fn only_a_node_that_is_affected_restarts() {
    let mut world = World::new();
    assert_eq!(world.lines(), ["", "", "", ""]);
    world.ask_for(&format!("{IMAGES}[deploy.nodes.n2]\nlog.level = 'warn'"));
    assert_eq!(world.lines(), ["", "change log.level; restart", "", ""]);
    world.host("n3").is_unconfirmed = true;
    world.host("n4").is_old_program = true;
    assert_eq!(world.lines()[2..], ["restart", "restart"]);
}

#[test]
fn a_change_does_not_start_a_node_that_stopped_with_a_fatal_error() {
    let mut world = World::new();
    let host = world.host("n2");
    (host.is_running, host.has_fatal_error) = (false, true);
    for change in [
        "",
        "[[nodes]]\nid = 5\nname = 'n5'\nsite = 'nghe-an'\nrole = 'learner'",
        "[deploy.nodes.n2]\nlog.level = 'warn'",
    ] {
        world.ask_for(&format!("{IMAGES}{change}"));
        world.hosts.insert("n5".into(), Ok(bare()));
        let step = &world.plan().nodes[1];
        assert!(step.actions.is_empty(), "{change}");
        assert!(step.problems.concat().contains("fatal error"), "{change}");
    }
    world.host("n2").has_failed_start = true;
    assert!(world.plan().nodes[1].actions.contains(&Action::Start));
    world.ask_for(IMAGES);
    assert!(world.plan().nodes[1].actions.is_empty());
}

#[test]
fn a_release_before_the_previous_one_blocks_a_rollout_until_every_node_is_stopped() {
    let mut world = World::new();
    for (version, blocks) in [("0.4.0", false), ("0.3.0", true), ("0.0.0", true)] {
        world.members.statuses.get_mut("n2").unwrap().version = version.into();
        assert_eq!(world.plan().blocked.is_some(), blocks, "{version}");
    }
    // A node that does not respond is judged by its package.
    world.members = Members::default();
    world.host("n4").package = Some("0.3.0".into());
    let reason = world.plan().blocked.unwrap();
    assert!(reason.starts_with("n4 ") && reason.contains("Stop every node"));
    for host in world.hosts.values_mut().flatten() {
        host.is_running = false;
    }
    assert_eq!(world.plan().blocked, None);
}

#[test]
fn a_new_member_restarts_no_node() {
    let mut world = World::new();
    world.ask_for(&format!(
        "{IMAGES}[[nodes]]\nid = 5\nname = 'n5'\nsite = 'nghe-an'\nrole = 'learner'"
    ));
    world.hosts.insert("n5".into(), Ok(bare()));
    let lines = world.lines();
    assert_eq!(lines[..2], ["copy topology.toml", "copy topology.toml"]);
    assert!(lines[4].ends_with("start for the first time; enable at boot; add as a member"));
}

#[test]
fn keys_are_never_lost_and_a_province_gives_up_the_image_key() {
    let mut world = World::new();
    let images = world.host("n1").files["secrets/images.key"].clone();
    world
        .host("n4")
        .files
        .insert("secrets/images.key".into(), images);
    assert_eq!(world.lines()[3], "delete secrets/images.key");
    let mut write = |node: &str, path: &str, text: String| {
        world
            .files
            .get_mut(node)
            .unwrap()
            .get_mut(path)
            .unwrap()
            .bytes = text.into();
    };
    let (old, new) = (digest(b"secrets/images.key"), "0".repeat(64));
    write("n1", "keys/n1.key", new.clone());
    write("n1", "secrets/images.key", format!("{new}\n{old}"));
    write(
        "n2",
        "secrets/images.key",
        format!("{new}\r\n{}\r\n", old.to_uppercase()),
    );
    write("n3", "secrets/images.key", new);
    let lines = world.lines();
    assert_eq!(lines[..2], ["copy secrets/images.key; restart"; 2]);
    assert!(lines[2].starts_with("images.key_file lacks a key"));
}

#[test]
fn a_province_that_has_the_voters_backup_key_is_reported() {
    let mut world = World::new();
    assert!(world.plan().nodes.iter().all(|it| it.warnings.is_empty()));
    let key = world.host("n1").files["secrets/backup.key"].clone();
    world
        .host("n4")
        .files
        .insert("secrets/backup.key".into(), key);
    for path in ["secrets/backup.key", "/etc/banyan/secrets/backup.key"] {
        world.ask_for(&format!(
            "{IMAGES}[deploy.nodes.n4]\nbackup.key_file = '{path}'"
        ));
        let step = world.plan().nodes.remove(3);
        assert!(step.warnings[0].starts_with("it has the voters' backup key"));
        assert!(step.deleted.is_empty() && step.problems.is_empty());
    }
}

#[test]
fn a_provinces_spare_secret_is_deleted_if_the_voters_keep_it_and_reported_otherwise() {
    let [voters, other] =
        [digest(b"secrets/backup.key"), "0".repeat(64)].map(|it| digest(it.as_bytes()));
    for (path, keys, warning) in [
        ("secrets/backup.key", vec![&voters], None),
        (
            "secrets/backup.key",
            vec![&voters, &other],
            Some("voters' backup key"),
        ),
        ("secrets/backup.key", vec![], Some("does not need")),
        ("copy.key", vec![&voters], Some("voters' backup key")),
        ("secrets/old.key", vec![&other], Some("no setting names")),
    ] {
        let mut world = World::new();
        let installed = Installed {
            digest: String::new(),
            keys: keys.into_iter().cloned().collect(),
        };
        world.host("n4").files.insert(path.into(), installed);
        let step = world.plan().nodes.remove(3);
        match warning {
            Some(text) => assert!(step.deleted.is_empty() && step.warnings[0].contains(text)),
            None => assert!(step.deleted == [path] && step.warnings.is_empty()),
        }
    }
}

/// Whatever is lost, silent or out of date, an ID that has run never starts on an empty disk.
#[test]
fn a_member_that_has_run_is_never_started_for_the_first_time() {
    for seed in 0..500 {
        let (mut world, mut random) = (World::new(), StdRng::seed_from_u64(seed));
        for node in ["n1", "n2", "n3", "n4"] {
            let fate = random.random_range(0..5);
            match fate {
                0 => *world.host(node) = bare(),
                1 => (world.host(node).data, world.host(node).is_running) = (None, false),
                2 => world.host(node).is_running = false,
                3 => drop(world.hosts.insert(node.into(), Err("unreachable".into()))),
                _ => continue,
            }
            world.members.statuses.remove(node);
        }
        if world.members.statuses.len() < 2 || random.random() {
            world.members.leader = None;
        }
        world.record = random.random::<bool>().then(Record::default);
        let plan = world.plan();
        let starts = plan
            .nodes
            .iter()
            .any(|it| it.actions.contains(&Action::FirstStart));
        assert!(!starts && !plan.forms_cluster, "seed {seed}");
    }
}

#[test]
fn a_new_cluster_needs_every_voter_but_no_province() {
    let mut world = World::new();
    (world.members, world.has_master_keys) = (Members::default(), false);
    world.hosts.values_mut().for_each(|it| *it = Ok(bare()));
    world.hosts.insert("n4".into(), Err("unreachable".into()));
    let plan = world.plan();
    assert!(plan.forms_cluster && plan.blocked.is_none());
    assert_eq!(plan.never_started, [1, 2, 3, 4].into());
    world.host("n2").skew = 2 * SKEW_MAX;
    assert!(world.plan().blocked.is_some());
}

#[test]
fn a_backup_key_may_be_dropped_only_once_it_no_longer_encrypts() {
    let mut world = World::new();
    let [kept, other] =
        [digest(b"secrets/backup.key"), "0".repeat(64)].map(|it| digest(it.as_bytes()));
    for (node, keys) in [("n1", [&kept, &other]), ("n2", [&other, &kept])] {
        let file = world
            .host(node)
            .files
            .get_mut("secrets/backup.key")
            .unwrap();
        (file.digest, file.keys) = (String::new(), keys.map(String::clone).into());
    }
    let lines = world.lines();
    assert_eq!(lines[0], "copy secrets/backup.key");
    assert!(lines[1].starts_with("backup.key_file lacks a key"));
}

#[test]
fn a_member_is_removed_only_when_named() {
    let mut world = World::new();
    world.members.leader.as_mut().unwrap().members[3].node_id = 9;
    world.hosts.insert("n4".into(), Ok(bare()));
    assert_eq!(world.plan().unlisted[0].outcome, Outcome::Unchanged);
    assert!(world.lines()[3].contains("pass --remove n4"));
    world.scope.remove = vec!["n4".into()];
    assert_eq!(world.plan().unlisted[0].outcome, Outcome::Pending);
    assert!(world.lines()[3].ends_with("add as a member"));
}

#[test]
fn a_removed_members_unit_is_disabled_unless_a_successor_has_its_name() {
    let settings = settings("").unwrap();
    let member = |node_id: u64, node: &str| MemberStatus {
        node_id,
        node: node.into(),
        client_endpoint: "https://[::1]:7000".into(),
        ..Default::default()
    };
    let members = Members {
        leader: Some(StatusResponse {
            members: vec![member(8, "gone"), member(9, "n4")],
            ..Default::default()
        }),
        ..Default::default()
    };
    assert_eq!(members.vacated_host(8, &settings.topology), Some("::1"));
    assert_eq!(members.vacated_host(9, &settings.topology), None);
}

#[test]
fn a_working_member_is_kept_while_its_sites_new_node_is_not_in_service() {
    let mut world = World::new();
    let old = &mut world.members.leader.as_mut().unwrap().members[3];
    (old.node_id, old.node, old.acknowledged_known) = (9, "old".into(), true);
    world.scope.remove = vec!["old".into()];
    world.hosts.insert("n4".into(), Ok(bare()));
    for (new, old) in [
        (Outcome::Done, Outcome::Pending),
        (Outcome::Skipped, Outcome::Skipped),
        (Outcome::Failed, Outcome::Skipped),
    ] {
        let mut plan = world.plan();
        assert_eq!(plan.unlisted[0].outcome, Outcome::Pending);
        plan.nodes[3].outcome = new;
        plan.keep_unreplaced(&world.settings.topology, &world.members);
        assert_eq!(plan.unlisted[0].outcome, old);
    }

    world.hosts.insert("n4".into(), Err("unreachable".into()));
    let kept = world.plan().unlisted.remove(0);
    assert_eq!(kept.outcome, Outcome::Skipped);
    assert!(kept.problems[0].contains("n4 is not in service"));

    // Neither a member that is gone nor one of another site waits for it.
    for (is_heard, site) in [(false, "nghe-an"), (true, "ha-tinh")] {
        let old = &mut world.members.leader.as_mut().unwrap().members[3];
        (old.acknowledged_known, old.site) = (is_heard, site.into());
        assert_eq!(world.plan().unlisted[0].outcome, Outcome::Pending);
    }
}

#[test]
fn a_directory_that_lacks_a_hosts_revocation_or_document_key_is_refused() {
    let (mut world, folder) = (World::new(), tempfile::tempdir().unwrap());
    let (path, topology) = (folder.path().join("pki"), &world.settings.topology);
    let options = banyan_pki::Options {
        directory: &path,
        topology,
        valid_days: 1,
    };
    banyan_pki::create(&options).unwrap();
    let pki = banyan_pki::Directory::open(&path, false).unwrap();
    let read = || {
        let files = ["peer-ca.pem", "crl.pem", "document-keys.json"].into_iter();
        BTreeMap::from_iter(files.filter_map(|file| {
            let text = std::fs::read_to_string(path.join("nodes/n1").join(file)).ok()?;
            Some((format!("pki/nodes/n1/{file}"), text))
        }))
    };
    let mut versions = vec![read()];
    for name in ["centre@central", "registrar@nghe-an", "n3"] {
        pki.revoke(&[name.into()], false).unwrap();
        versions.push(read());
    }
    let first = pki.document_key(false, &[]).unwrap().current;
    pki.document_key(true, &[]).unwrap();
    versions.push(read());
    pki.document_key(false, &[first]).unwrap();
    versions.push(read());

    let common = world.files["n1"].clone();
    let mut is_refused = |installed: &BTreeMap<String, String>, here: &BTreeMap<String, String>| {
        world.host("n1").texts.clone_from(installed);
        let mut files = common.clone();
        files.extend(here.iter().map(|(path, text)| {
            let (kind, bytes) = (Kind::Keep, text.clone().into());
            (path.clone(), Wanted { kind, bytes })
        }));
        world.files.insert("n1".into(), files);
        matches!(world.try_plan(), Err(DeployError::Outdated { .. }))
    };
    for (old, installed) in versions.iter().enumerate() {
        for (new, here) in versions.iter().enumerate() {
            assert_eq!(is_refused(installed, here), new < old, "{old} to {new}");
        }
    }
    let last = versions.last().unwrap();
    for (path, _) in last.iter().filter(|it| !it.0.ends_with("peer-ca.pem")) {
        let mut damaged = last.clone();
        damaged.insert(path.clone(), "damaged".into());
        assert!(is_refused(last, &damaged) && !is_refused(&damaged, last));
    }
    let mut foreign = last.clone();
    foreign.insert("pki/nodes/n1/peer-ca.pem".into(), "another CA".into());
    assert!(!is_refused(&foreign, &versions[0]));

    // A province that has more is skipped, and blocks no other node.
    world.host("n1").texts.clear();
    let list = last["pki/nodes/n1/crl.pem"].clone();
    world
        .host("n4")
        .texts
        .insert("pki/nodes/n4/crl.pem".into(), list);
    assert!(world.lines()[3].contains("the revocation of certificate"));
}

#[test]
fn a_key_is_kept_although_the_hosts_configuration_is_damaged() {
    let mut world = World::new();
    let host = world.host("n1");
    host.texts.insert("n1.toml".into(), "damaged".into());
    host.files.get_mut("secrets/images.key").unwrap().keys = vec!["another".into()];
    assert!(world.lines()[0].starts_with("images.key_file lacks a key"));
}

#[test]
fn an_earlier_release_is_not_installed_while_the_feature_level_is_unknown() {
    let mut world = World::new();
    let package = Package {
        path: Default::default(),
        version: "0.4.0".into(),
        digest: String::new(),
        program: String::new(),
    };
    let level = package.level_max();
    world.package = Some(package);
    for (leader, level, blocks) in [
        ("0.5.0", None, true),
        ("0.5.0", Some(level), false),
        ("0.4.0", None, false),
    ] {
        world.members.leader.as_mut().unwrap().version = leader.into();
        world.members.level = level;
        assert_eq!(world.plan().blocked.is_some(), blocks, "{leader} {level:?}");
    }
}
