//! What a ward can do about a death that it entered for another ward's resident.

use serde_json::json;

use super::api::{Api, CENTRE, WARD, data, day, ha_noi, vinh};
use super::console::{page, post};

const TAKE_BACK: &str = "persons/1/revert/2/error";
const WITHDRAW: &str = "persons/1/revert/2/decline";
const EXTRACT: &str = "documents/1/death-extract";
const DOCUMENT: &str = "persons/1/document/2";

#[test]
fn a_ward_reprints_requests_and_withdraws_from_its_recent_entries() {
    let api = Api::start(1, "");
    let pin = api.person(data("Ba", "1950-02-03", "male", &ha_noi()));
    let death = json!({"kind": "deceased", "date": day(-3), "place": vinh()});
    api.accepts(WARD, "record_death", json!({"pin": pin, "death": death}));
    let offered = || {
        let recent = page(&api, WARD, "tasks?queue=recent");
        let steps = [TAKE_BACK, WITHDRAW, EXTRACT, DOCUMENT].into_iter();
        Vec::from_iter(steps.filter(|path| recent.contains(path)))
    };
    let opens =
        |path: &str| post(&api, WARD, path, &format!("pin={pin}")).contains("name=\"reason\"");
    let event = json!({"pin": pin, "version": 2, "reason": "Test"});

    assert_eq!(offered(), [TAKE_BACK, EXTRACT, DOCUMENT]);
    assert!(opens(TAKE_BACK) && opens(DOCUMENT));
    let extract = json!({"kind": "death-extract", "pin": pin});
    api.ok(WARD, "/documents/issue", &extract);

    api.accepts(WARD, "request_revert", event.clone());
    assert_eq!(offered(), [WITHDRAW, DOCUMENT]);
    assert!(opens(WITHDRAW));
    api.accepts(WARD, "withdraw_revert", event.clone());
    assert_eq!(offered(), [TAKE_BACK, EXTRACT, DOCUMENT]);

    api.accepts(WARD, "request_revert", event.clone());
    api.accepts(CENTRE, "revert_event", event);
    assert!(offered().is_empty());
}

#[test]
fn a_death_is_not_offered_for_reversal_once_the_widow_has_remarried() {
    let api = Api::start(1, "");
    let [husband, wife, second] = [("Ba", "male"), ("An", "female"), ("Cu", "male")]
        .map(|(given, sex)| api.person(data(given, "1950-02-03", sex, &vinh())));
    let marry = |pin: &str, date: String| {
        let marriage = json!({"pin": pin, "other_pin": wife, "date": date});
        api.accepts(CENTRE, "register_marriage", marriage);
    };
    marry(&husband, day(-100));
    let death = json!({"kind": "deceased", "date": day(-30), "place": vinh()});
    api.accepts(
        WARD,
        "record_death",
        json!({"pin": husband, "death": death}),
    );
    let dead = api.ok(CENTRE, "/persons/get", &json!({"pin": husband}));
    let take_back = format!("persons/1/revert/{}/error", dead["person"]["version"]);
    let pages = || ["persons/1/history", "tasks?queue=recent"].map(|path| page(&api, WARD, path));
    assert!(pages().iter().all(|shown| shown.contains(&take_back)));

    marry(&second, day(-1));
    for shown in pages() {
        assert!(!shown.contains(&take_back) && shown.contains("A later entry depends"));
    }
}
