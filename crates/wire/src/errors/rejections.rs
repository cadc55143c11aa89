//! The public error code of each rejection of the domain.

use banyan_domain::law::policy::Denial;
use banyan_domain::{Rejection, RevertRule};

use super::{Code, causes};
use crate::v1;

/// The code of a rejection. The match names every variant: a new one does not compile until it has a code.
#[must_use]
pub fn code_of_rejection(rejection: &Rejection) -> Code {
    match rejection {
        Rejection::PinAlreadyRegistered => Code::PinAlreadyRegistered,
        Rejection::CmndAlreadyRegistered => Code::CmndAlreadyRegistered,
        Rejection::FormAlreadyRegistered => Code::FormAlreadyRegistered,
        Rejection::PinContradictsRecord { .. } => Code::PinContradictsRecord,
        Rejection::PersonNotFound => Code::PersonNotFound,
        Rejection::PersonAlreadyDeceased => Code::PersonAlreadyDeceased,
        Rejection::DeathBeforeBirth => Code::DeathBeforeBirth,
        Rejection::DateInFuture { .. } => Code::DateInFuture,
        Rejection::DateBeforeBirth { .. } => Code::DateBeforeBirth,
        Rejection::VersionConflict { .. } => Code::VersionConflict,
        Rejection::BirthPlaceUnknown { .. } => Code::BirthPlaceUnknown,
        Rejection::BucketExhausted => Code::BucketExhausted,
        Rejection::IdempotencyKeyReused => Code::IdempotencyKeyReused,
        Rejection::KeyExpired => Code::KeyExpired,
        Rejection::KeyAhead => Code::KeyAhead,
        Rejection::KeysFull => Code::KeysFull,
        Rejection::NotAllowed { .. } => Code::NotAllowedAtDecision,
        Rejection::LegalBasisMismatch { .. } => Code::LegalBasisMismatch,
        Rejection::DocumentMismatch { .. } => Code::DocumentMismatch,
        Rejection::PersonNotDeceased => Code::PersonNotDeceased,
        Rejection::PinNotDue => Code::PinNotDue,
        Rejection::NothingToChange => Code::NothingToChange,
        Rejection::DocumentInsufficient { .. } => Code::DocumentInsufficient,
        Rejection::OtherPersonNotFound => Code::OtherPersonNotFound,
        Rejection::LinkRefused { .. } => Code::LinkRefused,
        Rejection::CardRefused { .. } => Code::CardRefused,
        Rejection::DirectoryRefused { .. } => Code::DirectoryRefused,
        Rejection::CorrectionPending => Code::CorrectionPending,
        Rejection::CorrectionNotOpen => Code::CorrectionNotOpen,
        Rejection::DraftRefused => Code::DraftRefused,
        Rejection::MoveRefused { .. } => Code::MoveRefused,
        Rejection::VoidRefused { .. } => Code::VoidRefused,
        Rejection::RevertRefused { .. } => Code::RevertRefused,
        Rejection::ApplicationRefused { .. } => Code::ApplicationRefused,
        Rejection::AttachmentRefused { .. } => Code::AttachmentRefused,
        Rejection::Held { .. } => Code::OutboxItemHeld,
        Rejection::NotLinked => Code::NotLinked,
        Rejection::LinksFull => Code::LinksFull,
        Rejection::HeldByLink { .. } => Code::HeldByLink,
        Rejection::NotChangeable { .. } => Code::NotChangeable,
        Rejection::ItemNotListed { .. } => Code::ItemNotListed,
        Rejection::CountryNumberTaken { .. } => Code::CountryNumberTaken,
        Rejection::NotMergeable { .. } => Code::NotMergeable,
        Rejection::OfficerNamed => Code::OfficerNamed,
        Rejection::ResidenceRefused { .. } => Code::ResidenceRefused,
        Rejection::NotInHousehold => Code::NotInHousehold,
        Rejection::NotResident => Code::NotResident,
        Rejection::MemberNotFound { .. } => Code::MemberNotFound,
        Rejection::ReformOutOfOrder { .. } => Code::ReformOutOfOrder,
        Rejection::ReformRefused { .. } => Code::ReformRefused,
    }
}

/// A rejection as clients see it. Its text says what was found and holds no personal data; its faults name the field
/// where the rejection is about one.
#[must_use]
pub fn rejected_to_wire(rejection: &Rejection) -> v1::Rejected {
    let code = code_of_rejection(rejection);
    let message = rejection.to_string();
    let causes = causes::of_rejection(rejection);
    let named = field_of(rejection).map(|field| v1::FieldFault {
        field: field.to_owned(),
        message: message.clone(),
        cause: causes.first().cloned(),
    });
    let units = match rejection {
        Rejection::ReformRefused { faults } => faults.as_slice(),
        _ => &[],
    };
    let units = units.iter().map(|fault| v1::FieldFault {
        field: format!("unit {}", fault.unit),
        message: fault.problem.words().to_owned(),
        cause: Some(causes::of_unit(fault)),
    });
    let faults = named.into_iter().chain(units).collect();
    v1::Rejected {
        code: code.label().to_owned(),
        name: code.name().to_owned(),
        message,
        faults,
        causes,
    }
}

/// The field of the command that a rejection is about, where there is one.
fn field_of(rejection: &Rejection) -> Option<&str> {
    match rejection {
        Rejection::DateInFuture { field }
        | Rejection::DateBeforeBirth { field }
        | Rejection::BirthPlaceUnknown { field, .. }
        | Rejection::HeldByLink { field }
        | Rejection::NotChangeable { field }
        | Rejection::CountryNumberTaken { field }
        | Rejection::MoveRefused { field, .. }
        | Rejection::MemberNotFound { field } => Some(field),
        Rejection::ReformOutOfOrder { .. } => Some("since"),
        Rejection::RevertRefused {
            rule:
                RevertRule::Undated
                | RevertRule::SameDate
                | RevertRule::NeedsDay
                | RevertRule::AfterEntry,
            ..
        } => Some("date"),
        Rejection::OtherPersonNotFound | Rejection::NotLinked => Some("other_pin"),
        Rejection::OfficerNamed => Some("principal"),
        Rejection::PinAlreadyRegistered
        | Rejection::PinContradictsRecord { .. }
        | Rejection::PersonNotFound => Some("pin"),
        Rejection::CmndAlreadyRegistered => Some("data.cmnd"),
        Rejection::FormAlreadyRegistered
        | Rejection::RevertRefused {
            rule: RevertRule::SameDocument,
            ..
        } => Some("document.number"),
        Rejection::DeathBeforeBirth => Some("death.date"),
        Rejection::VersionConflict { .. } => Some("expected_version"),
        Rejection::LegalBasisMismatch { .. } => Some("legal_basis"),
        Rejection::DocumentMismatch { .. }
        | Rejection::DocumentInsufficient { .. }
        | Rejection::NotAllowed {
            denial: Denial::DeathUnproven,
        } => Some("document.kind"),
        Rejection::NotAllowed {
            denial: Denial::NumberUnconfirmed,
        } => Some("pin"),
        Rejection::PersonAlreadyDeceased
        | Rejection::PersonNotDeceased
        | Rejection::PinNotDue
        | Rejection::NothingToChange
        | Rejection::BucketExhausted
        | Rejection::IdempotencyKeyReused
        | Rejection::KeyExpired
        | Rejection::KeyAhead
        | Rejection::KeysFull
        | Rejection::LinkRefused { .. }
        | Rejection::NotMergeable { .. }
        | Rejection::ItemNotListed { .. }
        | Rejection::CardRefused { .. }
        | Rejection::DirectoryRefused { .. }
        | Rejection::CorrectionPending
        | Rejection::CorrectionNotOpen
        | Rejection::DraftRefused
        | Rejection::VoidRefused { .. }
        | Rejection::RevertRefused { .. }
        | Rejection::AttachmentRefused { .. }
        | Rejection::ApplicationRefused { .. }
        | Rejection::Held { .. }
        | Rejection::LinksFull
        | Rejection::ResidenceRefused { .. }
        | Rejection::ReformRefused { .. }
        | Rejection::NotInHousehold
        | Rejection::NotResident
        | Rejection::NotAllowed {
            denial:
                Denial::Role
                | Denial::OutsideArea
                | Denial::OfficeLevel
                | Denial::OwnRecord
                | Denial::OwnAffair
                | Denial::SameSponsor
                | Denial::HomeElsewhere,
        } => None,
    }
}

#[cfg(test)]
mod tests {
    use banyan_domain::PlaceProblem;

    use super::*;
    use crate::errors::Kind;

    #[test]
    fn code_and_domain_give_a_rejection_one_name() {
        for rejection in crate::record::tests::every_rejection() {
            assert_eq!(code_of_rejection(&rejection).name(), rejection.name());
            // What only says "not now" is answered as an error with a hint when to come again.
            let kind = match rejection {
                Rejection::KeysFull => Kind::Unavailable,
                _ => Kind::Rejection,
            };
            assert_eq!(code_of_rejection(&rejection).kind(), kind);
        }
    }

    #[test]
    fn a_rejection_names_the_field_by_its_path_in_the_command() {
        let field = String::from("data.birth_registration_place");
        let reason = PlaceProblem::ProvinceUnknown;
        let not_allowed = |denial| Rejection::NotAllowed { denial };
        let cases = [
            (
                Rejection::BirthPlaceUnknown {
                    reason,
                    field: field.clone(),
                },
                Some(field.as_str()),
            ),
            (not_allowed(Denial::NumberUnconfirmed), Some("pin")),
            (not_allowed(Denial::DeathUnproven), Some("document.kind")),
            (not_allowed(Denial::OutsideArea), None),
        ];
        for (rejection, path) in cases {
            let faults = rejected_to_wire(&rejection).faults;
            let named = faults.first().map(|fault| fault.field.as_str());
            assert_eq!(named, path);
        }
    }
}
