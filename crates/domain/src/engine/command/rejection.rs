//! Business rejections: deterministic, replicated and the same on every retry.

use crate::cards::{CardRule, CardState};
use crate::engine::command::metadata::CommandName;
use crate::engine::command::provenance::{DocumentKind, LegalBasis};
use crate::law::policy::Denial;
use crate::law::{self, Item, Rule};
use crate::mistakes::duplicate::MergeObstacle;
use crate::mistakes::void::VoidRule;
use crate::person::pin::Contradiction;
use crate::residence::moves::MoveRule;
use crate::sharing::directory::DirectoryRule;
use crate::units::UnitFault;
use crate::values::codes::DeathKind;
use crate::values::date::CalendarDate;
use crate::values::ids::VersionNumber;
use crate::values::limits::{
    KEY_AHEAD_MAX_MS, KEY_WINDOW_MS, KEYS_STORED_MAX, LINKS_MAX, WARDS_MAX,
};

const DAY_MS: i64 = 24 * 60 * 60 * 1_000;
const MINUTE_MS: i64 = 60 * 1_000;

/// Why a command had no effect. Says what was found, never whose data it was.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub enum Rejection {
    /// A person is registered under this number, or once was.
    #[error("a person is already registered under this personal identification number")]
    PinAlreadyRegistered,
    /// A person is registered with this 9-digit card number.
    #[error("a person is already registered under this 9-digit identity card number")]
    CmndAlreadyRegistered,
    /// The document was entered before, by somebody of the same area or by the centre
    /// (`docs/guides/registry.md#jurisdiction`).
    #[error("this document of this office has already been entered")]
    FormAlreadyRegistered,
    /// The number cannot belong to this person.
    #[error("the personal identification number contradicts the record: {}", .what.what())]
    PinContradictsRecord {
        /// What contradicts.
        what: Contradiction,
    },
    /// Nobody has this number.
    #[error("no person is registered under this personal identification number")]
    PersonNotFound,
    /// A death is recorded already, or the person is declared missing already and is to be so again.
    #[error("the person's death or disappearance is already recorded")]
    PersonAlreadyDeceased,
    /// The death lies before the birth.
    #[error("the date of death is before the date of birth")]
    DeathBeforeBirth,
    /// A date lies after the day of the decision, counted in Viet Nam.
    #[error("{field} is in the future")]
    DateInFuture {
        /// Dotted path of the field.
        field: String,
    },
    /// An event is dated before the person's birth.
    #[error("{field} is before the date of birth")]
    DateBeforeBirth {
        /// Dotted path of the field.
        field: String,
    },
    /// The record has moved on.
    #[error("the record is at version {current}, not at the one that was expected")]
    VersionConflict {
        /// The record's version now.
        current: VersionNumber,
    },
    /// No number can be derived from the place of birth registration, from a birth before 1900, or without a sex.
    #[error("no PIN can be assigned: {reason}")]
    BirthPlaceUnknown {
        /// Why.
        reason: PlaceProblem,
        /// Dotted path of the place.
        field: String,
    },
    /// The bucket's million numbers are given out.
    #[error("no PINs are left for this province, sex and birth year")]
    BucketExhausted,
    /// The key was used for another command.
    #[error("the idempotency key was used before for another command")]
    IdempotencyKeyReused,
    /// The key is older than [`KEY_WINDOW_MS`]: whatever was stored under it is, or will be, dropped.
    #[error(
        "the idempotency key was made more than {} days ago", KEY_WINDOW_MS / DAY_MS
    )]
    KeyExpired,
    /// The key was made more than [`KEY_AHEAD_MAX_MS`] after replicated time.
    #[error(
        "the idempotency key was made more than {} minutes after the registry's time", KEY_AHEAD_MAX_MS / MINUTE_MS
    )]
    KeyAhead,
    /// [`KEYS_STORED_MAX`] keys are kept. No further one can be at the moment, and none is dropped before its time (ADR 0022).
    #[error(
        "the registry has reached its limit of {} idempotency keys",
        KEYS_STORED_MAX
    )]
    KeysFull,
    /// Policy refused the actor against the record as it stands.
    #[error("policy does not allow this: {}", .denial.reason())]
    NotAllowed {
        /// Why.
        denial: Denial,
    },
    /// The legal basis does not carry the command.
    #[error("legal basis {} is not valid for {command}", .basis.label())]
    LegalBasisMismatch {
        /// The basis given.
        basis: LegalBasis,
        /// The command.
        command: CommandName,
    },
    /// The source document does not carry the death, or the disappearance, that the command records.
    #[error("a document of kind {} is not valid for the status {}", .document.label(), .death.label())]
    DocumentMismatch {
        /// Kind of the document given.
        document: DocumentKind,
        /// What it was to carry.
        death: DeathKind,
    },
    /// The person has a number, and it says nothing else than the record, or what it has said since it was given.
    #[error("the person's PIN matches the record: no new PIN is needed")]
    PinNotDue,
    /// No death or disappearance is on record that could be taken back.
    #[error("no death or disappearance of this person is on record")]
    PersonNotDeceased,
    /// The source document does not carry the command.
    #[error("a document of kind {} is not valid for {command}", .document.label())]
    DocumentInsufficient {
        /// Kind of the document given.
        document: DocumentKind,
        /// The command.
        command: CommandName,
    },
    /// Nobody has the number of the other person, or a test person has it.
    #[error("no person is registered under the other person's identification number")]
    OtherPersonNotFound,
    /// Law forbids the link, or its end.
    #[error("the relationship cannot be registered or ended: {}", law::told(.rules))]
    LinkRefused {
        /// Every rule that forbids it, at least one.
        rules: Vec<Rule>,
    },
    /// They are not linked so, or not any more.
    #[error("the two persons do not have this relationship")]
    NotLinked,
    /// One of the two has [`LINKS_MAX`] links, or [`WARDS_MAX`] wards.
    #[error(
        "a record has reached the limit of {} links or {} wards",
        LINKS_MAX,
        WARDS_MAX
    )]
    LinksFull,
    /// Law forbids the registration of a residence, or its end.
    #[error("the residence cannot be registered or ended: {}", law::told(.rules))]
    ResidenceRefused {
        /// Every rule that forbids it, at least one.
        rules: Vec<Rule>,
    },
    /// The person is a member of no household.
    #[error("this person is not registered in a household")]
    NotInHousehold,
    /// The two records cannot be merged, or parted, as they stand.
    #[error("the records cannot be merged or separated: {}", MergeObstacle::told(.obstacles))]
    NotMergeable {
        /// Everything that stands in the way, at least one.
        obstacles: Vec<MergeObstacle>,
    },
    /// Somebody else acts in the registry under that name.
    #[error("the principal is already assigned to another person")]
    OfficerNamed,
    /// There is no such residence or absence that could be taken off the record.
    #[error("no such residence or absence of this person is on record")]
    NotResident,
    /// Nobody has the number of a member of the household, or a test person has it.
    #[error("no person is registered under the number in {field}")]
    MemberNotFound {
        /// Dotted path of the number.
        field: String,
    },
    /// The reform is earlier than the newest one, or than the first list, or lies too far ahead.
    #[error("the reform's effective date must be between {earliest} and {latest}")]
    ReformOutOfOrder {
        /// First day on which it could be in force.
        earliest: CalendarDate,
        /// Last one.
        latest: CalendarDate,
    },
    /// The units cannot be changed so.
    #[error("invalid change to the administrative units: {}", told(.faults))]
    ReformRefused {
        /// What is wrong, at least one and at most [`UNIT_FAULTS_MAX`](crate::values::limits::UNIT_FAULTS_MAX).
        faults: Vec<UnitFault>,
    },
    /// From a day on only name, sex, nationality, ethnicity and religion change, and how somebody is called and reached. Everything else was so all along, or has an event of its own.
    #[error(
        "{field} cannot be changed with an effective date: correct it, or register the event that changes it"
    )]
    NotChangeable {
        /// Dotted path of the field.
        field: String,
    },
    /// Numbers of people from another country open with these digits.
    #[error("the PIN prefix is already assigned to another country")]
    CountryNumberTaken {
        /// Dotted path of the digits.
        field: String,
    },
    /// The law of the paper's day does not list these items: nobody was asked for them.
    #[error("the law in force when the document was issued does not list {}", labels(.items))]
    ItemNotListed {
        /// Which, at least one.
        items: Vec<Item>,
    },
    /// The correction changes what follows from a marriage, a parentage or a guardianship on record, or from a registered residence.
    #[error("{}", why_held(.field))]
    HeldByLink {
        /// Dotted path of the field.
        field: String,
    },
    /// The record already says all that the command states.
    #[error("the command would change nothing")]
    NothingToChange,
    /// A rule of the card life cycle forbids the step.
    #[error("{}{}", .rule.message(), in_state(*.state))]
    CardRefused {
        /// The rule.
        rule: CardRule,
        /// The state of the application, where it explains the refusal.
        state: Option<CardState>,
    },
    /// A rule of the directory forbids the change.
    #[error("{}", .rule.label())]
    DirectoryRefused {
        /// The rule.
        rule: DirectoryRule,
    },
    /// The person cannot have another open correction request.
    #[error("the person has too many open correction requests, or one with this text")]
    CorrectionPending,
    /// The request was resolved or never made.
    #[error("this person has no open correction request with that number")]
    CorrectionNotOpen,
    /// A draft would change its person, take a second or foreign alias, or alter a reservation.
    #[error("the draft conflicts with a person, an alias or a reserved PIN")]
    DraftRefused,
    /// A rule forbids this step towards voiding the record.
    #[error("{}", .rule.label())]
    VoidRefused {
        /// The rule.
        rule: VoidRule,
    },
    /// A rule forbids this move request or answer.
    #[error("{}", .rule.label())]
    MoveRefused {
        /// The rule.
        rule: MoveRule,
        /// The field of the request that breaks it, or `number`.
        field: String,
    },
    /// A rule forbids attaching or withdrawing the scan.
    #[error("{}", .rule.label())]
    AttachmentRefused {
        /// The rule.
        rule: crate::registers::attachments::AttachmentRule,
    },
    /// A rule forbids this step of an online application.
    #[error("{}", .rule.label())]
    ApplicationRefused {
        /// The rule.
        rule: crate::applications::ApplicationRule,
    },
    /// The command was queued, and then held for review or withdrawn.
    #[error("{}", .hold.label())]
    Held {
        /// Why.
        hold: crate::outbox::Hold,
    },
    /// A rule forbids taking the entry back, or giving it that date.
    #[error("{}", crate::mistakes::reversal::message(*.rule, .entry.as_ref()))]
    RevertRefused {
        /// The rule.
        rule: crate::RevertRule,
        /// The entry that is in the way.
        entry: Option<crate::EntryRef>,
    },
}

fn why_held(field: &str) -> String {
    if field == Rejection::RELATION {
        "the records of the member and the head do not allow this relation".to_owned()
    } else {
        format!(
            "{field} is derived from a relationship or household and cannot be changed directly"
        )
    }
}

fn in_state(state: Option<CardState>) -> String {
    state.map_or_else(String::new, |state| {
        format!(" (the file is {})", state.label().to_lowercase())
    })
}

fn told(faults: &[UnitFault]) -> String {
    let faults: Vec<String> = faults.iter().map(ToString::to_string).collect();
    faults.join(", ")
}

fn labels(items: &[Item]) -> String {
    let items: Vec<&str> = items.iter().map(|item| item.label()).collect();
    items.join(", ")
}

/// Why no place code for a number follows from a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub enum PlaceProblem {
    /// No known province is named.
    #[error("the place of birth registration names no province that is known")]
    ProvinceUnknown,
    /// Registered in a country for which nobody has entered the digits of numbers yet.
    #[error("the birth was registered in a country for which the registry has no code yet")]
    Abroad,
    /// Born before 1900.
    #[error("PINs exist only for births in 1900 or later")]
    BornBefore1900,
    /// The sex is not known, and a number says it.
    #[error("the sex is unknown, and a PIN encodes it")]
    SexUnknown,
}

impl PlaceProblem {
    /// The item of the record that stands in the way of a number.
    #[must_use]
    pub const fn field(self) -> &'static str {
        match self {
            Self::ProvinceUnknown | Self::Abroad => "birth_registration_place",
            Self::BornBefore1900 => "birth_date",
            Self::SexUnknown => "sex",
        }
    }
}

impl Rejection {
    /// The path of a corrected relation to the head.
    pub(crate) const RELATION: &str = "relation";

    /// A stable name in upper case, the same as in the table of public error codes.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::PinAlreadyRegistered => "PIN_ALREADY_REGISTERED",
            Self::CmndAlreadyRegistered => "CMND_ALREADY_REGISTERED",
            Self::FormAlreadyRegistered => "FORM_ALREADY_REGISTERED",
            Self::PinContradictsRecord { .. } => "PIN_CONTRADICTS_RECORD",
            Self::PersonNotFound => "PERSON_NOT_FOUND",
            Self::PersonAlreadyDeceased => "PERSON_ALREADY_DECEASED",
            Self::DeathBeforeBirth => "DEATH_BEFORE_BIRTH",
            Self::DateInFuture { .. } => "DATE_IN_FUTURE",
            Self::DateBeforeBirth { .. } => "DATE_BEFORE_BIRTH",
            Self::VersionConflict { .. } => "VERSION_CONFLICT",
            Self::BirthPlaceUnknown { .. } => "BIRTH_PLACE_UNKNOWN",
            Self::BucketExhausted => "BUCKET_EXHAUSTED",
            Self::IdempotencyKeyReused => "IDEMPOTENCY_KEY_REUSED",
            Self::KeyExpired => "KEY_EXPIRED",
            Self::KeyAhead => "KEY_AHEAD",
            Self::KeysFull => "KEYS_FULL",
            Self::NotAllowed { .. } => "NOT_ALLOWED_AT_DECISION",
            Self::LegalBasisMismatch { .. } => "LEGAL_BASIS_MISMATCH",
            Self::DocumentMismatch { .. } => "DOCUMENT_MISMATCH",
            Self::PersonNotDeceased => "PERSON_NOT_DECEASED",
            Self::PinNotDue => "PIN_NOT_DUE",
            Self::DocumentInsufficient { .. } => "DOCUMENT_INSUFFICIENT",
            Self::OtherPersonNotFound => "OTHER_PERSON_NOT_FOUND",
            Self::LinkRefused { .. } => "LINK_REFUSED",
            Self::CardRefused { .. } => "CARD_REFUSED",
            Self::DirectoryRefused { .. } => "DIRECTORY_REFUSED",
            Self::CorrectionPending => "CORRECTION_PENDING",
            Self::CorrectionNotOpen => "CORRECTION_NOT_OPEN",
            Self::DraftRefused => "DRAFT_REFUSED",
            Self::MoveRefused { .. } => "MOVE_REFUSED",
            Self::VoidRefused { .. } => "VOID_REFUSED",
            Self::AttachmentRefused { .. } => "ATTACHMENT_REFUSED",
            Self::ApplicationRefused { .. } => "APPLICATION_REFUSED",
            Self::Held { .. } => "OUTBOX_ITEM_HELD",
            Self::RevertRefused { .. } => "REVERT_REFUSED",
            Self::NotLinked => "NOT_LINKED",
            Self::LinksFull => "LINKS_FULL",
            Self::HeldByLink { .. } => "HELD_BY_LINK",
            Self::NothingToChange => "NOTHING_TO_CHANGE",
            Self::NotChangeable { .. } => "NOT_CHANGEABLE",
            Self::CountryNumberTaken { .. } => "COUNTRY_NUMBER_TAKEN",
            Self::ItemNotListed { .. } => "ITEM_NOT_LISTED",
            Self::NotMergeable { .. } => "NOT_MERGEABLE",
            Self::OfficerNamed => "OFFICER_NAMED",
            Self::ResidenceRefused { .. } => "RESIDENCE_REFUSED",
            Self::NotInHousehold => "NOT_IN_HOUSEHOLD",
            Self::NotResident => "NOT_RESIDENT",
            Self::MemberNotFound { .. } => "MEMBER_NOT_FOUND",
            Self::ReformOutOfOrder { .. } => "REFORM_OUT_OF_ORDER",
            Self::ReformRefused { .. } => "REFORM_REFUSED",
        }
    }
}
