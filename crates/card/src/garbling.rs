//! Signs that a scanner damaged the Vietnamese letters of a QR code.
//!
//! These functions see only the scanned text. Matching a damaged name against the record would let
//! a caller guess the name letter by letter.

/// What Windows-1252 shows for the bytes from 0x80 to 0x9f.
const WINDOWS_SIGNS: &str = "€‚ƒ„…†‡ˆ‰Š‹ŒŽ‘’“”•–—˜™š›œžŸ";
/// The kinds of units in an address, without their diacritics or without the letters that had any.
const DAMAGED_UNITS: [&str; 8] = [
    "xa ",
    "x ",
    "phuong ",
    "phng ",
    "tinh ",
    "tnh ",
    "thanh pho ",
    "thnh ph ",
];

/// Whether a text has replacement marks, or is UTF-8 that was read in another encoding.
#[must_use]
pub fn has_garbled_letters(text: &str) -> bool {
    let is_mark = |it: char| matches!(it, '?' | '\u{1a}' | '\u{fffd}' | '\u{2500}'..='\u{259f}');
    text.contains(is_mark)
        || text
            .chars()
            .zip(text.chars().skip(1))
            .any(|pair| match pair {
                ('á', 'º' | '»') => true,
                ('Ã' | 'Ă' | 'Ä' | 'Å' | 'Æ', next) => {
                    ('\u{80}'..='\u{bf}').contains(&next) || WINDOWS_SIGNS.contains(next)
                }
                _ => false,
            })
}

/// Whether a name has Chinese characters, or is ASCII and has a word without a vowel. Some real
/// names do, such as `H Hen`, so this only explains why a name does not match.
#[must_use]
pub fn may_have_lost_letters(name: &str) -> bool {
    let is_vowel = |it: char| "aeiouyAEIOUY".contains(it);
    name.contains(is_han)
        || name.is_ascii() && name.split_whitespace().any(|it| !it.contains(is_vowel))
}

fn is_han(letter: char) -> bool {
    matches!(letter, '\u{4e00}'..='\u{9fff}')
}

/// Whether a QR string is too damaged to be checked.
#[must_use]
pub fn is_garbled_qr(text: &str) -> bool {
    let fields = Vec::from_iter(text.split('|'));
    // Read as GBK, letters become Chinese characters, which can swallow the next separator.
    let has_han = |field: &&str| field.contains(is_han);
    if fields.iter().skip(2).take(3).any(has_han)
        || fields.iter().skip(2).any(has_han) && crate::scan::parse(text).is_err()
    {
        return true;
    }
    let [_, _, name, _, sex, residence, ..] = fields[..] else {
        return false;
    };
    let address = residence.to_lowercase().replace('?', "");
    let is_damaged = |part: &str| DAMAGED_UNITS.iter().any(|it| part.trim().starts_with(*it));
    has_garbled_letters(name)
        || has_garbled_letters(sex)
        || matches!(sex.trim().to_lowercase().as_str(), "n" | "nu")
        || name.is_ascii() && address.is_ascii() && address.split(',').any(is_damaged)
}

#[cfg(test)]
mod tests {
    use rand::{SeedableRng as _, rngs::StdRng, seq::IndexedRandom as _};
    use unicode_normalization::UnicodeNormalization as _;

    use super::*;

    #[test]
    fn a_code_that_was_read_as_gbk_is_garbled() {
        assert!(may_have_lost_letters("L锚 H脿"));
        for fields in [
            "L锚 H脿|01011990|Nam|Long An|",
            "Phan Lan|01011990|N峄瘄Long An|",
            "Phan An|01011990|Nam|Hu岷縷",
        ] {
            for rest in ["", "||||"] {
                let text = format!("001090123456||{fields}29022024{rest}");
                assert!(is_garbled_qr(&text), "{text}");
            }
        }
    }

    #[test]
    fn damaged_codes_are_garbled_and_intact_ones_never_are() {
        let mut rng = StdRng::seed_from_u64(1);
        let mut pick = |list: &[&'static str]| *list.choose(&mut rng).unwrap();
        for _ in 0..500 {
            let qr = format!(
                "001090123456||{} {}|01011990|{}|{}|29022024",
                pick(&["Đỗ Thị", "Nguyễn Bá", "LÃ VĂN", "H'", "K", "Phan"]),
                pick(&["Hương", "Hà", "Ánh", "Đức", "Dũng", "Niê"]),
                pick(&["Nam", "Nữ", "X"]),
                pick(&["Xã Ví Dụ", "Xa La, Phường Hà Đông", "Tỉnh Nghệ An"]),
            );
            assert!(!is_garbled_qr(&qr), "{qr}");
            assert!(!is_garbled_qr(&qr.nfd().collect::<String>()), "{qr}");
            let replaced = |mark: &str| qr.replace(|it: char| !it.is_ascii(), mark);
            let stripped: String = qr.replace('Đ', "D").nfd().filter(char::is_ascii).collect();
            let latin: String = qr.bytes().map(char::from).collect();
            for text in [
                replaced("?"),
                replaced(""),
                replaced("\u{fffd}"),
                stripped,
                latin,
            ] {
                assert!(is_garbled_qr(&text), "{text}");
            }
        }
        assert!(!is_garbled_qr(
            "001090123456||H Hen|01011990|Nam|Long An|29022024"
        ));
        assert!(may_have_lost_letters("L Vn Mu") && !may_have_lost_letters("LE VAN GIA"));
    }
}
