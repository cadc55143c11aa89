//! Webhook subscriptions and topics. An agency manages its own; the centre can stop any of them.

use axum::extract::Path;
use axum::http::header;
use axum::response::IntoResponse as _;
use banyan_domain::sharing::directory::EntryKind;
use banyan_domain::{EventKind, Role};
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail, SubscriptionAction as Action, TopicAction};
use maud::{Html, html};

use super::entry_form::{Choices, event_choices};
use super::{facts, form, frame, row};
use crate::form::Field;
use crate::queue::Queue;
use crate::{Failure, Input, Page, Reply, ui};

pub(super) const PATH: &str = "/console/admin/subscriptions";
const SAVED: &str = "/console/admin/subscriptions?saved=1";
/// Marks a topic among the sources. No purpose has a colon in its id.
const TOPIC: &str = "topic:";

const ACTIONS: &[(&str, Action)] = &[
    ("add", Action::Add),
    ("confirm", Action::Confirm),
    ("update", Action::Update),
    ("pause", Action::Pause),
    ("resume", Action::Resume),
    ("retry", Action::Retry),
    ("skip", Action::Skip),
    ("rotate", Action::Rotate),
    ("remove", Action::Remove),
];

fn is_offered(role: Role, action: Action, it: &v1::Subscription) -> bool {
    let state = it.state.as_str();
    match (role, action) {
        (Role::Centre, Action::Pause) | (Role::Agency, Action::Remove) => state != "held",
        (Role::Centre, Action::Resume) => state == "held",
        (Role::Centre, Action::Remove) | (Role::Agency, Action::Rotate | Action::Update) => true,
        (Role::Agency, Action::Confirm) => state == "unconfirmed",
        (Role::Agency, Action::Pause) => matches!(state, "active" | "failing"),
        (Role::Agency, Action::Resume) => {
            matches!(state, "paused" | "gone" | "failing" | "unauthorised")
                || state == "active" && it.resume_by_ms != 0
        }
        (Role::Agency, Action::Retry) => !it.parked.is_empty(),
        (Role::Agency, Action::Skip) => !it.parked.is_empty() || it.failing != 0,
        _ => false,
    }
}

fn describe(page: &Page, it: &v1::Subscription) -> [(&'static str, String); 4] {
    let webhook = it.webhook.clone().unwrap_or_default();
    let title = |kind, id: &str| page.service().directory_title(kind, id).unwrap_or_default();
    [
        ("admin.code", it.id.clone()),
        (
            "admin.organisation",
            title(EntryKind::Organisation, &it.organisation),
        ),
        (
            "admin.source",
            title(EntryKind::Purpose, &webhook.purpose) + &webhook.topic,
        ),
        // The query may hold the receiver's credentials.
        ("admin.url", webhook.url.split('?').take(1).collect()),
    ]
}

fn cells(page: &Page, it: &v1::Subscription) -> (String, Html) {
    let [id, organisation, source, url] = describe(page, it).map(|(_, value)| value);
    let (role, state) = (
        page.actor().role,
        page.label("subscription_state", &it.state),
    );
    let cells = html! {
        td { div { strong { (id) } br; (organisation) } }
        td { div { (source) br; small.muted { (url) } } }
        td { div {
            span.tag.good[it.state == "active"].bad[it.state == "failing" || it.state == "unauthorised"] { (state) }
            br; small { (page.tf("admin.backlog", &[&page.number(it.backlog), &it.parked.len()])) }
            @if it.resume_by_ms != 0 { br; small { (page.t("admin.resume_needed")) } }
            @if role == Role::Agency && !it.last_error.is_empty() { br; small lang="en" { (it.last_error) } }
        } }
        td { ul.row-actions {
            @for (path, _) in ACTIONS.iter().filter(|(_, action)| is_offered(role, *action, it)) {
                li { a href={ (PATH) "/" (path) "?organisation=" (it.organisation) "&id=" (id) } { (page.label("admin.subscriptions", path)) } }
            }
            @if role == Role::Agency {
                li { form method="post" action=(PATH) {
                    (ui::hidden("id", &id)) (ui::hidden("secret_version", &it.secret_version.to_string()))
                    button.link { (page.t("admin.secret")) }
                } }
            }
        } }
    };
    (format!("{id} {organisation} {source} {url} {state}"), cells)
}

pub(super) async fn show(page: Page, input: Input) -> Reply {
    let all = page.call(v1::ListSubscriptionsRequest {}).await?;
    let rows = all
        .subscriptions
        .iter()
        .map(|it| cells(&page, it))
        .collect();
    let heads = [
        "admin.name",
        "admin.source",
        "field.status",
        "admin.actions",
    ];
    let is_agency = page.actor().role == Role::Agency;
    let body = html! {
        @if is_agency { .actions { a.button href={ (PATH) "/add" } { (page.t("admin.subscriptions.add")) } } }
        (Queue::of_all(&page, "admin.subscriptions", &heads, rows).empty("admin.none").render(&page))
        @if is_agency {
            section.card {
                h2 { (page.t("admin.topics")) }
                ul { @for topic in &all.topics { li { (topic) } } }
                .actions {
                    a.button.secondary href="/console/admin/topics/create" { (page.t("admin.topics.create")) }
                    @for action in ["publish", "delete"].into_iter().filter(|_| !all.topics.is_empty()) {
                        a.button.secondary href={ "/console/admin/topics/" (action) } { (page.label("admin.topics", action)) }
                    }
                }
            }
        }
    };
    Ok(frame(&page, &input, "admin.subscriptions", body))
}

fn request(action: Action, input: &Input) -> v1::ChangeSubscriptionRequest {
    v1::ChangeSubscriptionRequest {
        action: action.into(),
        id: input.get("id").into(),
        organisation: input.get("organisation").into(),
        secret_version: input.number("secret_version"),
        token: input.get("token").into(),
        sequence: input.number("sequence"),
        revoke_old_secret: input.checked("revoke_old_secret"),
        ..Default::default()
    }
}

/// Downloads the signing secret, so that it stays off the screen and out of the browser's history.
pub(super) async fn secret(page: Page, input: Input) -> Reply {
    let secret = page.call(request(Action::Rotate, &input)).await?.secret;
    let name = "attachment; filename=\"webhook-secret.txt\"";
    Ok(([(header::CONTENT_DISPOSITION, name)], secret).into_response())
}

pub(super) async fn change(page: Page, Path(path): Path<String>, mut input: Input) -> Reply {
    page.require(&["centre", "agency"])?;
    let action = *row(ACTIONS, &path)?;
    let all = page.call(v1::ListSubscriptionsRequest {}).await?;
    let found = all
        .subscriptions
        .iter()
        .find(|it| it.id == input.get("id") && it.organisation == input.get("organisation"));
    let (fields, webhook) = match found {
        _ if action == Action::Add => webhook(&page, &mut input, &all.topics).await?,
        Some(it) => {
            let webhook = (action == Action::Update).then(|| v1::Webhook {
                url: input.get("url").into(),
                ..Default::default()
            });
            (fields(action, it, &mut input), webhook)
        }
        None => return Ok(ui::redirect(PATH)),
    };
    let about = html! {
        @if matches!(action, Action::Retry | Action::Skip) { (page.upgrade_notice()) }
        @if let Some(it) = found { .card { (facts(&page, describe(&page, it))) } }
    };
    let mut form = form(&page, &format!("admin.subscriptions.{path}"), fields, about);
    if matches!(action, Action::Remove | Action::Skip) {
        form = form.danger();
    }
    let change = v1::ChangeSubscriptionRequest {
        webhook,
        ..request(action, &input)
    };
    let dry_run = Box::pin(preview(&page, change.clone()));
    let form = Box::pin(form.preview(&page, &input, dry_run)).await?;
    form.confirm(&page, &input).await?;
    Ok(match page.call(change).await {
        Ok(_) => ui::redirect(SAVED),
        Err(detail) => form.refused(&page, &input, &detail).await,
    })
}

/// Refuses a change that would fail or do nothing, and says what a removal would drop.
async fn preview(
    page: &Page,
    mut change: v1::ChangeSubscriptionRequest,
) -> Result<Html, ErrorDetail> {
    change.dry_run = true;
    let planned = page.call(change).await?;
    if !planned.changed {
        let text = "the subscription would stay as it is";
        return Err(ErrorDetail::new(Code::NothingToChange, text));
    }
    Ok(html! {
        @if let Some(removed) = planned.removed.filter(|it| it.backlog > 0) {
            p.notice.warn { (page.tf("admin.backlog_dropped", &[&page.number(removed.backlog)])) }
        }
    })
}

fn fields(action: Action, it: &v1::Subscription, input: &mut Input) -> Vec<Field> {
    let mut fields = Vec::from(["id", "organisation", "secret_version"].map(Field::hidden));
    match action {
        Action::Confirm => fields.push(Field::text("token", "admin.token")),
        Action::Update => fields.push(Field::text("url", "admin.url").hint("admin.url_hint")),
        Action::Rotate => {
            input.suggest("secret_version", it.secret_version + 1);
            fields.push(Field::check("revoke_old_secret", "admin.revoke_secret"));
        }
        Action::Skip => {
            let events = it.parked.iter().chain([&it.failing]).filter(|it| **it != 0);
            fields.push(Field::select(
                "sequence",
                "admin.sequence",
                events.map(|it| (it.to_string(), it.to_string())).collect(),
            ));
        }
        _ => {}
    }
    fields
}

async fn webhook(
    page: &Page,
    input: &mut Input,
    topics: &[String],
) -> Result<(Vec<Field>, Option<v1::Webhook>), Failure> {
    page.require(&["agency"])?;
    let (mut sources, mut granted) = (Choices::new(), Vec::new());
    for entry in page.call(v1::WhoAmIRequest {}).await?.purposes {
        if let Some(v1::Purpose {
            title,
            feed: Some(feed),
            ..
        }) = entry.purpose.filter(|_| !entry.suspended)
        {
            sources.push((entry.id, title));
            granted.extend(feed.kinds);
        }
    }
    sources.extend(topics.iter().map(|it| {
        (
            format!("{TOPIC}{it}"),
            format!("{}: {it}", page.t("admin.topic")),
        )
    }));
    input.suggest("purpose", sources.first().map_or("", |(id, _)| id));
    let kinds = EventKind::ALL
        .iter()
        .map(|it| it.label())
        .filter(|kind| granted.iter().any(|it| it == kind));
    let fields = vec![
        Field::text("id", "admin.code").hint("admin.code_hint"),
        Field::text("url", "admin.url").hint("admin.url_hint"),
        Field::select("purpose", "admin.source", sources),
        Field::checks("kinds", "admin.events", event_choices(page, kinds))
            .optional()
            .hint("admin.events_hint"),
        Field::area("area", "admin.feed_area").optional(),
        Field::check("osia", "admin.osia"),
    ];
    let topic = input.get("purpose").strip_prefix(TOPIC);
    let webhook = v1::Webhook {
        url: input.get("url").into(),
        purpose: topic.map_or(input.get("purpose"), |_| "").into(),
        topic: topic.unwrap_or_default().into(),
        kinds: input.ticked("kinds"),
        area: input.unit("area"),
        osia: topic.is_some() || input.checked("osia"),
        ..Default::default()
    };
    Ok((fields, Some(webhook)))
}

pub(super) async fn topic(page: Page, Path(path): Path<String>, mut input: Input) -> Reply {
    page.require(&["agency"])?;
    let topics = page.call(v1::ListSubscriptionsRequest {}).await?.topics;
    let topic = Field::select(
        "topic",
        "admin.topic",
        topics.into_iter().map(|it| (it.clone(), it)).collect(),
    );
    let (action, fields) = match path.as_str() {
        "create" => (
            TopicAction::Create,
            vec![Field::text("topic", "admin.topic").hint("admin.code_hint")],
        ),
        "delete" => (TopicAction::Delete, vec![topic]),
        "publish" => {
            input.suggest("message_id", page.new_key());
            let subject = Field::text("subject", "admin.message_subject").optional();
            (
                TopicAction::Publish,
                vec![
                    Field::hidden("message_id"),
                    topic,
                    subject,
                    Field::textarea("text", "admin.message"),
                ],
            )
        }
        _ => return Err(Failure::NotFound),
    };
    let form = form(&page, &format!("admin.topics.{path}"), fields, html! {});
    form.confirm(&page, &input).await?;
    let [topic, message_id, subject, text] =
        ["topic", "message_id", "subject", "text"].map(|it| input.get(it).to_owned());
    let request = v1::ChangeTopicRequest {
        action: action.into(),
        topic,
        message_id,
        subject,
        text,
    };
    Ok(match page.call(request).await {
        Ok(_) => ui::redirect(SAVED),
        Err(detail) => form.refused(&page, &input, &detail).await,
    })
}
