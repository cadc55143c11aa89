//! The whole demonstration: keys, nodes, a population, births, local reads, the loss of the central site, the comparison.

mod applications;
mod births;
mod cards;
mod cut_off;
mod families;

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use banyan_domain::CalendarDate;
use banyan_topology::{SiteRole, Topology};
use banyan_wire::v1;
use futures::future::{FutureExt as _, OptionFuture, join3};
use serde::Serialize;
use time::OffsetDateTime;
use tokio_util::sync::CancellationToken;

use applications::Applicants;
use births::{Born, read_back, register_births};
use cards::Campaign;

use crate::checks::checker::Headcount;
use crate::cluster::{self, ClusterError, Lifetime, LocalCluster, PortPolicy};
use crate::error::DrillError;
use crate::load::history::Pin;
use crate::load::workload::ClientPanicked;
use crate::load::{local_reads, population};
use crate::observer::Observer;
use crate::rehearsal;
use crate::rehearsal::plan::Plan;
use crate::rehearsal::scenario::Scenario;
use crate::reports::demo_report::{self, Births, Drill, LocalRead, Report};
use banyan_import::pipeline::{self as import, ImportError};
use banyan_pki::identities;

/// Marks a directory as one that a demonstration made and may remove.
const MARKER: &str = ".banyan-demo";
/// Share of answers that the clients at the centre throw away.
const DISCARD: f64 = 0.05;
const CLIENTS_AT_CENTRE: usize = 16;
const READERS: usize = 16;
/// With this pause between two reads of a client they come to about 1,000 a second together, which a province is planned for: fifty times what
/// all of Viet Nam looks up today.
const PAUSE_PLANNED: Duration = Duration::from_millis(15);
const READS_PLANNED: u64 = 5_000;
/// Numbers that the local reads draw from, at most: more than any cache in front of the store holds.
const READ_SAMPLE: u64 = 20_000;
const STEP_WITHIN: Duration = Duration::from_secs(180);

/// What to demonstrate.
#[derive(Debug, Clone)]
pub struct Options {
    pub topology: PathBuf,
    /// Removed first if a demonstration made it, and nothing of it runs.
    pub directory: PathBuf,
    pub banyand: Option<PathBuf>,
    pub citizens: u64,
    pub births: u64,
    /// Local reads to measure.
    pub reads: u64,
    pub seed: u64,
    /// How long the central site stays away.
    pub down: Duration,
    /// Leave the cluster running, on the ports of its topology. One that is not kept takes free ports, and so runs beside any other.
    pub keep: bool,
    /// Where the report goes.
    pub report: PathBuf,
}

impl Options {
    /// A demonstration of the usual size in a directory.
    pub fn new(topology: impl Into<PathBuf>, directory: impl Into<PathBuf>) -> Options {
        let directory = directory.into();
        Options {
            topology: topology.into(),
            report: directory.join("report.json"),
            directory,
            banyand: None,
            citizens: 100_000,
            births: 1_000,
            reads: 20_000,
            seed: 2026,
            down: Duration::from_secs(8),
            keep: false,
        }
    }
}

/// What is left of a demonstration that was carried through.
#[derive(Debug)]
pub struct Finished {
    pub report: Report,
    /// The number of a person born in the demonstration, to look up.
    pub someone: Option<Pin>,
    /// The registrar who can look it up.
    pub registrar: String,
    /// The context of a citizen, with a card if any was issued.
    pub citizen: String,
    /// Whether the cluster still runs.
    pub kept: bool,
    pub directory: PathBuf,
}

/// Why a demonstration could not be carried through. A broken promise is no such reason: see [`Report::broken`].
#[derive(Debug, thiserror::Error)]
pub enum DemoError {
    #[error(
        "{path} was not made by a demonstration: choose another directory, or remove it yourself"
    )]
    Foreign { path: PathBuf },
    #[error("cannot use {path}")]
    File {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("the topology has no {what}")]
    Topology { what: &'static str },
    #[error("cannot determine today's date")]
    Today,
    #[error(transparent)]
    Cluster(#[from] ClusterError),
    #[error("the import stopped")]
    Import(#[from] ImportError),
    #[error(transparent)]
    Drill(#[from] DrillError),
    #[error(transparent)]
    Load(#[from] ClientPanicked),
    #[error("card issuance failed")]
    Cards(#[source] anyhow::Error),
    #[error("the reform of units or an event in an imported family failed")]
    Families(#[source] anyhow::Error),
    #[error("an online application failed")]
    Applications(#[source] anyhow::Error),
}

/// Runs it all, writes the report, and stops the cluster unless it is kept.
///
/// # Errors
/// [`DemoError`] when it could not be carried through.
pub async fn run(options: &Options, observer: &mut dyn Observer) -> Result<Finished, DemoError> {
    let start = Instant::now();
    clear(&options.directory).await?;

    observer.phase("starting the cluster: keys, seven nodes, one leader");
    let (ports, lifetime) = if options.keep {
        (PortPolicy::Topology, Lifetime::Detached)
    } else {
        (PortPolicy::Free, Lifetime::WithStarter)
    };
    let mut cluster = LocalCluster::start(cluster::Options {
        banyand: options.banyand.clone(),
        ports,
        lifetime,
        ..cluster::Options::new(&options.topology, &options.directory)
    })
    .await?;
    let places = Places::of(cluster.topology())?;

    let mut imported = import_population(&cluster, options, observer).await?;
    observer.phase("merging 63 provinces into the 34 of July 2025");
    Box::pin(families::reform(&cluster, options.seed))
        .await
        .map_err(DemoError::Families)?;
    observer.phase("recording deaths, divorces, births and merges in imported families");
    let events = families::live(&cluster, &mut imported.sample, options.seed, days_ago(2)?);
    let families = Box::pin(events).await.map_err(DemoError::Families)?;
    observer.note(&families.line());
    let born = register_births(&cluster, &places, options, observer).await?;
    let (read_back, caught_up) = read_back(&mut cluster, &places, &born, observer).await?;
    let sample: Vec<Pin> = imported.sample.iter().chain(born.pins()).cloned().collect();
    let reads = Reads {
        cluster: &cluster,
        places: &places,
        options,
        sample: Arc::new(sample),
    };
    let planned = reads
        .measure(READS_PLANNED, PAUSE_PLANNED, observer)
        .await?;
    let local = reads
        .measure(options.reads, Duration::ZERO, observer)
        .await?;

    let queuing = cut_off::queue_births(&mut cluster, &places, options.seed ^ 0xC07, observer);
    let outbox = Box::pin(queuing).await?;

    let preparing = Box::pin(Applicants::prepare(&cluster, &places, &imported.sample));
    let mut applicants = preparing.await.map_err(DemoError::Applications)?;
    observer.phase(&format!("losing the site {} under load", places.central));
    let day = days_ago(2)?;
    let losing = Scenario::SiteDown {
        site: places.central.clone(),
    };
    let plan = Plan::make(&mut cluster, &losing)
        .await
        .map_err(DrillError::Plan)?;
    let rehearsing = rehearsal::Options {
        down: options.down,
        persons_before: Some(Headcount::of_persons(
            imported.progress.imported + born.acknowledged() + families.births + outbox.accepted,
        )),
        ..rehearsal::Options::new(options.seed ^ 0xD21, day)
    };
    let mut campaign = Campaign::prepare(&cluster, &places).map_err(DemoError::Cards)?;
    let over = CancellationToken::new();
    let issuing = OptionFuture::from(
        campaign
            .as_mut()
            .map(|campaign| campaign.run(&imported.sample, &over)),
    );
    let drill = Box::pin(rehearsal::run(&mut cluster, plan, &rehearsing, observer))
        .inspect(|_| over.cancel());
    let (drill, issued, applied) = join3(drill, issuing, Box::pin(applicants.run(&over))).await;
    let drill = drill?;
    applied.map_err(DemoError::Applications)?;
    let checking = Box::pin(applicants.check(&places.provincial_node));
    let applications = checking.await.map_err(DemoError::Applications)?;
    issued.transpose().map_err(DemoError::Cards)?;
    let holder = campaign.as_ref().and_then(Campaign::first_holder);
    let holder = holder.or(imported.sample.first().map(|pin| &pin.0));
    let citizen = Box::pin(citizen_context(&cluster, holder)).await?;
    let checking =
        OptionFuture::from(campaign.map(|campaign| campaign.check(&places.provincial_node)));
    let cards = checking.await.transpose().map_err(DemoError::Cards)?;

    let mut broken = broken_births(&born, options, read_back);
    broken.extend([&planned, &local].into_iter().filter_map(broken_reads));
    broken.extend(outbox.failures.iter().map(|it| format!("outbox: {it}")));
    broken.extend(drill.broken());
    broken.extend(
        cards
            .filter(|cards| cards.lost + cards.doubled > 0)
            .map(|cards| format!("cards: {}", cards.line())),
    );
    broken.extend(applications.broken());
    let report = Report {
        imported: imported.progress.imported,
        rejected: imported.progress.rejected,
        import_per_second: demo_report::rounded(imported.imported_per_second()),
        births: Births {
            acknowledged: born.acknowledged(),
            distinct_pins: born.distinct_pins(),
            answers_discarded: born.discarded().count() as u64,
            discarded_answers_equal: born.discarded_equal(),
            per_second: demo_report::rounded(
                born.acknowledged() as f64 / born.elapsed.as_secs_f64(),
            ),
            clients: CLIENTS_AT_CENTRE as u64,
            read_back,
            province_caught_up_ms: u64::try_from(caught_up.as_millis()).unwrap_or(u64::MAX),
        },
        local_read: LocalRead::of(&local, &places.provincial_node, READERS),
        local_read_planned: LocalRead::of(&planned, &places.provincial_node, READERS),
        drill: Drill::of(&drill),
        cards,
        state_digest_equal: drill.digest.equal(),
        nodes: drill.digest.nodes.len() as u64,
        seconds: demo_report::rounded(start.elapsed().as_secs_f64()),
        seed: options.seed,
        broken,
        families,
        outbox,
        applications,
    };
    write_report(&options.report, &report)?;
    if !options.keep {
        observer.phase("stopping the cluster");
        for late in cluster.stop(Duration::from_secs(20)).await?.late {
            observer.note(&format!("{late} did not stop in time and was killed"));
        }
    }
    Ok(Finished {
        report,
        someone: born.pins().next().cloned(),
        registrar: places.registrar,
        citizen,
        kept: options.keep,
        directory: options.directory.clone(),
    })
}

/// Issues a context for the holder of a PIN or, if the look-up fails, for the first record.
async fn citizen_context(
    cluster: &LocalCluster,
    pin: Option<&String>,
) -> Result<String, ClusterError> {
    let request = v1::GetPersonRequest {
        number: pin.cloned().map(v1::get_person_request::Number::Pin),
        purpose: "portal enrolment".to_owned(),
        ..Default::default()
    };
    let read = cluster
        .client(&cluster.centre_name())?
        .get_person(request)
        .await;
    let person = read.ok().and_then(|read| read.answer.person);
    cluster.citizen(person.map_or(1, |person| person.person_id))
}

/// Which places of the topology play which part.
struct Places {
    central: String,
    centre_nodes: Vec<String>,
    other_voters: Vec<String>,
    provincial_node: String,
    provincial_site: String,
    province: String,
    registrar: String,
}

impl Places {
    fn of(topology: &Topology) -> Result<Places, DemoError> {
        let missing = |what| DemoError::Topology { what };
        let central = topology
            .sites_of_role(SiteRole::Central)
            .next()
            .ok_or_else(|| missing("central site"))?;
        let node = topology
            .learners()
            .next()
            .ok_or_else(|| missing("provincial learner"))?;
        let province = topology
            .site(node.site())
            .and_then(|site| site.province())
            .ok_or_else(|| missing("province at its first learner's site"))?;
        let names = |central_ones: bool| -> Vec<String> {
            topology
                .voters()
                .filter(|voter| (voter.site() == central.name()) == central_ones)
                .map(|voter| voter.name().to_owned())
                .collect()
        };
        Ok(Places {
            central: central.name().to_owned(),
            centre_nodes: names(true),
            other_voters: names(false),
            provincial_node: node.name().to_owned(),
            provincial_site: node.site().to_owned(),
            province: province.to_owned(),
            registrar: format!("{}@{}", identities::REGISTRAR, node.site()),
        })
    }
}

async fn import_population(
    cluster: &LocalCluster,
    options: &Options,
    observer: &mut dyn Observer,
) -> Result<import::Summary, DemoError> {
    let path = options.directory.join("population.csv");
    observer.phase(&format!(
        "generating {} synthetic citizens",
        options.citizens
    ));
    let used = |source| DemoError::File {
        path: path.clone(),
        source,
    };
    let total = population::write(&path, options.citizens, options.seed).map_err(used)?;

    observer.phase("importing them through the replicated path");
    let rows = population::rows(&path).map_err(used)?;
    // A few connections, so that no single one is the bottleneck.
    let centre = cluster.centre_name();
    let clients = (0..2)
        .map(|_| cluster.client(&centre).map(import::Taker::from))
        .collect::<Result<Vec<_>, _>>()?;
    let importing = import::Options {
        sample_every: (options.citizens / READ_SAMPLE).max(1),
        ..import::Options::default()
    };
    let mut first_rejects = Vec::new();
    let summary = import::run(
        &clients,
        rows,
        &importing,
        &mut |progress, rejects| {
            first_rejects.extend(rejects.iter().take(3).cloned());
            observer.importing(progress, total);
            Ok(())
        },
        &mut |_, _| (),
    )
    .await?;
    observer.note(&format!(
        "{} imported in {:.1} s: {:.0} a second, {} rejected",
        summary.progress.imported,
        summary.elapsed.as_secs_f64(),
        summary.imported_per_second(),
        summary.progress.rejected
    ));
    for reject in first_rejects.iter().take(3) {
        observer.note(&format!(
            "rejected line {}: {} {} {}",
            reject.line, reject.code, reject.field, reject.reason
        ));
    }
    Ok(summary)
}

/// Reads by number at a provincial node.
struct Reads<'a> {
    cluster: &'a LocalCluster,
    places: &'a Places,
    options: &'a Options,
    sample: Arc<Vec<Pin>>,
}

impl Reads<'_> {
    /// So many reads by clients that pause between them.
    async fn measure(
        &self,
        reads: u64,
        pause_mean: Duration,
        observer: &mut dyn Observer,
    ) -> Result<local_reads::Latencies, DemoError> {
        let node = &self.places.provincial_node;
        observer.phase(&format!(
            "{reads} reads by number at {node}, {READERS} clients with a pause of {} ms",
            pause_mean.as_millis()
        ));
        let measuring = local_reads::Options {
            node: node.clone(),
            clients: READERS,
            pause_mean,
            reads,
            within: Duration::from_secs(60),
            seed: self.options.seed,
        };
        let measured = local_reads::measure(&measuring, Arc::clone(&self.sample), |_| {
            self.cluster.client(&self.places.registrar)
        })
        .await?;
        observer.note(&format!(
            "p50 {} us, p99 {} us, {:.0} a second",
            measured.p50_us, measured.p99_us, measured.reads_per_second
        ));
        Ok(measured)
    }
}

fn broken_births(born: &Born, options: &Options, read_back: u64) -> Vec<String> {
    let mut broken = Vec::new();
    let acknowledged = born.acknowledged();
    if acknowledged != options.births {
        let why = born
            .writes
            .iter()
            .find(|write| write.acknowledgement().is_none());
        let why = why.map(|write| format!(", for instance: {:?}", write.outcome));
        broken.push(format!(
            "{acknowledged} of {} births were acknowledged{}",
            options.births,
            why.unwrap_or_default()
        ));
    }
    if born.distinct_pins() != acknowledged {
        broken.push(format!(
            "{acknowledged} births have {} distinct numbers",
            born.distinct_pins()
        ));
    }
    let discarded = born.discarded().count() as u64;
    if born.discarded_equal() != discarded {
        broken.push(format!(
            "{} of {discarded} retries returned the original outcome",
            born.discarded_equal()
        ));
    }
    if read_back != acknowledged {
        broken.push(format!(
            "{read_back} of {acknowledged} births were read in the province"
        ));
    }
    broken
}

fn broken_reads(local: &local_reads::Latencies) -> Option<String> {
    (local.failed > 0).then(|| {
        let why = local.failure.clone().unwrap_or_default();
        format!(
            "{} of {} local reads failed: {why}",
            local.failed, local.reads
        )
    })
}

/// A day that is past in every time zone.
pub fn days_ago(days: i64) -> Result<CalendarDate, DemoError> {
    let date = (OffsetDateTime::now_utc() - time::Duration::days(days)).date();
    let year = u16::try_from(date.year()).map_err(|_| DemoError::Today)?;
    CalendarDate::new(year, date.month().into(), date.day()).map_err(|_| DemoError::Today)
}

/// Removes what an earlier demonstration left, and nothing else.
///
/// # Errors
/// [`DemoError::Foreign`], [`DemoError::File`], or that a cluster still runs there.
pub async fn clear(directory: &Path) -> Result<(), DemoError> {
    let used = |source| DemoError::File {
        path: directory.to_owned(),
        source,
    };
    let marker = directory.join(MARKER);
    if marker.exists() {
        if let Ok(mut old) = LocalCluster::attach(directory) {
            let running = old.running().len() + usize::from(old.abis_runs() == Some(true));
            if running > 0 {
                return Err(ClusterError::Running {
                    path: directory.to_owned(),
                    running,
                }
                .into());
            }
        }
        fs::remove_dir_all(directory).map_err(used)?;
    } else if directory.exists() && fs::read_dir(directory).map_err(used)?.next().is_some() {
        return Err(DemoError::Foreign {
            path: directory.to_owned(),
        });
    }
    fs::create_dir_all(directory).map_err(used)?;
    fs::write(
        &marker,
        "made by `banyan demo`, which may remove this directory\n",
    )
    .map_err(used)
}

/// Writes a report for programs.
///
/// # Errors
/// [`DemoError::File`].
pub fn write_report(path: &Path, report: &impl Serialize) -> Result<(), DemoError> {
    let used = |source| DemoError::File {
        path: path.to_owned(),
        source,
    };
    let text = serde_json::to_string_pretty(report).map_err(|error| used(error.into()))?;
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder).map_err(used)?;
    }
    fs::write(path, text + "\n").map_err(used)
}
