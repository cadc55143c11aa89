//! Collects all validation errors of a request.

use banyan_domain::Text;
use banyan_domain::values::{Fault, FaultReason};
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;

use crate::pipeline::access_log::Purpose;

/// Gathers what is wrong with a request.
#[derive(Default)]
pub(crate) struct Faults(pub(crate) Vec<Fault>);

impl Faults {
    pub(crate) fn take<T>(
        &mut self,
        field: &str,
        parsed: Result<T, impl Into<FaultReason>>,
    ) -> Option<T> {
        parsed
            .map_err(|fault| self.0.push(Fault::new(field, fault)))
            .ok()
    }

    pub(crate) fn take_all<T>(&mut self, parsed: Result<T, Vec<Fault>>) -> Option<T> {
        parsed.map_err(|faults| self.0.extend(faults)).ok()
    }

    pub(crate) fn purpose(&mut self, text: &str) -> Option<Purpose> {
        self.take("purpose", Text::optional(text))
    }

    /// How many the caller wants at most: `usual` for 0, and never more than `bound`.
    pub(crate) fn limit(&mut self, field: &str, asked: u32, usual: usize, bound: usize) -> usize {
        match usize::try_from(asked) {
            Ok(0) => usual,
            Ok(limit) if limit <= bound => limit,
            _ => {
                let rule = format!("{field} {asked} exceeds maximum {bound}");
                self.0.push(Fault::new(field, rule));
                usual
            }
        }
    }

    /// The value, if no fault was found at all.
    pub(crate) fn none<T>(self, value: T) -> Result<T, ErrorDetail> {
        if self.0.is_empty() {
            Ok(value)
        } else {
            Err(ErrorDetail::invalid_fields(&self.0))
        }
    }
}

pub(crate) fn incomplete(text: &str) -> ErrorDetail {
    ErrorDetail::new(Code::QueryIncomplete, text)
}
