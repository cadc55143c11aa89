//! Onboarding an agency, its limits and suspension, and a citizen's correction request.

use serde_json::{Value, json};

use crate::desk::{Desk, Nodes};

const GUIDE: &str = include_str!("../../../../docs/integrate/agencies.md");
const PAPER: &str = "--office C06 --document 1";
const FRESH: &str = "--consistency linearizable";
const IDENTITY: &str = "--name 'Trần Thị Hoà' --birth-date 2020-01-02";

fn run(desk: &Desk, who: &str, line: &str) -> Value {
    let said = desk.types(&format!("banyan --json --as {who} {line}"));
    said.out.parse().unwrap()
}

fn centre(desk: &Desk, line: &str) -> Value {
    run(desk, "centre@central", &format!("{line} {PAPER}"))
}

#[track_caller]
fn ends(response: &Value, expected: &str) {
    let code = response["error"]["code"].as_str();
    assert_eq!(
        code.or(response["outcome"].as_str()),
        Some(expected),
        "{response}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn agencies_get_what_their_purpose_allows_and_citizens_reach_their_office() {
    let (cluster, desk) = Nodes::VoterAndProvince.start().await;
    let birth = format!(
        "birth register {IDENTITY} --sex female --birth-registration-place 16681 --office HT --certificate 1"
    );
    let born = run(&desk, "centre@central", &birth);
    let pin = born["pin"].as_str().unwrap();
    let script = GUIDE
        .split("```sh\n")
        .nth(1)
        .unwrap()
        .split("```")
        .next()
        .unwrap();
    desk.types(&format!("set -e; PIN={pin}\n{script}"))
        .ends_with(0);
    corrections(&desk, pin);
    queries(&desk, pin);
    changes(&desk, pin);
    desk.types("banyan verify").ends_with(0);
    drop(cluster);
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

fn corrections(desk: &Desk, pin: &str) {
    let list = |who| run(desk, who, &format!("correction list {FRESH}"))["corrections"].clone();
    let request = format!("correction request {pin} --text 'Sai nơi ở' {PAPER}");
    ends(&run(desk, "citizen-1", &request), "accepted");
    ends(&run(desk, "citizen-1", &request), "BNY-0340");
    assert_eq!(list("registrar@nghe-an")[0]["text"], "Sai nơi ở");
    // The task follows the person to Hà Nội.
    let moved = format!(
        "person correct {pin} --permanent-residence 00004 --expected-version 1 --reason moved"
    );
    ends(&centre(desk, &moved), "accepted");
    assert_eq!(list("registrar@nghe-an"), json!([]));
    for (who, sees_reason) in [("centre@central", true), ("citizen-1", false)] {
        let record = run(desk, who, &format!("person get {pin} {FRESH}"));
        assert_eq!(record["person"]["version"], 2);
        assert_eq!(record.to_string().contains("moved"), sees_reason);
    }
    assert_eq!(list("centre@central")[0]["pin"], pin);
    let uphold = format!("correction uphold {pin} --number 1 --text 'Đã sửa'");
    ends(
        &run(desk, "citizen-1", &format!("{uphold} {PAPER}")),
        "BNY-0204",
    );
    ends(&centre(desk, &uphold), "accepted");
    assert_eq!(list("centre@central"), json!([]));
    ends(&run(desk, "citizen-1", &request), "accepted");
    ends(&centre(desk, &uphold), "BNY-0341");
    let own = list("citizen-1");
    assert_eq!(
        [&own[0]["state"], &own[1]["state"], &own[1]["reply"]],
        ["open", "upheld", "Đã sửa"]
    );
}

fn queries(desk: &Desk, pin: &str) {
    let query = |line: &str| {
        run(
            desk,
            "agency@central",
            &format!("person query {line} {FRESH}"),
        )
    };
    let good = format!("{pin} {IDENTITY} --purpose tax");
    let found = query(&format!(
        "{good} --verify-residence 01 --verify-cmnd 123456789"
    ));
    let fields = found["data"].as_object().unwrap().iter();
    let fields: Vec<_> = fields
        .filter(|(_, it)| **it != json!([]))
        .map(|(name, _)| name)
        .collect();
    assert_eq!(fields, ["birth_date", "name"]);
    assert_eq!(
        found["verified"],
        json!({"permanent_residence": true, "cmnd": false})
    );
    assert_eq!(
        query(&format!("{good} --verify-residence 40"))["verified"]["permanent_residence"],
        false
    );
    assert_eq!(
        query(&format!("{pin} --purpose tax"))["error"]["name"],
        "QUERY_INCOMPLETE"
    );

    for example in ["justice", "one-stop", "police"] {
        ends(
            &centre(desk, &format!("purpose add {example} --example {example}")),
            "accepted",
        );
    }
    let nobody = query(&good.replace(pin, "001099999999"));
    ends(&nobody, "BNY-0210");
    for other in [
        good.replace("Hoà", "Lan"),
        good.replace("tax", "police"),
        format!("{good} --fields cmnd"),
    ] {
        assert_eq!(query(&other), nobody);
    }
    for (change, code) in [
        ("update tax --miss-limit 2", "BNY-0212"),
        ("update tax --miss-limit 3 --daily-limit 5", "BNY-0211"),
        ("suspend tax", "BNY-0210"),
    ] {
        ends(&centre(desk, &format!("purpose {change}")), "accepted");
        ends(&query(&good), code);
    }
}

fn changes(desk: &Desk, pin: &str) {
    for (line, result) in [
        ("org add police --title Police --purposes none", "BNY-0339"),
        ("org officer add a --org police --role agency", "BNY-0339"),
        (
            "org officer add centre@central --org finance --role centre",
            "BNY-0339",
        ),
        (
            "org officer add registrar@nghe-an --org finance --role registrar --area 40 --subject s",
            "accepted",
        ),
        (
            "org officer add a --org finance --role planner --subject s",
            "BNY-0339",
        ),
        (
            "org officer update registrar@nghe-an --subject t",
            "accepted",
        ),
    ] {
        ends(&centre(desk, line), result);
    }
    // The old subject stays in force until a second officer approves the new one.
    let add = "org officer add a --org finance --role planner --subject s";
    ends(&centre(desk, add), "BNY-0339");
    let approve = "org officer approve registrar@nghe-an --expected-version 2";
    assert_eq!(centre(desk, approve)["error"]["exit"], 3);
    let approved = run(desk, "reviewer@central", &format!("{approve} {PAPER}"));
    ends(&approved, "accepted");
    ends(&centre(desk, add), "accepted");
    assert_eq!(
        centre(desk, "org add finance --title Again")["error"]["name"],
        "VERSION_CONFLICT"
    );
    let read = || {
        let line = format!("person get {pin} --node nghe-an-1 {FRESH}");
        // The digest waits until the province has caught up.
        desk.types("banyan digest").ends_with(0);
        run(desk, "registrar@nghe-an", &line)
    };
    for entry in ["org officer VERB registrar@nghe-an", "org VERB finance"] {
        let suspend = entry.replace("VERB", "suspend") + " --reason misuse";
        let first = centre(desk, &suspend);
        ends(&read(), "BNY-0213");
        ends(&centre(desk, &entry.replace("VERB", "resume")), "accepted");
        let retry = centre(desk, &format!("{suspend} --key {}", first["key"]));
        assert_eq!(retry["position"], first["position"], "{retry}");
        assert_eq!(read()["person"]["pin"], pin);
    }
    let history = run(
        desk,
        "auditor@central",
        &format!("org list finance {FRESH}"),
    );
    let versions = history["entries"].as_array().unwrap().iter();
    let suspended: Vec<_> = versions
        .map(|it| it["entry"]["suspended"].clone())
        .collect();
    assert_eq!(suspended, [false, true, false]);
    assert_eq!(history["entries"][1]["provenance"]["reason"], "misuse");
}
