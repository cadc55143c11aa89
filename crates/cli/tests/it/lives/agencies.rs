//! Agencies with random grants follow a history over HTTP, and compare their copies with queries.

use banyan_consensus::{Clock as _, SystemClock};
use banyan_domain::{CalendarDate, MemoryView, Pin};
use banyan_drill::cluster::LocalCluster;
use reqwest::Client;
use serde_json::{Value, json};

use super::agency::{Agency, Heard};
use super::events::Events;
use super::town::Town;
use crate::desk::Desk;
use crate::http;
use crate::qcvn::centre;

const COUNT: usize = 5;

pub(super) struct Agencies {
    client: Client,
    url: String,
    /// Each with its cursor. Their purposes are `feed-0` and so on.
    all: Vec<(Agency<String>, Value)>,
}

impl Agencies {
    pub(super) fn new(cluster: &LocalCluster, desk: &Desk, seed: u64) -> Self {
        let mut random = Events::new(seed);
        let all = Vec::from_iter((0..COUNT).map(|_| (Agency::draw(&mut random), json!("start"))));
        for (at, (it, _)) in all.iter().enumerate() {
            let kinds = Vec::from_iter(it.kinds.iter().map(|it| it.label())).join(",");
            let released = Vec::from_iter(it.released.iter().map(|it| it.label())).join(",");
            let area = it.area.as_ref().map_or("all", |it| it.as_str());
            let options = format!(
                "--title Feed --legal-basis Law --identity-required false --released {released} \
                 --events {kinds} --event-area {area} --customers-only {} --listing-days 365",
                it.customers.is_some()
            );
            centre(desk, &format!("purpose add feed-{at} {options}"));
        }
        let purposes = Vec::from_iter((0..COUNT).map(|at| format!("feed-{at}"))).join(",");
        centre(desk, &format!("org update bank --purposes all,{purposes}"));
        let node = cluster.topology().node("central-1").unwrap();
        Self {
            client: http::client(desk, "agency@central"),
            url: format!("https://{}/api/v1", node.http_endpoint()),
            all,
        }
    }

    pub(super) fn check(&mut self, town: &Town, view: &MemoryView) {
        for (at, (agency, cursor)) in self.all.iter_mut().enumerate() {
            let post = |path: &str, mut body: Value| {
                body["purpose"] = json!(format!("feed-{at}"));
                if path != "customers/change" {
                    body["consistency"] = json!({"linearizable": {}});
                }
                let request = self.client.post(format!("{}/{path}", self.url));
                let (status, _, body) = http::send(http::with_json(request, &body));
                assert_eq!(status, 200, "{path}: {body}");
                body.parse::<Value>().unwrap()
            };
            loop {
                let page = post("events/read", json!({"cursor": cursor, "limit": 7}));
                let events = page["events"].as_array().unwrap();
                for mut event in events.clone() {
                    // A feed of deaths tells of them in any event, but a query does not.
                    if agency
                        .kinds
                        .contains(&banyan_domain::EventKind::DeathRecorded)
                        && agency.released.iter().all(|it| it.label() != "life_status")
                        && matches!(event["life_status"].as_str(), Some("deceased" | "missing"))
                    {
                        event["life_status"].take();
                    }
                    agency.hear(heard(&event));
                }
                *cursor = page["cursor"].clone();
                if page["more"] == false {
                    break;
                }
            }
            let query = |pin: Pin| post("persons/query", json!({"pin": pin.as_str()}));
            agency.check(town, view, |it, held| {
                let asked = answer(&query(it.pin.unwrap()));
                Vec::from_iter((asked != *held).then(|| format!("{held}, not {asked}")))
            });
            assert!(agency.faults.is_empty(), "{:#?}", agency.faults);
            let pins = agency.list(town, view);
            for pins in pins.chunks(100) {
                let rows = Vec::from_iter(pins.iter().map(|it| json!({"pin": it.as_str()})));
                assert_eq!(
                    post("customers/change", json!({"add": rows}))["unmatched"],
                    json!([])
                );
            }
        }
    }
}

/// The released fields of an event or a query. An event also has a stay that has not begun.
fn answer(it: &Value) -> String {
    let mut data = it["data"].clone();
    let today = CalendarDate::in_viet_nam(SystemClock.now()).to_string();
    let is_ahead = |stay: &Value| stay["from"].as_str().is_some_and(|it| it > today.as_str());
    data.as_object_mut().unwrap().retain(|_, it| !is_ahead(it));
    json!([data, it["life_status"], it["death_date"]]).to_string()
}

fn heard(it: &Value) -> Heard<String> {
    let pin = |member: &str| it[member].as_str().map(|it| Pin::parse(it).unwrap());
    Heard {
        kind: it["kind"].as_str().unwrap().into(),
        pin: pin("pin").unwrap(),
        previous_pin: pin("previous_pin"),
        merged_into: pin("merged_into"),
        coverage: it["coverage"].as_str().map(String::from),
        takes_back: it["takes_back"].is_array(),
        is_voided: it["life_status"] == "voided",
        has_date: it["effective_date"].is_string(),
        answer: it["pin_only"].is_null().then(|| answer(it)),
    }
}
