//! Writes: acceptance, rejection, idempotent retry, dry run, leader hints.

use std::time::{Duration, Instant};

use banyan_consensus::{Clock as _, SystemClock};
use banyan_domain::values::limits::KEY_WINDOW_MS;
use banyan_domain::{CalendarDate, Timestamp};
use banyan_wire::errors::{self, Code};
use banyan_wire::v1::change_members_request::Change;
use banyan_wire::v1::outcome::Result as OutcomeResult;
use banyan_wire::v1::{Accepted, ChangeMembersRequest, Outcome, Rejected, SubmitRequest};

use super::answers::outcome_of;
use super::cluster::{TestCluster, refusal_at_deadline};
use super::many::access_records;
use super::people::{self, HA_NOI, NGHE_AN};

fn accepted(outcome: &Outcome) -> &Accepted {
    match &outcome.result {
        Some(OutcomeResult::Accepted(accepted)) => accepted,
        other => panic!("not accepted: {other:?}"),
    }
}

fn rejected(outcome: &Outcome) -> &Rejected {
    match &outcome.result {
        Some(OutcomeResult::Rejected(rejected)) => rejected,
        other => panic!("not rejected: {other:?}"),
    }
}

#[test]
fn retry_with_same_key_returns_first_outcome() {
    let cluster = TestCluster::start(1);
    cluster.run(async {
        let mut registry = cluster.centre(0).await;
        let request = people::submission(7, people::birth(1, HA_NOI));
        let first = outcome_of(&mut registry, request.clone()).await;
        assert!(!first.replayed);
        assert!(first.position > 0 && first.time_ms > 0);
        let again = outcome_of(&mut registry, request).await;
        assert!(again.replayed);
        assert_eq!(accepted(&again).pin, accepted(&first).pin);
        assert_eq!(
            (again.position, again.time_ms),
            (first.position, first.time_ms)
        );

        let other = people::submission(7, people::birth(2, HA_NOI));
        let reused = outcome_of(&mut registry, other).await;
        assert_eq!(rejected(&reused).name, Code::IdempotencyKeyReused.name());

        // Keys belong to their principal: another one's equal key is another key.
        let neighbour = cluster.pki.registrar("registrar@nghe-an", NGHE_AN);
        let mut neighbour = cluster.registry(0, neighbour).await;
        let request = people::submission(7, people::birth(3, NGHE_AN));
        let outcome = outcome_of(&mut neighbour, request).await;
        assert!(!outcome.replayed);
        assert_ne!(accepted(&outcome).pin, accepted(&first).pin);
    });
}

#[test]
fn an_area_gets_so_many_numbers_in_a_day() {
    let bound = "[registrars]\nnumbers_per_day = 2\n";
    let cluster = TestCluster::start_unformed(1, bound).formed();
    cluster.run(async {
        let registrar = cluster.pki.registrar("registrar@ha-noi", HA_NOI);
        let mut registrar = cluster.registry(0, registrar).await;
        let birth = |number| people::submission(number, people::birth(number, HA_NOI));
        let mut submit = async |request: SubmitRequest| {
            let answer = registrar.submit(request).await;
            let code = |status| errors::from_status(&status).and_then(|one| one.known_code());
            answer
                .map(|answer| answer.into_inner().outcome.unwrap())
                .map_err(code)
        };
        let first = submit(birth(1)).await.unwrap();
        // Refused by the registry: it gets no number, and uses up none.
        let twice = people::submission(2, people::birth(1, HA_NOI));
        rejected(&submit(twice).await.unwrap());
        accepted(&submit(birth(3)).await.unwrap());
        assert_eq!(submit(birth(4)).await, Err(Some(Code::AllotmentSpent)));
        let again = submit(birth(1)).await.unwrap();
        assert!(again.replayed, "a retry is answered");
        assert_eq!(accepted(&again).pin, accepted(&first).pin);

        let mut centre = cluster.centre(0).await;
        let answer = centre.submit(birth(5)).await.unwrap().into_inner();
        accepted(&answer.outcome.unwrap());
    });
}

#[test]
fn the_quota_survives_an_election() {
    let bound = "[registrars]\nnumbers_per_day = 2\n";
    let cluster = TestCluster::start_unformed(3, bound).formed();
    for (number, is_left) in [(1, true), (2, true), (3, false), (4, false)] {
        let to_node_id = number % 3 + 1;
        cluster.lead(to_node_id);
        cluster.run(async {
            let registrar = cluster.pki.registrar("registrar@ha-noi", HA_NOI);
            let mut registrar = cluster.registry(to_node_id as usize - 1, registrar).await;
            let birth = people::submission(number, people::birth(number, HA_NOI));
            let refusal = registrar.submit(birth).await.err();
            let code = refusal.and_then(|it| errors::from_status(&it)?.known_code());
            assert_eq!(code, (!is_left).then_some(Code::AllotmentSpent), "{number}");
        });
    }
}

#[test]
fn a_registration_stays_counted_when_its_key_has_expired() {
    let bound = "[registrars]\nnumbers_per_day = 1\n";
    let cluster = TestCluster::start_unformed(1, bound).formed();
    cluster.run(async {
        let registrar = cluster.pki.registrar("registrar@ha-noi", HA_NOI);
        let mut registrar = cluster.registry(0, registrar).await;
        let mut submit = async |request: SubmitRequest| {
            let answer = registrar.submit(request).await;
            answer.map(|answer| answer.into_inner().outcome.unwrap())
        };
        let now = || SystemClock.now().get();
        let begun = now();
        // A key whose window ends soon, and whose outcome is then dropped.
        let expiring = SubmitRequest {
            idempotency_key: people::key_made(Timestamp(begun - KEY_WINDOW_MS + 4_000), 1).into(),
            ..people::submission(1, people::birth(1, HA_NOI))
        };
        let registered = submit(expiring.clone()).await.unwrap();
        let deadline = Instant::now() + Duration::from_secs(30);
        let mut expired = 0;
        while expired < 3 {
            assert!(Instant::now() < deadline, "the key does not expire");
            match submit(expiring.clone()).await.unwrap().result {
                Some(OutcomeResult::Rejected(rejected)) => {
                    assert_eq!(rejected.name, Code::KeyExpired.name());
                    expired += 1;
                }
                _ => tokio::time::sleep(Duration::from_millis(50)).await,
            }
        }
        let next = submit(people::submission(2, people::birth(2, HA_NOI))).await;
        let day = |ms| CalendarDate::in_viet_nam(Timestamp(ms));
        let in_time = matches!(registered.result, Some(OutcomeResult::Accepted(_)));
        // On a machine that stood still for seconds, or at midnight, there is nothing to see.
        if in_time && day(begun) == day(now()) {
            let detail = errors::from_status(&next.unwrap_err()).unwrap();
            assert_eq!(detail.known_code(), Some(Code::AllotmentSpent));
        }
    });
}

#[test]
fn a_refusal_is_an_outcome_with_a_code_and_is_the_same_on_retry() {
    let cluster = TestCluster::start(1);
    cluster.run(async {
        let mut registry = cluster.centre(0).await;
        let born = people::submission(1, people::birth(1, HA_NOI));
        let born = outcome_of(&mut registry, born).await;
        let twice = people::submission(2, people::birth(1, HA_NOI));
        let outcome = outcome_of(&mut registry, twice.clone()).await;
        assert_eq!(rejected(&outcome).name, Code::FormAlreadyRegistered.name());
        let again = outcome_of(&mut registry, twice).await;
        assert!(again.replayed);
        assert_eq!(rejected(&again), rejected(&outcome));

        let pin = &accepted(&born).pin;
        let mut data = people::person(1, HA_NOI);
        data.birth_date = Some(people::date(2026, 1, 5));
        data.sex = banyan_wire::v1::Sex::Male as i32;
        let stale = people::correct(1, pin, 9, data.clone());
        let outcome = outcome_of(&mut registry, people::submission(3, stale)).await;
        assert_eq!(rejected(&outcome).name, Code::VersionConflict.name());
        let good = people::correct(2, pin, 1, data);
        let outcome = outcome_of(&mut registry, people::submission(4, good)).await;
        assert_eq!(accepted(&outcome).version, 2);
        let death = people::submission(5, people::death(1, pin));
        let outcome = outcome_of(&mut registry, death).await;
        assert_eq!(accepted(&outcome).version, 3);
    });
}

#[test]
fn a_dry_run_says_what_would_happen_and_changes_nothing() {
    let cluster = TestCluster::start(1);
    let before = cluster.status(0).last_log_index;
    cluster.run(async {
        let mut registry = cluster.centre(0).await;
        let dry = SubmitRequest {
            dry_run: true,
            ..people::submission(1, people::birth(1, HA_NOI))
        };
        let outcome = outcome_of(&mut registry, dry).await;
        assert_eq!(outcome.position, 0);
        assert_eq!(
            accepted(&outcome).pin,
            "",
            "a dry run shows no number: none is allotted"
        );
    });
    assert_eq!(cluster.status(0).last_log_index, before);
    cluster.run(async {
        // The key was not spent.
        let mut registry = cluster.centre(0).await;
        let real = people::submission(1, people::birth(1, HA_NOI));
        let outcome = outcome_of(&mut registry, real).await;
        assert!(!outcome.replayed);
        let dry = SubmitRequest {
            dry_run: true,
            ..people::submission(2, people::birth(1, HA_NOI))
        };
        let outcome = outcome_of(&mut registry, dry).await;
        assert_eq!(rejected(&outcome).name, Code::FormAlreadyRegistered.name());
    });
    // Whoever asks what would happen learns what stands in the registry.
    let records = access_records(&cluster);
    let told: Vec<_> = records
        .iter()
        .map(|record| (record.method.as_str(), record.person_ids.as_slice()))
        .collect();
    assert_eq!(told, [("DryRun", &[][..]), ("DryRun", &[1][..])]);
}

#[test]
fn a_node_that_does_not_lead_names_the_one_that_does_to_those_who_ask_for_it() {
    let cluster = TestCluster::start(3);
    let leader = cluster.leader();
    let follower = (leader + 1) % 3;
    cluster.run(async {
        let mut registry = cluster.centre(follower).await;
        let request = people::submission(1, people::birth(1, HA_NOI));
        let hint = SubmitRequest {
            hint_leader: true,
            ..request.clone()
        };
        let status = registry.submit(hint).await.unwrap_err();
        let detail = errors::from_status(&status).unwrap();
        assert_eq!(detail.known_code(), Some(Code::NotLeader), "{detail:?}");
        let expected = format!("https://127.0.0.1:{}", cluster.client_ports[leader]);
        assert_eq!(detail.leader_endpoint, expected);
        assert!(!detail.outcome_unknown);
        let mut registry = cluster.centre(leader).await;
        let outcome = outcome_of(&mut registry, request).await;
        accepted(&outcome);
    });
}

#[test]
fn an_unformed_cluster_takes_no_writes_and_says_so() {
    let cluster = TestCluster::start_unformed(1, "");
    cluster.run(async {
        let mut registry = cluster.centre(0).await;
        let status = registry
            .submit(people::submission(1, people::birth(1, HA_NOI)))
            .await
            .unwrap_err();
        let code = errors::from_status(&status).and_then(|detail| detail.known_code());
        assert!(
            matches!(code, Some(Code::NotFormed | Code::NoLeader)),
            "{status:?}"
        );
    });
}

#[test]
fn a_membership_change_before_the_cluster_is_formed_names_the_next_step() {
    let cluster = TestCluster::start_unformed(1, "");
    let request = ChangeMembersRequest {
        change: Some(Change::RemoveNodeId(2)),
        ..Default::default()
    };
    let answer = cluster.run(async { cluster.admin(0).await.change_members(request).await });
    let detail = errors::from_status(&answer.unwrap_err()).unwrap();
    assert_eq!(detail.known_code(), Some(Code::NotFormed));
    assert!(detail.message.contains("banyan cluster init"), "{detail:?}");
}

#[test]
fn a_deadline_is_honoured_when_the_quorum_is_gone() {
    let mut cluster = TestCluster::start(3);
    let leader = cluster.leader();
    cluster.stop((leader + 1) % 3);
    cluster.stop((leader + 2) % 3);
    cluster.run(async {
        let mut registry = cluster.centre(leader).await;
        for number in 1..4 {
            let detail = refusal_at_deadline(async |deadline| {
                let birth = people::submission(number, people::birth(number, HA_NOI));
                let mut request = tonic::Request::new(birth);
                request.set_timeout(deadline);
                registry.submit(request).await
            })
            .await;
            let code = detail.known_code().unwrap();
            assert_eq!(code.kind(), errors::Kind::Unavailable, "{detail:?}");
            assert_eq!(
                detail.outcome_unknown,
                code == Code::OutcomeUnknown,
                "{detail:?}"
            );
        }
    });
}
