//! The list of January 2025: 63 provinces, 696 districts, 10,051 wards, with the codes of the General Statistics Office.

use std::sync::{Arc, OnceLock};

use super::{Edition, Life, Unit, Units};
use crate::values::places::{AreaCode, ProvinceCode};

const UNITS_CSV: &str = include_str!("../../data/administrative_units_2025-01.csv");
const PROVINCES_CSV: &str = include_str!("../../data/province_codes.csv");

/// Reads the compiled-in files. Their rows are checked by a test, so a row that does not read is left out here.
pub(super) fn load() -> Units {
    let mut digest = blake3::Hasher::new();
    digest.update(UNITS_CSV.as_bytes());
    let mut units = Units {
        provinces: Arc::new(vec![0; 100]),
        districts: Arc::new(vec![0; 1_000]),
        wards: Arc::new(vec![0; 100_000]),
        units: Vec::with_capacity(UNITS_CSV.lines().count()),
        latest: Vec::new(),
        slugs: Arc::default(),
        origins: OnceLock::new(),
        below: OnceLock::new(),
        countries: Vec::new(),
        since: Vec::new(),
        entered: Vec::new(),
        digest: *digest.finalize().as_bytes(),
    };
    for line in PROVINCES_CSV.lines().skip(1) {
        let mut cells = line.split(',');
        if let (Some(code), Some(name), Some(ascii)) = (cells.next(), cells.next(), cells.next())
            && let Some(code) = code.get(1..).and_then(|code| ProvinceCode::new(code).ok())
        {
            let slug = ascii.to_ascii_lowercase().replace(" - ", "-");
            Arc::make_mut(&mut units.slugs).insert(code, slug.replace(' ', "-"));
            units.begin(AreaCode::Province(code), life(name, None));
        }
    }
    for line in UNITS_CSV.lines().skip(1) {
        let cells: Vec<&str> = line.split(',').collect();
        let [level, code, name, above] = cells[..] else {
            continue;
        };
        // Provinces stand in both files; the other one has their short names.
        if level != "province"
            && let (Ok(code), Ok(above)) = (AreaCode::parse(code), AreaCode::parse(above))
        {
            units.begin(code, life(name, Some(above)));
        }
    }
    units.indexed()
}

fn life(name: &str, above: Option<AreaCode>) -> Life {
    Life {
        from: 0,
        until: Edition::MAX,
        name: Arc::from(name),
        above: above.map(|above| (above, 0)),
        heir: None,
        others: Vec::new(),
        took: Vec::new(),
    }
}

impl Units {
    /// Adds what a code stands for from now on.
    pub(super) fn begin(&mut self, code: AreaCode, life: Life) {
        let (list, number) = match code {
            AreaCode::Province(code) => (&mut self.provinces, code.number()),
            AreaCode::District(code) => (&mut self.districts, code.number()),
            AreaCode::Ward(code) => (&mut self.wards, code.number()),
        };
        // A code has as many digits as its list has places.
        let known = list[number].checked_sub(1);
        match known {
            Some(known) => Arc::make_mut(&mut self.units[known as usize])
                .lives
                .push(life),
            None => {
                let lives = vec![life];
                self.units.push(Arc::new(Unit { code, lives }));
                // There are no more than 101,100 codes.
                let place = u32::try_from(self.units.len()).unwrap_or_default();
                Arc::make_mut(list)[number] = place;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_row_of_the_files_reads() {
        let units = Units::first_list();
        assert_eq!(units.provinces().count(), 63);
        assert_eq!(units.all().count(), 63 + 696 + 10_051);
        let wards = units.wards().count();
        assert_eq!(wards, 10_051, "each has a district and a province");
        assert_eq!(UNITS_CSV.lines().count(), 1 + 63 + 696 + 10_051);
    }

    /// Nodes whose programs begin with other lists would decide differently on the same command.
    #[test]
    fn the_first_list_never_changes() {
        let digest = blake3::Hash::from_bytes(*Units::first().digest());
        assert_eq!(
            digest.to_hex().as_str(),
            "a67c5056715ff59c3d7f22528928fc2b19f9b9904956e52470d9fc89cb5b8166"
        );
    }

    #[test]
    fn provinces_have_distinct_short_names() {
        let units = Units::first_list();
        let mut codes = std::collections::BTreeMap::new();
        for (code, _) in units.provinces() {
            let slug = units.province_slug(code).unwrap();
            let is_word =
                |word: &str| !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_lowercase());
            assert!(slug.split('-').all(is_word));
            assert_eq!(codes.insert(slug, code), None);
        }
        let nghe_an = codes["nghe-an"];
        assert_eq!(nghe_an.as_str(), "40");
        assert_eq!(units.name(AreaCode::Province(nghe_an)), Some("Nghệ An"));
        assert_eq!(codes["ba-ria-vung-tau"].as_str(), "77");
    }
}
