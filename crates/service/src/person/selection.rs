//! The `only` filter of a scan.

use banyan_domain::indexes::Measure;
use banyan_domain::values::FaultReason;
use banyan_domain::{FindingCode, PersonVersion};
use banyan_wire::v1::MissingItems;

#[derive(Clone, Copy)]
pub(crate) enum Selection {
    /// The records that the quality report counts under a measure.
    Counted(Measure),
    Absent,
    /// The scope selects them.
    ByScope,
}

impl Selection {
    pub(crate) fn parse(text: &str) -> Result<Option<Self>, FaultReason> {
        Ok(Some(match text {
            "" => return Ok(None),
            "temporary" | "short_stays" | "unsettled" | "deceased_without_pin" => Self::ByScope,
            "absent" => Self::Absent,
            "incomplete" => Self::Counted(Measure::INCOMPLETE),
            "findings" => Self::Counted(Measure::WITH_FINDINGS),
            "duplicates" => Self::Counted(Measure::OPEN_DUPLICATE),
            name => (0..=u8::MAX)
                .map(Measure)
                .find(|it| it.item().or(it.finding().map(FindingCode::label)) == Some(name))
                .map(Self::Counted)
                .ok_or_else(|| {
                    FaultReason::from("must name a list, a missing item or a finding")
                })?,
        }))
    }

    pub(crate) fn includes(self, person: &PersonVersion) -> bool {
        match self {
            Self::Counted(measure) => Measure::of(person).1.contains(&measure),
            Self::Absent => person.data.temporary_absence.is_some(),
            Self::ByScope => true,
        }
    }
}

pub(crate) fn missing_items(person: &PersonVersion) -> MissingItems {
    let items = Measure::of(person).1.into_iter().filter_map(Measure::item);
    MissingItems {
        items: items.map(str::to_owned).collect(),
    }
}
