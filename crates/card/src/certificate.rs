//! The limits that a certificate puts on its key (ICAO 9303 part 12).

use time::{OffsetDateTime, UtcOffset};
use x509_parser::asn1_rs::oid;
use x509_parser::prelude::{ASN1Time, FromDer, X509Certificate};

use crate::SignerError;
use crate::tlv::{GENERALIZED_TIME, descend, elements, tlv};

pub(crate) const USAGE_PERIOD: &[u8] = &oid!(raw 2.5.29.16);
pub(crate) const DOCUMENT_TYPES: &[u8] = &oid!(raw 2.23.136.1.1.6.2);
/// The document code in the MRZ of our cards.
pub(crate) const DOCUMENT_TYPE: &[u8] = b"ID";

/// Formats a time for a message, such as `2020-01-01 00:00:00 UTC`.
pub(crate) fn utc(at: &OffsetDateTime) -> String {
    let at = at.checked_to_offset(UtcOffset::UTC).unwrap_or(*at);
    let (hour, minute, second) = at.to_hms();
    format!("{} {hour:02}:{minute:02}:{second:02} UTC", at.date())
}

pub(crate) fn check_validity(
    certificate: &X509Certificate<'_>,
    at: OffsetDateTime,
) -> Result<(), SignerError> {
    let from = certificate.validity().not_before.to_datetime();
    let until = certificate.validity().not_after.to_datetime();
    (from..=until)
        .contains(&at)
        .then_some(())
        .ok_or(SignerError::Validity { from, until })
}

/// Checks the private key usage period and the document type list, where present.
pub(crate) fn check_usage(
    certificate: &X509Certificate<'_>,
    at: OffsetDateTime,
) -> Result<(), SignerError> {
    if let Some(period) = extension(certificate, USAGE_PERIOD) {
        let [from, until] = usage_period(certificate, period)
            .ok_or(SignerError::Extension("private key usage period"))?;
        if !(from..=until).contains(&at) {
            return Err(SignerError::UsagePeriod { from, until });
        }
    }
    if let Some(list) = extension(certificate, DOCUMENT_TYPES) {
        let list = descend(list, &[0, 1]).ok_or(SignerError::Extension("document type list"))?;
        let types = || elements(list).filter_map(|item| descend(item, &[0]));
        // One letter stands for every code that begins with it.
        if !types().any(|code| !code.is_empty() && DOCUMENT_TYPE.starts_with(code)) {
            let types = types().map(|code| String::from_utf8_lossy(code).into_owned());
            return Err(SignerError::DocumentType(types.collect()));
        }
    }
    Ok(())
}

/// A certificate with an extended key usage serves another purpose, such as TLS or master lists.
pub(crate) fn is_document_signer(certificate: &X509Certificate<'_>) -> bool {
    !certificate.is_ca()
        && certificate
            .key_usage()
            .is_ok_and(|usage| usage.is_none_or(|usage| usage.value.digital_signature()))
        && matches!(certificate.extended_key_usage(), Ok(None))
        && !certificate.iter_extensions().any(|item| {
            item.critical
                && item.parsed_extension().unsupported()
                && ![USAGE_PERIOD, DOCUMENT_TYPES].contains(&item.oid.as_bytes())
        })
}

pub(crate) fn extension<'a>(certificate: &'a X509Certificate<'_>, oid: &[u8]) -> Option<&'a [u8]> {
    let mut all = certificate.iter_extensions();
    Some(all.find(|item| item.oid.as_bytes() == oid)?.value)
}

/// An omitted bound is that of the certificate.
fn usage_period(certificate: &X509Certificate<'_>, value: &[u8]) -> Option<[OffsetDateTime; 2]> {
    let validity = certificate.validity();
    let mut bounds = [validity.not_before, validity.not_after];
    let mut rest = descend(value, &[0])?;
    for (tag, bound) in [0x80, 0x81].into_iter().zip(&mut bounds) {
        if let Some(element) = elements(rest).next().filter(|element| element[0] == tag) {
            let time = tlv(GENERALIZED_TIME, &[descend(element, &[0])?]);
            *bound = ASN1Time::from_der(&time).ok()?.1;
            rest = &rest[element.len()..];
        }
    }
    rest.is_empty()
        .then(|| bounds.map(|bound| bound.to_datetime()))
}
