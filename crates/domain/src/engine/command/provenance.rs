//! The actor, office, legal basis and source document of a change.

use crate::CommandName;
use crate::units::Units;
use crate::values::codes::{DeathKind, coded};
use crate::values::date::CalendarDate;
use crate::values::faults::FaultReason;
use crate::values::ids::{NodeId, PersonId, Position, Timestamp};
use crate::values::limits::{
    DOCUMENT_NUMBER_CHARS_MAX, OFFICE_CHARS_MAX, PRINCIPAL_CHARS_MAX, REASON_CHARS_MAX,
};
use crate::values::places::AreaCode;
use crate::values::reasons;
use crate::values::text::{AsciiCode, Text};

/// Name under which somebody authenticated, for instance `registrar@nghe-an`. From the certificate, never from a request.
pub type Principal = AsciiCode<PRINCIPAL_CHARS_MAX>;

/// Code of the office where the actor sits (agency codes of Decision 20/2020/QD-TTg).
pub type Office = AsciiCode<OFFICE_CHARS_MAX>;

/// Number of a source document as printed on it. Numbers of decisions hold Vietnamese letters (`15/2021/QĐST-VDS`). It leads
/// to a person and so its `Debug` hides it.
pub type DocumentNumber = Text<DOCUMENT_NUMBER_CHARS_MAX>;

/// Why a record was corrected, in the officer's words. It may tell of the person and so its `Debug` hides it.
pub type Reason = Text<REASON_CHARS_MAX>;

/// What an actor may do follows from this. It comes from a certificate or the directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// Looks citizens up and registers events in an area.
    Registrar {
        /// The area.
        area: AreaCode,
    },
    /// The centre: issues numbers, reads and writes every record.
    Centre,
    /// Runs the cluster; sees no person.
    Operator,
    /// Reads the access log, the audit trail and the directory.
    Auditor,
    /// Reads aggregates only.
    Planner,
    /// Queries persons under the purposes of its organisation.
    Agency,
    /// Reads their own record; see [`Actor::citizen`].
    Citizen,
}

impl Role {
    /// The role's name in lower case.
    #[must_use]
    pub const fn word(&self) -> &'static str {
        match self {
            Self::Registrar { .. } => "registrar",
            Self::Centre => "centre",
            Self::Operator => "operator",
            Self::Auditor => "auditor",
            Self::Planner => "planner",
            Self::Agency => "agency",
            Self::Citizen => "citizen",
        }
    }

    /// The area of a registrar.
    #[must_use]
    pub const fn area(&self) -> Option<AreaCode> {
        match self {
            Self::Registrar { area } => Some(*area),
            _ => None,
        }
    }

    /// From the words that [`Role::word`] and [`Role::area`] give.
    ///
    /// # Errors
    /// Another word, a registrar without an area, or an area for another role.
    pub fn parse(word: &str, area: &str) -> Result<Self, FaultReason> {
        if word == "registrar" {
            return AreaCode::parse(area).map(|area| Self::Registrar { area });
        }
        let others = [
            Self::Centre,
            Self::Operator,
            Self::Auditor,
            Self::Planner,
            Self::Agency,
            Self::Citizen,
        ];
        match others.into_iter().find(|role| role.word() == word) {
            Some(role) if area.is_empty() => Ok(role),
            Some(_) => Err(reasons::AREA_OF_ROLE),
            None => Err(reasons::ROLE),
        }
    }
}

/// Who acts, as authenticated.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Actor {
    /// Name.
    pub principal: Principal,
    /// Role.
    pub role: Role,
    /// The node that authenticated the actor.
    pub admitted_by: NodeId,
    /// How the actor authenticated. Commands record it from feature level 3 on.
    pub authentication: Option<Authentication>,
}

coded! {
    /// How an actor proved their identity.
    Authentication {
        /// A client certificate.
        Certificate = 1 "certificate",
        /// An identity provider's access token.
        Token = 2 "token",
    }
}

impl Actor {
    /// A citizen's principal is this prefix and the number of their record, never their PIN.
    pub const CITIZEN_PREFIX: &str = "citizen-";

    /// The actor's own record, if the actor is a citizen.
    #[must_use]
    pub fn citizen(&self) -> Option<PersonId> {
        let number = self.principal.as_str().strip_prefix(Self::CITIZEN_PREFIX)?;
        let person = number.parse().ok().map(PersonId);
        person.filter(|_| self.role == Role::Citizen)
    }
}

coded! {
    /// The law that carries a change.
    LegalBasis {
        /// First collection (Circular 66/2015/TT-BCA, form DC01).
        Collection = 1 "COLLECTION",
        /// Birth registration (Decree 137/2015/ND-CP Art. 14).
        BirthRegistration = 2 "BIRTH_REGISTRATION",
        /// Correction (Law 59/2014/QH13 Art. 5; form DC02).
        Correction = 3 "CORRECTION",
        /// Civil status (Law 60/2014/QH13).
        CivilStatus = 4 "CIVIL_STATUS",
        /// Decision of a court.
        CourtDecision = 5 "COURT_DECISION",
        /// Residence (Law 68/2020/QH14).
        Residence = 6 "RESIDENCE",
        /// Administrative units (Constitution of 2013 Art. 70(9) and 74(8); Law 72/2025/QH15).
        LocalGovernment = 7 "LOCAL_GOVERNMENT",
        /// ID cards (Law 59/2014/QH13; Law 26/2023/QH15).
        IdentityCard = 8 "IDENTITY_CARD",
    }
}

coded! {
    /// Kind of a source document.
    DocumentKind {
        /// Collection form DC01.
        CollectionForm = 1 "COLLECTION_FORM",
        /// Update form DC02.
        UpdateForm = 2 "UPDATE_FORM",
        /// Birth certificate.
        BirthCertificate = 3 "BIRTH_CERTIFICATE",
        /// Death certificate, or the death notice of a hospital or another agency (giấy báo tử).
        DeathCertificate = 4 "DEATH_CERTIFICATE",
        /// Decision of a court.
        CourtDecision = 5 "COURT_DECISION",
        /// Another document.
        Other = 6 "OTHER",
        /// Decision of an authority that is no court, for instance of a People's Committee.
        AuthorityDecision = 7 "AUTHORITY_DECISION",
        /// Marriage certificate.
        MarriageCertificate = 8 "MARRIAGE_CERTIFICATE",
        /// Extract from a civil-status book: of a marriage, a recognition, an adoption, a guardianship, or of a foreign decision that was noted.
        CivilStatusExtract = 9 "CIVIL_STATUS_EXTRACT",
        /// Declaration about residence, for instance form CT01 (Circular 56/2021/TT-BCA).
        ResidenceForm = 10 "RESIDENCE_FORM",
    }
}

impl DocumentKind {
    /// Whether the registry has printed it, and so asked for what stands there.
    #[must_use]
    pub const fn is_form(self) -> bool {
        matches!(self, Self::CollectionForm | Self::UpdateForm)
    }

    /// Whether such a document carries a death of that kind in that command. Only a court declares a person missing. A death
    /// needs a certificate or notice, a court's decision, or a paper in place of one (Decree 123/2015/ND-CP Art. 4); at first
    /// collection the form itself names it (Law 59/2014/QH13 Art. 9(1)(p)).
    #[must_use]
    pub const fn carries_death(self, kind: DeathKind, command: CommandName) -> bool {
        match kind {
            DeathKind::Missing => matches!(self, Self::CourtDecision),
            DeathKind::Deceased => {
                self.proves_death()
                    || matches!(self, Self::Other)
                    || matches!(
                        (self, command),
                        (Self::CollectionForm, CommandName::RegisterPerson)
                    )
            }
        }
    }

    /// Whether such a document takes the record of a death or disappearance back. What a court has declared, a court takes back (Civil Code
    /// 2015 Art. 70 and 73); what an office has registered wrongly, the authority above it, too (Law 60/2014/QH13).
    #[must_use]
    pub const fn annuls_death(self, declared_by_court: bool) -> bool {
        match self {
            Self::CourtDecision => true,
            Self::AuthorityDecision => !declared_by_court,
            _ => false,
        }
    }

    /// Whether the command accepts this kind of source document.
    #[must_use]
    pub const fn carries(self, command: CommandName) -> bool {
        let accepted = command.metadata().documents;
        let mut at = 0;
        while at < accepted.len() && accepted[at].code() != self.code() {
            at += 1;
        }
        at < accepted.len()
    }

    /// Whether such a document proves a death also to an office that does not know the person
    /// (`docs/guides/registry.md#jurisdiction`).
    #[must_use]
    pub const fn proves_death(self) -> bool {
        matches!(self, Self::DeathCertificate | Self::CourtDecision)
    }
}

/// The document that a change is taken from.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct SourceDocument {
    /// Kind.
    pub kind: DocumentKind,
    /// Number as printed; unique for its kind and office.
    pub number: DocumentNumber,
    /// Day of issue, where known.
    pub issued: Option<CalendarDate>,
}

/// Names the document of a first registration: a form or certificate is entered once.
///
/// The office is what the client writes. The area is what its certificate says, so that nobody takes up the numbers of an
/// office outside its own province (`docs/guides/registry.md#jurisdiction`).
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FormKey {
    /// Province of the registrar who entered it, by the first list that has the area: no reform changes it. None for the centre, whose forms count in the whole
    /// country.
    pub area: Option<AreaCode>,
    /// Office that entered it.
    pub office: Office,
    /// Kind of document.
    pub kind: DocumentKind,
    /// Its number.
    pub number: DocumentNumber,
}

impl FormKey {
    /// The key of a document that somebody enters. A ward, its district and its province enter the same papers: one of them may not give a child a second
    /// number.
    #[must_use]
    pub fn of(units: &Units, role: &Role, office: &Office, document: &SourceDocument) -> Self {
        Self {
            area: role.area().map(|area| units.origin(area)),
            office: office.clone(),
            kind: document.kind,
            number: document.number.clone(),
        }
    }
}

impl LegalBasis {
    /// Whether the basis carries a death of that kind: only a court declares a person missing (Civil Code 2015 Art. 68).
    #[must_use]
    pub const fn carries_death(self, kind: DeathKind) -> bool {
        match kind {
            DeathKind::Deceased => matches!(self, Self::CivilStatus | Self::CourtDecision),
            DeathKind::Missing => matches!(self, Self::CourtDecision),
        }
    }
}

/// Who made a version, when, where, on which basis, from which document, by which log entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Provenance {
    /// Replicated time of the decision.
    pub time: Timestamp,
    /// Who.
    pub actor: Actor,
    /// Where.
    pub office: Office,
    /// The law.
    pub legal_basis: LegalBasis,
    /// The paper.
    pub document: SourceDocument,
    /// The command.
    pub command: CommandName,
    /// Why, where the command says so: a correction does, and so does whoever takes a death back.
    pub reason: Option<Reason>,
    /// Position of the log entry that carried it.
    pub position: Position,
}
