//! Forms for deaths and marriages.

use banyan_wire::v1::{self, command::Kind};

use super::events::Draft;
use crate::form::{Field, choices, own_place};
use crate::{Input, Page, ui};

pub(super) fn death(page: &Page, input: &mut Input) -> Draft {
    input.suggest("death.kind", v1::DeathKind::Deceased as i32);
    let fields = vec![
        Field::person("pin", "field.pin"),
        Field::radios(
            "death.kind",
            "field.death",
            choices(page, 1.., v1::DeathKind::as_str_name),
        ),
        Field::date("death.date", "counter.death_date"),
        Field::place("death.place", "counter.death_place")
            .optional()
            .dated_by("death.date"),
    ];
    let death = v1::Death {
        kind: input.number("death.kind"),
        date: input.date("death.date"),
        place: input.place("death.place"),
    };
    (
        fields,
        Kind::RecordDeath(
            v1::RecordDeath {
                pin: input.digits("pin"),
                death: Some(death),
            }
            .into(),
        ),
    )
}

pub(super) fn marriage(page: &Page, input: &mut Input) -> Draft {
    // A couple who are already linked bring an earlier certificate.
    if input.is_new() && !input.checked("other_pin") {
        input.suggest("date", ui::date(Some(&page.today())));
        input.set_place("place", own_place(page).as_ref());
    }
    let fields = vec![
        Field::person("pin", "field.pin"),
        Field::person("other_pin", "field.spouse.pin"),
        Field::date("date", "counter.marriage_date"),
        Field::unit("place", "counter.marriage_place")
            .optional()
            .dated_by("date"),
    ];
    let link = v1::LinkPersons {
        pin: input.digits("pin"),
        other_pin: input.digits("other_pin"),
        date: input.date("date"),
        place: input.place("place"),
        ..Default::default()
    };
    (fields, Kind::RegisterMarriage(link.into()))
}

pub(super) fn divorce(page: &Page, input: &mut Input) -> Draft {
    let endings = [v1::LinkEnding::Divorce, v1::LinkEnding::Annulment].map(i32::from);
    let fields = vec![
        Field::person("pin", "field.pin").possibly_absent(),
        Field::person("other_pin", "field.spouse.pin"),
        Field::radios(
            "how",
            "counter.ground",
            choices(page, endings, v1::LinkEnding::as_str_name),
        ),
        Field::date("date", "counter.effective"),
    ];
    let end = v1::EndLink {
        pin: input.digits("pin"),
        other_pin: input.digits("other_pin"),
        how: input.number("how"),
        date: input.date("date"),
    };
    (fields, Kind::EndMarriage(end.into()))
}
