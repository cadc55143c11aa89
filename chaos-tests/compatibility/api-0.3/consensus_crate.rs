//! `banyan_consensus` as released. Generated and frozen: do not edit.

use super::*;

async_calls! {
    consensus::restore::begin(&storage::Stores, domain::NodeId,
    &std::collections::BTreeMap<domain::NodeId, consensus::Member>, u64) -> Result<domain::Position,
    consensus::loading::LoadError>; consensus::restore::replay(&storage::StateStore,
    Vec<storage::LogRecord>) -> std::io::Result<()>;
}

calls! {
    consensus::Admission::admit(&consensus::Admission, consensus::Peer, _) -> Result<(), _>;
    consensus::Admission::admit_snapshot(&consensus::Admission, consensus::Peer, _, _) -> Result<(),
    _>; consensus::Admission::links(&consensus::Admission) -> consensus::network::Links;
    consensus::Admission::refusals(&consensus::Admission) -> consensus::network::Refusals;
    consensus::Comparison::of(&consensus::Status, &std::collections::BTreeMap<domain::NodeId, _>) ->
    consensus::Comparison; consensus::Donors::among(consensus::Voters) -> consensus::Donors;
    consensus::Donors::note(&consensus::Donors, u64, u64, Result<(), consensus::Cause>) -> ();
    consensus::FreshAsOf::forget(&consensus::FreshAsOf) -> ();
    consensus::Incarnation::get(&consensus::Incarnation) -> u64;
    consensus::LogFloor::is_above(&consensus::LogFloor, Option<u64>) -> bool;
    consensus::LogFloor::of_stream(&consensus::LogFloor) -> consensus::StreamFloor;
    consensus::LogFloor::raise_above(&consensus::LogFloor, u64) -> ();
    consensus::LogSize::appended(&consensus::LogSize, u64, u64) -> ();
    consensus::LogSize::bytes_after(&consensus::LogSize, Option<u64>) -> u64;
    consensus::LogSize::purge_to_keep(&consensus::LogSize, u64) -> Option<u64>;
    consensus::LogSize::purged_through(&consensus::LogSize, u64) -> ();
    consensus::LogSize::truncated_after(&consensus::LogSize, Option<u64>) -> ();
    consensus::Payload::bytes(&consensus::Payload) -> _;
    consensus::Payload::into_bytes(consensus::Payload) -> _; consensus::Payload::new(_) ->
    consensus::Payload; consensus::Retired::contains(&consensus::Retired, domain::NodeId) -> bool;
    consensus::RetryHint::adjust(&mut consensus::RetryHint, usize, usize) -> ();
    consensus::RetryHint::draw(&mut consensus::RetryHint) -> std::time::Duration;
    consensus::Role::name(consensus::Role) -> &str; consensus::Status::joint(&consensus::Status) ->
    bool; consensus::Status::leader_member(&consensus::Status) -> Option<&consensus::Member>;
    consensus::Status::updated_member(&consensus::Status, &consensus::Member) ->
    Result<Option<consensus::Member>, consensus::MemberChangeError>;
    consensus::Status::voters_after(&consensus::Status, &std::collections::BTreeSet<domain::NodeId>,
    &std::collections::BTreeSet<domain::NodeId>) -> std::collections::BTreeSet<domain::NodeId>;
    consensus::Timing::heartbeat_timeout(consensus::Timing) -> std::time::Duration;
    consensus::Timing::millis(u64, u64, u64) -> consensus::Timing; consensus::members_of(&[u8]) ->
    Option<std::collections::BTreeSet<u64>>;
    consensus::network::Pacer::skips_heartbeat(&consensus::network::Pacer, u64) -> bool;
    consensus::network::PeerConfig::new(&consensus::PeerTls) ->
    Result<std::sync::Arc<consensus::network::PeerConfig>, consensus::network::TlsError>;
    consensus::network::PeerConfig::verify(&consensus::network::PeerConfig, &[_], _) -> Result<(),
    _>; consensus::network::Refusals::count(&consensus::network::Refusals) -> u64;
    consensus::network::Trust::clients(&consensus::network::Trust) -> _;
    consensus::network::Trust::new(&[_], &[_]) -> Result<consensus::network::Trust, _>;
    consensus::network::Trust::revoked(&consensus::network::Trust) -> io::revocation::Revoked;
    consensus::network::check_own(&consensus::PeerTls, &str, u64) -> Result<(),
    consensus::network::TlsError>; consensus::network::connections_max(usize) -> usize;
    consensus::network::identity_of_certificate(&[u8]) -> Result<wire::identity::Identity,
    consensus::network::TlsError>; consensus::network::probe(String, consensus::PeerTls,
    Vec<consensus::Member>) -> _; consensus::production::serve_peers(consensus::Consensus, _,
    Option<std::sync::Arc<_>>, _) -> _; consensus::production::start(consensus::StartOptions) -> _;
    consensus::recovery::Remains::judge(&consensus::recovery::Remains, domain::NodeId,
    &std::collections::BTreeSet<domain::NodeId>) -> Result<(), consensus::recovery::RecoveryError>;
    consensus::repair::refill(&storage::Stores, (&str, domain::NodeId), consensus::PeerTls,
    &consensus::Member) -> _; consensus::restore::hash_of(&storage::LogRecord) -> [u8; 32];
    consensus::restore::incarnation_of(&[u8]) -> std::io::Result<u64>;
    consensus::settings::raft_config(&str, consensus::Timing) -> Result<_,
    consensus::settings::SettingsError>; consensus::voter_sets_of(&[u8]) ->
    Option<Vec<std::collections::BTreeSet<u64>>>;
}

closed_enums! {
    consensus::BarrierError { Unconfirmed { 0: String }, Behind { applied: u64, barrier: u64 },
    Overloaded, Stopped } consensus::BootstrapError { NotLeader { leader: Option<consensus::Member>
    }, NotAVoter { node: u64, voters: std::collections::BTreeSet<u64> }, TimedOut, Refused { 0:
    String }, Stopped } consensus::Cause { Busy, Partly, Failed } consensus::ClockVerdict { Agreed,
    Doubtful, Outvoted, Unheard } consensus::DiskSpace { Enough, Low, Full } consensus::Failure {
    Storage { 0: String }, Panicked } consensus::MemberChange { Add { 0: consensus::Member }, Voters
    { promote: std::collections::BTreeSet<domain::NodeId>, demote:
    std::collections::BTreeSet<domain::NodeId> }, Remove { 0: domain::NodeId }, Update { 0:
    consensus::Member } } consensus::MemberChangeError { NotLeader { leader:
    Option<consensus::Member> }, UnderWay, Unconfirmed, Retired { 0: domain::NodeId }, Differs {
    node: domain::NodeId, what: &str }, Taken { node: domain::NodeId, what: &str }, NotAMember { 0:
    domain::NodeId }, Both { 0: domain::NodeId }, NoVoters, Votes { 0: domain::NodeId }, Silent { 0:
    domain::NodeId }, Behind { node: domain::NodeId, entries: u64 }, TimedOut, LeadershipLost,
    Refused { 0: String }, Stopped } consensus::PayloadFault { Undecodable { index: u64, source: _
    }, UnknownKind { index: u64 }, UnknownVersion { index: u64, version: u32 }, Unparsable { index:
    u64, ordinal: usize }, Membership { index: u64, source: _ } } consensus::ProposeError {
    NotLeader { leader: Option<consensus::Member> }, NoQuorum { retry_after: std::time::Duration },
    ClockSkewed { retry_after: std::time::Duration }, DiskLow, Overloaded { retry_after:
    std::time::Duration }, TooLarge { commands: usize, bytes: usize }, OutcomeUnknown, ShuttingDown,
    RawValuesRefused, Fault } consensus::RawValues { Refused, Carried } consensus::ReadLevel { Any,
    Within { 0: std::time::Duration }, After { 0: domain::Position }, Linearizable }
    consensus::Response { Nothing, Outcomes { 0: Vec<domain::Outcome> }, Values { 0:
    domain::Position }, DigestMark { 0: domain::Position } } consensus::Role { Learner, Follower,
    Candidate, Leader, Stopped } consensus::Sender { Voter { 0: u64, 1: consensus::Member }, Leader,
    Nobody } consensus::StartError { Settings { 0: consensus::settings::SettingsError }, Tls { 0:
    consensus::network::TlsError }, Recovery { 0: String } } consensus::TransferError { NotLeader {
    leader: Option<consensus::Member> }, NotAVoter { 0: domain::NodeId }, Silent { 0: domain::NodeId
    }, Behind { node: domain::NodeId, entries: u64 }, Joint, UnderWay, Undone { 0: domain::NodeId },
    Elsewhere { wanted: domain::NodeId, elected: domain::NodeId }, Stopped } consensus::Urgency {
    Now, Patient } consensus::loading::LoadError { Ran, NotVoter, FromTheFuture { ahead:
    std::time::Duration }, Disk { 0: std::io::Error } } consensus::network::ServeError { Tls { 0:
    consensus::network::TlsError }, Transport { 0: _ } } consensus::network::TlsError {
    NoCertificate { what: &str }, Authority { 0: String }, Identity { 0: String }, NotThisNode {
    found: String, node: u64, cluster: String }, OwnKey { 0: String } }
    consensus::recovery::RecoveryError { NotFormed, NotVoter, Itself, NotAMember { 0: domain::NodeId
    }, MajorityLives { left: usize, voters: usize }, Disk { 0: std::io::Error } }
}

closed_structs! {
    consensus::Barrier { position: domain::Position, asked_at: std::time::Duration }
    consensus::Donated { covers: domain::Position, ballot: _ } consensus::LogPolicy {
    snapshot_bytes: u64, snapshot_entries: u64, keep_bytes: u64, keep_entries: u64, lag_bytes: u64,
    lag_entries: u64, check_every: std::time::Duration } consensus::Member { node: domain::NodeId,
    name: String, site: String, peer_endpoint: String, client_endpoint: String, voter: bool }
    consensus::MemberStatus { member: consensus::Member, votes: bool, matched: Option<u64>, acked:
    Option<std::time::Duration> } consensus::NotSent { cause: consensus::Cause, reason: String }
    consensus::Peer { node: u64, standing: wire::identity::PermittedRole } consensus::PeerTls {
    authority_pem: Vec<u8>, certificate_pem: Vec<u8>, key_pem: Vec<u8> } consensus::Preference {
    sites: Vec<String>, healthy_for: std::time::Duration, pause: std::time::Duration }
    consensus::SnapshotRequest { ballot: _, receiver: u64, member: consensus::Member, covers:
    domain::Position } consensus::StartOptions { cluster: String, node: consensus::Member, stores:
    storage::Stores, tls: consensus::PeerTls, timing: consensus::Timing, log_policy:
    consensus::LogPolicy, snapshot_rate: Option<std::num::NonZeroU64>, preference:
    consensus::Preference, clock: std::sync::Arc<_>, clock_offset_max: std::time::Duration,
    raw_values: consensus::RawValues } consensus::Status { node: domain::NodeId, role:
    consensus::Role, term: u64, leader: Option<domain::NodeId>, last_log_index: Option<u64>,
    committed: Option<domain::Position>, applied: Option<domain::Position>, snapshot:
    Option<domain::Position>, purged: Option<domain::Position>, initialized: bool, voter_sets:
    Vec<std::collections::BTreeSet<domain::NodeId>>, quorum_acked: Option<std::time::Duration>,
    members: std::collections::BTreeMap<domain::NodeId, consensus::MemberStatus>,
    peer_calls_refused: u64 } consensus::Timing { heartbeat: std::time::Duration, election_min:
    std::time::Duration, election_max: std::time::Duration } consensus::TooStale { staleness:
    Option<std::time::Duration>, bound: std::time::Duration } consensus::network::ForwardError { to:
    domain::NodeId, maybe_received: bool, reason: String } consensus::network::PeerVersion {
    version: String, feature_level_max: domain::FeatureLevel } consensus::recovery::Remains { last:
    domain::Position, term: u64, applied: Option<domain::Position>, members:
    std::collections::BTreeMap<domain::NodeId, consensus::Member>, voter_sets:
    Vec<std::collections::BTreeSet<domain::NodeId>>, incarnation: u64 }
}

implements! {
    [Clone + Copy + Debug + Default + Eq + Ord + PartialEq + Send + Sync] consensus::DiskSpace;
    [Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync] consensus::RawValues,
    consensus::LogPolicy, consensus::Timing; [Clone + Copy + Debug + Default + Send + Sync]
    consensus::SystemClock; [Clone + Copy + Debug + Display + Eq + Error + PartialEq + Send + Sync]
    consensus::TooStale; [Clone + Copy + Debug + Eq + PartialEq + Send + Sync] consensus::Role,
    consensus::ClockVerdict, consensus::Peer, consensus::Barrier, consensus::Urgency,
    consensus::ReadLevel, consensus::Cause; [Clone + Copy + Debug + Send + Sync] consensus::Witness,
    consensus::Donated; [Clone + Debug + Default + Eq + PartialEq + Send + Serialize + Sync]
    consensus::Member; [Clone + Debug + Default + Eq + PartialEq + Send + Sync]
    consensus::Preference; [Clone + Debug + Default + PartialEq + Send + Sync] consensus::RetryHint;
    [Clone + Debug + Default + Send + Sync] consensus::LogFloor, consensus::LogSize,
    consensus::FreshAsOf, consensus::Donors, consensus::Incarnation, consensus::Retired,
    consensus::Voters, consensus::network::Refusals, consensus::network::Links,
    consensus::network::Pacer; [Clone + Debug + Display + Eq + Error + PartialEq + Send + Sync]
    consensus::MemberChangeError, consensus::TransferError, consensus::BarrierError; [Clone + Debug
    + Display + Eq + PartialEq + Send + Serialize + Sync] consensus::Payload; [Clone + Debug +
    Display + Error + Send + Sync] consensus::Failure, consensus::ProposeError,
    consensus::network::ForwardError, consensus::network::TlsError; [Clone + Debug + Eq + PartialEq
    + Send + Sync] consensus::MemberChange, consensus::Comparison, consensus::ReplicaDigest,
    consensus::MemberStatus, consensus::Status, consensus::NotSent, consensus::Sender,
    consensus::network::PeerVersion, consensus::recovery::Remains; [Clone + Debug + Send + Serialize
    + Sync] consensus::Response; [Clone + Debug + Send + Sync] consensus::StreamFloor,
    consensus::Admission, consensus::PeerTls, consensus::SnapshotRequest,
    consensus::network::Probed; [Debug + Display + Error + Send + Sync] consensus::NotRecovered,
    consensus::StartError, consensus::BootstrapError, consensus::PayloadFault,
    consensus::loading::LoadError, consensus::network::ServeError,
    consensus::recovery::RecoveryError, consensus::repair::RefillError,
    consensus::settings::SettingsError; [Debug + Send + Sync] consensus::StartOptions,
    consensus::network::PeerConfig, consensus::network::Trust;
}

items! {
    consensus::ENTRY_BYTES_MAX: usize; consensus::ENTRY_COMMANDS_MAX: usize; consensus::OFFSET_MAX:
    std::time::Duration; consensus::Timing::CALM: consensus::Timing; consensus::Timing::PROMPT:
    consensus::Timing; consensus::network::PENDING_RESETS_MAX: usize;
}

open_enums! {
    consensus::Comparison { Majority { 0: _ }, Split, Incomplete } consensus::ReplicaDigest {
    Pending, Unknown, Ready { 0: _ } } consensus::repair::RefillError { TakenOut, Failed { 0: String
    } }
}

paths! {
    consensus { Admission, Barrier, BarrierError, BarrierWire, BootstrapError, BusyFor, Cause,
    Clock, ClockVerdict, Comparison, Consensus, DiskSpace, DiskStallProbe, Donated, DonorWire,
    Donors, ENTRY_BYTES_MAX, ENTRY_COMMANDS_MAX, Failure, FreshAsOf, Incarnation, LogAdapter,
    LogDisk, LogFloor, LogPolicy, LogReader, LogSize, Member, MemberChange, MemberChangeError,
    MemberStatus, NotRecovered, NotSent, OFFSET_MAX, Parts, Payload, PayloadFault, Peer, PeerTls,
    PingWire, Preference, ProposeError, RawValues, ReadLevel, ReadRefusal, ReadSnapshot, Reading,
    ReplicaDigest, Response, Retired, RetryHint, Role, Sender, SnapshotBuilder, SnapshotHandle,
    SnapshotRequest, Snapshots, StartError, StartOptions, StateDisk, StateMachine, Status,
    StreamFloor, SystemClock, Timing, TokioRuntime, TooStale, TransferError, TypeConfig, Urgency,
    Voters, Wanted, Witness, check_covers, covering, members_of, of_checkpoint, voter_sets_of }
    consensus::clock { Clock, SystemClock } consensus::loading { LoadError, begin_with, never_ran,
    next_position, not_from_the_future } consensus::network { Accepted, Admission, ForwardError,
    ForwardHandler, Links, PENDING_RESETS_MAX, Pacer, Peer, PeerConfig, PeerNetwork, PeerService,
    PeerTls, PeerVersion, Probed, Refusals, Reloadable, ServeError, TlsError, Trust, check_own,
    connections_max, identity_of_certificate, probe } consensus::production { serve_peers, start }
    consensus::recovery { RecoveryError, Remains, begin_anew, end_of } consensus::repair {
    RefillError, refill } consensus::restore { begin, hash_of, incarnation_of, replay }
    consensus::settings { LogPolicy, SettingsError, Timing, raft_config }
}

readable_structs! {
    consensus::network::Probed { node: String, reply: Option<wire::internal_v1::ProbeReply> }
}

tables! {
    consensus::RetryHint::BOUNDS: std::time::Duration;
}
