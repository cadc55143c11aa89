//! Adds a first step, command groups, lists of verbs and examples to the help that clap derives.

use std::sync::LazyLock;

use clap::Command;

/// The top-level commands by audience, in the order that the help lists them.
const GROUPS: &[(&str, &str)] = &[
    (
        "For civil registrars",
        "person birth death marriage parentage adoption guardianship application correction \
         document attachment outbox",
    ),
    (
        "For residence officers",
        "residence household move stay absence",
    ),
    ("For card offices", "card biometric"),
    ("For agencies", "events subscription customer"),
    ("For auditors", "access audit"),
    (
        "For registry administrators",
        "pin duplicate officer org purpose unit quality stats import",
    ),
    (
        "For cluster operators",
        "deploy cluster leader member upgrade backup key job recover digest verify drill pki",
    ),
    ("For developers", "demo example-bank synth"),
    (
        "For everyone",
        "console whoami explain schema completions help",
    ),
];

/// One paragraph per command: its path in brackets, then one or more shell commands.
const EXAMPLES: &str = include_str!("../examples.txt");

/// Help text is wrapped at this width, or at the terminal's if that is smaller.
pub(crate) const WIDTH_MAX: usize = 100;

/// The start of clap's default help template.
const INTRODUCTION: &str = "{about-with-newline}\n{usage-heading} {usage}\n\n";

/// What a new user types first. A template is not wrapped, so the lines are short.
const FIRST_STEPS: &str = concat!(
    "  banyan demo --keep                  Start a local cluster with sample data\n",
    "  banyan --as centre@central console  Browse it in the web console\n",
    "  banyan cluster down                 Stop it\n",
);

/// Adds the groups to the root command, and the verbs and examples to its subcommands.
pub(crate) fn attach(root: Command) -> Command {
    with_groups(root.mut_subcommands(with_verbs))
        .mut_subcommands(|command| with_examples(command, ""))
}

/// Ends the summary of each command that requires a subcommand with their names.
fn with_verbs(command: Command) -> Command {
    if !command.is_subcommand_required_set() {
        return command;
    }
    let verbs = Vec::from_iter(visible(&command).map(Command::get_name)).join(", ");
    let about = command.get_about().cloned().unwrap_or_default();
    command
        .about(format!("{about}: {verbs}"))
        .mut_subcommands(with_verbs)
}

fn visible(command: &Command) -> impl Iterator<Item = &Command> {
    command
        .get_subcommands()
        .filter(|child| !child.is_hide_set())
}

/// Groups the commands in `--help`. `-h` keeps a single `Commands:` list, which scripts can parse.
fn with_groups(root: Command) -> Command {
    let flat = command_list(&root, "Commands", grouped_names());
    let groups: Vec<String> = GROUPS
        .iter()
        .map(|&(title, names)| command_list(&root, title, names.split(' ')))
        .collect();
    let options = heading(&root, "Options");
    let start = heading(&root, "Get started") + FIRST_STEPS;
    // clap cannot group subcommands, so the lists go in a slot that has a short and a long form.
    let template =
        format!("{INTRODUCTION}{start}\n{{before-help}}{options}{{options}}{{after-help}}");
    root.before_help(flat)
        .before_long_help(groups.join("\n"))
        .help_template(template)
}

fn grouped_names() -> impl Iterator<Item = &'static str> {
    GROUPS.iter().flat_map(|&(_, names)| names.split(' '))
}

/// Renders the named subcommands under a heading, with clap's alignment and wrapping.
fn command_list(root: &Command, title: &str, names: impl Iterator<Item = &'static str>) -> String {
    let entries = names.map(|name| {
        let about = match root.find_subcommand(name) {
            Some(command) => command.get_about().cloned().unwrap_or_default(),
            // clap adds `help` only when it builds the command.
            None => "Print this message or the help of a command".into(),
        };
        Command::new(name).about(about)
    });
    let list = Command::new("list")
        .subcommands(entries)
        .disable_help_subcommand(true)
        .max_term_width(WIDTH_MAX)
        .help_template(heading(root, title) + "{subcommands}")
        .render_help();
    list.ansi().to_string()
}

fn with_examples(mut command: Command, prefix: &str) -> Command {
    let path = format!("{prefix}{}", command.get_name());
    if let Some((_, text)) = examples().find(|(name, _)| *name == path) {
        // clap would wrap `after_help` in the middle of a shell command. It never wraps a template.
        let template = format!(
            "{INTRODUCTION}{{all-args}}{{after-help}}\n\n{}  {}",
            heading(&command, "Examples"),
            text.replace('\n', "\n  "),
        );
        command = command.help_template(template);
    }
    command.mut_subcommands(|child| with_examples(child, &format!("{path} ")))
}

/// Each command path, such as `person get`, with the text of its examples.
fn examples() -> impl Iterator<Item = (&'static str, &'static str)> {
    static PARSED: LazyLock<Vec<(&str, &str)>> = LazyLock::new(|| {
        EXAMPLES
            .split("\n\n")
            .filter_map(|paragraph| paragraph.strip_prefix('[')?.split_once("]\n"))
            .collect()
    });
    PARSED.iter().copied()
}

fn heading(command: &Command, title: &str) -> String {
    let style = command.get_styles().get_header();
    format!("{style}{title}:{style:#}\n")
}

#[cfg(test)]
mod reference;

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;
    use crate::Cli;

    /// Splits a command into arguments. Supports single quotes around whole arguments.
    fn words(line: &str) -> Vec<&str> {
        let mut words = Vec::new();
        for (index, part) in line.split('\'').enumerate() {
            if index % 2 == 1 {
                words.push(part);
            } else {
                words.extend(part.split_whitespace());
            }
        }
        words
    }

    #[test]
    fn every_leaf_command_shows_an_example() {
        fn check(command: &Command, path: &str) {
            if !command.is_subcommand_required_set() {
                let help = command.clone().render_help().to_string();
                assert!(
                    help.contains("\n\nExamples:\n  banyan "),
                    "add `{path}` to examples.txt"
                );
            }
            for child in visible(command) {
                check(child, &format!("{path} {}", child.get_name()));
            }
        }
        check(&attach(Cli::command()), "banyan");
    }

    #[test]
    fn every_example_parses_as_its_own_command() {
        assert_eq!(examples().count(), EXAMPLES.split("\n\n").count());
        let root = attach(Cli::command());
        for (path, text) in examples() {
            for line in text.replace("\\\n", "").lines() {
                let parsed = root.clone().try_get_matches_from(words(line));
                let matches = parsed.unwrap_or_else(|error| panic!("{line}\n{error}"));
                let names: Vec<&str> =
                    std::iter::successors(matches.subcommand(), |&(_, inner)| inner.subcommand())
                        .map(|(name, _)| name)
                        .collect();
                assert_eq!(names.join(" "), path, "{line}");
            }
        }
    }

    #[test]
    fn every_top_level_command_is_in_exactly_one_group() {
        let root = Cli::command();
        let mut commands: Vec<&str> = visible(&root).map(Command::get_name).collect();
        commands.push("help");
        commands.sort_unstable();
        let mut grouped: Vec<&str> = grouped_names().collect();
        grouped.sort_unstable();
        assert_eq!(grouped, commands);
    }

    #[test]
    fn the_help_starts_with_steps_that_parse() {
        let mut root = attach(Cli::command());
        for help in [root.render_help(), root.render_long_help()] {
            let help = help.to_string();
            let (start, _) = help.split_once("\n  person").unwrap();
            assert!(start.contains(FIRST_STEPS), "{help}");
            // `cargo install` installs no manual.
            assert!(!help.contains("docs/"), "{help}");
        }
        for step in FIRST_STEPS.lines() {
            let (line, _) = step.trim_start().split_once("  ").unwrap();
            Cli::command().try_get_matches_from(words(line)).unwrap();
        }
    }

    #[test]
    fn summaries_list_exactly_the_verbs_at_every_level() {
        fn check(parent: &Command) {
            for command in visible(parent).filter(|it| it.is_subcommand_required_set()) {
                let about = command.get_about().unwrap().to_string();
                let (_, listed) = about.split_once(": ").unwrap();
                let verbs = visible(command).map(Command::get_name);
                assert!(listed.split(", ").eq(verbs), "{about}");
                check(command);
            }
        }
        let mut root = attach(Cli::command());
        check(&root);
        let help = root.render_long_help().to_string();
        assert!(help.contains("Deaths: register, unidentified"), "{help}");
    }

    #[test]
    fn only_the_long_help_is_grouped() {
        let mut root = attach(Cli::command());
        let short = root.render_help().to_string();
        let long = root.render_long_help().to_string();
        assert!(short.contains("\nCommands:\n  person"), "{short}");
        for &(title, _) in GROUPS {
            assert!(long.contains(title) && !short.contains(title), "{title}");
        }
    }
}
