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

/// Lists together the persons whose changes are all the same.
pub(super) fn merge_equal(changes: Vec<(String, Vec<String>)>) -> Vec<(String, Vec<String>)> {
    let mut merged: Vec<(String, Vec<String>)> = Vec::new();
    for (who, lines) in changes {
        match merged.iter_mut().find(|(_, known)| *known == lines) {
            Some((persons, _)) => *persons = format!("{persons}, {who}"),
            None => merged.push((who, lines)),
        }
    }
    merged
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

    #[test]
    fn persons_with_equal_changes_are_listed_together() {
        let change = |(who, line): (&str, &str)| (who.to_owned(), vec![line.to_owned()]);
        let changes = [("An", "moves"), ("Bình", "stays"), ("Na", "moves")].map(change);
        let expected = [("An, Na", "moves"), ("Bình", "stays")].map(change);
        assert_eq!(merge_equal(changes.into()), expected);
    }
}
