//! What a subscriber is told, apart from the released fields.

use std::collections::BTreeSet;

use super::Step;
use crate::sharing::directory::SharedField;
use crate::{DeathDate, DeathKind, EventKind, PersonVersion, Pin};

/// The kinds that only the feed has.
const DISAPPEARANCE_RECORDED: &str = "DisappearanceRecorded";
const DISAPPEARANCE_ANNULLED: &str = "DisappearanceAnnulled";

/// One event for one subscriber.
#[derive(Clone, PartialEq, Eq)]
pub struct Notice {
    /// Its kind. A command that the grant does not include is not named.
    pub kind: &'static str,
    /// The granted kinds of which it annuls or redates an event.
    pub takes_back: BTreeSet<EventKind>,
    /// `None` while the feed goes on covering the person.
    pub coverage: Option<Coverage>,
    /// Whether it carries the released fields.
    pub has_data: bool,
    /// Whether it carries the life status in any case, because its kind would hide a death.
    pub has_life_status: bool,
    /// The PIN by which the subscriber has known the person.
    pub previous_pin: Option<Pin>,
    /// When the change took effect.
    pub effective: Option<DeathDate>,
}

/// Whether the feed covers a person.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Coverage {
    /// From this event on.
    Entered,
    /// No longer.
    Left,
    /// Neither before nor after it, although the person is a customer.
    Outside,
}

impl Coverage {
    /// Its word in an event.
    #[must_use]
    pub const fn label(self) -> &'static str {
        match self {
            Self::Entered => "entered",
            Self::Left => "left",
            Self::Outside => "outside",
        }
    }
}

impl Notice {
    /// Every kind that a notice can have.
    pub fn kinds() -> impl Iterator<Item = &'static str> {
        let stored = EventKind::ALL.iter().map(|it| it.label());
        stored.chain([DISAPPEARANCE_RECORDED, DISAPPEARANCE_ANNULLED])
    }

    /// A notice that names only the person, whom the feed no longer covers.
    #[must_use]
    pub const fn of_end(kind: EventKind) -> Self {
        Self {
            kind: kind.label(),
            takes_back: BTreeSet::new(),
            coverage: Some(Coverage::Left),
            has_data: false,
            has_life_status: false,
            previous_pin: None,
            effective: None,
        }
    }

    /// The record that a customer's was merged into is another person's.
    pub(super) const fn of_stranger() -> Self {
        Self::of_end(EventKind::RecordsParted)
    }

    pub(super) fn of_reform(has_entered: bool, is_held: bool) -> Self {
        Self {
            coverage: Some(match has_entered {
                true => Coverage::Entered,
                false => Coverage::Left,
            }),
            has_data: is_held,
            ..Self::of_end(EventKind::PersonChanged)
        }
    }

    /// What remains of the notice once its record is void: the voiding, and whatever the subscriber
    /// needs to match that with its copy.
    #[must_use]
    pub fn of_void_record(self, step: &Step) -> Option<Self> {
        let was_void = step.before.iter().any(PersonVersion::is_voided);
        let voids = step.after.is_voided() && !was_void;
        let is_needed = self.previous_pin.is_some()
            || self.coverage == Some(Coverage::Left)
            || step.after.merged_into().is_some();
        (voids || is_needed).then_some(Self {
            has_data: false,
            has_life_status: false,
            effective: None,
            ..self
        })
    }
}

/// Returns the kind under which a step is sent. `made` and `revised` hold only granted kinds.
pub(super) fn label(
    step: &Step,
    made: &[EventKind],
    revised: &[(EventKind, bool)],
    released: &BTreeSet<SharedField>,
) -> &'static str {
    use EventKind::*;
    let kind = match step.event.kind {
        KinChanged if revised.is_empty() && !made.contains(&DeathRecorded) => {
            made.first().copied().unwrap_or(step.derived_kind())
        }
        kind if made.contains(&kind) => kind,
        _ if made.contains(&DeathRecorded) => DeathRecorded,
        _ if revised.contains(&(DeathRecorded, true)) => DeathAnnulled,
        kind @ (PinReestablished | PinAllotted | RecordsMerged | RecordsParted) => kind,
        kind @ (MarriageEnded | ParentageEnded | AdoptionEnded | GuardianshipEnded
        | ResidenceEnded)
            if revised.iter().any(|it| it.1) =>
        {
            kind
        }
        kind if kind == PersonCorrected || !revised.is_empty() => PersonCorrected,
        _ => PersonChanged,
    };
    // With `life_status`, a disappearance keeps the kinds that programs for release 0.3 expect.
    let is_missing = |it: &PersonVersion| {
        let is_missing = it.death.iter().any(|it| it.kind == DeathKind::Missing);
        is_missing && !released.contains(&SharedField::LifeStatus)
    };
    match kind {
        DeathRecorded if is_missing(&step.after) => DISAPPEARANCE_RECORDED,
        DeathAnnulled if step.before.iter().any(is_missing) => DISAPPEARANCE_ANNULLED,
        kind => kind.label(),
    }
}
