//! The citizen portal's forms, without a browser.

use serde_json::json;

use super::api::{Api, data, day, vinh};
use super::console::{follow, get, page, post};

const CITIZEN: &str = "citizen-1/citizen/-";
const ABSENCE: &str = "me/applications/new/absence";

fn start(config: &str) -> Api {
    let api = Api::start(1, config);
    api.person(data("An", "1990-02-03", "female", &vinh()));
    api
}

#[test]
fn below_level_five_the_portal_offers_only_a_correction() {
    let api = start("[node]\nfeature_level_max = 4\n");
    let home = page(&api, CITIZEN, "me/home");
    assert!(home.contains("Request a correction") && !home.contains("/applications/new/"));
    assert!(!home.contains("cannot be shown"), "{home}");
    assert!(page(&api, CITIZEN, "me/consents").contains("You have given no consent"));
    // This node has no issuer.
    assert_eq!(get(&api, 0, CITIZEN, "authorize?client_id=bank").0, 404);
    assert!(page(&api, CITIZEN, ABSENCE).contains("not available yet"));
    let form = format!(
        "step=confirm&key={}&text=Sai+ten",
        api.key().replace('-', "")
    );
    let review = post(&api, CITIZEN, "me/corrections/new", &form);
    let digest = review.split_once(r#"name="reviewed" value=""#).unwrap().1;
    let form = format!("{form}&reviewed={}", digest.split('"').next().unwrap());
    let list = post(&api, CITIZEN, "me/corrections/new", &form);
    assert!(
        list.contains("Correction request 1") && list.contains("Sai ten"),
        "{list}"
    );
}

#[test]
fn a_form_is_filed_once_whatever_is_sent_under_its_key() {
    let api = start("");
    let key = api.key().replace('-', "");
    let form = |days| {
        let (from, until) = (day(1), day(days));
        format!("step=confirm&key={key}&absence=4&place.province=01&from={from}&until={until}")
    };
    for _ in 0..2 {
        assert!(post(&api, CITIZEN, ABSENCE, &form(400)).contains("Application sent"));
    }
    let (line, headers) = (
        format!("POST /console/{ABSENCE}"),
        "Origin: https://node\r\nAccept-Language: en\r\n",
    );
    let response = api.raw(0, CITIZEN, &line, headers, &form(500));
    let (status, changed) = follow(&api, 0, CITIZEN, response);
    assert!(
        status == 422 && changed.contains("already sent"),
        "{changed}"
    );
    let listed = api.ok(CITIZEN, "/applications/list", &json!({}));
    assert_eq!(listed["applications"].as_array().unwrap().len(), 1);
}
