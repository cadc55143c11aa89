//! What a subscriber's responses, a rotation and the centre do to a subscription.

use std::os::unix::fs::PermissionsExt as _;
use std::sync::atomic::{AtomicU16, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use axum::http::{HeaderMap, StatusCode};
use serde_json::{Value, json};

use super::api::{Api, BANK, CENTRE, SECOND, data, eventually, vinh, with};

/// The given name in an event, the status of the response, the signatures, and when it arrived.
type Attempt = (String, u16, usize, Instant);

/// A subscriber that answers the events of persons called `Một` with `status`, and others with 200.
struct Story {
    api: Api,
    status: Arc<AtomicU16>,
    attempts: Arc<Mutex<Vec<Attempt>>>,
    url: String,
}

impl Story {
    fn start(status: u16, webhook: Value) -> Self {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        listener.set_nonblocking(true).unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        let key = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&key, "ab".repeat(32)).unwrap();
        std::fs::set_permissions(&key, std::fs::Permissions::from_mode(0o600)).unwrap();
        let api = Api::start(
            1,
            &format!(
                "[webhooks]\nallow = [{url:?}]\nkey_file = {:?}\n",
                key.path()
            ),
        );
        let it = Self {
            api,
            status: Arc::new(status.into()),
            attempts: Arc::default(),
            url,
        };

        let (status, attempts) = (Arc::clone(&it.status), Arc::clone(&it.attempts));
        let receive = move |headers: HeaderMap, body: String| {
            let event: Value = body.parse().unwrap();
            let given = event["data"]["name"]["given"].as_str().unwrap().to_owned();
            let status = if given == "Một" {
                status.load(Ordering::Relaxed)
            } else {
                200
            };
            let signatures = headers["webhook-signature"]
                .to_str()
                .unwrap()
                .matches("v1,")
                .count();
            attempts
                .lock()
                .unwrap()
                .push((given, status, signatures, Instant::now()));
            let retry = (status == 429).then_some([("retry-after", "2")]);
            std::future::ready((StatusCode::from_u16(status).unwrap(), retry, ()))
        };
        it.api.cluster.runtime.spawn(async move {
            let listener = tokio::net::TcpListener::from_std(listener).unwrap();
            axum::serve(listener, axum::Router::new().fallback(receive)).await
        });

        let feed = json!({"kinds": ["PersonRegistered"], "area": "all", "daily_limit": 999});
        it.api
            .bank(json!({"released": ["name"], "feed": feed}), json!(null));
        for given in ["Một", "Hai", "Ba"] {
            it.api.person(data(given, "1980-02-02", "male", &vinh()));
        }
        let webhook = with(
            json!({"url": it.url, "purpose": "bank", "backoff_max_seconds": 1}),
            webhook,
        );
        assert_eq!(
            it.change(BANK, "add", json!({"webhook": webhook, "cursor": "start"})),
            200
        );
        it
    }

    fn change(&self, who: &str, action: &str, more: Value) -> u16 {
        let request = with(
            json!({"action": action, "organisation": "bank", "id": "s"}),
            more,
        );
        self.api.post(who, "/subscriptions/change", &request).0
    }

    fn until(&self, member: &str, value: Value) {
        let list = || self.api.ok(BANK, "/subscriptions/list", &json!({}));
        eventually(member, || {
            (list()["subscriptions"][0][member] == value).then_some(())
        });
    }

    /// The acknowledged attempts, once there are so many.
    fn delivered(&self, count: usize) -> Vec<Attempt> {
        eventually("the deliveries", || {
            let mut attempts = self.attempts.lock().unwrap().clone();
            attempts.retain(|it| it.1 == 200);
            (attempts.len() >= count).then_some(attempts)
        })
    }

    fn names(&self, count: usize) -> String {
        Vec::from_iter(self.delivered(count).into_iter().map(|it| it.0)).join(" ")
    }
}

#[test]
fn a_rejected_event_is_parked_until_it_is_retried_or_is_skipped() {
    let it = Story::start(422, json!({}));
    assert_eq!(it.names(2), "Hai Ba");
    it.until("parked", json!([1]));
    it.status.store(200, Ordering::Relaxed);
    assert_eq!(it.change(BANK, "retry", json!({})), 200);
    assert_eq!(it.names(3), "Hai Ba Một");
    it.until("parked", json!([]));

    let it = Story::start(400, json!({"on_reject": "skip"}));
    assert_eq!(it.names(2), "Hai Ba");
    it.until("parked", json!([]));
}

#[test]
fn a_failing_event_can_be_skipped_and_a_waiting_one_of_a_deleted_person_is_dropped() {
    let it = Story::start(422, json!({"on_reject": "retry"}));
    it.until("failing", json!(1));
    for who in [CENTRE, SECOND] {
        it.api.delete(who, "R2");
    }
    assert_ne!(it.change(BANK, "skip", json!({"sequence": 3})), 200);
    assert_eq!(it.change(BANK, "skip", json!({"sequence": 1})), 200);
    assert_eq!(it.names(1), "Ba");
}

#[test]
fn gone_stops_a_subscription_and_retry_after_delays_it() {
    let it = Story::start(410, json!({}));
    it.until("state", json!("gone"));
    assert_eq!(it.attempts.lock().unwrap().len(), 1);
    it.status.store(429, Ordering::Relaxed);
    assert_eq!(it.change(BANK, "resume", json!({})), 200);
    let attempts = eventually("two more attempts", || {
        Some(it.attempts.lock().unwrap().clone()).filter(|it| it.len() > 2)
    });
    assert!(attempts[2].3 - attempts[1].3 >= Duration::from_secs(2));
}

#[test]
fn secrets_overlap_and_only_the_centre_lifts_its_pause() {
    let it = Story::start(200, json!({}));
    assert_eq!(it.delivered(3)[2].2, 1);
    for (count, revokes, signatures) in [(4, false, 2), (5, true, 1)] {
        assert_eq!(
            it.change(
                BANK,
                "rotate",
                json!({"secret_version": 2, "revoke_old_secret": revokes})
            ),
            200
        );
        it.api.person(data("Tư", "1980-02-02", "male", &vinh()));
        assert_eq!(it.delivered(count).last().unwrap().2, signatures);
    }
    assert_eq!(it.change(CENTRE, "pause", json!({})), 200);
    let another = json!({"id": "t", "webhook": {"url": it.url, "purpose": "bank"}});
    for (action, more) in [
        ("resume", json!({})),
        ("remove", json!({})),
        ("add", another),
    ] {
        assert_eq!(it.change(BANK, action, more), 403, "{action}");
    }
    it.until("state", json!("held"));
    assert_eq!(it.change(CENTRE, "resume", json!({})), 200);
    it.until("state", json!("active"));
}

#[test]
fn an_agencys_pause_outlasts_the_centres() {
    let it = Story::start(200, json!({}));
    for order in [[BANK, CENTRE, CENTRE], [CENTRE, BANK, CENTRE]] {
        for who in order {
            assert_eq!(it.change(who, "pause", json!({})), 200);
        }
        it.until("state", json!("held"));
        assert_eq!(it.change(CENTRE, "resume", json!({})), 200);
        it.until("state", json!("paused"));
        assert_eq!(it.change(BANK, "resume", json!({})), 200);
        it.until("state", json!("active"));
    }
}

#[test]
fn a_new_url_keeps_the_backlog_and_a_removal_reports_it() {
    let it = Story::start(410, json!({}));
    it.until("state", json!("gone"));
    let dry_run = json!({"action": "remove", "id": "s", "dry_run": true});
    let removed = it.api.ok(BANK, "/subscriptions/change", &dry_run)["removed"].take();
    assert_eq!(
        [&removed["backlog"], &removed["cursor"]],
        [&json!(3), &json!("start")]
    );
    it.status.store(200, Ordering::Relaxed);
    let to = |url: &str| json!({"webhook": {"url": url}});
    assert_ne!(
        it.change(BANK, "update", to("https://unlisted.example/")),
        200
    );
    assert_eq!(it.change(CENTRE, "update", to(&it.url)), 403);
    assert_eq!(
        it.change(BANK, "update", to(&format!("{}new", it.url))),
        200
    );
    assert_eq!(it.names(3), "Một Hai Ba");
}

#[test]
fn a_reform_reaches_a_webhook_without_any_later_event() {
    let it = Story::start(200, json!({}));
    let mut purposes = it
        .api
        .ok(CENTRE, "/directory/list", &json!({"kind": "purpose"}));
    let mut entry = purposes["entries"][0]["entry"].take();
    entry["purpose"]["feed"]["area"] = json!("42");
    it.until("delivered", json!(3));
    assert_eq!(it.api.entry(CENTRE, 1, entry).0, 200);
    it.status.store(503, Ordering::Relaxed);
    let units =
        json!([{"unit": "16681", "name": "Phường Đi", "above": "436", "heir_of": ["16681"]}]);
    let reform = json!({"since": super::api::day(0), "units": units});
    it.api.accepts(CENTRE, "reform_units", reform);
    it.until("state", json!("failing"));
    it.until("backlog", json!(3));
    // A new worker continues from the stored progress.
    assert_eq!(it.change(BANK, "rotate", json!({"secret_version": 2})), 200);
    it.status.store(200, Ordering::Relaxed);
    it.delivered(6);
    let moved = json!({"province": "42", "ward": "16681"});
    it.api.person(data("Tư", "1980-02-02", "male", &moved));
    assert_eq!(it.names(7), "Một Hai Ba Một Hai Ba Tư");
}
