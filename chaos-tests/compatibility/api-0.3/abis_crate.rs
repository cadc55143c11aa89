//! `banyan_abis` as released. Generated and frozen: do not edit.

use super::*;

async_calls! {
    abis::Server::start(abis::Config) -> Result<abis::Server, abis::StartError>;
    abis::Server::stop(abis::Server) -> ();
}

calls! {
    abis::Config::load(&std::path::Path) -> Result<abis::Config, abis::StartError>;
    abis::Config::local(&std::path::Path, &std::path::Path, &str) -> std::io::Result<abis::Config>;
    abis::Server::address(&abis::Server) -> std::net::SocketAddr; abis::Server::check(&abis::Config)
    -> Result<Option<String>, abis::StartError>; abis::Server::url(&abis::Server) -> String;
    abis::operation_id(&str, &str) -> Option<&str>;
}

closed_enums! {
    abis::StartError { Config { path: std::path::PathBuf, cause: String }, Models { 0:
    biometrics::face::ModelError }, Data { path: std::path::PathBuf, source: std::io::Error },
    Listen { address: std::net::SocketAddr, source: std::io::Error }, Tls { 0:
    abis_client::SetupError }, Keys { 0: objects::OpenError } }
}

closed_structs! {
    abis::Config { cluster: String, listen: std::net::SocketAddr, monitor_listen:
    Option<std::net::SocketAddr>, data_dir: std::path::PathBuf, key_file: std::path::PathBuf,
    tls_dir: std::path::PathBuf, face_models: Option<std::path::PathBuf>, face_manifest:
    Option<std::path::PathBuf>, verify_threshold: Option<f32>, identify_threshold: Option<f32>,
    workers: Option<usize>, encounters_max: Option<usize> }
}

implements! {
    [Clone + Debug + Send + Sync] abis::Config; [Debug + Display + Error + Send + Sync]
    abis::StartError; [Debug + Send + Sync] abis::Server;
}

paths! {
    abis { Config, Server, StartError, operation_id }
}
