//! Finds the rows of a list that one record could describe: namesakes and twins. The registry
//! classifies each row alone, and without these it would give both rows to that record.

use std::collections::HashMap;

use banyan_domain::fold;
use banyan_domain::person::RIVALS_MAX;
use banyan_wire::json::full_name;
use banyan_wire::v1::{self, command::Kind};

use super::Row;

/// Bounds the memory for a long list.
const KEYS_MAX: usize = 200_000;

/// The rows that have been read, by what rivals share.
#[derive(Debug, Default)]
pub struct Rivals(HashMap<(String, u32), Vec<(u64, v1::RivalRow)>>);

/// The full name with the year, the full name with the day, and the family name with the date.
fn keys(form: &v1::RegisterPerson) -> Option<[(String, u32); 3]> {
    let data = form.data.as_ref()?;
    let (name, born) = (data.name.as_ref()?, data.birth_date?);
    let (full, day) = (fold(&full_name(name)), born.month * 100 + born.day);
    let date = born.year * 10_000 + day;
    // Many strangers share a family name and a year.
    let kin = if day == 0 {
        full.clone()
    } else {
        fold(&name.family)
    };
    Some([
        (full.clone(), born.year),
        (kin, date),
        (full, if day == 0 { date } else { day }),
    ])
}

impl Rivals {
    /// Remembers a row.
    pub fn learn(&mut self, row: &Row) {
        let Ok(Some(Kind::RegisterPerson(form))) = row.content.as_ref().map(|it| &it.kind) else {
            return;
        };
        // A repeated row is refused.
        let data = form
            .data
            .as_ref()
            .filter(|_| form.row.iter().all(|it| it.repeats == 0));
        let Some((data, keys)) = data.zip(keys(form)) else {
            return;
        };
        if self.0.len() >= KEYS_MAX {
            let oldest = row.line.saturating_sub(KEYS_MAX as u64 / 8);
            self.0
                .retain(|_, rows| rows.iter().any(|it| it.0 >= oldest));
        }
        let rival = v1::RivalRow {
            name: data.name.clone(),
            birth_date: data.birth_date,
        };
        for key in keys {
            let rows = self.0.entry(key).or_default();
            if rows.len() <= RIVALS_MAX {
                rows.push((row.line, rival.clone()));
            }
        }
    }

    /// Adds the known rivals to a row that may be found by its content.
    pub fn tell(&self, row: &mut Row) {
        let Ok(Some(Kind::RegisterPerson(form))) = row.content.as_mut().map(|it| &mut it.kind)
        else {
            return;
        };
        let by_position = form.row.iter().any(|it| it.numbered_by_position);
        let keys = keys(form).filter(|_| form.pin.is_empty() || by_position);
        let Some((keys, terms)) = keys.zip(form.row.as_mut()) else {
            return;
        };
        for (line, rival) in keys.iter().filter_map(|it| self.0.get(it)).flatten() {
            if *line != row.line && terms.rivals.len() < RIVALS_MAX && !terms.rivals.contains(rival)
            {
                terms.rivals.push(rival.clone());
            }
        }
    }
}
