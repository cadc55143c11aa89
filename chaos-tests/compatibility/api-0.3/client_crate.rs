//! `banyan_client` as released. Generated and frozen: do not edit.

use super::*;

async_calls! {
    client::Client::fill_disk_for(&client::Client, &str, std::time::Duration) ->
    Result<client::Read<wire::v1::DisturbDiskResponse>, client::CallError>;
    client::Client::get_keys(&client::Client, &str) -> Result<client::Read<wire::v1::KeyStatus>,
    client::CallError>; client::Client::list_jobs(&client::Client, &str) ->
    Result<client::Read<wire::v1::ListJobsResponse>, client::CallError>;
    client::Client::resubmit_or_queue(&client::Client, domain::IdempotencyKey, wire::v1::Command,
    &client::SubmitOptions) -> Result<client::SubmittedOrQueued, client::CallError>;
    client::Client::rotate_key(&client::Client, &str, bool) ->
    Result<client::Read<wire::v1::KeyStatus>, client::CallError>;
    client::Client::run_job(&client::Client, &str, &str) ->
    Result<client::Read<wire::v1::RunJobResponse>, client::CallError>;
    client::Client::submit_or_queue(&client::Client, domain::IdempotencyKey, wire::v1::Command,
    &client::SubmitOptions) -> Result<client::SubmittedOrQueued, client::CallError>;
}

calls! {
    client::Client::change_customers(&client::Client, Option<&str>,
    wire::v1::ChangeCustomersRequest) -> _; client::Client::for_import(&client::Client,
    domain::ImportId) -> client::Client; client::Client::get_attachment(&client::Client,
    Option<&str>, wire::v1::GetAttachmentRequest) -> _;
    client::Client::get_document_keys(&client::Client, Option<&str>,
    wire::v1::GetDocumentKeysRequest) -> _; client::Client::get_monthly_report(&client::Client,
    Option<&str>, wire::v1::GetMonthlyReportRequest) -> _;
    client::Client::get_outbox_item(&client::Client, Option<&str>, wire::v1::GetOutboxItemRequest)
    -> _; client::Client::get_overview(&client::Client, Option<&str>, wire::v1::GetOverviewRequest)
    -> _; client::Client::get_residence(&client::Client, Option<&str>,
    wire::v1::GetResidenceRequest) -> _; client::Client::get_units(&client::Client, Option<&str>,
    wire::v1::GetUnitsRequest) -> _; client::Client::issue_confirmation(&client::Client,
    Option<&str>, wire::v1::IssueConfirmationRequest) -> _;
    client::Client::issue_document(&client::Client, Option<&str>, wire::v1::IssueDocumentRequest) ->
    _; client::Client::list_attachments(&client::Client, Option<&str>,
    wire::v1::ListAttachmentsRequest) -> _; client::Client::list_customers(&client::Client,
    Option<&str>, wire::v1::ListCustomersRequest) -> _; client::Client::list_drafts(&client::Client,
    Option<&str>, wire::v1::ListDraftsRequest) -> _; client::Client::list_imports(&client::Client,
    Option<&str>, wire::v1::ListImportsRequest) -> _; client::Client::list_moves(&client::Client,
    Option<&str>, wire::v1::ListMovesRequest) -> _; client::Client::list_outbox(&client::Client,
    Option<&str>, wire::v1::ListOutboxRequest) -> _; client::Client::list_reforms(&client::Client,
    Option<&str>, wire::v1::ListReformsRequest) -> _; client::Client::list_work(&client::Client,
    Option<&str>, wire::v1::ListWorkRequest) -> _; client::Client::outbox_node(&client::Client) ->
    &str; client::Client::put_attachment(&client::Client, Option<&str>,
    wire::v1::PutAttachmentRequest) -> _; client::Client::retry_outbox_item(&client::Client,
    Option<&str>, wire::v1::RetryOutboxItemRequest) -> _;
    client::Client::verify_confirmation(&client::Client, Option<&str>,
    wire::v1::VerifyConfirmationRequest) -> _; client::Client::verify_document(&client::Client,
    Option<&str>, wire::v1::VerifyDocumentRequest) -> _;
    client::Client::withdraw_outbox_item(&client::Client, Option<&str>,
    wire::v1::WithdrawOutboxItemRequest) -> _;
}

implements! {
    [Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync] client::Transport; [Clone +
    Debug + Default + Eq + PartialEq + Send + Sync] client::Options, client::Stats,
    client::SubmitOptions; [Clone + Debug + Display + Eq + Error + PartialEq + Send + Sync]
    client::UrlFault; [Clone + Debug + Display + Eq + PartialEq + Send + Sync] client::ContextFault;
    [Clone + Debug + Display + Error + Send + Sync] client::CallError; [Clone + Debug + Eq + Ord +
    PartialEq + Send + Sync] client::Target; [Clone + Debug + Send + Sync] client::BatchSubmitted,
    client::Submission, client::Client, client::Submitted, client::Context, client::ContextParts,
    client::Contexts, client::SubmittedOrQueued; [Clone + Send + Sync] client::TokenSource; [Debug +
    Display + Error + Send + Sync] client::ContextError, client::ConnectError; [Debug + Send + Sync]
    client::Scan;
}

open_enums! {
    client::SubmittedOrQueued { Submitted { 0: Box<client::Submitted> }, Queued { item:
    Box<wire::v1::OutboxItem>, stats: client::Stats } }
}

paths! {
    client { BatchSubmitted, CallError, Client, ConnectError, Context, ContextError, ContextFault,
    ContextParts, Contexts, Options, Read, Scan, Stats, Submission, SubmitOptions, Submitted,
    SubmittedOrQueued, Target, TokenSource, Transport, UrlFault, new_key }
}
