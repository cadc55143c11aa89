//! Writes a person as a `CongDan` element.

use banyan_domain::{CalendarDate, Place, Timestamp, Units, WardCode};
use banyan_wire::v1;

use crate::xml::{group, leaf};

/// The two layouts in use. They differ in names, dates and places.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Layout {
    /// The sample in annex Đ of the regulation.
    Annex,
    /// The responses of the national sharing platform.
    Platform,
}

impl Layout {
    /// The element, for a parent whose default namespace is [`crate::NAMESPACE`]. Empty fields are
    /// left out.
    #[must_use]
    pub fn citizen(self, pin: &str, data: &v1::PersonData) -> String {
        // No `..`: a new field does not compile until it has an element or is left out here.
        let v1::PersonData {
            name,
            birth_date,
            sex: _,
            birth_registration_place,
            native_place,
            ethnicity,
            religion,
            nationalities,
            marital_status,
            permanent_residence,
            current_residence,
            blood_group,
            father,
            mother,
            spouse,
            legal_representative,
            household,
            cmnd,
            // The regulation has no elements for these.
            temporary_residence: _,
            temporary_absence: _,
            other_name: _,
            birth_place: _,
            contact: _,
        } = data;
        let sex = match data.sex() {
            v1::Sex::Unspecified => "",
            v1::Sex::Unknown => "0",
            v1::Sex::Male => "1",
            v1::Sex::Female => "2",
        };
        // The protocol numbers these two lists as the regulation does.
        let code = |number: i32, width: usize| match number {
            0 => String::new(),
            _ => format!("{number:0width$}"),
        };
        let fields = [
            leaf("SoDinhDanh", pin),
            leaf("SoCMND", cmnd),
            self.name(name.as_ref()),
            leaf("GioiTinh", sex),
            group("DanToc", &[leaf("MaDanToc", ethnicity)]),
            group("TonGiao", &[leaf("MaTonGiao", religion)]),
            leaf("TinhTrangHonNhan", &code(*marital_status, 1)),
            leaf("NhomMau", &code(*blood_group, 2)),
            group(
                "NgayThangNamSinh",
                birth_date.map(|it| self.date(it)).as_slice(),
            ),
            self.place("NoiDangKyKhaiSinh", birth_registration_place.as_ref()),
            self.place("QueQuan", native_place.as_ref()),
            self.place("ThuongTru", permanent_residence.as_ref()),
            self.place("NoiOHienTai", current_residence.as_ref()),
            nationalities
                .iter()
                .map(|it| leaf("QuocTich", it))
                .collect(),
            self.relative("Cha", father.as_ref()),
            self.relative("Me", mother.as_ref()),
            self.relative("VoChong", spouse.as_ref()),
            self.relative("NguoiDaiDien", legal_representative.as_ref()),
            household.iter().map(|it| self.household(it)).collect(),
        ];
        group("CongDan", &fields)
    }

    fn name(self, name: Option<&v1::PersonName>) -> String {
        let Some(v1::PersonName {
            family,
            middle,
            given,
        }) = name
        else {
            return String::new();
        };
        if self == Self::Annex {
            return group(
                "HoVaTen",
                &[
                    leaf("Ho", family),
                    leaf("ChuDem", middle),
                    leaf("Ten", given),
                ],
            );
        }
        let words: Vec<_> = [family, middle, given]
            .into_iter()
            .flat_map(|it| it.split_whitespace())
            .collect();
        group("HoVaTen", &[leaf("Ten", &words.join(" "))])
    }

    fn date(self, v1::Date { year, month, day }: v1::Date) -> String {
        match self {
            _ if month == 0 => leaf("Nam", &year.to_string()),
            Self::Annex => leaf("NgayThangNam", &format!("{year}-{month:02}-{day:02}")),
            Self::Platform => leaf("NgayThangNam", &format!("{year}{month:02}{day:02}")),
        }
    }

    fn place(self, name: &str, place: Option<&v1::Place>) -> String {
        let Some(place) = place else {
            return String::new();
        };
        let units = [
            ("MaTinhThanh", &place.province),
            ("MaQuanHuyen", &place.district),
            ("MaPhuongXa", &place.ward),
        ];
        let units = if self == Self::Platform || needs_parents(place) {
            units.map(|(name, code)| leaf(name, code)).concat()
        } else {
            let smallest = units.iter().rfind(|(_, code)| !code.is_empty());
            leaf("MaDonViHanhChinh", smallest.map_or("", |(_, code)| code))
        };
        group(
            name,
            &[
                units,
                leaf("ChiTiet", &place.detail),
                leaf("QuocGia", &place.country),
            ],
        )
    }

    fn relative(self, name: &str, person: Option<&v1::RelatedPerson>) -> String {
        let Some(it) = person else {
            return String::new();
        };
        group(
            name,
            &[
                leaf("SoDinhDanh", &it.pin),
                leaf("SoCMND", &it.cmnd),
                leaf("QuocTich", &it.nationality),
                self.name(it.name.as_ref()),
            ],
        )
    }

    fn household(self, household: &v1::Household) -> String {
        // The regulation's list of relation codes is not available.
        let relation = match household.relation() {
            v1::Relation::Other if !household.relation_text.is_empty() => {
                household.relation_text.clone()
            }
            known => known
                .as_str_name()
                .trim_start_matches("RELATION_")
                .to_lowercase(),
        };
        let head = household.head.clone().unwrap_or_default();
        let head = [
            leaf("QuanHe", &relation),
            leaf("SoDinhDanh", &head.pin),
            leaf("SoCMND", &head.cmnd),
            self.name(head.name.as_ref()),
        ];
        group("ChuHo", &head) + &leaf("SoSoHoKhau", &household.number)
    }
}

/// Whether the ward code alone would name another place: it was reused in July 2025 (ADR 0050).
fn needs_parents(place: &v1::Place) -> bool {
    let alone = Place {
        ward: WardCode::new(&place.ward).ok(),
        ..Place::default()
    };
    let before_reform = CalendarDate::in_viet_nam(Timestamp(0));
    !place.district.is_empty()
        && Units::first_list()
            .disambiguated(&alone, before_reform)
            .is_some()
}
