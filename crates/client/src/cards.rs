//! The services other than `Registry`. Repeating a call never repeats its effect.

use banyan_wire::v1::{self, call::Method, call_answer::Answer};
use futures::future::{BoxFuture, FutureExt as _};

use crate::link::other_method;
use crate::reads::read;
use crate::{CallError, Client, Read, SubmitOptions};

/// `$call` is `call_unary` for large messages, which would delay other calls on a shared stream.
macro_rules! methods {
    ($(
        $(#[$doc:meta])*
        $method:ident: $name:ident($request:ident) -> $response:ident, $call:ident, $leader:literal
            $(, $adjust:ident)?;
    )+) => {
        impl Client {$(
            $(#[$doc])*
            ///
            /// With an `endpoint`, only that node is called.
            ///
            /// # Errors
            /// [`CallError`], never [`CallError::OutcomeUnknown`].
            pub fn $method<'a>(
                &'a self,
                endpoint: Option<&'a str>,
                request: v1::$request,
            ) -> BoxFuture<'a, Result<Read<v1::$response>, CallError>> {
                async move {
                    let journey = match endpoint {
                        None if $leader => self.write_journey(&SubmitOptions::default())?,
                        _ => self.read_journey(endpoint)?,
                    };
                    read(journey$(.$adjust())?, |link, time| {
                        let method = Method::$name(request.clone());
                        async move {
                            match Box::pin(link.$call(method, time)).await? {
                                Answer::$name(response) => Ok(response),
                                _ => Err(other_method()),
                            }
                        }
                    })
                    .await
                }
                .boxed()
            }
        )+}
    };
}

methods! {
    /// Returns a person's card files, newest first, or one file by number.
    get_cards: GetCards(GetCardsRequest)
        -> GetCardsResponse, call, false;
    /// Reports whether a card is valid. Open to every registrar.
    get_card_status: GetCardStatus(GetCardStatusRequest)
        -> GetCardStatusResponse, call, false;
    /// Lists a work queue, paginated, by deadline or expiry.
    list_cards: ListCards(ListCardsRequest)
        -> ListCardsResponse, call_unary, false;
    /// Counts files by province and state, with campaign targets and holidays.
    count_cards: CountCards(CountCardsRequest)
        -> CountCardsResponse, call, false;
    /// Validates images and stores them, encrypted, at two sites. Safe to repeat.
    put_card_images: PutCardImages(PutCardImagesRequest)
        -> PutCardImagesResponse, call_unary, true;
    /// Returns captured images.
    get_card_images: GetCardImages(GetCardImagesRequest)
        -> GetCardImagesResponse, call_unary, true;
    /// Deletes orphaned images and restores missing copies, 100 files per call. Centre only.
    collect_card_images: CollectCardImages(CollectCardImagesRequest)
        -> CollectCardImagesResponse, call_unary, true;
    /// Lists the files with open biometric findings, or one person's findings. Centre only.
    list_biometric_reviews: ListBiometricReviews(ListBiometricReviewsRequest)
        -> ListBiometricReviewsResponse, call_unary, false;
    /// Compares live fingers with a produced card's capture and records the result.
    verify_card_holder: VerifyCardHolder(VerifyCardHolderRequest)
        -> VerifyCardHolderResponse, call_unary, true;
    /// Reports the state of the matcher and the number of files that wait.
    get_matching_status: GetMatchingStatus(GetMatchingStatusRequest)
        -> GetMatchingStatusResponse, call_unary, true;
    /// Lists access records, newest first.
    list_access: ListAccess(ListAccessRequest)
        -> ListAccessResponse, call_unary, true;
    /// Lists decided commands, newest first.
    list_audit: ListAudit(ListAuditRequest)
        -> ListAuditResponse, call_unary, true;
    /// Checks one page of the access log against its hashes and anchors.
    verify_access: VerifyAccess(VerifyAccessRequest)
        -> VerifyAccessResponse, call_unary, true;
    /// Returns the caller as the node sees it.
    who_am_i: WhoAmI(WhoAmIRequest)
        -> WhoAmIResponse, call, false;
    /// Lists directory entries of one kind, or the versions of one entry.
    list_directory: ListDirectory(ListDirectoryRequest)
        -> ListDirectoryResponse, call, false;
    /// Returns or verifies the fields that a purpose allows.
    query_person: QueryPerson(QueryPersonRequest)
        -> QueryPersonResponse, call, false;
    /// Reports whether fingerprints are a person's.
    verify_biometrics: VerifyBiometrics(VerifyBiometricsRequest)
        -> VerifyBiometricsResponse, call_unary, true;
    /// Approves one search. After [`CallError::Unavailable`], repeat the call with the same key.
    approve_identification: ApproveIdentification(ApproveIdentificationRequest)
        -> ApproveIdentificationResponse, call_unary, true;
    /// Runs an approved search. If the response is lost, the search needs a new approval.
    identify: Identify(IdentifyRequest)
        -> IdentifyResponse, call_unary, true, without_try_timeout;
    /// Lists a person's correction requests, or the open ones in the caller's area.
    list_corrections: ListCorrections(ListCorrectionsRequest)
        -> ListCorrectionsResponse, call, false;
    /// Returns the events after a cursor that a purpose allows.
    read_events: ReadEvents(ReadEventsRequest)
        -> ReadEventsResponse, call_unary, false;
    /// Lists subscriptions with their backlog.
    list_subscriptions: ListSubscriptions(ListSubscriptionsRequest)
        -> ListSubscriptionsResponse, call_unary, true;
    /// Changes a subscription. After [`CallError::Unavailable`], repeat the call to settle it.
    change_subscription: ChangeSubscription(ChangeSubscriptionRequest)
        -> ChangeSubscriptionResponse, call_unary, true;
    /// Changes a topic. After [`CallError::Unavailable`], repeat the call to settle it.
    change_topic: ChangeTopic(ChangeTopicRequest)
        -> ChangeTopicResponse, call_unary, true;
    /// Returns the population figures of the country or of a unit, and of each direct subunit.
    get_statistics: GetStatistics(GetStatisticsRequest)
        -> GetStatisticsResponse, call_unary, false;
}
