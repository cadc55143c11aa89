//! Searches in small tables of persons.

use banyan_matching::{BLOCK_RECORDS_MAX, Duplicates, Table, find_duplicates, person};

const MINH: &str = "Lê Văn Minh|1990-04-05|male||Lê Văn Ba|Hà Thị Sen||16681|16681|16681|Thôn 3";

fn search(rows: &[impl AsRef<str>]) -> Duplicates {
    let mut table = Table::new(&person::MODEL);
    for row in rows {
        let mut values: Vec<&str> = row.as_ref().split('|').collect();
        values.resize(person::MODEL.fields.len(), "");
        table.push(&values);
    }
    find_duplicates(&table, 0.5)
}

fn pairs(rows: &[impl AsRef<str>]) -> Vec<[u32; 2]> {
    search(rows).pairs.iter().map(|pair| pair.records).collect()
}

#[test]
fn a_duplicate_is_found_among_six_but_twins_namesakes_and_sons_are_not() {
    let parents = "Lê Văn Ba|Hà Thị Sen";
    let twin = MINH.replace("Minh", "Quang");
    let brother = MINH.replace("Minh|1990-04-05", "Ninh|1993-11-20");
    let namesake = MINH.replace(parents, "Lê Đức Thọ|Vũ Thị Cúc");
    let son = MINH
        .replace(parents, "Lê Văn Minh|Đỗ Thu Hà")
        .replace("1990-04-05", "2018-09-17");
    for (from, to) in [
        ("Minh", "Minh"),
        ("Lê Văn Minh", "LE VAN MINH"),
        ("Minh", "Mnih"),
        ("Văn Minh", "Minh"),
        ("04-05", "05-04"),
        ("-04-05", ""),
        ("16681|Thôn 3", "00001|Số 8 Lê Lợi"),
    ] {
        let duplicate = MINH.replace(from, to);
        let rows = [MINH, &twin, &brother, &namesake, &son, &duplicate];
        assert_eq!(pairs(&rows), [[0, 5]], "{to}");
    }
}

#[test]
fn twins_with_similar_names_are_not_duplicates() {
    for name in ["Văn Vinh", "Quang Minh"] {
        assert!(
            pairs(&[MINH, &MINH.replace("Văn Minh", name)]).is_empty(),
            "{name}"
        );
    }
}

#[test]
fn a_name_and_birth_date_suffice_in_a_small_table() {
    assert_eq!(
        pairs(&["Vi Thị Lan|1960-03-02", "Vi Thị Lna|1960-03-02"]),
        [[0, 1]]
    );
}

#[test]
fn missing_values_never_agree() {
    for records in 0..4 {
        assert_eq!(search(&vec!["-| "; records]).compared, 0);
    }
}

#[test]
fn the_explanation_adds_up_to_the_score() {
    let found = search(&[MINH, &MINH.replace("Minh", "Mnih")]);
    let score = &found.pairs[0].score;
    let fields: f64 = score.evidence.iter().map(|field| field.weight).sum();
    assert!((score.prior_weight + fields + score.alternative_weight - score.weight).abs() < 1e-9);
    assert!((1.0 / (1.0 + (-score.weight).exp2()) - score.probability).abs() < 1e-9);
    assert_eq!(score.alternative, "twins");
}

#[test]
fn a_common_name_weighs_less_than_a_rare_one() {
    let rare = "Kha Thị Dịu|1975-08-19|female||Kha Văn Lực|Lô Thị Mơ";
    let mut rows = vec![MINH, MINH, rare, rare];
    rows.extend(["Lê Văn Minh"; 30]);
    let found = search(&rows);
    let weight = |records| {
        let pair = found.pairs.iter().find(|pair| pair.records == records);
        pair.unwrap().score.evidence[0].weight
    };
    assert!(weight([2, 3]) > weight([0, 1]) + 4.0);
}

#[test]
fn an_oversized_block_is_reported_and_other_keys_still_apply() {
    let mut rows = vec![MINH; 2];
    rows.resize(BLOCK_RECORDS_MAX, "|1990-04-05");
    assert_eq!(search(&rows).skipped, []);
    rows.push("|1990-04-05");
    let found = search(&rows);
    let skipped = &found.skipped[0];
    assert_eq!(skipped.key, ["birth_date"]);
    assert_eq!((skipped.blocks, skipped.records), (1, rows.len()));
    assert_eq!((found.compared, found.pairs[0].records), (1, [0, 1]));
}
