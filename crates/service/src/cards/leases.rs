//! Makes every new card record its signer, so that revoking the signer covers it.
//!
//! Logs hold leases without one, which must replay, so this is not a replicated rule.

use banyan_domain::cards::CardStep;
use banyan_domain::engine::Feature;
use banyan_domain::{Command, Envelope, View as _, apply};
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;

use crate::Service;
use crate::pipeline::commands::submit::{is_new, next_place};

/// Refuses a lease that names no signer, once the cluster records signers. A retry, or a lease that
/// is refused anyway, gets its usual outcome.
pub(crate) fn require_signer(service: &Service, envelope: &Envelope) -> Result<(), ErrorDetail> {
    let Command::Card(command) = &envelope.command else {
        return Ok(());
    };
    if !matches!(command.step, CardStep::Lease { signer: None, .. }) {
        return Ok(());
    }
    let is_refused = service.read_local(|view| {
        Ok(Feature::CardSigners.is_on(view.features()?)
            && is_new(&apply(view, &next_place(service, view)?, envelope)?.outcome))
    })?;
    if !is_refused {
        return Ok(());
    }
    let text = "the lease names no signer; upgrade the worker";
    Err(ErrorDetail::new(Code::CardRefused, text).because("card.signer_unnamed", &[]))
}
