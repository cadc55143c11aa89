//! `banyan_client` in release 0.2.0. Frozen: do not edit.

mod root {
    use banyan_client::{
        BatchSubmitted, CallError, Client, ConnectError, Context, ContextError, ContextFault,
        ContextParts, Contexts, Options, Read, Scan, Stats, Submission, SubmitOptions, Submitted,
        Target, TokenSource, Transport, UrlFault, new_key,
    };
    use banyan_domain::IdempotencyKey;
    use banyan_wire::errors::Code;
    use std::path::{Path, PathBuf};
    use std::time::Duration;

    use crate::api_0_2::*;

    closed_structs! {
        BatchSubmitted { answers: Vec<Result<v1::Outcome, CallError>>, stats: Stats }
        ContextFault { key: String, message: String }
        ContextParts { name: String, cluster: Option<String>, certificate_pem: Vec<u8>,
            key_pem: Vec<u8>, authority_pem: Vec<u8>, endpoints: Vec<(String, String)>,
            home: Option<String> }
        Options { deadline: Duration, tries_max: Option<std::num::NonZeroU32>,
            try_timeout: Duration, connect_timeout: Duration, backoff_first: Duration,
            backoff_max: Duration, transport: Transport, forward: bool }
        Read<u8> { answer: u8, stats: Stats }
        Stats { tries: u32, redirects: u32, endpoint: String }
        Submission { key: IdempotencyKey, command: v1::Command }
        SubmitOptions { dry_run: bool, first: Option<String>, deadline: Option<Duration> }
        Submitted { outcome: v1::Outcome, stats: Stats }
        Target { name: String, url: String }
    }

    closed_enums! {
        CallError { Refused { detail: Box<v1::ErrorDetail>, stats: Stats },
            Unavailable { reason: String, detail: Option<Box<v1::ErrorDetail>>, stats: Stats },
            OutcomeUnknown { key: IdempotencyKey, reason: String, stats: Stats },
            ChangeUnknown { reason: String, stats: Stats }, Untrusted { reason: String,
            stats: Stats }, UnknownEndpoint { name: String, known: Vec<String> },
            Url { 0: UrlFault } }
        ConnectError { Tls { context: String, source: tonic::transport::Error },
            ZeroOption { 0: &'static str } }
        ContextError { Read { path: PathBuf, source: std::io::Error }, Syntax { path: PathBuf,
            source: Box<_> }, Unknown { path: PathBuf, name: String, known: Vec<String> },
            Faults { path: PathBuf, faults: Vec<ContextFault> } }
        Transport { Streams, Unary }
        UrlFault { Syntax { 0: String }, NotHttps { 0: String }, Incomplete { 0: String },
            Path { 0: String } }
    }

    implements! {
        [Clone] TokenSource;
        [Clone + Debug] BatchSubmitted, Client, Context, ContextParts, Contexts, Read<u8>,
            Submission, Submitted;
        [Clone + Debug + Default + Eq] Options, Stats, SubmitOptions;
        [Clone + Debug + Display + Eq] ContextFault;
        [Clone + Debug + Ord] Target;
        [Clone + Eq + Error] UrlFault;
        [Clone + Error] CallError;
        [Copy + Debug + Default + Eq] Transport;
        [Debug] Scan;
        [Error] ConnectError, ContextError;
    }

    items! {
        CallError::is_retryable: fn(&CallError) -> bool;
        CallError::code: fn(&CallError) -> Option<Code>;
        CallError::detail: fn(&CallError) -> Option<&v1::ErrorDetail>;
        CallError::stats: fn(&CallError) -> Option<&Stats>;
        CallError::outcome_is_unknown: fn(&CallError) -> bool;
        Client::connect: fn(Context) -> Result<Client, ConnectError>;
        Client::with_options: fn(Context, Options) -> Result<Client, ConnectError>;
        Client::context: fn(&Client) -> &Context;
        Client::options: fn(&Client) -> &Options;
        Client::scan_persons: fn(&Client, v1::ScanPersonsRequest) -> Scan;
        Client::scan_persons_from: fn(&Client, &str, v1::ScanPersonsRequest) -> Scan;
        Context::new: fn(ContextParts) -> Result<Context, Vec<ContextFault>>;
        Context::with_token: fn(ContextParts, TokenSource) -> Result<Context, Vec<ContextFault>>;
        Context::token: fn(&Context) -> Option<&TokenSource>;
        Context::name: fn(&Context) -> &str;
        Context::cluster: fn(&Context) -> Option<&str>;
        Context::targets: fn(&Context) -> &[Target];
        Context::home: fn(&Context) -> &[usize];
        Context::target: for<'s> fn(&'s Context, &str) -> Option<&'s Target>;
        Context::authority_pem: fn(&Context) -> &[u8];
        Context::tls_config: fn(&Context, bool) -> std::io::Result<_>;
        Contexts::load: fn(&Path) -> Result<Contexts, ContextError>;
        Contexts::parse: fn(&str, &Path) -> Result<Contexts, ContextError>;
        Contexts::context: fn(&Contexts, &str) -> Result<Context, ContextError>;
        Stats::retries: fn(&Stats) -> u32;
        Submitted::accepted: fn(&Submitted) -> Option<&v1::Accepted>;
        Submitted::rejected: fn(&Submitted) -> Option<&v1::Rejected>;
        Target::site: fn(&Target) -> Option<&str>;
        TokenSource::new: fn(fn() -> std::io::Result<String>) -> TokenSource;
        TokenSource::file: fn(PathBuf) -> TokenSource;
        TokenSource::current: fn(&TokenSource) -> std::io::Result<String>;
        new_key: fn() -> IdempotencyKey;
    }

    iterators! {
        Contexts::names(&Contexts) -> &str;
    }

    futures! {
        Client::status(&Client, &str) -> Result<Read<v1::StatusResponse>, CallError>;
        Client::get_digest(&Client, &str, u64) -> Result<Read<v1::GetDigestResponse>, CallError>;
        Client::start_verification(&Client, &str) -> Result<Read<v1::VerificationStatus>,
            CallError>;
        Client::verification(&Client, &str) -> Result<Read<v1::VerificationStatus>, CallError>;
        Client::run_backup(&Client, &str, &v1::RunBackupRequest)
            -> Result<Read<v1::RunBackupResponse>, CallError>;
        Client::take_snapshot(&Client, &str) -> Result<Read<v1::TakeSnapshotResponse>, CallError>;
        Client::delay_syncs(&Client, &str, Duration, Duration)
            -> Result<Read<v1::DisturbDiskResponse>, CallError>;
        Client::fill_disk(&Client, &str) -> Result<Read<v1::DisturbDiskResponse>, CallError>;
        Client::cut_links(&Client, &str, &[u64], Duration) -> Result<Read<v1::CutLinksResponse>,
            CallError>;
        Client::bootstrap(&Client, &str) -> Result<Read<v1::BootstrapResponse>, CallError>;
        Client::init_cluster(&Client, &str) -> Result<Read<v1::BootstrapResponse>, CallError>;
        Client::set_time(&Client, &str, &v1::SetTimeRequest) -> Result<Read<v1::SetTimeResponse>,
            CallError>;
        Client::transfer_leader(&Client, &str, u64) -> Result<Read<v1::TransferLeaderResponse>,
            CallError>;
        Client::transfer_leader_to_stay(&Client, &str, u64, Duration)
            -> Result<Read<v1::TransferLeaderResponse>, CallError>;
        Client::change_members(&Client, &str, v1::ChangeMembersRequest)
            -> Result<Read<v1::ChangeMembersResponse>, CallError>;
        Client::start_digest(&Client, &str) -> Result<Read<v1::StartDigestResponse>, CallError>;
        Client::upgrade_status(&Client, &str) -> Result<Read<v1::UpgradeStatusResponse>, CallError>;
        Client::finalize_upgrade(&Client, &str, &v1::FinalizeUpgradeRequest)
            -> Result<Read<v1::UpgradeProgress>, CallError>;
        Client::submit_batch(&Client, Vec<Submission>) -> Result<BatchSubmitted, CallError>;
        Client::submit_batch_with(&Client, Vec<Submission>, &SubmitOptions)
            -> Result<BatchSubmitted, CallError>;
        Client::get_cards(&Client, Option<&str>, v1::GetCardsRequest)
            -> Result<Read<v1::GetCardsResponse>, CallError>;
        Client::get_card_status(&Client, Option<&str>, v1::GetCardStatusRequest)
            -> Result<Read<v1::GetCardStatusResponse>, CallError>;
        Client::list_cards(&Client, Option<&str>, v1::ListCardsRequest)
            -> Result<Read<v1::ListCardsResponse>, CallError>;
        Client::count_cards(&Client, Option<&str>, v1::CountCardsRequest)
            -> Result<Read<v1::CountCardsResponse>, CallError>;
        Client::put_card_images(&Client, Option<&str>, v1::PutCardImagesRequest)
            -> Result<Read<v1::PutCardImagesResponse>, CallError>;
        Client::get_card_images(&Client, Option<&str>, v1::GetCardImagesRequest)
            -> Result<Read<v1::GetCardImagesResponse>, CallError>;
        Client::collect_card_images(&Client, Option<&str>, v1::CollectCardImagesRequest)
            -> Result<Read<v1::CollectCardImagesResponse>, CallError>;
        Client::list_biometric_reviews(&Client, Option<&str>, v1::ListBiometricReviewsRequest)
            -> Result<Read<v1::ListBiometricReviewsResponse>, CallError>;
        Client::verify_card_holder(&Client, Option<&str>, v1::VerifyCardHolderRequest)
            -> Result<Read<v1::VerifyCardHolderResponse>, CallError>;
        Client::get_matching_status(&Client, Option<&str>, v1::GetMatchingStatusRequest)
            -> Result<Read<v1::GetMatchingStatusResponse>, CallError>;
        Client::list_access(&Client, Option<&str>, v1::ListAccessRequest)
            -> Result<Read<v1::ListAccessResponse>, CallError>;
        Client::list_audit(&Client, Option<&str>, v1::ListAuditRequest)
            -> Result<Read<v1::ListAuditResponse>, CallError>;
        Client::verify_access(&Client, Option<&str>, v1::VerifyAccessRequest)
            -> Result<Read<v1::VerifyAccessResponse>, CallError>;
        Client::who_am_i(&Client, Option<&str>, v1::WhoAmIRequest)
            -> Result<Read<v1::WhoAmIResponse>, CallError>;
        Client::list_directory(&Client, Option<&str>, v1::ListDirectoryRequest)
            -> Result<Read<v1::ListDirectoryResponse>, CallError>;
        Client::query_person(&Client, Option<&str>, v1::QueryPersonRequest)
            -> Result<Read<v1::QueryPersonResponse>, CallError>;
        Client::verify_biometrics(&Client, Option<&str>, v1::VerifyBiometricsRequest)
            -> Result<Read<v1::VerifyBiometricsResponse>, CallError>;
        Client::approve_identification(&Client, Option<&str>, v1::ApproveIdentificationRequest)
            -> Result<Read<v1::ApproveIdentificationResponse>, CallError>;
        Client::identify(&Client, Option<&str>, v1::IdentifyRequest)
            -> Result<Read<v1::IdentifyResponse>, CallError>;
        Client::list_corrections(&Client, Option<&str>, v1::ListCorrectionsRequest)
            -> Result<Read<v1::ListCorrectionsResponse>, CallError>;
        Client::read_events(&Client, Option<&str>, v1::ReadEventsRequest)
            -> Result<Read<v1::ReadEventsResponse>, CallError>;
        Client::list_subscriptions(&Client, Option<&str>, v1::ListSubscriptionsRequest)
            -> Result<Read<v1::ListSubscriptionsResponse>, CallError>;
        Client::change_subscription(&Client, Option<&str>, v1::ChangeSubscriptionRequest)
            -> Result<Read<v1::ChangeSubscriptionResponse>, CallError>;
        Client::change_topic(&Client, Option<&str>, v1::ChangeTopicRequest)
            -> Result<Read<v1::ChangeTopicResponse>, CallError>;
        Client::get_statistics(&Client, Option<&str>, v1::GetStatisticsRequest)
            -> Result<Read<v1::GetStatisticsResponse>, CallError>;
        Client::submit(&Client, IdempotencyKey, v1::Command) -> Result<Submitted, CallError>;
        Client::submit_with(&Client, IdempotencyKey, v1::Command, &SubmitOptions)
            -> Result<Submitted, CallError>;
        Client::https_origin(&Client, &str) -> Result<String, CallError>;
        Client::get_person(&Client, v1::GetPersonRequest) -> Result<Read<v1::GetPersonResponse>,
            CallError>;
        Client::get_person_from(&Client, &str, v1::GetPersonRequest)
            -> Result<Read<v1::GetPersonResponse>, CallError>;
        Client::get_persons(&Client, v1::GetPersonsRequest) -> Result<Read<v1::GetPersonsResponse>,
            CallError>;
        Client::get_persons_from(&Client, &str, v1::GetPersonsRequest)
            -> Result<Read<v1::GetPersonsResponse>, CallError>;
        Client::find_persons(&Client, v1::FindPersonsRequest)
            -> Result<Read<v1::FindPersonsResponse>, CallError>;
        Client::find_persons_from(&Client, &str, v1::FindPersonsRequest)
            -> Result<Read<v1::FindPersonsResponse>, CallError>;
        Client::residence(&Client, Option<&str>, v1::GetResidenceRequest)
            -> Result<Read<v1::GetResidenceResponse>, CallError>;
        Client::count_residents(&Client, Option<&str>, v1::CountResidentsRequest)
            -> Result<Read<v1::CountResidentsResponse>, CallError>;
        Client::units(&Client, Option<&str>, v1::GetUnitsRequest)
            -> Result<Read<v1::GetUnitsResponse>, CallError>;
        Client::reforms(&Client, Option<&str>, v1::ListReformsRequest)
            -> Result<Read<v1::ListReformsResponse>, CallError>;
        Client::history(&Client, v1::GetHistoryRequest) -> Result<Read<v1::GetHistoryResponse>,
            CallError>;
        Client::history_from(&Client, &str, v1::GetHistoryRequest)
            -> Result<Read<v1::GetHistoryResponse>, CallError>;
        Scan::next(&mut Scan) -> Result<Option<Read<v1::ScanPersonsResponse>>, CallError>;
    }
}
