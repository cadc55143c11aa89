//! Reads a QCVN 109 `CongdanCollection` as forms, one for each `CongDan`. See `docs/integrate/qcvn.md`.

use std::io::{self, BufRead};

use banyan_domain::PersonField;
use banyan_domain::values::FaultReason;
use banyan_qcvn::xml::{self, Element};
use banyan_qcvn::{EXPORT_MARK, INFERRED_MARK, NAMESPACE};
use banyan_wire::{text, v1};

use super::reader::key_bits;
use super::tally::Tally;
use super::{Column, EthnicCodes, Form, Origin, Row, RowFault, placeholder, repair};
use crate::reasons;
use crate::table::{Options, Window};
use crate::values::{self, RELATIONS};

/// Streams the rows of a collection. An invalid citizen is refused alone; invalid XML ends the file.
pub struct Collection<R> {
    xml: xml::Reader<Window<R>>,
    /// The values that all forms of the file share.
    common: Form,
    declared: Option<u64>,
    count: u64,
    ended: bool,
    is_update: bool,
    is_export: bool,
    ethnic_codes: Option<EthnicCodes>,
    tally: Tally,
}

impl<R: BufRead> Collection<R> {
    /// Reads the root element. Forms are numbered `document/1`, `document/2` and so on.
    ///
    /// # Errors
    /// `InvalidData` with the line and cause, or an error of the input.
    pub fn open(input: R, options: &Options, office: &str, document: &str) -> io::Result<Self> {
        let mut window = Window::new(input);
        window
            .detect(options, &|| false)
            .map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?;
        let (xml, root) = xml::Reader::open(window)?;
        if !root.is(NAMESPACE, "CongdanCollection") {
            return Err(xml.invalid(&format!(
                "the root must be CongdanCollection in {NAMESPACE}"
            )));
        }
        let declared = root.attribute("SoCongDan").map(str::parse).transpose();
        let declared = declared.map_err(|_| xml.invalid("SoCongDan must be a number"))?;
        let mut common = Form::new();
        common.set(Column::Office, office);
        common.set(Column::FormNumber, document);
        if let Some(time) = root.attribute("ThoiDiemDuLieu") {
            let day = time
                .get(..10)
                .filter(|it| it.find('-') == Some(4) && values::date(it).is_ok());
            common.set(
                Column::Issued,
                day.ok_or_else(|| xml.invalid("ThoiDiemDuLieu must start with yyyy-mm-dd"))?,
            );
        }
        Ok(Self {
            xml,
            common,
            declared,
            count: 0,
            ended: false,
            is_update: false,
            is_export: root.attribute("GhiChu") == Some(EXPORT_MARK),
            ethnic_codes: None,
            tally: Tally::default(),
        })
    }

    /// Reads the codes of ethnic groups in this numbering, instead of the regulation's.
    #[must_use]
    pub fn with_ethnic_codes(self, ethnic_codes: Option<EthnicCodes>) -> Self {
        Self {
            ethnic_codes,
            ..self
        }
    }

    /// Reads a member without a head as saying nothing about the household.
    pub fn for_update(&mut self) {
        self.is_update = true;
    }

    /// What the reader assumes, and what it has reinterpreted so far.
    #[must_use]
    pub fn notes(&self) -> Vec<FaultReason> {
        let assumed = reasons::NOTE_XML_NATIONALITY;
        [assumed].into_iter().chain(self.tally.notes()).collect()
    }

    /// Skips up to `count` rows, checking only their XML.
    ///
    /// # Errors
    /// As [`Self::open`].
    pub fn skip_rows(&mut self, count: u64) -> io::Result<()> {
        for _ in 0..count {
            if self.advance()?.is_none() {
                break;
            }
        }
        Ok(())
    }

    fn advance(&mut self) -> io::Result<Option<Element>> {
        if std::mem::replace(&mut self.ended, true) {
            return Ok(None);
        }
        match (self.xml.next_child()?, self.declared) {
            (Some(citizen), _) if citizen.is(NAMESPACE, "CongDan") => {
                (self.ended, self.count) = (false, self.count + 1);
                Ok(Some(citizen))
            }
            (Some(_), _) => Err(self
                .xml
                .invalid(&format!("expected CongDan in {NAMESPACE}"))),
            (None, Some(declared)) if declared != self.count => Err(self.xml.invalid(&format!(
                "SoCongDan is {declared}, but the file has {}",
                self.count
            ))),
            (None, _) => Ok(None),
        }
    }

    fn row(&mut self, citizen: &Element) -> Row {
        let mut form = self.common.clone();
        let form_number = format!("{}/{}", form.get(Column::FormNumber), self.count);
        form.set(Column::FormNumber, &form_number);
        let mut faults = Vec::new();
        let mut values = citizen.values();
        let group = values.iter().find(|(path, _)| path == "DanToc/TenGoi");
        let group = group.and_then(|(_, name)| text::ETHNICITIES.code(name).ok());
        // A name counts only where there is no code.
        values.sort_by_key(|(path, _)| path.ends_with("/TenGoi"));
        for (path, text) in values {
            if let Err(message) = fill(&mut form, &path, text) {
                faults.push(RowFault::named(format!("CongDan/{path}"), message));
            }
        }
        if !self.is_export {
            split_names(&mut form);
        }
        let mut origin = Origin::default();
        if self.is_export {
            let names = self.xml.comment().strip_prefix(INFERRED_MARK);
            origin.mark_exported(names.unwrap_or_default());
        }
        if form.get(Column::Nationalities).is_empty() {
            form.set(Column::Nationalities, "VN");
            origin.assumed.push(PersonField::Nationalities);
        }
        complete(&mut form);
        if self.is_update || self.is_export {
            super::household::drop_headless(&mut form, &mut self.tally);
        }
        let ordinal = self.count - 1;
        let key_bits = key_bits(ordinal, Vec::from_iter(form.values()).join("\0").as_bytes());
        if self.is_export {
            placeholder::clear_marks(&mut form, &mut self.tally, &mut faults);
        } else {
            placeholder::clear(&mut form, &mut self.tally, &mut faults);
        }
        // A name that contradicts its code shows that the file may not use the regulation's codes.
        let agrees =
            |group: String| text::ETHNICITIES.code(form.get(Column::Ethnicity)) == Ok(group);
        let implied = group.is_none_or(agrees).then_some(EthnicCodes::Qcvn);
        faults.extend(EthnicCodes::convert(
            self.ethnic_codes.or(implied),
            &mut form,
        ));
        Row {
            line: citizen.line,
            ordinal,
            end_offset: self.xml.input().offset(),
            key_bits,
            form_number,
            origin,
            stand_in: None,
            content: if faults.is_empty() {
                repair::command_of(form)
            } else {
                Err(faults)
            },
        }
    }
}

impl<R: BufRead> Iterator for Collection<R> {
    type Item = io::Result<Row>;

    fn next(&mut self) -> Option<Self::Item> {
        self.advance()
            .map(|citizen| citizen.map(|it| self.row(&it)))
            .transpose()
    }
}

type Parsed<T> = Result<T, &'static str>;

const UNKNOWN: &str = "is not a known element, and its value would be lost";

fn fill(form: &mut Form, path: &str, text: &str) -> Parsed<()> {
    let word = |words: &[&'static str]| {
        let found = text
            .parse()
            .ok()
            .and_then(|code: usize| words.get(code).copied());
        found.ok_or("is not one of the regulation's codes")
    };
    let (column, value) = match path {
        "QuocTich" => {
            form.value_mut(Column::Nationalities).extend([text, ";"]);
            return Ok(());
        }
        "GioiTinh" => (Column::Sex, word(&["unknown", "male", "female"])?),
        "TinhTrangHonNhan" => (
            Column::MaritalStatus,
            word(&["", "never_married", "married", "divorced_or_widowed"])?,
        ),
        "NhomMau" => (Column::BloodGroup, word(&["", "A", "B", "AB", "O"])?),
        _ => (column_of(path, text)?, text),
    };
    if column == Column::BirthDate && values::depends_on_order(text) {
        return Err("is ambiguous: write yyyy-mm-dd");
    }
    if !form.get(column).is_empty() {
        return if path.ends_with("/TenGoi") {
            Ok(())
        } else {
            Err("has more than one value")
        };
    }
    form.set(column, value);
    Ok(())
}

fn column_of(path: &str, text: &str) -> Parsed<Column> {
    let (first, rest) = path.split_once('/').unwrap_or((path, ""));
    let place = |province: Column| Ok(province.offset(place_offset(rest, text)?));
    let person = |family: Column| Ok(family.offset(person_offset(rest)?));
    match (first, rest) {
        ("SoDinhDanh", "") => Ok(Column::Pin),
        ("SoCMND", "") => Ok(Column::Cmnd),
        ("HoVaTen", _) => Ok(Column::FamilyName.offset(person_offset(path)?)),
        ("DanToc", "" | "MaDanToc" | "TenGoi") => Ok(Column::Ethnicity),
        ("TonGiao", "" | "MaTonGiao" | "TenGoi") => Ok(Column::Religion),
        ("NgayThangNamSinh", "" | "NgayThangNam" | "Nam") => Ok(Column::BirthDate),
        ("NoiDangKyKhaiSinh", _) => place(Column::BirthRegistrationProvince),
        ("QueQuan", _) => place(Column::NativeProvince),
        ("ThuongTru", _) => place(Column::PermanentProvince),
        ("NoiOHienTai", _) => place(Column::CurrentProvince),
        ("Cha", _) => person(Column::FatherFamilyName),
        ("Me", _) => person(Column::MotherFamilyName),
        ("VoChong", _) => person(Column::SpouseFamilyName),
        ("NguoiDaiDien", _) => person(Column::RepresentativeFamilyName),
        ("ChuHo", "QuanHe") => Ok(Column::HouseholdRelation),
        ("ChuHo", _) => person(Column::HeadFamilyName),
        ("SoSoHoKhau", "") => Ok(Column::HouseholdNumber),
        _ => Err(UNKNOWN),
    }
}

fn place_offset(name: &str, text: &str) -> Parsed<usize> {
    if name == "MaDonViHanhChinh" {
        return [2, 3, 5]
            .iter()
            .position(|width| *width == text.len())
            .ok_or("must have 2, 3 or 5 digits");
    }
    let names = [
        "MaTinhThanh",
        "MaQuanHuyen",
        "MaPhuongXa",
        "ChiTiet",
        "QuocGia",
    ];
    names.iter().position(|it| *it == name).ok_or(UNKNOWN)
}

fn person_offset(path: &str) -> Parsed<usize> {
    let path = if path == "HoVaTen" {
        "HoVaTen/Ten"
    } else {
        path
    };
    let paths = [
        "HoVaTen/Ho",
        "HoVaTen/ChuDem",
        "HoVaTen/Ten",
        "SoDinhDanh",
        "SoCMND",
        "QuocTich",
    ];
    paths.iter().position(|it| *it == path).ok_or(UNKNOWN)
}

fn split_names(form: &mut Form) {
    for family in [
        Column::FamilyName,
        Column::FatherFamilyName,
        Column::MotherFamilyName,
        Column::SpouseFamilyName,
        Column::RepresentativeFamilyName,
        Column::HeadFamilyName,
    ] {
        // The sharing platform puts the whole name in `Ten`.
        if let ["", "", whole] = [0, 1, 2].map(|part| form.get(family.offset(part)))
            && let Some(name) = values::split_name(whole)
        {
            for (part, text) in [name.family, name.middle, name.given].iter().enumerate() {
                form.set(family.offset(part), text);
            }
        }
    }
}

/// Fills in what depends on several elements.
fn complete(form: &mut Form) {
    let relation = form.get(Column::HouseholdRelation).to_owned();
    // The form is part of the key, so everyday words stay text as they did in release 0.2.
    let known = values::word(&relation, &RELATIONS)
        .ok()
        .filter(|_| !text::is_everyday_word(&relation));
    let head_pin = form.get(Column::HeadPin);
    let is_head = match known {
        Some(known) if known != v1::Relation::Head as i32 => false,
        _ if head_pin.is_empty() => known.is_some(),
        _ => head_pin == form.get(Column::Pin),
    };
    if is_head {
        // The head's own record does not name a head.
        form.set(Column::HouseholdRelation, "head");
        (0..6).for_each(|part| form.set(Column::HeadFamilyName.offset(part), ""));
    } else if known.is_none() && !relation.is_empty() {
        // The regulation's list of codes is not available, so a code is kept as written.
        form.set(Column::HouseholdRelation, "other");
        form.set(Column::HouseholdRelationText, relation);
    }
}

#[cfg(test)]
mod tests {
    use banyan_qcvn::Layout;

    use super::*;

    const SAMPLE: &str = include_str!("../../../qcvn/tests/citizens.xml");

    fn read(file: &[u8]) -> io::Result<Vec<Row>> {
        Collection::open(file, &Options::default(), "C06", "D")?.collect()
    }

    fn person(row: &Row) -> (String, v1::PersonData) {
        match row.content.clone().unwrap().kind {
            Some(v1::command::Kind::RegisterPerson(it)) => (it.pin, it.data.unwrap()),
            _ => panic!("not a registration"),
        }
    }

    #[test]
    fn both_layouts_are_read_and_written_without_loss() {
        let rows = read(SAMPLE.as_bytes()).unwrap();
        let (first, second) = (person(&rows[0]).1, person(&rows[1]).1);
        assert_eq!(
            (first.sex(), first.blood_group()),
            (v1::Sex::Female, v1::BloodGroup::Ab)
        );
        assert_eq!(first.nationalities, ["VN", "FR"]);
        assert_eq!(first.native_place.unwrap().district, "412");
        assert_eq!(first.household.unwrap().relation_text, "03");
        assert_eq!(second.name.unwrap().middle, "Văn");
        assert_eq!(second.household.unwrap().relation(), v1::Relation::Head);
        for (pin, data) in rows.iter().map(person) {
            for layout in [Layout::Annex, Layout::Platform] {
                let file = format!(
                    "<CongdanCollection xmlns='{NAMESPACE}'>{}</CongdanCollection>",
                    layout.citizen(&pin, &data)
                );
                assert!(
                    person(&read(file.as_bytes()).unwrap()[0]) == (pin.clone(), data.clone()),
                    "{file}"
                );
            }
        }
    }

    #[test]
    fn only_an_export_keeps_a_name_that_starts_like_a_title() {
        let (pin, mut data) = person(&read(SAMPLE.as_bytes()).unwrap()[0]);
        let mut name = data.name.clone().unwrap();
        (name.family, name.middle) = ("Ông".into(), "Nguyễn Văn".into());
        data.father.get_or_insert_default().name = Some(name);
        for (remark, is_kept) in [(EXPORT_MARK, true), ("", false)] {
            let file = format!(
                "<CongdanCollection xmlns='{NAMESPACE}' GhiChu='{remark}'>{}</CongdanCollection>",
                Layout::Annex.citizen(&pin, &data)
            );
            let father = person(&read(file.as_bytes()).unwrap()[0]).1.father.unwrap();
            assert_eq!(father.name.unwrap().family == "Ông", is_kept);
        }
    }

    #[test]
    fn an_ambiguous_code_must_agree_with_its_name() {
        let row = |name: &str| {
            let group = format!("04</MaDanToc><TenGoi>{name}");
            let file = SAMPLE.replace("03</MaDanToc><TenGoi>Thái", &group);
            read(file.as_bytes()).unwrap().remove(0)
        };
        assert_eq!(person(&row("Mường")).1.ethnicity, "04");
        assert_eq!(row("Hoa").content.unwrap_err()[0].column, "ethnicity");
    }

    #[test]
    fn a_name_is_read_only_where_there_is_no_code() {
        for (from, to) in [
            ("<MaDanToc>03</MaDanToc>", ""),
            ("<MaDanToc>", "<TenGoi>Kinh</TenGoi><MaDanToc>"),
        ] {
            assert_eq!(
                person(&read(SAMPLE.replace(from, to).as_bytes()).unwrap()[0])
                    .1
                    .ethnicity,
                "03"
            );
        }
    }

    #[test]
    fn keys_do_not_depend_on_encoding_or_white_space() {
        let keys = |file: &[u8]| Vec::from_iter(read(file).unwrap().iter().map(|it| it.key_bits));
        let text = format!("\u{feff}{}", SAMPLE.replace('\n', " "));
        let utf16 = Vec::from_iter(
            text.replace("UTF-8", "UTF-16")
                .encode_utf16()
                .flat_map(u16::to_le_bytes),
        );
        assert_eq!(keys(text.as_bytes()), keys(SAMPLE.as_bytes()));
        assert_eq!(keys(&utf16), keys(SAMPLE.as_bytes()));
    }

    #[test]
    fn an_invalid_citizen_is_refused_alone() {
        for (from, to, column) in [
            ("<GioiTinh>2", "<GioiTinh>7", "CongDan/GioiTinh"),
            (
                "<NhomMau>03</NhomMau>",
                "<NgayMat>2020</NgayMat>",
                "CongDan/NgayMat",
            ),
            (
                "<NhomMau>03</NhomMau>",
                "<GioiTinh>1</GioiTinh>",
                "CongDan/GioiTinh",
            ),
            (">412<", ">4120<", "CongDan/QueQuan/MaDonViHanhChinh"),
            (
                "1987-04-05",
                "04/05/1987",
                "CongDan/NgayThangNamSinh/NgayThangNam",
            ),
            ("1987-04-05", "1987-02-30", "birth_date"),
        ] {
            let rows = read(SAMPLE.replace(from, to).as_bytes()).unwrap();
            assert_eq!(
                (
                    rows[0].line,
                    &*rows[0].content.as_ref().unwrap_err()[0].column
                ),
                (4, column)
            );
            assert!(rows[1].content.is_ok());
        }
    }
}
