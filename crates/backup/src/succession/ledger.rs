//! Where the entries of a succession go: to a private state, or through a running cluster's log.

use std::time::Duration;

use banyan_consensus::{Clock as _, SystemClock, restore};
use banyan_domain::engine::Feature;
use banyan_domain::{FeatureLevel, Features, NodeId, Position, Timestamp, View as _};
use banyan_storage::{LogRecord, ReadView, StateStore};
use banyan_wire::internal_v1::{LogPayload, log_payload::Kind};
use prost::Message as _;

use crate::Replica;
use crate::error::{BackupError, Result, local};

const PROPOSE_TIMEOUT: Duration = Duration::from_secs(20);
/// A recovery that needs more log than this replaces the survivor's state instead.
const RECORDED_BYTES_MAX: usize = 256 << 20;

pub(crate) struct Ledger<'a> {
    pub(crate) state: &'a StateStore,
    pub(super) node: NodeId,
    /// The voter through which entries are proposed. Without one, no other node has the state.
    running: Option<&'a Replica>,
    /// Whether the state is a running cluster's or a copy of it, so that its level must stay.
    pub(super) keeps_level: bool,
    /// The entries that were applied, if they are wanted and few enough.
    pub(super) recorded: Option<Vec<LogRecord>>,
    recorded_bytes: usize,
    /// The hash of the last entry that was applied.
    pub(super) last_hash: Option<[u8; 32]>,
}

impl<'a> Ledger<'a> {
    pub(crate) fn private(state: &'a StateStore, node: NodeId) -> Self {
        Self {
            state,
            node,
            running: None,
            keeps_level: false,
            recorded: None,
            recorded_bytes: 0,
            last_hash: None,
        }
    }

    pub(super) fn running(replica: &'a Replica) -> Self {
        Self {
            running: Some(replica),
            keeps_level: true,
            ..Self::private(&replica.stores.state, replica.id)
        }
    }

    pub(crate) fn view(&self) -> Result<ReadView> {
        self.state.view().map_err(local)
    }

    pub(crate) fn features(&self) -> Result<Features> {
        self.view()?.features().map_err(local)
    }

    pub(crate) fn position(&self) -> Position {
        let applied = self.state.applied();
        applied.map(|it| it.position).unwrap_or_default()
    }

    /// A private state can be raised to level 3. A log needs level 4.
    pub(super) fn can_reserve(&self) -> Result<bool> {
        Ok(match self.keeps_level {
            true => Feature::Succession.is_on(self.features()?),
            false => self.state.feature_level_max() >= FeatureLevel::RELEASE_0_3,
        })
    }

    /// The time of the next commands. It is after every command that the state has.
    pub(super) fn time(&self) -> Timestamp {
        match (self.running, self.state.applied()) {
            (Some(_), _) => SystemClock.now(),
            (None, applied) => Timestamp(applied.map_or(0, |it| it.time.get()) + 1),
        }
    }

    /// Applies entries of a log to a private state.
    pub(crate) async fn replay(&mut self, records: Vec<LogRecord>) -> Result<()> {
        self.last_hash = records.last().map(restore::hash_of).or(self.last_hash);
        self.recorded_bytes += records.iter().map(|it| it.bytes.len()).sum::<usize>();
        let is_too_long = self.recorded_bytes > RECORDED_BYTES_MAX;
        self.recorded.take_if(|_| is_too_long);
        if let Some(recorded) = &mut self.recorded {
            recorded.extend(records.iter().cloned());
        }
        restore::replay(self.state, records).await.map_err(local)
    }

    /// Writes a new entry, and waits until the state shows it.
    pub(super) async fn write(&mut self, kind: Kind) -> Result<()> {
        let bytes = LogPayload { kind: Some(kind) }.encode_to_vec().into();
        let Some(replica) = self.running else {
            let Position { term, index } = self.position();
            let index = index + 1;
            return self.replay(vec![LogRecord { index, term, bytes }]).await;
        };
        let proposed = replica
            .consensus
            .propose_entry(bytes, PROPOSE_TIMEOUT)
            .await;
        proposed
            .map_err(|it| BackupError::Unavailable(format!("cannot write to the log: {it}")))?;
        replica.catch_up().await.map(drop)
    }
}
