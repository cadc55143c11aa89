//! The HTTP API of a provincial node, and its guide's examples for curl and Python.

use banyan_drill::cluster::LocalCluster;
use banyan_drill::receiver::Receiver;
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

use crate::desk::{Desk, cluster, cluster_with};
use crate::http::{client, send, with_json};

const GUIDE: &str = include_str!("../../../../docs/integrate/http-api.md");
const CENTRE: &str = "centre@central";

struct Http<'a> {
    desk: &'a Desk,
    url: String,
}

impl Http<'_> {
    fn request(&self, who: &str, method: Method, path: &str) -> RequestBuilder {
        client(self.desk, who).request(method, format!("{}{path}", self.url))
    }

    fn post(&self, who: &str, path: &str, body: &Value) -> (u16, Value) {
        let request = with_json(self.request(who, Method::POST, path), body);
        answer(request.header("Idempotency-Key", key()))
    }

    fn run_example(&self, language: &str, program: &str) -> String {
        let (_, rest) = GUIDE.split_once(&format!("```{language}\n")).unwrap();
        std::fs::write(
            self.desk.folder.join("example"),
            rest.split("```").next().unwrap(),
        )
        .unwrap();
        self.desk
            .types(&format!(
                "API={} PKI=cluster/pki {program} example",
                self.url
            ))
            .ends_with(0)
            .out
    }
}

fn answer(request: RequestBuilder) -> (u16, Value) {
    let (status, _, body) = send(request);
    (status, body.parse().unwrap())
}

pub(crate) fn key() -> String {
    uuid::Uuid::from_bytes(*banyan_client::new_key().as_bytes()).to_string()
}

pub(crate) fn birth(certificate: &str, ward: &str) -> Value {
    json!({
        "office": "HT.40", "legal_basis": "birth_registration",
        "document": {"kind": "birth_certificate", "number": certificate},
        "register_birth": {
            "name": {"given": "Siu"}, "birth_date": "2020-01-02", "sex": "male",
            "nationalities": ["VN"], "birth_registration_place": {"ward": ward},
        },
    })
}

/// Registers two births in Nghệ An and one in Hà Nội. Returns the APIs of the province and the
/// centre, and the PIN of the person in Hà Nội.
fn populate<'a>(cluster: &LocalCluster, desk: &'a Desk) -> (Http<'a>, Http<'a>, String) {
    let [http, central] = ["nghe-an-1", "central-1"].map(|name| {
        let node = cluster.topology().node(name).unwrap();
        Http {
            desk,
            url: format!("https://{}:{}/api/v1", node.host(), node.ports().http),
        }
    });
    let births = [
        ("1", "00004"),
        ("2", "16681"),
        ("3", "16681"),
        ("3", "16681"),
    ];
    let submissions = births
        .map(|(number, ward)| json!({"idempotency_key": key(), "command": birth(number, ward)}));
    let (_, batch) = central.post(
        CENTRE,
        "/commands/batch",
        &json!({"submissions": submissions}),
    );
    assert_eq!(batch["results"][3]["error"]["code"], "BNY-0303", "{batch}");
    let stranger = batch["results"][0]["accepted"]["pin"].as_str().unwrap();
    (http, central, stranger.to_owned())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs curl and Python"]
async fn interop_the_examples_of_the_guide_work() {
    let (cluster, desk) = cluster().await;
    let (http, ..) = populate(&cluster, &desk);
    assert_eq!(http.run_example("python", "python3").lines().count(), 3);
    assert!(
        http.run_example("sh", "sh -e")
            .contains(r#""ethnicity":"03""#)
    );
    drop(cluster);
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs OpenAPI Generator"]
async fn interop_a_generated_python_client_calls_the_api() {
    // This only reserves a port, on which the portal's script then listens.
    let receiver = Receiver::start().await.unwrap();
    let (cluster, desk) = cluster_with(|it| {
        let webhooks = receiver.config(&it.layout().pki()).unwrap();
        for voter in it.topology().voters() {
            let path = it.layout().node_config(voter.name());
            std::fs::write(&path, std::fs::read_to_string(&path).unwrap() + &webhooks).unwrap();
        }
    })
    .await;
    let (_, central, pin) = populate(&cluster, &desk);
    for line in [
        "purpose add bank --title Bank --legal-basis Law --released name,birth_date,death_date \
         --identity-required false --events DeathRecorded --event-area all --customers-only true \
         --listing-days 365",
        "org add bank --title Bank --purposes bank",
        "org officer add agency@central --org bank --role agency",
        "purpose add portal --example portal",
        "org add dvc --title DVC --purposes portal",
        "org officer add portal --org dvc --role agency",
    ] {
        crate::qcvn::centre(&desk, line);
    }
    let (_, _, document) = send(central.request(CENTRE, Method::GET, "/openapi.json"));
    std::fs::write(desk.folder.join("openapi.json"), document).unwrap();
    let tools = crate::qcvn::python().replace("zeep/bin/python", "openapi-generator/bin");
    let scripts = concat!(env!("CARGO_MANIFEST_DIR"), "/../http/tests");
    let url = central.url.trim_end_matches("/api/v1");
    desk.types(&format!(
        "{tools}/openapi-generator-cli generate -i openapi.json -g python --package-name banyan \
         -o client >generator.log && banyan pki issue portal --role agency --dir cluster/pki \
         && banyan card sample-images scans"
    ))
    .ends_with(0);
    let python = format!("PYTHONPATH=client {tools}/python {scripts}");
    let hook = receiver.url("portal");
    drop(receiver);
    desk.types(&format!(
        "{python}/portal.py {url} cluster/pki {hook} scans/portrait.jpg"
    ))
    .ends_with(0);
    desk.types(&format!("{python}/generated.py {url} cluster/pki {pin}"))
        .ends_with(0);
    drop(cluster);
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn http_agrees_with_grpc() {
    let (cluster, desk) = cluster().await;
    let (http, central, stranger) = populate(&cluster, &desk);
    desk.types(&format!(
        "banyan --as {CENTRE} card apply {stranger} --office C06 --document 1"
    ))
    .ends_with(0);

    reads_match_the_command_line(&http, &stranger);
    every_operation_needs_a_client_role(&http);
    bad_requests_get_problems(&central);
    let (_, refused) = http.post(
        CENTRE,
        "/commands",
        &json!({"command": birth("4", "16681")}),
    );
    assert_eq!(refused["title"], "FORWARDER_NOT_TRUSTED");
    drop(cluster);
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

/// The person is outside the registrar's area, so this covers redaction and denial too.
fn reads_match_the_command_line(http: &Http<'_>, pin: &str) {
    for (command, path, mut body) in [
        ("person get PIN", "/persons/get", json!({"pin": pin})),
        (
            "person get PIN PIN",
            "/persons/batch-get",
            json!({"pins": [pin, pin]}),
        ),
        (
            "person find --pin PIN",
            "/persons/find",
            json!({"pin": pin}),
        ),
        (
            "person history PIN",
            "/persons/history",
            json!({"pin": pin}),
        ),
        (
            "person scan --unit 01",
            "/persons/scan",
            json!({"unit": "01"}),
        ),
        ("residence get PIN", "/residence/get", json!({"pin": pin})),
        ("unit count 40", "/units/count", json!({"unit": "40"})),
        ("unit get 412", "/units/get", json!({"units": ["412"]})),
        ("unit reforms", "/units/reforms", json!({})),
        ("card get PIN", "/cards/get", json!({"pin": pin})),
        ("card status PIN", "/cards/status", json!({"pin": pin})),
        (
            "card list --state received",
            "/cards/list",
            json!({"states": ["received"]}),
        ),
        ("card stats", "/cards/stats", json!({})),
    ] {
        body["consistency"] = json!({"linearizable": {}});
        for who in [CENTRE, "registrar@nghe-an"] {
            let line = format!(
                "banyan --json --as {who} {} --consistency linearizable",
                command.replace("PIN", pin)
            );
            let grpc: Value = http.desk.types(&line).out.parse().unwrap();
            let (_, response) = http.post(who, path, &body);
            for (name, value) in grpc.as_object().unwrap() {
                match name.as_str() {
                    "error" => assert_eq!(value["code"], response["code"].as_str().expect(&line)),
                    "as_of" => assert_eq!(response["as_of"]["node"], "nghe-an-1", "{response}"),
                    _ => assert_eq!(*value, response[name], "{line}"),
                }
            }
        }
    }
}

fn every_operation_needs_a_client_role(http: &Http<'_>) {
    let (_, document) = answer(http.request(CENTRE, Method::GET, "/openapi.json"));
    let paths = document["paths"].as_object().unwrap();
    assert!(paths.len() >= 18);
    for path in paths.keys() {
        let wrong_role = if path.contains("/cluster/") {
            CENTRE
        } else if path.ends_with("/outbox/list") || path.ends_with("/outbox/get") {
            "agency@central"
        } else {
            "operator@central"
        };
        for (who, status) in [("", 401), (wrong_role, 403)] {
            assert_eq!(
                http.post(who, &path["/api/v1".len()..], &json!({})).0,
                status,
                "{path}"
            );
        }
    }
}

fn bad_requests_get_problems(http: &Http<'_>) {
    let get = |path| http.request(CENTRE, Method::GET, path);
    let post = |path| http.request(CENTRE, Method::POST, path);
    let typed = |path, kind| post(path).header("Content-Type", kind);
    let json = |path| typed(path, "application/json");
    let form = typed("/units/get", "application/x-www-form-urlencoded");
    for (request, status, code) in [
        (json("/commands").body("{}"), 400, "BNY-0102"),
        (form.body("{}"), 400, "BNY-0101"),
        (json("/units/get?units=40").body("{}"), 400, "BNY-0101"),
        // Refused on the announced length, without waiting for the body.
        (
            json("/units/get").header("Content-Length", 5_242_881),
            413,
            "BNY-0104",
        ),
        (get("/units/get"), 405, "BNY-0111"),
        (get("/nothing"), 404, "BNY-0111"),
    ] {
        let sent = format!("{request:?}");
        let (actual, problem) = answer(request);
        assert_eq!((actual, &problem["code"]), (status, &json!(code)), "{sent}");
    }
    let again = json!({"command": birth("1", "00004")});
    assert_eq!(http.post(CENTRE, "/commands", &again).0, 409);
    assert_eq!(http.post("registrar@nghe-an", "/commands", &again).0, 403);
}
