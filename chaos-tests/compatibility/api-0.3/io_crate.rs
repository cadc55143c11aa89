//! `banyan_io` as released. Generated and frozen: do not edit.

use super::*;

calls! {
    io::durable::create_directory(&std::path::Path, u32) -> std::io::Result<()>;
    io::durable::publish(_, &std::path::Path) -> std::io::Result<()>; io::durable::publish_new(_,
    &std::path::Path) -> std::io::Result<()>; io::durable::remove(&std::path::Path) ->
    std::io::Result<()>; io::durable::rename(&std::path::Path, &std::path::Path) ->
    std::io::Result<()>; io::durable::replace(&std::path::Path, &[u8]) -> std::io::Result<()>;
    io::durable::stage(&std::path::Path, u32, &[&[u8]]) -> std::io::Result<()>;
    io::durable::sync(&std::path::Path) -> std::io::Result<()>; io::https::client(_) -> _;
    io::https::system_roots() -> _; io::https::tls() -> _; io::pkcs11::login(&std::path::Path, &str,
    &str, bool) -> Result<_, io::pkcs11::LoginError>;
    io::revocation::Revoked::check(&io::revocation::Revoked, _, &[_]) -> Result<(), _>;
    io::revocation::Revoked::guard(&io::revocation::Revoked, std::sync::Arc<_>) ->
    std::sync::Arc<_>; io::revocation::Revoked::new(&[_]) -> io::revocation::Revoked;
}

closed_enums! {
    io::pkcs11::LoginError { Module { 0: _ }, Tokens { 0: usize }, WrongPin, PinBlocked, Token { 0:
    _ } }
}

implements! {
    [Clone + Debug + Send + Sync] io::revocation::Revoked; [Debug + Send + Sync]
    io::pkcs11::LoginError;
}

paths! {
    io::durable { create_directory, publish, publish_new, remove, rename, replace, stage, sync }
    io::https { client, system_roots, tls } io::pkcs11 { LoginError, login } io::revocation {
    Revoked }
}
