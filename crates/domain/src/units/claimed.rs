//! Whether a recorded place lies in the units that somebody claims.

use super::place::named;
use super::{Edition, NamedPlace, UnitsOn};
use crate::values::Agreement;
use crate::{AreaCode, CalendarDate, Place};

impl UnitsOn<'_> {
    /// Compares the codes of two places in Viet Nam. `held` was recorded on `day`.
    ///
    /// The claim is read by the newest list in which its codes fit together.
    pub(crate) fn compare(
        self,
        held: &Place,
        day: Option<CalendarDate>,
        claimed: &Place,
    ) -> Agreement {
        let codes = Vec::from_iter(named(claimed).into_iter().flatten());
        let held_codes = Vec::from_iter(named(held).into_iter().flatten());
        let fitting = self.editions_with(&codes);
        let is_literal = codes.iter().all(|it| held_codes.contains(it));
        if is_literal && (fitting.is_empty() || self.editions_with(&held_codes).is_empty()) {
            return Agreement::Matches;
        }
        let at = |unit: AreaCode, edition| self.compare_at(held, day, unit, edition);
        let (Some(&smallest), Some((&newest, earlier))) = (codes.last(), fitting.split_last())
        else {
            // Codes that never fitted together name no place, but each can be wrong by itself.
            let may_be_right = |unit: &AreaCode| {
                let editions = self.editions_with(&[*unit]);
                let mut outcomes = editions.iter().map(|it| at(*unit, *it));
                editions.is_empty() || outcomes.any(|it| it != Agreement::Contradicted)
            };
            return Agreement::at_best_undecided(codes.iter().all(may_be_right));
        };
        // The claim may mean what its codes stood for before a reform.
        let was_right = |edition: &Edition| at(smallest, *edition) == Agreement::Matches;
        match at(smallest, newest) {
            Agreement::Contradicted => Agreement::at_best_undecided(earlier.iter().any(was_right)),
            outcome => outcome,
        }
    }

    /// The editions, oldest first, in which the last of these codes lay in all the others.
    fn editions_with(self, codes: &[AreaCode]) -> Vec<Edition> {
        let Some(&smallest) = codes.last() else {
            return Vec::new();
        };
        let fits = |edition: &Edition| {
            let has = |code| self.units.upwards(smallest, *edition).any(|it| it == code);
            self.units.exists(smallest, *edition) && codes.iter().copied().all(has)
        };
        (0..=self.now).filter(fits).collect()
    }

    /// Whether a place lies in what `unit` stood for in an edition.
    fn compare_at(
        self,
        held: &Place,
        day: Option<CalendarDate>,
        unit: AreaCode,
        edition: Edition,
    ) -> Agreement {
        let (dated, then) = self.as_written(held, day);
        let Some(written) = then.read(&dated) else {
            return Agreement::Undecided;
        };
        let is_earlier = edition < written.edition;
        if is_earlier && self.was_within(written.unit, written.edition, unit, edition) {
            return Agreement::Matches;
        }
        // Both are resolved by the later of their two lists.
        let now = edition.max(written.edition);
        let list = Self { now, ..self };
        let place = NamedPlace::of(list, held, day);
        if !is_earlier && place.certain.iter().any(|it| it.0 == unit) {
            return Agreement::Matches;
        }
        let possible = match &place.successors[..] {
            [] => place.certain.get(..1).unwrap_or_default(),
            successors => successors,
        };
        let heirs = list.heirs(unit, edition);
        let overlaps = |one: AreaCode| {
            let mut heirs = heirs.iter();
            heirs.any(|heir| list.is_within(one, *heir) || list.is_within(*heir, one))
        };
        // A reform may have moved the claimed unit out of the larger one that is on record.
        let was_part = self.was_within(unit, edition, written.unit, written.edition);
        let is_possible = possible.is_empty() || possible.iter().any(|it| overlaps(it.0));
        Agreement::at_best_undecided(was_part || is_possible)
    }

    /// The units of this list that have any of the area that `unit` had in an edition.
    fn heirs(self, unit: AreaCode, edition: Edition) -> Vec<AreaCode> {
        let mut heirs = vec![unit];
        for from in edition..self.now {
            let next = |unit: &AreaCode| {
                let life = self.units.life(*unit, from);
                let parts = life.filter(|it| it.until == from + 1).into_iter();
                let parts = parts.flat_map(|it| it.others.iter().copied());
                parts.chain(self.units.followed(*unit, from, from + 1))
            };
            heirs = heirs.iter().flat_map(next).collect();
            heirs.sort_unstable();
            heirs.dedup();
        }
        heirs
    }
}
