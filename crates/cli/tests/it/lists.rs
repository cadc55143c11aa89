//! An office keeps one list, edits it and imports it again, while its residents' lives go on.

use std::collections::BTreeMap;

use rand::rngs::StdRng;
use rand::seq::{IndexedRandom as _, SliceRandom as _};
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

use crate::desk::{Desk, Nodes};

const CENTRE: &str = "banyan --as centre@central";
const WARDS: [&str; 3] = ["16681", "16690", "16702"];
const ROUNDS: u32 = 4;

/// A row, and what the registry must say of its person.
#[derive(Clone)]
struct Resident {
    name: String,
    born: String,
    sex: &'static str,
    mobile: String,
    pin: String,
    /// The values that events and the counter have entered, by their path in the record.
    newer: BTreeMap<&'static str, Value>,
}

struct Office<'a> {
    desk: &'a Desk,
    rng: StdRng,
    ward: &'static str,
    /// The first of each is its head.
    households: Vec<Vec<Resident>>,
    serial: u32,
}

impl Office<'_> {
    fn run(&self, command: &str) -> Value {
        let said = self.desk.types(&format!("{CENTRE} {command} --json"));
        serde_json::from_str(&said.ends_with(0).out).unwrap()
    }

    fn next(&mut self) -> u32 {
        self.serial += 1;
        self.serial
    }

    /// Only twins share their middle names, so nobody resembles anybody else.
    fn resident(&mut self, given: &str, year: u32) -> Resident {
        let serial = self.next();
        let family = ["Tạ", "Lý", "Hồ", "Đỗ"].choose(&mut self.rng).unwrap();
        let (middle, sex) = [("Văn", "Nam"), ("Thị", "Nữ")][usize::from(given != "Cường")];
        let words = ["Bảo", "Diệu", "Gia", "Kim", "Minh"];
        let [first, second] = [serial / 5, serial].map(|it| words[it as usize % 5]);
        Resident {
            name: format!("{family} {middle} {first} {second} {given}"),
            born: format!(
                "{}/{}/{}",
                13 + serial % 13,
                1 + serial % 12,
                year + serial % 23
            ),
            sex,
            mobile: String::new(),
            pin: String::new(),
            newer: BTreeMap::new(),
        }
    }

    fn add_residents(&mut self) {
        let head = self.resident("Cường", 1940);
        let twin = self.resident("Thúy", 1990);
        let name = twin.name.replace("Thúy", "Thủy");
        let at = self.rng.random_range(0..=self.households.len());
        let sister = Resident {
            name,
            ..twin.clone()
        };
        self.households.insert(at, vec![head, twin, sister]);
        let forgotten = self.resident("Hạnh", 1990);
        let at = self.rng.random_range(0..self.households.len());
        self.households[at].insert(1, forgotten);
    }

    /// Writes the list sorted, padded, split, retitled and re-cased. Returns each file's arguments.
    fn write(&mut self) -> Vec<String> {
        self.households.shuffle(&mut self.rng);
        let cut = self.rng.random_range(0..self.households.len());
        let (first, second) = self.households.split_at(cut);
        let mut files = Vec::new();
        for part in [first, second].into_iter().filter(|it| !it.is_empty()) {
            let mut text = "DANH SÁCH NHÂN KHẨU,,,,\n".repeat(self.rng.random_range(0..2));
            text += "Họ và tên,Ngày sinh,Giới tính,Quan hệ với chủ hộ,SĐT\n";
            let is_upper = self.rng.random_bool(0.5);
            for household in part {
                text += &",,,,\n".repeat(self.rng.random_range(0..2));
                for (at, it) in household.iter().enumerate() {
                    let name = if is_upper {
                        it.name.to_uppercase()
                    } else {
                        it.name.clone()
                    };
                    let relation = if at == 0 { "Chủ hộ" } else { "Cháu" };
                    text += &format!(" {name} ,{},{},{relation},{}\n", it.born, it.sex, it.mobile);
                }
            }
            let (file, list) = (
                format!("{}.csv", self.rng.random::<u32>()),
                self.rng.random_range(1..3),
            );
            std::fs::write(self.desk.folder.join(&file), text).unwrap();
            files.push(format!(
                "{file} --office CA.{0} --document DS-{list} --set permanent_province=40 \
                 --set permanent_ward={0} --set birth_registration_province=40",
                self.ward
            ));
        }
        files
    }

    /// Imports the list, and returns the number of new persons.
    fn import(&mut self) -> u64 {
        let mut new = 0;
        for file in self.write() {
            let [tried, done] =
                ["--dry-run", ""].map(|it| self.run(&format!("import {file} {it}")));
            assert_eq!(tried["classes"], done["classes"], "{file}");
            new += done["classes"]["new"].as_u64().unwrap();
        }
        new
    }

    fn update(&mut self) {
        for file in self.write() {
            let [tried, done] = ["--dry-run", ""].map(|flag| {
                let mut answer =
                    self.run(&format!("import {file} --update --reason phones {flag}"));
                for row in answer["updated"].as_array_mut().unwrap() {
                    row.as_object_mut().unwrap().remove("effects");
                }
                json!([answer["updated"], answer["unchanged"]])
            });
            assert_eq!(tried, done, "{file}");
        }
    }

    fn person(&self, pin: &str) -> Value {
        self.run(&format!("person get {pin} --consistency linearizable"))["person"].clone()
    }

    /// Finds the newcomers' PINs, and checks that each is in the household of their head.
    fn learn_pins(&mut self) {
        let page = self.run(&format!(
            "person scan --unit {} --consistency linearizable",
            self.ward
        ));
        let persons = page["persons"].as_array().unwrap();
        for household in &mut self.households {
            for at in 0..household.len() {
                if !household[at].pin.is_empty() {
                    continue;
                }
                let row = &household[at];
                let born = row.born.split('/').rev().map(|it| format!("{it:0>2}"));
                let born = Vec::from_iter(born).join("-");
                let is_row = |it: &&Value| {
                    let name = it["data"]["name"]["full"].as_str().unwrap();
                    name.to_uppercase() == row.name.to_uppercase()
                        && it["data"]["birth_date"] == born
                };
                let found = persons.iter().find(is_row).unwrap();
                if at > 0 {
                    let pin = found["pin"].as_str().unwrap();
                    let get =
                        format!("{CENTRE} residence get {pin} --consistency linearizable --json");
                    let home = self.desk.types(&get).ends_with(0).out;
                    assert!(home.contains(&household[0].pin), "{home}");
                }
                found["pin"]
                    .as_str()
                    .unwrap()
                    .clone_into(&mut household[at].pin);
            }
        }
    }

    fn live(&mut self) {
        let (serial, home) = (self.next(), self.rng.random_range(0..self.households.len()));
        let at = self.rng.random_range(1..self.households[home].len());
        let Resident { pin, newer, .. } = self.households[home][at].clone();
        if newer.contains_key("/life_status") {
            return;
        }
        let correct = format!(
            "person correct {pin} --reason x --expected-version {}",
            self.person(&pin)["version"]
        );
        // The kinds take turns, so that one ward has them all.
        let (command, path) = match serial % 5 {
            0 => (
                format!("death register {pin} --date 2026-05-06"),
                "/life_status",
            ),
            1 => {
                let name = format!("Vũ Ngọc Lan{}", "h".repeat(serial as usize % 40));
                (
                    format!("{correct} --name '{name}' --since 2026-06-01"),
                    "/data/name/full",
                )
            }
            2 => {
                let year = self.households[home][at].born.rsplit('/').next().unwrap();
                let born = format!("{year}-{:02}-{:02}", 2 + serial % 11, 1 + serial % 12);
                (format!("{correct} --birth-date {born}"), "/data/birth_date")
            }
            3 => (
                format!("{correct} --mobile 0987000{serial:03}"),
                "/data/mobile",
            ),
            _ => {
                let moves = format!(
                    "household register {pin} --place '01/001/00004:Số {serial}' --consented"
                );
                (moves, "/data/permanent_residence")
            }
        };
        self.run(&format!(
            "{command} --office HT.40 --document {}-{serial}",
            self.ward
        ));
        let value = self.person(&pin).pointer(path).unwrap().clone();
        self.households[home][at].newer.insert(path, value);
    }

    fn check(&self) {
        for resident in self.households.iter().flatten() {
            let person = self.person(&resident.pin);
            for (path, value) in &resident.newer {
                assert_eq!(person.pointer(path), Some(value), "{path} of {person}");
            }
            let is_overtaken = ["/data/mobile", "/life_status"]
                .iter()
                .any(|it| resident.newer.contains_key(it));
            if !resident.mobile.is_empty() && !is_overtaken {
                let mobile = resident.mobile.replacen('0', "+84", 1);
                assert_eq!(person["data"]["mobile"], mobile, "{person}");
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_list_imported_again_doubles_nobody_and_undoes_nothing() {
    keep_lists(&WARDS[..1]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn the_lists_of_three_wards_double_nobody_and_undo_nothing() {
    keep_lists(&WARDS).await;
}

async fn keep_lists(wards: &[&'static str]) {
    let (mut cluster, desk) = Nodes::VoterAndLearners.start().await;
    for (seed, &ward) in (0..).zip(wards) {
        let mut office = Office {
            desk: &desk,
            rng: StdRng::seed_from_u64(seed),
            ward,
            households: Vec::new(),
            serial: seed as u32 * 100,
        };
        for round in 1..=ROUNDS {
            office.add_residents();
            assert_eq!(office.import(), 4, "seed {seed}, round {round}");
            office.learn_pins();
            (0..3).for_each(|_| office.live());
            for resident in office.households.iter_mut().flatten() {
                if resident.mobile.is_empty() && office.rng.random_bool(0.3) {
                    resident.mobile = format!("0912{:06}", office.rng.random_range(0..1_000_000));
                }
            }
            office.update();
        }
        assert_eq!(office.import(), 0, "seed {seed}");
        office.check();
    }
    assert_eq!(desk.persons(), 4 * u64::from(ROUNDS) * wards.len() as u64);
    doubt_goes_to_an_officer(&desk);
    edits_keep_persons_and_households_apart(&desk);
    members_wait_for_a_head_in_doubt(&desk);
    desk.types("banyan --as operator@central verify")
        .ends_with(0);
    cluster
        .stop(std::time::Duration::from_secs(20))
        .await
        .unwrap();
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

fn doubt_goes_to_an_officer(desk: &Desk) {
    let flags = "--office CA.40 --document DS-9 --set permanent_province=40 \
                 --set permanent_ward=16681 --set birth_registration_province=40 --json";
    let import = |rows: &str, more: &str| {
        let text = format!("Họ và tên,Ngày sinh,Giới tính\n{rows}\n");
        std::fs::write(desk.folder.join("doubt.csv"), text).unwrap();
        let [tried, done] = ["--dry-run", ""].map(|flag| {
            let said = desk.types(&format!("{CENTRE} import doubt.csv {flags} {more} {flag}"));
            said.answer("import")["classes"].clone()
        });
        assert_eq!(tried, done, "{rows}");
        ["new", "same", "ambiguous"].map(|it| done[it].as_u64().unwrap())
    };
    let known = "Mạc Văn Quý,19/03/1945,Nam";
    assert_eq!(import(&format!("{known}\n{known}"), ""), [1, 0, 1]);
    assert_eq!(import("Mac Van Quy,19/03/1945,Nam", ""), [0, 1, 0]);
    for typo in [
        "Mạc Viết Quý,19/03/1945,Nam",
        "Mạc Văn Quỳ,19/03/1945,Nam",
        "Mạc Văn Quí,19/03/1945,Nam",
        "Mạc Văn Quý,09/03/1945,Nam",
        "Mạc Văn Quý,19/03/1954,Nam",
        "Mạc Văn Quý,1945,Nam",
    ] {
        assert_eq!(import(&format!("\n\n{typo}"), ""), [0, 0, 1], "{typo}");
    }
    // The same person in another ward and list, as when an earlier release misread the address.
    let moved = flags.replace("16681", "16690").replace("DS-9", "DS-8");
    std::fs::write(
        desk.folder.join("moved.csv"),
        format!("Họ và tên,Ngày sinh,Giới tính\n{known}\n"),
    )
    .unwrap();
    let moved = desk
        .types(&format!("{CENTRE} import moved.csv {moved}"))
        .ends_with(8);
    assert_eq!(moved.answer("import")["classes"]["ambiguous"], 1);
    let misread = "form_number,office,family_name,given_name,birth_date,sex,birth_registration_province,\
                   permanent_province,permanent_ward,permanent_detail\n\
                   M1,CA.40,Âu,Em,1950,female,40,40,16702,Xóm 3 làng Sen\n";
    std::fs::write(desk.folder.join("misread.csv"), misread).unwrap();
    desk.types(&format!("{CENTRE} import misread.csv"))
        .ends_with(0);
    assert_eq!(
        import("Âu Em,1950,Nữ", "--set 'permanent_detail=Xóm 3'"),
        [0, 0, 1]
    );
    let other = "Mạc Văn Quý,09/03/1945,Nam";
    assert_eq!(import(other, "--distinct"), [1, 0, 0]);
    assert_eq!(
        import(&format!("{other}\n{known}"), "--distinct"),
        [0, 2, 0]
    );

    // Beside the record's own row, a similar one is another person. A row that fits too is in doubt.
    assert_eq!(
        import(&format!("Mạc Văn Quỳ,19/03/1945,Nam\n{known}\n{other}"), ""),
        [1, 2, 0]
    );
    assert_eq!(import("Vi Thi Thuy,13/03/2003,Nữ", ""), [1, 0, 0]);
    assert_eq!(
        import("Vi Thị Thủy,13/03/2003,Nữ\nVi Thị Thúy,13/03/2003,Nữ", ""),
        [0, 0, 2]
    );

    // Two officers import one list at once, under different numbers.
    let rows = (13..29).map(|day| format!("Kiều Thị Sen,{day}/{}/19{day},Nữ\n", day % 12 + 1));
    let text = format!("Họ và tên,Ngày sinh,Giới tính\n{}", String::from_iter(rows));
    std::fs::write(desk.folder.join("a.csv"), text).unwrap();
    let (before, others) = (desk.persons(), flags.replace("DS-9", "DS-10"));
    let both = format!(
        "cp a.csv b.csv; {CENTRE} import a.csv {flags} & {CENTRE} import b.csv {others} && wait $!"
    );
    desk.types(&both).ends_with(0);
    assert_eq!(desk.persons(), before + 16);
}

fn edits_keep_persons_and_households_apart(desk: &Desk) {
    let run = |command: &str| -> Value {
        serde_json::from_str(&desk.types(&format!("{CENTRE} {command} --json")).out).unwrap()
    };
    let send = |list: &str, rows: &[&str]| {
        let header = "Họ và tên,Ngày sinh,Giới tính,Địa chỉ,Quan hệ với chủ hộ,Số CCCD";
        std::fs::write(
            desk.folder.join("edit.csv"),
            format!("{header}\n{}\n", rows.join("\n")),
        )
        .unwrap();
        run(&format!(
            "import edit.csv --office CA.40 --set permanent_province=40 --set permanent_ward=16690 \
             --set birth_registration_province=40 --document {list}"
        ))
    };
    let import = |list: &str, rows: &[&str]| {
        let classes = send(list, rows)["classes"].clone();
        ["new", "same", "stale", "ambiguous"].map(|it| classes[it].as_u64().unwrap())
    };
    let (head, wife) = (
        "Ngô Văn Hùng,19/03/1965,Nam,Xóm 1,Chủ hộ,",
        "Vi Thị Na,1967,Nữ,Xóm 1,Vợ,",
    );
    let other = "Lô Văn Tám,20/04/1960,Nam,Xóm 1,Chủ hộ,040060123451";
    let other_wife = "Kha Thị Mơ,21/05/1962,Nữ,Xóm 1,Vợ,040162123452";
    let third = "Sầm Văn Ba,22/06/1958,Nam,Xóm 1,Chủ hộ,040058123453";
    assert_eq!(
        import("X1", &[head, wife, other, other_wife, third]),
        [5, 0, 0, 0]
    );
    for (rows, expected) in [
        // A card's number and full date, a new son below a mistyped head, a sorted list, and one
        // person with and without a PIN.
        (
            [head, "Vi Thị Na,15/06/1967,Nữ,Xóm 1,Vợ,040167123454"],
            [0, 1, 0, 1],
        ),
        (
            [
                &head.replace("19/", "18/"),
                "Ngô Văn Út,15/05/2000,Nam,Xóm 1,Con,",
            ],
            [0, 0, 0, 2],
        ),
        ([third, other_wife], [0, 1, 0, 1]),
        ([other, &other.replace("040060123451", "")], [0, 1, 0, 1]),
    ] {
        assert_eq!(import("X1", &rows), expected, "{rows:?}");
    }
    let namesake = head.replace("Xóm 1", "Xóm 9");
    assert_eq!(import("X9", &[&namesake]), [0, 0, 0, 1]);
    assert_eq!(import("X9 --distinct", &[&namesake]), [1, 0, 0, 0]);

    let get = || run("person get 040058123453 --consistency linearizable")["person"].clone();
    run(&format!(
        "person correct 040058123453 --birth-date 1958-08-25 --reason x --office HT.40 \
         --document C-1 --issued 2026-03-01 --expected-version {}",
        get()["version"]
    ));
    assert_eq!(import("X1 --set issued=2026-04-01", &[third]), [0, 0, 1, 0]);

    // An export from before a restore can have the number of a later version.
    let person = get();
    let export = format!(
        "form_number,office,pin,family_name,middle_name,given_name,birth_date,sex,\
         birth_registration_province,record_version\n\
         R{},CA.40,040058123453,Sầm,Văn,Ba,1958-06-22,male,40,{}_",
        person["person_id"], person["version"]
    );
    for (time, class) in [(1, "stale"), (i64::MAX, "changed")] {
        std::fs::write(desk.folder.join("export.csv"), format!("{export}{time}\n")).unwrap();
        assert_eq!(run("import export.csv --dry-run")["classes"][class], 1);
    }
}

fn members_wait_for_a_head_in_doubt(desk: &Desk) {
    let import = |ward: &str, rows: &[&str], flags: &str| {
        let header = "Họ và tên,Ngày sinh,Giới tính,Quan hệ với chủ hộ,household_number";
        let text = format!("{header}\n{}\n", rows.join("\n"));
        std::fs::write(desk.folder.join("held.csv"), text).unwrap();
        let said = desk.types(&format!(
            "{CENTRE} import held.csv --office CA.{ward} --document H-{ward} --json {flags} \
             --set permanent_province=40 --set permanent_ward={ward} \
             --set birth_registration_province=40"
        ));
        let classes = said.answer("import")["classes"].clone();
        ["new", "ambiguous"].map(|it| classes[it].as_u64().unwrap())
    };
    let head = "Quách Văn Lợi,17/08/1951,Nam,Chủ hộ,77";
    assert_eq!(import("16702", &[head], ""), [1, 0]);
    // In another ward the head is queried as a namesake, and resembles no resident.
    let rows = [
        head,
        "Quách Thị Mến,23/02/1980,Nữ,Con,77",
        "Lục Văn Khiêm,14/11/1949,Nam,Chủ hộ,78",
    ];
    for flags in ["--dry-run", "--batch 1"] {
        assert_eq!(import("16690", &rows, flags), [1, 2], "{flags}");
    }
    assert_eq!(import("16690", &rows, "--distinct"), [2, 0]);
}
