//! `banyan_outbox` as released. Generated and frozen: do not edit.

use super::*;

calls! {
    outbox::Batch::request(&outbox::Batch) -> wire::internal_v1::VouchRequest;
    outbox::Item::area(&outbox::Item) -> domain::AreaCode; outbox::Item::command(&outbox::Item) ->
    wire::v1::Command; outbox::Item::state(&outbox::Item) -> wire::v1::OutboxState;
    outbox::Item::to_wire(&outbox::Item) -> wire::v1::OutboxItem;
    outbox::Item::to_wire_personal(&outbox::Item) -> wire::v1::OutboxItem;
    outbox::Item::tracking(&outbox::Item) -> domain::outbox::Tracking;
    outbox::MemoryStore::fail_after(&outbox::MemoryStore, u64, outbox::WriteFailure) -> ();
    outbox::MemoryStore::writes(&outbox::MemoryStore) -> u64;
    outbox::Summary::has_pending(&outbox::Summary) -> bool;
    outbox::vouch::admit(&wire::internal_v1::VouchedItem, u64) -> Result<domain::Envelope,
    wire::v1::ErrorDetail>; outbox::vouch::decided(&domain::Outcome) ->
    wire::internal_v1::VouchResult; outbox::vouch::deferred() -> wire::internal_v1::VouchResult;
    outbox::vouch::hold(&mut domain::Envelope, domain::outbox::Hold) -> ();
    outbox::vouch::over_quota() -> wire::internal_v1::VouchResult;
    outbox::vouch::refused(wire::v1::ErrorDetail) -> wire::internal_v1::VouchResult;
}

closed_enums! {
    outbox::Refusal { Kind, Role, KeyReused, AlreadyWaiting { 0: domain::outbox::Tracking }, Full {
    0: usize }, NotFound, NotInReview, UnknownAttempt { 0: u32 }, ProbableDuplicate, MaybeSent,
    Accepted } outbox::WriteFailure { Lost, Unconfirmed }
}

closed_structs! {
    outbox::Intake { envelope: domain::Envelope, certificate: _, now: domain::Timestamp, seen:
    Vec<domain::PersonId>, replica_time: domain::Timestamp, maybe_sent: bool } outbox::Reviewer {
    actor: domain::Actor, certificate: _, key: domain::IdempotencyKey, now: domain::Timestamp }
}

implements! {
    [Clone + Copy + Debug + Display + Eq + Error + PartialEq + Send + Sync] outbox::Refusal,
    outbox::WriteFailure; [Clone + Debug + Default + Send + Sync] outbox::Summary; [Clone + Default
    + Send + Sync] outbox::MemoryStore; [Clone + Send + Sync] outbox::Intake, outbox::Item,
    outbox::Reviewer; [Send + Sync] outbox::Batch;
}

items! {
    outbox::BATCH_ITEMS_MAX: usize; outbox::OPEN_ITEMS_MAX: usize; outbox::RETENTION_MS: i64;
}

paths! {
    outbox { BATCH_ITEMS_MAX, Batch, Error, Intake, Item, MemoryStore, OPEN_ITEMS_MAX, Outbox,
    RETENTION_MS, Refusal, Reviewer, Store, Summary, WriteFailure } outbox::vouch { admit, decided,
    deferred, hold, over_quota, refused }
}

readable_structs! {
    outbox::Item { stored: wire::internal_v1::StoredOutboxItem, envelope: domain::Envelope, queued:
    domain::outbox::Queued }
}
