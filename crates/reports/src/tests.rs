//! Resident lists, written from invented records.

use banyan_wire::v1::{self, Relation};
use tempfile::NamedTempFile;

use crate::{Export, Format, Sheet, Wording};

mod merged_ward;
mod round_trip;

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
        life_status: v1::LifeStatus::Alive.into(),
        ..Default::default()
    }
}

fn write(
    format: Format,
    wording: Wording,
    only: &str,
    page: &v1::ScanPersonsResponse,
) -> NamedTempFile {
    let scan = v1::ScanPersonsRequest {
        only: only.to_owned(),
        ..Default::default()
    };
    let mut export = Export::new(format, wording, &scan, NamedTempFile::new().unwrap()).unwrap();
    export.add(page).unwrap();
    export.finish(0).unwrap()
}

fn residents(format: Format) -> NamedTempFile {
    let page = v1::ScanPersonsResponse {
        persons: vec![
            resident("001090000003", "10", Relation::Head, "=1+1"),
            resident("001090000002", "9", Relation::Child, ""),
            resident("001090000001", "09", Relation::Head, ""),
        ],
        ..Default::default()
    };
    write(format, Wording::Keys, "", &page)
}

#[test]
fn a_stay_is_exported_with_its_address_term_and_host_even_if_the_record_is_withheld() {
    let day = |month| v1::Date {
        year: 2026,
        month,
        day: 5,
    };
    let stay = v1::Stay {
        place: Some(v1::Place {
            detail: "Nhà trọ số 3".into(),
            ..Default::default()
        }),
        since: Some(day(1)),
        until: Some(day(9)),
        host: Some(v1::StayHost {
            name: "Lê Thị Hòa".into(),
            pin: String::new(),
        }),
        ..Default::default()
    };
    let mut tenant = resident("001090000001", "", Relation::Unspecified, "");
    tenant.withheld.push(Default::default());
    let page = v1::ScanPersonsResponse {
        persons: vec![tenant],
        stays: vec![stay],
        ..Default::default()
    };
    let text = |wording| {
        let file = write(Format::Csv, wording, "temporary", &page);
        std::io::read_to_string(file.reopen().unwrap()).unwrap()
    };
    let (keys, clerks) = (text(Wording::Keys), text(Wording::Vietnamese));
    assert!(keys.contains("record_version,stay_address,stay_from,stay_until,stay_host"));
    assert!(keys.contains("Nhà trọ số 3,2026-01-05,2026-09-05,Lê Thị Hòa"));
    assert!(clerks.contains("001090000001,,,Nhà trọ số 3,05/01/2026,05/09/2026,Lê Thị Hòa,"));
}

#[test]
fn temporary_residents_are_sorted_by_address_and_household_across_pages_in_both_wordings() {
    let tenants = [
        ("001090000004", "Số 10 Lê Lợi", 1),
        ("001090000001", "Số 9 Lê Lợi", 7),
        ("001090000003", "Số 9 Lê Lợi", 8),
        ("001090000002", "số 09, Le Loi", 7),
    ];
    let scan = v1::ScanPersonsRequest {
        only: "temporary".to_owned(),
        ..Default::default()
    };
    for wording in [Wording::Keys, Wording::Vietnamese] {
        let file = NamedTempFile::new().unwrap();
        let mut export = Export::new(Format::Csv, wording, &scan, file).unwrap();
        for (pin, detail, household) in tenants {
            let mut tenant = resident(pin, "", Relation::Child, "");
            tenant.residence.get_or_insert_default().household_id = household;
            let mut stay = v1::Stay::default();
            detail.clone_into(&mut stay.place.get_or_insert_default().detail);
            let page = v1::ScanPersonsResponse {
                persons: vec![tenant],
                stays: vec![stay],
                ..Default::default()
            };
            export.add(&page).unwrap();
        }
        let file = export.finish(0).unwrap();
        let text = std::io::read_to_string(file.reopen().unwrap()).unwrap();
        let positions = (1..=4).map(|serial| text.find(&format!("00109000000{serial}")).unwrap());
        assert!(positions.is_sorted(), "{text}");
    }
}

#[test]
fn a_csv_list_has_heads_first_and_no_formulas() {
    let file = residents(Format::Csv);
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
    let mut book = zip::ZipArchive::new(residents(Format::Xlsx).reopen().unwrap()).unwrap();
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
