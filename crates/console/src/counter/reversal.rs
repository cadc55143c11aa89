//! Taking back an event or correcting its date: the links in a history, and their form.

use axum::extract::Path;
use banyan_domain::{CommandName as Name, DocumentKind, PersonId, Reversal, VersionNumber};
use banyan_wire::v1::{self, ErrorDetail, LifeStatus, Tie, command::Kind};
use maud::{Html, html};

use super::jobs::Offers;
use super::source_document::Correctable;
use super::{OFFICES, events, history};
use crate::form::{Field, Form, source_fields};
use crate::{Failure, Input, Page, Reply, person, ui};

/// The last part of a form's address.
const TAKE_BACK: &str = "error";
const REDATE: &str = "date";
const REINSTATE: &str = "reinstate";
const DECLINE: &str = "decline";
/// The label of the link to the form that corrects a document.
const DOCUMENT: &str = "document";
/// A hidden field: the command of the recent entry from which the form was opened.
pub(super) const ENTRY: &str = "entry";

pub(super) async fn form(
    page: Page,
    Path((id, version, action)): Path<(u64, u32, String)>,
    mut input: Input,
) -> Reply {
    page.require(OFFICES)?;
    if ![TAKE_BACK, REDATE, REINSTATE, DECLINE].contains(&action.as_str()) {
        return Err(Failure::NotFound);
    }
    let mut only_requests = false;
    let about = match Box::pin(prepare(&page, id, version, &action, &mut input)).await {
        // An officer's recent entry can be about a record outside their area. Taking back a move
        // can also take the record out of it.
        Err(Failure::NotFound) if !input.is_new() || input.checked("pin") => {
            input.suggest("how", "request");
            input.suggest("authority", Name::RequestRevert.code());
            input.suggest("document.kind", DocumentKind::Other.code());
            only_requests = input.get("how") == "request";
            Box::pin(describe_recent(&page, &input)).await
        }
        about => about?,
    };
    let mut fields = Vec::from(["pin", ENTRY, "authority"].map(Field::hidden));
    fields.extend((action == REDATE).then(|| Field::date("date", "mistake.right_date")));
    fields.push(Field::textarea("reason", "field.reason"));
    if action != DECLINE {
        let choices = ["decide", "request"]
            .into_iter()
            .filter(|how| !only_requests || *how == "request")
            .map(|it| (it.to_owned(), page.label("mistake.how", it).to_owned()));
        fields.push(Field::radios("how", "mistake.how", choices.collect()));
    }
    let authority = Name::from_code(input.number("authority")).unwrap_or(Name::WithdrawRevert);
    fields.extend(source_fields(&page, authority, &mut input));
    let revert = Box::new(v1::RevertEvent {
        pin: input.digits("pin"),
        version,
        date: input.date("date").filter(|_| action == REDATE),
        reason: input.get("reason").into(),
    });
    let (done, kind) = match input.get("how") {
        _ if action == DECLINE => ("command.WithdrawRevert", Kind::WithdrawRevert(revert)),
        "request" => ("command.RequestRevert", Kind::RequestRevert(revert)),
        _ => ("command.RevertEvent", Kind::RevertEvent(revert)),
    };
    let intro = html! { p.lead { (page.label("mistake_help", &action)) } (about) };
    let form = Form::new(&format!("mistake.{action}"), fields).intro(intro);
    let accepted = Box::pin(form.run(&page, &input, input.command(kind))).await?;
    Ok(Box::pin(events::saved(&page, &input, done, &accepted)).await)
}

/// Fills in a new form, and returns the description of its event.
async fn prepare(
    page: &Page,
    id: u64,
    version: u32,
    action: &str,
    input: &mut Input,
) -> Result<Html, Failure> {
    let subject = page.person(id).await?;
    let read = history::read_page(
        page,
        &person::number(&subject),
        version.saturating_sub(2),
        2,
    )
    .await?;
    let at = read
        .versions
        .iter()
        .position(|it| it.version == version)
        .ok_or(Failure::NotFound)?;
    let (before, event) = (read.versions[..at].last(), &read.versions[at]);
    let request = open_request(&subject).filter(|it| it.version == version);
    if input.is_new() {
        let fits = match action {
            DECLINE => request.is_some(),
            _ => actions(event, &read.reversible).any(|it| it == action),
        };
        if !fits {
            return Err(ui::redirect(&entry_path(id, version)).into());
        }
        // Commands name a voided record by its PIN too.
        input.set("pin", &subject.pin);
        input.suggest("pin", person::number(&subject));
        input.suggest("date", ui::date(request.and_then(|it| it.date).as_ref()));
        if action != DECLINE {
            suggest_decision(page, event, request.is_some(), input);
        }
    }
    let request = match request {
        Some(_) => describe_request(page, &subject).await?,
        None => html! {},
    };
    Ok(html! {
        section.card {
            p { (person::link(&subject)) " · " (person::birth_date(&subject)) }
            (history::provenance(page, before, event))
            (marks(page, event))
            @if let Some(before) = before { (history::differences(page, before, event)) }
            @for it in read.relations.iter().filter(|it| it.version == version) { (history::corrected_relation(page, it)) }
            (request)
        }
    })
}

/// Names the person and the kind of a recent entry, if the officer cannot read its record.
pub(super) async fn describe_recent(page: &Page, input: &Input) -> Html {
    let pin = input.digits("pin");
    let holder = page.holder(&pin).await;
    let who = holder.as_ref().map_or(pin, person::identity);
    let entry = page.language.find(&format!("command.{}", input.get(ENTRY)));
    html! {
        section.card {
            p { (who) }
            @if let Some(entry) = entry { h2 { (entry) } }
        }
    }
}

/// Preselects the document, and whether to ask another officer. The registry decides on both.
fn suggest_decision(page: &Page, event: &v1::PersonVersion, is_requested: bool, input: &mut Input) {
    let source = event.provenance.clone().unwrap_or_default();
    let name = Name::ALL.iter().find(|it| it.label() == source.command);
    let (authority, needs_two) = match name.map(|it| it.metadata().reversal) {
        Some(Reversal::Revert(it)) => (it, false),
        Some(Reversal::RevertByTwo(it)) => (it, true),
        // A registration that states a death.
        _ => (Name::AnnulDeath, false),
    };
    let is_own = source.principal == page.actor().principal.as_str();
    let is_referred = authority == Name::AnnulDeath
        && (is_own || Offers::to_role(page).referral("annul-death").is_some());
    let asks = !is_requested && (needs_two || is_referred);
    input.suggest("how", if asks { "request" } else { "decide" });
    input.suggest("authority", authority.code());
    // Linking a parent again needs a document that names them.
    let has_unlinked = event.links.iter().any(|link| {
        let mut ends = link.ended.iter();
        link.tie() == Tie::Parent && ends.any(|it| it.recorded == event.version)
    });
    let usual = Some(DocumentKind::AuthorityDecision)
        .filter(|it| it.carries(authority) && !(authority == Name::CorrectPerson && has_unlinked));
    input.suggest(
        "document.kind",
        usual.unwrap_or(DocumentKind::CivilStatusExtract).code(),
    );
}

fn actions(
    event: &v1::PersonVersion,
    reversible: &[v1::ReversibleEvent],
) -> impl Iterator<Item = &'static str> + use<> {
    let found = reversible.iter().find(|it| it.version == event.version);
    // A registration is taken back by voiding it.
    let back = found
        .filter(|it| it.version > 1)
        .map(|_| taking_back(event));
    back.into_iter()
        .chain(found.filter(|it| it.dated).map(|_| REDATE))
}

fn taking_back(version: &v1::PersonVersion) -> &'static str {
    if version.life_status() == LifeStatus::Voided {
        REINSTATE
    } else {
        TAKE_BACK
    }
}

fn form_path(id: u64, version: u32, action: &str) -> String {
    format!("{}/revert/{version}/{action}", ui::person_path(id))
}

/// Explains why an event cannot be taken back, if a later entry stands in the way.
fn blocked(page: &Page, id: u64, version: u32) -> Option<Html> {
    let service = page.service();
    let refusal =
        service.obstacle_to_reversal(page.actor(), PersonId(id), VersionNumber(version))?;
    Some(html! {
        details.no-print {
            summary { (page.t("mistake.blocked")) }
            p { (page.error_text(&refusal)) }
            @if let Some(link) = obstacle(page, &refusal) { (link) }
        }
    })
}

/// Returns the buttons that amend one of the officer's recent entries. They post the PIN, because
/// their forms cannot read a record outside the officer's area.
pub(crate) fn of_recent(page: &Page, subject: &v1::PersonVersion, item: &v1::WorkItem) -> Html {
    let path = |version: u32, action: &str| {
        (version != 0).then(|| form_path(subject.person_id, version, action))
    };
    let documents = (item.version != 0).then(|| Correctable::of(page, subject));
    let event = Some(item.event).filter(|version| *version != 0);
    let why_not = event.and_then(|version| blocked(page, subject.person_id, version));
    let buttons = [
        (
            "mistake.error",
            path(item.event, TAKE_BACK).filter(|_| why_not.is_none()),
        ),
        ("mistake.withdraw", path(item.requested_event, DECLINE)),
        (
            "mistake.document",
            documents.and_then(|it| it.path(subject, item.version)),
        ),
    ];
    html! {
        @if let Some(why_not) = why_not { (why_not) }
        .actions {
            @for (label, path) in buttons {
                @if let Some(path) = path {
                    form method="post" action=(path) {
                        (ui::hidden("pin", &person::number(subject)))
                        (ui::hidden(ENTRY, &item.command))
                        button.button.secondary { (page.t(label)) }
                    }
                }
            }
        }
    }
}

fn entry_path(id: u64, version: u32) -> String {
    format!("{}/history?version={version}", ui::person_path(id))
}

fn open_request(subject: &v1::PersonVersion) -> Option<v1::Amendment> {
    subject.revision.as_ref()?.request
}

/// Says what an amendment does to its event.
pub(crate) fn describe(page: &Page, amendment: v1::Amendment) -> String {
    match amendment.date {
        Some(date) => page.tf(
            "mistake.redates",
            &[&amendment.version, &ui::date(Some(&date))],
        ),
        None => page.tf("mistake.takes_back", &[&amendment.version]),
    }
}

/// Says what a version amends or asks for, and what has become of its own event.
pub(super) fn marks(page: &Page, version: &v1::PersonVersion) -> Html {
    let revision = version.revision.clone().unwrap_or_default();
    let asked = revision
        .request
        .filter(|_| revision.requested == version.version);
    html! {
        @if let Some(amended) = version.amended {
            p { span.tag.bad {
                @if amended.date.is_some() { (page.tf("mistake.redated", &[&ui::date(amended.date.as_ref())])) }
                @else { (page.t("mistake.taken_back")) }
            } }
        }
        @if let Some(it) = revision.amends.or(asked) { p { a href=(entry_path(version.person_id, it.version)) { (describe(page, it)) } } }
        @if revision.corrects_document != 0 {
            p { a href=(entry_path(version.person_id, revision.corrects_document)) { (page.tf("mistake.corrects_document", &[&revision.corrects_document])) } }
        }
        @if !revision.entered_under.is_empty() { p { (page.tf("mistake.entered_under", &[&revision.entered_under])) } }
    }
}

/// Returns the links that amend a version of `subject`'s history.
pub(super) fn links(
    page: &Page,
    subject: &v1::PersonVersion,
    event: &v1::PersonVersion,
    reversible: &[v1::ReversibleEvent],
    documents: &Correctable,
    offers: &Offers,
) -> Html {
    let (id, version) = (subject.person_id, event.version);
    let is_merge = subject.links.iter().any(|it| {
        it.recorded == version
            && it.ended.is_none()
            && matches!(it.tie(), Tie::KeptRecord | Tie::ClosedRecord)
    });
    let job = (version == 1)
        .then_some("request-void")
        .or(is_merge.then_some("part"))
        .filter(|job| offers.allows(job) || offers.referral(job).is_some());
    let job = job.map(|it| (TAKE_BACK, format!("/console/counter/{it}?person={id}")));
    let back = actions(event, reversible).find(|action| *action != REDATE);
    let why_not = back.and_then(|_| blocked(page, id, version));
    let is_asked = open_request(subject).is_some_and(|it| it.version == version);
    let must_wait = is_asked && awaits_another(page, subject);
    let open = actions(event, reversible)
        .filter(|action| !must_wait && (*action == REDATE || why_not.is_none()));
    let links = Vec::from_iter(
        job.into_iter()
            .chain(open.map(|it| (it, form_path(id, version, it))))
            .chain(
                documents
                    .path(subject, version)
                    .map(|path| (DOCUMENT, path)),
            ),
    );
    html! {
        @if let Some(why_not) = why_not { (why_not) }
        @if !links.is_empty() {
            .actions.no-print {
                @for (action, path) in links {
                    @let label = page.label("mistake", action);
                    a href=(path) aria-label={ (label) ": " (page.tf("counter.version", &[&version])) } { (label) }
                }
            }
        }
    }
}

/// Whether this officer may not confirm the record's open request.
pub(super) fn awaits_another(page: &Page, subject: &v1::PersonVersion) -> bool {
    let person = PersonId(subject.person_id);
    page.service().request_awaits_another(page.actor(), person)
}

/// Returns the confirmation and the refusal of a record's open request, as message keys and paths.
pub(super) fn answers(subject: &v1::PersonVersion) -> Vec<(&'static str, String)> {
    let Some(asked) = open_request(subject) else {
        return Vec::new();
    };
    let action = asked.date.map_or(taking_back(subject), |_| REDATE);
    let path = |action| form_path(subject.person_id, asked.version, action);
    vec![
        ("mistake.confirm", path(action)),
        ("mistake.decline", path(DECLINE)),
    ]
}

async fn describe_request(page: &Page, subject: &v1::PersonVersion) -> Result<Html, ErrorDetail> {
    let after = subject
        .revision
        .as_ref()
        .map_or(0, |it| it.requested.saturating_sub(1));
    let made = history::read(page, &person::number(subject), after, 1).await?;
    Ok(html! { @for it in &made { (history::provenance(page, None, it)) (marks(page, it)) } })
}

/// Shows a record's open request, or offers to reinstate a voided record.
pub(super) async fn notice(page: &Page, subject: &v1::PersonVersion) -> Result<Html, ErrorDetail> {
    if open_request(subject).is_some() {
        let request = describe_request(page, subject).await?;
        let must_wait = awaits_another(page, subject);
        let answers = answers(subject).into_iter().skip(must_wait.into());
        return Ok(html! {
            .notice.next-step {
                (request)
                @if must_wait { p { strong { (page.t("mistake.awaits_another")) } } }
                .actions { @for (label, path) in answers { a href=(path) { (page.t(label)) } } }
            }
        });
    }
    if subject.life_status() != LifeStatus::Voided {
        return Ok(html! {});
    }
    let after = subject.version.saturating_sub(history::VERSIONS_PER_PAGE);
    let read = history::read_page(page, &person::number(subject), after, 0).await?;
    Ok(html! {
        @for void in &read.reversible {
            p.notice { (page.t("mistake.voided")) " " a href=(form_path(subject.person_id, void.version, REINSTATE)) { (page.t("mistake.reinstate")) } }
        }
    })
}

/// Links to the event that a refusal names, if the caller may read its record.
pub(crate) fn obstacle(page: &Page, detail: &ErrorDetail) -> Option<Html> {
    let cause = detail.causes.iter().find(|it| it.reason == "entry.event")?;
    let [id, version] = cause.arguments.first_chunk()?;
    let (id, version) = (id.parse().ok()?, version.parse().ok()?);
    page.service()
        .person_reference(page.actor(), PersonId(id))
        .ok()??;
    Some(html! { p { a href=(entry_path(id, version)) { (page.t("mistake.open_entry")) } } })
}
