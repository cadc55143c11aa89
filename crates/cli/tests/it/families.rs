//! Imported families, merges, voiding and bulk corrections, as an office does them.

use serde_json::{Value, json};

use crate::desk::{Desk, Nodes, Said};

const CENTRE: &str = "banyan --as centre@central";
const REVIEWER: &str = "banyan --as reviewer@central";
const PAPER: &str = "--office HT.40 --document D1";
const FILES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../import/tests/office");

fn centre(desk: &Desk, command: &str) -> Said {
    desk.types(&format!(
        "TODAY=$(date -u -d '+7 hours' +%F); {CENTRE} {command}"
    ))
}

fn write(desk: &Desk, command: &str) -> Said {
    centre(desk, &format!("{command} {PAPER}"))
}

fn read(desk: &Desk, command: &str) -> Value {
    let read = centre(
        desk,
        &format!("{command} --consistency linearizable --json"),
    );
    serde_json::from_str(&read.ends_with(0).out).unwrap()
}

fn person(desk: &Desk, pin: &str) -> Value {
    read(desk, &format!("person get {pin}"))["person"].clone()
}

/// Imports a sample file and returns the import's id.
fn import(desk: &Desk, file: &str) -> String {
    let done = desk.types(&format!(
        "cp {FILES}/{file} . && {CENTRE} import {file} --in-flight 1 --json"
    ));
    done.ends_with(0).answer("import")["import_id"]
        .as_str()
        .unwrap()
        .to_owned()
}

fn has(text: impl ToString, part: &str) {
    let text = text.to_string();
    assert!(text.contains(part), "no `{part}` in {text}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_office_works_on_imported_families() {
    let (mut cluster, desk) = Nodes::VoterAndProvince.start().await;
    hard_duplicates_are_found(&desk);
    rules_know_the_family(&desk);
    a_merge_loses_nothing(&desk);
    an_emigrant_is_in_no_ward(&desk);
    an_update_loses_nothing(&desk);
    an_import_is_updated_and_undone(&desk);
    only_a_newer_list_changes_a_corrected_ward_back(&desk);
    an_update_takes_households_whole_and_is_undone(&desk);
    an_undo_keeps_the_pin_that_an_update_entered(&desk);
    let verified = desk
        .types("banyan verify --json")
        .ends_with(0)
        .answer("verify");
    assert_eq!(verified["breaches_total"], 0, "{verified}");
    cluster
        .stop(std::time::Duration::from_secs(20))
        .await
        .unwrap();
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

/// Form `Fn` becomes record n + 1. Each line of the second file has the forms of one person.
fn hard_duplicates_are_found(desk: &Desk) {
    import(desk, "duplicates-2000.csv");
    let same = std::fs::read_to_string(format!("{FILES}/duplicates-2000.same.txt")).unwrap();
    let same = Vec::from_iter(same.lines().map(|line| Vec::from_iter(line.split(' '))));
    let scan = read(desk, "duplicate scan");
    let pairs = scan["pairs"].as_array().unwrap();
    let is_right = |pair: &&Value| {
        let form = |side: usize| {
            format!(
                "F{}",
                pair["persons"][side]["person_id"].as_u64().unwrap() - 1
            )
        };
        same.iter()
            .any(|forms| [0, 1].iter().all(|side| forms.contains(&&*form(*side))))
    };
    let right = pairs.iter().filter(is_right).count();
    let wanted: usize = same
        .iter()
        .map(|forms| forms.len() * (forms.len() - 1) / 2)
        .sum();
    assert!(
        2 * right * 100 >= 80 * (pairs.len() + wanted),
        "F1 is below 0.8: {right} of {} and {wanted}",
        pairs.len()
    );
}

fn rules_know_the_family(desk: &Desk) {
    import(desk, "family.csv");
    let siblings = "marriage register 040090700203 040193700204 --date $TODAY";
    write(desk, siblings).ends_with(3).next_after("BNY-0322");

    let death = "death register 040060700201 --date 2025-01-10";
    let preview = write(desk, &format!("{death} --dry-run")).ends_with(0).out;
    has(&preview, "040162700202 Mai Thị Bính");
    has(&preview, "would have 3, and no head");
    write(desk, death).ends_with(0);
    assert_eq!(
        person(desk, "040162700202")["data"]["marital_status"],
        "divorced_or_widowed"
    );
    let due = centre(
        desk,
        "residence due --unit 16681 --consistency linearizable --json",
    );
    has(due.ends_with(0).out, "head_missing");
    let month = read(desk, "stats 16681 --month 2025-01");
    has(&month, "\"deaths\"");
    let report = "stats 16681 --month 2025-01 --out month.csv";
    centre(desk, report).ends_with(0);
    centre(desk, report).ends_with(2);
    let written = std::fs::read_to_string(desk.folder.join("month.csv")).unwrap();
    has(&written, ",month,node,last_entry_at,staleness_seconds\n");
    has(&written, ",2025-01,");

    let birth = "birth register --name 'Tạ Văn Nhâm' --birth-date 2026-10-01 --sex male \
        --birth-registration-place 16681 --native-place 16681 --ethnicity 01 --mother 'Lý Thị Canh' \
        --mother-pin 040187700206 --office HT.40 --certificate K1 --issued 2026-10-05 --json";
    let child = centre(desk, birth).ends_with(0).answer("death register");
    let child = child["pin"].as_str().unwrap();
    write(
        desk,
        &format!("household join {child} 040187700206 --relation child --consented"),
    )
    .ends_with(0);
    let late = write(
        desk,
        "death register 040187700206 --date 2025-10-10 --dry-run --json",
    );
    has(late.ends_with(0).out, "PARENT_DIED_BEFORE_BIRTH");
    write(
        desk,
        "marriage end 040085700205 040187700206 --date 2026-05-06",
    )
    .ends_with(0);

    write(
        desk,
        "marriage register 040193700204 'Kim Min Su' --nationality KR --date $TODAY",
    )
    .ends_with(0);
    assert_eq!(
        person(desk, "040193700204")["data"]["spouse"]["nationality"],
        "KR"
    );

    // The file still says that the widow and the divorced are married.
    let again = centre(desk, "import family.csv --update --reason again --json");
    assert_eq!(again.ends_with(0).answer("import --update")["unchanged"], 7);
    let list = centre(
        desk,
        &format!(
            "person export l.csv --unit 16681 --consistency linearizable && grep {child} l.csv"
        ),
    );
    has(list.ends_with(0).out, "HK2,child,");
}

fn a_merge_loses_nothing(desk: &Desk) {
    import(desk, "merge-loses-items.csv");
    let (kept, two) = ("040070700301", "040070700301 040070700302 --reason twice");
    let before = person(desk, kept)["data"].clone();
    write(desk, &format!("duplicate report {two}")).ends_with(0);
    let merge =
        format!("{REVIEWER} duplicate merge {two} --expected-version 2 --other-version 2 {PAPER}");
    let preview = desk.types(&format!("{merge} --dry-run")).ends_with(0).out;
    has(&preview, "Conflicts");
    has(&preview, "Số 99");
    desk.types(&format!("{merge} --take permanent_residence"))
        .ends_with(0);
    let data = person(desk, kept)["data"].clone();
    let stale = centre(
        desk,
        "import merge-loses-items.csv --update --reason again --dry-run",
    );
    has(stale.ends_with(8).out, "line 3: pin: was merged");
    let filled = json!([
        data["marital_status"],
        data["blood_group"],
        data["permanent_residence"]["ward"]
    ]);
    assert_eq!(filled, json!(["married", "O", "16690"]), "{data}");
    write(
        desk,
        &format!("marriage register {kept} 040175700303 --date $TODAY"),
    )
    .ends_with(3);
    write(desk, &format!("duplicate part {two}")).ends_with(0);
    assert_eq!(person(desk, kept)["data"], before);
}

fn an_emigrant_is_in_no_ward(desk: &Desk) {
    import(desk, "emigrant.csv");
    write(desk, "residence end 001180700501 --how settled-abroad").ends_with(0);
    for ward in ["00004", "16681"] {
        let listed = centre(
            desk,
            &format!("person scan --unit {ward} --consistency linearizable"),
        );
        assert!(!listed.ends_with(0).out.contains("001180700501"));
    }
}

fn an_update_loses_nothing(desk: &Desk) {
    let update = |row: &str| {
        let header = "pin,full_name,birth_date,sex,household_number,household_relation,mobile";
        let text = format!("{header}\n040085700205,{row},#7,head,-\n");
        std::fs::write(desk.folder.join("rough.csv"), text).unwrap();
        write(desk, "import rough.csv --update --reason x --dry-run 2>&1")
    };
    let rough = update("Ta Van Ky,1985,unknown").ends_with(0).out;
    has(&rough, "1 unchanged");
    has(&rough, "read as empty: 1");
    assert!(!rough.contains("gets VN") && !rough.contains("from the PIN"));
    for stranger in ["Tạ Văn Ba,1985-02-03", "Tạ Văn Ba,1985", "Lê Văn Kỷ,1985"] {
        has(
            update(&format!("{stranger},male")).ends_with(8).out,
            "another person's",
        );
    }
    for same in ["Tạ Văn Ba,1985-05-05", "Tạ Văn Kỷ,1985-02-03"] {
        has(
            update(&format!("{same},male")).ends_with(0).out,
            "1 would be corrected",
        );
    }
    let run = |row: &str, flags: &str| {
        let header =
            "form_number,pin,full_name,birth_date,sex,father_full_name,father_pin,father_cmnd";
        std::fs::write(desk.folder.join("kin.csv"), format!("{header}\nK1,{row}\n")).unwrap();
        write(desk, &format!("import kin.csv {flags}"))
    };
    run(
        "040150700300,Lò Thị Lan,1950-01-01,female,Lò Tư,,181234567",
        "",
    )
    .ends_with(0);
    let twin = "Tạ Văn Ba,1985-05-05,male";
    let text = format!("form_number,pin,full_name,birth_date,sex\nK2,040085700299,{twin}\n");
    std::fs::write(desk.folder.join("twin.csv"), text).unwrap();
    write(desk, "import twin.csv").ends_with(0);
    for (row, exit, expected) in [
        (format!("040085700205,{twin},,,").as_str(), 8, "a twin's"),
        (
            "040150700300,Lò Thị Huệ,1950-01-01,female,,,",
            8,
            "another person's",
        ),
        (
            "040150700300,Lò Thị Lan,1950,female,Lê Ba,,",
            8,
            "father_pin: must",
        ),
        (
            "040193700204,Cao Thị Mậu,1993,female,Cao Văn Át,,",
            8,
            "father_pin: must",
        ),
        (
            "040193700204,Cao Thị Mậu,1993,female,Lê Ba,040060700201,",
            0,
            "RELATIVE_CONTRADICTED",
        ),
    ] {
        has(
            run(row, "--update --reason x --dry-run")
                .ends_with(exit)
                .out,
            expected,
        );
    }
}

fn only_a_newer_list_changes_a_corrected_ward_back(desk: &Desk) {
    let list = "form_number,pin,full_name,birth_date,sex,permanent_province,permanent_ward\n\
                W1,040080700701,Ngô Văn Phường,1980-01-02,male,40,16681\n";
    std::fs::write(desk.folder.join("ward.csv"), list).unwrap();
    write(desk, "import ward.csv").ends_with(0);
    let settle = "--permanent-residence 16690 --expected-version 1 --reason settled";
    write(
        desk,
        &format!("person correct 040080700701 {settle} --issued 2026-03-01"),
    )
    .ends_with(0);
    for (date, expected) in [
        ("--set issued=2026-04-01 --dry-run", "Nghệ An"),
        ("", "permanent_residence: skipped"),
        ("--set issued=2026-02-01", "permanent_residence: skipped"),
        ("--set issued=2026-04-01", "1 corrected"),
    ] {
        has(
            write(desk, &format!("import ward.csv --update --reason x {date}"))
                .ends_with(0)
                .out,
            expected,
        );
    }
}

fn an_import_is_updated_and_undone(desk: &Desk) {
    let list = |blood: &str| {
        let text = format!(
            "form_number,office,pin,full_name,birth_date,sex,birth_registration_province,blood_group\n\
             U1,CA.40,040080700601,Ngô Văn Một,1980-01-02,male,40,{blood}\n\
             U2,CA.40,040080700602,Ngô Văn Hai,1980-03-04,male,40,B\n"
        );
        std::fs::write(desk.folder.join("list.csv"), text).unwrap();
    };
    list("A");
    let done = centre(desk, "import list.csv --json")
        .ends_with(0)
        .answer("import");
    let id = done["import_id"].as_str().unwrap();
    list("O");
    let update = "import list.csv --update --reason retested --json";
    for (flag, stored) in [("--dry-run", "A"), ("", "O")] {
        let done = write(desk, &format!("{update} {flag}"))
            .ends_with(0)
            .answer("import --update");
        assert_eq!(
            (&done["unchanged"], &done["updated"][0]["pin"]),
            (&json!(1), &json!("040080700601"))
        );
        assert_eq!(person(desk, "040080700601")["data"]["blood_group"], stored);
    }

    let undo = format!("import --undo {id} --reason 'wrong list' {PAPER} --json");
    let run = |who: &str, flag: &str| {
        desk.types(&format!("{who} {undo} {flag}"))
            .ends_with(8)
            .answer("import --undo")
    };
    assert_eq!(run(CENTRE, "")["kept"][0]["pin"], "040080700601");
    assert_eq!(
        run(CENTRE, "--approve")["done"],
        0,
        "one officer took both steps"
    );
    assert_eq!(run(REVIEWER, "--approve")["done"], 1);
    assert_eq!(person(desk, "040080700602")["life_status"], "voided");

    let void = format!("person void 040080700601 --reason 'never existed' {PAPER}");
    desk.types(&format!("{CENTRE} {void} && {REVIEWER} {void} --approve"))
        .ends_with(0);
    assert_eq!(person(desk, "040080700601")["life_status"], "voided");
    centre(desk, "import list.csv").ends_with(8);
}

fn undo_update(desk: &Desk, update: &Value, exit: i32) -> Value {
    let id = update["import_id"].as_str().unwrap();
    write(desk, &format!("import --undo {id} --reason wrong --json"))
        .ends_with(exit)
        .answer("import --undo")
}

fn an_update_takes_households_whole_and_is_undone(desk: &Desk) {
    let [head, other, son] = ["040070700801", "040072700802", "040099700803"];
    let list = |blood: &str, mobile: &str, flags: &str| {
        let text = format!(
            "form_number,office,pin,full_name,birth_date,sex,permanent_province,permanent_ward,\
             household_number,household_relation,blood_group,mobile\n\
             H1,CA.40,{head},Mai Văn Cả,1970-01-02,male,40,16681,HK81,head,{blood},\n\
             H2,CA.40,{other},Lữ Văn Lẻ,1972-03-04,male,40,16681,HK82,head,{blood},\n\
             H3,CA.40,{son},Mai Văn Út,1999-05-06,male,40,16681,HK81,child,{blood},{mobile}\n"
        );
        std::fs::write(desk.folder.join("homes.csv"), text).unwrap();
        write(desk, &format!("import homes.csv {flags}"))
    };
    let bloods =
        || json!([head, other, son].map(|it| person(desk, it)["data"]["blood_group"].clone()));
    list("A", "", "").ends_with(0);

    // The son's row is faulty, and would not be in his father's batch.
    let update = "--update --reason retested --batch 1";
    let partial = list("B", "12", &format!("{update} --json"))
        .ends_with(8)
        .answer("import --update");
    has(&partial["rejects"][0]["reason"], "same household");
    assert_eq!(partial["rejects"][1]["field"], "mobile");
    assert_eq!(bloods(), json!(["A", "B", "A"]));
    assert_eq!(undo_update(desk, &partial, 0)["done"], 1);

    let preview = list("B", "0912345678", &format!("{update} --dry-run"))
        .ends_with(0)
        .out;
    has(&preview, &format!("{son}: replaces"));
    has(&preview, &format!("{son}: adds"));
    let whole = list("B", "0912345678", &format!("{update} --json"))
        .ends_with(0)
        .answer("import --update");
    assert_eq!(bloods(), json!(["B", "B", "B"]));
    let source = &person(desk, other)["provenance"];
    has(source, "HT.40");
    has(source, "D1/3");
    let listed = centre(desk, "import --list --json").answer("import --list");
    assert_eq!(listed["imports"][0]["id"], whole["import_id"]);
    assert_eq!(listed["imports"][0]["list_number"], "D1");
    for _ in 0..2 {
        assert_eq!(undo_update(desk, &whole, 0)["done"], 3);
        assert_eq!(bloods(), json!(["A", "A", "A"]));
    }

    write(desk, &format!("death register {son} --date 2026-05-06")).ends_with(0);
    let late = list("A", "0912345679", update).ends_with(0).out;
    has(&late, "line 4: this person is on record as dead");
    assert!(person(desk, son)["data"]["mobile"].is_null());
}

fn an_undo_keeps_the_pin_that_an_update_entered(desk: &Desk) {
    let pin = "040066700804";
    let list = |cells: &str, flags: &str| {
        let text = format!(
            "form_number,full_name,birth_date,sex,birth_registration_province,pin,blood_group\n\
             N1,Đàm Văn Muộn,1966-07-08,male,40,{cells}\n"
        );
        std::fs::write(desk.folder.join("late.csv"), text).unwrap();
        write(desk, &format!("import late.csv --json {flags}")).ends_with(0)
    };
    list(",A", "--pin-later");
    let update = list(&format!("{pin},B"), "--update --reason card").answer("import --update");
    assert_eq!(person(desk, pin)["data"]["blood_group"], "B");
    has(&undo_update(desk, &update, 8)["kept"][0]["reason"], "final");
    assert_eq!(person(desk, pin)["data"]["blood_group"], "A");
}
