//! File and network code that several crates need and that is easy to get subtly wrong.
#![deny(missing_docs)]

#[cfg(feature = "blocking")]
pub mod blocking;
#[cfg(feature = "blocking")]
pub mod dns;
pub mod durable;
pub mod expansion;
#[cfg(feature = "https")]
pub mod https;
#[cfg(feature = "blocking")]
pub mod output;
#[cfg(feature = "pem")]
pub mod pem;
#[cfg(feature = "pkcs11")]
pub mod pkcs11;
#[cfg(feature = "progress")]
pub mod progress;
#[cfg(feature = "revocation")]
pub mod revocation;
#[cfg(feature = "tls")]
pub mod tls;
