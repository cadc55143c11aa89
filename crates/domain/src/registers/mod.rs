//! What is kept beside a person's record: scans, requests, officers' links and bars.

pub mod attachments;
pub(crate) mod officer;
pub(crate) mod parent_access;
pub(crate) mod rules;
pub(crate) mod state;

pub use parent_access::{ParentBar, ParentBarCommand};
pub use rules::open_work::{
    WorkEntry, WorkItem, WorkQueue, affected_records, is_task_for, office_locality, open_work,
    task_entry,
};
pub use rules::{Carried, Restriction, restrictions, verify_registers};
pub use state::parents::{has_parental_access, kept_record, parent_bars};
