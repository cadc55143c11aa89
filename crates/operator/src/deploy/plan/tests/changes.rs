//! Tests of what a plan refuses, holds back and leaves out.

use super::super::super::failures::Offer;
use super::super::super::history::Entry;
use super::*;

const WARN: &str = "log.level = 'warn'\n";

fn package(program: &str) -> Option<Package> {
    Some(Package {
        path: Default::default(),
        version: "99.0.0".into(),
        digest: String::new(),
        program: program.into(),
    })
}

impl World {
    fn outcomes(&self) -> Vec<Outcome> {
        self.plan().nodes.iter().map(|it| it.outcome).collect()
    }

    fn offer(&self) -> Offer<'_> {
        Offer {
            settings: &self.settings,
            package: self.package.as_ref(),
            files: &self.files,
        }
    }

    /// As if the planned change had made this node unhealthy, and had been rolled back.
    fn fail_at(&mut self, index: usize) {
        let (node, plan) = (&self.settings.topology.nodes()[index], self.plan());
        let failures = self.offer().failures(node, &plan.nodes[index], 1);
        self.record.get_or_insert_default().failures = failures;
    }
}

#[test]
fn a_directory_must_have_seen_the_voters_last_rollout() {
    let mut world = World::new();
    assert!(Entry::of(&world.plan(), &Record::default()).is_none());
    world.ask_for(&format!("{IMAGES}{WARN}"));
    let [own, other] = [(); 2].map(|()| Entry::of(&world.plan(), &Record::default()).unwrap());
    assert_eq!(own.generation, other.generation);
    let rollouts = [own.id.clone()].into();
    world.record = Some(Record {
        rollouts,
        ..Record::default()
    });
    world.host("n1").last_rollout = serde_json::to_string(&own).unwrap();
    world.host("n2").last_rollout = "damaged".into();
    assert_eq!(world.outcomes(), [Outcome::Pending; 4]);

    // A province cannot block the others.
    world.host("n4").last_rollout = serde_json::to_string(&other).unwrap();
    assert_eq!(world.outcomes()[2..], [Outcome::Pending, Outcome::Skipped]);
    world.host("n3").last_rollout = serde_json::to_string(&other).unwrap();
    world.scope.only = vec!["n1".into()];
    assert!(matches!(
        world.try_plan(),
        Err(DeployError::Outdated { .. })
    ));
}

#[test]
fn only_selected_nodes_are_planned() {
    use Outcome::{LeftOut, Pending};
    let mut world = World::new();
    world.ask_for(&format!("{IMAGES}{WARN}"));
    world.hosts.insert("n4".into(), Err("unreachable".into()));
    world.scope.skip = vec!["n4".into()];
    assert_eq!(world.outcomes(), [Pending, Pending, Pending, LeftOut]);
    assert!(!world.plan().has_problems());
    world.scope.only = vec!["n2".into()];
    assert_eq!(world.outcomes(), [LeftOut, Pending, LeftOut, LeftOut]);
    for name in ["n4", "n9"] {
        world.scope.only = vec![name.into()];
        assert!(matches!(world.try_plan(), Err(DeployError::Invalid(_))));
    }
    world.scope.only.clear();
    world.scope.skip = vec!["n1".into(), "n2".into()];
    assert!(matches!(world.try_plan(), Err(DeployError::Invalid(_))));
    world.scope.skip = vec!["n4".into()];
    world.ask_for("[[nodes]]\nid = 5\nname = 'n5'\nsite = 'nghe-an'\nrole = 'learner'");
    assert!(matches!(world.try_plan(), Err(DeployError::Invalid(_))));
}

#[test]
fn a_host_that_cannot_write_its_configuration_is_skipped() {
    for (is_read_only, config_free_bytes) in [(true, None), (false, Some(0))] {
        let mut world = World::new();
        world.ask_for(&format!("{IMAGES}{WARN}"));
        let host = world.host("n4");
        (host.is_read_only, host.config_free_bytes) = (is_read_only, config_free_bytes);
        assert_eq!(world.outcomes()[2..], [Outcome::Pending, Outcome::Skipped]);
    }
}

#[test]
fn a_failed_setting_is_held_back_until_it_is_corrected_or_retried() {
    use Outcome::{Pending, Skipped};
    let mut world = World::new();
    world.ask_for(&format!("{IMAGES}{WARN}"));
    world.fail_at(0);
    assert_eq!(world.outcomes(), [Skipped; 4]);
    let own = "log.format = 'json'\n[deploy.nodes.n4]\nlog.level = 'error'";
    world.ask_for(&format!("{IMAGES}{WARN}{own}"));
    assert_eq!(world.outcomes(), [Skipped, Skipped, Skipped, Pending]);
    world.scope.retry = true;
    assert_eq!(world.outcomes(), [Pending; 4]);
    world.scope.retry = false;
    world.ask_for(&format!("{IMAGES}log.level = 'error'"));
    assert_eq!(world.outcomes(), [Pending; 4]);
    let failure = &world.record.as_ref().unwrap().failures[0];
    assert!(!failure.is_kept(world.offer(), false));
}

#[test]
fn a_failed_package_is_remembered_until_it_is_retried() {
    let mut world = World::new();
    world.host("n4").package = Some("98.0.0".into());
    world.package = package("bad");
    assert_eq!(world.plan().nodes[3].fallback.as_deref(), Some("98.0.0"));
    world.fail_at(3);
    assert_eq!(world.outcomes(), [Outcome::Skipped; 4]);
    let failure = world.record.as_ref().unwrap().failures[0].clone();
    assert!(!failure.is_kept(world.offer(), true));
    world.package = package("good");
    assert_eq!(world.outcomes(), [Outcome::Pending; 4]);
    assert!(failure.is_kept(world.offer(), true));
}

#[test]
fn a_rollback_installs_no_package_that_cannot_read_the_data() {
    let mut world = World::new();
    let host = world.host("n1");
    (host.kept_package, host.is_unconfirmed) = (Some("0.4.0".into()), true);
    for (level, falls_back) in [(4, true), (5, false)] {
        world.members.level = Some(level);
        assert_eq!(world.plan().nodes[0].fallback.is_some(), falls_back);
    }
}

#[test]
fn no_voter_gets_a_first_key_that_another_lacks() {
    let mut world = World::new();
    let path = "secrets/backup.key";
    let keys = format!("{}\n{}", "0".repeat(64), digest(path.as_bytes()));
    let mut rotate = |node: &str| {
        let file = world.files.get_mut(node).unwrap().get_mut(path).unwrap();
        file.bytes = keys.clone().into();
        world.plan().nodes.remove(0)
    };
    assert_eq!(rotate("n1").outcome, Outcome::Skipped);
    assert_eq!(rotate("n2").outcome, Outcome::Skipped);
    let step = rotate("n3");
    assert!(step.outcome == Outcome::Pending && step.is_reloaded && step.changes_stores);
}
