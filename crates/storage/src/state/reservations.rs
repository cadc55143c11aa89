//! Reserves the identifiers of history that a restore discards (ADR 0063).
//!
//! PINs and serials are reserved one by one. Numbers that come from a counter are reserved as a
//! range, which the counter then skips:
//!
//! | tag | key after the tag | value |
//! |---|---|---|
//! | 0x4e | [`Series`] 1, first number 8 | number after the last 8, time of the restore in ms 8 |

use std::ops::Range;

use banyan_domain::cards::{CardId, CardKey, CardValue, CardView as _};
use banyan_domain::directory::{Approval, DirectoryKey, DirectoryValue, EntryId};
use banyan_domain::moves::MoveView as _;
use banyan_domain::{Mutation, Timestamp, View as _, ViewFault};
use banyan_wire::record;
use rocksdb::WriteOptions;

use super::batch::Changes;
use super::records::{Records, unread};
use super::schema::tags::{RESERVED_PIN, RESERVED_RANGE};
use super::schema::{self, Family, cards};
use super::store::StateStore;
use super::view::{ReadView, StateView, fault};
use crate::fault::Fault;

const BATCH_BYTES: usize = 1 << 20;

/// A kind of number that a counter gives out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Series {
    /// Person record ids.
    Persons = 1,
    /// Household ids.
    Households = 2,
    /// Short stay ids.
    Stays = 3,
    /// Event sequences.
    Events = 4,
    /// Card file numbers.
    CardFiles = 5,
    /// Event sequences that one restore discarded and a later one brought back. They are in use.
    RevivedEvents = 6,
    /// Move request numbers.
    Moves = 7,
}

impl Series {
    /// Every series whose reserved numbers are skipped.
    pub const ALL: &[Self] = &[
        Self::Persons,
        Self::Households,
        Self::Stays,
        Self::Events,
        Self::CardFiles,
        Self::Moves,
    ];
}

/// The reserved ranges of one series in order, each with the time of its restore.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reserved(Vec<(Range<u64>, Timestamp)>);

impl Reserved {
    /// The first range that ends after `number`.
    #[must_use]
    pub fn next_range(&self, number: u64) -> Option<(Range<u64>, Timestamp)> {
        self.0.iter().find(|it| it.0.end > number).cloned()
    }

    /// The lowest number from `number` on that is not reserved.
    #[must_use]
    pub fn at_or_after(&self, number: u64) -> u64 {
        let ranges = self.0.iter();
        ranges.fold(
            number,
            |at, (it, _)| if it.contains(&at) { it.end } else { at },
        )
    }

    /// The highest number up to `number` that is not reserved; 0 if there is none.
    #[must_use]
    pub fn at_or_before(&self, number: u64) -> u64 {
        let ranges = self.0.iter().rev();
        ranges.fold(
            number,
            |at, (it, _)| if it.contains(&at) { it.start - 1 } else { at },
        )
    }

    /// How many of the numbers from 1 to `last` are not reserved.
    #[must_use]
    pub fn used_through(&self, last: u64) -> u64 {
        let below = |it: &Range<u64>| it.end.min(last.saturating_add(1)).saturating_sub(it.start);
        last.saturating_sub(self.0.iter().map(|it| below(&it.0)).sum())
    }

    /// The numbers from 1 to `last` that are not reserved.
    pub fn used(&self, last: u64) -> impl Iterator<Item = u64> {
        std::iter::successors(Some(self.at_or_after(1)), |at| {
            Some(self.at_or_after(at + 1))
        })
        .take_while(move |number| *number <= last)
    }
}

/// The reservation key for a PIN's index key.
pub(super) fn reserved(key: &[u8]) -> Vec<u8> {
    retagged(RESERVED_PIN, key)
}

fn retagged(tag: u8, key: &[u8]) -> Vec<u8> {
    [&[tag], &key[1..]].concat()
}

impl<S: Records> StateView<S> {
    /// The ranges of a series that restores have reserved.
    pub fn reserved(&self, series: Series) -> Result<Reserved, ViewFault> {
        let mut ranges = Vec::new();
        let [from, until] = [0, 1].map(|more| [RESERVED_RANGE, series as u8 + more]);
        self.records
            .scan(Family::Indexes, &from, &until, |key, value| {
                let (Some(start), ([end, time], [])) = (key.last_chunk(), value.as_chunks()) else {
                    return Err(fault("a reserved range does not parse"));
                };
                let range = u64::from_be_bytes(*start)..u64::from_be_bytes(*end);
                ranges.push((range, Timestamp(i64::from_be_bytes(*time))));
                Ok(true)
            })?;
        Ok(Reserved(ranges))
    }

    /// The number that a series gives out next.
    pub fn next_in(&self, series: Series) -> Result<u64, ViewFault> {
        let counters = self.counters()?;
        Ok(match series {
            Series::Persons => counters.next_person,
            Series::Households => counters.next_household,
            Series::Stays => counters.next_stay,
            Series::Events | Series::RevivedEvents => counters.next_event,
            Series::CardFiles => self.card_number(&CardKey::Total)? + 1,
            Series::Moves => u64::from(self.last_move()?) + 1,
        })
    }

    pub(super) fn has_index_key(&self, key: &[u8]) -> Result<bool, ViewFault> {
        Ok(self
            .records
            .get(Family::Indexes, key, |_| Ok(()))?
            .is_some())
    }

    fn visit_keys(
        &self,
        tag: u8,
        mut visit: impl FnMut(&[u8]) -> Result<(), ViewFault>,
    ) -> Result<(), ViewFault> {
        let visit = |key: &[u8], _: &[u8]| visit(key).map(|()| true);
        self.records
            .scan(Family::Indexes, &[tag], &[tag + 1], visit)
    }

    fn serials_used(&self, id: CardId) -> Result<u64, ViewFault> {
        let prints = self.card(id)?.map_or(0, |card| card.prints.into());
        Ok(self.card_number(&CardKey::ReservedPrints(id))?.max(prints))
    }
}

impl StateStore {
    /// Reserves what `later` has issued or reserved and this state has not. Returns the number of
    /// PINs and of serials. Blocks.
    ///
    /// This bypasses the log, so it is only for a state that no other node has yet.
    ///
    /// # Errors
    /// Either state cannot be read, or this one cannot be written.
    pub fn reserve(&self, later: &ReadView) -> Result<(u64, u64), Fault> {
        let (mut pins, mut serials) = (0, 0);
        for tag in [
            schema::PIN,
            RESERVED_PIN,
            cards::CARD,
            cards::RESERVED_PRINTS,
        ] {
            let (view, mut changes) = (self.view()?, Changes::default());
            later.visit_keys(tag, |key| {
                if matches!(tag, cards::CARD | cards::RESERVED_PRINTS) {
                    let id = CardId(u64::from_be_bytes(key[1..].try_into().map_err(fault)?));
                    let (known, used) = (view.serials_used(id)?, later.serials_used(id)?);
                    if used > known {
                        let value = record::encode_card_value(&CardValue::Number(used));
                        changes.put(
                            Family::Indexes,
                            &retagged(cards::RESERVED_PRINTS, key),
                            &value,
                        );
                        serials += used - known;
                    }
                } else if !view.has_index_key(&retagged(schema::PIN, key))?
                    && !view.has_index_key(&reserved(key))?
                {
                    changes.put(Family::Indexes, &reserved(key), &[]);
                    pins += 1;
                }
                if changes.bytes() >= BATCH_BYTES {
                    write(&view, std::mem::take(&mut changes))?;
                }
                Ok(())
            })?;
            write(&view, changes)?;
        }
        Ok((pins, serials))
    }

    /// Makes a series continue at `next`, and reserves the numbers that it skips. Blocks.
    ///
    /// Like [`StateStore::reserve`], this bypasses the log. It needs feature level 3.
    ///
    /// # Errors
    /// The state cannot be read or written.
    pub fn skip_to(&self, series: Series, next: u64, time: Timestamp) -> Result<(), Fault> {
        let (view, mut changes) = (self.view()?, Changes::default());
        let (start, mut counters) = (view.next_in(series)?, view.counters()?);
        if next <= start {
            return Ok(());
        }
        put_range(&mut changes, series, start..next, time);
        let mut stage = |mutation| super::decide::stage(&mut changes, &mutation, None);
        match series {
            Series::Persons => {
                counters.next_person = next;
                counters.reserved += next - start;
            }
            Series::Households => counters.next_household = next,
            Series::Stays => counters.next_stay = next,
            Series::Events | Series::RevivedEvents => counters.next_event = next,
            Series::CardFiles => {
                let total = Some(CardValue::Number(next - 1));
                stage(Mutation::SetCardEntry(CardKey::Total, total));
            }
            Series::Moves => {
                let last = Some(DirectoryValue::Number(next - 1));
                stage(Mutation::SetDirectory(DirectoryKey::LastMove, last));
            }
        }
        stage(Mutation::PutCounters(counters));
        Ok(write(&view, changes)?)
    }

    /// Records that the events from `first` on are [revived](Series::RevivedEvents). Blocks, and
    /// bypasses the log.
    ///
    /// # Errors
    /// The state cannot be read or written.
    pub fn mark_revived(&self, first: u64, time: Timestamp) -> Result<(), Fault> {
        let (view, mut changes) = (self.view()?, Changes::default());
        let range = first..view.next_in(Series::Events)?;
        put_range(&mut changes, Series::RevivedEvents, range, time);
        Ok(write(&view, changes)?)
    }

    /// Replaces an officer's unused approvals. Blocks, and bypasses the log.
    ///
    /// # Errors
    /// The state cannot be written.
    pub fn set_approvals(&self, officer: EntryId, unused: Vec<Approval>) -> Result<(), Fault> {
        let value = (!unused.is_empty()).then_some(DirectoryValue::Approvals(unused));
        let mutation = Mutation::SetDirectory(DirectoryKey::Approvals(officer), value);
        let mut changes = Changes::default();
        super::decide::stage(&mut changes, &mutation, None);
        Ok(write(&self.view()?, changes)?)
    }
}

fn put_range(changes: &mut Changes, series: Series, range: Range<u64>, time: Timestamp) {
    let key = [
        &[RESERVED_RANGE, series as u8][..],
        &range.start.to_be_bytes(),
    ]
    .concat();
    let value = [range.end.to_be_bytes(), time.get().to_be_bytes()].concat();
    changes.put(Family::Indexes, &key, &value);
}

fn write(view: &ReadView, changes: Changes) -> Result<(), ViewFault> {
    let mut options = WriteOptions::default();
    options.disable_wal(true);
    let reader = view.reader();
    let batch = changes.into_batch(reader, |_, _, _| {});
    let written = reader.db.write_opt(batch, &options);
    written.map_err(|error| unread(&error))
}
