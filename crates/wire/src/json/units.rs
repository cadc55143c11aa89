//! The JSON form of administrative units, their reforms and their counts.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Serialize;

use super::date;
use crate::cards::given;
use crate::v1;

#[derive(Serialize, JsonSchema)]
pub struct Part {
    pub unit: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    pub residents: u64,
}

#[derive(Serialize, JsonSchema)]
pub struct Unit {
    pub unit: String,
    pub name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub above: Option<String>,
    /// The unit that covers the area on the requested day. Absent if the unit does not exist yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub today: Option<String>,
}

#[derive(Serialize, JsonSchema)]
pub struct Reform {
    pub number: u32,
    pub since: String,
    pub units: usize,
    pub ended: usize,
    /// The changes that `units` counts.
    changes: Vec<ChangedUnit>,
    /// The codes that `ended` counts.
    abolished: Vec<String>,
    /// PIN prefixes, such as `FR 150`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub countries: Vec<String>,
    pub document: String,
    /// The document's issue date.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub issued: Option<String>,
    pub office: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub decided: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    provenance: Option<super::Provenance>,
    /// If set, the reform changes no unit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub withdrawn: Option<super::Provenance>,
}

#[derive(Serialize, JsonSchema)]
struct ChangedUnit {
    unit: String,
    /// Null if the reform does not state it.
    name: Option<String>,
    /// The parent unit. Null if the reform does not state it.
    above: Option<String>,
    /// The units that cede all or most of their area to this one.
    heir_of: Vec<String>,
    /// The units that cede part of their area to this one.
    part_of: Vec<String>,
}

impl ChangedUnit {
    fn of(change: v1::UnitChange) -> Self {
        Self {
            unit: change.unit,
            name: given(change.name),
            above: given(change.above),
            heir_of: change.heir_of,
            part_of: change.part_of,
        }
    }
}

impl Reform {
    pub fn of(decided: v1::DecidedReform) -> Self {
        let provenance = decided.provenance.as_ref().map(super::Provenance::of);
        let reform = decided.reform.unwrap_or_default();
        let from = decided.provenance.unwrap_or_default();
        let document = from.document.unwrap_or_default();
        Self {
            number: decided.number,
            since: reform.since.as_ref().map(date).unwrap_or_default(),
            units: reform.units.len(),
            ended: reform.ended.len(),
            changes: reform.units.into_iter().map(ChangedUnit::of).collect(),
            abolished: reform.ended,
            countries: reform
                .countries
                .into_iter()
                .map(|change| format!("{} {}", change.country, change.number))
                .collect(),
            document: document.number,
            issued: document.issued.as_ref().map(date),
            office: from.office,
            decided: super::timestamp(from.time_ms),
            provenance,
            withdrawn: decided.withdrawn.as_ref().map(super::Provenance::of),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct Quality {
    pub unit: String,
    pub name: String,
    pub residents: u64,
    pub complete: u64,
    pub with_findings: u64,
    pub open_duplicates: u64,
    pub missing: BTreeMap<String, u64>,
    pub findings: BTreeMap<String, u64>,
}

impl From<v1::UnitQuality> for Quality {
    fn from(quality: v1::UnitQuality) -> Self {
        let v1::UnitCount {
            unit,
            name,
            residents,
        } = quality.unit.unwrap_or_default();
        let by_name = |counts: Vec<v1::NamedCount>| {
            counts.into_iter().map(|it| (it.name, it.count)).collect()
        };
        Self {
            unit,
            name,
            residents,
            complete: residents.saturating_sub(quality.incomplete),
            with_findings: quality.with_findings,
            open_duplicates: quality.open_duplicates,
            missing: by_name(quality.missing),
            findings: by_name(quality.findings),
        }
    }
}

impl Unit {
    pub fn of(unit: &v1::Unit) -> Self {
        Self {
            unit: unit.unit.clone(),
            name: unit.name.clone(),
            above: given(unit.above.clone()),
            today: given(unit.today.clone()),
        }
    }
}

impl Part {
    pub fn of(part: v1::UnitCount) -> Self {
        Self {
            unit: part.unit,
            name: given(part.name),
            residents: part.residents,
        }
    }
}
