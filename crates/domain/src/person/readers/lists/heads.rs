//! Ties the rows of members to the row of their head.

use crate::residence::number::canonical;
use crate::{Household, RegisterPerson};

impl RegisterPerson {
    /// Whether this is the form of a household's head.
    #[must_use]
    pub fn is_of_head(&self) -> bool {
        self.data.household.iter().any(|it| it.head().is_none())
    }

    /// Whether this form names the person of another form of its list as its head.
    #[must_use]
    pub fn names_head(&self, head: &Self) -> bool {
        let households = self
            .data
            .household
            .as_ref()
            .zip(head.data.household.as_ref());
        let Some((ours, theirs)) = households else {
            return false;
        };
        let Some(named) = ours.head() else {
            return false;
        };
        if let Some((named, own)) = named.pin.as_ref().zip(head.number.issued()) {
            return named == own;
        }
        let (home, other) = (
            &self.data.permanent_residence,
            &head.data.permanent_residence,
        );
        let number = |it: &Household| it.number().map(|number| canonical(number.as_str()));
        let is_same_household = match number(ours).zip(number(theirs)) {
            Some((ours, theirs)) => ours == theirs && home.ward == other.ward,
            None => home == other,
        };
        is_same_household && named.name.folded() == head.data.name.folded()
    }
}
