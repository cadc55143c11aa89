//! The effects of a dry run as JSON.

use schemars::JsonSchema;
use serde::Serialize;

use super::data::Name;
use super::residence::ShortStay;
use super::{Person, cards, word};
use crate::v1;

/// What a command would change, as far as the caller may read it.
#[derive(Serialize, JsonSchema)]
pub struct Effects {
    records: Vec<RecordEffect>,
    households: Vec<HouseholdEffect>,
    cards: Vec<CardEffect>,
    /// The amended or withdrawn stay of a guest who has no record.
    #[serde(skip_serializing_if = "Option::is_none")]
    visitor: Option<ShortStay>,
    /// Another death or marriage cites the same certificate of this office and year.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    certificate_used: bool,
    /// The move request stays open, because an old ward has yet to confirm it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    move_waits: bool,
    /// The person already has the same event for the same day, under any document.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    entry_repeated: bool,
    /// What a reform makes of each unit that gives area.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    units: Vec<v1::UnitEffect>,
    /// For a reform: the residents of those units, each once.
    #[serde(skip_serializing_if = "Option::is_none")]
    residents: Option<u64>,
    /// `records` or `units` was truncated.
    more: bool,
}

#[derive(Serialize, JsonSchema)]
struct RecordEffect {
    before: Person,
    after: Person,
    /// The record gets a first or another PIN, which `after` does not show.
    new_pin: bool,
}

#[derive(Serialize, JsonSchema)]
struct HouseholdEffect {
    /// Left out for a new household.
    #[serde(skip_serializing_if = "Option::is_none")]
    household_id: Option<u64>,
    members_before: u32,
    members_after: u32,
    head_changes: bool,
    head_missing: bool,
    /// Those who would be shown as "member", because the records contradict the entered relation.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    overruled: Vec<OverruledRelation>,
    /// The number of the household in which the command registers persons or a new head.
    #[serde(skip_serializing_if = "Option::is_none")]
    number: Option<String>,
    /// The relation to the head, if a correction changes that of its subject.
    #[serde(skip_serializing_if = "Option::is_none")]
    corrected: Option<RelationEffect>,
}

#[derive(Serialize, JsonSchema)]
struct RelationEffect {
    before: String,
    /// The words of the relation `other`.
    #[serde(skip_serializing_if = "String::is_empty")]
    before_text: String,
    after: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    after_text: String,
}

#[derive(Serialize, JsonSchema)]
struct OverruledRelation {
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<Name>,
    entered: String,
    /// Left out if there is no head, or the caller may not read that record.
    #[serde(skip_serializing_if = "Option::is_none")]
    head: Option<Name>,
}

#[derive(Serialize, JsonSchema)]
struct CardEffect {
    card: u64,
    pin: String,
    before: String,
    after: String,
    outdated: bool,
    /// It becomes the card of the record that a merge keeps.
    passes: bool,
    /// It returns to its own record, because the merge is undone.
    passes_back: bool,
}

impl Effects {
    /// Converts the effects of a dry run.
    #[must_use]
    pub fn of(effects: &v1::Effects) -> Self {
        let record = |it: &v1::RecordEffect| {
            Some(RecordEffect {
                before: Person::of(it.before.as_ref()?),
                after: Person::of(it.after.as_ref()?),
                new_pin: it.new_pin,
            })
        };
        let overruled = |it: &v1::OverruledRelation| OverruledRelation {
            name: it.name.as_ref().map(Name::of),
            entered: word(it.entered().as_str_name(), "RELATION_"),
            head: it.head.as_ref().map(Name::of),
        };
        let relation = |it: &v1::RelationEffect| RelationEffect {
            before: word(it.before().as_str_name(), "RELATION_"),
            before_text: it.before_text.clone(),
            after: word(it.after().as_str_name(), "RELATION_"),
            after_text: it.after_text.clone(),
        };
        let household = |it: &v1::HouseholdEffect| HouseholdEffect {
            household_id: (it.household_id != 0).then_some(it.household_id),
            members_before: it.members_before,
            members_after: it.members_after,
            head_changes: it.head_changes,
            head_missing: it.head_missing,
            overruled: it.overruled.iter().map(overruled).collect(),
            number: (!it.number.is_empty()).then(|| it.number.clone()),
            corrected: it.corrected.as_ref().map(relation),
        };
        let card = |it: &v1::CardEffect| CardEffect {
            card: it.card,
            pin: it.pin.clone(),
            before: cards::state(it.before()),
            after: cards::state(it.after()),
            outdated: it.outdated,
            passes: it.passes,
            passes_back: it.passes_back,
        };
        Self {
            records: effects.records.iter().filter_map(record).collect(),
            households: effects.households.iter().map(household).collect(),
            cards: effects.cards.iter().map(card).collect(),
            visitor: effects.visitor.as_deref().map(ShortStay::of),
            certificate_used: effects.certificate_used,
            move_waits: effects.move_waits,
            entry_repeated: effects.entry_repeated,
            units: effects.units.clone(),
            residents: (!effects.units.is_empty()).then_some(effects.residents),
            more: effects.more,
        }
    }
}
