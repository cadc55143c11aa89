//! A ward finishes its list, and the centre decides on the rows that only it may register.

use serde_json::Value;

use crate::desk::{Desk, Nodes};

const CENTRE: &str = "banyan --as centre@central";
const WARD: &str = "banyan --as ward";
const HEADER: &str = "Họ và tên,Ngày sinh,Giới tính,Số CCCD,Quan hệ với chủ hộ,\
                      birth_registration_province";
const HEAD_PIN: &str = "042080123451";
/// Only the wife needs no confirmation. The child was born elsewhere, and has no PIN in the list.
const ROWS: [&str; 4] = [
    "Lô Văn Tám,20/04/1980,Nam,042080123451,Chủ hộ,42",
    "Kha Thị Mơ,21/05/1982,Nữ,,Vợ,40",
    "Lô Thị Bé,22/06/2019,Nữ,,Con,42",
    "Sầm Văn Ba,23/07/1958,Nam,042058123453,Chủ hộ,42",
];

/// Returns the numbers of new, referred and ambiguous rows.
fn import(desk: &Desk, rows: &[&str], flags: &str, exit: i32) -> [u64; 3] {
    let text = format!("{HEADER}\n{}\n", rows.join("\n"));
    std::fs::write(desk.folder.join("list.csv"), text).unwrap();
    let said = desk.types(&format!(
        "{WARD} import list.csv --office CA.16681 --document DS-1 --set permanent_province=40 \
         --set permanent_ward=16681 --json {flags}"
    ));
    let answer = said.ends_with(exit).answer("import");
    ["new", "referred", "ambiguous"].map(|it| answer["classes"][it].as_u64().unwrap())
}

fn referrals(desk: &Desk, who: &str) -> Vec<Value> {
    let said = desk.types(&format!("{who} import --referrals --json"));
    let answer = said.ends_with(0).answer("import");
    answer["referrals"].as_array().unwrap().clone()
}

fn referral(desk: &Desk, name: &str) -> Value {
    let mut all = referrals(desk, WARD).into_iter();
    all.find(|it| it["name"] == name).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn referred_rows_join_their_household_when_the_centre_confirms_them() {
    let (mut cluster, mut desk) = Nodes::VoterAndLearners.start().await;
    desk.contexts = cluster.layout().pki().join("contexts.toml");
    for (name, area) in [("ward", "16681"), ("neighbour", "16690")] {
        desk.types(&format!(
            "banyan pki issue {name} --area {area} --dir cluster/pki"
        ))
        .ends_with(0);
    }
    assert_eq!(import(&desk, &ROWS, "--dry-run", 0), [1, 3, 0]);
    assert!(referrals(&desk, CENTRE).is_empty());
    assert_eq!(import(&desk, &ROWS, "", 0), [1, 3, 0]);
    let waiting = referrals(&desk, CENTRE);
    assert_eq!(waiting.len(), 3);
    assert!(referrals(&desk, "banyan --as neighbour").is_empty());

    let [head, wife, child, other] = ROWS;
    assert_eq!(import(&desk, &[other, head, wife, child], "", 0), [0, 3, 0]);
    assert_eq!(referrals(&desk, WARD), waiting);

    let id = referral(&desk, "Sầm Văn Ba")["id"]
        .as_str()
        .unwrap()
        .to_owned();
    let decide = |who: &str, step: &str, exit: i32| {
        desk.types(&format!("{who} import {step}")).ends_with(exit);
    };
    let decline = format!("--decline-referral {id} --reason 'not his number'");
    decide(WARD, &format!("--confirm-referral {id}"), 8);
    decide(WARD, &decline, 8);
    decide(CENTRE, &decline, 0);
    decide(CENTRE, "--confirm-referral 16681", 0);
    assert_eq!(referral(&desk, "Sầm Văn Ba")["reason"], "not his number");
    let born = referral(&desk, "Lô Thị Bé");
    assert_eq!(born["state"], "confirmed");

    let get = format!("{CENTRE} residence get {HEAD_PIN} --consistency linearizable --json");
    let home: Value = serde_json::from_str(&desk.types(&get).ends_with(0).out).unwrap();
    let members = home["residence"]["household"]["members"]
        .as_array()
        .unwrap();
    assert_eq!(members.len(), 3, "{home}");
    assert!(members.iter().any(|it| it["pin"] == born["pin"]));

    // A declined row goes back to the centre only with other values.
    assert_eq!(import(&desk, &[other], "", 8), [0, 0, 1]);
    assert_eq!(
        import(&desk, &[&other.replace("23/", "24/")], "", 0),
        [0, 1, 0]
    );
    assert_eq!(referral(&desk, "Sầm Văn Ba")["state"], "waiting");
    decide(WARD, &format!("--withdraw-referral {id}"), 0);
    assert_eq!(import(&desk, &[head, wife, child], "", 0), [0, 0, 0]);
    assert_eq!(referrals(&desk, CENTRE).len(), 2);

    desk.types("banyan --as operator@central verify")
        .ends_with(0);
    cluster
        .stop(std::time::Duration::from_secs(20))
        .await
        .unwrap();
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn undoing_an_import_withdraws_its_own_referrals() {
    let (mut cluster, mut desk) = Nodes::VoterAndLearners.start().await;
    desk.contexts = cluster.layout().pki().join("contexts.toml");
    desk.types("banyan pki issue ward --area 16681 --dir cluster/pki")
        .ends_with(0);
    let [head, wife, child, other] = ROWS;
    assert_eq!(import(&desk, &[head, wife, child], "", 0), [1, 2, 0]);
    // A linearizable read lets the node catch up before it lists the imports.
    assert_eq!(referrals(&desk, WARD).len(), 2);
    let listed = desk.types(&format!("{WARD} import --list --json"));
    let listed = listed.ends_with(0).answer("import");
    let id = listed["imports"][0]["id"].as_str().unwrap();
    assert_eq!(import(&desk, &[other], "", 0), [0, 1, 0]);

    for (flags, left) in [("--dry-run", 3), ("", 1)] {
        let said = desk.types(&format!(
            "{WARD} import --undo {id} --reason 'wrong file' --office CA.16681 --document QD-1 \
             --json {flags}"
        ));
        assert_eq!(said.ends_with(0).answer("import")["referrals_withdrawn"], 2);
        assert_eq!(referrals(&desk, CENTRE).len(), left);
    }
    assert_eq!(referral(&desk, "Sầm Văn Ba")["state"], "waiting");
    cluster
        .stop(std::time::Duration::from_secs(20))
        .await
        .unwrap();
    std::fs::remove_dir_all(&desk.folder).unwrap();
}
