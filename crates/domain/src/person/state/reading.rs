//! The one reading of a record: a person's facts on a day, with their doubts.
//!
//! Apply stores what follows from commands. What depends on the day, or on a record that has no
//! link to this one, is worked out here. Readers only select and format it.

pub(crate) mod authority;
pub(crate) mod certainty;
pub(crate) mod current;
pub(crate) mod guardianship;
pub(crate) mod marriage;
mod requests;

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::engine::gates::Feature;
use crate::sharing::drafts::DraftView as _;
use crate::{
    CalendarDate, FIELDS, FindingCode, Link, LinkEnd, MaritalStatus, PersonData, PersonField,
    PersonVersion, Place, RelatedPerson, RelationshipRole, TemporaryStay, View, ViewFault,
};

/// A person's facts on a day.
#[derive(Debug)]
pub struct Reading {
    /// The record without what does not hold on the day.
    pub record: PersonVersion,
    /// The facts that the registry does not vouch for.
    pub doubts: Vec<Doubt>,
    /// The registered relatives whom the record names.
    pub relatives: Vec<Relative>,
    /// What left the person unmarried, if that is known.
    pub marriage_end: Option<LinkEnd>,
    /// The stored legal representative, if a death or an adoption has ended that authority.
    pub former_representative: Option<RelatedPerson>,
    /// The coming stays that `record` does not show, oldest first and without hosts.
    pub later_stays: Vec<TemporaryStay>,
    inferred: Vec<(PersonField, certainty::Inference)>,
    /// The field that gives the current address, which shares its doubts and certainty.
    current_source: PersonField,
}

/// A reason not to rely on a field.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Doubt {
    /// The name of a row of [`FIELDS`], `pin` or `life_status`.
    pub field: &'static str,
    /// The reason.
    pub cause: DoubtCause,
}

/// Why a field is doubted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DoubtCause {
    /// A request to void the record is open. This concerns every field.
    VoidRequested,
    /// Nobody has identified the person. This concerns every field.
    Unidentified,
    /// A merged record or a relative's form says something else.
    Contradicted,
    /// A link or another record contradicts the marital status.
    MarriageDisputed,
    /// The PIN is due for replacement.
    PinDue,
    /// A request is open to take back the event that entered the value, or to correct its date.
    RevertRequested,
    /// Such a request is open in another record that the event touched.
    RevertRequestedElsewhere,
}

impl DoubtCause {
    /// Whether only other records raise the doubt. It then concerns only the newest version, and
    /// comes and goes without an event.
    #[must_use]
    pub const fn is_from_others(self) -> bool {
        matches!(
            self,
            Self::MarriageDisputed | Self::RevertRequestedElsewhere
        )
    }

    /// Whether an open request to take back an event raises the doubt.
    #[must_use]
    pub const fn is_request_to_revert(self) -> bool {
        matches!(self, Self::RevertRequested | Self::RevertRequestedElsewhere)
    }
}

/// A registered person whom a field names.
#[derive(Debug)]
pub struct Relative {
    /// The field.
    pub field: PersonField,
    /// Their newest record.
    pub record: PersonVersion,
    /// A link confirms that the field means this person. It may have ended.
    pub is_linked: bool,
}

/// Reads a stored version on `day`. Other records can contradict only the newest version.
///
/// # Errors
/// The state cannot be read.
pub fn read(
    view: &dyn View,
    stored: &PersonVersion,
    day: CalendarDate,
) -> Result<Reading, ViewFault> {
    let is_newest = view
        .version(stored.person)?
        .is_none_or(|it| it.version == stored.version);
    let mut doubts = recorded_doubts(stored);
    if is_newest && marriage::is_disputed(view, stored)? {
        let cause = DoubtCause::MarriageDisputed;
        doubts.extend(["marital_status", "spouse"].map(|field| Doubt { field, cause }));
    }
    doubts.extend(requests::own(view, stored)?);
    if is_newest {
        doubts.extend(requests::of_others(view, stored)?);
    }
    let mut record = stored.clone();
    guardianship::lapse(view, &mut record, day)?;
    let former_representative = authority::end(view, &mut record, day)?;
    let data = Arc::make_mut(&mut record.data);
    let (address, current_source) = current::current_address(view, stored, day)?;
    data.current_residence = address;
    // A widow's form may still name her husband.
    if data.marital_status == Some(MaritalStatus::DivorcedOrWidowed) {
        data.spouse = None;
    }
    let stay = data.temporary_residence.take();
    let stay = stay.filter(|_| !current::has_died(stored));
    let in_force = stay.as_ref().and_then(|stay| stay.on(day));
    data.temporary_residence = in_force.map(TemporaryStay::alone);
    let terms = stay.iter().flat_map(TemporaryStay::terms);
    let later = terms.filter(|term| !term.has_begun(day));
    Ok(Reading {
        relatives: resolve_relatives(view, &mut record, is_newest)?,
        marriage_end: marriage::end(view, stored, day)?,
        later_stays: later.map(|term| term.alone().hosted_by(None)).collect(),
        inferred: certainty::inferred(view, stored)?,
        current_source,
        former_representative,
        record,
        doubts,
    })
}

/// [`read`] for a document. From feature level 5, it also has the stay in force that a coming one
/// erased at an earlier level.
///
/// # Errors
/// The state cannot be read.
pub fn read_for_document(
    view: &dyn View,
    stored: &PersonVersion,
    day: CalendarDate,
) -> Result<Reading, ViewFault> {
    let mut reading = read(view, stored, day)?;
    if Feature::StayTerms.is_on(view.features()?) {
        let data = Arc::make_mut(&mut reading.record.data);
        data.temporary_residence = current::stay_in_force(view, stored, day)?;
    }
    Ok(reading)
}

/// The part of [`read`] for an office, which may send the data back in a correction. The record
/// keeps its findings, and a stay keeps its dates. Returns [`Reading::marriage_end`].
///
/// Only a guardianship, a legal representative or an ended marriage makes any difference.
///
/// # Errors
/// The state cannot be read.
pub fn read_for_office(
    view: &dyn View,
    record: &mut PersonVersion,
    day: CalendarDate,
) -> Result<Option<LinkEnd>, ViewFault> {
    // Earlier levels refuse a correction that omits the stored guardian.
    if guardianship::concerns(record) && Feature::GuardianshipLapses.is_on(view.features()?) {
        guardianship::lapse(view, record, day)?;
        if Feature::EndedAuthority.is_on(view.features()?) {
            authority::end(view, record, day)?;
        }
    }
    marriage::end(view, record, day)
}

/// The place of residence on a card issued on `day`: the permanent one, else the temporary one,
/// else the current one.
#[must_use]
pub fn card_residence(data: &PersonData, day: CalendarDate) -> Option<(PersonField, &Place)> {
    let stay = data.temporary_residence.as_ref().and_then(|it| it.on(day));
    let places = [
        Some((PersonField::PermanentResidence, &data.permanent_residence)),
        stay.map(|it| (PersonField::TemporaryResidence, it.place())),
        Some((PersonField::CurrentResidence, &data.current_residence)),
    ];
    places.into_iter().flatten().find(|(_, it)| {
        it.province.is_some()
            || it.district.is_some()
            || it.ward.is_some()
            || it.detail.is_some()
            || it.is_abroad()
    })
}

impl Reading {
    /// Whether any field is doubted for this reason.
    #[must_use]
    pub fn has_doubt(&self, cause: DoubtCause) -> bool {
        self.doubts.iter().any(|it| it.cause == cause)
    }

    /// Whether a field, named as in a purpose, is doubted.
    #[must_use]
    pub fn doubts(&self, field: &str) -> bool {
        let field = match field {
            "death_date" => "life_status",
            "current_residence" => self.current_source.info().name,
            other => other,
        };
        // A PIN that is due for replacement still identifies.
        let mut doubts = self.doubts.iter();
        doubts.any(|it| it.field == field && it.cause != DoubtCause::PinDue)
    }

    /// The doubted ones among `fields`, and `pin` if the whole record is doubted. An agency learns
    /// no cause, and nothing about other fields.
    #[must_use]
    pub fn under_review(&self, fields: impl IntoIterator<Item = &'static str>) -> Vec<String> {
        let doubted = fields.into_iter().chain(["pin"]);
        let doubted = BTreeSet::from_iter(doubted.filter(|it| self.doubts(it)));
        doubted.into_iter().map(String::from).collect()
    }

    /// The record of the linked relative whom a field names.
    #[must_use]
    pub fn linked(&self, field: PersonField) -> Option<&PersonVersion> {
        let found = self
            .relatives
            .iter()
            .find(|it| it.field == field && it.is_linked);
        found.map(|it| &it.record)
    }

    /// The marriage in force, or else the latest one that was not annulled.
    #[must_use]
    pub fn marriage(&self) -> Option<&Link> {
        marriage::latest(&self.record)
    }

    /// The permanent residence, unless its registration has ended.
    #[must_use]
    pub fn registered_home(&self) -> Option<&Place> {
        let has_ended = self
            .record
            .residence
            .is_some_and(|it| it.ending().is_some());
        Some(&self.record.data.permanent_residence).filter(|it| !has_ended && !it.is_empty())
    }

    /// Includes the next temporary residence if none is in force, and leaves out the host. This is
    /// what the feed compares and shows.
    #[must_use]
    pub fn with_later_stay(mut self) -> Self {
        let in_force = self.record.data.temporary_residence.clone();
        let next = || (!self.later_stays.is_empty()).then(|| self.later_stays.remove(0));
        if let Some(stay) = in_force.or_else(next) {
            Arc::make_mut(&mut self.record.data).temporary_residence = Some(stay.hosted_by(None));
        }
        self
    }
}

/// Returns the doubts that follow from the version alone.
pub(crate) fn recorded_doubts(record: &PersonVersion) -> Vec<Doubt> {
    let mut doubts = Vec::new();
    for finding in &record.findings {
        let (cause, only) = match finding.code {
            FindingCode::VoidRequested => (DoubtCause::VoidRequested, None),
            FindingCode::PersonUnidentified => (DoubtCause::Unidentified, None),
            FindingCode::HouseholdAddressDiffers if record.residence.is_some() => {
                (DoubtCause::Contradicted, Some("permanent_residence"))
            }
            FindingCode::PinReestablishmentDue => (DoubtCause::PinDue, Some("pin")),
            FindingCode::MergeConflict
            | FindingCode::RelativeContradicted
            | FindingCode::SpouseMayBeDead
            | FindingCode::SpouseOneSided => {
                (DoubtCause::Contradicted, finding.field.split('.').next())
            }
            _ => continue,
        };
        let fields = FIELDS
            .iter()
            .map(|it| it.name)
            .chain(["pin", "life_status"]);
        let fields = fields.filter(|field| only.is_none_or(|it| it == *field));
        doubts.extend(fields.map(|field| Doubt { field, cause }));
    }
    doubts
}

/// The record to which a relative's PIN, or else their CMND, leads.
fn holder(view: &dyn View, named: &RelatedPerson) -> Result<Option<PersonVersion>, ViewFault> {
    let id = match (&named.pin, &named.cmnd) {
        (Some(pin), _) => view.person_by_pin(pin)?,
        (None, Some(cmnd)) => view.person_by_cmnd(cmnd)?,
        (None, None) => None,
    };
    let record = id.map_or(Ok(None), |id| view.version(id))?;
    let kept = record.as_ref().and_then(PersonVersion::merged_into);
    kept.map_or(Ok(record), |kept| view.version(kept))
}

/// Whether a relative as a record names them is this person: by number, or else by a name that the
/// person has had.
fn names(
    view: &dyn View,
    named: &RelatedPerson,
    person: &PersonVersion,
) -> Result<bool, ViewFault> {
    if named.pin.is_some() && named.pin == person.pin {
        return Ok(true);
    }
    if let Some(holder) = holder(view, named)?.filter(|it| !it.is_voided()) {
        return Ok(holder.person == person.merged_into().unwrap_or(person.person));
    }
    let name = named.name.folded();
    if name == person.data.name.folded() {
        return Ok(true);
    }
    for record in person.all_records() {
        let versions = super::history(view, record)?;
        if versions.iter().any(|it| it.data.name.folded() == name) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Gives each relative their current PIN, and removes the numbers of deleted and voided ones.
fn resolve_relatives(
    view: &dyn View,
    person: &mut PersonVersion,
    is_newest: bool,
) -> Result<Vec<Relative>, ViewFault> {
    let (data, mut relatives) = (Arc::make_mut(&mut person.data), Vec::new());
    let links = || person.links.iter().filter(|it| !it.is_void());
    let spouse =
        links().find(|it| it.tie == RelationshipRole::Spouse && it.from_forms && it.holds());
    for (field, named, link) in [
        (PersonField::Father, &mut data.father, None),
        (PersonField::Mother, &mut data.mother, None),
        (PersonField::Spouse, &mut data.spouse, spouse),
        (
            PersonField::LegalRepresentative,
            &mut data.legal_representative,
            None,
        ),
    ] {
        let Some(named) = named else { continue };
        // Below level 4, a spouse who is linked from forms may be stored without a PIN.
        let record = match link.filter(|_| named.pin.is_none()) {
            Some(link) => view.version(link.person)?,
            None => holder(view, named)?,
        };
        let Some(record) = record else { continue };
        let links = || links().filter(|it| it.person == record.person);
        // Below level 4, a corrected name is stored only in the relative's own record.
        if is_newest && named.pin.is_some() && follows_name(field, links()) {
            named.name = record.data.name.clone();
        }
        if view.is_withdrawn(&record)? {
            (named.pin, named.cmnd) = (None, None);
            continue;
        }
        named.pin = named.pin.map(|pin| record.pin.unwrap_or(pin));
        let is_linked = links().next().is_some();
        relatives.push(Relative {
            field,
            record,
            is_linked,
        });
    }
    Ok(relatives)
}

/// Whether a field shows the present name of a person with whom the record has these links. A link
/// of another kind does not count: apply leaves the field alone then, so the feed has no event.
fn follows_name<'a>(field: PersonField, mut links: impl Iterator<Item = &'a Link> + Clone) -> bool {
    use RelationshipRole::{AdoptiveParent, Guardian, Parent, Spouse};
    let was_guardian = links.clone().any(|it| it.tie == Guardian);
    let fits = |tie| match field {
        PersonField::Spouse => tie == Spouse,
        // A form may name any relative as the representative.
        PersonField::LegalRepresentative => tie == Guardian || !was_guardian,
        _ => matches!(tie, Parent | AdoptiveParent),
    };
    links.any(|it| it.holds() && fits(it.tie))
}
