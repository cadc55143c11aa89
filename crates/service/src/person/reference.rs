//! Resolves record keys, so that a link to a person needs no PIN.

use banyan_domain::law::policy::{Action, Fields};
use banyan_domain::{Actor, CalendarDate, PersonId, PersonRef, Timestamp, View as _};
use banyan_wire::v1::ErrorDetail;

use crate::Service;
use crate::pipeline::errors;
use crate::pipeline::redaction::{is_successor, judge};

impl Service {
    /// Returns the number under which `actor` can request a record. Keys are consecutive, so only
    /// records that the actor may read in full are resolved.
    ///
    /// This writes no access record. Pass the result to an operation; do not display it.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn person_reference(
        &self,
        actor: &Actor,
        id: PersonId,
    ) -> Result<Option<PersonRef>, ErrorDetail> {
        let (view, units) = (self.view()?, self.units()?);
        let unread = |fault| errors::view_detail(&self.stores.fault(), fault);
        let Some(record) = view.version(id).map_err(unread)? else {
            return Ok(None);
        };
        let day = CalendarDate::in_viet_nam(Timestamp(self.clock.now_ms()));
        let sees_all = judge(units.list(), actor, Action::ReadPerson, &record, day)
            == Ok(Fields::All)
            || is_successor(&view, units.list(), actor, &record).map_err(unread)?;
        Ok(sees_all.then(|| {
            if record.is_closed() {
                PersonRef::Record(id)
            } else {
                record.whose()
            }
        }))
    }
}
