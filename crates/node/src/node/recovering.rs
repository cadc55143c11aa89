//! `banyand recover`: a cluster that has lost the majority of its voters for good goes on from this node.

#![expect(
    clippy::disallowed_methods,
    reason = "runs only in a command, not while serving"
)]

use std::collections::BTreeSet;
use std::path::PathBuf;

use banyan_backup::{Recovery, RecoveryFailure, Repository, Settings};
use banyan_consensus::network::probe;
use banyan_consensus::recovery::{self, Remains};
use banyan_domain::{NodeId, Position};
use banyan_storage::Stores;
use banyan_wire::backup::RestoredState;

use super::error::StartError;
use super::opening::{identity, open_stopped, runtime, store_options};
use super::repository::disk_source;
use crate::certificates::PemFiles;
use crate::config::NodeConfig;

/// The data directory of a node that does not run, opened to look at it or to begin the cluster anew.
pub struct Survivor {
    node: NodeId,
    config: NodeConfig,
    stores: Stores,
    /// What it holds.
    pub remains: Remains,
}

/// Why a node cannot be used for it.
#[derive(Debug, thiserror::Error)]
pub enum SurvivorError {
    /// Its data directory cannot be opened, for instance because the node runs.
    #[error(transparent)]
    Open(#[from] StartError),
    /// It holds no cluster, or this node may not go on alone.
    #[error(transparent)]
    Recovery(#[from] recovery::RecoveryError),
    /// The state was taken over from another node, and the log was not cut yet: the power went in between.
    #[error("the state is ahead of the log: start the node once, stop it, and try again")]
    Unfinished,
    /// Somebody was named who is no member.
    #[error("no member is called {name}; there are {}", known.join(", "))]
    NoMember {
        /// As it was typed.
        name: String,
        /// All members.
        known: Vec<String>,
    },
}

impl Survivor {
    /// Opens the data directory of a node. Blocks.
    ///
    /// # Errors
    /// [`SurvivorError`].
    pub fn open(config: &NodeConfig) -> Result<Self, SurvivorError> {
        let stores = open_stopped(config)?;
        Ok(Self {
            node: NodeId(config.node().id().get()),
            config: config.clone(),
            remains: Remains::of(&stores, &stores.state)?,
            stores,
        })
    }

    /// The ids of members, by their names.
    ///
    /// # Errors
    /// [`SurvivorError::NoMember`].
    pub fn ids(&self, names: &[String]) -> Result<BTreeSet<NodeId>, SurvivorError> {
        let members = &self.remains.members;
        let id = |name: &String| {
            let found = members.iter().find(|(_, member)| member.name == *name);
            found
                .map(|(id, _)| *id)
                .ok_or_else(|| SurvivorError::NoMember {
                    name: name.clone(),
                    known: members.values().map(|member| member.name.clone()).collect(),
                })
        };
        names.iter().map(id).collect()
    }

    /// Whether this node may go on without the lost ones. Nothing is changed.
    ///
    /// # Errors
    /// [`SurvivorError::Recovery`].
    pub fn judge(&self, lost: &BTreeSet<NodeId>) -> Result<(), SurvivorError> {
        let applied = self.remains.applied.map(|applied| applied.index);
        if applied > Some(self.remains.last.index) {
            return Err(SurvivorError::Unfinished);
        }
        Ok(self.remains.judge(self.node, lost)?)
    }

    /// Lets go of the data directory.
    pub fn close(self) {
        let closed = self.stores.closed();
        drop(self.stores);
        // A process that ends before would tear RocksDB down under databases that are still closing.
        let _ = closed.wait(super::assembly::STORES_CLOSE_MAX);
    }

    /// Recovers from this node. Returns where the new incarnation begins, and the report. Blocks.
    ///
    /// # Errors
    /// A [`SurvivorError`], or a `BackupError` about the other sources.
    pub fn recover(
        &self,
        lost: &BTreeSet<NodeId>,
        options: &RecoveryOptions,
    ) -> anyhow::Result<(Position, RestoredState)> {
        self.judge(lost)?;
        let Self {
            config,
            stores,
            remains,
            ..
        } = self;
        let disks = options.disks.iter().map(|path| disk_source(config, path));
        let disks = disks.collect::<Result<Vec<_>, _>>()?;
        let runtime = runtime("recovery", 2).map_err(SurvivorError::from)?;
        let others = remains.members.values().filter(|it| it.node != self.node);
        // Without certificates, the report lists every other member as unread.
        let running = PemFiles::read(config.tls()).peer_tls().map(|tls| {
            let cluster = config.topology().cluster().to_owned();
            runtime.block_on(probe(cluster, tls, others.cloned().collect()))
        });
        let recovery = Recovery {
            stores,
            options: &store_options(config),
            identity: &identity(config),
            remains,
            lost,
            repository: repository_of(config.backup.as_ref(), stores),
            disks: &disks,
            running: &running.unwrap_or_default(),
            discard_later: options.discard_later,
            dry_run: options.dry_run,
        };
        runtime.block_on(recovery.run()).map_err(|it| match it {
            RecoveryFailure::Membership(error) => SurvivorError::from(error).into(),
            RecoveryFailure::Source(error) => error.into(),
        })
    }
}

/// The options of `banyand recover`.
#[derive(Debug, Default)]
pub struct RecoveryOptions {
    /// Other surviving data directories, or the configuration files of their nodes.
    pub disks: Vec<PathBuf>,
    /// Continue from this node's own log, although another source has more.
    pub discard_later: bool,
    /// Only report.
    pub dry_run: bool,
}

fn repository_of(settings: Option<&Settings>, stores: &Stores) -> Result<Repository, String> {
    if stores.is_test_copy() {
        return Err("a test copy has none".into());
    }
    let settings = settings.ok_or("this node has no [backup] section")?;
    let target = settings
        .stored_target(stores)
        .map_err(|it| it.to_string())?;
    let target = target.ok_or("this node knows of no repository")?;
    Repository::open(target, &settings.key_file).map_err(|it| it.to_string())
}
