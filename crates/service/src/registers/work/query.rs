//! The validated request, its authorisation and its search.

use std::collections::BTreeSet;

use banyan_domain::civil::household_number;
use banyan_domain::law::policy::{Action, Denial, Resource, decide};
use banyan_domain::residence::number::{canonical, household_id};
use banyan_domain::values::{AddressSearch, FaultReason};
use banyan_domain::{AreaCode, MobileNumber, Office, Role, Text, fold};
use banyan_wire::cards::given;
use banyan_wire::text::is_digits;
use banyan_wire::v1::{self, ErrorDetail, WorkQueue};

use super::cursor::Cursor;
use super::sources::Entry;
use crate::cards::viewer::Viewer;
use crate::pipeline::redaction::denied;
use crate::pipeline::validation::Faults;

const SEARCH_CHARS_MAX: usize = 200;

pub(super) struct Query {
    pub(super) listed: WorkQueue,
    pub(super) counted: BTreeSet<WorkQueue>,
    pub(super) unit: Option<AreaCode>,
    pub(super) office: Option<Office>,
    pub(super) search: String,
    pub(super) after: Option<Cursor>,
    pub(super) limit: usize,
    folded: String,
    /// The search, read as a household number.
    number: String,
    mobile: Option<MobileNumber>,
    /// `None` for a number alone, which names no street.
    address: Option<AddressSearch>,
}

impl Query {
    pub(super) fn parse(request: &v1::ListWorkRequest, faults: &mut Faults) -> Self {
        let queue = |code: &i32| {
            WorkQueue::try_from(*code).map_err(|_| FaultReason::from("has an unknown queue"))
        };
        // A count of this queue would be a search that leaves no access record.
        let countable = |code| match queue(code)? {
            WorkQueue::Registered => Err(FaultReason::from("has a queue that cannot be counted")),
            queue => Ok(queue),
        };
        let cursor = |text| {
            Cursor::parse(text).ok_or_else(|| FaultReason::from("is not the cursor of a response"))
        };
        let search = faults.take(
            "search",
            Text::<SEARCH_CHARS_MAX>::optional(&request.search),
        );
        let search = search
            .flatten()
            .map(|it| it.as_str().to_owned())
            .unwrap_or_default();
        Self {
            listed: faults
                .take("queue", queue(&request.queue))
                .unwrap_or_default(),
            counted: faults
                .take("count", request.count.iter().map(countable).collect())
                .unwrap_or_default(),
            unit: given(&*request.unit).and_then(|it| faults.take("unit", AreaCode::parse(it))),
            office: given(&*request.office).and_then(|it| faults.take("office", Office::new(it))),
            after: given(&*request.cursor).and_then(|it| faults.take("cursor", cursor(it))),
            limit: faults.limit("limit", request.limit, 25, 100),
            folded: fold(&search),
            number: canonical(&search),
            mobile: MobileNumber::parse(&search).ok(),
            address: (!is_digits(&search)).then(|| AddressSearch::new(&search)),
            search,
        }
    }

    pub(super) fn authorise(&self, viewer: &Viewer) -> Result<(), ErrorDetail> {
        let actor = &viewer.actor;
        let reviews = self.listed == WorkQueue::Review || self.counted.contains(&WorkQueue::Review);
        if reviews && actor.role != Role::Centre {
            return Err(denied(actor, Denial::Role));
        }
        let area = self.unit.or(actor.role.area());
        let scope = area.map_or(Resource::Scope(None), Resource::Residents);
        decide(viewer.reading.units()?, actor, Action::ScanPersons, &scope)
            .map(drop)
            .map_err(|denial| denied(actor, denial))
    }

    /// Only residents, whom the caller reads in full, match on more than their identity.
    pub(super) fn matches(&self, Entry { person, card, .. }: &Entry) -> bool {
        if self.search.is_empty() || self.listed == WorkQueue::Registered {
            return true;
        }
        let (data, wanted) = (&person.data, self.folded.as_str());
        let is = |text: &str| !wanted.is_empty() && fold(text) == wanted;
        let has = |text: &str| !wanted.is_empty() && fold(text).contains(wanted);
        let at_home = || {
            let household = person.residence.and_then(|it| it.household());
            let street = data.permanent_residence.detail.as_ref();
            let address = self.address.as_ref().zip(street);
            self.mobile.is_some() && self.mobile == data.contact.mobile
                || household_number(person).is_some_and(|it| canonical(it) == self.number)
                || household.is_some() && household == household_id(&self.search)
                || address.is_some_and(|(search, street)| search.matches(street.as_str()))
        };
        has(&data.name.full())
            || is(&person.whose().text())
            || card.iter().any(|it| is(&it.id.to_string()))
            || self.listed == WorkQueue::Residents && at_home()
    }
}
