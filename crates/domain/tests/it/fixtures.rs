//! People, actors and envelopes that the tests are made of. All of them are invented.

use std::collections::BTreeMap;

use banyan_domain::applications::ApplicationId;
use banyan_domain::{
    Actor, ApplyContext, AreaCode, BirthDate, CalendarDate, Command, CommandFamily, CommandHead,
    CommandName, Contact, CountryCode, Death, DeathKind, DocumentKind, DocumentNumber, Envelope,
    Fingerprint, IdempotencyKey, LegalBasis, LinkPersons, MadeVersion, MemoryView, Mutation,
    Nationalities, NodeId, Numbering, Office, Outcome, PersonData, PersonId, PersonName, PersonRef,
    Pin, PinBucket, PinPage, Place, Position, Principal, ProvinceCode, RecordDeath, RegisterBirth,
    RegisterPerson, RelatedPerson, RelationshipKind, Role, Sex, SourceDocument, Timestamp, Units,
    UnitsOn, apply,
};

/// 2026-11-22 12:00 in Viet Nam.
pub(crate) const NOON: Timestamp = Timestamp(1_795_323_600_000);

pub(crate) fn today() -> CalendarDate {
    CalendarDate::in_viet_nam(NOON)
}

pub(crate) fn day(text: &str) -> CalendarDate {
    CalendarDate::parse(text).unwrap()
}

pub(crate) fn province(code: &str) -> Place {
    Place {
        province: Some(ProvinceCode::new(code).unwrap()),
        ..Place::default()
    }
}

pub(crate) fn person(name: &str, born: &str, sex: Sex, registered: &Place) -> PersonData {
    PersonData {
        name: PersonName::parse(name).unwrap(),
        birth_date: BirthDate::parse(born).unwrap(),
        sex,
        birth_registration_place: registered.clone(),
        native_place: Place::default(),
        ethnicity: None,
        religion: None,
        nationalities: Nationalities::new(vec![CountryCode::VN]).unwrap(),
        marital_status: None,
        permanent_residence: Place::default(),
        temporary_residence: None,
        temporary_absence: None,
        current_residence: Place::default(),
        blood_group: None,
        father: None,
        mother: None,
        spouse: None,
        legal_representative: None,
        household: None,
        cmnd: None,
        other_name: None,
        birth_place: Place::default(),
        contact: Contact::default(),
    }
}

pub(crate) fn named(name: &str, pin: Option<Pin>) -> RelatedPerson {
    RelatedPerson {
        name: PersonName::parse(name).unwrap(),
        pin,
        cmnd: None,
        nationality: None,
    }
}

/// A birth without parents.
pub(crate) fn birth_of(child: PersonData, birth_date: CalendarDate) -> RegisterBirth {
    RegisterBirth {
        name: child.name,
        birth_date,
        sex: child.sex,
        birth_registration_place: child.birth_registration_place,
        birth_place: child.birth_place,
        native_place: child.native_place,
        ethnicity: None,
        nationalities: child.nationalities,
        father: None,
        mother: None,
        legal_representative: None,
    }
}

pub(crate) fn deceased(date: &str, place: Place) -> Death {
    Death {
        kind: DeathKind::Deceased,
        date: BirthDate::parse(date).unwrap(),
        place,
    }
}

pub(crate) fn death_of(whose: impl Into<PersonRef>, date: &str, place: Place) -> Command {
    let (whose, death) = (whose.into(), deceased(date, place));
    Command::RecordDeath(Box::new(RecordDeath { whose, death }))
}

/// A link without consents.
pub(crate) fn link_of(bond: RelationshipKind, pins: [Pin; 2], date: &str, place: Place) -> Command {
    Command::LinkPersons(Box::new(LinkPersons {
        bond,
        pin: pins[0],
        other: pins[1],
        date: day(date),
        place,
        parents_consent: false,
        child_consents: false,
    }))
}

pub(crate) fn actor(principal: &str, role: Role) -> Actor {
    Actor {
        principal: Principal::new(principal).unwrap(),
        role,
        admitted_by: NodeId(1),
        authentication: None,
    }
}

pub(crate) fn registrar(area: &str) -> Actor {
    let name = format!("registrar@{area}");
    let area = AreaCode::parse(area).unwrap();
    actor(&name, Role::Registrar { area })
}

/// The centre, and where something that was recorded is decided on, another one of it.
pub(crate) fn usual_actor(command: CommandName) -> Actor {
    match command {
        CommandName::AnnulDeath | CommandName::ReestablishPin | CommandName::VoidRecord => {
            actor("reviewer@central", Role::Centre)
        }
        _ => centre(),
    }
}

pub(crate) fn centre() -> Actor {
    actor("centre@central", Role::Centre)
}

/// What usually carries a command: the law, and the kind of paper.
pub(crate) const fn usual(command: CommandName) -> (LegalBasis, DocumentKind) {
    match command {
        CommandName::RegisterPerson
        | CommandName::SaveDraft
        | CommandName::ReservePin
        | CommandName::FileApplication
        | CommandName::AnswerApplication
        | CommandName::DecideApplication
        | CommandName::AttachScan => (LegalBasis::Collection, DocumentKind::CollectionForm),
        CommandName::RegisterBirth => (
            LegalBasis::BirthRegistration,
            DocumentKind::BirthCertificate,
        ),
        CommandName::CorrectPerson => (LegalBasis::Correction, DocumentKind::UpdateForm),
        CommandName::ChangePerson => (LegalBasis::CivilStatus, DocumentKind::CivilStatusExtract),
        CommandName::AllotPin => (LegalBasis::Collection, DocumentKind::AuthorityDecision),
        CommandName::RecordDeath | CommandName::RecordUnidentifiedDeath => {
            (LegalBasis::CivilStatus, DocumentKind::DeathCertificate)
        }
        CommandName::AnnulDeath | CommandName::BarParent | CommandName::LiftParentBar => {
            (LegalBasis::CivilStatus, DocumentKind::AuthorityDecision)
        }
        CommandName::RegisterMarriage => {
            (LegalBasis::CivilStatus, DocumentKind::MarriageCertificate)
        }
        CommandName::RevertEvent
        | CommandName::EndMarriage
        | CommandName::EndParentage
        | CommandName::EndAdoption => (LegalBasis::CourtDecision, DocumentKind::CourtDecision),
        CommandName::ReestablishPin => (LegalBasis::CivilStatus, DocumentKind::AuthorityDecision),
        CommandName::ReportDuplicate | CommandName::DismissDuplicate => {
            (LegalBasis::Correction, DocumentKind::UpdateForm)
        }
        CommandName::MergeRecords
        | CommandName::PartRecords
        | CommandName::RequestVoid
        | CommandName::VoidRecord
        | CommandName::WithdrawVoid => (LegalBasis::Correction, DocumentKind::AuthorityDecision),
        CommandName::RequestCorrection
        | CommandName::ResolveCorrection
        | CommandName::CorrectDocument
        | CommandName::WithdrawScan => (LegalBasis::Correction, DocumentKind::Other),
        CommandName::NameOfficer
        | CommandName::ChangeDirectory
        | CommandName::ApproveSearch
        | CommandName::UseApproval => {
            (LegalBasis::LocalGovernment, DocumentKind::AuthorityDecision)
        }
        CommandName::ReformUnits | CommandName::WithdrawReform => {
            (LegalBasis::LocalGovernment, DocumentKind::AuthorityDecision)
        }
        _ if command.is_of_residence() => (LegalBasis::Residence, DocumentKind::ResidenceForm),
        _ if matches!(command.metadata().family, CommandFamily::Cards) => {
            (LegalBasis::IdentityCard, DocumentKind::AuthorityDecision)
        }
        _ => (LegalBasis::CivilStatus, DocumentKind::CivilStatusExtract),
    }
}

/// An envelope of the centre under the key, fingerprint and document that a number names.
pub(crate) fn envelope(number: u64, salt: u64, command: Command) -> Envelope {
    let (legal_basis, kind) = usual(command.name());
    let document = SourceDocument {
        kind,
        number: DocumentNumber::new(&number.to_string()).unwrap(),
        issued: None,
    };
    Envelope {
        actor: usual_actor(command.name()),
        key: key(number),
        fingerprint: Fingerprint(*key(number).as_bytes()),
        salt,
        head: CommandHead {
            approval: None,
            office: Office::new("040-TP").unwrap(),
            legal_basis,
            document,
        },
        command,
    }
}

/// The key of a number, made at [`NOON`].
pub(crate) fn key(number: u64) -> IdempotencyKey {
    let mut bytes = [0; 10];
    bytes[3..].copy_from_slice(&number.to_be_bytes()[1..]);
    IdempotencyKey::new(NOON, bytes)
}

/// The tracking number that a number stands for.
pub(crate) fn application_id(number: u64) -> ApplicationId {
    let mut bytes = [0; 10];
    bytes[2..].copy_from_slice(&number.to_be_bytes());
    ApplicationId::from_bytes(bytes)
}

pub(crate) fn registration(number: u64, salt: u64, data: PersonData) -> Envelope {
    let command = RegisterPerson {
        data: data.into(),
        number: Numbering::Now,
        death: None,
        assumed: Vec::new(),
    };
    envelope(number, salt, Command::RegisterPerson(Box::new(command)))
}

/// The mutations that give out these numbers of a bucket, in an empty registry, with their counts.
pub(crate) fn given_out(
    bucket: PinBucket,
    serials: impl IntoIterator<Item = u32>,
) -> Vec<Mutation> {
    let person = PersonId(u64::MAX);
    let mut used: BTreeMap<PinPage, u16> = BTreeMap::new();
    let mut mutations = Vec::new();
    for serial in serials {
        let pin = Pin::in_bucket(bucket, serial);
        mutations.push(Mutation::BindPin { pin, person });
        *used.entry(PinPage::of(&pin)).or_default() += 1;
    }
    let full = used.iter().filter(|(page, used)| **used == page.capacity());
    let pages = u16::try_from(full.count()).unwrap();
    mutations.extend(
        used.into_iter()
            .map(|(page, used)| Mutation::CountPage { page, used }),
    );
    mutations.push(Mutation::CountFullPages { bucket, pages });
    mutations
}

pub(crate) const fn context(index: u64, ordinal: u32) -> ApplyContext {
    ApplyContext {
        position: Position { term: 1, index },
        ordinal,
        time: NOON,
    }
}

/// The units of January 2025.
pub(crate) fn units() -> UnitsOn<'static> {
    Units::first_list()
}

/// The version that an accepted command made.
pub(crate) fn made(outcome: &Outcome) -> &MadeVersion {
    outcome.result.as_ref().unwrap().version().unwrap()
}

/// Applies a command and keeps its mutations.
pub(crate) fn commit(
    view: &mut MemoryView,
    context: &ApplyContext,
    envelope: &Envelope,
) -> Outcome {
    let transition = apply(view, context, envelope).unwrap();
    view.absorb(transition.mutations);
    transition.outcome
}

/// Like [`commit`], and checks that a retry gives the same result and changes no card.
pub(crate) fn commit_and_retry(
    view: &mut MemoryView,
    context: &ApplyContext,
    envelope: &Envelope,
) -> Outcome {
    let first = commit(view, context, envelope);
    let next = ApplyContext {
        ordinal: context.ordinal + 1,
        ..*context
    };
    let retry = apply(view, &next, envelope).unwrap();
    assert_eq!(retry.outcome.result, first.result);
    let mut mutations = retry.mutations.iter();
    assert!(!mutations.any(|it| matches!(it, Mutation::SetCardEntry(..))));
    first
}
