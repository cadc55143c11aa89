//! `banyan_storage` as released. Generated and frozen: do not edit.

use super::*;

async_calls! {
    storage::FaultCell::occurred(&storage::FaultCell) -> storage::Fault;
    storage::StateStore::reached(&storage::StateStore, u64) -> Result<(), storage::Fault>;
    storage::Watermark::reached(&storage::Watermark, u64) -> Result<(), storage::Fault>;
}

calls! {
    storage::AccessStore::append(&storage::AccessStore, Vec<wire::internal_v1::AccessSegment>) ->
    Result<wire::record::access::Heads, storage::ChainError>;
    storage::AccessStore::heads(&storage::AccessStore) -> Result<wire::record::access::Heads,
    storage::ChainError>; storage::AccessStore::is_indexed(&storage::AccessStore,
    &wire::internal_v1::AccessSegment) -> Result<bool, storage::ChainError>;
    storage::AccessStore::latest(&storage::AccessStore, &[storage::AccessTerm],
    std::ops::RangeInclusive<u64>) -> Result<Option<storage::AccessHits>, storage::ChainError>;
    storage::AccessStore::mark_archived(&storage::AccessStore, wire::internal_v1::AccessSegment) ->
    Result<(), storage::ChainError>; storage::AccessStore::segment(&storage::AccessStore,
    wire::record::access::ChainId, u64) -> Result<Option<wire::internal_v1::AccessSegment>,
    storage::ChainError>; storage::AccessTerm::mention(u64) -> storage::AccessTerm;
    storage::AccessTerm::organisation(&str) -> storage::AccessTerm; storage::AccessTerm::person(u64)
    -> storage::AccessTerm; storage::AccessTerm::principal(&str) -> storage::AccessTerm;
    storage::Ballast::keep(&storage::Ballast, u64) -> std::io::Result<()>;
    storage::Ballast::of(&std::path::Path) -> storage::Ballast;
    storage::Ballast::release(&storage::Ballast) -> std::io::Result<()>;
    storage::Checkpoint::directory(&storage::Checkpoint) -> &std::path::Path;
    storage::Checkpoint::manifest(&storage::Checkpoint) -> &storage::CheckpointManifest;
    storage::Checkpoint::prove(&storage::Checkpoint) -> Result<(), storage::Fault>;
    storage::Checkpoint::read(&storage::Checkpoint, usize, u64, usize) -> std::io::Result<_>;
    storage::Checkpoint::scrub(&storage::Checkpoint, &mut storage::Pace) -> Result<(),
    storage::ScrubError>; storage::Checkpoint::statistics(&storage::Checkpoint) ->
    Result<(domain::Timestamp, u64), domain::ViewFault>;
    storage::Checkpoint::verify(&storage::Checkpoint) -> Result<(), storage::VerifyError>;
    storage::CheckpointManifest::bytes(&storage::CheckpointManifest) -> u64;
    storage::CheckpointManifest::check(&storage::CheckpointManifest) -> Result<(),
    storage::ManifestError>; storage::CheckpointManifest::decode(&[u8]) ->
    Result<storage::CheckpointManifest, storage::ManifestError>;
    storage::CheckpointManifest::encode(&storage::CheckpointManifest) -> Vec<u8>;
    storage::CheckpointManifest::position(&storage::CheckpointManifest) -> domain::Position;
    storage::Closed::wait(&storage::Closed, std::time::Duration) -> bool;
    storage::DiskFaultInjector::delay_syncs(&storage::DiskFaultInjector, std::time::Duration) -> ();
    storage::DiskFaultInjector::fill(&storage::DiskFaultInjector) -> ();
    storage::EncodedVersion::decode(&storage::EncodedVersion) -> Result<domain::PersonVersion,
    domain::ViewFault>; storage::EncodedVersion::into_wire(storage::EncodedVersion) ->
    Result<(String, Vec<u8>), domain::ViewFault>;
    storage::EncodedVersion::parts(&storage::EncodedVersion) ->
    Option<wire::record::VersionParts<'_>>; storage::Encryption::convert(&storage::Encryption, &mut
    storage::Pace) -> Result<(), storage::ScrubError>;
    storage::Encryption::has_plain(&storage::Encryption) -> bool;
    storage::Encryption::is_settled(&storage::Encryption) -> bool;
    storage::Encryption::master_key(&storage::Encryption) -> std::sync::Arc<_>;
    storage::Encryption::master_key_id(&storage::Encryption) -> String;
    storage::Encryption::rotate_data_key(&storage::Encryption) -> Result<(), storage::KeyError>;
    storage::Encryption::rotate_master_key(&storage::Encryption) -> Result<(), storage::KeyError>;
    storage::FaultCell::check(&storage::FaultCell) -> Result<(), storage::Fault>;
    storage::FaultCell::get(&storage::FaultCell) -> Option<storage::Fault>;
    storage::FaultCell::set(&storage::FaultCell, storage::Fault) -> storage::Fault;
    storage::Guest::key(&storage::Guest) -> &[u8]; storage::Guest::of_record(&domain::PersonVersion)
    -> Option<storage::Guest>; storage::Guest::parse(&[u8]) -> Option<storage::Guest>;
    storage::Guest::person(&storage::Guest) -> domain::PersonId;
    storage::Guest::stay(&storage::Guest) -> Option<domain::StayId>;
    storage::Incoming::lacking(&storage::Incoming) -> Result<u64, storage::InstallError>;
    storage::Incoming::manifest(&storage::Incoming) -> &storage::CheckpointManifest;
    storage::Incoming::needs(&storage::Incoming) -> Result<Vec<(usize, u64)>,
    storage::InstallError>; storage::Incoming::verified(storage::Incoming) ->
    Result<storage::VerifiedCheckpoint, storage::InstallError>;
    storage::Incoming::write(&storage::Incoming, usize, u64, &[u8]) -> Result<(),
    storage::InstallError>; storage::Invariant::words(storage::Invariant) -> &str;
    storage::Journal::answer_on(&storage::Journal, _) -> ();
    storage::Journal::append_access(&storage::Journal, Vec<u8>) -> storage::Pending<u64,
    storage::AppendError>; storage::Journal::branch_if_forked(&storage::Journal,
    &wire::internal_v1::ChainHead) -> Result<bool, storage::ChainError>;
    storage::Journal::chain(&storage::Journal) -> Result<Option<wire::record::access::ChainId>,
    storage::ChainError>; storage::Journal::is_refusing(&storage::Journal) -> bool;
    storage::Journal::metrics(&storage::Journal) -> storage::JournalMetrics;
    storage::Journal::prune(&storage::Journal, &wire::internal_v1::ChainHead) -> Result<(),
    storage::ChainError>; storage::Journal::read_access(&storage::Journal, u64, usize) ->
    Result<Vec<storage::AccessRecord>, storage::Fault>; storage::Journal::segment(&storage::Journal,
    u64) -> Result<Option<wire::internal_v1::AccessSegment>, storage::ChainError>;
    storage::Journal::sequences(&storage::Journal) -> std::ops::Range<u64>;
    storage::LatencyCounter::read(&storage::LatencyCounter) -> storage::Histogram;
    storage::LogStore::append(&storage::LogStore, Vec<storage::LogRecord>, storage::LogDone) ->
    std::io::Result<()>; storage::LogStore::barrier(&storage::LogStore) -> storage::Pending<()>;
    storage::LogStore::bounds(&storage::LogStore) -> storage::LogBounds;
    storage::LogStore::busy_for(&storage::LogStore) -> std::time::Duration;
    storage::LogStore::durable(&storage::LogStore) -> storage::Watermark;
    storage::LogStore::flush_barrier(&storage::LogStore, storage::LogDone) -> std::io::Result<()>;
    storage::LogStore::is_in_memory(&storage::LogStore, u64) -> bool;
    storage::LogStore::metrics(&storage::LogStore) -> storage::LogMetrics;
    storage::LogStore::read(&storage::LogStore, std::ops::Range<u64>, usize) ->
    std::io::Result<Vec<storage::LogRecord>>; storage::LogStore::read_committed(&storage::LogStore)
    -> Option<_>; storage::LogStore::read_vote(&storage::LogStore) -> Option<_>;
    storage::LogStore::save_committed(&storage::LogStore, _) -> std::io::Result<()>;
    storage::LogStore::save_vote(&storage::LogStore, _, storage::LogDone) -> std::io::Result<()>;
    storage::LogStore::sizes_found(&storage::LogStore) -> Vec<(u64, u64)>;
    storage::LogStore::truncate_after(&storage::LogStore, Option<u64>, storage::LogDone) ->
    std::io::Result<()>; storage::OpenError::mark_for_repair(&storage::OpenError, &std::path::Path)
    -> (); storage::Reserved::at_or_after(&storage::Reserved, u64) -> u64;
    storage::Reserved::at_or_before(&storage::Reserved, u64) -> u64;
    storage::Reserved::next_range(&storage::Reserved, u64) -> Option<(std::ops::Range<u64>,
    domain::Timestamp)>; storage::Reserved::used(&storage::Reserved, u64) -> _;
    storage::Reserved::used_through(&storage::Reserved, u64) -> u64;
    storage::Staging::begin(&std::path::Path) -> Result<storage::Staging, storage::OpenError>;
    storage::Staging::commit(storage::Staging, &str) -> std::io::Result<Option<std::path::PathBuf>>;
    storage::Staging::has_data(&storage::Staging) -> std::io::Result<bool>;
    storage::Staging::outbox(&storage::Staging, &str, &storage::StoreOptions) ->
    Result<Vec<wire::internal_v1::StoredOutboxItem>, storage::OpenError>;
    storage::Staging::path(&storage::Staging) -> std::path::PathBuf;
    storage::StateStore::applied(&storage::StateStore) -> Option<storage::Applied>;
    storage::StateStore::apply(&storage::StateStore, Vec<storage::StateEntry>) ->
    storage::Pending<Vec<storage::EntryResult>>;
    storage::StateStore::begin_install(&storage::StateStore, storage::CheckpointManifest) ->
    Result<storage::Incoming, storage::InstallError>;
    storage::StateStore::checkpoint(&storage::StateStore) -> storage::Pending<storage::Checkpoint>;
    storage::StateStore::digest(&storage::StateStore, u64) -> storage::DigestState;
    storage::StateStore::digest_now(&storage::StateStore) -> Result<([u8; 32], u64),
    storage::Fault>; storage::StateStore::durable_applied(&storage::StateStore) ->
    Option<storage::Applied>; storage::StateStore::feature_level_max(&storage::StateStore) ->
    domain::FeatureLevel; storage::StateStore::flush(&storage::StateStore) ->
    storage::Pending<Option<storage::Applied>>; storage::StateStore::install(&storage::StateStore,
    storage::VerifiedCheckpoint) -> storage::Pending<storage::Applied, storage::InstallError>;
    storage::StateStore::key_filter_ppm(&storage::StateStore) -> u64;
    storage::StateStore::mark_revived(&storage::StateStore, u64, domain::Timestamp) -> Result<(),
    storage::Fault>; storage::StateStore::membership(&storage::StateStore) -> Option<_>;
    storage::StateStore::metrics(&storage::StateStore) -> storage::StateMetrics;
    storage::StateStore::newest_checkpoint(&storage::StateStore) -> Option<storage::Checkpoint>;
    storage::StateStore::reserve(&storage::StateStore, &storage::ReadView) -> Result<(u64, u64),
    storage::Fault>; storage::StateStore::set_approvals(&storage::StateStore,
    domain::directory::EntryId, Vec<domain::directory::Approval>) -> Result<(), storage::Fault>;
    storage::StateStore::shared_view(&storage::StateStore) ->
    Result<std::sync::Arc<storage::ReadView>, storage::Fault>;
    storage::StateStore::skip_to(&storage::StateStore, storage::Series, u64, domain::Timestamp) ->
    Result<(), storage::Fault>; storage::StateStore::view(&storage::StateStore) ->
    Result<storage::ReadView, storage::Fault>;
    storage::StoreOptions::files_open_max(&storage::StoreOptions) -> usize;
    storage::Stores::begin_loading(&storage::Stores, &str) -> std::io::Result<()>;
    storage::Stores::closed(&storage::Stores) -> storage::Closed;
    storage::Stores::directory(&storage::Stores) -> &std::path::Path;
    storage::Stores::disk(&storage::Stores) -> &storage::DiskFaultInjector;
    storage::Stores::encryption(&storage::Stores) -> Option<&std::sync::Arc<storage::Encryption>>;
    storage::Stores::end_loading(&storage::Stores) -> std::io::Result<()>;
    storage::Stores::end_repair(&storage::Stores) -> std::io::Result<()>;
    storage::Stores::fault(&storage::Stores) -> storage::FaultCell;
    storage::Stores::is_test_copy(&storage::Stores) -> bool;
    storage::Stores::key_usage(&storage::Stores) -> std::io::Result<Vec<storage::KeyUsage>>;
    storage::Stores::loaded(&storage::Stores) -> std::io::Result<Option<String>>;
    storage::Stores::loading(&storage::Stores) -> std::io::Result<Option<String>>;
    storage::Stores::mark_rolled_back(&storage::Stores) -> std::io::Result<()>;
    storage::Stores::metrics(&storage::Stores) -> storage::Metrics;
    storage::Stores::open(&std::path::Path, &storage::Identity, storage::FirstStart,
    &storage::StoreOptions) -> Result<storage::Stores, storage::OpenError>;
    storage::Stores::open_for_repair(&std::path::Path, &storage::Identity, &storage::StoreOptions,
    i64) -> Result<storage::Stores, storage::OpenError>; storage::Stores::outbox(&storage::Stores)
    -> &storage::outbox::OutboxStore; storage::Stores::purge_log(&storage::Stores, u64, _,
    storage::LogDone) -> std::io::Result<()>; storage::Stores::refuse_from_now_on(&storage::Stores)
    -> (); storage::Stores::replicas_differ(&storage::Stores) -> storage::Setting<u64>;
    storage::Stores::repository_seen(&storage::Stores) -> storage::Setting<String>;
    storage::Stores::scrub_local(&storage::Stores, &mut storage::Pace) -> Result<(),
    storage::ScrubError>; storage::Stores::timeline(&storage::Stores) -> storage::Setting<i64>;
    storage::VerifiedCheckpoint::manifest(&storage::VerifiedCheckpoint) ->
    &storage::CheckpointManifest; storage::Watermark::index(&storage::Watermark) -> Option<u64>;
    storage::check_master_key(&std::path::Path, Option<&std::sync::Arc<_>>) -> Result<(),
    storage::KeyError>; storage::codec::open(storage::codec::Kind, &[u8], &[u8]) -> Result<&[u8],
    storage::codec::CodecError>; storage::codec::seal(storage::codec::Kind, &[u8], &[u8]) ->
    Vec<u8>; storage::codec::seal_into(storage::codec::Kind, &[u8], &[u8], &mut Vec<u8>) -> ();
    storage::drill_full_until(&std::path::Path) -> storage::Setting<i64>;
    storage::needs_repair(&std::path::Path) -> bool; storage::open(&[u8], &[u8]) -> Result<&[u8],
    domain::ViewFault>; storage::outbox::OutboxStore::adopt(&storage::outbox::OutboxStore,
    Vec<wire::internal_v1::StoredOutboxItem>) -> Result<Vec<wire::internal_v1::StoredOutboxItem>,
    storage::Fault>; storage::outbox::OutboxStore::after(&storage::outbox::OutboxStore, u64, usize)
    -> Result<Vec<wire::internal_v1::StoredOutboxItem>, storage::Fault>;
    storage::outbox::OutboxStore::get(&storage::outbox::OutboxStore, u64) ->
    Result<Option<wire::internal_v1::StoredOutboxItem>, storage::Fault>;
    storage::outbox::OutboxStore::open_items(&storage::outbox::OutboxStore) -> u64;
    storage::outbox::OutboxStore::write(&storage::outbox::OutboxStore,
    &[wire::internal_v1::StoredOutboxItem], &[u64]) -> Result<(), storage::Fault>;
    storage::outbox::is_open(&wire::internal_v1::StoredOutboxItem) -> bool;
    storage::outbox::queued(&wire::internal_v1::StoredOutboxItem) -> Result<domain::outbox::Queued,
    storage::Fault>; storage::outbox::read(&std::path::Path, &str, &storage::StoreOptions) ->
    Result<Vec<wire::internal_v1::StoredOutboxItem>, storage::OpenError>;
    storage::outbox::salvage(&std::path::Path, &str, &storage::StoreOptions) ->
    Result<Vec<wire::internal_v1::StoredOutboxItem>, storage::OpenError>;
    storage::purge_allowed(Option<u64>, u64) -> std::io::Result<()>;
    storage::schema::Family::name(storage::schema::Family) -> &str; storage::schema::audit_key(u64,
    u32) -> [u8; 13]; storage::schema::cards::key(&domain::cards::CardKey) -> Vec<u8>;
    storage::schema::cmnd_key(&domain::Cmnd) -> [u8; 5];
    storage::schema::directory::key(&domain::directory::DirectoryKey) -> Vec<u8>;
    storage::schema::domicile_key(&domain::Domicile, domain::PersonId) -> [u8; 19];
    storage::schema::due_key(domain::PersonId) -> [u8; 9];
    storage::schema::event_key(domain::EventSequence) -> [u8; 9];
    storage::schema::form_key(&domain::FormKey) -> Vec<u8>;
    storage::schema::full_pages_key(&domain::PinBucket) -> [u8; 4];
    storage::schema::household_key(domain::HouseholdId, domain::VersionNumber) -> [u8; 13];
    storage::schema::name_key(&domain::NameKey, domain::PersonId) -> [u8; 17];
    storage::schema::officer_key(&domain::Principal) -> Vec<u8>;
    storage::schema::outcome_key(&domain::IdempotencyKey, &domain::Principal) -> Vec<u8>;
    storage::schema::outcomes_from(&domain::IdempotencyKey) -> [u8; 17];
    storage::schema::page_key(&domain::PinPage) -> [u8; 5]; storage::schema::parse_audit_key(&[u8])
    -> Option<(u64, u32)>; storage::schema::parse_domicile_key(&[u8]) -> Option<(domain::Domicile,
    domain::PersonId)>; storage::schema::parse_due_key(&[u8]) -> Option<domain::PersonId>;
    storage::schema::parse_event_key(&[u8]) -> Option<domain::EventSequence>;
    storage::schema::parse_household_key(&[u8]) -> Option<(domain::HouseholdId,
    domain::VersionNumber)>; storage::schema::parse_name_key(&[u8]) -> Option<domain::PersonId>;
    storage::schema::parse_outcome_key(&[u8]) -> Option<(domain::IdempotencyKey,
    domain::Principal)>; storage::schema::parse_pin_key(&[u8]) -> Option<u64>;
    storage::schema::parse_reform_key(&[u8]) -> Option<domain::ReformNumber>;
    storage::schema::parse_residents_key(&[u8]) -> Option<domain::Locality>;
    storage::schema::parse_stay_key(&[u8]) -> Option<(domain::PersonId, domain::StayId,
    domain::VersionNumber)>; storage::schema::parse_task_key(&[u8]) -> Option<(domain::Task,
    domain::PersonId)>; storage::schema::parse_version_key(&[u8]) -> Option<(domain::PersonId,
    domain::VersionNumber)>; storage::schema::pin_bucket_key(&domain::PinBucket, u32) -> [u8; 6];
    storage::schema::pin_key(&domain::Pin) -> [u8; 6]; storage::schema::pin_key_after(&domain::Pin)
    -> [u8; 6]; storage::schema::pin_range(Option<domain::ProvinceCode>) -> [[u8; 6]; 2];
    storage::schema::raw_value_key(&[u8]) -> Vec<u8>;
    storage::schema::reform_key(domain::ReformNumber) -> [u8; 5];
    storage::schema::residents_key(&domain::Locality) -> [u8; 7];
    storage::schema::stay_key(domain::PersonId, domain::StayId, domain::VersionNumber) -> [u8; 21];
    storage::schema::task_key(&domain::Task, domain::PersonId) -> [u8; 20];
    storage::schema::tasks_after(&domain::Locality) -> [u8; 11];
    storage::schema::tasks_until(&domain::Locality, domain::CalendarDate) -> [[u8; 11]; 2];
    storage::schema::version_key(domain::PersonId, domain::VersionNumber) -> [u8; 13];
    storage::timeline_of(&std::path::Path) -> storage::Setting<i64>;
}

closed_enums! {
    storage::AppendError { Full { record: u64, used: u64, budget: u64 }, Busy, Fault { 0:
    storage::Fault } } storage::ChainError { Damaged { 0: wire::record::access::ChainId, 1: u64 },
    Missing { 0: wire::record::access::ChainId, 1: u64 }, Fork { 0: wire::record::access::ChainId,
    1: u64 }, Store { 0: String } } storage::DigestState { Unknown { 0: String }, Pending, Ready {
    digest: [u8; 32], entries: u64 } } storage::EntryKind { Blank, Membership { 0: _ }, Commands {
    time: domain::Timestamp, envelopes: Vec<domain::Envelope>, records:
    Vec<Option<wire::record::EncodedData>> }, Values { 0: Vec<storage::RawValue> }, DigestMark,
    Upgrade { 0: storage::UpgradeStep }, Time { 0: storage::TimeChange }, Anchors { 0:
    wire::internal_v1::AccessAnchors }, Feed { 0: wire::internal_v1::FeedUpdate } }
    storage::FirstStart { Refused, Permitted } storage::IdentityError { Cluster { path:
    std::path::PathBuf, found: String, configured: String }, Node { path: std::path::PathBuf, found:
    u64, configured: u64 }, Format { path: std::path::PathBuf, found: u32 }, NotFormed { path:
    std::path::PathBuf }, Unfinished { path: std::path::PathBuf }, Missing { path:
    std::path::PathBuf }, Unreadable { path: std::path::PathBuf, source: _ }, Io { path:
    std::path::PathBuf, source: std::io::Error } } storage::InstallError { Verify { 0:
    storage::VerifyError }, Older { offered: u64, applied: u64 }, Unusable { 0: String }, Busy,
    Space { lacking: u64, free: u64 }, Receive { 0: std::io::Error }, Fault { 0: storage::Fault } }
    storage::InstallStep { Verified, LogDurable, Moved, Opened, Switched, Swapped }
    storage::Invariant { HistoryIsGapless, NumbersLeadHome, NumbersChangeByDecision, CardsLeadHome,
    FormsLeadHome, NamesAreIndexed, DomicilesAreIndexed, DueIsListed, CountsAreTrue, EventsAreWhole,
    LinksAreTwoSided, LinksEndWithLife, HouseholdsAreWhole, TasksAreListed, OfficersLeadHome,
    UnitsFollowReforms, OneValidCard, CardFilesAreIndexed, DirectoryIsIndexed }
    storage::ManifestError { Json { 0: _ }, Format { found: u32 }, Files { count: usize }, Name {
    name: String } } storage::VerifyError { Manifest { 0: storage::ManifestError }, Io { name:
    String, source: std::io::Error }, Size { name: String, found: u64, expected: u64 }, Checksum {
    name: String }, Digest { index: u64 }, Record { 0: domain::ViewFault } }
    storage::codec::CodecError { Short { kind: storage::codec::Kind, length: usize }, Version {
    kind: storage::codec::Kind, found: u8 }, Checksum { kind: storage::codec::Kind } }
    storage::codec::Kind { LogEntry, LogMarker, StateValue, JournalRecord, JournalMarker,
    AccessValue } storage::schema::Family { Markers, Versions, Events, Audit, Households, Stays,
    Indexes }
}

closed_structs! {
    storage::AccessHits { second: u64, parts:
    std::collections::BTreeSet<(wire::record::access::ChainId, u64)> } storage::AccessRecord {
    sequence: u64, bytes: _ } storage::Applied { position: domain::Position, time: domain::Timestamp
    } storage::CheckpointFile { name: String, size: u64, blake3: [u8; 32] }
    storage::CheckpointManifest { format: u32, term: u64, index: u64, membership: Vec<u8>,
    generation: u64, digest: Option<storage::ManifestDigest>, files: Vec<storage::CheckpointFile> }
    storage::Decided { results: Vec<storage::EntryResult>, applied: Option<storage::Applied>,
    membership: Option<_>, commands: usize, marked: bool, changes: storage::Changes }
    storage::EntryResult { position: domain::Position, outcomes: Vec<domain::Outcome> }
    storage::Fault { store: &str, cause: std::sync::Arc<str>, damaged: bool } storage::Found {
    persons: Vec<domain::PersonVersion>, more: bool } storage::GroupBounds { bytes: usize, commands:
    usize, conformance: bool } storage::Histogram { count: u64, sum_micros: u64, buckets:
    Vec<(Option<u64>, u64)> } storage::Identity { cluster: String, node: u64 }
    storage::IntegrityReport { persons: u64, versions: u64, breaches: Vec<storage::Violation>,
    breaches_total: u64, seen_before: u64, finished: bool } storage::JournalMetrics { appended: u64,
    sync: storage::Histogram, records: u64, bytes: u64, budget_bytes: u64, refused: u64, dropped:
    u64 } storage::KeyError { path: std::path::PathBuf, cause: String } storage::LogBounds { first:
    Option<u64>, last: Option<u64>, purged: Option<u64>, purged_marker: Option<_> }
    storage::LogMetrics { appended_entries: u64, appended_bytes: u64, groups: u64, sync:
    storage::Histogram, queued: u64, queued_bytes: u64, tail_bytes: u64, durable_index: u64,
    memtable_bytes: u64, sst_bytes: u64 } storage::LogRecord { index: u64, term: u64, bytes: _ }
    storage::ManifestDigest { index: u64, blake3: [u8; 32], entries: u64 } storage::Metrics { log:
    storage::LogMetrics, state: storage::StateMetrics, journal: storage::JournalMetrics }
    storage::NameMatch { former_name: bool, spelling: bool, birth_year: bool, given_name: bool }
    storage::NameQuery<'static> { name: &domain::PersonName, born: Option<domain::BirthDate>, area:
    Option<domain::AreaCode>, today: domain::CalendarDate, limit: usize } storage::RawValue { key:
    _, value: _ } storage::Rewind { from: domain::Timestamp, key_floor: domain::Timestamp }
    storage::StateEntry { position: domain::Position, kind: storage::EntryKind }
    storage::StateMetrics { groups: u64, commands: u64, decide: storage::Histogram, log_wait:
    storage::Histogram, write: storage::Histogram, flush: storage::Histogram, queued: u64,
    memtable_bytes: u64, sst_bytes: u64, durable_applied: u64 } storage::TimeChange { time:
    domain::Timestamp, incarnation: u64, rewind: Option<storage::Rewind> } storage::UpgradeStep {
    target: domain::FeatureLevel, records: u32 } storage::Violation { promise: storage::Invariant,
    person: Option<domain::PersonId>, what: String }
}

implements! {
    [Clone + Copy + Debug + Default + Eq + Ord + PartialEq + Send + Sync] storage::NameMatch; [Clone
    + Copy + Debug + Display + Eq + Error + PartialEq + Send + Sync] storage::ReadersBusy,
    storage::codec::CodecError; [Clone + Copy + Debug + Eq + Ord + PartialEq + Send + Serialize +
    Sync] storage::Invariant; [Clone + Copy + Debug + Eq + Ord + PartialEq + Send + Sync]
    storage::Applied, storage::InstallStep, storage::Series, storage::schema::Family; [Clone + Copy
    + Debug + Eq + PartialEq + Send + Serialize + Sync] storage::ManifestDigest; [Clone + Copy +
    Debug + Eq + PartialEq + Send + Sync] storage::FirstStart, storage::Rewind, storage::TimeChange,
    storage::UpgradeStep, storage::codec::Kind; [Clone + Copy + Debug + Send + Sync]
    storage::GroupBounds; [Clone + Copy + Eq + PartialEq + Send + Sync] storage::AccessTerm,
    storage::Guest; [Clone + Debug + Default + Eq + PartialEq + Send + Sync] storage::LogBounds,
    storage::Histogram, storage::IntegrityReport, storage::Reserved; [Clone + Debug + Default + Send
    + Sync] storage::DiskFaultInjector, storage::FaultCell, storage::Closed,
    storage::JournalMetrics, storage::LogMetrics, storage::Metrics, storage::StateMetrics,
    storage::StoreOptions; [Clone + Debug + Display + Eq + Error + PartialEq + Send + Sync]
    storage::ChainError, storage::DatabaseError; [Clone + Debug + Display + Error + Send + Sync]
    storage::Fault, storage::AppendError; [Clone + Debug + Eq + Ord + PartialEq + Send + Sync]
    storage::Violation; [Clone + Debug + Eq + PartialEq + Send + Serialize + Sync]
    storage::Identity, storage::CheckpointFile, storage::CheckpointManifest; [Clone + Debug + Eq +
    PartialEq + Send + Sync] storage::AccessRecord, storage::LogRecord, storage::DigestState,
    storage::RawValue; [Clone + Debug + Send + Sync] storage::AccessStore, storage::Ballast,
    storage::Journal, storage::LogStore, storage::Watermark, storage::Checkpoint,
    storage::EntryKind, storage::EntryResult, storage::Found, storage::StateEntry,
    storage::StateStore, storage::Stores, storage::outbox::OutboxStore; [Debug + Default + Send +
    Sync] storage::EphemeralKey, storage::LatencyCounter, storage::Changes; [Debug + Display + Error
    + Send + Sync] storage::KeyError, storage::IdentityError, storage::ScrubError,
    storage::InstallError, storage::ManifestError, storage::VerifyError, storage::OpenError; [Debug
    + Send + Sync] storage::AccessHits, storage::Encryption, storage::KeyUsage, storage::Pace,
    storage::Staging, storage::Decided, storage::Incoming, storage::NameQuery<'static>,
    storage::Snapshot, storage::VerifiedCheckpoint; [Send + Sync] storage::EncodedVersion;
}

items! {
    storage::AccessTerm::ALL: storage::AccessTerm; storage::BREACHES_TOLD_MAX: usize;
    storage::FORMAT_VERSION: u32; storage::FORMAT_VERSION_MIN: u32; storage::LONG_READS_MAX: usize;
    storage::SEGMENT_RECORDS_MAX: usize; storage::Series::ALL: &[storage::Series];
    storage::TEST_TIMELINE: i64; storage::codec::OVERHEAD: usize; storage::schema::AUDIT: u8;
    storage::schema::CMND: u8; storage::schema::DOMICILE: u8; storage::schema::DUE: u8;
    storage::schema::EVENT: u8; storage::schema::FORM: u8; storage::schema::FULL_PAGES: u8;
    storage::schema::HOUSEHOLD: u8; storage::schema::KEY: u8; storage::schema::META: u8;
    storage::schema::NAME: u8; storage::schema::OFFICER: u8; storage::schema::PAGE: u8;
    storage::schema::PIN: u8; storage::schema::RAW_VALUE: u8; storage::schema::REFORM: u8;
    storage::schema::RESIDENTS: u8; storage::schema::STAY: u8; storage::schema::TASK: u8;
    storage::schema::VERSION: u8; storage::schema::search::QUALITY: u8;
    storage::schema::search::SEARCH: u8; storage::schema::search::TERM: u8;
    storage::schema::statistics::COHORT: u8; storage::schema::statistics::EVENTS: u8;
}

open_enums! {
    storage::OpenError { Identity { 0: storage::IdentityError }, Locked { path: std::path::PathBuf
    }, OtherOwner { path: std::path::PathBuf, owner: u32 }, Io { path: std::path::PathBuf, source:
    std::io::Error }, Database { store: &str, source: storage::DatabaseError }, RecordsLost { found:
    u64, synced: u64 }, LogGone { path: std::path::PathBuf }, JournalGone { path: std::path::PathBuf
    }, AccessRecordsLost { found: u64, synced: u64 }, FoundDamaged { path: std::path::PathBuf, what:
    String }, TakenOut { path: std::path::PathBuf }, RolledBack { path: std::path::PathBuf },
    HalfLoaded { path: std::path::PathBuf }, Outbox { path: std::path::PathBuf, cause: String }, Key
    { 0: storage::KeyError }, Damaged { 0: storage::Fault } } storage::ScrubError { Damaged { 0:
    storage::Fault }, Failed { 0: String } } storage::Series { Persons, Households, Stays, Events,
    CardFiles, RevivedEvents, Moves }
}

paths! {
    storage { AccessHits, AccessRecord, AccessStore, AccessTerm, AppendError, Applied,
    BREACHES_TOLD_MAX, Ballast, Breach, ChainError, Changes, Checkpoint, CheckpointFile,
    CheckpointManifest, Closed, DatabaseError, Decided, DigestState, DiskFaultInjector, DiskTrouble,
    EncodedVersion, Encryption, EntryKind, EntryResult, EphemeralKey, Examined, FORMAT_VERSION,
    FORMAT_VERSION_MIN, Fault, FaultCell, FirstStart, Found, GroupBounds, Guest, Histogram,
    Identity, IdentityError, Incoming, InstallError, InstallStep, IntegrityReport, Invariant,
    Journal, JournalMetrics, KeyError, KeyUsage, LONG_READS_MAX, LatencyCounter, LogBounds, LogDone,
    LogMetrics, LogRecord, LogStore, ManifestDigest, ManifestError, MasterKey, Metrics, NameMatch,
    NameQuery, OpenError, Pace, Pending, Promise, RawValue, ReadView, ReadersBusy, Records,
    Reserved, Rewind, SEGMENT_RECORDS_MAX, ScrubError, Series, Setting, Snapshot, Staging,
    StateEntry, StateMetrics, StateStore, StateView, StoreOptions, Stores, TEST_TIMELINE,
    TimeChange, UpgradeStep, VerifiedCheckpoint, VerifyError, Violation, Watermark,
    check_master_key, decide, drill_full_until, needs_repair, open, purge_allowed, timeline_of }
    storage::codec { CodecError, Kind, OVERHEAD, open, seal, seal_into } storage::outbox {
    OutboxStore, is_open, queued, read, salvage } storage::schema { APPLIED_KEY, AUDIT, CMND,
    COUNTERS_KEY, DOMICILE, DUE, EVENT, FEATURES_KEY, FORM, FULL_PAGES, Family, HOUSEHOLD, KEY,
    MEMBERSHIP_KEY, META, NAME, OFFICER, PAGE, PIN, RAW_VALUE, REFORM, RESIDENTS, STAY, TASK,
    UNITS_KEY, VERSION, audit_key, cmnd_key, domicile_key, due_key, event_key, form_key,
    full_pages_key, household_key, name_key, officer_key, outcome_key, outcomes_from, page_key,
    parse_audit_key, parse_domicile_key, parse_due_key, parse_event_key, parse_household_key,
    parse_name_key, parse_outcome_key, parse_pin_key, parse_reform_key, parse_residents_key,
    parse_stay_key, parse_task_key, parse_version_key, pin_bucket_key, pin_key, pin_key_after,
    pin_range, raw_value_key, reform_key, residents_key, stay_key, task_key, tasks_after,
    tasks_until, version_key } storage::schema::cards { key } storage::schema::directory { key }
    storage::schema::search { QUALITY, SEARCH, TERM } storage::schema::statistics { COHORT, EVENTS }
}

readable_structs! {
    storage::EncodedVersion { person: domain::PersonId } storage::KeyUsage { directory: String, key:
    String, state: String, created_ms: i64, files: u64, bytes: u64 } storage::StoreOptions {
    block_cache_bytes: usize, background_threads: u32, state_write_buffer_bytes: usize,
    state_flush_every: std::time::Duration, state_flush_commands: u64, log_write_buffer_bytes:
    usize, log_tail_bytes: usize, log_queue: usize, log_queue_bytes: usize, log_group_bytes: usize,
    apply_queue: usize, apply_group_bytes: usize, apply_group_commands: usize, checkpoints_kept:
    usize, checkpoints_kept_for: std::time::Duration, tables_merged: usize,
    quiet_commands_per_second: u32, quiet_for: std::time::Duration, journal_budget_bytes: u64,
    open_files_max: i32, conformance: bool, loading: bool, bulk: bool, bulk_memory_bytes: usize,
    feature_level_max: domain::FeatureLevel, master_key: Option<std::sync::Arc<_>>, compression:
    bool, install_observer: Option<_> } storage::Stores { log: storage::LogStore, state:
    storage::StateStore, journal: storage::Journal, access: storage::AccessStore }
}

tables! {
    storage::schema::APPLIED_KEY: u8; storage::schema::COUNTERS_KEY: u8;
    storage::schema::FEATURES_KEY: u8; storage::schema::Family::ALL: storage::schema::Family;
    storage::schema::MEMBERSHIP_KEY: u8; storage::schema::UNITS_KEY: u8;
}
