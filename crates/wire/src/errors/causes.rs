//! The structured causes of errors: a stable reason and its arguments.

use std::fmt::{Debug, Display};

use banyan_domain::law::policy::Denial;
use banyan_domain::values::FaultReason;
use banyan_domain::{EntryRef, Rejection, UnitFault};

use super::Code;
use crate::v1::{self, Cause, ErrorDetail};

impl Cause {
    /// A cause whose arguments say nothing about a person.
    #[must_use]
    pub fn new(reason: &str, arguments: &[&dyn Display]) -> Self {
        Self {
            reason: reason.to_owned(),
            arguments: arguments.iter().map(ToString::to_string).collect(),
            persons: Vec::new(),
        }
    }

    /// Names a variant of an enum: `Rule::OneSpouse` becomes `rule.one_spouse`.
    #[must_use]
    pub fn of(family: &str, variant: &impl Debug) -> Self {
        let mut reason = family.to_owned();
        for (at, letter) in format!("{variant:?}").char_indices() {
            if letter.is_ascii_uppercase() {
                reason.push(if at == 0 { '.' } else { '_' });
            }
            reason.push(letter.to_ascii_lowercase());
        }
        Self::new(&reason, &[])
    }

    /// The cause of a reason, unless that is a plain text.
    #[must_use]
    pub fn of_reason(reason: &FaultReason) -> Option<Self> {
        let arguments = Vec::from_iter(reason.arguments().iter().map(|it| it as &dyn Display));
        Some(Self::new(&reason.code()?, &arguments))
    }
}

impl ErrorDetail {
    /// [`Code::NotAuthorised`] for a denial by policy.
    #[must_use]
    pub fn denied(denial: Denial) -> Self {
        Self {
            causes: vec![Cause::of("denial", &denial)],
            ..Self::new(Code::NotAuthorised, denial.reason())
        }
    }

    /// Adds a cause. It also explains the fault, if there is only one.
    #[must_use]
    pub fn because(mut self, reason: &str, arguments: &[&dyn Display]) -> Self {
        let cause = Cause::new(reason, arguments);
        if let [only] = &mut self.faults[..] {
            only.cause = Some(cause.clone());
        }
        self.causes.push(cause);
        self
    }

    /// A rejection as an error.
    #[must_use]
    pub fn rejected(rejected: v1::Rejected) -> Self {
        let v1::Rejected {
            code,
            name,
            message,
            faults,
            causes,
        } = rejected;
        Self {
            code,
            name,
            message,
            faults,
            causes,
            ..Self::default()
        }
    }
}

pub(super) fn of_unit(fault: &UnitFault) -> Cause {
    Cause::new(&Cause::of("unit", &fault.problem).reason, &[&fault.unit])
}

/// One cause for each rule, in their order. A rejection without rules is its own cause.
pub(super) fn of_rejection(rejection: &Rejection) -> Vec<Cause> {
    let own =
        |arguments: &[&dyn Display]| vec![Cause::new(&rejection.name().to_lowercase(), arguments)];
    match rejection {
        Rejection::LinkRefused { rules } | Rejection::ResidenceRefused { rules } => {
            rules.iter().map(|it| Cause::of("rule", it)).collect()
        }
        Rejection::NotMergeable { obstacles } => {
            obstacles.iter().map(|it| Cause::of("merge", it)).collect()
        }
        Rejection::ReformRefused { faults } => faults.iter().map(of_unit).collect(),
        Rejection::NotAllowed { denial } => vec![Cause::of("denial", denial)],
        Rejection::PinContradictsRecord { what } => vec![Cause::of("contradiction", what)],
        Rejection::BirthPlaceUnknown { reason, .. } => vec![Cause::of("no_pin", reason)],
        Rejection::DirectoryRefused { rule } => vec![Cause::of("directory", rule)],
        Rejection::MoveRefused { rule, .. } => vec![Cause::of("move", rule)],
        Rejection::ApplicationRefused { rule } => vec![Cause::of("application", rule)],
        Rejection::AttachmentRefused { rule } => vec![Cause::of("attachment", rule)],
        Rejection::VoidRefused { rule } => vec![Cause::of("void", rule)],
        Rejection::RevertRefused { rule, entry } => {
            let entry = match entry {
                Some(EntryRef::Event {
                    person,
                    version,
                    command,
                    entered,
                }) => Some(Cause::new(
                    "entry.event",
                    &[person, version, command, entered],
                )),
                Some(EntryRef::Reform(number)) => Some(Cause::new("entry.reform", &[&number.0])),
                None => None,
            };
            [Cause::of("revert", rule)]
                .into_iter()
                .chain(entry)
                .collect()
        }
        Rejection::CardRefused { rule, state } => vec![Cause {
            arguments: Vec::from_iter(state.map(|it| format!("CARD_STATE_{}", it.label()))),
            ..Cause::of("card", rule)
        }],
        Rejection::ReformOutOfOrder { earliest, latest } => own(&[earliest, latest]),
        Rejection::VersionConflict { current } => own(&[current]),
        _ => own(&[]),
    }
}
