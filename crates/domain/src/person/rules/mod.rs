//! Registration, numbers and corrections.

pub(crate) mod allotment;
pub(crate) mod correction;
pub(crate) mod dated_change;
pub(crate) mod deferred_pin;
pub(crate) mod earlier_record;
pub(crate) mod findings;
pub(crate) mod plausibility;
pub(crate) mod reestablishment;
pub(crate) mod registered;
pub(crate) mod registration;
