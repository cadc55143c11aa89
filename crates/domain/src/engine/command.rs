//! The commands that change the registry, and the envelope in which the log carries them.

pub(crate) mod idempotency;
pub(crate) mod metadata;
pub(crate) mod outcome;
mod places;
pub(crate) mod provenance;
pub(crate) mod rejection;

use std::fmt;
use std::sync::Arc;

use crate::applications::{ApplicationCommand, Approval};
use crate::cards::{CardCommand, CardSettings};
use crate::civil::link::{LinkEnding, RelationshipKind};
use crate::engine::command::idempotency::IdempotencyKey;
use crate::engine::command::metadata::CommandName;
use crate::engine::command::provenance::{Actor, LegalBasis, Office, Reason, SourceDocument};
use crate::engine::gates::Feature;
use crate::mistakes::duplicate::{Duplicate, DuplicateStep};
use crate::mistakes::reversal::{CorrectDocument, RevertEvent, RevertStep, WithdrawReform};
use crate::mistakes::void::{ImportId, VoidRecord, VoidStep};
use crate::outbox::Queued;
use crate::person::person_ref::PersonRef;
use crate::person::pin::Pin;
use crate::person::record::{Death, Ethnicity, Nationalities, PersonData, RelatedPerson};
use crate::registers::attachments::AttachmentCommand;
use crate::registers::officer::NameOfficer;
use crate::registers::parent_access::ParentBarCommand;
use crate::residence::household::ResidenceEnding;
use crate::residence::moves::{AnswerMove, Destination, RequestMove};
use crate::sharing::directory::{
    ApprovalCommand, CorrectionCommand, CorrectionStep, DirectoryChange, Terms,
};
use crate::sharing::drafts::{Draft, DraftKind, ReservePin};
use crate::units::Reform;
use crate::values::codes::Sex;
use crate::values::date::CalendarDate;
use crate::values::ids::{Fingerprint, PersonId, VersionNumber};
use crate::values::level::FeatureLevel;
use crate::values::name::PersonName;
use crate::values::places::Place;

pub use crate::civil::unregistered::{EndNamedMarriage, NameForeigner, RecordUnidentifiedDeath};
pub use crate::residence::command::{
    AmendStay, EndResidence, EndStay, JoinHousehold, NewMember, NotifyStay, RegisterHousehold,
    RegisterStay,
};

/// Version of the encoding of commands in the log. It is frozen: new commands and changed rules
/// are enabled by a [`FeatureLevel`], so every logged command stays readable.
pub const COMMAND_VERSION: u32 = 9;

/// What every command says about itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommandHead {
    /// Office where the actor sits.
    pub office: Office,
    /// The law that carries the change.
    pub legal_basis: LegalBasis,
    /// The document that it is taken from.
    pub document: SourceDocument,
    /// The application that the command approves.
    pub approval: Option<Box<Approval>>,
}

/// The number of somebody whom a form registers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Numbering {
    /// This one, which was issued before.
    Issued(Pin),
    /// A new one. Where none can exist yet, the person is registered without, and waits for it.
    Now,
    /// None yet: [`AllotPin`] gives it, to one at a time or in a campaign.
    Later,
}

impl Numbering {
    /// The number that was issued before.
    #[must_use]
    pub const fn issued(&self) -> Option<&Pin> {
        match self {
            Self::Issued(pin) => Some(pin),
            Self::Now | Self::Later => None,
        }
    }
}

/// Registers a person from a collected form (DC01).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RegisterPerson {
    /// The record.
    pub data: Arc<PersonData>,
    /// What becomes of the number.
    pub number: Numbering,
    /// Death, where the form names one.
    pub death: Option<Death>,
    /// The fields whose values no source has stated.
    pub assumed: Vec<crate::PersonField>,
}

/// Registers a birth with the eight items of Decree 137/2015/ND-CP Art. 14(1); a new PIN is allotted.
#[derive(Clone, PartialEq, Eq)]
pub struct RegisterBirth {
    /// Name.
    pub name: PersonName,
    /// Day of birth.
    pub birth_date: CalendarDate,
    /// Sex.
    pub sex: Sex,
    /// Place of birth registration; its province opens the number.
    pub birth_registration_place: Place,
    /// Place of birth, which is kept since July 2024.
    pub birth_place: Place,
    /// Native place.
    pub native_place: Place,
    /// Ethnicity.
    pub ethnicity: Option<Ethnicity>,
    /// Nationality.
    pub nationalities: Nationalities,
    /// Father, unless undetermined.
    pub father: Option<RelatedPerson>,
    /// Mother, unless undetermined.
    pub mother: Option<RelatedPerson>,
    /// Legal representative.
    pub legal_representative: Option<RelatedPerson>,
}

impl fmt::Debug for RegisterBirth {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<birth>")
    }
}

/// The record as it should read: it was wrong, or the law lets somebody have another name, sex, nationality, ethnicity or religion from a day on. What stood there before stays
/// in the history (Decree 37/2021/ND-CP Art. 1(2); Civil Code 2015 Art. 27 to 29 and 36).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CorrectPerson {
    /// Whose.
    pub whose: PersonRef,
    /// The version that the corrector has seen; refused if the record has moved on.
    pub expected_version: VersionNumber,
    /// Since when it is so. None: it had been so all along.
    pub since: Option<CalendarDate>,
    /// The record.
    pub data: Arc<PersonData>,
    /// Why.
    pub reason: Reason,
    /// The fields whose inferred values the document confirms.
    pub confirm: Vec<crate::PersonField>,
    /// The changed fields whose new values no source has stated.
    pub assumed: Vec<crate::PersonField>,
    /// The right relation to the head, if that was wrong.
    pub to_head: Option<crate::RelationToHead>,
}

/// Records a death, or that a court declared the person missing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordDeath {
    /// Whose.
    pub whose: PersonRef,
    /// The death.
    pub death: Death,
}

/// Takes back the record of a death or disappearance: the person lives, and so does the number. What was on record before holds again, so that
/// whoever was missing before a death was recorded is missing once more (Civil Code 2015 Art. 70 and 73).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AnnulDeath {
    /// Whose.
    pub whose: PersonRef,
    /// The version that the office has seen; refused if the record has moved on, for it may tell of another death by now.
    pub expected_version: VersionNumber,
    /// Why.
    pub reason: Reason,
}

/// Links two persons: a marriage, the recognition of a father or mother, an adoption, a guardianship.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LinkPersons {
    /// What links them.
    pub bond: RelationshipKind,
    /// Of a marriage one of the two; otherwise the child or the ward.
    pub pin: Pin,
    /// The other one.
    pub other: Pin,
    /// Day of the marriage, the recognition, the adoption or the appointment. An office decides, and must keep the law, if that is today, or if it sends a
    /// certificate or its own decision without an earlier day of issue; otherwise it enters what has happened.
    pub date: CalendarDate,
    /// Where that was registered, as far as known. Abroad: it has happened, whenever that was.
    pub place: Place,
    /// Of an adoption: the parents have consented, or who the law names in their place.
    pub parents_consent: bool,
    /// Of an adoption: the child has consented.
    pub child_consents: bool,
}

/// Ends a marriage otherwise than by death, a parentage, an adoption or a guardianship.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndLink {
    /// What links them.
    pub bond: RelationshipKind,
    /// Of a marriage one of the two; otherwise the child or the ward.
    pub pin: Pin,
    /// The other one.
    pub other: Pin,
    /// How it has ended; one of those by which the bond [can](RelationshipKind::ends_by).
    pub how: LinkEnding,
    /// Since when.
    pub date: CalendarDate,
}

/// Gives a number to somebody who was registered without one (Law 59/2014/QH13 Art. 12; Circular 59/2021/TT-BCA).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AllotPin {
    /// To whom.
    pub person: PersonId,
    /// The PIN that the person already holds, instead of a new one.
    pub pin: Option<Pin>,
}

/// Gives a person a new number because the old one says what is not so any more: after a lawful change of sex or birth year, or after an error of entry. The old
/// one is nobody else's, and leads to the person for ever (Circular 59/2021/TT-BCA Art. 6).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReestablishPin {
    /// Whose.
    pub pin: Pin,
    /// The version that the agency has seen; refused if the record has moved on.
    pub expected_version: VersionNumber,
    /// Why.
    pub reason: Reason,
}

/// One change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Command {
    /// See [`RegisterPerson`].
    RegisterPerson(Box<RegisterPerson>),
    /// See [`RegisterBirth`].
    RegisterBirth(Box<RegisterBirth>),
    /// See [`CorrectPerson`].
    CorrectPerson(Box<CorrectPerson>),
    /// See [`RecordDeath`].
    RecordDeath(Box<RecordDeath>),
    /// See [`AnnulDeath`].
    AnnulDeath(Box<AnnulDeath>),
    /// See [`LinkPersons`].
    LinkPersons(Box<LinkPersons>),
    /// See [`EndLink`].
    EndLink(Box<EndLink>),
    /// See [`AllotPin`].
    AllotPin(AllotPin),
    /// See [`ReestablishPin`].
    ReestablishPin(Box<ReestablishPin>),
    /// See [`RegisterHousehold`].
    RegisterHousehold(Box<RegisterHousehold>),
    /// See [`JoinHousehold`].
    JoinHousehold(Box<JoinHousehold>),
    /// See [`EndResidence`].
    EndResidence(Box<EndResidence>),
    /// See [`RegisterStay`].
    RegisterStay(Box<RegisterStay>),
    /// See [`EndStay`].
    EndStay(Box<EndStay>),
    /// See [`NotifyStay`].
    NotifyStay(Box<NotifyStay>),
    /// See [`AmendStay`].
    AmendStay(Box<AmendStay>),
    /// See [`Reform`].
    ReformUnits(Box<Reform>),
    /// See [`Duplicate`].
    Duplicate(Box<Duplicate>),
    /// See [`NameOfficer`].
    NameOfficer(Box<NameOfficer>),
    /// Bars a parent from a child's documents, or lifts the bar.
    ParentBar(Box<ParentBarCommand>),
    /// See [`CardCommand`].
    Card(Box<CardCommand>),
    /// See [`CardSettings`].
    ConfigureCards(Box<CardSettings>),
    /// See [`DirectoryChange`].
    Directory(Box<DirectoryChange>),
    /// See [`CorrectionCommand`].
    CorrectionRequest(Box<CorrectionCommand>),
    /// Creates or replaces a [`Draft`].
    SaveDraft(Box<Draft>),
    /// See [`ReservePin`].
    ReservePin(Box<ReservePin>),
    /// See [`ApprovalCommand`].
    Approval(Box<ApprovalCommand>),
    /// A [`RegisterPerson`] that is part of an import. Below feature level 3 the id is ignored.
    ImportPerson(Box<RegisterPerson>, ImportId),
    /// A [`DirectoryChange`] that also replaces the entry's terms.
    DirectoryWithTerms(Box<DirectoryChange>, Box<Terms>),
    /// See [`VoidRecord`].
    VoidRecord(Box<VoidRecord>),
    /// See [`NameForeigner`].
    NameForeigner(Box<NameForeigner>),
    /// See [`EndNamedMarriage`].
    EndNamedMarriage(Box<EndNamedMarriage>),
    /// See [`RecordUnidentifiedDeath`].
    RecordUnidentifiedDeath(Box<RecordUnidentifiedDeath>),
    /// See [`RequestMove`].
    RequestMove(Box<RequestMove>),
    /// See [`AnswerMove`].
    AnswerMove(Box<AnswerMove>),
    /// See [`AttachmentCommand`].
    Attachment(Box<AttachmentCommand>),
    /// See [`Queued`]. Match on [`Command::plain`] to see the command inside.
    Queued(Box<Queued>),
    /// See [`RevertEvent`].
    RevertEvent(Box<RevertEvent>),
    /// See [`CorrectDocument`].
    CorrectDocument(Box<CorrectDocument>),
    /// See [`WithdrawReform`].
    WithdrawReform(Box<WithdrawReform>),
    /// A birth under a PIN that [`ReservePin`] gave.
    BirthWithPin(Box<RegisterBirth>, Pin),
    /// A command of an update from a list, or a reversal that undoes one. Match on
    /// [`Command::plain`] to see the command inside.
    OfUpdate(Box<Command>, ImportId),
    /// See [`ApplicationCommand`].
    Application(Box<ApplicationCommand>),
}

impl Command {
    /// Its name.
    #[must_use]
    pub const fn name(&self) -> CommandName {
        match self {
            Self::RegisterPerson(_) | Self::ImportPerson(..) => CommandName::RegisterPerson,
            Self::VoidRecord(command) => match command.step {
                VoidStep::Request => CommandName::RequestVoid,
                VoidStep::Confirm => CommandName::VoidRecord,
                VoidStep::Withdraw => CommandName::WithdrawVoid,
            },
            Self::NameForeigner(command) => match command.parent {
                None => CommandName::RegisterMarriage,
                Some(_) => CommandName::RecogniseParent,
            },
            Self::EndNamedMarriage(_) => CommandName::EndMarriage,
            Self::RevertEvent(command) => match command.step {
                RevertStep::Revert => CommandName::RevertEvent,
                RevertStep::Request => CommandName::RequestRevert,
                RevertStep::Withdraw => CommandName::WithdrawRevert,
            },
            Self::CorrectDocument(_) => CommandName::CorrectDocument,
            Self::WithdrawReform(_) => CommandName::WithdrawReform,
            Self::RecordUnidentifiedDeath(_) => CommandName::RecordUnidentifiedDeath,
            Self::Queued(queued) => queued.command.name(),
            Self::OfUpdate(command, _) => command.name(),
            Self::RegisterBirth(_) | Self::BirthWithPin(..) => CommandName::RegisterBirth,
            Self::CorrectPerson(command) => match command.since {
                None => CommandName::CorrectPerson,
                Some(_) => CommandName::ChangePerson,
            },
            Self::RecordDeath(_) => CommandName::RecordDeath,
            Self::AnnulDeath(_) => CommandName::AnnulDeath,
            Self::LinkPersons(command) => match command.bond {
                RelationshipKind::Marriage => CommandName::RegisterMarriage,
                RelationshipKind::Parentage => CommandName::RecogniseParent,
                RelationshipKind::Adoption => CommandName::RegisterAdoption,
                RelationshipKind::Guardianship => CommandName::AppointGuardian,
            },
            Self::EndLink(command) => match command.bond {
                RelationshipKind::Marriage => CommandName::EndMarriage,
                RelationshipKind::Parentage => CommandName::EndParentage,
                RelationshipKind::Adoption => CommandName::EndAdoption,
                RelationshipKind::Guardianship => CommandName::EndGuardianship,
            },
            Self::AllotPin(_) => CommandName::AllotPin,
            Self::ReestablishPin(_) => CommandName::ReestablishPin,
            Self::RegisterHousehold(command) => match command.place {
                Some(_) => CommandName::RegisterHousehold,
                None => CommandName::ChangeHead,
            },
            Self::RequestMove(_) => CommandName::RequestMove,
            Self::AnswerMove(command) => command.answer.name(),
            Self::JoinHousehold(_) => CommandName::JoinHousehold,
            Self::EndResidence(_) => CommandName::EndResidence,
            Self::RegisterStay(command) => match command.absence {
                None => CommandName::RegisterStay,
                Some(_) => CommandName::DeclareAbsence,
            },
            Self::EndStay(command) => match command.absence {
                false => CommandName::EndStay,
                true => CommandName::EndAbsence,
            },
            Self::NotifyStay(_) => CommandName::NotifyStay,
            Self::AmendStay(command) => match command.until {
                Some(_) => CommandName::AmendStay,
                None => CommandName::WithdrawStay,
            },
            Self::ReformUnits(_) => CommandName::ReformUnits,
            Self::NameOfficer(_) => CommandName::NameOfficer,
            Self::ParentBar(command) => command.name(),
            Self::Card(command) => command.step.name(),
            Self::ConfigureCards(settings) => settings.name(),
            Self::Directory(_) | Self::DirectoryWithTerms(..) => CommandName::ChangeDirectory,
            Self::Attachment(command) => command.step.name(),
            Self::Application(command) => command.action.name(),
            Self::SaveDraft(_) => CommandName::SaveDraft,
            Self::ReservePin(_) => CommandName::ReservePin,
            Self::Approval(command) => match command.officer {
                Some(_) => CommandName::ApproveSearch,
                None => CommandName::UseApproval,
            },
            Self::CorrectionRequest(command) => match command.step {
                CorrectionStep::Request => CommandName::RequestCorrection,
                CorrectionStep::Resolve { .. } => CommandName::ResolveCorrection,
            },
            Self::Duplicate(command) => match command.step {
                DuplicateStep::Report => CommandName::ReportDuplicate,
                DuplicateStep::Merge => CommandName::MergeRecords,
                DuplicateStep::Dismiss => CommandName::DismissDuplicate,
                DuplicateStep::Part => CommandName::PartRecords,
            },
        }
    }

    /// From which day on what it changes is true; `today` where it decides. None: it had been so all along, and the record was wrong or did not say it; or it takes
    /// something back, and then the day is that of what it takes back.
    #[must_use]
    pub fn since(&self, today: CalendarDate) -> Option<CalendarDate> {
        match self {
            Self::RegisterPerson(_)
            | Self::ImportPerson(..)
            | Self::RecordUnidentifiedDeath(_)
            | Self::VoidRecord(_)
            | Self::RevertEvent(_)
            | Self::CorrectDocument(_)
            | Self::WithdrawReform(_)
            | Self::AnnulDeath(_)
            | Self::SaveDraft(_)
            | Self::Attachment(_)
            | Self::Application(_)
            | Self::Approval(_)
            | Self::ReservePin(_)
            | Self::NotifyStay(_)
            | Self::AmendStay(_)
            | Self::ReformUnits(_)
            | Self::Card(_)
            | Self::ConfigureCards(_)
            | Self::Directory(_)
            | Self::DirectoryWithTerms(..)
            | Self::AnswerMove(_)
            | Self::CorrectionRequest(_)
            | Self::ParentBar(_)
            | Self::Duplicate(_) => None,
            Self::Queued(queued) => queued.command.since(today),
            Self::OfUpdate(command, _) => command.since(today),
            Self::RegisterBirth(command) | Self::BirthWithPin(command, _) => {
                Some(command.birth_date)
            }
            Self::CorrectPerson(command) => command.since,
            Self::RecordDeath(command) => Some(command.death.date.latest_by(today)),
            Self::AllotPin(_) | Self::ReestablishPin(_) | Self::NameOfficer(_) => Some(today),
            Self::EndStay(command) => Some(command.since(today)),
            Self::LinkPersons(command) => Some(command.date),
            Self::NameForeigner(command) => Some(command.date),
            Self::EndNamedMarriage(command) => {
                (command.how != LinkEnding::Annulment).then_some(command.date)
            }
            Self::EndLink(command) => {
                (command.how != LinkEnding::Annulment).then_some(command.date)
            }
            Self::RegisterHousehold(command) => Some(command.date),
            Self::RequestMove(command) => Some(command.date),
            Self::JoinHousehold(command) => Some(command.date),
            Self::EndResidence(command) => {
                (command.how != ResidenceEnding::Annulled).then_some(command.date)
            }
            Self::RegisterStay(command) => Some(command.from),
        }
    }

    /// Whose record it changes; none where it registers somebody, or changes nobody's.
    #[must_use]
    pub const fn subject(&self) -> Option<PersonRef> {
        let pin = match self {
            Self::RegisterPerson(_)
            | Self::ImportPerson(..)
            | Self::RecordUnidentifiedDeath(_)
            | Self::RegisterBirth(_)
            | Self::BirthWithPin(..)
            | Self::Approval(_)
            | Self::ReservePin(_)
            | Self::ReformUnits(_)
            | Self::Directory(_)
            | Self::DirectoryWithTerms(..)
            | Self::WithdrawReform(_)
            | Self::ConfigureCards(_) => return None,
            Self::RevertEvent(command) => return Some(command.whose),
            Self::CorrectDocument(command) => return Some(command.whose),
            Self::Queued(queued) => return queued.command.subject(),
            Self::OfUpdate(command, _) => return command.subject(),
            Self::CorrectPerson(command) => return Some(command.whose),
            Self::RecordDeath(command) => return Some(command.whose),
            Self::AnnulDeath(command) => return Some(command.whose),
            Self::AllotPin(command) => return Some(PersonRef::Record(command.person)),
            Self::ParentBar(command) => return Some(command.child),
            Self::Attachment(command) => return Some(command.whose),
            Self::VoidRecord(command) => return Some(command.whose),
            Self::NameForeigner(command) => command.pin,
            Self::EndNamedMarriage(command) => command.pin,
            Self::LinkPersons(command) => command.pin,
            Self::EndLink(command) => command.pin,
            Self::ReestablishPin(command) => command.pin,
            Self::RegisterHousehold(command) => command.pin,
            Self::RequestMove(command) => match command.members.as_slice() {
                [first, ..] => first.pin,
                [] => return None,
            },
            Self::AnswerMove(command) => command.pin,
            Self::JoinHousehold(command) => command.pin,
            Self::EndResidence(command) => command.pin,
            Self::RegisterStay(command) => command.pin,
            Self::EndStay(command) => command.pin,
            Self::NotifyStay(command) => match command.guests.as_slice() {
                [crate::residence::guest::StayGuest::Pin(first), ..] => *first,
                _ => return None,
            },
            Self::AmendStay(command) => match command.pin {
                Some(pin) => pin,
                None => return None,
            },
            Self::Duplicate(command) => command.pin,
            Self::NameOfficer(command) => command.pin,
            Self::Card(command) => command.pin,
            Self::CorrectionRequest(command) => command.pin,
            Self::Application(command) => match command.citizen {
                Some(pin) => pin,
                None => return None,
            },
            Self::SaveDraft(draft) => match draft.pin {
                Some(pin) => pin,
                None => return None,
            },
        };
        Some(PersonRef::Pin(pin))
    }

    /// The other one whose record policy judges, too: of a couple that it links or parts, or of the household that somebody joins.
    #[must_use]
    pub const fn judged_with(&self) -> Option<PersonRef> {
        let pin = match self {
            Self::LinkPersons(command) => command.other,
            Self::EndLink(command) => command.other,
            Self::RequestMove(command) => match command.destination {
                Destination::HouseholdOf(pin) => pin,
                _ => return None,
            },
            Self::JoinHousehold(command) => command.with,
            Self::Duplicate(command) => return Some(command.other),
            _ => return None,
        };
        Some(PersonRef::Pin(pin))
    }

    /// Numbers of the others whose records it reads or changes, if they are found: of the parents whom a birth names, of the other one of a couple, of those who
    /// live together.
    pub fn others(&self) -> impl Iterator<Item = &Pin> {
        fn named(person: &Option<RelatedPerson>) -> Option<&Pin> {
            person.as_ref()?.pin.as_ref()
        }
        let (one, two) = match self.plain() {
            Self::RegisterBirth(birth) | Self::BirthWithPin(birth, _) => {
                (named(&birth.father), named(&birth.mother))
            }
            Self::LinkPersons(command) => (Some(&command.other), None),
            Self::EndLink(command) => (Some(&command.other), None),
            Self::JoinHousehold(command) => (Some(&command.with), None),
            Self::ParentBar(command) => (Some(&command.parent), None),
            Self::Duplicate(command) => (command.other.pin(), None),
            _ => (None, None),
        };
        let guests = match self.plain() {
            Self::NotifyStay(command) => command.guests.as_slice(),
            _ => &[],
        };
        let guests = guests.iter().skip(1).filter_map(|guest| guest.pin());
        let members = match self {
            Self::RequestMove(command) => command.members.get(1..).unwrap_or_default(),
            Self::RegisterHousehold(command) => command.members.as_slice(),
            _ => &[],
        };
        let members = members.iter().map(|member| &member.pin);
        let tenants = match self {
            Self::EndStay(command) => command.others.as_slice(),
            _ => &[],
        };
        let named = one.into_iter().chain(two).chain(members);
        named.chain(guests).chain(tenants)
    }

    /// Whether the command has a field of [`Feature::StayTerms`].
    fn has_stay_terms(&self) -> bool {
        let in_data = |data: &PersonData| data.temporary_residence.iter().any(|it| it.has_extras());
        match self.plain() {
            Self::RegisterPerson(it) | Self::ImportPerson(it, _) => in_data(&it.data),
            Self::CorrectPerson(it) => in_data(&it.data),
            Self::RegisterStay(it) => it.host.is_some(),
            Self::RequestMove(it) => it.host.is_some(),
            Self::EndStay(it) => **it != EndStay::new(it.pin, it.absence),
            _ => false,
        }
    }

    /// The level that a cluster must have before this command may enter its log. A new command,
    /// or a new field of an old one, needs the level of the release that adds it.
    #[must_use]
    pub const fn feature_level(&self) -> FeatureLevel {
        match self {
            Self::NameForeigner(_)
            | Self::EndNamedMarriage(_)
            | Self::DirectoryWithTerms(..)
            | Self::Queued(_) => FeatureLevel::RELEASE_0_3,
            Self::Duplicate(two) if !two.take.is_empty() || !two.keep.is_empty() => {
                FeatureLevel::RELEASE_0_3
            }
            Self::BirthWithPin(..) => Feature::BirthWithPin.level(),
            Self::AllotPin(it) if it.pin.is_some() => Feature::IssuedPinLater.level(),
            Self::OfUpdate(..) => Feature::UndoableUpdates.level(),
            _ => self.name().metadata().level,
        }
    }

    /// [`Self::feature_level`], with the settings that a `const fn` cannot read.
    pub(crate) fn required_level(&self) -> FeatureLevel {
        if self.has_stay_terms() {
            return Feature::StayTerms.level();
        }
        let is_new = match self.plain() {
            Self::Directory(it) | Self::DirectoryWithTerms(it, _) if it.reason.is_some() => {
                return Feature::DirectoryReasons.level();
            }
            Self::Directory(change) if change.serves_portals(None) => {
                return Feature::Applications.level();
            }
            Self::DirectoryWithTerms(change, terms) if change.serves_portals(Some(terms)) => {
                return Feature::Applications.level();
            }
            Self::Directory(change) if change.concerns_consent(None) => {
                return Feature::Consent.level();
            }
            Self::DirectoryWithTerms(change, terms) if change.concerns_consent(Some(terms)) => {
                return Feature::Consent.level();
            }
            Self::Directory(it) => it.needs_level_4(None),
            Self::DirectoryWithTerms(_, terms) if terms.max_staleness_seconds.is_some() => {
                return Feature::PurposeStaleness.level();
            }
            Self::DirectoryWithTerms(it, terms) => it.needs_level_4(Some(terms)),
            Self::NotifyStay(it) if it.sole_pin().is_none() || it.host.is_some() => {
                return Feature::GuestLists.level();
            }
            Self::SaveDraft(it) if it.kind == DraftKind::Referral => {
                return Feature::ReferredRows.level();
            }
            Self::AmendStay(it) if it.pin.is_none() => return Feature::GuestLists.level(),
            Self::BirthWithPin(..) => return Feature::BirthWithPin.level(),
            Self::RegisterHousehold(it) if it.number.is_some() => {
                return Feature::HouseholdNumbers.level();
            }
            Self::RequestMove(it) if it.number.is_some() => {
                return Feature::HouseholdNumbers.level();
            }
            Self::RegisterPerson(it) | Self::ImportPerson(it, _) if !it.assumed.is_empty() => {
                return Feature::ValueOrigins.level();
            }
            Self::CorrectPerson(it) if it.to_head.is_some() => {
                return Feature::ResidenceCorrections.level();
            }
            Self::CorrectPerson(it) if !it.confirm.is_empty() || !it.assumed.is_empty() => {
                return Feature::ValueOrigins.level();
            }
            _ => false,
        };
        match is_new {
            true => Feature::ListingsEnd.level(),
            false => self.feature_level(),
        }
    }

    /// The birth that this registers, with a new or a reserved PIN.
    #[must_use]
    pub const fn birth(&self) -> Option<&RegisterBirth> {
        match self {
            Self::RegisterBirth(command) | Self::BirthWithPin(command, _) => Some(command),
            _ => None,
        }
    }

    /// The registration from a form that this is, whether imported or not.
    #[must_use]
    pub const fn registration(&self) -> Option<&RegisterPerson> {
        match self {
            Self::RegisterPerson(command) | Self::ImportPerson(command, _) => Some(command),
            _ => None,
        }
    }

    /// Makes a registration part of an import. Other commands are returned unchanged.
    #[must_use]
    pub fn imported_by(self, import: Option<ImportId>) -> Self {
        match (self, import) {
            (Self::RegisterPerson(command), Some(import)) => Self::ImportPerson(command, import),
            (command, _) => command,
        }
    }

    /// Makes a command part of an update. A registration is returned unchanged.
    #[must_use]
    pub fn in_update(self, update: Option<ImportId>) -> Self {
        match update {
            Some(id) if self.registration().is_none() => Self::OfUpdate(Box::new(self), id),
            _ => self,
        }
    }

    /// The update that the command is part of.
    #[must_use]
    pub const fn update(&self) -> Option<ImportId> {
        match self {
            Self::OfUpdate(_, id) => Some(*id),
            _ => None,
        }
    }

    /// Why, where it says so.
    #[must_use]
    pub const fn reason(&self) -> Option<&Reason> {
        match self.plain() {
            Self::CorrectPerson(command) => Some(&command.reason),
            Self::AnnulDeath(command) => Some(&command.reason),
            Self::ReestablishPin(command) => Some(&command.reason),
            Self::Duplicate(command) => Some(&command.reason),
            Self::NameOfficer(command) => Some(&command.reason),
            Self::ParentBar(command) => Some(&command.reason),
            Self::VoidRecord(command) => Some(&command.reason),
            Self::RevertEvent(command) => Some(&command.reason),
            Self::CorrectDocument(command) => Some(&command.reason),
            Self::WithdrawReform(command) => Some(&command.reason),
            Self::RecordUnidentifiedDeath(command) => Some(&command.description),
            Self::Attachment(command) => command.note.as_ref(),
            Self::AnswerMove(command) => command.reason.as_ref(),
            Self::Card(command) => command.reason.as_ref(),
            Self::Directory(command) | Self::DirectoryWithTerms(command, _) => {
                command.reason.as_ref()
            }
            Self::NotifyStay(command) => Some(&command.reason),
            Self::AmendStay(command) => Some(&command.reason),
            _ => None,
        }
    }
}

/// A command as the log carries it: with the authenticated actor, the key and the randomness, chosen once.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Envelope {
    /// Who, as authenticated at the edge.
    pub actor: Actor,
    /// Names the request; scoped to the principal.
    pub key: IdempotencyKey,
    /// Hash of the command as the client sent it.
    pub fingerprint: Fingerprint,
    /// 64 random bits for the allotment of a number, drawn once by the node that took the command in: every replica then finds the
    /// same number (ADR 0006).
    pub salt: u64,
    /// Office, law, document.
    pub head: CommandHead,
    /// The change.
    pub command: Command,
}

impl Envelope {
    /// The level that a cluster must have before this may enter its log.
    #[must_use]
    pub fn feature_level(&self) -> FeatureLevel {
        let level = match &self.command {
            _ if self.head.approval.is_some() => Feature::Applications.level(),
            Command::Card(command) => command.feature_level(),
            Command::ConfigureCards(settings) => settings.feature_level(),
            command => command.required_level(),
        };
        match self.key.is_dated() {
            true => level,
            false => level.max(FeatureLevel::RELEASE_0_3),
        }
    }
}
