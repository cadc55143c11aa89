//! The Vietnamese headings of an exported resident list. An export writes them for clerks, and an
//! import reads each exactly as it reads the key.

use unicode_normalization::UnicodeNormalization as _;

/// Each column's key and heading. Where an import already knows a name, the heading is that name.
/// A street's heading is not one of those, because lists put whole addresses under them.
#[rustfmt::skip]
pub const HEADINGS: [(&str, &str); 48] = [
    ("household_number", "Số hộ"),
    ("household_relation", "Quan hệ với chủ hộ"),
    ("household_relation_text", "Quan hệ khác với chủ hộ (ghi rõ)"),
    ("family_name", "Họ"),
    ("middle_name", "Chữ đệm"),
    ("given_name", "Tên"),
    ("other_name", "Tên gọi khác"),
    ("birth_date", "Ngày sinh"),
    ("sex", "Giới tính"),
    ("pin", "Số định danh cá nhân"),
    ("cmnd", "Số CMND"),
    ("mobile", "Số điện thoại"),
    ("ethnicity", "Dân tộc"),
    ("religion", "Tôn giáo"),
    ("nationalities", "Quốc tịch"),
    ("marital_status", "Tình trạng hôn nhân"),
    ("permanent_detail", "Số nhà, đường, thôn nơi thường trú"),
    ("permanent_ward", "Mã xã thường trú"),
    ("permanent_ward_name", "Tên xã thường trú (theo hồ sơ)"),
    ("permanent_district", "Mã huyện thường trú"),
    ("permanent_district_name", "Tên huyện thường trú (theo hồ sơ)"),
    ("permanent_province", "Mã tỉnh thường trú"),
    ("permanent_province_name", "Tên tỉnh thường trú (theo hồ sơ)"),
    ("permanent_country", "Quốc gia thường trú"),
    ("permanent_today", "Xã, tỉnh thường trú hiện nay"),
    ("birth_registration_detail", "Số nhà, đường, thôn nơi khai sinh"),
    ("birth_registration_ward", "Mã xã khai sinh"),
    ("birth_registration_ward_name", "Tên xã khai sinh (theo hồ sơ)"),
    ("birth_registration_district", "Mã huyện khai sinh"),
    ("birth_registration_district_name", "Tên huyện khai sinh (theo hồ sơ)"),
    ("birth_registration_province", "Mã tỉnh khai sinh"),
    ("birth_registration_province_name", "Tên tỉnh khai sinh (theo hồ sơ)"),
    ("birth_registration_country", "Quốc gia khai sinh"),
    ("father_full_name", "Họ và tên cha"),
    ("father_pin", "Số định danh cha"),
    ("mother_full_name", "Họ và tên mẹ"),
    ("mother_pin", "Số định danh mẹ"),
    ("spouse_full_name", "Họ và tên vợ/chồng"),
    ("spouse_pin", "Số định danh vợ/chồng"),
    ("head_full_name", "Họ và tên chủ hộ"),
    ("head_pin", "Số định danh chủ hộ"),
    ("death_kind", "Tình trạng chết, mất tích"),
    ("death_date", "Ngày chết, mất tích"),
    ("form_number", "Số phiếu"),
    ("office", "Mã đơn vị"),
    ("office_area_name", "Địa bàn của đơn vị"),
    ("inferred", "Thông tin suy ra (không sửa)"),
    ("record_version", "Phiên bản hồ sơ (không sửa)"),
];

/// The heading of a key, or the key if it has none.
#[must_use]
pub fn heading_of(key: &str) -> &str {
    let found = HEADINGS.iter().find(|(known, _)| *known == key);
    found.map_or(key, |(_, heading)| heading)
}

/// The key of a heading, in any case or normal form. Any other name is returned unchanged.
#[must_use]
pub fn key_of(name: &str) -> &str {
    fn folded(text: &str) -> impl Iterator<Item = char> {
        text.nfc().flat_map(char::to_lowercase)
    }
    let mut headings = HEADINGS.iter();
    let found = headings.find(|(_, heading)| folded(heading).eq(folded(name)));
    found.map_or(name, |(key, _)| key)
}

#[test]
fn a_heading_is_known_in_capitals_and_decomposed() {
    for (key, heading) in HEADINGS {
        assert_eq!(
            key_of(&String::from_iter(heading.to_uppercase().nfd())),
            key
        );
    }
}
