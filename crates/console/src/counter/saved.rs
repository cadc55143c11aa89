//! The page that follows a saved form.

use axum::response::Response;
use banyan_domain::CommandName;
use banyan_wire::v1;
use maud::html;

use crate::applications::approval;
use crate::{Input, Page, attachments, documents, effects, person, ui};

/// Says what was saved, for whom and by whom, and what to do next.
pub(crate) async fn saved(
    page: &Page,
    input: &Input,
    title: &str,
    accepted: &v1::Accepted,
) -> Response {
    let job = title
        .strip_prefix("job.title.")
        .and_then(super::jobs::Job::at);
    let label = job.map_or(title.trim_start_matches("command."), |it| {
        it.command.label()
    });
    let command = CommandName::ALL.iter().find(|name| name.label() == label);
    let typed = input.digits("pin");
    let pin = if accepted.pin.is_empty() {
        &typed
    } else {
        &accepted.pin
    };
    let household = match command {
        Some(CommandName::RegisterBirth) => {
            Box::pin(super::newborn::register(page, input, accepted)).await
        }
        _ => html! {},
    };
    // The command has taken effect, so a failed read only leaves out the name.
    let is_behind = page.service().is_relaying();
    let subject = match Box::pin(page.person(accepted.person_id)).await.ok() {
        _ if is_behind || accepted.stays.len() > 1 => None,
        // The person lives elsewhere, and may have taken no part, as in a divorce.
        None if !pin.is_empty() => Box::pin(page.relative(pin)).await.ok().flatten(),
        found => found,
    };
    let readable = subject.as_ref().filter(|it| it.withheld.is_empty());
    let document = v1::DocumentKind::try_from(input.number::<i32>("document.kind"));
    let document = match command {
        // The registry keeps the entry's own kind, whichever the form sent.
        Some(CommandName::CorrectDocument) => String::new(),
        _ => person::word(page, document.unwrap_or_default().as_str_name()),
    };
    let facts = [
        (
            "saved.time",
            ui::time(page.visit.saved_ms().unwrap_or(page.now_ms())),
        ),
        ("form.office", page.office_name(&page.office())),
        ("saved.officer", page.actor().principal.as_str().to_owned()),
        (
            "form.source",
            ui::join(" · ", [document.as_str(), input.get("document.number")]),
        ),
    ];
    let request = match (command, readable) {
        (Some(CommandName::CorrectPerson | CommandName::RequestCorrection), Some(it)) => {
            super::requests::notice(page, &it.pin).await
        }
        _ => html! {},
    };
    let guests = Box::pin(super::short_stays::saved(page, input, accepted)).await;
    let next = page.language.find(&format!("next.{label}"));
    let title = page.tf("counter.saved", &[&page.t(title)]);
    let body = html! {
        .panel.wide {
            h1 { (title) }
            @if let Some(it) = &subject { p.subject { (page.tf("saved.subject", &[&person::name(it), &person::birth_date(it)])) } }
            @if !accepted.pin.is_empty() { p { (page.t("field.pin")) strong { (accepted.pin) } } }
        }
        (effects::warnings(page, accepted))
        (request)
        @if accepted.late { p.notice.warn { (page.t("job.late")) } }
        (guests)
        .grid {
            section.card.no-print {
                h2 { (page.t("saved.next")) }
                (approval::saved(page, input).unwrap_or_else(|| html! { p { (next.unwrap_or(page.t("saved.file"))) } }))
                @if let (Some(command), Some(it)) = (command, &subject) { (documents::for_command(page, *command, it.person_id)) }
                (household)
                @if is_behind { p.notice.warn { (page.t("saved.behind")) } } @else { (attachments::offer(page, accepted)) }
            }
            section.card {
                h2 { (page.t("saved.entry")) }
                (person::recorded(facts.map(|(key, value)| (page.t(key), value)).to_vec()))
            }
        }
        .actions {
            @if let Some(it) = readable { a.button href=(ui::person_path(it.person_id)) { (page.t("counter.open_record")) } }
            a.button.secondary href="/console/counter" { (page.t("counter.back")) }
            button.button.secondary type="button" data-print { (page.t("saved.print")) }
        }
    };
    page.render_bare(&title, body)
}
