//! Every front end turns the same birth into the same record.

use banyan_client::{Client, Contexts, new_key};
use banyan_wire::json::Person;
use banyan_wire::v1;
use reqwest::Method;
use serde_json::{Value, json};

use crate::desk::{Desk, Nodes};
use crate::http::{client, send, with_json};

const CENTRE: &str = "centre@central";

fn key() -> String {
    uuid::Uuid::from_bytes(*new_key().as_bytes())
        .simple()
        .to_string()
}

/// Neither the child's nor the mother's nationality is given. The father's is.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_birth_is_the_same_record_through_every_front_end() {
    let (cluster, desk) = Nodes::VoterAndProvince.start().await;
    let node = cluster.topology().node("central-1").unwrap();
    let origin = format!("https://{}:{}", node.host(), node.ports().http);
    by_command_line(&desk);
    by_http(&desk, &origin);
    by_osia(&desk, &origin);
    by_console(&desk, &origin);

    let contexts = Contexts::load(&desk.contexts).unwrap();
    let centre = Client::connect(contexts.context(CENTRE).unwrap()).unwrap();
    let request = v1::ScanPersonsRequest {
        consistency: Some(v1::Consistency {
            level: Some(v1::consistency::Level::Linearizable(v1::Linearizable {})),
            forward: false,
        }),
        ..Default::default()
    };
    let page = centre
        .scan_persons(None, request)
        .next()
        .await
        .unwrap()
        .unwrap();
    let records = page.answer.persons.iter().map(|it| json!(Person::of(it)));
    let records = Vec::from_iter(records.map(|it| it["data"].clone()));
    assert_eq!(records.len(), 4);
    for data in &records {
        assert_eq!(data, &records[0]);
        assert_eq!(data["nationalities"], json!(["VN"]));
        assert_eq!(data["ethnicity"], "02");
        assert_eq!(data["mother"]["nationality"], "VN");
        assert_eq!(data["mother"]["pin"], "040190000001");
        assert_eq!(data["father"]["nationality"], "LA");
        assert_eq!(data["legal_representative"], Value::Null);
    }
    drop(cluster);
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

fn by_command_line(desk: &Desk) {
    desk.types(&format!(
        "banyan --as {CENTRE} birth register --name 'Lò Thị Mai' --birth-date 9/8/2024 --sex nữ \
         --ethnicity Tày --birth-registration-place 40/412/16681 --native-place 'LA:Pakse' \
         --mother 'Vi Thị Na' --mother-pin '040 190 000 001' --father 'Lò Văn Sơn' \
         --father-nationality la --office HT.40 --certificate 1"
    ))
    .ends_with(0);
}

fn by_http(desk: &Desk, origin: &str) {
    let name = |family, middle, given| json!({"family": family, "middle": middle, "given": given});
    let command = json!({"command": {
        "office": "HT.40", "legal_basis": "birth_registration",
        "document": {"kind": "birth_certificate", "number": "2"},
        "register_birth": {
            "name": name("Lò", "Thị", "Mai"), "birth_date": "2024-08-09", "sex": "nữ",
            "ethnicity": "Tày", "native_place": {"country": "la", "detail": "Pakse"},
            "birth_registration_place": {"province": "40", "district": "412", "ward": "16681"},
            "mother": {"name": name("Vi", "Thị", "Na"), "pin": "040 190 000 001"},
            "father": {"name": name("Lò", "Văn", "Sơn"), "nationality": "la"},
        },
    }});
    let request = client(desk, CENTRE).post(format!("{origin}/api/v1/commands"));
    let (status, _, body) = send(with_json(request, &command).header("Idempotency-Key", key()));
    assert_eq!(status, 200, "{body}");
}

fn by_osia(desk: &Desk, origin: &str) {
    let identity = json!({"identityType": "birth", "status": "VALID", "biographicData": {
        "fullName": "Lò Thị Mai", "dateOfBirth": "2024-08-09", "gender": "F", "ethnicity": "02",
        "birthRegistrationPlace.province": "40", "birthRegistrationPlace.district": "412",
        "birthRegistrationPlace.ward": "16681",
        "nativePlace.country": "LA", "nativePlace.detail": "Pakse",
        "mother.fullName": "Vi Thị Na", "mother.uin": "040190000001",
        "father.fullName": "Lò Văn Sơn", "father.nationality": "LA",
    }});
    for (method, path, body) in [
        (
            Method::POST,
            "p1",
            json!({"status": "ACTIVE", "physicalStatus": "ALIVE"}),
        ),
        (Method::POST, "p1/identities/1", identity),
        (Method::PUT, "p1/identities/1/reference", Value::Null),
    ] {
        let url = format!("{origin}/osia/pr/v1/persons/{path}?transactionId=t");
        let mut request = client(desk, CENTRE).request(method, url);
        if !body.is_null() {
            request = with_json(request, &body);
        }
        let (status, _, body) = send(request.header("Banyan-Document", "birth_certificate 3"));
        assert!(status < 300, "{path}: {status} {body}");
    }
}

fn by_console(desk: &Desk, origin: &str) {
    let form = format!(
        "key={}&name=Lò+Thị+Mai&birth_date=9/8/2024&sex=2&ethnicity=02\
         &birth_registration_place.province=40&birth_registration_place.ward=412.16681\
         &native_place.province=abroad&native_place.country=la&native_place.detail=Pakse\
         &mother.name=Vi+Thị+Na&mother.pin=040+190+000+001&mother.nationality=\
         &father.name=Lò+Văn+Sơn&father.nationality=la\
         &legal_representative.name=&legal_representative.nationality=VN\
         &office=HT.40&legal_basis=2&document.kind=3&document.number=4",
        key()
    );
    let web = client(desk, CENTRE);
    let post = |step: &str| {
        let request = web.post(format!("{origin}/console/counter/birth"));
        let request = request.header("Origin", origin);
        let (status, headers, body) = send(request.body(format!("{form}&step={step}")));
        assert_eq!(status, 303, "{body}");
        headers["location"].to_str().unwrap().to_owned()
    };
    let (_, _, review) = send(web.get(format!("{origin}{}", post("review"))));
    let (_, digest) = review.split_once(r#""reviewed" value=""#).expect(&review);
    let step = format!("confirm&acknowledged=on&reviewed={}", &digest[..64]);
    assert!(post(&step).ends_with("at=saved"));
}
