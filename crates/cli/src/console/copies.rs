//! Copies of the user's drafts and recent pages, which follow them from node to node.

use std::collections::VecDeque;

use axum::http::HeaderValue;

/// Of drafts, and of other pages. Nodes keep fewer, but a finished form must be remembered for as
/// long as another node may hold its draft.
const COPIES_MAX: usize = 1000;
/// The nodes' limit for a form.
const BATCH_BYTES_MAX: usize = 256 << 10;

#[derive(Default)]
pub(super) struct Copies {
    /// The node process that has them all.
    pub(super) holder: Option<HeaderValue>,
    /// Ids and contents from the oldest: pages, then drafts.
    kinds: [VecDeque<(String, String)>; 2],
}

impl Copies {
    /// Keeps what a node sent as `KIND ID CONTENT`.
    pub(super) fn keep(&mut self, copy: &str) {
        let [kind, id, content] = Vec::from_iter(copy.splitn(3, ' '))[..] else {
            return;
        };
        for copies in &mut self.kinds {
            copies.retain(|(known, _)| known != id);
        }
        let copies = &mut self.kinds[usize::from(kind == "draft")];
        copies.push_back((id.to_owned(), content.to_owned()));
        if copies.len() > COPIES_MAX {
            copies.pop_front();
        }
    }

    /// The bodies of the requests that give a node every copy.
    pub(super) fn batches(&self) -> Vec<String> {
        let mut batches: Vec<String> = Vec::new();
        for (_, content) in self.kinds.iter().flatten() {
            match batches.last_mut() {
                Some(batch) if batch.len() + content.len() < BATCH_BYTES_MAX => {
                    batch.extend(["\n", content]);
                }
                _ => batches.push(content.clone()),
            }
        }
        batches
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_never_displace_a_draft_and_batches_fit_a_request() {
        let mut copies = Copies::default();
        for copy in [
            "draft a old",
            "draft a new text",
            "draft b open",
            "page b saved",
            "bad",
        ] {
            copies.keep(copy);
        }
        assert_eq!(copies.batches(), ["saved\nnew text"]);
        for id in 0..2 * COPIES_MAX {
            copies.keep(&format!("page {id} {id:1000}"));
        }
        let batches = copies.batches();
        assert!(batches.iter().all(|it| it.len() <= BATCH_BYTES_MAX));
        assert_eq!(batches.join("\n").lines().nth(COPIES_MAX), Some("new text"));
    }
}
