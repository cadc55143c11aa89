//! `banyan_operator` as released. Generated and frozen: do not edit.

use super::*;

async_calls! {
    operator::backup::Participants::create(&operator::backup::Participants, &client::Client,
    wire::v1::RunBackupRequest) -> Result<operator::backup::Created, wire::backup::BackupError>;
    operator::backup::Participants::find(&client::Client, &[String]) ->
    Option<operator::backup::Participants>; operator::backup::run_job(&client::Client, &str,
    wire::v1::RunBackupRequest) -> Result<wire::v1::RunBackupResponse, wire::backup::BackupError>;
    operator::cluster::LocalCluster::begin_anew(&mut operator::cluster::LocalCluster, &str,
    &[String]) -> Result<(), operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::copy_of(&mut operator::cluster::LocalCluster, &str) ->
    Result<operator::cluster::Copy, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::cut_off(&operator::cluster::LocalCluster, &[String],
    std::time::Duration) -> Result<(), operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::end_rollback(&mut operator::cluster::LocalCluster, &str) ->
    Result<bool, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::fill_disk(&operator::cluster::LocalCluster, &str) -> Result<(),
    operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::fill_disk_for(&operator::cluster::LocalCluster, &str,
    std::time::Duration) -> Result<(), operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::heal(&operator::cluster::LocalCluster, &[String]) -> Result<(),
    operator::cluster::ClusterError>; operator::cluster::LocalCluster::keep_old_data(&mut
    operator::cluster::LocalCluster, &str) -> Result<(), operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::kill(&mut operator::cluster::LocalCluster, &[String]) ->
    Result<(), operator::cluster::ClusterError>; operator::cluster::LocalCluster::kill_all(&mut
    operator::cluster::LocalCluster) -> Result<(), operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::kill_node(&mut operator::cluster::LocalCluster, &str) ->
    Result<(), operator::cluster::ClusterError>; operator::cluster::LocalCluster::kill_site(&mut
    operator::cluster::LocalCluster, &str) -> Result<(), operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::restore(&mut operator::cluster::LocalCluster,
    std::time::Duration) -> Result<Vec<String>, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::restore_backup(&mut operator::cluster::LocalCluster,
    wire::backup::Source, wire::backup::RestoreOptions) -> Result<wire::backup::Restored,
    wire::backup::BackupError>; operator::cluster::LocalCluster::roll_back(&mut
    operator::cluster::LocalCluster, &str) -> Result<(), operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::slow_disk(&operator::cluster::LocalCluster, &str,
    std::time::Duration, std::time::Duration) -> Result<(), operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::start(operator::cluster::Options) ->
    Result<operator::cluster::LocalCluster, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::start_abis(&operator::cluster::LocalCluster,
    std::time::Duration) -> Result<(), operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::start_in_place(&mut operator::cluster::LocalCluster, &str,
    topology::NodeId) -> Result<(), operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::status(&mut operator::cluster::LocalCluster) ->
    Result<Vec<operator::cluster::NodeState>, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::stop(&mut operator::cluster::LocalCluster, std::time::Duration)
    -> Result<operator::cluster::Stopped, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::stop_abis(&operator::cluster::LocalCluster,
    std::time::Duration) -> bool; operator::cluster::LocalCluster::stop_nodes(&mut
    operator::cluster::LocalCluster, &[String], std::time::Duration) ->
    Result<operator::cluster::Stopped, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::wait_answering(&mut operator::cluster::LocalCluster, &[String],
    std::time::Duration) -> Result<(), operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::wait_applied(&mut operator::cluster::LocalCluster, &[String],
    u64, std::time::Duration) -> Result<(), operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::wait_caught_up(&mut operator::cluster::LocalCluster, &[String],
    std::time::Duration) -> Result<u64, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::wait_leading(&mut operator::cluster::LocalCluster, &str,
    std::time::Duration) -> Result<(), operator::cluster::ClusterError>;
    operator::cluster::access::status_of_all(&client::Client, &[String]) ->
    std::collections::BTreeMap<String, Result<wire::v1::StatusResponse, String>>;
    operator::digest::compare(&client::Client, &[String], std::time::Duration) ->
    Result<operator::digest::Comparison, client::CallError>;
    operator::digest::compare_patiently(&client::Client, &[String], std::time::Duration) ->
    Result<operator::digest::Comparison, client::CallError>; operator::jobs::run(&client::Client,
    &str, &str) -> Result<wire::v1::Job, String>;
}

calls! {
    operator::cluster::Copy::begin_anew(operator::cluster::Copy, &[String]) ->
    Result<operator::cluster::LocalCluster, operator::cluster::ClusterError>;
    operator::cluster::Layout::backup_key(&operator::cluster::Layout) -> std::path::PathBuf;
    operator::cluster::Layout::client_files(&operator::cluster::Layout, &str) ->
    (std::path::PathBuf, std::path::PathBuf);
    operator::cluster::Layout::contexts(&operator::cluster::Layout) -> std::path::PathBuf;
    operator::cluster::Layout::drills(&operator::cluster::Layout) -> std::path::PathBuf;
    operator::cluster::Layout::images(&operator::cluster::Layout, &str) -> std::path::PathBuf;
    operator::cluster::Layout::master_key(&operator::cluster::Layout, &str) -> std::path::PathBuf;
    operator::cluster::Layout::node(&operator::cluster::Layout, &str) -> std::path::PathBuf;
    operator::cluster::Layout::node_config(&operator::cluster::Layout, &str) -> std::path::PathBuf;
    operator::cluster::Layout::node_log(&operator::cluster::Layout, &str) -> std::path::PathBuf;
    operator::cluster::Layout::operator_authority(&operator::cluster::Layout) -> std::path::PathBuf;
    operator::cluster::Layout::pki(&operator::cluster::Layout) -> std::path::PathBuf;
    operator::cluster::Layout::topology(&operator::cluster::Layout) -> std::path::PathBuf;
    operator::cluster::LocalCluster::abis_runs(&operator::cluster::LocalCluster) -> Option<bool>;
    operator::cluster::LocalCluster::add_abis(&mut operator::cluster::LocalCluster) -> Result<(),
    operator::cluster::ClusterError>; operator::cluster::LocalCluster::attach(&std::path::Path) ->
    Result<operator::cluster::LocalCluster, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::centre_everywhere(&operator::cluster::LocalCluster) ->
    Result<client::Client, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::centre_name(&operator::cluster::LocalCluster) -> String;
    operator::cluster::LocalCluster::centre_site(&operator::cluster::LocalCluster) -> String;
    operator::cluster::LocalCluster::citizen(&operator::cluster::LocalCluster, u64) ->
    Result<String, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::client(&operator::cluster::LocalCluster, &str) ->
    Result<client::Client, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::client_through(&operator::cluster::LocalCluster, &str,
    &[&topology::Node]) -> Result<client::Client, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::client_with(&operator::cluster::LocalCluster, &str,
    &[&topology::Node], client::Options) -> Result<client::Client, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::drop_copy(&operator::cluster::LocalCluster) -> Result<(),
    operator::cluster::ClusterError>; operator::cluster::LocalCluster::ended_with(&mut
    operator::cluster::LocalCluster, &str) -> Option<String>;
    operator::cluster::LocalCluster::flip_bit(&operator::cluster::LocalCluster, &str) -> Result<(),
    operator::cluster::ClusterError>; operator::cluster::LocalCluster::for_drills(&std::path::Path)
    -> Result<operator::cluster::LocalCluster, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::has_data_of(&operator::cluster::LocalCluster, &str) -> bool;
    operator::cluster::LocalCluster::layout(&operator::cluster::LocalCluster) ->
    &operator::cluster::Layout;
    operator::cluster::LocalCluster::node_id(&operator::cluster::LocalCluster, &str) ->
    Option<topology::NodeId>;
    operator::cluster::LocalCluster::node_names(&operator::cluster::LocalCluster) -> Vec<String>;
    operator::cluster::LocalCluster::nodes_at(&operator::cluster::LocalCluster, &str) ->
    Result<Vec<String>, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::nodes_left(&operator::cluster::LocalCluster) -> Vec<String>;
    operator::cluster::LocalCluster::operator(&operator::cluster::LocalCluster) ->
    Result<client::Client, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::operator_name(&operator::cluster::LocalCluster) -> String;
    operator::cluster::LocalCluster::pause_node(&operator::cluster::LocalCluster, &str) ->
    Result<(), operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::prepare(&operator::cluster::Options) ->
    Result<operator::cluster::LocalCluster, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::prepare_with(&operator::cluster::Options, bool) ->
    Result<operator::cluster::LocalCluster, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::process_ids(&mut operator::cluster::LocalCluster) ->
    std::collections::BTreeMap<String, i32>;
    operator::cluster::LocalCluster::remote(&std::path::Path) ->
    Result<operator::cluster::LocalCluster, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::repairs(&operator::cluster::LocalCluster, &str) ->
    Option<Vec<u8>>; operator::cluster::LocalCluster::resume_node(&operator::cluster::LocalCluster,
    &str) -> Result<(), operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::reviewer_name(&operator::cluster::LocalCluster) -> String;
    operator::cluster::LocalCluster::running(&mut operator::cluster::LocalCluster) -> Vec<String>;
    operator::cluster::LocalCluster::send_kill(&operator::cluster::LocalCluster, &[String]) ->
    Result<Vec<String>, operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::set_banyand(&mut operator::cluster::LocalCluster,
    &std::path::Path) -> Result<(), operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::start_node(&mut operator::cluster::LocalCluster, &str) ->
    Result<(), operator::cluster::ClusterError>;
    operator::cluster::LocalCluster::topology(&operator::cluster::LocalCluster) ->
    &topology::Topology; operator::cluster::LocalCluster::will_end(&mut
    operator::cluster::LocalCluster, &[String]) -> Result<(), operator::cluster::ClusterError>;
    operator::cluster::access::call_options() -> client::Options;
    operator::cluster::access::connect(&topology::Topology, &std::path::Path, &str,
    &[&topology::Node], client::Options) -> Result<client::Client,
    operator::cluster::access::AccessError>;
    operator::cluster::access::outcome_unknown(&client::CallError) -> bool;
    operator::cluster::access::reason(_) -> String;
    operator::cluster::access::try_again(&client::CallError) -> bool;
    operator::cluster::default_topology() -> &str;
    operator::cluster::find_banyand(Option<&std::path::Path>) -> Result<std::path::PathBuf,
    operator::cluster::BinaryError>; operator::cluster::free_port(&str) ->
    std::io::Result<std::net::TcpListener>; operator::cluster::topology_text(&std::path::Path) ->
    std::io::Result<String>; operator::digest::Comparison::entries(&operator::digest::Comparison) ->
    Option<u64>; operator::digest::Comparison::equal(&operator::digest::Comparison) -> bool;
    operator::digest::Comparison::explain(&operator::digest::Comparison) -> String;
    operator::digest::Comparison::incomplete(&operator::digest::Comparison) -> bool;
    operator::evidence::sign(&std::path::Path, &[&str], &std::path::Path, &std::path::Path) ->
    Result<(), operator::evidence::EvidenceError>; operator::evidence::verify(&std::path::Path,
    &[&str], &std::path::Path, _) -> Result<String, operator::evidence::EvidenceError>;
}

closed_enums! {
    operator::cluster::BinaryError { Given { path: std::path::PathBuf }, NotFound { looked: String }
    } operator::cluster::ClusterError { File { path: std::path::PathBuf, source: std::io::Error },
    Topology { path: std::path::PathBuf, source: topology::TopologyError }, NoCluster { path:
    std::path::PathBuf }, Exists { path: std::path::PathBuf }, StateFile { path: std::path::PathBuf,
    reason: String }, Running { path: std::path::PathBuf, running: usize }, Binary { 0:
    operator::cluster::BinaryError }, Ports { 0: operator::cluster::PortsError }, Pki { 0:
    pki::PkiError }, NoNode { name: String }, NotRunning { node: String }, StillRuns { node: String
    }, NoSite { name: String }, Start { node: String, source: std::io::Error }, Signal { node:
    String, source: std::io::Error }, Ended { node: String, how: String, log: std::path::PathBuf,
    tail: String }, Elapsed { 0: operator::cluster::wait_for::Elapsed }, CatchingUp { 0:
    operator::cluster::wait_for::Elapsed }, Access { 0: operator::cluster::access::AccessError },
    Links { node: String, source: client::CallError }, Disk { node: String, source:
    client::CallError }, Recover { node: String, said: String }, Bootstrap { 0: client::CallError }
    } operator::cluster::Lifetime { WithStarter, Detached } operator::cluster::PortPolicy {
    Topology, Given, Free } operator::cluster::PortsError { Taken { address: String, source:
    std::io::Error }, Topology { 0: topology::TopologyError } }
    operator::cluster::access::AccessError { Unknown { principal: String, known: Vec<String> }, Read
    { path: std::path::PathBuf, source: std::io::Error }, Context { principal: String, faults:
    Vec<client::ContextFault> }, Connect { principal: String, source: client::ConnectError } }
    operator::digest::NodeDigest { Ready { digest: Vec<u8>, entries: u64 }, Unknown { reason: String
    } } operator::evidence::EvidenceError { File { path: std::path::PathBuf, source: std::io::Error
    }, Key { path: std::path::PathBuf, source: _ }, Pem { path: std::path::PathBuf }, Signer { path:
    std::path::PathBuf, source: _ }, NotOperator { path: std::path::PathBuf }, Changed { path:
    std::path::PathBuf } }
}

closed_structs! {
    operator::backup::Created { backup: wire::v1::BackupSummary, repository: String, warnings:
    Vec<String> } operator::cluster::Layout { directory: std::path::PathBuf }
    operator::cluster::NodeState { name: String, site: String, pid: Option<i32>, running: bool,
    status: Result<wire::v1::StatusResponse, String> } operator::cluster::Options { topology:
    std::path::PathBuf, directory: std::path::PathBuf, banyand: Option<std::path::PathBuf>, ports:
    operator::cluster::PortPolicy, lifetime: operator::cluster::Lifetime, extra_config: String,
    particular: std::collections::BTreeMap<String, operator::cluster::Particular>, data_root:
    Option<std::path::PathBuf>, simulated: std::collections::BTreeSet<String>, ready_within:
    std::time::Duration } operator::cluster::Particular { extra_config: String, wrapper:
    Vec<std::ffi::OsString> } operator::cluster::Stopped { late: Vec<String>, ended:
    std::collections::BTreeMap<String, std::process::ExitStatus> }
    operator::cluster::wait_for::Elapsed { what: String, deadline: std::time::Duration, last: String
    } operator::digest::Comparison { position: u64, nodes: std::collections::BTreeMap<String,
    operator::digest::NodeDigest> }
}

implements! {
    [Clone + Copy + Debug + Eq + PartialEq + Send + Sync] operator::cluster::PortPolicy,
    operator::cluster::Lifetime; [Clone + Debug + Default + Eq + PartialEq + Send + Sync]
    operator::cluster::Stopped; [Clone + Debug + Default + Send + Sync]
    operator::cluster::Particular; [Clone + Debug + Display + Error + Send + Sync]
    operator::cluster::wait_for::Elapsed; [Clone + Debug + Eq + PartialEq + Send + Sync]
    operator::digest::NodeDigest; [Clone + Debug + Send + Sync] operator::cluster::Layout,
    operator::cluster::Options, operator::cluster::NodeState, operator::digest::Comparison; [Debug +
    Display + Error + Send + Sync] operator::cluster::ClusterError, operator::cluster::BinaryError,
    operator::cluster::PortsError, operator::evidence::EvidenceError,
    operator::cluster::access::AccessError; [Debug + Send + Serialize + Sync]
    operator::backup::Created; [Debug + Send + Sync] operator::cluster::Copy,
    operator::cluster::LocalCluster; [Send + Sync] operator::backup::Participants;
}

paths! {
    operator::backup { Created, Participants, execute, local, run_job } operator::cluster {
    BinaryError, ClusterError, Copy, Layout, Lifetime, LocalCluster, NodeState, Options, Particular,
    PortPolicy, PortsError, Stopped, default_topology, find_banyand, free_port, topology_text }
    operator::cluster::access { AccessError, call_options, connect, leader, outcome_unknown, reason,
    status_of_all, try_again, until_answered } operator::cluster::wait_for { Elapsed, condition }
    operator::digest { Comparison, NodeDigest, compare, compare_patiently } operator::evidence {
    EvidenceError, sign, verify } operator::jobs { run }
}

readable_structs! {
    operator::backup::Participants { source: String }
}
