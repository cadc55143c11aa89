//! Resident lists, spreadsheets and duplicate scans, shared by the command line and the console.

pub mod duplicates;
mod export;
mod households;
mod list;
mod month;
mod order;
mod row;
mod sheet;
mod stays;
#[cfg(test)]
mod tests;
mod unit_names;
mod wording;
mod xml;

use banyan_wire::v1;
pub use export::{Export, Format};
pub use households::Households;
pub use month::{ORIGIN_COLUMNS, origin, parse_month};
pub use order::{Batch, Seat, sort_by_household};
pub use sheet::{Sheet, Target};
pub use stays::{STAY_COLUMNS, StayColumn, UNNUMBERED, host_text, stay_cells, stay_recorded_on};
pub use unit_names::UnitNames;
pub use wording::Wording;

/// The reads that reports make besides their scan, on behalf of the user.
pub trait Source: Sync {
    /// A failed read.
    type Error: Send;

    /// Names units.
    fn units(
        &self,
        request: v1::GetUnitsRequest,
    ) -> impl Future<Output = Result<v1::GetUnitsResponse, Self::Error>> + Send;

    /// Reads a person's household.
    fn residence(
        &self,
        request: v1::GetResidenceRequest,
    ) -> impl Future<Output = Result<v1::GetResidenceResponse, Self::Error>> + Send;

    /// Reads a page of a history. Returns `None` if the user may not.
    fn history(
        &self,
        request: v1::GetHistoryRequest,
    ) -> impl Future<Output = Result<Option<v1::GetHistoryResponse>, Self::Error>> + Send;
}
