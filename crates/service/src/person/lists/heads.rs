//! Holds back the new members of a head on whose row an officer must decide.
//!
//! The head may turn out to have a record already, and nothing would then join the members to it.

use banyan_domain::person::{RowDoubt, RowKey};
use banyan_domain::{RegisterPerson, ViewFault};
use banyan_wire::doubt_to_wire;
use banyan_wire::v1::batch_answer::Answer;
use banyan_wire::v1::{self, outcome};

use super::plan::Planner;
use super::{Open, Planned, Run};

/// The row of a head, with its position in the batch.
pub(super) struct Head {
    at: usize,
    form: RegisterPerson,
}

impl Head {
    pub(super) fn of(row: &Open) -> Option<Self> {
        let form = row.sent.command.registration()?;
        (row.terms.update.is_none() && form.is_of_head()).then(|| Self {
            at: row.at,
            form: form.clone(),
        })
    }
}

/// The answer to a row on which an officer must decide.
pub(super) fn in_doubt(refusal: v1::Rejected) -> Answer {
    Answer::Outcome(v1::Outcome {
        result: Some(outcome::Result::Rejected(refusal)),
        row: Some(Box::new(v1::RowReport {
            class: v1::RowClass::Ambiguous.into(),
            ..Default::default()
        })),
        ..Default::default()
    })
}

fn is_in_doubt(answer: &Answer) -> bool {
    let Answer::Outcome(outcome) = answer else {
        return false;
    };
    (outcome.row.iter()).any(|it| it.class() == v1::RowClass::Ambiguous)
}

/// Forgets a head's row that is in doubt only because an earlier batch has entered the same head.
pub(super) fn forget_repeated(
    heads: &mut Vec<Head>,
    planner: &mut Planner<'_>,
    row: &Open,
    answer: &Answer,
) -> Result<(), ViewFault> {
    if is_in_doubt(answer)
        && let Some(index) = heads.iter().position(|it| it.at == row.at)
        && planner.repeats_record(&row.sent, &row.terms)?
    {
        heads.remove(index);
    }
    Ok(())
}

impl Run<'_> {
    /// Answers the rows of such members, and removes them from `planned`.
    pub(super) fn hold_members(&mut self, heads: &[Head], planned: &mut Vec<Planned>) {
        let (undecided, decided): (Vec<&Head>, Vec<&Head>) = heads
            .iter()
            .partition(|it| self.answers[it.at].iter().any(is_in_doubt));
        let is_held = |form: &RegisterPerson| {
            let is_named = |head: &&Head| form.names_head(&head.form);
            // A head's second row is in doubt, but the first one stands.
            undecided.iter().any(is_named) && !decided.iter().any(is_named)
        };
        let held = planned.extract_if(.., |it| {
            it.row.terms.update.is_none() && it.row.sent.command.registration().is_some_and(is_held)
        });
        for member in held {
            let refusal = doubt_to_wire(RowDoubt::SimilarHead, RowKey::Content, None);
            self.answers[member.row.at] = Some(in_doubt(refusal));
        }
    }
}
