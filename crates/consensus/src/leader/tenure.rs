//! No wait on a leader outlives its leadership.
//!
//! A leader that loses power closes no connection, so a call to it would last until its timeout,
//! long after a successor could have answered. Every call to a leader therefore ends as soon as
//! this node knows another one. It goes on while none is known, since the leader may yet answer.

use openraft::{Raft, async_runtime::watch::WatchReceiver as _, storage::RaftStateMachine};
use openraft_rt::AsyncRuntime;

use banyan_domain::NodeId;
use futures::future::{Either, select};

use crate::{Consensus, types::TypeConfig};

/// Why a call to a leader was given up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the leader has changed")]
pub struct Superseded;

pub(crate) async fn while_leading<R, SM, T>(
    raft: &Raft<TypeConfig<R>, SM>,
    leader: u64,
    call: impl Future<Output = T> + Unpin,
) -> Result<T, Superseded>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    let mut metrics = raft.server_metrics();
    let replaced = async move {
        loop {
            let known = metrics.borrow_watched().current_leader;
            if known.is_some_and(|it| it != leader) {
                return;
            }
            if metrics.changed().await.is_err() {
                return std::future::pending().await;
            }
        }
    };
    match select(call, Box::pin(replaced)).await {
        Either::Left((answer, _)) => Ok(answer),
        Either::Right(_) => Err(Superseded),
    }
}

impl<R, SM> Consensus<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    /// Awaits a call to `leader`.
    ///
    /// # Errors
    /// Another leader became known first. The call may have been served all the same.
    pub async fn while_leading<T>(
        &self,
        leader: NodeId,
        call: impl Future<Output = T> + Unpin,
    ) -> Result<T, Superseded> {
        while_leading(self.raft(), leader.get(), call).await
    }
}
