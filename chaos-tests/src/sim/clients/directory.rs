//! Suspensions and correction requests, racing the other clients' moves, merges and deaths.

use std::time::Duration;

use banyan_domain::sharing::directory::{DirectoryView, EntryId, EntryKind};
use banyan_domain::{Accepted, PersonId, Rejection, ViewFault};
use banyan_wire::v1::{self, DocumentKind, LegalBasis, command::Kind};
use openraft_rt::AsyncRuntime as _;
use rand::RngExt as _;

use super::Client;
use crate::sim::runtime::{Simulated, now};

pub(super) const ORGANISATION: &str = "finance";

/// The number of a person's latest correction request or, without one, the organisation's version.
pub(in crate::sim) fn latest(
    view: &impl DirectoryView,
    person: Option<PersonId>,
) -> Result<u32, ViewFault> {
    Ok(match (person, EntryId::new(ORGANISATION)) {
        (Some(person), _) => view.correction(person, None)?.map_or(0, |it| it.number),
        (None, Ok(id)) => view
            .entry(EntryKind::Organisation, &id)?
            .map_or(0, |it| it.version.get()),
        (None, Err(_)) => 0,
    })
}

impl Client {
    pub(super) async fn run_directory(mut self, until: Duration) {
        let mut version = 0;
        while now() < until {
            let entry = v1::DirectoryEntry {
                id: ORGANISATION.into(),
                suspended: self.rng.random(),
                organisation: Some(v1::Organisation {
                    title: "Finance".into(),
                    purposes: Vec::new(),
                }),
                ..Default::default()
            };
            let change = Kind::ChangeDirectory(Box::new(v1::ChangeDirectory {
                entry: Some(entry),
                expected_version: version,
                ..Default::default()
            }));
            version = self
                .file(LegalBasis::LocalGovernment, change)
                .await
                .unwrap_or(version);
            self.request_correction().await;
            self.save_drafts().await;
            self.attach_scan().await;
            if self.rng.random_bool(0.3) {
                self.use_approval_twice().await;
            }
            let requested = self.request_move().await;
            Simulated::sleep(Duration::from_secs(1)).await;
            if let Some(message) = requested {
                self.answer_move(message).await;
            }
        }
    }

    async fn request_correction(&mut self) -> Option<u32> {
        let pin = self.draw()?.1.as_str().to_owned();
        let request = Kind::RequestCorrection(Box::new(v1::RequestCorrection {
            pin: pin.clone(),
            text: "Wrong date".into(),
        }));
        let number = self.file(LegalBasis::Correction, request).await?;
        // The others stay open.
        self.rng.random_bool(0.7).then_some(())?;
        let resolve = Kind::ResolveCorrection(Box::new(v1::ResolveCorrection {
            pin,
            number,
            upheld: true,
            reply: "Corrected".into(),
        }));
        self.file(LegalBasis::Correction, resolve).await
    }

    /// Returns the current version or number, if the outcome gives it.
    pub(super) async fn file(&mut self, basis: LegalBasis, kind: Kind) -> Option<u32> {
        let command = v1::Command {
            office: "C06".into(),
            legal_basis: basis.into(),
            document: Some(v1::SourceDocument {
                kind: DocumentKind::AuthorityDecision.into(),
                number: "1".into(),
                issued: None,
            }),
            kind: Some(kind),
        };
        match self.write_one(&command).await?.result {
            Ok(Accepted::Recorded(_, number)) => Some(number),
            Err(Rejection::VersionConflict { current }) => Some(current.get()),
            _ => None,
        }
    }
}
