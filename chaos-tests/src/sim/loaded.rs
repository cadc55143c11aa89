//! A nation that begins with a population, as `banyan import --offline` leaves it: on the disk of one voter, before anything runs.

use std::{collections::BTreeMap, sync::Arc};

use banyan_consensus::{Member, StateDisk as _, loading};
use banyan_domain::{Envelope, NodeId, Outcome};
use banyan_storage::{EntryKind, StateEntry};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use super::{
    clients::{Book, Population},
    clock::true_time,
    disk::Disk,
    nation::Nation,
    node::Node,
    runtime::{Host, now},
};

/// The first voter: the one at which the cluster is formed.
const FIRST: u64 = 1;
/// Persons of one batch at most.
const BATCH_MAX: usize = 20;

/// Loads what the plan wants, if it wants anything. Afterwards the power goes, or only the program has ended.
///
/// # Errors
/// What was not done.
pub async fn begin_with(nation: &Nation, seed: u64, known: &Book) -> Result<(), String> {
    let count = nation.plan().begins_with;
    let Some(node) = nation.node(FIRST).filter(|_| count > 0) else {
        return Ok(());
    };
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    rng.set_stream(0x10ad_0000);
    let population = Population::new(nation, seed, known, count);
    let mut batches = Vec::new();
    let mut rest = population.envelopes();
    while !rest.is_empty() {
        let (batch, after) = rest.split_at(rng.random_range(1..=BATCH_MAX).min(rest.len()));
        batches.push(batch.to_vec());
        rest = after;
    }
    let members = nation.living();
    let members = members.iter();
    let members = members.map(|node| (NodeId(node.id()), node.member.clone()));
    let outcomes = load(&node, batches, members.collect()).await?;
    if rng.random_bool(0.5) {
        node.machine.cut();
    }
    population.is_in(&outcomes);
    nation
        .observer()
        .sometimes("a nation began with a population");
    Ok(())
}

/// What `banyand load` does: in a process of its own, which ends then.
async fn load(
    node: &Arc<Node>,
    batches: Vec<Vec<Envelope>>,
    members: BTreeMap<NodeId, Member>,
) -> Result<Vec<Outcome>, String> {
    let host = Host::new("load");
    let loaded = Arc::clone(node);
    let loading = host.spawn(async move {
        let (_, observer) = loaded.wiring();
        let disk = Disk::open(&loaded.machine, observer, loaded.settings().group)?;
        loaded.machine.load(true);
        let mut outcomes = Vec::new();
        for envelopes in batches {
            let entry = StateEntry {
                position: loading::next_position(&disk),
                kind: EntryKind::Commands {
                    time: true_time(now()),
                    envelopes,
                    records: Vec::new(),
                },
            };
            let results = disk.apply(vec![entry]).await;
            let results = results.map_err(|error| error.to_string())?;
            outcomes.extend(results.into_iter().flat_map(|result| result.outcomes));
        }
        let begun = loading::begin_with(&disk, &disk, NodeId(loaded.id()), &members).await;
        begun.map_err(|error| error.to_string())?;
        loaded.machine.load(false);
        Ok(outcomes)
    });
    let outcomes = loading.await.map_err(|error| error.to_string())?;
    host.kill();
    node.machine.process_killed();
    outcomes
}
