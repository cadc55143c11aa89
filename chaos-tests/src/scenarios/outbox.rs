//! The outbox on real nodes: whatever happens, a queued birth is registered once or held for review.

mod scene;

use banyan_client::new_key;
use banyan_drill::demo::days_ago;
use banyan_drill::load::commands;
use banyan_drill::load::outbox::{Office, Paper};
use banyan_wire::v1::{self, OutboxReason, OutboxState, command::Kind};
use futures::{StreamExt as _, stream};

use crate::harness::CAUGHT_UP_WITHIN as WITHIN;
use scene::{LEADER, NEIGHBOUR, PROVINCE, Scene, UNTIL_HEALED, birth};

const DAY_SECONDS: i64 = 86_400;

#[tokio::main(flavor = "current_thread")]
pub async fn a_kill_during_intake_or_after_the_outcome_loses_nothing() {
    let mut scene = Scene::start().await;
    let first = scene.queue(0..3).await;
    let forms: Vec<_> = (3..40).map(|number| (new_key(), birth(number))).collect();
    let office = scene.office.clone();
    let hand_in = || stream::iter(forms.clone()).map(|(key, form)| office.queue(key, form));
    let mut in_flight = hand_in().buffer_unordered(8);
    let answered: Vec<_> = in_flight.by_ref().take(10).collect().await;
    scene.cluster.kill_node(PROVINCE).await.unwrap();
    drop(in_flight);
    scene.crash(PROVINCE).await;
    for paper in answered {
        let item = office.item(&paper.unwrap()).await.unwrap();
        assert_eq!((item.state(), item.outcome), (OutboxState::Waiting, None));
    }

    // The office does not know which forms arrived, and hands them all in again.
    office.wait_cut_off().await.unwrap();
    let again: Vec<_> = hand_in().buffered(1).collect().await;
    assert_eq!(office.status().await.unwrap().waiting, 40);
    scene.heal().await;
    scene.accepted(&first).await;
    scene.crash(PROVINCE).await;
    scene.accepted(&first).await;
    for paper in again {
        scene.accepted(&[paper.unwrap()]).await;
    }
    scene.finish(0).await;
}

/// Returns once the leader has the batch in its log, and is still waiting for its disk.
async fn send_slowly(scene: &Scene, papers: &[Paper]) {
    let before = scene.status(LEADER).await.last_log_index;
    scene.delay_commits(3).await;
    scene.heal().await;
    let sent = |it: &v1::OutboxItem| it.maybe_sent || it.state() != OutboxState::Waiting;
    scene.wait_item(&papers[0], sent).await;
    scene
        .wait_status(LEADER, |it| it.last_log_index > before)
        .await;
    assert!(!scene.withdraw(&papers[0]).await);
}

/// The leader commits the batch, and the province dies before it reads the reply.
async fn lose_reply(scene: &mut Scene, papers: &[Paper]) {
    let before = scene.status(LEADER).await.persons;
    send_slowly(scene, papers).await;
    scene.cluster.pause_node(PROVINCE).unwrap();
    scene.delay_commits(0).await;
    scene.wait_status(LEADER, |it| it.persons > before).await;
    scene.cluster.kill_node(PROVINCE).await.unwrap();
}

#[tokio::main(flavor = "current_thread")]
pub async fn a_batch_in_flight_takes_effect_once_whichever_end_is_killed() {
    let mut scene = Scene::start().await;
    for (victim, numbers) in [(PROVINCE, 0..5), (LEADER, 5..10)] {
        let papers = scene.queue(numbers).await;
        send_slowly(&scene, &papers).await;
        scene.crash(victim).await;
        scene.delay_commits(0).await;
        scene.accepted(&papers).await;
    }
    let papers = scene.queue(10..15).await;
    lose_reply(&mut scene, &papers).await;
    scene.crash(PROVINCE).await;
    scene.accepted(&papers).await;
    scene.finish(0).await;
}

#[tokio::main(flavor = "current_thread")]
pub async fn a_write_that_times_out_at_the_leader_joins_the_queue_under_its_key() {
    let scene = Scene::start().await;
    scene.at_centre(birth(0)).await;
    scene.wait_status(PROVINCE, |it| it.persons == 1).await;
    scene.delay_commits(8).await;
    let paper = scene.office.queue(new_key(), birth(1)).await.unwrap();
    scene.delay_commits(0).await;
    scene.accepted(&[paper]).await;
    scene.finish(1).await;
}

/// The same child, with a certificate from Bắc Ninh.
fn in_other_province(number: u16) -> v1::Command {
    let mut other = commands::birth(2, number.into(), days_ago(2).unwrap(), Some("27"));
    let mut child = commands::registration(&birth(number)).unwrap().clone();
    let there = commands::registration(&other).unwrap().clone();
    child.birth_registration_place = there.birth_registration_place;
    other.kind = Some(Kind::RegisterBirth(child.into()));
    other
}

#[tokio::main(flavor = "current_thread")]
pub async fn the_same_birth_in_two_provinces_gets_one_pin_until_an_officer_decides() {
    let mut scene = Scene::start().await;
    let neighbour = Office::at(&scene.cluster, "bac-ninh").unwrap();
    scene.cut(&[PROVINCE, NEIGHBOUR]).await;
    let ours = scene.office.queue_all((0..3).map(birth)).await.unwrap();
    let theirs = neighbour.queue_all((0..2).map(in_other_province)).await;
    let only_ours = [PROVINCE.to_owned()];
    scene
        .cluster
        .cut_off(&only_ours, UNTIL_HEALED)
        .await
        .unwrap();
    let report = neighbour
        .account(&theirs.unwrap(), &scene.history, WITHIN)
        .await;
    assert_eq!(report.accepted, 2, "{report:?}");

    scene.heal().await;
    scene.accepted(&ours[2..]).await;
    assert_eq!(scene.status(LEADER).await.persons, 3);
    for paper in &ours[..2] {
        scene
            .needs_review(paper, OutboxReason::ProbableDuplicate)
            .await;
        scene.wait_item(paper, |it| it.candidates.len() == 1).await;
        assert!(!scene.retry(paper, false).await);
    }
    assert!(scene.withdraw(&ours[0]).await && scene.retry(&ours[1], true).await);
    scene.crash(PROVINCE).await;
    scene.accepted(&ours[1..2]).await;
    scene
        .wait_item(&ours[0], |it| it.state() == OutboxState::Withdrawn)
        .await;
    scene.finish(0).await;
}

fn change_directory(expected_version: u32, entry: v1::DirectoryEntry) -> v1::Command {
    let change = v1::ChangeDirectory {
        entry: Some(entry),
        expected_version,
        ..Default::default()
    };
    v1::Command {
        kind: Some(Kind::ChangeDirectory(change.into())),
        ..commands::reform(Default::default(), 1, expected_version.into())
    }
}

#[tokio::main(flavor = "current_thread")]
pub async fn a_suspended_officers_items_are_held_unless_they_already_took_effect() {
    let mut scene = Scene::start().await;
    let held = scene.queue(0..1).await;
    let effective = scene.queue_after_lost_reply(1).await;
    let mut police = v1::DirectoryEntry {
        id: "police".to_owned(),
        ..Default::default()
    };
    police.organisation.get_or_insert_default().title = "Police".to_owned();
    let officer = |suspended| v1::DirectoryEntry {
        id: "registrar@nghe-an".to_owned(),
        suspended,
        officer: Some(v1::Officer {
            organisation: "police".to_owned(),
            role: "registrar".to_owned(),
            area: "40".to_owned(),
            ..Default::default()
        }),
        ..Default::default()
    };
    scene.at_centre(change_directory(0, police)).await;
    scene.at_centre(change_directory(0, officer(true))).await;
    scene.heal().await;

    // The suspended officer cannot look, so the operator does.
    let operator = scene.cluster.operator().unwrap();
    let registrar = std::mem::replace(&mut scene.office.client, operator);
    scene
        .needs_review(&held[0], OutboxReason::OfficerSuspended)
        .await;
    scene
        .wait_item(&effective, |it| it.state() == OutboxState::Accepted)
        .await;
    scene.office.client = registrar;

    scene.at_centre(change_directory(1, officer(false))).await;
    let reinstated = scene.status(LEADER).await.last_log_index;
    let status = scene.wait_status(PROVINCE, |it| it.applied_index >= reinstated);
    assert_eq!(status.await.persons, 1);
    assert!(scene.retry(&held[0], false).await);
    scene.accepted(&[effective, held[0].clone()]).await;
    scene.finish(0).await;
}

#[tokio::main(flavor = "current_thread")]
pub async fn after_31_days_nothing_is_lost_repeated_or_renewed_automatically() {
    let mut scene = Scene::start().await;
    let delivered = scene.queue(0..2).await;
    lose_reply(&mut scene, &delivered).await;
    let operator = scene.cluster.operator().unwrap();
    let province = [scene.cluster.node_id(PROVINCE).unwrap().get()];
    operator
        .cut_links(LEADER, &province, UNTIL_HEALED)
        .await
        .unwrap();
    scene.crash(PROVINCE).await;
    let expired = scene.office.queue_all([birth(2)]).await.unwrap();
    let direct = scene.queue_after_lost_reply(3).await;

    scene.clock.set_ahead(31 * DAY_SECONDS).unwrap();
    scene.restart_on_wall_clock(PROVINCE).await;
    let request = v1::SetTimeRequest {
        today: days_ago(-31).unwrap().to_string(),
        dry_run: false,
    };
    operator.set_time(LEADER, &request).await.unwrap();
    // The province's replica is a month old, and it still takes births in.
    let now = banyan_domain::Timestamp(scene.status(PROVINCE).await.clock_ms);
    let key = banyan_domain::IdempotencyKey::new(now, [1; 10]);
    let newborn = commands::birth(1, 4, days_ago(-30).unwrap(), Some("40"));
    let recent = scene.office.queue(key, newborn).await.unwrap();
    scene.heal().await;
    scene.accepted(&delivered).await;
    scene.accepted(&[direct, recent]).await;
    let held = scene
        .needs_review(&expired[0], OutboxReason::KeyExpired)
        .await;
    assert_eq!(scene.status(LEADER).await.persons, 4);

    assert!(scene.retry(&expired[0], false).await);
    scene.accepted(&expired).await;
    let item = scene.office.item(&expired[0]).await.unwrap();
    assert_eq!((item.attempt, item.intake_ms), (2, held.intake_ms));
    assert!(item.outcome.unwrap().time_ms - item.intake_ms >= 31_000 * DAY_SECONDS);
    scene.finish(0).await;
}

#[tokio::main(flavor = "current_thread")]
pub async fn births_over_the_daily_quota_wait_through_a_snapshot_and_do_not_block_deaths() {
    let mut scene = Scene::with_config(|config| {
        config.replace("per_day = 1000000000", "per_day = 3") + "[snapshots]\nkeep_entries = 100\n"
    })
    .await;
    // 00:00 UTC is far from midnight in Viet Nam, when the quota starts again.
    let morning = DAY_SECONDS - scene.status(LEADER).await.clock_ms / 1000 % DAY_SECONDS;
    let form = birth(9);
    let person = commands::known(&form, &scene.at_centre(form.clone()).await, 1).unwrap();
    let births = scene.queue(0..5).await;
    let death = scene
        .office
        .queue(new_key(), commands::death(&person, 1, 0));
    let death = death.await.unwrap();
    scene.clock.set_ahead(morning).unwrap();
    scene.heal().await;
    scene.accepted(&births[..3]).await;
    scene
        .wait_item(&death, |it| it.state() == OutboxState::Accepted)
        .await;
    let delayed = scene.wait_item(&births[3], |it| it.reason() == OutboxReason::Quota);
    assert_eq!(delayed.await.state(), OutboxState::Waiting);
    assert_eq!(scene.status(LEADER).await.persons, 4);

    // The quota keeps the items from draining before the snapshot is installed.
    scene.cut(&[PROVINCE]).await;
    let behind = scene.status(PROVINCE).await.last_log_index;
    // The leader keeps 200 entries for a lagging member, and purges at least 256 at once.
    for number in 10..490 {
        scene.at_centre(birth(number)).await;
    }
    let operator = scene.cluster.operator().unwrap();
    operator.take_snapshot(LEADER).await.unwrap();
    scene
        .wait_status(LEADER, |it| it.purged_index > behind + 1)
        .await;
    scene.heal().await;
    scene.wait_status(PROVINCE, |it| it.persons == 484).await;
    scene.crash(PROVINCE).await;
    assert_eq!(scene.office.status().await.unwrap().waiting, 2);

    scene.clock.set_ahead(morning + DAY_SECONDS).unwrap();
    scene.accepted(&births).await;
    scene.finish(481).await;
}
