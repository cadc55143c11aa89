//! The JSON form of online applications.

use schemars::JsonSchema;
use serde::Serialize;

use super::data::Name;
use super::directory::Correction;
use super::{AsOf, date, timestamp, word};
use crate::cards::given;
use crate::v1;

/// Declares shapes, each with an `of` that makes it from a message.
macro_rules! shapes {
    ($it:ident; $($(#[$about:meta])* $message:ident => $shape:ident {
        $($(#[$meta:meta])* $field:ident: $type:ty = $value:expr,)+
    })+) => {$(
        #[derive(Serialize, JsonSchema)]
        $(#[$about])*
        pub struct $shape { $($(#[$meta])* $field: $type),+ }

        impl $shape {
            pub fn of($it: &v1::$message) -> Self {
                Self { $($field: $value),+ }
            }
        }
    )+};
}

// Declared after `shapes!`, which it uses.
pub mod commands;

use commands::Filing;

shapes! {
    it;
    /// An application. A person who is asked to agree gets no notes, scans, history or other
    /// parties.
    Application => Application {
        /// The tracking number. A dry run and a correction request have none.
        id: Option<String> = given(it.id.clone()),
        procedure: String = procedure(procedure_of(it)),
        state: String = state(it.state()),
        /// What was applied for, in the shape in which it is filed.
        filing: Option<Filing> = it.filing.as_ref().map(Filing::of),
        filed: Option<String> = timestamp(it.filed_ms),
        /// The office's deadline, while the application is `submitted`.
        due: Option<String> = it.due.as_ref().map(date),
        /// The last day for whoever has to act, while it waits for a citizen.
        lapses: Option<String> = it.lapses.as_ref().map(date),
        overdue: bool = it.overdue,
        /// What it registered was later reverted, annulled or voided.
        taken_back: bool = it.taken_back,
        applicant_name: Option<Name> = it.applicant_name.as_ref().map(Name::of),
        /// For offices.
        applicant_pin: Option<String> = given(it.applicant_pin.clone()),
        /// For offices.
        applicant_id: Option<u64> = given(it.applicant_id),
        /// For offices: the `expected_version` of a decision.
        version: Option<u32> = given(it.version),
        /// For offices: the organisation that filed it.
        portal: Option<String> = given(it.portal.clone()),
        /// Those whose agreement is needed.
        parties: Vec<ApplicationParty> = each(&it.parties, ApplicationParty::of),
        scans: Vec<ApplicationScan> = each(&it.scans, ApplicationScan::of),
        /// Oldest first.
        history: Vec<ApplicationEntry> = each(&it.history, ApplicationEntry::of),
        /// What the caller can do now, in the words of `history`.
        actions: Vec<String> = it.actions().map(action).collect(),
        is_applicant: bool = it.is_applicant,
        /// The kind of the signed document that can be fetched.
        document: Option<String> = given(it.document.clone()),
        /// For offices: whose record it has made or changed.
        result_person_id: Option<u64> = given(it.result_person_id),
        /// For offices: the move request that its approval opened.
        move_number: Option<u32> = given(it.r#move),
        /// With `source`, the usual head of its approval.
        legal_basis: Option<String> = given(word(it.legal_basis().as_str_name(), "LEGAL_BASIS_")),
        source: Option<String> = given(word(it.source().as_str_name(), "DOCUMENT_KIND_")),
        /// For the procedure `correction`.
        correction: Option<Correction> = it.correction.clone().map(Correction::of),
    }
    ApplicationParty => ApplicationParty {
        role: String = word(it.role().as_str_name(), "PARTY_ROLE_"),
        /// As the applicant gave it. For a head, that of any member of the household.
        pin: Option<String> = given(it.pin.clone()),
        /// The applicant also sees `waiting` for a refusal, and for an unknown PIN.
        agreement: String = word(it.agreement().as_str_name(), "AGREEMENT_"),
        is_caller: bool = it.is_caller,
        /// For offices: who was asked. Without one, a paper consent is needed.
        person_id: Option<u64> = given(it.person_id),
        name: Option<Name> = it.name.as_ref().map(Name::of),
    }
    ApplicationScan => ApplicationScan {
        id: String = it.id.clone(),
        media_type: String = it.media_type.clone(),
        size_bytes: u32 = it.size_bytes,
    }
    ApplicationEntry => ApplicationEntry {
        action: String = action(it.action()),
        time: Option<String> = timestamp(it.time_ms),
        /// For offices: the principal.
        by: Option<String> = given(it.by.clone()),
        note: Option<String> = given(it.note.clone()),
        /// The index in `parties`.
        party: Option<u32> = it.party,
    }
    /// The state that an application has reached, as its applicant sees it.
    ApplicationChange => ApplicationChange {
        id: String = it.id.clone(),
        procedure: String = procedure(it.procedure()),
        state: String = state(it.state()),
    }
    ListApplicationsResponse => ApplicationPage {
        applications: Vec<Application> = each(&it.applications, Application::of),
        /// The number of applications from this page on. Counting stops at 10,000.
        total: u64 = it.total,
        cursor: Option<String> = given(it.cursor.clone()),
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    GetApplicationResponse => OneApplication {
        application: Application = Application::of(&it.application.clone().unwrap_or_default()),
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    GetApplicationReportResponse => ApplicationReport {
        year: u32 = it.year,
        month: u32 = it.month,
        /// Set if the figures are rounded down to multiples of this.
        rounded_to: Option<u32> = given(it.rounded_to),
        totals: Vec<ApplicationFigures> = each(&it.totals, ApplicationFigures::of),
        parts: Vec<ApplicationFigures> = each(&it.parts, ApplicationFigures::of),
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    /// One procedure in one unit and month. Renewals count as temporary residences, and splits as
    /// moves.
    ApplicationFigures => ApplicationFigures {
        /// A direct subunit. Null in the totals, and for work of the unit's own office.
        unit: Option<String> = given(it.unit.clone()),
        procedure: String = procedure(it.procedure()),
        filed: u64 = it.filed,
        /// Approved, refused or invited.
        decided: u64 = it.decided,
        refused: u64 = it.refused,
        /// Decided after the deadline.
        late: u64 = it.late,
        /// Of all decisions together.
        working_days: u64 = it.working_days,
        /// Through every channel.
        registered: u64 = it.registered,
        registered_online: u64 = it.registered_online,
    }
}

/// An application after a write.
#[derive(Serialize, JsonSchema)]
pub struct ChangedApplication {
    application: Application,
    dry_run: bool,
    /// For a `session` read that sees the write.
    token: Option<String>,
}

impl ChangedApplication {
    pub fn of(application: Option<v1::Application>, token: &[u8], dry_run: bool) -> Self {
        Self {
            application: Application::of(&application.unwrap_or_default()),
            dry_run,
            token: super::token(token),
        }
    }
}

/// What an entry of a list is for.
pub fn procedure_of(application: &v1::Application) -> v1::Procedure {
    match &application.filing {
        Some(filing) => filing.procedure(),
        None => v1::Procedure::Correction,
    }
}

pub fn procedure(procedure: v1::Procedure) -> String {
    word(procedure.as_str_name(), "PROCEDURE_")
}

pub fn state(state: v1::ApplicationState) -> String {
    word(state.as_str_name(), "APPLICATION_STATE_")
}

pub fn action(action: v1::ApplicationAction) -> String {
    word(action.as_str_name(), "APPLICATION_ACTION_")
}

fn each<T, U>(items: &[T], convert: impl Fn(&T) -> U) -> Vec<U> {
    items.iter().map(convert).collect()
}
