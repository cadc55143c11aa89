//! The grants that wait for a second officer, across accounts.

use banyan_domain::sharing::directory::{
    Details, DirectoryView as _, EntryId, EntryKind, EntryVersion, Terms, TokenAccount,
};
use banyan_domain::{Role, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::v1::WaitingGrant;

use crate::pipeline::purposes::{Grant, current};

/// A purpose that an active account's organisation has.
struct Reach<'a> {
    account: &'a TokenAccount,
    granted: EntryVersion,
    usable: Option<EntryVersion>,
}

/// Returns what accounts cannot use yet through an entry, which may be a dry run's.
pub(crate) fn through(
    view: &ReadView,
    entry: &EntryVersion,
) -> Result<Vec<WaitingGrant>, ViewFault> {
    let mut waiting = Vec::new();
    visit(view, entry, &mut |reach: Reach<'_>| {
        let (account, granted) = (reach.account, &reach.granted);
        let settings = reach.usable.as_ref().map(|usable| beyond(granted, usable));
        if settings.as_ref().is_none_or(|it| !it.is_empty()) {
            waiting.push(WaitingGrant {
                account: account.entry.entry.id.as_str().into(),
                account_version: account.entry.version.get(),
                purpose: granted.entry.id.as_str().into(),
                grantor: account.creator.as_str().into(),
                settings: settings.into_iter().flatten().map(String::from).collect(),
            });
        }
    })?;
    Ok(waiting)
}

/// Returns the terms of an organisation's list of customers. Its accounts share the list, so it
/// keeps the narrowest terms that one of them has.
pub(crate) fn list_terms(
    view: &ReadView,
    organisation: &str,
    purpose: &Grant,
) -> Result<Terms, ViewFault> {
    let mut terms = purpose.terms.clone();
    if let Some(entry) = current(view, EntryKind::Organisation, organisation)? {
        visit(view, &entry, &mut |reach: Reach<'_>| {
            if let Some(usable) = reach.usable.filter(|it| it.entry.id == purpose.id) {
                terms = terms.narrowed(&usable.terms);
            }
        })?;
    }
    Ok(terms)
}

fn beyond(granted: &EntryVersion, usable: &EntryVersion) -> Vec<&'static str> {
    let mut settings = match (&granted.entry.details, &usable.entry.details) {
        (Details::Purpose(granted), Details::Purpose(usable)) => granted.beyond(usable),
        _ => Vec::new(),
    };
    settings.extend(granted.terms.beyond(&usable.terms));
    settings
}

/// Visits each purpose that a token account reaches through an entry.
fn visit(
    view: &ReadView,
    entry: &EntryVersion,
    found: &mut dyn FnMut(Reach<'_>),
) -> Result<(), ViewFault> {
    // Where `entry` is of the kind that is asked for, no other entry counts.
    let active = |kind: EntryKind, id: &EntryId| {
        let found = match entry.entry.kind() == kind {
            true => (entry.entry.id == *id).then(|| entry.clone()),
            false => view.entry(kind, id)?,
        };
        Ok::<_, ViewFault>(found.filter(|it| !it.entry.suspended))
    };
    for (officer, organisation) in agencies(view, entry)? {
        let Some(organisation) = active(EntryKind::Organisation, &organisation)? else {
            continue;
        };
        let (Details::Organisation(details), Some(account)) = (
            &organisation.entry.details,
            TokenAccount::of(view, officer)?,
        ) else {
            continue;
        };
        for id in &details.purposes {
            if let Some(granted) = active(EntryKind::Purpose, id)? {
                found(Reach {
                    account: &account,
                    usable: account.usable(view, &organisation, &granted)?,
                    granted,
                });
            }
        }
    }
    Ok(())
}

/// The active agency accounts that an entry can concern, each with its organisation.
fn agencies(
    view: &ReadView,
    entry: &EntryVersion,
) -> Result<Vec<(EntryVersion, EntryId)>, ViewFault> {
    let mut agencies = Vec::new();
    let mut add = |version: EntryVersion| {
        let officer = version.entry.officer();
        let officer = officer.filter(|it| it.role == Role::Agency && !version.entry.suspended);
        if let Some(organisation) = officer.map(|it| it.organisation.clone()) {
            agencies.push((version, organisation));
        }
    };
    match entry.entry.kind() {
        EntryKind::Officer => add(entry.clone()),
        _ => view.visit_directory(EntryKind::Officer, "", |version| {
            add(version);
            true
        })?,
    }
    Ok(agencies)
}
