//! `banyan_backup` as released. Generated and frozen: do not edit.

use super::*;

async_calls! {
    backup::Agent::archive(&backup::Agent, bool) -> Result<(), wire::backup::BackupError>;
    backup::Agent::last_backup_ms(&std::sync::Arc<backup::Agent>) -> Result<Option<i64>, String>;
    backup::Agent::poll(&std::sync::Arc<backup::Agent>, &wire::v1::RunBackupRequest) ->
    wire::v1::RunBackupResponse; backup::Agent::stop(&backup::Agent) -> ();
    backup::Repository::list(&backup::Repository) -> Result<wire::backup::Catalogue,
    wire::backup::BackupError>; backup::Repository::merge(&backup::Repository) -> Result<usize,
    wire::backup::BackupError>; backup::Repository::prune(&backup::Repository, usize, bool) ->
    Result<wire::backup::Pruned, wire::backup::BackupError>;
    backup::Repository::rekey(&backup::Repository, &std::path::Path, bool) ->
    Result<wire::backup::Rekeyed, wire::backup::BackupError>;
    backup::Repository::release_locks(&backup::Repository) -> ();
    backup::Repository::restore(&backup::Repository, &[backup::Destination],
    &wire::backup::RestoreOptions) -> Result<wire::backup::Restored, wire::backup::BackupError>;
    backup::Repository::restore_in(&backup::Repository, &backup::Surroundings,
    &[backup::Destination], &wire::backup::RestoreOptions) -> Result<wire::backup::Restored,
    wire::backup::BackupError>; backup::Repository::verify(&backup::Repository, Option<&str>) ->
    Result<wire::backup::Catalogue, wire::backup::BackupError>;
    backup::with_records(wire::internal_v1::AccessSegment, Option<&objects::Objects>) ->
    Result<wire::internal_v1::AccessSegment, storage::ChainError>;
}

calls! {
    backup::Agent::archive_round(&backup::Agent, bool) -> _;
    backup::Agent::back_up_if_due(&backup::Agent, bool) -> _;
    backup::Agent::backup_age(&backup::Agent) -> f64; backup::Agent::interval(&backup::Agent) ->
    std::time::Duration; backup::Agent::is_restoring_access(&backup::Agent) -> bool;
    backup::Agent::lag(&backup::Agent) -> [f64; 2]; backup::Agent::merge(&backup::Agent, bool) -> _;
    backup::Agent::new(backup::Replica, backup::Settings, backup::Schedule, _) ->
    std::sync::Arc<backup::Agent>; backup::Agent::prune_expired(&backup::Agent, bool) -> _;
    backup::Agent::restore_access(&backup::Agent, bool) -> _;
    backup::Agent::schedule(&backup::Agent) -> backup::Schedule;
    backup::Agent::start(backup::Replica, backup::Settings, _) -> std::sync::Arc<backup::Agent>;
    backup::Agent::status(&backup::Agent) -> backup::BackupStatus;
    backup::Agent::survey(&backup::Agent, bool) -> _; backup::Agent::verify_if_due(&backup::Agent,
    bool) -> _; backup::Repository::open(wire::v1::BackupTarget, &std::path::Path) ->
    Result<backup::Repository, wire::backup::BackupError>;
    backup::Settings::check(&backup::Settings) -> Result<(), wire::backup::BackupError>;
    backup::Settings::complete(&backup::Settings, &wire::v1::BackupTarget) ->
    wire::v1::BackupTarget;
}

closed_structs! {
    backup::Destination { name: String, identity: storage::Identity, directory: std::path::PathBuf,
    options: storage::StoreOptions, members: Option<std::collections::BTreeMap<domain::NodeId,
    consensus::Member>>, images: Option<objects::Objects> } backup::Replica { cluster: String, name:
    String, id: domain::NodeId, voter: bool, consensus: consensus::Consensus, stores:
    storage::Stores, images: Option<objects::Objects> } backup::Settings { key_file:
    std::path::PathBuf, target: wire::v1::BackupTarget, interval: std::time::Duration }
}

implements! {
    [Clone + Copy + Debug + Default + Send + Sync] backup::Schedule; [Clone + Debug + Default + Send
    + Sync] backup::BackupStatus, backup::Settings; [Clone + Send + Sync] backup::Repository;
    [Default + Send + Sync] backup::Surroundings; [Send + Sync] backup::Agent, backup::Replica,
    backup::Destination;
}

paths! {
    backup { Agent, BackupStatus, Destination, Replica, Repository, Schedule, Settings,
    Surroundings, with_records }
}

readable_structs! {
    backup::BackupStatus { repository: String, newest_ms: Option<i64>, conflict: Option<String>,
    damage: Option<String>, stale: Option<String>, stalled: Option<String> } backup::Schedule {
    every: std::time::Duration, verify_every: std::time::Duration, max_age: std::time::Duration,
    keep: usize } backup::Surroundings { probe: Option<Box<_>>, reads_repository: bool }
}
