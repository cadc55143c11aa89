//! Reserves the identifiers of a discarded history (ADR 0063).
//!
//! PINs and serials are reserved one by one. Numbers that come from a counter are reserved as a
//! range, which the counter then skips:
//!
//! | tag | key after the tag | value |
//! |---|---|---|
//! | 0x4e | [`Series`] 1, first number 8 | number after the last 8, time of the restore in ms 8 |

use std::ops::Range;

use banyan_domain::cards::{CardId, CardKey, CardValue, CardView as _};
use banyan_domain::engine::Feature;
use banyan_domain::residence::moves::MoveView as _;
use banyan_domain::sharing::directory::{DirectoryKey, DirectoryValue, EntryKind};
use banyan_domain::{Mutation, Timestamp, View as _, ViewFault};
use banyan_wire::record::feed::{Prints, Succession};
use rocksdb::WriteOptions;

use super::batch::Changes;
use super::decide::stage;
use super::records::{Records, unread};
use super::schema::tags::{RESERVED_PIN, RESERVED_RANGE};
use super::schema::{self, Family, cards};
use super::store::StateStore;
use super::view::{ReadView, StateView, fault};
use crate::fault::Fault;

/// A kind of number that a counter gives out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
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
    /// Event sequences that are in use, and that a discarded history had used for other events.
    ForkedEvents = 8,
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
            Series::Events | Series::RevivedEvents | Series::ForkedEvents => counters.next_event,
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

    /// The number of serials that a card file has used or reserved.
    pub fn serials_used(&self, id: CardId) -> Result<u64, ViewFault> {
        let prints = self.card(id)?.map_or(0, |card| card.prints.into());
        Ok(self.card_number(&CardKey::ReservedPrints(id))?.max(prints))
    }

    /// Stages an entry that starts a new history. The view must show all earlier entries.
    pub(super) fn stage_succession(
        &self,
        succession: &Succession,
        changes: &mut Changes,
    ) -> Result<(), ViewFault> {
        let (time, end) = (Timestamp(succession.time_ms), self.next_in(Series::Events)?);
        for pin in &succession.pins {
            changes.put(Family::Indexes, &[&[RESERVED_PIN], &pin[..]].concat(), &[]);
        }
        for Prints { card, used } in &succession.prints {
            let used = CardValue::Number(self.serials_used(CardId(*card))?.max(*used));
            let key = CardKey::ReservedPrints(CardId(*card));
            stage(changes, &Mutation::SetCardEntry(key, Some(used)), None);
        }
        let is_on = Feature::Succession.is_on(self.features()?);
        let again = match (succession.revived_from, succession.forked_from) {
            (first @ 1.., _) => Some((Series::RevivedEvents, first)),
            (_, first @ 1..) if is_on => Some((Series::ForkedEvents, first)),
            _ => None,
        };
        if let Some((series, first)) = again {
            put_range(changes, series, first..end, time);
            self.stage_rewind(first, if is_on { time.get() } else { 0 }, changes)?;
        }
        let mut skips = Vec::new();
        for skip in &succession.skips {
            if let Some(series) = Series::ALL.iter().find(|it| **it as u32 == skip.series) {
                skips.push((*series, self.next_in(*series)?.max(skip.next) + skip.margin));
            }
        }
        self.stage_skips(&skips, time, changes)?;
        if succession.drop_approvals {
            self.drop_codes(changes)?;
            self.visit_directory(EntryKind::Officer, "", |officer| {
                let key = DirectoryKey::Approvals(officer.entry.id);
                stage(changes, &Mutation::SetDirectory(key, None), None);
                true
            })?;
        }
        Ok(())
    }

    /// Makes each series continue at its number, and reserves the numbers that it skips.
    fn stage_skips(
        &self,
        skips: &[(Series, u64)],
        time: Timestamp,
        changes: &mut Changes,
    ) -> Result<(), ViewFault> {
        let mut counters = self.counters()?;
        for &(series, next) in skips {
            let start = self.next_in(series)?;
            if next <= start {
                continue;
            }
            put_range(changes, series, start..next, time);
            match series {
                Series::Persons => {
                    counters.next_person = next;
                    counters.reserved += next - start;
                }
                Series::Households => counters.next_household = next,
                Series::Stays => counters.next_stay = next,
                Series::Events | Series::RevivedEvents | Series::ForkedEvents => {
                    counters.next_event = next;
                }
                Series::CardFiles => {
                    let total = Some(CardValue::Number(next - 1));
                    stage(
                        changes,
                        &Mutation::SetCardEntry(CardKey::Total, total),
                        None,
                    );
                }
                Series::Moves => {
                    let last = Some(DirectoryValue::Number(next - 1));
                    let mutation = Mutation::SetDirectory(DirectoryKey::LastMove, last);
                    stage(changes, &mutation, None);
                }
            }
        }
        stage(changes, &Mutation::PutCounters(counters), None);
        Ok(())
    }
}

impl ReadView {
    /// The PINs and serials that `later` has issued or reserved and this view has not, and the
    /// number of those serials. Blocks.
    pub fn unreserved(&self, later: &ReadView) -> Result<(Succession, u64), ViewFault> {
        let (mut found, mut serials) = (Succession::default(), 0);
        for tag in [schema::PIN, RESERVED_PIN] {
            later.visit_keys(tag, |key| {
                let is_repeated =
                    tag == RESERVED_PIN && later.has_index_key(&retagged(schema::PIN, key))?;
                if !is_repeated
                    && !self.has_index_key(&retagged(schema::PIN, key))?
                    && !self.has_index_key(&reserved(key))?
                {
                    found.pins.push(key[1..].to_vec().into());
                }
                Ok(())
            })?;
        }
        for tag in [cards::CARD, cards::RESERVED_PRINTS] {
            later.visit_keys(tag, |key| {
                let card = u64::from_be_bytes(key[1..].try_into().map_err(fault)?);
                let is_repeated = tag != cards::CARD && later.card(CardId(card))?.is_some();
                let known = self.serials_used(CardId(card))?;
                let used = later.serials_used(CardId(card))?;
                if used > known && !is_repeated {
                    found.prints.push(Prints { card, used });
                    serials += used - known;
                }
                Ok(())
            })?;
        }
        Ok((found, serials))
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
        let (view, mut changes) = (self.view()?, Changes::default());
        let (found, serials) = view.unreserved(later)?;
        view.stage_succession(&found, &mut changes)?;
        write(&view, changes)?;
        Ok((found.pins.len() as u64, serials))
    }

    /// Makes a series continue at `next`, and reserves the numbers that it skips. Blocks.
    ///
    /// Like [`StateStore::reserve`], this bypasses the log. It needs feature level 3.
    ///
    /// # Errors
    /// The state cannot be read or written.
    pub fn skip_to(&self, series: Series, next: u64, time: Timestamp) -> Result<(), Fault> {
        let (view, mut changes) = (self.view()?, Changes::default());
        view.stage_skips(&[(series, next)], time, &mut changes)?;
        Ok(write(&view, changes)?)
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
