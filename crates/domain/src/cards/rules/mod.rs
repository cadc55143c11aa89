//! The life cycle of a card: one state transition for each command.

mod biometrics;
mod carry;
mod effects;
mod import;
pub(super) mod open_work;
mod register;
mod signers;
mod writer;

use banyan_seeded_bugs::{SeededBug, planted};
use writer::Writer;

pub(crate) use register::Cards;

use crate::cards::{
    Approval, Calendar, Card, CardCommand, CardGround, CardId, CardKey, CardRule, CardSettings,
    CardState, CardStep, CardValue, CardView as _, Checks, Serial, deadline_in, eligible, expiry,
};
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::law::policy::Resource;
use crate::person::state::reading::card_residence;
use crate::{
    Accepted, AreaCode, CalendarDate, Domicile, PersonVersion, Pin, ProvinceCode, Rejection,
    Timestamp, VersionNumber, ViewFault,
};

pub(crate) fn decide(work: &Work<'_>, command: &CardCommand) -> Decided {
    if work.features.level < command.feature_level() {
        return refuse(CardRule::NotEnabled, None);
    }
    let Some(person) = work.person(&command.pin)? else {
        return Ok(Err(Rejection::PersonNotFound));
    };
    let latest = work.view.latest_card(person.person)?;
    let filed_in = latest.as_ref().and_then(Card::processed_in);
    if let Err(rejection) = authorise(work, command, &person, filed_in, work.today()) {
        return Ok(Err(rejection));
    }
    let (target, absent) = match &command.step {
        CardStep::Apply(ground) => return open(work, &person, *ground),
        CardStep::Import(existing) => return import::add(work, &person, command.pin, existing),
        CardStep::RemoveImport(issued) => {
            return import::remove(work, &person, command.pin, *issued);
        }
        CardStep::Release => (to_release(work, command, &person)?, CardRule::NoCard),
        step if step.is_management() => {
            (work.view.delivered_card(person.person)?, CardRule::NoCard)
        }
        CardStep::Review(_) | CardStep::RecordLateHits(_) => {
            let mut files = work.view.files_of(&person)?.into_iter();
            (
                files.find(|file| Some(file.id) == command.card),
                CardRule::OtherCard,
            )
        }
        _ => (latest, CardRule::NoApplication),
    };
    let Some(before) = target else {
        return refuse(absent, None);
    };
    if command.card.is_some_and(|id| id != before.id) {
        return refuse(CardRule::OtherCard, None);
    }
    if command
        .expected_version
        .is_some_and(|expected| expected != before.version)
    {
        return Ok(Err(Rejection::VersionConflict {
            current: before.version,
        }));
    }
    let mut card = before.clone();
    if matches!(command.step, CardStep::Lease { .. }) {
        let reserved = work.view.card_number(&CardKey::ReservedPrints(card.id))?;
        card.prints = card.prints.max(reserved as u32);
    }
    let on_hold = work.view.is_on_hold(&before)?;
    card.state = match advance(work, command, &person, &mut card, on_hold) {
        Ok(state) => state,
        Err(rule) => return refuse(rule, Some(&before)),
    };
    if let Some(rule) = signers::gate(work, &command.step, &card)? {
        return refuse(rule, Some(&before));
    }
    let gated = biometrics::gate(work, &command.step, &person, &before)?;
    if let Some(rule) = gated.or(biometrics::own_images(work, &command.step, &before)?) {
        return refuse(rule, Some(&before));
    }
    if command.step == CardStep::Approve
        && work.has(Feature::CardNeedsAddress)
        && card_residence(&person.data, work.today()).is_none()
    {
        return refuse(CardRule::NoAddress, Some(&before));
    }
    let mut writer = Writer::new(work);
    signers::record_key(work, &mut writer, &command.step)?;
    if card.round() != before.round() {
        biometrics::enrol(work, &mut writer, &mut card)?;
    }
    if command.step == CardStep::Deliver && !work.view.holds(&person)?.is_empty() {
        return refuse(CardRule::CardHeld, None);
    }
    if command.step == CardStep::Deliver
        && let Some(old) = work.view.delivered_card(person.person)?
    {
        if old.person != person.person {
            writer.remove(CardKey::Inherited(person.person));
        }
        if old.state == CardState::Active && !planted(SeededBug::OldCardStaysValid) {
            let state = CardState::Replaced;
            writer.update(
                &old,
                Card {
                    state,
                    ..old.clone()
                },
                None,
            );
        }
    }
    // A passed check keeps the version, so that it cannot conflict with an officer's next step.
    let made =
        if command.step.name().is_of_matcher() && card.checks.findings == before.checks.findings {
            writer.store(Some(&before), card)
        } else {
            // The cause of a revocation decides the ground of the next application.
            // A parting finds the files that a merge closed by their cause, too.
            let is_annotation = work.has(Feature::FindingsFollowPerson)
                && matches!(before.state, CardState::Revoked | CardState::Cancelled);
            let cause = before
                .cause
                .filter(|_| is_annotation || on_hold && before.state == CardState::Revoked);
            writer.update(&before, card, cause)
        };
    Ok(Ok(Change::without_version(
        Accepted::Card(made),
        writer.finish()?,
    )))
}

/// The hold that a release names, or else the card whose state explains the refusal.
fn to_release(
    work: &Work<'_>,
    command: &CardCommand,
    person: &PersonVersion,
) -> Result<Option<Card>, ViewFault> {
    let named = command.card.or(command.serial.map(Serial::card));
    let mut holds = work.view.holds(person)?.into_iter();
    match holds.find(|it| named.is_none_or(|id| id == it.id)) {
        None => work.view.delivered_card(person.person),
        held => Ok(held),
    }
}

/// Applies policy. The office that took the application, in `filed_in`, may finish it after the
/// applicant moves.
pub(crate) fn authorise(
    work: &Work<'_>,
    command: &CardCommand,
    person: &PersonVersion,
    filed_in: Option<AreaCode>,
    day: CalendarDate,
) -> Result<(), Rejection> {
    if work.envelope.actor.citizen().is_some() {
        return work.allowed(&Resource::Own(person.person));
    }
    let of_application =
        !command.step.is_management() && !matches!(command.step, CardStep::Apply(_));
    work.allowed(&Resource::Card {
        data: &person.data,
        filed_in: filed_in.filter(|_| of_application),
        day,
    })
}

/// The province of an area, or without one, of the person's home.
fn province(
    work: &Work<'_>,
    area: Option<AreaCode>,
    person: &PersonVersion,
) -> Option<ProvinceCode> {
    let home = || {
        Domicile::of(&person.data)
            .locality
            .part_of(work.units, None)
    };
    match area
        .map(|area| work.units.province_around(area))
        .or_else(home)?
    {
        AreaCode::Province(province) => Some(province),
        _ => None,
    }
}

fn refuse(rule: CardRule, card: Option<&Card>) -> Decided {
    // The state of a delivered card is for those who may read it: a hold implies custody.
    let state = card
        .map(|card| card.state)
        .filter(|state| !state.was_delivered());
    Ok(Err(Rejection::CardRefused { rule, state }))
}

fn open(work: &Work<'_>, person: &PersonVersion, ground: CardGround) -> Decided {
    let today = work.today();
    let pin = match eligible(person, today).and(person.pin.ok_or(CardRule::PinDue)) {
        Ok(pin) => pin,
        Err(rule) => return refuse(rule, None),
    };
    let latest = work.view.latest_card(person.person)?;
    if latest.as_ref().is_some_and(|card| card.state.is_open()) {
        return refuse(CardRule::ApplicationOpen, latest.as_ref());
    }
    let last = work.view.delivered_card(person.person)?;
    if !work.view.holds(person)?.is_empty() {
        return refuse(CardRule::CardHeld, None);
    }
    if !ground.fits(last.as_ref(), today) {
        if ground == CardGround::RenewalAge
            && work.has(Feature::EarlyRenewalRule)
            && last.as_ref().and_then(Card::renewable_from).is_some()
        {
            return refuse(CardRule::RenewalTooEarly, None);
        }
        return refuse(CardRule::Ground, None);
    }
    let calendar = Calendar::from_year(work.view, today.year())?;
    let mut writer = Writer::new(work);
    let made = writer.create(Card {
        ground,
        due: deadline_in(&calendar, ground, today),
        previous: latest.map(|card| card.id),
        replaces: work
            .view
            .own_delivered_card(person.person)?
            .map(|card| card.id),
        ..new_file(work, person, pin, today)?
    });
    Ok(Ok(Change::without_version(
        Accepted::Card(made),
        writer.finish()?,
    )))
}

/// The next file, not yet linked to the person's others.
fn new_file(
    work: &Work<'_>,
    person: &PersonVersion,
    pin: Pin,
    day: CalendarDate,
) -> Result<Card, ViewFault> {
    let area = work.envelope.actor.role.area();
    Ok(Card {
        id: CardId(work.view.card_number(&CardKey::Total)? + 1),
        person: person.person,
        pin,
        version: VersionNumber(1),
        state: CardState::Received,
        cause: None,
        ground: CardGround::FirstIssue,
        office: work.envelope.head.office.clone(),
        area,
        province: province(work, area, person),
        applied: day,
        due: day,
        previous: None,
        replaces: None,
        capture: None,
        captured_by: None,
        approval: None,
        prints: 0,
        lease_until: None,
        digest: None,
        outdated: false,
        checks: Checks::default(),
        imported: false,
        has_dated_places: false,
        signer: None,
        specimen: false,
        objection: None,
    })
}

fn require(holds: bool, rule: CardRule) -> Result<(), CardRule> {
    if holds { Ok(()) } else { Err(rule) }
}

/// The transition table. Updates the file's details and returns its next state.
fn advance(
    work: &Work<'_>,
    command: &CardCommand,
    person: &PersonVersion,
    card: &mut Card,
    on_hold: bool,
) -> Result<CardState, CardRule> {
    use CardState::{
        Active, Approved, Captured, Checked, Held, Printing, Produced, Received, Returned,
    };

    let (today, principal) = (work.today(), &work.envelope.actor.principal);
    // This fences a worker that has lost its lease: the next lease changed the serial.
    require(
        command.serial.is_none() || command.serial == card.serial(),
        CardRule::Serial,
    )?;
    Ok(match (&command.step, card.state) {
        (CardStep::Capture(capture), Received | Captured | Returned) => {
            require(card.next_round() == Some(capture.round), CardRule::Round)?;
            biometrics::check_age(work, person, capture)?;
            card.capture = Some(capture.clone());
            card.captured_by = Some(principal.clone());
            Captured
        }
        (CardStep::Check, Captured | Returned) => Checked,
        (CardStep::Return, Captured | Checked | Approved | Printing | Produced) => {
            card.objection = command.objection;
            Returned
        }
        (CardStep::Withdraw, state) if state.is_open() => CardState::Withdrawn,
        (CardStep::Reject, state) if state.is_open() => {
            card.objection = command.objection;
            CardState::Rejected
        }
        (CardStep::Approve, Checked) => {
            require(
                card.captured_by.as_ref() != Some(principal),
                CardRule::OwnCapture,
            )?;
            eligible(person, today)?;
            card.approval = Some(Approval {
                issued: today,
                expires: expiry(person.data.birth_date, today),
                person_version: person.version,
            });
            Approved
        }
        (CardStep::Lease { seconds, signer }, Approved | Printing) => {
            require(
                card.lease_until.is_none_or(|until| until <= work.time),
                CardRule::Leased,
            )?;
            require(card.prints < Serial::PRINTS_MAX, CardRule::PrintsExhausted)?;
            card.prints += 1;
            card.signer = signer.map(|signer| signer.id);
            card.specimen = signer.is_some_and(|signer| signer.specimen == Some(true));
            card.has_dated_places = work.has(Feature::DatedCardPlaces);
            card.lease_until = Some(Timestamp(
                work.time.0.saturating_add(i64::from(*seconds) * 1_000),
            ));
            Printing
        }
        (CardStep::Produce(digest), Printing) => {
            card.digest = Some(*digest);
            Produced
        }
        (CardStep::Spoil, Printing | Produced) => Approved,
        (CardStep::Deliver, Produced) => {
            require(
                card.expires().is_none_or(|last| today <= last),
                CardRule::Expired,
            )?;
            card.province = province(work, None, person).or(card.province);
            Active
        }
        (CardStep::ReportLost, Active) => CardState::Lost,
        (CardStep::Hold, Active) => Held,
        (CardStep::Release, Held) => Active,
        (CardStep::Release, state) if on_hold => state,
        (CardStep::Revoke, Active | Held) => CardState::Revoked,
        (CardStep::RecordScreening(result), _) => {
            biometrics::record_screening(work, person, card, result)?
        }
        (CardStep::RecordLateHits(result), _) => biometrics::record_late_hits(work, card, result)?,
        (CardStep::RecordHolderCheck(result), Produced) => {
            biometrics::record_holder(work, card, result)?
        }
        (CardStep::Review(decision), _) => biometrics::review(work, card, *decision)?,
        _ => return Err(CardRule::State),
    })
}

pub(crate) fn configure(work: &Work<'_>, settings: &CardSettings) -> Decided {
    if work.features.level < settings.feature_level() {
        return refuse(CardRule::NotEnabled, None);
    }
    if let Err(rejection) = work.allowed(&Resource::Units) {
        return Ok(Err(rejection));
    }
    let mut writer = Writer::new(work);
    biometrics::configure(work, &mut writer, settings)?;
    for (year, days) in &settings.holidays {
        writer.put(CardKey::Holidays(*year), CardValue::Days(days.clone()));
        let key = CardKey::WorkingDays(*year);
        if let Some(days) = settings.working_days.get(year) {
            writer.put(key, CardValue::Days(days.clone()));
        } else if work.view.card_entry(&key)?.is_some() {
            writer.remove(key);
        }
    }
    if let Some(bytes) = settings.chip_bytes {
        writer.put(CardKey::ChipBytes, CardValue::Number(bytes.into()));
    }
    if let Some(days) = settings.image_retention_days {
        let expired = crate::cards::image_cutoff(work.view)?.get().unsigned_abs();
        writer.put(CardKey::ImagesExpired, CardValue::Number(expired));
        writer.put(CardKey::ImageRetention, CardValue::Number(days.into()));
    }
    signers::revoke(work, &mut writer, &settings.revoked_signers)?;
    for (province, target) in &settings.targets {
        if !work.units.has(AreaCode::Province(*province)) {
            return refuse(CardRule::ProvinceUnknown, None);
        }
        writer.put(
            CardKey::Target(*province),
            CardValue::Number((*target).into()),
        );
    }
    Ok(Ok(Change::without_version(
        Accepted::CardSettings,
        writer.finish()?,
    )))
}
