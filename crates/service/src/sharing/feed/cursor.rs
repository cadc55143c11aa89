//! Cursors: `SEQUENCE-MARK`, where the mark is a hash of that event's log index and time.
//!
//! A restore discards the events after its point and reserves their sequences; one by release 0.2
//! gave them to other events. The mark detects both, while cursors up to that point stay valid.
//!
//! Such a cursor also implies that its reader knows its area by the units of that event. Where a
//! reform makes that untrue, the cursor is `SEQUENCE-FROM.TO.RECORD-MARK`; see [`FeedUnits`].
//! `RECORD` is the second half of the record's alias, and the first half is mixed into the mark.

use banyan_domain::engine::Feature;
use banyan_domain::sharing::drafts::{default_alias, record_of_alias};
use banyan_domain::units::edition_of;
use banyan_domain::values::FaultReason;
use banyan_domain::{
    CalendarDate, Event, EventSequence, PersonId, ReformNumber, View as _, ViewFault,
};
use banyan_storage::{ReadView, Series, first_where_not};
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::{FeedUnits, StoredSubscription};
use banyan_wire::v1::ErrorDetail;

const START: &str = "start";

/// How far a reader has come.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Position {
    /// The last event that was examined.
    pub(super) sequence: u64,
    /// `None` stands for the units at that event.
    pub(super) units: Option<FeedUnits>,
}

impl Position {
    pub(super) const fn of(subscription: &StoredSubscription) -> Self {
        Self {
            sequence: subscription.delivered,
            units: subscription.units,
        }
    }

    /// The last event at or before the sequence, which may be a reserved one.
    pub(super) fn event(self, view: &ReadView) -> Result<Option<Event>, ViewFault> {
        event(
            view,
            view.reserved(Series::Events)?.at_or_before(self.sequence),
        )
    }

    /// Its cursor. `differ` tells whether the reader's area differs between two editions.
    pub(super) fn text(
        self,
        view: &ReadView,
        event: Option<&Event>,
        differ: impl FnOnce(u32, u32) -> Result<bool, ViewFault>,
    ) -> Result<String, ViewFault> {
        let Some((event, units)) = event.zip(self.units) else {
            return Ok(after(event));
        };
        let implied = edition_at(view, event)?;
        if units.from == units.to && (implied == units.to || !differ(implied, units.to)?) {
            return Ok(after(Some(event)));
        }
        let (sequence, FeedUnits { from, to, person }) = (event.sequence.get(), units);
        let alias = default_alias(&view.counters()?, PersonId(person));
        let bits = alias
            .strip_prefix('P')
            .and_then(|it| u128::from_str_radix(it, 16).ok());
        let (tag, person) = bits.map_or((0, person), |it| ((it >> 64) as u64, it as u64));
        let mark = tag ^ mark_with(view, event, FeedUnits { from, to, person })?;
        Ok(format!("{sequence}-{from}.{to}.{person}-{mark:016x}"))
    }
}

/// The units of a reader who is being told of no reform.
pub(super) const fn settled(edition: u32) -> FeedUnits {
    FeedUnits {
        from: edition,
        to: edition,
        person: 0,
    }
}

/// Returns how many reforms were in force at an event. One can be entered after its first day.
pub(super) fn edition_at(view: &ReadView, event: &Event) -> Result<u32, ViewFault> {
    let by_day = edition_of(view.units()?.on(CalendarDate::in_viet_nam(event.time)));
    let entered = first_where_not(by_day.into(), |at| {
        let index = view.reform_index(ReformNumber(at as u32 + 1))?;
        Ok(index.is_some_and(|it| it <= event.log_index))
    })?;
    Ok(entered as u32)
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Cursor {
    Start,
    Now,
    After { position: Position, mark: u64 },
}

impl Cursor {
    pub(super) fn parse(text: &str) -> Result<Self, FaultReason> {
        let units = |text: &str| {
            let mut parts = text.splitn(3, '.');
            let (from, to) = (parts.next()?.parse().ok()?, parts.next()?.parse().ok()?);
            let person = parts.next()?.parse().ok()?;
            (from <= to).then_some(FeedUnits { from, to, person })
        };
        let after = || {
            let (place, mark) = text.rsplit_once('-').filter(|(_, mark)| mark.len() == 16)?;
            let (sequence, units) = match place.split_once('-') {
                Some((sequence, rest)) => (sequence, Some(units(rest)?)),
                None => (place, None),
            };
            let sequence = sequence.parse().ok()?;
            Some(Self::After {
                position: Position { sequence, units },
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

    /// The position to continue at, or the error for a cursor whose event or reform is gone.
    /// `edition` is today's.
    pub(super) fn require(
        self,
        view: &ReadView,
        edition: u32,
    ) -> Result<Result<Position, ErrorDetail>, ViewFault> {
        let sequence = match (self.resolve(view)?, self) {
            (Some(mut position), Self::Now) if Feature::ReformsInFeed.is_on(view.features()?) => {
                position.units = Some(settled(edition));
                return Ok(Ok(position));
            }
            (Some(position), _) => return Ok(Ok(position)),
            (None, Self::After { position, .. }) => position.sequence,
            (None, _) => 0,
        };
        let surviving = view.reserved(Series::Events)?.at_or_before(sequence);
        let surviving = view.reserved(Series::ForkedEvents)?.at_or_before(surviving);
        let has_lost_reform = matches!(self, Self::After { position, .. } if position.units.is_some())
            && view
                .reserved(Series::Events)?
                .next_range(sequence)
                .is_some();
        let text = if surviving < sequence || has_lost_reform {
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

    /// The position to continue at; `None` if this state does not have the cursor's event or reform.
    pub(super) fn resolve(self, view: &ReadView) -> Result<Option<Position>, ViewFault> {
        Ok(match self {
            Self::Start => Some(Position::default()),
            Self::Now => view.feed_head(None)?.map(|sequence| Position {
                sequence,
                units: None,
            }),
            Self::After { position, mark } => {
                match (event(view, position.sequence)?, position.units) {
                    (Some(event), Some(units)) => {
                        let record = match mark ^ mark_with(view, &event, units)? {
                            0 => Some(PersonId(units.person)),
                            tag => {
                                let alias = format!("P{tag:016x}{:016x}", units.person);
                                record_of_alias(&view.counters()?, &alias)
                            }
                        };
                        record.map(|it| Position {
                            units: Some(FeedUnits {
                                person: it.get(),
                                ..units
                            }),
                            ..position
                        })
                    }
                    (event, _) => event.filter(|it| mark_of(it) == mark).map(|_| position),
                }
            }
        })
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
    hash(&[
        event.sequence.get(),
        event.log_index,
        event.time.get().cast_unsigned(),
    ])
}

/// A restore can discard a reform, and give its number to another one.
fn mark_with(view: &ReadView, event: &Event, units: FeedUnits) -> Result<u64, ViewFault> {
    let reform = view.reform_index(ReformNumber(units.to))?.unwrap_or(0);
    Ok(hash(&[
        mark_of(event),
        units.from.into(),
        units.to.into(),
        units.person,
        reform,
    ]))
}

fn hash(parts: &[u64]) -> u64 {
    let (mut hasher, mut mark) = (blake3::Hasher::new(), [0; 8]);
    for part in parts {
        hasher.update(&part.to_be_bytes());
    }
    hasher.finalize_xof().fill(&mut mark);
    u64::from_be_bytes(mark)
}

#[cfg(test)]
mod tests {
    use banyan_domain::{EventKind, PersonId, Timestamp, VersionNumber};
    use rand::{RngExt as _, SeedableRng as _};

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
            let (from, person) = (rng.random_range(0..9), rng.random());
            let long = text.replace('-', &format!("-{from}.9.{person}-"));
            for (text, units) in [
                (&text, None),
                (
                    &long,
                    Some(FeedUnits {
                        from,
                        to: 9,
                        person,
                    }),
                ),
            ] {
                let (position, mark) = (Position { sequence, units }, mark_of(&event));
                assert!(Cursor::parse(text).unwrap() == Cursor::After { position, mark });
                // Sixteen characters of the middle part are no mark either.
                assert!(Cursor::parse(&text[..rng.random_range(1..text.len())]).is_err());
            }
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
