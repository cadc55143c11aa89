//! Reads of scans.

use crate::registers::attachments::{Attachment, AttachmentId};
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::{PersonId, View, ViewFault};

/// Typed reads of scans. Each fails only if the state cannot be read.
pub trait AttachmentView: View {
    /// One scan.
    fn attachment(&self, id: AttachmentId) -> Result<Option<Attachment>, ViewFault> {
        Ok(match self.directory_value(&DirectoryKey::Attachment(id))? {
            Some(DirectoryValue::Attachment(it)) => Some(*it),
            _ => None,
        })
    }

    /// The scans of one record, oldest first, without those of records merged into it.
    fn attachments(&self, record: PersonId) -> Result<Vec<Attachment>, ViewFault> {
        let Some(DirectoryValue::Attachments(ids)) =
            self.directory_value(&DirectoryKey::Attachments(record))?
        else {
            return Ok(Vec::new());
        };
        let missing = || ViewFault::Unreadable(format!("a scan of record {record} is missing"));
        ids.into_iter()
            .map(|id| self.attachment(id)?.ok_or_else(missing))
            .collect()
    }
}

impl<V: View + ?Sized> AttachmentView for V {}
