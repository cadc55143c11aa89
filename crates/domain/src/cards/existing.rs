//! A card that was issued before the registry, as an import describes it.

use super::law::is_too_young;
use super::{CardRule, CardState, expiry};
use crate::{BirthDate, CalendarDate, PersonData, PersonName};

/// No earlier card bears a twelve-digit number.
const FIRST_YEAR: u16 = 2012;

/// The facts of one imported card. Its PIN and issue date identify it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExistingCard {
    /// The issue date.
    pub issued: CalendarDate,
    /// The printed expiry.
    pub expiry: StatedExpiry,
    /// Its state in the earlier system: one of those after delivery.
    pub state: CardState,
    /// A card that is replaced, lost or revoked has a hold that was never released.
    pub on_hold: bool,
    /// The printed name, which guards against a mistyped PIN.
    pub name: Option<PersonName>,
    /// The printed birth date, which does too.
    pub birth_date: Option<BirthDate>,
}

/// What an import says about a card's expiry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StatedExpiry {
    /// Nothing: the law on the issue date decides.
    ByLaw,
    /// Only that it has passed: the law gives the date, and must agree.
    Passed,
    /// The card never expires.
    Never,
    /// The last day of validity.
    On(CalendarDate),
}

impl StatedExpiry {
    /// Whether this can be said of a card with that last day.
    pub(crate) fn fits(self, last: Option<CalendarDate>, today: CalendarDate) -> bool {
        self.or(last) == last && (self != Self::Passed || last.is_some_and(|it| it < today))
    }

    const fn or(self, by_law: Option<CalendarDate>) -> Option<CalendarDate> {
        match self {
            Self::ByLaw | Self::Passed => by_law,
            Self::Never => None,
            Self::On(day) => Some(day),
        }
    }
}

impl ExistingCard {
    /// An active card of which only the issue date is known.
    #[must_use]
    pub const fn new(issued: CalendarDate) -> Self {
        Self {
            issued,
            expiry: StatedExpiry::ByLaw,
            state: CardState::Active,
            on_hold: false,
            name: None,
            birth_date: None,
        }
    }

    /// Whether the name, ignoring diacritics, and the birth date are this person's.
    pub(crate) fn describes(&self, data: &PersonData) -> bool {
        let born = data.birth_date;
        self.name.iter().all(|it| it.folded() == data.name.folded())
            && self
                .birth_date
                .is_none_or(|it| !it.certainly_before(born) && !born.certainly_before(it))
    }

    /// Checks the dates against the holder's age, and returns the last day of validity.
    pub(crate) fn last_day(
        &self,
        born: BirthDate,
        today: CalendarDate,
    ) -> Result<Option<CalendarDate>, CardRule> {
        let issued = self.issued;
        if issued > today || issued.year() < FIRST_YEAR || born.certainly_after(issued) {
            return Err(CardRule::IssueDate);
        }
        if is_too_young(born, issued) {
            return Err(CardRule::TooYoung);
        }
        let by_law = expiry(born, issued);
        match (self.expiry.or(by_law), by_law) {
            (None, Some(_)) => Err(CardRule::ExpiryDate),
            (Some(last), _) if last <= issued => Err(CardRule::ExpiryDate),
            // Identity cards from before 2016 ran for 15 years, whatever the holder's age.
            (Some(last), Some(legal)) if last.year() > legal.year().max(issued.year() + 15) => {
                Err(CardRule::ExpiryDate)
            }
            (last, _) if !self.expiry.fits(last, today) => Err(CardRule::NotExpired),
            (last, _) => Ok(last),
        }
    }
}
