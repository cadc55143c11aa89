//! What a subscriber's responses, a rotation and the centre do to a subscription.

use std::os::unix::fs::PermissionsExt as _;
use std::sync::atomic::{AtomicU16, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use axum::http::{HeaderMap, StatusCode};
use banyan_wire::internal_v1::{FeedUpdate, StoredSubscription, feed_update::Change};
use banyan_wire::v1;
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};
use serde_json::{Value, json};

use super::api::{Api, BANK, CENTRE, SECOND, data, eventually, name, vinh, with};
use super::cluster::PATIENCE;

/// The given name in an event, the status of the response, the signatures, and when it arrived.
type Attempt = (String, u16, usize, Instant);

/// A subscriber that answers the events of persons called `Một` with `status`, and others with 200.
struct Story {
    api: Api,
    status: Arc<AtomicU16>,
    attempts: Arc<Mutex<Vec<Attempt>>>,
    /// While set, any event may be rejected.
    chance: Arc<Mutex<Option<StdRng>>>,
    accepted: Arc<Mutex<Vec<Value>>>,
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
            chance: Arc::default(),
            accepted: Arc::default(),
            url,
        };

        let (status, attempts) = (Arc::clone(&it.status), Arc::clone(&it.attempts));
        let (chance, accepted) = (Arc::clone(&it.chance), Arc::clone(&it.accepted));
        let receive = move |headers: HeaderMap, body: String| {
            let event: Value = body.parse().unwrap();
            let given = event["data"]["name"]["given"].as_str().unwrap().to_owned();
            let is_rejected = chance
                .lock()
                .unwrap()
                .as_mut()
                .is_some_and(|it| it.random_bool(0.4));
            let status = if is_rejected {
                400
            } else if given == "Một" {
                status.load(Ordering::Relaxed)
            } else {
                200
            };
            accepted
                .lock()
                .unwrap()
                .extend((status == 200).then_some(event));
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

    /// The PIN in the event with this sequence.
    fn pin(&self, sequence: usize) -> String {
        let request = json!({"purpose": "bank", "cursor": "start"});
        let page = self.api.ok(BANK, "/events/read", &request);
        page["events"][sequence - 1]["pin"].as_str().unwrap().into()
    }

    fn rename(&self, pin: &str, given: &str) {
        super::feed::correct(&self.api, pin, json!({"name": name(given)}));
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

#[test]
fn a_persons_events_wait_behind_a_parked_one_and_count_as_backlog() {
    for (action, sequence, last) in [("retry", 4, "Một Năm"), ("skip", 1, "Năm")] {
        let it = Story::start(422, json!({}));
        it.rename(&it.pin(1), "Năm");
        it.rename(&it.pin(2), "Sáu");
        assert_eq!(it.names(3), "Hai Ba Sáu");
        it.until("delivered", json!(5));
        it.until("parked", json!([1, 4]));
        it.until("backlog", json!(2));
        it.until("cursor", json!("start"));
        it.status.store(200, Ordering::Relaxed);
        assert_eq!(it.change(BANK, action, json!({"sequence": sequence})), 200);
        it.until("backlog", json!(0));
        assert_eq!(it.names(4), format!("Hai Ba Sáu {last}"));
    }
}

#[test]
fn each_persons_events_arrive_in_order_whatever_is_rejected_and_retried() {
    let it = Story::start(200, json!({}));
    it.delivered(3);
    let (pins, mut versions) = ([1, 2, 3].map(|at| it.pin(at)), [1_u64; 3]);
    for seed in 0..3 {
        let mut rng = StdRng::seed_from_u64(seed);
        *it.chance.lock().unwrap() = Some(StdRng::seed_from_u64(!seed));
        for _ in 0..12 {
            let at = rng.random_range(0..pins.len());
            versions[at] += 1;
            let names = [["Năm", "Sáu"], ["Bảy", "Tám"], ["Chín", "Mười"]];
            it.rename(&pins[at], names[at][versions[at] as usize % 2]);
            if rng.random_bool(0.3) {
                assert_eq!(it.change(BANK, "retry", json!({})), 200);
            }
        }
        *it.chance.lock().unwrap() = None;
        eventually("an empty backlog", || {
            assert_eq!(it.change(BANK, "retry", json!({})), 200);
            let list = it.api.ok(BANK, "/subscriptions/list", &json!({}));
            (list["subscriptions"][0]["backlog"] == 0).then_some(())
        });
        let accepted = it.accepted.lock().unwrap().clone();
        for (pin, last) in pins.iter().zip(versions) {
            let own = accepted.iter().filter(|event| event["pin"] == *pin);
            let mut arrived = Vec::from_iter(own.map(|event| event["version"].as_u64().unwrap()));
            arrived.dedup();
            assert_eq!(arrived, Vec::from_iter(1..=last), "seed {seed}");
        }
    }
}

#[test]
fn revoking_the_owners_certificate_holds_the_backlog_until_a_resume() {
    let it = Story::start(200, json!({}));
    it.until("delivered", json!(3));
    let cluster = &it.api.cluster;
    let (certificate, key) = cluster
        .pki
        .leaf(&super::roles::leaf(&format!("client/{BANK}")));
    let identity = tonic::transport::Identity::from_pem(&certificate, key);
    let channel = cluster.run(async { cluster.endpoint(0, Some(identity)).connect_lazy() });
    let resume = v1::ChangeSubscriptionRequest {
        action: v1::SubscriptionAction::Resume.into(),
        id: "s".into(),
        ..Default::default()
    };
    let mut feed = v1::feed_client::FeedClient::new(channel);
    cluster.run(feed.change_subscription(resume)).unwrap();

    let list = super::certificates::crl(&cluster.pki.client, &certificate);
    cluster.install(0, "crl.pem", &list).unwrap();
    it.until("state", json!("unauthorised"));
    it.api.person(data("Tư", "1980-02-02", "male", &vinh()));
    eventually("the stored pause", || stored(&it).paused.then_some(()));
    it.until("backlog", json!(1));
    assert_eq!(it.names(3), "Một Hai Ba");
    assert_eq!(it.change(BANK, "resume", json!({})), 200);
    assert_eq!(it.names(4), "Một Hai Ba Tư");
}

#[test]
fn a_subscription_of_an_earlier_release_delivers_until_its_deadline() {
    let it = Story::start(200, json!({}));
    it.until("delivered", json!(3));
    let forget_credential = |resume_by_ms: i64| {
        let service = it.api.cluster.nodes[0].as_ref().unwrap().service().unwrap();
        let old = StoredSubscription {
            certificate: Default::default(),
            credential_ms: 0,
            resume_by_ms,
            ..stored(&it)
        };
        let update = FeedUpdate {
            revision: service
                .stores
                .state
                .view()
                .unwrap()
                .feed_revision()
                .unwrap(),
            change: Some(Change::PutSubscription(Box::new(old))),
            ..Default::default()
        };
        let proposed = service.consensus.update_feed(update, PATIENCE);
        it.api.cluster.run(proposed).unwrap();
    };
    forget_credential(0);
    eventually("the deadline", || {
        (stored(&it).resume_by_ms > 0).then_some(())
    });
    let is_warned = || {
        let service = it.api.cluster.nodes[0].as_ref().unwrap().service().unwrap();
        let conditions = service.health().conditions;
        conditions
            .iter()
            .any(|it| it.check.name == "subscriptions_ending")
    };
    eventually("the warning", || is_warned().then_some(()));
    it.api.person(data("Tư", "1980-02-02", "male", &vinh()));
    it.delivered(4);
    forget_credential(1);
    it.until("state", json!("unauthorised"));
    assert_eq!(it.change(BANK, "resume", json!({})), 200);
    it.until("state", json!("active"));
    eventually("no warning", || (!is_warned()).then_some(()));
}

fn stored(it: &Story) -> StoredSubscription {
    let service = it.api.cluster.nodes[0].as_ref().unwrap().service().unwrap();
    service
        .stores
        .state
        .view()
        .unwrap()
        .subscriptions()
        .unwrap()
        .remove(0)
}
