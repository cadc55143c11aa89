//! The generated protobuf types of release 0.2.0. Frozen: do not edit.
//!
//! Their fields and methods are pinned in `pins/protobuf.txt`.

mod v1 {
    use banyan_wire::v1::access_log_client::AccessLogClient as _;
    use banyan_wire::v1::access_log_server::{
        AccessLog as _, AccessLogServer as _, SERVICE_NAME as _,
    };
    use banyan_wire::v1::batch_answer::Answer as _;
    use banyan_wire::v1::call::Method as _;
    use banyan_wire::v1::call_answer::Answer as _;
    use banyan_wire::v1::cards_client::CardsClient as _;
    use banyan_wire::v1::cards_server::{Cards as _, CardsServer as _, SERVICE_NAME as _};
    use banyan_wire::v1::change_members_request::Change as _;
    use banyan_wire::v1::cluster_admin_client::ClusterAdminClient as _;
    use banyan_wire::v1::cluster_admin_server::{
        ClusterAdmin as _, ClusterAdminServer as _, SERVICE_NAME as _,
    };
    use banyan_wire::v1::cluster_backup_client::ClusterBackupClient as _;
    use banyan_wire::v1::cluster_backup_server::{
        ClusterBackup as _, ClusterBackupServer as _, SERVICE_NAME as _,
    };
    use banyan_wire::v1::cluster_overview_client::ClusterOverviewClient as _;
    use banyan_wire::v1::cluster_overview_server::{
        ClusterOverview as _, ClusterOverviewServer as _, SERVICE_NAME as _,
    };
    use banyan_wire::v1::cluster_time_client::ClusterTimeClient as _;
    use banyan_wire::v1::cluster_time_server::{
        ClusterTime as _, ClusterTimeServer as _, SERVICE_NAME as _,
    };
    use banyan_wire::v1::cluster_upgrade_client::ClusterUpgradeClient as _;
    use banyan_wire::v1::cluster_upgrade_server::{
        ClusterUpgrade as _, ClusterUpgradeServer as _, SERVICE_NAME as _,
    };
    use banyan_wire::v1::command::Kind as _;
    use banyan_wire::v1::confirmations_client::ConfirmationsClient as _;
    use banyan_wire::v1::confirmations_server::{
        Confirmations as _, ConfirmationsServer as _, SERVICE_NAME as _,
    };
    use banyan_wire::v1::consistency::Level as _;
    use banyan_wire::v1::directory_client::DirectoryClient as _;
    use banyan_wire::v1::directory_server::{
        Directory as _, DirectoryServer as _, SERVICE_NAME as _,
    };
    use banyan_wire::v1::drafts_client::DraftsClient as _;
    use banyan_wire::v1::drafts_server::{Drafts as _, DraftsServer as _, SERVICE_NAME as _};
    use banyan_wire::v1::feed_client::FeedClient as _;
    use banyan_wire::v1::feed_server::{Feed as _, FeedServer as _, SERVICE_NAME as _};
    use banyan_wire::v1::get_person_request::Number as _;
    use banyan_wire::v1::outcome::Result as _;
    use banyan_wire::v1::registry_client::RegistryClient as _;
    use banyan_wire::v1::registry_server::{Registry as _, RegistryServer as _, SERVICE_NAME as _};
    use banyan_wire::v1::statistics_client::StatisticsClient as _;
    use banyan_wire::v1::statistics_server::{
        SERVICE_NAME as _, Statistics as _, StatisticsServer as _,
    };
    use banyan_wire::v1::{
        AbsenceCase, Accepted, AccessEntry, AccessViolation, AgeGroup, AllotPin, AmendStay,
        AnnulDeath, ApproveIdentificationRequest, ApproveIdentificationResponse, AsOf, AuditEntry,
        BackupSummary, BackupTarget, BatchAnswer, BiometricFinding, BiometricReview, BloodGroup,
        BootstrapRequest, BootstrapResponse, Breach, Call, CallAnswer, CapturedImage, Card,
        CardCapture, CardCause, CardCommand, CardCount, CardEvent, CardGround, CardImage,
        CardOutcome, CardState, CardStep, CardTarget, CardValidity, CertificateExpiry,
        ChangeDirectory, ChangeMembersRequest, ChangeMembersResponse, ChangeSubscriptionRequest,
        ChangeSubscriptionResponse, ChangeTopicRequest, ChangeTopicResponse, ChangeVoters,
        CollectCardImagesRequest, CollectCardImagesResponse, Command, ConfigureCards,
        ConfirmationValidity, Consistency, Contact, CorrectPerson, Correction, CountCardsRequest,
        CountCardsResponse, CountResidentsRequest, CountResidentsResponse, CountryChange,
        CutLinksRequest, CutLinksResponse, Date, Death, DeathKind, DecidedReform, DigestState,
        DirectoryEntry, DirectoryKind, DirectoryVersion, DisturbDiskRequest, DisturbDiskResponse,
        DocumentKind, Draft, DraftKind, DrillSummary, Duplicate, EndLink, EndResidence, EndStay,
        EnrolmentProgress, ErrorDetail, FeedEvent, FeedGrant, FieldFault, FinalizeUpgradeRequest,
        FindPersonsRequest, FindPersonsResponse, Finding, FindingKind, GetCardImagesRequest,
        GetCardImagesResponse, GetCardStatusRequest, GetCardStatusResponse, GetCardsRequest,
        GetCardsResponse, GetDigestRequest, GetDigestResponse, GetHistoryRequest,
        GetHistoryResponse, GetMatchingStatusRequest, GetMatchingStatusResponse,
        GetOverviewRequest, GetOverviewResponse, GetPersonRequest, GetPersonResponse,
        GetPersonsRequest, GetPersonsResponse, GetResidenceRequest, GetResidenceResponse,
        GetStatisticsRequest, GetStatisticsResponse, GetUnitsRequest, GetUnitsResponse,
        GetVerificationRequest, HealthCondition, HolidayYear, Household, HouseholdMember,
        HouseholdNow, IdentifiedPerson, IdentifyRequest, IdentifyResponse, ImagePosition,
        IssueConfirmationRequest, IssueConfirmationResponse, JoinHousehold, LegalBasis, LifeStatus,
        Linearizable, Link, LinkEnd, LinkEnding, LinkPersons, ListAccessRequest,
        ListAccessResponse, ListAuditRequest, ListAuditResponse, ListBiometricReviewsRequest,
        ListBiometricReviewsResponse, ListCardsRequest, ListCardsResponse, ListCorrectionsRequest,
        ListCorrectionsResponse, ListDirectoryRequest, ListDirectoryResponse, ListDraftsRequest,
        ListDraftsResponse, ListReformsRequest, ListReformsResponse, ListSubscriptionsRequest,
        ListSubscriptionsResponse, Local, MaritalStatus, MatchResult, MatchingMode, MemberStatus,
        MemberVersion, MigrationFlow, MissingReason, NameMatch, NameOfficer, NamedCount,
        NamedMember, NewMember, NotifyStay, Officer, Organisation, Outcome, PersonAnswer,
        PersonData, PersonName, PersonResidence, PersonVersion, Place, PlaceUnits, PrintedCard,
        Provenance, ProvinceCards, Purpose, PutCardImagesRequest, PutCardImagesResponse,
        QueryPersonRequest, QueryPersonResponse, ReadEventsRequest, ReadEventsResponse,
        RecordDeath, ReestablishPin, ReformUnits, RegisterBirth, RegisterHousehold, RegisterPerson,
        RegisterStay, Rejected, RelatedPerson, Relation, RequestCorrection, ReservePin, Residence,
        ResidenceEnding, ResidenceStatement, ResolveCorrection, ReviewDecision, RunBackupRequest,
        RunBackupResponse, ScanPersonsRequest, ScanPersonsResponse, Screening, SearchApproval,
        Session, SetTimeRequest, SetTimeResponse, Sex, ShortStay, SourceDocument,
        StartDigestRequest, StartDigestResponse, StartVerificationRequest, StatedMember,
        StatusRequest, StatusResponse, Stay, SubmitBatchRequest, SubmitBatchResponse,
        SubmitRequest, SubmitResponse, Subscription, SubscriptionAction, TakeSnapshotRequest,
        TakeSnapshotResponse, Task, TaskKind, TemporaryStay, Tie, TopicAction,
        TransferLeaderRequest, TransferLeaderResponse, Unit, UnitChange, UnitCount, UnitFigures,
        UnitQuality, UnreportedSite, UpgradeProgress, UpgradeStatusRequest, UpgradeStatusResponse,
        VerificationStatus, VerifyAccessRequest, VerifyAccessResponse, VerifyBiometricsRequest,
        VerifyBiometricsResponse, VerifyCardHolderRequest, VerifyCardHolderResponse,
        VerifyConfirmationRequest, VerifyConfirmationResponse, Webhook, WhoAmIRequest,
        WhoAmIResponse, WrittenPlace,
    };
}

mod internal_v1 {
    use banyan_wire::internal_v1::access_shipping_client::AccessShippingClient as _;
    use banyan_wire::internal_v1::access_shipping_server::{
        AccessShipping as _, AccessShippingServer as _, SERVICE_NAME as _,
    };
    use banyan_wire::internal_v1::append_reply::Outcome as _;
    use banyan_wire::internal_v1::archived_payload::{Batch as _, Command as _, Envelope as _};
    use banyan_wire::internal_v1::donation_answer::Kind as _;
    use banyan_wire::internal_v1::donors_client::DonorsClient as _;
    use banyan_wire::internal_v1::donors_server::{
        Donors as _, DonorsServer as _, SERVICE_NAME as _,
    };
    use banyan_wire::internal_v1::feed_update::Change as _;
    use banyan_wire::internal_v1::forwarding_client::ForwardingClient as _;
    use banyan_wire::internal_v1::forwarding_server::{
        Forwarding as _, ForwardingServer as _, SERVICE_NAME as _,
    };
    use banyan_wire::internal_v1::log_payload::Kind as _;
    use banyan_wire::internal_v1::numbered_put_answer::Answer as _;
    use banyan_wire::internal_v1::peer_client::PeerClient as _;
    use banyan_wire::internal_v1::peer_server::{Peer as _, PeerServer as _, SERVICE_NAME as _};
    use banyan_wire::internal_v1::raw_values_client::RawValuesClient as _;
    use banyan_wire::internal_v1::raw_values_server::{
        RawValues as _, RawValuesServer as _, SERVICE_NAME as _,
    };
    use banyan_wire::internal_v1::reads_client::ReadsClient as _;
    use banyan_wire::internal_v1::reads_server::{Reads as _, ReadsServer as _, SERVICE_NAME as _};
    use banyan_wire::internal_v1::snapshot_answer::Kind as _;
    use banyan_wire::internal_v1::snapshot_frame::Kind as _;
    use banyan_wire::internal_v1::transfer_reply::Refusal as _;
    use banyan_wire::internal_v1::{
        AccessAnchor, AccessAnchors, AccessSegment, Actor, AppendReply, AppendRequest,
        ArchiveSegment, ArchivedPayload, ArchivedRecord, Ballot, BarrierReply, BarrierRequest,
        ChainHead, CommandBatch, CommandEnvelope, DigestMark, DonationAnswer, DonationRequest,
        FeedName, FeedProgress, FeedUpdate, FileChunk, FileNeed, ForwardedAnswer, ForwardedCall,
        GetValueAnswer, GetValueRequest, LogEntry, LogNotFlushed, LogPayload, LogPosition,
        LoggedBatch, LoggedCommand, LoggedEnvelope, LoggedRecords, LoggedRegistration, Matched,
        NearReply, NumberedPut, NumberedPutAnswer, PingReply, PingRequest, PutValueAnswer,
        PutValueRequest, PutValuesRequest, QueryUsage, RawValue, ReadToken, ScanCursor, ShipReply,
        ShipRequest, SnapshotAnswer, SnapshotEnd, SnapshotFrame, SnapshotOffer, SnapshotProgress,
        SnapshotWant, StoredAccess, StoredApproval, StoredApprovals, StoredAudit, StoredCard,
        StoredCardEvent, StoredDirectoryVersion, StoredDraft, StoredEnrolment, StoredEvent,
        StoredHousehold, StoredMember, StoredOutcome, StoredPerson, StoredReform, StoredRejection,
        StoredShortStay, StoredStayMade, StoredSubscription, StoredTopic, StoredUnitFault,
        StoredVersion, TimeChange, TimeRewind, TopicMessage, TransferReply, TransferRequest,
        UpgradeStep, ValueBatch, VoteReply, VoteRequest,
    };
}
