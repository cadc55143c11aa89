//! Runs short computations off the Raft threads.

use std::{any::TypeId, io, sync::LazyLock};

use openraft_rt::AsyncRuntime;
use tokio::runtime::{Builder, Runtime};

use crate::TokioRuntime;

/// Used only for its blocking threads. Slow DNS look-ups can occupy all those of the Raft runtime.
static POOL: LazyLock<io::Result<Runtime>> = LazyLock::new(|| {
    Builder::new_current_thread()
        .thread_name("raft-work")
        .build()
});

/// Like `R::spawn_blocking`, which on Tokio would start a new thread for every call.
pub(crate) async fn compute<R: AsyncRuntime, T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> io::Result<T> {
    if TypeId::of::<R>() == TypeId::of::<TokioRuntime>()
        && let Ok(pool) = &*POOL
    {
        return Ok(pool.spawn_blocking(work).await?);
    }
    R::spawn_blocking(work).await
}

#[cfg(test)]
mod tests {
    use std::{sync::mpsc, thread};

    use super::*;

    #[test]
    fn computations_reuse_threads_and_do_not_wait_for_the_callers_pool() {
        let mut builder = Builder::new_current_thread();
        let runtime = builder.max_blocking_threads(1).build().unwrap();
        let (_release, held) = mpsc::channel::<()>();
        runtime.spawn_blocking(move || held.recv());
        let id = || thread::current().id();
        let worker = |_| runtime.block_on(compute::<TokioRuntime, _>(id)).unwrap();
        let workers: Vec<_> = (0..100).map(worker).collect();
        assert!((1..100).any(|at| workers[..at].contains(&workers[at])));
        assert!(!workers.contains(&id()));
    }
}
