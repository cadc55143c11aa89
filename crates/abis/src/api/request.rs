//! Parses and validates the parts of a request.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::ops::RangeInclusive;
use std::str::FromStr;

use axum::body::Bytes;
use banyan_abis_client::{Ids, Kind, Sample, check_id};
use banyan_card::image::BYTES_MAX;
use banyan_io::expansion;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};

use crate::error::Failure;

/// Members that must not be dropped silently.
const UNSUPPORTED: [&str; 5] = [
    "biographicData",
    "contextualData",
    "clientData",
    "encryption",
    "integrity",
];

/// The names of an object's members.
pub(super) type Members = BTreeMap<String, IgnoredAny>;

pub(crate) struct Request {
    pub(super) path: Vec<String>,
    pub(super) query: BTreeMap<String, String>,
    pub(super) body: Bytes,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct BiometricData {
    biometric_type: String,
    biometric_sub_type: Option<String>,
    image: Option<String>,
    resolution: Option<u32>,
    encryption: Option<IgnoredAny>,
    integrity: Option<IgnoredAny>,
}

impl Request {
    pub(crate) fn new(path: Vec<String>, query: &str, body: Bytes) -> Result<Self, Failure> {
        path.iter()
            .try_for_each(|id| valid_id("an id in the path", id))?;
        let query = BTreeMap::from_iter(form_urlencoded::parse(query.as_bytes()).into_owned());
        if !query.contains_key("transactionId") {
            return Err(Failure::invalid("transactionId is required"));
        }
        if query.contains_key("callback") {
            return Err(Failure::invalid(
                "callback is not supported: every operation is synchronous",
            ));
        }
        expansion::check_json(&body, expansion::JSON_BYTES_MAX)
            .map_err(|cause| Failure::invalid(format!("invalid JSON body: {cause}")))?;
        Ok(Self { path, query, body })
    }

    /// The encounter of a route that starts with `persons/*/encounters/*`.
    pub(super) fn ids(&self) -> Ids {
        Ids {
            person_id: self.path[0].clone(),
            encounter_id: self.path[1].clone(),
        }
    }

    pub(super) fn number<T: FromStr + PartialOrd + Display>(
        &self,
        name: &str,
        range: RangeInclusive<T>,
        default: T,
    ) -> Result<T, Failure> {
        let Some(text) = self.query.get(name) else {
            return Ok(default);
        };
        let value = text.parse().ok().filter(|it| range.contains(it));
        value.ok_or_else(|| {
            Failure::invalid(format!(
                "{name} must be a number from {} to {}",
                range.start(),
                range.end()
            ))
        })
    }

    pub(super) fn object<T: DeserializeOwned>(&self) -> Result<T, Failure> {
        let members: Members = self.json()?;
        match UNSUPPORTED.iter().find(|name| members.contains_key(**name)) {
            Some(name) => Err(Failure::invalid(format!(
                "{name} is not accepted: send only ids and plain images"
            ))),
            None => self.json(),
        }
    }

    pub(super) fn json<T: DeserializeOwned>(&self) -> Result<T, Failure> {
        let body = self
            .body
            .strip_prefix("\u{feff}".as_bytes())
            .unwrap_or(&self.body);
        serde_json::from_slice(body).map_err(|error| {
            // The parser's other messages quote the value.
            if !error.is_data() || error.to_string().starts_with("missing field") {
                return Failure::invalid(format!("invalid JSON body: {error}"));
            }
            Failure::invalid(format!(
                "invalid JSON body: unexpected value at line {} column {}",
                error.line(),
                error.column()
            ))
        })
    }
}

impl BiometricData {
    fn sample(self, earlier: &[Sample]) -> Result<Sample, String> {
        let kind = Kind::from_osia(&self.biometric_type, self.biometric_sub_type.as_deref())
            .ok_or("only fingers, slaps and frontal faces are supported")?;
        let single = |kind| matches!(kind, Kind::Finger(0..=10));
        if kind != Kind::Finger(0) && earlier.iter().any(|it| it.kind == kind) {
            return Err("repeats an earlier finger or face".into());
        }
        if single(kind) && earlier.iter().filter(|it| single(it.kind)).count() == 10 {
            return Err("exceeds the maximum of 10 fingers".into());
        }
        if self.encryption.or(self.integrity).is_some() {
            return Err("encryption and integrity are not supported".into());
        }
        if single(kind) && self.resolution.is_some_and(|it| it != 500) {
            return Err(
                "a resolution other than 500 must be stated in the image file instead".into(),
            );
        }
        let text = self
            .image
            .ok_or("image is required; imageRef and template are not supported")?;
        let image = BASE64_STANDARD
            .decode(text)
            .map_err(|_| "image is not Base64")?;
        if image.len() > BYTES_MAX {
            return Err(format!("image exceeds {BYTES_MAX} bytes"));
        }
        Ok(Sample { kind, image })
    }
}

pub(super) fn samples(field: &str, data: Vec<BiometricData>) -> Result<Vec<Sample>, Failure> {
    if data.is_empty() {
        return Err(Failure::invalid(format!("{field} is empty")));
    }
    let mut samples = Vec::new();
    for (index, item) in data.into_iter().enumerate() {
        samples.push(
            item.sample(&samples)
                .map_err(|cause| Failure::invalid(format!("{field}[{index}]: {cause}")))?,
        );
    }
    Ok(samples)
}

pub(super) fn valid_id(what: &str, id: &str) -> Result<(), Failure> {
    check_id(id).map_err(|rule| Failure::invalid(format!("{what} {rule}")))
}
