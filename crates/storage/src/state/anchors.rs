//! The anchored heads of access chains, and the agencies' daily usage that anchors carry.
//!
//! | tag | key after the tag | value |
//! |---|---|---|
//! | 0x68 | node 8, chain 8 | `ChainHead` |
//! | 0x69 | day 4, hash of the organisation 8, hash of the purpose 8, node 8 | `QueryUsage` |

use std::collections::BTreeMap;

use banyan_domain::{FeatureLevel, View as _, ViewFault};
use banyan_wire::record::access::{AccessAnchors, ChainHead, ChainId, Heads, QueryUsage};
use prost::Message;

use super::batch::Changes;
use super::records::Records;
use super::schema::Family;
use super::schema::tags::{ANCHOR, USAGE};
use super::view::{StateView, fault};
use crate::access::short_hash;

impl<S: Records> StateView<S> {
    /// The anchored head of every chain.
    pub fn access_anchors(&self) -> Result<Heads, ViewFault> {
        let stored = self.messages_under::<ChainHead>(&[ANCHOR])?;
        Ok(stored.into_values().collect())
    }

    /// An organisation's anchored usage on one day, by purpose and node.
    pub fn query_usage(&self, day: u32, organisation: &str) -> Result<Vec<QueryUsage>, ViewFault> {
        Ok(self
            .messages_under(&usage_prefix(day, organisation))?
            .into_values()
            .collect())
    }

    /// Stages an entry. The view must show all earlier entries.
    pub(super) fn stage_anchors(
        &self,
        entry: &AccessAnchors,
        changes: &mut Changes,
    ) -> Result<(), ViewFault> {
        if self.features()?.level < FeatureLevel::RELEASE_0_2 {
            return Ok(());
        }
        self.records.scan(
            Family::Indexes,
            &[USAGE],
            &day_prefix(entry.first_day),
            |key, _| {
                changes.delete(Family::Indexes, key);
                Ok(true)
            },
        )?;
        let (mut heads, mut totals) = (self.access_anchors()?, BTreeMap::new());
        for anchor in &entry.anchors {
            let continues = |head: &ChainHead| {
                heads.of(head.id()).next == anchor.from && anchor.from < head.next
            };
            let Some(head) = anchor.head.clone().filter(continues) else {
                continue;
            };
            changes.put(
                Family::Indexes,
                &anchor_key(head.id()),
                &head.encode_to_vec(),
            );
            heads.0.insert(head.id(), head);
            for usage in anchor
                .usage
                .iter()
                .filter(|usage| usage.day >= entry.first_day)
            {
                let key = usage_key(usage);
                let stored = self.records.get(Family::Indexes, &key, |plain| {
                    QueryUsage::decode(plain).map_err(fault)
                })?;
                let before = totals.remove(&key).or(stored).unwrap_or_default();
                let total = QueryUsage {
                    answered: before.answered.saturating_add(usage.answered),
                    misses: before.misses.saturating_add(usage.misses),
                    events: before.events.saturating_add(usage.events),
                    ..usage.clone()
                };
                changes.put(Family::Indexes, &key, &total.encode_to_vec());
                totals.insert(key, total);
            }
        }
        Ok(())
    }

    /// Whether all entries are well formed, and no node has more usage than anchored records.
    pub(super) fn anchors_are_consistent(&self) -> Result<bool, ViewFault> {
        let (mut uncounted, mut valid) = (BTreeMap::<u64, i128>::new(), true);
        for (key, head) in self.messages_under::<ChainHead>(&[ANCHOR])? {
            valid &= key == anchor_key(head.id()) && head.hash.len() == blake3::OUT_LEN;
            *uncounted.entry(head.node).or_default() += i128::from(head.next) - 1;
        }
        for (key, usage) in self.messages_under::<QueryUsage>(&[USAGE])? {
            valid &= key == usage_key(&usage);
            *uncounted.entry(usage.node).or_default() -=
                i128::from(usage.answered) + i128::from(usage.misses);
        }
        Ok(valid && uncounted.values().all(|records| *records >= 0))
    }

    pub(super) fn messages_under<M: Message + Default>(
        &self,
        prefix: &[u8],
    ) -> Result<BTreeMap<Vec<u8>, M>, ViewFault> {
        let (mut found, end) = (BTreeMap::new(), [prefix, &[0xff; 32]].concat());
        self.records
            .scan(Family::Indexes, prefix, &end, |key, plain| {
                found.insert(key.to_vec(), M::decode(plain).map_err(fault)?);
                Ok(true)
            })?;
        Ok(found)
    }
}

fn anchor_key(id: ChainId) -> Vec<u8> {
    [
        &[ANCHOR][..],
        &id.node.to_be_bytes(),
        &id.chain.to_be_bytes(),
    ]
    .concat()
}

fn day_prefix(day: u32) -> Vec<u8> {
    [&[USAGE][..], &day.to_be_bytes()].concat()
}

fn usage_prefix(day: u32, organisation: &str) -> Vec<u8> {
    let mut key = day_prefix(day);
    key.extend(short_hash(organisation.as_bytes()).to_be_bytes());
    key
}

fn usage_key(usage: &QueryUsage) -> Vec<u8> {
    let mut key = usage_prefix(usage.day, &usage.organisation);
    key.extend(short_hash(usage.purpose.as_bytes()).to_be_bytes());
    key.extend(usage.node.to_be_bytes());
    key
}
