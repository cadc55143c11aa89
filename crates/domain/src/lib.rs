//! What a person's record is and how it may change: pure, without IO, clock, randomness or async.
//!
//! Start at [`apply`]: it takes a [`View`] of the state, the place of a command in the log and the [`Envelope`] that
//! carries it, and gives a [`Transition`]: mutations for the store to carry out in one batch, and the [`Outcome`] to
//! answer. [`law::policy`] says who may do what.
//!
//! Each module is a subject, and [`engine`] dispatches commands to them. A module's path gives its
//! layer, and no layer uses a later one: [`values`]; records, whose constructors return every fault
//! that they find; `state`, which reads a [`View`]; `rules` and [`legacy`]; and `readers`, which
//! work outside the log.
//!
//! Absent on purpose: encodings (crate `wire`), storage (crate `storage`), clocks and randomness (they travel in the
//! command).
#![deny(missing_docs)]

pub mod applications;
pub mod cards;
pub mod civil;
pub mod engine;
pub mod indexes;
pub mod law;
pub mod legacy;
pub mod mistakes;
pub mod outbox;
pub mod person;
pub mod registers;
pub mod residence;
pub mod sharing;
pub mod statistics;
pub mod units;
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
pub use engine::features::{Features, Migration, TimeGuard, VERSION_TEXT};
pub use engine::rules::{
    ApplyContext, LookUp, apply, dated_key, expire, persons_concerned, prefetch_keys,
};
pub use engine::state::memory::MemoryView;
pub use engine::state::overlay::OverlayView;
pub use engine::state::recording::Recording;
pub use engine::state::transition::{Mutation, Transition};
pub use engine::state::view::{Counters, Opening, View, ViewFault};
pub use legacy::migrate;
pub use mistakes::duplicate::{Duplicate, DuplicateStep, MergeObstacle};
pub use mistakes::reversal::{
    CorrectDocument, EntryRef, Reversal, RevertEvent, RevertRule, RevertStep, WithdrawReform,
};
pub use mistakes::void::{ImportId, VoidRecord, VoidRule, VoidStep};
pub use person::fields::{
    FIELDS, FieldInfo, FieldKind, FieldValue, PersonField, Section, differing,
};
pub use person::person_ref::PersonRef;
pub use person::pin::{Cmnd, Contradiction, Pin, PinBucket, PinExplanation};
pub use person::pin_page::PinPage;
pub use person::record::{
    Death, Ethnicity, Finding, Host, Household, Nationalities, PersonData, RelatedPerson, Religion,
    TemporaryStay,
};
pub use person::valid_time::true_on;
pub use person::version::PersonVersion;
pub use registers::officer::NameOfficer;
pub use residence::domicile::{Domicile, HouseholdKey, Locality};
pub use residence::guest::{Passport, StayGuest};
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
pub use values::level::FeatureLevel;
pub use values::name::{NameKey, PersonName};
pub use values::places::{
    AreaCode, CountryCode, CountryNumber, DistrictCode, Place, ProvinceCode, WardCode,
};
pub use values::spelling::fold;
pub use values::text::{AsciiCode, Text};
