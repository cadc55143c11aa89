//! A shared value that can be replaced while the node runs.

use std::sync::Arc;

use tokio::sync::watch;

/// Clones share one value.
#[derive(Debug)]
pub struct Reloadable<T>(watch::Sender<Arc<T>>);

impl<T> Clone for Reloadable<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<T> From<Arc<T>> for Reloadable<T> {
    fn from(value: Arc<T>) -> Self {
        Self(watch::Sender::new(value))
    }
}

impl<T> Reloadable<T> {
    /// Returns the current value.
    #[must_use]
    pub fn current(&self) -> Arc<T> {
        Arc::clone(&self.0.borrow())
    }

    /// Replaces the value for all clones.
    pub fn replace(&self, value: Arc<T>) {
        self.0.send_replace(value);
    }

    /// Resolves when the current value, or a later one, meets the condition.
    pub async fn until(self, condition: impl Fn(&T) -> bool) {
        let mut changes = self.0.subscribe();
        while !condition(&self.current()) {
            // Cannot fail: `self` is a sender.
            let _ = changes.changed().await;
        }
    }
}
