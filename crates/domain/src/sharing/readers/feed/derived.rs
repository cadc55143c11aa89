//! The kinds of change that a derived version amounts to.
//!
//! Apply stores every version that follows from another person's event as `KinChanged`. Whether
//! such a version puts a person into a copy must not change with later events, so this compares
//! what is stored, and not the answers, which name relatives as they are now.

use std::collections::BTreeSet;

use super::{Read, Step};
use crate::person::current_address;
use crate::person::state::reading::{DoubtCause, read, recorded_doubts};
use crate::sharing::directory::SharedField;
use crate::{CalendarDate, EventKind, FIELDS, PersonField, PersonVersion, View};

impl Step {
    /// Whether the version only follows from another record's event, or from an upgrade.
    pub(super) fn is_derived(&self) -> bool {
        self.event.kind == EventKind::KinChanged
    }

    /// The general kind of a derived version. One that holds for all time is a correction.
    pub(super) const fn derived_kind(&self) -> EventKind {
        match self.after.since {
            Some(_) => EventKind::PersonChanged,
            None => EventKind::PersonCorrected,
        }
    }

    /// The kinds of a derived version, the most specific first. It has none if it changes nothing
    /// that is released.
    pub(super) fn derived_kinds(
        &self,
        view: &dyn View,
        released: &BTreeSet<SharedField>,
    ) -> Read<Vec<EventKind>> {
        let (Some(before), after) = (&self.before, &self.after) else {
            return Ok(Vec::new());
        };
        let changed = self.changed_fields(view, before, released)?;
        if changed.is_empty() {
            let day = CalendarDate::in_viet_nam(self.event.time);
            return Ok(
                match doubted(view, before, released, day)? == doubted(view, after, released, day)?
                {
                    true => Vec::new(),
                    false => vec![EventKind::PersonCorrected, EventKind::KinChanged],
                },
            );
        }
        let has_moved = after.since.is_some()
            && before.residence != after.residence
            && changed.contains(&PersonField::PermanentResidence);
        let residence = after.residence.filter(|_| has_moved);
        let specific = residence.map(|it| match it.ending() {
            Some(_) => EventKind::ResidenceEnded,
            None => EventKind::ResidenceRegistered,
        });
        let general = [self.derived_kind(), EventKind::KinChanged];
        Ok(specific.into_iter().chain(general).collect())
    }

    /// The released fields that differ, except those that neither version shows, such as a widow's
    /// late husband.
    pub(super) fn changed_fields(
        &self,
        view: &dyn View,
        before: &PersonVersion,
        released: &BTreeSet<SharedField>,
    ) -> Read<Vec<PersonField>> {
        let rows = FIELDS.iter();
        let rows = rows.filter(|row| row.shared.is_some_and(|it| released.contains(&it)));
        let mut fields = Vec::from_iter(rows.map(|row| row.field));
        fields.retain(|field| before.data.value(*field) != self.after.data.value(*field));
        let day = CalendarDate::in_viet_nam(self.event.time);
        if !fields.is_empty() {
            let old = read(view, before, day)?.with_later_stay().record.data;
            let new = read(view, &self.after, day)?.with_later_stay().record.data;
            fields.retain(|field| !old.value(*field).is_empty() || !new.value(*field).is_empty());
        }
        // The current address also follows the home, a stay and an absence.
        if released.contains(&SharedField::CurrentResidence)
            && !fields.contains(&PersonField::CurrentResidence)
            && before.data != self.after.data
            && current_address(view, before, day)?.0 != current_address(view, &self.after, day)?.0
        {
            fields.push(PersonField::CurrentResidence);
        }
        Ok(fields)
    }
}

/// The released fields that a version puts under review, and `pin` for the whole record.
fn doubted(
    view: &dyn View,
    version: &PersonVersion,
    released: &BTreeSet<SharedField>,
    day: CalendarDate,
) -> Read<BTreeSet<&'static str>> {
    let mut doubts = recorded_doubts(version);
    doubts.retain(|doubt| doubt.cause != DoubtCause::PinDue);
    let mut fields = BTreeSet::new();
    if doubts.is_empty() {
        return Ok(fields);
    }
    let address = current_address(view, version, day)?.1.info().name;
    for field in released.iter().map(|it| it.label()).chain(["pin"]) {
        let source = if field == "current_residence" {
            address
        } else {
            field
        };
        fields.extend(doubts.iter().any(|it| it.field == source).then_some(field));
    }
    Ok(fields)
}
