//! The check of a capture against itself, on generated images.

use std::collections::BTreeMap;

use banyan_biometrics::{Consistency, Fingers, Template};
use banyan_card::image::{self, synthetic};
use banyan_fingerprint::Grey;
use banyan_fingerprint::synthetic::{print, side_by_side};

fn scan(subject: u64, position: u8, impression: u32) -> Grey {
    image::fingerprint(&synthetic::fingerprint(subject, position, impression))
        .unwrap()
        .unwrap()
}

type Rolled = BTreeMap<u8, (Template, Grey)>;

fn extracted(image: Grey) -> (Template, Grey) {
    (Template::extract(&image).unwrap(), image)
}

/// Takes a position, and the finger of subject 1 that was rolled for it.
fn rolled(fingers: impl IntoIterator<Item = (u8, u8)>) -> Rolled {
    fingers
        .into_iter()
        .map(|(at, finger)| (at, extracted(scan(1, finger, at.into()))))
        .collect()
}

fn templates(rolled: &Rolled) -> Fingers {
    let mut fingers = Fingers::default();
    for (position, (template, _)) in rolled {
        fingers.insert(*position, template.clone()).unwrap();
    }
    fingers
}

fn honest(positions: impl IntoIterator<Item = u8>) -> Rolled {
    rolled(positions.into_iter().map(|it| (it, it)))
}

/// The numbers of confirmed and repeated fingers, and the mismatched images.
fn check(rolled: &Rolled, slap: impl Fn(u8) -> Grey) -> (usize, usize, Vec<u8>) {
    let result = Consistency::of(&templates(rolled), |at| {
        Some(rolled.get(&at).map_or_else(|| slap(at), |it| it.1.clone()))
    });
    (
        result.confirmed.len(),
        result.repeated.len(),
        result.mismatched,
    )
}

fn own(position: u8) -> Grey {
    scan(1, position, 1)
}

#[test]
fn a_sample_capture_agrees_only_with_its_own_slaps() {
    let fingers = honest(1..=10);
    assert_eq!(check(&fingers, own), (10, 0, vec![]));
    assert_eq!(check(&fingers, |it| scan(2, it, 1)).2, [13, 14, 15]);
    assert_eq!(
        Consistency::of(&templates(&fingers), |_| None).mismatched,
        [13, 14, 15]
    );
}

#[test]
fn one_hand_scanned_twice_counts_once_even_with_slaps_to_match() {
    let fingers = rolled((1..=10).zip((1..=5).cycle()));
    let forged = |position| {
        let shown = banyan_fingerprint::slap_fingers(position).iter();
        side_by_side(&Vec::from_iter(
            shown.map(|it| print(1, (it - 1) % 5 + 1, (20 + it).into())),
        ))
    };
    let (confirmed, repeated, _) = check(&fingers, forged);
    assert_eq!((confirmed, repeated), (5, 5));
}

#[test]
fn misplaced_fingers_disagree_with_their_slap() {
    let cases: [(&[(u8, u8)], u8); 5] = [
        (&[(2, 3), (3, 4), (4, 5), (5, 2)], 13),
        (&[(7, 7), (8, 9), (9, 8)], 14),
        (&[(2, 2), (3, 8), (4, 4)], 13),
        (&[(2, 7)], 13),
        (&[(1, 6), (6, 1)], 15),
    ];
    for (fingers, slap) in cases {
        assert_eq!(
            check(&rolled(fingers.to_vec()), own).2,
            [slap],
            "{fingers:?}"
        );
    }
}

#[test]
fn a_hand_may_lack_fingers_lean_and_show_its_lower_joints() {
    let fingers = honest([2, 4, 5]);
    assert_eq!(check(&fingers, own), (3, 0, vec![]));
    let [tips, joints] =
        [1, 9].map(|subject| side_by_side(&[2, 4, 5].map(|it| print(subject, it, 30))));
    let (width, hand) = (tips.width(), [tips.pixels(), joints.pixels()].concat());
    for degrees in [-35.0_f32, 20.0, 180.0] {
        let (sin, cos) = degrees.to_radians().sin_cos();
        let pixel = |i: usize| {
            let (x, y) = ((i % 1_600) as f32 - 800.0, (i / 1_600) as f32 - 750.0);
            let (u, v) = (x * cos - y * sin + 384.0, x * sin + y * cos + 200.0);
            let row = hand.chunks_exact(width).nth(v as usize);
            row.and_then(|it| it.get(u as usize))
                .map_or(235, |&it| it.min(235))
        };
        let platen = |_| Grey::new(1_600, 1_500, (0..1_600 * 1_500).map(pixel).collect()).unwrap();
        assert_eq!(check(&fingers, platen), (3, 0, vec![]), "{degrees}");
    }
}

#[test]
fn a_partial_wsq_print_is_found_in_the_slap() {
    let image =
        image::fingerprint(include_bytes!("../../../fingerprint/tests/synthetic.wsq")).unwrap();
    let mut fingers = honest([3]);
    fingers.insert(2, extracted(image.unwrap()));
    assert_eq!(check(&fingers, own), (2, 0, vec![]));
}

#[test]
fn ridges_decide_when_most_minutiae_are_false() {
    let spoiled = |subject| {
        let (template, image) = extracted(scan(subject, 3, 3));
        let mut minutiae = template.minutiae().to_vec();
        minutiae.sort_by_key(|it| it.x.abs_diff(128) + it.y.abs_diff(160));
        for (minutia, i) in minutiae[5..].iter_mut().zip(1..) {
            minutia.degrees = (minutia.degrees + 60 + i * 97 % 240) % 360;
        }
        (Template::from_minutiae(minutiae).unwrap(), image)
    };
    let mut fingers = honest([2, 4, 5]);
    fingers.insert(3, spoiled(1));
    assert_eq!(check(&fingers, own), (4, 0, vec![]));
    let by_minutiae = Consistency::of(&templates(&fingers), |at| (at == 13).then(|| own(at)));
    assert_eq!(by_minutiae.mismatched, [13]);
    for stranger in 2..6 {
        fingers.insert(3, spoiled(stranger));
        assert_eq!(check(&fingers, own), (3, 0, vec![13]), "{stranger}");
    }
    fingers.extend(rolled([(3, 4)]));
    fingers.insert(4, spoiled(1));
    assert_eq!(check(&fingers, own).2, [13]);
}

#[test]
fn a_finger_cannot_take_the_position_of_a_neighbour_that_the_slap_shows() {
    // Fingers 15 mm apart.
    let space = Grey::new(40, 1, vec![255; 40]).unwrap();
    let hand = side_by_side(
        [2, 3, 4, 5]
            .map(|it| [print(1, it, 30), space.clone()])
            .as_flattened(),
    );
    let all = honest(2..=5);
    for (missing, taken) in [(2, 3), (3, 2), (3, 4), (4, 3), (4, 5), (5, 4)] {
        let mut fingers = all.clone();
        let moved = fingers.remove(&missing).unwrap();
        assert_eq!(check(&fingers, |_| hand.clone()), (3, 0, vec![]));
        fingers.insert(taken, moved);
        assert_eq!(
            check(&fingers, |_| hand.clone()).2,
            [13],
            "{missing} as {taken}"
        );
    }
}
