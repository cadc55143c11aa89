//! The command line, the API and the console give the same figures, and a planner no exact ones.

use serde_json::{Value, json};

use crate::desk::Nodes;
use crate::http::{client, send, with_json};

const BOUNDARIES: &str = r#"{"features": [{"properties": {"code": "40"},
    "geometry": {"type": "Polygon", "coordinates": [[[105,19], [106,19], [106,20]]]}}]}"#;

/// 44 residents of a ward in Nghệ An, 11 of them women, and 3 of Hà Nội.
fn forms() -> String {
    let header = "form_number,office,family_name,given_name,birth_date,sex,\
        birth_registration_province,permanent_province,permanent_ward\n";
    (0..47).fold(header.to_owned(), |text, at| {
        let sex = if at < 11 { "female" } else { "male" };
        let home = if at < 44 { "40,16681" } else { "01,00004" };
        format!(
            "{text}P-{at},C06,Lê,An,{}-03-09,{sex},40,{home}\n",
            1978 + at
        )
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_front_end_gives_the_figures_that_the_role_may_see() {
    let (cluster, desk) = Nodes::VoterAndProvince
        .start_with(|cluster| {
            let config = cluster
                .layout()
                .node_config(cluster.topology().first_voter().unwrap().name());
            std::fs::write(config.with_file_name("map.json"), BOUNDARIES).unwrap();
            let text = std::fs::read_to_string(&config).unwrap();
            std::fs::write(config, text + "\n[console]\nboundaries = \"map.json\"\n").unwrap();
        })
        .await;
    let node = cluster.topology().first_voter().unwrap();
    let banyan = |who: &str, command: &str| desk.types(&format!("banyan --as {who} {command}"));
    let stats = |who: &str, options: &str| {
        banyan(
            who,
            &format!(
                "stats {options} --consistency linearizable --node {}",
                node.name()
            ),
        )
    };
    let url = |path: &str| format!("https://{}:{}/{path}", node.host(), node.ports().http);
    let fetch = |request| {
        let (status, _, body) = send(request);
        assert_eq!(status, 200, "{body}");
        body
    };
    let get = |who: &str, path: &str| fetch(client(&desk, who).get(url(path)));
    let (centre, planner) = ("centre@central", "planner@central");
    std::fs::write(desk.folder.join("forms.csv"), forms()).unwrap();
    banyan(centre, "import forms.csv").ends_with(0);
    banyan(
        centre,
        "unit rename 01 '=1,<b>' --since 2025-07-01 --office C06 --document 1",
    )
    .ends_with(0);

    for (who, expected, row) in [
        (centre, json!([47, 327.3, 1, 3]), "\n01,\"'=1,<b>\",3,3,0,"),
        (
            planner,
            json!([40, 300.0, null, null]),
            "\n01,\"'=1,<b>\",,,,",
        ),
    ] {
        let mut shown = stats(who, "--year 2024 --json")
            .ends_with(0)
            .answer("stats");
        let (total, ha_noi) = (&shown["total"], &shown["parts"][0]);
        assert_eq!(
            json!([
                total["population"],
                total["sex_ratio"],
                total["births"],
                ha_noi["population"]
            ]),
            expected
        );
        let call = client(&desk, who).post(url("api/v1/statistics"));
        let served: Value = fetch(with_json(call, &json!({"year": 2024})))
            .parse()
            .unwrap();
        shown["as_of"] = served["as_of"].clone();
        assert_eq!(shown, served);
        let csv = stats(who, "--year 2024 --csv").ends_with(0).out;
        assert!(csv.contains(row), "{csv}");
        assert_eq!(
            get(who, "console/map/csv/units?year=2024"),
            format!("\u{feff}{csv}")
        );
    }
    let page = get(planner, "console/map?lang=en");
    assert!(
        page.contains("Nghệ An: 40</title>") && page.contains("no boundary for: =1,&lt;b&gt;,")
    );

    for (unit, population) in [("16681", json!(44)), ("01", Value::Null), ("", json!(40))] {
        let shown = banyan(
            "registrar@nghe-an",
            &format!("stats {unit} --consistency linearizable --json"),
        );
        assert_eq!(
            shown.ends_with(0).answer("stats")["total"]["population"],
            population
        );
    }
    for exact in ["unit count", "quality report", "card stats"] {
        banyan(planner, exact).ends_with(7);
    }
    for (options, cause) in [
        ("98", "no unit has the code 98"),
        ("--year 2019", "must be 2020 to"),
    ] {
        let failure = stats(planner, &format!("{options} --json")).failure();
        assert!(failure.to_string().contains(cause), "{failure}");
    }
    drop(cluster);
    std::fs::remove_dir_all(&desk.folder).unwrap();
}
