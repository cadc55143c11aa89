//! Lists as offices keep them give the right persons, or a refusal that names the cause. All
//! persons in `tests/office` are invented.

use std::io::{Cursor, Write as _};

use banyan_wire::v1;
use rust_xlsxwriter::{ExcelDateTime, Format as Style, Workbook};

use super::*;
use crate::table::write_workbook;

mod lists;

struct Read {
    rows: Vec<Row>,
    notes: String,
}

fn sample(name: &str) -> Vec<u8> {
    std::fs::read(format!(
        "{}/tests/office/{name}",
        env!("CARGO_MANIFEST_DIR")
    ))
    .unwrap()
}

/// Flags are written as on the command line, without the first hyphens.
fn open<'a>(file: &'a [u8], flags: &[&str]) -> Result<Reader<&'a [u8]>, OpenFault> {
    let mut settings = Settings::default();
    for flag in flags {
        match flag.split_once(' ').unwrap_or((flag, "")) {
            ("map", value) => settings.map.push(value.parse().unwrap()),
            ("set", value) => settings.supplied.push(value.parse().unwrap()),
            ("ethnic-codes", value) => settings.ethnic_codes = Some(value.parse().unwrap()),
            ("include-hidden", _) => settings.include_hidden = true,
            ("encoding", value) => settings.table.encoding = Some(value.into()),
            ("sheet", value) => settings.table.sheet = Some(value.into()),
            _ => panic!("{flag}"),
        }
    }
    Reader::open(file, Format::Csv, &settings, &|| false)
}

fn read(file: impl AsRef<[u8]>, flags: &[&str]) -> Read {
    let mut reader = open(file.as_ref(), flags).unwrap();
    Read {
        rows: reader.by_ref().map(Result::unwrap).collect(),
        notes: Vec::from_iter(reader.notes().iter().map(ToString::to_string)).join("\n"),
    }
}

const PLAIN: [&str; 2] = ["set office=CA.40", "set form_number=L1/{line}"];

/// Reads rows that follow a name, a birth date, a sex and a province.
fn list(header: &str, rows: &[&str], flags: &[&str]) -> Read {
    let mut text = format!("Họ và tên;Ngày sinh;Giới tính;Mã tỉnh khai sinh;{header}\n");
    for row in rows {
        let (name, rest) = row.split_once(';').unwrap();
        text += &format!("{name};1990;Nam;40;{rest}\n");
    }
    read(text, &[&PLAIN, flags].concat())
}

impl Read {
    /// Each row gives the expected value, or is refused for the cause after a `!`.
    #[track_caller]
    fn has(&self, value: fn(v1::PersonData) -> String, expected: &[&str]) -> &Self {
        assert_eq!(self.rows.len(), expected.len());
        for (row, expected) in self.rows.iter().zip(expected) {
            match (
                row.content.clone().map(|it| it.kind),
                expected.strip_prefix('!'),
            ) {
                (Ok(Some(v1::command::Kind::RegisterPerson(it))), _) => {
                    assert_eq!(value(it.data.unwrap()), *expected)
                }
                (Err(faults), Some(cause))
                    if faults
                        .iter()
                        .any(|it| it.reason.to_string().contains(cause)) => {}
                (other, _) => panic!("line {}: {other:?}", row.line),
            }
        }
        self
    }

    #[track_caller]
    fn notes(&self, note: &str) {
        assert!(self.notes.contains(note), "{}", self.notes);
    }
}

fn name(data: v1::PersonData) -> String {
    let name = data.name.unwrap();
    [name.family, name.middle, name.given].join("|")
}

fn born(data: v1::PersonData) -> String {
    let date = data.birth_date.unwrap();
    format!("{}-{}-{}", date.year, date.month, date.day)
}

fn home(data: v1::PersonData) -> String {
    let place = data.permanent_residence.unwrap_or_default();
    [place.province, place.district, place.ward, place.detail].join("/")
}

fn head(data: v1::PersonData) -> String {
    let household = data.household.unwrap();
    let head = household.head.unwrap_or_default();
    format!(
        "{} {} {}",
        household.number,
        head.name.unwrap_or_default().given,
        head.pin
    )
    .trim()
    .to_owned()
}

const NAMES: [&str; 4] = [
    "Đậu|Văn|Hòa",
    "Kiều|Thị|Thúy",
    "Đậu|Ngọc|Diệp",
    "Lữ|Thị|Mến",
];
const BIRTHS: [&str; 4] = ["1985-3-9", "1988-11-2", "2012-7-25", "1950-6-18"];

#[test]
fn every_layout_gives_the_same_persons() {
    for file in [
        "name-over-two-columns.xlsx",
        "ho-and-ten.xlsx",
        "household-merged-cells.xlsx",
        "nam-nu-columns.xlsx",
        "two-row-header.xlsx",
        "signature-footer.xlsx",
        "list.xls",
        "list.ods",
    ] {
        let sex = |it: v1::PersonData| format!("{:?}", it.sex());
        read(sample(file), &[])
            .has(name, &NAMES)
            .has(born, &BIRTHS)
            .has(sex, &["Male", "Female", "Female", "Female"]);
    }
    read(sample("signature-footer.xlsx"), &[]).notes("footer from line 6 on, skipped: 5");
    for flags in [
        &[][..],
        &[
            "map 7=permanent_province",
            "map 8=permanent_ward",
            "map 9=permanent_detail",
        ],
    ] {
        read(sample("two-row-header.xlsx"), flags).has(home, &["40//16681/Xóm 3"; 4]);
    }
    let error = open(&sample("name-over-two-columns.xlsx"), &["map 4=-"]).unwrap_err();
    assert!(error.to_string().contains("cannot be ignored"));
    let error = open("Họ và tên,Tên,Ngày sinh\n".as_bytes(), &[]).unwrap_err();
    assert!(error.to_string().contains("family_and_middle_name"));
}

#[test]
fn a_text_file_can_have_a_tall_header_and_a_divided_name() {
    let file = "Họ và tên,,Năm sinh,Giới tính,,Nơi khai sinh\n,,,Nam,Nữ,\n(1),(2),(3),(4),(5),(6)\n\
                Lò Thị,Na,1990,,x,Sơn La\nLò Văn,An,1990,x,x,Sơn La\n";
    read(file, &PLAIN).has(name, &["!name_continued"; 2]);
    read(file, &[PLAIN[0], PLAIN[1], "map 2=name_continued"])
        .has(name, &["Lò|Thị|Na", "!not both"])
        .notes("lines 1 to 3");
}

#[test]
fn a_person_is_never_taken_for_a_footer() {
    let header = "Họ và tên,Ngày sinh,Giới tính,Mã tỉnh khai sinh\n";
    read(
        format!("{header}Tổng cộng\nTống Công Minh,1990,Nam,40\nLò Thị Na,,,\n"),
        &PLAIN,
    )
    .has(name, &["Tống|Công|Minh", "!must"]);
}

#[test]
fn date_cells_are_read_as_they_are_displayed() {
    read(sample("day-month-swapped.xlsx"), &[])
        .has(born, &["!swapped", "!swapped", BIRTHS[2], BIRTHS[3]]);
    read(sample("month-or-year-cell.xlsx"), &[]).has(
        born,
        &["!only the year", "1952-0-0", "!may be a year", "1956-0-0"],
    );
    read(sample("pin-as-number.xlsx"), &[])
        .has(name, &[NAMES[0], "!leading zeros", "!leading zeros"]);
}

#[test]
fn refused_rows_stay_refused_until_they_are_corrected() {
    for file in ["day-month-swapped.xlsx", "month-or-year-cell.xlsx"].map(sample) {
        let mut reader = open(&file, &[]).unwrap();
        let header = Vec::from_iter(reader.columns().map(|it| it.0.to_owned()));
        let copy = write_workbook(&header, &[reader.cells_at(2).unwrap()]).unwrap();
        assert_eq!(
            read(copy, &[]).rows[0].content,
            read(&file, &[]).rows[0].content
        );
    }
}

#[test]
fn hidden_and_struck_out_rows_need_a_decision() {
    let file = sample("hidden-row.xlsx");
    read(&file, &[])
        .has(name, &[NAMES[0], "!hidden", NAMES[2], "!struck out"])
        .notes("refused: 2");
    read(&file, &["include-hidden"])
        .has(name, &NAMES)
        .notes("included: 2");
}

fn ods(rows: &str) -> Vec<u8> {
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    archive
        .start_file("content.xml", zip::write::SimpleFileOptions::default())
        .unwrap();
    let style = "<style name='s'><text-properties text-line-through-style='solid'/></style>";
    write!(
        archive,
        "<content>{style}<table name='a'>{rows}</table></content>"
    )
    .unwrap();
    archive.finish().unwrap().into_inner()
}

#[test]
fn xls_and_ods_keep_formats_merges_and_hidden_rows() {
    let cell = |attributes: &str, text: &str| {
        format!("<table-cell {attributes}><p>{text}</p></table-cell>")
    };
    let mut rows = format!(
        "<table-row>{}<covered-table-cell/>{}</table-row>",
        cell("number-columns-spanned='2'", "Họ và tên"),
        ["Ngày sinh", "Giới tính", "Số định danh"]
            .map(|it| cell("", it))
            .concat()
    );
    for (row, style, value, shown) in [
        ("", "", "1985-03-19", "19/03/85"),
        ("", "", "1985-01-01", "1985"),
        ("", "", "1985-06-01", "Jun 85"),
        ("", "", "1985-03-19T17:00:00", "19/03/1985"),
        ("visibility='collapse'", "", "1985-03-19", "19/03/1985"),
        ("", "style-name='s'", "1985-03-19", "19/03/1985"),
    ] {
        let cells = [
            cell("", "Đậu<s/>Văn"),
            cell(style, "H&#242;a"),
            cell(&format!("value-type='date' date-value='{value}'"), shown),
            "<table-cell><annotation><p>?</p></annotation><p>Nam</p></table-cell>".to_owned(),
            cell("value-type='float' value='40085700111'", "040085700111"),
        ];
        rows += &format!("<table-row {row}>{}</table-row>", cells.concat());
    }
    for file in [sample("formats.xls"), ods(&rows)] {
        let refused = ["!only the year", "!time of day", "!hidden", "!struck out"];
        read(file, &PLAIN)
            .has(born, &[&["1985-3-19", "1985-0-0"][..], &refused].concat())
            .has(name, &[&[NAMES[0]; 2][..], &refused].concat());
    }
}

#[test]
fn repeated_cells_count_against_the_size_limit() {
    let text = "x".repeat(30_000);
    let file = ods(&format!(
        "<table-row number-rows-repeated='4000000000'><table-cell><p>{text}</p></table-cell></table-row>"
    ));
    assert!(
        open(&file, &[])
            .unwrap_err()
            .to_string()
            .contains("128 MiB")
    );
}

#[test]
fn members_take_the_head_and_address_from_the_heads_row() {
    read(sample("household-merged-cells.xlsx"), &[])
        .has(head, &["HM1", "HM1 Hòa", "HM1 Hòa", "HM1 Hòa"]);
    let number_12 = "40//16702/Số 12";
    read(sample("ditto-and-blank.csv"), &[])
        .has(head, &["H1", "H1 Hòa", "H1 Hòa", "H1", "H2"])
        .has(
            home,
            &[number_12, number_12, number_12, number_12, "//16702/Số 14"],
        )
        .notes("value above: 3");
    let header = "Mã hộ;Quan hệ với chủ hộ;Số định danh;Địa chỉ thường trú";
    let rows = [
        "Lò A;H1;Con;;",
        "Lò B;H1;Chủ hộ;040090700001;Số 1",
        "Lò C;;Con;;",
        "Lò D;;Chủ hộ;;Số 2",
        "Lò E;;Con;;Số 2 Xóm 3",
        "Lò G;H1;Con;;",
        "Lò H;H9;Con;;",
        "Lò I;H2;Chủ hộ;nt;",
        "Lò K;;Con;;",
    ];
    let (of_b, none) = ("H1 B 040090700001", "!Chủ hộ");
    let [one, two, three] = ["40//16681/Số 1", "40//16681/Số 2", "40//16681/Số 2 Xóm 3"];
    list(
        header,
        &rows,
        &["set permanent_province=40", "set permanent_ward=16681"],
    )
    .has(
        head,
        &[
            of_b,
            "H1",
            of_b,
            "L-7ffc077e97",
            "L-7ffc077e97 D",
            of_b,
            none,
            "!ditto",
            none,
        ],
    )
    .has(
        home,
        &[one, one, one, two, three, one, none, "!ditto", none],
    );
}

#[test]
fn any_list_reads_the_same_after_resuming_at_any_row() {
    let mut state = 7_u64;
    let mut pick = |choices: &[&'static str]| {
        state = state
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1);
        choices[(state >> 33) as usize % choices.len()]
    };
    for _ in 0..10 {
        let mut text =
            "Họ tên,Năm sinh,Giới tính,Tỉnh khai sinh,Mã hộ,Quan hệ chủ hộ,Thường trú\n".to_owned();
        for name in 'A'..'I' {
            let (number, relation) = (
                pick(&["", "1", "2", "nt"]),
                pick(&["Chủ hộ", "Con", "Con", "nt", "?"]),
            );
            text += &format!(
                "Lò {name},1990,Nam,40,{number},{relation},{}\n",
                pick(&["", "nt", "Số 1", "-"])
            );
        }
        let whole = read(&text, &PLAIN).rows;
        for (count, expected) in whole.iter().enumerate() {
            let mut reader = open(text.as_bytes(), &PLAIN).unwrap();
            reader.skip_rows(count as u64).unwrap();
            let row = reader.next().unwrap().unwrap();
            assert_eq!(
                (row.key_bits, &row.content),
                (expected.key_bits, &expected.content)
            );
        }
    }
}

#[test]
fn names_from_the_lists_become_codes() {
    let codes = |it: v1::PersonData| format!("{} {}", it.ethnicity, it.religion);
    let file = sample("ethnic-and-religion.csv");
    read(&file, &[]).has(
        codes,
        &["23 00", "21 00", "08 08", "01 02", "!--ethnic-codes"],
    );
    list("Dân tộc", &["Lò A;1", "Lò B;6", "Lò C;nt"], &[])
        .has(codes, &["01 ", "!--ethnic-codes", "!--ethnic-codes"]);
    read(&file, &["ethnic-codes qcvn"])
        .has(codes, &["23 00", "21 00", "08 08", "01 02", "04 77"])
        .notes("04 is Mường");
    read(&file, &["ethnic-codes 1979"])
        .has(codes, &["23 00", "21 00", "08 08", "01 02", "06 77"])
        .notes("1979 list");
    list(
        "Dân tộc",
        &["Lò A;4", "Lò B;nt", "Lò C;Xá"],
        &["ethnic-codes 1979"],
    )
    .has(codes, &["06 ", "06 ", "!two digits"]);
    for list in [&crate::values::ETHNICITIES, &crate::values::RELIGIONS] {
        for (code, name) in list.entries() {
            let plain: String = crate::values::letters(name).collect();
            assert_eq!(
                [list.code(name), list.code(&plain)],
                [Ok(code.clone()), Ok(code)]
            );
        }
    }
    let changed =
        (1..=54).filter(|it| banyan_wire::text::ethnicity_of_1979(*it) != Some(format!("{it:02}")));
    assert_eq!(changed.count(), 37);
}

#[test]
fn only_a_complete_text_file_of_forms_implies_its_ethnic_codes() {
    let header = "form_number,office,family_name,given_name,birth_date,sex,\
        birth_registration_province,ethnicity";
    let row = "1,CA.40,Lò,An,1990,male,40,04";
    let ethnicity = |it: v1::PersonData| it.ethnicity;
    read(format!("{header}\n{row}\n"), &[]).has(ethnicity, &["!--ethnic-codes"]);

    let mut form = Form::new();
    for (name, value) in header.split(',').zip(row.split(',')) {
        form.set(Column::of_name(name).unwrap(), value);
    }
    form.set(Column::Nationalities, "VN");
    let mut writer = Writer::new(Vec::new(), Format::Csv).unwrap();
    writer.write(&form).unwrap();
    let file = writer.finish().unwrap();
    read(&file, &[]).has(ethnicity, &["04"]);

    let names = Vec::from_iter(COLUMNS.iter().map(|it| it.name().to_owned()));
    let book = |cells: Vec<String>| write_workbook(&names, &[cells]).unwrap();
    let reader = || open(&file, &[]).unwrap();
    read(book(reader().cells_at(2).unwrap()), &[]).has(ethnicity, &["!--ethnic-codes"]);
    read(book(reader().copy_at(2).unwrap()), &[]).has(ethnicity, &["04"]);
}

#[test]
fn a_footer_that_tells_of_a_death_refuses_the_file() {
    let check = |footer: &str| {
        let file = format!(
            "Họ và tên;Ngày sinh;Giới tính;Mã tỉnh khai sinh\nLò An;1990;Nam;40\nGhi chú: {footer}\n"
        );
        open(file.as_bytes(), &PLAIN).unwrap().check_footers()
    };
    check("lập theo sổ").unwrap();
    let error = check("ông An đã chết").unwrap_err().to_string();
    assert!(
        error.contains("line 3") && error.contains("death_date"),
        "{error}"
    );
}

#[test]
fn an_export_is_read_as_it_was_stored() {
    let header = "form_number,office,family_name,given_name,birth_date,sex,\
        birth_registration_province,permanent_province,permanent_detail,father_full_name,\
        record_version";
    let header = Vec::from_iter(header.split(',').map(str::to_owned));
    let details = [
        "- Xóm 3",
        "'- Xóm 3",
        "'Xóm 3",
        "Xóm 3; -4",
        "=1,\"2\"",
        "Xóm 3, đã chuyển đi",
        "2001-02-03",
    ];
    let father = "Ông Nguyễn Văn Ba";
    let rows = details.map(|detail| {
        let cells = [
            "R1", "C06", "Lò", "An", "1990", "male", "40", "40", detail, father, "1_1",
        ];
        cells.map(str::to_owned).to_vec()
    });
    let lines = [&header].into_iter().chain(&rows);
    let text = String::from_iter(lines.map(|it| banyan_wire::csv::line(it)));
    for file in [text.into_bytes(), write_workbook(&header, &rows).unwrap()] {
        read(file, &[])
            .has(|it| it.permanent_residence.unwrap().detail, &details)
            .has(|it| it.father.unwrap().name.unwrap().family, &["Ông"; 7]);
    }
}

#[test]
fn everyday_words_and_placeholders_are_understood() {
    let words = |it: v1::PersonData| {
        let household = it.household.clone().unwrap();
        format!(
            "{:?} {} {:?} {}",
            household.relation(),
            household.relation_text,
            it.marital_status(),
            it.father.is_some()
        )
    };
    read(sample("everyday-words.csv"), &[]).has(
        words,
        &[
            "Other Con dâu Married false",
            "Child  NeverMarried false",
            "Parent  DivorcedOrWidowed false",
        ],
    );
    let parents = |it: v1::PersonData| it.father.iter().chain(&it.mother).count().to_string();
    read(sample("parents-written-otherwise.csv"), &[])
        .has(parents, &["2", "0", "2", "2", "2", "2"])
        .notes("read as empty: 2");
}

#[test]
fn places_are_resolved_on_the_forms_date() {
    let registered = |it: v1::PersonData| it.birth_registration_place.unwrap().province;
    read(sample("todays-unit-names.csv"), &[])
        .has(home, &["40//16681/", "24///", "46///", "40//16681/"])
        .has(registered, &["40", "40", "40", "36"]);
    let rows = [
        "Lò A;Số 5, Khối 2, P. Thành Vinh, tỉnh Nghệ An;1/10/2026",
        "Lò B;5 Yên Phụ, Trúc Bạch, Ba Đình, Hà Nội;4/3/2021",
        "Lò C;Xã Không Tên, Nghệ An;1/10/2026",
        "Lò D;Xóm 3;1/10/2026",
    ];
    list("Nơi thường trú;Ngày lập", &rows, &[])
        .has(
            home,
            &[
                "40//16681/Số 5, Khối 2",
                "01/001/00004/5 Yên Phụ",
                "!names no unit",
                "///Xóm 3",
            ],
        )
        .notes("in no unit: 1");
    let plain = read(sample("plain-list.csv"), &PLAIN);
    plain.has(registered, &["40"]).notes("taken from the PIN");
    assert_eq!(plain.rows[0].form_number, "L1/2");
}

#[test]
fn legacy_fonts_are_named_and_converted_on_request() {
    let file = sample("tcvn3-names.xlsx");
    read(&file, &[]).has(name, &["!TCVN3", "!VNI", "!TCVN3", "!TCVN3"]);
    read(&file, &["encoding tcvn3"]).has(name, &[NAMES[0], "!VNI", "Trần|Thị|Hương", "Vũ|Thị|Lan"]);
    read(&file, &["encoding vni"]).has(name, &["!TCVN3", NAMES[0], "!TCVN3", "!TCVN3"]);
    let text = "Hä vµ tªn,Ngµy sinh,Giíi tÝnh,TØnh khai sinh\nVò ThÞ Lan,1990,N÷,NghÖ An\n";
    assert!(
        open(text.as_bytes(), &PLAIN)
            .unwrap_err()
            .to_string()
            .contains("TCVN3")
    );
    for file in [
        text.as_bytes().to_vec(),
        text.chars().map(|it| it as u8).collect(),
    ] {
        read(file, &[PLAIN[0], PLAIN[1], "encoding tcvn3"]).has(name, &["Vũ|Thị|Lan"]);
    }
}

#[test]
fn each_hamlet_can_have_a_sheet() {
    let mut book = Workbook::new();
    book.add_worksheet().write(0, 0, "Bìa").unwrap();
    for (hamlet, top) in [("Xóm 1", 0), ("Xóm 2", 2)] {
        let sheet = book.add_worksheet().set_name(hamlet).unwrap();
        sheet
            .write_row(
                top,
                0,
                ["Họ tên", "Năm sinh", "Giới tính", "Tỉnh khai sinh"],
            )
            .unwrap();
        sheet
            .write_row(top + 1, 0, ["Lò An", "1990", "Nam", "40"])
            .unwrap();
        sheet.write(top + 2, 0, "Tổng số: 1").unwrap();
    }
    let file = book.save_to_buffer().unwrap();
    let flags = [
        PLAIN[0],
        PLAIN[1],
        "sheet *",
        "set permanent_detail={sheet}",
    ];
    let all = read(&file, &flags);
    all.has(home, &["///Xóm 1", "///Xóm 2"])
        .notes("sheet 1 has no header");
    assert_eq!([all.rows[0].line, all.rows[1].line], [2002, 3004]);
    let cells = open(&file, &flags).unwrap().cells_at(3004).unwrap();
    assert_eq!(cells[4..], ["CA.40", "L1/3004", "Xóm 2"]);
    book.add_worksheet()
        .write_row(0, 0, ["Họ tên", "Giới tính", "Năm sinh", "Tỉnh khai sinh"])
        .unwrap();
    let error = open(&book.save_to_buffer().unwrap(), &flags).unwrap_err();
    assert!(error.to_string().contains("sheet 4 has other columns"));
}

#[test]
fn a_number_format_changes_neither_the_key_nor_the_form_number() {
    let [plain, padded] = ["General", "0000"].map(|format| {
        let mut book = Workbook::new();
        let sheet = book.add_worksheet();
        sheet
            .write_row(
                0,
                0,
                [
                    "Số phiếu",
                    "Đơn vị",
                    "Họ tên",
                    "Năm sinh",
                    "Giới tính",
                    "Tỉnh khai sinh",
                ],
            )
            .unwrap();
        sheet
            .write_with_format(1, 0, 7, &Style::new().set_num_format(format))
            .unwrap();
        sheet
            .write_row(1, 1, ["C", "Lò An", "1990", "Nam", "40"])
            .unwrap();
        read(book.save_to_buffer().unwrap(), &[]).rows.remove(0)
    });
    assert_eq!(
        padded.key_bits,
        reader::key_bits(0, r#""7","C","Lò An","1990","Nam","40""#.as_bytes())
    );
    assert_eq!(padded.content.unwrap(), plain.content.unwrap());
}

#[test]
fn a_list_without_numbers_or_pins_still_makes_households() {
    let rows = ["Lò A;CH;", "Lò B;Con;Lò Văn Lầu (đã chết)"];
    let read = list("Quan hệ;Họ tên cha", &rows, &[]);
    let father =
        |data: v1::PersonData| data.father.and_then(|it| it.name).unwrap_or_default().given;
    read.has(father, &["", "Lầu"])
        .notes("households given a number");

    read.has(head, &["L-38ed82e22d", "L-38ed82e22d A"]);
}

#[test]
fn a_member_finds_the_head_however_the_number_is_written() {
    let rows = [
        "Lò A;101.0;CH",
        "Lò B;101;Con",
        "Lò C;h06;Con",
        "Lò D;H6;CH",
    ];
    list("Số hộ;Quan hệ", &rows, &[]).has(head, &["101", "101 A", "h06 D", "H6"]);
}

#[test]
fn only_commas_between_thousands_are_dropped_from_a_household_number() {
    let rows = [
        "Lò A;1,205;CH",
        "Lò B;1205;Con",
        "Lò C;1206;CH",
        "Lò D;1,206;Con",
        "Lò E;12,345,678;CH",
        "Lò G;1,20;CH",
        "Lò H;1234,567;CH",
        "Lò K;H1,205;CH",
    ];
    let expected = [
        "1205", "1205 A", "1206", "1206 C", "12345678", "1,20", "1234,567", "H1,205",
    ];
    list("Số hộ;Quan hệ", &rows, &[]).has(head, &expected);
}

#[test]
fn swapped_dates_put_other_columns_and_sheets_in_doubt() {
    let (mut book, style) = (Workbook::new(), Style::new().set_num_format("m/d/yyyy"));
    let mut mixed = vec![(2, "1985-09-03"); 9];
    mixed.extend([(3, "1988-02-11"), (2, "25/07/1980"), (2, "1980-07-26")]);
    let sound = [(2, "1980-07-02"), (2, "1980-07-27")];
    for dates in [&[(2, "1988-02-11")][..], &mixed, &sound] {
        let sheet = book.add_worksheet();
        let header = ["Họ tên", "Tỉnh khai sinh", "Ngày sinh nam", "Ngày sinh nữ"];
        sheet.write_row(0, 0, header).unwrap();
        for (row, &(column, text)) in (1..).zip(dates) {
            sheet.write_row(row, 0, ["Lò An", "40"]).unwrap();
            if text.contains('/') {
                sheet.write(row, column, text).unwrap();
            } else {
                let date = ExcelDateTime::parse_from_str(text).unwrap();
                sheet.write_with_format(row, column, &date, &style).unwrap();
            }
        }
    }
    book.add_worksheet().set_hidden(true);
    let mut expected = vec!["!swapped"; 11];
    expected.extend(["1980-7-25", "1980-7-26", "1980-7-2", "1980-7-27"]);
    read(
        book.save_to_buffer().unwrap(),
        &[PLAIN[0], PLAIN[1], "sheet *"],
    )
    .has(born, &expected)
    .notes("hidden sheets and charts, skipped: 1");
}

#[test]
fn statements_and_remarks_are_not_stored_as_names() {
    let father = |it: v1::PersonData| it.father.and_then(|it| it.name).unwrap_or_default().given;
    for (texts, given) in [
        (
            "Mất|Liệt sĩ|Không rõ cha|Không có bố|Vô danh|xxx|Chưa cập nhật|Đã qua đời|Ông không rõ",
            "",
        ),
        (
            "Lò Tý đã chết|Lò Tý - mất|Lò Tý (mất)|Lò Tý, liệt sỹ|Khong Co Tý",
            "Tý",
        ),
        ("Lò Văn Mất", "Mất"),
    ] {
        for text in texts.split('|') {
            list("Họ tên cha", &[&format!("Lò A;{text}")], &[]).has(father, &[given]);
        }
    }
    list("Ngày chết", &["Lò A đã chết;", "Lò B;2020", "Lò C;"], &[])
        .has(name, &["!remark", "Lò||B", "Lò||C"]);
}

#[test]
fn an_address_finds_its_ward_without_commas_or_is_noted() {
    let rows = [
        "Lò A;Số 5-7 phường Thành Vinh tỉnh Nghệ An",
        "Lò B;Số 5-7-Thành Vinh-Nghệ An",
        "Lò C;Số 5-7, Thành Vinh - Nghệ An",
        "Lò D;Số 5-7 P. Thành Vinh, Nghệ An",
    ];
    let read = |rows: &[&str]| list("Thường trú", rows, &["set issued=2026-10-01"]);
    read(&rows).has(home, &["40//16681/Số 5-7"; 4]);
    read(&["Lò A;Số 5-Trúc Bạch-Ba Đình-Hà Nội"]).has(home, &["01/001/00004/Số 5"]);
    read(&["Lò A;Thành Vihn, Nghệ An"]).notes("in no ward: 1");
    read(&["Lò A;Xóm 4, Nga"]).notes("abroad: 1");
}

#[test]
fn a_blank_row_or_a_second_spouse_ends_a_household() {
    let rows = [
        "Lò A;1;CH",
        "Lò B;;Vợ",
        "Lò C;;Vợ",
        "Lò D;;Con",
        "Lò E;2;CH\n;;;;;",
        "Lò G;;Con",
        "Lò H;2;Con",
    ];
    list("Mã hộ;Quan hệ", &rows, &[])
        .has(
            head,
            &["1", "1 A", "!Chủ hộ", "!Chủ hộ", "2", "!Chủ hộ", "2 E"],
        )
        .notes("linked only to the head");
}

#[test]
fn a_member_at_another_address_does_not_join_the_head_above() {
    let rows = [
        "Lò A;1;CH;Số 5, Xóm 1",
        "Lò B;;Con;so 05 xom 1",
        "Lò C;;Con;Xóm 1",
        "Lò D;;Con;Số 5, Xóm 12",
        "Lò E;;Con;",
        "Lò G;1;Con;Số 40",
    ];
    let flags = ["set permanent_province=40", "set permanent_ward=16681"];
    list("Mã hộ;Quan hệ;Địa chỉ thường trú", &rows, &flags).has(
        head,
        &["1", "1 A", "1 A", "!another address", "!Chủ hộ", "1 A"],
    );
}

#[test]
fn a_title_is_removed_but_the_family_name_ong_stays() {
    let family = |it: v1::PersonData| {
        it.father
            .or(it.mother)
            .or(it.spouse)
            .unwrap()
            .name
            .unwrap()
            .family
    };
    for (column, row, expected) in [
        ("cha", "Lò A;Ông Lò Tý", "Lò"),
        ("cha", "Lò A;ÔNG Trần Văn Tý (đã chết)", "Trần"),
        ("cha", "Lò A;Ông Ích Tý", "Ông"),
        ("cha", "Ông A;Ông Lê Văn Tý", "Ông"),
        ("cha", "Lò A;Ông: Lê Văn Tý (đã mất)", "Lê"),
        ("cha", "Lò A;Liệt sĩ Lê Văn Tý", "Lê"),
        ("cha", "Lò A;Cụ Lê Văn Tý", "Lê"),
        ("vợ/chồng", "Lò A;Ông Lương Văn Tý", "Lương"),
        ("vợ/chồng", "Lê A;Ông Lê Tý", "Ông"),
        ("mẹ", "Lò A;Bà Vi Thị Sửu", "Vi"),
        ("mẹ", "Lò A;Ông Lê Thị Sửu", "Ông"),
    ] {
        list(&format!("Họ tên {column}"), &[row], &[]).has(family, &[expected]);
    }
}
