//! Text typed for the fonts of TCVN3 and VNI, which show Latin-1 characters as Vietnamese letters.

use std::collections::HashMap;
use std::sync::LazyLock;

use crate::reasons;
use banyan_domain::values::FaultReason;
use unicode_normalization::UnicodeNormalization as _;

/// Each word is the stored characters followed by the letter shown. UniKey and Bamboo agree on both
/// tables.
const TCVN3: &str = "¡Ă ¢Â £Ê ¤Ô ¥Ơ ¦Ư §Đ ¨ă ©â ªê «ô ¬ơ \u{ad}ư ®đ µà ¶ả ·ã ¸á ¹ạ »ằ ¼ẳ ½ẵ ¾ắ Æặ Çầ Èẩ Éẫ Êấ Ëậ Ìè \
    Îẻ Ïẽ Ðé Ñẹ Òề Óể Ôễ Õế Öệ ×ì Øỉ Üĩ Ýí Þị ßò áỏ âõ ãó äọ åồ æổ çỗ èố éộ êờ ëở ìỡ íớ îợ ïù \
    ñủ òũ óú ôụ õừ öử ÷ữ øứ ùự úỳ ûỷ üỹ ýý þỵ";
const VNI: &str = "AÀẦ AÁẤ AÂÂ AÃẪ AÄẬ AÅẨ AÈẰ AÉẮ AÊĂ AËẶ AÏẠ AÕÃ AØÀ AÙÁ AÚẲ AÛẢ AÜẴ EÀỀ EÁẾ EÂÊ EÃỄ EÄỆ \
    EÅỂ EÏẸ EÕẼ EØÈ EÙÉ EÛẺ OÀỒ OÁỐ OÂÔ OÃỖ OÄỘ OÅỔ OÏỌ OÕÕ OØÒ OÙÓ OÛỎ UÏỤ UÕŨ UØÙ UÙÚ UÛỦ \
    YÕỸ YØỲ YÙÝ YÛỶ aàầ aáấ aââ aãẫ aäậ aåẩ aèằ aéắ aêă aëặ aïạ aõã aøà aùá aúẳ aûả aüẵ eàề \
    eáế eâê eãễ eäệ eåể eïẹ eõẽ eøè eùé eûẻ oàồ oáố oâô oãỗ oäộ oåổ oïọ oõõ oøò oùó oûỏ uïụ \
    uõũ uøù uùú uûủ yõỹ yøỳ yùý yûỷ ÔÏỢ ÔÕỠ ÔØỜ ÔÙỚ ÔÛỞ ÖÏỰ ÖÕỮ ÖØỪ ÖÙỨ ÖÛỬ ôïợ ôõỡ ôøờ ôùớ \
    ôûở öïự öõữ öøừ öùứ öûử ÆỈ ÌÌ ÍÍ ÎỴ ÑĐ ÒỊ ÓĨ ÔƠ ÖƯ æỉ ìì íí îỵ ñđ òị óĩ ôơ öư";

const ONSETS: &str = "|b|c|ch|d|đ|g|gh|gi|h|k|kh|l|m|n|ng|ngh|nh|p|ph|qu|r|s|t|th|tr|v|x";
const VOWELS: &str = "a|ă|â|e|ê|i|o|ô|ơ|u|ư|y|ai|ao|au|ay|âu|ây|eo|êu|ia|iê|iu|oa|oă|oe|oi|oo|ôi|\
    ơi|ua|uâ|uê|ui|uô|uơ|uy|ưa|ưi|ươ|ưu|yê|iêu|oai|oay|oeo|uây|uôi|uya|uyê|uyu|ươi|ươu|yêu";
const CODAS: &str = "|c|ch|k|m|n|ng|nh|p|t";
const TONES: [char; 5] = ['\u{300}', '\u{301}', '\u{303}', '\u{309}', '\u{323}'];

type Letters = HashMap<&'static str, char>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Font {
    Tcvn3,
    Vni,
}

impl Font {
    pub(crate) const ALL: [Self; 2] = [Self::Tcvn3, Self::Vni];

    pub(crate) fn of_label(label: &str) -> Option<Self> {
        match label.trim().to_ascii_lowercase().as_str() {
            "tcvn3" | "abc" => Some(Self::Tcvn3),
            "vni" => Some(Self::Vni),
            _ => None,
        }
    }

    /// The font in which a text is Vietnamese, if it is not Vietnamese as it stands.
    pub(crate) fn detect(text: &str) -> Option<Self> {
        // A symbol on its own, as in "5×20", is no evidence.
        let is_foreign = |word: &str| {
            word.contains(|sign: char| sign.is_ascii_alphabetic()) && !is_vietnamese(word)
        };
        if !may_be_legacy(text) || !text.split_whitespace().any(is_foreign) {
            return None;
        }
        Self::ALL
            .into_iter()
            .find(|font| is_vietnamese(&font.convert(text)))
    }

    pub(crate) fn advice(self) -> FaultReason {
        match self {
            Self::Tcvn3 => reasons::TCVN3,
            Self::Vni => reasons::VNI,
        }
    }

    /// Converts a cell, or returns `None` if it is Unicode already. "Vò" is Vietnamese with and
    /// without conversion, so it is refused in a row that `has_unicode`.
    pub(crate) fn read(self, text: &str, has_unicode: bool) -> Result<Option<String>, FaultReason> {
        if !may_be_legacy(text) {
            return Ok(None);
        }
        let converted = self.convert(text);
        match (is_vietnamese(text), is_vietnamese(&converted)) {
            (true, _) if converted == text => Ok(None),
            (true, false) => Ok(None),
            (true, true) if has_unicode => Err(reasons::MIXED_FONTS),
            (false, false) => match Self::detect(text) {
                Some(other) => Err(other.advice()),
                None => Ok((converted != text).then_some(converted)),
            },
            _ => Ok(Some(converted)),
        }
    }

    pub(crate) fn convert(self, text: &str) -> String {
        static LETTERS: LazyLock<[Letters; 2]> = LazyLock::new(|| {
            let entry = |word: &'static str| {
                let (at, letter) = word.char_indices().next_back()?;
                Some((&word[..at], letter))
            };
            [TCVN3, VNI].map(|table| table.split(' ').filter_map(entry).collect())
        });
        let (mut converted, mut rest) = (String::new(), text);
        while let Some(first) = rest.chars().next() {
            let found = [2, 1].into_iter().find_map(|count| {
                let length: usize = rest.chars().take(count).map(char::len_utf8).sum();
                Some((length, *LETTERS[self as usize].get(&rest[..length])?))
            });
            let (length, letter) = found.unwrap_or((first.len_utf8(), first));
            converted.push(letter);
            rest = &rest[length..];
        }
        match self {
            Self::Tcvn3 => restore_capitals(&converted),
            Self::Vni => converted,
        }
    }
}

/// TCVN3 has no capitals with a tone mark; a second font draws the small letters as capitals.
fn restore_capitals(text: &str) -> String {
    let capitals = text.chars().filter(|sign| sign.is_uppercase()).count();
    let words = text.split(' ');
    let is_small = |sign: char| sign.is_ascii_lowercase();
    if capitals > words.clone().count() && !text.contains(is_small) {
        return text.to_uppercase();
    }
    if words.clone().any(|word| word.starts_with(is_small)) {
        return text.to_owned();
    }
    let capitalise = |word: &str| {
        let mut signs = word.chars();
        let first = signs.next().into_iter().flat_map(char::to_uppercase);
        String::from_iter(first.chain(signs))
    };
    Vec::from_iter(words.map(capitalise)).join(" ")
}

/// Whether a text has a letter that neither font can store.
pub(crate) fn has_unicode(text: &str) -> bool {
    text.chars().any(|sign| matches!(sign, 'Ā'..='\u{1fff}'))
}

fn may_be_legacy(text: &str) -> bool {
    !text.is_ascii() && !has_unicode(text)
}

/// Whether every word that is not ASCII is spelt like a Vietnamese syllable.
fn is_vietnamese(text: &str) -> bool {
    text.split(|sign: char| {
        sign.is_whitespace() || sign.is_ascii() && !sign.is_ascii_alphabetic() || sign > '\u{1fff}'
    })
    .all(|word| word.is_ascii() || is_syllable(word))
}

fn is_syllable(word: &str) -> bool {
    // Ð is a frequent substitute for Đ.
    let small = word.to_lowercase().replace('ð', "đ");
    let plain: String = small
        .nfd()
        .filter(|sign| !TONES.contains(sign))
        .nfc()
        .collect();
    let mut rhymes = ONSETS
        .split('|')
        .filter_map(|onset| plain.strip_prefix(onset));
    let has_inner_capital = word
        .chars()
        .zip(word.chars().skip(1))
        .any(|(one, next)| one.is_lowercase() && next.is_uppercase());
    !has_inner_capital
        && small.nfd().filter(|sign| TONES.contains(sign)).count() <= 1
        && rhymes.any(|rhyme| {
            let mut vowels = CODAS.split('|').filter_map(|coda| rhyme.strip_suffix(coda));
            vowels.any(|vowel| VOWELS.split('|').any(|known| known == vowel))
        })
}

#[cfg(test)]
mod tests {
    use banyan_domain::Units;

    use super::*;

    #[test]
    fn every_ward_name_is_converted_back_and_none_is_taken_for_legacy_text() {
        let units = Units::first_list();
        for name in units.all().step_by(7).filter_map(|unit| units.name(unit)) {
            assert_eq!(Font::detect(name), None, "{name}");
            let name = name.to_lowercase();
            for (font, table) in Font::ALL.into_iter().zip([TCVN3, VNI]) {
                let store = |sign| {
                    let found = table.split(' ').find_map(|word| word.strip_suffix(sign));
                    found.map_or(String::from(sign), str::to_owned)
                };
                let stored: String = name.chars().map(store).collect();
                assert_eq!(font.convert(&stored).to_lowercase(), name);
            }
        }
    }

    #[test]
    fn capitals_foreign_names_and_mixed_rows() {
        assert_eq!(Font::Tcvn3.convert("NGUYÔN THÞ ¸NH"), "NGUYỄN THỊ ÁNH");
        assert_eq!(Font::Tcvn3.convert("Lª ThÞ ¸nh"), "Lê Thị Ánh");
        for name in [
            "Raúl Muñoz",
            "Björn Höök",
            "João Leão",
            "Loïc Noël",
            "Ðinh Khuê",
            "Lô 5×20",
        ] {
            assert_eq!(Font::detect(name), None, "{name}");
        }
        assert_eq!(Font::Tcvn3.read("Vò", false), Ok(Some("Vũ".into())));
        assert!(Font::Tcvn3.read("Vò", true).is_err());
    }
}
