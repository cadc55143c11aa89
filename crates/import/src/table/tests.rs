//! Tables survive every way of saving them, and no line goes uncounted.

use std::io::BufReader;

use super::*;

/// A linear congruential generator: returns a number below its argument.
fn dice(mut state: u64) -> impl FnMut(usize) -> usize {
    move |bound| {
        state = state
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1);
        (state >> 33) as usize % bound
    }
}

fn open(bytes: &[u8], chunk: usize) -> Table<impl BufRead> {
    let mut table =
        Table::open(BufReader::with_capacity(chunk, bytes), &Options::default()).unwrap();
    table.read_header(|name| name == "h").unwrap();
    table
}

#[test]
fn random_tables_are_read_back_in_every_dialect() {
    let pool = [
        "",
        "Lò Thị",
        "a,b;c\td|e",
        "\"",
        "x\ny",
        "x\r\n\r\ny",
        "007",
        "𡨸",
    ];
    for seed in 0..200 {
        let mut roll = dice(seed);
        let (separator, end) = (
            [",", ";", "\t", "|"][roll(4)],
            ["\n", "\r\n", "\r"][roll(3)],
        );
        let title = format!("Title{end}{end}").repeat(roll(2));
        let mut text = format!("\u{feff}{title}{}{end}", ["h"; 3].join(separator));
        let (mut expected, mut blank) = (Vec::new(), 0);
        // Some files are larger than the window.
        for _ in 0..if seed < 4 { 15_000 } else { roll(20) } {
            let row = [(); 3].map(|()| pool[roll(pool.len())]);
            text += &row
                .map(|cell| format!("\"{}\"", cell.replace('"', "\"\"")))
                .join(separator);
            text += end;
            if row == [""; 3] {
                blank += 1;
            } else {
                expected.push(row);
            }
        }
        let bytes: Vec<u8> = match seed % 3 {
            0 => text.into_bytes(),
            1 => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            _ => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        };
        let mut table = open(&bytes, 1 + roll(500));
        for row in expected {
            assert!(table.advance().unwrap(), "seed {seed}");
            assert!(table.cells().unwrap().eq(row), "seed {seed}");
        }
        assert!(!table.advance().unwrap(), "seed {seed}");
        assert_eq!(
            (table.blank_rows, table.offset()),
            (blank, bytes.len() as u64),
            "seed {seed}"
        );
    }
}

#[test]
fn random_damage_never_swallows_a_good_row() {
    for seed in 0..300 {
        let mut roll = dice(seed);
        let mut bytes = b"h,h,h\n".to_vec();
        for _ in 0..10 {
            for _ in 0..roll(8) {
                bytes.push(b"\"\",,x \r\n\xff"[roll(9)]);
            }
            bytes.extend(b"\n1,2,3\n");
        }
        let (mut table, mut good) = (open(&bytes, 64), 0);
        while table.advance().unwrap() {
            good += usize::from(table.cells().is_ok_and(|cells| cells.eq(["1", "2", "3"])));
        }
        assert_eq!(good, 10, "seed {seed}");
    }
}

#[test]
fn the_inputs_of_a_key_do_not_depend_on_how_earlier_lines_are_read() {
    let mut table = open(b"h,h,h\n,,\n\n1,\"a\nb\",3\n1,a\rb,3\n4,5,6\r\r\n", 64);
    while table.advance().unwrap() {}
    assert_eq!(
        (table.record.ordinal, &table.record.raw[..]),
        (4, &b"4,5,6\r"[..])
    );
}

#[test]
fn a_code_page_is_used_only_if_it_is_named() {
    for (encoding, expected) in [(None, None), (Some("windows-1258".into()), Some("Văn"))] {
        let mut table = Table::open(
            &b"V\xe3n"[..],
            &Options {
                encoding,
                sheet: None,
            },
        )
        .unwrap();
        table.advance().unwrap();
        assert_eq!(table.text().ok(), expected);
    }
}

#[test]
fn the_workbook_limit_applies_to_the_unpacked_size() {
    let file = write_workbook(&["x".repeat(30_000)], &[]).unwrap();
    assert!(file.len() < 20_000);
    assert!(matches!(
        workbook::check_size(&file, 20_000),
        Err(workbook::ReadError::TooLarge)
    ));
}

#[test]
fn a_merged_range_creates_no_rows_below_the_data() {
    let mut book = rust_xlsxwriter::Workbook::new();
    let (sheet, format) = (book.add_worksheet(), rust_xlsxwriter::Format::new());
    sheet.merge_range(0, 0, 5_000, 0, "a", &format).unwrap();
    sheet.write_column(0, 1, ["b", "c"]).unwrap();
    let csv = workbook::read(&book.save_to_buffer().unwrap(), None)
        .unwrap()
        .remove(0)
        .csv;
    let csv = String::from_utf8(csv).unwrap().replace('"', "");
    assert_eq!(Vec::from_iter(csv.lines()), ["a,b", "a,c"]);
}

#[test]
fn a_workbook_has_dates_numbers_merged_cells_and_sheets() {
    let mut book = rust_xlsxwriter::Workbook::new();
    let date = rust_xlsxwriter::Format::new().set_num_format("mm/dd/yyyy");
    book.add_worksheet().write(0, 0, "cover").unwrap();
    let sheet = book.add_worksheet();
    sheet.write_row(1, 0, ["h"; 3]).unwrap();
    sheet.merge_range(2, 0, 3, 0, "Bản\n\"Na\"", &date).unwrap();
    sheet.write_with_format(2, 1, 36_527, &date).unwrap();
    sheet.write(2, 2, 40_187_000_001.0).unwrap();
    sheet.write_with_format(3, 1, 1948, &date).unwrap();
    let file = book.save_to_buffer().unwrap();
    assert!(matches!(
        workbook::read(&file, None),
        Err(workbook::ReadError::SeveralSheets)
    ));
    let mut table = Table::open(
        &file[..],
        &Options {
            encoding: None,
            sheet: Some("Sheet2".into()),
        },
    )
    .unwrap();
    table.read_header(|name| name == "h").unwrap();
    for (line, day, number) in [
        (3, "2000-01-02", "40187000001"),
        (4, sheet::YEAR_OR_DATE, ""),
    ] {
        table.advance().unwrap();
        assert_eq!(table.record.line, line);
        assert!(table.cells().unwrap().eq(["Bản \"Na\"", day, number]));
        assert_eq!(table.check_cell(day, true).is_ok(), line == 3);
        assert!(table.check_cell(day, false).is_err());
    }
}
