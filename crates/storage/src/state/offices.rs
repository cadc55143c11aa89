//! The indexes of what officers and offices have entered, from feature level 4.
//!
//! | tag | key after the tag |
//! |---|---|
//! | 0xd2 | principal, a zero byte, inverted log index 8 |
//! | 0xd3 | the tag of an import, update or draft 1, locality 6, the rest of its key |
//! | 0xd4 | the log index 8 of an entry in which a registrar has registered somebody |
//!
//! Entries have no value and are never removed. An officer has one for each log entry, however many
//! commands it holds. Their sources are not ordered by record, so the migration has its own cursor.

use std::collections::BTreeSet;

use banyan_domain::registers::office_locality;
use banyan_domain::sharing::directory::{DirectoryKey, DirectoryValue};
use banyan_domain::sharing::drafts::{DraftKind, DraftVersion};
use banyan_domain::units::Area;
use banyan_domain::{
    AreaCode, AuditRecord, CommandName, Decision, Locality, Mutation, PersonId, VersionNumber,
    View, ViewFault,
};
use banyan_wire::record::{decode_audit, decode_draft};

use super::batch::Changes;
use super::records::Records;
use super::schema::tags::{
    AUDIT, AUDIT_BY_OFFICER, BY_AREA, DRAFT, IMPORT, REGISTRAR_ENTRY, UPDATE,
};
use super::schema::{self, BACKFILL_KEY, Family, directory, locality_bytes};
use super::view::{StateView, fault};

const ENROLLMENT: u8 = DraftKind::Enrollment as u8;

/// The ranges of keys that are indexed, in order.
const SOURCES: [(Family, &[u8], &[u8]); 4] = [
    (Family::Audit, &[AUDIT], &[AUDIT + 1]),
    (
        Family::Indexes,
        &[DRAFT, ENROLLMENT],
        &[DRAFT, ENROLLMENT + 1],
    ),
    (Family::Indexes, &[IMPORT], &[IMPORT + 1]),
    (Family::Indexes, &[UPDATE], &[UPDATE + 1]),
];

type Keys = BTreeSet<Vec<u8>>;

fn officer_key(principal: &str, log_index: u64) -> Vec<u8> {
    [
        &[AUDIT_BY_OFFICER],
        principal.as_bytes(),
        &[0],
        &(!log_index).to_be_bytes(),
    ]
    .concat()
}

fn entry_key(log_index: u64) -> Vec<u8> {
    [&[REGISTRAR_ENTRY][..], &log_index.to_be_bytes()].concat()
}

/// Whether a command is about somebody who has no record yet.
#[must_use]
pub const fn registers(command: CommandName) -> bool {
    use CommandName::{RecordUnidentifiedDeath, RegisterBirth, RegisterPerson, ReservePin};
    matches!(
        command,
        RegisterPerson | RegisterBirth | RecordUnidentifiedDeath | ReservePin
    )
}

/// Returns the registrar's area, if the record is of a registrar's accepted registration.
fn registering_area(record: &AuditRecord) -> Option<AreaCode> {
    let is_registration = record.decision == Decision::Accepted && registers(record.command);
    record.actor.role.area().filter(|_| is_registration)
}

fn audit_keys(record: &AuditRecord) -> impl Iterator<Item = Vec<u8>> {
    let index = record.position.index;
    let entry = registering_area(record).map(|_| entry_key(index));
    entry
        .into_iter()
        .chain([officer_key(record.actor.principal.as_str(), index)])
}

fn area_key(source: &[u8], locality: Locality) -> Vec<u8> {
    [
        &[BY_AREA, source[0]][..],
        &locality_bytes(&locality),
        &source[1..],
    ]
    .concat()
}

fn import_key(source: &[u8]) -> Option<Vec<u8>> {
    let (_, area) = directory::number_and_area(source)?;
    Some(area_key(source, office_locality(area?)))
}

/// An enrollment is listed in its creator's area, and at the places that it registered.
fn enrollment_keys(
    view: &impl View,
    source: &[u8],
    draft: &DraftVersion,
) -> Result<Keys, ViewFault> {
    let mut places = Vec::from_iter(draft.creator.role.area().map(office_locality));
    if let Some(person) = draft.person
        && let Some(data) = view.version_at(person, VersionNumber(1))?.map(|it| it.data)
    {
        let own = [
            &data.birth_registration_place,
            &data.permanent_residence,
            &data.current_residence,
        ];
        let stay = data.stay_terms().map(|it| it.place());
        places.extend(own.into_iter().chain(stay).map(|it| Locality::of(it, it)));
    }
    Ok(places.into_iter().map(|it| area_key(source, it)).collect())
}

/// The new entries of one write group, each once.
#[derive(Default)]
pub(super) struct OfficeWriter(Keys);

impl OfficeWriter {
    pub(super) fn add(
        &mut self,
        view: &impl View,
        mutations: &[Mutation],
    ) -> Result<(), ViewFault> {
        for mutation in mutations {
            match mutation {
                Mutation::AppendAudit(it) => self.0.extend(audit_keys(it)),
                Mutation::SetDirectory(
                    key @ (DirectoryKey::Import(..) | DirectoryKey::Update(..)),
                    Some(_),
                ) => self.0.extend(import_key(&directory::key(key))),
                Mutation::SetDirectory(
                    key @ DirectoryKey::Draft(DraftKind::Enrollment, _, None),
                    Some(DirectoryValue::Draft(draft)),
                ) => self
                    .0
                    .extend(enrollment_keys(view, &directory::key(key), draft)?),
                _ => {}
            }
        }
        Ok(())
    }

    /// Indexes up to `limit` stored entries, and returns whether none remain. The cursor is kept
    /// until then, and in any case until `may_end`.
    pub(super) fn backfill(
        &mut self,
        view: &StateView<impl Records>,
        mut limit: u64,
        may_end: bool,
        changes: &mut Changes,
    ) -> Result<bool, ViewFault> {
        let from = view
            .records
            .get(Family::Markers, &BACKFILL_KEY, |it| Ok(it.to_vec()))?;
        let stop = view.visit_office_keys(&from.unwrap_or_default(), |_, keys| {
            self.0.extend(keys);
            limit = limit.saturating_sub(1);
            limit > 0
        })?;
        match &stop {
            Some(key) => changes.put(Family::Markers, &BACKFILL_KEY, key),
            None if may_end => changes.delete(Family::Markers, &BACKFILL_KEY),
            None => changes.put(Family::Markers, &BACKFILL_KEY, &[u8::MAX]),
        }
        Ok(stop.is_none())
    }

    pub(super) fn finish(&self, changes: &mut Changes) {
        for key in &self.0 {
            changes.put(Family::Indexes, key, &[]);
        }
    }
}

impl<S: Records> StateView<S> {
    /// Visits each source key from `from` on with its index keys. Returns the one at which `visit`
    /// returned false.
    pub(super) fn visit_office_keys(
        &self,
        from: &[u8],
        mut visit: impl FnMut(&[u8], Keys) -> bool,
    ) -> Result<Option<Vec<u8>>, ViewFault> {
        let mut stop = None;
        for (family, first, until) in SOURCES {
            if stop.is_some() || from >= until {
                continue;
            }
            self.records
                .scan(family, from.max(first), until, |key, value| {
                    let keys = match schema::parse_audit_key(key) {
                        Some((index, ordinal)) => {
                            audit_keys(&decode_audit(index, ordinal, value).map_err(fault)?)
                                .collect()
                        }
                        None if key[0] == DRAFT => {
                            enrollment_keys(self, key, &decode_draft(value).map_err(fault)?)?
                        }
                        None => Keys::from_iter(import_key(key)),
                    };
                    stop = (!visit(key, keys)).then(|| key.to_vec());
                    Ok(stop.is_none())
                })?;
        }
        Ok(stop)
    }

    /// Returns up to `limit` source keys of an area, from `from` on.
    fn keys_in(&self, area: &Area<'_>, from: &[u8], limit: usize) -> Result<Keys, ViewFault> {
        let mut found = Keys::new();
        for locality in self.localities(&[BY_AREA, from[0]], area)? {
            let prefix = area_key(&from[..1], locality);
            // An inverted record id begins with 0xff too.
            let until = [&prefix[..], &[u8::MAX; 9]].concat();
            self.records.scan(
                Family::Indexes,
                &area_key(from, locality),
                &until,
                |key, _| {
                    let source = [&from[..1], &key[prefix.len()..]].concat();
                    found.insert(source.clone());
                    Ok(found.len() <= limit || found.pop_last() != Some(source))
                },
            )?;
        }
        Ok(found)
    }

    /// Returns up to `limit` of an area's enrollments, by id from `from` on.
    pub fn enrollments_in(
        &self,
        area: &Area<'_>,
        from: &str,
        limit: usize,
    ) -> Result<Vec<DraftVersion>, ViewFault> {
        let keys = self.keys_in(
            area,
            &[&[DRAFT, ENROLLMENT], from.as_bytes()].concat(),
            limit,
        )?;
        let read = |key: &Vec<u8>| {
            self.records
                .get(Family::Indexes, key, |it| decode_draft(it).map_err(fault))
        };
        keys.iter().filter_map(|it| read(it).transpose()).collect()
    }

    /// Returns up to `limit` of an area's imports, as [`StateView::visit_imports`] gives them.
    pub fn imports_in(
        &self,
        area: &Area<'_>,
        newest: PersonId,
        limit: usize,
    ) -> Result<Vec<(PersonId, Option<AreaCode>)>, ViewFault> {
        let keys = self.keys_in(
            area,
            &directory::key(&DirectoryKey::Import(newest, None)),
            limit,
        )?;
        Ok(keys.iter().filter_map(|it| directory::import(it)).collect())
    }

    /// Returns the event sequence and area of up to `limit` updates, from the sequence `newest`
    /// back. Without an `area`, they are those of all offices.
    pub fn updates_in(
        &self,
        area: Option<&Area<'_>>,
        newest: u64,
        limit: usize,
    ) -> Result<Vec<(u64, Option<AreaCode>)>, ViewFault> {
        let from = directory::key(&DirectoryKey::Update(newest, None));
        let mut keys = Keys::new();
        match area {
            Some(area) => keys = self.keys_in(area, &from, limit)?,
            None => self
                .records
                .scan(Family::Indexes, &from, &[UPDATE + 1], |key, _| {
                    keys.insert(key.to_vec());
                    Ok(keys.len() < limit)
                })?,
        }
        let parsed = keys.iter().filter_map(|it| directory::number_and_area(it));
        Ok(parsed.collect())
    }

    /// Returns the latest log index up to `last` with a command of this principal.
    pub fn last_entry_by(&self, principal: &str, last: u64) -> Result<Option<u64>, ViewFault> {
        let (from, mut until, mut found) = (
            officer_key(principal, last),
            officer_key(principal, 0),
            None,
        );
        until.push(0);
        self.records
            .scan(Family::Indexes, &from, &until, |key, _| {
                found = key.last_chunk().map(|it| !u64::from_be_bytes(*it));
                Ok(false)
            })?;
        Ok(found)
    }

    /// Visits registrars' accepted registrations from a log index on. Below feature level 4, this
    /// reads all other audit records too.
    pub fn visit_registrations(
        &self,
        first: u64,
        mut visit: impl FnMut(AreaCode, &AuditRecord),
    ) -> Result<(), ViewFault> {
        let mut offer = |record: &AuditRecord| {
            if let Some(area) = registering_area(record) {
                visit(area, record);
            }
        };
        if !self.has_work_index()? {
            return self.visit_audit(first, offer);
        }
        self.records.scan(
            Family::Indexes,
            &entry_key(first),
            &[REGISTRAR_ENTRY + 1],
            |key, _| {
                let index = key.last_chunk().map(|it| u64::from_be_bytes(*it));
                let index = index.ok_or_else(|| fault("a REGISTRAR_ENTRY key is too short"))?;
                self.audit_between((index, 0)..(index + 1, 0))?
                    .iter()
                    .for_each(&mut offer);
                Ok(true)
            },
        )
    }
}
