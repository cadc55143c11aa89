//! `banyan-bench access`: look-ups at a province over HTTP and gRPC, the cost of shipping their
//! access records, and the delay until a citizen sees a read.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use banyan_client::{Client, Options, Transport};
use banyan_drill::cluster::LocalCluster;
use banyan_wire::v1;
use clap::Args;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject as _};
use serde_json::json;

use crate::folder::Data;
use crate::load::{self, Failure, Target, Window};
use crate::persons::Persons;
use crate::results::write_json;
use crate::systems::banyan::{self, Banyan, Reads, Timing};
use crate::systems::{Pins, Source};

const CLIENTS: usize = 32;
const PROBE_INTERVAL: Duration = Duration::from_millis(100);
const WITHIN: Duration = Duration::from_secs(120);

#[derive(Args)]
pub(crate) struct Access {
    /// Folder for the cluster and for access.json
    #[arg(long, value_name = "FOLDER", default_value = "target/bench")]
    out: PathBuf,
    /// Persons in the registry
    #[arg(long, value_name = "COUNT", default_value_t = 20_000, value_parser = clap::value_parser!(u64).range(2..))]
    persons: u64,
    /// Length of each run
    #[arg(long, value_name = "SECONDS", default_value_t = 4, value_parser = clap::value_parser!(u64).range(1..=60))]
    seconds: u64,
    /// Times to alternate between the variants
    #[arg(long, value_name = "COUNT", default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
}

pub(crate) async fn run(arguments: &Access) -> anyhow::Result<()> {
    let data = Data::create(arguments.out.join("access"))?;
    let mut banyan = Banyan::start_with(data.path(), Timing::Wide, 1, |it| it).await?;
    let persons = Arc::new(Persons::new()?);
    let writes = banyan::registrations(banyan.streams(1)?, Source::new(Arc::clone(&persons)));
    // The first person is the citizen, whom only the probes read.
    for count in [1, arguments.persons - 1] {
        load::drain(&writes, CLIENTS, count)
            .await
            .map_err(anyhow::Error::msg)?;
    }
    banyan.caught_up().await?;
    let cluster = &banyan.cluster;
    let node = cluster
        .topology()
        .learners()
        .next()
        .context("no province")?;
    let pins = Pins::of(
        (1..arguments.persons)
            .map(|it| persons.registration(it).pin)
            .collect(),
    );
    let unary = Options {
        transport: Transport::Unary,
        ..Options::default()
    };
    // One connection per client, as with HTTP/1.1.
    let clients =
        (0..CLIENTS).map(|_| cluster.client_with(&cluster.centre_name(), &[node], unary.clone()));
    let grpc = Arc::new(Reads {
        clients: clients.collect::<Result<_, _>>()?,
        nodes: vec![node.name().to_owned()],
        pins: pins.clone(),
        linearizable: false,
    });
    let url = format!("https://{}/api/v1/persons/get", node.http_endpoint()).parse()?;
    let http = Arc::new(HttpReads {
        client: http_client(cluster, &cluster.centre_name())?,
        url,
        pins,
    });
    let probe = Probe {
        reader: grpc.clients[0].clone(),
        citizen: cluster.client("citizen-1")?,
        pin: persons.registration(0).pin,
    };

    let window = Window {
        warm_up: Duration::from_secs(1),
        counted: Duration::from_secs(arguments.seconds),
    };
    let mut rounds = Vec::new();
    for round in 0..arguments.rounds {
        let (over_http, over_grpc) = (rate(&http, window).await?, rate(&grpc, window).await?);
        // A cut-off province serves the same local reads and ships nothing.
        cluster.cut_off(&grpc.nodes, WITHIN).await?;
        rounds.push([over_http, over_grpc, rate(&grpc, window).await?]);
        cluster.heal(&cluster.node_names()).await?;
        probe
            .delays(&format!("drain {round}"), Duration::ZERO)
            .await?;
    }
    let long = Window {
        counted: window.counted * arguments.rounds,
        ..window
    };
    let (load, delays) = tokio::try_join!(
        Box::pin(rate(&grpc, long)),
        Box::pin(probe.delays("probe", long.total()))
    )?;
    let median = |of: fn(&[f64; 3]) -> f64| percentile(rounds.iter().map(of).collect(), 50);
    let report = json!({
        "reads_per_second": Vec::from_iter(rounds.iter().map(|it| json!({ "http": it[0], "grpc": it[1], "grpc_without_shipping": it[2] }))),
        "http_to_grpc": median(|it| it[0] / it[1]),
        "shipping_cost": median(|it| 1.0 - it[1] / it[2]),
        "visibility": {
            "reads_per_second": load,
            "probes": delays.len(),
            "p50_seconds": percentile(delays.clone(), 50),
            "p99_seconds": percentile(delays, 99),
        },
    });
    write_json(&arguments.out.join("access.json"), &report)
}

async fn rate(target: &Arc<impl Target>, window: Window) -> anyhow::Result<f64> {
    let figures = load::closed(target, CLIENTS, window).await;
    ensure!(figures.errors == 0, "a read failed: {:?}", figures.error);
    Ok(figures.per_second)
}

pub(crate) fn percentile(mut values: Vec<f64>, rank: usize) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() * rank / 100]
}

struct Probe {
    reader: Client,
    citizen: Client,
    pin: String,
}

impl Probe {
    /// Reads the citizen's record at least once and for `length`, and returns the seconds from
    /// sending each read until the citizen's list has it.
    async fn delays(&self, label: &str, length: Duration) -> anyhow::Result<Vec<f64>> {
        let (start, mut waiting, mut delays) = (Instant::now(), BTreeMap::new(), Vec::new());
        for number in 0.. {
            if number == 0 || start.elapsed() < length {
                let purpose = format!("{label} {number}");
                waiting.insert(purpose.clone(), Instant::now());
                let number = Some(v1::get_person_request::Number::Pin(self.pin.clone()));
                self.reader
                    .get_person(v1::GetPersonRequest {
                        number,
                        purpose,
                        ..Default::default()
                    })
                    .await?;
            } else if waiting.is_empty() {
                break;
            }
            ensure!(
                start.elapsed() < length + WITHIN,
                "a read never became visible"
            );
            let request = v1::ListAccessRequest {
                limit: waiting.len().min(1_000) as u32,
                ..Default::default()
            };
            let records = self
                .citizen
                .list_access(None, request)
                .await?
                .answer
                .records;
            delays.extend(
                records
                    .iter()
                    .filter_map(|it| Some(waiting.remove(&it.purpose)?.elapsed().as_secs_f64())),
            );
            tokio::time::sleep(PROBE_INTERVAL).await;
        }
        Ok(delays)
    }
}

struct HttpReads {
    client: reqwest::Client,
    url: reqwest::Url,
    pins: Pins,
}

#[derive(serde::Deserialize)]
struct Found {
    person: Option<serde::de::IgnoredAny>,
}

impl Target for HttpReads {
    type Request = String;

    fn request(&self, slot: usize) -> String {
        format!(
            r#"{{"pin":"{}","purpose":"measurement"}}"#,
            self.pins.draw(slot)
        )
    }

    async fn call(&self, _: usize, body: String) -> Result<u64, Failure> {
        let request = self
            .client
            .post(self.url.clone())
            .header("content-type", "application/json")
            .body(body);
        let body = async { request.send().await?.error_for_status()?.bytes().await };
        let body = body.await.map_err(|error| error.to_string())?;
        let found: Found = serde_json::from_slice(&body).map_err(|error| error.to_string())?;
        found
            .person
            .map(|_| 1)
            .ok_or_else(|| "the person was not found".to_owned().into())
    }
}

pub(crate) fn http_client(
    cluster: &LocalCluster,
    principal: &str,
) -> anyhow::Result<reqwest::Client> {
    let (pki, mut roots) = (cluster.layout().pki(), rustls::RootCertStore::empty());
    roots.add(CertificateDer::from_pem_file(pki.join("server-ca.pem"))?)?;
    let file = |ending| pki.join(format!("clients/{principal}.{ending}"));
    let tls = banyan_io::https::tls()
        .with_root_certificates(roots)
        .with_client_auth_cert(
            vec![CertificateDer::from_pem_file(file("pem"))?],
            PrivateKeyDer::from_pem_file(file("key"))?,
        )?;
    // Nodes close connections after 30 idle seconds. Unlike a browser, this client never resends.
    let idle_max = Duration::from_secs(25);
    let client = banyan_io::https::client(tls).pool_idle_timeout(idle_max);
    Ok(client.build()?)
}
