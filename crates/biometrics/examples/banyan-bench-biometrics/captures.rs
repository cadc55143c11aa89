//! Error rates of the check of a capture against itself.
//!
//! The data has no four-finger images, so they are put together from each subject's other card.

use std::collections::BTreeMap;

use anyhow::Result;
use banyan_biometrics::{Consistency, Fingers, same_finger};
use banyan_fingerprint::synthetic::side_by_side;
use banyan_fingerprint::{Grey, slap_fingers};
use serde_json::{Value, json};

use crate::accuracy::{POSITIONS, Subject};
use crate::cpu_seconds;
use crate::scale::shift;

/// A position, and whose finger and which was rolled for it.
type Rolled<'a> = (u8, &'a Subject, u8);

pub(crate) fn run(subjects: &[Subject]) -> Result<Value> {
    let (mut counts, mut seconds) = (BTreeMap::<_, [u32; 2]>::new(), 0.0);
    let mut count = |trial: &'static str, raised: bool| {
        let [findings, trials] = counts.entry(trial).or_default();
        (*findings, *trials) = (*findings + u32::from(raised), *trials + 1);
    };
    for (index, subject) in subjects.iter().enumerate() {
        let start = cpu_seconds();
        let honest = check(subject, &POSITIONS.map(|it| (it, subject, it)))?;
        seconds += cpu_seconds() - start;
        let (repeat, mismatch) = (!honest.repeated.is_empty(), !honest.mismatched.is_empty());
        count("honest_repeated_finger", repeat);
        count("honest_slap_mismatch", mismatch);
        count(
            "honest_stopped",
            repeat || mismatch || honest.confirmed.len() < 6,
        );
        let stranger = &subjects[(index + 1) % subjects.len()];
        for slap in [13, 14] {
            count("honest_hand", honest.mismatched.contains(&slap));
            for (trial, rolled) in altered(slap_fingers(slap), subject, stranger, index) {
                let found = check(subject, &rolled)?;
                count(trial, !found.mismatched.is_empty());
                if !trial.starts_with("honest") {
                    let counts_wrongly = |it: &Rolled<'_>| {
                        found.confirmed.contains(&it.0)
                            && !(it.0 == it.2 && std::ptr::eq(it.1, subject))
                    };
                    let passes = found.mismatched.is_empty() && found.repeated.is_empty();
                    let name = if trial == "in_place_of_missing" {
                        "moved_finger_counted"
                    } else {
                        "wrong_finger_counted"
                    };
                    count(name, passes && rolled.iter().any(counts_wrongly));
                }
            }
        }
        for (_, template) in subject
            .probe
            .iter()
            .filter(|it| subject.images.contains_key(&it.0))
        {
            count(
                "repeated_finger",
                same_finger(template, subject.enrolled.iter().map(|it| it.1)).is_some(),
            );
        }
    }
    Ok(
        json!({ "seconds_per_capture": seconds / subjects.len() as f64, "findings_and_trials": counts }),
    )
}

/// Ways to roll a hand wrongly or in part. `turn` chooses the finger.
fn altered<'a>(
    hand: &[u8],
    own: &'a Subject,
    stranger: &'a Subject,
    turn: usize,
) -> [(&'static str, Vec<Rolled<'a>>); 7] {
    let [a, b] = [[0, 1], [1, 2], [2, 3], [3, 2], [2, 1], [1, 0]][turn % 6].map(|i| hand[i]);
    let with = |changed: &[Rolled<'a>]| {
        let rest = hand
            .iter()
            .filter(|it| ![a, b].contains(it))
            .map(|&it| (it, own, it));
        rest.chain(changed.iter().copied()).collect()
    };
    [
        (
            "shifted",
            hand.iter().map(|&it| (shift(it), own, it)).collect(),
        ),
        ("swapped", with(&[(a, own, b), (b, own, a)])),
        ("rolled_twice", with(&[(a, own, b), (b, own, b)])),
        ("foreign", with(&[(a, stranger, a), (b, own, b)])),
        (
            "other_hand",
            with(&[(a, own, (a + 4) % 10 + 1), (b, own, b)]),
        ),
        ("in_place_of_missing", with(&[(a, own, b)])),
        ("honest_missing", with(&[(b, own, b)])),
    ]
}

/// Leaves out positions for which either card has no usable print.
fn check(subject: &Subject, rolled: &[Rolled<'_>]) -> Result<Consistency> {
    let (mut fingers, mut images) = (Fingers::default(), BTreeMap::new());
    for &(position, owner, finger) in rolled {
        if let Some((_, template)) = owner.probe.iter().find(|it| it.0 == finger)
            && subject.images.contains_key(&position)
        {
            fingers.insert(position, template.clone())?;
            images.insert(position, &owner.probe_images[&finger]);
        }
    }
    Ok(Consistency::of(&fingers, |it| {
        Some(
            images
                .get(&it)
                .map_or_else(|| slap(subject, it), |&it| it.clone()),
        )
    }))
}

fn slap(subject: &Subject, position: u8) -> Grey {
    let prints = slap_fingers(position)
        .iter()
        .filter_map(|it| subject.images.get(it));
    side_by_side(&Vec::from_iter(prints.cloned()))
}
