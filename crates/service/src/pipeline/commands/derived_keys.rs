//! Idempotency keys for callers whose request ids carry no time (ADR 0067).
//!
//! A key consists of the day, the number of rejected attempts on that day and a hash of the
//! request. Any node can therefore find an earlier outcome among the replicated ones.

use banyan_domain::sharing::directory::{DirectoryKey, DirectoryView as _};
use banyan_domain::values::limits::KEY_WINDOW_MS;
use banyan_domain::{
    Accepted, FeatureLevel, IdempotencyKey, MadeVersion, PersonId, Principal, StoredOutcome,
    Timestamp, Verdict, VersionNumber, View, ViewFault, dated_key,
};
use banyan_wire::errors::Code;
use banyan_wire::outcome::accepted_to_wire;
use banyan_wire::v1::{self, ErrorDetail, call::Method};

use crate::{CallContext, Service};

const DAY_MS: i64 = 86_400_000;
const ATTEMPTS_MAX: i64 = 100;
/// The callers of one request on one day that are looked at.
const CALLERS_MAX: usize = 16;

/// The state of a request.
#[derive(Debug, PartialEq)]
#[expect(clippy::large_enum_variant, reason = "short-lived, one per request")]
pub enum Progress {
    /// It was accepted. Findings are omitted, and the PIN is the current one.
    Accepted(v1::Accepted),
    /// It must be submitted with this key.
    Pending(IdempotencyKey),
}

impl Service {
    /// Looks up the caller's request with this hash, after a read barrier.
    ///
    /// # Errors
    /// The caller is suspended, there is no leader, or the request was rejected too often.
    pub async fn progress(
        &self,
        context: CallContext,
        hash: [u8; 10],
    ) -> Result<Progress, ErrorDetail> {
        self.look_up(context, hash, false).await
    }

    /// Like [`Self::progress`], for a registration that must happen once, whoever completes it.
    /// Before feature level 3, each caller's attempts are separate.
    ///
    /// # Errors
    /// As [`Self::progress`].
    pub async fn shared_progress(
        &self,
        context: CallContext,
        hash: [u8; 10],
    ) -> Result<Progress, ErrorDetail> {
        self.look_up(context, hash, true).await
    }

    /// Whether [`Self::shared_progress`] covers all callers.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn shares_progress(&self) -> Result<bool, ErrorDetail> {
        Ok(self.read_local(View::features)?.level >= FeatureLevel::RELEASE_0_3)
    }

    async fn look_up(
        &self,
        mut context: CallContext,
        hash: [u8; 10],
        is_shared: bool,
    ) -> Result<Progress, ErrorDetail> {
        let method = Method::Submit(v1::SubmitRequest::default());
        if let Err(detail) = self.check_account(&mut context, &method) {
            Box::pin(self.record_refusal(&context, &method, &detail)).await;
            return Err(detail);
        }
        let reading = self.open_latest(&context).await?;
        let found = reading.read(|view| {
            let own = find(view, &context.actor().principal, hash, self.clock.now_ms())?;
            let is_shared = is_shared && view.features()?.level >= FeatureLevel::RELEASE_0_3;
            if !is_shared || matches!(own, Some(Progress::Accepted(_))) {
                return Ok(own);
            }
            let key = IdempotencyKey::once(hash);
            let Some(person) = view.number(&DirectoryKey::Registered(key))? else {
                let earlier = accepted_for_anybody(view, hash, self.clock.now_ms())?;
                return Ok(earlier.or(Some(Progress::Pending(key))));
            };
            let made = made(view, PersonId(person), VersionNumber(1))?;
            Ok(Some(Progress::Accepted(accepted_to_wire(&made))))
        })?;
        let text = || format!("this request has been rejected {ATTEMPTS_MAX} times today");
        found.ok_or_else(|| ErrorDetail::new(Code::IdempotencyKeyInvalid, text()))
    }
}

/// The start of each day that may have keys. Tomorrow too, because another clock may be ahead.
fn days(now: i64) -> impl Iterator<Item = i64> {
    (-1..=KEY_WINDOW_MS / DAY_MS).map(move |age| now - now.rem_euclid(DAY_MS) - age * DAY_MS)
}

/// Finds a request that was accepted before feature level 3, when keys belonged to one caller.
fn accepted_for_anybody(
    view: &impl View,
    hash: [u8; 10],
    now: i64,
) -> Result<Option<Progress>, ViewFault> {
    let floor = Some(view.features()?.time.key_floor.get()).filter(|it| *it > now - KEY_WINDOW_MS);
    for start in days(now).chain(floor) {
        let first = IdempotencyKey::new(Timestamp(start), hash);
        for (key, caller) in view.stored_keys(first, Timestamp(start + 1), CALLERS_MAX)? {
            if key == first
                && let found @ Some(Progress::Accepted(_)) = find(view, &caller, hash, now)?
            {
                return Ok(found);
            }
        }
    }
    Ok(None)
}

fn find(
    view: &impl View,
    principal: &Principal,
    hash: [u8; 10],
    now: i64,
) -> Result<Option<Progress>, ViewFault> {
    // After the time was rewound, new keys must not be older than the floor.
    let floor = view.features()?.time.key_floor.get();
    let today = now - now.rem_euclid(DAY_MS);
    let mut pending = None;
    for start in days(now).chain([floor]) {
        for attempt in 0..ATTEMPTS_MAX {
            let key = IdempotencyKey::new(Timestamp(start + attempt), hash);
            let Some(stored) = view.outcome(principal, &key)? else {
                if start == today.max(floor) {
                    pending = Some(Progress::Pending(key));
                }
                break;
            };
            if let Some(accepted) = accepted(view, stored.verdict)? {
                return Ok(Some(Progress::Accepted(accepted_to_wire(&accepted))));
            }
        }
    }
    Ok(pending)
}

/// What is stored under a key of any kind.
pub(crate) fn stored_outcome(
    view: &impl View,
    principal: &Principal,
    key: IdempotencyKey,
) -> Result<Option<StoredOutcome>, ViewFault> {
    dated_key(view, principal, key)?.map_or(Ok(None), |key| view.outcome(principal, &key))
}

fn made(view: &impl View, person: PersonId, version: VersionNumber) -> Result<Accepted, ViewFault> {
    Ok(Accepted::Version(MadeVersion {
        person,
        pin: view.version(person)?.and_then(|it| it.pin),
        version,
        findings: Vec::new(),
    }))
}

fn accepted(view: &impl View, verdict: Verdict) -> Result<Option<Accepted>, ViewFault> {
    Ok(Some(match verdict {
        Verdict::Rejected { .. } => return Ok(None),
        Verdict::Accepted {
            person, version, ..
        } => made(view, person, version)?,
        Verdict::Stayed { made, .. } => Accepted::Stay(made),
        Verdict::Card { made, .. } => made.map_or(Accepted::CardSettings, Accepted::Card),
        Verdict::Recorded { number, .. } => Accepted::Recorded(None, number),
        Verdict::Reformed { reform, .. } => Accepted::Reform(reform),
    }))
}

#[cfg(test)]
mod tests {
    use banyan_domain::{
        AuthorisedScope, Fingerprint, MemoryView, Mutation, Position, Rejection, StoredOutcome,
    };

    use super::*;

    #[test]
    fn a_rejection_frees_the_request_and_an_acceptance_is_found_on_later_days() {
        let (mut view, principal) = (MemoryView::new(), Principal::new("a").unwrap());
        let (position, time) = (Position::default(), Timestamp(20_000 * DAY_MS - 1));
        let rejected = Verdict::Rejected {
            rejection: Rejection::DraftRefused,
            judged: AuthorisedScope::Command,
            position,
            time,
        };
        for verdict in [
            rejected,
            Verdict::Recorded {
                number: 7,
                judged: None,
                position,
                time,
            },
        ] {
            let Ok(Some(Progress::Pending(key))) = find(&view, &principal, [1; 10], time.0) else {
                panic!("the request is not pending");
            };
            assert!(view.outcome(&principal, &key).unwrap().is_none());
            let stored = Box::new(StoredOutcome {
                fingerprint: Fingerprint([0; 16]),
                verdict,
            });
            view.absorb([Mutation::PutOutcome {
                principal: principal.clone(),
                key,
                stored,
            }]);
        }
        for later in [-DAY_MS, 0, 1, 29 * DAY_MS] {
            let found = |hash| {
                find(&view, &principal, hash, time.0 + later)
                    .unwrap()
                    .unwrap()
            };
            assert_eq!(
                found([1; 10]),
                Progress::Accepted(v1::Accepted {
                    version: 7,
                    ..Default::default()
                })
            );
            assert!(matches!(found([2; 10]), Progress::Pending(_)));
            let shared = |hash| accepted_for_anybody(&view, hash, time.0 + later).unwrap();
            assert_eq!([[1; 10], [0; 10]].map(shared), [Some(found([1; 10])), None]);
        }
    }
}
