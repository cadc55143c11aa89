//! Where somebody lives: who may see it, with whom, as of when, and what is left to do.

use banyan_wire::errors::{self, Code};
use banyan_wire::v1::command::Kind;
use banyan_wire::v1::{
    Command, DocumentKind, GetResidenceRequest, JoinHousehold, LegalBasis, NamedMember,
    RegisterHousehold, RegisterStay, Relation, ScanPersonsRequest, TaskKind,
};

use super::cluster::TestCluster;
use super::many::{accepted_pins, access_records};
use super::people::{self, HA_NOI, NGHE_AN, date, place};

pub(crate) fn residence(number: u64, kind: Kind) -> Command {
    let document = (DocumentKind::ResidenceForm, format!("CT01-{number}"));
    people::undated("CA-40", LegalBasis::Residence, document, kind)
}

pub(crate) fn household(head: &str, other: &str) -> Kind {
    Kind::RegisterHousehold(Box::new(RegisterHousehold {
        pin: head.to_owned(),
        number: String::new(),
        place: Some(place(NGHE_AN)),
        members: vec![NamedMember {
            pin: other.to_owned(),
            relation: Relation::Sibling.into(),
            relation_text: String::new(),
        }],
        date: Some(date(2022, 3, 1)),
        consented: true,
    }))
}

#[test]
fn a_household_is_shown_to_its_area_as_it_was_known_and_each_member_is_noted() {
    let cluster = TestCluster::start(1);
    cluster.run(async {
        let mut centre = cluster.centre(0).await;
        let forms = (1..=2).map(|number| people::register(number, NGHE_AN));
        let pins = accepted_pins(&mut centre, 1, forms).await;
        let asked = |known_at_ms| GetResidenceRequest {
            pin: pins[1].clone(),
            purpose: "counter".to_owned(),
            known_at_ms,
            ..GetResidenceRequest::default()
        };
        let before = centre.get_residence(asked(0)).await.unwrap().into_inner();
        let then = before.as_of.unwrap().commit_time_ms;
        let before = before.residence.unwrap();
        assert!(before.household.is_none() && before.permanent.is_some());

        let registered = residence(3, household(&pins[0], &pins[1]));
        accepted_pins(&mut centre, 3, [registered]).await;
        let here = cluster.pki.registrar("registrar@nghe-an", NGHE_AN);
        let mut here = cluster.registry(0, here).await;
        let now = here.get_residence(asked(0)).await.unwrap().into_inner();
        let now = now.residence.unwrap();
        let members = now.household.unwrap().members;
        let named: Vec<_> = members
            .iter()
            .map(|one| (&one.pin, one.relation()))
            .collect();
        assert_eq!(
            named,
            [(&pins[0], Relation::Head), (&pins[1], Relation::Sibling)]
        );
        let permanent = now.permanent.unwrap();
        assert_eq!(permanent.since, Some(date(2022, 3, 1)));
        assert_eq!(permanent.provenance.unwrap().command, "RegisterHousehold");
        let known = here.get_residence(asked(then)).await.unwrap().into_inner();
        assert_eq!(known.residence.unwrap().household, None);

        let there = cluster.pki.registrar("registrar@ha-noi", HA_NOI);
        let mut there = cluster.registry(0, there).await;
        let refused = there.get_residence(asked(0)).await.unwrap_err();
        let refused = errors::from_status(&refused).unwrap();
        assert_eq!(refused.code, Code::NotAuthorised.label());

        let noted = access_records(&cluster);
        let noted = noted.iter().filter(|one| one.method == "GetResidence");
        let seen: Vec<usize> = noted.map(|one| one.person_ids.len()).collect();
        assert_eq!(
            seen,
            [1, 2, 1],
            "both members of the household, and nobody refused"
        );
    });
}

/// A brother dies, as it seems, after a nephew has come; then he turns out to live.
#[test]
fn a_household_of_a_past_day_has_those_who_lived_there_then() {
    let cluster = TestCluster::start(1);
    cluster.run(async {
        let mut centre = cluster.centre(0).await;
        let forms = (1..=3).map(|number| people::register(number, NGHE_AN));
        let pins = accepted_pins(&mut centre, 1, forms).await;
        let joins = Kind::JoinHousehold(Box::new(JoinHousehold {
            pin: pins[2].clone(),
            other_pin: pins[0].clone(),
            relation: Relation::NephewOrNiece.into(),
            date: Some(date(2023, 5, 1)),
            consented: true,
            ..JoinHousehold::default()
        }));
        let registered = [
            residence(4, household(&pins[0], &pins[1])),
            residence(5, joins),
        ];
        accepted_pins(&mut centre, 4, registered).await;
        // Whoever records a death does not take it back.
        let registrar = cluster.pki.registrar("registrar@nghe-an", NGHE_AN);
        let mut registrar = cluster.registry(0, registrar).await;
        accepted_pins(&mut registrar, 6, [people::death(6, &pins[1])]).await;
        accepted_pins(&mut centre, 7, [people::returned(7, &pins[1], 3)]).await;
        let mut members = async |year| {
            let asked = GetResidenceRequest {
                pin: pins[0].clone(),
                true_on: Some(date(year, 12, 31)),
                ..GetResidenceRequest::default()
            };
            let answer = centre.get_residence(asked).await.unwrap().into_inner();
            let household = answer.residence.unwrap().household?;
            let members = household.members.into_iter();
            Some(members.map(|member| member.pin).collect::<Vec<_>>())
        };
        assert_eq!(members(2021).await, None);
        assert_eq!(members(2022).await, Some(pins[..2].to_vec()));
        assert_eq!(members(2025).await, Some(pins.clone()));
    });
}

#[test]
fn what_ends_is_listed_for_the_office_that_has_to_look_at_it() {
    let cluster = TestCluster::start(1);
    cluster.run(async {
        let mut centre = cluster.centre(0).await;
        let forms = (1..=2).map(|number| people::register(number, NGHE_AN));
        let pins = accepted_pins(&mut centre, 1, forms).await;
        let stay = |pin: &String, until| {
            Kind::RegisterStay(Box::new(RegisterStay {
                pin: pin.clone(),
                place: Some(place(HA_NOI)),
                from: Some(date(2024, 1, 1)),
                until: Some(until),
                ..RegisterStay::default()
            }))
        };
        let (over, later) = (date(2024, 6, 30), date(2024, 12, 31));
        let stays = [(3, stay(&pins[0], over)), (4, stay(&pins[1], later))];
        let stays = stays.map(|(number, kind)| residence(number, kind));
        accepted_pins(&mut centre, 3, stays).await;

        let there = cluster.pki.registrar("registrar@ha-noi", HA_NOI);
        let mut there = cluster.registry(0, there).await;
        let due = |unit: &str, by| ScanPersonsRequest {
            unit: unit.to_owned(),
            tasks_by: Some(by),
            page_size: 1,
            ..ScanPersonsRequest::default()
        };
        let first = there.scan_persons(due(HA_NOI, later)).await.unwrap();
        let first = first.into_inner();
        let next = ScanPersonsRequest {
            cursor: first.cursor.clone(),
            ..ScanPersonsRequest::default()
        };
        let second = there.scan_persons(next).await.unwrap().into_inner();
        assert!(second.cursor.is_empty());
        for (page, pin, by) in [(first, &pins[0], over), (second, &pins[1], later)] {
            // The stay is over: its office knows whose it was, and no more of the record.
            assert_eq!(page.persons[0].pin, *pin);
            assert!(!page.persons[0].withheld.is_empty());
            assert_eq!(page.tasks[0].kind(), TaskKind::StayEnds);
            assert_eq!(page.tasks[0].by, Some(by));
        }
        let earlier = there.scan_persons(due(HA_NOI, date(2024, 6, 29))).await;
        assert!(earlier.unwrap().into_inner().persons.is_empty());
        let refused = there.scan_persons(due(NGHE_AN, later)).await.unwrap_err();
        let refused = errors::from_status(&refused).unwrap();
        assert_eq!(refused.code, Code::NotAuthorised.label());
    });
}
