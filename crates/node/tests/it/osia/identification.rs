//! An agency's fingerprint verification and search, over gRPC and OSIA, with the real matcher.

use banyan_issuance::images::generated_impression;
use banyan_wire::errors::{self, Code};
use banyan_wire::v1::access_log_client::AccessLogClient;
use banyan_wire::v1::directory_client::DirectoryClient;
use banyan_wire::v1::{self, CardGround, CardImage, CardStep, command::Kind};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};
use tonic::transport::Channel;

use super::client::{AGENCY, Osia};
use super::{decision, grant};
use crate::biometrics::fixture::Bureau;
use crate::many::accepted_pins;
use crate::people;

const CHIEF: &str = "client/chief/agency/-";
const FOLLOWER: usize = 2;
const PROVINCE: usize = 3;

struct Scene {
    bureau: Bureau,
    pin: String,
    own: Vec<CardImage>,
    strangers: Vec<CardImage>,
}

fn thumb(subject: u64) -> Vec<CardImage> {
    generated_impression(subject, 2)
        .into_iter()
        .filter(|it| it.position == 1)
        .collect()
}

fn search(case: &str, images: &[CardImage]) -> v1::IdentifyRequest {
    v1::IdentifyRequest {
        purpose: "tax".into(),
        case_number: case.into(),
        images: images.to_vec(),
    }
}

fn purpose(allowed: bool, disclosure_delay_days: u32) -> v1::Purpose {
    v1::Purpose {
        title: "Tax fraud".into(),
        legal_basis: "Law".into(),
        released: vec!["name".into()],
        daily_limit: 100,
        miss_limit: 3,
        disclosure_delay_days,
        biometric_verify: allowed,
        biometric_identify: allowed,
        ..Default::default()
    }
}

fn prints(images: &[CardImage]) -> Value {
    json!({"biometricData": [{"biometricType": "FINGER", "image": BASE64_STANDARD.encode(&images[0].content)}]})
}

impl Scene {
    fn start() -> Self {
        let mut bureau = Bureau::with_nodes(4);
        bureau.add_matcher();
        let (pin, own) = (bureau.person(people::register), thumb(1));
        bureau.apply(&pin, CardGround::FirstIssue, &generated_impression(1, 1));
        bureau.produce(&pin);
        assert_eq!(bureau.verify_holder(&pin, &own), Ok(true));
        bureau
            .cluster
            .run(grant(&bureau.cluster, purpose(false, 0)));
        let scene = Self {
            bureau,
            pin,
            own,
            strangers: thumb(2),
        };
        let officer = Some(v1::Officer {
            organisation: "finance".into(),
            role: "agency".into(),
            ..Default::default()
        });
        scene.enter(
            0,
            v1::DirectoryEntry {
                id: "chief".into(),
                officer,
                ..Default::default()
            },
        );
        scene
    }

    fn enter(&self, expected_version: u32, entry: v1::DirectoryEntry) {
        let change = Box::new(v1::ChangeDirectory {
            entry: Some(entry),
            expected_version,
            ..Default::default()
        });
        let command = decision(
            v1::LegalBasis::LocalGovernment,
            Kind::ChangeDirectory(change),
        );
        let cluster = &self.bureau.cluster;
        cluster.run(accepted_pins(
            &mut cluster.run(cluster.centre(0)),
            9_100 + u64::from(expected_version),
            [command],
        ));
    }

    fn allow(&self, version: u32, delay_days: u32) {
        self.enter(
            version,
            v1::DirectoryEntry {
                id: "tax".into(),
                purpose: Some(purpose(true, delay_days)),
                ..Default::default()
            },
        );
    }

    fn channel(&self, identity: &str, node: usize) -> Channel {
        let mut client = Osia::new(&self.bureau.cluster, identity);
        client.node = node;
        self.bureau.cluster.run(client.channel())
    }

    fn client(&self, identity: &str) -> DirectoryClient<Channel> {
        DirectoryClient::new(self.channel(identity, FOLLOWER))
    }

    fn call<T>(
        &self,
        call: impl Future<Output = tonic::Result<tonic::Response<T>>>,
    ) -> Result<T, Code> {
        let result = self
            .bureau
            .cluster
            .run(call)
            .map(tonic::Response::into_inner);
        result.map_err(|it| errors::from_status(&it).unwrap().known_code().unwrap())
    }

    fn verify(&self, pin: &str, images: &[CardImage]) -> Result<bool, Code> {
        let request = v1::VerifyBiometricsRequest {
            purpose: "tax".into(),
            pin: pin.into(),
            images: images.to_vec(),
            ..Default::default()
        };
        Ok(self
            .call(self.client(AGENCY).verify_biometrics(request))?
            .matched)
    }

    fn approve(&self, identity: &str, key: u64, search: &v1::IdentifyRequest) -> Result<i64, Code> {
        let request = v1::ApproveIdentificationRequest {
            idempotency_key: people::key(key).into(),
            officer: "agency".into(),
            search: Some(search.clone()),
        };
        Ok(self
            .call(self.client(identity).approve_identification(request))?
            .expires_ms)
    }

    fn identify(&self, search: &v1::IdentifyRequest) -> Result<usize, Code> {
        Ok(self
            .call(self.client(AGENCY).identify(search.clone()))?
            .candidates
            .len())
    }

    /// The agency's access records that a reader sees, oldest first, once `last` is among them.
    fn log(&self, reader: &str, last: &str) -> Vec<String> {
        let mut log = AccessLogClient::new(self.channel(reader, 0));
        self.bureau.until(async || {
            let records = log
                .list_access(v1::ListAccessRequest::default())
                .await
                .unwrap()
                .into_inner()
                .records;
            let records = records.into_iter().rev().filter(|it| it.role == "agency");
            let lines = Vec::from_iter(records.map(|it| {
                [
                    it.operation,
                    it.outcome,
                    it.case_number,
                    it.other_officer,
                    it.persons.to_string(),
                ]
                .join("/")
            }));
            if lines.iter().any(|it| it == last) {
                Ok(lines)
            } else {
                Err(format!("{lines:?}"))
            }
        })
    }
}

#[test]
fn agencies_verify_under_a_purpose_and_search_once_per_approval() {
    let mut scene = Scene::start();
    verification(&scene);
    approval(&mut scene);
    scene.allow(2, 0);
    over_osia(&scene);
    // Two mismatches and an unknown PIN have reached the limit.
    assert_eq!(scene.verify(&scene.pin, &scene.own), Err(Code::MissLimit));

    let audited = scene.log("client/auditor/auditor/-", "VerifyBiometrics/BNY-0212///1");
    for record in [
        "ApproveIdentification/answered/A/agency/0",
        "Identify/answered/A/chief/1",
        "Identify/answered/B/chief/0",
        "Identify/BNY-0216/A//0",
        "VerifyBiometrics/BNY-0426///1",
    ] {
        assert!(
            audited.iter().any(|it| it == record),
            "{record}: {audited:#?}"
        );
    }
    // Everything before the change of the purpose is still hidden.
    let (searched, verified) = ("Identify/answered/C//0", "VerifyBiometrics/answered///0");
    assert_eq!(
        scene.log("client/citizen-1/citizen/-", searched),
        [searched, verified, verified]
    );

    // The count of misses survives a change of leader.
    scene.bureau.cluster.lead(2);
    let request = v1::QueryPersonRequest {
        purpose: "tax".into(),
        pin: scene.pin.clone(),
        ..Default::default()
    };
    let mut client = scene.client(AGENCY);
    scene.bureau.until(async || {
        let code = client
            .query_person(request.clone())
            .await
            .err()
            .and_then(|it| errors::from_status(&it)?.known_code());
        (code == Some(Code::MissLimit))
            .then_some(())
            .ok_or_else(|| format!("{code:?}"))
    });
    assert_eq!(
        scene.identify(&search("A", &scene.own)),
        Err(Code::ApprovalRequired)
    );
}

fn verification(scene: &Scene) {
    let Scene {
        pin,
        own,
        strangers,
        ..
    } = scene;
    assert_eq!(scene.verify(pin, own), Err(Code::NotReleased));
    assert_eq!(
        scene.approve(CHIEF, 1, &search("A", own)),
        Err(Code::NotAuthorised)
    );
    scene.allow(1, 90);
    assert_eq!(scene.verify(pin, own), Err(Code::NotComparable));
    scene.bureau.step(pin, CardStep::Deliver).unwrap();
    assert_eq!(scene.verify(pin, own), Ok(true));
    assert_eq!(scene.verify(pin, strangers), Ok(false));
    assert_eq!(scene.verify("001099999999", own), Err(Code::NotReleased));
    let portrait = generated_impression(1, 1)
        .into_iter()
        .find(|it| it.position() == v1::ImagePosition::Portrait)
        .unwrap();
    for images in [
        &[][..],
        &[CardImage {
            position: 1,
            ..portrait.clone()
        }],
        &[portrait],
    ] {
        assert_eq!(scene.verify(pin, images), Err(Code::InvalidFields));
    }
}

fn approval(scene: &mut Scene) {
    let wanted = search("A", &scene.own);
    assert_eq!(
        scene.approve(CHIEF, 1, &search(" ", &scene.own)),
        Err(Code::InvalidFields)
    );
    assert_eq!(
        scene.approve(AGENCY, 1, &wanted),
        Err(Code::ApprovalRequired)
    );
    let expires = scene.approve(CHIEF, 1, &wanted).unwrap();
    let other_finger = [CardImage {
        position: 2,
        ..scene.own[0].clone()
    }];
    for other in [
        search("B", &scene.own),
        search("A", &scene.strangers),
        search("A", &other_finger),
    ] {
        assert_eq!(scene.identify(&other), Err(Code::ApprovalRequired));
    }
    let mut province = DirectoryClient::new(scene.channel(AGENCY, PROVINCE));
    assert_eq!(
        scene.call(province.identify(wanted.clone())),
        Err(Code::ForwarderNotTrusted)
    );

    scene.bureau.stop_matcher();
    assert_eq!(
        scene.verify(&scene.pin, &scene.own),
        Err(Code::MatcherUnavailable)
    );
    assert_eq!(scene.identify(&wanted), Err(Code::MatcherUnavailable));
    scene.bureau.start_matcher("abis");
    scene.bureau.wait(|it| it.ready);

    let mut clients = [AGENCY; 3].map(|it| scene.client(it));
    let racing =
        futures::future::join_all(clients.iter_mut().map(|it| it.identify(wanted.clone())));
    let answers = scene.bureau.cluster.run(racing).into_iter().flatten();
    let found = Vec::from_iter(answers.flat_map(|it| it.into_inner().candidates));
    assert_eq!(Vec::from_iter(found.iter().map(|it| &it.pin)), [&scene.pin]);
    let mut data = found[0].data.clone().unwrap();
    assert!(data.name.take().is_some() && data == v1::PersonData::default());

    assert_eq!(scene.approve(CHIEF, 1, &wanted), Ok(expires));
    assert_eq!(scene.identify(&wanted), Err(Code::ApprovalRequired));
    let fruitless = search("B", &scene.strangers);
    scene.approve(CHIEF, 2, &fruitless).unwrap();
    assert_eq!(
        [scene.identify(&fruitless), scene.identify(&fruitless)],
        [Ok(0), Err(Code::ApprovalRequired)]
    );
}

fn over_osia(scene: &Scene) {
    scene
        .approve(
            CHIEF,
            3,
            &search(
                "C",
                &[CardImage {
                    position: 0,
                    ..scene.own[0].clone()
                }],
            ),
        )
        .unwrap();
    let agency = Osia::new(&scene.bureau.cluster, AGENCY);
    scene.bureau.cluster.run(Box::pin(async {
        let (identify, verify) = (
            "POST /3rdparty/v1/identify",
            format!("POST /3rdparty/v1/verify/{}", scene.pin),
        );
        let body = json!({"attributeSet": prints(&scene.own), "outputAttributeSetName": "tax"});
        assert_eq!(agency.send(identify, body.clone()).await.status, 400);
        let agency = agency.with("Banyan-Case", "C");
        assert_eq!(
            agency.ok(identify, body.clone()).await[0]["biographicData"]["uin"],
            scene.pin
        );
        agency.fails(identify, body, (403, 216)).await;
        let mut mixed = prints(&scene.own);
        mixed["biographicData"] = json!({"gender": "M"});
        assert_eq!(agency.send(&verify, mixed).await.status, 400);
        for (images, code) in [(&scene.own, 0), (&scene.strangers, 1)] {
            assert_eq!(
                agency.ok(&verify, prints(images)).await["verificationCode"],
                code
            );
        }
    }));
    agency.verified(&["identify"]);
}
