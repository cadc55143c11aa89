//! Settings of the stores, with defaults for seven nodes on a machine with two cores and 24 GiB.

use std::sync::Arc;
use std::time::Duration;

use banyan_domain::FeatureLevel;
use banyan_encrypted_fs::FileSystem;
use rocksdb::{
    BlockBasedIndexType, BlockBasedOptions, Cache, DBCompressionType, DBRecoveryMode, Env,
    LogLevel, LruCacheOptions, Options, SliceTransform,
};

use crate::disk_faults::DiskFaultInjector;
use crate::encryption::MasterKey;
use crate::lock::Hold;
use crate::pacing::Pacing;

use crate::state::schema::Family;
use crate::state::{GroupBounds, InstallStep};

const KIB: usize = 1 << 10;
const MIB: usize = 1 << 20;

/// 16 shards: more than the threads of a node that look something up at the same time.
const CACHE_SHARD_BITS: i32 = 4;
/// By so much compaction is nicer than the rest of the node: where cores are short, it gets a ninth of the time of a thread that serves requests
/// (`sched(7)`). Until a family has several levels all of it is written again each time, which takes the longer the more it holds.
pub(crate) const COMPACTION_NICE: i32 = 10;
/// At so many tables level 0 of a family of the state is compacted.
pub(crate) const LEVEL_ZERO_TABLES: i32 = 8;
/// ... and at so many while the node is quiet: a quarter of an hour's flushes. Well below the number at which writes are slowed down.
pub(crate) const LEVEL_ZERO_TABLES_QUIET: i32 = 32;

/// The tag and id that begin the keys of all versions of one person or household.
pub(crate) const RECORD_PREFIX_BYTES: usize = 9;

/// Settings of the three stores of a node. Sizes are in bytes.
///
/// A production node with its machine to itself raises `block_cache_bytes` to a quarter of the memory and
/// `background_threads` to the number of cores.
#[derive(Clone, Debug)]
pub struct StoreOptions {
    /// Cache of uncompressed blocks, shared by the three stores. Default 64 MiB. Apply takes up to
    /// half as much again for its key filter, and an eighth for its rows.
    pub block_cache_bytes: usize,
    /// Threads for compaction, in this process (all stores, and all nodes that run in it). They give way to the threads that serve requests.
    /// Default 1; flushes have one more, which does not.
    pub background_threads: u32,
    /// Memtable of the indexes of the state. Default 32 MiB. Those of the other families take fixed shares of it, 1 3/8 of it in all.
    /// All are flushed together as soon as one is full; up to four of each may exist while a flush lags.
    pub state_write_buffer_bytes: usize,
    /// The state is flushed when the oldest of what only memory holds has been applied for this long. Default 30 s.
    pub state_flush_every: Duration,
    /// ... or when that is so many commands, an entry without any counted as one. Default 20,000: two seconds' work for a node that has
    /// to apply them again when it starts after a crash. An entry holds up to a thousand.
    pub state_flush_commands: u64,
    /// Memtable of the log. Default 32 MiB.
    pub log_write_buffer_bytes: usize,
    /// Bound of the log's in-memory tail: entries in it are read without touching RocksDB. Default 64 MiB. Entries
    /// that are not written yet stay even past the bound; the queue bounds them.
    pub log_tail_bytes: usize,
    /// Jobs that may wait for the log's flusher; a caller blocks when it is full. Default 4,096.
    pub log_queue: usize,
    /// Bytes that these jobs may hold; a caller blocks until there is room. A job larger than the bound waits alone. Default 32 MiB.
    pub log_queue_bytes: usize,
    /// Bytes of queued jobs after which one group write takes no further job. Default 8 MiB.
    pub log_group_bytes: usize,
    /// How long after a group the commit position waits to share the next one. Default 5 ms.
    pub log_linger: Duration,
    /// Jobs that may wait for the apply thread. Default 64.
    pub apply_queue: usize,
    /// Bytes that one write batch of the state takes before the group ends. Default 4 MiB.
    pub apply_group_bytes: usize,
    /// Commands after which one write batch of the state takes no further entry. Default 2,000.
    pub apply_group_commands: usize,
    /// Checkpoints kept; pinned ones stay longer. Default 2.
    pub checkpoints_kept: usize,
    /// Those beside the newest one go when that is so old, and at once while the disk has less room than the state takes. Default 10 min.
    pub checkpoints_kept_for: Duration,
    /// So many small tables side by side of a family that grows are merged into one, when little is applied. Default 8.
    pub tables_merged: usize,
    /// Little is applied, and the node is quiet, at up to so many commands a second. Default 1,000.
    pub quiet_commands_per_second: u32,
    /// A node that has been quiet for this long lets four times as many tables gather before it compacts them. Default 1 min.
    pub quiet_for: Duration,
    /// Budget of the access records in the journal, in their own bytes before compression: beyond it the journal refuses further ones.
    /// Default 8 GiB.
    pub journal_budget_bytes: u64,
    /// Open files of each database. Default 256.
    pub open_files_max: i32,
    /// The same for the access store. Default 64, which a node's reserve of open files covers.
    pub access_files_max: i32,
    /// For openraft's store suite only, which applies and purges entries that it never appended: no waiting for the log, no check of
    /// the order of applied entries, no bound for purges. Default false; true gives up crash safety.
    pub conformance: bool,
    /// A population is loaded into a node that never ran: the state waits for no log, since there is none. Default false.
    pub loading: bool,
    /// For an offline import, with `loading`: entries are written in sorted runs of
    /// `state_flush_commands`, and are answered only once durable. Default false.
    pub bulk: bool,
    /// With `bulk`, the limit of the filters, counts and family links in memory. Default 5 GiB.
    pub bulk_memory_bytes: usize,
    /// The highest feature level that this node accepts. Default: the latest.
    pub feature_level_max: FeatureLevel,
    /// Encrypts the directory, or starts to convert a plain one. Default none.
    pub master_key: Option<Arc<dyn MasterKey>>,
    /// Whether tables are compressed. Default true.
    pub compression: bool,
    /// For crash tests: called at each step of an installation, on the apply thread. Default none.
    pub install_observer: Option<fn(InstallStep)>,
}

impl Default for StoreOptions {
    fn default() -> Self {
        Self {
            block_cache_bytes: 64 * MIB,
            background_threads: 1,
            state_write_buffer_bytes: 32 * MIB,
            state_flush_every: Duration::from_secs(30),
            state_flush_commands: 20_000,
            log_write_buffer_bytes: 32 * MIB,
            log_tail_bytes: 64 * MIB,
            log_queue: 4_096,
            log_queue_bytes: 32 * MIB,
            log_group_bytes: 8 * MIB,
            log_linger: Duration::from_millis(5),
            apply_queue: 64,
            apply_group_bytes: 4 * MIB,
            apply_group_commands: 2_000,
            checkpoints_kept: 2,
            checkpoints_kept_for: Duration::from_secs(600),
            tables_merged: 8,
            quiet_commands_per_second: 1_000,
            quiet_for: Duration::from_secs(60),
            journal_budget_bytes: 8 << 30,
            open_files_max: 256,
            access_files_max: 64,
            conformance: false,
            loading: false,
            bulk: false,
            bulk_memory_bytes: 5 << 30,
            feature_level_max: FeatureLevel::LATEST,
            master_key: None,
            compression: true,
            install_observer: None,
        }
    }
}

/// What the databases of one data directory share.
pub(crate) struct Shared {
    cache: Cache,
    env: Env,
    pub(crate) files: FileSystem,
    hold: Hold,
    disk: DiskFaultInjector,
    pub(crate) pacing: Pacing,
}

impl Shared {
    /// What a drill does to the disk.
    pub(crate) fn disk(&self) -> DiskFaultInjector {
        self.disk.clone()
    }

    /// For a database that is opened, so that the directory stays locked until it is closed.
    pub(crate) fn hold(&self) -> Hold {
        self.hold.clone()
    }
}

/// Databases of a data directory that are open at one time: log, journal, and of the state up to three. While a snapshot is installed there are the
/// old one and the new, and scans hold the one before.
const DATABASES: usize = 5;
/// What a database has open besides its tables: write-ahead logs, manifest, lock, its own log.
const OTHER_FILES_MAX: usize = 32;

/// RocksDB divides the limit evenly among the shards of its table cache, 64 by default. With room
/// for only a few tables each, shards overflow far below the limit, and every look-up in one of
/// their tables opens it again. So there is one shard for each 64 files.
fn limit_open_files(options: &mut Options, max: i32) {
    options.set_max_open_files(max);
    options.set_table_cache_num_shard_bits((max / 64).clamp(1, 64).ilog2().cast_signed());
}

impl StoreOptions {
    /// Files that the databases of a data directory have open at one time, at most.
    #[must_use]
    pub fn files_open_max(&self) -> usize {
        let tables = usize::try_from(self.open_files_max).unwrap_or_default();
        DATABASES * (tables + OTHER_FILES_MAX)
    }

    pub(crate) fn group_bounds(&self) -> GroupBounds {
        GroupBounds {
            bytes: self.apply_group_bytes,
            commands: self.apply_group_commands,
            conformance: self.conformance,
        }
    }

    /// Makes the cache, and sizes the thread pools of the process.
    pub(crate) fn share(&self, hold: Hold, files: FileSystem) -> Result<Shared, rocksdb::Error> {
        let mut env = files.env()?;
        self.start_compaction_threads(&mut env);
        // Flushes have their own pool, so that a long compaction cannot stall writes.
        env.set_high_priority_background_threads(1);
        let mut cache = LruCacheOptions::default();
        cache.set_capacity(self.block_cache_bytes);
        // RocksDB would make 64 shards, each of them too small for the larger blocks.
        cache.set_num_shard_bits(CACHE_SHARD_BITS);
        Ok(Shared {
            cache: Cache::new_lru_cache_opts(&cache),
            env,
            files,
            hold,
            disk: DiskFaultInjector::default(),
            pacing: Pacing::new(self.quiet_commands_per_second),
        })
    }

    /// On Linux a thread has the priority of the one that started it, so they are started by one that has given way. RocksDB's own switch knows
    /// only the least priority of all, at which a busy node would hardly compact.
    fn start_compaction_threads(&self, env: &mut Env) {
        let count = i32::try_from(self.background_threads.max(1)).unwrap_or(1);
        // A restore has nothing to give way to. An import has its apply thread.
        if !self.loading || self.bulk {
            std::thread::scope(|scope| {
                // Without the thread or the priority, compaction works all the same.
                let _ = std::thread::Builder::new().spawn_scoped(scope, || {
                    let _ = rustix::process::nice(COMPACTION_NICE);
                    env.set_low_priority_background_threads(count);
                });
            });
        }
        env.set_low_priority_background_threads(count);
    }

    fn common(&self, mut options: Options, shared: &Shared) -> Options {
        options.set_env(&shared.env);
        options.create_if_missing(true);
        options.create_missing_column_families(true);
        options.set_paranoid_checks(true);
        limit_open_files(&mut options, self.open_files_max);
        options.set_max_background_jobs(
            i32::try_from(self.background_threads.max(1)).unwrap_or(1) + 1,
        );
        // RocksDB's own log: small, and only what an operator would act on.
        options.set_keep_log_file_num(2);
        options.set_max_log_file_size(4 * MIB);
        options.set_log_level(LogLevel::Warn);
        if shared.files.is_encrypted() {
            options.set_info_logger(crate::rocksdb_log::logger());
        }
        options.set_stats_dump_period_sec(0);
        options.set_stats_persist_period_sec(0);
        options.set_max_manifest_file_size(16 * MIB);
        options.set_bytes_per_sync(MIB as u64);
        // `manual_wal_flush` stays off: with it any WAL error is fatal at a place of RocksDB's choosing.
        options
    }

    fn compressed(&self, kind: DBCompressionType) -> DBCompressionType {
        if self.compression {
            kind
        } else {
            DBCompressionType::None
        }
    }

    fn table(shared: &Shared, bloom: bool) -> BlockBasedOptions {
        let mut table = BlockBasedOptions::default();
        table.set_block_cache(&shared.cache);
        table.set_block_size(8 * KIB);
        // Format 6 checksums the footer and detects misplaced blocks. Snapshots carry table files,
        // so every supported release must read it: RocksDB has since 8.6, and 0.1 links 11.8.
        table.set_format_version(6);
        table.set_cache_index_and_filter_blocks(true);
        table.set_pin_l0_filter_and_index_blocks_in_cache(true);
        // The filter of a file of 64 MiB is one block of more than a megabyte otherwise. What does not fit into the cache is read and
        // checked whole at every look-up, which took four fifths of the throughput away from 350,000 persons on.
        table.set_index_type(BlockBasedIndexType::TwoLevelIndexSearch);
        table.set_pin_top_level_index_and_filter(true);
        if bloom {
            // Ten bits: about one look-up in a hundred for an absent key reads a block.
            table.set_bloom_filter(10.0, false);
            table.set_whole_key_filtering(true);
            table.set_partition_filters(true);
        }
        table
    }

    /// The log: one family, WAL on, every group synced by the flusher.
    pub(crate) fn log_database(&self, shared: &Shared) -> Options {
        let mut options = self.common(Options::default(), shared);
        options.set_block_based_table_factory(&Self::table(shared, false));
        options.set_write_buffer_size(self.log_write_buffer_bytes);
        options.set_max_write_buffer_number(4);
        options.set_compression_type(self.compressed(DBCompressionType::Lz4));
        options.set_wal_recovery_mode(DBRecoveryMode::PointInTime);
        // Overwriting a file of the right size needs no file system metadata at each sync (half the latency).
        options.set_recycle_log_file_num(2);
        options.set_max_total_wal_size(4 * self.log_write_buffer_bytes as u64);
        // Entries come in order and are purged in order: files never overlap, so compaction has little to do.
        options.set_level_zero_file_num_compaction_trigger(8);
        options.set_level_zero_slowdown_writes_trigger(64);
        options.set_level_zero_stop_writes_trigger(128);
        options
    }

    /// The state: what holds for the database and for all families. WAL off by the writer, atomic flush.
    pub(crate) fn state_database(&self, shared: &Shared) -> Options {
        self.state_with("", shared)
    }

    /// `more` holds further options in RocksDB's syntax, each after a semicolon.
    fn state_with(&self, more: &str, shared: &Shared) -> Options {
        // A memtable resumes its search where it last inserted a key with the same tag, and an
        // iterator uses prefix filters only if it asks to. These options have no setters, and
        // parsing must come first because it drops what the options keep alive.
        let parsed = Options::default().get_options_from_string(format!(
            "memtable_insert_with_hint_prefix_extractor=fixed:1;prefix_seek_opt_in_only=true{more}"
        ));
        let mut options = self.common(
            parsed.expect("the linked RocksDB has these options"),
            shared,
        );
        options.set_atomic_flush(true);
        if self.bulk {
            options.set_max_subcompactions(self.background_threads);
        }
        options.set_enable_pipelined_write(false);
        // Pacing cannot interrupt a compaction while it encrypts, writes or reads one buffer, and
        // a sync of the log waits for what the disk was last given.
        options.set_writable_file_max_buffer_size(128 * KIB as u64);
        options.set_compaction_readahead_size(256 * KIB);
        options.set_bytes_per_sync(256 * KIB as u64);
        options.set_write_buffer_size(self.state_write_buffer_bytes);
        options.set_max_write_buffer_number(4);
        // The apply thread must not be slowed down for a compaction that two cores will do later.
        options.set_level_zero_file_num_compaction_trigger(LEVEL_ZERO_TABLES);
        options.set_level_zero_slowdown_writes_trigger(48);
        options.set_level_zero_stop_writes_trigger(96);
        options
    }

    /// A family of the state, with its share of [`state_write_buffer_bytes`](StoreOptions::state_write_buffer_bytes).
    pub(crate) fn state_family(&self, family: Family, shared: &Shared) -> Options {
        let mut options = match family {
            Family::Markers | Family::Stays => self.state_rewritten(shared, false),
            Family::Events | Family::Audit => self.state_growing(shared),
            Family::Versions | Family::Households => {
                // Otherwise, finding a record's newest version reads a block of every recent table.
                let (mut options, mut table) =
                    (self.state_growing(shared), Self::table(shared, true));
                table.set_whole_key_filtering(false);
                options.set_block_based_table_factory(&table);
                options
                    .set_prefix_extractor(SliceTransform::create_fixed_prefix(RECORD_PREFIX_BYTES));
                options.set_memtable_prefix_bloom_ratio(0.01);
                options.set_optimize_filters_for_hits(true);
                options
            }
            Family::Indexes => {
                let mut options = self.state_rewritten(shared, true);
                // Most look-ups by number, name, form and idempotency key are for absent keys while a population is loaded.
                options.set_memtable_prefix_bloom_ratio(0.02);
                options.set_memtable_whole_key_filtering(true);
                crate::memtable::use_sorted_runs(&mut options);
                options
            }
        };
        // All families are flushed with the first that is full. With these shares none of those that grow is full long before the others:
        // a registration takes about 400 bytes of versions, 140 of audit, 70 of events. Markers take 200 bytes a group, which may be
        // as small as one command.
        let eighths = match family {
            Family::Indexes => 8,
            Family::Versions => 6,
            Family::Audit | Family::Markers => 2,
            Family::Events | Family::Households | Family::Stays => 1,
        };
        options.set_write_buffer_size(self.state_write_buffer_bytes / 8 * eighths);
        if !self.bulk {
            options.set_compaction_filter_factory(shared.pacing.clone());
        } else if family == Family::Indexes {
            crate::state::tier(&mut options);
        }
        // With a filter, RocksDB would by default rewrite every table after 30 days.
        options.set_periodic_compaction_seconds(0);
        crate::codec::stamp_tables(&mut options);
        options
    }

    /// Keys that grow, read by scans and by reverse order.
    fn state_growing(&self, shared: &Shared) -> Options {
        // By default RocksDB rewrites each table of the last level once no snapshot needs its
        // sequence numbers, to drop what was overwritten or deleted. Here nothing is, so the delay
        // is the longest there is: 136 years.
        let mut options = self.state_with(";bottommost_file_compaction_delay=4294967295", shared);
        options.set_block_based_table_factory(&Self::table(shared, false));
        // The same at all levels: files that do not overlap then move down without being written again. RocksDB never moves a file
        // to a level of another compression, and looks for such files in level 0 only where no compression is set by level.
        options.set_compression_type(self.compressed(DBCompressionType::Zstd));
        options
    }

    /// Keys that are changed in no order: files overlap and are merged, so that what is merged soon is not compressed.
    fn state_rewritten(&self, shared: &Shared, bloom: bool) -> Options {
        let mut options = self.state_database(shared);
        options.set_block_based_table_factory(&Self::table(shared, bloom));
        options.set_compression_per_level(&[
            DBCompressionType::None,
            DBCompressionType::None,
            self.compressed(DBCompressionType::Lz4),
            self.compressed(DBCompressionType::Lz4),
            self.compressed(DBCompressionType::Lz4),
            self.compressed(DBCompressionType::Lz4),
            self.compressed(DBCompressionType::Zstd),
        ]);
        options.set_bottommost_compression_type(self.compressed(DBCompressionType::Zstd));
        options
    }

    /// The access store.
    pub(crate) fn access_database(&self, shared: &Shared) -> Options {
        let mut options = self.journal_database(shared);
        limit_open_files(&mut options, self.access_files_max);
        options.set_recycle_log_file_num(0);
        options.set_bottommost_compression_type(self.compressed(DBCompressionType::Zstd));
        options
    }

    /// The outbox and the drafts: like the access store, but smaller.
    pub(crate) fn outbox_database(&self, shared: &Shared) -> Options {
        let mut options = self.access_database(shared);
        limit_open_files(&mut options, 32);
        options.set_write_buffer_size(2 * MIB);
        options
    }

    /// The journal: like the log, but small.
    pub(crate) fn journal_database(&self, shared: &Shared) -> Options {
        let mut options = self.common(Options::default(), shared);
        options.set_block_based_table_factory(&Self::table(shared, false));
        options.set_write_buffer_size(8 * MIB);
        // The same at all levels: files of records that do not overlap then move down without being written again.
        options.set_compression_type(self.compressed(DBCompressionType::Lz4));
        options.set_wal_recovery_mode(DBRecoveryMode::PointInTime);
        options.set_recycle_log_file_num(2);
        options.set_max_total_wal_size(32 * MIB as u64);
        options
    }
}

#[cfg(test)]
mod tests {
    use rocksdb::{DB, statistics::Ticker};

    use super::*;

    #[test]
    fn only_a_seek_within_one_record_skips_tables() {
        let root = tempfile::tempdir().unwrap();
        let store = StoreOptions::default();
        let shared = store
            .share(Hold::take(root.path()).unwrap(), Default::default())
            .unwrap();
        let mut options = store.state_family(Family::Versions, &shared);
        options.enable_statistics();
        let db = DB::open(&options, root.path().join("state")).unwrap();
        for table in [[1, 5], [2, 8], [3, 9]] {
            for record in table {
                db.put([record; 13], b"").unwrap();
            }
            db.flush().unwrap();
        }
        let seek = |record, is_one_record| {
            let mut read = rocksdb::ReadOptions::default();
            read.set_prefix_same_as_start(is_one_record);
            let mut iterator = db.raw_iterator_opt(read);
            iterator.seek([record; 13]);
            iterator.key().map(|it| it[0])
        };
        assert_eq!([seek(6, false), seek(5, true)], [Some(8), Some(5)]);
        assert_eq!(
            options.get_ticker_count(Ticker::NonLastLevelSeekFiltered),
            2
        );
    }

    #[test]
    fn tables_stay_open_below_the_limit() {
        let root = tempfile::tempdir().unwrap();
        let store = StoreOptions::default();
        let shared = store
            .share(Hold::take(root.path()).unwrap(), Default::default())
            .unwrap();
        for (name, mut options, tables) in [
            ("access", store.access_database(&shared), 50_u8),
            ("state", store.state_database(&shared), 130),
        ] {
            options.enable_statistics();
            options.set_disable_auto_compactions(true);
            let db = DB::open(&options, root.path().join(name)).unwrap();
            for key in 0..tables {
                db.put([key], b"").unwrap();
                db.flush().unwrap();
            }
            for key in 0..tables {
                assert!(db.get([key]).unwrap().is_some());
            }
            let opened = options.get_ticker_count(Ticker::NoFileOpens);
            assert_eq!(opened, u64::from(tables), "{name}");
        }
    }
}
