//! Values from fixed lists, in English or Vietnamese.

use super::{is_digits, same_words};
use crate::v1;

/// Sexes and their protocol numbers.
pub const SEXES: [(&str, i32); 3] = [
    ("male", v1::Sex::Male as i32),
    ("female", v1::Sex::Female as i32),
    ("unknown", v1::Sex::Unknown as i32),
];

/// Marital statuses and their protocol numbers.
pub const MARITAL_STATUSES: [(&str, i32); 3] = [
    ("never_married", v1::MaritalStatus::NeverMarried as i32),
    ("married", v1::MaritalStatus::Married as i32),
    (
        "divorced_or_widowed",
        v1::MaritalStatus::DivorcedOrWidowed as i32,
    ),
];

/// Blood groups and their protocol numbers.
pub const BLOOD_GROUPS: [(&str, i32); 4] = [
    ("A", v1::BloodGroup::A as i32),
    ("B", v1::BloodGroup::B as i32),
    ("AB", v1::BloodGroup::Ab as i32),
    ("O", v1::BloodGroup::O as i32),
];

/// Relations and their protocol numbers.
pub const RELATIONS: [(&str, i32); 13] = [
    ("head", v1::Relation::Head as i32),
    ("spouse", v1::Relation::Spouse as i32),
    ("parent", v1::Relation::Parent as i32),
    ("child", v1::Relation::Child as i32),
    ("grandparent", v1::Relation::Grandparent as i32),
    ("grandchild", v1::Relation::Grandchild as i32),
    ("sibling", v1::Relation::Sibling as i32),
    ("uncle_or_aunt", v1::Relation::UncleOrAunt as i32),
    ("nephew_or_niece", v1::Relation::NephewOrNiece as i32),
    ("guardian", v1::Relation::Guardian as i32),
    ("ward", v1::Relation::Ward as i32),
    ("co_tenant", v1::Relation::CoTenant as i32),
    ("other", v1::Relation::Other as i32),
];

/// Death kinds and their protocol numbers.
pub const DEATH_KINDS: [(&str, i32); 2] = [
    ("deceased", v1::DeathKind::Deceased as i32),
    ("missing", v1::DeathKind::Missing as i32),
];

/// "Cháu" alone is absent because it means both grandchild and nephew or niece.
const VIETNAMESE: &[(&str, &str)] = &[
    ("male", "nam"),
    ("female", "nữ"),
    ("unknown", "không rõ|chưa có thông tin"),
    ("never_married", "chưa kết hôn"),
    ("married", "đã kết hôn|đang có vợ|đang có chồng"),
    ("divorced_or_widowed", "ly hôn|đã ly hôn|góa"),
    ("head", "chủ hộ"),
    ("spouse", "vợ|chồng"),
    ("parent", "cha|bố|mẹ"),
    ("child", "con|con đẻ|con trai|con gái"),
    ("grandparent", "ông|bà|ông nội|bà nội|ông ngoại|bà ngoại"),
    ("grandchild", "cháu nội|cháu ngoại"),
    ("sibling", "anh|chị|em|anh ruột|chị ruột|em ruột"),
    ("uncle_or_aunt", "bác|chú|cậu|cô|dì"),
    ("guardian", "người giám hộ"),
    ("ward", "người được giám hộ"),
    ("co_tenant", "cùng ở thuê"),
    ("other", "khác"),
    ("deceased", "chết|đã chết"),
    ("missing", "mất tích"),
];

/// Returns the protocol number of one of `words`, or of its Vietnamese translation.
///
/// # Errors
/// A message that lists the choices.
pub fn word(text: &str, words: &[(&str, i32)]) -> Result<i32, String> {
    if let Some((_, number)) = words.iter().find(|(known, _)| *known == text) {
        return Ok(*number);
    }
    let text = text.trim();
    // "Ba" is a father or an unaccented "bà", and the sign of "O-" is not punctuation.
    let is_unclear = text.eq_ignore_ascii_case("ba") || text.contains('-') && text.len() <= 5;
    let translated = VIETNAMESE
        .iter()
        .find(|(_, names)| super::is_one_of(text, names));
    let english = translated.map_or(text, |(english, _)| english);
    match words.iter().find(|(known, _)| same_words(english, known)) {
        Some((_, number)) if !is_unclear => Ok(*number),
        _ => {
            let known: Vec<&str> = words.iter().map(|(known, _)| *known).collect();
            Err(format!("must be one of {}", known.join(", ")))
        }
    }
}

/// Names for consecutive two-digit codes. Codes without a name are still valid.
#[derive(Debug)]
pub struct CodeList {
    first: u8,
    names: &'static [&'static str],
}

/// The first 20 groups of the General Statistics Office's list (gso.gov.vn, document 15172). Lists
/// with another numbering exist, so further names must come from that document.
pub const ETHNICITIES: CodeList = CodeList {
    first: 1,
    names: &[
        "Kinh",
        "Tày",
        "Thái",
        "Mường",
        "Khmer",
        "Hoa",
        "Nùng",
        "Mông",
        "Dao",
        "Gia Rai",
        "Ê Đê",
        "Ba Na",
        "Sán Chay",
        "Chăm",
        "Cơ Ho",
        "Xơ Đăng",
        "Sán Dìu",
        "Hrê",
        "Raglay",
        "Mnông",
    ],
};

/// The protocol defines 00. Code 01 has not been checked against QCVN 109:2017/BTTTT annex G.
pub const RELIGIONS: CodeList = CodeList {
    first: 0,
    names: &["Không", "Phật giáo"],
};

impl CodeList {
    /// Codes and their names.
    pub fn entries(&self) -> impl Iterator<Item = (String, &'static str)> {
        (self.first..)
            .zip(self.names)
            .map(|(code, name)| (format!("{code:02}"), *name))
    }

    /// Formats a code with its name, if it has one: `01 (Kinh)`.
    #[must_use]
    pub fn describe(&self, code: &str) -> String {
        let entry = self.entries().find(|(known, _)| known == code);
        entry.map_or_else(|| code.to_owned(), |(_, name)| format!("{code} ({name})"))
    }

    /// Returns the code for a name or a number.
    ///
    /// # Errors
    /// The name is not in the list.
    pub fn code(&self, text: &str) -> Result<String, &'static str> {
        let text = text.trim();
        if is_digits(text) {
            return Ok(format!("{text:0>2}"));
        }
        let entry = self.entries().find(|(_, name)| same_words(text, name));
        entry.map(|(code, _)| code).ok_or("must be a code of two digits, or a name listed by `banyan explain ethnicity` or `religion`")
    }
}
