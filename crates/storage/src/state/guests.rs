//! The index of temporary residences and short stays by place, from feature level 3.
//!
//! A key is the tag, the locality (6 bytes), the first day (4), the person (8) and the short stay
//! (8). Day and stay are zero for a temporary residence. Entries have no value and are never
//! removed, so readers check each against its record.

mod visitors;

use std::ops::{Range, RangeInclusive};

use banyan_domain::units::Area;
use banyan_domain::{
    CalendarDate, FeatureLevel, Locality, Mutation, PersonId, PersonVersion, Place, ShortStay,
    StayId, Timestamp, View, ViewFault,
};

use super::batch::Changes;
use super::records::Records;
use super::schema::tags::GUEST;
use super::schema::{Family, day_bytes, locality_bytes};
use super::view::{StateView, fault};

/// An entry of the index.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Guest([u8; 27]);

impl Guest {
    fn new(locality: &Locality, day: Option<CalendarDate>, person: u64, stay: u64) -> Self {
        let mut key = [GUEST; 27];
        key[1..7].copy_from_slice(&locality_bytes(locality));
        key[7..11].copy_from_slice(&day_bytes(day));
        key[11..].copy_from_slice([person, stay].map(u64::to_be_bytes).as_flattened());
        Self(key)
    }

    /// The entry of a record's temporary residence at a place.
    #[must_use]
    pub fn of_residence(place: &Place, record: PersonId) -> Self {
        let locality = Locality::of(place, &Place::default());
        Self::new(&locality, None, record.get(), 0)
    }

    /// The entries of all temporary residences in a version.
    #[must_use]
    pub fn of_record(record: &PersonVersion) -> Vec<Self> {
        let stay = record.data.temporary_residence.iter();
        let terms = stay.flat_map(|it| it.terms());
        Vec::from_iter(terms.map(|it| Self::of_residence(it.place(), record.person)))
    }

    fn of_stay(stay: &ShortStay) -> Self {
        let locality = Locality::of(&stay.place, &Place::default());
        Self::new(
            &locality,
            Some(stay.from),
            stay.person.get(),
            stay.stay.get(),
        )
    }

    /// Reads the result of [`Self::key`].
    #[must_use]
    pub fn parse(key: &[u8]) -> Option<Self> {
        key.try_into().ok().map(Self).filter(|it| it.0[0] == GUEST)
    }

    /// The key, which orders entries.
    #[must_use]
    pub const fn key(&self) -> &[u8] {
        &self.0
    }

    /// The record under which the stay was entered.
    #[must_use]
    pub fn person(&self) -> PersonId {
        PersonId(u64::from_be_bytes(self.part(11)))
    }

    /// The short stay, or `None` for a temporary residence.
    #[must_use]
    pub fn stay(&self) -> Option<StayId> {
        Some(StayId(u64::from_be_bytes(self.part(19)))).filter(|it| it.get() != 0)
    }

    fn part<const N: usize>(&self, start: usize) -> [u8; N] {
        std::array::from_fn(|at| self.0[start + at])
    }
}

fn entries(mutation: &Mutation) -> Vec<Guest> {
    match mutation {
        Mutation::PutVersion(version) => Guest::of_record(version),
        Mutation::PutShortStay(stay) => vec![Guest::of_stay(stay)],
        _ => Vec::new(),
    }
}

/// Indexes the mutations of one command, once the migration to level 3 has begun.
pub(super) fn stage(
    view: &impl View,
    changes: &mut Changes,
    mutations: &[Mutation],
) -> Result<(), ViewFault> {
    for guest in mutations.iter().flat_map(entries) {
        if view.features()?.required() >= FeatureLevel::RELEASE_0_3 {
            changes.put(Family::Indexes, guest.key(), &[]);
        }
    }
    Ok(())
}

impl<S: Records> StateView<S> {
    /// Indexes the records of a migration step, and the versions that the step makes.
    pub(super) fn migrate_guests(
        &self,
        persons: Range<u64>,
        mutations: &[Mutation],
        changes: &mut Changes,
    ) -> Result<(), ViewFault> {
        let mut guests = Vec::from_iter(mutations.iter().flat_map(entries));
        for person in persons.map(PersonId) {
            guests.extend(self.version(person)?.iter().flat_map(Guest::of_record));
            let stays = self.short_stays(person, Timestamp(i64::MAX), None, usize::MAX)?;
            guests.extend(stays.iter().map(Guest::of_stay));
        }
        for guest in guests {
            changes.put(Family::Indexes, guest.key(), &[]);
        }
        Ok(())
    }

    /// Visits the short stays that began on one of some days, or else the temporary residences,
    /// until `visit` returns false.
    pub fn visit_guests(
        &self,
        places: &[Locality],
        began: Option<&RangeInclusive<CalendarDate>>,
        after: Option<Guest>,
        mut visit: impl FnMut(Guest) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        let mut more = true;
        for place in places {
            let first = Guest::new(place, began.map(|it| *it.start()), 0, 0).0;
            let end = Guest::new(place, began.map(|it| *it.end()), u64::MAX, 0).0;
            let from = after.map_or(first, |it| it.0.max(first));
            if more && from < end {
                self.records.scan(Family::Indexes, &from, &end, |key, _| {
                    let guest = Guest::parse(key).ok_or_else(unreadable)?;
                    more = Some(guest) == after || visit(guest)?;
                    Ok(more)
                })?;
            }
        }
        Ok(())
    }

    /// Returns the localities of an area that have had guests, in ascending order.
    ///
    /// # Errors
    /// A record cannot be read.
    pub fn guest_localities(&self, area: &Area<'_>) -> Result<Vec<Locality>, ViewFault> {
        self.localities(&[GUEST], area)
    }
}

fn unreadable() -> ViewFault {
    fault("a GUEST key does not parse")
}
