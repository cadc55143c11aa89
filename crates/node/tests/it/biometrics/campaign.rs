//! Many files at once, on all voters, with a proxy that holds calls to the real matcher.

use std::collections::BTreeSet;
use std::time::Duration;

use axum::http::StatusCode;
use banyan_domain::Timestamp;
use banyan_storage::TimeChange;
use banyan_wire::v1::CardGround::FirstIssue;
use banyan_wire::v1::FindingKind::Duplicate;
use banyan_wire::v1::cards_client::CardsClient;
use banyan_wire::v1::{self, CardStep, ProbeState};
use tokio::sync::watch;
use tokio::task::JoinSet;

use super::fixture::{Bureau, six_fingers};
use crate::people::register;

#[derive(Default)]
struct Traffic {
    is_down: bool,
    delay: Duration,
    /// Calls whose path contains this wait.
    hold: Option<String>,
    held: usize,
    /// Enrolments beyond so many wait.
    enrolments_max: Option<usize>,
    enrolments: usize,
    /// Enrolments of this id are acknowledged and dropped.
    drops: Option<String>,
}

struct Campaign {
    _proxy: JoinSet<std::io::Result<()>>,
    bureau: Bureau,
    traffic: watch::Sender<Traffic>,
}

impl Campaign {
    fn start() -> Self {
        let (mut bureau, traffic) = (Bureau::start(), watch::Sender::<Traffic>::default());
        let shared = traffic.clone();
        let (url, _proxy) = bureau.proxy(move |path, call| {
            let traffic = shared.clone();
            async move {
                // The voters' own probes pass, so that they stay fit for tasks.
                if traffic.borrow().is_down && path != "/v1/galleries" {
                    return (StatusCode::SERVICE_UNAVAILABLE, String::new());
                }
                if traffic
                    .borrow()
                    .drops
                    .iter()
                    .any(|id| path.ends_with(&format!("/{id}")))
                {
                    return (StatusCode::OK, r#"{"personId":"","encounterId":""}"#.into());
                }
                let mut number = 0;
                if path.contains("/encounters/") && !path.ends_with("/templates") {
                    traffic.send_modify(|it| {
                        it.enrolments += 1;
                        number = it.enrolments;
                    });
                }
                let waits = |it: &Traffic| {
                    it.hold.iter().any(|it| path.contains(it))
                        || it.enrolments_max.is_some_and(|max| number > max)
                };
                traffic.send_modify(|it| it.held += usize::from(waits(it)));
                traffic.subscribe().wait_for(|it| !waits(it)).await.unwrap();
                let delay = traffic.borrow().delay;
                tokio::time::sleep(delay).await;
                call.await
            }
        });
        bureau.add_matcher_to(3, &format!("url = '{url}'\nconcurrency = 5"));
        for node in 0..3 {
            bureau
                .cluster
                .wait_until(node, "its probes work", |status| {
                    status.evidence.as_ref().is_some_and(|it| {
                        it.matcher.iter().any(|it| it.state() == ProbeState::Works)
                            && it.image_stores.iter().all(|it| it.read_node_ids.len() == 2)
                    })
                });
        }
        Self {
            _proxy,
            bureau,
            traffic,
        }
    }

    /// Captures one new person for each subject and impression, before the matcher gets any.
    fn capture<const N: usize>(&self, prints: [(u64, u32); N]) -> [String; N] {
        self.traffic.send_modify(|it| it.is_down = true);
        let pins = prints.map(|(subject, impression)| {
            let pin = self.bureau.person(register);
            self.bureau
                .apply(&pin, FirstIssue, &six_fingers(subject, impression));
            pin
        });
        self.traffic.send_modify(|it| it.is_down = false);
        pins
    }

    fn await_held(&self, count: usize) {
        self.bureau
            .until(async || match self.traffic.borrow().held {
                held if held >= count => Ok(()),
                held => Err(format!("{held} of {count} calls are held")),
            });
    }

    fn release(&self) {
        self.traffic.send_replace(Traffic::default());
    }

    fn enrolled(&self) -> BTreeSet<String> {
        let listed = self
            .bureau
            .cluster
            .run(self.bureau.matcher().list("banyan-cards", 0, 100));
        listed.unwrap().into_iter().map(|it| it.person_id).collect()
    }

    fn lose(&self, id: &str) {
        self.bureau
            .cluster
            .run(self.bureau.matcher().delete(id, id))
            .unwrap();
    }

    fn tasks_of(&self, node: usize) -> u64 {
        let service = self.bureau.cluster.nodes[node]
            .as_ref()
            .unwrap()
            .service()
            .unwrap();
        let metrics = service.metrics.encode().unwrap();
        let line = metrics
            .lines()
            .find(|it| it.starts_with("banyan_card_tasks_total"));
        line.unwrap().rsplit(' ').next().unwrap().parse().unwrap()
    }

    #[track_caller]
    fn assert_find_each_other(&self, one: &str, other: &str) {
        assert_eq!(self.bureau.findings(one), [(Duplicate, other.to_owned())]);
        assert_eq!(self.bureau.findings(other), [(Duplicate, one.to_owned())]);
    }
}

#[test]
fn captures_screened_at_once_on_followers_find_each_other_also_across_a_failover() {
    let mut campaign = Campaign::start();
    campaign
        .traffic
        .send_modify(|it| it.hold = Some("identify".into()));
    let [a, b, honest, c, d] = campaign.capture([(1, 1), (1, 2), (2, 1), (3, 1), (3, 2)]);
    campaign.await_held(5);
    let before = [0, 1, 2].map(|it| campaign.tasks_of(it));
    campaign.release();
    campaign.assert_find_each_other(&a, &b);
    campaign.assert_find_each_other(&c, &d);
    assert_eq!(campaign.bureau.findings(&honest), []);
    let screened = [0, 1, 2].map(|it| campaign.tasks_of(it) > before[it]);
    assert_eq!(screened, [false, true, true]);

    // One leader goes between the two enrolments, and the next during the two searches.
    campaign
        .traffic
        .send_modify(|it| it.enrolments_max = Some(1));
    let [e, f] = campaign.capture([(4, 1), (4, 2)]);
    campaign.await_held(1);
    campaign.bureau.cluster.lead(2);
    campaign.traffic.send_replace(Traffic {
        hold: Some("identify".into()),
        ..Default::default()
    });
    campaign.await_held(2);
    campaign.bureau.cluster.stop(1);
    campaign.release();
    campaign.assert_find_each_other(&e, &f);
}

#[test]
fn a_matcher_that_loses_part_of_a_batch_does_not_pass_for_complete() {
    let campaign = Campaign::start();
    campaign
        .traffic
        .send_modify(|it| it.enrolments_max = Some(1));
    let [one, other] = campaign.capture([(1, 1), (1, 2)]);
    campaign.await_held(1);
    campaign.lose(campaign.enrolled().first().unwrap());
    campaign.release();
    campaign.assert_find_each_other(&one, &other);
}

#[test]
fn one_missing_capture_does_not_halt_the_others() {
    let campaign = Campaign::start();
    let bureau = &campaign.bureau;
    let [first] = campaign.capture([(1, 1)]);
    assert_eq!(bureau.findings(&first), []);
    let lost = campaign.enrolled().pop_first().unwrap();
    let [second] = campaign.capture([(2, 1)]);
    assert_eq!(bureau.findings(&second), []);

    // The matcher loses the first capture, and never takes it again.
    campaign
        .traffic
        .send_modify(|it| it.drops = Some(lost.clone()));
    campaign.lose(&lost);
    let [alias] = campaign.capture([(2, 2)]);
    assert_eq!(bureau.findings(&alias), [(Duplicate, second)]);
    bureau.wait(|it| {
        assert_eq!(it.enrolled, 3, "the gallery is not checked from the start");
        it.ready && it.skipped == 1
    });

    // The next leader tries again.
    campaign.release();
    bureau.cluster.lead(2);
    bureau.wait(|it| it.ready && it.skipped == 0);
    let [alias] = campaign.capture([(1, 2)]);
    assert_eq!(bureau.findings(&alias), [(Duplicate, first)]);
}

#[test]
fn the_leader_has_followers_check_and_store_its_uploads() {
    let campaign = Campaign::start();
    let (bureau, cluster) = (&campaign.bureau, &campaign.bureau.cluster);
    let apply = v1::CardCommand {
        ground: FirstIssue.into(),
        ..banyan_issuance::requests::step(&bureau.person(register), CardStep::Apply)
    };
    let apply = banyan_issuance::requests::command("C06", "1", apply);
    let card = bureau.submit(cluster.pki.centre(), apply).unwrap().card;
    let mut leader = CardsClient::new(cluster.run(cluster.channel(0, cluster.pki.centre())));
    let mut request = v1::PutCardImagesRequest {
        card,
        round: 1,
        images: six_fingers(1, 1),
    };
    bureau.until(async || {
        leader.put_card_images(request.clone()).await.unwrap();
        let tasks = [1, 2].map(|it| campaign.tasks_of(it));
        (!tasks.contains(&0))
            .then_some(())
            .ok_or(format!("{tasks:?}"))
    });
    request.images[0].content.truncate(100);
    let refusal = cluster.run(leader.put_card_images(request)).unwrap_err();
    assert!(refusal.message().contains("right-thumb"), "{refusal}");
}

#[test]
fn the_status_tells_a_slow_matcher_from_a_silent_one() {
    let campaign = Campaign::start();
    let (bureau, traffic) = (&campaign.bureau, &campaign.traffic);
    campaign.capture([(1, 1)]);
    bureau.wait(|it| it.ready && it.waiting == 0);
    traffic.send_modify(|it| it.delay = Duration::from_secs(2));
    assert!(bureau.wait(|it| it.ready).reachable);
    traffic.send_modify(|it| it.delay = Duration::from_secs(6));
    assert!(bureau.wait(|it| !it.ready).reachable);
    traffic.send_modify(|it| it.hold = Some("/".into()));
    let status = bureau.wait(|it| !it.reachable);
    assert!(status.problem.contains("no response within"), "{status:?}");
    campaign.release();
}

#[test]
fn the_matcher_loses_a_capture_when_its_retention_ends() {
    let mut campaign = Campaign::start();
    let (bureau, cluster) = (&campaign.bureau, &campaign.bureau.cluster);
    let [rejected] = campaign.capture([(1, 1)]);
    assert_eq!(bureau.findings(&rejected), []);
    let expired = campaign.enrolled().pop_first().unwrap();
    bureau.step(&rejected, CardStep::Reject).unwrap();
    let [open] = campaign.capture([(2, 1)]);
    assert_eq!(bureau.findings(&open), []);
    let settings = v1::ConfigureCards {
        image_retention_days: Some(1),
        ..Default::default()
    };
    let mut configure = v1::Command {
        kind: Some(v1::command::Kind::ConfigureCards(settings.into())),
        ..banyan_issuance::requests::command("C06", "1", Default::default())
    };
    configure.document.as_mut().unwrap().kind = v1::DocumentKind::AuthorityDecision.into();
    bureau.submit(cluster.pki.centre(), configure).unwrap();
    let mut kept = campaign.enrolled();
    assert!(kept.remove(&expired));

    cluster.lead(1);
    let leader = cluster.nodes[0].as_ref().unwrap().service().unwrap();
    let change = TimeChange {
        time: Timestamp(leader.clock.now_ms() + 2 * 86_400_000),
        incarnation: leader.consensus.incarnation(),
        rewind: None,
    };
    cluster
        .run(leader.consensus.set_time(change, Duration::from_secs(60)))
        .unwrap();
    let matcher = bureau.matcher();
    bureau.until(async || match matcher.contains(&expired, &expired).await {
        Ok(false) => Ok(()),
        other => Err(format!("{other:?}")),
    });
    assert_eq!(campaign.enrolled(), kept);

    // A refill neither brings it back nor counts it as lost.
    campaign.bureau.start_matcher("empty");
    assert_eq!(campaign.bureau.wait(|it| it.ready).skipped, 0);
    assert_eq!(campaign.enrolled(), kept);
}
