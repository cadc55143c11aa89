//! Carries revoked certificates and document keys into the kept history.

use banyan_consensus::stored_facts;
use banyan_domain::ViewFault;
use banyan_domain::engine::Feature;
use banyan_storage::ReadView;
use banyan_wire::backup::RestoredState;
use banyan_wire::internal_v1::{ClusterFacts, log_payload::Kind};
use banyan_wire::v1::Revocations;

use crate::error::{Result, local};
use crate::succession::ledger::Ledger;

pub(super) fn of(view: &ReadView) -> std::result::Result<Revocations, ViewFault> {
    let facts = stored_facts(&view.membership()?.unwrap_or_default());
    let facts = facts.map_err(|error| ViewFault::Unreadable(error.to_string()))?;
    Ok(facts.revoked.unwrap_or_default())
}

/// Returns the reason if they cannot be carried.
pub(super) async fn carry(
    revoked: &Revocations,
    ledger: &mut Ledger<'_>,
    report: &mut RestoredState,
) -> Result<Option<String>> {
    let new = revoked.without(&of(&ledger.view()?).map_err(local)?);
    if new.is_empty() {
        return Ok(None);
    }
    let line = format!(
        "revoked: {} certificate(s), {} document key(s)",
        new.certificates.len(),
        new.document_keys.len()
    );
    // A log below level 5 may reach nodes of 0.4.0, which would drop the entries. A restored state
    // reaches all nodes as a snapshot, so it takes them at any level.
    if ledger.keeps_level && !Feature::Revocations.is_on(ledger.features()?) {
        let advice = "finalize the upgrade, then run `banyan cluster revoke`";
        return Ok(Some(format!("cannot carry forward \"{line}\": {advice}")));
    }
    for page in new.pages() {
        let update = ClusterFacts {
            revoked: Some(page),
            ..ClusterFacts::default()
        };
        ledger.write(Kind::Facts(update)).await?;
    }
    report.carried_forward.push(line);
    Ok(None)
}
