//! Persons without a number: who finds them by record, until they have one.

use banyan_wire::v1::command::Kind;
use banyan_wire::v1::registry_client::RegistryClient;
use banyan_wire::v1::{
    AllotPin, Command, DocumentKind, GetHistoryRequest, GetResidenceRequest, LegalBasis,
    PersonVersion, ScanPersonsRequest,
};
use tonic::transport::Channel;

use super::cluster::TestCluster;
use super::many::{accepted_pins, access_records};
use super::people::{self, HA_NOI, NGHE_AN};
use super::reads::by_pin;

fn without_number(number: u64) -> Command {
    let mut form = people::register(number, NGHE_AN);
    if let Some(Kind::RegisterPerson(register)) = &mut form.kind {
        register.pin_later = true;
    }
    form
}

fn allotment(person_id: u64) -> Command {
    let document = (DocumentKind::AuthorityDecision, "05/KH".to_owned());
    let kind = Kind::AllotPin(Box::new(AllotPin {
        person_id,
        ..Default::default()
    }));
    people::undated("CA-40", LegalBasis::Collection, document, kind)
}

async fn get(registry: &mut RegistryClient<Channel>, whose: &str) -> Option<PersonVersion> {
    let answer = registry.get_person(by_pin(whose)).await.unwrap();
    answer.into_inner().person
}

#[test]
fn whoever_has_no_number_is_found_by_record_in_its_area_and_by_nobody_who_counts() {
    let cluster = TestCluster::start(1);
    cluster.run(async {
        let mut centre = cluster.centre(0).await;
        let none = accepted_pins(&mut centre, 1, (1..=2).map(without_number)).await;
        assert_eq!(none, ["", ""]);
        let here = cluster.pki.registrar("registrar@nghe-an", NGHE_AN);
        let mut here = cluster.registry(0, here).await;
        let there = cluster.pki.registrar("registrar@ha-noi", HA_NOI);
        let mut there = cluster.registry(0, there).await;

        let found = get(&mut here, "R1").await.unwrap();
        assert_eq!((found.person_id, found.pin.as_str()), (1, ""));
        assert_eq!(found.findings[0].code, "PIN_MISSING");
        assert_eq!(get(&mut there, "R1").await, None);
        let history = GetHistoryRequest {
            pin: "R1".to_owned(),
            ..GetHistoryRequest::default()
        };
        let versions = here.get_history(history.clone()).await.unwrap();
        assert_eq!(versions.into_inner().versions.len(), 1);
        let versions = there.get_history(history).await.unwrap();
        assert_eq!(versions.into_inner().versions, []);
        let residence = GetResidenceRequest {
            pin: "R1".to_owned(),
            ..GetResidenceRequest::default()
        };
        let lives = here.get_residence(residence.clone()).await.unwrap();
        assert!(lives.into_inner().residence.is_some());
        let lives = there.get_residence(residence).await.unwrap();
        assert_eq!(lives.into_inner().residence, None);

        let due = ScanPersonsRequest {
            due: true,
            ..ScanPersonsRequest::default()
        };
        let listed = centre.scan_persons(due.clone()).await.unwrap();
        assert_eq!(listed.into_inner().persons.len(), 2);

        let pins = accepted_pins(&mut here, 10, [allotment(1)]).await;
        assert_eq!(get(&mut here, "R1").await, None);
        let by_number = get(&mut there, &pins[0]).await.unwrap();
        assert_eq!((by_number.person_id, by_number.version), (1, 2));
        let listed = centre.scan_persons(due).await.unwrap().into_inner();
        let left: Vec<u64> = listed.persons.iter().map(|one| one.person_id).collect();
        assert_eq!(left, [2]);

        // Whoever was shown nothing has seen nobody.
        let noted = access_records(&cluster);
        let seen = noted
            .iter()
            .filter(|one| one.method == "GetPerson")
            .map(|one| one.person_ids.clone());
        assert_eq!(seen.collect::<Vec<_>>(), [vec![1], vec![], vec![], vec![1]]);
    });
}
