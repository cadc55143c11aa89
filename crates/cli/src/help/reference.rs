//! Generates `docs/reference/commands.md` from the command definitions.

use clap::{Arg, ArgAction, Command, CommandFactory as _};

use super::GROUPS;
use crate::Cli;

const PAGE: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../docs/reference/commands.md"
);
const INTRODUCTION: &str = "\
# Commands

<!-- Generated. To rewrite this page, run the unit tests of banyan-cli with UPDATE=1. -->

Each row shows a command's required arguments and the names of its other options. Add `--help` for
their values, defaults and examples. [Command line](../cli.md) covers roles, notations, global
options, exit codes and JSON output.

Three sets of options are abbreviated. Of *source*, `--office` and `--document` are required.
";

/// Options that many commands share.
const SETS: [(&str, &[&str]); 3] = [
    (
        "read",
        &["purpose", "consistency", "max-staleness", "token"],
    ),
    ("source", &["office", "document", "issued"]),
    ("write", &["dry-run", "key"]),
];

#[test]
#[expect(clippy::disallowed_methods, reason = "UPDATE asks for a new page")]
fn the_command_reference_is_current() {
    let mut root = Cli::command();
    root.build();
    let mut page = format!("{INTRODUCTION}\n");
    for (name, options) in SETS {
        page += &format!("- *{name}*: `--{}`\n", options.join(" --"));
    }
    for (title, names) in GROUPS {
        page += &format!("\n## {title}\n\n|Command|Purpose|Options|\n|---|---|---|\n");
        for command in names.split(' ').filter_map(|it| root.find_subcommand(it)) {
            rows(command, "", &mut page);
        }
    }
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(PAGE, &page).unwrap();
    }
    assert!(
        page == std::fs::read_to_string(PAGE).unwrap(),
        "rerun with UPDATE=1"
    );
}

fn rows(command: &Command, prefix: &str, page: &mut String) {
    if command.is_hide_set() || command.get_name() == "help" {
        return;
    }
    let path = format!("{prefix}{}", command.get_name());
    if !command.is_subcommand_required_set() {
        *page += &row(command, &path);
    }
    for child in command.get_subcommands() {
        rows(child, &format!("{path} "), page);
    }
}

fn row(command: &Command, path: &str) -> String {
    let is_own = |it: &&Arg| !it.is_global_set() && !it.is_hide_set() && it.get_id() != "help";
    let mut arguments: Vec<_> = command.get_arguments().filter(is_own).collect();
    arguments.sort_by_key(|it| !it.is_positional());
    let mut options = Vec::new();
    for (name, set) in SETS {
        let is_in = |it: &&Arg| it.get_long().is_some_and(|long| set.contains(&long));
        if arguments.iter().copied().filter(is_in).count() == set.len() {
            arguments.retain(|it| !is_in(it));
            options.push(format!("*{name}*"));
        }
    }
    let (mut usage, mut optional) = (path.to_owned(), Vec::new());
    for argument in arguments {
        let values = argument.get_value_names().unwrap_or_default().join(" ");
        let repeats = matches!(argument.get_action(), ArgAction::Append);
        let values = values + if repeats { "..." } else { "" };
        match (argument.get_long(), argument.is_required_set()) {
            (None, true) => usage += &format!(" {values}"),
            (None, false) => usage += &format!(" [{values}]"),
            (Some(long), true) => usage += format!(" --{long} {values}").trim_end(),
            (Some(long), false) => optional.push(long),
        }
    }
    if !optional.is_empty() {
        options.insert(0, format!("`--{}`", optional.join(" --")));
    }
    let about = command
        .get_about()
        .map(ToString::to_string)
        .unwrap_or_default();
    let cells = [format!("`{usage}`"), about, options.join(", ")];
    format!("|{}|\n", cells.map(|it| it.replace('|', "\\|")).join("|"))
}
