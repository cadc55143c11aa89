//! Where a person lives, as JSON.

use crate::v1;
use schemars::JsonSchema;
use serde::Serialize;

use super::data::{Host, Household, Name, Place};
use super::guests::GuestPassport;
use super::{Provenance, date, word};

/// How a person stands to the registered households.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Registered {
    #[serde(skip_serializing_if = "Option::is_none")]
    household_id: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    since: Option<String>,
    /// Replaces `household_id` when the membership has ended, and for an emigrant.
    #[serde(skip_serializing_if = "String::is_empty")]
    ended_by: String,
}

/// Where a person lives, with whom, and from which papers that is known.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Residence {
    #[serde(skip_serializing_if = "String::is_empty")]
    pin: String,
    life_status: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    permanent: Option<Stay>,
    /// The temporary residence in force, or else the next, or else the last.
    #[serde(skip_serializing_if = "Option::is_none")]
    temporary: Option<Stay>,
    /// Every temporary residence on the record, oldest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    stays: Vec<Stay>,
    /// The others who share `temporary`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    lodged_with: Vec<Lodger>,
    #[serde(skip_serializing_if = "Option::is_none")]
    absence: Option<Stay>,
    #[serde(skip_serializing_if = "Option::is_none")]
    current: Option<Place>,
    #[serde(skip_serializing_if = "Option::is_none")]
    household: Option<Together>,
    /// The household given on a form, if no office has registered one.
    #[serde(skip_serializing_if = "Option::is_none")]
    on_form: Option<Household>,
    #[serde(skip_serializing_if = "Option::is_none")]
    ended: Option<Ended>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    short_stays: Vec<ShortStay>,
}

/// A residence or an absence, with its term.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Stay {
    #[serde(skip_serializing_if = "Option::is_none")]
    place: Option<Place>,
    #[serde(skip_serializing_if = "Option::is_none")]
    since: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    until: Option<String>,
    #[serde(skip_serializing_if = "String::is_empty")]
    absence: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    host: Option<Host>,
    /// From the version that recorded this item.
    #[serde(skip_serializing_if = "Option::is_none")]
    provenance: Option<Provenance>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct Lodger {
    pin: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<Name>,
}

/// A stay of fewer than 30 days of which an office was told.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ShortStay {
    stay: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    passport: Option<GuestPassport>,
    #[serde(skip_serializing_if = "Option::is_none")]
    host: Option<Host>,
    #[serde(skip_serializing_if = "Option::is_none")]
    place: Option<Place>,
    #[serde(skip_serializing_if = "Option::is_none")]
    from: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    until: Option<String>,
    late: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    after_death: bool,
    reason: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    provenance: Option<Provenance>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct Together {
    household_id: u64,
    /// Absent if the household has no number.
    #[serde(skip_serializing_if = "String::is_empty")]
    number: String,
    members: Vec<Member>,
    #[serde(skip_serializing_if = "Option::is_none")]
    provenance: Option<Provenance>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct Member {
    pin: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<Name>,
    relation: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    relation_text: String,
    /// Only forms say so; no office has registered the membership.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    from_form: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
struct Ended {
    how: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    date: Option<String>,
}

/// What an office has to look at.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Task {
    /// `stay_ends`, `absence_ends`, `head_missing`, `may_be_duplicate`, `death_recorded_elsewhere`,
    /// `forms_disagree`, `void_requested`, `card_stays_revoked`, `pin_replaced`,
    /// `fingerprint_duplicate`, `move_unanswered`, `events_to_assign`, `revert_requested`,
    /// `head_not_found`, `too_many_candidates` or `reversal_to_check`.
    kind: String,
    /// Absent if the task is due now.
    #[serde(skip_serializing_if = "Option::is_none")]
    by: Option<String>,
    /// The other record of a duplicate.
    #[serde(skip_serializing_if = "String::is_empty")]
    other: String,
}

impl Registered {
    pub(super) fn of(residence: &v1::Residence) -> Self {
        Self {
            household_id: (residence.household_id != 0).then_some(residence.household_id),
            since: residence.since.as_ref().map(date),
            ended_by: word(residence.ended_by().as_str_name(), "RESIDENCE_ENDING_"),
        }
    }
}

impl Residence {
    pub fn of(residence: &v1::PersonResidence) -> Self {
        let lodgers = residence.lodged_with.iter().map(|member| Lodger {
            pin: member.pin.clone(),
            name: member.name.as_ref().map(Name::of),
        });
        Self {
            pin: residence.pin.clone(),
            life_status: word(residence.life_status().as_str_name(), "LIFE_STATUS_"),
            permanent: residence.permanent.as_ref().map(Stay::of),
            temporary: residence.temporary.as_ref().map(Stay::of),
            stays: residence.stays.iter().map(Stay::of).collect(),
            lodged_with: lodgers.collect(),
            absence: residence.absence.as_ref().map(Stay::of),
            current: residence.current.as_ref().map(Place::of),
            household: residence.household.as_ref().map(Together::of),
            on_form: residence.on_form.as_ref().map(Household::of),
            ended: residence.ended.as_ref().map(|ended| Ended {
                how: word(residence.ended_by().as_str_name(), "RESIDENCE_ENDING_"),
                date: Some(date(ended)),
            }),
            short_stays: residence.short_stays.iter().map(ShortStay::of).collect(),
        }
    }
}

impl Stay {
    pub fn of(stay: &v1::Stay) -> Self {
        Self {
            place: stay.place.as_ref().map(Place::of),
            since: stay.since.as_ref().map(date),
            until: stay.until.as_ref().map(date),
            absence: word(stay.absence().as_str_name(), "ABSENCE_CASE_"),
            host: stay.host.as_ref().map(Host::of),
            provenance: stay.provenance.as_ref().map(Provenance::of),
        }
    }
}

impl ShortStay {
    pub fn of(stay: &v1::ShortStay) -> Self {
        let from = stay.provenance.as_ref();
        Self {
            stay: stay.stay,
            passport: stay.passport.as_ref().map(GuestPassport::of),
            host: stay.host.as_ref().map(Host::of),
            place: stay.place.as_ref().map(Place::of),
            from: stay.from.as_ref().map(date),
            until: stay.until.as_ref().map(date),
            late: stay.late,
            after_death: stay.after_death,
            reason: from.map(|from| from.reason.clone()).unwrap_or_default(),
            provenance: from.map(Provenance::of),
        }
    }
}

/// A correction of a member's relation to the head, which the version's data does not show.
#[derive(Serialize, JsonSchema)]
pub struct CorrectedRelation {
    version: u32,
    before: Option<RelationToHead>,
    after: Option<RelationToHead>,
}

#[derive(Serialize, JsonSchema)]
struct RelationToHead {
    relation: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    relation_text: String,
}

impl CorrectedRelation {
    /// Converts an entry of a history.
    #[must_use]
    pub fn of(corrected: &v1::CorrectedRelation) -> Self {
        let relation = |member: &v1::NamedMember| RelationToHead {
            relation: word(member.relation().as_str_name(), "RELATION_"),
            relation_text: member.relation_text.clone(),
        };
        Self {
            version: corrected.version,
            before: corrected.before.as_ref().map(relation),
            after: corrected.after.as_ref().map(relation),
        }
    }
}

impl Together {
    fn of(household: &v1::HouseholdNow) -> Self {
        let members = household.members.iter().map(|member| Member {
            pin: member.pin.clone(),
            name: member.name.as_ref().map(Name::of),
            relation: word(member.relation().as_str_name(), "RELATION_"),
            relation_text: member.relation_text.clone(),
            from_form: member.from_form,
        });
        Self {
            household_id: household.household_id,
            number: household.number.clone(),
            members: members.collect(),
            provenance: household.provenance.as_ref().map(Provenance::of),
        }
    }
}

impl Task {
    pub fn of(task: &v1::Task) -> Self {
        Self {
            kind: word(task.kind().as_str_name(), "TASK_KIND_"),
            by: task.by.as_ref().map(date),
            other: task.other.clone(),
        }
    }
}
