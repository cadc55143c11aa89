//! The English and Vietnamese names that a header can use, and the columns they fill.

use std::collections::HashMap;
use std::sync::LazyLock;

use banyan_wire::text::key_of;

use super::{COLUMNS, Column};
use crate::values::{letters, same_words};

const IGNORED: &str = "STT|TT|số TT|số thứ tự|refusal|lý do từ chối|ignored|bỏ qua|nghề nghiệp";
const REMARK: &str = "remark|remarks|note|notes|ghi chú";
const HAMLET: &str = "thôn|xóm|thôn/xóm|xóm/thôn|ấp|thôn/ấp|thôn/bản|khối|khối/xóm|khu phố|\
    tổ dân phố|thôn/tổ dân phố|TDP";
/// The day, the month and the year of a date in three columns.
const DATE_PARTS: [(&str, &str); 3] = [("day", "ngày"), ("month", "tháng"), ("year", "năm")];
/// The last column of a workbook of refused rows.
pub(super) const REFUSAL: [&str; 3] = ["refusal", "Refusal", "Lý do từ chối"];
/// Follows the name of a header cell in the further columns over which it is merged.
pub(super) const CONTINUED: &str = " (continued)";

const SINGLE: &[(Column, &str)] = &[
    (Column::FormNumber, "số phiếu|mã phiếu"),
    (Column::Office, "đơn vị|mã đơn vị|cơ quan"),
    (Column::Issued, "ngày lập|ngày lập phiếu|ngày khai"),
    (Column::Pin, PIN),
    (Column::Cmnd, CMND),
    (Column::FamilyName, "họ"),
    (Column::MiddleName, "tên đệm|chữ đệm"),
    (Column::GivenName, "tên"),
    (Column::BirthDate, BIRTH_DATE),
    (Column::Sex, "giới tính|gender"),
    (Column::Ethnicity, "dân tộc"),
    (Column::Religion, "tôn giáo"),
    (Column::Nationalities, "quốc tịch|nationality"),
    (Column::MaritalStatus, "tình trạng hôn nhân|hôn nhân"),
    (Column::BloodGroup, "nhóm máu"),
    (
        Column::HouseholdNumber,
        "số hộ khẩu|số sổ hộ khẩu|mã hộ|số hộ|hộ số",
    ),
    (
        Column::HouseholdRelation,
        "quan hệ với chủ hộ|quan hệ chủ hộ|quan hệ",
    ),
    (Column::TemporaryFrom, "tạm trú từ ngày"),
    (Column::TemporaryUntil, "tạm trú đến ngày"),
    (Column::AbsenceFrom, "tạm vắng từ ngày"),
    (Column::AbsenceUntil, "tạm vắng đến ngày"),
    (Column::DeathDate, "ngày chết|ngày mất"),
    (Column::PermanentDetail, "địa chỉ|địa chỉ cư trú|address"),
    (Column::OtherName, "tên gọi khác"),
    (Column::Mobile, "số điện thoại|điện thoại|SĐT"),
    (Column::Email, "thư điện tử"),
];
const FULL_NAME: &str = "họ và tên|họ tên|họ, chữ đệm và tên";
const BIRTH_DATE: &str = "ngày sinh|năm sinh|ngày tháng năm sinh|date of birth";
const PIN: &str = "số căn cước|số định danh|số định danh cá nhân|số ĐDCN|CCCD|số CCCD|\
    số căn cước công dân|căn cước công dân|căn cước|số thẻ căn cước|mã định danh|\
    mã định danh cá nhân|mã số định danh|số CCCD/ĐDCN|số căn cước/số định danh cá nhân";
const CMND: &str = "CMND|số CMND";
const PIN_OR_CMND: &str = "CMND/CCCD|số CMND/CCCD|CCCD/CMND|số CCCD/CMND|số CMND/số CCCD|\
    số CMND/căn cước|số CMND/căn cước công dân|số CMND/ĐDCN|số ĐDCN/CMND|số định danh cá nhân/CMND";

/// A place's column is named by a part and a place, as in "mã tỉnh khai sinh".
const PLACE_PARTS: [&str; 5] = [
    "tỉnh|mã tỉnh|tỉnh/thành phố|tỉnh/TP",
    "huyện|mã huyện|quận/huyện",
    "xã|mã xã|phường/xã|xã/phường",
    "địa chỉ|thôn|xóm|thôn/xóm|số nhà",
    "quốc gia",
];
const PLACES: &[(Column, &str)] = &[
    (
        Column::BirthRegistrationProvince,
        "khai sinh|đăng ký khai sinh|nơi đăng ký khai sinh|nơi khai sinh",
    ),
    (Column::NativeProvince, "quê quán|nguyên quán"),
    (
        Column::PermanentProvince,
        "thường trú|nơi thường trú|hộ khẩu thường trú|nơi đăng ký thường trú|HKTT|\
         nơi cư trú|nơi cư trú thường trú",
    ),
    (
        Column::TemporaryProvince,
        "tạm trú|nơi tạm trú|nơi cư trú tạm trú",
    ),
    (Column::AbsenceProvince, "tạm vắng"),
    (
        Column::CurrentProvince,
        "hiện tại|nơi ở hiện tại|chỗ ở hiện nay|nơi ở hiện nay|chỗ ở hiện tại",
    ),
    (Column::DeathProvince, "nơi chết"),
    (Column::BirthProvince, "nơi sinh"),
];
const RELATIVES: &[(Column, &str)] = &[
    (Column::FatherFamilyName, "cha|bố"),
    (Column::MotherFamilyName, "mẹ"),
    (Column::SpouseFamilyName, "vợ/chồng"),
    (Column::RepresentativeFamilyName, "người đại diện"),
    (Column::HeadFamilyName, "chủ hộ"),
];

/// Every name with its target, by the name's letters.
static NAMES: LazyLock<HashMap<String, Vec<(Target, String)>>> = LazyLock::new(|| {
    let mut names: Vec<_> = COLUMNS
        .iter()
        .map(|column| (Target::Column(*column), column.name().to_owned()))
        .collect();
    let mut add = |target: Target, parts: &str, owners: &str| {
        let mut all = vec![target.name()];
        for owner in owners.split('|') {
            all.extend(parts.split('|').map(|part| format!("{part} {owner}")));
            // A header of two rows puts the owner first.
            all.extend(parts.split('|').map(|part| format!("{owner} {part}")));
        }
        names.push((target, all.join("|")));
    };
    add(
        Target::FullName(Column::FamilyName),
        FULL_NAME,
        "|khai sinh",
    );
    add(
        Target::FamilyAndMiddle,
        "họ đệm|họ lót|họ và tên đệm|họ và chữ đệm",
        "",
    );
    for (column, parts) in SINGLE {
        add(Target::Column(*column), parts, "");
    }
    for (sex, name) in [("male", "nam"), ("female", "nữ")] {
        add(Target::BirthDateOf(sex), BIRTH_DATE, name);
        add(Target::MarkOf(sex), "giới tính|", name);
    }
    for (part, (_, name)) in DATE_PARTS.iter().enumerate() {
        add(Target::BirthPart(part), name, BIRTH_DATE);
        add(Target::BirthPart(part), name, "|sinh");
    }
    add(Target::PinOrCmnd(Column::Pin), PIN_OR_CMND, "");
    add(Target::Hamlet, HAMLET, "");
    for (first, place) in PLACES {
        add(Target::Address(*first), place, "");
        for (offset, parts) in PLACE_PARTS.iter().enumerate() {
            add(Target::Column(first.offset(offset)), parts, place);
        }
    }
    for (first, relative) in RELATIVES {
        add(Target::FullName(*first), FULL_NAME, relative);
        add(Target::PinOrCmnd(first.offset(3)), PIN_OR_CMND, relative);
        for (offset, parts) in (3..).zip([PIN, CMND, "quốc tịch"]) {
            add(Target::Column(first.offset(offset)), parts, relative);
        }
    }
    names.push((Target::Ignored, IGNORED.to_owned()));
    names.push((Target::Remark, REMARK.to_owned()));
    names.push((Target::NameEnd, Target::NameEnd.name()));
    let mut index = HashMap::<_, Vec<_>>::new();
    for (target, names) in names {
        for name in names.split('|') {
            index
                .entry(letters(name).collect())
                .or_default()
                .push((target, name.to_owned()));
        }
    }
    index
});

/// What a column of a file is read as.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Target {
    Column(Column),
    /// A whole name, which fills this family name column and the next two.
    FullName(Column),
    FamilyAndMiddle,
    /// More of the whole name in the column before.
    NameEnd,
    /// A whole address, which fills this province column and the next four.
    Address(Column),
    /// The birth dates of one sex.
    BirthDateOf(&'static str),
    /// A cross for the persons of one sex.
    MarkOf(&'static str),
    /// The day (0), month (1) or year (2) of birth.
    BirthPart(usize),
    /// A number whose length decides between this PIN column and the CMND column after it.
    PinOrCmnd(Column),
    /// The hamlet of the permanent address.
    Hamlet,
    /// Not stored, but a row that has one needs a decision.
    Remark,
    Ignored,
    /// A column without a name, whose cells must be empty.
    Unnamed,
}

impl Target {
    pub(super) fn of_name(name: &str) -> Option<Self> {
        if name.is_empty() {
            return None;
        }
        if let Some(Self::FullName(_)) = name.strip_suffix(CONTINUED).and_then(Self::of_name) {
            return Some(Self::NameEnd);
        }
        // An exported list has the names of units beside their codes, and may describe a stay.
        let name = key_of(name);
        let unit = name.strip_suffix("_name").and_then(Column::of_name);
        if name == "permanent_today"
            || name == "office_area_name"
            || ["stay_address", "stay_from", "stay_until", "stay_host"].contains(&name)
            || name == super::list::VERSION_COLUMN
            || name == super::list::INFERRED_COLUMN
            || unit.is_some_and(Column::has_fixed_width)
        {
            return Some(Self::Ignored);
        }
        Self::of_usual_name(name)
    }

    /// Looks a name up among the template's and those of offices' own lists.
    fn of_usual_name(name: &str) -> Option<Self> {
        Column::of_name(name).map(Self::Column).or_else(|| {
            let mut named = NAMES.get(&letters(name).collect::<String>())?.iter();
            let found = named.find(|(_, known)| same_words(name, known));
            found.map(|(target, _)| *target)
        })
        // The official list of voters has a column for each election.
        .or_else(|| letters(name).take(5).eq("baucu".chars()).then_some(Self::Ignored))
    }

    pub(super) fn name(self) -> String {
        match self {
            Self::Column(column) => column.name().to_owned(),
            Self::FullName(family) => family.name().replace("family", "full"),
            Self::FamilyAndMiddle => "family_and_middle_name".to_owned(),
            Self::NameEnd => "name_continued".to_owned(),
            Self::Address(province) => province.name().replace("province", "address"),
            Self::BirthDateOf(sex) => format!("{sex}_birth_date"),
            Self::MarkOf(sex) => format!("{sex}_mark"),
            Self::BirthPart(part) => format!("birth_{}", DATE_PARTS[part].0),
            Self::PinOrCmnd(pin) => format!("{}_or_cmnd", pin.name()),
            Self::Hamlet => "hamlet".to_owned(),
            Self::Remark => "remark".to_owned(),
            Self::Ignored | Self::Unnamed => "-".to_owned(),
        }
    }

    pub(super) fn columns(self) -> &'static [Column] {
        match self {
            Self::Column(column) => &COLUMNS[column.position()..][..1],
            Self::FullName(family) => &COLUMNS[family.position()..][..3],
            Self::FamilyAndMiddle => &[Column::FamilyName, Column::MiddleName],
            Self::Address(province) => &COLUMNS[province.position()..][..5],
            Self::BirthDateOf(_) => &[Column::BirthDate, Column::Sex],
            Self::MarkOf(_) => &[Column::Sex],
            Self::BirthPart(0) => &[Column::BirthDate],
            Self::PinOrCmnd(pin) => &COLUMNS[pin.position()..][..2],
            Self::BirthPart(_) | Self::Hamlet | Self::Remark => &[],
            Self::NameEnd | Self::Ignored | Self::Unnamed => &[],
        }
    }

    /// The column that a fault is reported for.
    pub(super) fn column(self) -> Option<Column> {
        match self {
            Self::Hamlet => Some(Column::PermanentDetail),
            _ => self.columns().first().copied(),
        }
    }

    /// Whether a table of totals may have a column of this name too.
    pub(super) fn is_common(self) -> bool {
        matches!(self, Self::MarkOf(_) | Self::BirthPart(_) | Self::Hamlet)
    }

    /// The column of the other sex, which fills the same columns in other rows.
    pub(super) fn partner(self) -> Option<Self> {
        let other = |sex| if sex == "male" { "female" } else { "male" };
        match self {
            Self::BirthDateOf(sex) => Some(Self::BirthDateOf(other(sex))),
            Self::MarkOf(sex) => Some(Self::MarkOf(other(sex))),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use banyan_wire::text::HEADINGS;

    use super::*;

    #[test]
    fn an_exports_headings_keep_the_meaning_that_they_have_in_other_lists() {
        for (key, heading) in HEADINGS {
            let target = Target::of_name(key).expect(key);
            assert_eq!(Target::of_name(heading), Some(target), "{key}");
            let usual = Target::of_usual_name(heading);
            assert!(usual.is_none_or(|it| it == target), "{key}");
            assert!(usual.is_none() || !key.ends_with("_detail"), "{key}");
        }
    }
}
