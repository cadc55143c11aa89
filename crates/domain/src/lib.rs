//! What a person's record is and how it may change: pure, without IO, clock, randomness or async.
//!
//! Start at [`apply`]: it takes a [`View`] of the state, the place of a command in the log and the [`Envelope`] that
//! carries it, and gives a [`Transition`]: mutations for the store to carry out in one batch, and the [`Outcome`] to
//! answer. [`policy`] says who may do what. Everything else are the types that a record is made of, which cannot be
//! wrong: their constructors return every fault that they find.
//!
//! Absent on purpose: encodings (crate `wire`), storage (crate `storage`), clocks and randomness (they travel in the
//! command).
#![deny(missing_docs)]

pub mod cards;
mod civil;
pub mod engine;
pub mod indexes;
pub mod law;
mod legacy;
mod mistakes;
pub mod outbox;
mod person;
pub mod registers;
pub mod residence;
pub mod sharing;
pub mod statistics;
mod units;
pub mod values;

pub use civil::link::{Link, LinkEnd, LinkEnding, RelationshipKind, RelationshipRole};
pub use engine::audit::{AuditRecord, Decision};
pub use engine::command::idempotency::{IdempotencyKey, KeyValidity};
pub use engine::command::metadata::{CommandFamily, CommandMetadata, CommandName, Submitters};
pub use engine::command::outcome::{
    Accepted, AuthorisedScope, MadeVersion, Outcome, StoredOutcome, Verdict,
};
pub use engine::command::provenance::{
    Actor, Authentication, DocumentKind, DocumentNumber, FormKey, LegalBasis, Office, Principal,
    Provenance, Reason, Role, SourceDocument,
};
pub use engine::command::rejection::{PlaceProblem, Rejection};
pub use engine::command::{
    AllotPin, AmendStay, AnnulDeath, COMMAND_VERSION, Command, CommandHead, CorrectPerson, EndLink,
    EndNamedMarriage, EndResidence, EndStay, Envelope, JoinHousehold, LinkPersons, NameForeigner,
    NewMember, NotifyStay, Numbering, RecordDeath, RecordUnidentifiedDeath, ReestablishPin,
    RegisterBirth, RegisterHousehold, RegisterPerson, RegisterStay,
};
pub use engine::event::{Event, EventKind};
pub use engine::features::{FeatureLevel, Features, Migration, TimeGuard, VERSION_TEXT};
pub use engine::rules::{
    ApplyContext, LookUp, apply, dated_key, expire, migrate, migrate_families, persons_concerned,
    prefetch_keys,
};
pub use engine::state::memory::MemoryView;
pub use engine::state::overlay::OverlayView;
pub use engine::state::recording::Recording;
pub use engine::state::transition::{Mutation, Transition};
pub use engine::state::view::{Counters, Opening, View, ViewFault};
pub use mistakes::duplicate::{Duplicate, DuplicateStep, MergeObstacle};
pub use mistakes::reversal::{
    EntryRef, Reversal, RevertEvent, RevertRule, RevertStep, WithdrawReform,
};
pub use mistakes::void::{ImportId, VoidRecord, VoidRule, VoidStep};
pub use person::fields::{
    FIELDS, FieldInfo, FieldKind, FieldValue, PersonField, Section, differing,
};
pub use person::person_ref::PersonRef;
pub use person::pin::{Cmnd, Contradiction, Pin, PinBucket, PinExplanation};
pub use person::pin_page::PinPage;
pub use person::record::{
    Death, Ethnicity, Finding, Household, Nationalities, PersonData, RelatedPerson, Religion,
    TemporaryStay,
};
pub use person::valid_time::true_on;
pub use person::version::PersonVersion;
pub use registers::officer::NameOfficer;
pub use residence::domicile::{Domicile, HouseholdKey, Locality};
pub use residence::household::{
    AbsenceCase, HouseholdVersion, Member, RelationToHead, Residence, ResidenceEnding, Task,
    TaskKind,
};
pub use residence::short_stay::{MadeStay, ShortStay};
pub use units::{
    CountryChange, Reform, ReformNumber, ReformRecord, UnitChange, UnitFault, UnitName,
    UnitProblem, Units, UnitsOn,
};
pub use values::codes::{
    BloodGroup, DeathKind, FindingCode, LifeStatus, MaritalStatus, Relation, Sex,
};
pub use values::contact::{Contact, EmailAddress, MobileNumber};
pub use values::date::{BirthDate, CalendarDate, DeathDate};
pub use values::ids::{
    EventSequence, Fingerprint, HouseholdId, NodeId, PersonId, Position, StayId, Timestamp,
    VersionNumber,
};
pub use values::name::{NameKey, PersonName};
pub use values::places::{
    AreaCode, CountryCode, CountryNumber, DistrictCode, Place, ProvinceCode, WardCode,
};
pub use values::spelling::fold;
pub use values::text::{AsciiCode, Text};

/// Items for Banyan's own crates. They may change in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::cards::retention::{
        EXPIRING_STATES, RETENTION_DAYS_MAX, abandoned_at, have_images_expired, image_cutoff,
        kept_captures,
    };
    pub use crate::cards::signer::{
        SignerId, card_queue_keys, has_revoked_signer, revoked_signers,
    };
    pub use crate::civil::entered::{
        Entered, LaterSpouse, Listed, Remarriage, Words, as_entered, entered_by, household_number,
    };
    pub use crate::engine::gates::Feature;
    pub use crate::engine::rules::{fingerprint_duplicate, has_drifted, migrate_to};
    pub use crate::engine::state::tables::Tables;
    pub use crate::indexes::book::{book_year, document_key};
    pub use crate::indexes::name_forms::NameForm;
    pub use crate::indexes::rows::row_terms;
    pub use crate::indexes::search::search_entries;
    pub use crate::legacy::migration::{PRINCIPAL as UPGRADE_PRINCIPAL, Repair};
    pub use crate::mistakes::revision::{
        Amendment, EventEffect, Revision, Standing, is_move_taken_back,
    };
    pub use crate::mistakes::state::void_request::{has_request_outside_undo, requesting_version};
    pub use crate::person::readers::lists::{
        Classifier, GENERATED_HOUSEHOLD, RIVALS_MAX, RowClass, RowContext, RowDoubt, RowKey,
        RowTerms, RowVerdict, correction_key,
    };
    pub use crate::person::state::past::Past;
    pub use crate::person::state::reading::{
        Doubt, DoubtCause, Reading, Relative, card_residence, read, read_for_office,
    };
    pub use crate::person::timeline::all_data;
    pub use crate::registers::parent_access::{
        ParentBar, ParentBarCommand, has_parental_access, kept_record, parent_bars,
    };
    pub use crate::registers::rules::open_work::{
        WorkEntry, WorkItem, WorkQueue, affected_records, is_task_for, office_locality, open_work,
        task_entry,
    };
    pub use crate::registers::rules::{Carried, Restriction, restrictions, verify_registers};
    pub use crate::sharing::drafts::deletion::{RESTORE_PRINCIPAL, is_deleted_for, open_deletions};
    pub use crate::sharing::readers::feed::{Coverage, EventLog, Notice, Step, Subscriber};
    pub use crate::statistics::state::census::Census;
    pub use crate::units::editions::{area_differs, edition_of, list_of_edition};
    pub use crate::units::withdrawal::replay_reform;
    pub use crate::units::{Area, NamedPlace, PlaceOf, may_be_unsettled_in, may_settle};
    pub use crate::values::address::addresses_agree;
    pub use crate::values::faults::{Argument, Fault, FaultReason, ReasonRow};
    pub use crate::values::reasons;
}
