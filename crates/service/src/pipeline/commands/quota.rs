//! How many persons the registrars of one area register in a day.
//!
//! A number is never given twice, and a province has a million of them for each sex and year of birth. Whoever has a registrar's certificate could
//! invent births until none is left, in a quarter of an hour
//! (`docs/guides/registry.md#daily-quota`). A leader counts in memory, starting from the day's
//! audit records.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, RandomState};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use banyan_domain::{
    AreaCode, AuditRecord, CalendarDate, Command, CommandName, Envelope, IdempotencyKey, Principal,
    Timestamp, VersionNumber, View as _, ViewFault,
};
use banyan_storage::{ReadView, registers};
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;

use crate::Service;
use crate::pipeline::consistency::barrier_detail;
use crate::pipeline::erased::spawn_blocking;

/// By so much a leader's clock may be set back.
const CLOCK_BACK_MS: i64 = 60_000;
/// How many times the bound of one area all areas of a province have together.
const PROVINCE_TIMES: usize = 10;

/// The persons whom areas have registered today. Each takes a number, whether it is a new one or stands on the form.
pub struct RegistrationQuota {
    /// For one area, in a day of Viet Nam.
    per_day: usize,
    /// Other ones in each process: nobody can make two registrations that are counted as one.
    hashes: RandomState,
    today: Mutex<Today>,
    /// The term in which `today` was last read from the audit records.
    counted_in: Arc<tokio::sync::Mutex<u64>>,
}

#[derive(Default)]
struct Today {
    day: Option<CalendarDate>,
    /// By province, then by area. A registration that is tried again is the same one.
    of_provinces: BTreeMap<AreaCode, BTreeMap<AreaCode, BTreeSet<Registration>>>,
}

/// One command that registers somebody, however often it is sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Registration(u64);

/// An area would get more than it may.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{whose} {area} has {left} of its {per_day} numbers of today left")]
pub(crate) struct Spent {
    /// An area's own bound, or its province's.
    whose: &'static str,
    area: AreaCode,
    left: usize,
    per_day: usize,
}

impl RegistrationQuota {
    /// So many for each area.
    #[must_use]
    pub fn new(per_day: usize) -> Self {
        Self {
            per_day,
            hashes: RandomState::new(),
            today: Mutex::default(),
            counted_in: Arc::default(),
        }
    }

    pub(crate) fn registration(&self, envelope: &Envelope) -> Registration {
        self.sent_by(&envelope.actor.principal, envelope.key)
    }

    fn sent_by(&self, principal: &Principal, key: IdempotencyKey) -> Registration {
        Registration(self.hashes.hash_one((principal.as_str(), key)))
    }

    /// Counts registrations that are about to be proposed: all of them, or none. `province` is the one around the area.
    pub(crate) fn take(
        &self,
        province: AreaCode,
        area: AreaCode,
        registrations: &[Registration],
        now: Timestamp,
    ) -> Result<(), Spent> {
        let day = CalendarDate::in_viet_nam(now);
        let soon = CalendarDate::in_viet_nam(Timestamp(now.get() + CLOCK_BACK_MS));
        let mut today = self.today();
        // Just before midnight it may have been the next day already: a clock that is set back begins no day anew.
        if today.day != Some(day) && today.day != Some(soon) {
            *today = Today {
                day: Some(day),
                ..Today::default()
            };
        }
        let areas = today.of_provinces.entry(province).or_default();
        let of_province: usize = areas.values().map(BTreeSet::len).sum();
        let of_area = areas.entry(area).or_default();
        let numbers = registrations
            .iter()
            .filter(|one| !of_area.contains(one))
            .count();
        let bounds = [
            ("area", area, of_area.len(), self.per_day),
            (
                "province",
                province,
                of_province,
                self.per_day.saturating_mul(PROVINCE_TIMES),
            ),
        ];
        for (whose, area, taken, per_day) in bounds {
            let left = per_day.saturating_sub(taken);
            if numbers > left {
                return Err(Spent {
                    whose,
                    area,
                    left,
                    per_day,
                });
            }
        }
        of_area.extend(registrations);
        Ok(())
    }

    /// Counts a registration no more, since the registry has rejected it for good.
    pub(crate) fn release(
        &self,
        (province, area): (AreaCode, AreaCode),
        registration: Registration,
    ) {
        let mut today = self.today();
        let areas = today.of_provinces.get_mut(&province);
        // After midnight there is nothing to release.
        if let Some(of_area) = areas.and_then(|areas| areas.get_mut(&area)) {
            of_area.remove(&registration);
        }
    }

    /// Replaces the count with the registrations of `day` in the audit records.
    fn recount(&self, view: &ReadView, day: CalendarDate) -> Result<(), ViewFault> {
        let mut of_provinces = BTreeMap::<_, BTreeMap<_, BTreeSet<_>>>::new();
        let (units, first) = (view.units()?.on(day), day.midnight_in_viet_nam());
        // After a rewind of the time, the range can include other days.
        let today = first..=view.applied()?.map_or(first, |it| it.time);
        view.visit_registrations(view.first_index_since(first)?, |area, it| {
            if today.contains(&it.time) && has_reserved_pin(view, it) != Ok(true) {
                let areas = of_provinces.entry(units.province_around(area)).or_default();
                let sent = self.sent_by(&it.actor.principal, it.key);
                areas.entry(area).or_default().insert(sent);
            }
        })?;
        let day = Some(day);
        *self.today() = Today { day, of_provinces };
        Ok(())
    }

    fn today(&self) -> MutexGuard<'_, Today> {
        self.today.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Whether a command counts towards the quota. A reserved PIN has been counted already.
pub(crate) fn is_charged(command: &Command) -> bool {
    registers(command.name()) && !matches!(command.plain(), Command::BirthWithPin(..))
}

/// Whether an audit record is of a birth under a reserved PIN.
fn has_reserved_pin(view: &ReadView, it: &AuditRecord) -> Result<bool, ViewFault> {
    let child = it
        .person
        .filter(|_| it.command == CommandName::RegisterBirth);
    let first = child.map_or(Ok(None), |it| view.version_at(it, VersionNumber(1)))?;
    first
        .and_then(|it| it.pin)
        .map_or(Ok(false), |pin| view.is_reserved(&pin))
}

impl Service {
    /// Once in each term, counts what registrars have registered today under any leader.
    pub(crate) async fn recount_registrations(&self, within: Duration) -> Result<(), ErrorDetail> {
        let mut counted_in = Arc::clone(&self.allotments.counted_in).lock_owned().await;
        let term = self.consensus.term();
        if *counted_in == term {
            return Ok(());
        }
        let unconfirmed = |error| barrier_detail(&error);
        let barrier = self
            .consensus
            .barrier(within / 2)
            .await
            .map_err(unconfirmed)?;
        self.consensus
            .reach(barrier, within / 2)
            .await
            .map_err(unconfirmed)?;
        let service = self.clone();
        // The count goes on if the caller gives up, so that a later call finds it.
        let count = move || {
            let day = CalendarDate::in_viet_nam(Timestamp(service.clock.now_ms()));
            service.read_local(|view| service.allotments.recount(view, day))?;
            *counted_in = term;
            Ok(())
        };
        let stopped = |_| ErrorDetail::new(Code::ShuttingDown, "the node is stopping");
        spawn_blocking(count).await.map_err(stopped)?
    }
}

#[cfg(test)]
mod tests {
    use banyan_domain::sharing::directory::EntryId;
    use banyan_domain::sharing::drafts::ReservePin;
    use banyan_domain::{
        Actor, BirthDate, CommandHead, DocumentKind, DocumentNumber, FeatureLevel, Fingerprint,
        LegalBasis, NodeId, Office, Place, Position, ProvinceCode, Role, Sex, SourceDocument,
        Units,
    };
    use banyan_storage::{
        EntryKind, FirstStart, Identity, LogRecord, StateEntry, StoreOptions, Stores, TimeChange,
        UpgradeStep,
    };

    use super::*;

    const DAY_MS: i64 = 24 * 60 * 60 * 1_000;
    // 17:00 UTC is midnight in Viet Nam.
    const MIDNIGHT: Timestamp = Timestamp(20_000 * DAY_MS + 17 * 60 * 60 * 1_000);
    const BEFORE: Timestamp = Timestamp(MIDNIGHT.0 - 1);

    fn areas<const N: usize>(codes: [&str; N]) -> [AreaCode; N] {
        codes.map(|code| AreaCode::parse(code).unwrap())
    }

    fn registrations(range: std::ops::Range<u64>) -> Vec<Registration> {
        range.map(Registration).collect()
    }

    /// An entry in which a registrar of province 40 takes one number.
    fn reservation(number: u8, time: Timestamp) -> EntryKind {
        let key = IdempotencyKey::new(time, [number; 10]);
        let envelope = Envelope {
            actor: Actor {
                principal: Principal::new("registrar@40").unwrap(),
                role: Role::Registrar {
                    area: areas(["40"])[0],
                },
                admitted_by: NodeId(1),
                authentication: None,
            },
            key,
            fingerprint: Fingerprint(*key.as_bytes()),
            salt: number.into(),
            head: CommandHead {
                approval: None,
                office: Office::new("040-TP").unwrap(),
                legal_basis: LegalBasis::Collection,
                document: SourceDocument {
                    kind: DocumentKind::CollectionForm,
                    number: DocumentNumber::new(&number.to_string()).unwrap(),
                    issued: None,
                },
            },
            command: Command::ReservePin(Box::new(ReservePin {
                id: EntryId::new(&format!("a{number}")).unwrap(),
                birth_date: BirthDate::parse("2020-01-01").unwrap(),
                sex: Sex::Female,
                place: Place {
                    province: Some(ProvinceCode::new("40").unwrap()),
                    ..Place::default()
                },
            })),
        };
        EntryKind::Commands {
            time,
            envelopes: vec![envelope],
            records: Vec::new(),
        }
    }

    fn apply(stores: &Stores, kind: EntryKind) {
        let index = stores.state.applied().map_or(1, |it| it.position.index + 1);
        let record = LogRecord {
            index,
            term: 1,
            bytes: vec![0].into(),
        };
        let (sender, synced) = std::sync::mpsc::channel();
        stores
            .log
            .append(vec![record], Box::new(move |it| drop(sender.send(it))))
            .unwrap();
        synced.recv().unwrap().unwrap();
        let position = Position { term: 1, index };
        let entries = vec![StateEntry { position, kind }];
        stores.state.apply(entries).wait().unwrap();
    }

    #[test]
    fn a_recount_after_a_rewind_leaves_out_other_days() {
        #[expect(clippy::disallowed_methods, reason = "a test")]
        let directory = tempfile::tempdir().unwrap();
        let identity = Identity {
            cluster: "test".to_owned(),
            node: 1,
        };
        let options = StoreOptions::default();
        let stores =
            Stores::open(directory.path(), &identity, FirstStart::Permitted, &options).unwrap();
        let (quota, [area]) = (RegistrationQuota::new(10), areas(["40"]));
        let left = |now: Timestamp| {
            let view = stores.state.view().unwrap();
            quota
                .recount(&view, CalendarDate::in_viet_nam(now))
                .unwrap();
            let refused = quota.take(area, area, &registrations(0..11), now);
            refused.unwrap_err().left
        };
        let [yesterday, today, wrong] =
            [-1, 0, 5].map(|day| Timestamp(1_800_000_000_000 + day * DAY_MS));
        let upgrade = UpgradeStep {
            target: FeatureLevel::LATEST,
            records: 100,
        };
        apply(&stores, EntryKind::Upgrade(upgrade));
        for (number, time) in [(1, yesterday), (2, today), (3, wrong), (4, wrong)] {
            apply(&stores, reservation(number, time));
        }
        assert_eq!(left(wrong), 8);

        let rewind = TimeChange {
            time: today,
            incarnation: 1,
            rewind: Some(stores.state.view().unwrap().plan_rewind(today).unwrap()),
        };
        apply(&stores, EntryKind::Time(rewind));
        assert_eq!(left(today), 9);
        apply(&stores, reservation(5, today));
        assert_eq!(left(today), 8);
    }

    #[test]
    fn an_area_gets_so_many_a_day_and_others_have_their_own() {
        let allotments = RegistrationQuota::new(10);
        let [province, ward] = areas(["40", "16663"]);
        let take = |area, range, now| {
            let taken = allotments.take(areas(["40"])[0], area, &registrations(range), now);
            taken.map_err(|spent| spent.to_string())
        };
        assert_eq!(take(province, 0..8, BEFORE), Ok(()));
        assert_eq!(
            take(province, 8..11, BEFORE).unwrap_err(),
            "area 40 has 2 of its 10 numbers of today left"
        );
        assert_eq!(take(ward, 0..10, BEFORE), Ok(()));
        assert_eq!(take(province, 0..10, BEFORE), Ok(()), "eight are known");
        allotments.release((province, province), Registration(3));
        assert_eq!(take(province, 10..11, BEFORE), Ok(()));
        assert!(take(province, 11..12, BEFORE).is_err());
        assert_eq!(take(province, 11..21, MIDNIGHT), Ok(()));
        assert!(take(province, 21..22, BEFORE).is_err(), "set back");
    }

    #[test]
    fn all_areas_of_a_province_have_a_bound_together() {
        let allotments = RegistrationQuota::new(1);
        let province = areas(["40"])[0];
        let units = Units::first_list();
        let wards = (16_000..18_000).filter_map(|code| AreaCode::parse(&format!("{code:05}")).ok());
        let wards = wards.filter(|ward| units.province_around(*ward) == province);
        let wards: Vec<_> = wards.take(PROVINCE_TIMES + 1).collect();
        let (last, others) = wards.split_last().unwrap();
        for ward in others {
            allotments
                .take(province, *ward, &registrations(0..1), BEFORE)
                .unwrap();
        }
        let spent = allotments.take(province, *last, &registrations(0..1), BEFORE);
        assert_eq!(
            spent.unwrap_err().to_string(),
            "province 40 has 0 of its 10 numbers of today left"
        );
    }
}
