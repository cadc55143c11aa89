//! Forms that register persons at an address. Each becomes a move request if another area must
//! confirm, or if its own command cannot take a whole family.

use banyan_domain::CommandName;
use banyan_domain::values::limits::HOUSEHOLD_MEMBERS_MAX;
use banyan_wire::errors::Code;
use banyan_wire::person::place_from_wire;
use banyan_wire::v1::{self, ErrorDetail, command::Kind};
use maud::{Markup, html};

use super::events::Draft;
use super::moves;
use super::record::read_residence;
use super::residence::{effective, period};
use crate::form::{Field, choices, own_place};
use crate::{Failure, Input, Page, ui};

/// The empty rows of a form that lists nobody yet: enough for a family of four.
const BLANK_ROWS: usize = 3;
const MEMBER_PARTS: [&str; 3] = ["pin", "relation", "relation_text"];
/// A hidden field, set if the form asks another area. A retry thus submits the same command.
const ASKS: &str = "asks";

/// Fills in a form that repeats an earlier request, or finds out whether it must ask another area.
/// Returns the note for the review page.
pub(super) async fn prepare(
    page: &Page,
    input: &mut Input,
    draft: fn(&Page, &mut Input) -> Draft,
) -> Result<Markup, Failure> {
    if input.is_new() && input.checked("again") {
        repeat(moves::read(page, input.number("again")).await?, input);
    }
    if matches!(input.get("step"), "check" | "review") && page.service().has_level_three() {
        input.set(ASKS, "");
        let (_, kind) = draft(page, input);
        let asks = match page.dry_run(input.get("key"), input.command(kind)).await {
            Ok(it) => it
                .effects
                .is_some_and(|it| it.records.is_empty() && it.outside.is_empty()),
            // The key is used if an earlier attempt has saved this form as a request.
            Err(detail) => {
                detail
                    .causes
                    .iter()
                    .any(|it| it.reason == "denial.home_elsewhere")
                    || detail.known_code() == Some(Code::IdempotencyKeyReused)
            }
        };
        input.set(ASKS, if asks { "on" } else { "" });
    }
    Ok(html! { @if input.checked(ASKS) { p.notice.warn { (page.t("moves.request_note")) } } })
}

/// Leaves out the dead. Without the head, the officer has to name another.
fn repeat(earlier: v1::Move, input: &mut Input) {
    let request = earlier.request.unwrap_or_default();
    let persons = request.members.into_iter().zip(earlier.movers).enumerate();
    for (at, (named, _)) in persons.filter(|(_, (_, it))| it.state() != v1::MoverState::Gone) {
        let row = [named.pin, named.relation.to_string(), named.relation_text];
        match at.checked_sub(1) {
            Some(at) => set_member(input, at, row),
            None => MEMBER_PARTS
                .into_iter()
                .zip(row)
                .for_each(|(name, value)| input.set(name, value)),
        }
    }
    input.set_place("place", request.place.as_ref());
    input.set("other_pin", request.other_pin);
    input.set("until", ui::date(request.until.as_ref()));
    input.set(
        "document.number",
        earlier.document.unwrap_or_default().number,
    );
}

/// Lists the rest of the household when its head moves, or when the person becomes its head.
/// An address in a split ward keeps its street.
pub(super) async fn suggest_members(
    page: &Page,
    subject: &v1::PersonVersion,
    command: CommandName,
    input: &mut Input,
) -> Result<(), ErrorDetail> {
    if let Some(home) = page
        .unsettled_home(subject)
        .filter(|_| command == CommandName::RegisterHousehold)
    {
        input.set_place("place", own_place(page).as_ref());
        input.set("place.detail", &home.detail);
    }
    let members = read_members(page, subject).await?;
    let is_head = members
        .iter()
        .any(|member| member.pin == subject.pin && member.relation() == v1::Relation::Head);
    for (at, member) in members
        .into_iter()
        .filter(|member| member.pin != subject.pin)
        .enumerate()
    {
        // A member without a PIN is listed by name, which is refused until the officer clears it.
        let pin = if member.pin.is_empty() {
            ui::name(member.name.as_ref())
        } else {
            member.pin
        };
        if is_head {
            set_member(
                input,
                at,
                [pin, member.relation.to_string(), member.relation_text],
            );
        } else if command == CommandName::ChangeHead {
            set_member(input, at, [pin, String::new(), String::new()]);
        }
    }
    Ok(())
}

/// The members of a person's household, including that person.
pub(crate) async fn read_members(
    page: &Page,
    subject: &v1::PersonVersion,
) -> Result<Vec<v1::HouseholdMember>, ErrorDetail> {
    let household = read_residence(page, subject).await?.household;
    Ok(household.unwrap_or_default().members)
}

pub(super) fn household(page: &Page, input: &mut Input) -> Draft {
    let fields = vec![
        Field::person("pin", "counter.head_pin"),
        effective(page, input),
        address(page, input, "counter.new_address", true),
        Field::check("consented", "counter.consented"),
    ];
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
    let fields = vec![
        Field::person("pin", "counter.head_pin"),
        effective(page, input),
        Field::check("consented", "counter.consented"),
    ];
    let kind = Kind::RegisterHousehold(named_household(input).into());
    with_members(page, input, (fields, kind))
}

fn named_household(input: &mut Input) -> v1::RegisterHousehold {
    v1::RegisterHousehold {
        pin: input.digits("pin"),
        place: None,
        members: take_members(input),
        date: input.date("date"),
        consented: input.checked("consented"),
    }
}

pub(super) fn join(page: &Page, input: &mut Input) -> Draft {
    let mut fields = vec![Field::person("pin", "field.pin")];
    fields.extend(relation_fields(page, ""));
    fields.extend([
        Field::person("other_pin", "counter.host_pin"),
        effective(page, input),
        Field::check("consented", "counter.consented"),
    ]);
    let join = v1::JoinHousehold {
        pin: input.digits("pin"),
        other_pin: input.digits("other_pin"),
        relation: input.number("relation"),
        relation_text: input.get("relation_text").to_owned(),
        date: input.date("date"),
        consented: input.checked("consented"),
    };
    with_members(page, input, (fields, Kind::JoinHousehold(join.into())))
}

pub(super) fn stay(page: &Page, input: &mut Input) -> Draft {
    // The home office may enter one person's stay elsewhere.
    let is_family = !take_members(input).is_empty();
    let place = address(page, input, "field.temporary_residence", is_family);
    let draft = period(page, input, 0, vec![place]);
    with_members(page, input, draft)
}

fn address(page: &Page, input: &mut Input, label: &str, only_here: bool) -> Field {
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

/// Adds the rows of the other persons, and turns the command into a request if it has to be one.
fn with_members(page: &Page, input: &mut Input, (mut fields, kind): Draft) -> Draft {
    let (members, is_stay) = (take_members(input), matches!(kind, Kind::RegisterStay(_)));
    let takes_family = matches!(kind, Kind::RegisterHousehold(_));
    if takes_family || !members.is_empty() || page.service().has_level_three() {
        fields.extend([Field::heading("counter.other_members"), Field::hidden(ASKS)]);
        let is_move = takes_family && fields.iter().any(|it| it.name == "place");
        let adds = input.get("step") == "add";
        let blank = match members.is_empty() {
            true if is_move => BLANK_ROWS + usize::from(adds),
            true if adds => BLANK_ROWS,
            _ => usize::from(adds),
        };
        for at in 0..members.len() + blank {
            let pin = Field::person(&format!("members[{at}].pin"), "counter.member_pin");
            let relation = relation_fields(page, &format!("members[{at}]."));
            let is_blank = at >= members.len();
            fields.push(if is_blank {
                pin.optional()
            } else {
                pin.hint("counter.member_hint")
            });
            let relation = relation.into_iter().filter(|_| !is_stay);
            fields.extend(relation.map(|it| if is_blank { it.optional() } else { it }));
        }
        fields.push(Field::button("add", "counter.add_member"));
    }
    if !input.checked(ASKS) && (takes_family || members.is_empty()) {
        return (fields, kind);
    }
    let first = v1::Newcomer {
        pin: input.digits("pin"),
        relation: input.number("relation"),
        relation_text: input.get("relation_text").to_owned(),
    };
    let others = members.into_iter().map(|it| v1::Newcomer {
        pin: it.pin,
        relation: it.relation,
        relation_text: it.relation_text,
    });
    let request = v1::RequestMove {
        members: [first].into_iter().chain(others).collect(),
        place: input.place("place"),
        other_pin: input.digits("other_pin"),
        host: None,
        date: input.date(if is_stay { "from" } else { "date" }),
        until: is_stay.then(|| input.date("until").unwrap_or_default()),
        consented: input.checked("consented"),
    };
    let fields = fields.into_iter().map(|it| it.sent_as(path_in_request));
    (fields.collect(), Kind::RequestMove(request.into()))
}

/// A request lists the first person among the members.
fn path_in_request(name: &str) -> String {
    let row = name
        .strip_prefix("members[")
        .and_then(|it| it.split_once(']'));
    match (name, row) {
        (_, Some((at, part))) => format!("members[{}]{part}", at.parse().unwrap_or(0) + 1),
        ("from", _) => "date".to_owned(),
        _ if MEMBER_PARTS.contains(&name) => format!("members[0].{name}"),
        _ => name.to_owned(),
    }
}

/// Drops rows without a PIN and renumbers the rest, so that rows match the indexes in faults.
fn take_members(input: &mut Input) -> Vec<v1::NamedMember> {
    let mut members = Vec::new();
    for at in 0..=HOUSEHOLD_MEMBERS_MAX {
        let name = format!("members[{at}]");
        let pin = input.digits(&format!("{name}.pin"));
        let row = MEMBER_PARTS.map(|part| input.part(&name, part).to_owned());
        set_member(input, at, Default::default());
        if !pin.is_empty() {
            set_member(input, members.len(), row.clone());
            let [_, relation, relation_text] = row;
            members.push(v1::NamedMember {
                pin,
                relation: relation.parse().unwrap_or_default(),
                relation_text,
            });
        }
    }
    members
}

fn set_member(input: &mut Input, at: usize, row: [String; 3]) {
    for (part, value) in MEMBER_PARTS.into_iter().zip(row) {
        input.set(&format!("members[{at}].{part}"), value);
    }
}

pub(super) fn relation_fields(page: &Page, prefix: &str) -> [Field; 2] {
    let relations = choices(
        page,
        v1::Relation::Spouse as i32..,
        v1::Relation::as_str_name,
    );
    [
        Field::select(&format!("{prefix}relation"), "field.relation", relations)
            .shortcuts(&[v1::Relation::Spouse as i32, v1::Relation::Child as i32]),
        Field::text(&format!("{prefix}relation_text"), "counter.relation_text").optional(),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn removing_a_member_renumbers_the_rows() {
        let mut input = Input::default();
        set_member(&mut input, 0, ["", "13", "lodger"].map(String::from));
        set_member(&mut input, 1, ["001090123456", "4", ""].map(String::from));
        let child = v1::NamedMember {
            pin: "001090123456".into(),
            relation: 4,
            relation_text: String::new(),
        };
        assert_eq!(take_members(&mut input), [child]);
        let names: Vec<_> = input
            .under("members")
            .map(|(name, _)| name.as_str())
            .collect();
        assert_eq!(names, ["members[0].pin", "members[0].relation"]);
    }
}
