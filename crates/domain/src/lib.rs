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

mod apply;
pub mod attachments;
pub mod cards;
mod command;
pub mod directory;
pub mod drafts;
mod feed;
pub mod indexes;
pub mod law;
pub mod limits;
mod lists;
pub mod moves;
pub mod outbox;
mod persons;
pub mod policy;
pub mod reasons;
mod residence;
mod state;
pub mod statistics;
mod units;
mod values;

pub use apply::{
    ApplyContext, LookUp, apply, dated_key, expire, migrate, migrate_families, persons_concerned,
    prefetch_keys,
};
pub use command::idempotency::{IdempotencyKey, KeyValidity};
pub use command::metadata::{CommandFamily, CommandMetadata, CommandName, Submitters};
pub use command::outcome::{
    Accepted, AuthorisedScope, MadeVersion, Outcome, StoredOutcome, Verdict,
};
pub use command::provenance::{
    Actor, Authentication, DocumentKind, DocumentNumber, FormKey, LegalBasis, Office, Principal,
    Provenance, Reason, Role, SourceDocument,
};
pub use command::rejection::{PlaceProblem, Rejection};
pub use command::reversal::{
    EntryRef, Reversal, RevertEvent, RevertRule, RevertStep, WithdrawReform,
};
pub use command::{
    AllotPin, AmendStay, AnnulDeath, COMMAND_VERSION, Command, CommandHead, CorrectPerson, EndLink,
    EndNamedMarriage, EndResidence, EndStay, Envelope, JoinHousehold, LinkPersons, NameForeigner,
    NewMember, NotifyStay, Numbering, RecordDeath, RecordUnidentifiedDeath, ReestablishPin,
    RegisterBirth, RegisterHousehold, RegisterPerson, RegisterStay,
};
pub use persons::duplicate::{Duplicate, DuplicateStep, MergeObstacle};
pub use persons::fields::{
    FIELDS, FieldInfo, FieldKind, FieldValue, PersonField, Section, differing,
};
pub use persons::link::{Link, LinkEnd, LinkEnding, RelationshipKind, RelationshipRole};
pub use persons::officer::NameOfficer;
pub use persons::person_ref::PersonRef;
pub use persons::pin::{Cmnd, Contradiction, Pin, PinBucket, PinExplanation};
pub use persons::pin_page::PinPage;
pub use persons::record::{
    Death, Ethnicity, Finding, Household, Nationalities, PersonData, RelatedPerson, Religion,
    TemporaryStay,
};
pub use persons::valid_time::true_on;
pub use persons::version::PersonVersion;
pub use persons::void::{ImportId, VoidRecord, VoidRule, VoidStep};
pub use residence::domicile::{Domicile, HouseholdKey, Locality};
pub use residence::household::{
    AbsenceCase, HouseholdVersion, Member, RelationToHead, Residence, ResidenceEnding, Task,
    TaskKind,
};
pub use residence::short_stay::{MadeStay, ShortStay};
pub use state::audit::{AuditRecord, Decision};
pub use state::event::{Event, EventKind};
pub use state::features::{FeatureLevel, Features, Migration, TimeGuard, VERSION_TEXT};
pub use state::memory::MemoryView;
pub use state::overlay::OverlayView;
pub use state::recording::Recording;
pub use state::transition::{Mutation, Transition};
pub use state::view::{Counters, Opening, View, ViewFault};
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
    pub use crate::apply::fingerprint_duplicate;
    pub use crate::apply::has_drifted;
    pub use crate::apply::migrate_to;
    pub use crate::apply::migration::PRINCIPAL as UPGRADE_PRINCIPAL;
    pub use crate::apply::migration::Repair;
    pub use crate::apply::registers::open_work::{
        WorkEntry, WorkItem, WorkQueue, affected_records, is_task_for, office_locality, open_work,
        task_entry,
    };
    pub use crate::apply::registers::{Carried, Restriction, restrictions, verify_registers};
    pub use crate::cards::retention::{
        EXPIRING_STATES, RETENTION_DAYS_MAX, abandoned_at, have_images_expired, image_cutoff,
        kept_captures,
    };
    pub use crate::cards::signer::{
        SignerId, card_queue_keys, has_revoked_signer, revoked_signers,
    };
    pub use crate::drafts::deletion::{RESTORE_PRINCIPAL, is_deleted_for, open_deletions};
    pub use crate::feed::{Coverage, EventLog, Notice, Step, Subscriber};
    pub use crate::indexes::book::{book_year, document_key};
    pub use crate::indexes::name_forms::NameForm;
    pub use crate::indexes::rows::row_terms;
    pub use crate::indexes::search::search_entries;
    pub use crate::lists::{
        Classifier, GENERATED_HOUSEHOLD, RIVALS_MAX, RowClass, RowContext, RowDoubt, RowKey,
        RowTerms, RowVerdict, correction_key,
    };
    pub use crate::persons::entered::{
        Entered, LaterSpouse, Listed, Remarriage, Words, as_entered, entered_by, household_number,
    };
    pub use crate::persons::parent_access::{
        ParentBar, ParentBarCommand, has_parental_access, kept_record, parent_bars,
    };
    pub use crate::persons::reading::{
        Doubt, DoubtCause, Reading, Relative, card_residence, read, read_for_office,
    };
    pub use crate::persons::revision::{
        Amendment, EventEffect, Revision, Standing, is_move_taken_back,
    };
    pub use crate::persons::timeline::all_data;
    pub use crate::persons::valid_time::past::Past;
    pub use crate::persons::void_request::{has_request_outside_undo, requesting_version};
    pub use crate::reasons;
    pub use crate::state::gates::Feature;
    pub use crate::state::tables::Tables;
    pub use crate::statistics::census::Census;
    pub use crate::units::editions::{area_differs, edition_of, list_of_edition};
    pub use crate::units::withdrawal::replay_reform;
    pub use crate::units::{Area, NamedPlace, PlaceOf, may_be_unsettled_in, may_settle};
    pub use crate::values::address::addresses_agree;
    pub use crate::values::faults::{Argument, Fault, FaultReason, ReasonRow};
}
