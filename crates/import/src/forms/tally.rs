//! Counts what the reader skips or reinterprets, for its notes.

use crate::reasons;

use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct Tally(BTreeMap<&'static str, u64>);

impl Tally {
    pub(super) fn count(&mut self, what: &'static str) {
        *self.0.entry(what).or_default() += 1;
    }

    pub(super) fn notes(&self) -> impl Iterator<Item = String> {
        self.0
            .iter()
            .map(|(what, count)| reasons::fill(reasons::IN_COUNT, &[&what, &count]))
    }
}
