//! Which events a caller asks for, and which of them the directory allows.

use std::collections::BTreeSet;

use banyan_domain::sharing::directory::{DirectoryView as _, EntryKind, FeedGrant, SharedField};
use banyan_domain::{AreaCode, EventKind, Role};
use banyan_wire::cards::given;
use banyan_wire::directory::entry_id;
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::FeedName;
use banyan_wire::v1::ErrorDetail;

use crate::CallContext;
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::purposes::{Grant, granted};
use crate::pipeline::validation::Faults;

/// The fields that decide where a person's home is.
const HOME: [SharedField; 3] = [
    SharedField::PermanentResidence,
    SharedField::TemporaryResidence,
    SharedField::BirthRegistrationPlace,
];

pub(super) struct Filter {
    purpose: String,
    pub(super) kinds: BTreeSet<EventKind>,
    area: Option<AreaCode>,
}

/// A filter that the directory allows.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Scope {
    pub(super) purpose: Grant,
    /// The list to which the purpose limits the feed.
    pub(super) customers: Option<FeedName>,
    /// The organisation, if it follows the applications that it has filed under the purpose.
    pub(super) portal: Option<String>,
    /// With the kinds that were asked for.
    pub(super) grant: FeedGrant,
    /// The granted kinds that were not.
    pub(super) declined: BTreeSet<EventKind>,
    /// The grant's area and the one that was asked for.
    pub(super) areas: Vec<AreaCode>,
}

impl Filter {
    pub(super) fn parse(faults: &mut Faults, purpose: &str, kinds: &[String], area: &str) -> Self {
        faults.take("purpose", entry_id(purpose));
        Self {
            purpose: purpose.to_owned(),
            kinds: faults
                .take(
                    "kinds",
                    kinds.iter().map(|it| EventKind::parse(it)).collect(),
                )
                .unwrap_or_default(),
            area: given(area).and_then(|it| faults.take("area", AreaCode::parse(it))),
        }
    }

    pub(super) fn authorise(
        &self,
        reading: &ReadSnapshot,
        context: &CallContext,
    ) -> Result<Scope, ErrorDetail> {
        let denied = |text: &str| ErrorDetail::new(Code::NotAuthorised, text);
        let purpose = granted(reading, context, &self.purpose)?
            .ok_or_else(|| denied("the purpose is suspended or not granted to the organisation"))?;
        let mut grant = purpose
            .feed
            .clone()
            .ok_or_else(|| denied("the purpose does not include the change feed"))?;
        if let Some(kind) = self.kinds.difference(&grant.kinds).next() {
            return Err(denied(&format!(
                "the purpose does not include {} events",
                kind.label()
            )));
        }
        let is_asked = |kind: &EventKind| self.kinds.is_empty() || self.kinds.contains(kind);
        let declined;
        (grant.kinds, declined) = grant.kinds.iter().copied().partition(is_asked);
        let narrowed_to = self.area.filter(|area| grant.area != Some(*area));
        if let Some(area) = narrowed_to {
            // Asking ward by ward would reveal where each person lives.
            if !HOME.iter().all(|field| purpose.released.contains(field)) {
                return Err(denied(&format!(
                    "to filter by area, the purpose must release {}",
                    HOME.map(SharedField::label).join(", ")
                )));
            }
            let units = reading.units()?;
            if grant
                .area
                .is_some_and(|outer| !units.is_within(area, outer))
            {
                return Err(denied("the area is outside the purpose's area"));
            }
        }
        let is_portal = purpose.terms.files_applications
            && grant.kinds.contains(&EventKind::ApplicationChanged);
        Ok(Scope {
            portal: is_portal.then(|| context.organisation().to_owned()),
            customers: super::listings::list_of(context, &purpose),
            purpose,
            areas: grant.area.into_iter().chain(narrowed_to).collect(),
            grant,
            declined,
        })
    }
}

/// Checks that the actor is still an active agency of the context's organisation.
pub(super) fn check_owner(
    reading: &ReadSnapshot,
    context: &CallContext,
) -> Result<(), ErrorDetail> {
    let is_active = reading.read(|view| {
        let own = view
            .entry(EntryKind::Officer, &context.actor().principal)?
            .filter(|it| !it.entry.suspended);
        Ok(match own.as_ref().and_then(|it| it.entry.officer()) {
            Some(it)
                if it.role == Role::Agency
                    && it.organisation.as_str() == context.organisation() =>
            {
                view.entry(EntryKind::Organisation, &it.organisation)?
                    .is_some_and(|it| !it.entry.suspended)
            }
            _ => false,
        })
    })?;
    let text = "the officer or organisation is suspended, or is not an agency in the directory";
    is_active
        .then_some(())
        .ok_or_else(|| ErrorDetail::new(Code::Suspended, text))
}
