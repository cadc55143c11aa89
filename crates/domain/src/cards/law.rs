//! Eligibility, legal grounds, expiry and deadlines under Law 59/2014 and Law 26/2023.

use std::collections::BTreeSet;

use super::{Calendar, Card, CardCause, CardRule, CardState};
use crate::values::codes::coded;
use crate::{BirthDate, CalendarDate, CountryCode, PersonVersion};

/// The day on which Law 26/2023/QH15 replaced Law 59/2014/QH13.
const LAW_2023: CalendarDate = CalendarDate::constant(2024, 7, 1);

coded! {
    /// The legal ground of an application (Law 59/2014 Art. 23; Law 26/2023 Art. 24).
    CardGround {
        /// No card has been delivered to the person.
        FirstIssue = 1 "FIRST_ISSUE",
        /// Change: the card has expired or expires within two years.
        RenewalAge = 2 "RENEWAL_AGE",
        /// Change: the card is damaged.
        Damaged = 3 "DAMAGED",
        /// Change: the name, birth date, sex or native place has changed.
        IdentityChanged = 4 "IDENTITY_CHANGED",
        /// Change: identifying features or biometrics have changed.
        FeaturesChanged = 5 "FEATURES_CHANGED",
        /// Change: the card contains an error.
        Error = 6 "ERROR",
        /// Change: on the holder's request.
        Request = 7 "REQUEST",
        /// Change: administrative units have changed; since July 2024.
        UnitChanged = 8 "UNIT_CHANGED",
        /// Change: the PIN was re-established; since July 2024.
        NewPin = 9 "NEW_PIN",
        /// Re-issue: the card was reported lost.
        Lost = 10 "LOST",
        /// Re-issue: Vietnamese nationality was restored.
        NationalityRestored = 11 "NATIONALITY_RESTORED",
        /// Re-issue: the card was revoked and the person is eligible.
        AfterRevocation = 12 "AFTER_REVOCATION",
    }
}

impl CardGround {
    fn is_reissue(self) -> bool {
        matches!(
            self,
            Self::Lost | Self::NationalityRestored | Self::AfterRevocation
        )
    }

    /// Whether the ground applies, given the last card delivered to the person.
    pub(crate) fn fits(self, last: Option<&Card>, day: CalendarDate) -> bool {
        let Some(last) = last else {
            return self == Self::FirstIssue;
        };
        let active = last.state == CardState::Active;
        match self {
            Self::FirstIssue => false,
            Self::RenewalAge => last.renewable_from().is_some_and(|first| first <= day),
            Self::Damaged
            | Self::IdentityChanged
            | Self::FeaturesChanged
            | Self::Error
            | Self::Request => active,
            Self::UnitChanged => active && day >= LAW_2023,
            Self::NewPin => last.cause == Some(CardCause::NewPin) && day >= LAW_2023,
            Self::Lost => last.state == CardState::Lost,
            Self::NationalityRestored => last.cause == Some(CardCause::NationalityLost),
            // The successor of a replaced card may not be imported, or belong to a parted record.
            Self::AfterRevocation => matches!(last.state, CardState::Revoked | CardState::Replaced),
        }
    }
}

impl Card {
    /// The first day on which an active card can be renewed for age.
    pub(crate) fn renewable_from(&self) -> Option<CalendarDate> {
        let last = self.expires().filter(|_| self.state == CardState::Active)?;
        Some(last.years_earlier(2))
    }
}

pub(crate) fn eligible(person: &PersonVersion, day: CalendarDate) -> Result<(), CardRule> {
    let rules = [
        (CardRule::TestPerson, person.is_test()),
        (CardRule::NotLiving, person.death.is_some()),
        (
            CardRule::NotNational,
            !person.data.nationalities.codes().contains(&CountryCode::VN),
        ),
        (CardRule::PinDue, person.awaits_number()),
        (
            CardRule::TooYoung,
            is_too_young(person.data.birth_date, day),
        ),
    ];
    rules
        .into_iter()
        .try_for_each(|(rule, broken)| if broken { Err(rule) } else { Ok(()) })
}

pub(super) fn is_too_young(born: BirthDate, day: CalendarDate) -> bool {
    day < LAW_2023 && day < birthday(born, 14)
}

/// Whether the person is too young for a portrait and fingerprints, which are taken from age six.
#[must_use]
pub fn is_small_child(born: BirthDate, day: CalendarDate) -> bool {
    day < birthday(born, 6)
}

/// The day on which a person reaches an age. A year alone counts as 1 January, and 29 February as
/// 28 February in other years.
fn birthday(born: BirthDate, age: u16) -> CalendarDate {
    let day = born
        .day()
        .unwrap_or(CalendarDate::constant(born.year(), 1, 1));
    day.months_later(12 * age)
}

/// The last day of validity: the next renewal age that is more than two years away (Art. 21 of
/// both laws). `None` if no renewal is left.
#[must_use]
pub fn expiry(born: BirthDate, issued: CalendarDate) -> Option<CalendarDate> {
    let ages: &[u16] = if issued < LAW_2023 {
        &[25, 40, 60]
    } else {
        &[14, 25, 40, 60]
    };
    let mut renewals = ages.iter().map(|age| birthday(born, *age));
    renewals.find(|renewal| issued < renewal.years_earlier(2))
}

/// The delivery deadline: seven working days after the application. Law 59/2014 allowed 15 for a
/// re-issue; its longer limits for rural districts are not applied.
#[must_use]
pub fn deadline(
    ground: CardGround,
    applied: CalendarDate,
    holidays: &BTreeSet<CalendarDate>,
) -> CalendarDate {
    let calendar = Calendar {
        holidays: holidays.clone(),
        ..Calendar::default()
    };
    deadline_in(&calendar, ground, applied)
}

pub(crate) fn deadline_in(
    calendar: &Calendar,
    ground: CardGround,
    applied: CalendarDate,
) -> CalendarDate {
    let days = if applied < LAW_2023 && ground.is_reissue() {
        15
    } else {
        7
    };
    calendar.after(applied, days)
}
