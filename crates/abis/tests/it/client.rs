//! The client against `banyan-abis`, and against canned responses that stand for a vendor's system.

use std::time::Duration;

use axum::http::{HeaderMap, StatusCode};
use banyan_abis_client::{Client, Error, Kind, Options, Sample, parse_url};
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use crate::fixture::{Abis, assert_unavailable, fingers};

#[tokio::test]
async fn unusable_fingers_are_skipped_and_never_count_as_a_mismatch() {
    let abis = Abis::start().await;
    let (client, mut samples) = (abis.client(), fingers(1, 1));
    samples.push(Sample {
        kind: Kind::Finger(1),
        image: b"not an image".into(),
    });
    for _retry in 0..2 {
        client.enrol("g", "p1", "e", &samples).await.unwrap();
    }
    assert_eq!(client.usable_fingers("p1", "e").await, Ok(2));
    assert!(
        client
            .verify("g", "p1", &fingers(1, 2))
            .await
            .unwrap()
            .is_match()
    );
    assert!(
        !client
            .compare(&samples, &fingers(2, 1))
            .await
            .unwrap()
            .fingers
            .unwrap()
            .matched
    );
    assert!(matches!(
        client.identify("g", &samples[2..], 5).await,
        Err(Error::Refused(_))
    ));

    client.enrol("g", "p1", "e", &samples[2..]).await.unwrap();
    assert_eq!(
        client
            .verify("g", "p1", &samples[..1])
            .await
            .unwrap()
            .fingers,
        None
    );
    abis.wait_for("without_fingers", 1).await;
    for _retry in 0..2 {
        client.delete("p1", "e").await.unwrap();
    }
    assert_eq!(
        client.verify("g", "p1", &samples[..1]).await,
        Err(Error::NotFound)
    );
}

#[tokio::test]
async fn a_vendor_needs_only_mandatory_fields_and_its_failures_are_not_results() {
    let (abis, mut servers) = (Abis::prepare(), JoinSet::new());
    std::fs::write(abis.path("token"), "\u{feff}secret\r\n").unwrap();
    let options = |listener: &TcpListener| Options {
        url: format!("http://{}/abis/", listener.local_addr().unwrap()),
        token_file: Some(abis.path("token")),
        ..abis.options()
    };
    let mut vendor = async |status: u16, body: &str| {
        let reply = (
            StatusCode::from_u16(status).unwrap(),
            [("location", "/")],
            body.to_owned(),
        );
        let handler = move |headers: HeaderMap| async move {
            assert_eq!(headers["authorization"], "Bearer secret");
            reply
        };
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let client = Client::new(options(&listener)).unwrap();
        let router = axum::Router::new().route("/abis/v1/{*rest}", axum::routing::any(handler));
        servers.spawn(axum::serve(listener, router).into_future());
        client
    };
    let [finger, face] = [Kind::Finger(2), Kind::Face].map(|kind| {
        [Sample {
            kind,
            image: vec![1],
        }]
    });

    let client = vendor(200, r#"{"decision": true}"#).await;
    assert!(client.verify("g", "p", &finger).await.unwrap().is_match());
    assert!(!client.verify("g", "p", &face).await.unwrap().is_match());
    assert_eq!(client.face_matching().await, Ok(None));
    let hits = r#"[{"personId":"b","rank":2,"score":1},{"personId":"a","rank":1,"score":9}]"#;
    let found = vendor(200, hits)
        .await
        .identify("g", &finger, 1)
        .await
        .unwrap();
    assert_eq!(
        (
            found.len(),
            &*found[0].person_id,
            found[0].fingers,
            found[0].face
        ),
        (1, "a", Some(9.0), None)
    );

    for (status, body, cause) in [
        (200, "<html>", "does not follow OSIA"),
        (200, &" ".repeat(5 << 20), "exceeds"),
        (202, "[]", "202"),
        (307, "[]", "307"),
        (404, "[]", "404"),
        (500, r#"{"message": "a\u001b\nb"}"#, "500: ab"),
    ] {
        assert_unavailable(
            vendor(status, body).await.identify("g", &finger, 1).await,
            cause,
        );
    }
    let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let client = Client::new(Options {
        timeout: Duration::from_millis(50),
        ..options(&silent)
    });
    assert_unavailable(client.unwrap().ping().await, "timed out");
}

#[test]
fn a_url_must_be_encrypted_and_plain() {
    assert!(parse_url("https://abis.example/osia").is_ok());
    for url in [
        "http://abis.example",
        "https://a:b@abis.example",
        "https://abis.example?a",
        "abis:7800",
    ] {
        assert!(parse_url(url).is_err(), "{url}");
    }
}
