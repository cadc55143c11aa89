//! Statistics as levels 2 and 3 count them.

pub(crate) mod counts;
