//! Resident lists, written from invented records.

use banyan_wire::v1::{self, Relation};
use tempfile::NamedTempFile;

use super::list::List;
use super::sheet::Sheet;

fn resident(pin: &str, household: &str, relation: Relation, detail: &str) -> v1::PersonVersion {
    let data = v1::PersonData {
        household: Some(v1::Household {
            number: household.to_owned(),
            relation: relation.into(),
            ..Default::default()
        }),
        permanent_residence: Some(v1::Place {
            detail: detail.to_owned(),
            ..Default::default()
        }),
        ..Default::default()
    };
    v1::PersonVersion {
        pin: pin.to_owned(),
        data: Some(data),
        ..Default::default()
    }
}

fn write(
    sheet: fn(NamedTempFile, &[String]) -> std::io::Result<Sheet<NamedTempFile>>,
) -> NamedTempFile {
    let mut list = List::new(|header| sheet(NamedTempFile::new()?, header)).unwrap();
    for person in [
        resident("001090000003", "10", Relation::Head, "=1+1"),
        resident("001090000002", "9", Relation::Child, ""),
        resident("001090000001", "9", Relation::Head, ""),
    ] {
        list.add(&person, person.data.as_ref().unwrap()).unwrap();
    }
    list.finish().unwrap()
}

#[test]
fn a_csv_list_has_heads_first_and_no_formulas() {
    let file = write(Sheet::csv);
    let rows = csv::Reader::from_path(file.path())
        .unwrap()
        .into_deserialize();
    let rows: Vec<std::collections::HashMap<String, String>> = rows.map(Result::unwrap).collect();
    let pins = Vec::from_iter(rows.iter().map(|row| row["pin"].as_str()));
    assert_eq!(pins, ["001090000001", "001090000002", "001090000003"]);
    assert_eq!(rows[2]["permanent_detail"], "'=1+1");
}

#[test]
fn a_workbook_holds_only_text() {
    let mut book = zip::ZipArchive::new(write(Sheet::xlsx).reopen().unwrap()).unwrap();
    let sheet = std::io::read_to_string(book.by_name("xl/worksheets/sheet1.xml").unwrap()).unwrap();
    assert!(sheet.contains("<t>001090000001</t>") && sheet.contains("<t>=1+1</t>"));
    assert!(!sheet.contains("<f>") && !sheet.contains("<v>"));
}

#[test]
fn a_monthly_workbook_states_its_origin_after_its_counts() {
    let as_of = v1::AsOf {
        node: "nghe-an-1".into(),
        staleness_ms: Some(90_001),
        ..Default::default()
    };
    let origin = crate::origin((2026, 3), Some(&as_of), |it| it.to_string(), "unknown");
    assert_eq!(origin, ["2026-03", "nghe-an-1", "unknown", "91"]);
    let mut row = vec!["40".to_owned(), "7".to_owned()];
    row.extend(origin);
    let mut sheet = Sheet::xlsx(NamedTempFile::new().unwrap(), &[]).unwrap();
    sheet.add_counts(&row, 1..2).unwrap();
    let mut book = zip::ZipArchive::new(sheet.finish().unwrap().reopen().unwrap()).unwrap();
    let sheet = std::io::read_to_string(book.by_name("xl/worksheets/sheet1.xml").unwrap()).unwrap();
    for cell in [
        "<t>40</t>",
        "<v>7</v>",
        "<t>2026-03</t>",
        "<t>nghe-an-1</t>",
    ] {
        assert!(sheet.contains(cell), "{sheet}");
    }
}
