//! The command table: each command's name, roles, legal bases, documents and feature level.

use std::fmt;

use super::provenance::{DocumentKind as Doc, LegalBasis as Basis};
use crate::state::features::FeatureLevel;
use crate::values::codes::coded;

/// The subject of a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum CommandFamily {
    /// A person's record.
    Persons,
    /// A link between two records.
    Links,
    /// Residence (Law 68/2020/QH14).
    Residence,
    /// Administrative units.
    Units,
    /// ID cards.
    Cards,
    /// Organisations, officers, purposes and correction requests.
    Directory,
}

/// The offices that may submit a command. [`policy`](crate::policy) also opens two to citizens.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Submitters {
    /// The centre, and registrars within the limits that [`policy`](crate::policy) sets.
    Offices,
    /// Only the centre.
    Centre,
    /// Only agencies, and not through `Submit`: an operation proposes the command for them.
    Agencies,
}

/// One row of the command table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct CommandMetadata {
    /// The subject.
    pub family: CommandFamily,
    /// The roles that may submit the command.
    pub submitters: Submitters,
    /// The feature level that enables it.
    pub level: FeatureLevel,
    /// The accepted legal bases.
    pub legal_bases: &'static [Basis],
    /// The accepted kinds of source document.
    pub documents: &'static [Doc],
}

macro_rules! commands {
    ($(
        $(#[$doc:meta])*
        $name:ident = $code:literal:
            $family:ident, $submitters:ident, $level:ident, $bases:expr, $documents:expr;
    )+) => {
        coded! {
            /// The name of a command.
            CommandName { $($(#[$doc])* $name = $code stringify!($name)),+ }
        }

        impl CommandName {
            /// The command's row in the table.
            #[must_use]
            pub const fn metadata(self) -> CommandMetadata {
                match self {
                    $(Self::$name => CommandMetadata {
                        family: CommandFamily::$family,
                        submitters: Submitters::$submitters,
                        level: FeatureLevel::$level,
                        legal_bases: $bases,
                        documents: $documents,
                    }),+
                }
            }
        }
    };
}

const CIVIL: &[Basis] = &[Basis::CivilStatus, Basis::CourtDecision];
const RESIDENCE: &[Basis] = &[Basis::Residence];
const CARDS: &[Basis] = &[Basis::IdentityCard];
const MERGE: &[Basis] = &[Basis::Correction, Basis::CourtDecision];

const ANY: &[Doc] = Doc::ALL;
/// A court decision, or the extract of a foreign one (Law 60/2014/QH13 Art. 48; Decree
/// 123/2015/ND-CP Art. 37).
const JUDGMENT: &[Doc] = &[Doc::CourtDecision, Doc::CivilStatusExtract];
const RULING: &[Doc] = &[
    Doc::CourtDecision,
    Doc::CivilStatusExtract,
    Doc::AuthorityDecision,
];
const DECISION: &[Doc] = &[Doc::AuthorityDecision, Doc::CourtDecision];
const AUTHORITY: &[Doc] = &[Doc::AuthorityDecision];
const DECLARATION: &[Doc] = &[
    Doc::ResidenceForm,
    Doc::AuthorityDecision,
    Doc::CourtDecision,
    Doc::Other,
];

// Name = code: family, submitters, feature level, legal bases, documents. Codes are stored.
commands! {
    /// Registers a person from a collection form.
    RegisterPerson = 1: Persons, Offices, FIRST, &[Basis::Collection, Basis::Residence], ANY;
    /// Registers a birth.
    RegisterBirth = 2: Persons, Offices, FIRST, &[Basis::BirthRegistration], ANY;
    /// Corrects a record that was wrong.
    CorrectPerson = 3: Persons, Offices, FIRST,
        &[Basis::Correction, Basis::CivilStatus, Basis::Residence, Basis::CourtDecision], ANY;
    /// Records a death or disappearance. The kind of death narrows basis and document.
    RecordDeath = 4: Persons, Offices, FIRST, CIVIL, ANY;
    /// Annuls a recorded death. The original document narrows the accepted ones.
    AnnulDeath = 5: Persons, Offices, FIRST, CIVIL, ANY;
    /// Registers a marriage.
    RegisterMarriage = 6: Links, Offices, FIRST, CIVIL,
        &[Doc::CourtDecision, Doc::CivilStatusExtract, Doc::MarriageCertificate, Doc::Other];
    /// Recognises a father or mother.
    RecogniseParent = 7: Links, Offices, FIRST, CIVIL, RULING;
    /// Registers an adoption.
    RegisterAdoption = 8: Links, Offices, FIRST, CIVIL,
        &[Doc::CourtDecision, Doc::CivilStatusExtract, Doc::AuthorityDecision, Doc::Other];
    /// Appoints a guardian.
    AppointGuardian = 9: Links, Offices, FIRST, CIVIL, RULING;
    /// Ends a marriage by divorce or annulment.
    EndMarriage = 10: Links, Offices, FIRST, CIVIL, JUDGMENT;
    /// Annuls a parentage.
    EndParentage = 11: Links, Offices, FIRST, CIVIL, JUDGMENT;
    /// Ends an adoption.
    EndAdoption = 12: Links, Offices, FIRST, CIVIL, JUDGMENT;
    /// Ends a guardianship.
    EndGuardianship = 13: Links, Offices, FIRST, CIVIL, RULING;
    /// Replaces a PIN, by decision of the head of the agency (Circular 59/2021/TT-BCA Art. 6).
    ReestablishPin = 14: Persons, Centre, FIRST,
        &[Basis::Correction, Basis::CivilStatus, Basis::CourtDecision], AUTHORITY;
    /// Registers a household.
    RegisterHousehold = 15: Residence, Offices, FIRST, RESIDENCE, DECLARATION;
    /// Changes the head of a household.
    ChangeHead = 16: Residence, Offices, FIRST, RESIDENCE, DECLARATION;
    /// Adds a member to a household.
    JoinHousehold = 17: Residence, Offices, FIRST, RESIDENCE, DECLARATION;
    /// Ends a permanent residence.
    EndResidence = 18: Residence, Offices, FIRST, RESIDENCE, DECLARATION;
    /// Registers a temporary residence.
    RegisterStay = 19: Residence, Offices, FIRST, RESIDENCE, DECLARATION;
    /// Declares a temporary absence.
    DeclareAbsence = 20: Residence, Offices, FIRST, RESIDENCE, DECLARATION;
    /// Ends a temporary residence.
    EndStay = 21: Residence, Offices, FIRST, RESIDENCE, DECLARATION;
    /// Ends a temporary absence.
    EndAbsence = 22: Residence, Offices, FIRST, RESIDENCE, DECLARATION;
    /// Reforms administrative units, by resolution of the National Assembly or its committee.
    ReformUnits = 23: Units, Centre, FIRST, &[Basis::LocalGovernment], AUTHORITY;
    /// Assigns a PIN to a person registered without one.
    AllotPin = 24: Persons, Offices, FIRST, &[Basis::Collection, Basis::Correction], ANY;
    /// Changes a record from a given day. Self-declared facts, such as religion, use form DC02.
    ChangePerson = 25: Persons, Offices, FIRST,
        &[Basis::CivilStatus, Basis::CourtDecision, Basis::Correction],
        &[Doc::CourtDecision, Doc::CivilStatusExtract, Doc::AuthorityDecision, Doc::UpdateForm];
    /// Reports that two records may be of one person.
    ReportDuplicate = 26: Links, Offices, FIRST, &[Basis::Correction], ANY;
    /// Merges two records.
    MergeRecords = 27: Persons, Centre, FIRST, MERGE, DECISION;
    /// Dismisses a duplicate report.
    DismissDuplicate = 28: Persons, Centre, FIRST, &[Basis::Correction], ANY;
    /// Reverses a merge.
    PartRecords = 29: Persons, Centre, FIRST, MERGE, DECISION;
    /// Links a principal to a person's record, or removes the link.
    NameOfficer = 30: Persons, Centre, FIRST, &[Basis::LocalGovernment], AUTHORITY;
    /// Records a short stay.
    NotifyStay = 31: Residence, Offices, FIRST, RESIDENCE, DECLARATION;
    /// Changes the end of a short stay.
    AmendStay = 32: Residence, Offices, FIRST, RESIDENCE, DECLARATION;
    /// Withdraws a short stay.
    WithdrawStay = 33: Residence, Offices, FIRST, RESIDENCE, DECLARATION;
    /// Opens a card application.
    ApplyForCard = 34: Cards, Offices, RELEASE_0_2, CARDS, ANY;
    /// Attaches the portrait and fingerprints.
    CaptureCard = 35: Cards, Offices, RELEASE_0_2, CARDS, ANY;
    /// Confirms that the file is complete and correct.
    CheckCard = 36: Cards, Offices, RELEASE_0_2, CARDS, ANY;
    /// Returns the file for correction.
    ReturnCard = 37: Cards, Offices, RELEASE_0_2, CARDS, ANY;
    /// Withdraws the application.
    WithdrawCard = 38: Cards, Offices, RELEASE_0_2, CARDS, ANY;
    /// Approves the application and fixes the issue date.
    ApproveCard = 39: Cards, Centre, RELEASE_0_2, CARDS, ANY;
    /// Rejects the application.
    RejectCard = 40: Cards, Centre, RELEASE_0_2, CARDS, ANY;
    /// Leases the file for production under a new serial.
    LeaseCard = 41: Cards, Centre, RELEASE_0_2, CARDS, ANY;
    /// Records the package of a leased serial.
    ProduceCard = 42: Cards, Centre, RELEASE_0_2, CARDS, ANY;
    /// Abandons a serial and queues the file for production again.
    SpoilCard = 43: Cards, Offices, RELEASE_0_2, CARDS, ANY;
    /// Activates the card and retires the previous one.
    DeliverCard = 44: Cards, Offices, RELEASE_0_2, CARDS, ANY;
    /// Invalidates a lost card.
    ReportCardLost = 45: Cards, Offices, RELEASE_0_2, CARDS, ANY;
    /// Suspends a card.
    HoldCard = 46: Cards, Offices, RELEASE_0_2, CARDS, DECISION;
    /// Ends a suspension.
    ReleaseCard = 47: Cards, Offices, RELEASE_0_2, CARDS, DECISION;
    /// Revokes a card.
    RevokeCard = 48: Cards, Centre, RELEASE_0_2, CARDS, DECISION;
    /// Sets holidays and campaign targets.
    ConfigureCards = 49: Cards, Centre, RELEASE_0_2, CARDS, DECISION;
    /// Creates or replaces an organisation, officer or purpose.
    ChangeDirectory = 50: Directory, Centre, RELEASE_0_2, &[Basis::LocalGovernment], AUTHORITY;
    /// Asks the person's office for a correction.
    RequestCorrection = 51: Directory, Offices, RELEASE_0_2, &[Basis::Correction], ANY;
    /// Closes a correction request.
    ResolveCorrection = 52: Directory, Offices, RELEASE_0_2, &[Basis::Correction], ANY;
    /// Creates or replaces a draft.
    SaveDraft = 60: Directory, Offices, RELEASE_0_2, &[Basis::Collection], ANY;
    /// Reserves a PIN for a later registration.
    ReservePin = 61: Directory, Offices, RELEASE_0_2, &[Basis::Collection], ANY;
    /// Records the matcher's check of a capture.
    RecordScreening = 76: Cards, Centre, RELEASE_0_2, CARDS, ANY;
    /// Records the check of the person collecting a card.
    RecordHolderCheck = 77: Cards, Offices, RELEASE_0_2, CARDS, ANY;
    /// Records how many captures the matcher holds.
    RecordEnrolment = 78: Cards, Centre, RELEASE_0_2, CARDS, ANY;
    /// Dismisses a file's biometric findings.
    ClearFindings = 79: Cards, Centre, RELEASE_0_2, CARDS, ANY;
    /// Upholds a file's biometric findings.
    ConfirmFindings = 80: Cards, Centre, RELEASE_0_2, CARDS, ANY;
    /// Turns biometric checks on.
    RequireMatching = 81: Cards, Centre, RELEASE_0_2, CARDS, DECISION;
    /// Turns biometric checks off.
    SuspendMatching = 82: Cards, Centre, RELEASE_0_2, CARDS, DECISION;
    /// Approves a biometric search for another officer.
    ApproveSearch = 83: Directory, Agencies, RELEASE_0_2, &[Basis::LocalGovernment], ANY;
    /// Uses up the approval of a biometric search.
    UseApproval = 84: Directory, Agencies, RELEASE_0_2, &[Basis::LocalGovernment], ANY;
    /// Asks to void a registration that was made in error.
    RequestVoid = 85: Persons, Offices, RELEASE_0_3, MERGE, ANY;
    /// Voids a record at another officer's request.
    VoidRecord = 86: Persons, Centre, RELEASE_0_3, MERGE, DECISION;
    /// Withdraws or declines a request to void a record.
    WithdrawVoid = 87: Persons, Offices, RELEASE_0_3, MERGE, ANY;
    /// Records the death of an unidentified person.
    RecordUnidentifiedDeath = 88: Persons, Offices, RELEASE_0_3, &[Basis::CivilStatus],
        &[Doc::DeathCertificate, Doc::AuthorityDecision];
    /// Records a card that was issued before the registry.
    ImportCard = 89: Cards, Centre, RELEASE_0_3, CARDS, ANY;
    /// Removes a mistakenly imported card.
    RemoveImportedCard = 90: Cards, Centre, RELEASE_0_3, CARDS, ANY;
    /// Asks the wards of some persons to let them move into the actor's area.
    RequestMove = 100: Residence, Offices, RELEASE_0_3, RESIDENCE, DECLARATION;
    /// Confirms a move. The last confirmation registers it.
    ConfirmMove = 101: Residence, Offices, RELEASE_0_3, RESIDENCE, DECLARATION;
    /// Refuses a move.
    RefuseMove = 102: Residence, Offices, RELEASE_0_3, RESIDENCE, DECLARATION;
    /// Withdraws a move request.
    WithdrawMove = 103: Residence, Offices, RELEASE_0_3, RESIDENCE, DECLARATION;
    /// Attaches the scan of a supporting document to an event.
    AttachScan = 110: Directory, Offices, RELEASE_0_3, &[Basis::Collection], ANY;
    /// Withdraws a wrongly attached scan.
    WithdrawScan = 111: Directory, Offices, RELEASE_0_3, &[Basis::Correction], ANY;
}

impl CommandName {
    /// Whether the command creates or ends a link between two records.
    #[must_use]
    pub const fn is_of_links(self) -> bool {
        matches!(self.metadata().family, CommandFamily::Links)
    }

    /// Whether the command reports the matcher's work. Only the leader proposes these, and
    /// [`authorise`](crate::policy::authorise) refuses them from every caller.
    #[must_use]
    pub const fn is_of_matcher(self) -> bool {
        matches!(
            self,
            Self::RecordScreening | Self::RecordHolderCheck | Self::RecordEnrolment
        )
    }

    /// Whether the command is about residence.
    #[must_use]
    pub const fn is_of_residence(self) -> bool {
        matches!(self.metadata().family, CommandFamily::Residence)
    }

    /// The accepted legal bases. See also [`Basis::carries_death`].
    #[must_use]
    pub const fn legal_bases(self) -> &'static [Basis] {
        self.metadata().legal_bases
    }
}

impl fmt::Display for CommandName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.label())
    }
}
