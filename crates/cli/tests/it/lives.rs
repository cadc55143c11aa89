//! The domain's random life histories on real nodes. Every command also goes to a registry in
//! memory, and every reader must agree with that registry's records.

#![expect(clippy::print_stdout, reason = "a failure shows the steps before it")]

mod agencies;
#[path = "../../../domain/tests/it/lives/agency.rs"]
mod agency;
mod consents;
#[path = "../../../domain/tests/it/lives/events.rs"]
mod events;
mod readers;
#[allow(dead_code, reason = "the domain's laws use the rest")]
#[path = "../../../domain/tests/it/lives/town.rs"]
mod town;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use banyan_client::{Client, Contexts, SubmitOptions, new_key};
use banyan_domain::legacy::migrate_to;
use banyan_domain::{
    Command, CommandName, FeatureLevel, PersonId, Pin, Position, Timestamp, View as _,
};
use banyan_drill::cluster::LocalCluster;
use banyan_wire::command::command_to_wire;
use banyan_wire::person::person_data_to_wire;
use banyan_wire::v1;

use self::agencies::Agencies;
use self::consents::Consents;
use self::events::{Events, Step, fields, reversal};
use self::readers::Readers;
use self::town::Town;
use crate::desk::{Desk, Nodes};
use crate::story::Registry;
use crate::upgrade::edit_config;
use crate::words::Given;

const CAPPED: &str = "[node]\nfeature_level_max = 3";
const WITHIN: Duration = Duration::from_secs(60);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_reader_agrees_throughout_a_history() {
    live(1, false).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn every_reader_agrees_throughout_another_history() {
    live(0, false).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_reader_agrees_after_an_upgrade_halfway() {
    live(4, true).await;
}

async fn live(seed: u64, upgrades: bool) {
    let (mut cluster, desk) = Nodes::VoterAndLearners
        .start_with(|cluster| {
            for node in cluster.node_names().iter().filter(|_| upgrades) {
                edit_config(cluster, node, "[node]", CAPPED);
            }
        })
        .await;
    let mut history = History {
        desk: &desk,
        model: Registry::default(),
        town: Town::default(),
        clients: BTreeMap::new(),
        corrected: BTreeSet::new(),
        consents: None,
    };
    if upgrades {
        history.model.tell(&[("given", "feature level 3")]);
    }
    let (mut events, mut readers) = (Events::new(seed), Readers::new(&cluster, &desk));
    let mut agencies = None;
    for step in events.import() {
        history.take(&step).await;
    }
    for number in 1..=100 {
        if number == if upgrades { 51 } else { 1 } {
            history.consents = Some(Consents::new(&cluster, &desk, seed));
        }
        history
            .take(&events.step(&history.town, &history.model.view))
            .await;
        // A node's clock is real, so the date of a planned reform would not stay in the future.
        if seed > 0
            && number > 50
            && let Some(step) = events.amendment(&history.town, &history.model.view)
            && !step.blocks[0].contains("ReformUnits")
        {
            history.take(&step).await;
        }
        if upgrades && number == 50 {
            history.upgrade(&mut cluster).await;
        }
        if number % 5 == 0 && (!upgrades || number >= 50) {
            agencies
                .get_or_insert_with(|| Agencies::new(&cluster, &desk, seed))
                .check(&history.town, &history.model.view);
        }
        if number % 25 == 0 && (!upgrades || number >= 50) {
            println!("seed {seed}, step {number}");
            readers.check(&history.town, &std::mem::take(&mut history.corrected));
        }
    }
    let consents = history.consents.take().unwrap();
    consents.finish(&history.town, &history.model.view);
    readers
        .check_cards(&cluster, &history.clients["centre@central"], &history.town)
        .await;
    readers.finish();
    desk.types("banyan digest && banyan verify").ends_with(0);
    cluster.stop(WITHIN).await.unwrap();
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

struct History<'a> {
    desk: &'a Desk,
    model: Registry,
    town: Town,
    clients: BTreeMap<String, Client>,
    corrected: BTreeSet<PersonId>,
    consents: Option<Consents>,
}

impl History<'_> {
    async fn take(&mut self, step: &Step) {
        // A node needs real images, so `check_cards` makes the applications.
        if step.blocks[0].contains("ApplyForCard") {
            return;
        }
        let (before, mut reversals) = (self.town.clone(), Vec::new());
        for block in &step.blocks {
            if self.send_among_consents(block).await && step.mistaken {
                reversals.extend(reversal(&before, block));
            }
        }
        for block in reversals {
            self.send_among_consents(&block).await;
        }
    }

    async fn send_among_consents(&mut self, block: &str) -> bool {
        if let Some(consents) = &mut self.consents {
            consents.before(block, &self.town, &self.model.view);
        }
        let is_accepted = self.send(block).await;
        if let Some(consents) = &mut self.consents {
            consents.after(block, &self.town, &self.model.view);
        }
        is_accepted
    }

    /// Returns whether the command was accepted. The dry run, the node and the model must agree.
    async fn send(&mut self, block: &str) -> bool {
        println!("{block}");
        let (_, mut envelope) = self.model.next(&Given(&fields(block)));
        // The history has no such event, and the protocol has no version 0.
        if matches!(&envelope.command, Command::RevertEvent(it) if it.event.get() == 0) {
            return false;
        }
        // Only a batch carries the id of an import.
        if let Command::ImportPerson(form, _) = &envelope.command {
            envelope.command = Command::RegisterPerson(form.clone());
        }
        let who = envelope.actor.principal.as_str();
        let client = self.clients.entry(who.to_owned()).or_insert_with(|| {
            let area = who
                .strip_prefix("registrar@")
                .map(|it| format!("--area {it}"));
            if let Some(role) = area.or((who == "third@central").then(|| "--role centre".into())) {
                self.desk
                    .types(&format!("banyan pki issue {who} {role} --dir cluster/pki"))
                    .ends_with(0);
            }
            let contexts = Contexts::load(&readers::issued(self.desk).contexts).unwrap();
            Client::connect(contexts.context(who).unwrap()).unwrap()
        });
        let mut command = command_to_wire(&envelope.head, &envelope.command);
        // The model does not search for namesakes.
        if let Some(v1::command::Kind::AllotPin(allot)) = &mut command.kind {
            allot.distinct = true;
        }
        let submit = async |dry_run| {
            let options = SubmitOptions {
                dry_run,
                deadline: Some(WITHIN),
                ..SubmitOptions::default()
            };
            client
                .submit_with(new_key(), command.clone(), &options)
                .await
                .unwrap()
        };
        let (preview, real) = (submit(true).await, submit(false).await);
        let [predicted, refusal] = [&preview, &real].map(|it| it.rejected().map(|it| &it.code));
        assert_eq!(predicted, refusal, "the dry run");

        let allots = matches!(
            envelope.command.name(),
            CommandName::RegisterBirth | CommandName::AllotPin | CommandName::ReestablishPin
        );
        if let Some(accepted) = real.accepted().filter(|_| allots) {
            // The node drew its own salt. Find one that gives the model the same PIN.
            let pin = Pin::parse(&accepted.pin).unwrap();
            let (bucket, serial) = (pin.bucket(), Some(pin.serial()));
            envelope.salt = (0..u64::MAX)
                .find(|salt| bucket.serials(*salt).next() == serial)
                .unwrap();
        }
        envelope.key = new_key();
        let result = self
            .model
            .decide(Timestamp(real.outcome.time_ms), &envelope)
            .outcome
            .result;
        assert_eq!(
            result.is_ok(),
            refusal.is_none(),
            "{result:?} in memory, {refusal:?} on the node"
        );
        let town = self.town.refreshed(&self.model.view);
        // A dry run does not draw the new PIN, and hides other areas from a registrar.
        if let Some(predicted) = preview
            .accepted()
            .filter(|_| !allots && envelope.actor.role.area().is_none())
        {
            check_effects(
                &predicted.effects.clone().unwrap_or_default(),
                &self.town,
                &town,
            );
        }
        if let Some(made) = real.accepted()
            && envelope.command.name() == CommandName::CorrectPerson
        {
            self.corrected.insert(PersonId(made.person_id));
        }
        self.town = town;
        result.is_ok()
    }

    async fn upgrade(&mut self, cluster: &mut LocalCluster) {
        let nodes = cluster.node_names();
        cluster.stop_nodes(&nodes, WITHIN).await.unwrap();
        for node in &nodes {
            edit_config(cluster, node, CAPPED, "[node]");
            cluster.start_node(node).unwrap();
        }
        cluster.wait_caught_up(&nodes, WITHIN).await.unwrap();
        self.desk.types("banyan upgrade finalize").ends_with(0);
        let view = &mut self.model.view;
        for level in (4..=FeatureLevel::LATEST.0).map(FeatureLevel) {
            let persons = 1..view.counters().unwrap().next_person;
            view.absorb(migrate_to(level, view, Position::default(), persons).unwrap());
            view.set_level(level);
        }
        self.town = self.town.refreshed(view);
    }
}

/// A dry run lists every record whose data changes, with the new values.
fn check_effects(effects: &v1::Effects, before: &Town, after: &Town) {
    for (old, new) in before.records.iter().zip(&after.records) {
        let mut predicted = effects.records.iter().filter_map(|it| it.after.as_ref());
        let data = match predicted.find(|it| it.person_id == new.person.get()) {
            Some(it) => it.data.clone(),
            None => Some(person_data_to_wire(&old.data)),
        };
        assert!(
            data == Some(person_data_to_wire(&new.data)),
            "the dry run, person {}",
            new.person
        );
    }
}
