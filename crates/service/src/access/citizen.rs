//! What a citizen may know of an access record.
//!
//! Filters, order, cursors and entries all start from the result, so none can reveal more.

use banyan_domain::{CalendarDate, Timestamp};
use banyan_wire::internal_v1::StoredAccess;
use banyan_wire::v1::ErrorDetail;

use super::list::Key;
use super::relatives::is_subject;
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::purposes;

/// The operation of the entry that stands for a day's reads in which a citizen was only named.
pub const NAMED_AS_RELATIVE: &str = "NamedAsRelative";

pub(super) struct Citizen<'a> {
    pub(super) principal: &'a str,
    /// The citizen has asked for their own reads, which would otherwise crowd out the others.
    pub(super) wants_own: bool,
    pub(super) now_ms: i64,
    pub(super) reading: &'a ReadSnapshot,
}

impl Citizen<'_> {
    /// The visible form of a record that names one of the citizen's `own` record numbers.
    pub(super) fn view(
        &self,
        own: &[u64],
        key: Key,
        mut record: StoredAccess,
    ) -> Result<Option<(Key, StoredAccess)>, ErrorDetail> {
        // Release 0.3.0 stored document checks without their delay.
        if !record.disclosure_resolved && record.method == "VerifyDocument" {
            let purpose = self.reading.read(|view| purposes::resolve(view, &record))?;
            record.hidden_until_ms = purpose.hidden_until_ms;
        }
        if !record.is_read() || record.hidden_until_ms > self.now_ms {
            return Ok(None);
        }
        if record.principal == self.principal {
            return Ok(self.wants_own.then_some((key, record)));
        }
        if own.iter().any(|it| is_subject(&record, *it)) {
            return Ok(Some((key, record)));
        }
        // An entry that appeared late would point to the purposes with that delay.
        if record.hidden_until_ms != 0 {
            return Ok(None);
        }
        // Only the day is copied. Its reads share one key, so they cannot be counted.
        let day = CalendarDate::in_viet_nam(Timestamp(record.time_ms));
        let named = StoredAccess {
            time_ms: day.midnight_in_viet_nam().get().max(0),
            method: NAMED_AS_RELATIVE.into(),
            released: vec!["as_relative".into()],
            ..StoredAccess::default()
        };
        Ok(Some(([named.time_ms as u64, 0, 0, 0], named)))
    }

    /// The latest time of a record that can be listed at or before `time_ms`.
    pub(super) fn horizon(&self, time_ms: u64) -> u64 {
        match i64::try_from(time_ms) {
            Ok(time) if time <= self.now_ms => {
                let day = CalendarDate::in_viet_nam(Timestamp(time));
                day.next().midnight_in_viet_nam().get() as u64 - 1
            }
            // Another node's clock may be ahead.
            _ => i64::MAX as u64,
        }
    }
}
