//! `banyan_abis_client` as released. Generated and frozen: do not edit.

use super::*;

async_calls! {
    abis_client::Client::check_capture(&abis_client::Client, &[abis_client::Sample],
    &[abis_client::Sample]) -> Result<abis_client::Consistency, abis_client::Error>;
    abis_client::Client::check_portrait(&abis_client::Client, &[u8]) -> Result<(),
    abis_client::Error>; abis_client::Client::compare(&abis_client::Client, &[abis_client::Sample],
    &[abis_client::Sample]) -> Result<abis_client::Comparison, abis_client::Error>;
    abis_client::Client::contains(&abis_client::Client, &str, &str) -> Result<bool,
    abis_client::Error>; abis_client::Client::delete(&abis_client::Client, &str, &str) -> Result<(),
    abis_client::Error>; abis_client::Client::enrol(&abis_client::Client, &str, &str, &str,
    &[abis_client::Sample]) -> Result<(), abis_client::Error>;
    abis_client::Client::face_matching(&abis_client::Client) -> Result<Option<bool>,
    abis_client::Error>; abis_client::Client::has_moved_finger(&abis_client::Client,
    &[abis_client::Sample], &[abis_client::Sample]) -> Result<bool, abis_client::Error>;
    abis_client::Client::identify(&abis_client::Client, &str, &[abis_client::Sample], usize) ->
    Result<Vec<abis_client::Candidate>, abis_client::Error>;
    abis_client::Client::identify_across_positions(&abis_client::Client, &str,
    &[abis_client::Sample], usize) -> Result<Vec<abis_client::Candidate>, abis_client::Error>;
    abis_client::Client::list(&abis_client::Client, &str, usize, usize) ->
    Result<Vec<abis_client::Ids>, abis_client::Error>;
    abis_client::Client::ping(&abis_client::Client) -> Result<(), abis_client::Error>;
    abis_client::Client::usable_fingers(&abis_client::Client, &str, &str) -> Result<usize,
    abis_client::Error>; abis_client::Client::verify(&abis_client::Client, &str, &str,
    &[abis_client::Sample]) -> Result<abis_client::Comparison, abis_client::Error>;
    abis_client::Client::without_repeats(&abis_client::Client, &[abis_client::Sample]) ->
    Result<Vec<abis_client::Sample>, abis_client::Error>;
}

calls! {
    abis_client::Client::new(abis_client::Options) -> Result<abis_client::Client,
    abis_client::SetupError>; abis_client::Comparison::is_match(&abis_client::Comparison) -> bool;
    abis_client::Kind::from_osia(&str, Option<&str>) -> Option<abis_client::Kind>;
    abis_client::Kind::to_osia(abis_client::Kind) -> _; abis_client::Options::for_node(&str,
    &std::path::Path) -> abis_client::Options;
    abis_client::Options::http_client(&abis_client::Options) -> Result<_, abis_client::SetupError>;
    abis_client::Sample::to_osia(&abis_client::Sample) -> _; abis_client::check_id(&str) ->
    Result<(), &str>; abis_client::parse_url(&str) -> Result<_, &str>;
    abis_client::pem::crls(&std::path::Path) -> Result<Vec<_>, abis_client::SetupError>;
    abis_client::pem::roots(&std::path::Path) -> Result<_, abis_client::SetupError>;
}

closed_enums! {
    abis_client::Error { Unavailable { 0: String }, Refused { 0: String }, NotFound }
    abis_client::Kind { Finger { 0: u8 }, Face } abis_client::SetupError { Url { 0: &str }, File {
    path: std::path::PathBuf, cause: String }, Tls { 0: String } }
}

closed_structs! {
    abis_client::Candidate { person_id: String, fingers: Option<f32>, face: Option<f32> }
    abis_client::Comparison { fingers: Option<abis_client::Evidence>, face:
    Option<abis_client::Evidence> } abis_client::Evidence { matched: bool, score: Option<f32> }
    abis_client::Ids { person_id: String, encounter_id: String } abis_client::Options { url: String,
    ca_file: Option<std::path::PathBuf>, crl_file: Option<std::path::PathBuf>, identity:
    Option<(std::path::PathBuf, std::path::PathBuf)>, token_file: Option<std::path::PathBuf>,
    timeout: std::time::Duration } abis_client::Sample { kind: abis_client::Kind, image: Vec<u8> }
}

implements! {
    [Clone + Copy + Debug + Default + PartialEq + Send + Sync] abis_client::Comparison; [Clone +
    Copy + Debug + Eq + Ord + PartialEq + Send + Serialize + Sync] abis_client::Kind; [Clone + Copy
    + Debug + PartialEq + Send + Sync] abis_client::Evidence; [Clone + Debug + Default + Eq +
    PartialEq + Send + Sync] abis_client::Consistency; [Clone + Debug + Display + Eq + Error +
    PartialEq + Send + Sync] abis_client::Error; [Clone + Debug + Eq + Ord + PartialEq + Send +
    Serialize + Sync] abis_client::Ids; [Clone + Debug + Eq + PartialEq + Send + Sync]
    abis_client::Options, abis_client::Sample; [Clone + Debug + PartialEq + Send + Sync]
    abis_client::Candidate; [Debug + Display + Error + Send + Sync] abis_client::SetupError; [Debug
    + Send + Sync] abis_client::Client;
}

paths! {
    abis_client { Candidate, Client, Comparison, Consistency, Error, Evidence, Ids, Kind, Options,
    Sample, SetupError, check_id, parse_url } abis_client::pem { crls, read, roots }
}

readable_structs! {
    abis_client::Consistency { confirmed: Vec<u8>, repeated: Vec<u8>, mismatched: Vec<u8> }
}
