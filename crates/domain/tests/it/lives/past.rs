//! The laws of a family on a past day.

use std::collections::BTreeMap;

use banyan_domain::RelationshipRole::{Parent, Spouse};
use banyan_domain::person::Past;
use banyan_domain::{CalendarDate, MemoryView, Relation, Timestamp};

use super::Verdict;
use super::town::{Town, differing_today, kin, links};

pub(super) fn check(
    view: &MemoryView,
    town: &Town,
    day: CalendarDate,
    is_today: bool,
    verdict: &mut Verdict,
) {
    let known_at = Timestamp(i64::MAX);
    let past = Past {
        view,
        day,
        known_at,
    };
    let records = town
        .open()
        .filter_map(|it| Some((it.person, past.person(it.person).unwrap()?)));
    let records = BTreeMap::from_iter(records);
    for (&id, then) in records.iter().filter(|it| !it.1.is_gone()) {
        verdict.subject(format!("person {id} on {day}"));
        let (data, now) = (&then.data, town.record(id));
        verdict.law(
            "today's family is the current one",
            !is_today || differing_today(view, data, now, day).is_empty(),
        );
        verdict.law(
            "a past record names its spouse",
            data.spouse.is_some() || kin(then, Spouse).count() == 0,
        );
        for (tie, named) in [
            (Spouse, &data.spouse),
            (Parent, &data.father),
            (Parent, &data.mother),
        ] {
            if let Some(named) = named
                && let Some(other) = named
                    .pin
                    .and_then(|it| records.get(&town.holder(it)?.person))
                && kin(then, tie).any(|it| it == other.person)
                && links(now, tie).all(|it| it.holds())
            {
                verdict.law(
                    "a past record names relatives as they were called then",
                    named.name == other.data.name,
                );
            }
        }
    }
    for (&id, now) in &town.households {
        verdict.subject(format!("household {id} on {day}"));
        let household = past.household(id).unwrap();
        let members = Vec::from_iter(household.iter().flat_map(|it| it.living()));
        let residents = records
            .values()
            .filter(|it| !it.is_gone() && it.residence.and_then(|it| it.household()) == Some(id));
        verdict.law(
            "a past household lists those who lived there",
            residents.count() == members.len(),
        );
        verdict.law(
            "today's household is the current one",
            !is_today || now.living().eq(members.iter().copied()),
        );
        let head = household.as_ref().and_then(|it| it.head());
        for member in members {
            let (then, relation) = (&records[&member.person], member.to_head.relation());
            verdict.law(
                "a past household has one head",
                relation != Relation::Head || head == Some(member.person),
            );
            if let Some(stated) = &then.data.household {
                let name = stated.head().map_or(&then.data.name, |it| &it.name);
                verdict.law(
                    "a past record agrees with its household",
                    stated.relation() == relation
                        && head.is_some_and(|it| records[&it].data.name == *name),
                );
            }
            let marriages = links(town.record(member.person), Spouse)
                .filter(|it| Some(it.person) == head && !it.is_void());
            let is_divorced = marriages
                .map(|it| it.ended.iter().any(|end| end.date.latest() <= day))
                .min();
            if kin(then, Spouse).any(|it| Some(it) == head) || is_divorced == Some(true) {
                verdict.law(
                    "a past household lists the head's spouse of that day",
                    is_divorced == Some(relation != Relation::Spouse),
                );
            }
        }
    }
}
