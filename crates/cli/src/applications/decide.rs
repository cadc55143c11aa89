//! An office's decisions on an application.

use banyan_client::new_key;
use banyan_domain::FindingCode;
use banyan_wire::json::Accepted;
use banyan_wire::json::applications::{Application, ChangedApplication, state};
use banyan_wire::v1::{self, applied_command::Kind};
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use super::Tracked;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::Faults;
use crate::shell::output::put;
use crate::shell::session::{Session, Usual};
use crate::shell::write::{self, Write};

/// An application as the officer has read it.
#[derive(Debug, Args)]
struct Reviewed {
    #[command(flatten)]
    application: Tracked,
    /// The version that `application show` gave; the decision is refused if it has changed since
    #[arg(long, value_name = "NUMBER")]
    expected_version: u32,
}

#[derive(Debug, Args)]
pub(crate) struct Decision {
    #[command(flatten)]
    reviewed: Reviewed,
    /// What is needed, the reason, when to come, or which paper; the applicant reads it
    #[arg(long, value_name = "WORDS")]
    note: String,
    #[command(flatten)]
    write: Write,
}

#[derive(Debug, Args)]
pub(crate) struct Approval {
    #[command(flatten)]
    reviewed: Reviewed,
    /// For a move or a split: confirm the consent of the dwelling's owner and any parents
    #[arg(long)]
    consented: bool,
    /// For a birth: register the child although a similar one is already registered
    #[arg(long)]
    not_duplicate: bool,
    /// Code of the office making the entry [default: yours in the directory]
    #[arg(long, value_name = "CODE", env = "BANYAN_OFFICE")]
    office: Option<String>,
    /// Number of the source document [default: the tracking number]
    #[arg(long, value_name = "NUMBER")]
    document: Option<String>,
    /// Issue date of the source document
    #[arg(long, value_name = "DATE")]
    issued: Option<String>,
    #[command(flatten)]
    write: Write,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Approved {
    #[serde(flatten)]
    accepted: Accepted,
    /// Null if it could not be read after the write.
    application: Option<Application>,
}

impl Decision {
    pub(super) async fn send(
        self,
        global: &Global,
        action: v1::ApplicationAction,
        party: u32,
    ) -> Result<Exit, Failure> {
        let (key, dry_run) = (self.write.key.unwrap_or_else(new_key), self.write.dry_run);
        let request = v1::DecideApplicationRequest {
            idempotency_key: key.as_bytes().to_vec().into(),
            id: self.reviewed.application.id,
            action: action.into(),
            note: self.note,
            expected_version: self.reviewed.expected_version,
            party,
            dry_run,
        };
        let session = Session::open(global, Usual::Nobody)?;
        let decided = session
            .client
            .decide_application(session.node.as_deref(), request);
        let decided = decided
            .await
            .map_err(|error| match error.is_retryable() && !dry_run {
                true => write::to_settle(error.into(), &key),
                false => error.into(),
            });
        let v1::DecideApplicationResponse { application, token } = decided?.answer;
        let it = application.unwrap_or_default();
        let text = match dry_run {
            true => "It would be accepted. Nothing was written.".to_owned(),
            false => format!(
                "Accepted: {} is {}, at version {}.",
                it.id,
                state(it.state()),
                it.version
            ),
        };
        let shape = ChangedApplication::of(Some(it), token.as_ref(), dry_run);
        global.output().answer(&shape, || text);
        Ok(Exit::Done)
    }
}

impl Approval {
    /// Submits the command that the application holds. A retry builds the same command.
    pub(super) async fn send(self, global: &Global) -> Result<Exit, Failure> {
        let mut faults = Faults::default();
        let issued = self.issued.and_then(|it| faults.date("--issued", &it));
        faults.check()?;
        let request = v1::GetApplicationRequest {
            id: self.reviewed.application.id,
            consistency: Some(v1::Consistency {
                level: Some(v1::consistency::Level::Linearizable(v1::Linearizable {})),
                forward: true,
            }),
            ..Default::default()
        };
        let session = Session::open(global, Usual::Nobody)?;
        let found = session
            .client
            .get_application(session.node.as_deref(), request);
        let it = found.await?.answer.application.unwrap_or_default();
        // A retry of an approval only gets its outcome.
        let is_approved = it.state() == v1::ApplicationState::Approved;
        let mut filing = it.filing.unwrap_or_default();
        let may_duplicate = filing.procedure() == v1::Procedure::Birth && !is_approved;
        if let Some(kind) = filing.command.as_mut().and_then(|it| it.kind.as_mut()) {
            if let Some(request) = as_request(kind) {
                *kind = Kind::RequestMove(request);
            }
            match kind {
                // The law's conditions are checked only for a marriage that is registered today.
                Kind::RegisterMarriage(it) => it.date = self.write.day(),
                Kind::RequestMove(it) if it.until.is_none() => it.consented |= self.consented,
                _ => {}
            }
        }
        let document = v1::SourceDocument {
            kind: it.source,
            number: self.document.unwrap_or_else(|| it.id.clone()),
            issued,
        };
        let approval = v1::ApproveApplication {
            id: it.id.clone(),
            expected_version: self.reviewed.expected_version,
            command: filing.command,
            household: filing.household,
        };
        let command = v1::Command {
            office: self.office.unwrap_or_default(),
            legal_basis: it.legal_basis,
            document: Some(document),
            kind: Some(v1::command::Kind::ApproveApplication(approval.into())),
        };
        if may_duplicate && !self.not_duplicate && !self.write.dry_run {
            Box::pin(require_new_child(global, command.clone())).await?;
        }
        Box::pin(submit(global, &self.write, it.id, command)).await
    }
}

/// The child may have been registered at a counter or from an outbox while the application waited.
async fn require_new_child(global: &Global, command: v1::Command) -> Result<(), Failure> {
    let trial = Write {
        dry_run: true,
        key: None,
    };
    let (.., outcome) = write::decide(global, &trial, command).await?;
    let is_duplicate =
        |finding: &v1::Finding| finding.code == FindingCode::PossibleDuplicate.label();
    match outcome.result {
        Some(v1::outcome::Result::Accepted(accepted))
            if accepted.findings.iter().any(is_duplicate) =>
        {
            let failure = Failure::new(Exit::Rejected, "this child seems to be registered already");
            Err(failure.with_advice("Nothing was written. --dry-run shows the similar records. Refuse the application, or add --not-duplicate if it is another child."))
        }
        _ => Ok(()),
    }
}

/// A residence as a move request, the only form in which a ward can register somebody from another
/// area. A request that needs no confirmation completes at once.
fn as_request(kind: &Kind) -> Option<v1::RequestMove> {
    if matches!(kind, Kind::RegisterStay(stay) if stay.absence != 0 || stay.until.is_none()) {
        return None;
    }
    let kind = Some(kind.clone());
    banyan_wire::moves::as_request(&banyan_wire::applications::kind_of(&v1::AppliedCommand {
        kind,
    })?)
}

/// Submits an approval, and says whether it has registered anything yet.
async fn submit(
    global: &Global,
    write: &Write,
    id: String,
    command: v1::Command,
) -> Result<Exit, Failure> {
    let (session, key, outcome) = write::decide(global, write, command).await?;
    let accepted = match &outcome.result {
        Some(v1::outcome::Result::Accepted(it)) if !write.dry_run => it,
        _ => return write::report(global, &session, write, &key, &outcome).await,
    };
    let token = outcome.token.clone();
    let request = v1::GetApplicationRequest {
        id,
        consistency: Some(v1::Consistency {
            level: Some(v1::consistency::Level::Session(v1::Session { token })),
            forward: true,
        }),
        ..Default::default()
    };
    // The write is committed even if this read fails.
    let found = session
        .client
        .get_application(session.node.as_deref(), request);
    let application = found.await.ok().and_then(|it| it.answer.application);
    if global.json {
        global.output().json(&Approved {
            accepted: Accepted::of(&outcome, accepted, write::uuid_of(&key), false),
            application: application.as_ref().map(Application::of),
        });
        return Ok(Exit::Done);
    }
    write::report(global, &session, write, &key, &outcome).await?;
    put(&match application {
        Some(it) if it.state() == v1::ApplicationState::Transferred => format!(
            "{} is transferred. Nothing is registered until the old ward confirms move request {}.",
            it.id, it.r#move
        ),
        Some(it) => format!("{} is {}.", it.id, state(it.state())),
        None => "`banyan application show` says whether the old ward has to confirm.".to_owned(),
    });
    Ok(Exit::Done)
}
