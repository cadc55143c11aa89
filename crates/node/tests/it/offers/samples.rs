//! The commands that an officer could enter in each job's form.

use serde_json::{Value, json};

use super::records::{Neighbours, Record, address, short_stay};
use crate::api::{day, ha_noi, name, with};

/// A command's kind and content.
pub(super) type Sample = (&'static str, Value);

/// Ways to fill in a job's form for a record. The job can be done if one of them is accepted.
pub(super) fn of(job: &str, record: &Record, near: &Neighbours) -> Vec<Sample> {
    let found = civil_status(job, record, near)
        .or_else(|| residence(job, record, near))
        .or_else(|| decision(job, record, near));
    found.unwrap_or_else(|| panic!("the job {job} is offered, but has no sample"))
}

/// A command between the record and each of the others, in both orders.
fn pairs<'a>(
    kind: &'static str,
    record: &Record,
    others: impl IntoIterator<Item = &'a String>,
    more: Value,
) -> Vec<Sample> {
    let own = &record.number;
    let pairs = others
        .into_iter()
        .flat_map(|other| [(own, other), (other, own)]);
    pairs
        .map(|(pin, other)| {
            (
                kind,
                with(json!({"pin": pin, "other_pin": other}), more.clone()),
            )
        })
        .collect()
}

fn civil_status(job: &str, record: &Record, near: &Neighbours) -> Option<Vec<Sample>> {
    let pin = &record.number;
    let today = json!({"date": day(0)});
    let kin = [&near.baby, &near.man, &near.woman];
    let end = |kind: &'static str, how: &str| {
        pairs(
            kind,
            record,
            &record.related,
            json!({"how": how, "date": day(0)}),
        )
    };
    let bar = |kind: &'static str| pairs(kind, record, &record.related, json!({"reason": "Test"}));
    let foreigner = json!({"pin": pin, "name": name("Lee"), "nationality": "LA", "date": day(0)});
    Some(match job {
        "birth" => {
            let data = &record.person["data"];
            let parent = if data["sex"] == "male" {
                "father"
            } else {
                "mother"
            };
            let birth = json!({"name": name("Bé"), "birth_date": day(-1), "sex": "male",
                "birth_registration_place": near.place, parent: {"name": data["name"], "pin": pin}});
            vec![("register_birth", birth)]
        }
        "death" => {
            let death = json!({"kind": "deceased", "date": day(0), "place": near.place});
            vec![("record_death", json!({"pin": pin, "death": death}))]
        }
        "marriage" => pairs("register_marriage", record, [&near.woman, &near.man], today),
        "foreign-marriage" => vec![("marry_foreigner", foreigner)],
        "divorce" => end("end_marriage", "divorce"),
        "end-named-marriage" => {
            let spouse = &record.person["data"]["spouse"]["name"];
            let divorce = json!({"pin": pin, "spouse": spouse, "how": "divorce", "date": day(0)});
            vec![("end_named_marriage", divorce)]
        }
        "parentage" => pairs("recognise_parent", record, kin, today),
        "foreign-parent" => Vec::from(["male", "female"].map(|sex| {
            (
                "recognise_foreign_parent",
                with(foreigner.clone(), json!({"sex": sex})),
            )
        })),
        "adoption" => {
            let consent = json!({"parents_consent": true, "child_consents": true});
            pairs("register_adoption", record, kin, with(today, consent))
        }
        "guardianship" => pairs("appoint_guardian", record, kin, today),
        "end-parentage" => end("end_parentage", "annulment"),
        "end-adoption" => end("end_adoption", "termination"),
        "end-guardianship" => end("end_guardianship", "termination"),
        "bar-parent" => bar("bar_parent"),
        "lift-parent-bar" => bar("lift_parent_bar"),
        _ => return None,
    })
}

fn residence(job: &str, record: &Record, near: &Neighbours) -> Option<Vec<Sample>> {
    let pin = &record.number;
    let entry = json!({"pin": pin, "date": day(0), "consented": true});
    // Each office can enter this stay: the home's for its resident, and the host's as a renewal.
    let stay = json!({"pin": pin, "place": address(ha_noi()), "from": day(0), "until": day(120)});
    let friend = json!({"relation": "other", "relation_text": "Bạn"});
    let change = json!({"pin": pin, "stay": 1, "reason": "Test"});
    Some(vec![match job {
        "household" => (
            "register_household",
            with(entry, json!({"place": near.place})),
        ),
        "join" => (
            "join_household",
            with(with(entry, friend), json!({"other_pin": near.man})),
        ),
        "head" => {
            let member = |pin: &String| with(json!({"pin": pin}), friend.clone());
            let members = Vec::from_iter(record.related.iter().map(member));
            (
                "register_household",
                with(entry, json!({"members": members})),
            )
        }
        "end-residence" => (
            "end_residence",
            json!({"pin": pin, "how": "lease_over", "date": day(0)}),
        ),
        "stay" => ("register_stay", stay),
        "end-stay" => ("end_stay", json!({"pin": pin})),
        "absence" => ("register_stay", with(stay, json!({"absence": "moving"}))),
        "end-absence" => ("end_stay", json!({"pin": pin, "absence": true})),
        "short-stay" => ("notify_stay", short_stay(pin, &near.place)),
        "amend-short-stay" => ("amend_stay", with(change, json!({"until": day(3)}))),
        "withdraw-short-stay" => ("amend_stay", with(change, json!({"withdrawn": true}))),
        _ => return None,
    }])
}

fn decision(job: &str, record: &Record, near: &Neighbours) -> Option<Vec<Sample>> {
    let pin = &record.number;
    let step = json!({"pin": pin, "reason": "Test"});
    let versioned = with(
        step.clone(),
        json!({"expected_version": record.person["version"]}),
    );
    let reason = json!({"reason": "Test"});
    Some(match job {
        "correct" => {
            let data = with(record.person["data"].clone(), json!({"blood_group": "AB"}));
            vec![("correct_person", with(versioned, json!({"data": data})))]
        }
        "request-correction" => vec![("request_correction", json!({"pin": pin, "text": "Wrong"}))],
        "allot-pin" => vec![(
            "allot_pin",
            json!({"person_id": record.id, "distinct": true}),
        )],
        "replace-pin" => vec![("reestablish_pin", versioned)],
        "duplicate" => pairs("report_duplicate", record, [&near.man], reason),
        "part" => pairs("part_records", record, &record.related, reason),
        "apply-for-card" => Vec::from(["first_issue", "request"].map(|ground| {
            (
                "card",
                json!({"pin": pin, "step": "apply", "ground": ground}),
            )
        })),
        "earlier-card" => {
            let existing = json!({"issued": "2023-03-02"});
            vec![(
                "card",
                json!({"pin": pin, "step": "import", "existing": existing}),
            )]
        }
        "name-officer" => vec![("name_officer", with(versioned, json!({"principal": "new"})))],
        "end-officer" => vec![("name_officer", versioned)],
        "annul-death" => vec![("annul_death", versioned)],
        "request-void" => vec![("request_void", step)],
        "void" => vec![("confirm_void", step)],
        "withdraw-void" => vec![("withdraw_void", step)],
        _ => return None,
    })
}
