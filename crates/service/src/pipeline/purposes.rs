//! An agency's purposes: which it may state, and how long each hides a read from the citizen.

use banyan_domain::directory::{
    Details, DirectoryView as _, Entry, EntryId, EntryKind, Purpose, Terms,
};
use banyan_domain::{Role, VersionNumber, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::internal_v1::StoredAccess;

use crate::CallContext;

/// The purpose of every read by a console page, which the caller cannot choose.
pub const CONSOLE_PURPOSE: &str = "console";

const DAY_MS: i64 = 86_400_000;

/// The ids of the purposes of an organisation.
pub(crate) fn grants(view: &ReadView, organisation: &str) -> Result<Vec<EntryId>, ViewFault> {
    let Ok(id) = EntryId::new(organisation) else {
        return Ok(Vec::new());
    };
    let found = view.entry(EntryKind::Organisation, &id)?;
    Ok(purposes_of(found.map(|it| it.entry)))
}

fn purposes_of(organisation: Option<Entry>) -> Vec<EntryId> {
    match organisation.map(|it| it.details) {
        Some(Details::Organisation(it)) => it.purposes.into_iter().collect(),
        _ => Vec::new(),
    }
}

/// The entry in force at a read. A record of an earlier release is resolved long after it.
fn entry_for(
    view: &ReadView,
    record: &StoredAccess,
    kind: EntryKind,
    id: &str,
) -> Result<Option<Entry>, ViewFault> {
    let Ok(id) = EntryId::new(id) else {
        return Ok(None);
    };
    let mut found = view.entry(kind, &id)?;
    while let Some(it) = &found
        && !record.disclosure_resolved
        && it.provenance.time.get() > record.time_ms
        && it.version.get() > 1
    {
        found = view.entry_at(kind, &id, Some(VersionNumber(it.version.get() - 1)))?;
    }
    Ok(found.map(|it| it.entry))
}

/// A purpose with its terms.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Grant {
    pub(crate) id: EntryId,
    pub(crate) terms: Terms,
    purpose: Purpose,
}

impl std::ops::Deref for Grant {
    type Target = Purpose;

    fn deref(&self) -> &Purpose {
        &self.purpose
    }
}

/// A purpose, if the caller may use it.
pub(crate) fn granted(
    view: &ReadView,
    context: &CallContext,
    id: &str,
) -> Result<Option<Grant>, ViewFault> {
    let id = grants(view, context.organisation())?
        .into_iter()
        .find(|it| it.as_str() == id);
    let found = id.map_or(Ok(None), |id| view.entry(EntryKind::Purpose, &id))?;
    Ok(found.and_then(|it| match it.entry.details {
        Details::Purpose(purpose) if !it.entry.suspended => Some(Grant {
            id: it.entry.id,
            terms: it.terms,
            purpose,
        }),
        _ => None,
    }))
}

/// What the directory says about the purpose in an access record.
#[derive(Default)]
pub(crate) struct Resolved {
    /// 0 if there is no delay.
    pub(crate) hidden_until_ms: i64,
    /// The purpose is in the directory, but is suspended or not granted to the caller.
    pub(crate) is_forbidden: bool,
}

/// Resolves the purpose of any call. Only agencies have delays. A call that states none of the
/// agency's purposes could serve any of them, so it gets the longest delay.
pub(crate) fn resolve(view: &ReadView, record: &StoredAccess) -> Result<Resolved, ViewFault> {
    if record.role != Role::Agency.word() {
        return Ok(Resolved::default());
    }
    let entry = |kind, id: &str| entry_for(view, record, kind, id);
    let read = |id: &EntryId| entry(EntryKind::Purpose, id.as_str());
    let own = purposes_of(entry(EntryKind::Organisation, &record.organisation)?);
    let stated = entry(EntryKind::Purpose, &record.purpose)?;
    let (is_forbidden, candidates) = match stated {
        Some(it) if own.contains(&it.id) => (it.suspended, vec![Some(it)]),
        other => (
            other.is_some() && record.purpose != CONSOLE_PURPOSE,
            own.iter().map(read).collect::<Result<_, ViewFault>>()?,
        ),
    };
    let delays = candidates.into_iter().flatten().map(|it| match it.details {
        Details::Purpose(it) => i64::from(it.disclosure_delay_days) * DAY_MS,
        _ => 0,
    });
    let delay = delays.max().filter(|it| *it > 0);
    Ok(Resolved {
        hidden_until_ms: delay.map_or(0, |it| record.time_ms.saturating_add(it)),
        is_forbidden,
    })
}
