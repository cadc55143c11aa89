//! Parents, other names and family links as evidence.

use banyan_matching::person::{self, NAME, PARENT_LINK, SPOUSE_LINK};
use banyan_matching::{Level, Table, find_duplicates};

const KHUE: &str = "Phan Đình Khuê|1961-04-17|Phan Đình Tứ|Ngô Thị Sâm";

/// Takes the name, birth date, father and mother of persons at one address.
fn table(rows: &[&str]) -> Table {
    let mut table = Table::new(&person::LINKED_MODEL);
    for row in rows {
        let parts: Vec<&str> = row.split('|').chain([""; 2]).collect();
        let (name, born, father, mother, ward) = (parts[0], parts[1], parts[2], parts[3], "16711");
        table.push(&[
            name, born, "male", "", father, mother, "", ward, "", ward, "Số 5", "", "", "",
        ]);
    }
    table
}

fn pairs(table: &Table) -> Vec<[u32; 2]> {
    let found = find_duplicates(table, 0.5);
    found.pairs.iter().map(|pair| pair.records).collect()
}

#[test]
fn parents_written_otherwise_still_agree() {
    for (parents, level) in [
        ("Không rõ|Không rõ", None),
        ("Tứ|Sâm", Some(Level::Partial)),
        ("Ngô Thị Sâm|Phan Đình Tứ", Some(Level::Reordered)),
        ("Ngô Thị Sâm|", Some(Level::Reordered)),
    ] {
        let copy = format!("Phan Đình Khuê|1961-04-17|{parents}");
        let found = find_duplicates(&table(&[&copy, KHUE]), 0.5);
        assert_eq!(found.pairs[0].score.evidence[4].level, level, "{parents}");
    }
}

#[test]
fn placeholders_are_missing_but_similar_names_are_not() {
    for (name, missing) in [
        ("KHONG RO", true),
        ("Không rõ Không rõ", true),
        ("(đã mất)", true),
        ("N/A", true),
        ("0", true),
        ("Khổng Rô", false),
        ("Khong Van Minh", false),
        ("Mật", false),
    ] {
        let table = table(&[&format!("{name}|1961")]);
        assert_eq!(table.values(0)[NAME].is_empty(), missing, "{name}");
    }
}

#[test]
fn a_generation_is_a_typing_error_only_if_the_parents_agree() {
    for [elder, younger] in [["1950-01-01", "1980-01-01"], ["1950-06-15", "1980-06-15"]] {
        let elder = format!("Vàng A Sính|{elder}");
        let younger = format!("Vàng A Sính|{younger}|Vàng A Vừ|Lầu Thị Dua");
        assert!(pairs(&table(&[&elder, &younger])).is_empty(), "{elder}");
    }
    assert_eq!(
        pairs(&table(&[KHUE, &KHUE.replace("1961", "1916")])),
        [[0, 1]]
    );
}

#[test]
fn twins_whose_names_differ_in_tone_are_not_duplicates() {
    let [thuy, twin] = ["Thúy", "Thủy"].map(|name| KHUE.replace("Khuê", name));
    assert!(pairs(&table(&[&thuy, &twin])).is_empty());
}

#[test]
fn a_former_or_other_name_finds_a_renamed_person() {
    let renamed = KHUE.replace("Khuê", "Tèo");
    for (other, found) in [("Phan Đình Khuê", 1), ("Khuê", 1), ("Bi", 0), ("", 0)] {
        let mut table = table(&[KHUE, &renamed]);
        table.add_value(1, NAME, &person::other_name("Phan Đình Tèo", other));
        assert_eq!(pairs(&table).len(), found, "{other}");
    }
}

#[test]
fn a_placeholder_is_no_other_name() {
    assert!(!table(&[KHUE]).add_value(0, NAME, &person::other_name("Phan Đình Khuê", "Không")));
}

#[test]
fn a_common_parent_or_spouse_is_evidence() {
    for field in [PARENT_LINK, SPOUSE_LINK] {
        let mut table = table(&["Phan Đình Khuê|1961-04-17", "Phan Khuê|1963"]);
        assert!(pairs(&table).is_empty());
        for (record, relative) in [(0, "R7"), (0, "R8"), (1, "R8")] {
            table.add_value(record, field, relative);
        }
        assert_eq!(pairs(&table), [[0, 1]], "{field}");
    }
}

#[test]
fn twins_siblings_and_successive_spouses_are_not_duplicates() {
    for (field, other) in [
        (PARENT_LINK, KHUE.replace("Khuê", "Khoa")),
        (
            PARENT_LINK,
            KHUE.replace("Khuê|1961-04-17", "Khuể|1964-09-02"),
        ),
        (SPOUSE_LINK, "Vi Văn Lực|1961-11-30".to_owned()),
    ] {
        let mut table = table(&[KHUE, &other]);
        table.add_value(0, field, "R7");
        table.add_value(1, field, "R7");
        assert!(pairs(&table).is_empty(), "{other}");
    }
}

#[test]
fn records_linked_to_each_other_are_two_persons() {
    let mut table = table(&[KHUE; 2]);
    table.mark_distinct([1, 0]);
    assert!(pairs(&table).is_empty());
}
