//! `banyan_objects` as released. Generated and frozen: do not edit.

use super::*;

async_calls! {
    objects::Objects::delete(&objects::Objects, &str) -> Result<(), objects::Error>;
    objects::Objects::directories(&objects::Objects, &str) ->
    Result<std::collections::BTreeSet<String>, objects::Error>;
    objects::Objects::get(&objects::Objects, &str) -> Result<Vec<u8>, objects::Error>;
    objects::Objects::is_durable(&objects::Objects, &str) -> Result<bool, objects::Error>;
    objects::Objects::list(&objects::Objects, &str) -> Result<objects::Listing, objects::Error>;
    objects::Objects::put(&objects::Objects, &str, &[u8]) -> Result<(), objects::Error>;
    objects::Objects::repair(&objects::Objects, &str) -> Result<bool, objects::Error>;
    objects::Objects::verify(&objects::Objects, &str) -> Result<bool, objects::Error>;
    objects::Store::contains(&objects::Store, &str) -> Result<bool, objects::Error>;
    objects::Store::delete(&objects::Store, &str) -> Result<(), objects::Error>;
    objects::Store::directories(&objects::Store, &str) -> Result<Vec<String>, objects::Error>;
    objects::Store::get(&objects::Store, &str) -> Result<Vec<u8>, objects::Error>;
    objects::Store::list(&objects::Store, &str) -> Result<Vec<String>, objects::Error>;
    objects::Store::put(&objects::Store, &str, &[u8]) -> Result<(), objects::Error>;
    objects::Store::rekey(&objects::Store, &str, &objects::Keys, bool) -> Result<bool,
    objects::Error>; objects::Store::sizes(&objects::Store, &str) -> Result<Vec<(String, u64)>,
    objects::Error>;
}

calls! {
    objects::Keys::current_id(&objects::Keys) -> String;
    objects::Keys::include_current_of(&objects::Keys, &objects::Keys) -> bool;
    objects::Keys::is_current(&objects::Keys, &[u8]) -> bool; objects::Keys::seal(&objects::Keys,
    &str, &[u8]) -> std::io::Result<_>; objects::Keys::unseal(&objects::Keys, &str, &[u8]) ->
    std::io::Result<Vec<u8>>; objects::Objects::open(&[objects::SiteConfig], objects::Keys) ->
    Result<objects::Objects, objects::OpenError>; objects::Store::keys(&objects::Store) ->
    &objects::Keys; objects::Store::open(objects::Location, &str, objects::Keys) ->
    Result<objects::Store, String>; objects::parse_endpoint(&str) -> Result<_, String>;
}

closed_enums! {
    objects::Error { NotFound, Corrupt { causes: String }, Unavailable { causes: String },
    InvalidName } objects::Location { Directory { 0: std::path::PathBuf }, S3 { endpoint: String,
    bucket: String, region: String, credentials_file: std::path::PathBuf } } objects::OpenError {
    Keys { path: std::path::PathBuf, cause: String }, TooFewSites { 0: usize }, Site { site: String,
    cause: String } }
}

closed_structs! {
    objects::Listing { names: std::collections::BTreeSet<String>, unreachable: Vec<String> }
    objects::SiteConfig { site: String, location: objects::Location }
}

implements! {
    [Clone + Debug + Default + Eq + PartialEq + Send + Sync] objects::Listing; [Clone + Debug +
    Display + Eq + Error + PartialEq + Send + Sync] objects::Error; [Clone + Debug + Eq + PartialEq
    + Send + Sync] objects::Location, objects::SiteConfig; [Clone + Debug + Send + Sync]
    objects::Keys; [Debug + Display + Error + Send + Sync] objects::OpenError; [Debug + Send + Sync]
    objects::Objects; [Send + Sync] objects::Store;
}

paths! {
    objects { Error, Keys, Listing, Location, Objects, OpenError, SiteConfig, Store, parse_endpoint
    }
}
