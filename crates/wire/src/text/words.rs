//! Values from fixed lists, in English or Vietnamese.

use super::{is_one_of, same_words};
use crate::v1;
use banyan_domain::values::{FaultReason, reasons};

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

/// Everyday words, and the relations of Circulars 55/2021 and 66/2023 of the Ministry of Public
/// Security. A relation is `other` if no value says exactly the same: "cháu" is a grandchild, a
/// nephew or a niece.
const EVERYDAY: &[(&str, &str)] = &[
    ("male", "trai"),
    ("female", "gái"),
    (
        "never_married",
        "độc thân|chưa vợ|chưa chồng|chưa có vợ|chưa có chồng|chưa lập gia đình|chưa có gia đình|\
         single",
    ),
    (
        "married",
        "kết hôn|có vợ|có chồng|đã có vợ|đã có chồng|có gia đình|đã có gia đình|đã lập gia đình|\
         tái hôn|ly thân",
    ),
    (
        "divorced_or_widowed",
        "li hôn|ly dị|đã ly dị|góa vợ|góa chồng|góa bụa|ly hôn/góa|divorced|widowed",
    ),
    ("head", "chủ hộ gia đình|ch"),
    ("spouse", "vợ/chồng|wife|husband"),
    // An export writes these where a record does not say which of the usual words applies.
    ("parent", "cha/mẹ"),
    ("grandparent", "ông/bà"),
    ("grandchild", "cháu nội/ngoại"),
    ("sibling", "anh/chị/em"),
    ("uncle_or_aunt", "bác/chú/cậu/cô/dì"),
    ("nephew_or_niece", "cháu (con của anh, chị, em)"),
    (
        "parent",
        "cha đẻ|bố đẻ|mẹ đẻ|cha ruột|bố ruột|mẹ ruột|ba ruột|má|tía|father|mother",
    ),
    ("child", "con ruột|son|daughter"),
    (
        "sibling",
        "anh trai|chị gái|em trai|em gái|anh, chị, em cùng cha khác mẹ|\
         anh, chị, em cùng mẹ khác cha|brother|sister",
    ),
    (
        "uncle_or_aunt",
        "bác ruột|chú ruột|cậu ruột|cô ruột|dì ruột",
    ),
    (
        "other",
        "cha vợ|mẹ vợ|cha chồng|mẹ chồng|cha nuôi|mẹ nuôi|cha dượng|mẹ kế|con dâu|con rể|\
         con nuôi|con riêng của vợ hoặc chồng|cháu ruột|anh rể|em rể|chị dâu|em dâu|cụ nội|\
         cụ ngoại|chắt ruột|ở nhờ|ở mượn|ở thuê|cùng ở nhờ|cùng ở mượn|anh chồng|anh họ|anh vợ|\
         bạn|cháu|cháu dâu|cháu họ|cháu rể|chắt|chít|chị chồng|chị họ|chị vợ|con chồng|con vợ|cụ|\
         đồng nghiệp - CA|đồng nghiệp - QĐ|em chồng|em họ|em vợ|người được chăm sóc|\
         người được nuôi dưỡng|người được trợ giúp|người mượn nhà|người ở nhờ|người thuê nhà|\
         nhân khẩu tập thể|thím|bố vợ|bố chồng|bố nuôi|bố dượng|dượng|mợ|con riêng|cháu trai|\
         cháu gái|giúp việc|người giúp việc|thành viên|thành viên hộ|thành viên khác|\
         con riêng của vợ|con riêng của chồng",
    ),
];

/// A Vietnamese word that [`word`] reads as this value.
#[must_use]
pub fn in_vietnamese(value: &str) -> Option<&'static str> {
    VIETNAMESE
        .iter()
        .find(|it| it.0 == value)?
        .1
        .split('|')
        .next()
}

/// The everyday words for relations that are stored as `other`.
pub fn other_relations() -> impl Iterator<Item = &'static str> {
    let rows = EVERYDAY.iter().filter(|(value, _)| *value == "other");
    rows.flat_map(|(_, names)| names.split('|'))
}

/// Whether [`word`] knows this text only as an everyday word. Release 0.2 knew none of them.
#[must_use]
pub fn is_everyday_word(text: &str) -> bool {
    let has = |list: &[(&str, &str)]| list.iter().any(|(_, names)| is_one_of(text, names));
    has(EVERYDAY) && !has(VIETNAMESE)
}

/// Returns the protocol number of one of `words`, or of its Vietnamese translation.
///
/// # Errors
/// A reason that lists the choices.
pub fn word(text: &str, words: &[(&str, i32)]) -> Result<i32, FaultReason> {
    if let Some((_, number)) = words.iter().find(|(known, _)| *known == text) {
        return Ok(*number);
    }
    let text = text.trim();
    // "Ba" is a father or an unaccented "bà", and the sign of "O-" is not punctuation.
    let is_unclear = text.eq_ignore_ascii_case("ba") || text.contains('-') && text.len() <= 5;
    let translated = VIETNAMESE
        .iter()
        .chain(EVERYDAY)
        .filter(|(english, _)| words.iter().any(|(known, _)| known == english))
        .find(|(_, names)| is_one_of(text, names));
    let english = translated.map_or(text, |(english, _)| english);
    match words.iter().find(|(known, _)| same_words(english, known)) {
        Some((_, number)) if !is_unclear => Ok(*number),
        _ => {
            let known: Vec<&str> = words.iter().map(|(known, _)| *known).collect();
            Err(reasons::ONE_OF.with(&[&known.join(", ")]))
        }
    }
}
