//! Who may ask the registry and why, and the requests that citizens send to their office.

mod approval;
mod correction;
mod entry;
mod feed;
mod state;
mod width;

pub use approval::{Approval, ApprovalCommand};
pub use correction::{Correction, CorrectionCommand, CorrectionStep, Resolution};
pub use entry::{
    Details, DirectoryChange, DirectoryRule, Entry, EntryId, EntryKind, EntryVersion, Officer,
    Organisation, Purpose, SharedField, Subject, Terms, Title,
};
pub use feed::FeedGrant;
pub use state::{DirectoryKey, DirectoryValue, DirectoryView, TokenAccount};
