//! Generates `docs/reference/commands.md` from the command definitions.

use clap::{ArgAction, Command, CommandFactory as _};

use super::GROUPS;
use crate::Cli;

const PAGE: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../docs/reference/commands.md"
);
const INTRODUCTION: &str = "\
# Commands

<!-- Generated. To rewrite this page, run the unit tests of banyan-cli with UPDATE=1. -->

Add `--help` to a command for its options and examples. [Command line](cli.md) covers roles,
notations, exit codes and JSON output.
";

#[test]
#[expect(clippy::disallowed_methods, reason = "UPDATE asks for a new page")]
fn the_command_reference_is_current() {
    let mut root = Cli::command();
    root.build();
    let mut page = INTRODUCTION.to_owned();
    for (title, names) in GROUPS {
        page += &format!("\n## {title}\n\n|Command|Purpose|\n|---|---|\n");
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
    // Its scenarios are listed under `drill run`.
    if path == "drill plan" {
        *page += &row(command, "drill plan SCENARIO");
        return;
    }
    if !command.is_subcommand_required_set() {
        *page += &row(command, &path);
    }
    for child in command.get_subcommands() {
        rows(child, &format!("{path} "), page);
    }
}

fn row(command: &Command, path: &str) -> String {
    let mut usage = path.to_owned();
    for argument in command.get_positionals().filter(|it| !it.is_hide_set()) {
        let values = argument.get_value_names().unwrap_or_default().join(" ");
        let repeats = matches!(argument.get_action(), ArgAction::Append);
        let values = values + if repeats { "..." } else { "" };
        if argument.is_required_set() {
            usage += &format!(" {values}");
        } else {
            usage += &format!(" [{values}]");
        }
    }
    let about = command
        .get_about()
        .map(ToString::to_string)
        .unwrap_or_default();
    let cells = [format!("`{usage}`"), about];
    format!("|{}|\n", cells.map(|it| it.replace('|', "\\|")).join("|"))
}
