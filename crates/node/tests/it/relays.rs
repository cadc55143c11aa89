//! A provincial node acts for its own province, by the replicated site and over any voter.

use banyan_wire::v1::{Severity, StatusResponse};
use serde_json::{Value, json};

use super::api::{Api, CENTRE, WARD, data, day, eventually, ha_noi, name, vinh};

const LEARNER: usize = 3;

fn register(api: &Api, who: &str, place: &Value) -> Value {
    let birth = json!({"name": name("An"), "birth_date": day(-(api.number() as i64)), "sex": "male",
        "nationalities": ["VN"], "birth_registration_place": place});
    let body = api.submission("register_birth", birth);
    api.call(LEARNER, who, "POST /api/v1/commands", &body).1
}

fn assert_acts_only_for_its_province(api: &Api) {
    let accepted = register(api, WARD, &vinh());
    assert_eq!(accepted["outcome"], "accepted", "{accepted}");
    for who in [CENTRE, "thu/registrar/01"] {
        assert_eq!(
            register(api, who, &ha_noi())["title"],
            "FORWARDER_NOT_TRUSTED"
        );
    }
}

fn has(status: &StatusResponse, condition: &str) -> bool {
    status.conditions.iter().any(|it| it.name == condition)
}

#[test]
fn a_province_without_a_line_to_the_leader_writes_through_another_voter() {
    let api = Api::start(4, "");
    let cluster = &api.cluster;
    let pin = api.person(data("Ba", "1990-01-01", "male", &vinh()));
    let position = cluster.status(0).applied_index;
    cluster.wait_until(LEARNER, "it has the person", |it| {
        it.applied_index >= position
    });
    let cut = |is_cut: bool| {
        for (node, other) in [(0, 4), (LEARNER, 1)] {
            let (links, other) = (
                cluster.nodes[node].as_ref().unwrap().links(),
                is_cut.then_some(other),
            );
            links.unwrap().cut(other, other);
        }
    };
    cut(true);
    cluster.wait_until(LEARNER, "it finds a relay", |it| has(it, "writes_relayed"));
    assert_acts_only_for_its_province(&api);
    let (_, read) = api.call(
        LEARNER,
        WARD,
        "POST /api/v1/persons/get",
        &json!({"pin": pin}),
    );
    assert!(
        read["as_of"]["staleness_ms"].as_u64() > Some(1_000),
        "{read}"
    );

    let request = json!({"kind": "pin-notice", "pin": pin});
    assert_eq!(
        api.call(LEARNER, WARD, "POST /api/v1/documents/issue", &request)
            .0,
        200
    );

    let status = cluster.wait_until(0, "it names the link", |it| {
        let mut broken = it.conditions.iter().filter(|it| it.name == "link_broken");
        broken.any(|it| it.detail.contains("nghe-an-1 cannot reach central-1"))
    });
    assert_eq!(status.survival_now, "held");
    assert!(
        status
            .conditions
            .iter()
            .all(|it| it.severity() == Severity::Warning)
    );
    cut(false);
    cluster.wait_until(LEARNER, "it is direct again", |it| {
        !has(it, "writes_relayed") && !has(it, "stale")
    });
}

#[test]
fn the_replicated_province_outranks_the_topology_file() {
    let mut api = Api::start(4, "");
    let service = api.cluster.nodes[0].as_ref().unwrap().service().unwrap();
    eventually("the sites are replicated", || {
        (service.consensus.facts().members.len() == 4).then_some(())
    });
    let file = api.cluster.folder.path().join("topology.toml");
    let edited = std::fs::read_to_string(&file)
        .unwrap()
        .replace("\"40\"", "\"01\"");
    std::fs::write(file, edited).unwrap();
    for node in 0..4 {
        api.cluster.stop(node);
        api.cluster.restart(node);
    }
    api.cluster
        .wait_until(LEARNER, "it reports the edit", |it| {
            it.leader_id != 0 && has(it, "site_mismatch")
        });
    assert_acts_only_for_its_province(&api);
}
