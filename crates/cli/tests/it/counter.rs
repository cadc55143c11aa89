//! A day at the counter: what registrars and the centre enter beside births, deaths and marriages.

use serde_json::Value;

use crate::desk::{Desk, Said};
use crate::duplicates::statuses;

/// Every write names its paper. Only a first registration needs one of its own.
const PAPER: &str = "--office CA.40 --document QD-7";
const NOT_ALLOWED: &str = "BNY-0314 NOT_ALLOWED_AT_DECISION";

// People of a village. Their numbers say in which year they were born, and whether as boys or girls.
const MINH: &str = "040212900001";
const TAM: &str = "040075900002";
const PHUC: &str = "040070900003";
const HOA: &str = "040180900004";
const KHANH: &str = "040088900005";
const LAN: &str = "040160900006";
const LAN_AGAIN: &str = "040160900007";
const SON: &str = "040071900008";
const DUNG: &str = "040085900009";

pub(crate) fn a_day_at_the_counter(desk: &Desk) {
    let officer = |name| Officer { desk, name };
    let registrar = officer("registrar@nghe-an");
    let centre = officer("centre@central");
    // Who records something at the centre does not decide on it.
    let reviewer = officer("reviewer@central");

    forms_come_from_a_village(&centre);
    a_child_is_cared_for(&registrar);
    a_household_gets_another_head(&registrar);
    somebody_is_away(&registrar, &officer("registrar@da-nang"));
    guests_are_named_and_listed(&officer("registrar@da-nang"));
    numbers_are_given(&registrar, &centre);
    a_number_is_replaced(&centre, &reviewer);
    the_history_says_what_changed_and_why(&centre);
    a_name_changes_and_its_bearer_goes_missing(&registrar);
    two_records_become_one_and_two_again(&registrar, &centre, &reviewer);
    an_officer_has_a_record(&registrar, &centre);
}

/// Three of them wait for their numbers, and one was collected twice.
fn forms_come_from_a_village(centre: &Officer<'_>) {
    let forms = format!(
        "form_number,pin,family_name,middle_name,given_name,birth_date,sex,nationalities,office,birth_registration_province\n\
         V-1,{MINH},Lô,Văn,Minh,2012-06-01,male,VN,CA.40,40\n\
         V-2,{TAM},Lô,Văn,Tâm,1975-03-02,male,VN,CA.40,40\n\
         V-3,{PHUC},Vi,Văn,Phúc,1970-08-09,male,VN,CA.40,40\n\
         V-4,{HOA},Vi,Thị,Hoa,1980-11-12,female,VN,CA.40,40\n\
         V-5,{KHANH},Hà,Văn,Khánh,1988-04-05,male,VN,CA.40,40\n\
         V-6,{LAN},Lương,Thị,Lan,1960-01-02,female,VN,CA.40,40\n\
         V-7,{LAN_AGAIN},Lương,Thị,Lan,1960-01-02,female,VN,CA.40,40\n\
         V-8,{SON},Ngân,Văn,Sơn,1971-03-04,male,VN,CA.40,40\n\
         V-9,{DUNG},Kha,Văn,Dũng,1985-06-07,male,VN,CA.40,40\n\
         V-10,,Quang,Thị,Xuân,1950-02-01,female,VN,CA.40,40\n\
         V-11,,Quang,Văn,Thu,1952-09-01,male,VN,CA.40,40\n\
         V-12,,Quang,Văn,Đông,1955-12-01,male,VN,CA.40,40\n"
    );
    std::fs::write(centre.desk.folder.join("village.csv"), forms).unwrap();
    let import = centre.types("import village.csv --pin-later --json", &[]);
    let import = import.ends_with(0).answer("import");
    assert_eq!(import["imported"], 12, "{import}");
}

/// A father who is none, a guardian, an adoption: all of it stays in the child's record.
fn a_child_is_cared_for(registrar: &Officer<'_>) {
    let father = "parentage register - - --date 2018-03-05";
    registrar.enters(father, &[MINH, TAM]);
    // Another man says that he is the father: a court decides between the two.
    let next = registrar.is_refused(3, "BNY-0322 LINK_REFUSED", father, &[MINH, PHUC]);
    assert_eq!(next, "banyan parentage register --help");
    registrar.enters("parentage end - - --date 2019-04-02", &[MINH, TAM]);

    let guardian = [MINH, PHUC];
    registrar.enters("guardianship register - - --date 2019-05-06", &guardian);
    let extract = "guardianship end - - --date 2022-07-01 --extract";
    registrar.enters(extract, &guardian);

    let adopt = "adoption register - - --date 2022-07-04 --parents-consent --child-consents";
    registrar.enters(adopt, &[MINH, HOA]);
    let ended = registrar.enters("adoption end - - --date 2026-02-03", &[MINH, HOA]);
    assert_eq!(ended["version"], 7, "{ended}");

    let child = registrar.reads("person", MINH);
    let links = child["person"]["links"].as_array().unwrap().iter();
    let links: Vec<[&Value; 2]> = links
        .map(|link| [&link["tie"], &link["ended"]["how"]])
        .collect();
    let expected = [
        ["parent", "annulment"],
        ["guardian", "termination"],
        ["adoptive_parent", "termination"],
    ];
    assert_eq!(links, expected, "{child}");
}

/// The wife becomes the head, and the husband goes abroad.
fn a_household_gets_another_head(registrar: &Officer<'_>) {
    let settle = "household register - --member -:spouse --place '16681:Số 2 Lê Lợi'";
    let trial = format!("{settle} --dry-run --office CA.40 --document CT-1");
    let effects = registrar.types(&trial, &[TAM, HOA]).ends_with(0).out;
    assert!(effects.contains("Nghệ An"), "{effects}");
    assert!(!effects.contains("[16681]"), "{effects}");
    registrar.enters(settle, &[TAM, HOA]);
    // Everybody who lives there has to be named: the next command shows who does.
    let alone = "household head -";
    let next = registrar.is_refused(3, "BNY-0327 RESIDENCE_REFUSED", alone, &[HOA]);
    let look = format!("echo {HOA} | {next} --consistency linearizable");
    let looked = registrar.desk.types(&look).ends_with(0);
    assert!(looked.out.contains("Lô Văn Tâm"), "{looked:?}");
    registrar.enters("household head - --member -:spouse", &[HOA, TAM]);
    // The head comes first, although the scan returns her on a later page than her husband.
    let scan = "person scan --unit 16681 --page-size 1 --consistency linearizable";
    let table = registrar.types(scan, &[]).ends_with(0).out;
    assert_eq!(table.matches("number (PIN)").count(), 1, "{table}");
    assert!(
        has_line(&table, ["head", HOA]) && has_line(&table, ["spouse", TAM]),
        "{table}"
    );
    assert!(table.find(HOA) < table.find(TAM), "{table}");

    registrar.enters("residence end - --how settled-abroad", &[TAM]);
    let home = registrar.reads("residence", HOA);
    let members = home["residence"]["household"]["members"].as_array();
    let members = members.unwrap().iter();
    let relations: Vec<&Value> = members.map(|member| &member["relation"]).collect();
    assert_eq!(relations, ["head"], "{home}");
}

/// For months, and for some nights in a hotel of which its host tells too late.
fn somebody_is_away(registrar: &Officer<'_>, host: &Officer<'_>) {
    let months = "--place 48 --from 2026-01-05 --until 2026-06-30";
    registrar.enters(&format!("stay register - {months}"), &[KHANH]);
    let register = "person scan --unit 48 --temporary --on 2026-02-01 --consistency linearizable";
    let register = host.types(register, &[]).ends_with(0).out;
    assert!(
        has_line(&register, ["born", "sex", "address", "host", "permanent"]),
        "{register}"
    );
    assert!(
        has_line(&register, [KHANH, "1988-04-05", "2026-06-30"]),
        "{register}"
    );
    registrar.enters("stay end -", &[KHANH]);
    registrar.enters(&format!("absence declare - --case duty {months}"), &[KHANH]);

    let night = "--arrived '2026-07-01 21:30' --until 2026-07-03 --reason 'on business'";
    let told = host.enters(&format!("stay notify - --place 48 {night}"), &[KHANH]);
    assert_eq!(told["late"], true, "{told}");
    let stay = &told["stay"];
    let longer = format!("stay amend - {stay} --until 2026-07-05 --reason 'stayed on'");
    registrar.enters(&longer, &[KHANH]);

    let told = registrar.reads("residence", KHANH);
    let residence = &told["residence"];
    assert_eq!(residence["short_stays"][0]["until"], "2026-07-05", "{told}");
    assert_eq!(residence["absence"]["absence"], "duty", "{told}");
    assert_eq!(residence.get("temporary"), None, "{told}");

    let withdraw = format!("stay withdraw - {stay} --reason 'it was his brother'");
    registrar.enters(&withdraw, &[KHANH]);
    let party = "--passport '19AB12345:FR:Camille Roux' --host 'Hotel Lam Giang'";
    let told = host.enters(
        &format!("stay notify - --place 48 {party} {night}"),
        &[KHANH],
    );
    let (own, visitor) = (&told["stays"][0], &told["stays"][1]);
    let reason = "--reason 'did not arrive'";
    host.enters(&format!("stay withdraw - {own} {reason}"), &[KHANH]);
    let told = host.enters(&format!("stay withdraw --visitor {visitor} {reason}"), &[]);
    assert_eq!((&told["stay"], &told["version"]), (visitor, &2.into()));
    registrar.enters("absence end -", &[KHANH]);
    let told = registrar.reads("residence", KHANH);
    let residence = &told["residence"];
    assert_eq!(residence.get("short_stays"), None, "{told}");
    assert_eq!(residence.get("absence"), None, "{told}");
}

/// A host reports guests by telephone, so no paper has a number.
fn guests_are_named_and_listed(host: &Officer<'_>) {
    let notify = "stay notify - --passport '20CD67890:FR:Luc Petit' --host 'Hotel Sen' --place 48 \
                  --arrived '2026-08-01 20:00' --until 2026-08-03 --reason tourism --office CA.40";
    for notify in [format!("{notify} --dry-run"), notify.to_owned()] {
        let told = host.types(&notify, &[KHANH]).ends_with(0).out;
        assert!(has_line(&told, ["Hà Văn Khánh", KHANH]), "{told}");
        assert!(has_line(&told, ["Luc Petit", "20CD67890"]), "{told}");
    }

    let list = |more: &str| {
        let list = format!("stay list --unit 48 --consistency linearizable {more}");
        host.types(&list, &[]).ends_with(0)
    };
    let table = list("--from 2026-08-02 --page-size 1").out;
    assert_eq!(table.matches("PIN or passport").count(), 1, "{table}");
    for guest in ["Hà Văn Khánh", "Luc Petit"] {
        assert!(
            has_line(&table, [guest, "Hotel Sen", "2026-08-03"]),
            "{table}"
        );
    }
    assert!(list("--from 2026-08-04").out.contains("\n0 stays."));

    let page = list("--from 2026-07-01 --until 2026-08-01 --json").answer("stay list");
    assert_eq!(page["persons"][0]["pin"], KHANH, "{page}");
    assert_eq!(
        page["visitors"][0]["passport"]["name"], "Luc Petit",
        "{page}"
    );
    let stay = &page["short_stays"][0]["stay"];
    let withdraw = format!("stay withdraw - {stay} --reason 'did not arrive' --office CA.40");
    host.types(&withdraw, &[KHANH]).ends_with(0);
}

fn has_line<const N: usize>(text: &str, cells: [&str; N]) -> bool {
    text.lines()
        .any(|line| cells.iter().all(|cell| line.contains(cell)))
}

/// To one who asks for it, and then to everybody who waits.
fn numbers_are_given(registrar: &Officer<'_>, centre: &Officer<'_>) {
    let campaign = |how: &str| {
        let said = centre.types(&format!("pin campaign {PAPER} --json {how}"), &[]);
        said.ends_with(0).answer("pin campaign")
    };
    let counted = campaign("--dry-run");
    assert_eq!(counted["ready"], 3, "{counted}");

    let find = "person find --name 'Quang Thị Xuân' --birth-date 1950-02-01";
    let find = format!("{find} --consistency linearizable --json");
    let found = centre.types(&find, &[]).ends_with(0).answer("person find");
    let record = &found["persons"][0]["person_id"];
    let allotted = registrar.enters(&format!("pin allot R{record}"), &[]);
    let pin = allotted["pin"].as_str().unwrap();
    assert!(pin.starts_with("040150"), "{allotted}");

    let given = campaign("");
    assert_eq!(given["allotted"], 2, "{given}");
}

/// He was born in another year. Whoever has corrected that does not give the new number, and the old one leads to him for ever.
fn a_number_is_replaced(centre: &Officer<'_>, reviewer: &Officer<'_>) {
    let correct = "person correct - --expected-version 1 --birth-date 1979-03-04 --reason misread";
    let corrected = centre.enters(correct, &[SON]);
    let due = &corrected["findings"][0]["code"];
    assert_eq!(due, "PIN_REESTABLISHMENT_DUE", "{corrected}");

    let listed = centre.types("person scan --due --consistency linearizable", &[]);
    let listed = listed.ends_with(0).out;
    assert!(listed.contains(SON) && !listed.contains(TAM), "{listed}");

    let replace = "pin reestablish - --expected-version 2 --reason 'another year of birth'";
    let next = centre.is_refused(7, NOT_ALLOWED, replace, &[SON]);
    assert_eq!(next, "banyan --as reviewer@central ...");
    let replaced = reviewer.enters(replace, &[SON]);

    let read = centre.reads("person", SON);
    assert_eq!(read["replaced"], true, "{read}");
    assert_eq!(read["person"]["pin"], replaced["pin"], "{read}");
    let card = centre.types("person get - --consistency linearizable", &[SON]);
    let card = card.ends_with(0).out;
    assert!(card.contains("former PIN"), "{card}");
}

/// Of him who was born in another year, by his former number.
fn the_history_says_what_changed_and_why(centre: &Officer<'_>) {
    let history = |more: &str| {
        let history = format!("person history - --consistency linearizable {more}");
        centre.types(&history, &[SON])
    };
    let table = history("").ends_with(0).out;
    assert!(table.contains("correction: misread"), "{table}");
    let told = history("--json").ends_with(0).answer("person history");
    let why = &told["versions"][2]["provenance"]["reason"];
    assert_eq!(why, "another year of birth", "{told}");

    let differ = history("--compare 1 3").ends_with(0).out;
    let side_by_side = |line: &str| line.contains("1971-03-04") && line.contains("1979-03-04");
    assert!(differ.lines().any(side_by_side), "{differ}");
    assert!(differ.contains(SON) && !differ.contains("Sơn"), "{differ}");
    history("--compare 1 4").ends_with(4);
}

/// Both are entered today, and each is true from its own day on.
fn a_name_changes_and_its_bearer_goes_missing(registrar: &Officer<'_>) {
    let rename = "person correct - --expected-version 3 --name 'Vi Văn Lộc' --since 2024-01-02";
    registrar.enters(&format!("{rename} --reason 'his wish'"), &[PHUC]);
    registrar.enters("death register - --kind missing --date 2025-03-04", &[PHUC]);
    for (day, name, status) in [
        ("2024-01-01", "Phúc", "alive"),
        ("2024-01-02", "Lộc", "alive"),
        ("2025-03-04", "Lộc", "missing"),
    ] {
        let get = format!("person get - --true-on {day} --consistency linearizable --json");
        let told = registrar.types(&get, &[PHUC]).ends_with(0);
        let person = &told.answer("person get")["person"];
        assert_eq!(person["data"]["name"]["given"], name, "{day}: {person}");
        assert_eq!(person["life_status"], status, "{day}: {person}");
    }
}

/// Reported, merged, parted by somebody else, reported again and dismissed.
fn two_records_become_one_and_two_again(
    registrar: &Officer<'_>,
    centre: &Officer<'_>,
    reviewer: &Officer<'_>,
) {
    let both = [LAN, LAN_AGAIN];
    let report = "duplicate report - - --reason 'collected twice'";
    registrar.enters(report, &both);
    let versions = "--expected-version 2 --other-version 2";
    let merge = format!("duplicate merge - - {versions} --reason 'one face'");
    assert_eq!(statuses(centre.desk, LAN, ""), ["reported"]);
    centre.enters(&merge, &both);
    assert!(statuses(centre.desk, LAN, "--include-dismissed").is_empty());
    let read = centre.reads("person", LAN_AGAIN);
    assert_eq!(read["person"]["pin"], LAN, "{read}");

    let part = "duplicate part - - --reason 'cousins of one name'";
    reviewer.enters(part, &both);
    assert!(statuses(centre.desk, LAN, "").is_empty());
    let read = centre.reads("person", LAN_AGAIN);
    assert_eq!(read["person"]["pin"], LAN_AGAIN, "{read}");
    registrar.enters(report, &both);
    let dismiss = "duplicate dismiss - - --reason 'cousins of one name'";
    let dismissed = centre.enters(dismiss, &both);
    assert_eq!(dismissed["version"], 6, "{dismissed}");
    assert_eq!(
        statuses(centre.desk, LAN, "--include-dismissed"),
        ["dismissed"]
    );
}

/// Nobody changes the own record, not even the telephone number.
fn an_officer_has_a_record(registrar: &Officer<'_>, centre: &Officer<'_>) {
    let name = "officer name - --principal registrar@nghe-an --expected-version 1";
    centre.enters(&format!("{name} --reason appointed"), &[DUNG]);
    let correct = "person correct - --mobile 0912345678 --reason 'new number' --expected-version";
    let next = registrar.is_refused(7, NOT_ALLOWED, &format!("{correct} 2"), &[DUNG]);
    assert_eq!(next, "banyan --as centre@central ...");
    let end = "officer end - --expected-version 2 --reason retired";
    centre.enters(end, &[DUNG]);
    registrar.enters(&format!("{correct} 3"), &[DUNG]);
}

/// Somebody who types commands about persons. Their numbers come on standard input, one on a line.
struct Officer<'a> {
    desk: &'a Desk,
    name: &'a str,
}

impl Officer<'_> {
    fn types(&self, command: &str, persons: &[&str]) -> Said {
        let (name, persons) = (self.name, persons.join("\\n"));
        let line = format!("printf '{persons}\\n' | banyan --as {name} {command}");
        self.desk.types(&line)
    }

    /// The answer to a write that is accepted.
    fn enters(&self, command: &str, persons: &[&str]) -> Value {
        let said = self.types(&format!("{command} {PAPER} --json"), persons);
        said.ends_with(0).answer("death register")
    }

    /// The command to type next after a write that is refused.
    fn is_refused(&self, exit: i32, code: &str, command: &str, persons: &[&str]) -> String {
        let said = self.types(&format!("{command} {PAPER}"), persons);
        said.ends_with(exit).next_after(code).to_owned()
    }

    /// What `person get` or `residence get` answers now, whichever node is asked.
    fn reads(&self, what: &str, person: &str) -> Value {
        let get = format!("{what} get - --consistency linearizable --json");
        let said = self.types(&get, &[person]).ends_with(0);
        said.answer(&format!("{what} get"))
    }
}
