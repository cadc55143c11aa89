//! The stores of earlier releases open and still match, and released metrics remain.

#[path = "../../../../chaos-tests/compatibility/pin.rs"]
mod pin;
#[path = "../../../../chaos-tests/compatibility/release.rs"]
mod release;

use std::collections::BTreeSet;
use std::fs;

use banyan_abis_client::{Kind, Sample};
use banyan_biometrics::ALGORITHM;
use banyan_topology::Topology;
use serde_json::{Value, json};

use self::release::{RELEASES, Release};
use crate::fixture::Abis;

#[tokio::test]
async fn released_templates_still_match() {
    // The first release had no matcher.
    for release in &RELEASES[1..] {
        let recorded = &release.documents("matcher.json")[0];
        let mut abis = prepare(release);
        let is_same_algorithm = recorded["algorithm"] == ALGORITHM;
        if is_same_algorithm {
            // This makes every write fail, so that only the stored templates can match.
            fs::create_dir(abis.config.data_dir.join("staged")).unwrap();
        }
        abis.restart().await;
        abis.wait_for("outdated", 0).await;

        let gallery = ask(&abis, "GET /v1/galleries/ALL", String::new()).await;
        assert_eq!(gallery, recorded["gallery"]);
        for ids in gallery.as_array().unwrap() {
            let [person, encounter] =
                ["personId", "encounterId"].map(|it| ids[it].as_str().unwrap());
            // This decrypts and authenticates the images.
            let read = format!("GET /v1/persons/{person}/encounters/{encounter}");
            let stored = ask(&abis, &read, String::new()).await;
            assert!(stored["biometricData"][0]["image"].is_string(), "{ids}");
        }

        let searches = recorded["searches"].as_array().unwrap();
        assert!(!searches.is_empty());
        for search in searches {
            let probe = Sample {
                kind: Kind::Finger(1),
                image: fs::read(abis.path(search["probe"].as_str().unwrap())).unwrap(),
            };
            let request = json!({ "filter": {}, "biometricData": [probe.to_osia()] });
            let found = ask(&abis, "POST /v1/identify/ALL", request.to_string()).await;
            let (found, expected) = (found.as_array().unwrap(), &search["candidates"][0]);
            assert_eq!(found.len(), 1, "{found:?}");
            assert_eq!(found[0]["personId"], expected["personId"]);
            if is_same_algorithm {
                let [old, new] = [expected, &found[0]].map(|it| it["score"].as_f64().unwrap());
                assert!((old - new).abs() < old / 1_000.0, "{old} became {new}");
            }
        }
    }
}

#[tokio::test]
async fn metrics_only_grow() {
    let abis = Abis::start().await;
    // Two families have no samples before the first request.
    abis.client().ping().await.unwrap();
    let scrape = abis.send("GET /metrics", String::new()).await.2;
    let mut lines = BTreeSet::new();
    for line in scrape.lines() {
        if let Some(name_and_type) = line.strip_prefix("# TYPE ") {
            lines.insert(name_and_type.to_owned());
        } else if let Some((name, labels)) = line.split_once('{') {
            let labels = labels.split(',').filter_map(|pair| pair.split_once('='));
            lines.extend(labels.map(|(label, _)| format!("{name} label {label}")));
        }
    }
    pin::assert_only_grows("abis-metrics.txt", &lines);
}

/// A service on a copy of the fixture's store, with new certificates for the fixture's cluster.
fn prepare(release: &Release) -> Abis {
    let mut abis = Abis::prepare();
    release.unpack(&abis.path(""));
    let topology = fs::read_to_string(release.path("topology.toml")).unwrap();
    abis.topology = Topology::parse(&topology).unwrap().topology;
    let directory = &abis.path("pki");
    fs::remove_dir_all(directory).unwrap();
    banyan_pki::create(&banyan_pki::Options {
        directory,
        topology: &abis.topology,
        valid_days: 1,
    })
    .unwrap();
    abis.pki()
        .issue_abis("127.0.0.1", &abis.topology, 1)
        .unwrap();
    abis.config.cluster = abis.topology.cluster().into();
    abis.config.data_dir = abis.path("cluster/abis/data");
    abis.config.key_file = abis.path("cluster/abis/abis.key");
    abis
}

async fn ask(abis: &Abis, line: &str, body: String) -> Value {
    let (status, _, body) = abis.send(line, body).await;
    assert_eq!(status, 200, "{line}: {body}");
    body.parse().unwrap()
}
