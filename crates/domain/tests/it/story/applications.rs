//! Commands of a story about online applications.

use banyan_domain::applications::{
    ApplicationAction, ApplicationCommand, ApplicationId, ApplicationView as _, Approval, Filing,
    NewbornHousehold, Portal, Procedure, UPLOAD_MARK,
};
use banyan_domain::registers::attachments::{Hour, ScanFile, ScanFormat, Upload};
use banyan_domain::sharing::directory::EntryId;
use banyan_domain::{Actor, Command, PersonId, Role, VersionNumber};

use super::Registry;
use crate::fixtures::{actor, application_id};
use crate::words::{Given, TODAY, labelled, noon, place, reason};

impl Registry {
    /// The citizen who acts, or their portal.
    pub(super) fn citizen(&self, given: &Given<'_>) -> Option<Actor> {
        match given.get("portal") {
            Some(portal) => Some(actor(portal, Role::Agency)),
            None => Some(actor(
                &format!("citizen-{}", self.by(given)?),
                Role::Citizen,
            )),
        }
    }

    fn by(&self, given: &Given<'_>) -> Option<PersonId> {
        Some(self.known(&self.named(given.get("by")?))?.person)
    }

    pub(super) fn application(&self, given: &Given<'_>) -> Command {
        let id = application_id(given.get("application").unwrap_or("1").parse().unwrap());
        let step = given.get("step").unwrap_or("FILE");
        let portal = given.get("portal").map(|organisation| Portal {
            organisation: EntryId::new(organisation).unwrap(),
            purpose: EntryId::new("services").unwrap(),
        });
        Command::Application(Box::new(ApplicationCommand {
            id,
            action: labelled(ApplicationAction::ALL, ApplicationAction::label, step),
            citizen: given.get("by").map(|words| self.numbered(words)),
            portal,
            filing: given.get("for").map(|name| self.filing(name, given)),
            note: given.get("reason").map(|_| reason(given)),
            scans: self.scans(given),
            expected_version: self.version_read(id, given),
            party: given.get("party").unwrap_or("0").parse().unwrap(),
        }))
    }

    pub(super) fn approval(&self, given: &Given<'_>) -> Option<Box<Approval>> {
        let id = application_id(given.get("approves")?.parse().unwrap());
        Some(Box::new(Approval {
            id,
            expected_version: self.version_read(id, given),
            household: self.newborn_household(given),
        }))
    }

    fn filing(&self, name: &str, given: &Given<'_>) -> Filing {
        let command = self.command(&Given(&[&[("command", name)], given.0].concat()));
        Filing {
            procedure: match given.get("procedure") {
                Some(word) => labelled(Procedure::ALL, Procedure::label, word),
                None => Procedure::of(&command).expect("a command with a procedure"),
            },
            command,
            household: self.newborn_household(given),
            place: given.get("ward").map(place).unwrap_or_default(),
        }
    }

    fn newborn_household(&self, given: &Given<'_>) -> Option<NewbornHousehold> {
        let parent = self
            .members(&Given(&[("members", given.get("joins")?)]))
            .pop()?;
        Some(NewbornHousehold {
            with: parent.pin,
            to_head: parent.to_head,
        })
    }

    /// Each number is a file that the citizen has just uploaded.
    fn scans(&self, given: &Given<'_>) -> Vec<Upload> {
        let upload = |number: &str| {
            let hour = Hour::of(noon(given.get("today").unwrap_or(TODAY)));
            let owner = (self.by(given).unwrap(), VersionNumber(UPLOAD_MARK));
            Upload::new(
                hour,
                owner,
                ScanFile::of(ScanFormat::Pdf, number.as_bytes()),
                &[],
            )
        };
        let numbers = given.get("scans").unwrap_or_default().split_whitespace();
        numbers.map(upload).collect()
    }

    /// The version that is given, or the newest one.
    fn version_read(&self, id: ApplicationId, given: &Given<'_>) -> VersionNumber {
        match (given.get("expects"), self.view.application(id).unwrap()) {
            (Some(number), _) => VersionNumber(number.parse().unwrap()),
            (None, stored) => stored.map_or(VersionNumber(1), |it| it.version()),
        }
    }
}
