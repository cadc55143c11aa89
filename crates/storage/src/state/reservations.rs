//! Reserves the PINs and card serials of history that a restore discards (ADR 0063).

use banyan_domain::ViewFault;
use banyan_domain::cards::{CardId, CardKey, CardValue, CardView as _};
use banyan_wire::record;
use rocksdb::WriteOptions;

use super::batch::Changes;
use super::records::{Records, unread};
use super::schema::{self, Family, cards};
use super::store::StateStore;
use super::view::{ReadView, StateView, fault};
use crate::fault::Fault;

const RESERVED_PIN: u8 = 0x4f;
const BATCH_BYTES: usize = 1 << 20;

/// The reservation key for a PIN's index key.
pub(super) fn reserved(key: &[u8]) -> Vec<u8> {
    retagged(RESERVED_PIN, key)
}

fn retagged(tag: u8, key: &[u8]) -> Vec<u8> {
    [&[tag], &key[1..]].concat()
}

impl<S: Records> StateView<S> {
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
        for tag in [schema::PIN, RESERVED_PIN, cards::CARD, cards::RESERVED] {
            let (view, mut changes) = (self.view()?, Changes::default());
            later.visit_keys(tag, |key| {
                if matches!(tag, cards::CARD | cards::RESERVED) {
                    let id = CardId(u64::from_be_bytes(key[1..].try_into().map_err(fault)?));
                    let (known, used) = (view.serials_used(id)?, later.serials_used(id)?);
                    if used > known {
                        let value = record::encode_card_value(&CardValue::Number(used));
                        changes.put(Family::Indexes, &retagged(cards::RESERVED, key), &value);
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
}

fn write(view: &ReadView, changes: Changes) -> Result<(), ViewFault> {
    let mut options = WriteOptions::default();
    options.disable_wal(true);
    let reader = view.reader();
    let written = reader.db.write_opt(changes.into_batch(reader), &options);
    written.map_err(|error| unread(&error))
}
