//! Who sends a snapshot: another voter, if one can, and of those the nearest to the receiver. The leader does it itself only where nobody else can, so that
//! a province that joins costs it nothing (`docs/internals/consensus.md#choosing-the-sender`).
//!
//! Learners never do: a province could make up another one's state, and nothing that is cheaper than reading all of it would tell.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use banyan_domain::Position;
use banyan_seeded_bugs::{SeededBug, planted};
use futures::future::{BoxFuture, join_all};

use crate::{
    cluster::member::Member,
    state::{StateDisk, Voters},
    types::Vote,
};

/// So many times a voter may fail to get one receiver its snapshot, before others do.
const TRIES_MAX: usize = 3;
/// Whoever is nearer by less than this is as near.
const AS_NEAR: Duration = Duration::from_millis(10);

/// What a leader wants sent.
#[derive(Clone, Debug)]
pub struct SnapshotRequest {
    /// The leader's own, in whose name it is sent.
    pub ballot: Vote,
    /// Who needs a snapshot.
    pub receiver: u64,
    /// The same, as the membership names it.
    pub member: Member,
    /// The snapshot must cover this much: openraft takes the receiver to have it, and sends it what comes after.
    pub covers: Position,
}

/// What another voter has sent, and the receiver installed.
#[derive(Clone, Copy, Debug)]
pub struct Donated {
    /// What that snapshot covers.
    pub covers: Position,
    /// The receiver's after that.
    pub ballot: Vote,
}

/// How a snapshot came to nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    /// The sender or the receiver had no room for it at the moment. That speaks against neither.
    Busy,
    /// It broke off when a part had arrived, and can go on there.
    Partly,
    /// Nothing arrived.
    Failed,
}

/// Why another voter has not sent a snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotSent {
    /// What that says of it.
    pub cause: Cause,
    /// For the log.
    pub reason: String,
}

impl From<String> for NotSent {
    fn from(reason: String) -> Self {
        Self {
            cause: Cause::Failed,
            reason,
        }
    }
}

impl From<&str> for NotSent {
    fn from(reason: &str) -> Self {
        reason.to_owned().into()
    }
}

/// How a leader asks another voter. The simulator brings its own.
pub trait DonorWire: Sync {
    /// How long a message takes from that voter to the receiver and back, if it could send such a snapshot.
    ///
    /// # Errors
    /// Why it cannot.
    fn near(
        &self,
        donor: u64,
        member: &Member,
        wanted: &SnapshotRequest,
    ) -> BoxFuture<'static, Result<Duration, NotSent>>;

    /// Has it send one. Resolves once the receiver has installed it.
    ///
    /// # Errors
    /// Why it did not.
    fn donate(
        &self,
        donor: u64,
        member: &Member,
        wanted: &SnapshotRequest,
    ) -> BoxFuture<'static, Result<Donated, NotSent>>;
}

/// Who is to send a snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Sender {
    /// This voter, by its id.
    Voter(u64, Member),
    /// The leader: no other voter can.
    Leader,
    /// Nobody at the moment: those who could are busy, or whoever has sent a part does not answer.
    Nobody,
}

/// Whom a node asks when it leads. Clones are one.
#[derive(Clone, Debug, Default)]
pub struct Donors {
    voters: Voters,
    /// By receiver.
    tried: Arc<Mutex<BTreeMap<u64, Tried>>>,
}

/// What is known of the snapshots that a node was sent.
#[derive(Clone, Debug, Default)]
struct Tried {
    /// Who sent the last one that arrived, in whole or in part.
    last: Option<u64>,
    /// Whether that was a part, so that the rest is lacking.
    partly: bool,
    /// For whom the failures count.
    ballot: Option<Vote>,
    /// Who has failed since, each as often as it did.
    failed: Vec<u64>,
}

impl Donors {
    /// Of a cluster with these voters.
    #[must_use]
    pub fn among(voters: Voters) -> Self {
        Self {
            voters,
            tried: Arc::default(),
        }
    }

    fn tried(&self) -> MutexGuard<'_, BTreeMap<u64, Tried>> {
        self.tried.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Who is to send what is wanted. Tables differ from node to node: what a receiver has is of use only with whoever sent it, so that this one goes on,
    /// and leaders that never heard of each other choose alike.
    pub async fn choose(&self, wire: &impl DonorWire, wanted: &SnapshotRequest) -> Sender {
        let (leader, receiver) = (wanted.ballot.leader_id.voted_for, wanted.receiver);
        let Tried {
            last,
            partly,
            failed,
            ..
        } = self.tried_by(wanted);
        // A voter waits for nobody: until it has its state, one more loss may stop all writes.
        let patient = !wanted.member.voter;
        let goes_on = last.filter(|_| partly && patient);
        if goes_on == Some(leader) {
            return Sender::Leader;
        }
        let others = self.voters.without([leader, receiver]).into_iter();
        let others =
            others.filter(|(id, _)| failed.iter().filter(|tried| *tried == id).count() < TRIES_MAX);
        let asked = others.map(|(id, member)| async move {
            let near = wire.near(id, &member, wanted).await;
            (id, member, near)
        });
        let answers = join_all(asked).await;
        let refused = |id: u64| {
            let answer = answers.iter().find(|(asked, ..)| *asked == id);
            answer.and_then(|(.., near)| near.as_ref().err())
        };
        if let Some(donor) = goes_on
            && let Some(refusal) = refused(donor)
        {
            self.note(receiver, donor, Err(refusal.cause));
            return Sender::Nobody;
        }
        let busy = answers
            .iter()
            .any(|(.., near)| matches!(near, Err(refusal) if refusal.cause == Cause::Busy));
        let able = answers
            .into_iter()
            .filter_map(|(id, member, near)| Some((near.ok()?, id, member)));
        let nearest = able.min_by_key(|(distance, id, _)| {
            let near = distance.as_micros() / AS_NEAR.as_micros();
            // Of those that are as near each has its share of the receivers, whoever leads.
            (last != Some(*id), near, id ^ receiver)
        });
        match nearest {
            Some((distance, donor, member)) => {
                tracing::info!(
                    node = receiver,
                    donor,
                    distance_us = distance.as_micros(),
                    "another voter sends a snapshot"
                );
                Sender::Voter(donor, member)
            }
            None if busy && patient => Sender::Nobody,
            None => Sender::Leader,
        }
    }

    /// What is known of the receiver. Failures count for one leader in one term.
    fn tried_by(&self, wanted: &SnapshotRequest) -> Tried {
        let mut tried = self.tried();
        let tried = tried.entry(wanted.receiver).or_default();
        if tried.ballot.replace(wanted.ballot) != Some(wanted.ballot) {
            tried.failed.clear();
        }
        tried.clone()
    }

    /// Has a voter that was chosen send it, and gives the receiver's ballot.
    ///
    /// # Errors
    /// It did not get there. To be tried again after a pause.
    pub async fn send(
        &self,
        wire: &impl DonorWire,
        donor: u64,
        member: &Member,
        wanted: &SnapshotRequest,
    ) -> Result<Vote, String> {
        let sent = wire.donate(donor, member, wanted).await;
        let sent = sent.and_then(|donated| {
            let older = donated.covers.index < wanted.covers.index;
            if older && !planted(SeededBug::OlderDonor) {
                let (found, asked) = (donated.covers, wanted.covers);
                return Err(format!("it covers {found} where {asked} was asked for").into());
            }
            Ok(donated.ballot)
        });
        let ended = sent.as_ref().map(|_| ()).map_err(|unsent| unsent.cause);
        self.note(wanted.receiver, donor, ended);
        sent.map_err(|NotSent { reason, .. }| {
            format!("no snapshot came from node {donor}: {reason}")
        })
    }

    /// Takes note of what became of a snapshot that a node was sent, by another voter or the leader.
    pub fn note(&self, receiver: u64, sender: u64, ended: Result<(), Cause>) {
        let mut tried = self.tried();
        let tried = tried.entry(receiver).or_default();
        match ended {
            Ok(()) | Err(Cause::Partly) => {
                tried.last = Some(sender);
                tried.partly = ended.is_err();
                tried.failed.clear();
            }
            Err(Cause::Busy) => {}
            // Nobody is left, and the round begins again: with others than the leader, too, if it has sent a part.
            Err(Cause::Failed)
                if tried
                    .ballot
                    .is_some_and(|vote| vote.leader_id.voted_for == sender) =>
            {
                tried.partly = false;
                tried.failed.clear();
            }
            Err(Cause::Failed) => tried.failed.push(sender),
        }
    }
}

/// The newest snapshot of this node if it covers so much, or one that is taken for it.
///
/// # Errors
/// This node has not applied so much, goes on with another leader already, or cannot take a snapshot.
pub async fn covering<S: StateDisk>(
    state: &S,
    wanted: &SnapshotRequest,
) -> Result<S::Checkpoint, NotSent> {
    let enough = |at: Position| at.index >= wanted.covers.index || planted(SeededBug::OlderDonor);
    let newest = state.newest_checkpoint();
    let checkpoint = match newest.filter(|newest| enough(S::position_of(newest))) {
        Some(newest) => newest,
        None => {
            check_covers(state, wanted)?;
            let taken = state.checkpoint().await;
            taken.map_err(|error| error.to_string())?
        }
    };
    // No leader can vouch for what its successors have committed.
    if S::position_of(&checkpoint).term > wanted.ballot.leader_id.term {
        return Err("another leader has been elected".into());
    }
    Ok(checkpoint)
}

/// Whether a node could send what is wanted.
///
/// # Errors
/// It has not applied so much.
pub fn check_covers<S: StateDisk>(state: &S, wanted: &SnapshotRequest) -> Result<(), NotSent> {
    let applied = state.applied().map(|applied| applied.position);
    match applied {
        Some(applied) if applied.index >= wanted.covers.index => Ok(()),
        _ => Err(format!(
            "it has applied {}, and {} is wanted",
            applied.unwrap_or_default(),
            wanted.covers
        )
        .into()),
    }
}

#[cfg(test)]
mod tests;
