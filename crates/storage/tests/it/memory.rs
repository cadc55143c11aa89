//! A state in memory that log entries can be applied to.

use std::collections::BTreeMap;
use std::sync::Arc;

use banyan_domain::ViewFault;
use banyan_storage::codec::{self, Kind};
use banyan_storage::schema::Family;
use banyan_storage::{Applied, GroupBounds, Records, StateEntry, StateView, decide, open};

/// A state in memory, with the bytes that RocksDB would hold. Clones share them until one changes.
#[derive(Clone, Default)]
pub(crate) struct Memory(pub(crate) Arc<BTreeMap<Vec<u8>, Vec<u8>>>);

impl Records for Memory {
    fn get<T>(
        &self,
        _: Family,
        key: &[u8],
        decode: impl FnOnce(&[u8]) -> Result<T, ViewFault>,
    ) -> Result<Option<T>, ViewFault> {
        let found = self.0.get(key);
        found.map(|value| decode(open(key, value)?)).transpose()
    }

    fn scan(
        &self,
        _: Family,
        from: &[u8],
        until: &[u8],
        mut visit: impl FnMut(&[u8], &[u8]) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        for (key, value) in self.0.range(from.to_vec()..until.to_vec()) {
            if !visit(key, open(key, value)?)? {
                break;
            }
        }
        Ok(())
    }
}

impl Memory {
    pub(crate) fn after(entries: Vec<StateEntry>) -> Self {
        let mut memory = Self::default();
        let mut applied = None;
        for entry in entries {
            memory.apply(&mut applied, entry);
        }
        memory
    }

    pub(crate) fn apply(&mut self, applied: &mut Option<Applied>, entry: StateEntry) {
        let bounds = GroupBounds {
            bytes: usize::MAX,
            commands: usize::MAX,
            conformance: false,
        };
        let decided = decide(&StateView::over(self.clone()), *applied, &[entry], &bounds).unwrap();
        *applied = decided.applied;
        let records = Arc::make_mut(&mut self.0);
        decided.changes.visit(|_, key, value| {
            match value {
                Some(value) => records.insert(key.to_vec(), value.to_vec()),
                None => records.remove(key),
            };
        });
    }

    pub(crate) fn digest(&self) -> [u8; 32] {
        // Hashing one long input is much faster than many short ones.
        let mut bytes = Vec::new();
        for (key, value) in &*self.0 {
            for part in [key, open(key, value).unwrap()] {
                bytes.extend_from_slice(&(part.len() as u32).to_le_bytes());
                bytes.extend_from_slice(part);
            }
        }
        blake3::hash(&bytes).into()
    }

    pub(crate) fn remove(&mut self, key: &[u8]) {
        Arc::make_mut(&mut self.0).remove(key);
    }

    pub(crate) fn put(&mut self, key: &[u8], plain: &[u8]) {
        let mut sealed = Vec::new();
        codec::seal_into(Kind::StateValue, key, plain, &mut sealed);
        Arc::make_mut(&mut self.0).insert(key.to_vec(), sealed);
    }
}
