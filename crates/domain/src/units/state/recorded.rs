//! When a place entered a record. A place stores no date, so the history supplies it.

use crate::engine::gates::Feature;
use crate::units::{NamedPlace, UnitsOn, may_be_unsettled_in};
use crate::{
    AreaCode, CalendarDate, CommandName, FieldValue, Locality, PersonField, PersonId,
    PersonVersion, Place, RelationshipRole, VersionNumber, View, ViewFault,
};

/// Which of a record's places is meant. Equal codes can have different dates.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PlaceOf {
    /// A field that holds a place or a stay.
    Field(PersonField),
    /// The death.
    Death,
    /// The marriage of that day.
    Marriage(CalendarDate),
}

impl PlaceOf {
    /// The permanent residence.
    pub const HOME: Self = Self::Field(PersonField::PermanentResidence);

    /// The place in a version.
    #[must_use]
    pub fn get(self, person: &PersonVersion) -> Option<&Place> {
        match self {
            Self::Field(field) => match person.data.value(field) {
                FieldValue::Place(place) => Some(place),
                FieldValue::Stay(stay) => stay.map(|it| it.place()),
                _ => None,
            },
            Self::Death => person.death.as_ref().map(|it| &it.place),
            Self::Marriage(day) => {
                let mut links = person.links.iter();
                let link = links.rfind(|it| it.tie == RelationshipRole::Spouse && it.since == day);
                link.map(|it| &it.place)
            }
        }
    }

    /// Resolves this place of a record by the units of `list`.
    ///
    /// # Errors
    /// The history cannot be read.
    pub fn named<'a>(
        self,
        view: &dyn View,
        list: UnitsOn<'a>,
        person: &PersonVersion,
    ) -> Result<NamedPlace<'a>, ViewFault> {
        let Some(place) = self.get(person) else {
            return Ok(NamedPlace::default());
        };
        let day = self.recorded_on(view, (person.person, person.version), place)?;
        Ok(NamedPlace::of(list, place, day))
    }

    /// The date of the document that gave a record these units, up to a version. `None` if no
    /// version has them, or if they mean the same on every date.
    ///
    /// # Errors
    /// The history cannot be read.
    pub fn recorded_on(
        self,
        view: &dyn View,
        record: (PersonId, VersionNumber),
        place: &Place,
    ) -> Result<Option<CalendarDate>, ViewFault> {
        if !view.units()?.newest().needs_date(place) {
            return Ok(None);
        }
        let mut source = self.source(view, record, place)?;
        if source.is_none()
            && let Some(kept) = view.version(record.0)?
        {
            for link in kept.closed_records() {
                if let (None, Some(closed)) = (&source, view.version(link.person)?) {
                    source = self.source(view, (closed.person, closed.version), place)?;
                }
            }
        }
        // A derived current address has the date of the field that gives it.
        if source.is_none() && self == Self::Field(PersonField::CurrentResidence) {
            use PersonField::{PermanentResidence, TemporaryAbsence, TemporaryResidence};
            for field in [TemporaryResidence, TemporaryAbsence, PermanentResidence] {
                if let Some(day) = Self::Field(field).recorded_on(view, record, place)? {
                    return Ok(Some(day));
                }
            }
        }
        // A new member gets a copy of the household's address, however old that is.
        if let Some(joined) = source.as_ref().filter(|it| self.is_home_in(it))
            && joined.version.get() > 1
            && joined.provenance.command != CommandName::CorrectPerson
            && let Some(household) = joined.household()
            && let Some(first) = view.first_household(household)?
            && same_units(&first.place, place)
        {
            source = Self::HOME.source(view, first.made_by, place)?.or(source);
        }
        Ok(source.map(|it| {
            let received = CalendarDate::in_viet_nam(it.received());
            it.provenance.document.issued.unwrap_or(received)
        }))
    }

    /// The latest version that entered these units. A merge, parting or reversal only copies them.
    fn source(
        self,
        view: &dyn View,
        (person, last): (PersonId, VersionNumber),
        place: &Place,
    ) -> Result<Option<PersonVersion>, ViewFault> {
        let has = |version: &PersonVersion| match self {
            Self::Field(PersonField::TemporaryResidence) => {
                let mut terms = version.data.stay_terms();
                terms.any(|term| same_units(term.place(), place))
            }
            _ => self.get(version).is_some_and(|it| same_units(it, place)),
        };
        let mut later: Option<PersonVersion> = None;
        let mut reverted = Vec::new();
        for number in (1..=last.get()).rev() {
            let earlier = view.version_at(person, VersionNumber(number))?;
            let amends = earlier.as_ref().and_then(|it| it.revision.amends);
            reverted.extend(amends.filter(|it| it.date.is_none()).map(|it| it.event));
            if let (Some(before), Some(after)) = (&earlier, &later)
                && (!has(before) || self.is_registered_anew(before, after, place))
            {
                break;
            }
            later = earlier.filter(|it| {
                let copies = [CommandName::MergeRecords, CommandName::PartRecords];
                has(it)
                    && amends.is_none()
                    && !reverted.contains(&it.version)
                    && !copies.contains(&it.provenance.command)
            });
        }
        Ok(later)
    }

    /// A successor often keeps the old ward's code, so settling there may change no code.
    fn is_registered_anew(
        self,
        before: &PersonVersion,
        after: &PersonVersion,
        place: &Place,
    ) -> bool {
        use CommandName::{
            ConfirmMove, DeclareAbsence, JoinHousehold, RegisterHousehold, RegisterStay,
            RequestMove,
        };
        let (old, new) = (&before.data, &after.data);
        match (self, after.provenance.command) {
            (Self::Field(PersonField::TemporaryAbsence), DeclareAbsence) => true,
            (
                Self::Field(PersonField::TemporaryResidence),
                RegisterStay | RequestMove | ConfirmMove,
            ) => {
                let stay = new.temporary_residence.as_ref();
                let entered = stay.zip(after.since).and_then(|(stay, day)| stay.on(day));
                old.temporary_residence != new.temporary_residence
                    && entered.is_none_or(|term| same_units(term.place(), place))
            }
            (_, RegisterHousehold | JoinHousehold | RequestMove | ConfirmMove) => {
                self.is_home_in(after)
                    && after
                        .household()
                        .is_some_and(|it| Some(it) != before.household())
            }
            _ => false,
        }
    }

    fn is_home_in(self, person: &PersonVersion) -> bool {
        self == Self::HOME
            || self == Self::Field(PersonField::CurrentResidence)
                && person.data.current_residence == person.data.permanent_residence
    }
}

fn same_units(one: &Place, other: &Place) -> bool {
    Locality::of(one, one) == Locality::of(other, other)
}

/// Whether a person's home was in a unit that was split, and may now be in `area`. The offices of
/// that area may then read the record and settle the address.
///
/// # Errors
/// The history cannot be read.
pub fn may_settle(
    view: &dyn View,
    list: UnitsOn<'_>,
    person: &PersonVersion,
    area: AreaCode,
) -> Result<bool, ViewFault> {
    Ok(
        may_be_unsettled_in(list, &person.data.permanent_residence, area)
            && person.domicile().is_some()
            && Feature::SplitWards.is_on(view.features()?)
            && PlaceOf::HOME
                .named(view, list, person)?
                .is_unsettled_in(list, area),
    )
}
