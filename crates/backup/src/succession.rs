//! Starts a new history. Restore, quorum recovery and take-over all do it here (ADR 0063).
//!
//! The kept state is compared with the end of each history that it leaves behind. Identifiers are
//! computed by apply and do not appear in the log, so states are compared, not entries. The result
//! is a list of log entries that reserve those identifiers, repeat the restrictions and tell
//! subscribers, and a report.

pub(crate) mod archive;
mod carry;
pub(crate) mod disks;
pub(crate) mod ledger;
pub(crate) mod parting;
pub(crate) mod recover;
pub(crate) mod take_over;

use std::collections::BTreeMap;

use banyan_consensus::{Clock as _, SystemClock};
use banyan_domain::cards::CardId;
use banyan_domain::{FeatureLevel, Timestamp, ViewFault};
use banyan_storage::{ReadView, Series};
use banyan_wire::backup::RestoredState;
use banyan_wire::internal_v1::succession::Skip;
use banyan_wire::internal_v1::{self as wire, log_payload::Kind};
use banyan_wire::json::timestamp;
use carry::Restrictions;
use ledger::Ledger;
use parting::{Parting, is_write};

use crate::error::{Result, local};

const MIGRATION_STEP_RECORDS: u32 = 10_000;
/// The PINs, and the card files, that one entry reserves.
const RESERVED_PER_ENTRY: usize = 20_000;
/// The series, their names in the report, and how many numbers beyond the known ones are reserved
/// for writes that no source has.
const SERIES: [(Series, &str, u64); 6] = [
    (Series::Persons, "records", 1_000_000),
    (Series::Households, "households", 1_000_000),
    (Series::Stays, "stays", 1_000_000),
    (Series::Events, "events", 1_000_000),
    (Series::CardFiles, "card_files", 100_000),
    (Series::Moves, "moves", 100_000),
];

/// How a discarded history relates to the kept one.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Relation {
    /// It continued the kept state, so whatever it lacks was removed.
    Continuation,
    /// It may never have had some of what the kept state has.
    Branch,
    /// A branch that the running cluster takes over.
    Rival,
    /// A take-over has already discarded it. Only its identifiers count.
    Abandoned,
}

/// What a new history inherits from the discarded ones.
#[derive(Default)]
pub(crate) struct Succession {
    pub(crate) report: RestoredState,
    /// Damage has kept a history from being read to its end.
    pub(crate) is_damaged: bool,
    pins: std::collections::BTreeSet<bytes::Bytes>,
    /// The number of serials that each card file has used.
    prints: BTreeMap<u64, u64>,
    next: BTreeMap<Series, u64>,
    restrictions: Vec<Restrictions>,
    /// The subscriptions of the registry that is being replaced.
    subscriptions: Vec<wire::StoredSubscription>,
    /// The writes of all discarded histories, by name.
    commands: BTreeMap<String, u64>,
    /// Writes up to this time are counted. Histories share their beginnings.
    counted: Option<Timestamp>,
    /// The first event that an earlier succession discarded and this one brings back.
    revived: Option<u64>,
    /// The first sequence from which both the kept and a discarded history have events.
    forked: Option<u64>,
}

impl Succession {
    /// Enters the kept state in the report.
    pub(crate) fn keep(&mut self, own: &ReadView, source: &str) -> Result<()> {
        let (report, applied) = (&mut self.report, own.applied().map_err(local)?);
        report.position = applied.map_or(0, |it| it.position.index);
        report.last_write = applied.and_then(|it| timestamp(it.time.get()));
        report.persons = own.count_persons().map_err(local)?;
        source.clone_into(&mut report.continued_from);
        Ok(())
    }

    /// Adds a discarded history by its final state. Histories come oldest first, and the last one
    /// with writes is the registry that is being replaced. Writes nothing.
    pub(crate) fn discard(
        &mut self,
        own: &ReadView,
        later: &ReadView,
        relation: Relation,
    ) -> std::result::Result<(), ViewFault> {
        let (found, _) = own.unreserved(later)?;
        self.pins.extend(found.pins);
        for it in found.prints {
            let used = self.prints.entry(it.card).or_default();
            *used = it.used.max(*used);
        }
        for (series, ..) in SERIES {
            let next = self.next.entry(series).or_default();
            *next = later.next_in(series)?.max(*next);
        }
        if relation == Relation::Abandoned {
            return Ok(());
        }
        let parting = Parting::of(own, later)?;
        let earliest =
            |known: Option<u64>, found: Option<u64>| known.into_iter().chain(found).min();
        self.revived = earliest(self.revived, parting::revived(own, later)?);
        self.forked = earliest(self.forked, parting.forked_event);
        self.count(later, parting.index)?;
        if parting.forked_event.is_some() {
            parting.find_clashes(own, later, &mut self.report)?;
        }
        carry::report_feed_losses(own, later, &mut self.report)?;
        let restrictions = Restrictions::find(own, later, &parting, relation)?;
        self.restrictions.push(restrictions);
        self.subscriptions = later.subscriptions()?;
        Ok(())
    }

    fn count(&mut self, later: &ReadView, from: u64) -> std::result::Result<(), ViewFault> {
        let (counted, mut writes) = (self.counted, BTreeMap::new());
        later.visit_audit(from, |record| {
            if is_write(record) {
                let name = record.command.label();
                *writes.entry(name.to_owned()).or_default() += 1;
                if Some(record.time) > counted {
                    *self.commands.entry(name.into()).or_default() += 1;
                }
                self.counted = self.counted.max(Some(record.time));
            }
        })?;
        self.report.discarded = writes;
        Ok(())
    }

    /// Whether a discarded history has a write that the kept state lacks.
    pub(crate) fn loses_writes(&self) -> bool {
        !self.commands.is_empty()
    }

    /// Whether the discarded histories hold no write, and nothing to reserve or carry forward.
    pub(crate) fn is_empty(&self) -> bool {
        !self.loses_writes()
            && self.pins.is_empty()
            && self.prints.is_empty()
            && self.restrictions.iter().all(Restrictions::is_empty)
    }

    /// Writes the first entries of the new history. Returns the report, and the restrictions that
    /// the rules refused.
    pub(crate) async fn begin(
        mut self,
        ledger: &mut Ledger<'_>,
    ) -> Result<(RestoredState, Vec<String>)> {
        // So far, the report has only been told of sources that are missing.
        let may_lack_writes = self.is_damaged || !self.report.unknown.is_empty();
        for (name, all) in &self.commands {
            let now = self.report.discarded.get(name).copied().unwrap_or(0);
            if *all > now {
                let earlier = &mut self.report.discarded_earlier;
                earlier.insert(name.clone(), all - now);
            }
        }
        if ledger.can_reserve()? {
            // An older release would ignore reservations.
            while ledger.features()?.level < FeatureLevel::RELEASE_0_3 {
                let step = wire::UpgradeStep {
                    target_level: FeatureLevel::RELEASE_0_3.0,
                    records: MIGRATION_STEP_RECORDS,
                    leader_time_ms: 0,
                };
                ledger.write(Kind::Upgrade(step)).await?;
            }
            self.reserve(ledger).await?;
        } else {
            let cause = "which numbers may be issued again; this feature level cannot reserve them";
            self.report.unknown.push(cause.into());
        }
        let (mut report, mut refused) = (self.report, Vec::new());
        for restrictions in self.restrictions {
            refused.extend(Box::pin(restrictions.apply(ledger, &mut report)).await?);
        }
        let view = ledger.view()?;
        if may_lack_writes {
            carry::report_unknown_withdrawals(&view, &mut report).map_err(local)?;
        }
        carry::report_lost_resumptions(&view, &self.subscriptions, &mut report).map_err(local)?;
        Ok((report, refused))
    }

    async fn reserve(&mut self, ledger: &mut Ledger<'_>) -> Result<()> {
        let (before, time_ms) = (ledger.view()?, SystemClock.now().get());
        let skips = SERIES.map(|(series, _, margin)| Skip {
            series: series as u32,
            next: self.next.get(&series).copied().unwrap_or(0),
            margin,
        });
        let mut entries = vec![wire::Succession {
            time_ms,
            skips: skips.into(),
            revived_from: self.revived.unwrap_or(0),
            forked_from: self.forked.unwrap_or(0),
            // Each may be used once, and may have been used since.
            drop_approvals: true,
            ..Default::default()
        }];
        self.report.reserved_pins = self.pins.len() as u64;
        let mut prints = Vec::new();
        for (card, used) in std::mem::take(&mut self.prints) {
            let known = before.serials_used(CardId(card)).map_err(local)?;
            self.report.reserved_serials += used.saturating_sub(known);
            prints.push(wire::succession::Prints { card, used });
        }
        let pins = Vec::from_iter(std::mem::take(&mut self.pins));
        entries.extend(pins.chunks(RESERVED_PER_ENTRY).map(|it| wire::Succession {
            pins: it.to_vec(),
            ..Default::default()
        }));
        entries.extend(
            prints
                .chunks(RESERVED_PER_ENTRY)
                .map(|it| wire::Succession {
                    prints: it.to_vec(),
                    ..Default::default()
                }),
        );
        for succession in entries {
            let update = wire::FeedUpdate {
                succession: Some(Box::new(succession)),
                ..Default::default()
            };
            ledger.write(Kind::Feed(update)).await?;
        }
        let after = ledger.view()?;
        for (series, name, _) in SERIES {
            let first = before.next_in(series).map_err(local)?;
            if let Some((range, _)) = after.reserved(series).map_err(local)?.next_range(first) {
                let numbers = &mut self.report.reserved_numbers;
                numbers.insert(name.into(), [range.start, range.end - 1]);
            }
        }
        Ok(())
    }
}
