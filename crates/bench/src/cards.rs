//! Whole card life cycles per second, and the CPU time that a card costs each part.
//!
//! The stages run one after the other, each on all cards, and the rate is taken over their sum. The
//! worker is the real `banyan card produce`, in its own process.

mod scans;
mod vendor;

use std::collections::BTreeMap;
use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use banyan_drill::cluster::{
    LocalCluster, Options, PortPolicy, access, default_topology, find_banyand, free_port,
};
use banyan_drill::demo::write_report;
use banyan_drill::load::cards::{CardOffice, OFFICE, new_signer};
use banyan_drill::load::population;
use banyan_import::pipeline::{self, Pin};
use banyan_issuance::requests::{linearizable, step};
use banyan_wire::v1::{self, CardStep};
use clap::{Args, ValueEnum};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use serde::Serialize;
use serde_json::json;

use crate::machine::Machine;
use crate::peers::say;
use crate::process::{Launch, Running};
use crate::{cpu, folder, process};
use scans::Scans;
use vendor::Vendor;

/// How long the idle cluster is measured.
const IDLE: Duration = Duration::from_secs(10);
/// The longest that the matcher may make no progress.
const STALL_MAX: Duration = Duration::from_secs(300);

#[derive(Clone, Copy, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "snake_case")]
enum Matcher {
    /// banyan-abis.
    Real,
    /// A stand-in that offers only OSIA, and takes --vendor-ms for each call.
    Vendor,
    /// No biometric checks.
    None,
}

#[derive(Args)]
pub(crate) struct Cards {
    /// Cards in each run. A card takes about 2 MB of disk until the run ends.
    #[arg(long, value_delimiter = ',', default_value = "100")]
    cards: Vec<usize>,
    /// What checks the fingerprints.
    #[arg(long, value_enum, default_value = "real")]
    matcher: Matcher,
    /// The stand-in's response time.
    #[arg(long, default_value_t = 2_000)]
    vendor_ms: u64,
    /// The voters' abis.concurrency.
    #[arg(long)]
    concurrency: Option<u16>,
    /// The server to measure, with banyan and banyan-abis beside it.
    #[arg(long)]
    banyand: Option<PathBuf>,
    /// Applications in flight.
    #[arg(long, default_value_t = 32, value_parser = clap::value_parser!(u16).range(1..))]
    clients: u16,
    /// Use the small images of `banyan card sample-images` instead of full-size scans.
    #[arg(long)]
    sample_images: bool,
    /// Topology file.
    #[arg(long, default_value = default_topology())]
    topology: PathBuf,
    /// Directory for the cluster and for cards.json.
    #[arg(long, default_value = "target/bench")]
    out: PathBuf,
}

#[derive(Debug, Default, Serialize)]
struct Run {
    cards: usize,
    life_cycles_per_second: f64,
    /// From application to approval, including the matcher's two stages.
    enrol_seconds: f64,
    produce_seconds: f64,
    deliver_seconds: f64,
    worker_peak_bytes: u64,
    voter_peak_bytes: u64,
    enrolled_per_second: Option<f64>,
    screened_per_second: Option<f64>,
    vendor_calls_per_card: f64,
    /// Honest applicants whom the matcher sent to review.
    reviews: u64,
    /// By part, beyond what the idle cluster uses. Followers and provinces are sums.
    cpu_ms_per_card: BTreeMap<&'static str, f64>,
}

#[expect(clippy::print_stdout, reason = "the figures are the program's output")]
pub(crate) async fn run(arguments: &Cards) -> Result<()> {
    let (out, data) = folder::of_run(&arguments.out, false)?;
    let machine = Machine::look(data.path())?;
    // The real matcher needs different prints for each applicant, and the stand-in one such print.
    let most = arguments.cards.iter().copied().max();
    let subjects = most
        .filter(|_| arguments.matcher != Matcher::None)
        .unwrap_or(1)
        .max(1);
    let is_small = arguments.sample_images;
    let shared = (arguments.matcher == Matcher::Vendor)
        .then(|| Scans::of(1, is_small))
        .flatten();
    let drawn = stream::iter(1..=subjects as u64)
        .map(|subject| {
            let shared = shared.clone();
            tokio::task::spawn_blocking(move || match shared {
                Some(scans) => scans.with_thumb_of(subject, is_small),
                None => Scans::of(subject, is_small),
            })
        })
        .buffered(std::thread::available_parallelism()?.get());
    let scans: Vec<Scans> = Option::from_iter(drawn.try_collect::<Vec<_>>().await?)
        .context("cannot generate an image")?;
    let mut runs = Vec::new();
    for &cards in &arguments.cards {
        let directory = data.path().join("run");
        let mut campaign = Box::pin(Campaign::start(arguments, &directory)).await?;
        let run = Box::pin(campaign.run(scans.iter().cycle().take(cards).collect())).await?;
        campaign.cluster.stop(Duration::from_secs(30)).await?;
        fs::remove_dir_all(&directory)?;
        println!("{run:.1?}");
        runs.push(run);
    }
    let image_bytes: usize = scans[0].capture.iter().map(|it| it.content.len()).sum();
    let report = json!({ "machine": machine, "matcher": arguments.matcher, "image_bytes": image_bytes, "runs": runs });
    Ok(write_report(&out.join("cards.json"), &report)?)
}

/// A cluster of its own for one run.
struct Campaign<'a> {
    arguments: &'a Cards,
    directory: &'a Path,
    banyand: PathBuf,
    vendor_address: SocketAddr,
    cluster: LocalCluster,
    office: CardOffice,
    reviews: AtomicU64,
}

impl<'a> Campaign<'a> {
    async fn start(arguments: &'a Cards, directory: &'a Path) -> Result<Self> {
        let banyand = fs::canonicalize(find_banyand(arguments.banyand.as_deref())?)?;
        let options = Options {
            ports: PortPolicy::Free,
            banyand: Some(banyand.clone()),
            ..Options::new(&arguments.topology, directory.join("cluster"))
        };
        let mut cluster = LocalCluster::prepare(&options)?;
        let vendor_address = free_port("127.0.0.1")?.local_addr()?;
        let concurrency = String::from_iter(
            arguments
                .concurrency
                .map(|it| format!("concurrency = {it}\n")),
        );
        let section = match arguments.matcher {
            Matcher::Real => cluster.add_abis().map(|()| concurrency)?,
            Matcher::Vendor => format!("\n[abis]\nurl = 'http://{vendor_address}'\n{concurrency}"),
            Matcher::None => String::new(),
        };
        for voter in cluster.topology().voters() {
            let file = cluster.layout().node_config(voter.name());
            fs::write(&file, fs::read_to_string(&file)? + &section)?;
        }
        drop(cluster);
        let cluster = LocalCluster::start(options).await?;
        Ok(Self {
            office: CardOffice::of(&cluster)?,
            reviews: AtomicU64::new(0),
            arguments,
            directory,
            banyand,
            vendor_address,
            cluster,
        })
    }

    async fn run(&mut self, scans: Vec<&Scans>) -> Result<Run> {
        let (cards, matcher) = (scans.len(), self.arguments.matcher);
        let mut run = Run {
            cards,
            ..Default::default()
        };
        let signer = new_signer(&self.directory.join("signers"))?;
        banyan_card::authority::issue_printer(self.directory.join("signers"))?;
        let pins = self.register(cards).await?;
        // The first period lets the import and the nodes' first probes finish.
        tokio::time::sleep(IDLE).await;
        let (term, nodes) = self.nodes().await?;
        let times = || Vec::from_iter(nodes.iter().map(|it| cpu::with_children_us(it.1)));
        let before_idle = times();
        tokio::time::sleep(IDLE).await;
        let (before, start) = (times(), Instant::now());

        let stage = |name| say(&format!("{name} after {:.1?}", start.elapsed()));
        let files = self.capture(pins, scans).await?;
        stage("captured");
        let abis = (matcher == Matcher::Real)
            .then(|| self.start_abis())
            .transpose()?;
        let (vendor, delay) = (
            Arc::<Vendor>::default(),
            Duration::from_millis(self.arguments.vendor_ms),
        );
        let serve = || Arc::clone(&vendor).serve(self.vendor_address, delay);
        let _server = (matcher == Matcher::Vendor).then(serve).transpose()?;
        if matcher != Matcher::None {
            run.enrolled_per_second =
                Some(cards as f64 / self.drain(|it| it.captures - it.enrolled).await?);
            stage("enrolled");
            run.screened_per_second = Some(cards as f64 / self.drain(|it| it.waiting).await?);
            stage("screened");
        }
        self.for_each(&files, async |pin, _| {
            self.clear(pin).await?;
            self.office
                .review(step(pin, CardStep::Approve))
                .await
                .map(drop)
        })
        .await?;
        run.enrol_seconds = start.elapsed().as_secs_f64();
        let (program, packages) = (
            self.banyand.with_file_name("banyan"),
            self.directory.join("packages"),
        );
        let worker_us;
        (run.worker_peak_bytes, worker_us) =
            produce(&self.cluster, &program, &signer, &packages).await?;
        run.produce_seconds = start.elapsed().as_secs_f64() - run.enrol_seconds;
        stage("produced");
        if matcher != Matcher::None {
            self.for_each(&files, async |pin, scans| {
                self.verify_holder(pin, scans).await
            })
            .await?;
        }
        let delivered = self.office.deliver().await?.len();
        ensure!(
            delivered == cards,
            "{delivered} of {cards} cards were delivered"
        );
        let total = start.elapsed().as_secs_f64();
        run.deliver_seconds = total - run.enrol_seconds - run.produce_seconds;
        run.life_cycles_per_second = cards as f64 / total;

        let mut used = vec![("worker", worker_us)];
        used.extend(
            abis.as_ref()
                .map(|it| ("matcher", cpu::with_children_us(it.id()))),
        );
        for (at, (&(part, process), now)) in nodes.iter().zip(times()).enumerate() {
            let idle = (before[at] - before_idle[at]) * total / IDLE.as_secs_f64();
            used.push((part, (now - before[at] - idle).max(0.0)));
            if part != "provinces" {
                run.voter_peak_bytes = run.voter_peak_bytes.max(process::resident_peak(process)?);
            }
        }
        for (part, us) in used {
            *run.cpu_ms_per_card.entry(part).or_default() += us / 1e3 / cards as f64;
        }
        if self.nodes().await?.0 != term {
            // After an election, no process was the leader throughout.
            let parts = &mut run.cpu_ms_per_card;
            let voters = ["leader", "followers"]
                .iter()
                .filter_map(|it| parts.remove(it))
                .sum();
            parts.insert("voters", voters);
        }
        run.vendor_calls_per_card = vendor.calls.load(Ordering::Relaxed) as f64 / cards as f64;
        run.reviews = self.reviews.load(Ordering::Relaxed);
        Ok(run)
    }

    /// Returns the term, and each node's part and process.
    async fn nodes(&mut self) -> Result<(u64, Vec<(&'static str, i32)>)> {
        let states = self.cluster.status().await?;
        let leader =
            access::leader(states.iter().flat_map(|it| &it.status)).context("no node leads")?;
        let mut nodes = Vec::new();
        for state in &states {
            let part = match self
                .cluster
                .topology()
                .voters()
                .any(|it| it.name() == state.name)
            {
                true if state.name == leader.node => "leader",
                true => "followers",
                false => "provinces",
            };
            nodes.push((part, state.pid.context("a node has stopped")?));
        }
        Ok((leader.term, nodes))
    }

    async fn register(&self, cards: usize) -> Result<Vec<Pin>> {
        // Some synthetic persons are dead or foreign.
        let forms = self.directory.join("forms.csv");
        population::write(&forms, cards as u64 * 5 / 4 + 100, 1)?;
        let importing = pipeline::Options {
            sample_every: 1,
            ..Default::default()
        };
        let (clients, rows) = (
            [self.office.officer.clone().into()],
            population::rows(&forms)?,
        );
        Ok(pipeline::run(
            &clients,
            rows,
            &importing,
            &mut |_, _| Ok(()),
            &mut |_, _| (),
        )
        .await?
        .sample)
    }

    /// Finds an eligible person for each set of scans.
    async fn capture<'s>(
        &self,
        pins: Vec<Pin>,
        scans: Vec<&'s Scans>,
    ) -> Result<Vec<(Pin, &'s Scans)>> {
        let pins = &std::cell::RefCell::new(pins);
        let capture = |scans: &'s Scans| async move {
            loop {
                let pin = pins
                    .borrow_mut()
                    .pop()
                    .context("too few eligible persons")?;
                if self.office.capture(&pin.0, &scans.capture).await? {
                    return Ok((pin, scans));
                }
            }
        };
        stream::iter(scans)
            .map(capture)
            .buffer_unordered(self.arguments.clients.into())
            .try_collect()
            .await
    }

    async fn for_each(
        &self,
        files: &[(Pin, &Scans)],
        step: impl AsyncFn(&str, &Scans) -> Result<()>,
    ) -> Result<()> {
        let steps = stream::iter(files).map(|(pin, scans)| step(&pin.0, scans));
        steps
            .buffer_unordered(self.arguments.clients.into())
            .try_collect()
            .await
    }

    fn start_abis(&self) -> Result<Running> {
        let config = self.directory.join("cluster/abis/abis.toml");
        Launch {
            name: "banyan-abis".into(),
            program: self.banyand.with_file_name("banyan-abis"),
            arguments: vec!["--config".into(), config.display().to_string()],
            log: config.with_extension("log"),
            user: None,
        }
        .start()
    }

    /// Returns the seconds until a count is zero.
    async fn drain(&self, count: fn(&v1::GetMatchingStatusResponse) -> u64) -> Result<f64> {
        let start = Instant::now();
        let mut lowest = (u64::MAX, start);
        loop {
            let asked = Instant::now();
            let status = self
                .office
                .officer
                .get_matching_status(None, Default::default())
                .await?
                .answer;
            if count(&status) == 0 {
                return Ok(start.elapsed().as_secs_f64());
            }
            lowest = lowest.min((count(&status), asked));
            ensure!(
                lowest.1.elapsed() < STALL_MAX,
                "matching has stalled: {}",
                status.problem
            );
            tokio::time::sleep_until((asked + Duration::from_secs(1)).into()).await;
        }
    }

    async fn file(&self, pin: &str) -> Result<v1::Card> {
        let request = v1::GetCardsRequest {
            pin: pin.into(),
            consistency: linearizable(),
            ..Default::default()
        };
        let mut files = self
            .office
            .officer
            .get_cards(None, request)
            .await?
            .answer
            .cards;
        files.pop().context("the applicant has no file")
    }

    /// Clears a file's findings, if it has any.
    async fn clear(&self, pin: &str) -> Result<()> {
        let file = self.file(pin).await?;
        if file.screening() == v1::Screening::Review {
            self.reviews.fetch_add(1, Ordering::Relaxed);
            let clear = v1::CardCommand {
                card: file.card,
                expected_version: file.version,
                reason: "generated prints".into(),
                ..step(pin, CardStep::Clear)
            };
            self.office.review(clear).await?;
        }
        Ok(())
    }

    async fn verify_holder(&self, pin: &str, scans: &Scans) -> Result<()> {
        let request = v1::VerifyCardHolderRequest {
            pin: pin.into(),
            serial: self.file(pin).await?.serial,
            office: OFFICE.into(),
            images: scans.live.clone(),
            ..Default::default()
        };
        match self
            .office
            .officer
            .verify_card_holder(None, request)
            .await?
            .answer
            .matched
        {
            true => Ok(()),
            false => self.clear(pin).await,
        }
    }
}

/// Runs the worker to its end. Returns its highest resident memory and its CPU microseconds.
async fn produce(
    cluster: &LocalCluster,
    program: &Path,
    signer: &Path,
    out: &Path,
) -> Result<(u64, f64)> {
    let mut command = Command::new(program);
    command.args([
        "--as",
        &cluster.centre_name(),
        "card",
        "produce",
        "--office",
        OFFICE,
    ]);
    command.arg("--contexts").arg(cluster.layout().contexts());
    command
        .arg("--signer")
        .arg(signer)
        .arg("--printer")
        .arg(signer.with_file_name("printer.pem"))
        .arg("--out")
        .arg(out)
        .stdout(Stdio::null());
    let mut worker = tokio::process::Command::from(command)
        .kill_on_drop(true)
        .spawn()?;
    let id = worker.id().unwrap_or_default().try_into()?;
    // Sampled, because nobody waits for the worker's image decoders.
    let used = std::cell::Cell::new(0.0);
    let memory = || {
        used.set(cpu::with_children_us(id).max(used.get()));
        process::resident_peak(id).unwrap_or_default()
    };
    let (status, peak) = process::peak(worker.wait(), memory).await;
    ensure!(status?.success(), "the worker failed");
    Ok((peak, used.get()))
}
