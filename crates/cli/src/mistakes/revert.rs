//! `banyan person revert`: takes back an event that was entered in error, or corrects its date.

use banyan_domain::law::policy::Denial;
use banyan_domain::{CommandName, Reversal, RevertRule};
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, Cause, DocumentKind, LegalBasis, command::Kind};
use clap::Args;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::input::{Faults, whose};
use crate::shell::output::note;
use crate::shell::paper::{BY_COURT, Form, civil};
use crate::shell::session::{Session, Usual};
use crate::shell::write::{self, Filing};

const PART: &str = "banyan duplicate part --help";

#[derive(Debug, Args)]
pub(crate) struct Revert {
    /// Personal identification number, also of a voided record; `-` reads it from standard input
    #[arg(value_name = "PIN")]
    pin: String,
    /// The version that the event made, as `person history` shows it
    #[arg(value_name = "VERSION", value_parser = clap::value_parser!(u32).range(1..))]
    event: u32,
    /// Brief reason, stored in the record's history
    #[arg(long, value_name = "WORDS")]
    reason: String,
    /// Keep the event, and give it this date
    #[arg(long, value_name = "DATE")]
    date: Option<String>,
    /// Ask another officer to decide, who repeats the command without this flag
    #[arg(long)]
    request: bool,
    /// Withdraw or decline the request
    #[arg(long, conflicts_with = "request")]
    withdraw: bool,
    /// The source document is a court decision instead of an authority's decision or, for a
    /// marriage, parentage or adoption, a civil-status extract
    #[arg(long)]
    by_court: bool,
    /// The source document is the birth certificate, as taking back a corrected parent needs
    #[arg(long, conflicts_with = "by_court")]
    by_certificate: bool,
    #[command(flatten)]
    filing: Filing,
}

impl Revert {
    pub(crate) async fn run(self, global: &Global) -> Result<Exit, Failure> {
        let (pin, mut faults) = (whose(&self.pin)?, Faults::default());
        let date = self.date.as_ref().and_then(|it| faults.date("--date", it));
        faults.check()?;
        let versions = self.read_history(global, &pin).await?;
        let source = versions.first().and_then(|it| it.provenance.as_ref());
        let event = CommandName::ALL
            .iter()
            .copied()
            .find(|it| source.is_some_and(|source| it.label() == source.command));
        let form = match (self.request || self.withdraw, self.by_court) {
            (_, true) => BY_COURT,
            _ if self.by_certificate => (LegalBasis::Correction, DocumentKind::BirthCertificate),
            (true, _) => (LegalBasis::Correction, DocumentKind::UpdateForm),
            _ => usual_form(event),
        };
        let revert = Box::new(v1::RevertEvent {
            pin,
            version: self.event,
            date,
            reason: self.reason,
        });
        let kind = match (self.request, self.withdraw) {
            (true, _) => Kind::RequestRevert(revert),
            (_, true) => Kind::WithdrawRevert(revert),
            _ => Kind::RevertEvent(revert),
        };
        let (Filing { paper, write }, mut faults) = (self.filing, Faults::default());
        let command = paper.carries(form, kind, &mut faults);
        write::check(&command, faults.0)?;
        let (session, key, outcome) = write::decide(global, &write, command).await?;
        if let Some(v1::outcome::Result::Rejected(rejected)) = &outcome.result {
            let annuls_death = event == Some(CommandName::RecordDeath) && date.is_none();
            let decides = !(self.request || self.withdraw);
            let is_final = Cause::of("revert", &RevertRule::NotReversible).reason;
            if event == Some(CommandName::MergeRecords)
                && rejected.causes.iter().any(|it| it.reason == is_final)
            {
                return Err(Failure {
                    next: vec![PART.to_owned()],
                    ..Failure::rejected(rejected)
                });
            }
            let requestable = event.filter(|it| decides && takes_requests(*it));
            return Err(dependent(rejected, &versions, annuls_death)
                .unwrap_or_else(|| explain(rejected, requestable)));
        }
        let exit = write::report(global, &session, &write, &key, &outcome).await?;
        if self.request && !write.dry_run && !global.json {
            note("Nothing changes until another officer repeats this without --request.");
        }
        Ok(exit)
    }

    /// Returns the event's version and the later ones, as far as the caller may read them.
    async fn read_history(
        &self,
        global: &Global,
        pin: &str,
    ) -> Result<Vec<v1::PersonVersion>, Failure> {
        let level = Some(v1::consistency::Level::Linearizable(v1::Linearizable {}));
        let request = v1::GetHistoryRequest {
            pin: pin.to_owned(),
            purpose: "reversal of an event".to_owned(),
            after_version: self.event - 1,
            consistency: Some(v1::Consistency {
                level,
                forward: false,
            }),
            ..Default::default()
        };
        let session = Session::open(global, Usual::Nobody)?;
        let history = session
            .client
            .get_history(session.node.as_deref(), request)
            .await?;
        Ok(history.answer.versions)
    }
}

/// Returns the refusal for a later entry, with the history in which to find it.
fn dependent(
    rejected: &v1::Rejected,
    versions: &[v1::PersonVersion],
    annuls_death: bool,
) -> Option<Failure> {
    let [rule, entry] = &rejected.causes[..] else {
        return None;
    };
    let is_dependent = [RevertRule::HasDependent, RevertRule::HasFinalDependent]
        .iter()
        .any(|it| rule.reason == Cause::of("revert", it).reason);
    let person: u64 = entry
        .arguments
        .first()
        .filter(|_| is_dependent)?
        .parse()
        .ok()?;
    let newest = versions.last()?;
    // A report of duplicates makes nobody a relative.
    let mut links = newest
        .links
        .iter()
        .filter(|it| it.tie() != v1::Tie::MayBeSame);
    let whose = match links.rfind(|it| it.person_id == person) {
        _ if newest.person_id == person => "this person".to_owned(),
        Some(link)
            if link
                .ended
                .iter()
                .any(|it| it.how() == v1::LinkEnding::Moved) =>
        {
            "a relative whose record was merged or parted".to_owned()
        }
        Some(link) => format!(
            "the relative whom `person get` shows as \"{}\"",
            crate::person::record::linked(link).0
        ),
        None => "another member of the present or former household".to_owned(),
    };
    let mut advice = format!("The later entry is in the history of {whose}.");
    if newest.person_id != person {
        advice += " Look it up by their PIN; a record number finds only a person without one.";
    }
    let mut next = vec!["banyan person history PIN".to_owned()];
    if entry.arguments.get(2).map(String::as_str) == Some(CommandName::MergeRecords.label()) {
        advice += " Part the records, take the event back, and merge them again.";
        next.push(PART.to_owned());
    }
    if annuls_death {
        advice += " If it is right and the person lives, `death annul` lets it stand.";
        next.push("banyan death annul --help".to_owned());
    }
    Some(Failure {
        next,
        ..Failure::rejected(rejected).with_advice(&advice)
    })
}

/// Whether an officer can ask another one to take the event back.
fn takes_requests(event: CommandName) -> bool {
    matches!(
        event.metadata().reversal,
        Reversal::Revert(_) | Reversal::RevertByTwo(_) | Reversal::By(CommandName::VoidRecord)
    )
}

fn usual_form(event: Option<CommandName>) -> Form {
    match event.map(|it| it.metadata().reversal) {
        Some(Reversal::Revert(annulment))
            if !banyan_domain::DocumentKind::AuthorityDecision.carries(annulment) =>
        {
            civil(DocumentKind::CivilStatusExtract)
        }
        _ => (LegalBasis::Correction, DocumentKind::AuthorityDecision),
    }
}

/// Returns a refusal with the step that gets past it.
fn explain(rejected: &v1::Rejected, event: Option<CommandName>) -> Failure {
    let failure = Failure::rejected(rejected);
    let has = |cause: Cause| rejected.causes.iter().any(|it| it.reason == cause.reason);
    let needs_another = has(Cause::of("revert", &RevertRule::NeedsRequest))
        || has(Cause::of("void", &banyan_domain::VoidRule::NotRequested)) && event.is_some()
        || failure.exit == Exit::Denied
            && event.is_some()
            && !has(Cause::of("denial", &Denial::OwnAffair));
    let (advice, next) = if has(Cause::of("revert", &RevertRule::AlreadyRequested)) {
        (
            "The open request awaits another officer, who repeats it without --request. To replace it, first use --withdraw.",
            "banyan person history PIN",
        )
    } else if has(Cause::of("revert", &RevertRule::Merged)) {
        (
            "`person get` shows the kept record's PIN. After a parting, each PIN has its own history again.",
            PART,
        )
    } else if needs_another {
        (
            "Another officer must decide. Ask with --request, unless a request is already open.",
            "banyan COMMAND --request ...   # the rest as before",
        )
    } else if rejected.name == Code::DocumentInsufficient.name() {
        (
            "This event needs a court's decision.",
            "banyan COMMAND --by-court ...   # the rest as before",
        )
    } else {
        return failure;
    };
    Failure {
        next: vec![next.to_owned()],
        ..failure.with_advice(advice)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dismissed_duplicate_is_not_called_a_relative() {
        let entry = Cause {
            arguments: vec!["2".to_owned()],
            ..Default::default()
        };
        let rejected = v1::Rejected {
            causes: vec![Cause::of("revert", &RevertRule::HasDependent), entry],
            ..Default::default()
        };
        let link = v1::Link {
            tie: v1::Tie::MayBeSame.into(),
            person_id: 2,
            ..Default::default()
        };
        let version = v1::PersonVersion {
            person_id: 1,
            links: vec![link],
            ..Default::default()
        };
        let failure = format!("{:?}", dependent(&rejected, &[version], false).unwrap());
        assert!(failure.contains("another member"), "{failure}");
        assert!(failure.contains("by their PIN"), "{failure}");
    }
}
