//! Unwraps gRPC answers.

use banyan_wire::errors::{self, Code};
use banyan_wire::v1::registry_client::RegistryClient;
use banyan_wire::v1::{ErrorDetail, Outcome, SubmitRequest};
use tonic::Status;
use tonic::transport::Channel;

pub(crate) async fn outcome_of(
    registry: &mut RegistryClient<Channel>,
    request: SubmitRequest,
) -> Outcome {
    let answer = registry.submit(request).await.unwrap();
    answer.into_inner().outcome.unwrap()
}

pub(crate) fn detail(status: &Status) -> ErrorDetail {
    errors::from_status(status).unwrap_or_else(|| panic!("a status without a detail: {status:?}"))
}

pub(crate) fn code(status: &Status) -> Option<Code> {
    errors::from_status(status)?.known_code()
}
