//! The laws of household numbers.

use banyan_domain::civil::household_number;
use banyan_domain::{CommandName, FeatureLevel, Text};

use super::Verdict;
use super::town::Town;

const KEPT: &str = "a household number never goes missing";

/// `entered` is the last command, unless it took something back.
pub(super) fn check(entered: Option<CommandName>, [old, new]: [&Town; 2], verdict: &mut Verdict) {
    if new.level < FeatureLevel::LATEST {
        return;
    }
    for (id, household) in &new.households {
        let number = household.number.as_ref().map(Text::as_str);
        for member in household.living() {
            verdict.about(member.person);
            verdict.law(
                "members are listed under their household's number",
                household_number(new.record(member.person)) == number,
            );
        }
        let Some(entered) = entered.filter(|it| *it != CommandName::PartRecords) else {
            continue;
        };
        verdict.subject(format!("household {id}"));
        let is_move = matches!(
            entered,
            CommandName::RegisterHousehold | CommandName::RequestMove | CommandName::ConfirmMove
        );
        let left = household.head().filter(|_| is_move);
        let left = left.and_then(|head| old.household(old.record(head)));
        let left = left.filter(|left| {
            let has_moved = |person| household.living().any(|it| it.person == person);
            left.living().all(|it| has_moved(it.person))
                && new.ward(&left.place) == new.ward(&household.place)
        });
        if let Some(before) = old.households.get(id).map(|it| &**it).or(left) {
            verdict.law(KEPT, before.number.is_none() || number.is_some());
        }
    }
}
