//! Look-ups of card files and of a card's validity.

use banyan_card::{has_garbled_letters, may_have_lost_letters};
use banyan_domain::cards::{Approval, Card, CardId, CardValidity, CardView as _, Serial};
use banyan_domain::values::Fault;
use banyan_domain::{
    BirthDate, CalendarDate, Cmnd, Ethnicity, PersonData, PersonId, Pin, RelatedPerson, Religion,
    Role, VersionNumber, View as _, ViewFault, fold,
};
use banyan_storage::ReadView;
use banyan_wire::cards::{event_to_wire, given};
use banyan_wire::person::{
    birth_date_from_wire, birth_date_to_wire, date_from_wire, date_to_wire, name_to_wire,
};
use banyan_wire::v1::{self, ErrorDetail};

use super::as_issued::{self, Agreement};
use super::specimens;
use super::viewer::Viewer;
use crate::pipeline::access_log::{Access, Logged, Purpose};
use crate::pipeline::redaction::ResponseBudget;
use crate::pipeline::validation::{Faults, incomplete};
use crate::units::places::Places;
use crate::{CallContext, Service};

/// The most files, and history entries of each, in one response.
const FILES_MAX: usize = 20;
const EVENTS_MAX: u32 = 100;
const SCANNED_BYTES_MAX: usize = 2_048;

fn parse(pin: &str, number: u64, purpose: &str) -> Result<(Option<Pin>, Purpose), ErrorDetail> {
    if pin.is_empty() && number == 0 {
        return Err(incomplete("a PIN or a card's number is required"));
    }
    let mut faults = Faults::default();
    let pin = given(pin).and_then(|pin| faults.take("pin", Pin::parse(pin)));
    let purpose = faults.purpose(purpose).flatten();
    faults.none((pin, purpose))
}

pub(crate) async fn get_cards(
    service: &Service,
    context: &CallContext,
    request: &v1::GetCardsRequest,
) -> Result<Logged<v1::GetCardsResponse>, ErrorDetail> {
    let (pin, purpose) = parse(&request.pin, request.card, &request.purpose)?;
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let viewer = Viewer::new(service, context, reading);
    let (person, files) = viewer.reading.read(|view| find(view, pin, request.card))?;
    let in_area = person.map_or(Ok(true), |person| viewer.covers(person, None))?;
    let (mut cards, mut more, mut budget) = (Vec::new(), false, ResponseBudget::default());
    for card in &files {
        if more || !in_area && !viewer.may_see(card)? {
            continue;
        }
        let mut shown = viewer.show(card)?;
        if request.history {
            shown.history = viewer
                .reading
                .read(|view| history(view, card, in_area, viewer.actor.role))?;
        }
        if let Some(approval) = card
            .approval
            .filter(|_| request.printed && in_area && !card.imported)
        {
            shown.printed = viewer.reading.read(|view| printed(view, card, approval))?;
        }
        more = cards.len() == FILES_MAX || !budget.takes(&shown);
        if !more {
            cards.push(shown);
        }
    }
    if cards.is_empty() && !in_area {
        return Err(viewer.outside_area());
    }
    specimens::mark_barred(service, &mut cards).await?;
    let access = Access::new("GetCards", purpose, person.into_iter().collect());
    let response = |as_of| v1::GetCardsResponse { cards, more, as_of };
    service
        .disclose(context, viewer.reading, access, response)
        .await
}

/// The person and their files, newest first, followed by those of records merged into theirs.
fn find(
    view: &ReadView,
    pin: Option<Pin>,
    id: u64,
) -> Result<(Option<PersonId>, Vec<Card>), ViewFault> {
    let Some(pin) = pin.filter(|_| id == 0) else {
        let card = view
            .card(CardId(id))?
            .filter(|card| pin.is_none_or(|pin| pin == card.pin));
        return Ok((
            card.as_ref().map(|card| card.person),
            card.into_iter().collect(),
        ));
    };
    let person = view.get_by_pin(&pin)?;
    let mut files = Vec::new();
    for record in person.iter().flat_map(|person| person.all_records()) {
        let mut next = view.latest_card(record)?;
        while let Some(card) = next.filter(|_| files.len() <= FILES_MAX) {
            next = card
                .previous
                .map(|id| view.referenced_card(id))
                .transpose()?;
            files.push(card);
        }
    }
    Ok((person.map(|person| person.person), files))
}

fn history(
    view: &ReadView,
    card: &Card,
    in_area: bool,
    role: Role,
) -> Result<Vec<v1::CardEvent>, ViewFault> {
    let last = card.version.get();
    let event = |version| {
        let mut event = view.card_event(card.id, version)?;
        // A reviewer's reason may name the other person.
        let is_review = event.provenance.command.is_review();
        event
            .provenance
            .reason
            .take_if(|_| is_review && role != Role::Centre);
        let mut event = event_to_wire(version, &event);
        // The provenance of a change to the record is part of that record.
        event.provenance = event.provenance.filter(|_| in_area || event.cause == 0);
        Ok(event)
    };
    (last.saturating_sub(EVENTS_MAX) + 1..=last)
        .map(VersionNumber)
        .map(event)
        .collect()
}

pub(super) fn printed(
    view: &ReadView,
    card: &Card,
    approval: Approval,
) -> Result<Option<v1::PrintedCard>, ViewFault> {
    let units = view.units()?.on(approval.issued);
    let name =
        |kin: &Option<RelatedPerson>| kin.as_ref().map(|kin| kin.name.full()).unwrap_or_default();
    let chip_bytes = view.chip_bytes()?;
    let Some(version) = view.version_at(card.person, approval.person_version)? else {
        return Ok(None);
    };
    let (data, places) = (&version.data, Places::of(view, units, &version));
    let [native_place, residence, birth_registration_place] =
        places.on_card(approval.issued, card.serial().map(|_| card))?;
    Ok(Some(v1::PrintedCard {
        name: Some(name_to_wire(&data.name)),
        birth_date: Some(birth_date_to_wire(data.birth_date)),
        sex: data.sex.code(),
        cmnd: data.cmnd.as_ref().map_or("", Cmnd::as_str).to_owned(),
        ethnicity: data.ethnicity.map(Ethnicity::text).unwrap_or_default(),
        religion: data.religion.map(Religion::text).unwrap_or_default(),
        native_place,
        residence,
        father: name(&data.father),
        mother: name(&data.mother),
        spouse: name(&data.spouse),
        birth_registration_place,
        chip_bytes,
    }))
}

/// The card that a QR code without a serial names. The registry's own cards all bear a serial,
/// and only that tells them from a spoiled print or a lost card of the same day.
fn issued_on(view: &ReadView, pin: Pin, issued: CalendarDate) -> Result<Option<Card>, ViewFault> {
    let person = view.get_by_pin(&pin)?;
    let files = person.map_or(Ok(Vec::new()), |it| view.files_of(&it))?;
    Ok(files
        .into_iter()
        .find(|it| it.imported && it.bears(pin, issued)))
}

/// Compares the scanned details, where given, with the holder's records. Returns whether any
/// version agrees, and whether the current one does.
fn compare_holder(
    view: &ReadView,
    card: &Card,
    scan: &v1::GetCardStatusRequest,
    born: Option<BirthDate>,
) -> Result<(bool, bool), ViewFault> {
    let name = given(scan.full_name.as_str()).map(fold);
    let agrees = |data: &PersonData| {
        let recorded = data.birth_date;
        name.iter().all(|it| *it == fold(&data.name.full()))
            && born
                .is_none_or(|it| !it.certainly_before(recorded) && !recorded.certainly_before(it))
            && [0, data.sex.code()].contains(&scan.sex)
    };
    let holder = view.get_by_pin(&card.pin)?;
    if holder.iter().any(|it| agrees(&it.data)) {
        return Ok((true, true));
    }
    let mut found = false;
    for record in holder.iter().flat_map(|it| it.all_records()) {
        view.visit_history(record, VersionNumber(0), |version| {
            found |= agrees(&version.data);
            !found
        })?;
    }
    Ok((found, false))
}

/// Notes in `status` whether the scanned details are those of a valid card. Returns whether the
/// holder's record still has them.
fn judge_scan(
    view: &ReadView,
    card: &Card,
    scan: &v1::GetCardStatusRequest,
    (born, issued): (Option<BirthDate>, Option<CalendarDate>),
    status: &mut v1::GetCardStatusResponse,
) -> Result<bool, ViewFault> {
    let (is_known, is_current) = compare_holder(view, card, scan, born)?;
    let printed = as_issued::compare(view, card, scan)?;
    let agrees = is_known
        && issued.is_none_or(|it| card.issued() == Some(it))
        && ![printed.residence, printed.mrz].contains(&Agreement::Differs);
    // None of these tests reads the record, so a near miss tells no more than any other.
    let may_be_garbled =
        may_have_lost_letters(&scan.full_name) || has_garbled_letters(&scan.residence);
    status.scan_garbled = has_garbled_letters(&scan.full_name) || !agrees && may_be_garbled;
    let agrees = agrees && !status.scan_garbled;
    let has_details = !scan.full_name.is_empty() && born.is_some();
    status.holder_matches = agrees && (has_details || printed.mrz == Agreement::Same);
    status.holder_differs = !agrees;
    status.residence_matches = agrees && printed.residence == Agreement::Same;
    status.residence_unconfirmed = agrees && printed.residence == Agreement::Unconfirmed;
    Ok(is_current)
}

pub(crate) async fn get_card_status(
    service: &Service,
    context: &CallContext,
    request: &v1::GetCardStatusRequest,
) -> Result<Logged<v1::GetCardStatusResponse>, ErrorDetail> {
    let (pin, purpose) = parse(&request.pin, request.serial, &request.purpose)?;
    let mut faults = Faults::default();
    let issued = request
        .issued
        .and_then(|day| faults.take_all(date_from_wire(&day, "issued")));
    let born = request
        .birth_date
        .and_then(|day| faults.take_all(birth_date_from_wire(&day, "birth_date")));
    for (field, text) in [
        ("full_name", &request.full_name),
        ("residence", &request.residence),
        ("mrz", &request.mrz),
    ] {
        if text.len() > SCANNED_BYTES_MAX {
            let rule = format!("must have at most {SCANNED_BYTES_MAX} bytes");
            faults.0.push(Fault::new(field, rule));
        }
    }
    faults.none(())?;
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let viewer = Viewer::new(service, context, reading);
    let serial = given(request.serial).map(Serial);
    let (person, card) = viewer.reading.read(|view| {
        let person = pin.map_or(Ok(None), |pin| view.person_by_pin(&pin))?;
        let card = match (serial, pin.zip(issued)) {
            (None, Some((pin, issued))) => issued_on(view, pin, issued)?,
            (Some(serial), _) => view
                .card(serial.card())?
                .filter(|card| pin.is_none_or(|pin| pin == card.pin)),
            (None, None) => person.map_or(Ok(None), |person| view.delivered_card(person))?,
        };
        Ok((person.or(card.as_ref().map(|card| card.person)), card))
    })?;
    let mut status = v1::GetCardStatusResponse {
        validity: CardValidity::Unknown.code(),
        serial: request.serial,
        issued: request.issued,
        ..Default::default()
    };
    if let Some(card) = card
        && let Some(serial) = serial.or(card.serial())
    {
        let in_area = viewer.may_see(&card)?;
        let mut validity = viewer
            .reading
            .read(|view| view.card_validity(&card, serial, viewer.today))?;
        status.specimen = card.specimen && card.serial() == Some(serial);
        if specimens::is_barred(service, status.specimen).await? {
            validity = CardValidity::NotValid;
        }
        if validity == CardValidity::Valid {
            let is_current = viewer
                .reading
                .read(|view| judge_scan(view, &card, request, (born, issued), &mut status))?;
            status.outdated = !is_current && !status.holder_differs && in_area;
        }
        let validity = match validity {
            _ if status.holder_differs => CardValidity::NotValid,
            // A hold would reveal that the person is in custody.
            CardValidity::Held | CardValidity::Revoked | CardValidity::Lost if !in_area => {
                CardValidity::NotValid
            }
            validity => validity,
        };
        status.validity = validity.code();
        status.serial = serial.get();
        if card.serial() == Some(serial) {
            status.expires = card
                .expires()
                .filter(|_| in_area || pin.is_some())
                .map(date_to_wire);
            status.outdated |= card.outdated && in_area;
            status.digest = card.digest.map(Vec::from).unwrap_or_default().into();
        }
    }
    let mut access = Access::new("GetCardStatus", purpose, person.into_iter().collect());
    // The verdict can confirm an address to an office that may not read it.
    access
        .checked
        .extend((!request.residence.is_empty()).then_some("residence"));
    let response = |as_of| v1::GetCardStatusResponse { as_of, ..status };
    service
        .disclose(context, viewer.reading, access, response)
        .await
}
