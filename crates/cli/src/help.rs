//! Adds command groups and examples to the help that clap derives.

use std::sync::LazyLock;

use clap::Command;

/// The top-level commands by audience, in the order that the help lists them.
const GROUPS: &[(&str, &str)] = &[
    (
        "For civil registrars",
        "person birth death marriage parentage adoption guardianship correction document \
         attachment outbox",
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
    ("For developers", "demo synth"),
    ("For everyone", "console whoami explain completions help"),
];

/// One paragraph per command: its path in brackets, then one or more shell commands.
const EXAMPLES: &str = include_str!("examples.txt");

/// Help text is wrapped at this width, or at the terminal's if that is smaller.
pub(crate) const WIDTH_MAX: usize = 100;

/// The start of clap's default help template.
const INTRODUCTION: &str = "{about-with-newline}\n{usage-heading} {usage}\n\n";

/// Adds the groups to the root command and the examples to its subcommands.
pub(crate) fn attach(root: Command) -> Command {
    with_groups(root).mut_subcommands(|command| with_examples(command, ""))
}

/// Groups the commands in `--help`. `-h` keeps a single `Commands:` list, which scripts can parse.
fn with_groups(root: Command) -> Command {
    let flat = command_list(&root, "Commands", grouped_names());
    let groups: Vec<String> = GROUPS
        .iter()
        .map(|&(title, names)| command_list(&root, title, names.split(' ')))
        .collect();
    let options = heading(&root, "Options");
    // clap cannot group subcommands, so the lists go in a slot that has a short and a long form.
    let template = format!("{INTRODUCTION}{{before-help}}{options}{{options}}{{after-help}}");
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

    fn visible(command: &Command) -> impl Iterator<Item = &Command> {
        command
            .get_subcommands()
            .filter(|child| !child.is_hide_set())
    }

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
