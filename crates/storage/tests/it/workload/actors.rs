//! Who sends commands.

use banyan_domain::{Actor, AreaCode, Command, CommandName, Envelope, NodeId, Principal, Role};
use rand::RngExt as _;

use super::{PROVINCES, Workload};

/// Who of the centre sends a command: what one has recorded another one decides on.
pub(super) fn of_centre(command: &Command) -> Actor {
    let name = match command.name() {
        CommandName::AnnulDeath
        | CommandName::ReestablishPin
        | CommandName::MergeRecords
        | CommandName::DismissDuplicate => "centre@south",
        _ => "centre@central",
    };
    Actor {
        principal: Principal::new(name).unwrap(),
        role: Role::Centre,
        admitted_by: NodeId(1),
        authentication: None,
    }
}

impl Workload {
    /// What a registrar sends. Policy refuses what lies outside the area, and what is for others to do.
    pub(super) fn of_registrar(&mut self) -> Envelope {
        // Some of these names are those of persons on record.
        let number: usize = self.rng.random_range(0..5);
        let area = PROVINCES[number % PROVINCES.len()];
        let mut envelope = match self.rng.random_range(0..8) {
            0 | 1 => self.registration(),
            2 | 3 => self.birth(),
            4 => self.correction(),
            5 => self.link(),
            6 => self.residence_of_somebody(),
            _ => self.death(),
        };
        envelope.actor.principal = Principal::new(&format!("registrar-{number}")).unwrap();
        envelope.actor.role = Role::Registrar {
            area: AreaCode::parse(area).unwrap(),
        };
        envelope
    }
}
