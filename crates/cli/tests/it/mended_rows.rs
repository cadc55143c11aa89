//! The law that mending a refused row of a list never changes its household.

use rand::SeedableRng as _;
use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use serde_json::Value;

use crate::desk::{Desk, Nodes};

const CENTRE: &str = "banyan --as centre@central";
const HEADER: &str = "Họ và tên,Ngày sinh,Giới tính,Số CCCD,Quan hệ với chủ hộ";
const NAMES: [&str; 8] = ["Bảo", "Diệu", "Gia", "Kim", "Minh", "Ngọc", "Phúc", "Quang"];

/// A faulty value for each column but the last. The PIN is that of a woman born in 1955.
const FAULTS: [&str; 4] = ["Tạ Văn 4", "19/3/60", "Nan", "040155700001"];

/// The rows of a head and two members, who resemble nobody in another household.
fn household(serial: usize) -> [[String; 5]; 3] {
    let persons = [
        ("Cường", 1940, "Chủ hộ"),
        ("Dũng", 1975, "Cháu"),
        ("Hải", 1990, "Cháu"),
    ];
    persons.map(|(given, year, relation)| {
        let (name, year) = (NAMES[serial], year + serial);
        [
            format!("Tạ Văn {name} {given}"),
            format!("{}/{}/{year}", 13 + serial, 1 + serial),
            "Nam".to_owned(),
            String::new(),
            relation.to_owned(),
        ]
    })
}

/// Imports a list under a number of its own, and returns how many rows were new.
fn import(desk: &Desk, list: &str, households: &[[[String; 5]; 3]]) -> u64 {
    let rows = households.iter().flatten().map(|row| row.join(","));
    let text = format!("{HEADER}\n{}\n", Vec::from_iter(rows).join("\n"));
    std::fs::write(desk.folder.join(format!("{list}.csv")), text).unwrap();
    let said = desk.types(&format!(
        "{CENTRE} import {list}.csv --office CA.40 --document {list} --set permanent_province=40 \
         --set permanent_ward=16681 --set birth_registration_province=40 --json"
    ));
    let answer: Value = serde_json::from_str(&said.out).unwrap();
    answer["classes"]["new"].as_u64().unwrap()
}

fn read(desk: &Desk, command: &str) -> Value {
    let said = desk.types(&format!(
        "{CENTRE} {command} --consistency linearizable --json"
    ));
    serde_json::from_str(&said.ends_with(0).out).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn mending_any_cell_of_a_refused_row_keeps_the_household() {
    let (mut cluster, desk) = Nodes::VoterAndLearners.start().await;
    let mut rng = StdRng::seed_from_u64(0);
    let mut serials = Vec::from_iter(0..NAMES.len());
    serials.shuffle(&mut rng);
    let mended = Vec::from_iter(serials.iter().copied().map(household));
    let mut faulty = mended.clone();
    for (rows, serial) in faulty.iter_mut().zip(serials) {
        let mut members = [1, 2];
        members.shuffle(&mut rng);
        let (row, column) = ([0, members[0]][serial % 2], serial / 2);
        FAULTS[column].clone_into(&mut rows[row][column]);
    }
    import(&desk, "DS-1", &faulty);
    import(&desk, "DS-2", &mended);
    assert_eq!(import(&desk, "DS-3", &mended), 0);

    let page = read(&desk, "person scan --unit 16681");
    let persons = page["persons"].as_array().unwrap();
    assert_eq!(persons.len(), 3 * NAMES.len());
    for rows in &mended {
        let pins = rows.each_ref().map(|[name, ..]| {
            let mut all = persons.iter();
            let person = all.find(|it| it["data"]["name"]["full"] == name.as_str());
            person.unwrap()["pin"].as_str().unwrap()
        });
        let home = read(&desk, &format!("residence get {}", pins[0]));
        let members = home["residence"]["household"]["members"]
            .as_array()
            .unwrap();
        assert_eq!(members.len(), 3, "{home}");
        assert!(
            members
                .iter()
                .all(|it| pins.contains(&it["pin"].as_str().unwrap()))
        );
    }
    cluster
        .stop(std::time::Duration::from_secs(20))
        .await
        .unwrap();
    std::fs::remove_dir_all(&desk.folder).unwrap();
}
