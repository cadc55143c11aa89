//! The keys that sign ID tokens.
//!
//! A leader makes a key for each hour and keeps it only in memory, so no file, backup or province
//! holds one. It publishes the public halves through the log, an hour ahead, because clients cache
//! the set.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use banyan_document::{KeyError, SigningKey};
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::StoredTokenKey;
use banyan_wire::v1::ErrorDetail;

use crate::Service;
use crate::pipeline::consistency::ReadSnapshot;

const PERIOD_MS: i64 = 3_600_000;

/// This node's keys, by the number of their period.
#[derive(Default)]
pub(crate) struct TokenKeys(Mutex<BTreeMap<i64, Arc<SigningKey>>>);

pub(super) fn unusable(error: KeyError) -> ErrorDetail {
    ErrorDetail::new(Code::NodeFault, format!("cannot sign an ID token: {error}"))
}

impl TokenKeys {
    /// The key that signs at a time.
    pub(super) fn at(&self, time_ms: i64) -> Result<Arc<SigningKey>, ErrorDetail> {
        let period = time_ms / PERIOD_MS;
        let mut keys = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        keys.retain(|other, _| other.abs_diff(period) <= 2);
        if let Some(key) = keys.get(&period) {
            return Ok(Arc::clone(key));
        }
        let key = SigningKey::generate().and_then(|pem| SigningKey::parse(&pem));
        Ok(Arc::clone(
            keys.entry(period)
                .or_insert(Arc::new(key.map_err(unusable)?)),
        ))
    }

    /// Those of the present and the next key that the state lacks. Each is published until one
    /// period after its own.
    pub(super) fn unpublished(
        &self,
        reading: &ReadSnapshot,
        now_ms: i64,
    ) -> Result<Vec<StoredTokenKey>, ErrorDetail> {
        let (published, mut missing) = (reading.read(|view| view.token_keys())?, Vec::new());
        for time_ms in [now_ms, now_ms + PERIOD_MS] {
            let key = self.at(time_ms)?;
            if published.iter().all(|known| known.id != key.id()) {
                missing.push(StoredTokenKey {
                    expires_ms: (time_ms / PERIOD_MS + 2) * PERIOD_MS,
                    id: key.id(),
                    jwk: key.to_jwk(),
                });
            }
        }
        Ok(missing)
    }
}

impl Service {
    /// The keys that verify ID tokens, as a JSON Web Key Set.
    ///
    /// # Errors
    /// The state cannot be read.
    pub async fn id_token_keys(&self) -> Result<String, ErrorDetail> {
        // A new leader may have published its key together with the token that the caller holds.
        self.catch_up(std::time::Duration::from_secs(2)).await;
        let (keys, now_ms) = (
            self.read_local(|view| view.token_keys())?,
            self.clock.now_ms(),
        );
        let valid = keys
            .into_iter()
            .filter(|key| key.expires_ms > now_ms)
            .map(|key| key.jwk);
        Ok(format!(
            r#"{{"keys":[{}]}}"#,
            Vec::from_iter(valid).join(",")
        ))
    }
}
