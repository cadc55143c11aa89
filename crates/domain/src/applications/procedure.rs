//! The table of procedures. `docs/guides/applications.md` gives the legal sources.

use super::PartyRole;
use crate::residence::moves::Destination;
use crate::values::codes::coded;
use crate::{Command, DeathKind, DocumentKind, LegalBasis, RelationshipKind};

/// Who may apply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Applicant {
    /// One of the persons whom the command names.
    Named,
    /// The same, or the parent of a minor among them.
    NamedOrParent,
    /// Anybody but the person whom the command names.
    Informant,
    /// Somebody who lives in the ward of the address.
    Host,
}

/// The ward that decides.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DecidingOffice {
    /// That of the address in the command, or else the one that the applicant states.
    Address,
    /// The one that the applicant states, or else that of the address in the command.
    Stated,
    /// That of the person's temporary residence.
    Stay,
    /// That of the person's home.
    Home,
}

/// One row of the table.
#[derive(Debug, Clone, Copy)]
pub struct ProcedureRow {
    /// Whether a command carries out the procedure.
    pub accepts: fn(&Command) -> bool,
    /// Who may apply.
    pub applicant: Applicant,
    /// The role in which the other persons in the command must agree. A host, and the head of a
    /// household that somebody joins, must agree whenever there is a decision.
    pub others: Option<PartyRole>,
    /// Whether the head of the applicant's own household must agree.
    pub asks_own_head: bool,
    /// Who decides.
    pub office: DecidingOffice,
    /// The legal deadline. Zero is the same day.
    pub working_days: u8,
    /// Whether the office first invites the persons, and registers when they come.
    pub invites: bool,
    /// The usual legal basis of the approval.
    pub legal_basis: LegalBasis,
    /// Its usual source document.
    pub source: DocumentKind,
    /// The kind of the signed document that the applicant gets.
    pub document: Option<&'static str>,
}

macro_rules! procedures {
    ($($(#[$doc:meta])* $name:ident = $code:literal $label:literal: $row:expr;)+) => {
        coded! {
            /// What a citizen applies for.
            Procedure { $($(#[$doc])* $name = $code $label),+ }
        }

        impl Procedure {
            /// The procedure's row.
            #[must_use]
            pub fn row(self) -> ProcedureRow {
                match self {
                    $(Self::$name => $row),+
                }
            }
        }
    };
}

/// The row from which the others differ.
const RESIDENCE: ProcedureRow = ProcedureRow {
    accepts: is_temporary,
    applicant: Applicant::NamedOrParent,
    others: Some(PartyRole::Member),
    asks_own_head: false,
    office: DecidingOffice::Address,
    working_days: 3,
    invites: false,
    legal_basis: LegalBasis::Residence,
    source: DocumentKind::ResidenceForm,
    document: Some("residence"),
};

procedures! {
    /// A temporary residence.
    TemporaryResidence = 1 "TEMPORARY_RESIDENCE": RESIDENCE;
    /// Its renewal.
    Renewal = 2 "RENEWAL": RESIDENCE;
    /// Its end.
    EndOfStay = 3 "END_OF_STAY": ProcedureRow {
        accepts: |command| matches!(command, Command::EndStay(end) if !end.absence),
        office: DecidingOffice::Stay,
        working_days: 2,
        ..RESIDENCE
    };
    /// A new permanent residence.
    Move = 4 "MOVE": ProcedureRow {
        accepts: |command| is_new_household(command) || command.joined().is_some(),
        working_days: 7,
        ..RESIDENCE
    };
    /// A part of a household becomes a household of its own.
    Split = 5 "SPLIT": ProcedureRow {
        accepts: is_new_household,
        asks_own_head: true,
        office: DecidingOffice::Home,
        working_days: 5,
        ..RESIDENCE
    };
    /// A declared absence.
    Absence = 6 "ABSENCE": ProcedureRow {
        accepts: |command| matches!(command, Command::RegisterStay(stay) if stay.absence.is_some()),
        office: DecidingOffice::Home,
        working_days: 1,
        ..RESIDENCE
    };
    /// A birth, with the child's residence.
    Birth = 7 "BIRTH": ProcedureRow {
        accepts: |command| command.birth().is_some(),
        applicant: Applicant::Named,
        others: Some(PartyRole::Parent),
        working_days: 0,
        legal_basis: LegalBasis::BirthRegistration,
        source: DocumentKind::BirthCertificate,
        document: Some("birth-extract"),
        ..RESIDENCE
    };
    /// A death.
    Death = 8 "DEATH": ProcedureRow {
        accepts: |command| {
            matches!(command, Command::RecordDeath(record) if record.death.kind == DeathKind::Deceased)
        },
        applicant: Applicant::Informant,
        others: None,
        office: DecidingOffice::Stated,
        working_days: 0,
        legal_basis: LegalBasis::CivilStatus,
        source: DocumentKind::DeathCertificate,
        document: Some("death-extract"),
        ..RESIDENCE
    };
    /// A marriage.
    Marriage = 9 "MARRIAGE": ProcedureRow {
        accepts: |command| {
            matches!(command, Command::LinkPersons(link) if link.bond == RelationshipKind::Marriage)
        },
        applicant: Applicant::Named,
        others: Some(PartyRole::Partner),
        working_days: 5,
        invites: true,
        legal_basis: LegalBasis::CivilStatus,
        source: DocumentKind::MarriageCertificate,
        document: Some("marriage-extract"),
        ..RESIDENCE
    };
    /// A host's report of guests. An office sees it only if a rule refuses it.
    Guests = 10 "GUESTS": ProcedureRow {
        accepts: |command| matches!(command, Command::NotifyStay(_)),
        applicant: Applicant::Host,
        others: None,
        working_days: 1,
        source: DocumentKind::Other,
        document: None,
        ..RESIDENCE
    };
}

impl Procedure {
    /// The first procedure that a command carries out.
    #[must_use]
    pub fn of(command: &Command) -> Option<Self> {
        let mut all = Self::ALL.iter().copied();
        all.find(|procedure| (procedure.row().accepts)(command))
    }
}

fn is_temporary(command: &Command) -> bool {
    match command {
        Command::RegisterStay(stay) => stay.absence.is_none(),
        Command::RequestMove(request) => matches!(request.destination, Destination::Temporary(..)),
        _ => false,
    }
}

fn is_new_household(command: &Command) -> bool {
    match command {
        Command::RegisterHousehold(household) => household.place.is_some(),
        Command::RequestMove(request) => {
            matches!(request.destination, Destination::NewHousehold(_))
        }
        _ => false,
    }
}
