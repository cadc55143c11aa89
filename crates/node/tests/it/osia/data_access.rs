//! The Data Access and Third Party services, and what deleting hides from them.

use banyan_wire::json::full_name;
use banyan_wire::v1::directory_client::DirectoryClient;
use banyan_wire::v1::{self, command::Kind};
use serde_json::Value::Null;
use serde_json::{Value, json};

use super::client::{AGENCY, AWAY, CENTRE, HOME, Osia};
use super::population::register;
use super::{biographic, decision, grant};
use crate::cluster::TestCluster;
use crate::many::{accepted_pins, access_records};

const IDENTITY: &str = "fullName=Tr%E1%BA%A7n+Th%E1%BB%8B+Hoa&dateOfBirth=1990-03-04";

fn expression(name: &str, operator: &str, value: &str) -> Value {
    json!([{"attributeName": name, "operator": operator, "value": value}])
}

#[test]
fn offices_read_by_area_and_agencies_by_purpose() {
    let cluster = TestCluster::start(1);
    let home = Osia::new(&cluster, HOME);
    let pin = cluster.run(register(&home, "a", biographic("Hoa")));
    let purpose = v1::Purpose {
        title: "Tax".into(),
        legal_basis: "Law".into(),
        released: vec!["sex".into(), "life_status".into()],
        verified: vec!["permanent_residence".into()],
        identity_required: true,
        daily_limit: 100,
        miss_limit: 3,
        ..Default::default()
    };
    cluster.run(grant(&cluster, purpose));
    cluster.run(an_office_reads_its_area(&home, &pin));
    cluster.run(the_document_is_a_pdf(&home, &pin));
    let agency = Osia::new(&cluster, AGENCY);
    cluster.run(an_agency_gets_only_its_fields(&agency, &pin));
    cluster.run(deleting_needs_two_officers(
        &agency.with("Banyan-Identity", IDENTITY),
        &pin,
    ));
}

async fn an_office_reads_its_area(home: &Osia<'_>, pin: &str) {
    let (data, path) = (
        home.record(pin).await.data.unwrap(),
        format!("/dataaccess/v1/persons/{pin}"),
    );
    let name = full_name(data.name.as_ref().unwrap());
    assert_eq!(
        home.get(&format!("/dataaccess/v1/persons?{IDENTITY}"))
            .await,
        json!([pin])
    );
    assert_eq!(
        home.get("/dataaccess/v1/persons?firstName=Hoa&names=fullName")
            .await,
        json!([{"fullName": name}])
    );
    home.fails(
        "GET /dataaccess/v1/persons?firstName=Hoa&gender=M",
        Null,
        (404, 305),
    )
    .await;
    home.fails("GET /dataaccess/v1/persons?gender=F", Null, (400, 101))
        .await;

    let read = format!("{path}?attributeNames=ethnicity&attributeNames=dob");
    let found = home
        .with("Banyan-Max-Staleness-Ms", "60000")
        .get(&read)
        .await;
    assert_eq!(
        json!([found["ethnicity"], found["dob"]["code"]]),
        json!([data.ethnicity, 1023])
    );
    let away = Osia::new(home.cluster, AWAY);
    assert_eq!(away.get(&read).await["ethnicity"]["code"], 1024);
    away.fails(
        &format!("POST {path}/match"),
        json!({"ethnicity": "01"}),
        (403, 204),
    )
    .await;

    let failed = home
        .ok(
            &format!("POST {path}/match"),
            json!({"dob": 1, "fullName": name, "gender": "M"}),
        )
        .await;
    assert_eq!(
        failed,
        json!([{"attributeName": "dob", "errorCode": 0}, {"attributeName": "gender", "errorCode": 1}])
    );
    let born = banyan_wire::json::date(&data.birth_date.unwrap());
    for (operator, expected) in [("<=", true), ("<", false)] {
        assert_eq!(
            home.ok(
                &format!("POST {path}/verify"),
                expression("dateOfBirth", operator, &born)
            )
            .await,
            expected
        );
    }
    home.fails(&format!("POST {path}/verify"), json!([]), (400, 101))
        .await;
    home.verified(&[
        "queryPersonList",
        "readPersonAttributes",
        "matchPersonAttributes",
        "verifyPersonAttributes",
    ]);
}

/// Returns the response from the start of the PDF.
async fn the_document_is_a_pdf(home: &Osia<'_>, pin: &str) -> Vec<u8> {
    let line = format!("GET /dataaccess/v1/persons/{pin}/document?doctype=residence&format=");
    home.fails(&format!("{line}png"), Null, (415, 101)).await;
    let response = home.send(&format!("{line}pdf"), Null).await;
    assert!(
        response.head.contains("multipart/mixed; boundary="),
        "{}",
        response.json()
    );
    let start = response.body.windows(4).position(|it| it == b"%PDF");
    response.body[start.unwrap()..].to_vec()
}

#[test]
fn a_stated_bound_does_not_change_the_document() {
    let cluster = TestCluster::start(1);
    let home = Osia::new(&cluster, HOME);
    let pin = cluster.run(register(&home, "a", biographic("Hoa")));
    cluster.run(the_document_is_a_pdf(&home, &pin));
    let stale = home.with("Banyan-Max-Staleness-Ms", "60000");
    cluster.run(the_document_is_a_pdf(&stale, &pin));
    let methods = access_records(&cluster).into_iter().map(|it| it.method);
    let issued = Vec::from_iter(methods.filter(|it| it.starts_with("Issue")));
    assert_eq!(issued, ["IssueDocument"; 2]);
}

#[test]
#[ignore = "needs Poppler"]
fn interop_the_document_is_a_residence_confirmation() {
    let cluster = TestCluster::start(1);
    let home = Osia::new(&cluster, HOME);
    let pin = &cluster.run(register(&home, "a", biographic("Hoa")));
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, cluster.run(the_document_is_a_pdf(&home, pin))).unwrap();
    let script = r#"../card/tests/tools.sh "${BANYAN_TOOLS:?}" pdftotext -raw "$0" -"#;
    let output = std::process::Command::new("sh")
        .args(["-c", script])
        .arg(file.path())
        .output()
        .unwrap();
    let (text, data) = (
        String::from_utf8_lossy(&output.stdout),
        cluster.run(home.record(pin)).data.unwrap(),
    );
    assert!(
        text.contains(pin) && text.contains(&data.permanent_residence.unwrap().detail),
        "{output:?}"
    );
    home.verified(&["readDocument"]);
}

async fn query(agency: &Osia<'_>, pin: &str) -> Option<v1::PersonData> {
    let v1::PersonData {
        name, birth_date, ..
    } = agency.record(pin).await.data.unwrap();
    let request = v1::QueryPersonRequest {
        purpose: "tax".into(),
        pin: pin.into(),
        name,
        birth_date,
        ..Default::default()
    };
    Box::pin(DirectoryClient::new(agency.channel().await).query_person(request))
        .await
        .ok()?
        .into_inner()
        .data
}

async fn an_agency_gets_only_its_fields(agency: &Osia<'_>, pin: &str) {
    let (set, knowing) = (
        format!("/3rdparty/v1/attributes/tax/{pin}"),
        agency.with("Banyan-Identity", IDENTITY),
    );
    agency.fails(&format!("GET {set}"), Null, (400, 107)).await;
    assert_eq!(
        knowing.get(&set).await,
        json!({"biographicData": {"uin": pin, "gender": "F", "lifeStatus": "ALIVE"}})
    );
    let wanted =
        json!({"outputBiographicData": ["gender", "permanentResidence.ward", "ethnicity"]});
    let read = knowing
        .ok(&format!("POST /3rdparty/v1/attributes/{pin}"), wanted)
        .await;
    assert_eq!(read, json!({"biographicData": {"gender": "F"}}));

    let verify = format!("POST /3rdparty/v1/verify/{pin}");
    let claim = |name: &str, value: &str| json!({"biographicData": {"fullName": "Trần Thị Hoa", "dateOfBirth": "1990-03-04", name: value}});
    let ward = agency
        .record(pin)
        .await
        .data
        .unwrap()
        .permanent_residence
        .unwrap()
        .ward;
    for (name, value, code) in [
        ("permanentResidence.ward", ward.as_str(), 0),
        ("permanentResidence.province", "40", 1),
        ("gender", "M", 1),
    ] {
        assert_eq!(
            agency.ok(&verify, claim(name, value)).await["verificationCode"],
            code,
            "{name}"
        );
    }
    let logged = access_records(agency.cluster)
        .into_iter()
        .filter(|it| it.organisation == "finance" && it.purpose == "tax");
    assert_eq!(logged.count(), 5);
    assert_eq!(
        query(agency, pin).await,
        Some(v1::PersonData {
            sex: v1::Sex::Female.into(),
            ..Default::default()
        })
    );

    agency
        .fails(&verify, claim("ethnicity", "01"), (403, 210))
        .await;
    knowing
        .fails(
            &verify,
            json!({"biographicData": {"gender": "F"}, "biometricData": [{}]}),
            (400, 101),
        )
        .await;
    knowing
        .fails(
            &format!("GET /3rdparty/v1/attributes/police/{pin}"),
            Null,
            (403, 210),
        )
        .await;
    let range = expression("permanentResidence.ward", "<", "50000");
    knowing
        .fails(
            &format!("POST /dataaccess/v1/persons/{pin}/verify"),
            range,
            (403, 204),
        )
        .await;
    agency
        .fails(
            &format!("GET /dataaccess/v1/persons?{IDENTITY}"),
            Null,
            (403, 204),
        )
        .await;
    agency.verified(&["verify", "readAttributeSet", "readAttributes"]);
}

async fn deleting_needs_two_officers(agency: &Osia<'_>, pin: &str) {
    let (centre, set) = (
        Osia::new(agency.cluster, CENTRE),
        format!("GET /3rdparty/v1/attributes/tax/{pin}"),
    );
    let before = Box::new(centre.record(pin).await);
    Osia::new(agency.cluster, HOME)
        .fails("DELETE /pr/v1/persons/a", Null, (403, 314))
        .await;
    for _ in 0..2 {
        centre
            .ok("DELETE /pr/v1/persons/a?transactionId=t", Null)
            .await;
    }
    for path in [
        "/pr/v1/persons/a",
        "/pr/v1/persons/R1",
        &format!("/dataaccess/v1/persons?uin={pin}"),
    ] {
        centre.fails(&format!("GET {path}"), Null, (404, 305)).await;
    }
    assert_eq!(centre.get("/pr/v1/galleries/01").await, json!([]));
    let new = json!({"status": "ACTIVE", "physicalStatus": "ALIVE"});
    assert_eq!(centre.send("POST /pr/v1/persons/a", new).await.status, 409);
    Osia::new(agency.cluster, HOME)
        .get("/pr/v1/persons/a")
        .await;
    agency.ok(&set, Null).await;
    let after = Box::new(centre.record(pin).await);
    assert_eq!(after.data, before.data);
    assert!(after.findings.iter().any(|it| it.code == "VOID_REQUESTED"));
    centre.verified(&["deletePerson"]);

    let shown = v1::Draft {
        hidden: false,
        ..centre.draft(v1::DraftKind::Person, "a").await
    };
    let show = decision(v1::LegalBasis::Collection, Kind::SaveDraft(Box::new(shown)));
    accepted_pins(
        &mut agency
            .cluster
            .registry(0, agency.cluster.pki.identity(&centre.leaf()))
            .await,
        1,
        [show],
    )
    .await;
    centre.get("/pr/v1/persons/a").await;
    assert_eq!(centre.record(pin).await.findings, before.findings);
    Box::pin(a_second_officer_confirms(agency, pin, &set)).await;
}

async fn a_second_officer_confirms(agency: &Osia<'_>, pin: &str, set: &str) {
    let centre = Osia::new(agency.cluster, CENTRE);

    let reviewer = Osia::new(agency.cluster, "client/reviewer/centre/-")
        .with("Banyan-Document", "authority_decision QD-9");
    let undecided =
        Osia::new(agency.cluster, "client/reviewer/centre/-").with("Banyan-Document", "other X-1");
    for officer in [&centre, &undecided] {
        officer.ok("DELETE /pr/v1/persons/a", Null).await;
    }
    let requester =
        Osia::new(agency.cluster, CENTRE).with("Banyan-Document", "authority_decision QD-9");
    for officer in [&requester, &undecided] {
        officer
            .fails("DELETE /pr/v1/persons/a", Null, (404, 305))
            .await;
    }
    for _ in 0..2 {
        reviewer
            .ok("DELETE /pr/v1/persons/a?transactionId=u", Null)
            .await;
    }
    assert_eq!(
        centre.record(pin).await.life_status(),
        v1::LifeStatus::Voided
    );
    agency.fails(set, Null, (403, 210)).await;
    assert_eq!(query(agency, pin).await, None);
    // The third miss reaches the limit.
    agency
        .fails(
            "GET /3rdparty/v1/attributes/tax/001099999999",
            Null,
            (403, 210),
        )
        .await;
    agency.fails(set, Null, (429, 212)).await;
}
