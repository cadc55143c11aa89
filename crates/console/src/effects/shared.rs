//! States a change once, however many of a family's members it applies to.

use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Lines that are the same for these persons.
#[derive(Debug, PartialEq)]
pub(super) struct Shared<'a> {
    pub(super) persons: Vec<&'a str>,
    pub(super) lines: Vec<&'a str>,
}

/// Regroups each person's lines by the persons who have them. The widest groups come first.
pub(super) fn group(changes: &[(String, Vec<String>)]) -> Vec<Shared<'_>> {
    let (mut order, mut owners) = (Vec::new(), BTreeMap::<&str, Vec<&str>>::new());
    for (who, lines) in changes {
        for line in lines {
            let persons = owners.entry(line).or_default();
            if persons.is_empty() {
                order.push(line.as_str());
            }
            persons.push(who);
        }
    }
    let mut groups: Vec<Shared<'_>> = Vec::new();
    for line in order {
        let persons = owners.remove(line).unwrap_or_default();
        match groups.iter_mut().find(|it| it.persons == persons) {
            Some(same) => same.lines.push(line),
            None => groups.push(Shared {
                persons,
                lines: vec![line],
            }),
        }
    }
    groups.sort_by_key(|it| Reverse(it.persons.len()));
    groups
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_common_change_is_told_once_and_one_members_own_stays() {
        let changes =
            [("An", vec!["absence ends", "moves"]), ("Na", vec!["moves"])].map(|(who, lines)| {
                (
                    who.to_owned(),
                    lines.into_iter().map(String::from).collect(),
                )
            });
        let expected =
            [(vec!["An", "Na"], "moves"), (vec!["An"], "absence ends")].map(|(persons, line)| {
                Shared {
                    persons,
                    lines: vec![line],
                }
            });
        assert_eq!(group(&changes), expected);
    }
}
