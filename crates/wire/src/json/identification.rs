//! The results of an agency's biometric verification and identification.

use schemars::JsonSchema;
use serde::Serialize;

use super::{Data, timestamp, word};
use crate::cards::given;
use crate::v1;

#[derive(Serialize, JsonSchema)]
pub struct BiometricMatch {
    pub matched: bool,
    /// Present if the PIN in the request has been replaced.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub current_pin: Option<String>,
}

impl BiometricMatch {
    pub fn of(it: v1::VerifyBiometricsResponse) -> Self {
        Self {
            matched: it.matched,
            current_pin: given(it.current_pin),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct SearchApproved {
    expires: Option<String>,
}

impl SearchApproved {
    pub fn of(it: v1::ApproveIdentificationResponse) -> Self {
        Self {
            expires: timestamp(it.expires_ms),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct Identification {
    candidates: Vec<IdentifiedPerson>,
    approved_by: String,
}

#[derive(Serialize, JsonSchema)]
struct IdentifiedPerson {
    pin: String,
    score: f32,
    data: Data,
    #[serde(skip_serializing_if = "Option::is_none")]
    life_status: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    death_date: Option<String>,
    /// Fields that the registry does not vouch for. `pin` stands for the whole record.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    under_review: Vec<String>,
}

impl Identification {
    pub fn of(found: v1::IdentifyResponse) -> Self {
        let candidates = found.candidates.into_iter().map(|it| IdentifiedPerson {
            life_status: given(word(it.life_status().as_str_name(), "LIFE_STATUS_")),
            death_date: it.death_date.as_ref().map(super::date),
            pin: it.pin,
            score: it.score,
            data: Data::of(&it.data.unwrap_or_default()),
            under_review: it.under_review,
        });
        Self {
            candidates: candidates.collect(),
            approved_by: found.approved_by,
        }
    }
}
