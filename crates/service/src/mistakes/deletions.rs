//! Tells the OSIA adapter which persons have been deleted, and for whom.
//!
//! These functions check no policy: pass only records that an operation has returned to the caller.

use banyan_domain::mistakes::requesting_version;
use banyan_domain::sharing::drafts::{is_deleted_for, open_deletions};
use banyan_domain::{Actor, PersonId, View as _};
use banyan_wire::v1::ErrorDetail;

use crate::Service;

impl Service {
    /// Returns a record's alias, or `None` if the person is deleted for the actor.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn alias_for(
        &self,
        actor: &Actor,
        person: PersonId,
    ) -> Result<Option<String>, ErrorDetail> {
        match self.read_local(|view| is_deleted_for(view, person, &actor.principal))? {
            true => Ok(None),
            false => self.alias(person),
        }
    }

    /// Whether a deletion of the person awaits a decision, and another officer made the request.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn may_confirm_deletion(
        &self,
        actor: &Actor,
        person: PersonId,
    ) -> Result<bool, ErrorDetail> {
        self.read_local(|view| match view.version(person)? {
            Some(record) => Ok(!open_deletions(view, &record)?.is_empty()
                && requesting_version(view, &record)?
                    .is_some_and(|it| it.provenance.actor.principal != actor.principal)),
            None => Ok(false),
        })
    }
}
