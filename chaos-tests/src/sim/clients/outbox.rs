//! Provincial offices that queue commands in the real outbox.
//!
//! An office runs in its node's process, so it shares the node's crashes, pauses, partitions and
//! clock. Another node adopts its store if that one is lost or removed. Sometimes the store is
//! lost too, and only the exported files remain.

use std::{
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use banyan_domain::{FeatureLevel, View as _};
use banyan_outbox::{Error, MemoryStore, Outbox, WriteFailure};
use futures::FutureExt as _;
use futures::future::{abortable, join, try_join};
use openraft_rt::AsyncRuntime as _;

use super::{Book, Client};
use crate::sim::{
    clock::true_time,
    invariants::Invariant,
    nation::Nation,
    node::Node,
    runtime::{JoinHandle, Simulated, now, outside},
};

mod counter;
mod drain;
mod files;
mod ledger;

use files::Files;
use ledger::Ledger;

const SITES: [&str; 2] = ["nghe-an", "bac-ninh"];
/// Low enough for a long cut to fill the outbox.
const LIMIT: usize = 30;
/// The first client number of the offices.
const CLIENTS_FROM: u64 = 2_000;
const POLL: Duration = Duration::from_millis(100);

type Failure = Error<WriteFailure>;

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The offices of one run.
pub struct Offices(Vec<(Office, JoinHandle<()>)>);

impl Offices {
    /// Opens the offices, if the plan has any. They take commands in until `until`.
    pub fn start(nation: &Nation, seed: u64, until: Duration, known: &Book) -> Self {
        let ledger = Arc::default();
        let sites = SITES.into_iter().filter(|_| nation.plan().queues);
        let offices = sites.map(|site| Office {
            nation: nation.clone(),
            site,
            store: MemoryStore::default(),
            ledger: Arc::clone(&ledger),
            files: Arc::default(),
            until,
        });
        let start = |office: Office| {
            let courier = office.clone().carry_files(office.client(seed, known));
            let both = join(office.clone().supervise(seed, known.clone()), courier);
            (office, outside(Box::pin(both.map(drop))))
        };
        Self(offices.map(start).collect())
    }

    /// Waits until every outbox is drained.
    pub async fn drained(&mut self, within: Duration) {
        for (office, task) in &mut self.0 {
            if Simulated::timeout(within, task).await.is_err() {
                let what = format!(
                    "the outbox of {} did not drain: pending {:?}, {}, on node {:?}",
                    office.site,
                    office.open().map(|it| it.summary().has_pending()).ok(),
                    office.describe_files(),
                    office.node().map(|it| it.id()),
                );
                let observer = office.nation.observer();
                observer.violated(Invariant::Convergence, what);
            }
        }
    }

    /// Accounts for every queued command, once all nodes have converged.
    pub fn check(&self) {
        for (office, _) in &self.0 {
            office.report(office.account());
        }
    }
}

#[derive(Clone)]
struct Office {
    nation: Nation,
    site: &'static str,
    store: MemoryStore,
    ledger: Arc<Mutex<Ledger>>,
    files: Arc<Mutex<Files>>,
    until: Duration,
}

/// An office between a start and a crash.
struct Process<'a> {
    office: &'a Office,
    node: &'a Node,
    outbox: Mutex<Outbox<MemoryStore>>,
}

impl Office {
    /// Restarts the office until it has closed and has nothing left to send.
    async fn supervise(self, seed: u64, known: Book) {
        while self.has_work() || self.open().is_ok_and(|it| it.summary().has_pending()) {
            Simulated::sleep(POLL).await;
            let Some(node) = self.node() else {
                continue;
            };
            let mut clients = [(); 2].map(|()| self.client(seed, &known));
            self.maybe_lose_disk(&mut clients[0]);
            let (office, host) = (Arc::new(self.clone()), Arc::clone(&node));
            let alive = Arc::downgrade(&office);
            let (process, handle) = abortable(async move {
                office.report(Box::pin(office.run(&host, clients)).await);
            });
            node.spawn(async move { process.await.unwrap_or_default() });
            while alive.strong_count() > 0 && !self.is_removed(&node) {
                Simulated::sleep(POLL).await;
            }
            handle.abort();
        }
    }

    fn client(&self, seed: u64, known: &Book) -> Client {
        let number = CLIENTS_FROM + lock(&self.ledger).next_client();
        Client::new(self.nation.clone(), seed, number, known.clone())
    }

    fn is_removed(&self, node: &Node) -> bool {
        self.nation.is_gone(node.id()) || self.nation.observer().was_taken_out(node.id())
    }

    /// A running member at the outbox's feature level. After closing, it may be at any site.
    fn node(&self) -> Option<Arc<Node>> {
        let mut nodes = self.nation.at_site(self.site);
        if now() >= self.until {
            nodes.extend(self.nation.living());
        }
        nodes.retain(|node| !self.is_removed(node));
        nodes.into_iter().find(|node| {
            let features = node.machine.state().view().features().unwrap_or_default();
            node.registry().is_some() && features.level >= FeatureLevel::RELEASE_0_3
        })
    }

    fn open(&self) -> Result<Outbox<MemoryStore>, Failure> {
        Outbox::open(self.store.clone(), LIMIT)
    }

    /// A failed write ends the process, as it does on a real node.
    async fn run(&self, node: &Node, [clerk, courier]: [Client; 2]) -> Result<(), Failure> {
        let outbox = self.open()?;
        if self.audit(&outbox)?.iter().any(|it| it.stored.maybe_sent) {
            self.sometimes("an outbox restarted with an item in flight");
        }
        let process = Process {
            office: self,
            node,
            outbox: Mutex::new(outbox),
        };
        let (counter, drain) = (process.serve(clerk), process.drain(courier));
        try_join(Box::pin(counter), Box::pin(drain)).await.map(drop)
    }

    fn account(&self) -> Result<(), Failure> {
        let states = self
            .nation
            .living()
            .into_iter()
            .map(|it| it.machine.state());
        let Some(state) = states.max_by_key(|it| it.index()) else {
            return Ok(());
        };
        let (mut outbox, mut next) = (self.open()?, Some(0));
        while let Some(after) = next {
            match outbox.reconcile(&state.view(), after, true_time(now())) {
                // The last injected failure may still be due.
                Err(Error::Store(_)) => {}
                result => next = result?,
            }
        }
        self.check_exported();
        for item in self.audit(&outbox)? {
            self.check_final(&item, &state.view())?;
        }
        Ok(())
    }

    fn report(&self, result: Result<(), Failure>) {
        match result {
            Ok(()) => {}
            Err(Error::Store(_)) => self.sometimes("an outbox write failed"),
            Err(error) => self.violated(&error.to_string()),
        }
    }

    fn sometimes(&self, state: &'static str) {
        self.nation.observer().sometimes(state);
    }

    fn violated(&self, what: &str) {
        let what = format!("{}: {what}", self.site);
        let observer = self.nation.observer();
        observer.violated(Invariant::QueuedHasOneOutcome, what);
    }
}
