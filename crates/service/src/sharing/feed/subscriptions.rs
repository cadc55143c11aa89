//! Adds, changes and removes subscriptions. Every request is safe to repeat.

use std::sync::atomic::{AtomicBool, Ordering};

use banyan_domain::engine::Feature;
use banyan_domain::law::policy::Denial;
use banyan_domain::units::edition_of;
use banyan_domain::values::Fault;
use banyan_domain::{FeatureLevel, Role, View};
use banyan_wire::directory::entry_id;
use banyan_wire::internal_v1::{FeedName, StoredSubscription, feed_update::Change};
use banyan_wire::v1::{
    self, ChangeSubscriptionRequest, ChangeSubscriptionResponse, ErrorDetail,
    SubscriptionAction as Action,
};

use super::cursor::Cursor;
use super::filter::{Filter, check_owner};
use super::order::parked_with;
use super::owner::take_over;
use super::status::describe;
use super::update::{Plan, commit, open_at_leader, refused};
use crate::cluster::upgrade::check_enabled;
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
const SECRET_OVERLAP_MS: i64 = 86_400_000;
pub(super) const PARK: &str = "park";
pub(super) const SKIP: &str = "skip";

fn held() -> ErrorDetail {
    let text = "the centre has paused a subscription of this purpose, and only the centre can resume or remove it";
    ErrorDetail::new(banyan_wire::errors::Code::NotAuthorised, text)
}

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
        Action::Retry => "RetryEvents",
        Action::Skip => "SkipEvent",
        Action::Update => "UpdateSubscription",
    };
    let edit = Edit {
        service,
        context,
        request,
        name: name(context, request)?,
        was_held: AtomicBool::new(false),
    };
    let mut removed = None;
    if request.action() == Action::Remove {
        removed = open_at_leader(service, context).await?.read(|view| {
            let stored = view.subscription(&edit.name)?;
            stored.map(|it| describe(service, view, &it)).transpose()
        })?;
    }
    if request.dry_run {
        let changed = edit
            .plan(&open_at_leader(service, context).await?)?
            .is_some();
        return Ok(ChangeSubscriptionResponse {
            changed,
            removed,
            ..Default::default()
        });
    }
    let webhook = request
        .webhook
        .as_ref()
        .filter(|_| matches!(request.action(), Action::Add | Action::Update));
    let url = webhook.and_then(|it| it.url.split('?').next());
    let subject = format!("{} {}", edit.name, url.unwrap_or_default());
    let (reading, changed) =
        commit(service, context, (method, &subject), &|it| edit.plan(it)).await?;
    let mut response = ChangeSubscriptionResponse {
        changed,
        removed,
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

/// Whether a further pause leaves both the centre's pause and another one in force.
fn stays_paused(old: &StoredSubscription, is_centre: bool) -> bool {
    if old.held {
        old.stays_paused || !is_centre
    } else {
        is_centre && old.paused && !old.gone
    }
}

fn check_form(url: &str, faults: &mut Faults) {
    if url.len() > URL_BYTES_MAX || !url.bytes().all(|byte| byte.is_ascii_graphic()) {
        let rule = format!("must be at most {URL_BYTES_MAX} visible ASCII characters");
        faults.0.push(Fault::new("url", rule));
    }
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
        (Role::Centre, Action::Pause | Action::Resume | Action::Remove) => {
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
    /// Whether an earlier plan found the centre's pause. A request is planned until nothing changes.
    was_held: AtomicBool,
}

impl Edit<'_> {
    fn plan(&self, reading: &ReadSnapshot) -> Plan {
        if self.context.actor().role == Role::Agency {
            check_owner(reading, self.context)?;
        }
        let old = reading.read(|view| view.subscription(&self.name))?;
        let is_centre = self.context.actor().role == Role::Centre;
        // Members of release 0.2 would drop the fields of level 3.
        let level = reading.read(View::features)?.level;
        let is_extended = level >= FeatureLevel::RELEASE_0_3;
        let new = match (self.request.action(), old.clone()) {
            (Action::Resume | Action::Remove, Some(old)) if old.held && !is_centre => {
                return Err(held());
            }
            (Action::Resume, Some(old)) if is_centre => {
                if self.was_held.fetch_or(old.held, Ordering::Relaxed) && !old.held {
                    return Ok(None);
                }
                if old.paused && !old.held {
                    return Err(
                        refused("the centre resumes only what the centre has paused")
                            .because("subscription.not_paused", &[]),
                    );
                }
                StoredSubscription {
                    paused: old.gone || old.stays_paused,
                    stays_paused: false,
                    held: false,
                    ..old
                }
            }
            (Action::Retry | Action::Skip, Some(old)) => {
                check_enabled(level, FeatureLevel::RELEASE_0_3)?;
                self.settle(reading, old)?
            }
            (Action::Remove, old) => {
                return Ok(old.map(|_| Change::RemoveSubscription(self.name.clone())));
            }
            (Action::Add, None) => self.add(reading, if is_extended { PARK } else { "" })?,
            (Action::Add, Some(mut old)) => {
                let webhook = self.webhook(reading, &old.webhook().on_reject)?;
                let stored = old.webhook.get_or_insert_default();
                stored.on_reject.clone_from(&webhook.on_reject);
                if *stored != webhook {
                    return Err(refused("a subscription with this id has other settings")
                        .because("subscription.taken", &[]));
                }
                old
            }
            (Action::Update, Some(old)) => self.with_url(old)?,
            (Action::Pause, Some(old)) => StoredSubscription {
                paused: true,
                held: old.held || is_centre && is_extended,
                stays_paused: Feature::PauseOutlastsHold.level() <= level
                    && stays_paused(&old, is_centre),
                ..old
            },
            (Action::Resume, Some(old)) => StoredSubscription {
                paused: false,
                gone: false,
                ..take_over(self.service, self.context, old)?
            },
            (Action::Rotate, Some(old)) => {
                match self.request.secret_version.checked_sub(old.secret_version) {
                    Some(0) if self.request.revoke_old_secret => StoredSubscription {
                        old_secret_until_ms: 0,
                        ..old
                    },
                    Some(0) => old,
                    Some(1) => {
                        let overlaps = is_extended && !self.request.revoke_old_secret;
                        self.with_next_secret(old, overlaps)?
                    }
                    _ => {
                        return Err(refused(format!(
                            "the current secret_version is {}",
                            old.secret_version
                        ))
                        .because("subscription.secret", &[]));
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
                return Err(refused("the organisation has no subscription with this id")
                    .because("subscription.unknown", &[]));
            }
        };
        Ok((old.as_ref() != Some(&new)).then(|| Change::PutSubscription(Box::new(new))))
    }

    /// Keeps the position and the secret. A subscriber that was gone may have moved there.
    fn with_url(&self, mut it: StoredSubscription) -> Result<StoredSubscription, ErrorDetail> {
        let url = self.request.webhook.as_ref().map_or("", |it| &it.url);
        let mut faults = Faults::default();
        check_form(url, &mut faults);
        faults.none(())?;
        self.check_allowed(url)?;
        if it.webhook().url != url {
            url.clone_into(&mut it.webhook.get_or_insert_default().url);
            it.confirmed = !it.webhook().osia;
            it.paused &= it.held || !it.gone;
            it.gone = false;
            return take_over(self.service, self.context, it);
        }
        Ok(it)
    }

    fn check_allowed(&self, url: &str) -> Result<(), ErrorDetail> {
        let checked = self.service.webhooks()?.transport.check(url);
        checked.map_err(|rule| refused(format!("the URL {rule}")).because("subscription.url", &[]))
    }

    /// Sends parked events again, or gives one up. The person's other parked events are sent too.
    fn settle(
        &self,
        reading: &ReadSnapshot,
        mut it: StoredSubscription,
    ) -> Result<StoredSubscription, ErrorDetail> {
        let sequence = self.request.sequence;
        let related = reading.read(|view| parked_with(view, &it.parked, sequence))?;
        if self.request.action() == Action::Retry {
            if sequence != 0 && !it.parked.contains(&sequence) {
                return Err(refused("no event with this sequence is parked")
                    .because("subscription.not_parked", &[]));
            }
            let again = |parked: &u64| {
                [0, *parked].contains(&sequence)
                    || related.contains(parked)
                    || it.retrying.contains(parked)
            };
            it.retrying = it.parked.iter().copied().filter(again).collect();
            return Ok(it);
        }
        let progress = self.service.feed.progress();
        let progress = progress.get(&it.salt);
        if it.parked.contains(&sequence) {
            it.unpark(sequence, &related);
        } else if sequence != 0 && progress.is_some_and(|it| it.failing == sequence) {
            it.skipped = sequence;
        } else if sequence == 0
            || sequence
                > it.delivered
                    .max(it.skipped)
                    .max(progress.map_or(0, |it| it.reached.delivered))
        {
            return Err(
                refused("only a parked event, or the one that is failing, can be skipped")
                    .because("subscription.not_failing", &[]),
            );
        }
        Ok(it)
    }

    fn add(
        &self,
        reading: &ReadSnapshot,
        on_reject: &str,
    ) -> Result<StoredSubscription, ErrorDetail> {
        let webhook = self.webhook(reading, on_reject)?;
        let all = reading.read(|view| view.subscriptions())?;
        let own = all
            .iter()
            .filter(|it| it.name().organisation == self.name.organisation);
        // A new subscription would undo the centre's pause.
        let source = |it: &v1::Webhook| (it.purpose.clone(), it.topic.clone());
        if own
            .clone()
            .any(|it| it.held && source(it.webhook()) == source(&webhook))
        {
            return Err(held());
        }
        if all.len() >= TOTAL_MAX || own.count() >= PER_ORGANISATION_MAX {
            return Err(refused(format!(
                "at most {PER_ORGANISATION_MAX} subscriptions per organisation and {TOTAL_MAX} in all"
            )).because("subscription.limit", &[]));
        }
        let mut new = StoredSubscription {
            name: Some(self.name.clone()),
            confirmed: !webhook.osia,
            webhook: Some(webhook),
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
            let edition = edition_of(reading.units()?);
            let from = reading.read(|view| from.require(view, edition))??;
            new.units = from.units;
            from.sequence
        };
        self.with_next_secret(take_over(self.service, self.context, new)?, false)
    }

    /// The request's webhook, validated, authorised and in its stored form. `on_reject` is the
    /// default.
    fn webhook(&self, reading: &ReadSnapshot, on_reject: &str) -> Result<v1::Webhook, ErrorDetail> {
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
        match it.on_reject.as_str() {
            "" if it.topic.is_empty() => on_reject.clone_into(&mut it.on_reject),
            "" => {}
            PARK | SKIP | "retry" if it.topic.is_empty() => {
                check_enabled(
                    reading.read(View::features)?.level,
                    FeatureLevel::RELEASE_0_3,
                )?;
            }
            _ => {
                let rule = "must be park, skip or retry, and is not for topics";
                faults.0.push(Fault::new("on_reject", rule));
            }
        }
        check_form(&it.url, &mut faults);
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
                faults.0.push(Fault::new(
                    "topic",
                    "needs osia, and no purpose, kinds, area or cursor",
                ));
            }
            faults.none(())?;
        }
        self.check_allowed(&it.url)?;
        Ok(it)
    }

    fn with_next_secret(
        &self,
        old: StoredSubscription,
        overlaps: bool,
    ) -> Result<StoredSubscription, ErrorDetail> {
        // After a change of the key, the old secret cannot be derived.
        let overlaps = overlaps && self.service.webhooks()?.secret(&old).is_ok();
        let until_ms = self.service.clock.now_ms() + SECRET_OVERLAP_MS;
        Ok(StoredSubscription {
            old_secret_salt: if overlaps { old.secret_salt } else { 0 },
            old_secret_until_ms: if overlaps { until_ms } else { 0 },
            secret_version: old.secret_version + 1,
            secret_salt: self.service.salts(1)[0],
            key_check: self.service.webhooks()?.key_check(),
            ..old
        })
    }
}
