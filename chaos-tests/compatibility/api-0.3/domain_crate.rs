//! `banyan_domain` as released. Generated and frozen: do not edit.

use super::*;

calls! {
    domain::Actor::authenticated_by(domain::Actor, Option<domain::Authentication>) -> domain::Actor;
    domain::Actor::authentication(&domain::Actor) -> Option<domain::Authentication>;
    domain::Actor::node(&domain::Actor) -> domain::NodeId;
    domain::Authentication::code(domain::Authentication) -> i32;
    domain::Authentication::from_code(i32) -> Option<domain::Authentication>;
    domain::Authentication::label(domain::Authentication) -> &str;
    domain::Command::imported_by(domain::Command, Option<domain::ImportId>) -> domain::Command;
    domain::Command::parties(&domain::Command) -> Vec<(String, domain::PersonRef)>;
    domain::Command::plain(&domain::Command) -> &domain::Command;
    domain::Command::queued(&domain::Command) -> Option<&domain::outbox::Queued>;
    domain::Command::registration(&domain::Command) -> Option<&domain::RegisterPerson>;
    domain::CommandName::is_queueable(domain::CommandName) -> bool;
    domain::Counters::records(&domain::Counters) -> u64;
    domain::Envelope::feature_level(&domain::Envelope) -> domain::FeatureLevel;
    domain::FieldValue::is_empty(domain::FieldValue<'static>) -> bool;
    domain::Finding::duplicate(&domain::Finding) -> Option<domain::PersonId>;
    domain::FindingCode::is_of_family(domain::FindingCode) -> bool;
    domain::IdempotencyKey::is_dated(&domain::IdempotencyKey) -> bool;
    domain::IdempotencyKey::once([u8; 10]) -> domain::IdempotencyKey;
    domain::IdempotencyKey::parse_any(&[u8]) -> Result<domain::IdempotencyKey, domain::ValueFault>;
    domain::ImportId::of(&domain::Provenance) -> Option<domain::ImportId>;
    domain::ImportId::parse(&str) -> Result<domain::ImportId, domain::ValueFault>;
    domain::Mutation::is_total(&domain::Mutation) -> bool; domain::PersonData::copy_field(&mut
    domain::PersonData, domain::PersonField, &domain::PersonData) -> ();
    domain::PersonData::new(domain::PersonName, domain::BirthDate, domain::Sex,
    domain::Nationalities) -> domain::PersonData; domain::PersonData::value(&domain::PersonData,
    domain::PersonField) -> domain::FieldValue<'_>; domain::PersonField::info(domain::PersonField)
    -> &domain::FieldInfo; domain::PersonField::parse(&str) -> Result<domain::PersonField,
    domain::ValueFault>; domain::PersonVersion::domicile(&domain::PersonVersion) ->
    Option<domain::Domicile>; domain::PersonVersion::has_residence_from_form(&domain::PersonVersion)
    -> bool; domain::PersonVersion::is_emigrant(&domain::PersonVersion) -> bool;
    domain::PersonVersion::is_voided(&domain::PersonVersion) -> bool;
    domain::Residence::ending(&domain::Residence) -> Option<domain::ResidenceEnding>;
    domain::Residence::since(&domain::Residence) -> domain::CalendarDate;
    domain::Section::fields(domain::Section) -> _; domain::VoidRule::code(domain::VoidRule) -> i32;
    domain::VoidRule::from_code(i32) -> Option<domain::VoidRule>;
    domain::VoidRule::label(domain::VoidRule) -> &str; domain::VoidStep::code(domain::VoidStep) ->
    i32; domain::VoidStep::from_code(i32) -> Option<domain::VoidStep>;
    domain::VoidStep::label(domain::VoidStep) -> &str;
    domain::attachments::Attachment::event_of(&domain::attachments::Attachment,
    &domain::PersonVersion) -> Option<(domain::PersonId, domain::VersionNumber)>;
    domain::attachments::Attachment::owner(&domain::attachments::Attachment) ->
    domain::policy::Resource<'_>;
    domain::attachments::Attachment::supports(&domain::attachments::Attachment, domain::PersonId,
    domain::VersionNumber) -> bool;
    domain::attachments::AttachmentId::hour(domain::attachments::AttachmentId) ->
    domain::attachments::Hour; domain::attachments::AttachmentId::parse(&str) ->
    Result<domain::attachments::AttachmentId, domain::ValueFault>;
    domain::attachments::AttachmentRule::code(domain::attachments::AttachmentRule) -> i32;
    domain::attachments::AttachmentRule::from_code(i32) ->
    Option<domain::attachments::AttachmentRule>;
    domain::attachments::AttachmentRule::label(domain::attachments::AttachmentRule) -> &str;
    domain::attachments::Hour::has_expired(domain::attachments::Hour, domain::Timestamp) -> bool;
    domain::attachments::Hour::of(domain::Timestamp) -> domain::attachments::Hour;
    domain::attachments::ScanFile::of(domain::attachments::ScanFormat, &[u8]) ->
    domain::attachments::ScanFile;
    domain::attachments::ScanFormat::code(domain::attachments::ScanFormat) -> i32;
    domain::attachments::ScanFormat::from_code(i32) -> Option<domain::attachments::ScanFormat>;
    domain::attachments::ScanFormat::label(domain::attachments::ScanFormat) -> &str;
    domain::attachments::ScanFormat::media_type(domain::attachments::ScanFormat) -> &str;
    domain::attachments::Upload::new(domain::attachments::Hour, (domain::PersonId,
    domain::VersionNumber), domain::attachments::ScanFile, &[domain::attachments::Attachment]) ->
    domain::attachments::Upload; domain::attachments::Upload::parse(&str) ->
    Result<domain::attachments::Upload, domain::ValueFault>;
    domain::attachments::obstacle(&[domain::attachments::Attachment], (domain::PersonId,
    domain::VersionNumber), &domain::attachments::ScanFile) ->
    Option<domain::attachments::AttachmentRule>;
    domain::attachments::resource(&domain::PersonVersion, &domain::Provenance, domain::CalendarDate)
    -> domain::policy::Resource<'_>;
    domain::cards::Capture::faults_without_portrait(&domain::cards::Capture) ->
    Vec<domain::FieldFault>; domain::cards::Capture::has_portrait(&domain::cards::Capture) -> bool;
    domain::cards::Card::bears(&domain::cards::Card, domain::Pin, domain::CalendarDate) -> bool;
    domain::cards::Card::is_removed(&domain::cards::Card) -> bool;
    domain::cards::Card::issued(&domain::cards::Card) -> Option<domain::CalendarDate>;
    domain::cards::ExistingCard::new(domain::CalendarDate) -> domain::cards::ExistingCard;
    domain::cards::FindingKind::at_level(domain::cards::FindingKind, domain::FeatureLevel) ->
    domain::cards::FindingKind; domain::cards::is_small_child(domain::BirthDate,
    domain::CalendarDate) -> bool; domain::directory::Terms::narrowed(&domain::directory::Terms,
    &domain::directory::Terms) -> domain::directory::Terms;
    domain::drafts::default_alias(&domain::Counters, domain::PersonId) -> String;
    domain::drafts::record_of_alias(&domain::Counters, &str) -> Option<domain::PersonId>;
    domain::indexes::Term::of_family(&domain::PersonVersion) -> Vec<domain::indexes::Term>;
    domain::indexes::Term::of_form(&domain::PersonData) -> _;
    domain::indexes::Term::of_import(domain::ImportId) -> domain::indexes::Term;
    domain::indexes::Term::of_named(domain::Pin) -> domain::indexes::Term;
    domain::moves::Move::index(&domain::moves::Move) -> Vec<(domain::directory::DirectoryKey,
    domain::directory::DirectoryValue)>; domain::moves::Move::listed_at(&domain::moves::Move) ->
    domain::Timestamp; domain::moves::MoveAnswer::name(domain::moves::MoveAnswer) ->
    domain::CommandName; domain::moves::MoveList::code(domain::moves::MoveList) -> i32;
    domain::moves::MoveList::from_code(i32) -> Option<domain::moves::MoveList>;
    domain::moves::MoveList::label(domain::moves::MoveList) -> &str;
    domain::moves::MoveRule::code(domain::moves::MoveRule) -> i32;
    domain::moves::MoveRule::from_code(i32) -> Option<domain::moves::MoveRule>;
    domain::moves::MoveRule::label(domain::moves::MoveRule) -> &str;
    domain::moves::MoveState::code(domain::moves::MoveState) -> i32;
    domain::moves::MoveState::from_code(i32) -> Option<domain::moves::MoveState>;
    domain::moves::MoveState::label(domain::moves::MoveState) -> &str;
    domain::moves::MoverState::code(domain::moves::MoverState) -> i32;
    domain::moves::MoverState::from_code(i32) -> Option<domain::moves::MoverState>;
    domain::moves::MoverState::label(domain::moves::MoverState) -> &str;
    domain::outbox::Hold::code(domain::outbox::Hold) -> i32; domain::outbox::Hold::from_code(i32) ->
    Option<domain::outbox::Hold>; domain::outbox::Hold::label(domain::outbox::Hold) -> &str;
    domain::outbox::Queued::first(&domain::Envelope, domain::Timestamp) -> domain::outbox::Queued;
    domain::outbox::Queued::tracking(&domain::outbox::Queued) -> domain::outbox::Tracking;
    domain::outbox::Queued::wrap(domain::outbox::Queued, domain::Envelope) -> domain::Envelope;
    domain::outbox::Receipt::is_accepted(&domain::outbox::Receipt) -> bool;
    domain::outbox::Receipt::rejection(&domain::outbox::Receipt) -> Option<&domain::Rejection>;
    domain::outbox::Tracking::as_bytes(&domain::outbox::Tracking) -> &[u8; 10];
    domain::outbox::Tracking::from_bytes([u8; 10]) -> domain::outbox::Tracking;
    domain::outbox::Tracking::of(&domain::Principal, domain::IdempotencyKey) ->
    domain::outbox::Tracking; domain::outbox::Tracking::parse(&str) ->
    Result<domain::outbox::Tracking, domain::ValueFault>;
    domain::outbox::duplicates(&domain::Outcome) -> Vec<domain::PersonId>;
    domain::policy::Fields::shows(domain::policy::Fields, &domain::FieldInfo) -> bool;
    domain::reasons::decode(&[(&str, &str)], &str) -> Option<(&str, Vec<&str>)>;
    domain::reasons::fill(&str, &[_]) -> String;
    domain::statistics::Fact::of_months(&domain::PersonVersion, &[domain::statistics::Home]) ->
    Vec<domain::statistics::Fact>; domain::statistics::Home::of(&domain::PersonVersion) ->
    domain::statistics::Home; domain::statistics::Movement::code(domain::statistics::Movement) ->
    i32; domain::statistics::Movement::from_code(i32) -> Option<domain::statistics::Movement>;
    domain::statistics::Movement::label(domain::statistics::Movement) -> &str;
}

closed_enums! {
    domain::Authentication { Certificate, Token } domain::VoidRule { NotRequested, AlreadyRequested,
    HoldsAnother, Officer, CorrectionOpen, OtherImport, Touched, CardHeld } domain::VoidStep {
    Request, Confirm, Withdraw } domain::attachments::AttachmentRule { NoEvent, AlreadyAttached,
    EventFull, RecordFull, StaleUpload, Unknown, Withdrawn, OtherOffice }
    domain::attachments::AttachmentStep { Attach { 0: domain::attachments::Upload }, Withdraw { 0:
    domain::attachments::AttachmentId } } domain::attachments::ScanFormat { Jpeg, Png, Pdf }
    domain::moves::Destination { NewHousehold { 0: domain::Place }, HouseholdOf { 0: domain::Pin },
    Temporary { 0: domain::Place, 1: domain::CalendarDate } } domain::moves::MoveAnswer { Confirm,
    Refuse, Withdraw } domain::moves::MoveList { ToConfirm, Waiting, Answered }
    domain::moves::MoveRule { Unknown, Closed, Pending, Confirmed, HouseholdChanged, Gone, Repeated,
    TooEarly } domain::moves::MoveState { Open, Completed, Refused, Withdrawn, Lapsed }
    domain::moves::MoverState { Waiting, Confirmed, Exempt, Gone, RecordChanged, Moved }
    domain::statistics::Movement { Birth, Death, Arrival, Departure }
}

closed_structs! {
    domain::EndNamedMarriage { pin: domain::Pin, spouse: domain::PersonName, how:
    domain::LinkEnding, date: domain::CalendarDate } domain::ImportId { 0: std::num::NonZeroU64 }
    domain::NameForeigner { pin: domain::Pin, foreigner: domain::RelatedPerson, parent:
    Option<domain::Sex>, date: domain::CalendarDate, place: domain::Place } domain::Opening {
    log_index: u64, person: domain::PersonId, secret: [u8; 16] } domain::RecordUnidentifiedDeath {
    sex: domain::Sex, born: domain::BirthDate, date: domain::DeathDate, place: domain::Place,
    description: domain::Reason } domain::VoidRecord { step: domain::VoidStep, whose:
    domain::PersonRef, import: Option<domain::ImportId>, reason: domain::Reason }
    domain::attachments::Attachment { upload: domain::attachments::Upload, events:
    Vec<(domain::PersonId, domain::VersionNumber)>, attached: domain::Provenance, withdrawn:
    Option<domain::Provenance> } domain::attachments::AttachmentCommand { whose: domain::PersonRef,
    step: domain::attachments::AttachmentStep, note: Option<domain::Reason> }
    domain::attachments::AttachmentId { 0: [u8; 16] } domain::attachments::Hour { 0: u32 }
    domain::attachments::ScanFile { format: domain::attachments::ScanFormat, bytes: u32, hash: _ }
    domain::attachments::Upload { id: domain::attachments::AttachmentId, version:
    domain::VersionNumber, file: domain::attachments::ScanFile } domain::moves::AnswerMove { number:
    u32, pin: domain::Pin, answer: domain::moves::MoveAnswer, reason: Option<domain::Reason> }
    domain::moves::Move { number: u32, state: domain::moves::MoveState, request:
    domain::moves::RequestMove, movers: Vec<domain::moves::Mover>, place: domain::Place, joins:
    Option<(domain::HouseholdId, domain::PersonId)>, document: domain::SourceDocument, requested:
    domain::moves::Stamp, closed: Option<domain::moves::Stamp>, reason: Option<domain::Reason> }
    domain::moves::Mover { person: domain::PersonId, home: domain::Locality, state:
    domain::moves::MoverState } domain::moves::RequestMove { members: Vec<domain::NewMember>,
    destination: domain::moves::Destination, date: domain::CalendarDate, consented: bool }
    domain::moves::Stamp { time: domain::Timestamp, by: Option<(domain::Principal, domain::Office)>
    } domain::outbox::Queued { command: domain::Command, officer: domain::Actor, key:
    domain::IdempotencyKey, intake: domain::Timestamp, replica_time: domain::Timestamp, attempt:
    u32, hold: Option<domain::outbox::Hold>, seen: Vec<domain::PersonId> } domain::outbox::Receipt {
    kind: domain::CommandName, officer: domain::Actor, office: domain::Office, intake:
    domain::Timestamp, attempt: u32, reviewed_by: Option<domain::Principal>, candidates:
    Vec<domain::PersonId>, stored: domain::StoredOutcome }
}

implements! {
    [Clone + Copy + Debug + Default + Display + Eq + Ord + PartialEq + Send + Sync]
    domain::FeatureLevel, domain::EventSequence, domain::HouseholdId, domain::NodeId,
    domain::PersonId, domain::Position, domain::StayId, domain::Timestamp, domain::VersionNumber,
    domain::cards::CardId, domain::cards::Serial; [Clone + Copy + Debug + Default + Eq + Ord +
    PartialEq + Send + Sync] domain::HouseholdKey, domain::Locality; [Clone + Copy + Debug + Default
    + Eq + PartialEq + Send + Sync] domain::Features, domain::TimeGuard, domain::Counters,
    domain::cards::EnrolmentProgress, domain::statistics::Figures; [Clone + Copy + Debug + Display +
    Eq + Error + Ord + PartialEq + Send + Sync] domain::PlaceProblem; [Clone + Copy + Debug +
    Display + Eq + Ord + PartialEq + Send + Sync] domain::IdempotencyKey, domain::CommandName,
    domain::UnitFault, domain::BirthDate, domain::CalendarDate, domain::Fingerprint,
    domain::AreaCode, domain::CountryNumber, domain::DistrictCode, domain::ProvinceCode,
    domain::WardCode, domain::attachments::AttachmentId, domain::outbox::Tracking; [Clone + Copy +
    Debug + Display + Eq + PartialEq + Send + Sync] domain::ImportId, domain::attachments::Upload;
    [Clone + Copy + Debug + Eq + Ord + PartialEq + Send + Sync] domain::Authentication,
    domain::DocumentKind, domain::LegalBasis, domain::Role, domain::DuplicateStep,
    domain::MergeObstacle, domain::PersonField, domain::LinkEnding, domain::RelationshipKind,
    domain::RelationshipRole, domain::PersonRef, domain::Cmnd, domain::Contradiction, domain::Pin,
    domain::PinBucket, domain::PinPage, domain::Ethnicity, domain::Religion, domain::VoidRule,
    domain::VoidStep, domain::Domicile, domain::AbsenceCase, domain::ResidenceEnding, domain::Task,
    domain::TaskKind, domain::EventKind, domain::ReformNumber, domain::UnitProblem,
    domain::BloodGroup, domain::DeathKind, domain::FindingCode, domain::LifeStatus,
    domain::MaritalStatus, domain::Relation, domain::Sex, domain::NameKey, domain::CountryCode,
    domain::attachments::Hour, domain::attachments::ScanFormat, domain::attachments::AttachmentRule,
    domain::cards::ImagePosition, domain::cards::MissingReason, domain::cards::CardCause,
    domain::cards::CardState, domain::cards::CardValidity, domain::cards::FindingKind,
    domain::cards::ReviewDecision, domain::cards::CardRule, domain::cards::Backlog,
    domain::cards::MatchingField, domain::cards::MatchingMode, domain::cards::SubjectId,
    domain::cards::CardGround, domain::directory::DirectoryRule, domain::directory::EntryKind,
    domain::directory::SharedField, domain::drafts::DraftKind, domain::indexes::Measure,
    domain::indexes::SearchKey, domain::indexes::Term, domain::law::Item, domain::law::Rule,
    domain::moves::MoveState, domain::moves::MoverState, domain::moves::MoveList,
    domain::moves::MoveRule, domain::outbox::Hold, domain::policy::Action, domain::policy::Denial,
    domain::statistics::Cell, domain::statistics::Period, domain::statistics::RowKey,
    domain::statistics::Scope, domain::statistics::Movement; [Clone + Copy + Debug + Eq + PartialEq
    + Send + Sync] domain::ApplyContext, domain::KeyValidity, domain::CommandFamily,
    domain::CommandMetadata, domain::Submitters, domain::AuthorisedScope, domain::Numbering,
    domain::FieldKind, domain::Section, domain::PinExplanation, domain::Residence, domain::MadeStay,
    domain::Event, domain::Migration, domain::Opening, domain::CountryChange,
    domain::attachments::ScanFile, domain::attachments::AttachmentStep, domain::cards::Approval,
    domain::cards::MadeCard, domain::cards::CaptureRef, domain::cards::Enrolment,
    domain::cards::StatedExpiry, domain::directory::CorrectionStep, domain::law::Article,
    domain::moves::MoveAnswer, domain::policy::Fields, domain::policy::ReadGrant,
    domain::statistics::Fact; [Clone + Copy + Debug + Send + Sync] domain::FieldInfo,
    domain::UnitsOn<'static>, domain::policy::Resource<'static>, domain::statistics::Home; [Clone +
    Copy + Eq + PartialEq + Send + Sync] domain::FieldValue<'static>; [Clone + Debug + Default + Eq
    + PartialEq + Send + Sync] domain::MemoryView, domain::Units, domain::Contact, domain::Place,
    domain::cards::Calendar, domain::cards::Checks, domain::cards::CardSettings,
    domain::directory::Terms, domain::statistics::Report; [Clone + Debug + Display + Eq + Error +
    Ord + PartialEq + Send + Sync] domain::Rejection; [Clone + Debug + Display + Eq + Error +
    PartialEq + Send + Sync] domain::ViewFault, domain::ValueFault; [Clone + Debug + Display + Eq +
    Ord + PartialEq + Send + Sync] domain::FieldFault; [Clone + Debug + Eq + Ord + PartialEq + Send
    + Sync] domain::LookUp, domain::FormKey, domain::SourceDocument, domain::Finding,
    domain::Nationalities, domain::PersonName, domain::cards::CardKey, domain::cards::Queue,
    domain::directory::DirectoryKey; [Clone + Debug + Eq + PartialEq + Send + Sync]
    domain::Accepted, domain::MadeVersion, domain::Outcome, domain::StoredOutcome, domain::Verdict,
    domain::Actor, domain::Provenance, domain::AllotPin, domain::AmendStay, domain::AnnulDeath,
    domain::Command, domain::CommandHead, domain::CorrectPerson, domain::EndLink,
    domain::EndNamedMarriage, domain::EndResidence, domain::EndStay, domain::Envelope,
    domain::JoinHousehold, domain::LinkPersons, domain::NameForeigner, domain::NewMember,
    domain::NotifyStay, domain::RecordDeath, domain::RecordUnidentifiedDeath,
    domain::ReestablishPin, domain::RegisterBirth, domain::RegisterHousehold,
    domain::RegisterPerson, domain::RegisterStay, domain::Duplicate, domain::Link, domain::LinkEnd,
    domain::NameOfficer, domain::Death, domain::Household, domain::PersonData,
    domain::RelatedPerson, domain::TemporaryStay, domain::PersonVersion, domain::VoidRecord,
    domain::HouseholdVersion, domain::Member, domain::RelationToHead, domain::ShortStay,
    domain::AuditRecord, domain::Decision, domain::Mutation, domain::Transition, domain::Reform,
    domain::ReformRecord, domain::UnitChange, domain::EmailAddress, domain::MobileNumber,
    domain::attachments::AttachmentCommand, domain::attachments::Attachment, domain::cards::Capture,
    domain::cards::Card, domain::cards::CardEvent, domain::cards::BiometricFinding,
    domain::cards::MatchResult, domain::cards::CardCommand, domain::cards::CardStep,
    domain::cards::ExistingCard, domain::cards::CardValue, domain::directory::Approval,
    domain::directory::ApprovalCommand, domain::directory::Correction,
    domain::directory::CorrectionCommand, domain::directory::Resolution, domain::directory::Details,
    domain::directory::DirectoryChange, domain::directory::Entry, domain::directory::EntryVersion,
    domain::directory::Officer, domain::directory::Organisation, domain::directory::Purpose,
    domain::directory::FeedGrant, domain::directory::DirectoryValue, domain::drafts::Draft,
    domain::drafts::DraftVersion, domain::drafts::ReservePin, domain::indexes::SearchValue,
    domain::moves::Destination, domain::moves::RequestMove, domain::moves::AnswerMove,
    domain::moves::Mover, domain::moves::Stamp, domain::moves::Move, domain::outbox::Queued,
    domain::outbox::Receipt; [Debug + Send + Sync] domain::law::ItemList;
}

items! {
    domain::Authentication::ALL: &[domain::Authentication]; domain::FIELDS: &[domain::FieldInfo];
    domain::FeatureLevel::RELEASE_0_3: domain::FeatureLevel; domain::VoidRule::ALL:
    &[domain::VoidRule]; domain::VoidStep::ALL: &[domain::VoidStep];
    domain::attachments::AttachmentRule::ALL: &[domain::attachments::AttachmentRule];
    domain::attachments::BYTES_MAX: usize; domain::attachments::PER_EVENT_MAX: usize;
    domain::attachments::PER_RECORD_MAX: usize; domain::attachments::ScanFormat::ALL:
    &[domain::attachments::ScanFormat]; domain::cards::CHIP_BYTES: std::ops::RangeInclusive<u32>;
    domain::cards::CHIP_BYTES_DEFAULT: u32; domain::limits::NAMED_BY_MAX: usize;
    domain::moves::MoveList::ALL: &[domain::moves::MoveList]; domain::moves::MoveRule::ALL:
    &[domain::moves::MoveRule]; domain::moves::MoveState::ALL: &[domain::moves::MoveState];
    domain::moves::MoverState::ALL: &[domain::moves::MoverState]; domain::outbox::Hold::ALL:
    &[domain::outbox::Hold]; domain::reasons::ACCOUNT_ID: &str; domain::reasons::ALL: &[(&str,
    &str)]; domain::reasons::AREA_OF_ROLE: &str; domain::reasons::ASCII: &str;
    domain::reasons::AT_LEAST_ONE: &str; domain::reasons::AT_MOST: &str;
    domain::reasons::BYTES_RANGE: &str; domain::reasons::CARDS_ONLY: &str;
    domain::reasons::CARD_FILE: &str; domain::reasons::CARD_STATE: &str; domain::reasons::CMND:
    &str; domain::reasons::CODE_TOO_LONG: &str; domain::reasons::CONTENT_TOO_LONG: &str;
    domain::reasons::CONTROL: &str; domain::reasons::COUNTRY: &str; domain::reasons::COUNTRY_NUMBER:
    &str; domain::reasons::COUNTRY_TWICE: &str; domain::reasons::DATE_ISO: &str;
    domain::reasons::DATE_NOTATION: &str; domain::reasons::DATE_ORDER: &str;
    domain::reasons::DATE_PARTIAL: &str; domain::reasons::DATE_SERIAL: &str;
    domain::reasons::DATE_WITH_TIME: &str; domain::reasons::DATE_ZERO: &str; domain::reasons::DAY:
    &str; domain::reasons::DAY_OF_MONTH: &str; domain::reasons::DESTINATION: &str;
    domain::reasons::DISTRICT_CODE: &str; domain::reasons::EMAIL: &str;
    domain::reasons::EMAIL_TOO_LONG: &str; domain::reasons::EMPTY: &str; domain::reasons::ENDING:
    &str; domain::reasons::ENTRY_KIND: &str; domain::reasons::ETHNICITY: &str;
    domain::reasons::EVENT_KINDS: &str; domain::reasons::EXPIRED: &str; domain::reasons::FEED_AREA:
    &str; domain::reasons::FINGER_EXCUSE: &str; domain::reasons::FOREIGNER_SEX: &str;
    domain::reasons::FULL_DATE: &str; domain::reasons::GIVEN_TWICE: &str; domain::reasons::HASH:
    &str; domain::reasons::HEAD_OF_HEAD: &str; domain::reasons::HEAD_REQUIRED: &str;
    domain::reasons::ID_RESERVED: &str; domain::reasons::IMAGE_EXCUSED: &str;
    domain::reasons::IMAGE_OR_EXCUSE: &str; domain::reasons::IMAGE_REQUIRED: &str;
    domain::reasons::IMAGE_TWICE: &str; domain::reasons::IMPORT_ID: &str;
    domain::reasons::INCOMPLETE: &str; domain::reasons::IN_YEAR: &str; domain::reasons::ISSUED_ONLY:
    &str; domain::reasons::LISTED_NAME: &str; domain::reasons::LIST_TOO_LONG: &str;
    domain::reasons::MARKS: &str; domain::reasons::MEMBERS_MAX: &str; domain::reasons::MOBILE: &str;
    domain::reasons::MONTH: &str; domain::reasons::MONTH_AND_DAY: &str; domain::reasons::MOVERS:
    &str; domain::reasons::MOVER_RELATION: &str; domain::reasons::NAMED_TWICE: &str;
    domain::reasons::NAME_LETTER: &str; domain::reasons::NAME_NOTATION: &str;
    domain::reasons::NAME_SIGNS: &str; domain::reasons::NATIONALITIES: &str;
    domain::reasons::NEVER_EXPIRES: &str; domain::reasons::NOT_ABROAD: &str;
    domain::reasons::NOT_FOREIGN: &str; domain::reasons::NOT_FOR_STEP: &str;
    domain::reasons::NOT_ONE_VALUE: &str; domain::reasons::OFFICERS_ONLY: &str;
    domain::reasons::ONE_OF: &str; domain::reasons::ON_HOLD: &str; domain::reasons::OTHERS_MAX:
    &str; domain::reasons::PERIOD: &str; domain::reasons::PIN: &str; domain::reasons::PIN_AND_LATER:
    &str; domain::reasons::PRINTS_COUNT: &str; domain::reasons::PRINTS_OLD: &str;
    domain::reasons::PRINTS_OR_EXCUSE: &str; domain::reasons::PRINTS_OTHER: &str;
    domain::reasons::PRINTS_POOR: &str; domain::reasons::PRINT_SINGLE: &str;
    domain::reasons::PRINT_TWICE: &str; domain::reasons::PROVINCE: &str;
    domain::reasons::PROVINCE_CODE: &str; domain::reasons::PROVINCE_TWICE: &str;
    domain::reasons::PURPOSES_ONLY: &str; domain::reasons::RAW_TOO_LONG: &str;
    domain::reasons::RECORD_NUMBER: &str; domain::reasons::RELATION_TEXT: &str;
    domain::reasons::RELEASED_AND_VERIFIED: &str; domain::reasons::RELIGION: &str;
    domain::reasons::REPORT_MONTH: &str; domain::reasons::REPORT_YEAR: &str;
    domain::reasons::REQUIRED: &str; domain::reasons::ROLE: &str; domain::reasons::ROLE_UNLISTED:
    &str; domain::reasons::SECOND_HEAD: &str; domain::reasons::STAY_END: &str;
    domain::reasons::TAKE_AND_KEEP: &str; domain::reasons::TAKE_CMND: &str;
    domain::reasons::TIME_RANGE: &str; domain::reasons::TOO_LONG: &str;
    domain::reasons::UNDECODABLE: &str; domain::reasons::UNIT_CODE: &str;
    domain::reasons::UNIT_COUNT: &str; domain::reasons::UNIT_MERGED: &str;
    domain::reasons::UNIT_UNKNOWN: &str; domain::reasons::UNKNOWN_VALUE: &str;
    domain::reasons::WARD_CODE: &str; domain::reasons::WORKING_HOLIDAY: &str; domain::reasons::YEAR:
    &str; domain::reasons::YEAR_DIGITS: &str; domain::reasons::YEAR_ONLY: &str;
    domain::reasons::YEAR_TWICE: &str; domain::statistics::Movement::ALL:
    &[domain::statistics::Movement];
}

open_enums! {
    domain::Accepted { Version { 0: domain::MadeVersion }, Stay { 0: domain::MadeStay }, Reform { 0:
    domain::ReformNumber }, Card { 0: domain::cards::MadeCard }, CardSettings, Recorded { 0:
    Option<domain::PersonId>, 1: u32 } } domain::AuthorisedScope { Nothing, Command, Record {
    person: domain::PersonId, version: domain::VersionNumber, other: Option<(domain::PersonId,
    domain::VersionNumber)> } } domain::Command { RegisterPerson { 0: Box<domain::RegisterPerson> },
    RegisterBirth { 0: Box<domain::RegisterBirth> }, CorrectPerson { 0: Box<domain::CorrectPerson>
    }, RecordDeath { 0: Box<domain::RecordDeath> }, AnnulDeath { 0: Box<domain::AnnulDeath> },
    LinkPersons { 0: Box<domain::LinkPersons> }, EndLink { 0: Box<domain::EndLink> }, AllotPin { 0:
    domain::AllotPin }, ReestablishPin { 0: Box<domain::ReestablishPin> }, RegisterHousehold { 0:
    Box<domain::RegisterHousehold> }, JoinHousehold { 0: Box<domain::JoinHousehold> }, EndResidence
    { 0: Box<domain::EndResidence> }, RegisterStay { 0: Box<domain::RegisterStay> }, EndStay { 0:
    Box<domain::EndStay> }, NotifyStay { 0: Box<domain::NotifyStay> }, AmendStay { 0:
    Box<domain::AmendStay> }, ReformUnits { 0: Box<domain::Reform> }, Duplicate { 0:
    Box<domain::Duplicate> }, NameOfficer { 0: Box<domain::NameOfficer> }, Card { 0:
    Box<domain::cards::CardCommand> }, ConfigureCards { 0: Box<domain::cards::CardSettings> },
    Directory { 0: Box<domain::directory::DirectoryChange> }, CorrectionRequest { 0:
    Box<domain::directory::CorrectionCommand> }, SaveDraft { 0: Box<domain::drafts::Draft> },
    ReservePin { 0: Box<domain::drafts::ReservePin> }, Approval { 0:
    Box<domain::directory::ApprovalCommand> }, ImportPerson { 0: Box<domain::RegisterPerson>, 1:
    domain::ImportId }, DirectoryWithTerms { 0: Box<domain::directory::DirectoryChange>, 1:
    Box<domain::directory::Terms> }, VoidRecord { 0: Box<domain::VoidRecord> }, NameForeigner { 0:
    Box<domain::NameForeigner> }, EndNamedMarriage { 0: Box<domain::EndNamedMarriage> },
    RecordUnidentifiedDeath { 0: Box<domain::RecordUnidentifiedDeath> }, RequestMove { 0:
    Box<domain::moves::RequestMove> }, AnswerMove { 0: Box<domain::moves::AnswerMove> }, Attachment
    { 0: Box<domain::attachments::AttachmentCommand> }, Queued { 0: Box<domain::outbox::Queued> } }
    domain::CommandFamily { Persons, Links, Residence, Units, Cards, Directory } domain::CommandName
    { RegisterPerson, RegisterBirth, CorrectPerson, RecordDeath, AnnulDeath, RegisterMarriage,
    RecogniseParent, RegisterAdoption, AppointGuardian, EndMarriage, EndParentage, EndAdoption,
    EndGuardianship, ReestablishPin, RegisterHousehold, ChangeHead, JoinHousehold, EndResidence,
    RegisterStay, DeclareAbsence, EndStay, EndAbsence, ReformUnits, AllotPin, ChangePerson,
    ReportDuplicate, MergeRecords, DismissDuplicate, PartRecords, NameOfficer, NotifyStay,
    AmendStay, WithdrawStay, ApplyForCard, CaptureCard, CheckCard, ReturnCard, WithdrawCard,
    ApproveCard, RejectCard, LeaseCard, ProduceCard, SpoilCard, DeliverCard, ReportCardLost,
    HoldCard, ReleaseCard, RevokeCard, ConfigureCards, ChangeDirectory, RequestCorrection,
    ResolveCorrection, SaveDraft, ReservePin, RecordScreening, RecordHolderCheck, RecordEnrolment,
    ClearFindings, ConfirmFindings, RequireMatching, SuspendMatching, ApproveSearch, UseApproval,
    RequestVoid, VoidRecord, WithdrawVoid, RecordUnidentifiedDeath, ImportCard, RemoveImportedCard,
    RequestMove, ConfirmMove, RefuseMove, WithdrawMove, AttachScan, WithdrawScan }
    domain::DocumentKind { CollectionForm, UpdateForm, BirthCertificate, DeathCertificate,
    CourtDecision, Other, AuthorityDecision, MarriageCertificate, CivilStatusExtract, ResidenceForm
    } domain::DuplicateStep { Report, Merge, Dismiss, Part } domain::EventKind { PersonRegistered,
    BirthRegistered, PersonCorrected, DeathRecorded, DeathAnnulled, MarriageRegistered,
    MarriageEnded, ParentageRegistered, ParentageEnded, AdoptionRegistered, AdoptionEnded,
    GuardianshipRegistered, GuardianshipEnded, KinChanged, PinReestablished, ResidenceRegistered,
    HeadChanged, ResidenceEnded, StayChanged, PinAllotted, PersonChanged, DuplicateReported,
    RecordsMerged, RecordsParted, OfficerNamed } domain::FieldKind { Name, Date, Choice, Code,
    Number, Text, Countries, Place, Stay, Relative, Household, Contact } domain::FieldValue<'static>
    { Name { 0: &domain::PersonName }, Date { 0: domain::BirthDate }, Code { 0: Option<i32> }, Text
    { 0: Option<&str> }, Countries { 0: &domain::Nationalities }, Place { 0: &domain::Place }, Stay
    { 0: Option<&domain::TemporaryStay> }, Relative { 0: Option<&domain::RelatedPerson> }, Household
    { 0: Option<&domain::Household> }, Contact { 0: &domain::Contact } } domain::FindingCode {
    ProvinceCodeUnknown, DistrictCodeUnknown, WardCodeUnknown, DistrictNotInProvince,
    WardNotInDistrict, WardNotInProvince, PinOfOtherProvince, DeathRecordedElsewhere,
    MissingAsBefore, ParentNotLinked, ParentDiedBeforeBirth, MarriedUnderAge, SecondSpouse,
    MarriedCloseKin, AdoptedOverAge, AdoptiveParentTooYoung, PinReestablishmentDue,
    LinkedAfterDeath, PinMissing, PossibleDuplicate, DocumentBeforeEvent, ParentAgeImplausible,
    BirthsTooClose, LegacyFontText, DeathNotReviewed, RelativeContradicted, SpouseOneSided,
    TwoHeads, HouseholdAddressDiffers, ReligionCodeUnknown, MergeConflict, VoidRequested,
    RecordVoided, PersonUnidentified, CardStaysRevoked } domain::LegalBasis { Collection,
    BirthRegistration, Correction, CivilStatus, CourtDecision, Residence, LocalGovernment,
    IdentityCard } domain::LifeStatus { Alive, Deceased, Missing, Voided } domain::LinkEnding {
    Death, Divorce, Annulment, Termination, Moved, Corrected } domain::LookUp { Outcome { 0:
    domain::Principal, 1: domain::IdempotencyKey }, Form { 0: domain::FormKey }, Cmnd { 0:
    domain::Cmnd }, Pin { 0: domain::Pin }, UsedInPage { 0: domain::PinPage }, FullPages { 0:
    domain::PinBucket }, Residents { 0: domain::Locality }, Term { 0: domain::indexes::Term },
    Quality { 0: domain::Locality }, Statistics { 0: domain::statistics::RowKey } }
    domain::MergeObstacle { Identity, LifeStatus, LinkedToEachOther, Parents, HoldsAnother, Links,
    MergedLater, KinTwice, Officer, OtherChanged } domain::Mutation { PutVersion { 0:
    Box<domain::PersonVersion> }, BindPin { pin: domain::Pin, person: domain::PersonId }, CountPage
    { page: domain::PinPage, used: u16 }, CountFullPages { bucket: domain::PinBucket, pages: u16 },
    BindCmnd { cmnd: domain::Cmnd, person: domain::PersonId }, UnbindCmnd { cmnd: domain::Cmnd },
    BindOfficer { principal: domain::Principal, person: domain::PersonId }, UnbindOfficer {
    principal: domain::Principal }, BindForm { form: domain::FormKey, person: domain::PersonId },
    UnbindForm { form: domain::FormKey }, IndexName { key: domain::NameKey, person: domain::PersonId
    }, UnindexName { key: domain::NameKey, person: domain::PersonId }, IndexDomicile { domicile:
    domain::Domicile, person: domain::PersonId }, UnindexDomicile { domicile: domain::Domicile,
    person: domain::PersonId }, ListDue { person: domain::PersonId }, UnlistDue { person:
    domain::PersonId }, PutHousehold { 0: Box<domain::HouseholdVersion> }, PutShortStay { 0:
    Box<domain::ShortStay> }, PutReform { record: Box<domain::ReformRecord>, units:
    std::sync::Arc<domain::Units> }, ListTask { task: domain::Task, person: domain::PersonId },
    UnlistTask { task: domain::Task, person: domain::PersonId }, CountResidents { locality:
    domain::Locality, residents: u32 }, PutOutcome { principal: domain::Principal, key:
    domain::IdempotencyKey, stored: Box<domain::StoredOutcome> }, DropOutcome { principal:
    domain::Principal, key: domain::IdempotencyKey }, SetCardEntry { 0: domain::cards::CardKey, 1:
    Option<domain::cards::CardValue> }, SetDirectory { 0: domain::directory::DirectoryKey, 1:
    Option<domain::directory::DirectoryValue> }, AddTerm { term: domain::indexes::Term, person:
    domain::PersonId, is_first: bool }, SetSearchEntry { 0: domain::indexes::SearchKey, 1:
    Option<domain::indexes::SearchValue> }, CountQuality { locality: domain::Locality, counts:
    domain::indexes::QualityCounts }, SetStatisticsRow { 0: domain::statistics::RowKey, 1:
    domain::statistics::Counts }, AppendEvent { 0: domain::Event }, AppendAudit { 0:
    Box<domain::AuditRecord> }, PutCounters { 0: domain::Counters } } domain::PersonField { Name,
    BirthDate, Sex, BirthRegistrationPlace, NativePlace, Ethnicity, Religion, Nationalities,
    MaritalStatus, PermanentResidence, TemporaryResidence, TemporaryAbsence, CurrentResidence,
    BloodGroup, Father, Mother, Spouse, LegalRepresentative, Household, Cmnd, OtherName, BirthPlace,
    Contact } domain::PlaceProblem { ProvinceUnknown, Abroad, BornBefore1900, SexUnknown }
    domain::Rejection { PinAlreadyRegistered, CmndAlreadyRegistered, FormAlreadyRegistered,
    PinContradictsRecord { what: domain::Contradiction }, PersonNotFound, PersonAlreadyDeceased,
    DeathBeforeBirth, DateInFuture { field: String }, VersionConflict { current:
    domain::VersionNumber }, BirthPlaceUnknown { reason: domain::PlaceProblem, field: String },
    BucketExhausted, IdempotencyKeyReused, KeyExpired, KeyAhead, KeysFull, NotAllowed { denial:
    domain::policy::Denial }, LegalBasisMismatch { basis: domain::LegalBasis, command:
    domain::CommandName }, DocumentMismatch { document: domain::DocumentKind, death:
    domain::DeathKind }, PinNotDue, PersonNotDeceased, DocumentInsufficient { document:
    domain::DocumentKind, command: domain::CommandName }, OtherPersonNotFound, LinkRefused { rules:
    Vec<domain::law::Rule> }, NotLinked, LinksFull, ResidenceRefused { rules: Vec<domain::law::Rule>
    }, NotInHousehold, NotMergeable { obstacles: Vec<domain::MergeObstacle> }, OfficerNamed,
    NotResident, MemberNotFound { field: String }, ReformOutOfOrder { earliest:
    domain::CalendarDate, latest: domain::CalendarDate }, ReformRefused { faults:
    Vec<domain::UnitFault> }, NotChangeable { field: String }, CountryNumberTaken { field: String },
    ItemNotListed { items: Vec<domain::law::Item> }, HeldByLink { field: String }, CardRefused {
    rule: domain::cards::CardRule, state: Option<domain::cards::CardState> }, DirectoryRefused {
    rule: domain::directory::DirectoryRule }, CorrectionPending, CorrectionNotOpen, DraftRefused,
    VoidRefused { rule: domain::VoidRule }, MoveRefused { rule: domain::moves::MoveRule, field:
    String }, AttachmentRefused { rule: domain::attachments::AttachmentRule }, Held { hold:
    domain::outbox::Hold } } domain::Relation { Head, Spouse, Parent, Child, Grandparent,
    Grandchild, Sibling, UncleOrAunt, NephewOrNiece, Guardian, Ward, CoTenant, Other }
    domain::RelationshipKind { Marriage, Parentage, Adoption, Guardianship }
    domain::RelationshipRole { Spouse, Parent, Child, AdoptiveParent, AdoptedChild, Guardian, Ward,
    MayBeSame, KeptRecord, ClosedRecord } domain::Residence { Registered { household:
    domain::HouseholdId, since: domain::CalendarDate }, Ended { how: domain::ResidenceEnding, since:
    domain::CalendarDate }, Emigrated { since: domain::CalendarDate } } domain::ResidenceEnding {
    SettledAbroad, Annulled, LongAbsence, NationalityLost, LeaseOver, DwellingSold, DwellingGone }
    domain::Role { Registrar { area: domain::AreaCode }, Centre, Operator, Auditor, Planner, Agency,
    Citizen } domain::Section { Personal, Origin, Residence, Family } domain::Submitters { Offices,
    Centre, Agencies } domain::TaskKind { StayEnds, AbsenceEnds, HeadMissing, MayBeDuplicate,
    DeathRecordedElsewhere, FormsDisagree, VoidRequested, CardStaysRevoked } domain::UnitProblem {
    NotThere, CodeTaken, NamedTwice, WrongLevel, NoHeir, NoName, CodeInUse } domain::cards::Backlog
    { Screening, Review } domain::cards::CardCause { Death, NationalityLost, NewPin, Merged,
    DataChanged } domain::cards::CardGround { FirstIssue, RenewalAge, Damaged, IdentityChanged,
    FeaturesChanged, Error, Request, UnitChanged, NewPin, Lost, NationalityRestored, AfterRevocation
    } domain::cards::CardKey { Card { 0: domain::cards::CardId }, Event { 0: domain::cards::CardId,
    1: domain::VersionNumber }, Latest { 0: domain::PersonId }, Queued { 0: domain::cards::Queue, 1:
    domain::cards::CardState, 2: domain::CalendarDate, 3: domain::cards::CardId }, Count { 0:
    Option<domain::ProvinceCode>, 1: domain::cards::CardState }, Total, Holidays { 0: u16 }, Target
    { 0: domain::ProvinceCode }, ReservedPrints { 0: domain::cards::CardId }, Matching { 0:
    domain::cards::MatchingField }, Enrolment { 0: u64 }, Subject { 0: domain::cards::SubjectId },
    Pending { 0: domain::cards::Backlog, 1: domain::cards::CardId }, PendingCount { 0:
    domain::cards::Backlog }, Inherited { 0: domain::PersonId }, WorkingDays { 0: u16 }, ChipBytes }
    domain::cards::CardRule { NotEnabled, NotLiving, NotNational, TooYoung, PinDue, TestPerson,
    ApplicationOpen, Ground, CardHeld, NoApplication, NoCard, OtherCard, State, Round, OwnCapture,
    Leased, Serial, PrintsExhausted, Expired, ProvinceUnknown, MatcherPending, ReviewOpen,
    HolderUnverified, NoFindings, OwnFinding, FindingsExhausted, PortraitNeeded, PrintsNeeded,
    Unprintable, AlreadyImported, ImportDiffers, IssuedHere, OtherHolder, IssueDate, ExpiryDate,
    NotImported, IssuedAfterDeath, ImportsExhausted, NotExpired, RenewalTooEarly }
    domain::cards::CardState { Received, Captured, Returned, Checked, Approved, Printing, Produced,
    Active, Held, Replaced, Lost, Revoked, Rejected, Withdrawn, Cancelled } domain::cards::CardStep
    { Apply { 0: domain::cards::CardGround }, Capture { 0: domain::cards::Capture }, Check, Return,
    Withdraw, Approve, Reject, Lease { 0: u32 }, Produce { 0: domain::cards::Hash }, Spoil, Deliver,
    ReportLost, Hold, Release, Revoke, Review { 0: domain::cards::ReviewDecision }, RecordScreening
    { 0: domain::cards::MatchResult }, RecordHolderCheck { 0: domain::cards::MatchResult }, Import {
    0: Box<domain::cards::ExistingCard> }, RemoveImport { 0: domain::CalendarDate } }
    domain::cards::CardValidity { Valid, Unknown, Expired, NotDelivered, Spoiled, Replaced, Lost,
    Held, Revoked, NotValid } domain::cards::CardValue { Card { 0: Box<domain::cards::Card> }, Event
    { 0: Box<domain::cards::CardEvent> }, Number { 0: u64 }, Days { 0:
    std::collections::BTreeSet<domain::CalendarDate> }, Enrolment { 0: domain::cards::Enrolment } }
    domain::cards::FindingKind { Duplicate, Mismatch, FewFingers, Portrait, SimilarFace,
    Inconclusive, HolderMismatch, HolderUnverified, RepeatedFinger, SlapMismatch }
    domain::cards::MatchingField { Mode, Captures, Enrolled, Anchor, Skipped } domain::cards::Queue
    { Province { 0: Option<domain::ProvinceCode> }, Office { 0: domain::Office } }
    domain::cards::StatedExpiry { ByLaw, Passed, Never, On { 0: domain::CalendarDate } }
    domain::directory::Details { Organisation { 0: domain::directory::Organisation }, Officer { 0:
    domain::directory::Officer }, Purpose { 0: domain::directory::Purpose } }
    domain::directory::DirectoryKey { Entry { 0: domain::directory::EntryKind, 1:
    domain::directory::EntryId, 2: Option<domain::VersionNumber> }, Subject { 0:
    domain::directory::Subject }, Correction { 0: domain::PersonId, 1: Option<u32> }, OpenCorrection
    { 0: domain::PersonId }, Draft { 0: domain::drafts::DraftKind, 1: domain::directory::EntryId, 2:
    Option<domain::VersionNumber> }, Alias { 0: domain::PersonId }, Reserved { 0: domain::Pin },
    Approvals { 0: domain::directory::EntryId }, FirstUse { 0: domain::directory::EntryId, 1:
    domain::IdempotencyKey }, Registered { 0: domain::IdempotencyKey }, DraftBytes { 0:
    domain::directory::EntryId, 1: domain::CalendarDate }, Move { 0: u32 }, LastMove, OpenMove { 0:
    domain::PersonId }, ListedMove { 0: domain::moves::MoveList, 1: domain::Locality, 2:
    domain::Timestamp, 3: u32 }, Attachment { 0: domain::attachments::AttachmentId }, Attachments {
    0: domain::PersonId }, Import { 0: domain::PersonId, 1: Option<domain::AreaCode> }, Receipt { 0:
    domain::outbox::Tracking }, DirectOutcome { 0: domain::outbox::Tracking }, Arrival { 0:
    domain::PersonId, 1: domain::CalendarDate } } domain::directory::DirectoryRule { NotEnabled,
    OrganisationUnknown, PurposeUnknown, SubjectTaken, OwnEntry, SecondOfficer, NotApproved,
    AlreadyApproved, ApprovalsFull, OtherOffice, DraftQuota, SameSponsor }
    domain::directory::DirectoryValue { Entry { 0: Box<domain::directory::EntryVersion> }, Officer {
    0: domain::directory::EntryId }, Correction { 0: Box<domain::directory::Correction> }, Locality
    { 0: domain::Locality }, Draft { 0: Box<domain::drafts::DraftVersion> }, Alias { 0:
    domain::directory::EntryId, 1: bool }, Reserved, Approvals { 0: Vec<domain::directory::Approval>
    }, Number { 0: u64 }, Move { 0: Box<domain::moves::Move> }, Attachment { 0:
    Box<domain::attachments::Attachment> }, Attachments { 0: Vec<domain::attachments::AttachmentId>
    }, Receipt { 0: Box<domain::outbox::Receipt> } } domain::directory::EntryKind { Organisation,
    Officer, Purpose } domain::directory::SharedField { Name, BirthDate, Sex,
    BirthRegistrationPlace, BirthPlace, NativePlace, Ethnicity, Religion, Nationalities,
    MaritalStatus, PermanentResidence, TemporaryResidence, CurrentResidence, BloodGroup, Father,
    Mother, Spouse, LegalRepresentative, Cmnd, LifeStatus } domain::drafts::DraftKind { Person, Pin,
    Enrollment, CredentialRequest } domain::law::Item { Name, OtherName, Pin, BirthDate, Sex,
    BirthPlace, BirthRegistrationPlace, NativePlace, Ethnicity, Religion, Nationality, BloodGroup,
    Cmnd, Cards, Kin, PermanentResidence, TemporaryResidence, CurrentResidence, TemporaryAbsence,
    ResidenceFile, MaritalStatus, RelationToHead, Household, Death, Contact, Other }
    domain::law::Rule { MarriageAge, OneSpouse, ManAndWoman, CloseKin, ParentIsOlder,
    OneParentOfASex, AdoptedAsChild, AdoptiveParentAge, OneAdoptiveFamily, Consent, GuardianAge,
    WardNeedsOne, OneGuardian, BothLive, LinkedOnce, EndsAfterBeginning, PaperIsNotOlder, NoInLaws,
    AdoptedByOthers, ResidentsLive, NamedOnce, HouseholdSize, HeadIsOfAge, EverybodyNamed,
    HeadIsThere, ResidenceConsent, InVietNam, StayLength, StayElsewhere, AbsenceLength,
    NoticeLength, AwayUnsaid, NoCitizen } domain::outbox::Hold { OfficerSuspended, Withdrawn,
    Refused, ProbableDuplicate } domain::policy::Action { Submit { 0: domain::CommandName },
    ReadPerson, FindPersons, ReadHistory, ScanPersons, CountResidents, AdministerCluster,
    ReadMetrics, ReadOwnRecord, QueryPerson, Audit, ReadStatistics, ReadUnits }
    domain::policy::Denial { Role, OutsideArea, NumberUnconfirmed, DeathUnproven, OfficeLevel,
    OwnRecord, HomeElsewhere, OwnAffair, SameSponsor } domain::policy::Resource<'static> { Record {
    data: &domain::PersonData, day: domain::CalendarDate }, Registration { data:
    &domain::PersonData, pin: Option<&domain::Pin> }, Death { data: &domain::PersonData, death:
    &domain::Death, document: domain::DocumentKind, day: domain::CalendarDate }, Annulment { data:
    &domain::PersonData, recorded_by: Option<&domain::Actor>, day: domain::CalendarDate }, Couple {
    one: &domain::PersonData, other: &domain::PersonData, abroad: bool, day: domain::CalendarDate },
    Residence { person: &domain::PersonVersion, place: &domain::Place, with_parent: bool, day:
    domain::CalendarDate }, ShortStay { place: &domain::Place, guest: Option<&domain::PersonData>,
    day: domain::CalendarDate }, Card { data: &domain::PersonData, filed_in:
    Option<domain::AreaCode>, day: domain::CalendarDate }, BirthPlace { 0: &domain::Place },
    UnreadRecord, Units, Scope { 0: Option<domain::ProvinceCode> }, Residents { 0: domain::AreaCode
    }, Cluster, Own { 0: domain::PersonId }, Address { 0: &domain::Place }, RecordAddresses {
    places: [&domain::Place; 3], stay: Option<&domain::TemporaryStay>, day: domain::CalendarDate } }
    domain::statistics::Cell { Residents { 0: u8, 1: domain::Sex }, CardHolders { 0: u8, 1: u8 },
    Quality { 0: domain::indexes::Measure }, Births, Deaths, MovedIn { 0: domain::ProvinceCode },
    MovedOut { 0: domain::ProvinceCode }, Monthly { 0: u8, 1: domain::statistics::Movement } }
}

paths! {
    domain { AbsenceCase, Accepted, Actor, AllotPin, AmendStay, AnnulDeath, ApplyContext, AreaCode,
    AsciiCode, AuditRecord, Authentication, AuthorisedScope, BirthDate, BloodGroup, Bond,
    COMMAND_VERSION, CalendarDate, Cmnd, Command, CommandFamily, CommandHead, CommandMetadata,
    CommandName, Contact, Contradiction, CorrectPerson, Counters, CountryChange, CountryCode,
    CountryNumber, Death, DeathDate, DeathKind, Decision, DistrictCode, DocumentKind,
    DocumentNumber, Domicile, Duplicate, DuplicateStep, EmailAddress, EndLink, EndNamedMarriage,
    EndResidence, EndStay, Envelope, Ethnicity, Event, EventKind, EventSequence, FIELDS,
    FeatureLevel, Features, FieldFault, FieldInfo, FieldKind, FieldValue, Finding, FindingCode,
    Fingerprint, FormKey, Household, HouseholdId, HouseholdKey, HouseholdVersion, IdempotencyKey,
    ImportId, JoinHousehold, Judged, KeyValidity, LegalBasis, LifeStatus, Link, LinkEnd, LinkEnding,
    LinkPersons, Locality, LookUp, MadeStay, MadeVersion, MaritalStatus, Member, MemoryView,
    MergeObstacle, Migration, MobileNumber, Mutation, NameForeigner, NameKey, NameOfficer,
    Nationalities, NewMember, NodeId, NotifyStay, Numbering, Office, Opening, Outcome, OverlayView,
    PersonData, PersonField, PersonId, PersonName, PersonRef, PersonVersion, Pin, PinBucket,
    PinExplanation, PinPage, Place, PlaceProblem, Position, Principal, Provenance, ProvinceCode,
    Reason, RecordDeath, RecordUnidentifiedDeath, Recording, ReestablishPin, Reform, ReformNumber,
    ReformRecord, RegisterBirth, RegisterHousehold, RegisterPerson, RegisterStay, Rejection,
    RelatedPerson, Relation, RelationToHead, RelationshipKind, RelationshipRole, Religion,
    Residence, ResidenceEnding, Role, Section, Sex, ShortStay, SourceDocument, Standing, StayId,
    StoredOutcome, Submitters, Task, TaskKind, TemporaryStay, Text, Tie, TimeGuard, Timestamp,
    ToHead, Transition, UnitChange, UnitFault, UnitName, UnitProblem, Units, UnitsOn, VERSION_TEXT,
    ValueFault, Verdict, VersionNumber, View, ViewFault, VoidRecord, VoidRule, VoidStep, WardCode,
    Whose, apply, dated_key, differing, expire, fold, foresee, migrate, migrate_families,
    persons_concerned, prefetch_keys, reason_table, seeded_bugs, true_on } domain::attachments {
    Attachment, AttachmentCommand, AttachmentId, AttachmentRule, AttachmentStep, AttachmentView,
    BYTES_MAX, Hour, PER_EVENT_MAX, PER_RECORD_MAX, ScanFile, ScanFormat, Upload, obstacle, resource
    } domain::cards { Approval, Backlog, BiometricFinding, CHIP_BYTES, CHIP_BYTES_DEFAULT, Calendar,
    Capture, CaptureRef, Card, CardCause, CardCommand, CardEvent, CardGround, CardId, CardKey,
    CardRule, CardSettings, CardState, CardStep, CardValidity, CardValue, CardView, Checks,
    Enrolment, EnrolmentProgress, ExistingCard, FindingKind, Hash, ImagePosition, LEASE_SECONDS_MAX,
    MadeCard, MatchResult, MatchingField, MatchingMode, MissingReason, Queue, ReviewDecision,
    Serial, StatedExpiry, SubjectId, deadline, expiry, is_small_child } domain::directory {
    Approval, ApprovalCommand, Correction, CorrectionCommand, CorrectionStep, Details,
    DirectoryChange, DirectoryKey, DirectoryRule, DirectoryValue, DirectoryView, Entry, EntryId,
    EntryKind, EntryVersion, FeedGrant, Officer, Organisation, Purpose, Resolution, SharedField,
    Subject, Terms, Title } domain::drafts { CONTENT_BYTES_MAX, Draft, DraftKind, DraftVersion,
    DraftView, ReservePin, default_alias, record_of_alias } domain::indexes { Measure,
    QualityCounts, SearchKey, SearchValue, Term } domain::law { ARTICLES, Article, ITEM_LISTS, Item,
    ItemList, RECORDS, Rule, told, years_at_most } domain::limits { BATCH_COMMANDS_MAX,
    BUCKET_NUMBERS, BUCKET_PAGES, COMBINING_RUN_MAX, DOCUMENT_NUMBER_CHARS_MAX, EMAIL_BYTES_MAX,
    FINDINGS_MAX, FIND_LIMIT_MAX, GET_PERSONS_MAX, GET_UNITS_MAX, HISTORY_PAGE_MAX,
    HOUSEHOLD_MEMBERS_MAX, HOUSEHOLD_NUMBER_CHARS_MAX, KEYS_DROPPED_BEYOND_COMMANDS,
    KEYS_STORED_MAX, KEY_AHEAD_MAX_MS, KEY_WINDOW_MS, LINKS_MAX, NAMED_BY_MAX, NAME_CHARS_MAX,
    NAME_PART_CHARS_MAX, NATIONALITIES_MAX, OFFICE_CHARS_MAX, OTHER_NAME_CHARS_MAX, PAGE_NUMBERS,
    PIN_TRIES_MAX, PLACE_DETAIL_CHARS_MAX, PRINCIPAL_CHARS_MAX, PURPOSE_CHARS_MAX,
    RAW_TEXT_CHARS_MAX, REASON_CHARS_MAX, REFORMS_PAGE_MAX, REFORM_AHEAD_DAYS_MAX,
    REFORM_GIVERS_MAX, REFORM_UNITS_MAX, RELATION_TEXT_CHARS_MAX, SCAN_PAGE_MAX, UNIT_FAULTS_MAX,
    UNIT_NAME_CHARS_MAX, YEAR_MAX, YEAR_MIN } domain::moves { AnswerMove, Destination, Move,
    MoveAnswer, MoveList, MoveRule, MoveState, MoveView, Mover, MoverState, RequestMove, Stamp }
    domain::outbox { Hold, Queued, Receipt, Tracking, duplicates, receipt, receipt_or_direct }
    domain::policy { Action, Authorised, Denial, Fields, ReadGrant, Resource, authorise, decide,
    is_at_home, moves } domain::reasons { ACCOUNT_ID, ALL, AREA_OF_ROLE, ASCII, AT_LEAST_ONE,
    AT_MOST, BYTES_RANGE, CARDS_ONLY, CARD_FILE, CARD_STATE, CMND, CODE_TOO_LONG, CONTENT_TOO_LONG,
    CONTROL, COUNTRY, COUNTRY_NUMBER, COUNTRY_TWICE, DATE_ISO, DATE_NOTATION, DATE_ORDER,
    DATE_PARTIAL, DATE_SERIAL, DATE_WITH_TIME, DATE_ZERO, DAY, DAY_OF_MONTH, DESTINATION,
    DISTRICT_CODE, EMAIL, EMAIL_TOO_LONG, EMPTY, ENDING, ENTRY_KIND, ETHNICITY, EVENT_KINDS,
    EXPIRED, FEED_AREA, FINGER_EXCUSE, FOREIGNER_SEX, FULL_DATE, GIVEN_TWICE, HASH, HEAD_OF_HEAD,
    HEAD_REQUIRED, ID_RESERVED, IMAGE_EXCUSED, IMAGE_OR_EXCUSE, IMAGE_REQUIRED, IMAGE_TWICE,
    IMPORT_ID, INCOMPLETE, IN_YEAR, ISSUED_ONLY, LISTED_NAME, LIST_TOO_LONG, MARKS, MEMBERS_MAX,
    MOBILE, MONTH, MONTH_AND_DAY, MOVERS, MOVER_RELATION, NAMED_TWICE, NAME_LETTER, NAME_NOTATION,
    NAME_SIGNS, NATIONALITIES, NATIONALITIES_MAX, NEVER_EXPIRES, NOT_ABROAD, NOT_FOREIGN,
    NOT_FOR_STEP, NOT_ONE_VALUE, OFFICERS_ONLY, ONE_OF, ON_HOLD, OTHERS_MAX, PERIOD, PIN,
    PIN_AND_LATER, PRINTS_COUNT, PRINTS_OLD, PRINTS_OR_EXCUSE, PRINTS_OTHER, PRINTS_POOR,
    PRINT_SINGLE, PRINT_TWICE, PROVINCE, PROVINCE_CODE, PROVINCE_TWICE, PURPOSES_ONLY, RAW_TOO_LONG,
    RECORD_NUMBER, RELATION_TEXT, RELEASED_AND_VERIFIED, RELIGION, REPORT_MONTH, REPORT_YEAR,
    REQUIRED, ROLE, ROLE_UNLISTED, SECOND_HEAD, STAY_END, TAKE_AND_KEEP, TAKE_CMND, TIME_RANGE,
    TOO_LONG, UNDECODABLE, UNIT_CODE, UNIT_COUNT, UNIT_MERGED, UNIT_UNKNOWN, UNKNOWN_VALUE,
    WARD_CODE, WORKING_HOLIDAY, YEAR, YEAR_DIGITS, YEAR_ONLY, YEAR_TWICE, decode, fill }
    domain::statistics { AGE_GROUPS, AGE_GROUP_YEARS, CARD_AGE, Cell, Counts, FIRST_YEAR, Fact,
    Figures, Home, Movement, Period, Report, RowKey, Scope }
}

readable_structs! {
    domain::AuditRecord { position: domain::Position, ordinal: u32, actor: domain::Actor, office:
    domain::Office, command: domain::CommandName, decision: domain::Decision, person:
    Option<domain::PersonId>, version: Option<domain::VersionNumber>, key: domain::IdempotencyKey,
    time: domain::Timestamp } domain::CommandMetadata { family: domain::CommandFamily, submitters:
    domain::Submitters, level: domain::FeatureLevel, legal_bases: &[domain::LegalBasis], documents:
    &[domain::DocumentKind] } domain::Counters { next_person: u64, next_household: u64, next_stay:
    u64, next_event: u64, persons: u64, closed: u64, last_time: domain::Timestamp, keys: u64,
    first_key: Option<domain::IdempotencyKey>, reserved: u64, opening: Option<domain::Opening> }
    domain::Duplicate { step: domain::DuplicateStep, pin: domain::Pin, other: domain::PersonRef,
    expected: Option<[domain::VersionNumber; 2]>, reason: domain::Reason, take:
    Vec<domain::PersonField>, keep: Vec<domain::PersonField> } domain::Event { sequence:
    domain::EventSequence, kind: domain::EventKind, person: domain::PersonId, version:
    domain::VersionNumber, log_index: u64, time: domain::Timestamp } domain::Features { level:
    domain::FeatureLevel, migration: Option<domain::Migration>, time: domain::TimeGuard }
    domain::FieldInfo { field: domain::PersonField, name: &str, kind: domain::FieldKind, item:
    domain::law::Item, section: domain::Section, shared: Option<domain::directory::SharedField>,
    visibility: domain::policy::Fields, required: bool, at_birth: bool, decided: bool }
    domain::HouseholdVersion { household: domain::HouseholdId, version: domain::VersionNumber,
    place: domain::Place, members: Vec<domain::Member>, made_by: (domain::PersonId,
    domain::VersionNumber), time: domain::Timestamp } domain::Link { tie: domain::RelationshipRole,
    person: domain::PersonId, pin: Option<domain::Pin>, since: domain::CalendarDate, place:
    domain::Place, recorded: domain::VersionNumber, findings: Vec<domain::FindingCode>, ended:
    Option<domain::LinkEnd>, from_forms: bool } domain::Member { person: domain::PersonId, to_head:
    domain::RelationToHead, gone: bool, from_form: bool } domain::Migration { target:
    domain::FeatureLevel, migrated: u64 } domain::Outcome { result: Result<domain::Accepted,
    domain::Rejection>, position: domain::Position, time: domain::Timestamp, replayed: bool }
    domain::PersonData { name: domain::PersonName, birth_date: domain::BirthDate, sex: domain::Sex,
    birth_registration_place: domain::Place, native_place: domain::Place, ethnicity:
    Option<domain::Ethnicity>, religion: Option<domain::Religion>, nationalities:
    domain::Nationalities, marital_status: Option<domain::MaritalStatus>, permanent_residence:
    domain::Place, temporary_residence: Option<domain::TemporaryStay>, temporary_absence:
    Option<domain::TemporaryStay>, current_residence: domain::Place, blood_group:
    Option<domain::BloodGroup>, father: Option<domain::RelatedPerson>, mother:
    Option<domain::RelatedPerson>, spouse: Option<domain::RelatedPerson>, legal_representative:
    Option<domain::RelatedPerson>, household: Option<domain::Household>, cmnd: Option<domain::Cmnd>,
    other_name: Option<domain::Text<_>>, birth_place: domain::Place, contact: domain::Contact }
    domain::PersonVersion { person: domain::PersonId, version: domain::VersionNumber, since:
    Option<domain::CalendarDate>, pin: Option<domain::Pin>, data:
    std::sync::Arc<domain::PersonData>, death: Option<domain::Death>, death_recorded:
    Option<domain::VersionNumber>, residence: Option<domain::Residence>, links: Vec<domain::Link>,
    officer: Option<domain::Principal>, findings: Vec<domain::Finding>, provenance:
    domain::Provenance, intake: Option<domain::Timestamp>, key: domain::IdempotencyKey }
    domain::ShortStay { person: domain::PersonId, stay: domain::StayId, version:
    domain::VersionNumber, place: domain::Place, from: domain::CalendarDate, until:
    domain::CalendarDate, late: bool, withdrawn: bool, provenance: domain::Provenance, intake:
    Option<domain::Timestamp> } domain::StoredOutcome { fingerprint: domain::Fingerprint, verdict:
    domain::Verdict } domain::Task { locality: domain::Locality, day: Option<domain::CalendarDate>,
    kind: domain::TaskKind } domain::Transition { mutations: Vec<domain::Mutation>, outcome:
    domain::Outcome } domain::cards::BiometricFinding { kind: domain::cards::FindingKind, other:
    Option<domain::cards::CaptureRef>, score_milli: u32, round: u32, officer:
    Option<domain::Principal>, decision: Option<domain::cards::ReviewDecision> }
    domain::cards::Calendar { holidays: std::collections::BTreeSet<domain::CalendarDate>,
    working_days: std::collections::BTreeSet<domain::CalendarDate> } domain::cards::Card { id:
    domain::cards::CardId, person: domain::PersonId, pin: domain::Pin, version:
    domain::VersionNumber, state: domain::cards::CardState, cause: Option<domain::cards::CardCause>,
    ground: domain::cards::CardGround, office: domain::Office, area: Option<domain::AreaCode>,
    province: Option<domain::ProvinceCode>, applied: domain::CalendarDate, due:
    domain::CalendarDate, previous: Option<domain::cards::CardId>, replaces:
    Option<domain::cards::CardId>, capture: Option<domain::cards::Capture>, captured_by:
    Option<domain::Principal>, approval: Option<domain::cards::Approval>, prints: u32, lease_until:
    Option<domain::Timestamp>, digest: Option<domain::cards::Hash>, outdated: bool, checks:
    domain::cards::Checks, imported: bool } domain::cards::CardEvent { state:
    domain::cards::CardState, cause: Option<domain::cards::CardCause>, spoiled:
    Option<domain::cards::Serial>, superseded: Option<domain::cards::Capture>, provenance:
    domain::Provenance } domain::cards::CardSettings { holidays: std::collections::BTreeMap<u16,
    std::collections::BTreeSet<domain::CalendarDate>>, targets:
    std::collections::BTreeMap<domain::ProvinceCode, u32>, matching:
    Option<domain::cards::MatchingMode>, enrolment: Option<(u64, domain::cards::EnrolmentProgress)>,
    working_days: std::collections::BTreeMap<u16, std::collections::BTreeSet<domain::CalendarDate>>,
    chip_bytes: Option<u32> } domain::cards::Checks { enrolment: u64, screened: bool, exempt: bool,
    holder_until: Option<domain::Timestamp>, findings: Vec<domain::cards::BiometricFinding> }
    domain::cards::Enrolment { subject: domain::cards::SubjectId, capture: domain::cards::CaptureRef
    } domain::cards::EnrolmentProgress { enrolled: u64, anchor: u64, skipped: u64 }
    domain::cards::ExistingCard { issued: domain::CalendarDate, expiry: domain::cards::StatedExpiry,
    state: domain::cards::CardState, on_hold: bool, name: Option<domain::PersonName>, birth_date:
    Option<domain::BirthDate> } domain::directory::Approval { search: domain::cards::Hash, approver:
    domain::Principal, time: domain::Timestamp } domain::directory::Correction { number: u32, text:
    domain::Reason, requested: domain::Timestamp, resolution: Option<domain::directory::Resolution>
    } domain::directory::EntryVersion { entry: domain::directory::Entry, version:
    domain::VersionNumber, provenance: domain::Provenance, terms: domain::directory::Terms, pending:
    Option<domain::directory::Officer>, sponsor: Option<domain::Principal> }
    domain::directory::Terms { office: Option<domain::Office>, card_status: bool, by_cmnd: bool,
    fold_names: bool, customers_only: bool } domain::drafts::DraftVersion { draft:
    domain::drafts::Draft, person: Option<domain::PersonId>, creator: domain::Actor, provenance:
    domain::Provenance } domain::policy::ReadGrant { person: domain::PersonId, fields:
    domain::policy::Fields } domain::statistics::Figures { population: i64, male: i64, female: i64,
    births: i64, deaths: i64, moved_in: i64, moved_out: i64, card_age: i64, card_holders: i64,
    incomplete: i64, with_findings: i64, open_duplicates: i64, months: [[i64; 4]; 12] }
    domain::statistics::Report { total: domain::statistics::Figures, parts:
    std::collections::BTreeMap<Option<domain::AreaCode>, domain::statistics::Figures>, ages: [[i64;
    2]; 18], flows: std::collections::BTreeMap<(domain::AreaCode, domain::AreaCode), i64> }
}
