//! Turns a queued command back into what the officer entered, to show it or to correct it.

use banyan_wire::person::birth_data;
use banyan_wire::v1::{self, command::Kind};

use super::jobs::JOBS;
use super::{newborn, person_form, tenants};
use crate::person::{self, Row, word};
use crate::places::Naming;
use crate::{Failure, Input, Page, outbox, ui};

/// The form in which to enter an item again. It must be withdrawn, or both could take effect.
pub(crate) fn form_path(item: &v1::OutboxItem) -> Option<String> {
    let job = JOBS.iter().find(|it| it.command.label() == item.kind)?;
    item.is_given_up()
        .then(|| format!("/console/counter/{}?queued={}", job.path, item.tracking))
}

/// The number of the person whose record a command would change.
pub(crate) fn subject(command: &v1::Command) -> Option<&str> {
    match command.kind.as_ref()? {
        Kind::RecordDeath(it) => Some(&it.pin),
        Kind::RegisterStay(it) => Some(&it.pin),
        Kind::NotifyStay(it) => {
            let pin = it.guests.first().map_or(&it.pin, |guest| &guest.pin);
            (!pin.is_empty()).then_some(pin.as_str())
        }
        _ => None,
    }
}

/// The values for the form at [`form_path`].
pub(super) async fn answers(page: &Page, tracking: &str) -> Result<Input, Failure> {
    let item = outbox::read(page, tracking).await?;
    let Some(command) = item.command.as_ref().filter(|_| item.is_given_up()) else {
        return Err(ui::redirect(&outbox::path(&item.tracking)).into());
    };
    let mut input = Input::default();
    match &command.kind {
        Some(Kind::RegisterBirth(it)) => {
            input = person_form::filled(birth_data((**it).clone()));
            newborn::restore(page, &item.tracking, &mut input);
        }
        Some(Kind::RecordDeath(it)) => {
            let death = it.death.clone().unwrap_or_default();
            input.set("death.kind", death.kind.to_string());
            input.set("death.date", ui::date(death.date.as_ref()));
            input.set_place("death.place", death.place.as_ref());
        }
        Some(Kind::RegisterStay(it)) => {
            input.set("absence", it.absence.to_string());
            tenants::set_host(&mut input, it.host.as_ref());
            input.set("from", ui::date(it.from.as_ref()));
            input.set("until", ui::date(it.until.as_ref()));
            input.set_place("place", it.place.as_ref());
        }
        Some(Kind::NotifyStay(it)) => {
            // The host gave notice at the first intake, so a correction must not make it late.
            let told_ms = if it.told_ms == 0 {
                item.intake_ms
            } else {
                it.told_ms
            };
            input.set("told_ms", ui::time(told_ms));
            input.set("arrived_ms", ui::time(it.arrived_ms));
            input.set("until", ui::date(it.until.as_ref()));
            input.set("reason", &it.reason);
            super::guests::restore(&mut input, it);
            input.set_place("place", it.place.as_ref());
        }
        _ => {}
    }
    let document = command.document.clone().unwrap_or_default();
    input.set("pin", subject(command).unwrap_or_default());
    input.set("legal_basis", command.legal_basis.to_string());
    input.set("document.kind", document.kind.to_string());
    input.set("document.number", document.number);
    input.set("document.issued", ui::date(document.issued.as_ref()));
    Ok(input)
}

pub(crate) fn rows(page: &Page, command: &v1::Command) -> Vec<Row> {
    let mut rows = vec![(
        page.t("field.pin"),
        subject(command).unwrap_or_default().to_owned(),
    )];
    let issued = command.document.as_ref().and_then(|it| it.issued);
    let own = match &command.kind {
        Some(Kind::RegisterBirth(it)) => {
            rows = [person::personal, person::family]
                .map(|of| of(page, &Default::default(), &birth_data((**it).clone())))
                .concat();
            Vec::new()
        }
        Some(Kind::RecordDeath(it)) if let Some(death) = &it.death => vec![
            ("field.death", word(page, death.kind().as_str_name())),
            ("counter.death_date", ui::date(death.date.as_ref())),
            (
                "counter.death_place",
                page.dated_place_as(Naming::Recorded, death.place.as_ref(), issued),
            ),
        ],
        Some(Kind::RegisterStay(it)) => vec![
            ("counter.ground", word(page, it.absence().as_str_name())),
            ("outbox.place", page.dated_place(it.place.as_ref(), issued)),
            ("homes.host", tenants::host_text(it.host.as_ref())),
            ("counter.first_day", ui::date(it.from.as_ref())),
            ("counter.last_day", ui::date(it.until.as_ref())),
        ],
        Some(Kind::NotifyStay(it)) => vec![
            (
                "job.stay_place",
                page.dated_place(it.place.as_ref(), issued),
            ),
            ("job.arrived", ui::time(it.arrived_ms)),
            ("counter.last_day", ui::date(it.until.as_ref())),
            ("job.stay_reason", it.reason.clone()),
        ],
        _ => Vec::new(),
    };
    rows.extend(own.into_iter().map(|(key, value)| (page.t(key), value)));
    if let Some(Kind::NotifyStay(notice)) = &command.kind {
        let host = notice.host.as_ref().map(|it| it.name.clone());
        rows.extend(host.map(|name| (page.t("job.lodger_name"), name)));
        let guests = notice.guests.iter().map(|guest| {
            let name = guest.passport.as_ref().map(|it| it.name.clone());
            ui::join(
                " · ",
                name.into_iter().chain([super::guests::paper(page, guest)]),
            )
        });
        rows.push((page.t("job.guests"), ui::join("; ", guests)));
    }
    let document = command.document.clone().unwrap_or_default();
    let kind = word(page, document.kind().as_str_name());
    let source = [kind, document.number, ui::date(document.issued.as_ref())];
    rows.push((page.t("form.source"), ui::join(" · ", source)));
    rows
}
