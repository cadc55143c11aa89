//! A citizen's answers to an application: agree, decline, add to it, or withdraw it.

use axum::extract::Path;
use banyan_wire::v1::{self, ApplicationAction as Action};
use maud::html;

use super::extras::{self, Posted, SCANS};
use super::own::Own;
use super::{application, filing};
use crate::form::{Question, Wizard, is_confirmed};
use crate::{Failure, Page, Reply, person, ui};

pub(super) struct Answer {
    pub(super) action: Action,
    pub(super) path: &'static str,
    /// A message key. With `.help`, it says what follows.
    pub(super) title: &'static str,
    button: &'static str,
}

pub(super) const ANSWERS: [Answer; 4] = [
    Answer {
        action: Action::Agree,
        path: "agree",
        title: "portal.agree",
        button: "portal.agree_yes",
    },
    Answer {
        action: Action::Decline,
        path: "decline",
        title: "portal.decline",
        button: "portal.decline_yes",
    },
    Answer {
        action: Action::Supply,
        path: "supply",
        title: "portal.supply",
        button: "portal.supply_yes",
    },
    Answer {
        action: Action::Withdraw,
        path: "withdraw",
        title: "portal.withdraw",
        button: "portal.withdraw_yes",
    },
];

pub(super) async fn give(
    page: Page,
    Path((id, path)): Path<(String, String)>,
    Posted(mut input, file): Posted,
) -> Reply {
    let answer = ANSWERS
        .iter()
        .find(|it| it.path == path)
        .ok_or(Failure::NotFound)?;
    let it = Box::pin(application::read(&page, &id)).await?;
    let here = application::path(&it.id);
    // A confirmation goes to the service, which tells a retry from an answer that comes too late.
    if !is_confirmed(&page, &input) && it.actions().all(|action| action != answer.action) {
        return Ok(ui::redirect(&here));
    }
    let (mut questions, mut problem) = (Vec::new(), None);
    if answer.action == Action::Supply {
        problem = Box::pin(extras::update(&page, &mut input, file)).await;
        let question = extras::question(&page, &input, "apply.supply", "apply.papers");
        let asked = it
            .history
            .iter()
            .rfind(|entry| entry.action() == Action::Ask);
        questions.push(match asked {
            Some(entry) => {
                question.about(&format!("{} {}", page.t("portal.office_wrote"), entry.note))
            }
            None => question,
        });
    } else if answer.action == Action::Withdraw {
        questions.push(Question::new("apply.why", [extras::note(&input)]));
    }
    let wizard = Wizard::new(answer.title, answer.button, &here, questions, &input);
    if let Some(text) = problem {
        return Ok(wizard.refuse(&page, &input, SCANS, text));
    }
    let mut own = Own::read(&page).await?;
    let preview = Box::pin(async {
        let details = filing::describe(&page, &mut own, &it).await;
        Ok(html! {
            h2 { (application::title(&page, &it)) }
            (person::recorded(details))
            p.notice.warn { (page.t(&format!("{}.help", answer.title))) }
        })
    });
    let request = v1::AnswerApplicationRequest {
        idempotency_key: hex::decode(input.get("key")).unwrap_or_default().into(),
        id: it.id.clone(),
        action: answer.action.into(),
        note: input.get("note").to_owned(),
        scans: extras::uploads(&input),
        ..Default::default()
    };
    let submit = Box::pin(page.call(request));
    let answered = Box::pin(wizard.run(&page, &input, preview, submit)).await?;
    page.catch_up(answered.token).await;
    Ok(ui::redirect(&here))
}
