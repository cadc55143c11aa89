//! The reader never guesses against a cell, and tells of every row that it skips.

use super::*;

const WARD: [&str; 3] = [
    "set issued=2026-10-01",
    "set permanent_province=40",
    "set permanent_ward=16681",
];
const PLAIN_WARD: [&str; 5] = [PLAIN[0], PLAIN[1], WARD[0], WARD[1], WARD[2]];

struct Random(u64);

impl Random {
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self
            .0
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1);
        (self.0 >> 33) as usize % bound
    }

    fn pick<T: Clone>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())].clone()
    }
}

#[track_caller]
fn homes(header: &str, flags: &[&str], cases: &[(&str, &str)]) {
    for (cells, expected) in cases {
        list(header, &[&format!("Lò A;{cells}")], flags).has(home, &[expected]);
    }
}

fn book(sheets: &[&str]) -> Vec<u8> {
    let mut book = Workbook::new();
    for text in sheets {
        let sheet = book.add_worksheet();
        for (row, line) in (0..).zip(text.lines()) {
            sheet.write_row(row, 0, line.split(';')).unwrap();
        }
    }
    book.save_to_buffer().unwrap()
}

#[test]
fn a_former_district_is_not_taken_for_todays_ward() {
    let doubt = "!former district";
    homes(
        "Thường trú",
        &WARD[..1],
        &[
            ("Xóm 2 Nam Giang, Nam Đàn, Nghệ An", doubt),
            ("Xóm 3, Nam Giag, Nam Đàn, Nghệ An", doubt),
            ("Xóm 3 xã Nam Giag, Nam Đàn, Nghệ An", doubt),
            ("Xóm 3, Hải Phươg, Hải Hậu, Ninh Bình", doubt),
            ("Xóm 3 xã Nam Giang, Nam Đàn, Nghệ An", "40/430/17956/Xóm 3"),
            ("Xóm 3, Nam Đàn, Nghệ An", doubt),
            ("Đông Sơn, xã Nam Đàn, Nghệ An", "40//17935/Đông Sơn"),
        ],
    );
}

#[test]
fn flags_fill_only_what_an_address_lacks() {
    let doubt = "!outside the ward";
    let cases = [
        ("", "40//16681/"),
        ("Xóm 3", "40//16681/Xóm 3"),
        ("Thôn Hòa Bình", "40//16681/Thôn Hòa Bình"),
        ("Số 5, Kim Liên", "40//16681/Số 5, Kim Liên"),
        ("Số 5 Lê Lợi, TP Vinh", "40//16681/Số 5 Lê Lợi, TP Vinh"),
        ("Xóm 3, Nghệ An", "40//16681/Xóm 3"),
        ("Xóm 3, xã Nam Đàn", "40//17935/Xóm 3"),
        ("Số 5, Phường Ba Đình, Hà Nội", "01//00004/Số 5"),
        ("Seoul, Hàn Quốc", "///Seoul"),
        ("Seoul Hàn Quốc", doubt),
        ("Số 5 Yên Phụ Hà Nội", doubt),
        ("Số 5 Yên Phụ, Hà Nội", doubt),
        ("Xóm 3, Kim Liên", doubt),
        ("Xóm 3 xã Kim Liêm", doubt),
        ("Xóm 3, Kim Liêm, Nghệ An", doubt),
    ];
    for header in ["Thường trú", "Địa chỉ", "permanent_detail"] {
        homes(header, &WARD, &cases);
    }
    let whole = [WARD[0], "set permanent_address=Phường Thành Vinh, Nghệ An"];
    homes("Thường trú", &whole, &cases);
    let rows = [
        "Lò A;CH;Số 5, Phường Ba Đình, Hà Nội",
        "Lò B;Vợ;",
        "Lò C;Con;nt",
    ];
    list("Quan hệ;Thường trú", &rows, &WARD).has(home, &["01//00004/Số 5"; 3]);
    let rows = ["Lò A;CH;Số 5, P. Thành Vinh, Nghệ An", "Lò B;Vợ;Số 5"];
    list("Quan hệ;Thường trú", &rows, &WARD).has(home, &["40//16681/Số 5"; 2]);
}

#[test]
fn the_address_columns_of_a_row_must_agree() {
    let differs = "!another place";
    homes(
        "Tỉnh thường trú;Xã thường trú;Địa chỉ;Xóm",
        &WARD,
        &[
            ("Hà Nội;;;", "01///"),
            ("40;16681;Số 5, Phường Ba Đình, Hà Nội;", differs),
            ("40;16681;Seoul, Hàn Quốc;", differs),
            (";;Số 3;3", "40//16681/Số 3, Xóm 3"),
            (";;Số 5 xóm 3;Xóm 3", "40//16681/Số 5 xóm 3"),
            (";;Số 5 xóm 4;Xóm 3", differs),
        ],
    );
}

#[test]
fn a_remark_needs_a_decision() {
    let rows = [
        "Lò A;CH;từ trần;",
        "Lò B;Vợ;không;",
        "Lò C;Con;Đã chết;2020",
        "Lò D;Con;x;",
    ];
    let read = |flags| list("Quan hệ;Ghi chú;Ngày chết", &rows, flags);
    read(&[])
        .has(name, &["!--map 6=-", "Lò||B", "Lò||C", "!died or left"])
        .notes("not stored: 1");
    read(&["map ghi chú=-"])
        .has(name, &["Lò||A", "Lò||B", "Lò||C", "Lò||D"])
        .notes("is ignored");
    list("death_date", &["Lò A;2020"], &[]).has(name, &["Lò||A"]);
}

#[test]
fn the_official_list_of_voters_needs_no_mapping() {
    let file = "DANH SÁCH CỬ TRI\n\
        STT;Họ và tên;Ngày tháng năm sinh;Nam;Nữ;Số căn cước;Nghề nghiệp;Nơi cư trú;;Bầu cử ĐBQH;\
        Bầu cử đại biểu HĐND;;Ghi chú\n;;;;;;;Thường trú;Tạm trú;;Tỉnh;Xã;\n\
        (1);(2);(3);(4);(5);(6);;(7a);(7b);(8);(9);(10);(11)\n\
        1;Lò Thị Na;19/03/1990;;x;040190700401;Làm ruộng;Xóm 3;;x;x;x;\n2;;;;;;;;;;;;\n\
        3;Lò Văn An;19/03/1990;x;;040090700402;;x;;x;x;x;\nTổng số;;;1;1;;;;;2;2;2;\n";
    for file in [file.as_bytes().to_vec(), book(&[file])] {
        let sex = |it: v1::PersonData| format!("{:?} {}", it.sex(), home(it.clone()));
        read(file, &PLAIN_WARD).has(sex, &["Female 40//16681/Xóm 3", "!not a mark"]);
    }
}

#[test]
fn a_date_can_have_three_columns_and_two_numbers_one() {
    let flags = [PLAIN[0], PLAIN[1], "set birth_registration_province=40"];
    let rows = "Lò A;9;3;1985;Nam;001085700111\nLò B;;;1950;Nam;182000111\n\
        Lò C;;3;1985;Nam;\nLò D;9;3;85;Nam;\nLò E;9;3;1985;Nam;1085700111\n";
    for header in [
        "Họ tên;Ngày;Tháng;Năm;Giới tính;Số CMND/CCCD",
        "Ho ten;Ngay sinh;Thang sinh;Nam sinh;Gioi tinh;CCCD/CMND",
        "Ho ten;Ngay sinh;;;Gioi tinh;CMND/CCCD\n;Ngay;Thang;Nam;;",
    ] {
        let value = |it: v1::PersonData| {
            let place = it.birth_registration_place.clone().unwrap();
            format!("{} {} {}", place.province, it.cmnd, born(it.clone()))
        };
        read(format!("{header}\n{rows}"), &flags).has(
            value,
            &[
                "01  1985-3-9",
                "40 182000111 1950-0-0",
                "!only the year",
                "!four digits",
                "!zeros",
            ],
        );
    }
    let error = open("Họ tên,Tháng sinh,Năm sinh,Giới tính\n".as_bytes(), &flags).unwrap_err();
    assert!(error.to_string().contains("birth_day"));
}

#[test]
fn no_sheet_with_persons_is_skipped() {
    let first = "Họ tên;Năm sinh;Giới tính;Tỉnh khai sinh\nLò A;1990;Nam;40";
    let (more, summary) = (
        "Lò B;1990;Nam;40",
        "STT;Thôn;Số hộ;Nam;Nữ\n1;Đông;900;1990;2001",
    );
    let unknown = "Người;Sinh;Phái;Gốc\nLò C;1990;Nam;40";
    let flags = [PLAIN[0], PLAIN[1], "sheet *"];
    read(book(&[summary, first, more]), &flags)
        .has(name, &["Lò||A", "Lò||B"])
        .notes("sheet 3 has no header and is read");
    for (sheets, cause) in [
        ([more, first], "sheet 1: the first row is data"),
        ([first, unknown], "sheet 2 has other columns"),
        ([unknown, unknown], "unknown columns"),
        ([summary, "Bìa"], "no sheet has a header"),
    ] {
        let error = open(&book(&sheets), &flags).unwrap_err().to_string();
        assert!(error.contains(cause), "{error}");
    }
    let file = format!("{first}\nHọ tên;Năm sinh;Giới tính;Tỉnh quê quán\n{more}\n");
    read(file, &PLAIN).has(name, &["Lò||A", "!other columns", "!other columns"]);
}

const HEADER: &str =
    "STT;Họ và tên;Ngày sinh;Giới tính;Số định danh;Quan hệ;Địa chỉ;Dân tộc;Ghi chú";

/// Households under headings. Returns the list, each person's address, and the rows that are none.
fn village(random: &mut Random, remarks: &[&str]) -> (String, Vec<String>, usize) {
    let (mut text, mut homes, mut others) =
        (format!("DANH SÁCH\nXóm 1\n{HEADER}\n"), Vec::new(), 0);
    let mut hamlet = 1;
    for _ in 0..6 {
        let (cell, home) = random.pick(&[
            ("", "40//16681/Xóm #"),
            ("Số 2", "40//16681/Số 2, Xóm #"),
            ("Số 2, Xóm 9", "40//16681/Số 2, Xóm 9"),
            ("Số 5, Phường Ba Đình, Hà Nội", "01//00004/Số 5"),
        ]);
        for relation in ["Chủ hộ", "Con", "Con"] {
            let number = homes.len() + 10;
            let is_head = relation == "Chủ hộ";
            let cell = if is_head {
                cell
            } else {
                random.pick(&["", "nt", cell])
            };
            let people = if is_head {
                "Thái"
            } else {
                random.pick(&["nt", "Kinh"])
            };
            let remark = random.pick(remarks);
            text += &format!(
                "{number};Lò Văn An;19/03/1990;Nam;0400907004{number};{relation};{cell};{people};{remark}\n"
            );
            homes.push(home.replace('#', &hamlet.to_string()));
            if random.below(6) == 0 {
                text += &format!("DANH SÁCH\n{HEADER}\n");
                others += 2;
            }
        }
        hamlet += 1;
        text += random.pick(&["77;;;;;;;;\n", ";Cộng;3;;;;;;\n", "Tổng số: 3 người\n"]);
        let heading = random.pick(&["Xóm #", "II;Xóm #;;;;;;;", "2. Xóm # (25 hộ)", ";Xóm: #"]);
        text += &format!("{}\n", heading.replace('#', &hamlet.to_string()));
        others += 2;
    }
    homes.push(format!("40//16681/Xóm {hamlet}"));
    (
        text + "99;Lò Văn An;1990;Nam;040090700499;Chủ hộ;;;\n",
        homes,
        others,
    )
}

#[test]
fn headings_give_the_hamlet_and_every_skipped_row_is_counted() {
    for seed in 0..20 {
        let (text, homes, others) = village(&mut Random(seed), &[""]);
        let read = read(&text, &PLAIN_WARD);
        read.has(home, &Vec::from_iter(homes.iter().map(String::as_str)));
        let counts = read
            .notes
            .lines()
            .filter_map(|it| it.split_once(", skipped: "));
        assert_eq!(
            counts
                .map(|it| it.1.parse::<usize>().unwrap())
                .sum::<usize>(),
            others
        );
    }
}

/// The refused rows of a file, as a workbook.
fn corrections(file: &[u8], flags: &[&str], lines: &[u64]) -> Vec<u8> {
    let mut reader = open(file, flags).unwrap();
    let rows = Vec::from_iter(lines.iter().map(|it| reader.copy_at(*it).unwrap()));
    let mut header = Vec::from_iter(reader.columns().map(|it| it.0.to_owned()));
    header.push("refusal".to_owned());
    write_workbook(&header, &rows).unwrap()
}

#[test]
fn a_corrected_row_reads_as_it_would_have_in_its_list() {
    for seed in 0..20 {
        let flags = &PLAIN_WARD[..if seed % 2 == 0 { 5 } else { 3 }];
        let (text, ..) = village(&mut Random(seed), &["", "đi vắng"]);
        let refused = read(&text, flags)
            .rows
            .into_iter()
            .filter(|it| it.content.is_err());
        let lines = Vec::from_iter(refused.map(|it| it.line));
        let adjusted = [flags, &["map ghi chú=-"]].concat();
        let mut expected = read(&text, &adjusted).rows;
        expected.retain(|it| lines.contains(&it.line));
        let file = corrections(text.as_bytes(), flags, &lines);
        for flags in [&adjusted[..], &["map ghi chú=-"]] {
            let rows = read(&file, flags).rows;
            assert_eq!(rows.len(), expected.len());
            for (row, expected) in rows.iter().zip(&expected) {
                assert_eq!(
                    row.content.as_ref().unwrap(),
                    expected.content.as_ref().unwrap()
                );
            }
        }
    }
}

#[test]
fn what_a_row_took_is_not_converted_from_a_legacy_font_twice() {
    let text = "Hä vµ tªn,Ngµy sinh,Giíi tÝnh,TØnh khai sinh,Quan he,Dia chi\nXãm 3\n\
        Lª V¨n Hßa,1960,Nam,40,CH,\nLª ThÞ Lan,1990,N÷,40,Con,\n";
    let flags = [PLAIN[0], PLAIN[1], "encoding tcvn3"];
    let value = |it: v1::PersonData| {
        let text = format!("{} {}", name(it.clone()), home(it));
        unicode_normalization::UnicodeNormalization::nfc(text.as_str()).collect()
    };
    read(corrections(text.as_bytes(), &flags, &[4]), &flags).has(value, &["Lê|Thị|Lan ///Xóm 3"]);
}

#[test]
fn a_distant_city_or_a_departure_is_no_street_of_the_ward() {
    let (doubt, gone) = ("!outside the ward", "!died or left");
    let cases = [
        ("Seoul", doubt),
        ("Sài Gòn", doubt),
        ("Số 3 (từ trần 2024)", gone),
        ("Xóm 2 - đã chuyển đi", gone),
        ("Buôn Krong Ana", "40//16681/Buôn Krong Ana"),
        ("Khu tái định cư số 2", "40//16681/Khu tái định cư số 2"),
    ];
    homes("Thường trú", &WARD, &cases);
}

#[test]
fn every_part_of_an_address_is_judged() {
    let distant = "12 Gangnam-daero, Seoul 06000|25 Teheran-ro Seoul|Số 9, P. Ba Đình|\
        123 Main Street, San Jose, CA 95112|Số 7 Xuân Thủy, Cầu Giấy|Số 5 Lê Lợi, Nha Trang|\
        Số 5 Yên Phụ, HN|Số 5 Lê Lợi, Q1|Hà Nội, Ba Đình, số 5|XKLĐ Nhật";
    let gone = "Xóm 3 (chết 2020)|Xom 3 (da chet)|Xóm 3 (mất)|Định cư ở Mỹ|Định cư Úc";
    let local = "12 Đường Hà Nội|Số 5, Lê Lợi|Xóm Hòa Bình|Khối Quang Trung|Số 5, Cầu Giấy|\
        12 Pasteur|P.12, Nhà Q1|Nga tu Tran Phu|Thôn Định Cư|Khu tái định cư tại xóm 2";
    for (cells, expected) in [
        (distant, "!outside the ward"),
        (gone, "!died or left"),
        (local, "40//16681/#"),
    ] {
        for cell in cells.split('|') {
            homes("Thường trú", &WARD, &[(cell, &expected.replace('#', cell))]);
        }
    }
}

const SHORT_HEADER: &str = "Họ tên;Năm sinh;Giới tính;Tỉnh khai sinh";
const PERSON: &str = "Lò A;1990;Nam;40";

#[test]
fn a_departure_is_found_in_any_cell() {
    for (row, expected) in [
        ("Lò A;1;từ trần", "!died or left"),
        ("Lò A;1 (đã chết);", "!died or left"),
        ("Lê Văn Tám từ trần;1;", "!ends with a remark"),
        ("Trần Từ;1;Đã mất sức lao động", "Trần||Từ"),
        ("Lê Từ Trần;1;Vận chuyển điện máy", "Lê|Từ|Trần"),
        ("Le Thi Tu Tran;1;", "Le|Thi Tu|Tran"),
    ] {
        list("STT;Nghề nghiệp", &[row], &[]).has(name, &[expected]);
    }
}

#[test]
fn a_departure_in_a_title_or_heading_covers_its_section() {
    let (gone, here) = ("!died or left", "Lò||A");
    for (lines, expected) in [
        ("DANH SÁCH NGƯỜI ĐÃ CHẾT|#|@|Xóm 5|@", &[gone, gone][..]),
        ("NHÂN KHẨU (không tính người đã chết)|#|@", &[here]),
        (
            "#|@|Định cư nước ngoài|@|Xóm 5|@",
            &[here, gone, gone, here],
        ),
        (
            "#|B. Đã chuyển đi|Xóm 5|@|Xóm 6|@|C. Đang thường trú|@",
            &[gone, gone, gone, "!", here],
        ),
    ] {
        let text = lines
            .replace('|', "\n")
            .replace('#', SHORT_HEADER)
            .replace('@', PERSON);
        read(book(&[&text]), &PLAIN).has(name, expected);
    }
}

#[test]
fn a_comment_or_the_name_of_a_sheet_is_a_remark() {
    let mut book = Workbook::new();
    for title in ["Thường trú", "Đã chết"] {
        let sheet = book.add_worksheet().set_name(title).unwrap();
        for (row, line) in (0..).zip([SHORT_HEADER, PERSON, PERSON]) {
            sheet.write_row(row, 0, line.split(';')).unwrap();
        }
        sheet
            .insert_note(2, 1, &rust_xlsxwriter::Note::new("từ trần"))
            .unwrap();
    }
    read(
        book.save_to_buffer().unwrap(),
        &[PLAIN[0], PLAIN[1], "sheet *"],
    )
    .has(
        name,
        &["Lò||A", "!column 2 has", "!sheet's name", "!comment"],
    );
}

#[test]
fn a_continuation_sheet_stays_under_its_heading() {
    let first = format!("{SHORT_HEADER}\nXóm 4\n{PERSON}");
    let last = format!("{PERSON}\nCộng xóm 4");
    read(
        book(&[&first, &last, PERSON]),
        &[&PLAIN_WARD[..], &["sheet *"]].concat(),
    )
    .has(home, &["40//16681/Xóm 4", "40//16681/Xóm 4", "40//16681/"]);
}
