//! An agency's purposes: which it may state, and how long each hides a read from the citizen.

use banyan_domain::directory::{Details, DirectoryView as _, EntryId, EntryKind, Purpose, Terms};
use banyan_domain::{Role, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::internal_v1::StoredAccess;

use crate::CallContext;

const DAY_MS: i64 = 86_400_000;

/// The ids of the purposes of an organisation.
pub(crate) fn grants(view: &ReadView, organisation: &str) -> Result<Vec<EntryId>, ViewFault> {
    let Ok(id) = EntryId::new(organisation) else {
        return Ok(Vec::new());
    };
    let found = view.entry(EntryKind::Organisation, &id)?;
    Ok(match found.map(|it| it.entry.details) {
        Some(Details::Organisation(it)) => it.purposes.into_iter().collect(),
        _ => Vec::new(),
    })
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
    let read = |id: &EntryId| Ok(view.entry(EntryKind::Purpose, id)?.map(|it| it.entry));
    let own = grants(view, &record.organisation)?;
    let stated = EntryId::new(&record.purpose).map_or(Ok(None), |id| read(&id))?;
    let (is_forbidden, candidates) = match stated {
        Some(it) if own.contains(&it.id) => (it.suspended, vec![Some(it)]),
        other => (
            other.is_some(),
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
