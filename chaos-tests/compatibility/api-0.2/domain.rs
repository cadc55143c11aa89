//! The root of `banyan_domain` in release 0.2.0. Frozen: do not edit.

mod root {
    use banyan_domain::cards::{
        CardCommand, CardKey, CardRule, CardSettings, CardState, CardValue, MadeCard,
    };
    use banyan_domain::directory::{
        ApprovalCommand, CorrectionCommand, DirectoryChange, DirectoryKey, DirectoryRule,
        DirectoryValue,
    };
    use banyan_domain::drafts::{Draft, ReservePin};
    use banyan_domain::indexes::{QualityCounts, SearchKey, SearchValue, Term};
    use banyan_domain::law::{Item, Rule};
    use banyan_domain::limits::{
        DOCUMENT_NUMBER_CHARS_MAX, HOUSEHOLD_NUMBER_CHARS_MAX, OFFICE_CHARS_MAX,
        OTHER_NAME_CHARS_MAX, PLACE_DETAIL_CHARS_MAX, PRINCIPAL_CHARS_MAX, REASON_CHARS_MAX,
        RELATION_TEXT_CHARS_MAX, UNIT_NAME_CHARS_MAX,
    };
    use banyan_domain::policy::Denial;
    use banyan_domain::statistics::{Counts, RowKey};
    use banyan_domain::{
        AbsenceCase, Accepted, Actor, AllotPin, AmendStay, AnnulDeath, ApplyContext, AreaCode,
        AsciiCode, AuditRecord, AuthorisedScope, BirthDate, BloodGroup, Bond, COMMAND_VERSION,
        CalendarDate, Cmnd, Command, CommandFamily, CommandHead, CommandMetadata, CommandName,
        Contact, Contradiction, CorrectPerson, Counters, CountryChange, CountryCode, CountryNumber,
        Death, DeathDate, DeathKind, Decision, DistrictCode, DocumentKind, DocumentNumber,
        Domicile, Duplicate, DuplicateStep, EmailAddress, EndLink, EndResidence, EndStay, Envelope,
        Ethnicity, Event, EventKind, EventSequence, FeatureLevel, Features, FieldFault, Finding,
        FindingCode, Fingerprint, FormKey, Household, HouseholdId, HouseholdKey, HouseholdVersion,
        IdempotencyKey, JoinHousehold, Judged, KeyValidity, LegalBasis, LifeStatus, Link, LinkEnd,
        LinkEnding, LinkPersons, Locality, LookUp, MadeStay, MadeVersion, MaritalStatus, Member,
        MemoryView, MergeObstacle, Migration, MobileNumber, Mutation, NameKey, NameOfficer,
        Nationalities, NewMember, NodeId, NotifyStay, Numbering, Office, Outcome, OverlayView,
        PersonData, PersonId, PersonName, PersonRef, PersonVersion, Pin, PinBucket, PinExplanation,
        PinPage, Place, PlaceProblem, Position, Principal, Provenance, ProvinceCode, Reason,
        RecordDeath, ReestablishPin, Reform, ReformNumber, ReformRecord, RegisterBirth,
        RegisterHousehold, RegisterPerson, RegisterStay, Rejection, RelatedPerson, Relation,
        RelationToHead, RelationshipKind, RelationshipRole, Religion, Residence, ResidenceEnding,
        Role, Sex, ShortStay, SourceDocument, Standing, StayId, StoredOutcome, Submitters, Task,
        TaskKind, TemporaryStay, Text, Tie, TimeGuard, Timestamp, ToHead, Transition, UnitChange,
        UnitFault, UnitName, UnitProblem, Units, UnitsOn, VERSION_TEXT, ValueFault, Verdict,
        VersionNumber, View, ViewFault, WardCode, Whose, apply, differing, expire, fold, foresee,
        migrate, prefetch_keys, seeded_bugs, true_on,
    };
    use std::collections::BTreeSet;
    use std::ops::Range;
    use std::sync::Arc;

    use crate::api_0_2::*;

    closed_structs! {
        Actor { principal: Principal, role: Role, admitted_by: NodeId }
        AllotPin { person: PersonId }
        AmendStay { pin: Pin, stay: StayId, until: Option<CalendarDate>, reason: Reason }
        AnnulDeath { whose: PersonRef, expected_version: VersionNumber, reason: Reason }
        ApplyContext { position: Position, ordinal: u32, time: Timestamp }
        CommandHead { office: Office, legal_basis: LegalBasis, document: SourceDocument }
        Contact { mobile: Option<MobileNumber>, email: Option<EmailAddress> }
        CorrectPerson { whose: PersonRef, expected_version: VersionNumber,
            since: Option<CalendarDate>, data: Arc<PersonData>, reason: Reason }
        CountryChange { country: CountryCode, number: CountryNumber }
        Death { kind: DeathKind, date: DeathDate, place: Place }
        Domicile { locality: Locality, household: HouseholdKey }
        EndLink { bond: RelationshipKind, pin: Pin, other: Pin, how: LinkEnding,
            date: CalendarDate }
        EndResidence { pin: Pin, how: ResidenceEnding, date: CalendarDate }
        EndStay { pin: Pin, absence: bool }
        Envelope { actor: Actor, key: IdempotencyKey, fingerprint: Fingerprint, salt: u64,
            head: CommandHead, command: Command }
        EventSequence { 0: u64 }
        FeatureLevel { 0: u32 }
        FieldFault { field: String, message: String }
        Finding { code: FindingCode, field: String }
        Fingerprint { 0: [u8; 16] }
        FormKey { area: Option<AreaCode>, office: Office, kind: DocumentKind,
            number: DocumentNumber }
        HouseholdId { 0: u64 }
        HouseholdKey { 0: u32 }
        JoinHousehold { pin: Pin, with: Pin, to_head: RelationToHead, date: CalendarDate,
            consented: bool }
        LinkEnd { how: LinkEnding, date: DeathDate, recorded: VersionNumber }
        LinkPersons { bond: RelationshipKind, pin: Pin, other: Pin, date: CalendarDate,
            place: Place, parents_consent: bool, child_consents: bool }
        Locality { province: Option<ProvinceCode>, district: Option<DistrictCode>,
            ward: Option<WardCode> }
        MadeStay { person: PersonId, stay: StayId, version: VersionNumber, late: bool }
        MadeVersion { person: PersonId, pin: Option<Pin>, version: VersionNumber,
            findings: Vec<Finding> }
        NameKey { 0: [u8; 8] }
        NameOfficer { pin: Pin, expected_version: VersionNumber, principal: Option<Principal>,
            reason: Reason }
        NewMember { pin: Pin, to_head: RelationToHead }
        NodeId { 0: u64 }
        NotifyStay { pin: Pin, place: Place, arrived: Timestamp, until: CalendarDate,
            told: Option<Timestamp>, reason: Reason }
        PersonId { 0: u64 }
        PinExplanation { place_code: u16, province: Option<&'static str>, abroad: bool, sex: Sex,
            birth_year: u16, serial: u32 }
        Place { province: Option<ProvinceCode>, district: Option<DistrictCode>,
            ward: Option<WardCode>, detail: Option<Text<PLACE_DETAIL_CHARS_MAX>>,
            country: Option<CountryCode> }
        Position { term: u64, index: u64 }
        Provenance { time: Timestamp, actor: Actor, office: Office, legal_basis: LegalBasis,
            document: SourceDocument, command: CommandName, reason: Option<Reason>,
            position: Position }
        RecordDeath { whose: PersonRef, death: Death }
        ReestablishPin { pin: Pin, expected_version: VersionNumber, reason: Reason }
        Reform { since: CalendarDate, units: Vec<UnitChange>, ended: Vec<AreaCode>,
            countries: Vec<CountryChange> }
        ReformNumber { 0: u32 }
        ReformRecord { number: ReformNumber, reform: Reform, provenance: Provenance }
        RegisterBirth { name: PersonName, birth_date: CalendarDate, sex: Sex,
            birth_registration_place: Place, birth_place: Place, native_place: Place,
            ethnicity: Option<Ethnicity>, nationalities: Nationalities,
            father: Option<RelatedPerson>, mother: Option<RelatedPerson>,
            legal_representative: Option<RelatedPerson> }
        RegisterHousehold { pin: Pin, place: Option<Place>, members: Vec<NewMember>,
            date: CalendarDate, consented: bool }
        RegisterPerson { data: Arc<PersonData>, number: Numbering, death: Option<Death> }
        RegisterStay { pin: Pin, absence: Option<AbsenceCase>, place: Place, from: CalendarDate,
            until: CalendarDate }
        RelatedPerson { name: PersonName, pin: Option<Pin>, cmnd: Option<Cmnd>,
            nationality: Option<CountryCode> }
        SourceDocument { kind: DocumentKind, number: DocumentNumber, issued: Option<CalendarDate> }
        StayId { 0: u64 }
        TimeGuard { incarnation: u64, key_floor: Timestamp, rewound_from: Timestamp }
        Timestamp { 0: i64 }
        UnitChange { unit: AreaCode, name: Option<UnitName>, above: Option<AreaCode>,
            heir_of: Vec<AreaCode>, part_of: Vec<AreaCode> }
        UnitFault { unit: AreaCode, problem: UnitProblem }
        ValueFault { 0: String }
        VersionNumber { 0: u32 }
    }

    open_structs! {
        AuditRecord { position: Position, ordinal: u32, actor: Actor, office: Office,
            command: CommandName, decision: Decision, person: Option<PersonId>,
            version: Option<VersionNumber>, key: IdempotencyKey, time: Timestamp }
        CommandMetadata { family: CommandFamily, submitters: Submitters, level: FeatureLevel,
            legal_bases: &'static [LegalBasis], documents: &'static [DocumentKind] }
        Duplicate { step: DuplicateStep, pin: Pin, other: PersonRef,
            expected: Option<[VersionNumber; 2]>, reason: Reason }
        Event { sequence: EventSequence, kind: EventKind, person: PersonId, version: VersionNumber,
            log_index: u64, time: Timestamp }
        HouseholdVersion { household: HouseholdId, version: VersionNumber, place: Place,
            members: Vec<Member>, made_by: (PersonId, VersionNumber), time: Timestamp }
        Link { tie: RelationshipRole, person: PersonId, pin: Option<Pin>, since: CalendarDate,
            place: Place, recorded: VersionNumber, findings: Vec<FindingCode>,
            ended: Option<LinkEnd> }
        Member { person: PersonId, to_head: RelationToHead, gone: bool }
        Migration { target: FeatureLevel, migrated: u64 }
        Outcome { result: Result<Accepted, Rejection>, position: Position, time: Timestamp,
            replayed: bool }
        PersonData { name: PersonName, birth_date: BirthDate, sex: Sex,
            birth_registration_place: Place, native_place: Place, ethnicity: Option<Ethnicity>,
            religion: Option<Religion>, nationalities: Nationalities,
            marital_status: Option<MaritalStatus>, permanent_residence: Place,
            temporary_residence: Option<TemporaryStay>, temporary_absence: Option<TemporaryStay>,
            current_residence: Place, blood_group: Option<BloodGroup>,
            father: Option<RelatedPerson>, mother: Option<RelatedPerson>,
            spouse: Option<RelatedPerson>, legal_representative: Option<RelatedPerson>,
            household: Option<Household>, cmnd: Option<Cmnd>,
            other_name: Option<Text<OTHER_NAME_CHARS_MAX>>, birth_place: Place, contact: Contact }
        PersonVersion { person: PersonId, version: VersionNumber, since: Option<CalendarDate>,
            pin: Option<Pin>, data: Arc<PersonData>, death: Option<Death>,
            death_recorded: Option<VersionNumber>, residence: Option<Residence>, links: Vec<Link>,
            officer: Option<Principal>, findings: Vec<Finding>, provenance: Provenance,
            key: IdempotencyKey }
        ShortStay { person: PersonId, stay: StayId, version: VersionNumber, place: Place,
            from: CalendarDate, until: CalendarDate, late: bool, withdrawn: bool,
            provenance: Provenance }
        StoredOutcome { fingerprint: Fingerprint, verdict: Verdict }
        Task { locality: Locality, day: Option<CalendarDate>, kind: TaskKind }
        Transition { mutations: Vec<Mutation>, outcome: Outcome }
    }

    open_default_structs! {
        Counters { next_person: u64, next_household: u64, next_stay: u64, next_event: u64,
            persons: u64, closed: u64, last_time: Timestamp, keys: u64,
            first_key: Option<IdempotencyKey> }
        Features { level: FeatureLevel, migration: Option<Migration>, time: TimeGuard }
    }

    closed_enums! {
        AbsenceCase { Conditions, Measure, Duty, Other, Moving }
        AreaCode { Province { 0: ProvinceCode }, District { 0: DistrictCode },
            Ward { 0: WardCode } }
        BirthDate { Full { 0: CalendarDate }, YearOnly { 0: u16 } }
        BloodGroup { A, B, Ab, O }
        Contradiction { BirthYear, Sex, BirthYearAndSex, PlaceCode }
        DeathKind { Deceased, Missing }
        Decision { Accepted, Replayed, Rejected { 0: String } }
        KeyValidity { Current, Expired, Ahead }
        MaritalStatus { NeverMarried, Married, DivorcedOrWidowed }
        Numbering { Issued { 0: Pin }, Now, Later }
        PersonRef { Pin { 0: Pin }, Record { 0: PersonId } }
        Sex { Male, Female, Unknown }
        Verdict { Accepted { person: PersonId, version: VersionNumber, other: Option<(PersonId,
            VersionNumber)> }, Stayed { made: MadeStay, judged: Option<(PersonId, VersionNumber)>,
            position: Position, time: Timestamp }, Reformed { reform: ReformNumber,
            position: Position, time: Timestamp }, Card { made: Option<MadeCard>,
            judged: Option<(PersonId, VersionNumber)>, position: Position, time: Timestamp },
            Recorded { number: u32, judged: Option<(PersonId, VersionNumber)>, position: Position,
            time: Timestamp }, Rejected { rejection: Rejection, judged: AuthorisedScope,
            position: Position, time: Timestamp } }
        ViewFault { Unreadable { 0: String }, Damaged { 0: String } }
    }

    open_enums! {
        Accepted { Version { 0: MadeVersion }, Stay { 0: MadeStay }, Reform { 0: ReformNumber },
            Card { 0: MadeCard }, CardSettings, Recorded { 0: Option<PersonId>, 1: u32 } }
        AuthorisedScope { Nothing, Command, Record { person: PersonId, version: VersionNumber,
            other: Option<(PersonId, VersionNumber)> } }
        Command { RegisterPerson { 0: Box<RegisterPerson> },
            RegisterBirth { 0: Box<RegisterBirth> }, CorrectPerson { 0: Box<CorrectPerson> },
            RecordDeath { 0: Box<RecordDeath> }, AnnulDeath { 0: Box<AnnulDeath> },
            LinkPersons { 0: Box<LinkPersons> }, EndLink { 0: Box<EndLink> },
            AllotPin { 0: AllotPin }, ReestablishPin { 0: Box<ReestablishPin> },
            RegisterHousehold { 0: Box<RegisterHousehold> },
            JoinHousehold { 0: Box<JoinHousehold> }, EndResidence { 0: Box<EndResidence> },
            RegisterStay { 0: Box<RegisterStay> }, EndStay { 0: Box<EndStay> },
            NotifyStay { 0: Box<NotifyStay> }, AmendStay { 0: Box<AmendStay> },
            ReformUnits { 0: Box<Reform> }, Duplicate { 0: Box<Duplicate> },
            NameOfficer { 0: Box<NameOfficer> }, Card { 0: Box<CardCommand> },
            ConfigureCards { 0: Box<CardSettings> }, Directory { 0: Box<DirectoryChange> },
            CorrectionRequest { 0: Box<CorrectionCommand> }, SaveDraft { 0: Box<Draft> },
            ReservePin { 0: Box<ReservePin> }, Approval { 0: Box<ApprovalCommand> } }
        CommandFamily { Persons, Links, Residence, Units, Cards, Directory }
        CommandName { RegisterPerson, RegisterBirth, CorrectPerson, RecordDeath, AnnulDeath,
            RegisterMarriage, RecogniseParent, RegisterAdoption, AppointGuardian, EndMarriage,
            EndParentage, EndAdoption, EndGuardianship, ReestablishPin, RegisterHousehold,
            ChangeHead, JoinHousehold, EndResidence, RegisterStay, DeclareAbsence, EndStay,
            EndAbsence, ReformUnits, AllotPin, ChangePerson, ReportDuplicate, MergeRecords,
            DismissDuplicate, PartRecords, NameOfficer, NotifyStay, AmendStay, WithdrawStay,
            ApplyForCard, CaptureCard, CheckCard, ReturnCard, WithdrawCard, ApproveCard, RejectCard,
            LeaseCard, ProduceCard, SpoilCard, DeliverCard, ReportCardLost, HoldCard, ReleaseCard,
            RevokeCard, ConfigureCards, ChangeDirectory, RequestCorrection, ResolveCorrection,
            SaveDraft, ReservePin, RecordScreening, RecordHolderCheck, RecordEnrolment,
            ClearFindings, ConfirmFindings, RequireMatching, SuspendMatching, ApproveSearch,
            UseApproval }
        DocumentKind { CollectionForm, UpdateForm, BirthCertificate, DeathCertificate,
            CourtDecision, Other, AuthorityDecision, MarriageCertificate, CivilStatusExtract,
            ResidenceForm }
        DuplicateStep { Report, Merge, Dismiss, Part }
        EventKind { PersonRegistered, BirthRegistered, PersonCorrected, DeathRecorded,
            DeathAnnulled, MarriageRegistered, MarriageEnded, ParentageRegistered, ParentageEnded,
            AdoptionRegistered, AdoptionEnded, GuardianshipRegistered, GuardianshipEnded,
            KinChanged, PinReestablished, ResidenceRegistered, HeadChanged, ResidenceEnded,
            StayChanged, PinAllotted, PersonChanged, DuplicateReported, RecordsMerged,
            RecordsParted, OfficerNamed }
        FindingCode { ProvinceCodeUnknown, DistrictCodeUnknown, WardCodeUnknown,
            DistrictNotInProvince, WardNotInDistrict, WardNotInProvince, PinOfOtherProvince,
            DeathRecordedElsewhere, MissingAsBefore, ParentNotLinked, ParentDiedBeforeBirth,
            MarriedUnderAge, SecondSpouse, MarriedCloseKin, AdoptedOverAge, AdoptiveParentTooYoung,
            PinReestablishmentDue, LinkedAfterDeath, PinMissing, PossibleDuplicate,
            DocumentBeforeEvent, ParentAgeImplausible, BirthsTooClose, LegacyFontText,
            DeathNotReviewed }
        LegalBasis { Collection, BirthRegistration, Correction, CivilStatus, CourtDecision,
            Residence, LocalGovernment, IdentityCard }
        LifeStatus { Alive, Deceased, Missing }
        LinkEnding { Death, Divorce, Annulment, Termination, Moved }
        LookUp { Outcome { 0: Principal, 1: IdempotencyKey }, Form { 0: FormKey }, Cmnd { 0: Cmnd },
            Pin { 0: Pin }, UsedInPage { 0: PinPage }, FullPages { 0: PinBucket },
            Residents { 0: Locality }, Term { 0: Term }, Quality { 0: Locality },
            Statistics { 0: RowKey } }
        MergeObstacle { Identity, LifeStatus, LinkedToEachOther, Parents, HoldsAnother, Links,
            MergedLater, KinTwice, Officer, OtherChanged }
        Mutation { PutVersion { 0: Box<PersonVersion> }, BindPin { pin: Pin, person: PersonId },
            CountPage { page: PinPage, used: u16 }, CountFullPages { bucket: PinBucket,
            pages: u16 }, BindCmnd { cmnd: Cmnd, person: PersonId }, UnbindCmnd { cmnd: Cmnd },
            BindOfficer { principal: Principal, person: PersonId },
            UnbindOfficer { principal: Principal }, BindForm { form: FormKey, person: PersonId },
            IndexName { key: NameKey, person: PersonId }, UnindexName { key: NameKey,
            person: PersonId }, IndexDomicile { domicile: Domicile, person: PersonId },
            UnindexDomicile { domicile: Domicile, person: PersonId }, ListDue { person: PersonId },
            UnlistDue { person: PersonId }, PutHousehold { 0: Box<HouseholdVersion> },
            PutShortStay { 0: Box<ShortStay> }, PutReform { record: Box<ReformRecord>,
            units: Arc<Units> }, ListTask { task: Task, person: PersonId }, UnlistTask { task: Task,
            person: PersonId }, CountResidents { locality: Locality, residents: u32 },
            PutOutcome { principal: Principal, key: IdempotencyKey, stored: Box<StoredOutcome> },
            DropOutcome { principal: Principal, key: IdempotencyKey }, SetCardEntry { 0: CardKey,
            1: Option<CardValue> }, SetDirectory { 0: DirectoryKey, 1: Option<DirectoryValue> },
            AddTerm { term: Term, person: PersonId, is_first: bool }, SetSearchEntry { 0: SearchKey,
            1: Option<SearchValue> }, CountQuality { locality: Locality, counts: QualityCounts },
            SetStatisticsRow { 0: RowKey, 1: Counts }, AppendEvent { 0: Event },
            AppendAudit { 0: Box<AuditRecord> }, PutCounters { 0: Counters } }
        PlaceProblem { ProvinceUnknown, Abroad, BornBefore1900, SexUnknown }
        Rejection { PinAlreadyRegistered, CmndAlreadyRegistered, FormAlreadyRegistered,
            PinContradictsRecord { what: Contradiction }, PersonNotFound, PersonAlreadyDeceased,
            DeathBeforeBirth, DateInFuture { field: String },
            VersionConflict { current: VersionNumber }, BirthPlaceUnknown { reason: PlaceProblem,
            field: String }, BucketExhausted, IdempotencyKeyReused, KeyExpired, KeyAhead, KeysFull,
            NotAllowed { denial: Denial }, LegalBasisMismatch { basis: LegalBasis,
            command: CommandName }, DocumentMismatch { document: DocumentKind, death: DeathKind },
            PinNotDue, PersonNotDeceased, DocumentInsufficient { document: DocumentKind,
            command: CommandName }, OtherPersonNotFound, LinkRefused { rules: Vec<Rule> },
            NotLinked, LinksFull, ResidenceRefused { rules: Vec<Rule> }, NotInHousehold,
            NotMergeable { obstacles: Vec<MergeObstacle> }, OfficerNamed, NotResident,
            MemberNotFound { field: String }, ReformOutOfOrder { earliest: CalendarDate,
            latest: CalendarDate }, ReformRefused { faults: Vec<UnitFault> },
            NotChangeable { field: String }, CountryNumberTaken { field: String },
            ItemNotListed { items: Vec<Item> }, HeldByLink { field: String },
            CardRefused { rule: CardRule, state: Option<CardState> },
            DirectoryRefused { rule: DirectoryRule }, CorrectionPending, CorrectionNotOpen,
            DraftRefused }
        Relation { Head, Spouse, Parent, Child, Grandparent, Grandchild, Sibling, UncleOrAunt,
            NephewOrNiece, Guardian, Ward, CoTenant, Other }
        RelationshipKind { Marriage, Parentage, Adoption, Guardianship }
        RelationshipRole { Spouse, Parent, Child, AdoptiveParent, AdoptedChild, Guardian, Ward,
            MayBeSame, KeptRecord, ClosedRecord }
        Residence { Registered { household: HouseholdId, since: CalendarDate },
            Ended { how: ResidenceEnding, since: CalendarDate } }
        ResidenceEnding { SettledAbroad, Annulled, LongAbsence, NationalityLost, LeaseOver,
            DwellingSold, DwellingGone }
        Role { Registrar { area: AreaCode }, Centre, Operator, Auditor, Planner, Agency, Citizen }
        Submitters { Offices, Centre, Agencies }
        TaskKind { StayEnds, AbsenceEnds, HeadMissing, MayBeDuplicate, DeathRecordedElsewhere }
        UnitProblem { NotThere, CodeTaken, NamedTwice, WrongLevel, NoHeir, NoName, CodeInUse }
    }

    implements! {
        [Clone + Debug + Default + Eq] Contact, MemoryView, Place, Units;
        [Clone + Debug + Display + Ord] FieldFault;
        [Clone + Debug + Eq] Accepted, Actor, AllotPin, AmendStay, AnnulDeath, AuditRecord, Command,
            CommandHead, CorrectPerson, Death, Decision, Duplicate, EmailAddress, EndLink,
            EndResidence, EndStay, Envelope, Household, HouseholdVersion, JoinHousehold, Link,
            LinkEnd, LinkPersons, MadeVersion, Member, MobileNumber, Mutation, NameOfficer,
            NewMember, NotifyStay, Outcome, PersonData, PersonVersion, Provenance, RecordDeath,
            ReestablishPin, Reform, ReformRecord, RegisterBirth, RegisterHousehold, RegisterPerson,
            RegisterStay, RelatedPerson, RelationToHead, ShortStay, StoredOutcome, TemporaryStay,
            Transition, UnitChange, Verdict;
        [Clone + Debug + Hashable + Ord] AsciiCode<8>, PersonName, Text<8>;
        [Clone + Debug + Ord] Finding, FormKey, LookUp, Nationalities, SourceDocument;
        [Clone + Eq + Error] ValueFault, ViewFault;
        [Clone + Error + Ord] Rejection;
        [Copy + Debug] UnitsOn<'static>;
        [Copy + Debug + Default + Display + Hashable + Ord] EventSequence, HouseholdId, NodeId,
            PersonId, Position, StayId, Timestamp, VersionNumber;
        [Copy + Debug + Default + Display + Ord] FeatureLevel;
        [Copy + Debug + Default + Eq] Counters, Features, TimeGuard;
        [Copy + Debug + Default + Hashable + Ord] HouseholdKey, Locality;
        [Copy + Debug + Display + Hashable + Ord] AreaCode, BirthDate, CalendarDate, CommandName,
            DistrictCode, Fingerprint, IdempotencyKey, ProvinceCode, WardCode;
        [Copy + Debug + Display + Ord] CountryNumber, UnitFault;
        [Copy + Debug + Eq] ApplyContext, AuthorisedScope, CommandFamily, CommandMetadata,
            CountryChange, Event, KeyValidity, MadeStay, Migration, Numbering, PinExplanation,
            Residence, Submitters;
        [Copy + Debug + Hashable + Ord] AbsenceCase, BloodGroup, Cmnd, Contradiction, CountryCode,
            DeathKind, DocumentKind, Domicile, DuplicateStep, Ethnicity, EventKind, FindingCode,
            LegalBasis, LifeStatus, LinkEnding, MaritalStatus, MergeObstacle, NameKey, PersonRef,
            Pin, PinBucket, PinPage, Relation, RelationshipKind, RelationshipRole, Religion,
            ResidenceEnding, Sex, Task, TaskKind, UnitProblem;
        [Copy + Debug + Ord] ReformNumber, Role;
        [Copy + Error + Ord] PlaceProblem;
        [Debug] OverlayView<'static, MemoryView>;
        [From<CalendarDate>] BirthDate;
        [From<Pin>] PersonRef;
    }

    items! {
        AbsenceCase::ALL: &'static [AbsenceCase];
        AbsenceCase::code: fn(AbsenceCase) -> i32;
        AbsenceCase::from_code: fn(i32) -> Option<AbsenceCase>;
        AbsenceCase::label: fn(AbsenceCase) -> &'static str;
        Accepted::person: fn(&Accepted) -> Option<PersonId>;
        Accepted::version: fn(&Accepted) -> Option<&MadeVersion>;
        Actor::CITIZEN_PREFIX: &str;
        Actor::citizen: fn(&Actor) -> Option<PersonId>;
        AreaCode::parse: fn(&str) -> Result<AreaCode, ValueFault>;
        AreaCode::as_str: fn(&AreaCode) -> &str;
        AsciiCode::new: fn(&str) -> Result<AsciiCode<8>, ValueFault>;
        AsciiCode::as_str: fn(&AsciiCode<8>) -> &str;
        BirthDate::year_only: fn(u16) -> Result<BirthDate, ValueFault>;
        BirthDate::from_parts: fn(u32, u32, u32) -> Result<BirthDate, ValueFault>;
        BirthDate::parse: fn(&str) -> Result<BirthDate, ValueFault>;
        BirthDate::year: fn(BirthDate) -> u16;
        BirthDate::day: fn(BirthDate) -> Option<CalendarDate>;
        BirthDate::latest: fn(BirthDate) -> CalendarDate;
        BirthDate::latest_by: fn(BirthDate, CalendarDate) -> CalendarDate;
        BirthDate::certainly_before: fn(BirthDate, BirthDate) -> bool;
        BirthDate::certainly_after: fn(BirthDate, CalendarDate) -> bool;
        BloodGroup::ALL: &'static [BloodGroup];
        BloodGroup::code: fn(BloodGroup) -> i32;
        BloodGroup::from_code: fn(i32) -> Option<BloodGroup>;
        BloodGroup::label: fn(BloodGroup) -> &'static str;
        identity: fn(Bond) -> RelationshipKind;
        COMMAND_VERSION: u32;
        CalendarDate::MAX: CalendarDate;
        CalendarDate::new: fn(u16, u8, u8) -> Result<CalendarDate, ValueFault>;
        CalendarDate::parse: fn(&str) -> Result<CalendarDate, ValueFault>;
        CalendarDate::year: fn(CalendarDate) -> u16;
        CalendarDate::month: fn(CalendarDate) -> u8;
        CalendarDate::day: fn(CalendarDate) -> u8;
        CalendarDate::in_viet_nam: fn(Timestamp) -> CalendarDate;
        CalendarDate::midnight_in_viet_nam: fn(CalendarDate) -> Timestamp;
        CalendarDate::next: fn(CalendarDate) -> CalendarDate;
        CalendarDate::days_later: fn(CalendarDate, u16) -> CalendarDate;
        CalendarDate::months_later: fn(CalendarDate, u16) -> CalendarDate;
        Cmnd::parse: fn(&str) -> Result<Cmnd, ValueFault>;
        Cmnd::as_str: fn(&Cmnd) -> &str;
        Cmnd::as_bytes: fn(&Cmnd) -> &[u8; 9];
        Command::name: fn(&Command) -> CommandName;
        Command::since: fn(&Command, CalendarDate) -> Option<CalendarDate>;
        Command::subject: fn(&Command) -> Option<PersonRef>;
        Command::judged_with: fn(&Command) -> Option<PersonRef>;
        Command::feature_level: fn(&Command) -> FeatureLevel;
        Command::reason: fn(&Command) -> Option<&Reason>;
        CommandName::ALL: &'static [CommandName];
        CommandName::code: fn(CommandName) -> i32;
        CommandName::from_code: fn(i32) -> Option<CommandName>;
        CommandName::label: fn(CommandName) -> &'static str;
        CommandName::metadata: fn(CommandName) -> CommandMetadata;
        CommandName::is_of_links: fn(CommandName) -> bool;
        CommandName::is_of_matcher: fn(CommandName) -> bool;
        CommandName::is_of_residence: fn(CommandName) -> bool;
        CommandName::legal_bases: fn(CommandName) -> &'static [LegalBasis];
        Contact::is_empty: fn(&Contact) -> bool;
        Contradiction::what: fn(Contradiction) -> &'static str;
        Counters::test_persons: fn(&Counters) -> u64;
        CountryCode::VN: CountryCode;
        CountryCode::new: fn(&str) -> Result<CountryCode, ValueFault>;
        CountryCode::as_str: fn(&CountryCode) -> &str;
        CountryNumber::parse: fn(&str) -> Result<CountryNumber, ValueFault>;
        CountryNumber::get: fn(CountryNumber) -> u16;
        identity: fn(DeathDate) -> BirthDate;
        DeathKind::ALL: &'static [DeathKind];
        DeathKind::code: fn(DeathKind) -> i32;
        DeathKind::from_code: fn(i32) -> Option<DeathKind>;
        DeathKind::label: fn(DeathKind) -> &'static str;
        DistrictCode::new: fn(&str) -> Result<DistrictCode, ValueFault>;
        DistrictCode::as_str: fn(&DistrictCode) -> &str;
        DocumentKind::ALL: &'static [DocumentKind];
        DocumentKind::code: fn(DocumentKind) -> i32;
        DocumentKind::from_code: fn(i32) -> Option<DocumentKind>;
        DocumentKind::label: fn(DocumentKind) -> &'static str;
        DocumentKind::is_form: fn(DocumentKind) -> bool;
        DocumentKind::carries_death: fn(DocumentKind, DeathKind, CommandName) -> bool;
        DocumentKind::annuls_death: fn(DocumentKind, bool) -> bool;
        DocumentKind::carries: fn(DocumentKind, CommandName) -> bool;
        DocumentKind::proves_death: fn(DocumentKind) -> bool;
        identity: fn(DocumentNumber) -> Text<DOCUMENT_NUMBER_CHARS_MAX>;
        Domicile::of: fn(&PersonData) -> Domicile;
        DuplicateStep::ALL: &'static [DuplicateStep];
        DuplicateStep::code: fn(DuplicateStep) -> i32;
        DuplicateStep::from_code: fn(i32) -> Option<DuplicateStep>;
        DuplicateStep::label: fn(DuplicateStep) -> &'static str;
        EmailAddress::parse: fn(&str) -> Result<EmailAddress, ValueFault>;
        EmailAddress::as_str: fn(&EmailAddress) -> &str;
        Ethnicity::new: fn(&str) -> Result<Ethnicity, ValueFault>;
        Ethnicity::code: fn(Ethnicity) -> u8;
        Ethnicity::text: fn(Ethnicity) -> String;
        EventKind::parse: fn(&str) -> Result<EventKind, ValueFault>;
        EventKind::ALL: &'static [EventKind];
        EventKind::code: fn(EventKind) -> i32;
        EventKind::from_code: fn(i32) -> Option<EventKind>;
        EventKind::label: fn(EventKind) -> &'static str;
        EventSequence::get: fn(EventSequence) -> u64;
        FeatureLevel::FIRST: FeatureLevel;
        FeatureLevel::RELEASE_0_2: FeatureLevel;
        FeatureLevel::LATEST: FeatureLevel;
        FeatureLevel::storage_format: fn(FeatureLevel) -> u32;
        Features::index_level: fn(Features, PersonId) -> FeatureLevel;
        Features::required: fn(Features) -> FeatureLevel;
        FieldFault::new: fn(&'static str, &'static str) -> FieldFault;
        FieldFault::under: fn(FieldFault, &str) -> FieldFault;
        FindingCode::ALL: &'static [FindingCode];
        FindingCode::code: fn(FindingCode) -> i32;
        FindingCode::from_code: fn(i32) -> Option<FindingCode>;
        FindingCode::label: fn(FindingCode) -> &'static str;
        Fingerprint::from_slice: fn(&[u8]) -> Option<Fingerprint>;
        Fingerprint::as_bytes: fn(&Fingerprint) -> &[u8; 16];
        FormKey::of: fn(&Units, &Role, &Office, &SourceDocument) -> FormKey;
        Household::new: fn(Option<Text<HOUSEHOLD_NUMBER_CHARS_MAX>>, Relation,
            Option<Text<RELATION_TEXT_CHARS_MAX>>, Option<RelatedPerson>, Vec<RelatedPerson>)
            -> Result<Household, Vec<FieldFault>>;
        Household::number: fn(&Household) -> Option<&Text<HOUSEHOLD_NUMBER_CHARS_MAX>>;
        Household::relation: fn(&Household) -> Relation;
        Household::relation_text: fn(&Household) -> Option<&Text<RELATION_TEXT_CHARS_MAX>>;
        Household::head: fn(&Household) -> Option<&RelatedPerson>;
        Household::members: fn(&Household) -> &[RelatedPerson];
        HouseholdId::get: fn(HouseholdId) -> u64;
        HouseholdKey::of: fn(&str) -> HouseholdKey;
        HouseholdVersion::head: fn(&HouseholdVersion) -> Option<PersonId>;
        HouseholdVersion::task: fn(&HouseholdVersion) -> Option<(Task, PersonId)>;
        IdempotencyKey::new: fn(Timestamp, [u8; 10]) -> IdempotencyKey;
        IdempotencyKey::parse: fn(&[u8]) -> Result<IdempotencyKey, ValueFault>;
        IdempotencyKey::as_bytes: fn(&IdempotencyKey) -> &[u8; 16];
        IdempotencyKey::made: fn(&IdempotencyKey) -> Timestamp;
        IdempotencyKey::standing: fn(&IdempotencyKey, Timestamp) -> KeyValidity;
        IdempotencyKey::window_start: fn(Timestamp) -> Timestamp;
        identity: fn(Judged) -> AuthorisedScope;
        LegalBasis::ALL: &'static [LegalBasis];
        LegalBasis::code: fn(LegalBasis) -> i32;
        LegalBasis::from_code: fn(i32) -> Option<LegalBasis>;
        LegalBasis::label: fn(LegalBasis) -> &'static str;
        LegalBasis::carries_death: fn(LegalBasis, DeathKind) -> bool;
        LifeStatus::ALL: &'static [LifeStatus];
        LifeStatus::code: fn(LifeStatus) -> i32;
        LifeStatus::from_code: fn(i32) -> Option<LifeStatus>;
        LifeStatus::label: fn(LifeStatus) -> &'static str;
        Link::holds: fn(&Link) -> bool;
        Link::is_void: fn(&Link) -> bool;
        Link::held_on: fn(&Link, CalendarDate) -> bool;
        LinkEnding::ALL: &'static [LinkEnding];
        LinkEnding::code: fn(LinkEnding) -> i32;
        LinkEnding::from_code: fn(i32) -> Option<LinkEnding>;
        LinkEnding::label: fn(LinkEnding) -> &'static str;
        Locality::of: fn(&Place, &Place) -> Locality;
        Locality::lies_in: fn(Locality, UnitsOn<'_>, AreaCode) -> bool;
        Locality::part_of: fn(Locality, UnitsOn<'_>, Option<AreaCode>) -> Option<AreaCode>;
        Locality::place: fn(Locality) -> Place;
        MaritalStatus::ALL: &'static [MaritalStatus];
        MaritalStatus::code: fn(MaritalStatus) -> i32;
        MaritalStatus::from_code: fn(i32) -> Option<MaritalStatus>;
        MaritalStatus::label: fn(MaritalStatus) -> &'static str;
        MemoryView::new: fn() -> MemoryView;
        MemoryView::at_level: fn(FeatureLevel) -> MemoryView;
        MemoryView::set_level: fn(&mut MemoryView, FeatureLevel);
        MemoryView::absorb: fn(&mut MemoryView, std::vec::IntoIter<Mutation>);
        MemoryView::due: fn(&MemoryView) -> &BTreeSet<PersonId>;
        MemoryView::tasks: fn(&MemoryView) -> &BTreeSet<(Task, PersonId)>;
        MemoryView::reforms: fn(&MemoryView) -> &[ReformRecord];
        MemoryView::events: fn(&MemoryView) -> &[Event];
        MemoryView::audit: fn(&MemoryView) -> &[AuditRecord];
        MergeObstacle::ALL: &'static [MergeObstacle];
        MergeObstacle::code: fn(MergeObstacle) -> i32;
        MergeObstacle::from_code: fn(i32) -> Option<MergeObstacle>;
        MergeObstacle::label: fn(MergeObstacle) -> &'static str;
        MergeObstacle::words: fn(MergeObstacle) -> &'static str;
        MobileNumber::parse: fn(&str) -> Result<MobileNumber, ValueFault>;
        MobileNumber::as_str: fn(&MobileNumber) -> &str;
        NameKey::of: fn(&PersonName, BirthDate) -> NameKey;
        NameKey::of_spellings: fn(&PersonName, BirthDate) -> BTreeSet<NameKey>;
        NameKey::to_index: fn(&PersonName, BirthDate, FeatureLevel) -> Vec<NameKey>;
        NameKey::to_look_up: fn(&PersonName, BirthDate, FeatureLevel) -> BTreeSet<NameKey>;
        Nationalities::new: fn(Vec<CountryCode>) -> Result<Nationalities, ValueFault>;
        Nationalities::codes: fn(&Nationalities) -> &[CountryCode];
        NodeId::get: fn(NodeId) -> u64;
        Numbering::issued: fn(&Numbering) -> Option<&Pin>;
        identity: fn(Office) -> AsciiCode<OFFICE_CHARS_MAX>;
        OverlayView::new: fn(&'static MemoryView) -> OverlayView<'static, MemoryView>;
        OverlayView::absorb: fn(&mut OverlayView<'static, MemoryView>,
            std::vec::IntoIter<Mutation>);
        PersonData::findings: fn(&PersonData, UnitsOn<'_>) -> Vec<Finding>;
        PersonId::get: fn(PersonId) -> u64;
        PersonName::new: fn(&str, &str, &str) -> Result<PersonName, Vec<FieldFault>>;
        PersonName::parse: fn(&str) -> Result<PersonName, Vec<FieldFault>>;
        PersonName::family: fn(&PersonName) -> &str;
        PersonName::middle: fn(&PersonName) -> &str;
        PersonName::given: fn(&PersonName) -> &str;
        PersonName::full: fn(&PersonName) -> String;
        PersonName::search_key: fn(&PersonName) -> String;
        PersonName::is_spelling_of: fn(&PersonName, &PersonName) -> bool;
        PersonName::matches: fn(&PersonName, &PersonName, FeatureLevel) -> bool;
        PersonName::folded: fn(&PersonName) -> String;
        PersonName::spelling: fn(&str) -> String;
        PersonRef::parse: fn(&str) -> Result<PersonRef, ValueFault>;
        PersonRef::text: fn(&PersonRef) -> String;
        PersonRef::pin: fn(&PersonRef) -> Option<&Pin>;
        PersonVersion::form_key: fn(&PersonVersion, &Units) -> FormKey;
        PersonVersion::merged_into: fn(&PersonVersion) -> Option<PersonId>;
        PersonVersion::is_closed: fn(&PersonVersion) -> bool;
        PersonVersion::is_gone: fn(&PersonVersion) -> bool;
        PersonVersion::tasks: fn(&PersonVersion) -> Vec<Task>;
        PersonVersion::possible_duplicate: fn(&PersonVersion) -> Option<PersonId>;
        PersonVersion::is_test: fn(&PersonVersion) -> bool;
        PersonVersion::is_to_be_renumbered: fn(&PersonVersion) -> bool;
        PersonVersion::awaits_number: fn(&PersonVersion) -> bool;
        PersonVersion::whose: fn(&PersonVersion) -> PersonRef;
        PersonVersion::life_status: fn(&PersonVersion) -> LifeStatus;
        Pin::parse: fn(&str) -> Result<Pin, ValueFault>;
        Pin::in_bucket: fn(PinBucket, u32) -> Pin;
        Pin::as_str: fn(&Pin) -> &str;
        Pin::as_bytes: fn(&Pin) -> &[u8; 12];
        Pin::is_test: fn(&Pin) -> bool;
        Pin::bucket: fn(&Pin) -> PinBucket;
        Pin::serial: fn(&Pin) -> u32;
        Pin::explain: fn(&Pin) -> PinExplanation;
        Pin::contradicts: fn(&Pin, UnitsOn<'_>, BirthDate, Sex) -> Option<Contradiction>;
        PinBucket::for_person: fn(ProvinceCode, BirthDate, Sex) -> Result<PinBucket, PlaceProblem>;
        PinBucket::for_person_from: fn(CountryNumber, BirthDate, Sex) -> Result<PinBucket,
            PlaceProblem>;
        PinBucket::digits: fn(&PinBucket) -> [u8; 6];
        PinBucket::sex: fn(&PinBucket) -> Sex;
        PinBucket::birth_year: fn(&PinBucket) -> u16;
        PinBucket::province: fn(&PinBucket) -> Option<ProvinceCode>;
        PinPage::of: fn(&Pin) -> PinPage;
        PinPage::holding: fn(PinBucket, u32) -> PinPage;
        PinPage::bucket: fn(&PinPage) -> PinBucket;
        PinPage::index: fn(&PinPage) -> u8;
        PinPage::serials: fn(&PinPage) -> Range<u32>;
        PinPage::capacity: fn(&PinPage) -> u16;
        Place::is_abroad: fn(&Place) -> bool;
        Place::is_of_tests: fn(&Place) -> bool;
        Place::is_empty: fn(&Place) -> bool;
        PlaceProblem::field: fn(PlaceProblem) -> &'static str;
        identity: fn(Principal) -> AsciiCode<PRINCIPAL_CHARS_MAX>;
        ProvinceCode::new: fn(&str) -> Result<ProvinceCode, ValueFault>;
        ProvinceCode::as_str: fn(&ProvinceCode) -> &str;
        ProvinceCode::TEST: ProvinceCode;
        identity: fn(Reason) -> Text<REASON_CHARS_MAX>;
        Reform::is_of_countries: fn(&Reform) -> bool;
        Reform::is_of_size: fn(&Reform) -> bool;
        Rejection::name: fn(&Rejection) -> &'static str;
        Relation::ALL: &'static [Relation];
        Relation::code: fn(Relation) -> i32;
        Relation::from_code: fn(i32) -> Option<Relation>;
        Relation::label: fn(Relation) -> &'static str;
        RelationToHead::HEAD: RelationToHead;
        RelationToHead::new: fn(Relation, Option<Text<RELATION_TEXT_CHARS_MAX>>)
            -> Result<RelationToHead, Vec<FieldFault>>;
        RelationToHead::relation: fn(&RelationToHead) -> Relation;
        RelationToHead::words: fn(&RelationToHead) -> Option<&Text<RELATION_TEXT_CHARS_MAX>>;
        RelationshipKind::ALL: &'static [RelationshipKind];
        RelationshipKind::code: fn(RelationshipKind) -> i32;
        RelationshipKind::from_code: fn(i32) -> Option<RelationshipKind>;
        RelationshipKind::label: fn(RelationshipKind) -> &'static str;
        RelationshipKind::tie: fn(RelationshipKind) -> RelationshipRole;
        RelationshipKind::ends_by: fn(RelationshipKind, LinkEnding) -> bool;
        RelationshipRole::ALL: &'static [RelationshipRole];
        RelationshipRole::code: fn(RelationshipRole) -> i32;
        RelationshipRole::from_code: fn(i32) -> Option<RelationshipRole>;
        RelationshipRole::label: fn(RelationshipRole) -> &'static str;
        RelationshipRole::reverse: fn(RelationshipRole) -> RelationshipRole;
        RelationshipRole::is_of_records: fn(RelationshipRole) -> bool;
        RelationshipRole::ends_with_life: fn(RelationshipRole) -> bool;
        Religion::new: fn(&str) -> Result<Religion, ValueFault>;
        Religion::code: fn(Religion) -> u8;
        Religion::text: fn(Religion) -> String;
        Residence::household: fn(&Residence) -> Option<HouseholdId>;
        ResidenceEnding::ALL: &'static [ResidenceEnding];
        ResidenceEnding::code: fn(ResidenceEnding) -> i32;
        ResidenceEnding::from_code: fn(i32) -> Option<ResidenceEnding>;
        ResidenceEnding::label: fn(ResidenceEnding) -> &'static str;
        Role::word: fn(&Role) -> &'static str;
        Role::area: fn(&Role) -> Option<AreaCode>;
        Role::parse: fn(&str, &str) -> Result<Role, ValueFault>;
        Sex::ALL: &'static [Sex];
        Sex::code: fn(Sex) -> i32;
        Sex::from_code: fn(i32) -> Option<Sex>;
        Sex::label: fn(Sex) -> &'static str;
        ShortStay::was_on: fn(&ShortStay, CalendarDate) -> bool;
        ShortStay::made: fn(&ShortStay) -> MadeStay;
        identity: fn(Standing) -> KeyValidity;
        StayId::get: fn(StayId) -> u64;
        TaskKind::ALL: &'static [TaskKind];
        TaskKind::code: fn(TaskKind) -> i32;
        TaskKind::from_code: fn(i32) -> Option<TaskKind>;
        TaskKind::label: fn(TaskKind) -> &'static str;
        TemporaryStay::new: fn(Place, Option<CalendarDate>, Option<CalendarDate>)
            -> Result<TemporaryStay, Vec<FieldFault>>;
        TemporaryStay::declared_as: fn(TemporaryStay, AbsenceCase) -> TemporaryStay;
        TemporaryStay::absence: fn(&TemporaryStay) -> Option<AbsenceCase>;
        TemporaryStay::place: fn(&TemporaryStay) -> &Place;
        TemporaryStay::from: fn(&TemporaryStay) -> Option<CalendarDate>;
        TemporaryStay::until: fn(&TemporaryStay) -> Option<CalendarDate>;
        TemporaryStay::is_over: fn(&TemporaryStay, CalendarDate) -> bool;
        Text::new: fn(&str) -> Result<Text<8>, ValueFault>;
        Text::optional: fn(&str) -> Result<Option<Text<8>>, ValueFault>;
        Text::as_str: fn(&Text<8>) -> &str;
        identity: fn(Tie) -> RelationshipRole;
        Timestamp::get: fn(Timestamp) -> i64;
        identity: fn(ToHead) -> RelationToHead;
        identity: fn(UnitName) -> Text<UNIT_NAME_CHARS_MAX>;
        UnitProblem::ALL: &'static [UnitProblem];
        UnitProblem::code: fn(UnitProblem) -> i32;
        UnitProblem::from_code: fn(i32) -> Option<UnitProblem>;
        UnitProblem::label: fn(UnitProblem) -> &'static str;
        UnitProblem::words: fn(UnitProblem) -> &'static str;
        Units::reformed: fn(&Units, &Reform) -> Result<Units, Vec<UnitFault>>;
        Units::FIRST_DAY: CalendarDate;
        Units::first: fn() -> &'static Arc<Units>;
        Units::first_list: fn() -> UnitsOn<'static>;
        Units::on: fn(&Units, CalendarDate) -> UnitsOn<'_>;
        Units::reforms: fn(&Units) -> &[CalendarDate];
        Units::digest: fn(&Units) -> &[u8; 32];
        Units::origin: fn(&Units, AreaCode) -> AreaCode;
        Units::origins_around: fn(&Units, AreaCode) -> &[AreaCode];
        UnitsOn::lies_in: fn(UnitsOn<'static>, &Place, AreaCode) -> bool;
        UnitsOn::written: fn(UnitsOn<'static>, &Place) -> Vec<(AreaCode, &'static str)>;
        UnitsOn::is_same_commune: fn(UnitsOn<'static>, &Place, &Place) -> bool;
        UnitsOn::is_numbered_in: fn(UnitsOn<'static>, &Pin, &Place) -> bool;
        UnitsOn::or_in: fn(UnitsOn<'static>, &Place, CalendarDate) -> Vec<AreaCode>;
        UnitsOn::province_of: fn(UnitsOn<'static>, &Place) -> Option<ProvinceCode>;
        UnitsOn::findings: fn(UnitsOn<'static>, &Place, &str, &mut Vec<Finding>);
        UnitsOn::disambiguated: fn(UnitsOn<'static>, &Place, CalendarDate) -> Option<Place>;
        UnitsOn::of_day: fn(UnitsOn<'static>, CalendarDate) -> UnitsOn<'static>;
        UnitsOn::number_of: fn(UnitsOn<'static>, CountryCode) -> Option<CountryNumber>;
        UnitsOn::has: fn(UnitsOn<'static>, AreaCode) -> bool;
        UnitsOn::knows: fn(UnitsOn<'static>, AreaCode) -> bool;
        UnitsOn::name: fn(UnitsOn<'static>, AreaCode) -> Option<&'static str>;
        UnitsOn::today: fn(UnitsOn<'static>, AreaCode) -> Option<AreaCode>;
        UnitsOn::above: fn(UnitsOn<'static>, AreaCode) -> Option<AreaCode>;
        UnitsOn::is_within: fn(UnitsOn<'static>, AreaCode, AreaCode) -> bool;
        UnitsOn::province_around: fn(UnitsOn<'static>, AreaCode) -> AreaCode;
        UnitsOn::province_slug: fn(UnitsOn<'static>, ProvinceCode) -> Option<&'static str>;
        UnitsOn::province_of_slug: fn(UnitsOn<'static>, &str) -> Option<ProvinceCode>;
        UnitsOn::district_of_ward: fn(UnitsOn<'static>, WardCode) -> Option<DistrictCode>;
        VERSION_TEXT: std::sync::LazyLock<String>;
        ValueFault::new: fn(&'static str) -> ValueFault;
        ValueFault::at: fn(ValueFault, &'static str) -> FieldFault;
        VersionNumber::get: fn(VersionNumber) -> u32;
        View::units: fn(&MemoryView) -> Result<&Units, ViewFault>;
        View::version: fn(&MemoryView, PersonId) -> Result<Option<PersonVersion>, ViewFault>;
        View::version_at: fn(&MemoryView, PersonId, VersionNumber) -> Result<Option<PersonVersion>,
            ViewFault>;
        View::household: fn(&MemoryView, HouseholdId) -> Result<Option<HouseholdVersion>,
            ViewFault>;
        View::first_household: fn(&MemoryView, HouseholdId) -> Result<Option<HouseholdVersion>,
            ViewFault>;
        View::short_stay: fn(&MemoryView, PersonId, StayId) -> Result<Option<ShortStay>, ViewFault>;
        View::person_by_pin: fn(&MemoryView, &Pin) -> Result<Option<PersonId>, ViewFault>;
        View::person_by_cmnd: fn(&MemoryView, &Cmnd) -> Result<Option<PersonId>, ViewFault>;
        View::officer: fn(&MemoryView, &Principal) -> Result<Option<PersonId>, ViewFault>;
        View::person_by_form: fn(&MemoryView, &FormKey) -> Result<Option<PersonId>, ViewFault>;
        View::outcome: fn(&MemoryView, &Principal, &IdempotencyKey) -> Result<Option<StoredOutcome>,
            ViewFault>;
        View::stored_keys: fn(&MemoryView, IdempotencyKey, Timestamp, usize)
            -> Result<Vec<(IdempotencyKey, Principal)>, ViewFault>;
        View::used_in_page: fn(&MemoryView, &PinPage) -> Result<u16, ViewFault>;
        View::full_pages: fn(&MemoryView, &PinBucket) -> Result<u16, ViewFault>;
        View::first_free_serial: fn(&MemoryView, &PinBucket, Range<u32>) -> Result<Option<u32>,
            ViewFault>;
        View::residents: fn(&MemoryView, &Locality) -> Result<u32, ViewFault>;
        View::is_reserved: fn(&MemoryView, &Pin) -> Result<bool, ViewFault>;
        View::card_entry: fn(&MemoryView, &CardKey) -> Result<Option<CardValue>, ViewFault>;
        View::directory_value: fn(&MemoryView, &DirectoryKey) -> Result<Option<DirectoryValue>,
            ViewFault>;
        View::first_by_term: fn(&MemoryView, &Term) -> Result<Option<PersonId>, ViewFault>;
        View::others_by_term: fn(&MemoryView, &Term, usize) -> Result<Vec<PersonId>, ViewFault>;
        View::quality: fn(&MemoryView, &Locality) -> Result<QualityCounts, ViewFault>;
        View::statistics_row: fn(&MemoryView, &RowKey) -> Result<Counts, ViewFault>;
        View::features: fn(&MemoryView) -> Result<Features, ViewFault>;
        View::counters: fn(&MemoryView) -> Result<Counters, ViewFault>;
        WardCode::new: fn(&str) -> Result<WardCode, ValueFault>;
        WardCode::as_str: fn(&WardCode) -> &str;
        identity: fn(Whose) -> PersonRef;
        apply: fn(&MemoryView, &ApplyContext, &Envelope) -> Result<Transition, ViewFault>;
        expire: fn(&MemoryView, Timestamp, usize) -> Result<Vec<Mutation>, ViewFault>;
        fold: fn(&str) -> String;
        migrate: fn(&MemoryView, Position, Range<u64>) -> Result<Vec<Mutation>, ViewFault>;
        prefetch_keys: fn(&Envelope, Option<&PersonVersion>, fn(LookUp));
        true_on: fn(&[PersonVersion], CalendarDate) -> Option<PersonVersion>;
    }

    iterators! {
        Command::others(&Command) -> &Pin;
        HouseholdVersion::living(&HouseholdVersion) -> &Member;
        MemoryView::history(&MemoryView, PersonId) -> &PersonVersion;
        MemoryView::versions(&MemoryView) -> &PersonVersion;
        MemoryView::by_name(&MemoryView, NameKey) -> PersonId;
        MemoryView::domiciles(&MemoryView) -> &(Domicile, PersonId);
        MemoryView::households(&MemoryView) -> &HouseholdVersion;
        MemoryView::short_stays(&MemoryView) -> &ShortStay;
        MemoryView::outcomes(&MemoryView) -> (IdempotencyKey, &Principal, &StoredOutcome);
        PersonVersion::closed_records(&PersonVersion) -> &Link;
        PersonVersion::all_records(&PersonVersion) -> PersonId;
        PinBucket::serials(&PinBucket, u64) -> u32;
        PinPage::others(PinPage) -> PinPage;
        UnitsOn::of(UnitsOn<'static>, &Place) -> AreaCode;
        UnitsOn::all(UnitsOn<'static>) -> AreaCode;
        UnitsOn::provinces(UnitsOn<'static>) -> (ProvinceCode, &'static str);
        UnitsOn::wards(UnitsOn<'static>) -> (WardCode, DistrictCode, ProvinceCode);
        differing(&'static PersonData, &'static PersonData) -> &'static str;
    }
}
