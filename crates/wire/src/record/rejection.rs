//! Rejections as they are stored: the number of the public code and its parameters, never text.

use banyan_domain::applications::ApplicationRule;
use banyan_domain::cards::{CardRule, CardState};
use banyan_domain::law::policy::Denial;
use banyan_domain::law::{Item, Rule};
use banyan_domain::outbox::Hold;
use banyan_domain::registers::attachments::AttachmentRule;
use banyan_domain::residence::moves::MoveRule;
use banyan_domain::sharing::directory::DirectoryRule;
use banyan_domain::values::Fault;
use banyan_domain::{
    AreaCode, CommandName, Contradiction, DeathKind, DocumentKind, EntryRef, LegalBasis,
    MergeObstacle, PersonId, PlaceProblem, ReformNumber, Rejection, RevertRule, UnitFault,
    UnitProblem, VersionNumber, VoidRule,
};

use crate::errors::{Code, code_of_rejection};
use crate::gather::Gather;
use crate::internal_v1::{StoredRejection, StoredUnitFault};
use crate::person::{date_to_wire, read_date};

/// Causes by their stored number. Numbers are never given to another meaning; zero means none.
const CONTRADICTIONS: [(u32, Contradiction); 4] = [
    (1, Contradiction::BirthYear),
    (2, Contradiction::Sex),
    (3, Contradiction::BirthYearAndSex),
    (4, Contradiction::PlaceCode),
];
const PLACE_PROBLEMS: [(u32, PlaceProblem); 4] = [
    (1, PlaceProblem::ProvinceUnknown),
    (2, PlaceProblem::Abroad),
    (3, PlaceProblem::BornBefore1900),
    (4, PlaceProblem::SexUnknown),
];
const DENIALS: [(u32, Denial); 9] = [
    (1, Denial::Role),
    (2, Denial::OutsideArea),
    (3, Denial::NumberUnconfirmed),
    (4, Denial::DeathUnproven),
    (5, Denial::OfficeLevel),
    (6, Denial::OwnRecord),
    (7, Denial::HomeElsewhere),
    (8, Denial::OwnAffair),
    (9, Denial::SameSponsor),
];

/// The number of a contradiction. The match is exhaustive, so that a new one does not compile without a number.
const fn contradiction_number(what: Contradiction) -> u32 {
    match what {
        Contradiction::BirthYear => 1,
        Contradiction::Sex => 2,
        Contradiction::BirthYearAndSex => 3,
        Contradiction::PlaceCode => 4,
    }
}

const fn place_problem_number(reason: PlaceProblem) -> u32 {
    match reason {
        PlaceProblem::ProvinceUnknown => 1,
        PlaceProblem::Abroad => 2,
        PlaceProblem::BornBefore1900 => 3,
        PlaceProblem::SexUnknown => 4,
    }
}

const fn denial_number(denial: Denial) -> u32 {
    match denial {
        Denial::Role => 1,
        Denial::OutsideArea => 2,
        Denial::NumberUnconfirmed => 3,
        Denial::DeathUnproven => 4,
        Denial::OfficeLevel => 5,
        Denial::OwnRecord => 6,
        Denial::HomeElsewhere => 7,
        Denial::OwnAffair => 8,
        Denial::SameSponsor => 9,
    }
}

pub(super) fn to_stored(rejection: &Rejection) -> StoredRejection {
    let mut stored = StoredRejection {
        number: u32::from(code_of_rejection(rejection).row().number),
        ..StoredRejection::default()
    };
    match rejection {
        Rejection::PinAlreadyRegistered
        | Rejection::CmndAlreadyRegistered
        | Rejection::FormAlreadyRegistered
        | Rejection::PersonNotFound
        | Rejection::PersonAlreadyDeceased
        | Rejection::PersonNotDeceased
        | Rejection::PinNotDue
        | Rejection::NothingToChange
        | Rejection::DeathBeforeBirth
        | Rejection::BucketExhausted
        | Rejection::IdempotencyKeyReused
        | Rejection::KeyExpired
        | Rejection::KeyAhead
        | Rejection::KeysFull
        | Rejection::OtherPersonNotFound
        | Rejection::NotLinked
        | Rejection::OfficerNamed
        | Rejection::CorrectionPending
        | Rejection::CorrectionNotOpen
        | Rejection::DraftRefused
        | Rejection::LinksFull
        | Rejection::NotInHousehold
        | Rejection::NotResident => {}
        Rejection::PinContradictsRecord { what } => {
            stored.cause = contradiction_number(*what);
        }
        Rejection::DateInFuture { field }
        | Rejection::DateBeforeBirth { field }
        | Rejection::HeldByLink { field }
        | Rejection::NotChangeable { field }
        | Rejection::CountryNumberTaken { field }
        | Rejection::MemberNotFound { field } => {
            stored.field.clone_from(field);
        }
        Rejection::LinkRefused { rules } | Rejection::ResidenceRefused { rules } => {
            stored.rules = rules
                .iter()
                .map(|rule| rule.code().unsigned_abs())
                .collect();
        }
        Rejection::ItemNotListed { items } => {
            let codes = items.iter().map(|item| item.code().unsigned_abs());
            stored.rules = codes.collect();
        }
        Rejection::NotMergeable { obstacles } => {
            let codes = obstacles.iter().map(|one| one.code().unsigned_abs());
            stored.rules = codes.collect();
        }
        Rejection::ReformOutOfOrder { earliest, latest } => {
            stored.earliest = Some(date_to_wire(*earliest));
            stored.latest = Some(date_to_wire(*latest));
        }
        Rejection::ReformRefused { faults } => {
            let stored_fault = |fault: &UnitFault| StoredUnitFault {
                unit: fault.unit.as_str().to_owned(),
                problem: fault.problem.code().unsigned_abs(),
            };
            stored.units = faults.iter().map(stored_fault).collect();
        }
        Rejection::CardRefused { rule, state } => {
            stored.cause = rule.code().unsigned_abs();
            stored.card_state = state.map_or(0, CardState::code);
        }
        Rejection::DirectoryRefused { rule } => stored.cause = rule.code().unsigned_abs(),
        Rejection::Held { hold } => stored.cause = hold.code().unsigned_abs(),
        Rejection::ApplicationRefused { rule } => stored.cause = rule.code().unsigned_abs(),
        Rejection::AttachmentRefused { rule } => stored.cause = rule.code().unsigned_abs(),
        Rejection::MoveRefused { rule, field } => {
            stored.cause = rule.code().unsigned_abs();
            stored.field.clone_from(field);
        }
        Rejection::VoidRefused { rule } => stored.cause = rule.code().unsigned_abs(),
        Rejection::RevertRefused { rule, entry } => {
            stored.cause = rule.code().unsigned_abs();
            store_entry(&mut stored, *entry);
        }
        Rejection::VersionConflict { current } => stored.version = current.get(),
        Rejection::BirthPlaceUnknown { reason, field } => {
            stored.cause = place_problem_number(*reason);
            stored.field.clone_from(field);
        }
        Rejection::NotAllowed { denial } => stored.cause = denial_number(*denial),
        Rejection::LegalBasisMismatch { basis, command } => {
            stored.legal_basis = basis.code().unsigned_abs();
            stored.command = command.code().unsigned_abs();
        }
        Rejection::DocumentMismatch { document, death } => {
            stored.document = document.code().unsigned_abs();
            stored.death = death.code().unsigned_abs();
        }
        Rejection::DocumentInsufficient { document, command } => {
            stored.document = document.code().unsigned_abs();
            stored.command = command.code().unsigned_abs();
        }
    }
    stored
}

pub(super) fn from_stored(stored: &StoredRejection) -> Result<Rejection, Vec<Fault>> {
    let code = Code::ALL
        .iter()
        .copied()
        .find(|code| u32::from(code.row().number) == stored.number);
    let mut gather = Gather::default();
    let rejection = code.and_then(|code| read(code, stored));
    if rejection.is_none() {
        let text = format!(
            "number {} with these parameters is unknown to this version",
            stored.number
        );
        gather.add("number", text);
    }
    gather.finish(rejection)
}

fn read(code: Code, stored: &StoredRejection) -> Option<Rejection> {
    Some(match code {
        Code::PinAlreadyRegistered => Rejection::PinAlreadyRegistered,
        Code::CmndAlreadyRegistered => Rejection::CmndAlreadyRegistered,
        Code::FormAlreadyRegistered => Rejection::FormAlreadyRegistered,
        Code::PinContradictsRecord => Rejection::PinContradictsRecord {
            what: by_number(&CONTRADICTIONS, stored.cause)?,
        },
        Code::PersonNotFound => Rejection::PersonNotFound,
        Code::PersonAlreadyDeceased => Rejection::PersonAlreadyDeceased,
        Code::PersonNotDeceased => Rejection::PersonNotDeceased,
        Code::PinNotDue => Rejection::PinNotDue,
        Code::NothingToChange => Rejection::NothingToChange,
        Code::DeathBeforeBirth => Rejection::DeathBeforeBirth,
        Code::DateBeforeBirth => Rejection::DateBeforeBirth {
            field: stored.field.clone(),
        },
        Code::DateInFuture => Rejection::DateInFuture {
            field: stored.field.clone(),
        },
        Code::VersionConflict => Rejection::VersionConflict {
            current: VersionNumber(stored.version),
        },
        Code::BirthPlaceUnknown => Rejection::BirthPlaceUnknown {
            reason: by_number(&PLACE_PROBLEMS, stored.cause)?,
            field: stored.field.clone(),
        },
        Code::BucketExhausted => Rejection::BucketExhausted,
        Code::IdempotencyKeyReused => Rejection::IdempotencyKeyReused,
        Code::KeyExpired => Rejection::KeyExpired,
        Code::KeyAhead => Rejection::KeyAhead,
        Code::KeysFull => Rejection::KeysFull,
        Code::NotAllowedAtDecision => Rejection::NotAllowed {
            denial: by_number(&DENIALS, stored.cause)?,
        },
        Code::LegalBasisMismatch => Rejection::LegalBasisMismatch {
            basis: LegalBasis::from_code(i32::try_from(stored.legal_basis).ok()?)?,
            command: CommandName::from_code(i32::try_from(stored.command).ok()?)?,
        },
        Code::DocumentMismatch => Rejection::DocumentMismatch {
            document: DocumentKind::from_code(i32::try_from(stored.document).ok()?)?,
            death: DeathKind::from_code(i32::try_from(stored.death).ok()?)?,
        },
        Code::DocumentInsufficient => Rejection::DocumentInsufficient {
            document: DocumentKind::from_code(i32::try_from(stored.document).ok()?)?,
            command: CommandName::from_code(i32::try_from(stored.command).ok()?)?,
        },
        Code::OtherPersonNotFound => Rejection::OtherPersonNotFound,
        Code::LinkRefused => Rejection::LinkRefused {
            rules: coded(&stored.rules, Rule::from_code)?,
        },
        Code::ResidenceRefused => Rejection::ResidenceRefused {
            rules: coded(&stored.rules, Rule::from_code)?,
        },
        Code::ItemNotListed => Rejection::ItemNotListed {
            items: coded(&stored.rules, Item::from_code)?,
        },
        Code::NotMergeable => Rejection::NotMergeable {
            obstacles: coded(&stored.rules, MergeObstacle::from_code)?,
        },
        Code::NotInHousehold => Rejection::NotInHousehold,
        Code::NotResident => Rejection::NotResident,
        Code::MemberNotFound => Rejection::MemberNotFound {
            field: stored.field.clone(),
        },
        Code::ReformOutOfOrder => Rejection::ReformOutOfOrder {
            earliest: read_date(stored.earliest.as_ref()?).ok()?,
            latest: read_date(stored.latest.as_ref()?).ok()?,
        },
        Code::ReformRefused => {
            let fault = |fault: &StoredUnitFault| {
                Some(UnitFault {
                    unit: AreaCode::parse(&fault.unit).ok()?,
                    problem: UnitProblem::from_code(i32::try_from(fault.problem).ok()?)?,
                })
            };
            let faults = stored.units.iter().map(fault).collect::<Option<Vec<_>>>()?;
            Rejection::ReformRefused { faults }
        }
        Code::CardRefused => Rejection::CardRefused {
            rule: CardRule::from_code(i32::try_from(stored.cause).ok()?)?,
            state: CardState::from_code(stored.card_state),
        },
        Code::DirectoryRefused => Rejection::DirectoryRefused {
            rule: DirectoryRule::from_code(i32::try_from(stored.cause).ok()?)?,
        },
        Code::OutboxItemHeld => Rejection::Held {
            hold: Hold::from_code(i32::try_from(stored.cause).ok()?)?,
        },
        Code::ApplicationRefused => {
            ApplicationRule::from_code(i32::try_from(stored.cause).ok()?)?.into()
        }
        Code::AttachmentRefused => {
            AttachmentRule::from_code(i32::try_from(stored.cause).ok()?)?.into()
        }
        Code::MoveRefused => Rejection::MoveRefused {
            rule: MoveRule::from_code(i32::try_from(stored.cause).ok()?)?,
            field: stored.field.clone(),
        },
        Code::VoidRefused => Rejection::VoidRefused {
            rule: VoidRule::from_code(i32::try_from(stored.cause).ok()?)?,
        },
        Code::RevertRefused => read_revert(stored)?,
        Code::CorrectionPending => Rejection::CorrectionPending,
        Code::CorrectionNotOpen => Rejection::CorrectionNotOpen,
        Code::DraftRefused => Rejection::DraftRefused,
        Code::NotLinked => Rejection::NotLinked,
        Code::OfficerNamed => Rejection::OfficerNamed,
        Code::LinksFull => Rejection::LinksFull,
        Code::HeldByLink => Rejection::HeldByLink {
            field: stored.field.clone(),
        },
        Code::CountryNumberTaken => Rejection::CountryNumberTaken {
            field: stored.field.clone(),
        },
        Code::NotChangeable => Rejection::NotChangeable {
            field: stored.field.clone(),
        },
        _ => return None,
    })
}

fn store_entry(stored: &mut StoredRejection, entry: Option<EntryRef>) {
    match entry {
        Some(EntryRef::Event {
            person,
            version,
            command,
            entered,
        }) => {
            (stored.person, stored.version) = (person.get(), version.get());
            stored.command = command.code().unsigned_abs();
            stored.entered = Some(date_to_wire(entered));
        }
        Some(EntryRef::Reform(number)) => stored.reform = number.0,
        None => {}
    }
}

fn read_revert(stored: &StoredRejection) -> Option<Rejection> {
    let rule = RevertRule::from_code(i32::try_from(stored.cause).ok()?)?;
    let entry = match &stored.entered {
        Some(entered) => Some(EntryRef::Event {
            person: PersonId(stored.person),
            version: VersionNumber(stored.version),
            command: CommandName::from_code(i32::try_from(stored.command).ok()?)?,
            entered: read_date(entered).ok()?,
        }),
        None => (stored.reform != 0).then_some(EntryRef::Reform(ReformNumber(stored.reform))),
    };
    Some(Rejection::RevertRefused { rule, entry })
}

fn coded<T>(codes: &[u32], from: fn(i32) -> Option<T>) -> Option<Vec<T>> {
    let codes = codes.iter();
    codes.map(|code| from(i32::try_from(*code).ok()?)).collect()
}

fn by_number<T: Copy>(table: &[(u32, T)], number: u32) -> Option<T> {
    table
        .iter()
        .find(|(known, _)| *known == number)
        .map(|(_, value)| *value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_cause_is_read_back_under_its_number() {
        for (number, what) in CONTRADICTIONS {
            assert_eq!(contradiction_number(what), number);
        }
        for (number, reason) in PLACE_PROBLEMS {
            assert_eq!(place_problem_number(reason), number);
        }
        for (number, denial) in DENIALS {
            assert_eq!(denial_number(denial), number);
        }
    }
}
