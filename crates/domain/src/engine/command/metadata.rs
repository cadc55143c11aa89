//! The command table: each command's name, roles, legal bases, documents, level and reversal.

use std::fmt;

use super::provenance::{DocumentKind as Doc, LegalBasis as Basis};
use crate::mistakes::reversal::{ENTER_AGAIN, Reversal};
use crate::values::codes::coded;
use crate::values::level::FeatureLevel;

/// The subject of a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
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

/// The offices that may submit a command. [`policy`](crate::law::policy) also opens two to citizens.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Submitters {
    /// The centre, and registrars within the limits that [`policy`](crate::law::policy) sets.
    Offices,
    /// Only the centre.
    Centre,
    /// Only agencies, and not through `Submit`: an operation proposes the command for them.
    Agencies,
    /// Citizens and trusted portals, and likewise not through `Submit`.
    Applicants,
}

/// One row of the command table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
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
    /// How the command is taken back.
    pub reversal: Reversal,
}

macro_rules! commands {
    ($(
        $(#[$doc:meta])*
        $name:ident = $code:literal:
            $family:ident, $submitters:ident, $level:ident, $bases:expr, $documents:expr,
            $reversal:expr;
    )+) => {
        coded! {
            /// The name of a command.
            CommandName { $($(#[$doc])* $name = $code stringify!($name)),+ }
        }

        impl CommandName {
            /// The command's row in the table.
            #[must_use]
            pub const fn metadata(self) -> CommandMetadata {
                use CommandName::*;
                use Reversal::*;
                match self {
                    $(Self::$name => CommandMetadata {
                        family: CommandFamily::$family,
                        submitters: Submitters::$submitters,
                        level: FeatureLevel::$level,
                        legal_bases: $bases,
                        documents: $documents,
                        reversal: $reversal,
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

const MISTAKE: &[Basis] = &[
    Basis::Correction,
    Basis::CivilStatus,
    Basis::Residence,
    Basis::CourtDecision,
];

const PIN_ISSUED: &str = "a PIN that was issued leads to its holder for ever";
const CARD_INVALID: &str = "verifiers may know the card as invalid: apply for a new one";
const OBSERVED: &str = "it records what was observed, and decides nothing";

// Name = code: family, submitters, level, legal bases, documents, reversal. Codes are stored.
commands! {
    /// Registers a person from a collection form.
    RegisterPerson = 1: Persons, Offices, FIRST, &[Basis::Collection, Basis::Residence], ANY,
        By(VoidRecord);
    /// Registers a birth.
    RegisterBirth = 2: Persons, Offices, FIRST, &[Basis::BirthRegistration], ANY, By(VoidRecord);
    /// Corrects a record that was wrong.
    CorrectPerson = 3: Persons, Offices, FIRST,
        &[Basis::Correction, Basis::CivilStatus, Basis::Residence, Basis::CourtDecision], ANY,
        Revert(CorrectPerson);
    /// Records a death or disappearance. The kind of death narrows basis and document.
    RecordDeath = 4: Persons, Offices, FIRST, CIVIL, ANY, Revert(AnnulDeath);
    /// Annuls a recorded death. The original document narrows the accepted ones.
    AnnulDeath = 5: Persons, Offices, FIRST, CIVIL, ANY, By(RecordDeath);
    /// Registers a marriage.
    RegisterMarriage = 6: Links, Offices, FIRST, CIVIL,
        &[Doc::CourtDecision, Doc::CivilStatusExtract, Doc::MarriageCertificate, Doc::Other],
        Revert(EndMarriage);
    /// Recognises a father or mother.
    RecogniseParent = 7: Links, Offices, FIRST, CIVIL, RULING, Revert(EndParentage);
    /// Registers an adoption.
    RegisterAdoption = 8: Links, Offices, FIRST, CIVIL,
        &[Doc::CourtDecision, Doc::CivilStatusExtract, Doc::AuthorityDecision, Doc::Other],
        Revert(EndAdoption);
    /// Appoints a guardian.
    AppointGuardian = 9: Links, Offices, FIRST, CIVIL, RULING, Revert(EndGuardianship);
    /// Ends a marriage by divorce or annulment.
    EndMarriage = 10: Links, Offices, FIRST, CIVIL, JUDGMENT, Revert(EndMarriage);
    /// Annuls a parentage.
    EndParentage = 11: Links, Offices, FIRST, CIVIL, JUDGMENT, Revert(EndParentage);
    /// Ends an adoption.
    EndAdoption = 12: Links, Offices, FIRST, CIVIL, JUDGMENT, Revert(EndAdoption);
    /// Ends a guardianship.
    EndGuardianship = 13: Links, Offices, FIRST, CIVIL, RULING, Revert(EndGuardianship);
    /// Replaces a PIN, by decision of the head of the agency (Circular 59/2021/TT-BCA Art. 6).
    ReestablishPin = 14: Persons, Centre, FIRST,
        &[Basis::Correction, Basis::CivilStatus, Basis::CourtDecision], AUTHORITY,
        Never(PIN_ISSUED);
    /// Registers a household.
    RegisterHousehold = 15: Residence, Offices, FIRST, RESIDENCE, DECLARATION, Revert(EndResidence);
    /// Changes the head of a household.
    ChangeHead = 16: Residence, Offices, FIRST, RESIDENCE, DECLARATION, Revert(ChangeHead);
    /// Adds a member to a household.
    JoinHousehold = 17: Residence, Offices, FIRST, RESIDENCE, DECLARATION, Revert(EndResidence);
    /// Ends a permanent residence.
    EndResidence = 18: Residence, Offices, FIRST, RESIDENCE, DECLARATION, Revert(EndResidence);
    /// Registers a temporary residence.
    RegisterStay = 19: Residence, Offices, FIRST, RESIDENCE, DECLARATION, Revert(EndStay);
    /// Declares a temporary absence.
    DeclareAbsence = 20: Residence, Offices, FIRST, RESIDENCE, DECLARATION, Revert(EndAbsence);
    /// Ends a temporary residence.
    EndStay = 21: Residence, Offices, FIRST, RESIDENCE, DECLARATION, Revert(EndStay);
    /// Ends a temporary absence.
    EndAbsence = 22: Residence, Offices, FIRST, RESIDENCE, DECLARATION, Revert(EndAbsence);
    /// Reforms administrative units, by resolution of the National Assembly or its committee.
    ReformUnits = 23: Units, Centre, FIRST, &[Basis::LocalGovernment], AUTHORITY,
        By(WithdrawReform);
    /// Assigns a PIN to a person registered without one.
    AllotPin = 24: Persons, Offices, FIRST, &[Basis::Collection, Basis::Correction], ANY,
        Never(PIN_ISSUED);
    /// Changes a record from a given day. Self-declared facts, such as religion, use form DC02.
    ChangePerson = 25: Persons, Offices, FIRST,
        &[Basis::CivilStatus, Basis::CourtDecision, Basis::Correction],
        &[Doc::CourtDecision, Doc::CivilStatusExtract, Doc::AuthorityDecision, Doc::UpdateForm],
        Revert(ChangePerson);
    /// Reports that two records may be of one person.
    ReportDuplicate = 26: Links, Offices, FIRST, &[Basis::Correction], ANY, By(DismissDuplicate);
    /// Merges two records.
    MergeRecords = 27: Persons, Centre, FIRST, MERGE, DECISION, By(PartRecords);
    /// Dismisses a duplicate report.
    DismissDuplicate = 28: Persons, Centre, FIRST, &[Basis::Correction], ANY, By(ReportDuplicate);
    /// Reverses a merge.
    PartRecords = 29: Persons, Centre, FIRST, MERGE, DECISION, By(MergeRecords);
    /// Links a principal to a person's record, or removes the link.
    NameOfficer = 30: Persons, Centre, FIRST, &[Basis::LocalGovernment], AUTHORITY, By(NameOfficer);
    /// Records a short stay.
    NotifyStay = 31: Residence, Offices, FIRST, RESIDENCE, DECLARATION, By(WithdrawStay);
    /// Changes the end of a short stay.
    AmendStay = 32: Residence, Offices, FIRST, RESIDENCE, DECLARATION, By(AmendStay);
    /// Withdraws a short stay.
    WithdrawStay = 33: Residence, Offices, FIRST, RESIDENCE, DECLARATION, By(NotifyStay);
    /// Opens a card application.
    ApplyForCard = 34: Cards, Offices, RELEASE_0_2, CARDS, ANY, By(WithdrawCard);
    /// Attaches the portrait and fingerprints.
    CaptureCard = 35: Cards, Offices, RELEASE_0_2, CARDS, ANY, By(CaptureCard);
    /// Confirms that the file is complete and correct.
    CheckCard = 36: Cards, Offices, RELEASE_0_2, CARDS, ANY, By(ReturnCard);
    /// Returns the file for correction.
    ReturnCard = 37: Cards, Offices, RELEASE_0_2, CARDS, ANY, By(CheckCard);
    /// Withdraws the application.
    WithdrawCard = 38: Cards, Offices, RELEASE_0_2, CARDS, ANY, By(ApplyForCard);
    /// Approves the application and fixes the issue date.
    ApproveCard = 39: Cards, Centre, RELEASE_0_2, CARDS, ANY, By(RejectCard);
    /// Rejects the application.
    RejectCard = 40: Cards, Centre, RELEASE_0_2, CARDS, ANY, By(ApplyForCard);
    /// Leases the file for production under a new serial.
    LeaseCard = 41: Cards, Centre, RELEASE_0_2, CARDS, ANY, By(SpoilCard);
    /// Records the package of a leased serial.
    ProduceCard = 42: Cards, Centre, RELEASE_0_2, CARDS, ANY, By(SpoilCard);
    /// Abandons a serial and queues the file for production again.
    SpoilCard = 43: Cards, Offices, RELEASE_0_2, CARDS, ANY, By(LeaseCard);
    /// Activates the card and retires the previous one.
    DeliverCard = 44: Cards, Offices, RELEASE_0_2, CARDS, ANY,
        Never("the previous card is already invalid: revoke the new one");
    /// Invalidates a lost card.
    ReportCardLost = 45: Cards, Offices, RELEASE_0_2, CARDS, ANY, Never(CARD_INVALID);
    /// Suspends a card.
    HoldCard = 46: Cards, Offices, RELEASE_0_2, CARDS, DECISION, By(ReleaseCard);
    /// Ends a suspension.
    ReleaseCard = 47: Cards, Offices, RELEASE_0_2, CARDS, DECISION, By(HoldCard);
    /// Revokes a card.
    RevokeCard = 48: Cards, Centre, RELEASE_0_2, CARDS, DECISION, Never(CARD_INVALID);
    /// Sets holidays and campaign targets.
    ConfigureCards = 49: Cards, Centre, RELEASE_0_2, CARDS, DECISION, By(ConfigureCards);
    /// Creates or replaces an organisation, officer or purpose.
    ChangeDirectory = 50: Directory, Centre, RELEASE_0_2, &[Basis::LocalGovernment], AUTHORITY,
        By(ChangeDirectory);
    /// Asks the person's office for a correction.
    RequestCorrection = 51: Directory, Offices, RELEASE_0_2, &[Basis::Correction], ANY,
        By(ResolveCorrection);
    /// Closes a correction request.
    ResolveCorrection = 52: Directory, Offices, RELEASE_0_2, &[Basis::Correction], ANY,
        By(RequestCorrection);
    /// Creates or replaces a draft.
    SaveDraft = 60: Directory, Offices, RELEASE_0_2, &[Basis::Collection], ANY, By(SaveDraft);
    /// Reserves a PIN for a later registration.
    ReservePin = 61: Directory, Offices, RELEASE_0_2, &[Basis::Collection], ANY,
        Never("another system may already use the PIN");
    /// Records the matcher's check of a capture.
    RecordScreening = 76: Cards, Centre, RELEASE_0_2, CARDS, ANY, Never(OBSERVED);
    /// Records the check of the person collecting a card.
    RecordHolderCheck = 77: Cards, Offices, RELEASE_0_2, CARDS, ANY, Never(OBSERVED);
    /// Records how many captures the matcher holds.
    RecordEnrolment = 78: Cards, Centre, RELEASE_0_2, CARDS, ANY, Never(OBSERVED);
    /// Dismisses a file's biometric findings.
    ClearFindings = 79: Cards, Centre, RELEASE_0_2, CARDS, ANY, By(RejectCard);
    /// Upholds a file's biometric findings.
    ConfirmFindings = 80: Cards, Centre, RELEASE_0_2, CARDS, ANY, By(ApplyForCard);
    /// Turns biometric checks on.
    RequireMatching = 81: Cards, Centre, RELEASE_0_2, CARDS, DECISION, By(SuspendMatching);
    /// Turns biometric checks off.
    SuspendMatching = 82: Cards, Centre, RELEASE_0_2, CARDS, DECISION, By(RequireMatching);
    /// Approves a biometric search for another officer.
    ApproveSearch = 83: Directory, Agencies, RELEASE_0_2, &[Basis::LocalGovernment], ANY,
        Never("an unused approval expires");
    /// Uses up the approval of a biometric search.
    UseApproval = 84: Directory, Agencies, RELEASE_0_2, &[Basis::LocalGovernment], ANY,
        Never(OBSERVED);
    /// Asks to void a registration that was made in error.
    RequestVoid = 85: Persons, Offices, RELEASE_0_3, MERGE, ANY, By(WithdrawVoid);
    /// Voids a record at another officer's request.
    VoidRecord = 86: Persons, Centre, RELEASE_0_3, MERGE, DECISION, RevertByTwo(VoidRecord);
    /// Withdraws or declines a request to void a record.
    WithdrawVoid = 87: Persons, Offices, RELEASE_0_3, MERGE, ANY, By(RequestVoid);
    /// Records the death of an unidentified person.
    RecordUnidentifiedDeath = 88: Persons, Offices, RELEASE_0_3, &[Basis::CivilStatus],
        &[Doc::DeathCertificate, Doc::AuthorityDecision], By(VoidRecord);
    /// Records a card that was issued before the registry.
    ImportCard = 89: Cards, Centre, RELEASE_0_3, CARDS, ANY, By(RemoveImportedCard);
    /// Removes a mistakenly imported card.
    RemoveImportedCard = 90: Cards, Centre, RELEASE_0_3, CARDS, ANY, By(ImportCard);
    /// Lets a person's files proceed despite a confirmed duplicate or mismatch.
    ResolveFindings = 91: Cards, Centre, RELEASE_0_5, CARDS, ANY, By(RejectCard);
    /// Asks the wards of some persons to let them move into the actor's area.
    RequestMove = 100: Residence, Offices, RELEASE_0_3, RESIDENCE, DECLARATION,
        Revert(EndResidence);
    /// Confirms a move. The last confirmation registers it.
    ConfirmMove = 101: Residence, Offices, RELEASE_0_3, RESIDENCE, DECLARATION,
        RevertByTwo(EndResidence);
    /// Refuses a move.
    RefuseMove = 102: Residence, Offices, RELEASE_0_3, RESIDENCE, DECLARATION, By(RequestMove);
    /// Withdraws a move request.
    WithdrawMove = 103: Residence, Offices, RELEASE_0_3, RESIDENCE, DECLARATION, By(RequestMove);
    /// Attaches the scan of a supporting document to an event.
    AttachScan = 110: Directory, Offices, RELEASE_0_3, &[Basis::Collection], ANY, By(WithdrawScan);
    /// Withdraws a wrongly attached scan.
    WithdrawScan = 111: Directory, Offices, RELEASE_0_3, &[Basis::Correction], ANY, By(AttachScan);
    /// Bars a parent from a child's documents.
    BarParent = 112: Directory, Offices, RELEASE_0_4, CIVIL, DECISION, By(LiftParentBar);
    /// Lifts that bar.
    LiftParentBar = 113: Directory, Offices, RELEASE_0_4, CIVIL, DECISION, By(BarParent);
    /// Takes back an event or corrects its date. The event narrows the offices and documents.
    RevertEvent = 120: Persons, Offices, RELEASE_0_4, MISTAKE, ANY, Never(ENTER_AGAIN);
    /// Asks another officer to take back an event or correct its date.
    RequestRevert = 121: Persons, Offices, RELEASE_0_4, MISTAKE, ANY, By(WithdrawRevert);
    /// Withdraws or declines that request.
    WithdrawRevert = 122: Persons, Offices, RELEASE_0_4, MISTAKE, ANY, By(RequestRevert);
    /// Withdraws a reform that is not yet in force.
    WithdrawReform = 123: Units, Centre, RELEASE_0_4, &[Basis::LocalGovernment], AUTHORITY,
        By(ReformUnits);
    /// Corrects the number of an entry's source document.
    CorrectDocument = 130: Persons, Offices, RELEASE_0_5, &[Basis::Correction], ANY,
        By(CorrectDocument);
    /// Files an online application.
    FileApplication = 140: Directory, Applicants, RELEASE_0_5, &[Basis::Collection], ANY,
        By(AnswerApplication);
    /// Agrees to an application, declines it, adds to it or withdraws it.
    AnswerApplication = 141: Directory, Applicants, RELEASE_0_5, &[Basis::Collection], ANY,
        By(FileApplication);
    /// Takes an office's step on an application, other than its approval.
    DecideApplication = 142: Directory, Offices, RELEASE_0_5, &[Basis::Collection], ANY,
        By(FileApplication);
}

impl CommandName {
    /// Whether the command creates or ends a link between two records.
    #[must_use]
    pub const fn is_of_links(self) -> bool {
        matches!(self.metadata().family, CommandFamily::Links)
    }

    /// Whether the command reports the matcher's work. Only the leader proposes these, and
    /// [`authorise`](crate::law::policy::authorise) refuses them from every caller.
    #[must_use]
    pub const fn is_of_matcher(self) -> bool {
        matches!(
            self,
            Self::RecordScreening | Self::RecordHolderCheck | Self::RecordEnrolment
        )
    }

    /// Whether the command is an officer's decision on biometric findings.
    #[must_use]
    pub const fn is_review(self) -> bool {
        matches!(
            self,
            Self::ClearFindings | Self::ConfirmFindings | Self::ResolveFindings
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
