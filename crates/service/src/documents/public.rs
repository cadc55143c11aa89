//! Verification without an account, and its rate limits.

use std::sync::Arc;
use std::time::Duration;

use banyan_document::tracking_number;
use banyan_domain::{Actor, Principal, Role};
use banyan_wire::errors::Code;
use banyan_wire::v1::{ErrorDetail, VerifyDocumentRequest, VerifyDocumentResponse};
use tokio::time::Instant;

use super::slip::track;
use super::verify::{METHOD, Signed, authenticate, check, invalid};
use crate::pipeline::access_log::{Access, PUBLIC};
use crate::pipeline::operation::Operation as _;
use crate::sharing::directory::limits::Windowed;
use crate::{Authenticated, CallContext, Deadline, Service};

const TIMEOUT: Duration = Duration::from_secs(8);
/// Checks of one person's documents in a minute. It keeps the holder of a code from flooding the
/// person's access log or using up the node's limit.
const PERSON_CHECKS_MAX: usize = 20;

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Counter {
    /// Counted apart, so that junk cannot crowd out real documents.
    Invalid,
    Signed,
    Person(String),
}

#[derive(Default)]
pub(super) struct Checks(Windowed<Counter, usize, 60_000>);

impl Checks {
    fn admit(&self, person: Option<String>, limit: usize, now_ms: i64) -> Result<(), ErrorDetail> {
        let count = |counter, limit| {
            self.0.with(counter, now_ms, |used, rest| {
                *used += 1;
                let error = || ErrorDetail::new(Code::Overloaded, "too many public checks");
                (*used <= limit)
                    .then_some(())
                    .ok_or_else(|| error().with_retry_after(rest))
            })
        };
        let Some(person) = person else {
            return count(Counter::Invalid, limit);
        };
        count(Counter::Person(person), PERSON_CHECKS_MAX)?;
        count(Counter::Signed, limit)
    }
}

impl Service {
    /// Whether this node verifies documents for callers without an account.
    #[must_use]
    pub fn has_public_page(&self) -> bool {
        self.documents.settings.public_page
    }

    /// Verifies a code for an anonymous caller. An invalid code or a bare tracking number reads no
    /// record and is not logged.
    ///
    /// # Errors
    /// The page is off, a rate limit is reached, or the check cannot be logged.
    pub async fn verify_in_public(
        &self,
        code: &str,
    ) -> Result<VerifyDocumentResponse, ErrorDetail> {
        let principal = Principal::new(PUBLIC)
            .ok()
            .filter(|_| self.has_public_page());
        let principal =
            principal.ok_or_else(|| ErrorDetail::new(Code::MethodUnknown, "no such page"))?;
        let signed = authenticate(self, code).await?;
        let person = signed.as_ref().ok().map(|signed| match signed {
            Signed::Document(it) => it.claims.sub.clone(),
            Signed::Legacy(it) => it.person.get().to_string(),
        });
        let limit = self.documents.settings.public_checks_per_minute;
        self.documents
            .checks
            .admit(person, limit, self.clock.now_ms())?;
        let signed = match signed {
            Ok(signed) => signed,
            Err(_) if let Some(tracking) = tracking_number(code) => return track(self, tracking),
            Err(cause) => return Ok(invalid(cause)),
        };
        // An agency without a purpose has no right to any record.
        let actor = Actor {
            principal,
            role: Role::Agency,
            admitted_by: self.facts.id,
            authentication: None,
        };
        let context = CallContext {
            caller: Arc::new(Authenticated {
                actor,
                not_after: 0,
                certificate: Default::default(),
            }),
            deadline: Deadline(Instant::now() + TIMEOUT),
            forwarded: false,
            organisation: None,
            office: None,
            reads_relatives: false,
            has_signed_in: false,
            comparison: None,
            named_pin: None,
            freshness: VerifyDocumentRequest::default().row().freshness,
        };
        let mut access = Access::new(METHOD, None, Vec::new());
        access.is_public = true;
        Ok(Box::pin(check(self, &context, &signed, access))
            .await?
            .release())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn neither_junk_nor_one_code_uses_up_the_limit() {
        let checks = Checks::default();
        let admitted = |person: Option<&str>, now| {
            (0..99)
                .filter(|_| checks.admit(person.map(String::from), 30, now).is_ok())
                .count()
        };
        assert_eq!(
            [None, Some("a"), Some("b")].map(|it| admitted(it, 0)),
            [30, 20, 10]
        );
        assert_eq!(
            [59_999, 60_000].map(|now| admitted(Some("a"), now)),
            [0, 20]
        );
    }
}
