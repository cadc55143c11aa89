//! Predicts the keys of a group, while the group before it is decided. This affects only speed.

use std::cell::Cell;
use std::ops::Range;

use banyan_domain::prefetch_keys;

use super::links::Expected;
use super::summary::Probe;
use crate::state::ahead::{envelopes, key};
use crate::state::apply::StateEntry;
use crate::state::cache::KeyHasher;

#[derive(Default)]
pub(super) struct Forecast {
    pub(super) links: Expected,
    probes: Vec<Probe>,
    /// The probes of each command. The first is for its idempotency key, which apply reads first.
    commands: Vec<Range<usize>>,
    /// The commands that apply has begun.
    begun: Cell<usize>,
}

impl Forecast {
    pub(super) fn of(entries: &[StateEntry], hasher: &KeyHasher) -> Self {
        let envelopes = envelopes(entries, usize::MAX);
        let mut forecast = Self::default();
        forecast.probes.reserve(24 * envelopes.len());
        for envelope in envelopes {
            forecast.links.add(&envelope.command);
            let start = forecast.probes.len();
            prefetch_keys(envelope, None, |look_up| {
                forecast.probes.extend(Probe::of(hasher, &key(&look_up)));
            });
            forecast.commands.push(start..forecast.probes.len());
        }
        forecast
    }

    /// The probes of the next command that begins with this one.
    pub(super) fn begin(&self, first: &Probe) -> &[Probe] {
        for at in self.begun.get()..self.commands.len() {
            let probes = &self.probes[self.commands[at].clone()];
            if probes.first() == Some(first) {
                self.begun.set(at + 1);
                return probes;
            }
        }
        &[]
    }
}
