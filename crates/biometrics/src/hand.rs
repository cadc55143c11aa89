//! Decides whether a flat image shows its rolled fingers, each in its own position.

use banyan_fingerprint::Grey;

use crate::comparison::EVIDENCE_MIN;
use crate::placement::Placement;
use crate::slap::Slap;
use crate::template::QUALITY_RELIABLE;
use crate::{Template, VERIFY_THRESHOLD};

/// The correlation of ridges that confirms a finger whose minutiae score below the 1:1 threshold.
const CORRELATION_MIN: f32 = 0.24;
/// What each point of that score adds to the correlation, if both put the finger in one place.
const SCORE_WEIGHT: f32 = 0.01;
/// The cosine of the angle by which a finger with a low score may turn away from its hand.
const PARALLEL_MIN: f32 = 0.85;
/// The least distance between two fingers, in pixels: about half the width of a child's.
const SPACING_MIN: f32 = 100.0;
/// Minutiae further than this from a finger's axis belong to something else.
const HALF_WIDTH_MAX: f32 = 220.0;
/// How far a fingertip may lie to the side of its neighbour, and above or below it.
const NEIGHBOUR_REACH: [f32; 2] = [550.0, 300.0];
/// The reliable minutiae that show a further finger.
const STRAYS_MIN: usize = 10;

/// Takes the image's positions from left to right, with `None` for a finger that was not rolled.
/// Returns the fingers that are in the image, and whether it agrees.
pub(crate) fn check(
    fingers: &[Option<(u8, &Template)>],
    slap: &Slap<'_>,
    image: impl Fn(u8) -> Option<Grey>,
) -> (Vec<u8>, bool) {
    let best = Vec::from_iter(fingers.iter().map(|it| slap.find(it.as_ref()?.1)));
    // The hand may lie at any angle, so its fingers say which way is right.
    let [x, y] = best
        .iter()
        .flatten()
        .fold([0.0; 2], |sum: [f32; 2], (score, place)| {
            [0, 1].map(|i| sum[i] + score.clamp(0.0, VERIFY_THRESHOLD).powi(2) * place.right[i])
        });
    let across = |[u, v]: [f32; 2]| (u * x + v * y) / x.hypot(y);
    let overlap =
        |a: Placement, b: Placement| (across(a.centre) - across(b.centre)).abs() < SPACING_MIN;
    let certain = Vec::from_iter(
        best.iter()
            .map(|it| it.filter(|it| it.0 >= VERIFY_THRESHOLD).map(|it| it.1)),
    );
    let possible = |place: Placement| {
        across(place.right) >= PARALLEL_MIN
            && !certain.iter().flatten().any(|it| overlap(*it, place))
    };
    let by_ridges = |i: usize| {
        let (position, template) = fingers[i]?;
        let (correlation, place) = slap.find_by_ridges(template, &image(position)?, possible)?;
        let score = best[i]
            .filter(|it| overlap(it.1, place))
            .map_or(0.0, |it| it.0);
        (correlation + SCORE_WEIGHT * score >= CORRELATION_MIN).then_some(place)
    };
    let places = Vec::from_iter((0..fingers.len()).map(|i| certain[i].or_else(|| by_ridges(i))));
    let (mut found, mut previous, mut agrees) = (Vec::new(), f32::MIN, true);
    for (finger, place) in fingers.iter().zip(&places) {
        let Some((position, template)) = finger else {
            continue;
        };
        if let Some(place) = place {
            agrees &= across(place.centre) >= previous + SPACING_MIN;
            previous = across(place.centre);
            found.push(*position);
        } else {
            // An unclear finger that is not found proves nothing, either way.
            agrees &= template.reliable_count() < EVIDENCE_MIN;
        }
    }
    // One or two low scores alone could be chance.
    agrees &= found.len() > 2 || certain.iter().any(Option::is_some);
    agrees &= !(fingers.contains(&None) && has_stray_finger(&places, slap));
    (found, agrees)
}

/// Whether the image shows a finger where the positions leave no room for one: between two
/// neighbours, or beyond an outer finger. A finger then has the position of one declared missing.
fn has_stray_finger(places: &[Option<Placement>], slap: &Slap<'_>) -> bool {
    (0..=places.len()).any(|gap| {
        let sides = gap.saturating_sub(1)..places.len().min(gap + 1);
        let strays = slap.minutiae.iter().filter(|minutia| {
            let is_beside = |i: usize| {
                places[i].is_some_and(|place| {
                    let [x, y] = place.offset_of([minutia.x, minutia.y].map(f32::from));
                    let outwards = if i < gap { x } else { -x };
                    (HALF_WIDTH_MAX..NEIGHBOUR_REACH[0]).contains(&outwards)
                        && y.abs() < NEIGHBOUR_REACH[1]
                })
            };
            minutia.quality >= QUALITY_RELIABLE && sides.clone().all(is_beside)
        });
        strays.count() >= STRAYS_MIN
    })
}
