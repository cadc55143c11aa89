//! The path and response shape of each registry and card operation.

use banyan_service::operation::{Operation as _, Row};
use banyan_wire::errors::Code;
use banyan_wire::json::access;
use banyan_wire::json::directory;
use banyan_wire::json::identification;
use banyan_wire::json::statistics::Statistics;
use banyan_wire::json::{Accepted, cards};
use banyan_wire::v1::call::Method;
use banyan_wire::v1::call_answer::Answer;
use banyan_wire::v1::{self, ErrorDetail};
use schemars::{Schema, SchemaGenerator};

use crate::responses::{self as shapes, Sent, Shape};

pub(crate) struct Route {
    pub(crate) path: &'static str,
    pub(crate) row: fn() -> &'static Row,
    pub(crate) request: &'static str,
    pub(crate) parse: fn(&[u8]) -> Result<Method, ErrorDetail>,
    pub(crate) response: fn(&mut SchemaGenerator) -> Schema,
}

macro_rules! routes {
    ($($path:literal $name:ident($request:ident) -> $shape:ty;)+) => {
        pub(crate) const ROUTES: &[Route] = &[$(Route {
            path: $path,
            row: || v1::$request::default().row(),
            request: stringify!($request),
            parse: |json| crate::request::parse(json).map(Method::$name),
            response: SchemaGenerator::subschema_for::<$shape>,
        }),+];

        /// The match is exhaustive, so an operation without a route does not compile.
        pub(crate) fn render(answer: Answer, sent: &Sent) -> Result<Vec<u8>, ErrorDetail> {
            let json = match answer {
                $(Answer::$name(it) => serde_json::to_vec(&<$shape as Shape>::new(it, sent)?),)+
                Answer::Error(detail) => return Err(detail),
            };
            json.map_err(|_| ErrorDetail::new(Code::NodeFault, "cannot encode the response"))
        }
    };
}

routes! {
    "/commands" Submit(SubmitRequest) -> Accepted;
    "/commands/batch" SubmitBatch(SubmitBatchRequest) -> shapes::Batch;
    "/persons/get" GetPerson(GetPersonRequest) -> shapes::OnePerson;
    "/persons/batch-get" GetPersons(GetPersonsRequest) -> shapes::Persons;
    "/persons/find" FindPersons(FindPersonsRequest) -> shapes::Found;
    "/persons/history" GetHistory(GetHistoryRequest) -> shapes::History;
    "/persons/scan" ScanPersons(ScanPersonsRequest) -> shapes::PersonPage;
    "/residence/get" GetResidence(GetResidenceRequest) -> shapes::OneResidence;
    "/confirmations/issue" IssueConfirmation(IssueConfirmationRequest) -> shapes::confirmation::Issued;
    "/confirmations/verify" VerifyConfirmation(VerifyConfirmationRequest) -> shapes::confirmation::Verified;
    "/cluster/overview" GetOverview(GetOverviewRequest) -> shapes::overview::Overview;
    "/units/count" CountResidents(CountResidentsRequest) -> shapes::Counts;
    "/units/get" GetUnits(GetUnitsRequest) -> shapes::Units;
    "/units/reforms" ListReforms(ListReformsRequest) -> shapes::Reforms;
    "/cards/get" GetCards(GetCardsRequest) -> shapes::Cards;
    "/cards/status" GetCardStatus(GetCardStatusRequest) -> cards::Status;
    "/cards/list" ListCards(ListCardsRequest) -> shapes::CardPage;
    "/cards/stats" CountCards(CountCardsRequest) -> cards::Stats;
    "/cards/images/put" PutCardImages(PutCardImagesRequest) -> shapes::Stored;
    "/cards/images/get" GetCardImages(GetCardImagesRequest) -> shapes::Images;
    "/cards/images/collect" CollectCardImages(CollectCardImagesRequest) -> shapes::Collected;
    "/cards/verify-holder" VerifyCardHolder(VerifyCardHolderRequest) -> shapes::HolderCheck;
    "/biometrics/reviews" ListBiometricReviews(ListBiometricReviewsRequest) -> banyan_wire::json::biometrics::ReviewPage;
    "/biometrics/status" GetMatchingStatus(GetMatchingStatusRequest) -> banyan_wire::json::biometrics::MatchingStatus;
    "/access/list" ListAccess(ListAccessRequest) -> access::AccessPage;
    "/audit/list" ListAudit(ListAuditRequest) -> access::AuditPage;
    "/access/verify" VerifyAccess(VerifyAccessRequest) -> access::AccessVerification;
    "/events/read" ReadEvents(ReadEventsRequest) -> banyan_wire::json::feed::FeedPage;
    "/subscriptions/list" ListSubscriptions(ListSubscriptionsRequest) -> v1::ListSubscriptionsResponse;
    "/subscriptions/change" ChangeSubscription(ChangeSubscriptionRequest) -> v1::ChangeSubscriptionResponse;
    "/topics/change" ChangeTopic(ChangeTopicRequest) -> v1::ChangeTopicResponse;
    "/whoami" WhoAmI(WhoAmIRequest) -> directory::Caller;
    "/directory/list" ListDirectory(ListDirectoryRequest) -> directory::DirectoryPage;
    "/persons/query" QueryPerson(QueryPersonRequest) -> directory::Released;
    "/biometrics/verify" VerifyBiometrics(VerifyBiometricsRequest) -> identification::BiometricMatch;
    "/biometrics/approve" ApproveIdentification(ApproveIdentificationRequest) -> identification::SearchApproved;
    "/biometrics/identify" Identify(IdentifyRequest) -> identification::Identification;
    "/corrections/list" ListCorrections(ListCorrectionsRequest) -> directory::CorrectionPage;
    "/drafts/list" ListDrafts(ListDraftsRequest) -> shapes::drafts::DraftPage;
    "/statistics" GetStatistics(GetStatisticsRequest) -> Statistics;
}
