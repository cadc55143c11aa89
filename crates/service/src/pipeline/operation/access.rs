//! Authorisation by role. The domain's policy later decides on the records themselves.

use std::time::Duration;

use banyan_domain::law::policy::{Action, Resource, decide};
use banyan_domain::{CommandName, Role, Units};
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;

use crate::pipeline::caller::Authenticated;
use crate::{MESSAGE_BYTES_MAX, UPLOAD_BYTES_MAX};

const SMALL_BYTES_MAX: usize = 64 << 10;

/// What a caller must be for a method.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// Anyone, without a certificate too. Nothing but liveness and readiness.
    Anyone,
    /// Any authenticated principal.
    Identified,
    /// Any principal whose role permits at least one of these actions. This does not enforce
    /// centre-only commands; the handler or the state machine must.
    Policy(&'static [Action]),
}

/// Commands are judged one by one after parsing; here the role must carry at least one.
pub const SUBMIT: Access = Access::Policy(&COMMANDS);
const COMMANDS: [Action; CommandName::ALL.len()] = {
    let mut all = [Action::ReadPerson; CommandName::ALL.len()];
    let mut at = 0;
    while at < all.len() {
        all[at] = Action::Submit(CommandName::ALL[at]);
        at += 1;
    }
    all
};
pub const READ_PERSON: Access = Access::Policy(&[Action::ReadPerson]);
pub const FIND_PERSONS: Access = Access::Policy(&[Action::FindPersons]);
pub const READ_HISTORY: Access = Access::Policy(&[Action::ReadHistory]);
pub const SCAN_PERSONS: Access = Access::Policy(&[Action::ScanPersons]);
pub const COUNT_RESIDENTS: Access = Access::Policy(&[Action::CountResidents]);
/// Registrars and the centre.
pub const OFFICES: Access = Access::Policy(&[Action::Submit(CommandName::RegisterPerson)]);
/// Offices, and citizens for their own record.
pub const READ_RECORD: Access = Access::Policy(&[Action::ReadPerson, Action::ReadOwnRecord]);
pub const READ_ACCESS_LOG: Access = Access::Policy(&[Action::Audit, Action::ReadOwnRecord]);
pub(crate) const CITIZENS: Access = Access::Policy(&[Action::ReadOwnRecord]);
/// Citizens, and portals under a purpose.
pub const APPLY: Access = Access::Policy(&[Action::ReadOwnRecord, Action::QueryPerson]);
/// The same, and offices.
pub const READ_APPLICATIONS: Access = Access::Policy(&[
    Action::ReadPerson,
    Action::ReadOwnRecord,
    Action::QueryPerson,
]);
pub const AUDIT: Access = Access::Policy(&[Action::Audit]);
pub const QUERY_PERSON: Access = Access::Policy(&[Action::QueryPerson]);
/// Offices, and agencies under a purpose.
pub const READ_OR_QUERY: Access = Access::Policy(&[Action::ReadPerson, Action::QueryPerson]);
/// Agencies for their own subscriptions and customers; the centre and auditors for all.
pub const SUBSCRIPTIONS: Access = Access::Policy(&[Action::Audit, Action::QueryPerson]);
/// Offices and operators.
pub const MATCHING_STATUS: Access = Access::Policy(&[Action::ReadPerson, Action::ReadMetrics]);
/// Offices, and operators without personal data.
pub const READ_OUTBOX: Access = Access::Policy(&[
    Action::Submit(CommandName::RegisterBirth),
    Action::ReadMetrics,
]);
pub const READ_STATISTICS: Access = Access::Policy(&[Action::ReadStatistics]);
/// Every role but the operator.
pub const READ_UNITS: Access = Access::Policy(&[Action::ReadUnits]);
/// Each call on a stream is authorised separately.
pub const CALLS: Access = READ_UNITS;
pub const ADMINISTER: Access = Access::Policy(&[Action::AdministerCluster]);
pub const DESCRIBE: Access = Access::Policy(&[Action::ReadMetrics]);

/// What a timeout of a method means for its caller.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Effect {
    /// It proposes nothing and is safe to repeat.
    Reads,
    /// It may have been proposed: a timeout leaves the outcome unknown.
    Writes,
}

/// How old the data behind an answer may be.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Freshness {
    /// Any age, unless the caller states a bound.
    Any,
    /// The answer vouches for a fact to an outsider. A default bound applies unless the caller
    /// states another.
    Vouches,
    /// Vouches under a purpose that has its own bound, which the caller can only tighten.
    AtMost(Duration),
    /// Every acknowledged write, whatever the caller states.
    Current,
}

/// One method or route.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Row {
    /// gRPC: `/package.Service/Method`; HTTP: the path.
    pub path: &'static str,
    /// The name in metrics and logs.
    pub name: &'static str,
    /// Who may call it.
    pub access: Access,
    /// What a timeout means.
    pub effect: Effect,
    /// How old its data may be.
    pub freshness: Freshness,
}

impl Row {
    /// The largest encoded request that a caller may send.
    #[must_use]
    pub fn bytes_max(&self, role: Role) -> usize {
        match (self.name, role) {
            (_, Role::Operator) => MESSAGE_BYTES_MAX,
            ("PutApplicationScan", Role::Citizen | Role::Agency) => UPLOAD_BYTES_MAX,
            (_, Role::Citizen | Role::Auditor | Role::Planner) => SMALL_BYTES_MAX,
            ("PutCardImages" | "PutAttachment", _) => UPLOAD_BYTES_MAX,
            // Room for a reform of the administrative units.
            ("Submit" | "GetUnits", _) => MESSAGE_BYTES_MAX / 2,
            (
                "Calls"
                | "SubmitBatch"
                | "VerifyCardHolder"
                | "VerifyBiometrics"
                | "ApproveIdentification"
                | "Identify",
                _,
            ) => MESSAGE_BYTES_MAX,
            _ => SMALL_BYTES_MAX,
        }
    }

    /// Whether a call proposes one command.
    #[must_use]
    pub fn is_single_write(&self) -> bool {
        self.effect == Effect::Writes && self.name == "Submit"
    }
}

/// A route outside the operation table. Each operation that it calls keeps its own freshness.
pub const fn row(path: &'static str, name: &'static str, access: Access, effect: Effect) -> Row {
    Row {
        path,
        name,
        access,
        effect,
        freshness: Freshness::Any,
    }
}

impl Access {
    /// Whether a caller is let in; `None` is a caller without an identity.
    ///
    /// # Errors
    /// The detail to answer with.
    pub fn admit(self, caller: Option<&Authenticated>) -> Result<(), ErrorDetail> {
        let actions = match (self, caller) {
            (Self::Anyone, _) | (Self::Identified, Some(_)) => return Ok(()),
            (_, None) => {
                return Err(ErrorDetail::new(
                    Code::IdentityMissing,
                    "a client certificate is required",
                ));
            }
            (Self::Policy(actions), Some(caller)) => {
                if actions
                    .iter()
                    .any(|action| allowed_by_role(caller, *action))
                {
                    return Ok(());
                }
                actions
            }
        };
        let for_operators = actions
            .iter()
            .any(|action| matches!(action, Action::AdministerCluster | Action::ReadMetrics));
        Err(if for_operators && self != READ_OUTBOX {
            ErrorDetail::new(Code::OperatorOnly, "this method is for operators")
        } else {
            let role = caller.map_or("", |caller| caller.actor.role.word());
            ErrorDetail::new(
                Code::NotAuthorised,
                format!("the {role} role does not permit this method"),
            )
        })
    }
}

fn allowed_by_role(caller: &Authenticated, action: Action) -> bool {
    let resource = match action {
        Action::AdministerCluster | Action::ReadMetrics => Resource::Cluster,
        _ => Resource::UnreadRecord,
    };
    // By role alone: no unit is looked at.
    decide(Units::first_list(), &caller.actor, action, &resource).is_ok()
}
