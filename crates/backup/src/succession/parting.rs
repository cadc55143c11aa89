//! Finds where two states' histories part. Audit records and events are never removed, so the
//! states share a prefix of each.

use banyan_domain::legacy::UPGRADE_PRINCIPAL;
use banyan_domain::sharing::drafts::RESTORE_PRINCIPAL;
use banyan_domain::{
    AuditRecord, Decision, EventSequence, PersonId, Timestamp, VersionNumber, View as _, ViewFault,
};
use banyan_storage::{ReadView, Series, first_where_not};
use banyan_wire::backup::RestoredState;

const PAGE: usize = 256;

type Read<T> = Result<T, ViewFault>;

pub(crate) struct Parting {
    /// The log index after the last shared command, and that command's time.
    pub(crate) index: u64,
    time: Timestamp,
    /// The sequence after the last shared event.
    pub(crate) event: u64,
    /// The same, if both states have later events.
    pub(crate) forked_event: Option<u64>,
    /// Whether the first state has later writes, and whether the second has.
    pub(crate) own_goes_on: bool,
    pub(crate) other_goes_on: bool,
}

/// Whether a record is of somebody's accepted command. Migrations and successions can be repeated.
pub(crate) fn is_write(record: &AuditRecord) -> bool {
    record.decision == Decision::Accepted
        && record.actor.principal.as_str() != UPGRADE_PRINCIPAL
        && record.office.as_str() != RESTORE_PRINCIPAL
}

impl Parting {
    pub(crate) fn of(own: &ReadView, other: &ReadView) -> Read<Self> {
        let command = |view: &ReadView, index| Ok(view.audit_from(index, 0, 1)?.pop());
        let end = own.applied()?.map_or(0, |it| it.position.index + 1);
        let index = first_where_not(end, |index| {
            let first: Option<AuditRecord> = command(own, index)?;
            Ok(first.is_some() && first == command(other, index)?)
        })?;
        let event_at = |view: &ReadView, at| Ok(view.events_from(EventSequence(at), 1)?.pop());
        let event = first_where_not(own.next_in(Series::Events)?, |at| {
            let first = event_at(own, at)?;
            Ok(first.is_some() && first == event_at(other, at)?)
        })?
        .max(1);
        let last = index
            .checked_sub(1)
            .map_or(Ok(None), |it| command(own, it))?;
        let is_forked = event_at(own, event)?.is_some() && event_at(other, event)?.is_some();
        Ok(Self {
            index,
            time: last.map_or(Timestamp(0), |it| it.time),
            event,
            forked_event: is_forked.then_some(event),
            own_goes_on: has_writes(own, index)?,
            other_goes_on: has_writes(other, index)?,
        })
    }

    /// Returns the time from which the restrictions of `other` are carried forward.
    pub(super) fn carried_since(&self, other: &ReadView) -> Read<Timestamp> {
        // The kept history may since have lifted what the last shared command restricted.
        let mut since = Timestamp(self.time.get() + i64::from(self.own_goes_on));
        // After a rewind, a later command can have an earlier time.
        if other.features()?.time.rewound_from >= self.time {
            other.visit_audit(self.index, |it| since = since.min(it.time))?;
        }
        Ok(since)
    }

    /// Reports the identifiers that both histories have issued since they parted. No reservation
    /// can undo that.
    pub(super) fn find_clashes(
        &self,
        own: &ReadView,
        other: &ReadView,
        report: &mut RestoredState,
    ) -> Read<()> {
        let first = |view: &ReadView, id: PersonId| view.version_at(id, VersionNumber(1));
        for id in other.persons_changed_from(self.event)? {
            let (ours, Some(theirs)) = (first(own, id)?, first(other, id)?) else {
                continue;
            };
            if ours
                .as_ref()
                .is_some_and(|it| it.provenance == theirs.provenance)
            {
                continue;
            }
            let is_another = |it: &banyan_domain::PersonVersion| {
                (&it.data.name, &it.data.birth_date) != (&theirs.data.name, &theirs.data.birth_date)
            };
            if ours.as_ref().is_some_and(is_another) {
                report.records_issued_twice.push(id.get());
            }
            if let Some(pin) = other.version(id)?.and_then(|it| it.pin)
                && let Some(holder) = own.person_by_pin(&pin)?
                && first(own, holder)?.as_ref().is_some_and(is_another)
            {
                report.records_with_shared_pin.push(holder.get());
            }
        }
        for records in [
            &mut report.records_issued_twice,
            &mut report.records_with_shared_pin,
        ] {
            records.sort_unstable();
            records.dedup();
        }
        Ok(())
    }
}

fn has_writes(view: &ReadView, index: u64) -> Read<bool> {
    let mut from = (index, 0);
    while let records = view.audit_from(from.0, from.1, PAGE)?
        && let Some(last) = records.last()
    {
        if records.iter().any(is_write) {
            return Ok(true);
        }
        from = (last.position.index, last.ordinal + 1);
    }
    Ok(false)
}

/// The first event of `own` whose sequence `later` has reserved, as a discarded one.
pub(super) fn revived(own: &ReadView, later: &ReadView) -> Read<Option<u64>> {
    let ours = own.reserved(Series::Events)?;
    let theirs = later.reserved(Series::Events)?;
    let (end, mut from) = (own.next_in(Series::Events)?, 0);
    while let Some((range, _)) = theirs.next_range(from).filter(|it| it.0.start < end) {
        if ours.at_or_after(range.start) == range.start {
            return Ok(Some(range.start));
        }
        from = range.end;
    }
    Ok(None)
}
