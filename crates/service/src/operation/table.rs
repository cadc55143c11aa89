//! The operation table. Dispatch, authorisation rows and the gRPC adapter are generated from it.

/// Passes the operation table to the macro `$then`. A row reads:
///
/// ```text
/// Name(Request) -> Response = handler in module: ACCESS, Effect, route, data;
/// ```
///
/// `route` is `read` (here, or at the leader if this node is stale and the caller allows it),
/// `local`, `leader`, `chosen` (at the leader if the request says `at_leader`),
/// `submit` or `batch` (at the leader, unless the request says otherwise).
///
/// `data` is `personal` (the handler must return a logged response), `audited` (apply writes an
/// audit record), `own` (the caller's identity) or `public`. Administration is local and public.
#[macro_export]
macro_rules! operation_table {
    ($then:ident) => {
        $then! {
            routed {
                Registry {
                    Submit(SubmitRequest) -> SubmitResponse
                        = submit in commands::submit: SUBMIT, Writes, submit, audited;
                    SubmitBatch(SubmitBatchRequest) -> SubmitBatchResponse
                        = submit_batch in commands::submit: OFFICES, Writes, batch, audited;
                    GetPerson(GetPersonRequest) -> GetPersonResponse
                        = get_person in persons::lookup: READ_RECORD, Reads, read, personal;
                    GetPersons(GetPersonsRequest) -> GetPersonsResponse
                        = get_persons in persons::batch_get: READ_PERSON, Reads, read, personal;
                    FindPersons(FindPersonsRequest) -> FindPersonsResponse
                        = find_persons in persons::find: FIND_PERSONS, Reads, read, personal;
                    GetHistory(GetHistoryRequest) -> GetHistoryResponse
                        = get_history in persons::lookup: READ_HISTORY, Reads, read, personal;
                    ScanPersons(ScanPersonsRequest) -> ScanPersonsResponse
                        = scan_persons in persons::scan: SCAN_PERSONS, Reads, local, personal;
                    GetResidence(GetResidenceRequest) -> GetResidenceResponse
                        = get_residence in residence::lookup: READ_RECORD, Reads, read, personal;
                    CountResidents(CountResidentsRequest) -> CountResidentsResponse
                        = count_residents in residence::counts: COUNT_RESIDENTS, Reads, read, public;
                    GetUnits(GetUnitsRequest) -> GetUnitsResponse
                        = get_units in units: READ_UNITS, Reads, read, public;
                    ListReforms(ListReformsRequest) -> ListReformsResponse
                        = list_reforms in units: READ_UNITS, Reads, read, public;
                }
                Confirmations {
                    IssueConfirmation(IssueConfirmationRequest) -> IssueConfirmationResponse
                        = issue_confirmation in confirmation::issue: READ_RECORD, Reads, read, personal;
                    VerifyConfirmation(VerifyConfirmationRequest) -> VerifyConfirmationResponse
                        = verify_confirmation in confirmation::verify: FIND_PERSONS, Reads, read, personal;
                }
                ClusterOverview {
                    GetOverview(GetOverviewRequest) -> GetOverviewResponse
                        = get_overview in cluster::overview: ADMINISTER, Reads, chosen, public;
                }
                AccessLog {
                    ListAccess(ListAccessRequest) -> ListAccessResponse
                        = list_access in access::list: READ_ACCESS_LOG, Reads, leader, personal;
                    ListAudit(ListAuditRequest) -> ListAuditResponse
                        = list_audit in access::audit: AUDIT, Reads, leader, personal;
                    VerifyAccess(VerifyAccessRequest) -> VerifyAccessResponse
                        = verify_access in access::verify: AUDIT, Reads, leader_or_local, public;
                }
                Cards {
                    GetCards(GetCardsRequest) -> GetCardsResponse
                        = get_cards in cards::lookup: READ_RECORD, Reads, read, personal;
                    GetCardStatus(GetCardStatusRequest) -> GetCardStatusResponse
                        = get_card_status in cards::lookup: READ_PERSON, Reads, read, personal;
                    ListCards(ListCardsRequest) -> ListCardsResponse
                        = list_cards in cards::queues: SCAN_PERSONS, Reads, read, personal;
                    CountCards(CountCardsRequest) -> CountCardsResponse
                        = count_cards in cards::queues: COUNT_RESIDENTS, Reads, read, public;
                    PutCardImages(PutCardImagesRequest) -> PutCardImagesResponse
                        = put_card_images in cards::images: OFFICES, Reads, leader, public;
                    GetCardImages(GetCardImagesRequest) -> GetCardImagesResponse
                        = get_card_images in cards::images: READ_PERSON, Reads, leader, personal;
                    CollectCardImages(CollectCardImagesRequest) -> CollectCardImagesResponse
                        = collect_card_images in cards::collect: OFFICES, Reads, leader, public;
                    ListBiometricReviews(ListBiometricReviewsRequest) -> ListBiometricReviewsResponse
                        = list_biometric_reviews in biometrics::reviews: OFFICES, Reads, read, personal;
                    VerifyCardHolder(VerifyCardHolderRequest) -> VerifyCardHolderResponse
                        = verify_card_holder in biometrics::holder: OFFICES, Writes, leader, audited;
                    GetMatchingStatus(GetMatchingStatusRequest) -> GetMatchingStatusResponse
                        = get_matching_status in biometrics::status: MATCHING_STATUS, Reads, leader, public;
                }
                Directory {
                    WhoAmI(WhoAmIRequest) -> WhoAmIResponse
                        = who_am_i in directory::lookup: READ_UNITS, Reads, local, own;
                    ListDirectory(ListDirectoryRequest) -> ListDirectoryResponse
                        = list_directory in directory::lookup: AUDIT, Reads, read, public;
                    QueryPerson(QueryPersonRequest) -> QueryPersonResponse
                        = query_person in directory::query: QUERY_PERSON, Reads, read, personal;
                    VerifyBiometrics(VerifyBiometricsRequest) -> VerifyBiometricsResponse
                        = verify_biometrics in identification::verify: QUERY_PERSON, Reads, leader, personal;
                    ApproveIdentification(ApproveIdentificationRequest) -> ApproveIdentificationResponse
                        = approve_identification in identification::search: QUERY_PERSON, Writes, leader, personal;
                    Identify(IdentifyRequest) -> IdentifyResponse
                        = identify in identification::search: QUERY_PERSON, Reads, leader, personal;
                    ListCorrections(ListCorrectionsRequest) -> ListCorrectionsResponse
                        = list_corrections in directory::corrections: READ_RECORD, Reads, read, personal;
                }
                Drafts {
                    ListDrafts(ListDraftsRequest) -> ListDraftsResponse
                        = list_drafts in drafts: OFFICES, Reads, read, personal;
                }
                Feed {
                    ReadEvents(ReadEventsRequest) -> ReadEventsResponse
                        = read_events in feed::events: QUERY_PERSON, Reads, read, personal;
                    ListSubscriptions(ListSubscriptionsRequest) -> ListSubscriptionsResponse
                        = list_subscriptions in feed::status: SUBSCRIPTIONS, Reads, leader, public;
                    ChangeSubscription(ChangeSubscriptionRequest) -> ChangeSubscriptionResponse
                        = change_subscription in feed::subscriptions: SUBSCRIPTIONS, Writes, leader, public;
                    ChangeTopic(ChangeTopicRequest) -> ChangeTopicResponse
                        = change_topic in feed::topics: QUERY_PERSON, Writes, leader, public;
                }
                Statistics {
                    GetStatistics(GetStatisticsRequest) -> GetStatisticsResponse
                        = get_statistics in statistics: READ_STATISTICS, Reads, read, public;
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
                        = run_backup in backup: ADMINISTER, Reads;
                }
                ClusterJobs {
                    ListJobs(ListJobsRequest) -> ListJobsResponse
                        = list_jobs in jobs::board: ADMINISTER, Reads;
                    RunJob(RunJobRequest) -> RunJobResponse
                        = run_job in jobs::board: ADMINISTER, Reads;
                }
                ClusterUpgrade {
                    UpgradeStatus(UpgradeStatusRequest) -> UpgradeStatusResponse
                        = upgrade_status in cluster::upgrade: ADMINISTER, Reads;
                    FinalizeUpgrade(FinalizeUpgradeRequest) -> UpgradeProgress
                        = finalize_upgrade in cluster::upgrade: ADMINISTER, Writes;
                }
            }
        }
    };
}
