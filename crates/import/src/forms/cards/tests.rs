//! Tests of reading card lists.

use banyan_wire::json::{cards::state, date};
use rust_xlsxwriter::{ExcelDateTime, Workbook};

use super::*;

const PIN: &str = "040190000001";

/// Each row as its issue date, expiry, state and given name, or as its first fault.
fn read(input: &[u8], format: Format, settings: &Settings) -> Result<Vec<String>, OpenFault> {
    let show = |row: io::Result<Row>| match row.unwrap().content {
        Ok(step) => {
            assert_eq!(step.pin, PIN);
            let card = step.existing.unwrap();
            let mut parts = Vec::from_iter(card.issued.iter().chain(&card.expires).map(date));
            parts.extend(card.never_expires.then(|| "never".to_owned()));
            parts.extend(card.expired.then(|| "passed".to_owned()));
            parts.extend((card.state != 0).then(|| state(card.state())));
            parts.extend(card.name.map(|it| it.given));
            parts.join(" ")
        }
        Err(faults) => format!("{}: {}", faults[0].column, faults[0].reason),
    };
    Ok(Reader::open(input, format, settings)?.map(show).collect())
}

fn csv(text: &str) -> Vec<String> {
    read(
        text.replace('#', PIN).as_bytes(),
        Format::Csv,
        &Settings::default(),
    )
    .unwrap()
}

#[test]
fn a_card_needs_its_holders_name_or_birthday_unless_it_is_removed() {
    let list = format!("pin,issued\n{PIN},15/4/2021");
    let mut settings = Settings::default();
    let error = read(list.as_bytes(), Format::Csv, &settings).unwrap_err();
    assert!(
        error.to_string().contains("full_name or birth_date"),
        "{error}"
    );
    settings.remove = true;
    assert_eq!(
        read(list.as_bytes(), Format::Csv, &settings).unwrap(),
        ["2021-04-15"]
    );
    for (holder, expected) in [
        ("Lô Thị An,", "2021-04-15 An"),
        (",17/5/1990", "2021-04-15"),
        (",", "full_name: is required"),
        (",1990", "full_name: is required"),
    ] {
        let rows = csv(&format!(
            "pin,issued,full_name,birth_date\n#,15/4/2021,{holder}"
        ));
        assert!(rows[0].starts_with(expected), "{holder}: {rows:?}");
    }
}

#[test]
fn an_offices_list_is_read_between_its_title_and_its_footer() {
    let list = "DANH SÁCH THẺ\n\
        STT;Tên;Họ đệm;Giới tính;Số CCCD;Ngày cấp;Có giá trị đến;Tình trạng\n\
        1;An;Lô Thị;Nữ;040 190 000 001;5/4/2021;17052030;Đã mất\n\n\
        2;Ba;Lô Thị;;#;15.04.2021;Không thời hạn;\n\
        Tổng cộng: 2\n";
    assert_eq!(
        csv(list),
        ["2021-04-05 2030-05-17 lost An", "2021-04-15 never Ba"]
    );
    assert_eq!(
        csv("Title\npin\tissued\tborn\n#\t2021-04-15\t1990-05-17"),
        ["2021-04-15"]
    );
}

#[test]
fn a_doubtful_cell_refuses_only_its_row() {
    for (row, fault) in [
        (
            "40190000001,15/4/2021,,,",
            "pin: must be 12 digits; leading zeros",
        ),
        ("#,,,,", "issued: is required"),
        ("#,2021,,,", "issued: must have a day"),
        ("#,15/4/21,,,", "issued: "),
        ("#,44301,,,", "issued: "),
        ("#,31/4/2021,,,", "issued: "),
        ("#,15/4/2021,2030,,", "expires: "),
        ("#,15/4/2021,,stolen,", "state: must be one of"),
        ("#,15/4/2021,1/1/2099,expired,", "state: an expired card"),
        ("#,15/4/2021,never,expired,", "state: an expired card"),
        ("#,15/4/2021,,,đã thu hồi năm 2023", "row: a remark"),
        ("#,15/4/2021,,,bị đánh cắp", "row: a remark"),
        ("#,15/4/2021,,,đã cắt góc", "row: a remark"),
        ("#,15/4/2021", "row: row has 3 fields"),
    ] {
        let rows = csv(&format!(
            "born,pin,issued,expires,state,note\n17/5/1990,{row}\n\
             17/5/1990,#,1/2/2016,1/1/2020,hết hạn,\n"
        ));
        assert!(rows[0].starts_with(fault), "{row}: {rows:?}");
        assert_eq!(rows[1], "2016-02-01 2020-01-01 active");
    }
}

#[test]
fn an_expired_card_needs_no_date() {
    assert_eq!(
        csv("pin,issued,state,born\n#,15/4/2021,Hết hạn,17/5/1990"),
        ["2021-04-15 passed active"]
    );
}

#[test]
fn one_month_first_column_makes_dates_ambiguous() {
    let rows = csv("pin,issued,birth_date\n#,3/4/2021,17/5/1990\n#,4/15/2021,17/5/1990\n");
    assert!(rows[0].starts_with("issued: is ambiguous") && rows[1].starts_with("issued: "));
}

#[test]
fn a_workbooks_swapped_dates_and_hidden_rows_are_refused() {
    let mut book = Workbook::new();
    let sheet = book.add_worksheet();
    let style = |text: &str| rust_xlsxwriter::Format::new().set_num_format(text);
    sheet.write_row(0, 0, ["pin", "issued", "name"]).unwrap();
    sheet.write_column(1, 2, ["Lô Thị An"; 3]).unwrap();
    for row in 1..4 {
        sheet
            .write_number_with_format(row, 0, 40_190_000_001.0, &style("000000000000"))
            .unwrap();
    }
    let swapped = ExcelDateTime::from_ymd(2021, 3, 4).unwrap();
    sheet
        .write_datetime_with_format(1, 1, swapped, &style("mm/dd/yyyy"))
        .unwrap();
    sheet.write_column(2, 1, ["15/04/2021"; 2]).unwrap();
    sheet.set_row_hidden(3).unwrap();
    let rows = read(
        &book.save_to_buffer().unwrap(),
        Format::Csv,
        &Settings::default(),
    )
    .unwrap();
    assert!(rows[0].contains("swapped day and month"), "{rows:?}");
    assert_eq!(
        rows[1..],
        ["2021-04-15 An".to_owned(), format!("row: {HIDDEN}")]
    );
}

#[test]
fn a_header_is_refused_until_every_column_is_known() {
    for (header, map, error) in [
        ("pin,expires", None, Some("missing columns: issued")),
        ("pin,issued,stat", None, Some("unknown columns: stat")),
        ("pin,issued,stat,name", Some("stat=state"), None),
        ("pin,issued,Ngày mất", None, Some("unknown columns")),
        ("pin,issued,Ngày cấp", None, Some("named twice: issued")),
        ("pin,issued,Ngày cấp,born", Some("3=-"), None),
        ("pin,issued", Some("3=-"), Some("matches no column")),
        ("040190000001,15/4/2021", None, Some("first row is data")),
        ("<?xml version='1.0'?>", None, Some("XML")),
    ] {
        let settings = Settings {
            map: map.iter().map(|it| it.parse().unwrap()).collect(),
            ..Settings::default()
        };
        match (read(header.as_bytes(), Format::Csv, &settings), error) {
            (Err(found), Some(error)) => assert!(found.to_string().contains(error), "{found}"),
            (result, _) => assert!(result.is_ok() && error.is_none(), "{header}"),
        }
    }
}

#[test]
fn json_members_must_be_known_single_strings() {
    for (more, expected) in [
        (r#""state": "held""#, "2021-04-15 held"),
        (r#""state": 9"#, "state: must be a string"),
        (
            r#""issued": "2022-01-01""#,
            "issued: appears more than once",
        ),
        (r#""stat": "lost""#, "row: object has a member"),
    ] {
        let line = format!(
            r#"{{"pin": "{PIN}", "issued": "2021-04-15", "birth_date": "1990-05-17", {more}}}"#
        );
        let rows = read(line.as_bytes(), Format::JsonLines, &Settings::default()).unwrap();
        assert!(rows[0].starts_with(expected), "{rows:?}");
    }
}

#[test]
fn a_damaged_row_never_affects_the_next() {
    let row = format!("{PIN},15/4/2021,never,mất,Lô Thị An,1990");
    for at in 0..row.len() {
        for byte in *b"\0\xff\",/9 |" {
            let mut damaged = row.clone().into_bytes();
            damaged[at] = byte;
            let header = b"pin,issued,expires,state,full_name,birth_date";
            let file = [&header[..], &damaged, row.as_bytes()].join(&b'\n');
            let reader = Reader::open(&file[..], Format::Csv, &Settings::default()).unwrap();
            let rows: Vec<Row> = reader.map(Result::unwrap).collect();
            assert!(rows.len() == 2 && rows[1].content.is_ok(), "{at} {byte}");
        }
    }
}

#[test]
fn a_card_is_not_active_by_default_where_the_list_says_otherwise() {
    let header = "pin,issued,born,state";
    let rows = "#,15/4/2021,17/5/1990,\n#,15/4/2021,17/5/1990,active";
    for warning in [
        "THẺ ĐÃ THU HỒI",
        "DS_the_bi_mat",
        "II,Thẻ hết hạn",
        "Lost cards",
    ] {
        for list in [
            format!("{warning}\n{header}\n{rows}"),
            format!("{header}\n{warning}\n{rows}"),
        ] {
            let read = csv(&list);
            let [.., stateless, active] = &read[..] else {
                panic!("{read:?}");
            };
            assert!(stateless.starts_with("state: is required"), "{list}");
            assert_eq!(active, "2021-04-15 active");
        }
        let check = |rows: &str| {
            let list = format!("{header}\n{rows}\nGhi chú: {warning}").replace('#', PIN);
            let reader = Reader::open(list.as_bytes(), Format::Csv, &Settings::default());
            reader.unwrap().check_footers()
        };
        assert!(check(rows).unwrap_err().to_string().starts_with("line 4"));
        check(rows.lines().last().unwrap()).unwrap();
    }
    for title in [
        "THẺ ĐÃ CẤP",
        "Tài liệu mật",
        "Thẻ CCCD (không kể thẻ bị mất)",
    ] {
        assert_eq!(csv(&format!("{title}\n{header}\n{rows}"))[0], "2021-04-15");
    }
}

#[test]
fn a_comment_or_a_sheets_name_asks_for_the_state() {
    for (name, comment, expected) in [
        ("Thẻ", None, "2021-04-15"),
        ("Thẻ bị mất", None, "state: is required"),
        ("Thẻ", Some("Hỏi lại"), "state: is required"),
    ] {
        let mut book = Workbook::new();
        let sheet = book.add_worksheet().set_name(name).unwrap();
        let rows = [["pin", "issued", "born"], [PIN, "15/4/2021", "17/5/1990"]];
        sheet.write_row_matrix(0, 0, rows).unwrap();
        if let Some(text) = comment {
            let note = rust_xlsxwriter::Note::new(text);
            sheet.insert_note(1, 0, &note).unwrap();
        }
        let file = book.save_to_buffer().unwrap();
        let rows = read(&file, Format::Csv, &Settings::default()).unwrap();
        assert!(rows[0].starts_with(expected), "{name}: {rows:?}");
    }
}

#[test]
fn a_formula_without_a_result_is_not_an_empty_cell() {
    use std::io::{Cursor, Write as _};

    let mut book = Workbook::new();
    let sheet = book.add_worksheet();
    sheet
        .write_row(0, 0, ["pin", "issued", "born", "state"])
        .unwrap();
    sheet
        .write_row(1, 0, [PIN, "15/4/2021", "17/5/1990"])
        .unwrap();
    sheet.write_formula(1, 3, "=E2").unwrap();
    let mut saved = zip::ZipArchive::new(Cursor::new(book.save_to_buffer().unwrap())).unwrap();
    let refused = "state: the cell holds a formula";
    for (cell, expected) in [
        ("><f>E2</f>", refused),
        ("><f>E2</f><v/>", refused),
        ("><f>E2</f><v></v>", refused),
        (r#" t="str"><f>E2</f><v></v>"#, "2021-04-15"),
        (r#" t="str"><f>E2</f><v/>"#, "2021-04-15"),
        (r#" t="str"><f>E2</f><v>lost</v>"#, "2021-04-15 lost"),
    ] {
        let mut file = zip::ZipWriter::new(Cursor::new(Vec::new()));
        for index in 0..saved.len() {
            let part = saved.by_index(index).unwrap();
            let name = String::from_utf8_lossy(part.name_raw()).into_owned();
            file.start_file(name, zip::write::SimpleFileOptions::default())
                .unwrap();
            let text = io::read_to_string(part).unwrap();
            let text = text.replace("><f>E2</f><v>0</v>", cell);
            file.write_all(text.as_bytes()).unwrap();
        }
        let file = file.finish().unwrap().into_inner();
        let rows = read(&file, Format::Csv, &Settings::default()).unwrap();
        assert!(rows[0].starts_with(expected), "{cell}: {rows:?}");
    }
}

#[test]
fn json_in_another_shape_is_refused_once() {
    for (text, format, cause) in [
        ("[\n {\"pin\": \"1\"}\n]", Format::JsonLines, "JSON array"),
        ("\u{feff}{\"pin\": \"1\"}", Format::Csv, "--format jsonl"),
    ] {
        let error = read(text.as_bytes(), format, &Settings::default()).unwrap_err();
        assert!(error.to_string().contains(cause), "{error}");
    }
}
