//! `banyan_oidc` as released. Generated and frozen: do not edit.

use super::*;

async_calls! {
    oidc::Provider::account(&oidc::Provider, &str) -> Result<oidc::Account, oidc::TokenError>;
    oidc::Provider::authorization_url(&oidc::Provider, &str, &oidc::Secret) -> Result<String,
    oidc::ProviderError>; oidc::Provider::redeem(&oidc::Provider, &str, &oidc::Secret, &str) ->
    Result<oidc::Grant, oidc::ProviderError>;
    oidc::Provider::refresh_keys(std::sync::Arc<oidc::Provider>) -> ();
    oidc::Provider::renew(&oidc::Provider, &str) -> Result<oidc::Grant, oidc::ProviderError>;
    oidc::Providers::account(&oidc::Providers, &str) -> Result<oidc::Account, oidc::TokenError>;
}

calls! {
    oidc::Account::caller(&oidc::Account, &service::Service, domain::NodeId) ->
    Result<std::sync::Arc<service::Authenticated>, wire::v1::ErrorDetail>;
    oidc::Account::expires(&oidc::Account) -> i64;
    oidc::Provider::job(&std::sync::Arc<oidc::Provider>) -> service::jobs::Job;
    oidc::Provider::settings(&oidc::Provider) -> &oidc::Settings;
    oidc::Providers::all(&oidc::Providers) -> &[std::sync::Arc<oidc::Provider>];
    oidc::Providers::open(&[oidc::Settings], &std::path::Path, &service::clock::SharedClock) ->
    Result<oidc::Providers, oidc::ProviderError>; oidc::Providers::open_with(&[(oidc::Settings,
    oidc::TokenRules)], &std::path::Path, &service::clock::SharedClock) -> Result<oidc::Providers,
    oidc::ProviderError>; oidc::Realm::name(oidc::Realm) -> &str;
    oidc::Secret::derive(&oidc::Secret, &str) -> String; oidc::Secret::generate() ->
    Option<oidc::Secret>; oidc::forwarded_token(&[u8]) -> Option<&str>;
    oidc::http_client(Option<&std::path::Path>, bool) -> Result<_, oidc::ProviderError>;
    oidc::parse_endpoint(&str) -> Result<_, &str>;
}

closed_enums! {
    oidc::ProviderError { File { 0: std::path::PathBuf, 1: String }, Unreachable { 0: String },
    Status { 0: _ }, Invalid { 0: &str }, Token { 0: oidc::TokenError } } oidc::Realm { Officers,
    Citizens } oidc::TokenError { Malformed, OtherParty, UnknownKey, Signature, NotValidNow,
    Lifetime, NoSubject, Bound, Unavailable }
}

closed_structs! {
    oidc::Secret { 0: String } oidc::Settings { realm: oidc::Realm, issuer: String, audience:
    String, claim: String, client_id: Option<String>, client_secret_file:
    Option<std::path::PathBuf>, scope: String, ca_file: Option<std::path::PathBuf>, key_refresh:
    std::time::Duration }
}

implements! {
    [Clone + Copy + Debug + Display + Eq + Error + PartialEq + Send + Sync] oidc::TokenError; [Clone
    + Copy + Debug + Eq + PartialEq + Send + Sync] oidc::Realm; [Clone + Debug + Default + Send +
    Sync] oidc::Providers, oidc::TokenRules; [Clone + Debug + Send + Sync] oidc::Settings; [Clone +
    Send + Sync] oidc::Account; [Debug + Display + Error + Send + Sync] oidc::ProviderError; [Send +
    Sync] oidc::Grant, oidc::Secret, oidc::Provider;
}

paths! {
    oidc { Account, Grant, Provider, ProviderError, Providers, Realm, Secret, Settings, TokenError,
    TokenRules, forwarded_token, http_client, parse_endpoint }
}

readable_structs! {
    oidc::Grant { access_token: String, refresh_token: Option<String> } oidc::TokenRules {
    require_typ: bool, shared_audience: bool, request_resource: bool, clients: Vec<String> }
}
