//! The modules of `banyan_domain` in release 0.2.0. Frozen: do not edit.

mod cards {
    use banyan_domain::cards::{
        Approval, Backlog, BiometricFinding, Capture, CaptureRef, Card, CardCause, CardCommand,
        CardEvent, CardGround, CardId, CardKey, CardRule, CardSettings, CardState, CardStep,
        CardValidity, CardValue, CardView, Checks, Enrolment, EnrolmentProgress, FindingKind, Hash,
        ImagePosition, LEASE_SECONDS_MAX, MadeCard, MatchResult, MatchingField, MatchingMode,
        MissingReason, Queue, ReviewDecision, Serial, SubjectId, deadline, expiry,
    };
    use banyan_domain::{
        AreaCode, BirthDate, CalendarDate, CommandName, FieldFault, MemoryView, Office, PersonId,
        PersonVersion, Pin, Principal, Provenance, ProvinceCode, Reason, Text, Timestamp,
        VersionNumber, ViewFault,
    };
    use std::collections::{BTreeMap, BTreeSet};

    use crate::api_0_2::*;

    closed_structs! {
        Approval { issued: CalendarDate, expires: Option<CalendarDate>,
            person_version: VersionNumber }
        Capture { round: u32, images: BTreeMap<ImagePosition, Hash>,
            missing: BTreeMap<ImagePosition, MissingReason>, features: Option<Text<200>> }
        CaptureRef { card: CardId, round: u32 }
        CardCommand { pin: Pin, card: Option<CardId>, expected_version: Option<VersionNumber>,
            serial: Option<Serial>, reason: Option<Reason>, step: CardStep }
        CardId { 0: u64 }
        MadeCard { person: PersonId, card: CardId, version: VersionNumber, state: CardState,
            serial: Option<Serial> }
        MatchResult { round: u32, findings: Vec<BiometricFinding> }
        Serial { 0: u64 }
        SubjectId { 0: u128 }
    }

    open_structs! {
        BiometricFinding { kind: FindingKind, other: Option<CaptureRef>, score_milli: u32,
            round: u32, officer: Option<Principal>, decision: Option<ReviewDecision> }
        Card { id: CardId, person: PersonId, pin: Pin, version: VersionNumber, state: CardState,
            cause: Option<CardCause>, ground: CardGround, office: Office, area: Option<AreaCode>,
            province: Option<ProvinceCode>, applied: CalendarDate, due: CalendarDate,
            previous: Option<CardId>, replaces: Option<CardId>, capture: Option<Capture>,
            captured_by: Option<Principal>, approval: Option<Approval>, prints: u32,
            lease_until: Option<Timestamp>, digest: Option<Hash>, outdated: bool, checks: Checks }
        CardEvent { state: CardState, cause: Option<CardCause>, spoiled: Option<Serial>,
            superseded: Option<Capture>, provenance: Provenance }
        Enrolment { subject: SubjectId, capture: CaptureRef }
    }

    open_default_structs! {
        CardSettings { holidays: BTreeMap<u16, BTreeSet<CalendarDate>>,
            targets: BTreeMap<ProvinceCode, u32>, matching: Option<MatchingMode>,
            enrolment: Option<(u64, EnrolmentProgress)> }
        Checks { enrolment: u64, screened: bool, exempt: bool, holder_until: Option<Timestamp>,
            findings: Vec<BiometricFinding> }
        EnrolmentProgress { enrolled: u64, anchor: u64, skipped: u64 }
    }

    closed_enums! {
        ImagePosition { RightThumb, RightIndex, RightMiddle, RightRing, RightLittle, LeftThumb,
            LeftIndex, LeftMiddle, LeftRing, LeftLittle, RightFour, LeftFour, Thumbs, Portrait }
        MatchingMode { Required, Suspended }
        MissingReason { Absent, Injured, Unreadable, TooYoung }
        ReviewDecision { Cleared, Confirmed }
    }

    open_enums! {
        Backlog { Screening, Review }
        CardCause { Death, NationalityLost, NewPin, Merged, DataChanged }
        CardGround { FirstIssue, RenewalAge, Damaged, IdentityChanged, FeaturesChanged, Error,
            Request, UnitChanged, NewPin, Lost, NationalityRestored, AfterRevocation }
        CardKey { Card { 0: CardId }, Event { 0: CardId, 1: VersionNumber }, Latest { 0: PersonId },
            Queued { 0: Queue, 1: CardState, 2: CalendarDate, 3: CardId },
            Count { 0: Option<ProvinceCode>, 1: CardState }, Total, Holidays { 0: u16 },
            Target { 0: ProvinceCode }, ReservedPrints { 0: CardId }, Matching { 0: MatchingField },
            Enrolment { 0: u64 }, Subject { 0: SubjectId }, Pending { 0: Backlog, 1: CardId },
            PendingCount { 0: Backlog } }
        CardRule { NotEnabled, NotLiving, NotNational, TooYoung, PinDue, TestPerson,
            ApplicationOpen, Ground, CardHeld, NoApplication, NoCard, OtherCard, State, Round,
            OwnCapture, Leased, Serial, PrintsExhausted, Expired, ProvinceUnknown, MatcherPending,
            ReviewOpen, HolderUnverified, NoFindings, OwnFinding, FindingsExhausted }
        CardState { Received, Captured, Returned, Checked, Approved, Printing, Produced, Active,
            Held, Replaced, Lost, Revoked, Rejected, Withdrawn, Cancelled }
        CardStep { Apply { 0: CardGround }, Capture { 0: Capture }, Check, Return, Withdraw,
            Approve, Reject, Lease { 0: u32 }, Produce { 0: Hash }, Spoil, Deliver, ReportLost,
            Hold, Release, Revoke, Review { 0: ReviewDecision }, RecordScreening { 0: MatchResult },
            RecordHolderCheck { 0: MatchResult } }
        CardValidity { Valid, Unknown, Expired, NotDelivered, Spoiled, Replaced, Lost, Held,
            Revoked, NotValid }
        CardValue { Card { 0: Box<Card> }, Event { 0: Box<CardEvent> }, Number { 0: u64 },
            Days { 0: BTreeSet<CalendarDate> }, Enrolment { 0: Enrolment } }
        FindingKind { Duplicate, Mismatch, FewFingers, Portrait, SimilarFace, Inconclusive,
            HolderMismatch, HolderUnverified }
        MatchingField { Mode, Captures, Enrolled, Anchor, Skipped }
        Queue { Province { 0: Option<ProvinceCode> }, Office { 0: Office } }
    }

    implements! {
        [Clone + Debug + Default + Eq] CardSettings, Checks;
        [Clone + Debug + Eq] BiometricFinding, Capture, Card, CardCommand, CardEvent, CardStep,
            CardValue, MatchResult;
        [Clone + Debug + Ord] CardKey, Queue;
        [Copy + Debug + Default + Display + Hashable + Ord] CardId, Serial;
        [Copy + Debug + Default + Eq] EnrolmentProgress;
        [Copy + Debug + Eq] Approval, CaptureRef, Enrolment, MadeCard;
        [Copy + Debug + Hashable + Ord] Backlog, CardCause, CardGround, CardRule, CardState,
            CardValidity, FindingKind, ImagePosition, MatchingField, MatchingMode, MissingReason,
            ReviewDecision;
        [Copy + Debug + Ord] SubjectId;
        [From<FindingKind>] BiometricFinding;
    }

    items! {
        Backlog::ALL: &'static [Backlog];
        Backlog::code: fn(Backlog) -> i32;
        Backlog::from_code: fn(i32) -> Option<Backlog>;
        Backlog::label: fn(Backlog) -> &'static str;
        Capture::finger_count: fn(&Capture) -> usize;
        Capture::faults: fn(&Capture) -> Vec<FieldFault>;
        Card::serial: fn(&Card) -> Option<Serial>;
        Card::expires: fn(&Card) -> Option<CalendarDate>;
        Card::processed_in: fn(&Card) -> Option<AreaCode>;
        Card::next_round: fn(&Card) -> Option<u32>;
        Card::round: fn(&Card) -> u32;
        Card::validity: fn(&Card, Serial, CalendarDate) -> CardValidity;
        Card::awaits_screening: fn(&Card) -> bool;
        Card::awaits_review: fn(&Card) -> bool;
        Card::awaits_holder: fn(&Card, Timestamp) -> bool;
        Card::queue_keys: fn(&Card) -> [CardKey; 2];
        CardCause::ALL: &'static [CardCause];
        CardCause::code: fn(CardCause) -> i32;
        CardCause::from_code: fn(i32) -> Option<CardCause>;
        CardCause::label: fn(CardCause) -> &'static str;
        CardGround::ALL: &'static [CardGround];
        CardGround::code: fn(CardGround) -> i32;
        CardGround::from_code: fn(i32) -> Option<CardGround>;
        CardGround::label: fn(CardGround) -> &'static str;
        CardId::get: fn(CardId) -> u64;
        CardRule::ALL: &'static [CardRule];
        CardRule::code: fn(CardRule) -> i32;
        CardRule::from_code: fn(i32) -> Option<CardRule>;
        CardRule::label: fn(CardRule) -> &'static str;
        CardRule::message: fn(CardRule) -> &'static str;
        CardSettings::name: fn(&CardSettings) -> CommandName;
        CardState::ALL: &'static [CardState];
        CardState::code: fn(CardState) -> i32;
        CardState::from_code: fn(i32) -> Option<CardState>;
        CardState::label: fn(CardState) -> &'static str;
        CardState::is_open: fn(CardState) -> bool;
        CardState::is_current: fn(CardState) -> bool;
        CardState::was_delivered: fn(CardState) -> bool;
        CardStep::name: fn(&CardStep) -> CommandName;
        CardStep::is_management: fn(&CardStep) -> bool;
        CardValidity::ALL: &'static [CardValidity];
        CardValidity::code: fn(CardValidity) -> i32;
        CardValidity::from_code: fn(i32) -> Option<CardValidity>;
        CardValidity::label: fn(CardValidity) -> &'static str;
        CardView::card: fn(&MemoryView, CardId) -> Result<Option<Card>, ViewFault>;
        CardView::referenced_card: fn(&MemoryView, CardId) -> Result<Card, ViewFault>;
        CardView::card_event: fn(&MemoryView, CardId, VersionNumber) -> Result<CardEvent,
            ViewFault>;
        CardView::captures: fn(&MemoryView, &Card) -> Result<Vec<Capture>, ViewFault>;
        CardView::latest_card: fn(&MemoryView, PersonId) -> Result<Option<Card>, ViewFault>;
        CardView::delivered_card: fn(&MemoryView, PersonId) -> Result<Option<Card>, ViewFault>;
        CardView::files_of: fn(&MemoryView, &PersonVersion) -> Result<Vec<Card>, ViewFault>;
        CardView::reference_card: fn(&MemoryView, &PersonVersion) -> Result<Option<Card>,
            ViewFault>;
        CardView::matching_mode: fn(&MemoryView) -> Result<Option<MatchingMode>, ViewFault>;
        CardView::capture_count: fn(&MemoryView) -> Result<u64, ViewFault>;
        CardView::enrolment: fn(&MemoryView, u64) -> Result<Enrolment, ViewFault>;
        CardView::enrolment_progress: fn(&MemoryView) -> Result<EnrolmentProgress, ViewFault>;
        CardView::card_number: fn(&MemoryView, &CardKey) -> Result<u64, ViewFault>;
        CardView::holidays_from: fn(&MemoryView, u16) -> Result<BTreeSet<CalendarDate>, ViewFault>;
        FindingKind::ALL: &'static [FindingKind];
        FindingKind::code: fn(FindingKind) -> i32;
        FindingKind::from_code: fn(i32) -> Option<FindingKind>;
        FindingKind::label: fn(FindingKind) -> &'static str;
        FindingKind::is_quality: fn(FindingKind) -> bool;
        FindingKind::is_of_holder: fn(FindingKind) -> bool;
        identity: fn(Hash) -> [u8; 32];
        ImagePosition::ALL: &'static [ImagePosition];
        ImagePosition::code: fn(ImagePosition) -> i32;
        ImagePosition::from_code: fn(i32) -> Option<ImagePosition>;
        ImagePosition::label: fn(ImagePosition) -> &'static str;
        ImagePosition::word: fn(ImagePosition) -> String;
        ImagePosition::is_finger: fn(ImagePosition) -> bool;
        LEASE_SECONDS_MAX: u32;
        MatchingField::ALL: &'static [MatchingField];
        MatchingField::code: fn(MatchingField) -> i32;
        MatchingField::from_code: fn(i32) -> Option<MatchingField>;
        MatchingField::label: fn(MatchingField) -> &'static str;
        MatchingMode::ALL: &'static [MatchingMode];
        MatchingMode::code: fn(MatchingMode) -> i32;
        MatchingMode::from_code: fn(i32) -> Option<MatchingMode>;
        MatchingMode::label: fn(MatchingMode) -> &'static str;
        MissingReason::ALL: &'static [MissingReason];
        MissingReason::code: fn(MissingReason) -> i32;
        MissingReason::from_code: fn(i32) -> Option<MissingReason>;
        MissingReason::label: fn(MissingReason) -> &'static str;
        ReviewDecision::ALL: &'static [ReviewDecision];
        ReviewDecision::code: fn(ReviewDecision) -> i32;
        ReviewDecision::from_code: fn(i32) -> Option<ReviewDecision>;
        ReviewDecision::label: fn(ReviewDecision) -> &'static str;
        Serial::get: fn(Serial) -> u64;
        Serial::PRINTS_MAX: u32;
        Serial::card: fn(Serial) -> CardId;
        deadline: fn(CardGround, CalendarDate, &BTreeSet<CalendarDate>) -> CalendarDate;
        expiry: fn(BirthDate, CalendarDate) -> Option<CalendarDate>;
    }

    iterators! {
        Card::backlogs(&Card) -> Backlog;
        Checks::open(&Checks) -> &BiometricFinding;
    }
}

mod directory {
    use banyan_domain::cards::Hash;
    use banyan_domain::directory::{
        Approval, ApprovalCommand, Correction, CorrectionCommand, CorrectionStep, Details,
        DirectoryChange, DirectoryKey, DirectoryRule, DirectoryValue, DirectoryView, Entry,
        EntryId, EntryKind, EntryVersion, FeedGrant, Officer, Organisation, Purpose, Resolution,
        SharedField, Subject, Title,
    };
    use banyan_domain::drafts::{DraftKind, DraftVersion};
    use banyan_domain::{
        AreaCode, AsciiCode, EventKind, Locality, MemoryView, PersonId, Pin, Principal, Provenance,
        Reason, Role, Text, Timestamp, ValueFault, VersionNumber, ViewFault,
    };
    use std::collections::BTreeSet;

    use crate::api_0_2::*;

    closed_structs! {
        ApprovalCommand { search: Hash, officer: Option<Principal> }
        CorrectionCommand { pin: Pin, text: Reason, step: CorrectionStep }
        DirectoryChange { entry: Entry, expected_version: VersionNumber }
        Entry { id: EntryId, suspended: bool, details: Details }
        FeedGrant { kinds: BTreeSet<EventKind>, area: Option<AreaCode>, daily_limit: u32 }
        Officer { organisation: EntryId, role: Role, subject: Option<Subject> }
        Organisation { title: Title, purposes: BTreeSet<EntryId> }
        Purpose { title: Title, legal_basis: Title, released: BTreeSet<SharedField>,
            verified: BTreeSet<SharedField>, identity_required: bool, daily_limit: u32,
            miss_limit: u32, disclosure_delay_days: u32, feed: Option<FeedGrant>,
            biometric_verify: bool, biometric_identify: bool }
        Resolution { upheld: bool, reply: Reason, time: Timestamp }
    }

    open_structs! {
        Approval { search: Hash, approver: Principal, time: Timestamp }
        Correction { number: u32, text: Reason, requested: Timestamp,
            resolution: Option<Resolution> }
        EntryVersion { entry: Entry, version: VersionNumber, provenance: Provenance }
    }

    closed_enums! {
        CorrectionStep { Request, Resolve { number: u32, upheld: bool } }
    }

    open_enums! {
        Details { Organisation { 0: Organisation }, Officer { 0: Officer }, Purpose { 0: Purpose } }
        DirectoryKey { Entry { 0: EntryKind, 1: EntryId, 2: Option<VersionNumber> },
            Subject { 0: Subject }, Correction { 0: PersonId, 1: Option<u32> },
            OpenCorrection { 0: PersonId }, Draft { 0: DraftKind, 1: EntryId,
            2: Option<VersionNumber> }, Alias { 0: PersonId }, Reserved { 0: Pin },
            Approvals { 0: EntryId } }
        DirectoryRule { NotEnabled, OrganisationUnknown, PurposeUnknown, SubjectTaken, OwnEntry,
            SecondOfficer, NotApproved, AlreadyApproved, ApprovalsFull }
        DirectoryValue { Entry { 0: Box<EntryVersion> }, Officer { 0: EntryId },
            Correction { 0: Box<Correction> }, Locality { 0: Locality },
            Draft { 0: Box<DraftVersion> }, Alias { 0: EntryId, 1: bool }, Reserved,
            Approvals { 0: Vec<Approval> } }
        EntryKind { Organisation, Officer, Purpose }
        SharedField { Name, BirthDate, Sex, BirthRegistrationPlace, BirthPlace, NativePlace,
            Ethnicity, Religion, Nationalities, MaritalStatus, PermanentResidence,
            TemporaryResidence, CurrentResidence, BloodGroup, Father, Mother, Spouse,
            LegalRepresentative, Cmnd, LifeStatus }
    }

    implements! {
        [Clone + Debug + Eq] Approval, ApprovalCommand, Correction, CorrectionCommand, Details,
            DirectoryChange, DirectoryValue, Entry, EntryVersion, FeedGrant, Officer, Organisation,
            Purpose, Resolution;
        [Clone + Debug + Ord] DirectoryKey;
        [Copy + Debug + Eq] CorrectionStep;
        [Copy + Debug + Hashable + Ord] DirectoryRule, EntryKind, SharedField;
    }

    items! {
        Approval::VALID_MS: i64;
        ApprovalCommand::decide: fn(&ApprovalCommand, &MemoryView, &Principal, Timestamp)
            -> Result<Result<(Approval, Vec<Approval>), DirectoryRule>, ViewFault>;
        DirectoryRule::ALL: &'static [DirectoryRule];
        DirectoryRule::code: fn(DirectoryRule) -> i32;
        DirectoryRule::from_code: fn(i32) -> Option<DirectoryRule>;
        DirectoryRule::label: fn(DirectoryRule) -> &'static str;
        DirectoryView::entry: fn(&MemoryView, EntryKind, &EntryId) -> Result<Option<EntryVersion>,
            ViewFault>;
        DirectoryView::entry_at: fn(&MemoryView, EntryKind, &EntryId, Option<VersionNumber>)
            -> Result<Option<EntryVersion>, ViewFault>;
        DirectoryView::subject_holder: fn(&MemoryView, &Subject) -> Result<Option<EntryId>,
            ViewFault>;
        DirectoryView::correction: fn(&MemoryView, PersonId, Option<u32>)
            -> Result<Option<Correction>, ViewFault>;
        Entry::kind: fn(&Entry) -> EntryKind;
        Entry::officer: fn(&Entry) -> Option<&Officer>;
        Entry::subject: fn(&Entry) -> Option<&Subject>;
        identity: fn(EntryId) -> Principal;
        EntryKind::ALL: &'static [EntryKind];
        EntryKind::code: fn(EntryKind) -> i32;
        EntryKind::from_code: fn(i32) -> Option<EntryKind>;
        EntryKind::label: fn(EntryKind) -> &'static str;
        SharedField::ALL: &'static [SharedField];
        SharedField::code: fn(SharedField) -> i32;
        SharedField::from_code: fn(i32) -> Option<SharedField>;
        SharedField::label: fn(SharedField) -> &'static str;
        SharedField::parse: fn(&str) -> Result<SharedField, ValueFault>;
        identity: fn(Subject) -> AsciiCode<255>;
        identity: fn(Title) -> Text<200>;
    }
}

mod drafts {
    use banyan_domain::directory::EntryId;
    use banyan_domain::drafts::{
        CONTENT_BYTES_MAX, Draft, DraftKind, DraftVersion, DraftView, ReservePin,
    };
    use banyan_domain::policy::Resource;
    use banyan_domain::{
        Actor, BirthDate, CalendarDate, MemoryView, PersonId, PersonVersion, Pin, Place,
        Provenance, Sex, VersionNumber, ViewFault,
    };

    use crate::api_0_2::*;

    closed_structs! {
        Draft { kind: DraftKind, id: EntryId, version: VersionNumber, pin: Option<Pin>,
            hidden: bool, content: String }
        ReservePin { id: EntryId, birth_date: BirthDate, sex: Sex, place: Place }
    }

    open_structs! {
        DraftVersion { draft: Draft, person: Option<PersonId>, creator: Actor,
            provenance: Provenance }
    }

    open_enums! {
        DraftKind { Person, Pin, Enrollment, CredentialRequest }
    }

    implements! {
        [Clone + Debug + Eq] Draft, DraftVersion, ReservePin;
        [Copy + Debug + Hashable + Ord] DraftKind;
    }

    items! {
        CONTENT_BYTES_MAX: usize;
        DraftKind::ALL: &'static [DraftKind];
        DraftKind::code: fn(DraftKind) -> i32;
        DraftKind::from_code: fn(i32) -> Option<DraftKind>;
        DraftKind::label: fn(DraftKind) -> &'static str;
        DraftVersion::resource: for<'a> fn(&DraftVersion, Option<&'a PersonVersion>, CalendarDate)
            -> Resource<'a>;
        DraftView::draft: fn(&MemoryView, DraftKind, &EntryId, Option<VersionNumber>)
            -> Result<Option<DraftVersion>, ViewFault>;
        DraftView::alias: fn(&MemoryView, PersonId) -> Result<Option<(EntryId, bool)>, ViewFault>;
        DraftView::is_hidden: fn(&MemoryView, PersonId) -> Result<bool, ViewFault>;
    }
}

mod indexes {
    use banyan_domain::indexes::{Measure, QualityCounts, SearchKey, SearchValue, Term};
    use banyan_domain::{
        AreaCode, BirthDate, FindingCode, Locality, Office, PersonData, PersonId, PersonVersion,
        SourceDocument, Units, UnitsOn,
    };
    use std::collections::{BTreeMap, BTreeSet};

    use crate::api_0_2::*;

    closed_structs! {
        Measure { 0: u8 }
        SearchKey { name: [u8; 4], province: u8, born: [u8; 4], person: PersonId }
        SearchValue { spelling: [u8; 2], places: Vec<Locality> }
        Term { 0: [u8; 12] }
    }

    implements! {
        [Clone + Debug + Eq] SearchValue;
        [Copy + Debug + Ord] Measure, SearchKey, Term;
    }

    items! {
        Measure::INCOMPLETE: Measure;
        Measure::WITH_FINDINGS: Measure;
        Measure::OPEN_DUPLICATE: Measure;
        Measure::item: fn(Measure) -> Option<&'static str>;
        Measure::finding: fn(Measure) -> Option<FindingCode>;
        Measure::of: fn(&PersonVersion) -> (Locality, BTreeSet<Measure>);
        identity: fn(QualityCounts) -> BTreeMap<Measure, u32>;
        SearchKey::ANYWHERE: u8;
        SearchKey::hashes: fn(&str) -> ([u8; 4], [u8; 2]);
        SearchKey::date: fn(BirthDate) -> [u8; 4];
        SearchKey::provinces: fn(&Units, UnitsOn<'_>, AreaCode) -> BTreeSet<u8>;
        SearchKey::entries: fn(&PersonVersion, std::vec::IntoIter<&'static PersonData>)
            -> BTreeMap<SearchKey, SearchValue>;
        Term::of_document: fn(&Office, &SourceDocument) -> Term;
        Term::of_identity: fn(&PersonData) -> Vec<Term>;
    }
}

mod law {
    use banyan_domain::law::{
        ARTICLES, Article, ITEM_LISTS, Item, ItemList, RECORDS, Rule, told, years_at_most,
    };
    use banyan_domain::{BirthDate, CalendarDate, FindingCode, PersonData, Sex};

    use crate::api_0_2::*;

    closed_structs! {
        Article { rule: Rule, source: &'static str, from: (u16, u8, u8), until: Option<(u16, u8,
            u8)>, years: (u16, u16) }
        ItemList { source: &'static str, until: Option<(u16, u8, u8)>, items: &'static [Item] }
    }

    open_enums! {
        Item { Name, OtherName, Pin, BirthDate, Sex, BirthPlace, BirthRegistrationPlace,
            NativePlace, Ethnicity, Religion, Nationality, BloodGroup, Cmnd, Cards, Kin,
            PermanentResidence, TemporaryResidence, CurrentResidence, TemporaryAbsence,
            ResidenceFile, MaritalStatus, RelationToHead, Household, Death, Contact, Other }
        Rule { MarriageAge, OneSpouse, ManAndWoman, CloseKin, ParentIsOlder, OneParentOfASex,
            AdoptedAsChild, AdoptiveParentAge, OneAdoptiveFamily, Consent, GuardianAge,
            WardNeedsOne, OneGuardian, BothLive, LinkedOnce, EndsAfterBeginning, PaperIsNotOlder,
            NoInLaws, AdoptedByOthers, ResidentsLive, NamedOnce, HouseholdSize, HeadIsOfAge,
            EverybodyNamed, HeadIsThere, ResidenceConsent, InVietNam, StayLength, StayElsewhere,
            AbsenceLength, NoticeLength, AwayUnsaid, NoCitizen }
    }

    implements! {
        [Copy + Debug + Eq] Article;
        [Copy + Debug + Hashable + Ord] Item, Rule;
        [Debug] ItemList;
    }

    tables! {
        ITEM_LISTS: ItemList;
    }

    items! {
        ARTICLES: &[Article];
        Article::years_of: fn(&Article, Sex) -> u16;
        Item::ALL: &'static [Item];
        Item::code: fn(Item) -> i32;
        Item::from_code: fn(i32) -> Option<Item>;
        Item::label: fn(Item) -> &'static str;
        ItemList::on: fn(CalendarDate) -> &'static ItemList;
        ItemList::unlisted: fn(&ItemList, Option<&PersonData>, &PersonData) -> Vec<Item>;
        RECORDS: &str;
        Rule::ALL: &'static [Rule];
        Rule::code: fn(Rule) -> i32;
        Rule::from_code: fn(i32) -> Option<Rule>;
        Rule::label: fn(Rule) -> &'static str;
        Rule::on: fn(Rule, CalendarDate) -> Option<&'static Article>;
        Rule::finding: fn(Rule) -> Option<FindingCode>;
        Rule::is_of_residence: fn(Rule) -> bool;
        Rule::words: fn(Rule) -> &'static str;
        told: fn(&[Rule]) -> String;
        years_at_most: fn(BirthDate, BirthDate) -> u16;
    }
}

mod limits {
    use banyan_domain::limits::{
        BATCH_COMMANDS_MAX, BUCKET_NUMBERS, BUCKET_PAGES, COMBINING_RUN_MAX,
        DOCUMENT_NUMBER_CHARS_MAX, EMAIL_BYTES_MAX, FIND_LIMIT_MAX, FINDINGS_MAX, GET_PERSONS_MAX,
        GET_UNITS_MAX, HISTORY_PAGE_MAX, HOUSEHOLD_MEMBERS_MAX, HOUSEHOLD_NUMBER_CHARS_MAX,
        KEY_AHEAD_MAX_MS, KEY_WINDOW_MS, KEYS_DROPPED_BEYOND_COMMANDS, KEYS_STORED_MAX, LINKS_MAX,
        NAME_CHARS_MAX, NAME_PART_CHARS_MAX, NATIONALITIES_MAX, OFFICE_CHARS_MAX,
        OTHER_NAME_CHARS_MAX, PAGE_NUMBERS, PIN_TRIES_MAX, PLACE_DETAIL_CHARS_MAX,
        PRINCIPAL_CHARS_MAX, PURPOSE_CHARS_MAX, RAW_TEXT_CHARS_MAX, REASON_CHARS_MAX,
        REFORM_AHEAD_DAYS_MAX, REFORM_GIVERS_MAX, REFORM_UNITS_MAX, REFORMS_PAGE_MAX,
        RELATION_TEXT_CHARS_MAX, SCAN_PAGE_MAX, UNIT_FAULTS_MAX, UNIT_NAME_CHARS_MAX, YEAR_MAX,
        YEAR_MIN,
    };

    use crate::api_0_2::*;

    items! {
        BATCH_COMMANDS_MAX: usize;
        BUCKET_NUMBERS: u32;
        BUCKET_PAGES: u16;
        COMBINING_RUN_MAX: usize;
        DOCUMENT_NUMBER_CHARS_MAX: usize;
        EMAIL_BYTES_MAX: usize;
        FINDINGS_MAX: usize;
        FIND_LIMIT_MAX: usize;
        GET_PERSONS_MAX: usize;
        GET_UNITS_MAX: usize;
        HISTORY_PAGE_MAX: usize;
        HOUSEHOLD_MEMBERS_MAX: usize;
        HOUSEHOLD_NUMBER_CHARS_MAX: usize;
        KEYS_DROPPED_BEYOND_COMMANDS: usize;
        KEYS_STORED_MAX: u64;
        KEY_AHEAD_MAX_MS: i64;
        KEY_WINDOW_MS: i64;
        LINKS_MAX: usize;
        NAME_CHARS_MAX: usize;
        NAME_PART_CHARS_MAX: usize;
        NATIONALITIES_MAX: usize;
        OFFICE_CHARS_MAX: usize;
        OTHER_NAME_CHARS_MAX: usize;
        PAGE_NUMBERS: u32;
        PIN_TRIES_MAX: usize;
        PLACE_DETAIL_CHARS_MAX: usize;
        PRINCIPAL_CHARS_MAX: usize;
        PURPOSE_CHARS_MAX: usize;
        RAW_TEXT_CHARS_MAX: usize;
        REASON_CHARS_MAX: usize;
        REFORMS_PAGE_MAX: usize;
        REFORM_AHEAD_DAYS_MAX: u16;
        REFORM_GIVERS_MAX: usize;
        REFORM_UNITS_MAX: usize;
        RELATION_TEXT_CHARS_MAX: usize;
        SCAN_PAGE_MAX: usize;
        UNIT_FAULTS_MAX: usize;
        UNIT_NAME_CHARS_MAX: usize;
        YEAR_MAX: u16;
        YEAR_MIN: u16;
    }
}

mod policy {
    use banyan_domain::policy::{
        Action, Authorised, Denial, Fields, ReadGrant, Resource, authorise, decide, is_at_home,
        moves,
    };
    use banyan_domain::{
        Actor, AreaCode, CalendarDate, CommandName, Death, DocumentKind, Envelope, PersonData,
        PersonId, PersonVersion, Pin, Place, ProvinceCode, UnitsOn,
    };

    use crate::api_0_2::*;

    open_structs! {
        ReadGrant { person: PersonId, fields: Fields }
    }

    closed_enums! {
        Fields { All, Identity }
    }

    open_enums! {
        Action { Submit { 0: CommandName }, ReadPerson, FindPersons, ReadHistory, ScanPersons,
            CountResidents, AdministerCluster, ReadMetrics, ReadOwnRecord, QueryPerson, Audit,
            ReadStatistics, ReadUnits }
        Denial { Role, OutsideArea, NumberUnconfirmed, DeathUnproven, OfficeLevel, OwnRecord,
            HomeElsewhere, OwnAffair }
        Resource<'static> { Record { data: &'static PersonData, day: CalendarDate },
            Registration { data: &'static PersonData, pin: Option<&'static Pin> },
            Death { data: &'static PersonData, death: &'static Death, document: DocumentKind,
            day: CalendarDate }, Annulment { data: &'static PersonData,
            recorded_by: Option<&'static Actor>, day: CalendarDate },
            Couple { one: &'static PersonData, other: &'static PersonData, abroad: bool,
            day: CalendarDate }, Residence { person: &'static PersonVersion, place: &'static Place,
            with_parent: bool, day: CalendarDate }, ShortStay { place: &'static Place,
            guest: Option<&'static PersonData>, day: CalendarDate },
            Card { data: &'static PersonData, filed_in: Option<AreaCode>, day: CalendarDate },
            BirthPlace { 0: &'static Place }, UnreadRecord, Units,
            Scope { 0: Option<ProvinceCode> }, Residents { 0: AreaCode }, Cluster,
            Own { 0: PersonId } }
    }

    implements! {
        [Clone + Debug + Eq] Authorised<Envelope>;
        [Copy + Debug] Resource<'static>;
        [Copy + Debug + Eq] Fields, ReadGrant;
        [Copy + Debug + Ord] Action, Denial;
    }

    items! {
        Authorised::into_inner: fn(Authorised<Envelope>) -> Envelope;
        Authorised::get: fn(&Authorised<Envelope>) -> &Envelope;
        Denial::reason: fn(Denial) -> &'static str;
        Fields::withheld: fn(Fields) -> &'static [&'static str];
        Resource::record: fn(&Actor, &'static PersonVersion, CalendarDate) -> Resource<'static>;
        authorise: fn([UnitsOn<'_>; 2], Envelope) -> Result<Authorised<Envelope>, Denial>;
        decide: fn(UnitsOn<'_>, &Actor, Action, &Resource<'_>) -> Result<Fields, Denial>;
        is_at_home: fn(UnitsOn<'_>, &PersonData, AreaCode, CalendarDate) -> bool;
        moves: fn(UnitsOn<'_>, &PersonData, &PersonData, AreaCode, CalendarDate) -> bool;
    }
}

mod statistics {
    use banyan_domain::cards::Card;
    use banyan_domain::indexes::Measure;
    use banyan_domain::statistics::{
        AGE_GROUP_YEARS, AGE_GROUPS, CARD_AGE, Cell, Counts, FIRST_YEAR, Fact, Figures, Period,
        Report, RowKey, Scope,
    };
    use banyan_domain::{
        AreaCode, Locality, PersonData, PersonVersion, ProvinceCode, Sex, UnitsOn, ViewFault,
    };
    use std::collections::BTreeMap;

    use crate::api_0_2::*;

    closed_structs! {
        RowKey { 0: Scope, 1: Period }
    }

    open_structs! {
        Fact { cell: Cell }
    }

    open_default_structs! {
        Figures { population: i64, male: i64, female: i64, births: i64, deaths: i64, moved_in: i64,
            moved_out: i64, card_age: i64, card_holders: i64, incomplete: i64, with_findings: i64,
            open_duplicates: i64 }
        Report { total: Figures, parts: BTreeMap<Option<AreaCode>, Figures>,
            ages: [[i64; 2]; AGE_GROUPS], flows: BTreeMap<(AreaCode, AreaCode), i64> }
    }

    closed_enums! {
        Period { Cohort { 0: u16 }, Events { 0: u16 } }
        Scope { Locality { 0: Locality }, Province { 0: Option<ProvinceCode> } }
    }

    open_enums! {
        Cell { Residents { 0: u8, 1: Sex }, CardHolders { 0: u8, 1: u8 }, Quality { 0: Measure },
            Births, Deaths, MovedIn { 0: ProvinceCode }, MovedOut { 0: ProvinceCode } }
    }

    implements! {
        [Clone + Debug + Default + Eq] Report;
        [Copy + Debug + Default + Eq] Figures;
        [Copy + Debug + Eq] Fact;
        [Copy + Debug + Ord] Cell, Period, RowKey, Scope;
    }

    items! {
        AGE_GROUPS: usize;
        AGE_GROUP_YEARS: u16;
        CARD_AGE: u16;
        identity: fn(Counts) -> Vec<(Cell, u32)>;
        FIRST_YEAR: u16;
        Fact::of_record: fn(&PersonVersion) -> Vec<Fact>;
        Fact::of_move: fn(&PersonVersion, &PersonVersion) -> Option<[Fact; 2]>;
        Fact::of_card: fn(&PersonData, &Card) -> Option<Fact>;
        Fact::rows: fn(Fact) -> [RowKey; 2];
        Report::sum: fn(UnitsOn<'_>, Option<AreaCode>, u16, std::vec::IntoIter<Locality>, fn(Scope)
            -> Result<Vec<(RowKey, Counts)>, ViewFault>) -> Result<Report, ViewFault>;
        Scope::province: fn(Scope) -> Option<ProvinceCode>;
    }
}
