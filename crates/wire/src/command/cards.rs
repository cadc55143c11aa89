//! Card commands between the wire and the domain.

use std::collections::BTreeSet;

use banyan_domain::cards::{
    CardCommand, CardGround, CardId, CardSettings, CardStep, EnrolmentProgress, LEASE_SECONDS_MAX,
    MatchResult, MatchingMode, ReviewDecision, Serial,
};
use banyan_domain::{BirthDate, CalendarDate, Command, Pin, ProvinceCode, Reason, VersionNumber};

use super::Faults;
use crate::cards::{
    capture_to_wire, finding_to_wire, given, read_capture, read_finding, read_hash,
};
use crate::gather::Gather;
use crate::person::{date_to_wire, read_date};
use crate::v1::{self, CardStep as Step, command::Kind};

pub(super) fn read(command: &v1::CardCommand) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let pin = gather.value("pin", Pin::parse(&command.pin));
    let reason = gather.optional("reason", &command.reason, Reason::new);
    let result = gather.maybe("result", command.result.as_ref(), read_result);
    check_presence(command, &mut gather);
    if command.lease_seconds > LEASE_SECONDS_MAX {
        gather.add(
            "lease_seconds",
            format!("must be at most {LEASE_SECONDS_MAX}"),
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
        Step::Lease => Some(CardStep::Lease(command.lease_seconds)),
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
        Step::RecordScreening => result.map(CardStep::RecordScreening),
        Step::RecordHolderCheck => result.map(CardStep::RecordHolderCheck),
    };
    gather.finish(pin.zip(step).map(|(pin, step)| {
        Command::Card(Box::new(CardCommand {
            pin,
            card: given(command.card).map(CardId),
            expected_version: given(command.expected_version).map(VersionNumber),
            serial: given(command.serial).map(Serial),
            reason,
            step,
        }))
    }))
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
    let existing = step != Step::Apply;
    let physical = matches!(step, Step::Produce | Step::Spoil | Step::Deliver);
    let adverse = matches!(
        step,
        Step::Return | Step::Reject | Step::Spoil | Step::Hold | Step::Revoke
    );
    let review = matches!(step, Step::Clear | Step::Confirm);
    let record = matches!(step, Step::RecordScreening | Step::RecordHolderCheck);
    let lease = step == Step::Lease;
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
        ("result", command.result.is_some(), record, record),
        ("ground", command.ground != 0, !existing, false),
        (
            "capture",
            command.capture.is_some(),
            step == Step::Capture,
            false,
        ),
        ("lease_seconds", command.lease_seconds != 0, lease, lease),
        (
            "digest",
            !command.digest.is_empty(),
            step == Step::Produce,
            false,
        ),
    ] {
        if present && !allowed {
            gather.add(field, "is not allowed for this step");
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
        CardStep::Lease(seconds) => {
            message.lease_seconds = *seconds;
            Step::Lease
        }
        CardStep::Produce(digest) => {
            message.digest = digest.to_vec().into();
            Step::Produce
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
    for (at, holidays) in message.holidays.iter().enumerate() {
        let field = format!("holidays[{at}]");
        if let Some((year, days)) = gather.nested(&field, read_holidays(holidays))
            && settings.holidays.insert(year, days).is_some()
        {
            gather.add(&field, "repeats a year");
        }
    }
    for (at, target) in message.targets.iter().enumerate() {
        let field = format!("targets[{at}].province");
        if let Some(province) = gather.value(&field, ProvinceCode::new(&target.province))
            && settings.targets.insert(province, target.cards).is_some()
        {
            gather.add(&field, "repeats a province");
        }
    }
    gather.finish(Some(Command::ConfigureCards(Box::new(settings))))
}

fn read_holidays(holidays: &v1::HolidayYear) -> Result<(u16, BTreeSet<CalendarDate>), Faults> {
    let mut gather = Gather::default();
    let year = gather.value("year", BirthDate::from_parts(holidays.year, 0, 0));
    let mut days = BTreeSet::new();
    for (at, day) in holidays.days.iter().enumerate() {
        let field = format!("days[{at}]");
        days.extend(gather.nested(&field, read_date(day)));
        if day.year != holidays.year {
            gather.add(&field, format!("must be in {}", holidays.year));
        }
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
        matching: settings.matching.map_or(0, MatchingMode::code),
        enrolment: settings.enrolment.map(|(from, it)| v1::EnrolmentProgress {
            from,
            enrolled: it.enrolled,
            anchor: it.anchor,
            skipped: it.skipped,
        }),
    }))
}
