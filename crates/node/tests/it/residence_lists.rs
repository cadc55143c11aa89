//! The lists of the residence desk: temporary residents, households and guests.

use banyan_wire::v1::command::Kind;
use banyan_wire::v1::outcome::Result as Verdict;
use banyan_wire::v1::{
    AmendStay, FindPersonsRequest, GetPersonsRequest, GetResidenceRequest, NotifyStay, Passport,
    RegisterStay, ScanPersonsRequest, ScanPersonsResponse, StayFilter, StayGuest, SubmitRequest,
    UnitChange,
};

use super::cluster::TestCluster;
use super::many::{accepted_pins, asking};
use super::people::{self, HA_NOI, NGHE_AN, date, place};
use super::residence::{household, residence};
use super::units::reform;

async fn pages(cluster: &TestCluster, mut request: ScanPersonsRequest) -> Vec<ScanPersonsResponse> {
    let (mut centre, mut pages) = (cluster.centre(0).await, Vec::new());
    loop {
        let page = centre.scan_persons(request).await.unwrap().into_inner();
        request = ScanPersonsRequest {
            cursor: page.cursor.clone(),
            ..ScanPersonsRequest::default()
        };
        pages.push(page);
        if request.cursor.is_empty() {
            return pages;
        }
        assert!(pages.len() < 10, "the scan does not advance");
    }
}

fn pins_of(page: &ScanPersonsResponse) -> Vec<String> {
    page.persons.iter().map(|it| it.pin.clone()).collect()
}

#[test]
fn the_register_lists_the_stays_of_a_day_and_only_names_a_lapsed_tenant() {
    let cluster = TestCluster::start(1);
    cluster.run(async {
        let mut centre = cluster.centre(0).await;
        let forms = (1..=3).map(|number| people::register(number, NGHE_AN));
        let pins = accepted_pins(&mut centre, 1, forms).await;
        let months = [(1, 6), (1, 12), (9, 12)].into_iter().zip(&pins).zip(4..);
        let stays = months.map(|(((first, last), pin), number)| {
            let stay = RegisterStay {
                pin: pin.clone(),
                place: Some(place(HA_NOI)),
                from: Some(date(2024, first, 1)),
                until: Some(date(2024, last, 30)),
                ..RegisterStay::default()
            };
            residence(number, Kind::RegisterStay(Box::new(stay)))
        });
        accepted_pins(&mut centre, 4, stays).await;

        let office = cluster.pki.registrar("registrar@ha-noi", HA_NOI);
        let mut office = cluster.registry(0, office).await;
        let register = |stays_on, filter: StayFilter| ScanPersonsRequest {
            unit: HA_NOI.to_owned(),
            only: "temporary".to_owned(),
            stays_on,
            stays: filter.into(),
            ..ScanPersonsRequest::default()
        };
        let (june, july) = (Some(date(2024, 6, 15)), Some(date(2024, 7, 1)));
        for (day, filter, listed) in [
            (june, StayFilter::Unspecified, 0..2),
            (june, StayFilter::Ending, 0..1),
            (june, StayFilter::Coming, 2..3),
            (june, StayFilter::Lapsed, 0..0),
            (july, StayFilter::Unspecified, 1..2),
            (july, StayFilter::Lapsed, 0..1),
            (None, StayFilter::Unspecified, 0..0),
        ] {
            let page = office.scan_persons(register(day, filter)).await.unwrap();
            assert_eq!(pins_of(page.get_ref()), pins[listed].to_vec(), "{filter:?}");
        }

        let lapsed = register(None, StayFilter::Lapsed);
        let lapsed = office.scan_persons(lapsed).await.unwrap().into_inner();
        assert_eq!(pins_of(&lapsed), pins);
        let data = lapsed.persons[0].data.as_ref().unwrap();
        assert!(data.name.is_some() && data.permanent_residence.is_none());
        assert_eq!(lapsed.stays[0].place.as_ref().unwrap().province, HA_NOI);
        assert_eq!(lapsed.stays[0].until, Some(date(2024, 6, 30)));

        // For a renewal, the office reads that one stay, and nothing else of the residence.
        let asked = |lapsed_stay| GetResidenceRequest {
            pin: pins[0].clone(),
            lapsed_stay,
            ..GetResidenceRequest::default()
        };
        office.get_residence(asked(false)).await.unwrap_err();
        let found = office.get_residence(asked(true)).await.unwrap();
        let found = found.into_inner().residence.unwrap();
        assert_eq!(found.temporary.as_ref(), lapsed.stays.first());
        assert!(found.permanent.is_none() && found.current.is_none() && found.stays.is_empty());
        let stranger = cluster.pki.registrar("registrar@ha-tinh", "42");
        let mut stranger = cluster.registry(0, stranger).await;
        stranger.get_residence(asked(true)).await.unwrap_err();

        // The tenant lives at home again, which the office of the stay does not learn.
        for (mut client, province) in [(centre, Some(NGHE_AN)), (office, None)] {
            let request = GetPersonsRequest {
                inferred: true,
                ..asking(&pins)
            };
            let found = client.get_persons(request).await.unwrap().into_inner();
            let tenant = found.answers[0].person.as_ref().unwrap();
            assert_eq!(tenant.known_address().map(|it| &*it.province), province);

            let search = FindPersonsRequest {
                pin: pins[0].clone(),
                ..FindPersonsRequest::default()
            };
            let found = client.find_persons(search).await.unwrap().into_inner();
            assert_eq!(found.persons[0].current_address, tenant.current_address);
        }
    });
}

#[test]
fn pages_hold_whole_households_of_two_merged_wards_in_order() {
    let cluster = TestCluster::start(1);
    cluster.run(async {
        let mut centre = cluster.centre(0).await;
        let forms = (1..=8).map(|number| people::register(number, NGHE_AN));
        let pins = accepted_pins(&mut centre, 1, forms).await;
        let (kept, merged) = ("16663", "16666");
        let homes = [(kept, "1"), (merged, "1"), (merged, "2"), (kept, "3")];
        let homes = homes.into_iter().zip(pins.chunks(2)).zip(9..);
        let households = homes.map(|(((ward, number), members), form)| {
            let mut kind = household(&members[0], &members[1]);
            if let Kind::RegisterHousehold(it) = &mut kind {
                number.clone_into(&mut it.number);
                ward.clone_into(&mut it.place.as_mut().unwrap().ward);
            }
            residence(form, kind)
        });
        accepted_pins(&mut centre, 9, households).await;
        let merger = reform(UnitChange {
            unit: kept.to_owned(),
            heir_of: vec![kept.to_owned(), merged.to_owned()],
            ..UnitChange::default()
        });
        accepted_pins(&mut centre, 13, [merger]).await;

        for (page_size, persons) in [(3, 2), (5, 4)] {
            let request = ScanPersonsRequest {
                unit: kept.to_owned(),
                page_size,
                ..ScanPersonsRequest::default()
            };
            let pages = pages(&cluster, request).await;
            let listed = Vec::from_iter(pages.iter().map(pins_of));
            assert_eq!(
                listed,
                Vec::from_iter(pins.chunks(persons).map(<[_]>::to_vec))
            );
        }

        // Either code finds a number in the whole ward, but a former office reads only its part.
        let numbered = |unit: &str| ScanPersonsRequest {
            unit: unit.to_owned(),
            household: "1".to_owned(),
            ..ScanPersonsRequest::default()
        };
        for unit in [kept, merged] {
            let page = centre.scan_persons(numbered(unit)).await.unwrap();
            assert_eq!(pins_of(page.get_ref()), pins[..4].to_vec(), "{unit}");
        }
        let office = cluster.pki.registrar("registrar@former-ward", merged);
        let mut office = cluster.registry(0, office).await;
        let page = office.scan_persons(numbered(merged)).await.unwrap();
        assert_eq!(pins_of(page.get_ref()), pins[2..4].to_vec());
    });
}

#[test]
fn guests_with_passports_follow_the_others_once_each_across_pages() {
    let cluster = TestCluster::start(1);
    cluster.run(async {
        let mut centre = cluster.centre(0).await;
        let pins = accepted_pins(&mut centre, 1, [people::register(1, NGHE_AN)]).await;
        let numbers = ["P1", "P2", "P3", "P4"];
        let mut guests = Vec::from_iter(numbers.map(|number| StayGuest {
            pin: String::new(),
            passport: Some(Passport {
                number: number.to_owned(),
                country: "LA".to_owned(),
                name: people::MARKER.to_owned(),
                birth_date: None,
            }),
        }));
        guests.push(StayGuest {
            pin: pins[0].clone(),
            passport: None,
        });
        let notice = Kind::NotifyStay(Box::new(NotifyStay {
            guests,
            place: Some(place(HA_NOI)),
            // Noon on 1 March 2024.
            arrived_ms: 1_709_269_200_000,
            until: Some(date(2024, 3, 3)),
            reason: "a tour".to_owned(),
            ..NotifyStay::default()
        }));
        accepted_pins(&mut centre, 2, [residence(2, notice)]).await;

        for page_size in [1, 2, 5] {
            let request = ScanPersonsRequest {
                unit: HA_NOI.to_owned(),
                only: "short_stays".to_owned(),
                stays_from: Some(date(2024, 3, 2)),
                stays_until: Some(date(2024, 3, 2)),
                page_size,
                ..ScanPersonsRequest::default()
            };
            let mut listed = Vec::new();
            for page in pages(&cluster, request).await {
                assert!(page.persons.len() + page.visitors.len() <= page_size as usize);
                listed.extend(pins_of(&page));
                let visitors = page.visitors.into_iter();
                listed.extend(visitors.map(|it| it.passport.unwrap().number));
            }
            assert_eq!(listed[0], pins[0]);
            assert_eq!(listed[1..], numbers);
        }

        // Only a number names such a stay, so a dry run says whose it is.
        let withdrawal = Kind::AmendStay(Box::new(AmendStay {
            stay: 1,
            withdrawn: true,
            reason: "did not come".to_owned(),
            ..AmendStay::default()
        }));
        let request = SubmitRequest {
            dry_run: true,
            ..people::submission(3, residence(3, withdrawal))
        };
        let answer = centre.submit(request).await.unwrap().into_inner();
        let Some(Verdict::Accepted(accepted)) = answer.outcome.unwrap().result else {
            panic!("the dry run was refused")
        };
        let visitor = accepted.effects.unwrap().visitor.unwrap();
        assert_eq!(visitor.passport.unwrap().number, numbers[0]);
    });
}
