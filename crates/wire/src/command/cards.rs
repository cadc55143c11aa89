//! Card commands between the wire and the domain.

use std::collections::BTreeSet;

use banyan_domain::cards::{
    CHIP_BYTES, CardCommand, CardGround, CardId, CardObjection, CardSettings, CardState, CardStep,
    EnrolmentProgress, ExistingCard, LEASE_SECONDS_MAX, LeaseSigner, MatchResult, MatchingMode,
    ReviewDecision, Serial, SignerId, StatedExpiry,
};
use banyan_domain::values::reasons;
use banyan_domain::{BirthDate, CalendarDate, Command, Pin, ProvinceCode, Reason, VersionNumber};

use super::Faults;
use crate::cards::{
    capture_to_wire, finding_to_wire, given, read_capture, read_finding, read_hash,
};
use crate::gather::Gather;
use crate::person::{
    birth_date_to_wire, date_to_wire, name_to_wire, read_birth_date, read_date, read_name,
};
use crate::v1::{self, CardStep as Step, command::Kind};

/// Cards without a portrait began in July 2024, for children under six.
const FIRST_BIRTH_YEAR_WITHOUT_PORTRAIT: u16 = 2018;

pub(super) fn read(command: &v1::CardCommand) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let pin = gather.value("pin", Pin::parse(&command.pin));
    let reason = gather.optional("reason", &command.reason, Reason::new);
    let result = gather.maybe("result", command.result.as_ref(), read_result);
    let existing = gather.maybe("existing", command.existing.as_ref(), read_existing);
    let objection = gather.maybe_code("objection", command.objection, CardObjection::from_code);
    check_presence(command, &mut gather);
    if command.lease_seconds > LEASE_SECONDS_MAX {
        gather.add(
            "lease_seconds",
            reasons::AT_MOST.with(&[&LEASE_SECONDS_MAX]),
        );
    }
    let step = match gather
        .code("step", command.step, |code| Step::try_from(code).ok())
        .unwrap_or_default()
    {
        Step::Unspecified => None,
        Step::Apply => gather
            .code("ground", command.ground, CardGround::from_code)
            .map(CardStep::Apply),
        Step::Capture => gather
            .required("capture", command.capture.as_ref(), read_capture)
            .map(CardStep::Capture),
        Step::Lease => Some(CardStep::Lease {
            seconds: command.lease_seconds,
            signer: gather
                .optional("signer", &command.signer, SignerId::parse)
                .map(|id| LeaseSigner {
                    id,
                    key: gather.optional("signer_key", &command.signer_key, SignerId::parse),
                    specimen: command.specimen,
                }),
        }),
        Step::Produce => gather
            .value("digest", read_hash(&command.digest))
            .map(CardStep::Produce),
        Step::Check => Some(CardStep::Check),
        Step::Return => Some(CardStep::Return),
        Step::Withdraw => Some(CardStep::Withdraw),
        Step::Approve => Some(CardStep::Approve),
        Step::Reject => Some(CardStep::Reject),
        Step::Spoil => Some(CardStep::Spoil),
        Step::Deliver => Some(CardStep::Deliver),
        Step::ReportLost => Some(CardStep::ReportLost),
        Step::Hold => Some(CardStep::Hold),
        Step::Release => Some(CardStep::Release),
        Step::Revoke => Some(CardStep::Revoke),
        Step::Clear => Some(CardStep::Review(ReviewDecision::Cleared)),
        Step::Confirm => Some(CardStep::Review(ReviewDecision::Confirmed)),
        Step::Resolve => Some(CardStep::Review(ReviewDecision::Resolved)),
        Step::RecordLateHits => result.map(CardStep::RecordLateHits),
        Step::RecordScreening => result.map(CardStep::RecordScreening),
        Step::RecordHolderCheck => result.map(CardStep::RecordHolderCheck),
        Step::Import => existing.map(|it| CardStep::Import(Box::new(it))),
        Step::RemoveImport => existing.map(|it| {
            if it != ExistingCard::new(it.issued) {
                gather.add("existing", reasons::ISSUED_ONLY);
            }
            CardStep::RemoveImport(it.issued)
        }),
    };
    // Apply knows the exact age. The PIN's year tells most callers before they upload any image.
    if matches!(&step, Some(CardStep::Capture(it)) if !it.has_portrait())
        && pin.is_some_and(|it| it.bucket().birth_year() < FIRST_BIRTH_YEAR_WITHOUT_PORTRAIT)
    {
        gather.add("capture.portrait", reasons::IMAGE_REQUIRED);
    }
    gather.finish(pin.zip(step).map(|(pin, step)| {
        Command::Card(Box::new(CardCommand {
            pin,
            card: given(command.card).map(CardId),
            expected_version: given(command.expected_version).map(VersionNumber),
            serial: given(command.serial).map(Serial),
            reason,
            objection,
            step,
        }))
    }))
}

fn read_existing(message: &v1::ExistingCard) -> Result<ExistingCard, Faults> {
    let mut gather = Gather::default();
    let issued = gather.required("issued", message.issued.as_ref(), read_date);
    let mut card = ExistingCard::new(issued.unwrap_or(CalendarDate::MAX));
    match (
        gather.maybe("expires", message.expires.as_ref(), read_date),
        message.never_expires,
    ) {
        (Some(_), true) => gather.add("never_expires", reasons::NEVER_EXPIRES),
        (Some(day), false) => card.expiry = StatedExpiry::On(day),
        (None, true) => card.expiry = StatedExpiry::Never,
        (None, false) => {}
    }
    if message.expired {
        if card.expiry != StatedExpiry::ByLaw {
            gather.add("expired", reasons::EXPIRED);
        }
        card.expiry = StatedExpiry::Passed;
    }
    card.state = gather
        .maybe_code("state", message.state, CardState::from_code)
        .unwrap_or(card.state);
    if !card.state.was_delivered() {
        gather.add("state", reasons::CARD_STATE);
    }
    card.on_hold = message.on_hold;
    if card.on_hold && card.state.is_current() {
        gather.add("on_hold", reasons::ON_HOLD);
    }
    card.name = gather.maybe("name", message.name.as_ref(), read_name);
    card.birth_date = gather.maybe("birth_date", message.birth_date.as_ref(), read_birth_date);
    gather.finish(Some(card))
}

fn existing_to_wire(card: &ExistingCard) -> v1::ExistingCard {
    v1::ExistingCard {
        issued: Some(date_to_wire(card.issued)),
        expires: match card.expiry {
            StatedExpiry::On(day) => Some(date_to_wire(day)),
            _ => None,
        },
        never_expires: card.expiry == StatedExpiry::Never,
        expired: card.expiry == StatedExpiry::Passed,
        on_hold: card.on_hold,
        state: match card.state {
            CardState::Active => 0,
            state => state.code(),
        },
        name: card.name.as_ref().map(name_to_wire),
        birth_date: card.birth_date.map(birth_date_to_wire),
    }
}

fn read_result(result: &v1::MatchResult) -> Result<MatchResult, Faults> {
    Ok(MatchResult {
        round: result.round,
        findings: result
            .findings
            .iter()
            .map(read_finding)
            .collect::<Result<_, _>>()?,
    })
}

fn result_to_wire(result: &MatchResult) -> v1::MatchResult {
    v1::MatchResult {
        round: result.round,
        findings: result.findings.iter().map(finding_to_wire).collect(),
    }
}

/// Requires the fields that the step needs and refuses those that it would ignore.
fn check_presence(command: &v1::CardCommand, gather: &mut Gather) {
    let step = command.step();
    let import = matches!(step, Step::Import | Step::RemoveImport);
    let existing = step != Step::Apply && !import;
    let physical = matches!(step, Step::Produce | Step::Spoil | Step::Deliver);
    let adverse = matches!(
        step,
        Step::Return | Step::Reject | Step::Spoil | Step::Hold | Step::Revoke | Step::RemoveImport
    );
    let review = matches!(step, Step::Clear | Step::Confirm | Step::Resolve);
    let record = matches!(
        step,
        Step::RecordScreening | Step::RecordLateHits | Step::RecordHolderCheck
    );
    let lease = step == Step::Lease;
    let has_key = !command.signer_key.is_empty();
    for (field, present, allowed, required) in [
        (
            "card",
            command.card != 0,
            existing,
            step == Step::Capture || review || record,
        ),
        (
            "expected_version",
            command.expected_version != 0,
            existing,
            review,
        ),
        ("serial", command.serial != 0, existing, physical),
        (
            "reason",
            !command.reason.is_empty(),
            true,
            adverse || review,
        ),
        (
            "objection",
            command.objection != 0,
            matches!(step, Step::Return | Step::Reject),
            false,
        ),
        ("result", command.result.is_some(), record, record),
        ("ground", command.ground != 0, step == Step::Apply, false),
        ("existing", command.existing.is_some(), import, import),
        (
            "capture",
            command.capture.is_some(),
            step == Step::Capture,
            false,
        ),
        ("lease_seconds", command.lease_seconds != 0, lease, lease),
        (
            "signer",
            !command.signer.is_empty(),
            lease,
            lease && command.specimen.is_some(),
        ),
        (
            "specimen",
            command.specimen.is_some(),
            lease,
            lease && has_key,
        ),
        (
            "signer_key",
            has_key,
            lease,
            lease && command.specimen.is_some(),
        ),
        (
            "digest",
            !command.digest.is_empty(),
            step == Step::Produce,
            false,
        ),
    ] {
        if present && !allowed {
            gather.add(field, reasons::NOT_FOR_STEP);
        } else if required && !present {
            gather.missing(field);
        }
    }
}

pub(super) fn to_kind(command: &CardCommand) -> Kind {
    let mut message = v1::CardCommand {
        pin: command.pin.as_str().to_owned(),
        card: command.card.unwrap_or_default().get(),
        expected_version: command.expected_version.unwrap_or_default().get(),
        serial: command.serial.unwrap_or_default().get(),
        reason: command
            .reason
            .as_ref()
            .map_or("", Reason::as_str)
            .to_owned(),
        objection: command.objection.map_or(0, CardObjection::code),
        ..Default::default()
    };
    let step = match &command.step {
        CardStep::Apply(ground) => {
            message.ground = ground.code();
            Step::Apply
        }
        CardStep::Capture(capture) => {
            message.capture = Some(capture_to_wire(capture));
            Step::Capture
        }
        CardStep::Lease { seconds, signer } => {
            message.lease_seconds = *seconds;
            if let Some(signer) = signer {
                message.signer = signer.id.to_string();
                message.signer_key = signer.key.map(|it| it.to_string()).unwrap_or_default();
                message.specimen = signer.specimen;
            }
            Step::Lease
        }
        CardStep::Produce(digest) => {
            message.digest = digest.to_vec().into();
            Step::Produce
        }
        CardStep::Import(card) => {
            message.existing = Some(existing_to_wire(card));
            Step::Import
        }
        CardStep::RemoveImport(issued) => {
            message.existing = Some(existing_to_wire(&ExistingCard::new(*issued)));
            Step::RemoveImport
        }
        CardStep::Check => Step::Check,
        CardStep::Return => Step::Return,
        CardStep::Withdraw => Step::Withdraw,
        CardStep::Approve => Step::Approve,
        CardStep::Reject => Step::Reject,
        CardStep::Spoil => Step::Spoil,
        CardStep::Deliver => Step::Deliver,
        CardStep::ReportLost => Step::ReportLost,
        CardStep::Hold => Step::Hold,
        CardStep::Release => Step::Release,
        CardStep::Revoke => Step::Revoke,
        CardStep::Review(ReviewDecision::Cleared) => Step::Clear,
        CardStep::Review(ReviewDecision::Confirmed) => Step::Confirm,
        CardStep::Review(ReviewDecision::Resolved) => Step::Resolve,
        CardStep::RecordLateHits(result) => {
            message.result = Some(result_to_wire(result));
            Step::RecordLateHits
        }
        CardStep::RecordScreening(result) => {
            message.result = Some(result_to_wire(result));
            Step::RecordScreening
        }
        CardStep::RecordHolderCheck(result) => {
            message.result = Some(result_to_wire(result));
            Step::RecordHolderCheck
        }
    };
    message.set_step(step);
    Kind::Card(Box::new(message))
}

pub(super) fn read_settings(message: &v1::ConfigureCards) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let mut settings = CardSettings {
        chip_bytes: given(message.chip_bytes),
        image_retention_days: message.image_retention_days,
        matching: gather.maybe_code("matching", message.matching, MatchingMode::from_code),
        enrolment: message.enrolment.map(|it| {
            (
                it.from,
                EnrolmentProgress {
                    enrolled: it.enrolled,
                    anchor: it.anchor,
                    skipped: it.skipped,
                },
            )
        }),
        ..Default::default()
    };
    if settings
        .chip_bytes
        .is_some_and(|it| !CHIP_BYTES.contains(&it))
    {
        let (least, most) = CHIP_BYTES.into_inner();
        gather.add("chip_bytes", reasons::BYTES_RANGE.with(&[&least, &most]));
    }
    let most = banyan_domain::cards::RETENTION_DAYS_MAX;
    if settings.image_retention_days > Some(most) {
        let reason = reasons::AT_MOST.with(&[&most]);
        gather.add("image_retention_days", reason);
    }
    for (at, id) in message.revoked_signers.iter().enumerate() {
        let signer = gather.value(&format!("revoked_signers[{at}]"), SignerId::parse(id));
        settings.revoked_signers.extend(signer);
    }
    for (at, holidays) in message.holidays.iter().enumerate() {
        let field = format!("holidays[{at}]");
        let Some((year, [days, worked])) = gather.nested(&field, read_holidays(holidays)) else {
            continue;
        };
        settings
            .working_days
            .extend(given(worked).map(|days| (year, days)));
        if settings.holidays.insert(year, days).is_some() {
            gather.add(&field, reasons::YEAR_TWICE);
        }
    }
    for (at, target) in message.targets.iter().enumerate() {
        let field = format!("targets[{at}].province");
        if let Some(province) = gather.value(&field, ProvinceCode::new(&target.province))
            && settings.targets.insert(province, target.cards).is_some()
        {
            gather.add(&field, reasons::PROVINCE_TWICE);
        }
    }
    gather.finish(Some(Command::ConfigureCards(Box::new(settings))))
}

/// The year, with its days off and its worked weekend days.
fn read_holidays(holidays: &v1::HolidayYear) -> Result<(u16, [BTreeSet<CalendarDate>; 2]), Faults> {
    let mut gather = Gather::default();
    let year = gather.value("year", BirthDate::from_parts(holidays.year, 0, 0));
    let days = [
        ("days", &holidays.days),
        ("working_days", &holidays.working_days),
    ]
    .map(|(name, list)| {
        let mut days = BTreeSet::new();
        for (at, day) in list.iter().enumerate() {
            let field = format!("{name}[{at}]");
            days.extend(gather.nested(&field, read_date(day)));
            if day.year != holidays.year {
                gather.add(&field, reasons::IN_YEAR.with(&[&holidays.year]));
            }
        }
        days
    });
    if !days[0].is_disjoint(&days[1]) {
        gather.add("working_days", reasons::WORKING_HOLIDAY);
    }
    gather.finish(year.map(|year| (year.year(), days)))
}

pub(super) fn settings_to_kind(settings: &CardSettings) -> Kind {
    let holidays = settings
        .holidays
        .iter()
        .map(|(year, days)| v1::HolidayYear {
            year: (*year).into(),
            days: days.iter().copied().map(date_to_wire).collect(),
            working_days: settings
                .working_days
                .get(year)
                .into_iter()
                .flatten()
                .copied()
                .map(date_to_wire)
                .collect(),
        });
    let targets = settings
        .targets
        .iter()
        .map(|(province, cards)| v1::CardTarget {
            province: province.to_string(),
            cards: *cards,
        });
    Kind::ConfigureCards(Box::new(v1::ConfigureCards {
        holidays: holidays.collect(),
        targets: targets.collect(),
        chip_bytes: settings.chip_bytes.unwrap_or_default(),
        image_retention_days: settings.image_retention_days,
        revoked_signers: settings
            .revoked_signers
            .iter()
            .map(SignerId::to_string)
            .collect(),
        matching: settings.matching.map_or(0, MatchingMode::code),
        enrolment: settings.enrolment.map(|(from, it)| v1::EnrolmentProgress {
            from,
            enrolled: it.enrolled,
            anchor: it.anchor,
            skipped: it.skipped,
        }),
    }))
}
