//! Aliases and PIN reservations, racing the other clients' registrations and merges.

use banyan_domain::sharing::drafts::{Draft, DraftKind, DraftView};
use banyan_domain::{Command, Pin, Position, VersionNumber, ViewFault};
use banyan_wire::v1::{self, LegalBasis, command::Kind};
use rand::RngExt as _;

use super::Client;

/// Whether the state holds what an accepted command wrote. A reserved PIN must belong to nobody.
pub(in crate::sim) fn is_kept(
    view: &impl DraftView,
    command: &Command,
    version: u32,
    position: Position,
) -> Result<bool, ViewFault> {
    let version = VersionNumber(version);
    Ok(match command {
        Command::SaveDraft(sent) => {
            let found = view
                .draft(sent.kind, &sent.id, Some(version))?
                .or(view.draft(sent.kind, &sent.id, None)?);
            found.map(|it| it.draft)
                == Some(Draft {
                    version,
                    ..Draft::clone(sent)
                })
        }
        Command::ReservePin(sent) => {
            let found = view.draft(DraftKind::Pin, &sent.id, None)?;
            match found.and_then(|it| Pin::parse(it.draft.content.trim_matches('"')).ok()) {
                Some(pin) => view.is_reserved(&pin)? && view.person_by_pin(&pin)?.is_none(),
                None => false,
            }
        }
        Command::Attachment(sent) => super::attachments::is_kept(view, sent, position)?,
        _ => false,
    })
}

impl Client {
    pub(super) async fn save_drafts(&mut self) -> Option<u32> {
        let id = self.rng.random::<u64>().to_string();
        let reserve = v1::ReservePin {
            id: id.clone(),
            birth_date: Some(v1::Date {
                year: 1990,
                month: 1,
                day: 1,
            }),
            sex: v1::Sex::Female.into(),
            birth_registration_place: Some(v1::Place {
                province: "01".into(),
                ..Default::default()
            }),
        };
        self.file(LegalBasis::Collection, Kind::ReservePin(Box::new(reserve)))
            .await?;
        let mut draft = Box::new(v1::Draft {
            kind: v1::DraftKind::Person.into(),
            id,
            ..Default::default()
        });
        draft.version = self
            .file(LegalBasis::Collection, Kind::SaveDraft(draft.clone()))
            .await?;
        draft.pin = self.draw()?.1.as_str().to_owned();
        draft.hidden = self.rng.random();
        self.file(LegalBasis::Collection, Kind::SaveDraft(draft))
            .await
    }
}
