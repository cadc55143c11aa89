//! Records decode to what was encoded.

use banyan_domain::cards::{CardRule, CardState};
use banyan_domain::law::policy::Denial;
use banyan_domain::law::{Item, Rule};
use banyan_domain::{
    AreaCode, CalendarDate, CommandName, Contradiction, DeathKind, DocumentKind, EntryRef,
    LegalBasis, MergeObstacle, PersonId, PlaceProblem, ReformNumber, Rejection, RevertRule,
    UnitFault, UnitProblem, VersionNumber,
};

/// One of each rejection, with each of its parameters at least once.
pub(crate) fn every_rejection() -> Vec<Rejection> {
    let what = Contradiction::Sex;
    vec![
        Rejection::PinAlreadyRegistered,
        Rejection::CmndAlreadyRegistered,
        Rejection::FormAlreadyRegistered,
        Rejection::PinContradictsRecord { what },
        Rejection::PersonNotFound,
        Rejection::PersonAlreadyDeceased,
        Rejection::PersonNotDeceased,
        Rejection::DocumentInsufficient {
            document: DocumentKind::UpdateForm,
            command: CommandName::AnnulDeath,
        },
        Rejection::OtherPersonNotFound,
        Rejection::LinkRefused {
            rules: vec![Rule::MarriageAge, Rule::OneSpouse],
        },
        Rejection::DirectoryRefused {
            rule: banyan_domain::sharing::directory::DirectoryRule::SubjectTaken,
        },
        Rejection::VoidRefused {
            rule: banyan_domain::VoidRule::Touched,
        },
        Rejection::MoveRefused {
            rule: banyan_domain::residence::moves::MoveRule::Pending,
            field: "members[1].pin".into(),
        },
        Rejection::RevertRefused {
            rule: RevertRule::SameDate,
            entry: None,
        },
        Rejection::RevertRefused {
            rule: RevertRule::HasDependent,
            entry: Some(EntryRef::Reform(ReformNumber(3))),
        },
        Rejection::RevertRefused {
            rule: RevertRule::HasDependent,
            entry: Some(EntryRef::Event {
                person: PersonId(7),
                version: VersionNumber(4),
                command: CommandName::RegisterMarriage,
                entered: banyan_domain::Units::FIRST_DAY,
            }),
        },
        Rejection::CorrectionPending,
        Rejection::CorrectionNotOpen,
        Rejection::DraftRefused,
        Rejection::Held {
            hold: banyan_domain::outbox::Hold::Withdrawn,
        },
        banyan_domain::registers::attachments::AttachmentRule::EventFull.into(),
        Rejection::CardRefused {
            rule: CardRule::State,
            state: Some(CardState::Captured),
        },
        Rejection::NotLinked,
        Rejection::OfficerNamed,
        Rejection::NotMergeable {
            obstacles: vec![MergeObstacle::Identity, MergeObstacle::LifeStatus],
        },
        Rejection::CountryNumberTaken {
            field: String::from("countries[1].number"),
        },
        Rejection::ItemNotListed {
            items: vec![Item::OtherName, Item::Contact],
        },
        Rejection::ResidenceRefused {
            rules: vec![Rule::StayLength, Rule::StayElsewhere],
        },
        Rejection::NotInHousehold,
        Rejection::NotResident,
        Rejection::MemberNotFound {
            field: String::from("members[2].pin"),
        },
        Rejection::ReformOutOfOrder {
            earliest: CalendarDate::new(2025, 7, 1).unwrap(),
            latest: CalendarDate::new(2027, 7, 1).unwrap(),
        },
        Rejection::ReformRefused {
            faults: vec![UnitFault {
                unit: AreaCode::parse("718").unwrap(),
                problem: UnitProblem::CodeTaken,
            }],
        },
        Rejection::LinksFull,
        Rejection::HeldByLink {
            field: String::from("data.spouse"),
        },
        Rejection::NotChangeable {
            field: String::from("data.birth_date"),
        },
        Rejection::DeathBeforeBirth,
        Rejection::DateBeforeBirth {
            field: "since".to_owned(),
        },
        Rejection::DateInFuture {
            field: String::from("data.birth_date"),
        },
        Rejection::VersionConflict {
            current: VersionNumber(7),
        },
        Rejection::PinNotDue,
        Rejection::NothingToChange,
        Rejection::BirthPlaceUnknown {
            reason: PlaceProblem::Abroad,
            field: String::from("data.birth_registration_place"),
        },
        Rejection::BucketExhausted,
        Rejection::IdempotencyKeyReused,
        Rejection::KeyExpired,
        Rejection::KeyAhead,
        Rejection::KeysFull,
        Rejection::NotAllowed {
            denial: Denial::OutsideArea,
        },
        Rejection::LegalBasisMismatch {
            basis: LegalBasis::Collection,
            command: CommandName::RecordDeath,
        },
        Rejection::DocumentMismatch {
            document: DocumentKind::CollectionForm,
            death: DeathKind::Missing,
        },
    ]
}
