//! Counts of incomplete and questionable records, kept per locality.

use std::collections::{BTreeMap, BTreeSet};

use crate::{FindingCode, LifeStatus, Locality, PersonVersion, TaskKind};

/// The number of residents to whom each measure applies. Zero counts are omitted.
pub type QualityCounts = BTreeMap<Measure, u32>;

/// Something counted about a record, by its stored number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Measure(pub u8);

type IsMissing = fn(&PersonVersion) -> bool;

/// The items of a complete record. Append only: the position determines the stored number.
const ITEMS: [(&str, IsMissing); 7] = [
    ("pin", |it| it.pin.is_none()),
    ("birth_day", |it| it.data.birth_date.day().is_none()),
    ("birth_registration_place", |it| {
        it.data.birth_registration_place.is_empty()
    }),
    ("native_place", |it| it.data.native_place.is_empty()),
    ("ethnicity", |it| it.data.ethnicity.is_none()),
    ("permanent_residence", |it| {
        it.data.permanent_residence.ward.is_none() && !it.data.permanent_residence.is_abroad()
    }),
    ("parents", |it| {
        it.data.father.is_none()
            && it.data.mother.is_none()
            && it.data.legal_representative.is_none()
    }),
];
const FIRST_ITEM: u8 = 16;
const FIRST_FINDING: u8 = 64;

impl Measure {
    /// At least one item is missing.
    pub const INCOMPLETE: Self = Self(0);
    /// The record has at least one finding.
    pub const WITH_FINDINGS: Self = Self(1);
    /// The record is a suspected or reported duplicate that awaits a decision.
    pub const OPEN_DUPLICATE: Self = Self(2);

    /// The missing item that this measure counts, if any.
    #[must_use]
    pub fn item(self) -> Option<&'static str> {
        Some(ITEMS.get(usize::from(self.0.checked_sub(FIRST_ITEM)?))?.0)
    }

    /// The finding that this measure counts, if any.
    #[must_use]
    pub fn finding(self) -> Option<FindingCode> {
        FindingCode::from_code(self.0.checked_sub(FIRST_FINDING)?.into())
    }

    /// Where a record is counted, and under which measures. Like resident counts, this excludes
    /// the deceased, emigrants and closed records.
    #[must_use]
    pub fn of(version: &PersonVersion) -> (Locality, BTreeSet<Self>) {
        let data = &version.data;
        let home = Locality::of(&data.permanent_residence, &data.birth_registration_place);
        let mut measures = BTreeSet::new();
        if version.is_closed()
            || version.is_emigrant()
            || version.life_status() == LifeStatus::Deceased
        {
            return (home, measures);
        }
        for (number, (_, is_missing)) in (FIRST_ITEM..).zip(ITEMS) {
            if is_missing(version) {
                measures.extend([Self(number), Self::INCOMPLETE]);
            }
        }
        for finding in &version.findings {
            measures.extend([
                Self(FIRST_FINDING + finding.code as u8),
                Self::WITH_FINDINGS,
            ]);
        }
        if version
            .tasks()
            .iter()
            .any(|task| task.kind == TaskKind::MayBeDuplicate)
        {
            measures.insert(Self::OPEN_DUPLICATE);
        }
        (home, measures)
    }
}
