//! Named gates: the level at which each versioned rule of apply starts (ADR 0059).
//!
//! A new rule gets a row at the open level. Rows of released levels never change.

use super::features::Features;
use crate::values::ids::PersonId;
use crate::values::level::FeatureLevel;

/// When a rule starts during the upgrade to its level.
enum Start {
    /// With the first step, so that no migrated record falls behind.
    Migration,
    /// With the last step.
    Enabled,
}

macro_rules! features {
    ($($(#[$doc:meta])* $name:ident: $level:ident, $start:ident;)*) => {
        /// A rule or index that depends on the feature level.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Feature {
            $($(#[$doc])* $name,)*
        }

        impl Feature {
            const fn row(self) -> (FeatureLevel, Start) {
                match self {
                    $(Self::$name => (FeatureLevel::$level, Start::$start),)*
                }
            }
        }
    };
}

features! {
    /// A change to a record ends or outdates its cards.
    CardsFollowRecords: RELEASE_0_2, Enabled;
    /// A recorded death is marked as not reviewed.
    DeathReview: RELEASE_0_2, Enabled;
    /// Implausible data gives findings.
    Plausibility: RELEASE_0_2, Enabled;
    /// A reform must not change the meaning of residents' ward codes.
    ReusedWardCodes: RELEASE_0_2, Enabled;
    /// Records are indexed for search and duplicate checks.
    TermIndex: RELEASE_0_2, Enabled;
    /// Places are read by the date of their document.
    DatedPlaces: RELEASE_0_2, Migration;
    /// Each successor of a split ward may read its residents and settle their address.
    SplitWards: RELEASE_0_4, Enabled;
    /// Forms link the relatives and households that they name.
    FamiliesFromForms: RELEASE_0_3, Migration;
    /// A merge fills the kept record from the closed one, and keeps its card.
    MergeKeepsData: RELEASE_0_3, Migration;
    /// Annulling a death reports that the card stays revoked.
    CardAfterAnnulledDeath: RELEASE_0_3, Migration;
    /// A registration is compared with more than one earlier record.
    SeveralEarlierRecords: RELEASE_0_3, Migration;
    /// An unlisted religion code gives a finding.
    ReligionCodes: RELEASE_0_3, Migration;
    /// A person who settles abroad leaves the population.
    Emigration: RELEASE_0_3, Migration;
    /// Records name their import, and a retry reports a voided record.
    UndoableImports: RELEASE_0_3, Migration;
    /// Statistics count the changes of each month.
    MonthlyCounts: RELEASE_0_3, Enabled;
    /// The counters record the first command of the level.
    OpeningCounters: RELEASE_0_3, Enabled;
    /// A card renewal before its window is refused under its own rule.
    EarlyRenewalRule: RELEASE_0_3, Enabled;
    /// Approving a card needs images, except for a small child's.
    ApprovalNeedsImages: RELEASE_0_3, Enabled;
    /// A year without configured holidays uses the shipped ones.
    ShippedHolidays: RELEASE_0_3, Enabled;
    /// A hold on a card still applies after the card is revoked.
    HoldOutlastsRevocation: RELEASE_0_3, Enabled;
    /// A privileged account needs a second officer.
    AccountApproval: RELEASE_0_3, Enabled;
    /// A command's office is checked against the officer's entry.
    OfficeCodes: RELEASE_0_3, Enabled;
    /// Drafts count towards their author's daily quota.
    DraftQuota: RELEASE_0_3, Enabled;
    /// Open move requests follow changes to their persons.
    MoveRequests: RELEASE_0_3, Enabled;
    /// Commands that can be queued keep a permanent receipt.
    Receipts: RELEASE_0_3, Enabled;

    /// Links, marital status, relatives and households are derived from entered facts.
    DerivedFamily: RELEASE_0_4, Migration;
    /// Ancestors without a record count for adoptions and conflicts of interest.
    OneKinship: RELEASE_0_4, Migration;
    /// Changes and counts follow their dates, and a deregistered person is in no unit.
    Timeline: RELEASE_0_4, Migration;
    /// A minor's guardianship binds no correction or appointment once the ward is 18.
    GuardianshipLapses: RELEASE_0_4, Migration;
    /// Wards register the events of temporary residents, and foreign ones where the law says so.
    DatedJurisdiction: RELEASE_0_4, Enabled;
    /// The numbers of certificates restart each year.
    YearlyBooks: RELEASE_0_4, Enabled;
    /// Search finds the other name, and names with words left out.
    PartialNames: RELEASE_0_4, Enabled;
    /// The record of a list's row is indexed by parts of its name and birth date.
    RowTerms: RELEASE_0_4, Enabled;
    /// A registration is compared with the records under its ward's other codes.
    DuplicatesAcrossReforms: RELEASE_0_4, Enabled;
    /// Under a decision, the centre enters a PIN that was issued with a wrong year or sex.
    MisissuedPins: RELEASE_0_4, Enabled;
    /// A newborn joins a parent's household through any member's PIN.
    JoinsThroughAnyMember: RELEASE_0_4, Enabled;
    /// Approving a card needs an address, and a change to that address rechecks the application.
    CardNeedsAddress: RELEASE_0_4, Enabled;
    /// A card names places by the dates of their entry.
    DatedCardPlaces: RELEASE_0_4, Enabled;
    /// A card records its signer, and the centre can revoke a signer.
    CardSigners: RELEASE_0_4, Enabled;
    /// Annulments restore what held before, a parting hands events to their PIN, and undoing an
    /// import releases its PINs.
    Reversals: RELEASE_0_4, Enabled;
    /// Undoing an import keeps a record with a stay, an open move, an answered request or an alias.
    UndoAsksAllRegisters: RELEASE_0_4, Enabled;
    /// Documents state the parents' and members' PINs and dates of birth, and the term of a stay.
    DocumentDetails: RELEASE_0_4, Enabled;
    /// A parent obtains a minor child's documents, unless barred.
    ParentBars: RELEASE_0_4, Enabled;
    /// Open work is indexed by locality and queue.
    WorkIndex: RELEASE_0_4, Enabled;
    /// Writes index audit records by officer, and imports and enrollments by area. Reads wait for
    /// [`Self::WorkIndex`].
    OfficeIndexes: RELEASE_0_4, Migration;
    /// Hiding a person's draft is a request to void, and hides the person only from its author.
    DeletionIsRequest: RELEASE_0_4, Migration;
    /// The log records the members' sites and the backup repository.
    ClusterFacts: RELEASE_0_4, Enabled;
    /// The log can start a new history: reserve its predecessor's numbers and rewind webhooks.
    Succession: RELEASE_0_4, Enabled;
    /// Rejected, withdrawn and cancelled card applications lose their images after a period.
    ImageRetention: RELEASE_0_4, Enabled;
    /// Listings of customers are dated, and can end with an event.
    ListingsEnd: RELEASE_0_4, Enabled;
    /// Cursors and subscriptions record the units by which a subscriber knows its area.
    ReformsInFeed: RELEASE_0_4, Enabled;
    /// An agency's pause of a subscription outlasts the centre's.
    PauseOutlastsHold: RELEASE_0_4, Enabled;
    /// A record gets a version when a PIN in it leads elsewhere, even without a link.
    NamedPinsFollow: RELEASE_0_4, Enabled;
    /// Entries record who has granted or widened a purpose.
    Grantors: RELEASE_0_4, Enabled;
    /// A birth can take a PIN that was reserved for it.
    BirthWithPin: RELEASE_0_4, Enabled;
    /// Nobody joins a household before the day on which an office founded it.
    JoinsAfterFounding: RELEASE_0_4, Enabled;
    /// A move request lapses if the stay that spared a confirmation changes its commune.
    ExemptionByCommune: RELEASE_0_4, Enabled;
    /// A guardianship or adoption cannot begin before another one has ended.
    CareByDate: RELEASE_0_4, Enabled;

    /// A registered spouse, parent or guardian shows a nationality that the form left out.
    RelativeNationality: RELEASE_0_5, Migration;
    /// A relative regains the nationality or CMND that an earlier upgrade dropped.
    DroppedDetails: RELEASE_0_5, Migration;
    /// A record regains a stated parent or spouse whom level 4's migration did not recover.
    DroppedRelatives: RELEASE_0_5, Migration;
    /// A person who waits for a household keeps its number, also if its head is not shown.
    WaitingKeepsNumber: RELEASE_0_5, Migration;
    /// A purpose can set how old the data behind its answers may be.
    PurposeStaleness: RELEASE_0_5, Enabled;
    /// A queued command conflicts with its own node's changes that its officer could not see.
    UnseenByOfficer: RELEASE_0_5, Enabled;
    /// A birth is compared with its mother's children of the same name and a similar birth date.
    SimilarBirthDates: RELEASE_0_5, Enabled;
    /// The state counts the records that each kind of repair has changed.
    RepairCounts: RELEASE_0_5, Enabled;
    /// A confirmed duplicate or mismatch stops all of a person's card files, also in production.
    /// A merge or parting has their open files screened again.
    FindingsFollowPerson: RELEASE_0_5, Enabled;
    /// A capture that the matcher had missed opens findings on files that were already screened.
    LateHits: RELEASE_0_5, Enabled;
    /// From age six, a capture cannot excuse a finger by the applicant's age.
    AgeExcuseAtCapture: RELEASE_0_5, Enabled;
    /// An officer neither approves nor reviews their own images that a later capture has kept.
    KeptImages: RELEASE_0_5, Enabled;
    /// A return or rejection can state an objection, which the applicant sees.
    CardObjections: RELEASE_0_5, Enabled;
    /// A card records whether its signer is a specimen.
    SpecimenCards: RELEASE_0_5, Enabled;
    /// A lease names its signer's key, and a revocation covers every certificate of that key.
    SignerKeys: RELEASE_0_5, Enabled;
    /// Current cards are counted by signer, and an open review keeps the images that it needs.
    CardTallies: RELEASE_0_5, Migration;
    /// A subscription records its owner's certificate, and stops when that is revoked.
    OwnerCertificates: RELEASE_0_5, Enabled;
    /// The log records revoked certificates and document keys.
    Revocations: RELEASE_0_5, Enabled;
    /// The log records the drill lock and the results of drills.
    DrillLedger: RELEASE_0_5, Enabled;
    /// An outbox can be exported to a file, which the leader imports.
    OutboxFiles: RELEASE_0_5, Enabled;
    /// A search that reaches its limit gives a finding, and more namesakes are compared.
    CandidateLimits: RELEASE_0_5, Migration;
    /// The head of a household with a short number is indexed and found by street.
    StreetTerms: RELEASE_0_5, Migration;
    /// A guardian's wards have a limit of their own, and do not count towards that of links.
    WardsCountApart: RELEASE_0_5, Migration;
    /// A household number also leads to a head under its ward's other codes.
    HouseholdsAcrossReforms: RELEASE_0_5, Migration;
    /// Only the street address decides between heads with one name and household number.
    NamesakeHeads: RELEASE_0_5, Migration;
    /// A reversal reopens what its event closed, and flags the records that it may not restore.
    CheckedReversals: RELEASE_0_5, Enabled;
    /// The author of an event can request its reversal, also outside their area.
    AuthorRequestsReversal: RELEASE_0_5, Enabled;
    /// A record keeps which values were only assumed, and a correction can confirm them.
    ValueOrigins: RELEASE_0_5, Enabled;
    /// A command that would change nothing is refused, and so is a linked relative's former name.
    EffectRequired: RELEASE_0_5, Enabled;
    /// Documents omit or mark what is only inferred, and what an open request may take back.
    DocumentMarks: RELEASE_0_5, Enabled;
    /// A correction may leave out a representative whose authority a death or an adoption ended.
    EndedAuthority: RELEASE_0_5, Enabled;
    /// A parent whom only a list suggests does not replace the consent of a child's stated carers.
    StatedCarers: RELEASE_0_5, Enabled;
    /// A relation to the head is checked against the status, sex, age and relatives of the two.
    CheckedRelations: RELEASE_0_5, Migration;
    /// The death of a partner whom only a household implies puts the marital status in doubt.
    ImpliedCouples: RELEASE_0_5, Migration;
    /// An adoption ends the child's guardianship.
    AdoptionEndsCare: RELEASE_0_5, Migration;
    /// The links that a birth made follow a corrected date of birth.
    BirthDatesLinks: RELEASE_0_5, Migration;
    /// The events of both merged records count from their dates, and the latest gives the value.
    MergeKeepsDates: RELEASE_0_5, Migration;
    /// A refused merge says which of name, birth date and sex differ.
    MergeNamesFields: RELEASE_0_5, Enabled;
    /// A marriage or recognition without a link keeps its place, and a marriage how it ended.
    UnlinkedDetails: RELEASE_0_5, Enabled;
    /// A record without a PIN can take the one that its person already holds.
    IssuedPinLater: RELEASE_0_5, Enabled;
    /// Versions name the update from a list that made them, so that it can be undone as a whole.
    UndoableUpdates: RELEASE_0_5, Enabled;
    /// A row that only the centre may register waits for it as a draft.
    ReferredRows: RELEASE_0_5, Enabled;
    /// A household stores its number, and keeps it through a move within its ward.
    HouseholdNumbers: RELEASE_0_5, Migration;
    /// A member whose head is not found gets a task, and numbers are compared by their meaning.
    WaitingMembers: RELEASE_0_5, Migration;
    /// Each temporary residence holds for its own term, and names its host.
    StayTerms: RELEASE_0_5, Enabled;
    /// A completed move is listed for the wards that its persons have left.
    Departures: RELEASE_0_5, Enabled;
    /// A move request keeps the reason of a confirmation that does not complete it.
    ConfirmationReasons: RELEASE_0_5, Enabled;
    /// Documents state the current address that follows from the stay or absence in force.
    CurrentAddress: RELEASE_0_5, Enabled;
    /// One notice covers several guests, including those who have only a passport.
    GuestLists: RELEASE_0_5, Enabled;
    /// Deaths and marriages are indexed by their certificates, so that a dry run can warn.
    CitedCertificates: RELEASE_0_5, Migration;
    /// An office corrects a registered street address or relation without a move.
    ResidenceCorrections: RELEASE_0_5, Enabled;
    /// A change to the directory, such as a suspension, can state its reason.
    DirectoryReasons: RELEASE_0_5, Enabled;
    /// The audit record keeps the source document of a command that stores it nowhere else.
    AuditedDocuments: RELEASE_0_5, Enabled;
    /// A new or corrected form joins a household whose head an office has registered.
    FormsJoinRegistered: RELEASE_0_5, Enabled;
    /// A street address that differs from the household's leaves an established relation alone.
    RelationOutlastsStreet: RELEASE_0_5, Migration;
    /// Citizens apply online, and registrations are counted by procedure and channel.
    Applications: RELEASE_0_5, Enabled;
    /// A person can have several open correction requests.
    SeveralCorrections: RELEASE_0_5, Enabled;
    /// A purpose without a legal basis needs consent, which a citizen gives by signing in.
    Consent: RELEASE_0_5, Enabled;
    /// A wedding ends no registered marriage that began after it.
    RemarriageInOrder: RELEASE_0_5, Migration;
    /// Each possible duplicate of a record can dispute its marital status, not only the first.
    DisputeByAnyDuplicate: RELEASE_0_5, Enabled;
    /// A parting gives back only a card that was revoked during its own merge.
    PartingOwnCards: RELEASE_0_5, Enabled;
    /// A parting returns the members whom the merge moved to another household.
    PartingReturnsMembers: RELEASE_0_5, Enabled;
    /// A death that is dated before a remarriage does not take back the earlier marriage.
    DeathBeforeRemarriage: RELEASE_0_5, Enabled;
}

impl Feature {
    /// The level that introduces the feature.
    #[must_use]
    pub const fn level(self) -> FeatureLevel {
        self.row().0
    }

    /// Whether the rule applies.
    #[must_use]
    pub fn is_on(self, features: Features) -> bool {
        match self.row() {
            (level, Start::Migration) => features.required() >= level,
            (level, Start::Enabled) => features.level >= level,
        }
    }

    /// Whether a record has the feature's index entries, so that writes must maintain them.
    #[must_use]
    pub fn indexes(self, features: Features, person: PersonId) -> bool {
        features.index_level(person) >= self.level()
    }
}
