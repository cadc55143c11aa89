//! Work queues and campaign counts.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::cards::{
    Calendar, CardId, CardKey, CardState, CardView as _, Queue, SignerId, revoked_signers,
    same_signers,
};
use banyan_domain::engine::Feature;
use banyan_domain::registers::WorkQueue;
use banyan_domain::sharing::drafts::DraftView as _;
use banyan_domain::units::Area;
use banyan_domain::values::{Fault, FaultReason, reasons};
use banyan_domain::{
    AreaCode, CalendarDate, Office, PersonId, ProvinceCode, UnitsOn, View as _, ViewFault,
};
use banyan_storage::{ReadView, WorkRange};
use banyan_wire::cards::given;
use banyan_wire::person::{date_from_wire, date_to_wire};
use banyan_wire::v1::{self, ErrorDetail};

use super::viewer::Viewer;
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::validation::Faults;
use crate::statistics::Precision;
use crate::{CallContext, Service};

/// A file's place in a queue.
type Entry = (CalendarDate, CardId);

/// Files outside the caller's area that one page may skip.
const SKIPPED_MAX: usize = 5_000;

pub(crate) struct Query {
    pub(crate) states: BTreeSet<CardState>,
    pub(crate) office: Option<Office>,
    /// Ids of one signer; empty for all files.
    pub(crate) signer: BTreeSet<SignerId>,
    pub(crate) province: Option<AreaCode>,
    pub(crate) before: Option<CalendarDate>,
    pub(crate) from: Option<Entry>,
    pub(crate) limit: usize,
}

impl Query {
    fn parse(request: &v1::ListCardsRequest, units: UnitsOn<'_>, faults: &mut Faults) -> Self {
        let state = |code: &i32| {
            CardState::from_code(*code).ok_or_else(|| FaultReason::from("has an unknown state"))
        };
        let mut states: BTreeSet<_> = faults
            .take("states", request.states.iter().map(state).collect())
            .unwrap_or_default();
        let mut signer = BTreeSet::new();
        for (field, text) in [
            ("signer", &request.signer),
            ("signer_key", &request.signer_key),
        ] {
            signer.extend(
                given(text.as_str()).and_then(|it| faults.take(field, SignerId::parse(it))),
            );
        }
        let is_of_signer = !signer.is_empty();
        if is_of_signer && !(request.office.is_empty() && request.province.is_empty()) {
            faults.0.push(Fault::new(
                "signer",
                "cannot be combined with `office` or `province`",
            ));
        }
        if states.is_empty() {
            states.extend(
                CardState::ALL
                    .iter()
                    .filter(|state| is_of_signer || state.is_open()),
            );
        }
        if !request.office.is_empty() && !request.province.is_empty() {
            faults
                .0
                .push(Fault::new("province", "cannot be combined with `office`"));
        }
        let province = |text| {
            let area = AreaCode::Province(ProvinceCode::new(text)?);
            units.knows(area).then_some(area).ok_or(reasons::PROVINCE)
        };
        let cursor = |text: &str| {
            let (day, id) = text.split_once('/')?;
            Some((CalendarDate::parse(day).ok()?, CardId(id.parse().ok()?)))
        };
        let malformed = || FaultReason::from("is not the cursor of a response");
        Self {
            states,
            signer,
            office: given(&*request.office)
                .and_then(|text| faults.take("office", Office::new(text))),
            province: given(&*request.province)
                .and_then(|text| faults.take("province", province(text))),
            before: request
                .before
                .and_then(|day| faults.take_all(date_from_wire(&day, "before"))),
            from: given(&*request.cursor)
                .and_then(|text| faults.take("cursor", cursor(text).ok_or_else(malformed))),
            limit: faults.limit("limit", request.limit, 100, 1_000),
        }
    }

    /// Merges the selected queues and returns their first entries: all, or more than `limit`.
    pub(crate) fn entries(
        &self,
        view: &ReadView,
        units: UnitsOn<'_>,
        own: Option<AreaCode>,
    ) -> Result<BTreeSet<Entry>, ViewFault> {
        let named = match &self.office {
            Some(office) => vec![Queue::Office(office.clone())],
            None if self.signer.is_empty() => Vec::new(),
            None => Vec::from_iter(
                same_signers(view, &self.signer)?
                    .into_iter()
                    .map(Queue::Signer),
            ),
        };
        if matches!(own, Some(AreaCode::Ward(_) | AreaCode::District(_)))
            && named.is_empty()
            && self.states.iter().all(|it| it.is_open())
            && view.has_work_index()?
        {
            let range = WorkRange {
                queues: self.states.iter().copied().map(WorkQueue::Cards).collect(),
                from: None,
                before: self.before,
            };
            let from = self.from.map_or((None, 0), |(day, id)| (Some(day), id.0));
            let found = range
                .first(view, &Area::new(units, own), from, self.limit + 1)?
                .into_iter();
            return Ok(found
                .filter_map(|(day, id)| Some((day?, CardId(id))))
                .collect());
        }
        let wanted = self
            .province
            .or(own)
            .filter(|_| named.is_empty())
            .map(|area| units.province_around(area));
        // Files stay under the province in which they were opened, also after a merger.
        let mut queues = BTreeSet::new();
        for (province, state) in view.card_counts()?.into_keys() {
            if self.states.contains(&state)
                && (wanted.is_none() || wanted == successor(units, province))
            {
                let own = named.is_empty().then_some(Queue::Province(province));
                queues.extend(named.iter().cloned().chain(own).map(|it| (it, state)));
            }
        }
        let mut entries = BTreeSet::new();
        for (queue, state) in queues {
            view.visit_card_queue(&queue, state, self.from, |entry| {
                if self.before.is_some_and(|before| entry.0 >= before) {
                    return false;
                }
                entries.insert(entry);
                entries.len() <= self.limit.max(50) + 1 || entries.pop_last() != Some(entry)
            })?;
        }
        Ok(entries)
    }

    fn page(mut self, viewer: &Viewer) -> Result<(Vec<v1::Card>, String), ErrorDetail> {
        let (units, own) = (viewer.reading.units()?, viewer.actor.role.area());
        let around = |area| units.province_around(area);
        if own
            .zip(self.province)
            .is_some_and(|(own, asked)| around(own) != around(asked))
        {
            return Err(viewer.outside_area());
        }
        let (mut cards, mut skipped) = (Vec::new(), 0);
        loop {
            let entries = viewer.reading.read(|view| self.entries(view, units, own))?;
            for &(day, id) in &entries {
                let card = viewer.reading.read(|view| view.referenced_card(id))?;
                let visible = viewer.may_see(&card)?
                    && !viewer
                        .reading
                        .read(|view| view.has_withdrawn(card.person))?;
                // A cursor names a file, so it must not reveal a state that is hidden from the caller.
                let hidden = matches!(
                    card.state,
                    CardState::Held | CardState::Lost | CardState::Revoked
                );
                if visible && cards.len() == self.limit
                    || skipped >= SKIPPED_MAX && (visible || !hidden)
                {
                    return Ok((cards, format!("{day}/{id}")));
                }
                skipped += usize::from(!visible);
                if visible {
                    cards.push(v1::Card {
                        capture: None,
                        ..viewer.show(&card)?
                    });
                }
                self.from = Some((day, CardId(id.0 + 1)));
            }
            if entries.len() <= self.limit {
                return Ok((cards, String::new()));
            }
        }
    }
}

/// The province that contains a former one today.
fn successor(units: UnitsOn<'_>, province: Option<ProvinceCode>) -> Option<AreaCode> {
    province.map(|code| units.province_around(AreaCode::Province(code)))
}

pub(crate) async fn list_cards(
    service: &Service,
    context: &CallContext,
    request: &v1::ListCardsRequest,
) -> Result<Logged<v1::ListCardsResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let query = Query::parse(request, service.units()?.list(), &mut faults);
    let purpose = faults.purpose(&request.purpose).flatten();
    faults.none(())?;
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let viewer = Viewer::new(service, context, reading);
    let read = move || Ok((query.page(&viewer)?, viewer.reading));
    let ((mut cards, cursor), reading) = service.read_apart(context, read).await?;
    super::specimens::mark_barred(service, &mut cards).await?;
    let (features, revoked) =
        reading.read(|view| Ok((view.features()?, revoked_signers(view)?)))?;
    let ids = revoked.iter().map(SignerId::to_string).collect();
    let persons = cards.iter().map(|card| PersonId(card.person_id)).collect();
    let access = Access::new("ListCards", purpose, persons);
    let response = |as_of| v1::ListCardsResponse {
        cards,
        cursor,
        as_of,
        records_signers: Feature::CardSigners.is_on(features),
        records_specimens: Feature::SpecimenCards.is_on(features),
        revoked_signers: Some(v1::RevokedSigners { ids }),
    };
    service.disclose(context, reading, access, response).await
}

/// The current cards of revoked signers, by today's provinces.
fn count_revoked(
    view: &ReadView,
    units: UnitsOn<'_>,
) -> Result<BTreeMap<Option<AreaCode>, u64>, ViewFault> {
    let (signers, mut counts) = (revoked_signers(view)?, BTreeMap::new());
    if signers.is_empty() || !Feature::CardTallies.is_on(view.features()?) {
        return Ok(counts);
    }
    let provinces = BTreeSet::from_iter(view.card_counts()?.into_keys().map(|it| it.0));
    for province in provinces {
        let count = counts.entry(successor(units, province)).or_default();
        for signer in &signers {
            *count += view.card_number(&CardKey::Signed(*signer, province))?;
        }
    }
    Ok(counts)
}

pub(crate) async fn count_cards(
    service: &Service,
    context: &CallContext,
    request: &v1::CountCardsRequest,
) -> Result<v1::CountCardsResponse, ErrorDetail> {
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let Viewer { reading, today, .. } = Viewer::new(service, context, reading);
    let units = reading.units()?;
    let mut totals: BTreeMap<Option<AreaCode>, (u64, BTreeMap<CardState, u64>)> = BTreeMap::new();
    let is_rounded = |province| Precision::of(units, context.actor(), province).rounded_to() != 0;
    for (province, _) in units.provinces() {
        // Otherwise the presence of a row would show that a count is not zero.
        let current = successor(units, Some(province));
        if is_rounded(current) {
            totals.entry(current).or_default();
        }
        if let Some(target) =
            given(reading.read(|view| view.card_number(&CardKey::Target(province)))?)
        {
            totals
                .entry(Some(AreaCode::Province(province)))
                .or_default()
                .0 = target;
        }
    }
    for ((province, state), count) in reading.read(ReadView::card_counts)? {
        let (_, counts) = totals.entry(successor(units, province)).or_default();
        *counts.entry(state).or_default() += count;
    }
    let revoked = reading.read(|view| count_revoked(view, units))?;
    let provinces = totals
        .into_iter()
        .map(|(province, counts)| {
            (
                province,
                Precision::of(units, context.actor(), province),
                counts,
            )
        })
        .map(
            |(province, precision, (target, counts))| v1::ProvinceCards {
                rounded_to: precision.rounded_to(),
                province: province.as_ref().map_or("", AreaCode::as_str).to_owned(),
                name: province
                    .and_then(|province| units.name(province))
                    .unwrap_or_default()
                    .to_owned(),
                target,
                signer_revoked: revoked
                    .get(&province)
                    .and_then(|it| precision.publish(*it))
                    .unwrap_or(0),
                counts: counts
                    .into_iter()
                    .filter_map(|(state, cards)| {
                        Some(v1::CardCount {
                            state: state.code(),
                            cards: precision.publish(cards)?,
                        })
                    })
                    .collect(),
            },
        );
    let provinces = provinces
        .filter(|it| it.rounded_to == 0 || !it.province.is_empty() || !it.counts.is_empty());
    let calendar = reading.read(|view| Calendar::from_year(view, today.year()))?;
    Ok(v1::CountCardsResponse {
        provinces: provinces.collect(),
        chip_bytes: reading.read(|view| view.chip_bytes())?,
        image_retention_days: reading.read(|view| view.card_number(&CardKey::ImageRetention))?
            as u32,
        working_days: calendar
            .working_days
            .into_iter()
            .map(date_to_wire)
            .collect(),
        holidays: calendar.holidays.into_iter().map(date_to_wire).collect(),
        as_of: Some(service.close_reading(reading)?),
    })
}
