//! How a command fails: the code, what was found, its page, and the next command to type.

use std::fmt::Write as _;

use banyan_client::CallError;
use banyan_domain::applications::ApplicationRule;
use banyan_wire::errors::{Code, Kind};
use banyan_wire::v1;
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::exit::Exit;
use crate::shell::flags;
use crate::shell::next::{self, Typed};
use crate::shell::output::{Output, note};

/// One thing that is wrong with one field.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub(crate) struct Fault {
    /// Dotted path of the field, or an argument's name.
    pub(crate) field: String,
    /// The rule that does not hold; never the value.
    pub(crate) message: String,
}

/// Why a command did not do what was asked, and what to do next. Holds no personal data.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Failure {
    /// The exit code.
    #[serde(serialize_with = "exit_number")]
    #[schemars(with = "u8")]
    pub(crate) exit: Exit,
    /// `BNY-nnnn`, where the registry gave one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) code: Option<String>,
    /// The code's name, for instance `NOT_LEADER`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) name: Option<String>,
    /// What was found.
    pub(crate) message: String,
    /// Every fault of the request.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) faults: Vec<Fault>,
    /// The page that explains the code.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) page: Option<String>,
    /// What to do, in words.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) advice: Option<String>,
    /// Commands to type next.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) next: Vec<String>,
}

#[expect(
    clippy::trivially_copy_pass_by_ref,
    reason = "serde passes a reference"
)]
fn exit_number<S: serde::Serializer>(exit: &Exit, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_u8(*exit as u8)
}

/// The output of a command that failed.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Envelope<'a> {
    error: &'a Failure,
}

impl Failure {
    /// A failure without a code.
    pub(crate) fn new(exit: Exit, message: impl Into<String>) -> Self {
        Self {
            exit,
            code: None,
            name: None,
            message: message.into(),
            faults: Vec::new(),
            page: None,
            advice: None,
            next: Vec::new(),
        }
    }

    /// The request is at fault.
    pub(crate) fn usage(message: impl Into<String>) -> Self {
        Self::new(Exit::Usage, message)
    }

    /// Faults of the request that are found here, told as the registry tells them.
    pub(crate) fn invalid(message: &str, faults: Vec<Fault>) -> Self {
        Self {
            faults,
            ..Self::of_code(Exit::Usage, Code::InvalidFields, message)
        }
    }

    /// This program, the machine or a node is at fault.
    pub(crate) fn fault(error: &anyhow::Error) -> Self {
        Self::new(Exit::Fault, chain(error.as_ref()))
    }

    /// An error with its sources, as this kind of ending.
    pub(crate) fn because(exit: Exit, error: &(dyn std::error::Error + 'static)) -> Self {
        Self::new(exit, chain(error))
    }

    /// Like [`Self::because`], for an error that may quote what `banyand` has printed.
    pub(crate) fn of_banyand(exit: Exit, error: &(dyn std::error::Error + 'static)) -> Self {
        let text = chain(error);
        for (exit, code) in [
            (Exit::EncryptionKey, Code::EncryptionKey),
            (Exit::Usage, Code::OutboxNotEmpty),
        ] {
            let prefix = format!("{} {}: ", code.label(), code.name());
            if let Some((_, cause)) = text.rsplit_once(&prefix) {
                return Self::of_code(exit, code, cause);
            }
        }
        Self::new(exit, text)
    }

    pub(crate) fn with_advice(mut self, advice: impl Into<String>) -> Self {
        self.advice = Some(advice.into());
        self
    }

    pub(crate) fn with_next(mut self, command: impl Into<String>) -> Self {
        self.next.push(command.into());
        self
    }

    /// A refusal that this program words itself.
    fn of_code(exit: Exit, code: Code, message: &str) -> Self {
        Self::coded(exit, code.label(), code.name(), message, &[])
    }

    /// A refusal that carries a code.
    fn coded(exit: Exit, code: &str, name: &str, message: &str, faults: &[v1::FieldFault]) -> Self {
        let known: Option<Code> = code.parse().ok();
        let mut failure = Self::new(exit, message);
        failure.code = Some(code.to_owned());
        failure.name = Some(name.to_owned());
        failure.page = known.map(Code::page);
        failure.advice = known.map(|code| code.row().next.to_owned());
        failure.faults = faults
            .iter()
            .map(|fault| Fault {
                field: fault.field.clone(),
                message: fault.message.clone(),
            })
            .collect();
        if let Some(next) = known.and_then(next::after) {
            failure.next.push(next.to_owned());
        }
        failure
    }

    /// The registry decided "no".
    pub(crate) fn rejected(rejected: &v1::Rejected) -> Self {
        let exit = match rejected.code.parse() {
            Ok(Code::PersonNotFound) => Exit::NotFound,
            Ok(Code::NotAllowedAtDecision) => Exit::Denied,
            _ => Exit::Rejected,
        };
        Self::coded(
            exit,
            &rejected.code,
            &rejected.name,
            &rejected.message,
            &rejected.faults,
        )
    }

    /// A node refused a call.
    pub(crate) fn refused(detail: &v1::ErrorDetail) -> Self {
        let kind = detail.known_code().map(Code::kind);
        let no_application = v1::Cause::of("application", &ApplicationRule::Unknown);
        let exit = match kind {
            _ if detail.outcome_unknown => Exit::OutcomeUnknown,
            _ if detail.known_code() == Some(Code::EncryptionKey) => Exit::EncryptionKey,
            _ if detail.known_code() == Some(Code::OutboxItemNotFound) => Exit::NotFound,
            _ if detail.causes.contains(&no_application) => Exit::NotFound,
            _ if detail.known_code() == Some(Code::OutboxFull) => Exit::Unavailable,
            Some(Kind::Request) => Exit::Usage,
            Some(Kind::Denied) => Exit::Denied,
            Some(Kind::Rejection) => Exit::Rejected,
            Some(Kind::Unavailable) => Exit::Unavailable,
            Some(Kind::Fault) | None => Exit::Fault,
        };
        Self::coded(
            exit,
            &detail.code,
            &detail.name,
            &detail.message,
            &detail.faults,
        )
    }

    /// A change of the cluster may have been made or not. It has no key by which the registry would know it again: whoever asked has to look.
    pub(crate) fn change_unknown(message: &str) -> Self {
        Self::of_code(Exit::OutcomeUnknown, Code::OutcomeUnknown, message)
            .with_advice("The change may have been made, or may still be in progress. Check before retrying.")
            .with_next("banyan cluster status")
    }

    /// The same, with next commands that can be typed as they stand.
    pub(crate) fn after(mut self, typed: &Typed) -> Self {
        for next in &mut self.next {
            *next = typed.complete(next);
        }
        self
    }

    /// The same for a person: faults name the arguments of `command`, not fields of the request.
    pub(crate) fn naming_flags(mut self, command: &clap::Command) -> Self {
        for fault in &mut self.faults {
            fault.field = flags::name_of(command, &fault.field);
        }
        self
    }

    /// Prints the failure: on standard error for people, as the one JSON document on standard output for programs.
    pub(crate) fn print(&self, output: Output) {
        if output.json {
            output.json(&Envelope { error: self });
        } else {
            note(&self.text());
        }
    }

    fn text(&self) -> String {
        let mut text = String::new();
        // Writing to a string cannot fail.
        let _ = match (&self.code, &self.name) {
            (Some(code), Some(name)) => write!(text, "{code} {name}: {}", self.message),
            _ => write!(text, "error: {}", self.message),
        };
        for fault in &self.faults {
            // What is said of all fields together names none.
            let colon = if fault.field.is_empty() { "" } else { ": " };
            let _ = write!(text, "\n  {}{colon}{}", fault.field, fault.message);
        }
        if let Some(advice) = &self.advice {
            let _ = write!(text, "\n{advice}");
        }
        if let (Some(code), Some(_)) = (&self.code, &self.page) {
            let _ = write!(text, "\nhelp: banyan explain {code}");
        }
        for command in &self.next {
            let _ = write!(text, "\nnext: {command}");
        }
        without_error_numbers(&text)
    }
}

/// Drops the number that follows the description of an operating system error.
fn without_error_numbers(text: &str) -> String {
    let mut parts = text.split(" (os error ");
    let mut plain = parts.next().unwrap_or_default().to_owned();
    plain.extend(parts.map(|part| part.split_once(')').map_or(part, |(_, rest)| rest)));
    plain
}

impl From<CallError> for Failure {
    fn from(error: CallError) -> Self {
        if let Some(detail) = error.detail() {
            let mut failure = Self::refused(detail);
            if matches!(error, CallError::Unavailable { .. }) && failure.exit != Exit::EncryptionKey
            {
                failure.exit = Exit::Unavailable;
            }
            return failure;
        }
        if matches!(error, CallError::ChangeUnknown { .. }) {
            return Self::change_unknown(&chain(&error));
        }
        let (exit, code) = match &error {
            CallError::OutcomeUnknown { .. } => (Exit::OutcomeUnknown, Some(Code::OutcomeUnknown)),
            CallError::Unavailable { .. } => (Exit::Unavailable, None),
            CallError::Untrusted { .. } => (Exit::Denied, None),
            CallError::UnknownEndpoint { .. } => (Exit::Usage, None),
            _ => (Exit::Fault, None),
        };
        let message = chain(&error);
        let mut failure = match code {
            Some(code) => Self::of_code(exit, code, &message),
            None => Self::new(exit, message),
        };
        if exit == Exit::Unavailable {
            failure = failure.with_next("banyan cluster status");
        }
        failure
    }
}

/// An error and its sources, in one line.
pub(crate) fn chain(error: &(dyn std::error::Error + 'static)) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        let _ = write!(text, ": {cause}");
        source = cause.source();
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_of_refusal_has_its_exit_code() {
        for (code, exit) in [
            (Code::InvalidFields, Exit::Usage),
            (Code::NotAuthorised, Exit::Denied),
            (Code::NoLeader, Exit::Unavailable),
            (Code::OutcomeUnknown, Exit::OutcomeUnknown),
            (Code::OutboxItemNotFound, Exit::NotFound),
            (Code::OutboxFull, Exit::Unavailable),
            (Code::NodeFault, Exit::Fault),
        ] {
            let failure = Failure::refused(&v1::ErrorDetail::new(code, "found"));
            assert_eq!(failure.exit, exit, "{code}");
        }
    }

    #[test]
    fn a_refusal_prints_code_finding_help_and_next_command() {
        let mut detail = v1::ErrorDetail::new(Code::NoQuorum, "2 of 5 voters answer");
        detail.faults.push(v1::FieldFault {
            field: "pin".into(),
            message: "must be 12 digits".into(),
            cause: None,
        });
        let text = Failure::refused(&detail).text();
        for part in [
            "BNY-0403 NO_QUORUM",
            "2 of 5 voters answer",
            "pin: must be 12 digits",
            "help: banyan explain BNY-0403",
        ] {
            assert!(text.contains(part), "{part} is missing in: {text}");
        }
        assert!(text.contains("next: banyan cluster status"));
    }

    #[test]
    fn a_rejection_for_a_missing_person_is_not_found() {
        let rejected = v1::Rejected {
            code: Code::PersonNotFound.label().to_owned(),
            name: Code::PersonNotFound.name().to_owned(),
            message: "no such person".to_owned(),
            ..Default::default()
        };
        assert_eq!(Failure::rejected(&rejected).exit, Exit::NotFound);
    }

    #[test]
    fn an_error_of_the_operating_system_is_shown_without_its_number() {
        let error = std::io::Error::from_raw_os_error(2);
        let failure = Failure::usage(format!("cannot read a.csv: {error}; check the name"));
        assert_eq!(
            failure.text(),
            "error: cannot read a.csv: No such file or directory; check the name"
        );
    }
}
