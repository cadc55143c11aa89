//! The persons in a history consent to a lender's purpose and withdraw. Queries and the feed must
//! release nothing outside a consent that a small model holds to be live.

use std::collections::{BTreeMap, BTreeSet};

use banyan_consensus::{Clock as _, SystemClock};
use banyan_domain::registers::has_parental_access;
use banyan_domain::{
    CalendarDate, EventKind, MemoryView, PersonId, PersonVersion, Pin, RelationshipRole,
};
use banyan_drill::cluster::LocalCluster;
use banyan_wire::json::{data_value, timestamp};
use banyan_wire::person::person_data_to_wire;
use reqwest::Client;
use serde_json::{Value, json};

use super::events::Events;
use super::readers::{citizen, issued};
use super::town::{Town, links};
use crate::desk::Desk;
use crate::http;
use crate::qcvn::centre;

/// What every history must have had.
const CASES: [&str; 9] = [
    "online",
    "paper",
    "parent",
    "withdrawal",
    "removal",
    "widening",
    "answer",
    "refusal",
    "event",
];
/// Even sent at once, so many stay below a citizen's rate limit and leave room for the portal.
const REQUESTS_MAX: u32 = 8;

struct Consent {
    /// No earlier event may be delivered.
    since: String,
    is_wide: bool,
    parent: Option<PersonId>,
    /// Nothing can have ended it in the background, as a merge or a parent's loss of access may.
    is_certain: bool,
}

pub(super) struct Consents {
    desk: Desk,
    url: String,
    lender: Client,
    /// Each with the number of its requests.
    citizens: BTreeMap<PersonId, (Client, u32)>,
    random: Events,
    commands: u32,
    purpose_version: u32,
    is_wide: bool,
    cursor: Value,
    /// By the record for which each was given.
    given: BTreeMap<PersonId, Consent>,
    withdrawn: BTreeSet<PersonId>,
    ever_given: BTreeSet<PersonId>,
    seen: BTreeMap<&'static str, u32>,
}

impl Consents {
    pub(super) fn new(cluster: &LocalCluster, desk: &Desk, seed: u64) -> Self {
        let kinds = EventKind::grantable().filter(|kind| kind.makes_version());
        let kinds = Vec::from_iter(kinds.map(|kind| kind.label())).join(",");
        desk.types("banyan pki issue lender --role agency --dir cluster/pki")
            .ends_with(0);
        for line in [
            &format!(
                "purpose add loan --title Loan --identity-required false --released name,birth_date \
                 --events {kinds} --event-area all --daily-limit 99999 --miss-limit 99999 \
                 --assurance certificate --paper-consent true"
            ),
            "org add lender --title Lender --purposes loan",
            "org officer add lender --org lender --role agency",
        ] {
            centre(desk, line);
        }
        let (desk, node) = (issued(desk), cluster.topology().node("central-1").unwrap());
        Self {
            url: format!("https://{}/api/v1", node.http_endpoint()),
            lender: http::client(&desk, "lender"),
            desk,
            citizens: BTreeMap::new(),
            random: Events::new(seed),
            commands: 0,
            purpose_version: 1,
            is_wide: false,
            cursor: json!("start"),
            given: BTreeMap::new(),
            withdrawn: BTreeSet::new(),
            ever_given: BTreeSet::new(),
            seen: BTreeMap::new(),
        }
    }

    /// Draws consents of the persons whom a command is about to concern, and of their children.
    pub(super) fn before(&mut self, block: &str, town: &Town, view: &MemoryView) {
        for person in pins_in(block).filter_map(|pin| town.holder(pin)) {
            let child = town.open().find(|child| is_parent(view, person, child));
            match (self.random.below(6), child) {
                (0 | 1, _) => self.give(person, person, town, view),
                (2 | 3, Some(child)) => self.give(person, child, town, view),
                (4, _) => self.give_on_paper(person, town, view),
                _ => {}
            }
        }
    }

    /// Draws ends and changes of the purpose while the command's events are undelivered.
    pub(super) fn after(&mut self, block: &str, town: &Town, view: &MemoryView) {
        for person in town.open() {
            let records = person.all_records();
            let is_shared = records
                .filter(|record| self.ever_given.contains(record))
                .count()
                > 1;
            for record in person.all_records() {
                if let Some(consent) = self.given.get_mut(&record) {
                    consent.is_certain &= !is_shared && consent.parent.is_none();
                }
            }
        }
        self.commands += 1;
        if self.is_wide != (self.commands % 32 >= 24) {
            self.is_wide = !self.is_wide;
            self.purpose_version += 1;
            let more = if self.is_wide { ",sex" } else { "" };
            centre(
                &self.desk,
                &format!("purpose update loan --released name,birth_date{more}"),
            );
            self.note("widening");
        }
        for pin in pins_in(block) {
            if let Some(person) = town.holder(pin).filter(|person| !person.is_closed())
                && person
                    .all_records()
                    .any(|record| self.given.contains_key(&record))
            {
                match self.random.below(8) {
                    0 | 1 => self.withdraw(person, town, view),
                    2 => self.remove(person),
                    _ => {}
                }
            }
            self.query(pin, town, view);
        }
        if self.random.below(2) == 0 {
            self.read_feed(town, view);
        }
    }

    pub(super) fn finish(mut self, town: &Town, view: &MemoryView) {
        self.read_feed(town, view);
        for pin in BTreeSet::from_iter(view.versions().filter_map(|version| version.pin)) {
            self.query(pin, town, view);
        }
        println!("consents: {:?}", self.seen);
        for case in CASES {
            assert!(self.seen.contains_key(case), "the history has no {case}");
        }
    }

    fn note(&mut self, case: &'static str) {
        *self.seen.entry(case).or_default() += 1;
    }

    /// The earliest time from which a live consent covers the person.
    fn live_since(
        &self,
        person: &PersonVersion,
        town: &Town,
        view: &MemoryView,
    ) -> Option<&String> {
        let is_live = |consent: &&Consent| {
            (consent.is_wide || !self.is_wide)
                && consent
                    .parent
                    .is_none_or(|parent| is_parent(view, town.kept(parent), person))
        };
        let all = person
            .all_records()
            .filter_map(|record| self.given.get(&record));
        let since = all.filter(is_live).map(|consent| &consent.since).min();
        since.filter(|_| !self.has_withdrawn(person))
    }

    fn has_withdrawn(&self, person: &PersonVersion) -> bool {
        person
            .all_records()
            .any(|record| self.withdrawn.contains(&record))
    }

    fn post(&self, client: &Client, path: &str, mut body: Value) -> Value {
        body["purpose"] = json!("loan");
        let request = client.post(format!("{}/{path}", self.url));
        let request = request.header("Idempotency-Key", banyan_client::new_key().to_string());
        http::send(http::with_json(request, &body))
            .2
            .parse()
            .unwrap()
    }

    /// Sends a citizen's request about themselves or their child, unless they have sent too many.
    fn ask(
        &mut self,
        caller: &PersonVersion,
        subject: &PersonVersion,
        path: &str,
        mut body: Value,
    ) -> Option<Value> {
        let pin = subject
            .pin
            .filter(|_| !caller.is_closed() && caller.death.is_none())?;
        let new = || (citizen(&self.desk, caller.person), 0);
        let (client, requests) = self.citizens.entry(caller.person).or_insert_with(new);
        *requests += 1;
        let client = (*requests <= REQUESTS_MAX).then(|| client.clone())?;
        (body["organisation"], body["pin"]) = (json!("lender"), json!(pin.as_str()));
        let answer = self.post(&client, path, body);
        println!(
            "{path} by {} for {}: {}",
            caller.person, subject.person, answer["code"]
        );
        Some(answer)
    }

    fn give(
        &mut self,
        caller: &PersonVersion,
        person: &PersonVersion,
        town: &Town,
        view: &MemoryView,
    ) {
        let (since, body) = (now(), json!({"purpose_version": self.purpose_version}));
        let Some(answer) = self.ask(caller, person, "consents/give", body) else {
            return;
        };
        if answer["consent"]["state"] != "live" {
            // The registry does not vouch for every record, and a minor needs a parent.
            let causes = answer["causes"].to_string();
            assert!(
                causes.contains("no_person") || causes.contains("under_age"),
                "{answer}"
            );
            return;
        }
        assert!(person.death.is_none(), "the dead have consented");
        let parent = Some(caller.person).filter(|caller| *caller != person.person);
        self.note(if parent.is_some() { "parent" } else { "online" });
        self.record(person, since, parent, town, view);
    }

    fn give_on_paper(&mut self, person: &PersonVersion, town: &Town, view: &MemoryView) {
        let Some(pin) = person.pin.filter(|_| !person.is_closed()) else {
            return;
        };
        let (since, data) = (now(), data_value(&person_data_to_wire(&person.data)));
        let row = json!({"pin": pin.as_str(), "name": data["name"], "birth_date": data["birth_date"],
            "consent_form": self.random.below(1 << 30).to_string()});
        let answer = self.post(&self.lender, "customers/change", json!({"add": [row]}));
        let outcome = answer["results"][0]["outcome"].as_str();
        println!("paper consent of {}: {outcome:?}", person.person);
        if ["listed", "renewed"].contains(&outcome.unwrap_or_else(|| panic!("{answer}"))) {
            assert!(
                person.death.is_none() && !self.has_withdrawn(person),
                "{answer}"
            );
            self.note("paper");
            self.record(person, since, None, town, view);
        }
    }

    fn record(
        &mut self,
        person: &PersonVersion,
        since: String,
        parent: Option<PersonId>,
        town: &Town,
        view: &MemoryView,
    ) {
        for record in person.all_records() {
            self.withdrawn.remove(&record);
        }
        let consent = Consent {
            since: self
                .live_since(person, town, view)
                .cloned()
                .unwrap_or(since),
            is_wide: self.is_wide,
            parent,
            is_certain: true,
        };
        self.given.insert(person.person, consent);
        self.ever_given.insert(person.person);
        self.query(person.pin.unwrap(), town, view);
    }

    fn withdraw(&mut self, person: &PersonVersion, town: &Town, view: &MemoryView) {
        let parent = town.open().find(|parent| is_parent(view, parent, person));
        let body = json!({"action": "end"});
        let Some(answer) = self.ask(parent.unwrap_or(person), person, "followers/change", body)
        else {
            return;
        };
        assert!(answer["changed"].is_boolean(), "{answer}");
        for record in person.all_records() {
            if self
                .given
                .remove(&record)
                .is_some_and(|consent| consent.is_certain)
            {
                assert_eq!(answer["changed"], true);
                self.withdrawn.insert(record);
                self.note("withdrawal");
            }
        }
    }

    fn remove(&mut self, person: &PersonVersion) {
        let Some(pin) = person.pin else { return };
        println!("removal of {}", person.person);
        let answer = self.post(
            &self.lender,
            "customers/change",
            json!({"remove": [pin.as_str()]}),
        );
        assert!(answer["removals"].is_array(), "{answer}");
        for record in person.all_records() {
            self.given.remove(&record);
        }
        self.note("removal");
    }

    fn query(&mut self, pin: Pin, town: &Town, view: &MemoryView) {
        let body = json!({"pin": pin.as_str(), "consistency": {"linearizable": {}}});
        let answer = self.post(&self.lender, "persons/query", body);
        let holder = town.holder(pin).filter(|person| !person.is_closed());
        let covered = holder.filter(|person| self.live_since(person, town, view).is_some());
        if answer["code"] == "BNY-0210" {
            let mut records = covered.iter().flat_map(|person| person.all_records());
            let is_due = records.any(|record| {
                let consent = self.given.get(&record).filter(|consent| consent.is_certain);
                consent.is_some_and(|consent| consent.is_wide || !self.is_wide)
            });
            assert!(!is_due, "{} is withheld within a consent", pin.as_str());
            self.note("refusal");
        } else {
            assert!(
                covered.is_some(),
                "{} is released outside a consent: {answer}",
                pin.as_str()
            );
            assert!(answer["data"]["name"].is_object(), "{answer}");
            self.note("answer");
        }
    }

    fn read_feed(&mut self, town: &Town, view: &MemoryView) {
        loop {
            let body = json!({"cursor": self.cursor, "consistency": {"linearizable": {}}});
            let mut page = self.post(&self.lender, "events/read", body);
            for event in page["events"]
                .as_array()
                .unwrap_or_else(|| panic!("{page}"))
            {
                assert!(
                    self.may_hear(event, town, view),
                    "outside a consent: {event}"
                );
                if event["data"]["name"].is_object() {
                    self.note("event");
                }
            }
            self.cursor = page["cursor"].take();
            if page["more"] == false {
                return;
            }
        }
    }

    fn may_hear(&self, event: &Value, town: &Town, view: &MemoryView) -> bool {
        let pin = Pin::parse(event["pin"].as_str().unwrap()).ok();
        let versions = view.versions().filter(|version| version.pin == pin);
        let mut records = Vec::from_iter(versions.map(|version| version.person));
        let is_covered = |record: &PersonId| {
            let since = self.live_since(town.kept(*record), town, view);
            since.is_some_and(|since| Some(since.as_str()) <= event["time"].as_str())
        };
        if event["data"]["name"].is_object() {
            return records.iter().any(is_covered);
        }
        // A merge or a parting names the PIN of the other record.
        for tie in [RelationshipRole::KeptRecord, RelationshipRole::ClosedRecord] {
            let linked = records
                .iter()
                .flat_map(|record| links(town.record(*record), tie));
            let linked = Vec::from_iter(linked.map(|link| link.person));
            records.extend(linked);
        }
        match event["kind"] == "ListingEnded" {
            true => records
                .iter()
                .any(|record| self.ever_given.contains(record)),
            false => records.iter().any(is_covered),
        }
    }
}

fn pins_in(block: &str) -> impl Iterator<Item = Pin> {
    let words = block.split(|letter: char| !letter.is_ascii_digit());
    words.filter_map(|word| Pin::parse(word).ok())
}

fn is_parent(view: &MemoryView, parent: &PersonVersion, child: &PersonVersion) -> bool {
    let today = CalendarDate::in_viet_nam(SystemClock.now());
    has_parental_access(view, parent, child, today).unwrap()
}

fn now() -> String {
    timestamp(SystemClock.now().get()).unwrap()
}
