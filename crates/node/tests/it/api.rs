//! A cluster as an integrator sees it: JSON over HTTP, with invented people.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use banyan_domain::{CalendarDate, Timestamp};
use banyan_service::pipeline::clock::{Clock as _, SystemClock};
use serde_json::{Value, json};

use super::cluster::{PATIENCE, TestCluster};
use super::http_edge::{connect_to, send};
use super::roles::leaf;

pub(crate) const CENTRE: &str = "centre/centre/-";
pub(crate) const SECOND: &str = "second/centre/-";
pub(crate) const AUDITOR: &str = "auditor/auditor/-";
pub(crate) const WARD: &str = "vinh/registrar/16681";
pub(crate) const BANK: &str = "bank/agency/-";

pub(crate) fn vinh() -> Value {
    json!({"province": "40", "ward": "16681"})
}

pub(crate) fn ha_noi() -> Value {
    json!({"province": "01", "ward": "00004"})
}

pub(crate) fn name(given: &str) -> Value {
    json!({"family": "Tạ", "middle": "Đình", "given": given})
}

/// `base` with the members of `more`.
pub(crate) fn with(mut base: Value, more: Value) -> Value {
    base.as_object_mut()
        .unwrap()
        .extend(more.as_object().unwrap().clone());
    base
}

pub(crate) fn data(given: &str, born: &str, sex: &str, place: &Value) -> Value {
    json!({"name": name(given), "birth_date": born, "sex": sex, "nationalities": ["VN"],
        "birth_registration_place": place, "permanent_residence": place})
}

/// The date in Viet Nam, so many days from now.
pub(crate) fn day(offset: i64) -> String {
    let time = Timestamp(SystemClock.now_ms() + offset * 86_400_000);
    CalendarDate::in_viet_nam(time).to_string()
}

/// Polls until there is a value.
pub(crate) fn eventually<T>(what: &str, mut look: impl FnMut() -> Option<T>) -> T {
    let begun = Instant::now();
    loop {
        if let Some(found) = look() {
            return found;
        }
        assert!(begun.elapsed() < PATIENCE, "never happened: {what}");
        super::cluster::pause(begun);
    }
}

pub(crate) struct Api {
    pub(crate) cluster: TestCluster,
    numbers: AtomicU64,
}

impl Api {
    pub(crate) fn start(nodes: usize, config: &str) -> Self {
        let cluster = TestCluster::start_unformed(nodes, config).formed();
        cluster.wait_until(0, "the first node leads", |it| it.leader_id == 1);
        Self {
            cluster,
            numbers: AtomicU64::new(1),
        }
    }

    pub(crate) fn number(&self) -> u64 {
        self.numbers.fetch_add(1, Ordering::Relaxed)
    }

    /// A UUIDv4.
    pub(crate) fn key(&self) -> String {
        format!("00000000-0000-4000-8000-{:012x}", self.number())
    }

    /// The whole response. `line` is the method and path, and each header ends with a line break.
    pub(crate) fn raw(
        &self,
        node: usize,
        who: &str,
        line: &str,
        headers: &str,
        body: &str,
    ) -> String {
        let request = format!(
            "{line} HTTP/1.1\r\nHost: node\r\nConnection: close\r\nContent-Type: application/json\r\n\
             {headers}Content-Length: {}\r\n\r\n{body}",
            body.len()
        );
        let leaf = Some(leaf(&format!("client/{who}")));
        self.cluster
            .run(async { send(connect_to(&self.cluster, node, leaf).await, &request).await })
    }

    pub(crate) fn call(&self, node: usize, who: &str, line: &str, body: &Value) -> (u16, Value) {
        let key = body["idempotency_key"]
            .as_str()
            .map_or_else(|| self.key(), String::from);
        let response = self.raw(
            node,
            who,
            line,
            &format!("Idempotency-Key: {key}\r\n"),
            &body.to_string(),
        );
        let body = response.split_once("\r\n\r\n").expect(line).1;
        (
            response[9..12].parse().unwrap(),
            body.parse().unwrap_or_default(),
        )
    }

    pub(crate) fn post(&self, who: &str, path: &str, body: &Value) -> (u16, Value) {
        self.call(0, who, &format!("POST /api/v1{path}"), body)
    }

    pub(crate) fn ok(&self, who: &str, path: &str, body: &Value) -> Value {
        let (status, response) = self.post(who, path, body);
        assert_eq!(status, 200, "{path}: {response}");
        response
    }

    /// A submission, with a legal basis and a document that carry the command.
    pub(crate) fn submission(&self, kind: &str, content: Value) -> Value {
        let (basis, document) = match kind {
            "register_person" => ("collection", "collection_form"),
            "attach_scan" | "save_draft" | "reserve_pin" | "allot_pin" | "application_step" => {
                ("collection", "other")
            }
            "register_birth" => ("birth_registration", "birth_certificate"),
            "record_death" | "record_unidentified_death" => ("civil_status", "death_certificate"),
            "annul_death" | "bar_parent" | "lift_parent_bar" => {
                ("civil_status", "authority_decision")
            }
            "reestablish_pin" | "merge_records" | "part_records" | "merge_with_choices" => {
                ("correction", "authority_decision")
            }
            "register_marriage" | "marry_foreigner" => ("civil_status", "marriage_certificate"),
            "change_directory" | "name_officer" | "reform_units" => {
                ("local_government", "authority_decision")
            }
            "card" => ("identity_card", "other"),
            "approve_application" => ("residence", "residence_form"),
            "revert_event" => ("correction", "court_decision"),
            _ if ["household", "residence", "stay", "_move"]
                .iter()
                .any(|it| kind.ends_with(it)) =>
            {
                ("residence", "residence_form")
            }
            _ if kind.starts_with("end_") => ("court_decision", "court_decision"),
            _ if ["parent", "adoption", "guardian"]
                .iter()
                .any(|it| kind.ends_with(it)) =>
            {
                ("civil_status", "civil_status_extract")
            }
            _ if kind.ends_with("void") => ("correction", "authority_decision"),
            _ => ("correction", "update_form"),
        };
        let document = json!({"kind": document, "number": self.number().to_string()});
        json!({"command": {"office": "C06", "legal_basis": basis, "document": document, kind: content}})
    }

    pub(crate) fn submit(&self, who: &str, kind: &str, content: Value) -> (u16, Value) {
        self.post(who, "/commands", &self.submission(kind, content))
    }

    pub(crate) fn accepts(&self, who: &str, kind: &str, content: Value) -> Value {
        self.ok(who, "/commands", &self.submission(kind, content))
    }

    /// Deletes a record through OSIA, with a decision. The second officer to do so voids it.
    pub(crate) fn delete(&self, who: &str, record: &str) {
        let line = format!("DELETE /osia/pr/v1/persons/{record}?transactionId=1");
        let response = self.raw(
            0,
            who,
            &line,
            "Banyan-Document: authority_decision QD-9\r\n",
            "{}",
        );
        assert_eq!(&response[9..12], "204", "{response}");
    }

    /// Registers a person, and returns the PIN.
    pub(crate) fn person(&self, data: Value) -> String {
        let made = self.accepts(CENTRE, "register_person", json!({"data": data}));
        made["pin"].as_str().unwrap().to_owned()
    }

    pub(crate) fn entry(&self, who: &str, version: u32, entry: Value) -> (u16, Value) {
        self.submit(
            who,
            "change_directory",
            json!({"entry": entry, "expected_version": version}),
        )
    }

    /// A purpose, an organisation and a system that are all called `bank`.
    pub(crate) fn bank(&self, purpose: Value, terms: Value) {
        let usual =
            json!({"title": "Bank", "legal_basis": "Law", "daily_limit": 999, "miss_limit": 99});
        for entry in [
            json!({"purpose": with(usual, purpose), "terms": terms}),
            json!({"organisation": {"title": "Bank", "purposes": ["bank"]}}),
            json!({"officer": {"organisation": "bank", "role": "agency"}}),
        ] {
            assert_eq!(
                self.entry(CENTRE, 0, with(entry, json!({"id": "bank"}))).0,
                200
            );
        }
    }

    /// All pages of the access log or the audit trail.
    pub(crate) fn pages(&self, who: &str, path: &str, mut filter: Value) -> Vec<Value> {
        let mut records = Vec::new();
        loop {
            let page = self.ok(who, path, &filter);
            records.extend(page["records"].as_array().unwrap().clone());
            if page["cursor"].is_null() {
                return records;
            }
            filter["cursor"] = page["cursor"].clone();
        }
    }

    /// The access records that the first node has written so far.
    pub(crate) fn accesses(&self, who: &str, filter: Value) -> Vec<Value> {
        let marker = format!("marker-{}", self.number());
        self.ok(
            &format!("{marker}/centre/-"),
            "/persons/get",
            &json!({"pin": "001099999999"}),
        );
        let arrived = || {
            self.pages(AUDITOR, "/access/list", json!({"principal": marker}))
                .pop()
        };
        eventually("the access records arrive", arrived);
        self.pages(who, "/access/list", filter)
    }
}
