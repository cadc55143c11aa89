//! Comparisons that involve several fields. They apply to models with a `father` and a `mother`.

use crate::compare::{Comparator, Level};
use crate::date;
use crate::model::Model;
use crate::table::Table;

/// The indexes of the two fields.
#[derive(Clone, Copy)]
pub(crate) struct Parents([usize; 2]);

impl Parents {
    pub(crate) fn of(model: &Model) -> Option<Self> {
        let position = |name| {
            let mut fields = model.fields.iter();
            fields.position(|it| it.name == name && matches!(it.comparator, Comparator::Name))
        };
        Some(Self([position("father")?, position("mother")?]))
    }

    /// Compares one field of a pair, taking the parents into account.
    pub(crate) fn compare(
        self,
        table: &Table,
        field: usize,
        pair: [u32; 2],
    ) -> Option<(Level, u32)> {
        let [father, mother] = self.0;
        if self.0.contains(&field) && self.are_swapped(table, pair) {
            let other = if field == father { mother } else { father };
            let (level, others) = table.compare_cells([field, other], pair)?;
            return Some((
                if agrees(level) {
                    Level::Reordered
                } else {
                    level
                },
                others,
            ));
        }
        let (level, others) = table.compare_cells([field; 2], pair)?;
        // A son may have his father's name and home. Only the same parents show that such a gap
        // is a typing error.
        let is_generation = matches!(table.model.fields[field].comparator, Comparator::Date)
            && matches!(level, Level::Typo | Level::Similar)
            && table
                .texts(field, pair)
                .is_some_and(|[a, b]| date::are_a_generation_apart(a, b))
            && !self.one_agrees(table, pair);
        Some((
            if is_generation {
                Level::Different
            } else {
                level
            },
            others,
        ))
    }

    fn are_swapped(self, table: &Table, pair: [u32; 2]) -> bool {
        let [father, mother] = self.0;
        (table.sound_alike([father, mother], pair) || table.sound_alike([mother, father], pair))
            && !self.one_agrees(table, pair)
    }

    fn one_agrees(self, table: &Table, pair: [u32; 2]) -> bool {
        let mut levels = self
            .0
            .iter()
            .filter_map(|&field| table.compare_cells([field; 2], pair));
        levels.any(|(level, _)| agrees(level))
    }
}

fn agrees(level: Level) -> bool {
    level as usize <= Level::SeveralTypos as usize
}
