//! Templates, fusion and search.

use banyan_biometrics::Decision::{Inconclusive, Match, NoMatch};
use banyan_biometrics::*;
use banyan_card::image::{self, synthetic};
use banyan_fingerprint::Grey;
use rand::{RngExt, SeedableRng, rngs::StdRng};

/// Random minutiae, which are much faster to make than images. Each impression moves and loses some.
fn finger(subject: u64, position: u8, impression: u64) -> Template {
    let seed = 16 * subject + u64::from(position);
    let [mut shape, mut noise] = [seed, seed + (impression << 32)].map(StdRng::seed_from_u64);
    let minutiae = (0..50).filter_map(|_| {
        let [x, y, degrees] =
            [250, 300, 350].map(|end| shape.random_range(0..end) + noise.random_range(0..8));
        noise.random_bool(0.8).then_some(Minutia {
            x,
            y,
            degrees,
            quality: 60,
        })
    });
    Template::from_minutiae(minutiae.collect()).unwrap()
}

fn set(templates: impl IntoIterator<Item = (u8, Template)>) -> Fingers {
    let mut fingers = Fingers::default();
    for (position, template) in templates {
        fingers.insert(position, template).unwrap();
    }
    fingers
}

fn hands(subject: u64, positions: std::ops::RangeInclusive<u8>, impression: u64) -> Fingers {
    set(positions.map(|position| (position, finger(subject, position, impression))))
}

fn relabel(fingers: &Fingers, label: fn(u8) -> u8) -> Fingers {
    set(fingers
        .iter()
        .map(|(position, template)| (label(position), template.clone())))
}

fn swap(position: u8) -> u8 {
    if position > 5 {
        position - 5
    } else {
        position + 5
    }
}

fn decide(probe: &Fingers, reference: &Fingers) -> Decision {
    compare(probe, reference).decision(VERIFY_THRESHOLD)
}

#[test]
fn sample_images_match_only_the_same_finger() {
    let extract =
        |file: &[u8]| Template::extract(&image::fingerprint(file).unwrap().unwrap()).unwrap();
    let xyt = |template: &Template| -> Vec<_> {
        let convert = |m: &Minutia| {
            fprint_bozorth3::Minutia::from_xyt(m.x.into(), m.y.into(), m.degrees.into())
        };
        template.minutiae().iter().map(convert).collect()
    };
    let reference = extract(&synthetic::fingerprint(1, 2, 1));
    for (file, expected) in [
        (synthetic::fingerprint(1, 2, 3), Match),
        (
            include_bytes!("../../../fingerprint/tests/synthetic.wsq").to_vec(),
            Match,
        ),
        (synthetic::fingerprint(1, 3, 1), NoMatch),
        (synthetic::fingerprint(2, 2, 1), NoMatch),
    ] {
        let probe = extract(&file);
        let nbis = fprint_bozorth3::match_score(&xyt(&probe), &xyt(&reference));
        assert_eq!(nbis >= 40, expected == Match, "{nbis}");
        assert_eq!(
            decide(&set([(2, probe)]), &set([(2, reference.clone())])),
            expected
        );
    }
}

#[test]
fn a_print_matches_upside_down_at_the_end_of_a_large_image() {
    let print = banyan_fingerprint::synthetic::print(1, 1, 1);
    let mut pixels = vec![255; 256 * 1_680];
    pixels.extend(print.pixels().iter().rev());
    let large = Grey::new(256, 2_000, pixels).unwrap();
    let [probe, reference] =
        [large, print].map(|image| set([(1, Template::extract(&image).unwrap())]));
    assert_eq!(decide(&probe, &reference), Match);
}

#[test]
fn one_threshold_serves_any_number_of_fingers_however_labelled() {
    let reference = hands(0, 1..=10, 1);
    for count in 1..=10 {
        for label in [|position| position, swap, |_| 0] {
            for (subject, expected) in [(0, Match), (count.into(), NoMatch)] {
                let probe = relabel(&hands(subject, 1..=count, 2), label);
                assert_eq!(decide(&probe, &reference), expected, "{count}");
                assert_eq!(decide(&reference, &probe), expected, "{count}");
            }
        }
    }
}

#[test]
fn too_little_evidence_is_inconclusive() {
    let (right, left) = (hands(1, 1..=5, 1), hands(1, 6..=10, 2));
    let fragment = Template::from_minutiae(finger(2, 1, 1).minutiae()[..12].to_vec()).unwrap();
    for probe in [relabel(&left, |_| 0), left, set([(1, fragment)])] {
        assert_eq!(decide(&probe, &right), Inconclusive);
    }
    assert_eq!(
        compare(&Fingers::default(), &right).decision(0.0),
        Inconclusive
    );
}

#[test]
fn a_repeated_print_counts_once() {
    let copies = set(vec![(0, finger(1, 1, 2)); 10]);
    assert_eq!(compare(&copies, &hands(1, 1..=1, 1)).fingers.len(), 1);
    let one_hand = set((1..=10).map(|it| (it, finger(1, it % 5, it.into()))));
    assert_eq!(one_hand.without_repeats().len(), 5);
    assert_eq!(hands(1, 1..=10, 1).without_repeats().len(), 10);
}

#[test]
fn the_search_threshold_rises_with_the_gallery() {
    let sizes = [0, 10_000, 100_000, 1_000_000];
    assert_eq!(sizes.map(identify_threshold), [13.0, 13.0, 15.0, 17.0]);
}

#[test]
fn positions_are_checked() {
    let mut full = hands(1, 1..=10, 1);
    for (position, error) in [
        (11, FingersError::Position(11)),
        (3, FingersError::Repeated(3)),
        (0, FingersError::TooMany),
    ] {
        assert_eq!(full.insert(position, finger(1, 1, 1)), Err(error));
    }
}

#[test]
fn templates_round_trip_and_survive_damage() {
    let mut rng = StdRng::seed_from_u64(1);
    for subject in 0..200 {
        let template = finger(subject, 1, 1);
        let mut bytes = template.to_bytes();
        assert_eq!(Template::from_bytes(&bytes).as_ref(), Ok(&template));
        let at = rng.random_range(2..bytes.len());
        assert_eq!(
            Template::from_bytes(&bytes[..at]),
            Err(TemplateError::Length(at))
        );
        bytes[at] = rng.random();
        match Template::from_bytes(&bytes) {
            Ok(damaged) => assert_eq!(decide(&set([(1, damaged)]), &set([(1, template)])), Match),
            Err(error) => assert_eq!(error, TemplateError::Minutia((at - 2) / 7)),
        }
    }
    assert_eq!(
        Template::from_bytes(&[2, 0]),
        Err(TemplateError::Version(2))
    );
    assert_eq!(
        Template::from_bytes(&[1, 0]),
        Err(TemplateError::TooFewMinutiae)
    );
}

#[test]
fn search_finds_the_mate_until_it_is_removed() {
    let mut gallery = Gallery::default();
    for subject in 0..150 {
        gallery.insert(subject, hands(subject, 1..=6, 1));
    }
    gallery.insert(149, hands(149, 10..=10, 1));
    let hits = |found: Vec<(u64, Comparison)>| -> Vec<u64> {
        let matches = found
            .iter()
            .filter(|entry| entry.1.decision(IDENTIFY_THRESHOLD) == Match);
        matches.map(|entry| entry.0).collect()
    };
    for subject in [140, 149] {
        let probe = hands(subject, 1..=10, 2);
        let exhaustive = gallery.search_exhaustively(&probe, |&key| key >= 140);
        assert_eq!(gallery.search(&probe, |_| true)[0], exhaustive[0]);
        for label in [swap, |_| 0, |it| it % 10 + 1, |it| it * 3 % 11] {
            assert_eq!(
                hits(gallery.search(&relabel(&probe, label), |_| true)),
                [subject]
            );
        }
        assert!(hits(gallery.search(&probe, |&key| key != subject)).is_empty());
        assert!(gallery.remove(&subject) && !gallery.remove(&subject));
        assert!(hits(gallery.search(&probe, |_| true)).is_empty());
    }
    // More matches than the usual shortlist holds.
    for key in 200..225 {
        gallery.insert(key, hands(200, 1..=2, key));
    }
    assert_eq!(
        hits(gallery.search(&hands(200, 1..=2, 1), |_| true)).len(),
        25
    );
}
