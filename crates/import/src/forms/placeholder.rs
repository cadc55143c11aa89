//! Words and signs that stand for no value, or for the value above.

use crate::reasons;
use banyan_domain::values::FaultReason;
use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

use super::tally::Tally;
use super::title::drop_title;
use super::{COLUMNS, Column, Form, RowFault};
use crate::values::{country, hamlet, is_digits};

/// These are compared with their diacritics, because "Khổng" and "Na" are names.
const NOTHING: &str = "không|không có|khong co|ko|ko có|k có|kg có|chưa có|chua co|n/a|#n/a|null|none|\
    bỏ trống";
const UNKNOWN: &str = "không rõ|khong ro|ko rõ|ko ro|k rõ|k.rõ|chưa rõ|chua ro|không biết|khong biet|\
    không nhớ|khong nho|không xác định|khong xac dinh|chưa xác định|chua xac dinh|kxđ|\
    không có thông tin|chưa có thông tin|không khai|không rõ tên|không rõ họ tên|unknown|\
    không rỏ|kg rõ|ko biết|ko nhớ|k biết|k nhớ|chưa biết|chưa cập nhật|chua cap nhat|chưa xác minh";
const NO_NAME: &str = "x|xx|xxx|vô danh|khuyết danh|không tên|da mat";
/// Written after a name, or in its place.
const REMARKS: &str = "đã chết|đã mất|đã qua đời|đã hy sinh|đã ly hôn|da chet|liệt sĩ|liệt sỹ|\
    mất tích|chết|mất";
/// Found anywhere in a text. "Định cư" alone is missing, because it is part of many addresses.
const DEPARTURES: &str = "đã chết|đã mất|từ trần|qua đời|mất tích|chuyển đi|đã chuyển|cắt khẩu|\
    xóa khẩu|xoá khẩu|xóa thường trú|xoá thường trú|bỏ đi|đi khỏi|đã từ trần|đã chuyển đi|\
    người chết|khẩu chết|khai tử|tử vong|đi định cư|định cư ở|định cư tại|định cư nước ngoài|\
    da chet|da mat|mat tich|chuyen di|da chuyen|cat khau|xoa khau|xoa thuong tru|nguoi chet|\
    da tu tran|da qua doi|dinh cu o|dinh cu tai|dinh cu nuoc ngoai";
/// These count only alone or before a date: "Nga tu Tran Phu" is a crossroads.
const DEATHS: &str = "chết|mất|hy sinh|chet|mat|tu tran|qua doi";
/// Everyday phrases that overlap those of a departure.
const HARMLESS: &str =
    "tái định cư|tai dinh cu|mất sức|mat suc|chuyển đổi|chuyển ngành|chuyển nghề";
const DITTO: &str = "nt|n.t|n/t|như trên|nhu tren|giống trên|\"|''|“|”|〃|//|ditto";
/// Longer cells are not looked at.
const BYTES_MAX: usize = 40;

const RELATIVES: [Column; 5] = [
    Column::FatherFamilyName,
    Column::MotherFamilyName,
    Column::SpouseFamilyName,
    Column::RepresentativeFamilyName,
    Column::HeadFamilyName,
];

/// Rules out nearly every real value at little cost.
pub(super) fn may_be_mark(text: &str) -> bool {
    let starts = |openings: &[&str]| {
        let start: String = text.chars().take(6).flat_map(char::to_lowercase).collect();
        let is_decomposed = start.contains(is_combining_mark);
        is_decomposed || openings.iter().any(|it| start.starts_with(it))
    };
    match text.as_bytes() {
        [] | [b'0', b'1'..=b'9', ..] | [b'1'..=b'9', ..] => false,
        [b'0'] | [b'0', b' ', ..] | [b'x' | b'X'] | [b'x' | b'X', b' ', ..] => true,
        [b'0', ..] => text.len() >= 9 && text.bytes().all(|byte| matches!(byte, b'0' | b' ')),
        _ if text.len() > BYTES_MAX => false,
        [b'b' | b'B' | b'm' | b'M', 0xe1, ..]
        | [b'b' | b'B' | b'm' | b'M' | b'v' | b'V', _, 0xcc, ..]
        | [b'v' | b'V', 0xc3, 0x94 | 0xb4, ..]
        | [b'g' | b'G' | b'l' | b'L', b'i' | b'I', 0xe1, ..]
        | [b'g' | b'G' | b'l' | b'L', b'i' | b'I', _, 0xcc, ..]
        | [b'k' | b'K', b'h' | b'H', b'u' | b'U', ..]
        | [b'k' | b'K', b'g' | b'G', ..]
        | [b'x' | b'X', b'x' | b'X', ..] => {
            starts(&["bỏ", "mất", "vô", "giống", "liệt", "khuyết", "kg", "xx"])
        }
        [
            b'c' | b'C',
            b'h' | b'H',
            b'e' | b'E' | b'u' | b'U' | 0x80..,
            ..,
        ] => starts(&["chưa", "chua", "chết"]),
        [b'k' | b'K', b'h' | b'H', b'o' | b'O' | 0xc3, ..] => starts(&["không", "khong"]),
        [b'n' | b'N', b'h' | b'H', b'u' | b'U' | 0xc6, ..] => starts(&["như ", "nhu "]),
        [b'd' | b'D', b'a' | b'A' | b'i' | b'I', ..]
        | [0xc4, 0x90 | 0x91, b'a' | b'A' | 0xc3, ..] => starts(&["da", "đã", "ditto"]),
        [b'k' | b'K' | b'n' | b'N' | b'u' | b'U', second, ..] => {
            b" ./notux".contains(&second.to_ascii_lowercase())
        }
        [b'a'..=b'z' | b'A'..=b'Z', ..] => false,
        _ => !text.starts_with(char::is_alphanumeric),
    }
}

pub(super) fn simplified(text: &str) -> String {
    let lower: String = text.to_lowercase().nfc().collect();
    let words = lower
        .trim_matches(['(', ')', '-', '.', ' '])
        .split_whitespace();
    Vec::from_iter(words).join(" ")
}

pub(super) fn is_in(list: &str, simple: &str) -> bool {
    list.split('|').any(|known| known == simple)
}

pub(super) fn is_ditto(text: &str) -> bool {
    let text = text.trim();
    !text.is_empty() && may_be_mark(text) && is_in(DITTO, &simplified(text))
}

/// Whether a text says that a column has no value.
pub(super) fn is_placeholder(column: Column, text: &str) -> bool {
    let text = text.trim();
    if text.is_empty() || !may_be_mark(text) {
        return false;
    }
    let simple = simplified(text);
    let is_sign = simple.chars().all(|sign| "-–—_.…?/* ".contains(sign));
    let (is_nothing, is_unknown) = (is_in(NOTHING, &simple), is_in(UNKNOWN, &simple));
    let is_number = [".pin", ".cmnd", ".mobile"]
        .iter()
        .any(|it| column.path().ends_with(it))
        || column == Column::Pin;
    let is_zero = text == "0" || is_number && text.starts_with('0');
    match column {
        // "Không rõ" is a sex.
        Column::FormNumber | Column::Office | Column::Sex => false,
        // "Không" and 0 are the religion 00, and 0 may be meant as the blood group O.
        Column::Religion => is_sign || is_unknown,
        Column::BloodGroup => is_sign || is_unknown || is_nothing,
        // An unknown date of death still says that the person is dead.
        Column::DeathKind | Column::DeathDate => is_sign || is_zero || is_nothing,
        _ => is_sign || is_zero || is_nothing || is_unknown,
    }
}

/// Removes titles and remarks from the names of a form, and then [clears its marks](clear_marks).
pub(super) fn clear(form: &mut Form, tally: &mut Tally, faults: &mut Vec<RowFault>) {
    for family in RELATIVES {
        drop_title(form, family, tally);
        drop_remark(form, family, tally);
    }
    drop_title(form, Column::FamilyName, tally);
    clear_marks(form, tally, faults);
}

/// Empties the placeholders of a form, and refuses the ditto marks that remain in it.
pub(super) fn clear_marks(form: &mut Form, tally: &mut Tally, faults: &mut Vec<RowFault>) {
    const CLEARED: FaultReason = reasons::COUNT_CLEARED;
    if before_remark(form, Column::FamilyName).is_some() {
        let cause = reasons::NAME_REMARK;
        faults.push(RowFault::of(Column::GivenName, cause));
    }
    for family in [Column::FamilyName].into_iter().chain(RELATIVES) {
        let parts = [0, 1, 2].map(|part| form.get(family.offset(part)).trim());
        if !parts
            .iter()
            .find(|it| !it.is_empty())
            .is_some_and(|it| may_be_mark(it))
        {
            continue;
        }
        let name = parts.join(" ");
        if is_placeholder(family, &name)
            || family != Column::FamilyName && names_nobody(&simplified(&name))
        {
            tally.count(CLEARED);
            (0..3).for_each(|part| form.set(family.offset(part), ""));
            if family != Column::FamilyName {
                form.set(family.offset(5), "");
            }
        }
    }
    for column in COLUMNS {
        let text = form.get(*column).trim();
        if text.is_empty() || !may_be_mark(text) {
            continue;
        }
        // Within a name, "Không" can be a word of it.
        let is_name = column.path().contains(".name.") && simplified(text) == "không";
        if is_ditto(text) {
            faults.push(RowFault::of(*column, DITTO_REFUSED));
        } else if !is_name && is_placeholder(*column, text) {
            tally.count(CLEARED);
            form.set(*column, "");
        }
    }
}

/// Whether a cell, a heading or a footer says that somebody has died or left.
pub(super) fn tells_of_departure(text: &str) -> bool {
    let clauses = text.split(['(', ')', ',', ';', ':', '.', '-', '–']);
    clauses
        .filter(|it| it.contains(char::is_alphabetic))
        .any(|clause| {
            let clause = hamlet::words(clause).join(" ");
            let is_dated = |rest: &str| {
                let next = rest.split(' ').next().unwrap_or_default();
                next.len() == 4 && is_digits(next) || is_in("năm|ngày|tháng|ngay", next)
            };
            let is_country = |name: &str| name.len() > 2 && country(name).len() == 2;
            around(DEPARTURES, &clause).count() > around(HARMLESS, &clause).count()
                || around(DEATHS, &clause).any(|it| it == ("", "") || is_dated(it.1))
                || around("định cư|dinh cu", &clause).any(|it| it.0.is_empty() && is_country(it.1))
        })
}

/// The words before and after each listed phrase in a text.
fn around<'a>(list: &'a str, text: &'a str) -> impl Iterator<Item = (&'a str, &'a str)> {
    let phrases = list.split('|').filter(move |it| text.contains(it));
    phrases
        .flat_map(move |it| text.match_indices(it))
        .filter_map(move |(at, phrase)| {
            let (before, after) = (&text[..at], &text[at + phrase.len()..]);
            let is_part =
                before.ends_with(char::is_alphabetic) || after.starts_with(char::is_alphabetic);
            (!is_part).then(|| (before.trim(), after.trim()))
        })
}

/// Whether a relative's name is a statement such as "không rõ cha" or "đã mất".
pub(super) fn names_nobody(simple: &str) -> bool {
    let mut openings = NOTHING
        .split('|')
        .chain(UNKNOWN.split('|'))
        .filter(|it| it.contains(' ') && !it.is_ascii());
    is_in(NO_NAME, simple)
        || is_in(REMARKS, simple)
        || openings.any(|it| {
            simple
                .strip_prefix(it)
                .is_some_and(|rest| rest.starts_with(' '))
        })
}

/// The name before a closing remark. A single word is a remark only after punctuation.
fn before_remark(form: &Form, family: Column) -> Option<String> {
    const SIGNS: [char; 4] = ['(', '-', '–', ','];
    if form.get(family.offset(2)).is_empty() {
        return None;
    }
    let whole = [0, 1, 2]
        .map(|part| form.get(family.offset(part)))
        .join(" ");
    let mut breaks = whole.match_indices(|it| it == ' ' || SIGNS.contains(&it));
    let name = breaks.find_map(|(at, sign)| {
        let (name, rest) = whole.split_at(at + sign.len());
        // Từ and Trần are names too, so a full name must come first.
        let are_phrases = name.trim().contains(' ') && rest.trim().contains(' ');
        if are_phrases && !rest.is_ascii() && is_in(DEPARTURES, &simplified(rest)) {
            return Some(name);
        }
        let remark = may_be_mark(rest).then(|| simplified(rest))?;
        let is_apart = remark.contains(' ') || name.trim_end().ends_with(SIGNS);
        (is_apart && is_in(REMARKS, &remark)).then_some(name)
    })?;
    Some(
        name.trim_end_matches(|it| it == ' ' || SIGNS.contains(&it))
            .to_owned(),
    )
}

/// Removes a closing remark such as "(đã chết)" from a relative's name.
fn drop_remark(form: &mut Form, family: Column, tally: &mut Tally) {
    if let Some(name) = before_remark(form, family)
        && let Ok(name) = banyan_domain::PersonName::parse(name.trim())
    {
        for (part, text) in [name.family(), name.middle(), name.given()]
            .into_iter()
            .enumerate()
        {
            form.set(family.offset(part), text);
        }
        tally.count(reasons::COUNT_REMARKS);
    }
}

pub(super) const DITTO_REFUSED: FaultReason = reasons::DITTO;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_quick_check_passes_every_listed_word_in_any_case() {
        for word in [NOTHING, UNKNOWN, NO_NAME, REMARKS, DITTO]
            .iter()
            .flat_map(|it| it.split('|'))
        {
            for typed in [word.to_owned(), word.to_uppercase(), word.nfd().collect()] {
                assert!(may_be_mark(&typed) && simplified(&typed) == word, "{typed}");
            }
        }
    }

    #[test]
    fn names_that_resemble_placeholders_stay() {
        for name in ["Khổng", "Khong", "Na", "Nô", "Chưa", "Không Lộ"] {
            assert!(!is_placeholder(Column::FamilyName, name), "{name}");
        }
    }
}
