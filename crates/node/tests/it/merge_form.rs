//! The console's merge form offers the choices that can be saved.

use serde_json::{Value, json};

use super::api::{Api, CENTRE, SECOND, data, day, ha_noi, vinh, with};
use super::console::{page, post};

fn man(born: &str, more: Value) -> Value {
    with(data("Ba", born, "male", &vinh()), more)
}

/// Reports two records, and opens the form that keeps the first.
fn form(api: &Api, [kept, closed]: [&str; 2]) -> String {
    let pair = json!({"pin": kept, "other_pin": closed, "reason": "Test"});
    api.accepts(CENTRE, "report_duplicate", pair);
    let [ours, theirs] = [kept, closed].map(|pin| {
        api.ok(CENTRE, "/persons/get", &json!({"pin": pin}))["person"]["version"].clone()
    });
    let compared =
        format!("pin={kept}&other_pin={closed}&expected_version={ours}&other_version={theirs}");
    post(api, SECOND, "counter/merge", &compared)
}

#[test]
fn mobile_numbers_are_a_choice_and_a_registered_address_is_kept() {
    let api = Api::start(1, "");
    let ours = json!({"mobile": "0912345678"});
    let theirs = json!({"mobile": "0987654321", "permanent_residence": ha_noi()});
    let [kept, closed] = [ours, theirs].map(|more| api.person(man("1990-02-03", more)));
    let home = json!({"pin": kept, "place": with(vinh(), json!({"detail": "Số 2"})),
        "date": day(0), "consented": true});
    api.accepts(CENTRE, "register_household", home);

    let page = form(&api, [&kept, &closed]);
    for text in [
        "keep.contact",
        "take.contact",
        "987654321",
        "keep.permanent_residence",
        "keep the other record instead",
    ] {
        assert!(page.contains(text), "{text}");
    }
    assert!(!page.contains("take.permanent_residence"));
}

#[test]
fn a_birth_year_against_a_full_date_is_named_before_anything_is_typed() {
    let api = Api::start(1, "");
    let [kept, closed] = ["1990", "1990-02-03"].map(|born| api.person(man(born, json!({}))));
    let page = form(&api, [&kept, &closed]);
    assert!(page.contains("The date of birth differs"));
    assert!(!page.contains("data.birth_date"));
}

#[test]
fn without_a_comparison_the_form_gives_way_to_the_steps_that_lead_to_one() {
    let api = Api::start(1, "");
    let shown = page(&api, CENTRE, "counter/merge");
    assert!(shown.contains("starts from the comparison") && !shown.contains("document.number"));
    for path in ["lists/duplicates", "counter/duplicate"] {
        assert!(
            shown.contains(&format!("href=\"/console/{path}\"")),
            "{path}"
        );
        page(&api, CENTRE, path);
    }
}
