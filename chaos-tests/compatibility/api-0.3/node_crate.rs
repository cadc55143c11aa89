//! `banyan_node` as released. Generated and frozen: do not edit.

use super::*;

async_calls! {
    node::edge::http::serve_plain(node::edge::http::HttpParts, _, _) -> std::io::Result<()>;
    node::edge::http::serve_tls(node::edge::http::HttpParts, _, _) -> ();
}

calls! {
    node::certificates::Certificates::expiries(&node::certificates::Certificates) -> Vec<(&str,
    i64)>; node::certificates::Certificates::reload(&node::certificates::Certificates) -> Result<(),
    node::edge::tls::TlsError>; node::config::ByteCount::as_usize(node::config::ByteCount) -> usize;
    node::config::ByteCount::mebibytes(u64) -> node::config::ByteCount;
    node::config::Endpoints::client(&node::config::Endpoints) -> &str;
    node::config::Endpoints::health(&node::config::Endpoints) -> std::net::SocketAddr;
    node::config::Endpoints::http(&node::config::Endpoints) -> &str;
    node::config::Endpoints::peer(&node::config::Endpoints) -> &str;
    node::config::Limits::connections_max(&node::config::Limits) -> usize;
    node::config::Limits::drain_deadline(&node::config::Limits) -> std::time::Duration;
    node::config::Limits::request_deadline_max(&node::config::Limits) -> std::time::Duration;
    node::config::Limits::requests_in_flight_max(&node::config::Limits) -> usize;
    node::config::Limits::scan_idle_max(&node::config::Limits) -> std::time::Duration;
    node::config::Limits::scan_total_max(&node::config::Limits) -> std::time::Duration;
    node::config::LogSettings::format(&node::config::LogSettings) -> node::config::LogFormat;
    node::config::LogSettings::level(&node::config::LogSettings) -> _;
    node::config::LogSettings::new(node::config::LogFormat, _) -> node::config::LogSettings;
    node::config::NodeConfig::cut_links(&node::config::NodeConfig) -> bool;
    node::config::NodeConfig::data_dir(&node::config::NodeConfig) -> &std::path::Path;
    node::config::NodeConfig::disturb_disk(&node::config::NodeConfig) -> bool;
    node::config::NodeConfig::endpoints(&node::config::NodeConfig) -> &node::config::Endpoints;
    node::config::NodeConfig::feature_level_max(&node::config::NodeConfig) -> domain::FeatureLevel;
    node::config::NodeConfig::file(&node::config::NodeConfig) -> &std::path::Path;
    node::config::NodeConfig::limits(&node::config::NodeConfig) -> &node::config::Limits;
    node::config::NodeConfig::load(&std::path::Path) -> Result<node::config::Loaded,
    node::config::LoadError>; node::config::NodeConfig::log(&node::config::NodeConfig) ->
    &node::config::LogSettings; node::config::NodeConfig::master_key(&node::config::NodeConfig) ->
    Option<std::sync::Arc<_>>; node::config::NodeConfig::node(&node::config::NodeConfig) ->
    &topology::Node; node::config::NodeConfig::numbers_per_day(&node::config::NodeConfig) -> usize;
    node::config::NodeConfig::parse(&std::path::Path, &str) -> Result<node::config::Loaded,
    node::config::LoadError>; node::config::NodeConfig::runtime(&node::config::NodeConfig) ->
    &node::config::RuntimeSettings; node::config::NodeConfig::site(&node::config::NodeConfig) ->
    &topology::Site; node::config::NodeConfig::snapshots(&node::config::NodeConfig) ->
    &node::config::SnapshotSettings; node::config::NodeConfig::storage(&node::config::NodeConfig) ->
    &node::config::StorageSettings; node::config::NodeConfig::tls(&node::config::NodeConfig) ->
    &node::config::TlsFiles; node::config::NodeConfig::to_json(&node::config::NodeConfig) -> _;
    node::config::NodeConfig::to_lines(&node::config::NodeConfig) -> String;
    node::config::NodeConfig::topology(&node::config::NodeConfig) -> &topology::Topology;
    node::config::NodeConfig::topology_file(&node::config::NodeConfig) -> &std::path::Path;
    node::config::RuntimeSettings::edge_threads(&node::config::RuntimeSettings) -> usize;
    node::config::RuntimeSettings::raft_threads(&node::config::RuntimeSettings) -> usize;
    node::config::SnapshotSettings::after_entries(&node::config::SnapshotSettings) -> usize;
    node::config::SnapshotSettings::after_log(&node::config::SnapshotSettings) ->
    node::config::ByteCount;
    node::config::SnapshotSettings::keep_entries(&node::config::SnapshotSettings) -> usize;
    node::config::SnapshotSettings::keep_log(&node::config::SnapshotSettings) ->
    node::config::ByteCount;
    node::config::SnapshotSettings::send_rate(&node::config::SnapshotSettings) ->
    Option<std::num::NonZeroU64>;
    node::config::StorageSettings::background_threads(&node::config::StorageSettings) -> u32;
    node::config::StorageSettings::block_cache(&node::config::StorageSettings) ->
    node::config::ByteCount;
    node::config::StorageSettings::disk_reserve(&node::config::StorageSettings) ->
    Option<node::config::ByteCount>;
    node::config::StorageSettings::journal_max(&node::config::StorageSettings) ->
    node::config::ByteCount; node::config::StorageSettings::log_tail(&node::config::StorageSettings)
    -> node::config::ByteCount;
    node::config::StorageSettings::memtable(&node::config::StorageSettings) ->
    node::config::ByteCount;
    node::config::StorageSettings::open_files_max(&node::config::StorageSettings) -> i32;
    node::config::TlsFiles::client_ca(&node::config::TlsFiles) -> &std::path::Path;
    node::config::TlsFiles::crl(&node::config::TlsFiles) -> std::path::PathBuf;
    node::config::TlsFiles::dir(&node::config::TlsFiles) -> &std::path::Path;
    node::config::TlsFiles::operator_ca(&node::config::TlsFiles) -> &std::path::Path;
    node::config::TlsFiles::peer_ca(&node::config::TlsFiles) -> &std::path::Path;
    node::config::TlsFiles::peer_certificate(&node::config::TlsFiles) -> &std::path::Path;
    node::config::TlsFiles::peer_key(&node::config::TlsFiles) -> &std::path::Path;
    node::config::TlsFiles::server_certificate(&node::config::TlsFiles) -> &std::path::Path;
    node::config::TlsFiles::server_key(&node::config::TlsFiles) -> &std::path::Path;
    node::config::check_file(&std::path::Path) -> Result<node::config::CheckReport,
    node::config::LoadError>; node::config::check_keys(&node::config::NodeConfig) ->
    node::config::KeyReport; node::edge::authorisation::find(&[service::operation::Row], &str) ->
    Option<&service::operation::Row>;
    node::edge::authority::Authorities::authenticate(&node::edge::authority::Authorities,
    Option<&[_]>) -> Result<service::Authenticated, node::edge::authority::IdentityFault>;
    node::edge::authority::Authorities::authenticate_forwarded(&node::edge::authority::Authorities,
    _, domain::NodeId, i64) -> Result<service::Authenticated, node::edge::authority::IdentityFault>;
    node::edge::authority::Authorities::new(String, domain::NodeId, Vec<_>, Vec<_>) ->
    std::sync::Arc<node::edge::authority::Authorities>;
    node::edge::authority::IdentityFault::label(node::edge::authority::IdentityFault) -> &str;
    node::edge::gate::identity_detail(node::edge::authority::IdentityFault) ->
    wire::v1::ErrorDetail; node::edge::tls::EdgeTls::authorities(&node::edge::tls::EdgeTls, &str,
    domain::NodeId) -> std::sync::Arc<node::edge::authority::Authorities>;
    node::edge::tls::EdgeTls::load(&node::config::TlsFiles) -> Result<node::edge::tls::EdgeTls,
    node::edge::tls::TlsError>; node::edge::tls::EdgeTls::server(&node::edge::tls::EdgeTls,
    node::edge::tls::ClientCertificate, &[u8]) -> Result<std::sync::Arc<_>,
    node::edge::tls::TlsError>; node::hardening::forbid_core_dumps() -> Result<(),
    node::hardening::HardenError>; node::logging::chain(_) -> String; node::logging::filter(_) -> _;
    node::logging::start(&node::config::LogSettings) -> Result<(), _>;
    node::master_key::create(&node::config::NodeConfig) -> Result<String, String>;
    node::node::Added::settled(node::node::Added) -> Result<wire::v1::SubmitBatchResponse,
    storage::Fault>; node::node::Listeners::bind(&node::config::NodeConfig) ->
    Result<node::node::Listeners, node::node::StartError>; node::node::Loading::add(&mut
    node::node::Loading, &wire::v1::SubmitBatchRequest) -> std::io::Result<node::node::Added>;
    node::node::Loading::close(node::node::Loading) -> (); node::node::Loading::finish(&mut
    node::node::Loading) -> Result<domain::Position, node::node::LoadingError>;
    node::node::Loading::id(&node::node::Loading) -> &str;
    node::node::Loading::open(&node::config::NodeConfig, &str) -> Result<node::node::Loading,
    node::node::LoadingError>; node::node::Loading::state(&node::node::Loading) ->
    storage::StateStore; node::node::Node::certificates(&node::node::Node) ->
    &node::certificates::Certificates; node::node::Node::links(&node::node::Node) ->
    Option<consensus::network::Links>; node::node::Node::readiness(&node::node::Node) ->
    &node::readiness::Readiness; node::node::Node::service(&node::node::Node) ->
    Option<&service::Service>; node::node::Node::start(node::config::NodeConfig,
    node::node::Listeners, Vec<String>, storage::FirstStart) -> Result<node::node::Node,
    node::node::StartError>; node::node::Node::start_with(node::config::NodeConfig,
    node::node::Listeners, Vec<String>, storage::FirstStart, consensus::RawValues) ->
    Result<node::node::Node, node::node::StartError>; node::node::Node::stop(node::node::Node) ->
    bool; node::node::Node::stores(&node::node::Node) -> &storage::Stores;
    node::node::Survivor::begin_anew(&node::node::Survivor,
    &std::collections::BTreeSet<domain::NodeId>) -> Result<domain::Position,
    node::node::SurvivorError>; node::node::Survivor::close(node::node::Survivor) -> ();
    node::node::Survivor::ids(&node::node::Survivor, &[String]) ->
    Result<std::collections::BTreeSet<domain::NodeId>, node::node::SurvivorError>;
    node::node::Survivor::judge(&node::node::Survivor, &std::collections::BTreeSet<domain::NodeId>)
    -> Result<(), node::node::SurvivorError>; node::node::Survivor::open(&node::config::NodeConfig)
    -> Result<node::node::Survivor, node::node::SurvivorError>;
    node::node::outbox::adopt(&node::config::NodeConfig, Vec<wire::internal_v1::StoredOutboxItem>)
    -> _; node::node::outbox::read(&node::config::NodeConfig, &std::path::Path, bool) ->
    Result<Vec<wire::internal_v1::StoredOutboxItem>, node::node::StartError>;
    node::node::run_backup_action(&str) -> Result<_, wire::backup::BackupError>;
    node::open_files::allow(u64) -> Result<(), node::open_files::OpenFilesError>;
    node::open_files::needed(&node::config::NodeConfig) -> u64; node::program::exit_code(&str, _) ->
    std::process::ExitCode; node::program::fail_at_once(&str, _) -> _;
    node::program::first_start(bool) -> storage::FirstStart;
    node::program::harden(&node::config::NodeConfig) -> _; node::program::hide_files() -> ();
    node::program::run(&std::path::Path, storage::FirstStart, consensus::RawValues) -> _;
    node::readiness::Readiness::alive(&node::readiness::Readiness) -> Result<(), &str>;
    node::readiness::Readiness::ready(&node::readiness::Readiness) ->
    Result<node::readiness::Serves, &str>;
    node::readiness::Readiness::set_fault(&node::readiness::Readiness, &str) -> ();
    node::readiness::Readiness::set_stopping(&node::readiness::Readiness) -> ();
    node::services::RawValuesService::new(std::sync::Arc<service::ServiceParts>) ->
    node::services::RawValuesService;
}

closed_enums! {
    node::config::LoadError { Unreadable { path: std::path::PathBuf, source: std::io::Error },
    Malformed { path: std::path::PathBuf, message: String }, Faulty { path: std::path::PathBuf,
    faults: node::config::ConfigFaults, unknown_keys: Vec<String> } } node::config::LogFormat {
    Human, Json } node::edge::authority::IdentityFault { Missing, Malformed, UnknownAuthority,
    NoIdentity, OtherCluster, NotValid, WrongAuthority, Revoked } node::edge::grpc::GrpcError {
    Reflection { 0: _ }, Descriptors { 0: _ }, Server { 0: _ } } node::edge::tls::ClientCertificate
    { Required, Optional } node::edge::tls::TlsError { Unreadable { what: &str, path:
    std::path::PathBuf, source: _ }, Empty { path: std::path::PathBuf }, Refused { path:
    std::path::PathBuf, source: _ }, Roots { path: std::path::PathBuf, source: _ }, Peer { path:
    std::path::PathBuf, source: consensus::network::TlsError }, Expired { path: std::path::PathBuf,
    date: String }, NotYetValid { path: std::path::PathBuf, date: String } }
    node::hardening::HardenError { CoreLimit { 0: _ }, Dumpable { 0: _ } } node::node::ExamineError
    { Open { 0: node::node::StartError }, Store { 0: storage::Fault }, Notes { 0: std::io::Error },
    Record { 0: domain::ViewFault } } node::node::LoadingError { Open { 0: node::node::StartError },
    NotFirst { first: String }, Load { 0: consensus::loading::LoadError }, OtherContent, Mark { 0:
    std::io::Error }, Name { 0: String } } node::node::StartError { Certificates { 0:
    node::edge::tls::TlsError }, Images { 0: objects::OpenError }, Oidc { 0: oidc::ProviderError },
    Listen { edge: &str, address: String, source: std::io::Error }, DataDirectory { 0:
    storage::OpenError }, NotFormed { config: std::path::PathBuf, source: storage::OpenError },
    Threads { runtime: &str, source: std::io::Error }, Loaded { 0: consensus::loading::LoadError },
    Consensus { 0: consensus::StartError }, Matcher { 0: abis_client::SetupError } }
    node::node::SurvivorError { Open { 0: node::node::StartError }, Recovery { 0:
    consensus::recovery::RecoveryError }, Unfinished, NoMember { name: String, known: Vec<String> }
    } node::open_files::OpenFilesError { TooFew { allowed: u64, needed: u64 }, System { 0: _ } }
}

closed_structs! {
    node::config::ByteCount { 0: u64 } node::config::CheckReport { kind: &str, faults: Vec<String> }
    node::config::ConfigFault { key: String, value: Option<String>, rule: String }
    node::config::ConfigFaults { 0: Vec<node::config::ConfigFault> } node::config::KeyReport {
    faults: Vec<String>, warnings: Vec<String> } node::config::Loaded { config:
    node::config::NodeConfig, unknown_keys: Vec<String> } node::edge::acceptor::Peer { 0:
    Result<std::sync::Arc<service::Authenticated>, node::edge::authority::IdentityFault> }
    node::edge::gate::Caller { 0: std::sync::Arc<service::Authenticated> }
    node::edge::gate::GateLayer { 0: std::sync::Arc<service::pipeline::admission::Gate> }
    node::edge::http::HttpParts { metrics: std::sync::Arc<service::metrics::Metrics>, refresh:
    std::sync::Arc<_>, readiness: std::sync::Arc<node::readiness::Readiness>, clock:
    service::clock::SharedClock } node::node::Ended { cause: String, applied:
    Option<domain::Position> } node::node::Listeners { peer: std::net::TcpListener, client:
    std::net::TcpListener, http: std::net::TcpListener, health: std::net::TcpListener }
    node::readiness::Serves { role: &str, linearizable_reads: bool, writes: bool }
}

implements! {
    [Clone + Copy + Debug + Display + Eq + Error + PartialEq + Send + Sync]
    node::edge::authority::IdentityFault; [Clone + Copy + Debug + Display + Eq + Ord + PartialEq +
    Send + Sync] node::config::ByteCount; [Clone + Copy + Debug + Eq + PartialEq + Send + Sync]
    node::config::Limits, node::config::LogFormat, node::config::RuntimeSettings,
    node::config::SnapshotSettings, node::config::StorageSettings, node::readiness::Serves,
    node::edge::tls::ClientCertificate; [Clone + Debug + Display + Eq + PartialEq + Send + Sync]
    node::config::ConfigFault, node::config::ConfigFaults; [Clone + Debug + Display + Send + Sync]
    node::node::Ended; [Clone + Debug + Eq + PartialEq + Send + Sync] node::config::CheckReport,
    node::config::Endpoints, node::config::LogSettings, node::config::TlsFiles; [Clone + Debug +
    Send + Sync] node::config::Loaded, node::config::NodeConfig, node::edge::acceptor::Peer,
    node::edge::gate::Caller; [Clone + Send + Sync] node::services::AdminService,
    node::services::RawValuesService, node::services::RegistryService, node::edge::gate::GateLayer,
    node::edge::http::HttpParts; [Debug + Default + Send + Sync] node::config::KeyReport,
    node::readiness::Readiness; [Debug + Display + Error + Send + Sync] node::config::LoadError,
    node::hardening::HardenError, node::node::StartError, node::node::ExamineError,
    node::node::LoadingError, node::node::SurvivorError, node::open_files::OpenFilesError,
    node::edge::grpc::GrpcError, node::edge::tls::TlsError; [Debug + Send + Sync]
    node::node::Listeners, node::edge::authority::Authorities, node::edge::tls::EdgeTls; [Send +
    Sync] node::certificates::Certificates, node::node::Node, node::node::Added,
    node::node::Loading, node::node::Survivor;
}

items! {
    node::VERSION: &str; node::edge::acceptor::HANDSHAKES_MAX: usize;
    node::edge::authorisation::GRPC: &[service::operation::Row]; node::edge::authorisation::HTTP:
    &[service::operation::Row]; node::edge::authorisation::RAW_VALUES: &[service::operation::Row];
    node::program::exit::CERTIFICATES: u8; node::program::exit::CONFIGURATION: u8;
    node::program::exit::DATA_DIRECTORY: u8; node::program::exit::ENCRYPTION_KEY: u8;
    node::program::exit::FAILED: u8; node::program::exit::FAULT: u8; node::program::exit::LISTEN:
    u8; node::program::exit::SECOND_SIGNAL: u8; node::program::exit::USAGE: u8;
}

paths! {
    node { VERSION, clock, metrics } node::certificates { Certificates } node::config { ByteCount,
    CheckReport, ConfigFault, ConfigFaults, Endpoints, KeyReport, Limits, LoadError, Loaded,
    LogFormat, LogSettings, NodeConfig, RuntimeSettings, SnapshotSettings, StorageSettings,
    TlsFiles, check_file, check_keys } node::edge::acceptor { AcceptorOptions, Connection,
    HANDSHAKES_MAX, Peer, accept_connections } node::edge::authorisation { Access, Effect, GRPC,
    HTTP, RAW_VALUES, Row, find } node::edge::authority { Authenticated, Authorities, IdentityFault
    } node::edge::forwarded { Forwarded } node::edge::gate { AnswerBy, Caller, Gate, GateLayer,
    Gated, Held, Pass, Room, identity_detail, timed_out } node::edge::grpc { AdminService,
    GrpcError, GrpcParts, MESSAGE_BYTES_MAX, RawValuesService, RegistryService, serve }
    node::edge::http { HttpParts, serve_plain, serve_tls } node::edge::places { Counted, Counter,
    Place, Places } node::edge::tls { ClientCertificate, EdgeTls, TlsError } node::hardening {
    HardenError, forbid_core_dumps } node::logging { chain, filter, start, subscriber }
    node::master_key { create } node::node { Added, Ended, ExamineError, Listeners, Loading,
    LoadingError, Node, NodeConsensus, RawValues, StartError, Survivor, SurvivorError, examine,
    planned_members, run_backup_action } node::node::outbox { adopt, read } node::open_files {
    OpenFilesError, allow, needed } node::program { FirstStart, RawValues, exit_code, fail_at_once,
    first_start, harden, hide_files, run } node::program::exit { CERTIFICATES, CONFIGURATION,
    DATA_DIRECTORY, ENCRYPTION_KEY, FAILED, FAULT, LISTEN, SECOND_SIGNAL, USAGE } node::readiness {
    Readiness, Serves } node::services { AdminService, Allotments, Drills, Forwarded, HeldScans,
    NodeFacts, RawValuesService, RegistryService, ServiceParts, Verifications }
}

readable_structs! {
    node::node::Added { commands: usize } node::node::Survivor { remains:
    consensus::recovery::Remains }
}
