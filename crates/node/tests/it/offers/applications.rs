//! Every button on an application's page leads to a review, and the other steps do not open.

use serde_json::{Value, json};

use super::PROVINCE;
use crate::api::{Api, CENTRE, WARD, data, day, vinh};
use crate::console::{page, post};

const STEPS: [&str; 4] = ["invite", "consent", "ask", "refuse"];
const REVIEW: &str = "Confirm and save";

/// The first record's citizen files an application.
fn file(api: &Api, procedure: &str, command: Value) -> String {
    let request = json!({"filing": {"procedure": procedure, "command": command}});
    let filed = api.ok("citizen-1/citizen/-", "/applications/file", &request);
    filed["application"]["id"].as_str().unwrap().to_owned()
}

/// Takes a step's form as far as `until`, which is `review` or `confirm`.
fn decide(api: &Api, who: &str, id: &str, step: &str, until: &str) -> String {
    let path = format!("applications/{id}/{step}");
    let form = page(api, who, &path);
    let [key, version] = ["key", "expected_version"].map(|name| {
        let rest = form
            .split_once(&format!("name=\"{name}\" value=\""))
            .unwrap()
            .1;
        rest.split_once('"').unwrap().0
    });
    post(
        api,
        who,
        &path,
        &format!("key={key}&expected_version={version}&party=0&note=Test&step={until}"),
    )
}

/// Follows every button, and returns the steps that are offered.
fn offered(api: &Api, who: &str, id: &str, job: &str) -> String {
    let shown = page(api, who, &format!("applications/{id}"));
    let mut offered = Vec::new();
    let approval = format!("counter/{job}?application={id}");
    let is_offered = shown.contains(&approval);
    let review = page(api, who, &approval);
    assert_eq!(review.contains(REVIEW), is_offered, "{who}: {review}");
    offered.extend(is_offered.then_some("approve"));
    for step in STEPS {
        let path = format!("applications/{id}/{step}");
        if shown.contains(&path) {
            let review = decide(api, who, id, step, "review");
            assert!(review.contains(REVIEW), "{who} {step}: {review}");
            offered.push(step);
        } else {
            assert!(
                !page(api, who, &path).contains("name=\"note\""),
                "{who} {step}"
            );
        }
    }
    offered.join(" ")
}

#[test]
fn every_action_that_an_application_offers_can_be_done() {
    let api = Api::start(1, "");
    let groom = api.person(data("Ba", "1990-02-03", "male", &vinh()));
    let bride = api.person(data("Na", "1992-04-05", "female", &vinh()));
    let expect = |id: &str, job: &str, steps: &str| {
        for who in [WARD, PROVINCE, CENTRE] {
            assert_eq!(offered(&api, who, id, job), steps, "{who}");
        }
    };

    let couple = json!({"pin": groom, "other_pin": bride, "date": day(0), "place": vinh()});
    let id = file(&api, "marriage", json!({"register_marriage": couple}));
    for (steps, next) in [
        ("consent refuse", "consent"),
        ("invite ask refuse", "invite"),
        ("approve refuse", "refuse"),
    ] {
        expect(&id, "marriage", steps);
        decide(&api, WARD, &id, next, "confirm");
    }
    expect(&id, "marriage", "");

    let place = json!({"province": "01", "ward": "00004", "detail": "Doanh trại"});
    let absence =
        json!({"pin": groom, "absence": "duty", "place": place, "from": day(0), "until": day(100)});
    let id = file(&api, "absence", json!({"register_stay": absence}));
    expect(&id, "absence", "approve ask refuse");
    assert!(page(&api, WARD, "persons/1").contains(&id));
    decide(&api, WARD, &id, "ask", "confirm");
    expect(&id, "absence", "approve refuse");

    // An officer does not decide their own application.
    let own = json!({"pin": groom, "expected_version": 1, "principal": "vinh", "reason": "Test"});
    api.accepts(CENTRE, "name_officer", own);
    assert_eq!(offered(&api, WARD, &id, "absence"), "");
    assert_eq!(offered(&api, PROVINCE, &id, "absence"), "approve refuse");
}

#[test]
fn the_pages_work_without_applications_before_the_upgrade() {
    let api = Api::start(1, "[node]\nfeature_level_max = 4\n");
    api.person(data("Ba", "1990-02-03", "male", &vinh()));
    for (path, mentions_upgrade) in [
        ("start", false),
        ("persons/1", false),
        ("applications", true),
    ] {
        let shown = page(&api, WARD, path);
        let has_notice = shown.contains("until the upgrade is finalized");
        assert_eq!(has_notice, mentions_upgrade, "{path}");
    }
}
