//! The one-time link and the single session that it opens.

use std::time::{Duration, Instant};

use blake3::{Hash, hash};
use rand::RngExt as _;
use rand::rngs::StdRng;

/// Holds hashes, which compare in constant time.
#[derive(Default)]
pub(super) struct OneTimeLink {
    idle_timeout: Duration,
    /// Where the next link leads after a timeout.
    pub(super) last_page: Option<String>,
    key: Option<Hash>,
    /// The cookie, and when the session ends without further activity.
    session: Option<(Hash, Instant)>,
}

impl OneTimeLink {
    pub(super) fn new(idle_timeout: Duration) -> Self {
        Self {
            idle_timeout,
            ..Self::default()
        }
    }

    /// Ends the session and returns the key of a new link.
    pub(super) fn reset(&mut self) -> String {
        let key = secret();
        (self.key, self.session) = (Some(hash(key.as_bytes())), None);
        key
    }

    /// Exchanges the key for a session cookie.
    pub(super) fn open(&mut self, key: &str, now: Instant) -> Option<String> {
        self.key.take_if(|known| *known == hash(key.as_bytes()))?;
        let cookie = secret();
        self.session = Some((hash(cookie.as_bytes()), now + self.idle_timeout));
        Some(cookie)
    }

    /// Returns the time left, if the cookie is that of the open session.
    pub(super) fn admits(
        &mut self,
        cookie: &str,
        is_activity: bool,
        now: Instant,
    ) -> Option<Duration> {
        let (cookie, session) = (hash(cookie.as_bytes()), self.session.as_mut());
        let (_, ends) = session.filter(|(known, ends)| *known == cookie && now < *ends)?;
        if is_activity {
            *ends = now + self.idle_timeout;
        }
        Some(*ends - now)
    }

    pub(super) fn is_idle(&self, now: Instant) -> bool {
        self.session.is_some_and(|(_, ends)| now >= ends)
    }
}

pub(crate) fn secret() -> String {
    hex::encode(rand::make_rng::<StdRng>().random::<[u8; 24]>())
}

#[cfg(test)]
mod tests {
    use super::*;

    const IDLE_TIMEOUT: Duration = Duration::from_secs(15 * 60);

    #[test]
    fn only_activity_keeps_the_session_open() {
        for is_activity in [true, false] {
            let (mut link, start) = (OneTimeLink::new(IDLE_TIMEOUT), Instant::now());
            let key = link.reset();
            assert_eq!(link.open("guess", start), None);
            let cookie = link.open(&key, start).unwrap();
            assert!(link.admits(&key, true, start).is_none());
            assert!(
                link.admits(&cookie, is_activity, start + IDLE_TIMEOUT / 2)
                    .is_some()
            );
            assert_eq!(
                link.admits(&cookie, true, start + IDLE_TIMEOUT).is_some(),
                is_activity
            );
        }
    }
}
