//! One person gets one number, can be found as typed, and is counted in the right ward.

use serde_json::{Value, json};

use crate::desk::{Desk, Nodes};

const FORMS: &str = "\
form_number,office,issued,family_name,middle_name,given_name,birth_date,sex,birth_registration_province,permanent_province,permanent_ward
P-1,CA.40,2025-03-04,Đinh,Văn,Hóa,1985-03-09,male,40,40,16681
P-2,CA.40,2025-03-04,Đinh,Văn,Hòa,1985-03-09,male,40,40,16681
P-3,CA.40,2025-03-04,H',Dung,Niê,1950,female,40,40,16681
P-4,CA.40,2025-03-04,H',Dung,Niê,1950,female,40,40,16681
P-5,CA.01,2025-03-04,Vi,Thị,Hòa,1985-03-09,female,24,01,00118
P-6,CA.01,2025-09-04,Löõ,Thò,Meán,1960-01-02,female,01,01,00118
";
const REGISTRAR: &str = "banyan --as registrar@nghe-an";
const CENTRE: &str = "banyan --as centre@central";
const FRESH: &str = "--consistency linearizable";

fn read(desk: &Desk, who: &str, command: &str) -> Value {
    serde_json::from_str(
        &desk
            .types(&format!("{who} {command} {FRESH} --json"))
            .ends_with(0)
            .out,
    )
    .unwrap()
}

/// Each result's record number and how it matched.
fn find(desk: &Desk, who: &str, query: &str) -> Value {
    let found = desk
        .types(&format!("{who} person find --name {query} {FRESH} --json"))
        .ends_with(0)
        .answer("person find");
    let persons = found["persons"].as_array().unwrap().iter().enumerate();
    persons
        .map(|(at, person)| json!([person["person_id"], found["matches"][at]]))
        .collect()
}

fn pin(desk: &Desk, name: &str) -> String {
    let found = read(desk, CENTRE, &format!("person find --name '{name}'"));
    found["persons"][0]["pin"].as_str().unwrap().to_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_office_file_is_entered_once_searched_and_reported() {
    let (cluster, desk) = Nodes::VoterAndProvince.start().await;
    for (who, file, exit, new) in [(REGISTRAR, "a.csv", 8, 4), (CENTRE, "b.csv", 0, 2)] {
        std::fs::write(desk.folder.join(file), FORMS).unwrap();
        let import = desk
            .types(&format!("{who} import {file} --json"))
            .ends_with(exit);
        assert_eq!(import.answer("import")["classes"]["new"], new);
    }
    desk.types(&format!(
        "{CENTRE} unit reform builtin:2025-07 --since 2025-07-01 --office C06 --document 1"
    ))
    .ends_with(0);
    search_is_approximate_within_the_area_only(&desk);
    places_are_read_by_the_date_of_their_form(&desk);
    duplicates_are_counted_until_dismissed(&desk);
    a_dry_run_confirms_nothing_about_another_area(&desk);
    desk.types("banyan verify").ends_with(0);
    drop(cluster);
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

fn search_is_approximate_within_the_area_only(desk: &Desk) {
    for (query, expected) in [
        (
            "'dinh van hoa' --birth-date 09/03/1985",
            json!([[1, ["spelling"]], [2, ["spelling"]]]),
        ),
        (
            "'\u{d0}inh Văn Hoà' --birth-date 1985-03-09",
            json!([[2, []], [1, ["spelling"]]]),
        ),
        (
            "'Đinh Văn Hòa' --birth-date 1985-03-09 --exact",
            json!([[2, []]]),
        ),
        (
            "'Đinh Văn Hòa' --birth-date 1985 --limit 1",
            json!([[2, ["birth_year"]]]),
        ),
        (
            "Hòa",
            json!([[2, ["given_name"]], [1, ["given_name", "spelling"]]]),
        ),
        (
            "\"H'Dung Niê\" --birth-date 1950-01-01 --limit 1",
            json!([[3, ["spelling", "birth_year"]]]),
        ),
        ("'Vi Thị Hòa' --birth-date 1985-03-09", json!([[5, []]])),
        ("'Đinh Hòa' --limit 1", json!([[2, ["partial_name"]]])),
        (
            "'Văn Hóa'",
            json!([[1, ["partial_name"]], [2, ["partial_name", "spelling"]]]),
        ),
    ] {
        assert_eq!(find(desk, REGISTRAR, query), expected, "{query}");
    }
    let rename = "--name 'Vi Thị Na' --other-name 'Bé Bống' --expected-version 1 --reason renamed \
        --office C06 --document 2";
    desk.types(&format!(
        "{CENTRE} person correct {} {rename}",
        pin(desk, "Vi Thị Hòa")
    ))
    .ends_with(0);
    assert_eq!(
        find(desk, CENTRE, "'Vi Thị Hòa'"),
        json!([[5, ["former_name"]]])
    );
    assert_eq!(find(desk, CENTRE, "Bống"), json!([[5, ["other_name"]]]));
    for query in [
        "'Thị Na'",
        "'Bé Bống'",
        "'Vi Thị Hòa' --birth-date 1985-03-09",
        "'Vi Thi Na'",
        "Hòa --birth-date 1985-03-10",
    ] {
        desk.types(&format!("{REGISTRAR} person find --name {query} {FRESH}"))
            .ends_with(4);
    }
}

fn places_are_read_by_the_date_of_their_form(desk: &Desk) {
    let card = desk
        .types(&format!(
            "{CENTRE} person get {} {FRESH}",
            pin(desk, "Vi Thị Na")
        ))
        .ends_with(0);
    for words in [
        "Ngọc Thụy",
        "today: Phường Hồng Hà",
        "Bắc Giang (today: Bắc Ninh)",
    ] {
        assert!(card.out.contains(words), "{words}: {card:?}");
    }
    for ward in ["00097", "00118"] {
        assert_eq!(
            read(desk, CENTRE, &format!("unit count {ward}"))["residents"],
            1
        );
    }
    assert_eq!(
        read(desk, REGISTRAR, "unit get phuong thanh vinh")["units"][0]["unit"],
        "16681"
    );
}

fn duplicates_are_counted_until_dismissed(desk: &Desk) {
    let report = desk
        .types(&format!("{CENTRE} quality report {FRESH} --json"))
        .ends_with(0)
        .answer("quality report");
    assert_eq!(
        report["total"]["findings"],
        json!({"LEGACY_FONT_TEXT": 1, "POSSIBLE_DUPLICATE": 1})
    );
    assert_eq!(report["total"]["missing"]["birth_day"], 2);
    assert_eq!(report["parts"][0]["with_findings"], 1);
    desk.types(&format!("{REGISTRAR} quality report --unit 01"))
        .ends_with(7);
    assert_eq!(
        read(desk, REGISTRAR, "quality report")["total"]["open_duplicates"],
        1
    );
    let due = read(desk, REGISTRAR, "residence due --unit 40");
    let (one, other) = (&due["persons"][0]["pin"], &due["tasks"][0]["other"]);
    desk.types(&format!(
        "{CENTRE} duplicate dismiss {one} {other} --reason cousins --office C06 --document 3"
    ))
    .ends_with(0);
    assert_eq!(
        read(desk, REGISTRAR, "quality report")["total"]["open_duplicates"],
        0
    );
}

fn a_dry_run_confirms_nothing_about_another_area(desk: &Desk) {
    let mother = format!(
        "--mother 'Vi Thị Na' --mother-pin {}",
        pin(desk, "Vi Thị Na")
    );
    let birth = |who: &str, place: &str, born: &str, rest: &str| {
        let child =
            format!("--name Siu --sex male --birth-date {born} --birth-registration-place {place}");
        desk.types(&format!(
            "{who} birth register {child} {mother} --office X --certificate {rest}"
        ))
        .ends_with(0)
        .out
    };
    birth(CENTRE, "01", "2020-01-01", "1");
    for (born, finding) in [
        ("2020-01-01", "POSSIBLE_DUPLICATE"),
        ("2020-03-01", "BIRTHS_TOO_CLOSE"),
    ] {
        for who in [CENTRE, REGISTRAR] {
            read(desk, who, "unit count");
            assert_eq!(
                birth(who, "40", born, "2 --dry-run").contains(finding),
                who == CENTRE,
                "{finding}"
            );
        }
    }
}
