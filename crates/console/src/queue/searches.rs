//! Recent search texts. A URL holds only a random key, so Back, reload and paging work while names
//! and numbers stay out of the browser's history.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};

use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;

use super::parameter;
use crate::{Failure, Input, Page, Reply, ui};

const KEPT_MS: i64 = 3_600_000;
const OF_OWNER_MAX: usize = 50;
const OF_NODE_MAX: usize = 10_000;
/// Room for the QR code of a document, which is longer than that of a card.
const TEXT_BYTES_MAX: usize = banyan_document::TEXT_BYTES_MAX;

struct Search {
    owner: String,
    key: String,
    text: String,
    time_ms: i64,
}

/// Oldest first.
#[derive(Default)]
pub(crate) struct Searches(Mutex<VecDeque<Search>>);

impl Searches {
    fn at(&self, now_ms: i64) -> MutexGuard<'_, VecDeque<Search>> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|it| now_ms - it.time_ms < KEPT_MS);
        all
    }

    fn put(&self, search: Search) {
        let mut all = self.at(search.time_ms);
        let own = (0..all.len()).filter(|at| all[*at].owner == search.owner);
        let oldest = own.rev().nth(OF_OWNER_MAX - 1);
        if let Some(at) = oldest.or((all.len() == OF_NODE_MAX).then_some(0)) {
            all.remove(at);
        }
        all.push_back(search);
    }

    fn get(&self, owner: &str, key: &str, now_ms: i64) -> Option<String> {
        let all = self.at(now_ms);
        let found = all.iter().rfind(|it| it.key == key && it.owner == owner);
        found.map(|it| it.text.clone())
    }
}

/// The text that the page was searched for. Empty if there is none, or it is no longer kept.
pub(crate) fn query(page: &Page) -> String {
    let owner = page.actor().principal.as_str();
    page.searches()
        .get(owner, &parameter(page, "q"), page.now_ms())
        .unwrap_or_default()
}

/// Redirects to a page of the console that searches for `text`.
pub(crate) fn remember(page: &Page, path: &str, text: &str) -> Reply {
    if !path.starts_with("/console/") || !path.bytes().all(|it| it.is_ascii_graphic()) {
        return Err(Failure::NotFound);
    }
    if text.is_empty() {
        return Ok(ui::redirect(path));
    }
    if text.len() > TEXT_BYTES_MAX {
        let detail = ErrorDetail::new(Code::MessageTooLarge, "the search text is too long");
        return Err(detail.into());
    }
    let key = page.new_key();
    let separator = if path.contains('?') { '&' } else { '?' };
    let target = format!("{path}{separator}q={key}");
    page.searches().put(Search {
        owner: page.actor().principal.as_str().to_owned(),
        key,
        text: text.to_owned(),
        time_ms: page.now_ms(),
    });
    Ok(ui::redirect(&target))
}

/// Receives the search box of any queue.
pub(crate) async fn search(page: Page, input: Input) -> Reply {
    let text = input.get("query");
    // A scanned card or document gets its verdict, whichever box had the focus.
    let is_scan = banyan_card::scan::parse(text).is_ok() || crate::documents::is_code(text);
    remember(
        &page,
        if is_scan {
            "/console/counter"
        } else {
            input.get("in")
        },
        text,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_search_is_private_expires_and_displaces_only_its_owners() {
        let searches = Searches::default();
        let put = |owner: &str, key: usize| {
            searches.put(Search {
                owner: owner.into(),
                key: key.to_string(),
                text: owner.into(),
                time_ms: 0,
            });
        };
        put("lan", 0);
        (0..=OF_OWNER_MAX).for_each(|key| put("minh", key));
        assert_eq!(searches.get("lan", "0", 1).as_deref(), Some("lan"));
        assert_eq!(searches.get("lan", "1", 1), None);
        assert_eq!(searches.get("minh", "0", 1), None);
        assert!(searches.get("minh", "1", KEPT_MS - 1).is_some());
        assert_eq!(searches.get("minh", "1", KEPT_MS), None);
    }
}
