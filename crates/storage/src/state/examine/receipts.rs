//! Integrity of receipts and direct outcomes: an accepted one leads to the effect that it reports.

use banyan_domain::{CommandName, Verdict, View as _, ViewFault};
use banyan_wire::record::decode_receipt;

use super::{Invariant, Run};
use crate::state::records::Records;
use crate::state::schema::Family;
use crate::state::schema::directory::{DIRECT_OUTCOME, RECEIPT};
use crate::state::view::{StateView, fault};

impl<S: Records> StateView<S> {
    pub(super) fn examine_receipts(&self, run: &mut Run<'_>) -> Result<(), ViewFault> {
        let visit = |key: &[u8], value: &[u8]| {
            let receipt = decode_receipt(value).map_err(fault)?;
            let fits = |made: CommandName| made.is_queueable() && made == receipt.kind;
            let is_sound = match receipt.stored.verdict {
                Verdict::Accepted {
                    person, version, ..
                } => self
                    .version_at(person, version)?
                    .is_some_and(|it| fits(it.provenance.command)),
                Verdict::Stayed { made, .. } => {
                    fits(CommandName::NotifyStay)
                        && self.short_stay(made.person, made.stay)?.is_some()
                }
                Verdict::Rejected { .. } => key.starts_with(&[RECEIPT]),
                _ => false,
            };
            if !is_sound {
                let what = "a tracking number leads to no version or stay of its command";
                run.found.breach(Invariant::DirectoryIsIndexed, None, what);
            }
            Ok(run.step())
        };
        self.records
            .scan(Family::Indexes, &[RECEIPT], &[DIRECT_OUTCOME + 1], visit)?;
        Ok(())
    }
}
