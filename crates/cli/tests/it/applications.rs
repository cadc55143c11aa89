//! `banyan application`, on what a trusted portal files over HTTP.

use banyan_domain::{CalendarDate, Timestamp};
use serde_json::{Value, json};

use crate::desk::{Desk, Nodes};
use crate::http::{client, send, with_json};
use crate::http_api::key;
use crate::qcvn::centre;

struct Office<'a> {
    desk: &'a Desk,
    url: String,
}

impl Office<'_> {
    fn post(&self, who: &str, path: &str, body: &Value) -> Value {
        let request = client(self.desk, who).post(format!("{}{path}", self.url));
        let (status, _, body) = send(with_json(request, body).header("Idempotency-Key", key()));
        assert_eq!(status, 200, "{path}: {body}");
        body.parse().unwrap()
    }

    fn person(&self, given: &str, sex: &str) -> String {
        let ward = json!({"province": "40", "ward": "16681", "detail": given});
        let data = json!({"name": {"family": "Lô", "given": given}, "birth_date": "1990-02-03",
            "sex": sex, "nationalities": ["VN"], "marital_status": "never_married",
            "birth_registration_place": ward, "permanent_residence": ward});
        let command = json!({"office": "C06", "legal_basis": "collection",
            "document": {"kind": "collection_form", "number": given},
            "register_person": {"data": data}});
        let made = self.post("centre@central", "/commands", &json!({"command": command}));
        made["pin"].as_str().unwrap().to_owned()
    }

    /// Returns the tracking number.
    fn file(&self, pin: &str, filing: &Value, scans: &[Value]) -> String {
        let request = json!({"purpose": "portal", "pin": pin, "filing": filing, "scans": scans});
        let filed = self.post("agency@central", "/applications/file", &request);
        filed["application"]["id"].as_str().unwrap().to_owned()
    }

    fn text(&self, line: &str) -> String {
        let line = format!("banyan --as centre@central application {line}");
        self.desk.types(&line).ends_with(0).out
    }

    fn json(&self, line: &str) -> Value {
        let said = self.desk.types(&format!(
            "banyan --json --as centre@central application {line}"
        ));
        let verb = line.split(' ').next().unwrap();
        said.ends_with(0).answer(&format!("application {verb}"))
    }

    fn show(&self, id: &str) -> Value {
        self.json(&format!("show {id} --consistency linearizable"))["application"].take()
    }

    /// Decides on the present version.
    fn decide(&self, verb: &str, id: &str, more: &str) -> Value {
        let version = &self.show(id)["version"];
        self.json(&format!("{verb} {id} --expected-version {version} {more}"))
    }

    fn provenance(&self, pin: &str) -> Value {
        let line = format!(
            "banyan --json --as centre@central person get {pin} --consistency linearizable"
        );
        let found = self.desk.types(&line).ends_with(0).answer("person get");
        found["person"]["provenance"].clone()
    }
}

fn day(offset: i64) -> String {
    let now = banyan_client::new_key().made().get();
    CalendarDate::in_viet_nam(Timestamp(now + offset * 86_400_000)).to_string()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_office_lists_shows_and_decides() {
    let (cluster, desk) = Nodes::VoterAndRecovery.start().await;
    for line in [
        "purpose add portal --example portal",
        "org add dvc --title DVC --purposes portal",
        "org officer add agency@central --org dvc --role agency",
    ] {
        centre(&desk, line);
    }
    let node = cluster.topology().node("central-1").unwrap();
    let url = format!("https://{}:{}/api/v1", node.host(), node.ports().http);
    let office = Office { desk: &desk, url };
    let (an, binh) = (office.person("An", "female"), office.person("Bình", "male"));
    a_stay_is_approved_once(&office, &an);
    a_couple_is_invited_and_married(&office, &an, &binh);
    a_move_is_refused_and_another_approved(&office, &office.person("Chi", "female"));

    let report = office.json("report --consistency linearizable");
    let totals = report["totals"].as_array().unwrap();
    let sum = |name: &str| {
        totals
            .iter()
            .map(|it| it[name].as_u64().unwrap())
            .sum::<u64>()
    };
    assert_eq!((sum("filed"), sum("refused")), (4, 1), "{report}");
    assert!(office.text("report --unit 40").contains("100%"));
    assert_eq!(office.json("list closed")["total"], 4);
    assert_eq!(office.json(&format!("list --person {an}"))["total"], 2);
    desk.types("banyan --as centre@central application show A-7K3M-9XWD-2HRT-B5NC")
        .ends_with(4);
    let feed = "banyan --as agency@central events watch --purpose portal --from start --once";
    let events = desk.types(feed).ends_with(0).out;
    assert!(
        events.contains("temporary_residence more_asked"),
        "{events}"
    );
    a_birth_that_was_registered_meanwhile_is_held(&office, &an);
    drop(cluster);
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

fn a_stay_is_approved_once(office: &Office<'_>, pin: &str) {
    let desk = office.desk;
    desk.types("banyan card sample-images scans").ends_with(0);
    let image = std::fs::read(desk.folder.join("scans/portrait.jpg")).unwrap();
    let scan =
        json!({"purpose": "portal", "pin": pin, "content": banyan_wire::json::token(&image)});
    let upload = office.post("agency@central", "/applications/scans/put", &scan)["upload"].take();
    let stay = json!({"pin": pin, "from": day(0), "until": day(200),
        "place": {"province": "40", "ward": "16663", "detail": "12 Lê Lợi"}});
    let filing = json!({"procedure": "temporary_residence", "command": {"register_stay": stay}});
    let id = office.file(pin, &filing, &[upload]);
    assert!(office.text("list --consistency linearizable").contains(&id));
    assert_eq!(office.json("list queue --unit 16681")["total"], 0);
    let card = office.text(&format!("show {id}"));
    for value in [pin, "12 Lê Lợi", "Nghệ An", &day(200), "image/jpeg"] {
        assert!(card.contains(value), "{value}: {card}");
    }
    let scan = office.show(&id)["scans"][0]["id"].take();
    let saved = office.json(&format!("download {id} --scan {scan} --out scan.jpg"));
    assert_eq!(saved["media_type"], "image/jpeg");

    office.decide("ask", &id, "--note 'Hợp đồng' --dry-run");
    assert_eq!(office.show(&id)["state"], "submitted");
    let asked = office.decide("ask", &id, "--note 'Hợp đồng'")["application"].take();
    assert_eq!(asked["history"][1]["note"], "Hợp đồng");
    let supply =
        json!({"purpose": "portal", "pin": pin, "id": id, "action": "supply", "note": "Đây"});
    office.post("agency@central", "/applications/answer", &supply);
    let approve =
        |version: &Value| format!("approve {id} --expected-version {version} --office C06");
    let stale = desk.types(&format!(
        "banyan --as centre@central application {}",
        approve(&asked["version"])
    ));
    assert_eq!(
        stale.ends_with(3).next_after("BNY-0385"),
        "banyan --as centre@central application list"
    );

    let approve = format!("{} --key {}", approve(&office.show(&id)["version"]), key());
    assert!(office.json(&format!("{approve} --dry-run"))["effects"].is_object());
    assert_eq!(office.show(&id)["state"], "submitted");
    let [first, again] = [(); 2].map(|()| office.json(&approve));
    assert_eq!(
        (&again["replayed"], &again["version"]),
        (&json!(true), &first["version"])
    );
    assert_eq!(office.provenance(pin)["document"]["number"], id);
    let download = format!(
        "banyan --json --as agency@central application download {id} --purpose portal --out stay.pdf"
    );
    let saved = desk
        .types(&download)
        .ends_with(0)
        .answer("application download");
    assert!(saved["code"].is_string());
    assert!(
        std::fs::read(desk.folder.join("stay.pdf"))
            .unwrap()
            .starts_with(b"%PDF")
    );
}

fn a_couple_is_invited_and_married(office: &Office<'_>, pin: &str, other: &str) {
    let place = json!({"province": "40", "ward": "16681"});
    let couple = json!({"pin": pin, "other_pin": other, "date": day(0), "place": place});
    let filing = json!({"procedure": "marriage", "command": {"register_marriage": couple}});
    let id = office.file(pin, &filing, &[]);
    assert_eq!(
        office.json("list waiting --consistency linearizable")["applications"][0]["id"],
        id
    );
    let agreed = office.decide("consent", &id, "--party 0 --note 'Tờ khai'");
    assert_eq!(agreed["application"]["parties"][0]["agreement"], "on_paper");
    let invited = office.decide("invite", &id, "--note 'Thứ Hai'");
    assert_eq!(invited["application"]["state"], "invited");
    office.decide(
        "approve",
        &id,
        &format!("--office HT.7 --document KH-1 --issued {}", day(0)),
    );
    let made = office.provenance(other);
    assert_eq!(made["office"], "HT.7");
    assert_eq!(
        made["document"],
        json!({"kind": "marriage_certificate", "number": "KH-1", "issued": day(0)})
    );
}

fn a_move_is_refused_and_another_approved(office: &Office<'_>, pin: &str) {
    let place = json!({"province": "40", "ward": "16690", "detail": "Xóm 3"});
    let household = json!({"pin": pin, "place": place, "date": day(0)});
    let filing = json!({"procedure": "move", "command": {"register_household": household}});
    let refused = office.decide(
        "refuse",
        &office.file(pin, &filing, &[]),
        "--note 'Sai địa chỉ'",
    );
    assert_eq!(refused["application"]["state"], "refused");
    let id = office.file(pin, &filing, &[]);
    let (desk, version) = (office.desk, &office.show(&id)["version"]);
    let said = desk.types(&format!(
        "banyan pki issue ward --area 16690 --dir cluster/pki && \
         banyan --contexts cluster/pki/contexts.toml --as ward application approve {id} \
         --expected-version {version} --office CA.1 --consented"
    ));
    let text = said.ends_with(0).out;
    assert!(text.contains("until the old ward confirms"), "{text}");
    let number = &office.show(&id)["move_number"];
    centre(desk, &format!("move confirm {pin} --number {number}"));
    assert_eq!(office.show(&id)["state"], "approved");
}

fn a_birth_that_was_registered_meanwhile_is_held(office: &Office<'_>, mother: &str) {
    let birth = json!({"name": {"family": "Lô", "given": "Na"}, "birth_date": day(0), "sex": "female",
        "birth_registration_place": {"province": "40", "ward": "16681"},
        "mother": {"name": {"family": "Lô", "given": "An"}, "pin": mother}});
    let filing = json!({"procedure": "birth", "command": {"register_birth": birth}});
    let id = office.file(mother, &filing, &[]);
    let command = json!({"office": "HT.7", "legal_basis": "birth_registration",
        "document": {"kind": "birth_certificate", "number": "KS-1"}, "register_birth": birth});
    office.post("centre@central", "/commands", &json!({"command": command}));

    let before = office.show(&id);
    let approve = format!(
        "approve {id} --expected-version {} --office HT.7 --key {}",
        before["version"],
        key()
    );
    let held = office
        .desk
        .types(&format!("banyan --as centre@central application {approve}"));
    assert!(held.ends_with(3).err.contains("--not-duplicate"));
    assert_eq!(office.show(&id)["state"], before["state"]);
    let approved = office.json(&format!("{approve} --not-duplicate"));
    assert_eq!(office.json(&approve)["pin"], approved["pin"]);
}
