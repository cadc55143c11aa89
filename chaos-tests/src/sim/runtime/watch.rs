//! A watch channel that wakes its receivers in a repeatable order.
//!
//! Tokio's channel spreads waiting receivers over several lists at random. This one keeps the value
//! in tokio's channel, but its receivers wait in a single list.

use std::sync::Arc;

use openraft_rt::watch::{self, RecvError, SendError};
use tokio::sync::{Notify, watch as inner};

/// The watch channel of the simulated runtime.
#[derive(Debug)]
pub struct Watch;

impl watch::Watch for Watch {
    type Sender<T: Send + Sync> = Sender<T>;
    type Receiver<T: Send + Sync> = Receiver<T>;
    type Ref<'a, T: Send + 'a> = inner::Ref<'a, T>;

    fn channel<T: Send + Sync>(value: T) -> (Sender<T>, Receiver<T>) {
        let (sender, receiver) = inner::channel(value);
        let waiting = Arc::<Notify>::default();
        let sender = Sender(sender, Arc::clone(&waiting));
        (sender, Receiver(receiver, waiting))
    }
}

/// The sending half.
#[derive(Debug)]
pub struct Sender<T>(inner::Sender<T>, Arc<Notify>);

impl<T> Clone for Sender<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone(), Arc::clone(&self.1))
    }
}

impl<T> Drop for Sender<T> {
    fn drop(&mut self) {
        // A run has one thread, so the channel is closed before a woken receiver is polled.
        if self.0.sender_count() == 1 {
            self.1.notify_waiters();
        }
    }
}

impl<T: Send + Sync> watch::WatchSender<Watch, T> for Sender<T> {
    fn send(&self, value: T) -> Result<(), SendError<T>> {
        self.0.send(value).map_err(|error| SendError(error.0))?;
        self.1.notify_waiters();
        Ok(())
    }

    fn send_if_modified<F: FnOnce(&mut T) -> bool>(&self, modify: F) -> bool {
        let modified = self.0.send_if_modified(modify);
        if modified {
            self.1.notify_waiters();
        }
        modified
    }

    fn borrow_watched(&self) -> <Watch as watch::Watch>::Ref<'_, T> {
        self.0.borrow()
    }

    fn subscribe(&self) -> Receiver<T> {
        Receiver(self.0.subscribe(), Arc::clone(&self.1))
    }
}

/// The receiving half.
#[derive(Debug)]
pub struct Receiver<T>(inner::Receiver<T>, Arc<Notify>);

impl<T> Clone for Receiver<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone(), Arc::clone(&self.1))
    }
}

impl<T: Send + Sync> watch::WatchReceiver<Watch, T> for Receiver<T> {
    async fn changed(&mut self) -> Result<(), RecvError> {
        while !self.0.borrow_and_update().has_changed() {
            // Fails once all senders are gone.
            self.0.has_changed().map_err(|_| RecvError(()))?;
            self.1.notified().await;
        }
        Ok(())
    }

    fn borrow_watched(&self) -> <Watch as watch::Watch>::Ref<'_, T> {
        self.0.borrow()
    }

    fn borrow_and_update(&mut self) -> <Watch as watch::Watch>::Ref<'_, T> {
        self.0.borrow_and_update()
    }
}
