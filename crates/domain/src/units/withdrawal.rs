//! The units without a withdrawn reform. It keeps its place in the sequence, and changes no unit.

use super::{Reform, ReformNumber, UnitFault, Units};
use crate::CalendarDate;

/// Returns the units after a stored reform.
///
/// # Errors
/// The reform does not fit the units.
pub fn replay_reform(
    units: &Units,
    reform: &Reform,
    is_withdrawn: bool,
) -> Result<Units, Vec<UnitFault>> {
    if !is_withdrawn && !reform.is_of_countries() {
        return units.reformed(reform);
    }
    units.reformed(&Reform {
        since: units.earliest_reform_day(),
        units: Vec::new(),
        ended: Vec::new(),
        countries: reform.countries.clone(),
    })
}

impl Units {
    /// Returns the first day on which the next reform may take effect.
    pub(crate) fn earliest_reform_day(&self) -> CalendarDate {
        self.since.last().copied().unwrap_or(Self::FIRST_DAY.next())
    }

    pub(crate) fn reform(&self, number: ReformNumber) -> Option<&Reform> {
        Some(self.entered.get(number.0.checked_sub(1)? as usize)?)
    }

    /// Returns the units without a reform, or the first later reform that needs it.
    pub(crate) fn without(&self, withdrawn: ReformNumber) -> Result<Self, ReformNumber> {
        let mut reforms = (1..).map(ReformNumber).zip(&self.entered);
        reforms.try_fold(Self::default(), |units, (number, reform)| {
            replay_reform(&units, reform, number == withdrawn).map_err(|_| number)
        })
    }
}
