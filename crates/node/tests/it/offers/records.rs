//! Records in every state that some job needs, and the other persons whom forms name.

use banyan_service::pipeline::clock::{Clock as _, SystemClock};
use serde_json::{Value, json};

use crate::api::{Api, CENTRE, SECOND, WARD, data, day, ha_noi, name, vinh, with};

/// The birth date of the adults.
const BORN: &str = "1990-02-03";

pub(super) struct Record {
    pub(super) title: &'static str,
    pub(super) id: u64,
    /// The PIN, or else the record number.
    pub(super) number: String,
    /// The PINs of the linked records.
    pub(super) related: Vec<String>,
    /// What the centre reads under the number.
    pub(super) person: Value,
}

/// Residents of an officer's area, who are related to nobody.
pub(super) struct Neighbours {
    pub(super) place: Value,
    /// He heads a household.
    pub(super) man: String,
    pub(super) woman: String,
    pub(super) baby: String,
}

impl Neighbours {
    pub(super) fn register(api: &Api, unit: Value) -> Self {
        let man = api.person(data("Láng", "1965-04-05", "male", &unit));
        let woman = api.person(data("Giềng", "1966-04-05", "female", &unit));
        let baby = api.person(data("Nhỏ", &day(-40), "female", &unit));
        let place = address(unit);
        let home = json!({"pin": man, "place": place, "date": day(-10), "consented": true});
        api.accepts(CENTRE, "register_household", home);
        Self {
            place,
            man,
            woman,
            baby,
        }
    }
}

pub(super) fn address(unit: Value) -> Value {
    with(unit, json!({"detail": "Số 2"}))
}

pub(super) fn short_stay(pin: &str, place: &Value) -> Value {
    json!({"pin": pin, "place": place, "arrived_ms": SystemClock.now_ms() - 1000,
        "until": day(2), "reason": "Visit"})
}

struct Town<'a> {
    api: &'a Api,
    records: Vec<Record>,
}

/// Registers the records in Vinh. They must be the cluster's first.
pub(super) fn register(api: &Api) -> Vec<Record> {
    let mut town = Town {
        api,
        records: Vec::new(),
    };
    town.families();
    town.residents();
    town.mistakes();
    for record in &mut town.records {
        let request = json!({"pin": record.number});
        record.person = api.ok(CENTRE, "/persons/get", &request)["person"].take();
    }
    town.records
}

impl Town<'_> {
    fn keep(&mut self, title: &'static str, pin: Option<String>) -> String {
        let id = self.records.len() as u64 + 1;
        let number = pin.unwrap_or_else(|| format!("R{id}"));
        self.records.push(Record {
            title,
            id,
            number: number.clone(),
            related: Vec::new(),
            person: Value::Null,
        });
        number
    }

    fn add(&mut self, title: &'static str, given: &str, born: &str, sex: &str) -> String {
        let pin = self.api.person(data(given, born, sex, &vinh()));
        self.keep(title, Some(pin))
    }

    fn relate(&mut self, pin: &str, other: &str) {
        for (own, theirs) in [(pin, other), (other, pin)] {
            let record = self.records.iter_mut().find(|it| it.number == own);
            record.unwrap().related.push(theirs.to_owned());
        }
    }

    fn link(&mut self, kind: &str, pin: &str, other: &str) {
        let mut link = json!({"pin": pin, "other_pin": other, "date": day(-100)});
        if kind == "register_adoption" {
            link = with(
                link,
                json!({"parents_consent": true, "child_consents": true}),
            );
        }
        self.api.accepts(CENTRE, kind, link);
        self.relate(pin, other);
    }

    fn families(&mut self) {
        let api = self.api;
        let husband = self.add("husband", "Ba", BORN, "male");
        let wife = self.add("wife", "An", BORN, "female");
        let child = self.add("child", "Cu", &day(-2000), "male");
        self.link("register_marriage", &husband, &wife);
        self.link("recognise_parent", &child, &husband);
        self.link("recognise_parent", &child, &wife);
        let members =
            json!([{"pin": wife, "relation": "spouse"}, {"pin": child, "relation": "child"}]);
        let home = json!({"pin": husband, "place": with(vinh(), json!({"detail": "Số 9"})),
            "date": day(-50), "consented": true, "members": members});
        api.accepts(CENTRE, "register_household", home);
        let bar = json!({"pin": child, "other_pin": husband, "reason": "Test"});
        api.accepts(CENTRE, "bar_parent", bar);

        let carer = self.add("carer", "Dung", "1975-02-03", "female");
        let adopted = self.add("adopted child", "Em", &day(-2000), "female");
        let ward = self.add("child with a guardian", "Giang", &day(-2000), "male");
        self.link("register_adoption", &adopted, &carer);
        self.link("appoint_guardian", &ward, &carer);

        let pin = self.add("foreigner's wife", "Hoa", BORN, "female");
        let foreigner =
            json!({"pin": pin, "name": name("Kham"), "nationality": "LA", "date": "2022-03-04"});
        api.accepts(CENTRE, "marry_foreigner", foreigner);
    }

    fn residents(&mut self) {
        let api = self.api;
        let pin = self.add("tenant", "Khoa", BORN, "male");
        let away = address(ha_noi());
        let stay = json!({"pin": pin, "place": away, "from": day(-1), "until": day(90)});
        api.accepts(CENTRE, "register_stay", stay.clone());
        api.accepts(
            CENTRE,
            "register_stay",
            with(stay, json!({"absence": "moving"})),
        );
        api.accepts(CENTRE, "notify_stay", short_stay(&pin, &away));

        let pin = self.add("card holder", "Long", BORN, "male");
        let card = json!({"pin": pin, "step": "import", "existing": {"issued": "2024-05-04"}});
        api.accepts(CENTRE, "card", card);

        let pin = self.add("applicant", "Minh", BORN, "male");
        let card = json!({"pin": pin, "step": "apply", "ground": "first_issue"});
        api.accepts(WARD, "card", card);

        let pin = self.add("officer", "Nam", BORN, "male");
        let account =
            json!({"pin": pin, "expected_version": 1, "principal": "vinh", "reason": "Test"});
        api.accepts(CENTRE, "name_officer", account);

        let form = json!({"data": data("Oanh", BORN, "female", &vinh()), "pin_later": true});
        api.accepts(CENTRE, "register_person", form);
        self.keep("without a PIN", None);
    }

    fn mistakes(&mut self) {
        let api = self.api;
        let pin = self.add("dead", "Phong", BORN, "male");
        let death = json!({"kind": "deceased", "date": day(-30)});
        api.accepts(CENTRE, "record_death", json!({"pin": pin, "death": death}));

        let pin = self.add("requester", "Quang", BORN, "male");
        // As many as a record takes.
        for item in 1..=5 {
            let request = json!({"pin": pin, "text": format!("Item {item} is wrong")});
            api.accepts(WARD, "request_correction", request);
        }

        let pin = self.add("to be voided", "Sơn", BORN, "male");
        api.accepts(
            CENTRE,
            "request_void",
            json!({"pin": pin, "reason": "Test"}),
        );

        let pin = self.add("misnumbered", "Tâm", BORN, "male");
        let older = data("Tâm", "1989-02-03", "male", &vinh());
        let correction =
            json!({"pin": pin, "expected_version": 1, "data": older, "reason": "Test"});
        api.accepts(WARD, "correct_person", correction);

        let kept = self.add("kept", "Vũ", BORN, "male");
        let closed = self.add("closed", "Vũ", BORN, "male");
        let pair = json!({"pin": kept, "other_pin": closed, "reason": "Test"});
        api.accepts(CENTRE, "report_duplicate", pair.clone());
        let versions = json!({"expected_version": 2, "other_version": 2});
        api.accepts(SECOND, "merge_records", with(pair, versions));
        self.relate(&kept, &closed);
    }
}
