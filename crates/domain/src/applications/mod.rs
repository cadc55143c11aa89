//! Online applications: commands that citizens file, and that wait for an officer (feature level 5).
//!
//! An application changes no record. An officer approves it by submitting the counter's command
//! with an [`Approval`] in its head, so that one log entry registers and approves.

mod application;
mod command;
mod figures;
mod procedure;
pub(crate) mod rules;
mod state;

pub use application::{
    Agreement, Application, ApplicationList, ApplicationState, HistoryEntry, Party, PartyRole,
};
pub use command::{
    ApplicationAction, ApplicationCommand, ApplicationRule, Approval, Filing, NewbornHousehold,
    Portal,
};
pub use figures::{Figures, Month};
pub use procedure::{Applicant, DecidingOffice, Procedure, ProcedureRow};
pub use state::{ApplicationView, speaks_for};

/// The tracking number of an application, such as `A-7K3M-9XWD-2HRT-B5NC`.
pub type ApplicationId = crate::outbox::Number<'A'>;

/// A citizen's open applications.
pub const OPEN_MAX: usize = 5;
/// A citizen's applications in 30 days, without reports of guests.
pub const MONTHLY_MAX: usize = 10;
/// A citizen's reports of guests in a day.
pub const GUEST_REPORTS_MAX: usize = 10;
/// The applications that a citizen's list keeps.
pub const LISTED_MAX: usize = 100;
/// The open requests for agreement that one person is shown.
pub const ASKED_MAX: usize = 200;
/// The scans of one application.
pub const SCANS_MAX: usize = crate::registers::attachments::PER_EVENT_MAX;
/// Set in the version of a citizen's upload, so that its id differs from that of any event's scan.
pub const UPLOAD_MARK: u32 = 1 << 31;
/// The working days that a citizen has to agree or to answer.
pub const ANSWER_DAYS: u8 = 7;
/// The days that an invited couple has to come.
pub const INVITATION_DAYS: u16 = 60;
/// The days for which the scans and the document of a closed application are available.
pub const KEPT_DAYS: u16 = 90;
