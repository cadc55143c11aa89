//! Normalisation of field values.

use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

/// Represents the stroke of đ, which Unicode does not decompose.
pub(crate) const STROKE: char = '\u{335}';

/// A value in the forms that comparisons use. It has no `Debug`, because it is personal data.
pub struct Term {
    /// Lower-case words without diacritics or punctuation, separated by single spaces.
    pub plain: Box<str>,
    /// The sorted diacritics of each word, separated by spaces. Hòa and Hoà have the same marks.
    pub marks: Box<str>,
}

impl Term {
    /// Normalises a value.
    #[must_use]
    pub fn new(value: &str) -> Self {
        let mut plain = String::with_capacity(value.len());
        let mut marks = Vec::new();
        let words = value.split(|sign: char| sign.is_whitespace() || "-.,/".contains(sign));
        for word in words.filter(|word| word.chars().any(is_base_character)) {
            if !plain.is_empty() {
                plain.push(' ');
                marks.push(' ');
            }
            let start = marks.len();
            for sign in word.nfd().flat_map(char::to_lowercase) {
                // Some keyboards type the Icelandic eth for đ.
                if matches!(sign, 'đ' | 'ð') {
                    plain.push('d');
                    marks.push(STROKE);
                } else if is_base_character(sign) {
                    plain.push(sign);
                } else if is_combining_mark(sign) {
                    marks.push(sign);
                }
            }
            marks[start..].sort_unstable();
        }
        Self {
            plain: plain.into(),
            marks: marks.into_iter().collect(),
        }
    }
}

fn is_base_character(sign: char) -> bool {
    sign.is_alphanumeric() && !is_combining_mark(sign)
}
