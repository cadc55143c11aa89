//! Registrations and reads on Banyan, etcd and PostgreSQL. All run; one at a time is under load.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::{Context as _, Result, anyhow, bail};
use futures::future::LocalBoxFuture;

use super::Bench;
use crate::cpu;
use crate::figures::Figures;
use crate::load::{self, Target, Window};
use crate::rows::{Product, Row, System};
use crate::systems::banyan::{self, BATCH, Banyan, Batches, VOTERS};
use crate::systems::etcd::{self, Etcd, Gets, Puts};
use crate::systems::postgres::{self, Postgres};
use crate::systems::{Pins, Source};

/// The default number of persons that are registered first. Reads are drawn from them.
const PERSONS: u64 = 20_000;
const PERSONS_QUICK: u64 = 2_000;
/// Callers that register them on etcd and PostgreSQL.
const FILLERS: usize = 64;
/// The steady load, as a share of the streamed throughput in the same alternation.
const STEADY: f64 = 0.7;
/// Connections of the pipelined PostgreSQL rows. A backend commits one transaction at a time, so
/// calls that write need many connections to share a sync.
const READ_PIPELINES: usize = 4;
const WRITE_PIPELINES: usize = 64;

/// A closed loop whose clients are connected.
type Load = Box<dyn Fn(Window) -> LocalBoxFuture<'static, Figures>>;

/// Returns the number of calls that a row keeps in flight.
fn callers(row: Row) -> usize {
    match row {
        Row::RegistryWrite1 => 1,
        Row::RegistryBatch => 4,
        Row::LocalRead64 | Row::Linearizable64 => 64,
        _ => 256,
    }
}

/// Makes a few calls to open the connections, and returns the row's load.
async fn prepare<T: Target>(row: Row, target: Arc<T>) -> Result<Load> {
    let callers = callers(row);
    send(&target, callers, 2 * callers as u64)
        .await
        .context(row.title())?;
    Ok(Box::new(move |window| {
        let target = Arc::clone(&target);
        Box::pin(async move { load::closed(&target, callers, window).await })
    }))
}

async fn send<T: Target>(target: &Arc<T>, callers: usize, calls: u64) -> Result<()> {
    let sent = load::drain(target, callers, calls).await;
    sent.map_err(|error| anyhow!("a set-up call failed: {error}"))
}

/// Starts and fills the selected systems, then measures them.
pub(super) async fn measure(bench: &mut Bench) -> Result<()> {
    let default = if bench.plan.quick {
        PERSONS_QUICK
    } else {
        PERSONS
    };
    let persons = bench.plan.persons.unwrap_or(default);
    let pins = (0..persons).map(|number| bench.persons.registration(number).pin);
    let mut loads = Loads {
        persons,
        pins: Pins::of(pins.collect()),
        closed: BTreeMap::new(),
        steady: None,
    };
    let _servers = (
        Box::pin(loads.start_etcd(bench)).await.context("etcd")?,
        Box::pin(loads.start_postgres(bench))
            .await
            .context("PostgreSQL")?,
        Box::pin(loads.start_banyan(bench, Product::Banyan))
            .await
            .context("Banyan")?,
        Box::pin(loads.start_banyan(bench, Product::Baseline))
            .await
            .context("the baseline")?,
    );
    let window = bench.plan.window;
    let mut capacity = None;
    for (row, system, alternation) in bench.plan.runs() {
        // A longer run leaves more compaction behind.
        cpu::wait_until_idle_within(window.counted).await;
        let figures = match &loads.steady {
            Some(target) if row == Row::SteadyWrites => {
                let capacity: f64 =
                    capacity.context("steady_writes needs registry_stream_writes")?;
                load::open(target, callers(row), capacity * STEADY, window).await
            }
            _ => loads.closed[&(row, system)](window).await,
        };
        if (row, system) == (Row::RegistryStreamWrites, System::Banyan) {
            capacity = Some(figures.per_second);
        }
        bench.note(row, system, alternation, figures).await;
    }
    Ok(())
}

/// The loads of all rows. Their connections stay open across alternations.
struct Loads {
    persons: u64,
    pins: Pins,
    closed: BTreeMap<(Row, System), Load>,
    steady: Option<Arc<banyan::Registrations>>,
}

impl Loads {
    async fn start_etcd(&mut self, bench: &mut Bench) -> Result<Option<Etcd>> {
        let rows = bench.plan.rows_of(Product::Etcd);
        if rows.is_empty() {
            return Ok(None);
        }
        let folder = bench.folder.join("etcd");
        let mut etcd = Etcd::start(&folder, &bench.authority, etcd::Timing::Default).await?;
        bench.version("etcd", etcd.version().await?);
        let source = Source::new(Arc::clone(&bench.persons));
        let puts = |channels| Puts::new(channels, source.clone());
        send(&puts(etcd.channels(etcd::MEMBERS)?), FILLERS, self.persons).await?;
        etcd.caught_up().await?;
        for (row, system) in rows {
            let channels = etcd.clients(callers(row)).await?;
            let load = match row {
                Row::LocalRead64 | Row::Linearizable64 => {
                    let gets = Gets {
                        channels,
                        pins: self.pins.clone(),
                        serializable: row == Row::LocalRead64,
                    };
                    prepare(row, Arc::new(gets)).await?
                }
                _ => prepare(row, puts(channels)).await?,
            };
            self.closed.insert((row, system), load);
        }
        Ok(Some(etcd))
    }

    async fn start_postgres(&mut self, bench: &mut Bench) -> Result<Option<Postgres>> {
        let rows = bench.plan.rows_of(Product::Postgres);
        if rows.is_empty() {
            return Ok(None);
        }
        let postgres = Postgres::start(&bench.folder.join("postgres"), &bench.authority).await?;
        bench.version("postgresql", postgres.version().await?);
        bench.setting("postgresql", format!("{:?}", postgres::TUNING));
        let source = Source::new(Arc::clone(&bench.persons));
        let writes = |connections| postgres.registrations(connections, source.clone());
        send(&writes(WRITE_PIPELINES).await?, FILLERS, self.persons).await?;
        postgres.analyze().await?;
        postgres.caught_up().await?;
        let pipelines = |default| bench.pipelines.map_or(default, usize::from);
        for (row, system) in rows {
            let logged = system == System::PostgresLogged;
            // The driver pipelines the calls that share a connection.
            let connections = match row {
                Row::LocalStreamRead if !logged => pipelines(READ_PIPELINES),
                Row::LocalStreamRead | Row::RegistryStreamWrites => pipelines(WRITE_PIPELINES),
                _ => callers(row),
            };
            let load = match row {
                Row::LocalRead64 | Row::LocalStreamRead => {
                    prepare(
                        row,
                        postgres
                            .reads(connections, self.pins.clone(), logged)
                            .await?,
                    )
                    .await?
                }
                _ => prepare(row, writes(connections).await?).await?,
            };
            self.closed.insert((row, system), load);
        }
        Ok(Some(postgres))
    }

    async fn start_banyan(
        &mut self,
        bench: &mut Bench,
        product: Product,
    ) -> Result<Option<Banyan>> {
        let rows = bench.plan.rows_of(product);
        if rows.is_empty() {
            return Ok(None);
        }
        let (name, server) = match product {
            Product::Baseline => ("baseline", bench.plan.baseline.clone()),
            _ => ("banyan", Some(banyan::server()?)),
        };
        let folder = bench.folder.join(name);
        let mut banyan = Banyan::start_with(&folder, banyan::Timing::Local, 0, |mut options| {
            options.banyand = server;
            options
        })
        .await?;
        bench.version(name, banyan.version().await?);
        if product == Product::Baseline {
            cpu::BASELINE.get_or_init(|| banyan.cluster.process_ids().into_values().collect());
        }
        let source = Source::new(Arc::clone(&bench.persons));
        let batches = |clients| {
            Arc::new(Batches {
                clients,
                source: source.clone(),
            })
        };
        let count = self.persons.div_ceil(BATCH as u64);
        send(
            &batches(banyan.unary(1)?),
            callers(Row::RegistryBatch),
            count,
        )
        .await?;
        banyan.caught_up().await?;
        let leader = banyan.leader().await?;
        for (row, system) in rows {
            let clients = match row {
                _ if matches!(system, System::BanyanRegistrar | System::BaselineRegistrar) => {
                    vec![banyan.registrar()?]
                }
                Row::RegistryStreamWrites | Row::LocalStreamRead | Row::SteadyWrites => {
                    banyan.streams(1)?
                }
                _ => banyan.unary(callers(row))?,
            };
            let load = match row {
                Row::RegistryWrites256
                | Row::RegistryStreamWrites
                | Row::RegistryWrite1
                | Row::SteadyWrites => {
                    let target = banyan::registrations(clients, source.clone());
                    if row == Row::SteadyWrites {
                        self.steady = Some(Arc::clone(&target));
                    }
                    prepare(row, target).await?
                }
                Row::RegistryBatch => prepare(row, batches(clients)).await?,
                Row::LocalRead64 | Row::LocalStreamRead | Row::Linearizable64 => {
                    let linearizable = row == Row::Linearizable64;
                    let mut nodes = VOTERS.map(str::to_owned).to_vec();
                    nodes.retain(|node| !linearizable || *node != leader);
                    let pins = self.pins.clone();
                    prepare(
                        row,
                        Arc::new(banyan::Reads {
                            clients,
                            nodes,
                            pins,
                            linearizable,
                        }),
                    )
                    .await?
                }
                _ => bail!("{row:?} belongs to another phase"),
            };
            self.closed.insert((row, system), load);
        }
        Ok(Some(banyan))
    }
}
