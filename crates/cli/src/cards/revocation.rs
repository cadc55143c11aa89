//! `banyan card revoke-signer`.

use std::path::{Path, PathBuf};

use banyan_card::{SignerError, identify_signer};
use banyan_domain::cards::SignerId;
use banyan_issuance::requests;
use banyan_wire::v1::{self, CardState};
use clap::Args;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::note;
use crate::shell::session::{Session, Usual};
use crate::shell::write::Filing;

/// Counting stops here, because each listed card is a logged access and delays the revocation.
const COUNTED_MAX: u32 = 1_000;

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
            .id),
    }
}

/// A signer to revoke.
struct Target {
    id: String,
    /// Known only from a certificate.
    key_id: Option<String>,
}

fn targets(arguments: &RevokeSigner) -> Result<Vec<Target>, Failure> {
    let (mut targets, csca) = (Vec::new(), arguments.csca.as_deref());
    for signer in &arguments.signers {
        if let (None, Ok(id)) = (csca, SignerId::parse(signer)) {
            let id = id.to_string();
            targets.push(Target { id, key_id: None });
            continue;
        }
        let found = identify_signer(Path::new(signer), csca, &arguments.crl).map_err(unreadable)?;
        if csca.is_none() || found.is_listed {
            let (id, key_id) = (found.id, Some(found.key_id));
            targets.push(Target { id, key_id });
        } else {
            note(&format!("Skipped {signer:?}: --crl does not name it."));
        }
    }
    if targets.is_empty() {
        return Err(Failure::usage("--crl names none of these certificates"));
    }
    Ok(targets)
}

/// The first files that record a signer, in the given states or else in any.
async fn cards_of(
    session: &Session,
    id: &str,
    states: &[CardState],
    limit: u32,
) -> Result<v1::ListCardsResponse, Failure> {
    let request = v1::ListCardsRequest {
        signer: id.to_owned(),
        states: states.iter().map(|state| (*state).into()).collect(),
        limit,
        consistency: requests::linearizable(),
        purpose: "signer revocation".to_owned(),
        ..Default::default()
    };
    let listed = Box::pin(session.client.list_cards(None, request)).await?;
    Ok(listed.answer)
}

/// The registry accepts any id, so only a card shows that one was typed correctly.
async fn require_known(session: &Session, id: &str) -> Result<(), Failure> {
    let page = cards_of(session, id, &[], 1).await?;
    // A registry that records no signers refuses the revocation itself.
    if page.records_signers && page.cards.is_empty() && page.cursor.is_empty() {
        let message = format!("no card records the signer {id}, so nothing was revoked");
        return Err(Failure::usage(message).with_advice(
            "Check the id with `banyan card get`, or give the signer's certificate.",
        ));
    }
    Ok(())
}

/// Says how many cards a revocation invalidates. A failure to count must not prevent it.
async fn effect(session: &Session, id: &str) -> String {
    use CardState::{Active, Held, Printing, Produced};
    let states = [Printing, Produced, Active, Held];
    let Ok(page) = cards_of(session, id, &states, COUNTED_MAX).await else {
        return "its cards could not be counted".to_owned();
    };
    if page.cards.iter().any(|card| card.signer_revoked) {
        return "its cards were already invalid".to_owned();
    }
    let bound = if page.cursor.is_empty() {
        ""
    } else {
        "at least "
    };
    let count = page.cards.len();
    let plural = if count == 1 { "" } else { "s" };
    format!("revoking it invalidates {bound}{count} card{plural}")
}

pub(super) async fn revoke(global: &Global, arguments: &RevokeSigner) -> Result<Exit, Failure> {
    let targets = targets(arguments)?;
    let session = Session::open(global, Usual::Nobody)?;
    let (mut settings, mut notes) = (v1::ConfigureCards::default(), Vec::new());
    for Target { id, key_id } in targets {
        if key_id.is_none() {
            require_known(&session, &id).await?;
            notes.push(format!(
                "{id} names one certificate. To bar its key too, revoke the certificate's file."
            ));
        }
        let effect = effect(&session, &id).await;
        notes.push(format!(
            "Signer {id}: {effect}. To see them: banyan card list --signer {id}"
        ));
        settings.revoked_signers.push(id);
        settings.revoked_signers.extend(key_id);
    }
    let exit = Box::pin(super::steps::configure(global, &arguments.filing, settings)).await?;
    if exit == Exit::Done {
        for text in &notes {
            note(text);
        }
        note(NOT_COVERED);
    }
    Ok(exit)
}
