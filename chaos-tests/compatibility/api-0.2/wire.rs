//! `banyan_wire` in release 0.2.0. Frozen: do not edit.

mod root {
    use banyan_wire::{FILE_DESCRIPTOR_SET, LOAD_FRAME_BYTES_MAX};

    use crate::api_0_2::*;

    items! {
        FILE_DESCRIPTOR_SET: &[u8];
        LOAD_FRAME_BYTES_MAX: usize;
    }
}

mod backup {
    use banyan_wire::backup::{
        Action, BackupError, Catalogue, Pruned, RestoreOptions, Restored, RestoredState, Source,
        Until, absolute,
    };
    use std::path::{Path, PathBuf};

    use crate::api_0_2::*;

    closed_structs! {
        Source { target: v1::BackupTarget, key_file: Option<PathBuf>, configs: Vec<PathBuf> }
    }

    open_structs! {
        Catalogue { backups: Vec<v1::BackupSummary>, archived_until: Option<String> }
        Pruned { dry_run: bool, removed: Vec<String>, kept: Vec<String>, objects: usize }
    }

    open_default_structs! {
        RestoreOptions { backup: Option<String>, until: Until, confirm: Option<String>,
            allow_incomplete: bool, dry_run: bool }
        Restored { dry_run: bool, backup: String, nodes: Vec<String>, state: Option<RestoredState>,
            access_records: u64, replaced: Vec<PathBuf>, skipped: Vec<String> }
        RestoredState { position: u64, last_write: Option<String>, persons: u64, reserved_pins: u64,
            reserved_serials: u64, digest: Option<String> }
    }

    closed_enums! {
        Until { End, Time { 0: i64 }, Position { 0: u64 } }
    }

    open_enums! {
        Action { List, Verify { 0: Option<String> }, Restore { 0: RestoreOptions },
            Prune { keep: usize, dry_run: bool } }
        BackupError { Invalid { 0: String }, NotFound { 0: String }, Unavailable { 0: String },
            Damaged { 0: String }, Local { 0: String } }
    }

    implements! {
        [Clone + Debug + Default + DeserializeOwned + Serialize] RestoreOptions, Restored,
            RestoredState, Source;
        [Clone + Debug + DeserializeOwned + Serialize] Action, Catalogue, Pruned;
        [Clone + DeserializeOwned + Error + Serialize] BackupError;
        [Copy + Debug + Default + DeserializeOwned + Serialize] Until;
    }

    items! {
        absolute: fn(&Path, &str) -> String;
    }
}

mod bounded {
    use banyan_wire::bounded::{
        BoundedCodec, BoundedDecoder, DEPTH_MAX, ELEMENTS_MAX, PARTS_MAX, WALKED_FROM_BYTES, check,
    };
    use tonic::Status;

    use crate::api_0_2::*;

    implements! {
        [Clone + Debug] BoundedDecoder<v1::Command>;
        [Clone + Debug + Default] BoundedCodec<v1::Command, v1::Command>;
    }

    items! {
        DEPTH_MAX: u32;
        ELEMENTS_MAX: u32;
        PARTS_MAX: u32;
        WALKED_FROM_BYTES: usize;
        check::<v1::Command>: fn(&[u8]) -> Result<(), Status>;
    }
}

mod cards {
    use banyan_domain::VersionNumber;
    use banyan_domain::cards::{
        BiometricFinding, Capture, Card, CardEvent, CardId, Hash, ImagePosition,
    };
    use banyan_wire::cards::{
        FILES_PER_PAGE, IMAGE_BYTES_PER_CALL, capture_to_wire, card_to_wire, event_to_wire,
        finding_to_wire, given, image_hash, object_name, page_prefix,
    };

    use crate::api_0_2::*;

    items! {
        FILES_PER_PAGE: u64;
        IMAGE_BYTES_PER_CALL: usize;
        capture_to_wire: fn(&Capture) -> v1::CardCapture;
        card_to_wire: fn(&Card) -> v1::Card;
        event_to_wire: fn(VersionNumber, &CardEvent) -> v1::CardEvent;
        finding_to_wire: fn(&BiometricFinding) -> v1::BiometricFinding;
        given: fn(u8) -> Option<u8>;
        image_hash: fn(&[u8]) -> Hash;
        object_name: fn(CardId, u32, ImagePosition, &Hash) -> String;
        page_prefix: fn(u64) -> String;
    }
}

mod coalesce {
    use banyan_wire::coalesce::Coalesced;

    use crate::api_0_2::*;

    items! {
        Coalesced::new: fn(futures::stream::Empty<u8>) -> Coalesced<futures::stream::Empty<u8>>;
    }
}

mod command {
    use banyan_domain::{
        Actor, Command, CommandHead, Envelope, FieldFault, Fingerprint, IdempotencyKey, Reform,
    };
    use banyan_wire::command::{
        actor_to_wire, command_from_wire, command_to_wire, envelope_from_wire, envelope_to_wire,
        fingerprint, key_from_wire, reform_to_wire,
    };

    use crate::api_0_2::*;

    items! {
        actor_to_wire: fn(&Actor) -> internal_v1::Actor;
        command_from_wire: fn(&v1::Command) -> Result<(CommandHead, Command), Vec<FieldFault>>;
        command_to_wire: fn(&CommandHead, &Command) -> v1::Command;
        envelope_from_wire: fn(&internal_v1::CommandEnvelope) -> Result<Envelope, Vec<FieldFault>>;
        envelope_to_wire: fn(&Envelope) -> internal_v1::CommandEnvelope;
        fingerprint: fn(&v1::Command) -> Fingerprint;
        key_from_wire: fn(&[u8]) -> Result<IdempotencyKey, FieldFault>;
        reform_to_wire: fn(&Reform) -> v1::ReformUnits;
    }
}

mod csv {
    use banyan_wire::csv::{line, without_formulas};

    use crate::api_0_2::*;

    items! {
        line: fn(&[String]) -> String;
        without_formulas: fn(&str) -> String;
    }
}

mod cursor {
    use banyan_domain::NodeId;
    use banyan_wire::cursor::{Cursor, CursorFault, ScanId};

    use crate::api_0_2::*;

    closed_structs! {
        Cursor { node: NodeId, scan: ScanId, page: u64 }
        ScanId { 0: [u8; 16] }
    }

    implements! {
        [Copy + Debug + Eq] Cursor;
        [Copy + Debug + Hashable + Ord] ScanId;
        [Copy + Eq + Error] CursorFault;
    }

    items! {
        Cursor::encode: fn(Cursor) -> axum::body::Bytes;
        Cursor::decode: fn(&[u8]) -> Result<Cursor, CursorFault>;
    }
}

mod directory {
    use banyan_domain::ValueFault;
    use banyan_domain::directory::{ApprovalCommand, Correction, Entry, EntryId, EntryVersion};
    use banyan_wire::directory::{
        approval_to_kind, correction_to_wire, entry_id, entry_to_wire, version_to_wire,
    };

    use crate::api_0_2::*;

    items! {
        approval_to_kind: fn(&ApprovalCommand) -> v1::command::Kind;
        correction_to_wire: fn(&Correction) -> v1::Correction;
        entry_id: fn(&str) -> Result<EntryId, ValueFault>;
        entry_to_wire: fn(&Entry) -> v1::DirectoryEntry;
        version_to_wire: fn(&EntryVersion) -> v1::DirectoryVersion;
    }
}

mod drafts {
    use banyan_domain::drafts::Draft;
    use banyan_wire::drafts::draft_to_wire;

    use crate::api_0_2::*;

    items! {
        draft_to_wire: fn(&Draft) -> v1::Draft;
    }
}

mod errors {
    use banyan_domain::{FieldFault, Rejection};
    use banyan_wire::errors::{
        Code, Kind, Row, UnknownCode, code_of_rejection, faults_to_wire, from_status,
        rejected_to_wire, status, to_status,
    };
    use tonic::Status;

    use crate::api_0_2::*;

    closed_structs! {
        Row { code: Code, number: u16, label: &'static str, name: &'static str, kind: Kind,
            grpc: tonic::Code, http: u16, title: &'static str, next: &'static str }
        UnknownCode { 0: String }
    }

    closed_enums! {
        Kind { Request, Denied, Rejection, Unavailable, Fault }
    }

    open_enums! {
        Code { InvalidFields, IdempotencyKeyInvalid, BatchSize, MessageTooLarge,
            ConsistencyNotServed, CommandMissing, QueryIncomplete, KeyTwiceInBatch, MemberUnknown,
            MemberNotVoter, MethodUnknown, TokenMalformed, TokenOtherHistory, TokenAhead,
            CursorExpired, MembershipMismatch, SurvivalAtRisk, LinksNotCut, DiskNotDisturbed,
            UpgradeBlocked, FeatureNotEnabled, ImageNotStored, IdentityMissing,
            IdentityOtherCluster, AuthorityMismatch, NotAuthorised, OperatorOnly,
            ForwarderNotTrusted, PeerNotVoter, PeerIdentityMismatch, AllotmentSpent, NotReleased,
            DailyLimit, MissLimit, Suspended, AccessTokenInvalid, ApprovalRequired,
            PinAlreadyRegistered, CmndAlreadyRegistered, FormAlreadyRegistered,
            PinContradictsRecord, PersonNotFound, PersonAlreadyDeceased, DeathBeforeBirth,
            DateInFuture, VersionConflict, BirthPlaceUnknown, BucketExhausted, IdempotencyKeyReused,
            NotAllowedAtDecision, LegalBasisMismatch, DocumentMismatch, KeyExpired, KeyAhead,
            PersonNotDeceased, DocumentInsufficient, OtherPersonNotFound, LinkRefused, NotLinked,
            LinksFull, HeldByLink, PinNotDue, ResidenceRefused, NotInHousehold, NotResident,
            MemberNotFound, ReformOutOfOrder, ReformRefused, NotChangeable, NotMergeable,
            OfficerNamed, ItemNotListed, CountryNumberTaken, CardRefused, DirectoryRefused,
            CorrectionPending, CorrectionNotOpen, ConfirmationRefused, CursorLost,
            SubscriptionRefused, DraftRefused, MatchingOff, NotComparable, NotLeader, NoLeader,
            NoQuorum, Overloaded, OutcomeUnknown, DeadlineExceeded, ShuttingDown, NotFormed,
            TooStale, StateReplaced, TransferFailed, JournalFull, KeysFull, ClockSkewed,
            MembersNotChanged, ImageStoreUnavailable, DiskLow, TimeUnconfirmed,
            AccessLogUnavailable, IdentityProviderUnavailable, MatcherUnavailable, NodeFault,
            StorageFault, DataCorrupt, CommandVersionUnknown }
    }

    implements! {
        [Clone + Eq + Error] UnknownCode;
        [Copy + Debug + Display + FromStr + Hashable + Ord] Code;
        [Copy + Debug + Eq] Row;
        [Copy + Debug + Ord] Kind;
    }

    items! {
        Code::ALL: &'static [Code];
        Code::row: fn(Code) -> &'static Row;
        Code::label: fn(Code) -> &'static str;
        Code::name: fn(Code) -> &'static str;
        Code::kind: fn(Code) -> Kind;
        Code::page: fn(Code) -> String;
        code_of_rejection: fn(&Rejection) -> Code;
        faults_to_wire: fn(&[FieldFault]) -> Vec<v1::FieldFault>;
        from_status: fn(&Status) -> Option<v1::ErrorDetail>;
        rejected_to_wire: fn(&Rejection) -> v1::Rejected;
        status: fn(Code, &'static str) -> Status;
        to_status: fn(&v1::ErrorDetail) -> Status;
    }
}

mod feed {
    use banyan_wire::feed as _;

    use crate::api_0_2::*;
}

mod identity {
    use banyan_domain::{NodeId, Principal, Role};
    use banyan_wire::identity::{
        Authority, CLUSTER_CHARS_MAX, ClusterName, Identity, IdentityFault, PermittedRole, SCHEME,
        Standing, Subject, principal_of,
    };

    use crate::api_0_2::*;

    closed_structs! {
        Identity { cluster: ClusterName, subject: Subject }
    }

    closed_enums! {
        Authority { Peers, Clients, Operators }
        IdentityFault { Missing, Several { 0: usize }, Scheme, Cluster, Form, Node, Standing,
            Principal { 0: String }, Role, Area { 0: String } }
    }

    open_enums! {
        PermittedRole { Voter, Learner }
        Subject { Peer { node: NodeId, standing: PermittedRole }, Client { principal: Principal,
            role: Role }, Operator { principal: Principal } }
    }

    implements! {
        [Clone + Debug + Display + Eq] Identity;
        [Clone + Debug + Display + Ord] ClusterName;
        [Clone + Debug + Eq] Subject;
        [Clone + Eq + Error] IdentityFault;
        [Copy + Debug + Ord] Authority, PermittedRole;
    }

    items! {
        CLUSTER_CHARS_MAX: usize;
        ClusterName::new: fn(&str) -> Result<ClusterName, IdentityFault>;
        ClusterName::as_str: fn(&ClusterName) -> &str;
        Identity::parse: fn(&str) -> Result<Identity, IdentityFault>;
        Identity::of_uris: fn(std::vec::IntoIter<&'static str>) -> Result<Identity, IdentityFault>;
        Identity::authority: fn(&Identity) -> Authority;
        Identity::principal_and_role: fn(&Identity) -> Option<(&Principal, Role)>;
        PermittedRole::as_str: fn(PermittedRole) -> &'static str;
        SCHEME: &str;
        identity: fn(Standing) -> PermittedRole;
        principal_of: fn(&str) -> Result<Principal, IdentityFault>;
    }
}

mod outcome {
    use banyan_domain::{Accepted, Outcome};
    use banyan_wire::outcome::{accepted_to_wire, outcome_to_wire};

    use crate::api_0_2::*;

    items! {
        accepted_to_wire: fn(&Accepted) -> v1::Accepted;
        outcome_to_wire: fn(&Outcome) -> v1::Outcome;
    }
}

mod person {
    use banyan_domain::{
        BirthDate, CalendarDate, Death, FieldFault, Finding, Household, Link, PersonData,
        PersonName, PersonVersion, Pin, Place, Provenance, RelatedPerson, Residence, Role,
        SourceDocument, TemporaryStay,
    };
    use banyan_wire::person::{
        birth_date_from_wire, birth_date_to_wire, date_from_wire, date_to_wire, death_from_wire,
        death_to_wire, document_to_wire, finding_to_wire, household_to_wire, link_to_wire,
        name_from_wire, name_to_wire, person_data_from_wire, person_data_to_wire,
        person_version_to_wire, pin_to_wire, place_from_wire, place_to_wire, provenance_to_wire,
        related_to_wire, residence_to_wire, role_to_wire, stay_to_wire,
    };

    use crate::api_0_2::*;

    items! {
        birth_date_from_wire: fn(&v1::Date, &str) -> Result<BirthDate, Vec<FieldFault>>;
        birth_date_to_wire: fn(BirthDate) -> v1::Date;
        date_from_wire: fn(&v1::Date, &str) -> Result<CalendarDate, Vec<FieldFault>>;
        date_to_wire: fn(CalendarDate) -> v1::Date;
        death_from_wire: fn(&v1::Death, &str) -> Result<Death, Vec<FieldFault>>;
        death_to_wire: fn(&Death) -> v1::Death;
        document_to_wire: fn(&SourceDocument) -> v1::SourceDocument;
        finding_to_wire: fn(&Finding) -> v1::Finding;
        household_to_wire: fn(&Household) -> v1::Household;
        link_to_wire: fn(&Link) -> v1::Link;
        name_from_wire: fn(&v1::PersonName, &str) -> Result<PersonName, Vec<FieldFault>>;
        name_to_wire: fn(&PersonName) -> v1::PersonName;
        person_data_from_wire: fn(&v1::PersonData, &str) -> Result<PersonData, Vec<FieldFault>>;
        person_data_to_wire: fn(&PersonData) -> v1::PersonData;
        person_version_to_wire: fn(&PersonVersion) -> v1::PersonVersion;
        pin_to_wire: fn(Option<&Pin>) -> String;
        place_from_wire: fn(&v1::Place, &str) -> Result<Place, Vec<FieldFault>>;
        place_to_wire: fn(&Place) -> Option<v1::Place>;
        provenance_to_wire: fn(&Provenance) -> v1::Provenance;
        related_to_wire: fn(&RelatedPerson) -> v1::RelatedPerson;
        residence_to_wire: fn(&Residence) -> v1::Residence;
        role_to_wire: fn(&Role) -> (&'static str, &str);
        stay_to_wire: fn(&TemporaryStay) -> v1::TemporaryStay;
    }
}

mod record {
    use banyan_domain::cards::{CardKey, CardValue};
    use banyan_domain::directory::{DirectoryKey, DirectoryValue, EntryVersion};
    use banyan_domain::drafts::DraftVersion;
    use banyan_domain::{
        AuditRecord, Event, EventSequence, FieldFault, HouseholdId, HouseholdVersion, PersonData,
        PersonId, PersonVersion, Principal, ReformNumber, ReformRecord, Role, ShortStay, StayId,
        StoredOutcome, Timestamp, VersionNumber,
    };
    use banyan_wire::record::{
        Access, DecodeError, EncodedData, decode_access, decode_audit, decode_card_value,
        decode_directory_entry, decode_directory_value, decode_draft, decode_event,
        decode_household, decode_outcome, decode_reform, decode_short_stay, decode_version,
        encode_access, encode_audit, encode_card_value, encode_data, encode_directory_value,
        encode_event, encode_household, encode_outcome, encode_reform, encode_short_stay,
        encode_version, encode_version_of, registered, short_stay_to_wire, transcode_version,
    };

    use crate::api_0_2::*;

    open_structs! {
        Access { time: Timestamp, principal: Principal, role: Role, method: String,
            persons: Vec<PersonId>, purpose: String, position: u64, asked: u32 }
    }

    closed_enums! {
        DecodeError { Message { record: &'static str, source: _ }, Rules { record: &'static str,
            faults: Vec<FieldFault> } }
    }

    implements! {
        [Clone + Debug + Eq] Access, EncodedData;
        [Clone + Error] DecodeError;
    }

    items! {
        decode_access: fn(&[u8]) -> Result<Access, DecodeError>;
        decode_audit: fn(u64, u32, &[u8]) -> Result<AuditRecord, DecodeError>;
        decode_card_value: fn(&CardKey, &[u8]) -> Result<CardValue, DecodeError>;
        decode_directory_entry: fn(&[u8]) -> Result<EntryVersion, DecodeError>;
        decode_directory_value: fn(&DirectoryKey, &[u8]) -> Result<DirectoryValue, DecodeError>;
        decode_draft: fn(&[u8]) -> Result<DraftVersion, DecodeError>;
        decode_event: fn(EventSequence, &[u8]) -> Result<Event, DecodeError>;
        decode_household: fn(HouseholdId, VersionNumber, &[u8]) -> Result<HouseholdVersion,
            DecodeError>;
        decode_outcome: fn(&[u8]) -> Result<StoredOutcome, DecodeError>;
        decode_reform: fn(ReformNumber, &[u8]) -> Result<ReformRecord, DecodeError>;
        decode_short_stay: fn((PersonId, StayId, VersionNumber), &[u8]) -> Result<ShortStay,
            DecodeError>;
        decode_version: fn(PersonId, VersionNumber, &[u8]) -> Result<PersonVersion, DecodeError>;
        encode_access: fn(&Access) -> Vec<u8>;
        encode_audit: fn(&AuditRecord) -> Vec<u8>;
        encode_card_value: fn(&CardValue) -> Vec<u8>;
        encode_data: fn(&PersonData) -> EncodedData;
        encode_directory_value: fn(&DirectoryValue) -> Vec<u8>;
        encode_event: fn(&Event) -> Vec<u8>;
        encode_household: fn(&HouseholdVersion) -> Vec<u8>;
        encode_outcome: fn(&StoredOutcome) -> Vec<u8>;
        encode_reform: fn(&ReformRecord) -> Vec<u8>;
        encode_short_stay: fn(&ShortStay) -> Vec<u8>;
        encode_version: fn(&PersonVersion) -> Vec<u8>;
        encode_version_of: fn(&PersonVersion, EncodedData) -> Vec<u8>;
        registered: fn(axum::body::Bytes) -> Result<Vec<Option<EncodedData>>, _>;
        short_stay_to_wire: fn(&ShortStay) -> v1::ShortStay;
        transcode_version: fn(PersonId, VersionNumber, axum::body::Bytes) -> Option<(String,
            Vec<u8>)>;
    }
}

mod record_access {
    use banyan_wire::record::access::{
        AccessAnchors, AccessSegment, ChainHead, ChainId, Heads, QueryUsage, StoredAccess,
    };
    use std::collections::BTreeMap;

    use crate::api_0_2::*;

    closed_structs! {
        ChainId { node: u64, chain: u64 }
        Heads { 0: BTreeMap<ChainId, ChainHead> }
    }

    implements! {
        [Clone + Debug + Default + Eq] Heads;
        [Copy + Debug + Default + Display + Ord] ChainId;
    }

    items! {
        identity: fn(AccessAnchors) -> banyan_wire::internal_v1::AccessAnchors;
        identity: fn(AccessSegment) -> banyan_wire::internal_v1::AccessSegment;
        identity: fn(ChainHead) -> banyan_wire::internal_v1::ChainHead;
        ChainId::start: fn(ChainId) -> ChainHead;
        ChainId::at: fn(ChainId, u64, axum::body::Bytes) -> ChainHead;
        Heads::of: fn(&Heads, ChainId) -> ChainHead;
        identity: fn(QueryUsage) -> banyan_wire::internal_v1::QueryUsage;
        identity: fn(StoredAccess) -> banyan_wire::internal_v1::StoredAccess;
    }
}

mod record_feed {
    use banyan_wire::record::feed::{
        Change, FeedName, FeedUpdate, StoredSubscription, StoredTopic, TOPIC_MESSAGES, TopicMessage,
    };

    use crate::api_0_2::*;

    open_enums! {
        Change { PutSubscription { 0: Box<StoredSubscription> }, RemoveSubscription { 0: FeedName },
            CreateTopic { 0: FeedName }, DeleteTopic { 0: FeedName }, Publish { 0: TopicMessage } }
    }

    implements! {
        [Clone + Eq + Hashable] Change;
    }

    items! {
        identity: fn(FeedName) -> banyan_wire::internal_v1::FeedName;
        identity: fn(FeedUpdate) -> banyan_wire::internal_v1::FeedUpdate;
        identity: fn(StoredSubscription) -> banyan_wire::internal_v1::StoredSubscription;
        identity: fn(StoredTopic) -> banyan_wire::internal_v1::StoredTopic;
        TOPIC_MESSAGES: u64;
        identity: fn(TopicMessage) -> banyan_wire::internal_v1::TopicMessage;
    }
}

mod token {
    use banyan_domain::Position;
    use banyan_wire::token::{TOKEN_BYTES_MAX, Token, TokenFault};

    use crate::api_0_2::*;

    closed_structs! {
        Token { cluster: String, incarnation: u64, position: Position }
    }

    closed_enums! {
        TokenFault { Malformed, OtherCluster, OtherIncarnation }
    }

    implements! {
        [Clone + Debug + Eq] Token;
        [Copy + Eq + Error] TokenFault;
    }

    items! {
        TOKEN_BYTES_MAX: usize;
        Token::encode: fn(&Token) -> axum::body::Bytes;
        Token::decode: fn(&[u8]) -> Result<Token, TokenFault>;
        Token::check: fn(&Token, &str, u64) -> Result<(), TokenFault>;
    }
}

mod unsent {
    use banyan_wire::unsent::{Unsent, hold};

    use crate::api_0_2::*;

    implements! {
        [Clone + Debug + Default] Unsent<u8>;
        [From<u8>] Unsent<u8>;
    }

    items! {
        Unsent::add: fn(&Unsent<u8>, u8);
        Unsent::held_by: fn(Unsent<u8>, axum::http::Response<tonic::body::Body>)
            -> axum::http::Response<tonic::body::Body>;
        hold::<u8>: fn(axum::http::Response<tonic::body::Body>)
            -> axum::http::Response<tonic::body::Body>;
    }
}
