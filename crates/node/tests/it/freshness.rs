//! What a cut-off province answers: each operation keeps the freshness that its row declares.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use banyan_service::pipeline::operation::access::ADMINISTER;
use banyan_service::pipeline::operation::{Freshness, Operation as _, ROWS, Row};
use banyan_wire::errors::{Code, Kind};
use banyan_wire::v1::{self, call_answer::Answer};
use serde_json::{Value, json};

use super::api::{Api, BANK, CENTRE, data, eventually, vinh, with};
use super::cluster::{PATIENCE, TestCluster};
use super::roles::{CALLERS, leaf, populate, post, table, unary};

const AGENCY: &str = "agency/agency/-";
const LEARNER: usize = 3;
const BOUND: Duration = Duration::from_secs(30);
/// A call that goes to the leader waits for its whole timeout.
const BRIEFLY: Duration = Duration::from_secs(1);

fn allowing_a_week(body: &Value) -> Value {
    let week = json!({"consistency": {"local": {"max_staleness_ms": 604_800_000}}});
    with(body.clone(), week)
}

/// Cuts the learner off once it has everything. Returns a session token that it meets.
fn cut_off(api: &Api) -> Value {
    let latest = json!({"pin": "001099999999", "consistency": {"linearizable": {}}});
    let token = eventually("the learner is current", || {
        let (status, mut read) = api.call(LEARNER, CENTRE, "POST /api/v1/persons/get", &latest);
        (status == 200).then(|| read["as_of"]["token"].take())
    });
    let node = api.cluster.nodes[LEARNER].as_ref().unwrap();
    node.links().unwrap().cut(1..=3, 1..=3);
    eventually("the learner notices", || {
        node.service().unwrap().is_cut_off().then_some(())
    });
    token
}

struct Sample {
    path: &'static str,
    body: Value,
    /// The first role that may call it.
    identity: &'static str,
    row: &'static Row,
}

impl Sample {
    fn ask(&self, cluster: &TestCluster, body: &Value, timeout: Duration) -> Answer {
        let call = banyan_http::parse(self.path, body.to_string().as_bytes()).unwrap();
        let identity = cluster.pki.identity(&leaf(self.identity));
        let channel = cluster.run(cluster.channel(LEARNER, identity));
        cluster.run(Box::pin(unary(channel, call, Some(timeout))))
    }

    fn refusal(&self, cluster: &TestCluster, body: &Value, timeout: Duration) -> Option<Code> {
        match self.ask(cluster, body, timeout) {
            Answer::Error(detail) => Some(detail.known_code().unwrap()),
            _ => None,
        }
    }

    fn assert_cannot_confirm(&self, cluster: &TestCluster, body: &Value) {
        let Answer::Error(detail) = self.ask(cluster, body, PATIENCE) else {
            panic!("{} answered {body}", self.path);
        };
        assert_eq!(detail.known_code(), Some(Code::TooStale), "{}", self.path);
        assert!(detail.message.contains("is cut off"), "{}", detail.message);
    }

    fn assert_needs_current_data(&self, cluster: &TestCluster) {
        match self.row.name {
            "IssueDocument" => self.assert_cannot_confirm(cluster, &self.body),
            "IssueConfirmation" => {
                self.assert_cannot_confirm(cluster, &self.body);
                self.assert_cannot_confirm(cluster, &allowing_a_week(&self.body));
            }
            "VerifyDocument" => {
                let Answer::VerifyDocument(it) = self.ask(cluster, &self.body, PATIENCE) else {
                    panic!("the signature was not checked");
                };
                assert_eq!(it.validity(), v1::DocumentValidity::Authentic);
            }
            name => {
                let code = self.refusal(cluster, &self.body, BRIEFLY);
                assert_eq!(
                    code.map(Code::kind),
                    Some(Kind::Unavailable),
                    "{name}: {code:?}"
                );
            }
        }
    }
}

/// The samples of `roles`, with a real code and without dry runs.
fn samples(cluster: &TestCluster) -> Vec<Sample> {
    let pin = cluster.run(Box::pin(populate(cluster)));
    let person = json!({"pin": pin});
    let issued = cluster.run(post(cluster, CALLERS[0].1, "/confirmations/issue", &person));
    let sample = |(path, mut body, allowed): (&'static str, Value, &'static str)| {
        let who = allowed.split(' ').next()?;
        let identity = CALLERS.iter().find(|it| it.0 == who)?.1;
        body.as_object_mut().unwrap().remove("dry_run");
        if let Some(code) = body.get_mut("code") {
            code.clone_from(&issued["code"]);
        }
        let row = banyan_http::parse(path, body.to_string().as_bytes())
            .unwrap()
            .row();
        // A stale node cannot know that an agency is suspended, so it tells none about a person.
        let is_for_agencies = allowed.split(' ').any(|it| it == "agency");
        let impersonal = ["WhoAmI", "GetUnits", "ListReforms", "GetDocumentKeys"];
        if is_for_agencies && !impersonal.contains(&row.name) {
            assert_ne!(row.freshness, Freshness::Any, "{path}");
        }
        Some(Sample {
            path,
            body,
            identity,
            row,
        })
    };
    table(&pin).into_iter().filter_map(sample).collect()
}

#[test]
fn every_operation_keeps_its_declared_freshness_in_a_cut_off_province() {
    let (config, _folders) = super::cards::image_store();
    let api = Api::start(4, &config);
    let cluster = &api.cluster;
    let samples = samples(cluster);
    let covered = BTreeSet::from_iter(samples.iter().map(|it| it.row.name));
    for row in ROWS.iter().filter(|row| !covered.contains(row.name)) {
        assert_eq!(row.access, ADMINISTER, "{} has no sample", row.name);
    }
    let declared = |freshness| {
        samples
            .iter()
            .filter(move |it| it.row.freshness == freshness)
    };
    let pin = api.person(data("An", "1990-01-01", "male", &vinh()));
    api.bank(
        json!({"released": ["life_status"]}),
        json!({"max_staleness_seconds": 2}),
    );
    let query = json!({"purpose": "bank", "pin": pin});
    api.ok(BANK, "/persons/query", &query);
    let consent = json!({"organisation": "finance", "purpose": "loan", "purpose_version": 1});
    api.ok("citizen-3/citizen/-", "/consents/give", &consent);
    let under_consent = [
        (
            "POST /api/v1/persons/query",
            json!({"purpose": "loan", "pin": pin}),
        ),
        ("POST /api/v1/events/read", json!({"purpose": "loan"})),
    ];
    for (line, body) in &under_consent {
        assert_eq!(api.call(0, AGENCY, line, body).0, 200, "{line}");
    }
    let session = json!({"consistency": {"session": {"token": cut_off(&api)}}});
    let since = Instant::now();

    // A caller cannot widen the bound of a purpose. Noticing the cut took longer than that bound.
    for body in [allowing_a_week(&query), query] {
        let (status, problem) = api.call(LEARNER, BANK, "POST /api/v1/persons/query", &body);
        assert_eq!((status, &problem["title"]), (503, &json!("TOO_STALE")));
    }

    for sample in declared(Freshness::Current) {
        sample.assert_needs_current_data(cluster);
    }
    // Only real time tests the default bound. The calls above have used most of it.
    std::thread::sleep(BOUND.saturating_sub(since.elapsed()));
    // Other purposes let a caller allow a week. This consent may have been withdrawn meanwhile.
    for (line, body) in &under_consent {
        let (status, problem) = api.call(LEARNER, AGENCY, line, &allowing_a_week(body));
        assert_eq!(
            (status, &problem["title"]),
            (503, &json!("TOO_STALE")),
            "{line}"
        );
    }
    for sample in declared(Freshness::Vouches) {
        sample.assert_cannot_confirm(cluster, &sample.body);
        sample.assert_cannot_confirm(cluster, &with(sample.body.clone(), session.clone()));
        let code = sample.refusal(cluster, &allowing_a_week(&sample.body), PATIENCE);
        // The sample's application does not exist.
        let missing = (sample.path == "/applications/get").then_some(Code::ApplicationRefused);
        assert_eq!(code, missing, "{}", sample.path);
    }
    let queue = api.call(
        LEARNER,
        CENTRE,
        "POST /api/v1/applications/list",
        &json!({}),
    );
    assert_eq!(queue.0, 200, "{}", queue.1);
    for sample in declared(Freshness::Any) {
        let code = sample.refusal(cluster, &sample.body, PATIENCE);
        // The sample's item is in no outbox.
        let is_missing =
            |it: Code| sample.path.starts_with("/outbox") && it.kind() < Kind::Unavailable;
        assert!(code.is_none_or(is_missing), "{}: {code:?}", sample.path);
    }
}
