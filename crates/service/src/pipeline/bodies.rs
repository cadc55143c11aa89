//! One byte budget for the requests and the unsent responses of all adapters.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use banyan_domain::Principal;
use banyan_wire::errors::Code;
use banyan_wire::transfers::time_for;
use banyan_wire::v1::ErrorDetail;
use bytes::Bytes;
use http_body::Body;
use tokio::time::{Instant, timeout_at};

use crate::pipeline::operation::Effect;

/// The budget of a node without `storage.memory_budget`.
pub const BUDGET_BYTES_DEFAULT: usize = 128 << 20;
/// This much of each message is not counted, so that a full budget refuses only large ones. The
/// limits on connections and calls bound the sum.
const FREE_BYTES: usize = 16 << 10;
const RETRY: Duration = Duration::from_millis(200);

/// The budget. A caller may hold as many bytes as remain free, which is at most half. Clones share
/// it.
#[derive(Clone)]
pub struct BodyBudget(Arc<Mutex<Shares>>);

struct Shares {
    limit: usize,
    /// Only the responses to writes can take this above the limit.
    used: usize,
    held: BTreeMap<Principal, usize>,
}

impl Shares {
    fn free(&self) -> usize {
        self.limit.saturating_sub(self.used)
    }

    fn held_by(&self, caller: &Principal) -> usize {
        self.held.get(caller).copied().unwrap_or(0)
    }
}

/// The share of one request or response, until it is dropped.
pub struct Reservation {
    budget: BodyBudget,
    caller: Principal,
    bytes: usize,
}

impl BodyBudget {
    /// A budget of so many bytes.
    #[must_use]
    pub fn new(bytes: usize) -> Self {
        Self(Arc::new(Mutex::new(Shares {
            limit: bytes,
            used: 0,
            held: BTreeMap::new(),
        })))
    }

    /// An empty reservation.
    #[must_use]
    pub fn open(&self, caller: &Principal) -> Reservation {
        Reservation {
            budget: self.clone(),
            caller: caller.clone(),
            bytes: 0,
        }
    }

    /// Reads a body, which counts until the result is dropped. Only bytes that have arrived count,
    /// so a caller cannot take the budget by announcing a length. The bytes that arrive extend
    /// `within`, so a slow line succeeds and a stalled one does not.
    ///
    /// # Errors
    /// The body is too large, incomplete or late, or the budget is used up.
    pub async fn read(
        &self,
        caller: &Principal,
        mut body: impl Body<Data = Bytes> + Unpin,
        bytes_max: usize,
        within: Duration,
    ) -> Result<Bytes, ErrorDetail> {
        let announced = usize::try_from(body.size_hint().lower()).unwrap_or(usize::MAX);
        check_size(announced, bytes_max)?;
        let mut buffer = Buffer(Vec::with_capacity(announced), self.open(caller));
        let invalid = |text| ErrorDetail::new(Code::InvalidFields, text);
        let (began, mut moved) = (Instant::now(), Instant::now());
        loop {
            let frame = poll_fn(|it| {
                let frame = std::pin::Pin::new(&mut body).poll_frame(it);
                frame.map(|it| it.map(Result::ok))
            });
            let deadline = moved.min(began + time_for(buffer.0.len())) + within;
            let late = |_| invalid(format!("the body did not arrive within {within:?}"));
            let Some(frame) = timeout_at(deadline, frame).await.map_err(late)? else {
                break;
            };
            let frame = frame.ok_or_else(|| invalid("the body is incomplete".into()))?;
            let data = frame.into_data().unwrap_or_default();
            check_size(buffer.0.len() + data.len(), bytes_max)?;
            buffer.1.grow_to(buffer.0.len() + data.len())?;
            buffer.0.extend_from_slice(&data);
            moved = Instant::now();
        }
        Ok(Bytes::from_owner(buffer))
    }

    /// Counts a response until the result is dropped. A small one needs no reservation.
    ///
    /// The response to a write is never refused, because it holds the outcome; see
    /// [`Self::check_overdraft`]. A response counts for at most half of the budget, so that the
    /// largest export can still be sent.
    ///
    /// # Errors
    /// The response is to a read, and the caller's share is used up.
    pub fn respond(
        &self,
        caller: &Principal,
        bytes: usize,
        effect: Effect,
    ) -> Result<Option<Reservation>, ErrorDetail> {
        if bytes <= FREE_BYTES {
            return Ok(None);
        }
        let counted = (bytes - FREE_BYTES).min(self.shares().limit / 2);
        let mut reservation = self.open(caller);
        reservation.grow_by(counted, effect == Effect::Writes)?;
        Ok(Some(reservation))
    }

    /// Refuses a write before it runs if its caller is far beyond its share.
    ///
    /// # Errors
    /// The caller holds more than twice what is free.
    pub fn check_overdraft(&self, caller: &Principal) -> Result<(), ErrorDetail> {
        let shares = self.shares();
        if shares.held_by(caller) / 2 > shares.free() {
            return Err(used_up());
        }
        Ok(())
    }

    fn shares(&self) -> MutexGuard<'_, Shares> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn used_up() -> ErrorDetail {
    let text = "node or caller limit of buffered bytes reached; unread responses count towards it";
    ErrorDetail::new(Code::Overloaded, text).with_retry_after(RETRY)
}

/// Refuses a request above its operation's limit.
///
/// # Errors
/// It is too large.
pub fn check_size(bytes: usize, bytes_max: usize) -> Result<(), ErrorDetail> {
    if bytes <= bytes_max {
        return Ok(());
    }
    let text = format!("the request exceeds this operation's limit of {bytes_max} bytes");
    Err(ErrorDetail::new(Code::MessageTooLarge, text))
}

impl Reservation {
    /// Covers a message of this size, unless it covers a larger one already.
    ///
    /// # Errors
    /// The caller's share is used up.
    pub fn grow_to(&mut self, bytes: usize) -> Result<(), ErrorDetail> {
        self.grow_by(bytes.saturating_sub(FREE_BYTES + self.bytes), false)
    }

    fn grow_by(&mut self, more: usize, may_overdraw: bool) -> Result<(), ErrorDetail> {
        if more == 0 {
            return Ok(());
        }
        let mut shares = self.budget.shares();
        let own = shares.held_by(&self.caller) + more;
        if own > shares.free() && !may_overdraw {
            return Err(used_up());
        }
        shares.used += more;
        shares.held.insert(self.caller.clone(), own);
        self.bytes += more;
        Ok(())
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        if self.bytes == 0 {
            return;
        }
        let mut shares = self.budget.shares();
        shares.used -= self.bytes;
        let own = shares.held.remove(&self.caller).unwrap_or(0);
        if own > self.bytes {
            shares.held.insert(self.caller.clone(), own - self.bytes);
        }
    }
}

struct Buffer(Vec<u8>, Reservation);

impl AsRef<[u8]> for Buffer {
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_caller_leaves_room_for_others_and_small_requests_always_fit() {
        let budget = BodyBudget::new(64 << 20);
        let fill = |name: &str| {
            let caller = Principal::new(name).unwrap();
            let hold = || {
                let mut it = budget.open(&caller);
                it.grow_to((1 << 20) + FREE_BYTES).ok().map(|()| it)
            };
            Vec::from_iter(std::iter::from_fn(hold))
        };
        let held = ["a", "b", "c", "d", "e", "f", "g", "h"].map(fill);
        assert_eq!(held.each_ref().map(Vec::len), [32, 16, 8, 4, 2, 1, 1, 0]);
        let mut small = budget.open(&Principal::new("a").unwrap());
        assert!(small.grow_to(FREE_BYTES).is_ok());
        drop(held);
        assert_eq!(fill("h").len(), 32);
    }

    #[test]
    fn unsent_responses_refuse_reads_and_further_writes_but_never_an_outcome() {
        let budget = BodyBudget::new(64 << 20);
        let [caller, other] = ["a", "b"].map(|it| Principal::new(it).unwrap());
        let respond = |caller, effect| budget.respond(caller, (1 << 20) + FREE_BYTES, effect);
        let mut unsent =
            Vec::from_iter(std::iter::from_fn(|| respond(&caller, Effect::Reads).ok()));
        assert_eq!(unsent.len(), 32);
        assert!(respond(&other, Effect::Reads).is_ok());
        assert!(budget.respond(&caller, FREE_BYTES, Effect::Reads).is_ok());
        while budget.check_overdraft(&caller).is_ok() {
            unsent.push(respond(&caller, Effect::Writes).unwrap());
        }
        assert_eq!(unsent.len(), 43);
        assert!(budget.check_overdraft(&other).is_ok());
        drop(unsent);
        assert!(budget.respond(&caller, 1 << 30, Effect::Reads).is_ok());
    }
}
