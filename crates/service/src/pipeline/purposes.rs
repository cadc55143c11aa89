//! An agency's purposes: which it may state, and how long each hides a read from the citizen.

use banyan_domain::sharing::directory::{
    Details, DirectoryView as _, Entry, EntryId, EntryKind, EntryVersion, Purpose, Terms,
};
use banyan_domain::{Role, VersionNumber, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::StoredAccess;
use banyan_wire::v1::ErrorDetail;

use super::consistency::ReadSnapshot;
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

impl Grant {
    /// Returns a purpose without checking who may use it.
    pub(crate) fn of(view: &ReadView, id: &str) -> Result<Option<Self>, ViewFault> {
        Ok(current(view, EntryKind::Purpose, id)?.and_then(Self::of_entry))
    }

    fn of_entry(it: EntryVersion) -> Option<Self> {
        match it.entry.details {
            Details::Purpose(purpose) => Some(Self {
                id: it.entry.id,
                terms: it.terms,
                purpose,
            }),
            _ => None,
        }
    }

    /// How long after a read or a listing the citizen sees it.
    pub(crate) fn delay_ms(&self) -> i64 {
        i64::from(self.disclosure_delay_days) * DAY_MS
    }
}

pub(crate) fn current(
    view: &ReadView,
    kind: EntryKind,
    id: &str,
) -> Result<Option<EntryVersion>, ViewFault> {
    EntryId::new(id).map_or(Ok(None), |id| view.entry(kind, &id))
}

/// Whether an account must be approved before it can use a purpose.
pub(crate) fn awaits_approval(
    view: &ReadView,
    principal: &str,
    purpose: &EntryId,
) -> Result<bool, ViewFault> {
    let account = current(view, EntryKind::Officer, principal)?.filter(|it| {
        it.sponsor.is_some() || it.entry.officer().is_some_and(|it| it.subject.is_some())
    });
    let Some((account, officer)) = account
        .as_ref()
        .and_then(|it| Some((it, it.entry.officer()?)))
    else {
        return Ok(false);
    };
    let organisation = view.entry(EntryKind::Organisation, &officer.organisation)?;
    let entries = organisation.zip(view.entry(EntryKind::Purpose, purpose)?);
    entries.map_or(Ok(false), |(organisation, it)| {
        account.awaits_approval(view, &organisation, &it)
    })
}

/// A purpose, if the caller's organisation may use it.
///
/// # Errors
/// Only the caller's sponsor has granted it.
pub(crate) fn granted(
    reading: &ReadSnapshot,
    context: &CallContext,
    id: &str,
) -> Result<Option<Grant>, ErrorDetail> {
    reading.read(|view| {
        let own = grants(view, context.organisation())?;
        let Some(id) = own.iter().find(|it| it.as_str() == id) else {
            return Ok(Ok(None));
        };
        if awaits_approval(view, context.actor().principal.as_str(), id)? {
            let text = "the officer who created this account also granted or widened this purpose; \
                another centre officer must run `banyan org officer approve`";
            return Ok(Err(ErrorDetail::new(Code::NotAuthorised, text)));
        }
        let found = view.entry(EntryKind::Purpose, id)?;
        Ok(Ok(found
            .filter(|it| !it.entry.suspended)
            .and_then(Grant::of_entry)))
    })?
}

/// What the directory says about the purpose in an access record.
#[derive(Default)]
pub(crate) struct Resolved {
    /// 0 if there is no delay.
    pub(crate) hidden_until_ms: i64,
    /// The purpose is in the directory, but is suspended or not granted to the caller, or its delay
    /// is one that only the caller's sponsor has granted.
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
    let (mut is_forbidden, candidates) = match stated {
        Some(it) if own.contains(&it.id) => (it.suspended, vec![Some(it)]),
        other => (
            other.is_some() && record.purpose != CONSOLE_PURPOSE,
            own.iter().map(read).collect::<Result<_, ViewFault>>()?,
        ),
    };
    for it in candidates.iter().flatten() {
        let has_delay = matches!(&it.details, Details::Purpose(it) if it.disclosure_delay_days > 0);
        is_forbidden |= has_delay && awaits_approval(view, &record.principal, &it.id)?;
    }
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
