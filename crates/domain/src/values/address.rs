//! Compares addresses as people write them.

use crate::fold;
use crate::values::Agreement;

/// The first word of a hamlet's name. Diacritics count, because Tô and Bàn are family names.
pub const HAMLET_WORDS: &str = "thôn|xóm|ấp|khối|khóm|tdp|thon|xom|ap";
/// Words for a hamlet that also start other phrases, such as "Bản kê" and "Tổ công tác".
pub const GROUP_WORDS: &str = "tổ|khu|tiểu|bản|làng|buôn|đội|kp";
/// The words before the name or number of a street or a house.
pub const STREET_WORDS: &str = "số|sn|nhà|đường|phố|lộ|ngõ|ngách|hẻm|kiệt|lô|căn|phòng|so|duong";
const HOUSE_WORDS: &str = "số|sn|nhà|lô|căn|phòng|so";

/// The smallest thing that an address names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Precision {
    Hamlet,
    /// A name that may be a hamlet's or a street's.
    Name,
    Street,
    House,
}

fn precision(text: &str) -> Precision {
    let is_in = |list: &str, word: &str| list.split('|').any(|it| it == word);
    let is_number = |word: &str| word.starts_with(|it: char| it.is_ascii_digit());
    let is_hamlet = |word: &str| is_in(HAMLET_WORDS, word) || is_in(GROUP_WORDS, word);
    let text = text.to_lowercase();
    // A list writes "3" under "Thôn/Xóm".
    if text.chars().all(|it| it.is_ascii_digit()) {
        return Precision::Hamlet;
    }
    let of_part = |part: &str| {
        let mut words = part
            .split(|it: char| !it.is_alphanumeric())
            .filter(|it| !it.is_empty());
        let first = words.next()?;
        Some(if is_number(first) || is_in(HOUSE_WORDS, first) {
            Precision::House
        } else if is_in(STREET_WORDS, first) {
            Precision::Street
        } else {
            // "Tổ dân phố số 3" names no street.
            let mut rest = words.skip_while(|it| is_in("dân|phố|khu|số|so", it));
            match rest.find(|it| is_in(STREET_WORDS, it)) {
                Some(word) if is_in(HOUSE_WORDS, word) => Precision::House,
                Some(_) => Precision::Street,
                None if is_hamlet(first) => Precision::Hamlet,
                None => Precision::Name,
            }
        })
    };
    let parts = text.split(',').filter_map(of_part);
    parts.max().unwrap_or(Precision::Hamlet)
}

/// Whether `new` is less precise than `old`, or only repeats some of its parts.
pub(crate) fn is_vaguer_address(old: &str, new: &str) -> bool {
    let is_known = |part: &str| old.split(',').any(|it| words(it) == words(part));
    precision(new) < precision(old)
        || new.split(',').all(is_known)
        || addresses_agree(old, new) && fold(new).len() < fold(old).len()
}

/// Whether two texts can be the same address. One may leave out the start or end of the other.
#[must_use]
pub fn addresses_agree(one: &str, other: &str) -> bool {
    compare_addresses(one, other) != Agreement::Contradicted
}

/// Two spellings of the same words match. A text that is only a part of the other is undecided.
pub(crate) fn compare_addresses(one: &str, other: &str) -> Agreement {
    if one == other || fold(one) == fold(other) && one.contains('/') == other.contains('/') {
        return Agreement::Matches;
    }
    let (one, other) = (words(one), words(other));
    if one == other && !one.is_empty() {
        return Agreement::Matches;
    }
    Agreement::at_best_undecided(one.contains(&other) || other.contains(&one))
}

/// Returns each significant word between spaces, folded and without leading zeros.
fn words(text: &str) -> String {
    let mut words = String::new();
    for word in text.split(|it: char| it.is_whitespace() || it.is_ascii_punctuation() && it != '/')
    {
        // Diacritics tell these words from names such as Dương.
        if ["số", "so", "nhà", "sn", "đường", "phố", "dân"].contains(&word.to_lowercase().as_str())
        {
            continue;
        }
        let word = Vec::from_iter(word.split('/').map(fold)).join("/");
        let (letters, number) =
            word.split_at(word.find(|it: char| it.is_ascii_digit()).unwrap_or(0));
        for word in [letters, number.trim_start_matches('0')] {
            match word {
                "" => {}
                "tdp" => words.push_str(" to "),
                "kp" => words.push_str(" khu "),
                word => words.extend([" ", word, " "]),
            }
        }
    }
    words
}

/// Whether two addresses in one commune can be the same.
pub(crate) fn streets_agree(one: &crate::Place, other: &crate::Place) -> bool {
    let streets = one.detail.as_ref().zip(other.detail.as_ref());
    streets.is_none_or(|(one, other)| addresses_agree(one.as_str(), other.as_str()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hamlet_is_vaguer_than_a_street_and_a_street_than_a_house() {
        for (old, new, is_vaguer) in [
            ("Số 15 đường Phan Đình Phùng", "Khối 3", true),
            ("Số 15 đường Phan Đình Phùng", "3", true),
            ("đường Lê Lợi", "Tổ dân phố số 3", true),
            ("15 Lê Lợi, Khối 2", "đường Trần Phú", true),
            ("Số 5, ngõ 3, Khối 2", "Số 5, Khối 2", true),
            ("Khối 2", "Khối 3", false),
            ("Khối 2", "Khối 2 số 15 Lê Lợi", false),
            ("Số 7, Xóm 3", "Số 3, Xóm 3", false),
        ] {
            assert_eq!(is_vaguer_address(old, new), is_vaguer, "{old}; {new}");
        }
    }

    #[test]
    fn spellings_agree_and_other_houses_do_not() {
        for (one, other, agree) in [
            ("Xóm 1", "xom 01", true),
            ("Xóm1", "Số 5, Xóm 1", true),
            ("Số 5 đường Lê Lợi", "5 Lê Lợi", true),
            ("Tổ dân phố 3", "TDP 3", true),
            ("", "Xóm 1", true),
            ("Xóm 1", "Xóm 11", false),
            ("Xóm 1", "Số 1 Xóm 7", false),
            ("12/3 Lê Lợi", "3 Lê Lợi", false),
            ("12/3 Lê Lợi", "123 Lê Lợi", false),
            ("Xóm Dương", "Xóm Đông", false),
        ] {
            assert_eq!(addresses_agree(one, other), agree, "{one}; {other}");
            assert_eq!(addresses_agree(other, one), agree, "{other}; {one}");
        }
    }
}
