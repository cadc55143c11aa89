//! The kinds of change that an upgrade may make to a record. `docs/changes.md` names each one.

use std::collections::BTreeSet;

use crate::engine::features::UPGRADE_PRINCIPAL;
use crate::engine::gates::Feature;
use crate::mistakes::parted::FILLED_FROM;
use crate::person::state::history;
use crate::values::codes::coded;
use crate::{FeatureLevel, PersonId, PersonVersion, View, ViewFault};

coded! {
    /// Why a migration has added a version to a record.
    Repair {
        /// A place gains the parent unit of a ward whose code was reused.
        WardQualified = 1 "ward_qualified",
        /// A record gains the values of one that was merged into it.
        MergeCompleted = 2 "merge_completed",
        /// The relatives and the household that forms name are linked.
        FamilyLinked = 3 "family_linked",
        /// A change that a late entry overwrote is restored.
        ChangeRestored = 4 "change_restored",
        /// A deletion through OSIA becomes a request to void.
        VoidRequested = 5 "void_requested",
        /// The family and the household are derived from the entered facts.
        FamilyDerived = 6 "family_derived",
        /// A relative regains the nationality or CMND that an earlier level left out.
        RelativeRestored = 7 "relative_restored",
        /// A person who waits for a household regains the number that level 4 left out.
        HouseholdNumberRestored = 8 "household_number_restored",
        /// A record gains the household, links or finding that an earlier limit kept from it.
        LimitLifted = 9 "limit_lifted",
        /// A relation to the head, a marital status or a link follows what the records rule out.
        FamilyRechecked = 10 "family_rechecked",
        /// A member who waits for a head joins the household, or gets a task.
        WaitingMemberSettled = 12 "waiting_member_settled",
        /// A member is listed under the household's number, which a move may have dropped.
        HouseholdNumberKept = 20 "household_number_kept",
        /// A record regains a stated parent or spouse whom level 4 left out, and the link to them.
        RelativeRelinked = 21 "relative_relinked",
    }
}

/// Starts the document number of a migration's versions. The level follows.
pub(super) const DOCUMENT: &str = "feature level ";

impl Repair {
    /// The level whose migration makes the repair.
    #[must_use]
    pub const fn level(self) -> FeatureLevel {
        let feature = match self {
            Self::WardQualified => Feature::DatedPlaces,
            Self::MergeCompleted => Feature::MergeKeepsData,
            Self::FamilyLinked => Feature::FamiliesFromForms,
            Self::ChangeRestored => Feature::Timeline,
            Self::VoidRequested => Feature::DeletionIsRequest,
            Self::FamilyDerived => Feature::DerivedFamily,
            Self::RelativeRelinked => Feature::DroppedRelatives,
            Self::RelativeRestored => Feature::DroppedDetails,
            Self::HouseholdNumberRestored => Feature::WaitingKeepsNumber,
            Self::HouseholdNumberKept => Feature::HouseholdNumbers,
            Self::LimitLifted => Feature::CandidateLimits,
            Self::WaitingMemberSettled => Feature::WaitingMembers,
            Self::FamilyRechecked => Feature::CheckedRelations,
        };
        feature.level()
    }

    /// Starts the reason of the repair's versions. These texts are stored, and never change.
    pub(crate) const fn reason(self) -> &'static str {
        match self {
            Self::WardQualified => "added the parent unit of a ward whose code was reused",
            Self::MergeCompleted => FILLED_FROM,
            Self::FamilyLinked => "linked the relatives and household that forms name",
            Self::ChangeRestored => "restored the change with the latest effective date",
            Self::VoidRequested => "deleted by another system",
            Self::FamilyDerived => "derived the family from the entered facts",
            Self::RelativeRelinked => "restored a parent or spouse whom a form names",
            Self::RelativeRestored => "restored the nationality or CMND of a relative",
            Self::HouseholdNumberRestored => "restored the household number of the form",
            Self::HouseholdNumberKept => "listed the member under the number of the household",
            Self::LimitLifted => "derived the family again after a limit was lifted",
            Self::WaitingMemberSettled => "looked again for the head whom a form names",
            Self::FamilyRechecked => "checked the family against the records of its members",
        }
    }

    /// The repairs that a record has had.
    ///
    /// # Errors
    /// The state could not be read.
    pub fn of_record(view: &dyn View, person: PersonId) -> Result<BTreeSet<Self>, ViewFault> {
        Ok(history(view, person)?.iter().filter_map(Self::of).collect())
    }

    /// The repair that made a version, if any.
    #[must_use]
    pub fn of(version: &PersonVersion) -> Option<Self> {
        let source = &version.provenance;
        Self::decode(
            source.actor.principal.as_str(),
            source.document.number.as_str(),
            source.reason.as_ref().map_or("", |it| it.as_str()),
        )
    }

    /// Reads a repair from a version's provenance, which is where every level has stored it.
    #[must_use]
    pub fn decode(principal: &str, document_number: &str, reason: &str) -> Option<Self> {
        let level = FeatureLevel(document_number.strip_prefix(DOCUMENT)?.parse().ok()?);
        let mut repairs = Self::ALL.iter().copied();
        match repairs.find(|it| it.level() == level && reason.starts_with(it.reason())) {
            // The request is made in the name of the officer who deleted the person.
            Some(Self::VoidRequested) => Some(Self::VoidRequested),
            _ if principal != UPGRADE_PRINCIPAL => None,
            // The relatives who follow a restored change get no reason.
            repair => repair.or(Some(Self::FamilyDerived)),
        }
    }
}
