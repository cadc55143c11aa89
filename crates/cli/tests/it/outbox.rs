//! A cut-off province queues writes from the command line and over HTTP, and settles them later.

use std::time::Duration;

use banyan_client::new_key;
use banyan_drill::cluster::wait_for;
use serde_json::{Value, json};

use crate::desk::{Desk, Said, cluster};
use crate::http::{client, send, with_json};

const REGISTRAR: &str = "registrar@nghe-an";

fn office(desk: &Desk, line: &str, exit: i32) -> Said {
    desk.types(&format!("banyan --as {REGISTRAR} {line}"))
        .ends_with(exit)
}

/// The ward is given alone, so the command first reads the units above it.
fn birth(name: &str, day: u8, certificate: u8) -> String {
    format!(
        "birth register --name '{name}' --sex female --birth-date 2024-{day:02}-{day:02} \
         --birth-registration-place 16681 --mother 'Vi Thị Hoa' --office HT.40 \
         --certificate {certificate}"
    )
}

/// Returns the tracking number.
fn queue(desk: &Desk, line: &str) -> String {
    let queued = office(desk, &format!("{line} --queue --json"), 10).answer("birth register");
    assert_eq!(queued["outcome"], "queued");
    assert_eq!(queued["item"]["accepted"], Value::Null);
    queued["item"]["tracking"].as_str().unwrap().to_owned()
}

fn show(desk: &Desk, tracking: &str) -> Value {
    let line = format!("outbox show {} --json", tracking.to_lowercase());
    office(desk, &line, 0).answer("outbox show")["item"].take()
}

async fn until(desk: &Desk, member: &str, value: Value) {
    let reached = wait_for::condition(member, Duration::from_secs(60), async || {
        let page = office(desk, "outbox list --json", 0).answer("outbox list");
        (page[member] == value)
            .then_some(())
            .ok_or(page.to_string())
    });
    reached.await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn queued_writes_are_listed_reviewed_and_settled() {
    let (mut cluster, desk) = cluster().await;
    let desk = &desk;
    until(desk, "cut_off", json!(false)).await;
    let line = format!(
        "{} --queue --slip slip.pdf --json",
        birth("Lô Thị An", 1, 1)
    );
    let direct = office(desk, &line, 0).answer("death register");
    assert!(!desk.folder.join("slip.pdf").exists());
    let pin = direct["pin"].as_str().unwrap();
    office(
        desk,
        &format!("person get {pin} --consistency linearizable"),
        0,
    );

    let (province, time) = (["nghe-an-1".to_owned()], Duration::from_secs(600));
    cluster.cut_off(&province, time).await.unwrap();
    until(desk, "cut_off", json!(true)).await;
    let born = a_birth_gets_a_slip(desk);
    let twice = queue(desk, &birth("Hà Thị Cúc", 3, 3));
    office(
        desk,
        &format!("{} --node central-1", birth("Hà Thị Cúc", 3, 4)),
        0,
    );
    let death = format!("death register {pin} --date 2025-03-04 --office HT.40 --document");
    let conflict = queue(desk, &format!("{death} 1"));
    office(desk, &format!("{death} 2 --node central-1"), 0);
    let node = cluster.topology().node("nghe-an-1").unwrap();
    over_http(
        desk,
        &format!("https://{}:{}", node.host(), node.ports().http),
    );
    let operator = desk
        .types("banyan --node nghe-an-1 outbox list")
        .ends_with(0)
        .out;
    assert!(operator.contains("cut off: 3 waiting") && !operator.contains("Cúc"));

    cluster.heal(&cluster.node_names()).await.unwrap();
    until(desk, "waiting", json!(0)).await;
    assert!(show(desk, &born)["accepted"]["pin"].is_string());
    office(
        desk,
        &format!("outbox withdraw {born} --reason x --dry-run"),
        2,
    );
    review(desk, &twice, &conflict);
    until(desk, "waiting", json!(0)).await;
    assert_eq!(show(desk, &twice)["state"], "accepted");

    // A write that finds no leader names the key under which it can be queued.
    let voters = ["central-1", "recovery-1", "da-nang-1"].map(String::from);
    cluster.kill(&voters).await.unwrap();
    until(desk, "cut_off", json!(true)).await;
    let line = birth("Cao Thị Yến", 6, 6);
    let failure = desk.types(&format!("banyan --as {REGISTRAR} {line} --timeout 2"));
    let (_, hint) = failure
        .err
        .split_once("next: banyan birth register --queue")
        .unwrap();
    let again = line + hint.split("...").next().unwrap();
    keys_are_reused(desk, &again);
    drop(cluster);
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

fn a_birth_gets_a_slip(desk: &Desk) -> String {
    let line = birth("Lương Thị Bích", 2, 2) + " --queue";
    office(desk, &format!("{line} --dry-run"), 0);
    office(desk, &format!("{line} --slip missing/slip.pdf"), 2);
    office(desk, &(birth("Lô Thị An", 1, 1) + " --queue"), 3);
    assert!(office(desk, "outbox list", 0).out.contains("0 waiting"));

    let text = office(desk, &format!("{line} --slip slip.pdf"), 10).out;
    assert!(text.contains("NOT registered") && !text.contains("PIN"));
    let pdf = std::fs::read(desk.folder.join("slip.pdf")).unwrap();
    assert!(pdf.starts_with(b"%PDF"));
    let tracking = text
        .split_whitespace()
        .find(|it| it.starts_with("Q-"))
        .unwrap();
    let copy = format!("outbox slip {tracking} --out copy.pdf --json");
    office(desk, &copy, 0).answer("outbox slip");
    office(desk, &copy, 2);
    let entered = &show(desk, tracking)["entered"]["birth"];
    assert_eq!(entered["birth_registration_place"]["province"], "40");
    office(desk, "outbox show Q-7K3M-9XWD-2HRT-B5NC", 4);
    tracking.to_owned()
}

fn review(desk: &Desk, twice: &str, conflict: &str) {
    let all = office(desk, "outbox retry --all --json", 0).answer("outbox retry");
    assert_eq!(all["items"], json!([]));
    let retry = format!("outbox retry {twice}");
    assert!(office(desk, &retry, 2).err.contains("--not-duplicate"));
    office(desk, &format!("{retry} --not-duplicate --dry-run"), 0);
    assert!(show(desk, twice)["candidates"][0]["pin"].is_string());
    office(desk, &format!("{retry} --not-duplicate"), 0);

    let withdraw = format!("outbox withdraw {conflict} --reason 'entered twice' --json");
    office(desk, &format!("{withdraw} --dry-run"), 0);
    let item = show(desk, conflict);
    assert!(item["state"] == "needs_review" && item["error"]["code"].is_string());
    let withdrawn = office(desk, &withdraw, 0).answer("outbox withdraw");
    assert_eq!(withdrawn["item"]["state"], "withdrawn");
}

fn over_http(desk: &Desk, origin: &str) {
    let key = uuid::Uuid::from_bytes(*new_key().as_bytes()).to_string();
    let web = client(desk, REGISTRAR);
    let post = |path: &str, body: &Value, expected: u16| -> Value {
        let request = with_json(web.post(format!("{origin}/api/v1{path}")), body);
        let (status, _, body) = send(request.header("Idempotency-Key", &key));
        assert_eq!(status, expected, "{path}: {body}");
        body.parse().unwrap()
    };
    let birth = json!({"queue": true, "command": {
        "office": "HT.40", "legal_basis": "birth_registration",
        "document": {"kind": "birth_certificate", "number": "5"},
        "register_birth": {
            "name": {"given": "Siu"}, "birth_date": "2020-01-02", "sex": "male",
            "birth_registration_place": {"ward": "16681"},
        },
    }});
    let queued = post("/commands", &birth, 202);
    assert_eq!(queued["key"], key);
    let tracking = queued["item"]["tracking"].as_str().unwrap();
    assert_eq!(post("/commands", &birth, 202)["item"]["tracking"], tracking);
    let got = post(
        "/outbox/get",
        &json!({"tracking": tracking, "slip": true}),
        200,
    );
    assert_eq!(got["item"], show(desk, tracking));
    assert!(got["slip_pdf"].is_string());
    let first = post("/outbox/list", &json!({"limit": 3}), 200);
    let second = post("/outbox/list", &json!({"after": first["next"]}), 200);
    assert_eq!(second["items"][0]["tracking"], tracking);
    post("/outbox/retry", &json!({"tracking": tracking}), 409);
    post(
        "/outbox/withdraw",
        &json!({"tracking": tracking, "reason": "typo"}),
        200,
    );
    post("/commands", &birth, 409);

    let (_, _, document) = send(web.get(format!("{origin}/api/v1/openapi.json")));
    let document: Value = document.parse().unwrap();
    assert!(document["paths"]["/api/v1/commands"]["post"]["responses"]["202"].is_object());
}

fn keys_are_reused(desk: &Desk, failed: &str) {
    // The failed attempt may have reached the centre without passing this node.
    let tracking = queue(desk, failed);
    assert_eq!(queue(desk, failed), tracking);
    office(desk, &format!("outbox withdraw {tracking} --reason x"), 2);

    let line = birth("Mai Thị Thu", 7, 7) + " --queue";
    let queued = office(desk, &format!("{line} --json"), 10).answer("birth register");
    let tracking = queued["item"]["tracking"].as_str().unwrap();
    assert!(
        office(desk, &line, 2)
            .next_after("BNY-0123")
            .ends_with(tracking)
    );
    office(desk, &format!("outbox withdraw {tracking} --reason x"), 0);
    office(desk, &format!("{line} --key {}", queued["key"]), 2).next_after("BNY-0126");
}
