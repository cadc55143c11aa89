//! What other bodies may know and keep: the directory, drafts and the change feed.

pub mod directory;
pub mod drafts;
pub(crate) mod readers;
pub(crate) mod rules;

pub use readers::claims::{Claim, ClaimedRelative, Comparer, NamePart, identifies};
pub use readers::feed::{Coverage, EventLog, Notice, Step, Subscriber};
