//! The card flow with the real matching service.

mod campaign;
pub(crate) mod fixture;
mod vendor;

use std::fs;
use std::path::PathBuf;

use banyan_domain::cards::CardRule;
use banyan_fingerprint::synthetic::{print, side_by_side};
use banyan_fingerprint::wsq;
use banyan_issuance::images::generated_impression as scans;
use banyan_issuance::requests::{command, step};
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::StoredAccess;
use banyan_wire::v1::CardGround::{Damaged, FirstIssue};
use banyan_wire::v1::CardStep::{self, Approve, Clear, Confirm, Deliver, Resolve, Withdraw};
use banyan_wire::v1::FindingKind::{
    Duplicate, FewFingers, HolderMismatch, Inconclusive, Mismatch, Portrait, RepeatedFinger,
    SlapMismatch,
};
use banyan_wire::v1::{self, CardImage};
use prost::Message as _;

use crate::people::{self, register};
use fixture::{Bureau, six_fingers};

#[track_caller]
fn assert_refused(result: Result<v1::CardOutcome, String>, rule: CardRule) {
    let message = result.unwrap_err();
    assert!(message.contains(rule.message()), "{message}");
}

/// Takes two sets of scans of one subject and one of a stranger.
fn one_person_one_card([first, second, stranger]: [Vec<CardImage>; 3]) -> Bureau {
    let mut bureau = Bureau::start();
    bureau.add_matcher();
    let [holder, alias] = [(); 2].map(|()| bureau.person(register));
    bureau.apply(&holder, FirstIssue, &first);
    bureau.produce(&holder);
    assert_refused(bureau.step(&holder, Deliver), CardRule::HolderUnverified);
    assert_eq!(
        bureau.verify_holder(&holder, &first[..4]),
        Err(Code::InvalidFields)
    );
    assert_eq!(bureau.verify_holder(&holder, &second[..4]), Ok(true));
    bureau.step(&holder, Deliver).unwrap();

    bureau.apply(&alias, FirstIssue, &second);
    assert_eq!(bureau.findings(&alias), [(Duplicate, holder.clone())]);
    assert_eq!(bureau.findings(""), [(Duplicate, String::new())]);
    assert_refused(bureau.step(&alias, Approve), CardRule::ReviewOpen);
    assert_eq!(bureau.file(&alias).state(), v1::CardState::Checked);
    assert_eq!(
        bureau.step(&alias, Confirm).unwrap().state(),
        v1::CardState::Rejected
    );
    assert_eq!(
        bureau
            .file(&alias)
            .history
            .pop()
            .unwrap()
            .provenance
            .unwrap()
            .reason,
        ""
    );
    let journal = bureau.cluster.nodes[2]
        .as_ref()
        .unwrap()
        .stores()
        .journal
        .read_access(1, 1_000)
        .unwrap();
    let records = journal
        .into_iter()
        .map(|it| StoredAccess::decode(it.bytes).unwrap());
    let shown = records
        .filter(|it| it.method == "ListBiometricReviews")
        .map(|it| it.person_ids);
    assert_eq!(Vec::from_iter(shown), [vec![1, 2], vec![2]]);

    // An impostor's renewal stops, and his capture does not become the reference.
    bureau.apply(&holder, Damaged, &stranger);
    assert_eq!(bureau.findings(&holder), [(Mismatch, holder.clone())]);
    bureau.step(&holder, Confirm).unwrap();
    bureau.apply(&holder, Damaged, &second);
    assert_eq!(bureau.findings(&holder), []);
    assert_refused(bureau.step(&holder, Approve), CardRule::FindingUnresolved);
    bureau.decide(&holder, Resolve).unwrap();
    bureau.produce(&holder);

    assert_eq!(bureau.verify_holder(&holder, &stranger[..4]), Ok(false));
    assert_eq!(bureau.findings(&holder), [(HolderMismatch, String::new())]);
    bureau.step(&holder, Confirm).unwrap();
    assert_eq!(bureau.verify_holder(&holder, &[]), Ok(false));
    assert_refused(bureau.step(&holder, Deliver), CardRule::ReviewOpen);
    bureau.step(&holder, Clear).unwrap();
    bureau.step(&holder, Deliver).unwrap();
    assert_holder_checks_are_logged(&bureau);
    bureau
}

/// The leader has logged a stranger's attempt and a visit without fingers.
fn assert_holder_checks_are_logged(bureau: &Bureau) {
    let leader = bureau.cluster.nodes[0].as_ref().unwrap();
    let journal = leader.stores().journal.read_access(1, 1_000).unwrap();
    let checks = journal
        .into_iter()
        .map(|it| StoredAccess::decode(it.bytes).unwrap())
        .filter(|it| it.method == "VerifyCardHolder" && it.is_read())
        .map(|it| (it.person_ids, it.checked.len(), it.mismatch));
    // The journal may have pruned earlier checks.
    let checks = Vec::from_iter(checks);
    assert!(
        checks.ends_with(&[(vec![1], 1, true), (vec![1], 0, false)]),
        "{checks:?}"
    );
}

#[test]
fn a_second_identity_stops_for_review_and_an_honest_renewal_passes() {
    let sets = [scans(1, 1), scans(1, 2), scans(2, 1)];
    let portrait = sets[0][13..].to_vec();
    let bureau = one_person_one_card(sets);
    let (adult, child) = (bureau.person(register), bureau.person(newborn));
    bureau.apply(&adult, FirstIssue, &portrait);
    bureau.apply(&child, FirstIssue, &portrait);
    assert_eq!(bureau.findings(&adult), [(FewFingers, String::new())]);
    bureau.produce(&child);
    bureau.step(&child, Deliver).unwrap();
    // With no earlier prints to compare, a renewal is searched.
    bureau.apply(&child, Damaged, &scans(2, 2));
    assert_eq!(bureau.findings(&child)[0].0, Duplicate);
}

#[test]
fn other_fingers_and_a_confirmed_duplicate_stop_the_persons_next_file() {
    let mut bureau = Bureau::start();
    bureau.add_matcher();
    let [holder, alias] = [(); 2].map(|()| bureau.person(register));
    bureau.apply(&holder, FirstIssue, &six_fingers(1, 1));
    assert_eq!(bureau.findings(&holder), []);
    bureau.apply(&alias, FirstIssue, &six_fingers(1, 2));
    assert_eq!(bureau.findings(&alias), [(Duplicate, holder.clone())]);
    let first = bureau.step(&alias, Withdraw).unwrap().card;
    bureau.decide(&alias, Confirm).unwrap();
    assert_eq!(bureau.duplicate_tasks(bureau.registrar()), [""]);
    assert_eq!(
        bureau.duplicate_tasks(bureau.cluster.pki.centre()),
        [holder]
    );

    bureau.apply(&alias, FirstIssue, &six_fingers(2, 1));
    assert_eq!(bureau.findings(&alias), [(Mismatch, alias.clone())]);
    assert_eq!(bureau.file(&alias).screening(), v1::Screening::Review);
    assert_refused(bureau.step(&alias, Approve), CardRule::ReviewOpen);
    bureau.step(&alias, Clear).unwrap();
    let file = bureau.file(&alias);
    assert_eq!(
        (file.screening(), file.stopped_by, file.stop_confirmed),
        (v1::Screening::Review, first, true)
    );
    assert_refused(bureau.step(&alias, Approve), CardRule::FindingUnresolved);
    bureau.decide(&alias, Resolve).unwrap();
    assert_eq!(bureau.file(&alias).screening(), v1::Screening::Passed);

    // The reviewer has accepted the new fingers.
    bureau.step(&alias, Withdraw).unwrap();
    bureau.apply(&alias, FirstIssue, &six_fingers(2, 2));
    bureau.produce(&alias);
}

#[test]
fn a_renewal_that_mixes_in_another_persons_fingers_stops_every_time() {
    let mut bureau = Bureau::start();
    let [holder, other] = [(); 2].map(|()| bureau.person(register));
    bureau.add_matcher();
    let mixed = with_left_fingers(scans(1, 2), &scans(2, 2));
    bureau.apply(&other, FirstIssue, &scans(2, 1));
    bureau.apply(&holder, FirstIssue, &scans(1, 1));
    bureau.produce(&holder);
    assert_eq!(bureau.verify_holder(&holder, &mixed[..4]), Ok(true));
    bureau.step(&holder, Deliver).unwrap();
    for _ in 0..2 {
        bureau.apply(&holder, Damaged, &mixed);
        assert_eq!(bureau.findings(&holder), [(Duplicate, other.clone())]);
        bureau.step(&holder, Confirm).unwrap();
    }
}

#[test]
fn a_renewal_stops_if_a_finger_declared_missing_is_rolled_as_its_neighbour() {
    let mut bureau = Bureau::start();
    bureau.add_matcher();
    let holder = bureau.person(register);
    bureau.apply(&holder, FirstIssue, &scans(1, 1));
    bureau.produce(&holder);
    let mut images = scans(1, 2);
    assert_eq!(bureau.verify_holder(&holder, &images[..4]), Ok(true));
    bureau.step(&holder, Deliver).unwrap();
    let hand = side_by_side(&[3, 4, 5].map(|it| print(1, it, 30)));
    images[10].content = wsq::encode(&hand, 40_000).unwrap().into();
    images.remove(1);
    for (position, expected) in [(2, vec![(Mismatch, holder.clone())]), (3, vec![])] {
        images[1].position = position;
        bureau.apply(&holder, Damaged, &images);
        assert_eq!(bureau.findings(&holder), expected);
        if !expected.is_empty() {
            bureau.step(&holder, Confirm).unwrap();
        }
    }
}

/// Replaces four fingers and their flat image, so that the capture still agrees with itself.
fn with_left_fingers(mut images: Vec<CardImage>, other: &[CardImage]) -> Vec<CardImage> {
    for at in [6, 7, 8, 9, 11] {
        images[at] = other[at].clone();
    }
    images
}

#[test]
fn repeated_shifted_and_foreign_prints_stop_in_files_screened_together() {
    let mut bureau = Bureau::start();
    let (mut twice, mut shifted, mut foreign) = (scans(1, 1), scans(2, 2), scans(3, 1));
    for (left, right) in twice[5..10].iter_mut().zip(scans(1, 2)) {
        left.content = right.content;
    }
    for it in &mut shifted[..10] {
        it.position = (it.position - 1) / 5 * 5 + it.position % 5 + 1;
    }
    foreign[10..13].clone_from_slice(&scans(4, 1)[10..13]);
    let [twice, honest, shifted, foreign] = [twice, scans(2, 1), shifted, foreign].map(|images| {
        let pin = bureau.person(register);
        bureau.apply(&pin, FirstIssue, &images);
        pin
    });
    bureau.add_matcher();
    let own = |kind| (kind, String::new());
    assert_eq!(
        bureau.findings(&twice),
        [RepeatedFinger, SlapMismatch, FewFingers].map(own)
    );
    assert_eq!(
        bureau.findings(&foreign),
        [SlapMismatch, FewFingers].map(own)
    );
    assert_eq!(bureau.findings(&honest), [(Duplicate, shifted.clone())]);
    assert_eq!(
        bureau.findings(&shifted),
        [own(SlapMismatch), (Duplicate, honest)]
    );
    assert_refused(bureau.step(&twice, Approve), CardRule::ReviewOpen);
}

#[test]
fn a_matcher_that_lists_no_templates_still_searches_and_verifies() {
    let mut bureau = Bureau::start();
    let [holder, other] = [(); 2].map(|()| bureau.person(register));
    bureau.apply(&holder, FirstIssue, &six_fingers(1, 1));
    bureau.produce(&holder);
    bureau.step(&holder, Deliver).unwrap();
    let _proxy = bureau.add_matcher_without_templates();
    bureau.apply(&other, FirstIssue, &six_fingers(2, 1));
    assert_eq!(bureau.findings(&other), []);
    bureau.apply(&holder, Damaged, &six_fingers(2, 2));
    assert_eq!(
        bureau.findings(&holder),
        [(Mismatch, holder.clone()), (Duplicate, other)]
    );
}

fn newborn(number: u64, province: &str) -> v1::Command {
    let mut command = register(number, province);
    if let Some(v1::command::Kind::RegisterPerson(form)) = &mut command.kind
        && let Some(it) = &mut form.data
    {
        it.birth_date = Some(people::date(
            time::OffsetDateTime::now_utc().year() as u32 - 1,
            1,
            1,
        ));
    }
    command
}

#[test]
#[ignore = "needs BANYAN_TEST_DATA"]
fn dataset_real_second_impressions_stop_a_second_identity_and_pass_a_renewal() {
    let data = std::env::var_os("BANYAN_TEST_DATA")
        .map(PathBuf::from)
        .expect("BANYAN_TEST_DATA is set");
    // The set has no thumbs. Its single fingers are joined to make the flat images.
    let mut bureau = one_person_one_card(["a001", "b001", "a002"].map(|card| {
        let mut images = scans(1, 1);
        images.retain(|it| ![1, 6, 15].contains(&it.position));
        for it in &mut images[..8] {
            it.content =
                fs::read(data.join(format!("fingerprints/images/{card}_{:02}.jpg", it.position)))
                    .unwrap()
                    .into();
        }
        for (slap, fingers) in [(8, [0, 1, 2, 3]), (9, [7, 6, 5, 4])] {
            let prints = fingers.map(|at| {
                banyan_card::image::fingerprint(&images[at].content)
                    .unwrap()
                    .unwrap()
            });
            images[slap].content = wsq::encode(&side_by_side(&prints), 150_000).unwrap().into();
        }
        images
    }));
    bureau.face_models = Some(data.join("face_models"));
    bureau.start_matcher("abis");
    let pin = bureau.person(register);
    bureau.apply(&pin, FirstIssue, &scans(3, 1));
    assert_eq!(
        bureau.findings(&pin),
        [(Portrait, String::new())],
        "a silhouette has no face"
    );
    assert_eq!(bureau.wait(|it| it.ready).faces, Some(true));
}

#[test]
#[ignore = "slow"]
fn files_wait_for_the_matcher_and_a_matcher_that_lost_data_is_refilled() {
    let mut bureau = Bureau::start();
    let [early, damaged, one, other, heir] = [(); 5].map(|()| bureau.person(register));
    bureau.apply(&early, FirstIssue, &scans(1, 1));
    bureau.produce(&early);
    bureau.step(&early, Deliver).unwrap();
    bureau
        .submit(bureau.cluster.pki.centre(), people::death(1, &early))
        .unwrap();
    bureau.add_matcher();

    bureau.stop_matcher();
    bureau.apply(&damaged, FirstIssue, &scans(2, 1));
    let objects = bureau.sites.iter().flat_map(|site| {
        fs::read_dir(site.path().join("cards/0/0"))
            .unwrap()
            .flatten()
    });
    for object in objects.filter(|it| {
        it.file_name()
            .to_string_lossy()
            .starts_with("2.1.left-ring")
    }) {
        fs::remove_file(object.path()).unwrap();
    }
    bureau.apply(&one, FirstIssue, &scans(3, 1));
    bureau.apply(&other, FirstIssue, &scans(3, 2));
    assert_eq!(bureau.wait(|it| !it.reachable).waiting, 3);
    assert_refused(bureau.step(&one, Approve), CardRule::MatcherPending);

    bureau.cluster.lead(2);
    bureau.start_matcher("empty");
    bureau.wait(|it| it.problem.contains("no [abis]"));
    assert_refused(bureau.step(&one, Approve), CardRule::MatcherPending);
    bureau.cluster.lead(1);
    assert_eq!(bureau.findings(&damaged), [(Inconclusive, String::new())]);
    assert_eq!(bureau.findings(&one), [(Duplicate, other.clone())]);
    assert_eq!(bureau.findings(&other), [(Duplicate, one.clone())]);

    // The first data directory is now an old copy. The probe has fingers from before and after.
    bureau.start_matcher("abis");
    bureau.apply(
        &heir,
        FirstIssue,
        &with_left_fingers(scans(1, 2), &scans(3, 3)),
    );
    let mut expected = [early, one, other].map(|pin| (Duplicate, pin));
    let mut found = bureau.findings(&heir);
    expected.sort();
    found.sort();
    assert_eq!(found, expected);
    assert_eq!(bureau.wait(|it| it.ready).skipped, 1);

    // At least one of these two is a gap behind the anchor.
    let matcher = bureau.matcher();
    for ids in bureau
        .cluster
        .run(matcher.list("banyan-cards", 0, 2))
        .unwrap()
    {
        let id = &ids.person_id;
        bureau.cluster.run(matcher.delete(id, id)).unwrap();
        bureau.until(async || {
            matcher
                .usable_fingers(id, id)
                .await
                .map_err(|it| it.to_string())
        });
    }
}

#[test]
fn the_matchers_reports_are_refused_in_a_batch() {
    let cluster = crate::cluster::TestCluster::start(1);
    let result = |kind| {
        let result = Some(v1::MatchResult::default());
        command(
            "C06",
            "1",
            v1::CardCommand {
                card: 1,
                result,
                ..step("001090000001", kind)
            },
        )
    };
    let progress = v1::ConfigureCards {
        matching: v1::MatchingMode::Required.into(),
        enrolment: Some(Default::default()),
        ..Default::default()
    };
    let progress = v1::Command {
        kind: Some(v1::command::Kind::ConfigureCards(progress.into())),
        ..result(Approve)
    };
    let commands = [
        result(CardStep::RecordScreening),
        result(CardStep::RecordLateHits),
        result(CardStep::RecordHolderCheck),
        progress,
    ];
    let submissions = (1..)
        .zip(commands)
        .map(|(key, it)| people::submission(key, it))
        .collect();
    let request = v1::SubmitBatchRequest {
        import_id: String::new(),
        submissions,
        hint_leader: false,
    };
    let response = cluster.run(async { cluster.centre(0).await.submit_batch(request).await });
    let codes = response
        .unwrap()
        .into_inner()
        .answers
        .into_iter()
        .map(|it| match it.answer? {
            v1::batch_answer::Answer::Error(detail) => detail.known_code(),
            v1::batch_answer::Answer::Outcome(_) => None,
        });
    assert_eq!(Vec::from_iter(codes), [Some(Code::NotAuthorised); 4]);
}
