//! Writes of 600-byte values by key: the cost of gRPC, consensus and storage without the registry.
//!
//! Banyan runs as `banyan-bench-node`, because `banyand` has no such service (ADR 0027).

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::Result;
use banyan_drill::cluster;

use super::Bench;
use super::beside::{Load, callers, prepare};
use crate::cpu;
use crate::rows::{Product, Row};
use crate::systems::banyan::{Banyan, Timing};
use crate::systems::etcd::{self, Etcd, Values};
use crate::systems::postgres::Postgres;
use crate::systems::raw::{Batches, PutStream, Puts, RawNodes, RawSource, node_program};

/// Starts the three systems and measures them.
pub(super) async fn measure(bench: &mut Bench) -> Result<()> {
    let (folder, authority) = (&bench.folder, &bench.authority);
    let banyand = Some(node_program()?);
    let mut etcd = Etcd::start(&folder.join("etcd"), authority, etcd::Timing::Default).await?;
    let postgres = Postgres::start(&folder.join("postgres"), authority).await?;
    let with_program = |options| cluster::Options { banyand, ..options };
    let mut banyan =
        Banyan::start_with(&folder.join("banyan"), Timing::Local, 0, with_program).await?;
    let nodes = RawNodes::of(&banyan)?;
    let source = RawSource::default();
    let mut others = BTreeMap::new();
    for (row, system) in bench.plan.rows_of(Product::Etcd) {
        let puts = etcd::Puts::new(
            etcd.clients(callers(row)).await?,
            Values::Raw(source.clone()),
        );
        others.insert((row, system), prepare(row, puts).await?);
    }
    for (row, system) in bench.plan.rows_of(Product::Postgres) {
        let puts = postgres.puts(callers(row), source.clone()).await?;
        others.insert((row, system), prepare(row, puts).await?);
    }
    for (row, system, alternation) in bench.plan.runs() {
        let load = match others.get(&(row, system)) {
            Some(load) => load,
            None => &connect(row, &nodes, &mut banyan, source.clone()).await?,
        };
        cpu::wait_until_idle().await;
        let figures = load(bench.plan.window).await;
        bench.note(row, system, alternation, figures).await;
    }
    etcd.caught_up().await?;
    postgres.caught_up().await?;
    banyan.caught_up().await?;
    let leader = banyan.leader().await?;
    nodes.check(&banyan, &leader, &source).await
}

/// Connects to the current leader, because the raw service does not forward writes.
async fn connect(
    row: Row,
    nodes: &RawNodes,
    banyan: &mut Banyan,
    source: RawSource,
) -> Result<Load> {
    let leader = banyan.leader().await?;
    if row == Row::RawStreamWrites {
        let stream = PutStream::open(nodes.client(banyan, &leader)?, source).await?;
        return prepare(row, Arc::new(stream)).await;
    }
    let clients = nodes.clients(banyan, &leader, callers(row))?;
    match row {
        Row::RawBatch => prepare(row, Arc::new(Batches { clients, source })).await,
        _ => prepare(row, Arc::new(Puts { clients, source })).await,
    }
}
