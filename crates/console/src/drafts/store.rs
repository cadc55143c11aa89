//! The views in a node's memory, limited in size, number and age.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Mutex, MutexGuard, PoisonError};

use axum::body::Bytes;
use axum::http::{HeaderMap, StatusCode};
use serde::{Deserialize, Serialize};

use crate::ui;

pub(super) const DRAFTS_MAX: usize = 50;
pub(super) const DRAFT_DAYS: i64 = 7;
/// A user's other views, which only serve the Back button.
const PAGES_MAX: usize = 100;
const VIEW_BYTES_MAX: usize = 64 << 10;
const BYTES_MAX: usize = 64 << 20;
pub(super) const MINUTE_MS: i64 = 60_000;

#[derive(Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub(super) enum Stage {
    /// Shown again by a plain GET.
    #[default]
    Opened,
    /// Shown again by repeating the POST, which only read.
    Posted,
    Draft,
    /// The form was accepted. This is final.
    Saved,
}

/// It holds personal data, so it has no `Debug`.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct View {
    pub(super) id: String,
    pub(super) owner: String,
    /// With the query.
    pub(super) path: String,
    /// The message key of a form's title. Other pages have none.
    pub(super) title: String,
    pub(super) stage: Stage,
    /// URL-encoded.
    pub(super) values: String,
    /// Why the operation failed, if no dry run can tell again. URL-encoded.
    pub(super) refusal: String,
    /// Where a saved form led.
    pub(super) result: Option<String>,
    pub(super) changed_ms: i64,
    #[serde(skip)]
    pub(super) held: Option<Held>,
}

/// The response to a POST, which waits for the browser to follow the redirect.
#[derive(Clone)]
pub(super) struct Held {
    pub(super) address: String,
    pub(super) response: (StatusCode, HeaderMap, Bytes),
    pub(super) until_ms: i64,
    /// Whether it is served more than once, because its request cannot be repeated.
    pub(super) stays: bool,
}

impl View {
    fn text_bytes(&self) -> usize {
        let texts = [
            &self.id,
            &self.owner,
            &self.path,
            &self.title,
            &self.values,
            &self.refusal,
        ];
        texts.into_iter().chain(&self.result).map(String::len).sum()
    }

    fn bytes(&self) -> usize {
        let held = self.held.as_ref().map_or(0, |held| held.response.2.len());
        size_of::<Self>() + self.text_bytes() + held
    }

    fn is_valid(&self) -> bool {
        is_id(&self.id)
            && self.text_bytes() <= VIEW_BYTES_MAX
            && ui::is_console_path(&self.path)
            && self.result.as_deref().is_none_or(ui::is_console_path)
    }

    fn is_live(&self, now_ms: i64) -> bool {
        let hours = if self.stage == Stage::Draft {
            DRAFT_DAYS * 24
        } else {
            12
        };
        now_ms.abs_diff(self.changed_ms) < (hours * 60 * MINUTE_MS).unsigned_abs()
    }
}

pub(super) fn is_id(text: &str) -> bool {
    text.len() == 32 && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

#[derive(Default)]
pub(crate) struct Views(Mutex<Users>);

#[derive(Default)]
struct Users {
    /// Each user's bytes, and their views from the oldest.
    all: HashMap<String, (usize, Vec<View>)>,
    bytes: usize,
    swept_ms: i64,
    /// The owner and id of each draft that has changed or gone since it was last stored.
    changed: BTreeSet<(String, String)>,
}

impl Views {
    /// Returns what is now stored under the view's id, or `None` if the view is refused.
    pub(super) fn put(&self, mut view: View, now_ms: i64) -> Option<View> {
        let mut users = self.lock(now_ms);
        view.changed_ms = match users.find(&view.owner, &view.id) {
            Some(old) if old.stage != Stage::Saved => now_ms.max(old.changed_ms + 1),
            Some(old) if view.stage == Stage::Saved => old.changed_ms,
            Some(old) => return Some(old.clone()),
            None => now_ms,
        };
        view.is_valid().then(|| {
            users.insert(view.clone());
            view
        })
    }

    /// Stores a copy from another node, unless this one knows better.
    pub(super) fn restore(&self, view: View, now_ms: i64) {
        let mut users = self.lock(now_ms);
        let rank = |it: &View| (it.stage == Stage::Saved, it.changed_ms);
        let old = users.find(&view.owner, &view.id);
        if view.is_valid() && view.is_live(now_ms) && old.is_none_or(|it| rank(it) < rank(&view)) {
            users.insert(view);
        }
    }

    /// Takes a draft from disk. One that has expired is noted for deletion.
    pub(super) fn load(&self, view: View, now_ms: i64) {
        let key = (view.owner.clone(), view.id.clone());
        self.restore(view, now_ms);
        self.lock(now_ms).changed.insert(key);
    }

    pub(super) fn has_changes(&self) -> bool {
        !self.users().changed.is_empty()
    }

    /// The drafts that have changed, by their keys on disk. `None` is one that has gone.
    pub(super) fn take_changes(&self) -> Vec<(String, Option<View>)> {
        let mut users = self.users();
        let changed = std::mem::take(&mut users.changed).into_iter();
        Vec::from_iter(changed.map(|(owner, id)| {
            let draft = users
                .find(&owner, &id)
                .filter(|it| it.stage == Stage::Draft);
            (format!("{id} {owner}"), draft.cloned())
        }))
    }

    /// Returns a view, and hands over its held response.
    pub(super) fn open(&self, owner: &str, id: &str, now_ms: i64) -> Option<View> {
        self.lock(now_ms).change(owner, |views| {
            let view = views.iter_mut().find(|view| view.id == id)?;
            let found = view.clone();
            view.held.take_if(|held| !held.stays);
            Some(found)
        })
    }

    pub(super) fn drafts(&self, owner: &str, now_ms: i64) -> Vec<View> {
        self.lock(now_ms).change(owner, |views| {
            let drafts = views.iter().rev().filter(|it| it.stage == Stage::Draft);
            drafts.cloned().collect()
        })
    }

    fn users(&self) -> MutexGuard<'_, Users> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Drops what has expired, at most once a minute.
    fn lock(&self, now_ms: i64) -> MutexGuard<'_, Users> {
        let mut users = self.users();
        if (now_ms - users.swept_ms).abs() >= MINUTE_MS {
            users.swept_ms = now_ms;
            for owner in Vec::from_iter(users.all.keys().cloned()) {
                users.change(&owner, |views| {
                    views.retain_mut(|view| {
                        view.held.take_if(|held| held.until_ms <= now_ms);
                        view.is_live(now_ms)
                    });
                });
            }
        }
        users
    }
}

impl Users {
    fn find(&self, owner: &str, id: &str) -> Option<&View> {
        self.all.get(owner)?.1.iter().find(|view| view.id == id)
    }

    fn change<T>(&mut self, owner: &str, change: impl FnOnce(&mut Vec<View>) -> T) -> T {
        let (before, mut views) = self.all.remove(owner).unwrap_or_default();
        let drafts = |views: &[View]| {
            let drafts = views.iter().filter(|it| it.stage == Stage::Draft);
            BTreeSet::from_iter(drafts.map(|it| (it.id.clone(), it.changed_ms)))
        };
        let old = drafts(&views);
        let result = change(&mut views);
        for (id, _) in old.symmetric_difference(&drafts(&views)) {
            self.changed.insert((owner.to_owned(), id.clone()));
        }
        let after: usize = views.iter().map(View::bytes).sum();
        self.bytes = self.bytes - before + after;
        if after > 0 {
            self.all.insert(owner.to_owned(), (after, views));
        }
        result
    }

    fn insert(&mut self, view: View) {
        let is_draft = view.stage == Stage::Draft;
        let alike = |other: &View| (other.stage == Stage::Draft) == is_draft;
        let limit = if is_draft { DRAFTS_MAX } else { PAGES_MAX };
        self.change(&view.owner.clone(), |views| {
            views.retain(|old| old.id != view.id);
            let at = views.partition_point(|old| old.changed_ms <= view.changed_ms);
            views.insert(at, view);
            if views.iter().filter(|it| alike(it)).count() > limit {
                views.remove(views.iter().position(alike).unwrap_or(0));
            }
        });
        // A full node takes from the user who holds most, and takes their drafts last.
        while self.bytes > BYTES_MAX
            && let Some((owner, _)) = self.all.iter().max_by_key(|(_, (bytes, _))| *bytes)
        {
            let owner = owner.clone();
            self.change(&owner, |views| {
                let page = views.iter().position(|it| it.stage != Stage::Draft);
                views.remove(page.unwrap_or(0));
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn view(owner: &str, number: usize, stage: Stage) -> View {
        View {
            id: format!("{number:032x}"),
            owner: owner.into(),
            path: "/console/counter/birth".into(),
            stage,
            ..View::default()
        }
    }

    #[test]
    fn drafts_are_private_bounded_and_outlast_other_pages() {
        let views = Views::default();
        for number in 0..300 {
            let stage = if number < 60 {
                Stage::Draft
            } else {
                Stage::Posted
            };
            views.put(view("an", number, stage), 0);
        }
        let drafts = views.drafts("an", 0);
        assert_eq!(drafts.len(), DRAFTS_MAX);
        assert_eq!(drafts[0].id, format!("{:032x}", 59));
        assert!(views.open("binh", &drafts[0].id, 0).is_none());
        let day = 24 * 60 * MINUTE_MS;
        assert_eq!(views.lock(day).all["an"].1.len(), DRAFTS_MAX);
        assert_eq!(views.lock(DRAFT_DAYS * day).bytes, 0);
    }

    #[test]
    fn a_late_copy_brings_back_neither_a_saved_nor_a_discarded_draft() {
        let views = Views::default();
        for (number, stage) in [(1, Stage::Saved), (2, Stage::Opened)] {
            let copy = views.put(view("an", number, Stage::Draft), 9).unwrap();
            views.put(view("an", number, stage), 5);
            views.restore(copy, 10);
        }
        views.put(view("an", 1, Stage::Draft), 11);
        assert!(views.drafts("an", 12).is_empty());
    }

    #[test]
    fn the_changes_keep_a_copy_equal_to_the_drafts() {
        let (views, mut disk, mut seed) = (Views::default(), HashMap::new(), 7_usize);
        for step in 0..3000 {
            seed = seed.wrapping_mul(1_103_515_245).wrapping_add(12_345) % (1 << 31);
            let stages = [
                Stage::Draft,
                Stage::Draft,
                Stage::Draft,
                Stage::Opened,
                Stage::Saved,
            ];
            // The drafts first overflow, and later expire.
            let now_ms = step * step * 1000;
            views.put(
                view("an", (seed >> 8) % 400, stages[(seed >> 20) % 5]),
                now_ms,
            );
            for (key, draft) in views.take_changes() {
                match draft {
                    Some(draft) => disk.insert(key, (draft.id, draft.changed_ms)),
                    None => disk.remove(&key),
                };
            }
            let drafts = views.drafts("an", now_ms).into_iter();
            assert_eq!(
                BTreeSet::from_iter(drafts.map(|it| (it.id, it.changed_ms))),
                disk.values().cloned().collect()
            );
        }
    }

    #[test]
    fn heavy_users_do_not_displace_a_light_one() {
        let views = Views::default();
        views.put(view("an", 0, Stage::Draft), 0);
        let sized = |number: usize, bytes| View {
            values: "a".repeat(bytes),
            ..view(&(number % 40).to_string(), number, Stage::Draft)
        };
        assert!(views.put(sized(0, VIEW_BYTES_MAX), 0).is_none());
        for number in 0..1200 {
            assert!(views.put(sized(number, 60 << 10), 1).is_some());
        }
        assert!(views.lock(1).bytes <= BYTES_MAX);
        assert_eq!(views.drafts("an", 1).len(), 1);
    }
}
