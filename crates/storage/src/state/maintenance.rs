//! The maintenance thread: runs flushes, checkpoints and clean-up off the apply thread.

use std::sync::PoisonError;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

use super::checkpoint::{self, Checkpoint};
use super::core::Core;
use super::level_zero::has_backlog;
use super::view::Applied;
use crate::fault::Fault;
use crate::pending::Answer;

/// How long a replaced generation may lie about after its last reader is gone, and a received checkpoint after it has become useless. Also how late a
/// flush may begin.
const TICK: Duration = Duration::from_millis(500);

pub(super) enum UpkeepJob {
    Flush { answer: Answer<Option<Applied>> },
    Checkpoint { answer: Answer<Checkpoint> },
}

/// Runs until the store is closed.
pub(super) fn run(core: &Core, jobs: &Receiver<UpkeepJob>) {
    let (mut unflushed_since, mut is_stuck) = (None, false);
    let mut applied = core.applied();
    loop {
        match jobs.recv_timeout(TICK) {
            // Whoever asked may have stopped waiting.
            Ok(UpkeepJob::Flush { answer }) => drop(answer.send(core.flush())),
            Ok(UpkeepJob::Checkpoint { answer }) => drop(answer.send(take_checkpoint(core))),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => break,
        }
        let is_writing = std::mem::replace(&mut applied, core.applied()) != applied;
        core.shared
            .pacing
            .allow(is_writing && !has_backlog(&core.current()));
        unflushed_since = flush_if_due(core, unflushed_since);
        core.bury();
        core.clear_inbox();
        core.release_checkpoints();
        // A failure is the state's fault, which another attempt would only repeat.
        is_stuck = core.has_spoiled() && (is_stuck || take_checkpoint(core).is_err());
    }
}

/// Flushes what has been in memory alone for too long, or is too much: a node that lost its power applies it again before it is of use. Takes and says
/// since when there has been something.
fn flush_if_due(core: &Core, since: Option<Instant>) -> Option<Instant> {
    let unflushed = core.unflushed();
    if unflushed == 0 {
        return None;
    }
    let now = Instant::now();
    let since = since.unwrap_or(now);
    let options = &core.options;
    let due = unflushed >= options.state_flush_commands || now - since >= options.state_flush_every;
    if !due {
        return Some(since);
    }
    // Whatever is wrong is a sticky fault, which ends the node.
    drop(core.flush());
    // What was applied meanwhile is in memory alone.
    Some(now)
}

fn take_checkpoint(core: &Core) -> Result<Checkpoint, Fault> {
    core.flush()?;
    let generation = core.current();
    let result = {
        let mut hashes = core.hashes.lock().unwrap_or_else(PoisonError::into_inner);
        checkpoint::take(core, &generation, &mut hashes)
    };
    drop(generation);
    match result {
        Ok(checkpoint) => {
            core.keep(&checkpoint);
            Ok(checkpoint)
        }
        // Nothing to take a checkpoint of is no reason to stop.
        Err(fault) if core.applied().is_none() => Err(fault),
        Err(fault) => Err(core.fault.report_read(fault)),
    }
}
