//! An agency's purposes: which it may state, and how long each hides a read from the citizen.

use banyan_domain::sharing::directory::{
    Details, DirectoryView as _, Entry, EntryId, EntryKind, EntryVersion, FeedGrant, Purpose,
    Terms, TokenAccount,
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
    pub(crate) version: VersionNumber,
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

    /// Returns a purpose as an account may use it, without checking that it is granted.
    pub(crate) fn of_account(
        view: &ReadView,
        principal: &str,
        id: &str,
    ) -> Result<Option<Self>, ViewFault> {
        let purpose = current(view, EntryKind::Purpose, id)?;
        let purpose = purpose.map_or(Ok(None), |it| usable(view, principal, it))?;
        Ok(purpose.and_then(Self::of_entry))
    }

    fn of_entry(it: EntryVersion) -> Option<Self> {
        match it.entry.details {
            Details::Purpose(purpose) => Some(
                Self {
                    id: it.entry.id,
                    version: it.version,
                    terms: it.terms,
                    purpose,
                }
                .with_terms_of_consent(),
            ),
            _ => None,
        }
    }

    /// A purpose that needs consent is a list of customers that the citizen sees and that expires,
    /// whatever its entry says. Its feed reports at least the ends of listings.
    fn with_terms_of_consent(mut self) -> Self {
        if self.needs_consent() {
            self.terms = self.terms.under_consent();
            let purpose = &mut self.purpose;
            (purpose.disclosure_delay_days, purpose.biometric_identify) = (0, false);
            let daily_limit = purpose.daily_limit;
            purpose.feed.get_or_insert_with(|| FeedGrant {
                kinds: Default::default(),
                area: None,
                daily_limit,
            });
        }
        self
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

/// A purpose without what waits for the account's approval, or `None` if all of it waits.
pub(crate) fn usable(
    view: &ReadView,
    principal: &str,
    purpose: EntryVersion,
) -> Result<Option<EntryVersion>, ViewFault> {
    let account = current(view, EntryKind::Officer, principal)?;
    let Some(account) = account.map_or(Ok(None), |it| TokenAccount::of(view, it))? else {
        return Ok(Some(purpose));
    };
    let organisation = account.entry.entry.officer().map(|it| &it.organisation);
    match organisation.map_or(Ok(None), |id| view.entry(EntryKind::Organisation, id))? {
        Some(organisation) => account.usable(view, &organisation, &purpose),
        None => Ok(None),
    }
}

/// A purpose as the caller may use it, if it is granted to their organisation.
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
        let found = view.entry(EntryKind::Purpose, id)?;
        let Some(found) = found.filter(|it| !it.entry.suspended) else {
            return Ok(Ok(None));
        };
        let Some(found) = usable(view, context.actor().principal.as_str(), found)? else {
            let text = "the officer who created this account also granted or resumed this purpose; \
                another centre officer must run `banyan org officer approve`";
            return Ok(Err(ErrorDetail::new(Code::NotAuthorised, text)));
        };
        Ok(Ok(Grant::of_entry(found)))
    })?
}

/// What the directory says about the purpose in an access record.
#[derive(Default)]
pub(crate) struct Resolved {
    /// 0 if there is no delay.
    pub(crate) hidden_until_ms: i64,
    /// The purpose is in the directory, but is suspended or not granted to the caller, or it has a
    /// delay and waits for approval.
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
    let (mut approved, mut waiting) = (Vec::new(), Vec::new());
    for it in candidates.into_iter().flatten() {
        let delay = match &it.details {
            Details::Purpose(it) => i64::from(it.disclosure_delay_days) * DAY_MS,
            _ => 0,
        };
        // A record of an earlier release keeps the delay of its time.
        if delay == 0 || !record.disclosure_resolved {
            approved.push(delay);
            continue;
        }
        match Grant::of_account(view, &record.principal, it.id.as_str())? {
            Some(grant) => approved.push(grant.delay_ms()),
            None => waiting.push(delay),
        }
    }
    is_forbidden |= approved.is_empty() && !waiting.is_empty();
    let delay = approved.into_iter().max().or(waiting.into_iter().max());
    let delay = delay.filter(|it| *it > 0);
    Ok(Resolved {
        hidden_until_ms: delay.map_or(0, |it| record.time_ms.saturating_add(it)),
        is_forbidden,
    })
}
