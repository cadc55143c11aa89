//! `banyan-bench report`: updates the tables in `docs/internals/performance.md` and the README from
//! `peers.json`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::ensure;
use clap::Args;

use crate::figures::Figures;
use crate::markdown::{self, number, table};
use crate::ratios::{KEYS, Key, median};
use crate::results::Results;
use crate::rows::{Product, Row, System};

/// What to write.
#[derive(Args)]
pub(crate) struct Report {
    /// Results of `banyan-bench peers`
    #[arg(long, value_name = "FILE")]
    from: PathBuf,
    /// The page whose tables are replaced
    #[arg(
        long,
        value_name = "FILE",
        default_value = "docs/internals/performance.md"
    )]
    page: PathBuf,
    /// Directory for the updated page
    #[arg(long, value_name = "FOLDER")]
    to: PathBuf,
    /// Also replace the table in this README
    #[arg(long, value_name = "FILE")]
    readme: Option<PathBuf>,
    /// Accept the results of a smoke test, and say so on the page
    #[arg(long)]
    draft: bool,
}

/// Writes the page.
///
/// # Errors
/// Fails on the results of a smoke test without `--draft`, or on an I/O error.
pub(crate) fn run(arguments: &Report) -> anyhow::Result<()> {
    let results = Results::read(&arguments.from)?;
    ensure!(
        !results.quick || arguments.draft,
        "these results are from a smoke test; pass --draft to use them"
    );
    let goals = KEYS
        .iter()
        .filter(|key| key.goal.is_some())
        .map(|key| ratio(key, &results));
    let province = results
        .settings
        .get("province")
        .map(|text| format!("Provincial reads: {text}."));
    let mut blocks = vec![
        ("conditions", conditions(&results)),
        ("province", province.unwrap_or_default()),
        (
            "goals",
            table("Measure | Result | Range | Runs | Goal", goals),
        ),
    ];
    blocks.extend(figures(&results));
    markdown::update(&arguments.page, &arguments.to, &blocks)?;
    arguments.readme.as_ref().map_or(Ok(()), |readme| {
        let folder = readme.parent().unwrap_or(Path::new("."));
        markdown::update(readme, folder, &[("headline", headline(&results))])
    })
}

/// The README's table. Each row names the systems that stand for Banyan and PostgreSQL.
fn headline(results: &Results) -> String {
    type Measure = fn(&Figures) -> Option<f64>;
    let rate: Measure = |figures| Some(figures.per_second);
    let latency: Measure = |figures| Some(figures.p50_us as f64 / 1e3);
    let pause: Measure = |figures| figures.stop_ms;
    let plain = [System::Banyan, System::Postgres];
    #[rustfmt::skip]
    let rows = [
        ("Registrations per second, 256 clients", Row::RegistryWrites256, rate, plain),
        ("One client's registration, median ms", Row::RegistryWrite1, latency, plain),
        ("Reads per second, 64 clients", Row::LocalRead64, rate, plain),
        ("Streamed and logged reads per second", Row::LocalStreamRead, rate,
            [System::Banyan, System::PostgresLogged]),
        ("Failover, ms (Banyan's voters 20 ms apart)", Row::LeaderKill, pause,
            [System::BanyanWide, System::Postgres]),
    ];
    let rows = rows.map(|(title, row, measure, [banyan, postgres])| {
        let cells = [banyan, System::Etcd, postgres].map(|system| {
            let runs = results.runs.iter();
            let runs = runs.filter(|run| run.row == row && run.system == system);
            number(median(&Vec::from_iter(
                runs.filter_map(|run| measure(&run.figures)),
            )))
        });
        format!("{title} | {}", cells.join(" | "))
    });
    let table = table("Measure | Banyan | etcd | PostgreSQL", rows);
    format!("{table}\nBanyan: {}.", results.build)
}

fn conditions(results: &Results) -> String {
    let runs = results.runs.iter().map(|run| &run.figures);
    let stolen: Vec<_> = runs
        .filter_map(|run| Some(run.cpu_us?.stolen * run.per_second / 1e6))
        .collect();
    let version = |name: &str| results.versions.get(name).map_or("not run", String::as_str);
    format!(
        "- Banyan: {}{}\n- Compared with: etcd {}, PostgreSQL {}\n- Machine: {}\n- CPU steal: {} cores in the median run",
        results.build,
        if results.quick {
            " (**smoke test only**)"
        } else {
            ""
        },
        version("etcd"),
        version("postgresql"),
        results.machine,
        number(median(&stolen)),
    )
}

fn ratio(key: &Key, results: &Results) -> String {
    let spread = results.spreads.get(key.name);
    let cells = spread.map_or("not measured | – | 0".to_owned(), |spread| {
        let [result, least, greatest] = [spread.median, spread.least, spread.greatest]
            .map(Some)
            .map(number);
        format!("{result} | {least} to {greatest} | {}", spread.each.len())
    });
    match key.goal {
        Some(goal) => format!(
            "{} | {cells} | {}",
            key.title,
            goal.verdict(spread.map(|spread| spread.median))
        ),
        None => format!("{} | {cells}", key.title),
    }
}

/// Returns the tables of absolute figures, as medians over the alternations.
fn figures(results: &Results) -> [(&'static str, String); 3] {
    let mut groups: BTreeMap<(Row, System), Vec<&Figures>> = BTreeMap::new();
    // Comparisons with another build are not published.
    let runs = results.runs.iter();
    for run in runs.filter(|run| run.system.product() != Product::Baseline) {
        groups
            .entry((run.row, run.system))
            .or_default()
            .push(&run.figures);
    }
    let (mut throughput, mut stress, mut failover) = (Vec::new(), Vec::new(), Vec::new());
    let mut previous = None;
    for ((row, system), runs) in groups {
        let cell = |of: &dyn Fn(&Figures) -> Option<f64>| {
            number(median(
                &runs.iter().filter_map(|run| of(run)).collect::<Vec<_>>(),
            ))
        };
        let errors: u64 = runs.iter().map(|run| run.errors).sum();
        let common = format!(
            "{} | {} | {} | {} | {} | {errors}",
            if previous.replace(row) == Some(row) {
                ""
            } else {
                row.title()
            },
            system.title(),
            cell(&|run| Some(run.per_second)),
            cell(&|run| Some(run.p50_us as f64 / 1e3)),
            cell(&|run| Some(run.p99_us as f64 / 1e3)),
        );
        match row {
            Row::LeaderKill => failover.push(format!(
                "{} | {} | {errors}",
                system.title(),
                cell(&|run| run.stop_ms)
            )),
            Row::Overload
            | Row::TransferWrites
            | Row::LearnerWrites
            | Row::CompactionWrites
            | Row::SteadyWrites
            | Row::DelayedWrites => stress.push(common),
            _ => throughput.push(format!(
                "{common} | {} | {}",
                cell(&|run| Some(run.cpu_us?.of(system.product()))),
                cell(&|run| Some(run.cpu_us?.generator)),
            )),
        }
    }
    let header = "Workload | System | Per second | p50, ms | p99, ms | Errors";
    [
        (
            "throughput",
            table(
                &format!("{header} | Server CPU, µs | Client CPU, µs"),
                throughput,
            ),
        ),
        ("stress", table(header, stress)),
        (
            "failover",
            table("System | Failover time, ms | Errors", failover),
        ),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cpu::Cpu;
    use crate::results::Run;

    #[test]
    fn results_fill_the_published_page() {
        let run = |system, alternation, per_second| Run {
            row: Row::RegistryWrites256,
            system,
            alternation,
            figures: Figures {
                per_second,
                calls: 100,
                p50_us: 1500,
                p99_us: 4000,
                cpu_us: Some(Cpu {
                    generator: 20.0,
                    banyan: 1.0,
                    baseline: 3.0,
                    etcd: 300.0,
                    postgres: 2.0,
                    stolen: 1000.0,
                }),
                ..Figures::default()
            },
        };
        let mut results = Results {
            quick: true,
            runs: vec![
                run(System::Etcd, 1, 100.0),
                run(System::Banyan, 1, 120.0),
                run(System::Etcd, 2, 100.0),
                run(System::Banyan, 2, 160.0),
            ],
            ..Results::default()
        };
        results.settle(&BTreeMap::new());
        let folder = tempfile::tempdir().unwrap();
        let readme = folder.path().join("README.md");
        std::fs::copy(
            concat!(env!("CARGO_MANIFEST_DIR"), "/../../README.md"),
            &readme,
        )
        .unwrap();
        let mut arguments = Report {
            readme: Some(readme.clone()),
            from: folder.path().join("peers.json"),
            page: concat!(
                env!("CARGO_MANIFEST_DIR"),
                "/../../docs/internals/performance.md"
            )
            .into(),
            to: folder.path().to_owned(),
            draft: false,
        };
        results.write(&arguments.from).unwrap();
        assert_eq!(Results::read(&arguments.from).unwrap(), results);
        assert!(
            super::run(&arguments).is_err(),
            "a smoke test needs --draft"
        );
        arguments.draft = true;
        super::run(&arguments).unwrap();
        let text = std::fs::read_to_string(folder.path().join("performance.md")).unwrap();
        for part in [
            "smoke test only",
            "CPU steal: 0.11 cores",
            "| Unary registrations / etcd | 1.40 | 1.20 to 1.60 | 2 | ≥ 1.3, met |",
            "| Unary local reads / etcd | not measured | – | 0 | ≥ 2 |",
            "| etcd | 100 | 1.50 | 4.00 | 0 | 300 | 20.0 |",
        ] {
            assert!(text.contains(part), "{part}\n{text}");
        }
        let text = std::fs::read_to_string(readme).unwrap();
        assert!(text.contains("256 clients | 140 | 100 | – |"), "{text}");
    }
}
