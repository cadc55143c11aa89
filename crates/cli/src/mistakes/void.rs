//! `banyan person void`: cancels a registration that was made in error, with a second officer.

use banyan_wire::v1::{self, DocumentKind, LegalBasis, command::Kind};
use clap::Args;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{Faults, whose};
use crate::shell::output::note;
use crate::shell::paper::Form;
use crate::shell::write::Filing;

#[derive(Debug, Args)]
pub(crate) struct Void {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    /// Brief reason, stored in the record's history
    #[arg(long, value_name = "WORDS")]
    reason: String,
    #[command(flatten)]
    step: Step,
    #[command(flatten)]
    filing: Filing,
}

// Shared with `import --undo`.
#[derive(Debug, Args)]
pub(crate) struct Step {
    /// As a second officer, of the centre: carry out the request to void
    ///
    /// From feature level 4, undoing an import also approves that the same persons are registered
    /// under their PINs again. Any other record returns only if two officers take back its voiding
    /// with `person revert`.
    #[arg(long)]
    pub(crate) approve: bool,
    /// Withdraw or decline the request to void
    #[arg(long, conflicts_with = "approve")]
    pub(crate) withdraw: bool,
}

impl Step {
    pub(crate) fn command(&self, record: v1::VoidRecord) -> (Form, Kind) {
        let (document, kind): (_, fn(_) -> Kind) = match (self.approve, self.withdraw) {
            (true, _) => (DocumentKind::AuthorityDecision, Kind::ConfirmVoid),
            (_, true) => (DocumentKind::UpdateForm, Kind::WithdrawVoid),
            _ => (DocumentKind::UpdateForm, Kind::RequestVoid),
        };
        ((LegalBasis::Correction, document), kind(Box::new(record)))
    }

    pub(crate) fn is_request(&self) -> bool {
        !self.approve && !self.withdraw
    }
}

pub(crate) async fn run(global: &Global, void: Void) -> Result<Exit, Failure> {
    let record = v1::VoidRecord {
        pin: whose(&void.pin)?,
        reason: void.reason,
        import_id: String::new(),
    };
    let (paper, kind) = void.step.command(record);
    let is_pending = void.step.is_request() && !void.filing.write.dry_run;
    let exit = void
        .filing
        .send(global, paper, kind, Faults::default())
        .await?;
    if is_pending && !global.json {
        note(
            "The record stays valid until another officer, of the centre, repeats this with --approve.",
        );
    }
    Ok(exit)
}
