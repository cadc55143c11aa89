//! Which office registers a civil-status event, by the law of the day on which it is entered.

use crate::engine::gates::Feature;
use crate::{CalendarDate, CommandName, Features};

/// What the office of a ward may register, beyond the domestic events of its permanent residents.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Jurisdiction {
    /// The events of its temporary residents.
    pub(crate) temporary_residents: bool,
    /// Events that involve a foreigner or another country.
    pub(crate) foreign_element: bool,
}

/// Each rule with its first day, newest first.
const PERIODS: [((u16, u8, u8), Jurisdiction); 2] = [
    // Decree 120/2025/ND-CP Art. 4 gives communes the districts' powers under Law 60/2014/QH13
    // Art. 7(2) and Chapter III. Art. 5(1) counts permanent and temporary residence. The decree is
    // to be replaced by 1 March 2027; the row has no end, because no districts remain.
    (
        (2025, 7, 1),
        Jurisdiction {
            temporary_residents: true,
            foreign_element: true,
        },
    ),
    // Law 60/2014/QH13: the commune of residence (Art. 17), or else the district (Art. 37).
    (
        (2016, 1, 1),
        Jurisdiction {
            temporary_residents: true,
            foreign_element: false,
        },
    ),
];

impl Jurisdiction {
    const HOME_ONLY: Self = Self {
        temporary_residents: false,
        foreign_element: false,
    };

    /// The rule for a command that is entered on `day`. `abroad` is true of an event that another
    /// country has registered.
    pub(crate) fn of(
        features: Features,
        command: CommandName,
        abroad: bool,
        day: CalendarDate,
    ) -> Self {
        // Adoptions have their own law (Law 60/2014/QH13 Art. 1(2)). Only noting a foreign one in
        // the civil-status book falls under Chapter III (Art. 48 and 49).
        let is_adoption = matches!(
            command,
            CommandName::RegisterAdoption | CommandName::EndAdoption
        );
        if !Feature::DatedJurisdiction.is_on(features) || is_adoption && !abroad {
            return Self::HOME_ONLY;
        }
        let day = (day.year(), day.month(), day.day());
        let period = PERIODS.iter().find(|(from, _)| *from <= day);
        period.map_or(Self::HOME_ONLY, |(_, rule)| *rule)
    }

    /// Whether only the province of the child's home may enter the command if it involves a
    /// foreigner (Law on Adoption 2010 Art. 9(2)).
    pub(crate) fn is_for_childs_province(
        features: Features,
        command: CommandName,
        abroad: bool,
    ) -> bool {
        Feature::DatedJurisdiction.is_on(features)
            && command == CommandName::RegisterAdoption
            && !abroad
    }
}
