//! Reads the places in a command by the units in force on its document's date.

use std::sync::Arc;

use crate::residence::moves::Destination;
use crate::{CalendarDate, Command, Envelope, PersonData, Place, UnitsOn};

impl Envelope {
    /// A copy with [disambiguated](UnitsOn::disambiguated) places, if any needs that. Places that
    /// a correction merely repeats from `current` come from another document and are kept.
    /// The copy of a queued command is unwrapped.
    pub(crate) fn with_dated_places(
        &self,
        units: UnitsOn<'_>,
        written: CalendarDate,
        current: Option<&PersonData>,
    ) -> Option<Self> {
        let dated = |place: &Place| units.disambiguated(place, written);
        let is_new =
            |at: usize, place: &Place| current.is_none_or(|it| it.places()[at] != Some(place));
        // Most forms need no copy.
        if let Command::RegisterPerson(it) | Command::ImportPerson(it, _) = self.command.plain()
            && it.death.is_none()
        {
            it.data.places().into_iter().flatten().find_map(dated)?;
        }
        let mut command = self.command.plain().clone();
        let (data, places) = match &mut command {
            Command::RegisterPerson(it) | Command::ImportPerson(it, _) => (
                Some(&mut it.data),
                Vec::from_iter(it.death.as_mut().map(|death| &mut death.place)),
            ),
            Command::CorrectPerson(it) => (Some(&mut it.data), Vec::new()),
            Command::RegisterBirth(it) | Command::BirthWithPin(it, _) => (
                None,
                vec![
                    &mut it.birth_registration_place,
                    &mut it.birth_place,
                    &mut it.native_place,
                ],
            ),
            Command::RecordDeath(it) => (None, vec![&mut it.death.place]),
            Command::RecordUnidentifiedDeath(it) => (None, vec![&mut it.place]),
            Command::NameForeigner(it) => (None, vec![&mut it.place]),
            Command::LinkPersons(it) => (None, vec![&mut it.place]),
            Command::RegisterHousehold(it) => (None, Vec::from_iter(&mut it.place)),
            Command::RequestMove(it) => match &mut it.destination {
                Destination::NewHousehold(to) | Destination::Temporary(to, _) => (None, vec![to]),
                Destination::HouseholdOf(_) => return None,
            },
            Command::RegisterStay(it) => (None, vec![&mut it.place]),
            Command::NotifyStay(it) => (None, vec![&mut it.place]),
            _ => return None,
        };
        let mut changed = false;
        if let Some(data) = data
            && let Some(new) =
                data.with_places(|at, place| dated(place).filter(|_| is_new(at, place)))
        {
            (*data, changed) = (Arc::new(new), true);
        }
        for place in places {
            if let Some(dated) = dated(place) {
                (*place, changed) = (dated, true);
            }
        }
        changed.then(|| Self {
            command,
            ..self.clone()
        })
    }
}
