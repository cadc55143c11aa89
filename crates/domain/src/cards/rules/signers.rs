//! Refuses the work of revoked signers, and keeps their certificates and keys together.

use std::collections::BTreeSet;

use super::writer::Writer;
use crate::ViewFault;
use crate::cards::{
    Card, CardKey, CardRule, CardStep, CardValue, LeaseSigner, SignerId, has_revoked_signer,
    revoked_signers, same_signers, signer_keys,
};
use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;

/// The rule by which a revocation forbids a step on a file, if any.
pub(super) fn gate(
    work: &Work<'_>,
    step: &CardStep,
    card: &Card,
) -> Result<Option<CardRule>, ViewFault> {
    Ok(match step {
        CardStep::Lease {
            signer: Some(signer),
            ..
        } => {
            let revoked = revoked_signers(work.view)?;
            let mut ids = signer.key.iter().chain([&signer.id]);
            ids.any(|it| revoked.contains(it))
                .then_some(CardRule::SignerRevoked)
        }
        CardStep::Produce(_) | CardStep::Deliver => {
            has_revoked_signer(work.view, card)?.then_some(CardRule::SignatureRevoked)
        }
        _ => None,
    })
}

/// Records the key that an accepted lease states for its certificate.
pub(super) fn record_key(
    work: &Work<'_>,
    writer: &mut Writer<'_>,
    step: &CardStep,
) -> Result<(), ViewFault> {
    if let CardStep::Lease {
        signer: Some(LeaseSigner {
            id, key: Some(key), ..
        }),
        ..
    } = *step
    {
        let mut known = signer_keys(work.view)?;
        if known.insert((id, key)) {
            writer.put(CardKey::SignerKeys, CardValue::SignerKeys(known));
        }
    }
    Ok(())
}

pub(super) fn revoke(
    work: &Work<'_>,
    writer: &mut Writer<'_>,
    ids: &BTreeSet<SignerId>,
) -> Result<(), ViewFault> {
    if !ids.is_empty() {
        let mut all = &revoked_signers(work.view)? | ids;
        if work.has(Feature::SignerKeys) {
            all = same_signers(work.view, &all)?;
        }
        writer.put(CardKey::RevokedSigners, CardValue::Signers(all));
    }
    Ok(())
}
