//! Events held against the versions of which they tell.

use std::sync::atomic::{AtomicBool, Ordering};

use banyan_domain::{Counters, ViewFault};
use banyan_wire::record;

use super::expected::Sum;
use super::{IntegrityReport, Invariant};
use crate::state::records::Records;
use crate::state::reservations::Series;
use crate::state::schema::{self, Family};
use crate::state::view::{StateView, fault};

impl<S: Records> StateView<S> {
    /// Goes through all events. `versions` is the sum over those of listed persons. What it finds means nothing once `stopped` is set.
    pub(super) fn examine_events(
        &self,
        versions: Sum,
        counters: &Counters,
        stopped: &AtomicBool,
    ) -> Result<IntegrityReport, ViewFault> {
        let mut found = IntegrityReport::default();
        let reserved = self.reserved(Series::Events)?;
        let (mut events, mut next) = (Sum::default(), reserved.at_or_after(1));
        let (from, until) = ([schema::EVENT], [schema::EVENT + 1]);
        self.records
            .scan(Family::Events, &from, &until, |key, plain| {
                let sequence = schema::parse_event_key(key)
                    .ok_or_else(|| fault("an EVENT key has a wrong length"))?;
                let event = record::decode_event(sequence, plain).map_err(fault)?;
                if sequence.get() != next {
                    let what = format!("event {next} is missing");
                    found.breach(Invariant::EventsAreWhole, None, what);
                }
                next = reserved.at_or_after(sequence.get() + 1);
                if event.kind.makes_version() {
                    events.add(&schema::version_key(event.person, event.version), &[]);
                }
                Ok(!stopped.load(Ordering::Relaxed))
            })?;
        if next != counters.next_event || events != versions {
            let (events, versions) = (events.entries, versions.entries);
            let what = format!(
                "{events} events up to {} for {versions} versions of listed persons",
                counters.next_event - 1
            );
            found.breach(Invariant::EventsAreWhole, None, what);
        }
        Ok(found)
    }
}
