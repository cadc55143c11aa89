//! The status of an account, and the pages of a suspended officer.

use serde_json::{Value, json};

use crate::api::{Api, CENTRE, SECOND, WARD, data, vinh, with};
use crate::console::{get, page};

/// Submits an entry's current version with `change` applied.
fn edit(api: &Api, who: &str, kind: &str, id: &str, change: impl FnOnce(&mut Value)) {
    let listed = api.ok(CENTRE, "/directory/list", &json!({"kind": kind, "id": id}));
    let current = &listed["entries"][0];
    let mut entry = current["entry"].clone();
    change(&mut entry);
    let version = u32::try_from(current["version"].as_u64().unwrap()).unwrap();
    let (status, response) = api.entry(who, version, entry);
    assert_eq!(status, 200, "{response}");
}

fn suspend(api: &Api, kind: &str, id: &str, suspended: bool) {
    edit(api, CENTRE, kind, id, |entry| {
        entry["suspended"] = json!(suspended)
    });
}

fn add(api: &Api, id: &str, details: Value) {
    let (status, response) = api.entry(CENTRE, 0, with(details, json!({"id": id})));
    assert_eq!(status, 200, "{response}");
}

/// An account's status in the list of officers.
fn status(api: &Api, id: &str) -> String {
    let list = page(api, CENTRE, "admin/officers");
    let row = list.split_once(&format!("entry?id={id}\"")).unwrap().1;
    let tag = row.split_once("<span class=\"tag").unwrap().1;
    let text = tag.split_once('>').unwrap().1;
    text.split_once('<').unwrap().0.to_owned()
}

#[test]
fn an_account_is_shown_as_suspended_if_its_officer_is_refused() {
    let api = Api::start(1, "");
    add(&api, "ward", json!({"organisation": {"title": "Ward"}}));
    let officer =
        json!({"officer": {"organisation": "ward", "role": "registrar", "area": "16681"}});
    add(&api, "vinh", officer.clone());
    add(&api, "Vinh", officer);
    let form = json!({"data": data("Ba", "1990-02-03", "male", &vinh())});
    api.accepts(WARD, "register_person", form);
    let pages = || ["start", "counter", "counter/birth"].map(|path| get(&api, 0, WARD, path).0);

    suspend(&api, "officer", "Vinh", true);
    assert_eq!(
        status(&api, "Vinh"),
        "Suspended, but the name may match nobody"
    );
    assert_eq!(
        (status(&api, "vinh").as_str(), pages()),
        ("Active", [200; 3])
    );

    suspend(&api, "organisation", "ward", true);
    assert_eq!(status(&api, "vinh"), "Suspended with the organisation");
    assert_eq!(pages(), [403; 3]);

    suspend(&api, "organisation", "ward", false);
    suspend(&api, "officer", "vinh", true);
    assert_eq!(
        (status(&api, "vinh").as_str(), pages()),
        ("Suspended", [403; 3])
    );
}

#[test]
fn an_officer_is_not_offered_the_suspension_of_their_own_organisation() {
    let api = Api::start(1, "");
    add(&api, "c06", json!({"organisation": {"title": "C06"}}));
    add(
        &api,
        "second",
        json!({"officer": {"organisation": "c06", "role": "centre"}}),
    );
    let is_offered =
        |who: &str| page(&api, who, "admin/organisations/entry?id=c06").contains("/suspend?");
    assert_eq!([CENTRE, SECOND].map(is_offered), [true, false]);
}

#[test]
fn a_second_officer_can_approve_what_an_accounts_creator_has_granted_since() {
    let api = Api::start(1, "");
    api.bank(json!({"released": ["name"]}), json!(null));
    let officer = json!({"organisation": "bank", "role": "agency", "subject": "teller"});
    add(&api, "teller", json!({"officer": officer}));
    let may_approve =
        |who: &str| page(&api, who, "admin/officers/entry?id=teller").contains("/approve?");
    let approve = |before: &str| {
        assert_eq!(status(&api, "teller"), before);
        assert_eq!([CENTRE, SECOND].map(may_approve), [false, true]);
        edit(&api, SECOND, "officer", "teller", |_| ());
        assert_eq!(status(&api, "teller"), "Active");
        assert!(!may_approve(SECOND));
    };
    approve("Active, not yet approved");

    suspend(&api, "officer", "teller", true);
    suspend(&api, "officer", "teller", false);
    approve("Active, a grant awaits approval");

    edit(&api, CENTRE, "purpose", "bank", |entry| {
        entry["purpose"]["daily_limit"] = json!(5000)
    });
    approve("Active, a grant awaits approval");
}

#[test]
fn a_suspension_asks_for_a_reason_and_the_history_shows_it() {
    let api = Api::start(1, "");
    let mut entry = json!({"id": "ward", "organisation": {"title": "Ward"}});
    add(&api, "ward", entry.clone());
    let form = page(&api, CENTRE, "admin/organisations/suspend?id=ward");
    assert!(form.contains("name=\"reason\""), "{form}");

    entry["suspended"] = json!(true);
    let change = json!({"entry": entry, "expected_version": 1, "reason": "Under audit"});
    api.accepts(CENTRE, "change_directory", change);
    assert!(page(&api, CENTRE, "admin/organisations/entry?id=ward").contains("Under audit"));
}
