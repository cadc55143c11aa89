//! What a page offers can be done, and a status is shown as the pipeline decides it.

mod accounts;
mod applications;
mod records;
mod samples;

use std::collections::BTreeSet;

use banyan_domain::law::Job;
use serde_json::{Value, json};

use super::api::{Api, CENTRE, SECOND, WARD, data, day, eventually, ha_noi, vinh, with};
use super::cards::image_store;
use super::console::{get, page};
use records::Neighbours;

/// The ward in which the tenant stays.
const HOST: &str = "host/registrar/00004";
const PROVINCE: &str = "province/registrar/40";

/// The jobs that do not start from one record.
const WITHOUT_RECORD: [Job; 5] = [
    Job::Register,
    Job::UnidentifiedDeath,
    Job::Merge,
    Job::Dismiss,
    Job::RemoveEarlierCard,
];

/// A link from a record's page to a form.
struct Action<'a> {
    job: &'a str,
    path: &'a str,
    /// A note below the link names a higher office.
    is_referred: bool,
}

fn actions(page: &str) -> Vec<Action<'_>> {
    let mut actions = Vec::new();
    for link in page.split("<a href=\"/console/").skip(1) {
        let (path, rest) = link.split_once('"').unwrap();
        let job = match path.split_once("?person=") {
            Some(("cards/apply", _)) => "apply-for-card",
            Some((form, _)) if form.starts_with("counter/") => &form["counter/".len()..],
            None if path.ends_with("/correct") => "correct",
            _ => continue,
        };
        let after = rest.split_once("</a>").unwrap().1;
        actions.push(Action {
            job,
            path,
            is_referred: after.starts_with("<br><small"),
        });
    }
    actions
}

fn allowed(api: &Api, who: &str, record: u64) -> BTreeSet<String> {
    let page = page(api, who, &format!("persons/{record}"));
    let actions = actions(&page).into_iter().filter(|it| !it.is_referred);
    actions.map(|it| it.job.to_owned()).collect()
}

/// Returns the refusals, unless a dry run accepts one of the samples.
fn refusals(api: &Api, who: &str, samples: Vec<samples::Sample>) -> Option<Vec<String>> {
    let mut refusals = Vec::new();
    for (kind, content) in samples {
        let dry_run = with(api.submission(kind, content), json!({"dry_run": true}));
        match api.post(who, "/commands", &dry_run) {
            (200, _) => return None,
            (_, refusal) => refusals.push(refusal.to_string()),
        }
    }
    Some(refusals)
}

#[test]
fn every_action_that_a_record_offers_can_be_done() {
    let api = Api::start(1, "");
    let records = records::register(&api);
    let [home, away] = [vinh(), ha_noi()].map(|place| Neighbours::register(&api, place));
    let (mut opened, mut wrong) = (BTreeSet::new(), Vec::new());
    let officers = [WARD, PROVINCE, CENTRE, SECOND].map(|who| (who, &home));
    for (who, neighbours) in officers.into_iter().chain([(HOST, &away)]) {
        for record in &records {
            let (status, shown) = get(&api, 0, who, &format!("persons/{}", record.id));
            assert!(status == 200 || who == HOST && status == 404, "{shown}");
            for action in actions(&shown) {
                let case = format!("{who}, {}, {}", record.title, action.job);
                if action.is_referred {
                    let (_, referral) = get(&api, 0, who, action.path);
                    let takes_request =
                        allowed(&api, who, record.id).contains("request-correction");
                    let way_on = if takes_request {
                        "Record a request"
                    } else {
                        "Open the record"
                    };
                    assert!(referral.contains(way_on), "{case}");
                    continue;
                }
                if opened.insert(action.job.to_owned()) {
                    let form = page(&api, who, action.path);
                    let main = form.split_once("<main").unwrap().1;
                    assert!(main.contains("<form"), "{case}: {main}");
                }
                let samples = samples::of(action.job, record, neighbours);
                wrong.extend(refusals(&api, who, samples).map(|all| format!("{case}: {all:?}")));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
    let jobs = Job::ALL.iter().filter(|job| !WITHOUT_RECORD.contains(job));
    let never = Vec::from_iter(jobs.filter(|job| !opened.contains(job.label())));
    assert!(never.is_empty(), "no record offers {never:?}");
}

#[test]
fn a_record_offers_each_office_its_own_jobs() {
    let api = Api::start(1, "");
    let records = records::register(&api);
    let id = |title: &str| records.iter().find(|it| it.title == title).unwrap().id;
    #[rustfmt::skip]
    let cases = [
        (HOST, "tenant", "end-stay stay correct", "end-residence absence end-absence"),
        (WARD, "tenant", "end-stay end-residence absence end-absence", "earlier-card"),
        (WARD, "child", "join parentage bar-parent lift-parent-bar", "marriage birth household head"),
        (WARD, "wife", "head divorce", "marriage foreign-marriage name-officer"),
        (WARD, "requester", "correct", "request-correction"),
        (WARD, "dead", "correct", "death marriage stay annul-death"),
        (PROVINCE, "dead", "annul-death", "death"),
        (CENTRE, "dead", "", "annul-death"),
        (WARD, "to be voided", "withdraw-void", "void request-void"),
        (CENTRE, "to be voided", "withdraw-void", "void"),
        (SECOND, "to be voided", "void", "replace-pin"),
        (CENTRE, "misnumbered", "replace-pin", "allot-pin apply-for-card"),
        (CENTRE, "closed", "part", "death duplicate request-void correct"),
        (SECOND, "closed", "", "part"),
        (WARD, "officer", "", "birth correct death absence request-void"),
        (PROVINCE, "officer", "birth correct death", ""),
    ];
    for (who, title, present, absent) in cases {
        let jobs = allowed(&api, who, id(title));
        let has = |job: &str| jobs.contains(job);
        assert!(
            present.split_whitespace().all(has) && !absent.split_whitespace().any(has),
            "{who}, {title}: {jobs:?}"
        );
    }
    for (who, is_home) in [(WARD, true), (HOST, false)] {
        let items = page(&api, who, &format!("persons/{}/correct", id("tenant")));
        assert_eq!(items.contains("permanent_residence"), is_home, "{who}");
    }
    let voidable = ["officer", "misnumbered", "requester", "kept"].map(|title| {
        let history = page(&api, CENTRE, &format!("persons/{}/history", id(title)));
        let is_offered = allowed(&api, CENTRE, id(title)).contains("request-void");
        assert_eq!(history.contains("request-void"), is_offered, "{title}");
        is_offered
    });
    assert!(voidable.contains(&true) && voidable.contains(&false));
    // A link from elsewhere gives the reason instead of the form.
    let path = format!("counter/end-residence?person={}", id("tenant"));
    assert!(page(&api, WARD, &path).contains("document.number"));
    assert!(!page(&api, HOST, &path).contains("document.number"));
}

#[test]
fn a_form_lists_only_the_links_that_it_can_act_on() {
    let api = Api::start(1, "");
    let records = records::register(&api);
    let record = |title: &str| records.iter().find(|it| it.title == title).unwrap();
    let child = record("child");
    for (job, expected) in [
        ("bar-parent", [false, true]),
        ("lift-parent-bar", [true, false]),
        ("end-parentage", [true, true]),
    ] {
        let form = page(&api, CENTRE, &format!("counter/{job}?person={}", child.id));
        let is_listed =
            |title: &str| form.contains(&format!("{}-{}", child.number, record(title).number));
        assert_eq!(["husband", "wife"].map(is_listed), expected, "{job}");
    }
}

#[test]
fn a_referral_leads_to_a_request_only_if_the_record_takes_one() {
    let api = Api::start(1, "");
    let records = records::register(&api);
    for (title, advice) in [
        ("dead", "To pass the case on"),
        ("requester", "as many open requests"),
        ("without a PIN", "Open the record"),
        ("closed", "the record that was kept"),
    ] {
        let id = records.iter().find(|it| it.title == title).unwrap().id;
        let (_, shown) = get(&api, 0, WARD, &format!("counter/annul-death?person={id}"));
        assert!(shown.contains(advice), "{title}: {shown}");
        assert_eq!(shown.contains("Record a request"), title == "dead");
    }
}

#[test]
fn a_card_file_offers_each_office_its_own_steps() {
    let api = Api::start(1, "");
    let pin = api.person(data("Ba", "1990-02-03", "male", &vinh()));
    let card = json!({"pin": pin, "step": "apply", "ground": "first_issue"});
    api.accepts(WARD, "card", card);
    for (who, may_reject) in [(WARD, false), (CENTRE, true)] {
        let file = page(&api, who, "cards/1");
        let steps = ["capture", "steps/withdraw", "steps/check", "steps/reject"];
        let offered = steps.map(|step| file.contains(&format!("/console/cards/1/{step}")));
        assert_eq!(offered, [true, true, false, may_reject], "{who}");
    }
    for step in ["delivery", "steps/deliver", "steps/return"] {
        let (status, shown) = get(&api, 0, WARD, &format!("cards/1/{step}"));
        assert_eq!(status, 409, "{step} opens a form: {shown}");
    }
}

#[test]
fn offers_need_the_whole_record_as_it_is_now() {
    let api = Api::start(1, "");
    let pin = api.person(data("Ba", "1990-02-03", "male", &vinh()));
    let request = json!({"pin": pin, "offers": true});
    let offers = |who: &str, request: Value| api.ok(who, "/persons/get", &request)["offers"].take();
    assert_eq!(
        offers(WARD, request.clone())[0],
        json!({"job": "birth", "verdict": "allowed", "refusal": null})
    );
    assert_eq!(offers(HOST, request.clone()), json!([]));
    assert_eq!(
        offers(WARD, with(request, json!({"true_on": day(0)}))),
        json!([])
    );
    assert_eq!(offers(WARD, json!({"pin": pin})), json!([]));
}

#[test]
fn scans_are_offered_only_if_the_leader_has_a_store() {
    let (with_store, _stores) = image_store();
    for (config, has_store) in [(with_store.as_str(), true), ("", false)] {
        let api = Api::start(3, config);
        api.person(data("Ba", "1990-02-03", "male", &vinh()));
        for node in [0, 1] {
            eventually("the pages agree with the leader's store", || {
                let offers = |path: &str| match get(&api, node, WARD, path) {
                    (200, page) => Some(page.contains("Attach scans")),
                    _ => None,
                };
                let offered = ["persons/1/history", "scans/1/1"].map(offers);
                (offered == [Some(has_store); 2]).then_some(())
            });
        }
    }
}
