//! The guests and the host of a short stay, as JSON.

use schemars::JsonSchema;
use serde::Serialize;

use super::date;
use crate::v1;

/// A guest in a notice, who has either a PIN or a passport.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct NotifiedGuest {
    #[serde(skip_serializing_if = "String::is_empty")]
    pin: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    passport: Option<GuestPassport>,
}

/// The passport of a guest who has no record.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct GuestPassport {
    number: String,
    country: String,
    name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    birth_date: Option<String>,
}

impl NotifiedGuest {
    pub(super) fn of(guest: &v1::StayGuest) -> Self {
        Self {
            pin: guest.pin.clone(),
            passport: guest.passport.as_ref().map(GuestPassport::of),
        }
    }
}

impl GuestPassport {
    pub(super) fn of(passport: &v1::Passport) -> Self {
        Self {
            number: passport.number.clone(),
            country: passport.country.clone(),
            name: passport.name.clone(),
            birth_date: passport.birth_date.as_ref().map(date),
        }
    }
}
