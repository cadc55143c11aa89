//! What every write says about its paper: the office, the law and the document.

use banyan_wire::v1::{self, DocumentKind, LegalBasis, command::Kind};
use clap::Args;

use crate::shell::input::Faults;

/// Arguments of a write that rests on a document.
#[derive(Debug, Args)]
pub(crate) struct Paper {
    /// Code of the office making the entry [default: yours in the directory]
    #[arg(long, value_name = "CODE", env = "BANYAN_OFFICE")]
    office: Option<String>,
    /// Number of the source document (certificate, extract or decision)
    #[arg(long, value_name = "NUMBER")]
    document: String,
    /// Issue date of the source document
    #[arg(long, value_name = "DATE")]
    issued: Option<String>,
}

/// On which legal basis a document is, and what it is.
pub(crate) type Form = (LegalBasis, DocumentKind);

/// A court's decision, on its own legal basis.
pub(crate) const BY_COURT: Form = (LegalBasis::CourtDecision, DocumentKind::CourtDecision);

/// A declaration about residence, for instance form CT01.
pub(crate) const RESIDENCE: Form = (LegalBasis::Residence, DocumentKind::ResidenceForm);

/// A resolution of the National Assembly, or of its Standing Committee.
pub(crate) const RESOLUTION: Form = (LegalBasis::LocalGovernment, DocumentKind::AuthorityDecision);

/// A decision about the collection of the population, such as the plan of a campaign.
pub(crate) const COLLECTION: Form = (LegalBasis::Collection, DocumentKind::AuthorityDecision);

/// Another document of the civil-status law.
pub(crate) const fn civil(document: DocumentKind) -> Form {
    (LegalBasis::CivilStatus, document)
}

impl Paper {
    /// Whether it says when it was issued.
    pub(crate) fn is_dated(&self) -> bool {
        self.issued.is_some()
    }

    /// The command that the paper carries.
    pub(crate) fn carries(
        &self,
        (basis, document): Form,
        kind: Kind,
        faults: &mut Faults,
    ) -> v1::Command {
        let issued = self.issued.as_deref();
        v1::Command {
            office: self.office.clone().unwrap_or_default(),
            legal_basis: basis.into(),
            document: Some(v1::SourceDocument {
                kind: document.into(),
                number: self.document.clone(),
                issued: issued.and_then(|date| faults.date("--issued", date)),
            }),
            kind: Some(kind),
        }
    }
}
