//! Recognises the parts of an address below the ward: hamlets, streets and houses.

use banyan_domain::values::{
    GROUP_WORDS as GROUPS, HAMLET_WORDS as HAMLETS, STREET_WORDS as STREETS,
};
use unicode_normalization::UnicodeNormalization as _;

/// The most words in a heading: "Tổ dân phố Tân Phú Trung 2".
const HEADING_WORDS_MAX: usize = 7;

/// The words of a text in lower case.
pub(crate) fn words(text: &str) -> Vec<String> {
    let text: String = text.to_lowercase().nfc().collect();
    let words = text.split(|sign: char| !sign.is_alphanumeric());
    words.filter(|it| !it.is_empty()).map(Into::into).collect()
}

pub(super) fn is_in(list: &str, word: &str) -> bool {
    list.split('|').any(|known| known == word)
}

fn is_hamlet(word: &str) -> bool {
    is_in(HAMLETS, word) || is_in(GROUPS, word)
}

pub(super) fn is_number(word: &str) -> bool {
    word.contains(|sign: char| sign.is_ascii_digit())
}

/// Whether the name after this word is that of a hamlet or a street.
pub(super) fn precedes_local_name(word: &str) -> bool {
    is_number(word) || is_hamlet(word) || is_in(STREETS, word)
}

pub(crate) fn names_hamlet(text: &str) -> bool {
    words(text).iter().any(|it| is_hamlet(it))
}

/// Whether a text is only the number of a house, so that a street follows.
pub(super) fn is_house(text: &str) -> bool {
    let words = words(text);
    !words.is_empty() && words.iter().all(|it| is_number(it) || is_in(STREETS, it))
}

/// Whether a part of an address is a numbered house or hamlet, with no word that starts a unit.
pub(super) fn is_numbered(part: &str) -> bool {
    const UNITS: &str = "xã|phường|trấn|đặc|quận|huyện|tỉnh|thành|x|p|tt|đk|q|h|tx|tp";
    let words = words(part);
    words.first().is_some_and(|it| precedes_local_name(it))
        && words.iter().any(|it| is_number(it))
        && !words.iter().any(|it| is_in(UNITS, it))
}

/// Whether a text goes on from a hamlet to a ward, as in "Thôn Đông xã Kim Liên".
pub(super) fn runs_into_ward(text: &str) -> bool {
    let mut rest = words(text).into_iter().skip_while(|it| !is_hamlet(it));
    rest.nth(1).is_some() && rest.any(|it| is_in("xã|phường|trấn", &it))
}

/// Whether a part of an address cannot be, or end with, the name of a ward. A bare name can, and
/// so can the name after a numbered hamlet.
pub(crate) fn is_below_ward(part: &str) -> bool {
    let words = words(part);
    let (Some(first), Some(last)) = (words.first(), words.last()) else {
        return true;
    };
    let has_name_after_hamlet = words
        .windows(3)
        .any(|it| is_hamlet(&it[0]) && is_number(&it[1]) && !precedes_local_name(&it[2]));
    is_number(last) || precedes_local_name(first) && !has_name_after_hamlet && !runs_into_ward(part)
}

/// The hamlet that a heading names, as in "II. Xóm 3 (25 hộ)". A title above the header must be
/// unmistakable.
pub(crate) fn heading(text: &str, is_title: bool) -> Option<String> {
    let is_label =
        |it: &str| it.len() <= 4 && it.chars().all(|it| "IVXABCDE0123456789".contains(it));
    let text = text.trim().trim_start_matches(['*', '-', ' ']);
    let text = match text.split_once(['.', '/', ')', '-']) {
        Some((label, rest)) if is_label(label.trim()) => rest,
        _ => text,
    };
    let text = match text.rsplit_once(['(', ':', '-']) {
        Some((name, count)) if matches!(&words(count)[..], [number, _, ..] if is_number(number)) => {
            name
        }
        _ => text,
    };
    let words = words(text);
    let [first, second, ..] = &words[..] else {
        return None;
    };
    let is_sure = is_in(HAMLETS, first) || is_number(second) || is_in("dân|phố|khu", second);
    let is_heading = is_hamlet(first)
        && (is_sure || !is_title)
        && !is_in("trưởng|truong|phó|vực|bầu|kê|công", second)
        && words.len() <= HEADING_WORDS_MAX
        && !text.contains(['(', ','])
        && !runs_into_ward(text);
    let name = text.split([' ', ':']).filter(|it| !it.is_empty());
    is_heading.then(|| Vec::from_iter(name).join(" "))
}

/// Adds a hamlet to the rest of an address. `None` if that names another one of the same kind.
pub(crate) fn with_hamlet(detail: &str, hamlet: &str) -> Option<String> {
    let (own, added) = (words(detail), words(hamlet));
    let kind = added.first().filter(|it| is_hamlet(it));
    // A number alone may be a house number.
    let is_named = added.iter().any(|it| !is_number(it)) || names_hamlet(detail);
    if own.is_empty() {
        Some(hamlet.to_owned())
    } else if added.is_empty() || is_named && own.windows(added.len()).any(|it| it == added) {
        Some(detail.to_owned())
    } else if kind.map_or_else(
        || own.iter().any(|it| is_in(HAMLETS, it)),
        |it| own.contains(it),
    ) {
        None
    } else {
        Some(format!("{}, {hamlet}", detail.trim()))
    }
}
