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
mod audit;
mod codes;
mod command;
mod contact;
mod date;
mod domicile;
mod duplicate;
mod event;
mod faults;
mod features;
mod household;
mod idempotency;
mod ids;
pub mod law;
mod letters;
pub mod limits;
mod link;
mod memory;
mod name;
mod officer;
mod outcome;
mod overlay;
mod page;
mod person;
mod pin;
mod places;
pub mod policy;
mod provenance;
mod rejection;
pub mod seeded_bugs;
mod short_stay;
mod spelling;
mod text;
mod transition;
mod truth;
mod units;
mod version;
mod view;
mod whose;

pub use apply::{ApplyContext, LookUp, apply, expire, foresee};
pub use audit::{AuditRecord, Decision};
pub use codes::{BloodGroup, DeathKind, FindingCode, LifeStatus, MaritalStatus, Relation, Sex};
pub use command::{
    AllotPin, AmendStay, AnnulDeath, COMMAND_VERSION, Command, CommandHead, CorrectPerson, EndLink,
    EndResidence, EndStay, Envelope, JoinHousehold, LinkPersons, NewMember, NotifyStay, Numbering,
    RecordDeath, ReestablishPin, RegisterBirth, RegisterHousehold, RegisterPerson, RegisterStay,
};
pub use contact::{Contact, EmailAddress, MobileNumber};
pub use date::{BirthDate, CalendarDate, DeathDate};
pub use domicile::{Domicile, HouseholdKey, Locality};
pub use duplicate::{Duplicate, DuplicateStep, MergeObstacle};
pub use event::{Event, EventKind};
pub use faults::{FieldFault, ValueFault};
pub use features::{FeatureLevel, Features, Migration, VERSION_TEXT};
pub use household::{
    AbsenceCase, HouseholdVersion, Member, Residence, ResidenceEnding, Task, TaskKind, ToHead,
};
pub use idempotency::{IdempotencyKey, Standing};
pub use ids::{
    EventSequence, Fingerprint, HouseholdId, NodeId, PersonId, Position, StayId, Timestamp,
    VersionNumber,
};
pub use link::{Bond, Link, LinkEnd, LinkEnding, Tie};
pub use memory::MemoryView;
pub use name::{NameKey, PersonName};
pub use officer::NameOfficer;
pub use outcome::{Accepted, Judged, MadeVersion, Outcome, StoredOutcome, Verdict};
pub use overlay::OverlayView;
pub use page::PinPage;
pub use person::{
    Death, Ethnicity, Finding, Household, Nationalities, PersonData, RelatedPerson, Religion,
    TemporaryStay,
};
pub use pin::{Cmnd, Contradiction, Pin, PinBucket, PinExplanation};
pub use places::{
    AreaCode, CountryCode, CountryNumber, DistrictCode, Place, ProvinceCode, WardCode,
};
pub use provenance::{
    Actor, CommandName, DocumentKind, DocumentNumber, FormKey, LegalBasis, Office, Principal,
    Provenance, Reason, Role, SourceDocument,
};
pub use rejection::{PlaceProblem, Rejection};
pub use short_stay::{MadeStay, ShortStay};
pub use text::{AsciiCode, Text};
pub use transition::{Mutation, Transition};
pub use truth::{differing, true_on};
pub use units::{
    CountryChange, Reform, ReformNumber, ReformRecord, UnitChange, UnitFault, UnitName,
    UnitProblem, Units, UnitsOn,
};
pub use version::PersonVersion;
pub use view::{Counters, View, ViewFault};
pub use whose::Whose;
