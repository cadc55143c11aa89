//! The JSON form of consents.

use schemars::JsonSchema;
use serde::Serialize;

use super::{Data, date, timestamp, word};
use crate::cards::given;
use crate::v1;

#[derive(Serialize, JsonSchema)]
pub struct Consent {
    /// Absent in a dry run.
    id: Option<String>,
    organisation: String,
    organisation_title: String,
    purpose: String,
    /// When the consent was given.
    purpose_title: String,
    purpose_version: u32,
    scope: ConsentScope,
    /// `signed_in`, `parent` or `paper`, which is the agency's assertion.
    method: String,
    /// The `acr` of the sign-in, or `certificate`.
    assurance: Option<String>,
    /// The number of the paper form.
    form: Option<String>,
    given: Option<String>,
    last_day: Option<String>,
    /// `live`, `withdrawn`, `expired`, `replaced`, `removed` by the agency, or `outdated` because
    /// the purpose now allows more.
    state: String,
    /// Present if an end has been recorded.
    ended: Option<String>,
}

/// What a citizen has agreed to.
#[derive(Serialize, JsonSchema)]
struct ConsentScope {
    released: Vec<String>,
    verified: Vec<String>,
    /// The events of which the agency is told.
    kinds: Vec<String>,
    card_status: bool,
    biometric_verify: bool,
}

impl Consent {
    pub fn of(consent: v1::Consent) -> Self {
        let method = word(consent.method().as_str_name(), "CONSENT_METHOD_");
        let state = word(consent.state().as_str_name(), "CONSENT_STATE_");
        let scope = consent.scope.unwrap_or_default();
        Self {
            id: given(consent.id),
            organisation: consent.organisation,
            organisation_title: consent.organisation_title,
            purpose: consent.purpose,
            purpose_title: consent.purpose_title,
            purpose_version: consent.purpose_version,
            scope: ConsentScope {
                released: scope.released,
                verified: scope.verified,
                kinds: scope.kinds,
                card_status: scope.card_status,
                biometric_verify: scope.biometric_verify,
            },
            method,
            assurance: given(consent.assurance),
            form: given(consent.form),
            given: timestamp(consent.given_ms),
            last_day: consent.last_day.as_ref().map(date),
            state,
            ended: timestamp(consent.ended_ms),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct ConsentGiven {
    consent: Consent,
    /// The authorization code, if the request had `authorization`.
    code: Option<String>,
    /// In a dry run: whose data would be released.
    pin: Option<String>,
    /// In a dry run: the values that the agency would get now.
    data: Option<Data>,
    life_status: Option<String>,
    /// Released fields that an ID token omits, because they are inferred or in doubt.
    unconfirmed: Vec<String>,
}

impl ConsentGiven {
    pub fn of(response: v1::GiveConsentResponse) -> Self {
        Self {
            life_status: given(word(response.life_status().as_str_name(), "LIFE_STATUS_")),
            consent: Consent::of(response.consent.unwrap_or_default()),
            code: given(response.code),
            pin: given(response.pin),
            data: response.data.as_ref().map(Data::of),
            unconfirmed: response.unconfirmed,
        }
    }
}
