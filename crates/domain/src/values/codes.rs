//! Enumerations with stable numeric codes for the wire and the store.

macro_rules! coded {
    ($(#[$doc:meta])* $name:ident { $($(#[$variant_doc:meta])* $variant:ident = $code:literal $label:expr),+ $(,)? }) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum $name {
            $($(#[$variant_doc])* $variant = $code),+
        }

        impl $name {
            /// Every value, in the order of the codes.
            pub const ALL: &'static [Self] = &[$(Self::$variant),+];

            /// The code that the wire and the store use; never given to another meaning.
            #[must_use]
            pub const fn code(self) -> i32 {
                self as i32
            }

            /// The value with that code; none for a number that no value has.
            #[must_use]
            pub const fn from_code(code: i32) -> Option<Self> {
                match code {
                    $($code => Some(Self::$variant),)+
                    _ => None,
                }
            }

            /// A stable name for answers and reports: in upper case, but for events and commands, which are called as in the code.
            #[must_use]
            pub const fn label(self) -> &'static str {
                match self {
                    $(Self::$variant => $label),+
                }
            }
        }
    };
}

pub(crate) use coded;

coded! {
    /// Sex as registered (QCVN 109:2017/BTTTT: 1 male, 2 female; its 0 for unknown is 3 here, where 0 is nothing said).
    Sex {
        /// Male.
        Male = 1 "MALE",
        /// Female.
        Female = 2 "FEMALE",
        /// Not known, or not determined yet: no number can say it.
        Unknown = 3 "UNKNOWN",
    }
}

coded! {
    /// Marital status (QCVN 109:2017/BTTTT).
    MaritalStatus {
        /// Never married.
        NeverMarried = 1 "NEVER_MARRIED",
        /// Married.
        Married = 2 "MARRIED",
        /// Divorced or widowed.
        DivorcedOrWidowed = 3 "DIVORCED_OR_WIDOWED",
    }
}

coded! {
    /// Blood group (QCVN 109:2017/BTTTT), recorded only on the citizen's request (Law 59/2014/QH13 Art. 9(1)(m)).
    BloodGroup {
        /// Group A.
        A = 1 "A",
        /// Group B.
        B = 2 "B",
        /// Group AB.
        Ab = 3 "AB",
        /// Group O.
        O = 4 "O",
    }
}

coded! {
    /// Relation to the head of the household (categories of Circular 55/2021/TT-BCA Art. 6).
    Relation {
        /// The head.
        Head = 1 "HEAD",
        /// Wife or husband.
        Spouse = 2 "SPOUSE",
        /// Father, mother, in-law, adoptive or step-parent.
        Parent = 3 "PARENT",
        /// Child, adopted, step-child or child-in-law.
        Child = 4 "CHILD",
        /// Grandparent or great-grandparent.
        Grandparent = 5 "GRANDPARENT",
        /// Grandchild or great-grandchild.
        Grandchild = 6 "GRANDCHILD",
        /// Sibling, half-sibling or sibling-in-law.
        Sibling = 7 "SIBLING",
        /// Uncle or aunt.
        UncleOrAunt = 8 "UNCLE_OR_AUNT",
        /// Nephew or niece.
        NephewOrNiece = 9 "NEPHEW_OR_NIECE",
        /// Guardian.
        Guardian = 10 "GUARDIAN",
        /// Ward of a guardian.
        Ward = 11 "WARD",
        /// Co-tenant.
        CoTenant = 12 "CO_TENANT",
        /// Another relation, spelled out in words.
        Other = 13 "OTHER",
    }
}

coded! {
    /// How a life ended on record (Law 59/2014/QH13 Art. 9(1)(p)).
    DeathKind {
        /// Dead.
        Deceased = 1 "DECEASED",
        /// Declared missing by a court (Civil Code 2015 Art. 68).
        Missing = 2 "MISSING",
    }
}

coded! {
    /// Whether a person is alive as far as the registry knows.
    LifeStatus {
        /// Alive.
        Alive = 1 "ALIVE",
        /// Dead.
        Deceased = 2 "DECEASED",
        /// Declared missing.
        Missing = 3 "MISSING",
        /// The registration was made in error and is void.
        Voided = 4 "VOIDED",
    }
}

coded! {
    /// What could not be confirmed about a record that was kept as written. The known units are those of [`crate::Units`].
    FindingCode {
        /// The province code is none of the 63.
        ProvinceCodeUnknown = 1 "PROVINCE_CODE_UNKNOWN",
        /// The district code is in no known list.
        DistrictCodeUnknown = 2 "DISTRICT_CODE_UNKNOWN",
        /// The ward code is in no known list.
        WardCodeUnknown = 3 "WARD_CODE_UNKNOWN",
        /// The district belongs to another province.
        DistrictNotInProvince = 4 "DISTRICT_NOT_IN_PROVINCE",
        /// The ward belongs to another district.
        WardNotInDistrict = 5 "WARD_NOT_IN_DISTRICT",
        /// The ward belongs to another province.
        WardNotInProvince = 6 "WARD_NOT_IN_PROVINCE",
        /// The PIN opens with another place than that of the birth registration.
        PinOfOtherProvince = 7 "PIN_OF_OTHER_PROVINCE",
        /// The death was recorded where it happened, by an office that is not the person's own.
        DeathRecordedElsewhere = 8 "DEATH_RECORDED_ELSEWHERE",
        /// A death was taken back, and the person is missing as before it: a court has yet to take that back, too.
        MissingAsBefore = 9 "MISSING_AS_BEFORE",
        /// A parent whom a birth names by number is linked to nobody: that number leads to no such person.
        ParentNotLinked = 10 "PARENT_NOT_LINKED",
        /// A parent had died before the child was born.
        ParentDiedBeforeBirth = 11 "PARENT_DIED_BEFORE_BIRTH",
        /// One of the two had not the age of marriage.
        MarriedUnderAge = 12 "MARRIED_UNDER_AGE",
        /// One of the two was married to somebody else.
        SecondSpouse = 13 "SECOND_SPOUSE",
        /// They are close kin.
        MarriedCloseKin = 14 "MARRIED_CLOSE_KIN",
        /// The adopted was no child any more.
        AdoptedOverAge = 15 "ADOPTED_OVER_AGE",
        /// The adoptive parent was not old enough for the child.
        AdoptiveParentTooYoung = 16 "ADOPTIVE_PARENT_TOO_YOUNG",
        /// Sex, birth year or place of birth registration have changed, and the number still says what they were: a new one is to be given.
        PinReestablishmentDue = 17 "PIN_REESTABLISHMENT_DUE",
        /// The dead was married, or had a guardian or a ward, only after the day of the death.
        LinkedAfterDeath = 18 "LINKED_AFTER_DEATH",
        /// The person has no number yet. The field says what stands in the way of one; `pin`: nothing does.
        PinMissing = 19 "PIN_MISSING",
        /// Another record is probably of the same person. The field names it: `records.R4711`.
        PossibleDuplicate = 20 "POSSIBLE_DUPLICATE",
        /// The source document was issued before the birth or death that it records.
        DocumentBeforeEvent = 21 "DOCUMENT_BEFORE_EVENT",
        /// Going by their PIN, a parent was too young or too old at the birth.
        ParentAgeImplausible = 22 "PARENT_AGE_IMPLAUSIBLE",
        /// The mother has another child who is too close in age, and is not a twin.
        BirthsTooClose = 23 "BIRTHS_TOO_CLOSE",
        /// The text seems to have been typed for a VNI or TCVN3 font.
        LegacyFontText = 24 "LEGACY_FONT_TEXT",
        /// The home office has not yet reviewed a death that another area recorded.
        DeathNotReviewed = 25 "DEATH_NOT_REVIEWED",
        /// The record under the PIN of a relative or head of household contradicts this one.
        RelativeContradicted = 26 "RELATIVE_CONTRADICTED",
        /// The spouse's record does not name this person as spouse.
        SpouseOneSided = 27 "SPOUSE_ONE_SIDED",
        /// Another living person's form also claims to be the head of this household.
        TwoHeads = 28 "TWO_HEADS",
        /// A member of a household has no address, or one in another commune than the head's.
        HouseholdAddressDiffers = 29 "HOUSEHOLD_ADDRESS_DIFFERS",
        /// The code is that of no recognised religion.
        ReligionCodeUnknown = 30 "RELIGION_CODE_UNKNOWN",
        /// Two records of one person differ in this field, and nobody has chosen between them.
        MergeConflict = 31 "MERGE_CONFLICT",
        /// An officer asks to void the record. The field names the version that did: `versions.2`.
        VoidRequested = 32 "VOID_REQUESTED",
        /// The record is void.
        RecordVoided = 33 "RECORD_VOIDED",
        /// The record is that of a dead person whom nobody has identified.
        PersonUnidentified = 34 "PERSON_UNIDENTIFIED",
        /// The person has yet to be told that annulling their death did not restore their card.
        CardStaysRevoked = 35 "CARD_STAYS_REVOKED",
        /// A change was entered after one with a later date, which gives the current value.
        ChangeSuperseded = 36 "CHANGE_SUPERSEDED",
        /// A permanent residence was registered or ended with a date after the death.
        MovedAfterDeath = 37 "MOVED_AFTER_DEATH",
        /// The household that the form names had no room for another member.
        HouseholdFull = 38 "HOUSEHOLD_FULL",
        /// More records matched than one command compares. The field says what was searched for.
        TooManyCandidates = 39 "TOO_MANY_CANDIDATES",
        /// A member of the household who was probably the person's spouse has died.
        SpouseMayBeDead = 40 "SPOUSE_MAY_BE_DEAD",
        /// The head or the household that a living member's form names is not found.
        HeadNotFound = 41 "HEAD_NOT_FOUND",
        /// Entries that were made while two records were merged may belong to the other person.
        EventsToAssign = 50 "EVENTS_TO_ASSIGN",
        /// An event was taken back, and the record may differ from a history without it.
        ReversalToCheck = 51 "REVERSAL_TO_CHECK",
    }
}

impl FindingCode {
    /// Whether it reports a disagreement between the forms of a family.
    #[must_use]
    pub const fn is_of_family(self) -> bool {
        matches!(
            self,
            Self::RelativeContradicted
                | Self::SpouseOneSided
                | Self::SpouseMayBeDead
                | Self::TwoHeads
                | Self::HouseholdFull
                | Self::HouseholdAddressDiffers
        )
    }
}
