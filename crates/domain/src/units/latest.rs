//! A flat table of each unit's latest life, which answers most questions about a place. Reaching a
//! life through its unit takes three cache misses.

use super::{Edition, Unit, Units};
use crate::values::places::AreaCode;

#[derive(Debug, Clone, Copy)]
pub(super) struct Latest {
    /// The first edition in which this life has begun and all earlier ones are over.
    from: Edition,
    pub(super) until: Edition,
    pub(super) above: Option<(AreaCode, Edition)>,
}

impl Latest {
    fn of(unit: &Unit) -> Option<Self> {
        let (last, earlier) = unit.lives.split_last()?;
        Some(Self {
            from: earlier
                .iter()
                .map(|it| it.until)
                .fold(last.from, Edition::max),
            until: last.until,
            above: last.above,
        })
    }
}

impl Units {
    /// Builds the table for a finished list.
    pub(super) fn indexed(mut self) -> Self {
        self.latest = self.units.iter().map_while(|it| Latest::of(it)).collect();
        self
    }

    /// A unit's latest life, if no other one matters at this edition.
    pub(super) fn latest(&self, code: AreaCode, at: Edition) -> Option<&Latest> {
        self.latest
            .get(self.place(code)?)
            .filter(|it| it.from <= at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::units::{Life, UnitsOn};

    #[test]
    fn the_table_changes_no_answer() {
        let mut plain = Units::default();
        plain.latest.clear();
        plain.since = vec![Units::FIRST_DAY; 3];
        // Units stay, end, go on in a new life, or come back after a gap.
        for (at, code) in Units::first_list().all().enumerate() {
            let life = plain.life(code, 0).unwrap().clone();
            let (heir, next) = match at % 4 {
                0 => continue,
                1 => (None, None),
                2 => (Some(code), Some(1)),
                _ => (None, Some(3)),
            };
            let first = &mut std::sync::Arc::make_mut(&mut plain.units[at]).lives[0];
            (first.until, first.heir) = (1, heir);
            if let Some(from) = next {
                plain.begin(code, Life { from, ..life });
            }
        }
        let indexed = plain.clone().indexed();
        assert_eq!(indexed.latest.len(), plain.units.len());
        for code in Units::first_list().all() {
            for at in 0..=3 {
                let [found, expected] = [&indexed, &plain].map(|units| {
                    let list = UnitsOn { units, now: at };
                    let heirs = [0, 1, 2, 3].map(|to| units.followed(code, at, to));
                    let editions = (list.last(code), list.newest(code));
                    (list.has(code), list.above(code), editions, heirs)
                });
                assert_eq!(found, expected);
            }
        }
    }
}
