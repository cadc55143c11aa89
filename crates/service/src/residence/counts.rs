//! Resident counts by administrative unit.

use std::collections::BTreeMap;

use banyan_domain::law::policy::{Action, Resource, decide};
use banyan_domain::units::Area;
use banyan_domain::values::FaultReason;
use banyan_domain::{AreaCode, FeatureLevel, UnitsOn, View, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::v1::{CountResidentsRequest, CountResidentsResponse, ErrorDetail, UnitCount};

use super::quality;
use crate::cluster::upgrade::check_enabled;
use crate::pipeline::redaction::denied;
use crate::pipeline::validation::Faults;
use crate::statistics::Precision;
use crate::{CallContext, Service};

/// Sums the counts of the unit's localities. Returns no personal data.
pub(crate) async fn count_residents(
    service: &Service,
    context: &CallContext,
    request: &CountResidentsRequest,
) -> Result<CountResidentsResponse, ErrorDetail> {
    let mut faults = Faults::default();
    let unit = faults.take("unit", unit(&request.unit));
    let mut unit = faults.none(unit)?.flatten();
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    if request.quality {
        check_enabled(
            reading.read(View::features)?.level,
            FeatureLevel::RELEASE_0_2,
        )?;
        let actor = context.actor();
        unit = unit.or(actor.role.area());
        let scope = unit.map_or(Resource::Scope(None), Resource::Residents);
        decide(reading.units()?, actor, Action::ScanPersons, &scope)
            .map_err(|denial| denied(actor, denial))?;
    }
    let with_quality = request.quality;
    let precision = Precision::of(reading.units()?, context.actor(), unit);
    let publish = move |count| precision.publish(count).unwrap_or(0);
    let count = move || {
        let units = reading.units()?;
        let counts = reading.read(|view| Counts::of(unit, view, units))?;
        let named = |unit: Option<AreaCode>, residents| UnitCount {
            unit: unit.map(|unit| unit.to_string()).unwrap_or_default(),
            residents,
            name: unit
                .and_then(|unit| units.name(unit))
                .unwrap_or_default()
                .to_owned(),
        };
        let parts = counts.parts.into_iter();
        let mut response = CountResidentsResponse {
            residents: publish(counts.all),
            rounded_to: precision.rounded_to(),
            parts: parts
                .map(|(unit, count)| named(Some(unit), publish(count)))
                .collect(),
            in_no_part: publish(counts.in_no_part),
            ..CountResidentsResponse::default()
        };
        if with_quality {
            let rows = [named(unit, counts.all)]
                .into_iter()
                .chain(response.parts.clone());
            response.quality = reading.read(|view| quality::report(view, units, unit, rows))?;
        }
        Ok((response, reading))
    };
    let (mut response, reading) = service.read_apart(context, count).await?;
    response.as_of = Some(service.close_reading(reading)?);
    Ok(response)
}

/// The residents of a unit, or of the whole country.
struct Counts {
    all: u64,
    parts: BTreeMap<AreaCode, u64>,
    in_no_part: u64,
}

impl Counts {
    fn of(area: Option<AreaCode>, view: &ReadView, list: UnitsOn<'_>) -> Result<Self, ViewFault> {
        let whole = Area::new(list, area);
        let mut counts = Self {
            all: 0,
            parts: whole.parts().map(|part| (part, 0)).collect(),
            in_no_part: 0,
        };
        for (locality, residents) in view.resident_counts(&whole)? {
            let residents = u64::from(residents);
            counts.all += residents;
            let part = locality.part_of(list, area);
            let part = part.and_then(|part| counts.parts.get_mut(&part));
            *part.unwrap_or(&mut counts.in_no_part) += residents;
        }
        Ok(counts)
    }
}

fn unit(text: &str) -> Result<Option<AreaCode>, FaultReason> {
    if text.is_empty() {
        return Ok(None);
    }
    AreaCode::parse(text).map(Some)
}
