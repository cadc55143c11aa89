//! A country that lives for some years: its offices write through the public interface what happens to its people, a site is lost meanwhile, and in the end the
//! registry must know of everybody what the country knows, now and as of each year.

mod events;
mod facts;
mod families;
mod founding;
mod held;
mod homes;
mod offices;
mod residence;
mod village;

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use banyan_client::CallError;
use banyan_domain::CalendarDate;
use banyan_wire::v1;
use futures::stream::{self, StreamExt as _, TryStreamExt as _};
use hdrhistogram::Histogram;
use schemars::JsonSchema;
use serde::Serialize;

use crate::checks::digest;
use crate::cluster::wait_for::{self, Elapsed};
use crate::cluster::{ClusterError, LocalCluster};
use crate::observer::Observer;
use crate::reports::demo_report::rounded;
use held::Households;
use offices::{Offices, UNITED, linearizable};
use village::Village;

/// Persons who know each other. They marry among themselves, and their papers come one after the other.
const VILLAGE: usize = 400;
/// Villages whose offices write at a time.
const AT_ONCE: usize = 64;
/// Reads of earlier years that are made one by one, and timed.
const TIMED_READS: usize = 10_000;
/// The other reads of earlier years: so many are under way, and share a sync of the node's journal.
const READS_AT_ONCE: usize = 128;
const STEP_WITHIN: Duration = Duration::from_secs(300);
/// Longer than replicated time needs to go on by a millisecond, in which it counts.
const NEXT_YEAR: Duration = Duration::from_millis(5);

/// What country, for how long.
#[derive(Debug, Clone, Copy)]
pub struct Options {
    /// Persons at the beginning.
    pub citizens: usize,
    /// Years that end today; 1 to 30.
    pub years: u16,
    pub seed: u64,
}

/// What came of it. Figures carry the names under which they are asked for.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Report {
    pub citizens: usize,
    pub years: u16,
    pub seed: u64,
    /// Persons on record in the end, the dead included.
    pub persons: usize,
    /// Commands with an outcome, refused ones included.
    pub live_commands: u64,
    pub live_commands_per_s: f64,
    /// Unlawful requests that were refused for the right reason.
    pub live_rejections: u64,
    /// Requests that were sent again after their answer, and got the same one.
    pub live_repeated: u64,
    /// Answers that are not what the country knows.
    pub live_mismatches: u64,
    /// The first 20.
    pub mismatches: Vec<String>,
    /// The site that was lost for a year.
    pub site_lost: String,
    /// Reads of a record as it was known at the end of a year: of every person, for the founding and for each year.
    pub as_of_reads: u64,
    /// Of up to about 10,000 of them, which were made one by one.
    pub as_of_read_p99_us: u64,
    /// What the nodes found when each held its whole state against itself.
    pub verify_findings: u64,
    pub verify_persons_per_s: f64,
    pub state_digest_equal: bool,
    pub seconds: f64,
}

impl Report {
    /// Whether the registry knows what the country knows.
    #[must_use]
    pub fn holds(&self) -> bool {
        self.live_mismatches == 0 && self.verify_findings == 0 && self.state_digest_equal
    }
}

/// Why a country could not live. A mismatch is no such reason.
#[derive(Debug, thiserror::Error)]
pub enum LiveError {
    #[error(transparent)]
    Cluster(#[from] ClusterError),
    #[error("{what}")]
    Call {
        what: &'static str,
        #[source]
        source: CallError,
    },
    #[error(transparent)]
    Elapsed(#[from] Elapsed),
    #[error("the country needs the centre's site, and registrars of at least two provinces")]
    Topology,
    #[error("{node} could not verify its state: {reason}")]
    Verification { node: String, reason: String },
}

/// Lets a country live on a cluster that holds nobody yet. `today` is the last day of the last year.
///
/// # Errors
/// [`LiveError`].
pub async fn run(
    cluster: &mut LocalCluster,
    options: &Options,
    today: CalendarDate,
    observer: &mut dyn Observer,
) -> Result<Report, LiveError> {
    let started = Instant::now();
    let offices = Offices::of(cluster)?;
    if offices.provinces() < 2 {
        return Err(LiveError::Topology);
    }
    let nodes = cluster.node_names();
    let first = CalendarDate::new(
        today.year() - options.years,
        today.month(),
        today.day().min(28),
    );
    let first = first.unwrap_or(today);

    observer.phase(&format!(
        "registering {} citizens through the offices of {} provinces",
        options.citizens,
        offices.provinces()
    ));
    let villages = options.citizens.div_ceil(VILLAGE);
    let founded = (0..villages).map(|number| {
        let persons = VILLAGE.min(options.citizens - number * VILLAGE);
        let province = number % offices.provinces();
        let mut village = Village::new(options.seed, number as u64, province, today);
        let offices = &offices;
        Box::pin(async move {
            village.found(offices, persons, first).await?;
            Ok::<_, LiveError>(village)
        })
    });
    let mut villages: Vec<Village> = stream::iter(founded)
        .buffered(AT_ONCE)
        .try_collect()
        .await?;
    let mut ends = vec![end_of_year(&offices, &mut villages, &nodes, 0).await?];

    let site = cluster.centre_site();
    for year in 1..=usize::from(options.years) {
        let begins = first.months_later(12 * u16::try_from(year - 1).unwrap_or_default());
        let loses = year == usize::from(options.years).div_ceil(2);
        observer.phase(&match loses {
            true => format!("year {year}, without the site {site}"),
            false => format!("year {year}"),
        });
        if year == usize::from(options.years) * 7 / 10 + 1 && offices.provinces() >= UNITED * 2 - 1
        {
            observer.note(&format!("merging {UNITED} provinces"));
            offices.unite(today, options.seed).await?;
        }
        let before = offices.tally.commands.load(Ordering::Relaxed);
        let lived = villages.iter_mut().map(|village| {
            let offices = &offices;
            Box::pin(async move { village.live(offices, begins).await })
        });
        let lived = stream::iter(lived)
            .buffer_unordered(AT_ONCE)
            .try_collect::<()>();
        if loses {
            let (lived, lost) = tokio::join!(lived, lose(cluster, &offices, &site, before));
            lived?;
            lost?;
            for node in cluster.nodes_at(&site)? {
                cluster.start_node(&node)?;
            }
            cluster.wait_caught_up(&nodes, STEP_WITHIN).await?;
        } else {
            lived.await?;
        }
        ends.push(end_of_year(&offices, &mut villages, &nodes, year).await?);
    }
    let lived = started.elapsed();

    observer.phase("reading every record as known at the end of each year");
    let (as_of_reads, latency) = ask_for_years(&offices, &villages, &ends).await?;
    observer.phase("checking data integrity on every node");
    let (verify_findings, verify_persons_per_s) = verify(cluster, &nodes, &offices).await?;
    let operator = cluster.operator()?;
    let compared = digest::compare(&operator, &nodes, STEP_WITHIN).await;
    let compared = compared.map_err(|source| LiveError::Call {
        what: "the nodes' states could not be compared",
        source,
    })?;
    let tally = &offices.tally;
    let commands = tally.commands.load(Ordering::Relaxed);
    Ok(Report {
        citizens: options.citizens,
        years: options.years,
        seed: options.seed,
        persons: villages.iter().map(|village| village.people.len()).sum(),
        live_commands: commands,
        live_commands_per_s: rounded(commands as f64 / lived.as_secs_f64()),
        live_rejections: tally.rejections.load(Ordering::Relaxed),
        live_repeated: tally.repeated.load(Ordering::Relaxed),
        live_mismatches: tally.mismatches.load(Ordering::Relaxed),
        mismatches: tally.told(),
        site_lost: site,
        as_of_reads,
        as_of_read_p99_us: latency.value_at_quantile(0.99),
        verify_findings,
        verify_persons_per_s,
        state_digest_equal: compared.equal(),
        seconds: rounded(started.elapsed().as_secs_f64()),
    })
}

/// Kills a site as soon as something has happened since `before` commands.
async fn lose(
    cluster: &mut LocalCluster,
    offices: &Offices,
    site: &str,
    before: u64,
) -> Result<(), LiveError> {
    wait_for::condition("an event", STEP_WITHIN, async || {
        match offices.tally.commands.load(Ordering::Relaxed) > before {
            true => Ok(()),
            false => Err("nothing has happened yet".to_owned()),
        }
    })
    .await?;
    Ok(cluster.kill_site(site).await?)
}

/// Holds everybody against the registry, each village at another node, and tells the replicated time up to which that was so.
async fn end_of_year(
    offices: &Offices,
    villages: &mut [Village],
    nodes: &[String],
    year: usize,
) -> Result<i64, LiveError> {
    for village in villages.iter_mut() {
        village.remember(year);
    }
    let audits = villages.iter().enumerate().map(|(number, village)| {
        let node = &nodes[(number + year) % nodes.len()];
        Box::pin(held::now(offices, village, node))
    });
    stream::iter(audits)
        .buffer_unordered(nodes.len())
        .try_collect::<()>()
        .await?;
    let request = v1::CountResidentsRequest {
        consistency: Some(linearizable()),
        ..v1::CountResidentsRequest::default()
    };
    let counted = offices.centre.count_residents(None, request).await;
    let counted = counted.map_err(|source| LiveError::Call {
        what: "cannot determine the time",
        source,
    })?;
    // What happens next happens later.
    tokio::time::sleep(NEXT_YEAR).await;
    Ok(counted.answer.as_of.unwrap_or_default().commit_time_ms)
}

/// Reads everybody as known at the end of each year: how many reads of records that were, and the microseconds of those that were timed.
///
/// Some persons come first and one by one, as at a counter. The latency of the others would be that of the queue which they make.
async fn ask_for_years(
    offices: &Offices,
    villages: &[Village],
    ends: &[i64],
) -> Result<(u64, Histogram<u64>), LiveError> {
    let everybody: Vec<_> = villages.iter().flat_map(|one| &one.people).collect();
    let each = (everybody.len() * ends.len()).div_ceil(TIMED_READS).max(1);
    let mut latency = crate::load::local_reads::new_histogram();
    for person in everybody.iter().step_by(each) {
        for took in Box::pin(held::then(offices, person, ends, Households::EveryYear)).await? {
            latency.saturating_record(u64::try_from(took.as_micros()).unwrap_or(u64::MAX));
        }
    }
    let others = everybody.chunks(each).flat_map(|some| &some[1..]);
    let mut asked = stream::iter(others)
        .map(|person| Box::pin(held::then(offices, person, ends, Households::WhenChanged)))
        .buffer_unordered(READS_AT_ONCE);
    let mut reads = latency.len();
    while let Some(years) = asked.try_next().await? {
        reads += years.len() as u64;
    }
    Ok((reads, latency))
}

/// Has every node verify its whole state, one after the other: findings, and persons a second at the slowest.
async fn verify(
    cluster: &LocalCluster,
    nodes: &[String],
    offices: &Offices,
) -> Result<(u64, f64), LiveError> {
    let operator = cluster.operator()?;
    let called = |source| LiveError::Call {
        what: "a node could not be asked to verify its state",
        source,
    };
    let (mut findings, mut slowest) = (0, f64::MAX);
    for node in nodes {
        operator.start_verification(node).await.map_err(called)?;
        let status = wait_for::condition("the verification", STEP_WITHIN, async || match operator
            .get_verification(node)
            .await
        {
            Ok(read) if !read.answer.running => Ok(read.answer),
            Ok(read) => Err(format!("{} persons seen", read.answer.persons_seen)),
            Err(error) => Err(crate::cluster::access::reason(&error)),
        })
        .await?;
        if !status.failure.is_empty() || status.position == 0 {
            return Err(LiveError::Verification {
                node: node.clone(),
                reason: status.failure,
            });
        }
        for breach in &status.breaches {
            let record = breach.person_id;
            let what = format!(
                "{node}, record {record}: invariant violated: {}",
                breach.promise
            );
            offices.tally.mismatch(what);
        }
        findings += status.breaches_total;
        let seconds = status.wall_ms.max(1) as f64 / 1_000.0;
        slowest = slowest.min(status.persons_seen as f64 / seconds);
    }
    Ok((findings, rounded(slowest)))
}
