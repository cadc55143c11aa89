//! What all writes share: the key, the dry run, the outcome, and how to go on when the outcome is unknown.

use banyan_client::{CallError, SubmitOptions, new_key};
use banyan_domain::{CalendarDate, IdempotencyKey};
use banyan_wire::person::date_to_wire;
use banyan_wire::v1;
use clap::Args;
use uuid::Uuid;

use super::paper::{Form, Paper};
use crate::person::record;
use crate::sharing::directory::waiting_lines;
use crate::shell::exit::Exit;
use crate::shell::failure::{Failure, Fault};
use crate::shell::global::Global;
use crate::shell::input::Faults;
use crate::shell::moment;
use crate::shell::session::{Session, Usual};
use crate::units::names;
use banyan_wire::json::{Accepted, cards};

/// Arguments of every write of a person.
#[derive(Debug, Args)]
pub(crate) struct Write {
    /// Check the command and list its effects, without writing or assigning a PIN
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Idempotency key (UUID) of an earlier attempt, to get its outcome [default: a new
    /// key]
    #[arg(long, value_name = "UUID", value_parser = read_key)]
    pub(crate) key: Option<IdempotencyKey>,
}

impl Write {
    /// Whether an earlier try is asked for again.
    pub(crate) fn is_retry(&self) -> bool {
        self.key.is_some()
    }

    /// The day on which the write is, or was first, made: an earlier try has to be repeated as it was.
    pub(crate) fn day(&self) -> Option<v1::Date> {
        let made = |key: IdempotencyKey| CalendarDate::in_viet_nam(key.made());
        self.key
            .filter(IdempotencyKey::is_dated)
            .map_or_else(moment::today, |key| Some(date_to_wire(made(key))))
    }
}

/// Arguments of every write that rests on a document.
#[derive(Debug, Args)]
pub(crate) struct Filing {
    #[command(flatten)]
    pub(crate) paper: Paper,
    #[command(flatten)]
    pub(crate) write: Write,
}

impl Filing {
    /// Sends what the document says. `faults` are those of the arguments that were read before.
    pub(crate) async fn send(
        &self,
        global: &Global,
        form: Form,
        kind: v1::command::Kind,
        mut faults: Faults,
    ) -> Result<Exit, Failure> {
        let command = self.paper.carries(form, kind, &mut faults);
        check(&command, faults.0)?;
        submit(global, &self.write, command).await
    }
}

/// Checks a command here, sends it, and tells what became of it.
pub(crate) async fn submit(
    global: &Global,
    write: &Write,
    command: v1::Command,
) -> Result<Exit, Failure> {
    let (session, key, outcome) = decide(global, write, command).await?;
    report(global, &session, write, &key, &outcome).await
}

/// Checks and sends a command, without printing its outcome.
pub(crate) async fn decide(
    global: &Global,
    write: &Write,
    mut command: v1::Command,
) -> Result<(Session, IdempotencyKey, v1::Outcome), Failure> {
    check(&command, Vec::new())?;
    let session = Session::open(global, Usual::Nobody)?;
    names::complete(&session, write.day(), &mut command).await?;
    let key = write.key.unwrap_or_else(new_key);
    let options = SubmitOptions {
        dry_run: write.dry_run,
        first: session.node.clone(),
        deadline: None,
    };
    let submitted = session
        .client
        .submit_with(key, command, &options)
        .await
        .map_err(|error| explain(error, &key))?;
    Ok((session, key, submitted.outcome))
}

/// The faults that the registry would find, together with those already found in the arguments, as one failure.
pub(crate) fn check(command: &v1::Command, mut found: Vec<Fault>) -> Result<(), Failure> {
    if let Err(faults) = banyan_wire::command::command_from_wire(command) {
        // The registry fills in the office code from the directory.
        let is_left_out = |field: &str| field == "office" && command.office.is_empty();
        for fault in faults.into_iter().filter(|it| !is_left_out(&it.field)) {
            // An argument that could not be read leaves its field empty; its own fault says more.
            if !found
                .iter()
                .any(|known| concerns(&known.field, &fault.field))
            {
                found.push(Fault {
                    field: fault.field,
                    message: fault.reason.to_string(),
                });
            }
        }
    }
    if found.is_empty() {
        Ok(())
    } else {
        Err(Failure::invalid("the request has invalid fields", found))
    }
}

/// Whether an argument (`--birth-date`) fills a field of the command (`register_birth.birth_date.month`).
fn concerns(argument: &str, field: &str) -> bool {
    let argument = argument.trim_start_matches('-').replace('-', "_");
    // One that is given several times fills a list: `--member` fills `members[0]`.
    let listed = |part: &str| {
        let list = part.split_once('[').map(|(list, _)| list);
        list.and_then(|list| list.strip_suffix('s')) == Some(&argument)
    };
    field
        .split('.')
        .any(|part| part == argument || listed(part))
}

/// An unknown outcome ends with the command that settles it. What was typed is not repeated: it holds personal data, and
/// standard error is kept in logs.
pub(crate) fn explain(error: CallError, key: &IdempotencyKey) -> Failure {
    let unknown = error.outcome_is_unknown();
    let failure = Failure::from(error);
    if unknown {
        to_settle(failure, key)
    } else {
        failure
    }
}

/// Adds the command that finds out whether a write took effect.
pub(crate) fn to_settle(failure: Failure, key: &IdempotencyKey) -> Failure {
    failure
        .with_advice("The write may or may not have taken effect. Repeat the command with the --key below to find out; it is never applied twice.")
        .with_next(format!("banyan COMMAND --key {} ...   # the rest as before", uuid_of(key)))
}

/// Reads `--key`: a UUID, as an earlier try has shown it.
pub(crate) fn read_key(text: &str) -> Result<IdempotencyKey, String> {
    let uuid = Uuid::parse_str(text).map_err(|error| error.to_string())?;
    IdempotencyKey::parse_any(uuid.as_bytes()).map_err(|fault| fault.to_string())
}

pub(crate) fn uuid_of(key: &IdempotencyKey) -> String {
    Uuid::from_bytes(*key.as_bytes()).to_string()
}

pub(crate) async fn report(
    global: &Global,
    session: &Session,
    write: &Write,
    key: &IdempotencyKey,
    outcome: &v1::Outcome,
) -> Result<Exit, Failure> {
    let accepted = match &outcome.result {
        Some(v1::outcome::Result::Accepted(accepted)) => accepted,
        Some(v1::outcome::Result::Rejected(rejected)) => return Err(Failure::rejected(rejected)),
        None => {
            return Err(Failure::new(
                Exit::Fault,
                "the node returned an empty outcome",
            ));
        }
    };
    let units = if global.json {
        names::Named::default()
    } else {
        names::Named::of_many(session, record::effects::places_in(accepted)).await
    };
    let shape = Accepted::of(outcome, accepted, uuid_of(key), write.dry_run);
    global
        .output()
        .answer(&shape, || words(write.dry_run, outcome, accepted, &units));
    Ok(Exit::Done)
}

fn words(
    dry_run: bool,
    outcome: &v1::Outcome,
    accepted: &v1::Accepted,
    units: &names::Named,
) -> String {
    let mut text = if dry_run {
        "It would be accepted. Nothing was written.".to_owned()
    } else {
        let first = if outcome.replayed {
            "Accepted by an earlier attempt with this key"
        } else {
            "Accepted"
        };
        let what = match (accepted.reform, accepted.stay) {
            _ if let Some(card) = accepted.card => format!(
                "card file     {}\nstate         {}\nversion       {}",
                card.card,
                cards::state(card.state()),
                card.version
            ),
            (0, 0) if accepted.person_id == 0 => String::new(),
            (0, 0) => {
                let number = match accepted.pin.as_str() {
                    "" => format!("none yet: R{}", accepted.person_id),
                    pin => pin.to_owned(),
                };
                format!("number (PIN)  {number}\nversion       {}", accepted.version)
            }
            (0, _) => {
                let is_late = accepted.late && accepted.version == 1;
                let late = if is_late { ": reported late" } else { "" };
                let stays = crate::residence::guests::stay_numbers(accepted);
                format!("stay          {stays}{late}")
            }
            (reform, _) => format!("reform        {reform}"),
        };
        let at = moment::local(outcome.time_ms);
        format!(
            "{first} at position {}, {at} Viet Nam time.\n{what}",
            outcome.position
        )
    };
    if accepted.pending {
        text.push_str(
            "\nNot in force until another centre officer runs `banyan org officer approve`.",
        );
    }
    text += &waiting_lines(&accepted.waiting);
    if accepted.late && dry_run {
        text.push_str("\nReported late.");
    }
    for finding in &accepted.findings {
        let kept = match finding.code.as_str() {
            "PIN_MISSING" | "PERSON_UNIDENTIFIED" | "RECORD_VOIDED" => "",
            "EVENTS_TO_ASSIGN" => ": check whose the entries since the merge are",
            "REVERSAL_TO_CHECK" => {
                ": later events may have depended on this one; each record to check has a task"
            }
            "TOO_MANY_CANDIDATES" => ": check for a missed duplicate, relative or household",
            "HEAD_NOT_FOUND" => {
                ": enter the head, correct the form with `person correct`, or use `household join`"
            }
            "MERGE_CONFLICT" => ": the two records differ",
            _ => ": kept as written",
        };
        text.push_str(&format!(
            "\nfinding       {} in {}{kept}",
            finding.code, finding.field
        ));
    }
    if !accepted.candidates.is_empty() {
        text += &format!(
            "\n\nThis may be the same person as:\n{}",
            record::list(&accepted.candidates)
        );
    }
    text + &record::effects::text(accepted, units)
}

#[cfg(test)]
mod tests {
    use banyan_client::Stats;
    use banyan_domain::Timestamp;

    use super::*;

    #[test]
    fn an_unknown_outcome_ends_with_the_command_and_its_key_and_no_typed_value() {
        let key = IdempotencyKey::new(Timestamp(0x0101_0101_0101), [1; 10]);
        let error = CallError::OutcomeUnknown {
            key,
            reason: String::from("no answer within 5000 ms"),
            stats: Stats::default(),
        };
        let failure = explain(error, &key);
        assert_eq!(failure.exit, Exit::OutcomeUnknown);
        let line = [
            "banyan",
            "--as",
            "centre@central",
            "death",
            "register",
            "040075930002",
        ];
        let matches = <crate::Cli as clap::CommandFactory>::command()
            .ignore_errors(true)
            .get_matches_from(line);
        let failure = failure.after(&crate::shell::next::Typed::of(&matches));
        let shown = "banyan death register --key 01010101-0101-7101-8101-010101010101 ...   # the rest as before";
        assert_eq!(failure.next, [shown]);
    }

    #[test]
    fn a_fault_of_an_argument_hides_the_empty_field_behind_it() {
        assert!(concerns("--birth-date", "register_birth.birth_date"));
        assert!(concerns("--birth-date", "birth_date.month"));
        assert!(!concerns("--birth-date", "document.issued"));
        assert!(concerns("--member", "members[0].relation"));
    }
}
