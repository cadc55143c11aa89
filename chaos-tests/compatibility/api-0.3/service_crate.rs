//! `banyan_service` as released. Generated and frozen: do not edit.

use super::*;

async_calls! {
    service::Service::get_person_encoded(&service::Service, service::CallContext,
    wire::v1::GetPersonRequest) -> Result<Vec<u8>, wire::v1::ErrorDetail>;
    service::Service::progress(&service::Service, service::CallContext, [u8; 10]) ->
    Result<service::commands::derived_keys::Progress, wire::v1::ErrorDetail>;
    service::Service::shared_progress(&service::Service, service::CallContext, [u8; 10]) ->
    Result<service::commands::derived_keys::Progress, wire::v1::ErrorDetail>;
    service::Service::track_time(&service::Service) -> ();
    service::Service::verify_in_public(&service::Service, &str) ->
    Result<wire::v1::VerifyDocumentResponse, wire::v1::ErrorDetail>;
    service::ServiceParts::watch_scans(&service::ServiceParts, _) -> ();
    service::prepare_portrait(_) -> Result<_, wire::v1::ErrorDetail>;
}

calls! {
    service::CallContext::actor(&service::CallContext) -> &domain::Actor;
    service::CallContext::deadline(&service::CallContext) -> service::Deadline;
    service::CallContext::organisation(&service::CallContext) -> &str;
    service::CallContext::remaining(&service::CallContext) -> std::time::Duration;
    service::Drills::new(bool, bool) -> service::Drills;
    service::HeldScans::new(std::time::Duration, std::time::Duration) -> service::HeldScans;
    service::KnownUnits::list(&service::KnownUnits) -> domain::UnitsOn<'_>;
    service::RegistrationQuota::new(usize) -> service::RegistrationQuota;
    service::Service::alias(&service::Service, domain::PersonId) -> Result<Option<String>,
    wire::v1::ErrorDetail>; service::Service::alias_content(&service::Service, domain::PersonId) ->
    Result<String, wire::v1::ErrorDetail>; service::Service::backup_jobs(&service::Service) ->
    Vec<service::jobs::Job>; service::Service::bodies(&service::Service) ->
    &service::pipeline::bodies::BodyBudget; service::Service::citizen_by_pin(&service::Service,
    &str) -> Result<(domain::Principal, domain::Role), wire::v1::ErrorDetail>;
    service::Service::default_alias(&service::Service, domain::PersonId) -> Result<String,
    wire::v1::ErrorDetail>; service::Service::deliver_webhooks(&service::Service) -> _;
    service::Service::directory_title(&service::Service, domain::directory::EntryKind, &str) ->
    Option<String>; service::Service::document_keys(&service::Service) -> Result<String,
    wire::v1::ErrorDetail>; service::Service::documents_for(&service::Service, &domain::Actor,
    domain::PersonId) -> Result<Option<(domain::PersonRef, Vec<(&document::Kind,
    Option<wire::v1::ErrorDetail>)>)>, wire::v1::ErrorDetail>;
    service::Service::event_reference(&service::Service, &domain::Actor, domain::PersonId,
    domain::VersionNumber) -> Result<Option<(domain::PersonRef, domain::Provenance, bool)>,
    wire::v1::ErrorDetail>; service::Service::has_level_three(&service::Service) -> bool;
    service::Service::has_public_page(&service::Service) -> bool;
    service::Service::health(&service::Service) -> service::health::Health;
    service::Service::is_cancelled(&service::Service, domain::outbox::Tracking) -> Result<bool,
    wire::v1::ErrorDetail>; service::Service::is_cut_off(&service::Service) -> bool;
    service::Service::knows_tracking(&service::Service, domain::outbox::Tracking) -> Result<bool,
    wire::v1::ErrorDetail>; service::Service::maintain_access_log(&service::Service,
    std::time::Duration) -> _; service::Service::measure_outbox(&service::Service) -> ();
    service::Service::new(std::sync::Arc<service::ServiceParts>, Option<objects::Objects>) ->
    service::Service; service::Service::new_message_id(&service::Service) -> String;
    service::Service::observe_disk(&service::Service, service::health::DiskReading) -> ();
    service::Service::observe_replication(&service::Service) -> ();
    service::Service::office_of(&service::Service, &domain::Principal) -> Option<String>;
    service::Service::officer_by_subject(&service::Service, &str) -> Result<(domain::Principal,
    domain::Role), wire::v1::ErrorDetail>; service::Service::outbox_status(&service::Service,
    Option<&domain::Actor>) -> wire::v1::OutboxStatus;
    service::Service::person_reference(&service::Service, &domain::Actor, domain::PersonId) ->
    Result<Option<domain::PersonRef>, wire::v1::ErrorDetail>;
    service::Service::queues_for(&service::Service, &domain::Actor) -> bool;
    service::Service::receive_access(&service::Service, domain::NodeId,
    wire::internal_v1::ShipRequest) -> _; service::Service::receive_outbox(&service::Service,
    domain::NodeId, wire::internal_v1::VouchRequest) -> _;
    service::Service::record_of_alias(&service::Service, &str) -> Result<Option<domain::PersonId>,
    wire::v1::ErrorDetail>; service::Service::role_in_office(&service::Service, &str, &str) ->
    Option<domain::Role>; service::Service::run_job(&service::Service, service::jobs::Job) -> _;
    service::Service::screen_cards(&service::Service) -> _;
    service::Service::set_certificate_expiry(&service::Service, &str, i64) -> ();
    service::Service::shares_progress(&service::Service) -> Result<bool, wire::v1::ErrorDetail>;
    service::Service::standard_jobs(&service::Service, std::time::Duration) ->
    Vec<service::jobs::Job>; service::Service::with_backups(service::Service,
    Option<std::sync::Arc<backup::Agent>>) -> service::Service;
    service::Service::with_body_budget(service::Service, usize) -> service::Service;
    service::Service::with_documents(service::Service, service::documents::Settings) ->
    service::Service; service::Service::with_drill_reports(service::Service,
    Option<&std::path::Path>) -> service::Service; service::Service::with_matcher(service::Service,
    Option<std::sync::Arc<abis_client::Client>>) -> service::Service;
    service::Service::with_webhooks(service::Service,
    Option<std::sync::Arc<service::feed::Webhooks>>) -> service::Service;
    service::Service::writes_stopped(&service::Service) -> Option<&str>;
    service::ServiceParts::abandon_scan(&service::ServiceParts, _) -> ();
    service::ServiceParts::units(&service::ServiceParts) -> Result<service::KnownUnits,
    wire::v1::ErrorDetail>; service::cluster::keys::job(u64) -> service::jobs::Job;
    service::cluster::plan::member(&topology::Node) -> consensus::Member;
    service::cluster::plan::planned_members(&topology::Topology) ->
    std::collections::BTreeMap<domain::NodeId, consensus::Member>;
    service::cluster::replicas::digest(std::time::Duration) -> service::jobs::Job;
    service::cluster::replicas::scrub(std::time::Duration, u64) -> service::jobs::Job;
    service::commands::batch::Batch::answer(&mut service::commands::batch::Batch,
    wire::v1::batch_answer::Answer) -> (); service::commands::batch::Batch::propose(&mut
    service::commands::batch::Batch, domain::policy::Authorised<domain::Envelope>) -> ();
    service::documents::Settings::signing_key(&service::documents::Settings) ->
    Result<document::SigningKey, wire::v1::ErrorDetail>;
    service::health::Blocks::name(service::health::Blocks) -> &str;
    service::health::Health::blocker(&service::health::Health, service::health::Blocks) ->
    Option<&str>; service::health::Health::has(&service::health::Health, service::health::Check) ->
    bool; service::jobs::Job::first_after(service::jobs::Job, std::time::Duration) ->
    service::jobs::Job; service::jobs::Job::limited_to(service::jobs::Job, std::time::Duration) ->
    service::jobs::Job; service::jobs::Job::polled(service::jobs::Job, std::time::Duration) ->
    service::jobs::Job; service::jobs::Job::retry_after(service::jobs::Job, std::time::Duration) ->
    service::jobs::Job; service::metrics::Metrics::access_recorded(&service::metrics::Metrics,
    std::time::Duration) -> ();
    service::metrics::Metrics::authentication_failed(&service::metrics::Metrics, &str) -> ();
    service::metrics::Metrics::encode(&service::metrics::Metrics) -> Result<String,
    std::fmt::Error>; service::metrics::Metrics::new(&str, &str, &str) -> service::metrics::Metrics;
    service::metrics::Metrics::request_answered(&service::metrics::Metrics, &str, &str,
    std::time::Duration) -> ();
    service::metrics::Metrics::request_begins(&service::metrics::Metrics) ->
    service::metrics::InFlight;
    service::metrics::Metrics::set_backup_age(&service::metrics::Metrics, f64) -> ();
    service::metrics::Metrics::set_backup_lag(&service::metrics::Metrics, [f64; 2]) -> ();
    service::metrics::Metrics::set_config_unknown_keys(&service::metrics::Metrics, usize) -> ();
    service::metrics::Metrics::set_feature_level(&service::metrics::Metrics, u32) -> ();
    service::metrics::Metrics::set_health(&service::metrics::Metrics, &service::health::Health) ->
    (); service::metrics::Metrics::set_raft(&service::metrics::Metrics,
    &service::metrics::RaftReading) -> ();
    service::metrics::Metrics::set_scans_held(&service::metrics::Metrics, usize) -> ();
    service::metrics::Metrics::set_staleness(&service::metrics::Metrics,
    Option<std::time::Duration>) -> ();
    service::metrics::Metrics::set_state(&service::metrics::Metrics, i64, u64) -> ();
    service::metrics::Metrics::set_store(&service::metrics::Metrics,
    &service::metrics::StoreReading) -> ();
    service::metrics::Metrics::tls_refused(&service::metrics::Metrics, &str, &str) -> ();
    service::operation::Access::admit(service::operation::Access, Option<&service::Authenticated>)
    -> Result<(), wire::v1::ErrorDetail>;
    service::operation::Row::bytes_max(&service::operation::Row, domain::Role) -> usize;
    service::operation::Row::is_single_write(&service::operation::Row) -> bool;
    service::operation::access::row(&str, &str, service::operation::Access,
    service::operation::Effect) -> service::operation::Row;
    service::pipeline::admission::Gate::admit(&std::sync::Arc<service::pipeline::admission::Gate>,
    &service::operation::Row, std::sync::Arc<service::Authenticated>, Option<std::time::Duration>,
    service::pipeline::admission::Arrival) -> Result<service::pipeline::admission::Admitted,
    wire::v1::ErrorDetail>;
    service::pipeline::admission::Gate::enter(&service::pipeline::admission::Gate,
    &service::operation::Row, &service::Authenticated, Option<std::time::Duration>) ->
    Result<service::pipeline::admission::Pass, wire::v1::ErrorDetail>;
    service::pipeline::admission::Gate::enter_forwarded(&service::pipeline::admission::Gate,
    domain::NodeId, &service::operation::Row, &service::Authenticated, Option<std::time::Duration>)
    -> Result<service::pipeline::admission::Pass, wire::v1::ErrorDetail>;
    service::pipeline::admission::Gate::record_refusal(&service::pipeline::admission::Gate,
    &domain::Actor, &str, &wire::v1::ErrorDetail) -> ();
    service::pipeline::admission::Gate::refuse(&service::pipeline::admission::Gate, &str,
    wire::v1::ErrorDetail) -> wire::v1::ErrorDetail;
    service::pipeline::admission::Pass::served(service::pipeline::admission::Pass) ->
    service::pipeline::admission::ResponsePermits;
    service::pipeline::admission::timed_out(service::operation::Effect) -> wire::v1::ErrorDetail;
    service::pipeline::bodies::BodyBudget::new(usize) -> service::pipeline::bodies::BodyBudget;
    service::pipeline::bodies::BodyBudget::open(&service::pipeline::bodies::BodyBudget,
    &domain::Principal) -> service::pipeline::bodies::Reservation;
    service::pipeline::bodies::Reservation::grow_to(&mut service::pipeline::bodies::Reservation,
    usize) -> Result<(), wire::v1::ErrorDetail>; service::pipeline::bodies::check_size(usize, usize)
    -> Result<(), wire::v1::ErrorDetail>; service::pipeline::errors::client_url(&consensus::Member)
    -> String; service::pipeline::errors::propose_detail(&consensus::ProposeError) ->
    wire::v1::ErrorDetail; service::pipeline::errors::settled(&domain::Outcome) -> Result<(),
    wire::v1::ErrorDetail>; service::pipeline::errors::storage_detail(&storage::Fault) ->
    wire::v1::ErrorDetail; service::pipeline::errors::view_detail(&storage::FaultCell,
    domain::ViewFault) -> wire::v1::ErrorDetail;
    service::pipeline::limiter::Counter::count(&service::pipeline::limiter::Counter) ->
    service::pipeline::limiter::Counted;
    service::pipeline::limiter::Counter::now(&service::pipeline::limiter::Counter) -> usize;
    service::pipeline::panics::abort_outside_requests() -> ();
    service::pipeline::routing::is_transient(&wire::v1::ErrorDetail) -> bool;
    service::pipeline::trust::may_speak_for(&topology::Topology, domain::UnitsOn<'_>,
    domain::NodeId, &domain::Actor) -> bool;
}

closed_enums! {
    service::commands::derived_keys::Progress { Accepted { 0: wire::v1::Accepted }, Pending { 0:
    domain::IdempotencyKey } } service::health::Blocks { Nothing, Writes, Consistency, Readiness }
    service::operation::Access { Anyone, Identified, Policy { 0: &[domain::policy::Action] } }
    service::operation::Effect { Reads, Writes } service::pipeline::admission::Arrival { Direct,
    Unread, Forwarded { 0: domain::NodeId } }
}

closed_structs! {
    service::Authenticated { actor: domain::Actor, not_after: i64, certificate: _ }
    service::Deadline { 0: _ } service::NodeFacts { id: domain::NodeId, name: String, site: String,
    topology: topology::Topology } service::ServiceParts { facts: service::NodeFacts, consensus:
    consensus::Consensus, stores: storage::Stores, clock: service::clock::SharedClock, metrics:
    std::sync::Arc<service::metrics::Metrics>, randomness: std::sync::Mutex<Box<_>>, allotments:
    service::RegistrationQuota, long_reads: service::pipeline::limiter::ConcurrencyLimiter, scans:
    service::HeldScans, verifications: service::Verifications, drills: service::Drills, started:
    std::time::Instant } service::commands::batch::Prepared { envelope:
    domain::policy::Authorised<domain::Envelope>, dry_run: bool } service::documents::Settings {
    key_dir: std::path::PathBuf, public_url: Option<String>, public_page: bool,
    public_checks_per_minute: usize } service::feed::Failure { cause: String, status: Option<u16>,
    retry_after: Option<std::time::Duration> } service::feed::Post { url: String, headers:
    Vec<(&str, String)>, body: String } service::feed::Webhooks { transport: Box<_>, key: [u8; 32] }
    service::health::Check { name: &str, blocks: service::health::Blocks, summary: &str, runbook:
    &str } service::health::Condition { check: service::health::Check, detail: String }
    service::health::DiskReading { available_bytes: u64, reserve_bytes: u64 }
    service::health::Health { role: consensus::Role, conditions: Vec<service::health::Condition> }
    service::metrics::RaftReading { role: &str, term: u64, leader: u64, last_log: u64, committed:
    u64, applied: u64, snapshot: u64, purged: u64, quorum_acked: Option<std::time::Duration>,
    peer_calls_refused: u64 } service::metrics::StoreReading { store: &str, property: &str, value:
    u64 } service::operation::Row { path: &str, name: &str, access: service::operation::Access,
    effect: service::operation::Effect } service::pipeline::admission::Gate { places:
    service::pipeline::limiter::ConcurrencyLimiter, streams:
    service::pipeline::limiter::ConcurrencyLimiter, forwarded:
    service::pipeline::limiter::ConcurrencyLimiter<domain::NodeId>, room:
    service::pipeline::admission::BackpressureCheck, writes: service::pipeline::limiter::Counter,
    deadline_max: std::time::Duration, metrics: std::sync::Arc<service::metrics::Metrics>, clock:
    service::clock::SharedClock, further: &[service::operation::Row], stop: _ }
    service::pipeline::admission::ResponsePermits { place:
    Option<service::pipeline::limiter::Permit>, turn: Option<_> }
}

implements! {
    [Clone + Copy + Debug + Default + Send + Sync] service::clock::SystemClock,
    service::health::DiskReading; [Clone + Copy + Debug + Eq + PartialEq + Send + Sync]
    service::health::Blocks, service::health::Check, service::jobs::Outcome,
    service::jobs::Placement, service::operation::Access, service::operation::Effect,
    service::operation::Row; [Clone + Copy + Debug + Send + Sync] service::Deadline,
    service::pipeline::admission::Arrival; [Clone + Copy + Send + Sync] service::jobs::Run<'static>;
    [Clone + Debug + Default + Send + Sync] service::documents::Settings,
    service::metrics::RaftReading, service::pipeline::limiter::Counter; [Clone + Debug + Eq +
    PartialEq + Send + Sync] service::Authenticated; [Clone + Debug + Send + Sync]
    service::NodeFacts, service::health::Condition, service::health::Health,
    service::metrics::StoreReading; [Clone + Send + Sync] service::CallContext, service::Service,
    service::pipeline::bodies::BodyBudget; [Debug + Default + Send + Sync] service::feed::Failure;
    [Debug + PartialEq + Send + Sync] service::commands::derived_keys::Progress; [Debug + Send +
    Sync] service::feed::Webhooks, service::metrics::Metrics, service::metrics::InFlight,
    service::pipeline::limiter::Counted; [Default + Send + Sync] service::Verifications,
    service::commands::batch::Batch; [Send + Sync] service::Drills, service::RegistrationQuota,
    service::HeldScans, service::KnownUnits, service::ServiceParts, service::feed::Post,
    service::commands::batch::Prepared, service::pipeline::admission::Gate,
    service::pipeline::admission::Pass, service::pipeline::admission::ResponsePermits,
    service::pipeline::admission::Admitted, service::pipeline::bodies::Reservation; [Send]
    service::jobs::Job;
}

items! {
    service::Authenticated::TOKEN_PREFIX: &str; service::MESSAGE_BYTES_MAX: usize;
    service::UPLOAD_BYTES_MAX: usize; service::VERSION: &str; service::health::Check::ALL:
    &[service::health::Check]; service::operation::ROWS: &[service::operation::Row];
    service::operation::access::ADMINISTER: service::operation::Access;
    service::operation::access::AUDIT: service::operation::Access;
    service::operation::access::CALLS: service::operation::Access;
    service::operation::access::COUNT_RESIDENTS: service::operation::Access;
    service::operation::access::DESCRIBE: service::operation::Access;
    service::operation::access::FIND_PERSONS: service::operation::Access;
    service::operation::access::MATCHING_STATUS: service::operation::Access;
    service::operation::access::OFFICES: service::operation::Access;
    service::operation::access::QUERY_PERSON: service::operation::Access;
    service::operation::access::READ_ACCESS_LOG: service::operation::Access;
    service::operation::access::READ_HISTORY: service::operation::Access;
    service::operation::access::READ_OR_QUERY: service::operation::Access;
    service::operation::access::READ_OUTBOX: service::operation::Access;
    service::operation::access::READ_PERSON: service::operation::Access;
    service::operation::access::READ_RECORD: service::operation::Access;
    service::operation::access::READ_STATISTICS: service::operation::Access;
    service::operation::access::READ_UNITS: service::operation::Access;
    service::operation::access::SCAN_PERSONS: service::operation::Access;
    service::operation::access::SUBMIT: service::operation::Access;
    service::operation::access::SUBSCRIPTIONS: service::operation::Access;
    service::pipeline::admission::FORWARDED: &str; service::pipeline::admission::HEALTH_CHECK: &str;
    service::pipeline::bodies::BUDGET_BYTES_DEFAULT: usize;
}

open_enums! {
    service::jobs::Outcome { Done, More, Idle } service::jobs::Placement { EveryNode, Voters,
    Leader, OneFollower }
}

paths! {
    service { Authenticated, CallContext, Deadline, Drills, HeldScans, KnownUnits,
    MESSAGE_BYTES_MAX, NodeFacts, RegistrationQuota, Service, ServiceParts, UPLOAD_BYTES_MAX,
    VERSION, Verifications, operation_table, prepare_portrait } service::clock { Clock, SharedClock,
    SystemClock } service::cluster::keys { job } service::cluster::plan { member, planned_members }
    service::cluster::replicas { digest, scrub } service::commands::batch { Batch, Prepared,
    prepare_all, prepare_import } service::commands::derived_keys { Progress } service::confirmation
    { NodeSigner, Signature } service::documents { Settings } service::feed { Failure, Post,
    Transport, Webhooks } service::health { Blocks, Check, Condition, DiskReading, Health }
    service::jobs { Job, Outcome, Placement, Run, Step } service::metrics { InFlight, Metrics,
    RaftReading, StoreReading } service::operation { Access, Effect, Operation, ROWS, Row }
    service::operation::access { ADMINISTER, AUDIT, Access, CALLS, COUNT_RESIDENTS, DESCRIBE,
    Effect, FIND_PERSONS, MATCHING_STATUS, OFFICES, QUERY_PERSON, READ_ACCESS_LOG, READ_HISTORY,
    READ_OR_QUERY, READ_OUTBOX, READ_PERSON, READ_RECORD, READ_STATISTICS, READ_UNITS, Row,
    SCAN_PERSONS, SUBMIT, SUBSCRIPTIONS, row } service::pipeline::admission { Admitted, Arrival,
    BackpressureCheck, FORWARDED, Gate, HEALTH_CHECK, Pass, ResponsePermits, timed_out }
    service::pipeline::bodies { BUDGET_BYTES_DEFAULT, BodyBudget, Reservation, check_size }
    service::pipeline::errors { client_url, propose_detail, settled, storage_detail, view_detail }
    service::pipeline::limiter { ConcurrencyLimiter, Counted, Counter, Permit }
    service::pipeline::panics { abort_outside_requests, contain, contained }
    service::pipeline::routing { is_transient } service::pipeline::trust { may_speak_for }
}

readable_structs! {
    service::commands::batch::Batch { proposed: Vec<domain::policy::Authorised<domain::Envelope>> }
    service::jobs::Run<'static> { service: &service::Service, requested: bool }
    service::pipeline::admission::Pass { answer_by: service::Deadline, cut_off: _ }
}
