//! Narrows directory entries to what both the restored and the discarded history allowed.

use std::collections::BTreeSet;

use banyan_domain::sharing::directory::{
    Details, DirectoryView as _, Entry, EntryKind, EntryVersion, Officer, Terms,
};
use banyan_domain::{Role, Timestamp, ViewFault};
use banyan_storage::ReadView;

pub(super) fn all(view: &ReadView, kind: EntryKind) -> Result<Vec<EntryVersion>, ViewFault> {
    let mut entries = Vec::new();
    view.visit_directory(kind, "", |entry| {
        entries.push(entry);
        true
    })?;
    Ok(entries)
}

/// The entries of `later` that restrict `own`, in an order in which they can be written.
pub(super) fn restricted(
    own: &ReadView,
    later: &ReadView,
    since: Timestamp,
) -> Result<Vec<(Entry, Terms)>, ViewFault> {
    let (mut found, mut officers, mut added) = (Vec::new(), Vec::new(), BTreeSet::new());
    for kind in [
        EntryKind::Purpose,
        EntryKind::Organisation,
        EntryKind::Officer,
    ] {
        for EntryVersion {
            mut entry,
            provenance,
            terms,
            ..
        } in all(later, kind)?
        {
            if let Some(before) = own.entry(kind, &entry.id)? {
                let narrows = narrowed(Some(&before.entry), &entry) != before.entry
                    || narrowed_terms(&before.entry, before.terms, terms.clone()).is_some();
                if provenance.time >= since && narrows {
                    found.push((entry, terms));
                }
                continue;
            }
            // A certificate works without an entry, so a suspension or a limit needs one.
            let Some(officer) = entry.officer() else {
                continue;
            };
            let organisation = later.entry(EntryKind::Organisation, &officer.organisation)?;
            entry.suspended |= organisation.as_ref().is_some_and(|it| it.entry.suspended);
            if let Some(organisation) = organisation.map(|it| it.entry) {
                if own
                    .entry(EntryKind::Organisation, &organisation.id)?
                    .is_none()
                    && added.insert(organisation.id.clone())
                {
                    found.push((organisation, Terms::default()));
                }
                officers.push((entry, terms));
            }
        }
    }
    found.extend(officers);
    Ok(found)
}

/// An entry that allows nothing that `own` or `later` forbids.
pub(super) fn narrowed(own: Option<&Entry>, later: &Entry) -> Entry {
    let mut entry = own.unwrap_or(later).clone();
    entry.suspended |= later.suspended;
    match (&mut entry.details, &later.details) {
        (Details::Organisation(it), Details::Organisation(later)) => {
            it.purposes
                .retain(|id| own.is_some() && later.purposes.contains(id));
        }
        (
            Details::Officer(it),
            Details::Officer(Officer {
                organisation,
                role,
                subject,
            }),
        ) => {
            it.subject
                .take_if(|it| own.is_none() || Some(&*it) != subject.as_ref());
            // An agency's entry also grants its organisation's purposes, and grants are discarded.
            entry.suspended |= own.is_none() && *role == Role::Agency;
            // The old post has ended, and the new one is discarded.
            entry.suspended |= it.organisation != *organisation || it.role != *role;
        }
        (Details::Purpose(it), Details::Purpose(later)) => {
            it.restrict(later, |_, _| false);
            it.disclosure_delay_days = match it.needs_consent() {
                true => 0,
                false => it.disclosure_delay_days.max(later.disclosure_delay_days),
            };
        }
        _ => {}
    }
    entry
}

/// The terms of `entry` that allow nothing that `own` or `later` forbids, unless `own` are such.
pub(super) fn narrowed_terms(entry: &Entry, mut own: Terms, mut later: Terms) -> Option<Terms> {
    let stored = own.clone();
    if matches!(&entry.details, Details::Purpose(purpose) if purpose.needs_consent()) {
        (own, later) = (own.under_consent(), later.under_consent());
    }
    let both = own.narrowed(&later);
    (both != own || both.files_applications != stored.files_applications).then_some(both)
}

/// For a feature level without consent: a purpose keeps its legal basis, but cannot be used.
pub(super) fn suspend_instead_of_consent(entry: &mut Entry, own: Option<&Entry>) {
    if let (Details::Purpose(purpose), Some(Details::Purpose(own))) =
        (&mut entry.details, own.map(|own| &own.details))
        && purpose.needs_consent()
    {
        purpose.legal_basis.clone_from(&own.legal_basis);
        entry.suspended = true;
    }
}

/// A line of the report.
pub(super) fn describe(own: Option<&Entry>, entry: &Entry) -> String {
    let effect = match (own, &entry.details) {
        _ if entry.suspended && own.is_none_or(|it| !it.suspended) => "suspended",
        (None, Details::Officer(_)) => "added without sign-in, to limit certificates",
        (None, _) => "added without purposes, for an officer's entry",
        (_, Details::Organisation(_)) => "purposes withdrawn",
        (Some(own), Details::Officer(_)) if own == entry => {
            "office code set, or redirect addresses or client keys withdrawn"
        }
        (_, Details::Officer(_)) => "sign-in withdrawn",
        (_, Details::Purpose(_)) => "narrowed",
    };
    format!("{} {}: {effect}", entry.kind().label(), entry.id.as_str())
}

#[cfg(test)]
mod tests {
    use banyan_domain::sharing::directory::{EntryId, Purpose, Title};

    use super::*;

    #[test]
    fn the_defaults_of_consent_are_narrowed_like_settings() {
        let purpose = Purpose {
            title: Title::new("Loan").unwrap(),
            legal_basis: None,
            released: BTreeSet::new(),
            verified: BTreeSet::new(),
            identity_required: false,
            daily_limit: 1,
            miss_limit: 1,
            disclosure_delay_days: 0,
            feed: None,
            biometric_verify: false,
            biometric_identify: false,
        };
        let entry = Entry {
            id: EntryId::new("loan").unwrap(),
            suspended: false,
            details: Details::Purpose(purpose),
        };
        let wide = Terms {
            listing_days: Some(1_000),
            max_staleness_seconds: Some(20),
            ..Terms::default()
        };
        assert_eq!(narrowed_terms(&entry, Terms::default(), wide.clone()), None);
        let defaults = Terms::default().under_consent();
        assert_eq!(
            narrowed_terms(&entry, wide, Terms::default()),
            Some(defaults)
        );
    }

    #[test]
    fn a_discarded_officer_entry_limits_and_grants_nothing() {
        for (role, suspended) in [(Role::Planner, false), (Role::Agency, true)] {
            let later = Entry {
                id: EntryId::new("an@police").unwrap(),
                suspended: false,
                details: Details::Officer(Officer {
                    organisation: EntryId::new("police").unwrap(),
                    role,
                    subject: None,
                }),
            };
            assert_eq!(narrowed(None, &later), Entry { suspended, ..later });
        }
    }
}
