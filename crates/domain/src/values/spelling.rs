//! Spelling variants of a name: tone mark position and apostrophes.
//!
//! The index on names knows each as it was entered (ADR 0019), and both habits are in use, often in one office. Whoever looks a name up has it as somebody
//! else may have written it.

use std::sync::LazyLock;

use unicode_normalization::char::{decompose_canonical, is_combining_mark};

use crate::values::letters::{TABULATED, is_letter, lower};

/// Vowels at the end of a syllable, with the tone mark on the first by the older habit (hòa, thúy), and on the second by the newer one (hoà, thuý).
/// With a consonant behind them there is one habit (hoàn).
const TONES: [[[char; 2]; 2]; 15] = [
    [['ò', 'a'], ['o', 'à']],
    [['ó', 'a'], ['o', 'á']],
    [['ỏ', 'a'], ['o', 'ả']],
    [['õ', 'a'], ['o', 'ã']],
    [['ọ', 'a'], ['o', 'ạ']],
    [['ò', 'e'], ['o', 'è']],
    [['ó', 'e'], ['o', 'é']],
    [['ỏ', 'e'], ['o', 'ẻ']],
    [['õ', 'e'], ['o', 'ẽ']],
    [['ọ', 'e'], ['o', 'ẹ']],
    [['ù', 'y'], ['u', 'ỳ']],
    [['ú', 'y'], ['u', 'ý']],
    [['ủ', 'y'], ['u', 'ỷ']],
    [['ũ', 'y'], ['u', 'ỹ']],
    [['ụ', 'y'], ['u', 'ỵ']],
];

const APOSTROPHES: [char; 2] = ['\'', '’'];

/// So many syllables of a name vary each by itself. More than two are rare, and each doubles what is looked up.
const VARYING_MAX: usize = 4;

/// The ways to write a name, the given one first; most names have one. Each syllable has its tone mark by either habit: a name may have come from
/// two offices. Beyond four such syllables all follow one habit. Takes and gives search keys.
pub(crate) fn spellings(key: &str) -> Vec<String> {
    let letters: Vec<char> = key.chars().collect();
    let varying = varying(&letters);
    let habits: Vec<u32> = if varying.len() <= VARYING_MAX {
        (0..1 << varying.len()).collect()
    } else {
        vec![u32::MIN, u32::MAX]
    };
    let mut spellings = vec![key.to_owned()];
    for newer in habits {
        for apostrophe in APOSTROPHES {
            let spelling = spelt(&letters, &varying, newer, apostrophe);
            if !spellings.contains(&spelling) {
                spellings.push(spelling);
            }
        }
    }
    spellings
}

/// Reduces a name to its lower-case letters and digits, without diacritics, spaces or punctuation.
#[must_use]
pub fn fold(text: &str) -> String {
    /// The result for each character that folds to exactly one.
    static FOLDED: LazyLock<Vec<Option<char>>> = LazyLock::new(|| {
        TABULATED
            .map(|sign| fold_by_decomposing(&sign.to_string()).parse().ok())
            .collect()
    });
    let table = &FOLDED[..];
    let mut folded = String::with_capacity(text.len());
    for sign in text.chars() {
        match table.get(sign as usize) {
            Some(Some(plain)) => folded.push(*plain),
            _ if sign.is_ascii() => {}
            _ => return fold_by_decomposing(text),
        }
    }
    folded
}

fn fold_by_decomposing(text: &str) -> String {
    let mut folded = String::with_capacity(text.len());
    for sign in text.chars() {
        decompose_canonical(sign, |part| match part {
            'Đ' | 'đ' | 'Ð' | 'ð' => folded.push('d'),
            '\u{300}'..='\u{36f}' => {}
            _ if part.is_ascii_alphanumeric() || is_letter(part) && !is_combining_mark(part) => {
                folded.push(lower(part))
            }
            _ => {}
        });
    }
    folded
}

/// What all spellings of a name have in common.
pub(crate) fn common(key: String) -> String {
    let mut previous = ' ';
    let is_uncommon = |sign: char| {
        let first = std::mem::replace(&mut previous, sign);
        let is_older_habit = !first.is_ascii()
            && matches!(sign, 'a' | 'e' | 'y')
            && TONES.iter().any(|[older, _]| *older == [first, sign]);
        is_older_habit || sign == APOSTROPHES[1]
    };
    if !key.chars().any(is_uncommon) {
        return key;
    }
    let letters: Vec<char> = key.chars().collect();
    spelt(&letters, &varying(&letters), u32::MAX, APOSTROPHES[0])
}

/// Where two vowels can have their tone mark on either, and both ways.
fn varying(letters: &[char]) -> Vec<(usize, &'static [[char; 2]; 2])> {
    let ends = |at: usize| letters.get(at + 2).is_none_or(|next| !is_letter(*next));
    let pairs = letters.windows(2).enumerate();
    let pairs = pairs.filter(|(at, _)| ends(*at));
    pairs
        .filter_map(|(at, vowels)| {
            let ways = TONES
                .iter()
                .find(|ways| ways.iter().any(|one| one == vowels))?;
            Some((at, ways))
        })
        .collect()
}

/// By the newer habit in those varying syllables whose bits are set, and with this apostrophe.
fn spelt(
    letters: &[char],
    varying: &[(usize, &[[char; 2]; 2])],
    newer: u32,
    apostrophe: char,
) -> String {
    let mut spelling = letters.to_vec();
    for letter in &mut spelling {
        if APOSTROPHES.contains(letter) {
            *letter = apostrophe;
        }
    }
    for (nth, (at, ways)) in varying.iter().enumerate() {
        let is_newer = newer >> nth.min(31) & 1 == 1;
        spelling[*at..at + 2].copy_from_slice(&ways[usize::from(is_newer)]);
    }
    spelling.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_syllable_is_tried_by_either_habit() {
        let thuy_hoa = ["lê thúy hòa", "lê thuý hòa", "lê thúy hoà", "lê thuý hoà"];
        assert_eq!(spellings(thuy_hoa[0]), thuy_hoa);
        for one in thuy_hoa {
            let mut all = spellings(one);
            assert_eq!(all[0], one, "as written goes first");
            all.sort();
            let mut expected = thuy_hoa;
            expected.sort();
            assert_eq!(all, expected);
        }
        let long = "hòa thúy hòa thúy hoà";
        assert_eq!(
            spellings(long),
            [long, "hòa thúy hòa thúy hòa", "hoà thuý hoà thuý hoà"]
        );
        assert_eq!(
            spellings("h'hòe êban"),
            ["h'hòe êban", "h’hòe êban", "h'hoè êban", "h’hoè êban"]
        );
        assert_eq!(common("h’thủy-hòa".into()), common("h'thuỷ-hoà".into()));
    }

    #[test]
    fn the_fast_paths_change_no_result() {
        for sign in '\0'..'\u{2100}' {
            for next in ['a', 'e', 'y', 'à', 'n'] {
                let letters = ['Đ', ' ', sign, next];
                let text = String::from_iter(letters);
                assert_eq!(fold(&text), fold_by_decomposing(&text));
                assert_eq!(
                    common(text),
                    spelt(&letters, &varying(&letters), u32::MAX, '\'')
                );
            }
        }
    }

    #[test]
    fn other_names_have_one_spelling() {
        for name in [
            "nguyễn văn an",
            "hoàng khoa",
            "trần thuỳnh",
            "đỗ duy",
            "siu",
        ] {
            assert_eq!(spellings(name), [name], "{name}");
        }
    }
}
