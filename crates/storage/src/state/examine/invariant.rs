//! The invariants of the state, and their violations.

use banyan_domain::PersonId;
use serde::{Deserialize, Serialize};

/// What a state promises by itself, whatever was applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Invariant {
    /// Persons, and the versions of each, are numbered without gaps.
    HistoryIsGapless,
    /// Each number ever given out leads to its holder, and no other number to anybody.
    NumbersLeadHome,
    /// A number is given to whoever has none, and another one by a decision to re-establish it only.
    NumbersChangeByDecision,
    /// Each 9-digit card number leads to whoever has it now.
    CardsLeadHome,
    /// Each document of a first registration leads to whom it registered.
    FormsLeadHome,
    /// Everybody is found by the newest name and birth date.
    NamesAreIndexed,
    /// Who lives is listed in one place.
    DomicilesAreIndexed,
    /// Whoever is to get a number is on the list, and nobody else.
    DueIsListed,
    /// Numbers given out, residents, persons and stored keys are as many as are counted.
    CountsAreTrue,
    /// Each version has its event, and events are numbered without gaps.
    EventsAreWhole,
    /// Whoever is linked to another person is so in both records.
    LinksAreTwoSided,
    /// Nobody is married to the dead, or under guardianship with them.
    LinksEndWithLife,
    /// Whoever is registered in a household is a member of it, lives where it is, and is in no other one.
    HouseholdsAreWhole,
    /// What offices have to look at is listed, and nothing else.
    TasksAreListed,
    /// Each name under which a person acts in the registry leads to that person.
    OfficersLeadHome,
    /// The administrative units are what the first list and all reforms make of them.
    UnitsFollowReforms,
    /// A person has at most one open application and one valid card, and only while eligible.
    OneValidCard,
    /// Card queues and histories match the card files.
    CardFilesAreIndexed,
    /// The histories and indexes of the directory match its entries.
    DirectoryIsIndexed,
    /// A record names the spouse and the parents to whom forms link it.
    FormLinksAreStated,
    /// A voided record has no valid link.
    VoidRecordsHaveNoLinks,
    /// A voided record is in no household.
    VoidRecordsHaveNoHousehold,
    /// A record's links, relatives and household are those that the entered facts give.
    FamiliesAreDerived,
}

impl Invariant {
    /// What is promised.
    #[must_use]
    pub const fn words(self) -> &'static str {
        match self {
            Self::OneValidCard => "one valid card",
            Self::CardFilesAreIndexed => "card files are indexed",
            Self::DirectoryIsIndexed => "the directory is indexed",
            Self::HistoryIsGapless => "history is gapless",
            Self::NumbersLeadHome => "numbers lead to their holders",
            Self::NumbersChangeByDecision => "numbers change by decision",
            Self::CardsLeadHome => "card numbers lead to their holders",
            Self::FormsLeadHome => "documents lead to whom they registered",
            Self::NamesAreIndexed => "everybody is found by name",
            Self::DomicilesAreIndexed => "who lives is listed in one place",
            Self::DueIsListed => "whoever is to get a number is on the list",
            Self::CountsAreTrue => "counts are true",
            Self::EventsAreWhole => "each version has its event",
            Self::LinksAreTwoSided => "links are two-sided",
            Self::LinksEndWithLife => "nobody is married to the dead",
            Self::HouseholdsAreWhole => "who is registered in a household is a member of it",
            Self::TasksAreListed => "what is to be done is listed",
            Self::OfficersLeadHome => "officers are persons on record",
            Self::UnitsFollowReforms => "administrative units follow from the reforms",
            Self::FormLinksAreStated => "links from forms are stated on them",
            Self::VoidRecordsHaveNoLinks => "voided records have no relatives",
            Self::VoidRecordsHaveNoHousehold => "voided records have no household",
            Self::FamiliesAreDerived => "families follow from the entered facts",
        }
    }
}

/// A failed check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The invariant that does not hold.
    pub promise: Invariant,
    /// The record concerned, if there is one.
    pub person: Option<PersonId>,
    /// What was found, without personal data.
    pub what: String,
}
