//! The versions of a person's record.

use std::sync::Arc;

use crate::civil::entered::{Entered, household_number};
use crate::civil::link::{Link, LinkEnding, RelationshipRole};
use crate::engine::command::idempotency::IdempotencyKey;
use crate::engine::command::provenance::{FormKey, Principal, Provenance};
use crate::engine::features::UPGRADE_PRINCIPAL;
use crate::mistakes::revision::Revision;
use crate::person::fields::PersonField;
use crate::person::person_ref::PersonRef;
use crate::person::pin::Pin;
use crate::person::record::{Death, Finding, PersonData, RelatedPerson};
use crate::residence::domicile::{Domicile, HouseholdKey, Locality};
use crate::residence::household::{Residence, Task, TaskKind};
use crate::units::Units;
use crate::values::codes::{DeathKind, FindingCode, LifeStatus};
use crate::values::date::CalendarDate;
use crate::values::ids::{HouseholdId, PersonId, Timestamp, VersionNumber};
use crate::values::places::Place;

/// One version of a person's record. Versions are added and never changed (Decree 37/2021/ND-CP Art. 1(2)).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PersonVersion {
    /// Whose.
    pub person: PersonId,
    /// From 1.
    pub version: VersionNumber,
    /// From which day on what it changes is true. None: it had been so all along, and the version before was wrong or did not say it.
    pub since: Option<CalendarDate>,
    /// The number that the person has as of this version. None: registered without one so far.
    pub pin: Option<Pin>,
    /// The record. Shared with the command that registered it, and between versions that say the same.
    pub data: Arc<PersonData>,
    /// The data as entered, if this is a dated change that a change with a later date supersedes.
    pub late_change: Option<Arc<PersonData>>,
    /// Death or disappearance.
    pub death: Option<Death>,
    /// The version that recorded it, and so who did, and from which paper. None without a death.
    pub death_recorded: Option<VersionNumber>,
    /// The household in which the person is registered, or why in none any more. None: nothing but an address is known.
    pub residence: Option<Residence>,
    /// To whom the person is or was linked, in the order in which that was recorded; at most [`LINKS_MAX`](crate::values::limits::LINKS_MAX),
    /// and [`WARDS_MAX`](crate::values::limits::WARDS_MAX) wards.
    pub links: Vec<Link>,
    /// Under which name the person acts in the registry; none for nearly everybody.
    pub officer: Option<Principal>,
    /// What was kept as written without confirmation.
    pub findings: Vec<Finding>,
    /// Who, when, where, why.
    pub provenance: Provenance,
    /// When a cut-off node took the command in, as that node claims. `None` unless it was queued.
    pub intake: Option<Timestamp>,
    /// Key of the request that made this version.
    pub key: IdempotencyKey,
    /// The entered family facts; `None` below feature level 4. Not part of the stable API.
    pub entered: Option<Box<Entered>>,
    /// What this version says about mistakes in the history. Not part of the stable API.
    pub revision: Revision,
}

impl PersonVersion {
    /// When the office received the command that made this version.
    pub(crate) fn received(&self) -> Timestamp {
        self.intake.unwrap_or(self.provenance.time)
    }

    /// The key of the document that it was made from: a first registration is kept under that.
    #[must_use]
    pub fn form_key(&self, units: &Units) -> FormKey {
        let from = &self.provenance;
        FormKey::of(units, &from.actor.role, &from.office, &from.document)
    }

    /// The record of the same person into which this one was merged. Whoever looks for that person finds the other one.
    #[must_use]
    pub fn merged_into(&self) -> Option<PersonId> {
        let mut links = self.links.iter();
        let kept = links.find(|link| link.tie == RelationshipRole::KeptRecord && link.holds());
        kept.map(|link| link.person)
    }

    /// The links to the records of the same person that were merged into this one, and not parted again.
    pub fn closed_records(&self) -> impl Iterator<Item = &Link> {
        let links = self.links.iter();
        links.filter(|link| link.tie == RelationshipRole::ClosedRecord && link.holds())
    }

    /// This record and those that were merged into it.
    pub fn all_records(&self) -> impl Iterator<Item = PersonId> {
        let closed = self.closed_records().map(|link| link.person);
        std::iter::once(self.person).chain(closed)
    }

    /// Whether this record was merged into another one, or voided.
    #[must_use]
    pub fn is_closed(&self) -> bool {
        self.merged_into().is_some() || self.is_voided()
    }

    /// Whether an upgrade made this version.
    pub(crate) fn is_upgrade(&self) -> bool {
        self.provenance.actor.principal.as_str() == UPGRADE_PRINCIPAL
    }

    /// This person as another record names it.
    pub(crate) fn as_relative(&self) -> RelatedPerson {
        let data = &self.data;
        RelatedPerson {
            name: data.name.clone(),
            pin: self.pin,
            // The number says who it is; who reads this record may not see all of the other one.
            cmnd: None,
            nationality: data.nationalities.codes().first().copied(),
        }
    }

    /// Whether a PIN of this record resolves differently in another version of it.
    pub(crate) fn is_numbered_unlike(&self, other: &Self) -> bool {
        self.pin != other.pin
            || self.merged_into() != other.merged_into()
            || self.is_voided() != other.is_voided()
    }

    /// Whether the registration was cancelled as made in error.
    #[must_use]
    pub fn is_voided(&self) -> bool {
        self.has_finding(FindingCode::RecordVoided)
    }

    /// Whether the person has settled abroad, and so is in no unit's population.
    #[must_use]
    pub const fn is_emigrant(&self) -> bool {
        matches!(self.residence, Some(Residence::Emigrated { .. }))
    }

    /// Whether an office has ended the permanent residence of a person who has not emigrated.
    pub(crate) const fn is_deregistered(&self) -> bool {
        matches!(self.residence, Some(Residence::Ended { .. }))
    }

    /// Whether the person belongs to the country's population.
    pub(crate) fn is_resident(&self) -> bool {
        self.life_status() != LifeStatus::Deceased && !self.is_closed() && !self.is_emigrant()
    }

    /// The day from which the death or disappearance counts. A year alone counts from its end, or
    /// from the day on which it was entered if that is earlier.
    pub(crate) fn day_of_death(&self, versions: &[&Self]) -> Option<CalendarDate> {
        let date = self.death.as_ref()?.date;
        let recorded = versions
            .iter()
            .find(|it| Some(it.version) == self.death_recorded);
        let entered = recorded.map(|it| CalendarDate::in_viet_nam(it.received()));
        Some(entered.map_or(date.latest(), |day| date.latest_by(day)))
    }

    /// Whether two versions of a record have the same index entries, tasks and counts, apart from
    /// the officer index and family terms. Gaining a relative or a household changes none of them.
    /// Counts of past months can still differ; `Census::needs_history` decides that.
    pub(crate) fn is_indexed_like(&self, other: &Self) -> bool {
        self.data == other.data
            && self.pin == other.pin
            && self.late_change == other.late_change
            && self.revision.request == other.revision.request
            && other.revision.amends.is_none()
            && household_number(self) == household_number(other)
            && self.death == other.death
            && self.findings == other.findings
            && self.is_emigrant() == other.is_emigrant()
            && self.is_deregistered() == other.is_deregistered()
            && self.death_recorded == other.death_recorded
            && self.merged_into() == other.merged_into()
            && self.possible_duplicate() == other.possible_duplicate()
    }

    /// Where the person is listed and counted. The dead, emigrants and closed records are not.
    /// From feature level 4, a person whose residence has ended is listed under no unit instead.
    #[must_use]
    pub fn domicile(&self) -> Option<Domicile> {
        self.is_resident().then(|| Domicile {
            household: household_number(self)
                .map(HouseholdKey::of)
                .unwrap_or_default(),
            ..Domicile::of(&self.data)
        })
    }

    /// Whether [`residence`](Self::residence) follows from a form, and no office has registered it.
    /// An office's registration replaces the form's household, and its deregistration the address.
    #[must_use]
    pub fn has_residence_from_form(&self) -> bool {
        match self.residence {
            Some(Residence::Registered { .. }) => {
                self.stating(PersonField::Household).household.is_some()
            }
            Some(Residence::Emigrated { .. }) => !self.data.permanent_residence.is_empty(),
            _ => false,
        }
    }

    /// The residence that an office has registered or ended.
    pub(crate) fn official_residence(&self) -> Option<Residence> {
        self.residence.filter(|_| !self.has_residence_from_form())
    }

    /// The household of which the person is a member.
    pub(crate) fn household(&self) -> Option<HouseholdId> {
        self.residence?.household()
    }

    /// Whether a valid link of this kind was made under that PIN.
    pub(crate) fn is_linked_to(&self, tie: RelationshipRole, pin: Pin) -> bool {
        let mut links = self.links.iter();
        links.any(|link| {
            link.tie == tie
                && link.pin == Some(pin)
                && link.ended.iter().all(|end| end.how == LinkEnding::Death)
        })
    }

    pub(crate) fn has_finding(&self, code: FindingCode) -> bool {
        self.findings.iter().any(|finding| finding.code == code)
    }

    /// Whether the person is registered in no household any more, whatever the record names: dead, missing, or registered under another record.
    #[must_use]
    pub fn is_gone(&self) -> bool {
        self.death.is_some() || self.is_closed()
    }

    /// What an office has to look at because of what this version says, if it is the newest. Of the dead only whether that is all.
    #[must_use]
    pub fn tasks(&self) -> Vec<Task> {
        let data = &self.data;
        let home = Locality::of(&data.permanent_residence, &data.birth_registration_place);
        let request = self.revision.request.map(|_| Task {
            locality: home,
            day: None,
            kind: TaskKind::RevertRequested,
        });
        if self.is_closed() {
            return Vec::from_iter(request.filter(|_| self.is_voided()));
        }
        let stays = data.temporary_residence.iter();
        let stays = stays.flat_map(|it| it.open_ends()).map(|stay| {
            let there = Locality::of(stay.place(), &Place::default());
            // A place without a unit has no office; the home's may end the stay, too.
            let there = if there == Locality::default() {
                home
            } else {
                there
            };
            (stay, there, TaskKind::StayEnds)
        });
        let absence = data.temporary_absence.as_ref();
        let absence = absence.map(|absence| (absence, home, TaskKind::AbsenceEnds));
        let lives = self.life_status() != LifeStatus::Deceased;
        let ends = stays.chain(absence).filter(|_| lives);
        let ends = ends.filter_map(|(stay, locality, kind)| {
            Some(Task {
                locality,
                day: Some(stay.until()?),
                kind,
            })
        });
        let unreviewed = self.has_finding(FindingCode::DeathNotReviewed);
        let disagrees = lives && self.findings.iter().any(|it| it.code.is_of_family());
        let reviews = [
            self.possible_duplicate().map(|_| TaskKind::MayBeDuplicate),
            unreviewed.then_some(TaskKind::DeathRecordedElsewhere),
            disagrees.then_some(TaskKind::FormsDisagree),
            self.has_finding(FindingCode::HeadNotFound)
                .then_some(TaskKind::HeadNotFound),
            self.has_finding(FindingCode::VoidRequested)
                .then_some(TaskKind::VoidRequested),
            self.has_finding(FindingCode::CardStaysRevoked)
                .then_some(TaskKind::CardStaysRevoked),
            self.has_finding(FindingCode::EventsToAssign)
                .then_some(TaskKind::EventsToAssign),
            self.has_finding(FindingCode::TooManyCandidates)
                .then_some(TaskKind::TooManyCandidates),
            self.has_finding(FindingCode::ReversalToCheck)
                .then_some(TaskKind::ReversalToCheck),
        ];
        let reviews = reviews.into_iter().flatten().map(|kind| Task {
            locality: home,
            day: None,
            kind,
        });
        ends.chain(reviews).chain(request).collect()
    }

    /// A record that an officer reported, or the registration flagged, as the same person's.
    #[must_use]
    pub fn possible_duplicate(&self) -> Option<PersonId> {
        self.possible_duplicates().next()
    }

    /// All such records, the reported ones first.
    pub fn possible_duplicates(&self) -> impl Iterator<Item = PersonId> {
        let links = self.links.iter();
        let reported = links.filter(|link| link.tie == RelationshipRole::MayBeSame && link.holds());
        let flagged = self.findings.iter().filter_map(Finding::duplicate);
        reported.map(|link| link.person).chain(flagged)
    }

    /// Whether this is a test person, who is outside every count, list and event (ADR 0040). Those get their numbers at birth.
    #[must_use]
    pub fn is_test(&self) -> bool {
        self.pin.is_some_and(|pin| pin.is_test())
    }

    /// Whether the person is to get another number: the one on record says what is not so any more.
    #[must_use]
    pub fn is_to_be_renumbered(&self) -> bool {
        let mut codes = self.findings.iter().map(|finding| finding.code);
        codes.any(|code| code == FindingCode::PinReestablishmentDue)
    }

    /// Whether the person is to get a number: a first one, unless it has died, or another one.
    #[must_use]
    pub fn awaits_number(&self) -> bool {
        let lives = self.life_status() != LifeStatus::Deceased;
        !self.is_closed() && (self.pin.is_none() && lives || self.is_to_be_renumbered())
    }

    /// How a request names the person as of this version.
    #[must_use]
    pub fn whose(&self) -> PersonRef {
        self.pin
            .map_or(PersonRef::Record(self.person), PersonRef::Pin)
    }

    /// The date of the death. A missing person has none.
    #[must_use]
    pub fn death_date(&self) -> Option<crate::DeathDate> {
        let death = self.death.as_ref().map(|it| it.date);
        death.filter(|_| self.life_status() == LifeStatus::Deceased)
    }

    /// Alive, dead, missing or voided.
    #[must_use]
    pub fn life_status(&self) -> LifeStatus {
        match self.death.as_ref().map(|death| death.kind) {
            _ if self.is_voided() => LifeStatus::Voided,
            None => LifeStatus::Alive,
            Some(DeathKind::Deceased) => LifeStatus::Deceased,
            Some(DeathKind::Missing) => LifeStatus::Missing,
        }
    }
}
