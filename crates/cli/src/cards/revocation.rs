//! `banyan card revoke-signer`.

use std::path::{Path, PathBuf};

use banyan_card::{SignerError, identify_signer};
use banyan_domain::cards::SignerId;
use banyan_wire::v1;
use clap::Args;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::note;
use crate::shell::write::Filing;

pub(super) const NOT_COVERED: &str = "Cards that record no signer are not covered: imported ones, \
    and those leased below feature level 4 or by a worker before 0.4.0. They have no `signer` in \
    `banyan --json card list --state printing,produced,active,held`. See \"Revoke a signer\" in \
    docs/guides/cards.md.";

#[derive(Debug, Args)]
pub(crate) struct RevokeSigner {
    /// A signer's certificate, or its id as `card get` shows it
    #[arg(value_name = "SIGNER", required = true)]
    signers: Vec<String>,
    /// Revoke only those of the certificates that this revocation list names; may be repeated
    #[arg(long, value_name = "FILE", requires = "csca")]
    crl: Vec<PathBuf>,
    /// CSCA certificates in PEM format, to check the list against
    #[arg(long, value_name = "FILE", requires = "crl")]
    csca: Option<PathBuf>,
    #[command(flatten)]
    filing: Filing,
}

fn unreadable(error: SignerError) -> Failure {
    Failure::because(Exit::Usage, &error)
        .with_advice("Give a signer's certificate or, without --crl, its 16-digit id.")
}

/// The id of a signer that is given by its id or its certificate.
pub(super) fn signer_id(text: &str) -> Result<String, Failure> {
    match SignerId::parse(text) {
        Ok(id) => Ok(id.to_string()),
        Err(_) => Ok(identify_signer(Path::new(text), None, &[])
            .map_err(unreadable)?
            .0),
    }
}

pub(super) async fn revoke(global: &Global, arguments: &RevokeSigner) -> Result<Exit, Failure> {
    let mut settings = v1::ConfigureCards::default();
    for signer in &arguments.signers {
        let (id, is_revoked) = match arguments.csca.as_deref() {
            None => (signer_id(signer)?, true),
            csca => identify_signer(Path::new(signer), csca, &arguments.crl).map_err(unreadable)?,
        };
        if is_revoked {
            settings.revoked_signers.push(id);
        }
    }
    if settings.revoked_signers.is_empty() {
        return Err(Failure::usage("--crl names none of these certificates"));
    }
    let ids = settings.revoked_signers.clone();
    let exit = super::steps::configure(global, &arguments.filing, settings).await?;
    if exit == Exit::Done {
        for id in ids {
            note(&format!(
                "To see the affected cards: banyan card list --signer {id}"
            ));
        }
        note(NOT_COVERED);
    }
    Ok(exit)
}
