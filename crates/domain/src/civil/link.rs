//! Relationships between two persons. One command updates both records (ADR 0048).

use crate::person::pin::Pin;
use crate::values::codes::{FindingCode, coded};
use crate::values::date::{CalendarDate, DeathDate};
use crate::values::ids::{PersonId, VersionNumber};
use crate::values::places::Place;

coded! {
    /// What the other person is to the one whose record it is.
    RelationshipRole {
        /// Wife or husband.
        Spouse = 1 "SPOUSE",
        /// Father or mother, by birth or by recognition.
        Parent = 2 "PARENT",
        /// Child, by birth or by recognition.
        Child = 3 "CHILD",
        /// Adoptive father or mother.
        AdoptiveParent = 4 "ADOPTIVE_PARENT",
        /// Adopted child.
        AdoptedChild = 5 "ADOPTED_CHILD",
        /// Guardian.
        Guardian = 6 "GUARDIAN",
        /// Who is under guardianship.
        Ward = 7 "WARD",
        /// Another record that may be of the same person.
        MayBeSame = 8 "MAY_BE_SAME",
        /// The record that stays: this one was merged into it, and is closed.
        KeptRecord = 9 "KEPT_RECORD",
        /// A record of the same person that was merged into this one.
        ClosedRecord = 10 "CLOSED_RECORD",
    }
}

impl RelationshipRole {
    /// What the person is to the other one.
    #[must_use]
    pub const fn reverse(self) -> Self {
        match self {
            Self::Spouse => Self::Spouse,
            Self::Parent => Self::Child,
            Self::Child => Self::Parent,
            Self::AdoptiveParent => Self::AdoptedChild,
            Self::AdoptedChild => Self::AdoptiveParent,
            Self::Guardian => Self::Ward,
            Self::Ward => Self::Guardian,
            Self::MayBeSame => Self::MayBeSame,
            Self::KeptRecord => Self::ClosedRecord,
            Self::ClosedRecord => Self::KeptRecord,
        }
    }

    /// Whether it ties two records of one person, and no two persons.
    #[must_use]
    pub const fn is_of_records(self) -> bool {
        matches!(
            self,
            Self::MayBeSame | Self::KeptRecord | Self::ClosedRecord
        )
    }

    /// Whether the death of one of the two ends it: a marriage and a guardianship, but no parentage (Law 52/2014/QH13 Art. 65; Civil Code 2015 Art. 62).
    #[must_use]
    pub const fn ends_with_life(self) -> bool {
        matches!(self, Self::Spouse | Self::Guardian | Self::Ward)
    }
}

coded! {
    /// How a link has ended.
    LinkEnding {
        /// One of the two has died.
        Death = 1 "DEATH",
        /// Divorce (Law 52/2014/QH13 Art. 57).
        Divorce = 2 "DIVORCE",
        /// A court found that it should not have been: an unlawful marriage (Law 52/2014/QH13 Art. 11), a parentage that is none (Art. 88).
        Annulment = 3 "ANNULMENT",
        /// An adoption or a guardianship is over (Law 52/2010/QH12 Art. 25; Civil Code 2015 Art. 62).
        Termination = 4 "TERMINATION",
        /// It stands in another record of the same person now: two were merged, or parted again.
        Moved = 5 "MOVED",
        /// It was taken back, or rested on a form that was corrected or a record that was voided.
        Corrected = 6 "CORRECTED",
        /// One spouse married again while the other was wrongly recorded as dead. The later marriage
        /// stands (Law 52/2014/QH13 Art. 67). No office can enter this ending.
        Remarriage = 7 "REMARRIAGE",
        /// The ward was adopted (Civil Code 2015 Art. 62). No office can enter this ending.
        Adoption = 8 "ADOPTION",
    }
}

/// The end of a link.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LinkEnd {
    /// How.
    pub how: LinkEnding,
    /// When; a year alone where no more is known of a death.
    pub date: DeathDate,
    /// The version of this record that says so first.
    pub recorded: VersionNumber,
}

/// One person's half of a link.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Link {
    /// What the other one is to this person.
    pub tie: RelationshipRole,
    /// The other one.
    pub person: PersonId,
    /// Its number when the link was made. If it was replaced since, it leads to the same person.
    pub pin: Option<Pin>,
    /// Day of the marriage, the birth, the recognition, the adoption or the appointment.
    pub since: CalendarDate,
    /// Where that was registered, as far as known.
    pub place: Place,
    /// The version of this record that has it first, and so tells of its paper.
    pub recorded: VersionNumber,
    /// What of it does not agree with the law of its day, or with another record, and was kept as the paper has it.
    pub findings: Vec<FindingCode>,
    /// Its end. None while it holds.
    pub ended: Option<LinkEnd>,
    /// It follows from what the two records say, and no office has registered it. For a marriage,
    /// `since` is then the date of the first form that states it.
    pub from_forms: bool,
}

impl Link {
    /// Whether it holds.
    #[must_use]
    pub const fn holds(&self) -> bool {
        self.ended.is_none()
    }

    /// Whether it does not count: it was found that it should not have been, or another record has it now.
    #[must_use]
    pub fn is_void(&self) -> bool {
        let ended = self.ended.as_ref();
        ended.is_some_and(|end| {
            matches!(
                end.how,
                LinkEnding::Annulment | LinkEnding::Moved | LinkEnding::Corrected
            )
        })
    }

    /// Whether this is a marriage whose date is unknown.
    pub(crate) fn is_undated(&self) -> bool {
        self.from_forms && self.tie == RelationshipRole::Spouse
    }

    /// Whether it held on a day, as far as is known now.
    #[must_use]
    pub fn held_on(&self, day: CalendarDate) -> bool {
        let outlived = |end: &LinkEnd| !end.date.certainly_before(day.into());
        let begun = self.since <= day || self.is_undated();
        !self.is_void() && begun && self.ended.as_ref().is_none_or(outlived)
    }
}

coded! {
    /// What two persons can be linked by on request of an office.
    RelationshipKind {
        /// Marriage.
        Marriage = 1 "MARRIAGE",
        /// Recognition of a father or mother.
        Parentage = 2 "PARENTAGE",
        /// Adoption.
        Adoption = 3 "ADOPTION",
        /// Guardianship.
        Guardianship = 4 "GUARDIANSHIP",
    }
}

impl RelationshipKind {
    /// What the other one is to the person whom a command is about: of a marriage either of the two, of all others the child or ward.
    #[must_use]
    pub const fn tie(self) -> RelationshipRole {
        match self {
            Self::Marriage => RelationshipRole::Spouse,
            Self::Parentage => RelationshipRole::Parent,
            Self::Adoption => RelationshipRole::AdoptiveParent,
            Self::Guardianship => RelationshipRole::Guardian,
        }
    }

    /// Whether an office can end it so.
    #[must_use]
    pub const fn ends_by(self, how: LinkEnding) -> bool {
        matches!(
            (self, how),
            (Self::Marriage, LinkEnding::Divorce | LinkEnding::Annulment)
                | (Self::Parentage, LinkEnding::Annulment)
                | (
                    Self::Adoption,
                    LinkEnding::Termination | LinkEnding::Annulment
                )
                | (Self::Guardianship, LinkEnding::Termination)
        )
    }
}
