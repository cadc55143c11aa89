//! What the outbox needs from a disk.

use banyan_wire::internal_v1::StoredOutboxItem;

/// The items that a scan reads at once.
pub(crate) const PAGE: usize = 1_000;

/// Durable items, ordered by sequence number.
pub trait Store {
    /// A failure of the disk.
    type Error;

    /// Reads one item.
    fn get(&self, sequence: u64) -> Result<Option<StoredOutboxItem>, Self::Error>;

    /// Reads up to `limit` items that follow `sequence`.
    fn after(&self, sequence: u64, limit: usize) -> Result<Vec<StoredOutboxItem>, Self::Error>;

    /// Writes atomically and syncs. A write that fails may still take effect.
    fn write(&self, put: &[StoredOutboxItem], delete: &[u64]) -> Result<(), Self::Error>;
}
