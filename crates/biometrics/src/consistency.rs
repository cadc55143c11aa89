//! Checks the fingers of one capture against each other and against its flat images.

use banyan_fingerprint::{Grey, slap_fingers};

use crate::edges::EdgeTable;
use crate::probe::single_score;
use crate::slap::Slap;
use crate::{Fingers, Template, hand};

/// Above the 1:1 threshold, because ten fingers make 45 pairs and one person's fingers are alike.
const REPEAT_THRESHOLD: f32 = 11.0;

/// What a capture's own images say about its rolled fingers, by position.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub struct Consistency {
    /// Fingers that count: each is found in its flat image, and is no repeat.
    pub confirmed: Vec<u8>,
    /// Further impressions of a finger that the capture already has.
    pub repeated: Vec<u8>,
    /// Flat images that lack one of their rolled fingers, or show them in another order.
    pub mismatched: Vec<u8>,
}

impl Consistency {
    /// Checks rolled fingers of known position. `image` returns the image of a position: 1 to 10
    /// for the source of a template, and 13 to 15 for the flat images.
    pub fn of(rolled: &Fingers, image: impl Fn(u8) -> Option<Grey>) -> Self {
        let (positions, templates): (Vec<_>, Vec<_>) = rolled.iter().unzip();
        let mut result = Self::default();
        for (i, template) in templates.iter().enumerate() {
            if same_finger(template, templates[..i].iter().copied()).is_some() {
                result.repeated.push(positions[i]);
            }
        }
        for position in 13..=15 {
            let present = |wanted: &u8| rolled.iter().find(|it| it.0 == *wanted);
            let fingers = Vec::from_iter(slap_fingers(position).iter().map(present));
            if fingers.iter().all(Option::is_none) {
                continue;
            }
            let checked =
                image(position).map(|flat| hand::check(&fingers, &Slap::extract(&flat), &image));
            let (found, agrees) = checked.unwrap_or_default();
            result.confirmed.extend(found);
            result.mismatched.extend((!agrees).then_some(position));
        }
        result.confirmed.retain(|it| !result.repeated.contains(it));
        result
    }
}

/// Returns the index of the first of `others` that is an impression of the same finger.
pub fn same_finger<'a>(
    finger: &Template,
    others: impl IntoIterator<Item = &'a Template>,
) -> Option<usize> {
    let table = EdgeTable::new(finger);
    others.into_iter().position(|other| {
        finger == other || single_score(finger, other, table.similarity(other)) >= REPEAT_THRESHOLD
    })
}
