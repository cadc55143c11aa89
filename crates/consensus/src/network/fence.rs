//! Keeps nodes from before a restore away from the restored cluster (ADR 0063).
//!
//! Both have the same ids and certificates, so each peer request names the sender's timeline. It
//! travels in the user agent, which a channel adds to the requests of every service. A request
//! without one is from timeline 0.

use std::cmp::Ordering;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use banyan_storage::{Fault, Stores, TEST_TIMELINE};
use tonic::{Status, metadata::MetadataMap};

use super::final_refusal::FinalRefusal;

const PRODUCT: &str = "banyan-timeline/";
const FENCED: &str =
    "the cluster was restored from a backup, and this node's data predates the restore";
const EMPTY: &str = "the receiver was restored without a registry and waits for a restored first voter; to rejoin the running cluster, replace it (docs/runbooks/machine-replaced.md)";
const TEST_COPY: &str = "the receiver is a test restore";

#[derive(Debug)]
pub(crate) struct Fence {
    stores: Stores,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    timeline: i64,
    /// A voter's request was admitted, and may write to the log at any moment.
    joined: bool,
}

impl Fence {
    pub(crate) fn open(stores: Stores) -> io::Result<Arc<Self>> {
        let timeline = stores.timeline().read()?;
        let state = Mutex::new(State {
            timeline,
            joined: false,
        });
        Ok(Arc::new(Self { stores, state }))
    }

    pub(crate) fn timeline(&self) -> i64 {
        self.state().timeline
    }

    pub(crate) fn user_agent(&self) -> String {
        format!("{PRODUCT}{}", self.timeline())
    }

    /// Admits requests of this node's timeline. When a voter has a newer one, an empty node adopts
    /// it and any other node stops. Only a node with a registry tells an older one to stop.
    pub(crate) fn check(&self, request: &MetadataMap, voter: bool) -> Result<(), Status> {
        let denied = Status::permission_denied;
        let theirs = timeline_of(request).unwrap_or(0);
        let mut state = self.state();
        match theirs.cmp(&state.timeline) {
            Ordering::Equal => {}
            // The restore that it waits for may never happen.
            Ordering::Less if self.stores.state.applied().is_none() => return Err(denied(EMPTY)),
            Ordering::Less => return Err(FinalRefusal::Removed.into()),
            Ordering::Greater if state.timeline == TEST_TIMELINE => return Err(denied(TEST_COPY)),
            Ordering::Greater if !voter => return Err(denied(FENCED)),
            Ordering::Greater => {
                let has_data = self.stores.log.read_vote().is_some();
                if has_data {
                    self.stores.refuse_from_now_on();
                }
                if has_data || state.joined {
                    self.stores.fault().set(Fault::new("log", FENCED));
                    return Err(denied(FENCED));
                }
                let stored = self.stores.timeline().write(&theirs);
                stored.map_err(|_| denied("the receiver cannot store the cluster's timeline"))?;
                state.timeline = theirs;
            }
        }
        state.joined |= voter;
        Ok(())
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn timeline_of(request: &MetadataMap) -> Option<i64> {
    let agent = request.get("user-agent")?.to_str().ok()?;
    agent
        .split(' ')
        .find_map(|word| word.strip_prefix(PRODUCT)?.parse().ok())
}
