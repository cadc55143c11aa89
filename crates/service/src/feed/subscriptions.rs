//! Adds, changes and removes subscriptions. Every request is safe to repeat.

use banyan_domain::policy::Denial;
use banyan_domain::{FieldFault, Role};
use banyan_wire::directory::entry_id;
use banyan_wire::internal_v1::{FeedName, StoredSubscription, feed_update::Change};
use banyan_wire::v1::{
    self, ChangeSubscriptionRequest, ChangeSubscriptionResponse, ErrorDetail,
    SubscriptionAction as Action,
};

use super::cursor::Cursor;
use super::filter::{Filter, check_owner};
use super::status::describe;
use super::update::{Plan, commit, open_at_leader, refused};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::redaction::denied;
use crate::pipeline::validation::{Faults, incomplete};
use crate::{CallContext, Service};

/// Each subscription holds one connection and one page on the leader.
const TOTAL_MAX: usize = 1_024;
const PER_ORGANISATION_MAX: usize = 128;
const URL_BYTES_MAX: usize = 512;
const BACKOFF_DEFAULT_SECONDS: usize = 60;
const BACKOFF_MAX_SECONDS: usize = 86_400;

pub(crate) async fn change_subscription(
    service: &Service,
    context: &CallContext,
    request: &ChangeSubscriptionRequest,
) -> Result<ChangeSubscriptionResponse, ErrorDetail> {
    let method = match request.action() {
        Action::Unspecified => return Err(incomplete("an action is required")),
        Action::Add => "AddSubscription",
        Action::Pause => "PauseSubscription",
        Action::Resume => "ResumeSubscription",
        Action::Rotate => "RotateSubscription",
        Action::Confirm => "ConfirmSubscription",
        Action::Remove => "RemoveSubscription",
    };
    let edit = Edit {
        service,
        context,
        request,
        name: name(context, request)?,
    };
    if request.dry_run {
        let changed = edit
            .plan(&open_at_leader(service, context).await?)?
            .is_some();
        return Ok(ChangeSubscriptionResponse {
            changed,
            ..Default::default()
        });
    }
    let webhook = request
        .webhook
        .as_ref()
        .filter(|_| request.action() == Action::Add);
    let url = webhook.and_then(|it| it.url.split('?').next());
    let subject = format!("{} {}", edit.name, url.unwrap_or_default());
    let (reading, changed) =
        commit(service, context, (method, &subject), &|it| edit.plan(it)).await?;
    let mut response = ChangeSubscriptionResponse {
        changed,
        ..Default::default()
    };
    if let Some(stored) = reading.read(|view| view.subscription(&edit.name))? {
        if matches!(request.action(), Action::Add | Action::Rotate) {
            response.secret = service.webhooks()?.secret(&stored)?.text();
        }
        response.subscription = Some(reading.read(|view| describe(service, view, &stored))?);
    }
    Ok(response)
}

/// The subscription that a request is about, if the caller may change it.
fn name(
    context: &CallContext,
    request: &ChangeSubscriptionRequest,
) -> Result<FeedName, ErrorDetail> {
    let mut faults = Faults::default();
    faults.take("id", entry_id(&request.id));
    let asked = request.organisation.as_str();
    let organisation = match (context.actor().role, request.action()) {
        (Role::Agency, _) if ["", context.organisation()].contains(&asked) => {
            context.organisation()
        }
        (Role::Centre, Action::Pause | Action::Remove) => {
            faults.take("organisation", entry_id(asked));
            asked
        }
        _ => return Err(denied(context.actor(), Denial::Role)),
    };
    faults.none(FeedName {
        organisation: organisation.into(),
        id: request.id.clone(),
    })
}

struct Edit<'a> {
    service: &'a Service,
    context: &'a CallContext,
    request: &'a ChangeSubscriptionRequest,
    name: FeedName,
}

impl Edit<'_> {
    fn plan(&self, reading: &ReadSnapshot) -> Plan {
        if self.context.actor().role == Role::Agency {
            check_owner(reading, self.context)?;
        }
        let old = reading.read(|view| view.subscription(&self.name))?;
        let new = match (self.request.action(), old.clone()) {
            (Action::Remove, old) => {
                return Ok(old.map(|_| Change::RemoveSubscription(self.name.clone())));
            }
            (Action::Add, None) => self.add(reading)?,
            (Action::Add, Some(old)) if *old.webhook() == self.webhook(reading)? => old,
            (Action::Add, Some(_)) => {
                return Err(refused("a subscription with this id has other settings"));
            }
            (Action::Pause, Some(old)) => StoredSubscription {
                paused: true,
                ..old
            },
            (Action::Resume, Some(old)) => StoredSubscription {
                paused: false,
                owner: self.caller(),
                ..old
            },
            (Action::Rotate, Some(old)) => {
                match self.request.secret_version.checked_sub(old.secret_version) {
                    Some(0) => old,
                    Some(1) => self.with_next_secret(old)?,
                    _ => {
                        return Err(refused(format!(
                            "the current secret_version is {}",
                            old.secret_version
                        )));
                    }
                }
            }
            (Action::Confirm, Some(old)) => {
                // Hashes compare in constant time.
                let token = self.service.webhooks()?.token(&old);
                if blake3::hash(token.as_bytes()) != blake3::hash(self.request.token.as_bytes()) {
                    return Err(refused("the token is not this subscription's"));
                }
                StoredSubscription {
                    confirmed: true,
                    ..old
                }
            }
            (_, None) | (Action::Unspecified, _) => {
                return Err(refused("the organisation has no subscription with this id"));
            }
        };
        Ok((old.as_ref() != Some(&new)).then(|| Change::PutSubscription(Box::new(new))))
    }

    fn add(&self, reading: &ReadSnapshot) -> Result<StoredSubscription, ErrorDetail> {
        let webhook = self.webhook(reading)?;
        let all = reading.read(|view| view.subscriptions())?;
        let own = all
            .iter()
            .filter(|it| it.name().organisation == self.name.organisation);
        if all.len() >= TOTAL_MAX || own.count() >= PER_ORGANISATION_MAX {
            return Err(refused(format!(
                "at most {PER_ORGANISATION_MAX} subscriptions per organisation and {TOTAL_MAX} in all"
            )));
        }
        let mut new = StoredSubscription {
            name: Some(self.name.clone()),
            confirmed: !webhook.osia,
            webhook: Some(webhook),
            owner: self.caller(),
            salt: self.service.salts(1)[0],
            ..Default::default()
        };
        new.delivered = if let Some(topic) = new.topic() {
            reading
                .read(|view| view.feed_head(Some(&topic)))?
                .ok_or_else(super::topics::unknown)?
        } else {
            let from = Cursor::parse(&self.request.cursor)
                .map_err(|it| ErrorDetail::invalid_fields(&[it.at("cursor")]))?;
            reading.read(|view| from.require(view))??
        };
        self.with_next_secret(new)
    }

    /// The request's webhook, validated, authorised and in its stored form.
    fn webhook(&self, reading: &ReadSnapshot) -> Result<v1::Webhook, ErrorDetail> {
        let (mut it, mut faults) = (
            self.request.webhook.clone().unwrap_or_default(),
            Faults::default(),
        );
        it.backoff_max_seconds = faults.limit(
            "backoff_max_seconds",
            it.backoff_max_seconds,
            BACKOFF_DEFAULT_SECONDS,
            BACKOFF_MAX_SECONDS,
        ) as u32;
        if it.url.len() > URL_BYTES_MAX || !it.url.bytes().all(|byte| byte.is_ascii_graphic()) {
            faults.0.push(FieldFault::new(
                "url",
                format!("must be at most {URL_BYTES_MAX} visible ASCII characters"),
            ));
        }
        if it.topic.is_empty() {
            let filter = Filter::parse(&mut faults, &it.purpose, &it.kinds, &it.area);
            faults.none(&filter)?.authorise(reading, self.context)?;
            it.kinds = filter
                .kinds
                .iter()
                .map(|kind| kind.label().into())
                .collect();
        } else {
            faults.take("topic", entry_id(&it.topic));
            if !(it.osia
                && it.purpose.is_empty()
                && it.kinds.is_empty()
                && it.area.is_empty()
                && self.request.cursor.is_empty())
            {
                faults.0.push(FieldFault::new(
                    "topic",
                    "needs osia, and no purpose, kinds, area or cursor",
                ));
            }
            faults.none(())?;
        }
        self.service
            .webhooks()?
            .transport
            .check(&it.url)
            .map_err(|rule| refused(format!("the URL {rule}")))?;
        Ok(it)
    }

    fn with_next_secret(&self, old: StoredSubscription) -> Result<StoredSubscription, ErrorDetail> {
        Ok(StoredSubscription {
            secret_version: old.secret_version + 1,
            secret_salt: self.service.salts(1)[0],
            key_check: self.service.webhooks()?.key_check(),
            ..old
        })
    }

    fn caller(&self) -> String {
        self.context.actor().principal.as_str().to_owned()
    }
}
