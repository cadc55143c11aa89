//! The authorization endpoint and the portal's list of consents, without a browser.

use serde_json::{Value, json};

use super::api::{AUDITOR, Api, BANK, CENTRE, WARD, data, day, name, vinh, with};
use super::console::{get, page, post};
use super::http_edge::{connect_to, send};

const MOTHER: &str = "citizen-1/citizen/-";
const STRANGER: &str = "citizen-2/citizen/-";
const REDIRECT: &str = "https://bank.example/back";
const ENDING: &str = "state=s+1&iss=https%3A%2F%2Fid.example";
const ORIGIN: &str = "Origin: https://node\r\n";

/// A valid request with some changes. A parameter that is null is left out.
fn query(changes: Value) -> String {
    let usual = json!({"client_id": "bank", "redirect_uri": REDIRECT, "response_type": "code",
        "scope": "openid+account", "state": "s+1", "ui_locales": "en-GB",
        "code_challenge": "c".repeat(43), "code_challenge_method": "S256"});
    let parameters = with(usual, changes);
    let pairs = parameters.as_object().unwrap().iter();
    Vec::from_iter(pairs.filter_map(|(name, value)| Some(format!("{name}={}", value.as_str()?))))
        .join("&")
}

/// The response to a browser without a certificate.
fn anonymous(api: &Api, method: &str, target: &str, body: &str) -> String {
    let request = format!(
        "{method} /console/{target} HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\
         Content-Length: {}\r\n\r\n{body}",
        body.len()
    );
    api.cluster
        .run(async { send(connect_to(&api.cluster, 0, None).await, &request).await })
}

fn ask(api: &Api, who: &str, query: &str) -> String {
    api.raw(0, who, &format!("GET /console/authorize?{query}"), "", "")
}

/// The text after `start`, up to the next quote or line break.
#[track_caller]
fn after(text: &str, start: &str) -> String {
    let (_, rest) = text
        .split_once(start)
        .unwrap_or_else(|| panic!("no {start} in {text}"));
    rest.split(['"', '\r'])
        .next()
        .unwrap()
        .replace("&amp;", "&")
}

#[track_caller]
fn location(response: &str) -> String {
    assert_eq!(&response[9..12], "303", "{response}");
    after(response, "\r\nlocation: ")
}

/// Presses a button of a consent page.
fn answer(api: &Api, who: &str, shown: &str, answer: &str, origin: &str) -> String {
    let [key, version] =
        ["key", "version"].map(|name| after(shown, &format!("name=\"{name}\" value=\"")));
    let line = format!("POST {}", after(shown, "action=\""));
    api.raw(
        0,
        who,
        &line,
        origin,
        &format!("answer={answer}&key={key}&version={version}"),
    )
}

fn states(api: &Api, pin: &str) -> Vec<Value> {
    let listed = api.ok(AUDITOR, "/followers/list", &json!({"pin": pin}));
    let consents = listed["consents"].as_array().into_iter().flatten();
    consents.map(|consent| consent["state"].clone()).collect()
}

fn purpose(released: &[&str]) -> Value {
    json!({"id": "account", "terms": {"assurance": ["certificate"], "paper_consent": true},
        "purpose": {"title": "Open <an> account", "daily_limit": 99, "miss_limit": 99, "released": released}})
}

#[test]
fn a_citizen_answers_a_valid_request_and_withdraws_in_the_portal() {
    let api = Api::start(1, "[consent]\nissuer = \"https://id.example\"\n");
    let mother = api.person(data("An", "1990-02-03", "female", &vinh()));
    let stranger = api.person(data("Ba", "1970-04-05", "male", &vinh()));
    let other = |id: &str, more| json!({"id": id, "purpose": with(json!({"title": id, "daily_limit": 9, "miss_limit": 9}), more)});
    for entry in [
        purpose(&["name"]),
        other("lawful", json!({"legal_basis": "Law"})),
        other("offline", json!({})),
        other("foreign", json!({})),
        json!({"id": "bank", "organisation": {"title": "Bank", "purposes": ["account", "lawful", "offline"]}}),
        json!({"id": "bank", "officer": {"organisation": "bank", "role": "agency"},
            "terms": {"redirect_uris": [REDIRECT]}}),
    ] {
        let (status, answer) = api.entry(CENTRE, 0, entry);
        assert_eq!(status, 200, "{answer}");
    }
    an_unregistered_address_is_never_used(&api);
    other_faults_go_to_the_client(&api);
    // Each view and answer counts as a write, of which a citizen has ten in ten seconds.
    only_an_answer_from_the_page_counts(&api, &stranger);
    a_paper_consent_is_shown_as_an_assertion(&api, &mother);
    a_parent_acts_for_a_child(&api, &mother);
}

fn an_unregistered_address_is_never_used(api: &Api) {
    let addresses = [
        "https://bank.example/back/",
        "https://bank.example/back%3Fx=1",
        "https://bank.example/back/../back",
        "https://BANK.example/back",
        "https://bank.example:443/back",
        "http://bank.example/back",
        "https://bank.example/back&redirect_uri=https://other.example/",
    ];
    let others = [
        json!({"redirect_uri": null}),
        json!({"client_id": null}),
        json!({"client_id": "nobody"}),
        json!({"client_id": "%00%FF"}),
        json!({"client_id": "bank&client_id=bank"}),
    ];
    let unknown = ask(api, MOTHER, &query(json!({"client_id": "nobody"})));
    assert!(unknown.contains("not from a registered organisation"));
    let changes = addresses.map(|address| json!({"redirect_uri": address}));
    for change in changes.into_iter().chain(others) {
        let response = ask(api, MOTHER, &query(with(change, json!({"prompt": "none"}))));
        assert!(
            &response[9..12] == "400" && !response.contains(".example"),
            "{response}"
        );
    }
}

fn other_faults_go_to_the_client(api: &Api) {
    for (error, change) in [
        (
            "unsupported_response_type",
            json!({"response_type": "token"}),
        ),
        (
            "unsupported_response_type",
            json!({"response_type": "code+id_token"}),
        ),
        ("invalid_request", json!({"response_type": null})),
        ("invalid_request", json!({"response_mode": "fragment"})),
        ("invalid_request", json!({"code_challenge": null})),
        ("invalid_request", json!({"code_challenge": "short"})),
        ("invalid_request", json!({"code_challenge_method": null})),
        ("invalid_request", json!({"code_challenge_method": "plain"})),
        ("invalid_request", json!({"nonce": "1&nonce=2"})),
        ("invalid_request", json!({"nonce": "n".repeat(513)})),
        ("invalid_request", json!({"on_behalf_of": "spouse"})),
        ("invalid_request", json!({"prompt": "none+login"})),
        ("request_not_supported", json!({"request": "a.b.c"})),
        ("request_uri_not_supported", json!({"request_uri": "urn:a"})),
        ("invalid_scope", json!({"scope": "account"})),
        ("invalid_scope", json!({"scope": "openid"})),
        ("invalid_scope", json!({"scope": "openid+account+offline"})),
        ("invalid_scope", json!({"scope": "openid+lawful"})),
        ("invalid_scope", json!({"scope": "openid+foreign"})),
        ("login_required", json!({"prompt": "none"})),
    ] {
        let (is_silent, query) = (change.get("prompt").is_some(), query(change));
        let address = location(&ask(api, MOTHER, &query));
        assert!(
            address.starts_with(&format!("{REDIRECT}?error={error}&")) && address.ends_with(ENDING),
            "{query}: {address}"
        );
        let unknown = anonymous(api, "GET", &format!("authorize?{query}"), "");
        if is_silent {
            assert_eq!(location(&unknown), address);
        } else {
            assert_eq!(
                (&unknown[9..12], after(&unknown, "id=\"back\" href=\"")),
                ("400", address)
            );
        }
    }
    let long = ask(api, MOTHER, &query(json!({"state": "s".repeat(1025)})));
    assert!(location(&long).contains("error=invalid_request"));

    let valid = query(json!({}));
    let posted = location(&anonymous(api, "POST", "authorize", &valid));
    assert!(
        api.raw(0, MOTHER, &format!("GET {posted}"), "", "")
            .contains("value=\"agree\"")
    );
    for refused in [
        anonymous(api, "GET", &format!("authorize?{valid}"), ""),
        ask(api, CENTRE, &valid),
        ask(api, MOTHER, &query(json!({"scope": "openid+offline"}))),
    ] {
        assert!(
            &refused[9..12] == "403" && refused.contains("cannot sign in"),
            "{refused}"
        );
    }
}

fn only_an_answer_from_the_page_counts(api: &Api, pin: &str) {
    let valid = query(json!({}));
    let shown = ask(api, STRANGER, &valid);
    for part in [
        "frame-ancestors 'none'",
        "referrer-policy: same-origin",
        "cache-control: no-store",
        "Bank asks for your details",
        "Open &lt;an&gt; account",
        "Tạ Đình Ba",
    ] {
        assert!(shown.contains(part), "{part}: {shown}");
    }
    assert!(!shown.contains("05/04/1970"));
    let key = after(&shown, "name=\"key\" value=\"");
    let linked = format!("authorize/answer?{valid}&answer=agree&key={key}&version=1");
    assert_eq!(get(api, 0, STRANGER, &linked).0, 200);
    for origin in ["", "Origin: https://bank.example\r\n"] {
        assert_eq!(
            &answer(api, STRANGER, &shown, "agree", origin)[9..12],
            "403"
        );
    }
    let declined = location(&answer(api, STRANGER, &shown, "decline", ORIGIN));
    assert_eq!(declined, format!("{REDIRECT}?error=access_denied&{ENDING}"));

    assert_eq!(
        api.entry(CENTRE, 1, purpose(&["name", "birth_date"])).0,
        200
    );
    let shown = answer(api, STRANGER, &shown, "agree", ORIGIN);
    assert!(
        shown.contains("has changed") && shown.contains("05/04/1970"),
        "{shown}"
    );
    assert!(states(api, pin).is_empty());
    for _ in 0..2 {
        let address = location(&answer(api, STRANGER, &shown, "agree", ORIGIN));
        assert!(address.starts_with(&format!("{REDIRECT}?code=")) && address.ends_with(ENDING));
    }
    assert_eq!(states(api, pin), ["live"]);
}

fn a_paper_consent_is_shown_as_an_assertion(api: &Api, pin: &str) {
    let row =
        json!({"pin": pin, "name": name("An"), "birth_date": "1990-02-03", "consent_form": "F-7"});
    api.ok(
        BANK,
        "/customers/change",
        &json!({"purpose": "account", "add": [row]}),
    );
    assert!(page(api, MOTHER, "me/home").contains("read your details: Bank."));
    assert!(
        page(api, MOTHER, "me/consents").contains("states that it holds a signed form, number F-7")
    );
    assert!(
        page(
            api,
            CENTRE,
            "admin/customers?organisation=bank&purpose=account"
        )
        .contains("F-7")
    );
}

fn a_parent_acts_for_a_child(api: &Api, mother: &str) {
    let birth = json!({"name": name("Bé"), "birth_date": day(-2), "sex": "male",
        "birth_registration_place": vinh(), "mother": {"name": name("An"), "pin": mother}});
    let born = api.accepts(WARD, "register_birth", birth);
    let child = born["pin"].as_str().unwrap();
    let for_child = query(json!({"on_behalf_of": "child"}));
    assert!(ask(api, STRANGER, &format!("{for_child}&child=3")).contains("no child under 18"));
    assert!(ask(api, MOTHER, &for_child).contains("&amp;child=3\">Tạ Đình Bé"));
    let minor = ask(api, "citizen-3/citizen/-", &query(json!({})));
    assert!(minor.contains("Ask a parent"), "{minor}");
    let shown = ask(api, MOTHER, &format!("{for_child}&child=3"));
    assert!(shown.contains(child) && !shown.contains(mother), "{shown}");
    assert!(location(&answer(api, MOTHER, &shown, "agree", ORIGIN)).contains("?code="));

    for purpose in ["lawful", "account"] {
        api.ok(
            BANK,
            "/persons/query",
            &json!({"purpose": purpose, "pin": child}),
        );
    }
    let listed = api.ok(MOTHER, "/followers/list", &json!({"pin": child}));
    let reads = format!(
        "me/consents/{}?child=3",
        listed["consents"][0]["id"].as_str().unwrap()
    );
    assert_eq!(
        api.accesses(AUDITOR, json!({"pin": child, "organisation": "bank"}))
            .len(),
        2
    );
    assert!(page(api, MOTHER, &reads).contains("Viewed: details allowed"));
    let seen = api.pages(MOTHER, "/access/list", json!({"pin": child}));
    assert!(
        seen.len() == 1 && seen[0]["purpose"] == "account",
        "{seen:?}"
    );
    assert_eq!(
        api.post(STRANGER, "/access/list", &json!({"pin": child})).0,
        403
    );
    assert_eq!(get(api, 0, STRANGER, &reads).0, 404);

    let list = post(
        api,
        MOTHER,
        "me/consents?child=3",
        "organisation=bank&purpose=account",
    );
    assert!(
        list.contains("The consent is withdrawn") && list.contains("by a parent"),
        "{list}"
    );
    assert_eq!(
        [states(api, child), states(api, mother)],
        [["withdrawn"], ["live"]]
    );
}
