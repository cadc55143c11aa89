//! How household numbers are compared when forms meet, and the terms that feature level 5 adds.

use super::Term;
use super::streets::street_term;
use crate::civil::entered::as_entered;
use crate::engine::gates::Feature;
use crate::person::GENERATED_HOUSEHOLD;
use crate::residence::number::canonical;
use crate::{Features, PersonField, PersonVersion, fold};

/// A way to compare household numbers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Numbers {
    /// By their letters and digits, as below feature level 5: `101.0` is `1010`.
    Folded,
    /// By their meaning: `101.0` is `101`.
    ByMeaning,
}

impl Numbers {
    /// How the rules compare numbers.
    pub(crate) fn of(features: Features) -> Self {
        if Feature::WaitingMembers.is_on(features) {
            Self::ByMeaning
        } else {
            Self::Folded
        }
    }

    /// The ways whose terms together lead to every record with a number.
    pub(crate) fn indexed(features: Features) -> &'static [Self] {
        match Self::of(features) {
            Self::Folded => &[Self::Folded],
            Self::ByMeaning if features.level < Feature::WaitingMembers.level() => {
                &[Self::Folded, Self::ByMeaning]
            }
            Self::ByMeaning => &[Self::ByMeaning],
        }
    }

    /// What equal numbers have in common. Both ways agree on a plain number such as `H6`, which
    /// therefore needs only one term.
    pub(crate) fn key(self, number: &str) -> String {
        match self {
            Self::Folded => fold(number),
            Self::ByMeaning => canonical(number).to_lowercase(),
        }
    }
}

/// The terms of a version's household number that [`Term::of_family`] does not give.
#[must_use]
pub fn number_terms(version: &PersonVersion) -> Vec<Term> {
    let stated = version.stating(PersonField::Household).household.as_ref();
    let Some((household, number)) = stated.and_then(|it| Some((it, it.number()?.as_str()))) else {
        return Vec::new();
    };
    let is_seated = household.head().is_some() && version.residence.is_some();
    if is_seated || version.is_test() || version.is_closed() {
        return Vec::new();
    }
    let mut terms = Vec::from_iter(street_term(version));
    let data = as_entered(version);
    if Numbers::ByMeaning.key(number) != Numbers::Folded.key(number) {
        terms.extend(Term::of_number(&data, Numbers::ByMeaning));
    }
    if let Some(head) = household.head()
        && number.starts_with(GENERATED_HOUSEHOLD)
    {
        terms.extend(Term::of_unnumbered(&data, &head.name));
    }
    terms
}
