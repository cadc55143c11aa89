//! Names the argument behind a fault, for people. JSON output keeps the path of the field.

use clap::{Arg, Command};

/// Parts of a path that only group fields, and are in no argument's name.
const GROUPS: [&str; 9] = [
    "data",
    "contact",
    "death",
    "document",
    "entry",
    "terms",
    "officer",
    "organisation",
    "purpose",
];

/// Starts of paths that arguments spell differently.
const RENAMED: [(&str, &str); 4] = [
    ("capture.", ""),
    ("entry.purpose.feed.kinds", "events"),
    ("entry.purpose.feed.area", "event_area"),
    ("entry.purpose.feed.daily_limit", "event_limit"),
];

/// The argument of `command` that fills the field at `path`, or else the path in plain words.
/// Anything that is not a path is returned unchanged.
pub(crate) fn name_of(command: &Command, path: &str) -> String {
    let renamed = RENAMED
        .iter()
        .find_map(|(old, new)| Some([*new, path.strip_prefix(*old)?].concat()));
    let path = renamed.as_deref().unwrap_or(path);
    let is_of_path =
        |it: char| it.is_ascii_lowercase() || it.is_ascii_digit() || "_.[]".contains(it);
    if !path.chars().all(is_of_path) {
        return path.to_owned();
    }
    let parts = Vec::from_iter(path.split('.'));
    let groups = parts.iter().take_while(|it| GROUPS.contains(*it)).count();
    // The longest run of parts wins, and then the later one: `document.issued` is `--issued`.
    let runs = (1..=parts.len()).rev().flat_map(|length| {
        let starts = (0..=groups.min(parts.len() - length)).rev();
        starts.map(move |start| start..start + length)
    });
    for run in runs {
        // The number of a document has the flag of the document, and not `--number`.
        if parts[..run.end].ends_with(&["document", "number"]) {
            continue;
        }
        if let Some(name) = argument(command, &parts[run]) {
            return name;
        }
    }
    let words = parts
        .iter()
        .filter(|it| **it != "data")
        .copied()
        .map(in_words);
    Vec::from_iter(words).join(", ")
}

/// Counts the items of a list from 1.
fn in_words(part: &str) -> String {
    let (name, index) = part.split_once('[').unwrap_or((part, ""));
    let name = name.replace('_', " ");
    match index.trim_end_matches(']').parse::<u64>() {
        Ok(index) => format!("{name} no. {}", index.saturating_add(1)),
        Err(_) => name,
    }
}

fn argument(command: &Command, parts: &[&str]) -> Option<String> {
    let names = parts.iter().filter_map(|it| it.split('[').next());
    let name = Vec::from_iter(names).join("-").replace('_', "-");
    // A list is filled by repeating the flag for one item.
    let singular = match name.strip_suffix("ies") {
        Some(stem) => format!("{stem}y"),
        None => name.trim_end_matches('s').to_owned(),
    };
    let is_called = |it: &Arg, name: &str| match it.get_long() {
        Some(long) => long == name || it.get_all_aliases().unwrap_or_default().contains(&name),
        None => it.get_id().as_str().replace('_', "-") == name,
    };
    let find = |name: &str| command.get_arguments().find(|it| is_called(it, name));
    let (name, found) = [&name, &singular]
        .into_iter()
        .find_map(|name| Some((name, find(name)?)))?;
    let shown = match (found.get_long(), found.get_value_names()) {
        (Some(_), _) => format!("--{name}"),
        (None, Some([value, ..])) => value.to_string(),
        (None, _) => found.get_id().as_str().to_uppercase(),
    };
    Some(match parts.iter().find(|it| it.contains('[')) {
        Some(item) => format!("{shown} ({})", in_words(item)),
        None => shown,
    })
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;

    #[test]
    fn a_fault_names_the_flag_that_was_typed() {
        let cli = crate::Cli::command();
        let command = |noun: &str| {
            let verb = match noun {
                "card" => "capture",
                "purpose" => "add",
                _ => "register",
            };
            let verbs = cli.find_subcommand(noun).unwrap();
            verbs.find_subcommand(verb).unwrap()
        };
        for (noun, path, expected) in [
            ("birth", "data.birth_date.month", "--birth-date"),
            ("birth", "data.father.pin", "--father-pin"),
            ("birth", "data.father.name.given", "--father"),
            ("birth", "data.nationalities", "--nationality"),
            ("birth", "document.number", "--document"),
            ("birth", "data.spouse.name", "spouse, name"),
            ("birth", "--sex", "--sex"),
            ("death", "document.number", "--document"),
            ("death", "document.issued", "--issued"),
            ("death", "death.date.day", "--date"),
            ("death", "guests[0].birth_date", "guests no. 1, birth date"),
            ("card", "capture.left-ring", "left-ring"),
            ("card", "capture.thumbs", "thumbs"),
            ("card", "capture.features", "--features"),
            ("purpose", "entry.purpose.feed.kinds", "--events"),
            ("purpose", "entry.purpose.feed.area", "--event-area"),
            ("purpose", "entry.purpose.feed.daily_limit", "--event-limit"),
            ("purpose", "entry.purpose.daily_limit", "--daily-limit"),
        ] {
            assert_eq!(name_of(command(noun), path), expected);
        }
    }
}
