//! Citizens declare an absence online, and the centre approves, while the central site is lost.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use banyan_client::{CallError, Client, SubmitOptions, new_key};
use banyan_issuance::requests::linearizable;
use banyan_wire::applications::kind_of;
use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, applied_command, command::Kind};
use futures::future::try_join_all;
use tokio::net::TcpStream;
use tokio_util::sync::CancellationToken;

use super::{Places, STEP_WITHIN, days_ago};
use crate::cluster::LocalCluster;
use crate::load::history::Pin;
use crate::reports::demo_report::Applications;

/// Half of them apply before the loss, and half as it begins.
const APPLICANTS: usize = 8;
const POLL: Duration = Duration::from_millis(50);

pub(super) struct Applicants {
    centre: Client,
    /// A central node's client port.
    central: String,
    all: Vec<Applicant>,
    report: Applications,
}

struct Applicant {
    client: Client,
    pin: String,
    command: v1::AppliedCommand,
    /// The tracking number, once it is filed.
    id: Option<String>,
}

impl Applicants {
    /// Picks persons from the end of `pins` whose absence the counter would register.
    pub(super) async fn prepare(
        cluster: &LocalCluster,
        places: &Places,
        pins: &[Pin],
    ) -> Result<Self> {
        let voters = Vec::from_iter(cluster.topology().voters());
        let central = voters.iter().find(|it| it.site() == places.central);
        let mut this = Self {
            centre: cluster.centre_everywhere()?,
            central: central
                .context("the central site has no voter")?
                .client_endpoint(),
            all: Vec::new(),
            report: Applications::default(),
        };
        let options = SubmitOptions {
            dry_run: true,
            ..Default::default()
        };
        for pin in pins.iter().rev().take(APPLICANTS * 8) {
            let command = absence(&pin.0)?;
            let (basis, source) = (v1::LegalBasis::Residence, v1::DocumentKind::ResidenceForm);
            let direct = carrying(basis.into(), source.into(), "CT03", kind_of(&command));
            let tried = this.centre.submit_with(new_key(), direct, &options).await?;
            let Some(v1::outcome::Result::Accepted(person)) = tried.outcome.result else {
                continue;
            };
            let mut applicant = Applicant {
                client: cluster.client_through(&cluster.citizen(person.person_id)?, &voters)?,
                pin: pin.0.clone(),
                command,
                id: None,
            };
            if this.all.len() < APPLICANTS / 2 {
                applicant.file().await?;
            }
            this.all.push(applicant);
            if this.all.len() == APPLICANTS {
                break;
            }
        }
        Ok(this)
    }

    /// Files the rest and approves all as soon as the site is gone, and so through the election.
    pub(super) async fn run(&mut self, stop: &CancellationToken) -> Result<()> {
        let is_down = async || TcpStream::connect(&self.central).await.is_err();
        while !stop.is_cancelled() && !is_down().await {
            tokio::time::sleep(POLL).await;
        }
        let each = self.all.iter_mut().map(async |it| {
            it.file().await?;
            Box::pin(it.approve(&self.centre)).await?;
            anyhow::Ok(u64::from(is_down().await))
        });
        self.report.approved_while_down = try_join_all(each).await?.into_iter().sum();
        Ok(())
    }

    /// Checks at a provincial node that each applicant has one application, and one version by it.
    pub(super) async fn check(self, node: &str) -> Result<Applications> {
        let mut report = Applications {
            approved: self.all.len() as u64,
            ..self.report
        };
        for applicant in &self.all {
            let request = v1::ListApplicationsRequest {
                consistency: linearizable(),
                ..Default::default()
            };
            let filed = applicant
                .client
                .list_applications(None, request)
                .await?
                .answer
                .applications;
            let request = v1::GetHistoryRequest {
                pin: applicant.pin.clone(),
                consistency: linearizable(),
                purpose: "demonstration: applications".to_owned(),
                ..Default::default()
            };
            let versions = self
                .centre
                .get_history(Some(node), request)
                .await?
                .answer
                .versions;
            let documents = versions
                .into_iter()
                .filter_map(|it| it.provenance?.document);
            let effects = documents
                .filter(|it| applicant.id.as_ref() == Some(&it.number))
                .count();
            let is_approved = filed
                .iter()
                .any(|it| it.state() == v1::ApplicationState::Approved);
            report.lost += u64::from(effects == 0 || !is_approved);
            report.doubled += u64::from(effects > 1 || filed.len() > 1);
        }
        Ok(report)
    }
}

impl Applicant {
    async fn file(&mut self) -> Result<()> {
        if self.id.is_some() {
            return Ok(());
        }
        let request = v1::FileApplicationRequest {
            idempotency_key: new_key().as_bytes().to_vec().into(),
            filing: Some(v1::Filing {
                procedure: v1::Procedure::Absence.into(),
                command: Some(self.command.clone()),
                ..Default::default()
            }),
            ..Default::default()
        };
        let filed = settle(|| self.client.file_application(None, request.clone())).await?;
        self.id = filed.answer.application.map(|it| it.id);
        Ok(())
    }

    async fn approve(&self, centre: &Client) -> Result<()> {
        let request = v1::GetApplicationRequest {
            id: self.id.clone().context("no tracking number was returned")?,
            consistency: linearizable(),
            ..Default::default()
        };
        let read = settle(|| centre.get_application(None, request.clone())).await?;
        let it = read
            .answer
            .application
            .context("an application was not found")?;
        let approval = v1::ApproveApplication {
            id: it.id.clone(),
            expected_version: it.version,
            command: it.filing.and_then(|filing| filing.command),
            household: None,
        };
        let kind = Some(Kind::ApproveApplication(approval.into()));
        let (key, command) = (new_key(), carrying(it.legal_basis, it.source, &it.id, kind));
        match settle(|| centre.submit(key, command.clone()))
            .await?
            .outcome
            .result
        {
            Some(v1::outcome::Result::Rejected(it)) => bail!("{} {}", it.code, it.message),
            _ => Ok(()),
        }
    }
}

/// Repeats a call, with its key, until it has a definite result.
async fn settle<T, F>(call: impl Fn() -> F) -> Result<T, CallError>
where
    F: Future<Output = Result<T, CallError>>,
{
    let end = Instant::now() + STEP_WITHIN;
    loop {
        match call().await {
            Err(error) if error.is_retryable() && Instant::now() < end => {}
            result => return result,
        }
        tokio::time::sleep(POLL).await;
    }
}

/// An absence of over a year in Hồ Chí Minh City.
fn absence(pin: &str) -> Result<v1::AppliedCommand> {
    let stay = v1::RegisterStay {
        pin: pin.to_owned(),
        absence: v1::AbsenceCase::Other.into(),
        place: Some(v1::Place {
            province: "79".to_owned(),
            ..Default::default()
        }),
        from: Some(date_to_wire(days_ago(0)?)),
        until: Some(date_to_wire(days_ago(-400)?)),
        host: None,
    };
    Ok(v1::AppliedCommand {
        kind: Some(applied_command::Kind::RegisterStay(stay)),
    })
}

fn carrying(legal_basis: i32, source: i32, number: &str, kind: Option<Kind>) -> v1::Command {
    v1::Command {
        office: "C06".to_owned(),
        legal_basis,
        document: Some(v1::SourceDocument {
            kind: source,
            number: number.to_owned(),
            issued: None,
        }),
        kind,
    }
}
