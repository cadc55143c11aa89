//! The claims of an ID token. They hold only what a source has stated and nothing contradicts.

use std::collections::BTreeSet;

use banyan_domain::person::Reading;
use banyan_domain::sharing::directory::SharedField;
use banyan_domain::sharing::drafts::{DraftView as _, default_alias};
use banyan_domain::units::PlaceOf;
use banyan_domain::{CalendarDate, FIELDS, PersonField, Sex, Timestamp, View as _, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::internal_v1::StoredConsent;
use banyan_wire::json::{data_value, timestamp};
use banyan_wire::person::pin_to_wire;
use banyan_wire::v1;
use serde_json::{Map, Value, json};

use super::gate::last_day;
use crate::pipeline::purposes::Grant;
use crate::sharing::directory::query::release;
use crate::units::places::Places;

const LIFETIME_SECONDS: i64 = 300;

/// Whether a token can be about this record: that of a living person whom the registry vouches for.
pub(super) fn has_subject(view: &ReadView, facts: &Reading) -> Result<bool, ViewFault> {
    let person = &facts.record;
    Ok(person.pin.is_some()
        && person.death.is_none()
        && !person.is_closed()
        && !facts.doubts("pin")
        && !view.is_withdrawn(person)?)
}

fn field_of(shared: SharedField) -> Option<PersonField> {
    FIELDS
        .iter()
        .find(|info| info.shared == Some(shared))
        .map(|info| info.field)
}

/// The released fields that a token states.
pub(super) fn confirmed(
    facts: &Reading,
    released: &BTreeSet<SharedField>,
) -> BTreeSet<SharedField> {
    let is_confirmed = |shared: &SharedField| match field_of(*shared) {
        Some(field) => facts.vouches_for(field),
        None => *shared == SharedField::LifeStatus && !facts.doubts(shared.label()),
    };
    released.iter().copied().filter(is_confirmed).collect()
}

/// The names of those omitted fields that have a value.
pub(super) fn unconfirmed(facts: &Reading, omitted: &BTreeSet<SharedField>) -> Vec<String> {
    let has_value = |shared: &&SharedField| match field_of(**shared) {
        Some(field) => !facts.record.data.value(field).is_empty(),
        None => **shared == SharedField::LifeStatus,
    };
    omitted
        .iter()
        .filter(has_value)
        .map(|shared| shared.label().into())
        .collect()
}

/// What a token is about.
pub(super) struct Subject<'a> {
    pub(super) facts: &'a Reading,
    /// The [`confirmed`] fields.
    pub(super) fields: &'a BTreeSet<SharedField>,
    pub(super) consent: &'a StoredConsent,
    pub(super) purpose: &'a Grant,
}

impl Subject<'_> {
    pub(super) fn claims(
        &self,
        view: &ReadView,
        issuer: &str,
        authorization: &v1::Authorization,
        now: Timestamp,
    ) -> Result<Value, ViewFault> {
        let (consent, issued) = (self.consent.consent(), now.get() / 1_000);
        let mut claims = json!({
            "iss": issuer,
            "sub": default_alias(&view.counters()?, self.facts.record.person),
            "aud": authorization.client_id,
            "iat": issued,
            "exp": issued + LIFETIME_SECONDS,
            "auth_time": self.consent.signed_in_ms / 1_000,
            "acr": consent.assurance,
            "consent_id": consent.id,
            "consent_expires": last_day(consent, self.purpose).map(|day| day.to_string()),
            "verified_claims": {
                "verification": {"trust_framework": "banyan", "time": timestamp(now.get())},
                "claims": self.verified(view, CalendarDate::in_viet_nam(now))?,
            },
        });
        if !authorization.nonce.is_empty() {
            claims["nonce"] = authorization.nonce.as_str().into();
        }
        if self.consent.parent != 0 {
            claims["consented_by"] = "parent".into();
        }
        Ok(claims)
    }

    /// The fields as the HTTP API gives them, but under OpenID Connect's names where it has one.
    fn verified(
        &self,
        view: &ReadView,
        today: CalendarDate,
    ) -> Result<Map<String, Value>, ViewFault> {
        let (person, data) = (&self.facts.record, &self.facts.record.data);
        let values = data_value(&release(self.facts, self.fields).data.unwrap_or_default());
        let mut claims = Map::new();
        let mut add = |name: &str, value: Value| {
            if value != "" {
                claims.insert(name.into(), value);
            }
        };
        add("pin", pin_to_wire(person.pin.as_ref()).into());
        for field in self.fields {
            let value = values[field.label()].clone();
            match field {
                SharedField::Name => {
                    add("name", data.name.full().into());
                    add("family_name", data.name.family().into());
                    add("middle_name", data.name.middle().into());
                    add("given_name", data.name.given().into());
                }
                SharedField::BirthDate => add("birthdate", value),
                SharedField::Sex if data.sex == Sex::Unknown => {}
                SharedField::Sex => add("gender", value),
                SharedField::LifeStatus => add(field.label(), "alive".into()),
                SharedField::PermanentResidence => {
                    let places = Places::of(view, view.units()?.on(today), person);
                    add(
                        "address",
                        json!({"formatted": places.certified(PlaceOf::Field(PersonField::PermanentResidence))?}),
                    );
                    add(field.label(), value);
                }
                _ => add(field.label(), value),
            }
        }
        Ok(claims)
    }
}
