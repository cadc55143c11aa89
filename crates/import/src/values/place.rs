//! Resolves the units of a place on the date of its form, and splits an address in one cell.

use banyan_wire::v1;

use super::unit::{AFTER, BEFORE, List, Miss, has_kind, is_unchanged};
use super::{country, is_digits, units_of};

/// Digits in the code of a province, a district and a ward.
const WIDTHS: [usize; 3] = [2, 3, 5];

/// The codes of a province, a district and a ward, or the level at fault and the cause.
type Codes = Result<[String; 3], (usize, Miss)>;

/// What decides the list in which the names of a place are looked up.
#[derive(Clone, Copy)]
pub(crate) struct Lookup {
    pub(crate) issued: Option<v1::Date>,
    /// The place is that of a past event, so it may name a unit that has ended.
    pub(crate) is_past: bool,
}

impl Lookup {
    /// Resolves a province, a district and a ward, each a name, a code or empty.
    pub(crate) fn codes(self, texts: [&str; 3]) -> Codes {
        let is_name = texts.map(|text| !text.is_empty() && !is_digits(text));
        let is_code = |(text, width): (&&str, usize)| {
            text.is_empty() || is_digits(text) && text.len() == width
        };
        if texts.iter().zip(WIDTHS).all(is_code) {
            return Ok(texts.map(str::to_owned));
        }
        let before = codes_in(&BEFORE, texts);
        let is_early = self
            .issued
            .map(|day| matches!((day.year, day.month), (..2025, _) | (2025, 1..=6)));
        // The reform abolished the districts.
        if is_early == Some(true) || !texts[1].is_empty() {
            return before;
        }
        let is_dated = self
            .issued
            .is_some_and(|day| (day.year, day.month) != (2025, 0));
        match (before, codes_in(&AFTER, texts)) {
            (Ok(before), Ok(after)) if !is_dated && before != after => {
                Err((if before[0] == after[0] { 2 } else { 0 }, Miss::Undated))
            }
            (Err((level, Miss::Several)), Ok(_)) if !is_dated => Err((level, Miss::Undated)),
            (_, Ok(after)) => Ok(after),
            (_, Err(fault @ (_, Miss::Several))) => Err(fault),
            (Ok(mut codes), Err(_)) => {
                match (0..3).rfind(|at| is_name[*at] && !is_unchanged(&codes[*at])) {
                    None => Ok(codes),
                    Some(level) if !self.is_past => Err((level, Miss::Ended)),
                    Some(_) => {
                        // The district tells the former ward from the one that has its code today.
                        codes[1] = BEFORE.above(&codes[2]).unwrap_or_default().to_owned();
                        Ok(codes)
                    }
                }
            }
            (Err(before), Err(after)) => Err(if before.0 >= after.0 { before } else { after }),
        }
    }
}

fn codes_in(list: &List, texts: [&str; 3]) -> Codes {
    let (mut codes, mut parent) = (<[String; 3]>::default(), String::new());
    for (level, text) in texts
        .into_iter()
        .enumerate()
        .filter(|(_, it)| !it.is_empty())
    {
        parent = list
            .code(text, WIDTHS[level], &parent)
            .map_err(|cause| (level, cause))?;
        codes[level].clone_from(&parent);
    }
    Ok(codes)
}

/// Splits "Xóm 3, Vinh Phú, Nghệ An" into province, district, ward, detail and country. Returns
/// `None` if it does not end with a province or a country. The units keep their names, and one that
/// is called a ward or a district is taken even if it is unknown, so that the row is refused.
pub(crate) fn split_address(text: &str, lookup: Lookup) -> Option<[String; 5]> {
    let as_written = split_at_commas(text, lookup);
    // Today's ward may bear the name of the district in a former address.
    let has_ward = |parts: &[String; 5]| {
        !parts[2].is_empty() && lookup.namesake_district(units_of(parts)).is_none()
    };
    if as_written.as_ref().is_some_and(has_ward) {
        return as_written;
    }
    // Supply missing commas from the end, and only as many as it takes to find the ward.
    let breaks = text.rmatch_indices(['-', '–', ' ']).filter(|(at, sign)| {
        let (before, after) = (&text[..*at], &text[at + sign.len()..]);
        let start: String = after
            .chars()
            .take(16)
            .flat_map(char::to_lowercase)
            .collect();
        *sign != " "
            || (has_kind(&start) || start.starts_with("tỉnh "))
                && ![",", "-", "–", "thị", "Thị", "THỊ"]
                    .iter()
                    .any(|it| before.ends_with(it))
    });
    let mut divided = text.to_owned();
    for (at, sign) in breaks.take(WIDTHS.len()) {
        divided.replace_range(at..at + sign.len(), ",");
        if let Some(parts) = split_at_commas(&divided, lookup)
            && has_ward(&parts)
            && lookup.codes(units_of(&parts)).is_ok()
        {
            return Some(parts);
        }
    }
    as_written
}

fn split_at_commas(text: &str, lookup: Lookup) -> Option<[String; 5]> {
    let text = text.replace([';', '\n'], ",");
    let text = if text.contains(',') {
        text
    } else {
        text.replace(" - ", ",").replace('–', ",")
    };
    let mut parts: Vec<&str> = text
        .split(',')
        .map(str::trim)
        .filter(|it| !it.is_empty())
        .collect();
    let is_unit = |texts: [&str; 3]| {
        let is_known = |list: &List| !matches!(codes_in(list, texts), Err((_, cause)) if cause != Miss::Several);
        !texts.iter().any(|it| is_digits(it)) && (is_known(&BEFORE) || is_known(&AFTER))
    };
    let mut last = parts.pop()?;
    if !is_unit([last, "", ""]) && country(last) == "VN" {
        last = parts.pop()?;
    }
    if !is_unit([last, "", ""]) {
        let code = country(last);
        // Two letters in an address may be anything.
        let is_abroad = code.len() == 2 && last.len() > 2 && code.is_ascii();
        let empty = String::new;
        return is_abroad.then(|| [empty(), empty(), empty(), parts.join(", "), code]);
    }
    let (one, two) = match parts[..] {
        [.., two, one] => (one, two),
        [one] => (one, ""),
        [] => ("", ""),
    };
    let resolves = |texts| !matches!(lookup.codes(texts), Err((_, Miss::Unknown)));
    let is_district = !one.is_empty() && is_unit([last, one, ""]);
    let is_ward = !one.is_empty() && is_unit([last, "", one]);
    let is_early = lookup
        .issued
        .is_some_and(|day| (day.year, day.month) < (2025, 7));
    let (district, ward) = match (is_district, is_ward) {
        (true, _) if !two.is_empty() && (has_kind(two) || is_unit([last, one, two])) => (one, two),
        (true, true) if !is_early && resolves([last, "", one]) => ("", one),
        (true, _) => (one, ""),
        (false, _) if has_kind(one) && has_kind(two) => (one, two),
        (false, _) if is_ward || has_kind(one) => ("", one),
        (false, _) => ("", ""),
    };
    parts.truncate(parts.len() - usize::from(!district.is_empty()) - usize::from(!ward.is_empty()));
    Some([last, district, ward, &parts.join(", "), ""].map(str::to_owned))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{reforms, table};

    fn on(date: &str) -> Lookup {
        Lookup {
            issued: crate::values::date(date).ok(),
            is_past: false,
        }
    }

    #[test]
    fn all_of_todays_wards_resolve_by_name_and_in_an_address() {
        let reforms = reforms::read(reforms::JULY_2025, &table::Options::default()).unwrap();
        let units: Vec<_> = reforms.into_iter().flat_map(|it| it.units).collect();
        let mut count = 0;
        for province in units.iter().filter(|it| it.unit.len() == 2) {
            for ward in units.iter().filter(|it| it.above == province.unit) {
                let names = [&*province.name, "", &*ward.name];
                let codes = [&*province.unit, "", &*ward.unit].map(str::to_owned);
                assert_eq!(on("2026-10-01").codes(names), Ok(codes), "{names:?}");
                let address = format!("Số 5, Tổ 2, {}, {}", ward.name, province.name);
                let parts = split_address(&address, on("2026-10-01")).unwrap();
                assert_eq!(parts, [names[0], "", names[2], "Số 5, Tổ 2", ""]);
                count += 1;
            }
        }
        assert_eq!(count, 3321);
    }

    #[test]
    fn the_date_decides_between_units_of_one_name() {
        let province = |date, name| on(date).codes([name, "", ""]).map(|[code, ..]| code);
        assert_eq!(province("2025-06-30", "Bắc Ninh").unwrap(), "27");
        assert_eq!(province("2025-07-01", "Bắc Ninh").unwrap(), "24");
        assert_eq!(province("", "Bắc Ninh"), Err((0, Miss::Undated)));
        assert_eq!(province("2026-01-01", "Nam Định"), Err((0, Miss::Ended)));
    }

    #[test]
    fn an_address_is_split_from_its_end() {
        for (text, parts) in [
            (
                "5 Yên Phụ, P. Trúc Bạch, Q. Ba Đình, Hà Nội",
                ["Hà Nội", "Q. Ba Đình", "P. Trúc Bạch", "5 Yên Phụ", ""],
            ),
            (
                "Trúc Bạch - Ba Đình - Hà Nội - Việt Nam",
                ["Hà Nội", "Ba Đình", "Trúc Bạch", "", ""],
            ),
            (
                "Xóm 3, Xã Không Có, TP.HCM",
                ["TP.HCM", "", "Xã Không Có", "Xóm 3", ""],
            ),
            ("Seoul, Hàn Quốc", ["", "", "", "Seoul", "KR"]),
        ] {
            assert_eq!(split_address(text, on("2021-03-04")).unwrap(), parts);
        }
        assert_eq!(split_address("Xóm 3, 40", on("")), None);
    }
}
