//! Reads of the directory.

use banyan_domain::sharing::directory::{DirectoryView as _, EntryKind};
use banyan_domain::values::FaultReason;
use banyan_domain::{VersionNumber, View as _};
use banyan_wire::cards::given;
use banyan_wire::directory::{entry_id, version_to_wire};
use banyan_wire::person::{pin_to_wire, role_to_wire};
use banyan_wire::v1::{self, ErrorDetail};

use super::{standing, waiting};
use crate::pipeline::purposes::{grants, usable};
use crate::pipeline::validation::{Faults, incomplete};
use crate::{CallContext, Service};

const PAGE_MAX: usize = 200;

pub(crate) async fn who_am_i(
    service: &Service,
    context: &CallContext,
    _: &v1::WhoAmIRequest,
) -> Result<v1::WhoAmIResponse, ErrorDetail> {
    let actor = context.actor();
    let (role, area) = role_to_wire(&actor.role);
    service.open_unconfirmed(context).await?.read(|view| {
        let mut purposes = Vec::new();
        for id in grants(view, context.organisation())? {
            let Some(granted) = view.entry(EntryKind::Purpose, &id)? else {
                continue;
            };
            let usable = usable(view, actor.principal.as_str(), granted.clone())?;
            purposes.extend(version_to_wire(&usable.unwrap_or(granted)).entry);
        }
        let own = actor.citizen().map_or(Ok(None), |own| view.version(own))?;
        Ok(v1::WhoAmIResponse {
            principal: actor.principal.as_str().into(),
            role: role.into(),
            area: area.into(),
            organisation: context.organisation().into(),
            purposes,
            office: context.office.as_deref().unwrap_or_default().into(),
            pin: pin_to_wire(own.and_then(|own| own.pin).as_ref()),
        })
    })
}

pub(crate) async fn list_directory(
    service: &Service,
    context: &CallContext,
    request: &v1::ListDirectoryRequest,
) -> Result<v1::ListDirectoryResponse, ErrorDetail> {
    let mut faults = Faults::default();
    let id = given(request.id.as_str()).and_then(|id| faults.take("id", entry_id(id)));
    let limit = faults.limit("limit", request.limit, PAGE_MAX, PAGE_MAX);
    let from = given(request.cursor.as_str())
        .filter(|_| id.is_some())
        .and_then(|cursor| {
            let invalid = |_| FaultReason::from("is not from this listing");
            faults.take("cursor", cursor.parse::<u32>().map_err(invalid))
        });
    let kind = faults.none(EntryKind::from_code(request.kind))?;
    let kind = kind.ok_or_else(|| incomplete("a kind is required"))?;
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    // One more than a page, which becomes the cursor.
    let mut found = Vec::new();
    reading.read(|view| {
        let Some(id) = &id else {
            return view.visit_directory(kind, &request.cursor, |entry| {
                found.push(entry);
                found.len() <= limit
            });
        };
        let current = view.entry(kind, id)?.map_or(0, |it| it.version.get());
        for version in (1..=from.unwrap_or(current).min(current))
            .rev()
            .take(limit + 1)
        {
            let replaced = (version < current).then_some(VersionNumber(version));
            found.extend(view.entry_at(kind, id, replaced)?);
        }
        Ok(())
    })?;
    let cursor = found.get(limit).map(|next| match id {
        Some(_) => next.version.get().to_string(),
        None => next.entry.id.as_str().to_owned(),
    });
    let mut entries = Vec::from_iter(found.iter().take(limit).map(version_to_wire));
    // Each organisation or purpose would need a pass over all officers.
    if id.is_some() || kind == EntryKind::Officer {
        reading.read(|view| {
            for (shown, it) in entries.iter_mut().zip(&found) {
                if id.is_none()
                    || view
                        .entry_at(kind, &it.entry.id, Some(it.version))?
                        .is_none()
                {
                    shown.waiting = waiting::through(view, it)?;
                    standing::describe(view, it, shown)?;
                }
            }
            Ok(())
        })?;
    }
    Ok(v1::ListDirectoryResponse {
        entries,
        cursor: cursor.unwrap_or_default(),
        as_of: Some(service.close_reading(reading)?),
    })
}
