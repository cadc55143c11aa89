//! Face matching with two toy ONNX models, because real ones are too large for the repository.
//!
//! The detector finds one face in any bright image, and the embedding is the mean colour.

use std::fs;

use banyan_abis_client::{Comparison, Error, Kind, Sample};
use prost::encoding::{bytes, uint64};
use serde_json::json;

use crate::fixture::{Abis, fingers, osia};

/// Encodes a protobuf message from its numbered integer and length-delimited fields.
fn message(integers: &[(u32, u64)], fields: &[(u32, &[u8])]) -> Vec<u8> {
    let mut out = Vec::new();
    integers
        .iter()
        .for_each(|(tag, value)| uint64::encode(*tag, value, &mut out));
    fields
        .iter()
        .for_each(|(tag, value)| bytes::encode(*tag, &value.to_vec(), &mut out));
    out
}

/// Each output is its constant, multiplied by the result of `operator` on the input.
fn model(operator: &str, outputs: &[(String, Vec<f32>)]) -> Vec<u8> {
    let first = message(
        &[],
        &[(1, b"image"), (2, b"reduced"), (4, operator.as_bytes())],
    );
    let mut graph = message(&[], &[(1, &first), (11, &message(&[], &[(1, b"image")]))]);
    for (name, values) in outputs {
        let (constant, name) = (format!("{name}_constant").into_bytes(), name.as_bytes());
        let data = Vec::from_iter(values.iter().flat_map(|it| it.to_le_bytes()));
        let tensor = message(
            &[(1, values.len() as u64), (2, 1)],
            &[(8, &constant), (9, &data)],
        );
        let node = message(
            &[],
            &[(1, b"reduced"), (1, &constant), (2, name), (4, b"Mul")],
        );
        graph.extend(message(
            &[],
            &[(1, &node), (5, &tensor), (12, &message(&[], &[(1, name)]))],
        ));
    }
    message(&[(1, 8)], &[(7, &graph), (8, &message(&[(2, 13)], &[]))])
}

async fn install_models(abis: &mut Abis, gain: f32) {
    let mut outputs = Vec::new();
    for stride in [8, 16, 32] {
        let landmarks = [40.0, 40.0, 90.0, 40.0, 65.0, 70.0, 45.0, 90.0, 85.0, 90.0]
            .map(|it| it / stride as f32);
        for (name, first_cell) in [("cls", &[1.0][..]), ("obj", &[1.0]), ("kps", &landmarks)] {
            let mut values = Vec::from_iter(first_cell.iter().map(|it| it / 255.0));
            values.resize(values.len() * (320 / stride) * (320 / stride), 0.0);
            outputs.push((format!("{name}_{stride}"), values));
        }
    }
    fs::write(
        abis.path("yunet_n_320_320.onnx"),
        model("ReduceMax", &outputs),
    )
    .unwrap();
    let recogniser = model("GlobalAveragePool", &[("embedding".into(), vec![gain])]);
    fs::write(abis.path("dlib_face_resnet_v1.onnx"), recogniser).unwrap();
    fs::write(
        abis.path("manifest.toml"),
        include_str!("../../../biometrics/face-manifest.toml"),
    )
    .unwrap();
    abis.config.face_models = Some(abis.path(""));
    abis.restart().await;
    abis.wait_for("outdated", 0).await;
}

fn portrait(colour: [u8; 3]) -> Vec<Sample> {
    let mut image = Vec::new();
    let mut encoder = png::Encoder::new(&mut image, 128, 128);
    encoder.set_color(png::ColorType::Rgb);
    encoder
        .write_header()
        .unwrap()
        .write_image_data(&colour.repeat(128 * 128))
        .unwrap();
    vec![Sample {
        kind: Kind::Face,
        image,
    }]
}

#[tokio::test]
async fn a_similar_face_is_reported_but_never_decides() {
    let mut abis = Abis::start().await;
    let [red, blue, dark] = [[255, 0, 0], [0, 0, 255], [9, 9, 9]].map(portrait);
    let client = abis.client();
    client
        .enrol("g", "p1", "e", &[fingers(1, 1), blue].concat())
        .await
        .unwrap();
    client.enrol("g", "lookalike", "e", &red).await.unwrap();
    assert_eq!(client.face_matching().await, Ok(Some(false)));
    assert_eq!(client.check_portrait(&dark[0].image).await, Ok(()));
    assert_eq!(client.compare(&red, &red).await, Ok(Comparison::default()));

    // The second model's embeddings are far from the first's, so only a rebuild finds them.
    let probe = [fingers(1, 2), red.clone()].concat();
    for gain in [1.0, 2.0] {
        install_models(&mut abis, gain).await;
        let found = abis.client().identify("g", &probe, 5).await.unwrap();
        let found = Vec::from_iter(
            found
                .iter()
                .map(|it| (&*it.person_id, it.fingers.is_some(), it.face.is_some())),
        );
        assert_eq!(found, [("p1", true, false), ("lookalike", false, true)]);
    }
    let client = abis.client();
    assert_eq!(client.face_matching().await, Ok(Some(true)));
    assert_eq!(client.check_portrait(&red[0].image).await, Ok(()));
    assert_eq!(
        client.check_portrait(&dark[0].image).await,
        Err(Error::Refused("the portrait shows no face".into()))
    );
    let comparison = client.verify("g", "lookalike", &red).await.unwrap();
    assert!(comparison.face.unwrap().matched && !comparison.is_match());
    let reply = abis
        .send(
            "POST /v1/verify/g/lookalike",
            json!({"biometricData": osia(&probe)}).to_string(),
        )
        .await
        .2;
    assert!(
        reply.contains(r#""decision":false"#) && reply.contains("SIMILAR_FACE"),
        "{reply}"
    );
}
