//! The JSON form of the list of imports.

use schemars::JsonSchema;
use serde::Serialize;

use super::timestamp;
use crate::cards::given;
use crate::v1;

#[derive(Serialize, JsonSchema)]
pub struct ImportSummary {
    id: String,
    time: Option<String>,
    principal: String,
    area: Option<String>,
    /// The count stops at 10,000. `void_requested` and `voided` describe the first 50 records.
    records: u32,
    more_records: bool,
    void_requested: bool,
    voided: bool,
    /// It corrected its records, instead of registering them.
    update: bool,
    /// One of an update's first 50 records has a correction that was taken back.
    taken_back: bool,
    /// The document of an update's first correction, without the line.
    list_number: Option<String>,
}

impl ImportSummary {
    pub fn of(import: &v1::ImportSummary) -> Self {
        Self {
            id: import.id.clone(),
            time: timestamp(import.time_ms),
            principal: import.principal.clone(),
            area: given(import.area.clone()),
            records: import.records,
            more_records: import.more_records,
            void_requested: import.void_requested,
            voided: import.voided,
            update: import.update,
            taken_back: import.taken_back,
            list_number: given(import.list_number.clone()),
        }
    }
}
