//! One try's way to one node: on the stream of calls that all calls to that node share, or as a unary call.

use std::sync::Arc;
use std::time::Duration;

use banyan_wire::v1;
use banyan_wire::v1::access_log_client::AccessLogClient;
use banyan_wire::v1::call::Method;
use banyan_wire::v1::call_answer::Answer;
use banyan_wire::v1::cards_client::CardsClient;
use banyan_wire::v1::cluster_overview_client::ClusterOverviewClient;
use banyan_wire::v1::confirmations_client::ConfirmationsClient;
use banyan_wire::v1::directory_client::DirectoryClient;
use banyan_wire::v1::drafts_client::DraftsClient;
use banyan_wire::v1::feed_client::FeedClient;
use banyan_wire::v1::registry_client::RegistryClient;
use banyan_wire::v1::statistics_client::StatisticsClient;
use tonic::{Request, Status};

use crate::channels::Channel;
use crate::streams::CallStream;

/// Answers larger than this are refused by the client. A history of 1000 versions fits.
pub(crate) const ANSWER_BYTES_MAX: usize = 16 * 1024 * 1024;

/// A connection, and the stream of calls on it where the client uses one.
pub(crate) struct Link {
    pub(crate) channel: Channel,
    pub(crate) stream: Option<Arc<CallStream>>,
    /// Whether a node that does not lead shall forward a write. Otherwise it says where the leader is, and the client goes there.
    pub(crate) forwarding: bool,
}

impl Link {
    /// The registry's service on the connection, for calls of their own.
    pub(crate) fn registry(&self) -> RegistryClient<Channel> {
        RegistryClient::new(self.channel.clone()).max_decoding_message_size(ANSWER_BYTES_MAX)
    }

    fn confirmations(&self) -> ConfirmationsClient<Channel> {
        ConfirmationsClient::new(self.channel.clone())
    }

    fn overview(&self) -> ClusterOverviewClient<Channel> {
        ClusterOverviewClient::new(self.channel.clone())
    }

    fn drafts(&self) -> DraftsClient<Channel> {
        DraftsClient::new(self.channel.clone()).max_decoding_message_size(ANSWER_BYTES_MAX)
    }

    fn directory(&self) -> DirectoryClient<Channel> {
        DirectoryClient::new(self.channel.clone()).max_decoding_message_size(ANSWER_BYTES_MAX)
    }

    fn feed(&self) -> FeedClient<Channel> {
        FeedClient::new(self.channel.clone())
    }

    fn statistics(&self) -> StatisticsClient<Channel> {
        StatisticsClient::new(self.channel.clone())
    }

    fn access_log(&self) -> AccessLogClient<Channel> {
        AccessLogClient::new(self.channel.clone()).max_decoding_message_size(ANSWER_BYTES_MAX)
    }

    fn cards(&self) -> CardsClient<Channel> {
        CardsClient::new(self.channel.clone()).max_decoding_message_size(ANSWER_BYTES_MAX)
    }

    /// Calls a method and waits for its answer. The node is told that the caller waits for `time`; the caller sees to it.
    pub(crate) async fn call(&self, method: Method, time: Duration) -> Result<Answer, Status> {
        match &self.stream {
            Some(stream) => stream.call(method, time).await,
            // Boxed, so that a call on the stream does not carry the room for tonic's futures, some 20 KiB.
            None => Box::pin(self.call_unary(method, time)).await,
        }
    }

    #[allow(clippy::cognitive_complexity, reason = "one arm for each operation")]
    pub(crate) async fn call_unary(
        &self,
        method: Method,
        time: Duration,
    ) -> Result<Answer, Status> {
        macro_rules! dispatch {
            ($($name:ident => $service:ident.$call:ident,)+) => {
                match method {
                    $(Method::$name(request) => {
                        let response = self.$service().$call(timed(request, time)).await?;
                        Ok(Answer::$name(response.into_inner()))
                    })+
                }
            };
        }
        dispatch! {
            Submit => registry.submit,
            SubmitBatch => registry.submit_batch,
            GetPerson => registry.get_person,
            GetPersons => registry.get_persons,
            ScanPersons => registry.scan_persons,
            FindPersons => registry.find_persons,
            GetHistory => registry.get_history,
            GetResidence => registry.get_residence,
            CountResidents => registry.count_residents,
            GetUnits => registry.get_units,
            ListReforms => registry.list_reforms,
            IssueConfirmation => confirmations.issue_confirmation,
            VerifyConfirmation => confirmations.verify_confirmation,
            GetOverview => overview.get_overview,
            GetCards => cards.get_cards,
            GetCardStatus => cards.get_card_status,
            ListCards => cards.list_cards,
            CountCards => cards.count_cards,
            PutCardImages => cards.put_card_images,
            GetCardImages => cards.get_card_images,
            CollectCardImages => cards.collect_card_images,
            ListBiometricReviews => cards.list_biometric_reviews,
            VerifyCardHolder => cards.verify_card_holder,
            GetMatchingStatus => cards.get_matching_status,
            ListAccess => access_log.list_access,
            ListAudit => access_log.list_audit,
            VerifyAccess => access_log.verify_access,
            GetStatistics => statistics.get_statistics,
            ListDrafts => drafts.list_drafts,
            ReadEvents => feed.read_events,
            ListSubscriptions => feed.list_subscriptions,
            ChangeSubscription => feed.change_subscription,
            ChangeTopic => feed.change_topic,
            WhoAmI => directory.who_am_i,
            ListDirectory => directory.list_directory,
            QueryPerson => directory.query_person,
            VerifyBiometrics => directory.verify_biometrics,
            ApproveIdentification => directory.approve_identification,
            Identify => directory.identify,
            ListCorrections => directory.list_corrections,
        }
    }

    pub(crate) async fn submit(
        &self,
        mut request: v1::SubmitRequest,
        time: Duration,
    ) -> Result<v1::SubmitResponse, Status> {
        request.hint_leader = !self.forwarding;
        match self.call(Method::Submit(request), time).await? {
            Answer::Submit(answer) => Ok(answer),
            _ => Err(other_method()),
        }
    }

    pub(crate) async fn get_person(
        &self,
        request: v1::GetPersonRequest,
        time: Duration,
    ) -> Result<Box<v1::GetPersonResponse>, Status> {
        let Some(stream) = &self.stream else {
            return Box::pin(crate::boxed::get_person(
                self.channel.clone(),
                timed(request, time),
            ))
            .await;
        };
        match stream
            .call_boxed(Method::GetPerson(request), time)
            .await?
            .answer
        {
            Some(Answer::GetPerson(answer)) => Ok(Box::new(answer)),
            _ => Err(other_method()),
        }
    }

    /// Never on the stream: an answer of a megabyte would stand before other callers' look-ups.
    pub(crate) async fn get_persons(
        &self,
        request: v1::GetPersonsRequest,
        time: Duration,
    ) -> Result<v1::GetPersonsResponse, Status> {
        let mut registry = self.registry();
        let answer = registry.get_persons(timed(request, time)).await?;
        Ok(answer.into_inner())
    }

    /// Never on the stream, as [`Link::get_persons`].
    pub(crate) async fn scan_persons(
        &self,
        request: v1::ScanPersonsRequest,
        time: Duration,
    ) -> Result<v1::ScanPersonsResponse, Status> {
        let mut registry = self.registry();
        let answer = registry.scan_persons(timed(request, time)).await?;
        Ok(answer.into_inner())
    }

    pub(crate) async fn find_persons(
        &self,
        request: v1::FindPersonsRequest,
        time: Duration,
    ) -> Result<v1::FindPersonsResponse, Status> {
        match self.call(Method::FindPersons(request), time).await? {
            Answer::FindPersons(answer) => Ok(answer),
            _ => Err(other_method()),
        }
    }

    pub(crate) async fn get_residence(
        &self,
        request: v1::GetResidenceRequest,
        time: Duration,
    ) -> Result<v1::GetResidenceResponse, Status> {
        match self.call(Method::GetResidence(request), time).await? {
            Answer::GetResidence(answer) => Ok(answer),
            _ => Err(other_method()),
        }
    }

    pub(crate) async fn count_residents(
        &self,
        request: v1::CountResidentsRequest,
        time: Duration,
    ) -> Result<v1::CountResidentsResponse, Status> {
        match self.call(Method::CountResidents(request), time).await? {
            Answer::CountResidents(answer) => Ok(answer),
            _ => Err(other_method()),
        }
    }

    /// Never on the stream, as [`Link::get_persons`]; so are reforms.
    pub(crate) async fn get_units(
        &self,
        request: v1::GetUnitsRequest,
        time: Duration,
    ) -> Result<v1::GetUnitsResponse, Status> {
        let answer = self.registry().get_units(timed(request, time)).await?;
        Ok(answer.into_inner())
    }

    pub(crate) async fn list_reforms(
        &self,
        request: v1::ListReformsRequest,
        time: Duration,
    ) -> Result<v1::ListReformsResponse, Status> {
        let answer = self.registry().list_reforms(timed(request, time)).await?;
        Ok(answer.into_inner())
    }

    pub(crate) async fn get_history(
        &self,
        request: v1::GetHistoryRequest,
        time: Duration,
    ) -> Result<v1::GetHistoryResponse, Status> {
        match self.call(Method::GetHistory(request), time).await? {
            Answer::GetHistory(answer) => Ok(answer),
            _ => Err(other_method()),
        }
    }
}

/// A request that tells the node how long the client waits.
pub(crate) fn timed<T>(message: T, time: Duration) -> Request<T> {
    let mut request = Request::new(message);
    request.set_timeout(time);
    request
}

pub(crate) fn other_method() -> Status {
    Status::unknown("the response is for another method")
}
