//! Compares addresses as people write them.

use crate::fold;
use crate::values::Agreement;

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
