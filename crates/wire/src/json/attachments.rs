//! The JSON form of scans.

use schemars::JsonSchema;
use serde::Serialize;

use super::{AsOf, Provenance};
use crate::v1;

#[derive(Serialize, JsonSchema)]
pub struct Attachment {
    id: String,
    person_id: u64,
    version: u32,
    event: String,
    media_type: String,
    size_bytes: u32,
    blake3: String,
    attached: Option<Provenance>,
    withdrawn: Option<Provenance>,
    readable: bool,
    withdrawable: bool,
}

impl Attachment {
    pub fn of(scan: &v1::Attachment) -> Self {
        Self {
            id: scan.id.clone(),
            person_id: scan.person_id,
            version: scan.version,
            event: scan.event.clone(),
            media_type: scan.media_type.clone(),
            size_bytes: scan.size_bytes,
            blake3: scan.blake3.clone(),
            attached: scan.attached.as_ref().map(Provenance::of),
            withdrawn: scan.withdrawn.as_ref().map(Provenance::of),
            readable: scan.readable,
            withdrawable: scan.withdrawable,
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct Attachments {
    attachments: Vec<Attachment>,
    as_of: Option<AsOf>,
}

impl Attachments {
    pub fn of(list: &v1::ListAttachmentsResponse) -> Self {
        Self {
            attachments: list.attachments.iter().map(Attachment::of).collect(),
            as_of: list.as_of.as_ref().map(AsOf::of),
        }
    }
}
