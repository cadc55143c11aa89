//! The forms that ask for more, refuse, invite a couple or record a paper consent.

use axum::extract::Path;
use banyan_wire::v1::{self, Agreement, ApplicationAction as Action};
use maud::html;

use super::{approval, item, path, procedure, read};
use crate::form::{Field, Form};
use crate::{Failure, Input, Page, Reply, drafts, person, ui};

/// Each step's name in the address, and its title. `TITLE.note` labels the note, and `TITLE.effect`
/// says what saving does.
const STEPS: [(Action, &str, &str); 4] = [
    (Action::Invite, "invite", "applications.invite"),
    (Action::PaperConsent, "consent", "applications.consent"),
    (Action::Ask, "ask", "applications.ask"),
    (Action::Refuse, "refuse", "applications.refuse"),
];

/// The steps that the service offers, with their titles and addresses.
pub(super) fn offered(application: &v1::Application) -> Vec<(Action, &'static str, String)> {
    let steps = STEPS
        .into_iter()
        .filter(|step| application.actions().any(|it| it == step.0));
    let page = path(&application.id);
    steps
        .map(|(action, name, title)| (action, title, format!("{page}/{name}")))
        .collect()
}

pub(super) async fn form(
    page: Page,
    Path((id, name)): Path<(String, String)>,
    mut input: Input,
) -> Reply {
    let step = STEPS.into_iter().find(|it| it.1 == name);
    let (action, _, title) = step.ok_or(Failure::NotFound)?;
    let application = read(&page, &id).await?;
    let back = path(&application.id);
    if input.is_new() && application.actions().all(|it| it != action) {
        return Ok(ui::redirect(&back));
    }
    input.suggest("expected_version", application.version);
    let mut fields = vec![Field::hidden("expected_version")];
    if action == Action::PaperConsent {
        fields.push(party_field(&page, &application, &mut input));
    }
    fields.push(Field::textarea("note", &format!("{title}.note")).hint("applications.note_hint"));
    let request = v1::DecideApplicationRequest {
        idempotency_key: hex::decode(input.get("key")).unwrap_or_default().into(),
        id: application.id.clone(),
        action: action.into(),
        note: input.get("note").to_owned(),
        expected_version: input.number("expected_version"),
        party: input.number("party"),
        dry_run: false,
    };
    let about = [
        procedure(&page, &application),
        &ui::name(application.applicant_name.as_ref()),
    ]
    .join(" · ");
    let mut form = Form::new(title, fields)
        .intro(html! { p { a href=(back) { (application.id) } " · " (about) } });
    if action == Action::Refuse {
        form = form.danger();
    }
    let dry_run = async {
        let tried = v1::DecideApplicationRequest {
            dry_run: true,
            ..request.clone()
        };
        page.serve(tried).await?;
        Ok(html! { p.notice { (page.t(&format!("{title}.effect"))) } })
    };
    let form = Box::pin(form.preview(&page, &input, Box::pin(dry_run))).await?;
    form.confirm(&page, &input).await?;
    match page.call(request).await {
        Ok(decided) => page.catch_up(decided.token).await,
        Err(detail) => return Ok(form.refused(&page, &input, &detail).await),
    }
    // An approval that was begun on the earlier version can no longer be saved.
    if let Some(form) = approval::form_path(&application) {
        drafts::withdraw_all(&page, &form);
    }
    Ok(ui::redirect(&format!("{back}?saved=1")))
}

/// Those without a paper consent. A head who has agreed online is among them, since the household
/// may have a new one. The chosen party stays listed, so that a retry shows the same review.
fn party_field(page: &Page, application: &v1::Application, input: &mut Input) -> Field {
    let parties = || application.parties.iter().enumerate();
    let waiting = parties().filter(|(_, it)| it.agreement() == Agreement::Waiting);
    if let [(only, _)] = Vec::from_iter(waiting)[..] {
        input.suggest("party", only);
    }
    let listed = parties().filter(|(at, it)| {
        it.agreement() != Agreement::OnPaper || at.to_string() == input.get("party")
    });
    let choices = listed.map(|(at, it)| {
        let agreement = person::word(page, it.agreement().as_str_name());
        (
            at.to_string(),
            format!("{} ({agreement})", item::party(page, it)),
        )
    });
    Field::radios("party", "applications.consent.party", choices.collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::i18n::Language;

    #[test]
    fn every_step_has_its_texts() {
        for (_, _, title) in STEPS {
            for key in [".note", ".effect"].map(|end| format!("{title}{end}")) {
                assert!(Language::Vietnamese.find(&key).is_some(), "{key}");
            }
        }
    }
}
