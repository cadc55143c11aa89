//! What the parts of a node are opened with, out of its configuration.

use banyan_consensus::{LogPolicy, Timing};
use banyan_objects::Objects;
use banyan_oidc::Providers;
use banyan_service::pipeline::clock::SharedClock;
use banyan_storage::{FirstStart, Identity, IdentityError, OpenError, StoreOptions, Stores};
use tokio::runtime::{Builder, Runtime};

use super::error::StartError;
use crate::config::NodeConfig;

/// The clients that a node must be able to set up before it opens its stores.
pub(super) struct Prerequisites {
    pub(super) images: Option<Objects>,
    pub(super) matcher: Option<banyan_abis_client::Client>,
    pub(super) providers: Providers,
}

impl Prerequisites {
    /// Reads their keys and credentials, and contacts nothing.
    pub(super) fn load(config: &NodeConfig, clock: &SharedClock) -> Result<Self, StartError> {
        let matcher =
            (config.abis.as_ref()).map(|it| banyan_abis_client::Client::new(it.options.clone()));
        Ok(Self {
            images: config.images.as_ref().map(|it| it.open()).transpose()?,
            matcher: matcher.transpose()?,
            providers: Providers::open(&config.oidc, config.data_dir(), clock)?,
        })
    }
}

pub(super) fn open_stores(
    config: &NodeConfig,
    first_start: FirstStart,
) -> Result<Stores, StartError> {
    if let Some(warning) = config.master_key().and_then(|it| it.warning()) {
        tracing::warn!("{warning}");
    }
    let mut options = store_options(config);
    // An upgrade must not need a higher limit, so the access store uses only what is left over.
    let spare = i32::try_from(crate::open_files::spare(config)).unwrap_or(i32::MAX);
    let most = options.open_files_max.max(options.access_files_max);
    options.access_files_max = options.access_files_max.saturating_add(spare).min(most);
    open_stores_with(config, first_start, &options)
}

/// Opens a stopped node's stores for a command. A plain directory stays plain.
pub(super) fn open_stopped(config: &NodeConfig) -> Result<Stores, StartError> {
    let mut options = store_options(config);
    if banyan_storage::check_master_key(config.data_dir(), None).is_ok() {
        options.master_key = None;
    }
    open_stores_with(config, FirstStart::Refused, &options)
}

pub(crate) fn store_options(config: &NodeConfig) -> StoreOptions {
    let settings = config.storage();
    StoreOptions {
        block_cache_bytes: settings.block_cache().as_usize(),
        state_write_buffer_bytes: settings.memtable().as_usize(),
        log_tail_bytes: settings.log_tail().as_usize(),
        journal_budget_bytes: settings.journal_max().0,
        background_threads: settings.background_threads(),
        open_files_max: settings.open_files_max(),
        feature_level_max: config.feature_level_max(),
        master_key: config.master_key(),
        compression: settings.compression,
        ..StoreOptions::default()
    }
}

pub(super) fn identity(config: &NodeConfig) -> Identity {
    Identity {
        cluster: config.topology().cluster().to_owned(),
        node: config.node().id().get(),
    }
}

pub(super) fn open_stores_with(
    config: &NodeConfig,
    first_start: FirstStart,
    options: &StoreOptions,
) -> Result<Stores, StartError> {
    if first_start == FirstStart::Permitted {
        config.check_new_directory().map_err(OpenError::Key)?;
    }
    let opened = Stores::open(config.data_dir(), &identity(config), first_start, options);
    opened.map_err(|error| match error {
        OpenError::Identity(IdentityError::NotFormed { .. } | IdentityError::Unfinished { .. }) => {
            StartError::NotFormed {
                config: config.file().to_owned(),
                source: error,
            }
        }
        other => StartError::DataDirectory(other),
    })
}

/// What the configuration says; the rest as the consensus crate has it.
pub(super) fn log_policy(config: &NodeConfig) -> LogPolicy {
    let settings = config.snapshots();
    let (keep_bytes, keep_entries) = (settings.keep_log().0, settings.keep_entries() as u64);
    LogPolicy {
        snapshot_bytes: settings.after_log().0,
        snapshot_entries: settings.after_entries() as u64,
        keep_bytes,
        keep_entries,
        lag_bytes: 2 * keep_bytes,
        lag_entries: 2 * keep_entries,
        ..LogPolicy::default()
    }
}

pub(super) fn timing(config: &NodeConfig) -> Timing {
    let timing = config.topology().timing();
    Timing {
        heartbeat: timing.heartbeat,
        election_min: timing.election_min,
        election_max: timing.election_max,
    }
}

pub(super) fn runtime(name: &'static str, threads: usize) -> Result<Runtime, StartError> {
    Builder::new_multi_thread()
        .worker_threads(threads)
        // For computation and the data directory. Other blocking calls use `banyan_io::blocking`.
        .max_blocking_threads(64)
        .thread_name(name)
        .enable_all()
        .build()
        .map_err(|source| StartError::Threads { runtime: name, source })
}
