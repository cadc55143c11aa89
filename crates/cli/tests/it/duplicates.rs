//! `banyan duplicate scan`, on the cluster that `live` starts.

use serde_json::{Value, json};

use crate::desk::{Desk, Said};

const CENTRE: &str = "centre@central";
const REGISTRAR: &str = "registrar@nghe-an";
const QUYEN: &str = "040066910001";

/// A man, his mistyped second form without a PIN, his twin, a namesake and his son.
const FORMS: [&str; 5] = [
    "040066910001,Quyền,1966-04-05,Bảy,Sen",
    ",Quyênf,1966-05-04,Bảy,Sen",
    "040066910002,Quyết,1966-04-05,Bảy,Sen",
    "040066910003,Quyền,1966-04-05,Thọ,Cúc",
    "040092910004,Quyền,1992-10-23,Quyền,Hà",
];

fn scan(desk: &Desk, principal: &str, flags: &str) -> Said {
    desk.types(&format!(
        "banyan --as {principal} duplicate scan --consistency linearizable {flags}"
    ))
}

fn pairs(desk: &Desk, principal: &str, flags: &str) -> Vec<Value> {
    let output = scan(desk, principal, &format!("--json {flags}")).ends_with(0);
    output.answer("duplicate scan")["pairs"]
        .as_array()
        .unwrap()
        .clone()
}

/// Returns the status of each listed pair that includes this PIN of Nghệ An.
pub(crate) fn statuses(desk: &Desk, pin: &str, flags: &str) -> Vec<Value> {
    pairs(desk, CENTRE, &format!("--province 40 {flags}"))
        .iter()
        .filter(|pair| (0..2).any(|side| pair["persons"][side]["pin"] == pin))
        .map(|pair| pair["status"].clone())
        .collect()
}

pub(crate) fn a_scan_finds_and_explains_duplicates(desk: &Desk) {
    import_forms(desk);
    let found = pairs(desk, CENTRE, "");
    let [pair] = found.as_slice() else {
        panic!("{found:#?}")
    };
    assert_eq!(pair["persons"][1]["pin"], QUYEN);
    assert_eq!(pair["status"], "new");
    for (name, values, agreement) in [
        ("name", ["Sầm Quyênf", "Sầm Quyền"], "typo"),
        ("birth_date", ["1966-05-04", "1966-04-05"], "reordered"),
        ("father", ["Bảy"; 2], "exact"),
        ("mother", ["Sen"; 2], "exact"),
        ("native_ward", [""; 2], "missing"),
        ("home_ward", ["16681"; 2], "exact"),
    ] {
        let mut fields = pair["fields"].as_array().unwrap().iter();
        let field = fields.find(|field| field["field"] == name).unwrap();
        assert_eq!(field["values"], json!(values));
        assert_eq!(field["agreement"], agreement);
    }

    let text = scan(desk, REGISTRAR, "--unit 16681").ends_with(0).out;
    let record = format!("R{}", pair["persons"][0]["person_id"]);
    for expected in [QUYEN, &record, "reordered", "Probable duplicates: 1."] {
        assert!(text.contains(expected), "{text}");
    }
    scan(desk, REGISTRAR, "").ends_with(7);
    scan(desk, REGISTRAR, "--unit 01").ends_with(7);

    let limited = "--unit 16681 --max-records 4";
    scan(desk, REGISTRAR, limited).ends_with(2);
    let one_year = format!("{limited} --born-from 1966 --born-until 1966");
    assert_eq!(pairs(desk, REGISTRAR, &one_year).len(), 1);
    for invalid in ["--threshold NaN", "--born-from 1970 --born-until 1960"] {
        scan(desk, CENTRE, invalid).ends_with(2);
    }
}

fn import_forms(desk: &Desk) {
    let mut file = "form_number,pin,given_name,birth_date,father_given_name,mother_given_name,\
                    family_name,sex,nationalities,office,birth_registration_province,\
                    permanent_province,permanent_district,permanent_ward\n"
        .to_owned();
    for (number, form) in FORMS.iter().enumerate() {
        file += &format!("D-{number},{form},Sầm,male,VN,CA.40,40,40,412,16681\n");
    }
    std::fs::write(desk.folder.join("similar.csv"), file).unwrap();
    desk.types(&format!(
        "banyan --as {CENTRE} import similar.csv --pin-later"
    ))
    .ends_with(0);
}
