//! A matcher that stores a capture before it encodes it, as OSIA allows. The real matcher does the
//! work, behind a proxy that hides the captures that are not encoded.

use std::collections::BTreeSet;

use axum::http::StatusCode;
use banyan_domain::cards::CardRule;
use banyan_wire::v1::CardGround::FirstIssue;
use banyan_wire::v1::CardStep::{Approve, Confirm, Deliver};
use banyan_wire::v1::FindingKind::{Duplicate, Inconclusive};
use serde_json::Value;
use tokio::sync::watch;
use tokio::task::JoinSet;

use super::assert_refused;
use super::fixture::{Bureau, six_fingers};
use crate::people::register;

#[derive(Default)]
struct Encoder {
    /// While set, enrolments are stored without being encoded, and get this status.
    fault: Option<StatusCode>,
    /// The canary is encoded despite the fault.
    spares_canary: bool,
    /// Searches fail, so that only enrolment can make progress.
    refuses_searches: bool,
    /// Templates are listed even for a capture that searches miss.
    lists_all: bool,
    unencoded: BTreeSet<String>,
}

impl Encoder {
    fn answer(&mut self, path: &str, status: StatusCode, body: String) -> (StatusCode, String) {
        match Vec::from_iter(path.split('/').skip(2))[..] {
            ["identify", _] if self.refuses_searches => {
                (StatusCode::SERVICE_UNAVAILABLE, String::new())
            }
            _ if !status.is_success() => (status, body),
            ["identify", _] => {
                let mut hits: Vec<Value> = serde_json::from_str(&body).unwrap();
                hits.retain(|it| !self.unencoded.contains(it["personId"].as_str().unwrap()));
                (status, Value::from(hits).to_string())
            }
            ["persons", id, .., "templates"] if self.unencoded.contains(id) && !self.lists_all => {
                (status, "[]".to_owned())
            }
            ["persons", id, "encounters", _] => {
                let is_spared = self.spares_canary && id.starts_with("banyan-canary");
                let fault = self.fault.filter(|_| !is_spared);
                self.unencoded.remove(id);
                self.unencoded.extend(fault.map(|_| id.to_owned()));
                (fault.unwrap_or(status), body)
            }
            _ => (status, body),
        }
    }
}

struct Vendor {
    _proxy: JoinSet<std::io::Result<()>>,
    bureau: Bureau,
    encoder: watch::Sender<Encoder>,
}

impl Vendor {
    fn start() -> Self {
        let (mut bureau, encoder) = (Bureau::start(), watch::Sender::<Encoder>::default());
        let shared = encoder.clone();
        let (url, _proxy) = bureau.proxy(move |path, call| {
            let encoder = shared.clone();
            async move {
                let (status, body) = call.await;
                let mut answer = (status, String::new());
                encoder.send_modify(|it| answer = it.answer(&path, status, body));
                answer
            }
        });
        bureau.add_matcher_to(2, &format!("url = '{url}'"));
        Self {
            _proxy,
            bureau,
            encoder,
        }
    }

    fn apply(&self, subject: u64, impression: u32) -> String {
        let pin = self.bureau.person(register);
        self.bureau
            .apply(&pin, FirstIssue, &six_fingers(subject, impression));
        pin
    }

    /// Waits until so many captures are hidden from searches.
    fn await_unencoded(&self, count: usize) {
        self.bureau.until(async || {
            let encoder = self.encoder.borrow();
            let ids = encoder.unencoded.iter();
            match ids.filter(|id| !id.starts_with("banyan-canary")).count() {
                found if found == count => Ok(()),
                found => Err(format!("{found} captures are not encoded")),
            }
        });
    }
}

#[test]
fn a_capture_is_sent_until_the_matcher_acknowledges_it_also_by_the_next_leader() {
    let vendor = Vendor::start();
    let bureau = &vendor.bureau;
    vendor.encoder.send_replace(Encoder {
        fault: Some(StatusCode::INTERNAL_SERVER_ERROR),
        refuses_searches: true,
        lists_all: true,
        ..Default::default()
    });
    let first = vendor.apply(1, 1);
    let status = bureau.wait(|it| it.problem.contains("HTTP 500"));
    assert_eq!((status.enrolled, status.ready), (0, false));
    vendor.await_unencoded(1);
    bureau.cluster.lead(2);
    let status = bureau.wait(|it| it.problem.contains("HTTP 500") || it.enrolled > 0);
    assert_eq!(status.enrolled, 0);

    vendor.encoder.send_modify(|it| it.fault = None);
    vendor.await_unencoded(0);
    vendor.encoder.send_modify(|it| it.refuses_searches = false);
    assert_eq!(bureau.findings(&first), []);
    let alias = vendor.apply(1, 2);
    assert_eq!(bureau.findings(&alias), [(Duplicate, first)]);
    assert_eq!(bureau.wait(|it| it.ready).skipped, 0);
}

#[test]
fn a_search_that_misses_the_applicants_own_capture_clears_nobody() {
    let vendor = Vendor::start();
    let bureau = &vendor.bureau;
    // While the matcher finds no new capture at all, the file waits.
    vendor.encoder.send_replace(Encoder {
        fault: Some(StatusCode::OK),
        lists_all: true,
        ..Default::default()
    });
    let first = vendor.apply(1, 1);
    bureau.wait(|it| it.problem.contains("search does not find"));
    assert_refused(bureau.step(&first, Approve), CardRule::MatcherPending);
    vendor.encoder.send_modify(|it| it.fault = None);
    assert_eq!(bureau.findings(&first), []);
    vendor.await_unencoded(0);

    // If it finds others, the file goes to review.
    vendor.encoder.send_modify(|it| {
        it.fault = Some(StatusCode::OK);
        it.spares_canary = true;
    });
    let second = vendor.apply(2, 1);
    assert_eq!(bureau.findings(&second), [(Inconclusive, String::new())]);
    bureau.wait(|it| it.skipped == 1);
}

#[test]
fn the_audit_finds_a_missed_capture_and_the_card_that_was_issued_meanwhile() {
    let vendor = Vendor::start();
    let bureau = &vendor.bureau;
    let first = vendor.apply(1, 1);
    assert_eq!(bureau.findings(&first), []);
    let listed = bureau
        .cluster
        .run(bureau.matcher().list("banyan-cards", 0, 1));
    let missed = listed.unwrap().remove(0).person_id;
    // The listed templates keep the audit away until the second card is delivered.
    vendor.encoder.send_replace(Encoder {
        unencoded: [missed].into(),
        lists_all: true,
        ..Default::default()
    });
    let alias = vendor.apply(1, 2);
    bureau.produce(&alias);
    assert_eq!(
        bureau.verify_holder(&alias, &six_fingers(1, 3)[..4]),
        Ok(true)
    );
    bureau.step(&alias, Deliver).unwrap();

    vendor.encoder.send_modify(|it| it.lists_all = false);
    vendor.await_unencoded(0);
    assert_eq!(bureau.findings(&alias), [(Duplicate, first.clone())]);
    assert_eq!(bureau.findings(&first), []);
    bureau.step(&alias, Confirm).unwrap();
    assert!(bureau.file(&alias).stop_confirmed);
}
