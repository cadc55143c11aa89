//! Finds text that a card cannot print. This depends on the fonts and layout of a release, so it
//! is checked before a command is proposed and is not a replicated rule.

use banyan_card::{CardData, ProduceError, ProduceOptions, Sex, check_printable};
use banyan_domain::cards::{CardCommand, CardStep};
use banyan_domain::{CalendarDate, Text, View as _, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::person::name_to_wire;

use crate::units::places::Places;

/// Why a card issued on `day` could not be printed. Every step up to the approval is checked,
/// because the record can change in between.
pub(crate) fn fault(
    view: &ReadView,
    command: &CardCommand,
    day: CalendarDate,
) -> Result<Option<ProduceError>, ViewFault> {
    let features = match &command.step {
        CardStep::Capture(capture) => capture.features.as_ref().map_or("", Text::as_str),
        CardStep::Apply(_) | CardStep::Check | CardStep::Approve => "",
        _ => return Ok(None),
    };
    let issued = time::Month::try_from(day.month())
        .and_then(|month| time::Date::from_calendar_date(day.year().into(), month, day.day()));
    let (Some(person), Ok(issued)) = (view.get_by_pin(&command.pin)?, issued) else {
        return Ok(None);
    };
    let (units, name) = (view.units()?.on(day), name_to_wire(&person.data.name));
    let [native_place, residence, birth_registration_place] =
        Places::of(view, units, &person).on_card(day, None)?;
    // Numbers, dates and the chip's own texts cannot fail. An adult's card has the least room.
    let data = CardData {
        serial: 0,
        pin: "0".repeat(12),
        old_number: Some("0".repeat(12)),
        surname: name.family,
        given_names: format!("{} {}", name.middle, name.given),
        birth: time::macros::date!(1970 - 01 - 01).into(),
        sex: Sex::Female,
        nationality: String::new(),
        ethnicity: String::new(),
        religion: String::new(),
        native_place,
        residence,
        features: features.to_owned(),
        father: String::new(),
        mother: String::new(),
        spouse: String::new(),
        issued,
        expires: None,
    };
    let options = ProduceOptions {
        birth_registration_place,
        ..ProduceOptions::default()
    };
    Ok(check_printable(&data, &options).err())
}
