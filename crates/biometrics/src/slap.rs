//! Finds rolled fingers in a flat image of several fingers.
//!
//! The image is not cut into fingers, which may touch, lean, be absent or show their lower joints.
//! Instead, a finger is compared with overlapping windows of all the image's minutiae.

use std::cell::OnceCell;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Range;

use banyan_fingerprint::Grey;

use crate::edges::{EdgeTable, centre};
use crate::placement::Placement;
use crate::probe::single_score;
use crate::ridges::Ridges;
use crate::template::{self, Minutia, SIDE_MAX, Template};

/// The width and height of a flat fingertip, in pixels.
const WINDOW: [u16; 2] = [300, 400];
const STEP: usize = 75;
/// Minutiae this close to a cut between two tiles are unreliable, so the tiles overlap.
const OVERLAP: usize = 40;
/// The windows that get a full comparison.
const WINDOWS_COMPARED: usize = 3;
/// The alignments from which ridges are followed.
const ANCHORS_FOLLOWED: usize = 30;

pub(crate) struct Slap<'a> {
    image: &'a Grey,
    pub(crate) minutiae: Vec<Minutia>,
    /// Windows and their bottom left corners.
    windows: Vec<([u16; 2], Template)>,
    ridges: OnceCell<Ridges>,
}

impl<'a> Slap<'a> {
    pub(crate) fn extract(image: &'a Grey) -> Self {
        let minutiae = minutiae(image);
        let starts = |side: usize, window: u16| {
            let end = side.saturating_sub(window.into()) + STEP;
            (0..u16::try_from(end).unwrap_or(u16::MAX)).step_by(STEP)
        };
        let mut windows = Vec::new();
        for left in starts(image.width(), WINDOW[0]) {
            for bottom in starts(image.height(), WINDOW[1]) {
                let inside = minutiae.iter().filter_map(|it| {
                    let (x, y) = (it.x.checked_sub(left)?, it.y.checked_sub(bottom)?);
                    (x < WINDOW[0] && y < WINDOW[1]).then_some(Minutia { x, y, ..*it })
                });
                windows.extend(
                    Template::from_minutiae(inside.collect()).map(|it| ([left, bottom], it)),
                );
            }
        }
        Self {
            image,
            minutiae,
            windows,
            ridges: OnceCell::new(),
        }
    }

    /// Returns the best score of a finger, and where it then lies in the image.
    pub(crate) fn find(&self, finger: &Template) -> Option<(f32, Placement)> {
        let table = EdgeTable::new(finger);
        let mut ranked =
            Vec::from_iter(self.windows.iter().map(|it| (table.similarity(&it.1), it)));
        ranked.sort_by(|a, b| b.0.total_cmp(&a.0));
        let (score, (corner, window)) = ranked
            .into_iter()
            .take(WINDOWS_COMPARED)
            .map(|(similarity, it)| (single_score(finger, &it.1, similarity), it))
            .max_by(|a, b| a.0.total_cmp(&b.0))?;
        let mut placement = table.place(window)?;
        placement.centre = [0, 1].map(|i| placement.centre[i] + f32::from(corner[i]));
        Some((score, placement))
    }

    /// Returns the best correlation of a finger's ridges at a `possible` place, and that place.
    /// `image` is the one that the template was extracted from.
    pub(crate) fn find_by_ridges(
        &self,
        finger: &Template,
        image: &Grey,
        possible: impl Fn(Placement) -> bool,
    ) -> Option<(f32, Placement)> {
        let (table, middle) = (EdgeTable::new(finger), centre(finger.minutiae()));
        let mut anchors = Vec::new();
        for (corner, window) in &self.windows {
            for (support, mut anchor) in table.anchors(window) {
                anchor.place.centre = [0, 1].map(|i| anchor.place.centre[i] + f32::from(corner[i]));
                anchors.extend(possible(anchor.locate(middle)).then_some((support, anchor)));
            }
        }
        anchors.sort_by_key(|it| Reverse(it.0));
        // Overlapping windows propose the same pairs.
        let mut seen = BTreeSet::new();
        anchors.retain(|(_, it)| {
            seen.insert([it.origin, it.place.centre].map(|it| it.map(f32::to_bits)))
        });
        let rolled = Ridges::new(&template::crop(image, template::window(image))?);
        let flat = self.ridges.get_or_init(|| Ridges::new(self.image));
        anchors
            .into_iter()
            .take(ANCHORS_FOLLOWED)
            .map(|(_, anchor)| (rolled.follow(flat, anchor), anchor.locate(middle)))
            .max_by(|a, b| a.0.total_cmp(&b.0))
    }
}

/// Works in tiles, because the extractor's time grows faster than the area.
fn minutiae(image: &Grey) -> Vec<Minutia> {
    let mut all = Vec::new();
    for (own_columns, columns) in tiles(image.width()) {
        for (own_rows, rows) in tiles(image.height()) {
            let from_top = image.height() - rows.end..image.height() - rows.start;
            for minutia in template::detect(image, [columns.clone(), from_top]) {
                let (x, y) = (
                    usize::from(minutia.x) + columns.start,
                    usize::from(minutia.y) + rows.start,
                );
                if own_columns.contains(&x) && own_rows.contains(&y) {
                    all.push(Minutia {
                        x: x as u16,
                        y: y as u16,
                        ..minutia
                    });
                }
            }
        }
    }
    all
}

/// Divides a side evenly, and returns each part without and with its overlap.
fn tiles(side: usize) -> impl Iterator<Item = (Range<usize>, Range<usize>)> {
    let count = side.div_ceil(SIDE_MAX);
    (0..count).map(move |i| {
        let (start, end) = (side * i / count, side * (i + 1) / count);
        (
            start..end,
            start.saturating_sub(OVERLAP)..side.min(end + OVERLAP),
        )
    })
}
