//! Approvals of biometric searches: no fault may make one usable twice.

use banyan_domain::{CommandName, Role};
use banyan_wire::v1::{self, LegalBasis, command::Kind};
use rand::RngExt as _;

use super::directory::ORGANISATION;
use super::{Client, Invariant};

const APPROVER: &str = "agency-1";
const SEARCHER: &str = "agency-2";

/// The submitter of an agency's command.
pub(super) fn officer(command: CommandName) -> Option<(&'static str, Role)> {
    match command {
        CommandName::ApproveSearch => Some((APPROVER, Role::Agency)),
        CommandName::UseApproval => Some((SEARCHER, Role::Agency)),
        _ => None,
    }
}

impl Client {
    pub(super) async fn use_approval_twice(&mut self) -> Option<()> {
        let basis = LegalBasis::LocalGovernment;
        for id in [APPROVER, SEARCHER] {
            let officer = Some(v1::Officer {
                organisation: ORGANISATION.into(),
                role: "agency".into(),
                ..Default::default()
            });
            let entry = Some(v1::DirectoryEntry {
                id: id.into(),
                officer,
                ..Default::default()
            });
            self.file(
                basis,
                Kind::ChangeDirectory(Box::new(v1::ChangeDirectory {
                    entry,
                    expected_version: 0,
                    ..Default::default()
                })),
            )
            .await?;
        }
        let search: [u8; 32] = self.rng.random();
        let step = |officer: &str| {
            Kind::SearchApproval(Box::new(v1::SearchApproval {
                search: search.to_vec().into(),
                officer: officer.into(),
            }))
        };
        self.file(basis, step(SEARCHER)).await?;
        self.file(basis, step("")).await?;
        if self.file(basis, step("")).await.is_some() {
            self.nation.observer().violated(
                Invariant::AcknowledgedIsKept,
                "an approval was used twice".to_owned(),
            );
        }
        Some(())
    }
}
