//! Short stays: each has a person or a passport, and all its versions.

use banyan_domain::{Counters, ShortStay, ViewFault};

use super::{Invariant, Run};
use crate::state::records::Records;
use crate::state::reservations::Series;
use crate::state::schema::{self, Family};
use crate::state::view::{StateView, decode_stay};

impl<S: Records> StateView<S> {
    /// Goes through all short stays, those of each person together.
    pub(super) fn examine_stays(
        &self,
        counters: &Counters,
        run: &mut Run<'_>,
    ) -> Result<(), ViewFault> {
        let (mut stays, mut last, mut below) = (0, None, 1);
        let (from, until) = ([schema::STAY], [schema::STAY + 1]);
        self.records
            .scan(Family::Stays, &from, &until, |key, plain| {
                let version = decode_stay(key, plain)?;
                let here = (version.person, version.stay);
                let follows = if last == Some(here) {
                    version.version.get() + 1 == below
                } else {
                    stays += 1;
                    below == 1
                };
                if !follows {
                    let what = format!("a version of short stay {} is missing", version.stay);
                    let whose = Some(version.person);
                    run.found.breach(Invariant::HistoryIsGapless, whose, what);
                }
                if version.person.get() >= counters.next_person {
                    let what = format!("short stay {} belongs to no person", version.stay);
                    run.found.breach(Invariant::HistoryIsGapless, None, what);
                }
                if (version.person == ShortStay::NO_RECORD) != version.passport.is_some() {
                    let what = format!("short stay {} needs a person or a passport", version.stay);
                    run.found.breach(Invariant::HistoryIsGapless, None, what);
                }
                last = Some(here);
                below = version.version.get();
                Ok(run.step())
            })?;
        let counted = self
            .reserved(Series::Stays)?
            .used_through(counters.next_stay - 1);
        if !run.stopped && (stays != counted || below != 1) {
            let what = format!("{stays} short stays, {counted} counted");
            run.found.breach(Invariant::CountsAreTrue, None, what);
        }
        Ok(())
    }
}
