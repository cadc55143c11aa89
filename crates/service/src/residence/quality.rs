//! Data quality by administrative unit, summed from the counts that apply maintains.

use std::collections::BTreeMap;

use banyan_domain::indexes::{Measure, QualityCounts};
use banyan_domain::units::Area;
use banyan_domain::{AreaCode, FindingCode, UnitsOn, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::v1::{NamedCount, UnitCount, UnitQuality};

/// Reports on `units`, which are `area` and its direct subunits.
pub(super) fn report(
    view: &ReadView,
    list: UnitsOn<'_>,
    area: Option<AreaCode>,
    units: impl Iterator<Item = UnitCount>,
) -> Result<Vec<UnitQuality>, ViewFault> {
    let mut sums = BTreeMap::<Option<AreaCode>, QualityCounts>::new();
    for (locality, counts) in view.quality_counts(&Area::new(list, area))? {
        for unit in locality
            .part_of(list, area)
            .map(Some)
            .into_iter()
            .chain([area])
        {
            let sum = sums.entry(unit).or_default();
            for (measure, count) in &counts {
                *sum.entry(*measure).or_default() += count;
            }
        }
    }
    let rows = units.map(|unit| {
        let sum = sums
            .remove(&AreaCode::parse(&unit.unit).ok())
            .unwrap_or_default();
        let count = |measure| sum.get(&measure).copied().unwrap_or_default().into();
        let named = |name: fn(Measure) -> Option<&'static str>| {
            let counts = sum.keys().filter_map(|&measure| {
                Some(NamedCount {
                    name: name(measure)?.to_owned(),
                    count: count(measure),
                })
            });
            counts.collect()
        };
        UnitQuality {
            unit: Some(unit),
            incomplete: count(Measure::INCOMPLETE),
            with_findings: count(Measure::WITH_FINDINGS),
            open_duplicates: count(Measure::OPEN_DUPLICATE),
            missing: named(Measure::item),
            findings: named(|measure| measure.finding().map(FindingCode::label)),
        }
    });
    Ok(rows.collect())
}
