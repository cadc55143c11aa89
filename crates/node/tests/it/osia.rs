//! The OSIA services. Each operation is called over HTTPS and its result is checked through gRPC.

mod client;
mod cms;
mod data_access;
mod enrollment;
mod identification;
mod notification;
mod population;

use banyan_wire::v1::{self, command::Kind};
use serde_json::{Value, json};

use super::cluster::TestCluster;
use super::many::accepted_pins;

fn biographic(given: &str) -> Value {
    json!({
        "lastName": "Trần", "middleName": "Thị", "firstName": given,
        "dateOfBirth": "1990-03-04", "gender": "F", "nationality": "VN", "ethnicity": "01",
        "birthRegistrationPlace.province": "01", "nativePlace.province": "01",
        "permanentResidence.province": "01", "permanentResidence.ward": "00004",
        "permanentResidence.detail": "12 Phố Huế",
    })
}

/// Grants the agency a purpose named `tax`.
async fn grant(cluster: &TestCluster, purpose: v1::Purpose) {
    let entry = |id: &str| v1::DirectoryEntry {
        id: id.into(),
        ..Default::default()
    };
    let organisation = v1::Organisation {
        title: "Finance".into(),
        purposes: vec!["tax".into()],
    };
    let officer = v1::Officer {
        organisation: "finance".into(),
        role: "agency".into(),
        ..Default::default()
    };
    let entries = [
        v1::DirectoryEntry {
            purpose: Some(purpose),
            ..entry("tax")
        },
        v1::DirectoryEntry {
            organisation: Some(organisation),
            ..entry("finance")
        },
        v1::DirectoryEntry {
            officer: Some(officer),
            ..entry("agency")
        },
    ];
    let commands = entries.map(|entry| {
        let change = v1::ChangeDirectory {
            entry: Some(entry),
            expected_version: 0,
            ..Default::default()
        };
        decision(
            v1::LegalBasis::LocalGovernment,
            Kind::ChangeDirectory(Box::new(change)),
        )
    });
    accepted_pins(&mut cluster.centre(0).await, 9_000, commands).await;
}

fn decision(basis: v1::LegalBasis, kind: Kind) -> v1::Command {
    let document = v1::SourceDocument {
        kind: v1::DocumentKind::AuthorityDecision.into(),
        number: "1".into(),
        issued: None,
    };
    v1::Command {
        office: "C06".into(),
        legal_basis: basis.into(),
        document: Some(document),
        kind: Some(kind),
    }
}
