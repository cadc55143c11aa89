//! What a dry run would change, as people read it on a terminal.

use banyan_domain::{FindingCode, PersonField};
use banyan_wire::json::{cards, full_name, word};
use banyan_wire::person::select;
use banyan_wire::v1;

use super::{Change, called, difference, places, revision};
use crate::shell::output::{printable, table, text_of};
use crate::units::names::Named;
use crate::units::preview;

/// The places of the records that would change, before and afterwards.
pub(crate) fn places_in(accepted: &v1::Accepted) -> Vec<(v1::Place, Option<v1::Date>)> {
    let records = accepted.effects.iter().flat_map(|effects| &effects.records);
    let versions = records.flat_map(|record| record.before.iter().chain(&record.after));
    versions.flat_map(|version| places(version, &[])).collect()
}

/// The changes to records, households and cards, and the conflicts of a merge.
pub(crate) fn text(accepted: &v1::Accepted, units: &Named) -> String {
    let Some(effects) = &accepted.effects else {
        return String::new();
    };
    let mut text = conflicts(accepted, &effects.records, units);
    for effect in &effects.records {
        if let (Some(before), Some(after)) = (&effect.before, &effect.after) {
            text += &record(before, after, units);
        }
    }
    text += &preview::text(effects);
    if effects.more {
        text += "\n\nMore would change than can be listed.";
    }
    text.extend(effects.households.iter().map(household));
    for card in &effects.cards {
        let [before, after] = [card.before(), card.after()].map(cards::state);
        let outdated = if card.outdated { ", and outdated" } else { "" };
        let change = match before == after {
            true if card.passes_back => "would return to the reopened record".to_owned(),
            true => format!("stays {after}"),
            false => format!("is {before}, and would be {after}"),
        };
        text += &format!(
            "\n\nCard file {} of PIN {} {change}{outdated}.",
            card.card, card.pin
        );
    }
    if effects.move_waits {
        text += "\n\nThe request would stay open until every old ward has confirmed it.";
    }
    if effects.entry_repeated {
        text += "\n\nWarning: the same event has already been entered for this person and day, \
                 perhaps under another document number.";
    }
    if effects.certificate_used {
        text += "\n\nWarning: another entry of this office and year cites the same certificate \
                 number. Check the number against the paper.";
    }
    text
}

/// Two columns of values, or nothing if they do not differ.
pub(crate) fn compared(title: &str, header: [&str; 2], changes: &[Change]) -> String {
    if changes.is_empty() {
        return String::new();
    }
    let mut table = table(["item", header[0], header[1]]);
    table.add_rows(changes.iter().map(|it| [&it.item, &it.before, &it.after]));
    format!("\n\n{}\n{}", printable(title), text_of(&table))
}

/// A record's PIN and name.
pub(crate) fn title(person: &v1::PersonVersion) -> String {
    let name = person.data.as_ref().and_then(|data| data.name.as_ref());
    format!(
        "{} {}",
        called(person),
        name.map(full_name).unwrap_or_default()
    )
}

fn record(before: &v1::PersonVersion, after: &v1::PersonVersion, units: &Named) -> String {
    let mut changes = difference(before, after, units);
    let only_in = |these: &v1::PersonVersion, those: &v1::PersonVersion| {
        let findings = these
            .findings
            .iter()
            .filter(|it| !those.findings.contains(it));
        Vec::from_iter(findings.map(|it| format!("{} in {}", it.code, it.field))).join("\n")
    };
    let findings = Change {
        item: "finding".to_owned(),
        before: only_in(before, after),
        after: only_in(after, before),
    };
    changes.extend((findings.before != findings.after).then_some(findings));
    let amends = after.revision.as_ref().and_then(|it| it.amends);
    changes.extend(amends.map(|it| Change {
        item: format!("version {}", it.version),
        before: String::new(),
        after: revision::result(it),
    }));
    compared(&title(before), ["now", "afterwards"], &changes)
}

/// The first two records of a report or a merge are the kept one and the other.
fn conflicts(accepted: &v1::Accepted, records: &[v1::RecordEffect], units: &Named) -> String {
    let conflicts = accepted
        .findings
        .iter()
        .filter(|it| it.code == FindingCode::MergeConflict.label());
    let fields: Vec<_> = conflicts
        .filter_map(|it| PersonField::parse(&it.field).ok())
        .collect();
    let only = |at: usize| {
        let data = records
            .get(at)
            .and_then(|it| it.before.as_ref()?.data.clone());
        let data = data.map(|data| select(data, |info| fields.contains(&info.field)));
        v1::PersonVersion {
            data,
            ..Default::default()
        }
    };
    let changes = difference(&only(0), &only(1), units);
    compared(
        "Conflicts: choose with --take FIELD or --keep FIELD.",
        ["kept record", "other record"],
        &changes,
    )
}

fn household(effect: &v1::HouseholdEffect) -> String {
    let (before, after) = (effect.members_before, effect.members_after);
    let head = match (effect.head_missing, effect.head_changes) {
        (true, _) => ", and no head",
        (false, true) if after > 0 => ", and another head",
        _ => "",
    };
    let mut text = match effect.household_id {
        0 => format!("\n\nA new household would have {after} members{head}."),
        id => format!("\n\nHousehold {id} has {before} members, and would have {after}{head}."),
    };
    text.extend(effect.corrected.iter().map(corrected));
    text.extend(effect.overruled.iter().map(overruled));
    text
}

fn corrected(effect: &v1::RelationEffect) -> String {
    let shown = |relation: v1::Relation, text: &str| match text {
        "" => word(relation.as_str_name(), "RELATION_").replace('_', " "),
        _ => text.to_owned(),
    };
    format!(
        "\nThe relation to the head is {}, and would be {}.",
        printable(&shown(effect.before(), &effect.before_text)),
        printable(&shown(effect.after(), &effect.after_text)),
    )
}

fn overruled(member: &v1::OverruledRelation) -> String {
    let [name, head] = [&member.name, &member.head].map(|it| it.as_ref().map(full_name));
    let relation = word(member.entered().as_str_name(), "RELATION_").replace('_', " ");
    format!(
        "\nThe records contradict that {} is the {relation} of {}. Papers would say \"member of \
         the household\". Enter an in-law or a stepchild as `other:WORDS`.",
        printable(&name.unwrap_or_default()),
        printable(head.as_deref().unwrap_or("the head")),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_overruled_relation_is_shown_in_text_and_json() {
        let member = v1::OverruledRelation {
            name: Some(v1::PersonName {
                given: "An".into(),
                ..Default::default()
            }),
            entered: v1::Relation::Child.into(),
            head: None,
        };
        let effects = v1::Effects {
            households: vec![v1::HouseholdEffect {
                overruled: vec![member],
                ..Default::default()
            }],
            ..Default::default()
        };
        assert!(household(&effects.households[0]).contains("An is the child of the head"));
        let json = serde_json::to_value(banyan_wire::json::Effects::of(&effects)).unwrap();
        assert_eq!(json["households"][0]["overruled"][0]["entered"], "child");
    }
}
