//! Reads of drafts and aliases.

use banyan_domain::law::policy::{Action, Denial, decide};
use banyan_domain::person::referral_prefix;
use banyan_domain::sharing::drafts::{
    DraftKind, DraftVersion, DraftView as _, default_alias, is_deleted_for, record_of_alias,
};
use banyan_domain::units::Area;
use banyan_domain::{Actor, CommandName, PersonId, VersionNumber, View};
use banyan_wire::cards::given;
use banyan_wire::directory::entry_id;
use banyan_wire::drafts::draft_to_wire;
use banyan_wire::person::provenance_to_wire;
use banyan_wire::v1::{ErrorDetail, ListDraftsRequest, ListDraftsResponse};

use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::errors::view_detail;
use crate::pipeline::redaction::denied;
use crate::pipeline::validation::{Faults, incomplete};
use crate::{CallContext, Service};

/// Drafts that one call examines. At their largest, they just fit in a response.
const PAGE_MAX: usize = 100;

pub(crate) async fn list_drafts(
    service: &Service,
    context: &CallContext,
    request: &ListDraftsRequest,
) -> Result<Logged<ListDraftsResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let id = given(request.id.as_str()).and_then(|id| faults.take("id", entry_id(id)));
    let purpose = faults.purpose(&request.purpose).flatten();
    let kind = faults.none(DraftKind::from_code(request.kind))?;
    let kind = kind.ok_or_else(|| incomplete("a kind is required"))?;
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let ((found, cursor), reading) = if let Some(id) = id {
        let mut found = reading.read(|view| view.draft(kind, &id, None))?;
        if let Some(current) = &mut found {
            current.draft.hidden = is_hidden(&reading, context.actor(), current)?;
            if !may_see(&reading, context.actor(), current)? {
                return Err(denied(context.actor(), Denial::OutsideArea));
            }
            if ![0, current.draft.version.get()].contains(&request.version) {
                let earlier = reading
                    .read(|view| view.draft(kind, &id, Some(VersionNumber(request.version))))?;
                // The access is logged for the person, even if this version did not name one yet.
                found = earlier.map(|it| DraftVersion {
                    person: current.person,
                    ..it
                });
            }
        }
        ((Vec::from_iter(found), String::new()), reading)
    } else {
        let (actor, from) = (context.actor().clone(), request.cursor.clone());
        service
            .read_apart(context, move || {
                Ok((page(&reading, &actor, kind, &from)?, reading))
            })
            .await?
    };
    let mut persons: Vec<_> = found.iter().filter_map(|it| it.person).collect();
    persons.sort();
    persons.dedup();
    let (drafts, provenance) = found
        .iter()
        .map(|it| (draft_to_wire(&it.draft), provenance_to_wire(&it.provenance)))
        .unzip();
    let response = |as_of| ListDraftsResponse {
        drafts,
        cursor,
        as_of,
        provenance,
    };
    service
        .disclose(
            context,
            reading,
            Access::new("ListDrafts", purpose, persons),
            response,
        )
        .await
}

fn page(
    reading: &ReadSnapshot,
    actor: &Actor,
    kind: DraftKind,
    from: &str,
) -> Result<(Vec<DraftVersion>, String), ErrorDetail> {
    let (mut examined, mut found) = (Vec::new(), Vec::new());
    let (units, area) = (reading.units()?, actor.role.area());
    reading.read(|view| {
        if kind == DraftKind::Enrollment && area.is_some() && view.has_work_index()? {
            examined = view.enrollments_in(&Area::new(units, area), from, PAGE_MAX + 1)?;
            return Ok(());
        }
        let referrer = area.filter(|_| kind == DraftKind::Referral);
        let prefix = referrer.map_or_else(String::new, |it| referral_prefix(it.as_str()));
        view.visit_drafts(kind, from.max(prefix.as_str()), |draft| {
            if !draft.draft.id.as_str().starts_with(&prefix) {
                return Ok(false);
            }
            examined.push(draft);
            Ok(examined.len() <= PAGE_MAX)
        })
    })?;
    let cursor = examined
        .get(PAGE_MAX)
        .map(|next| next.draft.id.as_str().to_owned());
    for mut it in examined.into_iter().take(PAGE_MAX) {
        let is_withdrawn =
            reading.read(|view| it.person.map_or(Ok(false), |it| view.has_withdrawn(it)))?;
        it.draft.hidden = is_hidden(reading, actor, &it)?;
        if !it.draft.hidden && !is_withdrawn && may_see(reading, actor, &it)? {
            found.push(it);
        }
    }
    Ok((found, cursor.unwrap_or_default()))
}

/// Whether the current version of a draft is hidden from the actor.
fn is_hidden(
    reading: &ReadSnapshot,
    actor: &Actor,
    it: &DraftVersion,
) -> Result<bool, ErrorDetail> {
    match it.person.filter(|_| it.draft.kind == DraftKind::Person) {
        Some(person) => reading.read(|view| is_deleted_for(view, person, &actor.principal)),
        None => Ok(it.draft.hidden),
    }
}

fn may_see(reading: &ReadSnapshot, actor: &Actor, it: &DraftVersion) -> Result<bool, ErrorDetail> {
    let holder = reading.read(|view| it.draft.pin.map_or(Ok(None), |pin| view.get_by_pin(&pin)))?;
    let resource = it.resource(holder.as_ref(), reading.day());
    Ok(decide(
        reading.units()?,
        actor,
        Action::Submit(CommandName::SaveDraft),
        &resource,
    )
    .is_ok())
}

impl Service {
    /// A record's alias, or `None` if it is hidden from all callers.
    ///
    /// This checks no policy: pass only records that an operation has returned to the caller.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn alias(&self, person: PersonId) -> Result<Option<String>, ErrorDetail> {
        match self.read_local(|view| Ok((view.is_hidden(person)?, view.alias(person)?)))? {
            (true, _) => Ok(None),
            (_, Some((id, _))) => Ok(Some(id.as_str().to_owned())),
            (_, None) => self.default_alias(person).map(Some),
        }
    }

    /// The alias that a record has unless a client chose one.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn default_alias(&self, person: PersonId) -> Result<String, ErrorDetail> {
        Ok(default_alias(&self.read_local(View::counters)?, person))
    }

    /// The record that a default alias names. It may not exist.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn record_of_alias(&self, alias: &str) -> Result<Option<PersonId>, ErrorDetail> {
        Ok(record_of_alias(&self.read_local(View::counters)?, alias))
    }

    /// The content of a record's person draft; empty if there is none.
    ///
    /// This checks no policy: pass only records that an operation has returned in full.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn alias_content(&self, person: PersonId) -> Result<String, ErrorDetail> {
        let view = self.view()?;
        let found = view
            .alias(person)
            .and_then(|it| it.map_or(Ok(None), |(id, _)| view.draft(DraftKind::Person, &id, None)));
        let found = found.map_err(|fault| view_detail(&self.stores.fault(), fault))?;
        Ok(found.map(|it| it.draft.content).unwrap_or_default())
    }
}
