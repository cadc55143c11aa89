//! How a Vietnamese name sounds, whichever way a clerk has spelt or typed it.

use crate::syllable::is_syllable;
use crate::term::{STROKE, Term};

const CIRCUMFLEX: char = '\u{302}';
const BREVE: char = '\u{306}';
const HORN: char = '\u{31b}';
/// The keys of the five tones in the Telex input method. None of them can follow a vowel.
const TONE_KEYS: [(char, char); 5] = [
    ('s', '\u{301}'),
    ('f', '\u{300}'),
    ('r', '\u{309}'),
    ('x', '\u{303}'),
    ('j', '\u{323}'),
];
/// Onsets that northern speech or the spelling rules merge. The first match applies.
const ONSETS: [(&str, &str); 11] = [
    ("ngh", "ng"),
    ("ng", "ng"),
    ("nh", "nh"),
    ("n", "l"),
    ("tr", "ch"),
    ("x", "s"),
    ("gi", "d"),
    ("r", "d"),
    ("gh", "g"),
    ("kh", "kh"),
    ("k", "c"),
];
/// Codas that southern speech merges.
const CODAS: [(&str, &str); 2] = [("ng", "n"), ("c", "t")];
/// Southern and northern forms of one family name.
const REGIONAL: [(&str, &str); 3] = [("huynh", "hoang"), ("vo", "vu"), ("chau", "chu")];

/// A name without word breaks, with Telex keys applied and merged sounds spelt one way.
pub(crate) struct Sound {
    pub(crate) letters: Box<str>,
    /// The sorted diacritics of the whole name.
    marks: Box<str>,
}

impl Sound {
    pub(crate) fn of(name: &Term) -> Self {
        let (mut letters, mut marks) = (String::new(), Vec::new());
        let words = name.plain.split(' ').zip(name.marks.split(' '));
        for (index, (word, written)) in words.enumerate() {
            let (word, typed) = from_telex(word).unwrap_or_else(|| (word.to_owned(), Vec::new()));
            marks.extend(written.chars().chain(typed));
            // As given names, Huỳnh and Hoàng or Châu and Chu are two names.
            let regional = REGIONAL
                .iter()
                .find(|(south, _)| index == 0 && *south == word);
            let word = regional.map_or(&*word, |(_, north)| north);
            for syllable in syllables(word) {
                push_merged(&mut letters, syllable);
            }
            if index == 0 && word == "chu" {
                // Unlike the other pairs, Châu and Chu differ in a diacritic.
                marks.clear();
            }
        }
        marks.sort_unstable();
        Self {
            letters: letters.into(),
            marks: marks.into_iter().collect(),
        }
    }

    /// Whether both may be spellings of one name. Tones are heard, so they must not conflict.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        self.letters == other.letters
            && (self.marks == other.marks || self.marks.is_empty() || other.marks.is_empty())
    }
}

/// Splits two syllables that were run together.
fn syllables(word: &str) -> Vec<&str> {
    let mut halves = (1..word.len()).filter_map(|at| word.split_at_checked(at));
    let both = |(first, second): &(&str, &str)| is_syllable(first) && is_syllable(second);
    if is_syllable(word) {
        return vec![word];
    }
    // Most syllables begin with a consonant, so prefer the longest second half.
    halves
        .find(|halves| both(halves) && !halves.1.starts_with(is_vowel))
        .map_or_else(|| vec![word], |(first, second)| vec![first, second])
}

fn push_merged(letters: &mut String, syllable: &str) {
    let onset = ONSETS
        .iter()
        .find_map(|(from, to)| Some((*to, syllable.strip_prefix(from)?)));
    let (onset, rest) = onset.unwrap_or(("", syllable));
    let coda = CODAS
        .iter()
        .find_map(|(from, to)| Some((rest.strip_suffix(from)?, *to)));
    let (rest, coda) = coda.unwrap_or((rest, ""));
    // Mỹ and Mĩ or Quý and Quí sound alike, but Mây and Mai do not.
    let (rest, coda) = match rest.strip_suffix('y') {
        Some(start) if start == "qu" || !start.contains(is_vowel) => (start, "i"),
        _ => (rest, coda),
    };
    letters.extend([onset, rest, coda]);
}

/// Returns the letters and diacritics of a syllable that was typed with Telex switched off.
fn from_telex(word: &str) -> Option<(String, Vec<char>)> {
    let (mut letters, mut marks) = (String::new(), Vec::new());
    for key in word.chars() {
        let tone = TONE_KEYS.iter().find(|(tone_key, _)| *tone_key == key);
        match (key, tone) {
            (_, Some(&(_, tone))) if letters.contains(is_vowel) => marks.push(tone),
            ('d', _) if letters.starts_with('d') => marks.push(STROKE),
            ('a' | 'e' | 'o', _) if letters.contains(key) => marks.push(CIRCUMFLEX),
            // One key gives both horns of ươ.
            ('w', _) if letters.contains("uo") && !marks.contains(&HORN) => marks.extend([HORN; 2]),
            ('w', _) if letters.contains('a') && !letters.ends_with("ua") => marks.push(BREVE),
            ('w', _) if letters.contains(is_vowel) => marks.push(HORN),
            ('w', _) => {
                letters.push('u');
                marks.push(HORN);
            }
            _ => letters.push(key),
        }
    }
    (!marks.is_empty() && is_syllable(&letters)).then_some((letters, marks))
}

fn is_vowel(letter: char) -> bool {
    "aeiouy".contains(letter)
}
