//! A card office for the demo, tests and benchmarks: enrols applicants and delivers their cards.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Result, anyhow};
use banyan_card::authority;
use banyan_client::{Client, Options, new_key};
use banyan_issuance::images;
use banyan_issuance::requests::{self, CARD_FILE, step};
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, CardGround, CardState, CardStep};
use futures::future::{BoxFuture, try_join_all};

use crate::cluster::{LocalCluster, access};

/// The office code of every step.
pub const OFFICE: &str = "C06";

/// Creates a development CSCA and a signer, and returns the signer's certificate.
///
/// # Errors
/// The files cannot be written.
pub fn new_signer(directory: &Path) -> Result<PathBuf> {
    authority::init(directory)?;
    authority::issue_signer(directory, "ds-1", None)?;
    Ok(directory.join("ds-1.pem"))
}

/// Two officers of the centre: one captures, the other approves.
pub struct CardOffice {
    pub officer: Client,
    reviewer: Client,
    /// Uploaded for every applicant. Each file stores its own encrypted copies.
    pub images: Vec<v1::CardImage>,
}

impl CardOffice {
    /// # Errors
    /// The cluster's certificates cannot be read.
    pub fn of(cluster: &LocalCluster) -> Result<Self> {
        // On a busy machine, an upload outlasts the short tries of a drill and would never finish.
        let options = Options {
            deadline: Duration::from_secs(180),
            try_timeout: Duration::from_secs(30),
            ..access::call_options()
        };
        let nodes = Vec::from_iter(cluster.topology().nodes());
        Ok(Self {
            officer: cluster.client_with(&cluster.centre_name(), &nodes, options.clone())?,
            reviewer: cluster.client_with(&cluster.reviewer_name(), &nodes, options)?,
            images: images::generated(1),
        })
    }

    /// Takes an application through to approval. Returns false if the person is not eligible.
    pub fn enrol<'a>(&'a self, pin: &'a str) -> BoxFuture<'a, Result<bool>> {
        Box::pin(async move {
            let is_eligible = self.capture(pin, &self.images).await?;
            if is_eligible {
                self.review(step(pin, CardStep::Approve)).await?;
            }
            Ok(is_eligible)
        })
    }

    /// Takes a step as the second officer.
    pub fn review(&self, step: v1::CardCommand) -> BoxFuture<'_, Result<v1::CardOutcome>> {
        Box::pin(async move { submit(&self.reviewer, step).await?.map_err(unexpected) })
    }

    /// Like [`Self::enrol`], but stops before the approval.
    pub fn capture<'a>(
        &'a self,
        pin: &'a str,
        images: &'a [v1::CardImage],
    ) -> BoxFuture<'a, Result<bool>> {
        Box::pin(async move {
            let apply = v1::CardCommand {
                ground: CardGround::FirstIssue.into(),
                ..step(pin, CardStep::Apply)
            };
            let card = match submit(&self.officer, apply).await? {
                Err(rejected) if rejected.code == Code::CardRefused.label() => return Ok(false),
                outcome => outcome.map_err(unexpected)?.card,
            };
            images::upload(&self.officer, None, card, 1, images).await?;
            let capture = v1::CardCommand {
                card,
                capture: Some(images::capture(1, images)),
                ..step(pin, CardStep::Capture)
            };
            for step in [capture, step(pin, CardStep::Check)] {
                submit(&self.officer, step).await?.map_err(unexpected)?;
            }
            Ok(true)
        })
    }

    /// Delivers every produced card. Returns each PIN with the acknowledged outcome.
    pub fn deliver(&self) -> BoxFuture<'_, Result<Vec<(String, v1::CardOutcome)>>> {
        Box::pin(async move {
            let mut request = v1::ListCardsRequest {
                states: vec![CardState::Produced.into()],
                limit: 64,
                consistency: requests::linearizable(),
                ..Default::default()
            };
            let mut delivered = Vec::new();
            loop {
                let page = self.officer.list_cards(None, request.clone()).await?.answer;
                let deliveries = page.cards.into_iter().map(|card| async move {
                    let deliver = v1::CardCommand {
                        serial: card.serial,
                        ..step(&card.pin, CardStep::Deliver)
                    };
                    let outcome = submit(&self.officer, deliver).await?.map_err(unexpected)?;
                    anyhow::Ok((card.pin, outcome))
                });
                delivered.extend(try_join_all(deliveries).await?);
                if page.cursor.is_empty() {
                    return Ok(delivered);
                }
                request.cursor = page.cursor;
            }
        })
    }
}

async fn submit(
    client: &Client,
    step: v1::CardCommand,
) -> Result<Result<v1::CardOutcome, v1::Rejected>> {
    let command = requests::command(OFFICE, CARD_FILE, step);
    Ok(requests::accepted(
        client.submit(new_key(), command).await?.outcome,
    ))
}

fn unexpected(rejected: v1::Rejected) -> anyhow::Error {
    anyhow!("{}: {}", rejected.code, rejected.message)
}
