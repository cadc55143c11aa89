//! Reads `samples.txt`, whose first lines describe its format.

use anyhow::{Context as _, Result, bail};

use super::calls::CLI;

pub(super) const SAMPLES: &str = include_str!("samples.txt");

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Verb {
    Time,
    Ward,
    Each,
    Once,
    Bulk,
    Skip,
}

/// One line. Its caller, target and input are templates.
pub(super) struct Line {
    pub(super) verb: Verb,
    pub(super) name: String,
    pub(super) caller: String,
    pub(super) target: String,
    pub(super) input: String,
    /// Text that the response must contain.
    pub(super) expected: String,
    /// Whether to repeat the call until it does.
    pub(super) waits: bool,
    /// Words of the form `name=/json/pointer`.
    pub(super) keep: String,
}

impl Line {
    pub(super) fn has_sizes(&self) -> bool {
        self.target.contains('<') || self.input.contains('<')
    }

    fn parse(text: &str) -> Result<Self> {
        let (text, keep) = cut(text, " KEEP ");
        let (text, has) = cut(text, " HAS ");
        let (text, until) = cut(text, " UNTIL ");
        let (verb, text) = cut(text, " ");
        let (caller, text) = cut(text, " ");
        let (labelled, input) = cut(text, " ");
        let (target, _) = cut(labelled, ":");
        let verb = match verb {
            "time" => Verb::Time,
            "ward" => Verb::Ward,
            "each" => Verb::Each,
            "once" => Verb::Once,
            "bulk" => Verb::Bulk,
            "skip" => Verb::Skip,
            _ => bail!("unknown verb"),
        };
        // A command's name includes its subcommands.
        let words = input.split(' ').take_while(|word| {
            let is_word = word.chars().all(|it| it.is_ascii_lowercase() || it == '-');
            target == CLI && is_word && !word.starts_with('-')
        });
        Ok(Self {
            verb,
            name: Vec::from_iter(std::iter::once(labelled).chain(words)).join(" "),
            caller: caller.to_owned(),
            target: target.to_owned(),
            input: input.to_owned(),
            expected: [has, until].concat(),
            waits: !until.is_empty(),
            keep: keep.to_owned(),
        })
    }
}

fn cut<'a>(text: &'a str, mark: &str) -> (&'a str, &'a str) {
    text.split_once(mark).unwrap_or((text, ""))
}

pub(super) fn parse(table: &str) -> Result<Vec<Line>> {
    let table = table.replace("\n  &", "&").replace("\n  ", " ");
    let (mut lines, mut definitions) = (Vec::new(), Vec::<(String, String)>::new());
    for text in table
        .lines()
        .filter(|it| !it.is_empty() && !it.starts_with('#'))
    {
        let mut text = text.to_owned();
        for (name, value) in &definitions {
            text = text.replace(name.as_str(), value);
        }
        match text.strip_prefix("let ").map(|it| cut(it, " ")) {
            Some((name, value)) => definitions.push((format!("${{{name}}}"), value.to_owned())),
            None => lines.push(Line::parse(&text).with_context(|| text.clone())?),
        }
    }
    Ok(lines)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn samples_have_distinct_names_and_none_depends_on_another() {
        let (lines, mut names) = (parse(SAMPLES).unwrap(), BTreeSet::new());
        for line in &lines {
            if matches!(line.verb, Verb::Time | Verb::Ward) {
                assert!(names.insert((&line.name, &line.caller)), "{}", line.name);
                assert!(line.keep.is_empty() && !line.waits, "{}", line.name);
            }
        }
    }
}
