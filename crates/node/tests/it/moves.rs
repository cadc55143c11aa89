//! Who sees a move request, and how its lists are paged.

use serde_json::{Value, json};

use super::api::{Api, CENTRE, WARD, data, day, ha_noi, vinh, with};

const HOME: &str = "home/registrar/01";
const STRANGER: &str = "stranger/registrar/42";

#[test]
fn only_its_wards_see_a_request_and_a_cursor_outlives_its_answer() {
    let api = Api::start(1, "");
    let pins = ["1980-01-01", "1981-02-02", "1982-03-03"].map(|born| {
        let pin = api.person(data("Tí", born, "male", &ha_noi()));
        let request =
            json!({"members": [{"pin": pin}], "place": vinh(), "date": day(0), "consented": true});
        api.accepts(WARD, "request_move", request);
        pin
    });
    let list = |who, query: Value| api.ok(who, "/moves/list", &query);
    for (who, sees_home) in [(WARD, false), (HOME, true), (CENTRE, true)] {
        let request = &list(who, json!({"pin": pins[0]}))["moves"][0];
        assert_eq!(request["movers"][0]["home"].is_object(), sees_home, "{who}");
        assert_eq!(request["may_confirm"], sees_home, "{who}");
    }
    for query in [
        json!({"number": 1}),
        json!({"pin": pins[0]}),
        json!({"list": "to_confirm"}),
    ] {
        assert_eq!(list(STRANGER, query)["moves"], json!([]));
    }

    let first = list(HOME, json!({"list": "to_confirm", "limit": 1}));
    assert_eq!(json!([first["total"], first["cursor"]]), json!([3, 2]));
    api.accepts(HOME, "confirm_move", json!({"pin": pins[1], "number": 2}));
    let rest = list(HOME, json!({"list": "to_confirm", "cursor": 2}));
    assert_eq!(
        json!([rest["total"], rest["moves"][0]["number"]]),
        json!([1, 3])
    );
    let count = |name| list(WARD, json!({"list": name, "count_only": true}))["total"].clone();
    assert_eq!(["to_confirm", "waiting", "answered"].map(count), [0, 2, 1]);

    api.accepts(
        HOME,
        "refuse_move",
        json!({"pin": pins[0], "number": 1, "reason": "Unknown"}),
    );
    for (who, sees_home) in [(WARD, false), (HOME, true)] {
        let closed = &list(who, json!({"number": 1}))["moves"][0]["closed"];
        assert_eq!(closed["principal"] == "home", sees_home, "{who}");
    }
}

#[test]
fn the_old_ward_lists_who_has_left_it_for_good() {
    let api = Api::start(1, "");
    let terms = [json!({}), json!({"until": day(90)}), json!({}), json!({})];
    let mut pins = Vec::new();
    for (term, number) in terms.into_iter().zip(1..) {
        let pin = api.person(data("Tí", &format!("198{number}-01-01"), "male", &ha_noi()));
        let request =
            json!({"members": [{"pin": pin}], "place": vinh(), "date": day(0), "consented": true});
        api.accepts(WARD, "request_move", with(request, term));
        let answer = if number == 3 {
            "refuse_move"
        } else {
            "confirm_move"
        };
        api.accepts(
            HOME,
            answer,
            json!({"pin": pin, "number": number, "reason": "Checked"}),
        );
        pins.push(pin);
    }
    let departed = |who| api.ok(who, "/moves/list", &json!({"list": "departed"}));
    let page = departed(HOME);
    assert_eq!(page["total"], 2);
    for (row, pin) in [&pins[3], &pins[0]].into_iter().enumerate() {
        assert_eq!(page["moves"][row]["movers"][0]["pin"], pin.as_str());
    }
    for who in [WARD, STRANGER] {
        assert_eq!(departed(who)["moves"], json!([]), "{who}");
    }
}

#[test]
fn the_lists_of_several_wards_are_merged_by_time() {
    let api = Api::start(1, "");
    let other = json!({"province": "01", "ward": "00001"});
    let homes = [
        ha_noi(),
        other.clone(),
        json!({"province": "42"}),
        ha_noi(),
        other,
    ];
    for (home, year) in homes.iter().zip(1980..) {
        let pin = api.person(data("Tí", &format!("{year}-01-01"), "male", home));
        let request =
            json!({"members": [{"pin": pin}], "place": vinh(), "date": day(0), "consented": true});
        api.accepts(WARD, "request_move", request);
    }
    let numbers = |who, cursor: u32| {
        let page = api.ok(
            who,
            "/moves/list",
            &json!({"list": "to_confirm", "cursor": cursor}),
        );
        Vec::from_iter(
            page["moves"]
                .as_array()
                .unwrap()
                .iter()
                .map(|it| it["number"].clone()),
        )
    };
    assert_eq!(numbers(HOME, 0), [1, 2, 4, 5]);
    assert_eq!(numbers(HOME, 4), [4, 5]);
    assert_eq!(numbers(STRANGER, 0), [3]);
    assert_eq!(numbers(CENTRE, 2), [2, 3, 4, 5]);
}

#[test]
fn a_dry_run_says_whether_the_request_stays_open() {
    let api = Api::start(1, "");
    let pin = api.person(data("Tí", "1980-01-01", "male", &ha_noi()));
    let waits = || {
        let request =
            json!({"members": [{"pin": pin}], "place": vinh(), "date": day(0), "consented": true});
        let request = with(
            api.submission("request_move", request),
            json!({"dry_run": true}),
        );
        api.ok(WARD, "/commands", &request)["effects"]["move_waits"] == true
    };
    assert!(waits());
    let absence = json!({"pin": pin, "absence": "moving", "place": vinh(), "from": day(-1), "until": day(30)});
    api.accepts(HOME, "register_stay", absence);
    assert!(!waits());
}
