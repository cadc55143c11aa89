//! Finds the rows of a list that one record could describe: namesakes and twins. The registry
//! classifies each row alone, and without these it would give both rows to that record.

use std::collections::HashMap;

use banyan_domain::fold;
use banyan_domain::person::RIVALS_MAX;
use banyan_wire::json::full_name;
use banyan_wire::v1::{self, command::Kind};

use super::Row;

/// Bounds the memory for a long list.
const KEYS_MAX: usize = 270_000;
/// A key holds at most two rows that are alike, so a full one gives any row [`RIVALS_MAX`] rivals.
/// That tells the registry that there may be more.
const ROWS_MAX: usize = 2 * (RIVALS_MAX + 1);
/// When the keys are full, those of so many recent lines are kept.
const RECENT_LINES: u64 = 25_000;

/// The rows that have been read, by what rivals share.
#[derive(Debug, Default)]
pub struct Rivals(HashMap<(String, u32), Vec<(u64, v1::RivalRow)>>);

/// The full name with the date, with the year and with the day, and the family name with the date.
/// The first gives the closest rivals, which the limit must not leave out.
fn keys(form: &v1::RegisterPerson) -> Option<[(String, u32); 4]> {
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
        (full.clone(), date),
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
            let oldest = row.line.saturating_sub(RECENT_LINES);
            self.0
                .retain(|_, rows| rows.iter().any(|it| it.0 >= oldest));
        }
        let rival = v1::RivalRow {
            name: data.name.clone(),
            birth_date: data.birth_date,
        };
        for key in keys {
            let rows = self.0.entry(key).or_default();
            if let Some(second) = rows.iter_mut().filter(|it| it.1 == rival).nth(1) {
                second.0 = row.line;
                continue;
            }
            if rows.len() == ROWS_MAX {
                rows.remove(0);
            }
            rows.push((row.line, rival.clone()));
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

#[cfg(test)]
mod tests {
    use super::*;

    fn row(line: u64, day: u32) -> Row {
        let data = v1::PersonData {
            name: Some(v1::PersonName {
                family: "Lê".into(),
                given: "Hoa".into(),
                ..Default::default()
            }),
            birth_date: Some(v1::Date {
                year: 1960,
                month: 1 + day / 28,
                day: 1 + day % 28,
            }),
            ..Default::default()
        };
        let form = v1::RegisterPerson {
            data: Some(data),
            row: Some(Box::default()),
            ..Default::default()
        };
        Row {
            line,
            ordinal: line,
            end_offset: 0,
            key_bits: [0; 10],
            origin: super::super::Origin::default(),
            stand_in: None,
            form_number: String::new(),
            content: Ok(v1::Command {
                kind: Some(Kind::RegisterPerson(Box::new(form))),
                ..Default::default()
            }),
        }
    }

    #[test]
    fn a_crowd_of_namesakes_fills_the_rivals_but_does_not_hide_the_closest() {
        let mut rivals = Rivals::default();
        for line in 0..200 {
            rivals.learn(&row(line, line as u32));
        }
        let mut repeat = row(200, 100);
        rivals.learn(&repeat);
        rivals.tell(&mut repeat);
        let told = banyan_wire::row_of(repeat.content.as_ref().unwrap()).unwrap();
        assert_eq!(told.rivals.len(), RIVALS_MAX);
        assert_eq!(
            told.rivals[0].birth_date.map(|it| (it.month, it.day)),
            Some((4, 17))
        );
    }
}
