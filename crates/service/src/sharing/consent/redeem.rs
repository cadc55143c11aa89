//! Exchanges an authorization code for an ID token. The log marks the code as used before the token
//! exists, so it works once on any node and across a failover.

use banyan_domain::engine::Feature;
use banyan_domain::person::read;
use banyan_domain::values::Fault;
use banyan_domain::{PersonId, Text, Timestamp, View as _};
use banyan_wire::internal_v1::{SignInChange, StoredCode, StoredConsent, feed_update::Change};
use banyan_wire::v1::{self, ErrorDetail};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD as BASE64, Engine as _};
use ring::digest::{SHA256, digest};

use super::gate::Gate;
use super::{Client, Refusal, keys, token};
use crate::cluster::upgrade::require_level;
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::purposes::{Grant, granted};
use crate::sharing::directory::query::{labels, relatives};
use crate::sharing::directory::usage::Used;
use crate::sharing::feed::update::{commit, open_at_leader};
use crate::{CallContext, Service};

const CODE_LIFETIME_MS: i64 = 60_000;
/// How long a used assertion is remembered after it expires, which covers the nodes' clocks.
const ASSERTION_MARGIN_MS: i64 = 5 * 60_000;
const ASSERTION_LIFETIME_MAX_MS: i64 = 2 * 3_600_000;

/// An authorization code. The state has only its hash.
pub(super) struct Code {
    expires_ms: i64,
    secret: [u8; 32],
}

impl Code {
    pub(super) fn new(service: &Service, now: Timestamp) -> Self {
        let mut secret = [0; 32];
        for half in secret.as_chunks_mut().0 {
            *half = service.scan_id().0;
        }
        Self {
            expires_ms: now.get() + CODE_LIFETIME_MS,
            secret,
        }
    }

    fn parse(text: &str) -> Option<Self> {
        let bytes = BASE64.decode(text).ok()?;
        let (expires, secret) = bytes.split_first_chunk()?;
        Some(Self {
            expires_ms: i64::from_be_bytes(*expires),
            secret: secret.try_into().ok()?,
        })
    }

    pub(super) fn text(&self) -> String {
        BASE64.encode([&self.expires_ms.to_be_bytes()[..], &self.secret].concat())
    }

    /// The fields by which the state finds it.
    pub(super) fn row(&self) -> StoredCode {
        StoredCode {
            expires_ms: self.expires_ms,
            hash: blake3::hash(&self.secret).as_bytes().to_vec().into(),
            ..Default::default()
        }
    }
}

/// A code that fits its request, with all that it stands for.
struct Valid {
    code: StoredCode,
    purpose: Grant,
    consent: StoredConsent,
    facts: banyan_domain::person::Reading,
}

pub(crate) async fn redeem_code(
    service: &Service,
    context: &CallContext,
    request: &v1::RedeemCodeRequest,
) -> Result<Logged<v1::RedeemCodeResponse>, ErrorDetail> {
    if request.idempotency_key.len() != 16 {
        return Err(ErrorDetail::invalid_fields(&[Fault::new(
            "idempotency_key",
            "must be 16 bytes",
        )]));
    }
    require_level(service, context, Feature::Consent.level()).await?;
    let reading = open_at_leader(service, context).await?;
    let now_ms = service.clock.now_ms();
    let valid = Box::new(check(service, context, &reading, request, now_ms)?);
    let issuer = service.issuer().ok_or(Refusal::NoIssuer)?;
    let assertion = assertion(context, request, now_ms)?;
    let plan = |reading: &ReadSnapshot| {
        let mut change = SignInChange {
            time_ms: now_ms,
            ..Default::default()
        };
        let rows = [
            (Some(&valid.code), Refusal::InvalidCode),
            (assertion.as_ref(), Refusal::AssertionUsed),
        ];
        for (row, refusal) in rows {
            let Some(row) = row else {
                continue;
            };
            let stored = reading.read(|view| view.code(row.expires_ms, &row.hash))?;
            match stored.map(|stored| stored.redeemed_by).unwrap_or_default() {
                key if key == request.idempotency_key => {}
                key if key.is_empty() => change.codes.push(StoredCode {
                    redeemed_by: request.idempotency_key.clone(),
                    ..row.clone()
                }),
                _ => return Err(refusal.into()),
            }
        }
        change.keys = service.token_keys.unpublished(reading, now_ms)?;
        Ok((change.codes.len() + change.keys.len() > 0).then_some(Change::SignIn(change)))
    };
    // A code that was used costs no query, and one that meets the day's limit is not used up.
    plan(&reading)?;
    service
        .charge(context, &reading, &valid.purpose, Used::query(true))
        .await?;
    drop(reading);
    let (reading, _) = commit(
        service,
        context,
        ("UseCode", valid.purpose.id.as_str()),
        &plan,
    )
    .await?;

    // The citizen may have withdrawn while this waited for its turn.
    let Valid {
        code,
        purpose,
        consent,
        facts,
    } = check(service, context, &reading, request, now_ms)?;
    let fields = token::confirmed(&facts, &purpose.released);
    let subject = token::Subject {
        facts: &facts,
        fields: &fields,
        consent: &consent,
        purpose: &purpose,
    };
    let authorization = code.authorization.unwrap_or_default();
    let claims =
        reading.read(|view| subject.claims(view, issuer, &authorization, Timestamp(now_ms)))?;
    let id_token = service
        .token_keys
        .at(now_ms)?
        .sign_token(&claims)
        .map_err(keys::unusable)?;
    let stated = Text::new(purpose.id.as_str()).ok();
    let mut access = Access::new("RedeemCode", stated, vec![facts.record.person])
        .naming(relatives(&facts, &fields));
    access.released = [vec!["pin"], labels(&fields)].concat();
    let response = v1::RedeemCodeResponse {
        id_token,
        purpose: purpose.id.as_str().into(),
    };
    service
        .disclose(context, reading, access, |_| response)
        .await
}

/// The row that marks a client assertion as used.
fn assertion(
    context: &CallContext,
    request: &v1::RedeemCodeRequest,
    now_ms: i64,
) -> Result<Option<StoredCode>, Refusal> {
    if request.assertion_id.is_empty() {
        return Ok(None);
    }
    let left_ms = request.assertion_expires_ms.saturating_sub(now_ms);
    if left_ms <= -ASSERTION_MARGIN_MS || left_ms > ASSERTION_LIFETIME_MAX_MS {
        return Err(Refusal::AssertionUsed);
    }
    let name = format!(
        "{} {}",
        context.actor().principal.as_str(),
        request.assertion_id
    );
    Ok(Some(StoredCode {
        expires_ms: request.assertion_expires_ms + ASSERTION_MARGIN_MS,
        hash: blake3::hash(name.as_bytes()).as_bytes().to_vec().into(),
        ..Default::default()
    }))
}

/// Every fault gets the same refusal.
fn check(
    service: &Service,
    context: &CallContext,
    reading: &ReadSnapshot,
    request: &v1::RedeemCodeRequest,
    now_ms: i64,
) -> Result<Valid, ErrorDetail> {
    let invalid = Refusal::InvalidCode;
    let row = Code::parse(&request.code)
        .filter(|code| code.expires_ms > now_ms)
        .ok_or(invalid)?
        .row();
    let code = reading
        .read(|view| view.code(row.expires_ms, &row.hash))?
        .ok_or(invalid)?;
    let (Some(authorization), Some(list)) = (&code.authorization, &code.list) else {
        return Err(invalid.into());
    };
    let (caller, verifier) = (context.actor().principal.as_str(), &request.code_verifier);
    let client = reading
        .read(|view| Client::of(view, caller))?
        .ok_or(invalid)?;
    let fits = authorization.client_id == caller
        && client.organisation == list.organisation
        && authorization.redirect_uri == request.redirect_uri
        && client.redirect_uris.contains(&request.redirect_uri)
        && (43..=128).contains(&verifier.len())
        && BASE64.encode(digest(&SHA256, verifier.as_bytes())) == authorization.code_challenge;
    let purpose = granted(reading, context, &list.id)?
        .filter(|_| fits)
        .ok_or(invalid)?;
    let today = service.reading_day(reading);
    let found = reading.read(|view| {
        let Some(person) = view.version(PersonId(code.person))? else {
            return Ok(None);
        };
        let (live, facts) = (
            Gate {
                view,
                purpose: &purpose,
                today,
            }
            .live(list, &person)?,
            read(view, &person, today)?,
        );
        let has_subject = token::has_subject(view, &facts)?;
        Ok(live
            .filter(|live| has_subject && live.consent().id == code.consent)
            .map(|live| (live, facts)))
    })?;
    let (consent, facts) = found.ok_or(invalid)?;
    Ok(Valid {
        code,
        purpose,
        consent,
        facts,
    })
}
