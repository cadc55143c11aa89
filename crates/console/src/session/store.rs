//! The sessions in a node's memory, limited in number, idle time and age.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use banyan_oidc::Secret;

const SESSIONS_MAX: usize = 20_000;
const SESSIONS_PER_USER_MAX: usize = 8;
const AGE_MAX: Duration = Duration::from_secs(12 * 3_600);

pub(super) struct Store<T> {
    idle_timeout: Duration,
    /// Keyed by a hash of the cookie, so that the time of a look-up reveals nothing about it.
    sessions: Mutex<HashMap<String, Session<T>>>,
}

struct Session<T> {
    owner: String,
    started: Instant,
    expires: Instant,
    value: T,
}

impl<T: Clone> Store<T> {
    pub(super) fn new(idle_timeout: Duration) -> Self {
        Self {
            idle_timeout,
            sessions: Mutex::default(),
        }
    }

    /// Returns false if the store is full. A user at their own limit loses their idlest session.
    pub(super) fn insert(&self, cookie: &Secret, owner: &str, value: T, now: Instant) -> bool {
        let mut sessions = self.lock();
        sessions.retain(|_, session| now < session.expires);
        let own = sessions
            .iter()
            .filter(|(_, session)| session.owner == owner);
        let own: Vec<_> = own
            .map(|(key, session)| (session.expires, key.clone()))
            .collect();
        if own.len() >= SESSIONS_PER_USER_MAX
            && let Some((_, idlest)) = own.iter().min()
        {
            sessions.remove(idlest);
        }
        if sessions.len() >= SESSIONS_MAX {
            return false;
        }
        let session = Session {
            owner: owner.to_owned(),
            started: now,
            expires: now + self.idle_timeout,
            value,
        };
        sessions.insert(key(cookie), session);
        true
    }

    /// Only the user's activity restarts the idle timeout; a page that polls does not.
    pub(super) fn get(&self, cookie: &Secret, is_activity: bool, now: Instant) -> Option<T> {
        let mut sessions = self.lock();
        let session = sessions
            .get_mut(&key(cookie))
            .filter(|it| now < it.expires)?;
        if is_activity {
            session.expires = (now + self.idle_timeout).min(session.started + AGE_MAX);
        }
        Some(session.value.clone())
    }

    pub(super) fn remaining(&self, cookie: &Secret, now: Instant) -> Option<Duration> {
        self.lock()
            .get(&key(cookie))?
            .expires
            .checked_duration_since(now)
    }

    pub(super) fn remove(&self, cookie: &Secret) {
        self.lock().remove(&key(cookie));
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<String, Session<T>>> {
        self.sessions.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn key(cookie: &Secret) -> String {
    cookie.derive("session")
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: Duration = Duration::from_secs(60);

    #[test]
    fn activity_extends_a_session_up_to_its_maximum_age_and_polling_does_not() {
        for (is_activity, minutes) in [(false, 15), (true, 720)] {
            let (store, cookie, start) =
                (Store::new(15 * MINUTE), Secret("a".into()), Instant::now());
            store.insert(&cookie, "an", (), start);
            let ended = (0..1_000).find(|&minute| {
                store
                    .get(&cookie, is_activity, start + MINUTE * minute)
                    .is_none()
            });
            assert_eq!(ended, Some(minutes));
        }
    }

    #[test]
    fn a_user_displaces_only_their_own_sessions() {
        let (store, start) = (Store::new(15 * MINUTE), Instant::now());
        let cookie = |number: u32| Secret(number.to_string());
        for number in 0..11 {
            let owner = if number == 0 { "binh" } else { "an" };
            assert!(store.insert(&cookie(number), owner, (), start + MINUTE * number));
        }
        let ended = (0..11).filter(|&number| store.get(&cookie(number), false, start).is_none());
        assert_eq!(Vec::from_iter(ended), [1, 2]);
    }
}
