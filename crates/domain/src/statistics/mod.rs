//! Population statistics: the counts that apply maintains, and the reports summed from them.
//!
//! Counts are keyed by addresses as written and by birth year, so neither a reform nor a new year
//! changes a stored value. A report resolves both when it is read.

pub(crate) mod counts;
mod readers;
pub(crate) mod rules;

pub use counts::{Cell, Counts, FIRST_YEAR, Fact, Movement, Period, RowKey, Scope};
pub use readers::report::{AGE_GROUP_YEARS, AGE_GROUPS, Figures, Report};
pub use rules::census::Census;
