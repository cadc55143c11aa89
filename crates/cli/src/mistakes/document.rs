//! `banyan person correct-document`: corrects the number of an entry's source document.

use banyan_wire::v1::{self, DocumentKind, LegalBasis, command::Kind};
use clap::Args;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{Faults, whose};
use crate::shell::write::Filing;

#[derive(Debug, Args)]
pub(crate) struct CorrectDocument {
    /// Personal identification number; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    /// The version that the entry made, as `person history` shows it; 1 for a birth or a form
    #[arg(value_name = "VERSION", value_parser = clap::value_parser!(u32).range(1..))]
    event: u32,
    /// Brief reason, stored in the record's history
    #[arg(long, value_name = "WORDS")]
    reason: String,
    #[command(flatten)]
    filing: Filing,
}

impl CorrectDocument {
    pub(crate) async fn run(self, global: &Global) -> Result<Exit, Failure> {
        let kind = Kind::CorrectDocument(Box::new(v1::CorrectDocument {
            pin: whose(&self.pin)?,
            version: self.event,
            reason: self.reason,
        }));
        // The registry keeps the kind of the entry's document.
        let form = (LegalBasis::Correction, DocumentKind::Other);
        self.filing
            .send(global, form, kind, Faults::default())
            .await
    }
}
