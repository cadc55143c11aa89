//! Checks the directory's settings for consent before they are proposed. Apply does not repeat
//! this, so that a newer URL parser cannot make an old log entry unreadable.

use std::net::IpAddr;

use banyan_domain::sharing::directory::{Details, DirectoryView as _, Terms};
use banyan_domain::values::reasons;
use banyan_domain::{Command, Envelope, Role};
use banyan_wire::v1::ErrorDetail;
use url::{Host, Url};

use crate::Service;
use crate::pipeline::validation::Faults;

pub(crate) fn require_valid(service: &Service, envelope: &Envelope) -> Result<(), ErrorDetail> {
    let (entry, terms) = match &envelope.command {
        Command::Directory(change) => (&change.entry, &Terms::default()),
        Command::DirectoryWithTerms(change, terms) => (&change.entry, &**terms),
        _ => return Ok(()),
    };
    let before = service.read_local(|view| view.entry(entry.kind(), &entry.id))?;
    let opens_feed = match (&entry.details, before) {
        (Details::Purpose(new), Some(before)) if !new.needs_consent() && new.feed.is_some() => {
            let keeps_terms = matches!(envelope.command, Command::Directory(_));
            let is_limited = if keeps_terms {
                before.terms.customers_only
            } else {
                terms.customers_only
            };
            !is_limited
                && matches!(&before.entry.details, Details::Purpose(old) if old.needs_consent())
        }
        _ => false,
    };
    let mut faults = Faults::default();
    let mut refuse = |is_wrong: bool, reason: banyan_domain::values::FaultReason, field: &str| {
        faults
            .0
            .extend(is_wrong.then(|| reason.at(format!("entry.{field}"))));
    };
    if let Details::Purpose(purpose) = &entry.details
        && purpose.needs_consent()
    {
        refuse(
            purpose.disclosure_delay_days > 0,
            reasons::NEEDS_LAW,
            "purpose.disclosure_delay_days",
        );
        refuse(
            purpose.biometric_identify,
            reasons::NEEDS_LAW,
            "purpose.biometric_identify",
        );
        refuse(
            terms.files_applications,
            reasons::NEEDS_LAW,
            "terms.files_applications",
        );
    }
    refuse(opens_feed, reasons::KEEP_CUSTOMERS, "terms.customers_only");
    let is_agency = entry
        .officer()
        .is_some_and(|officer| officer.role == Role::Agency);
    refuse(
        !is_agency && !terms.redirect_uris.is_empty(),
        reasons::AGENCIES_ONLY,
        "terms.redirect_uris",
    );
    refuse(
        !is_agency && !terms.client_keys.is_empty(),
        reasons::AGENCIES_ONLY,
        "terms.client_keys",
    );
    let are_safe = terms
        .redirect_uris
        .iter()
        .all(|uri| is_redirect_uri(uri.as_str()));
    refuse(!are_safe, reasons::REDIRECT_URI, "terms.redirect_uris");
    let are_public = terms
        .client_keys
        .iter()
        .all(|key| is_public_key(key.as_str()));
    refuse(!are_public, reasons::CLIENT_KEY, "terms.client_keys");
    faults.none(())
}

/// RFC 9700, sections 2.1 and 2.6.
fn is_redirect_uri(text: &str) -> bool {
    let Ok(url) = Url::parse(text) else {
        return false;
    };
    let is_loopback = match url.host() {
        Some(Host::Ipv4(address)) => IpAddr::from(address).is_loopback(),
        Some(Host::Ipv6(address)) => address.is_loopback(),
        _ => false,
    };
    (text.starts_with("https://") || text.starts_with("http://") && is_loopback)
        && !text.contains(['#', '*', ' ', '\\'])
        && url.username().is_empty()
        && url.password().is_none()
}

fn is_public_key(text: &str) -> bool {
    let key: serde_json::Value = serde_json::from_str(text).unwrap_or_default();
    let members: &[&str] = match key["kty"].as_str() {
        Some("EC") => &["crv", "x", "y"],
        Some("RSA") => &["n", "e"],
        Some("OKP") => &["crv", "x"],
        _ => return false,
    };
    let is_secret = ["d", "p", "q", "k"]
        .iter()
        .any(|member| key.get(member).is_some());
    !is_secret && members.iter().all(|member| key[member].is_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_redirect_address_is_encrypted_or_local_and_names_one_place() {
        for good in [
            "https://bank.example/back?x=1",
            "http://127.0.0.1:81/",
            "http://[::1]/a",
        ] {
            assert!(is_redirect_uri(good), "{good}");
        }
        for bad in [
            "http://bank.example/",
            "http://127.0.0.1.example/",
            "http://127.0.0.1@bank.example/",
            "https://bank.example@other.example/",
            "https://*.bank.example/",
            "https://bank.example/#",
            "https:bank.example",
            "javascript:alert(1)",
            "/back",
        ] {
            assert!(!is_redirect_uri(bad), "{bad}");
        }
    }

    #[test]
    fn a_client_key_has_no_secret() {
        assert!(is_public_key(
            r#"{"kty": "OKP", "crv": "Ed25519", "x": "a"}"#
        ));
        for bad in [
            r#"{"kty": "OKP", "crv": "Ed25519", "x": "a", "d": "b"}"#,
            r#"{"kty": "oct", "k": "a"}"#,
            r#"{"kty": "RSA"}"#,
            "[]",
            "{",
        ] {
            assert!(!is_public_key(bad), "{bad}");
        }
    }
}
