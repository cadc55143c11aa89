//! Checks a voter's access store against its hashes, its index and the anchors in the Raft log.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use banyan_domain::values::Fault;
use banyan_storage::ChainError;
use banyan_wire::internal_v1::ChainHead;
use banyan_wire::record::access::ChainId;
use banyan_wire::v1::{AccessViolation, ErrorDetail, VerifyAccessRequest, VerifyAccessResponse};
use tokio::time::Instant;

use super::anchors;
use super::chains::Chains;
use super::query::{self, unreadable};
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

const VIOLATIONS_MAX: usize = 100;
const DAMAGED: &str = "damaged";
/// A third voter or a new leader can be slightly behind the anchors.
const CATCH_UP_MAX: Duration = Duration::from_millis(1_500);
const CATCH_UP_POLL: Duration = Duration::from_millis(50);

pub(crate) async fn verify_access(
    service: &Service,
    context: &CallContext,
    request: &VerifyAccessRequest,
) -> Result<VerifyAccessResponse, ErrorDetail> {
    let (chains, mut faults) = (Chains(service), Faults::default());
    let [node, chain, next] = query::parse_cursor(&mut faults, &request.cursor).unwrap_or_default();
    if !chains.are_stored_here() {
        faults.0.push(Fault::new(
            "local",
            "only voters have a copy of the access log",
        ));
    }
    faults.none(())?;
    let _permit = query::admit(chains, context)?;
    if request.cursor.is_empty() {
        let anchoring =
            tokio::time::timeout_at(query::page_deadline(context), anchors::anchor(chains));
        #[expect(
            clippy::let_underscore_must_use,
            reason = "the rest is reported as unanchored"
        )]
        let _ = Box::pin(anchoring).await;
    }
    service.open_reading(context, None).await?;
    let mut check = Check {
        chains,
        page: VerifyAccessResponse {
            node: service.facts.name.clone(),
            ..Default::default()
        },
    };
    match check.run(context, ChainId { node, chain }, next).await {
        // The list of chains cannot be read, so the finding names none.
        Err(ChainError::Corrupt(cause)) => {
            tracing::error!(%cause, "a file of the access log is damaged");
            check.page.violations.push(AccessViolation {
                problem: DAMAGED.to_owned(),
                ..Default::default()
            });
        }
        other => other.map_err(unreadable)?,
    }
    Ok(check.page)
}

struct Check<'a> {
    chains: Chains<'a>,
    page: VerifyAccessResponse,
}

impl Check<'_> {
    async fn run(
        &mut self,
        context: &CallContext,
        resumed: ChainId,
        next: u64,
    ) -> Result<(), ChainError> {
        let (anchors, mut heads) = (self.chains.anchors()?, self.chains.heads().await?);
        let patience = Instant::now() + CATCH_UP_MAX.min(context.remaining() / 2);
        while anchors
            .0
            .iter()
            .any(|(id, it)| it.next > heads.of(*id).next)
            && Instant::now() < patience
        {
            tokio::time::sleep(CATCH_UP_POLL).await;
            heads = self.chains.heads().await?;
        }
        let deadline = query::page_deadline(context);
        let mut ids = BTreeSet::<ChainId>::new();
        ids.extend(anchors.0.keys().chain(heads.0.keys()).copied());
        for id in ids.split_off(&resumed) {
            let anchor = anchors.of(id);
            let mut rest =
                if id == resumed { next.max(1) } else { 1 }..anchor.next.max(heads.of(id).next);
            while !rest.is_empty() {
                rest.start = match self.segment(&anchor, rest.clone()).await {
                    // Where the next segment starts is unknown, so the rest cannot be checked.
                    Err(ChainError::Corrupt(cause)) => {
                        tracing::error!(%cause, "a file of the access log is damaged");
                        self.report(id, rest.clone(), DAMAGED)
                    }
                    other => other?,
                };
                if Instant::now() > deadline || self.page.violations.len() >= VIOLATIONS_MAX {
                    self.page.cursor = query::format_cursor([id.node, id.chain, rest.start]);
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    /// Checks the segment at the start of a range, and returns where the next one starts.
    async fn segment(&mut self, anchor: &ChainHead, rest: Range<u64>) -> Result<u64, ChainError> {
        let (id, from) = (anchor.id(), rest.start);
        let loaded = match self.chains.stored(id, from).await {
            Ok(None) => Err(ChainError::Missing(id, rest.end)),
            // A branch starts at a later number, without a hash.
            Ok(Some(it))
                if from == 1
                    && it.previous.is_empty()
                    && it.first > 1
                    && !(2..=it.first).contains(&anchor.next) =>
            {
                return Ok(it.first);
            }
            Ok(Some(it)) if it.first > from => Err(ChainError::Missing(id, it.first.min(it.next))),
            Ok(Some(it)) => banyan_backup::with_records(it, self.chains.0.images.as_deref()).await,
            Err(error) => Err(error),
        };
        let segment = match loaded {
            Err(ChainError::Missing(_, next)) => return Ok(self.report(id, from..next, "missing")),
            Err(ChainError::Damaged(_, next)) => return Ok(self.report(id, from..next, "changed")),
            other => other?,
        };
        let next = segment.next;
        self.page.records = self.page.records.saturating_add(next - from);
        self.page.unanchored = self
            .page
            .unanchored
            .saturating_add(next.saturating_sub(anchor.next.max(from)));
        let anchor = anchor.clone();
        let check = self.chains.blocking(move |stores| {
            // A damaged or missing predecessor has been reported already.
            let before = stores
                .access
                .segment(id, from - 1)
                .ok()
                .flatten()
                .filter(|it| it.next == from);
            Ok(if !segment.is_intact() {
                Some((from, "changed"))
            } else if let Some(before) = before.filter(|it| it.end() != segment.start()) {
                Some((before.first, "changed"))
            } else if (from + 1..=next).contains(&anchor.next)
                && segment.head_at(anchor.next) != anchor
            {
                // The hashes were recomputed, so any earlier record may differ.
                Some((1, "changed"))
            } else {
                (!stores.access.is_indexed(&segment)?).then_some((from, "not_indexed"))
            })
        });
        Ok(check.await?.map_or(next, |(first, problem)| {
            self.report(id, first..next, problem)
        }))
    }

    fn report(&mut self, id: ChainId, range: Range<u64>, problem: &str) -> u64 {
        self.page.violations.push(AccessViolation {
            chain: id.to_string(),
            first: range.start,
            last: range.end - 1,
            problem: problem.to_owned(),
        });
        range.end
    }
}
