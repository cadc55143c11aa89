//! Turns a queued command back into what the officer entered, to show it or to correct it.

use banyan_wire::v1::{self, command::Kind};

use super::jobs::JOBS;
use super::{entered, newborn};
use crate::person::{ByNumber, Row, word};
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
    let command = item.command.as_ref().filter(|_| item.is_given_up());
    let Some((command, kind)) = command.and_then(|it| Some((it, it.kind.as_ref()?))) else {
        return Err(ui::redirect(&outbox::path(&item.tracking)).into());
    };
    let mut input = entered::answers(kind, item.intake_ms);
    newborn::restore(page, &item.tracking, &mut input);
    let document = command.document.clone().unwrap_or_default();
    input.set("legal_basis", command.legal_basis.to_string());
    input.set("document.kind", document.kind.to_string());
    input.set("document.number", document.number);
    input.set("document.issued", ui::date(document.issued.as_ref()));
    Ok(input)
}

pub(crate) fn rows(page: &Page, command: &v1::Command) -> Vec<Row> {
    let document = command.document.clone().unwrap_or_default();
    let described = |kind: &Kind| entered::rows(page, kind, document.issued, &ByNumber::new());
    let mut rows = command.kind.as_ref().map(described).unwrap_or_default();
    let kind = word(page, document.kind().as_str_name());
    let source = [kind, document.number, ui::date(document.issued.as_ref())];
    rows.push((page.t("form.source"), ui::join(" · ", source)));
    rows
}
