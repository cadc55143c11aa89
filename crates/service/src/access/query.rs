//! What the queries of the access log and the audit trail share.

use std::ops::RangeInclusive;
use std::time::Duration;

use banyan_domain::values::{Fault, reasons};
use banyan_domain::{PersonId, PersonRef, View as _, ViewFault};
use banyan_storage::{ChainError, ReadView};
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;
use tokio::time::Instant;

use super::chains::Chains;
use crate::CallContext;
use crate::pipeline::limiter::Permit;
use crate::pipeline::validation::Faults;

pub(super) const LIMIT_DEFAULT: usize = 100;
pub(super) const LIMIT_MAX: usize = 1_000;
const PAGE_TIME_MAX: Duration = Duration::from_secs(1);

/// When a page ends, even if it is not full.
pub(super) fn page_deadline(context: &CallContext) -> Instant {
    Instant::now() + PAGE_TIME_MAX.min(context.remaining() / 2)
}

/// Admits a query of the access store.
pub(super) fn admit(chains: Chains<'_>, context: &CallContext) -> Result<Permit, ErrorDetail> {
    if !chains.enabled().map_err(unreadable)? {
        return Err(ErrorDetail::new(
            Code::FeatureNotEnabled,
            "access records are collected once the upgrade is finalized",
        ));
    }
    let permit = chains
        .0
        .long_reads
        .take(&context.actor().principal, chains.0.clock.monotonic());
    permit.map_err(|wait| {
        ErrorDetail::new(Code::Overloaded, "too many concurrent queries").with_retry_after(wait)
    })
}

pub(super) fn unreadable(error: ChainError) -> ErrorDetail {
    tracing::error!(%error, "cannot read the access log");
    let detail = |text: &str| ErrorDetail::new(Code::AccessLogUnavailable, text);
    match error {
        ChainError::Corrupt(_) | ChainError::Damaged(..) => {
            detail("part of the access log is damaged").because("access_log_damaged", &[])
        }
        _ => detail("part of the access log cannot be read"),
    }
}

pub(super) fn format_cursor<const N: usize>(words: [u64; N]) -> String {
    words.map(|word| format!("{word:x}")).join("-")
}

pub(super) fn parse_cursor<const N: usize>(faults: &mut Faults, text: &str) -> Option<[u64; N]> {
    let words: Option<Vec<_>> = text
        .splitn(N, '-')
        .map(|it| u64::from_str_radix(it, 16).ok())
        .collect();
    let words = words.and_then(|words| words.try_into().ok());
    if words.is_none() && !text.is_empty() {
        faults.0.push(Fault::new(
            "cursor",
            "must be the cursor of an earlier page",
        ));
    }
    words
}

pub(super) fn parse_times(
    faults: &mut Faults,
    since_ms: i64,
    until_ms: i64,
) -> RangeInclusive<i64> {
    let times = since_ms..=if until_ms == 0 { i64::MAX } else { until_ms };
    if since_ms < 0 || times.is_empty() {
        faults.0.push(Fault::new("since_ms", reasons::TIME_RANGE));
    }
    times
}

pub(crate) fn parse_person(faults: &mut Faults, pin: &str) -> Option<PersonRef> {
    Some(pin)
        .filter(|pin| !pin.is_empty())
        .and_then(|pin| faults.take("pin", PersonRef::parse(pin)))
}

pub(super) fn check_outcome(faults: &mut Faults, outcome: &str, known: &[&str]) {
    if !outcome.is_empty() && !known.contains(&outcome) {
        let rule = format!("must be one of {}", known.join(", "));
        faults.0.push(Fault::new("outcome", rule));
    }
}

pub(crate) fn not_found() -> ErrorDetail {
    ErrorDetail::new(Code::PersonNotFound, "no person has this number")
}

/// A person's PIN, or the record number if there is none.
pub(super) fn number_of(view: &ReadView, person: PersonId) -> Result<String, ViewFault> {
    let pin = view.version(person)?.and_then(|it| it.pin);
    Ok(pin.map_or(PersonRef::Record(person), PersonRef::Pin).text())
}

#[cfg(test)]
mod tests {
    use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};

    use super::*;

    #[test]
    fn a_cursor_round_trips_and_anything_else_is_a_fault() {
        let mut rng = StdRng::seed_from_u64(1);
        for _ in 0..500 {
            let (words, mut faults) = (rng.random::<[u64; 3]>(), Faults::default());
            let mut text = format_cursor(words);
            assert_eq!(parse_cursor(&mut faults, &text), Some(words));
            text.insert(
                rng.random_range(0..=text.len()),
                ['-', 'ễ', ' '][rng.random_range(0..3)],
            );
            assert_eq!(parse_cursor::<3>(&mut faults, &text), None);
            assert_eq!(faults.0.len(), 1);
        }
    }
}
