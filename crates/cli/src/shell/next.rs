//! The command to type next after a refusal, such that it can be typed as it stands.

use std::path::PathBuf;

use banyan_wire::errors::Code;
use clap::ArgMatches;
use clap::parser::ValueSource;

/// Stands for the command that was typed, its noun and its verb.
const TYPED: &str = "COMMAND";

/// Where a line ends that leaves the rest to the reader, `--as` and `--contexts` included.
const AS_BEFORE: &str = "...";

/// Nouns whose commands are given in somebody's name.
const OF_PERSONS: &[&str] = &[
    "org",
    "purpose",
    "application",
    "correction",
    "whoami",
    "card",
    "person",
    "birth",
    "death",
    "marriage",
    "parentage",
    "adoption",
    "guardianship",
    "residence",
    "household",
    "move",
    "stay",
    "absence",
    "duplicate",
    "officer",
    "import",
    "outbox",
];

/// Other nouns that talk to a cluster. Operators are found by themselves.
const OF_CLUSTERS: [&str; 5] = ["leader", "member", "recover", "digest", "verify"];

/// The command that usually comes next after a code. `None`: there is none to type; the tests list these codes with their reasons.
pub(crate) fn after(code: Code) -> Option<&'static str> {
    Some(match code {
        // It says how values are written.
        Code::InvalidFields
        | Code::DateInFuture
        | Code::BirthPlaceUnknown
        | Code::LegalBasisMismatch
        | Code::DocumentMismatch
        | Code::DocumentInsufficient
        | Code::LinkRefused
        | Code::MemberNotFound
        | Code::ItemNotListed => "banyan COMMAND --help",
        Code::ConfirmationRefused => SHOW_RECORD,
        Code::DocumentKeyMissing => "banyan pki document-key --help",
        Code::CardRefused | Code::ImageNotStored => "banyan card get -",
        Code::ImageStoreUnavailable => "banyan explain BNY-0418",
        Code::MatchingOff | Code::MatcherUnavailable => "banyan biometric status",
        Code::NotReleased | Code::DailyLimit | Code::MissLimit => "banyan whoami",
        Code::CursorLost => "banyan explain BNY-0345",
        Code::SubscriptionRefused => "banyan subscription list",
        Code::Suspended => "banyan explain BNY-0213",
        Code::DirectoryRefused => "banyan org list",
        Code::ApprovalRequired => "banyan biometric approve --help",
        Code::NotComparable => "banyan explain BNY-0355",
        Code::CorrectionPending | Code::CorrectionNotOpen => "banyan correction list",
        Code::AttachmentRefused => "banyan attachment list --help",
        Code::ApplicationRefused => "banyan application list",
        Code::ConsentRefused => "banyan explain BNY-0386",
        Code::MoveRefused => "banyan move list",
        Code::NotQueueable => "banyan explain BNY-0123",
        Code::OutboxFull | Code::OutboxItemState | Code::OutboxItemHeld => "banyan outbox list",
        Code::OutboxItemNotFound | Code::OutboxNotEmpty => "banyan outbox list --node NODE",
        Code::VoidRefused => "banyan person void --help",
        Code::RevertRefused => "banyan explain BNY-0375",
        Code::RowNeedsDecision => "banyan explain BNY-0380",
        Code::DraftRefused => "banyan explain BNY-0350",
        Code::CountryNumberTaken => "banyan unit reforms",
        Code::IdempotencyKeyInvalid | Code::IdempotencyKeyReused => {
            "banyan COMMAND ...   # as before, without --key"
        }
        Code::KeyAhead => "date --utc",
        Code::MessageTooLarge => "banyan import FILE --batch 100",
        Code::TokenMalformed | Code::TokenOtherHistory | Code::TokenAhead => {
            "banyan COMMAND ...   # as before, without --token"
        }
        Code::CursorExpired => "banyan COMMAND ...   # as before, from the start",
        Code::ConsistencyNotServed => "banyan person get - --consistency local",
        Code::PinAlreadyRegistered
        | Code::VersionConflict
        | Code::PersonAlreadyDeceased
        | Code::PersonNotDeceased
        | Code::PinNotDue
        | Code::NothingToChange
        | Code::NotLinked
        | Code::HeldByLink
        | Code::NotChangeable
        | Code::DateBeforeBirth
        | Code::NotMergeable
        | Code::OfficerNamed
        | Code::DeathBeforeBirth => SHOW_RECORD,
        Code::CmndAlreadyRegistered => "banyan person get --cmnd NUMBER",
        Code::FormAlreadyRegistered
        | Code::PersonNotFound
        | Code::OtherPersonNotFound
        | Code::QueryIncomplete
        | Code::KeyExpired => {
            "banyan person find --name 'Family Middle Given' --birth-date yyyy-mm-dd"
        }
        Code::PinContradictsRecord => "banyan pin explain -",
        Code::AccessTokenInvalid | Code::IdentityProviderUnavailable => {
            "banyand config show --config FILE"
        }
        Code::IdentityMissing => "openssl x509 -in CERTIFICATE -noout -dates -ext subjectAltName",
        Code::AuthorityMismatch => {
            "openssl x509 -in CERTIFICATE -noout -issuer -ext subjectAltName"
        }
        Code::IdentityOtherCluster => "banyan --contexts FILE ...",
        Code::NotAuthorised | Code::NotAllowedAtDecision => BY_CENTRE,
        Code::OperatorOnly => "banyan --as operator@central ...",
        Code::DeadlineExceeded => "banyan --timeout 120 ...",
        Code::AllotmentSpent | Code::LinksNotCut | Code::DiskNotDisturbed => {
            "banyand config show --config FILE"
        }
        // Who leads, who answers, how far each node is, and of which version.
        Code::CommandMissing
        | Code::MemberUnknown
        | Code::MemberNotVoter
        | Code::MethodUnknown
        | Code::MembershipMismatch
        | Code::SurvivalAtRisk
        | Code::ForwarderNotTrusted
        | Code::NotFormed
        | Code::NotLeader
        | Code::NoLeader
        | Code::NoQuorum
        | Code::ShuttingDown
        | Code::TooStale
        | Code::StateReplaced
        | Code::TransferFailed
        | Code::JournalFull
        | Code::AccessLogUnavailable
        | Code::ClockSkewed
        | Code::DiskLow
        | Code::TimeUnconfirmed
        | Code::MembersNotChanged
        | Code::NodeFault
        | Code::StorageFault
        | Code::DataCorrupt
        | Code::CommandVersionUnknown => "banyan cluster status",
        Code::EncryptionKey => "banyan key status",
        Code::UpgradeBlocked | Code::FeatureNotEnabled => "banyan upgrade status",
        Code::LinksFull => "banyan person history -",
        Code::ReformOutOfOrder => "banyan unit reforms",
        Code::ReformRefused => "banyan unit get UNIT",
        Code::ResidenceRefused | Code::NotResident => "banyan residence get -",
        Code::NotInHousehold => "banyan household register --help",
        Code::BatchSize
        | Code::KeyTwiceInBatch
        | Code::PeerNotVoter
        | Code::PeerIdentityMismatch
        | Code::BucketExhausted
        | Code::OutcomeUnknown
        | Code::Overloaded
        | Code::KeysFull => return None,
    })
}

const SHOW_RECORD: &str = "banyan person get -";

/// Whom most refusals of policy lead to.
const BY_CENTRE: &str = "banyan --as centre@central ...";

fn centre_of(principal: &str) -> Option<&str> {
    principal.strip_prefix("centre@")
}

/// What was typed, as far as the next command has it in common.
#[derive(Debug, Clone, Default)]
pub(crate) struct Typed {
    /// Noun and verb, for instance `birth register`.
    command: String,
    contexts: Option<PathBuf>,
    principal: Option<String>,
    /// The site, if a centre's officer acts, whether typed or from the environment.
    centre: Option<String>,
}

impl Typed {
    /// Reads it from the arguments. What the environment says holds for the next command, too.
    pub(crate) fn of(matches: &ArgMatches) -> Self {
        let mut words = Vec::new();
        let mut innermost = matches;
        while let Some((word, inner)) = innermost.subcommand() {
            words.push(word);
            innermost = inner;
        }
        let typed = |id| innermost.value_source(id) == Some(ValueSource::CommandLine);
        let value = |id| innermost.get_one::<PathBuf>(id).cloned();
        let principal = innermost.try_get_one::<String>("principal").ok().flatten();
        Self {
            centre: principal.and_then(|it| centre_of(it)).map(str::to_owned),
            command: words.join(" "),
            contexts: typed("contexts").then(|| value("contexts")).flatten(),
            principal: principal.filter(|_| typed("principal")).cloned(),
        }
    }

    /// The definition of the command that was typed.
    pub(crate) fn definition<'a>(&self, root: &'a clap::Command) -> Option<&'a clap::Command> {
        let mut words = self.command.split(' ');
        words.try_fold(root, |command, word| command.find_subcommand(word))
    }

    /// The next command with the contexts file and the principal that it needs.
    pub(crate) fn complete(&self, next: &str) -> String {
        let next = match (self.command.split(' ').next(), next) {
            // These commands change the directory, and no person's record.
            (Some(noun @ ("org" | "purpose")), SHOW_RECORD) => format!("banyan {noun} list"),
            _ => next.replace(TYPED, &self.command),
        };
        // At the centre another officer decides.
        if let Some(site) = &self.centre
            && next == BY_CENTRE
        {
            return format!("banyan --as reviewer@{site} ...");
        }
        let Some(words) = next.strip_prefix("banyan ") else {
            return next;
        };
        let noun = words.split(' ').next().unwrap_or_default();
        let of_persons = OF_PERSONS.contains(&noun);
        let of_clusters = OF_CLUSTERS.contains(&noun) || words.starts_with("cluster status");
        let is_whole = [AS_BEFORE, "--help", "--as", "--contexts"];
        if !(of_persons || of_clusters) || is_whole.iter().any(|mark| words.contains(mark)) {
            return next;
        }
        let mut line = String::from("banyan ");
        if let Some(contexts) = &self.contexts {
            line.push_str(&format!(
                "--contexts {} ",
                quoted(&contexts.to_string_lossy())
            ));
        }
        if let Some(principal) = self.principal.as_deref().filter(|_| of_persons) {
            line.push_str(&format!("--as {} ", quoted(principal)));
        }
        line + words
    }
}

/// The command that was typed, for typing it again. Only for commands without personal data in their arguments.
pub(crate) fn same_command() -> String {
    words_of(std::env::args_os().map(|it| it.to_string_lossy().into_owned())).join(" ")
}

fn words_of(arguments: impl Iterator<Item = String>) -> Vec<String> {
    let mut words: Vec<String> = arguments.map(|word| quoted(&word)).collect();
    if let Some(program) = words.first_mut() {
        "banyan".clone_into(program);
    }
    words
}

/// A word as a shell takes it.
fn quoted(word: &str) -> String {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_./:=@,+".contains(&byte);
    if !word.is_empty() && word.bytes().all(plain) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}

#[cfg(test)]
mod tests {
    use clap::error::ErrorKind;
    use clap::{CommandFactory as _, Parser as _};

    use super::*;
    use crate::Cli;

    /// Codes after which there is nothing to type.
    const NOTHING_TO_TYPE: [(Code, &str); 8] = [
        (Code::BatchSize, "this program bounds its batches itself"),
        (
            Code::KeyTwiceInBatch,
            "this program gives each row a key of its own",
        ),
        (Code::PeerNotVoter, "said among nodes only"),
        (Code::PeerIdentityMismatch, "said among nodes only"),
        (Code::BucketExhausted, "the centre is told, by people"),
        (
            Code::Overloaded,
            "waiting helps, and the client has done that",
        ),
        (
            Code::OutcomeUnknown,
            "whoever sent the write adds the command with its key",
        ),
        (Code::KeysFull, "waiting helps, for days"),
    ];

    #[test]
    fn a_code_without_a_next_command_has_its_reason() {
        let without: Vec<Code> = Code::ALL
            .iter()
            .copied()
            .filter(|code| after(*code).is_none())
            .collect();
        let listed = NOTHING_TO_TYPE.map(|(code, _)| code);
        assert_eq!(without, listed);
    }

    #[test]
    fn words_are_quoted_for_a_shell() {
        let arguments = ["/usr/bin/banyan", "import", "Hà Nội.csv", "--as", "it's"];
        let words = words_of(arguments.iter().map(ToString::to_string));
        assert_eq!(
            words.join(" "),
            r"banyan import 'Hà Nội.csv' --as 'it'\''s'"
        );
    }

    /// The words of a line as a shell makes them.
    fn words(line: &str) -> Vec<String> {
        let line = line.split(" # ").next().unwrap();
        let mut words = Vec::new();
        for (nth, part) in line.split('\'').enumerate() {
            if nth % 2 == 1 {
                words.push(part.to_owned());
            } else {
                words.extend(part.split_whitespace().map(str::to_owned));
            }
        }
        words
    }

    fn typed(line: &str) -> Typed {
        Typed::of(&Cli::command().try_get_matches_from(words(line)).unwrap())
    }

    #[test]
    fn every_next_command_fits_the_grammar() {
        let typed = typed("banyan --as a@b --contexts f birth register --name x");
        for code in Code::ALL {
            let next = after(*code).map(|next| typed.complete(next));
            let Some(next) = next.filter(|next| !next.contains(AS_BEFORE)) else {
                continue;
            };
            if !next.starts_with("banyan ") {
                continue;
            }
            if let Err(error) = Cli::try_parse_from(words(&next)) {
                assert_eq!(error.kind(), ErrorKind::DisplayHelp, "{code}: {next}");
            }
        }
    }

    #[test]
    fn a_next_command_has_what_it_needs_of_the_one_before() {
        let typed = typed(
            "banyan death register - --date 2026 --office o --document d --as a@b --contexts 'my file'",
        );
        for (next, complete) in [
            (
                "banyan person get -",
                "banyan --contexts 'my file' --as a@b person get -",
            ),
            (
                "banyan cluster status",
                "banyan --contexts 'my file' cluster status",
            ),
            ("banyan COMMAND --help", "banyan death register --help"),
            ("banyan cluster up", "banyan cluster up"),
            (
                "banyan --as operator@central ...",
                "banyan --as operator@central ...",
            ),
            ("date --utc", "date --utc"),
        ] {
            assert_eq!(typed.complete(next), complete);
        }
        let next = "banyan person get -";
        assert_eq!(Typed::default().complete(next), next);
        let of_directory = self::typed("banyan org list --as a@b");
        assert_eq!(of_directory.complete(next), "banyan --as a@b org list");
        let refused = self::typed(
            "banyan death annul - --expected-version 2 --reason r --office o --document d --as centre@central",
        );
        assert_eq!(
            refused.complete("banyan --as centre@central ..."),
            "banyan --as reviewer@central ..."
        );
        // Idempotency keys belong to a principal, so a retry must keep it.
        let retry = "banyan --as centre@central import forms.csv";
        assert_eq!(refused.complete(retry), retry);
    }
}
