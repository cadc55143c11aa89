//! What a group of entries does to the state: the domain decides, and every change is gathered under its key.
//!
//! Pure but for the view: it writes nothing. The apply thread writes what comes out as one batch, and so does the simulation.

use std::collections::BTreeMap;
use std::iter;
use std::sync::Arc;

use banyan_domain::engine::Feature;
use banyan_domain::{
    ApplyContext, Mutation, OverlayView, PersonData, PersonId, PersonVersion, Timestamp, View as _,
    ViewFault, apply, expire,
};
use banyan_seeded_bugs::{SeededBug, planted};
use banyan_wire::record::{self, EncodedData};
use bytes::Bytes;

use super::apply::{EntryKind, EntryResult, StateEntry};
use super::batch::Changes;
use super::markers;
use super::offices::OfficeWriter;
use super::records::Records;
use super::schema::{self, Family, search};
use super::view::{Applied, StateView, encode_units_marker, keep_units};
use super::work::{Before, WorkWriter};
use crate::fault::Fault;

/// How large a group may become.
#[derive(Clone, Copy, Debug)]
pub struct GroupBounds {
    /// Bytes of changes after which no further entry joins it.
    pub bytes: usize,
    /// Commands after which no further entry joins it.
    pub commands: usize,
    /// Whether entries may leave gaps, as those of openraft's store suite do.
    pub conformance: bool,
}

/// What a group does.
#[derive(Debug)]
pub struct Decided {
    /// One result for each entry that was taken, in order: the others are for the next group.
    pub results: Vec<EntryResult>,
    /// Where the state stands after it; none if nothing was ever applied.
    pub applied: Option<Applied>,
    /// The membership that it sets.
    pub membership: Option<Bytes>,
    /// Commands in it.
    pub commands: usize,
    /// Whether its last entry is a digest mark.
    pub marked: bool,
    /// What is to be written, as one batch: state, indexes, events, outcomes, audit and position.
    pub changes: Changes,
}

/// Applies entries to what `view` shows, which stands at `applied`, until the group is full or a digest mark ends it.
///
/// # Errors
/// A fault, after which the node must stop: an entry out of order, or a record that cannot be read.
pub fn decide<S: Records>(
    view: &StateView<S>,
    applied: Option<Applied>,
    entries: &[StateEntry],
    bounds: &GroupBounds,
) -> Result<Decided, Fault> {
    let mut group = Group {
        view,
        overlay: OverlayView::new(view),
        changes: Changes::with_capacity(expected_bytes(entries).min(bounds.bytes) + (16 << 10)),
        encoded: BTreeMap::new(),
        work: WorkWriter::default(),
        offices: OfficeWriter::default(),
        applied,
        membership: None,
        commands: 0,
        conformance: bounds.conformance,
    };
    let mut results = Vec::new();
    let mut marked = false;
    for entry in entries {
        // An upgrade step is a group of its own: it reads the stored state, not the overlay, and
        // the next entry must see the level that it stores. So are the other kinds below.
        let alone = matches!(
            entry.kind,
            EntryKind::Upgrade(_) | EntryKind::Time(_) | EntryKind::Anchors(_) | EntryKind::Feed(_)
        );
        if alone && !results.is_empty() {
            break;
        }
        results.push(group.add(entry)?);
        marked = matches!(entry.kind, EntryKind::DigestMark);
        if alone
            || marked
            || group.changes.bytes() >= bounds.bytes
            || group.commands >= bounds.commands
        {
            break;
        }
    }
    group.work.finish(view, &mut group.changes)?;
    group.offices.finish(&mut group.changes);
    Ok(group.finish(results, marked))
}

/// A guess at the size of the changes, which saves copying them as they grow.
fn expected_bytes(entries: &[StateEntry]) -> usize {
    let bytes = |entry: &StateEntry| match &entry.kind {
        EntryKind::Commands { envelopes, .. } => 3_000 * envelopes.len(),
        _ => 0,
    };
    entries.iter().map(bytes).sum()
}

/// A write group while it is put together.
struct Group<'a, S> {
    /// The state before the group.
    view: &'a StateView<S>,
    overlay: OverlayView<'a>,
    changes: Changes,
    /// The data last encoded for each person. A parent gets a version for each child, with the same
    /// data. Bytes from the log are not kept here, so that grouping cannot affect what is stored.
    encoded: BTreeMap<PersonId, (Arc<PersonData>, EncodedData)>,
    work: WorkWriter,
    offices: OfficeWriter,
    applied: Option<Applied>,
    membership: Option<Bytes>,
    commands: usize,
    conformance: bool,
}

impl<S: Records> Group<'_, S> {
    fn add(&mut self, entry: &StateEntry) -> Result<EntryResult, Fault> {
        let position = entry.position;
        let previous = self.applied.map(|applied| applied.position);
        let in_order = previous.is_none_or(|previous| {
            position.index == previous.index + 1 && position.term >= previous.term
        });
        if !in_order && !self.conformance {
            return Err(Fault::new(
                "state",
                format!("entry {position} is not the next one after {previous:?}"),
            ));
        }
        let cannot_read = |error: ViewFault| Fault {
            cause: format!("apply of {position}: {error}").into(),
            ..error.into()
        };
        let mut time = self.applied.map_or(Timestamp(0), |applied| applied.time);
        let mut outcomes = Vec::new();
        match &entry.kind {
            EntryKind::Blank | EntryKind::DigestMark => {}
            EntryKind::Membership(_) if planted(SeededBug::MembershipNotStored) => {}
            EntryKind::Membership(membership) => self.membership = Some(membership.clone()),
            EntryKind::Commands {
                time: stamp,
                envelopes,
                records,
            } => {
                time = time.max(*stamp);
                outcomes.reserve(envelopes.len());
                let dropped =
                    expire(&self.overlay, *stamp, envelopes.len()).map_err(cannot_read)?;
                self.carry_out(dropped, None);
                let records = records.iter().chain(iter::repeat(&None));
                for ((ordinal, envelope), record) in (0_u32..).zip(envelopes).zip(records) {
                    let context = ApplyContext {
                        position,
                        ordinal,
                        time: *stamp,
                    };
                    let mut transition =
                        apply(&self.overlay, &context, envelope).map_err(cannot_read)?;
                    if ordinal > 0 && planted(SeededBug::EventLost) {
                        let stays =
                            |mutation: &Mutation| !matches!(mutation, Mutation::AppendEvent(_));
                        transition.mutations.retain(stays);
                    }
                    let sent = envelope.command.registration().map(|it| &it.data);
                    self.carry_out_command(transition.mutations, sent.zip(record.as_ref()))
                        .map_err(cannot_read)?;
                    outcomes.push(transition.outcome);
                }
                self.commands += envelopes.len();
            }
            EntryKind::Upgrade(step) => step
                .stage(self.view, position, &mut self.changes)
                .map_err(cannot_read)?,
            EntryKind::Time(change) => {
                time = change
                    .stage(self.view, time, &mut self.changes)
                    .map_err(cannot_read)?;
            }
            EntryKind::Feed(update) => self
                .view
                .stage_feed(update, position.index, &mut self.changes)
                .map_err(cannot_read)?,
            EntryKind::Anchors(anchors) => self
                .view
                .stage_anchors(anchors, &mut self.changes)
                .map_err(cannot_read)?,
        }
        self.applied = Some(Applied { position, time });
        Ok(EntryResult { position, outcomes })
    }

    /// Stages a command's mutations, and the indexes that the store derives from them.
    fn carry_out_command(
        &mut self,
        mutations: Vec<Mutation>,
        sent: Option<(&Arc<PersonData>, &EncodedData)>,
    ) -> Result<(), ViewFault> {
        let features = self.view.features()?;
        super::guests::stage(&self.overlay, &mut self.changes, &mutations)?;
        if Feature::OfficeIndexes.is_on(features) {
            self.offices.add(&self.overlay, &mutations)?;
        }
        let before = Before::read(&self.overlay, &mutations)?;
        self.carry_out(mutations, sent);
        self.work
            .stage(&before, &self.overlay, features, &mut self.changes)
    }

    /// `sent`: the data that the command registers, and their bytes in the log entry.
    fn carry_out(
        &mut self,
        mutations: Vec<Mutation>,
        sent: Option<(&Arc<PersonData>, &EncodedData)>,
    ) {
        for mutation in mutations.iter().filter(|mutation| carried(mutation)) {
            if let Mutation::PutVersion(version) = mutation {
                // Apply may have completed a place, and this may be a relative's record.
                let data = match sent {
                    Some((data, bytes)) if Arc::ptr_eq(data, &version.data) => bytes.clone(),
                    _ => self.encode_data(version),
                };
                stage(&mut self.changes, mutation, Some(&data));
            } else if !mutation.is_total() || planted(SeededBug::OverlayMissing) {
                stage(&mut self.changes, mutation, None);
            }
        }
        super::audit::stage_index(&mut self.changes, &mutations);
        if !planted(SeededBug::OverlayMissing) {
            self.overlay.absorb(mutations);
        }
    }

    fn encode_data(&mut self, version: &PersonVersion) -> EncodedData {
        if let Some((data, bytes)) = self.encoded.get(&version.person)
            && Arc::ptr_eq(data, &version.data)
        {
            return bytes.clone();
        }
        let bytes = record::encode_data(&version.data);
        self.encoded
            .insert(version.person, (Arc::clone(&version.data), bytes.clone()));
        bytes
    }

    /// Adds what the group as a whole changes.
    fn finish(mut self, results: Vec<EntryResult>, marked: bool) -> Decided {
        for total in self.overlay.into_totals() {
            stage(&mut self.changes, &total, None);
        }
        if let Some(applied) = self.applied {
            self.changes.put(
                Family::Markers,
                &schema::APPLIED_KEY,
                &markers::encode_applied(applied),
            );
        }
        if let Some(membership) = &self.membership {
            self.changes
                .put(Family::Markers, &schema::MEMBERSHIP_KEY, membership);
        }
        Decided {
            results,
            applied: self.applied,
            membership: self.membership,
            commands: self.commands,
            marked,
            changes: self.changes,
        }
    }
}

/// Whether a mutation is carried out: always, unless a seeded bug loses it.
fn carried(mutation: &Mutation) -> bool {
    match mutation {
        Mutation::PutOutcome { .. } => !planted(SeededBug::OutcomeNotStored),
        Mutation::UnindexName { .. } => !planted(SeededBug::NameIndexStale),
        Mutation::UnindexDomicile { .. } => !planted(SeededBug::OldDomicileKept),
        Mutation::AppendAudit(_) => !planted(SeededBug::AuditLost),
        Mutation::BindForm { .. } => !planted(SeededBug::FormNotBound),
        Mutation::CountPage { .. } => !planted(SeededBug::PageNotCounted),
        _ => true,
    }
}

fn stage_units(changes: &mut Changes, units: &Arc<banyan_domain::Units>) {
    changes.put(
        Family::Markers,
        &schema::UNITS_KEY,
        &encode_units_marker(units),
    );
    keep_units(Arc::clone(units));
}

/// Turns a mutation into changes of keys.
pub(super) fn stage(changes: &mut Changes, mutation: &Mutation, record: Option<&EncodedData>) {
    let person_bytes = |person: &PersonId| person.get().to_be_bytes();
    match mutation {
        Mutation::PutVersion(version) => changes.put(
            Family::Versions,
            &schema::version_key(version.person, version.version),
            &match record {
                Some(data) => record::encode_version_of(version, data.clone()),
                None => record::encode_version(version),
            },
        ),
        Mutation::SetCardEntry(key, Some(value)) => changes.put(
            Family::Indexes,
            &schema::cards::key(key),
            &record::encode_card_value(value),
        ),
        Mutation::SetDirectory(key, Some(value)) => changes.put(
            Family::Indexes,
            &schema::directory::key(key),
            &record::encode_directory_value(value),
        ),
        Mutation::SetDirectory(key, None) => {
            changes.delete(Family::Indexes, &schema::directory::key(key))
        }
        Mutation::SetCardEntry(key, None) => {
            changes.delete(Family::Indexes, &schema::cards::key(key))
        }
        Mutation::AddTerm {
            term,
            person,
            is_first: true,
        } => changes.put(
            Family::Indexes,
            &search::first_term_key(term),
            &person_bytes(person),
        ),
        Mutation::AddTerm { term, person, .. } => {
            changes.put(Family::Indexes, &search::term_key(term, *person), &[])
        }
        Mutation::SetSearchEntry(key, Some(value)) => {
            changes.put(Family::Indexes, &search::key(key), &search::value(value))
        }
        Mutation::SetSearchEntry(key, None) => changes.delete(Family::Indexes, &search::key(key)),
        Mutation::SetStatisticsRow(row, counts) if counts.is_empty() => {
            changes.delete(Family::Indexes, &schema::statistics::key(row))
        }
        Mutation::SetStatisticsRow(row, counts) => changes.put(
            Family::Indexes,
            &schema::statistics::key(row),
            &schema::statistics::value(counts),
        ),
        Mutation::CountQuality { locality, counts } => changes.put(
            Family::Indexes,
            &search::quality_key(locality),
            &search::quality_value(counts),
        ),
        Mutation::PutShortStay(stay) => changes.put(
            Family::Stays,
            &schema::stay_key(stay.person, stay.stay, stay.version),
            &record::encode_short_stay(stay),
        ),
        Mutation::PutHousehold(version) => changes.put(
            Family::Households,
            &schema::household_key(version.household, version.version),
            &record::encode_household(version),
        ),
        Mutation::PutReform { record, units } => {
            let key = schema::reform_key(record.number);
            changes.put(Family::Markers, &key, &record::encode_reform(record));
            stage_units(changes, units);
        }
        Mutation::WithdrawReform {
            number,
            provenance,
            units,
        } => {
            let value = record::encode_withdrawal(provenance);
            changes.put(Family::Markers, &schema::withdrawal_key(*number), &value);
            stage_units(changes, units);
        }
        Mutation::ListTask { task, person } => {
            changes.put(Family::Indexes, &schema::task_key(task, *person), &[]);
        }
        Mutation::UnlistTask { task, person } => {
            changes.delete(Family::Indexes, &schema::task_key(task, *person));
        }
        Mutation::BindPin { pin, person } => {
            changes.put(
                Family::Indexes,
                &schema::pin_key(pin),
                &person_bytes(person),
            );
        }
        Mutation::CountPage { page, used } => {
            changes.put(
                Family::Indexes,
                &schema::page_key(page),
                &used.to_be_bytes(),
            );
        }
        Mutation::CountFullPages { bucket, pages } => {
            let key = schema::full_pages_key(bucket);
            changes.put(Family::Indexes, &key, &pages.to_be_bytes());
        }
        Mutation::BindCmnd { cmnd, person } => {
            changes.put(
                Family::Indexes,
                &schema::cmnd_key(cmnd),
                &person_bytes(person),
            );
        }
        Mutation::UnbindCmnd { cmnd } => changes.delete(Family::Indexes, &schema::cmnd_key(cmnd)),
        Mutation::BindOfficer { principal, person } => {
            let key = schema::officer_key(principal);
            changes.put(Family::Indexes, &key, &person_bytes(person));
        }
        Mutation::UnbindOfficer { principal } => {
            changes.delete(Family::Indexes, &schema::officer_key(principal));
        }
        Mutation::BindForm { form, person } => {
            changes.put(
                Family::Indexes,
                &schema::form_key(form),
                &person_bytes(person),
            );
        }
        Mutation::UnbindForm { form } => changes.delete(Family::Indexes, &schema::form_key(form)),
        Mutation::IndexName { key, person } => {
            changes.put(Family::Indexes, &schema::name_key(key, *person), &[]);
        }
        Mutation::UnindexName { key, person } => {
            changes.delete(Family::Indexes, &schema::name_key(key, *person));
        }
        Mutation::IndexDomicile { domicile, person } => {
            changes.put(
                Family::Indexes,
                &schema::domicile_key(domicile, *person),
                &[],
            );
        }
        Mutation::UnindexDomicile { domicile, person } => {
            changes.delete(Family::Indexes, &schema::domicile_key(domicile, *person));
        }
        Mutation::ListDue { person } => {
            changes.put(Family::Indexes, &schema::due_key(*person), &[]);
        }
        Mutation::UnlistDue { person } => {
            changes.delete(Family::Indexes, &schema::due_key(*person));
        }
        Mutation::CountResidents {
            locality,
            residents,
        } => {
            let key = schema::residents_key(locality);
            changes.put(Family::Indexes, &key, &residents.to_be_bytes());
        }
        Mutation::PutOutcome {
            principal,
            key,
            stored,
        } => changes.put(
            Family::Indexes,
            &schema::outcome_key(key, principal),
            &record::encode_outcome(stored),
        ),
        Mutation::DropOutcome { principal, key } => {
            changes.delete(Family::Indexes, &schema::outcome_key(key, principal));
        }
        Mutation::AppendEvent(event) => {
            changes.put(
                Family::Events,
                &schema::event_key(event.sequence),
                &record::encode_event(event),
            );
        }
        Mutation::AppendAudit(audit) => changes.put(
            Family::Audit,
            &schema::audit_key(audit.position.index, audit.ordinal),
            &record::encode_audit(audit),
        ),
        Mutation::PutCounters(counters) => {
            changes.put(
                Family::Markers,
                &schema::COUNTERS_KEY,
                &markers::encode_counters(counters),
            );
        }
    }
}
