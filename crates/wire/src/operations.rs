//! The operation table. Dispatch, authorisation, the gRPC services, the HTTP routes, the OpenAPI
//! document and the client's methods are generated from it.

use crate::codec::Outgoing;
use crate::compiled::Compiled;
use crate::v1;
use crate::v1::call::Method;
use crate::v1::call_answer::Answer;

/// Passes the operation table to the macro `$then`. A row reads:
///
/// ```text
/// /// Summary.
/// Name(Request) -> Response
///     = handler in module: ACCESS, Effect, route, data,
///     "/http/path", client, subject, releases, freshness;
/// ```
///
/// | Column | Values |
/// |---|---|
/// | `handler`, `module` | The function in `banyan-service`. It also names the client's method. |
/// | `ACCESS` | The role check, from `banyan_service::pipeline::operation::access` |
/// | `Effect` | `Reads` is safe to repeat after a timeout; `Writes` leaves the outcome unknown. |
/// | `route` | `read`: locally, or at the leader if this node is stale and the caller allows it. `local`. `leader`. `chosen`, `leader_or_local`, `submit` and `batch` follow a flag of the request. |
/// | `data` | `personal`: the handler must log the access. `audited`: apply writes an audit record. `own`: the caller's identity. `public`. |
/// | `client` | `stream`: on the shared stream. `unary`: alone, for large messages. `slow`: alone, without a time limit per attempt. `custom`: the method is written by hand. |
/// | `subject` | `pin`: a refusal is logged under the request's `pin` and `purpose`. `other`. |
/// | `releases` | The kind of data that access records name, such as `"record"`. `varies`: the handler names it, by the purpose or document. `nothing`. |
/// | `freshness` | `any`: this node's copy, however old. `vouches`: data at most 30 s old, unless the purpose or the caller sets another bound. `current`: every acknowledged write, whatever the caller states. |
///
/// Administration is local and public, has no HTTP path, and has hand-written client methods.
#[macro_export]
macro_rules! operations {
    ($then:path) => { $then! {
        routed {
            Registry {
                /// Submits one command.
                Submit(SubmitRequest) -> SubmitResponse
                    = submit in pipeline::commands::submit: SUBMIT, Writes, submit, audited,
                    "/commands", custom, other, "record", current;
                /// Submits up to 1,000 commands, each with its own outcome.
                SubmitBatch(SubmitBatchRequest) -> SubmitBatchResponse
                    = submit_batch in pipeline::commands::submit: OFFICES, Writes, batch, audited,
                    "/commands/batch", custom, other, "record", current;
                /// Returns one person by number.
                GetPerson(GetPersonRequest) -> GetPersonResponse
                    = get_person in person::lookup: READ_RECORD, Reads, read, personal,
                    "/persons/get", custom, other, "record", any;
                /// Returns up to 1,000 persons by PIN.
                GetPersons(GetPersonsRequest) -> GetPersonsResponse
                    = get_persons in person::batch_get: READ_PERSON, Reads, read, personal,
                    "/persons/batch-get", custom, other, "record", any;
                /// Counts an office's work queues, and lists one of them.
                ListWork(ListWorkRequest) -> ListWorkResponse
                    = list_work in registers::work: OFFICES, Reads, read, personal,
                    "/queues/list", unary, other, "record", any;
                /// Finds persons by number, name and birth date.
                FindPersons(FindPersonsRequest) -> FindPersonsResponse
                    = find_persons in person::find: FIND_PERSONS, Reads, read, personal,
                    "/persons/find", stream, pin, "record", any;
                /// Returns the versions of a person's record, oldest first.
                GetHistory(GetHistoryRequest) -> GetHistoryResponse
                    = get_history in person::lookup: READ_HISTORY, Reads, read, personal,
                    "/persons/history", custom, pin, "history", any;
                /// Lists the persons of an area or a household, paginated.
                ScanPersons(ScanPersonsRequest) -> ScanPersonsResponse
                    = scan_persons in person::scan: SCAN_PERSONS, Reads, local, personal,
                    "/persons/scan", custom, other, "record", any;
                /// Returns where a person lives, since when and with whom.
                GetResidence(GetResidenceRequest) -> GetResidenceResponse
                    = get_residence in residence::lookup: READ_RECORD, Reads, read, personal,
                    "/residence/get", stream, pin, "residence", any;
                /// Returns one move request, or a list of those that concern the caller's area.
                ListMoves(ListMovesRequest) -> ListMovesResponse
                    = list_moves in residence::moves: OFFICES, Reads, read, personal,
                    "/moves/list", unary, pin, "residence", any;
                /// Counts the residents of a unit and of each of its parts.
                CountResidents(CountResidentsRequest) -> CountResidentsResponse
                    = count_residents in residence::counts: COUNT_RESIDENTS, Reads, read, public,
                    "/units/count", stream, other, nothing, any;
                /// Describes administrative units, and resolves places to them.
                GetUnits(GetUnitsRequest) -> GetUnitsResponse
                    = get_units in units: READ_UNITS, Reads, read, public,
                    "/units/get", unary, other, nothing, any;
                /// Lists the decisions that changed administrative units, paginated.
                ListReforms(ListReformsRequest) -> ListReformsResponse
                    = list_reforms in units: READ_UNITS, Reads, read, public,
                    "/units/reforms", unary, other, nothing, any;
                /// Lists the imports that offices in the caller's area made, newest first.
                ListImports(ListImportsRequest) -> ListImportsResponse
                    = list_imports in mistakes::imports: OFFICES, Reads, read, public,
                    "/imports/list", unary, other, nothing, any;
                /// Lists the commands that this node has queued, paginated.
                ListOutbox(ListOutboxRequest) -> ListOutboxResponse
                    = list_outbox in outbox::read: READ_OUTBOX, Reads, local, personal,
                    "/outbox/list", unary, other, "record", any;
                /// Returns a queued command by tracking number. Any node knows one that is decided.
                GetOutboxItem(GetOutboxItemRequest) -> GetOutboxItemResponse
                    = get_outbox_item in outbox::read: READ_OUTBOX, Reads, local, personal,
                    "/outbox/get", unary, other, "record", any;
                /// Queues an item that needs review again, under the caller's name.
                RetryOutboxItem(RetryOutboxItemRequest) -> RetryOutboxItemResponse
                    = retry_outbox_item in outbox::review: OFFICES, Writes, local, personal,
                    "/outbox/retry", unary, other, "record", any;
                /// Withdraws an item that has not taken effect. Safe to repeat.
                WithdrawOutboxItem(WithdrawOutboxItemRequest) -> WithdrawOutboxItemResponse
                    = withdraw_outbox_item in outbox::review: OFFICES, Writes, local, personal,
                    "/outbox/withdraw", unary, other, "record", any;
            }
            Documents {
                /// Issues a signed document as a PDF.
                IssueDocument(IssueDocumentRequest) -> IssueDocumentResponse
                    = issue_document in documents::issue: READ_RECORD, Reads, local, personal,
                    "/documents/issue", unary, pin, varies, current;
                /// Checks the code of a document against the registry.
                VerifyDocument(VerifyDocumentRequest) -> VerifyDocumentResponse
                    = verify_document in documents::verify: READ_UNITS, Reads, local, personal,
                    "/documents/verify", unary, other, varies, current;
                /// Returns the public keys that verify documents.
                GetDocumentKeys(GetDocumentKeysRequest) -> GetDocumentKeysResponse
                    = get_document_keys in documents::keys: READ_UNITS, Reads, local, public,
                    "/documents/keys", unary, other, nothing, any;
                /// Lists the children whose documents the calling citizen may obtain.
                ListChildren(ListChildrenRequest) -> ListChildrenResponse
                    = list_children in documents::parents: READ_RECORD, Reads, local, personal,
                    "/documents/children", stream, other, "name", any;
                /// Lists the bars on a child's documents.
                ListParentBars(ListParentBarsRequest) -> ListParentBarsResponse
                    = list_parent_bars in documents::parents: OFFICES, Reads, local, personal,
                    "/documents/bars", stream, pin, "parent_bars", any;
            }
            Confirmations {
                /// Issues a signed residence confirmation.
                IssueConfirmation(IssueConfirmationRequest) -> IssueConfirmationResponse
                    = issue_confirmation in documents::confirmation::issue: READ_RECORD, Reads, read, personal,
                    "/confirmations/issue", unary, other, "residence", current;
                /// Checks the code of a residence confirmation.
                VerifyConfirmation(VerifyConfirmationRequest) -> VerifyConfirmationResponse
                    = verify_confirmation in documents::confirmation::verify: FIND_PERSONS, Reads, read, personal,
                    "/confirmations/verify", unary, other, "residence", vouches;
            }
            ClusterOverview {
                /// Returns a node's status, certificates, backups, drills and jobs.
                GetOverview(GetOverviewRequest) -> GetOverviewResponse
                    = get_overview in cluster::overview: ADMINISTER, Reads, chosen, public,
                    "/cluster/overview", unary, other, nothing, any;
            }
            AccessLog {
                /// Lists access records, newest first.
                ListAccess(ListAccessRequest) -> ListAccessResponse
                    = list_access in access::list: READ_ACCESS_LOG, Reads, leader, personal,
                    "/access/list", unary, pin, "access_log", current;
                /// Lists decided commands, newest first.
                ListAudit(ListAuditRequest) -> ListAuditResponse
                    = list_audit in access::audit: AUDIT, Reads, leader, personal,
                    "/audit/list", unary, other, "audit_trail", current;
                /// Checks one page of the access log against its hashes and anchors.
                VerifyAccess(VerifyAccessRequest) -> VerifyAccessResponse
                    = verify_access in access::verify: AUDIT, Reads, leader_or_local, public,
                    "/access/verify", unary, other, nothing, current;
            }
            Cards {
                /// Returns a person's card files, newest first, or one file by number.
                GetCards(GetCardsRequest) -> GetCardsResponse
                    = get_cards in cards::lookup: READ_RECORD, Reads, read, personal,
                    "/cards/get", stream, pin, "cards", any;
                /// Reports whether a card is valid. Open to every registrar.
                GetCardStatus(GetCardStatusRequest) -> GetCardStatusResponse
                    = get_card_status in cards::lookup: READ_PERSON, Reads, read, personal,
                    "/cards/status", stream, pin, "card_status", vouches;
                /// Lists a work queue, paginated, by deadline or expiry.
                ListCards(ListCardsRequest) -> ListCardsResponse
                    = list_cards in cards::queues: SCAN_PERSONS, Reads, read, personal,
                    "/cards/list", unary, other, "cards", any;
                /// Counts files by province and state, with campaign targets and holidays.
                CountCards(CountCardsRequest) -> CountCardsResponse
                    = count_cards in cards::queues: COUNT_RESIDENTS, Reads, read, public,
                    "/cards/stats", stream, other, nothing, any;
                /// Validates images and stores them, encrypted, at two sites. Safe to repeat.
                PutCardImages(PutCardImagesRequest) -> PutCardImagesResponse
                    = put_card_images in cards::images: OFFICES, Reads, leader, public,
                    "/cards/images/put", unary, other, nothing, current;
                /// Returns captured images.
                GetCardImages(GetCardImagesRequest) -> GetCardImagesResponse
                    = get_card_images in cards::images: READ_PERSON, Reads, leader, personal,
                    "/cards/images/get", unary, other, "images", current;
                /// Deletes orphaned images and scans and restores missing copies, by page. Centre only.
                CollectCardImages(CollectCardImagesRequest) -> CollectCardImagesResponse
                    = collect_card_images in cards::collect: OFFICES, Reads, leader, public,
                    "/cards/images/collect", unary, other, nothing, current;
                /// Lists the files with open biometric findings, or one person's findings. Centre only.
                ListBiometricReviews(ListBiometricReviewsRequest) -> ListBiometricReviewsResponse
                    = list_biometric_reviews in cards::biometrics::reviews: OFFICES, Reads, read, personal,
                    "/biometrics/reviews", unary, pin, "cards", any;
                /// Compares live fingers with a produced card's capture and records the result.
                VerifyCardHolder(VerifyCardHolderRequest) -> VerifyCardHolderResponse
                    = verify_card_holder in cards::biometrics::holder: OFFICES, Writes, leader, personal,
                    "/cards/verify-holder", unary, other, varies, current;
                /// Reports the state of the matcher and the number of files that wait.
                GetMatchingStatus(GetMatchingStatusRequest) -> GetMatchingStatusResponse
                    = get_matching_status in cards::biometrics::status: MATCHING_STATUS, Reads, leader, public,
                    "/biometrics/status", unary, other, nothing, current;
            }
            Directory {
                /// Returns the caller as the node sees it.
                WhoAmI(WhoAmIRequest) -> WhoAmIResponse
                    = who_am_i in sharing::directory::lookup: READ_UNITS, Reads, local, own,
                    "/whoami", stream, other, nothing, any;
                /// Lists directory entries of one kind, or the versions of one entry.
                ListDirectory(ListDirectoryRequest) -> ListDirectoryResponse
                    = list_directory in sharing::directory::lookup: AUDIT, Reads, read, public,
                    "/directory/list", stream, other, nothing, any;
                /// Returns or verifies the fields that a purpose allows.
                QueryPerson(QueryPersonRequest) -> QueryPersonResponse
                    = query_person in sharing::directory::query: QUERY_PERSON, Reads, read, personal,
                    "/persons/query", stream, pin, varies, vouches;
                /// Reports whether fingerprints are a person's.
                VerifyBiometrics(VerifyBiometricsRequest) -> VerifyBiometricsResponse
                    = verify_biometrics in cards::identification::verify: QUERY_PERSON, Reads, leader, personal,
                    "/biometrics/verify", unary, pin, varies, current;
                /// Approves one search. If no response arrives, repeat the call with the same key.
                ApproveIdentification(ApproveIdentificationRequest) -> ApproveIdentificationResponse
                    = approve_identification in cards::identification::search: QUERY_PERSON, Writes, leader, personal,
                    "/biometrics/approve", unary, other, varies, current;
                /// Runs an approved search. If the response is lost, the search needs a new approval.
                Identify(IdentifyRequest) -> IdentifyResponse
                    = identify in cards::identification::search: QUERY_PERSON, Reads, leader, personal,
                    "/biometrics/identify", slow, other, varies, current;
                /// Lists a person's correction requests, or the open ones in the caller's area.
                ListCorrections(ListCorrectionsRequest) -> ListCorrectionsResponse
                    = list_corrections in sharing::directory::corrections: READ_RECORD, Reads, read, personal,
                    "/corrections/list", stream, other, "corrections", any;
            }
            Attachments {
                /// Validates a scan and stores it, encrypted, at two sites. Safe to repeat.
                PutAttachment(PutAttachmentRequest) -> PutAttachmentResponse
                    = put_attachment in registers::attachments::upload: OFFICES, Reads, leader, public,
                    "/attachments/put", slow, other, nothing, current;
                /// Lists the scans of a person's events, including those of merged records.
                ListAttachments(ListAttachmentsRequest) -> ListAttachmentsResponse
                    = list_attachments in registers::attachments::read: OFFICES, Reads, read, personal,
                    "/attachments/list", unary, pin, "attachments", any;
                /// Returns one scan as it was uploaded.
                GetAttachment(GetAttachmentRequest) -> GetAttachmentResponse
                    = get_attachment in registers::attachments::read: OFFICES, Reads, leader, personal,
                    "/attachments/get", slow, pin, "scan", current;
            }
            Drafts {
                /// Lists the drafts that other systems keep in the registry.
                ListDrafts(ListDraftsRequest) -> ListDraftsResponse
                    = list_drafts in sharing::drafts: OFFICES, Reads, read, personal,
                    "/drafts/list", unary, other, "drafts", any;
            }
            Feed {
                /// Returns the events after a cursor that a purpose allows.
                ReadEvents(ReadEventsRequest) -> ReadEventsResponse
                    = read_events in sharing::feed::events: QUERY_PERSON, Reads, read, personal,
                    "/events/read", unary, other, varies, vouches;
                /// Lists subscriptions with their backlog.
                ListSubscriptions(ListSubscriptionsRequest) -> ListSubscriptionsResponse
                    = list_subscriptions in sharing::feed::status: SUBSCRIPTIONS, Reads, leader, public,
                    "/subscriptions/list", unary, other, nothing, current;
                /// Changes a subscription. If no response arrives, repeat the call.
                ChangeSubscription(ChangeSubscriptionRequest) -> ChangeSubscriptionResponse
                    = change_subscription in sharing::feed::subscriptions: SUBSCRIPTIONS, Writes, leader, public,
                    "/subscriptions/change", unary, other, nothing, current;
                /// Changes a topic. If no response arrives, repeat the call.
                ChangeTopic(ChangeTopicRequest) -> ChangeTopicResponse
                    = change_topic in sharing::feed::topics: QUERY_PERSON, Writes, leader, public,
                    "/topics/change", unary, other, nothing, current;
                /// Adds persons to a purpose's list of customers, or removes them. Safe to repeat.
                ChangeCustomers(ChangeCustomersRequest) -> ChangeCustomersResponse
                    = change_customers in sharing::feed::customers: QUERY_PERSON, Writes, leader, personal,
                    "/customers/change", unary, other, varies, current;
                /// Lists a purpose's customers, paginated.
                ListCustomers(ListCustomersRequest) -> ListCustomersResponse
                    = list_customers in sharing::feed::listings: SUBSCRIPTIONS, Reads, leader, personal,
                    "/customers/list", unary, other, "pin", current;
                /// Lists the organisations that have a person among their customers.
                ListFollowers(ListFollowersRequest) -> ListFollowersResponse
                    = list_followers in sharing::feed::followers: READ_ACCESS_LOG, Reads, read, personal,
                    "/followers/list", unary, pin, "followers", any;
                /// Ends the calling citizen's listing, or allows a new one. Safe to repeat.
                ChangeFollower(ChangeFollowerRequest) -> ChangeFollowerResponse
                    = change_follower in sharing::feed::followers: CITIZENS, Writes, leader, public,
                    "/followers/change", unary, other, nothing, current;
                /// Records the calling citizen's consent to a purpose of an organisation.
                GiveConsent(GiveConsentRequest) -> GiveConsentResponse
                    = give_consent in sharing::consent::give: CITIZENS, Writes, leader, personal,
                    "/consents/give", unary, other, varies, current;
                /// Exchanges an authorization code for an ID token, as the token endpoint does.
                RedeemCode(RedeemCodeRequest) -> RedeemCodeResponse
                    = redeem_code in sharing::consent::redeem: QUERY_PERSON, Writes, leader, personal,
                    "/consents/redeem", unary, other, varies, current;
            }
            Applications {
                /// Files an application. A retry with the same key returns the same one.
                FileApplication(FileApplicationRequest) -> FileApplicationResponse
                    = file_application in applications::steps: APPLY, Writes, leader, personal,
                    "/applications/file", unary, other, "application", current;
                /// Agrees to an application or declines it; or adds to one's own, or withdraws it.
                AnswerApplication(AnswerApplicationRequest) -> AnswerApplicationResponse
                    = answer_application in applications::steps: APPLY, Writes, leader, personal,
                    "/applications/answer", unary, other, "application", current;
                /// Asks for more, refuses, invites a couple or records a paper consent.
                DecideApplication(DecideApplicationRequest) -> DecideApplicationResponse
                    = decide_application in applications::steps: OFFICES, Writes, leader, personal,
                    "/applications/decide", unary, other, "application", current;
                /// Lists a citizen's applications and requests for agreement, or an office's.
                ListApplications(ListApplicationsRequest) -> ListApplicationsResponse
                    = list_applications in applications::lists: READ_APPLICATIONS, Reads, read, personal,
                    "/applications/list", unary, other, "application", vouches;
                /// Returns one application.
                GetApplication(GetApplicationRequest) -> GetApplicationResponse
                    = get_application in applications::lists: READ_APPLICATIONS, Reads, read, personal,
                    "/applications/get", unary, other, "application", vouches;
                /// Stores a scan for an application.
                PutApplicationScan(PutApplicationScanRequest) -> PutApplicationScanResponse
                    = put_application_scan in applications::files: APPLY, Writes, leader, public,
                    "/applications/scans/put", slow, other, nothing, current;
                /// Returns a scan of an application, or the signed document of an approved one.
                GetApplicationFile(GetApplicationFileRequest) -> GetApplicationFileResponse
                    = get_application_file in applications::files: READ_APPLICATIONS, Reads, leader, personal,
                    "/applications/files/get", slow, other, varies, current;
                /// Returns a month's applications, online share and days taken.
                GetApplicationReport(GetApplicationReportRequest) -> GetApplicationReportResponse
                    = get_application_report in applications::report: READ_STATISTICS, Reads, read, public,
                    "/applications/report", unary, other, nothing, any;
            }
            Statistics {
                /// Returns the population figures of the country or of a unit, and of each direct subunit.
                GetStatistics(GetStatisticsRequest) -> GetStatisticsResponse
                    = get_statistics in statistics: READ_STATISTICS, Reads, read, public,
                    "/statistics", unary, other, nothing, any;
                /// Returns a month's opening count, births, deaths, moves and closing count.
                GetMonthlyReport(GetMonthlyReportRequest) -> GetMonthlyReportResponse
                    = get_monthly_report in statistics::monthly: READ_STATISTICS, Reads, read, public,
                    "/statistics/monthly", unary, other, nothing, any;
            }
        }
        administration {
            ClusterAdmin {
                Bootstrap(BootstrapRequest) -> BootstrapResponse
                    = bootstrap in cluster::admin: ADMINISTER, Writes;
                Status(StatusRequest) -> StatusResponse
                    = status in cluster::admin: ADMINISTER, Reads;
                TransferLeader(TransferLeaderRequest) -> TransferLeaderResponse
                    = transfer_leader in cluster::admin: ADMINISTER, Writes;
                StartDigest(StartDigestRequest) -> StartDigestResponse
                    = start_digest in cluster::admin: ADMINISTER, Writes;
                GetDigest(GetDigestRequest) -> GetDigestResponse
                    = get_digest in cluster::admin: ADMINISTER, Reads;
                StartVerification(StartVerificationRequest) -> VerificationStatus
                    = start_verification in cluster::verification: ADMINISTER, Reads;
                GetVerification(GetVerificationRequest) -> VerificationStatus
                    = get_verification in cluster::verification: ADMINISTER, Reads;
                TakeSnapshot(TakeSnapshotRequest) -> TakeSnapshotResponse
                    = take_snapshot in cluster::admin: ADMINISTER, Reads;
                ChangeMembers(ChangeMembersRequest) -> ChangeMembersResponse
                    = change_members in cluster::members: ADMINISTER, Writes;
                CutLinks(CutLinksRequest) -> CutLinksResponse
                    = cut_links in cluster::drills: ADMINISTER, Reads;
                DisturbDisk(DisturbDiskRequest) -> DisturbDiskResponse
                    = disturb_disk in cluster::drills: ADMINISTER, Reads;
            }
            ClusterTime {
                SetTime(SetTimeRequest) -> SetTimeResponse
                    = set_time in cluster::time: ADMINISTER, Writes;
            }
            ClusterBackup {
                RunBackup(RunBackupRequest) -> RunBackupResponse
                    = run_backup in cluster::backup: ADMINISTER, Reads;
            }
            ClusterKeys {
                GetKeys(GetKeysRequest) -> KeyStatus
                    = get_keys in cluster::keys: ADMINISTER, Reads;
                RotateKey(RotateKeyRequest) -> KeyStatus
                    = rotate_key in cluster::keys: ADMINISTER, Reads;
            }
            ClusterRevocations {
                AddRevocations(AddRevocationsRequest) -> AddRevocationsResponse
                    = add_revocations in cluster::revocations::calls: ADMINISTER, Writes;
                CheckRevocations(CheckRevocationsRequest) -> CheckRevocationsResponse
                    = check_revocations in cluster::revocations::calls: ADMINISTER, Reads;
            }
            ClusterDrills {
                HoldDrillLock(HoldDrillLockRequest) -> HoldDrillLockResponse
                    = hold_drill_lock in cluster::drills::lock: ADMINISTER, Writes;
            }
            OutboxFiles {
                ExportOutbox(ExportOutboxRequest) -> ExportOutboxResponse
                    = export_outbox in outbox::export: ADMINISTER, Reads;
                ImportOutbox(ImportOutboxRequest) -> ImportOutboxResponse
                    = import_outbox in outbox::import: ADMINISTER, Writes;
            }
            ClusterJobs {
                ListJobs(ListJobsRequest) -> ListJobsResponse
                    = list_jobs in cluster::jobs::board: ADMINISTER, Reads;
                RunJob(RunJobRequest) -> RunJobResponse
                    = run_job in cluster::jobs::board: ADMINISTER, Reads;
            }
            ClusterUpgrade {
                UpgradeStatus(UpgradeStatusRequest) -> UpgradeStatusResponse
                    = upgrade_status in cluster::upgrade: ADMINISTER, Reads;
                FinalizeUpgrade(FinalizeUpgradeRequest) -> UpgradeProgress
                    = finalize_upgrade in cluster::upgrade: ADMINISTER, Writes;
            }
        }
    } };
}

/// The request of an operation that any node can serve or forward.
pub trait Rpc: Compiled + Clone {
    /// The response.
    type Response: Compiled + Outgoing;
    /// The gRPC path: `/package.Service/Method`.
    const PATH: &'static str;

    /// Wraps the request for a stream of calls.
    fn into_method(self) -> Method;

    /// Unwraps the response. Returns `None` for an error, or for another operation's response.
    fn response(answer: Answer) -> Option<Self::Response>;
}

macro_rules! implement {
    (routed { $($service:ident { $(
        #[$doc:meta] $name:ident($request:ident) -> $response:ident
            = $handler:ident in $($module:ident)::+: $($column:tt),+;
    )+ })+ } administration $administration:tt) => {$($(
        impl Rpc for v1::$request {
            type Response = v1::$response;
            const PATH: &'static str =
                concat!("/banyan.v1.", stringify!($service), "/", stringify!($name));

            fn into_method(self) -> Method {
                Method::$name(self)
            }

            fn response(answer: Answer) -> Option<v1::$response> {
                match answer {
                    Answer::$name(response) => Some(response),
                    _ => None,
                }
            }
        }
    )+)+};
}

operations!(implement);
