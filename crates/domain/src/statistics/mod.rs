//! Population statistics: the counts that apply maintains, and the reports summed from them.
//!
//! Counts are keyed by addresses as written and by birth year, so neither a reform nor a new year
//! changes a stored value. A report resolves both when it is read.

pub(crate) mod census;
mod counts;
mod legacy;
mod movements;
mod report;

use census::Census;
pub use counts::{Cell, Counts, FIRST_YEAR, Fact, Period, RowKey, Scope};
pub use legacy::Home;
pub use movements::Movement;
pub use report::{AGE_GROUP_YEARS, AGE_GROUPS, CARD_AGE, Figures, Report};
