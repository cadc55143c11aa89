//! The card commands of a story.

use std::collections::BTreeMap;

use banyan_domain::cards::{
    Capture, CardCommand, CardGround, CardStep, CardView as _, ExistingCard, ImagePosition,
};
use banyan_domain::{Command, CommandName};

use super::Registry;
use crate::words::{Given, day, labelled, reason};

impl Registry {
    pub(super) fn card(&self, given: &Given<'_>, name: CommandName) -> Command {
        let pin = self.pin(given);
        let holder = self.known(&pin.into());
        let file = holder.and_then(|it| self.view.latest_card(it.person).unwrap());
        let ground = given.get("case").unwrap_or("FIRST_ISSUE");
        let images = ImagePosition::ALL.iter().map(|it| (*it, [*it as u8; 32]));
        let steps = [
            CardStep::Apply(labelled(CardGround::ALL, CardGround::label, ground)),
            CardStep::Capture(Capture {
                round: file.map_or(1, |it| it.round() + 1),
                images: images.collect(),
                missing: BTreeMap::new(),
                features: None,
            }),
            CardStep::Check,
            CardStep::Return,
            CardStep::Withdraw,
            CardStep::Approve,
            CardStep::Reject,
            CardStep::Lease {
                seconds: 60,
                signer: None,
            },
            CardStep::Produce([1; 32]),
            CardStep::Spoil,
            CardStep::Deliver,
            CardStep::ReportLost,
            CardStep::Hold,
            CardStep::Release,
            CardStep::Revoke,
            CardStep::Import(ExistingCard::new(day(given)).into()),
            CardStep::RemoveImport(day(given)),
        ];
        let step = steps.into_iter().find(|step| step.name() == name);
        Command::Card(Box::new(CardCommand {
            pin,
            card: None,
            expected_version: None,
            serial: None,
            reason: Some(reason(given)),
            objection: None,
            step: step.unwrap_or_else(|| panic!("stories have no words for {name}")),
        }))
    }
}
