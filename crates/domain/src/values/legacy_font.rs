//! Recognises Vietnamese text that was typed for a VNI or TCVN3 font and read as Unicode.
//!
//! VNI writes a vowel and then a Latin-1 letter as its marks (Hoøa for Hòa). TCVN3 replaces the
//! vowel with a Latin-1 capital or symbol (NguyÔn for Nguyễn). Both use Latin-1 only.

use super::letters::lower;

/// Sequences that are common in VNI but also occur in other languages, so two kinds are required.
const HINTS: [&str; 14] = [
    "aï", "eï", "oï", "aé", "aú", "aü", "aë", "eá", "eã", "eõ", "oõ", "ö", " ñ", " thò ",
];

pub(crate) fn is_legacy_font(text: &str) -> bool {
    if text.is_ascii() || text.chars().any(|sign| sign > 'ÿ') {
        return false;
    }
    if text.chars().zip(text.chars().skip(1)).any(is_legacy_pair) {
        return true;
    }
    let mut small = String::with_capacity(text.len() + 2);
    small.push(' ');
    small.extend(text.chars().map(lower));
    small.push(' ');
    // The texts are too short to repay the set-up of a substring search.
    let has = |part: &&str| {
        let mut windows = small.as_bytes().windows(part.len());
        windows.any(|it| it[1] == part.as_bytes()[1] && it == part.as_bytes())
    };
    ["aên", "aêm"].iter().any(has) || HINTS.into_iter().filter(has).count() >= 2
}

fn is_legacy_pair((first, second): (char, char)) -> bool {
    let vni = matches!(
        (lower(first), lower(second)),
        ('a' | 'e' | 'o' | 'u' | 'y' | 'ö' | 'ô', 'ø' | 'ù')
            | ('a' | 'e' | 'u' | 'y' | 'ö' | 'ô', 'û')
            | ('a' | 'e' | 'o', 'â' | 'ä' | 'å')
            | ('a', 'á' | 'à' | 'ã' | 'è' | 'õ')
            | ('e', 'à')
            | ('u' | 'y' | 'ö' | 'ô', 'õ' | 'ï')
            | ('ö', 'ô')
    );
    let tcvn3 = matches!(
        (first, second),
        ('a'..='z', 'À'..='Þ') | ('A'..='Z' | 'a'..='z', 'µ' | '¨' | '©' | '¬' | '¸' | '¹' | '¶' | 'ª')
    );
    vni || tcvn3
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn legacy_text_is_recognised_and_real_names_are_not() {
        let legacy = "Ñaäu Vaên Hoøa|Kieàu Thò Thuùy|Löõ Thò Meán|TRAÀN VAÊN AN|Phaïm Thò Lan|NguyÔn ThÞ Hoa|Lª Hoµng";
        for text in legacy.split('|') {
            assert!(is_legacy_font(text), "{text}");
        }
        let real = "Lê Hoàng Doãn|Lò Xuân Toán|Thò Mí Sính|LÊ THÚY HOÀ|Ðinh Khuê|Raúl Muñoz|Björn Höök|João Leão|Loïc Noël|Søren Åberg|Seán Ó Dálaigh";
        for text in real.split('|') {
            assert!(!is_legacy_font(text), "{text}");
        }
        let units = crate::Units::first_list();
        assert_eq!(
            units
                .all()
                .filter_map(|unit| units.name(unit))
                .find(|name| is_legacy_font(name)),
            None
        );
    }
}
