//! Hides a result's type from the code that only carries it, so that this code is compiled once.

use std::any::Any;

use tokio::task::{JoinError, JoinHandle};

/// A value on its way back to the generic function that wrapped it.
pub struct Erased(Box<dyn Any + Send>);

impl Erased {
    /// Wraps a value.
    pub fn new<T: Send + 'static>(value: T) -> Self {
        Self(Box::new(value))
    }

    /// Returns the value.
    ///
    /// # Panics
    /// It has another type.
    #[must_use]
    pub fn restore<T: 'static>(self) -> T {
        *self
            .0
            .downcast()
            .expect("restored as the type that was erased")
    }
}

/// [`tokio::task::spawn_blocking`] without a copy of tokio's task code for each closure.
pub fn spawn_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> impl Future<Output = Result<T, JoinError>> {
    let task = spawn(Box::new(|| Erased::new(work())));
    async { task.await.map(Erased::restore) }
}

fn spawn(work: Box<dyn FnOnce() -> Erased + Send>) -> JoinHandle<Erased> {
    tokio::task::spawn_blocking(work)
}
