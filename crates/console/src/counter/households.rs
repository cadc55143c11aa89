//! Forms that register persons in a household. Each becomes a move request if another area must
//! confirm, or if its own command cannot take a whole family.

pub(super) mod members;
mod preparation;
mod suggestions;

use banyan_domain::engine::Feature;
use banyan_wire::person::place_from_wire;
use banyan_wire::v1::{self, ErrorDetail, command::Kind};

use super::events::Draft;
use super::record::read_residence;
use super::residence::effective;
use crate::form::{Field, own_place};
use crate::relation::{self, Entered};
use crate::{Input, Page};
use members::{NUMBER, path_in_request, take_members, with_members};
pub(super) use preparation::{head_notice, name_head, prepare, restore};
pub(super) use suggestions::suggest_members;

/// The members of a person's household, including that person.
pub(crate) async fn read_members(
    page: &Page,
    subject: &v1::PersonVersion,
) -> Result<Vec<v1::HouseholdMember>, ErrorDetail> {
    let household = read_residence(page, subject).await?.household;
    Ok(household.unwrap_or_default().members)
}

pub(super) fn household(page: &Page, input: &mut Input) -> Draft {
    let mut fields = vec![
        Field::person("pin", "counter.head_pin"),
        effective(page, input),
        address(page, input, "counter.new_address", true),
    ];
    fields.extend(number(page));
    fields.push(Field::check("consented", "counter.consented"));
    let household = v1::RegisterHousehold {
        place: input.place("place"),
        ..named_household(input)
    };
    with_members(
        page,
        input,
        (fields, Kind::RegisterHousehold(household.into())),
    )
}

pub(super) fn head(page: &Page, input: &mut Input) -> Draft {
    let mut fields = vec![
        Field::person("pin", "counter.head_pin"),
        effective(page, input),
    ];
    fields.extend(number(page));
    fields.push(Field::check("consented", "counter.consented"));
    let kind = Kind::RegisterHousehold(named_household(input).into());
    with_members(page, input, (fields, kind))
}

fn number(page: &Page) -> Option<Field> {
    let field = Field::text(NUMBER, "field.household_number")
        .optional()
        .hint("homes.number_hint")
        .sent_as(path_in_request);
    page.service()
        .enables(Feature::HouseholdNumbers)
        .then_some(field)
}

fn named_household(input: &mut Input) -> v1::RegisterHousehold {
    v1::RegisterHousehold {
        pin: input.digits("pin"),
        place: None,
        members: take_members(input),
        date: input.date("date"),
        consented: input.checked("consented"),
        number: input.get(NUMBER).to_owned(),
    }
}

pub(super) fn join(page: &Page, input: &mut Input) -> Draft {
    let mut fields = vec![
        Field::person("pin", "field.pin"),
        Field::person("other_pin", "counter.host_pin"),
        Field::button("show_head", "homes.show_head"),
    ];
    let [choice, text] = relation::fields(page, "");
    fields.extend([
        choice.hint("homes.relation_hint").in_table(),
        text.in_table(),
        effective(page, input),
        Field::check("consented", "counter.consented"),
    ]);
    let entered = Entered::read(input, "");
    let join = v1::JoinHousehold {
        pin: input.digits("pin"),
        other_pin: input.digits("other_pin"),
        relation: entered.relation,
        relation_text: entered.text,
        date: input.date("date"),
        consented: input.checked("consented"),
    };
    with_members(page, input, (fields, Kind::JoinHousehold(join.into())))
}

pub(super) fn address(page: &Page, input: &mut Input, label: &str, only_here: bool) -> Field {
    if input.is_new() && input.place("place").is_none() {
        input.set_place("place", own_place(page).as_ref());
    }
    let place = input
        .place("place")
        .filter(|it| only_here && !it.province.is_empty());
    let field = Field::place("place", label);
    field.refuse_if(
        place.is_some_and(|it| !is_in_area(page, &it)),
        "moves.not_here",
    )
}

/// Whether a place may be in the officer's area. In doubt, the service decides.
pub(super) fn is_in_area(page: &Page, place: &v1::Place) -> bool {
    match (
        page.actor().role.area(),
        page.service().units(),
        place_from_wire(place, ""),
    ) {
        (Some(area), Ok(units), Ok(place)) => units.list().lies_in(&place, area),
        _ => true,
    }
}
