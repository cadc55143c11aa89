//! OSIA credentials, checked against the card files that gRPC returns.

use banyan_issuance::images::generated;
use banyan_issuance::requests::{accepted, command, linearizable, step};
use banyan_wire::v1::cards_client::CardsClient;
use banyan_wire::v1::{self, CardGround, CardState, CardStep};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};
use tonic::transport::Channel;

use super::client::{AWAY, CENTRE, HOME, Osia};
use super::enrollment::enroll;
use crate::cluster::TestCluster;
use crate::people;

const DOCUMENT: &str = "Banyan-Document";
const DECISION: &str = "authority_decision QD-1";

struct Office<'a> {
    cluster: &'a TestCluster,
    osia: Osia<'a>,
    cards: CardsClient<Channel>,
    pin: String,
    application: Value,
}

fn request(method: &str, rest: &str) -> String {
    format!("{method} /cms/v1/credentialRequests/{rest}")
}

fn credential(method: &str, rest: &str) -> String {
    format!("{method} /cms/v1/credentials{rest}")
}

fn biometrics(images: &[v1::CardImage]) -> Vec<Value> {
    let item = |image: &v1::CardImage| {
        let (kind, position) = match image
            .position()
            .as_str_name()
            .trim_start_matches("IMAGE_POSITION_")
        {
            "PORTRAIT" => ("FACE", "PORTRAIT"),
            "RIGHT_FOUR" => ("FINGER", "PLAIN_RIGHT_FOUR_FINGERS"),
            "LEFT_FOUR" => ("FINGER", "PLAIN_LEFT_FOUR_FINGERS"),
            "THUMBS" => ("FINGER", "PLAIN_THUMBS"),
            finger => ("FINGER", finger),
        };
        let image = BASE64_STANDARD.encode(&image.content);
        json!({"biometricType": kind, "biometricSubType": position, "image": image})
    };
    images.iter().map(item).collect()
}

#[test]
fn credentials_follow_the_card_life_cycle() {
    let (config, _sites) = crate::cards::image_store();
    let cluster = TestCluster::start_unformed(3, &config).formed();
    let follower = (cluster.leader() + 1) % 3;
    cluster.run(async {
        let mut osia = Osia::new(&cluster, HOME);
        osia.node = follower;
        let (person_id, pin) = enroll(&osia, "An").await;
        let of_type = |name: &str| json!([{"attributeName": "credentialType", "operator": "=", "value": name}]);
        let find = "POST /cms/v1/credentialProfiles";
        assert_eq!(osia.ok(find, of_type("PASSPORT")).await, json!([]));
        let profile = osia.ok(find, of_type("ID_CARD")).await[0]["credentialProfileId"].take();
        let application = json!({
            "personId": person_id, "biographicData": {"firstName": "An"}, "biometricData": [],
            "requestData": {
                "priority": 1, "credentialProfileId": profile, "requestType": "FIRST_ISSUANCE",
            },
        });
        let cards = CardsClient::new(cluster.channel(follower, cluster.pki.centre()).await);
        let office = Office { cluster: &cluster, osia, cards, pin, application };
        Box::pin(office.apply()).await;
        Box::pin(office.produce()).await;
        Box::pin(office.manage()).await;
        Box::pin(office.replace()).await;
    });
}

#[test]
fn an_imported_card_is_suspended_while_an_older_one_is_on_hold() {
    let cluster = TestCluster::start_unformed(1, "").formed();
    cluster.run(async {
        let osia = Osia::new(&cluster, HOME);
        let (_, pin) = enroll(&osia, "An").await;
        let mut registry = cluster.centre(0).await;
        let mut submit = async |key, kind, day, state: CardState| {
            let step = v1::CardCommand {
                existing: Some(v1::ExistingCard {
                    issued: Some(v1::Date {
                        year: 2025,
                        month: 4,
                        day,
                    }),
                    state: state.into(),
                    ..Default::default()
                }),
                reason: "list".into(),
                ..step(&pin, kind)
            };
            let response = registry
                .submit(people::submission(key, command("C06", "1", step)))
                .await;
            accepted(response.unwrap().into_inner().outcome.unwrap()).unwrap();
        };
        submit(1, CardStep::Import, 1, CardState::Held).await;
        submit(2, CardStep::Import, 2, CardState::Active).await;
        let read = credential("GET", "/201");
        let shown = osia.ok(&read, Value::Null).await;
        assert_eq!(shown["status"], "SUSPENDED");
        assert_eq!(shown["issuedDate"], "2025-04-02T00:00:00+07:00");
        osia.with(DOCUMENT, DECISION)
            .ok(&credential("POST", "/101/unsuspend"), Value::Null)
            .await;
        assert_eq!(osia.ok(&read, Value::Null).await["status"], "ACTIVE");
        submit(3, CardStep::RemoveImport, 2, CardState::Unspecified).await;
        assert_eq!(osia.send(&read, Value::Null).await.status, 404);
    });
}

impl Office<'_> {
    async fn file(&self) -> v1::Card {
        let query = v1::GetCardsRequest {
            pin: self.pin.clone(),
            consistency: linearizable(),
            ..Default::default()
        };
        self.cards
            .clone()
            .get_cards(query)
            .await
            .unwrap()
            .into_inner()
            .cards
            .remove(0)
    }

    fn with(&self, pointer: &str, value: impl Into<Value>) -> Value {
        let mut body = self.application.clone();
        *body.pointer_mut(pointer).unwrap() = value.into();
        body
    }

    async fn apply(&self) {
        let (osia, images) = (&self.osia, generated(1));
        for (id, body) in [
            ("r1", self.with("/biographicData/firstName", "Ba")),
            ("r1", self.with("/personId", "nobody")),
            ("r1", self.with("/requestData/requestType", "RENEWAL")),
            (
                "r1",
                self.with("/requestData/credentialProfileId", "passport"),
            ),
            ("r1", self.with("/biometricData", biometrics(&images[..1]))),
            ("r%201", self.application.clone()),
        ] {
            assert_eq!(osia.send(&request("POST", id), body).await.status, 400);
        }
        // A phone photo, with a video after the image.
        let mut large = images[1..].to_vec();
        large[12].content = [&images[13].content[..], &vec![7; 5_000_000]]
            .concat()
            .into();
        let mut bandaged = biometrics(&large);
        bandaged[0]["missing"] =
            json!([{"biometricSubType": "RIGHT_THUMB", "presence": "BANDAGED"}]);
        for _ in 0..2 {
            osia.ok(
                &request("POST", "r1?transactionId=same"),
                self.with("/biometricData", bandaged.clone()),
            )
            .await;
        }
        let file = self.file().await;
        assert_eq!(
            (file.card, file.version, file.state()),
            (1, 2, CardState::Captured)
        );
        assert!(
            file.capture
                .unwrap()
                .images
                .iter()
                .any(|it| it.missing() == v1::MissingReason::Injured)
        );
        assert_eq!(
            osia.send(&request("POST", "r1"), self.application.clone())
                .await
                .status,
            409
        );
        assert_eq!(
            osia.send(
                &request("PUT", "r1"),
                self.with("/requestData/requestType", "RENEWAL")
            )
            .await
            .status,
            403
        );
        osia.ok(
            &request("PUT", "r1"),
            self.with("/biometricData", biometrics(&images)),
        )
        .await;
        let stored = self
            .cards
            .clone()
            .get_card_images(v1::GetCardImagesRequest {
                card: 1,
                ..Default::default()
            })
            .await;
        assert_eq!(stored.unwrap().into_inner().images, images);
        osia.verified(&[
            "findCredentialProfiles",
            "createCredentialRequest",
            "updateCredentialRequest",
        ]);
    }

    /// The steps that OSIA does not have. The first print is spoiled.
    async fn produce(&self) {
        let step = |name| step(&self.pin, name);
        let lease = v1::CardCommand {
            lease_seconds: 60,
            signer: "1".repeat(16),
            specimen: Some(false),
            signer_key: "2".repeat(16),
            ..step(CardStep::Lease)
        };
        let mut registry = self.cluster.centre(self.osia.node).await;
        let mut submit = async |key, step| {
            let response = registry
                .submit(people::submission(key, command("C06", "1", step)))
                .await;
            accepted(response.unwrap().into_inner().outcome.unwrap()).unwrap();
        };
        submit(1, step(CardStep::Check)).await;
        submit(2, step(CardStep::Approve)).await;
        submit(3, lease.clone()).await;
        self.osia
            .ok(
                &credential("POST", "/101/status"),
                json!({"status": "SPOILED", "reason": "jam"}),
            )
            .await;
        assert_eq!(
            self.osia.ok(&request("GET", "r1"), Value::Null).await["status"],
            "PENDING"
        );
        submit(4, lease).await;
        submit(
            5,
            v1::CardCommand {
                serial: 102,
                digest: vec![7; 32].into(),
                ..step(CardStep::Produce)
            },
        )
        .await;
        let read = self.osia.ok(&request("GET", "r1"), Value::Null).await;
        assert_eq!(read["status"], "ISSUED");
        assert_eq!(
            read["credentialIds"],
            json!(["101", self.file().await.serial.to_string()])
        );
        self.osia.verified(&["readCredentialRequest"]);
    }

    async fn manage(&self) {
        let (osia, reason) = (&self.osia, json!({"reason": "decision"}));
        let (active, deciding) = (
            json!({"status": "ACTIVE", "requester": "desk 4"}),
            osia.with(DOCUMENT, DECISION),
        );
        let [centre, away] =
            [CENTRE, AWAY].map(|it| Osia::new(self.cluster, it).with(DOCUMENT, DECISION));
        for (who, path, body, code, state, status) in [
            (
                osia,
                "/101/status",
                &active,
                400,
                CardState::Produced,
                "NEW",
            ),
            (
                osia,
                "/103/status",
                &active,
                404,
                CardState::Produced,
                "NEW",
            ),
            (
                osia,
                "/102/status",
                &active,
                204,
                CardState::Active,
                "ACTIVE",
            ),
            (
                osia,
                "/102/suspend",
                &reason,
                400,
                CardState::Active,
                "ACTIVE",
            ),
            (
                &away,
                "/102/suspend",
                &reason,
                403,
                CardState::Active,
                "ACTIVE",
            ),
            (
                &deciding,
                "/102/suspend?transactionId=1",
                &reason,
                204,
                CardState::Held,
                "SUSPENDED",
            ),
            (
                &deciding,
                "/102/unsuspend",
                &Value::Null,
                204,
                CardState::Active,
                "ACTIVE",
            ),
            (
                &deciding,
                "/102/suspend?transactionId=1",
                &reason,
                204,
                CardState::Active,
                "ACTIVE",
            ),
            (
                &deciding,
                "/102/revoke",
                &reason,
                403,
                CardState::Active,
                "ACTIVE",
            ),
            (
                &centre,
                "/102/revoke",
                &reason,
                204,
                CardState::Revoked,
                "REVOKED",
            ),
            (
                &centre,
                "/102/status",
                &active,
                400,
                CardState::Revoked,
                "REVOKED",
            ),
        ] {
            let response = who.send(&credential("POST", path), body.clone()).await;
            assert_eq!(
                (response.status, self.file().await.state()),
                (code, state),
                "{path}: {}",
                String::from_utf8_lossy(&response.body)
            );
            assert_eq!(
                osia.ok(&credential("GET", "/102"), Value::Null).await["status"],
                status
            );
        }
        assert_eq!(
            centre
                .send(&credential("PUT", "/102"), json!({}))
                .await
                .status,
            403
        );
        let v1::Date { year, month, day } = self.file().await.expires.unwrap();
        for (name, value) in [
            ("personId", &self.application["personId"]),
            ("credentialNumber", &json!(self.pin)),
        ] {
            let found = osia
                .ok(
                    &credential("POST", ""),
                    json!([{"attributeName": name, "operator": "=", "value": value}]),
                )
                .await;
            assert_eq!(found[0]["statusOther"], "SPOILED");
            assert_eq!(
                found[1]["expiryDate"],
                format!("{year}-{month:02}-{day:02}T23:59:59+07:00")
            );
        }
        osia.verified(&[
            "setCredentialStatus",
            "suspendCredential",
            "unsuspendCredential",
            "readCredential",
            "findCredentials",
        ]);
        centre.verified(&["revokeCredential"]);
    }

    async fn replace(&self) {
        let osia = &self.osia;
        osia.ok(
            &request("POST", "r2"),
            self.with("/requestData/requestType", "REPLACEMENT"),
        )
        .await;
        assert_eq!(
            osia.send(&request("POST", "r1/cancel"), Value::Null)
                .await
                .status,
            400
        );
        osia.ok(&request("POST", "r2/cancel"), Value::Null).await;
        let file = self.file().await;
        assert_eq!(
            (file.ground(), file.state()),
            (CardGround::AfterRevocation, CardState::Withdrawn)
        );
        assert_eq!(
            osia.ok(&request("GET", "r2"), Value::Null).await["status"],
            "CANCELLED"
        );
        osia.verified(&["cancelCredentialRequest"]);
    }
}
