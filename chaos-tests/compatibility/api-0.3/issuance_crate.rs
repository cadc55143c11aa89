//! `banyan_issuance` as released. Generated and frozen: do not edit.

use super::*;

async_calls! {
    issuance::images::download(&client::Client, Option<&str>, wire::v1::GetCardImagesRequest) ->
    Result<Vec<wire::v1::CardImage>, client::CallError>; issuance::images::upload(&client::Client,
    Option<&str>, u64, u32, &[wire::v1::CardImage]) -> Result<(), client::CallError>;
}

calls! {
    issuance::Worker::open(client::Client, card::Signer, issuance::Options) ->
    Result<issuance::Worker, issuance::WorkerError>; issuance::Worker::pass(&mut issuance::Worker)
    -> _; issuance::Worker::with_card_options(issuance::Worker, card::ProduceOptions) ->
    issuance::Worker; issuance::images::capture(u32, &[wire::v1::CardImage]) ->
    wire::v1::CardCapture; issuance::images::generated(u64) -> Vec<wire::v1::CardImage>;
    issuance::images::generated_impression(u64, u32) -> Vec<wire::v1::CardImage>;
    issuance::requests::accepted(wire::v1::Outcome) -> Result<wire::v1::CardOutcome,
    wire::v1::Rejected>; issuance::requests::command(&str, &str, wire::v1::CardCommand) ->
    wire::v1::Command; issuance::requests::linearizable() -> Option<wire::v1::Consistency>;
    issuance::requests::step(&str, wire::v1::CardStep) -> wire::v1::CardCommand;
}

closed_enums! {
    issuance::WorkerError { Call { 0: client::CallError }, Signer { 0: card::ProduceError }, Output
    { 0: std::io::Error } }
}

closed_structs! {
    issuance::Options { out: std::path::PathBuf, office: String, province: String, batch: u32,
    lease_seconds: u32 } issuance::Problem { card: u64, message: String } issuance::Report {
    produced: u64, discarded: u64, leased: u64, failed: u64, problems: Vec<issuance::Problem> }
}

implements! {
    [Clone + Debug + Send + Sync] issuance::Options; [Debug + Default + Send + Serialize + Sync]
    issuance::Report; [Debug + Display + Error + Send + Sync] issuance::WorkerError; [Debug + Send +
    Serialize + Sync] issuance::Problem; [Send + Sync] issuance::Worker;
}

items! {
    issuance::requests::CARD_FILE: &str;
}

paths! {
    issuance { Options, Problem, Report, Worker, WorkerError } issuance::images { capture, download,
    generated, generated_impression, upload } issuance::requests { CARD_FILE, accepted, command,
    linearizable, step }
}
