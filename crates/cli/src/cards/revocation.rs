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
    docs/guides/cards.md. Another certificate of the same key is covered only if it has signed \
    at feature level 5, so revoke every certificate of a stolen key.";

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

/// A signer to list or revoke.
#[derive(Default)]
pub(super) struct Target {
    pub(super) id: String,
    /// Known only from a certificate.
    pub(super) key_id: Option<String>,
}

impl Target {
    /// A signer that is given by its id or its certificate.
    pub(super) fn named(text: &str) -> Result<Self, Failure> {
        if let Ok(id) = SignerId::parse(text) {
            let id = id.to_string();
            return Ok(Self { id, key_id: None });
        }
        let found = identify_signer(Path::new(text), None, &[]).map_err(unreadable)?;
        let (id, key_id) = (found.id, Some(found.key_id));
        Ok(Self { id, key_id })
    }

    fn ids(&self) -> impl Iterator<Item = &String> {
        std::iter::once(&self.id).chain(&self.key_id)
    }
}

/// The signers to revoke, each with the argument that names it.
fn targets(arguments: &RevokeSigner) -> Result<Vec<(&str, Target)>, Failure> {
    let (mut targets, csca) = (Vec::new(), arguments.csca.as_deref());
    for signer in &arguments.signers {
        if csca.is_none() {
            targets.push((signer.as_str(), Target::named(signer)?));
            continue;
        }
        let found = identify_signer(Path::new(signer), csca, &arguments.crl).map_err(unreadable)?;
        if found.is_listed {
            let (id, key_id) = (found.id, Some(found.key_id));
            targets.push((signer.as_str(), Target { id, key_id }));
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
    target: &Target,
    states: &[CardState],
    limit: u32,
) -> Result<v1::ListCardsResponse, Failure> {
    let request = v1::ListCardsRequest {
        signer: target.id.clone(),
        signer_key: target.key_id.clone().unwrap_or_default(),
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
async fn require_known(session: &Session, target: &Target) -> Result<(), Failure> {
    let (id, page) = (&target.id, cards_of(session, target, &[], 1).await?);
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
async fn effect(session: &Session, target: &Target) -> String {
    use CardState::{Active, Held, Printing, Produced};
    let states = [Printing, Produced, Active, Held];
    let Ok(page) = cards_of(session, target, &states, COUNTED_MAX).await else {
        return "its cards could not be counted".to_owned();
    };
    let revoked = page.revoked_signers.unwrap_or_default().ids;
    if target.ids().all(|id| revoked.contains(id)) {
        return "its cards were already invalid".to_owned();
    }
    let bound = if page.cursor.is_empty() {
        ""
    } else {
        "at least "
    };
    let count = page.cards.iter().filter(|it| !it.signer_revoked).count();
    let plural = if count == 1 { "" } else { "s" };
    format!("revoking it invalidates {bound}{count} card{plural}")
}

pub(super) async fn revoke(global: &Global, arguments: &RevokeSigner) -> Result<Exit, Failure> {
    let targets = targets(arguments)?;
    let session = Session::open(global, Usual::Nobody)?;
    let (mut settings, mut notes) = (v1::ConfigureCards::default(), Vec::new());
    for (name, target) in targets {
        let id = &target.id;
        if target.key_id.is_none() {
            require_known(&session, &target).await?;
            notes.push(format!(
                "The key of {id} is revoked too if it has leased a card at feature level 5. \
                 Otherwise, revoke the certificate's file."
            ));
        }
        let effect = effect(&session, &target).await;
        notes.push(format!(
            "Signer {id}: {effect}. To see them: banyan card list --signer {name}"
        ));
        settings.revoked_signers.extend(target.ids().cloned());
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
