//! Tests of comparators and of whole searches.

mod compare;
mod families;
mod search;
