//! Resolves an event by its record key, so that a link to its scans needs no PIN.

use banyan_domain::law::policy::{Action, Fields, decide};
use banyan_domain::registers::attachments::{AttachmentView as _, resource};
use banyan_domain::{
    Actor, CalendarDate, FeatureLevel, PersonId, PersonRef, Provenance, Timestamp, VersionNumber,
    View as _,
};
use banyan_wire::v1::ErrorDetail;

use crate::Service;

impl Service {
    /// Whether the cluster's feature level allows scans and the undoing of imports.
    #[must_use]
    pub fn has_level_three(&self) -> bool {
        let features = self.read_local(|view| view.features());
        features.is_ok_and(|it| it.level >= FeatureLevel::RELEASE_0_3)
    }

    /// Like [`Self::person_reference`], for an event whose scans `actor` may handle. The number is
    /// that of the record that is open now, and the flag says whether `actor` may attach more. This
    /// writes no access record.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn event_reference(
        &self,
        actor: &Actor,
        id: PersonId,
        version: VersionNumber,
    ) -> Result<Option<(PersonRef, Provenance, bool)>, ErrorDetail> {
        let found = self.read_local(|view| {
            let kept = view.version(id)?.and_then(|it| it.merged_into());
            Ok(view
                .version(kept.unwrap_or(id))?
                .zip(view.version_at(id, version)?))
        })?;
        let scans = self.read_local(|view| view.attachments(id))?;
        let (units, day) = (
            self.units()?,
            CalendarDate::in_viet_nam(Timestamp(self.clock.now_ms())),
        );
        Ok(found.and_then(|(current, event)| {
            let allows = |made: &Provenance| {
                let judged = resource(&current, made, day);
                decide(units.list(), actor, Action::ReadPerson, &judged) == Ok(Fields::All)
            };
            let may_attach = allows(&event.provenance);
            // An office keeps its own scans when the person moves away.
            let has_own = scans
                .iter()
                .any(|it| it.events.contains(&(id, version)) && allows(&it.attached));
            (may_attach || has_own).then(|| (current.whose(), event.provenance, may_attach))
        }))
    }
}
