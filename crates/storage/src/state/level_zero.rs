//! Lets more tables gather on level 0 while little is applied (ADR 0058).
//!
//! RocksDB counts the tables of level 0, however small, and merges them with all that they overlap: for a family whose keys come in no order, the
//! whole next level. A quiet node flushes by the clock (ADR 0042), so that it wrote twenty times what it had taken in and more. A busy one is better
//! served by few tables, since every scan looks into each of them.

use std::time::{Duration, Instant};

use super::generation::Generation;
use super::schema::Family;
use crate::fault::Fault;
use crate::options::{LEVEL_ZERO_TABLES, LEVEL_ZERO_TABLES_QUIET};

/// RocksDB's name for the number of tables at which level 0 is compacted.
const TRIGGER: &str = "level0_file_num_compaction_trigger";
/// The families that grow with the population and whose tables overlap.
const OVERLAPPING: [Family; 4] = [
    Family::Versions,
    Family::Households,
    Family::Stays,
    Family::Indexes,
];

/// Follows the load.
pub(super) struct LevelZero {
    quiet_for: Duration,
    busy_at: Instant,
    /// The generation that was told to let tables gather. A new one begins without.
    gathering: Option<u64>,
}

impl LevelZero {
    /// Tables gather once it has been quiet for `quiet_for`: RocksDB writes a file for each change, which a load that comes in bursts must not
    /// cause every second.
    pub(super) fn new(quiet_for: Duration) -> Self {
        Self {
            quiet_for,
            busy_at: Instant::now(),
            gathering: None,
        }
    }

    /// Takes whether it was quiet since the last call. What fails is not tried again before the load changes: a full disk would be written to
    /// every second.
    pub(super) fn follow(&mut self, generation: &Generation, quiet: bool) -> Result<(), Fault> {
        if !quiet {
            self.busy_at = Instant::now();
        }
        let gather = quiet && self.busy_at.elapsed() >= self.quiet_for;
        if gather == (self.gathering == Some(generation.number)) {
            return Ok(());
        }
        self.gathering = gather.then_some(generation.number);
        let tables = if gather {
            LEVEL_ZERO_TABLES_QUIET
        } else {
            LEVEL_ZERO_TABLES
        };
        let tables = tables.to_string();
        let tell = |family| {
            let told = generation
                .db
                .set_options_cf(generation.family(family)?, &[(TRIGGER, &tables)]);
            told.map_err(|error| Fault::of_rocksdb("state", "options", &error))
        };
        // Each of them, whatever became of the one before.
        OVERLAPPING.map(tell).into_iter().collect()
    }
}
