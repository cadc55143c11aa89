//! `banyan cluster revoke`: revokes certificates and document keys through the log, and checks
//! where that is in force.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use banyan_client::CallError;
use banyan_operator::cluster::access::reason;
use banyan_pki::{ABIS, Directory, Revoked};
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, MemberStatus, Revocations, RevokedDocumentKey};
use clap::Args;
use futures::future::join_all;
use schemars::JsonSchema;
use serde::Serialize;

use super::leader::leader_status;
use super::pki::document_key::refuse_unknown;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::session::{Session, Usual};

/// How long a node that responds gets to apply the entries.
const APPLY_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Debug, Args)]
pub(crate) struct Revoke {
    /// Nodes or principals; without any, only what the directory has already revoked is sent
    #[arg(value_name = "NAME")]
    names: Vec<String>,
    /// Revoke only the certificates that `pki renew` has replaced
    #[arg(long, requires = "names")]
    superseded: bool,
    /// Revoke this document key, and replace it in the directory if it is in use
    #[arg(long, value_name = "KEY_ID")]
    document_key: Vec<String>,
    /// Directory created by `pki init`, or one with the crl.pem of your own CAs
    #[arg(long, value_name = "DIRECTORY")]
    dir: PathBuf,
    /// Only show what would be revoked
    #[arg(long)]
    dry_run: bool,
}

#[derive(Default, Serialize, JsonSchema)]
pub(crate) struct Shape {
    dry_run: bool,
    /// The number of certificates that the cluster had not revoked before.
    certificates: usize,
    /// The document keys that it had not revoked before.
    document_keys: Vec<String>,
    /// Whether the directory got a new document key, which the nodes need in order to sign.
    new_document_key: bool,
    /// The parts of the directory's crl.pem that were not sent, each with the reason.
    left_out: Vec<String>,
    /// The nodes that have confirmed the revocations.
    in_force: Vec<String>,
    /// The nodes whose own certificates are revoked.
    cut_off: Vec<String>,
    /// The cause for each other node. It learns the revocations when it next reaches a voter.
    unconfirmed: BTreeMap<String, String>,
}

impl Revoke {
    pub(super) async fn run(&self, global: &Global) -> Result<Exit, Failure> {
        let mut shape = Shape {
            dry_run: self.dry_run,
            ..Shape::default()
        };
        let planned = self.update_directory(true, &mut shape)?;
        let session = Session::open_for(global, Usual::Operator, &self.dir)?;
        let checked = async {
            let members = leader_status(&session).await?.members;
            Ok::<_, Failure>((members, add(&session, &planned, true).await?))
        };
        let (members, new) = checked.await.map_err(offline_advice)?;
        shape.certificates = new.certificates.len();
        shape.document_keys = new.document_keys.iter().map(|it| it.id.clone()).collect();
        shape.cut_off = self.check_cut_off(&session, &members, &new).await?;
        if !self.dry_run {
            let wanted = self.update_directory(false, &mut shape)?;
            add(&session, &wanted, false).await.map_err(|failure| {
                let advice = "The directory has the revocations, but the cluster may not. Run the command again.";
                failure.with_advice(advice)
            })?;
            self.confirm(&session, &members, &wanted, &mut shape).await;
        }
        global.output().answer(&shape, || self.text(&shape));
        Ok(
            match shape.unconfirmed.is_empty() && shape.left_out.is_empty() {
                true => Exit::Done,
                false => Exit::Partial,
            },
        )
    }

    /// Adds the names and keys to the directory's files. Returns all that those then revoke.
    fn update_directory(&self, dry_run: bool, shape: &mut Shape) -> Result<Revocations, Failure> {
        if self.names.iter().any(|it| it == ABIS) {
            let text = "nodes check the matcher's certificate only against their crl.pem";
            return Err(Failure::usage(text).with_next("banyan pki revoke abis --dir DIRECTORY"));
        }
        let directory = Directory::open(&self.dir, dry_run)?;
        let certificates = match self.names.is_empty() {
            true => Vec::new(),
            false => directory.revoke_for_cluster(&self.names, self.superseded)?,
        };
        if self.superseded && certificates.is_empty() {
            let text = "these names have no certificate that a renewal has replaced";
            return Err(Failure::new(Exit::NotFound, text));
        }
        if !self.document_key.is_empty() {
            let keys = directory.document_key(false, &self.document_key)?;
            refuse_unknown(&keys)?;
            shape.new_document_key = keys.is_new;
        }
        let found = directory.revocations(&certificates)?;
        shape.left_out = left_out(&found);
        let mut all = found.permanent;
        // A dry run has not written these.
        let key = |id: &String| RevokedDocumentKey {
            id: id.clone(),
            revoked_ms: 0,
        };
        all.document_keys.extend(self.document_key.iter().map(key));
        let all = all.without(&Revocations::default());
        if all.is_empty() {
            let mut lines = vec![format!("{} has nothing to revoke", self.dir.display())];
            lines.extend(shape.left_out.iter().map(|it| format!("left out: {it}")));
            return Err(Failure::new(Exit::NotFound, lines.join("; ")));
        }
        Ok(all)
    }

    /// Returns the nodes that use one of the certificates. A revocation cannot be taken back, so
    /// this refuses to cut off a node that was not named, or so many voters that the cluster stops.
    async fn check_cut_off(
        &self,
        session: &Session,
        members: &[MemberStatus],
        new: &Revocations,
    ) -> Result<Vec<String>, Failure> {
        let checks = join_all(members.iter().map(|it| check(session, it, new))).await;
        let mut cut_off = Vec::new();
        for (member, checked) in members.iter().zip(checks) {
            let is_named = !self.superseded && self.names.contains(&member.node);
            // A node that does not respond is listed as unconfirmed afterwards.
            if checked.map_or(is_named, |it| it.includes_own_certificate) {
                cut_off.push(member);
            }
        }
        let is_voter = |member: &MemberStatus| member.membership == "voter";
        let voters = members.iter().filter(|it| is_voter(it)).count();
        let lost = cut_off.iter().filter(|it| is_voter(it)).count();
        let names = Vec::from_iter(cut_off.iter().map(|it| it.node.clone()));
        let effect = if 2 * lost >= voters {
            "the cluster would stop"
        } else if self.superseded && names.iter().any(|it| self.names.contains(it)) {
            "a node would be cut off"
        } else {
            return Ok(names);
        };
        let text = format!(
            "these certificates are still in use on {}, so {effect}",
            names.join(", ")
        );
        Err(Failure::usage(text).with_advice(
            "Nothing was changed. Install renewed certificates on those nodes first, then revoke with --superseded.",
        ))
    }

    async fn confirm(
        &self,
        session: &Session,
        members: &[MemberStatus],
        wanted: &Revocations,
        shape: &mut Shape,
    ) {
        let until = Instant::now() + APPLY_TIMEOUT;
        let standing = async |member| loop {
            match check(session, member, wanted).await {
                Ok(it) if it.includes_own_certificate => return Standing::CutOff,
                Ok(it) if it.enforces_all => return Standing::InForce,
                Ok(_) if Instant::now() < until => tokio::time::sleep(POLL_INTERVAL).await,
                Ok(_) => return Standing::Unconfirmed("it has not received them".to_owned()),
                Err(error) => return Standing::Unconfirmed(reason(&error)),
            }
        };
        let others = Vec::from_iter(
            members
                .iter()
                .filter(|it| !shape.cut_off.contains(&it.node)),
        );
        let standings = join_all(others.iter().map(|it| standing(it))).await;
        for (member, standing) in others.into_iter().zip(standings) {
            let node = member.node.clone();
            match standing {
                Standing::InForce => shape.in_force.push(node),
                Standing::CutOff => shape.cut_off.push(node),
                Standing::Unconfirmed(cause) => drop(shape.unconfirmed.insert(node, cause)),
            }
        }
    }

    fn text(&self, shape: &Shape) -> String {
        let (certificates, keys) = (shape.certificates, shape.document_keys.len());
        let what = format!("{certificates} certificate(s) and {keys} document key(s)");
        let mut lines = vec![match (certificates + keys, shape.dry_run) {
            (0, _) => "The cluster had already revoked all of these.".to_owned(),
            (_, true) => format!("Would revoke {what}, permanently. Nothing was changed."),
            (_, false) => format!("Revoked {what}."),
        }];
        if !shape.dry_run {
            lines.push(format!("In force on {} node(s).", shape.in_force.len()));
        }
        lines.extend(shape.left_out.iter().map(|it| format!("Left out: {it}.")));
        for (node, cause) in &shape.unconfirmed {
            lines.push(format!("Not confirmed by {node}: {cause}"));
        }
        if !shape.unconfirmed.is_empty() {
            lines.push("Such a node learns the revocations when it next reaches a voter.".into());
        }
        if !shape.cut_off.is_empty() {
            lines.push(format!(
                "Cut off until renewed or removed: {}. If you run banyan-abis, give it the new crl.pem.",
                shape.cut_off.join(", ")
            ));
        }
        if shape.new_document_key && !shape.dry_run {
            lines.push(format!(
                "No document can be issued until the nodes have the new key in {}. Run `banyan deploy apply`, or copy the files.",
                self.dir.display()
            ));
        }
        lines.join("\n")
    }
}

enum Standing {
    InForce,
    CutOff,
    Unconfirmed(String),
}

fn left_out(found: &Revoked) -> Vec<String> {
    let unknown = |issuer| {
        format!("the list of `{issuer}`, because no *-ca.pem in the directory has that CA")
    };
    let mut parts = Vec::from_iter(found.unknown_issuers.iter().map(unknown));
    if found.on_hold > 0 {
        parts.push(format!(
            "{} certificate(s) on hold, which only a node with this crl.pem refuses",
            found.on_hold
        ));
    }
    parts
}

/// Names the other way, for a cluster that has no leader or is below feature level 5.
fn offline_advice(failure: Failure) -> Failure {
    let is = |code: Code| failure.code.as_deref() == Some(code.label());
    if failure.exit == Exit::Unavailable || is(Code::MethodUnknown) || is(Code::FeatureNotEnabled) {
        return failure.with_advice(
            "Nothing was revoked. This command needs a leader and a finalized upgrade. Without them, run `banyan pki revoke` and install crl.pem on every node.",
        );
    }
    failure
}

/// Returns the entries that were new to the cluster.
async fn add(session: &Session, all: &Revocations, dry_run: bool) -> Result<Revocations, Failure> {
    let mut added = Revocations::default();
    for page in all.pages() {
        let request = v1::AddRevocationsRequest {
            revocations: Some(page),
            dry_run,
        };
        let read = session
            .client
            .add_revocations(session.any_node()?, &request)
            .await?;
        added.add(&read.answer.added.unwrap_or_default());
    }
    Ok(added)
}

async fn check(
    session: &Session,
    member: &MemberStatus,
    all: &Revocations,
) -> Result<v1::CheckRevocationsResponse, CallError> {
    let endpoint = match session.nodes.contains(&member.node) {
        true => member.node.clone(),
        false => member.client_endpoint.clone(),
    };
    let mut result = v1::CheckRevocationsResponse {
        enforces_all: true,
        includes_own_certificate: false,
    };
    for page in all.pages() {
        let request = v1::CheckRevocationsRequest {
            revocations: Some(page),
        };
        let answer = session
            .client
            .check_revocations(&endpoint, &request)
            .await?
            .answer;
        result.enforces_all &= answer.enforces_all;
        result.includes_own_certificate |= answer.includes_own_certificate;
    }
    Ok(result)
}
