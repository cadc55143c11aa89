//! The entries of guests who have no record. They come first in each locality and day.

use std::ops::RangeInclusive;

use banyan_domain::{CalendarDate, Locality, ShortStay, View as _, ViewFault};

use super::{Guest, unreadable};
use crate::state::records::Records;
use crate::state::schema::Family;
use crate::state::view::StateView;

impl Guest {
    /// Whether the entry is of a guest who has no record.
    #[must_use]
    pub fn is_visitor(&self) -> bool {
        self.person() == ShortStay::NO_RECORD
    }

    /// A key after all entries of the same locality and day.
    fn end_of_day(mut self) -> Self {
        // The key ends with the person and the stay.
        let start = self.0.len() - 2 * size_of::<u64>();
        self.0[start..].fill(u8::MAX);
        self
    }
}

impl<S: Records> StateView<S> {
    /// Visits the short stays of guests without a record that began on one of some days, until
    /// `visit` returns false. It reads one other entry for each locality and day.
    ///
    /// # Errors
    /// A record cannot be read.
    pub fn visit_visitors(
        &self,
        places: &[Locality],
        began: &RangeInclusive<CalendarDate>,
        after: Option<Guest>,
        mut visit: impl FnMut(Guest, ShortStay) -> bool,
    ) -> Result<(), ViewFault> {
        let mut more = true;
        for place in places {
            let first = Guest::new(place, Some(*began.start()), 0, 0).0;
            let end = Guest::new(place, Some(*began.end()), 1, 0).0;
            let mut next = Some(after.map_or(first, |it| it.0.max(first)));
            while let Some(from) = next.take().filter(|from| more && *from < end) {
                self.records.scan(Family::Indexes, &from, &end, |key, _| {
                    let guest = Guest::parse(key).ok_or_else(unreadable)?;
                    if !guest.is_visitor() {
                        next = Some(guest.end_of_day().0);
                        return Ok(false);
                    }
                    if let Some(number) = guest.stay().filter(|_| Some(guest) != after)
                        && let Some(stay) = self.short_stay(ShortStay::NO_RECORD, number)?
                    {
                        more = visit(guest, stay);
                    }
                    Ok(more)
                })?;
            }
        }
        Ok(())
    }
}
