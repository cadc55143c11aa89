//! banyan: the one command for operators, registrars at a terminal, importers and drills.
//!
//! Commands are grouped by subject, under the same names as in `domain` and `service`. `shell`
//! holds what they share: input, output, failures and exit codes. `shell::schema` lists the shape
//! of each JSON output.

mod access;
mod applications;
mod cards;
mod civil;
mod cluster;
mod console;
mod dev;
mod documents;
mod mistakes;
mod outbox;
mod person;
mod registers;
mod residence;
mod sharing;
mod shell;
mod statistics;
mod units;

use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};

use cards::biometric;
use civil::{birth, death, link};
use cluster::{backup, digest, drill, job, key, leader, member, pki, recover, upgrade, verify};
use dev::{bank, demo, synth};
use mistakes::duplicate;
use nix::sys::resource::{Resource, setrlimit};
use nix::sys::stat::{Mode, umask};
use person::{import, pin};
use registers::{attachment, correction, officer};
use residence::{household, stay};
use sharing::{customer, directory, events, subscription};
use shell::exit::Exit;
use shell::failure::Failure;
use shell::global::Global;
use shell::next::Typed;
use shell::{completions, explain, whoami};
use statistics::quality;

/// An import allocates some hundred strings for each row. With glibc's allocator that was a quarter of its time.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// Command-line client for the Banyan population registry.
#[derive(Debug, Parser)]
#[command(name = "banyan", version, after_help = ENDINGS, max_term_width = shell::help::WIDTH_MAX)]
#[command(long_version = banyan_domain::VERSION_TEXT.as_str())]
struct Cli {
    #[command(flatten)]
    global: Global,
    #[command(subcommand)]
    noun: Noun,
}

const ENDINGS: &str = "\
Exit codes: 0 success, 1 failure, 2 invalid request, 3 rejected by the registry, 4 not found, 5 \
unavailable (retry), 6 outcome unknown (retry with the printed --key), 7 permission denied, 8 partial \
success, 9 encryption key missing or wrong, 10 queued but not yet registered.
`banyan explain CODE` describes an error, and `banyan schema COMMAND` the output of --json.";

#[derive(Debug, Subcommand)]
enum Noun {
    /// Persons
    #[command(subcommand)]
    Person(person::Command),
    /// Births
    #[command(subcommand)]
    Birth(birth::Command),
    /// Deaths
    #[command(subcommand)]
    Death(death::Command),
    #[command(flatten)]
    Link(link::Noun),
    /// Residence
    #[command(subcommand)]
    Residence(residence::Command),
    /// Households
    #[command(subcommand)]
    Household(household::Command),
    /// Moves between wards
    #[command(subcommand)]
    Move(residence::moves::Command),
    /// Temporary residences and short stays
    #[command(subcommand)]
    Stay(stay::Stay),
    /// Declared absences
    #[command(subcommand)]
    Absence(stay::Absence),
    /// ID cards
    #[command(subcommand)]
    Card(cards::Command),
    /// Fingerprint checks
    #[command(subcommand)]
    Biometric(biometric::Command),
    /// Personal identification numbers (PINs)
    #[command(subcommand)]
    Pin(pin::Command),
    /// Duplicate records
    #[command(subcommand)]
    Duplicate(duplicate::Command),
    /// Officers' own records
    #[command(subcommand)]
    Officer(officer::Command),
    /// Organisations and their officers
    #[command(subcommand)]
    Org(directory::organisation::Command),
    /// What agencies may read and why
    #[command(subcommand)]
    Purpose(directory::purpose::Command),
    /// Online applications
    #[command(subcommand)]
    Application(applications::Command),
    /// Citizens' correction requests
    #[command(subcommand)]
    Correction(correction::Command),
    /// Scans of supporting documents
    #[command(subcommand)]
    Attachment(attachment::Command),
    /// Commands queued while a node was cut off
    #[command(subcommand)]
    Outbox(outbox::Command),
    /// The change feed
    #[command(subcommand)]
    Events(events::Command),
    /// Webhooks
    #[command(subcommand)]
    Subscription(subscription::Command),
    /// Persons whom your change feed follows, and their consents
    #[command(subcommand)]
    Customer(customer::Command),
    /// Signed extracts, notices and confirmations
    #[command(subcommand)]
    Document(documents::Command),
    /// Show your role, organisation and purposes
    Whoami,
    /// Administrative units
    #[command(subcommand)]
    Unit(units::Command),
    /// Who read the registry
    #[command(subcommand)]
    Access(access::Access),
    /// Who changed the registry
    #[command(subcommand)]
    Audit(access::Audit),
    /// Data quality
    #[command(subcommand)]
    Quality(quality::Command),
    /// Show population statistics, from the country down to wards
    Stats(statistics::Stats),
    /// Import collection forms from a CSV, Excel, JSON Lines or XML file
    Import(import::Import),
    /// Generate a synthetic population as a file of forms
    Synth(synth::Synth),
    /// Hosts that match a topology file
    #[command(subcommand)]
    Deploy(cluster::deploy::Command),
    /// Real and local clusters
    #[command(subcommand)]
    Cluster(cluster::Command),
    /// Leadership
    #[command(subcommand)]
    Leader(leader::Command),
    /// Members
    #[command(subcommand)]
    Member(member::Command),
    /// Upgrades
    #[command(subcommand)]
    Upgrade(upgrade::Command),
    /// Backups
    #[command(subcommand)]
    Backup(backup::Command),
    /// Background jobs
    #[command(subcommand)]
    Job(job::Command),
    /// Encryption at rest
    #[command(subcommand)]
    Key(key::Command),
    /// Recover from permanent quorum loss (last resort)
    Recover(recover::Recover),
    /// Compare the state of all nodes at the same log position
    Digest(digest::Digest),
    /// Check the integrity of a node's data
    Verify(verify::Verify),
    /// Failure drills
    #[command(subcommand)]
    Drill(drill::Command),
    /// Certificates
    #[command(subcommand)]
    Pki(pki::Command),
    /// Run an end-to-end demo and check the system's guarantees
    Demo(demo::Demo),
    /// Serve an example bank that a citizen of a local cluster can sign in to, until interrupted
    ExampleBank(bank::Bank),
    /// Print a one-time link to the web console, and serve it until interrupted
    Console(console::Console),
    /// Explain an error code
    Explain(explain::Explain),
    /// Print the JSON Schema of a command's --json output
    Schema(shell::schema::Schema),
    /// Print a completion script for a shell
    Completions(completions::Completions),
    /// Write the man pages into a directory
    #[command(hide = true)]
    Manual { directory: std::path::PathBuf },
}

fn main() -> ExitCode {
    banyan_import::table::isolate_workbooks();
    banyan_card::image::isolate_images();
    // Forms, rejected rows, keys and the data of a demonstration's nodes: no one else reads them.
    umask(Mode::S_IRWXG | Mode::S_IRWXO);
    // A core file would hold them too. Lowering a limit is always permitted.
    let _ = setrlimit(Resource::RLIMIT_CORE, 0, 0);
    // Writing the help takes longer than most commands, so it is added only when it may be shown.
    let parsed = Cli::command()
        .try_get_matches()
        .or_else(|_| shell::help::attach(Cli::command()).try_get_matches())
        .and_then(|matches| Ok((Typed::of(&matches), Cli::from_arg_matches(&matches)?)));
    let (typed, cli) = match parsed {
        Ok(parsed) => parsed,
        Err(error) => return refused_arguments(&error),
    };
    let output = cli.global.output();
    let runtime = match tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()
    {
        Ok(runtime) => runtime,
        Err(error) => {
            let failure = Failure::new(Exit::Fault, format!("cannot start the runtime: {error}"));
            failure.print(output);
            return failure.exit.into();
        }
    };
    match runtime.block_on(run(cli)) {
        Ok(exit) => exit.into(),
        Err(failure) => {
            let mut failure = failure.after(&typed);
            if !output.json
                && let Some(command) = typed.definition(&Cli::command())
            {
                failure = failure.naming_flags(command);
            }
            failure.print(output);
            failure.exit.into()
        }
    }
}

/// Arguments that do not fit; also where `--help` and `--version` end. A program that asked for JSON gets JSON.
fn refused_arguments(error: &clap::Error) -> ExitCode {
    let json = std::env::args_os().any(|argument| argument == "--json");
    if json && error.use_stderr() {
        let text = error.render().to_string();
        let message = text
            .trim_start_matches("error: ")
            .split("\n\n")
            .next()
            .unwrap_or_default();
        let failure = Failure::usage(message.trim()).with_next("banyan help");
        failure.print(shell::output::Output { json: true });
        return failure.exit.into();
    }
    // clap quotes arguments, and passes their escape sequences on to a terminal.
    if error.use_stderr()
        && std::env::args_os().any(|it| it.to_string_lossy().contains(char::is_control))
    {
        shell::output::note(error.render().to_string().trim_end());
        return Exit::Usage.into();
    }
    // Nothing can be done about a terminal that cannot be written to.
    let _ = error.print();
    if error.use_stderr() {
        Exit::Usage.into()
    } else {
        Exit::Done.into()
    }
}

#[expect(clippy::cognitive_complexity, reason = "one arm for each noun")]
async fn run(cli: Cli) -> Result<Exit, Failure> {
    let global = &cli.global;
    match cli.noun {
        Noun::Person(command) => person::run(global, command).await,
        Noun::Birth(command) => birth::run(global, command).await,
        Noun::Death(command) => death::run(global, command).await,
        Noun::Org(command) => Box::pin(directory::organisation::run(global, command)).await,
        Noun::Purpose(command) => Box::pin(directory::purpose::run(global, command)).await,
        Noun::Events(command) => Box::pin(events::run(global, command)).await,
        Noun::Customer(command) => Box::pin(customer::run(global, command)).await,
        Noun::Subscription(command) => Box::pin(subscription::run(global, command)).await,
        Noun::Attachment(command) => Box::pin(attachment::run(global, command)).await,
        Noun::Application(command) => Box::pin(applications::run(global, command)).await,
        Noun::Correction(command) => Box::pin(correction::run(global, command)).await,
        Noun::Document(command) => documents::run(global, command).await,
        Noun::Outbox(command) => Box::pin(outbox::run(global, command)).await,
        Noun::Whoami => whoami::run(global).await,
        Noun::Officer(command) => officer::run(global, command).await,
        Noun::Duplicate(command) => duplicate::run(global, command).await,
        Noun::Link(noun) => link::run(global, noun).await,
        Noun::Residence(command) => residence::run(global, command).await,
        Noun::Household(command) => household::run(global, command).await,
        Noun::Move(command) => Box::pin(residence::moves::run(global, command)).await,
        Noun::Stay(command) => stay::stay(global, command).await,
        Noun::Absence(command) => stay::absence(global, command).await,
        Noun::Biometric(command) => Box::pin(biometric::run(global, command)).await,
        Noun::Card(command) => Box::pin(cards::run(global, command)).await,
        Noun::Pin(command) => pin::run(global, command).await,
        Noun::Unit(command) => units::run(global, command).await,
        Noun::Access(command) => access::access(global, command).await,
        Noun::Audit(command) => access::audit(global, command).await,
        Noun::Quality(command) => quality::run(global, command).await,
        Noun::Stats(command) => statistics::run(global, command).await,
        Noun::Import(command) => import::run(global, &command).await,
        Noun::Synth(command) => synth::run(global, &command).await,
        Noun::Deploy(command) => Box::pin(cluster::deploy::run(global, command)).await,
        Noun::Cluster(command) => cluster::run(global, command).await,
        Noun::Leader(command) => leader::run(global, &command).await,
        Noun::Member(command) => member::run(global, &command).await,
        Noun::Upgrade(command) => upgrade::run(global, command).await,
        Noun::Backup(command) => Box::pin(backup::run(global, command)).await,
        Noun::Key(command) => Box::pin(key::run(global, command)).await,
        Noun::Job(command) => Box::pin(job::run(global, command)).await,
        Noun::Recover(command) => recover::run(global, &command).await,
        Noun::Digest(command) => digest::run(global, &command).await,
        Noun::Verify(command) => verify::run(global, &command).await,
        Noun::Drill(command) => drill::run(global, command).await,
        Noun::Pki(command) => pki::run(global, &command),
        Noun::Demo(command) => demo::run(global, command).await,
        Noun::ExampleBank(command) => Box::pin(bank::run(global, &command)).await,
        Noun::Console(command) => Box::pin(console::run(global, &command)).await,
        Noun::Explain(command) => explain::run(global, &command),
        Noun::Schema(command) => shell::schema::run(global, &command),
        Noun::Completions(command) => completions::run(global, &command),
        Noun::Manual { directory } => completions::manual(&directory),
    }
}

#[cfg(test)]
mod tests {
    use std::fmt::Write as _;

    use clap::{ArgAction, Command};

    use super::*;

    #[test]
    fn the_grammar_is_well_formed() {
        Cli::command().debug_assert();
    }

    /// clap takes two arguments of one id for one: what is typed as the one is read as the other, too.
    #[test]
    fn no_argument_has_the_id_of_one_that_goes_everywhere() {
        fn look(command: &Command, global: &[&str], path: &str) {
            for argument in command.get_arguments() {
                let id = argument.get_id().as_str();
                assert!(!global.contains(&id), "{path}: {id}");
            }
            for noun in command.get_subcommands() {
                look(noun, global, &format!("{path} {}", noun.get_name()));
            }
        }
        let command = Cli::command();
        let global: Vec<&str> = command
            .get_arguments()
            .filter(|argument| argument.is_global_set())
            .map(|argument| argument.get_id().as_str())
            .collect();
        assert!(global.contains(&"node"));
        for noun in command.get_subcommands() {
            look(noun, &global, noun.get_name());
        }
    }

    /// The grammar is what scripts rely on. `UPDATE=1 cargo test` writes the file anew; its diff is to be reviewed.
    #[test]
    fn the_grammar_is_the_documented_one() {
        let mut found = String::new();
        let mut command = Cli::command();
        command.build();
        describe(&command, "banyan", &mut found);
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/src/grammar.txt");
        #[expect(
            clippy::disallowed_methods,
            reason = "the usual way of asking a golden test for new gold"
        )]
        if std::env::var_os("UPDATE").is_some() {
            std::fs::write(path, &found).unwrap();
        }
        assert_eq!(found, std::fs::read_to_string(path).unwrap());
    }

    /// One line for each command that does something: its path, its arguments, its own options.
    fn describe(command: &Command, path: &str, text: &mut String) {
        let mut nouns = command
            .get_subcommands()
            .filter(|one| one.get_name() != "help" && !one.is_hide_set())
            .peekable();
        if nouns.peek().is_none() || !command.is_subcommand_required_set() {
            write!(text, "{path}").unwrap();
            for argument in command.get_arguments().filter(|one| !one.is_global_set()) {
                let takes = matches!(argument.get_action(), ArgAction::Set | ArgAction::Append);
                let value = argument
                    .get_value_names()
                    .map_or(String::new(), |names| names.join(" "));
                match argument.get_long() {
                    Some("help" | "version") => {}
                    Some(long) if takes => write!(text, " --{long} {value}").unwrap(),
                    Some(long) => write!(text, " --{long}").unwrap(),
                    None => write!(text, " <{value}>").unwrap(),
                }
            }
            text.push('\n');
        }
        for noun in nouns {
            describe(noun, &format!("{path} {}", noun.get_name()), text);
        }
    }

    /// House rule: whoever writes can ask first.
    #[test]
    fn every_write_has_a_dry_run() {
        let grammar = include_str!("grammar.txt");
        for write in [
            "person correct",
            "birth register",
            "death register",
            "death annul",
            "pin reestablish",
            "marriage register",
            "marriage end",
            "parentage register",
            "parentage end",
            "adoption register",
            "adoption end",
            "guardianship register",
            "guardianship end",
            "residence end",
            "household register",
            "household join",
            "household head",
            "stay register",
            "stay end",
            "absence declare",
            "absence end",
            "stay notify",
            "stay amend",
            "stay withdraw",
            "application approve",
            "application ask",
            "application refuse",
            "application invite",
            "application consent",
            "customer consent",
            "outbox retry",
            "outbox withdraw",
            "outbox import",
            "card apply",
            "card capture",
            "card check",
            "card return",
            "card withdraw",
            "card approve",
            "card reject",
            "card produce",
            "card spoil",
            "card deliver",
            "card report-lost",
            "card hold",
            "card release",
            "card revoke",
            "card holidays",
            "card configure",
            "card import",
            "card remove-import",
            "card target",
            "card revoke-signer",
            "card collect",
            "biometric clear",
            "biometric confirm",
            "biometric resolve",
            "biometric require",
            "biometric suspend",
            "unit country",
            "import",
            "synth",
            "synth live",
            "deploy apply",
            "deploy recover",
            "deploy schedule",
            "cluster init",
            "cluster set-time",
            "cluster revoke",
            "cluster up",
            "cluster cut",
            "cluster heal",
            "cluster down",
            "leader transfer",
            "upgrade finalize",
            "member add",
            "member promote",
            "member demote",
            "member update",
            "member replace",
            "member remove",
            "drill run node-down",
            "drill run site-down",
            "drill run site-silent",
            "drill run partition",
            "drill run province-cut-off",
            "drill run leader-transfer",
            "drill run rolling-restart",
            "drill run slow-disk",
            "drill run disk-stall",
            "drill run disk-full",
            "drill run restore",
            "backup create",
            "backup restore",
            "backup prune",
            "backup rekey",
            "job run",
            "key rotate",
            "drill all",
            "drill due",
            "drill recover",
            "demo",
            "pki init",
            "pki add",
            "pki issue",
            "pki renew",
            "pki revoke",
            "pki document-key",
        ] {
            let line = grammar
                .lines()
                .find(|line| line.starts_with(&format!("banyan {write} ")))
                .unwrap();
            assert!(line.contains(" --dry-run"), "{write}");
        }
    }

    #[test]
    fn options_may_stand_before_and_after_the_command() {
        for arguments in [
            ["banyan", "--as", "centre@central", "person", "get", "-"],
            ["banyan", "person", "get", "-", "--as", "centre@central"],
        ] {
            let cli = Cli::try_parse_from(arguments).unwrap();
            assert_eq!(cli.global.principal.as_deref(), Some("centre@central"));
        }
    }

    #[test]
    fn arguments_that_exclude_each_other_are_refused() {
        for wrong in [
            &["banyan", "person", "get"][..],
            &["banyan", "person", "get", "-", "--cmnd", "1"],
            &["banyan", "person", "find", "--pin", "-", "--cmnd", "1"],
            &["banyan", "birth", "register", "--file", "f", "--name", "n"],
            &["banyan", "birth", "register", "--slip", "f"],
            &["banyan", "outbox", "retry"],
            &["banyan", "outbox", "retry", "--all", "--not-duplicate"],
            &["banyan", "outbox", "show", "Q-123"],
            &["banyan", "synth", "--dirt", "1.5"],
            &["banyan", "import", "f", "--batch", "0"],
        ] {
            assert!(Cli::try_parse_from(wrong).is_err(), "{wrong:?}");
        }
    }
}
