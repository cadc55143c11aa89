//! Keeps two imports from registering the same person at the same time.
//!
//! A row without a PIN is classified before it is proposed, and apply has no number by which to
//! refuse a second one. So its batch holds a claim on the person until the outcome is applied.

use std::collections::HashSet;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::{Arc, Mutex, PoisonError, Weak};

use banyan_domain::{Envelope, Principal, Timestamp};
use tokio::sync::watch;

/// The claims of the batches that this leader is processing.
#[derive(Default)]
pub(crate) struct Claims(Mutex<Vec<Weak<Claim>>>);

/// The persons of one batch. Dropping it releases them.
pub(super) struct Claim {
    /// Batches of one run never wait for each other, because its rows are different persons.
    run: Option<(Principal, Timestamp)>,
    persons: HashSet<u64>,
    released: watch::Sender<()>,
}

impl Claims {
    /// Waits until no other run claims any of the persons.
    pub(super) async fn take(&self, rows: &[&Envelope]) -> Arc<Claim> {
        let person = |row: &&Envelope| {
            let form = row.command.registration()?;
            let mut hasher = DefaultHasher::new();
            (form.data.name.folded(), form.data.birth_date.to_string()).hash(&mut hasher);
            form.number.issued().is_none().then(|| hasher.finish())
        };
        let claim = Arc::new(Claim {
            run: rows
                .first()
                .map(|it| (it.actor.principal.clone(), it.key.made())),
            persons: rows.iter().filter_map(person).collect(),
            released: watch::Sender::new(()),
        });
        while let Some(mut holder) = self.try_take(&claim) {
            #[expect(
                clippy::let_underscore_must_use,
                reason = "the only result is that the holder was dropped"
            )]
            let _ = holder.changed().await;
        }
        claim
    }

    /// Returns the claim that is in the way, if any.
    fn try_take(&self, claim: &Arc<Claim>) -> Option<watch::Receiver<()>> {
        let mut held = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        held.retain(|it| it.strong_count() > 0);
        let holder = (held.iter().filter_map(Weak::upgrade))
            .find(|it| it.run != claim.run && !it.persons.is_disjoint(&claim.persons));
        if holder.is_none() {
            held.push(Arc::downgrade(claim));
        }
        holder.map(|it| it.released.subscribe())
    }
}
