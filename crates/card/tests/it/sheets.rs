//! A document's PDF, read back with Poppler and ZBar.

use banyan_card::sheet::{Cell, Sheet, Table};
use rand::distr::{Alphanumeric, SampleString as _};
use rand::{SeedableRng as _, rngs::StdRng};

use crate::fixture::Fixture;

#[test]
#[ignore = "needs Poppler and ZBar"]
fn interop_the_largest_household_fits_and_the_last_page_scans() {
    let name = |number| format!("{number} {}", "Nguyễn Thị ".repeat(9));
    let cell = |value| Cell {
        label: "Con".into(),
        value,
        is_signed: false,
    };
    let texts = (0..=12).map(name).chain(["Đường Lê Lợi, ".repeat(25)]);
    let member = |number| {
        let (born, pin) = ("16/05/2000".to_owned(), format!("0403001000{number:02}"));
        [
            format!("{number}"),
            name(number),
            born,
            pin,
            "Con dâu".to_owned(),
        ]
    };
    let table = Table {
        title: "Các thành viên".into(),
        heads: ["STT", "Họ và tên", "Ngày sinh", "Số định danh", "Quan hệ"].map(String::from),
        rows: (1..=50).map(member).collect(),
    };
    let sheet = Sheet {
        cells: texts.map(cell).collect(),
        table: Some(table.clone()),
        // As long as a code with an intermediate certificate.
        code: Alphanumeric.sample_string(&mut StdRng::seed_from_u64(1), 1_500),
        ..Default::default()
    };
    let f = Fixture::new();
    let pdf = sheet.to_pdf().unwrap();
    assert_eq!(banyan_card::sheet::embedded_code(&pdf).unwrap(), sheet.code);
    f.write("c.pdf", pdf);
    let compact = |text: &str| text.split_whitespace().collect::<String>();
    let printed = compact(&f.run("pdftotext -raw c.pdf -").unwrap());
    for Cell { value, .. } in &sheet.cells {
        assert!(printed.contains(&compact(value)), "{value}");
    }
    for row in &table.rows {
        assert!(printed.contains(&compact(&row.concat())), "{row:?}");
    }
    let scan = "pdftoppm -gray -f 2 -r 200 c.pdf page; zbarimg -q --nodbus --raw -Sdisable -Sqr.enable $(ls page-* | tail -1)";
    assert_eq!(f.run(scan).unwrap().trim(), sheet.code);
}
