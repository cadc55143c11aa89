//! `banyan biometric review`, `clear`, `confirm` and `resolve`.

use banyan_issuance::requests;
use banyan_wire::json::biometrics::{Review, ReviewPage};
use banyan_wire::v1::{self, CardStep};
use clap::{Args, value_parser};

use crate::cards::steps::Entry;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{table, text_of};
use crate::shell::read::Read;
use crate::shell::session::{Session, Usual};
use crate::shell::{as_of, input, write};

#[derive(Debug, Args)]
pub(crate) struct Show {
    /// PIN of an applicant, or - to read it from standard input. Each candidate shown is a logged
    /// access [default: list the queue]
    #[arg(value_name = "PIN")]
    pin: Option<String>,
    /// Continue a listing after this card file
    #[arg(long, value_name = "NUMBER")]
    after_file: Option<u64>,
    #[command(flatten)]
    read: Read,
}

#[derive(Debug, Args)]
pub(crate) struct Decide {
    /// The card file, as shown by `biometric review`
    #[arg(long, value_name = "NUMBER", value_parser = value_parser!(u64).range(1..))]
    file: u64,
    /// The version that you reviewed, so that a newer finding is not decided unseen
    #[arg(long, value_name = "NUMBER", value_parser = value_parser!(u32).range(1..))]
    expected_version: u32,
    /// Reason, kept in the file's history and shown only to the centre
    #[arg(long, value_name = "TEXT")]
    reason: String,
    #[command(flatten)]
    entry: Entry,
}

pub(super) async fn decide(
    global: &Global,
    arguments: &Decide,
    step: CardStep,
) -> Result<Exit, Failure> {
    let entry = &arguments.entry;
    let step = v1::CardCommand {
        card: arguments.file,
        expected_version: arguments.expected_version,
        reason: arguments.reason.clone(),
        ..requests::step(&input::pin(&entry.pin)?, step)
    };
    write::submit(global, &entry.write, entry.command(step)?).await
}

pub(super) async fn show(global: &Global, arguments: &Show) -> Result<Exit, Failure> {
    let request = v1::ListBiometricReviewsRequest {
        pin: arguments
            .pin
            .as_deref()
            .map(input::pin)
            .transpose()?
            .unwrap_or_default(),
        after: arguments.after_file.unwrap_or_default(),
        consistency: Some(arguments.read.consistency()?),
        purpose: arguments.read.here.purpose.clone(),
        ..Default::default()
    };
    let session = Session::open(global, Usual::Nobody)?;
    let found = session
        .client
        .list_biometric_reviews(session.node.as_deref(), request)
        .await?
        .answer;
    let page = ReviewPage::of(&found);
    global.output().answer(&page, || {
        let mut parts = match (&page.reviews[..], &arguments.pin) {
            ([], None) => vec!["No card file needs a review.".to_owned()],
            ([], Some(_)) => vec!["No findings are recorded for this PIN.".to_owned()],
            (reviews, None) => vec![queue(reviews)],
            (reviews, Some(_)) => reviews.iter().map(describe).collect(),
        };
        parts.extend(
            page.next_after
                .map(|file| format!("There are more: add --after-file {file}")),
        );
        parts.push(as_of::sentence(found.as_of.as_ref()));
        parts.join("\n")
    });
    Ok(Exit::Done)
}

fn queue(reviews: &[Review]) -> String {
    let mut rows = table(["file", "state", "PIN", "office", "due", "findings"]);
    for Review { card, findings } in reviews {
        let mut kinds = Vec::from_iter(findings.iter().map(|it| &*it.kind));
        kinds.dedup();
        rows.add_row([
            &card.card.to_string(),
            &card.state,
            &card.pin,
            &card.office,
            &card.due.clone().unwrap_or_default(),
            &kinds.join(", "),
        ]);
    }
    text_of(&rows)
}

fn describe(Review { card, findings }: &Review) -> String {
    let mut rows = table(["finding", "round", "decision", "score", "compared with"]);
    for it in findings {
        let mut row = vec![
            it.kind.clone(),
            it.round.to_string(),
            it.decision.as_deref().unwrap_or("open").to_owned(),
        ];
        if let Some(other) = &it.other {
            let deceased = if other.deceased {
                " (dead or missing)"
            } else {
                ""
            };
            row.push(format!("{:.1}", other.score));
            row.push(format!(
                "{}{deceased}, file {} ({}), round {}",
                other.pin, other.card, other.state, other.round
            ));
        }
        rows.add_row(row);
    }
    let advice = if card.stop_confirmed.is_some() && card.stopped_by == Some(card.card) {
        "This file stops the person's others. Correct the records, or use `biometric resolve`.\n"
    } else {
        ""
    };
    format!(
        "Card file {}, version {}, {}\n{}\n{advice}",
        card.card,
        card.version,
        card.state,
        text_of(&rows)
    )
}
