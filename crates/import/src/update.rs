//! Divides the rows of an update into batches. The registry changes a household whole or not at
//! all only as far as one batch has its rows, and a list need not keep them together.

use std::collections::HashMap;

use crate::pipeline::BATCH_ROWS_MAX;

/// Returns the positions of each batch's rows, given each row's household, or 0 for none. A batch
/// has more than `size` rows only if one household has.
#[must_use]
pub fn household_batches(households: &[u64], size: usize) -> Vec<Vec<usize>> {
    let mut groups: Vec<Vec<usize>> = Vec::new();
    let mut known = HashMap::new();
    for (at, &household) in households.iter().enumerate() {
        let group = match household {
            0 => groups.len(),
            _ => *known.entry(household).or_insert(groups.len()),
        };
        match groups.get_mut(group) {
            Some(rows) => rows.push(at),
            None => groups.push(vec![at]),
        }
    }
    let mut batches: Vec<Vec<usize>> = Vec::new();
    for rows in groups.iter().flat_map(|it| it.chunks(BATCH_ROWS_MAX)) {
        match batches.last_mut() {
            Some(batch) if batch.len() + rows.len() <= size => batch.extend(rows),
            _ => batches.push(rows.to_vec()),
        }
    }
    for batch in &mut batches {
        batch.sort_unstable();
    }
    batches
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_batch_divides_a_household() {
        let batches = |size| household_batches(&[7, 0, 9, 0, 7, 9, 9], size);
        assert_eq!(batches(3), [vec![0, 1, 4], vec![2, 5, 6], vec![3]]);
        assert_eq!(batches(1), [vec![0, 4], vec![1], vec![2, 5, 6], vec![3]]);
        assert_eq!(batches(7), [Vec::from_iter(0..7)]);
    }
}
