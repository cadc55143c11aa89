//! Commands between the wire, the log and the domain.

mod cards;
mod duplicate;
mod officer;
mod parent_bar;
mod queued;
mod residence;
mod reversal;
mod units;
mod unregistered;
mod void;

use std::num::NonZeroU64;

use banyan_domain::residence::moves::MoveAnswer;
use banyan_domain::values::{Fault, FaultReason, reasons};
use banyan_domain::{
    Actor, AllotPin, AnnulDeath, COMMAND_VERSION, Command, CommandHead, CorrectPerson,
    DuplicateStep, EndLink, Envelope, Ethnicity, Fingerprint, IdempotencyKey, ImportId, LegalBasis,
    LinkEnding, LinkPersons, NodeId, Numbering, Office, PersonId, PersonRef, Pin, Principal,
    Reason, RecordDeath, ReestablishPin, RegisterBirth, RegisterPerson, RelationshipKind,
    RevertStep, Role, Sex, Text, VersionNumber, VoidStep,
};
use bytes::Bytes;
use prost::Message;

use crate::gather::Gather;
use crate::internal_v1::{self, CommandEnvelope};
use crate::lists::{field_names, read_fields};
use crate::person::{
    date_to_wire, death_to_wire, document_to_wire, name_to_wire, nationalities_to_wire,
    person_data_to_wire, pin_to_wire, place_to_wire, read_date, read_death, read_document,
    read_name, read_nationalities, read_person_data, read_place_or_none, read_related,
    related_to_wire, role_to_wire,
};
use crate::v1::{self, command::Kind};
use crate::{applications, directory, drafts, moves};

pub(crate) use residence::{read_household_number, read_to_head, words};
pub(crate) use units::read_reform;
pub use units::reform_to_wire;

/// Faults of a message, with paths relative to it.
type Faults = Vec<Fault>;

/// Hash of a command as the client sent it: the first 16 bytes of BLAKE3 over its canonical encoding. Fields that this
/// version does not know are not part of it.
#[must_use]
pub fn fingerprint(command: &v1::Command) -> Fingerprint {
    let hash = blake3::hash(&command.encode_to_vec());
    let mut first = [0_u8; 16];
    first.copy_from_slice(&hash.as_bytes()[..16]);
    Fingerprint(first)
}

/// Reads an idempotency key.
///
/// # Errors
/// The key is not 16 bytes, or not a UUID of version 4 or 7.
pub fn key_from_wire(bytes: &[u8]) -> Result<IdempotencyKey, Fault> {
    IdempotencyKey::parse_any(bytes).map_err(|fault| fault.at("idempotency_key"))
}

/// Reads a command. Paths of the kinds begin inside the kind, for instance `data.birth_date.month`.
///
/// # Errors
/// Every fault, each with its dotted path; `kind` where no command is set.
pub fn command_from_wire(command: &v1::Command) -> Result<(CommandHead, Command), Faults> {
    let mut gather = Gather::default();
    let office = gather.value("office", Office::new(&command.office));
    let legal_basis = gather.code("legal_basis", command.legal_basis, LegalBasis::from_code);
    // Members at feature level 1 cannot decode this basis, so it must not reach their log.
    if legal_basis == Some(LegalBasis::IdentityCard)
        && !matches!(command.kind, Some(Kind::Card(_) | Kind::ConfigureCards(_)))
    {
        gather.add("legal_basis", reasons::CARDS_ONLY);
    }
    let document = gather.required("document", command.document.as_ref(), read_document);
    let (approval, read) = match &command.kind {
        Some(Kind::ApproveApplication(approve)) => gather
            .nested("", applications::read_approval(approve))
            .unzip(),
        Some(kind) => (None, gather.nested("", read_kind(kind))),
        None => {
            gather.missing("kind");
            (None, None)
        }
    };
    let whole = move || {
        let head = CommandHead {
            office: office?,
            legal_basis: legal_basis?,
            document: document?,
            approval: approval.map(Box::new),
        };
        Some((head, read?))
    };
    gather.finish(whole())
}

/// Reads a command without its head.
pub(crate) fn read_kind(kind: &Kind) -> Result<Command, Faults> {
    match kind {
        Kind::RegisterPerson(register) => read_register_person(register),
        Kind::RegisterBirth(register) => read_register_birth(register),
        Kind::CorrectPerson(correct) => read_correct_person(correct),
        Kind::RecordDeath(record) => read_record_death(record),
        Kind::AnnulDeath(annul) => read_annul_death(annul),
        Kind::AllotPin(allot) => read_allot_pin(allot),
        Kind::ReestablishPin(reestablish) => read_reestablish_pin(reestablish),
        Kind::RegisterMarriage(link) => read_link(RelationshipKind::Marriage, link),
        Kind::RecogniseParent(link) => read_link(RelationshipKind::Parentage, link),
        Kind::RegisterAdoption(link) => read_link(RelationshipKind::Adoption, link),
        Kind::AppointGuardian(link) => read_link(RelationshipKind::Guardianship, link),
        Kind::EndMarriage(end) => read_end(RelationshipKind::Marriage, end),
        Kind::EndParentage(end) => read_end(RelationshipKind::Parentage, end),
        Kind::EndAdoption(end) => read_end(RelationshipKind::Adoption, end),
        Kind::EndGuardianship(end) => read_end(RelationshipKind::Guardianship, end),
        Kind::RegisterHousehold(register) => residence::read_household(register),
        Kind::JoinHousehold(join) => residence::read_join(join),
        Kind::RequestMove(request) => moves::read_request(request)
            .map(Box::new)
            .map(Command::RequestMove),
        Kind::ConfirmMove(answer) => moves::read_answer(MoveAnswer::Confirm, answer),
        Kind::RefuseMove(answer) => moves::read_answer(MoveAnswer::Refuse, answer),
        Kind::WithdrawMove(answer) => moves::read_answer(MoveAnswer::Withdraw, answer),
        Kind::EndResidence(end) => residence::read_end_residence(end),
        Kind::RegisterStay(register) => residence::read_stay(register),
        Kind::EndStay(end) => residence::read_end_stay(end),
        Kind::NotifyStay(notify) => residence::read_notify(notify),
        Kind::AmendStay(amend) => residence::read_amend(amend),
        Kind::ReformUnits(reform) => units::read_command(reform),
        Kind::ReportDuplicate(two) => duplicate::read(DuplicateStep::Report, two),
        Kind::MergeRecords(two) => duplicate::read(DuplicateStep::Merge, two),
        Kind::DismissDuplicate(two) => duplicate::read(DuplicateStep::Dismiss, two),
        Kind::Card(card) => cards::read(card),
        Kind::ConfigureCards(settings) => cards::read_settings(settings),
        Kind::ChangeDirectory(change) => directory::read_change(change),
        Kind::RequestCorrection(request) => directory::read_request(request),
        Kind::ResolveCorrection(resolve) => directory::read_resolution(resolve),
        Kind::SaveDraft(draft) => drafts::read_draft(draft)
            .map(Box::new)
            .map(Command::SaveDraft),
        Kind::SearchApproval(approval) => directory::read_approval(approval),
        Kind::ReservePin(reserve) => drafts::read_reservation(reserve),
        Kind::AttachScan(scan) => crate::attachments::read_attach(scan),
        Kind::WithdrawScan(scan) => crate::attachments::read_withdraw(scan),
        Kind::BarParent(bar) => parent_bar::read(true, bar),
        Kind::LiftParentBar(bar) => parent_bar::read(false, bar),
        Kind::NameOfficer(name) => officer::read(name),
        Kind::RequestVoid(record) => void::read(VoidStep::Request, record),
        Kind::ConfirmVoid(record) => void::read(VoidStep::Confirm, record),
        Kind::WithdrawVoid(record) => void::read(VoidStep::Withdraw, record),
        Kind::RevertEvent(event) => reversal::read(RevertStep::Revert, event),
        Kind::RequestRevert(event) => reversal::read(RevertStep::Request, event),
        Kind::WithdrawRevert(event) => reversal::read(RevertStep::Withdraw, event),
        Kind::CorrectDocument(correct) => reversal::read_correction(correct),
        Kind::WithdrawReform(reform) => reversal::read_withdrawal(reform),
        Kind::MergeWithChoices(merge) => duplicate::read_choices(merge),
        Kind::MarryForeigner(spouse) => unregistered::read_foreigner(spouse, false),
        Kind::RecogniseForeignParent(parent) => unregistered::read_foreigner(parent, true),
        Kind::EndNamedMarriage(end) => unregistered::read_end(end),
        Kind::RecordUnidentifiedDeath(death) => unregistered::read_death(death),
        Kind::PartRecords(two) => duplicate::read(DuplicateStep::Part, two),
        Kind::ApplicationStep(step) => applications::read_step(step),
        Kind::ApproveApplication(approve) => {
            applications::read_approval(approve).map(|(_, command)| command)
        }
    }
}

fn read_register_person(register: &v1::RegisterPerson) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let data = gather.required("data", register.data.as_ref(), read_person_data);
    let pin = gather.optional("pin", &register.pin, Pin::parse);
    if register.pin_later && !register.pin.is_empty() {
        gather.add("pin_later", reasons::PIN_AND_LATER);
    }
    let number = match pin {
        Some(pin) => Numbering::Issued(pin),
        None if register.pin_later => Numbering::Later,
        None => Numbering::Now,
    };
    let death = gather.maybe("death", register.death.as_ref(), read_death);
    let assumed = read_fields(&mut gather, "assumed", &register.assumed);
    let whole = data.map(|data| {
        Command::RegisterPerson(Box::new(RegisterPerson {
            data: data.into(),
            number,
            death,
            assumed,
        }))
    });
    gather.finish(whole)
}

fn read_register_birth(register: &v1::RegisterBirth) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let name = gather.required("name", register.name.as_ref(), read_name);
    let birth_date = gather.required("birth_date", register.birth_date.as_ref(), read_date);
    let sex = gather.code("sex", register.sex, Sex::from_code);
    let birth_registration_place = read_place_or_none(
        &mut gather,
        "birth_registration_place",
        register.birth_registration_place.as_ref(),
    );
    let birth_place = read_place_or_none(&mut gather, "birth_place", register.birth_place.as_ref());
    let native_place =
        read_place_or_none(&mut gather, "native_place", register.native_place.as_ref());
    let ethnicity = gather.optional("ethnicity", &register.ethnicity, Ethnicity::new);
    let nationalities = read_nationalities(&mut gather, &register.nationalities);
    let father = gather.maybe("father", register.father.as_ref(), read_related);
    let mother = gather.maybe("mother", register.mother.as_ref(), read_related);
    let legal_representative = gather.maybe(
        "legal_representative",
        register.legal_representative.as_ref(),
        read_related,
    );
    let pin = gather.optional("pin", &register.pin, Pin::parse);
    let whole = move || {
        let birth = Box::new(RegisterBirth {
            name: name?,
            birth_date: birth_date?,
            sex: sex?,
            birth_registration_place,
            birth_place,
            native_place,
            ethnicity,
            nationalities: nationalities?,
            father,
            mother,
            legal_representative,
        });
        Some(match pin {
            Some(pin) => Command::BirthWithPin(birth, pin),
            None => Command::RegisterBirth(birth),
        })
    };
    gather.finish(whole())
}

fn read_correct_person(correct: &v1::CorrectPerson) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let whose = gather.value("pin", PersonRef::parse(&correct.pin));
    if correct.expected_version == 0 {
        gather.missing("expected_version");
    }
    let since = gather.maybe("since", correct.since.as_ref(), read_date);
    let data = gather.required("data", correct.data.as_ref(), read_person_data);
    let reason = gather.value("reason", Text::new(&correct.reason));
    let expected_version = VersionNumber(correct.expected_version);
    let confirm = read_fields(&mut gather, "confirm", &correct.confirm);
    let assumed = read_fields(&mut gather, "assumed", &correct.assumed);
    let to_head = match (correct.relation, correct.relation_text.as_str()) {
        (0, "") => None,
        (relation, text) => read_to_head(&mut gather, relation, text),
    };
    let whole = move || {
        Some(Command::CorrectPerson(Box::new(CorrectPerson {
            whose: whose?,
            expected_version,
            since,
            data: data?.into(),
            reason: reason?,
            confirm,
            assumed,
            to_head,
        })))
    };
    gather.finish(whole())
}

fn read_record_death(record: &v1::RecordDeath) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let whose = gather.value("pin", PersonRef::parse(&record.pin));
    let death = gather.required("death", record.death.as_ref(), read_death);
    let whole = move || {
        Some(Command::RecordDeath(Box::new(RecordDeath {
            whose: whose?,
            death: death?,
        })))
    };
    gather.finish(whole())
}

fn read_annul_death(annul: &v1::AnnulDeath) -> Result<Command, Faults> {
    let whose = PersonRef::parse(&annul.pin);
    let read = read_decision(whose, annul.expected_version, &annul.reason);
    read.map(|(whose, expected_version, reason)| {
        Command::AnnulDeath(Box::new(AnnulDeath {
            whose,
            expected_version,
            reason,
        }))
    })
}

fn read_allot_pin(allot: &v1::AllotPin) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    if allot.person_id == 0 {
        gather.missing("person_id");
    }
    let person = PersonId(allot.person_id);
    let pin = gather.optional("pin", &allot.pin, Pin::parse);
    gather.finish(Some(Command::AllotPin(AllotPin { person, pin })))
}

fn read_reestablish_pin(reestablish: &v1::ReestablishPin) -> Result<Command, Faults> {
    let (pin, version) = (Pin::parse(&reestablish.pin), reestablish.expected_version);
    let read = read_decision(pin, version, &reestablish.reason);
    read.map(|(pin, expected_version, reason)| {
        Command::ReestablishPin(Box::new(ReestablishPin {
            pin,
            expected_version,
            reason,
        }))
    })
}

/// Whose record is decided on, as of which version, and why.
fn read_decision<T>(
    whose: Result<T, FaultReason>,
    version: u32,
    reason: &str,
) -> Result<(T, VersionNumber, Reason), Faults> {
    let mut gather = Gather::default();
    let whose = gather.value("pin", whose);
    if version == 0 {
        gather.missing("expected_version");
    }
    let reason = gather.value("reason", Text::new(reason));
    gather.finish(
        whose
            .zip(reason)
            .map(|(whose, reason)| (whose, VersionNumber(version), reason)),
    )
}

fn read_link(bond: RelationshipKind, link: &v1::LinkPersons) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let pin = gather.value("pin", Pin::parse(&link.pin));
    let other = gather.value("other_pin", Pin::parse(&link.other_pin));
    let date = gather.required("date", link.date.as_ref(), read_date);
    let place = read_place_or_none(&mut gather, "place", link.place.as_ref());
    let whole = move || {
        Some(Command::LinkPersons(Box::new(LinkPersons {
            bond,
            pin: pin?,
            other: other?,
            date: date?,
            place,
            parents_consent: link.parents_consent,
            child_consents: link.child_consents,
        })))
    };
    gather.finish(whole())
}

fn read_end(bond: RelationshipKind, end: &v1::EndLink) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let pin = gather.value("pin", Pin::parse(&end.pin));
    let other = gather.value("other_pin", Pin::parse(&end.other_pin));
    let how = gather.code("how", end.how, LinkEnding::from_code);
    let how = how.filter(|how| {
        let fits = bond.ends_by(*how);
        if !fits {
            gather.add("how", reasons::ENDING);
        }
        fits
    });
    let date = gather.required("date", end.date.as_ref(), read_date);
    let whole = move || {
        Some(Command::EndLink(Box::new(EndLink {
            bond,
            pin: pin?,
            other: other?,
            how: how?,
            date: date?,
        })))
    };
    gather.finish(whole())
}

/// A command for the wire.
#[must_use]
pub fn command_to_wire(head: &CommandHead, command: &Command) -> v1::Command {
    v1::Command {
        office: head.office.as_str().to_owned(),
        legal_basis: head.legal_basis.code(),
        document: Some(document_to_wire(&head.document)),
        kind: Some(match &head.approval {
            Some(approval) => applications::approval_to_kind(approval, kind_to_wire(command)),
            None => kind_to_wire(command),
        }),
    }
}

pub(crate) fn kind_to_wire(command: &Command) -> Kind {
    match command {
        Command::RegisterPerson(register) | Command::ImportPerson(register, _) => {
            Kind::RegisterPerson(Box::new(v1::RegisterPerson {
                data: Some(person_data_to_wire(&register.data)),
                pin: pin_to_wire(register.number.issued()),
                death: register.death.as_ref().map(death_to_wire),
                pin_later: register.number == Numbering::Later,
                row: None,
                assumed: field_names(&register.assumed),
            }))
        }
        Command::RegisterBirth(register) | Command::BirthWithPin(register, _) => {
            Kind::RegisterBirth(Box::new(v1::RegisterBirth {
                pin: match command {
                    Command::BirthWithPin(_, pin) => pin.as_str().into(),
                    _ => String::new(),
                },
                name: Some(name_to_wire(&register.name)),
                birth_date: Some(date_to_wire(register.birth_date)),
                sex: register.sex.code(),
                birth_registration_place: place_to_wire(&register.birth_registration_place),
                birth_place: place_to_wire(&register.birth_place),
                native_place: place_to_wire(&register.native_place),
                ethnicity: register.ethnicity.map(Ethnicity::text).unwrap_or_default(),
                nationalities: nationalities_to_wire(&register.nationalities),
                father: register.father.as_ref().map(related_to_wire),
                mother: register.mother.as_ref().map(related_to_wire),
                legal_representative: register.legal_representative.as_ref().map(related_to_wire),
            }))
        }
        Command::CorrectPerson(correct) => Kind::CorrectPerson(Box::new(v1::CorrectPerson {
            pin: correct.whose.text(),
            expected_version: correct.expected_version.get(),
            data: Some(person_data_to_wire(&correct.data)),
            reason: correct.reason.as_str().to_owned(),
            since: correct.since.map(date_to_wire),
            confirm: field_names(&correct.confirm),
            assumed: field_names(&correct.assumed),
            relation: correct
                .to_head
                .as_ref()
                .map_or(0, |it| it.relation().code()),
            relation_text: correct.to_head.as_ref().map(words).unwrap_or_default(),
        })),
        Command::RecordDeath(record) => Kind::RecordDeath(Box::new(v1::RecordDeath {
            pin: record.whose.text(),
            death: Some(death_to_wire(&record.death)),
        })),
        Command::AnnulDeath(annul) => Kind::AnnulDeath(Box::new(v1::AnnulDeath {
            pin: annul.whose.text(),
            expected_version: annul.expected_version.get(),
            reason: annul.reason.as_str().to_owned(),
        })),
        Command::AllotPin(allot) => Kind::AllotPin(Box::new(v1::AllotPin {
            person_id: allot.person.get(),
            pin: allot
                .pin
                .map_or_else(String::new, |it| it.as_str().to_owned()),
            distinct: false,
        })),
        Command::ReestablishPin(reestablish) => {
            Kind::ReestablishPin(Box::new(v1::ReestablishPin {
                pin: reestablish.pin.as_str().to_owned(),
                expected_version: reestablish.expected_version.get(),
                reason: reestablish.reason.as_str().to_owned(),
            }))
        }
        Command::RegisterHousehold(register) => residence::household_to_wire(register),
        Command::JoinHousehold(join) => residence::join_to_wire(join),
        Command::RequestMove(request) => Kind::RequestMove(moves::request_to_wire(request).into()),
        Command::AnswerMove(answer) => moves::answer_to_kind(answer),
        Command::EndResidence(end) => residence::end_residence_to_wire(end),
        Command::RegisterStay(register) => residence::stay_to_wire(register),
        Command::EndStay(end) => residence::end_stay_to_wire(end),
        Command::NotifyStay(notify) => residence::notify_to_wire(notify),
        Command::AmendStay(amend) => residence::amend_to_wire(amend),
        Command::ReformUnits(reform) => units::to_kind(reform),
        Command::Duplicate(two) => duplicate::to_kind(two),
        Command::Card(card) => cards::to_kind(card),
        Command::ConfigureCards(settings) => cards::settings_to_kind(settings),
        Command::Directory(change) => directory::change_to_kind(change, None),
        Command::DirectoryWithTerms(change, terms) => {
            directory::change_to_kind(change, Some(terms))
        }
        Command::CorrectionRequest(step) => directory::step_to_kind(step),
        Command::SaveDraft(draft) => Kind::SaveDraft(Box::new(drafts::draft_to_wire(draft))),
        Command::Approval(approval) => directory::approval_to_kind(approval),
        Command::ReservePin(reserve) => {
            Kind::ReservePin(Box::new(drafts::reservation_to_wire(reserve)))
        }
        Command::ParentBar(bar) => parent_bar::to_kind(bar),
        Command::NameOfficer(name) => officer::to_kind(name),
        Command::Queued(queued) => kind_to_wire(&queued.command),
        Command::OfUpdate(command, _) => kind_to_wire(command),
        Command::Attachment(scan) => crate::attachments::to_kind(scan),
        Command::Application(step) => applications::step_to_kind(step),
        Command::VoidRecord(record) => void::to_kind(record),
        Command::RevertEvent(event) => reversal::to_kind(event),
        Command::CorrectDocument(correct) => reversal::correction_to_kind(correct),
        Command::WithdrawReform(reform) => reversal::withdrawal_to_kind(reform),
        Command::NameForeigner(foreigner) => unregistered::foreigner_to_kind(foreigner),
        Command::EndNamedMarriage(end) => unregistered::end_to_kind(end),
        Command::RecordUnidentifiedDeath(death) => unregistered::death_to_kind(death),
        Command::LinkPersons(link) => {
            let message = Box::new(v1::LinkPersons {
                pin: link.pin.as_str().to_owned(),
                other_pin: link.other.as_str().to_owned(),
                date: Some(date_to_wire(link.date)),
                place: place_to_wire(&link.place),
                parents_consent: link.parents_consent,
                child_consents: link.child_consents,
            });
            match link.bond {
                RelationshipKind::Marriage => Kind::RegisterMarriage(message),
                RelationshipKind::Parentage => Kind::RecogniseParent(message),
                RelationshipKind::Adoption => Kind::RegisterAdoption(message),
                RelationshipKind::Guardianship => Kind::AppointGuardian(message),
            }
        }
        Command::EndLink(end) => {
            let message = Box::new(v1::EndLink {
                pin: end.pin.as_str().to_owned(),
                other_pin: end.other.as_str().to_owned(),
                how: end.how.code(),
                date: Some(date_to_wire(end.date)),
            });
            match end.bond {
                RelationshipKind::Marriage => Kind::EndMarriage(message),
                RelationshipKind::Parentage => Kind::EndParentage(message),
                RelationshipKind::Adoption => Kind::EndAdoption(message),
                RelationshipKind::Guardianship => Kind::EndGuardianship(message),
            }
        }
    }
}

/// Reads an envelope of the log.
///
/// # Errors
/// Every fault. The log holds only what was read once before, so a fault here means damage or a newer version.
pub fn envelope_from_wire(envelope: &CommandEnvelope) -> Result<Envelope, Vec<Fault>> {
    let mut gather = Gather::default();
    if envelope.command_version != COMMAND_VERSION {
        let text = format!(
            "is {}, this program applies {COMMAND_VERSION}",
            envelope.command_version
        );
        gather.add("command_version", text);
    }
    let actor = gather.required("actor", envelope.actor.as_ref(), read_actor);
    let key = gather.nested(
        "",
        key_from_wire(&envelope.idempotency_key).map_err(|fault| vec![fault]),
    );
    let fingerprint = Fingerprint::from_slice(&envelope.fingerprint);
    if fingerprint.is_none() {
        gather.add(
            "fingerprint",
            format!("must be 16 bytes, got {}", envelope.fingerprint.len()),
        );
    }
    let command = gather.required("command", envelope.command.as_ref(), command_from_wire);
    let command = match (command, &envelope.queued) {
        (Some((head, command)), Some(it)) => {
            Some(head).zip(gather.nested("queued", queued::read(it, command)))
        }
        (command, _) => command,
    };
    let salt = envelope.salt;
    let import = NonZeroU64::new(envelope.import_id).map(ImportId);
    let whole = move || {
        let (head, command) = command?;
        Some(Envelope {
            actor: actor?,
            key: key?,
            fingerprint: fingerprint?,
            salt,
            head,
            command: command.imported_by(import).in_update(import),
        })
    };
    gather.finish(whole())
}

/// An envelope for the log.
#[must_use]
pub fn envelope_to_wire(envelope: &Envelope) -> CommandEnvelope {
    CommandEnvelope {
        command_version: COMMAND_VERSION,
        actor: Some(actor_to_wire(&envelope.actor)),
        idempotency_key: Bytes::copy_from_slice(envelope.key.as_bytes()),
        fingerprint: Bytes::copy_from_slice(envelope.fingerprint.as_bytes()),
        salt: envelope.salt,
        queued: envelope.command.queued().map(queued::to_wire),
        import_id: match envelope.command {
            Command::ImportPerson(_, import) | Command::OfUpdate(_, import) => import.0.get(),
            _ => 0,
        },
        command: Some(command_to_wire(&envelope.head, &envelope.command)),
    }
}

/// An actor for the log and the store.
#[must_use]
pub fn actor_to_wire(actor: &Actor) -> internal_v1::Actor {
    let (role, area) = role_to_wire(&actor.role);
    internal_v1::Actor {
        principal: actor.principal.as_str().to_owned(),
        role: role.to_owned(),
        area: area.to_owned(),
        admitted_by: actor.admitted_by.get(),
        authentication: actor.authentication.map_or(0, |it| it as u32),
    }
}

pub(crate) fn read_actor(actor: &internal_v1::Actor) -> Result<Actor, Faults> {
    let mut gather = Gather::default();
    let principal = gather.value("principal", Principal::new(&actor.principal));
    let role = gather.value("role", Role::parse(&actor.role, &actor.area));
    let whole = move || {
        Some(Actor {
            principal: principal?,
            role: role?,
            admitted_by: NodeId(actor.admitted_by),
            authentication: authentication_of(actor),
        })
    };
    gather.finish(whole())
}

pub(crate) fn authentication_of(
    actor: &internal_v1::Actor,
) -> Option<banyan_domain::Authentication> {
    banyan_domain::Authentication::from_code(actor.authentication.cast_signed())
}
