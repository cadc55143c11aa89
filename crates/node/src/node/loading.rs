//! `banyand load`: fills the data directory of a new cluster's first voter with a population,
//! before anything runs (`docs/internals/consensus.md#offline-import`).
//!
//! Every command goes through the same parsing, policy and domain rules as one that a client submits; what is left out is the log, and everything that
//! makes a log agree with others.

use std::collections::BTreeMap;
use std::io;

use banyan_consensus::Member;
use banyan_consensus::loading::{self, LoadError};
use banyan_domain::law::policy::Authorised;
use banyan_domain::person::{RowDoubt, RowKey};
use banyan_domain::{Actor, Envelope, NodeId, Position, Principal, Role, Timestamp, Units};
use banyan_domain::{CalendarDate, View as _};
use banyan_service::cluster::plan::planned_members;
use banyan_service::person::{Planner, Step};
use banyan_service::pipeline::clock::{Clock as _, SystemClock};
use banyan_service::pipeline::commands::batch::{Batch, prepare_import};
use banyan_service::pipeline::errors;
use banyan_storage::{
    EntryKind, EntryResult, Fault, FirstStart, Pending, ReadView, StateEntry, StoreOptions, Stores,
    UpgradeStep,
};
use banyan_topology::Node;
use banyan_wire::errors::Code;
use banyan_wire::outcome::outcome_to_wire;
use banyan_wire::record::{EncodedData, encode_data};
use banyan_wire::v1::batch_answer::Answer;
use banyan_wire::v1::{ErrorDetail, ListRow, SubmitBatchRequest, SubmitBatchResponse};
use banyan_wire::{doubt_to_wire, row_of, terms_from_wire};
use rand::Rng as _;
use rand::rngs::StdRng;
use std::sync::Arc;

use super::error::StartError;
use super::opening::{open_stores_with, runtime, store_options};
use crate::config::NodeConfig;

/// Commands in one sorted run. The importer sends 128,000 ahead of the answers, which must cover
/// the run that is being written and the one that is being decided.
const RUN_COMMANDS: u64 = 48_000;
/// Parsed batches that wait to be decided.
const QUEUED_BATCHES: usize = 6;
/// Unless a memory budget is set.
const BLOCK_CACHE_BYTES_MIN: usize = 256 << 20;
/// Bytes of the memory budget for each command of a run, which takes about a quarter of that.
const BUDGET_PER_COMMAND: usize = 40 << 10;

/// The data directory of a node that never ran, opened to be filled.
pub struct Loading {
    node: NodeId,
    members: BTreeMap<NodeId, Member>,
    actor: Actor,
    stores: Stores,
    next: Position,
    randomness: StdRng,
    /// The content that is loaded.
    content: String,
    /// What this load is known by, from its first try to its end.
    id: String,
    marked: bool,
    /// What earlier files have loaded. Rows of one file do not affect each other's verdicts.
    earlier: Option<Arc<ReadView>>,
}

/// Why a population cannot be loaded.
#[derive(Debug, thiserror::Error)]
pub enum LoadingError {
    /// The data directory cannot be opened.
    #[error(transparent)]
    Open(#[from] StartError),
    /// The cluster will be formed at another node, which would have nothing.
    #[error(
        "the cluster bootstraps from {first}, the first voter of its topology: import into that node"
    )]
    NotFirst {
        /// The node to load.
        first: String,
    },
    /// The node has run, or cannot be written to.
    #[error(transparent)]
    Load(#[from] LoadError),
    /// Another file was begun.
    #[error(
        "another import into this data directory was interrupted: finish that one first by importing its unchanged file again, or remove the data directory and import all files again"
    )]
    OtherContent,
    /// The directory could not be marked.
    #[error("the data directory cannot be written to")]
    Mark(#[from] io::Error),
    /// What is written in the audit records is no name of an actor.
    #[error("{0} is too long a name for the audit records")]
    Name(String),
}

/// A batch that is being applied.
pub struct Added {
    batch: Batch,
    results: Pending<Vec<EntryResult>>,
    /// Commands in it that had no fault.
    pub commands: usize,
}

impl Loading {
    /// Opens the data directory, or makes it. From the first batch to [`finish`](Self::finish) no node starts on it. Blocks. `content`: a word that tells what
    /// is loaded from everything else.
    ///
    /// # Errors
    /// [`LoadingError`].
    pub fn open(config: &NodeConfig, content: &str) -> Result<Self, LoadingError> {
        let (topology, node) = (config.topology(), config.node());
        let first = topology.first_voter().map(Node::name);
        if let Some(first) = first.filter(|first| *first != node.name()) {
            let first = first.to_owned();
            return Err(LoadingError::NotFirst { first });
        }
        let id = NodeId(node.id().get());
        // Nobody has shown a certificate: whoever may write to the data directory may do anything.
        let name = format!("offline-import@{}", node.name());
        let actor = Actor {
            principal: Principal::new(&name).map_err(|_| LoadingError::Name(name))?,
            role: Role::Centre,
            admitted_by: id,
            authentication: None,
        };
        let budget = config.storage().memory_budget.map(|it| it.as_usize());
        let options = load_options(store_options(config), budget);
        let stores = open_stores_with(config, FirstStart::Permitted, &options)?;
        loading::never_ran(&stores, id)?;
        let now = Timestamp(SystemClock.now_ms());
        loading::not_from_the_future(&stores, &stores.state, id, now)?;
        let mut randomness = rand::make_rng::<StdRng>();
        let of_this = |mark: &String| {
            let (id, marked) = mark.split_once(' ')?;
            (marked == content).then(|| id.to_owned())
        };
        let unfinished = stores.loading()?;
        let marked = unfinished.is_some();
        let id_of_load = match unfinished {
            Some(mark) => of_this(&mark).ok_or(LoadingError::OtherContent)?,
            // Whoever was interrupted at the very end goes on there.
            None => stores
                .loaded()?
                .as_ref()
                .and_then(of_this)
                .unwrap_or_else(|| format!("{:016x}", randomness.next_u64())),
        };
        let view = stores.state.shared_view().map_err(io::Error::other)?;
        let records = view.counters().map_err(io::Error::other)?.records();
        Ok(Self {
            earlier: (records > 0).then_some(view),
            node: id,
            members: planned_members(topology),
            actor,
            next: loading::next_position(&stores.state),
            stores,
            randomness,
            content: content.to_owned(),
            id: id_of_load,
            marked,
        })
    }

    /// What this load is known by, from its first try to its end.
    #[must_use]
    pub fn id(&self) -> &str {
        &self.id
    }

    fn mark(&mut self) -> io::Result<()> {
        if !self.marked {
            self.stores
                .begin_loading(&format!("{} {}", self.id, self.content))?;
            self.marked = true;
        }
        if self.next.index == 1 {
            // A new cluster starts at the newest level. An empty state has nothing to migrate.
            let target = self.stores.state.feature_level_max();
            let entry = StateEntry {
                position: self.next,
                kind: EntryKind::Upgrade(UpgradeStep { target, records: 0 }),
            };
            // A fault is sticky, so the next entry reports it.
            drop(self.stores.state.apply(vec![entry]));
            self.next.index += 1;
        }
        Ok(())
    }

    /// Parses and judges a batch, and has it applied. Blocks only while many are waiting.
    ///
    /// # Errors
    /// The directory could not be marked.
    pub fn add(&mut self, request: &SubmitBatchRequest) -> io::Result<Added> {
        self.mark()?;
        let mut batch = Batch::default();
        let salts: Vec<u64> = request
            .submissions
            .iter()
            .map(|_| self.randomness.next_u64())
            .collect();
        let today = CalendarDate::in_viet_nam(Timestamp(SystemClock.now_ms()));
        let planner = (self.earlier.as_deref()).map(|it| Planner::new(it, &self.actor, today));
        let mut planner = planner.transpose().map_err(io::Error::other)?;
        let prepared = prepare_import(
            Units::first_list(),
            &self.actor,
            &request.submissions,
            salts,
            &request.import_id,
        );
        for (prepared, submission) in prepared.zip(&request.submissions) {
            // Apply refuses a form whose own number it knows, so only the other rows are planned.
            let row = submission.command.as_ref().and_then(row_of);
            let row = row.filter(|it| it.numbered_by_position);
            match prepared {
                Ok(prepared) if prepared.dry_run => {
                    let text = "an offline import cannot be validated without being applied";
                    let detail = ErrorDetail::new(Code::ConsistencyNotServed, text);
                    batch.answer(Answer::Error(detail));
                }
                Ok(_) if let Some(key) = row.and_then(|it| RowKey::from_code(it.repeats)) => {
                    let refusal = doubt_to_wire(RowDoubt::Repeated, key, None);
                    batch.answer(Answer::Error(ErrorDetail::rejected(refusal)));
                }
                Ok(prepared) => match planner.as_mut().zip(row) {
                    None => batch.propose(prepared.envelope),
                    Some((planner, row)) => {
                        plan(planner, prepared.envelope.get(), row, &mut batch)?
                    }
                },
                Err(detail) => batch.answer(Answer::Error(detail)),
            }
        }
        let proposed = std::mem::take(&mut batch.proposed);
        let envelopes: Vec<Envelope> = proposed.into_iter().map(Authorised::into_inner).collect();
        let commands = envelopes.len();
        let entry = StateEntry {
            position: self.next,
            kind: EntryKind::Commands {
                time: Timestamp(SystemClock.now_ms()),
                // Here, and not on the one thread that applies.
                records: envelopes.iter().map(record).collect(),
                envelopes,
            },
        };
        self.next.index += 1;
        Ok(Added {
            batch,
            results: self.stores.state.apply(vec![entry]),
            commands,
        })
    }

    /// Makes what was added the state that the cluster begins with, and lets the node start. Returns where it stands. Blocks.
    ///
    /// # Errors
    /// [`LoadingError`]; the directory stays as it was, to be loaded further.
    pub fn finish(&mut self) -> Result<Position, LoadingError> {
        self.mark()?;
        self.earlier = None;
        let (log, state) = (&self.stores, &self.stores.state);
        // The membership takes its position from the stored state, so queued entries must be in it.
        state.apply(Vec::new()).wait().map_err(io::Error::other)?;
        let begun = runtime("loading", 1)?.block_on(loading::begin_with(
            log,
            state,
            self.node,
            &self.members,
        ))?;
        self.stores.end_loading()?;
        Ok(begun)
    }

    /// Lets go of the data directory.
    pub fn close(self) {
        let closed = self.stores.closed();
        drop((self.earlier, self.stores));
        // A process that ends before would tear RocksDB down under databases that are still closing.
        let _ = closed.wait(super::assembly::STORES_CLOSE_MAX);
    }
}

fn plan(
    planner: &mut Planner<'_>,
    sent: &Envelope,
    row: &ListRow,
    batch: &mut Batch,
) -> io::Result<()> {
    match terms_from_wire(row).map(|terms| planner.plan(sent, &terms)) {
        Ok(step) => match step.map_err(io::Error::other)? {
            Step::Answer(answer) => batch.answer(answer),
            Step::Submit(envelope, _) => batch.propose(*envelope),
        },
        Err(faults) => batch.answer(Answer::Error(ErrorDetail::invalid_fields(&faults))),
    }
    Ok(())
}

impl Added {
    /// Waits until the batch is applied and durable.
    ///
    /// # Errors
    /// The fault of the stores.
    pub fn settled(self) -> Result<SubmitBatchResponse, Fault> {
        let results = self.results.wait()?;
        let outcomes = results.iter().flat_map(|result| &result.outcomes);
        let answers = outcomes.map(|outcome| match errors::settled(outcome) {
            Ok(()) => Answer::Outcome(outcome_to_wire(outcome)),
            Err(detail) => Answer::Error(detail),
        });
        Ok(SubmitBatchResponse {
            answers: self.batch.answers(answers),
            as_of: None,
        })
    }
}

/// Adapts a node's options. The block cache and the import's look-up structures share the budget.
fn load_options(usual: StoreOptions, budget: Option<usize>) -> StoreOptions {
    let mut options = StoreOptions {
        loading: true,
        bulk: true,
        state_flush_commands: RUN_COMMANDS,
        apply_queue: QUEUED_BATCHES,
        background_threads: std::thread::available_parallelism().map_or(1, |it| it.get() as u32),
        ..usual
    };
    if let Some(budget) = budget {
        options.block_cache_bytes = options.block_cache_bytes.min(budget / 4);
        options.bulk_memory_bytes = budget - options.block_cache_bytes;
        options.state_flush_commands = RUN_COMMANDS.min((budget / BUDGET_PER_COMMAND) as u64);
    } else {
        options.block_cache_bytes = options.block_cache_bytes.max(BLOCK_CACHE_BYTES_MIN);
    }
    options
}

/// What stands in a log entry of a registration.
fn record(envelope: &Envelope) -> Option<EncodedData> {
    envelope
        .command
        .registration()
        .map(|register| encode_data(&register.data))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_memory_budget_bounds_the_load() {
        for (budget, cache, expected) in [
            (None, 64, (256, 5_120, 48_000)),
            (Some(2_048), 512, (512, 1_536, 48_000)),
            (Some(512), 8, (8, 504, 13_107)),
            (Some(512), 4_096, (128, 384, 13_107)),
        ] {
            let usual = StoreOptions {
                block_cache_bytes: cache << 20,
                ..StoreOptions::default()
            };
            let it = load_options(usual, budget.map(|mib: usize| mib << 20));
            let (cache, rest) = (it.block_cache_bytes >> 20, it.bulk_memory_bytes >> 20);
            assert_eq!((cache, rest, it.state_flush_commands), expected);
        }
    }
}
