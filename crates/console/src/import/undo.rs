//! The forms that take the steps of undoing an import or an update.

use axum::extract::Path;
use banyan_import::{UndoState as State, UndoStep};
use banyan_wire::errors::Code;
use banyan_wire::referrals::{self, Referral};
use banyan_wire::v1::{self, ErrorDetail, batch_answer::Answer};
use maud::{Html, html};

use super::list::{self, Record};
use crate::counter::OFFICES;
use crate::failure::is_temporary;
use crate::form::{Field, Form, source_fields};
use crate::page::accepted;
use crate::{Failure, Input, Page, Reply, ui};

pub(super) struct Step {
    pub(super) path: &'static str,
    pub(super) title: &'static str,
    pub(super) roles: &'static [&'static str],
    pub(super) from: State,
    lead: &'static str,
    undo: UndoStep,
}

pub(super) static STEPS: [Step; 4] = [
    Step {
        path: "undo",
        title: "import.undo",
        roles: OFFICES,
        from: State::Valid,
        lead: "import.undo_lead",
        undo: UndoStep::Request,
    },
    Step {
        path: "approve",
        title: "import.approve",
        roles: &["centre"],
        from: State::Requested,
        lead: "import.approve_lead",
        undo: UndoStep::Approve,
    },
    Step {
        path: "withdraw",
        title: "import.withdraw",
        roles: OFFICES,
        from: State::Requested,
        lead: "import.withdraw_lead",
        undo: UndoStep::Withdraw,
    },
    Step {
        path: "revert",
        title: "import.revert",
        roles: OFFICES,
        from: State::Corrected,
        lead: "import.revert_lead",
        undo: UndoStep::Revert,
    },
];

/// The records that a step leaves as they are, each with the cause.
type Kept<'a> = Vec<(&'a Record, ErrorDetail)>;

pub(super) async fn form(
    page: Page,
    Path((id, step)): Path<(String, String)>,
    mut input: Input,
) -> Reply {
    let step = STEPS
        .iter()
        .find(|it| it.path == step)
        .ok_or(Failure::NotFound)?;
    page.require(step.roles)?;
    let (mut records, is_large) = list::read(&page, &id).await?;
    let has_final_pins = records.iter().any(|it| it.state == State::PinAssigned);
    records.retain(|it| it.state == step.from);
    let has_work = !records.is_empty()
        || Box::pin(withdraw_referrals(&page, &id, step.undo, true))
            .await?
            .withdrawn
            > 0;
    if is_large || !has_work {
        return Ok(ui::redirect(&super::path(&id)));
    }
    input.suggest("document.kind", v1::DocumentKind::AuthorityDecision as i32);
    let mut fields = vec![Field::text("reason", "field.reason")];
    fields.extend(source_fields(&page, step.undo.command(), &mut input));
    let may_return = page.service().has_reversals();
    let pins = match step.undo {
        UndoStep::Withdraw => None,
        UndoStep::Revert => has_final_pins.then_some("import.pins_final"),
        _ if may_return => Some("import.pins_return"),
        _ => Some("import.pins_stay"),
    };
    let intro = html! {
        p.lead { (page.t(step.lead)) @if let Some(pins) = pins { " " (page.t(pins)) } }
        (list::requests(&records))
    };
    let mut form = Form::new(step.title, fields).intro(intro);
    if step.undo == UndoStep::Approve && !may_return {
        form = form.danger();
    }
    let command = |record: &Record| {
        let void = v1::VoidRecord {
            pin: record.number.clone(),
            reason: input.get("reason").into(),
            import_id: id.clone(),
        };
        v1::Command {
            office: page.office(),
            ..input.command(step.undo.kind(void, record.version))
        }
    };
    let dry_run = Box::pin(async {
        let mut kept = send(&page, &id, step.undo, &records, &command, true).await?;
        let referred = Box::pin(withdraw_referrals(&page, &id, step.undo, true)).await?;
        match !kept.is_empty() && kept.len() == records.len() && referred.withdrawn == 0 {
            true => Err(kept.swap_remove(0).1),
            false => Ok(effects(&page, records.len(), referred, &kept)),
        }
    });
    let form = Box::pin(form.preview(&page, &input, dry_run)).await?;
    form.confirm(&page, &input).await?;
    // The referrals go first, because a step can be repeated only while it has records left.
    let taken = Box::pin(async {
        withdraw_referrals(&page, &id, step.undo, false).await?;
        send(&page, &id, step.undo, &records, &command, false).await
    });
    Ok(match taken.await {
        Ok(_) if records.is_empty() => ui::redirect(super::referrals::PATH),
        Ok(_) => ui::redirect(&super::path(&id)),
        Err(detail) => {
            form.refuse_if(true, "import.interrupted")
                .refused(&page, &input, &detail)
                .await
        }
    })
}

/// What a step does to the rows that the import referred to the centre.
#[derive(Default, Clone, Copy)]
struct Referred {
    withdrawn: u64,
    /// Their records are not the import's, so they stay.
    confirmed: u64,
}

/// Takes the import's open referrals out of the centre's queue.
async fn withdraw_referrals(
    page: &Page,
    id: &str,
    step: UndoStep,
    dry_run: bool,
) -> Result<Referred, ErrorDetail> {
    let mut referred = Referred::default();
    if !matches!(step, UndoStep::Request | UndoStep::Approve) {
        return Ok(referred);
    }
    let mut request = v1::ListDraftsRequest {
        kind: v1::DraftKind::Referral.into(),
        purpose: page.purpose(),
        ..Default::default()
    };
    loop {
        let listed = page.call(request.clone()).await?;
        let rows = Vec::from_iter(listed.drafts.iter().filter_map(Referral::of));
        let is_confirmed = |row: &&Referral| {
            matches!(row.state, referrals::State::Confirmed { .. })
                && row.import.eq_ignore_ascii_case(id)
        };
        referred.confirmed += rows.iter().filter(is_confirmed).count() as u64;
        let commands = Vec::from_iter(
            rows.iter()
                .filter(|row| row.is_undone_with(id))
                .map(|row| row.saved_as(referrals::State::Withdrawn, Some(page.office()))),
        );
        if !commands.is_empty() {
            let refusals = submit(page, "", commands, dry_run).await?;
            referred.withdrawn +=
                refusals.iter().filter(|refusal| refusal.is_none()).count() as u64;
        }
        if listed.cursor.is_empty() {
            return Ok(referred);
        }
        request.cursor = listed.cursor;
    }
}

async fn send<'a>(
    page: &Page,
    id: &str,
    step: UndoStep,
    records: &'a [Record],
    command: &(dyn Fn(&Record) -> v1::Command + Sync),
    dry_run: bool,
) -> Result<Kept<'a>, ErrorDetail> {
    let kept = step
        .take(records, command, |it| submit(page, id, it, dry_run))
        .await?;
    Ok(kept
        .into_iter()
        .map(|(at, it)| (&records[at], it))
        .collect())
}

/// Returns the refusal of each command, if it has one.
async fn submit(
    page: &Page,
    id: &str,
    commands: Vec<v1::Command>,
    dry_run: bool,
) -> Result<Vec<Option<ErrorDetail>>, ErrorDetail> {
    let submission = |command| v1::SubmitRequest {
        idempotency_key: hex::decode(page.new_key()).unwrap_or_default().into(),
        command: Some(command),
        dry_run,
        ..Default::default()
    };
    let request = v1::SubmitBatchRequest {
        submissions: commands.into_iter().map(submission).collect(),
        hint_leader: dry_run,
        import_id: id.to_owned(),
    };
    let answers = match dry_run {
        true => page.serve(request).await?.answers,
        false => page.call(request).await?.answers,
    };
    let (mut refusals, mut token) = (Vec::new(), None);
    for answer in answers {
        let outcome = match answer.answer {
            Some(Answer::Outcome(outcome)) => outcome,
            Some(Answer::Error(detail)) => return Err(detail),
            None => return Err(ErrorDetail::new(Code::OutcomeUnknown, "no answer")),
        };
        token = Some(outcome.token.clone());
        match accepted(outcome) {
            Err(detail) if is_temporary(&detail) => return Err(detail),
            result => refusals.push(result.err()),
        }
    }
    if let Some(token) = token.filter(|_| !dry_run) {
        page.catch_up(token).await;
    }
    Ok(refusals)
}

fn effects(page: &Page, records: usize, referred: Referred, kept: &Kept<'_>) -> Html {
    let rows = html! { @for (it, cause) in kept { tr { td { a href=(it.path) { (it.identity) } } td { (page.error_text(cause)) } } } };
    let heads = ["import.person", "field.reason"].map(|key| page.t(key));
    html! {
        p.notice.warn { strong { (page.tf("import.affected", &[&page.number((records - kept.len()) as u64)])) } }
        @if referred.withdrawn > 0 { p { (page.tf("referral.undone", &[&page.number(referred.withdrawn)])) } }
        @if referred.confirmed > 0 {
            p.notice.warn { (page.tf("referral.stay", &[&page.number(referred.confirmed)])) }
        }
        @if !kept.is_empty() {
            @let title = page.tf("import.kept", &[&page.number(kept.len() as u64)]);
            h2 { (title) }
            (ui::table(&title, &heads, rows))
        }
    }
}
