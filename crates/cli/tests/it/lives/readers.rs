//! Asks every reader about every person, and compares the answers with the records.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use banyan_client::Contexts;
use banyan_domain::{PersonId, PersonVersion, Pin, RelatedPerson, RelationshipRole};
use banyan_drill::cluster::LocalCluster;
use banyan_drill::load::cards::CardOffice;
use banyan_wire::json::full_name;
use banyan_wire::v1;
use reqwest::Client;
use serde_json::{Value, json};

use super::town::{Town, is_dead, kin, links};
use crate::desk::Desk;
use crate::http;
use crate::qcvn::centre;

const CENTRE: &str = "banyan --json --as centre@central";
const FRESH: &str = "--consistency linearizable";
const RELATIVES: [&str; 3] = ["father", "mother", "spouse"];
const DOCUMENTS: [&str; 4] = ["pin-notice", "birth-extract", "marital-status", "residence"];
const READERS: [&str; 10] = [
    "record",
    "household",
    "list",
    "CSV",
    "XML",
    "agency",
    "OSIA",
    "QCVN",
    "portal",
    "card",
];

/// What a reader says about a person. An empty value says that there is none.
type Facts = BTreeMap<&'static str, String>;

/// The desk with the contexts that include newly issued certificates.
pub(super) fn issued(desk: &Desk) -> Desk {
    Desk {
        folder: desk.folder.clone(),
        contexts: desk.folder.join("cluster/pki/contexts.toml"),
    }
}

/// A citizen's client. The desk must be the [`issued`] one.
pub(super) fn citizen(desk: &Desk, id: PersonId) -> Client {
    let name = format!("citizen-{id}");
    if Contexts::load(&desk.contexts)
        .unwrap()
        .context(&name)
        .is_err()
    {
        desk.types(&format!(
            "banyan pki issue {name} --role citizen --dir cluster/pki"
        ))
        .ends_with(0);
    }
    http::client(desk, &name)
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn expected(town: &Town, person: &PersonVersion) -> Facts {
    let data = &person.data;
    let name =
        |it: &Option<RelatedPerson>| it.as_ref().map(|it| it.name.full()).unwrap_or_default();
    let house = data.permanent_residence.detail.as_ref();
    let mut facts = Facts::from([
        ("name", data.name.full()),
        (
            "marital_status",
            data.marital_status
                .map_or("", |it| it.label())
                .to_lowercase(),
        ),
        ("house", house.map_or("", |it| it.as_str()).into()),
        ("father", name(&data.father)),
        ("mother", name(&data.mother)),
        ("spouse", name(&data.spouse)),
    ]);
    if let Some(household) = town.household(person)
        && let Some(member) = household.living().find(|it| it.person == person.person)
    {
        let head = household.head().filter(|it| *it != person.person);
        facts.insert(
            "head",
            head.map(|it| town.record(it).data.name.full())
                .unwrap_or_default(),
        );
        facts.insert("relation", member.to_head.relation().label().to_lowercase());
    }
    facts
}

fn of_json(data: &Value) -> Facts {
    let mut facts = Facts::from(RELATIVES.map(|it| (it, text(&data[it]["name"]["full"]))));
    facts.extend([
        ("name", text(&data["name"]["full"])),
        ("marital_status", text(&data["marital_status"])),
        ("house", text(&data["permanent_residence"]["detail"])),
    ]);
    if let Some(household) = data.get("household") {
        facts.insert("head", text(&household["head"]["name"]["full"]));
        facts.insert("relation", text(&household["relation"]));
    }
    facts
}

/// The content of the first element with this name.
fn element<'a>(xml: &'a str, name: &str) -> &'a str {
    let rest = xml.split_once(&format!("<{name}>")).unwrap_or_default().1;
    rest.split_once(&format!("</{name}>")).unwrap_or_default().0
}

fn of_xml(citizen: &str) -> Facts {
    let name = |xml| {
        ["Ho", "ChuDem", "Ten"]
            .map(|it| element(element(xml, "HoVaTen"), it))
            .join(" ")
            .trim()
            .to_owned()
    };
    let status = element(citizen, "TinhTrangHonNhan")
        .parse()
        .unwrap_or(0_usize);
    let mut facts = Facts::from([
        ("name", name(citizen)),
        (
            "marital_status",
            ["", "never_married", "married", "divorced_or_widowed"][status].into(),
        ),
        (
            "house",
            element(element(citizen, "ThuongTru"), "ChiTiet").into(),
        ),
        ("father", name(element(citizen, "Cha"))),
        ("mother", name(element(citizen, "Me"))),
        ("spouse", name(element(citizen, "VoChong"))),
    ]);
    let head = name(element(citizen, "ChuHo"));
    if !head.is_empty() {
        facts.insert(
            "head",
            if head == facts["name"] {
                String::new()
            } else {
                head
            },
        );
    }
    facts
}

/// The facts that a list of relations and names gives about one member.
fn of_members(members: &[(String, String)], name: &str) -> Facts {
    // A person who was registered twice may be listed twice.
    let [(relation, _)] = Vec::from_iter(members.iter().filter(|it| it.1 == name))[..] else {
        return Facts::new();
    };
    let head = members.iter().find(|it| it.0 == "head" && it.1 != name);
    Facts::from([
        ("relation", relation.clone()),
        ("head", head.map(|it| it.1.clone()).unwrap_or_default()),
    ])
}

fn house(address: &str) -> String {
    address.split(',').next().unwrap().to_owned()
}

fn of_document(document: &Value) -> Facts {
    let (mut facts, mut members) = (Facts::new(), Vec::new());
    for fact in items(&document["facts"]) {
        let (name, value) = (text(&fact["name"]), text(&fact["value"]));
        members.extend(
            name.strip_prefix("member.")
                .map(|it| (it.to_owned(), value.clone())),
        );
        facts.extend(match (&*name, &*value) {
            ("permanent_residence", _) => Some(("house", house(&value))),
            ("marital_status", "divorced" | "widowed" | "marriage_ended") => {
                Some(("marital_status", "divorced_or_widowed".into()))
            }
            _ => RELATIVES
                .into_iter()
                .chain(["name", "marital_status"])
                .find(|it| *it == name)
                .map(|it| (it, value)),
        });
    }
    facts.extend(of_members(&members, &facts["name"]));
    facts
}

pub(super) struct Readers {
    desk: Desk,
    url: String,
    centre: Client,
    agency: Client,
    citizens: BTreeMap<PersonId, Client>,
    /// The documents of the previous check, with what they state and their codes.
    documents: Vec<(PersonId, Facts, Value)>,
    /// Every name that a check has seen.
    names: BTreeSet<(PersonId, String)>,
    /// Each province's exported list at the previous check.
    lists: BTreeMap<String, String>,
    heard: BTreeSet<&'static str>,
    faults: Vec<String>,
}

impl Readers {
    pub(super) fn new(cluster: &LocalCluster, desk: &Desk) -> Self {
        for line in [
            "purpose add all --title All --legal-basis Law --released name,marital_status,permanent_residence,father,mother,spouse",
            "org add bank --title Bank --purposes all",
            "org officer add agency@central --org bank --role agency",
        ] {
            centre(desk, line);
        }
        Self {
            desk: issued(desk),
            url: format!(
                "https://{}",
                cluster
                    .topology()
                    .node("central-1")
                    .unwrap()
                    .http_endpoint()
            ),
            centre: http::client(desk, "centre@central"),
            agency: http::client(desk, "agency@central"),
            citizens: BTreeMap::new(),
            documents: Vec::new(),
            names: BTreeSet::new(),
            heard: BTreeSet::new(),
            lists: BTreeMap::new(),
            faults: Vec::new(),
        }
    }

    fn post(&self, client: &Client, path: &str, mut body: Value) -> Result<Value, String> {
        if !path.starts_with("documents") {
            body["consistency"] = json!({"linearizable": {}});
        }
        let request = client.post(format!("{}/api/v1/{path}", self.url));
        match http::send(http::with_json(request, &body)) {
            (200, _, body) => Ok(body.parse().unwrap()),
            (status, _, body) => {
                assert!(status < 500, "{path}: {body}");
                Err(body)
            }
        }
    }

    fn require(&mut self, holds: bool, reader: &'static str, person: PersonId, fault: &str) {
        self.heard.insert(reader);
        if !holds {
            self.faults
                .push(format!("{reader}, person {person}: {fault}"));
        }
    }

    fn compare(&mut self, reader: &'static str, town: &Town, person: &PersonVersion, said: &Facts) {
        for (fact, value) in expected(town, person) {
            if let Some(said) = said.get(fact) {
                self.require(
                    *said == value,
                    reader,
                    person.person,
                    &format!("{fact} is {said:?}, not {value:?}"),
                );
            }
        }
    }

    /// `corrected` holds those whom an officer has corrected since the previous check.
    pub(super) fn check(&mut self, town: &Town, corrected: &BTreeSet<PersonId>) {
        self.names
            .extend(town.open().map(|it| (it.person, it.data.name.full())));
        for (person, stated, code) in std::mem::take(&mut self.documents) {
            let now = expected(town, town.kept(person));
            let changed = stated
                .iter()
                .find(|(fact, value)| now.get(*fact).is_some_and(|it| it != *value));
            if changed.is_some() {
                let answer = self
                    .post(&self.centre, "documents/verify", json!({"code": code}))
                    .unwrap();
                self.require(
                    answer["validity"] != "valid",
                    "verification",
                    person,
                    &format!("{changed:?} is still valid"),
                );
            }
        }
        for person in town.open() {
            let Some(pin) = &person.pin else { continue };
            let record = self
                .post(
                    &self.centre,
                    "persons/get",
                    json!({"pin": pin.as_str(), "inferred": true}),
                )
                .unwrap();
            self.compare("record", town, person, &of_json(&record["person"]["data"]));
            if person.death.is_none() {
                let inferred = Vec::from_iter(items(&record["person"]["inferred"]).map(text));
                self.check_counter(town, person, pin.as_str(), &inferred);
                self.check_integrators(town, person, pin.as_str(), &inferred);
                self.check_portal(town, person);
            }
        }
        for province in ["01", "40"] {
            let [list, xml] = self.check_lists(town, province);
            for same in [&list, &xml].map(|it| self.update_from(it)) {
                // Only a row without a PIN may be refused.
                let is_accepted = items(&same["rejects"])
                    .all(|it| it["reason"] == "is required to find the record");
                assert!(
                    is_accepted && same["updated"] == json!([]) && same["outdated"].is_null(),
                    "a fresh list: {same:#}"
                );
            }
            if let Some(old) = self.lists.insert(province.to_owned(), list) {
                for row in items(&self.update_from(&old)["updated"]) {
                    let person = town
                        .holder(Pin::parse(&text(&row["pin"])).unwrap())
                        .unwrap()
                        .person;
                    self.require(
                        corrected.contains(&person),
                        "update",
                        person,
                        &format!("an old list undoes an event: {}", row["changes"]),
                    );
                }
            }
        }
        assert!(self.faults.is_empty(), "{:#?}", self.faults);
    }

    fn check_counter(
        &mut self,
        town: &Town,
        person: &PersonVersion,
        pin: &str,
        inferred: &[String],
    ) {
        let home = self
            .post(&self.centre, "residence/get", json!({"pin": pin}))
            .unwrap();
        let members = items(&home["residence"]["household"]["members"]);
        let members =
            Vec::from_iter(members.map(|it| (text(&it["relation"]), text(&it["name"]["full"]))));
        let size = town.household(person).map_or(0, |it| it.living().count());
        self.require(
            members.len() == size,
            "household",
            person.person,
            "wrong size",
        );
        self.compare(
            "household",
            town,
            person,
            &of_members(&members, &person.data.name.full()),
        );
        for kind in DOCUMENTS {
            // A refusal states nothing. `finish` checks that each kind was issued to somebody.
            let Ok(issued) = self.post(
                &self.centre,
                "documents/issue",
                json!({"kind": kind, "pin": pin}),
            ) else {
                continue;
            };
            let mut facts = of_document(&issued["document"]);
            let marks = items(&issued["document"]["facts"]).find(|it| it["name"] == "unconfirmed");
            let marks = marks.map(|it| text(&it["value"])).unwrap_or_default();
            for field in inferred.iter().map(String::as_str) {
                let is_marked = marks.split(' ').any(|it| it == field);
                let is_blank = facts.get(field).is_none_or(String::is_empty);
                self.require(
                    is_blank || is_marked && !RELATIVES.contains(&field),
                    kind,
                    person.person,
                    &format!("states the inferred {field}"),
                );
                if is_blank {
                    facts.remove(field);
                }
            }
            self.compare(kind, town, person, &facts);
            let is_widowed = items(&issued["document"]["facts"]).any(|it| it["value"] == "widowed");
            let has_lost =
                links(person, RelationshipRole::Spouse).any(|it| is_dead(town.record(it.person)));
            self.require(
                has_lost || !is_widowed,
                kind,
                person.person,
                "widowed by the living",
            );
            // These blanks can be filled without outdating the document.
            facts.retain(|fact, value| {
                !matches!(
                    (kind, *fact, value.as_str()),
                    ("pin-notice", "house", "") | ("birth-extract", "father" | "mother", "")
                )
            });
            self.documents
                .push((person.person, facts, issued["code"].clone()));
        }
    }

    fn check_integrators(
        &mut self,
        town: &Town,
        person: &PersonVersion,
        pin: &str,
        inferred: &[String],
    ) {
        let (name, born) = (person.data.name.full(), person.data.birth_date.to_string());
        let parts = Vec::from_iter(name.split(' '));
        let query = json!({"purpose": "all", "pin": pin, "birth_date": born,
            "name": {"family": parts[0], "middle": parts[1], "given": parts[2]}});
        let answer = self.post(&self.agency, "persons/query", query).unwrap();
        self.compare("agency", town, person, &of_json(&answer["data"]));
        let doubts = |field: &str| items(&answer["under_review"]).any(|it| it == field);
        let request = json!({"kind": "marital-status", "pin": pin});
        let is_certified = self.post(&self.centre, "documents/issue", request).is_ok();
        let is_sound = person.data.marital_status.is_some()
            && !doubts("marital_status")
            && !doubts("pin")
            && inferred.iter().all(|it| it != "marital_status");
        self.require(
            is_certified == is_sound,
            "agency",
            person.person,
            &format!("the status is certified: {is_certified}, but sound: {is_sound}"),
        );

        let envelope = format!(
            "<s:Envelope xmlns:s='http://schemas.xmlsoap.org/soap/envelope/'><s:Body>\
             <TraCuuThongTinCongDan xmlns='http://dancuquocgia.bca'><MaDVC>all</MaDVC>\
             <SoDinhDanh>{pin}</SoDinhDanh><HoVaTen>{name}</HoVaTen><NgayThangNamSinh>\
             <NgayThangNam>{born}</NgayThangNam></NgayThangNamSinh></TraCuuThongTinCongDan>\
             </s:Body></s:Envelope>"
        );
        let request = self.agency.post(format!("{}/api/v1/qcvn109", self.url));
        let (status, _, xml) =
            http::send(request.header("Content-Type", "text/xml").body(envelope));
        assert_eq!(status, 200, "{xml}");
        // QCVN cannot mark a doubt, and omits the value.
        let (doubted, sound): (Facts, Facts) = of_xml(&xml).into_iter().partition(|(fact, _)| {
            doubts("pin") || doubts(&fact.replace("house", "permanent_residence"))
        });
        self.require(
            doubted.values().all(String::is_empty),
            "QCVN",
            person.person,
            "releases a doubted fact",
        );
        self.compare("QCVN", town, person, &sound);

        let attributes = [
            ("name", "fullName"),
            ("marital_status", "maritalStatus"),
            ("house", "permanentResidence.detail"),
            ("father", "father.fullName"),
            ("mother", "mother.fullName"),
            ("spouse", "spouse.fullName"),
        ];
        let query = attributes
            .map(|it| format!("attributeNames={}", it.1))
            .join("&");
        let (status, _, body) = http::send(self.centre.get(format!(
            "{}/osia/dataaccess/v1/persons/{pin}?{query}",
            self.url
        )));
        assert_eq!(status, 200, "{body}");
        let values: Value = body.parse().unwrap();
        let mut facts = Facts::from(attributes.map(|(fact, name)| (fact, text(&values[name]))));
        facts
            .get_mut("marital_status")
            .unwrap()
            .make_ascii_lowercase();
        self.compare("OSIA", town, person, &facts);
    }

    /// The page shows the present names and house, and no former name of a linked relative.
    fn check_portal(&mut self, town: &Town, person: &PersonVersion) {
        let id = person.person;
        let citizen = self
            .citizens
            .entry(id)
            .or_insert_with(|| citizen(&self.desk, id));
        let (status, _, page) = http::send(citizen.get(format!("{}/console/me", self.url)));
        assert_eq!(status, 200, "{page}");
        let facts = expected(town, person);
        for fact in RELATIVES.into_iter().chain(["name", "house"]) {
            self.require(
                page.contains(&facts[fact]),
                "portal",
                id,
                &format!("omits the {fact}"),
            );
        }
        let relatives =
            kin(person, RelationshipRole::Spouse).chain(kin(person, RelationshipRole::Parent));
        for relative in relatives {
            let is_former = |name: &str| town.records.iter().all(|it| it.data.name.full() != name);
            let is_shown = self
                .names
                .iter()
                .any(|(whose, name)| *whose == relative && is_former(name) && page.contains(name));
            self.require(
                !is_shown,
                "portal",
                id,
                &format!("shows a former name of person {relative}"),
            );
        }
    }

    fn update_from(&self, list: &str) -> Value {
        fs::write(self.desk.folder.join("update.csv"), list).unwrap();
        let source = if list.starts_with('<') {
            "--office C06 --document X"
        } else {
            ""
        };
        let done = self.desk.types(&format!(
            "{CENTRE} import update.csv {source} --update --reason again --dry-run || test $? = 8"
        ));
        done.ends_with(0).answer("import --update")
    }

    /// Returns the CSV and XML exports.
    fn check_lists(&mut self, town: &Town, province: &str) -> [String; 2] {
        let run = |command: &str| {
            self.desk
                .types(&format!(
                    "{CENTRE} person {command} --unit {province} {FRESH}"
                ))
                .ends_with(0)
                .out
        };
        let [table, xml] = ["list.csv", "list.xml"].map(|file| {
            run(&format!("export {file}"));
            let content = fs::read_to_string(self.desk.folder.join(file)).unwrap();
            fs::remove_file(self.desk.folder.join(file)).unwrap();
            content
        });
        let mut said = BTreeMap::new();
        for page in run("scan").lines().map(|it| it.parse::<Value>().unwrap()) {
            said.extend(
                items(&page["persons"])
                    .map(|it| (("list", text(&it["pin"])), of_json(&it["data"]))),
            );
        }
        for citizen in xml.split("<CongDan>").skip(1) {
            said.insert(
                (
                    "XML",
                    element(citizen.split("<HoVaTen>").next().unwrap(), "SoDinhDanh").into(),
                ),
                of_xml(citizen),
            );
        }
        for row in csv::Reader::from_reader(table.as_bytes()).deserialize() {
            let row: BTreeMap<String, String> = row.unwrap();
            let mut facts = Facts::from(
                ["father", "mother", "spouse", "head"]
                    .map(|it| (it, row[&format!("{it}_full_name")].clone())),
            );
            facts.extend([
                (
                    "name",
                    ["family_name", "middle_name", "given_name"]
                        .map(|it| &*row[it])
                        .join(" "),
                ),
                ("marital_status", row["marital_status"].replace('-', "_")),
                ("house", row["permanent_detail"].clone()),
                ("relation", row["household_relation"].replace('-', "_")),
            ]);
            said.insert(("CSV", row["pin"].clone()), facts);
        }
        for person in town.open() {
            let Some(pin) = &person.pin else { continue };
            // A person who never had an address is listed at the place of birth registration.
            let birthplace = person
                .data
                .birth_registration_place
                .province
                .filter(|_| person.residence.is_none());
            let home = person.data.permanent_residence.province.or(birthplace);
            let is_resident = !is_dead(person) && home.is_some_and(|it| it.as_str() == province);
            for reader in ["list", "CSV", "XML"] {
                let facts = said.remove(&(reader, pin.as_str().to_owned()));
                let is_due = is_resident && (reader != "XML" || person.death.is_none());
                self.require(
                    facts.is_some() == is_due,
                    reader,
                    person.person,
                    &format!("should be listed: {is_due}"),
                );
                self.compare(reader, town, person, &facts.unwrap_or_default());
            }
        }
        assert!(
            said.keys().all(|it| it.1.is_empty()),
            "closed records are listed: {said:?}"
        );
        [table, xml]
    }

    /// Approves cards for the residents whose records have changed most.
    pub(super) async fn check_cards(
        &mut self,
        cluster: &LocalCluster,
        centre: &banyan_client::Client,
        town: &Town,
    ) {
        let office = CardOffice::of(cluster).unwrap();
        let mut applicants = Vec::from_iter(town.open().filter(|it| {
            it.death.is_none()
                && town.household(it).is_some()
                && town.cards_of(it.person).count() == 0
        }));
        applicants.sort_by_key(|it| it.version);
        for person in applicants.into_iter().rev().take(4) {
            if let Some(pin) = &person.pin
                && office.enrol(pin.as_str()).await.unwrap()
            {
                let request = v1::GetCardsRequest {
                    pin: pin.as_str().into(),
                    printed: true,
                    consistency: Some(v1::Consistency {
                        level: Some(v1::consistency::Level::Linearizable(Default::default())),
                        ..Default::default()
                    }),
                    ..Default::default()
                };
                let mut files = centre.get_cards(None, request).await.unwrap().answer.cards;
                let printed = files.remove(0).printed.unwrap();
                let facts = Facts::from([
                    ("name", full_name(&printed.name.unwrap())),
                    ("house", house(&printed.residence)),
                    ("father", printed.father),
                    ("mother", printed.mother),
                    ("spouse", printed.spouse),
                ]);
                self.compare("card", town, person, &facts);
            }
        }
    }

    pub(super) fn finish(self) {
        assert!(self.faults.is_empty(), "{:#?}", self.faults);
        for reader in READERS.into_iter().chain(DOCUMENTS).chain(["verification"]) {
            assert!(self.heard.contains(reader), "{reader} never answered");
        }
    }
}
