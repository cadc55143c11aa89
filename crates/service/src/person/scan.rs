//! Paginated scans, with all pages from one snapshot (`docs/internals/requests.md#scans`).

use std::sync::Arc;
use std::time::Duration;

use banyan_domain::cards::fingerprint_duplicate;
use banyan_domain::engine::Feature;
use banyan_domain::law::policy::{Action, Denial, Fields, Resource, decide};
use banyan_domain::registers::is_task_for;
use banyan_domain::sharing::drafts::DraftView as _;
use banyan_domain::values::limits::SCAN_PAGE_MAX;
use banyan_domain::values::{Fault, FaultReason};
use banyan_domain::{Actor, CalendarDate, FeatureLevel, PersonId, TaskKind, UnitsOn, View as _};
use banyan_wire::cursor::{Cursor, ScanId};
use banyan_wire::errors::Code;
use banyan_wire::record::short_stay_to_wire;
use banyan_wire::v1::{
    ErrorDetail, MissingItems, PersonVersion, ScanPersonsRequest, ScanPersonsResponse, ShortStay,
    Stay, Task, UpdateEntry,
};
use bytes::Bytes;

use super::cursors::{Bounds, Scans};
use super::scope::{Scope, Stand};
use super::selection::{Selection, missing_items};
use crate::cards::viewer::may_see_candidate;
use crate::cluster::jobs::{Job, Outcome, Placement};
use crate::cluster::upgrade::check_enabled;
use crate::person::reading::{add_inferred, for_office};
use crate::pipeline::access_log::{Access, Logged, Purpose};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::redaction::{ResponseBudget, denied};
use crate::pipeline::validation::{Faults, incomplete};
use crate::residence::register::{self, Register};
use crate::{CallContext, Service, ServiceParts};

/// Persons that a page goes through where the caller names no page size.
const PAGE_SIZE_DEFAULT: usize = 100;
/// Records that a filtered or resumable page examines before it ends, full or not.
const EXAMINED_MAX: usize = 20_000;
/// How long a scan whose time is over may still be held.
const TICK: Duration = Duration::from_millis(250);

/// The scans that this node holds.
pub struct HeldScans(Scans<Scan, Stand>);

impl HeldScans {
    /// None yet. A scan will be held `idle_max` for its next page, and `total_max` in all.
    #[must_use]
    pub fn new(idle_max: Duration, total_max: Duration) -> Self {
        Self(Scans::new(Bounds {
            idle_max,
            total_max,
        }))
    }
}

impl ServiceParts {
    /// Frees the slot of a scan that an adapter began on this node and will not continue.
    pub fn abandon_scan(&self, cursor: Bytes) {
        if let Ok(cursor) = further_page(&ScanPersonsRequest {
            cursor,
            ..Default::default()
        }) {
            self.scans.0.turn(
                &cursor.scan,
                cursor.page,
                None,
                None,
                self.clock.monotonic(),
            );
        }
    }

    fn drop_expired_scans(&self) {
        self.scans.0.drop_expired(self.clock.monotonic());
        self.metrics.set_scans_held(self.scans.0.count());
    }
}

pub(crate) fn expiry_job() -> Job {
    Job::new(
        "scan-expiry",
        Placement::EveryNode,
        TICK,
        || (),
        |(), run| {
            run.service.drop_expired_scans();
            Box::pin(async { Ok(Outcome::Done) })
        },
    )
}

/// What a scan goes on with.
struct Scan {
    today: CalendarDate,
    reading: ReadSnapshot,
    scope: Scope,
    only: Option<Selection>,
    register: Option<Register>,
    resumable: bool,
    place_dates: bool,
    inferred: bool,
    page_size: usize,
    purpose: Purpose,
}

#[derive(Default)]
struct Page {
    persons: Vec<PersonVersion>,
    /// Of a scan of tasks: one for each person.
    tasks: Vec<Task>,
    /// Of a scan of temporary residents: one for each person.
    stays: Vec<Stay>,
    short_stays: Vec<ShortStay>,
    missing: Vec<MissingItems>,
    update_entries: Vec<UpdateEntry>,
    ids: Vec<PersonId>,
    visitors: Vec<ShortStay>,
    /// The possible duplicates that tasks name.
    others: Vec<PersonId>,
    /// The last one whom the page went through.
    last: Option<Stand>,
    more: bool,
}

pub(crate) async fn scan_persons(
    service: &Service,
    context: &CallContext,
    request: &ScanPersonsRequest,
) -> Result<Logged<ScanPersonsResponse>, ErrorDetail> {
    if request.cursor.is_empty() {
        begin_scan(service, context, request).await
    } else {
        go_on_with_scan(service, context, request).await
    }
}

async fn begin_scan(
    service: &Service,
    context: &CallContext,
    request: &ScanPersonsRequest,
) -> Result<Logged<ScanPersonsResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let purpose = faults.purpose(&request.purpose);
    let units = service.units()?;
    let scope = Scope::parse(request, units.list(), &mut faults);
    let page_size = faults.limit(
        "page_size",
        request.page_size,
        PAGE_SIZE_DEFAULT,
        SCAN_PAGE_MAX,
    );
    let only = faults
        .take("only", Selection::parse(&request.only))
        .flatten();
    let register = Register::parse(request, &mut faults);
    let resumable = request.resumable;
    let after = scope
        .as_ref()
        .filter(|_| resumable)
        .and_then(|it| Stand::decode(&request.resume, it));
    if after.is_none() && !request.resume.is_empty() {
        faults.0.push(Fault::new(
            "resume",
            "must be the cursor of an earlier page",
        ));
    }
    let purpose = faults.none(purpose)?.flatten();
    let scope = scope.ok_or_else(|| incomplete("a scan needs a scope"))?;
    may_scan(units.list(), context.actor(), &scope)?;
    let principal = &context.actor().principal;
    if !resumable {
        service
            .scans
            .0
            .make_room(principal, service.clock.monotonic())?;
    }
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    // The state that is read may know other units than the clock does.
    may_scan(reading.units()?, context.actor(), &scope)?;
    if matches!(scope, Scope::Guests(_)) {
        check_enabled(
            reading.read(|view| view.features())?.level,
            FeatureLevel::RELEASE_0_3,
        )?;
    }
    if matches!(
        scope,
        Scope::Residents {
            unsettled: true,
            ..
        }
    ) {
        check_enabled(
            reading.read(|view| view.features())?.level,
            Feature::SplitWards.level(),
        )?;
    }
    let scan = Arc::new(Scan {
        place_dates: request.place_dates,
        inferred: request.inferred,
        today: service.reading_day(&reading),
        only,
        register,
        resumable,
        reading,
        scope,
        page_size,
        purpose,
    });
    let (page, logged) = read_page(service, context, &scan, after).await?;
    let as_of = service.first_page_as_of(&scan.reading)?;
    let resume = page.next().filter(|_| resumable).map(Stand::encode);
    let cursor = match page.next().filter(|_| !resumable) {
        None => Bytes::new(),
        Some(next) => {
            let id = service.scan_id();
            let now = service.clock.monotonic();
            service.scans.0.hold(id, principal, scan, next, now)?;
            service.metrics.set_scans_held(service.scans.0.count());
            encode_cursor(service, id, 1)
        }
    };
    Ok(logged.with(ScanPersonsResponse {
        persons: page.persons,
        cursor,
        visitors: page.visitors,
        as_of: Some(as_of),
        tasks: page.tasks,
        stays: page.stays,
        resume: resume.unwrap_or_default().into(),
        short_stays: page.short_stays,
        missing: page.missing,
        update_entries: page.update_entries,
    }))
}

async fn go_on_with_scan(
    service: &Service,
    context: &CallContext,
    request: &ScanPersonsRequest,
) -> Result<Logged<ScanPersonsResponse>, ErrorDetail> {
    let cursor = further_page(request)?;
    if cursor.node != service.facts.id {
        let text = format!(
            "the cursor is of node {}, this is node {}",
            cursor.node, service.facts.id
        );
        return Err(ErrorDetail::new(Code::CursorExpired, text));
    }
    let (id, page) = (&cursor.scan, cursor.page);
    let scans = &service.scans.0;
    let principal = &context.actor().principal;
    let found = scans.find(id, principal, page, service.clock.monotonic());
    let (scan, after) = found.ok_or_else(|| {
        let text =
            "unknown cursor: the scan expired, the node restarted, or a later page was requested";
        ErrorDetail::new(Code::CursorExpired, text)
    })?;
    // The certificate may be another one than at the first page.
    may_scan(scan.reading.units()?, context.actor(), &scan.scope)?;
    let (read, logged) = read_page(service, context, &scan, after).await?;
    let next = read.next();
    scans.turn(id, page, after, next, service.clock.monotonic());
    Ok(logged.with(ScanPersonsResponse {
        persons: read.persons,
        cursor: next.map_or_else(Bytes::new, |_| encode_cursor(service, *id, page + 1)),
        visitors: read.visitors,
        as_of: Some(service.page_as_of(&scan.reading)),
        tasks: read.tasks,
        stays: read.stays,
        resume: Bytes::new(),
        short_stays: read.short_stays,
        missing: read.missing,
        update_entries: read.update_entries,
    }))
}

/// A page, with the access record for everyone on it.
async fn read_page(
    service: &Service,
    context: &CallContext,
    scan: &Arc<Scan>,
    after: Option<Stand>,
) -> Result<(Page, Logged<()>), ErrorDetail> {
    let (read, actor) = (Arc::clone(scan), context.actor().clone());
    let mut page = service
        .read_apart(context, move || Page::read(&read, &actor, after))
        .await?;
    let access = Access::new(
        "ScanPersons",
        scan.purpose.clone(),
        std::mem::take(&mut page.ids),
    )
    .showing(&page.persons)
    .with_passports(!page.visitors.is_empty())
    .naming(std::mem::take(&mut page.others));
    let logged = service
        .record_access(context, access, scan.reading.as_of())
        .await?;
    Ok((page, logged))
}

fn encode_cursor(service: &Service, scan: ScanId, page: u64) -> Bytes {
    let node = service.facts.id;
    Cursor { node, scan, page }.encode()
}

impl Page {
    fn read(scan: &Scan, actor: &Actor, after: Option<Stand>) -> Result<Self, ErrorDetail> {
        let mut page = Self::default();
        let mut room = ResponseBudget::default();
        let (mut gone_through, mut may_end, mut stays) = (0, false, Vec::new());
        let examined_max = if scan.resumable || scan.only.is_some() {
            EXAMINED_MAX
        } else {
            scan.page_size
        };
        let unsettled = matches!(
            scan.scope,
            Scope::Residents {
                unsettled: true,
                ..
            }
        );
        let (mut pairs, mut fault) = (Vec::new(), None);
        let (units, day) = (scan.reading.units()?, scan.reading.day());
        scan.reading.read(|view| {
            scan.scope
                .visit(view, units, after, |stand, person, belongs| {
                    page.more = gone_through >= examined_max && may_end;
                    // The list of an import says what became of each of its records.
                    let is_listed = matches!(scan.scope, Scope::Import(_))
                        || matches!(stand, Stand::Task(..))
                            && crate::mistakes::amendments::awaits_reinstatement(&person)
                        || !view.is_withdrawn(&person).unwrap_or_else(|it| {
                            fault = Some(it);
                            true
                        });
                    let task = match stand {
                        Stand::Task(task, _) => Some(task),
                        _ => None,
                    };
                    let area = actor.role.area();
                    let is_due =
                        task.is_none_or(|it| is_task_for(it.kind, it.day, area, scan.today));
                    let data = &person.data;
                    let record = Resource::Record { data, day };
                    let judged = decide(units, actor, Action::ScanPersons, &record);
                    // Whose stay is over is known to its office by name only, until it has been renewed or taken off.
                    let judged = judged.or_else(|denial| match stand {
                        Stand::Task(..) | Stand::Guest(_) if denial == Denial::OutsideArea => {
                            Ok(Fields::Identity)
                        }
                        _ if unsettled && belongs => Ok(Fields::All),
                        _ => Err(denial),
                    });
                    // `resume` must not reveal the PIN of a record that the caller cannot list.
                    may_end =
                        !scan.resumable || judged.is_ok() || !matches!(stand, Stand::Number(_));
                    let stay = match (&scan.register, stand) {
                        (Some(register), Stand::Guest(entry)) if belongs && !page.more => register
                            .stay(view, units, scan.today, entry, &person)
                            .unwrap_or_else(|it| {
                                fault = Some(it);
                                None
                            }),
                        _ => None,
                    };
                    if let Ok(fields) = judged
                        && (scan.register.is_none() || stay.is_some())
                        && scan.only.is_none_or(|it| it.includes(&person))
                        && belongs
                        && is_listed
                        && is_due
                        && !page.more
                    {
                        let mut shown = match for_office(view, &person, fields, scan.today) {
                            Ok(shown) => shown,
                            Err(unread) => {
                                fault = Some(unread);
                                return false;
                            }
                        };
                        if scan.place_dates && fields == Fields::All {
                            match crate::units::places::dates(view, &person) {
                                Ok(dates) => shown.place_dates = dates,
                                Err(it) => fault = Some(it),
                            }
                        }
                        if scan.inferred
                            && fields == Fields::All
                            && let Err(it) = add_inferred(view, &person, scan.today, &mut shown)
                        {
                            fault = Some(it);
                        }
                        page.more = !page.has_room(stand, scan.page_size) || !room.takes(&shown);
                        if !page.more {
                            page.persons.push(shown);
                            let other = match task
                                .filter(|_| fields == Fields::All)
                                .map(|it| it.kind)
                            {
                                Some(TaskKind::MayBeDuplicate) => Ok(person.possible_duplicate()),
                                Some(TaskKind::FingerprintDuplicate)
                                    if may_see_candidate(actor) =>
                                {
                                    fingerprint_duplicate(view, &person)
                                }
                                _ => Ok(None),
                            };
                            match other {
                                Ok(other) => pairs.extend(other.map(|it| (page.tasks.len(), it))),
                                Err(it) => fault = Some(it),
                            }
                            page.tasks.extend(stand.task());
                            page.stays.extend(stay.map(|it| register::row(&it, fields)));
                            page.ids.push(person.person);
                            page.missing.extend(scan.only.map(|_| match fields {
                                Fields::All => missing_items(&person),
                                _ => MissingItems::default(),
                            }));
                            if let Stand::Guest(guest) = stand {
                                stays.extend(guest.stay().map(|it| (guest.person(), it)));
                            }
                        }
                    }
                    if !page.more {
                        gone_through += 1;
                        page.last = may_end.then_some(stand).or(page.last);
                    }
                    !page.more
                })?;
            fault.take().map_or(Ok(()), Err)
        })?;
        if let Scope::Import(id) = scan.scope {
            page.update_entries = scan
                .reading
                .read(|view| crate::mistakes::updates::entries(view, &page.persons, id))?;
        }
        for (person, stay) in stays {
            let stay = scan.reading.read(|view| view.short_stay(person, stay))?;
            page.short_stays
                .extend(stay.as_ref().map(short_stay_to_wire));
        }
        for (task, other) in pairs {
            if let Some(other) = scan.reading.read(|view| view.version(other))? {
                page.tasks[task].other = other.whose().text();
                page.others.push(other.person);
            }
        }
        if !page.more {
            page.add_visitors(scan, after, &mut room)?;
        }
        Ok(page)
    }

    /// A household that does not fit begins the next page.
    fn has_room(&self, stand: Stand, page_size: usize) -> bool {
        self.persons.is_empty() || self.persons.len() + stand.together() <= page_size
    }

    /// Fills the rest of a page of short stays with the guests who have no record.
    fn add_visitors(
        &mut self,
        scan: &Scan,
        after: Option<Stand>,
        room: &mut ResponseBudget,
    ) -> Result<(), ErrorDetail> {
        let Scope::Guests(guests) = &scan.scope else {
            return Ok(());
        };
        let (units, mut examined) = (scan.reading.units()?, 0);
        scan.reading.read(|view| {
            guests.visit_visitors(view, units, after, |stand, stay| {
                let shown = stay.as_ref().map(short_stay_to_wire);
                let is_full = self.persons.len() + self.visitors.len() >= scan.page_size;
                self.more = examined >= EXAMINED_MAX
                    || shown.as_ref().is_some_and(|it| is_full || !room.takes(it));
                if !self.more {
                    examined += 1;
                    self.last = Some(stand);
                    self.visitors.extend(shown);
                }
                !self.more
            })
        })
    }

    /// Behind whom the next page begins; none if there is none.
    fn next(&self) -> Option<Stand> {
        self.last.filter(|_| self.more)
    }
}

fn may_scan(units: UnitsOn<'_>, actor: &Actor, scope: &Scope) -> Result<(), ErrorDetail> {
    let judged = decide(units, actor, Action::ScanPersons, &scope.resource());
    judged.map(drop).map_err(|denial| {
        let mut detail = denied(actor, denial);
        if denial == Denial::OutsideArea {
            scope.for_whom().clone_into(&mut detail.message);
        }
        detail
    })
}

/// The cursor of a request for a further page, which says nothing else: it would be ignored.
fn further_page(request: &ScanPersonsRequest) -> Result<Cursor, ErrorDetail> {
    let mut faults = Faults::default();
    let cursor = Cursor::decode(&request.cursor);
    let cursor = faults.take(
        "cursor",
        cursor.map_err(|fault| FaultReason::from(fault.to_string())),
    );
    for (field, given) in [
        ("province", !request.province.is_empty()),
        ("unit", !request.unit.is_empty()),
        ("household", !request.household.is_empty()),
        ("due", request.due),
        ("only", !request.only.is_empty()),
        ("stays_on", request.stays_on.is_some()),
        ("stays", request.stays != 0),
        ("place_dates", request.place_dates),
        ("inferred", request.inferred),
        ("resumable", request.resumable),
        ("import_id", !request.import_id.is_empty()),
        ("tasks_by", request.tasks_by.is_some()),
        ("page_size", request.page_size != 0),
        ("consistency", request.consistency.is_some()),
        ("purpose", !request.purpose.is_empty()),
    ] {
        if given {
            let rule = "is only allowed on the first page";
            faults.0.push(Fault::new(field, rule));
        }
    }
    let cursor = faults.none(cursor)?;
    // Without a fault there is a cursor.
    cursor.ok_or_else(|| ErrorDetail::new(Code::CursorExpired, "there is no cursor"))
}
