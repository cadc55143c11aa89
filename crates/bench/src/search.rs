//! `banyan-bench search`: how the latency of name search and console pages grows with the registry.

use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::Instant;

use anyhow::{Context as _, ensure};
use banyan_client::Client;
use banyan_domain::fold;
use banyan_drill::load::population;
use banyan_wire::v1;
use clap::Args;
use serde_json::json;

use crate::folder::Data;
use crate::results::write_json;
use crate::scale::beginning;
use crate::systems::banyan::learner_site;

const KINDS: [&str; 4] = [
    "name_and_date",
    "name_and_year",
    "given_name_and_year",
    "name_only",
];

#[derive(Args)]
pub(crate) struct Search {
    /// Folder for the clusters and for search.json
    #[arg(long, value_name = "FOLDER", default_value = "target/bench")]
    out: PathBuf,
    /// Persons in the smaller registry; the other has ten times as many
    #[arg(long, value_name = "COUNT", default_value_t = 100_000)]
    persons: u64,
    /// Searches of each kind per registry; each page is fetched a tenth as often
    #[arg(long, value_name = "COUNT", default_value = "2000")]
    queries: NonZeroUsize,
}

/// Runs both clusters at once and alternates between them, so that noise affects both alike.
pub(crate) async fn run(arguments: &Search) -> anyhow::Result<()> {
    let data = Data::create(arguments.out.join("search"))?;
    let sizes = [arguments.persons, 10 * arguments.persons];
    let mut registries = Vec::new();
    for size in sizes {
        let folder = data.path().join(size.to_string());
        let banyan = beginning::with(&folder, size, 1, |file| {
            Ok(population::write(file, size, 1).map(drop)?)
        })
        .await?;
        let voter = banyan
            .cluster
            .topology()
            .first_voter()
            .context("no voter")?;
        let client = banyan
            .cluster
            .client_through(&format!("registrar@{}", learner_site(0)), &[voter])?;
        registries.push((residents(&client).await?, client, banyan));
    }
    let queries = arguments.queries.get();
    let mut report = json!({ "persons": sizes });
    for kind in KINDS {
        let mut micros = [Vec::new(), Vec::new()];
        for at in 0..queries {
            for ((residents, client, _), micros) in registries.iter().zip(&mut micros) {
                let request = query(kind, &residents[at * residents.len() / queries]);
                let start = Instant::now();
                let found = client.find_persons(None, request).await?.answer;
                micros.push(start.elapsed().as_micros());
                ensure!(
                    !found.persons.is_empty(),
                    "{kind}: a resident was not found"
                );
            }
        }
        let [p50, p99] = [50, 99].map(|rank| {
            micros
                .each_mut()
                .map(|all| *all.select_nth_unstable(queries * rank / 100).1)
        });
        report[kind] =
            json!({ "p50_us": p50, "p99_us": p99, "p99_ratio": p99[1] as f64 / p99[0] as f64 });
    }
    let clusters = [0, 1].map(|at| &registries[at].2.cluster);
    report["pages"] = crate::pages::measure(clusters, sizes, queries.div_ceil(10) as u64).await?;
    write_json(&arguments.out.join("search.json"), &report)
}

/// The residents of Hà Nội, the registrar's area.
async fn residents(client: &Client) -> anyhow::Result<Vec<(v1::PersonName, v1::Date)>> {
    let mut scan = client.scan_persons(
        None,
        v1::ScanPersonsRequest {
            unit: "01".into(),
            page_size: 1_000,
            ..Default::default()
        },
    );
    let mut residents = Vec::new();
    while let Some(page) = scan.next().await? {
        let records = page
            .answer
            .persons
            .into_iter()
            .filter_map(|person| person.data);
        residents.extend(records.filter_map(|data| data.name.zip(data.birth_date)));
    }
    ensure!(!residents.is_empty(), "the registry is too small");
    Ok(residents)
}

/// Names are typed without diacritics, so a scan cannot stop early at exact matches.
pub(crate) fn query(
    kind: &str,
    (name, born): &(v1::PersonName, v1::Date),
) -> v1::FindPersonsRequest {
    let mut typed = v1::PersonName {
        given: fold(&name.given),
        ..Default::default()
    };
    if kind != "given_name_and_year" {
        (typed.family, typed.middle) = (fold(&name.family), fold(&name.middle));
    }
    let birth_date = match kind {
        "name_and_date" => Some(*born),
        "name_only" => None,
        _ => Some(v1::Date {
            month: 0,
            day: 0,
            ..*born
        }),
    };
    v1::FindPersonsRequest {
        name: Some(typed),
        birth_date,
        approximate: true,
        ..Default::default()
    }
}
