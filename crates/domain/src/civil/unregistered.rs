//! Commands about persons who have no record, or no known identity.

use std::fmt;

use crate::{
    BirthDate, CalendarDate, DeathDate, LinkEnding, PersonName, Pin, Place, Reason, RelatedPerson,
    Sex,
};

/// Registers a marriage with a foreigner who has no record, or recognises one as a parent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NameForeigner {
    /// The registered spouse, or the child.
    pub pin: Pin,
    /// The foreigner: a name and a nationality other than Vietnamese.
    pub foreigner: RelatedPerson,
    /// The sex of a parent; `None` for a spouse.
    pub parent: Option<Sex>,
    /// The day of the marriage or recognition.
    pub date: CalendarDate,
    /// Where it was registered, as far as known.
    pub place: Place,
}

/// Ends a marriage with a spouse whom the record names, but is not linked to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndNamedMarriage {
    /// The registered spouse.
    pub pin: Pin,
    /// The other spouse's name, as the record has it.
    pub spouse: PersonName,
    /// Divorce, annulment, or the other spouse's death.
    pub how: LinkEnding,
    /// Since when.
    pub date: CalendarDate,
}

/// Records the death of a person whom nobody has identified. The record gets no PIN.
#[derive(Clone, PartialEq, Eq)]
pub struct RecordUnidentifiedDeath {
    /// The sex, if it is known.
    pub sex: Sex,
    /// The estimated birth year.
    pub born: BirthDate,
    /// When the person died or was found.
    pub date: DeathDate,
    /// Where.
    pub place: Place,
    /// What may help to identify the person later.
    pub description: Reason,
}

impl fmt::Debug for RecordUnidentifiedDeath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<unidentified death>")
    }
}
