//! `banyan import --referrals`: the rows that offices have referred to the centre, and the
//! decisions on them.

use banyan_client::{CallError, Submission, SubmitOptions, new_key};
use banyan_domain::Reason;
use banyan_domain::person::referral_prefix;
use banyan_wire::json::full_name;
use banyan_wire::referrals::{Referral, State};
use banyan_wire::v1;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use super::Import;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{table, text_of};
use crate::shell::session::{Session, Usual};

#[derive(Debug, Args)]
#[group(id = "referral", multiple = false,
    conflicts_with_all = ["file", "list", "undo", "update", "offline", "template", "approve", "withdraw"])]
pub(super) struct Flags {
    /// Instead of importing, list the rows that were referred to the centre, and its decisions
    #[arg(long)]
    referrals: bool,
    /// As the centre, register a referred row; an area's code stands for all its waiting rows
    #[arg(long, value_name = "ID")]
    confirm_referral: Option<String>,
    /// As the centre, decline a referred row, or all waiting rows of an area
    #[arg(long, value_name = "ID", requires = "reason")]
    decline_referral: Option<String>,
    /// Take back a waiting or declined row, or all such rows of your area
    #[arg(long, value_name = "ID")]
    withdraw_referral: Option<String>,
}

impl Flags {
    pub(super) fn is_given(&self) -> bool {
        self.referrals || self.target().is_some()
    }

    fn target(&self) -> Option<&str> {
        (self.confirm_referral.as_deref())
            .or(self.decline_referral.as_deref())
            .or(self.withdraw_referral.as_deref())
    }
}

/// With `--referrals`, or a decision on referrals.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    dry_run: bool,
    referrals: Vec<ReferredRow>,
}

#[derive(Serialize, JsonSchema)]
struct ReferredRow {
    id: String,
    form_number: String,
    name: String,
    birth_date: String,
    /// The row's, or the one that the person got. Empty if there is none.
    pin: String,
    /// `waiting`, `confirmed`, `declined` or `withdrawn`.
    state: &'static str,
    /// Why the centre declined the row.
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
    /// Why this run could not decide on the row.
    #[serde(skip_serializing_if = "Option::is_none")]
    refusal: Option<String>,
}

impl ReferredRow {
    fn of(referral: Referral, refusal: Option<String>) -> Self {
        let form_number = referral.form_number().to_owned();
        let Referral {
            id, state, form, ..
        } = referral;
        let (state, pin, reason) = match state {
            State::Waiting => ("waiting", None, None),
            State::Confirmed { pin, .. } => ("confirmed", Some(pin), None),
            State::Declined { reason } => ("declined", None, Some(reason)),
            State::Withdrawn => ("withdrawn", None, None),
        };
        let data = form.data.as_ref();
        let born = data.and_then(|it| it.birth_date).unwrap_or_default();
        let name = data.and_then(|it| it.name.as_ref());
        Self {
            id,
            form_number,
            name: name.map(full_name).unwrap_or_default(),
            birth_date: match born.month {
                0 => born.year.to_string(),
                month => format!("{}-{month:02}-{:02}", born.year, born.day),
            },
            pin: pin.unwrap_or_else(|| form.pin.clone()),
            state,
            reason,
            refusal,
        }
    }
}

pub(super) async fn run(global: &Global, import: &Import) -> Result<Exit, Failure> {
    let flags = &import.referral;
    if let Some(reason) = &import.reason {
        Reason::new(reason).map_err(|fault| Failure::usage(format!("--reason {fault}")))?;
    }
    let session = Session::open(global, Usual::Nobody)?;
    let mut found = list(&session, flags.target()).await?;
    if flags.target().is_some() {
        found.retain(|it| match it.state {
            State::Waiting => true,
            State::Declined { .. } => flags.withdraw_referral.is_some(),
            State::Confirmed { .. } | State::Withdrawn => false,
        });
        if found.is_empty() {
            let text = "no open referral that you may list has this id or area";
            return Err(Failure::new(Exit::NotFound, text));
        }
    }
    let mut referrals = Vec::new();
    for mut referral in found {
        let mut refusal = None;
        if flags.target().is_some() {
            match decide(&session, import, &referral).await? {
                Ok(state) => referral.state = state,
                Err(message) => refusal = Some(message),
            }
        }
        referrals.push(ReferredRow::of(referral, refusal));
    }
    let dry_run = import.dry_run;
    let shape = Shape { dry_run, referrals };
    global.output().answer(&shape, || text(&shape));
    Ok(
        match shape.referrals.iter().any(|it| it.refusal.is_some()) {
            true => Exit::Partial,
            false => Exit::Done,
        },
    )
}

/// The caller's referrals: all, those of an area, or the one with an id.
pub(super) async fn list(
    session: &Session,
    target: Option<&str>,
) -> Result<Vec<Referral>, Failure> {
    let mut request = v1::ListDraftsRequest {
        kind: v1::DraftKind::Referral.into(),
        consistency: Some(v1::Consistency {
            level: Some(v1::consistency::Level::Linearizable(v1::Linearizable {})),
            forward: false,
        }),
        ..Default::default()
    };
    match target {
        Some(id) if id.contains('-') => id.clone_into(&mut request.id),
        Some(area) => request.cursor = referral_prefix(area),
        None => {}
    }
    let (prefix, mut found) = (request.cursor.clone(), Vec::new());
    loop {
        let node = session.node.as_deref();
        let page = session
            .client
            .list_drafts(node, request.clone())
            .await?
            .answer;
        let drafts = page.drafts.iter().filter(|it| it.id.starts_with(&prefix));
        found.extend(drafts.filter_map(Referral::of));
        if page.cursor.is_empty() || !page.cursor.starts_with(&prefix) {
            return Ok(found);
        }
        request.cursor = page.cursor;
    }
}

/// Returns a row's new state, or why it was refused. Rows are sent one at a time, because those of
/// one batch are not compared with each other, and two referrals may be of one person.
async fn decide(
    session: &Session,
    import: &Import,
    referral: &Referral,
) -> Result<Result<State, String>, Failure> {
    let state = if import.referral.confirm_referral.is_some() {
        match submit(session, import, referral.row(import.distinct)).await? {
            Ok(accepted) => State::Confirmed {
                person_id: accepted.person_id,
                pin: accepted.pin,
            },
            Err(message) => return Ok(Err(message)),
        }
    } else if import.referral.decline_referral.is_some() {
        let reason = import.reason.clone().unwrap_or_default();
        State::Declined { reason }
    } else {
        State::Withdrawn
    };
    let save = referral.saved_as(state.clone(), import.office.clone());
    Ok(submit(session, import, save).await?.map(|_| state))
}

async fn submit(
    session: &Session,
    import: &Import,
    command: v1::Command,
) -> Result<Result<v1::Accepted, String>, Failure> {
    let options = SubmitOptions {
        dry_run: import.dry_run,
        first: session.node.clone(),
        deadline: None,
    };
    let stopped = |error: CallError| {
        Failure::from(error)
            .with_advice("Run the same command again: what is done is not repeated.")
    };
    let key = new_key();
    let sent = (session.client)
        .submit_batch_with(vec![Submission { key, command }], &options)
        .await;
    let answer = sent.map_err(stopped)?.answers.into_iter().next();
    match answer
        .transpose()
        .map(|it| it.and_then(|outcome| outcome.result))
    {
        Ok(Some(v1::outcome::Result::Accepted(accepted))) => Ok(Ok(accepted)),
        Ok(Some(v1::outcome::Result::Rejected(rejected))) => Ok(Err(rejected.message)),
        Ok(None) => Err(Failure::new(Exit::Fault, "the response had no outcome")),
        Err(CallError::Refused { detail, .. }) => Ok(Err(detail.message)),
        Err(error) => Err(stopped(error)),
    }
}

fn text(shape: &Shape) -> String {
    let mut rows = table(["id", "form", "name", "born", "PIN", "state", "reason"]);
    for it in &shape.referrals {
        let reason = it.refusal.as_deref().or(it.reason.as_deref());
        rows.add_row([
            it.id.as_str(),
            &it.form_number,
            &it.name,
            &it.birth_date,
            &it.pin,
            it.state,
            reason.unwrap_or_default(),
        ]);
    }
    text_of(&rows)
        + if shape.dry_run {
            "\nNothing was changed."
        } else {
            ""
        }
}
