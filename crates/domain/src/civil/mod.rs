//! Civil status: births, deaths, and the links that make a family.

pub(crate) mod entered;
pub(crate) mod link;
pub(crate) mod rules;
pub(crate) mod unregistered;

pub use entered::{
    Entered, LaterSpouse, Listed, Remarriage, UnlinkedEvent, Words, as_entered, entered_by,
    household_number,
};
