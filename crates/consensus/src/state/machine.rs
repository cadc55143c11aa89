//! Applies committed entries: decodes them, hands them to the store's apply thread in groups, and answers every proposer.
//!
//! The store writes each group as one batch together with the applied position, and waits before until this node's own log is
//! durable through the group: the state is never more durable than the log.

use std::sync::{Arc, OnceLock};
use std::{fmt, io, marker::PhantomData};

use banyan_domain::Position;
use banyan_domain::engine::ENTRY_WEIGHT_MAX;
use banyan_storage::{EntryKind, EntryResult, FaultCell, InstallError, StateEntry, StateStore};
use futures::{FutureExt as _, Stream, StreamExt as _, future::BoxFuture};
use openraft::{
    EntryPayload, OptionalSend,
    storage::{ApplyResponder, EntryResponder, RaftStateMachine},
    type_config::alias::SnapshotOf,
};
use openraft_rt::AsyncRuntime;

use super::snapshot::{
    Past, SnapshotBuilder, SnapshotHandle, membership_from_bytes, membership_to_bytes,
    of_checkpoint, past_from_bytes,
};
use super::{Incarnation, Retired, StateDisk, Voters};
use crate::{
    cluster::facts::{self, Facts},
    log::payload::{self, Content},
    reads::barrier::FreshAsOf,
    types::{
        Entry, LogId, Membership, Payload, Response, SnapshotMeta, StoredMembership, TypeConfig,
        log_id, position,
    },
    writes::parts,
};

/// Entries of one group at most, and their bytes: what waits in memory beside the group that is being applied.
const GROUP_ENTRIES_MAX: usize = 64;
const GROUP_BYTES_MAX: usize = 4 << 20;

/// Payloads above this are decoded off the runtime: a thousand commands take milliseconds, in which heartbeats would wait.
const DECODE_INLINE_BYTES: usize = 16 << 10;

/// openraft's `RaftStateMachine` over the state store of a data directory, or over another [`StateDisk`].
pub struct StateMachine<R, S = StateStore> {
    state: S,
    fresh: FreshAsOf,
    members: Members,
    retired: Retired,
    voters: Voters,
    facts: Facts,
    incarnation: Incarnation,
    /// Set once consensus runs. From then on, apply waits if the state is too damaged for an entry.
    pub(crate) patient: Arc<OnceLock<FaultCell>>,
    runtime: PhantomData<fn() -> R>,
}

impl<R, S> fmt::Debug for StateMachine<R, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("StateMachine")
    }
}

impl<R, S> StateMachine<R, S> {
    /// Over the state of this node.
    pub fn new(state: S) -> Self {
        Self {
            state,
            fresh: FreshAsOf::default(),
            members: Members::default(),
            retired: Retired::default(),
            voters: Voters::default(),
            facts: Facts::from(Arc::default()),
            incarnation: Incarnation::default(),
            patient: Arc::default(),
            runtime: PhantomData,
        }
    }

    /// The nodes that were taken out of the membership, as far as this node has applied it.
    #[must_use]
    pub fn retired(&self) -> Retired {
        self.retired.clone()
    }

    /// The voters, as far as this node has applied the membership.
    #[must_use]
    pub fn voters(&self) -> Voters {
        self.voters.clone()
    }

    pub(crate) fn facts(&self) -> Facts {
        self.facts.clone()
    }

    /// Which incarnation of its cluster the state is in.
    #[must_use]
    pub fn incarnation(&self) -> Incarnation {
        self.incarnation.clone()
    }

    /// As of when the state is fresh: an installed snapshot resets it.
    #[must_use]
    pub fn fresh(&self) -> FreshAsOf {
        self.fresh.clone()
    }
}

/// The last membership that was handed to the store, and what came before it.
#[derive(Default)]
struct Members {
    current: Membership,
    /// The entry that set `current`.
    set_at: Option<LogId>,
    past: Past,
}

impl Members {
    /// Goes on to the next membership.
    fn follow(&mut self, next: &Membership) {
        let stays = |id: &u64| next.get_node(id).is_some();
        let gone = self
            .current
            .nodes()
            .map(|(id, _)| *id)
            .filter(|id| !stays(id));
        self.past.retired.extend(gone);
        if begins_anew(&self.current, next) {
            self.past.incarnation += 1;
        }
        self.current = next.clone();
    }
}

/// Whether the cluster was begun anew between two memberships. Consensus goes from one set of voters to another by a joint membership, which has
/// both (Ongaro 2014, section 4.3). That the next one has none of the voters' sets before happens only in [`recovery`](crate::recovery).
fn begins_anew(current: &Membership, next: &Membership) -> bool {
    let known = current.get_joint_config();
    let formed = known.iter().any(|voters| !voters.is_empty());
    formed
        && !next
            .get_joint_config()
            .iter()
            .any(|voters| known.contains(voters))
}

/// What an entry answers with.
#[derive(Clone, Copy)]
enum Shape {
    Nothing,
    Outcomes,
    DigestMark,
}

/// Who waits for an entry of a group, and for what, in the order of the group.
type Waiting<R> = Vec<(Shape, Option<ApplyResponder<TypeConfig<R>>>)>;

/// A group that the store is applying.
struct UnderWay<R: AsyncRuntime> {
    results: BoxFuture<'static, Result<Vec<EntryResult>, io::Error>>,
    waiting: Waiting<R>,
}

impl<R: AsyncRuntime, S: StateDisk> StateMachine<R, S> {
    /// Takes over the membership that the state holds.
    fn load_members(&mut self) -> Result<StoredMembership, io::Error> {
        let bytes = self.state.membership().unwrap_or_default();
        let stored = membership_from_bytes(&bytes)?;
        self.members = Members {
            current: stored.membership().clone(),
            set_at: *stored.log_id(),
            past: past_from_bytes(&bytes)?,
        };
        self.tell_members();
        Ok(stored)
    }

    fn tell_members(&self) {
        let Members { current, past, .. } = &self.members;
        self.facts.replace(Arc::new(past.facts.clone()));
        self.voters.set(current);
        self.retired.set(past.retired.clone());
        self.incarnation.set(past.incarnation);
    }

    /// Publishes the changed membership or facts, and returns the entry that stores them.
    fn members_entry(&self) -> Result<EntryKind, io::Error> {
        self.tell_members();
        let stored = StoredMembership::new(self.members.set_at, self.members.current.clone());
        membership_to_bytes(&stored, &self.members.past).map(EntryKind::Membership)
    }

    /// What the store does for an entry.
    async fn state_entry(&mut self, entry: Entry) -> Result<StateEntry, io::Error> {
        let at = position(&entry.log_id);
        let kind = match entry.payload {
            EntryPayload::Blank => EntryKind::Blank,
            EntryPayload::Membership(membership) => {
                self.members.follow(&membership);
                self.members.set_at = Some(entry.log_id);
                self.members_entry()?
            }
            EntryPayload::Normal(payload) => match decode::<R>(at, payload).await? {
                Content::Commands {
                    time,
                    envelopes,
                    records,
                } => EntryKind::Commands {
                    time,
                    envelopes,
                    records,
                },
                Content::Upgrade(step) => EntryKind::Upgrade(step),
                Content::Time(change) => EntryKind::Time(change),
                Content::Anchors(anchors) => EntryKind::Anchors(anchors),
                Content::Feed(update) => EntryKind::Feed(Box::new(update)),
                Content::Facts(update) => {
                    facts::merge(&mut self.members.past.facts, update);
                    self.members_entry()?
                }
                Content::DigestMark => EntryKind::DigestMark,
            },
        };
        Ok(StateEntry { position: at, kind })
    }

    /// Hands a group to the store, which queues it, and leaves the answer for later.
    fn submit(&self, entries: Vec<StateEntry>, waiting: Waiting<R>) -> UnderWay<R> {
        let (results, patient) = (self.state.apply(entries), Arc::clone(&self.patient));
        let results = Box::pin(async move {
            let results = results.await;
            match patient.get() {
                // An error would stop consensus, and with it this node's reads and its vote.
                Some(fault) if results.is_err() && fault.apply_stall().is_some() => {
                    Err(fault.occurred().await.into())
                }
                _ => results,
            }
        });
        UnderWay { results, waiting }
    }
}

impl<R: AsyncRuntime> UnderWay<R> {
    /// Waits for the store and answers whoever waits. A responder that is dropped would leave its proposer hanging, so that
    /// nothing is dropped here but after a fault, which ends the process.
    async fn finish(self) -> Result<(), io::Error> {
        let results = self.results.await?;
        if results.len() != self.waiting.len() {
            return Err(io::Error::other(
                "the state store returned the wrong number of results",
            ));
        }
        for (result, (shape, responder)) in results.into_iter().zip(self.waiting) {
            if let Some(responder) = responder {
                responder.send(match shape {
                    Shape::Nothing => Response::Nothing,
                    Shape::Outcomes => Response::Outcomes(result.outcomes),
                    Shape::DigestMark => Response::DigestMark(result.position),
                });
            }
        }
        Ok(())
    }
}

fn weight(kind: &EntryKind) -> usize {
    match kind {
        EntryKind::Commands { envelopes, .. } => parts::weight(envelopes),
        EntryKind::Upgrade(_) => ENTRY_WEIGHT_MAX,
        _ => 1,
    }
}

fn shape(kind: &EntryKind) -> Shape {
    match kind {
        EntryKind::Blank
        | EntryKind::Membership(_)
        | EntryKind::Upgrade(_)
        | EntryKind::Anchors(_)
        | EntryKind::Feed(_)
        | EntryKind::Time(_) => Shape::Nothing,
        EntryKind::Commands { .. } => Shape::Outcomes,
        EntryKind::DigestMark => Shape::DigestMark,
    }
}

async fn decode<R: AsyncRuntime>(at: Position, payload: Payload) -> Result<Content, io::Error> {
    let decoded = if payload.bytes().len() <= DECODE_INLINE_BYTES {
        payload::decode(at.index, &payload)
    } else {
        R::spawn_blocking(move || payload::decode(at.index, &payload)).await?
    };
    decoded.map_err(|fault| {
        tracing::error!(%fault, "a committed entry cannot be applied: this node must stop");
        io::Error::from(fault)
    })
}

impl<R: AsyncRuntime, S: StateDisk> RaftStateMachine<TypeConfig<R>> for StateMachine<R, S> {
    type SnapshotData = SnapshotHandle<S>;
    type SnapshotBuilder = SnapshotBuilder<R, S>;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), io::Error> {
        let applied = self.state.applied().map(|applied| log_id(applied.position));
        Ok((applied, self.load_members()?))
    }

    /// Drains what is ready into a group, hands it over, and gathers the next group while the store applies that one.
    async fn apply<Strm>(&mut self, entries: Strm) -> Result<(), io::Error>
    where
        Strm:
            Stream<Item = Result<EntryResponder<TypeConfig<R>>, io::Error>> + Unpin + OptionalSend,
    {
        // Polled again after its end, since the end may be seen while a group is gathered.
        let mut entries = entries.fuse();
        let mut under_way: Option<UnderWay<R>> = None;
        let mut next = entries.next().await;
        while let Some(first) = next.take() {
            let (mut group, mut waiting, mut bytes) = (Vec::new(), Vec::new(), 0);
            // A group is answered as a whole, so one that callers wait for is kept light.
            let mut awaited_weight = 0;
            let mut item = Some(first);
            while let Some(received) = item.take() {
                let (entry, responder) = received?;
                bytes += match &entry.payload {
                    EntryPayload::Normal(payload) => payload.bytes().len(),
                    EntryPayload::Blank | EntryPayload::Membership(_) => 0,
                };
                let entry = self.state_entry(entry).await?;
                if responder.is_some() {
                    awaited_weight += weight(&entry.kind);
                }
                waiting.push((shape(&entry.kind), responder));
                group.push(entry);
                if group.len() < GROUP_ENTRIES_MAX
                    && bytes < GROUP_BYTES_MAX
                    && awaited_weight < ENTRY_WEIGHT_MAX
                {
                    item = entries.next().now_or_never().flatten();
                }
            }
            let submitted = self.submit(group, waiting);
            if let Some(before) = under_way.replace(submitted) {
                before.finish().await?;
            }
            next = entries.next().await;
        }
        match under_way {
            Some(last) => last.finish().await,
            None => Ok(()),
        }
    }

    async fn try_create_snapshot_builder(&mut self, _force: bool) -> Option<Self::SnapshotBuilder> {
        Some(SnapshotBuilder::new(self.state.clone()))
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        SnapshotBuilder::new(self.state.clone())
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: SnapshotHandle<S>,
    ) -> Result<(), io::Error> {
        let verified = match snapshot {
            SnapshotHandle::Received(verified) => verified,
            // Never at start, because a checkpoint is never ahead of the state that it was taken from. The store suite hands the
            // checkpoint of one store to another.
            SnapshotHandle::Checkpoint(checkpoint) => {
                let state = self.state.clone();
                R::spawn_blocking(move || state.receive(checkpoint)).await??
            }
            SnapshotHandle::Nothing => return Ok(()),
        };
        match self.state.install(verified).await {
            Ok(applied) => {
                self.fresh.forget();
                self.load_members()?;
                if Some(log_id(applied.position)) != meta.last_log_id {
                    return Err(io::Error::other(
                        "the installed snapshot's position does not match its metadata",
                    ));
                }
            }
            // A newer state covers what the snapshot would have brought.
            Err(InstallError::Older { .. }) => return Ok(()),
            Err(error) => return Err(io::Error::other(error)),
        }
        // openraft wants to find it as the current snapshot. Its files are hard links to those just installed.
        self.state.checkpoint().await?;
        Ok(())
    }

    async fn get_current_snapshot(
        &mut self,
    ) -> Result<Option<SnapshotOf<TypeConfig<R>, SnapshotHandle<S>>>, io::Error> {
        self.state
            .newest_checkpoint()
            .map(of_checkpoint::<R, S>)
            .transpose()
    }
}
