//! A day at the command line, typed into a shell before real nodes: what `docs/reference/cli.md` promises, from a file of forms to the care of a cluster.
//!
//! The shapes of answers are read from that page, so that neither changes without the other.

use std::os::unix::process::ExitStatusExt as _;
use std::path::Path;
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;

use crate::counter::a_day_at_the_counter;
use crate::desk::{self, Desk};
use crate::units::{provinces_become_one, units_change_one_by_one};

/// Persons of the file of forms: more than are entered one by one before somebody interrupts.
const CITIZENS: u64 = 1_000;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_day_at_the_command_line() {
    let (mut cluster, desk) = desk::cluster().await;
    let new = crate::upgrade::status(&desk, 0);
    assert_eq!(new["level"], new["latest_level"]);

    let citizen = forms_are_entered(&desk).await;
    citizens_are_found(&desk, &citizen);
    residents_are_counted(&desk);
    let pin = a_birth_is_registered(&desk, &citizen);
    a_death_is_registered_once(&desk, &pin);
    a_death_is_taken_back(&desk, &pin);
    two_persons_marry(&desk);
    let resident = a_family_is_registered(&desk);
    a_day_at_the_counter(&desk);
    crate::duplicates::a_scan_finds_and_explains_duplicates(&desk);
    provinces_become_one(&desk, &resident);
    units_change_one_by_one(&desk);
    an_operator_looks_after_the_cluster(&desk);
    // The first node that an operator's context names.
    cluster.kill_node("central-1").await.unwrap();
    an_operator_goes_on_without_a_node(&desk);

    cluster.stop(Duration::from_secs(20)).await.unwrap();
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

/// A file with two bad rows; the import is interrupted, goes on, and is repeated.
async fn forms_are_entered(desk: &Desk) -> Citizen {
    let made = desk.types(&format!(
        "banyan synth --citizens {CITIZENS} --seed 7 --out forms.csv --json"
    ));
    assert_eq!(made.ends_with(0).answer("synth")["rows"], CITIZENS);
    let forms = Forms::spoil(&desk.folder.join("forms.csv"));

    let one_by_one = "banyan --as centre@central import forms.csv --batch 1 --in-flight 1";
    let mut interrupted = desk.begins(one_by_one).await;
    let process = Pid::from_raw(interrupted.id().cast_signed());
    kill(process, Signal::SIGINT).unwrap();
    let ended = interrupted.wait().unwrap();
    assert_eq!(ended.signal(), Some(Signal::SIGINT as i32), "{ended}");

    let import = "banyan --as centre@central import forms.csv --json";
    let resumed = desk.types(import).ends_with(8).answer("import");
    assert_ne!(resumed["resumed_from_row"], 0, "{resumed}");
    assert_eq!(resumed["rows"], CITIZENS + 1, "{resumed}");
    assert_eq!(resumed["rejected"], 2, "{resumed}");
    assert_eq!(resumed["imported"], CITIZENS - 1, "{resumed}");
    assert_eq!(resumed["rejected_file"], "forms.csv.rejected.csv");
    forms.expect_rejected(&desk.folder.join("forms.csv.rejected.csv"));
    let corrections = "banyan import forms.csv.corrections.xlsx --dry-run --json";
    let corrections = desk.types(corrections).ends_with(8).answer("import");
    assert_eq!(corrections["rows"], 2, "{corrections}");
    assert_eq!(corrections["rejected"], 1, "{corrections}");

    // All is settled, so that the same command begins anew: everybody is known, and nobody is entered twice.
    let edited = desk.folder.join("forms.csv.corrections.xlsx");
    std::fs::write(&edited, "edited").unwrap();
    for flags in ["--rejected", "--restart --progress"] {
        desk.types(&format!("{import} {flags} forms.csv.corrections.xlsx"))
            .ends_with(2);
    }
    let elsewhere = format!("{import} --node recovery-1 --timeout 50");
    let again = desk.types(&elsewhere).ends_with(8).answer("import");
    assert_eq!(again["resumed_from_row"], 0, "{again}");
    assert_eq!(again["replayed"], CITIZENS - 1, "{again}");
    assert_eq!(desk.persons(), CITIZENS - 1);
    forms.expect_rejected(&desk.folder.join("forms.csv.rejected.2.csv"));
    assert_eq!(again["corrections_file"], "forms.csv.corrections.2.xlsx");
    assert_eq!(std::fs::read_to_string(&edited).unwrap(), "edited");
    forms.citizen
}

/// Everybody is counted somewhere, and found there.
fn residents_are_counted(desk: &Desk) {
    // The province's node may lag.
    let as_of_now = "--consistency linearizable --json";
    let count = |unit: &str| {
        let count = format!("banyan --as centre@central unit count {unit} {as_of_now}");
        desk.types(&count).ends_with(0).answer("unit count")
    };
    let all = |counts: &Value| counts["residents"].as_u64().unwrap();
    let country = count("");
    let parts = country["parts"].as_array().unwrap().iter();
    let provinces: Vec<(&str, u64)> = parts
        .map(|part| (part["unit"].as_str().unwrap(), all(part)))
        .collect();
    let sum: u64 = provinces.iter().map(|(_, residents)| residents).sum();
    assert_eq!(sum + country["in_no_part"].as_u64().unwrap(), all(&country));
    // Some of the forms are of people who have died.
    assert!(
        (CITIZENS * 9 / 10..CITIZENS).contains(&all(&country)),
        "{country}"
    );

    let rounded = format!("banyan --as registrar@nghe-an unit count {as_of_now}");
    let rounded = desk.types(&rounded).ends_with(0).answer("unit count");
    assert_eq!(all(&rounded), all(&country) / 10 * 10);

    let fullest = provinces.iter().max_by_key(|(_, residents)| residents);
    let (fullest, residents) = fullest.unwrap();
    assert_eq!(all(&count(fullest)), *residents);
    let scan = format!("banyan --as centre@central person scan --unit {fullest} {as_of_now}");
    let found = desk.types(&scan).ends_with(0);
    let pages = found
        .out
        .lines()
        .map(|page| serde_json::from_str(page).unwrap());
    let persons = pages.map(|page: Value| page["persons"].as_array().unwrap().len() as u64);
    assert_eq!(persons.sum::<u64>(), *residents);
}

fn citizens_are_found(desk: &Desk, citizen: &Citizen) {
    let Citizen {
        pin,
        name,
        birth_date,
    } = citizen;
    let get = "banyan --as centre@central person get";
    let typed = desk.types(&format!("{get} {pin} --json"));
    let piped = desk.types(&format!("echo {pin} | {get} - --json"));
    for answer in [typed, piped] {
        let answer = answer.ends_with(0).answer("person get");
        assert_eq!(answer["person"]["pin"], *pin, "{answer}");
    }
    let find = format!("person find --name '{name}' --birth-date {birth_date} --json");
    let found = desk.types(&format!("banyan --as centre@central {find}"));
    let found = found.ends_with(0).answer("person find");
    let persons = found["persons"].as_array().unwrap();
    assert!(
        persons.iter().any(|person| person["pin"] == *pin),
        "{found}"
    );
    let history = desk.types(&format!(
        "echo {pin} | banyan --as centre@central person history - --json"
    ));
    let history = history.ends_with(0).answer("person history");
    assert_eq!(
        history["versions"][0]["provenance"]["principal"],
        "centre@central"
    );
}

/// Answers the child's number.
fn a_birth_is_registered(desk: &Desk, mother: &Citizen) -> String {
    let Citizen { pin, name, .. } = mother;
    let register = format!(
        "echo {pin} | banyan --as registrar@nghe-an birth register --name 'Nguyễn|Minh|Anh' --birth-date 2025-11-01 \
         --sex female --birth-registration-place 16681 --native-place 16681 --ethnicity 01 --mother '{name}' --mother-pin - \
         --office HT.40.412.16681 --certificate KS-2025-17 --issued 2025-11-02 --json"
    );
    let before = desk.persons();
    let dry = desk.types(&format!("{register} --dry-run"));
    let dry = dry.ends_with(0).answer("death register");
    assert_eq!(dry["dry_run"], true, "{dry}");
    assert_eq!(dry.get("pin"), None, "no number is given out");
    assert_eq!(desk.persons(), before, "a dry run writes nothing");

    let born = desk.types(&register).ends_with(0).answer("death register");
    assert_eq!(desk.persons(), before + 1);
    let key = born["key"].as_str().unwrap();
    let retried = desk.types(&format!("{register} --key {key}"));
    let retried = retried.ends_with(0).answer("death register");
    assert_eq!(retried["replayed"], true, "{retried}");
    assert_eq!(retried["pin"], born["pin"]);
    assert_eq!(desk.persons(), before + 1, "a retry has no second effect");

    // The province's own node may be behind, and knows by the token how far it must be.
    let (child, token) = (
        born["pin"].as_str().unwrap(),
        born["token"].as_str().unwrap(),
    );
    let read = desk.types(&format!(
        "echo {child} | banyan --as registrar@nghe-an person get - --token {token} --json"
    ));
    let read = read.ends_with(0).answer("person get");
    assert_eq!(read["as_of"]["node"], "nghe-an-1", "{read}");
    assert_eq!(read["person"]["data"]["mother"]["pin"], *pin, "{read}");
    child.to_owned()
}

fn a_death_is_registered_once(desk: &Desk, pin: &str) {
    let register = |document: &str| {
        format!(
            "echo {pin} | banyan --as registrar@nghe-an death register - --date 2025-11-03 --office HT.40.412.16681 \
             --document {document} --issued 2025-11-04"
        )
    };
    let died = desk.types(&format!("{} --json", register("TS-1")));
    let died = died.ends_with(0).answer("death register");
    let token = died["token"].as_str().unwrap();
    let history = desk.types(&format!(
        "echo {pin} | banyan --as registrar@nghe-an person history - --token {token} --json"
    ));
    let history = history.ends_with(0).answer("person history");
    let statuses: Vec<&Value> = history["versions"]
        .as_array()
        .unwrap()
        .iter()
        .map(|version| &version["life_status"])
        .collect();
    assert_eq!(statuses, ["alive", "deceased"]);

    let refused = desk.types(&register("TS-2")).ends_with(3);
    let next = refused.next_after("BNY-0306 PERSON_ALREADY_DECEASED");
    let looked = desk.types(&format!("echo {pin} | {next}")).ends_with(0);
    assert!(looked.out.contains("2025-11-03"), "{looked:#?}");
    let refused = desk.types(&format!("{} --json", register("TS-2")));
    let refused = refused.ends_with(3).failure();
    assert_eq!(refused["name"], "PERSON_ALREADY_DECEASED", "{refused}");
}

/// It was another child. Whoever recorded the death does not decide on it.
fn a_death_is_taken_back(desk: &Desk, pin: &str) {
    let annul = |who: &str| {
        format!(
            "echo {pin} | banyan --as {who} death annul - --expected-version 2 --reason 'another child' --office HT.40 --document QD-7"
        )
    };
    let refused = desk.types(&annul("registrar@nghe-an")).ends_with(7);
    let next = refused.next_after("BNY-0314 NOT_ALLOWED_AT_DECISION");
    assert!(next.contains("--as centre@central"), "{next}");
    let dry = desk.types(&format!("{} --dry-run --json", annul("centre@central")));
    assert_eq!(dry.ends_with(0).answer("death register")["version"], 3);
    let lives = desk.types(&format!("{} --json", annul("centre@central")));
    let lives = lives.ends_with(0).answer("death register");
    let token = lives["token"].as_str().unwrap();
    let read = desk.types(&format!(
        "echo {pin} | banyan --as registrar@nghe-an person get - --token {token} --json"
    ));
    let read = read.ends_with(0).answer("person get");
    assert_eq!(read["person"]["life_status"], "alive", "{read}");
    assert_eq!(read["person"].get("death"), None, "{read}");

    let refused = desk.types(&annul("centre@central")).ends_with(3);
    refused.next_after("BNY-0309 VERSION_CONFLICT");
}

/// The number of somebody who was born in 1990 in a ward of Nghệ An.
fn born(desk: &Desk, name: &str, sex: &str, certificate: &str) -> String {
    let birth = format!(
        "banyan --as centre@central birth register --name '{name}' --birth-date 1990-05-01 --sex {sex} --birth-registration-place 16681 \
         --native-place 16681 --ethnicity 01 --office HT.40.412.16681 --certificate {certificate} --issued 1990-05-02 --json"
    );
    let born = desk.types(&birth).ends_with(0).answer("death register");
    born["pin"].as_str().unwrap().to_owned()
}

/// A household, one more in it, a year in another ward, and what is left to do about that.
fn a_family_is_registered(desk: &Desk) -> String {
    let an = born(desk, "Lê|Văn|Hải", "male", "KS-1990-3");
    let lan = born(desk, "Phạm|Thị|Hoa", "female", "KS-1990-4");
    let mai = born(desk, "Lê|Thị|Mai", "female", "KS-1990-5");
    let (registrar, paper) = (
        "banyan --as registrar@nghe-an",
        "--office CA.40.412.16681 --document CT01-7",
    );
    let family = format!("printf '{an}\\n{lan}\\n' | {registrar} household register -");
    let family = format!("{family} --member -:spouse --place '16681:Số 1 Lê Lợi' {paper}");
    let dry = desk.types(&format!("{family} --dry-run --json"));
    assert_eq!(dry.ends_with(0).answer("death register")["version"], 2);
    desk.types(&family).ends_with(0);
    let join = format!("printf '{mai}\\n{lan}\\n' | {registrar} household join - -");
    let refused = desk.types(&format!("{join} --relation sibling {paper}"));
    refused
        .ends_with(3)
        .next_after("BNY-0327 RESIDENCE_REFUSED");
    let joined = format!("{join} --relation sibling --consented {paper} --json");
    let joined = desk.types(&joined).ends_with(0).answer("death register");

    let token = joined["token"].as_str().unwrap();
    let get = format!("echo {lan} | {registrar} residence get - --token {token}");
    let told = desk.types(&format!("{get} --json")).ends_with(0);
    let residence = told.answer("residence get")["residence"].clone();
    let members = residence["household"]["members"].as_array().unwrap();
    let relations: Vec<&str> = members
        .iter()
        .map(|member| member["relation"].as_str().unwrap())
        .collect();
    assert_eq!(relations, ["head", "spouse", "sibling"], "{residence}");
    assert_eq!(residence["permanent"]["place"]["ward"], "16681");
    let paper_of = &residence["permanent"]["provenance"]["document"]["number"];
    assert_eq!(paper_of, "CT01-7");
    let card = desk.types(&get).ends_with(0).out;
    assert!(
        card.contains("Số 1 Lê Lợi") && card.contains("Lê Thị Mai"),
        "{card}"
    );
    let stay = format!("echo {mai} | {registrar} stay register - --place 16663");
    let stay = format!("{stay} --from 2026-01-01 --until 2026-06-30 {paper} --json");
    let stay = desk.types(&stay).ends_with(0).answer("death register");
    let token = stay["token"].as_str().unwrap();
    let due = format!("{registrar} residence due --unit 16663 --token {token}");
    let listed = desk.types(&due).ends_with(0).out;
    assert!(
        listed.contains("stay ends") && listed.contains(&mai),
        "{listed}"
    );
    let earlier = desk.types(&format!("{due} --by 2026-06-29")).ends_with(0);
    assert!(earlier.out.contains("0 to review"), "{earlier:?}");
    lan
}

/// Asked before it is signed, entered, in both records, and over.
fn two_persons_marry(desk: &Desk) {
    let an = born(desk, "Nguyễn|Văn|An", "male", "KS-1990-1");
    let lan = born(desk, "Trần|Thị|Lan", "female", "KS-1990-2");
    let couple = format!("printf '{an}\\n{lan}\\n' | banyan --as registrar@nghe-an marriage");
    let paper = "--office HT.40.412.16681 --document KH-7";
    let register = format!("{couple} register - - --date 2015-02-03 --issued 2015-02-03 {paper}");
    let dry = desk.types(&format!("{register} --dry-run --json"));
    assert_eq!(dry.ends_with(0).answer("death register")["version"], 2);
    let married = desk.types(&format!("{register} --json"));
    let married = married.ends_with(0).answer("death register");
    assert_eq!(married["pin"], an, "{married}");
    let refused = desk.types(&register).ends_with(3);
    refused.next_after("BNY-0322 LINK_REFUSED");

    let token = married["token"].as_str().unwrap();
    let get = "banyan --as registrar@nghe-an person get -";
    let correct = "banyan --as registrar@nghe-an person correct - --expected-version 2";
    let read = desk.types(&format!("echo {lan} | {get} --token {token} --json"));
    let read = read.ends_with(0).answer("person get");
    assert_eq!(read["person"]["data"]["marital_status"], "married");
    assert_eq!(read["person"]["links"][0]["pin"], an, "{read}");
    // Nobody knew of her before today.
    let then = desk.types(&format!("echo {lan} | {get} --known-at 2021-02-25"));
    then.ends_with(4);

    let correct = format!("{correct} --religion 01 --reason 'left out' {paper} --json");
    let corrected = desk.types(&format!("echo {lan} | {correct}")).ends_with(0);
    assert_eq!(corrected.answer("death register")["version"], 3);

    let end = format!("{couple} end - - --date 2020-05-06 {paper} --json");
    desk.types(&end).ends_with(0).answer("death register");
    let card = desk.types(&format!(
        "echo {an} | banyan --as centre@central person get -"
    ));
    let card = card.ends_with(0).out;
    assert!(card.contains("until 2020-05-06 (divorce)"), "{card}");
    let number = "pin reestablish - --expected-version 3 --reason 'wrong year'";
    let number = format!("echo {an} | banyan --as centre@central {number} {paper}");
    let refused = desk.types(&number).ends_with(3);
    refused.next_after("BNY-0326 PIN_NOT_DUE");
}

fn an_operator_looks_after_the_cluster(desk: &Desk) {
    let verified = desk.types("banyan verify --json");
    let verified = verified.ends_with(0).answer("verify");
    assert_eq!(verified["breaches_total"], 0, "{verified}");
    assert!(
        verified["persons"].as_u64().unwrap() > CITIZENS,
        "{verified}"
    );

    let digest = desk.types("banyan digest --json");
    let digest = digest.ends_with(0).answer("digest");
    assert_eq!(digest["equal"], true, "{digest}");
    assert_eq!(digest["complete"], true, "{digest}");
    assert_eq!(digest["nodes"].as_array().unwrap().len(), 4, "{digest}");

    let leader = desk.leader();
    let next = ["central-1", "recovery-1"]
        .into_iter()
        .find(|node| *node != leader)
        .unwrap();
    let transfer = format!("banyan leader transfer --to {next} --json");
    let dry = desk.types(&format!("{transfer} --dry-run"));
    assert_eq!(dry.ends_with(0).answer("leader transfer")["leader"], next);
    assert_eq!(desk.leader(), leader, "a dry run moves nothing");
    let moved = desk.types(&transfer).ends_with(0).answer("leader transfer");
    assert_eq!(moved["leader_before"], leader, "{moved}");
    assert_eq!(moved["leader"], next, "{moved}");
    assert_eq!(desk.leader(), next);

    let demote = "banyan member demote da-nang-1 --dry-run";
    let refused = desk.types(demote).ends_with(2);
    let next = refused.next_after("BNY-0117 SURVIVAL_AT_RISK");
    desk.types(next).ends_with(0);
    // What would be refused is refused in a dry run, too.
    let voter = desk.types("banyan member remove da-nang-1 --dry-run");
    voter
        .ends_with(2)
        .next_after("BNY-0116 MEMBERSHIP_MISMATCH");
    let insisted = desk.types(&format!("{demote} --override banyan-typed --json"));
    let insisted = insisted.ends_with(0).answer("member");
    assert_eq!(insisted["steps"][0]["step"], "demote", "{insisted}");
    let promote = desk.types("banyan member promote da-nang-1 --dry-run --json");
    let promote = promote.ends_with(0).answer("member");
    assert_eq!(promote["steps"][0]["after"], "held", "{promote}");
}

fn an_operator_goes_on_without_a_node(desk: &Desk) {
    let promote = desk.types("banyan member promote da-nang-1 --dry-run --json");
    promote.ends_with(0).answer("member");
    let moved = desk.types("banyan leader transfer --json").ends_with(0);
    let moved = moved.answer("leader transfer");
    assert_ne!(moved["leader"], "central-1", "{moved}");
    let digest = desk.types("banyan digest --wait 5 --json").ends_with(8);
    let digest = digest.answer("digest");
    let states = |state: &str| {
        let nodes = digest["nodes"].as_array().unwrap().iter();
        nodes.filter(|node| node["state"] == state).count()
    };
    assert_eq!((states("ready"), states("unknown")), (3, 1), "{digest}");
    let status = desk.types("banyan cluster status --json").ends_with(8);
    assert_ne!(status.answer("cluster status")["leader"], "central-1");

    let verified = desk.types("banyan verify --json");
    assert_ne!(verified.ends_with(0).answer("verify")["node"], "central-1");
    desk.types("banyan verify --node central-1").ends_with(5);
}

/// Somebody in the file whose form is in order.
struct Citizen {
    pin: String,
    name: String,
    birth_date: String,
}

/// What was done to the file of forms.
struct Forms {
    /// The line whose birth date does not exist.
    spoilt: String,
    /// The line that repeats another one.
    doubled: String,
    citizen: Citizen,
}

impl Forms {
    /// Spoils one row, and enters another one twice.
    fn spoil(path: &Path) -> Self {
        let mut file = csv::Reader::from_path(path).unwrap();
        let columns = file.headers().unwrap().clone();
        let place = |column: &str| columns.iter().position(|name| name == column).unwrap();
        let mut rows: Vec<Vec<String>> = file
            .records()
            .map(|row| row.unwrap().iter().map(str::to_owned).collect())
            .collect();
        rows[3][place("birth_date")] = "2025-02-30".to_owned();
        // Concurrent batches may overtake each other, but the first row is settled before them.
        rows.push(rows[0].clone());
        let good = |row: &&Vec<String>| {
            !row[place("pin")].is_empty() && row[place("death_kind")].is_empty()
        };
        let citizen = rows[10..].iter().find(good).unwrap();
        let name = ["family_name", "middle_name", "given_name"].map(|part| &*citizen[place(part)]);
        let citizen = Citizen {
            pin: citizen[place("pin")].clone(),
            name: name.join("|"),
            birth_date: citizen[place("birth_date")].clone(),
        };
        let mut file = csv::Writer::from_path(path).unwrap();
        file.write_record(&columns).unwrap();
        for row in &rows {
            file.write_record(row).unwrap();
        }
        file.flush().unwrap();
        // The first line names the columns.
        Self {
            spoilt: (3 + 2).to_string(),
            doubled: (rows.len() + 1).to_string(),
            citizen,
        }
    }

    fn expect_rejected(&self, path: &Path) {
        let mut file = csv::Reader::from_path(path).unwrap();
        assert_eq!(
            file.headers().unwrap(),
            &["line", "form_number", "field", "reason", "code"][..]
        );
        let rows: Vec<csv::StringRecord> = file.records().map(Result::unwrap).collect();
        let [spoilt, doubled] = rows.as_slice() else {
            panic!("two rows are refused: {rows:?}")
        };
        assert_eq!((&spoilt[0], &spoilt[2]), (&*self.spoilt, "birth_date"));
        assert!(!spoilt[3].is_empty(), "{spoilt:?}");
        assert_eq!(doubled[0], *self.doubled);
        assert!(doubled[4].starts_with("BNY-03"), "{doubled:?}");
    }
}
