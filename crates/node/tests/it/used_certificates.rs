//! The warning of a dry run whose certificate another event already cites.

use banyan_wire::v1::command::Kind;
use banyan_wire::v1::outcome::Result as Verdict;
use banyan_wire::v1::{Command, CorrectDocument, DocumentKind, LegalBasis, SubmitRequest};

use super::cluster::TestCluster;
use super::many::accepted_pins;
use super::people::{self, NGHE_AN, date, death};

async fn warns(cluster: &TestCluster, command: Command) -> bool {
    let request = SubmitRequest {
        dry_run: true,
        ..people::submission(99, command)
    };
    let mut centre = cluster.centre(0).await;
    let answer = centre.submit(request).await.unwrap().into_inner();
    let Some(Verdict::Accepted(accepted)) = answer.outcome.unwrap().result else {
        panic!("the dry run was refused")
    };
    accepted.effects.unwrap().certificate_used
}

#[test]
fn a_death_certificate_is_used_in_its_year_until_the_death_is_taken_back() {
    let cluster = TestCluster::start(1);
    cluster.run(async {
        let mut centre = cluster.centre(0).await;
        let forms = (1..=2).map(|number| people::register(number, NGHE_AN));
        let pins = accepted_pins(&mut centre, 1, forms).await;
        assert!(!warns(&cluster, death(7, &pins[0])).await);
        let registrar = cluster.pki.registrar("registrar@nghe-an", NGHE_AN);
        let mut registrar = cluster.registry(0, registrar).await;
        accepted_pins(&mut registrar, 3, [death(7, &pins[0])]).await;

        assert!(warns(&cluster, death(7, &pins[1])).await);
        assert!(!warns(&cluster, death(8, &pins[1])).await);
        let mut other_year = death(7, &pins[1]);
        other_year.document.as_mut().unwrap().issued = Some(date(2026, 2, 2));
        assert!(!warns(&cluster, other_year).await);

        let correction = Kind::CorrectDocument(Box::new(CorrectDocument {
            pin: pins[0].clone(),
            version: 2,
            reason: "mistyped".to_owned(),
        }));
        let document = (DocumentKind::Other, "GCT-8".to_owned());
        let correction = people::undated("HQ-01", LegalBasis::Correction, document, correction);
        accepted_pins(&mut registrar, 5, [correction]).await;
        assert!(!warns(&cluster, death(7, &pins[1])).await);
        assert!(warns(&cluster, death(8, &pins[1])).await);

        accepted_pins(&mut centre, 4, [people::returned(4, &pins[0], 3)]).await;
        assert!(!warns(&cluster, death(8, &pins[1])).await);
    });
}
