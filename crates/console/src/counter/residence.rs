//! Forms for absences, and for the end of a residence.

use banyan_domain::units::PlaceOf;
use banyan_domain::{CommandName, PersonField};
use banyan_wire::v1::{self, command::Kind};

use super::events::Draft;
use super::tenants;
use crate::form::{Field, choices};
use crate::{Input, Page, person, ui};

pub(super) fn end(page: &Page, input: &mut Input) -> Draft {
    let grounds = choices(page, 1.., v1::ResidenceEnding::as_str_name);
    let fields = vec![
        Field::person("pin", "field.pin"),
        Field::radios("how", "counter.ground", grounds),
        effective(page, input),
    ];
    let end = v1::EndResidence {
        pin: input.digits("pin"),
        how: input.number("how"),
        date: input.date("date"),
    };
    (fields, Kind::EndResidence(end.into()))
}

pub(super) fn absence(page: &Page, input: &mut Input) -> Draft {
    let grounds = choices(page, 1.., v1::AbsenceCase::as_str_name);
    let fields = vec![
        Field::radios("absence", "counter.ground", grounds),
        Field::place("place", "counter.destination"),
    ];
    period(page, input, input.number("absence"), fields)
}

/// Starts a renewal from the stay or absence on record, as far as the officer may read it.
pub(super) async fn suggest_renewal(page: &Page, command: CommandName, input: &mut Input) {
    let Some(person) = page.holder(&input.digits("pin")).await else {
        return;
    };
    let request = v1::GetResidenceRequest {
        pin: person::number(&person),
        purpose: page.purpose(),
        lapsed_stay: true,
        ..Default::default()
    };
    let read = page.call(request).await.ok();
    let residence = read.and_then(|it| it.residence).unwrap_or_default();
    let (field, stay) = match command {
        CommandName::DeclareAbsence => (PersonField::TemporaryAbsence, &residence.absence),
        _ => (PersonField::TemporaryResidence, &residence.temporary),
    };
    if let Some(stay) = stay
        && let Some(place) = &stay.place
        && let Ok(today) = page.place_today(&person, PlaceOf::Field(field), place)
    {
        input.set_place("place", Some(&today));
        if field == PersonField::TemporaryResidence {
            tenants::set_host(input, stay.host.as_ref());
            tenants::suggest_family(page, &residence.lodged_with, input);
        } else if stay.absence != 0 {
            input.suggest("absence", stay.absence);
        }
    }
}

pub(super) fn period(
    page: &Page,
    input: &mut Input,
    absence: i32,
    mut fields: Vec<Field>,
) -> Draft {
    input.suggest("from", ui::date(Some(&page.today())));
    fields.insert(0, Field::person("pin", "field.pin"));
    fields.extend([
        Field::date("from", "counter.first_day"),
        Field::date("until", "counter.last_day"),
    ]);
    let stay = v1::RegisterStay {
        pin: input.digits("pin"),
        absence,
        place: input.place("place"),
        from: input.date("from"),
        until: input.date("until"),
        host: tenants::host(input),
    };
    (fields, Kind::RegisterStay(stay.into()))
}

pub(super) fn end_absence(_: &Page, input: &mut Input) -> Draft {
    let end = v1::EndStay {
        pin: input.digits("pin"),
        absence: true,
        ..Default::default()
    };
    (
        vec![Field::person("pin", "field.pin")],
        Kind::EndStay(end.into()),
    )
}

pub(super) fn effective(page: &Page, input: &mut Input) -> Field {
    input.suggest("date", ui::date(Some(&page.today())));
    Field::date("date", "counter.effective")
}
