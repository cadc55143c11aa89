//! What the server enforces about scans, whatever the client does.

use std::fs;

use banyan_domain::registers::attachments::BYTES_MAX;
use banyan_issuance::images::generated;
use banyan_wire::json::token;
use serde_json::json;

use super::api::{Api, CENTRE, WARD, data, vinh};
use super::cards::image_store;

#[test]
fn scans_are_stored_before_their_command_repaired_collected_and_withdrawn() {
    let (config, [one, two]) = image_store();
    let api = Api::start(3, &config);
    let form = json!({"data": data("An", "1990-01-01", "male", &vinh())});
    let pin = api.accepts(CENTRE, "register_person", form)["pin"].clone();
    let mut content = generated(1)[13].content.to_vec();
    let put = |content: &[u8], dry_run| {
        let body = json!({"pin": pin, "content": token(content), "dry_run": dry_run});
        api.post(WARD, "/attachments/put", &body).1
    };
    let attach = |stored: &serde_json::Value| {
        api.submit(
            WARD,
            "attach_scan",
            json!({"pin": pin, "upload": stored["upload"]}),
        )
    };
    assert_eq!(put(&content[..2_000], false)["title"], "INVALID_FIELDS");
    assert_eq!(attach(&put(&content, true)).1["title"], "IMAGE_NOT_STORED");
    let pending = put(&content, false);
    content.resize(BYTES_MAX + 1, 0);
    assert_eq!(put(&content, false)["title"], "MESSAGE_TOO_LARGE");
    content.pop();
    let stored = put(&content, false);
    assert_eq!(attach(&stored).0, 200);

    let collect =
        |page: serde_json::Value| api.ok(CENTRE, "/cards/images/collect", &json!({"page": page}));
    let page = collect(json!(1))["next_page"].clone();
    fs::remove_dir_all(two.path().join("attachments")).unwrap();
    let found = collect(page.clone());
    assert_eq!([&found["orphans"], &found["repaired"]], [0, 1]);
    assert_eq!(attach(&pending).0, 200);

    // The scan of an earlier cluster that used this store.
    let hour = u64::from_str_radix(&stored["id"].as_str().unwrap()[..8], 16).unwrap();
    let old = one.path().join(format!("attachments/{}", hour - 48));
    fs::create_dir(&old).unwrap();
    fs::write(old.join("0".repeat(32)), "unused").unwrap();
    assert_eq!(collect(json!(page.as_u64().unwrap() - 48))["orphans"], 0);

    let withdrawal = json!({"pin": pin, "id": stored["id"], "reason": "Wrong person"});
    api.accepts(WARD, "withdraw_scan", withdrawal);
    let get = |who| {
        api.post(
            who,
            "/attachments/get",
            &json!({"pin": pin, "id": stored["id"]}),
        )
        .1
    };
    assert_eq!(get(WARD)["title"], "ATTACHMENT_REFUSED");
    assert!(get(CENTRE)["content"] == json!(token(&content)));
}
