//! Online applications for the commands that the rest of the workload draws.

use banyan_domain::applications::{
    Application, ApplicationAction as Action, ApplicationCommand, ApplicationId,
    ApplicationView as _, Approval, Filing, Portal, Procedure, UPLOAD_MARK,
};
use banyan_domain::registers::attachments::{Hour, ScanFile, ScanFormat, Upload};
use banyan_domain::sharing::directory::EntryId;
use banyan_domain::{
    Command, DocumentKind, Envelope, LegalBasis, Outcome, Pin, Place, Role, Timestamp,
    VersionNumber, View as _, WardCode,
};
use banyan_storage::StateEntry;
use rand::RngExt as _;
use rand::seq::IndexedRandom as _;

use super::Workload;

impl Workload {
    /// An entry that is mostly about applications. It needs a model at feature level 5.
    pub(crate) fn entry_of_applications(&mut self) -> (StateEntry, Vec<Outcome>) {
        self.entry_with(6, |it, _| {
            let drawn = match it.rng.random_range(0..10) {
                0..2 => None,
                2..5 => it.filing(),
                _ => it.next_step(),
            };
            drawn.unwrap_or_else(|| it.envelope())
        })
    }

    fn filing(&mut self) -> Option<Envelope> {
        let kinds = [
            Self::residence_of_somebody,
            Self::birth,
            Self::link,
            Self::death,
        ];
        let command = kinds.choose(&mut self.rng)?(self).command;
        let procedure = Procedure::of(&command)?;
        let citizen = match procedure {
            Procedure::Death | Procedure::Guests => self.some_pin()?,
            _ => command.applied_for().pop()?,
        };
        let owner = (
            self.model.person_by_pin(&citizen).unwrap()?,
            VersionNumber(UPLOAD_MARK),
        );
        let file = ScanFile::of(ScanFormat::Pdf, &self.serial.to_be_bytes());
        let place = Place {
            ward: WardCode::new("16669").ok(),
            ..Place::default()
        };
        let id = ApplicationId::from_bytes(self.rng.random());
        let step = ApplicationCommand {
            filing: Some(Filing {
                procedure,
                command,
                household: None,
                place,
            }),
            scans: vec![Upload::new(
                Hour::of(Timestamp(self.time)),
                owner,
                file,
                &[],
            )],
            ..ApplicationCommand::new(id, Action::File)
        };
        Some(self.step(step, Some(citizen)))
    }

    /// A step that one of the applications allows, or that its timer will allow.
    fn next_step(&mut self) -> Option<Envelope> {
        let filed = self.sent.iter().filter_map(|sent| match &sent.command {
            Command::Application(step) if step.action == Action::File => {
                self.model.application(step.id).unwrap()
            }
            _ => None,
        });
        let live = Vec::from_iter(filed.filter(|it| it.state.is_pending() || it.timer().is_some()));
        let application: &Application = live.choose(&mut self.rng)?;
        let pin = |person| self.model.version(person).unwrap()?.pin;
        let mut steps = Vec::from_iter(application.timer().map(|(action, _)| (action, None)));
        steps.extend(
            application
                .office_actions()
                .into_iter()
                .map(|it| (it, None)),
        );
        let applicant = pin(application.applicant);
        steps.extend(
            application
                .applicant_actions()
                .into_iter()
                .map(|it| (it, applicant)),
        );
        for party in &application.parties {
            let citizen = party.person.and_then(pin);
            steps.extend(
                application
                    .party_actions(party)
                    .into_iter()
                    .map(|it| (it, citizen)),
            );
        }
        let (action, citizen) = *steps.choose(&mut self.rng)?;
        let (id, expected_version) = (application.id, application.version());
        if action != Action::Approve {
            let step = ApplicationCommand {
                expected_version,
                ..ApplicationCommand::new(id, action)
            };
            return Some(self.step(step, citizen));
        }
        let row = application.filing.procedure.row();
        let mut approval = self.seal(
            row.legal_basis,
            row.source,
            application.filing.command.clone(),
        );
        approval.head.approval = Some(Box::new(Approval {
            id,
            expected_version,
            household: None,
        }));
        Some(approval)
    }

    /// A step of the centre, or of a portal for a citizen.
    fn step(&mut self, step: ApplicationCommand, citizen: Option<Pin>) -> Envelope {
        let portal = citizen.map(|_| Portal {
            organisation: EntryId::new("national").unwrap(),
            purpose: EntryId::new("services").unwrap(),
        });
        let command = Command::Application(Box::new(ApplicationCommand {
            citizen,
            portal,
            ..step
        }));
        let mut envelope = self.seal(LegalBasis::Collection, DocumentKind::Other, command);
        if citizen.is_some() {
            envelope.actor.role = Role::Agency;
        }
        envelope
    }
}
