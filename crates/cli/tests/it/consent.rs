//! The life of a consent, as the centre, a bank and a citizen type it.

use serde_json::{Value, json};

use crate::desk::{Desk, Nodes, Said};

const IDENTITY: &str = "--name 'Trần Thị Hoà' --birth-date 1990-01-02";
const CONSENT: &str = "banyan --as citizen-1 customer consent bank --purpose account";
const FRESH: &str = "--consistency linearizable";

fn centre(desk: &Desk, line: &str) -> Said {
    desk.types(&format!(
        "banyan --as centre@central {line} --office C06 --document 1"
    ))
}

#[track_caller]
fn has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no `{part}` in {text}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_consent_is_given_outdated_given_on_paper_and_withdrawn() {
    let (cluster, desk) = Nodes::VoterAndProvince.start().await;
    let born = desk.types(&format!(
        "banyan --json --as centre@central birth register {IDENTITY} --sex female \
         --birth-registration-place 16681 --office HT --certificate 1"
    ));
    let born = born.ends_with(0).answer("birth register");
    let pin = born["pin"].as_str().unwrap();
    let added = centre(&desk, "purpose add account --example bank-account").ends_with(0);
    has(&added.err, &["needs consent", "nobody can consent"]);
    centre(&desk, "org add bank --title 'Ngân hàng' --purposes account").ends_with(0);
    register_client(&desk);

    let bank = |line: &str| {
        desk.types(&format!(
            "banyan --as agency@central {line} --purpose account"
        ))
    };
    let query = || bank(&format!("person query {pin} {IDENTITY} --card {FRESH}"));
    query().next_after("BNY-0210");
    assert_eq!(
        desk.types(CONSENT).next_after("BNY-0386"),
        "banyan explain BNY-0386"
    );
    let opened = centre(
        &desk,
        "purpose update account --assurance certificate --paper-consent true",
    );
    assert_eq!(opened.ends_with(0).err, "");

    // Neither a dry run nor silence is a consent.
    let offer = desk
        .types(&format!("{CONSENT} --dry-run --json"))
        .ends_with(0);
    assert_eq!(
        offer.answer("customer consent")["data"]["birth_date"],
        "1990-01-02"
    );
    has(
        &desk.types(CONSENT).ends_with(3).out,
        &["Ngân hàng", "Trần Thị Hoà", "fingerprints"],
    );
    query().next_after("BNY-0210");
    desk.types(&format!("echo yes | {CONSENT}")).ends_with(0);
    has(&query().ends_with(0).out, &["Trần Thị Hoà"]);
    has(
        &bank("customer list").ends_with(0).out,
        &[pin, "live until", "certificate"],
    );

    for (flag, exit) in [("--dry-run", 0), ("", 7)] {
        let widened = centre(
            &desk,
            &format!("purpose update account --verified cmnd {flag}"),
        );
        has(&widened.ends_with(0).err, &["adds cmnd", "consents again"]);
        query().ends_with(exit);
    }
    let on_paper = format!("customer add {pin} {IDENTITY} --consent-form DK-7");
    bank(&on_paper).ends_with(0);
    query().ends_with(0);
    desk.types("banyan --as citizen-1 customer end bank --purpose account")
        .ends_with(0);
    query().next_after("BNY-0210");
    bank(&on_paper.replace("DK-7", "DK-8")).ends_with(4);

    let followers = format!("banyan --as auditor@central customer followers {pin} {FRESH}");
    has(
        &desk.types(&followers).ends_with(0).out,
        &["withdrawn", "DK-7"],
    );
    let evidence = desk
        .types(&format!("{followers} --json"))
        .answer("customer followers");
    let summary = |consent: &Value| json!([consent["method"], consent["state"]]);
    assert_eq!(
        Value::from_iter(evidence["consents"].as_array().unwrap().iter().map(summary)),
        json!([["paper", "withdrawn"], ["signed_in", "replaced"]])
    );
    drop(cluster);
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

/// Adds the bank's account, and sets and clears what it needs for signing in.
fn register_client(desk: &Desk) {
    let key = json!({"kty": "OKP", "crv": "Ed25519", "kid": "one", "x": "a"});
    let private = json!({"kty": "OKP", "crv": "Ed25519", "x": "a", "d": "Secret"});
    let add = |keys: Value| {
        std::fs::write(
            desk.folder.join("keys.json"),
            json!({"keys": keys}).to_string(),
        )
        .unwrap();
        centre(
            desk,
            "org officer add agency@central --org bank --role agency --client-key keys.json \
             --redirect-uri https://bank.example/a --redirect-uri https://bank.example/b",
        )
    };
    let refused = add(json!([key, private])).ends_with(2).err;
    assert!(
        refused.contains("private key") && !refused.contains("Secret"),
        "{refused}"
    );
    add(json!([])).ends_with(2);
    add(json!([key])).ends_with(0);
    let list = || {
        desk.types(&format!(
            "banyan --as centre@central org officer list {FRESH}"
        ))
        .ends_with(0)
        .out
    };
    has(&list(), &["example/a", "example/b", "OKP Ed25519 one"]);
    centre(
        desk,
        "org officer update agency@central --redirect-uri --client-key",
    )
    .ends_with(0);
    let cleared = list();
    assert!(
        !cleared.contains("example/") && !cleared.contains("OKP"),
        "{cleared}"
    );
}
