//! An office's decisions on an application.

use banyan_client::new_key;
use banyan_wire::json::applications::{ChangedApplication, state};
use banyan_wire::v1::{self, applied_command::Kind};
use clap::Args;

use super::Tracked;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::Faults;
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
        let mut filing = it.filing.unwrap_or_default();
        match filing.command.as_mut().and_then(|it| it.kind.as_mut()) {
            // The law's conditions are checked only for a marriage that is registered today.
            Some(Kind::RegisterMarriage(it)) => it.date = self.write.day(),
            Some(Kind::RequestMove(it)) => it.consented |= self.consented,
            Some(Kind::RegisterHousehold(it)) => it.consented |= self.consented,
            Some(Kind::JoinHousehold(it)) => it.consented |= self.consented,
            _ => {}
        }
        let document = v1::SourceDocument {
            kind: it.source,
            number: self.document.unwrap_or_else(|| it.id.clone()),
            issued,
        };
        let approval = v1::ApproveApplication {
            id: it.id,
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
        write::submit(global, &self.write, command).await
    }
}
