//! Cursors: `SEQUENCE-MARK`, where the mark is a hash of that event's log index and time.
//!
//! A restore discards the events after its point and reserves their sequences; one by release 0.2
//! gave them to other events. The mark detects both, while cursors up to that point stay valid.

use banyan_domain::internal::FaultReason;
use banyan_domain::{Event, EventSequence, ViewFault};
use banyan_storage::{ReadView, Series};
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;

const START: &str = "start";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Cursor {
    Start,
    Now,
    After { sequence: u64, mark: u64 },
}

impl Cursor {
    pub(super) fn parse(text: &str) -> Result<Self, FaultReason> {
        let after = || {
            let (sequence, mark) = text.split_once('-').filter(|(_, mark)| mark.len() == 16)?;
            Some(Self::After {
                sequence: sequence.parse().ok()?,
                mark: u64::from_str_radix(mark, 16).ok()?,
            })
        };
        match text {
            START => Ok(Self::Start),
            "" | "now" => Ok(Self::Now),
            _ => after()
                .ok_or_else(|| FaultReason::from("must be `start`, `now` or a cursor of the feed")),
        }
    }

    /// The sequence to continue after, or the error for a cursor whose event is gone.
    pub(super) fn require(self, view: &ReadView) -> Result<Result<u64, ErrorDetail>, ViewFault> {
        let sequence = match (self.resolve(view)?, self) {
            (Some(sequence), _) => return Ok(Ok(sequence)),
            (None, Self::After { sequence, .. }) => sequence,
            (None, _) => 0,
        };
        let surviving = view.reserved(Series::Events)?.at_or_before(sequence);
        let surviving = view.reserved(Series::ForkedEvents)?.at_or_before(surviving);
        let text = if surviving < sequence {
            // The reader may have undone the revived events after an earlier restore.
            let last = at(
                view,
                view.reserved(Series::RevivedEvents)?
                    .at_or_before(surviving),
            )?;
            format!("a restore discarded the cursor's event; the last surviving cursor is {last}")
        } else {
            "the cursor's event is not in this registry; it may have been lost in a restore".into()
        };
        Ok(Err(ErrorDetail::new(Code::CursorLost, text)))
    }

    /// The sequence to continue after; `None` if this state does not have the cursor's event.
    pub(super) fn resolve(self, view: &ReadView) -> Result<Option<u64>, ViewFault> {
        match self {
            Self::Start => Ok(Some(0)),
            Self::Now => view.feed_head(None),
            Self::After { sequence, mark } => Ok(event(view, sequence)?
                .filter(|it| mark_of(it) == mark)
                .map(|_| sequence)),
        }
    }
}

pub(super) fn event(view: &ReadView, sequence: u64) -> Result<Option<Event>, ViewFault> {
    let first = view.events_from(EventSequence(sequence), 1)?.pop();
    Ok(first.filter(|it| it.sequence.get() == sequence))
}

/// The cursor after a sequence, which may be a reserved one.
pub(super) fn at(view: &ReadView, sequence: u64) -> Result<String, ViewFault> {
    let last = view.reserved(Series::Events)?.at_or_before(sequence);
    Ok(after(event(view, last)?.as_ref()))
}

/// The cursor after an event, or before the first.
pub(super) fn after(event: Option<&Event>) -> String {
    event.map_or_else(
        || START.to_owned(),
        |it| format!("{}-{:016x}", it.sequence.get(), mark_of(it)),
    )
}

/// The person and the kind are left out: a page can end at an event that its reader must not see.
fn mark_of(event: &Event) -> u64 {
    let parts = [
        event.sequence.get().to_be_bytes(),
        event.log_index.to_be_bytes(),
        event.time.get().to_be_bytes(),
    ];
    let mut mark = [0; 8];
    mark.copy_from_slice(&blake3::hash(parts.as_flattened()).as_bytes()[..8]);
    u64::from_be_bytes(mark)
}

#[cfg(test)]
mod tests {
    use banyan_domain::{EventKind, PersonId, Timestamp, VersionNumber};
    use rand::{Rng as _, SeedableRng as _};

    use super::*;

    #[test]
    fn a_cursor_round_trips_and_a_truncated_one_is_refused() {
        let mut rng = rand::rngs::StdRng::seed_from_u64(1);
        for _ in 0..1_000 {
            let sequence = rng.random::<u64>() >> rng.random_range(0..64_u32);
            let event = Event {
                sequence: EventSequence(sequence),
                kind: EventKind::DeathRecorded,
                person: PersonId(1),
                version: VersionNumber(1),
                log_index: rng.random(),
                time: Timestamp(rng.random()),
            };
            let text = after(Some(&event));
            assert_eq!(
                Cursor::parse(&text).unwrap(),
                Cursor::After {
                    sequence,
                    mark: mark_of(&event)
                }
            );
            assert!(Cursor::parse(&text[..rng.random_range(1..text.len())]).is_err());
            assert_ne!(
                text,
                after(Some(&Event {
                    time: Timestamp(0),
                    ..event
                }))
            );
        }
    }
}
