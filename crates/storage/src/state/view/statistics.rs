//! Reads the rows of a statistical report. The work is bounded by the area's localities.

use banyan_domain::statistics::{Counts, Period, Report, RowKey, Scope};
use banyan_domain::units::Area;
use banyan_domain::{AreaCode, CalendarDate, Locality, View as _, ViewFault};

use super::{StateView, fault};
use crate::state::records::Records;
use crate::state::schema::{self, Family, statistics};

impl<S: Records> StateView<S> {
    /// The statistics of an area, or of the country, with the births, deaths and moves of `year`.
    /// Units and ages are those of `today`.
    ///
    /// # Errors
    /// A record cannot be read.
    pub fn statistics(
        &self,
        area: Option<AreaCode>,
        year: u16,
        today: CalendarDate,
    ) -> Result<Report, ViewFault> {
        let units = self.units()?.on(today);
        let localities = self.counted_localities(&Area::new(units, area), year)?;
        Report::sum(units, area, today.year(), localities, |scope| {
            self.statistics_rows(scope, year)
        })
    }

    /// The localities that ever had a resident, or that had an event in `year`.
    fn counted_localities(&self, area: &Area<'_>, year: u16) -> Result<Vec<Locality>, ViewFault> {
        let first = RowKey(Scope::Locality(Locality::default()), Period::Events(year));
        let [events @ .., _, _, _, _, _, _] = statistics::key(&first);
        let mut localities = self.localities(&[schema::RESIDENTS], area)?;
        localities.extend(self.localities(&events, area)?);
        // The stable sort merges the two sorted runs in linear time.
        localities.sort();
        localities.dedup();
        Ok(localities)
    }

    fn statistics_rows(&self, scope: Scope, year: u16) -> Result<Vec<(RowKey, Counts)>, ViewFault> {
        let events = RowKey(scope, Period::Events(year));
        let mut rows = vec![(events, self.statistics_row(&events)?)];
        let cohort = |born| RowKey(scope, Period::Cohort(born));
        let [from, until] = [0, u16::MAX].map(|born| statistics::key(&cohort(born)));
        self.records
            .scan(Family::Indexes, &from, &until, |key, plain| {
                let born = u16::from_be_bytes(*key.last_chunk().ok_or_else(bad_key)?);
                rows.push((cohort(born), decode(plain)?));
                Ok(true)
            })?;
        Ok(rows)
    }
}

pub(super) fn decode(plain: &[u8]) -> Result<Counts, ViewFault> {
    statistics::parse_value(plain).ok_or_else(|| fault("a row of the statistics does not parse"))
}

fn bad_key() -> ViewFault {
    fault("a key of the statistics does not parse")
}
