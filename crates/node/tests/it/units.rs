//! Administrative units that change: what they have become, who acts for them, and by which decision.

use banyan_wire::errors::{self, Code};
use banyan_wire::v1::command::Kind;
use banyan_wire::v1::outcome::Result as Verdict;
use banyan_wire::v1::{
    Command, CountResidentsRequest, DocumentKind, GetUnitsRequest, LegalBasis, ListReformsRequest,
    ReformUnits, ScanPersonsRequest, SubmitRequest, UnitChange, WrittenPlace,
};

use super::cluster::TestCluster;
use super::many::accepted_pins;
use super::people::{self, HA_NOI, NGHE_AN};

pub(crate) fn reform(change: UnitChange) -> Command {
    let reform = ReformUnits {
        since: Some(people::date(2025, 7, 1)),
        units: vec![change],
        ended: Vec::new(),
        countries: Vec::new(),
    };
    let document = (DocumentKind::AuthorityDecision, "202/2025/QH15".to_owned());
    let kind = Kind::ReformUnits(Box::new(reform));
    people::undated("G01.001", LegalBasis::LocalGovernment, document, kind)
}

/// Nghệ An becomes a part of Hà Nội.
fn merger() -> Command {
    reform(UnitChange {
        unit: HA_NOI.to_owned(),
        heir_of: vec![HA_NOI.to_owned(), NGHE_AN.to_owned()],
        ..UnitChange::default()
    })
}

#[test]
fn two_provinces_become_one_and_their_people_are_found_in_it() {
    let cluster = TestCluster::start(1);
    cluster.run(async {
        let mut centre = cluster.centre(0).await;
        let here = accepted_pins(&mut centre, 1, [people::register(1, NGHE_AN)]).await;
        let hanoi = cluster.pki.registrar("registrar@ha-noi", HA_NOI);
        let mut hanoi = cluster.registry(0, hanoi).await;
        let of_nghe_an = || ScanPersonsRequest {
            unit: NGHE_AN.to_owned(),
            ..ScanPersonsRequest::default()
        };
        hanoi.scan_persons(of_nghe_an()).await.unwrap_err();

        let refused = hanoi.submit(people::submission(2, merger())).await;
        let detail = errors::from_status(&refused.unwrap_err()).unwrap();
        assert_eq!(detail.known_code(), Some(Code::NotAuthorised));
        let decided = centre.submit(people::submission(3, merger())).await;
        let outcome = decided.unwrap().into_inner().outcome.unwrap();
        let Some(Verdict::Accepted(accepted)) = outcome.result else {
            panic!("the merger was refused")
        };
        assert_eq!((accepted.reform, accepted.pin.as_str()), (1, ""));

        let listed = hanoi.scan_persons(of_nghe_an()).await.unwrap().into_inner();
        let pins: Vec<String> = listed.persons.into_iter().map(|one| one.pin).collect();
        assert_eq!(pins, here, "the number stays");
        let counted = centre.count_residents(CountResidentsRequest {
            unit: HA_NOI.to_owned(),
            ..CountResidentsRequest::default()
        });
        assert_eq!(counted.await.unwrap().into_inner().residents, 1);

        let asked = GetUnitsRequest {
            units: vec![NGHE_AN.to_owned(), "03".to_owned(), HA_NOI.to_owned()],
            places: vec![WrittenPlace {
                place: Some(people::place(NGHE_AN)),
                written: None,
            }],
            ..GetUnitsRequest::default()
        };
        let told = hanoi.get_units(asked.clone()).await.unwrap().into_inner();
        let units: Vec<[&str; 2]> = told
            .units
            .iter()
            .map(|unit| [unit.name.as_str(), unit.today.as_str()])
            .collect();
        assert_eq!(units, [["Nghệ An", HA_NOI], ["Hà Nội", HA_NOI]]);
        let written = told.places[0].written.first().unwrap();
        let today = told.places[0].today.first().unwrap();
        assert_eq!([&written.unit, &today.unit], [NGHE_AN, HA_NOI]);
        let before = GetUnitsRequest {
            on: Some(people::date(2025, 6, 30)),
            ..asked
        };
        let told = hanoi.get_units(before).await.unwrap().into_inner();
        assert_eq!(told.units[0].today, NGHE_AN);

        let reforms = hanoi.list_reforms(ListReformsRequest::default()).await;
        let reforms = reforms.unwrap().into_inner().reforms;
        let paper = reforms[0].provenance.as_ref().unwrap().document.as_ref();
        assert_eq!((reforms.len(), reforms[0].number), (1, 1));
        assert_eq!(paper.unwrap().number, "202/2025/QH15");
    });
}

#[test]
fn a_dry_run_names_the_old_units_counts_their_residents_and_finds_a_taken_name() {
    let cluster = TestCluster::start(1);
    cluster.run(async {
        let mut centre = cluster.centre(0).await;
        let forms = [people::register(1, NGHE_AN), people::register(2, HA_NOI)];
        accepted_pins(&mut centre, 1, forms).await;
        let mut effects_of = async |command| {
            let request = SubmitRequest {
                dry_run: true,
                ..people::submission(3, command)
            };
            let answer = centre.submit(request).await.unwrap().into_inner();
            let Some(Verdict::Accepted(accepted)) = answer.outcome.unwrap().result else {
                panic!("the dry run was refused")
            };
            accepted.effects.unwrap()
        };

        let merged = effects_of(merger()).await;
        assert_eq!((merged.units.len(), merged.residents), (2, 2));
        let ended = merged
            .units
            .iter()
            .find(|it| it.before != it.after)
            .unwrap();
        let before = ended.before.as_ref().unwrap();
        assert_eq!([&before.unit, &before.name], [NGHE_AN, "Nghệ An"]);
        assert_eq!(ended.residents, 1);
        assert!(merged.units.iter().all(|it| it.namesakes.is_empty()));

        // Phúc Xá (00001) is a ward of Hà Nội, like 00004 and unlike 16663.
        for (ward, namesakes) in [("00004", vec!["00001"]), ("16663", Vec::new())] {
            let renamed = effects_of(reform(UnitChange {
                unit: ward.to_owned(),
                name: "Phường Phúc Xá".to_owned(),
                heir_of: vec![ward.to_owned()],
                ..UnitChange::default()
            }))
            .await;
            let found = renamed.units[0].namesakes.iter().map(|it| it.unit.as_str());
            assert_eq!(Vec::from_iter(found), namesakes);
        }
    });
}

#[test]
fn what_is_wrong_with_a_reform_or_a_question_is_told_unit_by_unit() {
    let cluster = TestCluster::start(1);
    cluster.run(async {
        let mut centre = cluster.centre(0).await;
        let wrong = reform(UnitChange {
            unit: "97".to_owned(),
            heir_of: vec!["03".to_owned()],
            ..UnitChange::default()
        });
        let decided = centre.submit(people::submission(1, wrong)).await;
        let Some(Verdict::Rejected(rejected)) =
            decided.unwrap().into_inner().outcome.unwrap().result
        else {
            panic!("it was accepted")
        };
        let faults = rejected.faults.iter();
        let faults: Vec<&str> = faults.map(|fault| fault.field.as_str()).collect();
        assert_eq!(rejected.name, "REFORM_REFUSED");
        assert_eq!(faults, ["unit 03", "unit 97"]);

        let many = GetUnitsRequest {
            units: vec![String::new(); 2_000],
            ..GetUnitsRequest::default()
        };
        centre.get_units(many).await.unwrap_err();
        let parts = GetUnitsRequest {
            units: vec![NGHE_AN.to_owned(), HA_NOI.to_owned()],
            parts: true,
            ..GetUnitsRequest::default()
        };
        let refused = centre.get_units(parts).await.unwrap_err();
        let faults = errors::from_status(&refused).unwrap().faults;
        assert_eq!(faults[0].field, "units");
        let mut operator = cluster.registry(0, cluster.pki.operator()).await;
        operator
            .get_units(GetUnitsRequest::default())
            .await
            .unwrap_err();
    });
}
