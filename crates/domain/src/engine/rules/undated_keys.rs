//! Idempotency keys that carry no time. Each is replaced by a dated key before anything else reads
//! it, so outcomes, versions and expiry know only one kind (ADR 0022).

use super::{ApplyContext, apply_dated};
use crate::sharing::directory::{DirectoryKey, DirectoryValue, DirectoryView as _};
use crate::{
    Accepted, Envelope, IdempotencyKey, Mutation, Principal, Rejection, Timestamp, Transition,
    View, ViewFault,
};

/// The key under which the outcome of a request is stored. `None` for a UUIDv4 that is new.
///
/// # Errors
/// The state cannot be read.
pub fn dated_key(
    view: &dyn View,
    principal: &Principal,
    key: IdempotencyKey,
) -> Result<Option<IdempotencyKey>, ViewFault> {
    if key.is_dated() {
        return Ok(Some(key));
    }
    let first_use = view.number(&DirectoryKey::FirstUse(principal.clone(), key))?;
    Ok(first_use.map(|time| derive(Timestamp(time.cast_signed()), key.as_bytes())))
}

pub(crate) fn apply(
    view: &dyn View,
    context: &ApplyContext,
    sent: &Envelope,
) -> Result<Transition, ViewFault> {
    let now = view.counters()?.last_time.max(context.time);
    let now = now.max(view.features()?.time.key_floor);
    let dated = |key, refusal| apply_dated(view, context, sent, key, refusal);
    let remember = |key, number| Mutation::SetDirectory(key, Some(DirectoryValue::Number(number)));

    if sent.key.is_once() {
        let name = DirectoryKey::Registered(sent.key);
        let refusal = view
            .number(&name)?
            .map(|_| Rejection::FormAlreadyRegistered);
        let attempt = [context.position.index, context.ordinal.into()].map(u64::to_be_bytes);
        let mut transition = dated(derive(now, attempt.as_flattened()), refusal)?;
        if let Ok(Accepted::Version(made)) = &transition.outcome.result {
            let registered = remember(name, made.person.get());
            transition.mutations.insert(0, registered);
        }
        return Ok(transition);
    }

    let principal = &sent.actor.principal;
    if let Some(key) = dated_key(view, principal, sent.key)? {
        return dated(key, None);
    }
    let mut transition = dated(derive(now, sent.key.as_bytes()), None)?;
    let is_stored = |it: &Mutation| matches!(it, Mutation::PutOutcome { .. });
    if transition.mutations.iter().any(is_stored) {
        // This outlives the outcome, so that a late retry is refused instead of executed again.
        let first_use = DirectoryKey::FirstUse(principal.clone(), sent.key);
        let first_use = remember(first_use, now.get().cast_unsigned());
        transition.mutations.insert(0, first_use);
    }
    Ok(transition)
}

fn derive(made: Timestamp, from: &[u8]) -> IdempotencyKey {
    let mut bits = [0; 10];
    bits.copy_from_slice(&blake3::hash(from).as_bytes()[..10]);
    IdempotencyKey::new(made, bits)
}
