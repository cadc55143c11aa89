//! The handler that the forms in the job table share.

use axum::extract::Path;
use banyan_domain::CommandName as Name;
use banyan_wire::v1::{Tie, command::Kind};
use maud::{Html, html};

use super::jobs::{Builder, Job, Offers};
pub(crate) use super::saved::saved;
use super::subject::{self, Subject};
use super::{
    OFFICES, households, kinship, moves, newborn, person_form, queued, registration, relatives,
    residence, tenants,
};
use crate::applications::approval;
use crate::drafts::Step;
use crate::form::{Field, Form, source_fields};
use crate::{Failure, Input, Page, Reply, person, ui};

/// A form's own fields, and the command that their values make.
pub(super) type Draft = (Vec<Field>, Kind);

pub(super) async fn form(page: Page, Path(path): Path<String>, mut input: Input) -> Reply {
    page.require(OFFICES)?;
    let job = Job::at(&path).ok_or(Failure::NotFound)?;
    Box::pin(super::referral::require_office(&page, job, &input)).await?;
    let name = job.command;
    super::duplicates::require_comparison(&page, name, &input)?;
    let is_correction = input.checked("queued");
    if input.is_new() && is_correction {
        input = Box::pin(queued::answers(&page, input.get("queued"))).await?;
    }
    let is_approval = approval::is_approval(&input);
    if is_approval {
        Box::pin(begin_approval(&page, job, &mut input)).await?;
    }
    if input.is_new() && input.checked("person") && matches!(job.builder, Builder::Typed(_)) {
        Box::pin(suggest_from_record(&page, job, &mut input)).await?;
    }
    let offered = Box::pin(suggest_residence(&page, name, is_correction, &mut input)).await?;
    input.suggest("document.kind", job.document.code());
    Box::pin(relatives::look_up(
        &page,
        &mut input,
        name == Name::RegisterBirth,
    ))
    .await?;
    let note = match (name, job.builder) {
        (
            Name::RegisterHousehold | Name::JoinHousehold | Name::RegisterStay,
            Builder::Typed(draft),
        ) => Box::pin(households::prepare(&page, &mut input, draft)).await?,
        (Name::RegisterBirth, _) => {
            let household = Box::pin(newborn::look_up(&page, &mut input)).await?;
            let warnings = Box::pin(registration::complete_birth(&page, &mut input)).await;
            html! { (person_form::name_warnings(&page, &input)) (warnings) (household) }
        }
        _ => person_form::name_warnings(&page, &input),
    };
    let mut intro = Box::pin(introduce(&page, job, is_correction, &mut input)).await?;
    let (mut fields, kind) = match job.builder {
        Builder::Typed(draft) => draft(&page, &mut input),
        Builder::OnRecord(draft) if super::short_stays::is_of_visitor(name, &input) => {
            draft(&page, &mut input, &Subject::default())
        }
        Builder::OnRecord(draft) => {
            let subject = Box::pin(Subject::read(&page, job, &mut input)).await?;
            intro = html! { (intro) (subject.summary(&page)) };
            let (mut fields, kind) = draft(&page, &mut input, &subject);
            fields.extend(["person", "pin", "expected_version"].map(Field::hidden));
            (fields, kind)
        }
    };
    fields.extend(offered.into_iter().chain(approval::field(&input)));
    fields.extend(source_fields(&page, name, &mut input));
    let guests = Box::pin(super::short_stays::review(&page, &input, &kind)).await;
    let note = html! { (guests) (note) };
    let title = job.title(&page);
    let form = Form::new(&title, fields).intro(intro).review_note(note);
    let is_request = matches!(kind, Kind::RequestMove(_));
    let may_queue = name.is_queueable() && !is_request && !is_approval && page.can_queue();
    let form = form.queueable(may_queue.then_some(name));
    let outcome = form
        .run(&page, &input, approval::command(&input, kind))
        .await;
    if name == Name::RegisterBirth && outcome.is_err() && page.visit.step() == Some(Step::Saved) {
        newborn::keep_for_later(&page, &input);
    }
    let accepted = outcome?;
    if is_approval {
        approval::discard_drafts(&page, job, &input);
    }
    if is_request {
        let application = approval::page_of(&input).map(|it| it + "?saved=1");
        return Ok(ui::redirect(
            &application.unwrap_or_else(|| moves::path(accepted.version)),
        ));
    }
    Ok(Box::pin(saved(&page, &input, &title, &accepted)).await)
}

/// Fills in a new approval and asks for its review, which shows the fields if one is missing.
async fn begin_approval(page: &Page, job: &Job, input: &mut Input) -> Result<(), Failure> {
    if input.is_new() {
        *input = approval::answers(page, job, input).await?;
        // A builder adds its defaults only to a new form.
        if let Builder::Typed(draft) = job.builder {
            draft(page, input);
        }
        input.posted = true;
        input.set("key", page.new_key());
        input.set("step", "review");
    } else if input.get("step") == "queue" {
        // The outbox takes no approval.
        input.set("step", "review");
    }
    Ok(())
}

/// The text above a form's fields.
async fn introduce(
    page: &Page,
    job: &Job,
    is_correction: bool,
    input: &mut Input,
) -> Result<Html, Failure> {
    let mut intro = subject::help(page, job);
    if job.command == Name::JoinHousehold
        && let Some(head) = Box::pin(households::name_head(page, input)).await
    {
        intro = html! { (intro) (head) };
    }
    if job.command == Name::MergeRecords {
        let refusal = Box::pin(super::duplicates::choices::ask(page, input)).await?;
        intro = html! { (intro) (refusal) };
    }
    if is_correction {
        intro = html! { p.notice { (page.t("outbox.correcting")) } (intro) };
    }
    Ok(html! { (approval::notice(page, input)) (intro) })
}

/// Fills in a form about a residence, and returns the further fields that the record calls for.
async fn suggest_residence(
    page: &Page,
    name: Name,
    is_correction: bool,
    input: &mut Input,
) -> Result<Vec<Field>, Failure> {
    match name {
        Name::JoinHousehold if input.checked("birth") && !input.checked("pin") => {
            Box::pin(newborn::identify(page, input)).await?;
        }
        Name::RegisterStay | Name::DeclareAbsence
            if input.is_new() && !is_correction || input.get("step") == tenants::RENEW =>
        {
            Box::pin(residence::suggest_renewal(page, name, input)).await;
        }
        Name::EndStay => return Ok(Box::pin(tenants::offer_ending(page, input)).await),
        _ => {}
    }
    Ok(Vec::new())
}

/// Fills in a form that was opened from a record.
async fn suggest_from_record(page: &Page, job: &Job, input: &mut Input) -> Result<(), Failure> {
    let (subject, offers) = Offers::by_key(page, input.number("person")).await?;
    subject::require_unrefused(page, job, &subject, &offers)?;
    let (subject, name) = (*subject, job.command);
    input.set("pin", person::number(&subject));
    match name {
        Name::RegisterHousehold | Name::ChangeHead => {
            households::suggest_members(page, &subject, name, input).await?;
        }
        Name::JoinHousehold => newborn::suggest_home(page, &subject, input).await?,
        Name::RegisterBirth => registration::suggest_parents(page, &subject, input)?,
        Name::EndMarriage | Name::RegisterMarriage if job.path != "foreign-marriage" => {
            let mut links = subject.links.iter();
            let spouse = links.find(|it| it.tie() == Tie::Spouse && it.ended.is_none());
            input.set("other_pin", spouse.map_or("", |it| &it.pin));
            // A spouse who is only named may be a former one.
            let named = subject.data.and_then(|data| data.spouse);
            let named = named.filter(|_| name == Name::EndMarriage);
            input.suggest("other_pin", named.unwrap_or_default().pin);
        }
        // Only the second record of a pair can be one without a PIN.
        Name::ReportDuplicate if subject.pin.is_empty() => {
            input.set("other_pin", person::number(&subject));
            input.set("pin", "");
        }
        _ if matches!(job.path, "parentage" | "adoption" | "guardianship") => {
            kinship::suggest_roles(page, &subject, name, input);
        }
        _ => {}
    }
    Ok(())
}
