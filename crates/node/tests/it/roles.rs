//! Every operation, by every role, over every transport: equal decisions and access records.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use banyan_issuance::images::{capture, generated};
use banyan_issuance::requests::{command, step};
use banyan_service::pipeline::operation::access::ADMINISTER;
use banyan_service::pipeline::operation::{Operation as _, ROWS};
use banyan_wire::errors;
use banyan_wire::v1::access_log_client::AccessLogClient;
use banyan_wire::v1::cards_client::CardsClient;
use banyan_wire::v1::registry_client::RegistryClient;
use banyan_wire::v1::{self, CardGround, CardStep, call::Method, call_answer::Answer};
use http::uri::PathAndQuery;
use serde_json::{Value, json};
use tonic::transport::Channel;
use tonic_prost::ProstCodec;

use super::certificates::{CLUSTER, Leaf, Signer};
use super::cluster::TestCluster;
use super::http_edge::{connect, send};
use super::many::accepted_pins;
use super::people::{self, HA_NOI};

/// The person lives in Hà Nội and is citizen 1.
pub(crate) const CALLERS: [(&str, &str); 9] = [
    ("centre", "client/centre/centre/-"),
    ("home", "client/home/registrar/01"),
    ("away", "client/away/registrar/40"),
    ("auditor", "client/auditor/auditor/-"),
    ("planner", "client/planner/planner/-"),
    ("agency", "client/agency/agency/-"),
    ("self", "client/citizen-1/citizen/-"),
    ("stranger", "client/citizen-2/citizen/-"),
    ("operator", "operator/operator"),
];
const OFFICES: &str = "centre home away";
const TRACKING: &str = "Q-7K3M-9XWD-2HRT-B5NC";
const USERS: &str = "centre home away auditor planner agency self stranger";

/// Path, request, and the callers who get a response. All others must be denied.
#[rustfmt::skip]
pub(crate) fn table(pin: &str) -> Vec<(&'static str, Value, &'static str)> {
    let (person, none) = (|| json!({"pin": pin, "purpose": "tax"}), || json!({}));
    let write = json!({"dry_run": true, "idempotency_key": key(99), "command": {
        "office": "C06", "legal_basis": "correction", "document": {"kind": "other", "number": "1"},
        "request_correction": {"pin": pin, "text": "Wrong date"},
    }});
    let forged = json!({"idempotency_key": key(98), "command": {
        "office": "C06", "legal_basis": "identity_card", "document": {"kind": "other", "number": "1"},
        "card": {"pin": pin, "card": 1, "step": "record_screening", "result": {"round": 1}},
    }});
    let portrait = banyan_wire::json::token(&generated(2)[13].content);
    let image = json!({"card": 1, "round": 2, "images": [{"position": "portrait", "content": portrait}]});
    let death = json!({"record_death": {"pin": "001099999999", "death": {"kind": "deceased", "date": "2020-01-01"}}});
    let filing = json!({"procedure": "death", "command": death, "place": {"province": "01", "ward": "00004"}});
    let application = "A-7K3M-9XWD-2HRT-B5NC";
    vec![
        ("/commands", write.clone(), "centre home self"),
        ("/commands/batch", json!({"submissions": [write]}), OFFICES),
        ("/persons/get", person(), "centre home away self"),
        ("/persons/get", json!({"pin": "001099999999"}), OFFICES),
        ("/persons/batch-get", json!({"pins": [pin]}), OFFICES),
        ("/persons/find", person(), OFFICES),
        ("/persons/history", person(), OFFICES),
        ("/persons/scan", none(), "centre"),
        ("/queues/list", json!({"queue": "open", "count": ["tasks"]}), OFFICES),
        ("/persons/query", person(), "agency"),
        ("/biometrics/verify", json!({"pin": pin, "purpose": "tax", "images": search()["images"]}), "agency"),
        ("/biometrics/approve", json!({"idempotency_key": key(97), "officer": "chief", "search": search()}), "agency"),
        ("/biometrics/identify", search(), "agency"),
        ("/residence/get", person(), "centre home self"),
        ("/documents/issue", json!({"kind": "pin-notice", "pin": pin}), "centre home self"),
        ("/documents/verify", json!({"code": "CODE"}), USERS),
        ("/documents/children", none(), "self stranger"),
        ("/documents/bars", json!({"pin": pin}), "centre home"),
        ("/documents/keys", none(), USERS),
        ("/confirmations/issue", person(), "centre home self"),
        ("/confirmations/verify", json!({"code": "CODE"}), OFFICES),
        ("/corrections/list", person(), "centre home self"),
        ("/attachments/put", json!({"pin": pin, "content": portrait}), "centre home"),
        ("/attachments/list", person(), "centre home"),
        ("/attachments/get", json!({"pin": pin, "id": "0".repeat(32)}), "centre home"),
        ("/applications/file", json!({"dry_run": true, "idempotency_key": key(96), "pin": pin, "purpose": "tax", "filing": filing}), "agency self"),
        ("/applications/answer", json!({"idempotency_key": key(95), "pin": pin, "purpose": "tax", "id": application, "action": "agree"}), "agency self"),
        ("/applications/decide", json!({"dry_run": true, "idempotency_key": key(94), "id": application, "action": "refuse", "note": "No", "expected_version": 1}), OFFICES),
        ("/applications/list", person(), "agency centre home away self"),
        ("/applications/get", json!({"id": application, "pin": pin, "purpose": "tax"}), "agency centre home away self"),
        ("/applications/scans/put", json!({"pin": pin, "purpose": "tax", "content": portrait}), "agency self"),
        ("/applications/files/get", json!({"id": application, "purpose": "tax"}), "centre home away agency self stranger"),
        ("/applications/report", none(), "centre home away planner"),
        ("/imports/list", none(), OFFICES),
        ("/outbox/list", none(), "centre home away operator"),
        ("/outbox/get", json!({"tracking": TRACKING}), "centre home away operator"),
        ("/outbox/get", json!({"tracking": TRACKING, "slip": true}), OFFICES),
        ("/outbox/retry", json!({"tracking": TRACKING}), "home away"),
        ("/outbox/withdraw", json!({"tracking": TRACKING, "reason": "Twice"}), "home away"),
        ("/moves/list", json!({"list": "to_confirm"}), OFFICES),
        ("/drafts/list", json!({"kind": "person"}), OFFICES),
        ("/units/count", none(), OFFICES),
        ("/units/get", none(), USERS),
        ("/units/reforms", none(), USERS),
        ("/events/read", json!({"purpose": "tax", "cursor": "start"}), "agency"),
        ("/subscriptions/list", none(), "centre auditor agency"),
        ("/subscriptions/change", json!({"action": "remove", "organisation": "finance", "id": "a"}), "centre agency"),
        ("/topics/change", json!({"action": "create", "topic": "a"}), "agency"),
        ("/customers/change", json!({"purpose": "tax", "add": [{"pin": pin}]}), "agency"),
        ("/customers/list", json!({"purpose": "tax", "organisation": "finance"}), "agency centre auditor"),
        ("/followers/list", person(), "centre auditor self"),
        ("/followers/change", json!({"action": "allow", "organisation": "finance", "purpose": "tax"}), "self stranger"),
        ("/consents/give", json!({"dry_run": true, "idempotency_key": key(93), "organisation": "finance", "purpose": "loan", "purpose_version": 1}), "self stranger"),
        ("/consents/redeem", json!({"idempotency_key": key(92), "code": "CODE", "redirect_uri": "https://bank.example/", "code_verifier": "v".repeat(43)}), "agency"),
        ("/whoami", none(), USERS),
        ("/statistics", none(), "centre home away planner"),
        ("/statistics/monthly", json!({"unit": "01", "year": 2026, "month": 1}), "centre home"),
        ("/cards/get", person(), "centre home self"),
        ("/cards/status", person(), OFFICES),
        ("/cards/list", none(), OFFICES),
        ("/cards/stats", none(), OFFICES),
        ("/cards/images/put", image, "centre home"),
        ("/cards/images/get", json!({"card": 1, "positions": ["portrait"]}), "centre home"),
        ("/cards/images/collect", json!({"page": 1, "dry_run": true}), "centre"),
        ("/cards/verify-holder", json!({"pin": pin, "serial": 101, "office": "C06", "reason": "worn"}), "centre home"),
        ("/biometrics/reviews", person(), "centre"),
        ("/biometrics/status", none(), "centre home away operator"),
        ("/commands", forged, ""),
        ("/directory/list", json!({"kind": "purpose"}), "centre auditor"),
        ("/access/list", person(), "centre auditor self"),
        ("/access/verify", none(), "centre auditor"),
        ("/audit/list", person(), "centre auditor"),
        ("/cluster/overview", none(), "operator"),
    ]
}

fn search() -> Value {
    let print =
        banyan_wire::json::token(include_bytes!("../../../fingerprint/tests/synthetic.wsq"));
    json!({"purpose": "tax", "case_number": "1", "images": [{"content": print}]})
}

fn key(number: u64) -> String {
    people::key(number)
        .iter()
        .map(|byte| format!("{byte:02x}"))
        .collect()
}

pub(crate) fn leaf(identity: &str) -> Leaf {
    let signer = if identity.starts_with("operator") {
        Signer::Operator
    } else {
        Signer::Client
    };
    Leaf::new(&[&format!("banyan://{CLUSTER}/{identity}")], signer)
}

macro_rules! unary {
    (routed { $($service:ident { $(
        #[$doc:meta] $name:ident($request:ident) -> $response:ident
            = $handler:ident in $($module:ident)::+: $($column:tt),+;
    )+ })+ } administration $rest:tt) => {
        #[allow(clippy::cognitive_complexity, reason = "one arm for each operation")]
        pub(crate) async fn unary(channel: Channel, call: Method, timeout: Option<Duration>) -> Answer {
            let path = PathAndQuery::from_static(call.row().path);
            let mut client = tonic::client::Grpc::new(channel);
            client.ready().await.unwrap();
            let result = match call {
                $($(Method::$name(it) => client.unary(timed(it, timeout), path, ProstCodec::default())
                    .await.map(|it| Answer::$name(it.into_inner())),)+)+
            };
            result.unwrap_or_else(|status| Answer::Error(detail_of(&status)))
        }
    };
}
banyan_wire::operations!(unary);

fn timed<T>(message: T, timeout: Option<Duration>) -> tonic::Request<T> {
    let mut request = tonic::Request::new(message);
    if let Some(timeout) = timeout {
        request.set_timeout(timeout);
    }
    request
}

fn detail_of(status: &tonic::Status) -> v1::ErrorDetail {
    errors::from_status(status).unwrap_or_else(|| {
        // The caller's own timer fired.
        assert_eq!(status.code(), tonic::Code::Cancelled, "{status:?}");
        v1::ErrorDetail::new(errors::Code::DeadlineExceeded, "no response in time")
    })
}

async fn streamed(channel: Channel, call: Method) -> Answer {
    let calls = tokio_stream::once(v1::Call {
        id: 1,
        timeout_ms: 0,
        method: Some(call),
    });
    let answers = RegistryClient::new(channel).calls(calls).await.unwrap();
    answers
        .into_inner()
        .message()
        .await
        .unwrap()
        .unwrap()
        .answer
        .unwrap()
}

pub(crate) async fn post(cluster: &TestCluster, identity: &str, path: &str, body: &Value) -> Value {
    let (key, body) = (
        body["idempotency_key"].as_str().unwrap_or("-"),
        body.to_string(),
    );
    let request = format!(
        "POST /api/v1{path} HTTP/1.1\r\nHost: node\r\nConnection: close\r\nIdempotency-Key: {key}\r\n\
         Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{body}",
        body.len()
    );
    let response = send(connect(cluster, Some(leaf(identity))).await, &request).await;
    response
        .split_once("\r\n\r\n")
        .expect(path)
        .1
        .parse()
        .unwrap()
}

fn error_code(answer: Answer) -> Option<String> {
    match answer {
        Answer::Error(detail) => Some(detail.code),
        Answer::Submit(it) => match it.outcome?.result? {
            v1::outcome::Result::Rejected(it) => Some(it.code),
            v1::outcome::Result::Accepted(_) => None,
        },
        _ => None,
    }
}

/// Two persons, a captured card file and an agency with purposes. Returns the first PIN.
pub(crate) async fn populate(cluster: &TestCluster) -> String {
    let mut registry = cluster.centre(0).await;
    let persons = [1, 2].map(|number| people::register(number, HA_NOI));
    let pin = accepted_pins(&mut registry, 1, persons).await.remove(0);
    let apply = v1::CardCommand {
        ground: CardGround::FirstIssue.into(),
        ..step(&pin, CardStep::Apply)
    };
    registry
        .submit(people::submission(10, command("C06", "1", apply)))
        .await
        .unwrap();
    let images = generated(1);
    let capture = v1::CardCommand {
        card: 1,
        capture: Some(capture(1, &images)),
        ..step(&pin, CardStep::Capture)
    };
    let mut cards = CardsClient::new(cluster.channel(0, cluster.pki.centre()).await);
    cards
        .put_card_images(v1::PutCardImagesRequest {
            card: 1,
            round: 1,
            images,
        })
        .await
        .unwrap();
    registry
        .submit(people::submission(11, command("C06", "1", capture)))
        .await
        .unwrap();
    let purpose = json!({"title": "Tax", "legal_basis": "Law", "daily_limit": 9, "miss_limit": 9,
        "biometric_verify": true, "biometric_identify": true,
        "feed": {"kinds": ["PersonRegistered"], "area": "all", "daily_limit": 9}});
    for (number, entry) in (20..).zip([
        json!({"id": "tax", "purpose": purpose, "terms": {"customers_only": true, "listing_days": 365, "files_applications": true}}),
        json!({"id": "loan", "purpose": {"title": "Loan", "released": ["name"], "daily_limit": 9, "miss_limit": 9}, "terms": {"assurance": ["certificate"]}}),
        json!({"id": "finance", "organisation": {"title": "Finance", "purposes": ["loan", "tax"]}}),
        json!({"id": "agency", "officer": {"organisation": "finance", "role": "agency"}}),
        json!({"id": "chief", "officer": {"organisation": "finance", "role": "agency"}}),
    ]) {
        let body = json!({"idempotency_key": key(number), "command": {
            "office": "C06", "legal_basis": "local_government", "change_directory": {"entry": entry},
            "document": {"kind": "authority_decision", "number": "1"},
        }});
        let response = post(cluster, CALLERS[0].1, "/commands", &body).await;
        assert_eq!(response["version"], 1, "{response}");
    }
    let approval = json!({"idempotency_key": key(30), "officer": "agency", "search": search()});
    let response = post(
        cluster,
        "client/chief/agency/-",
        "/biometrics/approve",
        &approval,
    )
    .await;
    assert!(response["expires"].is_string(), "{response}");
    pin
}

/// Returns the scan's id.
async fn attach_scan(cluster: &TestCluster, pin: &str) -> Value {
    let content = banyan_wire::json::token(&generated(1)[13].content);
    let file = json!({"pin": pin, "content": content});
    let stored = post(cluster, CALLERS[0].1, "/attachments/put", &file).await;
    let body = json!({"idempotency_key": key(31), "command": {
        "office": "C06", "legal_basis": "collection", "document": {"kind": "other", "number": "1"},
        "attach_scan": {"pin": pin, "upload": stored["upload"]},
    }});
    post(cluster, CALLERS[0].1, "/commands", &body).await;
    stored["id"].clone()
}

/// The access records so far, without the fields that differ between runs.
async fn access_records(cluster: &TestCluster, pin: &str) -> Vec<String> {
    // Any node may have led, so each journal gets a last record.
    for node in 0..cluster.nodes.len() {
        let channel = cluster
            .channel(node, cluster.pki.registrar("last", HA_NOI))
            .await;
        let request = v1::GetHistoryRequest {
            pin: pin.into(),
            ..Default::default()
        };
        RegistryClient::new(channel)
            .get_history(request)
            .await
            .unwrap();
    }
    let mut log = AccessLogClient::new(cluster.channel(0, cluster.pki.centre()).await);
    let deadline = Instant::now() + Duration::from_secs(60);
    loop {
        let request = v1::ListAccessRequest {
            limit: 1_000,
            ..Default::default()
        };
        let records = log.list_access(request).await.unwrap().into_inner().records;
        if records.iter().filter(|it| it.principal == "last").count() == cluster.nodes.len() {
            let records = records.into_iter().filter(|it| !it.principal.contains('@'));
            let mut lines: Vec<_> = records
                .map(|it| {
                    [
                        it.principal,
                        it.organisation,
                        it.operation,
                        it.purpose,
                        it.outcome,
                        it.persons.to_string(),
                    ]
                    .join("/")
                })
                .collect();
            lines.sort();
            return lines;
        }
        assert!(Instant::now() < deadline, "the records did not arrive");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

async fn decisions(cluster: &TestCluster, transport: &str) -> Vec<String> {
    let pin = populate(cluster).await;
    let issued = post(
        cluster,
        CALLERS[0].1,
        "/confirmations/issue",
        &json!({"pin": pin}),
    )
    .await;
    let mut table = table(&pin);
    let id = attach_scan(cluster, &pin).await;
    table
        .iter_mut()
        .find(|it| it.0 == "/attachments/get")
        .unwrap()
        .1["id"] = id;
    for code in table
        .iter_mut()
        .filter_map(|(_, body, _)| body.get_mut("code"))
    {
        code.clone_from(&issued["code"]);
    }
    let (mut lines, mut wrong, mut covered) = (Vec::new(), Vec::new(), BTreeSet::new());
    for (who, identity) in CALLERS {
        let channel = cluster
            .channel(0, cluster.pki.identity(&leaf(identity)))
            .await;
        for (path, body, allowed) in &table {
            let call = banyan_http::parse(path, body.to_string().as_bytes()).expect(path);
            covered.insert(call.row().name);
            let code = match transport {
                "http" => {
                    let response = post(cluster, identity, path, body).await;
                    let code = response["code"].as_str().map(String::from);
                    code.filter(|_| response["status"].is_number())
                }
                // Operators cannot open a stream.
                "stream" if who != "operator" => {
                    error_code(Box::pin(streamed(channel.clone(), call)).await)
                }
                _ => error_code(Box::pin(unary(channel.clone(), call, None)).await),
            };
            let denials = [
                errors::Code::NotAuthorised,
                errors::Code::OperatorOnly,
                errors::Code::NotAllowedAtDecision,
            ];
            let is_right = match allowed.split(' ').any(|it| it == who) {
                // Only an authorised caller learns that a matcher, item, application or code
                // is missing.
                true => code.as_deref().is_none_or(|it| {
                    [
                        errors::Code::MatchingOff,
                        errors::Code::OutboxItemNotFound,
                        errors::Code::ApplicationRefused,
                        errors::Code::ConsentRefused,
                    ]
                    .map(errors::Code::label)
                    .contains(&it)
                }),
                false => denials.iter().any(|it| code.as_deref() == Some(it.label())),
            };
            let line = format!("{who} {path} {code:?}");
            wrong.extend((!is_right).then(|| line.clone()));
            lines.push(line);
        }
        // The remaining operations exist only as unary gRPC; `authorisation` covers the operator.
        for row in ROWS
            .iter()
            .filter(|row| !covered.contains(row.name) && who != "operator")
        {
            assert_eq!(row.access, ADMINISTER, "{} is not in the table", row.name);
            let status = super::authorisation::call(channel.clone(), row.path)
                .await
                .unwrap_err();
            assert_eq!(errors::from_status(&status).unwrap().code, "BNY-0205");
        }
    }
    assert!(wrong.is_empty(), "{transport}: {wrong:#?}");
    lines.extend(access_records(cluster, &pin).await);
    lines
}

#[test]
fn every_transport_gives_every_role_the_same_decisions_and_access_records() {
    let [grpc, stream, http] = ["grpc", "stream", "http"].map(|transport| {
        let (config, _folders) = super::cards::image_store();
        let cluster = TestCluster::start_unformed(3, &config).formed();
        cluster.wait_until(0, "the first node leads", |it| it.leader_id == 1);
        cluster.run(Box::pin(decisions(&cluster, transport)))
    });
    for record in [
        "agency/finance/QueryPerson/tax/answered/1",
        "citizen-1//GiveConsent//answered/1",
        "planner//GetPerson//BNY-0204/0",
        "home//GetAttachment//answered/1",
    ] {
        assert!(grpc.iter().any(|it| it == record), "{record}: {grpc:#?}");
    }
    for other in [stream, http] {
        assert_eq!(grpc.iter().zip(&other).find(|(a, b)| a != b), None);
        assert_eq!(grpc.len(), other.len());
    }
}
