//! Who lives where: lists by unit and household, and counts that are exact at every position.

use banyan_wire::errors::{self, Code};
use banyan_wire::v1::command::Kind;
use banyan_wire::v1::registry_client::RegistryClient;
use banyan_wire::v1::{
    Command, CountResidentsRequest, CountResidentsResponse, Household, Relation, ScanPersonsRequest,
};
use tonic::transport::Channel;

use super::cluster::TestCluster;
use super::many::accepted_pins;
use super::people::{self, HA_NOI, NGHE_AN};

/// Vinh, and a ward of it: where `people` lets those of Nghệ An live.
const DISTRICT: &str = "412";
const WARD: &str = "16663";

fn of(unit: &str, household: &str) -> ScanPersonsRequest {
    ScanPersonsRequest {
        unit: unit.to_owned(),
        household: household.to_owned(),
        page_size: 2,
        ..ScanPersonsRequest::default()
    }
}

/// The numbers on all pages.
async fn listed(registry: &mut RegistryClient<Channel>, first: ScanPersonsRequest) -> Vec<String> {
    let mut pins = Vec::new();
    let mut request = first;
    loop {
        let page = registry.scan_persons(request).await.unwrap().into_inner();
        pins.extend(page.persons.into_iter().map(|one| one.pin));
        if page.cursor.is_empty() {
            return pins;
        }
        request = ScanPersonsRequest {
            cursor: page.cursor,
            ..ScanPersonsRequest::default()
        };
    }
}

async fn counted(registry: &mut RegistryClient<Channel>, unit: &str) -> CountResidentsResponse {
    let request = CountResidentsRequest {
        unit: unit.to_owned(),
        ..CountResidentsRequest::default()
    };
    registry
        .count_residents(request)
        .await
        .unwrap()
        .into_inner()
}

/// All, those in this part, and those in no part.
fn told(counts: &CountResidentsResponse, part: &str) -> (u64, u64, u64) {
    let part = counts.parts.iter().find(|one| one.unit == part);
    let part = part.map_or(0, |part| part.residents);
    (counts.residents, part, counts.in_no_part)
}

fn in_household(number: u64, household: &str) -> Command {
    let mut command = people::register(number, NGHE_AN);
    if let Some(Kind::RegisterPerson(form)) = &mut command.kind {
        form.data.as_mut().unwrap().household = Some(Household {
            number: household.to_owned(),
            relation: Relation::Head as i32,
            ..Household::default()
        });
    }
    command
}

#[test]
fn persons_are_found_and_counted_where_they_live() {
    let cluster = TestCluster::start(1);
    cluster.run(async {
        let mut centre = cluster.centre(0).await;
        let mut here = accepted_pins(
            &mut centre,
            1,
            (1..=5).map(|number| in_household(number, "HK-7")),
        )
        .await;
        let other = accepted_pins(&mut centre, 10, [in_household(10, "HK-8")]).await;
        accepted_pins(&mut centre, 20, [people::register(20, HA_NOI)]).await;
        let mut vague = people::register(21, HA_NOI);
        if let Some(Kind::RegisterPerson(form)) = &mut vague.kind {
            // Only the province is known of the home.
            let home = form
                .data
                .as_mut()
                .unwrap()
                .permanent_residence
                .as_mut()
                .unwrap();
            home.district.clear();
            home.ward.clear();
        }
        accepted_pins(&mut centre, 21, [vague]).await;

        let mut all = [here.clone(), other.clone()].concat();
        all.sort();
        for unit in [NGHE_AN, DISTRICT, WARD] {
            let mut found = listed(&mut centre, of(unit, "")).await;
            found.sort();
            assert_eq!(found, all, "{unit}");
            assert_eq!(listed(&mut centre, of(unit, "HK-8")).await, other, "{unit}");
        }
        assert_eq!(listed(&mut centre, of(WARD, "hk08")).await, other);
        assert_eq!(listed(&mut centre, of(WARD, "#6")).await, other);
        assert_eq!(listed(&mut centre, of(WARD, "")).await.last(), other.last());
        assert!(listed(&mut centre, of(NGHE_AN, "HK-9")).await.is_empty());
        assert!(listed(&mut centre, of("00004", "")).await.is_empty());

        let country = counted(&mut centre, "").await;
        assert_eq!(country.parts.len(), 63);
        assert_eq!(told(&country, NGHE_AN), (8, 6, 0));
        assert_eq!(told(&counted(&mut centre, HA_NOI).await, "001"), (2, 1, 1));
        assert_eq!(told(&counted(&mut centre, DISTRICT).await, WARD), (6, 6, 0));
        assert_eq!(told(&counted(&mut centre, WARD).await, ""), (6, 0, 6));

        // One moves to the capital, one dies.
        let (moves, dies) = (here.remove(0), here.remove(0));
        let mut moved = people::person(1, NGHE_AN);
        moved.permanent_residence = Some(people::place(HA_NOI));
        // Version 2 has flagged the second head.
        accepted_pins(&mut centre, 30, [people::correct(30, &moves, 2, moved)]).await;
        accepted_pins(&mut centre, 31, [people::death(31, &dies)]).await;
        here.sort();
        let mut left = listed(&mut centre, of(WARD, "HK-7")).await;
        left.sort();
        assert_eq!(left, here);
        let country = counted(&mut centre, "").await;
        assert_eq!(told(&country, NGHE_AN), (7, 4, 0));
        assert_eq!(told(&country, HA_NOI), (7, 3, 0));
    });
}

#[test]
fn a_ward_that_is_gone_is_found_in_its_province_and_by_its_code() {
    let cluster = TestCluster::start(1);
    cluster.run(async {
        let mut centre = cluster.centre(0).await;
        let mut former = people::register(1, NGHE_AN);
        if let Some(Kind::RegisterPerson(form)) = &mut former.kind {
            let data = form.data.as_mut().unwrap();
            data.permanent_residence.as_mut().unwrap().ward = "99998".to_owned();
        }
        let here = accepted_pins(&mut centre, 1, [former]).await;
        let vinh = cluster.pki.registrar("registrar@vinh", DISTRICT);
        let mut vinh = cluster.registry(0, vinh).await;
        assert_eq!(listed(&mut vinh, of(DISTRICT, "")).await, here);
        for unit in [NGHE_AN, "99998"] {
            assert_eq!(listed(&mut centre, of(unit, "")).await, here, "{unit}");
        }
        assert_eq!(told(&counted(&mut centre, "").await, NGHE_AN), (1, 1, 0));
        assert_eq!(
            told(&counted(&mut centre, NGHE_AN).await, DISTRICT),
            (1, 1, 0)
        );
        assert_eq!(told(&counted(&mut centre, DISTRICT).await, WARD), (1, 0, 1));
    });
}

#[test]
fn registrars_list_their_own_units_and_count_everywhere() {
    let cluster = TestCluster::start(1);
    cluster.run(async {
        let mut centre = cluster.centre(0).await;
        let here = accepted_pins(&mut centre, 1, [people::register(1, NGHE_AN)]).await;
        let vinh = cluster.pki.registrar("registrar@vinh", DISTRICT);
        let mut vinh = cluster.registry(0, vinh).await;
        for unit in [DISTRICT, WARD] {
            assert_eq!(listed(&mut vinh, of(unit, "")).await, here);
        }
        for unit in [NGHE_AN, HA_NOI, "001"] {
            let refused = vinh.scan_persons(of(unit, "")).await.unwrap_err();
            let detail = errors::from_status(&refused).unwrap();
            assert_eq!(detail.known_code(), Some(Code::NotAuthorised), "{unit}");
        }
        let country = counted(&mut vinh, "").await;
        assert_eq!((country.residents, country.rounded_to), (0, 10));
        assert_eq!(counted(&mut vinh, DISTRICT).await.residents, 1);
        let mut operator = cluster.registry(0, cluster.pki.operator()).await;
        operator
            .count_residents(CountResidentsRequest::default())
            .await
            .unwrap_err();

        // All that is wrong is told at once.
        let both = ScanPersonsRequest {
            province: NGHE_AN.to_owned(),
            ..of("4", "")
        };
        for (request, fields) in [
            (both, vec!["unit", "unit"]),
            (of("", "HK-7"), vec!["household"]),
            (of(WARD, " "), vec!["household"]),
        ] {
            let refused = centre.scan_persons(request).await.unwrap_err();
            let faults = errors::from_status(&refused).unwrap().faults;
            let named: Vec<&str> = faults.iter().map(|one| one.field.as_str()).collect();
            assert_eq!(named, fields);
        }
    });
}
