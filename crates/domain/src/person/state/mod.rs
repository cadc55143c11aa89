//! Readings of a record that need other records or its history.

pub(crate) mod past;
pub(crate) mod reading;
