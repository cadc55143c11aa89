//! Forms for decisions about a record itself: its PIN, its validity, and entries made in error.

use banyan_wire::v1::{self, CardState, command::Kind};

use super::events::Draft;
use super::kinship::choose_link;
use super::subject::Subject;
use crate::form::{Field, choices, own_place};
use crate::{Input, Page};

fn reason() -> Field {
    Field::textarea("reason", "field.reason")
}

/// Defines forms that ask only for a reason.
macro_rules! with_reason {
    ($($function:ident: $kind:path, $message:ident, $hidden:ident;)+) => {$(
        pub(super) fn $function(_: &Page, input: &mut Input, _: &Subject) -> Draft {
            let command = v1::$message {
                pin: input.digits("pin"),
                reason: input.get("reason").into(),
                $hidden: input.number(stringify!($hidden)),
            };
            (vec![reason()], $kind(command.into()))
        }
    )+};
}

with_reason! {
    annul_death: Kind::AnnulDeath, AnnulDeath, expected_version;
    replace_pin: Kind::ReestablishPin, ReestablishPin, expected_version;
    request_void: Kind::RequestVoid, VoidRecord, import_id;
    void: Kind::ConfirmVoid, VoidRecord, import_id;
    withdraw_void: Kind::WithdrawVoid, VoidRecord, import_id;
}

pub(super) fn allot_pin(_: &Page, input: &mut Input, _: &Subject) -> Draft {
    let issued = Field::digits("issued_pin", "job.issued_pin").sent_as(|_| "pin".to_owned());
    let fields = vec![issued.optional(), Field::check("distinct", "job.distinct")];
    let command = v1::AllotPin {
        person_id: input.number("person"),
        pin: input.digits("issued_pin"),
        distinct: input.checked("distinct"),
    };
    (fields, Kind::AllotPin(command.into()))
}

pub(super) fn part(page: &Page, input: &mut Input, subject: &Subject) -> Draft {
    let (link, [pin, other_pin]) = choose_link(page, input, subject, "job.which_merge");
    let pair = v1::Duplicate {
        pin,
        other_pin,
        reason: input.get("reason").into(),
        ..Default::default()
    };
    (vec![link, reason()], Kind::PartRecords(pair.into()))
}

pub(super) fn officer<const NAMED: bool>(_: &Page, input: &mut Input, _: &Subject) -> Draft {
    let account =
        NAMED.then(|| Field::text("principal", "field.officer").hint("admin.account_hint"));
    let officer = v1::NameOfficer {
        pin: input.digits("pin"),
        expected_version: input.number("expected_version"),
        principal: if NAMED { input.get("principal") } else { "" }.into(),
        reason: input.get("reason").into(),
    };
    (
        account.into_iter().chain([reason()]).collect(),
        Kind::NameOfficer(officer.into()),
    )
}

pub(super) fn unidentified_death(page: &Page, input: &mut Input) -> Draft {
    if input.is_new() {
        input.set_place("place", own_place(page).as_ref());
    }
    let fields = vec![
        Field::radios("sex", "field.sex", choices(page, 1.., v1::Sex::as_str_name)),
        Field::digits("birth_year", "job.estimated_year"),
        Field::date("date", "job.death_date"),
        Field::place("place", "counter.death_place"),
        Field::textarea("description", "job.description"),
    ];
    let death = v1::RecordUnidentifiedDeath {
        sex: input.number("sex"),
        birth_year: input.number("birth_year"),
        date: input.date("date"),
        place: input.place("place"),
        description: input.get("description").into(),
    };
    (fields, Kind::RecordUnidentifiedDeath(death.into()))
}

pub(super) fn earlier_card(page: &Page, input: &mut Input) -> Draft {
    use CardState::{Active, Held, Lost, Replaced, Revoked};
    input.suggest("existing.state", i32::from(Active));
    let states = choices(
        page,
        [Active, Held, Replaced, Lost, Revoked].map(i32::from),
        CardState::as_str_name,
    );
    let fields = [
        Field::date("existing.expires", "job.card_expires")
            .optional()
            .hint("job.card_expires_hint"),
        Field::select("existing.state", "field.status", states),
    ];
    card_step(input, v1::CardStep::Import, fields)
}

pub(super) fn remove_earlier_card(_: &Page, input: &mut Input) -> Draft {
    card_step(input, v1::CardStep::RemoveImport, [reason()])
}

fn card_step(input: &Input, step: v1::CardStep, more: impl IntoIterator<Item = Field>) -> Draft {
    let mut fields = vec![
        Field::person("pin", "field.pin"),
        Field::date("existing.issued", "job.card_issued"),
    ];
    fields.extend(more);
    let command = v1::CardCommand {
        pin: input.digits("pin"),
        step: step.into(),
        reason: input.get("reason").into(),
        existing: Some(v1::ExistingCard {
            issued: input.date("existing.issued"),
            expires: input.date("existing.expires"),
            state: input.number("existing.state"),
            ..Default::default()
        }),
        ..Default::default()
    };
    (fields, Kind::Card(command.into()))
}
