//! Range reads of scans.

use banyan_domain::ViewFault;
use banyan_domain::registers::attachments::{Attachment, AttachmentId, Hour};
use banyan_wire::record::decode_attachment;

use super::{StateView, fault};
use crate::state::records::Records;
use crate::state::schema::Family;
use crate::state::schema::directory::ATTACHMENT;

impl<S: Records> StateView<S> {
    /// Visits the scans uploaded from an hour on, by id, until `visit` returns false.
    pub fn visit_attachments(
        &self,
        from: Hour,
        mut visit: impl FnMut(Attachment) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        let from = [&[ATTACHMENT][..], &from.0.to_be_bytes()].concat();
        self.records
            .scan(Family::Indexes, &from, &[ATTACHMENT + 1], |_, it| {
                visit(decode_attachment(it).map_err(fault)?)
            })
    }

    /// The scans that were uploaded in an hour.
    pub fn attachments_of_hour(&self, hour: Hour) -> Result<Vec<AttachmentId>, ViewFault> {
        let mut ids = Vec::new();
        self.visit_attachments(hour, |Attachment { upload, .. }| {
            ids.extend(Some(upload.id).filter(|it| it.hour() == hour));
            Ok(upload.id.hour() == hour)
        })?;
        Ok(ids)
    }

    /// The first hour from `from` on that has scans.
    pub fn attachment_hour_from(&self, from: Hour) -> Result<Option<Hour>, ViewFault> {
        let mut first = None;
        self.visit_attachments(from, |it| {
            first = Some(it.upload.id.hour());
            Ok(false)
        })?;
        Ok(first)
    }

    /// The hours that have scans, in order.
    pub fn attachment_hours(&self) -> Result<Vec<Hour>, ViewFault> {
        let (mut hours, mut from) = (Vec::new(), Some(0));
        while let Some(hour) = from.map_or(Ok(None), |it| self.attachment_hour_from(Hour(it)))? {
            hours.push(hour);
            from = hour.0.checked_add(1);
        }
        Ok(hours)
    }
}
