//! What turns a counter form into the approval of an application.
//!
//! The form's address names the application, and a hidden field holds the version that the officer
//! has read. The form's command is then sent inside `approve_application`.

use std::borrow::Cow;

use banyan_wire::applications::{applied, kind_of};
use banyan_wire::v1::{self, ApplicationAction as Action, command::Kind};
use maud::{Html, html};

use super::{PATH, path, read, tracking};
use crate::counter::jobs::Job;
use crate::counter::{entered, newborn};
use crate::form::Field;
use crate::{Failure, Input, Page, drafts, ui};

const ID: &str = "application";
const VERSION: &str = "application_version";

/// The command that was applied for.
pub(super) fn kind(application: &v1::Application) -> Option<Kind> {
    kind_of(application.filing.as_ref()?.command.as_ref()?)
}

pub(super) fn job(application: &v1::Application) -> Option<&'static Job> {
    entered::job(&kind(application)?)
}

/// The form in which to approve an application, if the service offers that.
pub(super) fn form_path(application: &v1::Application) -> Option<String> {
    let job = job(application).filter(|_| application.actions().any(|it| it == Action::Approve))?;
    Some(address_of(job, &application.id))
}

fn address_of(job: &Job, id: &str) -> String {
    format!("/console/counter/{}?{ID}={id}", job.path)
}

/// Discards the drafts that earlier looks at a saved approval's review have left.
pub(crate) fn discard_drafts(page: &Page, job: &Job, input: &Input) {
    drafts::withdraw_all(page, &address_of(job, input.get(ID)));
}

pub(crate) fn is_approval(input: &Input) -> bool {
    input.checked(ID)
}

/// The values with which an approval begins. They replace all that the link has brought.
pub(crate) async fn answers(page: &Page, form: &Job, link: &Input) -> Result<Input, Failure> {
    let application = read(page, link.get(ID)).await?;
    let fits = form_path(&application).is_some()
        && job(&application).is_some_and(|it| it.path == form.path);
    let Some(mut kind) = kind(&application).filter(|_| fits) else {
        return Err(ui::redirect(&path(&application.id)).into());
    };
    // A marriage dates from the day on which the couple comes.
    if let Kind::RegisterMarriage(marriage) = &mut kind {
        marriage.date = Some(page.today());
    }
    let mut input = entered::answers(&kind, application.filed_ms);
    if let Some(household) = application
        .filing
        .as_ref()
        .and_then(|it| it.household.as_ref())
    {
        newborn::choose(&mut input, household);
    }
    input.set(ID, &application.id);
    input.set(VERSION, application.version.to_string());
    input.set("legal_basis", application.legal_basis.to_string());
    input.set("document.kind", application.source.to_string());
    input.set("document.number", &application.id);
    Ok(input)
}

pub(crate) fn field(input: &Input) -> Option<Field> {
    is_approval(input).then(|| Field::hidden(VERSION))
}

/// The command of a counter form: an approval if the form is one, and otherwise the plain command.
pub(crate) fn command(input: &Input, kind: Kind) -> v1::Command {
    if !is_approval(input) {
        return input.command(kind);
    }
    let approval = v1::ApproveApplication {
        id: input.get(ID).to_owned(),
        expected_version: input.number(VERSION),
        household: newborn::household(input).filter(|_| matches!(kind, Kind::RegisterBirth(_))),
        command: applied(kind),
    };
    input.command(Kind::ApproveApplication(approval.into()))
}

/// The registration inside an approval. Any other command is returned as it is.
pub(crate) fn registration(command: &v1::Command) -> Cow<'_, v1::Command> {
    match &command.kind {
        Some(Kind::ApproveApplication(approval)) => Cow::Owned(v1::Command {
            kind: approval.command.as_ref().and_then(kind_of),
            ..command.clone()
        }),
        _ => Cow::Borrowed(command),
    }
}

/// The page of the application that a form approves.
pub(crate) fn page_of(input: &Input) -> Option<String> {
    tracking(input.get(ID)).map(|id| path(&id))
}

/// Goes above the form and its review.
pub(crate) fn notice(page: &Page, input: &Input) -> Html {
    html! {
        @if let Some(back) = page_of(input) {
            p.notice {
                (page.tf("applications.approving", &[&input.get(ID)])) " "
                a href=(back) { (page.t("applications.back")) }
            }
        }
    }
}

/// What to do after an approval, in place of the counter's advice.
pub(crate) fn saved(page: &Page, input: &Input) -> Option<Html> {
    let back = page_of(input)?;
    Some(html! {
        p { strong { (page.tf("applications.approved", &[&input.get(ID)])) } " " (page.t("applications.approved_help")) }
        .actions {
            a.button href={ (PATH) "?next=1" } { (page.t("queue.start")) }
            a.button.secondary href=(back) { (page.t("applications.back")) }
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_approval_holds_the_forms_command_and_a_births_household() {
        let birth = Kind::RegisterBirth(Box::default());
        let mut input = Input::parse("joins.with=mother&joined.pin=040190000001&joined.relation=4");
        let plain = command(&input, birth.clone());
        assert_eq!(plain.kind, Some(birth.clone()));

        input.set(ID, "A-7K3M-9XWD-2HRT-B5NC");
        input.set(VERSION, "3");
        let sent = command(&input, birth);
        assert_eq!(*registration(&sent), plain);
        let Some(Kind::ApproveApplication(approval)) = sent.kind else {
            panic!("not an approval");
        };
        assert_eq!(approval.expected_version, 3);
        assert_eq!(approval.household.unwrap().other_pin, "040190000001");
    }
}
