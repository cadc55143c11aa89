//! What the directory allows a caller, looked up once per shared view of the state.
//!
//! Any write replaces the view, so a suspension applies to the very next call. So does storage
//! maintenance twice a second, which keeps the map small.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use banyan_domain::sharing::directory::{DirectoryView as _, EntryKind, EntryVersion};
use banyan_domain::{Principal, Role, UnitsOn, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::v1;

#[derive(Clone)]
pub(super) struct Standing {
    pub(super) organisation: Option<Arc<str>>,
    pub(super) office: Option<Arc<str>>,
    pub(super) is_active: bool,
    /// The role of the caller's entry.
    pub(super) role: Option<Role>,
}

/// Whether an entry's role allows everything that a credential's role does.
pub(super) fn covers(units: UnitsOn<'_>, entry: Role, credential: Role) -> bool {
    match (entry, credential) {
        // A former ward lies within its successor, but the successor has more residents.
        (Role::Registrar { area: outer }, Role::Registrar { area }) => {
            area == outer || units.is_within(area, outer)
        }
        // Operators have their own CA, and no entry can describe them.
        (_, Role::Operator) | (Role::Centre, Role::Registrar { .. } | Role::Planner) => true,
        _ => entry == credential,
    }
}

/// The weak reference keeps a later view from reusing the address.
#[derive(Default)]
pub(crate) struct Standings(Mutex<(Weak<ReadView>, BTreeMap<Principal, Standing>)>);

impl Standings {
    pub(super) fn of(
        &self,
        view: &Arc<ReadView>,
        caller: &Principal,
    ) -> Result<Standing, ViewFault> {
        let lock = || {
            let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
            if !std::ptr::eq(known.0.as_ptr(), Arc::as_ptr(view)) {
                *known = (Arc::downgrade(view), BTreeMap::new());
            }
            known
        };
        if let Some(standing) = lock().1.get(caller) {
            return Ok(standing.clone());
        }
        let standing = read(view, caller)?;
        lock().1.insert(caller.clone(), standing.clone());
        Ok(standing)
    }
}

/// Adds to an officer's current version what its own fields do not say about its effect.
pub(super) fn describe(
    view: &ReadView,
    current: &EntryVersion,
    shown: &mut v1::DirectoryVersion,
) -> Result<(), ViewFault> {
    let Some(officer) = current.entry.officer() else {
        return Ok(());
    };
    let id = &current.entry.id;
    shown.organisation_suspended = !current.entry.suspended && !read(view, id)?.is_active;
    // Certificates are not registered, so only a command shows that one bears this name.
    shown.name_unseen = matches!(officer.role, Role::Registrar { .. } | Role::Centre)
        && officer.subject.is_none()
        && current.pending.is_none()
        && view.has_work_index()?
        && view.last_entry_by(id.as_str(), u64::MAX)?.is_none();
    Ok(())
}

fn read(view: &ReadView, caller: &Principal) -> Result<Standing, ViewFault> {
    // A certificate without an entry keeps the rights of its role.
    let Some(own) = view.entry(EntryKind::Officer, caller)? else {
        return Ok(Standing {
            organisation: None,
            office: None,
            is_active: true,
            role: None,
        });
    };
    let Some(id) = own.entry.officer().map(|it| &it.organisation) else {
        return Ok(Standing {
            organisation: None,
            office: None,
            is_active: false,
            role: None,
        });
    };
    let organisation = view.entry(EntryKind::Organisation, id)?;
    Ok(Standing {
        organisation: Some(Arc::from(id.as_str())),
        office: own.terms.office.as_ref().map(|it| Arc::from(it.as_str())),
        is_active: !own.entry.suspended && organisation.is_some_and(|it| !it.entry.suspended),
        role: own.entry.officer().map(|it| it.role),
    })
}
