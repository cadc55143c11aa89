//! Repeated and misplaced fingers, with `banyan-abis` and with a system that offers only OSIA.

use axum::Router;
use axum::routing::post;
use banyan_abis_client::{Client, Kind, Options, Sample};
use banyan_card::image::synthetic;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use crate::fixture::{Abis, fingers};

async fn vendor(abis: &Abis, router: Router) -> (Client, JoinSet<std::io::Result<()>>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let mut server = JoinSet::new();
    server.spawn(axum::serve(listener, router).into_future());
    (
        Client::new(Options {
            url,
            ..abis.options()
        })
        .unwrap(),
        server,
    )
}

/// A vendor that compares only equal positions. Its images are one byte, which names the finger.
async fn verify(body: String) -> String {
    let body: Value = body.parse().unwrap();
    let [probe, reference] = ["biometricData1", "biometricData2"].map(|side| {
        let data = &body[side][0];
        let kind = Kind::from_osia("FINGER", data["biometricSubType"].as_str()).unwrap();
        (
            kind,
            BASE64_STANDARD
                .decode(data["image"].as_str().unwrap())
                .unwrap()[0],
        )
    });
    let is_in_slap = reference.1 == 13 && probe.0 == Kind::Finger(probe.1);
    json!({"decision": probe == reference || is_in_slap}).to_string()
}

fn named(position: u8, finger: u8) -> Sample {
    Sample {
        kind: Kind::Finger(position),
        image: vec![finger],
    }
}

fn drawn(position: u8, finger: u8) -> Sample {
    Sample {
        kind: Kind::Finger(position),
        image: synthetic::fingerprint(1, finger, position.into()),
    }
}

#[tokio::test]
async fn a_capture_is_checked_against_itself() {
    let abis = Abis::start().await;
    let (vendor, _server) = vendor(&abis, Router::new().route("/v1/verify", post(verify))).await;
    for (client, sample) in [
        (abis.client(), drawn as fn(u8, u8) -> Sample),
        (vendor, named),
    ] {
        // The fingers rolled as index and ring finger, the flat image, and the expected counts of
        // repeats and mismatches.
        for (index, ring, slap, expected) in [
            (2, 4, 13, (0, 0)),
            (2, 2, 13, (1, 1)),
            (4, 2, 13, (0, 1)),
            (2, 4, 14, (0, 1)),
        ] {
            let (rolled, slaps) = ([sample(2, index), sample(4, ring)], [sample(13, slap)]);
            let found = client.check_capture(&rolled, &slaps).await.unwrap();
            assert_eq!((found.repeated.len(), found.mismatched.len()), expected);
            if index == 2 && slap == 13 {
                assert_eq!(found.confirmed.len(), 2 - expected.0);
            }
        }
        let earlier = [2, 3, 4].map(|it| sample(it, it));
        for (index, moved) in [(2, false), (3, true)] {
            let rolled = [sample(2, index), sample(4, 4)];
            assert_eq!(
                client.has_moved_finger(&rolled, &earlier).await.unwrap(),
                moved
            );
        }
    }
}

#[tokio::test]
async fn a_finger_presented_twice_counts_once() {
    let abis = Abis::start().await;
    let (vendor, _server) = vendor(&abis, Router::new().route("/v1/verify", post(verify))).await;
    let probe = [named(1, 1), named(2, 2), named(3, 1)];
    assert_eq!(vendor.without_repeats(&probe).await.unwrap(), probe[..2]);

    let (client, once) = (abis.client(), drawn(2, 2));
    let twice = [
        once.clone(),
        Sample {
            kind: Kind::Finger(3),
            ..once
        },
    ];
    client.enrol("g", "p", "e", &twice).await.unwrap();
    let one = client.verify("g", "p", &twice[..1]).await.unwrap();
    let both = client.verify("g", "p", &twice).await.unwrap();
    assert!(both.is_match());
    assert!(both.fingers.unwrap().score <= one.fingers.unwrap().score);
}

#[tokio::test]
async fn a_search_finds_fingers_in_other_positions() {
    let (abis, mut probe) = (Abis::start().await, fingers(1, 2));
    abis.enrol(1).await.unwrap();
    (probe[0].kind, probe[1].kind) = (Kind::Finger(3), Kind::Finger(9));

    // A vendor that compares only equal positions, unless they are unknown.
    let identify = |body: String| async move {
        if body.contains(r#""UNKNOWN""#) {
            r#"[{"personId":"p1","rank":1,"score":9}]"#
        } else {
            "[]"
        }
    };
    let (vendor, _server) =
        vendor(&abis, Router::new().route("/v1/identify/g", post(identify))).await;
    for client in [abis.client(), vendor] {
        let found = client
            .identify_across_positions("g", &probe, 5)
            .await
            .unwrap();
        assert_eq!(
            Vec::from_iter(found.iter().map(|it| &*it.person_id)),
            ["p1"]
        );
    }
}

#[tokio::test]
async fn a_probe_scores_the_same_whether_or_not_its_images_are_enrolled() {
    let mut abis = Abis::start().await;
    abis.enrol(1).await.unwrap();
    let (probe, mut swapped) = (fingers(1, 2), fingers(1, 2));
    (swapped[0].kind, swapped[1].kind) = (Kind::Finger(3), Kind::Finger(9));
    let scores = async |abis: &Abis| {
        let mut scores = Vec::new();
        for it in [&probe[..], &probe[..1], &swapped] {
            scores.push(abis.client().compare(it, &fingers(1, 1)).await.unwrap());
        }
        scores
    };
    let extracted = scores(&abis).await;
    assert!(extracted[0].is_match() && !extracted[2].is_match());
    let portrait = Sample {
        kind: Kind::Face,
        image: synthetic::portrait(1),
    };
    for images in [[&probe[..], &[portrait]].concat(), fingers(2, 1)] {
        abis.client().enrol("g", "p", "e", &images).await.unwrap();
        assert_eq!(scores(&abis).await, extracted);
        abis.restart().await;
        assert_eq!(scores(&abis).await, extracted);
    }
}
