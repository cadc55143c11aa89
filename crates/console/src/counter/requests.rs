//! Citizens' correction requests: taking one at the counter, and replying.

use axum::extract::Path;
use banyan_domain::{CommandName, DocumentKind};
use banyan_wire::v1::{self, ErrorDetail, command::Kind};
use maud::{Html, html};

use super::events::Draft;
use super::{OFFICES, history, reversal};
use crate::form::{Field, Form, source_fields};
use crate::{Failure, Input, Page, Reply, person, ui};

/// How many versions back a reply looks for changes since the request.
const VERSIONS_MAX: u32 = 20;
/// The commands that put a mistake right. Any other records a new event.
const CORRECTIONS: [CommandName; 6] = [
    CommandName::CorrectPerson,
    CommandName::CorrectDocument,
    CommandName::RevertEvent,
    CommandName::AnnulDeath,
    CommandName::MergeRecords,
    CommandName::PartRecords,
];

pub(super) fn take(_: &Page, input: &mut Input) -> Draft {
    let fields = vec![
        Field::person("pin", "field.pin"),
        Field::textarea("text", "tasks.request"),
    ];
    let request = v1::RequestCorrection {
        pin: input.digits("pin"),
        text: input.get("text").to_owned(),
    };
    (fields, Kind::RequestCorrection(request.into()))
}

/// The address of the reply form.
pub(crate) fn path(request: &v1::Correction) -> String {
    format!(
        "/console/tasks/requests/{}/{}",
        request.person_id, request.number
    )
}

/// A person's open requests, each with a link to its reply form.
pub(super) async fn notice(page: &Page, pin: &str) -> Html {
    open(page, &read(page, pin).await.unwrap_or_default())
}

fn open(page: &Page, all: &[v1::Correction]) -> Html {
    html! {
        @for it in all.iter().filter(|it| it.resolved_ms == 0) {
            p.notice.warn {
                strong { (page.tf("civil.open_request", &[&ui::time(it.requested_ms)])) } " “" (it.text) "” "
                a href=(path(it)) { (page.t("tasks.reply")) }
            }
        }
    }
}

async fn read(page: &Page, pin: &str) -> Result<Vec<v1::Correction>, ErrorDetail> {
    // Without a PIN, the call would list the whole area.
    if pin.is_empty() {
        return Ok(Vec::new());
    }
    let query = v1::ListCorrectionsRequest {
        pin: pin.to_owned(),
        purpose: page.purpose(),
        ..Default::default()
    };
    Ok(page.call(query).await?.corrections)
}

pub(super) async fn resolve(
    page: Page,
    Path((id, number)): Path<(u64, u32)>,
    mut input: Input,
) -> Reply {
    page.require(OFFICES)?;
    let subject = page.person(id).await?;
    // Merged records can each have a request with this number. The open one is meant.
    let all = read(&page, &subject.pin).await?.into_iter();
    let (numbered, others): (Vec<_>, Vec<_>) = all.partition(|it| it.number == number);
    let request = numbered.into_iter().min_by_key(|it| it.resolved_ms);
    let request = request.ok_or(Failure::NotFound)?;
    let changes = Box::pin(changes_since(&page, &subject, request.requested_ms)).await?;
    let is_unchanged = ui::is_empty(&changes);
    let intro = html! {
        .card {
            (ui::summary([
                (page.t("field.name"), person::identity(&subject)),
                (page.t("tasks.received"), ui::time(request.requested_ms)),
                (page.t("tasks.request"), request.text),
            ]))
            p { strong { (page.t(if is_unchanged { "civil.not_corrected" } else { "civil.changed_since" })) } }
            (changes)
            p { (page.t("tasks.reply_help")) " " a href={ (ui::person_path(id)) "/correct" } { (page.t("tasks.correct_first")) } }
        }
        (open(&page, &others))
    };
    input.suggest("document.kind", DocumentKind::Other.code());
    let upheld = if is_unchanged {
        "civil.upheld_only"
    } else {
        "tasks.upheld"
    };
    let decisions = [("true", upheld), ("false", "tasks.declined")]
        .map(|(value, key)| (value.to_owned(), page.t(key).to_owned()));
    let mut fields = vec![
        Field::radios("upheld", "tasks.decision", decisions.into()),
        Field::textarea("reply", "tasks.reply_text"),
    ];
    fields.extend(source_fields(
        &page,
        CommandName::ResolveCorrection,
        &mut input,
    ));
    let resolution = v1::ResolveCorrection {
        pin: subject.pin,
        number,
        upheld: input.number("upheld"),
        reply: input.get("reply").to_owned(),
    };
    let note = html! { @if resolution.upheld && is_unchanged { p.notice.bad { (page.t("civil.upheld_warning")) } } };
    let command = input.command(Kind::ResolveCorrection(resolution.into()));
    Form::new("tasks.reply_title", fields)
        .intro(intro)
        .review_note(note)
        .run(&page, &input, command)
        .await?;
    Ok(ui::redirect("/console/tasks/requests?replied=1"))
}

/// What corrections have changed since that time.
async fn changes_since(
    page: &Page,
    subject: &v1::PersonVersion,
    time_ms: i64,
) -> Result<Html, Failure> {
    let after = subject.version.saturating_sub(VERSIONS_MAX);
    let read = history::read_page(page, &subject.pin, after, VERSIONS_MAX).await?;
    Ok(html! {
        @for [before, it] in read.versions.array_windows::<2>().filter(|[_, it]| corrects_after(it, time_ms)) {
            (history::differences(page, before, it))
            // These corrections change no item of the record.
            (reversal::marks(page, it))
            @for relation in read.relations.iter().filter(|relation| relation.version == it.version) {
                (history::corrected_relation(page, relation))
            }
        }
    })
}

/// Whether a version puts a mistake right, and was made after that time.
fn corrects_after(version: &v1::PersonVersion, time_ms: i64) -> bool {
    version.provenance.as_ref().is_some_and(|source| {
        source.time_ms > time_ms && CORRECTIONS.iter().any(|it| it.label() == source.command)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_later_correction_answers_a_request() {
        let made = |command: CommandName, time_ms| v1::PersonVersion {
            provenance: Some(v1::Provenance {
                command: command.label().to_owned(),
                time_ms,
                ..Default::default()
            }),
            ..Default::default()
        };
        assert!(corrects_after(&made(CommandName::CorrectPerson, 2), 1));
        assert!(corrects_after(&made(CommandName::CorrectDocument, 2), 1));
        assert!(!corrects_after(&made(CommandName::CorrectPerson, 1), 1));
        assert!(!corrects_after(&made(CommandName::JoinHousehold, 2), 1));
    }
}
