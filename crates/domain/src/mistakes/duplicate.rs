//! Duplicate records: report, merge, dismiss and unmerge
//! (`docs/guides/registry.md#duplicate-records`).

use crate::engine::command::provenance::Reason;
use crate::person::fields::PersonField;
use crate::person::person_ref::PersonRef;
use crate::person::pin::Pin;
use crate::values::codes::coded;
use crate::values::ids::VersionNumber;

coded! {
    /// What is done about two records.
    DuplicateStep {
        /// They may be of one person: somebody is to look at them.
        Report = 1 "REPORT",
        /// They are: one is closed, and the other one has everything.
        Merge = 2 "MERGE",
        /// They are of two persons.
        Dismiss = 3 "DISMISS",
        /// They were merged, and are of two persons: each is as it was.
        Part = 4 "PART",
    }
}

/// Says of two records whether they are of one person. Nothing is deleted: the closed record keeps its versions, its numbers lead to the other one, and all of that
/// can be taken back (Law 59/2014/QH13 Art. 10: the database holds each citizen once, and correctly).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Duplicate {
    /// What.
    pub step: DuplicateStep,
    /// The number of the record that stays open.
    pub pin: Pin,
    /// The other record. Of two that are parted the closed one, by a number of its own.
    pub other: PersonRef,
    /// The versions of the two that were looked at; refused if one has moved on. Always of a merge.
    pub expected: Option<[VersionNumber; 2]>,
    /// Why.
    pub reason: Reason,
    /// For a merge: the fields in which the closed record's value wins.
    pub take: Vec<PersonField>,
    /// For a merge: the fields that stay as they are, even if empty.
    pub keep: Vec<PersonField>,
}

coded! {
    /// What stands in the way of merging two records, or of parting them. Nearly each is put right by a command of its own, with its own paper.
    MergeObstacle {
        /// Name, birth date or sex are not the same: the record that is wrong is corrected first.
        Identity = 1 "IDENTITY",
        /// One of them tells of a death or disappearance, and the other one does not, or of another.
        LifeStatus = 2 "LIFE_STATUS",
        /// They are linked to each other, for instance as parent and child.
        LinkedToEachOther = 3 "LINKED_TO_EACH_OTHER",
        /// Together they would have two fathers, or two mothers.
        Parents = 4 "PARENTS",
        /// Another record was merged into the one that is to be closed: that one is to stay.
        HoldsAnother = 5 "HOLDS_ANOTHER",
        /// Both are linked to the same person, and only one of them tells how that has ended.
        Links = 6 "LINKS",
        /// Of two that are to be parted: a later merger has moved the same links again, and is taken back first.
        MergedLater = 7 "MERGED_LATER",
        /// The same other person is the spouse of the one and a parent of the other, or otherwise kin in two ways.
        KinTwice = 8 "KIN_TWICE",
        /// Under the record that is to be closed somebody acts in the registry.
        Officer = 9 "OFFICER",
        /// The other record has changed since it was read.
        OtherChanged = 10 "OTHER_CHANGED",
        /// The names differ. From feature level 5, this and the next two replace `Identity`.
        Name = 17 "NAME",
        /// The birth dates differ, or only one of them has a day and a month.
        BirthDate = 18 "BIRTH_DATE",
        /// The sexes differ.
        Sex = 19 "SEX",
    }
}

impl MergeObstacle {
    /// Words for an answer.
    #[must_use]
    pub const fn words(self) -> &'static str {
        match self {
            Self::Identity => "name, birth date or sex differ",
            Self::Name => "the name differs",
            Self::BirthDate => "the birth date differs",
            Self::Sex => "the sex differs",
            Self::LifeStatus => "only one of them records that death",
            Self::LinkedToEachOther => "they are linked to each other",
            Self::Parents => "they name different parents",
            Self::HoldsAnother => "another record was merged into the one to be closed",
            Self::Links => {
                "they record different endings for the same marriage or other relationship"
            }
            Self::MergedLater => {
                "a later merge, into the kept record or of a relative of the closed one, must be undone first"
            }
            Self::KinTwice => "they have conflicting relationships to the same person",
            Self::Officer => "the record to be closed names an officer",
            Self::OtherChanged => "the other record has changed since it was read",
        }
    }

    /// All of several, for an answer.
    pub(crate) fn told(obstacles: &[Self]) -> String {
        let words: Vec<&str> = obstacles.iter().map(|one| one.words()).collect();
        words.join(", ")
    }
}
