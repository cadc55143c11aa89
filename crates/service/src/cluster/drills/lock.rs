//! The call that holds the drill lock and records signed results.

use banyan_domain::engine::Feature;
use banyan_domain::values::Fault;
use banyan_domain::{FeatureLevel, View};
use banyan_topology::objectives::scenarios;
use banyan_wire::internal_v1::{ClusterFacts, DrillStep};
use banyan_wire::v1::{
    DrillLock, DrillRecord, DrillResult, ErrorDetail, HoldDrillLockRequest, HoldDrillLockResponse,
};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use ring::signature::{self, UnparsedPublicKey, VerificationAlgorithm};
use x509_parser::parse_x509_certificate;

use crate::cluster::upgrade::{check_enabled, confirmed_progress};
use crate::pipeline::errors;
use crate::{CallContext, Service};

const HOLD_MS_MAX: u64 = 3_600_000;
const NAME_BYTES_MAX: usize = 64;
const STATEMENT_BYTES_MAX: usize = 4_096;
const CHAIN_BYTES_MAX: usize = 8_192;
/// One for each kind of key that a workstation signs with.
const ALGORITHMS: [&dyn VerificationAlgorithm; 4] = [
    &signature::ECDSA_P256_SHA256_ASN1,
    &signature::ECDSA_P384_SHA384_ASN1,
    &signature::ED25519,
    &signature::RSA_PKCS1_2048_8192_SHA256,
];

impl Service {
    /// The step that starts the ledger, if that is still to do. Intervals count from it.
    pub(crate) fn first_drill_step(&self) -> Result<Option<Box<DrillStep>>, ErrorDetail> {
        let is_due = Feature::DrillLedger.is_on(self.read_local(View::features)?)
            && self.consensus.facts().drills.is_none();
        Ok(is_due.then(|| {
            Box::new(DrillStep {
                now_ms: self.consensus.cluster_clock().now().get(),
                ..DrillStep::default()
            })
        }))
    }
}

pub(crate) async fn hold_drill_lock(
    service: &Service,
    context: &CallContext,
    request: &HoldDrillLockRequest,
) -> Result<HoldDrillLockResponse, ErrorDetail> {
    validate(request)?;
    let level = confirmed_progress(service, context).await?.level;
    check_enabled(FeatureLevel(level), Feature::DrillLedger.level())?;
    let operator = context.actor().principal.as_str().to_owned();
    let record = match request.statement.is_empty() {
        true => None,
        false => Some(DrillRecord {
            operator: operator.clone(),
            ..verified(
                request,
                service.facts.topology.cluster(),
                &context.caller.chain(),
            )?
        }),
    };
    let now_ms = service.consensus.cluster_clock().now().get();
    let lock = DrillLock {
        id: request.id.clone(),
        sequence: request.sequence,
        operator,
        workstation: request.workstation.clone(),
        scenario: request.scenario.clone(),
        began_ms: now_ms,
        until_ms: match request.hold_ms {
            0 => 0,
            hold_ms => now_ms.saturating_add_unsigned(hold_ms),
        },
    };
    let update = ClusterFacts {
        drill_step: Some(Box::new(DrillStep {
            now_ms,
            lock: Some(lock),
            record,
        })),
        ..ClusterFacts::default()
    };
    let proposed = service.consensus.propose_facts(update, context.remaining());
    Box::pin(proposed)
        .await
        .map_err(|error| errors::propose_detail(&error))?;
    let facts = service.consensus.facts();
    let lock = facts.drills.as_ref().and_then(|it| it.lock.clone());
    Ok(HoldDrillLockResponse { lock })
}

fn refusal(field: &'static str, rule: &'static str) -> ErrorDetail {
    ErrorDetail::invalid_fields(&[Fault::new(field, rule)])
}

fn validate(request: &HoldDrillLockRequest) -> Result<(), ErrorDetail> {
    let is_name =
        |text: &str| text.len() <= NAME_BYTES_MAX && text.bytes().all(|it| it.is_ascii_graphic());
    let name = "must have 1 to 64 printable ASCII characters";
    let is_scenario = request.hold_ms > 0 && scenarios().any(|it| it == request.scenario);
    let rules = [
        (!request.id.is_empty() && is_name(&request.id), "id", name),
        (is_name(&request.workstation), "workstation", name),
        (request.sequence > 0, "sequence", "must be at least 1"),
        (
            request.hold_ms <= HOLD_MS_MAX,
            "hold_ms",
            "must be at most an hour",
        ),
        (
            is_scenario || request.scenario.is_empty(),
            "scenario",
            "must name a drill, and be empty when the lock is released",
        ),
        (
            request.statement.len() <= STATEMENT_BYTES_MAX,
            "statement",
            "must have at most 4,096 bytes",
        ),
    ];
    let broken = rules.into_iter().find(|it| !it.0);
    broken.map_or(Ok(()), |(_, field, rule)| Err(refusal(field, rule)))
}

/// The record of a result that was signed with the key of `chain`, which TLS has verified.
fn verified(
    request: &HoldDrillLockRequest,
    cluster: &str,
    chain: &[u8],
) -> Result<DrillRecord, ErrorDetail> {
    let is_signed = parse_x509_certificate(chain).is_ok_and(|(_, signer)| {
        let key = &signer.public_key().subject_public_key.data;
        ALGORITHMS.into_iter().any(|algorithm| {
            let key = UnparsedPublicKey::new(algorithm, key);
            key.verify(request.statement.as_bytes(), &request.signature)
                .is_ok()
        })
    });
    if !is_signed || chain.len() > CHAIN_BYTES_MAX {
        let rule =
            "must be made with the key of the caller's certificate, whose chain has at most 8 KiB";
        return Err(refusal("signature", rule));
    }
    let result = DrillResult::parse(&request.statement)
        .filter(|it| it.cluster == cluster && it.lock_id == request.id)
        .ok_or_else(|| {
            refusal(
                "statement",
                "must be a result for this cluster and this lock",
            )
        })?;
    let (mut certificates, mut left) = (Vec::new(), chain);
    while let Ok((rest, _)) = parse_x509_certificate(left) {
        certificates.push(BASE64_STANDARD.encode(&left[..left.len() - rest.len()]));
        left = rest;
    }
    Ok(DrillRecord {
        outcome: result.outcome().into(),
        scenario: result.scenario,
        workstation: request.workstation.clone(),
        statement: request.statement.clone(),
        signature: BASE64_STANDARD.encode(&request.signature),
        certificates,
        ..DrillRecord::default()
    })
}
