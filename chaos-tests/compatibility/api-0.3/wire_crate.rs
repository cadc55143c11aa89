//! `banyan_wire` as released. Generated and frozen: do not edit.

use super::*;

calls! {
    wire::attachments::hour_prefix(domain::attachments::Hour) -> String;
    wire::confirmation::Claim::decode(&str) -> Option<(wire::confirmation::Claim,
    wire::confirmation::Signature)>; wire::confirmation::Claim::encode(&wire::confirmation::Claim,
    &wire::confirmation::Signature) -> String;
    wire::confirmation::Claim::message(&wire::confirmation::Claim, &str) -> Vec<u8>;
    wire::json::Effects::of(&wire::v1::Effects) -> wire::json::Effects;
    wire::json::attachments::Attachment::of(&wire::v1::Attachment) ->
    wire::json::attachments::Attachment;
    wire::json::attachments::Attachments::of(&wire::v1::ListAttachmentsResponse) ->
    wire::json::attachments::Attachments;
    wire::json::directory::Correction::of(wire::v1::Correction) ->
    wire::json::directory::Correction;
    wire::json::identification::BiometricMatch::of(wire::v1::VerifyBiometricsResponse) ->
    wire::json::identification::BiometricMatch;
    wire::json::imports::ImportSummary::of(&wire::v1::ImportSummary) ->
    wire::json::imports::ImportSummary; wire::json::moves::Move::of(wire::v1::Move) ->
    wire::json::moves::Move; wire::json::moves::MovePage::of(wire::v1::ListMovesResponse) ->
    wire::json::moves::MovePage; wire::json::outbox::OutboxItem::of(&wire::v1::OutboxItem) ->
    wire::json::outbox::OutboxItem;
    wire::json::outbox::OutboxPage::of(&wire::v1::ListOutboxResponse) ->
    wire::json::outbox::OutboxPage; wire::json::outbox::Queued::of(&wire::v1::OutboxItem, String) ->
    Result<wire::json::outbox::Queued, wire::v1::ErrorDetail>;
    wire::json::outbox::accepted(&wire::v1::OutboxItem) -> Option<&wire::v1::Accepted>;
    wire::json::outbox::error(&wire::v1::OutboxItem) -> Option<wire::v1::ErrorDetail>;
    wire::json::statistics::MonthlyReport::of(&wire::v1::GetMonthlyReportResponse) ->
    wire::json::statistics::MonthlyReport;
    wire::json::statistics::MonthlyReport::rows(&wire::json::statistics::MonthlyReport) ->
    Vec<Vec<String>>; wire::moves::answer_kind(domain::moves::MoveAnswer, wire::v1::AnswerMove) ->
    wire::v1::command::Kind; wire::moves::move_to_wire(&domain::moves::Move) -> wire::v1::Move;
    wire::outbox::state_of(&domain::Outcome) -> (wire::v1::OutboxState, wire::v1::OutboxReason);
    wire::person::Entry::all() -> _; wire::person::Entry::is_at_birth(wire::person::Entry) -> bool;
    wire::person::Entry::name(wire::person::Entry) -> &str;
    wire::person::Entry::of(&domain::FieldInfo) -> _; wire::person::Entry::path(wire::person::Entry)
    -> String; wire::person::Entry::slot(wire::person::Entry, &mut wire::v1::PersonData) ->
    wire::person::Slot<'_>; wire::person::Slot::set(wire::person::Slot<'static>, &str) -> Result<(),
    String>; wire::person::Slot::text(&wire::person::Slot<'static>) -> String;
    wire::person::birth_data(wire::v1::RegisterBirth) -> wire::v1::PersonData;
    wire::person::drop_empty(&mut wire::v1::PersonData) -> (); wire::person::places_mut(&mut
    wire::v1::PersonData) -> Vec<(domain::PersonField, &mut Option<wire::v1::Place>)>;
    wire::person::slot(&mut wire::v1::PersonData, domain::PersonField) -> wire::person::Slot<'_>;
    wire::person::take_birth(&mut wire::v1::PersonData) -> wire::v1::RegisterBirth;
    wire::person::with_fields(&domain::PersonVersion, domain::policy::Fields) ->
    wire::v1::PersonVersion; wire::record::VersionAddresses::on(&wire::record::VersionAddresses,
    domain::CalendarDate) -> domain::policy::Resource<'_>;
    wire::record::VersionParts::addresses(&wire::record::VersionParts<'static>) ->
    Option<wire::record::VersionAddresses>; wire::record::VersionParts::of(domain::PersonId,
    domain::VersionNumber, &[u8]) -> Option<wire::record::VersionParts<'static>>;
    wire::record::VersionParts::pin(&wire::record::VersionParts<'static>) -> &str;
    wire::record::VersionParts::to_wire(&wire::record::VersionParts<'static>,
    domain::policy::Fields) -> Option<Vec<u8>>; wire::record::decode_attachment(&[u8]) ->
    Result<domain::attachments::Attachment, wire::record::DecodeError>;
    wire::record::decode_receipt(&[u8]) -> Result<domain::outbox::Receipt,
    wire::record::DecodeError>; wire::record::feed::Change::encoded_len(&wire::record::feed::Change)
    -> usize; wire::record::outbox::decode_queued(&wire::internal_v1::StoredOutboxItem) ->
    Option<domain::outbox::Queued>;
    wire::record::outbox::salvaged(wire::internal_v1::StoredOutboxItem) ->
    wire::internal_v1::StoredOutboxItem; wire::text::CodeList::code(&wire::text::CodeList, &str) ->
    Result<String, &str>; wire::text::CodeList::describe(&wire::text::CodeList, &str) -> String;
    wire::text::CodeList::entries(&wire::text::CodeList) -> _; wire::text::birth_default(&str) ->
    Option<&str>; wire::text::compact(&str) -> String; wire::text::countries(&str) -> Vec<String>;
    wire::text::country(&str) -> String; wire::text::country_names() -> _;
    wire::text::ethnicity_of_1979(usize) -> Option<String>; wire::text::in_vietnamese(&str) ->
    Option<&str>; wire::text::is_digits(&str) -> bool; wire::text::is_everyday_word(&str) -> bool;
    wire::text::is_one_of(&str, &str) -> bool; wire::text::iso_date(&str) -> Option<wire::v1::Date>;
    wire::text::letters(&str) -> _; wire::text::member_name(&str) -> Option<String>;
    wire::text::name(&str) -> Result<wire::v1::PersonName, &str>; wire::text::normalise(&str, &str)
    -> Result<String, &str>; wire::text::place(&str) -> Result<wire::v1::Place, &str>;
    wire::text::same_words(&str, &str) -> bool; wire::text::split_name(&str) ->
    Option<wire::v1::PersonName>;
}

closed_structs! {
    wire::confirmation::Claim { person: domain::PersonId, issued: domain::Timestamp, statement_hash:
    [u8; 32] } wire::confirmation::Signature { bytes: Vec<u8>, chain: Vec<Vec<u8>> }
    wire::json::moves::MoveStamp { time: Option<String>, principal: Option<String>, office:
    Option<String> } wire::json::statistics::MonthlyFigures { unit: String, name: String, opening:
    i64, births: i64, deaths: i64, moved_in: i64, moved_out: i64, closing: i64 } wire::person::Entry
    { field: domain::PersonField, part: &str }
}

implements! {
    [Clone + Copy + Debug + Default + Display + Eq + Ord + PartialEq + Send + Sync]
    wire::record::access::ChainId; [Clone + Copy + Debug + Default + Send + Serialize + Sync]
    wire::backup::Until; [Clone + Copy + Debug + Display + Eq + Error + PartialEq + Send + Sync]
    wire::cursor::CursorFault, wire::token::TokenFault; [Clone + Copy + Debug + Display + Eq +
    FromStr + Ord + PartialEq + Send + Sync] wire::errors::Code; [Clone + Copy + Debug + Eq +
    FromStr + PartialEq + Send + Sync] wire::json::statistics::Table; [Clone + Copy + Debug + Eq +
    Ord + PartialEq + Send + Sync] wire::cursor::ScanId, wire::errors::Kind,
    wire::identity::PermittedRole, wire::identity::Authority; [Clone + Copy + Debug + Eq + PartialEq
    + Send + Sync] wire::cursor::Cursor, wire::errors::Row, wire::person::Entry; [Clone + Debug +
    Default + Eq + PartialEq + Send + Sync] wire::record::access::Heads; [Clone + Debug + Default +
    Send + Serialize + Sync] wire::backup::Source, wire::backup::RestoreOptions,
    wire::backup::Restored, wire::backup::RestoredState, wire::backup::Rekeyed; [Clone + Debug +
    Display + Eq + Error + PartialEq + Send + Sync] wire::errors::UnknownCode,
    wire::identity::IdentityFault; [Clone + Debug + Display + Eq + Ord + PartialEq + Send + Sync]
    wire::identity::ClusterName; [Clone + Debug + Display + Eq + PartialEq + Send + Sync]
    wire::identity::Identity; [Clone + Debug + Display + Error + Send + Serialize + Sync]
    wire::backup::BackupError; [Clone + Debug + Display + Error + Send + Sync]
    wire::record::DecodeError; [Clone + Debug + Eq + PartialEq + Send + Sync]
    wire::identity::Subject, wire::record::EncodedData, wire::record::Access, wire::token::Token,
    wire::record::feed::Change; [Clone + Debug + Send + Serialize + Sync] wire::backup::Action,
    wire::backup::Catalogue, wire::backup::Pruned; [Debug + Eq + PartialEq + Send + Sync]
    wire::confirmation::Signature, wire::confirmation::Claim; [Debug + Send + Serialize + Sync]
    wire::json::AsOf, wire::json::Person, wire::json::Finding, wire::json::Provenance,
    wire::json::residence::Residence, wire::json::residence::Task,
    wire::json::statistics::Statistics, wire::json::statistics::Figures,
    wire::json::statistics::AgeGroup, wire::json::statistics::Flow,
    wire::json::statistics::MonthlyFigures, wire::json::statistics::MonthlyReport; [Debug + Send +
    Sync] wire::text::CodeList; [Default + Send + Serialize + Sync] wire::json::cards::Progress;
    [Default + Send + Sync] wire::record::VersionAddresses; [Send + Serialize + Sync]
    wire::json::Accepted, wire::json::Effects, wire::json::access::AccessPage,
    wire::json::access::AuditPage, wire::json::access::AccessVerification,
    wire::json::attachments::Attachment, wire::json::attachments::Attachments,
    wire::json::biometrics::ReviewPage, wire::json::biometrics::Review,
    wire::json::biometrics::BiometricFinding, wire::json::biometrics::OtherCapture,
    wire::json::biometrics::MatchingStatus, wire::json::cards::Card, wire::json::cards::Outcome,
    wire::json::cards::Stats, wire::json::cards::Status, wire::json::directory::Caller,
    wire::json::directory::DirectoryPage, wire::json::directory::Released,
    wire::json::directory::CorrectionPage, wire::json::directory::Correction,
    wire::json::feed::FeedEvent, wire::json::feed::FeedPage,
    wire::json::identification::BiometricMatch, wire::json::identification::SearchApproved,
    wire::json::identification::Identification, wire::json::imports::ImportSummary,
    wire::json::moves::MovePage, wire::json::moves::Move, wire::json::moves::Mover,
    wire::json::moves::MoveStamp, wire::json::outbox::Queued, wire::json::outbox::OutboxPage,
    wire::json::outbox::OutboxItem, wire::json::units::Part, wire::json::units::Unit,
    wire::json::units::Reform, wire::json::units::Quality; [Send + Sync]
    wire::person::Slot<'static>, wire::record::VersionParts<'static>;
}

items! {
    wire::attachments::DIRECTORY: &str; wire::text::ETHNICITIES: wire::text::CodeList;
    wire::text::RELIGIONS: wire::text::CodeList; wire::text::YEARS: std::ops::RangeInclusive<u32>;
}

open_enums! {
    wire::backup::Action { List, Verify { 0: Option<String> }, Restore { 0:
    wire::backup::RestoreOptions }, Prune { keep: usize, dry_run: bool }, Rekey { retire:
    std::path::PathBuf, dry_run: bool } } wire::backup::BackupError { Invalid { 0: String },
    NotFound { 0: String }, Unavailable { 0: String }, Damaged { 0: String }, Local { 0: String } }
    wire::errors::Code { InvalidFields, IdempotencyKeyInvalid, BatchSize, MessageTooLarge,
    ConsistencyNotServed, CommandMissing, QueryIncomplete, KeyTwiceInBatch, MemberUnknown,
    MemberNotVoter, MethodUnknown, TokenMalformed, TokenOtherHistory, TokenAhead, CursorExpired,
    MembershipMismatch, SurvivalAtRisk, LinksNotCut, DiskNotDisturbed, UpgradeBlocked,
    FeatureNotEnabled, ImageNotStored, NotQueueable, OutboxFull, OutboxItemNotFound,
    OutboxItemState, OutboxNotEmpty, IdentityMissing, IdentityOtherCluster, AuthorityMismatch,
    NotAuthorised, OperatorOnly, ForwarderNotTrusted, PeerNotVoter, PeerIdentityMismatch,
    AllotmentSpent, NotReleased, DailyLimit, MissLimit, Suspended, AccessTokenInvalid,
    ApprovalRequired, PinAlreadyRegistered, CmndAlreadyRegistered, FormAlreadyRegistered,
    PinContradictsRecord, PersonNotFound, PersonAlreadyDeceased, DeathBeforeBirth, DateInFuture,
    VersionConflict, BirthPlaceUnknown, BucketExhausted, IdempotencyKeyReused, NotAllowedAtDecision,
    LegalBasisMismatch, DocumentMismatch, KeyExpired, KeyAhead, PersonNotDeceased,
    DocumentInsufficient, OtherPersonNotFound, LinkRefused, NotLinked, LinksFull, HeldByLink,
    PinNotDue, ResidenceRefused, NotInHousehold, NotResident, MemberNotFound, ReformOutOfOrder,
    ReformRefused, NotChangeable, NotMergeable, OfficerNamed, ItemNotListed, CountryNumberTaken,
    CardRefused, DirectoryRefused, CorrectionPending, CorrectionNotOpen, ConfirmationRefused,
    DocumentKeyMissing, CursorLost, SubscriptionRefused, DraftRefused, MatchingOff, NotComparable,
    VoidRefused, AttachmentRefused, MoveRefused, OutboxItemHeld, NotLeader, NoLeader, NoQuorum,
    Overloaded, OutcomeUnknown, DeadlineExceeded, ShuttingDown, NotFormed, TooStale, StateReplaced,
    TransferFailed, JournalFull, KeysFull, ClockSkewed, MembersNotChanged, ImageStoreUnavailable,
    DiskLow, TimeUnconfirmed, AccessLogUnavailable, IdentityProviderUnavailable, MatcherUnavailable,
    NodeFault, StorageFault, DataCorrupt, CommandVersionUnknown, EncryptionKey }
    wire::identity::PermittedRole { Voter, Learner } wire::identity::Subject { Peer { node:
    domain::NodeId, standing: wire::identity::PermittedRole }, Client { principal:
    domain::Principal, role: domain::Role }, Operator { principal: domain::Principal } }
    wire::json::statistics::Table { Units, Ages, Flows } wire::person::Slot<'static> { Name { 0:
    &mut Option<wire::v1::PersonName> }, Date { 0: &mut Option<wire::v1::Date> }, Choice { 0: &mut
    i32, 1: &[(&str, i32)] }, Code { 0: &mut String, 1: &wire::text::CodeList }, Number { 0: &mut
    String }, Text { 0: &mut String }, Country { 0: &mut String }, Countries { 0: &mut Vec<String>
    }, Place { 0: &mut Option<wire::v1::Place> }, Stay { 0: &mut Option<wire::v1::TemporaryStay> },
    Relative { 0: &mut Option<wire::v1::RelatedPerson> }, Household { 0: &mut
    Option<wire::v1::Household> }, Contact { 0: &mut Option<wire::v1::Contact> } }
    wire::record::feed::Change { PutSubscription { 0: Box<wire::internal_v1::StoredSubscription> },
    RemoveSubscription { 0: wire::internal_v1::FeedName }, CreateTopic { 0:
    wire::internal_v1::FeedName }, DeleteTopic { 0: wire::internal_v1::FeedName }, Publish { 0:
    wire::internal_v1::TopicMessage }, Customers { 0: wire::internal_v1::CustomerChange } }
}

paths! {
    wire { FILE_DESCRIPTOR_SET, LOAD_FRAME_BYTES_MAX, operations } wire::attachments { DIRECTORY,
    hour_prefix, object_name } wire::backup { Action, BackupError, Catalogue, Pruned, Rekeyed,
    RestoreOptions, Restored, RestoredState, Source, Until, absolute } wire::bounded { BoundedCodec,
    BoundedDecoder, DEPTH_MAX, ELEMENTS_MAX, PARTS_MAX, WALKED_FROM_BYTES, check } wire::cards {
    FILES_PER_PAGE, IMAGE_BYTES_PER_CALL, capture_to_wire, card_to_wire, event_to_wire,
    finding_to_wire, given, image_hash, object_name, page_prefix } wire::coalesce { Coalesced }
    wire::command { actor_to_wire, command_from_wire, command_to_wire, envelope_from_wire,
    envelope_to_wire, fingerprint, key_from_wire, reform_to_wire } wire::confirmation { Claim,
    Signature } wire::csv { line, without_formulas } wire::cursor { Cursor, CursorFault, ScanId }
    wire::directory { approval_to_kind, correction_to_wire, entry_id, entry_to_wire, version_to_wire
    } wire::drafts { draft_to_wire } wire::errors { Code, Kind, Row, UnknownCode, code_of_rejection,
    faults_to_wire, from_status, rejected_to_wire, status, to_status } wire::identity { Authority,
    CLUSTER_CHARS_MAX, ClusterName, Identity, IdentityFault, PermittedRole, SCHEME, Standing,
    Subject, principal_of } wire::internal_v1 { AccessAnchor, AccessAnchors, AccessSegment, Actor,
    AppendReply, AppendRequest, ArchiveSegment, ArchivedPayload, ArchivedRecord, Ballot,
    BarrierReply, BarrierRequest, ChainHead, Charge, Charged, CommandBatch, CommandEnvelope,
    CompareReply, CompareRequest, ConflictHint, CustomerChange, DigestMark, DonationAnswer,
    DonationRequest, FeedName, FeedProgress, FeedUpdate, FetchFrame, FileChunk, FileNeed,
    ForwardedAnswer, ForwardedCall, GetValueAnswer, GetValueRequest, HashEntryReply,
    HashEntryRequest, LogEntry, LogNotFlushed, LogPayload, LogPosition, LoggedBatch, LoggedCommand,
    LoggedEnvelope, LoggedRecords, LoggedRegistration, Matched, NearReply, NumberedPut,
    NumberedPutAnswer, PingReply, PingRequest, ProbeReply, ProbeRequest, PutValueAnswer,
    PutValueRequest, PutValuesRequest, QueryUsage, QueuedAttempt, RawValue, ReadToken, ScanCursor,
    ShipReply, ShipRequest, SnapshotAnswer, SnapshotEnd, SnapshotFrame, SnapshotOffer,
    SnapshotProgress, SnapshotWant, StoredAccess, StoredApproval, StoredApprovals, StoredAttachment,
    StoredAudit, StoredCard, StoredCardEvent, StoredDirectoryVersion, StoredDraft, StoredEnrolment,
    StoredEvent, StoredHousehold, StoredMember, StoredMove, StoredOutboxItem, StoredOutcome,
    StoredPerson, StoredReceipt, StoredReform, StoredRejection, StoredShortStay, StoredStayMade,
    StoredSubscription, StoredTopic, StoredUnitFault, StoredVersion, TimeChange, TimeRewind,
    TopicMessage, TransferReply, TransferRequest, UpgradeStep, ValueBatch, VoteReply, VoteRequest,
    VouchReply, VouchRequest, VouchResult, VouchedItem } wire::internal_v1::access_shipping_client {
    AccessShippingClient } wire::internal_v1::access_shipping_server { AccessShipping,
    AccessShippingServer, SERVICE_NAME } wire::internal_v1::append_reply { Outcome }
    wire::internal_v1::archived_payload { Batch, Command, Envelope }
    wire::internal_v1::compare_request { Verdict } wire::internal_v1::donation_answer { Kind }
    wire::internal_v1::donors_client { DonorsClient } wire::internal_v1::donors_server { Donors,
    DonorsServer, SERVICE_NAME } wire::internal_v1::feed_update { Change }
    wire::internal_v1::forwarding_client { ForwardingClient } wire::internal_v1::forwarding_server {
    Forwarding, ForwardingServer, SERVICE_NAME } wire::internal_v1::log_payload { Kind }
    wire::internal_v1::numbered_put_answer { Answer } wire::internal_v1::peer_client { PeerClient }
    wire::internal_v1::peer_server { Peer, PeerServer, SERVICE_NAME }
    wire::internal_v1::probes_client { ProbesClient } wire::internal_v1::probes_server { Probes,
    ProbesServer, SERVICE_NAME } wire::internal_v1::raw_values_client { RawValuesClient }
    wire::internal_v1::raw_values_server { RawValues, RawValuesServer, SERVICE_NAME }
    wire::internal_v1::reads_client { ReadsClient } wire::internal_v1::reads_server { Reads,
    ReadsServer, SERVICE_NAME } wire::internal_v1::replicas_client { ReplicasClient }
    wire::internal_v1::replicas_server { Replicas, ReplicasServer, SERVICE_NAME }
    wire::internal_v1::snapshot_answer { Kind } wire::internal_v1::snapshot_frame { Kind }
    wire::internal_v1::stored_attachment { Decision, Event } wire::internal_v1::transfer_reply {
    Refusal } wire::internal_v1::vouching_client { VouchingClient }
    wire::internal_v1::vouching_server { SERVICE_NAME, Vouching, VouchingServer } wire::json {
    Accepted, AsOf, Effects, Finding, Person, Provenance, date, differences, findings, full_name,
    timestamp, token, word } wire::json::access { AccessPage, AccessVerification, AuditPage }
    wire::json::attachments { Attachment, Attachments } wire::json::biometrics { BiometricFinding,
    MatchingStatus, OtherCapture, Review, ReviewPage } wire::json::cards { Card, Outcome, Progress,
    Stats, Status, cause, state } wire::json::directory { Caller, Correction, CorrectionPage,
    DirectoryPage, Released } wire::json::feed { FeedEvent, FeedPage } wire::json::identification {
    BiometricMatch, Identification, SearchApproved } wire::json::imports { ImportSummary }
    wire::json::moves { Move, MovePage, MoveStamp, Mover } wire::json::outbox { OutboxItem,
    OutboxPage, Queued, accepted, error } wire::json::residence { Residence, Task }
    wire::json::statistics { AgeGroup, Figures, Flow, MonthlyFigures, MonthlyReport, Statistics,
    Table } wire::json::units { Part, Quality, Reform, Unit } wire::moves { answer_kind,
    move_to_wire } wire::operations { Rpc } wire::outbox { item_from_receipt, state_of }
    wire::outcome { accepted_to_wire, outcome_to_wire } wire::person { Entry, Slot, birth_data,
    birth_date_from_wire, birth_date_to_wire, date_from_wire, date_to_wire, death_from_wire,
    death_to_wire, document_to_wire, drop_empty, finding_to_wire, household_to_wire, link_to_wire,
    name_from_wire, name_to_wire, person_data_from_wire, person_data_to_wire,
    person_version_to_wire, pin_to_wire, place_from_wire, place_to_wire, places_mut,
    provenance_to_wire, related_to_wire, residence_to_wire, role_to_wire, select, slot,
    stay_to_wire, take_birth, with_fields } wire::record { Access, DecodeError, EncodedData,
    VersionAddresses, VersionParts, decode_access, decode_attachment, decode_audit,
    decode_card_value, decode_directory_entry, decode_directory_value, decode_draft, decode_event,
    decode_household, decode_outcome, decode_receipt, decode_reform, decode_short_stay,
    decode_version, encode_access, encode_audit, encode_card_value, encode_data,
    encode_directory_value, encode_event, encode_household, encode_outcome, encode_reform,
    encode_short_stay, encode_version, encode_version_of, registered, short_stay_to_wire,
    transcode_version } wire::record::access { AccessAnchors, AccessSegment, ChainHead, ChainId,
    Heads, QueryUsage, StoredAccess } wire::record::feed { Change, CustomerChange, FeedName,
    FeedUpdate, StoredSubscription, StoredTopic, TOPIC_MESSAGES, TopicMessage } wire::record::outbox
    { OutboxState, StoredOutboxItem, decode_queued, salvaged } wire::text { BLOOD_GROUPS, CodeList,
    DEATH_KINDS, ETHNICITIES, MARITAL_STATUSES, RELATIONS, RELIGIONS, SEXES, YEARS, birth_default,
    compact, countries, country, country_names, date, ethnicity_of_1979, in_vietnamese, is_digits,
    is_everyday_word, is_one_of, iso_date, letters, member_name, name, normalise, place, same_words,
    split_name, word } wire::token { TOKEN_BYTES_MAX, Token, TokenFault } wire::unsent { Unsent,
    hold } wire::v1 { AbsenceCase, Accepted, AccessEntry, AccessViolation, AgeGroup, AllotPin,
    AmendStay, AnnulDeath, AnswerMove, ApproveIdentificationRequest, ApproveIdentificationResponse,
    AsOf, AttachScan, Attachment, AuditEntry, BackupSummary, BackupTarget, BatchAnswer,
    BiometricFinding, BiometricReview, BloodGroup, BootstrapRequest, BootstrapResponse, Breach,
    Call, CallAnswer, CapturedImage, Card, CardCapture, CardCause, CardClaim, CardCommand,
    CardCount, CardEffect, CardEvent, CardGround, CardImage, CardOutcome, CardState, CardStep,
    CardTarget, CardValidity, Cause, CertificateExpiry, ChangeCustomersRequest,
    ChangeCustomersResponse, ChangeDirectory, ChangeMembersRequest, ChangeMembersResponse,
    ChangeSubscriptionRequest, ChangeSubscriptionResponse, ChangeTopicRequest, ChangeTopicResponse,
    ChangeVoters, ClusterEvent, CollectCardImagesRequest, CollectCardImagesResponse, Command,
    ConfigureCards, ConfirmationValidity, Consistency, Contact, CorrectPerson, Correction,
    CountCardsRequest, CountCardsResponse, CountResidentsRequest, CountResidentsResponse,
    CountryChange, Customer, CutLinksRequest, CutLinksResponse, Date, Death, DeathKind,
    DecidedReform, DigestState, DirectoryEntry, DirectoryKind, DirectoryVersion, DisturbDiskRequest,
    DisturbDiskResponse, DocumentFact, DocumentKind, DocumentValidity, Draft, DraftKind,
    DrillSummary, Duplicate, Effects, EndLink, EndNamedMarriage, EndResidence, EndStay,
    EnrolmentProgress, ErrorDetail, ExistingCard, FeedEvent, FeedGrant, FieldFault,
    FinalizeUpgradeRequest, FindPersonsRequest, FindPersonsResponse, Finding, FindingKind,
    GetAttachmentRequest, GetAttachmentResponse, GetCardImagesRequest, GetCardImagesResponse,
    GetCardStatusRequest, GetCardStatusResponse, GetCardsRequest, GetCardsResponse,
    GetDigestRequest, GetDigestResponse, GetDocumentKeysRequest, GetDocumentKeysResponse,
    GetHistoryRequest, GetHistoryResponse, GetKeysRequest, GetMatchingStatusRequest,
    GetMatchingStatusResponse, GetMonthlyReportRequest, GetMonthlyReportResponse,
    GetOutboxItemRequest, GetOutboxItemResponse, GetOverviewRequest, GetOverviewResponse,
    GetPersonRequest, GetPersonResponse, GetPersonsRequest, GetPersonsResponse, GetResidenceRequest,
    GetResidenceResponse, GetStatisticsRequest, GetStatisticsResponse, GetUnitsRequest,
    GetUnitsResponse, GetVerificationRequest, HealthCondition, HolidayYear, Household,
    HouseholdEffect, HouseholdMember, HouseholdNow, IdentifiedPerson, IdentifyRequest,
    IdentifyResponse, ImagePosition, ImportSummary, IssueConfirmationRequest,
    IssueConfirmationResponse, IssueDocumentRequest, IssueDocumentResponse, IssuedDocument, Job,
    JoinHousehold, KeyStatus, KeyUsage, LegalBasis, LifeStatus, Linearizable, Link, LinkEnd,
    LinkEnding, LinkPersons, ListAccessRequest, ListAccessResponse, ListAttachmentsRequest,
    ListAttachmentsResponse, ListAuditRequest, ListAuditResponse, ListBiometricReviewsRequest,
    ListBiometricReviewsResponse, ListCardsRequest, ListCardsResponse, ListCorrectionsRequest,
    ListCorrectionsResponse, ListCustomersRequest, ListCustomersResponse, ListDirectoryRequest,
    ListDirectoryResponse, ListDraftsRequest, ListDraftsResponse, ListImportsRequest,
    ListImportsResponse, ListJobsRequest, ListJobsResponse, ListMovesRequest, ListMovesResponse,
    ListOutboxRequest, ListOutboxResponse, ListReformsRequest, ListReformsResponse,
    ListSubscriptionsRequest, ListSubscriptionsResponse, ListWorkRequest, ListWorkResponse, Local,
    MaritalStatus, MatchResult, MatchingMode, MemberStatus, MemberVersion, MergeWithChoices,
    MigrationFlow, MissingItems, MissingReason, MonthlyFigures, Move, MoveList, MoveStamp,
    MoveState, Mover, MoverState, NameForeigner, NameMatch, NameOfficer, NamedCount, NamedMember,
    NewMember, Newcomer, NotifyStay, Officer, Organisation, OutboxItem, OutboxReason, OutboxState,
    OutboxStatus, Outcome, PersonAnswer, PersonData, PersonName, PersonResidence, PersonVersion,
    Place, PlaceUnits, PrintedCard, Provenance, ProvinceCards, Purpose, PutAttachmentRequest,
    PutAttachmentResponse, PutCardImagesRequest, PutCardImagesResponse, QueryPersonRequest,
    QueryPersonResponse, ReadEventsRequest, ReadEventsResponse, RecordDeath, RecordEffect,
    RecordUnidentifiedDeath, ReestablishPin, ReformUnits, RegisterBirth, RegisterHousehold,
    RegisterPerson, RegisterStay, Rejected, RelatedPerson, Relation, RequestCorrection, RequestMove,
    ReservePin, Residence, ResidenceEnding, ResidenceStatement, ResolveCorrection,
    RetryOutboxItemRequest, RetryOutboxItemResponse, ReviewDecision, RotateKeyRequest,
    RunBackupRequest, RunBackupResponse, RunJobRequest, RunJobResponse, ScanPersonsRequest,
    ScanPersonsResponse, Screening, SearchApproval, Session, SetTimeRequest, SetTimeResponse, Sex,
    ShortStay, SourceDocument, StartDigestRequest, StartDigestResponse, StartVerificationRequest,
    StatedMember, StatusRequest, StatusResponse, Stay, SubmitBatchRequest, SubmitBatchResponse,
    SubmitRequest, SubmitResponse, Subscription, SubscriptionAction, TakeSnapshotRequest,
    TakeSnapshotResponse, Task, TaskKind, TemporaryStay, Terms, Tie, TopicAction,
    TransferLeaderRequest, TransferLeaderResponse, Unit, UnitChange, UnitCount, UnitFigures,
    UnitQuality, UnreportedSite, UpgradeProgress, UpgradeStatusRequest, UpgradeStatusResponse,
    VerificationStatus, VerifyAccessRequest, VerifyAccessResponse, VerifyBiometricsRequest,
    VerifyBiometricsResponse, VerifyCardHolderRequest, VerifyCardHolderResponse,
    VerifyConfirmationRequest, VerifyConfirmationResponse, VerifyDocumentRequest,
    VerifyDocumentResponse, VoidRecord, Webhook, WhoAmIRequest, WhoAmIResponse,
    WithdrawOutboxItemRequest, WithdrawOutboxItemResponse, WithdrawScan, WorkCount, WorkItem,
    WorkQueue, WrittenPlace } wire::v1::access_log_client { AccessLogClient }
    wire::v1::access_log_server { AccessLog, AccessLogServer, SERVICE_NAME }
    wire::v1::attachments_client { AttachmentsClient } wire::v1::attachments_server { Attachments,
    AttachmentsServer, SERVICE_NAME } wire::v1::batch_answer { Answer } wire::v1::call { Method }
    wire::v1::call_answer { Answer } wire::v1::cards_client { CardsClient } wire::v1::cards_server {
    Cards, CardsServer, SERVICE_NAME } wire::v1::change_members_request { Change }
    wire::v1::cluster_admin_client { ClusterAdminClient } wire::v1::cluster_admin_server {
    ClusterAdmin, ClusterAdminServer, SERVICE_NAME } wire::v1::cluster_backup_client {
    ClusterBackupClient } wire::v1::cluster_backup_server { ClusterBackup, ClusterBackupServer,
    SERVICE_NAME } wire::v1::cluster_jobs_client { ClusterJobsClient } wire::v1::cluster_jobs_server
    { ClusterJobs, ClusterJobsServer, SERVICE_NAME } wire::v1::cluster_keys_client {
    ClusterKeysClient } wire::v1::cluster_keys_server { ClusterKeys, ClusterKeysServer, SERVICE_NAME
    } wire::v1::cluster_overview_client { ClusterOverviewClient } wire::v1::cluster_overview_server
    { ClusterOverview, ClusterOverviewServer, SERVICE_NAME } wire::v1::cluster_time_client {
    ClusterTimeClient } wire::v1::cluster_time_server { ClusterTime, ClusterTimeServer, SERVICE_NAME
    } wire::v1::cluster_upgrade_client { ClusterUpgradeClient } wire::v1::cluster_upgrade_server {
    ClusterUpgrade, ClusterUpgradeServer, SERVICE_NAME } wire::v1::command { Kind }
    wire::v1::confirmations_client { ConfirmationsClient } wire::v1::confirmations_server {
    Confirmations, ConfirmationsServer, SERVICE_NAME } wire::v1::consistency { Level }
    wire::v1::directory_client { DirectoryClient } wire::v1::directory_server { Directory,
    DirectoryServer, SERVICE_NAME } wire::v1::documents_client { DocumentsClient }
    wire::v1::documents_server { Documents, DocumentsServer, SERVICE_NAME } wire::v1::drafts_client
    { DraftsClient } wire::v1::drafts_server { Drafts, DraftsServer, SERVICE_NAME }
    wire::v1::feed_client { FeedClient } wire::v1::feed_server { Feed, FeedServer, SERVICE_NAME }
    wire::v1::get_person_request { Number } wire::v1::outcome { Result } wire::v1::registry_client {
    RegistryClient } wire::v1::registry_server { Registry, RegistryServer, SERVICE_NAME }
    wire::v1::statistics_client { StatisticsClient } wire::v1::statistics_server { SERVICE_NAME,
    Statistics, StatisticsServer }
}

readable_structs! {
    wire::backup::Catalogue { backups: Vec<wire::v1::BackupSummary>, archived_until: Option<String>,
    warnings: Vec<String> } wire::backup::Pruned { dry_run: bool, removed: Vec<String>, kept:
    Vec<String>, objects: usize } wire::backup::Rekeyed { dry_run: bool, objects: u64, rewritten:
    u64 } wire::backup::RestoreOptions { backup: Option<String>, until: wire::backup::Until,
    confirm: Option<String>, allow_incomplete: bool, dry_run: bool, replay: bool, fall_back: bool,
    force: bool, test: bool, ignore_outbox: bool } wire::backup::Restored { dry_run: bool, backup:
    String, nodes: Vec<String>, state: Option<wire::backup::RestoredState>, access_records: u64,
    replaced: Vec<std::path::PathBuf>, skipped: Vec<String>, recovered: Vec<String>,
    access_records_deferred: u64, outbox_items: u64, report: Option<std::path::PathBuf> }
    wire::backup::RestoredState { position: u64, last_write: Option<String>, persons: u64,
    reserved_pins: u64, reserved_serials: u64, digest: Option<String>, discarded:
    std::collections::BTreeMap<String, u64>, discarded_earlier: std::collections::BTreeMap<String,
    u64>, reserved_numbers: std::collections::BTreeMap<String, [u64; 2]>, carried_forward:
    Vec<String>, discarded_subscriptions: Vec<String> } wire::json::biometrics::BiometricFinding {
    kind: String, round: u32, officer: String, decision: Option<String>, other:
    Option<wire::json::biometrics::OtherCapture> } wire::json::biometrics::OtherCapture { pin:
    String, card: u64, round: u32, state: String, deceased: bool, score: f64 }
    wire::json::biometrics::Review { card: wire::json::cards::Card, findings:
    Vec<wire::json::biometrics::BiometricFinding> } wire::json::cards::Outcome { card: u64, version:
    u32, state: String, serial: Option<u64> } wire::json::cards::Progress { province: String, name:
    String, open: u64, holders: u64, delivered: u64, target: u64, states:
    std::collections::BTreeMap<String, u64>, rounded_to: Option<u32> }
    wire::json::directory::Correction { pin: String, name: String, number: u32, state: &str, text:
    String, requested: Option<String>, resolved: Option<String>, reply: Option<String> }
    wire::json::identification::BiometricMatch { matched: bool, current_pin: Option<String> }
    wire::json::moves::Move { number: u32, state: String, movers: Vec<wire::json::moves::Mover>,
    other_pin: Option<String>, date: Option<String>, until: Option<String>, requested:
    Option<wire::json::moves::MoveStamp>, closed: Option<wire::json::moves::MoveStamp>, reason:
    Option<String> } wire::json::moves::MovePage { moves: Vec<wire::json::moves::Move> }
    wire::json::moves::Mover { pin: String, name: String, birth_date: Option<String>, relation:
    Option<String>, relation_text: Option<String>, state: String } wire::json::statistics::AgeGroup
    { from_age: u32, to_age: Option<u32>, male: Option<u64>, female: Option<u64> }
    wire::json::statistics::Figures { unit: String, name: String, population: Option<u64>, male:
    Option<u64>, female: Option<u64>, births: Option<u64>, deaths: Option<u64>, moved_in:
    Option<u64>, moved_out: Option<u64>, card_age: Option<u64>, card_holders: Option<u64>,
    incomplete: Option<u64>, with_findings: Option<u64>, open_duplicates: Option<u64>, sex_ratio:
    Option<f64>, card_coverage: Option<f64>, incomplete_share: Option<f64> }
    wire::json::statistics::Flow { origin: String, origin_name: String, destination: String,
    destination_name: String, moves: u64 } wire::json::statistics::MonthlyReport { total:
    wire::json::statistics::MonthlyFigures, parts: Vec<wire::json::statistics::MonthlyFigures> }
    wire::json::units::Part { unit: String, name: Option<String>, residents: u64 }
    wire::json::units::Quality { unit: String, name: String, residents: u64, complete: u64,
    with_findings: u64, open_duplicates: u64, missing: std::collections::BTreeMap<String, u64>,
    findings: std::collections::BTreeMap<String, u64> } wire::json::units::Reform { number: u32,
    since: String, units: usize, ended: usize, countries: Vec<String>, document: String, office:
    String, decided: Option<String> } wire::json::units::Unit { unit: String, name: String, above:
    Option<String>, today: Option<String> } wire::record::Access { time: domain::Timestamp,
    principal: domain::Principal, role: domain::Role, method: String, persons:
    Vec<domain::PersonId>, purpose: String, position: u64, asked: u32 }
}

tables! {
    wire::text::BLOOD_GROUPS: (&str, i32); wire::text::DEATH_KINDS: (&str, i32);
    wire::text::MARITAL_STATUSES: (&str, i32); wire::text::RELATIONS: (&str, i32);
    wire::text::SEXES: (&str, i32);
}
