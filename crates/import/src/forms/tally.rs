//! Counts what the reader skips or reinterprets, for its notes.

use banyan_domain::values::FaultReason;

use crate::reasons;

#[derive(Default)]
pub(super) struct Tally(Vec<(FaultReason, u64)>);

impl Tally {
    pub(super) fn count(&mut self, what: FaultReason) {
        match self
            .0
            .binary_search_by_key(&what.template(), |it| it.0.template())
        {
            Ok(at) => self.0[at].1 += 1,
            Err(at) => self.0.insert(at, (what, 1)),
        }
    }

    pub(super) fn notes(&self) -> impl Iterator<Item = FaultReason> {
        self.0
            .iter()
            .map(|(what, count)| reasons::IN_COUNT.with_reason(what.clone()).with(&[count]))
    }
}
